//! Tests of making, executing and aborting plans, and of handling operation results.

#![allow(clippy::wildcard_enum_match_arm, reason = "a story looks for the few effects it is about")]

use std::sync::Arc;

use model::journal::JournalEvent;
use model::{ExecStatus, ExecutorCommand, NodeId};

use crate::core::attributes::Changed;
use crate::core::histories::is_active;
use crate::core::interface::{Cleanup, Effect, Event, RequiredEntry, Severity};
use crate::core::testing::{CONFIG, World, graph, operation, record};
use crate::core::waiting::Waiting;

#[test]
fn a_plan_becomes_commands_in_its_order_and_results_become_history() {
    let mut world = World::formed();
    world.graphs.push_back(graph(
        &[
            operation(1, "monitor", 1, 0, &[]),
            operation(2, "start", 1, 0, &[1]),
            operation(3, "monitor", 1, 10_000, &[2]),
        ]
        .concat(),
    ));
    world.handle(Event::Replan { reason: "test".into() });
    world.advance(10);
    let probe = world.one();
    assert_eq!(probe.transition_key, "1:2:7:our-uuid");
    world.ends(&probe, 7);
    let start = world.one();
    let entry = world.entry("web_start_0").unwrap();
    assert_eq!(entry.get("op-status"), Some("-1"));
    // This is the digest of a resource without parameters.
    assert_eq!(entry.get("op-digest"), Some("f2317cad3d54cec5d7d7aa7d0bf35cf8"));
    world.ends(&start, 0);
    let entry = world.entry("web_last_0").unwrap();
    assert_eq!(entry.get("transition-magic"), Some("0:0;2:2:0:our-uuid"));
    assert_eq!(entry.get("on_node"), Some("ser1"));
    let monitor = world.one();
    assert_eq!(monitor.interval_ms, 10_000);
    world.ends(&monitor, 0);
    assert!(world.controller.is_idle());
    assert_eq!(world.plan_requests.len(), 2, "expected results make no plan necessary");
    assert!(world.journal().contains(&"plan 2 is complete".to_owned()));
}

#[test]
fn further_events_are_waited_for_as_long_as_transition_delay_says() {
    let mut world = World::formed();
    let delay = r#"<nvpair id="d" name="transition-delay" value="3s"/></cluster_property_set>"#;
    let config = CONFIG.replacen("</cluster_property_set>", delay, 1);
    world.handle(Event::Config(Arc::new(cib::parse(&config).unwrap())));
    world.advance(3_000);
    let asked = world.plan_requests.len();
    world.handle(Event::Replan { reason: "the first event".into() });
    world.advance(2_000);
    world.handle(Event::Replan { reason: "another event".into() });
    world.advance(900);
    assert_eq!(world.plan_requests.len(), asked);
    world.advance(100);
    assert_eq!(world.plan_requests.len(), asked + 1, "the second event does not prolong the wait");
    world.advance(10_000);
    assert_eq!(world.plan_requests.len(), asked + 1, "both are in one plan");
}

#[test]
fn a_failed_monitor_is_counted_once_and_planned_for() {
    let mut world = World::formed();
    world.graphs.push_back(graph(&operation(1, "monitor", 2, 10_000, &[])));
    world.handle(Event::Replan { reason: "test".into() });
    world.advance(10);
    let monitor = world.one();
    world.ends(&monitor, 0);
    let asked = world.plan_requests.len();
    let failure = world.record_of(&monitor, 7);
    world.report(2, failure.clone());
    world.advance(10);
    assert_eq!(world.attribute(2, "fail-count-web#monitor_10000"), Some("1"));
    assert_eq!(world.attribute(2, "last-failure-web#monitor_10000"), Some("1700000001"));
    assert_eq!(world.plan_requests.len(), asked + 1);
    assert!(
        world
            .plan_requests
            .last()
            .unwrap()
            .1
            .find_id("status-2-fail-count-web.monitor_10000")
            .is_some()
    );
    assert!(world.entry("web_last_failure_0").is_some());
    // The executor repeats a report until it is acknowledged.
    world.report(2, failure);
    world.advance(10);
    assert_eq!(world.attribute(2, "fail-count-web#monitor_10000"), Some("1"));
    assert_eq!(world.plan_requests.len(), asked + 1);
}

