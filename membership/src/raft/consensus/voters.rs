//! Manages the voters of the replicated log: adding and removing nodes, and continuing as the only
//! voter.

use model::NodeId;
use prost::Message as _;
use raft::eraftpb;

use super::Consensus;
use super::peers::Replica;
use super::phase::{Phase, Replacement, Replacing};
use crate::core::rules::promoted_generation;
use crate::raft::convert;
use crate::raft::event::{Effect, Licence, Rejection, RequestId, VoterChange};
use crate::raft::lineage;
use crate::raft::memory::MemoryLog;
use crate::raft::record::{Ancestor, Base, Context, Record, Voters};
use crate::raft::warning::LogWarning;

/// The maximum number of entries by which a learner may lag when it is promoted to voter.
const CAUGHT_UP_ENTRIES: u64 = 16;
/// If a node left cleanly but is still present after this many milliseconds, it is added to the log
/// again.
const READMIT_AFTER_MS: u64 = 10_000;

impl Consensus {
    /// Creates the log or changes its voters as needed. Returns `true` if anything changed.
    pub(super) fn adjust_voters(&mut self, out: &mut Vec<Effect>) -> bool {
        if self.is_replacing() {
            return false;
        }
        if self.own.lineage.is_empty() {
            if let Some(witnesses) = self.creation_witnesses() {
                self.create_log(witnesses, out);
                return true;
            }
            return false;
        }
        if self.return_to_former_log(out) {
            return true;
        }
        if self.is_creation_incomplete() {
            self.discard_new_log(out);
            return true;
        }
        if self.others_were_wiped() {
            out.push(Effect::Warn(LogWarning::OthersWiped));
            self.force_sole_voter(Licence::Wiped, None, out);
            return true;
        }
        self.leadership.acting && (self.propose_licence_marker() || self.grow() || self.shrink())
    }

    pub(super) fn make_store(&mut self) -> u64 {
        self.stores_made += 1;
        self.config.salt.wrapping_add(self.stores_made).max(1)
    }

    /// Continues with `base` once `records` are on disk.
    pub(super) fn replace(
        &mut self,
        base: Base,
        records: Vec<Record>,
        kind: Replacement,
        out: &mut Vec<Effect>,
    ) {
        self.abort_recovery(
            "another node has continued alone in the meantime; nothing was done here",
            out,
        );
        self.abandon_half(out);
        self.in_flight.clear();
        self.deferred_timeout_now = None;
        self.snapshot_point = None;
        self.own = base.snapshot.clone().and_then(|s| s.own).unwrap_or_default();
        self.store = base.store;
        self.blank = base.blank;
        self.applied = base.snapshot.as_ref().map_or(0, |s| s.index);
        self.delivered_index = self.applied;
        // Reset the CIB version. The caller reports a new one for the replacement log.
        self.version = (0, 0);
        self.end_all_sessions();
        self.successor = None;
        let seq = self.persist(records, true, out);
        self.phase = Phase::Replacing(Box::new(Replacing { seq, log: MemoryLog::new(base), kind }));
        self.leader_lost = true;
    }

    /// Validates and proposes the voter changes that the caller requested.
    pub(super) fn change_voters(
        &mut self,
        id: RequestId,
        changes: &[VoterChange],
        out: &mut Vec<Effect>,
    ) {
        if self.leading().is_none() {
            return self.not_leader(id, out);
        }
        let me = self.config.node;
        let mut context = self.context(id);
        for change in changes {
            match change {
                VoterChange::AddLearner(node) | VoterChange::Remove(node) if *node == me => {
                    let why = format!(
                        "node {me} is the leader; transfer the leadership to another node first"
                    );
                    return Self::refuse(id, why, out);
                }
                VoterChange::Promote(node) if !self.has_caught_up(*node) => {
                    let why = format!(
                        "node {node} has not received the whole replicated configuration yet; \
                         wait until it has"
                    );
                    return Self::refuse(id, why, out);
                }
                VoterChange::AddLearner(node) => {
                    let greeting = self.peers.get(node).and_then(Replica::greeting);
                    if let Some(greeting) = greeting {
                        context.stores.insert(node.0, greeting.store);
                    }
                }
                VoterChange::Promote(_) | VoterChange::Remove(_) => {}
            }
        }
        self.propose_change(Some(id), changes, context, out);
    }

