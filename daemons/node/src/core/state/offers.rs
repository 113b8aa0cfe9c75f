//! The offers of an existing `cib.xml` as the initial configuration of the cluster.

use std::collections::BTreeSet;

use model::{Monotonic, NodeId};

/// The offers that the DC has refused, and its wait for the others.
#[derive(Debug, Default)]
pub(in crate::core) struct Offers {
    /// The nodes whose file cannot be used.
    refused: BTreeSet<NodeId>,
    /// The time since which configuration changes have waited for an offer.
    awaited_since: Option<Monotonic>,
}

impl Offers {
    pub(in crate::core) fn refuse(&mut self, nodes: impl IntoIterator<Item = NodeId>) {
        self.refused.extend(nodes);
    }

    pub(in crate::core) fn is_refused(&self, node: NodeId) -> bool {
        self.refused.contains(&node)
    }

    /// Records that a change waits for an offer. Returns the time since the first one did.
    pub(in crate::core) fn note_wait(&mut self, now: Monotonic) -> u64 {
        now.since(*self.awaited_since.get_or_insert(now))
    }
}
