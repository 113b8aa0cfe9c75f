//! Scenario tests with two or three node daemons.

use crmd::core::attributes::SetAttribute;
use crmd::core::interface::Duty;
use model::{ExecutorCommand, ExecutorReport, ExitCode, NodeId};

use crate::core::Input;
use crate::core::message::{Action, Caller, Change, PeerMessage, Target, ToolRequest};
use crate::core::testing::{Cluster, FENCED, UNFENCED};

fn property(name: &str) -> String {
    format!(
        "<cluster_property_set id=\"p\"><nvpair id=\"{name}\" name=\"{name}\" value=\"1\"/>\
         </cluster_property_set>"
    )
}

fn has(cluster: &Cluster, at: NodeId, name: &str) -> bool {
    cluster.core(at).store().committed().find_id(name).is_some()
}

#[test]
fn a_cluster_forms_and_starts_its_resources() {
    let cluster = Cluster::with(3, UNFENCED, &["a", "b"]);
    assert_eq!(cluster.active_nodes("a").len(), 1);
    assert_eq!(cluster.active_nodes("b").len(), 1);
}

#[test]
fn every_executor_receives_the_job_limit_and_load_threshold() {
    let limits = [("node-action-limit", "3"), ("load-threshold", "50%")];
    let cluster = Cluster::with(3, &limits, &[]);
    for node in 1..=3 {
        let policy = cluster.core(NodeId(node)).executor_policy();
        let ExecutorCommand::Policy(policy) = policy else { panic!("{policy:?}") };
        assert_eq!((policy.jobs_max, policy.load_threshold), (Some(3), Some(50)));
    }
}

#[test]
fn the_leader_of_a_pair_that_survives_goes_on_alone() {
    let mut cluster = Cluster::with(2, UNFENCED, &["a", "b"]);
    let (leader, other) = (cluster.dc(), cluster.follower());
    cluster.power_off(other);
    cluster.view(&[leader], true);
    cluster.run(1_000);
    assert!(cluster.core(leader).consensus().is_sole_voter());
    assert!(cluster.core(leader).consensus().is_unlicensed());
    assert!(!cluster.core(leader).is_safe_sole_voter());
    assert_eq!(cluster.active_nodes("a"), [leader]);
    assert_eq!(cluster.active_nodes("b"), [leader]);
    let id = cluster.change(leader, &property("later"));
    cluster.run(100);
    assert_eq!(cluster.code(id), Some(ExitCode::Ok));
}

#[test]
fn the_follower_of_a_pair_that_survives_goes_on_alone() {
    let mut cluster = Cluster::with(2, UNFENCED, &["a", "b"]);
    let (leader, other) = (cluster.dc(), cluster.follower());
    cluster.power_off(leader);
    cluster.view(&[other], true);
    cluster.run(1_000);
    assert!(cluster.core(other).consensus().is_sole_voter());
    assert_eq!(cluster.active_nodes("a"), [other]);
    assert_eq!(cluster.active_nodes("b"), [other]);
}

#[test]
fn either_node_of_a_pair_takes_over_without_a_pause() {
    for (survivor, lost) in [(NodeId(1), NodeId(2)), (NodeId(2), NodeId(1))] {
        let mut cluster = Cluster::with(2, UNFENCED, &["a", "b"]);
        cluster.power_off(lost);
        cluster.view(&[survivor], true);
        cluster.run(50);
        assert_eq!([cluster.active_nodes("a"), cluster.active_nodes("b")], [[survivor]; 2]);
    }
}

/// Returns a split two-node cluster in which each node runs all resources on its own. Each
/// `(node, count)` in `writes` makes `count` configuration changes on that node.
fn split_pair(writes: &[(u32, u32)]) -> Cluster {
    let mut cluster = Cluster::with(2, UNFENCED, &["a", "b"]);
    let both = [NodeId(1), NodeId(2)];
    for (from, to) in [(both[0], both[1]), (both[1], both[0])] {
        cluster.held.insert((from, to));
    }
    for half in both {
        cluster.view(&[half], true);
    }
    cluster.run(1_000);
    for half in both {
        assert!(cluster.core(half).consensus().is_unlicensed());
    }
    for (half, count) in writes {
        for number in 0..*count {
            cluster.change(NodeId(*half), &property(&format!("w{half}-{number}")));
            cluster.run(50);
        }
    }
    assert_eq!(cluster.active_nodes("a"), both, "nobody could know");
    cluster
}

