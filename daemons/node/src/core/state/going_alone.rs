//! The state of a node that continues after it has lost half of the log's voters.

use std::sync::Arc;

use cib::Element;
use membership::raft::Licence;
use model::Monotonic;

use crate::core::message::ToolId;

/// The delay before a rejected attempt to continue alone is retried.
const RETRY_MS: u64 = 100;

/// Tracks this node's attempts to continue without the missing half of the voters.
#[derive(Debug, Default)]
pub(in crate::core) struct GoingAlone {
    /// The earliest time of the next attempt.
    at: Monotonic,
    /// The reason why the last attempt was rejected.
    why_not: Option<String>,
    /// `true` if `wait_for_all=0` lets a node of a pair start without its peer.
    starts_alone: bool,
    /// The time of the last view.
    view_since: Monotonic,
    /// `true` once that view has lasted for `dc-deadtime`.
    has_waited: bool,
    /// The number of proofs when this node last fenced in that view, which another one coordinates.
    fenced_with: Option<usize>,
    /// The recovery commands that wait for a DC, with their deadlines.
    commands: Vec<(ToolId, Monotonic)>,
    /// `true` if the membership layer has been notified that this node is the only voter.
    reported_sole_voter: bool,
    /// The CIB at the time when this node started to run without the other node.
    before: Option<Arc<Element>>,
    /// The number of voters when this node last was one of them.
    voters: usize,
    /// `true` while all nodes are voters and have a leader.
    is_whole: bool,
    /// The licence of a success that [`Self::note_voters`] has not seen yet.
    licence: Option<Licence>,
    /// `true` if nodes that were not fenced may continue, too. Their split then stays the base.
    has_rival: bool,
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

    /// Records the number of voters. Returns `true` if the log has just continued without some, and
    /// the configuration must be saved.
    pub(in crate::core) fn note_voters(&mut self, voters: usize) -> bool {
        let has_fallen = voters < std::mem::replace(&mut self.voters, voters);
        let licence = self.licence.take();
        let is_due = (has_fallen || licence.is_some()) && !self.has_rival;
        self.has_rival |= licence == Some(Licence::Unlicensed);
        is_due
    }

    /// Records whether all nodes are voters and have a leader. Returns `true` if that has just begun.
    pub(in crate::core) fn note_whole(&mut self, is_whole: bool) -> bool {
        self.has_rival &= !is_whole;
        !std::mem::replace(&mut self.is_whole, is_whole) && is_whole
    }

    /// Starts afresh in a new view.
    pub(in crate::core) fn enter_view(&mut self, now: Monotonic) {
        (self.at, self.why_not) = (now, None);
        (self.view_since, self.has_waited, self.fenced_with) = (now, false, None);
    }

    pub(in crate::core) fn set_starts_alone(&mut self, starts_alone: bool) {
        self.starts_alone = starts_alone;
    }

    pub(in crate::core) fn may_start_alone(&self) -> bool {
        self.starts_alone
    }

    /// Notes whether the current view has lasted for `deadtime_ms`.
    pub(in crate::core) fn tick(&mut self, now: Monotonic, deadtime_ms: u64) {
        self.has_waited = now.since(self.view_since) >= deadtime_ms;
    }

    pub(in crate::core) fn view_age_ms(&self, now: Monotonic) -> u64 {
        now.since(self.view_since)
    }

    /// Returns `true` once for each number of `proofs` in a view that has lasted for `dc-deadtime`.
    pub(in crate::core) fn take_own_fencing(&mut self, proofs: usize) -> bool {
        self.has_waited && self.fenced_with.replace(proofs) != Some(proofs)
    }

    /// Returns `true` if this node has fenced the missing voters itself in this view.
    pub(in crate::core) fn has_fenced(&self) -> bool {
        self.fenced_with.is_some()
    }

    /// Returns `true` if this node may start without its peer, and has waited long enough for it.
    pub(in crate::core) fn starts_alone(&self) -> bool {
        self.starts_alone && self.has_waited
    }

    /// Lets a recovery command wait for a DC.
    pub(in crate::core) fn await_dc(&mut self, tool: ToolId, until: Monotonic) {
        self.commands.push((tool, until));
    }

    /// Removes and returns the recovery commands whose wait is over.
    pub(in crate::core) fn take_commands(&mut self, now: Monotonic, has_dc: bool) -> Vec<ToolId> {
        self.commands
            .extract_if(.., |(_, until)| has_dc || *until <= now)
            .map(|(tool, _)| tool)
            .collect()
    }

    /// Returns `true` if an attempt may be made now, and delays the next one.
    pub(in crate::core) fn take_due(&mut self, now: Monotonic) -> bool {
        let is_due = self.at <= now;
        if is_due {
            self.at = now + RETRY_MS;
        }
        is_due
    }

    /// Forgets why earlier attempts were rejected.
    pub(in crate::core) fn succeed(&mut self, licence: Licence) {
        (self.why_not, self.licence) = (None, Some(licence));
    }

    /// Records why an attempt to become the only voter was rejected. Returns `true` if the reason
    /// is new, so that retries do not repeat the warning.
    pub(in crate::core) fn record_rejection(&mut self, why: &str) -> bool {
        self.why_not.replace(why.to_owned()).as_deref() != Some(why)
    }

    pub(in crate::core) fn why_not(&self) -> Option<&str> {
        self.why_not.as_deref()
    }

    /// Records whether this node is the only voter. Returns `true` if it has just become the only
    /// voter.
    pub(in crate::core) fn note_sole_voter(&mut self, is_sole_voter: bool) -> bool {
        let was_reported = std::mem::replace(&mut self.reported_sole_voter, is_sole_voter);
        is_sole_voter && !was_reported
    }
}
