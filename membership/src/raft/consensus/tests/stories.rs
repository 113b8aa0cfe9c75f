//! Scenario tests of the replicated log.

use model::NodeId;

use super::faults::{Alone, Faults};
use super::world::{Batch, World};
use crate::raft::consensus::{CommitBlocker, InFlight, LogRole};
use crate::raft::event::{Event, Licence, Rejection, VoterChange};

fn whole(count: u32) -> World {
    let mut world = World::new(7, count, true);
    world.until_whole(3_000).expect("a new cluster forms");
    world
}

#[test]
fn a_marked_cluster_bootstraps_and_elects_its_first_node() {
    let world = whole(3);
    assert_eq!(world.leader(), Some(0));
    assert!(world.nodes.iter().all(|node| !node.marked));
    assert_eq!(world.core(1).standing(), LogRole::Voter);
}

#[test]
fn a_log_is_unwritten_until_there_was_a_leader_with_something_to_write() {
    let mut world = World::new(7, 3, true);
    world.crash(1);
    world.crash(2);
    world.run(1_000);
    let is_unwritten = |world: &World| world.nodes[0].disk.as_ref().unwrap().is_unwritten();
    assert!(is_unwritten(&world), "it was born alone");
    world.boot(1);
    world.run(1_000);
    assert!(world.leader().is_some() && is_unwritten(&world));
    world.write(world.leader().unwrap_or(0));
    world.run(200);
    assert!(!is_unwritten(&world));
}

#[test]
fn unmarked_empty_stores_bootstrap_once_all_nodes_are_present() {
    let mut world = World::new(3, 3, false);
    world.crash(2);
    world.run(2_000);
    let waiting = CommitBlocker::NotCreated { waiting_for: [NodeId(3)].into() };
    assert_eq!(world.core(0).obstacle(), Some(waiting));
    world.boot(2);
    world.until_whole(3_000).expect("the whole nodelist is here");
}

#[test]
fn a_restart_during_bootstrap_does_not_prevent_cluster_formation() {
    let mut hard = 0;
    for seed in 1..=5_000 {
        // Try more than 300 seeds if needed, until the rare case has occurred in which a node must
        // make itself the only voter.
        if seed > 300 && hard > 0 {
            break;
        }
        let mut world = World::new(seed, 3, false);
        world.faults = Faults { fsync_ms: 300, delay_ms: 20, ..Faults::NONE };
        let pause = world.chance.below(300);
        world.run(pause);
        world.crash(1);
        let pause = world.chance.below(300);
        world.run(pause);
        world.boot(1);
        world.until_whole(20_000).unwrap_or_else(|why| panic!("seed {seed}: {why}"));
        hard += world.nodes.iter().map(|node| node.went_alone).sum::<u32>();
    }
    assert!(hard > 0, "in no case had the others given up what one of them relied on");
}

#[test]
fn a_write_is_applied_everywhere_and_acknowledged_once() {
    let mut world = whole(3);
    let write = world.write(0);
    world.run(200);
    assert_eq!(world.acknowledged, [write]);
    assert!(world.nodes.iter().all(|node| node.state == [write]));
    world.write(1);
    let refused = &world.nodes[1].rejected[0].1;
    assert_eq!(*refused, Rejection::NotLeader { leader: Some(NodeId(1)) });
}

#[test]
fn survivors_elect_within_milliseconds_of_the_second_detection() {
    let mut world = whole(3);
    // Node 2 detects the loss immediately, and node 3 detects it 300 ms later.
    world.crash(0);
    let lost = world.now;
    let late = world.nodes[2].take_next_view();
    world.run(290);
    assert_eq!(world.leader(), None, "the lease of the second survivor still holds");
    world.nodes[2].give_view(lost + 300, late);
    let noticed = world.now.max(lost + 300);
    while world.leader().is_none() && world.now < noticed + 1_000 {
        world.step();
    }
    assert!(world.now <= noticed + 40, "{} ms", world.now - noticed);
}

