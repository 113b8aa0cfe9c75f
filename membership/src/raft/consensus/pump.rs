//! Processes raft's `Ready` output (disk batches, outgoing messages and committed entries) and disk
//! completions.

use model::{NodeId, Term};
use prost::Message as _;
use raft::eraftpb;
use raft::{Ready, StateRole};

use super::phase::{Replacement, Replacing};
use super::{Consensus, InFlight, node_id};
use crate::raft::convert;
use crate::raft::event::{Effect, Rejection, RequestId};
use crate::raft::record::{Context, Record, Snapshot};
use crate::raft::warning::LogWarning;

/// The maximum number of pending disk batches. At the limit, raft's output is not drained, which
/// bounds memory use.
const IN_FLIGHT_MAX: usize = 128;
/// The minimum interval between heartbeat responses while a follower's disk is busy, in
/// milliseconds. Each response may make the leader resend its entries.
const BUSY_RESPONSE_MS: u64 = 500;
/// The write duration after which a disk counts as hung and its node stops responding, in
/// milliseconds.
///
/// If a majority stops responding, the leader steps down, which ends all requests that wait for a
/// commit.
const DISK_HUNG_MS: u64 = 15_000;

impl Consensus {
    /// Emits a batch for writing to disk and returns its sequence number.
    pub(super) fn persist(
        &mut self,
        mut records: Vec<Record>,
        sync: bool,
        out: &mut Vec<Effect>,
    ) -> u64 {
        if let Some(successor) = self.successor {
            for hard in records.iter_mut().filter_map(Record::hard_mut) {
                *hard = successor.mark(*hard);
            }
        }
        self.seq += 1;
        out.push(Effect::Persist { seq: self.seq, records, sync });
        self.seq
    }

    /// Drains raft's `Ready` output.
    pub(super) fn pump(&mut self, out: &mut Vec<Effect>) {
        while self.in_flight.len() < IN_FLIGHT_MAX {
            let Some(raw) = self.phase.raw_mut().filter(|raw| raw.has_ready()) else { return };
            let mut ready = raw.ready();
            let messages = ready.take_messages();
            let after_disk = ready.take_persisted_messages();
            let committed = ready.take_committed_entries();
            let confirmed = ready.take_read_states();
            // A node that forgot the commit of a voter change would wait for the former voters.
            let changes_voters = committed.iter().any(|entry| entry.entry_type != 0);
            let number = ready.number();
            if !self.store_ready(ready, changes_voters, out) {
                return;
            }
            for message in messages {
                self.send_raft(message, out);
            }
            self.send_after_disk(number, after_disk, out);
            for state in confirmed {
                self.confirmed(&state.request_ctx, out);
            }
            self.apply(&committed, out);
        }
    }

    /// Puts the snapshot, entries and hard state of `ready` into the log, and emits them as one
    /// batch. Returns `false` if raft no longer runs.
    fn store_ready(
        &mut self,
        mut ready: Ready,
        changes_voters: bool,
        out: &mut Vec<Effect>,
    ) -> bool {
        let (number, must_sync) = (ready.number(), ready.must_sync());
        let snapshot = (!ready.snapshot().is_empty()).then(|| ready.snapshot().clone());
        let entries = ready.take_entries();
        let hard = ready.hs().cloned();

        let bytes = entries.iter().map(|entry| entry.data.len()).sum::<usize>()
            + snapshot.as_ref().map_or(0, |snapshot| snapshot.data.len());
        self.note_large_write(bytes);
        let mut records = Vec::new();
        let Some(raw) = self.phase.raw_mut() else { return false };
        if let Some(hard) = &hard {
            raw.mut_store().set_hard(hard.clone());
        }
        if let Some(snapshot) = snapshot {
            records.extend(self.former.take().map(|former| former.archive));
            records.push(self.install(snapshot, out));
        } else if let Some(hard) = hard.as_ref().filter(|_| self.former.is_none()) {
            records.push(Record::hard(convert::hard_to_record(hard)));
        }
        let Some(raw) = self.phase.raw_mut() else { return false };
        if !entries.is_empty() {
            raw.mut_store().append(&entries);
            let entries = entries.iter().map(convert::entry_to_record).collect();
            records.push(Record::append(entries));
        }
        raw.advance_append_async(ready);

        if changes_voters && records.is_empty() {
            records.push(Record::hard(raw.store().hard_record()));
        }
        if !records.is_empty() {
            let seq = self.persist(records, must_sync || changes_voters, out);
            if changes_voters {
                self.unsynced_voters = Some(seq);
            }

            if must_sync {
                let (since, messages) = (self.now, Vec::new());
                self.in_flight.push_back(InFlight { seq, number, messages, since });
            }
        }
        true
    }

