//! The transitions in progress, and the rule that keeps them apart.
//!
//! **While an operation runs, no action of a newer plan begins on a related resource.**
//! [`pengine::relations`] defines "related". Both the operation's configuration and the new one
//! count.
//!
//! 1. A change aborts all transitions. An aborted transition starts only its *follow-ups*: the
//!    notifications after an operation, and the second half of a live migration.
//! 2. When a plan is requested, the resources with operations and their relatives are *busy*. The
//!    older transitions keep these, and give up all other actions.
//! 3. The new plan leaves out its actions on busy resources, and the shutdown of occupied nodes. So
//!    the controller never acts on the scheduler's view of an unfinished operation.
//! 4. When a set of related resources has no operation left, another plan is made. Nothing has
//!    changed, so this *continuation* aborts nothing. A set needs none if a transition that was not
//!    aborted has done all its work. The periodic recheck is a continuation, too.
//!
//! The recovery of a node never waits: its fencing, the stop of a failed guest, and the new
//! connection to a lost remote node. Neither does a stop for lost quorum or a lost ticket, because
//! another partition or site is about to start the resource.

mod busy;
mod notices;
mod transition;

use std::collections::{BTreeMap, BTreeSet};

use model::journal::Reason;
use model::{AgentAction, NodeId, ResourceId, base_id};

pub(super) use busy::{Busy, Occupant, PlanFacts, RemoteNode};
pub(super) use transition::{Terms, Transition};

use super::graph::{ActionId, ActionRef, GraphAction, TransitionGraph};
use super::in_flight::{OperationKey, executing_node};
use super::runner::{ABORT_ALL, ActionState, Runner};
use super::task::Task;

/// The transitions in progress.
#[derive(Clone, Debug, Default)]
pub(super) struct Transitions {
    by_number: BTreeMap<u64, Transition>,
    /// The resources that were busy when the last plan was requested.
    busy: Busy,
    notices: notices::Notices,
    /// The terms of the last plan.
    last: Option<Terms>,
    /// The operations that the last plan has left out.
    deferred: BTreeSet<OperationKey>,
    /// The starts of the transitions when the last plan was requested.
    starts: PlannedStarts,
    /// The resources whose own operation delays an urgent action of the last plan.
    urgent_after: BTreeSet<String>,
    /// `true` if an operation that no plan knows has ended since the last plan was requested.
    has_stray_result: bool,
    /// `true` if a rule or a failure may have expired since the last plan was requested.
    needs_recheck: bool,
    /// `true` from an abort until its operations are withdrawn.
    must_withdraw: bool,
}

/// The starts of the transitions that were not aborted.
#[derive(Clone, Debug, Default)]
struct PlannedStarts {
    begun: BTreeSet<OperationKey>,
    waiting: BTreeSet<OperationKey>,
}

impl Transitions {
    /// Returns `true` if no transition runs and no resource waits for a continuation.
    pub(super) fn is_idle(&self) -> bool {
        self.by_number.is_empty() && !self.awaits_continuation()
    }

    /// Returns `true` if resources were busy when the last plan was requested.
    pub(super) fn has_busy_resources(&self) -> bool {
        !self.busy.is_empty()
    }

    /// Returns `true` if the last plan has left work to a later one.
    pub(super) fn awaits_continuation(&self) -> bool {
        self.busy.awaits_any()
    }

    /// Returns `true` if the last plan has left a resource to a later one.
    pub(super) fn is_awaited(&self, resource: &str) -> bool {
        self.busy.is_awaited(resource)
    }

    /// Returns `true` if a resource was migrating when the last plan was requested.
    pub(super) fn was_migrating(&self, resource: &str) -> bool {
        self.busy.is_migrating(base_id(resource))
    }

    /// Returns `true` if a transition that was not aborted has an action left for a resource.
    pub(super) fn will_act_on(&self, resource: &str) -> bool {
        let runners = self.runners().filter(|runner| runner.aborted().is_none());
        runners
            .flat_map(|runner| runner.actions_in(ActionState::Waiting))
            .any(|action| action.base_id() == Some(resource))
    }

    /// Returns the runners of all transitions, oldest first.
    pub(super) fn runners(&self) -> impl Iterator<Item = &Runner> {
        self.by_number.values().map(|transition| &transition.runner)
    }

    /// Returns the numbers of all transitions, oldest first.
    pub(super) fn numbers(&self) -> Vec<u64> {
        self.by_number.keys().copied().collect()
    }

