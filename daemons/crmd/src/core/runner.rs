//! Executes a transition graph by deciding which actions may start and when the transition is
//! finished.
//!
//! The controller and the simulator share this code. It performs no I/O: the caller executes the
//! actions and reports their results.

use std::collections::{BTreeMap, BTreeSet};

use model::journal::Reason;

use super::graph::{ActionId, ActionKind, GraphAction, Synapse, TransitionGraph};
use super::task::Task;

/// The abort priority that blocks all actions except those with infinite priority.
pub const ABORT_ALL: i64 = 1_000_000;

/// The outcome of an attempt to start an action.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StartOutcome {
    /// The action is running. The caller will report its result with `confirm` or `fail`.
    InFlight,
    /// The action cannot start yet. It is offered again in a later pass.
    NotYet,
    /// The action completed immediately, as pseudo-actions and simulated actions do.
    Done,
    /// The action failed immediately.
    Failed,
    /// The action failed immediately. From now on, only pseudo-actions and actions with the highest
    /// priority may start.
    FailedLast,
}

/// The execution state of an action.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ActionState {
    /// The action has not started.
    Waiting,
    /// The action has started and has no result yet.
    InFlight,
    /// The action finished with the expected result.
    Done,
    /// The action finished with an unexpected result.
    Failed,
    /// The action is left to a later plan.
    Skipped,
}

/// The execution state of a transition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Progress {
    /// At least one action is in flight or may start.
    Running,
    /// All actions have succeeded.
    Complete,
    /// No action is in flight and none can start, because of an abort, a failure or unsatisfied
    /// inputs.
    Stopped,
}

/// The priority and reason of a transition abort.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Abort {
    /// The minimum priority that an action needs in order to start.
    pub priority: i64,
    /// The reason shown in logs and status output.
    pub reason: Reason,
}

/// The execution state of a transition graph: which actions are waiting, running or finished.
#[derive(Clone, Debug)]
pub struct Runner {
    graph: TransitionGraph,
    states: BTreeMap<ActionId, ActionState>,
    /// The fencings and unfencings. Several rules look at them after each result.
    fence_actions: Vec<ActionId>,
    /// The number of unsatisfied inputs of each synapse.
    missing: Vec<usize>,
    synapse_of: BTreeMap<ActionId, usize>,
    /// For each action, the indices of the synapses that wait for it.
    waiters: BTreeMap<ActionId, Vec<usize>>,
    /// The synapses that have not started and whose inputs are all satisfied. This set avoids a
    /// scan of the graph after each result.
    ready: BTreeSet<usize>,
    in_flight: usize,
    /// The actions that start even after an abort, once their inputs have succeeded.
    follow_ups: BTreeSet<ActionId>,
    abort: Option<Abort>,
    /// `true` after a simulated failure. Only pseudo-actions and actions with the highest priority,
    /// such as stop notifications, may then start.
    acts_no_more: bool,
}

impl Runner {
    /// Creates a runner in which no action has started.
    pub fn new(graph: TransitionGraph) -> Self {
        let mut waiters: BTreeMap<ActionId, Vec<usize>> = BTreeMap::new();
        let mut missing = Vec::with_capacity(graph.synapses.len());
        let mut synapse_of = BTreeMap::new();
        for (index, synapse) in graph.synapses.iter().enumerate() {
            synapse_of.extend(synapse.actions.iter().map(|id| (*id, index)));
            for input in &synapse.inputs {
                waiters.entry(*input).or_default().push(index);
            }
            missing.push(synapse.inputs.len());
        }
        let fence_actions = graph.actions.values().filter(|action| action.task == Task::Fence);
        Self {
            fence_actions: fence_actions.map(|action| action.id).collect(),
            states: graph.actions.keys().map(|id| (*id, ActionState::Waiting)).collect(),
            ready: (0..missing.len()).filter(|index| missing[*index] == 0).collect(),
            missing,
            synapse_of,
            waiters,
            in_flight: 0,
            follow_ups: BTreeSet::new(),
            abort: None,
            acts_no_more: false,
            graph,
        }
    }

    pub fn graph(&self) -> &TransitionGraph {
        &self.graph
    }

    pub fn action(&self, id: ActionId) -> Option<&GraphAction> {
        self.graph.actions.get(&id)
    }

    pub fn state(&self, id: ActionId) -> Option<ActionState> {
        self.states.get(&id).copied()
    }

    /// Returns the fencings and unfencings in any state, without a scan of the graph.
    pub fn fence_actions(&self) -> impl Iterator<Item = &GraphAction> {
        self.fence_actions.iter().filter_map(|id| self.action(*id))
    }

    pub fn has_actions_in_flight(&self) -> bool {
        self.in_flight > 0
    }