#[test]
fn a_custom_recurring_operation_runs_alongside_the_monitor() {
    let mut world = World::formed();
    let both = [operation(1, "monitor", 2, 10_000, &[]), operation(2, "backup", 2, 3_600_000, &[])];
    world.graphs.push_back(graph(&both.concat()));
    world.handle(Event::Replan { reason: "test".into() });
    world.advance(10);
    let sent = world.operations();
    assert_eq!(sent.iter().map(|one| one.action.name()).collect::<Vec<_>>(), ["monitor", "backup"]);
    sent.iter().for_each(|one| world.ends(one, 0));
    assert!(world.controller.is_idle());
    assert!(world.journal().contains(&"plan 2 is complete".to_owned()));
    assert!(world.entry("web_monitor_10000").is_some());
    assert!(world.entry("web_backup_3600000").is_some());
    assert!(is_active(world.controller.status(), NodeId(2), "web"), "as the monitor says");
    let failure = world.record_of(&sent[1], 1);
    world.report(2, failure);
    assert_eq!(world.attribute(2, "fail-count-web#backup_3600000"), Some("1"));
    assert!(is_active(world.controller.status(), NodeId(2), "web"));
}

#[test]
fn a_failed_start_sets_an_infinite_fail_count_and_blocks_its_dependents() {
    let mut world = World::formed();
    world.graphs.push_back(graph(
        &[operation(1, "start", 2, 0, &[]), operation(2, "monitor", 2, 10_000, &[1])].concat(),
    ));
    world.handle(Event::Replan { reason: "test".into() });
    world.advance(10);
    let start = world.one();
    world.ends(&start, 1);
    world.advance(10);
    assert_eq!(world.attribute(2, "fail-count-web#start_0"), Some("INFINITY"));
    assert_eq!(world.sent(), [""; 0]);
}

#[test]
fn a_probe_that_finds_an_active_resource_replans_without_a_fail_count() {
    let mut world = World::formed();
    world.graphs.push_back(graph(&operation(1, "monitor", 2, 0, &[])));
    world.handle(Event::Replan { reason: "test".into() });
    world.advance(10);
    let probe = world.one();
    let asked = world.plan_requests.len();
    world.ends(&probe, 0);
    world.advance(10);
    assert_eq!(world.attribute(2, "fail-count-web#monitor_0"), None);
    assert_eq!(world.plan_requests.len(), asked + 1);
}

#[test]
fn a_result_that_comes_while_the_scheduler_is_at_work_leads_to_another_plan() {
    let mut world = World::formed();
    world.graphs.push_back(graph(&operation(1, "start", 2, 0, &[])));
    world.handle(Event::Replan { reason: "first".into() });
    world.advance(10);
    let start = world.one();
    world.scheduler = false;
    world.handle(Event::Replan { reason: "something changed".into() });
    world.advance(10);
    world.ends(&start, 0);
    world.graphs.push_back(graph(
        &[operation(7, "start", 2, 0, &[]), operation(8, "monitor", 2, 10_000, &[7])].concat(),
    ));
    let answer = world.answer();
    world.handle(answer);
    assert_eq!(world.sent(), [""; 0]);
    world.graphs.push_back(graph(&operation(1, "monitor", 2, 10_000, &[])));
    let answer = world.answer();
    world.handle(answer);
    assert_eq!(world.sent(), ["monitor web on ser2"]);
}

#[test]
fn the_reasons_of_a_failed_plan_are_reasons_of_the_next() {
    let mut world = World::formed();
    world.scheduler = false;
    world.handle(Event::Replan { reason: "the first change".into() });
    world.advance(10);
    let plan = world.plan_requests.last().unwrap().0;
    world.handle(Event::PlanFailed { plan, reason: "it was killed".into() });
    world.scheduler = true;
    world.handle(Event::Replan { reason: "the second change".into() });
    world.advance(10);
    let journal = world.journal();
    let has_both =
        |line: &String| line.contains("the first change") && line.contains("the second change");
    assert!(journal.iter().any(has_both), "{journal:?}");
}