#[test]
fn survivors_that_campaign_at_once_split_the_votes_for_a_moment_only() {
    let mut world = whole(3);
    world.crash(0);
    // Let node 3 detect the leader's loss 20 ms before node 2. That cancels out node 3's longer
    // election delay, so both campaign at once.
    let lost = world.now;
    let views = [1, 2].map(|index| world.nodes[index].take_next_view());
    let [second, third] = views;
    world.nodes[2].give_view(lost + 20, third);
    world.nodes[1].give_view(lost + 40, second);
    while world.leader().is_none() && world.now < lost + 2_000 {
        world.step();
    }
    let took = world.now - lost - 40;
    let split = world.core(1).authority().1.0.max(world.core(2).authority().1.0);
    assert!(split > 2, "they were to meet: term {split}");
    assert!(took <= 150, "{took} ms");
}

#[test]
fn a_leader_without_a_quorum_of_voters_steps_down_and_a_minority_elects_nobody() {
    let mut world = whole(3);
    world.cut_off(0);
    world.run(2_000);
    assert!(!world.nodes[0].leadership.is_leader);
    assert!(world.leader().is_some_and(|leader| leader != 0));
    let missing =
        CommitBlocker::VotersMissing { voters: 3, missing: [NodeId(2), NodeId(3)].into() };
    assert_eq!(world.core(0).obstacle(), Some(missing));
    world.heal();
    world.until_whole(3_000).expect("healed");
}

#[test]
fn a_pair_does_not_write_without_its_other_half() {
    let mut world = whole(2);
    world.crash(0);
    world.run(3_000);
    assert_eq!(world.leader(), None);
    let missing = CommitBlocker::VotersMissing { voters: 2, missing: [NodeId(1)].into() };
    assert_eq!(world.core(1).obstacle(), Some(missing));
    world.boot(0);
    world.until_whole(3_000).expect("both are back");
}

#[test]
fn a_pairs_survivor_goes_alone_unlicensed_and_takes_the_other_in_again() {
    let mut world = whole(2);
    world.faults.alone = Alone::Unlicensed;
    let first = world.write(0);
    world.run(100);
    world.crash(0);
    let lost = world.now;
    while world.leader().is_none() && world.now < lost + 2_000 {
        world.step();
    }
    assert_eq!(world.leader(), Some(1));
    assert!(world.now - lost < 300, "{} ms", world.now - lost);
    assert!(world.core(1).is_sole_voter() && world.core(1).is_unlicensed());
    let second = world.write(1);
    world.run(100);
    world.boot(0);
    world.until_whole(5_000).expect("the other is taken in");
    world.run(200);
    assert_eq!(world.nodes[0].state, [first, second]);
    assert_eq!((world.nodes[0].resets, world.nodes[0].archives), (1, 1));
    assert!(!world.core(1).is_unlicensed(), "whole again");
    assert_eq!(world.core(0).generation().0, 2);
}

#[test]
fn two_halves_that_went_alone_become_one_and_the_newer_document_wins() {
    let mut world = whole(2);
    world.faults.alone = Alone::Unlicensed;
    world.cut_off(0);
    world.run(1_000);
    assert!(world.nodes.iter().all(|node| node.leadership.acting), "both go on");
    world.write(0);
    let kept = world.write(1);
    world.handle_event(1, Event::Version { admin_epoch: 0, epoch: 5 });
    world.run(200);
    world.heal();
    world.until_whole(5_000).expect("healed");
    assert_eq!(world.nodes[0].state, [kept]);
    assert_eq!((world.nodes[0].archives, world.nodes[1].archives), (1, 0));
}

#[test]
fn a_node_does_not_go_alone_before_it_has_seen_its_peer() {
    let mut world = whole(2);
    world.faults.alone = Alone::Unlicensed;
    world.crash(0);
    world.crash(1);
    world.boot(1);
    world.run(3_000);
    assert_eq!(world.leader(), None);
    assert_eq!(world.nodes[1].went_alone, 0);
    assert!(
        matches!(&world.nodes[1].rejected[0].1, Rejection::Refused(why) if why.contains("not seen"))
    );
}

#[test]
fn an_operator_may_let_a_node_go_on_that_has_not_met_the_other() {
    let mut world = whole(2);
    world.crash(0);
    world.crash(1);
    world.boot(0);
    world.run(500);
    assert!(world.core(0).why_not_alone(Licence::Unlicensed).is_some());
    assert_eq!(world.core(0).why_not_alone(super::PROMOTED), None);
    let id = world.request();
    world.handle_event(0, Event::GoAlone { id, licence: super::PROMOTED });
    world.run(500);
    assert!(world.nodes[0].done.contains(&id));
    assert!(world.core(0).is_sole_voter());
    world.boot(1);
    world.until_whole(20_000).expect("a pair again");
    assert!(world.core(0).why_not_alone(super::PROMOTED).is_some(), "the other is here");
}

