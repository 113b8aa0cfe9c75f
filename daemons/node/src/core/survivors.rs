//! Lets a partition that has quorum and exactly half of the log's voters continue.
//!
//! Such a partition cannot write the log. Its voter with the newest configuration stands in for the
//! DC and has the missing voters fenced. Once they are confirmed off, the survivors become the only voters and elect a DC.
//! With `stonith-enabled=false` they do so at once.
//!
//! This module also tells membership which partitions could write the log, and tells the log which
//! absent voters it can do without.

use std::collections::BTreeSet;
use std::sync::Arc;

use crmd::core::entry::RecordState;
use crmd::core::{Now, marks_unfencing};
use membership::core::quorum::EvenSplit;
use membership::core::rules::{Fate, Survivor};
use membership::raft::{self, Dispensable, Licence};
use model::{NodeId, Safeguard};
use stonithd::core::State;

use super::interface::Output;
use super::node_core::NodeCore;
use super::state::{Pending, Withdrawal};

impl NodeCore {
    /// Saves the configuration when the log continues with fewer voters, until all nodes vote again.
    /// If one of the others wins later, it shows which changes only this side has made.
    pub(super) fn keep_shared_configuration(&mut self, out: &mut Vec<Output>) {
        let voters = self.consensus.voters();
        if self.consensus.is_replacing() || !voters.contains(&self.settings.me) {
            return;
        }
        if self.going_alone.note_voters(voters.len()) {
            let document = Arc::clone(self.store.committed());
            self.going_alone.begin(Arc::clone(&document));
            out.push(Output::KeepBeforeSplit(Some(document)));
        }
        let is_whole = self.log.leadership().leader.is_some()
            && self.settings.nodelist.keys().all(|node| voters.contains(node));
        if self.going_alone.note_whole(is_whole) {
            out.push(Output::KeepBeforeSplit(None));
        }
    }

    /// Returns the voters that this partition can continue without once they have ended.
    pub(super) fn lost_voters(&self) -> Option<BTreeSet<NodeId>> {
        if self.log.leadership().acting
            || !self.view.quorate
            || self.log_stopped().is_some()
            || self.is_lone_arbitrator()
            || self.replaced_by().is_some()
        {
            return None;
        }
        let missing = if self.starts_alone() {
            self.consensus.voters().into_iter().filter(|node| *node != self.settings.me).collect()
        } else {
            // In a larger half, another member may hold the licence.
            let can_follow = |missing: &BTreeSet<NodeId>| {
                missing.len() > 1 || !self.policy.fencing || self.can_outlive_peer()
            };
            self.consensus.missing_half().filter(can_follow)?
        };
        // While this node leaves, its view can differ from that of the log.
        missing.iter().all(|node| !self.view.members.contains_key(node)).then_some(missing)
    }

    /// Returns `true` if this node is one of two voters, and only the other one's end is missing.
    pub(super) fn can_outlive_peer(&self) -> bool {
        self.consensus.why_not_alone(Licence::Unlicensed).is_none()
            && !self.is_fenced_from_storage()
    }

    /// Returns `true` if `wait_for_all=0` lets this node give up the changes of its peer.
    pub(super) fn starts_alone(&self) -> bool {
        self.going_alone.starts_alone()
            && self.policy.fencing
            && self.view.members.len() == 1
            && self.consensus.has_copy()
            && !self.consensus.has_voter_majority()
            && !self.is_fenced_from_storage()
            && !self.can_outlive_peer()
    }

    /// Returns `true` if this node's partition cannot write the replicated log until the missing
    /// voters are confirmed off. Returns `false` while this node is leaving.
    pub(super) fn is_survivor(&self) -> bool {
        self.policy.fencing && !self.is_leaving() && self.lost_voters().is_some()
    }

    /// Returns the survivor that stands in for the DC until the missing voters are confirmed off.
    pub(super) fn first_survivor(&self) -> Option<NodeId> {
        self.lost_voters()?;
        let me = self.settings.me;
        // This node's configuration may be too old to say that fencing is enabled.
        let has_joined = |node| node != me && self.executor.dc() == Some(node);
        let newest =
            if self.starts_alone() { Some(me) } else { self.consensus.newest_present_voter() };
        newest.filter(|node| self.is_survivor() || has_joined(*node))
    }

