//! Tests of a failure of the kernels' link. The tests play `dlm_controld` and the heartbeats.

use std::net::{IpAddr, Ipv4Addr};

use corosync_conf::TieBreaker;
use dlm::core::link::{FromNode, Refusal, ToNode};
use dlm::core::report::{LocalLockspace, Phase, Report};
use membership::core::quorum::EvenSplit;
use model::group::{ContactState, GroupStatus, NodeStatus, Quorum};
use model::lockspace::{Action, Instance, Request};
use model::quorum_device::{DeviceStatus, DeviceVote};
use model::{ExitCode, NodeId};
use status::lockspaces::LockspaceState;
use status::problem::ProblemKind;
use status::time::Time;

use crate::core::host_facts::{HostFacts, Links, NeededVoters};
use crate::core::testing::{Cluster, FENCED};
use crate::core::{DlmInput, Input};

fn address(node: u32) -> IpAddr {
    Ipv4Addr::from(node).into()
}

/// Asks to join as a `dlm_controld` of this or an older version, and returns the refusal.
fn join(cluster: &mut Cluster, node: u32, knows_link_down: bool) -> Option<Refusal> {
    join_named(cluster, node, "data", knows_link_down)
}

fn join_named(
    cluster: &mut Cluster,
    node: u32,
    name: &str,
    knows_link_down: bool,
) -> Option<Refusal> {
    let (id, address) = (NodeId(node), address(node));
    let (instance, action) = (Instance(1), Action::Join { address });
    let request = Request { lockspace: name.to_owned(), instance, action, is_orderly: false };
    let report = Report { knows_link_down, ..Report::default() };
    cluster.input(id, Input::Dlm(DlmInput::Up { address }));
    cluster.input(id, Input::Dlm(DlmInput::Message(ToNode::Report(report))));
    cluster.input(id, Input::Dlm(DlmInput::Message(ToNode::Request(request))));
    cluster.run(100);
    cluster.host(id).for_dlm.drain(..).find_map(|message| {
        let FromNode::Refused { reason, .. } = message else { return None };
        Some(reason)
    })
}

fn joined(nodes: u32, members: &[u32], properties: &[(&str, &str)]) -> Cluster {
    let mut cluster = Cluster::with(nodes, properties, &[]);
    for node in members {
        assert_eq!(join(&mut cluster, *node, true), None);
    }
    cluster
}

/// Lets the nodes `reporters` observe for some time that the first link is down between `pairs`.
fn observe(cluster: &mut Cluster, reporters: &[u32], pairs: &[[u32; 2]], seconds: u32) {
    for _ in 0..seconds {
        for node in reporters {
            let peer = |other: u32| {
                let is_down = pairs.contains(&[*node, other]) || pairs.contains(&[other, *node]);
                (NodeId(other), is_down)
            };
            let facts = HostFacts { links: Links::pair((1..=3).map(peer)), ..HostFacts::default() };
            cluster.input(NodeId(*node), Input::HostFacts(Box::new(facts)));
        }
        cluster.run(1_000);
    }
}

/// Lets `node` observe `peers`, each with `true` if it is not heard on the first link.
fn report_links(cluster: &mut Cluster, node: u32, peers: &[(u32, bool)]) {
    let peers = peers.iter().map(|(other, is_down)| (NodeId(*other), *is_down));
    let facts = HostFacts { links: Links::pair(peers), ..HostFacts::default() };
    cluster.input(NodeId(node), Input::HostFacts(Box::new(facts)));
}

/// Lets node 2 hear all nodes for some time, while they do not hear it on the first link.
fn mute_second(cluster: &mut Cluster, seconds: u32) {
    for _ in 0..seconds {
        for node in ALL {
            report_links(cluster, *node, &[(1, false), (2, *node != 2), (3, false)]);
        }
        cluster.run(1_000);
    }
}

