//! Scenario tests for graceful shutdown.

use membership::core::log_claim::Share;
use model::{ExitCode, NodeId};

use super::cluster::{attribute, named_attribute_change};
use crate::core::Input;
use crate::core::message::{Action, Ask, PeerMessage};
use crate::core::testing::{Cluster, FENCED, TOKEN_MS, UNFENCED};

fn stopped(cluster: &Cluster, resource: &str) -> bool {
    cluster.active_nodes(resource).is_empty()
}

#[test]
fn a_node_can_leave_while_the_log_has_no_quorum() {
    let mut cluster = Cluster::with(2, FENCED, &["a"]);
    cluster.devices_work = false;
    let survivor = cluster.active_nodes("a")[0];
    let other = NodeId(3 - survivor.0);
    cluster.power_off(other);
    cluster.view(&[survivor], true);
    cluster.run(1_000);
    assert!(!cluster.core(survivor).leadership().acting, "nobody can write");
    let leave = cluster.act(survivor, Action::Leave { all: false });
    cluster.run(10_000);
    assert_eq!(cluster.code(leave), Some(ExitCode::Ok));
    assert!(cluster.host(survivor).left);
}

#[test]
fn a_node_that_was_started_alone_in_a_new_cluster_can_be_stopped() {
    let mut cluster = Cluster::switched_off(3);
    let alone = NodeId(1);
    cluster.start(alone, true);
    cluster.view(&[alone], false);
    cluster.run(1_000);
    let leave = cluster.act(alone, Action::Leave { all: false });
    cluster.run(5_000);
    assert_eq!(cluster.code(leave), Some(ExitCode::Ok));
    assert!(cluster.host(alone).left);
}

#[test]
fn a_node_that_began_leaving_alone_leaves_cleanly_once_a_dc_exists() {
    let mut cluster = Cluster::with(3, UNFENCED, &["a", "b", "c"]);
    let all: Vec<NodeId> = cluster.hosts.keys().copied().collect();
    let leaver = cluster.follower();
    // Make the other nodes temporarily unreachable from the node that is about to leave.
    cluster.view(&[leaver], true);
    for other in all.iter().filter(|id| **id != leaver) {
        cluster.view(&[*other], false);
    }
    // The executor is slow to stop the resources.
    cluster.host(leaver).executor.unresponsive = true;
    cluster.act(leaver, Action::Leave { all: false });
    cluster.run(4_000);
    assert_eq!(cluster.core(leaver).view().members.len(), 1);
    assert!(!cluster.host(leaver).left, "nobody knows what its executor still runss");
    cluster.host(leaver).executor.unresponsive = false;
    cluster.view(&all, true);
    cluster.run(10_000);
    assert!(cluster.host(leaver).left);
    let dc = all.iter().copied().find(|id| *id != leaver).unwrap();
    assert_eq!(cluster.active_nodes("a").len(), 1, "it moved");
    assert!(!cluster.active_nodes("a").contains(&leaver));
    let record = &cluster.core(dc).store().records()[&leaver];
    assert!(!record.may_run(), "the log knows that it left in order: {record:?}");
}

#[test]
fn a_node_daemon_that_starts_again_while_its_node_leaves_stays_also_under_another_dc() {
    let mut cluster = Cluster::with(3, UNFENCED, &["a", "b", "c"]);
    let all: Vec<NodeId> = cluster.hosts.keys().copied().collect();
    let (dc, leaver) = (cluster.dc(), cluster.follower());
    // Hold back the DC's messages, so that the leaving node never receives its permission to leave.
    cluster.held.insert((dc, leaver));
    cluster.act(leaver, Action::Leave { all: false });
    cluster.run(20);
    assert!(attribute(&cluster, dc, leaver, "shutdown").is_some());
    cluster.power_off(dc);
    cluster.start(leaver, false);
    let rest: Vec<NodeId> = all.iter().copied().filter(|id| *id != dc).collect();
    cluster.view(&rest, true);
    cluster.run(10_000);
    assert!(!cluster.host(leaver).left, "nobody asked its new life to leave");
    for at in &rest {
        assert_eq!(attribute(&cluster, *at, leaver, "shutdown"), None);
    }
    let record = &cluster.core(rest[0]).store().records()[&leaver];
    assert!(record.may_run(), "it serves again: {record:?}");
    let homes: Vec<NodeId> = ["a", "b", "c"].iter().flat_map(|r| cluster.active_nodes(r)).collect();
    assert_eq!(homes.len(), 3);
    assert!(homes.contains(&leaver), "{homes:?}");
}

