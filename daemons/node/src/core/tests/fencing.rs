//! Scenario tests for fencing with several node daemons.

use crmd::core::attributes::SetAttribute;
use crmd::core::interface::Duty;
use membership::core::Warning;
use model::{ExitCode, Incarnation, NodeId};
use stonithd::core::{Message, Record, WatchdogGuarantee};

use crate::core::host_facts::HostFacts;
use crate::core::interface::Input;
use crate::core::message::{
    Action, Caller, FenceParams, Outcome, PeerMessage, Target, ToolRequest,
};
use crate::core::testing::{Cluster, FENCED, TOKEN_MS};

/// Powers off the node that runs `resource` and updates the view. Returns that node and the
/// remaining nodes.
fn power_off_active_node(
    cluster: &mut Cluster,
    resource: &str,
    nodes: u32,
) -> (NodeId, Vec<NodeId>) {
    let home = cluster.active_nodes(resource)[0];
    let rest: Vec<NodeId> = (1..=nodes).map(NodeId).filter(|node| *node != home).collect();
    cluster.power_off(home);
    cluster.view(&rest, true);
    (home, rest)
}

#[test]
fn resources_of_a_lost_node_start_elsewhere_after_fencing() {
    for nodes in [2, 3, 16] {
        let mut cluster = Cluster::with(nodes, FENCED, &["a"]);
        assert_eq!(cluster.fenced, [""; 0]);
        let (lost, rest) = power_off_active_node(&mut cluster, "a", nodes);
        cluster.run(1_000);
        assert_eq!(cluster.fenced, [format!("reboot n{lost}")], "{nodes} nodes");
        assert_eq!(cluster.active_nodes("a").len(), 1, "{nodes} nodes");
        assert!(rest.contains(&cluster.active_nodes("a")[0]));
        let consensus = cluster.core(rest[0]).consensus();
        assert_eq!(consensus.is_sole_voter(), nodes == 2);
        assert_eq!(cluster.core(rest[0]).is_safe_sole_voter(), nodes == 2);
        assert!(!consensus.is_unlicensed());
        // The fenced node returns and becomes a voter again.
        cluster.start(lost, false);
        cluster.view(&(1..=nodes).map(NodeId).collect::<Vec<_>>(), true);
        cluster.run(5_000);
        assert_eq!(cluster.core(rest[0]).consensus().voters().len(), nodes as usize);
        assert_eq!(cluster.fenced.len(), 1, "it is not fenced again: {:?}", cluster.fenced);
        assert_eq!(cluster.active_nodes("a").len(), 1);
    }
}

#[test]
fn a_survivor_acts_on_quorum_that_comes_or_goes_without_a_change_of_members() {
    let mut cluster = Cluster::with(2, FENCED, &["a"]);
    let home = cluster.active_nodes("a")[0];
    let lost = NodeId(3 - home.0);
    cluster.devices_work = false;
    cluster.power_off(lost);
    cluster.view(&[home], true);
    cluster.run(1_000);
    assert_eq!(cluster.active_nodes("a"), [home]);
    cluster.view(&[home], false);
    cluster.run(1_000);
    assert!(cluster.active_nodes("a").is_empty(), "it has no quorum");
    cluster.devices_work = true;
    cluster.view(&[home], true);
    cluster.run(20_000);
    assert!(cluster.core(home).is_safe_sole_voter());
    assert_eq!(cluster.active_nodes("a"), [home]);
}

#[test]
fn nothing_starts_elsewhere_while_a_fence_device_fails_and_it_is_tried_again() {
    for nodes in [2, 3] {
        let mut cluster = Cluster::with(nodes, FENCED, &["a"]);
        cluster.devices_work = false;
        let (lost, rest) = power_off_active_node(&mut cluster, "a", nodes);
        cluster.run(10_000);
        assert!(cluster.active_nodes("a").is_empty(), "{nodes} nodes");
        let tried = cluster.fenced.len();
        assert!((4..=12).contains(&tried), "{tried} times within ten seconds");
        let dc = cluster.dc();
        let waiting = cluster.waiting(dc).join("\n");
        assert!(waiting.contains("no route to the device"), "{waiting}");
        cluster.devices_work = true;
        cluster.run(20_000);
        assert_eq!(cluster.active_nodes("a").len(), 1, "{nodes} nodes");
        assert!(
            rest.contains(&cluster.active_nodes("a")[0]) && cluster.active_nodes("a") != [lost]
        );
    }
}

