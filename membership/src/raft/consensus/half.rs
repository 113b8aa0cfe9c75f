//! Lets exactly half of the voters continue after the other half is confirmed off.
//!
//! Half of the voters overlap every majority. So one of them has every committed entry, and what
//! all of them accept is known to every later majority. They may therefore act as a quorum, provided
//! that the other half never does the same.
//!
//! 1. One node, the holder, gets a [`Licence`]. It must have seen every missing voter since it
//!    started. They cannot have continued alone then, because that needs this node to be off.
//! 2. The holder grants its licence to the other present voters. A grant ends with the session in
//!    which it was given, and the holder ends its sessions when it gives the licence up.
//! 3. They elect a leader, who needs all their votes. The newest log wins, as always in Raft.
//! 4. The leader proposes one entry, which removes a missing voter and starts a new generation. It
//!    is committed once all present voters have stored it, and nothing is committed before it.
//! 5. The present voters are now a majority, and remove the other missing voters in the usual way.
//!
//! No node discards its log, so a crash at any step loses nothing. A missing voter that returns
//! finds itself in an old generation and joins as a learner.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use model::{NodeId, Safeguard};
use prost::Message as _;
use raft::StateRole;
use raft::eraftpb::{self, ConfChangeType, MessageType};

use super::attempt::Attempt;
use super::grant::{Grant, Half, Source};
use super::peers::Body;
use super::voters::conf_change;
use super::{Consensus, node_id};
use crate::raft::convert;
use crate::raft::event::{Effect, Licence, Rejection, RequestId, VoterChange};
use crate::raft::lineage;
use crate::raft::record::{Ancestor, Context};

/// The interval at which the holder repeats its grant, in milliseconds.
const GRANT_INTERVAL_MS: u64 = 50;

impl Consensus {
    /// Returns the absent voters if they are exactly half of the voters, and this node is one of
    /// the others.
    pub fn missing_half(&self) -> Option<BTreeSet<NodeId>> {
        let (missing, all) = self.count_voters(|node| !self.is_present(node));
        let mut voters = (2 * missing == all).then(|| self.voters())?;
        let is_voter = voters.contains(&self.config.node);
        voters.retain(|node| !self.is_present(*node));
        is_voter.then_some(voters)
    }

    /// Returns the present voter that has applied the most entries, once all of them have said how
    /// many they have in this view. Of several, the one with the lowest ID is returned.
    ///
    /// A change of the voters is no write, but a node that has missed one may not see the half. So
    /// the applied index decides between equal numbers of writes, unless a node of an earlier
    /// version is present, which would not make the same choice.
    pub fn newest_present_voter(&self) -> Option<NodeId> {
        let progress = |node: NodeId| match node == self.config.node {
            true => Some((node, self.own.writes, Some(self.applied))),
            false => self.current_greeting(node).map(|one| (node, one.writes, one.applied)),
        };
        let present = self.voters().into_iter().filter(|node| self.is_present(*node));
        let all: Vec<_> = present.map(progress).collect::<Option<_>>()?;
        let has_indexes = all.iter().all(|(_, _, applied)| applied.is_some());
        let newest = all.into_iter().max_by_key(|&(node, writes, applied)| {
            (writes, applied.filter(|_| has_indexes), Reverse(node))
        });
        newest.map(|(node, ..)| node)
    }

    /// Returns `true` if no present voter has applied more writes than this node.
    pub fn has_newest_log(&self) -> bool {
        self.newest_present_voter().is_some_and(|node| {
            self.current_greeting(node).is_none_or(|newest| newest.writes <= self.own.writes)
        })
    }

    /// Returns `true` while this node and the other present voters try to continue as a half.
    pub fn is_continuing_as_half(&self) -> bool {
        self.attempt.half().is_some()
    }

    /// Describes the two halves, if the present voters could continue as one.
    fn halves(&self, unlicensed: bool) -> Option<Grant> {
        self.other_voters()?;
        let missing = self.missing_half().filter(|_| self.view.quorate)?;
        let present: Vec<NodeId> = self.voters().difference(&missing).copied().collect();
        present.iter().all(|node| self.can_vote(*node)).then(|| Grant {
            present: present.iter().map(|node| node.0).collect(),
            missing: missing.iter().map(|node| node.0).collect(),
            unlicensed,
        })
    }

    /// Returns the reason that this node may not hold a licence for its half, or `None` if it may.
    pub(super) fn why_not_half(&self, licence: Licence) -> Option<String> {
        let grant = self.halves(false);
        let Some(grant) =
            grant.filter(|_| matches!(licence, Licence::Fenced | Licence::Unlicensed))
        else {
            return Some(
                "continuing alone requires exactly half of the nodes that replicate the \
                 configuration, and quorum"
                    .to_owned(),
            );
        };
        for node in grant.missing.iter().copied().map(NodeId) {
            if licence == Licence::Fenced && !self.condemned.contains(&node) {
                return Some(format!("node {node} is not confirmed off"));
            }
            if !self.has_met(node) && Safeguard::HalfHasMetOthers.is_enabled() {
                return Some(format!(
                    "node {node} was not seen since this node started, and may have continued \
                     alone; start it, or run 'pcs quorum recover' if the missing nodes are \
                     certainly off"
                ));
            }
        }
        self.voter_to_remove(&grant).is_none().then(|| {
            "the set of nodes that replicate the configuration was being changed when half of \
             them were lost, and the change may have taken effect there; start one of them"
                .to_owned()
        })
    }