#[test]
fn a_dc_leaves_only_once_a_returning_peer_can_continue_alone() {
    let mut cluster = Cluster::with(2, UNFENCED, &["a"]);
    let (stays, goes) = (cluster.follower(), cluster.dc());
    cluster.act(stays, Action::Leave { all: false });
    cluster.run(3_000);
    assert!(cluster.host(stays).left && cluster.core(goes).consensus().is_sole_voter());
    cluster.start(stays, false);
    // Bring the restarted node online, but keep it from replicating the log.
    cluster.held.insert((stays, goes));
    cluster.view(&[stays, goes], true);
    cluster.run(100);
    cluster.act(goes, Action::Leave { all: false });
    cluster.run(1_000);
    assert!(!cluster.host(goes).left, "nobody could go on");
    assert_eq!(cluster.active_nodes("a"), [goes]);
    cluster.held.clear();
    cluster.run(5_000);
    assert!(cluster.host(goes).left && cluster.host(goes).left_in_order);
    assert_eq!(cluster.active_nodes("a"), [stays]);
}

#[test]
fn the_node_that_stays_holds_the_tie_breaker_until_the_other_one_is_back() {
    for (goes, stays) in [(1, 2), (2, 1)].map(|(goes, stays)| (NodeId(goes), NodeId(stays))) {
        let mut cluster = Cluster::with(2, FENCED, &["a"]);
        let holders = |cluster: &mut Cluster| {
            [goes, stays].map(|node| {
                cluster.input(node, Input::SmallestQuorum(Some(1)));
                let claim = cluster.host(node).log_claim.as_ref();
                claim.is_some_and(|claim| claim.judge(&[node]).share == Share::Everything)
            })
        };
        assert_eq!(holders(&mut cluster), [false, false]);
        cluster.act(goes, Action::Leave { all: false });
        cluster.run(5_000);
        assert_eq!(holders(&mut cluster), [false, true]);
        cluster.kill_daemon(stays);
        for node in [goes, stays] {
            cluster.start(node, false);
            cluster.view(&[node], false);
        }
        cluster.run(1_000);
        assert_eq!(holders(&mut cluster), [false, true], "each has started alone");
        cluster.view(&[goes, stays], true);
        cluster.run(5_000);
        assert_eq!(holders(&mut cluster), [false, false]);
    }
}

#[test]
fn a_cluster_shutdown_does_not_wait_forever_for_a_node_that_was_not_asked() {
    let mut cluster = Cluster::with(3, UNFENCED, &["a"]);
    let all: Vec<NodeId> = cluster.hosts.keys().copied().collect();
    let forgotten = cluster.follower();
    let leaving: Vec<NodeId> = all.iter().copied().filter(|id| *id != forgotten).collect();
    for node in &leaving {
        cluster.act(*node, Action::Leave { all: true });
    }
    cluster.run(5_000);
    assert!(leaving.iter().all(|node| !cluster.hosts[node].left), "the last one may yet ask");
    cluster.run(20_000);
    for node in &leaving {
        assert!(cluster.hosts[node].left, "n{node} is still waiting");
    }
    assert!(!cluster.hosts[&forgotten].left);
    let records = cluster.core(forgotten).store().records();
    assert!(leaving.iter().all(|node| !records[node].may_run()), "{records:?}");
}

#[test]
fn a_cluster_shutdown_stops_all_nodes_and_keeps_the_voters() {
    let mut cluster = Cluster::with(3, UNFENCED, &["a", "b"]);
    let all: Vec<NodeId> = cluster.hosts.keys().copied().collect();
    for node in &all {
        cluster.act(*node, Action::Leave { all: true });
    }
    cluster.run(3_000);
    for node in &all {
        assert!(cluster.hosts[node].left);
        assert_eq!(cluster.left_with[node], 3);
    }
    assert!(stopped(&cluster, "a") && stopped(&cluster, "b"));
}

