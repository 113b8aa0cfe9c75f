//! Tests of shutdown requests that a new DC knows only from the `shutdown` attribute.

use model::{Incarnation, NodeId};

use crate::core::SHUTDOWN;
use crate::core::attributes::Changed;
use crate::core::entry::RecordState;
use crate::core::interface::{Effect, Event};
use crate::core::testing::{World, cluster_event, graph, operation};

const NODE: NodeId = NodeId(2);

fn plan_shutdown(world: &mut World) {
    world.graphs.push_back(graph(&cluster_event(1, "do_shutdown", 2)));
}

fn is_dismissed(world: &World) -> bool {
    world.effects.contains(&Effect::MayLeave { node: NODE })
}

/// Records the clean shutdown of `NODE`, and starts a new DC that sees this `incarnation` there.
fn after_takeover(incarnation: u64) -> World {
    let mut world = World::formed();
    plan_shutdown(&mut world);
    world.handle(Event::LeaveAsked { node: NODE });
    assert_eq!(world.records[&NODE].state, RecordState::Clean);
    world.controller.step_down();
    let mut view = world.controller.nodes.view().clone();
    view.members.get_mut(&NODE).unwrap().incarnation = Incarnation(incarnation);
    world.handle(Event::View(view));
    world.effects.clear();
    plan_shutdown(&mut world);
    world.lead(2);
    world.handle(Event::NodeRecords(world.records.clone()));
    world.advance(10);
    world
}

#[test]
fn a_daemon_whose_predecessor_has_left_is_not_dismissed_and_gets_resources() {
    let mut world = after_takeover(2);
    assert!(!is_dismissed(&world));
    world.graphs.push_back(graph(&operation(1, "start", 2, 0, &[])));
    let name = SHUTDOWN.to_owned();
    world.handle(Event::Attribute(Changed { node: NODE, set: None, name, value: None }));
    world.advance(1_000);
    assert_eq!(world.sent(), ["start web on ser2"]);
}

#[test]
fn an_inherited_request_is_completed_when_the_daemon_repeats_it() {
    let mut world = after_takeover(2);
    plan_shutdown(&mut world);
    world.handle(Event::LeaveAsked { node: NODE });
    world.advance(10);
    assert!(is_dismissed(&world));
}

#[test]
fn a_daemon_whose_own_shutdown_is_recorded_need_not_ask_again() {
    assert!(is_dismissed(&after_takeover(1)));
}
