//! The notifications that a clone's instance has ended with the fencing of its node.
//!
//! A fencing outlives the plan that began it, and no later plan knows that the instance was active.

use std::collections::{BTreeMap, BTreeSet};

use model::{AgentAction, NodeId};

use crate::core::graph::{GraphAction, Synapse, TransitionGraph};
use crate::core::in_flight::{OperationKey, executing_node};

/// The notifications that follow the fencings of the last plan, and have not been sent.
#[derive(Clone, Debug, Default)]
pub(super) struct Notices {
    /// The names of the nodes that the last plan fences.
    targets: BTreeMap<NodeId, String>,
    planned: Vec<GraphAction>,
    /// The notifications that are owed, each with the nodes that are confirmed off.
    due: BTreeMap<OperationKey, (GraphAction, BTreeSet<String>)>,
}

impl Notices {
    /// Finds the notifications of a plan that tell of a stop on a node which it fences.
    pub(super) fn read(&mut self, graph: &TransitionGraph) {
        let fencings = graph.actions.values().filter(|action| action.is_fencing());
        self.targets =
            fencings.filter_map(|one| executing_node(one).zip(one.node.clone())).collect();
        let follows =
            |action: &&GraphAction| self.targets.values().any(|name| tells_of(action, name));
        self.planned = graph.actions.values().filter(follows).cloned().collect();
    }

    pub(super) fn note_fenced(&mut self, node: NodeId) {
        let Some(name) = self.targets.remove(&node) else { return };
        for action in self.planned.iter().filter(|action| tells_of(action, &name)) {
            let Some(key) = OperationKey::of_action(action) else { continue };
            let (_, names) =
                self.due.entry(key).or_insert_with(|| (action.clone(), BTreeSet::new()));
            names.insert(name.clone());
        }
    }

    pub(super) fn note_sent(&mut self, action: &GraphAction) {
        if follows_stop(action)
            && let Some(key) = OperationKey::of_action(action)
        {
            self.planned.retain(|one| OperationKey::of_action(one).as_ref() != Some(&key));
            self.due.remove(&key);
        }
    }

    /// Returns a graph of the notifications whose fencing has succeeded, except those that their
    /// own transition `will_send`.
    pub(super) fn take_due(
        &mut self,
        will_send: impl Fn(&GraphAction) -> bool,
    ) -> Option<TransitionGraph> {
        let (kept, taken): (BTreeMap<_, _>, _) =
            std::mem::take(&mut self.due).into_iter().partition(|(_, (one, _))| will_send(one));
        self.due = kept;
        let actions: BTreeMap<_, _> =
            taken.into_values().map(|(one, names)| (one.id, narrowed(one, &names))).collect();
        let synapses =
            actions.keys().map(|id| Synapse { actions: vec![*id], ..Synapse::default() }).collect();
        (!actions.is_empty()).then(|| TransitionGraph {
            actions,
            synapses,
            ..TransitionGraph::default()
        })
    }
}

/// Removes the stops on other nodes than `names` from a notification, because they may not happen.
fn narrowed(mut action: GraphAction, names: &BTreeSet<String>) -> GraphAction {
    let list = |name| action.meta(name).unwrap_or_default().split_whitespace();
    let stops = list("notify_stop_uname").zip(list("notify_stop_resource"));
    let (nodes, resources): (Vec<_>, Vec<_>) =
        stops.filter(|(node, _)| names.contains(*node)).unzip();
    for (name, value) in [("uname", nodes.join(" ")), ("resource", resources.join(" "))] {
        action.attributes.insert(format!("CRM_meta_notify_stop_{name}"), value);
    }
    action
}

fn tells_of(action: &GraphAction, node: &str) -> bool {
    follows_stop(action)
        && action
            .meta("notify_stop_uname")
            .is_some_and(|names| names.split_whitespace().any(|name| name == node))
}

fn follows_stop(action: &GraphAction) -> bool {
    action.runs(&AgentAction::Notify)
        && action.meta("notify_type") == Some("post")
        && action.meta("notify_operation") == Some("stop")
}
