//! Tests of the controller's fencing requests and its handling of their results.

#![allow(clippy::wildcard_enum_match_arm, reason = "a story looks for the few effects it is about")]

use model::{BootId, NodeId};

use crate::core::entry::{NodeRecord, RecordState};
use crate::core::interface::{Effect, Event};
use crate::core::testing::{
    World, cluster_event, fence_requests, graph, operation, planned, record, with_nodes,
};
use crate::core::waiting::Waiting;

#[test]
fn a_failed_fencing_is_reported_and_retried_with_backoff() {
    let mut world = World::formed();
    world.set_view(&[1, 3], true);
    world.effects.clear();
    world.graphs.push_back(graph(
        &[cluster_event(1, "stonith", 2), operation(2, "start", 1, 0, &[1])].concat(),
    ));
    world.handle(Event::Replan { reason: "test".into() });
    world.advance(10);
    let fence =
        Effect::Fence { node: NodeId(2), boot: BootId(2), action: "reboot".into(), delay_ms: 0 };
    assert!(world.effects.contains(&fence));
    let asked = world.plan_requests.len();
    let (node, boot, reason) = (NodeId(2), BootId(2), "no device".to_owned());
    world.handle(Event::FencingFailed { node, boot, ends_boot: true, reason });
    world.advance(900);
    assert_eq!((world.sent(), world.plan_requests.len()), (Vec::new(), asked));
    let progress = crate::core::interface::FencingProgress {
        failure: Some("no device".to_owned()),
        retry_in_ms: Some(100),
        ..Default::default()
    };
    let waiting = world.controller.waiting(world.clock());
    assert_eq!(waiting, [Waiting::Fencing { node: "ser2".into(), progress }]);
    for pause in [1_000, 2_000, 4_000] {
        let asked = world.plan_requests.len();
        world.graphs.push_back(graph(&cluster_event(1, "stonith", 2)));
        world.advance(200);
        assert_eq!(world.plan_requests.len(), asked + 1, "after {pause} ms");
        world.handle(Event::FencingFailed {
            node,
            boot,
            ends_boot: true,
            reason: "no device".to_owned(),
        });
        world.advance(2 * pause - 300);
        assert_eq!(world.plan_requests.len(), asked + 1, "before {} ms", 2 * pause);
        world.advance(100);
    }
}

fn stonith(verb: &str) -> String {
    let wanted = format!("<attributes CRM_meta_stonith_action=\"{verb}\"/></crm_event>");
    cluster_event(1, "stonith", 2).replace("</crm_event>", &wanted)
}

#[test]
fn an_unfencing_result_does_not_count_as_a_fencing() {
    let mut world = World::formed();
    world.graphs.push_back(graph(&stonith("on")));
    world.handle(Event::Replan { reason: "test".into() });
    world.advance(10);
    world.set_view(&[1, 3], true);
    world.graphs.push_back(graph(&[stonith("off"), operation(2, "start", 1, 0, &[1])].concat()));
    world.handle(Event::Replan { reason: "test".into() });
    world.advance(10);
    assert_eq!(fence_requests(&world), [BootId(2); 2], "one for each");
    let (node, boot) = (NodeId(2), BootId(2));
    world.handle(Event::Unfenced { node, boot });
    assert_eq!(world.sent(), [""; 0], "it may run resources");
    // A fencing was requested while the node was being unfenced. The unfencing now fails, and the
    // fencing must remain pending.
    let reason = "it is being fenced".to_owned();
    world.handle(Event::FencingFailed { node, boot, ends_boot: false, reason });
    let waiting = world.controller.waiting(world.clock());
    let is_running = matches!(&waiting[..], [Waiting::Fencing { progress, .. }] if progress.running_ms.is_some());
    assert!(is_running, "{waiting:?}");
}

