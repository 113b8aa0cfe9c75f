//! Graceful shutdown of a node: stop its resources, record it as cleanly stopped in the replicated
//! log, then leave.
//!
//! A member sends a leave request to the DC, which stops the node's resources in a normal
//! transition. Once the node is recorded as cleanly stopped, the DC reports the departure to the
//! replicated log and permits the node to leave. If only the DC leaves, it first transfers
//! leadership to another voter.
//!
//! If the request has the `all` flag, the whole cluster shuts down. The DC lets all other nodes
//! leave together once every node has stopped its resources, keeps the voters unchanged and leaves
//! last. If a member never sends its request, the others leave one by one.
//!
//! If a resource cannot be stopped, the node waits for `shutdown-escalation` and then leaves
//! without being recorded as cleanly stopped. The other nodes treat it as lost and rely on its
//! watchdog to reset the host. [`Output::Leave`] distinguishes the two cases.
//!
//! A partition can have quorum but lack a majority of the log's voters, and thus have no DC. A node
//! there treats itself as a one-node partition without quorum, stops its resources and leaves. So
//! does a node that cannot reach its DC or coordinator.
//!
//! A leaving node is removed from the voters if the remaining nodes would otherwise lack a
//! majority.

use crmd::core::entry::RecordState;
use crmd::core::interface::Duty;
use crmd::core::{self as controller, Now};
use membership::raft::{self, Rejection};
use model::{ExecutorCommand, ExecutorPolicy, Incarnation, NodeId, Safeguard, View};
use status::problem::ProblemKind;
use status::text;

use super::interface::Output;
use super::message::{Action, Ask, LockspaceMessage, Outcome, PeerMessage, Requester};
use super::node_core::NodeCore;
use super::state::{KeptAttributes, LEADERLESS_MS, Pending};

/// The time that a leaving node waits for a DC when too many voters are missing.
const NO_DC_TIMEOUT_MS: u64 = 3_000;

/// The time that a leaving DC waits for a new member to become a voter, or for any voter to take
/// over.
const NEWCOMER_MS: u64 = 10_000;

impl NodeCore {
    /// Advances this node's shutdown by one step, if a step is due.
    pub(super) fn continue_leaving(&mut self, now: Now, out: &mut Vec<Output>) {
        if self.is_dc_unconfirmed() {
            return;
        }
        self.release_all_when_drained(now, out);
        let me = self.settings.me;
        let dc = self.dc().filter(|dc| !self.peers.pings.is_unreachable(*dc));
        let Some(waited_ms) = self.leaving.due(now.monotonic, dc) else { return };
        if waited_ms >= self.controller.shutdown_escalation_ms() {
            // The shutdown has timed out, but is still graceful if all local resources have
            // stopped. This node may only have been waiting for the other nodes.
            let in_order = self.is_recorded_clean(self.settings.me);
            if !in_order {
                let message = "this node leaves although some resources did not stop within \
                     shutdown-escalation; the other nodes treat it as lost";
                self.warn(now, ProblemKind::UncleanLeave, message, out);
            }
            return self.finish_leaving(in_order, out);
        }
        let all = self.leaving.step(now.monotonic, dc);
        match (self.duty(), dc) {
            (Duty::Dc, _) => {
                if self.leaving.take_return_of_leadership() {
                    return self.leaving.mark_sent(me);
                }
                if waited_ms < NEWCOMER_MS && self.successor().is_none() {
                    self.leaving.retry_successors();
                    if self.successor().is_some() {
                        // Wait for the next step, because the log may refuse the transfer at once.
                        return self.leaving.mark_sent(me);
                    }
                }
                if let Some(to) = self.successor().filter(|_| !all) {
                    self.leaving.hand_over(to);
                    let id = self.log.requests.open(Pending::HandOver);
                    self.notify_consensus(now, raft::Event::TransferLeadership { id, to });
                } else if all || waited_ms >= NEWCOMER_MS || !self.has_newcomer() {
                    self.leaving.mark_sent(me);
                    self.handle_leave_request(now, Requester::Controller, me, all, out);
                }
            }
            (Duty::Coordinator, _) => {
                self.leaving.mark_sent(me);
                self.handle_leave_request(now, Requester::Controller, me, all, out);
            }
            (Duty::Member, Some(dc)) => {
                self.leaving.mark_sent(dc);
                let what = Ask::Act(Action::Leave { all });
                let id = self.pending_requests.number();
                self.send(dc, PeerMessage::Ask { id, what }, out);
            }
            // Leave immediately if the cluster has never started, because it has no DC and runs no
            // resources.
            (Duty::Member, None)
                if matches!(
                    self.consensus.obstacle(),
                    Some(raft::CommitBlocker::NotCreated { .. })
                ) =>
            {
                self.finish_leaving(true, out);
            }
            (Duty::Member, None) => self.leave_without_a_log(now, out),
        }
    }

