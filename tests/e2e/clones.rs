//! Tests of clones and promotable clones.

use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, ensure, fail_test};

pub(crate) const TESTS: &[Scenario] = &[
    scenario(
        "clones_run_on_every_node_and_another_instance_is_promoted_when_the_promoted_ones_node_crashes",
        || World::with_cluster(3, 1, copies),
    ),
    scenario("a_new_plan_keeps_the_order_after_a_group_or_clone_that_is_starting", || {
        World::with_cluster(2, 1, order_across_plans)
    }),
];

/// Tests that order constraints still hold if the scheduler runs again while the last start of a
/// group, or of a clone, is pending.
fn order_across_plans(world: &mut World) -> TestResult {
    let name = world.name(1).to_owned();
    for command in [
        "resource create disk ocf:test:journal start_time=4 --disabled".to_owned(),
        "resource group add storage disk".to_owned(),
        format!(
            "resource create lock ocf:test:journal start_time=4 slow_on={name} clone --disabled"
        ),
        "resource create db ocf:test:journal --disabled".to_owned(),
        "resource create web ocf:test:journal --disabled".to_owned(),
        "constraint order storage then db".to_owned(),
        "constraint order lock-clone then web".to_owned(),
    ] {
        world.run_ok(0, &format!("pcs {command}"))?;
    }
    world.until_idle(0)?;
    world.run_ok(0, "pcs resource enable disk lock-clone db web")?;
    world.wait("the slow starts to begin, and the fast one to end", || {
        let count = |resource, step| world.journal.count(resource, step);
        Ok(count("disk", "start begin")? == 1 && count("lock", "start end")? >= 1)
    })?;
    world.run_ok(0, "pcs resource create other ocf:test:journal")?;
    world.wait_started(0, "db")?;
    world.wait_started(0, "web")?;
    world.until_idle(0)?;
    let entries = world.journal.entries()?;
    let last = |resource: &str, step: &str| {
        entries.iter().rposition(|entry| entry.resource == resource && entry.what == step)
    };
    for (first, then) in [("disk", "db"), ("lock", "web")] {
        let (ended, began) = (last(first, "start end"), last(then, "start begin"));
        ensure(ended.is_some() && ended < began, || format!("{then} started before {first}"))?;
    }
    Ok(())
}

fn copies(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs resource create one ocf:test:journal clone interleave=true")?;
    world.run_ok(0, "pcs resource create db ocf:pacemaker:Stateful promotable promoted-max=1")?;
    let everywhere = "Started: [ ser1 ser2 ser3 ]";
    world.until_output(0, "pcs status resources", &["one-clone [one]", everywhere])?;
    let first = wait_for_promotion(world, 0, None)?;
    world.until_idle(0)?;

    world.crash(first)?;
    let observer = (first + 1) % world.count();
    let second = wait_for_promotion(world, observer, Some(first))?;
    world.until_output(
        observer,
        "pcs status resources",
        &[&format!("Stopped: [ {} ]", world.name(first))],
    )?;

    world.cluster.reboot(first)?;
    world.wait_online(observer, world.count())?;
    world.until_output(observer, "pcs status resources", &[everywhere])?;
    world.until_idle(observer)?;
    let still = wait_for_promotion(world, observer, None)?;
    ensure(still == second, || "a node came back, and another instance was promoted".to_owned())?;

    let name = world.name(second).to_owned();
    world.run_ok(observer, &format!("pcs node standby {name}"))?;
    wait_for_promotion(world, observer, Some(second)).map(|_| ())
}

/// Waits until an instance is promoted on a node other than `but`, and returns that node.
fn wait_for_promotion(world: &World, observer: usize, but: Option<usize>) -> TestResult<usize> {
    let mut found = None;
    world.wait("one promoted instance", || {
        let output = world.run_ok(observer, "pcs status resources")?;
        let is_at = |number: &usize| {
            output.stdout.contains(&format!("Promoted: [ {} ]", world.name(*number)))
        };
        found = (0..world.count()).filter(|number| Some(*number) != but).find(is_at);
        Ok(found.is_some())
    })?;
    found.map_or_else(|| fail_test("nothing is promoted"), Ok)
}