#[test]
fn an_orderly_leave_makes_the_other_the_sole_voter_and_the_leaver_comes_back() {
    let mut world = whole(2);
    assert_eq!(world.leader(), Some(0));
    // Ask the leader to leave. It first transfers leadership, and the new leader then removes it
    // from the voters.
    let first = world.request();
    world.handle_event(0, Event::Leave { id: first, node: NodeId(1) });
    world.run(300);
    assert_eq!(world.leader(), Some(1));
    let reported = world.nodes[0]
        .rejected
        .iter()
        .any(|(id, why)| *id == first && *why == Rejection::NotLeader { leader: Some(NodeId(2)) });
    assert!(reported, "{:?}", world.nodes[0].rejected);
    let second = world.request();
    world.handle_event(1, Event::Leave { id: second, node: NodeId(1) });
    world.run(200);
    assert!(world.nodes[1].done.contains(&second));
    assert!(world.core(1).is_sole_voter() && !world.core(1).is_unlicensed());
    assert_eq!(world.core(1).generation().0, 2);
    world.run(500);
    assert!(world.core(1).is_sole_voter(), "who leaves is not taken in again in this life");

    world.crash(0);
    let write = world.write(1);
    world.run(200);
    assert_eq!(world.acknowledged, [write]);
    // The survivor must become leader after rebooting alone.
    world.crash(1);
    world.boot(1);
    world.run(500);
    assert_eq!(world.leader(), Some(1));
    world.boot(0);
    world.until_whole(5_000).expect("the leaver is taken in again");
    assert_eq!(world.nodes[0].state, [write]);
}

#[test]
fn a_stale_leaver_that_boots_alone_waits() {
    let mut world = whole(2);
    world.faults.alone = Alone::Unlicensed;
    let id = world.request();
    world.handle_event(0, Event::Leave { id, node: NodeId(2) });
    world.run(200);
    world.crash(1);
    world.run(200);
    world.crash(0);
    world.boot(1);
    world.run(2_000);
    assert_eq!(world.leader(), None);
}

#[test]
fn leadership_is_handed_to_a_named_voter() {
    let mut world = whole(3);
    let id = world.request();
    world.handle_event(0, Event::TransferLeadership { id, to: NodeId(3) });
    world.run(200);
    assert_eq!(world.leader(), Some(2));
    assert!(world.nodes[0].done.contains(&id));
}

#[test]
fn voters_are_removed_and_taken_in_again() {
    let mut world = whole(3);
    world.crash(2);
    world.run(500);
    let id = world.request();
    world.handle_event(0, Event::Change { id, changes: vec![VoterChange::Remove(NodeId(3))] });
    world.run(200);
    assert!(world.nodes[0].done.contains(&id));
    assert_eq!(world.core(0).voters().len(), 2);
    world.boot(2);
    world.until_whole(5_000).expect("three again");
}

#[test]
fn a_node_removed_from_the_nodelist_loses_its_vote_once_it_is_down() {
    let mut world = whole(4);
    let wanted: std::collections::BTreeSet<NodeId> = [NodeId(1), NodeId(2), NodeId(3)].into();
    for index in 0..3 {
        world.handle_event(index, Event::DesiredNodes(wanted.clone()));
    }
    world.run(500);
    assert_eq!(world.core(0).voters().len(), 4, "it is still here");
    world.crash(3);
    world.run(500);
    assert_eq!(world.core(0).voters(), wanted);
    assert_eq!(world.core(1).voters(), wanted);
}

