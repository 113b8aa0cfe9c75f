//! Lets a partition that has quorum and exactly half of the log's voters continue.
//!
//! Such a partition cannot write the log. Its voter with the newest configuration stands in for the
//! DC and has the missing voters fenced. Once they are confirmed off, the survivors become the only voters and elect a DC.
//! With `stonith-enabled=false` they do so at once.
//!
//! This module also tells membership which partitions could write the log, and tells the log which
//! absent voters it can do without.

use std::collections::BTreeSet;

use crmd::core::Now;
use crmd::core::entry::RecordState;
use membership::raft::{self, Dispensable, Licence};
use model::{NodeId, Safeguard};

use super::interface::Output;
use super::node_core::NodeCore;
use super::state::Pending;

impl NodeCore {
    /// Returns the missing voters if this node is a voter in a partition with quorum and exactly
    /// half of the voters.
    pub(super) fn missing_half(&self) -> Option<BTreeSet<NodeId>> {
        let may_continue =
            self.view.quorate && self.log_stopped().is_none() && !self.is_lone_arbitrator();
        // While this node leaves, its view can differ from that of the log.
        let missing = may_continue.then(|| self.consensus.missing_half())??;
        missing.iter().all(|node| !self.view.members.contains_key(node)).then_some(missing)
    }

    /// Returns `true` if this node's partition cannot write the replicated log until the missing
    /// half of the voters is confirmed off. Returns `false` while this node is leaving.
    pub(super) fn is_survivor(&self) -> bool {
        self.policy.fencing
            && !self.leadership.acting
            && !self.is_leaving()
            && self.missing_half().is_some()
    }

    /// Returns the survivor that stands in for the DC until the missing half is confirmed off.
    pub(super) fn first_survivor(&self) -> Option<NodeId> {
        if self.leadership.acting || self.missing_half().is_none() {
            return None;
        }
        // This node's configuration may be too old to say that fencing is enabled.
        let has_joined = |node| node != self.settings.me && self.executor.dc() == Some(node);
        self.consensus.newest_present_voter().filter(|node| self.is_survivor() || has_joined(*node))
    }

    /// Schedules an attempt to continue without the missing half, if that is allowed now.
    pub(super) fn plan_going_alone(&mut self, now: Now) {
        self.going_alone.plan(self.licence().map(|_| now.monotonic));
        self.go_alone_when_due(now);
    }

    /// Returns the reason why this node may continue without the missing half, if there is one.
    fn licence(&self) -> Option<Licence> {
        let missing = self.missing_half()?;
        let are_off = match missing.len() {
            // An arbitrator runs nothing and never continues alone, so it need not be off.
            1 if missing.iter().all(|node| self.controller.is_arbitrator(*node)) => true,
            1 => self.going_alone.fenced().is_some_and(|node| missing.contains(&node)),
            _ => missing.iter().all(|node| self.has_ended(*node)) && !self.is_fenced_from_storage(),
        };
        let needs_no_proof = !self.policy.fencing && self.settings.may_go_alone;
        if are_off { Some(Licence::Fenced) } else { needs_no_proof.then_some(Licence::Unlicensed) }
    }

    /// Returns `true` if the daemon of an absent node has ended since it was last a member, because
    /// the node was fenced or has left in order.
    fn has_ended(&self, node: NodeId) -> bool {
        let is_orderly = || self.away(&self.name_of(node).into()).is_some_and(|away| away.orderly);
        self.fencing_proof(node).is_some()
            || (self.has_record(node, RecordState::Clean) && is_orderly())
    }

    /// Tells the controller which missing voters it must have fenced although they are recorded as
    /// empty. They have taken part in the log since, in a later boot or without their storage, so
    /// their record allows no half to continue.
    pub(super) fn publish_returned_voters(&mut self, now: Now) {
        let mut nodes = self.missing_half().filter(|_| self.is_survivor()).unwrap_or_default();
        let is_pair = nodes.len() == 1;
        nodes.retain(|node| {
            let Some(record) = self.store.records().get(node) else { return false };
            let is_cut_off = record.state == RecordState::Fenced
                && self.fencer.storage_fencing(&self.target(&self.name_of(*node))).is_some();
            let has_rebooted = !record.may_run()
                && record.boot != self.controller.boot_to_fence(*node)
                && !self.controller.is_arbitrator(*node);
            let is_off = if is_pair { self.licence().is_some() } else { self.has_ended(*node) };
            (is_cut_off || has_rebooted) && !is_off
        });
        if self.going_alone.note_returned(&nodes) {
            self.notify_controller(now, crmd::core::Event::ReturnedVoters(nodes));
        }
    }

