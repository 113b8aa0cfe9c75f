//! Requests the fencings in a transition, and records their results in the replicated log before
//! any action relies on them.
//!
//! A fencing targets one boot of a node. It continues if the transition changes or the node is
//! lost. Failed fencings are retried with an increasing delay.

use std::collections::BTreeSet;

use model::journal::{JournalEvent, Reason};
use model::{BootId, Member, NodeId, Safeguard};

use super::controller::Controller;
use super::entry::{NodeRecord, RecordState};
use super::graph::{ActionId, ActionKind, ActionRef, GraphAction, TransitionGraph};
use super::in_flight::executing_node;
use super::interface::{Duty, Effect, Now};
use super::remotes;
use super::runner::{ActionState, Runner, StartOutcome};
use super::state::{MemberState, PendingFencing, TERMINATE, Urgency};
use super::status::{Presence, StatusChange};
use super::task::Task;
use super::waiting::Waiting;

/// The node attribute that shows the scheduler that a node is unfenced.
const UNFENCED: &str = "#node-unfenced";

/// The digests of fence device parameters that are saved after an unfencing, as (action meta
/// attribute, node attribute).
const DIGESTS: [(&str, &str); 2] =
    [("digests-all", "#digests-all"), ("digests-secure", "#digests-secure")];

/// The kinds of targets, in the order in which serial fencings run.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Turn {
    LostNode,
    SilentMember,
    LostRemote,
    Member,
    Dc,
}

/// Returns `true` for the name of a node attribute that an unfencing sets.
pub fn marks_unfencing(name: &str) -> bool {
    name == UNFENCED || DIGESTS.iter().any(|(_, attribute)| *attribute == name)
}

impl Controller {
    /// Requests the fencing or unfencing that a transition's action asks for, unless it is already
    /// in progress.
    pub(super) fn begin_fencing(
        &mut self,
        now: Now,
        reference: ActionRef,
        action: &GraphAction,
        out: &mut Vec<Effect>,
    ) -> StartOutcome {
        let Some(node) = executing_node(action) else { return StartOutcome::Failed };
        let verb = action.meta("stonith_action").unwrap_or("reboot").to_owned();
        if verb != "on"
            && let Some(outcome) = self.apply_remote_rule(now, out, |facts, requests| {
                facts.skip_remote_fencing(node, requests)
            })
        {
            return outcome;
        }
        if verb != "on" && self.has_booted_since(node) {
            // The node seems to have rebooted, which makes fencing unnecessary. Wait for its
            // executor to confirm the boot ID, because the membership may be older than the boot ID
            // in the replicated log.
            match self.members.get(node) {
                Some(peer) if peer.has_joined() => return StartOutcome::Done,
                Some(peer) if !peer.is_silent() => return StartOutcome::NotYet,
                Some(_) | None => {}
            }
        }
        if verb == "on" && self.quarantine_suspect(now, node, out) {
            return StartOutcome::Failed;
        }
        if let Some(began) = self.defer_unfencing(node).filter(|_| verb == "on") {
            return began;
        }
        let (boot, ends_boot) = (self.boot_to_fence(node), verb != "on");
        if let Some(under_way) = self.fencings.get_mut(node, boot, ends_boot) {
            // Wait for the fencing that is already in progress. It must target the same boot,
            // because fencing an earlier boot proves nothing about this one.
            under_way.action = Some(reference);
            return StartOutcome::InFlight;
        }
        let mut attributes = Vec::new();
        if verb == "on" {
            attributes.push((UNFENCED, now.wall.secs().to_string()));
            for (name, attribute) in DIGESTS {
                attributes.extend(action.meta(name).map(|digest| (attribute, digest.to_owned())));
            }
        }
        if !ends_boot && self.keeps_former_access(node) {
            for (name, value) in attributes {
                self.set_attribute(node, name, Some(value), out);
            }
            return StartOutcome::Done;
        }
        let (since, action_id) = (now.monotonic, Some(reference));
        let under_way = PendingFencing { boot, ends_boot, since, action: action_id, attributes };
        self.fencings.begin(node, under_way);
        let delay = action.meta("priority-fencing-delay").and_then(|text| text.parse::<u64>().ok());
        let delay_ms = delay.unwrap_or(0).saturating_mul(1000);
        out.push(Effect::Fence { node, boot, action: verb, delay_ms });
        StartOutcome::InFlight
    }

