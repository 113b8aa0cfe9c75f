//! Executes a plan (a transition graph) by turning its runnable actions into executor commands.
//!
//! A new plan may contain operations that are still running from an older plan. They are matched by
//! resource, action, interval and node, and their results count for the new plan. Queued starts
//! that the new plan does not contain are cancelled ("withdrawn"). Each resource has at most one
//! non-recurring operation in flight per node.
//!
//! Some operations must finish before the next plan is made. See [`Controller::must_finish_first`].

use std::collections::BTreeMap;

use model::{
    AgentAction, AgentSpec, ExecStatus, ExecutorCommand, Interval, NodeId, OpRecord, Operation,
    ResourceId,
};
use pengine::status::Status;

use super::controller::Controller;
use super::graph::{ActionId, ActionKind, GraphAction};
use super::history;
use super::in_flight::{InFlight, OperationKey, executing_node, pending_record};
use super::interface::{Duty, Effect, Now};
use super::journal::JournalEvent;
use super::left_running::base_id;
use super::planning::describe;
use super::runner::{ABORT_ALL, Limits, Progress, StartOutcome};
use super::state::{MemberState, Transition, Urgency};
use super::status::StatusChange;
use super::task::Task;
use super::waiting::{LONG_OPERATION_MS, Waiting};

/// The grace period after an operation's timeout before the DC asks the node for its history
/// (`cluster-delay`). It allows for queueing and network delays.
const CLUSTER_DELAY_MS: u64 = 60_000;

impl Controller {
    /// Returns `true` if the next scheduler run must wait for operations in flight.
    ///
    /// There are two cases. The clone notifications that follow an operation must be sent by the
    /// transition that contains it. A pending promotion must finish, because the scheduler treats
    /// it as complete and would start dependent actions too early.
    ///
    /// Operations on unresponsive nodes, and those not sent yet, are not waited for.
    pub(super) fn must_finish_first(&self) -> bool {
        let answers = |node: NodeId| self.members.is_responsive(node);
        let is_held = |action: &GraphAction| {
            let key = OperationKey::of_action(action);
            let under_way = key.and_then(|key| self.in_flight.get(&key));
            under_way.is_some_and(InFlight::is_held)
        };
        let promotes = self.in_flight.iter().any(|(key, under_way)| {
            key.is(&AgentAction::Promote) && !under_way.is_held() && answers(key.node)
        });
        let owes = self.transition.as_ref().is_some_and(|transition| {
            transition.runner.aborted().is_some()
                && transition.runner.has_pending_notifications(|action| {
                    executing_node(action).is_some_and(answers) && !is_held(action)
                })
        });
        promotes || owes
    }

