//! Tests of changes that occur while an operation runs, with the real scheduler.

use std::sync::Arc;

use model::{Generation, NodeId, Term};

use super::remote_cluster::{Cluster, FAR, GUEST, WEB, meta_attributes, primitive};
use crate::core::attributes::Changed;
use crate::core::interface::{Cleanup, Duty, Effect, Event};
use crate::core::waiting::Waiting;

const HOMES: &[(&str, &str)] = &[("a", "ser1"), ("b", "ser1"), ("c", "ser1")];
const ORDER: &str = "<rsc_order id='ab' first='a' then='b'/>";
const SERIAL: &str = "<rsc_order id='ab' first='a' then='b' kind='Serialize' symmetrical='false'/>";

/// Configures the resources `a`, `b` and `c` on ser1, of which those in `enabled` may run.
fn enable(cluster: &mut Cluster, enabled: &str) -> String {
    let role = |id| if enabled.contains(id) { "Started" } else { "Stopped" };
    let all = ["a", "b", "c"].map(|id| primitive(id, &[("target-role", role(id))]));
    cluster.configure(&[&all.concat()], HOMES);
    cluster.next_calls()
}

fn cluster(constraints: &str, enabled: &str, slow: &'static str) -> Cluster {
    let mut cluster = Cluster::empty();
    constraints.clone_into(&mut cluster.constraints);
    enable(&mut cluster, enabled);
    cluster.slow.push(slow);
    cluster
}

fn replan(cluster: &mut Cluster) -> String {
    cluster.world.handle(Event::Replan { reason: "a test".to_owned() });
    cluster.next_calls()
}

fn set_score(cluster: &mut Cluster, node: u32, score: &str) -> String {
    let (name, value) = ("master-a".to_owned(), Some(score.to_owned()));
    cluster.world.handle(Event::Attribute(Changed { node: NodeId(node), set: None, name, value }));
    cluster.next_calls()
}

pub(super) fn ticket(granted: bool) -> Event {
    let text = format!("<tickets><ticket_state id='t' granted='{granted}'/></tickets>");
    Event::Tickets(Some(Arc::new(cib::parse(&text).unwrap())))
}

fn clone_of_a(meta: &[(&str, &str)]) -> String {
    format!("<clone id='k'>{}{}</clone>", meta_attributes("k", meta), primitive("a", &[]))
}

#[test]
fn only_related_resources_wait_and_the_status_names_the_operation() {
    for has_new_dc in [false, true] {
        let mut cluster = cluster(SERIAL, "", "start b");
        assert_eq!(enable(&mut cluster, "b"), "start b on ser1");
        if has_new_dc {
            cluster.replace_dc();
        }
        assert_eq!(enable(&mut cluster, "abc"), "start c on ser1");
        let waits = cluster.world.controller.waiting(cluster.world.clock());
        assert!(
            matches!(&waits[..], [Waiting::Operation { resource, limit_ms: Some(20_000), waiting, .. }]
                if resource.as_str() == "b" && *waiting == ["a".into()]),
            "{waits:?}"
        );
        assert_eq!(cluster.release(), "start a on ser1");
        assert!(cluster.world.controller.is_idle());
    }
}

#[test]
fn a_dependent_does_not_start_while_its_base_stops() {
    let mut cluster = cluster(ORDER, "ab", "stop a");
    assert_eq!(enable(&mut cluster, ""), "stop b on ser1, stop a on ser1");
    assert_eq!(enable(&mut cluster, "ab"), "");
    assert_eq!(cluster.release(), "start a on ser1, start b on ser1");
}

#[test]
fn a_relation_of_the_former_configuration_counts() {
    let mut cluster = cluster(ORDER, "ab", "stop b");
    assert_eq!(enable(&mut cluster, ""), "stop b on ser1");
    cluster.constraints.clear();
    cluster.configure(&[], &[]);
    assert_eq!([cluster.next_calls(), replan(&mut cluster)], ["", ""]);
    assert_eq!(cluster.release(), "stop a on ser1");
}

#[test]
fn a_recovery_is_not_repeated_by_a_new_plan() {
    let mut cluster = cluster("", "a", "start a");
    cluster.world.handle(Event::Fail { node: NodeId(1), resource: "a".into() });
    cluster.clock_error_ms = 2_000;
    assert_eq!(cluster.next_calls(), "stop a on ser1, start a on ser1");
    assert_eq!([replan(&mut cluster), cluster.release()], ["", ""]);
}

