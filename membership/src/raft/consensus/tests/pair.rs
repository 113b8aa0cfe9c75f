//! Tests the safety rules of the replicated log in a two-node cluster with fencing. Each rule has
//! one scenario.
//!
//! A scenario must pass when its rule is enabled and fail when the rule is disabled. The rules of
//! the DC are tested in `record_stories`.

use model::NodeId;

use super::rules::Rule;
use super::stories::pair_with_a_learner;
use super::world::World;
use crate::raft::event::{Event, VoterChange};

const FIRST: NodeId = NodeId(1);
const SECOND: NodeId = NodeId(2);

fn pair(removed: Option<Rule>) -> World {
    let mut world = World::new(7, 2, true);
    world.until_whole(3_000).expect("a new cluster forms");
    world.removed = removed;
    world
}

/// Makes node `by` fence its peer with a device that succeeds immediately.
fn fence(world: &mut World, by: usize) {
    world.faults.device_fails = 0;
    world.faults.device_ms = 1;
    world.request_fencing(by);
    world.run(100);
}

/// Crashes the second node of a two-node cluster. The first node fences it, continues alone and
/// acknowledges a write.
pub(super) fn go_on_without_the_second(world: &mut World) {
    world.crash(1);
    world.run(20);
    fence(world, 0);
    let write = world.write(0);
    world.run(100);
    assert!(world.core(0).is_sole_voter() && world.acknowledged.contains(&write));
}

/// Isolates the first node and lets the second fence it. The second node lacks acknowledged writes,
/// so it must not continue alone.
fn lose_the_first(world: &mut World) {
    world.cut_off(0);
    world.run(20);
    fence(world, 1);
}

fn an_old_greeting_arrives(world: &mut World) {
    let (from, old) = world.last_greeting[&SECOND].clone();
    go_on_without_the_second(world);
    world.boot(1);
    // Keep both nodes in one membership, but drop the Raft messages between them.
    world.cut.extend([(1, 2), (2, 1)]);
    world.run(50);
    let bytes = world.as_read(1, from, old);
    world.handle_event(1, Event::Step { from, bytes });
    lose_the_first(world);
}

fn an_outdated_node_returns_for_a_moment(world: &mut World) {
    go_on_without_the_second(world);
    world.boot(1);
    world.run(40);
    lose_the_first(world);
}

fn an_outdated_node_starts_alone(world: &mut World) {
    go_on_without_the_second(world);
    world.cut_off(0);
    world.boot(1);
    world.run(20);
    lose_the_first(world);
}

fn a_confirmation_arrives_after_a_restart(world: &mut World) {
    world.cut_off(0);
    world.run(20);
    world.faults.device_fails = 0;
    world.request_fencing(0);
    world.fencings[0].strike = Some(world.now + 10);
    world.fencings[0].result_at = world.now + 10_000;
    world.run(50);
    world.crash(0);
    world.boot(0);
    world.boot(1);
    world.heal();
    world.until_whole(5_000).expect("both are back");
    world.cut_off(0);
    world.run(20);
    world.fencings[0].result_at = world.now;
    world.run(100);
    world.write(0);
    world.run(100);
    fence(world, 1);
}

fn the_fenced_node_is_back_before_the_confirmation(world: &mut World) {
    world.cut_off(0);
    world.run(20);
    world.faults.device_fails = 0;
    world.request_fencing(0);
    world.fencings[0].strike = Some(world.now + 10);
    world.fencings[0].result_at = world.now + 10_000;
    world.run(50);
    world.boot(1);
    world.heal();
    world.run(100);
    world.cut_off(0);
    world.run(20);
    world.fencings[0].result_at = world.now;
    world.run(100);
    world.write(0);
    world.run(100);
    fence(world, 1);
}

/// Makes the first node acknowledge a write and then lose power.
fn lose_the_leader_after_a_write(world: &mut World) {
    world.write(0);
    while world.acknowledged.is_empty() {
        world.step();
    }
    world.crash(0);
}

