//! Tests of a remote node whose connection may run nowhere after the loss of its router.

use model::{BootId, NodeId};

use super::remote_cluster::{Cluster, FAR, WEB, meta_attributes, primitive};
use crate::core::attributes::Changed;
use crate::core::interface::{Event, Fault};

const STOPPED: &[(&str, &str)] = &[("target-role", "Stopped")];

/// Returns a cluster in which `web` runs on `far`, and ser2 runs the connection and `db`. The
/// other nodes are in standby.
fn cluster(constraints: &str) -> Cluster {
    let mut cluster = Cluster::empty();
    cluster.standby = vec!["ser1", "ser3"];
    cluster.constraints = constraints.to_owned();
    configure(&mut cluster);
    cluster.run(1_000);
    assert_eq!(cluster.sent_like("start web"), ["start web on far"]);
    cluster.sent.clear();
    cluster.world.effects.clear();
    cluster
}

fn configure(cluster: &mut Cluster) {
    cluster.configure(&[FAR, WEB, &primitive("db", &[])], &[("web", "far"), ("db", "ser2")]);
}

fn lose_router(cluster: &mut Cluster) {
    cluster.lose("ser2");
    cluster.run(500);
    cluster.confirm_off("ser2");
}

#[test]
fn a_node_in_standby_connects_only_to_stop_the_resources() {
    for (is_new_dc, has_restarted) in [(false, false), (true, false), (false, true), (true, true)] {
        let mut cluster = cluster("");
        if has_restarted {
            cluster.world.histories.insert(cluster.id("far"), Vec::new());
        }
        cluster.lose("ser2");
        if is_new_dc {
            cluster.forget_status();
            cluster.replace_dc();
        }
        cluster.run(500);
        cluster.confirm_off("ser2");
        cluster.run(60_000);
        let case = format!("{is_new_dc} {has_restarted} {:?}", cluster.sent);
        assert!(!cluster.wants_fencing("far"), "{case}");
        assert_eq!(
            cluster.next_calls(),
            "start far on ser1, stop web on far, stop far on ser1",
            "{case}"
        );
        assert!(!cluster.world.records[&cluster.id("far")].may_run(), "{case}");
    }
}

#[test]
fn a_node_in_standby_replaces_a_router_that_hangs() {
    for fault in [Fault::Executor, Fault::Connection] {
        let mut cluster = cluster("");
        let node = cluster.id("ser2");
        cluster.world.histories.remove(&node);
        cluster.world.handle(Event::Unresponsive { node, fault });
        cluster.run(500);
        assert!(cluster.wants_fencing("ser2") && !cluster.wants_fencing("far"), "{fault:?}");
        lose_router(&mut cluster);
        cluster.run(60_000);
        assert!(!cluster.wants_fencing("far"), "{fault:?}");
        assert_eq!(cluster.next_calls(), "start far on ser1, stop web on far, stop far on ser1");
    }
}

#[test]
fn the_end_of_the_standby_brings_the_resources_back() {
    let mut cluster = cluster("");
    lose_router(&mut cluster);
    cluster.run(5_000);
    cluster.standby.clear();
    configure(&mut cluster);
    cluster.run(5_000);
    assert_eq!(cluster.sent_like("start web").last(), Some(&"start web on far"));
    assert!(!cluster.wants_fencing("far"));
}

fn ban(node: &str) -> String {
    format!("<rsc_location id='no-{node}' rsc='far' node='{node}' score='-INFINITY'/>")
}

#[test]
fn a_node_in_standby_connects_before_a_banned_one() {
    let mut cluster = cluster(&ban("ser1"));
    lose_router(&mut cluster);
    assert_eq!(cluster.next_calls(), "start far on ser3, stop web on far, stop far on ser3");
}

/// Returns a cluster like [`cluster`] without a standby, in which only ser2 may run `db`.
fn cluster_without_standby(constraints: &str) -> Cluster {
    let mut cluster = Cluster::empty();
    cluster.constraints = format!(
        "{constraints}<rsc_location id='far-ser2' rsc='far' node='ser2' score='INFINITY'/>\
         <rsc_location id='only-ser2' rsc='db'><rule id='r' score='-INFINITY'>\
         <expression id='e' attribute='#uname' operation='ne' value='ser2'/></rule></rsc_location>"
    );
    configure(&mut cluster);
    cluster.run(1_000);
    assert_eq!(cluster.sent_like("start web"), ["start web on far"], "{constraints}");
    assert_eq!(cluster.sent_like("monitor db on far").len(), 1, "{constraints}");
    cluster.sent.clear();
    cluster
}

