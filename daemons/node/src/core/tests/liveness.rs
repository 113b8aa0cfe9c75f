//! Tests for hung executors and for members whose messages do not arrive.

use corosync_conf::TieBreaker;
use membership::core::quorum::EvenSplit;
use membership::raft::LogRole;
use model::NodeId;
use status::live::WayBack;

use crate::core::message::{Action, PeerMessage};
use crate::core::testing::{Cluster, FENCED, UNFENCED};
use crate::core::{Input, NodeCore, meetings};

/// A duration longer than every timeout for an unresponsive executor or member, provided that it
/// has responded before.
const DEADLINES_MS: u64 = 50_000;

fn formed(nodes: u32, properties: &[(&str, &str)]) -> Cluster {
    let mut cluster = Cluster::with(nodes, properties, &["a", "b", "c"]);
    cluster.run(4_000);
    cluster
}

fn cut(cluster: &mut Cluster, node: NodeId, both_directions: bool) {
    for other in cluster.hosts.keys().copied().filter(|id| *id != node).collect::<Vec<_>>() {
        cluster.held.insert((node, other));
        if both_directions {
            cluster.held.insert((other, node));
        }
    }
}

/// Runs until a fence device is called, and returns the calls.
fn first_fencing(cluster: &mut Cluster) -> Vec<String> {
    for _ in 0..DEADLINES_MS / 100 {
        if cluster.fenced.is_empty() {
            cluster.run(100);
        }
    }
    cluster.fenced.clone()
}

#[test]
fn a_hung_executor_is_restarted_without_fencing() {
    let mut cluster = formed(3, FENCED);
    let node = cluster.follower();
    cluster.host(node).executor_hangs = true;
    cluster.run(15_000);
    assert_eq!(cluster.host(node).executor_kills, 1);
    assert_eq!(cluster.problem_kinds(node), [status::problem::ProblemKind::ExecutorUnavailable]);
    cluster.host(node).executor_hangs = false;
    cluster.restart_executor(node);
    assert!(first_fencing(&mut cluster).is_empty());
    assert_eq!(cluster.problem_kinds(node), []);
}

#[test]
fn a_node_whose_executor_does_not_return_is_fenced() {
    for is_dc in [false, true] {
        let mut cluster = formed(3, FENCED);
        let node = if is_dc { cluster.dc() } else { cluster.follower() };
        cluster.host(node).executor_hangs = true;
        assert_eq!(first_fencing(&mut cluster), [format!("reboot n{node}")]);
    }
}

#[test]
fn without_fencing_resources_of_a_hung_executor_are_unknown_and_do_not_move() {
    let mut cluster = formed(3, UNFENCED);
    let (node, homes) = (cluster.follower(), ["a", "b", "c"].map(|id| cluster.active_nodes(id)));
    cluster.host(node).executor_hangs = true;
    cluster.run(DEADLINES_MS);
    let waiting = cluster.waiting(cluster.dc()).join("\n");
    assert!(waiting.contains(&format!("resources on n{node} is unknown")), "{waiting}");
    assert_eq!(["a", "b", "c"].map(|id| cluster.active_nodes(id)), homes);
}

#[test]
fn only_the_member_without_a_connection_is_fenced() {
    for (is_dc, both_directions) in [(false, true), (false, false), (true, true), (true, false)] {
        let mut cluster = formed(3, FENCED);
        let node = if is_dc { cluster.dc() } else { cluster.follower() };
        cut(&mut cluster, node, both_directions);
        assert_eq!(first_fencing(&mut cluster), [format!("reboot n{node}")], "{is_dc}");
    }
}

#[test]
fn a_fenced_node_that_returns_without_a_connection_delays_nothing_and_is_not_fenced_again() {
    for policy in ["stop", "ignore"] {
        return_without_connection(formed(3, &[FENCED, &[("no-quorum-policy", policy)]].concat()));
    }
}