fn hang(cluster: &Cluster, node: u32) -> Option<String> {
    let problems = cluster.core(NodeId(node)).problems(cluster.clocks());
    let mut hangs = problems.iter().filter(|one| one.kind == ProblemKind::LockspaceStalled);
    hangs.find(|one| one.message.contains("hangs")).map(ToString::to_string)
}

fn members(cluster: &Cluster, seen_by: u32) -> Vec<u32> {
    cluster.core(NodeId(seen_by)).store().lockspaces().holders().map(|(node, _)| node.0).collect()
}

/// Checks that node 2 and no other is fenced within `seconds`, and lets the others continue.
fn await_fencing_of_second(cluster: &mut Cluster, pairs: &[[u32; 2]], seconds: u32) {
    for _ in 0..seconds {
        if cluster.fenced.is_empty() {
            observe(cluster, ALL, pairs, 1);
        }
    }
    assert!(!cluster.fenced.is_empty());
    cluster.view(&[1, 3].map(NodeId), true);
    observe(cluster, &[1, 3], pairs, 8);
    assert!(cluster.fenced.iter().all(|one| one.ends_with(" n2")), "{:?}", cluster.fenced);
}

const ALL: &[u32] = &[1, 2, 3];
const SECOND_ALONE: &[[u32; 2]] = &[[1, 2], [2, 3]];

#[test]
fn the_node_that_has_lost_the_link_is_named_and_then_fenced() {
    let mut cluster = joined(3, ALL, FENCED);
    observe(&mut cluster, ALL, SECOND_ALONE, 55);
    for node in ALL {
        let text = hang(&cluster, *node).unwrap();
        assert!(text.starts_with("locking in lockspace data hangs: the first link"), "{text}");
        assert!(text.contains("n2 is fenced after 60 s"), "{text}");
    }
    assert_eq!(cluster.fenced, [""; 0]);
    await_fencing_of_second(&mut cluster, SECOND_ALONE, 15);
    assert_eq!((members(&cluster, 1), hang(&cluster, 1)), (vec![1, 3], None));
}

#[test]
fn short_outages_do_not_add_up() {
    let mut cluster = joined(3, ALL, FENCED);
    for _ in 0..2 {
        observe(&mut cluster, ALL, SECOND_ALONE, 40);
        observe(&mut cluster, ALL, &[], 3);
        assert_eq!(hang(&cluster, 1), None);
    }
    assert_eq!(cluster.fenced, [""; 0]);
}

#[test]
fn of_two_members_only_the_later_one_is_fenced() {
    let mut cluster = joined(3, &[3, 2], FENCED);
    await_fencing_of_second(&mut cluster, &[[2, 3]], 75);
    assert_eq!(members(&cluster, 3), [3]);
}

#[test]
fn a_hang_is_only_shown_if_one_fencing_may_not_end_it_or_in_maintenance_mode() {
    let maintenance: &[(&str, &str)] = &[("stonith-enabled", "true"), ("maintenance-mode", "true")];
    let check =
        |properties: &[(&str, &str)], reporters: &[u32], pairs: &[[u32; 2]], reason: &str| {
            let mut cluster = joined(3, ALL, properties);
            observe(&mut cluster, reporters, pairs, 70);
            assert_eq!(cluster.fenced, [""; 0]);
            let text = hang(&cluster, 1).unwrap();
            assert!(text.contains("pcs stonith fence") && text.contains(reason), "{text}");
        };
    check(FENCED, ALL, &[[1, 2], [1, 3], [2, 3]], "fencing one node would not be enough");
    // Node 3 runs an older version.
    check(FENCED, &[1, 2], SECOND_ALONE, "n3 is lost or runs an earlier version");
    check(maintenance, ALL, SECOND_ALONE, "n2 is in maintenance");
}

