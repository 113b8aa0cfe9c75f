//! Processes executor reports: records results, matches them to the plan and counts failures.

use model::journal::{JournalEvent, Reason};
use model::operation::UNPLANNED_TRANSITION_KEY;
use model::{
    AgentAction, Authority, ExecStatus, ExecutorCommand, ExecutorReport, NodeId, OcfCode, OpRecord,
    base_id,
};

use super::controller::Controller;
use super::failures::is_good_probe;
use super::history;
use super::in_flight::{InFlight, OperationKey};
use super::interface::{Duty, Effect, Now};
use super::migrations::ends;
use super::state::Urgency;

/// The maximum age of a stop that an executor ran on its own, outside any plan, for it to be added
/// to the journal.
const UNPLANNED_STOP_AGE_MAX_MS: u64 = 120_000;

/// The meaning of an operation result, determined by comparing it with the recorded history.
struct ResultClass {
    is_failure: bool,
    /// `true` if this exact failure has already been counted.
    is_counted: bool,
    /// `true` if a recurring operation has succeeded after a failure.
    is_recovery: bool,
    /// The urgency of the new plan if the result is a failure.
    urgency: Urgency,
}

impl Controller {
    /// Handles a report from a node's executor.
    pub(super) fn handle_executor_report(
        &mut self,
        now: Now,
        node: NodeId,
        report: ExecutorReport,
        out: &mut Vec<Effect>,
    ) {
        if !self.decides() {
            return; // not acknowledged, so that whoever decides next hears it
        }
        match report {
            ExecutorReport::History { authority, boot, executor, mut records } => {
                if (authority.generation, authority.term) == self.mandate.term() {
                    records.iter_mut().for_each(|one| self.complete_record(node, one));
                    let asked_at = authority.sequence;
                    self.handle_history(now, node, (boot, executor), records, asked_at, out);
                }
            }
            ExecutorReport::Result { report, mut record } => {
                let Some(member) = self.members.get_mut(node).filter(|m| m.has_joined()) else {
                    return; // it will be told again after the join
                };
                if member.record_report(report)
                    && !self.cleanup_requests.confirm(&record.transition_key)
                {
                    if record.status == ExecStatus::Cancelled && record.request.timeout_ms.is_none()
                    {
                        self.cancel_ended_monitors(now, node, &record, out);
                    }
                    self.complete_record(node, &mut record);
                    self.operation_ended(now, node, &record, out);
                }
                let through = report;
                out.push(Effect::Executor {
                    node,
                    command: ExecutorCommand::Acknowledge { through },
                });
            }
            ExecutorReport::Refused { authority, highest, transition_key } => {
                self.refused(now, node, authority, highest, &transition_key, out);
            }
            ExecutorReport::Clock(_) => {}
        }
    }

    /// Adds the details of the request to a record from an executor of an earlier version.
    fn complete_record(&self, node: NodeId, record: &mut OpRecord) {
        if record.request.timeout_ms.is_some() {
            return;
        }
        let sent = self.in_flight.get(&OperationKey::of_record(node, record));
        if let Some(sent) = sent.filter(|one| one.transition_key == record.transition_key) {
            record.request = sent.details.clone();
        } else if let Some(history) = self.cluster().resource_history(node, &record.resource) {
            let own = history
                .children()
                .filter(|one| one.get("transition-key") == Some(&record.transition_key));
            record.request.migration =
                own.filter_map(ends).map(|(source, target)| (source.into(), target.into())).next();
        }
    }