#[test]
fn an_unfencing_is_valid_for_one_boot_only() {
    let mut world = World::formed();
    for boot in [2, 22] {
        world.graphs.push_back(graph(&stonith("on")));
        world.handle(Event::Replan { reason: "test".into() });
        world.advance(10);
        assert_eq!(fence_requests(&world).last(), Some(&BootId(boot)));
        world.boots.insert(NodeId(2), BootId(22));
        world.set_view(&[1, 2, 3], true);
        world.handle(Event::Unfenced { node: NodeId(2), boot: BootId(boot) });
        let is_unfenced = world.entry("status-2-.node-unfenced").is_some();
        assert_eq!(is_unfenced, boot == 22, "for boot {boot}");
    }
}

#[test]
fn a_confirmed_fencing_lets_the_plan_go_on() {
    let mut world = World::formed();
    world.set_view(&[1, 3], true);
    world.graphs.push_back(graph(
        &[cluster_event(1, "stonith", 2), operation(2, "start", 1, 0, &[1])].concat(),
    ));
    world.handle(Event::Replan { reason: "test".into() });
    world.advance(10);
    assert_eq!(world.sent(), [""; 0]);
    let (node, boot) = (NodeId(2), Some(BootId(2)));
    world.handle(Event::Fenced { node, boot, proof: "the agent says so".into() });
    assert_eq!(world.sent(), ["start web on ser1"]);
}

#[test]
fn a_node_that_is_back_in_another_boot_when_the_plan_comes_is_not_fenced() {
    let mut world = World::formed();
    world.log = false; // nothing is written down yet about the new boot
    world.boots.insert(NodeId(2), BootId(22));
    world.set_view(&[1, 2, 3], true);
    world.graphs.push_back(graph(
        &[cluster_event(1, "stonith", 2), operation(2, "start", 1, 0, &[1])].concat(),
    ));
    world.handle(Event::Replan { reason: "made before it came".into() });
    world.advance(10);
    assert_eq!(fence_requests(&world), []);
    assert_eq!(world.sent(), ["start web on ser1"]);
}

#[test]
fn a_node_that_is_back_in_the_same_boot_when_the_plan_comes_is_not_fenced() {
    let mut world = World::formed();
    world.scheduler = false;
    world.set_view(&[1, 3], true);
    world.graphs.push_back(graph(&cluster_event(1, "stonith", 2)));
    let outdated = world.answer();
    world.histories.remove(&NodeId(2));
    world.set_view(&[1, 2, 3], true);
    world.advance(5_000);
    world.handle(outdated);
    assert_eq!(fence_requests(&world), []);
}

/// Returns a cluster in which the fencing of node 2 is pending.
fn fencing() -> World {
    let mut world = World::formed();
    world.set_view(&[1, 3], true);
    world.graphs.push_back(graph(&cluster_event(1, "stonith", 2)));
    world.handle(Event::Replan { reason: "test".into() });
    world.advance(10);
    world
}

#[test]
fn fencing_targets_the_observed_boot_even_if_the_log_has_an_older_one() {
    let mut world = World::formed();
    world.log = false; // nothing is written down about the new boot
    world.boots.insert(NodeId(2), BootId(22));
    world.set_view(&[1, 2, 3], true);
    world.set_view(&[1, 3], true);
    world.handle(Event::NodeRecords(world.records.clone()));
    world.graphs.push_back(graph(&cluster_event(1, "stonith", 2)));
    world.handle(Event::Replan { reason: "test".into() });
    world.advance(10);
    assert_eq!(fence_requests(&world), [BootId(22)]);
}

#[test]
fn a_record_newer_than_the_view_does_not_count_as_a_reboot() {
    let mut world = World::formed();
    let (node, boot) = (NodeId(2), BootId(22));
    world.records.insert(node, NodeRecord::new(node, boot, RecordState::Active));
    world.handle(Event::NodeRecords(world.records.clone()));
    // Make this node the DC while node 2 does not answer. Node 2 has rebooted, but this node has
    // not seen its new boot ID yet.
    world.histories.remove(&node);
    world.lead(2);
    let actions = [cluster_event(1, "stonith", 2), operation(2, "start", 1, 0, &[1])];
    world.graphs.push_back(graph(&actions.concat()));
    world.advance(700);
    assert_eq!(world.sent(), [""; 0]);
    assert_eq!(fence_requests(&world).len(), 1);
}