#[test]
fn a_leaving_voter_is_removed_if_the_others_would_lose_quorum() {
    let mut world = whole(4);
    let id = world.request();
    world.handle_event(0, Event::Leave { id, node: NodeId(4) });
    world.run(200);
    assert!(world.nodes[0].done.contains(&id));
    assert_eq!(world.core(0).voters().len(), 4, "three of four are enough");
    world.crash(3);
    world.run(500);
    let id = world.request();
    world.handle_event(0, Event::Leave { id, node: NodeId(3) });
    world.run(500);
    assert!(world.nodes[0].done.contains(&id));
    let left: std::collections::BTreeSet<NodeId> = [1, 2, 4].map(NodeId).into();
    assert_eq!(world.core(0).voters(), left);
    world.crash(2);
    world.boot(2);
    world.boot(3);
    world.until_whole(20_000).expect("all four take part again");
    assert_eq!(world.core(0).voters().len(), 4);
}

#[test]
fn a_wiped_voter_does_not_vote_until_it_is_added_again() {
    let mut world = whole(3);
    let write = world.write(0);
    world.run(200);
    world.crash(2);
    world.nodes[2].disk = None;
    world.crash(0);
    world.boot(2);
    world.run(3_000);
    // Nodes 2 and 3 would form a majority, but node 3 has lost its log.
    assert_eq!(world.leader(), None);
    world.boot(0);
    world.until_whole(5_000).expect("taken in anew");
    assert_eq!(world.nodes[2].state, [write]);
}

#[test]
fn a_pairs_wiped_half_is_taken_in_by_the_other() {
    let mut world = whole(2);
    let write = world.write(0);
    world.run(200);
    world.crash(0);
    world.nodes[0].disk = None;
    world.run(200);
    world.boot(0);
    world.until_whole(5_000).expect("taken in anew");
    assert_eq!(world.nodes[0].state, [write]);
    assert_eq!(world.core(0).generation().0, 2);
}

#[test]
fn the_only_node_that_still_has_the_log_takes_the_others_in() {
    let mut world = whole(3);
    let write = world.write(0);
    world.run(200);
    for lost in [0, 1] {
        world.crash(lost);
        world.nodes[lost].disk = None;
    }
    world.boot(0);
    world.run(2_000);
    assert_eq!(world.leader(), None, "the other one may have its log still");
    world.boot(1);
    world.until_whole(5_000).expect("taken in anew");
    assert!(world.nodes.iter().all(|node| node.state == [write]));
}

/// Blocks a node's disk for `took` milliseconds before its next write.
fn keep_disk_busy(world: &mut World, index: usize, took: u64) {
    let core = world.nodes[index].core.as_mut().expect("it runs");
    core.seq += 1;
    let (seq, at) = (core.seq, world.now + took);
    world.nodes[index].batches.push_back(Batch { seq, records: Vec::new(), at, took });
}

#[test]
fn a_slow_disk_gives_leadership_away() {
    let mut world = whole(3);
    keep_disk_busy(&mut world, 0, 700);
    let write = world.write(0);
    world.run(1_500);
    assert!(world.leader().is_some_and(|leader| leader != 0));
    assert!(world.nodes[0].warnings[0].contains("is asked to take over as DC"));
    assert_eq!(world.nodes[0].state, [write]);
}

#[test]
fn where_all_disks_are_slow_the_leader_stays() {
    for nodes in [2, 3] {
        let mut world = whole(nodes);
        let reign = world.core(0).authority();
        let mut writes = Vec::new();
        for _ in 0..5 {
            for index in 0..nodes as usize {
                keep_disk_busy(&mut world, index, 900);
            }
            writes.push(world.write(0));
            world.run(1_500);
        }
        assert_eq!(world.core(0).authority(), reign, "{nodes} nodes");
        assert_eq!(world.leader(), Some(0));
        assert_eq!(world.nodes[1].state, writes);
    }
}

#[test]
fn a_slow_write_of_a_large_entry_does_not_change_the_leader() {
    let mut world = whole(3);
    let core = world.nodes[0].core.as_mut().expect("it runs");
    let seq = core.seq + 1;
    let (since, messages) = (core.now, Vec::new());
    // Simulate a large pending write. Its `Ready` number is 0, so raft does not wait for it.
    core.in_flight.push_back(InFlight { seq, number: 0, messages, since });
    core.note_large_write(12 << 20);
    world.run(2_000);
    world.handle_event(0, Event::PersistDone { seq, took_ms: 2_000 });
    world.run(300);
    assert_eq!(world.leader(), Some(0));
    assert_eq!(world.nodes[0].warnings, [""; 0]);
}