    pub(super) fn as_survivor(&self) -> Survivor {
        Survivor {
            is_cut_off: self.is_fenced_from_storage(),
            is_leaving: self.is_leaving(),
            is_arbitrator: self.is_arbitrator(),
        }
    }

    /// Returns the reason why this node may continue without `missing`, if there is one.
    fn licence(&self, now: Now, missing: &BTreeSet<NodeId>) -> Option<Licence> {
        let are_off = self.as_survivor().is_licensed(missing.iter().map(|node| self.fate(*node)));
        // Only the newest configuration says whether fencing is disabled.
        let needs_no_proof =
            !self.policy.fencing && self.settings.may_go_alone && !self.is_leaving();
        // A storage device may have failed because the others have cut this node off and continued.
        let is_by_word =
            |node: &NodeId| self.fencer.is_off_by_word(&self.target(&self.name_of(*node)));
        if self.starts_alone() || (self.policy.unfencing && missing.iter().any(is_by_word)) {
            are_off.then_some(Licence::Promoted { at: now.wall })
        } else if are_off {
            Some(Licence::Fenced)
        } else {
            (needs_no_proof && self.consensus.has_newest_log()).then_some(Licence::Unlicensed)
        }
    }

    fn has_record(&self, node: NodeId, state: RecordState) -> bool {
        self.store.records().get(&node).is_some_and(|record| record.state == state)
    }

    /// Returns `true` if other nodes have cut this node off from its storage. They have then
    /// continued without it, and may have newer changes.
    pub(super) fn is_fenced_from_storage(&self) -> bool {
        let me = self.settings.me;
        let target = self.target(&self.name_of(me));
        // After a restart of the other daemon, only its saved history shows the fencing.
        let has_mark =
            || self.attributes.all().any(|one| one.node == me && marks_unfencing(&one.name));
        self.fencer.storage_fencing(&target).is_some()
            || (self.policy.unfencing && self.fencer.late_cut(&target).is_some() && !has_mark())
    }

    /// Continues without the missing voters if that is allowed now.
    pub(super) fn go_alone_when_due(&mut self, now: Now) {
        let Some(missing) = self.lost_voters() else { return };
        if self.listening.is_active(now.monotonic)
            || self.consensus.is_continuing_as_half()
            || self.jobs.is_behind()
        {
            return;
        }
        let Some(licence) = self.licence(now, &missing) else { return };
        if !self.going_alone.take_due(now.monotonic) {
            return;
        }
        if licence == Licence::Fenced {
            for node in missing {
                self.notify_consensus(now, raft::Event::Condemned { node, condemned: true });
            }
        }
        let id = self.log.requests.open(Pending::GoAlone);
        self.notify_consensus(now, raft::Event::GoAlone { id, licence });
    }

    /// Returns `true` if this node is the only voter, and has not yet compared its log with that of
    /// a new member. That log may be newer. The wait ends after one token, unless an earlier boot of
    /// this node is still being fenced: the member refuses the handshake until then.
    pub(super) fn awaits_handshake(&self, now: Now) -> bool {
        let is_target = || self.fencer.targets().any(|one| one.node == Some(self.settings.me));
        self.consensus.is_sole_voter()
            && (self.going_alone.view_age_ms(now.monotonic) < self.settings.token_ms || is_target())
            && !self.view.members.keys().all(|node| self.shares_log(*node))
    }