    /// Reorders the fencings that `concurrent-fencing=false` has chained, so that none waits behind
    /// one that cannot end.
    ///
    /// The fencing of a member may be held for an operator, and the watchdog of a remote node counts
    /// only once each member responds. The DC stays last.
    pub(super) fn order_serial_fencings(&self, graph: &mut TransitionGraph) {
        let rank = |node: NodeId| match (self.remotes.contains(node), self.members.get(node)) {
            _ if node == self.identity.me => Turn::Dc,
            (false, None) => Turn::LostNode,
            (false, Some(member)) if !member.is_responsive() => Turn::SilentMember,
            (true, None) => Turn::LostRemote,
            (_, Some(_)) => Turn::Member,
        };
        // The fencing of a guest is a pseudo-action, which waits for that of its host.
        let is_real = |one: &&GraphAction| one.kind == ActionKind::Cluster && one.is_fencing();
        let fencings = graph.actions.values().filter(is_real);
        let mut chain: Vec<_> =
            fencings.filter_map(|one| Some((rank(executing_node(one)?), one.id))).collect();
        let is_link = |id: &ActionId| chain.iter().any(|link| link.1 == *id);
        let is_serial = chain.iter().filter(|(rank, _)| *rank != Turn::Dc).any(|(_, id)| {
            graph
                .synapses
                .iter()
                .any(|one| one.actions.contains(id) && one.inputs.iter().any(is_link))
        });
        if is_serial {
            chain.sort_unstable();
            graph.chain(&chain.into_iter().map(|(_, id)| id).collect::<Vec<_>>());
        }
    }

    /// Returns the fencings in any of `states` of absent cluster nodes without known resources, and
    /// the unfencings that will cause such fencings.
    ///
    /// Starts wait for them, but they recover nothing. So healthy resources can wait, too.
    pub(super) fn precautionary_fencings(
        &self,
        runner: &Runner,
        states: &[ActionState],
    ) -> BTreeSet<ActionId> {
        if self.nodes.nodelist().keys().all(|node| self.nodes.view().members.contains_key(node)) {
            return BTreeSet::new();
        }
        let is_empty = |node: NodeId| {
            self.nodes.nodelist().contains_key(&node)
                && !self.nodes.view().members.contains_key(&node)
                && !self.cluster().has_active_history(node)
        };
        runner
            .fence_actions()
            .filter(|one| runner.state(one.id).is_some_and(|state| states.contains(&state)))
            .filter(|one| !one.is_fencing() || executing_node(one).is_some_and(is_empty))
            .map(|one| one.id)
            .collect()
    }

    /// Returns the fencings of absent cluster nodes that wait for the first attempt of an unfencing,
    /// whose success would void them.
    pub(super) fn held_for_unfencings(&self, runner: &Runner) -> BTreeSet<ActionId> {
        if !self.config.options().unfencing {
            return BTreeSet::new();
        }
        let has_joined = |node: NodeId| self.members.get(node).is_some_and(MemberState::has_joined);
        let due = || runner.due().filter(|one| one.task == Task::Fence);
        let planned = due().filter(|one| !one.is_fencing()).filter_map(executing_node);
        let waits = planned
            .chain(self.fencings.being_unfenced())
            .any(|node| has_joined(node) && !self.fencings.has_failed(node));
        let is_absent = |node: NodeId| {
            self.nodes.nodelist().contains_key(&node)
                && !has_joined(node)
                && !self.fencings.is_under_way(node)
        };
        due()
            .filter(|one| waits && one.is_fencing() && executing_node(one).is_some_and(is_absent))
            .map(|one| one.id)
            .collect()
    }