#[test]
fn a_promotion_waits_for_the_start_of_a_better_instance() {
    let mut cluster = Cluster::empty();
    cluster.slow.push("start a on ser1");
    cluster.configure(&[&clone_of_a(&[("promotable", "true")])], &[]);
    cluster.next_calls();
    assert_eq!([set_score(&mut cluster, 2, "5"), set_score(&mut cluster, 1, "1000")], ["", ""]);
    assert_eq!(cluster.release(), "promote a on ser1");
}

#[test]
fn a_pending_start_does_not_count_for_clone_min() {
    let mut cluster = Cluster::empty();
    cluster.slow.push("start a");
    cluster.constraints = ORDER.replace("'a'", "'k'");
    cluster
        .configure(&[&clone_of_a(&[("clone-min", "2")]), &primitive("b", &[])], &[("b", "ser1")]);
    cluster.next_calls();
    assert_eq!([replan(&mut cluster), cluster.release()], ["", "start b on ser1"]);
}

#[test]
fn a_stopped_instance_gets_no_notification() {
    let mut cluster = Cluster::new(&[&clone_of_a(&[("notify", "true")])], &[]);
    cluster.slow.push("stop a");
    cluster.configure(&[&clone_of_a(&[("notify", "true"), ("target-role", "Stopped")])], &[]);
    assert!(cluster.next_calls().contains("stop a"));
    assert_eq!([replan(&mut cluster), cluster.release()], ["", ""]);
}

#[test]
fn a_queued_stop_is_withdrawn_and_the_monitor_runs_again() {
    for maintenance in ["true", "false"] {
        let mut cluster = cluster("", "a", "nothing");
        cluster.queued.push("stop a");
        assert_eq!(enable(&mut cluster, ""), "stop a on ser1");
        cluster.properties = vec![("maintenance-mode", maintenance)];
        cluster.configure(&[&primitive("a", &[])], HOMES);
        cluster.run(1_000);
        assert_eq!(cluster.sent_like("monitor a").is_empty(), maintenance == "true");
        assert_eq!(cluster.release(), "");
        assert_eq!(cluster.world.entry("a_last_0").unwrap().get("operation"), Some("start"));
        assert!(cluster.world.entry("a_stop_0").is_none());
    }
}

#[test]
fn a_resource_with_infinite_priority_obeys_an_abort() {
    let resource = primitive("a", &[("priority", "INFINITY")]);
    let mut cluster = Cluster::new(&[&resource], &[("a", "ser1")]);
    cluster.slow.push("stop a");
    for (home, expected) in [("ser2", "stop a on ser1"), ("ser3", "")] {
        cluster.configure(&[&resource], &[("a", home)]);
        assert_eq!(cluster.next_calls(), expected);
    }
    assert_eq!(cluster.release(), "start a on ser3");
}

#[test]
fn a_continuation_withdraws_nothing() {
    let mut cluster = cluster(ORDER, "", "start a");
    cluster.queued.push("start c");
    assert_eq!(enable(&mut cluster, "a"), "start a on ser1");
    assert_eq!(enable(&mut cluster, "abc"), "start c on ser1");
    cluster.slow.clear();
    assert_eq!(cluster.next_calls(), "start b on ser1");
    let plans = cluster.world.plan_requests.len();
    assert_eq!(cluster.release(), "");
    assert_eq!(cluster.world.plan_requests.len(), plans, "the second plan has completed `c`");
}

#[test]
fn batch_limit_counts_the_operations_of_all_plans_but_delays_no_fencing() {
    let mut cluster = cluster("", "", "start b");
    cluster.properties = vec![("batch-limit", "1")];
    assert_eq!(enable(&mut cluster, "b"), "start b on ser1");
    assert_eq!(enable(&mut cluster, "ab"), "");
    cluster.lose("ser3");
    cluster.run(100);
    assert!(cluster.wants_fencing("ser3"));
    cluster.confirm_off("ser3");
    assert_eq!(cluster.release(), "start a on ser1");
}

