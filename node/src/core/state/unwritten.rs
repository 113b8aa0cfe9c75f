//! Standby and maintenance decisions that were made without quorum and are not in the CIB yet.

use std::sync::Arc;

use cib::Element;
use model::Monotonic;

use crate::core::decisions::Decisions;

/// The interval between the DC's attempts to write the decisions.
const WRITE_AGAIN_MS: u64 = 1_000;

/// The decisions made without quorum, and the configuration that results from them.
#[derive(Debug, Default)]
pub(in crate::core) struct PendingDecisions {
    pub(in crate::core) decisions: Decisions,
    /// The committed configuration with the decisions applied, or `None` if there are no decisions.
    document: Option<Arc<Element>>,
    /// The earliest time of the next write attempt.
    write_at: Monotonic,
}

impl PendingDecisions {
    /// Rebuilds the effective configuration by applying the decisions to `committed`.
    pub(in crate::core) fn overlay(&mut self, committed: &Element) {
        self.document = (!self.decisions.is_empty()).then(|| {
            let mut document = committed.clone();
            self.decisions.overlay(&mut document);
            Arc::new(document)
        });
    }

    /// Returns the configuration with the decisions applied, or `None` if there are no decisions.
    pub(in crate::core) fn document(&self) -> Option<&Arc<Element>> {
        self.document.as_ref()
    }

    /// Returns `true` if the DC should try to write the decisions now, and schedules the next
    /// attempt.
    pub(in crate::core) fn take_write_due(&mut self, now: Monotonic) -> bool {
        let is_due = !self.decisions.is_empty() && self.write_at <= now;
        if is_due {
            self.write_at = now + WRITE_AGAIN_MS;
        }
        is_due
    }
}