    /// Returns the outcome to give an unfencing action if the node must not be unfenced now,
    /// because it may run resources that are active elsewhere. Returns `None` if the unfencing may
    /// proceed.
    fn defer_unfencing(&self, node: NodeId) -> Option<StartOutcome> {
        if self.remotes.contains(node) && !self.nodes.view().members.contains_key(&node) {
            // Only its connection can tell what a remote node runs, and the start of that may be
            // ordered after this. The plan that follows its join unfences it.
            return Some(StartOutcome::Done);
        }
        let member = self.members.get(node).filter(|_| Safeguard::UnfenceAfterStop.is_enabled())?;
        if member.is_joining() {
            Some(StartOutcome::NotYet)
        } else if self.cluster().is_quarantined(node) || self.awaits_unfencing_by_dc(node) {
            // The node may still run resources, or only a DC can unfence it. Nothing starts there.
            // Report the unfencing as done without running it, so that the probes ordered after it
            // can run.
            Some(StartOutcome::Done)
        } else if self
            .records
            .proposed(node)
            .is_some_and(|record| record.state == RecordState::Fenced)
        {
            // Fail the unfencing, because a fencing of this node is just being recorded in the
            // replicated log. The next transition will take that into account.
            Some(StartOutcome::Failed)
        } else {
            // If this node controls a partition without being the DC, it cannot see whether the
            // other partition has fenced the target or is fencing it, and the log would not learn
            // of the unfencing. So leave it to a future DC.
            let starts = !self.nodes.view().quorate && self.config.options().ignores_quorum();
            let is_in_doubt = self.duty() == Duty::Coordinator;
            if is_in_doubt && member.has_joined() && !self.nodes.view().quorate && !starts {
                // Report the unfencing as done without running it. The stops that follow a loss of
                // quorum may wait for probes that are ordered after it.
                return Some(StartOutcome::Done);
            }
            (!member.has_joined() || is_in_doubt).then_some(StartOutcome::Failed)
        }
    }

    /// Returns `true` if a member's boot ID differs from the one that the replicated log holds for
    /// it. The node has then rebooted and runs no resources.
    fn has_booted_since(&self, node: NodeId) -> bool {
        let Some(member) = self.nodes.view().members.get(&node) else { return false };
        // A node that was given up may have used its new boot. It then asks to be fenced, or reports
        // resources.
        let surrenders = self.doubts.unproven().contains(&node)
            && self.attributes.get(node, TERMINATE).is_some();
        let has_served = self.members.get(node).is_some_and(|one| one.has_joined())
            && self.cluster().may_run_anything(node);
        !surrenders
            && !has_served
            && self.records.get(node).is_some_and(|record| record.boot != member.boot)
    }

    /// Returns the boot that a fencing of the node must target, which is the latest known boot.
    ///
    /// A boot that the replicated log does not list counts too, because a node of a two-node
    /// cluster may have run resources on its own.
    pub fn boot_to_fence(&self, node: NodeId) -> BootId {
        self.cluster().boot_to_fence(node)
    }

    /// Handles a successful fencing. `asked` is the boot ID that the fencing targeted, or `None` if
    /// an operator confirmed that an absent node is off.
    pub(super) fn fenced(
        &mut self,
        now: Now,
        node: NodeId,
        asked: Option<BootId>,
        proof: String,
        out: &mut Vec<Effect>,
    ) {
        if !self.decides() {
            return;
        }
        let boot = self.boot_to_fence(node);
        let is_here = self.nodes.view().members.contains_key(&node);
        if asked.is_some_and(|asked| asked != boot) || (asked.is_none() && is_here) {
            // Do not record the fencing. It targeted an earlier boot, or an operator confirmed as
            // off a node that is a member.
            if asked.is_some_and(|asked| self.fencings.get_mut(node, asked, true).is_some()) {
                self.plan_for_later_boot(now, node, true);
            }
            return;
        }
        if self.is_arbitrator(node) && self.fencings.get_mut(node, boot, true).is_none() {
            // An operator has fenced an arbitrator. A record would make it wait for an unfencing.
            return Self::journal(now, JournalEvent::Fenced { node: self.name(node), proof }, out);
        }
        let stays = self.nodes.cluster_view().has_boot(node, boot);
        let record =
            NodeRecord { proof, stays, ..NodeRecord::new(node, boot, RecordState::Fenced) };
        let record = self.with_readmissions(record);
        if self.duty() == Duty::Coordinator || self.records.get(node) == Some(&record) {
            // Complete the fencing without waiting for the replicated log. Only the DC can write to
            // the log, and an entry that is already committed would trigger no new event.
            self.fencing_confirmed(now, &record, out);
        } else {
            self.propose(now, record, out);
        }
    }