#[test]
fn a_node_does_not_join_while_it_cannot_reach_a_member() {
    let mut cluster = joined(3, &[1, 3], FENCED);
    observe(&mut cluster, ALL, SECOND_ALONE, 5);
    assert_eq!(join(&mut cluster, 2, true), None);
    observe(&mut cluster, ALL, SECOND_ALONE, 15);
    assert_eq!(join(&mut cluster, 2, false), None);
    assert_eq!(join(&mut cluster, 2, true), Some(Refusal::LinkDown));
    assert_eq!((members(&cluster, 1), hang(&cluster, 1)), (vec![1, 3], None));
    observe(&mut cluster, ALL, &[], 1);
    assert_eq!(join(&mut cluster, 2, true), None);
    assert_eq!(members(&cluster, 1), ALL);
}

#[test]
fn a_node_does_not_join_while_a_member_does_not_hear_it() {
    let mut cluster = joined(3, &[1, 3], FENCED);
    mute_second(&mut cluster, 5);
    assert_eq!(join(&mut cluster, 2, true), None);
    assert_eq!(members(&cluster, 1), [1, 3]);
    mute_second(&mut cluster, 15);
    assert_eq!(join(&mut cluster, 2, true), Some(Refusal::LinkDown));
    assert_eq!((members(&cluster, 1), hang(&cluster, 1)), (vec![1, 3], None));
    observe(&mut cluster, ALL, &[], 2);
    assert_eq!(join(&mut cluster, 2, true), None);
    assert_eq!(members(&cluster, 1), ALL);
}

#[test]
fn a_break_in_one_direction_keeps_both_ends_out_of_a_second_lockspace() {
    let mut cluster = joined(3, &[1, 3], FENCED);
    assert_eq!(join_named(&mut cluster, 2, "own", true), None);
    mute_second(&mut cluster, 20);
    assert_eq!(join(&mut cluster, 2, true), Some(Refusal::LinkDown));
    assert_eq!(join_named(&mut cluster, 1, "own", true), Some(Refusal::LinkDown));
}

#[test]
fn a_join_waits_for_the_report_of_a_member_and_is_not_refused() {
    let mut cluster = joined(3, &[1, 3], FENCED);
    report_links(&mut cluster, 1, &[(3, false)]);
    observe(&mut cluster, &[2, 3], &[], 20);
    assert_eq!(join(&mut cluster, 2, true), None);
    assert_eq!(members(&cluster, 1), [1, 3]);
    observe(&mut cluster, ALL, &[], 1);
    assert_eq!(join(&mut cluster, 2, true), None);
    assert_eq!(members(&cluster, 1), ALL);
}

#[test]
fn a_join_does_not_wait_for_a_member_of_an_older_version() {
    let mut cluster = joined(3, &[1, 3], FENCED);
    observe(&mut cluster, &[1, 2], &[], 1);
    assert_eq!(join(&mut cluster, 2, true), None);
    assert_eq!(members(&cluster, 1), ALL);
}

#[test]
fn a_pause_counts_from_the_start_of_the_hang_before_it() {
    let mut cluster = joined(3, ALL, FENCED);
    let change = cluster.core(NodeId(1)).store().lockspaces().lockspaces()["data"].change;
    for node in ALL {
        let local = LocalLockspace { phase: Phase::Joined, change, members: vec![], pause: None };
        let lockspaces = [("data".to_owned(), local)].into();
        let report = ToNode::Report(Report { lockspaces, ..Report::default() });
        cluster.input(NodeId(*node), Input::Dlm(DlmInput::Message(report)));
    }
    cluster.run(2_000);
    let start = Time::from_unix_ms(cluster.clocks().wall.0);
    mute_second(&mut cluster, 20);
    // Node 2 is silent for a while before it is lost.
    for _ in 0..5 {
        report_links(&mut cluster, 1, &[(3, false)]);
        report_links(&mut cluster, 3, &[(1, false)]);
        cluster.run(1_000);
    }
    cluster.view(&[1, 3].map(NodeId), true);
    cluster.run(1_000);
    assert_eq!(cluster.core(NodeId(1)).lockspaces(cluster.clocks())[0].pause_time, Some(start));
}

