//! Chooses the members of the next membership view: the best set of nodes that are all connected to
//! each other.
//!
//! All nodes rank sets by the same rule. So all members of the best set choose that set, and the
//! remaining nodes choose the next best. The scores can differ while only some members have
//! installed a view; `group::deadline` resolves that.

use std::cmp::{Ordering, Reverse};
use std::collections::{BTreeMap, BTreeSet};

use model::{BootId, Incarnation, NodeId};

use super::beat::{Proposal, SetScore};

/// A safety limit on the steps of one search. With 16 nodes, any network partition needs fewer than 400.
const SEARCH_STEPS_MAX: usize = 50_000;

/// A set of nodes, with one bit for each.
type NodeMask = u64;

// A node that is no longer listed still counts itself.
const _: () = assert!(corosync_conf::NODES_MAX < NodeMask::BITS as usize);

/// Returns the indices of the nodes in `mask`.
fn indices(mut mask: NodeMask) -> impl Iterator<Item = usize> {
    std::iter::from_fn(move || {
        let lowest = (mask != 0).then(|| mask.trailing_zeros() as usize)?;
        mask &= mask - 1;
        Some(lowest)
    })
}

/// The nodes that may be chosen for the next membership, and their connectivity.
#[derive(Debug, Default)]
pub(super) struct Candidates {
    /// The votes of each node, including the local node.
    pub(super) votes: BTreeMap<NodeId, u32>,
    /// The nodes that have a connection. A node's index is its bit in a [`NodeMask`].
    connected: Vec<NodeId>,
    /// The nodes that each of these is mutually connected to.
    neighbors: Vec<NodeMask>,
    /// The number and digest of the membership that each node currently belongs to.
    pub(super) views: BTreeMap<NodeId, (u64, u64)>,
    /// Nodes that still report a working connection to a peer although that peer reports having
    /// lost them.
    pub(super) doubted: BTreeSet<NodeId>,
    /// The configured nodes that run no resources.
    pub(super) arbitrators: BTreeSet<NodeId>,
}

/// A candidate set of members, with the score that ranks it against other sets.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Choice {
    pub(super) members: Vec<NodeId>,
    pub(super) score: SetScore,
    /// All arbitrators of the cluster. Heartbeats do not carry their number in the score.
    arbitrators: BTreeSet<NodeId>,
}

impl Candidates {
    pub(super) fn new(arbitrators: BTreeSet<NodeId>) -> Self {
        Self { arbitrators, ..Self::default() }
    }

    /// Records that two nodes are mutually connected.
    pub(super) fn connect(&mut self, one: NodeId, two: NodeId) {
        let [one, two] = [one, two].map(|node| {
            self.index(node).unwrap_or_else(|| {
                self.connected.push(node);
                self.neighbors.push(0);
                self.connected.len() - 1
            })
        });
        self.neighbors[one] |= 1 << two;
        self.neighbors[two] |= 1 << one;
    }

    /// Returns `true` if two different nodes are mutually connected.
    pub(super) fn are_connected(&self, one: NodeId, two: NodeId) -> bool {
        let both = self.index(one).zip(self.index(two));
        both.is_some_and(|(one, two)| self.neighbors[one] & (1 << two) != 0)
    }

    fn index(&self, node: NodeId) -> Option<usize> {
        self.connected.iter().position(|known| *known == node)
    }

    /// Returns the best fully connected set that contains `me` and no node from `without`.
    pub(super) fn best(&self, me: NodeId, without: &BTreeSet<NodeId>) -> Choice {
        let mut search = Search { candidates: self, best: self.score_set(vec![me]), steps: 0 };
        if let Some(own) = self.index(me) {
            let excluded = without.iter().filter_map(|node| self.index(*node));
            let open = excluded.fold(self.neighbors[own], |open, index| open & !(1 << index));
            search.grow(1 << own, open, 0);
        }
        search.best
    }

