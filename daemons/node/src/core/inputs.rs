//! Dispatches the node daemon's inputs to its components.

use std::sync::Arc;

use crmd::core::attributes;
use crmd::core::interface::Duty;
use crmd::core::status::StatusUpdate;
use crmd::core::{self as controller, Now};
use membership::raft;
use model::{ExecutorCommand, ExecutorPolicy, ExecutorReport, NodeId, View};

use super::alerts::AlertEvent;
use super::interface::Output;
use super::lockspaces;
use super::message::{PING_ID, PeerMessage, ReunionMessage};
use super::node_core::NodeCore;
use super::remotes;
use super::tickets::{self, Receiver};
use super::work::StoreOperation;

impl NodeCore {
    pub(super) fn handle_view(&mut self, now: Now, view: View, out: &mut Vec<Output>) {
        // Discard the membership view that was saved when this node began to leave. The new view
        // supersedes it.
        let was_alone = self.leaving.take_saved_view().is_some();
        self.leaving.reset_no_dc_timer();
        let known = self.settings.nodelist.clone();
        let view = self.name_members(view);
        if self.settings.nodelist != known {
            self.publish_nodelist(now, self.settings.nodelist.clone());
        }
        for (node, member) in &view.members {
            let before = self.view.members.get(node);
            if before.is_some_and(|before| before.incarnation != member.incarnation) {
                self.leaving.forget(*node);
            }
        }
        let is_partial = (2..self.settings.nodelist.len()).contains(&view.members.len());
        let former = &self.view.members;
        let staying = former.keys().filter(|node| view.members.contains_key(node)).count();
        let was_apart =
            !self.view.quorate || (2 * staying <= former.len() && staying < view.members.len());
        if view.quorate && was_apart && is_partial {
            // Wait one token timeout before treating the missing nodes as lost. This node was
            // itself separated from the majority, or has quorum only with new members, so the
            // missing nodes may be only one heartbeat behind.
            self.await_absent_nodes(now, self.settings.token_ms);
        }
        self.notify_tickets(now, tickets::Event::NextView(view.clone()), out);
        self.notify_consensus(now, raft::Event::View(view.clone()));
        self.notify_attributes(now, attributes::Event::View(view.clone()));
        self.install_view(now, view, out);
        self.await_service_reports(now);
        if was_alone {
            self.update_controller_config(now);
        }
        self.clear_condemned_members(now);
        for node in self.others() {
            self.send_decisions(node, out);
            self.notify_tickets(now, tickets::Event::LeasesWanted(node), out);
        }
        self.going_alone.enter_view(now.monotonic);
    }

    /// Returns `true` if the grace period after a stall delays an action against another node. Only
    /// then do the times between further stalls add up.
    pub(super) fn awaits_grace_period(&self) -> bool {
        self.fencer.targets().next().is_some()
            || self.lost_voters().is_some()
            || self.remotes.has_broken_link()
    }

    /// Holds back the fencing of absent nodes for `ms`. Without fencing, it holds back the starts.
    pub(super) fn await_absent_nodes(&mut self, now: Now, ms: u64) {
        self.listening.extend(now.monotonic, ms);
        self.notify_controller(now, controller::Event::Listen { until: self.listening.until() });
    }

    /// Learns node names from `view` and returns the view with each member named as in the updated
    /// node list.
    pub(super) fn name_members(&mut self, view: View) -> View {
        self.nodelist.learn_names(&view);
        self.settings.nodelist = self.nodelist.resolved(self.store.committed());
        self.with_effective_names(view)
    }

    /// Returns `view` with each member's name replaced by its name in the node list.
    pub(super) fn with_effective_names(&self, mut view: View) -> View {
        for (id, member) in &mut view.members {
            if let Some(name) = self.settings.nodelist.get(id) {
                member.name.clone_from(name);
            }
        }
        view
    }