/// Returns the starts and stops on both nodes since the last call.
fn take_starts_and_stops(cluster: &mut Cluster) -> Vec<String> {
    let mut all = Vec::new();
    for node in [NodeId(1), NodeId(2)] {
        let done = std::mem::take(&mut cluster.host(node).executor.done).into_iter();
        all.extend(
            done.filter(|what| what.starts_with("st")).map(|what| format!("{what} n{node}")),
        );
    }
    all
}

#[test]
fn at_a_reunion_each_resource_stays_where_it_ran_all_the_time() {
    for winner in [1, 2] {
        let mut cluster = split_pair(&[(winner, 1)]);
        let before = take_starts_and_stops(&mut cluster);
        assert_eq!(before, ["start a n1", "start b n1", "start b n2", "start a n2"]);
        cluster.held.clear();
        cluster.view(&[NodeId(1), NodeId(2)], true);
        cluster.run(10_000);
        assert_eq!(cluster.dc(), NodeId(winner));
        assert_eq!(take_starts_and_stops(&mut cluster), ["stop b n1", "stop a n2"]);
    }
}

#[test]
fn the_winner_of_a_reunion_learns_that_the_loser_has_served_even_if_its_link_comes_up_late() {
    let (winner, loser) = (NodeId(1), NodeId(2));
    let mut cluster = split_pair(&[(winner.0, 1)]);
    take_starts_and_stops(&mut cluster);
    cluster.held.clear();
    cluster.view(&[winner, loser], true);
    while !cluster.core(loser).executor.has_served_alone() {
        assert!(cluster.deliver_one(), "the loser's log was not replaced");
    }
    cluster.input(loser, Input::PeerDown(winner));
    cluster.held.insert((loser, winner));
    let join = ExecutorCommand::Join { authority: cluster.host(winner).executor.highest };
    cluster.input(loser, Input::Peer { from: winner, message: PeerMessage::Command(join) });
    assert!(cluster.core(loser).executor.has_served_alone());
    cluster.break_link(loser, winner);
    cluster.run(10_000);
    assert_eq!(take_starts_and_stops(&mut cluster), ["stop b n1", "stop a n2"]);
}

#[test]
fn a_paused_node_stops_resources_that_its_peer_has_taken_over() {
    let mut cluster = Cluster::with(2, UNFENCED, &["a", "b"]);
    let (paused, other) = (cluster.active_nodes("a")[0], cluster.active_nodes("b")[0]);
    cluster.held.extend([(paused, other), (other, paused)]);
    cluster.host(paused).stalled = true;
    cluster.view(&[other], true);
    cluster.run(3_000);
    take_starts_and_stops(&mut cluster);
    cluster.host(paused).stalled = false;
    cluster.held.clear();
    cluster.view(&[paused], true);
    cluster.view(&[paused, other], true);
    cluster.run(10_000);
    let done = take_starts_and_stops(&mut cluster);
    assert!(done.contains(&format!("stop a n{paused}")), "{done:?}");
    assert!(!done.contains(&format!("start a n{other}")), "it is not restarted: {done:?}");
}

