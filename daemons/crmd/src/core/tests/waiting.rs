//! Tests of aborted plans with scripted graphs: notifications, withdrawals and delays.

#![allow(clippy::wildcard_enum_match_arm, reason = "a story looks for the few effects it is about")]

use model::journal::PlannedAction;
use model::{AgentAction, BootId, ExecStatus, ExecutorCommand, NodeId, OpRecord};

use crate::core::attributes::Changed;
use crate::core::interface::Event;
use crate::core::testing::{World, graph, operation};
use crate::core::waiting::Waiting;

/// Gives an action the priority of a post-notification, so that it runs even if its transition is
/// aborted.
fn as_post_notification(action: &str) -> String {
    action
        .replacen("<synapse>", "<synapse priority=\"1000000\">", 1)
        .replace("<attributes ", "<attributes CRM_meta_notify_type='post' ")
}

fn begin(world: &mut World, actions: &[String]) {
    world.graphs.push_back(graph(&actions.concat()));
    world.handle(Event::Replan { reason: "test".into() });
    world.advance(10);
}

fn an_attribute_changes(world: &mut World, value: &str) {
    let (name, value) = ("master-web".to_owned(), Some(value.to_owned()));
    world.handle(Event::Attribute(Changed { node: NodeId(2), set: None, name, value }));
    world.advance(10);
}

#[test]
fn post_start_notifications_of_an_aborted_plan_are_sent_before_replanning() {
    let mut world = World::formed();
    let notify = |id, node| as_post_notification(&operation(id, "notify", node, 0, &[1]));
    let promote = operation(4, "promote", 2, 0, &[2, 3]);
    begin(&mut world, &[operation(1, "start", 2, 0, &[]), notify(2, 2), notify(3, 3), promote]);
    let start = world.one();
    an_attribute_changes(&mut world, "HS:alone");
    let asked = world.plan_requests.len();
    world.ends(&start, 0);
    let notified = world.operations();
    assert_eq!(notified.iter().map(|o| o.action.name()).collect::<Vec<_>>(), ["notify"; 2]);
    world.advance(10);
    assert_eq!(world.plan_requests.len(), asked);
    // One agent does not implement `notify` and the other fails. Neither blocks the next plan or
    // counts as a failure.
    world.ends(&notified[0], 3);
    world.ends(&notified[1], 1);
    world.advance(10);
    assert_eq!(world.plan_requests.len(), asked + 1);
    assert_eq!(world.sent(), [""; 0], "the promotion is for the new plan to decide");
    assert_eq!(world.attribute(3, "fail-count-web#notify_0"), None);
}

#[test]
fn a_start_that_was_not_sent_yet_holds_up_no_plan() {
    let mut world = World::formed();
    world.log = false; // so nothing may start in the new boot
    world.set_view(&[1, 3], true);
    world.boots.insert(NodeId(2), BootId(22));
    world.set_view(&[1, 2, 3], true);
    let notify = as_post_notification(&operation(2, "notify", 3, 0, &[1]));
    begin(&mut world, &[operation(1, "start", 2, 0, &[]), notify]);
    assert_eq!(world.sent(), [""; 0]);
    let asked = world.plan_requests.len();
    an_attribute_changes(&mut world, "HS:alone");
    assert_eq!(world.plan_requests.len(), asked + 1);
}

#[test]
fn an_agent_without_notifications_makes_no_plan_fail() {
    let mut world = World::formed();
    begin(&mut world, &[operation(1, "notify", 2, 0, &[]), operation(2, "stop", 2, 0, &[1])]);
    let (notify, asked) = (world.one(), world.plan_requests.len());
    world.ends(&notify, 3);
    assert_eq!(world.sent(), ["stop web on ser2"]);
    world.advance(10);
    assert_eq!(world.plan_requests.len(), asked);
}

#[test]
fn the_end_of_an_awaited_operation_or_the_loss_of_its_node_leads_to_a_plan() {
    for lost in [false, true] {
        let mut world = World::formed();
        begin(&mut world, &[operation(1, "promote", 2, 0, &[])]);
        let promote = world.one();
        an_attribute_changes(&mut world, "PRI");
        let asked = world.plan_requests.len();
        if lost {
            world.set_view(&[1, 3], true);
        } else {
            world.ends(&promote, 0);
        }
        world.advance(10);
        assert_eq!(world.plan_requests.len(), asked + 1);
    }
}

#[test]
fn a_node_that_does_not_answer_holds_up_no_plan() {
    let mut world = World::formed();
    begin(&mut world, &[operation(1, "promote", 2, 0, &[])]);
    let asked = world.plan_requests.len();
    world.histories.remove(&NodeId(2));
    world.handle(Event::Reconnected { node: NodeId(2) });
    world.advance(600);
    world.advance(10);
    assert_eq!(world.plan_requests.len(), asked + 1);
}

