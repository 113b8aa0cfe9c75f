//! The notifications that a clone's instance has ended with the fencing of its node.
//!
//! A fencing outlives the plan that began it, and no later plan knows that the instance was active.

use std::collections::BTreeMap;

use model::{AgentAction, NodeId};

use crate::core::graph::{GraphAction, Synapse, TransitionGraph};
use crate::core::in_flight::{OperationKey, executing_node};

/// The notifications that follow the fencings of the last plan, and have not been sent.
#[derive(Clone, Debug, Default)]
pub(super) struct Notices {
    planned: BTreeMap<NodeId, Vec<GraphAction>>,
    due: Vec<GraphAction>,
}

impl Notices {
    /// Finds the notifications of a plan that tell only of stops on a node which it fences.
    pub(super) fn read(&mut self, graph: &TransitionGraph) {
        let fencings = graph.actions.values().filter(|action| action.is_fencing());
        self.planned = fencings
            .filter_map(|fencing| {
                let follows = |action: &&GraphAction| {
                    follows_stop(action)
                        && action.meta("notify_stop_uname").is_some_and(|names| {
                            names
                                .split_whitespace()
                                .all(|name| Some(name) == fencing.node.as_deref())
                        })
                };
                Some((
                    executing_node(fencing)?,
                    graph.actions.values().filter(follows).cloned().collect(),
                ))
            })
            .collect();
    }

    pub(super) fn note_fenced(&mut self, node: NodeId) {
        self.due.extend(self.planned.remove(&node).unwrap_or_default());
    }

    pub(super) fn note_sent(&mut self, action: &GraphAction) {
        if follows_stop(action) {
            for list in self.planned.values_mut().chain([&mut self.due]) {
                list.retain(|one| OperationKey::of_action(one) != OperationKey::of_action(action));
            }
        }
    }

    /// Returns a graph of the notifications whose fencing has succeeded, if there are any.
    pub(super) fn take_due(&mut self) -> Option<TransitionGraph> {
        let actions: BTreeMap<_, _> = self.due.drain(..).map(|one| (one.id, one)).collect();
        let synapses =
            actions.keys().map(|id| Synapse { actions: vec![*id], ..Synapse::default() }).collect();
        (!actions.is_empty()).then(|| TransitionGraph {
            actions,
            synapses,
            ..TransitionGraph::default()
        })
    }
}

fn follows_stop(action: &GraphAction) -> bool {
    action.runs(&AgentAction::Notify)
        && action.meta("notify_type") == Some("post")
        && action.meta("notify_operation") == Some("stop")
}