#[test]
fn the_loser_of_a_split_takes_the_configuration_and_the_commands_of_the_winner() {
    for (winner, loser) in [(1, 2), (2, 1)] {
        let mut cluster = split_pair(&[(winner, 3), (loser, 1)]);
        let (winner, loser) = (NodeId(winner), NodeId(loser));
        // Restart the daemon of `loser` repeatedly, so that its executor sees a higher raft term
        // than that of `winner`.
        for _ in 0..6 {
            cluster.start(loser, false);
            cluster.view(&[loser], true);
            cluster.run(500);
        }
        cluster.held.clear();
        cluster.view(&[NodeId(1), NodeId(2)], true);
        cluster.run(10_000);
        assert!(has(&cluster, loser, &format!("w{}-2", winner.0)), "the winner's document");
        assert!(!has(&cluster, winner, &format!("w{}-0", loser.0)));
        assert_eq!(cluster.active_nodes("a").len(), 1);
        assert_eq!(cluster.active_nodes("b").len(), 1);
        assert_eq!(cluster.core(winner).dc(), Some(winner));
        assert!(!cluster.core(winner).consensus().is_unlicensed(), "the pair is whole again");
    }
}

#[test]
fn a_start_saves_no_older_configuration_again() {
    let mut cluster = Cluster::with(3, UNFENCED, &["a"]);
    let node = cluster.follower();
    assert!(cluster.host(node).documents > 1);
    cluster.kill_daemon(node);
    cluster.host(node).documents = 0;
    cluster.start(node, false);
    assert_eq!(cluster.host(node).documents, 1);
}

#[test]
fn a_sole_voter_that_boots_alone_starts_resources_without_waiting() {
    let mut cluster = Cluster::with(2, UNFENCED, &["a"]);
    let (stays, goes) = (cluster.dc(), cluster.follower());
    cluster.act(goes, Action::Leave { all: false });
    cluster.run(3_000);
    assert!(cluster.host(goes).left);
    assert!(cluster.core(stays).is_safe_sole_voter());
    cluster.change(stays, &property("meanwhile"));
    cluster.run(100);
    cluster.power_off(stays);
    cluster.start(stays, false);
    assert!(cluster.host(stays).is_sole_voter, "wait_for_all is satisfied by itself");
    cluster.view(&[stays], true);
    cluster.run(30_000);
    assert_eq!(cluster.active_nodes("a"), [stays]);
    assert!(has(&cluster, stays, "meanwhile"));
    // Now boot the node that left, without its peer. This node must wait for the peer.
    cluster.kill_daemon(stays);
    cluster.power_off(goes);
    cluster.start(goes, false);
    assert!(!cluster.host(goes).is_sole_voter);
    cluster.view(&[goes], true);
    cluster.run(30_000);
    assert_eq!(cluster.active_nodes("a"), [stays], "nothing is started");
}

#[test]
fn after_an_outage_of_both_nodes_the_first_waits_and_warns_once() {
    let mut cluster = Cluster::with(2, UNFENCED, &["a"]);
    let both = [NodeId(1), NodeId(2)];
    for half in both {
        cluster.power_off(half);
    }
    cluster.start(both[0], false);
    // Give the single node quorum, as `wait_for_all: 0` would.
    cluster.view(&both[..1], true);
    cluster.run(30_000);
    assert!(cluster.active_nodes("a").is_empty());
    assert!(!cluster.host(both[0]).is_sole_voter);
    let why = "was not seen since this node started";
    assert_eq!(cluster.core(both[0]).times_noted(why), 1);
    assert!(cluster.core(both[0]).why_not_alone().is_some_and(|text| text.contains(why)));
    cluster.start(both[1], false);
    cluster.view(&both, true);
    cluster.run(30_000);
    assert_eq!(cluster.active_nodes("a").len(), 1);
}

#[test]
fn a_survivor_of_a_pair_waits_until_the_other_node_is_confirmed_off() {
    let mut cluster = Cluster::with(2, FENCED, &[]);
    cluster.devices_work = false;
    let (leader, other) = (cluster.dc(), cluster.follower());
    cluster.power_off(other);
    cluster.view(&[leader], true);
    cluster.run(5_000);
    assert!(!cluster.core(leader).consensus().is_sole_voter());
    let id = cluster.change(leader, &property("later"));
    cluster.run(100);
    assert_eq!(cluster.code(id), Some(ExitCode::NoDc));
}

