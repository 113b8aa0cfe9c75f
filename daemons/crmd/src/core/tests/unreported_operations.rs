//! Tests of operations in flight that are missing from the history that their node reports.

#![allow(clippy::wildcard_enum_match_arm, reason = "a story looks for the few effects it is about")]

use model::journal::{JournalEvent, Reason};
use model::{
    AgentAction, BootId, ExecStatus, ExecutorCommand, ExecutorId, ExecutorReport, NodeId, OpRecord,
};

use crate::core::entry::{NodeRecord, RecordState};
use crate::core::interface::{Effect, Event};
use crate::core::testing::{World, graph, operation, record};

const SER2: NodeId = NodeId(2);

fn begin(world: &mut World, actions: &[String]) {
    world.graphs.push_back(graph(&actions.concat()));
    world.handle(Event::Replan { reason: "test".into() });
    world.advance(10);
}

/// Lets ser2 report an empty history, and returns the reasons of the plans that follow.
fn report_nothing(world: &mut World) -> Vec<Reason> {
    world.sent.clear();
    world.effects.clear();
    world.histories.insert(SER2, Vec::new());
    world.handle(Event::Reconnected { node: SER2 });
    world.advance(10);
    let reasons = |effect: &Effect| match effect {
        Effect::Journal(entry) => match &entry.what {
            JournalEvent::Plan { reasons, .. } => reasons.clone(),
            _ => Vec::new(),
        },
        _ => Vec::new(),
    };
    world.effects.iter().flat_map(reasons).collect()
}

fn assert_not_run(world: &mut World, action: AgentAction) {
    let reasons = report_nothing(world);
    assert!(reasons.contains(&Reason::NotRun(action, "web".into(), "ser2".into())), "{reasons:?}");
    assert_eq!(world.sent, []);
    assert!(world.controller.is_idle());
}

#[test]
fn a_start_that_waits_for_the_log_is_neither_sent_nor_dropped() {
    let mut world = World::new();
    world.log = false;
    world.set_view(&[1, 2, 3], true);
    world.graphs.push_back(graph(&operation(1, "start", 2, 0, &[])));
    world.lead(1);
    world.advance(10);
    assert_eq!(report_nothing(&mut world), []);
    assert_eq!(world.sent(), [""; 0]);
    let records = [1, 2, 3].map(|n| {
        let record = NodeRecord::new(NodeId(n), BootId(n.into()), RecordState::Active);
        (record.node, record)
    });
    world.handle(Event::NodeRecords(records.into()));
    assert_eq!(world.sent(), ["start web on ser2"]);
}

#[test]
fn an_operation_sent_after_the_join_request_is_still_awaited() {
    let mut world = World::formed();
    world.histories.remove(&SER2);
    world.handle(Event::Reconnected { node: SER2 });
    let join = world.effects.iter().rev().find_map(|effect| match effect {
        Effect::Executor { command: ExecutorCommand::Join { authority }, .. } => Some(*authority),
        _ => None,
    });
    begin(&mut world, &[operation(1, "start", 2, 0, &[])]);
    assert_eq!(world.sent(), ["start web on ser2"]);
    let (authority, boot, executor) = (join.unwrap(), BootId(2), ExecutorId(2));
    let report = ExecutorReport::History { authority, boot, executor, records: Vec::new() };
    world.handle(Event::Executor { node: SER2, report });
    assert_eq!(world.sent(), [""; 0]);
    assert!(world.controller.is_busy(SER2, &"web".into()));
}

#[test]
fn the_result_of_a_resent_operation_continues_its_transition() {
    let mut world = World::formed();
    begin(&mut world, &[operation(1, "stop", 2, 0, &[]), operation(2, "start", 3, 0, &[1])]);
    let stop = world.one();
    world.handle(Event::Reconnected { node: SER2 });
    assert_eq!(world.one(), stop);
    world.ends(&stop, 0);
    assert_eq!(world.sent(), ["start web on ser3"]);
}

#[test]
fn a_lost_operation_of_an_aborted_transition_is_planned_again_instead_of_resent() {
    let mut world = World::formed();
    begin(&mut world, &[operation(1, "start", 2, 0, &[])]);
    assert_eq!(world.sent(), ["start web on ser2"]);
    begin(&mut world, &[]);
    assert_not_run(&mut world, AgentAction::Start);
}

#[test]
fn an_adopted_operation_that_disappears_leads_to_a_plan() {
    let mut world = World::formed();
    let pending = OpRecord { status: ExecStatus::Pending, ..record("web", "stop", 0, 193, 3) };
    world.histories.insert(SER2, vec![pending]);
    world.lead(2);
    world.advance(10);
    assert_not_run(&mut world, AgentAction::Stop);
}

#[test]
fn a_lost_cancellation_is_planned_again_instead_of_resent() {
    let mut world = World::formed();
    begin(&mut world, &[operation(1, "cancel", 2, 10_000, &[]), operation(2, "stop", 3, 0, &[1])]);
    assert!(matches!(world.sent[..], [(SER2, ExecutorCommand::Cancel { .. })]));
    let reasons = report_nothing(&mut world);
    let expected = Reason::NotCancelled(AgentAction::Monitor, "web".into(), "ser2".into());
    assert!(reasons.contains(&expected), "{reasons:?}");
    assert_eq!(world.sent, []);
    assert!(world.controller.is_idle());
}

#[test]
fn a_lost_cancellation_ends_its_transition_before_the_next_plan() {
    let mut world = World::formed();
    begin(&mut world, &[operation(1, "cancel", 2, 10_000, &[])]);
    assert!(!world.controller.transitions.is_idle());
    let asked = world.plan_requests.len();
    world.handle(Event::Reconnected { node: SER2 });
    assert_eq!(world.plan_requests.len(), asked);
    assert!(world.controller.transitions.is_idle());
}