    /// Starts all runnable actions of the current transition, and completes the transition when
    /// none remain.
    pub(super) fn advance_transition(&mut self, now: Now, out: &mut Vec<Effect>) {
        let Some(mut transition) = self.transition.take() else { return };
        let limits = self.limits(&transition);
        let (number, plan) = (transition.number, transition.plan);
        let holds_starts = self.awaits_unplanned_stops(&mut transition);
        let mut held = self.held_for_remotes(now, transition.runner.graph());
        held.extend(self.held_for_guests(&transition.runner));
        held.extend(self.held_for_moves(transition.runner.graph()));
        held.extend(self.held_for_replicas(transition.runner.graph()));
        let is_held = |action: &GraphAction| {
            use AgentAction::{Promote, Start};
            (holds_starts && matches!(action.task, Task::Agent(Start | Promote)))
                || held.contains(&action.id)
        };
        let final_stops = self.final_stops(transition.runner.graph());
        let early_results = &mut transition.early_results;
        // Postpone shutdowns and promotions to a second pass, after any probes are sent, because
        // the scheduler does not order them after probes.
        let mut has_postponed = false;
        // If any node's executor has restarted, make stops, demotions and migrations wait for that
        // node's probes. Its resources appear stopped until then, so the transition may move other
        // resources needlessly.
        let restarted = self.members.with_new_executor();
        let may_be_needless = |action: &GraphAction| {
            use AgentAction::{Demote, MigrateTo, Stop};
            !restarted.is_empty() && matches!(action.task, Task::Agent(Stop | Demote | MigrateTo))
        };
        transition.runner.fire_all(&limits, |action| {
            let closes = final_stops.iter().find(|(stop, _)| *stop == action.id);
            if is_held(action) || closes.is_some_and(|one| self.prepare_final_stop(now, one.1, out))
            {
                return StartOutcome::NotYet;
            }
            if matches!(action.task, Task::Shutdown | Task::Agent(AgentAction::Promote))
                || may_be_needless(action)
            {
                has_postponed = true;
                return StartOutcome::NotYet;
            }
            self.begin(now, number, action, early_results, &mut None, out)
        });
        if has_postponed {
            let status = &mut None;
            let is_probing = self.duty() == Duty::Dc && self.is_probing(&restarted);
            let left_promoted = self.left_promoted(&transition.runner);
            let awaits_probe = |action: &GraphAction| {
                let resource = action.resource.as_ref().map(|resource| base_id(&resource.id));
                action.task == Task::Agent(AgentAction::Promote)
                    && resource.is_some_and(|id| left_promoted.contains(id))
            };
            transition.runner.fire_all(&limits, |action| {
                let closes = final_stops.iter().find(|(stop, _)| *stop == action.id);
                if is_held(action)
                    || closes.is_some_and(|one| self.prepare_final_stop(now, one.1, out))
                    || (is_probing && may_be_needless(action))
                    || awaits_probe(action)
                {
                    return StartOutcome::NotYet;
                }
                self.begin(now, number, action, early_results, status, out)
            });
        }
        let progress = transition.runner.progress();
        if progress == Progress::Running {
            self.transition = Some(transition);
            return;
        }
        let (done, _, waiting, failed) = transition.runner.counts();
        let is_whole = failed == 0 && transition.runner.aborted().is_none();
        let circle = if is_whole { transition.runner.cycle() } else { Vec::new() };
        if let Some(unfencing) =
            circle.iter().find(|action| action.meta("stonith_action") == Some("on"))
        {
            // Break an ordering cycle by letting the unfencing run. Such a cycle arises when an
            // unfencing waits for a resource to stop, that stop waits for a probe, and all probes
            // wait for the unfencing.
            transition.runner.release(unfencing.id);
            self.transition = Some(transition);
            return self.advance_transition(now, out);
        }
        let what = match transition.runner.aborted() {
            Some(abort) if waiting > 0 => {
                JournalEvent::Aborted { plan, reason: abort.reason.clone() }
            }
            Some(_) | None => JournalEvent::Finished { plan, done, skipped: waiting + failed },
        };
        if done + waiting + failed > 0 {
            Self::journal(now, what, out);
        }
        if is_whole && self.is_idle() {
            self.members.note_probed(&restarted);
        }
        self.planning.note_cycle(circle.into_iter().filter_map(describe).collect());
        self.forget_probed(now, out);
        if let Some(reason) = transition.follow_up {
            self.want_plan(now, Urgency::Soon, reason);
        }
    }

    /// Returns `true` if starts must wait for a stop or demotion that is still running but is not
    /// part of this transition. Aborts the transition once that operation ends or its node becomes
    /// unresponsive.
    fn awaits_unplanned_stops(&self, transition: &mut Transition) -> bool {
        let is_over = |key: &OperationKey| {
            !self.in_flight.contains_key(key) || !self.members.is_responsive(key.node)
        };
        if transition.runner.aborted().is_none() && transition.unplanned_stops.iter().any(is_over) {
            let reason = super::journal::CONTINUED;
            transition.runner.abort(ABORT_ALL, reason);
            transition.follow_up = Some(reason.to_owned());
        }
        !transition.unplanned_stops.is_empty()
    }

    /// Returns `true` if a probe is in flight on any of `nodes`.
    fn is_probing(&self, nodes: &[NodeId]) -> bool {
        self.in_flight.iter().any(|(key, _)| {
            nodes.contains(&key.node)
                && key.is(&AgentAction::Monitor)
                && key.operation.interval_ms == 0
        })
    }