    /// Returns the missing voter whose removal starts the new generation.
    ///
    /// Returns `None` if the log ends with a change of the voters that would give the missing half
    /// a majority. They may have committed that change, and further entries after it.
    fn voter_to_remove(&self, grant: &Grant) -> Option<NodeId> {
        let changes = self.pending_voter_changes();
        let first_missing = grant.missing.first().copied().map(NodeId);
        // Repeat a pending removal, so that both entries together change only one voter.
        let node = changes.first().map(|(node, _)| *node).or(first_missing)?;
        let is_repeatable =
            changes.iter().all(|change| *change == (node, ConfChangeType::RemoveNode));
        (is_repeatable && grant.missing.contains(&node.0)).then_some(node)
    }

    /// Returns the changes of the voters that are in the log but not applied yet.
    pub(super) fn pending_voter_changes(&self) -> Vec<(NodeId, ConfChangeType)> {
        let Some(raw) = self.phase.raw() else { return Vec::new() };
        let changes = raw.store().after(self.applied).filter_map(convert::conf_change);
        let of_a_voter = |change: eraftpb::ConfChangeSingle| {
            let kind = ConfChangeType::try_from(change.change_type).ok()?;
            let is_voter = raw.raft.prs().conf().voters().contains(change.node_id);
            (is_voter || kind == ConfChangeType::AddNode)
                .then_some((node_id(change.node_id)?, kind))
        };
        changes.flat_map(|change| change.changes).filter_map(of_a_voter).collect()
    }

    /// Returns the index of the last change of the configuration that is not applied yet.
    pub(super) fn last_pending_change(&self) -> Option<u64> {
        let entries = self.phase.raw()?.store().after(self.applied);
        entries
            .filter(|entry| convert::conf_change(entry).is_some())
            .last()
            .map(|entry| entry.index)
    }

    /// Makes this node the holder of a licence for its half.
    pub(super) fn begin_half(&mut self, id: RequestId, licence: Licence, out: &mut Vec<Effect>) {
        match self.halves(licence == Licence::Unlicensed).filter(|_| self.attempt.is_none()) {
            Some(grant) => self.enter_half(grant, Source::Own { id, licence, granted: None }),
            None => out.push(Effect::Rejected { id, reason: Rejection::Busy }),
        }
    }

    /// Accepts the holder's grant if this node sees the same two halves.
    pub(super) fn on_grant(&mut self, by: NodeId, grant: Grant) {
        if self.attempt.is_none() && self.halves(grant.unlicensed).as_ref() == Some(&grant) {
            self.enter_half(grant, Source::Granted { by });
        }
    }

    fn enter_half(&mut self, grant: Grant, source: Source) {
        let generation = lineage::generation(&self.own.lineage);
        self.attempt = Attempt::Half(Half { grant, source, generation, proposed: None });
        // Drop a candidacy, which may count the vote of a node that is missing now.
        if self.known_leader().is_none() {
            self.forget_leader();
        }
    }

    /// Ends a grant of `node`, because the session with it has ended.
    pub(super) fn revoke_grant(&mut self, node: NodeId) {
        let is_from = |half: &Half| matches!(half.source, Source::Granted { by } if by == node);
        if self.attempt.half().is_some_and(is_from) {
            self.attempt = Attempt::None;
            self.forget_leader();
        }
    }

    /// Ends the attempt without success.
    pub(super) fn abandon_half(&mut self, out: &mut Vec<Effect>) {
        let Some(half) = self.attempt.take_half() else { return };
        self.forget_leader();
        if let Source::Own { id, .. } = half.source {
            for node in half.grant.present {
                self.end_session(NodeId(node));
            }
            out.push(Effect::Rejected { id, reason: Rejection::Busy });
        }
    }

    /// Returns `true` if the present voters count as a quorum in an election.
    pub(super) fn may_lead_half(&self) -> bool {
        self.attempt.half().is_some_and(|half| self.voter_to_remove(&half.grant).is_some())
    }

