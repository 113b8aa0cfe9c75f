//! Tests of nodes that join, are lost, shut down or take over as DC.

#![allow(clippy::wildcard_enum_match_arm, reason = "a story looks for the few effects it is about")]

use model::{
    BootId, ExecStatus, ExecutorCommand, ExecutorId, ExecutorReport, Generation, Incarnation,
    Monotonic, NodeId, OpRecord, Term,
};

use crate::core::attributes::Changed;
use crate::core::controller::Controller;
use crate::core::entry::{NodeRecord, RecordState, Watchdog};
use crate::core::interface::{Duty, Effect, Event, Identity};
use crate::core::status::{StatusChange, StatusUpdate};
use crate::core::testing::{
    World, cluster_event, fence_requests, graph, operation, planned, record, with_nodes,
};
use crate::core::waiting::Waiting;

#[test]
fn the_first_plan_waits_for_the_nodelist_and_no_longer_than_dc_deadtime() {
    let mut world = World::new();
    world.set_view(&[1, 2], true);
    world.lead(1);
    world.advance(19_000);
    assert!(world.plan_requests.is_empty());
    let waiting = world.controller.waiting(world.clock());
    assert_eq!(waiting, [Waiting::FirstPlan { nodes: vec!["ser3".into()], remaining_ms: 1_000 }],);
    assert_eq!(world.controller.next_deadline(), Some(Monotonic(21_000)));
    world.advance(1_000);
    assert_eq!(world.plan_requests.len(), 1);

    let mut world = World::new();
    world.set_view(&[1, 2], true);
    world.lead(1);
    world.set_view(&[1, 2, 3], true);
    world.advance(10);
    assert_eq!(world.plan_requests.len(), 1, "all of the nodelist is here");
}

#[test]
fn an_unresponsive_member_is_pending_and_does_not_block_planning() {
    let mut world = World::formed();
    world.histories.remove(&NodeId(3));
    world.lead(2);
    world.advance(100);
    assert_eq!(world.plan_requests.len(), 1);
    world.advance(400);
    assert_eq!(world.plan_requests.len(), 2);
    assert_eq!(world.node_state(3).0, "pending");
    assert!(
        world.controller.waiting(world.clock()).contains(&Waiting::Silent { node: "ser3".into() })
    );
    world.histories.insert(NodeId(3), Vec::new());
    world.advance(2_000);
    world.advance(10);
    assert_eq!(world.node_state(3).0, "member");
    assert_eq!(world.plan_requests.len(), 3);
}

#[test]
fn nothing_is_started_on_a_boot_before_the_log_has_its_record() {
    let mut world = World::new();
    world.log = false;
    world.set_view(&[1, 2, 3], true);
    world.graphs.push_back(graph(&operation(1, "start", 2, 0, &[])));
    world.lead(1);
    world.advance(10);
    assert_eq!(world.plan_requests.len(), 1);
    assert_eq!(world.sent(), [""; 0]);
    assert!(world.entry("web_last_0").is_none());
    let records = [1, 2, 3].map(|n| {
        let record = NodeRecord::new(NodeId(n), BootId(n.into()), RecordState::Active);
        (record.node, record)
    });
    world.handle(Event::NodeRecords(records.into()));
    assert_eq!(world.sent(), ["start web on ser2"]);
}

#[test]
fn a_node_loss_aborts_the_plan_and_replans_immediately() {
    let mut world = World::formed();
    world.graphs.push_back(graph(
        &[operation(1, "stop", 1, 0, &[]), operation(2, "start", 2, 0, &[1])].concat(),
    ));
    world.handle(Event::Replan { reason: "test".into() });
    world.advance(10);
    let stop = world.one();
    let asked = world.plan_requests.len();
    world.scheduler = false;
    world.set_view(&[1, 3], true);
    assert_eq!(world.plan_requests.len(), asked + 1, "no waiting, no tick needed");
    assert_eq!(world.node_state(2), ("down".into(), "member".into()));
    world.ends(&stop, 0);
    assert_eq!(world.sent(), [""; 0]);
}