fn the_leader_is_lost_right_after_an_acknowledgement(world: &mut World) {
    lose_the_leader_after_a_write(world);
    world.run(20);
    fence(world, 1);
    assert_eq!(world.nodes[1].went_alone, 1);
}

fn the_survivor_loses_power_before_it_is_alone_on_disk(world: &mut World) {
    world.crash(1);
    world.run(20);
    world.faults.fsync_ms = 100_000;
    fence(world, 0);
    // A node with a log of its own would return to it.
    world.nodes[1].disk = None;
    world.boot(1);
    world.faults.fsync_ms = 0;
    world.run(200);
    world.nodes[0].batches.clear();
    world.crash(0);
    world.boot(0);
    if let Err(why) = world.until_whole(20_000) {
        world.record_violation(why);
    }
}

fn a_newcomer_lacks_an_acknowledged_write(world: &mut World) {
    let removed = world.removed;
    *world = pair_with_a_learner();
    world.removed = removed;
    // Make node 1, the only voter, commit node 2's promotion and a write together. Node 2 receives
    // only the promotion.
    world.coalesce_completions = true;
    world.withheld = Some((SECOND, world.core(0).last_index() + 2));
    let id = world.request();
    world.handle_event(0, Event::Change { id, changes: vec![VoterChange::Promote(SECOND)] });
    let write = world.write(0);
    while world.core(1).voters().len() < 2 {
        world.step();
    }
    assert_eq!((&world.acknowledged, world.missing_at(1)), (&vec![write], vec![write]));
    world.crash(0);
    world.run(20);
    fence(world, 1);
}

fn a_new_leader_does_not_know_yet_what_is_committed(world: &mut World) {
    lose_the_leader_after_a_write(world);
    world.boot(0);
    for _ in 0..200 {
        world.step();
        if world.may_decide(1) {
            world.check_decider(1);
        }
    }
}

fn the_only_voter_restarts_and_meets_the_outdated_node(world: &mut World) {
    go_on_without_the_second(world);
    world.crash(0);
    world.boot(0);
    world.boot(1);
    for _ in 0..4 {
        if !world.core(1).has_met(FIRST) {
            world.step();
        }
    }
    lose_the_first(world);
}

/// A safety rule, a scenario that exercises it, and the violation expected if the rule is disabled.
type Scenario = (Rule, fn(&mut World), &'static str);

#[test]
fn removing_any_log_rule_causes_a_violation() {
    const LOST: &str = "without acknowledged writes";
    let stories: [Scenario; 10] = [
        (Rule::Sessions, an_old_greeting_arrives, LOST),
        (Rule::Lineages, an_outdated_node_returns_for_a_moment, LOST),
        (Rule::HasMet, an_outdated_node_starts_alone, LOST),
        (Rule::SameIncarnation, a_confirmation_arrives_after_a_restart, LOST),
        (Rule::Condemned, the_fenced_node_is_back_before_the_confirmation, LOST),
        (Rule::WholeLog, the_leader_is_lost_right_after_an_acknowledgement, LOST),
        (Rule::OnDisk, the_survivor_loses_power_before_it_is_alone_on_disk, "not whole"),
        (Rule::Marker, a_newcomer_lacks_an_acknowledged_write, LOST),
        (Rule::OwnTerm, a_new_leader_does_not_know_yet_what_is_committed, LOST),
        (Rule::Replay, the_only_voter_restarts_and_meets_the_outdated_node, LOST),
    ];
    let mut wrong = Vec::new();
    for (rule, story, expected) in stories {
        for removed in [None, Some(rule)] {
            let mut world = pair(removed);
            world.trace = std::env::var_os("RAFT_TRACE").map(|_| Vec::new());
            story(&mut world);
            let violation = world.violation.clone();
            println!("{rule:?}, removed: {removed:?}: {violation:?}");
            let as_expected = match (removed, &violation) {
                (None, violation) => violation.is_none(),
                (Some(_), Some(violation)) => violation.contains(expected),
                (Some(_), None) => false,
            };
            if !as_expected {
                println!("{}", world.trace.unwrap_or_default().join("\n"));
                wrong.push((rule, removed, violation));
            }
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}
