//! Implements `pcs quorum recover`, which lets exactly one remaining voter, the one with the newest
//! log, continue alone.
//!
//! The recovering node queries all other present voters for their last entry and needs the consent
//! of each. If two nodes recover at once, the newer log wins, then the lower node ID. A node that
//! consents abandons its own attempt.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use model::{Monotonic, NodeId};

use super::consensus::Consensus;
use super::event::{Effect, Licence, Objection, Rejection, RequestId};
use super::peers::Body;

/// The time within which all voters must respond, in milliseconds.
const RESPONSE_TIMEOUT_MS: u64 = 3_000;
/// The interval between repeated queries to voters that have not responded, in milliseconds.
const RETRY_INTERVAL_MS: u64 = 200;

/// A message of `pcs quorum recover`: a query for a voter's consent, or its response. Both carry
/// the term and index of the sender's last log entry.
#[derive(Clone, Copy, PartialEq, Eq, prost::Message)]
pub(super) struct Inquiry {
    /// The ID of the recovery attempt.
    #[prost(uint64, tag = "1")]
    number: u64,
    #[prost(uint64, tag = "2")]
    last_term: u64,
    #[prost(uint64, tag = "3")]
    last_index: u64,
    /// `true` for a response, `false` for a query.
    #[prost(bool, tag = "4")]
    answer: bool,
    /// In a response, `true` if the sender has its own recovery attempt that takes precedence.
    #[prost(bool, tag = "5")]
    objects: bool,
}

/// A recovery attempt that is waiting for the other voters' responses.
#[derive(Clone, Debug)]
pub(super) struct RecoveryAttempt {
    id: RequestId,
    number: u64,
    waits_for: BTreeSet<NodeId>,
    until: Monotonic,
    asked: Monotonic,
}

impl Consensus {
    /// Returns the reason that recovery is unnecessary or impossible on this node, or `None` if it
    /// may proceed.
    pub(super) fn why_not_recovered(&self) -> Option<String> {
        let Some(others) = self.other_voters() else {
            return Some("this node has no vote: run it on another one that is left".to_owned());
        };
        let missing = others.iter().filter(|node| !self.can_vote(**node)).count();
        (missing * 2 <= others.len()).then(|| {
            "the nodes that are here are enough to decide; nothing has to be given up".to_owned()
        })
    }

    /// Starts an attempt to continue without the missing voters.
    pub(super) fn begin_recovery(&mut self, id: RequestId, out: &mut Vec<Effect>) {
        if self.recovery.is_some() {
            out.push(Effect::Rejected { id, reason: Rejection::Busy });
            return;
        }
        let others = self.other_voters().unwrap_or_default().into_iter();
        let waits_for = others.filter(|node| self.is_present(*node)).collect();
        self.recoveries += 1;
        let number = self.config.salt.wrapping_add(self.recoveries);
        let (until, asked) = (self.now + RESPONSE_TIMEOUT_MS, self.now);
        self.recovery = Some(RecoveryAttempt { id, number, waits_for, until, asked });
        self.ask_voters(out);
        self.recover_when_all_consent(out);
    }

    fn inquiry(&self, number: u64) -> Inquiry {
        let (last_term, last_index) = self.last_entry();
        Inquiry { number, last_term, last_index, answer: false, objects: false }
    }

    fn last_entry(&self) -> (u64, u64) {
        self.raw
            .as_ref()
            .map_or((0, 0), |raw| (raw.raft.raft_log.last_term(), raw.raft.raft_log.last_index()))
    }

    fn ask_voters(&mut self, out: &mut Vec<Effect>) {
        let Some(attempt) = &self.recovery else { return };
        let inquiry = self.inquiry(attempt.number);
        for node in attempt.waits_for.clone() {
            self.send_in_session(node, Body::Inquiry(inquiry), out);
        }
    }

    /// Handles a recovery query or response from another voter.
    pub(super) fn on_inquiry(&mut self, from: NodeId, theirs: Inquiry, out: &mut Vec<Effect>) {
        let entry = (theirs.last_term, theirs.last_index);
        if !theirs.answer {
            let mine = (self.last_entry(), Reverse(self.config.node));
            let objects = self.recovery.is_some() && mine > (entry, Reverse(from));
            if !objects {
                self.give_recovery_up(from, Objection::Rival, out);
            }
            let answer = Inquiry { answer: true, objects, ..self.inquiry(theirs.number) };
            return self.send_in_session(from, Body::Inquiry(answer), out);
        }
        let newer = entry > self.last_entry();
        let Some(attempt) = self.recovery.as_mut().filter(|it| it.number == theirs.number) else {
            return;
        };
        if newer || theirs.objects {
            let objection = if newer { Objection::Newer } else { Objection::Rival };
            return self.give_recovery_up(from, objection, out);
        }
        attempt.waits_for.remove(&from);
        self.recover_when_all_consent(out);
    }

    fn recover_when_all_consent(&mut self, out: &mut Vec<Effect>) {
        let Some(attempt) = self.recovery.take_if(|attempt| attempt.waits_for.is_empty()) else {
            return;
        };
        match self.why_not_recovered() {
            Some(why) => Self::refuse(attempt.id, why, out),
            None => self.force_sole_voter(Licence::Recovered, Some(attempt.id), out),
        }
    }

    /// Aborts the recovery attempt because of another voter's objection.
    fn give_recovery_up(&mut self, node: NodeId, objection: Objection, out: &mut Vec<Effect>) {
        if let Some(attempt) = self.recovery.take() {
            let reason = Rejection::Objection { node, objection };
            out.push(Effect::Rejected { id: attempt.id, reason });
        }
    }

    /// Aborts the recovery attempt because its preconditions no longer hold.
    pub(super) fn abort_recovery(&mut self, why: &str, out: &mut Vec<Effect>) {
        if let Some(attempt) = self.recovery.take() {
            Self::refuse(attempt.id, why, out);
        }
    }

    /// Repeats the query to voters that have not responded, and aborts the attempt on timeout.
    pub(super) fn continue_recovery(&mut self, out: &mut Vec<Effect>) {
        let now = self.now;
        let Some(attempt) = &mut self.recovery else { return };
        if attempt.until <= now {
            let silent = attempt.waits_for.first().copied().unwrap_or(self.config.node);
            return self.give_recovery_up(silent, Objection::Silent, out);
        }
        if now.since(attempt.asked) >= RETRY_INTERVAL_MS {
            attempt.asked = now;
            self.ask_voters(out);
        }
    }
}