#[test]
fn a_boot_that_has_not_joined_ends_the_recorded_one_only_if_it_is_later() {
    for is_later in [false, true] {
        let (mut world, node, other) = (World::formed(), NodeId(2), BootId(22));
        world.histories.remove(&node);
        if is_later {
            world.boots.insert(node, other);
            world.set_view(&[1, 2, 3], true);
        } else {
            world.records.insert(node, NodeRecord::new(node, other, RecordState::Active));
            world.handle(Event::NodeRecords(world.records.clone()));
        }
        world.lead(2);
        world.set_view(&[1, 3], true);
        assert_eq!(world.node_state(2) == ("down".into(), "down".into()), is_later);
        assert_eq!(world.records[&node].state == RecordState::Fenced, is_later);
    }
}

#[test]
fn a_late_confirmation_proves_nothing_of_a_later_boot() {
    let mut world = fencing();
    assert_eq!(fence_requests(&world), [BootId(2)]);
    // Let the node reboot and rejoin before the confirmation of its fencing arrives. It may then
    // run resources again.
    world.boots.insert(NodeId(2), BootId(22));
    world.set_view(&[1, 2, 3], true);
    world.advance(10);
    let (node, boot) = (NodeId(2), Some(BootId(2)));
    assert_eq!(world.records[&node].state, RecordState::Active);
    world.handle(Event::Fenced { node, boot, proof: "the agent says so".into() });
    assert_eq!(world.records[&node].state, RecordState::Active);
    assert_eq!(world.records[&node].boot, BootId(22));
    // If the node is lost again, the old confirmation must not mark it as fenced.
    world.set_view(&[1, 3], true);
    world.handle(Event::Fenced { node, boot, proof: "the agent says so again".into() });
    assert_eq!(world.records[&node].state, RecordState::Active);
    assert_ne!(world.node_state(2), ("down".into(), "down".into()));
    // A manual confirmation is also ignored while the node is a member.
    world.set_view(&[1, 2, 3], true);
    world.handle(Event::Fenced { node, boot: None, proof: "a human says so".into() });
    assert_eq!(world.records[&node].state, RecordState::Active);
}

#[test]
fn a_node_that_was_confirmed_off_by_mistake_serves_again_when_it_is_back() {
    let mut world = World::formed();
    world.set_view(&[1, 3], true);
    let node = NodeId(2);
    world.handle(Event::Fenced { node, boot: None, proof: "a human says so".into() });
    assert_eq!(world.records[&node].state, RecordState::Fenced);
    // The node was running all along and is now reconnected.
    world.set_view(&[1, 2, 3], true);
    world.advance(10);
    assert_eq!(
        (world.records[&node].state, world.records[&node].boot),
        (RecordState::Active, BootId(2))
    );
    world.graphs.push_back(graph(&operation(1, "start", 2, 0, &[])));
    world.handle(Event::Replan { reason: "test".into() });
    world.advance(10);
    assert_eq!(world.sent().len(), 1, "something is started there");
}

#[test]
fn a_node_that_goes_down_while_it_is_fenced_is_not_fenced_twice() {
    let mut world = World::formed();
    let fence = graph(&cluster_event(1, "stonith", 2));
    world.graphs.push_back(fence.clone());
    world.handle(Event::Replan { reason: "its stop failed".into() });
    world.advance(10);
    assert_eq!(fence_requests(&world), [BootId(2)]);
    world.graphs.push_back(fence.clone());
    world.set_view(&[1, 3], true);
    world.advance(10);
    assert_eq!(fence_requests(&world), [BootId(2)], "the one under way will do");
    // Reboot the node while its fencing is pending. That fencing proves nothing about the new boot,
    // so a new request is needed.
    world.boots.insert(NodeId(2), BootId(22));
    world.set_view(&[1, 2, 3], true);
    world.graphs.push_back(fence);
    world.handle(Event::Replan { reason: "its stop failed again".into() });
    world.advance(10);
    assert_eq!(fence_requests(&world), [BootId(2), BootId(22)]);
    let (node, boot) = (NodeId(2), BootId(2));
    world.handle(Event::FencingFailed { node, boot, ends_boot: true, reason: "too late".into() });
    let waiting = world.controller.waiting(world.clock());
    assert!(!format!("{waiting:?}").contains("too late"), "nobody waits for that one: {waiting:?}");
    world.handle(Event::Fenced { node, boot: Some(BootId(22)), proof: "the agent".into() });
    assert_eq!(world.records[&node].state, RecordState::Fenced);
}