#[test]
fn an_obsolete_queued_start_is_cancelled() {
    let mut world = World::formed();
    begin(&mut world, &[operation(1, "start", 2, 0, &[])]);
    let start = world.one();
    begin(&mut world, &[operation(1, "stop", 2, 0, &[])]);
    let withdrawn = |command: &ExecutorCommand| match command {
        ExecutorCommand::Cancel { operation, transition_key, .. } => {
            *operation == start.name() && *transition_key == start.transition_key
        }
        _ => false,
    };
    assert!(world.sent.iter().any(|(node, command)| *node == NodeId(2) && withdrawn(command)));
    assert_eq!(world.sent(), [""; 0], "it may have begun");
    world.graphs.push_back(graph(&operation(1, "stop", 2, 0, &[])));
    let record = world.record_of(&start, 0);
    world.report(2, OpRecord { status: ExecStatus::Cancelled, ..record });
    assert_eq!(world.sent(), ["stop web on ser2"]);
    assert!(world.entry("web_start_0").is_none(), "it never began");
}

#[test]
fn an_operation_that_an_old_executor_cannot_withdraw_is_still_awaited() {
    let mut world = World::formed();
    begin(&mut world, &[operation(1, "start", 2, 0, &[])]);
    let start = world.one();
    let record = world.record_of(&start, 0);
    let pending = OpRecord { status: ExecStatus::Pending, ..record.clone() };
    world.histories.insert(NodeId(2), vec![pending]);
    an_attribute_changes(&mut world, "1");
    world.report(2, OpRecord { status: ExecStatus::Cancelled, call_id: -1, ..record });
    begin(&mut world, &[operation(1, "start", 3, 0, &[])]);
    assert_eq!(world.sent(), [""; 0]);
}

#[test]
fn a_withdrawal_does_not_begin_a_start_delay_again() {
    let mut world = World::formed();
    let delay = "<attributes CRM_meta_start_delay='5000' ";
    let delayed = [operation(1, "start", 2, 0, &[]).replace("<attributes ", delay)];
    begin(&mut world, &delayed);
    let start = world.one();
    world.advance(2_990);
    world.handle(Event::Replan { reason: "test".into() });
    let record = world.record_of(&start, 0);
    world.report(2, OpRecord { status: ExecStatus::Cancelled, ..record });
    begin(&mut world, &delayed);
    assert_eq!(world.one().start_delay_ms, 2_000);
}

#[test]
fn a_resource_that_keeps_failing_is_recovered_once_per_second() {
    let mut world = World::formed();
    begin(&mut world, &[operation(1, "monitor", 2, 10_000, &[])]);
    let monitor = world.one();
    world.ends(&monitor, 7);
    world.advance(10);
    let asked = world.plan_requests.len();
    world.ends(&monitor, 7);
    world.advance(900);
    assert_eq!(world.plan_requests.len(), asked);
    world.advance(100);
    assert_eq!(world.plan_requests.len(), asked + 1);
    // The delay after a repeated resource failure does not apply to other changes, such as an
    // attribute change.
    world.ends(&monitor, 7);
    an_attribute_changes(&mut world, "x");
    assert_eq!(world.plan_requests.len(), asked + 2);
}

#[test]
fn a_node_other_than_the_dc_also_reports_slow_operations() {
    let mut world = World::formed();
    begin(&mut world, &[operation(1, "start", 2, 0, &[])]);
    world.advance(12_000);
    let deciding = world.controller.waiting(world.clock());
    world.handle(Event::StepDown);
    let following = world.controller.waiting(world.clock());
    for list in [deciding, following] {
        let is_reported = list.iter().any(|what| match what {
            Waiting::Operation { node, action, .. } => node.as_str() == "ser2" && action == "start",
            _ => false,
        });
        assert!(is_reported, "{list:?}");
    }
}

#[test]
fn a_dependency_cycle_is_reported_and_does_not_block_other_actions() {
    let mut world = World::formed();
    let circle = |id, task, after| operation(id, task, 2, 0, &[after]);
    let rest = operation(3, "start", 1, 0, &[]);
    begin(&mut world, &[circle(1, "start", 2), circle(2, "promote", 1), rest]);
    let rest = world.one();
    world.ends(&rest, 0);
    let run = |action| PlannedAction::Run(action, "web".into(), "ser2".into());
    let named =
        Waiting::Circle { actions: vec![run(AgentAction::Start), run(AgentAction::Promote)] };
    assert!(world.controller.waiting(world.clock()).contains(&named));
    begin(&mut world, &[]);
    assert!(!world.controller.waiting(world.clock()).contains(&named), "it is over");
}
