//! Readmits a node that was fenced from its storage and has returned without a reboot. Until then,
//! the node is said to be in quarantine.
//!
//! Such a node may still run resources that are now active elsewhere. It must not be unfenced until
//! they are known to be stopped, so the replicated log keeps it as `Fenced` during the first two
//! stages:
//!
//! 1. While its history shows anything that may be active, its executor stops everything. The
//!    scheduler sees the node as down, so it does not restart the copies that run elsewhere.
//! 2. The scheduler sees the node in standby and probes the resources without history, which a
//!    restarted executor may not know, and those that may have migrated there. The plan's
//!    unfencing is skipped.
//! 3. The replicated log records the node as active, and the next plan unfences it.
//!
//! If this log may merely lack the record of a fencing, the node may still have its storage.
//! The scheduler then sees it in standby from the beginning, and stops its resources as usual.
//!
//! A node that had a lockspace never reaches the last stage. Its kernel keeps locks and unwritten
//! data of file systems that the other nodes have recovered, so it must reboot.

use std::collections::BTreeSet;

use model::journal::{ClearTrigger, Reason};
use model::{ExecutorCommand, NodeId, ResourceId};

use super::controller::Controller;
use super::entry::{NodeRecord, RecordState};
use super::graph::TransitionGraph;
use super::histories;
use super::in_flight::OperationKey;
use super::interface::{Duty, Effect, Now};
use super::remotes;
use super::state::{MemberState, QuarantineStage as Stage, Urgency};
use super::status;

impl Controller {
    /// Returns `true` if the scheduler must see a quarantined member with its history. Otherwise it
    /// sees the member as down.
    pub(super) fn is_quarantined_in_standby(&self, node: NodeId) -> bool {
        self.quarantines.stage(node).is_some_and(|stage| *stage != Stage::Stopping)
            || self.may_have_storage(node)
    }

    /// Returns `true` if a member is quarantined, or will be when a plan unfences it.
    pub(super) fn is_in_or_before_quarantine(&self, node: NodeId) -> bool {
        self.cluster().is_quarantined(node) || self.is_suspect(node)
    }

    /// Returns `true` if a plan would quarantine a member. The mark of its unfencing can arrive after
    /// its join.
    fn is_suspect(&self, node: NodeId) -> bool {
        self.quarantines.is_suspect(node) && !self.is_unfenced(node)
    }

    /// Returns `true` if it is not certain that a quarantined member was cut off.
    pub(super) fn may_have_storage(&self, node: NodeId) -> bool {
        let proposed = self.records.proposed(node);
        proposed.into_iter().chain(self.records.get(node)).any(NodeRecord::may_be_cut_off)
            && proposed.is_none_or(|one| one.state != RecordState::Fenced)
            && !self.cluster().is_cut_off(node)
    }

    /// Returns `true` if a member must not be unfenced yet. It may be running resources that are
    /// also active elsewhere, and unfencing would give them access to the storage.
    pub fn must_stay_cut_off(&self, node: NodeId) -> bool {
        let is_cut_off = self.config.options().unfencing && self.cluster().is_cut_off(node);
        let may_be_cut_off = is_cut_off || self.is_suspect(node);
        self.cluster().is_quarantined(node) || (may_be_cut_off && self.may_write(node))
    }

    /// Returns `true` if a node was fenced while it was a member, and has stayed one.
    pub fn is_cut_off(&self, node: NodeId) -> bool {
        self.cluster().is_cut_off(node)
    }

    /// Returns `true` if a member must do without resources until a DC unfences it. A coordinator
    /// would otherwise stop resources that it cannot start there.
    pub(super) fn awaits_unfencing_by_dc(&self, node: NodeId) -> bool {
        let members = &self.nodes.cluster_view().members;
        self.cluster().ignores_missing_quorum()
            && self.config.options().unfencing
            && members.contains_key(&node)
            && self.members.is_responsive(node)
            && !self.is_unfenced(node)
            && members.keys().any(|other| self.is_unfenced(*other))
    }