#[test]
fn a_pair_without_fencing_keeps_both_voters_if_the_dc_leaves_first() {
    let mut cluster = Cluster::with(2, UNFENCED, &["a"]);
    let (dc, other) = (cluster.dc(), cluster.follower());
    cluster.act(other, Action::Leave { all: true });
    cluster.run(1_000);
    cluster.power_off(dc);
    cluster.view(&[other], true);
    cluster.run(10_000);
    assert!(cluster.hosts[&other].left);
    assert_eq!(cluster.left_with[&other], 2);
}

#[test]
fn a_dc_whose_first_successor_cannot_lead_leaves_all_the_same() {
    let mut cluster = Cluster::with(3, UNFENCED, &["a"]);
    let dc = cluster.dc();
    let others: Vec<NodeId> = cluster.hosts.keys().copied().filter(|id| *id != dc).collect();
    // Stop the replicated log on the node to which the leaving DC would first try to transfer
    // leadership.
    let error = "no space left".to_owned();
    cluster.input(others[0], Input::PersistFailed { seq: 1, error });
    let leave = cluster.act(dc, Action::Leave { all: false });
    cluster.run(20_000);
    assert_eq!(cluster.code(leave), Some(ExitCode::Ok));
    assert!(cluster.host(dc).left);
}

#[test]
fn an_unstoppable_resource_delays_a_leave_until_shutdown_escalation() {
    let escalation = [UNFENCED, &[("shutdown-escalation", "60s")]].concat();
    let mut cluster = Cluster::with(3, &escalation, &["a", "b", "c"]);
    let all: Vec<NodeId> = cluster.hosts.keys().copied().collect();
    let stuck = cluster.follower();
    let resource =
        ["a", "b", "c"].into_iter().find(|id| cluster.active_nodes(id) == [stuck]).unwrap();
    cluster.host(stuck).executor.unstoppable.insert(resource.into());
    for node in &all {
        cluster.act(*node, Action::Leave { all: true });
    }
    cluster.run(30_000);
    assert!(all.iter().all(|node| !cluster.hosts[node].left), "they keep the quorum for it");
    let dc = cluster.dc();
    let output = cluster.waiting(dc).join("; ");
    let wanted = format!("n{stuck} cannot leave: {resource} could not be stopped there");
    assert!(output.starts_with(&wanted), "{output}");
    assert!(!output.contains("the record of"), "nothing is about to start: {output}");
    let records = cluster.core(dc).store().records();
    assert!(records[&stuck].may_run(), "nobody may say that it runs nothing: {records:?}");
    cluster.run(40_000);
    assert!(all.iter().all(|node| cluster.hosts[node].left), "they wait no longer than they may");
    assert_eq!(cluster.active_nodes(resource), [stuck]);
    for node in &all {
        let in_order = cluster.hosts[node].left_in_order;
        assert_eq!(in_order, *node != stuck, "n{node}: the others count on its watchdog otherwise");
    }
}

