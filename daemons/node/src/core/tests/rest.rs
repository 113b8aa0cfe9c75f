//! Tests of the rare ticks of a cluster that has no work.

use model::NodeId;

use crate::core::testing::{Cluster, FENCED};

fn rest_interval_ms(cluster: &Cluster, node: NodeId) -> Option<u64> {
    cluster.core(node).rest_interval_ms(cluster.clocks().monotonic)
}

fn at_rest() -> Cluster {
    let mut cluster = Cluster::with(3, FENCED, &["a", "b"]);
    cluster.run(4_000);
    cluster
}

fn tick_rarely(cluster: &mut Cluster, times: u32) {
    for _ in 0..times {
        cluster.tick(333);
        cluster.deliver();
    }
}

#[test]
fn three_ticks_a_second_keep_the_dc_and_all_contacts() {
    let mut cluster = at_rest();
    let (dc, follower) = (cluster.dc(), cluster.follower());
    let authority = cluster.core(dc).consensus().authority();
    for _ in 0..200 {
        tick_rarely(&mut cluster, 1);
        assert_eq!(rest_interval_ms(&cluster, dc), Some(333));
        assert_eq!(rest_interval_ms(&cluster, follower), Some(416));
    }
    assert_eq!((cluster.dc(), cluster.core(dc).consensus().authority()), (dc, authority));
    assert_eq!(cluster.fenced, [] as [&str; 0]);
}

#[test]
fn missing_heartbeats_of_the_log_end_the_rest_of_both_sides() {
    let mut cluster = at_rest();
    let (dc, follower) = (cluster.dc(), cluster.follower());
    tick_rarely(&mut cluster, 1);
    cluster.held.insert((dc, follower));
    tick_rarely(&mut cluster, 3);
    assert_eq!([dc, follower].map(|node| rest_interval_ms(&cluster, node)), [None, None]);
}

#[test]
fn no_node_rests_while_another_is_missing() {
    let mut cluster = at_rest();
    let lost = cluster.follower();
    let others: Vec<NodeId> = cluster.hosts.keys().copied().filter(|id| *id != lost).collect();
    cluster.power_off(lost);
    cluster.view(&others, true);
    cluster.run(4_000);
    assert!(others.iter().all(|node| rest_interval_ms(&cluster, *node).is_none()));
}