    /// Installs a membership view in the components that manage resources. Consensus and attributes
    /// are not updated.
    pub(super) fn install_view(&mut self, now: Now, view: View, out: &mut Vec<Output>) {
        let lost: Vec<NodeId> =
            self.others().into_iter().filter(|node| !view.members.contains_key(node)).collect();
        let known = std::mem::replace(&mut self.view, view.clone());
        self.peers.pings.set_members(&view, self.settings.me);
        for happened in super::alerts::membership_events(&known.members, &view.members) {
            self.alert(now, &happened, out);
        }
        self.journal.update_departures(&self.view, &lost, now.wall);
        for node in &lost {
            let name = self.name_of(*node);
            self.problems.outages.forget_links(&name);
        }
        if !lost.is_empty() {
            self.request_missing_events(out);
        }
        for node in self.others().into_iter().filter(|node| !known.members.contains_key(node)) {
            self.exchange_events(node, out);
        }
        self.sightings.note_view(&self.view, self.absent_nodes().is_empty());
        out.push(Output::Executor(self.executor_quorum()));
        if !lost.is_empty() {
            self.pending_requests.forget_nodes(&lost);
            self.forget_leavers();
        }
        if self.policy.fences_itself && view.quorate && !known.quorate {
            // The next DC's first plan may come too late to cancel these fencings.
            let targets = self.fencer.targets().filter_map(|target| target.node);
            let wanted = targets.filter(|node| !known.members.contains_key(node)).collect();
            self.notify_fencer(now, stonithd::core::Event::Wanted(wanted));
        }
        self.void_unwitnessed_proofs(now, &known);
        self.notify_fencer(now, stonithd::core::Event::View(view));
        self.admit_members(now);
        self.confirm_rebooted(now, &known);
        if self.policy.unfencing && self.duty() == controller::interface::Duty::Dc {
            self.publish_storage_fencings(now);
        }
        self.publish_watchdogs(now);
    }

    pub(super) fn handle_peer_message(
        &mut self,
        now: Now,
        from: NodeId,
        message: PeerMessage,
        out: &mut Vec<Output>,
    ) {
        self.peers.pings.message_arrived(from);
        match message {
            PeerMessage::Raft(bytes) => {
                self.notify_consensus(now, raft::Event::Step { from, bytes })
            }
            PeerMessage::Command(command) => {
                if matches!(command, ExecutorCommand::Join { .. }) {
                    self.prepare_join(now, from, out);
                }
                self.handle_executor_command(from, command, out);
            }
            PeerMessage::TicketLeases(leases) if leases.is_empty() => {
                self.notify_tickets(now, tickets::Event::LeasesWanted(from), out);
            }
            PeerMessage::TicketLeases(leases) => {
                self.notify_tickets(now, tickets::Event::Leases { from, leases }, out)
            }
            PeerMessage::Lockspaces(message) => {
                self.notify_lockspaces(now, lockspaces::Event::Message { from, message }, out);
            }
            PeerMessage::Remotes(message) => {
                self.notify_remotes(now, remotes::Event::Message { from, message }, out)
            }
            PeerMessage::Report(report) => {
                if matches!(report, ExecutorReport::History { .. }) {
                    // An executor sends its history in response to this node's join command, so the
                    // connection works in both directions.
                    self.peers.pings.peer_responded(from);
                }
                self.notify_controller(now, controller::Event::Executor { node: from, report });
            }
            PeerMessage::ExecutorUp => {
                self.notify_controller(now, controller::Event::Reconnected { node: from });
            }
            PeerMessage::Status(update) => {
                self.handle_status_update(now, from, Arc::unwrap_or_clone(update))
            }
            PeerMessage::StatusWanted => {
                self.notify_controller(now, controller::Event::SnapshotWanted { node: from });
            }
            PeerMessage::Attributes(changes) => {
                self.notify_attributes(now, attributes::Event::Received(changes));
            }
            PeerMessage::Ask { id: PING_ID, .. } => self.respond_to_ping(from, out),
            PeerMessage::Answer { id: PING_ID, outcome, applied: _ } => {
                self.handle_ping_response(now, from, &outcome, out)
            }
            PeerMessage::Ask { id, what } => {
                self.handle_peer_request(now, from, id, what, out);
            }
            PeerMessage::Answer { id, outcome, applied } => {
                if !self.handle_leader_check_response(now, id, &outcome) {
                    if self.view.quorate && self.log.leadership().leader == Some(from) {
                        self.pending_requests.note_dc_applied(applied);
                    }
                    // Deliver the response only after pending log entries are applied, because the
                    // requesting tool may next read its change from this node.
                    self.with_store(now, StoreOperation::Answer { id, outcome }, out);
                }
            }
            PeerMessage::MayLeave => self.handle_release(now, out),
            PeerMessage::ExpectedVotes(votes) => out.push(Output::ExpectVotes(votes)),
            PeerMessage::Reload => out.push(Output::Reload),
            PeerMessage::Decisions(decisions) => self.merge_decisions(now, decisions, out),
            PeerMessage::Reunion(ReunionMessage::ServedAlone) => {
                self.notify_controller(now, controller::Event::ServedAlone { node: from });
            }
            PeerMessage::Reunion(ReunionMessage::Announce(addresses)) => {
                out.push(Output::Announce(addresses));
            }
            PeerMessage::Fencer(message) => self.handle_fencer_message(now, from, message),
            PeerMessage::Journal(message) => self.handle_journal_message(from, message, out),
        }
    }

