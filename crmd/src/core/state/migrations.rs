//! What the DC knows about live migrations beyond the status section.

use std::collections::{BTreeMap, BTreeSet};

use model::{Monotonic, NodeId, ResourceId};

/// The reason to look for a machine that has migrated without a trace.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::core) enum Doubt {
    /// Nothing suggests a migration, so no failure is forgotten for a probe.
    Routine,
    /// The history of a node is gone, and has never reached this DC.
    LostHistory,
}

/// The first-hand knowledge of one term of a DC.
#[derive(Clone, Debug, Default)]
pub(in crate::core) struct Migrations {
    /// The nodes that have reported their histories. The DC knows all migrations from these.
    heard: BTreeSet<NodeId>,
    /// Set if a node may have taken the only trace of a migration with it.
    doubt: Option<Doubt>,
    /// The nodes that could not be probed for such a migration, because they did not respond.
    unprobed: BTreeMap<NodeId, Doubt>,
    /// The transition key of the last `migrate_to` of a resource after which its target was stopped.
    settled: BTreeMap<ResourceId, String>,
    /// The time of the next probe for machines that arrive unannounced.
    next_search: Option<Monotonic>,
}

impl Migrations {
    /// Begins a term. A former DC may have taken the only trace of a migration with it.
    pub(in crate::core) fn in_doubt() -> Self {
        Self { doubt: Some(Doubt::Routine), ..Self::default() }
    }

    pub(in crate::core) fn note_history(&mut self, node: NodeId) {
        self.heard.insert(node);
        self.doubt = self.doubt.max(self.unprobed.remove(&node));
    }

    /// Renews the doubt when one of `nodes` reports its history.
    pub(in crate::core) fn doubt_again_for(
        &mut self,
        nodes: impl IntoIterator<Item = NodeId>,
        doubt: Doubt,
    ) {
        for node in nodes {
            let known = self.unprobed.entry(node).or_insert(doubt);
            *known = doubt.max(*known);
        }
    }

    /// Records that the history of a node is gone. Returns `true` if it never reached this DC.
    pub(in crate::core) fn note_loss(&mut self, node: NodeId) -> bool {
        let is_unheard = !self.heard.contains(&node);
        self.doubt = self.doubt.max(is_unheard.then_some(Doubt::LostHistory));
        is_unheard
    }

    /// Returns a doubt once at the start of a term, and after the loss of a history that never reached this DC.
    pub(in crate::core) fn take_doubt(&mut self) -> Option<Doubt> {
        self.doubt.take()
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
