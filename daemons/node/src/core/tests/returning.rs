//! Tests of nodes that return during or after their fencing.

use crmd::core::entry::RecordState;
use model::{ExecutorCommand, ExitCode, NodeId};
use status::live::WayBack;
use status::problem::ProblemKind;
use stonithd::core::device::AgentTraits;

use crate::core::interface::Input;
use crate::core::message::{Action, FenceParams, PeerMessage};
use crate::core::testing::{Cluster, FENCED, UNFENCED};

fn nodes(count: u32) -> Vec<NodeId> {
    (1..=count).map(NodeId).collect()
}

fn without(all: &[NodeId], lost: NodeId) -> Vec<NodeId> {
    all.iter().copied().filter(|node| *node != lost).collect()
}

/// Returns the fence actions that targeted `node`. This excludes the unfencing of other nodes
/// before their first resource starts.
pub(super) fn actions_on(cluster: &Cluster, node: NodeId) -> Vec<&str> {
    let suffix = format!(" n{node}");
    cluster.fenced.iter().filter_map(|action| action.strip_suffix(&suffix)).collect()
}

/// Adds a constraint that places resource `a` on a node other than the DC, and returns that node.
fn prefer_follower(cluster: &mut Cluster) -> NodeId {
    let (dc, home) = (cluster.dc(), cluster.follower());
    let constraint = format!("<rsc_location id='l' rsc='a' node='n{home}' score='100'/>");
    cluster.change(
        dc,
        &format!("<configuration><constraints>{constraint}</constraints></configuration>"),
    );
    cluster.run(2_000);
    assert_eq!(cluster.active_nodes("a"), [home]);
    home
}

#[test]
fn a_node_that_reboots_while_its_device_is_slow_gets_no_resources_and_is_fenced_once() {
    for (count, is_hit) in [(2, true), (2, false), (3, true), (3, false)] {
        let mut cluster = Cluster::with(count, FENCED, &["a"]);
        let home = prefer_follower(&mut cluster);
        let (all, rest) = (nodes(count), without(&nodes(count), home));
        cluster.slow_agents = Some(Vec::new());
        cluster.power_off(home);
        cluster.view(&rest, true);
        cluster.run(1_000);
        cluster.start(home, false);
        cluster.view(&all, true);
        cluster.run(3_000);
        assert_eq!(cluster.host(home).executor.done, [""; 0], "{count} nodes");
        assert_eq!(
            cluster.active_nodes("a").len(),
            usize::from(count > 2),
            "the reboot is proof enough"
        );

        let [(node, run, _)] = cluster.slow_agents.take().unwrap()[..] else { panic!("one agent") };
        if is_hit {
            cluster.power_off(home);
        }
        cluster.input(node, Input::FenceAgentEnded { run, result: Ok("Success".to_owned()) });
        cluster.run(1_000);
        if is_hit {
            cluster.view(&rest, true);
            cluster.run(5_000);
            assert_eq!(cluster.active_nodes("a").len(), 1, "{count} nodes");
            cluster.start(home, false);
            cluster.view(&all, true);
        }
        cluster.run(10_000);
        assert_eq!(cluster.active_nodes("a"), [home], "{count} nodes, hit: {is_hit}");
        assert_eq!(cluster.fenced, [""; 0], "no further agent ran");
    }
}

/// Returns a pair, the node that runs resource `a` under a log that it could not store, and its peer.
fn with_unstored_log() -> (Cluster, NodeId, NodeId) {
    let mut cluster = Cluster::with(2, FENCED, &["a"]);
    let home = prefer_follower(&mut cluster);
    let (all, peer) = (nodes(2), cluster.dc());
    cluster.power_off(home);
    cluster.view(&[peer], true);
    cluster.run(5_000);
    cluster.host(home).disk_is_full = true;
    cluster.start(home, false);
    cluster.view(&all, true);
    cluster.run(1_000);
    // The new connection makes the DC join the executor at once.
    cluster.break_link(peer, home);
    cluster.run(10_000);
    assert_eq!(cluster.active_nodes("a"), [home]);

    cluster.host(home).executor.done.clear();
    cluster.host(home).disk_is_full = false;
    (cluster, home, peer)
}