    /// Sends the messages of the `Ready` with this `number` once all earlier writes are durable.
    fn send_after_disk(
        &mut self,
        number: u64,
        mut after_disk: Vec<eraftpb::Message>,
        out: &mut Vec<Effect>,
    ) {
        self.respond_while_disk_is_busy(&mut after_disk, out);
        // Messages that must wait for the disk are attached to the last pending batch.
        if let Some(last) = self.in_flight.back_mut() {
            last.number = number;
            last.messages.extend(after_disk);
        } else {
            if let Some(raw) = self.phase.raw_mut() {
                raw.on_persist_ready(number);
            }
            for message in after_disk {
                self.send_raft(message, out);
            }
        }
    }

    /// Sends a heartbeat response without waiting for a slow disk, so that the leader does not step down.
    ///
    /// Unlike a vote or an acknowledged entry, this response promises nothing that a crash could undo.
    fn respond_while_disk_is_busy(
        &mut self,
        messages: &mut Vec<eraftpb::Message>,
        out: &mut Vec<Effect>,
    ) {
        let Some(oldest) = self.in_flight.front() else { return };
        let is_due =
            self.now.since(oldest.since.max(self.responded_while_busy)) >= BUSY_RESPONSE_MS;
        if !is_due || self.now.since(oldest.since) > DISK_HUNG_MS {
            return;
        }
        let is_response = |message: &eraftpb::Message| {
            message.get_msg_type() == eraftpb::MessageType::MsgHeartbeatResponse
        };
        if let Some(index) = messages.iter().rposition(is_response) {
            self.responded_while_busy = self.now;
            self.send_raft(messages.remove(index), out);
        }
    }

    /// Installs a snapshot from the leader and returns the record to persist.
    fn install(&mut self, snapshot: eraftpb::Snapshot, out: &mut Vec<Effect>) -> Record {
        let metadata = snapshot.metadata.unwrap_or_default();
        // Decoding cannot fail, because the snapshot was validated before raft received it.
        let body = convert::SnapshotBody::decode(snapshot.data.as_slice()).unwrap_or_default();
        self.own = body.own.unwrap_or_default();
        self.blank = false;
        self.applied = metadata.index;
        self.delivered_index = metadata.index;
        self.snapshot_point = None;
        out.push(Effect::Restore { index: metadata.index, data: body.data.clone() });
        let conf = metadata.conf_state.unwrap_or_default();
        let snapshot = Snapshot {
            index: metadata.index,
            term: metadata.term,
            voters: Some(convert::voters_to_record(&conf)),
            own: Some(self.own.clone()),
            data: body.data,
        };
        let (store, blank) = (self.store, self.blank);
        let base = self.phase.raw_mut().map(|raw| {
            let log = raw.mut_store();
            log.install(snapshot);
            log.base(store, blank)
        });
        Record::base(base.unwrap_or_default())
    }

    fn apply(&mut self, entries: &[eraftpb::Entry], out: &mut Vec<Effect>) {
        for entry in entries {
            self.applied = entry.index;
            let context = Context::decode(entry.context.as_slice()).unwrap_or_default();
            let mine = context.node == self.config.node.0
                && context.incarnation == self.config.incarnation.0;
            let request = mine.then_some(RequestId(context.request));
            if let Some(change) = convert::conf_change(entry) {
                self.apply_change(&change, &context, out);
                if let Some(id) = request.filter(|id| self.changes.remove(id)) {
                    self.finish_when_synced(id, out);
                }
            } else if context.marker != 0 {
                self.own.marker = context.marker;
            } else if context.node != 0 {
                self.own.writes += 1;
                self.delivered_index = entry.index;
                out.push(Effect::Commit {
                    index: entry.index,
                    term: Term(entry.term),
                    generation: self.generation(),
                    data: entry.data.clone(),
                    proposal: request.filter(|id| self.proposals.remove(id)),
                });
            }
        }
        self.applied_to_raft();
    }

