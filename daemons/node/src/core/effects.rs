//! Routes the effects of each component (consensus, controller, attributes) to the other
//! components.

use std::sync::Arc;

use crmd::core::attributes::{self, Changed, SetAttribute};
use crmd::core::interface::{Duty, RequiredEntry};
use crmd::core::{self as controller, Now};
use membership::raft::{self, Rejection, RequestId};
use model::remote::ToRemote;
use model::{ExitCode, NodeId, Term};
use status::problem::{ProblemKind, Text};
use status::text;

use super::alerts::AlertEvent;
use super::interface::Output;
use super::lockspaces;
use super::message::{Outcome, PeerMessage, Requester, ReunionMessage};
use super::node_core::NodeCore;
use super::remotes;
use super::state::{Pending, Policy, Withdrawal};
use super::store::{Applied, Store, StoreError};
use super::tickets;
use super::work::{StoreOperation, Task};

impl NodeCore {
    pub(super) fn handle_consensus_effect(
        &mut self,
        now: Now,
        effect: raft::Effect,
        out: &mut Vec<Output>,
    ) {
        match effect {
            // A log is replaced only after its configuration is archived, which may wait for a job.
            raft::Effect::Persist { .. }
                if self.consensus.is_replacing() && self.jobs.is_behind() =>
            {
                self.with_store(now, StoreOperation::Effect(effect), out);
            }
            raft::Effect::Persist { seq, records, sync } => {
                self.log.terms.note(&records);
                out.push(Output::Persist { seq, records, sync });
            }
            raft::Effect::Send { to, bytes, snapshot } => {
                out.push(Output::Send { to, message: PeerMessage::Raft(bytes), snapshot });
            }
            raft::Effect::Commit { .. }
            | raft::Effect::Restore { .. }
            | raft::Effect::NeedSnapshot { .. }
            | raft::Effect::ArchiveAndReset { .. }
            | raft::Effect::UndoReset => {
                self.with_store(now, StoreOperation::Effect(effect), out);
            }
            raft::Effect::Leadership(leadership) => {
                if !leadership.is_leader || leadership.term != self.log.leadership().term {
                    self.store.drop_head();
                }
                self.log.set_leadership(leadership);
                if leadership.leader.is_some() {
                    self.restore_full_view(now, out);
                    // Drop the changes made without quorum that the log has superseded. Log entries
                    // may have been applied before the leader was known.
                    if !self.unwritten.decisions.is_empty() {
                        self.expire_decisions(now, out);
                        self.update_controller_config(now);
                    }
                }
            }
            raft::Effect::Done { id } => self.request_done(now, id, out),
            raft::Effect::Rejected { id, reason } => self.request_rejected(now, id, reason, out),
            raft::Effect::Born => out.push(Output::LogCreated),
            raft::Effect::WentAlone { generation: _, licence } => {
                let is_half = !self.consensus.is_sole_voter();
                let how = match licence {
                    raft::Licence::Fenced if is_half => "they are confirmed off",
                    raft::Licence::Unlicensed if is_half => "they are not confirmed off",
                    raft::Licence::Unlicensed => "the other node is not confirmed off",
                    raft::Licence::Fenced => "the other node is confirmed off",
                    raft::Licence::Promoted { .. } => {
                        "changes that only the missing nodes have are given up"
                    }
                    raft::Licence::Wiped => {
                        "all other nodes have lost their copy of the replicated log"
                    }
                };
                self.going_alone.succeed(licence);
                self.clear_all_condemned(now);
                let what = if is_half { "without the missing nodes" } else { "alone from now on" };
                self.record_local_warning(now, format!("continues {what}: {how}"), out);
            }
            raft::Effect::Stopped { reason } => self.stop_log(now, &reason, out),
            raft::Effect::Warn(warning) => self.handle_log_warning(now, &warning, out),
        }
    }

