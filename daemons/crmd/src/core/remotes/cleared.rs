//! Keeps a cleanup or a restarted executor from hiding a resource on a remote node that the
//! scheduler will not probe.
//!
//! The scheduler plans no probes on a node whose connection it takes for stopped, or on a guest
//! that it stops. It would take a resource without a history for stopped there, and start it
//! elsewhere. So the deleted history is kept until the resource has a new one, and a plan that
//! lacks the probe is made again with it.

use std::sync::Arc;

use cib::Element;
use model::{NodeId, ResourceId};

use super::facts::Facts;
use super::state::Remotes;
use crate::core::cluster::Cluster;
use crate::core::graph::TransitionGraph;
use crate::core::histories::{has_history, shows_activity};
use crate::core::in_flight::{OperationKey, executing_node};
use crate::core::status;

impl Remotes {
    /// Keeps the history that is about to be deleted, if the resource may be active on a remote node.
    pub(in crate::core) fn keep_cleared_history(
        &mut self,
        cluster: Cluster<'_>,
        node: NodeId,
        resource: &ResourceId,
    ) {
        let history = cluster.resource_history(node, resource).filter(|one| shows_activity(one));
        if let Some(history) = history.cloned() {
            self.keep_cleared(node, resource.clone(), history);
        }
    }

    /// Keeps the histories of a remote node whose restarted executor is about to replace them.
    /// A guest needs none, because starts wait for its stop.
    pub(in crate::core) fn keep_forgotten_histories(&mut self, cluster: Cluster<'_>, node: NodeId) {
        if self.get(node).is_none_or(|remote| remote.container().is_some()) {
            return;
        }
        for resource in cluster.histories_on(node).filter_map(Element::id).map(ResourceId::from) {
            self.keep_cleared_history(cluster, node, &resource);
        }
    }

    /// Returns `true` if a new plan must be replaced by one that knows the deleted histories.
    pub(in crate::core) fn needs_cleared_histories(
        &mut self,
        cluster: Cluster<'_>,
        graph: &TransitionGraph,
    ) -> bool {
        let mut is_needed = false;
        let nodes =
            self.listed().filter(|(_, remote)| remote.contents().cleared().next().is_some());
        for node in nodes.map(|(node, _)| node).collect::<Vec<_>>() {
            let facts = Facts::new(cluster, self);
            let is_out = |router| cluster.is_cut_off(router) || cluster.is_quarantined(router);
            let omits_probes = facts.omits_probes(node, graph)
                || !graph.actions.values().any(|one| executing_node(one) == Some(node))
                || !cluster.nodes.view().members.contains_key(&node)
                || facts.router(node).is_some_and(is_out);
            let planned = graph.actions.values().filter_map(OperationKey::of_action);
            let probes: Vec<_> = planned
                .chain(cluster.in_flight.keys().cloned())
                .filter(|key| key.node == node && key.is_probe())
                .map(|key| key.resource)
                .collect();
            let (is_empty, section) = (facts.is_empty(node), cluster.status());
            let is_known =
                |resource: &ResourceId| is_empty || has_history(section, node, resource.as_str());
            is_needed |= self.review_cleared(node, &probes, omits_probes, is_known);
        }
        if !is_needed {
            self.hide_cleared();
        }
        is_needed
    }
}

impl Facts<'_> {
    /// Returns `true` if a resource may be active on a remote node although it has no history there.
    pub(in crate::core) fn has_cleared_resources(&self, node: NodeId) -> bool {
        let mut cleared =
            self.remotes.get(node).into_iter().flat_map(|one| one.contents().cleared());
        cleared.any(|resource| !has_history(self.status(), node, resource.as_str()))
    }

    /// Adds the deleted histories that the scheduler must see to its input.
    pub(in crate::core) fn show_cleared_histories(&self, section: &mut Arc<Element>) {
        for (node, remote) in self.remotes.listed() {
            for history in remote.contents().shown_histories() {
                if !self.is_empty(node) {
                    status::add_history(Arc::make_mut(section), node, history);
                }
            }
        }
    }
}