#[test]
fn a_change_request_lost_with_the_link_is_resent() {
    let mut cluster = Cluster::with(3, UNFENCED, &[]);
    let (dc, at) = (cluster.dc(), cluster.follower());
    cluster.held.insert((at, dc));
    let id = cluster.change(at, &property("asked"));
    cluster.break_link(at, dc);
    cluster.run(100);
    assert_eq!(cluster.code(id), Some(ExitCode::Ok));
    assert!(has(&cluster, at, "asked"));
}

#[test]
fn a_lost_response_is_resent_and_the_change_is_applied_once() {
    let mut cluster = Cluster::with(3, UNFENCED, &[]);
    let (dc, at) = (cluster.dc(), cluster.follower());
    let epoch =
        |cluster: &Cluster| cib::versions::Version::of(cluster.core(dc).store().committed()).epoch;
    let before = epoch(&cluster);
    let change = crate::core::message::Change { action: "bump".to_owned(), ..Default::default() };
    cluster.held.insert((dc, at));
    let id = cluster.tool(at, ToolRequest::Change(change));
    cluster.run(50);
    assert_eq!(cluster.code(id), None);
    // The requester's link breaks too, so it resends a request that was already executed.
    cluster.break_link(at, dc);
    cluster.break_link(dc, at);
    cluster.run(100);
    assert_eq!(cluster.code(id), Some(ExitCode::Ok));
    assert_eq!(epoch(&cluster), before + 1);
}

#[test]
fn an_executor_restart_is_announced_again_after_a_reconnect() {
    let mut cluster = Cluster::with(3, UNFENCED, &["a"]);
    let (dc, at) = (cluster.dc(), cluster.follower());
    cluster.held.insert((at, dc));
    cluster.restart_executor(at);
    // Block the DC's messages until the follower no longer has a known DC.
    cluster.held.insert((dc, at));
    for _ in 0..100 {
        if cluster.core(at).dc().is_some() {
            cluster.run(100);
        }
    }
    assert_eq!(cluster.core(at).dc(), None);
    cluster.break_link(at, dc);
    cluster.held.clear();
    cluster.run(2_000);
    assert!(cluster.core(at).dc().is_some());
    let unknown = model::Authority::default();
    assert_ne!(cluster.host(at).executor.highest, unknown, "nobody asked the new executor");
}

#[test]
fn a_response_to_a_previous_incarnation_is_ignored() {
    let mut cluster = Cluster::with(3, UNFENCED, &[]);
    let (dc, at) = (cluster.dc(), cluster.follower());
    cluster.held.insert((dc, at));
    let _lost = cluster.change(at, &property("first"));
    cluster.run(50);
    // The daemon restarts before it is declared lost, and sends a request that will be rejected.
    cluster.held.clear();
    cluster.start(at, false);
    let everybody: Vec<NodeId> = cluster.hosts.keys().copied().collect();
    cluster.view(&everybody, true);
    cluster.run(500);
    cluster.held.insert((at, dc));
    let refused = cluster.change(at, "banana");
    cluster.break_link(dc, at);
    cluster.deliver();
    assert_eq!(cluster.code(refused), None, "nobody has heard the question yet");
    cluster.held.clear();
    cluster.run(100);
    assert_eq!(cluster.code(refused), Some(ExitCode::DataErr));
}

#[test]
fn every_request_gets_a_response_when_the_dc_is_lost() {
    let mut cluster = Cluster::with(3, UNFENCED, &[]);
    let (dc, at) = (cluster.dc(), cluster.follower());
    cluster.held.insert((at, dc));
    let change = cluster.change(at, &property("asked"));
    let idle = cluster.act(at, Action::WaitIdle { timeout_ms: 60_000 });
    cluster.held.clear();
    cluster.power_off(dc);
    let rest: Vec<NodeId> = cluster.hosts.keys().copied().filter(|id| *id != dc).collect();
    cluster.view(&rest, true);
    cluster.run(3_000);
    assert_eq!(cluster.code(change), Some(ExitCode::Indeterminate));
    // `WaitIdle` has no side effects, so it is resent to the new DC.
    assert_eq!(cluster.code(idle), Some(ExitCode::Ok));
}