#[test]
fn a_new_dc_adopts_pending_operations() {
    let mut world = World::formed();
    let mut under_way = record("web", "start", 0, 193, 3);
    under_way.status = ExecStatus::Pending;
    under_way.transition_key = "4:9:0:old-dc".into();
    world.histories.insert(NodeId(2), vec![under_way.clone()]);
    world.graphs.push_back(graph(
        &[operation(1, "start", 2, 0, &[]), operation(2, "monitor", 2, 10_000, &[1])].concat(),
    ));
    world.lead(2);
    world.advance(10);
    assert_eq!(world.sent(), [""; 0], "not repeated");
    assert_eq!(world.entry("web_start_0").unwrap().get("op-status"), Some("-1"));
    let done = OpRecord { rc: 0, status: ExecStatus::Done, ..under_way };
    world.graphs.push_back(graph(&operation(1, "monitor", 2, 10_000, &[])));
    world.report(2, done);
    assert_eq!(world.sent(), ["monitor web on ser2"], "not forgotten");
}

#[test]
fn a_monitor_cancelled_by_a_stop_is_not_awaited() {
    let mut world = World::formed();
    let mut hangs = record("web", "monitor", 10_000, 193, 3);
    // The monitor has not begun.
    (hangs.status, hangs.last_rc_change) = (ExecStatus::Pending, model::WallTime(0));
    world.histories.insert(NodeId(2), vec![hangs]);
    world.lead(2);
    world.advance(10_000);
    assert_ne!(world.controller.waiting(world.clock()), []);
    world.graphs.push_back(graph(&operation(1, "stop", 2, 0, &[])));
    world.handle(Event::Replan { reason: "test".into() });
    world.advance(10);
    let stop = world.one();
    world.ends(&stop, 0);
    world.advance(10_000);
    assert_eq!(world.controller.waiting(world.clock()), []);
}

#[test]
fn a_new_dc_counts_an_unreported_failure_only_once() {
    let mut world = World::formed();
    let failed = record("web", "monitor", 10_000, 7, 3);
    world.histories.insert(NodeId(2), vec![failed]);
    world.lead(2);
    world.advance(10);
    assert_eq!(world.attribute(2, "fail-count-web#monitor_10000"), Some("1"));
    world.lead(3);
    world.advance(10);
    assert_eq!(world.attribute(2, "fail-count-web#monitor_10000"), Some("1"));
}

#[test]
fn a_node_leaves_only_after_the_log_says_that_it_runs_nothing() {
    let mut world = World::formed();
    world.graphs.push_back(graph(&operation(1, "stop", 2, 0, &[])));
    world.handle(Event::LeaveAsked { node: NodeId(2) });
    assert_eq!(world.attribute(2, "shutdown"), Some("1700000001"));
    let stop = world.one();
    world.log = false;
    world.graphs.push_back(graph(&cluster_event(1, "do_shutdown", 2)));
    world.ends(&stop, 0);
    world.handle(Event::Replan { reason: "test".into() });
    world.advance(10);
    let may_leave = |world: &World| world.effects.contains(&Effect::MayLeave { node: NodeId(2) });
    assert!(!may_leave(&world));
    let clean = NodeRecord::new(NodeId(2), BootId(2), RecordState::Clean);
    let clean = NodeRecord { incarnation: Some(model::Incarnation(1)), ..clean };
    assert!(world.effects.contains(&Effect::Record(clean.clone())));
    world.records.insert(NodeId(2), clean);
    world.handle(Event::NodeRecords(world.records.clone()));
    assert!(may_leave(&world));
    // A late watchdog report must not mark the node as active again in the replicated log.
    let watchdog = Watchdog { life: Incarnation(1), watchdog_ms: 5_000, ends_after_ms: 8_000 };
    world.effects.clear();
    world.handle(Event::WatchdogReported { node: NodeId(2), watchdog });
    assert!(!world.effects.iter().any(|effect| matches!(effect, Effect::Record(_))));
    world.set_view(&[1, 3], true);
    assert_eq!(world.node_state(2), ("down".into(), "down".into()));
    assert_eq!(world.attribute(2, "shutdown"), None);
}

#[test]
fn a_late_message_from_a_fenced_node_does_not_override_its_fenced_record() {
    let mut world = World::formed();
    let (node, boot) = (NodeId(2), Some(BootId(2)));
    world.log = false;
    world.effects.clear();
    world.handle(Event::Fenced { node, boot, proof: "the agent says so".into() });
    let watchdog = Watchdog { life: Incarnation(1), watchdog_ms: 5_000, ends_after_ms: 8_000 };
    world.handle(Event::WatchdogReported { node, watchdog });
    let proposed = world.effects.iter().filter_map(|effect| match effect {
        Effect::Record(record) => Some(record.state),
        _ => None,
    });
    assert_eq!(proposed.collect::<Vec<_>>(), [RecordState::Fenced]);
}