    fn has_record(&self, node: NodeId, state: RecordState) -> bool {
        self.store.records().get(&node).is_some_and(|record| record.state == state)
    }

    /// Returns `true` if other nodes have cut this node off from its storage. They have then
    /// continued without it, and may have newer changes.
    pub(super) fn is_fenced_from_storage(&self) -> bool {
        self.fencer.storage_fencing(&self.target(&self.name_of(self.settings.me))).is_some()
    }

    pub(super) fn go_alone_when_due(&mut self, now: Now) {
        if self.listening.is_active(now.monotonic) || !self.going_alone.take_due(now.monotonic) {
            return;
        }
        let Some(licence) = self.licence() else { return };
        // Only the newest configuration says whether fencing is disabled.
        let is_newest = self.consensus.has_newest_log();
        if self.consensus.is_continuing_as_half() || (licence == Licence::Unlicensed && !is_newest)
        {
            return self.going_alone.retry(now.monotonic);
        }
        if licence == Licence::Fenced {
            for node in self.missing_half().unwrap_or_default() {
                self.notify_consensus(now, raft::Event::Condemned { node, condemned: true });
            }
        }
        let id = self.requests.open(Pending::GoAlone);
        self.notify_consensus(now, raft::Event::GoAlone { id, licence });
    }

    /// Returns `true` if this node is the only voter and the other node has left gracefully or is
    /// confirmed off.
    pub fn is_safe_sole_voter(&self) -> bool {
        self.consensus.is_sole_voter() && !self.consensus.is_unlicensed()
    }

    /// Tells membership how this node stands in the log.
    pub(super) fn publish_log_claim(&mut self, out: &mut Vec<Output>) {
        let Some(mut claim) = self.consensus.claim() else { return };
        let is_needed = self.small_quorum.size().is_some();
        let may_run = |node: &NodeId| {
            let record = self.store.records().get(node);
            record.is_none_or(|record| record.may_run()) && self.fencing_proof(*node).is_none()
        };
        if is_needed && Safeguard::TieBreakerHandover.is_enabled() && !self.is_unsafe() {
            let mut nodes = claim.voters.clone();
            nodes.extend(self.settings.nodelist.keys().copied().filter(may_run));
            // Log entries that wait to be applied may say that a node runs resources again.
            if self.jobs.is_behind() {
                let known = self.small_quorum.indispensable();
                claim.indispensable = known.map(|known| &nodes | known);
            } else {
                claim.indispensable = Some(nodes);
            }
        }
        if self.small_quorum.note_claim(&claim) {
            out.push(Output::LogChanged(Box::new(claim)));
        }
    }

    /// Lets the log drop absent voters that run nothing, as far as the smallest quorum needs that
    /// to be a majority of the voters. Nodes can then fail one after another.
    pub(super) fn update_dispensable(&mut self, now: Now) {
        let size = self.small_quorum.size().filter(|_| self.leadership.acting);
        let mut dispensable = Dispensable::default();
        if let Some(size) = size {
            let voters = self.consensus.voters().into_iter();
            let absent = voters.filter(|node| !self.view.members.contains_key(node));
            let (stopped, lost): (BTreeSet<NodeId>, BTreeSet<NodeId>) =
                absent.partition(|node| self.has_record(*node, RecordState::Clean));
            let is_off =
                |node: &NodeId| !self.policy.fencing || self.has_record(*node, RecordState::Fenced);
            dispensable.keep = 2 * size - 1;
            dispensable.nodes.extend(lost.into_iter().filter(is_off));
            dispensable.nodes.extend(self.small_quorum.long_stopped(now.monotonic, &stopped));
        }
        if self.small_quorum.note_dispensable(&dispensable) {
            self.notify_consensus(now, raft::Event::Dispensable(dispensable));
        }
    }
}