#[test]
fn a_failed_scheduler_run_is_retried_after_a_change_or_a_delay() {
    let mut world = World::formed();
    world.scheduler = false;
    world.handle(Event::Replan { reason: "test".into() });
    world.advance(10);
    let plan = world.plan_requests.last().unwrap().0;
    world.handle(Event::PlanFailed { plan, reason: "it crashed on pe-error-3".into() });
    assert!(
        world
            .effects
            .iter()
            .any(|e| matches!(e, Effect::SaveInput { severity: Severity::Error, .. }))
    );
    let asked = world.plan_requests.len();
    world.advance(10_000);
    assert_eq!(world.plan_requests.len(), asked);
    assert_eq!(
        world.controller.waiting(world.clock()),
        [Waiting::PlanFailed { reason: "it crashed on pe-error-3".into() }]
    );
    // The scheduler is retried with an increasing delay.
    world.advance(6_000);
    world.advance(10);
    assert_eq!(world.plan_requests.len(), asked + 1);
    let plan = world.plan_requests.last().unwrap().0;
    world.handle(Event::PlanFailed { plan, reason: "it crashed on pe-error-3".into() });
    world.advance(20_000);
    world.advance(10);
    assert_eq!(world.plan_requests.len(), asked + 1);
    world.scheduler = true;
    world.handle(Event::Replan { reason: "a good change".into() });
    world.advance(10);
    assert!(world.controller.waiting(world.clock()).is_empty());
    // A success resets the retry delay.
    world.scheduler = false;
    world.handle(Event::Replan { reason: "test".into() });
    world.advance(10);
    let (asked, plan) = (world.plan_requests.len(), world.plan_requests.last().unwrap().0);
    world.handle(Event::PlanFailed { plan, reason: "it was killed".into() });
    world.scheduler = true;
    world.advance(16_000);
    world.advance(10);
    assert_eq!(world.plan_requests.len(), asked + 1);
    assert!(world.controller.waiting(world.clock()).is_empty());
}

#[test]
fn frequent_changes_are_batched_and_do_not_starve_plans() {
    let mut world = World::formed();
    let asked = world.plan_requests.len();
    for n in 0..1_000 {
        let (name, value) = (format!("#health-{n}"), Some("1".to_owned()));
        world.handle(Event::Attribute(Changed { node: NodeId(1), set: None, name, value }));
    }
    world.advance(10);
    assert_eq!(world.plan_requests.len(), asked + 1);

    world.scheduler = false;
    world.graphs.extend((0..100).map(|_| graph(&operation(1, "start", 2, 0, &[]))));
    world.handle(Event::Replan { reason: "the first change".into() });
    for n in 0..40 {
        world.advance(10);
        let (name, value) = ("#health-steady".to_owned(), Some(n.to_string()));
        world.handle(Event::Attribute(Changed { node: NodeId(1), set: None, name, value }));
        world.advance(20);
        let answer = world.answer();
        world.handle(answer);
    }
    assert_eq!(world.sent(), ["start web on ser2"]);
}

#[test]
fn a_slow_plan_does_not_act_on_a_result_that_followed_a_change() {
    let mut world = World::formed();
    let actions = [operation(1, "start", 2, 0, &[]), operation(2, "start", 3, 0, &[1])].concat();
    world.graphs.extend([graph(&actions), graph(&actions)]);
    world.handle(Event::Replan { reason: "first".into() });
    world.advance(10);
    let start = world.one();
    world.scheduler = false;
    world.handle(Event::Replan { reason: "second".into() });
    world.advance(10);
    let outdated = world.answer();
    let (name, value) = ("#health-check".to_owned(), Some("1".to_owned()));
    world.handle(Event::Attribute(Changed { node: NodeId(2), set: None, name, value }));
    world.ends(&start, 0);
    world.advance(2_000);
    world.handle(outdated);
    assert_eq!(world.sent(), [""; 0]);
}