    /// Executes a raft effect that modifies the store (the state built from the replicated log) or
    /// reads all of it.
    pub(super) fn handle_store_effect(
        &mut self,
        now: Now,
        effect: raft::Effect,
        out: &mut Vec<Output>,
    ) {
        match effect {
            // Ignore commits once the log has stopped. An earlier entry was not applied, so later
            // ones cannot be applied either.
            raft::Effect::Commit { .. } if self.log_stopped().is_some() => {}
            raft::Effect::Commit { index: _, term: _, generation: _, data, proposal } => {
                self.start_task(now, Task::Apply { data, proposal }, out);
            }
            raft::Effect::Restore { index: _, data } => {
                self.log.forget_former_store();
                self.start_task(now, Task::Restore { data }, out);
            }
            raft::Effect::UndoReset => {
                self.store = self.log.take_former_store().unwrap_or_default();
                self.store.drop_head();
                self.publish_config(now, out);
                self.publish_node_records(now);
            }
            raft::Effect::NeedSnapshot { index } => {
                self.start_task(now, Task::Snapshot { index }, out);
            }
            raft::Effect::ArchiveAndReset { winner, mut reason, unapplied } => {
                self.log.keep_former_store(self.store.clone());
                for data in unapplied {
                    // Raft's own entries do not decode, and change no configuration.
                    if let (Ok(Applied::Config), raft::ResetReason::GivenUp { has_changes }) =
                        (self.store.apply(&data), &mut reason)
                    {
                        *has_changes = true;
                    }
                }
                if matches!(reason, raft::ResetReason::GivenUp { .. } | raft::ResetReason::Diverged)
                {
                    self.notify_lockspaces(now, lockspaces::Event::LogGivenUp, out);
                }
                self.reset(now, winner, reason, out);
            }
            raft::Effect::Persist { seq, records, sync } => {
                self.log.terms.note(&records);
                out.push(Output::Persist { seq, records, sync });
            }
            raft::Effect::Send { .. }
            | raft::Effect::Leadership(_)
            | raft::Effect::Done { .. }
            | raft::Effect::Rejected { .. }
            | raft::Effect::Born
            | raft::Effect::WentAlone { .. }
            | raft::Effect::Stopped { .. }
            | raft::Effect::Warn(_) => self.handle_consensus_effect(now, effect, out),
        }
    }

    /// Archives and clears this node's configuration because the replicated log of node `winner`
    /// replaces the local log.
    fn reset(
        &mut self,
        now: Now,
        winner: NodeId,
        reason: raft::ResetReason,
        out: &mut Vec<Output>,
    ) {
        let why = reason.archive_name();
        if reason == raft::ResetReason::RolledBack {
            let message = "this node's disk has lost data that it had stored, as after a restore from a \
                 backup; the node copies the configuration from the other nodes";
            self.record_local_warning(now, message.to_owned(), out);
        }
        // Warn only if acknowledged changes are lost. That requires a diverged log in which the
        // configuration has changed. A stale or never-started log has no such changes to lose.
        let is_lost = || self.going_alone.has_changed(self.store.committed());
        if (reason == raft::ResetReason::Diverged && is_lost())
            || reason == (raft::ResetReason::GivenUp { has_changes: true })
        {
            let name = Text::node(self.name_of(winner));
            let message = text!(
                "the nodes changed the configuration apart from each other, and the \
                 configuration of {name} replaced the other one. The nodes that had the other one \
                 keep it as the newest cib-{why}-*.xml in /var/lib/pacemaker/cib. If a .patch file \
                 of the same name exists, 'cibadmin --patch --xml-file FILE' reapplies their \
                 changes",
                name,
                why
            );
            self.warn(now, ProblemKind::ConfigurationDiverged, message, out);
        }
        let document = Arc::clone(self.store.committed());
        out.push(Output::Archive { document, why: why.to_owned() });
        // A daemon that could not store the winner's log leaves the stale one to the next daemon.
        // If the executor has given way already, it runs only what the winner's DC has started.
        let has_given_way = self.executor.take_followed() == Some(self.consensus.lineage_digest())
            && reason == raft::ResetReason::Stale;
        if reason != raft::ResetReason::CreationIncomplete && !has_given_way {
            let is_unfenced_pair = !self.policy.fencing && self.settings.nodelist.len() == 2;
            let has_served =
                matches!(reason, raft::ResetReason::Diverged | raft::ResetReason::GivenUp { .. });
            out.push(Output::Executor(self.executor.give_way(
                winner,
                is_unfenced_pair,
                has_served,
            )));
            if self.executor.is_giving_way() {
                self.others().into_iter().for_each(|node| self.respond_to_ping(node, out));
            }
        }
        self.store = Store::default();
        self.publish_config(now, out);
        self.publish_node_records(now);
    }

