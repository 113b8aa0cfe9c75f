//! The return of a node whose log was given up or has diverged.

use membership::raft::last_promotion;
use model::{Authority, Generation, NodeId};
use sbd::core::ClusterState;
use status::live::WayBack;
use status::problem::ProblemKind;

use super::way_back::{DEADTIME_MS, ONE, TWO, given_up, pair, remove, start_alone};
use crate::core::Input;
use crate::core::host_facts::HostFacts;
use crate::core::message::{Action, Caller, Change, FenceParams, ToolRequest};
use crate::core::sbd_report::may_send;
use crate::core::testing::{Cluster, FENCED};
use crate::core::work::AT_ONCE_BYTES;

#[test]
fn a_node_that_has_served_in_an_unrecorded_boot_is_fenced_if_its_stop_fails() {
    let mut cluster = given_up(false);
    start_alone(&mut cluster, ONE, true);
    cluster.run(DEADTIME_MS);
    assert_eq!(cluster.active_nodes("a"), [ONE]);
    cluster.host(ONE).executor.unstoppable.insert("a".into());
    cluster.start(TWO, false);
    // The new boot of the first node is not in the log yet when the plan fences it.
    cluster.view(&[ONE, TWO], true);
    for _ in 0..200 {
        cluster.run(10);
        assert!(cluster.active_nodes("a").len() <= 1);
    }
}

#[test]
fn a_sole_voter_takes_its_executor_back_from_the_dc_of_a_diverged_log() {
    let mut cluster = pair();
    remove(&mut cluster, TWO, true);
    cluster.power_off(ONE);
    let foreign = Authority { generation: Generation(9), ..Authority::default() };
    cluster.host(ONE).executor.highest = foreign;
    start_alone(&mut cluster, ONE, true);
    cluster.run(2 * DEADTIME_MS);
    assert_eq!(cluster.active_nodes("a"), [ONE]);
}

