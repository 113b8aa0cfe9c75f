//! Members that send heartbeats but cannot run operations or report results.
//!
//! Such a member may still run resources. It is fenced after a deadline, unless nothing was started
//! in its current boot.

use model::journal::Reason;
use model::{ExecStatus, NodeId, OcfCode, OpRecord, Safeguard};

use super::controller::Controller;
use super::in_flight::{OperationKey, pending_record};
use super::interface::{Effect, Fault, Now};
use super::state::{MemberState, Urgency};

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
        self.record_watchdog(now, node, out);
        self.want_plan(now, Urgency::Now, Reason::Unresponsive(self.name(node)));
    }

    /// Returns `true` if the replicated log shows that a member runs no resources. Either the
    /// cluster has started none since the member booted, or it has stopped all of them again.
    pub fn has_started_nothing(&self, node: NodeId) -> bool {
        self.cluster().has_started_nothing(node)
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
            let reason = Reason::NoResult(self.name(key.node), key.resource.clone());
            return self.want_plan(now, Urgency::Soon, reason);
        };
        let record = OpRecord {
            call_id: self.cluster().next_call_id(key.node, &key.resource),
            rc: OcfCode::UnknownError.code(),
            status: ExecStatus::Timeout,
            exit_reason: format!("{} sent no result", self.name(key.node)),
            ..pending_record(now, operation)
        };
        self.operation_ended(now, key.node, &record, out);
    }
}