    /// Returns `true` unless a member has reported that it has no use for the storage. A node that
    /// does not decide reads that from its copy of the status section.
    pub fn may_write(&self, node: NodeId) -> bool {
        let is_unknown = match self.members.get(node) {
            Some(member) => !member.has_joined(),
            None => {
                self.nodes.cluster_view().members.contains_key(&node)
                    && !self.section.state_of(node).is_some_and(status::has_joined)
            }
        };
        is_unknown || self.cluster().may_run_anything(node) || self.lock_holders.contains(node)
    }

    /// Returns the record of a member that needs an unfencing although it may run resources.
    ///
    /// The replica of a bundle has the storage of its host, and no standby would empty it.
    fn record_without_unfencing(&self, node: NodeId) -> Option<&NodeRecord> {
        self.records.get(node).filter(|_| !self.facts().is_replica(node)).filter(|record| {
            let may_run = match record.state {
                RecordState::Active => true,
                RecordState::Clean => !record.left_running.is_empty(),
                RecordState::Fenced | RecordState::Condemned => false,
            };
            may_run
                && self.nodes.view().has_boot(node, record.boot)
                && self.config.options().unfencing
                && !self.is_unfenced(node)
        })
    }

    /// Quarantines a member that is about to be unfenced, because this log may lack its fencing.
    /// Returns `false` if its record rules out resources, or if it needs no unfencing.
    pub(super) fn doubt_access(&mut self, now: Now, node: NodeId, out: &mut Vec<Effect>) -> bool {
        let Some(record) = self.record_without_unfencing(node).cloned() else { return false };
        let proof = NodeRecord::MAYBE_CUT_OFF.to_owned();
        self.propose(now, NodeRecord { state: RecordState::Active, proof, ..record }, out);
        true
    }

    /// Marks a member as a suspect if it needs an unfencing although its boot is active. It may have
    /// been fenced without a record in the log.
    ///
    /// A node that was stopped with running resources always needs an unfencing at its return, so
    /// it is a suspect only if quorum is ignored.
    pub(super) fn doubt_unrecorded_cut(&mut self, node: NodeId) {
        let is_suspect = self.record_without_unfencing(node).is_some_and(|record| {
            record.left_running.is_empty() || self.config.options().ignores_quorum()
        });
        let is_suspect =
            is_suspect && self.duty() == Duty::Dc && !self.cluster().is_quarantined(node);
        self.quarantines.set_suspect(node, is_suspect);
        let record = self.record_without_unfencing(node);
        let has_resources = record.is_some_and(|record| !record.left_running.is_empty());
        self.quarantines.note_join(node, has_resources);
    }

    /// Returns `true` if a member counts as unfenced without the device. It still has its storage,
    /// unless an absent node has cut it off.
    pub(super) fn keeps_former_access(&self, node: NodeId) -> bool {
        self.may_rival_absent_node(node) && self.quarantines.was_once_unfenced(node)
    }

    /// Returns `true` if a member was stopped with running resources, and a node is absent. That node
    /// may have started them too, and an unfencing would let both copies write.
    fn may_rival_absent_node(&self, node: NodeId) -> bool {
        let has_left_resources = self.record_without_unfencing(node).is_some_and(|record| {
            !record.left_running.is_empty()
                || (self.quarantines.joined_with_resources(node)
                    && self.cluster().may_run_anything(node))
        });
        let is_absent = |other: &NodeId| {
            !self.nodes.view().members.contains_key(other) && !self.is_arbitrator(*other)
        };
        has_left_resources && self.nodes.nodelist().keys().any(is_absent)
    }

    /// Quarantines a node that a plan unfences, if it may have been cut off before it joined, and
    /// returns `true` in that case. A node that is never unfenced keeps its resources.
    pub(super) fn quarantine_suspect(
        &mut self,
        now: Now,
        node: NodeId,
        out: &mut Vec<Effect>,
    ) -> bool {
        let is_cut =
            self.records.proposed(node).is_some_and(|one| one.state == RecordState::Fenced);
        let is_rival = self.duty() == Duty::Dc
            && self.may_rival_absent_node(node)
            && !self.keeps_former_access(node);
        let is_doubted = !is_cut
            && (self.quarantines.take_suspect(node) || is_rival)
            && !self.cluster().is_quarantined(node)
            && self.doubt_access(now, node, out);
        if is_doubted {
            let reason = Reason::MayBeCutOff(self.name(node));
            self.want_plan(now, Urgency::Now, reason);
        }
        is_doubted
    }