    /// Records an operation result and completes the action that was waiting for it.
    pub(super) fn operation_ended(
        &mut self,
        now: Now,
        node: NodeId,
        record: &OpRecord,
        out: &mut Vec<Effect>,
    ) {
        let key = OperationKey::of_record(node, record);
        if record.status == ExecStatus::Cancelled && record.interval_ms == 0 {
            return self.withdrawn(now, &key, record, out);
        }
        let under_way = self.take_under_way(key.clone(), record);
        let is_cancelled = record.status == ExecStatus::Cancelled;
        if under_way.is_none() && !is_cancelled && self.is_recorded(node, record) {
            return; // told again
        }
        let was_deleted = self
            .cluster()
            .resource_history(node, &record.resource)
            .is_none_or(|all| all.children().all(history::is_pending));
        if was_deleted
            && under_way.is_none()
            && record.interval_ms > 0
            && !is_cancelled
            && !record.is_unexpected()
        {
            return; // the deletion of the history has ended this monitor since
        }
        if key.is(&AgentAction::Stop) && under_way.as_ref().is_some_and(|one| one.action.is_some())
        {
            self.note_stop_on_target(node, &record.resource);
        }
        if (key.is_probe() || key.is(&AgentAction::Stop))
            && let Some(sequence) = under_way.as_ref().and_then(|one| one.sequence)
        {
            self.migrations.verify(node, &record.resource, sequence);
        }
        let is_recurring = |entry: &cib::Element| entry.get("interval").is_some_and(|ms| ms != "0");
        let ends_monitor = key.is(&AgentAction::Start)
            && self.remotes.id(record.resource.as_str()).is_some()
            && self
                .cluster()
                .resource_history(node, &record.resource)
                .is_some_and(|all| all.children().any(is_recurring));
        if record.name().cancels_recurring() {
            self.end_recurring(node, &record.resource);
        }
        // Classify the result before recording it, while the status section still has the previous
        // state.
        let result = self.classify_result(now, node, record);
        let action = under_way.as_ref().and_then(|one| one.action);
        self.record(now, node, record, &result, self.transitions.plan_of(action), out);
        if record.action == AgentAction::Notify {
            // A failed notification blocks nothing, and needs no plan.
            self.transitions.finish(action, true);
            return;
        }
        let is_expected = self.transitions.finish(action, !result.is_failure);
        self.plan_after(now, &key, record, &result, under_way.is_some(), is_expected);
        // While a connection's former router is unclean, a plan may start it again. That start ends
        // the monitor, which the plan takes for running.
        if ends_monitor && !self.transitions.will_act_on(base_id(record.resource.as_str())) {
            self.want_plan(now, Urgency::Soon, Reason::NoMonitor(record.resource.clone()));
        }
    }

    /// Removes and returns the operation in flight that `record` is the result of. If `record`
    /// reports that a recurring operation was cancelled, the request to cancel it is returned.
    fn take_under_way(&mut self, mut key: OperationKey, record: &OpRecord) -> Option<InFlight> {
        let is_meant = |o: &InFlight| o.transition_key == record.transition_key;
        let own = self.in_flight.get(&key).is_some_and(is_meant);
        let own = own.then(|| self.in_flight.remove(&key)).flatten();
        if record.status != ExecStatus::Cancelled {
            return own;
        }
        // Fail any action that is still waiting for the first run of the cancelled operation.
        let first_run = self.in_flight.remove(&key).and_then(|o| o.action);
        self.fail_action(first_run);
        key.is_cancellation = true;
        self.in_flight.remove(&key).or(own)
    }

    /// Classifies a result by comparing it with the status section.
    fn classify_result(&self, now: Now, node: NodeId, record: &OpRecord) -> ResultClass {
        let is_failure = record.is_unexpected();
        ResultClass {
            is_failure,
            is_counted: is_failure && self.was_counted(node, record),
            is_recovery: record.interval_ms > 0 && !is_failure && self.had_failed(node, record),
            urgency: if self.failed_just_before(now, node, record) {
                Urgency::Later
            } else {
                Urgency::Soon
            },
        }
    }

    /// Writes a result to the status section and the journal. If the result is a failure, also
    /// updates the fail count.
    fn record(
        &mut self,
        now: Now,
        node: NodeId,
        record: &OpRecord,
        result: &ResultClass,
        plan: Option<u64>,
        out: &mut Vec<Effect>,
    ) {
        self.emit_operation(node, record.clone(), out);
        if record.status != ExecStatus::Cancelled {
            self.journal_operation(now, node, record, !result.is_failure, plan, out);
        }
        if result.is_failure && !result.is_counted {
            self.count_failure(now, node, record, out);
        }
    }

    /// Requests a new plan if the result requires one.
    fn plan_after(
        &mut self,
        now: Now,
        key: &OperationKey,
        record: &OpRecord,
        result: &ResultClass,
        was_tracked: bool,
        is_expected: bool,
    ) {
        let (action, resource) = (record.action.clone(), record.resource.clone());
        let node = self.name(key.node);
        if result.is_failure {
            // Request a new plan, unless this failure was counted before and no action was waiting
            // for it. The scheduler already knows about such a failure.
            if !result.is_counted || is_expected {
                let reason = if history::is_probe(record) {
                    Reason::Probed(resource, node, OcfCode::from_code(record.rc))
                } else {
                    Reason::Failed(action, resource, node)
                };
                if result.urgency == Urgency::Later {
                    self.transitions.abort_related(base_id(record.resource.as_str()));
                }
                self.want_plan(now, result.urgency, reason);
            }
            return;
        }
        if result.is_recovery {
            self.want_plan(now, Urgency::Soon, Reason::Recovered(action, resource, node));
            return;
        }
        // A demotion replaces the entry that shows the scheduler that a failure was recovered.
        let revives_failure = record.action == AgentAction::Demote
            && self
                .cluster()
                .last_failure(key.node, &record.resource)
                .is_some_and(|one| !is_good_probe(one));
        if was_tracked && (!is_expected || revives_failure) {
            self.transitions.note_stray_result(base_id(record.resource.as_str()));
        } else if !was_tracked && matches!(record.action, AgentAction::Stop | AgentAction::Demote) {
            // Replan, because no plan requested this. The executor has acted on its own, for
            // example because a ticket has expired.
            self.want_plan(now, Urgency::Soon, Reason::Unplanned(action, resource, node));
        }
    }

