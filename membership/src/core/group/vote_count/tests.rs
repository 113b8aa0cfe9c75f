//! Tests how views get quorum from a quorum device or the tie breaker.

use std::collections::BTreeSet;

use corosync_conf::TieBreaker;
use model::NodeId;
use model::quorum_device::{DeviceAnswer, DeviceVote};

use crate::core::event::{Effect, Event, GroupConf, Warning};
use crate::core::group::simulation::Net;
use crate::core::log_claim::LogClaim;
use crate::core::quorum::{DeviceRules, VoteRules};

const SYNC_TIMEOUT_MS: u64 = 5_000;

fn with_device(nodes: u32) -> Net {
    let device = Some(DeviceRules { votes: 1, sync_timeout_ms: SYNC_TIMEOUT_MS });
    let mut net = Net::new(nodes, 1, VoteRules { device, ..VoteRules::default() }, 3);
    net.start_all();
    let voters: BTreeSet<NodeId> = (1..=nodes).map(NodeId).collect();
    let claim = Box::new(LogClaim { met: voters.clone(), voters, ..LogClaim::default() });
    (1..=nodes).for_each(|id| net.handle_event(id, Event::Log(claim.clone())));
    net.run(2_000);
    for id in 1..=nodes {
        assert!(net.full_view(id).quorate, "all nodes need no device");
        net.take_effects(id);
    }
    net
}

fn answer(net: &mut Net, id: u32, vote: DeviceVote) {
    let view = net.full_view(id).number;
    net.handle_event(id, Event::Device(DeviceAnswer { view, vote }));
    net.run(20);
}

/// Returns the size and quorum of each view that a node has emitted since the last call.
fn emitted(net: &mut Net, id: u32) -> Vec<(usize, bool)> {
    net.views_seen(id).iter().map(|(_, view)| (view.members.len(), view.quorate)).collect()
}

#[test]
fn a_half_emits_its_view_with_the_answer_of_the_device() {
    for vote in [DeviceVote::Granted, DeviceVote::Denied, DeviceVote::Unreachable] {
        let mut net = with_device(2);
        let former = net.full_view(1).number;
        net.crash(2);
        net.run(1_500);
        net.handle_event(
            1,
            Event::Device(DeviceAnswer { view: former, vote: DeviceVote::Granted }),
        );
        assert_eq!((net.view(1), emitted(&mut net, 1)), (vec![1], Vec::new()));
        answer(&mut net, 1, vote);
        assert_eq!(emitted(&mut net, 1), [(1, vote == DeviceVote::Granted)]);
    }
}

#[test]
fn a_daemon_that_still_reads_its_log_costs_a_half_no_quorum() {
    let mut net = with_device(4);
    let voters: BTreeSet<NodeId> = (1..=4).map(NodeId).collect();
    let claim = LogClaim { position: (1, 5), met: voters.clone(), voters, ..LogClaim::default() };
    (1..=2).for_each(|id| net.handle_event(id, Event::Log(Box::new(claim.clone()))));
    (3..=4).for_each(|id| net.crash(id));
    net.run(1_500);
    answer(&mut net, 1, DeviceVote::Granted);
    net.take_effects(1);
    net.start(2, true);
    net.handle_event(2, Event::Log(Box::default()));
    net.run(1_500);
    answer(&mut net, 1, DeviceVote::Granted);
    assert_eq!(emitted(&mut net, 1), [(2, true)]);
}

#[test]
fn a_node_that_starts_does_not_keep_a_partition_without_quorum_waiting() {
    let mut net = with_device(4);
    (2..=4).for_each(|id| net.crash(id));
    net.run(1_500 + SYNC_TIMEOUT_MS);
    net.start(2, false);
    let voters: BTreeSet<NodeId> = (1..=4).map(NodeId).collect();
    let claim = LogClaim { met: voters.clone(), voters, ..LogClaim::default() };
    net.handle_event(2, Event::Log(Box::new(claim)));
    net.run(1_500);
    assert_eq!(emitted(&mut net, 1).last(), Some(&(2, false)));
    assert_eq!(emitted(&mut net, 2), [(2, false)]);
}

#[test]
fn a_silent_device_costs_the_quorum_until_it_answers() {
    let mut net = with_device(2);
    net.crash(2);
    net.run(1_500 + SYNC_TIMEOUT_MS);
    answer(&mut net, 1, DeviceVote::Granted);
    answer(&mut net, 1, DeviceVote::Unreachable);
    assert_eq!(emitted(&mut net, 1), [(1, false), (1, true), (1, false)]);
}

