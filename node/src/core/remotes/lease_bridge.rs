//! This node's right to extend the leases of remote nodes by visits.

use std::collections::BTreeSet;

use model::{NodeId, View};

#[derive(Debug, Default)]
enum Phase {
    /// This daemon has met no other node, so only its log tells how the others count this node.
    #[default]
    Started,
    /// The other nodes may not count this node as a voter, and would not wait for its end.
    Closed,
    /// This node is a voter that has followed a leader.
    Ready,
    /// The voters in `missing` are lost, and cannot continue before this node has ended.
    Open { missing: BTreeSet<NodeId> },
}

/// The standing of this node with the other voters.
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

    /// Records that this node has quorum, and has lost half of the voters. `log_binds_them` returns
    /// `true` if the log alone shows that they must wait for this node's end.
    pub(super) fn note_loss(
        &mut self,
        missing: BTreeSet<NodeId>,
        log_binds_them: impl FnOnce() -> bool,
    ) {
        if self.is_ready() || (matches!(self.0, Phase::Started) && log_binds_them()) {
            self.0 = Phase::Open { missing };
        }
    }

    /// Ends the right if an absent voter has returned, because its log may have continued alone.
    pub(super) fn note_view(&mut self, view: &View) {
        let has_met = match &self.0 {
            Phase::Started => view.members.len() > 1,
            Phase::Open { missing } => missing.iter().any(|node| view.members.contains_key(node)),
            Phase::Closed | Phase::Ready => false,
        };
        if has_met {
            self.0 = Phase::Closed;
        }
    }
}
