//! Tests of connections that move, wait or fail.

use model::{NodeId, OpRecord};

use super::remote_cluster::{Cluster, WEB};
use crate::core::interface::{Event, Fault};
use crate::core::testing::planned;

const MONITORED: &str = "<primitive id='far' class='ocf' provider='pacemaker' type='remote'>\
    <operations><op id='far-monitor' name='monitor' interval='30s'/></operations></primitive>";

/// Returns a cluster in which `web` runs on `far`, whose connection is on ser2.
fn cluster() -> Cluster {
    Cluster::new(&[MONITORED, WEB], &[("far", "ser2"), ("web", "far"), ("device", "ser1")])
}

fn prefer(cluster: &mut Cluster, router: &str) {
    cluster.configure(&[MONITORED, WEB], &[("far", router), ("web", "far"), ("device", "ser1")]);
}

/// Returns a cluster whose connection moves to ser3, until the operation `half` hangs.
fn moving(half: &'static str) -> Cluster {
    let mut cluster = cluster();
    cluster.slow.push(half);
    prefer(&mut cluster, "ser3");
    cluster.run(500);
    assert_eq!(cluster.sent_like(half).len(), 1);
    cluster
}

fn assert_undisturbed(cluster: &Cluster, router: &str) {
    assert!(!cluster.wants_fencing("far"), "{:?}", cluster.world.journal());
    assert_eq!(cluster.sent_like("stop web"), [""; 0]);
    assert_eq!(cluster.world.controller.router(cluster.id("far")), Some(cluster.id(router)));
}

#[test]
fn a_moving_connection_can_get_another_target() {
    for half in ["migrate_to far", "migrate_from far"] {
        let mut cluster = moving(half);
        prefer(&mut cluster, "ser1");
        cluster.run(500);
        cluster.slow.clear();
        cluster.run(500);
        assert_undisturbed(&cluster, "ser1");
        assert!(cluster.world.controller.is_idle());
    }
}

#[test]
fn a_connection_stays_if_its_target_cannot_connect() {
    let mut cluster = moving("migrate_from far");
    cluster.fail("migrate_from far");
    cluster.run(500);
    assert!(!cluster.wants_fencing("far"));
    assert_eq!(cluster.sent_like("migrate_from far on ser3").len(), 1);
    assert_undisturbed(&cluster, "ser2");
}

#[test]
fn a_connection_stays_if_its_target_is_lost() {
    let mut cluster = moving("migrate_from far");
    cluster.lose("ser3");
    cluster.run(500);
    assert_eq!(cluster.sent_like("monitor far"), ["monitor far on ser2"]);
    cluster.confirm_off("ser3");
    cluster.world.handle(Event::Replan { reason: "a test".to_owned() });
    cluster.run(500);
    assert_undisturbed(&cluster, "ser2");
    let last =
        cluster.world.controller.cluster().resource_history(NodeId(2), &"far".into()).unwrap();
    assert_eq!(last.find_id("far_last_0").unwrap().get("operation"), Some("start"));
}

#[test]
fn a_successful_monitor_does_not_hide_a_failed_link() {
    let mut cluster = cluster();
    cluster.fail_link("far");
    let mut history = cluster.world.histories[&NodeId(2)].iter();
    let monitor = history.find(|record| record.interval_ms > 0).unwrap().clone();
    let last_rc_change = monitor.last_rc_change + 30_000;
    cluster.world.report(2, OpRecord { last_rc_change, ..monitor });
    cluster.world.advance(100);
    assert!(planned(&cluster.world).contains(&"stop far on ser2".to_owned()));
}

#[test]
fn a_remote_node_is_not_fenced_before_the_start_of_its_connection_is_sent() {
    let mut cluster = cluster();
    cluster.slow.push("start far");
    cluster.world.handle(Event::BeingFenced([NodeId(3)].into()));
    prefer(&mut cluster, "ser3");
    cluster.lose("ser2");
    cluster.confirm_off("ser2");
    cluster.run(60_000);
    assert!(cluster.sent_like("start far").is_empty() && !cluster.wants_fencing("far"));

    cluster.world.handle(Event::BeingFenced([].into()));
    cluster.run(19_000);
    assert!(cluster.sent_like("start far").len() == 1 && !cluster.wants_fencing("far"));
    cluster.run(2_000);
    assert!(planned(&cluster.world).contains(&"fence far".to_owned()));
}

#[test]
fn a_failed_start_or_move_on_a_former_router_does_not_fence_a_connected_node() {
    for action in ["start", "migrate_from"] {
        let mut cluster = cluster();
        let failed = crate::core::testing::record("far", action, 0, 1, 9);
        let (class, provider, kind) = ("ocf".into(), Some("pacemaker".into()), "remote".into());
        let agent = model::AgentSpec { class, provider, kind };
        cluster
            .world
            .histories
            .insert(cluster.id("ser3"), vec![model::OpRecord { agent, ..failed }]);
        cluster.replace_dc();
        cluster.run(2_000);
        assert!(!cluster.wants_fencing("far"));
        assert_eq!(cluster.sent_like("stop"), [""; 0]);
    }
}