#[test]
fn cluster_delay_decides_when_a_result_is_overdue() {
    for (delay, is_overdue) in [("2s", true), ("60s", false)] {
        let mut cluster = cluster("", "", "start a");
        cluster.properties = vec![("cluster-delay", delay)];
        enable(&mut cluster, "a");
        // The executor's history lacks the start, so the DC sends it again.
        cluster.run(25_000);
        assert_eq!(cluster.sent_like("start a").len(), usize::from(is_overdue));
    }
}

#[test]
fn a_stop_for_lost_quorum_or_a_lost_ticket_waits_for_no_related_operation() {
    let constraints = "<rsc_colocation id='ba' rsc='b' with-rsc='a' score='INFINITY'/>\
                       <rsc_ticket id='at' rsc='a' ticket='t' loss-policy='stop'/>";
    for has_quorum in [false, true] {
        for (before, slow, after, rest) in
            [("a", "start b", "ab", "stop b on ser1"), ("ab", "stop b", "a", "")]
        {
            let mut cluster = cluster(constraints, "", slow);
            cluster.world.handle(ticket(true));
            enable(&mut cluster, before);
            assert_eq!(enable(&mut cluster, after), format!("{slow} on ser1"));
            if has_quorum {
                cluster.world.handle(ticket(false));
            } else {
                cluster.replace_dc();
                cluster.world.set_view(&[1], false);
                let (generation, term) = (Generation(1), Term(2));
                cluster.world.handle(Event::TakeOver { duty: Duty::Coordinator, generation, term });
            }
            assert_eq!(
                [cluster.next_calls(), cluster.release()],
                ["stop a on ser1", rest],
                "{has_quorum} {slow}"
            );
        }
    }
}

#[test]
fn a_hanging_agent_on_a_remote_node_delays_neither_its_neighbours_nor_a_new_connection() {
    let [a, b] = ["a", "b"].map(|id| primitive(id, &[]));
    let homes = [("far", "ser2"), ("a", "far"), ("b", "far")];
    let mut cluster = Cluster::new(&[FAR], &homes);
    cluster.slow.push("start a");
    cluster.configure(&[FAR, &a], &homes);
    assert_eq!(cluster.next_calls(), "start a on far");
    cluster.configure(&[FAR, &a, &b], &homes);
    assert_eq!(cluster.next_calls(), "start b on far");
    cluster.lose("ser2");
    cluster.confirm_off("ser2");
    assert!(cluster.next_calls().starts_with("start far"));
    assert!(!cluster.wants_fencing("far"));
}

#[test]
fn an_urgent_stop_follows_a_migration_while_a_relative_hangs() {
    let resources = [&*primitive("a", &[("allow-migrate", "true")]), &primitive("b", &[])];
    let mut cluster = Cluster::empty();
    cluster.constraints = "<rsc_colocation id='ba' rsc='b' with-rsc='a' score='1'/>\
        <rsc_ticket id='at' rsc='a' ticket='t' loss-policy='stop'/>"
        .to_owned();
    cluster.world.handle(ticket(true));
    cluster.configure(&resources[..1], &[("a", "ser2")]);
    cluster.next_calls();
    cluster.slow = vec!["start b", "migrate_from a"];
    cluster.configure(&resources, &[("a", "ser3"), ("b", "ser1")]);
    assert_eq!(
        cluster.next_calls(),
        "migrate_to a on ser2, migrate_from a on ser3, start b on ser1"
    );
    cluster.world.handle(ticket(false));
    assert_eq!(cluster.next_calls(), "");
    cluster.slow.pop();
    assert_eq!(cluster.next_calls(), "stop a on ser3, stop a on ser2");
}

/// Returns a cluster in which `web` runs on a remote node or guest, and the start of a relative of
/// its `carrier` hangs. The carrier and `c` are on ser2.
fn with_busy_carrier(definition: &str, carrier: &str, node: &str, constraints: &str) -> Cluster {
    let resources = [definition, WEB, &primitive("c", &[]), &primitive("a", &[])];
    let homes = [(carrier, "ser2"), ("c", "ser2"), ("web", node), ("a", "ser1")];
    let mut cluster = Cluster::new(&resources[..3], &homes);
    cluster.constraints =
        format!("{constraints}<rsc_colocation id='x' rsc='a' with-rsc='{carrier}' score='1'/>");
    cluster.slow.push("start a");
    cluster.configure(&resources, &homes);
    assert_eq!(cluster.next_calls(), "start a on ser1");
    cluster
}