#[test]
fn the_most_recent_watchdog_announcement_of_a_node_counts() {
    let mut world = World::formed();
    // Report a daemon start counter of 9 and then of 1, as after a reinstallation of the host. The
    // later report must count although its counter is lower.
    for life in [9, 1] {
        let watchdog =
            Watchdog { life: Incarnation(life), watchdog_ms: 5_000, ends_after_ms: 8_000 };
        world.handle(Event::WatchdogReported { node: NodeId(2), watchdog });
        let is_of_this_life = life == 1;
        let recorded = world.records[&NodeId(2)].watchdog;
        assert_eq!(recorded, is_of_this_life.then_some(watchdog));
    }
}

#[test]
fn a_lost_node_keeps_its_history_until_it_is_certain_to_be_gone() {
    let mut world = World::formed();
    world.histories.insert(NodeId(2), vec![record("web", "start", 0, 0, 1)]);
    world.handle(Event::Reconnected { node: NodeId(2) });
    world.set_view(&[1, 3], true);
    assert!(world.entry("web_last_0").is_some());
    world.handle(Event::Fenced { node: NodeId(2), boot: None, proof: "a human says so".into() });
    assert!(world.entry("web_last_0").is_none());
    assert_eq!(world.node_state(2), ("down".into(), "down".into()));
}

#[test]
fn a_node_that_was_removed_is_forgotten_once_it_certainly_runs_nothing() {
    let two = || [1, 3].map(|n| (NodeId(n), format!("ser{n}").as_str().into())).into();
    let is_known =
        |world: &World| world.controller.status().children().any(|state| state.id() == Some("2"));
    let mut world = World::formed();
    let fencing = crate::core::testing::CONFIG.replace("\"false\"", "\"true\"");
    world.handle(Event::Config(std::sync::Arc::new(cib::parse(&fencing).unwrap())));
    world.handle(Event::Nodelist(two()));
    assert!(is_known(&world), "it is still here");
    world.set_view(&[1, 3], true);
    assert!(is_known(&world), "it may run something");
    world.advance(10);
    let planned = &world.plan_requests.last().unwrap().1;
    let nodes = planned.at(&["configuration", "nodes"]).unwrap();
    assert_eq!(nodes.find_id("2").unwrap().get("uname"), Some("ser2"), "else nobody fences it");
    world.handle(Event::Fenced { node: NodeId(2), boot: None, proof: "a human says so".into() });
    assert!(!is_known(&world));
    assert!(world.controller.status().children().any(|state| state.id() == Some("3")));
}