fn return_without_connection(mut cluster: Cluster) {
    let (node, all) = (NodeId(3), [NodeId(1), NodeId(2), NodeId(3)]);
    cut(&mut cluster, node, true);
    assert_eq!(first_fencing(&mut cluster).len(), 1);
    cluster.view(&all[..2], true);
    cluster.run(2_000);
    cluster.start(node, false);
    cluster.view(&all, true);
    let new =
        r#"<resources><primitive id="d" class="ocf" provider="sim" type="Thing"/></resources>"#;
    cluster.change(cluster.dc(), &format!("<configuration>{new}</configuration>"));
    cluster.run(2_000);
    assert!(["a", "b", "c", "d"].iter().all(|id| cluster.active_nodes(id).len() == 1));
    cluster.run(2 * DEADLINES_MS);
    assert_eq!(cluster.fenced.len(), 1);
}

#[test]
fn of_a_pair_a_node_that_cannot_reach_itself_withdraws_first() {
    let mut cluster = formed(2, FENCED);
    let (healthy, faulty) = (NodeId(1), NodeId(2));
    cut(&mut cluster, faulty, true);
    assert!(first_fencing(&mut cluster).is_empty());
    assert!(cluster.hosts.values().all(|host| !host.heartbeats_suspended));
    cluster.host(faulty).port_is_closed = true;
    cluster.run(4_000);
    assert!(
        cluster.host(faulty).heartbeats_suspended && !cluster.host(healthy).heartbeats_suspended
    );
    cluster.view(&[faulty], true);
    cluster.run(15_000);
    assert!(cluster.fenced.is_empty(), "the faulty node must not fence");
    cluster.view(&[healthy], true);
    assert_eq!(first_fencing(&mut cluster), ["reboot n2"]);
}

#[test]
fn a_pause_of_this_node_does_not_count_against_its_executor() {
    let mut cluster = formed(1, UNFENCED);
    cluster.now += DEADLINES_MS;
    cluster.input(NodeId(1), Input::Tick);
    cluster.run(4_000);
    assert_eq!(cluster.host(NodeId(1)).executor_kills, 0);
}

#[test]
fn a_member_that_responds_to_pings_but_never_joins_is_fenced() {
    let mut cluster = formed(3, FENCED);
    let (node, all) = (cluster.follower(), [NodeId(1), NodeId(2), NodeId(3)]);
    cluster.host(node).executor_ignores_commands = true;
    cluster.start(node, false);
    cluster.view(&all, true);
    cluster.run(170_000);
    assert_eq!(cluster.fenced, [""; 0]);
    assert_eq!(first_fencing(&mut cluster), [format!("reboot n{node}")]);
}

#[test]
fn a_node_of_a_pair_withdraws_also_after_a_restart_of_its_daemon() {
    let mut cluster = formed(2, FENCED);
    let faulty = NodeId(2);
    cut(&mut cluster, faulty, true);
    cluster.host(faulty).port_is_closed = true;
    cluster.start(faulty, false);
    cluster.view(&[NodeId(1), faulty], true);
    cluster.run(2 * DEADLINES_MS);
    assert!(cluster.host(faulty).heartbeats_suspended);
}

#[test]
fn a_restarted_daemon_gives_time_to_start_only_to_a_peer_that_has_restarted_too() {
    for has_peer_restarted in [false, true] {
        let mut cluster = formed(2, FENCED);
        let (peer, observer) = (NodeId(1), NodeId(2));
        cut(&mut cluster, peer, true);
        if has_peer_restarted {
            cluster.start(peer, false);
        }
        cluster.start(observer, false);
        cluster.view(&[peer, observer], true);
        cluster.run(25_000);
        assert!(!cluster.core(observer).peers.pings.is_unreachable(peer));
        cluster.run(10_000);
        assert_eq!(cluster.core(observer).peers.pings.is_unreachable(peer), !has_peer_restarted);
    }
}