#[test]
fn an_operator_can_confirm_a_lost_node_as_off_but_not_a_member() {
    for nodes in [2, 3] {
        let mut cluster = Cluster::with(nodes, FENCED, &["a"]);
        cluster.devices_work = false;
        let home = cluster.active_nodes("a")[0];
        let other = NodeId(home.0 % nodes + 1);
        let confirm = || Action::ConfirmOff { target: format!("n{home}") };
        let refused = cluster.act(other, confirm());
        assert_eq!(cluster.code(refused), Some(ExitCode::Unsafe));
        power_off_active_node(&mut cluster, "a", nodes);
        cluster.run(2_000);
        assert!(cluster.active_nodes("a").is_empty());
        let confirmed = cluster.act(other, confirm());
        cluster.run(2_000);
        assert_eq!(cluster.code(confirmed), Some(ExitCode::Ok));
        assert_eq!(cluster.active_nodes("a").len(), 1, "{nodes} nodes");
    }
}

#[test]
fn a_confirmation_outlasts_a_crash_of_all_daemons_right_after_its_response() {
    for nodes in [2, 3] {
        let mut cluster = Cluster::with(nodes, FENCED, &["a"]);
        cluster.devices_work = false;
        let (home, rest) = power_off_active_node(&mut cluster, "a", nodes);
        cluster.run(2_000);
        let id = cluster.act(rest[0], Action::ConfirmOff { target: format!("n{home}") });
        while cluster.code(id).is_none() {
            if !cluster.deliver_one() {
                cluster.run(10);
            }
        }
        assert_eq!(cluster.replies[&id], Outcome::done());
        let record = &cluster.core(rest[0]).store().records()[&home];
        assert!(!record.may_run(), "{nodes} nodes");
        rest.iter().for_each(|node| cluster.kill_daemon(*node));
        rest.iter().for_each(|node| cluster.start(*node, false));
        cluster.view(&rest, true);
        cluster.run(30_000);
        assert_eq!(cluster.active_nodes("a").len(), 1, "{nodes} nodes");
    }
}

#[test]
fn a_confirmation_that_the_log_cannot_take_succeeds_with_a_warning() {
    for (nodes, quorate) in [(3, false), (4, true)] {
        let mut cluster = Cluster::with(nodes, FENCED, &[]);
        cluster.devices_work = false;
        let all: Vec<NodeId> = (1..=nodes).map(NodeId).collect();
        let (lost, rest) = all.split_at(2);
        lost.iter().for_each(|node| cluster.power_off(*node));
        cluster.view(rest, quorate);
        cluster.run(2_000);
        let id = cluster.act(rest[0], Action::ConfirmOff { target: "n1".to_owned() });
        cluster.run(if quorate { 6_000 } else { 100 });
        assert_eq!(cluster.code(id), Some(ExitCode::Ok), "{nodes} nodes");
        assert!(cluster.replies[&id].message.contains("cannot store yet that n1 is off"));
    }
}

#[test]
fn the_confirmation_of_a_stopped_node_warns_only_without_a_dc() {
    let mut cluster = Cluster::with(3, FENCED, &[]);
    let (dc, stopped) = (cluster.dc(), cluster.follower());
    cluster.act(stopped, Action::Leave { all: false });
    cluster.run(5_000);
    for warns in [false, true] {
        let id = cluster.act(dc, Action::ConfirmOff { target: format!("n{stopped}") });
        cluster.run(500);
        assert_eq!(cluster.code(id), Some(ExitCode::Ok));
        assert_eq!(cluster.replies[&id].message.is_empty(), !warns);
        cluster.view(&[dc], false);
    }
}

#[test]
fn an_operator_has_a_node_fenced_and_the_cluster_does_not_do_it_again() {
    let mut cluster = Cluster::with(3, FENCED, &["a"]);
    let home = cluster.active_nodes("a")[0];
    let params = FenceParams {
        target: format!("n{home}"),
        action: stonithd::core::Action::Reboot,
        timeout_ms: 0,
        delay_ms: Some(0),
        tolerance_ms: 0,
    };
    let asked = cluster.act(NodeId(home.0 % 3 + 1), Action::Fence(params));
    cluster.run(500);
    assert_eq!(cluster.code(asked), None, "it counts when the node has gone silent");
    let rest: Vec<NodeId> = (1..=3).map(NodeId).filter(|node| *node != home).collect();
    cluster.view(&rest, true);
    cluster.run(1_000);
    assert_eq!(cluster.code(asked), Some(ExitCode::Ok));
    assert_eq!(cluster.fenced, [format!("reboot n{home}")]);
    assert_eq!(cluster.active_nodes("a").len(), 1);
}