#[test]
fn a_former_dc_does_not_report_the_cluster_as_idle() {
    let mut cluster = Cluster::with(3, UNFENCED, &["a"]);
    let dc = cluster.dc();
    let _change = cluster.change(dc, &property("x"));
    cluster.deliver();
    let idle = cluster.act(dc, Action::WaitIdle { timeout_ms: 1_000 });
    assert_eq!(cluster.code(idle), None, "a plan is wanted");
    // Leave the DC alone in a membership that still has quorum, so that most raft voters are
    // missing.
    cluster.view(&[dc], true);
    cluster.deliver();
    assert_eq!(cluster.core(dc).controller().duty(), Duty::Member);
    assert_eq!(cluster.code(idle), None, "it cannot know");
    cluster.run(5_000);
    assert_eq!(cluster.code(idle), Some(ExitCode::Timeout));
}

#[test]
fn expected_votes_cannot_replace_missing_voters_in_a_cluster_of_three() {
    let mut cluster = Cluster::with(3, UNFENCED, &["a"]);
    let (alone, dc) = (cluster.follower(), cluster.dc());
    for votes in [1, 5] {
        let heard = cluster.act(dc, Action::ExpectVotes { votes });
        cluster.run(50);
        assert_eq!(cluster.code(heard), Some(ExitCode::Ok), "a majority of the voters is here");
    }
    let rest: Vec<NodeId> = cluster.hosts.keys().copied().filter(|id| *id != alone).collect();
    for node in rest {
        cluster.power_off(node);
    }
    cluster.view(&[alone], false);
    for action in [Action::ExpectVotes { votes: 1 }, Action::Unblock] {
        let refused = cluster.act(alone, action);
        cluster.run(2_000);
        assert_eq!(cluster.code(refused), Some(ExitCode::Quorum));
    }
    let late = cluster.change(alone, &property("alone"));
    cluster.run(2_000);
    assert_ne!(cluster.code(late), Some(ExitCode::Ok));
}

#[test]
fn a_change_refused_while_the_dc_changes_does_not_spoil_the_log() {
    let mut cluster = Cluster::with(3, UNFENCED, &[]);
    let (dc, others) = (cluster.dc(), cluster.hosts.keys().copied().collect::<Vec<_>>());
    for other in others.into_iter().filter(|id| *id != dc) {
        cluster.held.insert((other, dc));
    }
    // The first change is still pending when the leadership transfer starts.
    let first = cluster.change(dc, &property("first"));
    let _leaving = cluster.act(dc, Action::Leave { all: false });
    cluster.run(20);
    let second = cluster.change(dc, &property("second"));
    assert_ne!(cluster.code(second), None, "nothing is proposed while leadership is handed over");
    let third = cluster.change(dc, &property("third"));
    cluster.held.clear();
    cluster.run(5_000);
    assert!(cluster.code(first).is_some() && cluster.code(third).is_some());
    for host in cluster.hosts.values() {
        assert_eq!(host.core.as_ref().and_then(crate::core::NodeCore::log_stopped), None);
    }
}

#[test]
fn a_dc_that_stood_still_does_nothing_before_a_quorum_has_confirmed_it() {
    let mut cluster = Cluster::with(3, UNFENCED, &["a"]);
    let dc = cluster.dc();
    let others: Vec<NodeId> = cluster.hosts.keys().copied().filter(|id| *id != dc).collect();
    for other in &others {
        cluster.held.insert((dc, *other));
        cluster.held.insert((*other, dc));
    }
    // The process stalls, and its first input afterwards is a tool's request.
    cluster.now += 800;
    let done = cluster.host(dc).executor.done.len();
    let refresh = cluster.act(dc, Action::Refresh(Target::default()));
    cluster.deliver();
    assert_eq!(cluster.code(refresh), None);
    assert_eq!(cluster.host(dc).executor.done.len(), done);
    cluster.held.clear();
    cluster.run(500);
    assert_eq!(cluster.code(refresh), Some(ExitCode::Ok), "it still led");
    assert!(cluster.host(dc).executor.done.len() > done);
}

