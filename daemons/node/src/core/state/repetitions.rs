//! The fencings of doubted nodes that another doubted node may have undone.
//!
//! A doubted node may serve behind a cut. If it loses a member, it reboots that member, and so
//! switches it on again.

use std::collections::BTreeSet;

use model::NodeId;

/// The progress of the fencings of several doubted nodes.
#[derive(Debug, Default)]
pub(in crate::core) struct Repetitions {
    /// The doubted nodes that have not been off yet.
    unfenced: BTreeSet<NodeId>,
    /// The nodes that a device has fenced while another node was in `unfenced`.
    early: BTreeSet<NodeId>,
    /// The nodes whose early proof is void, and that have no later one.
    due: BTreeSet<NodeId>,
    /// The doubted nodes, and the fenced ones that this daemon has known as doubted.
    watched: BTreeSet<NodeId>,
}

impl Repetitions {
    /// Records that a device has fenced `node`. Proofs that have arrived before the doubt about their
    /// targets count as arriving together, because their order is unknown.
    pub(in crate::core) fn note_proof(&mut self, node: NodeId) {
        if self.watched.insert(node) {
            self.unfenced.insert(node);
        }
    }

    /// Records the nodes that are `doubted` now, and the former ones that a device has `fenced`.
    pub(in crate::core) fn update(&mut self, doubted: &BTreeSet<NodeId>, fenced: BTreeSet<NodeId>) {
        self.watched = doubted | &(&self.watched & &fenced);
        self.due = doubted & &(&self.early | &self.due);
        let former = std::mem::replace(&mut self.unfenced, doubted - &self.due);
        let is_early = |node: &NodeId| {
            self.early.contains(node) || former.union(&self.unfenced).any(|other| other != node)
        };
        self.early = fenced.into_iter().filter(is_early).collect();
    }

    /// Returns the nodes whose proofs must be voided now, because each doubted node has been off.
    pub(in crate::core) fn take_early(&mut self) -> BTreeSet<NodeId> {
        if !self.unfenced.is_empty() {
            return BTreeSet::new();
        }
        self.due.extend(&self.early);
        std::mem::take(&mut self.early)
    }

    pub(in crate::core) fn is_early(&self, node: NodeId) -> bool {
        self.early.contains(&node)
    }

    pub(in crate::core) fn is_due(&self, node: NodeId) -> bool {
        self.due.contains(&node)
    }

    /// Returns `true` if any fencing has still to be repeated.
    pub(in crate::core) fn is_pending(&self) -> bool {
        !self.early.is_empty() || !self.due.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use model::NodeId;

    use super::Repetitions;

    fn step(state: &mut Repetitions, doubted: &[u32], fenced: &[u32]) -> Vec<u32> {
        let doubted = doubted.iter().copied().map(NodeId).collect();
        state.update(&doubted, fenced.iter().copied().map(NodeId).collect());
        state.take_early().into_iter().map(|node| node.0).collect()
    }

    #[test]
    fn each_fencing_but_the_last_is_repeated_once() {
        let state = &mut Repetitions::default();
        assert!(step(state, &[1, 2, 3], &[]).is_empty());
        assert!(step(state, &[2, 3], &[1]).is_empty());
        assert!(step(state, &[3], &[1, 2]).is_empty());
        assert_eq!(step(state, &[], &[1, 2, 3]), [1, 2]);
        assert!(step(state, &[1, 2], &[3]).is_empty());
        assert!(step(state, &[2], &[1, 3]).is_empty() && state.is_pending());
        assert!(step(state, &[], &[1, 2, 3]).is_empty() && !state.is_pending());
    }

    #[test]
    fn proofs_that_arrive_together_are_both_void() {
        let state = &mut Repetitions::default();
        assert!(step(state, &[1, 2], &[]).is_empty());
        assert_eq!(step(state, &[], &[1, 2]), [1, 2]);
    }

    #[test]
    fn proofs_from_before_the_doubts_are_void_once() {
        let state = &mut Repetitions::default();
        let note_both = |state: &mut Repetitions| {
            [NodeId(1), NodeId(2)].into_iter().for_each(|node| state.note_proof(node));
        };
        note_both(state);
        assert_eq!(step(state, &[], &[1, 2]), [1, 2]);
        assert!(step(state, &[1, 2], &[]).is_empty());
        note_both(state);
        assert!(step(state, &[], &[1, 2]).is_empty() && !state.is_pending());
    }

    #[test]
    fn the_only_doubted_node_is_fenced_once() {
        let state = &mut Repetitions::default();
        assert!(step(state, &[1], &[]).is_empty());
        assert!(step(state, &[], &[1]).is_empty() && !state.is_pending());
    }
}