    fn propose_change(
        &mut self,
        id: Option<RequestId>,
        changes: &[VoterChange],
        context: Context,
        out: &mut Vec<Effect>,
    ) {
        let in_joint = !self.voters_now().outgoing.is_empty();
        let Some(raw) = self.leading() else { return };
        let reject = if changes.is_empty() {
            Some(Rejection::Refused("there is nothing to change".to_owned()))
        } else if raw.raft.has_pending_conf() || in_joint {
            // Reject the change while another is in progress, because raft would silently replace
            // it with an empty entry.
            Some(Rejection::Busy)
        } else {
            let change = conf_change(changes);
            raw.propose_conf_change(context.encode_to_vec(), change).err().map(|_| Rejection::Busy)
        };
        match (id, reject) {
            (Some(id), Some(reason)) => out.push(Effect::Rejected { id, reason }),
            (Some(id), None) => {
                self.changes.insert(id);
            }
            (None, _) => {}
        }
    }

    fn has_caught_up(&self, node: NodeId) -> bool {
        let Some(raw) = self.phase.raw() else { return false };
        let Some(progress) = raw.raft.prs().get(u64::from(node.0)) else { return false };
        // A learner has not caught up until it has received the snapshot.
        progress.matched >= raw.store().snapshot_index().min(raw.raft.raft_log.committed)
            && progress.matched > 0
            && progress.matched + CAUGHT_UP_ENTRIES >= raw.raft.raft_log.committed
    }

    /// Proposes the next step toward making every present node of corosync.conf a voter. Returns
    /// `true` if it proposed a change.
    fn grow(&mut self) -> bool {
        let conf = self.voters_now();
        let busy = self.phase.raw().is_none_or(|raw| raw.raft.has_pending_conf());
        if busy || !conf.outgoing.is_empty() {
            return false;
        }
        let me = self.config.node;
        let desired: Vec<NodeId> =
            self.desired_nodes.iter().copied().filter(|node| *node != me).collect();
        for node in desired {
            let leaves = self.track_leaving(node);
            let Some(peer) = self.peers.get(&node) else { continue };
            let Some(greeting) = peer.greeting().filter(|_| peer.is_usable()) else { continue };
            let id = u64::from(node.0);
            let is_voter = conf.voters.contains(&id);
            let is_learner = conf.learners.contains(&id);
            let mut context = Context::default();
            let change = if (is_voter || is_learner) && self.is_foreign_store(node) {
                // The node has lost its copy of the log. Remove it before adding it again, because
                // raft still tracks the progress of the old copy.
                VoterChange::Remove(node)
            } else if is_learner && self.has_caught_up(node) {
                VoterChange::Promote(node)
            } else if !is_voter && !is_learner && !leaves {
                context.stores.insert(node.0, greeting.store);
                VoterChange::AddLearner(node)
            } else {
                continue;
            };
            tracing::debug!(?change, "changing the set of nodes that replicate the configuration");
            self.propose_change(None, &[change], context, &mut Vec::new());
            return true;
        }
        false
    }

    /// Removes an absent node that should no longer count toward the required majority.
    fn shrink(&mut self) -> bool {
        let busy = self.phase.raw().is_none_or(|raw| raw.raft.has_pending_conf());
        let node = self.removable_node().or_else(|| self.dispensable_voter());
        let Some(node) = node.filter(|_| !busy) else { return false };
        tracing::debug!(%node, "removing an absent node from configuration replication");
        self.propose_change(
            None,
            &[VoterChange::Remove(node)],
            Context::default(),
            &mut Vec::new(),
        );
        true
    }

    /// Returns a voter or learner that is absent and no longer in the nodelist.
    ///
    /// If there are only two voters, neither is returned. One of them must leave cleanly, or the
    /// other must continue alone.
    fn removable_node(&self) -> Option<NodeId> {
        let conf = self.voters_now();
        if !conf.outgoing.is_empty() {
            return None;
        }
        let voters = conf.voters.iter().filter(|_| conf.voters.len() > 2);
        let all = voters.chain(&conf.learners).filter_map(|id| super::node_id(*id));
        all.filter(|node| !self.desired_nodes.contains(node) && !self.is_present(*node)).min()
    }

    /// Returns an absent voter that a half has continued without, or that the caller has declared
    /// dispensable.
    fn dispensable_voter(&self) -> Option<NodeId> {
        if self.left_behind.is_empty() && self.dispensable.nodes.is_empty() {
            return None;
        }
        let others = self.other_voters().filter(|others| others.len() >= 2)?;
        let has_spare = others.len() >= self.dispensable.keep;
        others.into_iter().filter(|node| !self.is_present(*node)).find(|node| {
            self.left_behind.contains(node) || (has_spare && self.dispensable.nodes.contains(node))
        })
    }