#[test]
fn no_constraint_on_the_connection_gets_its_node_fenced() {
    let order = |more| format!("<rsc_order id='o' first='db' then='far' {more}/>");
    let colocation = "<rsc_colocation id='c' rsc='far' with-rsc='db' score='INFINITY'/>";
    let all = [
        ban("ser1") + &ban("ser3"),
        order(""),
        order("symmetrical='false'") + &ban("ser1") + &ban("ser3"),
        colocation.to_owned(),
        order("") + colocation,
    ];
    for (constraints, is_new_dc) in all.iter().flat_map(|one| [(one, false), (one, true)]) {
        let mut cluster = cluster_without_standby(constraints);
        cluster.lose("ser2");
        if is_new_dc {
            cluster.forget_status();
            cluster.replace_dc();
        }
        cluster.run(500);
        cluster.confirm_off("ser2");
        cluster.run(60_000);
        let case = format!("{constraints} {is_new_dc} {:?}", cluster.sent);
        assert!(!cluster.wants_fencing("far"), "{case}");
        assert_eq!(cluster.sent_like("start far").len(), 1, "{case}");
        assert_eq!(cluster.sent_like("stop web"), ["stop web on far"], "{case}");
        assert_eq!(cluster.sent_like("stop far").len(), 1, "{case}");
        assert_eq!(cluster.sent_like("start web").len(), 1, "{case}");
        assert!(!cluster.world.records[&cluster.id("far")].may_run(), "{case}");
    }
}

#[test]
fn a_stop_that_the_lost_router_did_not_finish_needs_no_fencing() {
    let disabled = FAR.replace("/>", &format!(">{}</primitive>", meta_attributes("far", STOPPED)));
    for (far, properties) in [(&*disabled, vec![]), (FAR, vec![("stop-all-resources", "true")])] {
        let mut cluster = cluster_without_standby("");
        cluster.lose("ser2");
        cluster.properties = properties;
        cluster.configure(&[far, WEB, &primitive("db", &[])], &[("web", "far")]);
        cluster.run(500);
        cluster.confirm_off("ser2");
        cluster.run(60_000);
        assert!(!cluster.wants_fencing("far"), "{far} {:?}", cluster.sent);
        assert_eq!(cluster.sent_like("stop web"), ["stop web on far"]);
        assert!(!cluster.world.records[&cluster.id("far")].may_run());
    }
}

#[test]
fn a_router_in_maintenance_connects_and_stops_nothing() {
    let mut cluster = cluster_without_standby("");
    cluster.maintenance = vec!["ser1", "ser3"];
    configure(&mut cluster);
    cluster.run(1_000);
    lose_router(&mut cluster);
    cluster.run(60_000);
    cluster.maintenance.clear();
    configure(&mut cluster);
    cluster.run(60_000);
    assert!(!cluster.wants_fencing("far"));
    assert_eq!(cluster.next_calls(), "start far on ser1");
}

#[test]
fn a_restarted_cluster_does_not_connect_to_a_disabled_node_in_maintenance() {
    let mut cluster = cluster_without_standby("");
    let meta = meta_attributes("far", &[("target-role", "Stopped")]);
    let disabled = FAR.replace("/>", &format!(">{meta}</primitive>"));
    cluster.maintenance = vec!["far"];
    cluster.configure(&[FAR, WEB], &[("web", "far")]);
    cluster.run(1_000);
    cluster.configure(&[&disabled, WEB], &[("web", "far")]);
    assert!(cluster.next_calls().contains("stop far on ser2"));

    cluster.forget_status();
    cluster.replace_dc();
    cluster.run(60_000);
    assert_eq!(cluster.next_calls(), "");
    assert!(!cluster.wants_fencing("far"));

    cluster.maintenance.clear();
    cluster.configure(&[&disabled, WEB], &[("web", "far")]);
    cluster.run(60_000);
    assert_eq!(cluster.sent_like("stop web"), ["stop web on far"]);
    assert!(!cluster.wants_fencing("far"));
}

