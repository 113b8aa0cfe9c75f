//! The state of a node that continues after it has lost half of the log's voters.

use std::collections::BTreeSet;
use std::sync::Arc;

use cib::Element;
use model::{Monotonic, NodeId};

/// The delay before a rejected attempt to continue alone is retried.
const RETRY_MS: u64 = 100;

/// Tracks this node's attempts to continue without the missing half of the voters.
#[derive(Debug, Default)]
pub(in crate::core) struct GoingAlone {
    at: Option<Monotonic>,
    /// The reason why the last attempt was rejected.
    why_not: Option<String>,
    /// The missing voter that was fenced last, until it is seen again or this node has continued.
    fenced: Option<NodeId>,
    /// The missing voters that must be fenced again, as the controller knows them.
    returned: BTreeSet<NodeId>,
    /// `true` if the membership layer has been notified that this node is the only voter.
    reported_sole_voter: bool,
    /// The CIB at the time when this node started to run without the other node.
    before: Option<Arc<Element>>,
}

impl GoingAlone {
    /// Records the CIB at the time when this node starts to run without the other node.
    pub(in crate::core) fn begin(&mut self, document: Arc<Element>) {
        self.before = Some(document);
    }

    /// Returns `true` if this node may have changed the configuration while running without the
    /// other node.
    pub(in crate::core) fn has_changed(&self, document: &Element) -> bool {
        let configuration = ["configuration"];
        let before = self.before.as_ref().and_then(|before| before.at(&configuration));
        before.is_none() || before != document.at(&configuration)
    }

    /// Schedules the next attempt to become the only voter, or cancels it if `at` is `None`.
    pub(in crate::core) fn plan(&mut self, at: Option<Monotonic>) {
        (self.at, self.why_not) = (at, None);
    }

    /// Returns `true` and clears the schedule if an attempt to become the only voter is due.
    pub(in crate::core) fn take_due(&mut self, now: Monotonic) -> bool {
        self.at.take_if(|at| *at <= now).is_some()
    }

    /// Schedules another attempt to become the only voter after a short delay.
    pub(in crate::core) fn retry(&mut self, now: Monotonic) {
        self.at = Some(now + RETRY_MS);
    }

    /// Records why an attempt to become the only voter was rejected. Returns `true` if the reason
    /// is new, so that retries do not repeat the warning.
    pub(in crate::core) fn record_rejection(&mut self, why: &str) -> bool {
        self.why_not.replace(why.to_owned()).as_deref() != Some(why)
    }

    pub(in crate::core) fn why_not(&self) -> Option<&str> {
        self.why_not.as_deref()
    }

    /// Records that a missing voter is confirmed off.
    pub(in crate::core) fn mark_fenced(&mut self, node: NodeId) {
        self.fenced = Some(node);
    }

    /// Forgets the confirmation, because it is used up or the node is a member again.
    pub(in crate::core) fn forget_fenced(&mut self) {
        self.fenced = None;
    }

    pub(in crate::core) fn fenced(&self) -> Option<NodeId> {
        self.fenced
    }

    /// Records the missing voters that must be fenced again. Returns `true` if they have changed.
    pub(in crate::core) fn note_returned(&mut self, nodes: &BTreeSet<NodeId>) -> bool {
        std::mem::replace(&mut self.returned, nodes.clone()) != *nodes
    }

    /// Records whether this node is the only voter. Returns `true` if it has just become the only
    /// voter.
    pub(in crate::core) fn note_sole_voter(&mut self, is_sole_voter: bool) -> bool {
        let was_reported = std::mem::replace(&mut self.reported_sole_voter, is_sole_voter);
        is_sole_voter && !was_reported
    }
}