    /// Returns the numbers of actions that are done, in flight, waiting and failed, in that order.
    pub fn counts(&self) -> (usize, usize, usize, usize) {
        self.states.values().fold((0, 0, 0, 0), |(d, i, w, f), state| match state {
            ActionState::Done => (d + 1, i, w, f),
            ActionState::InFlight => (d, i + 1, w, f),
            ActionState::Waiting => (d, i, w + 1, f),
            ActionState::Failed => (d, i, w, f + 1),
            ActionState::Skipped => (d, i, w, f),
        })
    }

    /// Makes one pass over the graph and calls `act` for each action that may start. Returns the
    /// number of actions started.
    ///
    /// An action that completes immediately can unblock later actions in the same pass.
    pub fn fire(&mut self, mut act: impl FnMut(&GraphAction) -> StartOutcome) -> usize {
        let mut fired = 0;
        let mut from = 0;
        while let Some(index) = self.ready.range(from..).next().copied() {
            from = index + 1;
            if !self.may_begin(index) {
                continue;
            }
            self.ready.remove(&index);
            for id in self.graph.synapses[index].actions.clone() {
                let waits = self.states.get(&id) == Some(&ActionState::Waiting);
                let Some(action) = self.graph.actions.get(&id).filter(|_| waits) else { continue };
                let began = act(action);
                fired += usize::from(began != StartOutcome::NotYet);
                match began {
                    StartOutcome::InFlight => self.note_in_flight(id),
                    StartOutcome::NotYet => {
                        self.ready.insert(index);
                        break;
                    }
                    StartOutcome::Done => self.set_state(id, ActionState::Done),
                    StartOutcome::Failed => self.set_state(id, ActionState::Failed),
                    StartOutcome::FailedLast => {
                        self.set_state(id, ActionState::Failed);
                        self.acts_no_more = true;
                    }
                }
            }
        }
        fired
    }

    /// Repeats `fire` until no more actions can start. Returns the number of actions started.
    pub fn fire_all(&mut self, mut act: impl FnMut(&GraphAction) -> StartOutcome) -> usize {
        let mut total = 0;
        loop {
            let fired = self.fire(&mut act);
            total += fired;
            if fired == 0 {
                return total;
            }
        }
    }

    /// Marks an action as successful. Returns `false` if the action is not in flight.
    pub fn confirm(&mut self, id: ActionId) -> bool {
        self.finish(id, ActionState::Done)
    }

    /// Marks an action as failed, which blocks its dependents unless they have infinite priority.
    /// Returns `false` if the action is not in flight.
    ///
    /// This does not abort the transition.
    pub fn fail(&mut self, id: ActionId) -> bool {
        self.finish(id, ActionState::Failed)
    }

    /// Aborts the transition, so that actions with a priority below `priority` no longer start.
    /// Returns `false` if the transition was already aborted with at least that priority.
    pub fn abort(&mut self, priority: i64, reason: impl Into<Reason>) -> bool {
        if self.abort.as_ref().is_some_and(|abort| abort.priority >= priority) {
            return false;
        }
        self.abort = Some(Abort { priority, reason: reason.into() });
        true
    }

    /// Returns the priority and reason of the abort, if the transition was aborted.
    pub fn aborted(&self) -> Option<&Abort> {
        self.abort.as_ref()
    }

    /// Returns the actions in dependency cycles, which can never start. Actions that merely depend
    /// on a cycle are excluded.
    pub fn cycle(&self) -> Vec<&GraphAction> {
        let waiting = self.states.iter().filter(|(_, state)| **state == ActionState::Waiting);
        let mut left: BTreeSet<ActionId> = waiting.map(|(id, _)| *id).collect();
        loop {
            let is_left = |synapse: &&Synapse| synapse.actions.iter().any(|id| left.contains(id));
            let synapses = self.graph.synapses.iter().filter(is_left);
            let awaited: BTreeSet<ActionId> =
                synapses.flat_map(|synapse| &synapse.inputs).copied().collect();
            let before = left.len();
            left.retain(|id| awaited.contains(id));
            if left.len() == before {
                return left.iter().filter_map(|id| self.graph.actions.get(id)).collect();
            }
        }
    }

    /// Allows an action to start without waiting for its inputs.
    pub fn release(&mut self, id: ActionId) {
        self.ready.extend(self.synapse_of.get(&id));
    }

    /// Returns the state of the transition. `fire_all` must have been called since the last change.
    pub fn progress(&self) -> Progress {
        if self.in_flight > 0 {
            return Progress::Running;
        }
        if self.states.values().all(|state| *state == ActionState::Done) {
            return Progress::Complete;
        }
        if self.ready.iter().any(|index| self.is_allowed(*index)) {
            Progress::Running
        } else {
            Progress::Stopped
        }
    }