    /// Handles a shutdown without a DC. After a timeout, this node treats itself as a one-node
    /// partition without quorum, so that it can stop its own resources.
    fn leave_without_a_log(&mut self, now: Now, out: &mut Vec<Output>) {
        let missing = "too many voting nodes are missing";
        let unwell = "the replicated log has stopped on this node and has no leader";
        let found = match self.consensus.obstacle() {
            Some(raft::CommitBlocker::VotersMissing { .. } | raft::CommitBlocker::NotAdmitted) => {
                Some((NO_DC_TIMEOUT_MS, missing))
            }
            Some(raft::CommitBlocker::Stopped { .. }) if self.view.members.len() == 1 => {
                Some((NO_DC_TIMEOUT_MS, missing))
            }
            Some(raft::CommitBlocker::Stopped { .. })
                if self.log.stopped.leaderless_timed_out(now.monotonic) =>
            {
                Some((0, unwell))
            }
            Some(raft::CommitBlocker::Stopped { .. }) => Some((LEADERLESS_MS, unwell)),
            Some(raft::CommitBlocker::GivenUp { .. }) => {
                Some((NO_DC_TIMEOUT_MS, "the cluster has continued without this node"))
            }
            Some(raft::CommitBlocker::NoLeader) => Some((LEADERLESS_MS, "no DC is elected")),
            None if self.dc().is_some() => Some((NO_DC_TIMEOUT_MS, "the DC does not respond")),
            Some(raft::CommitBlocker::NotCreated { .. }) | None => None,
        };
        let Some((timeout_ms, reason)) = found else {
            return self.leaving.reset_no_dc_timer();
        };
        let is_over = self.leaving.ms_without_dc(now.monotonic) >= timeout_ms;
        if !is_over || !self.leaving.withdraw_from(&self.view) {
            return;
        }
        let message = text!(
            "a clean stop of this node cannot be recorded, because {reason}. It stops its \
             resources and leaves; the other nodes treat it as lost",
            reason
        );
        self.warn(now, ProblemKind::UncleanLeave, message, out);
        self.update_controller_config(now);
        let me = self.settings.me;
        let mut alone = View { quorate: false, ..self.view.clone() };
        alone.members.retain(|node, _| *node == me);
        self.install_view(now, alone, out);
    }

    /// Restores the real membership if this node had been treating itself as a one-node partition
    /// in order to leave without a DC.
    pub(super) fn restore_full_view(&mut self, now: Now, out: &mut Vec<Output>) {
        if let Some(whole) = self.leaving.take_saved_view() {
            self.install_view(now, whole, out);
            self.update_controller_config(now);
        }
    }

    /// Returns the successor of a leaving DC: the other voter with the lowest ID that is staying.
    /// Arbitrators come last.
    fn successor(&self) -> Option<NodeId> {
        let voters = self.consensus.voters();
        let others = self.others().into_iter();
        others
            .filter(|node| voters.contains(node) && self.leaving.may_succeed(*node))
            .min_by_key(|node| self.settings.arbitrators.contains(node))
    }

    /// Returns `true` if another member is staying in the cluster but is not a raft voter yet. Such
    /// a member could not continue alone.
    fn has_newcomer(&self) -> bool {
        let voters = self.consensus.voters();
        let mut others = self.others().into_iter();
        others.any(|node| !voters.contains(&node) && self.leaving.may_succeed(node))
    }