#[test]
fn a_node_that_could_not_store_the_new_log_stops_its_resources_for_another_branch() {
    let (mut cluster, home, peer) = with_unstored_log();
    // The same pair continues with the same generation number, but after one more change.
    let mut other = Cluster::with(2, FENCED, &["a"]);
    prefer_follower(&mut other);
    let resource = "<primitive id='b' class='ocf' provider='sim' type='Thing'/>";
    other
        .change(peer, &format!("<configuration><resources>{resource}</resources></configuration>"));
    other.run(2_000);
    other.power_off(home);
    other.view(&[peer], true);
    other.run(5_000);
    let (followed, winner) = (&cluster.core(peer).consensus, &other.core(peer).consensus);
    assert_eq!(followed.generation(), winner.generation());
    assert_ne!(followed.lineage(), winner.lineage());

    cluster.power_off(peer);
    cluster.host(peer).disk = other.host(peer).disk.take();
    cluster.start(peer, false);
    cluster.start(home, false);
    cluster.view(&nodes(2), true);
    cluster.run(1_000);
    let done = &cluster.host(home).executor.done;
    assert!(done.iter().any(|one| one == "stop a"), "{done:?}");
}

#[test]
fn a_node_that_could_not_store_the_new_log_keeps_the_resources_that_it_got_since() {
    let (mut cluster, home, _) = with_unstored_log();
    cluster.start(home, false);
    cluster.view(&nodes(2), true);
    cluster.run(10_000);
    assert_eq!(cluster.host(home).archives.len(), 2, "each daemon has found the stale log");
    let done = &cluster.host(home).executor.done;
    assert!(!done.iter().any(|one| one == "stop a"), "{done:?}");
    assert_eq!(cluster.active_nodes("a"), [home]);
}

/// Returns a cluster with storage fencing, and the node that runs resource `a`.
pub(super) fn with_shared_disks(count: u32) -> (Cluster, NodeId) {
    let mut cluster = Cluster::with(count, FENCED, &["a"]);
    cluster.cuts_storage = true;
    let meta = "<meta_attributes id='m'><nvpair id='m-p' name='provides' value='unfencing'/></meta_attributes>";
    let limit = "<instance_attributes id='i'><nvpair id='i-l' name='pcmk_action_limit' value='-1'/></instance_attributes>";
    let device = format!(
        "<primitive id='device' class='stonith' type='fence_story'>{meta}{limit}</primitive>"
    );
    cluster.change(
        cluster.dc(),
        &format!("<configuration><resources>{device}</resources></configuration>"),
    );
    let home = prefer_follower(&mut cluster);
    cluster.fenced.clear();
    (cluster, home)
}

/// Stalls the node that runs resource `a` until it is fenced from its storage. Returns the cluster
/// and that node.
fn cut_off_while_paused(count: u32) -> (Cluster, NodeId) {
    let (mut cluster, home) = with_shared_disks(count);
    cluster.host(home).stalled = true;
    let rest = without(&nodes(count), home);
    cluster.view(&rest, true);
    cluster.run(5_000);
    assert_eq!((actions_on(&cluster, home), cluster.active_nodes("a").len()), (vec!["reboot"], 2));
    (cluster, home)
}

fn resume(cluster: &mut Cluster, node: NodeId, count: u32) {
    cluster.host(node).stalled = false;
    cluster.view(&nodes(count), true);
    for other in without(&nodes(count), node) {
        cluster.break_link(node, other);
        cluster.break_link(other, node);
    }
    cluster.run(5_000);
}

#[test]
fn a_node_that_was_cut_off_from_the_disks_is_unfenced_only_when_it_runs_nothing() {
    for (count, forgets) in [(2, false), (2, true), (3, false), (3, true)] {
        let (mut cluster, home) = cut_off_while_paused(count);
        if forgets {
            cluster.restart_executor(home);
        }
        cluster.host(home).executor.unstoppable.insert("a".into());
        resume(&mut cluster, home, count);
        let case = format!("{count} nodes, history lost: {forgets}");
        assert_eq!(actions_on(&cluster, home), ["reboot"], "{case}");
        let dc = cluster.dc();
        let waiting = cluster.waiting(dc).join("\n");
        assert!(
            waiting.contains(&format!("n{home} was fenced and has returned")),
            "{case}: {waiting}"
        );
        assert_eq!(unfence_by_hand(&mut cluster, home), Some(ExitCode::Error), "{case}");
    }
}

