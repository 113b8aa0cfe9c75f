//! Performs random actions on a settled cluster, and compares each plan with the agents' journal.
//! Each change of the configuration is also undone.
//!
//! `SYSTOLE_ACTIONS` sets the number of actions, and `SYSTOLE_ACTION_SEED` the seed.

use fastrand::Rng;
use serde_json::Value;

use crate::json::string;
use crate::scenario::{Scenario, scenario};
use crate::world::{TestError, TestResult, World, elements, ensure};

pub(crate) const TESTS: &[Scenario] =
    &[scenario("plans_of_random_actions_list_what_the_agents_then_do", || {
        World::with_fencing(3, random_actions)
    })];

const NODES: [&str; 3] = ["ser1", "ser2", "ser3"];

/// The resources that may come and go.
const PLAIN: [&str; 3] = ["a", "b", "c"];

/// The resources that constraints may name.
const TOP: [&str; 6] = ["a", "b", "c", "shop", "net-clone", "db-clone"];

const SETUP: &[&str] = &[
    "resource defaults update resource-stickiness=1",
    "resource create a ocf:test:journal",
    "resource create b ocf:test:journal",
    "resource create disk ocf:test:journal --group shop",
    "resource create web ocf:test:journal --group shop",
    "resource create net ocf:test:journal clone",
    "node attribute ser1 master-db=30",
    "node attribute ser2 master-db=20",
    "node attribute ser3 master-db=10",
    "resource create db ocf:test:roles promotable",
    "constraint colocation add shop with Promoted db-clone",
    "constraint order promote db-clone then start shop",
];

/// The number of commands in a row that may be refused, such as the move of a stopped resource.
const REFUSALS_MAX: usize = 30;

fn setting(name: &str) -> Option<u64> {
    std::env::var(name).ok()?.parse().ok()
}

/// Returns the number of actions to perform.
pub(crate) fn count() -> u64 {
    setting("SYSTOLE_ACTIONS").unwrap_or(20)
}

