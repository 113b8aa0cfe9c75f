//! Sends operations to the executors, withdraws them, and compares them with the executors' reports.

use cib::Element;
use model::journal::Reason;
use model::operation::UNPLANNED_TRANSITION_KEY;
use model::{
    AgentAction, AgentSpec, ExecStatus, ExecutorCommand, Interval, Monotonic, NodeId, OpRecord,
    Operation, OperationName, ResourceId, WallTime, base_id,
};

use super::controller::Controller;
use super::graph::{ActionRef, GraphAction};
use super::history;
use super::in_flight::{InFlight, OperationKey, Withdrawal, pending_record};
use super::interface::{Effect, Now};
use super::remotes;
use super::remotes::Remote;
use super::state::{MemberState, Urgency};
use super::status::StatusChange;
use super::transitions::Terms;

/// The timeout of a stop that is in no plan. A connection's agent advertises the same.
const UNPLANNED_STOP_TIMEOUT_MS: u64 = 60_000;

impl Controller {
    /// Tracks the operation of an action, and sends it unless it `is_held`.
    pub(super) fn request(
        &mut self,
        now: Now,
        terms: &Terms,
        action: &GraphAction,
        key: OperationKey,
        is_held: bool,
        out: &mut Vec<Effect>,
    ) {
        let Some(resource) = &action.resource else { return };
        let (uuid, target) = (&self.identity.uuid, action.target_rc());
        let transition_key = format!("{}:{}:{target}:{uuid}", action.id.0, terms.number);
        let mut under_way = InFlight {
            action: Some(terms.refer_to(action)),
            ..InFlight::new(transition_key.clone(), now.monotonic, terms.relations.clone())
        };
        if key.is_cancellation {
            return self.request_cancellation(now, key, under_way, out);
        }
        let delay_ms = action.meta("start_delay").and_then(|ms| ms.parse().ok()).unwrap_or(0);
        if key.is(&AgentAction::Start) {
            self.notify_remotes(now, remotes::Event::Starting(&key.resource), out);
        }
        let mut parameters = action.attributes.clone();
        parameters
            .entry("crm_feature_set".to_owned())
            .or_insert_with(|| history::FEATURE_SET.to_owned());
        if key.is(&AgentAction::Stop)
            && let Some(target) = self.abandon_migration(key.node, &key.resource)
        {
            parameters
                .insert("CRM_meta_migrate_source".to_owned(), self.name(key.node).to_string());
            parameters.insert("CRM_meta_migrate_target".to_owned(), self.name(target).to_string());
        }
        let operation = Operation {
            resource: key.resource.clone(),
            agent: self.former_agent(&key).unwrap_or_else(|| AgentSpec {
                class: resource.class.clone(),
                provider: resource.provider.clone(),
                kind: resource.kind.clone(),
            }),
            action: key.operation.action.clone(),
            interval_ms: key.operation.interval_ms,
            timeout_ms: timeout_ms(action, &key),
            start_delay_ms: self.in_flight.take_delay(now.monotonic, &key, delay_ms),
            parameters,
            transition_key,
            node: self.name(key.node).as_str().to_owned(),
        };
        under_way.details = operation.details();
        under_way.operation = Some(Box::new(operation));
        // A monitor is not withdrawn, because its cancellation would kill a run that has begun.
        if key.runs_once() {
            under_way.withdrawal = terms.withdrawal(action);
        }
        if !is_held {
            self.send(now, key.node, &mut under_way, out);
        }
        self.in_flight.insert(key, under_way);
    }