    /// Returns `true` if any instance of a resource is being probed. The probe may find it promoted, for example
    /// after a restart of the executor on a node in maintenance.
    fn is_being_probed(&self, resource: &ResourceId) -> bool {
        let base = base_id(resource.as_str());
        self.in_flight.keys().any(|key| key.is_probe() && base_id(key.resource.as_str()) == base)
    }

    fn limits(&self, transition: &Transition) -> Limits {
        let graph_limit = transition.runner.graph().head_number("batch-limit");
        let graph_limit = graph_limit.and_then(|n| usize::try_from(n).ok()).filter(|n| *n > 0);
        // Give each node that is still joining a limit of 0, which holds back its actions until the
        // join completes.
        let joins = |node: NodeId| self.members.get(node).is_some_and(MemberState::is_joining);
        let joining = self.view.members.values().filter(|member| joins(member.id));
        let node = joining.map(|member| (member.name.as_str().to_owned(), 0));
        let options = self.config.options();
        Limits {
            batch: graph_limit.or(options.batch_limit),
            migration: options.migration_limit,
            node: node.collect(),
        }
    }

    fn begin(
        &mut self,
        now: Now,
        transition: u64,
        action: &GraphAction,
        early_results: &mut BTreeMap<OperationKey, bool>,
        status: &mut Option<Status>,
        out: &mut Vec<Effect>,
    ) -> StartOutcome {
        match (action.kind, &action.task) {
            (ActionKind::Pseudo, _) => {
                self.apply_pseudo_action(now, action, out);
                StartOutcome::Done
            }
            (_, Task::Delete | Task::DeleteHistory) => self.forget_resource(now, action, out),
            (ActionKind::Resource, _) => {
                self.begin_operation(now, transition, action, early_results, out)
            }
            (ActionKind::Cluster, Task::ClearFailCount) => self.clear_fail_count(now, action, out),
            (ActionKind::Cluster, Task::Shutdown) => match executing_node(action) {
                // Fail the shutdown of an unresponsive member. The scheduler assumes that it runs
                // nothing, but that is not certain.
                Some(node) if !self.members.is_responsive(node) => StartOutcome::Failed,
                // Delay the shutdown until all operations on the node have ended. A probe may find
                // a resource that must be stopped or recorded as left running. Other operations may
                // delay such a probe, or be missing from the history after a cleanup or an executor
                // restart.
                Some(node) if self.has_operation_on(node) => StartOutcome::NotYet,
                Some(node) => {
                    self.complete_shutdown(now, node, status, out);
                    StartOutcome::Done
                }
                None => StartOutcome::Failed,
            },
            (ActionKind::Cluster, Task::Fence) => self.begin_fencing(now, action, out),
            (ActionKind::Cluster, _) => StartOutcome::Failed,
        }
    }