#[test]
fn a_node_that_was_cut_off_with_a_lockspace_is_unfenced_only_after_a_reboot() {
    use dlm::core::link::ToNode;
    use model::lockspace::{Action as LockspaceAction, Instance, Request};

    use crate::core::{DlmInput, Input};

    for count in [2, 3] {
        let (mut cluster, home) = with_shared_disks(count);
        let action = LockspaceAction::Join { address: std::net::Ipv4Addr::LOCALHOST.into() };
        let join = Request {
            lockspace: "data".to_owned(),
            instance: Instance(1),
            action,
            is_orderly: false,
        };
        cluster.input(home, Input::Dlm(DlmInput::Message(ToNode::Request(join))));
        cluster.run(100);
        cluster.host(home).stalled = true;
        cluster.view(&without(&nodes(count), home), true);
        cluster.run(5_000);
        resume(&mut cluster, home, count);
        let dc = cluster.dc();
        assert_eq!(cluster.core(dc).store().lockspaces().expelled().count(), 1);
        let waiting = cluster.waiting(dc).join("\n");
        assert!(waiting.contains(&format!("Reboot n{home} to bring it back")), "{waiting}");
        assert_eq!(actions_on(&cluster, home), ["reboot"], "{count} nodes");

        cluster.power_off(home);
        cluster.start(home, false);
        resume(&mut cluster, home, count);
        assert_eq!(actions_on(&cluster, home), ["reboot", "on"], "{count} nodes");
    }
}

#[test]
fn a_pair_continues_when_a_node_is_lost_again_before_it_is_unfenced() {
    let (mut cluster, home) = cut_off_while_paused(2);
    cluster.host(home).executor.unstoppable.insert("a".into());
    resume(&mut cluster, home, 2);
    let rest = without(&nodes(2), home);
    cluster.power_off(home);
    cluster.view(&rest, true);
    cluster.run(5_000);
    assert_eq!(actions_on(&cluster, home), ["reboot", "reboot"]);
    assert_eq!([cluster.dc()], rest[..]);
}

#[test]
fn a_pair_continues_when_a_node_that_returned_during_its_fencing_is_lost_again() {
    let (mut cluster, home) = with_shared_disks(2);
    let rest = without(&nodes(2), home);
    cluster.slow_agents = Some(Vec::new());
    cluster.host(home).executor.unstoppable.insert("a".into());
    cluster.host(home).stalled = true;
    cluster.view(&rest, true);
    cluster.run(1_000);
    resume(&mut cluster, home, 2);
    let [(node, run, _)] = cluster.slow_agents.take().unwrap()[..] else { panic!("one agent") };
    cluster.input(node, Input::FenceAgentEnded { run, result: Ok("Success".to_owned()) });
    cluster.run(5_000);
    cluster.power_off(home);
    cluster.view(&rest, true);
    cluster.run(5_000);
    assert_eq!([cluster.dc()], rest[..]);
}

#[test]
fn a_pair_continues_when_a_rebooted_node_is_lost_before_its_executor_has_joined() {
    let mut cluster = Cluster::with(2, FENCED, &["a"]);
    let home = cluster.follower();
    let rest = without(&nodes(2), home);
    cluster.power_off(home);
    cluster.view(&rest, true);
    cluster.run(5_000);
    cluster.start(home, false);
    cluster.host(home).executor_hangs = true;
    cluster.view(&nodes(2), true);
    cluster.run(3_000);
    assert_eq!(cluster.core(rest[0]).consensus().voters().len(), 2);
    cluster.power_off(home);
    cluster.view(&rest, true);
    cluster.run(5_000);
    assert_eq!(actions_on(&cluster, home), ["reboot", "off", "on"]);
    assert_eq!([cluster.dc()], rest[..]);
}

#[test]
fn a_node_that_was_cut_off_from_the_disks_serves_again_without_a_reboot() {
    for (count, forgets) in [(2, false), (2, true), (3, false), (3, true)] {
        let (mut cluster, home) = cut_off_while_paused(count);
        if forgets {
            cluster.restart_executor(home);
        }
        cluster.host(home).executor.done.clear();
        resume(&mut cluster, home, count);
        let case = format!("{count} nodes, history lost: {forgets}");
        assert_eq!(actions_on(&cluster, home), ["reboot", "on"], "{case}");
        assert_eq!(cluster.active_nodes("a"), [home], "{case}");
        let done = cluster.host(home).executor.done.iter();
        let changes: Vec<&String> =
            done.filter(|done| *done == "stop a" || *done == "start a").collect();
        assert_eq!(changes[..2], ["stop a", "start a"], "{case}");
    }
}