#[test]
fn the_survivor_of_a_pair_serves_when_the_other_one_was_fenced_as_a_member() {
    for home_decides in [true, false] {
        let mut cluster = Cluster::with(2, FENCED, &["a"]);
        let (home, dc) = (cluster.active_nodes("a")[0], cluster.dc());
        let lost = if home_decides { dc } else { NodeId(3 - dc.0) };
        let left = NodeId(3 - lost.0);
        let params = FenceParams {
            target: format!("n{lost}"),
            action: stonithd::core::Action::Reboot,
            timeout_ms: 0,
            delay_ms: Some(0),
            tolerance_ms: 0,
        };
        cluster.act(left, Action::Fence(params));
        cluster.run(500);
        assert_eq!(cluster.fenced, [format!("reboot n{lost}")]);
        cluster.power_off(lost);
        cluster.view(&[left], true);
        cluster.run(3_000);
        assert_eq!(cluster.active_nodes("a"), [left], "{lost} was fenced, {home} had it");
        assert_eq!(cluster.core(left).consensus().voters().len(), 1);
    }
}

/// Sets a node's `standby` attribute to `value`.
fn standby(cluster: &mut Cluster, node: NodeId, value: &str) {
    let (dc, id) = (cluster.dc(), format!("nodes-{node}"));
    cluster.change(
        dc,
        &format!(
            "<configuration><nodes><node id=\"{node}\" uname=\"n{node}\"><instance_attributes id=\"{id}\">\
             <nvpair id=\"{id}-standby\" name=\"standby\" value=\"{value}\"/></instance_attributes></node></nodes>\
             </configuration>"
        ),
    );
    cluster.run(500);
}

/// Makes `resource` fail to stop, which requires fencing its node. Returns that node.
fn fail_to_stop(cluster: &mut Cluster, resource: &str) -> NodeId {
    let home = cluster.active_nodes(resource)[0];
    cluster.host(home).executor.unstoppable.insert(resource.into());
    standby(cluster, home, "on");
    home
}

#[test]
fn a_node_whose_resource_was_repaired_is_not_fenced_later() {
    let mut cluster = Cluster::with(3, FENCED, &["a"]);
    let all = [1, 2, 3].map(NodeId);
    let first = fail_to_stop(&mut cluster, "a");
    let rest: Vec<NodeId> = all.into_iter().filter(|node| *node != first).collect();
    cluster.view(&rest, true);
    cluster.run(1_000);
    cluster.start(first, false);
    cluster.view(&all, true);
    cluster.run(2_000);
    standby(&mut cluster, first, "off");
    // Make the stop fail on a second node. That fencing is put on hold, and the operator repairs
    // the resource agent instead.
    let second = fail_to_stop(&mut cluster, "a");
    cluster.run(2_000);
    assert_eq!(cluster.fenced, [format!("reboot n{first}")]);
    let dc = cluster.dc();
    let waiting = cluster.waiting(dc).join("\n");
    assert!(waiting.contains("Find the cause, then run 'pcs stonith fence"), "{waiting}");
    cluster.host(second).executor.unstoppable.clear();
    let repaired = Target { resource: Some("a".into()), ..Target::default() };
    cluster.act(dc, Action::Cleanup(repaired));
    cluster.run(2_000);
    cluster.act(dc, Action::ForgetFencings { target: None });
    cluster.run(2_000);
    assert_eq!(cluster.fenced.len(), 1, "{:?}", cluster.fenced);
    assert!(cluster.active_nodes("a").len() == 1 && cluster.active_nodes("a") != [second]);
}