#[test]
fn a_lost_remote_node_is_reconnected_while_a_relative_of_its_connection_hangs() {
    let mut cluster = with_busy_carrier(FAR, "far", "far", "");
    cluster.lose("ser2");
    assert!(cluster.next_calls().starts_with("start far"));
    cluster.confirm_off("ser2");
    assert!(!cluster.release().contains("web") && !cluster.wants_fencing("far"));
}

#[test]
fn a_guest_is_fenced_while_a_relative_of_its_container_hangs() {
    let mut cluster = with_busy_carrier(GUEST, "vm", "inner", "");
    cluster.world.handle(Event::Fail { node: NodeId(2), resource: "vm".into() });
    cluster.clock_error_ms = 2_000;
    assert_eq!(cluster.next_calls(), "stop inner on ser2, stop vm on ser2");
    cluster.active.retain(|(node, _)| node != "inner");
    cluster.world.histories.remove(&cluster.id("inner"));
    assert_eq!(cluster.release(), "start vm on ser2, start inner on ser2, start web on inner");
}

#[test]
fn a_lost_guest_with_a_busy_container_delays_no_unrelated_failover() {
    for has_new_dc in [false, true] {
        let mut cluster = with_busy_carrier(GUEST, "vm", "inner", "");
        cluster.lose("ser2");
        if has_new_dc {
            cluster.replace_dc();
        }
        cluster.run(100);
        cluster.confirm_off("ser2");
        let calls = cluster.next_calls();
        assert!(calls.contains("start c") && !calls.contains("vm"), "{calls}");
        cluster.active.retain(|(node, _)| node != "inner");
        cluster.world.histories.remove(&cluster.id("inner"));
        assert!(cluster.release().ends_with("start web on inner"));
    }
}

#[test]
fn a_refresh_does_not_hide_a_running_operation() {
    let mut cluster = cluster("", "", "start a");
    enable(&mut cluster, "a");
    let entry = |cluster: &Cluster| cluster.world.entry("a_start_0").unwrap().to_xml();
    let before = entry(&cluster);
    cluster
        .world
        .handle(Event::Cleanup(Cleanup { resource: Some("a".into()), ..Cleanup::default() }));
    assert_eq!(entry(&cluster), before);
    assert_eq!([cluster.next_calls(), cluster.release()], ["", ""]);
}

#[test]
fn a_continuation_does_not_postpone_the_recheck() {
    let mut cluster = cluster(ORDER, "", "start a");
    cluster.properties = vec![("cluster-recheck-interval", "10s")];
    enable(&mut cluster, "a");
    enable(&mut cluster, "ab");
    cluster.run(5_000);
    assert_eq!(cluster.release(), "start b on ser1");
    let plans = cluster.world.plan_requests.len();
    cluster.run(4_000);
    assert_eq!(cluster.world.plan_requests.len(), plans + 1);
}

#[test]
fn a_recheck_lets_a_transition_finish_and_plans_afterwards() {
    let mut cluster = cluster(ORDER, "", "nothing");
    cluster.properties = vec![("cluster-recheck-interval", "10s")];
    cluster.queued.push("start a");
    assert_eq!(enable(&mut cluster, "ab"), "start a on ser1");
    cluster.run(11_000);
    let plans = cluster.world.plan_requests.len();
    assert_eq!(cluster.release(), "start b on ser1");
    assert_eq!(cluster.world.plan_requests.len(), plans + 1);
}

#[test]
fn a_new_agent_probes_before_it_starts() {
    for enabled in ["", "a"] {
        let mut cluster = cluster("", enabled, "monitor a on ser2");
        cluster.configure(&[&primitive("a", &[]).replace("Dummy", "Other")], HOMES);
        assert!(!cluster.next_calls().contains("start"));
        assert_eq!(cluster.release(), "start a on ser1");
    }
}

#[test]
fn the_fencing_of_a_guest_stops_its_dependents_first_and_survives_a_new_plan() {
    for slow in ["stop c", "stop inner"] {
        let mut cluster =
            with_busy_carrier(GUEST, "vm", "inner", "<rsc_order id='o' first='vm' then='c'/>");
        cluster.slow.push(slow);
        cluster.world.handle(Event::Fail { node: NodeId(2), resource: "vm".into() });
        assert!(cluster.next_calls().contains(slow));
        assert_eq!(replan(&mut cluster), "");
        cluster.slow.pop();
        assert_eq!(cluster.next_calls(), "stop vm on ser2", "{slow}");
    }
}

