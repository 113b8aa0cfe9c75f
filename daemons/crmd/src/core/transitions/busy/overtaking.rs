//! Selects the actions of a new plan that do not wait for the operations of related resources.

use std::collections::{BTreeMap, BTreeSet};

use model::{AgentAction, NodeId};

use super::{Busy, PlanFacts};
use crate::core::graph::{ActionId, GraphAction, TransitionGraph};
use crate::core::in_flight::{OperationKey, executing_node};
use crate::core::task::Task;

/// The part of a new plan that recovers remote nodes and guests with busy carriers. The *carriers*
/// of such a node are its connection and its container.
#[derive(Debug, Default)]
pub(in crate::core::transitions) struct NodeRecovery {
    /// The probes that find a guest, the stops that fence it, and the actions that reconnect a lost remote node.
    pub(in crate::core::transitions) actions: Vec<ActionId>,
    /// The resources whose own operations delay such actions.
    pub(in crate::core::transitions) after: Vec<String>,
    /// The nodes that the plan may fence only because it saw an intermediate state.
    pub(in crate::core::transitions) in_doubt: BTreeSet<NodeId>,
}

impl Busy {
    /// Decides which remote nodes and guests are recovered although their carriers are busy.
    pub(in crate::core::transitions) fn node_recovery(
        &self,
        graph: &TransitionGraph,
        facts: &PlanFacts,
    ) -> NodeRecovery {
        let mut planned: BTreeMap<&str, Vec<&GraphAction>> = BTreeMap::new();
        let mut fenced = BTreeSet::new();
        for action in graph.actions.values().take_while(|_| !facts.remotes.is_empty()) {
            fenced.extend(executing_node(action).filter(|_| action.is_fencing()));
            if let Some(id) = action.base_id() {
                planned.entry(id).or_default().push(action);
            }
        }
        let actions_of = |id: &String| planned.get(id.as_str()).into_iter().flatten().copied();
        let (mut recovery, mut guest_stops) = (NodeRecovery::default(), Vec::new());
        for remote in &facts.remotes {
            let carriers = || remote.container.iter().chain([&remote.connection]);
            if carriers().all(|id| self.set_of(id).is_none()) {
                continue;
            }
            let is_in_use = carriers().any(|id| self.operated.contains_key(id));
            let is_left_to_plan = carriers().all(|id| self.set_of(id) == self.waiting_set_of(id));
            let actions = || carriers().flat_map(actions_of);
            // The scheduler takes a guest for failed if it does not know where its container is.
            let locates = |action: &GraphAction| {
                action.migration().is_some()
                    || facts.source_stops.contains(&action.id)
                    || (action.is_probe()
                        && (remote.is_connected || action.base_id() == remote.container.as_deref()))
            };
            if is_left_to_plan && (remote.is_lost || fenced.contains(&remote.node)) {
                recovery
                    .after
                    .extend(carriers().filter(|id| self.operated.contains_key(*id)).cloned());
            }
            if is_left_to_plan && !is_in_use {
                // All that could run in a guest waits for the probes of its container.
                let probes =
                    remote.container.iter().flat_map(actions_of).filter(|one| one.is_probe());
                recovery.actions.extend(probes.map(|action| action.id));
            }
            if remote.container.is_none() {
                if remote.is_connected && is_in_use {
                    recovery.in_doubt.insert(remote.node);
                } else if remote.is_lost && !is_in_use && is_left_to_plan {
                    recovery.actions.extend(actions().map(|action| action.id));
                }
            } else if is_in_use || !is_left_to_plan || actions().any(locates) {
                recovery.in_doubt.insert(remote.node);
            } else if fenced.contains(&remote.node) {
                let stops =
                    actions().filter(|action| action.task == Task::Agent(AgentAction::Stop));
                guest_stops.extend(stops.map(|action| action.id));
            }
        }
        // What must stop before a guest overtakes, too, unless it has an operation itself.
        for id in self.with_preceding_stops(graph, guest_stops) {
            match graph.actions[&id].base_id().filter(|id| self.operated.contains_key(*id)) {
                Some(resource) => recovery.after.push(resource.to_owned()),
                None => recovery.actions.push(id),
            }
        }
        recovery
    }

    /// Returns the migrating resources that are related to the urgent `stops`.
    pub(in crate::core::transitions) fn migrations_before(
        &self,
        graph: &TransitionGraph,
        stops: &[ActionId],
    ) -> BTreeSet<String> {
        let sets: BTreeSet<_> =
            stops.iter().filter_map(|id| self.set_of(graph.actions.get(id)?.base_id()?)).collect();
        let is_related = |id: &&String| self.set_of(id).is_some_and(|set| sets.contains(&set));
        self.migrating.iter().filter(is_related).cloned().collect()
    }

    /// Returns the actions that may overtake the operations of related resources: the `stops`, the
    /// other stops and demotions of their relatives, and what precedes them.
    pub(in crate::core::transitions) fn urgent(
        &self,
        graph: &TransitionGraph,
        stops: &[ActionId],
    ) -> BTreeSet<ActionId> {
        if stops.is_empty() {
            return BTreeSet::new();
        }
        let resources = stops.iter().filter_map(|id| graph.actions.get(id)?.base_id());
        let related = self.relations.with_related(resources.collect());
        let stops = graph.actions.values().filter(|action| {
            (action.runs(&AgentAction::Stop) || action.runs(&AgentAction::Demote))
                && action.base_id().is_some_and(|id| related.contains(id))
        });
        self.with_preceding_stops(graph, stops.map(|action| action.id).collect())
    }

    /// Returns those of `probes` that would wait for nothing but the operation of a relative.
    pub(in crate::core::transitions) fn overtaking_probes(
        &self,
        graph: &TransitionGraph,
        probes: &[ActionId],
    ) -> Vec<ActionId> {
        let overtakes = |action: &&GraphAction| {
            let id = action.base_id().unwrap_or_default();
            self.waiting_set_of(id).is_some()
                && !self.is_migrating(id)
                && !self.had_operation(action)
        };
        probes
            .iter()
            .filter_map(|id| graph.actions.get(id))
            .filter(overtakes)
            .map(|one| one.id)
            .collect()
    }

    /// Returns those of `stops` and of the actions before them that can safely overtake.
    fn with_preceding_stops(
        &self,
        graph: &TransitionGraph,
        stops: Vec<ActionId>,
    ) -> BTreeSet<ActionId> {
        if stops.is_empty() {
            return BTreeSet::new();
        }
        let may_overtake = |action: &GraphAction| {
            let id = action.base_id().unwrap_or_default();
            // The place of a migrating resource is known only afterwards.
            !self.migrating.contains(id)
                && self.set_of(id) == self.waiting_set_of(id)
                && OperationKey::of_action(action).is_some_and(|key| !key.operation.may_activate())
        };
        let mut urgent = graph.with_inputs(stops);
        urgent.retain(|id| graph.actions.get(id).is_some_and(may_overtake));
        urgent
    }
}