    /// Sends the facts that a controller must know before it receives this node's history.
    fn prepare_join(&mut self, now: Now, from: NodeId, out: &mut Vec<Output>) {
        // A DC treats a lease as forgotten if no member that has joined knows it.
        self.notify_tickets(now, tickets::Event::LeasesWanted(from), out);
        self.notify_remotes(now, remotes::Event::LinksWanted(from), out);
        if !self.view.quorate {
            // The sender must learn of a newer configuration before it can plan.
            self.respond_to_ping(from, out);
        }
        // An earlier version would take the update of a DC for the whole status section.
        if self.controller.duty() != Duty::Dc
            && let Some(locks) = self.controller.shutdown_locks()
        {
            self.send(from, PeerMessage::Status(Arc::new(locks)), out);
        }
    }

    /// Accepts shutdown locks from any member, and other status updates only from the DC.
    fn handle_status_update(&mut self, now: Now, from: NodeId, update: StatusUpdate) {
        if update.has_only_locks() {
            self.notify_controller(now, controller::Event::ShutdownLocks { node: from, update });
        } else if self.dc() == Some(from) {
            self.notify_controller(now, controller::Event::Status(update));
        }
    }

    /// Passes a command from the DC to the local executor.
    ///
    /// Before a `Join` command, sends the DC all node attributes and the configuration changes made
    /// without quorum. A DC whose daemon has just started has neither and must not schedule without
    /// them.
    fn handle_executor_command(
        &mut self,
        from: NodeId,
        command: ExecutorCommand,
        out: &mut Vec<Output>,
    ) {
        if self.duty() == Duty::Dc && self.consensus.is_sole_voter() {
            // Ignore the command, because this node is a DC too: a two-node cluster has split and
            // each node has continued alone. Queue a request to be joined, which is sent if this
            // node later accepts another node as DC.
            return self.executor.announce();
        }
        if matches!(command, ExecutorCommand::GiveWay { .. }) && self.executor.dc() != Some(from) {
            // Drop a `GiveWay` that is not from the current DC. The command carries no term number,
            // so the executor could not reject it itself.
            return;
        }
        if let ExecutorCommand::Join { authority } = &command {
            if self.executor.has_served_alone() {
                if from != self.settings.me && !self.peers.connected().contains(&from) {
                    // Postpone the join until the sender is connected. Otherwise the `ServedAlone`
                    // message would be lost, and the DC would never learn that this node ran
                    // resources on its own.
                    return self.executor.announce();
                }
                self.send(from, PeerMessage::Reunion(ReunionMessage::ServedAlone), out);
            }
            self.executor.join(*authority, from);
            self.send_attributes(from, out);
            self.send_decisions(from, out);
        }
        self.command_own_executor(command, out);
    }

