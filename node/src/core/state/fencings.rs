//! The state about fencings that the node daemon keeps outside the fencer.

use std::collections::{BTreeMap, BTreeSet};

use stonithd::core::FencingId;

use super::admitted::Admitted;
use super::repetitions::Repetitions;

/// The maximum number of fencings remembered.
const ALERTED_MAX: usize = 1_000;

/// The reasons for fencings, their alerts, and the nodes that wait for them.
#[derive(Debug, Default)]
pub(in crate::core) struct Fencings {
    /// The last reason for fencing each node, by node name.
    reasons: BTreeMap<String, String>,
    /// The fencing results that have triggered alerts. The flag is `true` for success, because a
    /// fencing reported as failed may still succeed later.
    alerted: BTreeSet<(FencingId, bool)>,
    pub(in crate::core) admitted: Admitted,
    pub(in crate::core) repetitions: Repetitions,
}

impl Fencings {
    /// Replaces all reasons with those of the scheduler.
    pub(in crate::core) fn set_reasons(&mut self, reasons: BTreeMap<String, String>) {
        self.reasons = reasons;
    }

    pub(in crate::core) fn set_reason(&mut self, node: String, reason: String) {
        self.reasons.insert(node, reason);
    }

    /// Returns the reason for fencing a node, or an empty string.
    pub(in crate::core) fn reason(&self, node: &str) -> String {
        self.reasons.get(node).cloned().unwrap_or_default()
    }

    /// Records a fencing result. Returns `true` if it is new.
    pub(in crate::core) fn mark_alerted(&mut self, id: FencingId, is_done: bool) -> bool {
        let is_new = self.alerted.insert((id, is_done));
        if self.alerted.len() > ALERTED_MAX {
            self.alerted.pop_first();
        }
        is_new
    }
}