#[test]
fn a_node_that_returns_while_it_is_being_cut_off_from_the_disks_is_unfenced_before_it_serves() {
    for count in [2, 3] {
        let (mut cluster, home) = with_shared_disks(count);
        cluster.slow_agents = Some(Vec::new());
        cluster.host(home).stalled = true;
        cluster.view(&without(&nodes(count), home), true);
        cluster.run(1_000);
        resume(&mut cluster, home, count);
        let [(node, run, _)] = cluster.slow_agents.take().unwrap()[..] else { panic!("one agent") };
        cluster.input(node, Input::FenceAgentEnded { run, result: Ok("Success".to_owned()) });
        cluster.run(10_000);
        assert_eq!(actions_on(&cluster, home), ["on"], "{count} nodes");
        assert_eq!(cluster.active_nodes("a"), [home], "{count} nodes");
    }
}

#[test]
fn only_the_dc_can_have_a_node_stop_everything() {
    let mut cluster = Cluster::with(3, FENCED, &["a"]);
    let home = prefer_follower(&mut cluster);
    let from = without(&without(&nodes(3), home), cluster.dc())[0];
    let command = ExecutorCommand::GiveWay { keeps_authority: true, only: None };
    cluster.input(home, Input::Peer { from, message: PeerMessage::Command(command) });
    assert_eq!(cluster.active_nodes("a"), [home]);
}

/// Asserts that a refresh probes a node whose responses to `joins` requests are still on their way
/// after `late_ms`.
fn assert_refresh_probes(joins: usize, late_ms: u64) {
    let mut cluster = Cluster::with(3, FENCED, &["a"]);
    let (dc, node) = (cluster.dc(), cluster.follower());
    cluster.held.insert((node, dc));
    for _ in 0..joins {
        cluster.input(dc, Input::PeerUp(node));
    }
    cluster.deliver();
    cluster.run(late_ms);
    cluster.host(node).executor.done.clear();
    cluster.act(dc, Action::Refresh(Default::default()));
    cluster.held.clear();
    cluster.run(2_000);
    assert!(cluster.host(node).executor.done.iter().any(|one| one == "monitor a"));
}

#[test]
fn a_refresh_while_a_history_is_on_its_way_still_probes() {
    assert_refresh_probes(1, 0);
}

#[test]
fn a_refresh_waits_for_the_response_to_each_join() {
    assert_refresh_probes(2, 0);
}

#[test]
fn a_refresh_waits_for_the_history_of_a_member_that_is_overdue() {
    assert_refresh_probes(1, 1_000);
}

#[test]
fn the_dc_records_that_a_minority_has_cut_off_a_member() {
    let (mut cluster, home) = with_shared_disks(3);
    let (dc, majority) = (cluster.dc(), [cluster.dc(), home]);
    let alone = without(&without(&nodes(3), home), dc)[0];
    cluster.held.extend(majority.into_iter().flat_map(|node| [(node, alone), (alone, node)]));
    cluster.view(&[alone], false);
    let (target, action) = (format!("n{home}"), stonithd::core::Action::Off);
    let params = FenceParams { target, action, timeout_ms: 0, delay_ms: None, tolerance_ms: 0 };
    cluster.act(alone, Action::Fence(params));
    cluster.run(2_000);
    assert_eq!(actions_on(&cluster, home), ["off"]);
    cluster.host(home).executor.unstoppable.insert("a".into());
    resume(&mut cluster, alone, 3);
    assert_eq!(cluster.core(cluster.dc()).store().records()[&home].state, RecordState::Fenced);
    assert!(!actions_on(&cluster, home).contains(&"on"));
}