#[test]
fn a_guarded_node_with_a_closed_port_withdraws_if_it_has_left_resources_running() {
    for maintenance in ["true", "false"] {
        let mut cluster = formed(3, FENCED);
        let (dc, faulty) = (cluster.dc(), cluster.follower());
        let property = format!(
            r#"<crm_config><cluster_property_set id="p">
               <nvpair id="m" name="maintenance-mode" value="{maintenance}"/>
               </cluster_property_set></crm_config>"#
        );
        cluster.change(dc, &property);
        cluster.run(1_000);
        cluster.act(faulty, Action::Leave { all: false });
        cluster.run(5_000);
        assert!(cluster.host(faulty).left);
        let record = &cluster.core(dc).store().records()[&faulty];
        assert_eq!(record.left_running.is_empty(), maintenance == "false");
        cut(&mut cluster, faulty, true);
        cluster.host(faulty).port_is_closed = true;
        cluster.start(faulty, false);
        cluster.view(&[NodeId(1), NodeId(2), NodeId(3)], true);
        cluster.input(faulty, Input::Guarded { watchdog_ms: 2_000, ends_after_ms: 5_000 });
        cluster.run(3 * DEADLINES_MS);
        assert_eq!(cluster.host(faulty).heartbeats_suspended, maintenance == "true");
    }
}

#[test]
fn a_restarted_daemon_gives_way_to_a_peer_that_has_just_returned() {
    let mut cluster = formed(2, FENCED);
    let (returned, faulty) = (NodeId(1), NodeId(2));
    cluster.power_off(returned);
    cluster.view(&[faulty], true);
    assert_eq!(first_fencing(&mut cluster), ["reboot n1"]);
    cluster.run(5_000);
    // The log does not record the new boot before the executor has joined.
    cluster.host(returned).executor_ignores_commands = true;
    cluster.start(returned, false);
    cluster.view(&[returned, faulty], true);
    cluster.run(2_000);
    assert!(!cluster.core(faulty).is_active_member(returned));
    cut(&mut cluster, faulty, true);
    cluster.host(faulty).port_is_closed = true;
    cluster.start(faulty, false);
    cluster.view(&[returned, faulty], true);
    cluster.run(2 * DEADLINES_MS);
    assert!(cluster.host(faulty).heartbeats_suspended);
}

#[test]
fn a_node_that_reboots_with_a_hung_executor_before_it_is_missed_is_not_fenced() {
    let mut cluster = formed(3, &[FENCED, &[("no-quorum-policy", "ignore")]].concat());
    let node = cluster.follower();
    cluster.power_off(node);
    cluster.host(node).executor_hangs = true;
    cluster.start(node, false);
    cluster.view(&[NodeId(1), NodeId(2), NodeId(3)], true);
    assert_eq!(first_fencing(&mut cluster), [""; 0]);
    assert!(["a", "b", "c"].iter().all(|id| cluster.active_nodes(id).len() == 1));
}

#[test]
fn a_member_that_has_sent_any_message_gets_no_time_to_start() {
    let mut cluster = formed(3, FENCED);
    let (dc, node) = (cluster.dc(), cluster.follower());
    cut(&mut cluster, node, true);
    cluster.start(node, false);
    cluster.view(&[NodeId(1), NodeId(2), NodeId(3)], true);
    let message = crate::core::message::PeerMessage::StatusWanted;
    cluster.input(dc, Input::Peer { from: node, message });
    assert_eq!(first_fencing(&mut cluster), [format!("reboot n{node}")]);
}

/// Returns the nodes that withdraw first, or so soon afterwards that they cannot have noticed.
fn first_withdrawn(cluster: &mut Cluster) -> Vec<u32> {
    for _ in 0..28 {
        if cluster.hosts.values().all(|host| !host.heartbeats_suspended) {
            cluster.run(5_000);
        }
    }
    cluster.run(8_000);
    cluster.hosts.iter().filter(|(_, host)| host.heartbeats_suspended).map(|(id, _)| id.0).collect()
}

fn formed_with(nodes: u32, rule: &EvenSplit) -> Cluster {
    let mut cluster = formed(nodes, FENCED);
    (1..=nodes).for_each(|node| cluster.input(NodeId(node), Input::EvenSplit(rule.clone())));
    cluster
}