#[test]
fn a_node_that_the_configuration_puts_in_maintenance_is_not_fenced() {
    let mut cluster = joined(3, ALL, FENCED);
    let nodes = "<configuration><nodes><node id='2' uname='n2'><instance_attributes id='own'>\
                 <nvpair id='own-m' name='maintenance' value='true'/></instance_attributes>\
                 </node></nodes></configuration>";
    let id = cluster.change(NodeId(1), nodes);
    cluster.run(2_000);
    assert_eq!(cluster.code(id), Some(ExitCode::Ok));
    observe(&mut cluster, ALL, SECOND_ALONE, 70);
    assert_eq!(cluster.fenced, [""; 0]);
    assert!(hang(&cluster, 2).unwrap().contains("pcs stonith fence"));
}

#[test]
fn the_node_with_the_tie_breaker_of_a_pair_stays_although_it_joined_later() {
    let mut cluster = joined(2, &[2, 1], FENCED);
    for node in [1, 2] {
        cluster.input(NodeId(node), Input::EvenSplit(EvenSplit::ByTieBreaker(TieBreaker::Lowest)));
    }
    observe(&mut cluster, &[1, 2], &[[1, 2]], 5);
    for node in [1, 2] {
        let text = hang(&cluster, node).unwrap();
        assert!(text.contains("n2 is fenced after 60 s"), "{text}");
    }
}

#[test]
fn a_lockspace_is_not_listed_as_running_while_it_hangs() {
    let mut cluster = joined(3, ALL, FENCED);
    let change = cluster.core(NodeId(1)).store().lockspaces().lockspaces()["data"].change;
    for node in ALL {
        let local = LocalLockspace { phase: Phase::Joined, change, members: vec![], pause: None };
        let lockspaces = [("data".to_owned(), local)].into();
        let report = ToNode::Report(Report { lockspaces, ..Report::default() });
        cluster.input(NodeId(*node), Input::Dlm(DlmInput::Message(report)));
    }
    let state = |cluster: &Cluster| cluster.core(NodeId(1)).lockspaces(cluster.clocks())[0].state;
    observe(&mut cluster, ALL, SECOND_ALONE, 1);
    assert_eq!(state(&cluster), LockspaceState::Running);
    observe(&mut cluster, ALL, SECOND_ALONE, 4);
    assert_eq!(state(&cluster), LockspaceState::LinkDown);
    observe(&mut cluster, ALL, &[], 3);
    assert_eq!(state(&cluster), LockspaceState::Running);
}

#[test]
fn a_node_of_a_pair_is_fenced_only_if_the_quorum_device_votes_for_the_other() {
    use DeviceVote::{Granted, Unreachable};
    for (votes, expected) in [
        ([Granted, Granted], "n2 is fenced after 60 s"),
        ([Granted, Unreachable], "n2 is fenced after 60 s"),
        ([Unreachable, Granted], "n1 is fenced after 60 s"),
        ([Unreachable, Unreachable], "No node is fenced"),
    ] {
        let mut cluster = joined(2, &[1, 2], FENCED);
        for node in [1, 2] {
            cluster.input(NodeId(node), Input::EvenSplit(EvenSplit::ByDevice));
        }
        for _ in 0..5 {
            for (node, vote) in [1, 2].into_iter().zip(votes) {
                let peer = |other: u32| (NodeId(other), other != node);
                let links = Links::pair((1..=2).map(peer));
                let device = Some(DeviceStatus { vote: Some(vote), ..DeviceStatus::default() });
                let facts = HostFacts { links, device, ..HostFacts::default() };
                cluster.input(NodeId(node), Input::HostFacts(Box::new(facts)));
            }
            cluster.run(1_000);
        }
        for node in [1, 2] {
            let text = hang(&cluster, node).unwrap();
            assert!(text.contains(expected), "{votes:?}: {text}");
        }
    }
}

/// Restarts the daemon of node 3. If it gets no facts afterwards, it acts as an older version.
fn restart_third(cluster: &mut Cluster) {
    cluster.start(NodeId(3), false);
    cluster.view(&[1, 2, 3].map(NodeId), true);
    cluster.run(5_000);
}