#[test]
fn an_abandoned_move_does_not_count_once_another_router_has_started_the_connection() {
    let mut cluster = moving("migrate_from far");
    cluster.lose("ser3");
    cluster.slow.clear();
    cluster.run(500);
    let failed = crate::core::testing::record("device", "stop", 0, 1, 99);
    cluster.world.report(2, failed);
    cluster.confirm_off("ser3");
    cluster.run(500);
    assert_eq!(cluster.sent_like("start far"), ["start far on ser1"]);
    cluster.world.handle(Event::Replan { reason: "a test".to_owned() });
    cluster.run(500);
    assert!(cluster.wants_fencing("ser2"));
    let history = cluster.world.controller.cluster().resource_history(NodeId(2), &"far".into());
    let mut entries = history.into_iter().flat_map(cib::Element::children);
    assert!(entries.all(|entry| entry.get("operation") != Some("migrate_to")));
    assert_undisturbed(&cluster, "ser1");
}

#[test]
fn a_router_that_missed_its_stop_and_a_further_move_only_stops_the_connection() {
    let mut cluster = moving("stop far on ser2");
    cluster.lose("ser2");
    cluster.slow.clear();
    prefer(&mut cluster, "ser1");
    cluster.run(1_000);
    assert_undisturbed(&cluster, "ser1");

    cluster.sent.clear();
    cluster.world.set_view(&[1, 2, 3], true);
    cluster.run(1_000);
    cluster.world.handle(Event::Replan { reason: "a test".to_owned() });
    cluster.run(1_000);
    assert_undisturbed(&cluster, "ser1");
    assert_eq!(cluster.sent_like("stop far on ser2").len(), 1);
    assert_eq!(cluster.sent_like("stop far on ser1"), [""; 0]);
    assert_eq!(cluster.sent_like("start far"), [""; 0]);
}

#[test]
fn a_connection_that_is_also_active_on_a_former_router_is_only_stopped_there() {
    for action in ["start", "migrate_from", "monitor"] {
        let mut cluster = cluster();
        let active = crate::core::testing::record("far", action, 0, 0, 0);
        let (class, provider, kind) = ("ocf".into(), Some("pacemaker".into()), "remote".into());
        let agent = model::AgentSpec { class, provider, kind };
        cluster.world.histories.insert(NodeId(3), vec![OpRecord { agent, ..active }]);
        cluster.replace_dc();
        cluster.run(2_000);
        assert_undisturbed(&cluster, "ser2");
        assert_eq!(cluster.sent_like("stop far"), ["stop far on ser3"], "{action}");
    }
}

#[test]
fn the_last_routers_connect_and_stop_the_resources_of_a_remote_node_before_they_leave() {
    let mut cluster = cluster();
    cluster.lose("ser2");
    for node in [1, 3] {
        cluster.world.handle(Event::LeaveAsked { node: NodeId(node) });
    }
    cluster.confirm_off("ser2");
    cluster.run(1_000);
    assert!(!cluster.wants_fencing("far"), "{:?}", cluster.world.journal());
    assert_eq!(cluster.sent_like("start").len(), 1, "{:?}", cluster.sent);
    assert_eq!(cluster.sent_like("stop web"), ["stop web on far"]);
    assert_eq!(cluster.sent_like("stop far").len(), 1);
}

#[test]
fn routers_that_are_recorded_as_shut_down_connect_before_they_leave() {
    for (is_new_dc, fencing_ms) in [(false, 0), (false, 500), (true, 0), (true, 500)] {
        let mut cluster = cluster();
        cluster.slow.push("stop web");
        let ask = |cluster: &mut Cluster, nodes: &[u32]| {
            for node in nodes {
                cluster.world.handle(Event::LeaveAsked { node: NodeId(*node) });
            }
        };
        ask(&mut cluster, &[1, 2, 3]);
        cluster.run(1_000);
        assert!(!cluster.world.records[&NodeId(3)].may_run());
        cluster.lose("ser2");
        cluster.slow.clear();
        if is_new_dc {
            cluster.replace_dc();
        }
        cluster.run(fencing_ms);
        ask(&mut cluster, &[1, 3]);
        cluster.confirm_off("ser2");
        cluster.run(60_000);
        let case = format!("{is_new_dc} {fencing_ms} {:#?}", cluster.world.journal());
        assert!(!cluster.wants_fencing("far"), "{case}");
        assert_eq!(cluster.sent_like("stop far").len(), 1, "{case}");
        assert!(cluster.world.records.values().all(|one| !one.may_run()), "{case}");
        assert!(
            [1, 3].iter().all(|id| cluster.world.controller.is_dismissed(NodeId(*id))),
            "{case}"
        );
    }
}

#[test]
fn a_connection_starts_anew_if_its_new_router_is_fenced_and_stays_a_member() {
    let mut cluster = moving("migrate_from far");
    let node = cluster.id("ser3");
    cluster.set_link(node, "far", true);
    cluster.world.histories.remove(&node);
    cluster.world.handle(Event::Unresponsive { node, fault: Fault::Executor });
    cluster.run(500);
    cluster.confirm_off("ser3");
    cluster.run(2_000);
    assert_eq!(cluster.sent_like("start far"), ["start far on ser1"]);
    assert_undisturbed(&cluster, "ser1");
}