#[test]
fn one_member_with_the_vote_gives_quorum_to_its_whole_half() {
    let mut net = with_device(4);
    net.crash(4);
    net.run(1_500);
    assert_eq!(emitted(&mut net, 1), [(3, true)], "a majority does not wait");
    net.crash(3);
    net.run(1_500);
    answer(&mut net, 1, DeviceVote::Unreachable);
    assert_eq!(emitted(&mut net, 1), []);
    answer(&mut net, 2, DeviceVote::Granted);
    assert_eq!(emitted(&mut net, 1), [(2, true)]);
}

#[test]
fn a_node_that_returns_during_the_wait_is_seen_to_have_been_away() {
    let mut net = with_device(2);
    net.cut_both(1, 2);
    net.run(1_500);
    net.heal();
    net.run(3_500);
    assert_eq!(emitted(&mut net, 1), [(1, false), (2, true)]);
}

#[test]
fn a_half_that_has_not_seen_the_other_has_no_quorum_despite_the_device() {
    let mut net = with_device(4);
    let voters = (1..=4).map(NodeId).collect();
    let claim = Box::new(LogClaim { voters, ..LogClaim::default() });
    for id in 1..=4 {
        net.handle_event(id, Event::Log(claim.clone()));
    }
    net.crash(3);
    net.crash(4);
    net.run(1_500);
    answer(&mut net, 1, DeviceVote::Granted);
    assert!(!net.full_view(1).quorate && !net.full_view(2).quorate);
    net.handle_event(2, Event::Log(Box::new(LogClaim { met: claim.voters.clone(), ..*claim })));
    net.run(20);
    assert!(net.full_view(1).quorate && net.full_view(2).quorate);
}

/// Gives a node a corosync.conf with other quorum settings.
fn reload(net: &mut Net, id: u32, version: u64) {
    let conf = GroupConf { version, quorum_digest: 2, ..net.conf.clone() };
    net.handle_event(id, Event::ConfChanged(Box::new(conf)));
    net.run(200);
}

#[test]
fn the_vote_of_a_replaced_device_does_not_count() {
    let mut net = with_device(2);
    reload(&mut net, 1, 2);
    let differs = Warning::ConfDiffers { node: "n2".into(), theirs: 1, ours: 2 };
    assert_eq!(net.hosts[&1].group.warnings(net.now), [differs]);
    net.cut_both(1, 2);
    net.run(4_000);
    (1..=2).for_each(|id| answer(&mut net, id, DeviceVote::Granted));
    assert_eq!([emitted(&mut net, 1), emitted(&mut net, 2)], [[(1, true)], [(1, false)]]);
    assert_eq!(
        net.hosts[&2].group.warnings(net.now),
        [Warning::QuorumOutdated { by: "n1".into() }]
    );
    reload(&mut net, 2, 2);
    assert_eq!(net.hosts[&2].group.warnings(net.now), []);
}

#[test]
fn an_outdated_member_shares_the_vote_of_the_new_device_only() {
    let mut net = with_device(4);
    reload(&mut net, 1, 2);
    (3..=4).for_each(|id| net.crash(id));
    net.run(1_500);
    answer(&mut net, 2, DeviceVote::Granted);
    assert!(!net.full_view(1).quorate);
    answer(&mut net, 1, DeviceVote::Granted);
    assert_eq!([emitted(&mut net, 1), emitted(&mut net, 2)], [[(2, true)], [(2, true)]]);
}

#[test]
fn an_outdated_two_node_counts_only_after_a_leave_or_an_operators_command() {
    let pair = || {
        let mut net = Net::new(2, 1, VoteRules { two_node: true, ..VoteRules::default() }, 3);
        net.start_all();
        net.run(2_000);
        reload(&mut net, 1, 2);
        net.take_effects(2);
        net
    };
    let mut net = pair();
    net.crash(1);
    net.run(1_500);
    assert_eq!(emitted(&mut net, 2), [(1, false)]);
    net.handle_event(2, Event::WaitForAllSatisfied);
    assert_eq!(emitted(&mut net, 2), [(1, true)]);

    let mut net = pair();
    net.handle_event(1, Event::LeaveRequested);
    net.run(1_500);
    assert_eq!(emitted(&mut net, 2), [(1, true)]);
}

