//! Cancels the fencing of a lost remote node that has returned.
//!
//! The scheduler fences a remote node for as long as the failure of its connection is recorded. The
//! router keeps dialing meanwhile, and the failure is withdrawn once the node has joined again.
//!
//! That router may not reach the node, or may have lost its connection resource. So all members
//! visit a node whose fencing has failed. If one reaches it, the search for a router begins again.
//! If that search fails, the device gets its next attempt before there is another one.

use model::journal::Reason;
use model::{AgentAction, NodeId, ResourceId};

use super::facts::Facts;
use super::interface::Request;
use super::state::Remotes;
use crate::core::cluster::Cluster;
use crate::core::entry::RecordState;
use crate::core::graph::{ActionId, TransitionGraph};
use crate::core::histories::is_active_but_for_failure;
use crate::core::in_flight::executing_node;
use crate::core::link::LinkState;
use crate::core::state::Urgency;

/// Returns the beginning of the exit reason with which a DC records a failed link.
pub(super) fn lost_link_prefix(connection: &ResourceId) -> String {
    format!("lost the connection to {connection}: ")
}

impl Remotes {
    /// Withdraws the reasons for the fencing of a node that [may return](Facts::may_return).
    pub(super) fn search_anew(
        &mut self,
        cluster: Cluster<'_>,
        node: NodeId,
        out: &mut Vec<Request>,
    ) {
        let facts = Facts::new(cluster, self);
        let connection = ResourceId::from(facts.name(node).as_str());
        for member in facts.failed_routers(node) {
            out.push(Request::ForgetFailure { member, connection: connection.clone() });
        }
        self.withdraw_fencing(node);
        out.push(Request::Replan(Urgency::Now, Reason::Reachable(connection)));
    }
}

impl Facts<'_> {
    /// Withdraws the failure that was recorded for the link to a responsive remote node. The fail
    /// count stays, and the result of a fence agent that runs already still counts.
    pub(super) fn withdraw_link_failure(&self, node: NodeId, out: &mut Vec<Request>) {
        // The recovery of a guest does not wait for a device.
        let Some(remote) = self.remotes.get(node).filter(|one| one.container().is_none()) else {
            return;
        };
        let Some(route) = remote.route().filter(|one| one.link.state == LinkState::Alive) else {
            return;
        };
        let (router, connection) = (route.router, ResourceId::from(remote.name().as_str()));
        let reason = self.last_failure(router, &connection).and_then(|one| one.get("exit-reason"));
        let record = self.records.proposed(node).or_else(|| self.records.get(node));
        let has_returned = reason
            .is_some_and(|one| one.starts_with(&lost_link_prefix(&connection)))
            && self.config.options().fencing
            && record.is_some_and(|one| {
                one.state == RecordState::Active && self.nodes.view().has_boot(node, one.boot)
            })
            && self.members.is_responsive(router)
            && is_active_but_for_failure(self.status(), router, connection.as_str())
            && !self.is_moving(remote);
        if has_returned {
            out.push(Request::ForgetFailure { member: router, connection: connection.clone() });
            out.push(Request::Replan(Urgency::Now, Reason::Returned(connection.clone())));
        }
    }

    /// Returns `true` if a remote node could not be fenced, and a new connection would spare it.
    pub(super) fn may_return(&self, node: NodeId) -> bool {
        self.fencings.has_failed(node)
            && !self.nodes.view().members.contains_key(&node)
            && self.remotes.get(node).is_some_and(|remote| {
                remote.container().is_none()
                    && !self.is_moving(remote)
                    && (remote.absence().is_overdue() || !self.failed_routers(node).is_empty())
            })
    }

    /// Returns the members on which the last failure of a remote node's connection is a lost link.
    fn failed_routers(&self, node: NodeId) -> Vec<NodeId> {
        let connection = ResourceId::from(self.name(node).as_str());
        let prefix = lost_link_prefix(&connection);
        let has_lost_link = |member: &NodeId| {
            let failure = self.last_failure(*member, &connection);
            failure
                .and_then(|one| one.get("exit-reason"))
                .is_some_and(|one| one.starts_with(&prefix))
        };
        self.nodes.cluster_view().members.keys().copied().filter(has_lost_link).collect()
    }

    /// Makes the restart of a failed connection wait for the fencing of its node, so that the router
    /// notices a return. The scheduler orders it so only if resources are active there.
    pub(in crate::core) fn keep_failed_links(&self, graph: &mut TransitionGraph) {
        let fencings = graph.actions.values().filter(|one| one.is_fencing());
        let orders: Vec<(ActionId, ActionId)> = fencings
            .filter_map(|one| Some((self.stop_for_restart(graph, executing_node(one)?)?, one.id)))
            .collect();
        for (stop, fencing) in orders {
            if !graph.with_inputs(vec![stop]).contains(&fencing)
                && !graph.with_inputs(vec![fencing]).contains(&stop)
            {
                graph.reverse_order(stop, fencing);
            }
        }
    }

    /// Returns the stop of a remote node's failed connection, if the plan starts the connection again
    /// and its router stays.
    fn stop_for_restart(&self, graph: &TransitionGraph, node: NodeId) -> Option<ActionId> {
        let remote = self.remotes.get(node).filter(|one| one.container().is_none())?;
        let route = remote.route().filter(|one| {
            matches!(one.link.state, LinkState::Failed(_)) && !self.members.is_leaving(one.router)
        })?;
        let planned = |action: AgentAction| {
            graph
                .actions
                .values()
                .find(|one| one.runs(&action) && one.base_id() == Some(remote.name().as_str()))
        };
        let stop = planned(AgentAction::Start).and(planned(AgentAction::Stop))?;
        (executing_node(stop) == Some(route.router)).then_some(stop.id)
    }
}