#[test]
fn a_pair_without_messages_keeps_one_node_and_fences_once() {
    for (rule, closed_ports, loser) in [
        (EvenSplit::Both, &[][..], 2),
        (EvenSplit::Both, &[1, 2], 2),
        (EvenSplit::ByDevice, &[], 2),
        (EvenSplit::ByDevice, &[1], 1),
        (EvenSplit::ByTieBreaker(TieBreaker::Lowest), &[1], 2),
        (EvenSplit::ByTieBreaker(TieBreaker::Highest), &[], 1),
    ] {
        let mut cluster = formed_with(2, &rule);
        cut(&mut cluster, NodeId(1), true);
        closed_ports.iter().for_each(|node| cluster.host(NodeId(*node)).port_is_closed = true);
        assert_eq!(first_withdrawn(&mut cluster), [loser], "{rule:?} {closed_ports:?}");
        let (winner, loser) = (NodeId(3 - loser), NodeId(loser));
        cluster.view(&[loser], rule == EvenSplit::Both);
        cluster.view(&[winner], true);
        cluster.run(5_000);
        cluster.host(loser).heartbeats_suspended = false;
        cluster.start(loser, false);
        cluster.view(&[NodeId(1), NodeId(2)], true);
        assert_eq!(first_withdrawn(&mut cluster), [0; 0]);
        assert_eq!(cluster.fenced, [format!("reboot n{loser}")]);
        assert!(["a", "b", "c"].iter().all(|id| cluster.active_nodes(id) == [winner]));
    }
}

#[test]
fn a_dc_without_messages_withdraws_if_the_remaining_half_would_have_quorum() {
    for rule in [EvenSplit::ByDevice, EvenSplit::Neither] {
        let mut cluster = formed_with(4, &rule);
        let (dc, absent) = (cluster.dc(), cluster.follower());
        let rest: Vec<NodeId> = (1..=4).map(NodeId).filter(|node| *node != absent).collect();
        cluster.power_off(absent);
        cut(&mut cluster, dc, true);
        cluster.view(&rest, true);
        let expected = Vec::from_iter((rule == EvenSplit::ByDevice).then_some(dc.0));
        assert_eq!(first_withdrawn(&mut cluster), expected);
    }
}

#[test]
fn one_of_two_voters_that_reaches_a_third_member_fences_the_other_instead_of_withdrawing() {
    let (all, third) = ([1, 2, 3].map(NodeId), NodeId(2));
    for (stays, mute) in [(NodeId(1), NodeId(3)), (NodeId(3), NodeId(1))] {
        let mut cluster = formed(3, FENCED);
        all.into_iter().for_each(|node| cluster.input(node, Input::SmallestQuorum(Some(1))));
        cluster.power_off(third);
        cluster.view(&[stays, mute], true);
        cluster.run(10_000);
        assert_eq!(cluster.core(stays).consensus().voters(), [stays, mute].into());
        cut(&mut cluster, mute, true);
        cluster.start(third, false);
        cluster.view(&all, true);
        // The view keeps the mute node, as if it did not know that it has to withdraw.
        cluster.run(75_000);
        assert_eq!(cluster.fenced, ["reboot n2"]);
        cluster.fenced.clear();
        assert_eq!(first_fencing(&mut cluster), [format!("off n{mute}")]);
        assert!(!cluster.host(stays).heartbeats_suspended);
        cluster.view(&[stays, third], true);
        cluster.run(10_000);
        assert!(["a", "b", "c"].iter().all(|id| cluster.active_nodes(id).len() == 1));
    }
}

#[test]
fn a_mute_voter_withdraws_if_the_others_may_have_committed_the_removal_of_a_third() {
    let mut cluster = formed(3, FENCED);
    let (all, dc, third) = ([1, 2, 3].map(NodeId), cluster.dc(), cluster.follower());
    let mute = all.into_iter().find(|node| ![dc, third].contains(node)).unwrap();
    cluster.power_off(third);
    cluster.view(&[dc, mute], true);
    cluster.run(10_000);
    cut(&mut cluster, mute, false);
    all.into_iter().for_each(|node| cluster.input(node, Input::SmallestQuorum(Some(1))));
    cluster.run(200);
    assert_eq!(cluster.core(mute).consensus().claim().unwrap().changing, [third].into());
    cut(&mut cluster, mute, true);
    cluster.start(third, false);
    cluster.view(&all, true);
    assert_eq!(first_withdrawn(&mut cluster), [mute.0]);
    assert_eq!(cluster.core(mute).consensus().voters().len(), 3);
}