    fn send_attributes(&self, to: NodeId, out: &mut Vec<Output>) {
        let all: Vec<_> = self.attributes.everything().cloned().collect();
        if !all.is_empty() {
            self.send(to, PeerMessage::Attributes(all), out);
        }
    }

    /// Passes a command to the local executor and discards the cached reports that the command
    /// acknowledges.
    pub(super) fn command_own_executor(&mut self, command: ExecutorCommand, out: &mut Vec<Output>) {
        if let ExecutorCommand::Acknowledge { through } = command {
            self.executor.acknowledged(through);
        }
        out.push(Output::Executor(command));
    }

    pub(super) fn handle_peer_down(&mut self, now: Now, node: NodeId) {
        self.peers.disconnect(node);
        self.notify_consensus(now, raft::Event::Unreachable { node });
    }

    /// Asks the DC to join this node's executor, if such a request is queued and the DC is known
    /// and connected.
    fn announce_executor(&mut self, out: &mut Vec<Output>) {
        let dc = self.dc().filter(|dc| self.peers.connected().contains(dc));
        if let Some(dc) = dc
            && self.executor.take_announcement()
        {
            self.send(dc, PeerMessage::ExecutorUp, out);
        }
    }

    pub(super) fn handle_peer_up(&mut self, now: Now, node: NodeId, out: &mut Vec<Output>) {
        self.peers.connect(node);
        self.notify_consensus(now, raft::Event::Reachable { node });
        self.notify_lockspaces(now, lockspaces::Event::PeerUp(node), out);
        self.notify_tickets(now, tickets::Event::LeasesWanted(node), out);
        self.send(node, PeerMessage::ping(), out);
        if self.peers.pings.take_unanswered(node) {
            self.respond_to_ping(node, out);
        }
        self.notify_remotes(now, remotes::Event::LinksWanted(node), out);
        self.notify_fencer(now, stonithd::core::Event::Connected { node });
        // A response may confirm one of these changes.
        self.send_decisions(node, out);
        self.resend_responses(node, out);
        match self.duty() {
            Duty::Dc | Duty::Coordinator => {
                self.notify_controller(now, controller::Event::SnapshotWanted { node });
                self.notify_controller(now, controller::Event::Reconnected { node });
            }
            Duty::Member => {
                let dc = self.dc();
                // Ask the DC to join this node's executor again, because messages may have been
                // lost while the connection was down. If the DC is unknown, this peer may be the
                // DC.
                if dc.is_none_or(|dc| dc == node) {
                    self.executor.announce();
                }
                if dc == Some(node) {
                    self.resend_requests(node, out);
                    self.announce_executor(out);
                    self.resend_reports(node, out);
                }
            }
        }
        self.send_attributes(node, out);
        self.exchange_events(node, out);
    }

    /// Resends the executor reports that the DC has not acknowledged.
    fn resend_reports(&mut self, dc: NodeId, out: &mut Vec<Output>) {
        if self.executor.unacknowledged().next().is_some() {
            self.executor.report_to(dc);
        }
        for report in self.executor.unacknowledged() {
            self.send(dc, PeerMessage::Report(report.clone()), out);
        }
    }

    pub(super) fn handle_executor_up(&mut self, now: Now, out: &mut Vec<Output>) {
        self.executor.set_connected(true);
        self.executor.restarted();
        self.peers.pings.executor_responded();
        out.push(Output::Executor(self.executor_policy()));
        out.push(Output::Executor(self.executor_quorum()));
        out.extend(self.executor.pending_give_way().map(Output::Executor));
        match self.duty() {
            Duty::Dc | Duty::Coordinator => {
                let node = self.settings.me;
                self.notify_controller(now, controller::Event::Reconnected { node });
            }
            Duty::Member => {
                self.executor.announce();
                self.announce_executor(out);
            }
        }
    }