    /// Returns `true` if anything but a fence device may be active on a node.
    pub fn may_use_storage(&self, node: NodeId) -> bool {
        let mut histories = self.cluster().histories_on(node);
        histories.any(|one| one.get("class") != Some("stonith") && histories::shows_activity(one))
    }

    /// Returns `true` if a node may use the storage or is about to. Only the node that decides knows
    /// all operations that are under way.
    pub fn is_in_use(&self, node: NodeId) -> bool {
        let is_activation = |key: &OperationKey| key.node == node && key.operation.may_activate();
        self.may_use_storage(node)
            || self.in_flight.keys().any(is_activation)
            || self.awaits_migration(node)
            || self.lock_holders.contains(node)
    }

    /// Advances the readmission of each node that was fenced from its storage and has returned
    /// without a reboot. Its resources are stopped, then probed, and then it may be unfenced.
    pub(super) fn advance_quarantines(&mut self, now: Now, out: &mut Vec<Effect>) {
        let is_dc = self.duty() == Duty::Dc;
        let cluster = self.cluster();
        if !is_dc && !cluster.stops_for_quorum() && !cluster.ignores_missing_quorum() {
            return;
        }
        let over =
            self.quarantines.nodes().filter(|node| is_dc && !self.cluster().is_quarantined(*node));
        for node in over.collect::<Vec<_>>() {
            self.quarantines.remove(node);
            self.admit(now, node, out);
            self.want_plan(now, Urgency::Now, Reason::MayBeUnfenced(self.name(node)));
        }
        let joined = self.members.all().filter(|(_, member)| member.has_joined());
        let cluster = self.cluster();
        let is_hidden = |node: &NodeId| {
            cluster.is_quarantined(*node)
                || (cluster.stops_for_quorum() && cluster.is_cut_off(*node))
        };
        let waiting: Vec<NodeId> = joined.map(|(node, _)| node).filter(is_hidden).collect();
        for node in waiting {
            // A partition without quorum only stops the resources, which its plans do not see.
            if is_dc || self.cluster().may_run_anything(node) {
                self.advance_quarantine(now, node, out);
            }
        }
    }

    fn advance_quarantine(&mut self, now: Now, node: NodeId, out: &mut Vec<Effect>) {
        let name = self.name(node);
        match (self.quarantines.stage(node), self.cluster().may_run_anything(node)) {
            (Some(Stage::Stopping), true) | (Some(Stage::Released), _) => {}
            (None | Some(Stage::Probing { .. }), true) if self.may_have_storage(node) => {}
            (None | Some(Stage::Probing { .. }), true) => {
                self.quarantines.set(node, Stage::Stopping);
                self.fail_migrations_from(now, node, out);
                self.command(node, out, |_| ExecutorCommand::GiveWay {
                    keeps_authority: true,
                    only: None,
                });
                self.want_plan(now, Urgency::Now, Reason::FencedButActive(name));
            }
            (None | Some(Stage::Stopping), false) => {
                self.quarantines.set(node, Stage::Probing { unknown: None });
                // Send a new join request. An executor that was told to stop everything (`GiveWay`)
                // accepts no commands until it has joined again.
                self.reconnected(now, node, out);
                // A migration leaves no history on its target before the second half.
                for resource in self.migratable().into_iter().map(ResourceId::from) {
                    if self.cluster().resource_history(node, &resource).is_some() {
                        self.forget_history(now, node, &resource, ClearTrigger::Plan, out);
                    }
                }
                self.want_plan(now, Urgency::Now, Reason::ProbedBeforeUnfencing(name));
            }
            (Some(Stage::Probing { .. }), false) if self.lock_holders.contains(node) => {}
            (Some(Stage::Probing { unknown: None }), false) => {
                if self.is_idle() && self.planning.failure().is_none() {
                    self.want_plan(now, Urgency::Soon, Reason::ProbedBeforeUnfencing(name));
                }
            }
            (Some(Stage::Probing { unknown: Some(unknown) }), false) => {
                let is_known = |id: &String| histories::has_history(self.status(), node, id);
                let is_idle = !self.in_flight.iter().any(|(key, _)| key.node == node)
                    && !self.postponed_cleanups.nodes().any(|other| other == node)
                    // A record that is still on its way would begin the quarantine again.
                    && self.records.proposed(node).is_none()
                    && self.migratable().iter().all(|id| is_known(id) || self.planning.is_idle());
                if is_idle && unknown.iter().all(is_known) {
                    self.quarantines.set(node, Stage::Released);
                    self.quarantines.note_join(node, false);
                    self.forget_unfencing(node, out);
                    self.admit(now, node, out);
                }
            }
        }
    }