#[test]
fn a_node_confirmed_off_in_another_partition_still_needs_fencing_when_lost() {
    let mut cluster = Cluster::with(3, FENCED, &["a"]);
    cluster.devices_work = false;
    let all = [1, 2, 3].map(NodeId);
    let home = cluster.active_nodes("a")[0];
    let others: Vec<NodeId> = all.into_iter().filter(|node| *node != home).collect();
    let (majority, apart) = (others[0], others[1]);
    let links = [(apart, majority), (apart, home), (majority, apart), (home, apart)];
    cluster.held.extend(links);
    cluster.view(&[apart], false);
    cluster.view(&[home.min(majority), home.max(majority)], true);
    cluster.run(1_000);
    let confirmed = cluster.act(apart, Action::ConfirmOff { target: format!("n{home}") });
    assert_eq!(cluster.code(confirmed), Some(ExitCode::Ok));
    links.into_iter().for_each(|(from, to)| cluster.break_link(from, to));
    cluster.run(50);
    cluster.view(&all, true);
    cluster.run(1_000);
    assert_eq!(cluster.active_nodes("a"), [home]);
    // The resource's node now loses its network but keeps running.
    cluster.view(&others, true);
    cluster.run(3_000);
    assert_eq!(cluster.active_nodes("a"), [home]);
}

#[test]
fn resources_moved_from_a_storage_fenced_node_are_not_restarted() {
    let mut cluster = Cluster::with(3, FENCED, &["a"]);
    let dc = cluster.dc();
    let change = "<configuration><resources><primitive id=\"device\"><meta_attributes id=\"m\">\
                  <nvpair id=\"m-provides\" name=\"provides\" value=\"unfencing\"/></meta_attributes></primitive>\
                  </resources></configuration>";
    cluster.change(dc, change);
    cluster.run(2_000);
    cluster.cuts_storage = true;
    let first = fail_to_stop(&mut cluster, "a");
    cluster.run(2_000);
    let homes = cluster.active_nodes("a");
    let second = *homes.iter().find(|node| **node != first).unwrap();
    cluster.change(
        dc,
        "<configuration><tags><tag id=\"t\"><obj_ref id=\"a\"/></tag></tags></configuration>",
    );
    cluster.run(2_000);
    // The node that was fenced from its storage stays unusable after a restart of the DC or of its
    // own daemon.
    for restarted in [dc, first] {
        cluster.kill_daemon(restarted);
        cluster.start(restarted, false);
        cluster.view(&[1, 2, 3].map(NodeId), true);
        cluster.run(3_000);
        let waiting = cluster.waiting(cluster.dc()).join("\n");
        assert!(waiting.contains(&format!("Reboot n{first} to bring it back")), "{waiting}");
    }
    let done = &cluster.host(second).executor.done;
    assert!(!done.contains(&"stop a".to_owned()), "{done:?}");
}

fn recover(lost: &[&str]) -> Action {
    Action::Recover { lost: lost.iter().map(|name| (*name).to_owned()).collect() }
}

#[test]
fn going_alone_is_confirmed_to_the_operator_only_after_it_is_persisted() {
    for (nodes, action) in [(2, Action::Unblock), (3, recover(&["n2", "n3"]))] {
        let mut cluster = Cluster::with(nodes, FENCED, &["a"]);
        cluster.devices_work = false;
        let left = NodeId(1);
        for other in 2..=nodes {
            cluster.power_off(NodeId(other));
        }
        cluster.view(&[left], false);
        cluster.run(2_000);
        cluster.host(left).disk_is_full = true;
        let asked = cluster.act(left, action);
        cluster.run(2_000);
        let response = &cluster.replies[&asked];
        assert!(
            response.code == ExitCode::IoErr && response.message.contains("no space left"),
            "{response:?}"
        );
        assert!(!cluster.host(left).is_sole_voter, "{nodes} nodes");
    }
}

#[test]
fn a_node_confirmed_off_by_an_operator_is_not_awaited() {
    let mut cluster = Cluster::with(2, FENCED, &["a"]);
    cluster.devices_work = false;
    let left = NodeId(1);
    for node in [1, 2] {
        cluster.power_off(NodeId(node));
    }
    cluster.start(left, false);
    cluster.view(&[left], false);
    cluster.run(2_000);
    let asked = cluster.act(left, Action::Unblock);
    cluster.run(500);
    cluster.view(&[left], true);
    cluster.run(200);
    assert_eq!(cluster.code(asked), Some(ExitCode::Ok));
    cluster.run(2_000);
    assert_eq!(cluster.active_nodes("a"), [left], "long before dc-deadtime");
}