    /// Returns `true` if `node` has left the log cleanly, has not restarted its daemon since, and
    /// is still expected to shut down.
    fn track_leaving(&mut self, node: NodeId) -> bool {
        let life =
            self.peers.get(&node).filter(|peer| peer.is_usable()).and_then(Replica::incarnation);
        let Some(life) = life.filter(|life| self.own.departed.get(&node.0) == Some(life)) else {
            self.lingering.remove(&node);
            return false;
        };
        let (_, since) = *self
            .lingering
            .entry(node)
            .and_modify(|seen| {
                if seen.0 != life {
                    *seen = (life, self.now);
                }
            })
            .or_insert((life, self.now));
        self.now.since(since) < READMIT_AFTER_MS
    }

    /// Proposes a marker entry if there are exactly two voters. Once committed, it proves that both
    /// have all acknowledged entries, so either may later continue alone.
    fn propose_licence_marker(&mut self) -> bool {
        let generation = lineage::generation(&self.own.lineage);
        let is_pair = |conf: Voters| conf.voters.len() == 2 && conf.outgoing.is_empty();
        if self.own.marker == generation || !is_pair(self.voters_now()) {
            return false;
        }
        let proposed_in = self.marker_proposed;
        let Some(raw) = self.leading() else { return false };
        let reign = raw.raft.term;
        // Propose only once per term, because a leader does not lose entries of its own term.
        if proposed_in == reign || raw.raft.has_pending_conf() {
            return false;
        }
        let context = Context { marker: generation, ..Context::default() };
        let proposed = raw.propose(context.encode_to_vec(), Vec::new()).is_ok();
        if proposed {
            self.marker_proposed = reign;
        }
        proposed
    }

    /// Handles the clean leave of `node`.
    pub(super) fn leave(&mut self, id: RequestId, node: NodeId, out: &mut Vec<Effect>) {
        if self.leading().is_none() {
            return self.not_leader(id, out);
        }
        let me = self.config.node;
        if node == me {
            match self.successor() {
                Some(successor) => self.hand_over(id, successor, true),
                None => out.push(Effect::Done { id }),
            }
            return;
        }
        if self.removable_node().is_some() {
            // Reject the request until nodes deleted from corosync.conf have been removed from the
            // log, so that they do not affect the required majority.
            out.push(Effect::Rejected { id, reason: Rejection::Busy });
            return;
        }
        let voters = self.voters();
        let stay =
            voters.iter().filter(|voter| **voter != node && self.is_present(**voter)).count();
        let is_pair = voters.len() == 2;
        let enough_stay = stay * 2 > voters.len();
        let enough_without_its_vote = stay * 2 > voters.len().saturating_sub(1);
        let its_vote_matters = is_pair || (!enough_stay && enough_without_its_vote);
        if !voters.contains(&node) || !its_vote_matters {
            return self.finish_when_synced(id, out);
        }
        let mut context = self.context(id);
        if is_pair {
            context.ancestor = Some(Ancestor {
                generation: lineage::generation(&self.own.lineage) + 1,
                by: me.0,
                salt: u64::from(me.0),
                ..Ancestor::default()
            });
        }
        let life = self.peers.get(&node).and_then(Replica::incarnation);
        if let Some(life) = life.or(self.incarnation_here(node).map(|life| life.0)) {
            context.departed.insert(node.0, life);
        }
        self.propose_change(Some(id), &[VoterChange::Remove(node)], context, out);
    }

    /// Returns the other voter if this node is one of exactly two voters.
    fn other_of_pair(&self) -> Option<NodeId> {
        let conf = self.voters_now();
        let me = u64::from(self.config.node.0);
        let is_pair =
            conf.voters.len() == 2 && conf.outgoing.is_empty() && conf.voters.contains(&me);
        let other = conf.voters.iter().find(|id| **id != me)?;
        super::node_id(*other).filter(|_| is_pair && !self.blank)
    }

    /// Returns `true` if all other voters are present but have lost their logs, so that this node
    /// has the only copy.
    fn others_were_wiped(&self) -> bool {
        if self.count_voters(|node| self.is_foreign_store(node)).0 == 0 {
            return false;
        }
        let others = self.other_voters().unwrap_or_default();
        let was_wiped = |node: &NodeId| {
            let peer = self.peers.get(node);
            self.is_present(*node)
                && peer.is_some_and(Replica::is_usable)
                && self.is_foreign_store(*node)
        };
        self.successor.is_none() && !others.is_empty() && others.iter().all(was_wiped)
    }

