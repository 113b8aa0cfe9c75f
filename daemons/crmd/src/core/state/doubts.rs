//! The nodes whose state is open, as the node daemon reports them.

use std::collections::BTreeSet;

use model::{Monotonic, NodeId};

/// The nodes that may be running, may be switched off, or may still join.
#[derive(Clone, Debug, Default)]
pub(in crate::core) struct Doubts {
    unproven: BTreeSet<NodeId>,
    being_fenced: BTreeSet<NodeId>,
    being_unfenced: BTreeSet<NodeId>,
    listens_until: Monotonic,
}

impl Doubts {
    /// Returns the nodes of the last [`Event::Unproven`](crate::core::Event::Unproven).
    pub(in crate::core) fn unproven(&self) -> &BTreeSet<NodeId> {
        &self.unproven
    }

    /// Returns `true` if the fencer of any member is fencing `node`.
    pub(in crate::core) fn is_being_fenced(&self, node: NodeId) -> bool {
        self.being_fenced.contains(&node)
    }

    /// Returns `true` if an operator is unfencing `node`.
    pub(in crate::core) fn is_being_unfenced(&self, node: NodeId) -> bool {
        self.being_unfenced.contains(&node)
    }

    /// Returns `true` if an operator is unfencing any node.
    pub(in crate::core) fn has_unfencings(&self) -> bool {
        !self.being_unfenced.is_empty()
    }

    /// Replaces the nodes that an operator is unfencing, and returns the former ones.
    pub(in crate::core) fn replace_being_unfenced(
        &mut self,
        nodes: BTreeSet<NodeId>,
    ) -> BTreeSet<NodeId> {
        std::mem::replace(&mut self.being_unfenced, nodes)
    }

    /// Returns `true` while this node waits for missing nodes after regaining quorum.
    pub(in crate::core) fn listens(&self, now: Monotonic) -> bool {
        now < self.listens_until
    }

    /// Replaces the unproven nodes, and returns the former ones.
    pub(in crate::core) fn replace_unproven(
        &mut self,
        nodes: BTreeSet<NodeId>,
    ) -> BTreeSet<NodeId> {
        std::mem::replace(&mut self.unproven, nodes)
    }

    /// Replaces the nodes that are being fenced, and returns the former ones.
    pub(in crate::core) fn replace_being_fenced(
        &mut self,
        nodes: BTreeSet<NodeId>,
    ) -> BTreeSet<NodeId> {
        std::mem::replace(&mut self.being_fenced, nodes)
    }

    pub(in crate::core) fn listen_until(&mut self, until: Monotonic) {
        self.listens_until = until;
    }
}