    /// Stops this node's participation in the replicated log and logs a warning. Resources and
    /// heartbeats continue.
    pub(super) fn stop_log(&mut self, now: Now, reason: &str, out: &mut Vec<Output>) {
        self.report_event(now, self.log_stopped_problem(reason), out);
        if self.log.stopped.stop(reason) {
            // Report a write failure to raft, so that this node does not acknowledge entries that
            // it cannot apply.
            let error = reason.to_owned();
            self.notify_consensus(now, raft::Event::PersistFailed { seq: 0, error });
        }
        for id in self.log.requests.ids() {
            self.request_rejected(now, id, Rejection::Unknown, out);
        }
    }

    /// Handles the result of applying a committed log entry.
    pub(super) fn handle_applied(
        &mut self,
        now: Now,
        handle_applied: Result<Applied, StoreError>,
        proposal: Option<RequestId>,
        out: &mut Vec<Output>,
    ) {
        match handle_applied {
            Ok(Applied::Config) => {
                self.record_config_change(out);
                self.publish_config(now, out);
            }
            Ok(Applied::Skipped) => {
                tracing::warn!(
                    "a configuration change is skipped: it was based on a change that was never committed"
                );
                if let Some(id) = proposal {
                    let why =
                        "the configuration was changed meanwhile; nothing was done, try again";
                    self.request_rejected(now, id, Rejection::Refused(why.to_owned()), out);
                }
                return;
            }
            Ok(Applied::Node(_)) => self.publish_node_records(now),
            Ok(Applied::Level | Applied::Lockspace(None)) => {}
            Ok(Applied::Lockspace(Some(transition))) => {
                self.notify_lockspaces(now, lockspaces::Event::PublishHolders, out);
                self.notify_lockspaces(now, lockspaces::Event::Applied(transition), out);
            }
            Ok(Applied::Ticket(transition)) => {
                self.notify_tickets(now, tickets::Event::Applied(*transition), out)
            }
            Ok(Applied::Procedure(Ok(()))) => {}
            Ok(Applied::Procedure(Err(refusal))) => {
                let pending = proposal.and_then(|id| self.log.requests.take(id));
                if let Some(Pending::Procedure(requester)) = pending {
                    self.respond(requester, super::procedures::refused(&refusal), out);
                }
            }
            Err(error) => {
                self.stop_log(now, &error.to_string(), out);
                return;
            }
        }
        if let Some(id) = proposal {
            self.request_done(now, id, out);
        }
    }

    /// Saves the committed configuration to disk and distributes it to all components.
    pub(super) fn publish_config(&mut self, now: Now, out: &mut Vec<Output>) {
        if self.log.is_opening() {
            return;
        }
        let config = Arc::clone(self.store.committed());
        out.push(Output::SaveDocument(Arc::clone(&config)));
        // A later reset of the log must not bring a restored configuration back.
        self.settings.seed.take_if(|_| !super::controller_updates::is_untouched(&config));
        let version = cib::versions::Version::of(&config);
        self.notify_consensus(
            now,
            raft::Event::Version { admin_epoch: version.admin_epoch, epoch: version.epoch },
        );
        let options = crmd::core::options::Options::read(&config, now.wall);
        let before = std::mem::replace(&mut self.policy, Policy::from(&options));
        self.policy.executor_limits.has_grants = tickets::needs_tickets(&config);
        self.policy.has_holds = status::procedure::holds::has_any(&config);
        if !before.has_fence_device && !self.doubted_nodes().is_empty() {
            // The first device makes old doubts count. The nodes' pcsd may clear them.
            self.await_absent_nodes(now, self.policy.dc_deadtime_ms);
        }
        let serves = self.policy.serves_without_quorum;
        if before.serves_without_quorum != serves {
            out.push(Output::ServesWithoutQuorum(serves));
        }
        out.push(Output::Executor(self.executor_policy()));
        out.push(Output::Executor(self.executor_quorum()));
        let names = self.nodelist.resolved(&config);
        if names != self.settings.nodelist {
            self.settings.nodelist.clone_from(&names);
            self.publish_nodelist(now, names);
            let view = std::mem::take(&mut self.view);
            self.view = self.with_effective_names(view);
            self.admit_members(now);
        }
        self.expire_decisions(now, out);
        self.update_controller_config(now);
    }

    pub(super) fn publish_node_records(&mut self, now: Now) {
        let mut records = self.store.records().clone();
        // A change of the doubt is no new record for the controller.
        records.values_mut().for_each(|record| record.doubted = false);
        self.notify_controller(now, controller::Event::NodeRecords(records));
        self.publish_recorded_watchdogs(now);
        self.publish_readmissions(now);
        self.publish_own_role(now);
    }