#[test]
fn no_node_is_fenced_for_an_outage_that_a_member_reported_before_its_downgrade() {
    let mut cluster = joined(3, &[1, 3, 2], FENCED);
    observe(&mut cluster, ALL, SECOND_ALONE, 5);
    restart_third(&mut cluster);
    observe(&mut cluster, &[1, 2], &[], 70);
    assert_eq!(cluster.fenced, [""; 0]);
    assert_eq!(hang(&cluster, 1), None);
}

#[test]
fn a_join_does_not_wait_for_a_member_that_reported_before_its_downgrade() {
    let mut cluster = joined(3, &[1, 3], FENCED);
    report_links(&mut cluster, 3, &[(1, false)]);
    cluster.run(1_000);
    restart_third(&mut cluster);
    observe(&mut cluster, &[1, 2], &[], 2);
    assert_eq!(join(&mut cluster, 2, true), None);
    assert_eq!(members(&cluster, 1), ALL);
}

#[test]
fn a_restarted_daemon_knows_its_address_only_if_it_is_a_member() {
    for (members, expected) in [(ALL, Some(address(3))), (&ALL[..2], None)] {
        let mut cluster = joined(3, members, FENCED);
        restart_third(&mut cluster);
        assert_eq!(cluster.core(NodeId(3)).dlm_address(), expected);
    }
}

#[test]
fn the_reports_of_a_restarted_daemon_count() {
    let mut cluster = joined(3, ALL, FENCED);
    observe(&mut cluster, ALL, SECOND_ALONE, 5);
    restart_third(&mut cluster);
    observe(&mut cluster, ALL, SECOND_ALONE, 5);
    let text = hang(&cluster, 1).unwrap();
    assert!(text.contains("n2 is fenced after 60 s"), "{text}");
}

#[test]
fn of_two_members_the_one_that_a_third_node_does_not_reach_is_fenced() {
    let mut cluster = joined(3, &[2, 3], FENCED);
    await_fencing_of_second(&mut cluster, SECOND_ALONE, 75);
    assert_eq!(members(&cluster, 3), [3]);
}

#[test]
fn a_fencing_that_fails_is_not_announced_for_later() {
    let mut cluster = joined(3, ALL, FENCED);
    cluster.devices_work = false;
    observe(&mut cluster, ALL, SECOND_ALONE, 66);
    let text = hang(&cluster, 1).unwrap();
    assert!(text.contains("n2 is being fenced"), "{text}");
}

#[test]
fn a_node_is_not_fenced_if_the_others_need_its_votes() {
    let status = |(id, votes): (u32, u32)| NodeStatus {
        id: NodeId(id),
        name: format!("n{id}"),
        votes,
        member: true,
        contact: ContactState::Mutual,
        unreadable: false,
        silent_ms: None,
        boot: None,
        incarnation: None,
        conf_version: None,
        joins: 1,
        links: Vec::new(),
    };
    for (votes, expected) in [([1, 3, 1], "without quorum"), ([3, 1, 1], "n2 is fenced after")] {
        let nodes = (1..=3).zip(votes).map(status).collect();
        let quorum = Quorum { total: 5, needed: 3, ..Quorum::default() };
        let group = GroupStatus { nodes, quorum, ..GroupStatus::default() };
        let mut cluster = joined(3, ALL, FENCED);
        for _ in 0..5 {
            for node in 1..=3 {
                let peer = |other: u32| (NodeId(other), (node == 2) != (other == 2));
                let links = Links::pair((1..=3).map(peer));
                let needed_voters = NeededVoters::of(&group);
                let facts = HostFacts { links, needed_voters, ..HostFacts::default() };
                cluster.input(NodeId(node), Input::HostFacts(Box::new(facts)));
            }
            cluster.run(1_000);
        }
        let text = hang(&cluster, 1).unwrap();
        assert!(text.contains(expected), "{votes:?}: {text}");
    }
}
