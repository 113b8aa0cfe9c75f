//! The state of a node that gives way to members that it cannot reach.

use model::Monotonic;

/// The state of a node that suspends its heartbeats so that its peer fences it. Until it has
/// rejoined, the node must not fence that peer.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(in crate::core) enum Withdrawal {
    /// The node takes part as usual.
    #[default]
    None,
    /// The node sends no heartbeats.
    Withdrawn {
        /// The time from which the node returns if its own port is open.
        until: Monotonic,
    },
    /// The node sends heartbeats again, and waits until its peer is a member.
    Returning {
        /// The time after which the peer counts as lost.
        until: Monotonic,
    },
}

impl Withdrawal {
    pub(in crate::core) fn is_withdrawn(self) -> bool {
        matches!(self, Self::Withdrawn { .. })
    }
}