    /// Returns all other voters, or `None` if this node is not a voter or the configuration is
    /// joint.
    pub(super) fn other_voters(&self) -> Option<Vec<NodeId>> {
        let conf = self.voters_now();
        let me = u64::from(self.config.node.0);
        let takes_part = conf.outgoing.is_empty() && conf.voters.contains(&me) && !self.blank;
        let others = conf.voters.iter().filter(|id| **id != me);
        takes_part.then(|| others.filter_map(|id| super::node_id(*id)).collect())
    }

    /// Returns `true` if this node, as one of two voters, is known to have all committed entries:
    /// it has started the generation, or has applied its marker.
    pub(super) fn has_all_entries_of_pair(&self) -> bool {
        let last = self.own.lineage.last();
        last.is_some_and(|last| last.by == self.config.node.0 || self.own.marker == last.generation)
    }

    /// Returns the reason that this node may not continue without the absent voters, or `None` if
    /// it may.
    pub fn why_not_alone(&self, licence: Licence) -> Option<String> {
        if matches!(licence, Licence::Promoted { .. }) {
            return self.why_not_promoted().filter(|_| !self.may_create_without_absent());
        }
        let Some(other) = self.other_of_pair() else { return self.why_not_half(licence) };
        if self.is_present(other) {
            return Some(format!("node {other} is present"));
        }
        if !self.view.quorate {
            return Some("this node has no quorum".to_owned());
        }
        if licence == Licence::Fenced && !self.condemned.contains(&other) {
            return Some(format!("node {other} is not confirmed off"));
        }
        if !self.has_met(other) {
            return Some(format!(
                "node {other} was not seen since this node started, and may have continued \
                 alone; start it, or run 'pcs quorum unblock' if it is certainly off"
            ));
        }
        if !self.has_all_entries_of_pair() {
            return Some(format!(
                "node {other} may hold acknowledged changes that this node does not; start it"
            ));
        }
        let raw = self.phase.raw()?;
        let me = u64::from(self.config.node.0);
        for entry in raw.store().after(self.applied) {
            let changes = convert::conf_change(entry).map(|c| c.changes).unwrap_or_default();
            for change in changes {
                let kind = eraftpb::ConfChangeType::try_from(change.change_type).ok();
                let adds_voter = kind == Some(eraftpb::ConfChangeType::AddNode);
                let removes_me =
                    kind == Some(eraftpb::ConfChangeType::RemoveNode) && change.node_id == me;
                if adds_voter || removes_me {
                    return Some(format!(
                        "the set of nodes that replicate the configuration was being changed when \
                         node {other} was lost, and the change may have taken effect there; start \
                         it"
                    ));
                }
            }
        }
        None
    }

    pub(super) fn go_alone(&mut self, id: RequestId, licence: Licence, out: &mut Vec<Effect>) {
        if self.is_replacing() {
            out.push(Effect::Rejected { id, reason: Rejection::Busy });
        } else if let Some(why) = self.why_not_alone(licence) {
            Self::refuse(id, why, out);
        } else if self.may_create_without_absent() {
            self.create_without_absent(id, licence, out);
        } else if matches!(licence, Licence::Promoted { .. }) {
            self.begin_recovery(id, licence, out);
        } else if self.other_of_pair().is_none() {
            self.begin_half(id, licence, out);
        } else {
            self.force_sole_voter(licence, Some(id), out);
        }
    }