#[test]
fn an_attribute_that_nothing_reads_is_shown_and_needs_no_plan() {
    let mut world = World::formed();
    let asked = world.plan_requests.len();
    let changed = |name: &str| {
        let (name, value) = (name.to_owned(), Some("7".to_owned()));
        Event::Attribute(Changed { node: NodeId(1), set: None, name, value })
    };
    world.handle(changed("cpu_load"));
    assert!(world.controller.is_idle());
    assert_eq!(world.entry("status-1-cpu_load").unwrap().get("value"), Some("7"));
    world.advance(10);
    assert_eq!(world.plan_requests.len(), asked);
    world.handle(changed("master-web"));
    world.advance(10);
    assert_eq!(world.plan_requests.len(), asked + 1);
}

#[test]
fn cleanup_forgets_failures_and_history_so_that_the_resource_is_probed() {
    let mut world = World::formed();
    world.histories.insert(NodeId(2), vec![record("web", "start", 0, 1, 1)]);
    world.handle(Event::Reconnected { node: NodeId(2) });
    world.advance(10);
    assert_eq!(world.attribute(2, "fail-count-web#start_0"), Some("INFINITY"));
    let asked = world.plan_requests.len();
    world.handle(Event::Cleanup(Cleanup {
        resource: Some("grp".into()),
        only_failed: true,
        ..Cleanup::default()
    }));
    world.advance(10);
    assert_eq!(world.attribute(2, "fail-count-web#start_0"), None);
    assert!(world.entry("web_last_0").is_none());
    assert!(matches!(world.sent.last(), Some((NodeId(2), ExecutorCommand::Forget { .. }))));
    assert_eq!(world.plan_requests.len(), asked + 1);
}

#[test]
fn cleanup_resets_a_fail_count_whose_history_is_lost() {
    for (resource, count) in [(None, None), (Some("grp"), None), (Some("other"), Some("INFINITY"))]
    {
        let mut world = World::formed();
        for history in [vec![record("web", "start", 0, 1, 1)], Vec::new()] {
            world.histories.insert(NodeId(2), history);
            world.handle(Event::Reconnected { node: NodeId(2) });
            world.advance(10);
        }
        assert!(world.entry("web_last_0").is_none());
        let resource = resource.map(Into::into);
        world.handle(Event::Cleanup(Cleanup { resource, only_failed: true, ..Cleanup::default() }));
        assert_eq!(world.attribute(2, "fail-count-web#start_0"), count);
    }
}

#[test]
fn missing_configuration_entries_are_requested_once() {
    let mut world = World::new();
    world.set_view(&[1, 2, 3], true);
    world.lead(1);
    let wishes: Vec<Vec<RequiredEntry>> = world
        .effects
        .iter()
        .filter_map(|effect| match effect {
            Effect::Configure(wishes) => Some(wishes.clone()),
            _ => None,
        })
        .collect();
    assert_eq!(wishes.len(), 1);
    assert!(wishes[0].contains(&RequiredEntry::Node { id: NodeId(3), name: "ser3".into() }));
    assert!(wishes[0].contains(&RequiredEntry::Property {
        name: "cluster-infrastructure".into(),
        value: "corosync".into()
    }));
}

#[test]
fn the_recheck_timer_triggers_a_new_plan() {
    let mut world = World::formed();
    let asked = world.plan_requests.len();
    world.advance(15 * 60_000);
    world.advance(10);
    assert_eq!(world.plan_requests.len(), asked + 1, "cluster-recheck-interval");
    let soon = world.clock().wall.secs() + 30;
    world.graphs.push_back(format!("<transition_graph recheck-by=\"{soon}\"/>"));
    world.handle(Event::Replan { reason: "test".into() });
    world.advance(10);
    world.advance(29_000);
    assert_eq!(world.plan_requests.len(), asked + 2);
    world.advance(3_000);
    world.advance(10);
    assert_eq!(world.plan_requests.len(), asked + 3);
}

#[test]
fn three_thousand_results_are_taken_in() {
    let mut world = World::formed();
    let resource = |n: u32, node: u32| {
        operation(n, "monitor", node, 0, &[]).replace("\"web", &format!("\"web{}", n / 3))
    };
    let text: String = (0..3_000).map(|n| resource(n, n % 3 + 1)).collect();
    world.graphs.push_back(graph(&text));
    world.handle(Event::Replan { reason: "test".into() });
    world.advance(10);
    let operations = world.operations();
    assert_eq!(operations.len(), 3_000);
    for operation in &operations {
        world.ends(operation, 7);
        world.effects.clear();
    }
    assert!(world.controller.is_idle());
}

