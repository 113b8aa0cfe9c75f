//! The quorum rules of corosync's votequorum, as functions of the configuration, the members and
//! earlier views.

use std::collections::{BTreeMap, BTreeSet};

use model::group::Quorum;
use model::{Monotonic, NodeId};

use corosync_conf::{QuorumSettings, TieBreaker};

/// The settings from the `quorum` section of corosync.conf.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct VoteRules {
    /// The configured total of votes. If `None`, the sum of the nodelist's votes is used.
    pub expected_votes: Option<u32>,
    /// `true` if one node of a two-node cluster has quorum alone.
    pub two_node: bool,
    /// `true` if there is no quorum until all nodes have been present at the same time.
    pub wait_for_all: bool,
    /// The `last_man_standing` window in milliseconds, after which the expected votes drop to those
    /// of the remaining members.
    pub last_man_standing_ms: Option<u64>,
    /// The rule that selects which half of an even split keeps quorum.
    pub auto_tie_breaker: Option<TieBreaker>,
    /// `true` if a clean leave lowers the expected votes, though not below `expected_votes`.
    pub allow_downscale: bool,
}

impl VoteRules {
    /// Reads the rules. `two_node` enables `wait_for_all` by default, and is overridden by
    /// `auto_tie_breaker`.
    pub fn new(quorum: &QuorumSettings) -> Self {
        let two_node = quorum.two_node;
        Self {
            expected_votes: quorum.expected_votes,
            two_node: two_node && quorum.auto_tie_breaker.is_none(),
            wait_for_all: quorum.wait_for_all.unwrap_or(two_node),
            last_man_standing_ms: quorum
                .last_man_standing
                .then_some(quorum.last_man_standing_window_ms),
            auto_tie_breaker: quorum.auto_tie_breaker.clone(),
            allow_downscale: quorum.allow_downscale,
        }
    }
}

/// The quorum state that a node keeps across membership changes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct VoteHistory {
    /// The current expected votes. The value starts as configured, rises when nodes join, and is
    /// lowered by options such as `last_man_standing`.
    pub expected: u32,
    /// The highest value that `expected` has had.
    pub highest_expected: u32,
    /// `true` if all nodes have been present at the same time, or `wait_for_all` was lifted.
    pub wait_for_all_satisfied: bool,
    /// The number and members of this node's last quorate membership.
    pub last_quorate: Option<(u64, BTreeSet<NodeId>)>,
    /// The time at which `last_man_standing` will lower the expected votes.
    pub last_man_standing_at: Option<Monotonic>,
    /// `true` if this node alone keeps quorum in an even split, because it is the only voting node
    /// of the replicated log and no other node runs resources.
    pub holds_tie_breaker: bool,
}

/// The vote information that a member announces.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct VoteClaim {
    /// The member's own votes.
    pub votes: u32,
    /// The total votes that the member expects.
    pub expected: u32,
    /// `true` if the member's current membership has quorum.
    pub quorate: bool,
    /// `true` if `wait_for_all` no longer blocks quorum on the member.
    pub wait_for_all_satisfied: bool,
    /// The number of the member's last quorate membership, and the node whose partition keeps
    /// quorum if that membership splits evenly.
    pub tie: Option<(u64, NodeId)>,
}

impl VoteHistory {
    /// Creates the initial state from the configured expected votes.
    pub fn new(configured: u32) -> Self {
        Self { expected: configured, highest_expected: configured, ..Self::default() }
    }

    /// Returns the number of the last quorate view and its tie-breaker node, if `auto_tie_breaker`
    /// is enabled.
    pub fn tie(&self, rules: &VoteRules) -> Option<(u64, NodeId)> {
        let (number, members) = self.last_quorate.as_ref()?;
        Some((*number, tie_winner(rules.auto_tie_breaker.as_ref()?, members)?))
    }

    /// Sets the expected votes for a new view.
    ///
    /// Values announced by quorate members take precedence. The result is at least the sum of the
    /// members' votes.
    pub fn enter_view(&mut self, members: &BTreeMap<NodeId, VoteClaim>) {
        let total: u32 = members.values().map(|claim| claim.votes).sum();
        let quorate = members.values().filter(|claim| claim.quorate).map(|claim| claim.expected);
        let claimed = quorate.max().or_else(|| members.values().map(|c| c.expected).max());
        self.set_expected(claimed.unwrap_or(0).max(total));
    }

    /// Sets the expected votes.
    pub fn set_expected(&mut self, votes: u32) {
        self.expected = votes.max(1);
        self.highest_expected = self.highest_expected.max(self.expected);
    }
}