    /// Handles the join of a fenced node that was told to stop all its resources. The command will
    /// be sent again, because a broken connection may have lost it.
    pub(super) fn quarantined_node_joined(&mut self, node: NodeId) {
        if self.quarantines.stage(node) == Some(&Stage::Stopping) {
            self.quarantines.remove(node);
        }
    }

    /// Records which resources the new plan probes on fenced nodes that have returned without a
    /// reboot. Those probes must finish before such a node is unfenced.
    pub(super) fn note_quarantine_probes(&mut self, graph: &TransitionGraph) {
        for node in self.quarantines.nodes().collect::<Vec<_>>() {
            if matches!(self.quarantines.stage(node), Some(Stage::Probing { .. })) {
                let planned = graph.actions.values().filter_map(OperationKey::of_action);
                let planned = planned.filter(|key| key.node == node);
                let unknown: BTreeSet<String> =
                    planned.map(|key| key.resource.to_string()).collect();
                let unknown = (!self.facts().omits_probes(node, graph)).then_some(unknown);
                self.quarantines.set(node, Stage::Probing { unknown });
            }
        }
    }

    /// Updates the set of nodes that are being fenced. No resources start on such a node until its
    /// fencing ends.
    pub(super) fn set_being_fenced(
        &mut self,
        now: Now,
        nodes: BTreeSet<NodeId>,
        out: &mut Vec<Effect>,
    ) {
        let former = self.doubts.replace_being_fenced(nodes);
        if former
            .iter()
            .any(|node| self.remotes.contains(*node) && !self.cluster().is_being_fenced(*node))
        {
            self.notify_remotes(now, remotes::Event::Changed, out);
        }
        for node in former {
            if self.decides() && !self.doubts.is_being_fenced(node) {
                self.admit(now, node, out);
                self.send_held(now, node, out);
            }
        }
    }

    /// Handles [`super::Event::BeingUnfenced`]. A power device undoes no fencing in this way.
    pub(super) fn set_being_unfenced(
        &mut self,
        now: Now,
        mut nodes: BTreeSet<NodeId>,
        out: &mut Vec<Effect>,
    ) {
        nodes.retain(|_| self.config.options().unfencing);
        for node in self.doubts.replace_being_unfenced(nodes) {
            if self.decides() {
                self.send_held(now, node, out);
            }
        }
    }

    /// Returns `true` if a member must not be allowed to run resources yet. Either it is being
    /// fenced, or it has returned from a fencing without a reboot and its resources are not yet
    /// known to be stopped.
    pub(super) fn awaits_admission(&self, node: NodeId) -> bool {
        let is_released = self.quarantines.stage(node) == Some(&Stage::Released);
        self.cluster().is_being_fenced(node)
            || (self.cluster().is_quarantined(node) && !is_released)
    }

    /// Proposes to the replicated log that resources may run on a member, provided that it has
    /// joined.
    fn admit(&mut self, now: Now, node: NodeId, out: &mut Vec<Effect>) {
        let joined = self.members.get(node).filter(|member| member.has_joined());
        if let Some(boot) = joined.map(MemberState::boot) {
            self.propose_active(now, node, boot, true, out);
        }
    }
}