#[test]
fn a_dead_node_is_fenced_although_its_last_routers_are_in_maintenance() {
    for failures in 0..=2 {
        let mut cluster = cluster_without_standby("");
        cluster.maintenance = vec!["ser1", "ser3"];
        configure(&mut cluster);
        cluster.run(1_000);
        cluster.slow.push("start far");
        lose_router(&mut cluster);
        for _ in 0..failures {
            cluster.run(7_000);
            cluster.fail("start far");
        }
        for _ in 0..6 {
            cluster.run(5_000);
            cluster.world.handle(Event::Replan { reason: "a test".to_owned() });
        }
        assert!(cluster.wants_fencing("far"), "{failures} {:?}", cluster.sent);
    }
}

#[test]
fn a_lost_link_of_the_past_does_not_rule_out_a_router() {
    let mut cluster = cluster_without_standby(&(ban("ser1") + &ban("ser3")));
    for node in [1, 3].map(NodeId) {
        let (name, value) = ("fail-count-far#monitor_60000".to_owned(), Some("1".to_owned()));
        cluster.world.handle(Event::Attribute(Changed { node, set: None, name, value }));
    }
    lose_router(&mut cluster);
    cluster.run(30_000);
    assert!(!cluster.wants_fencing("far"));
    assert_eq!(cluster.sent_like("stop web"), ["stop web on far"]);
}

#[test]
fn the_base_of_a_connection_stops_last_under_a_new_dc() {
    let group = |meta| format!("<group id='g'>{meta}{}</group>", primitive("db", &[]));
    let mut cluster = Cluster::empty();
    cluster.constraints = "<rsc_order id='o' first='g' then='far'/>".to_owned();
    cluster.configure(&[FAR, WEB, &group(String::new())], &[("web", "far")]);
    cluster.run(1_000);
    cluster.schedules = false;
    cluster.configure(&[FAR, WEB, &group(meta_attributes("g", STOPPED))], &[("web", "far")]);
    cluster.forget_status();
    cluster.replace_dc();
    cluster.schedules = true;
    cluster.run(60_000);
    let stopped = cluster.sent_like("stop").into_iter().filter_map(|one| one.split(' ').nth(1));
    assert_eq!(stopped.take(3).collect::<Vec<_>>(), ["web", "far", "db"], "{:?}", cluster.sent);
    assert!(!cluster.wants_fencing("far"));
}

#[test]
fn a_fenced_node_attracts_nothing_after_the_status_is_lost() {
    let mut cluster = cluster_without_standby("");
    cluster.slow = vec!["start far"];
    cluster.fail_link("far");
    cluster.run(1_000);
    cluster.confirm_off("far");
    cluster.run(1_000);
    cluster.forget_status();
    cluster.replace_dc();
    cluster.run(1_000);
    let state = cluster.world.controller.section.state_of(cluster.id("far"));
    assert_eq!(state.unwrap().get(pengine::ABSENT_ATTRIBUTE), Some("true"));
}

/// Returns a cluster in which the connection has stopped on `router`, which has gone into standby,
/// and waits for the slow move of `db`.
fn restarting_connection(router: &'static str) -> Cluster {
    let mut cluster = Cluster::empty();
    cluster.constraints = format!(
        "<rsc_order id='o' first='db' then='far'/>\
         <rsc_location id='j' rsc='db' node='{router}' score='INFINITY'/>\
         <rsc_location id='k' rsc='far' node='{router}' score='INFINITY'/>\
         <rsc_location id='l' rsc='db' node='far' score='-INFINITY'/>"
    );
    set_standby(&mut cluster, &[]);
    cluster.sent.clear();
    cluster.slow = vec!["stop db"];
    set_standby(&mut cluster, &[router]);
    assert_eq!(cluster.sent_like("stop far").len(), 1);
    cluster
}