#[test]
fn the_journal_says_why() {
    let mut world = World::formed();
    world.set_view(&[1, 3], true);
    assert!(world.journal().contains(&"ser2 is lost".to_owned()));
    let why = world.effects.iter().find_map(|effect| match effect {
        Effect::Journal(entry) => match &entry.what {
            JournalEvent::Plan { reasons, .. } => Some(reasons.clone()),
            _ => None,
        },
        _ => None,
    });
    assert_eq!(why, Some(vec![model::journal::Reason::Lost("ser2".into())]));
}

#[test]
fn the_journal_lists_state_changing_actions_first() {
    let mut world = World::formed();
    let parts = [
        operation(1, "monitor", 2, 10_000, &[3]),
        operation(2, "monitor", 3, 0, &[]),
        operation(3, "start", 2, 0, &[4]),
        operation(4, "stop", 1, 0, &[]),
    ];
    world.graphs.push_back(graph(&parts.concat()));
    world.handle(Event::Replan { reason: "test".into() });
    world.advance(10);
    let expected = "stop web on ser1, start web on ser2, probe web on ser3, monitor web on ser2";
    let plan = world.journal().into_iter().find(|line| line.starts_with("plan "));
    assert!(plan.as_ref().is_some_and(|line| line.ends_with(expected)), "{plan:?}");
}

#[test]
fn an_overdue_operation_is_queried_and_kept_if_still_pending() {
    let mut world = World::formed();
    world.graphs.push_back(graph(
        &[operation(1, "start", 2, 0, &[]), operation(2, "monitor", 2, 10_000, &[1])].concat(),
    ));
    world.handle(Event::Replan { reason: "test".into() });
    world.advance(10);
    let start = world.one();
    let mut under_way = world.record_of(&start, 193);
    under_way.status = ExecStatus::Pending;
    world.histories.insert(NodeId(2), vec![under_way]);
    world.advance(90_000);
    assert_eq!(world.sent(), [""; 0]);
    world.ends(&start, 0);
    assert_eq!(world.sent(), ["monitor web on ser2"]);
}

#[test]
fn a_monitor_is_not_waited_for_during_its_start_delay() {
    let mut world = World::formed();
    let delay = "<attributes CRM_meta_start_delay='60000' ";
    world
        .graphs
        .push_back(graph(&operation(1, "monitor", 2, 10_000, &[]).replace("<attributes ", delay)));
    world.handle(Event::Replan { reason: "test".into() });
    world.advance(10);
    assert_eq!(world.sent(), ["monitor web on ser2"]);
    world.graphs.push_back(graph(&operation(1, "stop", 2, 0, &[])));
    world.handle(Event::Replan { reason: "test".into() });
    world.advance(10);
    let stop = world.one();
    world.ends(&stop, 0);
    assert!(world.controller.is_idle());
}

#[test]
fn a_simulated_failure_is_counted_and_keeps_the_start_in_the_history() {
    let mut world = World::formed();
    world.histories.insert(NodeId(2), vec![record("web", "start", 0, 0, 1)]);
    world.handle(Event::Reconnected { node: NodeId(2) });
    world.handle(Event::Fail { node: NodeId(2), resource: "web".into() });
    world.advance(10);
    assert_eq!(world.attribute(2, "fail-count-web#asyncmon_0"), Some("1"));
    assert_eq!(world.entry("web_last_0").unwrap().get("operation"), Some("start"));
    let failure = world.entry("web_last_failure_0").unwrap();
    assert_eq!(failure.get("exit-reason"), Some("Simulated failure"));
}

#[test]
fn pcmk_monitor_timeout_overrides_the_timeout_of_a_fence_device_only() {
    for (class, timeout_ms) in [("stonith", 90_000), ("ocf", 20_000)] {
        let mut world = World::formed();
        let start = operation(1, "start", 2, 0, &[])
            .replace("class=\"ocf\"", &format!("class=\"{class}\""))
            .replace("<attributes ", "<attributes pcmk_monitor_timeout=\"90s\" ");
        world.graphs.push_back(graph(&start));
        world.handle(Event::Replan { reason: "test".to_owned() });
        world.advance(10);
        assert_eq!(world.one().timeout_ms, timeout_ms);
    }
}