#[test]
fn a_delayed_dc_that_still_leads_does_not_rejoin_executors() {
    let mut cluster = Cluster::with(3, UNFENCED, &["a"]);
    let (dc, other) = (cluster.dc(), cluster.follower());
    let asked = cluster.host(other).executor.highest;
    for _ in 0..5 {
        cluster.now += 800;
        cluster.run(500);
    }
    assert_eq!(cluster.dc(), dc);
    assert_eq!(cluster.host(other).executor.highest, asked, "nobody joins once more");
}

#[test]
fn a_delayed_dc_that_lost_leadership_does_not_act_on_missed_events() {
    let mut cluster = Cluster::with(3, FENCED, &["a"]);
    let dc = cluster.dc();
    let others: Vec<NodeId> = cluster.hosts.keys().copied().filter(|id| *id != dc).collect();
    cluster.devices_work = false;
    cluster.host(dc).stalled = true;
    for other in &others {
        cluster.held.insert((dc, *other));
        cluster.held.insert((*other, dc));
    }
    cluster.view(&others, true);
    cluster.run(2_000);
    // The first input after the stall is a view in which another node is lost.
    let mut view = cluster.core(dc).view().clone();
    view.members.remove(&others[1]);
    view.number += 100;
    cluster.host(dc).stalled = false;
    cluster.input(dc, Input::View(view));
    cluster.run(200);
    cluster.held.clear();
    cluster.view(&[others[0], others[1], dc], true);
    cluster.run(2_000);
    assert_eq!(cluster.core(dc).controller().duty(), Duty::Member);
    let of_a_member = format!("reboot n{}", others[1]);
    assert!(!cluster.fenced.contains(&of_a_member), "{:?}", cluster.fenced);
}

#[test]
fn no_quorum_policy_ignore_starts_the_resources_of_lost_nodes() {
    let ignore = [("stonith-enabled", "false"), ("no-quorum-policy", "ignore")];
    let mut cluster = Cluster::with(3, &ignore, &["a", "b", "c"]);
    let survivor = cluster.follower();
    let all: Vec<NodeId> = cluster.hosts.keys().copied().collect();
    for lost in all.iter().filter(|id| **id != survivor) {
        cluster.power_off(*lost);
    }
    cluster.view(&[survivor], false);
    cluster.run(5_000);
    for resource in ["a", "b", "c"] {
        assert_eq!(cluster.active_nodes(resource), [survivor]);
    }
    let id = cluster.change(survivor, &property("x"));
    assert_eq!(cluster.code(id), Some(ExitCode::Quorum), "nobody can write all the same");
}

pub(super) fn attribute(cluster: &Cluster, at: NodeId, of: NodeId, name: &str) -> Option<String> {
    cluster.core(at).attributes().get(of, name).map(str::to_owned)
}

fn attribute_change(of: NodeId, value: Option<&str>) -> ToolRequest {
    named_attribute_change(of, "fail-count-a#monitor_0", value)
}

pub(super) fn named_attribute_change(of: NodeId, name: &str, value: Option<&str>) -> ToolRequest {
    let change = SetAttribute {
        node: of,
        set: None,
        name: name.to_owned(),
        value: value.map(str::to_owned),
        dampening_ms: None,
        private: false,
    };
    let caller = Caller { user: "root".to_owned(), client: "story".to_owned(), groups: Vec::new() };
    ToolRequest::Attributes { caller, changes: vec![change] }
}