#[test]
fn recovery_on_an_outdated_survivor_names_the_newer_survivor() {
    let mut cluster = Cluster::with(4, FENCED, &["a"]);
    let [newer, older] = [1, 2].map(NodeId);
    // Keep the last configuration change from reaching the node `older`.
    let dc = cluster.dc();
    assert_eq!(dc, newer);
    cluster.held.insert((dc, older));
    let written = cluster.change(dc, "<tags><tag id=\"last\"><obj_ref id=\"a\"/></tag></tags>");
    cluster.run(50);
    assert_eq!(cluster.code(written), Some(ExitCode::Ok));
    for lost in [3, 4] {
        cluster.power_off(NodeId(lost));
    }
    cluster.break_link(dc, older);
    cluster.view(&[newer, older], false);
    cluster.run(2_000);
    let refused = cluster.act(older, recover(&["n3", "n4"]));
    cluster.run(500);
    let response = &cluster.replies[&refused];
    assert!(response.message.starts_with("n1 has newer changes than this node"), "{response:?}");
    let done = cluster.act(newer, recover(&["n3", "n4"]));
    cluster.run(500);
    cluster.view(&[newer, older], true);
    cluster.run(200);
    assert_eq!(cluster.code(done), Some(ExitCode::Ok));
    cluster.run(3_000);
    assert!(cluster.core(older).store().committed().find_id("last").is_some());
}

#[test]
fn the_last_of_three_nodes_continues_after_an_operator_recovery() {
    let mut cluster = Cluster::with(3, FENCED, &["a"]);
    let [left, other, third] = [1, 2, 3].map(NodeId);
    for node in [other, third] {
        cluster.power_off(node);
    }
    cluster.view(&[left], false);
    cluster.run(2_000);
    for (lost, code) in [
        (&["n2"][..], ExitCode::Usage),
        (&["n1", "n2", "n3"], ExitCode::Unsafe),
        (&["n2", "n3", "n4"], ExitCode::NoSuch),
    ] {
        let asked = cluster.act(left, recover(lost));
        assert_eq!(cluster.code(asked), Some(code), "{lost:?}: {:?}", cluster.replies[&asked]);
    }
    let asked = cluster.act(left, recover(&["n2", "n3"]));
    // The remaining node now has quorum, because the expected votes were reduced.
    cluster.view(&[left], true);
    cluster.run(2_000);
    assert_eq!(cluster.code(asked), Some(ExitCode::Ok));
    assert!(cluster.core(left).consensus().is_sole_voter());
    assert_eq!(cluster.active_nodes("a"), [left]);
    // A node that was wrongly declared lost rejoins as a new member.
    cluster.start(other, false);
    cluster.view(&[left, other], true);
    cluster.run(5_000);
    assert_eq!(cluster.core(other).consensus().voters().len(), 2);
    assert_eq!(cluster.active_nodes("a").len(), 1);
    let warnings = &cluster.host(other).warnings;
    assert!(!warnings.iter().any(|text| text.contains("/var/lib/pacemaker/cib")), "{warnings:?}");
}

#[test]
fn the_survivor_of_a_pair_does_not_rely_on_the_fencing_of_an_earlier_boot() {
    let mut cluster = Cluster::with(2, FENCED, &["a"]);
    let (dc, other) = (cluster.dc(), cluster.follower());
    let both = [NodeId(1), NodeId(2)];
    let params = FenceParams {
        target: format!("n{other}"),
        action: stonithd::core::Action::Reboot,
        timeout_ms: 0,
        delay_ms: Some(0),
        tolerance_ms: 0,
    };
    cluster.act(dc, Action::Fence(params));
    cluster.run(100);
    assert_eq!(cluster.fenced.len(), 1);
    // The fenced node returns immediately and is lost again before the replicated log records its
    // new boot.
    cluster.start(other, false);
    cluster.view(&both, true);
    while !cluster.core(other).consensus().has_met(dc) {
        assert!(cluster.deliver_one());
    }
    cluster.view(&[dc], true);
    cluster.run(2_000);
    let expected = ["reboot", "off", "on"].map(|action| format!("{action} n{other}"));
    assert_eq!(cluster.fenced, expected, "it could go on alone as well");
    assert!(cluster.core(dc).consensus().is_sole_voter());
}