#[test]
fn a_node_that_restarts_before_the_others_reload_does_not_keep_the_vote_of_a_removed_node() {
    let mut net = Net::new(4, 1, VoteRules::default(), 3);
    net.start_all();
    net.run(2_000);
    net.crash(4);
    net.crash(3);
    net.conf.nodes.remove(&NodeId(4));
    net.conf.version += 1;
    net.start(3, true);
    net.run(2_000);
    assert_eq!(net.view(1), [1, 2, 3]);
    for id in 1..=3 {
        net.handle_event(id, Event::ConfChanged(Box::new(net.conf.clone())));
    }
    net.run(500);
    net.crash(2);
    net.run(2_000);
    assert!(net.full_view(1).quorate && net.full_view(3).quorate);
}

#[test]
fn a_late_quorum_holds_the_fencing_of_a_peer_only_if_that_is_heard() {
    for is_heard in [false, true] {
        let mut net = with_device(2);
        if is_heard {
            net.cut_one_way(1, 2)
        } else {
            net.crash(2)
        }
        net.run(3_000);
        net.take_effects(1);
        answer(&mut net, 1, DeviceVote::Granted);
        let effects = net.take_effects(1);
        let holds = effects.iter().any(|(_, effect)| matches!(effect, Effect::HoldFencing { .. }));
        assert_eq!((holds, net.full_view(1).quorate), (is_heard, true));
    }
}

#[test]
fn a_node_that_is_removed_while_it_is_still_a_member_does_not_keep_its_vote() {
    let mut net = Net::new(4, 1, VoteRules::default(), 3);
    net.start_all();
    net.run(2_000);
    net.crash(4);
    net.pause(3, 600);
    net.conf.nodes.remove(&NodeId(4));
    net.conf.version += 1;
    for id in 1..=3 {
        net.handle_event(id, Event::ConfChanged(Box::new(net.conf.clone())));
    }
    net.run(3_000);
    net.crash(2);
    net.run(2_000);
    assert!(net.full_view(1).quorate && net.full_view(3).quorate);
}

#[test]
fn nodes_that_both_lack_the_vote_of_the_device_take_each_other_back_at_once() {
    let mut net = with_device(2);
    for round in 0..5 {
        net.cut_both(1, 2);
        net.run(1_500);
        net.heal();
        net.run(500);
        let members = |net: &mut Net, id| net.host(id).group.view().map(|view| view.members.len());
        assert_eq!([members(&mut net, 1), members(&mut net, 2)], [Some(2); 2], "round {round}");
    }
}

#[test]
fn a_node_that_boots_gives_no_quorum_to_the_side_that_has_lost_against_the_last_men() {
    let cases: [(u32, &[u32], &[u32]); 2] = [(4, &[1, 2, 3, 4], &[3, 4]), (3, &[2, 3], &[2])];
    for (nodes, voters, winners) in cases {
        let rules = VoteRules {
            last_man_standing_ms: Some(1_000),
            auto_tie_breaker: Some(corosync_conf::TieBreaker::Lowest),
            ..VoteRules::default()
        };
        let is_first_a_voter = voters.contains(&1);
        let voters: BTreeSet<NodeId> = voters.iter().copied().map(NodeId).collect();
        let claim = Box::new(LogClaim { met: voters.clone(), voters, ..LogClaim::default() });
        let mut net = Net::new(nodes, 1, rules, 3);
        net.start_all();
        (1..=nodes).for_each(|id| net.handle_event(id, Event::Log(claim.clone())));
        net.run(2_000);
        net.crash(1);
        net.run(4_000);
        let losers: Vec<u32> = (1..=nodes).filter(|id| !winners.contains(id)).collect();
        for (loser, winner) in losers.iter().flat_map(|one| winners.iter().map(move |w| (*one, *w)))
        {
            net.cut_one_way(loser, winner);
            net.cut_one_way(winner, loser);
        }
        net.run(3_000);
        net.start(1, false);
        net.handle_event(1, Event::Log(claim));
        net.run(2_000);
        assert_eq!(net.view(1), losers);
        assert!(losers.iter().all(|id| !net.full_view(*id).quorate));
        // As a voter, node 1 keeps the tie breaker.
        assert!(winners.iter().all(|id| net.full_view(*id).quorate != is_first_a_voter));
    }
}