#[test]
fn a_log_is_replaced_only_after_its_configuration_is_archived() {
    let mut cluster = given_up(false);
    cluster.devices_work = false;
    start_alone(&mut cluster, ONE, true);
    cluster.job_ms = 3_000;
    let large = "x".repeat(AT_ONCE_BYTES);
    cluster
        .change(ONE, &format!(r#"<crm_config><cluster_property_set id="{large}"/></crm_config>"#));
    cluster.view(&[ONE, TWO], true);
    cluster.run(1_000);
    let host = cluster.host(ONE);
    assert!(
        host.archives.is_empty() && host.disk.as_ref().is_some_and(|log| last_promotion(log) == 0)
    );
    cluster.run(10_000);
    assert_eq!(cluster.host(ONE).archives.len(), 1);
}

#[test]
fn a_node_without_a_log_follows_a_leader_that_had_none_when_they_met() {
    let all = [1, 2, 3, 4, 5].map(NodeId);
    let mut cluster = Cluster::with(5, FENCED, &["a"]);
    let dc = cluster.dc();
    let mut others = all.into_iter().filter(|node| *node != dc);
    let (successor, late) = (others.next().unwrap(), others.next().unwrap());
    for node in [successor, late] {
        cluster.power_off(node);
        cluster.host(node).disk = None;
        cluster.start(node, false);
    }
    cluster.held.insert((dc, late));
    cluster.view(&all, true);
    cluster.run(3_000);
    cluster.act(dc, Action::Leave { all: false });
    cluster.run(10_000);
    assert_eq!(cluster.dc(), successor);
    assert!(cluster.core(late).consensus().has_copy());
}

#[test]
fn a_sole_voter_admits_no_node_that_has_booted_during_its_fencing() {
    let mut cluster = pair();
    remove(&mut cluster, TWO, true);
    cluster.slow_agents = Some(Vec::new());
    let (target, action) = ("n2".to_owned(), stonithd::core::Action::Reboot);
    cluster.act(
        ONE,
        Action::Fence(FenceParams {
            target,
            action,
            delay_ms: None,
            timeout_ms: 0,
            tolerance_ms: 0,
        }),
    );
    cluster.run(500);
    cluster.start(TWO, false);
    cluster.view(&[ONE, TWO], true);
    cluster.run(3_000);
    // The late confirmation is for the earlier boot, so it could not keep a new voter from a licence.
    assert!(cluster.core(ONE).consensus().is_sole_voter());
    let (node, run, _) = cluster.slow_agents.take().unwrap()[0];
    cluster.input(node, Input::FenceAgentEnded { run, result: Ok("Success".to_owned()) });
    cluster.run(8_000);
    assert_eq!(cluster.core(ONE).consensus().voters().len(), 2);
}

#[test]
fn if_quorum_is_ignored_a_resource_does_not_stop_while_its_start_would_wait_for_a_doubted_node() {
    let all = [1, 2, 3, 4].map(NodeId);
    let mut cluster =
        Cluster::with(4, &[FENCED, &[("no-quorum-policy", "ignore")]].concat(), &["a"]);
    let prefers = "<rsc_location id='l' rsc='a' node='n3' score='100'/>";
    cluster.change(
        ONE,
        &format!("<configuration><constraints>{prefers}</constraints></configuration>"),
    );
    for present in [3, 2] {
        cluster.run(3_000);
        cluster.power_off(all[present]);
        cluster.view(&all[..present], true);
    }
    cluster.run(5_000);
    cluster.start(all[2], false);
    cluster.view(&all[..3], true);
    cluster.run(DEADTIME_MS / 2);
    assert_eq!(cluster.active_nodes("a").len(), 1);
    cluster.run(DEADTIME_MS);
    assert_eq!(cluster.active_nodes("a"), [all[2]]);
}

#[test]
fn a_follower_that_learns_that_it_was_given_up_advises_a_command() {
    let mut cluster = Cluster::with(3, FENCED, &["a"]);
    let (dc, follower) = (cluster.dc(), cluster.follower());
    let absent = NodeId(6 - dc.0 - follower.0);
    cluster.devices_work = false;
    cluster.power_off(absent);
    cluster.view(&[dc, follower], true);
    cluster.input(follower, Input::PromotedElsewhere { by: absent, promotion: 1 << 41 });
    cluster.run(5_000);
    assert!(cluster.core(follower).way_back().is_some());
}

#[test]
fn a_boot_that_coordinates_during_the_fencing_of_its_predecessor_is_fenced_too() {
    let properties = [FENCED, &[("no-quorum-policy", "ignore")]].concat();
    let mut cluster = Cluster::with(5, &properties, &["a"]);
    [1, 3, 4, 5].into_iter().for_each(|node| cluster.power_off(NodeId(node)));
    cluster.slow_agents = Some(Vec::new());
    cluster.view(&[TWO], false);
    cluster.run(1_000);
    cluster.start(ONE, false);
    cluster.view(&[ONE, TWO], false);
    cluster.view(&[TWO], false);
    assert_eq!(cluster.core(TWO).controller().boot_to_fence(ONE), cluster.hosts[&ONE].boot);
}

#[test]
fn without_a_device_a_booted_node_that_ignores_quorum_waits_for_the_operator() {
    let properties = [FENCED, &[("no-quorum-policy", "ignore")]].concat();
    let mut cluster = Cluster::with(2, &properties, &["a"]);
    remove(&mut cluster, TWO, true);
    let delete = Change {
        action: "delete".to_owned(),
        xml: "<primitive id='device'/>".to_owned(),
        caller: Caller { user: "root".to_owned(), ..Caller::default() },
        ..Change::default()
    };
    cluster.tool(ONE, ToolRequest::Change(delete));
    cluster.run(1_000);
    cluster.power_off(ONE);
    start_alone(&mut cluster, ONE, false);
    let core = cluster.core(ONE);
    assert!(core.fencer().devices().is_empty() && core.is_doubted(&core.store().records()[&TWO]));
}

/// Returns three nodes, of which the first was given up and is off. The second and third node
/// have continued in maintenance mode.
fn recovered_without_first() -> Cluster {
    let three = NodeId(3);
    let mut cluster = Cluster::with(3, FENCED, &["a"]);
    [ONE, TWO].into_iter().for_each(|node| cluster.power_off(node));
    cluster.view(&[three], false);
    cluster.act(three, Action::Recover { lost: vec!["n1".to_owned(), "n2".to_owned()] });
    cluster.run(500);
    cluster.view(&[three], true);
    cluster.run(2_000);
    cluster.start(TWO, false);
    cluster.view(&[TWO, three], true);
    let prefers = "<rsc_location id='l' rsc='a' node='n2' score='100'/>";
    let maintenance = "<nvpair id='m' name='maintenance-mode' value='true'/>";
    for xml in [
        format!("<constraints>{prefers}</constraints>"),
        format!(
            "<crm_config><cluster_property_set id='p'>{maintenance}</cluster_property_set></crm_config>"
        ),
    ] {
        cluster.change(three, &xml);
        cluster.run(3_000);
    }
    assert_eq!(cluster.active_nodes("a"), [TWO]);
    cluster
}

#[test]
fn the_member_with_the_newest_configuration_coordinates() {
    let mut cluster = recovered_without_first();
    cluster.power_off(NodeId(3));
    start_alone(&mut cluster, ONE, false);
    cluster.view(&[ONE, TWO], false);
    cluster.run(5_000);
    assert_eq!([ONE, TWO].map(|node| cluster.core(node).dc()), [Some(TWO); 2]);
    assert_eq!(cluster.active_nodes("a"), [TWO]);
}

#[test]
fn a_node_that_was_given_up_keeps_its_log_until_it_can_get_another() {
    let mut cluster = recovered_without_first();
    cluster.power_off(NodeId(3));
    cluster.start(ONE, false);
    cluster.view(&[ONE, TWO], false);
    cluster.run(2_000);
    assert!(cluster.core(ONE).consensus().has_copy());
    let elsewhere = WayBack::Elsewhere { node: "n2".to_owned() };
    assert_eq!(
        [ONE, TWO].map(|node| cluster.core(node).way_back()),
        [Some(elsewhere), Some(WayBack::Recover)]
    );
    cluster.act(TWO, Action::Recover { lost: vec!["n3".to_owned()] });
    cluster.run(500);
    cluster.view(&[ONE, TWO], true);
    cluster.run(3_000);
    assert!(cluster.core(ONE).store().committed().find_id("m").is_some());
}

#[test]
fn the_lowest_id_coordinates_if_its_messages_do_not_reach_the_newest_configuration() {
    let mut cluster = recovered_without_first();
    cluster.power_off(NodeId(3));
    start_alone(&mut cluster, ONE, false);
    cluster.held.extend([(ONE, TWO)]);
    cluster.view(&[ONE, TWO], false);
    cluster.run(15_000);
    assert_eq!([ONE, TWO].map(|node| cluster.core(node).dc()), [Some(ONE); 2]);
}

#[test]
fn a_node_without_quorum_stops_what_it_was_given_before_its_copy_of_the_log() {
    let mut cluster = Cluster::with(3, FENCED, &["a"]);
    let node = cluster.active_nodes("a")[0];
    cluster.host(node).disk = None;
    cluster.start(node, true);
    cluster.view(&[node], false);
    cluster.run(5_000);
    assert_eq!(cluster.active_nodes("a"), []);
}

#[test]
fn a_remote_node_is_doubted_if_a_missing_node_was_confirmed_off_before_there_was_a_dc() {
    let three = NodeId(3);
    let mut cluster = Cluster::with(3, FENCED, &[]);
    let meta = "<meta_attributes id='m'><nvpair id='r' name='target-role' value='Stopped'/></meta_attributes>";
    let far = format!(
        "<primitive id='far' class='ocf' provider='pacemaker' type='remote'>{meta}</primitive>"
    );
    cluster.change(ONE, &format!("<resources>{far}</resources>"));
    cluster.run(1_000);
    cluster.power_off(three);
    cluster.view(&[ONE, TWO], true);
    cluster.run(5_000);
    let far = cluster.core(ONE).controller().remote_id("far").unwrap();
    let may_run = |cluster: &Cluster| {
        cluster.core(ONE).store().records().get(&far).is_some_and(|record| record.may_run())
    };
    assert!(!may_run(&cluster));
    [ONE, TWO].into_iter().for_each(|node| cluster.power_off(node));
    start_alone(&mut cluster, ONE, false);
    cluster.act(ONE, Action::ConfirmOff { target: "n3".to_owned() });
    cluster.start(TWO, false);
    cluster.view(&[ONE, TWO], true);
    cluster.run(2_000);
    assert!(may_run(&cluster));
}

#[test]
fn a_restarted_daemon_remembers_a_boot_that_its_log_lacks() {
    let all = [1, 2, 3].map(NodeId);
    let properties = [FENCED, &[("no-quorum-policy", "ignore")]].concat();
    let mut cluster = Cluster::with(3, &properties, &["a"]);
    cluster.power_off(ONE);
    cluster.view(&all[1..], true);
    cluster.run(5_000);
    cluster.start(ONE, false);
    cluster.held.extend([(ONE, all[2]), (TWO, all[2]), (all[2], ONE), (all[2], TWO)]);
    cluster.view(&all, true);
    cluster.run(100);
    cluster.kill_daemon(all[2]);
    cluster.start(all[2], false);
    assert_eq!(cluster.core(all[2]).controller().boot_to_fence(ONE), cluster.hosts[&ONE].boot);
}

#[test]
fn a_peer_that_has_booted_without_bringing_a_dc_stays_off_until_the_survivor_serves() {
    let mut cluster = pair();
    cluster.power_off(TWO);
    cluster.start(TWO, false);
    cluster.held.extend([(ONE, TWO), (TWO, ONE)]);
    cluster.view(&[ONE, TWO], true);
    cluster.run(3_000);
    cluster.kill_daemon(TWO);
    cluster.slow_agents = Some(Vec::new());
    cluster.view(&[ONE], true);
    let mut actions = Vec::new();
    for _ in 0..100 {
        cluster.run(100);
        for (node, run, call) in cluster.slow_agents.replace(Vec::new()).unwrap() {
            actions.push((call.action, cluster.core(ONE).consensus().is_sole_voter()));
            cluster.input(node, Input::FenceAgentEnded { run, result: Ok("Success".to_owned()) });
        }
    }
    assert_eq!(actions, [("off".to_owned(), false), ("on".to_owned(), true)]);
    assert_eq!(cluster.active_nodes("a"), [ONE]);
}

#[test]
fn a_dc_does_not_end_the_doubt_about_itself_before_its_executor_has_reported() {
    let mut cluster = given_up(false);
    cluster.held.extend([(ONE, TWO), (TWO, ONE)]);
    start_alone(&mut cluster, ONE, true);
    cluster.run(DEADTIME_MS);
    cluster.host(ONE).executor_ignores_commands = true;
    cluster.held.clear();
    cluster.start(TWO, false);
    cluster.view(&[ONE, TWO], true);
    cluster.run(3_000);
    cluster.kill_daemon(ONE);
    cluster.start(ONE, false);
    cluster.view(&[ONE, TWO], true);
    cluster.act(TWO, Action::Leave { all: false });
    cluster.run(DEADTIME_MS);
    assert_eq!(cluster.dc(), ONE);
    cluster.start(TWO, false);
    cluster.view(&[ONE, TWO], true);
    cluster.run(5_000);
    assert_eq!(cluster.active_nodes("a"), [ONE]);
}

/// Returns a pair whose second node has just booted, and cannot reach the first one.
fn booted_apart(policy: &str, deadtime: &str) -> Cluster {
    let properties = [FENCED, &[("no-quorum-policy", policy), ("dc-deadtime", deadtime)]].concat();
    let mut cluster = Cluster::with(2, &properties, &["a"]);
    remove(&mut cluster, TWO, false);
    cluster.held.extend([(ONE, TWO), (TWO, ONE)]);
    let starts_alone = policy == "stop";
    start_alone(&mut cluster, TWO, starts_alone);
    cluster.input(TWO, Input::StartsAlone(starts_alone));
    cluster
}

#[test]
fn a_short_deadtime_does_not_end_before_the_first_report_of_service() {
    for policy in ["stop", "ignore"] {
        let mut cluster = booted_apart(policy, "1s");
        cluster.run(3_000);
        cluster.input(TWO, Input::InService(ONE));
        cluster.run(10_000);
        assert_eq!(cluster.fenced, [""; 0], "{policy}");
        cluster.run(DEADTIME_MS);
        assert_eq!(cluster.active_nodes("a"), [TWO], "{policy}");
    }
}

#[test]
fn a_booted_node_fences_nobody_while_the_cluster_is_in_service_on_its_peer() {
    for (policy, leaves) in [("stop", false), ("stop", true), ("ignore", false), ("ignore", true)] {
        let mut cluster = booted_apart(policy, "20s");
        for _ in 0..10 {
            cluster.input(TWO, Input::InService(ONE));
            cluster.run(5_000);
        }
        assert_eq!((cluster.fenced.len(), cluster.active_nodes("a")), (0, vec![ONE]), "{policy}");
        assert!(cluster.problem_kinds(TWO).contains(&ProblemKind::CannotContinueAlone));
        if leaves {
            cluster.act(TWO, Action::Leave { all: false });
            cluster.run(8_000);
            assert!(cluster.host(TWO).left_in_order && cluster.fenced.is_empty(), "{policy}");
        } else {
            cluster.run(2 * DEADTIME_MS);
            assert_eq!(cluster.active_nodes("a"), [TWO], "{policy}: the report must expire");
        }
    }
}

#[test]
fn a_report_of_service_does_not_expire_while_the_booted_node_is_paused() {
    let mut cluster = booted_apart("stop", "20s");
    cluster.input(TWO, Input::InService(ONE));
    cluster.now += DEADTIME_MS;
    cluster.run(10_000);
    assert_eq!(cluster.fenced, [""; 0]);
    cluster.run(DEADTIME_MS);
    assert_eq!(cluster.active_nodes("a"), [TWO]);
}

#[test]
fn a_held_coordinator_does_not_block_the_stop_of_a_member() {
    for has_booted in [true, false] {
        let properties = [FENCED, &[("no-quorum-policy", "ignore")]].concat();
        let mut cluster = Cluster::with(5, &properties, &["a", "b", "c", "d", "e"]);
        let serving = NodeId(3);
        cluster.devices_work = false;
        for node in [ONE, TWO].into_iter().filter(|node| *node == ONE || has_booted) {
            cluster.power_off(node);
            cluster.start(node, false);
        }
        for (near, far) in
            [ONE, TWO].into_iter().flat_map(|one| [3, 4, 5].map(|id| (one, NodeId(id))))
        {
            cluster.held.extend([(near, far), (far, near)]);
        }
        cluster.view(&[ONE, TWO], false);
        cluster.run(500);
        cluster.input(ONE, Input::InService(serving));
        cluster.run(4_000);
        // A member that has been active needs a coordinator for its resources.
        assert_eq!(cluster.core(ONE).serving_node(), has_booted.then_some(serving));
        if has_booted {
            cluster.act(TWO, Action::Leave { all: false });
            cluster.run(8_000);
            assert!(cluster.host(TWO).left_in_order);
        }
    }
}

#[test]
fn a_node_serves_without_quorum_only_after_its_wait_and_then_waits_for_nobody() {
    let mut cluster = booted_apart("ignore", "20s");
    cluster.input(TWO, Input::InService(ONE));
    cluster.run(5_000);
    assert_eq!(cluster.core(TWO).serving_node(), Some(ONE));
    assert!(!cluster.core(TWO).serves_without_quorum());
    cluster.run(3 * DEADTIME_MS);
    assert_eq!(cluster.active_nodes("a"), [TWO]);
    cluster.input(TWO, Input::InService(ONE));
    assert!(cluster.core(TWO).serves_without_quorum());
    assert_eq!(cluster.core(TWO).serving_node(), None);
}

const BOOTED: [NodeId; 3] = [NodeId(3), NodeId(4), NodeId(5)];

/// Returns five nodes, of which a majority has booted and doubts the first two.
fn booted_without_two() -> Cluster {
    let mut cluster = Cluster::with(5, FENCED, &["a"]);
    (1..=5).for_each(|node| cluster.power_off(NodeId(node)));
    start_majority(&mut cluster);
    cluster
}

fn start_majority(cluster: &mut Cluster) {
    cluster.slow_agents = Some(Vec::new());
    BOOTED.into_iter().for_each(|node| cluster.start(node, false));
    cluster.view(&BOOTED, true);
    cluster.run(3_000);
}

/// Runs the cluster with a device that fails for `unreachable`, and returns its successful calls.
fn run_device(cluster: &mut Cluster, ms: u64, unreachable: Option<NodeId>) -> Vec<String> {
    let mut calls = Vec::new();
    for _ in 0..ms / 100 {
        cluster.run(100);
        assert!(cluster.active_nodes("a").len() <= 1, "after {calls:?}");
        for (node, run, call) in cluster.slow_agents.replace(Vec::new()).unwrap() {
            let (_, name) = call.parameters.iter().find(|(key, _)| key == "nodename").unwrap();
            let target = NodeId(name[1..].parse().unwrap());
            let result = if unreachable == Some(target) {
                Err("no route to the device".to_owned())
            } else {
                if call.action != "on" {
                    cluster.power_off(target);
                }
                calls.push(format!("{} {name}", call.action));
                Ok("Success".to_owned())
            };
            cluster.input(node, Input::FenceAgentEnded { run, result });
        }
    }
    calls
}

#[test]
fn a_doubted_node_is_fenced_again_if_another_one_may_have_switched_it_on() {
    for restarts_daemons in [false, true] {
        let mut cluster = booted_without_two();
        assert_eq!(run_device(&mut cluster, 30_000, Some(TWO)), ["off n1"]);
        if restarts_daemons {
            start_majority(&mut cluster);
            run_device(&mut cluster, 30_000, Some(TWO));
        }
        assert_eq!(cluster.active_nodes("a"), []);
        // The second node serves behind a cut. It has rebooted the first one, which has joined it.
        cluster.host(ONE).executor.active.insert("a".into());
        let mut calls = run_device(&mut cluster, 70_000, None);
        let mut later = calls.split_off(calls.len().min(2));
        later.sort();
        later.dedup();
        assert_eq!(calls, ["off n2", "off n1"]);
        assert_eq!(later, ["on n1", "on n2"]);
        assert!(BOOTED.contains(&cluster.active_nodes("a")[0]));
        assert!(cluster.core(BOOTED[0]).store().records().values().all(|one| !one.doubted));
    }
}

#[test]
fn the_repetition_leaves_a_node_off_that_the_operator_has_switched_off() {
    let mut cluster = booted_without_two();
    assert_eq!(run_device(&mut cluster, 30_000, Some(TWO)), ["off n1"]);
    let (target, action) = ("n1".to_owned(), stonithd::core::Action::Off);
    let params = FenceParams { target, action, delay_ms: None, timeout_ms: 0, tolerance_ms: 0 };
    cluster.act(BOOTED[0], Action::Fence(params));
    assert_eq!(run_device(&mut cluster, 5_000, Some(TWO)), ["off n1"]);
    assert_eq!(run_device(&mut cluster, 70_000, None), ["off n2", "off n1", "on n2"]);
    assert_eq!(cluster.active_nodes("a").len(), 1);
}

#[test]
fn a_doubted_node_that_the_operator_has_confirmed_off_is_not_fenced_after_another_one() {
    let mut cluster = booted_without_two();
    cluster.act(BOOTED[0], Action::ConfirmOff { target: "n1".to_owned() });
    assert_eq!(run_device(&mut cluster, 30_000, None), ["reboot n2"]);
    assert_eq!(cluster.active_nodes("a").len(), 1);
}

#[test]
fn with_only_watchdogs_booted_nodes_let_a_missing_one_report_before_they_elect_a_dc() {
    let three = NodeId(3);
    for has_continued in [true, false] {
        let mut cluster = booted_with_watchdogs();
        cluster.run(4_000);
        for node in [ONE, TWO] {
            let core = cluster.core(node);
            assert_eq!((core.questioned_nodes(), core.dc()), (vec![three], None));
            let may_feed = |is_armed| may_send(&ClusterState::Healthy, core, || is_armed);
            assert!(may_feed(true) && !may_feed(false));
            if has_continued {
                cluster.input(node, Input::PromotedElsewhere { by: three, promotion: 9 });
            }
        }
        cluster.run(1_500);
        [ONE, TWO].into_iter().for_each(|node| cluster.input(node, guarded()));
        cluster.run(60_000);
        assert_eq!(cluster.active_nodes("a").is_empty(), has_continued);
        assert_eq!(cluster.core(ONE).questioned_nodes().is_empty(), !has_continued);
        assert_eq!(cluster.core(ONE).postpones_watchdog(), has_continued);
    }
}

/// Returns three nodes with only watchdogs, of which the first two have just booted.
fn booted_with_watchdogs() -> Cluster {
    // Unlike `FENCED`, this spelling adds no device.
    let (mut cluster, all) = (Cluster::with(3, &[("stonith-enabled", "on")], &["a"]), [1, 2, 3]);
    all.into_iter().for_each(|node| cluster.input(NodeId(node), guarded()));
    cluster.run(3_000);
    all.into_iter().for_each(|node| cluster.power_off(NodeId(node)));
    [ONE, TWO].into_iter().for_each(|node| cluster.start(node, false));
    cluster.view(&[ONE, TWO], true);
    cluster
}

fn guarded() -> Input {
    Input::Guarded { watchdog_ms: 5_000, ends_after_ms: 8_000 }
}

fn hear_other_keys(cluster: &mut Cluster, nodes: &[NodeId]) {
    let facts = HostFacts { other_keys: nodes.iter().copied().collect(), ..HostFacts::default() };
    for node in [ONE, TWO] {
        cluster.input(node, Input::HostFacts(Box::new(facts.clone())));
    }
}

#[test]
fn booted_nodes_wait_for_a_node_with_another_key_until_it_reports_or_falls_silent() {
    for has_reported in [true, false] {
        let (mut cluster, three) = (booted_with_watchdogs(), NodeId(3));
        hear_other_keys(&mut cluster, &[three]);
        cluster.run(120_000);
        let core = cluster.core(ONE);
        assert!(core.dc().is_none() && core.postpones_watchdog() && core.is_rival(three));
        let (_, text) = core.log_obstacle(false).unwrap();
        assert!(text.contains("n3, which has another cluster key"), "{text}");
        let report = |cluster: &mut Cluster, input: fn(NodeId) -> Input, seconds| {
            for _ in 0..seconds {
                [ONE, TWO].into_iter().for_each(|node| cluster.input(node, input(three)));
                cluster.run(1_000);
            }
            cluster.core(ONE).postpones_watchdog()
        };
        // Its daemon restarts, and then only its pcsd is reached.
        assert!(report(&mut cluster, Input::NotServing, 10));
        if has_reported {
            assert!(report(&mut cluster, Input::InService, 1));
            assert!(report(&mut cluster, Input::NotServing, 13));
            assert!(!report(&mut cluster, Input::NotServing, 3));
        } else {
            hear_other_keys(&mut cluster, &[]);
            assert!(report(&mut cluster, Input::InService, 30));
            cluster.run(15_000);
        }
        [ONE, TWO].into_iter().for_each(|node| cluster.input(node, guarded()));
        cluster.run(60_000);
        assert_eq!(cluster.active_nodes("a").len(), 1);
        assert_eq!(cluster.core(ONE).is_rival(three), has_reported, "serving nodes keep asking");
    }
}

#[test]
fn a_node_still_asks_after_the_report_to_another_member_has_cost_it_the_quorum() {
    let (mut cluster, three) = (Cluster::with(3, FENCED, &["a"]), NodeId(3));
    [ONE, TWO, three].into_iter().for_each(|node| cluster.power_off(node));
    [ONE, TWO].into_iter().for_each(|node| cluster.start(node, false));
    cluster.view(&[ONE, TWO], false);
    cluster.run(1_000);
    assert_eq!(cluster.core(TWO).questioned_nodes(), []);
    cluster.input(ONE, Input::PromotedElsewhere { by: three, promotion: 9 });
    cluster.run(1_000);
    assert_eq!(cluster.core(TWO).questioned_nodes(), [three]);
}

#[test]
fn a_booted_node_does_not_postpone_its_watchdog_while_another_one_leads() {
    let properties = [("stonith-enabled", "on"), ("no-quorum-policy", "ignore")];
    let (mut cluster, three) = (Cluster::with(3, &properties, &[]), NodeId(3));
    for node in [ONE, TWO, three] {
        cluster.input(node, Input::Guarded { watchdog_ms: 5_000, ends_after_ms: 8_000 });
    }
    cluster.run(3_000);
    cluster.act(three, Action::Leave { all: false });
    cluster.run(3_000);
    cluster.act(TWO, Action::Leave { all: false });
    cluster.run(3_000);
    cluster.power_off(TWO);
    cluster.start(TWO, false);
    cluster.view(&[ONE, TWO], true);
    cluster.run(1_500);
    assert_eq!(cluster.core(TWO).questioned_nodes(), [three]);
    assert!(!cluster.core(TWO).postpones_watchdog());
}
