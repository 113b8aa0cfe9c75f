//! Tests the count of votes under each quorum option.

use super::*;

/// A test cluster with one vote per node that moves through a series of views.
struct Votes {
    rules: VoteRules,
    nodelist: BTreeMap<NodeId, u32>,
    history: VoteHistory,
    quorate: bool,
    number: u64,
    support: Support,
}

impl Votes {
    fn new(nodes: u32, rules: VoteRules) -> Self {
        let nodelist: BTreeMap<_, _> = (1..=nodes).map(|id| (NodeId(id), 1)).collect();
        let expected = configured_votes(&rules, &nodelist);
        let history = VoteHistory::new(expected);
        Self { rules, nodelist, history, quorate: false, number: 0, support: Support::default() }
    }

    /// Computes the quorum of a new membership of `members`, all of which announce the same
    /// vote information as this node.
    fn view(&mut self, members: impl IntoIterator<Item = u32>) -> Quorum {
        let claim = VoteClaim {
            votes: 1,
            expected: self.history.expected,
            quorate: self.quorate,
            wait_for_all_satisfied: self.history.wait_for_all_satisfied,
            tie: self.history.tie(&self.rules),
        };
        self.number += 1;
        let members = members.into_iter().map(|id| (NodeId(id), claim)).collect();
        self.history.enter_view(&members);
        let quorum = compute_quorum(
            &self.rules,
            &self.nodelist,
            self.number,
            &members,
            self.support,
            &mut self.history,
        );
        self.quorate = quorum.quorate;
        quorum
    }
}

fn is_quorate(votes: &mut Votes, members: impl IntoIterator<Item = u32>) -> bool {
    votes.view(members).quorate
}

#[test]
fn more_than_half_is_a_quorum() {
    let mut votes = Votes::new(5, VoteRules::default());
    assert!(!is_quorate(&mut votes, 1..=2));
    assert!(is_quorate(&mut votes, 1..=3));
    let mut votes = Votes::new(4, VoteRules::default());
    assert!(!is_quorate(&mut votes, 1..=2));
    assert_eq!(votes.view(1..=3).needed, 3);
    assert!(is_quorate(&mut Votes::new(1, VoteRules::default()), [1]));
}

#[test]
fn one_of_two_goes_on_alone_once_both_were_seen() {
    let rules = VoteRules { two_node: true, wait_for_all: true, ..Default::default() };
    let mut votes = Votes::new(2, rules);
    let alone = votes.view([1]);
    assert!(!alone.quorate);
    assert_eq!(alone.waiting_for, [NodeId(2)]);
    assert_eq!(alone.flags(), "2Node WaitForAll");
    assert!(is_quorate(&mut votes, [1, 2]));
    let alone = votes.view([1]);
    assert!(alone.quorate);
    assert_eq!((alone.needed, alone.total, alone.expected), (1, 1, 2));
    assert_eq!(alone.flags(), "2Node Quorate WaitForAll");
}

#[test]
fn a_satisfied_wait_for_all_gives_one_node_of_a_pair_quorum() {
    let rules = VoteRules { two_node: true, wait_for_all: true, ..Default::default() };
    let mut votes = Votes::new(2, rules);
    votes.history.wait_for_all_satisfied = true;
    assert!(is_quorate(&mut votes, [1]));
}

#[test]
fn without_wait_for_all_each_of_two_starts_alone() {
    let rules = VoteRules { two_node: true, ..Default::default() };
    assert!(is_quorate(&mut Votes::new(2, rules), [2]));
}

#[test]
fn two_node_ends_when_a_third_comes() {
    let rules = VoteRules { two_node: true, ..Default::default() };
    let mut votes = Votes::new(2, rules);
    assert!(is_quorate(&mut votes, 1..=3));
    assert!(!is_quorate(&mut votes, [1]));
}

#[test]
fn wait_for_all_withholds_quorum_until_all_nodes_were_seen() {
    let rules = VoteRules { wait_for_all: true, ..Default::default() };
    let mut votes = Votes::new(3, rules);
    let early = votes.view([1, 2]);
    assert!(!early.quorate);
    assert_eq!(
        early.explain(|id| format!("n{id}")),
        "not quorate: waiting for n3 to be seen once (wait_for_all); start the missing nodes, or run the command that 'pcs status' shows"
    );
    assert!(is_quorate(&mut votes, 1..=3));
    assert!(is_quorate(&mut votes, [1, 2]));
    assert!(!is_quorate(&mut votes, [1]));
}

#[test]
fn a_new_member_adopts_the_vote_state_of_a_quorate_member() {
    let rules = VoteRules { wait_for_all: true, ..Default::default() };
    let nodelist: BTreeMap<_, _> = (1..=8).map(|id| (NodeId(id), 1)).collect();
    let mut history = VoteHistory::new(8);
    let old = VoteClaim { votes: 1, expected: 2, quorate: true, ..Default::default() };
    let new = VoteClaim { votes: 1, expected: 8, ..Default::default() };
    let members = [(NodeId(1), old), (NodeId(2), old), (NodeId(3), new)].into();
    history.enter_view(&members);
    let quorum = compute_quorum(&rules, &nodelist, 1, &members, Support::default(), &mut history);
    assert!(quorum.quorate);
    assert_eq!((quorum.expected, quorum.highest_expected), (3, 8));
}