#[test]
fn slow_writes_after_a_large_snapshot_do_not_change_the_leader() {
    let mut world = whole(3);
    let core = world.nodes[0].core.as_mut().expect("it runs");
    core.note_large_write(12 << 20);
    keep_disk_busy(&mut world, 0, 2_000);
    let write = world.write(0);
    world.run(2_500);
    assert_eq!(world.leader(), Some(0));
    assert_eq!(world.nodes[0].warnings, [""; 0]);
    assert_eq!(world.nodes[0].state, [write]);
}

#[test]
fn the_leader_steps_down_when_the_disks_of_its_followers_hang() {
    for nodes in [2, 3] {
        let mut world = whole(nodes);
        for follower in 1..nodes as usize {
            keep_disk_busy(&mut world, follower, 600_000);
        }
        world.write(0);
        world.run(20_000);
        assert_eq!(world.leader(), None, "{nodes} nodes");
        assert!(world.core(0).proposals.is_empty(), "the write is still unanswered");
    }
}

#[test]
fn the_leader_stays_while_its_followers_wait_for_their_disks() {
    for took in [2_000, 8_000] {
        let mut world = whole(3);
        let term = world.core(0).authority();
        for follower in 1..3 {
            keep_disk_busy(&mut world, follower, took);
        }
        let write = world.write(0);
        world.run(took - 100);
        assert!(world.nodes[0].state.is_empty(), "committed before a follower has written it");
        world.run(600);
        assert_eq!(world.leader(), Some(0), "{took} ms");
        assert_eq!(world.core(0).authority(), term, "{took} ms");
        assert_eq!(world.nodes[2].state, [write]);
    }
}

#[test]
fn a_process_pause_is_not_reported_as_a_slow_disk() {
    let mut world = whole(3);
    let core = world.nodes[0].core.as_mut().expect("it runs");
    let seq = core.seq + 1;
    let (since, messages) = (core.now, Vec::new());
    core.in_flight.push_back(InFlight { seq, number: 0, messages, since });
    world.now += 900;
    world.handle_event(0, Event::Tick);
    world.handle_event(0, Event::PersistDone { seq, took_ms: 10 });
    world.run(300);
    assert_eq!(world.leader(), Some(0));
    assert_eq!(world.nodes[0].warnings, [""; 0]);
}

#[test]
fn a_failed_write_stops_the_local_log_and_the_others_elect_a_leader() {
    let mut world = whole(3);
    world.handle_event(
        0,
        Event::PersistFailed { seq: 99, error: "no space left on device".to_owned() },
    );
    assert_eq!(world.core(0).standing(), LogRole::Stopped);
    assert!(!world.nodes[0].leadership.is_leader);
    let id = world.request();
    world.handle_event(0, Event::Propose { id, data: vec![0; 8] });
    assert!(matches!(world.nodes[0].rejected[0].1, Rejection::Refused(_)));
    // Another node must take over quickly. The failed leader is still a cluster member, so this
    // works only because it told a successor to campaign.
    world.run(300);
    assert!(world.leader().is_some_and(|leader| leader != 0));
}

#[test]
fn a_corrupt_peer_message_is_reported_and_ignored() {
    let mut world = whole(3);
    world.handle_event(0, Event::Step { from: NodeId(2), bytes: vec![0xff; 40] });
    assert!(world.nodes[0].warnings[0].contains("node 2"));
    let write = world.write(0);
    world.run(200);
    assert_eq!(world.acknowledged, [write]);
}

#[test]
fn a_late_leader_acts_only_after_a_quorum_confirmed_it() {
    let mut world = whole(3);
    let leader = 0;
    world.cut.extend([(1, 2), (1, 3), (2, 1), (3, 1)]);
    world.now += 900;
    world.handle_event(leader, Event::Tick);
    assert!(world.nodes[leader].leadership.is_leader && !world.nodes[leader].leadership.acting);
    world.cut.clear();
    world.run(300);
    assert!(world.nodes[leader].leadership.acting);
}