    /// Makes this node the only voter without the consent of the others, and increments the log's
    /// generation number.
    ///
    /// A single atomic write commits the rest of the local log, removes the other voters and starts
    /// a new term.
    pub(super) fn force_sole_voter(
        &mut self,
        licence: Licence,
        request: Option<RequestId>,
        out: &mut Vec<Effect>,
    ) {
        let me = self.config.node;
        // Change the voters one at a time, because a joint change would require their votes.
        let others = self.voters().into_iter().filter(|node| *node != me);
        let mut changes: Vec<VoterChange> = others.map(VoterChange::Remove).collect();
        if matches!(licence, Licence::Promoted { .. }) {
            changes.insert(0, VoterChange::Promote(me));
        }
        let ancestor = self.next_ancestor(licence);
        self.abort_recovery("this node has continued alone in the meantime", out);
        self.abandon_half(out);
        self.forget_requests(None, out);
        let Some(raw) = self.phase.raw_mut() else { return };
        let conf = raw.raft.prs().conf().to_conf_state();
        let (term, last_term) = (raw.raft.term + 1, raw.raft.raft_log.last_term());
        let mut log = std::mem::take(raw.mut_store());

        // Keep the unapplied entries, but blank the voter changes among them, because the voters
        // are being redefined here. Entries that raft had not yet passed to storage are dropped.
        // They were never acknowledged.
        let mut tail: Vec<eraftpb::Entry> = log.after(self.applied).cloned().collect();
        blank_voter_changes(&mut tail);
        let mut context = self.context(RequestId(0));
        let members = self.members_with_copy().chain([me]);
        let consenting = members.filter(|_| matches!(licence, Licence::Promoted { .. }));
        let witnesses = consenting.map(|node| (node.0, last_term)).collect();
        context.ancestor = Some(Ancestor { witnesses, ..ancestor });
        tail.extend(change_entries(&changes, log.last(), term, &context));
        let index = log.last() + changes.len() as u64;
        log.append(&tail);
        let vote = u64::from(me.0);
        log.set_hard(eraftpb::HardState { term, vote, commit: index });
        log.set_conf(conf);

        self.successor = None;
        let hard = log.hard_record();
        let entries = tail.iter().map(convert::entry_to_record).collect();
        let seq = self.persist(vec![Record::append(entries), Record::hard(hard)], true, out);
        self.in_flight.clear();
        self.deferred_timeout_now = None;
        self.snapshot_point = None;
        self.end_all_sessions();
        self.leader_lost = true;
        self.phase = Phase::Replacing(Box::new(Replacing {
            seq,
            log,
            kind: Replacement::Forced { licence, request },
        }));
    }

    /// Describes the generation that this node begins as the only voter, without its witnesses.
    fn next_ancestor(&self, licence: Licence) -> Ancestor {
        let me = self.config.node;
        let current = lineage::generation(&self.own.lineage);
        let (generation, salt, unlicensed) = match licence {
            Licence::Promoted { at } => {
                let seen = self.promoted_elsewhere.values().copied();
                let known =
                    seen.chain(self.successor.map(|one| one.promotion)).fold(current, u64::max);
                (promoted_generation(known, at.0), self.version.1, false)
            }
            Licence::Fenced | Licence::Wiped => (current + 1, u64::from(me.0), false),
            Licence::Unlicensed => (current + 1, u64::from(me.0), true),
        };
        Ancestor { generation, by: me.0, salt, unlicensed, ..Ancestor::default() }
    }
}

/// Replaces each voter change by an empty entry with the same index and term.
fn blank_voter_changes(entries: &mut [eraftpb::Entry]) {
    for entry in entries {
        if entry.entry_type != 0 {
            *entry = eraftpb::Entry {
                index: entry.index,
                term: entry.term,
                ..eraftpb::Entry::default()
            };
        }
    }
}

/// Returns one entry for each change, following the index `last`. The final entry carries
/// `context`.
fn change_entries(
    changes: &[VoterChange],
    last: u64,
    term: u64,
    context: &Context,
) -> Vec<eraftpb::Entry> {
    let mut entries = Vec::new();
    for (at, change) in changes.iter().enumerate() {
        let index = last + 1 + at as u64;
        let change = conf_change(&[*change]);
        let is_last = at + 1 == changes.len();
        entries.push(eraftpb::Entry {
            index,
            term,
            entry_type: eraftpb::EntryType::EntryConfChangeV2 as i32,
            data: prost::Message::encode_to_vec(&change),
            context: if is_last { context.encode_to_vec() } else { Vec::new() },
            sync_log: false,
        });
    }
    entries
}

pub(super) fn conf_change(changes: &[VoterChange]) -> eraftpb::ConfChangeV2 {
    let single = |change: &VoterChange| {
        let (kind, node) = match change {
            VoterChange::AddLearner(node) => (eraftpb::ConfChangeType::AddLearnerNode, node),
            VoterChange::Promote(node) => (eraftpb::ConfChangeType::AddNode, node),
            VoterChange::Remove(node) => (eraftpb::ConfChangeType::RemoveNode, node),
        };
        eraftpb::ConfChangeSingle { change_type: kind as i32, node_id: u64::from(node.0) }
    };
    eraftpb::ConfChangeV2 {
        // Several changes at once use a joint configuration, which raft leaves automatically.
        transition: eraftpb::ConfChangeTransition::Auto as i32,
        changes: changes.iter().map(single).collect(),
        context: Vec::new(),
    }
}