#[test]
fn a_rebooted_peer_stays_out_of_the_log_while_an_inherited_agent_fences_its_earlier_boot() {
    let mut cluster = Cluster::with(2, FENCED, &["a"]);
    let (dc, other) = (cluster.dc(), cluster.follower());
    cluster.slow_agents = Some(Vec::new());
    cluster.power_off(other);
    cluster.view(&[dc], true);
    cluster.run(2_000);
    cluster.start(other, false);
    cluster.view(&[dc, other], true);
    cluster.run(500);
    let (_, run, call) = cluster.slow_agents.as_mut().unwrap().remove(0);
    cluster.start(dc, false);
    let origin = call.origin.unwrap();
    cluster.input(dc, Input::FenceAgentInherited { run, origin, timeout_ms: 60_000 });
    cluster.view(&[dc, other], true);
    cluster.run(2_000);
    // The agent's proof would not cover a boot that could continue alone.
    assert!(!cluster.core(other).consensus().has_met(dc));
    cluster.input(dc, Input::FenceAgentEnded { run, result: Ok("Success".to_owned()) });
    cluster.run(10_000);
    assert_eq!(cluster.active_nodes("a").len(), 1);
}

#[test]
fn a_survivor_that_may_not_go_on_alone_fences_nobody_and_takes_its_peer_back() {
    let mut cluster = Cluster::with(2, FENCED, &["a"]);
    let both = [NodeId(1), NodeId(2)];
    // The first node boots, and loses its peer before the two have exchanged any raft messages.
    cluster.power_off(NodeId(1));
    cluster.start(NodeId(1), false);
    cluster.power_off(NodeId(2));
    cluster.view(&[NodeId(1)], true);
    cluster.run(3_000);
    assert_eq!(cluster.fenced, [""; 0]);
    assert!(!cluster.core(NodeId(1)).consensus().is_sole_voter());
    cluster.start(NodeId(2), false);
    cluster.view(&both, true);
    cluster.run(5_000);
    assert_eq!(cluster.active_nodes("a").len(), 1);
}

/// Reports that a watchdog resets `node` if it is lost, and waits until the replicated log records
/// that.
fn register_watchdog(cluster: &mut Cluster, node: NodeId) {
    cluster.input(node, Input::Guarded { watchdog_ms: 5_000, ends_after_ms: 8_000 });
    cluster.run(500);
}

#[test]
fn the_cluster_is_not_idle_until_an_expected_watchdog_is_known() {
    for is_reported in [true, false] {
        let mut cluster = Cluster::with(2, FENCED, &[]);
        let dc = cluster.dc();
        cluster.input(dc, Input::WatchdogExpected);
        let wait = cluster.act(dc, Action::WaitIdle { timeout_ms: 60_000 });
        cluster.run(500);
        assert_eq!(cluster.code(wait), None);
        if is_reported {
            register_watchdog(&mut cluster, dc)
        } else {
            cluster.run(5_000)
        }
        assert_eq!(cluster.code(wait), Some(ExitCode::Ok));
    }
}

#[test]
fn the_log_records_a_watchdog_guarantee_from_an_earlier_version() {
    let mut cluster = Cluster::with(3, FENCED, &["a"]);
    let (dc, from) = (cluster.dc(), cluster.follower());
    let (boot, life) = (cluster.host(from).boot, Incarnation::default());
    let register_watchdog =
        WatchdogGuarantee { node: from, boot, life, watchdog_ms: 5_000, ends_after_ms: 8_000 };
    let message = PeerMessage::Fencer(Message::Guards(vec![register_watchdog]));
    cluster.input(dc, Input::Peer { from, message });
    cluster.run(500);
    assert!(is_recorded(&cluster, from));
}

fn is_recorded(cluster: &Cluster, node: NodeId) -> bool {
    let records = cluster.core(node).store().records();
    records[&node].watchdog.is_some()
}

#[test]
fn after_an_outage_of_all_nodes_a_missing_one_is_off_if_the_log_knows_its_watchdog() {
    for has_watchdog in [true, false] {
        let mut cluster = Cluster::with(3, FENCED, &["a"]);
        cluster.devices_work = false;
        let home = cluster.active_nodes("a")[0];
        if has_watchdog {
            register_watchdog(&mut cluster, home);
        }
        let all = [1, 2, 3].map(NodeId);
        all.iter().for_each(|node| cluster.power_off(*node));
        let rest: Vec<NodeId> = all.into_iter().filter(|node| *node != home).collect();
        rest.iter().for_each(|node| cluster.start(*node, false));
        cluster.view(&rest, true);
        cluster.run(5_000);
        assert!(cluster.active_nodes("a").is_empty(), "it has not had its time");
        cluster.run(60_000);
        assert_eq!(cluster.active_nodes("a").len(), usize::from(has_watchdog));
    }
}

