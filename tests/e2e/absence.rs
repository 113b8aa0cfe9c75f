//! Tests that a paused or disconnected node causes no harm when it returns.

use crate::json::FENCINGS;
use crate::problems::{DOCTOR, Kind, STATUS, check_remedy};
use crate::scenario::{Scenario, scenario};
use crate::status_problems::apply_remedy;
use crate::world::{TestResult, World, elements, ensure};

pub(crate) const TESTS: &[Scenario] = &[
    scenario("a_paused_node_of_a_pair_does_not_fence_its_peer_when_it_wakes", || {
        World::with_fencing(2, paused_node)
    }),
    scenario("only_a_node_that_may_have_run_something_raises_an_alarm_after_unblock", || {
        World::with_cluster(2, 1, unblocked)
    }),
    scenario("a_token_that_cannot_work_is_refused_and_a_risky_one_is_reported", || {
        World::with_cluster(2, 1, short_tokens)
    }),
];

fn paused_node(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs stonith update power pcmk_delay_base=ser1:50s")?;
    world.run_ok(0, "pcs resource create one ocf:test:journal")?;
    world.until_idle(0)?;
    world.host(0).pause()?;
    world.until_output(1, "pcs stonith history", &["ser1"])?;
    // Keep the node paused for so long that, when it resumes, its heartbeat thread considers the
    // daemon's main loop stuck.
    crate::world::pause(std::time::Duration::from_secs(5));
    world.host(0).resume()?;
    world.wait_online(1, 2)?;
    world.until_idle(1)?;
    ensure(world.host(1).is_up(), || "the healthy node was fenced".to_owned())?;
    let log = world.log(0);
    ensure(!log.contains("ser2 is lost: silent"), || log.clone())?;
    world.check_never_active_twice()
}

fn short_tokens(world: &mut World) -> TestResult {
    let update = |ms: u32| format!("pcs cluster config update totem token={ms}");
    world.expect_failure(0, &update(100), &["cannot work", "at least 150 ms"])?;
    world.expect_output(0, &update(900), &["Warning: a totem token of 900 ms is risky"])?;
    check_remedy(&world.expect_reported(0, DOCTOR, Kind::ShortToken, &[])?, &update(1_000))?;
    world.run_ok(0, "pcs cluster stop --all")?;
    for node in [0, 1] {
        world.run_ok(node, "sed -i 's/token: 900/token: 50/' /etc/corosync/corosync.conf")?;
    }
    world.run_ok(0, "pcs cluster start --all --wait=60")?;
    world.until_output(
        0,
        "pcs status",
        &["a totem token of 50 ms cannot work", "uses 1000 ms instead"],
    )
}

fn unblocked(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs resource create one ocf:test:journal")?;
    world.until_idle(0)?;
    world.run_ok(0, "pcs cluster stop --all")?;
    world.run_ok(1, "pcs cluster start")?;
    world.until_output(1, "pcs status", &["WITHOUT quorum"])?;
    world.run_ok(1, "pcs quorum unblock --force")?;
    world.wait_started_on(1, "one", 1)?;
    world.run_ok(0, "pcs cluster start")?;
    world.wait_online(1, 2)?;
    world.until_idle(1)?;
    for node in [0, 1] {
        world.expect_unreported(node, STATUS, Kind::FencingRefuted, &[])?;
        let history = world.json(node, FENCINGS)?;
        ensure(elements(&history).all(|one| one["refuted"] != true), || history.to_string())?;
    }
    world.host(0).cut(0)?;
    world.until_problem(1, Kind::PeerNotFenced, &["ser1"])?;
    world.run_ok(1, "pcs stonith confirm ser1 --force")?;
    // Change the configuration on ser2, so that its copy is kept when the two nodes reconnect.
    world.run_ok(1, "pcs resource create two ocf:heartbeat:Dummy")?;
    world.host(0).reconnect(0)?;
    world.wait_online(1, 2)?;
    apply_remedy(world, 1, &world.until_problem(1, Kind::FencingRefuted, &["ser1"])?)?;
    world.until_no_problem(0, Kind::FencingRefuted)
}
