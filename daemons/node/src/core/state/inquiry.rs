//! The wait of booted nodes for the reports of the missing ones.

use std::collections::BTreeSet;

use model::{Monotonic, NodeId};

/// The missing nodes that are asked before an election, and what is known about them.
#[derive(Debug, Default)]
pub(in crate::core) struct Inquiry {
    asked: Vec<NodeId>,
    /// The end of the wait for nodes that show no sign of life.
    ends: Monotonic,
    /// The absent nodes whose heartbeats arrive with another key.
    other_keys: BTreeSet<NodeId>,
    /// The asked nodes that have reported that they do not serve.
    reported: BTreeSet<NodeId>,
}

impl Inquiry {
    /// Sets the nodes that are asked. A new one extends the wait to `until`.
    pub(in crate::core) fn set_asked(&mut self, nodes: Vec<NodeId>, until: Monotonic) {
        if nodes.iter().any(|node| !self.asked.contains(node)) {
            self.ends = until;
        }
        self.reported.retain(|node| nodes.contains(node));
        self.asked = nodes;
    }

    pub(in crate::core) fn extend(&mut self, ms: u64) {
        self.ends = self.ends + ms;
    }

    pub(in crate::core) fn set_other_keys(&mut self, nodes: BTreeSet<NodeId>) {
        self.other_keys = nodes;
    }

    pub(in crate::core) fn has_other_key(&self, node: NodeId) -> bool {
        self.other_keys.contains(&node)
    }

    pub(in crate::core) fn note_report(&mut self, node: NodeId) {
        self.reported.insert(node);
    }

    /// Returns the asked nodes that have not ruled out that they serve.
    pub(in crate::core) fn unreported(&self) -> impl Iterator<Item = NodeId> {
        self.asked.iter().copied().filter(|node| !self.reported.contains(node))
    }

    pub(in crate::core) fn is_before_deadline(&self, now: Monotonic) -> bool {
        !self.asked.is_empty() && now < self.ends
    }
}
