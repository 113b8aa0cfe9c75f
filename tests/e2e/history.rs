//! Tests that the event history is available on every node.

use crate::world::{Told, World, want};

pub(crate) const STORIES: &[(&str, fn() -> Told)] =
    &[("what_happened_is_told_later_also_by_a_node_that_was_away", || {
        World::tell_formed(3, 1, away)
    })];

fn away(world: &mut World) -> Told {
    world.does(0, "pcs resource create web ocf:heartbeat:Dummy")?;
    let home = world.started(0, "web")?;
    world.until_says(home, "pcs status history", &["resource web added", "start web on"])?;
    let other = (home + 1) % world.count();
    let gone = (home + 2) % world.count();
    let name = world.name(gone).to_owned();
    world.crash(gone)?;
    world.until_says(home, "pcs status history", &[&format!("{name} is lost")])?;
    // The crashed node may have been the DC. A change made before a new DC is elected would have an
    // unknown outcome.
    world.online(other, 2)?;
    world.does(other, "pcs resource disable web")?;
    world.until_idle(other)?;
    world.cluster.reboot(gone)?;
    world.online(home, world.count())?;
    let changed = "web: target-role=Stopped";
    world.until_says(gone, "pcs status history web", &[changed, "stop of web", " with pcs: "])?;
    world.until_says(gone, &format!("pcs status history {name}"), &["is lost"])?;
    let said = world.does(gone, "pcs status history other")?;
    want(said.stdout.starts_with("Nothing is known"), || said.stdout.clone())?;
    let why =
        ["web is stopped: it is disabled", "pcs resource enable web", "How it came here", changed];
    world.until_says(gone, "pcs resource explain web", &why)?;
    world.refuses(gone, "pcs status history --from=soon", &["soon"])?;
    // The history must remain available while the cluster is stopped.
    world.does(0, "pcs cluster stop --all")?;
    let line = "pcs status history --output-format=json --full | python3 -c 'import json, sys; \
                print(len([e for e in json.load(sys.stdin) if e[\"kind\"] == \"changed\"]) > 2)'";
    world.says(gone, line, &["True"]).map(drop)
}