    fn begin_operation(
        &mut self,
        now: Now,
        transition: u64,
        action: &GraphAction,
        early_results: &mut BTreeMap<OperationKey, bool>,
        out: &mut Vec<Effect>,
    ) -> StartOutcome {
        let (Some(key), Some(resource)) = (OperationKey::of_action(action), &action.resource)
        else {
            return StartOutcome::Failed;
        };
        // Fail starts and promotions if this node controls a partition without being the DC, unless
        // `no-quorum-policy=ignore` applies. A start must first be recorded in the replicated log,
        // which only the DC can write.
        let starts = !key.is_cancellation && key.operation.may_activate();
        let unrecorded = self.ignores_missing_quorum();
        if self.duty() == Duty::Coordinator && starts && !unrecorded {
            return StartOutcome::Failed;
        }
        // If the same operation is already in flight, wait for its result instead of sending it
        // again. This does not apply if another operation is queued behind it, it is being
        // cancelled, or it is a notification.
        let repeats =
            |o: &&mut InFlight| !o.followed && !o.withdrawn && !key.is(&AgentAction::Notify);
        if let Some(under_way) = self.in_flight.get_mut(&key).filter(repeats) {
            under_way.action = Some(action.id);
            let needs_none = key.is_cancellation || key.is(&AgentAction::Stop);
            under_way.outdated = !needs_none && !under_way.has_same_parameters(action);
            return StartOutcome::InFlight;
        }
        if let Some(as_wanted) = early_results.get(&key) {
            return if *as_wanted { StartOutcome::Done } else { StartOutcome::Failed };
        }
        if starts && resource.class != "stonith" && self.unknown_members().next().is_some() {
            return StartOutcome::NotYet;
        }
        // If fencing is disabled, delay starts for a while as long as some nodes have not joined.
        // Nothing else prevents a start before a returning node has reported its resources.
        let listens = now.monotonic < self.listens_until && !self.config.options().fencing;
        if starts && listens && self.not_joined().next().is_some() {
            return StartOutcome::NotYet;
        }
        if !key.is_cancellation && self.is_busy(key.node, &key.resource) {
            return StartOutcome::NotYet;
        }
        if key.is(&AgentAction::Promote) && self.is_being_probed(&key.resource) {
            return StartOutcome::NotYet;
        }
        // Discard the results for this resource on this node that arrived after the scheduler's
        // input was captured, because the new operation supersedes them. A notification does not.
        if !key.is(&AgentAction::Notify) {
            early_results.retain(|other, _| !other.is_for(key.node, &key.resource));
        }
        if !self.members.get(key.node).is_some_and(MemberState::has_joined) {
            return StartOutcome::Failed;
        }
        let uuid = &self.identity.uuid;
        let target = action.target_rc();
        let transition_key = format!("{}:{transition}:{target}:{uuid}", action.id.0);
        if key.is_cancellation {
            return self.begin_cancellation(now, action.id, key, transition_key, out);
        }
        if key.is(&AgentAction::Start) {
            self.container_starts(now, &key.resource, out);
        }
        let mut parameters = action.attributes.clone();
        parameters
            .entry("crm_feature_set".to_owned())
            .or_insert_with(|| history::FEATURE_SET.to_owned());
        let operation = Operation {
            resource: key.resource.clone(),
            agent: AgentSpec {
                class: resource.class.clone(),
                provider: resource.provider.clone(),
                kind: resource.kind.clone(),
            },
            action: key.operation.action.clone(),
            interval_ms: key.operation.interval_ms,
            timeout_ms: timeout_ms(action, &key),
            start_delay_ms: action.meta("start_delay").and_then(|d| d.parse().ok()).unwrap_or(0),
            parameters,
            transition_key: transition_key.clone(),
            node: self.name(key.node).as_str().to_owned(),
        };
        let mut under_way = InFlight {
            action: Some(action.id),
            operation: Some(Box::new(operation)),
            ..InFlight::new(transition_key, now.monotonic)
        };
        // Send the operation now, unless it is a start and the replicated log does not yet record
        // that the node may run resources. Without quorum and with `no-quorum-policy=ignore`, the
        // log cannot be written, so starts are sent at once too.
        if !starts || unrecorded || self.may_start(key.node) {
            self.send(now, key.node, &mut under_way, out);
        }
        self.in_flight.insert(key, under_way);
        StartOutcome::InFlight
    }

    /// Sends an operation to a node's executor, and records it as pending in the status section if
    /// necessary.
    fn send(&mut self, now: Now, node: NodeId, under_way: &mut InFlight, out: &mut Vec<Effect>) {
        let Some(operation) = under_way.operation.as_deref().cloned() else { return };
        let allowed_ms = operation.timeout_ms + operation.start_delay_ms + CLUSTER_DELAY_MS;
        under_way.deadline = Some(now.monotonic + allowed_ms);
        under_way.sequence = Some(self.mandate.next_sequence());
        if operation.name().cancels_recurring() {
            self.end_recurring(node, &operation.resource);
        }
        self.record_as_pending(now, node, under_way, out);
        self.command(node, out, |authority| ExecutorCommand::Execute { authority, operation });
    }

    /// Returns `true` if a non-recurring operation is in flight for the resource on the node.
    fn is_busy(&self, node: NodeId, resource: &ResourceId) -> bool {
        self.in_flight.of(node, resource).any(|(key, _)| key.runs_once())
    }