#[test]
fn an_added_or_removed_node_has_a_node_state_while_it_is_configured() {
    let list = |nodes: &[u32]| {
        Event::Nodelist(
            nodes.iter().map(|n| (NodeId(*n), format!("ser{n}").as_str().into())).collect(),
        )
    };
    let config = |text: &str| Event::Config(std::sync::Arc::new(cib::parse(text).unwrap()));
    let is_known =
        |world: &World| world.controller.status().children().any(|state| state.id() == Some("4"));
    let down = || ("down".to_owned(), "down".to_owned());
    let named = with_nodes(crate::core::testing::CONFIG);
    let mut world = World::formed();
    world.handle(config(&named));
    world.handle(list(&[1, 2, 3, 4]));
    assert_eq!(world.node_state(4), down());
    world.lead(2);
    assert_eq!(world.node_state(4), down(), "the next DC knows it, too");

    let with_it = named.replace("</nodes>", r#"<node id="4" uname="ser4"/></nodes>"#);
    world.handle(config(&with_it));
    world.handle(list(&[1, 2, 3]));
    assert_eq!(world.node_state(4), down());
    world.handle(config(&named));
    assert!(!is_known(&world));

    // A late update can write the node into the configuration again.
    world.handle(config(&with_it.replace("\"false\"", "\"true\"")));
    world.advance(30_000);
    let input = world.plan_requests.last().unwrap().1.child("status").unwrap();
    assert!(input.children().any(|state| state.id() == Some("4")), "it would be fenced as unseen");
    world.handle(config(&named));

    // Add node 4 again while the replicated log still has its old record.
    world.handle(list(&[1, 2, 3, 4]));
    assert_eq!(world.node_state(4), down());
}

#[test]
fn a_coordinator_that_is_to_ignore_quorum_acts_as_if_it_had_one() {
    let mut world = World::formed();
    let config = crate::core::testing::CONFIG.replace(
        "<nvpair id=\"o1\"",
        "<nvpair id=\"nq\" name=\"no-quorum-policy\" value=\"ignore\"/><nvpair id=\"o1\"",
    );
    assert_ne!(config, crate::core::testing::CONFIG);
    world.handle(Event::Config(std::sync::Arc::new(cib::parse(&config).unwrap())));
    world.advance(10);
    world.log = false;
    world.set_view(&[1], false);
    world.graphs.push_back(graph(
        &[cluster_event(1, "stonith", 2), operation(2, "start", 1, 0, &[1])].concat(),
    ));
    world.handle(Event::TakeOver {
        duty: Duty::Coordinator,
        generation: Generation(1),
        term: Term(1),
    });
    world.advance(10);
    assert_eq!(fence_requests(&world), [BootId(2)]);
    assert_eq!(world.sent(), [""; 0]);
    let (node, boot) = (NodeId(2), Some(BootId(2)));
    world.handle(Event::Fenced { node, boot, proof: "the agent says so".into() });
    assert_eq!(
        world.sent(),
        ["start web on ser1"],
        "nobody can write it down, nobody waits for it"
    );
}

#[test]
fn without_quorum_a_coordinator_runs_stops_but_no_starts() {
    let mut world = World::formed();
    world.set_view(&[1], false);
    world.graphs.push_back(graph(
        &[operation(1, "stop", 1, 0, &[]), operation(2, "start", 1, 0, &[])].concat(),
    ));
    world.handle(Event::TakeOver {
        duty: Duty::Coordinator,
        generation: Generation(1),
        term: Term(1),
    });
    assert_eq!(world.controller.duty(), Duty::Coordinator);
    assert_eq!(world.sent(), ["stop web on ser1"]);
    assert_eq!(world.plan_requests.last().unwrap().1.get("have-quorum"), Some("0"));
    assert_eq!(
        world.controller.waiting(world.clock()),
        [Waiting::NoQuorum { policy: "stop".into() }]
    );
}

#[test]
fn a_lost_command_is_sent_again_and_one_that_arrived_is_not() {
    let mut world = World::formed();
    world.graphs.push_back(graph(&operation(1, "start", 2, 0, &[])));
    world.handle(Event::Replan { reason: "test".into() });
    world.advance(10);
    let start = world.one();
    world.handle(Event::Reconnected { node: NodeId(2) });
    assert_eq!(world.sent(), ["start web on ser2"]);
    let mut under_way = world.record_of(&start, 193);
    under_way.status = ExecStatus::Pending;
    world.histories.insert(NodeId(2), vec![under_way]);
    world.handle(Event::Reconnected { node: NodeId(2) });
    assert_eq!(world.sent(), [""; 0]);
}

#[test]
fn a_follower_requests_a_snapshot_after_a_missed_update() {
    let mut dc = World::formed();
    let mut follower = Controller::new(Identity {
        me: NodeId(2),
        uuid: "x".into(),
        version: String::new(),
        cluster_name: String::new(),
    });
    let mut out = Vec::new();
    let now = dc.clock();
    follower.handle(now, Event::Status(dc.controller.snapshot()), &mut out);
    dc.handle(Event::LeaveAsked { node: NodeId(3) });
    let updates: Vec<StatusUpdate> = dc
        .effects
        .iter()
        .filter_map(|effect| match effect {
            Effect::Status(update) => Some(update.clone()),
            _ => None,
        })
        .collect();
    for update in updates {
        follower.handle(now, Event::Status(update), &mut out);
    }
    assert!(out.is_empty());
    assert_eq!(follower.status(), dc.controller.status());
    let missed =
        StatusUpdate { sequence: 999, change: StatusChange::ForgetNode { node: NodeId(3) } };
    follower.handle(now, Event::Status(missed), &mut out);
    assert_eq!(out, [Effect::WantSnapshot]);
}

#[test]
fn if_quorum_is_ignored_a_coordinator_outranks_the_commands_of_earlier_views() {
    let mut world = World::formed();
    let policy = "<nvpair id=\"nq\" name=\"no-quorum-policy\" value=\"ignore\"/><nvpair id=\"o1\"";
    let config = crate::core::testing::CONFIG.replace("<nvpair id=\"o1\"", policy);
    world.handle(Event::Config(std::sync::Arc::new(cib::parse(&config).unwrap())));
    world.advance(10);
    world.log = false;
    world.set_view(&[1], false);
    world.effects.clear();
    let (generation, term) = (Generation(1), Term(1));
    world.handle(Event::TakeOver { duty: Duty::Coordinator, generation, term });
    let join = world.effects.iter().find_map(|effect| match effect {
        Effect::Executor { command: ExecutorCommand::Join { authority }, .. } => Some(*authority),
        _ => None,
    });
    let sequence = world.controller.nodes.view().number << 32;
    assert_eq!(join, Some(model::Authority { generation, term, sequence }));
}

#[test]
fn a_command_with_a_stale_sequence_number_is_resent_with_a_higher_one() {
    let mut world = World::formed();
    world.graphs.push_back(graph(&operation(1, "stop", 2, 0, &[])));
    world.handle(Event::Replan { reason: "test".into() });
    world.advance(10);
    let (_, command) = world.sent.pop().unwrap();
    let ExecutorCommand::Execute { authority, operation } = command else { panic!("{command:?}") };
    let highest = model::Authority { sequence: 500, ..authority };
    let transition_key = operation.transition_key;
    let report = ExecutorReport::Refused { authority, highest, transition_key };
    world.handle(Event::Executor { node: NodeId(2), report });
    let (_, command) = world.sent.pop().unwrap();
    let ExecutorCommand::Execute { authority, .. } = command else { panic!("{command:?}") };
    assert_eq!(authority.sequence, 501);
}

#[test]
fn without_quorum_commands_use_the_last_authority_of_the_executor() {
    let mut world = World::formed();
    world.set_view(&[1, 2], false);
    world.handle(Event::TakeOver {
        duty: Duty::Coordinator,
        generation: Generation(1),
        term: Term(1),
    });
    let ours = model::Authority { generation: Generation(1), term: Term(1), sequence: 0 };
    let highest = model::Authority { term: Term(7), sequence: 40, ..ours };
    let report =
        ExecutorReport::Refused { authority: ours, highest, transition_key: String::new() };
    world.handle(Event::Executor { node: NodeId(2), report });
    world.advance(10);
    world.graphs.push_back(graph(&operation(1, "stop", 2, 0, &[])));
    world.handle(Event::Replan { reason: "test".into() });
    world.advance(10);
    let Some((NodeId(2), ExecutorCommand::Execute { authority, .. })) = world.sent.pop() else {
        panic!("nothing is stopped")
    };
    assert_eq!((authority.generation, authority.term), (Generation(1), Term(7)));
}

#[test]
fn an_executor_under_another_authority_gets_only_joins_and_blocks_no_others() {
    let mut world = World::formed();
    let history = world.histories.remove(&NodeId(2)).unwrap();
    world.graphs.push_back(graph(&operation(1, "stop", 2, 0, &[])));
    world.handle(Event::Replan { reason: "test".into() });
    world.advance(10);
    assert_eq!(world.sent(), ["stop web on ser2"]);
    let ours = model::Authority { generation: Generation(1), term: Term(1), sequence: 4 };
    let highest = model::Authority { term: Term(2), ..ours };
    let transition_key = String::new();
    let report = ExecutorReport::Refused { authority: ours, highest, transition_key };
    world.graphs.push_back(graph(
        &[operation(1, "start", 2, 0, &[]), operation(2, "start", 1, 0, &[])].concat(),
    ));
    world.handle(Event::Executor { node: NodeId(2), report });
    world.advance(10);
    assert_eq!(world.controller.duty(), Duty::Dc);
    assert_eq!(world.sent(), ["start web on ser1"]);
    let silent = Waiting::Silent { node: "ser2".into() };
    assert!(world.controller.waiting(world.clock()).contains(&silent));
    // The node rejoins once its executor accepts this DC again.
    world.histories.insert(NodeId(2), history);
    world.advance(2_500);
    world.advance(10);
    assert!(!world.controller.waiting(world.clock()).contains(&silent));
}

#[test]
fn a_command_sent_after_the_join_is_not_taken_for_lost() {
    let mut world = World::formed();
    let joins = world.histories.remove(&NodeId(2)).unwrap();
    world.handle(Event::Reconnected { node: NodeId(2) });
    let join = world.effects.iter().rev().find_map(|effect| match effect {
        Effect::Executor { command: ExecutorCommand::Join { authority }, .. } => Some(*authority),
        _ => None,
    });
    world.graphs.push_back(graph(&operation(1, "start", 2, 0, &[])));
    world.handle(Event::Replan { reason: "test".into() });
    world.advance(10);
    assert_eq!(world.sent(), ["start web on ser2"]);
    let (boot, executor) = (BootId(2), ExecutorId(2));
    let report =
        ExecutorReport::History { authority: join.unwrap(), boot, executor, records: joins };
    world.handle(Event::Executor { node: NodeId(2), report });
    assert_eq!(world.sent(), [""; 0]);
    assert_eq!(world.entry("web_start_0").unwrap().get("op-status"), Some("-1"));
}

#[test]
fn a_restarted_node_daemon_joins_again_and_nothing_moves_or_fails_meanwhile() {
    let mut world = World::formed();
    world.graphs.push_back(graph(
        &[operation(1, "stop", 1, 0, &[]), operation(2, "start", 2, 0, &[1])].concat(),
    ));
    world.handle(Event::Replan { reason: "test".into() });
    world.advance(10);
    let stop = world.one();
    let history = world.histories.remove(&NodeId(2)).unwrap();
    let mut view = world.controller.nodes.view().clone();
    view.members.get_mut(&NodeId(2)).unwrap().incarnation = Incarnation(2);
    world.handle(Event::View(view));
    world.ends(&stop, 0);
    assert_eq!(world.sent(), [""; 0], "it has not joined again yet");
    world.histories.insert(NodeId(2), history);
    world.graphs.push_back(graph(&operation(2, "start", 2, 0, &[])));
    world.handle(Event::Reconnected { node: NodeId(2) });
    world.advance(10);
    assert_eq!(world.sent(), ["start web on ser2"]);
}

#[test]
fn all_leave_together_and_the_dc_last() {
    let mut world = World::formed();
    world.log = false;
    let all: String = (1..=3).map(|n| cluster_event(n, "do_shutdown", n)).collect();
    for node in 1..=3 {
        world.handle(Event::LeaveAsked { node: NodeId(node) });
    }
    world.graphs.extend([graph(&all), graph(&all), graph(&all)]);
    world.handle(Event::Replan { reason: "test".into() });
    world.advance(10);
    let leavers = |world: &World| -> Vec<u32> {
        world
            .effects
            .iter()
            .filter_map(|effect| match effect {
                Effect::MayLeave { node } => Some(node.0),
                _ => None,
            })
            .collect()
    };
    for n in 1..=3 {
        assert_eq!(leavers(&world), [0; 0], "a quorum is needed for the records of the others");
        let (node, boot) = (NodeId(n), BootId(n.into()));
        let clean = NodeRecord::new(node, boot, RecordState::Clean);
        world
            .records
            .insert(node, NodeRecord { incarnation: Some(model::Incarnation(1)), ..clean });
        world.handle(Event::NodeRecords(world.records.clone()));
    }
    assert_eq!(leavers(&world), [2, 3, 1]);
}

#[test]
fn a_start_refused_for_lack_of_quorum_is_retried_after_a_delay() {
    let mut world = World::formed();
    world.graphs.push_back(graph(&operation(1, "start", 2, 0, &[])));
    world.handle(Event::Replan { reason: "test".into() });
    world.advance(10);
    let (_, command) = world.sent.pop().unwrap();
    let ExecutorCommand::Execute { authority, operation: start } = command else { panic!() };
    world.graphs.push_back(graph(&operation(1, "start", 2, 0, &[])));
    world.handle(Event::Executor {
        node: NodeId(2),
        report: ExecutorReport::Refused {
            authority,
            highest: model::Authority { sequence: 0, ..authority },
            transition_key: start.transition_key,
        },
    });
    world.advance(400);
    assert_eq!(world.sent(), [""; 0]);
    world.advance(200);
    world.advance(10);
    assert_eq!(world.sent(), ["start web on ser2"]);
}

#[test]
fn a_node_that_withdraws_its_leave_request_may_run_resources_again() {
    let mut world = World::formed();
    world.graphs.push_back(graph(&cluster_event(1, "do_shutdown", 2)));
    world.handle(Event::LeaveAsked { node: NodeId(2) });
    assert_eq!(world.records[&NodeId(2)].state, RecordState::Clean);
    world.handle(Event::LeaveWithdrawn { node: NodeId(2) });
    assert_eq!(world.records[&NodeId(2)].state, RecordState::Active);
    assert_eq!(world.attribute(2, "shutdown"), None);
}

#[test]
fn nothing_starts_on_a_node_while_its_clean_record_is_uncommitted() {
    let mut world = World::formed();
    world.graphs.push_back(graph(&cluster_event(1, "do_shutdown", 2)));
    world.log = false;
    world.handle(Event::LeaveAsked { node: NodeId(2) });
    let on_its_way = world.effects.iter().find_map(|effect| match effect {
        Effect::Record(record) => Some(record.clone()),
        _ => None,
    });
    let clean = on_its_way.expect("a record is proposed");
    assert_eq!(clean.state, RecordState::Clean);
    // The node cancels its shutdown before the replicated log has committed that shutdown.
    world.graphs.push_back(graph(&operation(1, "start", 2, 0, &[])));
    world.handle(Event::LeaveWithdrawn { node: NodeId(2) });
    world.advance(100);
    assert_eq!(world.sent(), [""; 0], "the others would take it for a node that runs nothing");
    world.log = true;
    world.records.insert(clean.node, clean);
    world.handle(Event::NodeRecords(world.records.clone()));
    assert_eq!(world.records[&NodeId(2)].state, RecordState::Active);
    assert_eq!(world.sent(), ["start web on ser2"]);
}

/// Returns a cluster in which node 3 rejoins after a pause, with a resource that now runs on node 2.
/// If `stopping` is `true`, node 3 is still stopping its copy.
fn after_a_standstill(stopping: bool) -> World {
    let mut world = World::formed();
    let config = with_nodes(crate::core::testing::CONFIG);
    world.handle(Event::Config(std::sync::Arc::new(cib::parse(&config).unwrap())));
    let started = |call| record("web", "start", 0, 0, call);
    let mut there = vec![started(4)];
    if stopping {
        let mut stop = record("web", "stop", 0, 193, -1);
        stop.status = ExecStatus::Pending;
        there.push(stop);
    }
    world.set_view(&[1, 2], true);
    world.advance(10);
    world.histories.insert(NodeId(2), vec![started(3)]);
    world.handle(Event::Reconnected { node: NodeId(2) });
    world.advance(10);
    world.histories.insert(NodeId(3), there);
    world.set_view(&[1, 2, 3], true);
    world.advance(600);
    world
}

#[test]
fn a_stopping_duplicate_on_a_returning_node_does_not_stop_the_active_copy() {
    let mut world = after_a_standstill(true);
    world.graphs.push_back(graph(&operation(1, "stop", 2, 0, &[])));
    world.handle(Event::Replan { reason: "test".into() });
    world.advance(10);
    assert_eq!(world.sent, [], "neither a stop nor a withdrawal");
    // The stop on node 3 fails, so the resource may still be active there and the scheduler must
    // see that.
    world.report(3, record("web", "stop", 0, 1, 5));
    world.advance(600);
    let (_, document) = world.plan_requests.last().unwrap();
    let failed =
        document.child("status").unwrap().descendants().any(|entry| {
            entry.get("operation") == Some("stop") && entry.get("rc-code") == Some("1")
        });
    assert!(failed, "{}", document.to_xml());
}

#[test]
fn a_duplicate_without_a_pending_stop_is_stopped_on_both_nodes() {
    let stops = planned(&after_a_standstill(false));
    assert!(stops.iter().any(|action| action.starts_with("stop web on ser2")), "{stops:?}");
    assert!(stops.iter().any(|action| action.starts_with("stop web on ser3")), "{stops:?}");
}

#[test]
fn a_node_lost_while_leaving_counts_as_lost() {
    let mut world = World::formed();
    world.graphs.push_back(graph(&operation(1, "stop", 2, 0, &[])));
    world.handle(Event::LeaveAsked { node: NodeId(2) });
    world.set_view(&[1, 3], true);
    assert_eq!(world.attribute(2, "shutdown"), None);
    assert_eq!(world.node_state(2), ("down".into(), "member".into()));
    assert!(world.plan_requests.last().unwrap().1.find_id("status-2-shutdown").is_none());
}

#[test]
fn a_leader_that_regains_quorum_rejoins_executors_with_higher_sequence_numbers() {
    let mut world = World::formed();
    let asked = world.plan_requests.len();
    world.set_view(&[1], false);
    world.handle(Event::Replan { reason: "nobody may decide this".into() });
    world.advance(10);
    assert_eq!(world.plan_requests.len(), asked);
    assert!(world.controller.waiting(world.clock()).is_empty());
    world.effects.clear();
    world.set_view(&[1, 2, 3], true);
    world.advance(10);
    assert_eq!(world.plan_requests.len(), asked + 1);
    let sequences: Vec<u64> = world
        .effects
        .iter()
        .filter_map(|effect| match effect {
            Effect::Executor { command: ExecutorCommand::Join { authority }, .. } => {
                Some(authority.sequence)
            }
            _ => None,
        })
        .collect();
    assert_eq!(sequences, [3, 4, 5], "the first three joins had 0 to 2");
}

#[test]
fn a_stop_without_a_result_fails_on_a_member_that_does_not_respond() {
    let mut world = World::formed();
    world.graphs.push_back(graph(&operation(1, "stop", 3, 0, &[])));
    world.handle(Event::Replan { reason: "test".to_owned() });
    world.advance(10);
    world.histories.remove(&NodeId(3));
    let fault = crate::core::interface::Fault::Connection;
    world.handle(Event::Unresponsive { node: NodeId(3), fault });
    world.advance(79_000);
    assert_eq!(world.attribute(3, "fail-count-web#stop_0"), None);
    world.advance(1_000);
    assert_eq!(world.attribute(3, "fail-count-web#stop_0"), Some("INFINITY"));
}

#[test]
fn only_the_dc_deletes_the_attributes_of_a_node_that_is_recorded_as_fenced() {
    for (duty, deletes) in [(Duty::Coordinator, false), (Duty::Dc, true)] {
        let mut world = World::formed();
        let (node, boot) = (NodeId(2), Some(BootId(2)));
        world.set_view(&[1], duty == Duty::Dc);
        world.handle(Event::Fenced { node, boot, proof: "the agent says so".into() });
        let (name, value) = ("score".to_owned(), Some("5".to_owned()));
        world.handle(Event::Attribute(Changed { node, set: None, name, value }));
        world.effects.clear();
        world.handle(Event::TakeOver { duty, generation: Generation(1), term: Term(2) });
        let is_deletion =
            |effect: &Effect| matches!(effect, Effect::SetAttribute(set) if set.name == "score");
        assert_eq!(world.effects.iter().any(is_deletion), deletes, "{duty:?}");
    }
}

#[test]
fn the_deleted_shutdown_attribute_of_a_dismissed_node_does_not_make_it_active_again() {
    let mut world = World::formed();
    let node = NodeId(2);
    world.graphs.push_back(graph(&cluster_event(1, "do_shutdown", 2)));
    world.handle(Event::LeaveAsked { node });
    world.advance(10);
    assert!(world.effects.contains(&Effect::MayLeave { node }));
    let name = "shutdown".to_owned();
    world.handle(Event::Attribute(Changed { node, set: None, name, value: None }));
    world.advance(1_000);
    assert_eq!(world.records[&node].state, RecordState::Clean);
}

#[test]
fn a_boot_that_is_lost_during_the_fencing_of_its_predecessor_is_not_fenced_again() {
    for is_being_fenced in [false, true] {
        let mut world = World::formed();
        let node = NodeId(2);
        let names = (1..=3).map(|id| (NodeId(id), format!("ser{id}").into()));
        world.handle(Event::Nodelist(names.collect()));
        world.handle(Event::BeingFenced([node].into_iter().filter(|_| is_being_fenced).collect()));
        world.boots.insert(node, BootId(22));
        world.set_view(&[1, 2], true);
        world.advance(100);
        world.set_view(&[1], true);
        assert_eq!(world.records[&node].may_run(), !is_being_fenced);
    }
}

#[test]
fn a_node_is_lost_if_its_record_becomes_active_after_it_has_gone() {
    let mut world = World::formed();
    let set_record = |world: &mut World, state| {
        world.records.insert(NodeId(2), NodeRecord::new(NodeId(2), BootId(2), state));
        world.handle(Event::NodeRecords(world.records.clone()));
    };
    world.log = false;
    set_record(&mut world, RecordState::Clean);
    world.set_view(&[1, 3], true);
    assert_eq!(world.node_state(2), ("down".into(), "down".into()));
    set_record(&mut world, RecordState::Active);
    assert_eq!(world.node_state(2), ("down".into(), "member".into()));
}

#[test]
fn without_fencing_a_new_dc_starts_nothing_until_a_silent_member_is_overdue() {
    let mut world = World::formed();
    world.histories.remove(&NodeId(2));
    world.graphs.push_back(graph(&operation(1, "start", 1, 0, &[])));
    world.lead(2);
    world.advance(5_000);
    world.advance(10);
    assert_eq!(world.sent(), [""; 0]);
    world.graphs.push_back(graph(&operation(1, "start", 1, 0, &[])));
    let fault = crate::core::interface::Fault::Executor;
    world.handle(Event::Unresponsive { node: NodeId(2), fault });
    world.advance(10);
    assert_eq!(world.sent(), ["start web on ser1"]);
}