    /// Stops an active resource whose agent needs no parameters for that. Its result causes a plan.
    pub(super) fn stop_without_plan(
        &mut self,
        now: Now,
        node: NodeId,
        resource: &ResourceId,
        out: &mut Vec<Effect>,
    ) {
        let key = OperationKey {
            node,
            resource: resource.clone(),
            operation: OperationName::new(AgentAction::Stop, 0),
            is_cancellation: false,
        };
        let Some(agent) = self.former_agent(&key) else { return };
        let transition_key =
            format!("0:{}:0:{}", self.planning.last_transition(), self.identity.uuid);
        let parameters = [
            ("crm_feature_set".to_owned(), history::FEATURE_SET.to_owned()),
            ("CRM_meta_timeout".to_owned(), UNPLANNED_STOP_TIMEOUT_MS.to_string()),
        ];
        let operation = Operation {
            resource: resource.clone(),
            agent,
            action: AgentAction::Stop,
            interval_ms: 0,
            timeout_ms: UNPLANNED_STOP_TIMEOUT_MS,
            start_delay_ms: 0,
            parameters: parameters.into_iter().collect(),
            transition_key: transition_key.clone(),
            node: self.name(node).as_str().to_owned(),
        };
        let mut under_way =
            InFlight::new(transition_key, now.monotonic, self.config.relations().clone());
        under_way.details = operation.details();
        under_way.operation = Some(Box::new(operation));
        self.send(now, node, &mut under_way, out);
        self.in_flight.insert(key, under_way);
    }

    /// Returns the agent that has started a resource, if the operation is a part of ending it. The
    /// configuration may name another agent by now.
    fn former_agent(&self, key: &OperationKey) -> Option<AgentSpec> {
        let ends = matches!(
            key.operation.action,
            AgentAction::Stop | AgentAction::Demote | AgentAction::Notify
        );
        let history = self.cluster().resource_history(key.node, &key.resource).filter(|_| ends)?;
        let get = |name| history.get(name).map(str::to_owned);
        Some(AgentSpec { class: get("class")?, provider: get("provider"), kind: get("type")? })
    }

    fn request_cancellation(
        &mut self,
        now: Now,
        key: OperationKey,
        mut under_way: InFlight,
        out: &mut Vec<Effect>,
    ) {
        under_way.sequence = Some(self.mandate.next_sequence());
        under_way.deadline = Some(now.monotonic + self.result_delay_ms(key.node));
        self.cancel(&key, under_way.transition_key.clone(), out);
        self.in_flight.insert(key, under_way);
    }

    /// Cancels the recurring operations that a withdrawn operation has ended. An executor of an
    /// earlier version would keep them in its history, so that no plan would start them again.
    pub(super) fn cancel_ended_monitors(
        &mut self,
        now: Now,
        node: NodeId,
        withdrawn: &OpRecord,
        out: &mut Vec<Effect>,
    ) {
        let entries = self
            .cluster()
            .resource_history(node, &withdrawn.resource)
            .into_iter()
            .flat_map(Element::children);
        let ended: Vec<_> = entries
            .filter(|entry| history::is_ended_by(entry, withdrawn))
            .filter_map(history::recurring_name)
            .collect();
        for operation in ended {
            let key = OperationKey {
                node,
                resource: withdrawn.resource.clone(),
                operation,
                is_cancellation: true,
            };
            let under_way = InFlight::new(
                withdrawn.transition_key.clone(),
                now.monotonic,
                self.config.relations().clone(),
            );
            self.request_cancellation(now, key, under_way, out);
        }
    }

    /// Restores the pending entries of a resource whose history on a node was deleted.
    pub(super) fn restore_pending(
        &mut self,
        now: Now,
        node: NodeId,
        resource: &ResourceId,
        out: &mut Vec<Effect>,
    ) {
        let sent = self.in_flight.of(node, resource).filter(|(_, one)| !one.is_held());
        for under_way in sent.map(|(_, one)| one.clone()).collect::<Vec<_>>() {
            let wall =
                WallTime(now.wall.0.saturating_sub_unsigned(now.monotonic.since(under_way.since)));
            self.record_as_pending(Now { wall, ..now }, node, &under_way, out);
        }
    }

    /// Sends an operation to a node's executor, and records it as pending in the status section if
    /// necessary.
    fn send(&mut self, now: Now, node: NodeId, under_way: &mut InFlight, out: &mut Vec<Effect>) {
        let Some(operation) = under_way.operation.as_deref().cloned() else { return };
        let allowed_ms =
            operation.timeout_ms + operation.start_delay_ms + self.result_delay_ms(node);
        if operation.start_delay_ms > 0 {
            under_way.begins_at = now.monotonic + operation.start_delay_ms;
        }
        under_way.deadline = Some(now.monotonic + allowed_ms);
        under_way.sequence = Some(self.mandate.next_sequence());
        if operation.name().cancels_recurring() {
            self.end_recurring(node, &operation.resource);
        }
        self.record_as_pending(now, node, under_way, out);
        self.command(node, out, |authority| ExecutorCommand::Execute { authority, operation });
    }