    /// Cancels the queued starts that the new transition does not contain. A start that is already
    /// running continues.
    ///
    /// Other operations are not cancelled, because a transition may depend on them without
    /// containing them.
    pub(super) fn withdraw_unwanted(&mut self, out: &mut Vec<Effect>) {
        let Some(transition) = &self.transition else { return };
        let unwanted: Vec<OperationKey> = self
            .in_flight
            .iter()
            .filter(|(key, under_way)| key.is(&AgentAction::Start) && !under_way.withdrawn)
            .filter(|(key, _)| !transition.planned.contains(*key))
            .map(|(key, _)| key.clone())
            .collect();
        for key in unwanted {
            let Some(under_way) = self.in_flight.get_mut(&key) else { continue };
            under_way.withdrawn = true;
            let transition_key = under_way.transition_key.clone();
            let OperationKey { node, resource, operation, .. } = key;
            self.command(node, out, |authority| ExecutorCommand::Cancel {
                authority,
                resource,
                operation,
                transition_key,
            });
        }
    }

    /// Handles the end of a queued start that was cancelled because a new transition did not
    /// contain it.
    ///
    /// The status section may still show the start as pending, and only its node knows the previous
    /// state. The node's history is therefore requested once its last such start has ended.
    pub(super) fn withdrawal_ended(&mut self, now: Now, node: NodeId, out: &mut Vec<Effect>) {
        if !self.in_flight.iter().any(|(key, o)| key.node == node && o.withdrawn) {
            self.reconnected(now, node, out);
        }
    }

