//! The state of propagating action flags along orderings.

use std::collections::VecDeque;

use crate::basics::index::ActionIx;

/// The recursion depth, budget and queue of flag propagation.
#[derive(Debug, Default)]
pub(crate) struct Propagation {
    pub(crate) depth: usize,
    /// The number of updates left in the current propagation. The limit guarantees termination,
    /// because orderings do not always converge.
    pub(crate) updates_left: usize,
    /// The number of times that the budget has been exhausted. Each time reduces later budgets.
    pub(crate) times_exhausted: u32,
    /// The actions whose update was deferred because the recursion was too deep.
    pub(crate) deferred: VecDeque<ActionIx>,
}
