//! The state of propagating action flags along orderings.

use std::collections::VecDeque;

use crate::basics::index::ActionIx;

/// The state of propagating action flags along orderings: the recursion depth, the limit on
/// updates, and the deferred updates.
#[derive(Debug, Default)]
pub(crate) struct Propagation {
    pub(crate) depth: usize,
    /// The number of flag updates that the change being propagated may still trigger. The limit
    /// guarantees termination, because orderings do not always converge.
    pub(crate) updates_left: usize,
    /// The number of times that `updates_left` has reached 0. Each time lowers the limit for later
    /// changes.
    pub(crate) times_exhausted: u32,
    /// The actions whose update was deferred because the recursion was too deep.
    pub(crate) deferred: VecDeque<ActionIx>,
}
