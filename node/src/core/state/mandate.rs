//! This node's current role and the last known DC.

use crmd::core::interface::Duty;
use model::{Generation, NodeId, Term};

/// The role (DC, coordinator or member) that was last reported to the controller.
#[derive(Debug, Default)]
pub(in crate::core) struct Mandate {
    duty: Duty,
    /// The raft generation and term in which this node became the DC.
    log: Option<(Generation, Term)>,
    /// The DC or coordinator at the last check.
    last_dc: Option<NodeId>,
}

impl Mandate {
    pub(in crate::core) fn duty(&self) -> Duty {
        self.duty
    }

    /// Returns `true` if this node became the DC in the given generation and term.
    pub(in crate::core) fn is_of(&self, log: (Generation, Term)) -> bool {
        self.log == Some(log)
    }

    /// Sets this node's role. Returns `true` if the role or term changed.
    pub(in crate::core) fn change(&mut self, duty: Duty, log: Option<(Generation, Term)>) -> bool {
        let changed = (duty, log) != (self.duty, self.log);
        (self.duty, self.log) = (duty, log);
        changed
    }

    /// Records the current DC. Returns `true` if it changed.
    pub(in crate::core) fn note_dc(&mut self, dc: Option<NodeId>) -> bool {
        std::mem::replace(&mut self.last_dc, dc) != dc
    }
}