#[test]
fn a_node_that_was_cut_off_is_probed_for_what_may_have_migrated_there() {
    let (mut cluster, home) = with_shared_disks(3);
    let meta = "<meta_attributes id='v'><nvpair id='v-m' name='allow-migrate' value='true'/></meta_attributes>";
    let machine = format!(
        "<configuration><resources><primitive id='vm' class='ocf' provider='sim' type='Thing'>{meta}</primitive>\
         </resources><constraints><rsc_location id='k' rsc='vm' node='n{home}' score='-1'/></constraints></configuration>"
    );
    cluster.change(cluster.dc(), &machine);
    cluster.run(2_000);
    cluster.host(home).stalled = true;
    cluster.view(&without(&nodes(3), home), true);
    cluster.run(5_000);
    cluster.host(home).executor.active.insert("vm".into());
    resume(&mut cluster, home, 3);
    assert_eq!(actions_on(&cluster, home), ["reboot", "on"]);
    assert!(!cluster.active_nodes("vm").contains(&home));
}

#[test]
fn an_executor_forgets_the_term_of_another_log_once_the_dc_has_outlasted_it() {
    let mut cluster = Cluster::with(3, UNFENCED, &["a"]);
    let node = cluster.follower();
    let foreign = model::Authority { generation: model::Generation(9), ..Default::default() };
    cluster.host(node).executor.highest = foreign;
    cluster.input(node, Input::ExecutorUp);
    cluster.run(5_000);
    assert_eq!(cluster.host(node).executor.highest, foreign, "the DC may be a deposed one");
    cluster.run(15_000);
    assert_eq!(cluster.host(node).executor.highest.generation, model::Generation(1));
    assert_eq!(cluster.waiting(cluster.dc()), [""; 0]);
}

#[test]
fn nodes_that_may_be_given_up_cut_off_the_absent_node_again_before_a_returning_node_serves() {
    let (mut cluster, home) = with_shared_disks(3);
    let dc = cluster.dc();
    let absent = NodeId(6 - dc.0 - home.0);
    cluster.power_off(absent);
    cluster.view(&[dc, home], true);
    cluster.run(5_000);
    assert_eq!(actions_on(&cluster, absent), ["reboot"]);
    // The absent node may have cut off both others, and only this boot would be unfenced again.
    cluster.power_off(home);
    cluster.start(home, false);
    cluster.view(&[dc, home], true);
    cluster.run(1_000);
    assert_eq!(cluster.active_nodes("a"), []);
    cluster.run(6_000);
    assert_eq!(actions_on(&cluster, absent), ["reboot", "reboot"]);
    assert_eq!(cluster.active_nodes("a"), [home]);
}

/// Lets a node boot while another is absent, with agents that end only on request. Returns the
/// cluster, the booted node and the absent one.
fn boot_beside_an_absent_node() -> (Cluster, NodeId, NodeId) {
    let (mut cluster, home) = with_shared_disks(3);
    let dc = cluster.dc();
    let absent = NodeId(6 - dc.0 - home.0);
    cluster.power_off(absent);
    cluster.view(&[dc, home], true);
    cluster.run(5_000);
    cluster.fenced.clear();
    cluster.slow_agents = Some(Vec::new());
    cluster.power_off(home);
    cluster.start(home, false);
    cluster.view(&[dc, home], true);
    cluster.run(7_000);
    (cluster, home, absent)
}

/// Ends the running agents that perform `action`, and returns how many there were.
pub(super) fn end_agents(cluster: &mut Cluster, action: &str, result: Result<&str, &str>) -> usize {
    let running = cluster.slow_agents.as_mut().unwrap();
    let ended: Vec<_> = running.extract_if(.., |(.., call)| call.action == action).collect();
    for (node, run, _) in &ended {
        let result = result.map(str::to_owned).map_err(str::to_owned);
        cluster.input(*node, Input::FenceAgentEnded { run: *run, result });
    }
    ended.len()
}

#[test]
fn an_absent_node_is_cut_off_only_after_the_unfencing_of_a_returning_node() {
    let (mut cluster, home, _) = boot_beside_an_absent_node();
    assert_eq!(end_agents(&mut cluster, "reboot", Ok("Success")), 0);
    assert_eq!(end_agents(&mut cluster, "on", Ok("Success")), 1);
    cluster.run(1_000);
    assert_eq!(cluster.active_nodes("a"), []);
    assert_eq!(end_agents(&mut cluster, "reboot", Ok("Success")), 1);
    cluster.run(1_000);
    assert_eq!(cluster.active_nodes("a"), [home]);
}