#[test]
fn maintenance_mode_withdraws_the_stop_of_a_failed_guest() {
    let mut cluster = with_busy_carrier(GUEST, "vm", "inner", "");
    cluster.queued.push("stop vm");
    cluster.world.handle(Event::Fail { node: NodeId(2), resource: "vm".into() });
    assert!(cluster.next_calls().contains("stop vm"));
    cluster.properties = vec![("maintenance-mode", "true")];
    cluster.configure(&[GUEST, WEB], &[]);
    assert_eq!([cluster.next_calls(), cluster.release()], ["", ""]);
    assert!(cluster.active.contains(&("ser2".to_owned(), "vm".to_owned())));
}

#[test]
fn a_new_agent_probes_each_instance_of_a_clone() {
    let mut cluster = Cluster::new(&[&clone_of_a(&[])], &[]);
    cluster.configure(&[&clone_of_a(&[]).replace("Dummy", "Other")], &[]);
    cluster.run(2_000);
    for node in ["ser1", "ser2", "ser3"] {
        let calls =
            cluster.sent.iter().filter_map(|one| one.strip_suffix(&format!(" a on {node}")));
        assert_eq!(calls.collect::<Vec<_>>(), ["stop", "monitor", "start", "monitor"], "{node}");
    }
}

#[test]
fn the_former_agent_stops_a_resource() {
    let mut cluster = cluster("", "a", "monitor a");
    cluster.configure(&[&primitive("a", &[]).replace("Dummy", "Other")], HOMES);
    assert_eq!(cluster.next_calls(), "stop a on ser1");
    let stop = cluster.world.histories[&NodeId(1)].iter().find(|one| one.key() == "a_stop_0");
    assert_eq!(stop.unwrap().agent.kind, "Dummy");
}

#[test]
fn a_refresh_keeps_an_active_resource_monitored_until_it_can_be_probed() {
    let mut cluster = cluster(ORDER, "a", "start b");
    enable(&mut cluster, "ab");
    cluster.world.handle(Event::Cleanup(Cleanup::default()));
    cluster.next_calls();
    assert!(cluster.world.entry("a_monitor_10000").is_some());
    cluster.slow.clear();
    cluster.run(1_000);
    assert_eq!(cluster.sent_like("monitor a on ser1").len(), 2, "the probe and the new monitor");
}

#[test]
fn a_resource_without_history_and_ticket_is_found_and_stopped_while_a_relative_hangs() {
    let constraints = "<rsc_colocation id='ba' rsc='b' with-rsc='a' score='1'/>\
                       <rsc_ticket id='at' rsc='a' ticket='t' loss-policy='stop'/>";
    let mut cluster = cluster(constraints, "", "start b");
    cluster.world.handle(ticket(true));
    enable(&mut cluster, "ab");
    cluster.world.histories.get_mut(&NodeId(1)).unwrap().retain(|one| one.resource.as_str() != "a");
    cluster.replace_dc();
    cluster.world.handle(ticket(false));
    assert_eq!(cluster.next_calls(), "stop a on ser1");
}

#[test]
fn a_result_that_crosses_a_refresh_does_not_restore_its_monitor() {
    let mut cluster = cluster("", "a", "nothing");
    let mut records = cluster.world.histories[&NodeId(1)].iter();
    let result = records.find(|one| one.key() == "a_monitor_10000").unwrap().clone();
    cluster.world.handle(Event::Cleanup(Cleanup::default()));
    cluster.world.report(1, result);
    assert!(cluster.world.entry("a_monitor_10000").is_none());
}

#[test]
fn a_node_does_not_leave_while_its_probes_wait_for_batch_limit() {
    let mut cluster = cluster("", "a", "monitor a on ser3");
    cluster.properties = vec![("batch-limit", "1")];
    enable(&mut cluster, "a");
    cluster.active.insert(("ser2".to_owned(), "c".to_owned()));
    cluster.world.handle(Event::Cleanup(Cleanup::default()));
    cluster.world.handle(Event::LeaveAsked { node: NodeId(2) });
    cluster.next_calls();
    assert!(!cluster.world.effects.iter().any(|one| matches!(one, Effect::MayLeave { .. })));
    assert_eq!(cluster.release(), "stop c on ser2");
}