/// Computes the quorum of membership `number` and updates `history`.
///
/// `members` holds the vote information announced by each member, including this node. `nodelist`
/// holds the votes from corosync.conf. All members see the same announcements, so all get the same
/// result.
pub fn compute_quorum(
    rules: &VoteRules,
    nodelist: &BTreeMap<NodeId, u32>,
    number: u64,
    members: &BTreeMap<NodeId, VoteClaim>,
    history: &mut VoteHistory,
) -> Quorum {
    let total: u32 = members.values().map(|claim| claim.votes).sum();
    let expected = history.expected;
    let two_node = rules.two_node && expected == 2 && members.len() <= 2;
    let needed = if two_node { 1 } else { expected / 2 + 1 };

    let known_over = members.values().any(|claim| claim.quorate || claim.wait_for_all_satisfied);
    if total >= expected || known_over {
        history.wait_for_all_satisfied = true;
    }
    let held_back = rules.wait_for_all && !history.wait_for_all_satisfied;

    // Take the tie-breaker node from the latest quorate membership that any member reports, because
    // that is the membership that has split.
    let winner = members.values().filter_map(|claim| claim.tie).max().map(|(_, winner)| winner);
    let is_half = !two_node && total.saturating_mul(2) == expected;
    let has_winner = winner.is_some_and(|winner| members.contains_key(&winner));
    // Honor `holds_tie_breaker` only if this node is alone, because other members do not know the
    // flag and would compute a different result.
    let is_handed_over = history.holds_tie_breaker && members.len() == 1;
    let by_tie_breaker =
        is_half && rules.auto_tie_breaker.is_some() && (has_winner || is_handed_over);
    let enough = total >= needed || by_tie_breaker;
    let quorate = enough && !held_back;
    // Record this membership as the last quorate one, unless its quorum comes only from
    // `holds_tie_breaker`. Otherwise this node would keep winning ties after that flag is cleared.
    if quorate && (total >= needed || has_winner) {
        history.last_quorate = Some((number, members.keys().copied().collect()));
    }
    let waiting_for = if held_back && enough {
        nodelist.keys().filter(|id| !members.contains_key(id)).copied().collect()
    } else {
        Vec::new()
    };
    Quorum {
        quorate,
        expected,
        highest_expected: history.highest_expected,
        total,
        needed,
        two_node,
        wait_for_all: rules.wait_for_all,
        last_man_standing: rules.last_man_standing_ms.is_some(),
        // Like votequorum, omit this flag for an odd number of votes, which cannot split evenly,
        // unless `wait_for_all` is set.
        auto_tie_breaker: rules.auto_tie_breaker.is_some()
            && (rules.wait_for_all || expected.is_multiple_of(2)),
        allow_downscale: rules.allow_downscale,
        waiting_for,
        by_tie_breaker: by_tie_breaker && quorate,
        removed: false,
    }
}

/// Returns the node whose partition keeps quorum after an even split of `before`.
fn tie_winner(breaker: &TieBreaker, before: &BTreeSet<NodeId>) -> Option<NodeId> {
    match breaker {
        TieBreaker::Lowest => before.first().copied(),
        TieBreaker::Highest => before.last().copied(),
        TieBreaker::Listed(ids) => ids.iter().find(|id| before.contains(id)).copied(),
    }
}

/// Returns the expected votes according to corosync.conf.
pub fn configured_votes(rules: &VoteRules, nodelist: &BTreeMap<NodeId, u32>) -> u32 {
    rules.expected_votes.unwrap_or_else(|| nodelist.values().sum())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A test cluster with one vote per node that moves through a series of views.
    struct Votes {
        rules: VoteRules,
        nodelist: BTreeMap<NodeId, u32>,
        history: VoteHistory,
        quorate: bool,
        number: u64,
    }

    impl Votes {
        fn new(nodes: u32, rules: VoteRules) -> Self {
            let nodelist: BTreeMap<_, _> = (1..=nodes).map(|id| (NodeId(id), 1)).collect();
            let expected = configured_votes(&rules, &nodelist);
            let history = VoteHistory::new(expected);
            Self { rules, nodelist, history, quorate: false, number: 0 }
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
            "not quorate: waiting for n3 to be seen once (wait_for_all); start what is missing, \
             or run 'pcs quorum unblock' if it is certainly off"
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
        let quorum = compute_quorum(&rules, &nodelist, 1, &members, &mut history);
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
        let old =
            VoteClaim { votes: 1, expected: 4, tie: Some((7, NodeId(1))), ..Default::default() };
        let new = VoteClaim { tie: None, ..old };
        let members = [(NodeId(1), old), (NodeId(4), new)].into();
        assert!(compute_quorum(&rules, &BTreeMap::new(), 8, &members, &mut history).by_tie_breaker);
        let stale = VoteClaim { tie: Some((5, NodeId(4))), ..old };
        let members = [(NodeId(3), old), (NodeId(4), stale)].into();
        assert!(!compute_quorum(&rules, &BTreeMap::new(), 8, &members, &mut history).quorate);
    }

    #[test]
    fn the_loser_of_a_pair_has_quorum_alone_only_while_it_holds_the_tie_breaker() {
        let rules = VoteRules { auto_tie_breaker: Some(TieBreaker::Lowest), ..Default::default() };
        let mut votes = Votes::new(2, rules.clone());
        votes.view([1, 2]);
        votes.history.holds_tie_breaker = true;
        assert!(is_quorate(&mut votes, [2]));
        votes.history.holds_tie_breaker = false;
        assert!(!is_quorate(&mut votes, [2]));

        let mut restarted = Votes::new(2, rules.clone());
        assert!(!is_quorate(&mut restarted, [1]), "the node that left starts alone");
        restarted.history.holds_tie_breaker = true;
        assert!(is_quorate(&mut restarted, [2]), "the node that stayed starts alone");

        for (nodes, rules) in [(4, rules), (2, VoteRules::default())] {
            let mut votes = Votes::new(nodes, rules);
            votes.history.holds_tie_breaker = true;
            assert!(!is_quorate(&mut votes, [2]), "{nodes} nodes");
        }
    }

    #[test]
    fn unequal_votes_count_as_they_are() {
        let nodelist: BTreeMap<_, _> = [(NodeId(1), 3), (NodeId(2), 1), (NodeId(3), 1)].into();
        let rules = VoteRules::default();
        let mut history = VoteHistory::new(5);
        let big = VoteClaim { votes: 3, expected: 5, ..Default::default() };
        let quorum = compute_quorum(&rules, &nodelist, 1, &[(NodeId(1), big)].into(), &mut history);
        assert!(quorum.quorate);
        assert_eq!(quorum.needed, 3);
    }
}