    fn request_done(&mut self, now: Now, id: RequestId, out: &mut Vec<Output>) {
        match self.log.requests.take(id) {
            Some(Pending::Change { requester, outcome, also, digest: _ }) => {
                self.respond(requester, outcome, out);
                for (requester, outcome) in also {
                    self.respond(requester, outcome, out);
                }
            }
            Some(Pending::Procedure(requester)) => {
                self.respond(requester, self.procedure_done(), out)
            }
            // A daemon that has restarted meanwhile may run resources again.
            Some(Pending::Leave(node, daemon)) => {
                if daemon == self.incarnation_of(node) {
                    self.complete_departure(now, node, out);
                }
            }
            Some(Pending::HandOver) => self.leaving.hand_over_ended(false),
            Some(Pending::Succession) => self.log.succession.end(),
            Some(Pending::OperatorContinue(wanted)) => self.complete_continue(now, wanted, out),
            Some(
                Pending::Record { .. }
                | Pending::TicketUpkeep
                | Pending::FeatureLevel
                | Pending::Lockspace(_)
                | Pending::GoAlone,
            )
            | None => {}
        }
    }

    fn request_rejected(
        &mut self,
        now: Now,
        id: RequestId,
        reason: Rejection,
        out: &mut Vec<Output>,
    ) {
        match self.log.requests.take(id) {
            Some(Pending::Change { requester, outcome: _, also, digest }) => {
                self.store.withdraw(&digest);
                self.respond(requester, refusal(&reason), out);
                for (requester, _) in also {
                    self.respond(requester, refusal(&reason), out);
                }
            }
            Some(Pending::Procedure(requester)) => self.respond(requester, refusal(&reason), out),
            Some(Pending::Leave(node, _)) => self.leave_refused(now, node, &reason),
            Some(Pending::Succession) => self.log.succession.end(),
            Some(Pending::HandOver) => {
                self.leaving.hand_over_ended(matches!(reason, Rejection::Refused(_)));
            }
            Some(Pending::GoAlone) if reason == Rejection::Busy => {}
            Some(Pending::GoAlone) => {
                let why = format!(
                    "cannot continue without the other {} yet: {}",
                    if self.consensus.voters().len() > 2 { "nodes" } else { "node" },
                    describe_rejection(&reason)
                );
                if self.going_alone.record_rejection(&why) {
                    self.record_local_warning(now, why, out);
                }
            }
            Some(Pending::OperatorContinue(wanted)) => {
                let outcome = self.continue_rejection(&reason);
                out.push(Output::Reply { id: wanted.tool, outcome });
            }
            Some(
                Pending::Record { .. }
                | Pending::TicketUpkeep
                | Pending::FeatureLevel
                | Pending::Lockspace(_),
            )
            | None => {}
        }
    }

    pub(super) fn handle_controller_effect(
        &mut self,
        now: Now,
        effect: controller::Effect,
        out: &mut Vec<Output>,
    ) {
        match effect {
            controller::Effect::Executor { node, command } if self.is_remote(node) => {
                self.send_through_router(now, node, ToRemote::Command(command), out);
            }
            controller::Effect::RemoteWatchdog { node, command } => {
                self.send_through_router(now, node, ToRemote::Watchdog(command), out);
            }
            controller::Effect::Survey { node } => {
                self.notify_remotes(now, remotes::Event::Survey(node), out)
            }
            controller::Effect::MayLeave { node } if self.is_remote(node) => {
                self.send_through_router(now, node, ToRemote::MayLeave, out);
            }
            controller::Effect::Executor { node, command } => {
                if node == self.settings.me {
                    self.command_own_executor(command, out);
                } else {
                    self.send(node, PeerMessage::Command(command), out);
                }
            }
            controller::Effect::Record(record) => self.record_after_doubts(now, record),
            controller::Effect::Status(update) => {
                let update = Arc::new(update);
                for node in self.others() {
                    self.send(node, PeerMessage::Status(Arc::clone(&update)), out);
                }
            }
            controller::Effect::Snapshot { node, update } => {
                self.send(node, PeerMessage::Status(Arc::new(update)), out);
            }
            controller::Effect::WantSnapshot => {
                if let Some(dc) = self.dc().filter(|dc| *dc != self.settings.me) {
                    self.send(dc, PeerMessage::StatusWanted, out);
                }
            }
            controller::Effect::Plan { plan, document, now } => {
                out.push(Output::Plan { plan, document, now });
            }
            controller::Effect::SaveInput { plan, severity, document, now } => {
                out.push(Output::SaveInput { plan, severity, document, now });
            }
            controller::Effect::SetAttribute(set) => {
                self.notify_attributes(now, attributes::Event::Set(set));
            }
            controller::Effect::Configure(updates) => {
                self.with_store(now, StoreOperation::ControllerUpdates(updates), out);
            }
            controller::Effect::Announce(addresses) => {
                for node in self.others() {
                    let message = ReunionMessage::Announce(addresses.clone());
                    self.send(node, PeerMessage::Reunion(message), out);
                }
                out.push(Output::Announce(addresses));
            }
            controller::Effect::CleanupEnded { request, unconfirmed } => {
                self.cleanup_ended(request, &unconfirmed, out);
            }
            controller::Effect::RanTwice { node, duplicates } => {
                self.record_split(now, node, &duplicates, out)
            }
            controller::Effect::MayLeave { node } => {
                // A restart of that daemon ends the permission, also while this effect is queued.
                if self.controller.is_dismissed(node) {
                    self.handle_node_drained(now, node, out);
                }
            }
            controller::Effect::Fence { node, boot, action, delay_ms } => {
                self.fence_for_plan(now, (node, boot), &action, delay_ms);
            }
            controller::Effect::KeepFencings(nodes) => {
                self.notify_fencer(now, stonithd::core::Event::Wanted(nodes));
            }
            controller::Effect::Journal(entry) => self.record_event(entry, out),
        }
    }