    /// Returns the best of `own` and the fully connected `proposals`, by their announced scores.
    ///
    /// The result has the local score, so that two nodes cannot keep an outdated score alive.
    pub(super) fn best_announced<'a>(
        &self,
        own: Choice,
        proposals: impl Iterator<Item = &'a Proposal>,
    ) -> Choice {
        let mut best = own;
        for proposal in proposals {
            let members = &proposal.members;
            let reaches_all = |one: &NodeId| {
                members.iter().all(|two| one == two || self.are_connected(*one, *two))
            };
            if best.is_beaten_by(proposal) && members.iter().all(reaches_all) {
                (best.members, best.score) = (members.clone(), proposal.score);
            }
        }
        self.score_set(best.members)
    }

    pub(super) fn score_set(&self, mut members: Vec<NodeId>) -> Choice {
        members.sort_unstable();
        let mut views: BTreeMap<(u64, u64), usize> = BTreeMap::new();
        for view in members.iter().filter_map(|node| self.views.get(node)) {
            *views.entry(*view).or_default() += 1;
        }
        let small = |count: usize| u8::try_from(count).unwrap_or(u8::MAX);
        let score = SetScore {
            votes: members.iter().filter_map(|node| self.votes.get(node)).sum(),
            largest_shared_view: small(views.values().copied().max().unwrap_or(0)),
            doubted: small(members.iter().filter(|node| self.doubted.contains(node)).count()),
        };
        Choice { members, score, arbitrators: self.arbitrators.clone() }
    }
}

impl Choice {
    /// Compares this set with another. The greater set has, in order of priority: more votes, more
    /// nodes, fewer arbitrators, more nodes that already share a membership, fewer nodes whose
    /// connectivity a peer disputes, lower node IDs.
    pub(super) fn compare(&self, score: &SetScore, members: &[NodeId]) -> Ordering {
        let is_arbitrator = |node: &NodeId| self.arbitrators.contains(node);
        rank(&self.score, &self.members, is_arbitrator)
            .cmp(&rank(score, members, is_arbitrator))
            .then(score.doubted.cmp(&self.score.doubted))
            .then_with(|| members.cmp(&self.members))
    }

    /// Returns `true` if `proposal` ranks higher than this set.
    pub(super) fn is_beaten_by(&self, proposal: &Proposal) -> bool {
        self.compare(&proposal.score, &proposal.members) == Ordering::Less
    }
}

/// Returns the rank of a set before disputes and node IDs decide; see [`Choice::compare`].
pub(super) fn rank(
    score: &SetScore,
    members: &[NodeId],
    is_arbitrator: impl Fn(&NodeId) -> bool,
) -> (u32, usize, Reverse<usize>, u8) {
    let arbitrators = members.iter().filter(|node| is_arbitrator(node)).count();
    (score.votes, members.len(), Reverse(arbitrators), score.largest_shared_view)
}

/// A Bron-Kerbosch search, with pivoting, for maximal fully connected sets.
struct Search<'a> {
    candidates: &'a Candidates,
    best: Choice,
    steps: usize,
}

impl Search<'_> {
    fn grow(&mut self, chosen: NodeMask, mut open: NodeMask, mut done: NodeMask) {
        self.steps += 1;
        if self.steps > SEARCH_STEPS_MAX {
            return;
        }
        let Candidates { connected, neighbors, .. } = self.candidates;
        let reaches = indices(open | done).map(|index| neighbors[index] & open);
        let Some(of_pivot) = reaches.max_by_key(|mask| mask.count_ones()) else {
            let found = self.candidates.score_set(indices(chosen).map(|i| connected[i]).collect());
            if found.compare(&self.best.score, &self.best.members) == Ordering::Greater {
                self.best = found;
            }
            return;
        };
        for index in indices(open & !of_pivot) {
            self.grow(chosen | 1 << index, open & neighbors[index], done & neighbors[index]);
            open &= !(1 << index);
            done |= 1 << index;
        }
    }
}

/// Returns an FNV-1a hash of the members, including the IDs of each member's host boot and daemon
/// run. The hash is the same on all nodes.
pub(super) fn digest(members: impl Iterator<Item = (NodeId, BootId, Incarnation)>) -> u64 {
    fnv(members.flat_map(|(node, boot, incarnation)| {
        let node = node.0.to_be_bytes().into_iter();
        node.chain(boot.0.to_be_bytes()).chain(incarnation.0.to_be_bytes())
    }))
}

