//! Scenario tests for the members of lockspaces with several node daemons.

use std::net::{IpAddr, Ipv4Addr};

use dlm::core::link::{FromNode, Refusal, ToNode};
use dlm::core::report::{LocalLockspace, Phase, Report};
use model::NodeId;
use model::lockspace::{Action, Entry, Instance, Request};

use crate::core::message::Action as ToolAction;
use crate::core::store::{Applied, Store, encode};
use crate::core::testing::{Cluster, FENCED, UNFENCED};
use crate::core::{DlmInput, Input};

const ADDRESS: IpAddr = IpAddr::V4(Ipv4Addr::LOCALHOST);
const JOIN: Action = Action::Join { address: ADDRESS };

fn request(action: Action) -> Request {
    Request { lockspace: "data".to_owned(), instance: Instance(1), action, is_orderly: false }
}

/// Sends a request as the node's `dlm_controld`, and returns the reason if it is refused.
fn ask(cluster: &mut Cluster, node: NodeId, action: Action) -> Option<Refusal> {
    cluster.input(node, Input::Dlm(DlmInput::Up { address: ADDRESS }));
    cluster.input(node, Input::Dlm(DlmInput::Message(ToNode::Request(request(action)))));
    cluster.run(100);
    cluster.host(node).for_dlm.drain(..).find_map(|message| {
        let FromNode::Refused { reason, .. } = message else { return None };
        Some(reason)
    })
}

fn joined(nodes: u32, properties: &[(&str, &str)]) -> Cluster {
    let mut cluster = Cluster::with(nodes, properties, &["a"]);
    for node in (1..=nodes).map(NodeId) {
        assert_eq!(ask(&mut cluster, node, JOIN), None);
    }
    assert_eq!(members(&cluster, NodeId(1)), (1..=nodes).collect::<Vec<_>>());
    cluster
}

fn members(cluster: &Cluster, seen_by: NodeId) -> Vec<u32> {
    cluster.core(seen_by).store().lockspaces().holders().map(|(node, _)| node.0).collect()
}

#[test]
fn a_lost_member_stays_until_it_is_fenced_also_in_maintenance_mode() {
    let maintenance = &[("stonith-enabled", "true"), ("maintenance-mode", "true")];
    for (nodes, properties) in [(2, FENCED), (3, FENCED), (3, maintenance)] {
        let mut cluster = joined(nodes, properties);
        let rest: Vec<NodeId> = (2..=nodes).map(NodeId).collect();
        cluster.devices_work = false;
        cluster.power_off(NodeId(1));
        cluster.view(&rest, true);
        cluster.run(1_500);
        assert!(members(&cluster, rest[0]).contains(&1), "{nodes} nodes, {properties:?}");
        cluster.devices_work = true;
        cluster.run(8_000);
        assert_eq!(members(&cluster, rest[0]), (2..=nodes).collect::<Vec<_>>(), "{properties:?}");
    }
}

#[test]
fn a_member_that_has_rebooted_is_expelled_and_cannot_continue() {
    let mut cluster = joined(3, FENCED);
    let node = cluster.follower();
    cluster.power_off(node);
    cluster.start(node, false);
    cluster.view(&[1, 2, 3].map(NodeId), true);
    cluster.run(1_000);
    assert!(!members(&cluster, node).contains(&node.0));
    assert_eq!(ask(&mut cluster, node, Action::Restart { after: 9 }), Some(Refusal::NotMember));
    assert_eq!(ask(&mut cluster, node, JOIN), None);
    assert_eq!(members(&cluster, node), [1, 2, 3]);
}

#[test]
fn a_join_waits_while_the_node_has_no_log() {
    let mut cluster = Cluster::switched_off(3);
    cluster.start(NodeId(1), false);
    assert_eq!(ask(&mut cluster, NodeId(1), JOIN), None);
}

#[test]
fn a_join_is_refused_without_fencing() {
    let mut cluster = Cluster::with(3, UNFENCED, &[]);
    for node in [cluster.dc(), cluster.follower()] {
        assert_eq!(ask(&mut cluster, node, JOIN), Some(Refusal::FencingDisabled));
    }
    assert_eq!(members(&cluster, NodeId(1)), [0; 0]);
}

#[test]
fn a_node_leaves_in_order_only_without_a_lockspace() {
    for (nodes, has_lockspace) in [(3, false), (3, true), (2, true)] {
        let mut cluster = joined(nodes, FENCED);
        let node = cluster.dc();
        if !has_lockspace {
            assert_eq!(ask(&mut cluster, node, Action::Leave), None);
        }
        cluster.act(node, ToolAction::Leave { all: false });
        cluster.run(5_000);
        assert!(cluster.host(node).left);
        assert_eq!(cluster.host(node).left_in_order, !has_lockspace);
        assert_eq!(cluster.fenced.len(), usize::from(has_lockspace), "{nodes} nodes");
        assert!(!cluster.core(cluster.dc()).store().lockspaces().hosts().contains_key(&node));
    }
}

