//! Tests that the event history is available on every node.

use crate::world::{TestResult, World, ensure};

pub(crate) const TESTS: &[(&str, fn() -> TestResult)] =
    &[("what_happened_is_told_later_also_by_a_node_that_was_away", || {
        World::with_cluster(3, 1, away)
    })];

fn away(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs resource create web ocf:heartbeat:Dummy")?;
    let home = world.wait_started(0, "web")?;
    world.until_output(home, "pcs status history", &["resource web added", "start web on"])?;
    let other = (home + 1) % world.count();
    let gone = (home + 2) % world.count();
    let name = world.name(gone).to_owned();
    world.crash(gone)?;
    world.until_output(home, "pcs status history", &[&format!("{name} is lost")])?;
    // The crashed node may have been the DC. A change made before a new DC is elected would have an
    // unknown outcome.
    world.wait_online(other, 2)?;
    world.run_ok(other, "pcs resource disable web")?;
    world.until_idle(other)?;
    world.cluster.reboot(gone)?;
    world.wait_online(home, world.count())?;
    let changed = "web: target-role=Stopped";
    world.until_output(gone, "pcs status history web", &[changed, "stop of web", " with pcs: "])?;
    world.until_output(gone, &format!("pcs status history {name}"), &["is lost"])?;
    let output = world.run_ok(gone, "pcs status history other")?;
    ensure(output.stdout.starts_with("Nothing is known"), || output.stdout.clone())?;
    let why =
        ["web is stopped: it is disabled", "pcs resource enable web", "How it came here", changed];
    world.until_output(gone, "pcs resource explain web", &why)?;
    world.expect_failure(gone, "pcs status history --from=soon", &["soon"])?;
    // The history must remain available while the cluster is stopped.
    world.run_ok(0, "pcs cluster stop --all")?;
    let line = "pcs status history --output-format=json --full | python3 -c 'import json, sys; \
                print(len([e for e in json.load(sys.stdin) if e[\"kind\"] == \"changed\"]) > 2)'";
    world.expect_output(gone, line, &["True"]).map(drop)
}