#[test]
fn without_fencing_a_silent_member_is_not_taken_for_one_that_is_off() {
    let mut world = World::formed();
    world.histories.remove(&NodeId(3));
    world.lead(2);
    world.advance(600);
    let (_, document) = world.plan_requests.last().unwrap();
    let state = document.child("status").unwrap().find_id("3").unwrap();
    assert_eq!(state.get("join"), Some("member"));
    assert!(state.find_id("status-3-maintenance").is_some());
    assert!(world.entry("status-3-maintenance").is_none(), "only the scheduler sees it so");
}

#[test]
fn with_fencing_a_silent_member_is_not_taken_for_one_that_runs_nothing() {
    let mut world = World::formed();
    with_fencing(&mut world);
    world.histories.remove(&NodeId(3));
    world.lead(2);
    world.advance(600);
    let (_, document) = world.plan_requests.last().unwrap();
    let state = document.child("status").unwrap().find_id("3").unwrap();
    assert!(state.find_id("status-3-maintenance").is_some());
}

#[test]
fn an_unresponsive_member_cannot_leave_before_its_resources_stop() {
    let mut world = World::formed();
    let text = with_nodes(crate::core::testing::CONFIG);
    world.handle(Event::Config(std::sync::Arc::new(cib::parse(&text).unwrap())));
    world.histories.insert(NodeId(3), vec![record("web", "start", 0, 0, 1)]);
    world.handle(Event::Reconnected { node: NodeId(3) });
    world.advance(10);
    let history = world.histories.remove(&NodeId(3)).unwrap();
    world.lead(2);
    world.handle(Event::LeaveAsked { node: NodeId(3) });
    world.advance(600);
    assert!(world.attribute(3, "shutdown").is_some());
    // The plan must not let the unresponsive node shut down. The node could respond while the
    // scheduler is running, and the plan would then be executed.
    let leaves = |world: &World| planned(world).iter().any(|action| action.contains("shut down"));
    assert!(!leaves(&world), "{:?}", planned(&world));
    world.histories.insert(NodeId(3), history);
    world.advance(2_500);
    world.advance(10);
    let plan = planned(&world);
    assert!(leaves(&world) && plan.iter().any(|action| action == "stop web on ser3"), "{plan:?}");
}

fn with_fencing(world: &mut World) {
    let text = with_nodes(crate::core::testing::CONFIG)
        .replace("value=\"false\"", "value=\"true\"")
        .replace("<group", "<primitive id=\"fence\" class=\"stonith\" type=\"fence_x\"/><group");
    world.handle(Event::Config(std::sync::Arc::new(cib::parse(&text).unwrap())));
    world.advance(10);
}

#[test]
fn a_lost_node_is_fenced_unless_it_left_cleanly_or_is_confirmed_off() {
    let mut world = World::formed();
    with_fencing(&mut world);
    world.histories.insert(NodeId(2), vec![record("web", "start", 0, 0, 1)]);
    world.handle(Event::Reconnected { node: NodeId(2) });
    world.advance(10);
    world.set_view(&[1, 3], true);
    let fences = |world: &World| planned(world).contains(&"fence ser2".to_owned());
    assert!(fences(&world), "{:?}", planned(&world));
    let starts = planned(&world).iter().any(|action| action.starts_with("start web"));
    assert!(starts, "it is recovered in the same plan: {:?}", planned(&world));
    world.handle(Event::Fenced { node: NodeId(2), boot: None, proof: "a human says so".into() });
    world.advance(10);
    assert!(!fences(&world), "{:?}", planned(&world));

    let mut world = World::formed();
    with_fencing(&mut world);
    world.graphs.push_back(graph(&cluster_event(1, "do_shutdown", 2)));
    world.handle(Event::LeaveAsked { node: NodeId(2) });
    world.set_view(&[1, 3], true);
    world.advance(10);
    assert!(!fences(&world), "{:?}", planned(&world));
}