#[test]
fn two_voters_that_both_reach_a_third_member_do_not_fence_each_other() {
    let all @ [one, third, other] = [1, 2, 3].map(NodeId);
    let mut cluster = formed(3, FENCED);
    all.into_iter().for_each(|node| cluster.input(node, Input::SmallestQuorum(Some(1))));
    cluster.power_off(third);
    cluster.view(&[one, other], true);
    cluster.run(10_000);
    assert_eq!(cluster.core(one).consensus().voters(), [one, other].into());
    cluster.held.extend([(one, other), (other, one)]);
    cluster.start(third, false);
    cluster.view(&all, true);
    assert_eq!(first_withdrawn(&mut cluster), [3]);
    cluster.run(DEADLINES_MS);
    assert_eq!(cluster.fenced, ["reboot n2"], "no voter is fenced while it is a member");
}

#[test]
fn a_withdrawn_node_that_nobody_fences_returns() {
    let mut cluster = formed(2, FENCED);
    cut(&mut cluster, NodeId(1), true);
    assert_eq!(first_withdrawn(&mut cluster), [2]);
    cluster.power_off(NodeId(1));
    cluster.view(&[NodeId(2)], true);
    cluster.run(3 * DEADLINES_MS);
    assert_eq!(first_fencing(&mut cluster), ["reboot n1"]);
}

#[test]
fn a_node_of_a_pair_that_reboots_unnoticed_and_has_no_connection_is_fenced_once() {
    for (stays, mute) in [(NodeId(1), NodeId(2)), (NodeId(2), NodeId(1))] {
        let mut cluster = formed(2, FENCED);
        cluster.power_off(mute);
        cut(&mut cluster, mute, true);
        cluster.start(mute, false);
        cluster.view(&[stays, mute], true);
        cluster.run(80_000);
        assert_eq!(cluster.fenced, [""; 0], "it may still be reading its log");
        assert_eq!(first_fencing(&mut cluster), [format!("off n{mute}")]);
        cluster.view(&[stays], true);
        cluster.run(5_000);
        assert!(["a", "b", "c"].iter().all(|id| cluster.active_nodes(id) == [stays]));
        cluster.start(mute, false);
        cluster.view(&[stays, mute], true);
        cluster.run(3 * DEADLINES_MS);
        assert_eq!(cluster.fenced.len(), 1);
    }
}

#[test]
fn a_withdrawal_ends_if_the_peer_responds_before_it_has_lost_the_node() {
    let mut cluster = formed(2, FENCED);
    cut(&mut cluster, NodeId(1), true);
    assert_eq!(first_withdrawn(&mut cluster), [2]);
    cluster.held.clear();
    cluster.run(100);
    assert!(!cluster.host(NodeId(2)).heartbeats_suspended);
}

#[test]
fn a_ping_that_arrives_without_a_connection_back_is_answered_once_there_is_one() {
    let mut cluster = formed(2, FENCED);
    let (one, two) = (NodeId(1), NodeId(2));
    cluster.input(one, Input::PeerDown(two));
    cluster.input(one, Input::Peer { from: two, message: PeerMessage::ping() });
    cluster.held.insert((one, two));
    let responses = |cluster: &Cluster| {
        let messages = cluster.in_flight(one, two).into_iter();
        messages.filter(|message| matches!(message, PeerMessage::Answer { .. })).count()
    };
    let dropped = responses(&cluster);
    cluster.input(one, Input::PeerUp(two));
    assert_eq!(responses(&cluster), dropped + 1);
}

#[test]
fn a_member_that_returns_with_the_same_daemon_gets_no_time_to_start() {
    let mut cluster = formed(3, FENCED);
    let (node, all) = (NodeId(3), [NodeId(1), NodeId(2), NodeId(3)]);
    cluster.devices_work = false;
    cut(&mut cluster, node, true);
    cluster.view(&all[..2], true);
    cluster.view(&all, true);
    cluster.run(5_000);
    cluster.fenced.clear();
    assert_eq!(first_fencing(&mut cluster)[..1], ["reboot n3"]);
}