    pub(super) fn handle_attribute_effect(
        &mut self,
        now: Now,
        effect: attributes::Effect,
        out: &mut Vec<Output>,
    ) {
        match effect {
            attributes::Effect::Broadcast(changes) => {
                for node in self.others() {
                    self.send(node, PeerMessage::Attributes(changes.clone()), out);
                }
            }
            attributes::Effect::Send { to, changes } => {
                self.send(to, PeerMessage::Attributes(changes), out);
            }
            attributes::Effect::Changed(changed) => {
                let leaves = changed.node == self.settings.me
                    && changed.name == controller::SHUTDOWN
                    && changed.value.is_some();
                if leaves && !self.is_leaving() {
                    // Delete this node's shutdown attribute. An earlier run of this daemon set it,
                    // but the current run is not leaving.
                    let Changed { node, set, name, value: _ } = changed.clone();
                    let stay = SetAttribute {
                        node,
                        set,
                        name,
                        value: None,
                        dampening_ms: None,
                        private: false,
                    };
                    self.notify_controller(now, controller::Event::Attribute(changed));
                    self.notify_attributes(now, attributes::Event::Set(stay));
                    return;
                }
                let router = self.controller.router(changed.node).unwrap_or(changed.node);
                if router == self.settings.me && !changed.name.starts_with('#') {
                    self.record_server_state(now, &changed, out);
                    let happened = AlertEvent::Attribute {
                        node: self.name_of(changed.node),
                        name: changed.name.clone(),
                        value: changed.value.clone().unwrap_or_default(),
                    };
                    self.alert(now, &happened, out);
                }
                self.notify_controller(now, controller::Event::Attribute(changed));
            }
        }
    }

    /// Starts a job that writes the controller's requested updates to the configuration.
    pub(super) fn configure(
        &mut self,
        now: Now,
        mut updates: Vec<RequiredEntry>,
        out: &mut Vec<Output>,
    ) {
        updates.retain(|update| !self.nodelist.is_premature(update));
        let client = format!("{}/controller", self.name_of(self.settings.me));
        let (seed, time) = (self.settings.seed.clone(), now.wall);
        self.start_task(now, Task::Configure { wishes: updates, seed, client, time }, out);
    }

