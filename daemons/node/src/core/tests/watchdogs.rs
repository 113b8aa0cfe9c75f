//! Tests for clusters that have only watchdogs and lose a node just after its boot.

use membership::core::quorum::EvenSplit;
use model::NodeId;

use crate::core::Input;
use crate::core::testing::{Cluster, UNFENCED};

/// Returns a cluster in which a node has just rebooted and has no watchdog yet, that node, and all
/// nodes.
fn with_rebooted_node(nodes: u32, rule: &EvenSplit) -> (Cluster, NodeId, Vec<NodeId>) {
    let mut cluster = Cluster::with(nodes, UNFENCED, &["a", "b", "c"]);
    let all: Vec<NodeId> = (1..=nodes).map(NodeId).collect();
    for node in &all {
        cluster.input(*node, Input::EvenSplit(rule.clone()));
        cluster.input(*node, Input::Guarded { watchdog_ms: 2_000, ends_after_ms: 5_000 });
    }
    cluster.change(cluster.dc(), r#"<nvpair id="p-stonith-enabled" value="true"/>"#);
    cluster.run(4_000);
    let node = cluster.follower();
    cluster.power_off(node);
    cluster.start(node, false);
    cluster.view(&all, true);
    cluster.run(500);
    (cluster, node, all)
}

/// Returns `true` if the DC and as many other nodes as make `size` take over from `lost`.
fn continues_without(cluster: &mut Cluster, lost: NodeId, size: usize) -> bool {
    let dc = cluster.dc();
    let others = cluster.hosts.keys().copied().filter(|node| ![lost, dc].contains(node));
    let mut rest: Vec<NodeId> = [dc].into_iter().chain(others).collect();
    rest.split_off(size).into_iter().for_each(|node| cluster.power_off(node));
    cluster.view(&[lost], false);
    cluster.view(&rest, true);
    cluster.run(20_000);
    let runs = |id: &&str| cluster.active_nodes(id).iter().any(|node| rest.contains(node));
    cluster.waiting(dc).is_empty() && ["a", "b", "c"].iter().all(runs)
}

#[test]
fn a_node_that_is_lost_before_it_joins_counts_as_off_and_may_return() {
    for (nodes, size) in [(2, 1), (3, 2), (4, 2)] {
        let (mut cluster, node, all) = with_rebooted_node(nodes, &EvenSplit::ByDevice);
        assert!(continues_without(&mut cluster, node, size), "{nodes} nodes");
        let up: Vec<_> = all.into_iter().filter(|id| cluster.hosts[id].core.is_some()).collect();
        cluster.view(&up, true);
        cluster.run(10_000);
        let dc = cluster.core(cluster.dc());
        assert!(dc.is_active_member(node), "{nodes} nodes");
        assert!(dc.fencer().records().iter().all(|record| record.alarm().is_none()));
    }
}

#[test]
fn a_node_that_has_joined_without_a_watchdog_never_counts_as_off() {
    let (mut cluster, node, _) = with_rebooted_node(3, &EvenSplit::Neither);
    cluster.run(5_000);
    assert!(!continues_without(&mut cluster, node, 2));
}

#[test]
fn a_node_that_fails_before_its_report_counts_as_off_even_if_its_loss_is_noticed_late() {
    let (mut cluster, node, _) = with_rebooted_node(3, &EvenSplit::Neither);
    cluster.host(node).stalled = true;
    cluster.run(5_000);
    assert!(continues_without(&mut cluster, node, 2));
}

#[test]
fn a_pending_record_of_another_node_does_not_keep_an_unjoined_one_from_counting_as_off() {
    let (mut cluster, node, all) = with_rebooted_node(4, &EvenSplit::ByDevice);
    let (dc, restarted) = (cluster.dc(), NodeId(4));
    assert_eq!((dc, node), (NodeId(1), NodeId(2)));
    // Only half of the voters store the record of the new daemon, which has no watchdog yet.
    cluster.held.insert((node, dc));
    cluster.start(restarted, false);
    cluster.host(restarted).pending_writes = Some(Vec::new());
    cluster.view(&all, true);
    cluster.run(300);
    assert_eq!(cluster.core(NodeId(3)).consensus().unapplied().count(), 1);
    assert!(continues_without(&mut cluster, node, 2));
}

#[test]
fn a_pair_without_resources_continues_without_a_lost_node_unless_it_is_in_maintenance() {
    for maintenance in ["false", "true"] {
        let properties = [UNFENCED, &[("maintenance-mode", maintenance)]].concat();
        let mut cluster = Cluster::with(2, &properties, &[]);
        for node in [NodeId(1), NodeId(2)] {
            cluster.input(node, Input::EvenSplit(EvenSplit::ByDevice));
            cluster.input(node, Input::Guarded { watchdog_ms: 2_000, ends_after_ms: 5_000 });
        }
        cluster.change(cluster.dc(), r#"<nvpair id="p-stonith-enabled" value="true"/>"#);
        cluster.run(4_000);
        cluster.power_off(NodeId(2));
        cluster.view(&[NodeId(1)], true);
        cluster.run(20_000);
        assert_eq!(cluster.core(NodeId(1)).has_dc(), maintenance == "false");
    }
}

#[test]
fn a_node_that_has_quorum_alone_does_not_count_as_off() {
    let (mut cluster, node, _) = with_rebooted_node(2, &EvenSplit::Both);
    assert!(!continues_without(&mut cluster, node, 1));
}

#[test]
fn a_node_that_was_lost_before_it_joined_does_not_continue_alone_later() {
    let (mut cluster, node, _) = with_rebooted_node(2, &EvenSplit::ByDevice);
    let other = cluster.dc();
    assert!(cluster.core(node).consensus().has_met(other));
    assert!(continues_without(&mut cluster, node, 1));
    cluster.power_off(other);
    cluster.view(&[node], true);
    cluster.run(20_000);
    assert!(!cluster.core(node).consensus().is_sole_voter());
}

#[test]
fn the_survivor_of_a_booted_pair_remembers_its_peer_while_it_waits_for_a_report() {
    let (mut cluster, _, all) = with_rebooted_node(2, &EvenSplit::ByDevice);
    let (survivor, lost) = (all[0], all[1]);
    all.iter().for_each(|node| cluster.power_off(*node));
    for node in &all {
        cluster.start(*node, false);
        cluster.input(*node, Input::EvenSplit(EvenSplit::ByDevice));
        cluster.input(*node, Input::Guarded { watchdog_ms: 2_000, ends_after_ms: 5_000 });
    }
    cluster.view(&all, true);
    while !cluster.core(survivor).consensus().has_met(lost) && cluster.deliver_one() {}
    cluster.power_off(lost);
    cluster.view(&[survivor], true);
    cluster.run(1_000);
    assert_eq!(cluster.core(survivor).questioned_nodes(), [lost]);
    assert!(cluster.core(survivor).consensus().has_met(lost));
    cluster.run(30_000);
    assert_eq!(cluster.active_nodes("a"), [survivor]);
}

#[test]
fn a_restarted_daemon_still_knows_that_a_lost_node_never_joined() {
    let (mut cluster, node, _) = with_rebooted_node(2, &EvenSplit::ByDevice);
    let other = cluster.dc();
    cluster.power_off(node);
    cluster.view(&[other], true);
    cluster.kill_daemon(other);
    cluster.start(other, false);
    cluster.view(&[other], true);
    cluster.input(other, Input::EvenSplit(EvenSplit::ByDevice));
    cluster.input(other, Input::Guarded { watchdog_ms: 2_000, ends_after_ms: 5_000 });
    cluster.run(30_000);
    let core = cluster.core(other);
    assert!(
        core.consensus().is_sole_voter(),
        "{:?} {:?}",
        core.way_back(),
        core.fencer().records().last()
    );
}

#[test]
fn at_the_first_start_with_sbd_a_node_becomes_active_only_after_the_report_of_its_watchdog() {
    // With shared disks, sbd gives no guarantee and nobody waits for one.
    for (ends_after_ms, waits) in [(5_000, true), (u64::MAX, false)] {
        let mut cluster = Cluster::switched_off(3);
        let all = [1, 2, 3].map(NodeId);
        for node in all {
            cluster.start(node, true);
            cluster.input(node, Input::WatchdogExpected);
        }
        cluster.view(&all, true);
        cluster.run(500);
        let (dc, other) = (cluster.dc(), cluster.follower());
        let is_active = |cluster: &Cluster| cluster.core(dc).is_active_member(other);
        cluster.input(dc, Input::Guarded { watchdog_ms: 2_000, ends_after_ms });
        cluster.run(500);
        assert_eq!(is_active(&cluster), !waits);
        cluster.input(other, Input::Guarded { watchdog_ms: 2_000, ends_after_ms });
        cluster.run(500);
        assert!(is_active(&cluster));
    }
}