    /// Reports the success of a request once a power loss can no longer undo the last voter change.
    pub(super) fn finish_when_synced(&mut self, id: RequestId, out: &mut Vec<Effect>) {
        match self.unsynced_voters {
            Some(_) => self.unsynced_changes.push(id),
            None => out.push(Effect::Done { id }),
        }
    }

    fn apply_change(
        &mut self,
        change: &eraftpb::ConfChangeV2,
        context: &Context,
        out: &mut Vec<Effect>,
    ) {
        let index = self.applied;
        let Some(raw) = self.phase.raw_mut() else { return };
        for single in &change.changes {
            let kind = eraftpb::ConfChangeType::try_from(single.change_type).ok();
            if kind == Some(eraftpb::ConfChangeType::AddLearnerNode) {
                raw.mut_store().record_admission(single.node_id, index);
            }
        }
        if let Err(error) = raw.apply_conf_change(change) {
            // Keep the old voters and only warn. This is safe, because the change fails identically
            // on every node.
            out.push(Effect::Warn(LogWarning::VotersUnchanged { error: error.to_string() }));
            return;
        }
        let me = u64::from(self.config.node.0);
        if raw.raft.state == StateRole::Leader && !raw.raft.promotable() {
            // Hand over to the most up-to-date voter immediately. This leader has just applied its
            // own removal, which a previous leader proposed, and raft cannot handle a leader that
            // is not a voter.
            let voters = raw.raft.prs().conf().to_conf_state().voters;
            let matched = |id: &u64| raw.raft.prs().get(*id).map_or(0, |p| p.matched);
            let successor = voters.iter().copied().filter(|id| *id != me).max_by_key(matched);
            if let Some(successor) = successor {
                raw.raft.send_timeout_now(successor);
            }
            let term = raw.raft.term;
            raw.raft.become_follower(term, 0);
        }
        self.own.stores.extend(context.stores.iter().map(|(node, store)| (*node, *store)));
        for node in context.stores.keys() {
            self.own.departed.remove(node);
        }
        self.own.departed.extend(context.departed.iter().map(|(node, life)| (*node, *life)));
        if let Some(ancestor) = &context.ancestor {
            let mut ancestor = ancestor.clone();
            ancestor.writes = self.own.writes;
            self.own.lineage.push(ancestor);
        }
        // The voters have changed, so allow another marker entry in this term. A committed marker
        // proves that both voters hold all earlier entries.
        self.marker_proposed = 0;
        if self.voters().len() == 1 {
            // Only one voter is left, so forget the last marker entry. A second voter that joins
            // later must prove anew that it holds all earlier entries.
            self.own.marker = 0;
        }
    }

    /// Reports the applied index to raft once those entries are on disk.
    fn applied_to_raft(&mut self) {
        let applied = self.applied;
        let Some(raw) = self.phase.raw_mut() else { return };
        let log = &raw.raft.raft_log;
        // Wait until the applied entries are on disk. A snapshot is applied immediately, but raft
        // may be told so only after it is written.
        if applied > log.applied() && applied <= log.committed.min(log.persisted) {
            raw.advance_apply_to(applied);
        }
    }

    /// Handles the completed write of batch `seq` and all earlier batches.
    pub(super) fn on_persisted(&mut self, seq: u64, took_ms: u64, out: &mut Vec<Effect>) {
        self.check_write_duration(took_ms, out);
        if self.unsynced_voters.take_if(|batch| *batch <= seq).is_some() {
            out.extend(self.unsynced_changes.drain(..).map(|id| Effect::Done { id }));
        }
        while self.in_flight.front().is_some_and(|batch| batch.seq <= seq) {
            let Some(batch) = self.in_flight.pop_front() else { break };
            if let Some(raw) = self.phase.raw_mut() {
                raw.on_persist_ready(batch.number);
            }
            self.applied_to_raft();
            for message in batch.messages {
                self.send_raft(message, out);
            }
        }
        if let Some(next) = self.in_flight.front_mut() {
            // Time spent waiting for earlier batches does not count toward this batch's duration.
            next.since = self.now;
        }
        if self.in_flight.is_empty()
            && let Some(urged) = self.deferred_timeout_now.take()
            && let Some(from) = node_id(urged.from).filter(|from| self.is_present(*from))
        {
            self.step_raft(from, &prost::Message::encode_to_vec(&urged), out);
        }
        if let Some(replacing) = self.phase.take_replaced(seq) {
            self.on_log_replaced(replacing, out);
        }
    }