    /// Records the end of a lost node's earlier boot, if its current boot was never given resources.
    /// Returns `true` in that case. Without a report of the current boot, the record must have
    /// been known before that boot, because a view can be older than a record.
    ///
    /// This happens if a slow fence agent hits a boot that the DC saw before it learned of the
    /// fencing.
    pub(super) fn end_held_boot(
        &mut self,
        now: Now,
        member: &Member,
        out: &mut Vec<Effect>,
    ) -> bool {
        let node = member.id;
        let is_held = |earlier: &&NodeRecord| {
            let is_empty = match self.members.get(node).is_some_and(MemberState::has_joined) {
                true => !self.cluster().has_active_history(node),
                false => {
                    self.records.was_recorded_before(earlier, member.boot)
                        && !self.doubts.unproven().contains(&node)
                }
            };
            is_empty && !self.is_absent_target(node)
        };
        let Some(earlier) = self.earlier_record(member).filter(is_held) else { return false };
        if earlier.may_run() {
            let proof = format!("{} has started again since", member.name);
            let fenced = NodeRecord::new(node, earlier.boot, RecordState::Fenced);
            self.propose(now, NodeRecord { proof, ..fenced }, out);
        }
        true
    }

    /// Requests a new transition after a fencing or unfencing completed for an earlier boot of the
    /// node.
    fn plan_for_later_boot(&mut self, now: Now, node: NodeId, ends_boot: bool) {
        let under_way = self.fencings.end(node, ends_boot);
        self.fail_action(under_way.and_then(|under_way| under_way.action));
        let reason = if ends_boot { Reason::FencedEarlier } else { Reason::UnfencedEarlier };
        self.want_plan(now, Urgency::Now, reason(self.name(node)));
    }

    /// Handles the commit of a `Fenced` record. It releases no start if its proof is void by now.
    pub(super) fn fencing_recorded(
        &mut self,
        now: Now,
        record: &NodeRecord,
        out: &mut Vec<Effect>,
    ) {
        if self.doubts.unproven().contains(&record.node)
            && !self.nodes.view().members.contains_key(&record.node)
        {
            let under_way = self.fencings.end(record.node, true);
            self.fail_action(under_way.and_then(|under_way| under_way.action));
        }
        self.fencing_confirmed(now, record, out);
    }

    /// Completes a fencing once the node's `Fenced` state takes effect, normally when it is
    /// committed to the replicated log.
    pub(super) fn fencing_confirmed(
        &mut self,
        now: Now,
        record: &NodeRecord,
        out: &mut Vec<Effect>,
    ) {
        let (node, name) = (record.node, self.name(record.node));
        self.fencings.forget_failures(node);
        if self.fencings.mark_logged(record) {
            let what = JournalEvent::Fenced { node: name.clone(), proof: record.proof.clone() };
            Self::journal(now, what, out);
        }
        if let Some(member) = self.members.get_mut(node).filter(|_| record.stays) {
            member.note_fenced(record.boot);
        }
        let is_here = self.nodes.view().members.contains_key(&node);
        let is_plan_partial = self.facts().routes_removed_node(node);
        if !is_here && !self.config.options().unfencing {
            // A device that only cuts off storage leaves the guests running.
            self.notify_remotes(now, remotes::Event::HostFenced(node), out);
        }
        self.fail_migrations_from(now, node, out);
        if self.remotes.contains(node)
            && (!is_here || self.nodes.view().has_boot(node, record.boot))
        {
            self.notify_remotes(now, remotes::Event::Off(node), out);
        } else if !is_here {
            self.mark_down(node, out);
        }
        self.transitions.note_fenced(node);
        self.release_shutdown_locks(now, node, out);
        if !self.confirm_fencing(node, true) || is_plan_partial {
            self.want_plan(now, Urgency::Now, Reason::Fenced(name));
        }
    }