    /// Removes a transition. The caller advances it, and puts it back unless it has ended.
    pub(super) fn take(&mut self, number: u64) -> Option<Transition> {
        self.by_number.remove(&number)
    }

    pub(super) fn put_back(&mut self, transition: Transition) {
        self.by_number.insert(transition.terms.number, transition);
    }

    pub(super) fn abort(&mut self, reason: &Reason) {
        self.must_withdraw = true;
        for transition in self.by_number.values_mut() {
            if transition.runner.abort(ABORT_ALL, reason.clone()) {
                // The change may forbid the stop on the source of a migration.
                transition.runner.retain_follow_ups(|action| !action.runs(&AgentAction::Stop));
            }
        }
    }

    /// Aborts only the actions on the relatives of a resource.
    pub(super) fn abort_related(&mut self, resource: &str) {
        for Transition { terms, runner } in self.by_number.values_mut() {
            let related: BTreeSet<_> =
                terms.relations.set_of(resource).iter().map(String::as_str).collect();
            let open = runner.actions_in(ActionState::Waiting).filter(|action| {
                !runner.is_follow_up(action.id)
                    && action.base_id().is_some_and(|id| related.contains(id))
            });
            runner.skip(open.map(|action| action.id).collect());
        }
    }

    /// Returns `true` once after each abort.
    pub(super) fn take_abort(&mut self) -> bool {
        std::mem::take(&mut self.must_withdraw)
    }

    /// Returns `true` if the transition of an action would still begin it.
    pub(super) fn wants(&self, action: ActionRef) -> bool {
        self.by_number.get(&action.transition).is_some_and(|Transition { runner, .. }| {
            runner.state(action.id) == Some(ActionState::InFlight)
                && (runner.aborted().is_none() || runner.is_follow_up(action.id))
        })
    }

    /// Returns the number of the plan that has an action, while its transition lasts.
    pub(super) fn plan_of(&self, action: Option<ActionRef>) -> Option<u64> {
        Some(self.by_number.get(&action?.transition)?.terms.plan)
    }

    /// Completes an action. Returns `false` if no transition was waiting for it.
    pub(super) fn finish(&mut self, action: Option<ActionRef>, has_succeeded: bool) -> bool {
        self.runner_of(action).is_some_and(|(runner, id)| {
            if has_succeeded { runner.confirm(id) } else { runner.fail(id) }
        })
    }

    /// Gives up an action that did not begin.
    pub(super) fn skip(&mut self, action: Option<ActionRef>) {
        if let Some((runner, id)) = self.runner_of(action) {
            runner.skip(vec![id]);
        }
    }

    fn runner_of(&mut self, action: Option<ActionRef>) -> Option<(&mut Runner, ActionId)> {
        let ActionRef { transition, id } = action?;
        Some((&mut self.by_number.get_mut(&transition)?.runner, id))
    }

