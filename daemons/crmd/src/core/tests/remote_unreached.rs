//! Tests of failures that only mean that a member did not reach a remote node.

use model::NodeId;

use super::remote_cluster::{Cluster, FAR, WEB};
use crate::core::interface::Event;
use crate::core::link::NO_QUORUM_REASON;

/// Returns a cluster whose connection is moving from ser2 to ser3. ser1 may not hold the connection.
fn moving(reaching: &[u32]) -> Cluster {
    let mut cluster = Cluster::new(&[FAR, WEB], &[("far", "ser2"), ("web", "far")]);
    cluster.world.reaching = reaching.iter().copied().map(NodeId).collect();
    cluster.constraints = "<rsc_location id='no' rsc='far' node='ser1' score='-INFINITY'/>".into();
    cluster.slow = vec!["migrate_from far on ser3"];
    cluster.configure(&[FAR, WEB], &[("far", "ser3"), ("web", "far")]);
    cluster.run(500);
    cluster
}

/// Returns that cluster after the move has failed with `rc`, so that the connection stays on ser2.
fn failed_move(rc: i32, reaching: &[u32]) -> Cluster {
    let mut cluster = moving(reaching);
    cluster.fail_with("migrate_from far", rc);
    cluster.slow.clear();
    cluster.run(3_000);
    assert_undisturbed(&cluster, "ser2");
    cluster
}

fn assert_undisturbed(cluster: &Cluster, router: &str) {
    assert!(!cluster.wants_fencing("far"), "{:?}", cluster.sent);
    assert_eq!(cluster.sent_like("stop web"), [""; 0]);
    let actual = cluster.world.controller.router(cluster.id("far"));
    assert_eq!(actual, Some(cluster.id(router)), "{:?}", cluster.sent);
}

/// Lets each start of the connection fail, until no member tries any more.
fn fail_starts(cluster: &mut Cluster) {
    let mut failed = 0;
    while cluster.sent_like("start far").len() > failed {
        cluster.fail("start far");
        cluster.run(2_000);
        failed += 1;
        assert!(failed < 9, "{:?}", cluster.sent);
    }
    assert!(failed > 0, "{:?}", cluster.sent);
    cluster.slow.clear();
}

/// Ends a slow operation as a member without quorum does. A new DC learns of it from the history.
fn refuse(cluster: &mut Cluster, operation: &str, has_new_dc: bool) {
    let (node, mut record) = cluster.take_failure(operation, 2);
    record.exit_reason = format!("ser{node}{NO_QUORUM_REASON}");
    cluster.slow.clear();
    if has_new_dc {
        cluster.world.histories.entry(node).or_default().push(record);
        cluster.forget_status();
        cluster.replace_dc();
    } else {
        cluster.world.report(node.0, record);
    }
    cluster.run(30_000);
}

#[test]
fn a_member_that_has_lacked_quorum_connects_again() {
    for has_new_dc in [false, true] {
        let mut cluster = Cluster::new(&[FAR, WEB], &[("far", "ser2"), ("web", "far")]);
        cluster.constraints =
            "<rsc_location id='no' rsc='far' node='ser3' score='-INFINITY'/>".into();
        cluster.configure(&[FAR, WEB], &[("far", "ser2"), ("web", "far")]);
        cluster.slow = vec!["start far"];
        cluster.lose("ser2");
        cluster.confirm_off("ser2");
        cluster.run(300);
        refuse(&mut cluster, "start far", has_new_dc);
        assert_undisturbed(&cluster, "ser1");
    }
}

#[test]
fn a_move_to_a_member_that_has_lacked_quorum_is_repeated() {
    for has_new_dc in [false, true] {
        let mut cluster = moving(&[2, 3]);
        refuse(&mut cluster, "migrate_from far", has_new_dc);
        assert_undisturbed(&cluster, "ser3");
    }
}

#[test]
fn a_failed_move_ends_when_its_target_reaches_the_node() {
    let mut cluster = failed_move(1, &[2]);
    cluster.replace_dc();
    cluster.run(3_000);
    cluster.world.reaching.insert(NodeId(3));
    cluster.run(3_000);
    assert_undisturbed(&cluster, "ser3");
    assert_eq!(
        cluster.world.controller.attributes.names(NodeId(3)).find(|n| n.contains("far")),
        None
    );
}

#[test]
fn a_failed_move_ends_although_only_a_former_dc_has_seen_a_visit_fail() {
    let mut cluster = failed_move(1, &[2]);
    cluster.world.reaching.insert(NodeId(3));
    cluster.replace_dc();
    cluster.run(5_000);
    assert_undisturbed(&cluster, "ser3");
}

#[test]
fn the_target_of_a_failed_move_takes_over_from_a_router_that_is_cut_off() {
    let mut cluster = failed_move(1, &[2]);
    cluster.world.reaching = [NodeId(3)].into();
    cluster.fail_link("far");
    cluster.run(5_000);
    assert_undisturbed(&cluster, "ser3");
}

#[test]
fn the_failure_for_a_wrong_key_stays() {
    let mut cluster = failed_move(2, &[2]);
    cluster.world.reaching.insert(NodeId(3));
    cluster.run(5_000);
    assert_undisturbed(&cluster, "ser2");
}

#[test]
fn a_failure_ends_although_the_network_heals_before_the_first_survey() {
    let mut cluster = moving(&[2, 3]);
    cluster.fail("migrate_from far");
    cluster.slow.clear();
    cluster.run(5_000);
    assert_undisturbed(&cluster, "ser3");
}

#[test]
fn the_second_failure_of_a_member_that_reaches_the_node_stays() {
    let mut cluster = moving(&[2, 3]);
    cluster.fail("migrate_from far");
    cluster.run(3_000);
    cluster.fail("migrate_from far");
    cluster.slow.clear();
    cluster.run(8_000);
    assert_eq!(cluster.sent_like("migrate_from far on ser3").len(), 2, "{:?}", cluster.sent);
    assert_undisturbed(&cluster, "ser2");
}

#[test]
fn a_failed_start_does_not_keep_a_fencing_from_being_cancelled() {
    let mut cluster = Cluster::new(&[FAR, WEB], &[("far", "ser2"), ("web", "far")]);
    cluster.slow = vec!["start far"];
    cluster.lose("ser2");
    cluster.confirm_off("ser2");
    cluster.run(2_000);
    fail_starts(&mut cluster);
    cluster.run(30_000);
    assert!(cluster.wants_fencing("far"));
    let node = cluster.id("far");
    let (boot, reason) = (cluster.world.boot(node), "no route to the device".to_owned());
    cluster.world.handle(Event::FencingFailed { node, boot, ends_boot: true, reason });
    cluster.world.reaching.insert(NodeId(3));
    cluster.run(5_000);
    cluster.world.effects.clear();
    cluster.run(30_000);
    assert_undisturbed(&cluster, "ser3");
}

#[test]
fn a_fenced_node_that_returns_late_is_connected_without_a_cleanup() {
    let mut cluster = Cluster::new(&[FAR, WEB], &[("far", "ser2"), ("web", "far")]);
    cluster.slow = vec!["start far"];
    cluster.fail_link("far");
    cluster.run(1_000);
    cluster.confirm_off("far");
    cluster.run(2_000);
    fail_starts(&mut cluster);
    cluster.run(3_000);
    assert_eq!(cluster.world.controller.router(cluster.id("far")), None);
    cluster.world.reaching.insert(NodeId(3));
    cluster.run(3_000);
    assert_eq!(cluster.world.controller.router(cluster.id("far")), Some(NodeId(3)));
}