#[test]
fn a_node_that_is_alone_keeps_its_attributes_when_its_daemon_restarts() {
    let mut cluster = Cluster::with(1, UNFENCED, &["a"]);
    let node = NodeId(1);
    let shows_value =
        |cluster: &Cluster| cluster.core(node).document().to_xml_compact().contains("4711");
    cluster.tool(node, attribute_change(node, Some("4711")));
    for is_rebooted in [false, true] {
        cluster.run(500);
        if is_rebooted {
            cluster.power_off(node);
        }
        cluster.start(node, false);
        cluster.view(&[node], true);
        cluster.run(2_000);
        assert_eq!(shows_value(&cluster), !is_rebooted);
    }
}

#[test]
fn a_dc_hears_all_attributes_before_the_history_it_asked_for() {
    let mut cluster = Cluster::with(2, UNFENCED, &["a"]);
    let (dc, at) = (cluster.dc(), cluster.follower());
    cluster.tool(at, attribute_change(at, Some("INFINITY")));
    cluster.run(100);
    cluster.held.insert((at, dc));
    let authority = model::Authority { sequence: u64::MAX, ..cluster.host(at).executor.highest };
    let message = PeerMessage::Command(ExecutorCommand::Join { authority });
    cluster.input(at, Input::Peer { from: dc, message });
    let messages = cluster.in_flight(at, dc);
    let attributes = |m: &PeerMessage| matches!(m, PeerMessage::Attributes(all) if all.len() == 1);
    let history =
        |m: &PeerMessage| matches!(m, PeerMessage::Report(ExecutorReport::History { .. }));
    let place = |test: &dyn Fn(&PeerMessage) -> bool| messages.iter().position(|m| test(m));
    let (first, then) = (place(&attributes), place(&history));
    assert!(first.is_some() && first < then, "{messages:?}");
}

#[test]
fn attribute_writes_supersede_those_of_previous_incarnations() {
    let mut cluster = Cluster::with(2, UNFENCED, &["a"]);
    let (dc, at) = (cluster.dc(), cluster.follower());
    for value in ["1", "2", "3"] {
        cluster.tool(at, attribute_change(at, Some(value)));
    }
    cluster.run(100);
    // The daemon restarts and has not received the other nodes' attributes yet.
    cluster.attributes_to_lose = 2;
    cluster.start(at, false);
    cluster.view(&[dc, at], true);
    cluster.tool(at, attribute_change(at, Some("4")));
    cluster.run(100);
    let seen = |by: NodeId| attribute(&cluster, by, at, "fail-count-a#monitor_0");
    assert_eq!((seen(at).as_deref(), seen(dc).as_deref()), (Some("4"), Some("4")));
}

#[test]
fn a_node_with_a_failed_log_still_communicates_with_the_dc() {
    let mut cluster = Cluster::with(3, UNFENCED, &["a", "b", "c"]);
    let (dc, at) = (cluster.dc(), cluster.follower());
    cluster.input(at, Input::PersistFailed { seq: 1, error: "no space left".to_owned() });
    cluster.run(100);
    assert!(cluster.core(at).log_stopped().is_some());
    let id = cluster.change(at, &property("x"));
    cluster.run(500);
    assert_eq!(cluster.code(id), Some(ExitCode::Ok), "{:?}", cluster.replies.get(&id));
    // The node's replicated log has stopped, so a change based on its configuration version is
    // outdated for good.
    let version = cib::versions::Version::of(cluster.core(at).store().committed());
    let stale = Change {
        caller: Caller { user: "root".to_owned(), client: "story".to_owned(), groups: Vec::new() },
        action: "modify".to_owned(),
        xml: property("y"),
        base: format!("{}.{}", version.admin_epoch, version.epoch),
        ..Change::default()
    };
    let id = cluster.tool(at, ToolRequest::Change(stale));
    cluster.run(500);
    let reply = cluster.replies.get(&id).unwrap();
    assert!(reply.message.contains("run the command on another node"), "{reply:?}");
    let leave = cluster.act(at, Action::Leave { all: false });
    cluster.run(3_000);
    assert_eq!(cluster.code(leave), Some(ExitCode::Ok));
    assert!(cluster.host(at).left);
    let records = cluster.core(dc).store().records();
    assert!(!records[&at].may_run(), "{records:?}");
}

