//! Tests of remote nodes that only some members reach.

use model::NodeId;
use model::journal::JournalEvent;

use super::remote_cluster::{Cluster, FAR, WEB};
use crate::core::interface::Effect;

/// The default of `dc-deadtime`.
const DEADTIME_MS: u64 = 20_000;

/// Returns a cluster in which `web` runs on `far`, whose connection prefers ser2 and then ser3.
/// Only the members in `reaching` succeed in a survey.
fn cluster(reaching: &[u32]) -> Cluster {
    let mut cluster = Cluster::empty();
    cluster.constraints = "<rsc_location id='second' rsc='far' node='ser3' score='10'/>".to_owned();
    cluster.configure(&[FAR, WEB], &[("far", "ser2"), ("web", "far")]);
    cluster.next_calls();
    cluster.world.effects.clear();
    cluster.world.reaching = reaching.iter().copied().map(NodeId).collect();
    cluster
}

fn assert_undisturbed(cluster: &Cluster, router: &str) {
    assert!(!cluster.wants_fencing("far"), "{:?}", cluster.world.journal());
    assert_eq!(cluster.sent_like("stop web"), [""; 0]);
    assert_eq!(cluster.sent_like("start web"), [""; 0]);
    assert_eq!(cluster.world.controller.router(cluster.id("far")), Some(cluster.id(router)));
}

fn has_event(cluster: &Cluster, is_meant: impl Fn(&JournalEvent) -> bool) -> bool {
    let mut effects = cluster.world.effects.iter();
    effects.any(|effect| matches!(effect, Effect::Journal(entry) if is_meant(&entry.what)))
}

fn has_fail_count(cluster: &Cluster) -> bool {
    has_event(cluster, |event| matches!(event, JournalEvent::FailCount { .. }))
}

#[test]
fn a_connection_leaves_a_router_that_is_cut_off_until_that_reaches_the_node_again() {
    let mut cluster = cluster(&[1]);
    cluster.fail_link("far");
    assert_eq!(cluster.next_calls(), "stop far on ser2, start far on ser1");
    cluster.run(2 * DEADTIME_MS);
    assert!(!has_fail_count(&cluster));
    assert!(!has_event(&cluster, |event| matches!(event, JournalEvent::Lost { .. })));
    let text = "the connection to far moved from ser2 to ser1, because ser2 cannot reach far";
    assert!(has_event(&cluster, |event| event.to_string() == text));
    cluster.replace_dc();
    cluster.run(5_000);
    assert_undisturbed(&cluster, "ser1");

    cluster.world.reaching.insert(NodeId(2));
    cluster.run(2_000);
    assert_undisturbed(&cluster, "ser2");
}

#[test]
fn a_node_that_no_member_reaches_is_lost_at_once() {
    let mut cluster = cluster(&[]);
    cluster.fail_link("far");
    cluster.run(200);
    assert!(cluster.wants_fencing("far"));
    assert!(has_event(&cluster, |event| matches!(event, JournalEvent::Lost { .. })));
}

#[test]
fn a_node_is_fenced_if_only_a_member_that_may_not_hold_its_connection_reaches_it() {
    let mut cluster = cluster(&[1]);
    cluster.constraints += "<rsc_location id='never' rsc='far' node='ser1' score='-INFINITY'/>";
    cluster.configure(&[FAR, WEB], &[("far", "ser2"), ("web", "far")]);
    cluster.slow = vec!["start far"];
    cluster.fail_link("far");
    assert_eq!(cluster.next_calls(), "stop far on ser2, start far on ser2");
    cluster.run(DEADTIME_MS + 2_000);
    assert!(cluster.wants_fencing("far"));
}

#[test]
fn another_member_gets_its_attempt_after_a_start_that_fails_or_hangs() {
    for (reaching, is_counted) in [(&[1][..], false), (&[1, 3][..], true)] {
        let mut cluster = cluster(reaching);
        cluster.slow = vec!["start far on ser3"];
        cluster.lose("ser2");
        cluster.confirm_off("ser2");
        cluster.run(2 * DEADTIME_MS);
        assert_eq!(cluster.sent_like("start far"), ["start far on ser3"]);
        cluster.fail("start far");
        cluster.run(2 * DEADTIME_MS);
        assert_undisturbed(&cluster, "ser1");
        assert_eq!(has_fail_count(&cluster), is_counted);
    }
}

#[test]
fn a_node_that_responds_to_visits_but_takes_no_connection_is_fenced() {
    let mut cluster = cluster(&[1, 2, 3]);
    cluster.slow = vec!["start far"];
    cluster.lose("ser2");
    cluster.confirm_off("ser2");
    cluster.run(2 * DEADTIME_MS);
    cluster.fail("start far");
    cluster.run(DEADTIME_MS + 3_000);
    assert_eq!(cluster.sent_like("start far")[..2], ["start far on ser3", "start far on ser1"]);
    assert!(cluster.wants_fencing("far"));
}

#[test]
fn a_member_whose_links_keep_breaking_gets_the_connection_back_only_twice() {
    let mut cluster = cluster(&[1, 2, 3]);
    for router in ["ser2", "ser2", "ser3"] {
        cluster.fail_link("far");
        cluster.run(5_000);
        assert_undisturbed(&cluster, router);
    }
}