    /// Handles a node's leave request on the DC.
    pub(super) fn handle_leave_request(
        &mut self,
        now: Now,
        requester: Requester,
        node: NodeId,
        all: bool,
        out: &mut Vec<Output>,
    ) {
        if !self.view.members.contains_key(&node) {
            // The request would pass to the next daemon there. One that still runs repeats it.
            return self.respond(requester, Outcome::done(), out);
        }
        if self.leaving.is_released(node) {
            self.release(now, node, out);
        } else if !self.leaving.add_request(node, all) && self.leaving.take_deferred(node) {
            self.handle_node_drained(now, node, out);
        } else {
            // Notify the controller even of a repeated request, because a partition that considered
            // the node lost may have deleted its `shutdown` attribute.
            self.notify_controller(now, controller::Event::LeaveAsked { node });
        }
        self.respond(requester, Outcome::done(), out);
    }

    /// Continues a node's departure once its resources have stopped and the node is recorded as
    /// clean. Runs on the DC.
    pub(super) fn handle_node_drained(&mut self, now: Now, node: NodeId, out: &mut Vec<Output>) {
        if self.leaving.drain(node) {
            return; // for the others
        }
        let only_me = node == self.settings.me;
        // A former DC may have had the request. This one must try to hand over first.
        let must_hand_over = !self.leaving.has_request(node) || self.successor().is_some();
        if only_me && self.duty() == Duty::Dc && must_hand_over {
            self.leaving.deferred(node);
        } else if only_me || self.duty() == Duty::Coordinator {
            self.complete_departure(now, node, out);
        } else {
            let id = self.log.requests.open(Pending::Leave(node, self.incarnation_of(node)));
            self.notify_consensus(now, raft::Event::Leave { id, node });
        }
    }

    pub(super) fn incarnation_of(&self, node: NodeId) -> Option<Incarnation> {
        self.view.members.get(&node).map(|member| member.incarnation)
    }

    /// In a cluster-wide shutdown, lets all members leave once all of them have stopped their
    /// resources, unless a remote node still needs one of them. Runs on the DC.
    fn release_all_when_drained(&mut self, now: Now, out: &mut Vec<Output>) {
        if self.duty() == Duty::Member || self.leaving.has_released() {
            return;
        }
        for node in self.controller.last_routers() {
            if self.leaving.undrain(node) {
                self.notify_controller(now, controller::Event::PermissionReturned { node });
            }
        }
        if !self.leaving.all_drained(&self.view) {
            for node in self.leaving.take_drained(now.monotonic, self.settings.me) {
                self.handle_node_drained(now, node, out);
            }
            return;
        }
        for node in self.others() {
            self.complete_departure(now, node, out);
        }
        self.complete_departure(now, self.settings.me, out);
    }

    /// Permits a node to leave, after the replicated log has accepted its departure or if no log
    /// entry is needed. Runs on the DC.
    pub(super) fn complete_departure(&mut self, now: Now, node: NodeId, out: &mut Vec<Output>) {
        self.leaving.release(node);
        self.release(now, node, out);
    }

    fn release(&mut self, now: Now, node: NodeId, out: &mut Vec<Output>) {
        // The others act on the record, so only the record may let a node disarm its watchdog.
        let is_lost = self.duty() != Duty::Coordinator && !self.is_recorded_clean(node);
        match (node == self.settings.me, is_lost) {
            (true, false) => self.handle_release(now, out),
            (true, true) => self.leave_as_lost(now, out),
            (false, false) => self.send(node, PeerMessage::MayLeave, out),
            (false, true) => {
                self.send(node, PeerMessage::Lockspaces(LockspaceMessage::MayLeaveAsLost), out);
            }
        }
    }