    fn record_as_pending(
        &mut self,
        now: Now,
        node: NodeId,
        under_way: &InFlight,
        out: &mut Vec<Effect>,
    ) {
        let Some(operation) = &under_way.operation else { return };
        if history::pending_matters(&operation.action) {
            self.emit_operation(node, pending_record(now, operation), out);
        }
    }

    /// Writes the record of an operation to the status section.
    pub(super) fn emit_operation(&mut self, node: NodeId, record: OpRecord, out: &mut Vec<Effect>) {
        let migration = record.request.migration.clone();
        self.emit(StatusChange::Operation { node, record, migration }, out);
    }

    fn cancel(&mut self, key: &OperationKey, transition_key: String, out: &mut Vec<Effect>) {
        let OperationKey { node, resource, operation, .. } = key.clone();
        self.command(node, out, |authority| ExecutorCommand::Cancel {
            authority,
            resource,
            operation,
            transition_key,
        });
    }

    /// After an abort, tells the executors not to begin the operations in their queues. An
    /// operation that has begun runs to its end.
    pub(super) fn withdraw_aborted(&mut self, out: &mut Vec<Effect>) {
        if !self.transitions.take_abort() {
            return;
        }
        let is_due = |withdrawal| match withdrawal {
            Withdrawal::Possible => true,
            Withdrawal::ForMaintenance => self.config.options().maintenance,
            Withdrawal::Requested | Withdrawal::Excluded => false,
        };
        let sent =
            self.in_flight.iter().filter(|(_, one)| is_due(one.withdrawal) && !one.is_held());
        for key in sent.map(|(key, _)| key.clone()).collect::<Vec<_>>() {
            self.withdraw(&key, out);
        }
    }

    fn withdraw(&mut self, key: &OperationKey, out: &mut Vec<Effect>) {
        let Some(under_way) = self.in_flight.get_mut(key) else { return };
        under_way.withdrawal = Withdrawal::Requested;
        let transition_key = under_way.transition_key.clone();
        self.cancel(key, transition_key, out);
    }

    /// Handles an executor's response to a withdrawal.
    pub(super) fn withdrawn(
        &mut self,
        now: Now,
        key: &OperationKey,
        record: &OpRecord,
        out: &mut Vec<Effect>,
    ) {
        let under_way = self.in_flight.get_mut(key);
        let Some(under_way) = under_way.filter(|one| one.transition_key == record.transition_key)
        else {
            return; // told again
        };
        if record.call_id >= 0 {
            return self.did_not_begin(key, record.clone(), out);
        }
        // The operation was not in the queue. An executor of the first version says this of every
        // operation, and runs it nevertheless, so only the history can tell.
        under_way.withdrawal = Withdrawal::Excluded;
        if !self.members.get(key.node).is_some_and(MemberState::awaits_history) {
            self.reconnected(now, key.node, out);
        }
    }

    /// Stops tracking an operation that an executor has refused.
    pub(super) fn forget_refused(&mut self, now: Now, key: &OperationKey, out: &mut Vec<Effect>) {
        let Some(operation) = self.in_flight.get(key).and_then(|one| one.operation.as_deref())
        else {
            return self.drop_operation(key);
        };
        let record = OpRecord { status: ExecStatus::Cancelled, ..pending_record(now, operation) };
        self.did_not_begin(key, record, out);
    }

    fn did_not_begin(&mut self, key: &OperationKey, record: OpRecord, out: &mut Vec<Effect>) {
        let action = self.in_flight.remove_withdrawn(key).and_then(|one| one.action);
        self.transitions.skip(action);
        self.transitions.note_stray_result(base_id(key.resource.as_str()));
        if key.changes_state() {
            self.section.note_divergence();
            self.emit_operation(key.node, record, out);
        }
    }

