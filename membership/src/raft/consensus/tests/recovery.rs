//! Tests of `pcs quorum recover` after a majority is permanently lost. Only the remaining node with
//! the newest log may continue.

use model::NodeId;

use super::faults::Faults;
use super::world::World;
use crate::raft::consensus::CommitBlocker;
use crate::raft::event::{Event, NewestCopy, Objection, Rejection, RequestId, ResetReason};

/// Returns a five-node cluster in which only nodes 3 and 4 remain. Node 4 lacks the last
/// acknowledged write.
fn two_of_five(seed: u64) -> (World, u64) {
    let mut world = World::new(seed, 5, true);
    world.until_whole(3_000).expect("a new cluster forms");
    world.withheld = Some((NodeId(4), world.core(0).last_index() + 1));
    let write = world.write(0);
    world.run(200);
    assert_eq!((&world.acknowledged, world.missing_at(3)), (&vec![write], vec![write]));
    for lost in [0, 1, 4] {
        world.crash(lost);
    }
    world.run(500);
    world.withheld = None;
    (world, write)
}

fn recover(world: &mut World, index: usize) -> RequestId {
    let id = world.request();
    world.handle_event(index, Event::GoAlone { id, licence: super::PROMOTED });
    id
}

fn objection(world: &World, index: usize, id: RequestId) -> Option<(NodeId, Objection)> {
    world.nodes[index].rejected.iter().find_map(|(rejected, reason)| {
        let Rejection::Objection { node, objection } = reason else { return None };
        (*rejected == id).then_some((*node, *objection))
    })
}

#[test]
fn recovery_is_refused_if_another_survivor_has_newer_entries() {
    let (mut world, write) = two_of_five(7);
    let refused = recover(&mut world, 3);
    world.run(200);
    assert_eq!(objection(&world, 3, refused), Some((NodeId(3), Objection::Newer)));
    let done = recover(&mut world, 2);
    world.run(500);
    assert!(world.nodes[2].done.contains(&done));
    assert_eq!((world.nodes[2].went_alone, world.nodes[3].went_alone), (1, 0));
    for lost in [0, 1, 4] {
        world.boot(lost);
    }
    world.until_whole(20_000).expect("who was not lost after all is taken in");
    assert!(world.nodes.iter().all(|node| node.state == [write]));
}

#[test]
fn a_member_at_a_promotion_counts_as_given_up_only_if_it_has_continued_with_the_old_log() {
    for (continues, reason) in
        [(false, ResetReason::Stale), (true, ResetReason::GivenUp { has_changes: false })]
    {
        let (mut world, _) = two_of_five(7);
        recover(&mut world, 2);
        while world.nodes[2].went_alone == 0 {
            world.step();
        }
        world.crash(2);
        world.crash(3);
        world.boot(3);
        if continues {
            [0, 1, 4].into_iter().for_each(|lost| world.boot(lost));
        }
        world.run(5_000);
        assert_eq!((world.leader().is_some(), world.nodes[3].last_reset), (continues, None));
        world.boot(2);
        world.run(5_000);
        assert_eq!(world.nodes[3].last_reset, Some(reason));
    }
}

#[test]
fn a_member_at_a_promotion_counts_as_given_up_if_the_old_leader_has_sent_it_more_writes() {
    let mut world = World::new(7, 5, true);
    world.until_whole(3_000).expect("a new cluster forms");
    let leader = world.leader().expect("a leader");
    let (promoted, member) = ((leader + 1) % 5, (leader + 2) % 5);
    let minority = [promoted, member].map(|index| world.nodes[index].id.0);
    for other in (1..=5).filter(|node| !minority.contains(node)) {
        world.cut.extend(minority.into_iter().flat_map(|node| [(node, other), (other, node)]));
    }
    world.update_views();
    world.run(2_000);
    recover(&mut world, promoted);
    while world.nodes[promoted].went_alone == 0 {
        world.step();
    }
    world.crash(promoted);
    world.crash(member);
    world.heal();
    world.boot(member);
    let term = world.core(leader).authority();
    world.write(leader);
    world.run(5_000);
    assert_eq!((world.core(member).authority(), world.nodes[member].last_reset), (term, None));
    world.boot(promoted);
    world.run(5_000);
    assert!(matches!(world.nodes[member].last_reset, Some(ResetReason::GivenUp { .. })));
}

#[test]
fn only_one_of_several_concurrent_recoveries_proceeds() {
    for seed in 1..=40 {
        let (mut world, _) = two_of_five(seed);
        let is_calm = seed % 4 == 0;
        if !is_calm {
            world.faults = Faults { lose: 200, delay_ms: 60, fsync_ms: 100, ..Faults::NONE };
        }
        for round in 0..20 {
            let (first, second) = if world.chance.permille(500) { (2, 3) } else { (3, 2) };
            recover(&mut world, first);
            let pause = world.chance.below(150);
            world.run(pause);
            recover(&mut world, second);
            let pause = world.chance.below(4_000);
            world.run(pause);
            let alone = world.nodes.iter().filter(|node| node.went_alone > 0).count();
            assert!(alone <= 1, "seed {seed}, round {round}: {alone} sole voters");
        }
        world.faults = Faults::NONE;
        world.run(5_000);
        recover(&mut world, 2);
        world.run(1_000);
        assert!(world.core(2).is_sole_voter(), "seed {seed}");
        assert!(world.missing_at(2).is_empty());
    }
}

