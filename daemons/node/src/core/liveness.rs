//! Detects a hung executor, and members whose heartbeats arrive but whose messages do not.
//!
//! Each node pings its executor and the other members. It restarts an unresponsive executor, and
//! reports in its own ping responses if the restart did not help. The DC then fences that node. The
//! DC also fences a member that it cannot reach, but only while it reaches a majority, because
//! otherwise the fault may be its own.
//!
//! If the broken connections leave no DC, one side gives way; see [`super::stalemate`].
//!
//! A ping is a request that every released version responds to.

use std::collections::BTreeMap;

use crmd::core::interface::{Duty, Fault};
use crmd::core::{self as controller, Now};
use model::{ExitCode, NodeId, Safeguard};

use super::interface::Output;
use super::message::{Outcome, PING_ID, PeerMessage};
use super::node_core::NodeCore;
use super::peer_reports::PeerReport;
use super::store::FEATURE_LEVEL;
use super::{remotes, tickets};

impl NodeCore {
    /// Sends the pings that are due, and acts on missing responses.
    pub(super) fn check_liveness(&mut self, now: Now, out: &mut Vec<Output>) {
        if !self.peers.pings.tick(now.monotonic) {
            return;
        }
        if Safeguard::ExecutorDeadline.is_enabled() {
            self.check_executor(now, out);
        }
        if Safeguard::ConnectionDeadline.is_enabled() {
            self.check_peers(now, out);
        }
        for node in self.others() {
            self.send(node, PeerMessage::ping(), out);
        }
    }

    fn check_executor(&mut self, now: Now, out: &mut Vec<Output>) {
        if self.peers.pings.take_executor_restart() {
            out.push(Output::RestartExecutor);
        }
        out.push(Output::PingExecutor);
        if self.peers.pings.has_executor_failed() {
            self.report_fault(now, self.settings.me, Fault::Executor);
        }
        // Also report members whose executor has not joined the DC in time. Pings miss them if they
        // run an earlier version, which does not report a hung executor, or if the executor
        // responds to pings but refuses the DC's commands.
        // Remote nodes are not pinged, and their `remote-token` may allow a longer silence.
        let unjoined = self.controller.unknown_members().chain(self.controller.silent_remotes());
        let excess_ms = |node: NodeId| {
            self.controller.remote_name(node).map_or(0, |name| self.timing_of(name).excess_ms())
        };
        let unjoined: BTreeMap<_, _> = unjoined.map(|node| (node, excess_ms(node))).collect();
        for node in self.peers.pings.overdue_joins(&unjoined) {
            if self.may_report() {
                self.report_fault(now, node, Fault::Executor);
            }
        }
    }

    fn check_peers(&mut self, now: Now, out: &mut Vec<Output>) {
        for node in self.others() {
            if !self.peers.pings.is_unreachable(node) {
                continue;
            }
            // Report the unreachable node only if this node reaches a majority, or if that node has
            // started nothing since it booted. In the second case the report cannot lead to a
            // fencing.
            // A member that may have continued alone is fenced as if it were absent. A partition
            // without quorum doubts all its members, so there this applies only if it has two,
            // and nothing shows that the fault is this node's.
            let is_only_judge = self.view.members.len() == 2 && !self.peers.pings.is_port_closed();
            let is_doubted = (!self.starts_without_log() || is_only_judge)
                && self.store.records().get(&node).is_some_and(|one| self.is_doubted(one));
            if self.may_report() || self.controller.has_started_nothing(node) || is_doubted {
                self.report_fault(now, node, Fault::Connection);
            }
            if self.peers.pings.may_judge() || self.view.members.len() == 2 {
                self.notify_fencer(now, stonithd::core::Event::Unreachable { node });
            } else {
                self.notify_fencer(now, stonithd::core::Event::Unheard { node });
            }
            if self.dc() == Some(node) {
                self.give_up_requests(now, node, out);
            }
        }
        self.check_stalemate(now.monotonic, out);
        self.fence_mute_peer(now);
        self.fence_for_licence(now);
    }

    /// Returns `true` if this node may blame a member. Without fencing that only ends a wait.
    fn may_report(&self) -> bool {
        self.peers.pings.may_judge() || !self.policy.fencing
    }

    fn report_fault(&mut self, now: Now, node: NodeId, fault: Fault) {
        if self.duty() != Duty::Member && !self.is_dc_unconfirmed() {
            self.notify_controller(now, controller::Event::Unresponsive { node, fault });
        }
    }

    /// Fails the pending tool requests to an unreachable DC.
    fn give_up_requests(&mut self, now: Now, dc: NodeId, out: &mut Vec<Output>) {
        let text = format!(
            "the DC {} does not respond; check whether the change was made, then try again",
            self.name_of(dc)
        );
        for id in self.pending_requests.dc_changed(now.monotonic) {
            let outcome = Outcome::refused(ExitCode::Indeterminate, text.clone());
            out.push(Output::Reply { id, outcome });
        }
    }

    /// Returns the facts that this node sends with its responses to pings.
    pub(super) fn own_report(&self) -> PeerReport {
        let has_log = self.log_stopped().is_none();
        PeerReport {
            level: FEATURE_LEVEL,
            is_leaderless: self.duty() != Duty::Dc
                && !(has_log && self.log.leadership().leader.is_some()),
            has_log,
            has_unlogged_loss: self.tickets.has_unlogged_loss(),
            guarded: self.guarded_nodes(),
            candidacy: self.mandate.candidacy(),
            is_giving_way: self.executor.is_giving_way(),
            may_serve: self.may_serve_without_log(self.settings.me),
            is_held: self.serving_node().is_some(),
            first_silent: self.peers.pings.silent_peers().next(),
            clock: Some(self.tickets.stamp(self.settings.incarnation)),
            knows_visits: true,
            has_fencing: self.consensus.has_copy().then_some(self.policy.fencing),
        }
    }

    /// Responds to the ping of another member.
    pub(super) fn respond_to_ping(&mut self, from: NodeId, out: &mut Vec<Output>) {
        if !self.peers.connected().contains(&from) {
            // Each direction has its own connection, so the response may be dropped.
            self.peers.pings.note_unanswered(from);
        }
        let has_failed =
            self.peers.pings.has_executor_failed() && Safeguard::ExecutorDeadline.is_enabled();
        let code = if has_failed { ExitCode::Unavailable } else { ExitCode::Ok };
        let xml = serde_json::to_string(&self.own_report()).unwrap_or_default();
        let outcome = Outcome { code, xml, ..Outcome::done() };
        self.send_response(from, PING_ID, outcome, out);
    }

    /// Handles another member's response to a ping.
    pub(super) fn handle_ping_response(
        &mut self,
        now: Now,
        from: NodeId,
        outcome: &Outcome,
        out: &mut Vec<Output>,
    ) {
        self.peers.pings.peer_responded(from);
        self.cancel_needless_withdrawal(out);
        self.peers.reports.note(from, outcome);
        if let Some(has_fencing) = self.peers.reports.get(from).and_then(|one| one.has_fencing) {
            self.sightings.note_fencing_option(has_fencing);
        }
        self.notify_tickets(now, tickets::Event::PeerResponded(from), out);
        self.notify_remotes(now, remotes::Event::PeerResponded(from), out);
        if outcome.code == ExitCode::Unavailable {
            self.report_fault(now, from, Fault::Executor);
        }
    }
}