#[test]
fn last_man_standing_gives_no_quorum_to_a_half_that_lacks_the_tie_breaker_of_the_log() {
    let rules = VoteRules {
        last_man_standing_ms: Some(1_000),
        auto_tie_breaker: Some(TieBreaker::Lowest),
        ..VoteRules::default()
    };
    let voters: BTreeSet<NodeId> = (1..=4).map(NodeId).collect();
    let claim = LogClaim { met: voters.clone(), voters, ..LogClaim::default() };
    let mut net = Net::new(4, 1, rules, 3);
    net.start_all();
    (1..=4).for_each(|id| net.handle_event(id, Event::Log(Box::new(claim.clone()))));
    net.run(2_000);
    // The votes rise again at once, which ends the effect of this command.
    [2, 3].into_iter().for_each(|id| net.handle_event(id, Event::ExpectedVotes(2)));
    net.run(500);
    (2..=4).for_each(|id| net.cut_both(1, id));
    net.run(4_000);
    assert_eq!(net.host(2).group.history.expected, 3);

    // Node 4 forgets the view without node 1, and boots on the side of that node.
    net.crash(4);
    net.run(2_000);
    net.heal();
    for (one, two) in [(1, 2), (1, 3), (4, 2), (4, 3)] {
        net.cut_both(one, two);
    }
    net.start(4, false);
    net.handle_event(4, Event::Log(Box::new(LogClaim { met: BTreeSet::new(), ..claim })));
    net.run(5_000);
    assert_eq!([net.view(1), net.view(2)], [[1, 4], [2, 3]]);
    assert_eq!([1, 2].map(|id| net.full_view(id).quorate), [true, false]);

    [2, 3].into_iter().for_each(|id| net.handle_event(id, Event::ExpectedVotes(2)));
    net.run(500);
    assert!(net.full_view(2).quorate, "an operator's word still counts");
}

#[test]
fn a_half_wins_a_tie_only_if_the_log_agrees_that_the_tie_breaker_has_moved() {
    let set = |ids: &[u32]| ids.iter().copied().map(NodeId).collect::<BTreeSet<_>>();
    for (voters, stopped, restarted, is_quorate) in [
        (set(&[1, 2, 3, 4]), set(&[]), set(&[]), false),
        (set(&[1, 2, 3, 4]), set(&[1]), set(&[]), true),
        (set(&[1, 2, 3, 4]), set(&[1]), set(&[1]), false),
        (set(&[2, 3, 4]), set(&[]), set(&[]), true),
    ] {
        let auto_tie_breaker = Some(TieBreaker::Lowest);
        let mut net = Net::new(4, 1, VoteRules { auto_tie_breaker, ..VoteRules::default() }, 3);
        net.start_all();
        let claim =
            LogClaim { met: voters.clone(), voters, stopped, restarted, ..LogClaim::default() };
        (1..=4).for_each(|id| net.handle_event(id, Event::Log(Box::new(claim.clone()))));
        net.run(2_000);
        for lost in [1, 4] {
            net.crash(lost);
            net.run(1_500);
        }
        assert_eq!(net.view(2), [2, 3]);
        assert_eq!(net.full_view(2).quorate, is_quorate, "{claim:?}");
    }
}

#[test]
fn a_majority_loses_the_tie_as_soon_as_a_member_has_stored_the_return_of_the_tie_breaker() {
    let voters: BTreeSet<NodeId> = (2..=4).map(NodeId).collect();
    let claim =
        |index| LogClaim { position: (1, index), voters: voters.clone(), ..LogClaim::default() };
    // Node 2 has the addition at index 9. If node 3 has applied more, the addition was replaced.
    for (added, applied_by_3, is_quorate) in [(1, 8, false), (1, 10, true), (5, 8, true)] {
        let auto_tie_breaker = Some(TieBreaker::Lowest);
        let mut net = Net::new(4, 1, VoteRules { auto_tie_breaker, ..VoteRules::default() }, 3);
        net.start_all();
        (1..=4).for_each(|id| net.handle_event(id, Event::Log(Box::new(claim(5)))));
        net.run(2_000);
        net.crash(1);
        net.run(1_500);
        let changing = BTreeSet::from([NodeId(added)]);
        let pending = LogClaim { changing, changing_at: Some(9), ..claim(7) };
        net.handle_event(2, Event::Log(Box::new(pending)));
        net.handle_event(3, Event::Log(Box::new(claim(applied_by_3))));
        net.run(500);
        assert!(net.full_view(2).quorate);
        net.crash(4);
        net.run(1_500);
        assert_eq!(net.view(2), [2, 3]);
        assert_eq!([2, 3].map(|id| net.full_view(id).quorate), [is_quorate; 2], "{added}");
    }
}