#[test]
fn if_quorum_is_ignored_a_boot_voids_a_fencing_whose_agent_still_runs() {
    let mut cluster =
        Cluster::with(3, &[FENCED, &[("no-quorum-policy", "ignore")]].concat(), &["a"]);
    let (dc, booting) = (cluster.dc(), cluster.follower());
    cluster.slow_agents = Some(Vec::new());
    cluster.power_off(NodeId(6 - dc.0 - booting.0));
    cluster.view(&[dc, booting], true);
    cluster.run(1_000);
    assert!(cluster.slow_agents.iter().flatten().any(|(node, ..)| *node == dc));
    cluster.power_off(booting);
    cluster.start(booting, false);
    cluster.view(&[dc, booting], true);
    cluster.run(1_000);
    assert_eq!(end_agents(&mut cluster, "reboot", Ok("Success")), 1);
    cluster.run(25_000);
    assert_eq!(end_agents(&mut cluster, "reboot", Ok("Success")), 1, "it may have served since");
}

#[test]
fn an_unfencing_voids_the_fencings_that_began_before_its_end() {
    for fencing_ends_first in [true, false] {
        let (mut cluster, home, absent) = boot_beside_an_absent_node();
        let (mut fencings, mut unfencings) = (0, 0);
        // After the first failure, the fencing no longer waits for the unfencing.
        while !cluster.slow_agents.iter().flatten().any(|(.., call)| call.action == "reboot") {
            end_agents(&mut cluster, "on", Err("no route to the device"));
            cluster.run(2_000);
        }
        cluster.run(5_000);
        if fencing_ends_first {
            fencings += end_agents(&mut cluster, "reboot", Ok("Success"));
            cluster.run(1_000);
        }
        unfencings += end_agents(&mut cluster, "on", Ok("Success"));
        cluster.run(100);
        if !fencing_ends_first {
            fencings += end_agents(&mut cluster, "reboot", Ok("Success"));
        }
        cluster.run(7_000);
        assert_eq!((fencings, unfencings), (1, 1));
        assert_eq!(cluster.active_nodes("a"), [], "{absent} may have cut off {home} meanwhile");
        assert_eq!(end_agents(&mut cluster, "reboot", Ok("Success")), 1);
        cluster.run(1_000);
        assert_eq!(cluster.active_nodes("a"), [home]);
    }
}

#[test]
fn a_node_whose_fencing_was_voided_is_unfenced_when_it_returns() {
    let (mut cluster, home) = with_shared_disks(5);
    let rest = without(&nodes(5), home);
    let booting = without(&rest, cluster.dc())[0];
    cluster.slow_agents = Some(Vec::new());
    cluster.host(home).stalled = true;
    cluster.view(&rest, true);
    cluster.run(1_000);
    cluster.power_off(booting);
    cluster.start(booting, false);
    cluster.view(&rest, true);
    cluster.run(1_000);
    assert_eq!(end_agents(&mut cluster, "on", Ok("Success")), 1);
    cluster.run(100);
    assert_eq!(end_agents(&mut cluster, "reboot", Ok("Success")), 1);
    cluster.slow_agents = None;
    cluster.run(100);
    resume(&mut cluster, home, 5);
    assert_eq!(actions_on(&cluster, home), ["on"]);
}

/// Tells a node that the agent unfences only on its target, like `fence_scsi`.
fn describe_as_scsi(cluster: &mut Cluster, node: NodeId) {
    let traits = Ok(AgentTraits { on_target: true, ..AgentTraits::default() });
    cluster.input(node, Input::FenceAgentDescribed { agent: "fence_story".to_owned(), traits });
}

fn unfence_by_hand(cluster: &mut Cluster, node: NodeId) -> Option<ExitCode> {
    unfence_at(cluster, cluster.dc(), node)
}

pub(super) fn unfence_at(cluster: &mut Cluster, at: NodeId, node: NodeId) -> Option<ExitCode> {
    let (target, action) = (format!("n{node}"), stonithd::core::Action::On);
    let params = FenceParams { target, action, timeout_ms: 0, delay_ms: None, tolerance_ms: 0 };
    let request = cluster.act(at, Action::Fence(params));
    cluster.run(100);
    cluster.code(request)
}

