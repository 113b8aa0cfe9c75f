//! Members that send heartbeats but cannot run operations or report results.
//!
//! Such a member may still run resources. It is fenced after a deadline, unless nothing was started
//! in its current boot.

use model::{ExecStatus, NodeId, OcfCode, OpRecord, Safeguard};

use super::controller::Controller;
use super::entry::RecordState;
use super::in_flight::{OperationKey, pending_record};
use super::interface::{Duty, Effect, Fault, Now};
use super::state::{MemberState, Urgency};

/// The way in which an unresponsive member is presented to the scheduler.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Treatment {
    /// The member's resources are left alone, and no new ones are placed on it.
    Wait,
    /// The member must be fenced.
    Fence,
    /// The member is treated as stopped. It therefore delays no actions, and the cluster does not
    /// fence it again every time it boots.
    Ignore,
}

impl Controller {
    /// Marks a member as having been unresponsive for too long, and requests a new plan. The mark
    /// is cleared when the member's executor responds to a join request.
    pub(super) fn unresponsive(
        &mut self,
        now: Now,
        node: NodeId,
        fault: Fault,
        out: &mut Vec<Effect>,
    ) {
        if !self.decides() || !self.members.get_mut(node).is_some_and(|m| m.set_fault(fault)) {
            return;
        }
        self.give_up_on(now, node, out);
        self.want_plan(now, Urgency::Now, format!("{} does not respond", self.name(node)));
    }

    pub(super) fn treatment(&self, node: NodeId, member: &MemberState) -> Treatment {
        if self.is_arbitrator(node) {
            return Treatment::Ignore;
        }
        // If quorum is ignored, nothing starts before a member that may have served has reported.
        let blocks_starts = self.ignores_missing_quorum()
            && self.doubts.unproven().contains(&node)
            && !member.has_joined();
        if !(self.duty() == Duty::Dc || blocks_starts) || !self.config.options().fencing {
            return Treatment::Wait;
        }
        let was_fenced = self.records.get(node).is_some_and(|r| r.state == RecordState::Fenced);
        match (self.has_started_nothing(node), member.fault()) {
            (true, Some(_)) => Treatment::Ignore,
            (true, None) if was_fenced => Treatment::Ignore,
            (false, Some(_)) => Treatment::Fence,
            (_, None) => Treatment::Wait,
        }
    }

    /// Returns `true` if the replicated log shows that a member runs no resources. Either the
    /// cluster has started none since the member booted, or it has stopped all of them again.
    pub fn has_started_nothing(&self, node: NodeId) -> bool {
        let Some(record) = self.records.get(node) else { return false };
        let has_rebooted = !self.nodes.view().has_boot(node, record.boot);
        let has_stopped_all = record.state == RecordState::Clean && record.left_running.is_empty();
        // The node runs nothing if it has rebooted, or if it stopped everything. The latter is not
        // trusted with `no-quorum-policy=ignore`, where resources start without an entry in the
        // replicated log. A node that does so fences the others first, and they doubt its record
        // when they boot. The node itself has no such doubt, so it never trusts its own reboot. The
        // others do, because a persistent fault would otherwise get it fenced after every boot.
        // A remote node starts resources for any such partition, so its reboot proves nothing.
        let is_empty = match self.config.options().ignores_quorum() {
            true => has_rebooted && node != self.identity.me && !self.remotes.contains(node),
            false => has_rebooted || has_stopped_all,
        };
        is_empty && self.records.proposed(node).is_none() && !self.doubts.unproven().contains(&node)
    }

    /// Handles an operation whose result is overdue.
    ///
    /// If the member is responsive, the result is requested again, because its executor enforces
    /// the timeout and the operation may have been queued. Otherwise, the operation counts as
    /// failed.
    pub(super) fn operation_overdue(
        &mut self,
        now: Now,
        key: &OperationKey,
        out: &mut Vec<Effect>,
    ) {
        let is_silent = self.members.get(key.node).is_some_and(MemberState::is_silent);
        if !is_silent || !Safeguard::ConnectionDeadline.is_enabled() {
            return self.reconnected(now, key.node, out);
        }
        let operation = self.in_flight.get(key).and_then(|sent| sent.operation.as_deref());
        // Drop a probe or a recurring operation instead of recording a timeout. A failed probe
        // would count as a second active copy of a resource that runs elsewhere.
        let Some(operation) = operation.filter(|_| key.runs_once() && !key.is_probe()) else {
            self.drop_operation(key);
            let reason = format!("{} sent no result for {}", self.name(key.node), key.resource);
            return self.want_plan(now, Urgency::Soon, reason);
        };
        let record = OpRecord {
            call_id: self.next_call_id(key.node, &key.resource),
            rc: OcfCode::UnknownError.code(),
            status: ExecStatus::Timeout,
            exit_reason: format!("{} sent no result", self.name(key.node)),
            ..pending_record(now, operation)
        };
        self.operation_ended(now, key.node, &record, out);
    }
}