#[test]
fn a_postponed_refresh_erases_no_later_failure_or_change() {
    let events: [fn(&mut Cluster); 4] = [
        |cluster| {
            cluster.configure(&[], &[]);
            cluster.world.handle(Event::Cleanup(Cleanup::default()));
        },
        |cluster| cluster.crash("a", "ser1"),
        |cluster| cluster.configure(&[], &[]),
        |cluster| cluster.configure(&[&primitive("a", &[]).replace("Dummy", "Other")], &[]),
    ];
    for event in events {
        let mut cluster = cluster(ORDER, "a", "start b");
        enable(&mut cluster, "ab");
        cluster.world.handle(Event::Cleanup(Cleanup::default()));
        cluster.run(3_000);
        event(&mut cluster);
        assert!(cluster.release().contains("stop a on ser1"));
    }
}

#[test]
fn the_other_instances_are_told_of_a_fencing_whose_plan_was_aborted() {
    for is_aborted in [false, true] {
        let mut cluster = Cluster::new(&[&clone_of_a(&[("notify", "true")])], &[]);
        cluster.lose("ser3");
        cluster.next_calls();
        if is_aborted {
            cluster.world.handle(Event::Replan { reason: "a test".to_owned() });
        }
        cluster.confirm_off("ser3");
        assert_eq!(cluster.next_calls(), "notify a on ser1, notify a on ser2", "{is_aborted}");
        assert_eq!(replan(&mut cluster), "");
        assert!(cluster.world.controller.is_idle());
    }
}

#[test]
fn an_instance_is_told_once_of_two_fencings_whose_plan_was_aborted() {
    let mut cluster = Cluster::new(&[&clone_of_a(&[("notify", "true")])], &[]);
    cluster.world.set_view(&[1], true);
    cluster.next_calls();
    cluster.confirm_off("ser2");
    cluster.world.handle(Event::Replan { reason: "a test".to_owned() });
    cluster.confirm_off("ser3");
    assert_eq!(cluster.next_calls(), "notify a on ser1");
    assert_eq!(replan(&mut cluster), "");
}

#[test]
fn only_maintenance_mode_withdraws_a_queued_stop_for_a_lost_ticket() {
    let constraints = "<rsc_ticket id='at' rsc='a' ticket='t' loss-policy='stop'/>";
    for (maintenance, is_active) in [("true", true), ("false", false)] {
        let mut cluster = cluster(constraints, "", "nothing");
        cluster.world.handle(ticket(true));
        enable(&mut cluster, "a");
        cluster.queued = vec!["stop a"];
        cluster.world.handle(ticket(false));
        assert_eq!(cluster.next_calls(), "stop a on ser1");
        cluster.properties.push(("maintenance-mode", maintenance));
        assert_eq!([enable(&mut cluster, "a"), cluster.release()], ["", ""]);
        assert_eq!(cluster.active.iter().any(|(_, id)| id == "a"), is_active);
    }
}

#[test]
fn a_plan_that_has_missed_a_start_elsewhere_is_not_the_last_one() {
    let mut cluster = Cluster::new(&[&primitive("x", &[]), &primitive("y", &[])], &[]);
    cluster.slow = vec!["start y", "stop x on ser2"];
    cluster.crash("y", "ser2");
    cluster.run(1_000);
    cluster.active.insert(("ser2".to_owned(), "x".to_owned()));
    cluster
        .world
        .handle(Event::Cleanup(Cleanup { resource: Some("x".into()), ..Cleanup::default() }));
    assert_eq!(
        cluster.next_calls(),
        "stop y on ser2, start y on ser2, stop x on ser2, stop x on ser1"
    );
    // The next plan finds `x` only on ser2, and arrives after its start on ser1 has begun.
    (cluster.schedules, cluster.slow) = (false, vec!["stop x on ser2"]);
    cluster.run(1_000);
    cluster.slow = vec!["start x"];
    assert_eq!(cluster.next_calls(), "start x on ser1");
    cluster.schedules = true;
    assert_eq!(cluster.next_calls(), "stop y on ser2, start y on ser1");
    cluster.release();
    cluster.run(60_000);
    cluster.sent.clear();
    assert_eq!(replan(&mut cluster), "");
}