#[test]
fn a_cleanup_skips_a_resource_that_a_probe_found_active() {
    for (rc, is_kept) in [(0, true), (8, true), (1, false)] {
        let mut world = World::formed();
        world.graphs.push_back(graph(&operation(1, "monitor", 2, 0, &[])));
        world.handle(Event::Replan { reason: "test".to_owned() });
        world.advance(10);
        let probe = world.one();
        world.ends(&probe, rc);
        let cleanup = Cleanup { only_failed: true, ..Cleanup::default() };
        world.handle(Event::Cleanup(cleanup));
        assert_eq!(world.entry("web_last_0").is_some(), is_kept);
    }
}

#[test]
fn a_stop_waits_for_the_probes_of_a_restarted_executor() {
    for (probe_rc, expected) in [(0, &[][..]), (7, &["stop web on ser3"][..])] {
        let mut world = World::formed();
        let (generation, term) = (model::Generation(1), model::Term(1));
        let report = model::ExecutorReport::History {
            authority: model::Authority { generation, term, sequence: 0 },
            boot: world.boot(NodeId(2)),
            executor: model::ExecutorId(99),
            records: Vec::new(),
        };
        let plan = [operation(1, "stop", 3, 0, &[]), operation(2, "monitor", 2, 0, &[])];
        world.graphs.push_back(graph(&plan.concat()));
        world.handle(Event::Executor { node: NodeId(2), report });
        world.handle(Event::Replan { reason: "test".into() });
        world.advance(10);
        let probe = world.one();
        assert_eq!(probe.node, "ser2");
        world.ends(&probe, probe_rc);
        world.advance(10);
        assert_eq!(world.sent(), expected, "the probe ended with {probe_rc}");
    }
}

#[test]
fn without_quorum_no_stop_waits_for_a_resource_on_a_lost_node() {
    for (policy, is_hidden) in
        [("stop", true), ("demote", true), ("fence", true), ("freeze", false)]
    {
        assert_eq!(hides_lost_resource(policy), is_hidden, "{policy}");
    }
}

/// Returns `true` if the scheduler's input omits the resources of a lost node when the cluster has
/// neither quorum nor fencing. `policy` is the `no-quorum-policy`.
fn hides_lost_resource(policy: &str) -> bool {
    let mut world = World::formed();
    let mut config = cib::Element::clone(world.controller.config.document().unwrap());
    let pair = cib::Element::new("nvpair").with("id", "q").with("name", "no-quorum-policy");
    let set = config.at_mut(&["configuration", "crm_config", "cluster_property_set"]).unwrap();
    set.push(pair.with("value", policy));
    world.handle(Event::Config(std::sync::Arc::new(config)));
    world.advance(10);
    world.graphs.push_back(graph(&operation(1, "start", 2, 0, &[])));
    world.handle(Event::Replan { reason: "test".into() });
    world.advance(10);
    let start = world.one();
    world.ends(&start, 0);
    world.set_view(&[1], false);
    let (generation, term) = (model::Generation(1), model::Term(1));
    world.handle(Event::TakeOver {
        duty: crate::core::interface::Duty::Coordinator,
        generation,
        term,
    });
    world.advance(10);
    let input = &world.plan_requests.last().unwrap().1;
    assert_eq!(input.get("have-quorum"), Some("0"));
    assert!(is_active(world.controller.status(), NodeId(2), "web"), "the status still shows it");
    !is_active(input.at(&["status"]).unwrap(), NodeId(2), "web")
}

#[test]
fn a_request_to_leave_outlasts_the_fencing_of_the_former_boot() {
    let mut world = World::formed();
    world.set_view(&[1, 2], true);
    world.handle(Event::LeaveAsked { node: NodeId(3) });
    let boot = Some(world.boot(NodeId(3)));
    world.handle(Event::Fenced { node: NodeId(3), boot, proof: "rebooted".into() });
    assert_eq!(world.attribute(3, "shutdown"), None);
    world.boots.insert(NodeId(3), model::BootId(33));
    world.set_view(&[1, 2, 3], true);
    assert!(world.attribute(3, "shutdown").is_some());
}

