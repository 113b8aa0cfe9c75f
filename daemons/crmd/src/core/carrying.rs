//! Advances the transitions, and decides whether an action whose inputs are complete may begin.

use std::collections::BTreeSet;

use model::journal::{JournalEvent, Reason};
use model::{AgentAction, NodeId, ResourceId, base_id};
use pengine::status::Status;

use super::controller::Controller;
use super::graph::{ActionId, ActionKind, GraphAction, GraphResource};
use super::histories::newest;
use super::in_flight::{OperationKey, executing_node};
use super::interface::{Duty, Effect, Now};
use super::limits::Load;
use super::planning::describe;
use super::remotes;
use super::remotes::premature_stops;
use super::runner::{ActionState, Progress, Runner, StartOutcome};
use super::state::{MemberState, Urgency};
use super::task::Task;
use super::transitions::{Terms, Transition};

impl Controller {
    /// Starts all runnable actions, and ends the transitions that have none left.
    pub(super) fn advance_transitions(&mut self, now: Now, out: &mut Vec<Effect>) {
        let held = || self.in_flight.iter().filter(|(_, one)| one.is_held());
        let operations = self.running_operations(now).chain(held());
        let migrations = self.occupants(now).filter_map(|one| one.migration);
        let migrations = migrations.chain(held().filter_map(|(_, one)| one.migration()));
        let mut load = Load::new(self.config.options(), operations, migrations);
        for number in self.transitions.numbers() {
            let Some(mut transition) = self.transitions.take(number) else { continue };
            self.begin_actions(now, &mut transition, &mut load, out);
            while break_cycle(&mut transition.runner) {
                self.begin_actions(now, &mut transition, &mut load, out);
            }
            match transition.runner.progress() {
                Progress::Running => self.transitions.put_back(transition),
                Progress::Complete | Progress::Stopped => {
                    self.end_transition(now, &transition, out)
                }
            }
        }
    }

    fn begin_actions(
        &mut self,
        now: Now,
        Transition { terms, runner }: &mut Transition,
        load: &mut Load,
        out: &mut Vec<Effect>,
    ) {
        let held = self.hold_actions(now, runner, out);
        let final_stops = self.facts().final_stops(runner.graph());
        let is_held = |this: &mut Self, action: &GraphAction, out: &mut Vec<Effect>| {
            let closes = final_stops.iter().find(|(stop, _)| *stop == action.id);
            held.contains(&action.id)
                || closes.is_some_and(|one| this.prepare_final_stop(now, one.1, out))
        };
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
        runner.fire_all(|action| {
            if is_held(self, action, out) {
                return StartOutcome::NotYet;
            }
            if matches!(action.task, Task::Shutdown | Task::Agent(AgentAction::Promote))
                || may_be_needless(action)
            {
                has_postponed = true;
                return StartOutcome::NotYet;
            }
            self.begin(now, terms, action, load, &mut None, out)
        });
        if has_postponed {
            let status = &mut None;
            let is_probing = self.duty() == Duty::Dc && self.is_probing(&restarted);
            let left_promoted = self.left_promoted(runner);
            let unprobed = unprobed_nodes(runner, load);
            let awaits_probe = |action: &GraphAction| {
                (action.runs(&AgentAction::Promote)
                    && action.base_id().is_some_and(|id| left_promoted.contains(id)))
                    || (action.task == Task::Shutdown
                        && executing_node(action).is_some_and(|node| unprobed.contains(&node)))
            };
            runner.fire_all(|action| {
                if is_held(self, action, out)
                    || (is_probing && may_be_needless(action))
                    || awaits_probe(action)
                {
                    return StartOutcome::NotYet;
                }
                self.begin(now, terms, action, load, status, out)
            });
        }
    }

    /// Returns the actions that must wait although their inputs may be complete. Also skips the
    /// stops that a failed fencing has made pointless.
    fn hold_actions(
        &mut self,
        now: Now,
        runner: &mut Runner,
        out: &mut Vec<Effect>,
    ) -> BTreeSet<ActionId> {
        let mut held = self.facts().held_for_remotes(now, runner.graph());
        held.extend(self.facts().starts_held_for_guests(runner));
        held.extend(self.facts().held_for_replicas(runner.graph()));
        held.extend(self.held_for_operators(runner));
        self.skip_stops_behind_failed_fencings(runner);
        let open = [ActionState::Waiting, ActionState::InFlight];
        let delayed = &held | &self.precautionary_fencings(runner, &open);
        held.extend(premature_stops(runner.graph(), &delayed));
        held.extend(
            self.apply_remote_rule(now, out, |facts, requests| facts.list_starts(runner, requests)),
        );
        held.extend(self.facts().held_for_routers(runner.graph()));
        held.extend(self.facts().held_for_connection_probes(runner));
        held.extend(self.facts().held_for_guests(runner));
        held.extend(self.held_for_unfencings(runner));
        held
    }

