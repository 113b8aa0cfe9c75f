//! Tests that a paused or disconnected node causes no harm when it returns.

use crate::world::{Told, World, want};

pub(crate) const STORIES: &[(&str, fn() -> Told)] = &[
    ("a_paused_node_of_a_pair_does_not_fence_its_peer_when_it_wakes", || {
        World::tell_fenced(2, paused_node)
    }),
    ("only_a_node_that_may_have_run_something_raises_an_alarm_after_unblock", || {
        World::tell_formed(2, 1, unblocked)
    }),
    ("a_token_that_cannot_work_is_refused_and_a_risky_one_is_reported", || {
        World::tell_formed(2, 1, short_tokens)
    }),
];

fn paused_node(world: &mut World) -> Told {
    world.does(0, "pcs stonith update power pcmk_delay_base=ser1:50s")?;
    world.does(0, "pcs resource create one ocf:test:journal")?;
    world.until_idle(0)?;
    world.host(0).pause()?;
    world.until_says(1, "pcs stonith history", &["ser1"])?;
    // Wait long enough for the heartbeat thread to consider the main loop stuck.
    crate::world::pause(std::time::Duration::from_secs(5));
    world.host(0).resume()?;
    world.online(1, 2)?;
    world.until_idle(1)?;
    want(world.host(1).is_up(), || "the healthy node was fenced".to_owned())?;
    let log = world.log(0);
    want(!log.contains("ser2 is lost: silent"), || log.clone())?;
    world.never_twice()
}

fn short_tokens(world: &mut World) -> Told {
    let update = |ms: u32| format!("pcs cluster config update totem token={ms}");
    world.refuses(0, &update(100), &["cannot work", "at least 150 ms"])?;
    world.says(0, &update(900), &["Warning: a token of 900 ms is risky"])?;
    world.refuses(0, "pcs cluster doctor", &["900 ms is risky", &update(1_000)])?;
    world.does(0, "pcs cluster stop --all")?;
    for node in [0, 1] {
        world.does(node, "sed -i 's/token: 900/token: 50/' /etc/corosync/corosync.conf")?;
    }
    world.does(0, "pcs cluster start --all --wait=60")?;
    world.until_says(0, "pcs status", &["a token of 50 ms cannot work", "uses 1000 ms instead"])
}

fn unblocked(world: &mut World) -> Told {
    let cleanup = "pcs stonith history cleanup ser1";
    world.does(0, "pcs resource create one ocf:test:journal")?;
    world.until_idle(0)?;
    world.does(0, "pcs cluster stop --all")?;
    world.does(1, "pcs cluster start")?;
    world.until_says(1, "pcs status", &["WITHOUT quorum"])?;
    world.does(1, "pcs quorum unblock --force")?;
    world.started_on(1, "one", 1)?;
    world.does(0, "pcs cluster start")?;
    world.online(1, 2)?;
    world.until_idle(1)?;
    for node in [0, 1] {
        let status = world.does(node, "pcs status --full")?;
        want(!status.stdout.contains("never off"), || status.stdout.clone())?;
    }
    world.host(0).cut(0)?;
    world.until_says(1, "pcs status", &["UNSAFE"])?;
    world.does(1, "pcs stonith confirm ser1 --force")?;
    // Change the configuration so that this node's copy wins when the nodes rejoin.
    world.does(1, "pcs resource create two ocf:heartbeat:Dummy")?;
    world.host(0).mend(0)?;
    world.online(1, 2)?;
    world.until_says(1, "pcs status", &["ser1 was never off", cleanup])?;
    world.does(1, cleanup)?;
    world.until_silent(0, "pcs status", "never off")?;
    world.until_silent(1, "pcs status", "never off")
}