    /// Returns the follow-ups that are due but have not been sent, for example because of a limit.
    pub(super) fn due_follow_ups(&self) -> impl Iterator<Item = Occupant<'_>> {
        self.by_number.values().flat_map(|Transition { terms, runner }| {
            runner.due_follow_ups().filter_map(|action| {
                let (resource, node) = (action.base_id()?, executing_node(action)?);
                Some(Occupant {
                    resource,
                    node,
                    migration: action.migration(),
                    relations: &terms.relations,
                })
            })
        })
    }

    /// Leaves everything but the `busy` resources to the plan that the controller on `dc` is about
    /// to request. `running` has the actions whose results are still expected.
    pub(super) fn hand_over(&mut self, mut busy: Busy, running: &BTreeSet<ActionRef>, dc: NodeId) {
        let (mut in_progress, mut partial) = (BTreeSet::new(), BTreeSet::new());
        self.starts = PlannedStarts::default();
        for Transition { terms, runner } in self.by_number.values_mut() {
            let is_free = |action: &&GraphAction| {
                matches!(action.task, Task::Fence | Task::Shutdown)
                    || action.base_id().is_some_and(|id| busy.set_of(id).is_none())
            };
            let free = runner.actions_in(ActionState::Waiting).filter(is_free);
            let begun = runner.actions_in(ActionState::InFlight);
            let lost = begun.filter(|action| !running.contains(&terms.refer_to(action)));
            runner.skip(free.chain(lost).map(|action| action.id).collect());
            let sets_in = |states: [ActionState; 2]| {
                let actions = states.into_iter().flat_map(|state| runner.actions_in(state));
                actions
                    .filter_map(|one| Some((busy.set_of(one.base_id()?)?, one.id)))
                    .collect::<Vec<_>>()
            };
            let open = sets_in([ActionState::InFlight, ActionState::Waiting]);
            if runner.aborted().is_none() {
                let own: BTreeSet<_> = open.iter().map(|(set, _)| *set).collect();
                let dropped = sets_in([ActionState::Skipped, ActionState::Failed]);
                partial.extend(dropped.iter().map(|(set, _)| *set).filter(|set| own.contains(set)));
                in_progress.extend(own);
                self.starts.waiting.extend(starts(runner, ActionState::Waiting));
                self.starts.begun.extend(starts(runner, ActionState::InFlight));
                self.starts.begun.extend(starts(runner, ActionState::Done));
            }
            // The DC must not leave, because the next one would not know the follow-ups.
            if let Some((set, _)) = open.iter().find(|(_, id)| runner.is_follow_up(*id)) {
                busy.occupy(dc, *set);
            }
        }
        busy.note_in_progress(in_progress, partial, &self.busy);
        if std::mem::take(&mut self.needs_recheck) {
            busy.await_all();
        }
        self.urgent_after.clear();
        (self.busy, self.has_stray_result) = (busy, false);
    }

    /// Starts the transition of the plan that was requested at the last [`Self::hand_over`].
    pub(super) fn begin(
        &mut self,
        mut terms: Terms,
        mut graph: TransitionGraph,
        facts: &PlanFacts,
    ) -> &Runner {
        let PlanFacts { remotes, urgent_stops, urgent_probes, source_stops } = facts;
        self.notices.read(&graph);
        self.last = Some(terms.clone());
        terms.follow_ups = self.busy.run_first(&mut graph, source_stops);
        self.busy.add_remote_nodes(remotes, &graph);
        let recovery = self.busy.node_recovery(&graph, facts);
        terms.urgent = self.busy.urgent(&graph, urgent_stops);
        terms.recovery.extend(recovery.actions);
        terms.urgent.extend(self.busy.overtaking_probes(&graph, urgent_probes));
        self.urgent_after = self.busy.migrations_before(&graph, urgent_stops);
        self.urgent_after.extend(recovery.after);
        let urgent = terms.urgent.iter().filter_map(|id| graph.actions.get(id));
        terms.overtaking =
            urgent.filter(|one| self.busy.had_operation(one)).map(|one| one.id).collect();
        let deferred = self.busy.deferred(&mut graph, &terms, &recovery.in_doubt);
        let mut transition = Transition::new(terms, graph);
        transition.runner.skip(deferred.into_iter().collect());
        let promotions = unprobed_promotions(&transition.runner);
        transition.runner.skip(promotions);
        let is_outside = |action: &GraphAction| match action.base_id() {
            Some(id) => self.busy.set_of(id).is_none(),
            None => matches!(action.task, Task::Fence | Task::Shutdown),
        };
        if transition.runner.actions_in(ActionState::Skipped).any(is_outside) {
            self.busy.await_all();
        }
        self.await_changed_sets(&transition.runner);
        let skipped = transition.runner.actions_in(ActionState::Skipped);
        let is_left = |id: &str| self.busy.set_of(id).is_none() || self.busy.is_awaited(id);
        let left = skipped.filter(|action| action.base_id().is_some_and(is_left));
        self.deferred = left.filter_map(OperationKey::of_action).collect();
        &self.by_number.entry(transition.terms.number).or_insert(transition).runner
    }

    /// Gives a set a continuation if a new plan places it elsewhere than the transition at work on it.
    /// The places of unrelated resources can decide between equally good nodes.
    fn await_changed_sets(&mut self, new: &Runner) {
        let PlannedStarts { begun, waiting } = std::mem::take(&mut self.starts);
        let wanted = starts(new, ActionState::Skipped).filter(|key| !begun.contains(key)).collect();
        for key in waiting.symmetric_difference(&wanted) {
            self.busy.await_set_of(base_id(key.resource.as_str()));
        }
    }

    pub(super) fn note_fenced(&mut self, node: NodeId) {
        self.notices.note_fenced(node);
    }

    pub(super) fn note_sent(&mut self, action: &GraphAction) {
        self.notices.note_sent(action);
    }

    /// Begins a transition for the notifications after a fencing that no other one has sent.
    pub(super) fn send_notices(&mut self, number: impl FnOnce() -> u64) {
        // A transition keeps its actions on the resources that it is still working on.
        let will_send = |notice: &GraphAction| {
            self.by_number.values().any(|Transition { terms, runner }| {
                let related = terms.relations.set_of(notice.base_id().unwrap_or_default());
                let is_related =
                    |one: &GraphAction| related.iter().any(|id| one.base_id() == Some(id.as_str()));
                runner.aborted().is_none()
                    && runner.actions_in(ActionState::Waiting).any(|one| one == notice)
                    && runner.actions_in(ActionState::InFlight).any(is_related)
            })
        };
        if let Some((graph, last)) = self.notices.take_due(will_send).zip(self.last.clone()) {
            let mut transition = Transition::new(Terms { number: number(), ..last }, graph);
            // It has only follow-ups, and leaves the other work on its sets to a continuation.
            transition.runner.abort(ABORT_ALL, Reason::FencingNotice);
            self.put_back(transition);
        }
    }

    /// Records the end of an operation that no transition was waiting for.
    pub(super) fn note_stray_result(&mut self, resource: &str) {
        self.has_stray_result |= !self.busy.is_awaited(resource);
    }

    /// Has all resources planned again, each once its transition is done with it. An abort would end
    /// the recovery from a failure that has just expired.
    pub(super) fn note_recheck(&mut self) {
        self.needs_recheck = true;
    }

    pub(super) fn needs_recheck(&self) -> bool {
        self.needs_recheck
    }

    /// Returns `true` if a continuation is due, given the resources that have operations now.
    pub(super) fn needs_continuation<'a>(&self, running: impl Iterator<Item = &'a str>) -> bool {
        self.has_stray_result || self.needs_recheck || self.busy.has_free_set(running)
    }

    /// Returns a resource whose operation has delayed an urgent action, and that is not among the
    /// `running` ones any more.
    pub(super) fn ended_delay<'a>(&self, running: impl Iterator<Item = &'a str>) -> Option<&str> {
        self.urgent_after.first()?;
        let running: BTreeSet<_> = running.collect();
        self.urgent_after.iter().map(String::as_str).find(|id| !running.contains(id))
    }

    /// Returns the operations that the last plan has left to a continuation.
    pub(super) fn deferred(&self) -> impl Iterator<Item = &OperationKey> {
        self.deferred.iter()
    }

    /// Returns the first of the `running` operations in each set that waits for a continuation,
    /// with the resources of that set whose state the last plan would have changed.
    pub(super) fn obstacles<'a>(
        &self,
        running: &[&'a OperationKey],
    ) -> BTreeMap<&'a OperationKey, BTreeSet<ResourceId>> {
        let set_of = |key: &OperationKey| self.busy.waiting_set_of(base_id(key.resource.as_str()));
        let mut by_set = BTreeMap::new();
        for (set, key) in running.iter().filter_map(|key| Some((set_of(key)?, *key))) {
            by_set.entry(set).or_insert((key, BTreeSet::new()));
        }
        let running: BTreeSet<_> = running.iter().copied().collect();
        for key in self.deferred.iter().filter(|key| key.changes_state() && !running.contains(key))
        {
            if let Some((_, waiting)) = set_of(key).and_then(|set| by_set.get_mut(&set)) {
                waiting.insert(base_id(key.resource.as_str()).into());
            }
        }
        by_set.into_values().collect()
    }
}

/// Returns the actions in `state` that make a resource active on a node.
fn starts(runner: &Runner, state: ActionState) -> impl Iterator<Item = OperationKey> {
    runner
        .actions_in(state)
        .filter(|one| one.runs(&AgentAction::Start) || one.runs(&AgentAction::MigrateFrom))
        .filter_map(OperationKey::of_action)
}

/// Returns the promotions of resources that have a skipped probe. The scheduler does not order a
/// promotion after the probes, although they may find a promoted instance.
fn unprobed_promotions(runner: &Runner) -> Vec<ActionId> {
    let probes = runner.actions_in(ActionState::Skipped).filter(|one| one.is_probe());
    let unprobed: BTreeSet<&str> = probes.filter_map(GraphAction::base_id).collect();
    runner
        .actions_in(ActionState::Waiting)
        .filter(|one| one.runs(&AgentAction::Promote))
        .filter(|one| one.base_id().is_some_and(|id| unprobed.contains(id)))
        .map(|one| one.id)
        .collect()
}