#[test]
fn a_node_record_of_an_earlier_version_leaves_nothing_running_and_is_written_unchanged() {
    use crmd::core::entry::{NodeRecord, RecordState};

    let record = NodeRecord::new(NodeId(2), model::BootId(7), RecordState::Clean);
    let boot = serde_json::to_string(&record.boot).unwrap();
    let earlier = format!(r#"{{"node":2,"boot":{boot},"state":"Clean","proof":""}}"#);
    assert_eq!(serde_json::from_str::<NodeRecord>(&earlier).unwrap(), record);
    assert_eq!(serde_json::to_string(&record).unwrap(), earlier);
}

#[test]
fn the_watchdog_stays_armed_when_a_node_without_quorum_leaves_a_resource_running() {
    for maintenance in ["true", "false"] {
        let mut cluster = Cluster::with(5, FENCED, &["a", "b"]);
        let minority = [cluster.active_nodes("a")[0], cluster.active_nodes("b")[0]];
        let property = format!(
            "<configuration><crm_config><cluster_property_set id='p'>\
             <nvpair id='m' name='maintenance-mode' value='{maintenance}'/>\
             </cluster_property_set></crm_config></configuration>"
        );
        let dc = cluster.dc();
        cluster.change(dc, &property);
        cluster.run(1_000);
        for node in (1..=5).map(NodeId).filter(|node| !minority.contains(node)) {
            cluster.power_off(node);
        }
        cluster.view(&minority, false);
        cluster.run(1_000);
        // The node with the higher ID leaves first, then the one that stands in for the DC in this
        // partition without quorum.
        for node in [minority[0].max(minority[1]), minority[0].min(minority[1])] {
            cluster.act(node, Action::Leave { all: false });
            cluster.run(10_000);
            assert!(cluster.host(node).left, "n{node}");
            assert_eq!(cluster.host(node).left_in_order, maintenance == "false", "n{node}");
        }
    }
}

#[test]
fn the_executor_stops_nothing_after_its_node_has_left_in_order() {
    let mut cluster = Cluster::with(3, UNFENCED, &["a"]);
    let node = NodeId(3);
    let limit = |cluster: &mut Cluster| {
        cluster.host(node).executor_policy.expect("a policy").stop_without_daemon_ms
    };
    assert!(limit(&mut cluster).is_some());
    cluster.act(node, Action::Leave { all: false });
    cluster.run(5_000);
    assert!(cluster.host(node).left_in_order);
    assert_eq!(limit(&mut cluster), None);
}

#[test]
fn a_node_that_leaves_without_a_dc_stops_its_resources_and_spares_its_peer_whatever_the_policy() {
    for policy in ["ignore", "suicide", "freeze"] {
        let mut cluster =
            Cluster::with(2, &[FENCED, &[("no-quorum-policy", policy)]].concat(), &["a"]);
        let home = cluster.active_nodes("a")[0];
        cluster.host(home).disk_is_full = true;
        cluster.change(cluster.dc(), r#"<crm_config><cluster_property_set id="x"/></crm_config>"#);
        cluster.devices_work = false;
        cluster.run(20_000);
        assert!(cluster.host(home).left && cluster.active_nodes("a").is_empty(), "{policy}");
        let peer = format!("reboot n{}", 3 - home.0);
        assert!(!cluster.fenced.contains(&peer), "{policy}: {:?}", cluster.fenced);
    }
}

#[test]
fn a_node_that_is_due_to_be_fenced_leaves_as_lost_in_maintenance() {
    // In a pair, the DC takes over anew between its decision and the release.
    for nodes in [2, 3] {
        leave_unclean_in_maintenance(Cluster::with(nodes, FENCED, &["a", "b", "c", "d"]));
    }
}

fn leave_unclean_in_maintenance(mut cluster: Cluster) {
    let (node, dc) = (cluster.follower(), cluster.dc());
    let here: Vec<&str> =
        ["a", "b", "c", "d"].into_iter().filter(|id| cluster.active_nodes(id) == [node]).collect();
    let maintenance = |value: &str| {
        format!(
            r#"<crm_config><cluster_property_set id="p">
               <nvpair id="m" name="maintenance-mode" value="{value}"/></cluster_property_set></crm_config>"#
        )
    };
    cluster.devices_work = false;
    cluster.host(node).executor.unstoppable.insert(here[0].into());
    cluster.act(node, Action::Leave { all: false });
    cluster.run(2_000);
    cluster.change(dc, &maintenance("true"));
    cluster.run(5_000);
    assert!(cluster.host(node).left && !cluster.host(node).left_in_order);
    cluster.devices_work = true;
    cluster.fenced.clear();
    cluster.change(dc, &maintenance("false"));
    cluster.run(30_000);
    assert_eq!(cluster.fenced, [format!("reboot n{node}")]);
}

#[test]
fn a_member_of_a_half_without_a_dc_leaves_as_lost_if_it_leaves_resources_running() {
    let mut cluster = Cluster::with(4, FENCED, &["a", "b", "c", "d"]);
    let maintenance = r#"<crm_config><cluster_property_set id="p">
        <nvpair id="m" name="maintenance-mode" value="true"/></cluster_property_set></crm_config>"#;
    cluster.change(cluster.dc(), maintenance);
    cluster.run(1_000);
    cluster.view(&[NodeId(1), NodeId(4)], true);
    cluster.run(1_000);
    cluster.act(NodeId(4), Action::Leave { all: false });
    cluster.run(10_000);
    assert!(cluster.host(NodeId(4)).left && !cluster.host(NodeId(4)).left_in_order);
}

#[test]
fn a_dc_that_has_not_tried_to_hand_over_does_not_release_itself() {
    let mut cluster = Cluster::with(2, FENCED, &["a"]);
    let (dc, other) = (cluster.dc(), cluster.follower());
    // The transfer waits for the other node, and the request stands from an earlier DC.
    cluster.held.insert((other, dc));
    cluster.act(dc, Action::Leave { all: false });
    let (now, mut out) = (cluster.clocks(), Vec::new());
    cluster.host(dc).core.as_mut().unwrap().handle_node_drained(now, dc, &mut out);
    assert!(!out.iter().any(|one| matches!(one, crate::core::Output::Leave { .. })));
    cluster.held.clear();
    cluster.run(5_000);
    assert!(cluster.host(dc).left_in_order && cluster.core(other).consensus().is_sole_voter());
}

#[test]
fn only_a_node_that_stays_active_in_the_log_keeps_the_mark_of_its_unfencing() {
    for has_quorum in [true, false] {
        let mut cluster = Cluster::with(3, UNFENCED, &["a"]);
        let node = cluster.follower();
        for name in ["#node-unfenced", "other"] {
            cluster.tool(node, named_attribute_change(node, name, Some("1")));
        }
        cluster.run(1_000);
        if !has_quorum {
            (1..=3).map(NodeId).filter(|one| *one != node).for_each(|one| cluster.power_off(one));
            cluster.view(&[node], false);
            cluster.run(1_000);
        }
        cluster.act(node, Action::Leave { all: false });
        cluster.run(5_000);
        let host = cluster.host(node);
        assert!(host.left && !host.attributes.contains("other"));
        assert_eq!(host.attributes.contains("#node-unfenced"), !has_quorum);
    }
}

#[test]
fn a_permission_to_leave_does_not_pass_to_the_next_daemon() {
    let mut cluster = Cluster::with(2, UNFENCED, &["a", "b"]);
    let (dc, leaver) = (cluster.dc(), cluster.follower());
    cluster.act(leaver, Action::Leave { all: false });
    let is_changing = |cluster: &Cluster| {
        cluster.core(dc).consensus().claim().is_some_and(|claim| !claim.changing.is_empty())
    };
    for _ in 0..100 {
        while !is_changing(&cluster) && cluster.deliver_one() {}
        cluster.now += 10;
        cluster.input(dc, crate::core::Input::Tick);
    }
    assert!(is_changing(&cluster));
    cluster.start(leaver, false);
    cluster.view(&[dc, leaver], true);
    cluster.run(5_000);
    cluster.act(leaver, Action::Leave { all: false });
    cluster.run(5_000);
    assert!(cluster.host(leaver).left_in_order, "{:?}", cluster.hosts[&leaver].warnings);
}

#[test]
fn two_leaving_nodes_do_not_pass_the_leadership_back_and_forth() {
    let mut cluster = Cluster::with(3, FENCED, &["a"]);
    let (dc, follower) = (cluster.dc(), cluster.follower());
    cluster.devices_work = false;
    cluster.power_off(NodeId(6 - dc.0 - follower.0));
    cluster.view(&[dc, follower], true);
    cluster.run(1_000);
    cluster.held.extend([(dc, follower), (follower, dc)]);
    for node in [dc, follower] {
        cluster.act(node, Action::Leave { all: false });
    }
    cluster.break_link(follower, dc);
    cluster.held.clear();
    let term = |cluster: &Cluster| {
        cluster
            .hosts
            .values()
            .filter_map(|host| Some(host.core.as_ref()?.leadership().term.0))
            .max()
    };
    let before = term(&cluster);
    let mut last = before;
    for _ in 0..100 {
        cluster.run(100);
        last = last.max(term(&cluster));
    }
    assert!(last <= before.map(|term| term + 3), "from {before:?} to {last:?}");
}

#[test]
fn a_node_that_has_left_resources_running_reads_no_mailbox() {
    let mut cluster = Cluster::with(2, FENCED, &["a", "b"]);
    let (dc, node) = (cluster.dc(), cluster.follower());
    let is_listed = |cluster: &Cluster| {
        cluster.core(dc).nodes_without_sbd().contains(&cluster.core(dc).name_of(node))
    };
    cluster.input(node, Input::Guarded { watchdog_ms: 0, ends_after_ms: u64::MAX });
    let maintenance = r#"<crm_config><cluster_property_set id="p">
        <nvpair id="m" name="maintenance-mode" value="true"/></cluster_property_set></crm_config>"#;
    cluster.change(dc, maintenance);
    cluster.run(1_000);
    assert!(!is_listed(&cluster));
    cluster.act(node, Action::Leave { all: false });
    cluster.run(10_000);
    cluster.view(&[dc], true);
    assert!(is_listed(&cluster));
}

#[test]
fn a_late_request_of_a_lost_daemon_does_not_drain_its_successor() {
    let mut cluster = Cluster::with(3, UNFENCED, &["a", "b", "c"]);
    let (dc, leaver) = (cluster.dc(), cluster.follower());
    let all: Vec<_> = cluster.hosts.keys().copied().collect();
    let rest: Vec<_> = all.iter().copied().filter(|node| *node != leaver).collect();
    cluster.power_off(leaver);
    cluster.view(&rest, true);
    cluster.run(2_000);
    let message = PeerMessage::Ask { id: 1, what: Ask::Act(Action::Leave { all: false }) };
    cluster.input(dc, Input::Peer { from: leaver, message });
    cluster.run(100);
    assert_eq!(attribute(&cluster, dc, leaver, crmd::core::SHUTDOWN), None);
}

/// A stall after which a DC must have its leadership confirmed, but has not lost it.
const STALL_MS: u64 = TOKEN_MS * 4 / 5;

#[test]
fn a_queued_permission_to_leave_ends_with_a_restart_of_the_daemon() {
    let mut cluster = Cluster::with(3, UNFENCED, &["a", "b", "c"]);
    let (dc, leaver) = (cluster.dc(), cluster.follower());
    let all: Vec<_> = cluster.hosts.keys().copied().collect();
    cluster.act(leaver, Action::Leave { all: false });
    let deadline = cluster.now + 1_000;
    while !cluster.core(dc).controller().is_becoming_clean(leaver) {
        if !cluster.deliver_one() {
            assert!(cluster.now < deadline, "the clean stop is not proposed");
            cluster.now += 10;
            cluster.input(dc, Input::Tick);
        }
    }
    // The acknowledgements of that record reach the DC only after a stall.
    cluster.held.extend(all.iter().map(|node| (*node, dc)));
    cluster.run(100);
    cluster.now += STALL_MS;
    cluster.held.clear();
    while cluster.core(dc).store().records()[&leaver].may_run() {
        assert!(cluster.deliver_one(), "the clean stop is not committed");
    }
    cluster.start(leaver, false);
    cluster.view(&all, true);
    // The controller gets the record and the restart at once, before its effects are processed.
    assert!(cluster.core(dc).is_dc_unconfirmed());
    cluster.run(5_000);
    assert_eq!(cluster.dc(), dc);
    assert!(!cluster.core(dc).leaving.is_released(leaver), "the new daemon has not asked");
    cluster.act(leaver, Action::Leave { all: false });
    cluster.run(5_000);
    assert!(cluster.host(leaver).left_in_order, "{:?}", cluster.hosts[&leaver].warnings);
}

#[test]
fn a_request_to_an_unconfirmed_dc_drains_only_the_daemon_that_repeats_it() {
    for restarts in [true, false] {
        let mut cluster = Cluster::with(3, UNFENCED, &["a", "b", "c"]);
        let (dc, leaver) = (cluster.dc(), cluster.follower());
        let all: Vec<_> = cluster.hosts.keys().copied().collect();
        cluster.now += STALL_MS;
        cluster.act(leaver, Action::Leave { all: false });
        while !cluster.in_flight(leaver, dc).is_empty() {
            assert!(cluster.deliver_one());
        }
        if restarts {
            cluster.start(leaver, false);
            cluster.view(&all, true);
        }
        assert!(cluster.core(dc).is_dc_unconfirmed());
        while cluster.core(dc).is_dc_unconfirmed() {
            assert!(cluster.deliver_one(), "the DC is not confirmed");
        }
        if restarts {
            // Check at once, because the new daemon would delete the attribute.
            assert_eq!(attribute(&cluster, dc, leaver, crmd::core::SHUTDOWN), None);
            assert!(!cluster.core(dc).leaving.has_request(leaver));
        }
        cluster.run(5_000);
        let host = cluster.host(leaver);
        assert_eq!((host.left, host.left_in_order), (!restarts, !restarts));
    }
}
