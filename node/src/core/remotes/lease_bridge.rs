//! This node's right to extend the leases of remote nodes while its half of the cluster has no DC.

use std::collections::{BTreeMap, BTreeSet};

use model::remote::Stamp;
use model::{Monotonic, NodeId, NodeName, View};

/// The interval between two visits to each remote node.
const INTERVAL_MS: u64 = 1_000;

#[derive(Debug, Default)]
enum Phase {
    /// The other nodes may not count this node as a voter, and would not wait for its end.
    #[default]
    Closed,
    /// This node is a voter that has followed a leader.
    Ready,
    /// This node was ready when it lost the voters in `missing`.
    Open { missing: BTreeSet<NodeId>, next_at: Monotonic, stamps: BTreeMap<NodeName, Stamp> },
}

/// The state of the visits that extend leases.
#[derive(Debug, Default)]
pub(super) struct LeaseBridge(Phase);

impl LeaseBridge {
    pub(super) fn is_ready(&self) -> bool {
        matches!(self.0, Phase::Ready)
    }

    pub(super) fn is_open(&self) -> bool {
        matches!(self.0, Phase::Open { .. })
    }

    /// Records that this node is a voter and follows a leader.
    pub(super) fn note_leader(&mut self) {
        self.0 = Phase::Ready;
    }

    /// Records that this node has quorum, and has lost half of the voters.
    pub(super) fn note_loss(&mut self, missing: BTreeSet<NodeId>) {
        if self.is_ready() {
            self.0 = Phase::Open { missing, next_at: Monotonic(0), stamps: BTreeMap::new() };
        }
    }

    /// Ends the right if a lost voter has returned, because its log may have continued alone.
    pub(super) fn note_view(&mut self, view: &View) {
        if let Phase::Open { missing, .. } = &self.0
            && missing.iter().any(|node| view.members.contains_key(node))
        {
            self.0 = Phase::Closed;
        }
    }

    pub(super) fn note_stamp(&mut self, name: NodeName, stamp: Stamp) {
        if let Phase::Open { stamps, .. } = &mut self.0 {
            stamps.insert(name, stamp);
        }
    }

    /// Returns the stamps since the last visits, if the next ones are due.
    pub(super) fn take_due(&mut self, now: Monotonic) -> Option<BTreeMap<NodeName, Stamp>> {
        let Phase::Open { next_at, stamps, .. } = &mut self.0 else { return None };
        if now < *next_at {
            return None;
        }
        *next_at = now + INTERVAL_MS;
        Some(std::mem::take(stamps))
    }
}