#[test]
fn a_pending_start_is_replanned_on_the_same_node() {
    let mut world = World::formed();
    with_fencing(&mut world);
    for node in 1..=3 {
        let probe = |name| record(name, "monitor", 0, 7, 1);
        world.histories.insert(NodeId(node), vec![probe("web"), probe("fence")]);
        world.handle(Event::Reconnected { node: NodeId(node) });
    }
    world.graphs.push_back(graph(&operation(1, "start", 2, 0, &[])));
    world.handle(Event::Replan { reason: "test".into() });
    world.advance(10);
    assert_eq!(world.sent(), ["start web on ser2"]);
    world.handle(Event::Replan { reason: "test".into() });
    world.advance(10);
    let planned = planned(&world);
    assert!(planned.contains(&"start web on ser2".to_owned()), "{planned:?}");
    assert!(!planned.iter().any(|action| action.starts_with("stop web")), "{planned:?}");
}

#[test]
fn a_fenced_node_that_is_still_a_member_is_reported() {
    let mut world = World::formed();
    let (node, boot) = (NodeId(2), Some(BootId(2)));
    world.handle(Event::Fenced { node, boot, proof: "the agent says so".into() });
    let waiting = world.controller.waiting(world.clock());
    assert_eq!(waiting, [Waiting::StillHere { node: "ser2".into() }]);
}

/// Returns a cluster with fencing whose new DC has not received the history of `ser3`.
fn with_unknown_member(graph_of_new_dc: String) -> World {
    let mut world = World::formed();
    let config = with_nodes(crate::core::testing::CONFIG).replace("\"false\"", "\"true\"");
    world.handle(Event::Config(cib::parse(&config).unwrap().into()));
    world.advance(10);
    world.histories.remove(&NodeId(3));
    world.graphs.push_back(graph_of_new_dc);
    world.lead(2);
    world
}

#[test]
fn a_new_dc_promotes_nothing_before_it_knows_the_history_of_each_member() {
    let promote = || graph(&operation(1, "promote", 2, 0, &[]));
    let mut world = with_unknown_member(promote());
    world.advance(600);
    assert!(world.graphs.is_empty(), "the plan was made");
    assert_eq!(world.sent(), [""; 0]);
    world.histories.insert(NodeId(3), Vec::new());
    world.graphs.push_back(promote());
    world.advance(2_000);
    world.advance(10);
    assert_eq!(world.sent().len(), 1);
}

#[test]
fn a_slow_plan_is_void_when_a_member_has_joined_meanwhile() {
    let mut world = with_unknown_member(graph(&operation(1, "promote", 2, 0, &[])));
    world.scheduler = false;
    world.advance(600);
    let outdated = world.answer();
    world.histories.insert(NodeId(3), vec![record("web", "promote", 0, 0, 1)]);
    world.advance(2_000);
    assert_eq!(world.node_state(3).0, "member");
    world.handle(outdated);
    assert_eq!(world.sent(), [""; 0]);
}

#[test]
fn a_lost_node_is_fenced_before_a_member_if_fencings_are_serial() {
    let mut world = World::formed();
    world.set_view(&[1, 2], true);
    world.effects.clear();
    let after_member = "<inputs><trigger><crm_event id=\"1\"/></trigger></inputs>";
    let lost = cluster_event(2, "stonith", 3).replace("<inputs/>", after_member);
    assert!(lost.contains(after_member));
    world.graphs.push_back(graph(&[cluster_event(1, "stonith", 2), lost].concat()));
    world.handle(Event::Replan { reason: "test".into() });
    world.advance(10);
    assert_eq!(fence_requests(&world), [BootId(3)]);
    world.handle(Event::Fenced { node: NodeId(3), boot: Some(BootId(3)), proof: "off".into() });
    world.advance(10);
    assert_eq!(fence_requests(&world), [BootId(3), BootId(2)]);
}