    /// Updates the nodes that must join or be fenced, whatever their records say.
    pub(super) fn unproven_changed(
        &mut self,
        now: Now,
        nodes: BTreeSet<NodeId>,
        out: &mut Vec<Effect>,
    ) {
        let former = self.doubts.replace_unproven(nodes);
        if self.duty() == Duty::Dc {
            // Only a later fencing settles a doubt.
            for node in self.doubts.unproven() - &former {
                self.members.get_mut(node).map(MemberState::forget_fencing);
            }
        }
        for node in &former - self.doubts.unproven() {
            if self.fencings.is_awaited(node)
                && self.facts().is_empty(node)
                && !self.nodes.view().members.contains_key(&node)
            {
                self.emit(
                    StatusChange::Node { node, name: self.name(node), presence: Presence::Down },
                    out,
                );
            }
        }
        let has_joined =
            |node: &NodeId| self.members.get(*node).is_some_and(|one| one.has_joined());
        let changed = self
            .doubts
            .unproven()
            .symmetric_difference(&former)
            .copied()
            .find(|node| !has_joined(node));
        if let Some(node) = changed.filter(|_| self.decides()) {
            let reason =
                if former.contains(&node) { Reason::RunsNothing } else { Reason::MayBeRunning };
            self.planning.discard_pending_plan();
            self.want_plan(now, Urgency::Now, reason(self.name(node)));
        }
    }

    /// Shows a cluster node as lost if it has left the view before its record allowed it to run
    /// resources. That record replaces any doubt about the node.
    pub(super) fn show_if_lost(&mut self, now: Now, node: NodeId, out: &mut Vec<Effect>) {
        if self.nodes.nodelist().contains_key(&node)
            && !self.nodes.view().members.contains_key(&node)
        {
            let (name, presence) = (self.name(node), Presence::Lost);
            self.planning.discard_pending_plan();
            self.want_plan(now, Urgency::Now, Reason::MayBeRunning(name.clone()));
            self.emit(StatusChange::Node { node, name, presence }, out);
        }
    }

    /// Handles a successful unfencing.
    pub(super) fn unfenced(&mut self, now: Now, node: NodeId, boot: BootId, out: &mut Vec<Effect>) {
        let member = self.members.get_mut(node).filter(|member| member.boot() == boot);
        let was_cut_off = member.is_some_and(MemberState::forget_fencing);
        let Some(under_way) = self.fencings.get_mut(node, boot, false) else {
            if was_cut_off {
                self.want_plan(now, Urgency::Now, Reason::Unfenced(self.name(node)));
            }
            return;
        };
        let attributes = std::mem::take(&mut under_way.attributes);
        if boot != self.boot_to_fence(node) {
            return self.plan_for_later_boot(now, node, false);
        }
        for (name, value) in attributes {
            self.set_attribute(node, name, Some(value), out);
        }
        self.fencings.forget_failures(node);
        if !self.confirm_fencing(node, false) {
            self.want_plan(now, Urgency::Soon, Reason::Unfenced(self.name(node)));
        }
    }

    pub(super) fn is_unfenced(&self, node: NodeId) -> bool {
        self.attributes.get(node, UNFENCED).is_some()
    }

