//! Detects a hung executor, and members whose heartbeats arrive but whose messages do not.
//!
//! Each node pings its executor and the other members. It restarts an unresponsive executor, and
//! reports in its own ping responses if the restart did not help. The DC then fences that node. The
//! DC also fences a member that it cannot reach, but only while it reaches a majority, because
//! otherwise the fault may be its own.
//!
//! A two-node cluster without a connection has no majority and no DC. A node that cannot even
//! connect to its own port is the faulty one, and stops its heartbeats so that the other node
//! fences it. If both nodes reach their own ports, the faulty one cannot be identified and neither
//! is fenced.
//!
//! A node with sbd tests its own port in a cluster of any size, because watchdog fencing of a
//! member requires a connection to deliver the request.
//!
//! A ping is a request that every released version responds to.

use crmd::core::interface::{Duty, Fault};
use crmd::core::{self as controller, Now};
use model::{ExitCode, Monotonic, NodeId, Safeguard};
use stonithd::core::WatchdogGuarantee;

use super::interface::Output;
use super::message::{Outcome, PING_ID, PeerMessage};
use super::node_core::NodeCore;
use super::state::{FAILURE_TIMEOUT_MS, Withdrawal};

impl NodeCore {
    /// Sends the pings that are due, and acts on missing responses.
    pub(super) fn check_liveness(&mut self, now: Now, out: &mut Vec<Output>) {
        if !self.pings.tick(now.monotonic) {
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
        if self.pings.take_executor_restart() {
            out.push(Output::RestartExecutor);
        }
        out.push(Output::PingExecutor);
        if self.pings.has_executor_failed() {
            self.report_fault(now, self.settings.me, Fault::Executor);
        }
        // Also report members whose executor has not joined the DC in time. Pings miss them if they
        // run an earlier version, which does not report a hung executor, or if the executor
        // responds to pings but refuses the DC's commands.
        let mut unjoined: Vec<NodeId> = self.controller.unknown_members().collect();
        // Remote nodes are not pinged.
        unjoined.extend(self.controller.silent_remotes());
        unjoined.sort_unstable();
        unjoined.dedup();
        for node in self.pings.overdue_joins(&unjoined) {
            if self.pings.may_judge() {
                self.report_fault(now, node, Fault::Executor);
            }
        }
    }

    fn has_lost_connection(&self) -> bool {
        let me = self.settings.me;
        let record = self.store.records().get(&me);
        let has_joined = record.is_some_and(|r| r.may_run() && self.view.has_boot(me, r.boot));
        self.pings.has_lost_connection(has_joined)
    }

    fn check_peers(&mut self, now: Now, out: &mut Vec<Output>) {
        for node in self.others() {
            if !self.pings.is_unreachable(node) {
                continue;
            }
            // Report the unreachable node only if this node reaches a majority, or if that node has
            // started nothing since it booted. In the second case the report cannot lead to a
            // fencing.
            if self.pings.may_judge() || self.controller.has_started_nothing(node) {
                self.report_fault(now, node, Fault::Connection);
            }
            if self.dc() == Some(node) {
                self.give_up_requests(now, node, out);
            }
        }
        let must_judge_itself =
            (self.is_pair() || self.fencer.is_guarded()) && self.is_replaceable();
        let is_cut_off = must_judge_itself
            && (self.pings.late_peers().next().is_some() || self.has_lost_connection());
        if is_cut_off || self.withdrawal == Withdrawal::Withdrawn {
            out.push(Output::TestOwnPort);
        }
        if let Withdrawal::Returning { until } = self.withdrawal
            && (now.monotonic >= until || !self.others().is_empty())
        {
            self.withdrawal = Withdrawal::None;
        }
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

    /// Returns `false` if the other nodes could not continue without this one. That is the case if
    /// it is the only voter, or holds the tie breaker of a two-node cluster with watchdog-only
    /// fencing.
    fn is_replaceable(&self) -> bool {
        let me = self.settings.me;
        let has_only_watchdog = |guard: &WatchdogGuarantee| {
            guard.node == me && guard.ends_after_ms != WatchdogGuarantee::NEVER
        };
        let breaks_tie = self.is_pair()
            && self.settings.nodelist.keys().next() == Some(&me)
            && self.fencer.guards().iter().any(has_only_watchdog);
        !self.consensus.is_sole_voter() && !breaks_tie
    }

    fn is_pair(&self) -> bool {
        self.settings.nodelist.len() == 2 && self.consensus.voters().len() == 2
    }

    /// Handles the result of a test connection to this node's own port. Suspends heartbeats if this
    /// node can reach neither its peers nor that port, and resumes them once the port is reachable.
    pub(super) fn own_port_tested(&mut self, now: Monotonic, is_open: bool, out: &mut Vec<Output>) {
        let is_withdrawn = self.withdrawal == Withdrawal::Withdrawn;
        let is_cut_off = self.has_lost_connection();
        if is_open && is_withdrawn {
            self.withdrawal = Withdrawal::Returning { until: now + FAILURE_TIMEOUT_MS };
            out.push(Output::SuspendHeartbeats(false));
        } else if !is_open && !is_withdrawn && is_cut_off && self.policy.fencing {
            self.withdrawal = Withdrawal::Withdrawn;
            out.push(Output::SuspendHeartbeats(true));
        }
    }

    /// Responds to the ping of another member.
    pub(super) fn respond_to_ping(&self, from: NodeId, out: &mut Vec<Output>) {
        let has_failed =
            self.pings.has_executor_failed() && Safeguard::ExecutorDeadline.is_enabled();
        let code = if has_failed { ExitCode::Unavailable } else { ExitCode::Ok };
        let xml = serde_json::to_string(&self.own_report()).unwrap_or_default();
        let outcome = Outcome { code, xml, ..Outcome::done() };
        self.send_response(from, PING_ID, outcome, out);
    }

    /// Handles another member's response to a ping.
    pub(super) fn handle_ping_response(&mut self, now: Now, from: NodeId, outcome: &Outcome) {
        self.pings.peer_responded(from);
        self.peer_reports.note(from, outcome);
        self.remote_links.links.values_mut().for_each(|link| link.note_witness(from));
        if outcome.code == ExitCode::Unavailable {
            self.report_fault(now, from, Fault::Executor);
        }
    }
}
