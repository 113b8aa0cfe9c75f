//! This node's right to extend the leases of remote nodes by visits.
//!
//! The other voters continue without an active node only after its boot has ended, whether its daemon
//! runs or not. So a daemon that has not left passes its right to the next one in the same boot,
//! which then stands as if the first one had only been paused.

use std::collections::BTreeSet;

use model::{NodeId, View};

#[derive(Debug, Default)]
enum Phase {
    /// This daemon has met no other node, so only its log tells how the others count this node.
    #[default]
    Started,
    /// The previous daemon has had the right, and this one has followed no leader yet. The nodes in
    /// `seen` have been members since this daemon started.
    Inherited { seen: BTreeSet<NodeId> },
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
    /// Returns the standing of a daemon whose predecessor has passed on its right.
    pub(super) fn inherited() -> Self {
        Self(Phase::Inherited { seen: BTreeSet::new() })
    }

    /// Returns `true` if the other voters are known to wait for the end of this boot.
    pub(super) fn is_awaited(&self) -> bool {
        matches!(self.0, Phase::Inherited { .. } | Phase::Ready | Phase::Open { .. })
    }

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

    /// Records that this node has quorum, and has lost half of the voters. `is_active` returns
    /// `true` if this node's log has its boot as active.
    ///
    /// A pair commits nothing that this node has not stored, so there the log alone shows that the
    /// peer must wait for this node's end. More voters can record its departure without it.
    pub(super) fn note_loss(
        &mut self,
        missing: BTreeSet<NodeId>,
        is_in_pair: bool,
        is_active: impl FnOnce() -> bool,
    ) {
        // A voter that this daemon has seen without a leader may have continued alone.
        if matches!(&self.0, Phase::Inherited { seen } if !seen.is_disjoint(&missing)) {
            self.0 = Phase::Closed;
        }
        let opens = match self.0 {
            Phase::Started => is_in_pair && is_active(),
            Phase::Inherited { .. } => is_active(),
            Phase::Ready => true,
            Phase::Closed | Phase::Open { .. } => false,
        };
        if opens {
            self.0 = Phase::Open { missing };
        }
    }

    /// Ends the right if an absent voter has returned, because its log may have continued alone.
    pub(super) fn note_view(&mut self, view: &View) {
        let has_met = match &mut self.0 {
            Phase::Started => view.members.len() > 1,
            Phase::Inherited { seen } => {
                seen.extend(view.members.keys().copied());
                false
            }
            Phase::Open { missing } => missing.iter().any(|node| view.members.contains_key(node)),
            Phase::Closed | Phase::Ready => false,
        };
        if has_met {
            self.0 = Phase::Closed;
        }
    }
}

#[cfg(test)]
mod tests {
    use model::{BootId, Incarnation, Member};

    use super::*;

    /// Returns `bridge` after it has seen the nodes `seen`, and has then lost the voters 3 and 4.
    fn after_loss(mut bridge: LeaseBridge, seen: &[u32], is_active: bool) -> LeaseBridge {
        let member = |id: NodeId| {
            (id, Member { id, name: "n".into(), boot: BootId(1), incarnation: Incarnation(1) })
        };
        let members = seen.iter().copied().map(NodeId).map(member).collect();
        bridge.note_view(&View { members, ..View::default() });
        bridge.note_loss([NodeId(3), NodeId(4)].into(), false, || is_active);
        bridge
    }

    #[test]
    fn a_new_daemon_in_a_half_needs_the_right_of_its_predecessor_and_an_active_record() {
        assert!(after_loss(LeaseBridge::inherited(), &[1, 2], true).is_open());
        assert!(!after_loss(LeaseBridge::inherited(), &[1, 2], false).is_open());
        assert!(!after_loss(LeaseBridge::default(), &[1], true).is_open());
    }

    #[test]
    fn an_inherited_right_ends_with_the_loss_of_a_voter_that_has_returned() {
        assert!(!after_loss(LeaseBridge::inherited(), &[1, 2, 3], true).is_awaited());
    }
}