#[test]
fn a_leader_tolerates_two_tokens_of_silence_from_members_of_the_view() {
    let mut world = whole(3);
    let (leader, authority) = (0, world.core(0).authority());
    world.cut.extend([(1, 2), (1, 3), (2, 1), (3, 1)]);
    world.run(2_000);
    world.cut.clear();
    world.run(300);
    assert_eq!((world.leader(), world.core(0).authority()), (Some(leader), authority));
    // Keep the leader unreachable for longer than `STUCK_MS`, so that the others replace it.
    world.cut.extend([(1, 2), (1, 3), (2, 1), (3, 1)]);
    world.run(7_000);
    assert!(!world.nodes[leader].leadership.is_leader);
    assert!(world.nodes[1].leadership.is_leader || world.nodes[2].leadership.is_leader);
}

#[test]
fn a_long_log_is_cut_and_survives_a_restart() {
    let mut world = whole(3);
    world.faults = Faults::NONE;
    for _ in 0..1_100 {
        world.write(0);
        if world.chance.permille(100) {
            world.step();
        }
    }
    world.run(500);
    assert_eq!(world.acknowledged.len(), 1_100);
    let disk = world.nodes[0].disk.as_ref().expect("a disk");
    assert!(disk.entries.len() < 600, "{} entries", disk.entries.len());
    for index in 0..3 {
        world.crash(index);
    }
    for index in 0..3 {
        world.boot(index);
    }
    world.until_whole(3_000).expect("back");
    assert!(world.missing_at(0).is_empty());
}

/// Returns a two-node cluster in which node 2 has left and rejoined as a fully caught-up learner.
pub(super) fn pair_with_a_learner() -> World {
    let mut world = whole(2);
    let id = world.request();
    world.handle_event(0, Event::Leave { id, node: NodeId(2) });
    world.run(200);
    world.crash(1);
    world.handle_event(0, Event::DesiredNodes([NodeId(1)].into()));
    world.boot(1);
    world.run(200);
    let id = world.request();
    world.handle_event(0, Event::Change { id, changes: vec![VoterChange::AddLearner(NodeId(2))] });
    world.run(1_000);
    assert!(world.core(0).learners().contains(&NodeId(2)));
    assert_eq!(world.core(1).last_index(), world.core(0).last_index());
    world
}

#[test]
fn a_pair_that_is_whole_again_has_its_licence_again() {
    let mut world = pair_with_a_learner();
    let id = world.request();
    world.handle_event(0, Event::Change { id, changes: vec![VoterChange::Promote(NodeId(2))] });
    world.run(500);
    world.crash(0);
    world.run(100);
    world.handle_event(1, Event::Condemned { node: NodeId(1), condemned: true });
    assert_eq!(world.core(1).why_not_alone(Licence::Fenced), None);
}

#[test]
fn a_node_does_not_go_alone_if_the_voter_set_is_uncertain() {
    let mut world = whole(3);
    world.handle_event(0, Event::DesiredNodes([NodeId(1), NodeId(2)].into()));
    for change in [VoterChange::Remove(NodeId(3)), VoterChange::AddLearner(NodeId(3))] {
        let id = world.request();
        world.handle_event(0, Event::Change { id, changes: vec![change] });
        world.run(1_000);
        assert!(world.nodes[0].done.contains(&id), "{change:?}");
    }
    let before = world.core(1).last_index();
    let id = world.request();
    world.handle_event(0, Event::Change { id, changes: vec![VoterChange::Promote(NodeId(3))] });
    while world.core(1).last_index() == before {
        world.step();
    }
    world.cut_off(0);
    world.run(20);
    world.handle_event(1, Event::Condemned { node: NodeId(1), condemned: true });
    let why = world.core(1).why_not_alone(Licence::Fenced).expect("no licence");
    assert!(why.contains("was being changed"), "{why}");
}

#[test]
fn going_alone_takes_effect_only_after_it_is_persisted() {
    let mut world = whole(2);
    world.crash(0);
    world.run(20);
    world.faults.fsync_ms = 1_000;
    let id = world.request();
    world.handle_event(1, Event::GoAlone { id, licence: Licence::Unlicensed });
    world.handle_event(1, Event::PersistDone { seq: 1, took_ms: 0 });
    assert_eq!(world.nodes[1].went_alone, 0, "an earlier batch is another one");
    assert!(!world.nodes[1].leadership.is_leader);
    let disk = world.nodes[1].disk.clone();
    world.crash(1);
    // Restore the disk to its state before the pending write. A write is atomic, so it may be lost
    // completely.
    world.nodes[1].disk = disk;
    world.faults.fsync_ms = 0;
    world.boot(1);
    world.run(1_000);
    assert_eq!(world.core(1).generation().0, 1);
    assert_eq!(world.leader(), None);
}

