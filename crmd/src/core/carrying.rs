//! Carrying a plan out: what the runner lets begin becomes commands, and operations that are
//! under way already are taken over instead of repeated.
//!
//! Plans are made while operations of older ones still run. Since the scheduler sees those as
//! under way (or, for what changes nothing until it ends, as not begun), its new plan contains
//! them again where they still matter; here they are recognised by resource, action, interval and
//! node, and their result counts for the new plan. What the new plan does not contain is taken out
//! of the executor's queue, unless it has begun. A resource has one operation at a time on a node:
//! the next one is sent when the result of the last is known.
//!
//! Two things must end before another plan is made, see [`Controller::must_finish_first`].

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
use super::journal::What;
use super::left_running::base_id;
use super::planning::describe;
use super::runner::{ABORT_ALL, Began, Limits, Progress};
use super::state::{MemberState, Transition, Urgency};
use super::status::StatusChange;
use super::task::Task;
use super::waiting::{LONG_MS, Waiting};

/// What is allowed on top of an operation's own timeout before its node is asked what became of
/// it: waiting for its turn and the way there and back (`cluster-delay`).
const CLUSTER_DELAY_MS: u64 = 60_000;

impl Controller {
    /// Tells whether the next plan must wait for what is under way.
    ///
    /// The instances of a clone must hear what came of an operation, and only the plan that has the
    /// operation can tell them. And the scheduler takes a promotion under way for a done one: what is
    /// ordered behind it would begin too early. Nothing else is waited for, nor is a node that does not
    /// answer, or an operation that was not sent yet.
    pub(super) fn must_finish_first(&self) -> bool {
        let answers = |node: NodeId| self.members.answers(node);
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
                && transition
                    .runner
                    .owes(|action| executing_node(action).is_some_and(answers) && !is_held(action))
        });
        promotes || owes
    }

    /// Sends what may begin, and notes when the plan is over.
    pub(super) fn carry_on(&mut self, now: Now, out: &mut Vec<Effect>) {
        let Some(mut transition) = self.transition.take() else { return };
        let limits = self.limits(&transition);
        let (number, plan) = (transition.number, transition.plan);
        let holds_starts = self.awaits_unplanned_stops(&mut transition);
        let is_held = |action: &GraphAction| {
            use AgentAction::{Promote, Start};
            holds_starts && matches!(action.task, Task::Agent(Start | Promote))
        };
        let early_results = &mut transition.early_results;
        // the scheduler orders no shutdown and no promotion after probes, so the probes are sent first
        let mut has_postponed = false;
        // Until their probes end, the resources of a restarted executor look stopped. The plan may move
        // other resources because of that, so their stops wait for the probes.
        let restarted = self.members.with_new_executor();
        let may_be_needless = |action: &GraphAction| {
            use AgentAction::{Demote, MigrateTo, Stop};
            !restarted.is_empty() && matches!(action.task, Task::Agent(Stop | Demote | MigrateTo))
        };
        transition.runner.fire_all(&limits, |action| {
            if is_held(action) {
                return Began::NotYet;
            }
            if matches!(action.task, Task::Shutdown | Task::Agent(AgentAction::Promote))
                || may_be_needless(action)
            {
                has_postponed = true;
                return Began::NotYet;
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
                if is_held(action)
                    || (is_probing && may_be_needless(action))
                    || awaits_probe(action)
                {
                    return Began::NotYet;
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
        let circle = if is_whole { transition.runner.circle() } else { Vec::new() };
        if let Some(unfencing) =
            circle.iter().find(|action| action.meta("stonith_action") == Some("on"))
        {
            // The unfencing waits for the stop of a resource that is restarted for it. That stop may wait for a probe,
            // and all probes wait for the unfencing.
            transition.runner.release(unfencing.id);
            self.transition = Some(transition);
            return self.carry_on(now, out);
        }
        let what = match transition.runner.aborted() {
            Some(abort) if waiting > 0 => What::Aborted { plan, reason: abort.reason.clone() },
            Some(_) | None => What::Finished { plan, done, skipped: waiting + failed },
        };
        if done + waiting + failed > 0 {
            Self::journal(now, what, out);
        }
        if is_whole && self.is_idle() {
            self.members.note_probed(&restarted);
        }
        self.planning.note_circle(circle.into_iter().filter_map(describe).collect());
        self.forget_probed(now, out);
        if let Some(reason) = transition.follow_up {
            self.want_plan(now, Urgency::Soon, reason);
        }
    }

    /// Returns `true` if nothing may be started, because a stop or demotion is missing from the plan. Aborts the
    /// plan once such an operation has ended or its node has stopped answering.
    fn awaits_unplanned_stops(&self, transition: &mut Transition) -> bool {
        let is_over = |key: &OperationKey| {
            !self.in_flight.contains_key(key) || !self.members.answers(key.node)
        };
        if transition.runner.aborted().is_none() && transition.unplanned_stops.iter().any(is_over) {
            let reason = "a stop or demotion ended after its plan";
            transition.runner.abort(ABORT_ALL, reason);
            transition.follow_up = Some(reason.to_owned());
        }
        !transition.unplanned_stops.is_empty()
    }

    /// Returns `true` if a probe is under way on one of `nodes`.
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
        let told = transition.runner.graph().head_number("batch-limit");
        let told = told.and_then(|n| usize::try_from(n).ok()).filter(|n| *n > 0);
        // what is for a node that is just joining (again) waits for its answer
        let joins = |node: NodeId| self.members.get(node).is_some_and(MemberState::is_joining);
        let joining = self.view.members.values().filter(|member| joins(member.id));
        let node = joining.map(|member| (member.name.as_str().to_owned(), 0));
        let options = self.config.options();
        Limits {
            batch: told.or(options.batch_limit),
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
    ) -> Began {
        match (action.kind, &action.task) {
            (ActionKind::Pseudo, _) => Began::Done,
            (_, Task::Delete | Task::DeleteHistory) => self.forget_resource(now, action, out),
            (ActionKind::Resource, _) => {
                self.begin_operation(now, transition, action, early_results, out)
            }
            (ActionKind::Cluster, Task::ClearFailCount) => self.clear_fail_count(now, action, out),
            (ActionKind::Cluster, Task::Shutdown) => match executing_node(action) {
                // the scheduler takes a silent member for an empty one; that is nobody's word
                Some(node) if !self.members.answers(node) => Began::Failed,
                // A probe may find a resource that must be stopped or remembered. Any other operation may delay
                // such a probe, or be missing from the history after a cleanup or a restart of the executor.
                Some(node) if self.has_operation_on(node) => Began::NotYet,
                Some(node) => {
                    self.let_go(now, node, status, out);
                    Began::Done
                }
                None => Began::Failed,
            },
            (ActionKind::Cluster, Task::Fence) => self.begin_fencing(now, action, out),
            (ActionKind::Cluster, _) => Began::Failed,
        }
    }

    fn begin_operation(
        &mut self,
        now: Now,
        transition: u64,
        action: &GraphAction,
        early_results: &mut BTreeMap<OperationKey, bool>,
        out: &mut Vec<Effect>,
    ) -> Began {
        let (Some(key), Some(resource)) = (OperationKey::of_action(action), &action.resource)
        else {
            return Began::Failed;
        };
        // such a command goes to a boot only after the log says that resources may run there
        let starts = !key.is_cancellation && key.operation.may_activate();
        let unrecorded = self.ignores_missing_quorum();
        if self.duty() == Duty::Coordinator && starts && !unrecorded {
            return Began::Failed;
        }
        // what another one follows is not the end of the matter: the plan means one after that; what
        // was withdrawn may never begin; and each notification says something of its own
        let repeats =
            |o: &&mut InFlight| !o.followed && !o.withdrawn && !key.is(&AgentAction::Notify);
        if let Some(under_way) = self.in_flight.get_mut(&key).filter(repeats) {
            under_way.action = Some(action.id);
            let needs_none = key.is_cancellation || key.is(&AgentAction::Stop);
            under_way.outdated = !needs_none && !under_way.is_as_in(action);
            return Began::InFlight;
        }
        if let Some(as_wanted) = early_results.get(&key) {
            return if *as_wanted { Began::Done } else { Began::Failed };
        }
        if starts && resource.class != "stonith" && self.unknown_members().next().is_some() {
            return Began::NotYet;
        }
        // Without fencing nothing else keeps a start from overtaking a node that is about to join.
        let listens = now.monotonic < self.listens_until && !self.config.options().fencing;
        if starts && listens && self.not_joined().next().is_some() {
            return Began::NotYet;
        }
        if !key.is_cancellation && self.is_busy(key.node, &key.resource) {
            return Began::NotYet;
        }
        if key.is(&AgentAction::Promote) && self.is_being_probed(&key.resource) {
            return Began::NotYet;
        }
        // what is sent now comes after whatever ended before
        early_results.retain(|other, _| !other.is_for(key.node, &key.resource));
        if !self.members.get(key.node).is_some_and(MemberState::has_joined) {
            return Began::Failed;
        }
        let uuid = &self.identity.uuid;
        let target = action.target_rc();
        let transition_key = format!("{}:{transition}:{target}:{uuid}", action.id.0);
        if key.is_cancellation {
            return self.begin_cancellation(now, action.id, key, transition_key, out);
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
        // a coordinator that ignores quorum has no log to write down what may run there
        if !starts || unrecorded || self.may_start(key.node) {
            self.send(now, key.node, &mut under_way, out);
        }
        self.in_flight.insert(key, under_way);
        Began::InFlight
    }

    /// Sends an operation and, where that matters, has the status section show it as under way.
    fn send(&mut self, now: Now, node: NodeId, under_way: &mut InFlight, out: &mut Vec<Effect>) {
        let Some(operation) = under_way.operation.as_deref().cloned() else { return };
        let patience = operation.timeout_ms + operation.start_delay_ms + CLUSTER_DELAY_MS;
        under_way.deadline = Some(now.monotonic + patience);
        under_way.sequence = Some(self.mandate.next_sequence());
        if operation.name().ends_repeated() {
            self.end_recurring(node, &operation.resource);
        }
        self.show_under_way(now, node, under_way, out);
        self.command(node, out, |authority| ExecutorCommand::Execute { authority, operation });
    }

    /// Tells whether an operation that runs once is under way for a resource on a node.
    fn is_busy(&self, node: NodeId, resource: &ResourceId) -> bool {
        self.in_flight.of(node, resource).any(|(key, _)| key.runs_once())
    }

    /// Has nodes not begin the starts that the new plan does not want any more; one that has begun
    /// goes on. Other operations are left alone: a plan may count on them without having them.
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

    /// An operation ended that was withdrawn, or did not even begin. The status section shows what did
    /// not begin as under way, and only its node knows what was before: it is asked once for all.
    pub(super) fn withdrawal_ended(&mut self, now: Now, node: NodeId, out: &mut Vec<Effect>) {
        if !self.in_flight.iter().any(|(key, o)| key.node == node && o.withdrawn) {
            self.reconnected(now, node, out);
        }
    }

    /// Has the status section show again what comes after an operation that has ended: as long as
    /// that is under way, the older result is not how things stand.
    pub(super) fn show_what_follows(
        &mut self,
        node: NodeId,
        resource: &ResourceId,
        out: &mut Vec<Effect>,
    ) {
        let later: Vec<(OpRecord, Option<(String, String)>)> = self
            .in_flight
            .of(node, resource)
            .filter_map(|(_, o)| Some(((**o.shown.as_ref()?).clone(), o.migration())))
            .collect();
        for (record, migration) in later {
            self.emit(StatusChange::Operation { node, record, migration }, out);
        }
    }

    /// What recurs for a resource on a node ends there, without a result.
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

    /// Has the status section show an operation as under way, where that matters.
    fn show_under_way(
        &mut self,
        now: Now,
        node: NodeId,
        under_way: &mut InFlight,
        out: &mut Vec<Effect>,
    ) {
        let Some(operation) = &under_way.operation else { return };
        if history::pending_matters(&operation.action) {
            let record = pending_record(now, operation);
            under_way.shown = Some(Box::new(record.clone()));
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
    ) -> Began {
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
        Began::InFlight
    }

    /// Sends what waited for the log to take a node's record.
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
                // a plan that was broken off meanwhile begins nothing any more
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

    /// Parts operations under way from the plan they were begun for; what was not sent yet is not
    /// sent.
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

    /// An operation's node is gone, and its result with it.
    pub(super) fn drop_operation(&mut self, key: &OperationKey) {
        if let Some(under_way) = self.in_flight.remove(key) {
            self.fail_action(under_way.action);
        }
    }

    /// An operation has run that ends the recurring ones of its resource. The executor tells no result of
    /// a run that it had to end for that.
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

    /// Handles the operations that should have ended long ago.
    pub(super) fn check_operations(&mut self, now: Now, out: &mut Vec<Effect>) {
        for key in self.in_flight.take_late(now.monotonic, CLUSTER_DELAY_MS) {
            self.operation_overdue(now, &key, out);
        }
    }

    /// Takes over what a node says is under way there, and takes the results of what has ended.
    /// `asked_at` is the number of the join it answers: of commands after that it knew nothing.
    /// Returns how many operations were found that nobody here had sent.
    pub(super) fn take_in_operations(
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
            // the executor tells them in the order in which they run
            if record.interval_ms == 0 {
                self.in_flight.note_followed(key.node, &key.resource);
            }
            let under_way = known.unwrap_or_else(|| InFlight {
                // its timeout is not known here; its node is asked now and then
                deadline: Some(now.monotonic + CLUSTER_DELAY_MS),
                shown: history::pending_matters(&record.action).then(|| Box::new(record.clone())),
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
                self.find_unheard(now, key, under_way, asked_at, out);
            }
        }
        adopted
    }

    /// Decides about an operation that was sent to a node, and of which the node says nothing.
    fn find_unheard(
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
            self.show_under_way(now, key.node, &mut under_way, out);
            self.in_flight.insert(key, under_way);
        } else if under_way.operation.is_some() && under_way.action.is_some() {
            // the command was lost on its way
            self.send(now, key.node, &mut under_way, out);
            self.in_flight.insert(key, under_way);
        } else {
            // a cancellation, or what no plan waits for any more: the history says how it is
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
                (since_ms >= LONG_MS).then(|| Waiting::Operation {
                    resource: key.resource.clone(),
                    node: self.name(key.node),
                    action: key.operation.action.name().to_owned(),
                    since_ms,
                    limit_ms: operation.operation.as_ref().map(|sent| sent.timeout_ms),
                })
            })
            .collect()
    }

    /// Sends an operation again that was refused for a number that had been used up.
    pub(super) fn send_again(&mut self, now: Now, key: &OperationKey, out: &mut Vec<Effect>) {
        let Some(mut under_way) = self.in_flight.remove(key) else { return };
        if under_way.operation.is_some() {
            self.send(now, key.node, &mut under_way, out);
            self.in_flight.insert(key.clone(), under_way);
        } else {
            self.fail_action(under_way.action);
            self.want_plan(now, Urgency::Soon, "a cancellation was refused".to_owned());
        }
    }
}

/// Returns the time limit of an operation. `pcmk_monitor_timeout` overrides that of a fence device's start or monitor.
fn timeout_ms(action: &GraphAction, key: &OperationKey) -> u64 {
    let is_device = action.resource.as_ref().is_some_and(|resource| resource.class == "stonith");
    let checks_device = is_device && (key.is(&AgentAction::Start) || key.is(&AgentAction::Monitor));
    let own = action.attributes.get("pcmk_monitor_timeout").filter(|_| checks_device);
    let own = own.and_then(|text| text.parse().ok()).map(|Interval(ms)| ms);
    own.into_iter().chain([action.timeout_ms()]).find(|ms| *ms > 0).unwrap_or(20_000)
}
