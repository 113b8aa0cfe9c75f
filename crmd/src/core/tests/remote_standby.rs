//! Tests of a remote node that only nodes in standby can connect to.

use model::NodeId;

use super::remote_cluster::{Cluster, FAR, WEB, primitive};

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

#[test]
fn a_node_in_standby_obeys_a_ban_of_the_connection() {
    let ban =
        |node| format!("<rsc_location id='no-{node}' rsc='far' node='{node}' score='-INFINITY'/>");
    let mut cluster = self::cluster(&ban("ser1"));
    lose_router(&mut cluster);
    assert_eq!(cluster.next_calls(), "start far on ser3, stop web on far, stop far on ser3");

    let mut cluster = self::cluster(&(ban("ser1") + &ban("ser3")));
    lose_router(&mut cluster);
    cluster.run(30_000);
    assert!(cluster.wants_fencing("far") && cluster.sent_like("start").is_empty());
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