#[test]
fn recovery_names_a_member_that_does_not_respond() {
    let (mut world, _) = two_of_five(7);
    world.handle_event(
        3,
        Event::PersistFailed { seq: 99, error: "no space left on device".to_owned() },
    );
    let refused = recover(&mut world, 2);
    world.run(4_000);
    assert_eq!(objection(&world, 2, refused), Some((NodeId(4), Objection::Silent)));
    // The operator stops the silent node and retries.
    world.crash(3);
    world.run(100);
    let done = recover(&mut world, 2);
    world.run(500);
    assert!(world.nodes[2].done.contains(&done));
}

#[test]
fn a_node_that_returns_without_its_log_counts_as_lost() {
    let mut world = World::new(7, 3, true);
    world.until_whole(3_000).expect("a new cluster forms");
    let write = world.write(0);
    world.run(200);
    world.crash(0);
    world.crash(1);
    world.nodes[1].disk = None;
    world.boot(1);
    world.run(3_000);
    let missing =
        CommitBlocker::VotersMissing { voters: 3, missing: [NodeId(1), NodeId(2)].into() };
    assert_eq!((world.leader(), world.core(2).obstacle()), (None, Some(missing)));
    let done = recover(&mut world, 2);
    world.run(500);
    assert!(world.nodes[2].done.contains(&done), "{:?}", world.nodes[2].rejected);
    world.boot(0);
    world.until_whole(20_000).expect("both are taken in again");
    assert!(world.nodes.iter().all(|node| node.state == [write]));
}

/// Returns a pair whose second node has given way to the first, which crashed before it sent its log.
fn pair_with_interrupted_copy() -> (World, u64) {
    let mut world = World::new(3, 2, true);
    world.until_whole(3_000).expect("a new cluster forms");
    let write = world.write(world.leader().expect("a leader"));
    world.run(500);
    super::pair::go_on_without_the_second(&mut world);
    world.boot(1);
    while !world.core(1).is_replacing() {
        world.step();
    }
    world.crash(0);
    world.run(2_000);
    (world, write)
}

#[test]
fn a_log_that_has_given_way_can_be_promoted_until_the_new_one_arrives() {
    for restarts in [false, true] {
        let (mut world, write) = pair_with_interrupted_copy();
        if restarts {
            world.crash(1);
            world.boot(1);
            world.run(2_000);
        }
        assert_eq!(world.nodes[1].state, [write]);
        assert_eq!(world.core(1).obstacle(), Some(CommitBlocker::GivenUp { by: NodeId(1) }));
        let id = recover(&mut world, 1);
        world.run(500);
        assert!(world.nodes[1].done.contains(&id));
        world.crash(1);
        world.boot(1);
        world.run(2_000);
        assert_eq!((world.core(1).superseded_by(), &world.nodes[1].state), (None, &vec![write]));
    }
}

#[test]
fn an_interrupted_copy_is_repeated_when_the_winner_returns() {
    let (mut world, _) = pair_with_interrupted_copy();
    world.boot(0);
    world.until_whole(20_000).expect("the second node is taken in");
    assert_eq!((world.core(1).superseded_by(), world.missing_at(1)), (None, Vec::new()));
    assert_eq!(world.nodes[1].archives, 1);
}

/// Returns a cluster whose second node has given way to the promoted first one, which crashed before
/// it sent its log. All other nodes are off.
fn interrupted_copy_of_a_promoted_log(nodes: u32) -> World {
    let mut world = World::new(3, nodes, true);
    world.until_whole(3_000).expect("a new cluster forms");
    (1..nodes as usize).for_each(|index| world.crash(index));
    world.run(500);
    recover(&mut world, 0);
    world.run(500);
    world.boot(1);
    while !world.core(1).is_replacing() {
        world.step();
    }
    world.crash(0);
    world.run(500);
    world
}

#[test]
fn a_log_that_has_given_way_does_not_count_for_a_majority() {
    for (nodes, has_majority) in [(3, false), (5, true)] {
        let mut world = interrupted_copy_of_a_promoted_log(nodes);
        (2..nodes as usize).for_each(|index| world.boot(index));
        world.run(8_000);
        assert_eq!(world.core(2).has_voter_majority(), has_majority);
        assert_eq!(world.core(1).superseded_by().is_none(), has_majority);
        for index in 2..nodes as usize {
            assert_eq!(world.core(index).can_vote(NodeId(2)), has_majority);
        }
    }
}

#[test]
fn a_promotion_outranks_the_log_that_did_not_arrive_whatever_the_clock_says() {
    let mut world = interrupted_copy_of_a_promoted_log(3);
    world.crash(1);
    world.boot(1);
    world.run(2_000);
    recover(&mut world, 1);
    world.run(500);
    let promotion = world.core(1).last_promotion();
    world.crash(1);
    world.boot(0);
    assert!(promotion > world.core(0).last_promotion());
}

#[test]
fn of_two_equal_copies_the_one_that_knows_of_a_new_voter_is_newer() {
    let mut world = World::new(7, 4, true);
    world.until_whole(3_000).expect("a new cluster forms");
    for index in [3, 2] {
        let (id, node) = (world.request(), world.nodes[index].id);
        world.handle_event(0, Event::Leave { id, node });
        world.run(200);
        world.crash(index);
        world.run(200);
    }
    world.boot(3);
    world.run(2_000);
    assert_eq!(world.core(0).voters().len(), 3);
    world.boot(2);
    let all_four = (0..2_000).any(|_| {
        world.step();
        world.core(0).voters().len() == 4
    });
    assert!(all_four);
    world.cut_off(1);
    world.crash(2);
    world.crash(3);
    world.run(1_000);
    world.heal();
    world.run(1_000);
    assert!(world.core(1).has_voter_majority() && !world.core(0).has_voter_majority());
    assert_eq!(world.core(0).newest_copy(), NewestCopy::Here);
    assert_eq!(world.core(1).newest_copy(), NewestCopy::On(NodeId(1)));
}