    /// Lets actions start even after an abort.
    pub fn add_follow_ups(&mut self, actions: impl IntoIterator<Item = ActionId>) {
        self.follow_ups.extend(actions);
    }

    /// Turns the follow-ups that `keep` rejects into ordinary actions.
    pub fn retain_follow_ups(&mut self, keep: impl Fn(&GraphAction) -> bool) {
        self.follow_ups.retain(|id| self.graph.actions.get(id).is_some_and(&keep));
    }

    /// Returns `true` if an action starts even after an abort.
    pub fn is_follow_up(&self, id: ActionId) -> bool {
        self.follow_ups.contains(&id)
    }

    /// Returns the follow-ups that have not started although their inputs are complete.
    pub fn due_follow_ups(&self) -> impl Iterator<Item = &GraphAction> {
        let ready = self.ready.iter().take_while(|_| !self.follow_ups.is_empty());
        let ids = ready.flat_map(|index| &self.graph.synapses[*index].actions);
        ids.filter(|id| self.is_follow_up(**id)).filter_map(|id| self.action(*id))
    }

    /// Returns the actions that have not started although their inputs are complete.
    pub fn due(&self) -> impl Iterator<Item = &GraphAction> {
        let ids = self.ready.iter().flat_map(|index| &self.graph.synapses[*index].actions);
        ids.filter_map(|id| self.action(*id))
    }

    /// Returns the actions in a state.
    pub fn actions_in(&self, state: ActionState) -> impl Iterator<Item = &GraphAction> {
        let all = self.graph.actions.values().zip(self.states.values());
        all.filter(move |(_, own)| **own == state).map(|(action, _)| action)
    }

    /// Leaves unfinished actions, and all that depend on them, to a later plan.
    pub fn skip(&mut self, mut open: Vec<ActionId>) {
        while let Some(id) = open.pop() {
            match self.state(id) {
                Some(ActionState::Waiting) => {}
                Some(ActionState::InFlight) => self.in_flight -= 1,
                Some(ActionState::Done | ActionState::Failed | ActionState::Skipped) | None => {
                    continue;
                }
            }
            self.states.insert(id, ActionState::Skipped);
            if let Some(index) = self.synapse_of.get(&id) {
                self.ready.remove(index);
            }
            let waiters = self.waiters.get(&id).into_iter().flatten();
            open.extend(waiters.flat_map(|index| &self.graph.synapses[*index].actions));
        }
    }

    /// Returns `true` unless an abort blocks this synapse.
    fn is_allowed(&self, index: usize) -> bool {
        let Synapse { priority, actions, .. } = &self.graph.synapses[index];
        self.abort.as_ref().is_none_or(|abort| *priority >= abort.priority)
            || actions.iter().any(|id| self.is_follow_up(*id))
    }

    fn may_begin(&self, index: usize) -> bool {
        if !self.is_allowed(index) {
            return false;
        }
        let synapse = &self.graph.synapses[index];
        let mut actions = synapse.actions.iter().filter_map(|id| self.graph.actions.get(id));
        let all = !self.acts_no_more || synapse.priority >= ABORT_ALL;
        let wanted = |action: &GraphAction| all || action.kind == ActionKind::Pseudo;
        actions.all(wanted)
    }

    fn note_in_flight(&mut self, id: ActionId) {
        self.states.insert(id, ActionState::InFlight);
        self.in_flight += 1;
    }

    fn finish(&mut self, id: ActionId, state: ActionState) -> bool {
        if self.states.get(&id) != Some(&ActionState::InFlight) {
            return false;
        }
        self.in_flight = self.in_flight.saturating_sub(1);
        self.set_state(id, state);
        true
    }

