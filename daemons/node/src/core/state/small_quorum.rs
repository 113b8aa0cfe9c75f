//! The state that a node keeps if half of the nodes or fewer can have quorum.

use std::collections::{BTreeMap, BTreeSet};

use membership::core::log_claim::LogClaim;
use membership::core::quorum::EvenSplit;
use membership::raft::Dispensable;
use model::{Monotonic, NodeId};

/// The time for which a node that was stopped in order keeps its vote in the log. If the whole
/// cluster is being stopped, all nodes then keep theirs, and any majority can start it again.
const STOPPED_VOTER_MS: u64 = 5_000;

/// The rules for a quorum without a majority, and what membership and the log were last told
/// because of them.
#[derive(Debug, Default)]
pub(in crate::core) struct SmallQuorum {
    size: Option<usize>,
    even_split: EvenSplit,
    claim: Option<LogClaim>,
    dispensable: Dispensable,
    stopped_since: BTreeMap<NodeId, Monotonic>,
}

impl SmallQuorum {
    /// Returns the fewest nodes that can have quorum, or `None` if only a majority can.
    pub(in crate::core) fn size(&self) -> Option<usize> {
        self.size
    }

    pub(in crate::core) fn set_size(&mut self, size: Option<usize>) {
        self.size = size;
    }

    /// Returns the rule by which one of two halves keeps quorum.
    pub(in crate::core) fn even_split(&self) -> &EvenSplit {
        &self.even_split
    }

    pub(in crate::core) fn set_even_split(&mut self, rule: EvenSplit) {
        self.even_split = rule;
    }

    /// Returns the nodes that the last claim named as indispensable, except for the voters that
    /// are not among `voters` any more. A node that leaves is let go as soon as it is no voter.
    pub(in crate::core) fn indispensable(
        &self,
        voters: &BTreeSet<NodeId>,
    ) -> Option<BTreeSet<NodeId>> {
        let claim = self.claim.as_ref()?;
        Some(claim.indispensable.as_ref()? - &(&claim.voters - voters))
    }

    /// Returns the last claim.
    pub(in crate::core) fn claim(&self) -> Option<&LogClaim> {
        self.claim.as_ref()
    }

    /// Records a claim. Returns `true` if more has changed than the index at which it was read.
    pub(in crate::core) fn note_claim(&mut self, claim: &LogClaim) -> bool {
        let is_known = self.claim.as_mut().is_some_and(|known| {
            known.position.1 = claim.position.1;
            known == claim
        });
        if !is_known {
            self.claim = Some(claim.clone());
        }
        !is_known
    }

    /// Records the dispensable voters. Returns `true` if they have changed.
    pub(in crate::core) fn note_dispensable(&mut self, dispensable: &Dispensable) -> bool {
        std::mem::replace(&mut self.dispensable, dispensable.clone()) != *dispensable
    }

    /// Records the voters that are stopped now, and returns those that may lose their vote.
    pub(in crate::core) fn long_stopped(
        &mut self,
        now: Monotonic,
        stopped: &BTreeSet<NodeId>,
    ) -> Vec<NodeId> {
        self.stopped_since.retain(|node, _| stopped.contains(node));
        let is_long = |node: &NodeId| {
            now.since(*self.stopped_since.entry(*node).or_insert(now)) >= STOPPED_VOTER_MS
        };
        stopped.iter().copied().filter(is_long).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_removed_voter_ceases_to_be_indispensable_but_a_node_without_a_vote_does_not() {
        let set = |nodes: &[u32]| nodes.iter().copied().map(NodeId).collect::<BTreeSet<_>>();
        let (voters, indispensable) = (set(&[1, 2]), Some(set(&[1, 2, 3])));
        let mut quorum = SmallQuorum::default();
        quorum.note_claim(&LogClaim { voters, indispensable, ..LogClaim::default() });
        assert_eq!(quorum.indispensable(&set(&[1, 2])), Some(set(&[1, 2, 3])));
        assert_eq!(quorum.indispensable(&set(&[2])), Some(set(&[2, 3])));
    }
}