#[test]
fn a_node_that_serves_without_its_former_watchdog_is_not_taken_for_off() {
    let mut cluster = Cluster::with(3, FENCED, &["a"]);
    cluster.devices_work = false;
    let home = cluster.active_nodes("a")[0];
    register_watchdog(&mut cluster, home);
    assert!(is_recorded(&cluster, home));
    cluster.kill_daemon(home);
    cluster.start(home, false);
    cluster.view(&[1, 2, 3].map(NodeId), true);
    cluster.run(3_000);
    assert!(!is_recorded(&cluster, home) && cluster.active_nodes("a") == [home]);
    power_off_active_node(&mut cluster, "a", 3);
    cluster.run(60_000);
    assert!(cluster.active_nodes("a").is_empty());
}

#[test]
fn half_of_four_nodes_continues_after_it_has_fenced_the_other_half() {
    for (lost, rest) in [([1, 2], [3, 4]), ([3, 4], [1, 2])] {
        let rest = rest.map(NodeId);
        let mut cluster = Cluster::with(4, FENCED, &["a", "b", "c", "d"]);
        lost.into_iter().for_each(|node| cluster.power_off(NodeId(node)));
        cluster.view(&rest, true);
        cluster.run(2_000);
        cluster.fenced.sort();
        assert_eq!(cluster.fenced, lost.map(|node| format!("reboot n{node}")));
        for node in rest {
            assert_eq!(cluster.core(node).consensus().voters(), rest.into());
        }
        for resource in ["a", "b", "c", "d"] {
            assert!(matches!(cluster.active_nodes(resource)[..], [node] if rest.contains(&node)));
        }
    }
}

#[test]
fn a_node_whose_proof_a_peer_has_voided_gets_two_tokens_to_join() {
    for joins in [true, false] {
        let (rest, back) = ([NodeId(1), NodeId(2)], NodeId(4));
        let mut cluster = Cluster::with(4, FENCED, &["a", "b", "c", "d"]);
        [NodeId(3), back].into_iter().for_each(|node| cluster.power_off(node));
        cluster.view(&rest, true);
        // Stop when both survivors have the proof, but no DC has recorded it.
        let deadline = cluster.now + 5_000;
        while rest.iter().any(|node| cluster.core(*node).fencing_proof(back).is_none()) {
            assert!(cluster.now < deadline, "n4 is not fenced");
            if !cluster.deliver_one() {
                cluster.held.extend([(rest[0], rest[1]), (rest[1], rest[0])]);
                cluster.run(10);
                cluster.held.clear();
            }
        }
        for node in rest {
            assert_ne!(cluster.core(node).duty(), Duty::Dc);
            let records = cluster.core(node).fencer().records().into_iter();
            let voided = records
                .filter(|one| one.request.target.node == Some(back))
                .map(|one| Record { lifted: true, ..one.clone() });
            let message = PeerMessage::Fencer(Message::Records(voided.collect()));
            cluster.input(node, Input::Peer { from: back, message });
            assert_eq!(cluster.core(node).fencing_proof(back), None);
        }
        let fencings =
            |cluster: &Cluster| cluster.fenced.iter().filter(|one| one.ends_with(" n4")).count();
        cluster.run(2 * TOKEN_MS - 200);
        assert_eq!(fencings(&cluster), 1, "{:?}", cluster.fenced);
        if joins {
            cluster.start(back, false);
            cluster.view(&[rest[0], rest[1], back], true);
        }
        cluster.run(10_000);
        assert_eq!(fencings(&cluster), if joins { 1 } else { 2 }, "{:?}", cluster.fenced);
        for resource in ["a", "b", "c", "d"] {
            assert_eq!(cluster.active_nodes(resource).len(), 1, "{resource}, joins: {joins}");
        }
    }
}

#[test]
fn the_fencing_of_a_half_does_not_let_one_survivor_continue_without_the_other() {
    let mut cluster = Cluster::with(4, FENCED, &["a"]);
    [3, 4].into_iter().for_each(|node| cluster.power_off(NodeId(node)));
    cluster.view(&[NodeId(1), NodeId(2)], true);
    cluster.run(2_000);
    assert_eq!(cluster.core(NodeId(1)).consensus().voters().len(), 2);
    cluster.devices_work = false;
    cluster.power_off(NodeId(2));
    cluster.view(&[NodeId(1)], true);
    cluster.run(2_000);
    assert!(!cluster.core(NodeId(1)).consensus().is_sole_voter());
}