    /// Skips the stops of healthy resources whose starts wait for a failed fencing. A later plan
    /// repeats the fencing and those moves.
    fn skip_stops_behind_failed_fencings(&self, runner: &mut Runner) {
        let failed = self.precautionary_fencings(runner, &[ActionState::Failed]);
        let stops = premature_stops(runner.graph(), &failed).into_iter();
        runner.skip(stops.filter(|id| runner.state(*id) == Some(ActionState::Waiting)).collect());
    }

    /// Returns the node on which an action makes its resource active, if it does so.
    fn activated_node(&self, action: &GraphAction) -> Option<NodeId> {
        let key = OperationKey::of_action(action)?;
        match action.migration().filter(|_| key.is(&AgentAction::MigrateTo)) {
            Some((_, name)) => self.cluster().member_named(name).or_else(|| self.remotes.id(name)),
            None => (!key.is_cancellation && key.operation.may_activate()).then_some(key.node),
        }
    }

    /// Returns the activations on nodes that an operator is unfencing.
    fn held_for_operators(&self, runner: &Runner) -> BTreeSet<ActionId> {
        let waiting = runner.actions_in(ActionState::Waiting);
        waiting
            .take_while(|_| self.doubts.has_unfencings())
            .filter(|one| {
                self.activated_node(one).is_some_and(|node| self.doubts.is_being_unfenced(node))
            })
            .map(|one| one.id)
            .collect()
    }