    /// Drops the recurring operations in flight for a resource on a node. They will report no
    /// result.
    pub(super) fn end_recurring(&mut self, node: NodeId, resource: &ResourceId) {
        let ended: Vec<OperationKey> = self
            .in_flight
            .of(node, resource)
            .map(|(key, _)| key)
            .filter(|key| key.operation.interval_ms > 0 && !key.is_cancellation)
            .cloned()
            .collect();
        for key in ended {
            self.drop_operation(&key);
        }
    }

    /// Sends the starts and promotions that were held back until the replicated log recorded that
    /// `node` may run resources.
    pub(super) fn send_held(&mut self, now: Now, node: NodeId, out: &mut Vec<Effect>) {
        if !self.cluster().may_start(node) || self.doubts.is_being_unfenced(node) {
            return;
        }
        let held: Vec<OperationKey> = self
            .in_flight
            .iter()
            .filter(|(key, under_way)| key.node == node && under_way.is_held())
            .map(|(key, _)| key.clone())
            .collect();
        for key in held {
            if let Some(mut under_way) = self.in_flight.remove(&key) {
                // Do not send the operation if its transition was aborted in the meantime.
                if under_way.action.is_some_and(|action| self.transitions.wants(action)) {
                    self.send(now, node, &mut under_way, out);
                    self.in_flight.insert(key, under_way);
                } else {
                    self.transitions.skip(under_way.action);
                }
            }
        }
    }

    pub(super) fn fail_action(&mut self, action: Option<ActionRef>) {
        self.transitions.finish(action, false);
    }

    /// Stops tracking an operation whose result will not arrive, and fails its action in the
    /// transition.
    pub(super) fn drop_operation(&mut self, key: &OperationKey) {
        if let Some(under_way) = self.in_flight.remove(key) {
            self.fail_action(under_way.action);
        }
    }

    fn result_delay_ms(&self, node: NodeId) -> u64 {
        self.config.options().result_delay_ms(self.remote_name(node))
    }

    /// Handles the operations whose result has not arrived within their timeout plus
    /// `cluster-delay` and any `remote-token`.
    pub(super) fn check_operations(&mut self, now: Now, out: &mut Vec<Effect>) {
        let (options, remotes) = (self.config.options(), &self.remotes);
        let more_ms = |node: NodeId| options.result_delay_ms(remotes.get(node).map(Remote::name));
        let late = self.in_flight.take_late(now.monotonic, more_ms);
        for key in late {
            self.operation_overdue(now, &key, out);
        }
    }

    /// Reconciles the operations in flight with the history that a node has reported.
    ///
    /// `asked_at` is the sequence number of the join request, so the history does not reflect later
    /// commands. Returns the number of running operations that this controller had not sent.
    pub(super) fn reconcile_operations(
        &mut self,
        now: Now,
        node: NodeId,
        records: &[OpRecord],
        asked_at: u64,
        out: &mut Vec<Effect>,
    ) -> usize {
        let mut sent = self.in_flight.take_of_node(node);
        let mut adopted = 0;
        for record in records.iter().filter(|record| record.status == ExecStatus::Pending) {
            let key = OperationKey::of_record(node, record);
            let known = sent.remove(&key).filter(|o| o.transition_key == record.transition_key);
            adopted += usize::from(known.is_none());
            let under_way = known.unwrap_or_else(|| self.adopt(now, &key, record));
            let is_withdrawn = under_way.withdrawal == Withdrawal::Requested;
            self.in_flight.insert(key.clone(), under_way);
            if is_withdrawn && !has_begun(record) {
                // The first request may have been lost.
                self.withdraw(&key, out);
            }
        }
        for (key, under_way) in sent {
            let ended = records.iter().find(|r| r.transition_key == under_way.transition_key);
            if let Some(record) = ended.filter(|record| record.status != ExecStatus::Pending) {
                self.in_flight.insert(key, under_way);
                self.operation_ended(now, node, record, out);
            } else {
                self.handle_unreported_operation(now, key, under_way, asked_at, out);
            }
        }
        adopted
    }

