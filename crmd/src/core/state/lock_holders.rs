//! The nodes that are members of a lockspace, and those of them that are ready to leave.

use std::collections::BTreeSet;

use model::{NodeId, Safeguard};

/// The nodes whose kernels may hold locks on shared storage.
#[derive(Clone, Debug, Default)]
pub(in crate::core) struct LockHolders {
    nodes: BTreeSet<NodeId>,
    /// The leaving nodes that had a lockspace when all else was stopped there.
    drained: BTreeSet<NodeId>,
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

    /// Records that a leaving node has stopped its resources. Returns `true` if it still has a
    /// lockspace, so that it cannot leave in order.
    pub(in crate::core) fn drain(&mut self, node: NodeId) -> bool {
        let holds = self.nodes.contains(&node) && Safeguard::LockHolderNeverClean.is_enabled();
        if holds {
            self.drained.insert(node);
        } else {
            self.stay(node);
        }
        holds
    }

    pub(in crate::core) fn is_drained(&self, node: NodeId) -> bool {
        self.drained.contains(&node)
    }

    /// Forgets that a node was ready to leave.
    pub(in crate::core) fn stay(&mut self, node: NodeId) {
        self.drained.remove(&node);
    }

    /// Forgets all nodes that were ready to leave.
    pub(in crate::core) fn forget_drained(&mut self) {
        self.drained.clear();
    }
}
