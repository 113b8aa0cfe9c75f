//! Types the commands of `docs/tutorial.md`, except those for real machines.
//!
//! A command without output on the page must succeed at once. One with output is repeated until it
//! prints those lines, in which `…` matches any text.

use regex::Regex;

use crate::needs::{CURL, Need, PROCPS, RESOURCE_AGENTS};
use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, ensure};

const NGINX: Need = Need::File("/usr/sbin/nginx", "nginx-light");

pub(crate) const TESTS: &[Scenario] =
    &[scenario("the_commands_of_the_tutorial_work", || World::with_hosts(2, 1, follow)).needs(&[
        CURL,
        NGINX,
        PROCPS,
        RESOURCE_AGENTS,
    ])];

const PAGE: &str = include_str!("../../docs/tutorial.md");

/// The commands that only read, and may therefore be repeated.
const QUERIES: [&str; 4] = ["curl", "pcs status", "pcs resource status", "pcs resource explain"];

/// A command of the page.
#[derive(Debug)]
struct Step {
    prompt: &'static str,
    command: &'static str,
    output: Vec<&'static str>,
}

fn steps() -> Vec<Step> {
    let mut steps = Vec::new();
    for block in PAGE.split("\n\n").filter(|block| block.starts_with("    ")) {
        let first = steps.len();
        for line in block.lines().map(|line| line.strip_prefix("    ").unwrap_or(line)) {
            let is_prompt = |word: &str| ["ser1", "ser2", "both", "outside"].contains(&word);
            match line.split_once("# ").filter(|(word, _)| is_prompt(word)) {
                Some((prompt, command)) => steps.push(Step { prompt, command, output: Vec::new() }),
                None => steps[first..].last_mut().into_iter().for_each(|one| one.output.push(line)),
            }
        }
    }
    steps.retain(|step| !step.command.ends_with("# real"));
    steps
}

fn pattern(lines: &[&str]) -> TestResult<Regex> {
    let lines = lines.iter().filter(|line| **line != "…");
    let lines: Vec<String> = lines.map(|line| regex::escape(line).replace('…', ".*")).collect();
    Ok(Regex::new(&format!("(?m)^{}$", lines.join("\n"))).map_err(|error| error.to_string())?)
}

fn type_on(world: &World, host: usize, step: &Step) -> TestResult {
    if step.output.is_empty() {
        return world.run_ok(host, step.command).map(drop);
    }
    let (wanted, shown) = (pattern(&step.output)?, step.output.join("\n"));
    if QUERIES.iter().any(|query| step.command.starts_with(query)) {
        return world
            .until(host, step.command, &shown, |one| wanted.is_match(&one.stdout))
            .map(drop);
    }
    let output = world.run_ok(host, step.command)?.combined();
    ensure(wanted.is_match(&output), || format!("{}: wanted\n{shown}\ngot\n{output}", step.command))
}

fn follow(world: &mut World) -> TestResult {
    let steps = steps();
    ensure(steps.len() >= 30, || format!("the page has too few commands: {steps:?}"))?;
    for step in &steps {
        match (step.prompt, step.command) {
            ("ser1", _) => type_on(world, 0, step)?,
            ("ser2", _) => type_on(world, 1, step)?,
            ("both", _) => (0..2).try_for_each(|host| type_on(world, host, step))?,
            (_, "cut-power ser1") => world.crash(0)?,
            _ => ensure(false, || format!("unknown step {step:?}"))?,
        }
    }
    Ok(())
}
