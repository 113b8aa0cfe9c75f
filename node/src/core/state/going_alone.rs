//! When the survivor of a pair goes on alone, and why it could not.

use std::sync::Arc;

use cib::Element;
use model::Monotonic;

/// Between two attempts to go on alone that were refused.
const RETRY_MS: u64 = 500;

/// Whether this node goes on without the other one of its pair.
#[derive(Debug, Default)]
pub(in crate::core) struct GoingAlone {
    at: Option<Monotonic>,
    /// Why it could not, as said last.
    why_not: Option<String>,
    /// The other node was confirmed off by a fence device; holds until it is seen.
    other_is_fenced: bool,
    /// Whether the heartbeats were told that there is nobody to wait for.
    told_sole_voter: bool,
    /// The heartbeats were told that this node holds the tie breaker.
    holds_tie_breaker: bool,
    /// The configuration when this node began to go on alone.
    before: Option<Arc<Element>>,
}

impl GoingAlone {
    /// This node goes on alone from now on, with this configuration.
    pub(in crate::core) fn begin(&mut self, document: Arc<Element>) {
        self.before = Some(document);
    }

    /// Tells whether this node may have changed the configuration while it went on alone.
    pub(in crate::core) fn has_changed(&self, document: &Element) -> bool {
        let configuration = ["configuration"];
        let before = self.before.as_ref().and_then(|before| before.at(&configuration));
        before.is_none() || before != document.at(&configuration)
    }

    /// Plans anew, since the view or the other node's state has changed: none = not at all.
    pub(in crate::core) fn plan(&mut self, at: Option<Monotonic>) {
        (self.at, self.why_not) = (at, None);
    }

    /// Tells, once, that it is time to go on alone.
    pub(in crate::core) fn take_due(&mut self, now: Monotonic) -> bool {
        self.at.take_if(|at| *at <= now).is_some()
    }

    /// Tries again after a while.
    pub(in crate::core) fn retry(&mut self, now: Monotonic) {
        self.at = Some(now + RETRY_MS);
    }

    /// Notes why it could not; false if that was said: it is tried twice a second.
    pub(in crate::core) fn refused(&mut self, why: &str) -> bool {
        self.why_not.replace(why.to_owned()).as_deref() != Some(why)
    }

    pub(in crate::core) fn why_not(&self) -> Option<&str> {
        self.why_not.as_deref()
    }

    /// The other node is confirmed off.
    pub(in crate::core) fn other_was_fenced(&mut self) {
        self.other_is_fenced = true;
    }

    /// The other node is here.
    pub(in crate::core) fn other_is_seen(&mut self) {
        self.other_is_fenced = false;
    }

    pub(in crate::core) fn other_is_fenced(&self) -> bool {
        self.other_is_fenced
    }

    /// Takes whether this node is the only voter; returns whether the heartbeats must hear that now.
    pub(in crate::core) fn note_sole_voter(&mut self, is_sole_voter: bool) -> bool {
        let told = std::mem::replace(&mut self.told_sole_voter, is_sole_voter);
        is_sole_voter && !told
    }

    /// Notes whether this node holds the tie breaker. Returns `true` if that is a change.
    pub(in crate::core) fn note_tie_breaker(&mut self, holds: bool) -> bool {
        std::mem::replace(&mut self.holds_tie_breaker, holds) != holds
    }
}