#[test]
fn a_node_without_quorum_keeps_its_watchdog_while_a_join_is_pending() {
    for (is_joining, has_ended) in [(false, true), (true, false), (true, true)] {
        let mut cluster = Cluster::with(3, FENCED, &[]);
        let node = cluster.follower();
        cluster.view(&[node], false);
        let pending =
            LocalLockspace { phase: Phase::Joining, change: 0, members: Vec::new(), pause: None };
        let lockspaces = is_joining.then(|| ("data".to_owned(), pending)).into_iter().collect();
        cluster.input(node, Input::Dlm(DlmInput::Up { address: ADDRESS }));
        let report = Report { lockspaces, ..Report::default() };
        cluster.input(node, Input::Dlm(DlmInput::Message(ToNode::Report(report))));
        if has_ended {
            cluster.input(node, Input::Dlm(DlmInput::Down));
        }
        cluster.act(node, ToolAction::Leave { all: false });
        cluster.run(5_000);
        assert!(cluster.host(node).left);
        assert_eq!(cluster.host(node).left_in_order, !is_joining);
    }
}

#[test]
fn a_cluster_with_lockspaces_stops_as_a_whole_without_a_fencing() {
    let mut cluster = joined(3, FENCED);
    for node in (1..=3).map(NodeId) {
        cluster.act(node, ToolAction::Leave { all: true });
    }
    cluster.run(5_000);
    assert!(cluster.hosts.values().all(|host| host.left && !host.left_in_order));
    assert_eq!(cluster.fenced, [""; 0]);
}

#[test]
fn a_snapshot_keeps_the_lockspaces_and_is_refused_by_a_version_without_them() {
    let cluster = joined(2, FENCED);
    let store = cluster.core(NodeId(1)).store();
    let mut restored = Store::default();
    restored.restore(&store.snapshot()).unwrap();
    assert_eq!(restored.lockspaces(), store.lockspaces());
    let fields: serde_json::Value = serde_json::from_slice(&store.snapshot()).unwrap();
    assert!(fields.get("feature_level").is_none());
}

#[test]
fn the_log_ignores_the_request_of_a_boot_that_is_not_active() {
    let mut cluster = Cluster::with(2, FENCED, &[]);
    let (node, mut store) = (NodeId(1), cluster.core(NodeId(1)).store().clone());
    let mut join = |boot| {
        let entry = Entry::Request { node, boot, request: request(JOIN) };
        store.apply(&encode(&crmd::core::entry::Entry::Lockspace(entry))).unwrap()
    };
    assert_eq!(join(model::BootId(1)), Applied::Lockspace(None));
    assert!(matches!(join(cluster.host(node).boot), Applied::Lockspace(Some(_))));
}

#[test]
fn a_dc_with_a_slow_disk_does_not_refuse_a_member_whose_join_it_has_yet_to_apply() {
    let mut cluster = Cluster::with(3, FENCED, &[]);
    let (dc, node) = (cluster.dc(), cluster.follower());
    assert_eq!(ask(&mut cluster, dc, JOIN), None);
    cluster.host(dc).pending_writes = Some(Vec::new());
    assert_eq!(ask(&mut cluster, node, JOIN), None);
    assert!(members(&cluster, node).contains(&node.0));
    assert_eq!(members(&cluster, dc), [dc.0]);
    assert_eq!(ask(&mut cluster, node, Action::Restart { after: 2 }), None);
}

#[test]
fn a_join_waits_while_an_absent_node_may_have_continued_alone() {
    let mut cluster = Cluster::with(2, FENCED, &["a"]);
    let [node, peer] = [1, 2].map(NodeId);
    cluster.power_off(peer);
    cluster.view(&[node], true);
    cluster.run(3_000);
    cluster.power_off(node);
    cluster.start(node, false);
    cluster.view(&[node], true);
    cluster.run(1_000);
    assert_eq!(ask(&mut cluster, node, JOIN), None);
    assert_eq!(members(&cluster, node), [0; 0]);
    cluster.input(node, Input::NeverContinued { node: peer, left_running: Vec::new() });
    assert_eq!(ask(&mut cluster, node, JOIN), None);
    assert_eq!(members(&cluster, node), [1]);
}

#[test]
fn a_join_waits_while_a_silent_member_may_have_continued_alone() {
    let mut cluster = Cluster::with(2, FENCED, &["a"]);
    let [node, peer] = [1, 2].map(NodeId);
    cluster.act(peer, ToolAction::Leave { all: false });
    cluster.run(3_000);
    cluster.power_off(node);
    cluster.held.extend([(node, peer), (peer, node)]);
    cluster.start(node, false);
    for _ in 0..2 {
        cluster.start(peer, false);
        cluster.view(&[node, peer], true);
        cluster.run(3_000);
    }
    assert_eq!(cluster.dc(), node);
    assert_eq!(ask(&mut cluster, node, JOIN), None);
    assert_eq!(members(&cluster, node), [0; 0]);
}
