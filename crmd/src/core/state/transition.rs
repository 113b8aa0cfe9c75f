//! A plan that is being executed.

use std::collections::{BTreeMap, BTreeSet};

use model::AgentAction;

use crate::core::graph::TransitionGraph;
use crate::core::in_flight::{OperationKey, planned_operations};
use crate::core::runner::Runner;

/// A plan that is being executed.
#[derive(Clone, Debug)]
pub(in crate::core) struct Transition {
    pub(in crate::core) plan: u64,
    pub(in crate::core) number: u64,
    pub(in crate::core) runner: Runner,
    /// The operation results that arrived after the scheduler's input was captured, with `true` for
    /// an expected result.
    pub(in crate::core) early_results: BTreeMap<OperationKey, bool>,
    /// The operations that the plan sends to executors.
    pub(in crate::core) planned: BTreeSet<OperationKey>,
    /// The reason for making another plan after this one has finished.
    pub(in crate::core) follow_up: Option<String>,
    /// The stop and demote operations that are still running from earlier plans and are not part of
    /// this plan. The scheduler considers their resources active, so it may have planned to start
    /// dependent resources.
    pub(in crate::core) unplanned_stops: Vec<OperationKey>,
}

impl Transition {
    /// Creates a transition. `in_flight` holds the operations of earlier plans that are still
    /// running.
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

    /// Stores the result of an operation that an earlier plan started, so that the matching action
    /// of this plan can use it. That action has not started yet. Returns `false` if this plan has
    /// no such action or the transition was aborted.
    pub(in crate::core) fn take_result(&mut self, key: &OperationKey, as_wanted: bool) -> bool {
        let awaited = self.runner.aborted().is_none() && self.planned.contains(key);
        if awaited {
            self.early_results.insert(key.clone(), as_wanted);
        }
        awaited
    }
}