#[test]
fn the_tie_breaker_decides_an_even_split_only_after_a_quorum() {
    let rules = VoteRules { auto_tie_breaker: Some(TieBreaker::Lowest), ..Default::default() };
    let mut votes = Votes::new(4, rules.clone());
    assert!(!is_quorate(&mut votes, [1, 2]), "nothing was split yet");
    votes.view(1..=4);
    assert!(votes.view([1, 4]).by_tie_breaker);
    let mut other_half = Votes::new(4, rules);
    other_half.view(1..=4);
    assert!(!is_quorate(&mut other_half, [2, 3]));
    assert!(!is_quorate(&mut other_half, [1]), "a quarter is no half");
}

#[test]
fn the_tie_breaker_may_be_the_highest_or_the_first_of_a_list_that_was_there() {
    for (breaker, winners) in [
        (TieBreaker::Highest, [3, 4]),
        (TieBreaker::Listed(vec![NodeId(9), NodeId(2), NodeId(4)]), [1, 2]),
    ] {
        let rules = VoteRules { auto_tie_breaker: Some(breaker), ..Default::default() };
        for half in [[1, 2], [3, 4]] {
            let mut votes = Votes::new(4, rules.clone());
            votes.view(1..=4);
            assert_eq!(is_quorate(&mut votes, half), half == winners);
        }
    }
}

#[test]
fn a_new_member_adopts_the_tie_breaker_state_of_existing_members() {
    let rules = VoteRules { auto_tie_breaker: Some(TieBreaker::Lowest), ..Default::default() };
    let mut history = VoteHistory::new(4);
    let old = VoteClaim { votes: 1, expected: 4, tie: Some((7, NodeId(1))), ..Default::default() };
    let new = VoteClaim { tie: None, ..old };
    let members = [(NodeId(1), old), (NodeId(4), new)].into();
    assert!(
        compute_quorum(&rules, &BTreeMap::new(), 8, &members, Support::default(), &mut history)
            .by_tie_breaker
    );
    let stale = VoteClaim { tie: Some((5, NodeId(4))), ..old };
    let members = [(NodeId(3), old), (NodeId(4), stale)].into();
    assert!(
        !compute_quorum(&rules, &BTreeMap::new(), 8, &members, Support::default(), &mut history)
            .quorate
    );
}

#[test]
fn the_loser_of_a_pair_has_quorum_alone_only_while_the_other_is_off() {
    let rules = VoteRules { auto_tie_breaker: Some(TieBreaker::Lowest), ..Default::default() };
    let mut votes = Votes::new(2, rules.clone());
    votes.view([1, 2]);
    votes.support.log = Some(Share::Everything);
    assert!(is_quorate(&mut votes, [2]));
    votes.support.log = Some(Share::Half);
    assert!(!is_quorate(&mut votes, [2]));

    let mut restarted = Votes::new(2, rules.clone());
    assert!(!is_quorate(&mut restarted, [1]), "the node that left starts alone");
    restarted.support.log = Some(Share::Everything);
    assert!(is_quorate(&mut restarted, [2]), "the node that stayed starts alone");

    for (nodes, rules) in [(4, rules), (2, VoteRules::default())] {
        let mut votes = Votes::new(nodes, rules);
        votes.support.log = Some(Share::Everything);
        assert!(!is_quorate(&mut votes, [2]), "{nodes} nodes");
    }
}

#[test]
fn unequal_votes_count_as_they_are() {
    let nodelist: BTreeMap<_, _> = [(NodeId(1), 3), (NodeId(2), 1), (NodeId(3), 1)].into();
    let rules = VoteRules::default();
    let mut history = VoteHistory::new(5);
    let big = VoteClaim { votes: 3, expected: 5, ..Default::default() };
    let quorum = compute_quorum(
        &rules,
        &nodelist,
        1,
        &[(NodeId(1), big)].into(),
        Support::default(),
        &mut history,
    );
    assert!(quorum.quorate);
    assert_eq!(quorum.needed, 3);
}

fn with_device(votes: u32) -> VoteRules {
    VoteRules { device: Some(DeviceRules { votes, sync_timeout_ms: 1 }), ..VoteRules::default() }
}

#[test]
fn a_device_decides_for_a_half_and_cannot_outvote_a_majority() {
    let mut votes = Votes::new(4, with_device(1));
    votes.support.log = Some(Share::Half);
    for vote in [None, Some(DeviceVote::Denied), Some(DeviceVote::Unreachable)] {
        votes.support.device = vote;
        assert!(is_quorate(&mut votes, 1..=3) && !is_quorate(&mut votes, [1, 2]), "{vote:?}");
    }
    votes.support.device = Some(DeviceVote::Granted);
    let half = votes.view([1, 2]);
    assert_eq!((half.quorate, half.total, half.needed, half.expected), (true, 3, 3, 5));
    assert!(!is_quorate(&mut votes, [1]));
}