#[test]
fn an_operator_cannot_unfence_a_node_that_has_not_returned() {
    let (mut cluster, home) = cut_off_while_paused(3);
    assert_eq!(unfence_by_hand(&mut cluster, home), Some(ExitCode::Error));
    assert_eq!(actions_on(&cluster, home), ["reboot"]);
    cluster.act(cluster.dc(), Action::ConfirmOff { target: format!("n{home}") });
    cluster.run(100);
    assert_eq!(unfence_by_hand(&mut cluster, home), Some(ExitCode::Ok));
    cluster.run(10_000);
    assert_eq!(actions_on(&cluster, home), ["reboot", "on"]);
}

#[test]
fn an_operator_cannot_unfence_a_serving_node_while_its_peer_may_serve() {
    let (mut cluster, home) = with_shared_disks(2);
    cluster.devices_work = false;
    cluster.host(cluster.dc()).stalled = true;
    cluster.view(&[home], true);
    cluster.run(1_000);
    assert_eq!(unfence_at(&mut cluster, home, home), Some(ExitCode::Error));
    assert_eq!(actions_on(&cluster, home), [""; 0]);
}

#[test]
fn a_node_whose_unfencing_ends_after_the_loss_of_its_peer_does_not_continue_alone() {
    let (mut cluster, peer) = with_shared_disks(2);
    let home = cluster.dc();
    describe_as_scsi(&mut cluster, home);
    describe_as_scsi(&mut cluster, peer);
    let has_met = |cluster: &Cluster| cluster.core(home).consensus().has_met(peer);
    assert!(has_met(&cluster));
    cluster.slow_agents = Some(Vec::new());
    assert_eq!(unfence_at(&mut cluster, home, home), None);
    assert!(!has_met(&cluster), "the unfencing is under way");

    // The peer may now cut this node off and continue. The unfencing would undo that fencing.
    cluster.host(peer).stalled = true;
    cluster.view(&[home], true);
    cluster.run(1_000);
    assert_eq!(end_agents(&mut cluster, "on", Ok("Success")), 1);
    cluster.slow_agents = None;
    cluster.run(20_000);
    assert!(!has_met(&cluster), "no handshake has followed the unfencing");
    assert_eq!(cluster.core(home).consensus().voters().len(), 2);
    assert_eq!(actions_on(&cluster, peer), [""; 0]);
}

#[test]
fn a_node_that_returns_is_unfenced_although_nothing_starts_there() {
    let (mut cluster, home) = with_shared_disks(3);
    let idle = NodeId(6 - cluster.dc().0 - home.0);
    cluster.host(idle).stalled = true;
    cluster.view(&without(&nodes(3), idle), true);
    cluster.run(5_000);
    resume(&mut cluster, idle, 3);
    assert_eq!(actions_on(&cluster, idle), ["reboot", "on"]);
}

#[test]
fn a_node_whose_device_refuses_it_is_unfenced_once_its_peer_is_confirmed_off() {
    let (mut cluster, home) = with_shared_disks(2);
    let survivor = cluster.dc();
    describe_as_scsi(&mut cluster, survivor);
    cluster.devices_work = false;
    cluster.power_off(home);
    cluster.view(&[survivor], true);
    cluster.run(20_000);
    assert_eq!(actions_on(&cluster, survivor), [""; 0]);
    cluster.devices_work = true;
    cluster.act(survivor, Action::ConfirmOff { target: format!("n{home}") });
    cluster.run(10_000);
    assert_eq!(actions_on(&cluster, survivor), ["on"]);
    assert_eq!(cluster.active_nodes("a"), [survivor]);
}

#[test]
fn a_serving_node_whose_device_refuses_it_warns_and_is_not_unfenced() {
    let (mut cluster, home) = with_shared_disks(2);
    let peer = cluster.dc();
    describe_as_scsi(&mut cluster, home);
    cluster.devices_work = false;
    cluster.power_off(peer);
    cluster.view(&[home], true);
    cluster.run(20_000);
    cluster.act(home, Action::ConfirmOff { target: format!("n{peer}") });
    cluster.run(5_000);
    assert!(cluster.problem_kinds(home).contains(&ProblemKind::FencingIncident));
    assert_eq!(unfence_at(&mut cluster, home, home), Some(ExitCode::Error));
    assert_eq!((cluster.active_nodes("a"), actions_on(&cluster, home)), (vec![home], vec![]));
}

