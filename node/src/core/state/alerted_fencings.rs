//! Tracks the fencings for which alerts have been sent.

use std::collections::BTreeSet;

use stonithd::core::FencingId;

/// The maximum number of fencings remembered.
const ALERTED_MAX: usize = 1_000;

/// The fencing results that have triggered alerts. The flag is `true` for success, because a
/// fencing reported as failed may still succeed later.
#[derive(Debug, Default)]
pub(in crate::core) struct AlertedFencings(BTreeSet<(FencingId, bool)>);

impl AlertedFencings {
    /// Records a fencing result. Returns `true` if it is new.
    pub(in crate::core) fn insert(&mut self, id: FencingId, is_done: bool) -> bool {
        let is_new = self.0.insert((id, is_done));
        if self.0.len() > ALERTED_MAX {
            self.0.pop_first();
        }
        is_new
    }
}