    fn end_transition(&mut self, now: Now, transition: &Transition, out: &mut Vec<Effect>) {
        let Transition { terms: Terms { plan, number, .. }, runner } = transition;
        let (plan, (done, _, waiting, failed)) = (*plan, runner.counts());
        let is_complete = runner.progress() == Progress::Complete;
        let what = match runner.aborted() {
            Some(abort) if waiting > 0 || (!is_complete && failed == 0) => {
                Some(JournalEvent::Aborted { plan, reason: abort.reason.clone() })
            }
            // A plan that has left actions to the next one is neither complete nor a failure.
            Some(_) | None => ((is_complete && done > 0) || waiting + failed > 0)
                .then_some(JournalEvent::Finished { plan, done, skipped: waiting + failed }),
        };
        if let Some(what) = what {
            Self::journal(now, what, out);
        }
        if failed == 0 && runner.aborted().is_none() && self.is_idle() {
            self.members.note_probed(&self.members.with_new_executor());
            self.remotes.note_completed_plan(&self.members);
            self.notify_remotes(now, remotes::Event::UpdateInventories, out);
        }
        // The scheduler resolves a cycle only in a plan without a fencing.
        let fences_member = |action: &GraphAction| {
            action.is_fencing()
                && executing_node(action)
                    .is_some_and(|node| self.nodes.nodelist().contains_key(&node))
        };
        if waiting > 0
            && runner.actions_in(ActionState::Done).any(fences_member)
            && !cycle(transition).is_empty()
        {
            self.want_plan(now, Urgency::Soon, Reason::Continued);
        }
        if *number == self.planning.last_transition() {
            let actions = cycle(transition).into_iter().filter_map(describe);
            self.planning.note_cycle(actions.collect());
        }
        self.forget_probed(now, out);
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

    fn begin(
        &mut self,
        now: Now,
        terms: &Terms,
        action: &GraphAction,
        load: &mut Load,
        status: &mut Option<Status>,
        out: &mut Vec<Effect>,
    ) -> StartOutcome {
        match (action.kind, &action.task) {
            (ActionKind::Pseudo, _) => {
                self.notify_remotes(now, remotes::Event::PseudoAction(action), out);
                StartOutcome::Done
            }
            (ActionKind::Resource, _) if self.is_joining(action) => StartOutcome::NotYet,
            (_, Task::Delete | Task::DeleteHistory) => self.forget_resource(now, action, out),
            (ActionKind::Resource, _) => {
                // A remote node is fenced if its connection is made too late.
                let connects = || action.base_id().is_some_and(|id| self.remotes.id(id).is_some());
                if !load.admits(action) && !terms.is_urgent(action) && !connects() {
                    return StartOutcome::NotYet;
                }
                let outcome = self.begin_operation(now, terms, action, out);
                if outcome == StartOutcome::InFlight {
                    load.add(action);
                    self.transitions.note_sent(action);
                }
                outcome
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
            (ActionKind::Cluster, Task::Fence) => {
                self.begin_fencing(now, terms.refer_to(action), action, out)
            }
            (ActionKind::Cluster, _) => StartOutcome::Failed,
        }
    }

    fn is_joining(&self, action: &GraphAction) -> bool {
        executing_node(action)
            .and_then(|node| self.members.get(node))
            .is_some_and(MemberState::is_joining)
    }

    fn begin_operation(
        &mut self,
        now: Now,
        terms: &Terms,
        action: &GraphAction,
        out: &mut Vec<Effect>,
    ) -> StartOutcome {
        let (Some(key), Some(resource)) = (OperationKey::of_action(action), &action.resource)
        else {
            return StartOutcome::Failed;
        };
        if self.is_forbidden(&key, resource) {
            return StartOutcome::Failed;
        }
        // A monitor that waits for its first run is not in the history, so each plan contains it.
        if let Some(monitor) = self
            .in_flight
            .get_mut(&key)
            .filter(|one| !key.runs_once() && one.has_same_parameters(action))
        {
            monitor.action = Some(terms.refer_to(action));
            return StartOutcome::InFlight;
        }
        let starts = key.may_activate();
        if starts && self.start_must_wait(now, resource) {
            return StartOutcome::NotYet;
        }
        // While an absent node may still join, the start that follows a stop would wait for it.
        let awaits_absent = self.doubts.listens(now.monotonic)
            && (self.config.options().ignores_quorum() || self.config.options().unfencing)
            && self.cluster().has_unsettled_node();
        if awaits_absent && key.changes_state() && !starts && !terms.is_urgent(action) {
            return StartOutcome::NotYet;
        }
        if !key.is_cancellation && self.is_busy(key.node, &key.resource) {
            return StartOutcome::NotYet;
        }
        if key.is(&AgentAction::Promote) && self.is_being_probed(&key.resource) {
            return StartOutcome::NotYet;
        }
        if self.is_needless(terms, action, &key) {
            return StartOutcome::Done;
        }
        if !self.members.get(key.node).is_some_and(MemberState::has_joined) {
            return StartOutcome::Failed;
        }
        let unrecorded = self.cluster().ignores_missing_quorum();
        // The first half of a migration already activates the resource on its target.
        let is_departure = key.is(&AgentAction::MigrateTo) && !unrecorded;
        if is_departure
            && self.activated_node(action).is_some_and(|node| !self.cluster().may_start(node))
        {
            return StartOutcome::NotYet;
        }
        // A start is held until the replicated log records that the node may run resources. Without
        // quorum and with `no-quorum-policy=ignore`, the log cannot be written.
        let is_held = starts && !unrecorded && !self.cluster().may_start(key.node);
        self.request(now, terms, action, key, is_held, out);
        StartOutcome::InFlight
    }

    /// Returns `true` if an operation must fail without being sent.
    fn is_forbidden(&self, key: &OperationKey, resource: &GraphResource) -> bool {
        // Fail starts and promotions if this node controls a partition without being the DC, unless
        // `no-quorum-policy=ignore` applies. A start must first be recorded in the replicated log,
        // which only the DC can write.
        let starts = key.may_activate();
        let unrecorded = self.cluster().ignores_missing_quorum();
        if self.duty() == Duty::Coordinator && starts && !unrecorded {
            return true;
        }
        // The plan may be older than the marks of the unfencings.
        if starts && self.awaits_unfencing_by_dc(key.node) {
            return true;
        }
        // A ticket may have been lost since the first half of a migration began.
        key.is(&AgentAction::MigrateFrom)
            && self.ticket_losses().stopped.contains(base_id(&resource.id))
    }

    /// Returns `true` while a resource must not become active, because it may be active elsewhere.
    fn start_must_wait(&self, now: Now, resource: &GraphResource) -> bool {
        let is_endangered =
            |node: NodeId| self.facts().could_be_active_on(node, base_id(&resource.id));
        if resource.class != "stonith" && self.unknown_members().any(is_endangered) {
            return true;
        }
        // A new connection displaces that of the other partition, which would then fence the remote
        // node.
        if self.remotes.id(base_id(&resource.id)).is_some() && self.cluster().has_unfenced_rival() {
            return true;
        }
        // If fencing is disabled, delay starts for a while as long as some nodes have not joined.
        // Nothing else prevents a start before a returning node has reported its resources.
        let listens = self.doubts.listens(now.monotonic) && !self.config.options().fencing;
        listens && self.not_joined().next().is_some()
    }

    /// Returns `true` for the notification of an instance that was stopped, and for an urgent
    /// action whose work an earlier transition has just done.
    fn is_needless(&self, terms: &Terms, action: &GraphAction, key: &OperationKey) -> bool {
        let follows = |done: &AgentAction| {
            let history = self.cluster().resource_history(key.node, &key.resource);
            history.and_then(|all| newest(all, |_| true)).is_some_and(|last| {
                last.get("operation") == Some(done.name()) && last.get("rc-code") == Some("0")
            })
        };
        (key.is(&AgentAction::Notify) && follows(&AgentAction::Stop))
            || (terms.may_repeat(action) && key.changes_state() && follows(&key.operation.action))
    }

    /// Returns `true` if a non-recurring operation is in flight for the resource on the node.
    pub(super) fn is_busy(&self, node: NodeId, resource: &ResourceId) -> bool {
        self.in_flight.of(node, resource).any(|(key, _)| key.runs_once())
    }
}

/// Returns the nodes with a probe that waits while `load` allows no further operation.
fn unprobed_nodes(runner: &Runner, load: &Load) -> BTreeSet<NodeId> {
    let unsent = runner.actions_in(ActionState::Waiting).take_while(|_| load.is_exhausted());
    unsent
        .filter_map(OperationKey::of_action)
        .filter(OperationKey::is_probe)
        .map(|key| key.node)
        .collect()
}

/// Returns the actions of a stopped transition that wait for each other.
fn cycle(Transition { runner, .. }: &Transition) -> Vec<&GraphAction> {
    let (.., failed) = runner.counts();
    if failed == 0 && runner.aborted().is_none() { runner.cycle() } else { Vec::new() }
}

/// Lets an unfencing in an ordering cycle run. Returns `false` if there is none.
///
/// Such a cycle arises when an unfencing waits for a resource to stop, that stop waits for a probe,
/// and all probes wait for the unfencing.
///
/// Held actions do not delay the unfencing unless it depends on them, because they may be held for
/// one of those probes.
fn break_cycle(runner: &mut Runner) -> bool {
    let unfences = |action: &&GraphAction| action.meta("stonith_action") == Some("on");
    if runner.has_actions_in_flight()
        || runner.actions_in(ActionState::Failed).next().is_some()
        || runner.aborted().is_some()
        || !runner.actions_in(ActionState::Waiting).any(|action| unfences(&action))
    {
        return false;
    }
    // The inputs include the unfencing itself, so none is released twice.
    let is_stuck = |id: &ActionId| {
        let inputs = runner.graph().with_inputs(vec![*id]);
        !runner.due().any(|action| inputs.contains(&action.id))
    };
    let unfencing = runner.cycle().into_iter().filter(unfences).map(|one| one.id).find(is_stuck);
    let Some(id) = unfencing else { return false };
    runner.release(id);
    true
}

#[cfg(test)]
mod tests {
    use super::{Runner, StartOutcome, break_cycle};
    use crate::core::graph::TransitionGraph;
    use crate::core::testing::{cluster_event, graph, operation};

    /// Returns a cycle of an unfencing, a probe and a stop, and the held action 4.
    fn runner(inputs_of_stop: &[u32]) -> Runner {
        let after_stop =
            "<inputs><trigger><rsc_op id='3' operation='x' operation_key='x'/></trigger></inputs>";
        let unfencing = cluster_event(1, "stonith", 2)
            .replace("</crm_event>", "<attributes CRM_meta_stonith_action='on'/></crm_event>")
            .replace("<inputs/>", after_stop);
        let plan = [
            unfencing,
            operation(2, "monitor", 2, 0, &[1]),
            operation(3, "stop", 3, 0, inputs_of_stop),
            operation(4, "start", 1, 0, &[]),
        ];
        let root = cib::parse(&graph(&plan.concat())).unwrap();
        let mut runner = Runner::new(TransitionGraph::from_xml(&root).unwrap());
        runner.fire_all(|_| StartOutcome::NotYet);
        runner
    }

    #[test]
    fn a_held_action_keeps_an_unfencing_in_its_cycle_only_if_it_precedes_it() {
        assert!(!break_cycle(&mut runner(&[2, 4])));
        let mut runner = runner(&[2]);
        assert!(break_cycle(&mut runner));
        assert!(runner.due().any(|action| action.id.0 == 1));
        assert!(!break_cycle(&mut runner));
    }
}