    /// Takes the next step of the attempt, if there is one. Returns `true` if raft's state changed.
    pub(super) fn continue_half(&mut self, out: &mut Vec<Effect>) -> bool {
        let Some(half) = self.attempt.half() else { return false };
        if half.generation != lineage::generation(&self.own.lineage) && self.has_voter_quorum() {
            self.complete_half(out);
            return true;
        }
        if self.halves(half.grant.unlicensed).as_ref() != Some(&half.grant) {
            self.abandon_half(out);
            return true;
        }
        let Some(missing) = self.voter_to_remove(&half.grant) else { return false };
        self.send_grants(out);
        match self.phase.raw().map(|raw| raw.raft.state) {
            Some(StateRole::PreCandidate | StateRole::Candidate) => self.vote_in_place_of(missing),
            Some(StateRole::Leader) => self.propose_generation(missing) || self.commit_generation(),
            Some(StateRole::Follower) | None => false,
        }
    }

    fn send_grants(&mut self, out: &mut Vec<Effect>) {
        let (now, me) = (self.now, self.config.node);
        let Some(Half { grant, source: Source::Own { granted, .. }, .. }) = self.attempt.half_mut()
        else {
            return;
        };
        if granted.is_some_and(|at| now.since(at) < GRANT_INTERVAL_MS) {
            return;
        }
        *granted = Some(now);
        let grant = grant.clone();
        for to in grant.present.iter().copied().map(NodeId).filter(|node| *node != me) {
            self.send_in_session(to, Body::Grant(grant.clone()), out);
        }
    }

    /// Gives this candidate the vote of one missing voter. It then has a majority exactly if all
    /// present voters vote for it. Returns `true` if that has decided the round.
    fn vote_in_place_of(&mut self, missing: NodeId) -> bool {
        let Some(raw) = self.phase.raw_mut() else { return false };
        let state = raw.raft.state;
        let (kind, term) = if state == StateRole::PreCandidate {
            (MessageType::MsgRequestPreVoteResponse, raw.raft.term + 1)
        } else {
            (MessageType::MsgRequestVoteResponse, raw.raft.term)
        };
        let vote = eraftpb::Message {
            msg_type: kind as i32,
            from: u64::from(missing.0),
            to: raw.raft.id,
            term,
            ..eraftpb::Message::default()
        };
        raw.step(vote).is_ok() && raw.raft.state != state
    }

    /// Proposes the entry that removes `missing` and starts a new generation, once in each term.
    fn propose_generation(&mut self, missing: NodeId) -> bool {
        let (Some(half), Some(raw)) = (self.attempt.half_mut(), self.phase.raw_mut()) else {
            return false;
        };
        let term = raw.raft.term;
        if half.proposed.is_some_and(|(proposed_in, _)| proposed_in == term) {
            return false;
        }
        let starts_generation = |entry: &&eraftpb::Entry| {
            Context::decode(entry.context.as_slice()).is_ok_and(|c| c.ancestor.is_some())
        };
        let pending = raw.store().after(self.applied).filter(starts_generation).count();
        let ancestor = Ancestor {
            generation: half.generation + pending as u64 + 1,
            by: self.config.node.0,
            salt: term,
            unlicensed: half.grant.unlicensed,
            witnesses: half.grant.present.iter().map(|node| (*node, 0)).collect(),
            ..Ancestor::default()
        };
        let context = Context { ancestor: Some(ancestor), ..Context::default() };
        // A new leader normally changes the voters only after it has committed its whole log.
        // `voter_to_remove` has checked that the log holds no conflicting change.
        raw.raft.pending_conf_index = 0;
        let change = conf_change(&[VoterChange::Remove(missing)]);
        if raw.propose_conf_change(context.encode_to_vec(), change).is_err() {
            return false;
        }
        half.proposed = Some((term, raw.raft.raft_log.last_index()));
        true
    }

    /// Commits the proposed entry once all present voters have stored it.
    fn commit_generation(&mut self) -> bool {
        let (Some(half), Some(raw)) = (self.attempt.half(), self.phase.raw_mut()) else {
            return false;
        };
        let Some((term, index)) = half.proposed else { return false };
        for node in &half.grant.missing {
            // Keep raft from stepping down for lack of a majority while a disk is slow.
            if let Some(progress) = raw.raft.mut_prs().get_mut(u64::from(*node)) {
                progress.recent_active = true;
            }
        }
        let has_stored = |node: &u32| {
            raw.raft.prs().get(u64::from(*node)).is_some_and(|progress| progress.matched >= index)
        };
        if !half.grant.present.iter().all(has_stored)
            || !raw.raft.raft_log.maybe_commit(index, term)
        {
            return false;
        }
        raw.raft.bcast_append();
        true
    }

    fn complete_half(&mut self, out: &mut Vec<Effect>) {
        let Some(Half { grant, source, .. }) = self.attempt.take_half() else { return };
        self.left_behind = grant.missing.into_iter().map(NodeId).collect();
        let licence = match source {
            Source::Own { id, licence, .. } => {
                out.push(Effect::Done { id });
                licence
            }
            Source::Granted { .. } if grant.unlicensed => Licence::Unlicensed,
            Source::Granted { .. } => Licence::Fenced,
        };
        out.push(Effect::WentAlone { generation: self.generation(), licence });
    }
}
