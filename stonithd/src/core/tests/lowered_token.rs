//! Tests of the wait for a watchdog when a token is lowered at run time.

use model::{BootId, Incarnation, NodeId};

use crate::core::testing::{TestCluster, config, request};
use crate::core::{Action, Event, WatchdogGuarantee};

/// Returns the guarantee of a node with a watchdog timeout of 5 s.
fn guarantee(id: u32, token_ms: u64) -> WatchdogGuarantee {
    let (node, boot, life) = (NodeId(id), BootId(id.into()), Incarnation(1));
    WatchdogGuarantee { node, boot, life, watchdog_ms: 5_000, ends_after_ms: 7_500 + 2 * token_ms }
}

/// Returns a cluster in which n1 and n2 have a token of 30 s, and n3 has one of 1 s.
fn cluster() -> TestCluster {
    let mut world = TestCluster::new(3, &config(&[], ""));
    world.send_event(NodeId(1), Event::WatchdogGuarantees(vec![guarantee(3, 1_000)]));
    for id in [1, 2] {
        world.send_event(NodeId(id), Event::Token(30_000));
        world.send_event(NodeId(id), Event::Guarded(guarantee(id, 30_000)));
    }
    world
}

fn lose_n3(world: &mut TestCluster) {
    world.view(&[1, 2].map(NodeId));
    world.fence(1, request(3, Action::Reboot, true));
}

/// Checks that n3 counts as off `ms` from now, give or take 500 ms.
#[track_caller]
fn assert_off_after(world: &mut TestCluster, ms: u64) {
    world.run(ms - 500);
    assert!(world.ended.values().all(Vec::is_empty), "{:?}", world.ended);
    world.run(1_000);
    assert_eq!(world.ended[&NodeId(2)][0].devices, ["watchdog"]);
}

#[test]
fn the_wait_begins_when_the_former_token_has_expired() {
    for (lost_after_ms, wait_ms) in [(0, 40_000), (20_000, 20_000), (31_000, 10_000)] {
        let mut world = cluster();
        world.send_event(NodeId(1), Event::Token(2_000));
        world.send_event(NodeId(1), Event::Token(1_000));
        world.run(lost_after_ms);
        lose_n3(&mut world);
        assert_off_after(&mut world, wait_ms);
    }
}

#[test]
fn a_change_that_is_noticed_after_the_loss_extends_the_wait_by_the_former_token() {
    let mut world = cluster();
    lose_n3(&mut world);
    world.run(2_000);
    world.send_event(NodeId(1), Event::Token(1_000));
    assert_off_after(&mut world, 38_000);
}

#[test]
fn the_former_token_of_another_member_counts_too() {
    let mut world = cluster();
    world.send_event(NodeId(2), Event::Guarded(guarantee(2, 1_000)));
    lose_n3(&mut world);
    assert_off_after(&mut world, 41_250);
}

#[test]
fn a_raised_token_does_not_extend_the_wait() {
    let mut world = cluster();
    world.send_event(NodeId(1), Event::Token(60_000));
    world.send_event(NodeId(2), Event::Guarded(guarantee(2, 60_000)));
    lose_n3(&mut world);
    assert_off_after(&mut world, 10_000);
}

/// Restarts the node daemon of n1 with `token_ms` and the tokens that its previous run has saved.
fn restart_n1(world: &mut TestCluster, token_ms: u64) {
    let earlier = world.fencers[&NodeId(1)].recent_tokens();
    world.restart(1, &config(&[], ""));
    world.send_event(NodeId(1), Event::Token(token_ms));
    world.send_event(NodeId(1), Event::EarlierTokens(earlier));
    world.send_event(NodeId(1), Event::WatchdogGuarantees(vec![guarantee(3, 1_000)]));
    world.connect(1, 2);
}

#[test]
fn a_restart_extends_the_wait_only_if_it_lowers_the_token() {
    for (token_ms, wait_ms) in [(1_000, 40_000), (30_000, 10_000), (60_000, 10_000)] {
        let mut world = cluster();
        restart_n1(&mut world, token_ms);
        lose_n3(&mut world);
        assert_off_after(&mut world, wait_ms);
    }
}

#[test]
fn a_former_token_survives_restarts_until_it_expires() {
    for (restarted_after_ms, wait_ms) in [(5_000, 40_000), (31_000, 10_000)] {
        let mut world = cluster();
        world.send_event(NodeId(1), Event::Token(1_000));
        world.run(restarted_after_ms);
        restart_n1(&mut world, 1_000);
        restart_n1(&mut world, 1_000);
        lose_n3(&mut world);
        assert_off_after(&mut world, wait_ms);
    }
}

#[test]
fn the_former_token_of_another_member_survives_a_restart() {
    let mut world = cluster();
    world.send_event(NodeId(2), Event::Guarded(guarantee(2, 1_000)));
    restart_n1(&mut world, 30_000);
    lose_n3(&mut world);
    assert_off_after(&mut world, 41_250);
}