#[test]
fn a_second_confirmation_counts_if_the_device_fails_after_the_unfencing_too() {
    let (mut cluster, home) = with_shared_disks(2);
    let survivor = cluster.dc();
    describe_as_scsi(&mut cluster, survivor);
    cluster.slow_agents = Some(Vec::new());
    cluster.power_off(home);
    cluster.view(&[survivor], true);
    let mut unfencings = 0;
    for _ in 0..3 {
        for _ in 0..20 {
            cluster.run(1_000);
            end_agents(&mut cluster, "reboot", Err("no such key"));
            end_agents(&mut cluster, "off", Err("no such key"));
            unfencings += end_agents(&mut cluster, "on", Ok("Success"));
        }
        cluster.act(survivor, Action::ConfirmOff { target: format!("n{home}") });
    }
    assert_eq!((unfencings, cluster.active_nodes("a")), (1, vec![survivor]));
}

#[test]
fn a_resource_does_not_stop_for_a_returning_node_while_an_absent_node_is_doubted() {
    let (mut cluster, home) = with_shared_disks(5);
    let dc = cluster.dc();
    let absent = without(&without(&nodes(5), home), dc)[0];
    let rest = without(&nodes(5), absent);
    [absent, home].into_iter().for_each(|node| cluster.power_off(node));
    cluster.view(&without(&rest, home), true);
    cluster.run(5_000);
    cluster.start(home, false);
    cluster.view(&rest, true);
    cluster.run(3_000);
    assert_eq!(cluster.active_nodes("a").len(), 1);
    cluster.run(4_000);
    assert_eq!(cluster.active_nodes("a"), [home]);
}

#[test]
fn the_members_of_a_cluster_with_shared_disks_become_active_together_after_a_boot() {
    let (mut cluster, _) = with_shared_disks(5);
    nodes(5).into_iter().for_each(|node| cluster.power_off(node));
    nodes(5).into_iter().for_each(|node| cluster.start(node, false));
    cluster.view(&nodes(5), true);
    cluster.run(1_500);
    let dc = cluster.core(cluster.dc());
    assert!(nodes(5).into_iter().all(|node| dc.is_active_member(node)));
}

#[test]
fn a_pair_with_shared_disks_reports_a_peer_that_booted_without_a_connection_and_recovers() {
    for is_repaired in [true, false] {
        let (mut cluster, home) = with_shared_disks(2);
        let peer = cluster.dc();
        let directions = [(peer, home), (home, peer)];
        cluster.power_off(home);
        cluster.held.extend(directions);
        cluster.start(home, false);
        for (from, to) in directions {
            cluster.input(from, Input::PeerDown(to));
        }
        cluster.view(&nodes(2), true);
        cluster.input(peer, Input::HostFacts(Box::default()));
        cluster.run(130_000);
        assert_eq!(actions_on(&cluster, home), [""; 0]);
        assert!(cluster.problem_kinds(peer).contains(&ProblemKind::TrafficBlocked));
        cluster.input(home, Input::HostFacts(Box::default()));
        let stop = Some(WayBack::SilentMember { node: format!("n{home}") });
        for node in [peer, home] {
            assert_eq!(cluster.core(node).advised_way_back(), stop, "on n{node}");
        }
        if is_repaired {
            cluster.held.clear();
            for (from, to) in directions {
                cluster.input(from, Input::PeerUp(to));
            }
        } else {
            cluster.power_off(home);
            cluster.view(&[peer], true);
        }
        cluster.run(30_000);
        assert_eq!(cluster.active_nodes("a"), [if is_repaired { home } else { peer }]);
        if !is_repaired {
            cluster.held.extend(directions);
            cluster.start(home, false);
            for (from, to) in directions {
                cluster.input(from, Input::PeerDown(to));
            }
            cluster.view(&nodes(2), true);
            cluster.run(30_000);
            cluster.input(peer, Input::HostFacts(Box::default()));
            assert_eq!(cluster.core(peer).advised_way_back(), None);
        }
    }
}

#[test]
fn the_dc_learns_what_a_member_has_stopped_while_only_that_member_lacked_quorum() {
    let mut cluster = Cluster::with(3, FENCED, &["a"]);
    let (dc, home) = (cluster.dc(), prefer_follower(&mut cluster));
    cluster.view(&[home], false);
    cluster.run(500);
    assert_eq!(cluster.active_nodes("a"), []);
    cluster.view(&nodes(3), true);
    cluster.run(2_000);
    assert_eq!((cluster.dc(), cluster.active_nodes("a")), (dc, vec![home]));
}