#[test]
fn without_fencing_nothing_starts_while_a_dropped_node_is_still_heard() {
    let mut cluster = formed(3, UNFENCED);
    let node = cluster.follower();
    let resource =
        ["a", "b", "c"].into_iter().find(|id| cluster.active_nodes(id) == [node]).unwrap();
    let rest: Vec<NodeId> = (1..=3).map(NodeId).filter(|other| *other != node).collect();
    rest.iter().for_each(|other| cluster.input(*other, Input::HoldFencing { ms: 1_000 }));
    cluster.view(&rest, true);
    cluster.run(800);
    assert_eq!(cluster.active_nodes(resource), [node]);
    cluster.run(800);
    assert_eq!(cluster.active_nodes(resource).len(), 2);
}

#[test]
fn without_fencing_a_peer_without_a_connection_does_not_hold_starts_for_ever() {
    let mut cluster = Cluster::with(2, crate::core::testing::UNFENCED, &["a"]);
    let [node, peer] = [1, 2].map(NodeId);
    cluster.held.extend([(node, peer), (peer, node)]);
    cluster.kill_daemon(peer);
    cluster.view(&[node], true);
    cluster.run(3_000);
    cluster.start(peer, false);
    cluster.view(&[node, peer], true);
    cluster.run(3_000);
    assert_eq!(cluster.core(node).controller().unknown_members().count(), 1);
    cluster.run(100_000);
    assert_eq!(cluster.core(node).controller().unknown_members().count(), 0);
}

#[test]
fn a_booted_peer_whose_messages_never_arrive_is_reported_after_its_time_to_start() {
    let mut cluster = formed(2, FENCED);
    let (stays, booted) = (NodeId(1), NodeId(2));
    let blocked = status::problem::ProblemKind::TrafficBlocked;
    cluster.devices_work = false;
    cluster.power_off(booted);
    cut(&mut cluster, booted, false);
    cluster.start(booted, false);
    cluster.view(&[stays, booted], true);
    cluster.run(80_000);
    assert!(!cluster.problem_kinds(stays).contains(&blocked), "it may still be reading its log");
    cluster.run(15_000);
    assert!(cluster.problem_kinds(stays).contains(&blocked));
}

#[test]
fn a_node_can_leave_although_its_coordinator_is_unreachable() {
    let mut cluster = formed(5, FENCED);
    let members @ [coordinator, mute] = [1, 2].map(NodeId);
    (3..=5).for_each(|node| cluster.power_off(NodeId(node)));
    cut(&mut cluster, mute, true);
    cluster.view(&members, false);
    cluster.run(DEADLINES_MS);
    assert_eq!(cluster.core(mute).dc(), Some(coordinator));
    cluster.act(mute, Action::Leave { all: false });
    cluster.run(20_000);
    assert!(cluster.host(mute).left);
    assert!(["a", "b", "c"].iter().all(|id| !cluster.active_nodes(id).contains(&mute)));
}

fn assert_stop_is_advised(cluster: &Cluster, members: &[NodeId], mute: NodeId) {
    let stop = Some(WayBack::SilentMember { node: format!("n{mute}") });
    for node in members {
        assert_eq!(cluster.core(*node).advised_way_back(), stop, "on n{node}");
    }
}

#[test]
fn with_one_of_four_voters_absent_the_advised_stop_of_a_mute_one_leads_to_a_recovery() {
    let mut cluster = formed_with(4, &EvenSplit::Neither);
    let (mute, absent) = (cluster.dc(), cluster.follower());
    let mut members: Vec<NodeId> = (1..=4).map(NodeId).filter(|node| *node != absent).collect();
    cluster.power_off(absent);
    cut(&mut cluster, mute, true);
    cluster.view(&members, true);
    cluster.run(DEADLINES_MS);
    assert_stop_is_advised(&cluster, &members, mute);
    cluster.act(mute, Action::Leave { all: false });
    cluster.run(20_000);
    assert!(cluster.host(mute).left);
    cluster.power_off(mute);
    members.retain(|node| *node != mute);
    cluster.view(&members, false);
    cluster.run(5_000);
    let recover = Some(WayBack::Recover);
    assert!(members.iter().any(|node| cluster.core(*node).advised_way_back() == recover));
}

