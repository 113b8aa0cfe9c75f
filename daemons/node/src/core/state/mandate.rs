//! This node's current role and the last known DC.

use crmd::core::interface::Duty;
use model::{Generation, NodeId, Term};

use crate::core::peer_reports::Candidacy;

/// This node's role as last reported to the controller: DC, coordinator (a stand-in for the DC when
/// the replicated log cannot be written) or ordinary member.
#[derive(Debug, Default)]
pub(in crate::core) struct Mandate {
    duty: Duty,
    /// The raft term in which this node became the DC, and its generation (which counts forced
    /// changes of the voters).
    log: Option<(Generation, Term)>,
    /// `true` if this node became the coordinator of a partition with quorum.
    is_survivor: bool,
    /// The DC, or the node that stood in for it, at the last check.
    last_dc: Option<NodeId>,
    /// The claim to coordinate that the other members were last sent.
    candidacy: Option<Candidacy>,
}

impl Mandate {
    pub(in crate::core) fn duty(&self) -> Duty {
        self.duty
    }

    /// Returns `true` if this node became the DC in the given raft term and generation (which
    /// counts forced changes of the voters).
    pub(in crate::core) fn is_of(&self, log: (Generation, Term)) -> bool {
        self.log == Some(log)
    }

    /// Sets this node's role. Returns `true` if the role or term changed. A coordinator has
    /// another role with quorum than without it.
    pub(in crate::core) fn change(
        &mut self,
        duty: Duty,
        log: Option<(Generation, Term)>,
        quorate: bool,
    ) -> bool {
        let is_survivor = duty == Duty::Coordinator && quorate;
        let changed = (duty, log, is_survivor) != (self.duty, self.log, self.is_survivor);
        (self.duty, self.log, self.is_survivor) = (duty, log, is_survivor);
        changed
    }

    pub(in crate::core) fn candidacy(&self) -> Option<Candidacy> {
        self.candidacy
    }

    /// Records this node's claim to coordinate. Returns `true` if it changed.
    pub(in crate::core) fn note_candidacy(&mut self, candidacy: Option<Candidacy>) -> bool {
        std::mem::replace(&mut self.candidacy, candidacy) != candidacy
    }

    /// Records the current DC. Returns `true` if it changed.
    pub(in crate::core) fn note_dc(&mut self, dc: Option<NodeId>) -> bool {
        std::mem::replace(&mut self.last_dc, dc) != dc
    }
}