#[test]
fn votes_give_no_quorum_to_nodes_that_could_not_write_the_log() {
    let mut votes = Votes::new(4, with_device(3));
    for (share, by_log) in [
        (Share::Minority, Some(ByLog::TooFewVoters)),
        (Share::DoubtfulHalf, Some(ByLog::OthersNotSeen)),
        (Share::Half, None),
    ] {
        votes.support = Support { device: Some(DeviceVote::Granted), log: Some(share) };
        let quorum = votes.view([1]);
        assert_eq!((quorum.quorate, quorum.by_log), (by_log.is_none(), by_log));
    }
}

#[test]
fn a_restarted_survivor_waits_for_the_device_only_while_its_peer_may_run() {
    let mut votes = Votes::new(2, with_device(1));
    votes.history.is_resuming = true;
    for (device, share, expected) in [
        (None, Share::Half, false),
        (None, Share::Everything, true),
        (Some(DeviceVote::Denied), Share::Everything, false),
        (None, Share::Everything, false),
    ] {
        votes.support = Support { device, log: Some(share) };
        assert_eq!(is_quorate(&mut votes, [2]), expected, "{device:?} {share:?}");
    }
}

#[test]
fn the_device_is_not_needed_once_the_other_nodes_are_off() {
    let mut votes = Votes::new(2, with_device(1));
    votes.support = Support { device: Some(DeviceVote::Unreachable), log: Some(Share::Majority) };
    assert!(!is_quorate(&mut votes, [2]));
    votes.support.log = Some(Share::Everything);
    assert!(!is_quorate(&mut votes, [2]), "it has just booted");
    assert!(is_quorate(&mut votes, [1, 2]));
    assert_eq!(votes.view([2]).by_log, Some(ByLog::OthersAreOff));
    assert!(votes.quorate);
    for vote in [None, Some(DeviceVote::Denied)] {
        votes.support.device = vote;
        assert!(!is_quorate(&mut votes, [2]), "{vote:?}");
    }
}

#[test]
fn a_majority_of_nodes_and_voters_has_quorum_whatever_the_device_says() {
    let mut votes = Votes::new(5, with_device(4));
    votes.support = Support { device: Some(DeviceVote::Denied), log: Some(Share::Majority) };
    assert!(is_quorate(&mut votes, 1..=3) && !is_quorate(&mut votes, 1..=2));
    votes.support.log = Some(Share::Half);
    assert!(!is_quorate(&mut votes, 1..=3));
}

#[test]
fn the_device_changes_nothing_while_a_member_runs_an_older_version() {
    let mut votes = Votes::new(5, with_device(4));
    for vote in [DeviceVote::Granted, DeviceVote::Unreachable] {
        votes.support = Support { device: Some(vote), log: None };
        assert!(is_quorate(&mut votes, 1..=3) && !is_quorate(&mut votes, 1..=2), "{vote:?}");
    }
}

#[test]
fn the_smallest_quorum_is_reported_only_if_it_is_no_majority() {
    let smallest = |nodes, rules| {
        let votes = Votes::new(nodes, rules);
        votes.rules.smallest_quorum(&votes.nodelist)
    };
    let tie = VoteRules { auto_tie_breaker: Some(TieBreaker::Lowest), ..Default::default() };
    assert_eq!([2, 3, 4].map(|nodes| smallest(nodes, VoteRules::default())), [None; 3]);
    assert_eq!([2, 3, 4].map(|nodes| smallest(nodes, with_device(1))), [Some(1), None, Some(2)]);
    assert_eq!([2, 3, 4].map(|nodes| smallest(nodes, tie.clone())), [Some(1), None, Some(2)]);
    assert_eq!(smallest(4, with_device(3)), Some(1));
    assert_eq!(smallest(2, VoteRules { two_node: true, ..Default::default() }), None);
    let unequal = [(NodeId(1), 1), (NodeId(2), 3), (NodeId(3), 1)].into();
    assert_eq!(VoteRules::default().smallest_quorum(&unequal), Some(1));
}

#[test]
fn a_restarted_daemon_shares_the_quorum_of_a_member_that_has_outlasted_the_device() {
    let nodelist = (1..=4).map(|node| (NodeId(node), 1)).collect();
    let support = Support { device: Some(DeviceVote::Unreachable), log: Some(Share::Everything) };
    for quorate in [false, true] {
        let restarted = VoteClaim { votes: 1, expected: 4, ..VoteClaim::default() };
        let members = [(NodeId(1), VoteClaim { quorate, ..restarted }), (NodeId(2), restarted)];
        let history = &mut VoteHistory::new(4);
        let quorum =
            compute_quorum(&with_device(1), &nodelist, 1, &members.into(), support, history);
        assert_eq!((quorum.quorate, history.has_had_quorum), (quorate, quorate));
    }
}
