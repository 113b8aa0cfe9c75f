//! Tests of when a cleanup is reported as done.

use model::{ExecStatus, ExecutorCommand, NodeId, NodeName, OpRecord};

use crate::core::interface::{Cleanup, Effect, Event};
use crate::core::testing::{World, record};

const SER2: NodeId = NodeId(2);

fn with_failure() -> World {
    let mut world = World::formed();
    world.histories.insert(SER2, vec![record("web", "start", 0, 1, 1)]);
    world.handle(Event::Reconnected { node: SER2 });
    world.advance(10);
    world.sent.clear();
    world
}

fn clean_up(world: &mut World) {
    let cleanup = Cleanup { only_failed: true, request: Some(7), ..Cleanup::default() };
    world.handle(Event::Cleanup(cleanup));
}

/// Lets the executor of ser2 respond to the withdrawals that it has been sent.
fn respond(world: &mut World) {
    for (node, command) in std::mem::take(&mut world.sent) {
        if let ExecutorCommand::Cancel { resource, operation, transition_key, .. } = command {
            assert_eq!(node, SER2);
            let record = record(resource.as_str(), operation.action.name(), 0, 0, -1);
            world.report(2, OpRecord { status: ExecStatus::Cancelled, transition_key, ..record });
        }
    }
}

/// Returns the nodes that have not confirmed the cleanup, once it has ended.
fn unconfirmed(world: &World) -> Option<Vec<&str>> {
    world.effects.iter().find_map(|effect| {
        let Effect::CleanupEnded { request: 7, unconfirmed } = effect else { return None };
        Some(unconfirmed.iter().map(NodeName::as_str).collect())
    })
}

#[test]
fn a_cleanup_is_done_when_the_executor_has_responded() {
    let mut world = with_failure();
    clean_up(&mut world);
    assert!(matches!(
        world.sent.as_slice(),
        [(_, ExecutorCommand::Forget { .. }), (_, ExecutorCommand::Cancel { .. })]
    ));
    assert_eq!(unconfirmed(&world), None);
    respond(&mut world);
    assert_eq!(unconfirmed(&world), Some(Vec::new()));
    assert!(world.controller.cluster().resource_history(SER2, &"web".into()).is_none());
}

#[test]
fn a_cleanup_without_failures_is_done_at_once() {
    let mut world = World::formed();
    clean_up(&mut world);
    assert_eq!(unconfirmed(&world), Some(Vec::new()));
}

#[test]
fn a_cleanup_is_unconfirmed_after_a_timeout_or_the_loss_of_the_node_or_the_dc() {
    let faults: [fn(&mut World); 3] = [
        |world| world.advance(10_000),
        |world| world.set_view(&[1, 3], true),
        |world| world.handle(Event::StepDown),
    ];
    for fault in faults {
        let mut world = with_failure();
        clean_up(&mut world);
        fault(&mut world);
        assert_eq!(unconfirmed(&world), Some(vec!["ser2"]));
    }
}

#[test]
fn a_postponed_cleanup_is_confirmed_only_after_it_has_been_carried_out() {
    let mut world = with_failure();
    let history = world.histories.remove(&SER2).unwrap();
    world.handle(Event::Reconnected { node: SER2 });
    clean_up(&mut world);
    respond(&mut world);
    assert_eq!(unconfirmed(&world), None);
    world.histories.insert(SER2, history);
    world.handle(Event::Reconnected { node: SER2 });
    world.advance(10);
    assert_eq!(unconfirmed(&world), None);
    respond(&mut world);
    assert_eq!(unconfirmed(&world), Some(Vec::new()));
    assert!(world.entry("web_last_failure_0").is_none());
}

#[test]
fn a_postponed_cleanup_that_a_new_failure_cancels_is_unconfirmed() {
    let mut world = with_failure();
    world.histories.remove(&SER2);
    world.handle(Event::Reconnected { node: SER2 });
    clean_up(&mut world);
    world.histories.insert(SER2, vec![record("web", "start", 0, 1, 2)]);
    world.handle(Event::Reconnected { node: SER2 });
    respond(&mut world);
    world.advance(10_000);
    assert_eq!(unconfirmed(&world), Some(vec!["ser2"]));
}