#[test]
fn a_removed_node_whose_name_is_lost_is_not_fenced_under_its_id() {
    // The controller writes the ID as the name of a node that it knows no name for.
    for (name, expected) in [("n3", &["reboot n3"][..]), ("3", &[])] {
        let (lost, rest) = (NodeId(3), [NodeId(1), NodeId(2)]);
        let mut cluster = Cluster::with(3, FENCED, &["a", "b", "c"]);
        cluster.devices_work = false;
        for node in [rest[0], rest[1], lost] {
            let mut names = cluster.core(node).settings().nodelist.clone();
            names.insert(lost, name.into());
            cluster.input(node, Input::Nodelist(names.into()));
        }
        cluster.view(&[rest[0], rest[1], lost], true);
        cluster.run(1_000);
        cluster.power_off(lost);
        for node in rest {
            let mut names = cluster.core(node).settings().nodelist.clone();
            names.remove(&lost);
            cluster.input(node, Input::Nodelist(names.into()));
        }
        cluster.view(&rest, true);
        cluster.run(5_000);
        cluster.fenced.dedup();
        assert_eq!(cluster.fenced, expected);
        let waits = cluster.waiting(cluster.dc()).join("\n");
        assert_eq!(waits.contains("pcs stonith confirm 3"), name == "3", "{waits}");
    }
}

#[test]
fn a_node_that_only_the_configuration_names_is_not_fenced_but_confirmed_when_silent() {
    let (mut cluster, dc) = (Cluster::with(1, FENCED, &[]), NodeId(1));
    cluster.devices_work = false;
    cluster.change(
        dc,
        r#"<configuration><nodes><node id="2" uname="n2"/></nodes><resources>
        <primitive id="a" class="ocf" provider="sim" type="Thing"/></resources></configuration>"#,
    );
    cluster.run(30_000);
    assert_eq!(cluster.fenced, [""; 0]);
    let waiting = cluster.waiting(dc);
    assert!(waiting.iter().any(|text| text.contains("pcs stonith confirm n2")), "{waiting:?}");
    let heard = vec![Warning::NotInNodelist { node: NodeId(2) }];
    for (membership_warnings, code, active) in
        [(heard, ExitCode::Unsafe, vec![]), (vec![], ExitCode::Ok, vec![dc])]
    {
        let facts = HostFacts { membership_warnings, ..HostFacts::default() };
        cluster.input(dc, Input::HostFacts(Box::new(facts)));
        let id = cluster.act(dc, Action::ConfirmOff { target: "n2".to_owned() });
        cluster.run(2_000);
        assert_eq!(cluster.code(id), Some(code));
        assert_eq!(cluster.active_nodes("a"), active);
    }
}

#[test]
fn a_node_that_is_lost_after_it_has_asked_to_be_fenced_is_still_fenced() {
    // The scheduler would fence a node with an active resource in its history anyway.
    let (mut cluster, node) = (Cluster::with(3, FENCED, &[]), NodeId(3));
    cluster.devices_work = false;
    let (name, value) = (crmd::core::TERMINATE.to_owned(), Some("true".to_owned()));
    let request = SetAttribute { node, set: None, name, value, dampening_ms: None, private: false };
    let caller = Caller { user: "root".to_owned(), ..Caller::default() };
    cluster.tool(node, ToolRequest::Attributes { caller, changes: vec![request] });
    cluster.run(500);
    cluster.view(&[NodeId(1), NodeId(2)], true);
    cluster.run(5_000);
    cluster.devices_work = true;
    cluster.fenced.clear();
    cluster.run(20_000);
    assert_eq!(cluster.fenced, ["reboot n3"]);
}

#[test]
fn the_log_gets_the_watchdog_of_a_hung_node_that_may_have_served_without_it() {
    // Unlike `FENCED`, this spelling adds no device.
    let properties = [("stonith-enabled", "on"), ("no-quorum-policy", "ignore")];
    let (mut cluster, all) = (Cluster::with(3, &properties, &["a"]), [1, 2, 3].map(NodeId));
    all.iter().for_each(|node| cluster.power_off(*node));
    for node in all {
        cluster.start(node, false);
        cluster.host(node).executor_hangs = true;
    }
    cluster.view(&all, true);
    all.iter().for_each(|node| register_watchdog(&mut cluster, *node));
    cluster.run(90_000);
    let dc = cluster.dc();
    let boot = cluster.host(dc).boot;
    assert!(is_recorded(&cluster, dc) && cluster.core(dc).store().records()[&dc].boot == boot);
}