    /// Adds to the journal the stops that an executor has recently run on its own, for example
    /// after a split brain. Such stops arrive in the executor's response to a join request, not as
    /// operation results.
    pub(super) fn journal_unplanned_stops(
        &mut self,
        now: Now,
        node: NodeId,
        records: &[OpRecord],
        out: &mut Vec<Effect>,
    ) {
        for record in records {
            if record.transition_key == UNPLANNED_TRANSITION_KEY
                && record.status != ExecStatus::Pending
                && record.last_rc_change + UNPLANNED_STOP_AGE_MAX_MS > now.wall
                && !self.is_recorded(node, record)
            {
                self.journal_operation(now, node, record, !record.is_unexpected(), None, out);
            }
        }
    }

    fn journal_operation(
        &mut self,
        now: Now,
        node: NodeId,
        record: &OpRecord,
        expected: bool,
        plan: Option<u64>,
        out: &mut Vec<Effect>,
    ) {
        let what = JournalEvent::Operation {
            resource: record.resource.clone(),
            node: self.name(node),
            action: record.action.name().to_owned(),
            interval_ms: record.interval_ms,
            rc: record.rc,
            target_rc: record.target_rc(),
            status: record.status,
            exit_reason: record.exit_reason.clone(),
            output: if expected { Vec::new() } else { record.output.clone() },
            expected,
            exec_time_ms: record.exec_time_ms,
            plan,
        };
        Self::journal(now, what, out);
    }

    /// Returns `true` if this exact result is already in the status section.
    fn is_recorded(&self, node: NodeId, record: &OpRecord) -> bool {
        let ids = history::entry_ids(record);
        let Some(history) = self.cluster().resource_history(node, &record.resource) else {
            return false;
        };
        history.children().any(|entry| {
            entry.id().is_some_and(|id| ids.iter().any(|own| own == id))
                && entry.get("transition-magic") == Some(&record.transition_magic())
                && entry.get("call-id") == Some(&record.call_id.to_string())
                && entry.get("last-rc-change") == Some(&record.last_rc_change.secs().to_string())
        })
    }

    fn refused(
        &mut self,
        now: Now,
        node: NodeId,
        authority: Authority,
        highest: Authority,
        transition_key: &str,
        out: &mut Vec<Effect>,
    ) {
        let ours = self.mandate.term();
        if (highest.generation, highest.term) > ours && self.duty() == Duty::Coordinator {
            // This node leads a partition without quorum, and the executor has seen a higher Raft
            // term. Take over again with that term. This is safe, because without quorum the
            // executor accepts only commands that deactivate resources.
            self.take_over(now, Duty::Coordinator, highest.generation, highest.term, out);
            return;
        }
        if (highest.generation, highest.term) > ours {
            // The executor has seen a higher Raft term, so stop sending commands to its node, but
            // do not step down. Either a newer DC exists and the replicated log will report it, or
            // the executor is wrong.
            self.shut_out(now, node, out);
            return;
        }
        if (authority.generation, authority.term) != ours {
            return; // an older command of this node's, from before
        }
        // Check whether the executor refused the command because it has already seen a higher
        // sequence number. Otherwise it lacks quorum or a ticket, or has stopped the resource.
        let used_up = (highest.generation, highest.term) == ours && highest > authority;
        self.mandate.advance_past(highest.sequence);
        let key = self
            .in_flight
            .iter()
            .find(|(key, o)| key.node == node && o.transition_key == transition_key)
            .map(|(key, _)| key.clone());
        match key {
            Some(key) if used_up => self.send_again(now, &key, out),
            Some(key) => {
                self.forget_refused(now, &key, out);
                self.hold(now, node);
            }
            None => self.reconnected(now, node, out),
        }
    }
}