    /// Leaves the cluster as a lost node, because resources or a lockspace may be active here.
    pub(super) fn leave_as_lost(&mut self, now: Now, out: &mut Vec<Output>) {
        if self.is_leaving() {
            let message = if self.has_lockspace() {
                "this node leaves while it has a lockspace, so the other nodes treat it as lost \
                 and fence it; 'dlm_tool ls' lists the lockspaces"
            } else {
                "this node leaves without a record of a clean stop, so the other nodes treat it \
                 as lost and fence it; 'pcs status' on one of them shows the reason"
            };
            self.warn(now, ProblemKind::UncleanLeave, message, out);
        }
        self.finish_leaving(false, out);
    }

    /// Leaves the cluster after the DC, or the node that stands in for it, has permitted this node
    /// to leave.
    ///
    /// A stand-in cannot write the replicated log, so it cannot record which resources stay active.
    /// The other nodes will then treat this node as lost and rely on its watchdog, so the watchdog
    /// must stay armed if any resource is still running.
    pub(super) fn handle_release(&mut self, now: Now, out: &mut Vec<Output>) {
        // The log may have accepted a join of which this node has not heard.
        let is_joining =
            !self.is_recorded_clean(self.settings.me) && self.lockspaces.has_reported_lockspace();
        if (self.has_lockspace() || is_joining) && Safeguard::LockHolderNeverClean.is_enabled() {
            return self.leave_as_lost(now, out);
        }
        let lacks_dc =
            !self.view.quorate || self.duty() == Duty::Coordinator || self.lost_voters().is_some();
        let is_unrecorded = lacks_dc
            && !self.is_recorded_clean(self.settings.me)
            && !self.controller.active_resources(now, self.settings.me).is_empty();
        if is_unrecorded && self.is_leaving() {
            let message = "this node leaves resources running, and cannot record its departure \
                           without a DC. The other nodes treat it as lost. If sbd is enabled, it \
                           keeps running and can still reset this host";
            self.warn(now, ProblemKind::UncleanLeave, message, out);
        }
        self.finish_leaving(!is_unrecorded, out);
    }

    pub(super) fn leave_refused(&mut self, now: Now, node: NodeId, reason: &Rejection) {
        tracing::debug!(%node, ?reason, "the replicated log has refused the departure of a node");
        if *reason == Rejection::Busy {
            // Defer the departure until the node repeats its leave request. Its resources stay
            // stopped meanwhile.
            return self.leaving.deferred(node);
        }
        // Discard the leave request. The node will repeat it, and whichever node is the DC then
        // starts over.
        self.leaving.refuse(node);
        self.notify_controller(now, controller::Event::LeaveWithdrawn { node });
    }

    /// Returns `true` if the replicated log records the current boot of a member as cleanly stopped.
    fn is_recorded_clean(&self, node: NodeId) -> bool {
        let record = self.store.records().get(&node);
        record.is_some_and(|record| {
            record.state == RecordState::Clean && self.view.has_boot(node, record.boot)
        })
    }

    /// Completes this node's shutdown. If `in_order` is `true`, the other nodes need not fence it.
    fn finish_leaving(&mut self, in_order: bool, out: &mut Vec<Output>) {
        let Some(tools) = self.leaving.finish() else { return };
        for id in tools {
            out.push(Output::Reply { id, outcome: Outcome::done() });
        }
        if in_order {
            // Only unmanaged resources still run here. The executor must not stop them, even if it
            // outlives this daemon by more than a token timeout.
            let policy =
                ExecutorPolicy { stop_without_daemon_ms: None, ..self.policy.executor_limits };
            out.push(Output::Executor(ExecutorCommand::Policy(policy)));
        }
        // A node that stays active in the log does not doubt the absent nodes at its next start. It
        // must not unfence itself then, because one of them may have cut it off.
        let me = self.settings.me;
        let kept = match self.is_recorded_clean(me) {
            true => String::new(),
            false => KeptAttributes::of_unfencing(&self.attributes, me),
        };
        out.push(Output::KeepAttributes(kept));
        out.push(Output::Leave { in_order });
    }

    /// Discards the leave requests of nodes that are no longer members, or all leave requests if
    /// this node no longer acts as the DC.
    pub(super) fn forget_leavers(&mut self) {
        let decides = self.duty() != Duty::Member;
        self.leaving.forget_absent(&self.view, decides, self.settings.me);
    }
}