    /// Determines this node's role and notifies the controller if it has changed. The roles are DC,
    /// coordinator (acts in place of a DC when the replicated log cannot be written) and member.
    pub(super) fn update_duty(&mut self, now: Now, out: &mut Vec<Output>) {
        if self.is_dc_unconfirmed() {
            return;
        }
        let leadership = self.log.leadership();
        let log = (leadership.generation, leadership.term);
        // A new DC must first have applied every committed log entry.
        let knows = self.mandate.is_of(log)
            || !(self.jobs.is_behind() || self.awaits_successor() || self.awaits_handshake(now));
        // Do not start acting for the cluster just after this node was stalled. The other node of a
        // two-node cluster may only seem lost.
        let may_judge =
            self.duty() == Duty::Coordinator || !self.listening.is_active(now.monotonic);
        let (duty, mandate) =
            if leadership.acting && leadership.is_leader && self.view.quorate && knows {
                (Duty::Dc, Some(log))
            } else if (self.first_survivor() == Some(self.settings.me)
                && may_judge
                && self.peers.withdrawal == Withdrawal::None)
                || (!self.view.quorate
                    && self.coordinator() == Some(self.settings.me)
                    && (self.peers.withdrawal == Withdrawal::None || !self.policy.ignores_quorum))
                || self.ticket_stand_in() == Some(self.settings.me)
            {
                (Duty::Coordinator, None)
            } else {
                (Duty::Member, None)
            };
        let changed = self.mandate.change(duty, mandate, self.view.quorate);
        self.handle_dc_change(now, out);
        if !changed {
            return;
        }
        self.forget_leavers();
        if let Some(term) = mandate {
            self.executor.note_term(term);
        }
        // A coordinator borrows the term of the last DC. The term of the log may be a candidate's,
        // and its executor would then refuse a DC that is elected in an earlier one.
        let (generation, term) =
            mandate.unwrap_or_else(|| (log.0, Term(0)).max(self.executor.highest_term()));
        if let Some(previous) = mandate.and_then(|_| self.log.terms.before_vacancy(term)) {
            let event = controller::Event::VacantTerms { generation, previous, term };
            self.notify_controller(now, event);
        }
        let event = match duty {
            Duty::Member => controller::Event::StepDown,
            Duty::Coordinator | Duty::Dc => controller::Event::TakeOver { duty, generation, term },
        };
        self.notify_controller(now, event);
        if duty != Duty::Member {
            self.record_departures(now, out);
        }
        if duty == Duty::Coordinator && !self.view.quorate {
            self.record_unlogged_fencings(now, out);
            self.publish_cut_off_members(now);
        }
        if duty == Duty::Dc {
            self.void_early_proofs(now);
            // Tell the controller about completed fencings, but only on a DC. A node that merely
            // stands in for the DC must request the fencing itself, because the result allows the
            // survivor of a two-node cluster to continue alone.
            self.publish_fenced_nodes(now);
            self.publish_storage_fencings(now);
            self.publish_outdated_records(now);
        }
    }

    /// Returns the current members other than this node.
    pub(super) fn others(&self) -> Vec<NodeId> {
        self.roster().others()
    }

    pub(super) fn send(&self, to: NodeId, message: PeerMessage, out: &mut Vec<Output>) {
        out.push(Output::Send { to, message, snapshot: false });
    }

    /// Sends `outcome` to the tool or peer that made the request.
    pub(super) fn respond(
        &mut self,
        requester: Requester,
        outcome: Outcome,
        out: &mut Vec<Output>,
    ) {
        match requester {
            Requester::Tool(id) => out.push(Output::Reply { id, outcome }),
            Requester::Peer { node, id } => self.respond_to_peer(node, id, outcome, out),
            Requester::Controller => {}
        }
    }

    /// Returns a node's name, or `node <ID>` if the name is unknown.
    pub fn name_of(&self, node: NodeId) -> String {
        self.roster().name_of(node)
    }
}

fn describe_rejection(reason: &Rejection) -> String {
    match reason {
        Rejection::NotLeader { .. } => {
            "this node is not the leader of the replicated log".to_owned()
        }
        Rejection::Unknown => "leadership was lost meanwhile".to_owned(),
        Rejection::Busy => "too many changes are in progress".to_owned(),
        Rejection::TooLarge => "the change is too large for the replicated log".to_owned(),
        Rejection::Refused(why) => why.clone(),
        Rejection::Objection { node, objection: _ } => format!("node {node} refuses it"),
    }
}

pub(super) fn refusal(reason: &Rejection) -> Outcome {
    let (code, text) = match reason {
        Rejection::NotLeader { .. } => {
            (ExitCode::TempFail, "the DC changed meanwhile; nothing was done, try again")
        }
        Rejection::Unknown => (
            ExitCode::Indeterminate,
            "the DC was lost during the change; check whether the change was made, then try again",
        ),
        Rejection::Busy => (ExitCode::TempFail, "too many changes are in progress; try again"),
        Rejection::TooLarge => {
            (ExitCode::DataErr, "the change is too large for the replicated log")
        }
        Rejection::Refused(why) => (ExitCode::TempFail, why.as_str()),
        Rejection::Objection { .. } => (ExitCode::TempFail, "another node has refused the change"),
    };
    Outcome::refused(code, text)
}