    fn set_state(&mut self, id: ActionId, state: ActionState) {
        self.states.insert(id, state);
        for index in self.waiters.get(&id).into_iter().flatten() {
            let survives = self.graph.synapses[*index].priority >= ABORT_ALL;
            if state == ActionState::Done || survives {
                self.missing[*index] = self.missing[*index].saturating_sub(1);
                let is_skipped = |id| self.states.get(id) == Some(&ActionState::Skipped);
                let actions = &self.graph.synapses[*index].actions;
                if self.missing[*index] == 0 && !actions.iter().any(is_skipped) {
                    self.ready.insert(*index);
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Progress, Runner, StartOutcome};
    use crate::core::graph::{ActionId, TransitionGraph};

    /// Returns a runner with three actions. Action 2 depends on action 1, and action 3 is
    /// independent.
    fn runner() -> Runner {
        let text = r#"<transition_graph transition_id="1">
            <synapse id="0"><action_set>
              <rsc_op id="2" operation="start" operation_key="b_start_0" on_node="n1"/>
            </action_set><inputs><trigger>
              <rsc_op id="1" operation="start" operation_key="a_start_0" on_node="n1"/>
            </trigger></inputs></synapse>
            <synapse id="1"><action_set>
              <rsc_op id="1" operation="start" operation_key="a_start_0" on_node="n1"/>
            </action_set><inputs/></synapse>
            <synapse id="2" priority="1000000"><action_set>
              <rsc_op id="3" operation="stop" operation_key="c_stop_0" on_node="n2"/>
            </action_set><inputs/></synapse>
          </transition_graph>"#;
        Runner::new(TransitionGraph::from_xml(&cib::parse(text).unwrap()).unwrap())
    }

    fn begin(runner: &mut Runner) -> Vec<u64> {
        let mut begun = Vec::new();
        runner.fire_all(|action| {
            begun.push(action.id.0);
            StartOutcome::InFlight
        });
        begun
    }

    #[test]
    fn an_action_waits_for_its_inputs() {
        let mut runner = runner();
        assert_eq!(begin(&mut runner), [1, 3]);
        assert!(runner.confirm(ActionId(1)));
        assert!(!runner.confirm(ActionId(1)), "a result counts once");
        assert_eq!(begin(&mut runner), [2]);
        runner.confirm(ActionId(2));
        assert_eq!(runner.progress(), Progress::Running);
        runner.confirm(ActionId(3));
        assert_eq!(runner.progress(), Progress::Complete);
    }

    #[test]
    fn an_action_listed_before_its_input_starts_in_the_next_pass() {
        let mut runner = runner();
        let mut pass = || {
            let mut begun = Vec::new();
            runner.fire(|action| {
                begun.push(action.id.0);
                StartOutcome::Done
            });
            begun
        };
        assert_eq!([pass(), pass(), pass()], [vec![1, 3], vec![2], vec![]]);
        assert_eq!(runner.progress(), Progress::Complete);
    }

    #[test]
    fn a_failed_action_blocks_its_dependents() {
        let mut runner = runner();
        begin(&mut runner);
        runner.fail(ActionId(1));
        runner.confirm(ActionId(3));
        assert_eq!(begin(&mut runner), [0_u64; 0]);
        assert_eq!(runner.progress(), Progress::Stopped);
    }

    #[test]
    fn an_abort_lets_through_only_its_priority_and_above() {
        let mut runner = runner();
        assert!(runner.abort(super::ABORT_ALL, "the configuration changed"));
        assert!(!runner.abort(0, "later and lower"));
        assert_eq!(begin(&mut runner), [3]);
        runner.confirm(ActionId(3));
        assert_eq!(runner.progress(), Progress::Stopped);
    }

    /// Returns a runner with the chain 1 (start) -> 2 (pseudo-action) -> 3 (notify) -> 4 (promote)
    /// -> 5 (notify). Actions 2, 3 and 5 have the highest priority.
    fn notifying() -> Runner {
        let action = |id: u32, task: &str, priority: &str, after: &str| {
            let tag = if task == "running" { "pseudo_event" } else { "rsc_op" };
            let inputs = if after.is_empty() {
                String::new()
            } else {
                format!("<trigger><rsc_op id=\"{after}\"/></trigger>")
            };
            format!(
                "<synapse id=\"{id}\" priority=\"{priority}\"><action_set><{tag} id=\"{id}\" \
                 operation=\"{task}\" operation_key=\"k\" on_node=\"n1\"/></action_set>\
                 <inputs>{inputs}</inputs></synapse>"
            )
        };
        let text = [
            action(1, "start", "0", ""),
            action(2, "running", "1000000", "1"),
            action(3, "notify", "1000000", "2"),
            action(4, "promote", "0", "3"),
            action(5, "notify", "1000000", "4"),
        ];
        let text = format!("<transition_graph>{}</transition_graph>", text.concat());
        Runner::new(TransitionGraph::from_xml(&cib::parse(&text).unwrap()).unwrap())
    }

    #[test]
    fn a_post_notification_follows_a_result_but_not_a_skipped_action() {
        for (is_skipped, expected) in [(false, &[2, 3][..]), (true, &[])] {
            let mut runner = notifying();
            assert_eq!(begin(&mut runner), [1]);
            runner.abort(super::ABORT_ALL, "an attribute changed");
            if is_skipped {
                runner.skip(vec![ActionId(1)]);
            }
            runner.confirm(ActionId(1));
            let mut begun = Vec::new();
            runner.fire_all(|action| {
                begun.push(action.id.0);
                StartOutcome::Done
            });
            assert_eq!(begun, expected);
            assert_eq!(runner.progress(), Progress::Stopped);
        }
    }
}