    /// Handles the deletion of a node attribute. A partition that has fenced the node deletes the
    /// mark of its unfencing.
    pub(super) fn attribute_deleted(&mut self, node: NodeId, name: &str) {
        if marks_unfencing(name) {
            self.doubt_unrecorded_cut(node);
        }
    }

    /// Removes the attributes that mark a node as unfenced.
    pub(super) fn forget_unfencing(&mut self, node: NodeId, out: &mut Vec<Effect>) {
        for name in DIGESTS.map(|(_, attribute)| attribute).into_iter().chain([UNFENCED]) {
            self.set_attribute(node, name, None, out);
        }
    }

    /// Confirms the current transition's action to fence `node`, or to unfence it if `ends_boot` is
    /// `false`. Returns `false` if the transition is not waiting for one.
    fn confirm_fencing(&mut self, node: NodeId, ends_boot: bool) -> bool {
        let Some(under_way) = self.fencings.end(node, ends_boot) else { return false };
        self.transitions.finish(under_way.action, true)
    }

    /// Handles a failed fencing. Dependent actions do not run, and the scheduler runs again after a
    /// delay.
    pub(super) fn fencing_failed(
        &mut self,
        now: Now,
        node: NodeId,
        (boot, ends_boot): (BootId, bool),
        reason: String,
        out: &mut Vec<Effect>,
    ) {
        if self.fencings.get_mut(node, boot, ends_boot).is_none() {
            return; // nobody wants it any more
        }
        let under_way = self.fencings.end(node, ends_boot);
        let name = self.name(node);
        Self::journal(now, JournalEvent::FencingFailed { node: name, reason: reason.clone() }, out);
        if self.doubts.unproven().contains(&node) && !self.nodes.view().members.contains_key(&node)
        {
            // Show the operator that this node now blocks the recovery.
            self.emit(
                StatusChange::Node { node, name: self.name(node), presence: Presence::Lost },
                out,
            );
        }
        self.remotes.retry_if_untried(node);
        let attempts = self.config.options().fencing_attempts;
        self.fencings.fail(now.monotonic, node, !ends_boot, reason, attempts);
        self.fail_action(under_way.and_then(|under_way| under_way.action));
    }

    /// Requests a scheduler run when the retry delay of a failed fencing has expired.
    pub(super) fn retry_fencing(&mut self, now: Now) {
        for node in self.fencings.take_due(now.monotonic) {
            let reason = Reason::FencingRetried(self.name(node));
            self.want_plan(now, Urgency::Now, reason);
        }
    }

    /// Cancels the fencings that the new transition does not contain. A fencing that a device has
    /// already started runs to completion, and its result still counts.
    pub(super) fn forget_needless_fencings(
        &mut self,
        graph: &TransitionGraph,
        out: &mut Vec<Effect>,
    ) {
        let is_real =
            |one: &&GraphAction| one.task == Task::Fence && one.kind == ActionKind::Cluster;
        let planned = || graph.actions.values().filter(is_real);
        self.fencings.keep_only(&planned().filter_map(executing_node).collect());
        if self.nodes.view().quorate {
            let mut wanted: BTreeSet<NodeId> =
                planned().filter(|one| one.is_fencing()).filter_map(executing_node).collect();
            // Also keep the fencings of unresponsive members. The transition does not contain them,
            // because nothing in the scheduler's input calls for them.
            let silent = self.members.all().filter(|(_, member)| member.is_silent());
            wanted.extend(silent.map(|(node, _)| node));
            out.push(Effect::KeepFencings(wanted));
        }
    }

    /// Returns the outstanding fencings, for status output.
    pub(super) fn awaited_fencings(&self, now: Now) -> Vec<Waiting> {
        let awaited = self.fencings.awaited(now.monotonic).into_iter();
        awaited
            .map(|(node, mut progress)| {
                progress.delays_all =
                    self.facts().unknown_contents(node).filter(|_| !progress.is_unfencing);
                Waiting::Fencing { node: self.name(node), progress }
            })
            .collect()
    }
}