#[test]
fn messages_from_a_node_being_fenced_are_ignored_until_the_fencing_ends() {
    let mut world = whole(2);
    world.cut_off(0);
    world.run(100);
    world.handle_event(1, Event::Condemned { node: NodeId(1), condemned: true });
    world.heal();
    world.run(1_000);
    assert!(!world.core(1).peers[&NodeId(1)].is_usable(), "no session");
    assert_eq!(world.leader(), None, "and no votes");
    world.handle_event(1, Event::Condemned { node: NodeId(1), condemned: false });
    world.until_whole(3_000).expect("a pair again");
}

#[test]
fn a_message_of_an_earlier_session_is_void() {
    let mut world = whole(3);
    world.write(0);
    world.run(100);
    let (from, old) = world.last_append[&NodeId(2)].clone();
    assert_eq!(from, NodeId(1));
    world.handle_event(1, Event::Step { from, bytes: old.clone() });
    assert_eq!(
        world.take_sent_packet_types(1),
        ["MsgAppendResponse"],
        "in its session it counts, even twice"
    );
    world.cut_off(1);
    world.run(100);
    world.heal();
    world.until_whole(3_000).expect("healed");
    world.run(100);
    world.handle_event(1, Event::Step { from, bytes: old });
    assert_eq!(world.take_sent_packet_types(1), ["greets"]);
}

#[test]
fn a_node_daemon_that_restarts_as_leader_is_replaced_without_raft_s_timeout() {
    let mut world = whole(3);
    world.crash(0);
    world.boot(0);
    let restarted = world.now;
    world.step();
    while world.leader().is_none() && world.now < restarted + 1_000 {
        world.step();
    }
    assert!(world.now - restarted < 200, "{} ms", world.now - restarted);
}

#[test]
fn a_sole_voter_applies_its_whole_log_at_startup() {
    let mut world = whole(2);
    let id = world.request();
    world.handle_event(0, Event::Leave { id, node: NodeId(2) });
    world.run(200);
    world.crash(1);
    let write = world.write(0);
    // Let the write reach the disk without telling the node, so that it crashes before it knows
    // that the write is committed.
    world.flush_silently(0);
    world.crash(0);
    assert!(world.acknowledged.is_empty());
    world.boot(0);
    assert_eq!(world.nodes[0].state, [write]);
}

#[test]
fn a_peer_reminds_a_restarted_node_that_it_is_the_sole_voter() {
    let mut world = whole(2);
    let leader = world.leader().unwrap();
    let (other, write) = (1 - leader, world.write(leader));
    world.run(200);
    let id = world.request();
    let node = world.nodes[other].id;
    world.handle_event(leader, Event::Leave { id, node });
    while world.core(other).generation().0 < 2 {
        world.step();
    }
    // Simulate a power loss of the leader before its disk records that the other node's removal is
    // committed.
    world.crash(leader);
    let hard = world.nodes[leader].disk.as_mut().and_then(|disk| disk.hard.as_mut()).unwrap();
    hard.commit -= 1;
    world.boot(leader);
    assert_eq!(world.core(leader).generation().0, 1, "it does not know");
    world.run(2_000);
    assert_eq!(world.nodes[leader].resets, 0, "nobody else has what it has");
    assert!(world.nodes[leader].leadership.acting);
    assert_eq!(world.nodes[leader].state, [write]);
    // The node that left the log is still running, so it is added again after a while.
    world.until_whole(20_000).expect("a pair again");
}

#[test]
fn a_restored_disk_does_not_commit_an_entry_that_a_later_leader_has_replaced() {
    let mut world = whole(3);
    world.cut_off(0);
    world.propose(0, 77);
    world.run(3_000);
    let backup = world.nodes[0].disk.clone();
    world.heal();
    world.until_whole(5_000).unwrap();
    world.crash(0);
    world.nodes[0].disk = backup;
    world.run(2_000);
    world.boot(0);
    world.run(2_000);
    let write = world.write(world.leader().unwrap());
    world.run(2_000);
    assert!(world.nodes.iter().all(|node| node.state == [write]));
}
