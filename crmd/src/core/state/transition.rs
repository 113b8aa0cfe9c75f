//! A plan that is being carried out.

use std::collections::{BTreeMap, BTreeSet};

use model::AgentAction;

use crate::core::graph::TransitionGraph;
use crate::core::in_flight::{OperationKey, planned_operations};
use crate::core::runner::Runner;

/// A plan being carried out.
#[derive(Clone, Debug)]
pub(in crate::core) struct Transition {
    pub(in crate::core) plan: u64,
    pub(in crate::core) number: u64,
    pub(in crate::core) runner: Runner,
    /// Results that came after the plan's input was taken: whether they were as wanted.
    pub(in crate::core) early_results: BTreeMap<OperationKey, bool>,
    /// What it has executors do.
    pub(in crate::core) planned: BTreeSet<OperationKey>,
    /// Why another plan is needed when this one is over.
    pub(in crate::core) follow_up: Option<String>,
    /// Stops and demotions of earlier plans that this one does not contain. The scheduler takes their resources for
    /// active, so it may have planned to start what depends on them.
    pub(in crate::core) unplanned_stops: Vec<OperationKey>,
}

impl Transition {
    /// Begins a plan while the operations `in_flight` of earlier ones are under way.
    pub(in crate::core) fn new<'a>(
        plan: u64,
        number: u64,
        graph: TransitionGraph,
        early_results: BTreeMap<OperationKey, bool>,
        in_flight: impl Iterator<Item = &'a OperationKey>,
    ) -> Self {
        let planned = planned_operations(&graph);
        let is_unplanned_stop = |key: &&OperationKey| {
            (key.is(&AgentAction::Stop) || key.is(&AgentAction::Demote)) && !planned.contains(key)
        };
        let mut unplanned_stops: Vec<_> = in_flight.filter(is_unplanned_stop).cloned().collect();
        unplanned_stops.extend(early_results.keys().filter(is_unplanned_stop).cloned());
        let runner = Runner::new(graph);
        Self { plan, number, runner, early_results, planned, follow_up: None, unplanned_stops }
    }

    /// Takes a result of an operation that was under way before this plan, and that an action
    /// stands for which has not begun yet; false if there is none.
    pub(in crate::core) fn take_result(&mut self, key: &OperationKey, as_wanted: bool) -> bool {
        let awaited = self.runner.aborted().is_none() && self.planned.contains(key);
        if awaited {
            self.early_results.insert(key.clone(), as_wanted);
        }
        awaited
    }
}
