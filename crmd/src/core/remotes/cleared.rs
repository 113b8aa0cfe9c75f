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

use crate::core::controller::Controller;
use crate::core::graph::TransitionGraph;
use crate::core::in_flight::{OperationKey, executing_node};
use crate::core::scheduler_input::{has_history, shows_activity};
use crate::core::status;

impl Controller {
    /// Keeps the history that is about to be deleted, if the resource may be active on a remote node.
    pub(in crate::core) fn keep_cleared_history(&mut self, node: NodeId, resource: &ResourceId) {
        let history = self.resource_history(node, resource).filter(|one| shows_activity(one));
        if let Some(history) = history.cloned() {
            self.remotes.keep_cleared(node, resource.clone(), history);
        }
    }

    /// Keeps the histories of a remote node whose restarted executor is about to replace them.
    /// A guest needs none, because starts wait for its stop.
    pub(in crate::core) fn keep_forgotten_histories(&mut self, node: NodeId) {
        if !self.remotes.contains(node) || self.is_guest(node) {
            return;
        }
        let resources = self.histories_on(node).filter_map(Element::id).map(ResourceId::from);
        for resource in resources.collect::<Vec<_>>() {
            self.keep_cleared_history(node, &resource);
        }
    }

    /// Returns `true` if a resource may be active on a remote node although it has no history there.
    pub(in crate::core) fn has_cleared_resources(&self, node: NodeId) -> bool {
        let mut cleared =
            self.remotes.get(node).into_iter().flat_map(|one| one.contents().cleared());
        cleared.any(|resource| !has_history(self.status(), node, resource.as_str()))
    }

    /// Returns `true` if a new plan must be replaced by one that knows the deleted histories.
    pub(in crate::core) fn needs_cleared_histories(&mut self, graph: &TransitionGraph) -> bool {
        let mut is_needed = false;
        let nodes = self
            .remotes
            .listed()
            .filter(|(_, remote)| remote.contents().cleared().next().is_some());
        for node in nodes.map(|(node, _)| node).collect::<Vec<_>>() {
            let is_out = |router| self.is_cut_off(router) || self.is_quarantined(router);
            let omits_probes = self.omits_probes(node, graph)
                || !graph.actions.values().any(|one| executing_node(one) == Some(node))
                || !self.nodes.view().members.contains_key(&node)
                || self.router(node).is_some_and(is_out);
            let planned = graph.actions.values().filter_map(OperationKey::of_action);
            let probes: Vec<_> = planned
                .chain(self.in_flight.keys().cloned())
                .filter(|key| key.node == node && key.is_probe())
                .map(|key| key.resource)
                .collect();
            let (is_empty, section) = (self.is_empty(node), Arc::clone(self.status()));
            let is_known =
                |resource: &ResourceId| is_empty || has_history(&section, node, resource.as_str());
            is_needed |= self.remotes.review_cleared(node, &probes, omits_probes, is_known);
        }
        if !is_needed {
            self.hide_cleared_histories();
        }
        is_needed
    }

    /// Lets the next plan do without the deleted histories, because it may be able to probe.
    pub(in crate::core) fn hide_cleared_histories(&mut self) {
        self.remotes.hide_cleared();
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