/// Returns the FNV-1a hash of `bytes`, which is the same in every build.
pub(super) fn fnv(bytes: impl Iterator<Item = u8>) -> u64 {
    bytes.fold(0xcbf2_9ce4_8422_2325, |hash, byte| {
        (hash ^ u64::from(byte)).wrapping_mul(0x0000_0100_0000_01b3)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn candidates(nodes: u32, cut: &[(u32, u32)]) -> Candidates {
        let mut all = Candidates::default();
        for one in 1..=nodes {
            all.votes.insert(NodeId(one), 1);
            for two in 1..one {
                if !cut.contains(&(two, one)) {
                    all.connect(NodeId(one), NodeId(two));
                }
            }
        }
        all
    }

    fn best(all: &Candidates, me: u32) -> Vec<u32> {
        all.best(NodeId(me), &BTreeSet::new()).members.iter().map(|node| node.0).collect()
    }

    #[test]
    fn a_fully_connected_network_is_chosen_completely() {
        assert_eq!(best(&candidates(1, &[]), 1), [1]);
        assert_eq!(best(&candidates(4, &[]), 3), [1, 2, 3, 4]);
        assert_eq!(best(&candidates(32, &[]), 7).len(), 32);
    }

    #[test]
    fn of_two_equal_sets_all_choose_the_one_with_the_lower_numbers() {
        let all = candidates(3, &[(1, 3)]);
        assert_eq!(best(&all, 1), [1, 2]);
        assert_eq!(best(&all, 2), [1, 2]);
        assert_eq!(best(&all, 3), [2, 3], "but 2 will not come");
    }

    #[test]
    fn a_broken_link_to_an_arbitrator_excludes_the_arbitrator() {
        let mut all = candidates(3, &[(1, 3)]);
        all.doubted.insert(NodeId(3));
        assert_eq!(best(&all, 2), [1, 2]);
        all.arbitrators.insert(NodeId(1));
        assert_eq!(best(&all, 2), [2, 3]);
    }

    #[test]
    fn votes_outrank_node_count_and_an_existing_view_outranks_low_ids() {
        let mut all = candidates(4, &[(1, 3), (1, 4), (2, 3), (2, 4)]);
        assert_eq!(best(&all, 3), [3, 4]);
        all.connect(NodeId(2), NodeId(3));
        all.votes.insert(NodeId(4), 3);
        assert_eq!(best(&all, 3), [3, 4]);
        let mut all = candidates(3, &[(1, 3)]);
        all.views.insert(NodeId(2), (7, 7));
        all.views.insert(NodeId(3), (7, 7));
        assert_eq!(best(&all, 2), [2, 3]);
    }

    #[test]
    fn a_suspected_node_loses_against_an_unsuspected_one() {
        let mut all = candidates(3, &[(1, 3)]);
        all.doubted.insert(NodeId(1));
        assert_eq!(best(&all, 2), [2, 3]);
    }

    #[test]
    fn the_worst_network_of_sixteen_is_searched_in_few_steps() {
        // Disjoint pairs of disconnected nodes produce a large number of maximal sets.
        let cut: Vec<(u32, u32)> = (0..8).map(|pair| (2 * pair + 1, 2 * pair + 2)).collect();
        assert_eq!(best(&candidates(16, &cut), 16), [1, 3, 5, 7, 9, 11, 13, 16]);
        let threes: Vec<(u32, u32)> = (0..5)
            .flat_map(|i| [(3 * i + 1, 3 * i + 2), (3 * i + 1, 3 * i + 3), (3 * i + 2, 3 * i + 3)])
            .collect();
        let all = candidates(15, &threes);
        let mut search =
            Search { candidates: &all, best: all.score_set(vec![NodeId(1)]), steps: 0 };
        let own = all.index(NodeId(1)).unwrap();
        search.grow(1 << own, all.neighbors[own], 0);
        assert!(search.steps < 400, "{}", search.steps);
        assert_eq!(search.best.members.len(), 5);
    }
}
