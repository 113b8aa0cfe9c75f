//! The state of an arbitrator.

/// A node that votes but runs nothing. It appears in reports, and never in a plan.
#[derive(Clone, Debug)]
pub(crate) struct Arbitrator {
    pub(crate) id: String,
    pub(crate) name: String,
    pub(crate) online: bool,
    /// `true` if the node is a member but has not finished joining.
    pub(crate) pending: bool,
    pub(crate) dc: bool,
}