#[test]
fn only_a_dc_unfences_an_empty_node() {
    use crate::core::interface::Duty;
    use crate::core::testing::{cluster_event, fence_requests};

    let unfencing = cluster_event(1, "stonith", 1)
        .replace("</crm_event>", "<attributes CRM_meta_stonith_action=\"on\"/></crm_event>");
    let cases = [(Duty::Dc, true, 1), (Duty::Coordinator, true, 0), (Duty::Coordinator, false, 0)];
    for (duty, quorate, requests) in cases {
        let mut world = World::formed();
        world.set_view(&[1], quorate);
        world.handle(Event::TakeOver {
            duty,
            generation: model::Generation(1),
            term: model::Term(2),
        });
        world.advance(10);
        world.graphs.push_back(graph(&unfencing));
        world.handle(Event::Replan { reason: "test".into() });
        world.advance(10);
        assert_eq!(fence_requests(&world).len(), requests, "{duty:?}, quorate: {quorate}");
    }
}

#[test]
fn a_promotion_waits_for_the_probes_of_its_resource() {
    for (probe_rc, expected) in [(8, &[][..]), (7, &["promote web on ser3"][..])] {
        let mut world = World::formed();
        let plan = [operation(1, "promote", 3, 0, &[]), operation(2, "monitor", 2, 0, &[])];
        world.graphs.push_back(graph(&plan.concat()));
        world.handle(Event::Replan { reason: "test".into() });
        world.advance(10);
        let probe = world.one();
        assert_eq!(probe.node, "ser2");
        world.ends(&probe, probe_rc);
        world.advance(10);
        assert_eq!(world.sent(), expected, "the probe ended with {probe_rc}");
    }
}

#[test]
fn a_monitor_that_is_cancelled_after_its_plan_leads_to_another_plan() {
    let mut world = World::formed();
    for plan in [operation(1, "cancel", 2, 10_000, &[]), String::new()] {
        world.graphs.push_back(graph(&plan));
        world.handle(Event::Replan { reason: "test".into() });
        world.advance(10);
    }
    let asked = world.plan_requests.len();
    let status = model::ExecStatus::Cancelled;
    world.report(
        2,
        model::OpRecord { status, ..crate::core::testing::record("web", "monitor", 10_000, 0, 1) },
    );
    world.advance(10);
    assert_eq!(world.plan_requests.len(), asked + 1);
}

#[test]
fn an_unfencing_in_a_dependency_cycle_runs_first() {
    let mut world = World::formed();
    let after_stop =
        r#"<inputs><trigger><rsc_op id="3" operation="x" operation_key="x"/></trigger></inputs>"#;
    let unfencing = crate::core::testing::cluster_event(1, "stonith", 2)
        .replace("</crm_event>", "<attributes CRM_meta_stonith_action=\"on\"/></crm_event>")
        .replace("<inputs/>", after_stop);
    let plan = [unfencing, operation(2, "monitor", 2, 0, &[1]), operation(3, "stop", 3, 0, &[2])];
    world.graphs.push_back(graph(&plan.concat()));
    world.handle(Event::Replan { reason: "test".into() });
    world.advance(10);
    assert_eq!(crate::core::testing::fence_requests(&world).len(), 1);
}

#[test]
fn a_failed_reload_counts_as_a_failed_start_unless_failures_are_ignored() {
    for (on_fail, count) in [("restart", Some("INFINITY")), ("ignore", None)] {
        let mut world = World::formed();
        let attributes = format!("<attributes CRM_meta_on_fail='{on_fail}' ");
        world.graphs.push_back(graph(
            &operation(1, "reload-agent", 2, 0, &[]).replace("<attributes ", &attributes),
        ));
        world.handle(Event::Replan { reason: "test".into() });
        world.advance(10);
        let reload = world.one();
        world.ends(&reload, 1);
        assert_eq!(world.attribute(2, "fail-count-web#start_0"), count);
        assert_eq!(world.entry("web_last_failure_0").unwrap().get("operation"), Some("start"));
    }
}