    /// Writes a resource's pending operations to the status section again. Call this after
    /// recording an earlier operation's result, which would otherwise hide them.
    pub(super) fn restore_pending_entries(
        &mut self,
        node: NodeId,
        resource: &ResourceId,
        out: &mut Vec<Effect>,
    ) {
        let later: Vec<(OpRecord, Option<(String, String)>)> = self
            .in_flight
            .of(node, resource)
            .filter_map(|(_, o)| Some(((**o.pending_entry.as_ref()?).clone(), o.migration())))
            .collect();
        for (record, migration) in later {
            self.emit(StatusChange::Operation { node, record, migration }, out);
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

    /// Records an operation as pending in the status section if it can activate or promote the
    /// resource.
    fn record_as_pending(
        &mut self,
        now: Now,
        node: NodeId,
        under_way: &mut InFlight,
        out: &mut Vec<Effect>,
    ) {
        let Some(operation) = &under_way.operation else { return };
        if history::pending_matters(&operation.action) {
            let record = pending_record(now, operation);
            under_way.pending_entry = Some(Box::new(record.clone()));
            let migration = under_way.migration();
            self.emit(StatusChange::Operation { node, record, migration }, out);
        }
    }

    fn begin_cancellation(
        &mut self,
        now: Now,
        action: ActionId,
        key: OperationKey,
        transition_key: String,
        out: &mut Vec<Effect>,
    ) -> StartOutcome {
        let OperationKey { node, resource, operation, .. } = key.clone();
        let sent = transition_key.clone();
        let sequence = self.mandate.next_sequence();
        self.command(node, out, |authority| ExecutorCommand::Cancel {
            authority,
            resource,
            operation,
            transition_key: sent,
        });
        let under_way = InFlight {
            action: Some(action),
            sequence: Some(sequence),
            deadline: Some(now.monotonic + CLUSTER_DELAY_MS),
            ..InFlight::new(transition_key, now.monotonic)
        };
        self.in_flight.insert(key, under_way);
        StartOutcome::InFlight
    }

    /// Sends the starts and promotions that were held back until the replicated log recorded that
    /// `node` may run resources.
    pub(super) fn send_held(&mut self, now: Now, node: NodeId, out: &mut Vec<Effect>) {
        if !self.may_start(node) {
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
                let bound = under_way.action.is_some()
                    && self.transition.as_ref().is_some_and(|t| t.runner.aborted().is_none());
                if bound {
                    self.send(now, node, &mut under_way, out);
                    self.in_flight.insert(key, under_way);
                } else {
                    self.fail_action(under_way.action);
                }
            }
        }
    }

    /// Detaches the operations in flight from their transition, and discards those not sent yet.
    pub(super) fn unbind_operations(&mut self) {
        self.in_flight.retain(|_, under_way| !under_way.is_held());
        for under_way in self.in_flight.values_mut() {
            under_way.action = None;
            under_way.outdated = false;
        }
        self.fencings.unbind();
    }

    pub(super) fn fail_action(&mut self, action: Option<ActionId>) {
        if let Some((transition, action)) = self.transition.as_mut().zip(action) {
            transition.runner.fail(action);
        }
    }

    /// Stops tracking an operation whose result will not arrive, and fails its action in the
    /// transition.
    pub(super) fn drop_operation(&mut self, key: &OperationKey) {
        if let Some(under_way) = self.in_flight.remove(key) {
            self.fail_action(under_way.action);
        }
    }

    /// Stops tracking a resource's sent recurring operations after an operation that cancels them,
    /// such as a stop. The executor reports no result for them.
    pub(super) fn forget_repeated(&mut self, node: NodeId, resource: &ResourceId) {
        let ended = |key: &OperationKey| key.operation.interval_ms > 0 && !key.is_cancellation;
        let keys: Vec<OperationKey> = self
            .in_flight
            .of(node, resource)
            .filter(|(key, under_way)| ended(key) && !under_way.is_held())
            .map(|(key, _)| key.clone())
            .collect();
        for key in keys {
            self.drop_operation(&key);
        }
    }

    /// Handles the operations whose result has not arrived within their timeout plus
    /// `cluster-delay`.
    pub(super) fn check_operations(&mut self, now: Now, out: &mut Vec<Effect>) {
        for key in self.in_flight.take_late(now.monotonic, CLUSTER_DELAY_MS) {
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
            // Mark the resource's earlier operations as followed by this one. The executor lists
            // operations in execution order.
            if record.interval_ms == 0 {
                self.in_flight.note_followed(key.node, &key.resource);
            }
            let under_way = known.unwrap_or_else(|| InFlight {
                // This controller did not send the operation and does not know its timeout, so ask
                // its node periodically.
                deadline: Some(now.monotonic + CLUSTER_DELAY_MS),
                pending_entry: history::pending_matters(&record.action)
                    .then(|| Box::new(record.clone())),
                ..InFlight::new(record.transition_key.clone(), now.monotonic)
            });
            self.in_flight.insert(key, under_way);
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
            self.record_as_pending(now, key.node, &mut under_way, out);
            self.in_flight.insert(key, under_way);
        } else if under_way.operation.is_some() && under_way.action.is_some() {
            // The executor never received the operation, so send it again.
            self.send(now, key.node, &mut under_way, out);
            self.in_flight.insert(key, under_way);
        } else {
            // Do not resend a cancellation, or an operation that no transition is waiting for. Run
            // the scheduler again on the reported history instead.
            self.fail_action(under_way.action);
            let (action, resource) = (&key.operation.action, &key.resource);
            let what = if key.is_cancellation { "the end of " } else { "" };
            let node = self.name(key.node);
            let reason = format!("{what}{action} of {resource} on {node} came to nothing");
            self.want_plan(now, Urgency::Soon, reason);
        }
    }

    pub(super) fn long_operations(&self, now: Now) -> Vec<Waiting> {
        self.in_flight
            .iter()
            .filter_map(|(key, operation)| {
                let since_ms = now.monotonic.since(operation.since);
                (since_ms >= LONG_OPERATION_MS).then(|| Waiting::Operation {
                    resource: key.resource.clone(),
                    node: self.name(key.node),
                    action: key.operation.action.name().to_owned(),
                    since_ms,
                    limit_ms: operation.operation.as_ref().map(|sent| sent.timeout_ms),
                })
            })
            .collect()
    }

    /// Resends an operation that an executor rejected as outdated because its command sequence
    /// number was too low.
    pub(super) fn send_again(&mut self, now: Now, key: &OperationKey, out: &mut Vec<Effect>) {
        let Some(mut under_way) = self.in_flight.remove(key) else { return };
        if under_way.operation.is_some() {
            self.send(now, key.node, &mut under_way, out);
            self.in_flight.insert(key.clone(), under_way);
        } else {
            self.fail_action(under_way.action);
            let reason = format!("{} refused a part of the previous plan", self.name(key.node));
            self.want_plan(now, Urgency::Soon, reason);
        }
    }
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