    /// Returns the command that sets the executor's quorum state. An executor without quorum starts
    /// nothing unless `no-quorum-policy=ignore` is set.
    pub(super) fn executor_quorum(&self) -> ExecutorCommand {
        // A node that leaves by itself may still get commands from a DC that knows nothing of that.
        let ignores_quorum = self.policy.ignores_quorum && !self.leaving.is_alone();
        ExecutorCommand::Quorate { quorate: self.view.quorate || ignores_quorum }
    }

    /// Returns the command that configures the local executor. Without fencing, an executor that
    /// loses its node daemon for one token timeout must stop its resources, because nothing else
    /// would.
    pub(super) fn executor_policy(&self) -> ExecutorCommand {
        let unfenced = !self.policy.fencing;
        ExecutorCommand::Policy(ExecutorPolicy {
            stop_without_daemon_ms: unfenced.then_some(self.settings.token_ms),
            ..self.policy.executor_limits
        })
    }

    pub(super) fn handle_executor_report(
        &mut self,
        now: Now,
        report: ExecutorReport,
        out: &mut Vec<Output>,
    ) {
        self.peers.pings.executor_responded();
        if let ExecutorReport::Clock(time) = report {
            return self.note_executor_clock(now, Receiver::Own, time, out);
        }
        let log = (self.log.leadership().generation, self.log.leadership().term);
        if let ExecutorReport::Refused { authority, highest, .. } = &report
            && (authority.generation, authority.term) == log
            && (highest.generation, highest.term) > log
        {
            let is_only_dc = self.duty() == Duty::Dc && self.consensus.is_sole_voter();
            let has_leader = self.view.quorate && self.log.leadership().leader.is_some();
            let reset =
                if is_only_dc || (has_leader && self.executor.note_refusal(now.monotonic, log)) {
                    // This log has no other DC, so the higher term is that of a diverged log.
                    Some(self.executor.forget_authority())
                } else {
                    self.executor.drop_stale_authority(*highest)
                };
            out.extend(reset.map(Output::Executor));
        }
        if let ExecutorReport::History { authority, .. } = &report {
            self.executor.joined(*authority);
        }
        if let ExecutorReport::Result { report: number, record } = &report
            && self.executor.mark_alerted(*number)
            && AlertEvent::triggers_alert(record)
        {
            let (node, record) = (self.name_of(self.settings.me), Box::new(record.clone()));
            self.alert(now, &AlertEvent::Operation { node, record }, out);
        }
        if let ExecutorReport::Result { report: number, .. } = &report {
            self.executor.keep(*number, report.clone());
        }
        match (self.duty(), self.dc()) {
            (Duty::Dc | Duty::Coordinator, _) => {
                let node = self.settings.me;
                self.executor.report_to(node);
                self.notify_controller(now, controller::Event::Executor { node, report });
            }
            (Duty::Member, Some(dc)) if self.peers.connected().contains(&dc) => {
                self.executor.report_to(dc);
                self.send(dc, PeerMessage::Report(report), out);
            }
            // No DC is reachable, so drop the report. Operation results are resent later, but the
            // history is only sent in response to a join, so request a new join.
            (Duty::Member, _) => {
                if matches!(report, ExecutorReport::History { .. }) {
                    self.executor.announce();
                }
            }
        }
    }

    /// Detects a change of DC. Redirects pending requests and resends the reports that the old DC
    /// may not have recorded.
    pub(super) fn handle_dc_change(&mut self, now: Now, out: &mut Vec<Output>) {
        let dc = self.dc();
        if !self.mandate.note_dc(dc) {
            return;
        }
        self.redirect_pending_requests(now, out);
        if let Some(dc) = dc.filter(|dc| *dc != self.settings.me) {
            // A log may have stopped in the term of a candidacy, which no DC has.
            let term = match self.log_stopped() {
                Some(_) => self.executor.highest_term(),
                None => (self.log.leadership().generation, self.log.leadership().term),
            };
            self.executor.turn_to(dc, term);
            self.announce_executor(out);
            self.resend_reports(dc, out);
        }
    }
}
