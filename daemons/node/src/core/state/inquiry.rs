//! The wait of booted nodes for the reports of the missing ones.

use std::collections::{BTreeMap, BTreeSet};

use model::{Monotonic, NodeId};

/// The missing nodes that are asked before an election, and what is known about them.
#[derive(Debug, Default)]
pub(in crate::core) struct Inquiry {
    asked: Vec<NodeId>,
    /// The end of the wait for nodes that show no sign of life.
    ends: Monotonic,
    /// The absent nodes whose heartbeats arrive with another key.
    other_keys: BTreeSet<NodeId>,
    /// The asked nodes that may be in service with another key, with the end of the wait for each.
    awaited: BTreeMap<NodeId, Monotonic>,
    /// The nodes whose last report was that they do not serve, with the time when it expires.
    not_serving: BTreeMap<NodeId, Monotonic>,
}

impl Inquiry {
    /// Sets the nodes that are asked. A new one extends the wait to `until`.
    pub(in crate::core) fn set_asked(&mut self, nodes: Vec<NodeId>, until: Monotonic) {
        if nodes.iter().any(|node| !self.asked.contains(node)) {
            self.ends = until;
        }
        self.asked = nodes;
    }

    /// Ends the waits and reports that have expired. A node that is heard and has not denied that
    /// it serves is awaited `until` then.
    pub(in crate::core) fn update(&mut self, now: Monotonic, until: Monotonic) {
        self.not_serving.retain(|_, expires| now < *expires);
        let heard = self.other_keys.iter().filter(|node| !self.not_serving.contains_key(node));
        self.awaited.extend(heard.map(|node| (*node, until)));
        self.awaited.retain(|node, ends| now < *ends && self.asked.contains(node));
    }

    /// Extends all waits by the length of a stall.
    pub(in crate::core) fn extend(&mut self, ms: u64) {
        for ends in self.awaited.values_mut().chain([&mut self.ends]) {
            *ends = *ends + ms;
        }
    }

    pub(in crate::core) fn set_other_keys(&mut self, nodes: BTreeSet<NodeId>) {
        self.other_keys = nodes;
    }

    /// Returns `true` if `node` is heard with another key, or is still awaited because it was.
    pub(in crate::core) fn has_other_key(&self, node: NodeId) -> bool {
        self.other_keys.contains(&node) || self.awaited.contains_key(&node)
    }

    pub(in crate::core) fn note_not_serving(&mut self, node: NodeId, expires: Monotonic) {
        self.not_serving.insert(node, expires);
    }

    /// Extends the wait for an awaited node to `until`.
    pub(in crate::core) fn note_in_service(&mut self, node: NodeId, until: Monotonic) {
        self.not_serving.remove(&node);
        self.awaited.entry(node).and_modify(|ends| *ends = until);
    }

    pub(in crate::core) fn awaited(&self) -> impl Iterator<Item = NodeId> {
        self.awaited.keys().copied()
    }

    pub(in crate::core) fn is_before_deadline(&self, now: Monotonic) -> bool {
        !self.asked.is_empty() && now < self.ends
    }
}