#[test]
fn a_node_whose_links_keep_breaking_on_all_members_is_fenced() {
    let mut cluster = cluster(&[1, 2, 3]);
    for _ in 0..9 {
        assert!(!cluster.wants_fencing("far"));
        cluster.fail_link("far");
        cluster.run(5_000);
    }
    assert!(cluster.wants_fencing("far"));
}

/// Returns a cluster with one replica on ser2, whose link has just failed.
fn cut_off_replica(reaching: &[u32], constraints: &str) -> Cluster {
    let bundle =
        format!("<bundle id='db'><podman image='i'/><network control-port='3122'/>{WEB}</bundle>");
    let mut cluster = Cluster::empty();
    cluster.constraints =
        format!("<rsc_location id='home' rsc='db' node='ser2' score='100'/>{constraints}");
    cluster.configure(&[&bundle], &[]);
    cluster.next_calls();
    assert_eq!(cluster.world.controller.host_of_guest("db-0"), Some("ser2".into()));
    cluster.world.reaching = reaching.iter().copied().map(NodeId).collect();
    cluster.fail_link("db-0");
    cluster
}

#[test]
fn the_connection_to_a_replica_leaves_a_router_that_is_cut_off_and_returns() {
    let mut cluster = cut_off_replica(&[1], "");
    for router in [NodeId(1), NodeId(2)] {
        cluster.world.reaching.insert(router);
        cluster.run(2 * DEADTIME_MS);
        assert_eq!(cluster.world.controller.router(cluster.id("db-0")), Some(router));
        for call in ["stop db-podman", "stop web", "start web"] {
            assert_eq!(cluster.sent_like(call), [""; 0], "{:?}", cluster.sent);
        }
    }
}

#[test]
fn the_migration_of_a_connection_does_not_wait_for_its_own_replica() {
    let mut cluster = cut_off_replica(&[1], "");
    cluster.slow.push("migrate_to db-0");
    cluster.run(1_000);
    assert_eq!(cluster.sent_like("migrate_to"), ["migrate_to db-0 on ser2"], "{:?}", cluster.sent);
}

#[test]
fn a_replica_is_restarted_if_no_member_that_reaches_it_may_hold_its_connection() {
    let ban = "<rsc_location id='never' rsc='db-0' node='ser1' score='-INFINITY'/>";
    for (reaching, constraints) in [(&[][..], ""), (&[1][..], ban)] {
        let mut cluster = cut_off_replica(reaching, constraints);
        cluster.run(3_000);
        assert_eq!(cluster.sent_like("start db-podman-0").len(), 1, "{:?}", cluster.sent);
    }
}

/// Returns a cluster with one replica on ser2, whose router ser3 has just been lost.
fn replica_without_router() -> Cluster {
    let mut cluster = cut_off_replica(&[3], "");
    cluster.run(3_000);
    assert_eq!(cluster.world.controller.router(cluster.id("db-0")), Some(NodeId(3)));
    cluster.sent.clear();
    cluster.world.reaching = [NodeId(1), NodeId(2)].into();
    cluster.lose("ser3");
    cluster
}

#[test]
fn a_replica_keeps_running_when_its_router_is_lost() {
    for fencing_ms in [0, 2 * DEADTIME_MS] {
        let mut cluster = replica_without_router();
        cluster.run(fencing_ms);
        cluster.confirm_off("ser3");
        cluster.run(2 * DEADTIME_MS);
        assert_eq!(cluster.world.controller.router(cluster.id("db-0")), Some(NodeId(2)));
        for call in ["stop db-podman", "stop web", "start web"] {
            assert_eq!(cluster.sent_like(call), [""; 0], "{:?}", cluster.sent);
        }
    }
}

#[test]
fn a_replica_is_restarted_if_its_next_router_cannot_connect() {
    let mut cluster = replica_without_router();
    cluster.slow.push("start db-0");
    cluster.confirm_off("ser3");
    cluster.run(500);
    assert_eq!(cluster.sent_like("stop db-podman"), [""; 0], "{:?}", cluster.sent);
    cluster.fail("start db-0");
    cluster.slow.clear();
    cluster.run(3_000);
    assert_eq!(cluster.sent_like("stop db-podman-0 on ser2").len(), 1, "{:?}", cluster.sent);
    // The failure ends because ser2 reaches the replica, which then returns to its preferred host.
    assert_eq!(cluster.world.controller.router(cluster.id("db-0")), Some(NodeId(2)));
}

#[test]
fn a_replica_without_a_router_can_be_stopped() {
    let mut cluster = replica_without_router();
    let bundle =
        format!("<bundle id='db'><podman image='i'/><network control-port='3122'/>{WEB}</bundle>");
    cluster.constraints = "<rsc_location id='off' rsc='db' node='ser2' score='-INFINITY'/>".into();
    cluster.configure(&[&bundle], &[]);
    cluster.confirm_off("ser3");
    cluster.run(3_000);
    assert_eq!(cluster.sent_like("stop db-podman").len(), 1, "{:?}", cluster.sent);
}