#[test]
fn a_node_of_a_pair_with_a_failed_log_leaves_so_that_its_peer_can_continue() {
    for dc_fails in [false, true] {
        let mut cluster = Cluster::with(2, UNFENCED, &["a", "b"]);
        let (sick, well) = match (cluster.dc(), cluster.follower()) {
            (dc, other) if dc_fails => (dc, other),
            (dc, other) => (other, dc),
        };
        cluster.input(sick, Input::PersistFailed { seq: 1, error: "no space left".to_owned() });
        cluster.run(60_000);
        assert!(cluster.host(sick).left, "it holds the other up (dc fails: {dc_fails})");
        cluster.kill_daemon(sick);
        cluster.view(&[well], true);
        cluster.run(5_000);
        for resource in ["a", "b"] {
            assert_eq!(cluster.active_nodes(resource), [well], "dc fails: {dc_fails}");
        }
        let id = cluster.change(well, &property("later"));
        cluster.run(100);
        assert_eq!(cluster.code(id), Some(ExitCode::Ok));
    }
}

#[test]
fn no_node_leaves_if_the_logs_of_all_nodes_have_failed() {
    let mut cluster = Cluster::with(2, UNFENCED, &["a", "b"]);
    let all: Vec<NodeId> = cluster.hosts.keys().copied().collect();
    for node in &all {
        cluster.input(*node, Input::PersistFailed { seq: 1, error: "no space left".to_owned() });
    }
    cluster.run(60_000);
    assert!(all.iter().all(|node| !cluster.hosts[node].left));
    for resource in ["a", "b"] {
        assert_eq!(cluster.active_nodes(resource).len(), 1);
    }
    // An operator stops one node. No DC can be elected, so the node must not wait for one.
    let leave = cluster.act(all[0], Action::Leave { all: false });
    cluster.run(60_000);
    assert_eq!(cluster.code(leave), Some(ExitCode::Ok));
    assert!(cluster.hosts[&all[0]].left);
    assert!(["a", "b"].iter().all(|resource| !cluster.active_nodes(resource).contains(&all[0])));
}

#[test]
fn a_node_with_a_failed_log_stops_its_resources_when_it_is_cut_off() {
    let mut cluster = Cluster::with(3, UNFENCED, &["a", "b", "c"]);
    let (first_dc, sick) = (cluster.dc(), cluster.follower());
    cluster.input(sick, Input::PersistFailed { seq: 1, error: "no space left".to_owned() });
    cluster.run(100);
    // Force a new DC election, so that the executor of `sick` follows a DC whose term its stopped
    // log has not seen.
    cluster.power_off(first_dc);
    let mut rest: Vec<NodeId> = cluster.hosts.keys().copied().collect();
    rest.retain(|id| *id != first_dc);
    cluster.start(first_dc, false);
    let all: Vec<NodeId> = cluster.hosts.keys().copied().collect();
    cluster.view(&all, true);
    cluster.run(5_000);
    let holds = |cluster: &Cluster| {
        ["a", "b", "c"].into_iter().filter(|r| cluster.active_nodes(r).contains(&sick)).count()
    };
    assert!(holds(&cluster) > 0, "it serves");
    cluster.view(&[sick], false);
    cluster.run(5_000);
    assert_eq!(holds(&cluster), 0, "it goes on serving while the others recover what it has");
}

#[test]
fn a_refresh_that_does_not_reach_a_node_is_not_reported_as_done() {
    let mut cluster = Cluster::with(3, UNFENCED, &["a"]);
    let dc = cluster.dc();
    let other = cluster.hosts.keys().copied().find(|id| *id != dc).unwrap();
    cluster.held.insert((dc, other));
    let refresh = cluster.act(dc, Action::Refresh(Target::default()));
    cluster.run(9_000);
    assert_eq!(cluster.code(refresh), None);
    cluster.run(1_500);
    assert_eq!(cluster.code(refresh), Some(ExitCode::Indeterminate));
}
