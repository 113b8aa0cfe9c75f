//! Tests of clones and promotable clones.

use crate::world::{TestResult, World, ensure, fail_test};

pub(crate) const TESTS: &[(&str, fn() -> TestResult)] = &[(
    "clones_run_on_every_node_and_another_instance_is_promoted_when_the_promoted_ones_node_crashes",
    || World::with_cluster(3, 1, copies),
)];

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