    /// Resumes operation after a replacement of the whole log has been written to disk.
    fn on_log_replaced(&mut self, replacing: Replacing, out: &mut Vec<Effect>) {
        match replacing.kind {
            Replacement::Emptied => {
                self.greet_all(out);
            }
            Replacement::Born => {
                self.start_raft(replacing.log, out);
                out.push(Effect::Born);
                self.greet_all(out);
            }
            Replacement::BornAlone { licence, request } => {
                self.start_raft(replacing.log, out);
                out.push(Effect::Born);
                self.force_sole_voter(licence, Some(request), out);
            }
            Replacement::Adopted => {
                self.start_raft(replacing.log, out);
                self.greet_all(out);
            }
            Replacement::Forced { licence, request } => {
                self.start_raft(replacing.log, out);
                self.pump(out);
                let generation = self.generation();
                out.push(Effect::WentAlone { generation, licence });
                if let Some(id) = request {
                    out.push(Effect::Done { id });
                }
                self.campaign_at = Some(self.now);
                self.greet_all(out);
            }
        }
    }

    /// Sends a raft message if there is a usable session with its recipient.
    pub(super) fn send_raft(&mut self, message: eraftpb::Message, out: &mut Vec<Effect>) {
        let Some(to) = node_id(message.to).filter(|to| *to != self.config.node) else { return };
        let kind = eraftpb::MessageType::try_from(message.msg_type).ok();
        let is_snapshot = kind == Some(eraftpb::MessageType::MsgSnapshot);
        match self.wrap_raft_message(to, &message) {
            Some(bytes) => {
                if is_snapshot {
                    self.snapshots_sent.insert(to, self.now);
                }
                out.push(Effect::Send { to, bytes, snapshot: is_snapshot });
            }
            // The failure is reported to raft later, in `deliver_failures`.
            None => self.undelivered.push((to, is_snapshot)),
        }
    }

    /// Reports unsent messages to raft. Returns `true` if there were any.
    pub(super) fn deliver_failures(&mut self) -> bool {
        let failures = std::mem::take(&mut self.undelivered);
        for (to, is_snapshot) in &failures {
            if *is_snapshot {
                self.report_snapshot(*to, false);
            } else if let Some(raw) = self.phase.raw_mut() {
                raw.report_unreachable(u64::from(to.0));
            }
        }
        !failures.is_empty()
    }

    /// Returns the followers that need a snapshot or have never responded.
    pub(super) fn lagging_peers(&self) -> Vec<u64> {
        let Some(raw) = self.phase.raw() else { return Vec::new() };
        if raw.raft.state != StateRole::Leader {
            return Vec::new();
        }
        let me = u64::from(self.config.node.0);
        let first = raft::Storage::first_index(raw.store()).unwrap_or(0);
        raw.raft
            .prs()
            .iter()
            .filter(|(id, progress)| **id != me && progress.next_idx < first.max(2))
            .map(|(id, _)| *id)
            .collect()
    }

    /// Resolves all pending requests after this node has lost leadership. Proposals and voter
    /// changes are answered with `Rejection::Unknown`, because they may still commit.
    pub(super) fn forget_requests(&mut self, leader: Option<NodeId>, out: &mut Vec<Effect>) {
        self.proposals.extend(self.held.drain(..).map(|(id, _)| id));
        let proposals = std::mem::take(&mut self.proposals);
        let changes = std::mem::take(&mut self.changes);
        for id in proposals.into_iter().chain(changes).chain(self.unsynced_changes.drain(..)) {
            out.push(Effect::Rejected { id, reason: Rejection::Unknown });
        }
        // Complete the plain leadership transfers. A request to leave the cluster stays pending
        // until the new leader is known, so that the caller can be redirected.
        for handover in self.handovers.extract_if(.., |handover| !handover.leaving) {
            out.push(Effect::Done { id: handover.id });
        }
        for id in std::mem::take(&mut self.confirmations).into_values().flatten() {
            out.push(Effect::Rejected { id, reason: Rejection::NotLeader { leader } });
        }
        self.unconfirmed = false;
    }
}