    /// Takes over an operation that this controller did not send.
    fn adopt(&self, now: Now, key: &OperationKey, record: &OpRecord) -> InFlight {
        let id = key.resource.as_str();
        let ends_second_copy = || {
            key.is(&AgentAction::Stop)
                && self.is_active_elsewhere(key.node, id)
                && !self.cluster().is_migrating(key.node, &key.resource)
                && self.clone_of(id).is_none()
        };
        let must_run = has_begun(record)
            || !key.runs_once()
            || matches!(record.action, AgentAction::Notify | AgentAction::MigrateFrom)
            || record.transition_key == UNPLANNED_TRANSITION_KEY
            || ends_second_copy();
        let ran_ms = u64::try_from(now.wall.0.saturating_sub(record.last_rc_change.0));
        let since = now.monotonic - ran_ms.ok().filter(|_| has_begun(record)).unwrap_or(0);
        let relations = self.config.relations().clone();
        InFlight {
            // The time in the queue is unknown, so ask the node periodically.
            deadline: Some(now.monotonic + self.result_delay_ms(key.node)),
            details: record.request.clone(),
            begins_at: if has_begun(record) || key.runs_once() {
                since
            } else {
                Monotonic(u64::MAX)
            },
            withdrawal: if must_run { Withdrawal::Excluded } else { Withdrawal::Possible },
            ..InFlight::new(record.transition_key.clone(), since, relations)
        }
    }

    /// Returns `true` if an operation that its executor has not accepted is to be sent again.
    fn may_resend(&self, under_way: &InFlight) -> bool {
        under_way.operation.is_some()
            && under_way.action.is_some_and(|action| self.transitions.wants(action))
    }

    /// Handles a tracked operation that is missing from its node's reported history.
    fn handle_unreported_operation(
        &mut self,
        now: Now,
        key: OperationKey,
        mut under_way: InFlight,
        asked_at: u64,
        out: &mut Vec<Effect>,
    ) {
        if under_way.is_held() {
            self.in_flight.insert(key, under_way);
        } else if under_way.sequence.is_some_and(|sequence| sequence > asked_at) {
            self.record_as_pending(now, key.node, &under_way, out);
            self.in_flight.insert(key, under_way);
        } else if self.may_resend(&under_way) {
            // The executor never received the operation, so send it again.
            self.send(now, key.node, &mut under_way, out);
            self.in_flight.insert(key, under_way);
        } else {
            // Do not resend a cancellation, or an operation that no transition is waiting for. Run
            // the scheduler again on the reported history instead.
            self.transitions.skip(under_way.action);
            let reason = if key.is_cancellation { Reason::NotCancelled } else { Reason::NotRun };
            let reason = reason(key.operation.action, key.resource, self.name(key.node));
            self.want_plan(now, Urgency::Soon, reason);
        }
    }

    /// Handles a command that an executor rejected because its sequence number was too low.
    pub(super) fn send_again(&mut self, now: Now, key: &OperationKey, out: &mut Vec<Effect>) {
        if !self.in_flight.get(key).is_some_and(|one| self.may_resend(one)) {
            // The command may have been the withdrawal, so only the history can tell what runs.
            return self.reconnected(now, key.node, out);
        }
        if let Some(mut under_way) = self.in_flight.remove(key) {
            self.send(now, key.node, &mut under_way, out);
            self.in_flight.insert(key.clone(), under_way);
        }
    }
}

/// Returns `true` if an operation that an executor reports as pending has left its queue.
fn has_begun(record: &OpRecord) -> bool {
    record.last_rc_change.0 > 0
}

/// Returns the timeout of an operation. For the start or monitor of a fence device,
/// `pcmk_monitor_timeout` takes precedence.
fn timeout_ms(action: &GraphAction, key: &OperationKey) -> u64 {
    let is_device = action.resource.as_ref().is_some_and(|resource| resource.class == "stonith");
    let checks_device = is_device && (key.is(&AgentAction::Start) || key.is(&AgentAction::Monitor));
    let own = action.attributes.get("pcmk_monitor_timeout").filter(|_| checks_device);
    let own = own.and_then(|text| text.parse().ok()).map(|Interval(ms)| ms);
    own.into_iter().chain([action.timeout_ms()]).find(|ms| *ms > 0).unwrap_or(20_000)
}
