//! Tests of a member whose log has stopped, and that lacks quorum while the DC keeps it.

use membership::raft;
use model::NodeId;

use crate::core::state::Pending;
use crate::core::testing::{Cluster, FENCED};

const NODES: [NodeId; 5] = [NodeId(1), NodeId(2), NodeId(3), NodeId(4), NodeId(5)];

/// The roles of three different nodes in a test.
#[derive(Clone, Copy)]
struct Roles {
    dc: NodeId,
    /// The node that runs resource `a`.
    home: NodeId,
    /// A node with a lower ID than `home`, so that it coordinates a partition of the two.
    coordinator: NodeId,
}

fn five_nodes() -> (Cluster, Roles) {
    let mut cluster = Cluster::with(5, FENCED, &["a"]);
    let dc = cluster.dc();
    let followers: Vec<NodeId> = NODES.into_iter().filter(|node| *node != dc).collect();
    let (coordinator, home) = (followers[0], followers[1]);
    let constraint = format!("<rsc_location id='l' rsc='a' node='n{home}' score='100'/>");
    let xml = format!("<configuration><constraints>{constraint}</constraints></configuration>");
    cluster.change(dc, &xml);
    cluster.run(2_000);
    assert_eq!(cluster.active_nodes("a"), [home]);
    (cluster, Roles { dc, home, coordinator })
}

fn fill_disk(cluster: &mut Cluster, Roles { dc, home, .. }: Roles) {
    cluster.host(home).disk_is_full = true;
    cluster.change(dc, r#"<crm_config><cluster_property_set id="x"/></crm_config>"#);
    cluster.run(2_000);
    assert!(cluster.core(home).log_stopped().is_some());
}

/// Lets `members` lack quorum until they have stopped resource `a`.
fn lose_quorum(cluster: &mut Cluster, members: &[NodeId]) {
    cluster.view(members, false);
    cluster.run(500);
    assert_eq!(cluster.active_nodes("a"), []);
}

/// Lets the coordinator stop resource `a`, and join its node with a higher sequence than the DC's.
fn follow_coordinator(cluster: &mut Cluster, Roles { home, coordinator, .. }: Roles) {
    lose_quorum(cluster, &[coordinator, home]);
    // Each new connection causes a join with the next sequence number.
    for _ in 0..20 {
        cluster.break_link(coordinator, home);
        cluster.run(10);
    }
    assert_eq!(cluster.core(home).executor.dc(), Some(coordinator));
}

fn regain_quorum(cluster: &mut Cluster) {
    cluster.view(&NODES, true);
    cluster.run(5_000);
}

#[track_caller]
fn assert_recovered(cluster: &Cluster, Roles { dc, home, .. }: Roles) {
    assert_eq!((cluster.core(home).dc(), cluster.active_nodes("a")), (Some(dc), vec![home]));
    assert_eq!(cluster.fenced, [""; 0]);
}

#[test]
fn the_dc_learns_what_a_member_without_a_log_has_stopped_as_its_own_coordinator() {
    let (mut cluster, roles) = five_nodes();
    fill_disk(&mut cluster, roles);
    lose_quorum(&mut cluster, &[roles.home]);
    regain_quorum(&mut cluster);
    assert_recovered(&cluster, roles);
}

#[test]
fn the_dc_learns_what_a_member_has_stopped_whose_log_ended_in_a_candidacy() {
    let (mut cluster, roles) = five_nodes();
    let Roles { dc, home, .. } = roles;
    cluster.host(home).disk_is_full = true;
    let now = cluster.clocks();
    let core = cluster.host(dc).core.as_mut().unwrap();
    let id = core.log.requests.open(Pending::Succession);
    core.notify_consensus(now, raft::Event::TransferLeadership { id, to: home });
    cluster.run(3_000);
    assert!(cluster.core(home).log_stopped().is_some());
    assert!(cluster.core(home).leadership().term > cluster.core(dc).leadership().term);
    lose_quorum(&mut cluster, &[home]);
    regain_quorum(&mut cluster);
    assert_recovered(&cluster, roles);
}

#[test]
fn the_dc_learns_what_another_coordinator_has_stopped_on_a_member_without_a_log() {
    let (mut cluster, roles) = five_nodes();
    fill_disk(&mut cluster, roles);
    follow_coordinator(&mut cluster, roles);
    regain_quorum(&mut cluster);
    assert_recovered(&cluster, roles);
}

#[test]
fn a_member_whose_log_stops_after_it_has_followed_a_coordinator_finds_the_dc() {
    let (mut cluster, roles) = five_nodes();
    follow_coordinator(&mut cluster, roles);
    regain_quorum(&mut cluster);
    assert_recovered(&cluster, roles);
    fill_disk(&mut cluster, roles);
    cluster.run(3_000);
    assert_recovered(&cluster, roles);
}

#[test]
fn the_node_of_a_pair_without_a_log_still_knows_its_dc_after_it_was_alone() {
    let mut cluster = Cluster::with(2, FENCED, &["a"]);
    let (dc, node) = (cluster.dc(), cluster.follower());
    cluster.host(node).disk_is_full = true;
    cluster.change(dc, r#"<crm_config><cluster_property_set id="x"/></crm_config>"#);
    cluster.run(200);
    assert!(cluster.core(node).log_stopped().is_some());
    assert_eq!(cluster.core(node).dc(), Some(dc));
    cluster.view(&[node], true);
    cluster.run(1_500);
    cluster.view(&[dc, node], true);
    assert_eq!(cluster.core(node).dc(), Some(dc));
}