#[test]
fn all_members_advise_to_stop_the_mute_one_of_two_voters() {
    let mut cluster = formed(3, FENCED);
    let (all, dc, third) = ([1, 2, 3].map(NodeId), cluster.dc(), cluster.follower());
    let mute = all.into_iter().find(|node| ![dc, third].contains(node)).unwrap();
    all.into_iter().for_each(|node| cluster.input(node, Input::SmallestQuorum(Some(1))));
    cluster.power_off(third);
    cluster.view(&[dc, mute], true);
    cluster.run(10_000);
    cut(&mut cluster, mute, true);
    cluster.start(third, false);
    cluster.view(&all, true);
    cluster.run(DEADLINES_MS);
    assert_stop_is_advised(&cluster, &[dc, mute], mute);
    // The third node has had no message from the mute one, and first gives it time to start.
    cluster.run(DEADLINES_MS);
    assert_stop_is_advised(&cluster, &[third], mute);
}

#[test]
fn a_cluster_with_a_dc_advises_no_stop() {
    let mut cluster = formed(3, UNFENCED);
    let (dc, mute) = (cluster.dc(), cluster.follower());
    cut(&mut cluster, mute, true);
    cluster.run(DEADLINES_MS);
    assert_eq!(cluster.core(dc).advised_way_back(), None);
}

const GUARDED: Input = Input::Guarded { watchdog_ms: 2_000, ends_after_ms: 5_000 };

/// Returns a cluster and its guarded node that has lost its connections before it had the log.
fn disconnected_without_log(properties: &[(&str, &str)]) -> (Cluster, NodeId) {
    let mut cluster = formed(3, properties);
    let (dc, faulty) = (cluster.dc(), cluster.follower());
    cluster.power_off(faulty);
    cluster.host(faulty).disk = None;
    cluster.start(faulty, false);
    cluster.view(&[NodeId(1), NodeId(2), NodeId(3)], true);
    let is_ready = |core: &NodeCore| {
        core.consensus().standing() == LogRole::Blank && core.level_of(dc).is_some()
    };
    while !is_ready(cluster.core(faulty)) {
        assert!(cluster.deliver_one());
    }
    cut(&mut cluster, faulty, true);
    cluster.host(faulty).port_is_closed = true;
    cluster.input(faulty, GUARDED);
    cluster.devices_work = false;
    (cluster, faulty)
}

fn withdraws_without_log(cluster: &mut Cluster, node: NodeId) -> bool {
    cluster.run(3 * DEADLINES_MS);
    assert_eq!(cluster.core(node).consensus().standing(), LogRole::Blank);
    cluster.host(node).heartbeats_suspended
}

#[test]
fn a_guarded_node_without_the_log_withdraws_only_if_fencing_is_enabled() {
    for (properties, withdraws) in [(FENCED, true), (UNFENCED, false)] {
        let (mut cluster, faulty) = disconnected_without_log(properties);
        assert_eq!(withdraws_without_log(&mut cluster, faulty), withdraws);
    }
}

#[test]
fn a_guarded_node_without_the_log_stays_if_the_rest_needs_its_vote() {
    let (mut cluster, faulty) = disconnected_without_log(FENCED);
    let dc = cluster.dc();
    cluster.power_off(NodeId(6 - dc.0 - faulty.0));
    cluster.view(&[dc.min(faulty), dc.max(faulty)], true);
    assert!(!withdraws_without_log(&mut cluster, faulty));
}

#[test]
fn a_guarded_node_without_the_log_decides_the_same_after_a_restart_of_its_daemon() {
    for (properties, withdraws) in [(FENCED, true), (UNFENCED, false)] {
        let (mut cluster, faulty) = disconnected_without_log(properties);
        cluster.run(2_000);
        cluster.kill_daemon(faulty);
        cluster.host(faulty).met = meetings::without_log(&cluster.host(faulty).met);
        cluster.start(faulty, false);
        cluster.view(&[NodeId(1), NodeId(2), NodeId(3)], true);
        cluster.input(faulty, GUARDED);
        assert_eq!(withdraws_without_log(&mut cluster, faulty), withdraws);
    }
}
