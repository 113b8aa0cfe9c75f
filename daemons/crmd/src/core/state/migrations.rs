//! What the DC knows about live migrations beyond the status section.

use std::collections::{BTreeMap, BTreeSet};

use model::{Monotonic, NodeId, ResourceId};

/// The first-hand knowledge of one term of a DC.
#[derive(Clone, Debug, Default)]
pub(in crate::core) struct Migrations {
    /// The nodes that have reported their histories. The DC knows all migrations from these.
    heard: BTreeSet<NodeId>,
    /// Set if a node may have taken the only trace of a migration with it.
    has_doubt: bool,
    /// The nodes that were lost or silent during a search for such a migration.
    unprobed: BTreeSet<NodeId>,
    /// The places that await a probe for such a migration, each with the sequence number of the
    /// first command whose result is recent enough.
    unverified: BTreeMap<(NodeId, ResourceId), u64>,
    /// The transition key of the last `migrate_to` of a resource after which its target was stopped.
    settled: BTreeMap<ResourceId, String>,
    /// The time of the next probe for machines that arrive unannounced.
    next_search: Option<Monotonic>,
}

impl Migrations {
    /// Begins a term. A former DC may have taken the only trace of a migration with it.
    pub(in crate::core) fn in_doubt() -> Self {
        Self { has_doubt: true, ..Self::default() }
    }

    pub(in crate::core) fn note_history(&mut self, node: NodeId) {
        self.heard.insert(node);
        self.has_doubt |= self.unprobed.remove(&node);
    }

    /// Renews the doubt when one of `nodes` reports its history.
    pub(in crate::core) fn doubt_again_for(&mut self, nodes: impl IntoIterator<Item = NodeId>) {
        self.unprobed.extend(nodes);
    }

    /// Records that the history of a node is gone. Returns `true` if it never reached this DC.
    pub(in crate::core) fn note_loss(&mut self, node: NodeId) -> bool {
        let is_unheard = !self.heard.contains(&node);
        self.has_doubt |= is_unheard;
        is_unheard
    }

    /// Returns `true` once at the start of a term, and after the loss of a history that never reached this DC.
    pub(in crate::core) fn take_doubt(&mut self) -> bool {
        std::mem::take(&mut self.has_doubt)
    }

    /// Requires a probe or a stop of a resource on a node, by the command `sequence` or a later one.
    pub(in crate::core) fn require_probe(
        &mut self,
        node: NodeId,
        resource: ResourceId,
        sequence: u64,
    ) {
        self.unverified.insert((node, resource), sequence);
    }

    /// Records the result of the probe or stop that was sent as the command `sequence`.
    pub(in crate::core) fn verify(&mut self, node: NodeId, resource: &ResourceId, sequence: u64) {
        let place = (node, resource.clone());
        if self.unverified.get(&place).is_some_and(|first| *first <= sequence) {
            self.unverified.remove(&place);
        }
    }

    pub(in crate::core) fn unverified(&self) -> impl Iterator<Item = (NodeId, &ResourceId)> {
        self.unverified.keys().map(|(node, resource)| (*node, resource))
    }

    /// Returns `true` once per interval, but not before the first interval has passed.
    pub(in crate::core) fn take_search(&mut self, now: Monotonic, interval_ms: u64) -> bool {
        let is_due = self.next_search.take_if(|at| *at <= now).is_some();
        self.next_search.get_or_insert(now + interval_ms);
        is_due
    }

    pub(in crate::core) fn settle(&mut self, resource: ResourceId, key: String) {
        self.settled.insert(resource, key);
    }

    pub(in crate::core) fn is_settled(&self, resource: &ResourceId, key: &str) -> bool {
        self.settled.get(resource).is_some_and(|settled| settled == key)
    }
}