    /// Fences the missing voters whose proof is void or not for the boot that this node saw last, and
    /// the stopped ones that this node doubts.
    ///
    /// The coordinator needs no further proof, but it may not have met them. Only this node could then
    /// hold the licence. It tries once in each view, and again after each further proof. A failed
    /// fencing is repeated at intervals.
    pub(super) fn fence_for_licence(&mut self, now: Now) {
        let is_follower = self.first_survivor().is_some_and(|node| node != self.settings.me);
        let Some(missing) = self.lost_voters().filter(|_| is_follower && self.is_survivor()) else {
            return;
        };
        let mut proofs = self.fencer.records();
        let has_failed = missing.iter().any(|node| {
            let last = proofs.iter().rfind(|one| one.request.target.node == Some(*node));
            last.is_some_and(|one| {
                one.id.by == self.settings.me && matches!(one.state, State::Failed(_))
            })
        });
        // A proof may be void here and still count on the coordinator.
        proofs.retain(|one| {
            let target = &one.request.target;
            let is_last =
                target.node.map(|node| self.controller.boot_to_fence(node)) == target.boot;
            let has_acted = one.state == State::Done && one.request.action.ends_boot();
            one.proves_off() || (has_acted && is_last && !one.returned && !one.refuted)
        });
        let newest = |nodes: &BTreeSet<NodeId>| {
            proofs.iter().rfind(|one| one.request.target.node.is_some_and(|id| nodes.contains(&id)))
        };
        let repetition = |node: NodeId| {
            // The coordinator may have no doubt about a stopped node, and never fence it.
            let is_stopped = self.has_record(node, RecordState::Clean);
            let proof =
                newest(&[node].into()).or_else(|| newest(&missing).filter(|_| is_stopped))?;
            self.consensus.has_met(node).then(|| (node, proof.request.action.to_string()))
        };
        let unproven = missing.iter().copied().filter(|node| self.fate(*node) != Fate::Ended);
        let fencings = unproven.map(repetition).collect::<Option<Vec<_>>>().unwrap_or_default();
        if !fencings.is_empty()
            && !self.policy.is_in_maintenance
            && self.peers.withdrawal == Withdrawal::None
            && self.fencer.targets().next().is_none()
            && (self.going_alone.take_own_fencing(proofs.len())
                || (has_failed && self.going_alone.has_fenced() && self.peers.pings.take_fencing()))
        {
            for (node, action) in fencings {
                self.fence_for_plan(now, (node, self.controller.boot_to_fence(node)), &action, 0);
            }
        }
    }

    /// Tells the log when an unfencing of this node begins or ends.
    pub(super) fn publish_unfencing(&mut self, now: Now) {
        let is_under_way =
            self.fencer.is_being_unfenced() && Safeguard::UnfencingVoidsLicence.is_enabled();
        if self.sightings.note_unfencing(is_under_way) {
            self.notify_consensus(now, raft::Event::Unfencing(is_under_way));
        }
    }

    /// Returns `true` if this node is the only voter and the other node has left gracefully or is
    /// confirmed off.
    pub fn is_safe_sole_voter(&self) -> bool {
        self.consensus.is_sole_voter() && !self.consensus.is_unlicensed()
    }

    /// Tells membership how this node stands in the log.
    pub(super) fn publish_log_claim(&mut self, out: &mut Vec<Output>) {
        let mut claim = self.consensus.claim();
        if let Some(claim) = claim.as_mut().filter(|_| self.is_arbitrator()) {
            claim.met.clear();
        }
        self.save_meetings(claim.as_ref().map(|one| (one.position.0, one.met.clone())), out);
        let Some(mut claim) = claim else { return };
        if matches!(self.small_quorum.even_split(), EvenSplit::ByTieBreaker(_)) {
            for record in claim.voters.iter().filter_map(|node| self.store.records().get(node)) {
                if record.state == RecordState::Clean {
                    claim.stopped.insert(record.node);
                    claim.restarted.extend(self.has_returned(record).then_some(record.node));
                }
            }
        }
        let is_needed = self.small_quorum.size().is_some();
        // A doubt does not withhold the quorum that is needed to resolve it.
        let may_run = |node: &NodeId| {
            let record = self.store.records().get(node);
            record.is_none_or(|record| record.may_run()) && self.fate(*node) == Fate::Unknown
        };
        if is_needed && Safeguard::TieBreakerHandover.is_enabled() && !self.is_unsafe() {
            let mut nodes = claim.voters.clone();
            nodes.extend(self.settings.nodelist.keys().copied().filter(may_run));
            // Log entries that wait to be applied may say that a node runs resources again.
            if self.jobs.is_behind() {
                let known = self.small_quorum.indispensable(&claim.voters);
                claim.indispensable = known.map(|known| &nodes | &known);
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
        let size = self.small_quorum.size().filter(|_| self.log.leadership().acting);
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
