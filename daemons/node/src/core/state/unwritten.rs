//! Standby and maintenance decisions that were made without quorum and are not in the CIB yet.

use std::sync::Arc;

use cib::Element;
use model::Monotonic;

use crate::core::decisions::Decisions;

/// The interval between the DC's attempts to write to the CIB the standby and maintenance changes
/// that were made without quorum.
const WRITE_AGAIN_MS: u64 = 1_000;

/// The standby and maintenance changes ("decisions") that were made without quorum, and the
/// configuration that results from them.
#[derive(Debug, Default)]
pub(in crate::core) struct PendingDecisions {
    pub(in crate::core) decisions: Decisions,
    /// The effective configuration, or `None` if that is the committed one.
    document: Option<Arc<Element>>,
    /// The earliest time of the next write attempt.
    write_at: Monotonic,
}

impl PendingDecisions {
    /// Rebuilds the effective configuration by applying the changes made without quorum to
    /// `restored`, or else to `committed`.
    pub(in crate::core) fn overlay(&mut self, committed: &Element, restored: Option<Element>) {
        let base = restored.or_else(|| (!self.decisions.is_empty()).then(|| committed.clone()));
        self.document = base.map(|mut document| {
            self.decisions.overlay(&mut document);
            Arc::new(document)
        });
    }

    /// Returns the effective configuration, or `None` if that is the committed one.
    pub(in crate::core) fn document(&self) -> Option<&Arc<Element>> {
        self.document.as_ref()
    }

    /// Returns `true` if the DC should now try to write the changes made without quorum to the CIB,
    /// and schedules the next attempt.
    pub(in crate::core) fn take_write_due(&mut self, now: Monotonic) -> bool {
        let is_due = !self.decisions.is_empty() && self.write_at <= now;
        if is_due {
            self.write_at = now + WRITE_AGAIN_MS;
        }
        is_due
    }
}