/// Returns a command without `pcs`. The commands that end a restriction are as likely as those that
/// begin one, so that most resources keep running.
fn random_command(random: &mut Rng) -> String {
    let mut pick = |all: &[&'static str]| all[random.usize(..all.len())];
    let (node, plain, top, other) = (pick(&NODES), pick(&PLAIN), pick(&TOP), pick(&TOP));
    let primitive = pick(&["a", "b", "c", "disk", "web", "net", "db"]);
    let (any, score) = (pick(&[top, primitive]), pick(&["0", "5", "50", "INFINITY"]));
    let (link, number) = (pick(&["link1", "link2"]), pick(&["1", "2", "3"]));
    match random.u8(..24) {
        0 => format!("node standby {node}"),
        1 | 2 => "node unstandby --all".to_owned(),
        3 => format!("resource disable {any}"),
        4 => "resource enable a b disk web shop net net-clone db db-clone".to_owned(),
        5 => format!("resource enable {any}"),
        6 => format!("resource move {} {node}", pick_from(random, &[plain, "shop"])),
        7 => format!("resource move db-clone {node} --promoted"),
        8 => format!("resource move-with-constraint {plain} {node}"),
        9 => format!("resource ban {top} {node}"),
        10 => format!("resource clear {top}"),
        11 => format!("resource restart {any}"),
        12 => format!("resource update {primitive} slow_on=host{number}"),
        13 => format!("resource {} {any}", pick_from(random, &["refresh", "cleanup"])),
        14 => format!("resource create {plain} ocf:test:journal"),
        15 => "resource delete c".to_owned(),
        16 => format!("constraint location add {link} {top} {node} score={score}"),
        17 => format!("constraint colocation add {plain} with {other} score={score} id={link}"),
        18 => format!("constraint order {other} then {plain} id={link}"),
        19 => format!("constraint delete {link}"),
        20 => format!("node attribute {node} master-db={}", random.u8(1..100)),
        21 => format!("resource meta net-clone clone-max={number}"),
        22 => format!("resource meta {top} resource-stickiness={score}"),
        _ => format!(
            "resource group add shop {}",
            pick_from(random, &["web --before disk", "web --after disk"])
        ),
    }
}

fn pick_from(random: &mut Rng, all: &[&'static str]) -> &'static str {
    all[random.usize(..all.len())]
}

/// Returns the calls of agents that a planned action stands for, as `HOST RESOURCE OPERATION`.
fn calls_of(action: &Value) -> TestResult<Vec<String>> {
    let (verb, details) = (string(&action["verb"])?, string(&action["details"])?);
    let resource = model::base_id(string(&action["subject"])?);
    let words = details.split_whitespace().filter(|word| *word != "->");
    let (nodes, roles): (Vec<&str>, Vec<&str>) = words.partition(|word| NODES.contains(word));
    let (from, to) =
        nodes.first().zip(nodes.last()).ok_or_else(|| format!("no node in {action}"))?;
    let (old, new) = (roles.first().copied(), roles.last().copied());
    let was_active = verb != "Start" && old != Some("Stopped");
    let will_be_active = verb != "Stop" && new != Some("Stopped");
    let is_interrupted = matches!(verb, "Restart" | "Recover") || from != to;
    let calls = [
        (was_active && old == Some("Promoted"), from, "demote"),
        (was_active && (is_interrupted || !will_be_active), from, "stop"),
        (will_be_active && (is_interrupted || !was_active), to, "start"),
        (will_be_active && new == Some("Promoted"), to, "promote"),
    ];
    let made = calls.into_iter().filter(|(is_made, ..)| *is_made);
    Ok(made.map(|(_, node, operation)| format!("{node} {resource} {operation}")).collect())
}

fn planned_calls(plan: &Value) -> TestResult<Vec<String>> {
    let mut calls = Vec::new();
    for action in elements(&plan["steps"]).flat_map(|step| elements(&step["actions"])) {
        // The fence device has no journal.
        if action["blocked"] == false && action["subject"] != "power" {
            calls.extend(calls_of(action)?);
        }
    }
    calls.sort();
    Ok(calls)
}

/// Returns the calls of agents from the journal's entry `first` on.
fn actual_calls(world: &World, first: usize) -> TestResult<Vec<String>> {
    let entries = world.journal.entries()?.into_iter().skip(first);
    let mut calls: Vec<String> = entries
        .filter_map(|one| {
            let operation = one.what.strip_suffix(" begin")?;
            Some(format!("{} {} {operation}", one.host, model::base_id(&one.resource)))
        })
        .collect();
    calls.sort();
    Ok(calls)
}

/// Returns a random command that `pcs` accepts, and its plan.
fn plan_one(world: &World, random: &mut Rng) -> TestResult<(String, Value)> {
    for _ in 0..REFUSALS_MAX {
        let command = format!("pcs {}", random_command(random));
        let output = world.run(0, &format!("{command} --plan --output-format=json"))?;
        if output.code == 0 {
            let plan = serde_json::from_str(&output.stdout);
            return Ok((command, plan.map_err(|error| format!("{error}: {}", output.stdout))?));
        }
    }
    crate::world::fail_test(format!("{REFUSALS_MAX} commands in a row were refused"))
}

/// Applies a command as it was planned, and compares the plan with the journal. Returns the number of
/// the agents' calls.
fn apply_and_compare(world: &World, command: &str, plan: &Value) -> TestResult<usize> {
    let first = world.journal.length()?;
    world.run_ok(0, &format!("{command} --if-plan={}", string(&plan["fingerprint"])?))?;
    world.until_idle(0)?;
    let (planned, actual) = (planned_calls(plan)?, actual_calls(world, first)?);
    ensure(planned == actual, || {
        format!("{command}\nplanned: {planned:?}\nactual:  {actual:?}\n{plan}")
    })?;
    Ok(actual.len())
}

fn configuration(world: &World) -> TestResult<String> {
    Ok(world.run_ok(0, "cibadmin -Q --scope configuration")?.stdout)
}

/// If `command` has changed the configuration `before`, undoes it, and then undoes the undo.
fn undo_and_redo(world: &World, command: &str, before: &str) -> TestResult {
    let after = configuration(world)?;
    if after == before {
        return Ok(());
    }
    for expected in [before, after.as_str()] {
        let plan = world.json(0, "pcs config undo --plan")?;
        apply_and_compare(world, "pcs config undo", &plan)?;
        let actual = configuration(world)?;
        ensure(actual == expected, || {
            format!("an undo after `{command}` gives\n{actual}\nand not\n{expected}")
        })?;
    }
    Ok(())
}

fn random_actions(world: &mut World) -> TestResult {
    world.journal.install_promotable()?;
    for command in SETUP {
        world.run_ok(0, &format!("pcs {command}"))?;
    }
    world.wait_started(0, "web")?;
    world.until_idle(0)?;
    let seed = setting("SYSTOLE_ACTION_SEED").unwrap_or(1);
    let (mut random, mut calls) = (Rng::with_seed(seed), 0);
    for number in 1..=count() {
        let (command, plan) = plan_one(world, &mut random)?;
        let at_action = |TestError(text)| format!("seed {seed}, action {number}: {text}");
        let before = configuration(world)?;
        calls += apply_and_compare(world, &command, &plan).map_err(at_action)?;
        undo_and_redo(world, &command, &before).map_err(at_action)?;
    }
    ensure(calls > 0, || "no action has called an agent".to_owned())
}
