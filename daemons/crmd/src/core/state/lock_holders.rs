//! The nodes that are members of a lockspace.

use std::collections::BTreeSet;

use model::NodeId;

/// The nodes whose kernels may hold locks on shared storage.
#[derive(Clone, Debug, Default)]
pub(in crate::core) struct LockHolders {
    nodes: BTreeSet<NodeId>,
}

impl LockHolders {
    /// Replaces the holders, and returns those that are new.
    pub(in crate::core) fn replace(&mut self, nodes: BTreeSet<NodeId>) -> BTreeSet<NodeId> {
        let new = &nodes - &self.nodes;
        self.nodes = nodes;
        new
    }

    pub(in crate::core) fn all(&self) -> impl Iterator<Item = NodeId> {
        self.nodes.iter().copied()
    }

    pub(in crate::core) fn contains(&self, node: NodeId) -> bool {
        self.nodes.contains(&node)
    }
}