fn set_standby(cluster: &mut Cluster, nodes: &[&'static str]) {
    cluster.standby = nodes.to_vec();
    cluster.configure(&[FAR, WEB, &primitive("db", &[])], &[("web", "far")]);
    cluster.run(1_000);
}

#[test]
fn all_routers_may_go_into_standby_while_the_connection_waits_for_its_base() {
    let mut cluster = restarting_connection("ser2");
    set_standby(&mut cluster, &["ser1", "ser2", "ser3"]);
    cluster.run(30_000);
    assert!(cluster.release().contains("stop web on far"));
    cluster.run(30_000);
    assert!(!cluster.wants_fencing("far") && !cluster.world.records[&cluster.id("far")].may_run());
}

#[test]
fn all_routers_may_stop_while_the_connection_waits_for_its_base() {
    for order in [[1, 2, 3], [2, 1, 3], [2, 3, 1], [3, 2, 1]] {
        for (router, pause_ms) in [("ser2", 0), ("ser2", 500), ("ser3", 0), ("ser3", 500)] {
            let mut cluster = restarting_connection(router);
            for node in order.map(NodeId) {
                cluster.world.handle(Event::LeaveAsked { node });
                cluster.run(pause_ms);
            }
            cluster.run(30_000);
            cluster.slow.clear();
            let calls = cluster.release();
            cluster.run(30_000);
            let case = format!("{order:?} {router} {pause_ms} {calls}");
            assert!(!cluster.wants_fencing("far") && calls.contains("stop web on far"), "{case}");
            assert!(cluster.world.records.values().all(|one| !one.may_run()), "{case}");
        }
    }
}

/// Returns a cluster whose nodes all stop, and wait for the stop of `web`.
fn stopping_cluster() -> Cluster {
    let resources = [FAR, WEB, &primitive("db", &[])];
    let mut cluster = Cluster::new(&resources, &[("far", "ser2"), ("web", "far"), ("db", "ser1")]);
    cluster.slow.push("stop web");
    for node in [1, 2, 3].map(NodeId) {
        cluster.world.handle(Event::LeaveAsked { node });
    }
    assert_eq!(cluster.next_calls(), "stop web on far, stop db on ser1");
    cluster
}

fn router_lost_while_all_stop() -> Cluster {
    let mut cluster = stopping_cluster();
    cluster.slow.clear();
    cluster.lose("ser2");
    cluster.confirm_off("ser2");
    cluster
}

#[test]
fn a_stopping_node_replaces_a_router_that_hangs() {
    for fault in [Fault::Executor, Fault::Connection] {
        let mut cluster = stopping_cluster();
        cluster.slow.clear();
        let node = cluster.id("ser2");
        cluster.world.histories.remove(&node);
        cluster.world.handle(Event::Unresponsive { node, fault });
        cluster.run(500);
        assert_eq!(["ser2", "far"].map(|name| cluster.wants_fencing(name)), [true, false]);
        lose_router(&mut cluster);
        cluster.run(60_000);
        assert!(!cluster.wants_fencing("far"), "{fault:?}");
        assert!(cluster.next_calls().contains("start far on"), "{fault:?}");
    }
}

#[test]
fn a_last_router_starts_nothing_else_while_the_remote_node_joins() {
    let mut cluster = router_lost_while_all_stop();
    let history = cluster.world.histories[&cluster.id("far")].clone();
    cluster.remotes_join = false;
    assert_eq!(cluster.next_calls(), "start far on ser1");
    cluster.world.histories.insert(cluster.id("far"), history);
    cluster.run(5_000);
    assert_eq!(cluster.next_calls(), "stop web on far, stop far on ser1");
}

#[test]
fn a_last_router_stays_connected_until_a_node_that_does_not_join_is_fenced() {
    let mut in_standby = cluster("");
    in_standby.remotes_join = false;
    lose_router(&mut in_standby);
    for mut cluster in [in_standby, router_lost_while_all_stop()] {
        cluster.remotes_join = false;
        cluster.run(30_000);
        let node = cluster.id("far");
        cluster.world.handle(Event::Unresponsive { node, fault: Fault::Executor });
        cluster.run(5_000);
        assert_eq!(cluster.sent_like("start far").len(), 1, "{:?}", cluster.sent);
        assert!(cluster.wants_fencing("far"), "{:#?}", cluster.world.journal());
    }
}

#[test]
fn a_rebooted_node_that_does_not_join_does_not_keep_the_last_routers() {
    let mut cluster = router_lost_while_all_stop();
    let node = cluster.id("far");
    cluster.world.boots.insert(node, BootId(99));
    cluster.remotes_join = false;
    cluster.run(30_000);
    cluster.world.handle(Event::Unresponsive { node, fault: Fault::Executor });
    cluster.run(5_000);
    assert!(cluster.world.controller.is_dismissed(NodeId(1)), "{:#?}", cluster.world.journal());
}

#[test]
fn a_node_without_an_inventory_in_an_unrecorded_boot_must_report_or_be_fenced() {
    let mut cluster = Cluster::new(&[FAR, WEB], &[("far", "ser2"), ("web", "far")]);
    let node = cluster.id("far");
    cluster.remotes_join = false;
    cluster.world.histories.remove(&node);
    let record = cluster.world.records.get_mut(&node).unwrap();
    (record.boot, record.inventory) = (BootId(0), None);
    cluster.forget_status();
    cluster.replace_dc();
    cluster.world.handle(Event::NodeRecords(cluster.world.records.clone()));
    cluster.configure(&[FAR, WEB], &[("far", "ser2"), ("web", "ser1")]);
    cluster.run(10_000);
    assert_eq!(cluster.sent_like("start web"), [""; 0]);

    cluster.world.handle(Event::Unresponsive { node, fault: Fault::Executor });
    cluster.run(1_000);
    assert!(cluster.wants_fencing("far"));
}

#[test]
fn a_dismissed_node_connects_only_once_its_permission_is_returned() {
    let mut cluster = Cluster::new(&[FAR, WEB], &[("far", "ser2"), ("web", "far")]);
    cluster.slow.push("stop web");
    for node in [1, 3, 2].map(NodeId) {
        cluster.world.handle(Event::LeaveAsked { node });
        cluster.run(500);
    }
    assert_eq!(cluster.next_calls(), "stop web on far");
    cluster.slow.clear();
    cluster.lose("ser2");
    cluster.confirm_off("ser2");
    assert_eq!(cluster.next_calls(), "");
    assert!(!cluster.world.records[&NodeId(1)].may_run());
    for node in cluster.world.controller.last_routers() {
        cluster.world.handle(Event::PermissionReturned { node });
    }
    cluster.run(5_000);
    assert_eq!(cluster.sent_like("stop far"), ["stop far on ser1"]);
    assert!(!cluster.wants_fencing("far") && cluster.world.controller.is_dismissed(NodeId(1)));
}

#[test]
fn the_stop_of_all_nodes_ends_if_the_remote_node_dies() {
    for (loses_router, pause_ms) in [(false, 100), (false, 3_000), (true, 100), (true, 3_000)] {
        let mut cluster = stopping_cluster();
        cluster.slow.push("start far");
        if loses_router {
            cluster.lose("ser2");
            cluster.confirm_off("ser2");
            for _ in ["ser1", "ser3"] {
                cluster.run(pause_ms);
                cluster.fail("start far");
            }
        } else {
            cluster.fail_link("far");
        }
        cluster.run(pause_ms.max(500));
        assert!(cluster.wants_fencing("far"), "{:#?}", cluster.world.journal());
        cluster.confirm_off("far");
        cluster.run(5_000);
        let case = format!("{loses_router} {pause_ms} {:#?}", cluster.world.journal());
        assert!(cluster.world.controller.is_dismissed(NodeId(1)), "{case}");
        assert!(cluster.world.records.values().all(|one| !one.may_run()), "{case}");
        assert_eq!(
            [cluster.sent_like("start db"), cluster.sent_like("start web")].concat(),
            [""; 0]
        );
    }
}

#[test]
fn the_last_routers_fence_a_dead_node_before_they_leave() {
    let mut cluster = router_lost_while_all_stop();
    cluster.slow.push("start far");
    let is_dc_dismissed = |cluster: &Cluster| cluster.world.controller.is_dismissed(NodeId(1));
    for _ in ["ser1", "ser3"] {
        cluster.run(15_000);
        cluster.fail("start far");
    }
    cluster.run(15_000);
    assert!(cluster.wants_fencing("far") && !is_dc_dismissed(&cluster));
    cluster.confirm_off("far");
    cluster.run(5_000);
    assert!(is_dc_dismissed(&cluster), "{:#?}", cluster.world.journal());
}

#[test]
fn nothing_moves_to_a_fenced_node_that_a_late_attempt_has_connected() {
    let mut cluster = cluster_without_standby("<rsc_order id='o' first='db' then='far'/>");
    cluster.slow.push("start far");
    lose_router(&mut cluster);
    cluster.run(30_000);
    cluster.confirm_off("far");
    cluster.world.histories.insert(cluster.id("far"), Vec::new());
    cluster.active.retain(|(node, _)| node != "far");
    cluster.run(1_000);
    assert_eq!(cluster.sent_like("start web").len(), 1, "{:?}", cluster.sent);
    cluster.sent.clear();
    assert_eq!(cluster.release(), "stop far on ser1");
}

#[test]
fn a_connection_that_has_left_unmanaged_resources_stays_stopped() {
    for fencing in ["true", "false"] {
        let mut cluster = cluster_without_standby("");
        let meta = meta_attributes("far", STOPPED);
        let far = FAR.replace("/>", &format!(">{meta}</primitive>"));
        let web = primitive("web", &[("is-managed", "false")]);
        cluster.properties = vec![("stonith-enabled", fencing)];
        cluster.configure(&[&far, &web, &primitive("db", &[])], &[("web", "far")]);
        cluster.run(60_000);
        assert!(!cluster.wants_fencing("far"));
        assert_eq!(cluster.sent_like("stop far"), ["stop far on ser2"], "{fencing}");
    }
}

#[test]
fn each_banned_node_gets_one_attempt() {
    let mut cluster = cluster_without_standby(&(ban("ser1") + &ban("ser3")));
    cluster.slow.push("start far");
    lose_router(&mut cluster);
    for _ in ["ser1", "ser3"] {
        cluster.run(1_000);
        assert!(!cluster.wants_fencing("far"), "{:?}", cluster.sent);
        cluster.fail("start far");
    }
    cluster.run(30_000);
    assert!(cluster.wants_fencing("far"));
    assert_eq!(cluster.sent_like("start far"), ["start far on ser1", "start far on ser3"]);
}

#[test]
fn a_connection_never_starts_without_its_ticket() {
    let mut cluster = cluster_without_standby("");
    cluster.lose("ser2");
    cluster.constraints += "<rsc_ticket id='t' rsc='far' ticket='site'/>";
    configure(&mut cluster);
    cluster.run(500);
    cluster.confirm_off("ser2");
    cluster.run(30_000);
    assert!(cluster.wants_fencing("far") && cluster.sent_like("start far").is_empty());
}

#[test]
fn the_remote_node_is_fenced_if_no_node_in_standby_can_connect() {
    let mut cluster = cluster("");
    cluster.slow.push("start far");
    lose_router(&mut cluster);
    cluster.run(10_000);
    assert!(!cluster.wants_fencing("far"));
    cluster.run(20_000);
    assert!(cluster.wants_fencing("far"));
}

#[test]
fn a_router_whose_link_works_again_keeps_the_resources_running() {
    let mut cluster = cluster("");
    cluster.world.reaching = [1, 2, 3].map(NodeId).into();
    cluster.fail_link("far");
    assert_eq!(cluster.next_calls(), "stop far on ser2, start far on ser2");
}

#[test]
fn a_node_in_standby_connects_after_the_attempt_of_a_router_that_is_cut_off() {
    let mut cluster = cluster("");
    cluster.world.reaching = [NodeId(1)].into();
    cluster.slow.push("start far on ser2");
    cluster.fail_link("far");
    assert_eq!(cluster.next_calls(), "stop far on ser2, start far on ser2");
    cluster.fail("start far");
    cluster.run(60_000);
    assert!(!cluster.wants_fencing("far"), "{:?}", cluster.sent);
    assert_eq!(
        cluster.next_calls(),
        "start far on ser1, stop web on far, start web on ser2, stop far on ser1"
    );
}

#[test]
fn a_node_that_has_left_empty_is_not_fenced_while_the_log_is_slow() {
    let mut cluster = Cluster::new(&[FAR], &[("far", "ser2")]);
    cluster.lose("ser2");
    cluster.run(1_000);
    cluster.world.log = false;
    cluster.standby = vec!["ser1", "ser3"];
    cluster.configure(&[FAR], &[("far", "ser2")]);
    cluster.run(1_000);
    assert_eq!(cluster.sent_like("stop far").len(), 1, "{:?}", cluster.sent);
    assert!(cluster.world.records[&cluster.id("far")].may_run());
    assert!(!cluster.wants_fencing("far"));
}
