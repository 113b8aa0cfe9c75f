//! Promotes the newest copy of the log among the members, whether or not its node is a voter.
//!
//! The node queries all other members that have a copy for their last entry and needs the consent
//! of each. If two nodes recover at once, the newer log wins, then the lower node ID. A node that
//! consents abandons its own attempt.

use std::cmp::Reverse;

use model::NodeId;

use super::Consensus;
use super::attempt::{Attempt, Promotion};
use super::peers::Body;
use crate::raft::event::{Effect, Licence, NewestCopy, Objection, Rejection, RequestId};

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

impl Consensus {
    /// Returns the reason that a promotion is unnecessary or impossible on this node, or `None` if
    /// it may proceed.
    pub(super) fn why_not_promoted(&self) -> Option<String> {
        let why = if !self.has_copy() {
            "this node has no copy of the configuration: run the command on another remaining \
             node"
        } else if self.has_voter_quorum() {
            "enough nodes are present to commit changes; no recovery is needed"
        } else if !self.voters_now().outgoing.is_empty() {
            "several nodes were being added to or removed from configuration replication at once; \
             start the missing nodes"
        } else {
            return None;
        };
        Some(why.to_owned())
    }

    /// Returns `true` if the log was promoted and has had no entry of the caller since.
    pub fn is_newly_promoted(&self) -> bool {
        crate::raft::lineage::promotion(&self.own.lineage)
            .is_some_and(|promotion| promotion.writes == self.own.writes)
    }

    /// Returns `true` if this node has a complete copy of the log, and can write to it.
    pub fn has_copy(&self) -> bool {
        !self.blank && self.phase.raw().is_some()
    }

    /// Returns the other members, except those that are known to have no copy of this log.
    pub(super) fn members_with_copy(&self) -> impl Iterator<Item = NodeId> {
        let lacks_copy = |node: &NodeId| {
            let greeting = self.peers.get(node).and_then(|peer| peer.greeting());
            greeting.is_some_and(|greeting| {
                let is_given_up =
                    crate::raft::lineage::promoted_at(&greeting.lineage) < self.last_promotion();
                greeting.blank || greeting.lineage.is_empty() || is_given_up
            })
        };
        self.view
            .members
            .keys()
            .copied()
            .filter(move |node| *node != self.config.node && !lacks_copy(node))
    }

    /// Returns the member with the newest copy of the log, in a partition that cannot elect a
    /// leader. A member with an earlier version reports a newer copy only during the promotion.
    pub fn newest_copy(&self) -> NewestCopy {
        let mut newest = self.has_copy().then(|| (self.last_entry(), NewestCopy::Here));
        if let Some(node) = self.members_with_copy().find(|one| self.superseded_by() == Some(*one))
        {
            return NewestCopy::On(node);
        }
        for node in self.members_with_copy() {
            let peer = self.peers.get(&node).filter(|peer| peer.is_usable());
            let Some(greeting) = peer.and_then(|peer| peer.greeting()) else {
                return NewestCopy::Unknown(node);
            };
            let last = (greeting.last_term, greeting.last_index);
            // Of two equal copies, the one that has applied a change of the voters is newer.
            let knows_voters = greeting.is_stuck
                && self.has_voter_majority()
                && !self.pending_voter_changes().is_empty();
            if newest.is_none_or(|(known, _)| last > known || (last == known && knows_voters)) {
                newest = Some((last, NewestCopy::On(node)));
            }
        }
        newest.map_or(NewestCopy::Nowhere, |(_, copy)| copy)
    }

    /// Returns `true` if another member reports that this view lacks a majority of its voters.
    pub fn is_stuck(&self, node: NodeId) -> bool {
        self.current_greeting(node).is_some_and(|greeting| greeting.is_stuck)
    }

    /// Starts an attempt to continue without the missing voters.
    pub(super) fn begin_recovery(
        &mut self,
        id: RequestId,
        licence: Licence,
        out: &mut Vec<Effect>,
    ) {
        self.abandon_half(out);
        if !self.attempt.is_none() {
            return out.push(Effect::Rejected { id, reason: Rejection::Busy });
        }
        let waits_for = self.members_with_copy().collect();
        self.promotions += 1;
        let number = self.config.salt.wrapping_add(self.promotions);
        let (until, asked) = (self.now + RESPONSE_TIMEOUT_MS, self.now);
        self.attempt =
            Attempt::Promotion(Promotion { id, licence, number, waits_for, until, asked });
        self.ask_voters(out);
        self.recover_when_all_consent(out);
    }

    fn inquiry(&self, number: u64) -> Inquiry {
        let (last_term, last_index) = self.last_entry();
        Inquiry { number, last_term, last_index, answer: false, objects: false }
    }

    pub(super) fn last_entry(&self) -> (u64, u64) {
        self.phase
            .raw()
            .map_or((0, 0), |raw| (raw.raft.raft_log.last_term(), raw.raft.raft_log.last_index()))
    }

    fn ask_voters(&mut self, out: &mut Vec<Effect>) {
        let Some(attempt) = self.attempt.promotion() else { return };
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
            let objects = self.attempt.promotion().is_some() && mine > (entry, Reverse(from));
            if !objects {
                self.give_recovery_up(from, Objection::Rival, out);
            }
            let answer = Inquiry { answer: true, objects, ..self.inquiry(theirs.number) };
            return self.send_in_session(from, Body::Inquiry(answer), out);
        }
        let newer = entry > self.last_entry();
        let Some(attempt) = self.attempt.promotion_mut().filter(|it| it.number == theirs.number)
        else {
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
        if self.attempt.promotion().is_some_and(|attempt| !attempt.waits_for.is_empty()) {
            return;
        }
        let Some(attempt) = self.attempt.take_promotion() else {
            return;
        };
        match self.why_not_promoted() {
            Some(why) => Self::refuse(attempt.id, why, out),
            None => self.force_sole_voter(attempt.licence, Some(attempt.id), out),
        }
    }

    /// Aborts the recovery attempt because of another voter's objection.
    fn give_recovery_up(&mut self, node: NodeId, objection: Objection, out: &mut Vec<Effect>) {
        if let Some(attempt) = self.attempt.take_promotion() {
            let reason = Rejection::Objection { node, objection };
            out.push(Effect::Rejected { id: attempt.id, reason });
        }
    }

    /// Aborts the recovery attempt because its preconditions no longer hold.
    pub(super) fn abort_recovery(&mut self, why: &str, out: &mut Vec<Effect>) {
        if let Some(attempt) = self.attempt.take_promotion() {
            Self::refuse(attempt.id, why, out);
        }
    }

    /// Repeats the query to voters that have not responded, and aborts the attempt on timeout.
    pub(super) fn continue_recovery(&mut self, out: &mut Vec<Effect>) {
        let now = self.now;
        let Some(attempt) = self.attempt.promotion_mut() else { return };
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
