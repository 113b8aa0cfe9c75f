//! Tests the examples in `docs/answers.md`.
//!
//! The test builds the cluster of that page, runs each command that follows the prompt `ser3#`, and
//! compares the output. Times and other numbers may differ. `…` matches any part of a line, or
//! whole lines.

use regex::Regex;

use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, ensure};

pub(crate) const TESTS: &[Scenario] =
    &[scenario("the_page_with_the_questions_of_a_night_is_true", || {
        World::with_cluster(3, 1, page)
    })];

const PAGE: &str = include_str!("../../docs/answers.md");

/// The timestamp in the example commands of `docs/answers.md`. The test replaces it with a time
/// from its own run.
const EXAMPLE_TIME: &str = "2026-12-22 03:14:07";

const CREATE: [&str; 8] = [
    "pcs resource create web ocf:heartbeat:Dummy op monitor interval=1s meta migration-threshold=1 --disabled",
    "pcs constraint location web prefers ser1=100 ser2=50",
    "pcs resource enable web --wait",
    "pcs resource create db ocf:pacemaker:Stateful promotable clone-max=2 --disabled",
    "pcs constraint location db-clone avoids ser1",
    "pcs constraint location db-clone rule role=Promoted score=100 '#uname eq ser3'",
    "pcs resource enable db-clone --wait",
    "pcs resource create backup ocf:heartbeat:Dummy --wait",
];

fn page(world: &mut World) -> TestResult {
    for line in CREATE {
        world.run_ok(0, line)?;
    }
    world.wait_started_on(0, "web", 0)?;
    world.run_ok(0, "rm /run/resource-agents/Dummy-web.state")?;
    world.wait_started_on(0, "web", 1)?;
    world.until_idle(0)?;
    let then = world.run_ok(0, "sleep 1.1; date '+%F %T'; sleep 1.1")?.stdout.trim().to_owned();
    world.run_ok(0, "pcs resource disable backup --wait")?;
    let examples = examples();
    ensure(examples.len() >= 8, || format!("the page has too few examples: {examples:?}"))?;
    for (command, shown) in examples {
        let wanted = Regex::new(&pattern(&shown)).map_err(|error| error.to_string())?;
        let what = format!("what the page shows:\n{}", shown.join("\n"));
        world.until(2, &command.replace(EXAMPLE_TIME, &then), &what, |output| {
            wanted.is_match(&output.stdout)
        })?;
    }
    Ok(())
}

/// Returns each example command in `docs/answers.md` with its expected output lines.
fn examples() -> Vec<(&'static str, Vec<&'static str>)> {
    let blocks = PAGE.split("\n    ser3# ").skip(1);
    let example = |block: &'static str| {
        let mut lines = block.lines();
        Some((lines.next()?, lines.map_while(|line| line.strip_prefix("    ")).collect()))
    };
    blocks.filter_map(example).collect()
}

/// Returns a regular expression that matches the expected output lines.
fn pattern(shown: &[&str]) -> String {
    let mut pattern = String::from(r"\A");
    for line in shown {
        if line.trim() == "…" {
            pattern.push_str(r"(.*\n)*");
            continue;
        }
        let words = line.split(' ').map(|word| match word {
            "Tue" | "Dec" => r"\w+ ?".to_owned(),
            _ if word.contains("ser") => regex::escape(word),
            _ => numbers(word),
        });
        pattern.push_str(&words.collect::<Vec<_>>().join(" ").replace('…', ".*"));
        pattern.push('\n');
    }
    pattern + r"\z"
}

/// Converts `word` to a regular expression in which each run of digits matches any number.
fn numbers(word: &str) -> String {
    let mut pattern = String::new();
    for letter in word.chars() {
        if !letter.is_ascii_digit() {
            pattern.push_str(&regex::escape(letter.encode_utf8(&mut [0; 4])));
        } else if !pattern.ends_with(r"\d+") {
            pattern.push_str(r"\d+");
        }
    }
    pattern
}
