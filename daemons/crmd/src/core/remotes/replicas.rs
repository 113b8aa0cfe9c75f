//! Keeps a bundle's replica running when its router is lost and its host is not.
//!
//! The scheduler restarts a guest whose connection is on a lost node, or is stopped while a resource
//! is active inside. So its input shows the connection as stopped, and the replica has the
//! [`RECONNECTING_ATTRIBUTE`]. The plan then only starts the connection.
//!
//! The replica is restarted if that start fails, if `dc-deadtime` passes, or if the plan has to stop
//! it for another reason.

use std::collections::BTreeSet;
use std::sync::Arc;

use cib::Element;
use model::{AgentAction, NodeId};
use pengine::RECONNECTING_ATTRIBUTE;

use super::facts::Facts;
use super::removed::bundle_of;
use super::state::{Planned, Remote, Remotes};
use crate::core::cluster::Cluster;
use crate::core::graph::{ActionId, ActionKind, GraphAction, TransitionGraph};
use crate::core::histories::{is_active, show_success};
use crate::core::in_flight::executing_node;
use crate::core::link::LinkState;
use crate::core::status::{self, RemoteMark, StatusChange};

impl Remotes {
    /// Gives up each replica without a router that a new plan stops as if it were connected. Returns
    /// `true` if there is one. The plan must then be made again, and will fence the replica.
    pub(in crate::core) fn give_up_stopping_replicas(
        &mut self,
        cluster: Cluster<'_>,
        graph: &TransitionGraph,
    ) -> bool {
        let facts = Facts::new(cluster, self);
        let is_stopped = |(node, replica): &(NodeId, &Remote)| {
            let is_inside = |one: &GraphAction| executing_node(one) == Some(*node);
            let is_container = |one: &GraphAction| {
                replica.container().is_some_and(|id| one.base_id() == Some(id.as_str()))
            };
            let stops = |one: &GraphAction| {
                one.runs(&AgentAction::Stop) && (is_inside(one) || is_container(one))
            };
            facts.awaits_router(*node, replica)
                && graph.actions.values().any(stops)
                && !graph.actions.values().any(|one| one.is_fencing() && is_inside(one))
        };
        let nodes: Vec<NodeId> =
            facts.kept_replicas().filter(is_stopped).map(|one| one.0).collect();
        for node in &nodes {
            self.note_plan(*node, Planned::Fencing { then_connects: false });
        }
        !nodes.is_empty()
    }
}

impl Facts<'_> {
    /// Returns the configured replicas, unless this partition has to stop its resources.
    fn kept_replicas(&self) -> impl Iterator<Item = (NodeId, &Remote)> {
        let options = self.config.options();
        self.remotes.listed().filter(move |(_, remote)| {
            bundle_of(remote).is_some()
                && options.fencing
                && options.remotes.contains_key(remote.name())
                && !self.stops_for_quorum()
        })
    }

    /// Returns `true` if a remote node may run resources, and a connection can still spare it.
    fn may_reconnect(&self, node: NodeId) -> bool {
        self.remotes.get(node).is_some_and(|remote| {
            !remote.absence().is_overdue()
                && !remote.absence().is_unclean()
                && !self.is_being_fenced(node)
                && !self.is_empty(node)
                && !self.is_in_maintenance(node)
                && !self.has_mark(node, RemoteMark::Closed)
        })
    }

    /// Returns `true` if a replica runs its resource in a healthy container, and has no router.
    fn awaits_router(&self, node: NodeId, replica: &Remote) -> bool {
        let members = &self.nodes.view().members;
        let has_connection =
            |member: &NodeId| is_active(self.status(), *member, replica.name().as_str());
        // A host that is a remote node may have lost the same router.
        let is_healthy_host = |host: NodeId| {
            (members.contains_key(&host) || self.may_reconnect(host))
                && replica.container().is_some_and(|id| is_active(self.status(), host, id.as_str()))
        };
        replica.route().is_none()
            && self.may_reconnect(node)
            && self.has_active_history(node)
            && !members.keys().any(has_connection)
            && self.status().children().filter_map(status::node_of).any(is_healthy_host)
    }

    /// Marks the replicas that wait for a router, and shows their connections as stopped on lost
    /// nodes. A replica may have its next router before such a node is fenced.
    pub(super) fn show_reconnecting_replicas(&self, section: &mut Arc<Element>) {
        for (node, replica) in self.kept_replicas() {
            if self.awaits_router(node, replica) {
                let (name, value) = (RECONNECTING_ATTRIBUTE.to_owned(), Some("true".to_owned()));
                let mark = StatusChange::Attribute { node, set: None, name, value };
                status::apply(Arc::make_mut(section), &mark);
            } else if replica.route().is_none_or(|route| route.link.state != LinkState::Alive) {
                continue;
            }
            let (connection, uuid) = (replica.name().as_str(), &self.identity.uuid);
            for router in self.nodes.nodelist().keys().copied() {
                if !self.nodes.view().members.contains_key(&router)
                    && is_active(section, router, connection)
                {
                    show_success(Arc::make_mut(section), router, connection, "stop", uuid);
                }
            }
        }
    }

    /// Makes all operations in a replica without a router wait for its connection. The scheduler
    /// does not order demotions and cancellations so.
    pub(in crate::core) fn reconnect_replicas_first(&self, graph: &mut TransitionGraph) {
        let awaited = self.kept_replicas().filter(|(node, one)| self.awaits_router(*node, one));
        for (node, replica) in awaited {
            let connects = |one: &&GraphAction| {
                one.runs(&AgentAction::Start) && one.base_id() == Some(replica.name().as_str())
            };
            let Some(start) = graph.actions.values().find(connects).map(|one| one.id) else {
                continue;
            };
            let inside = graph.actions.values().filter(|one| {
                one.kind == ActionKind::Resource && executing_node(one) == Some(node)
            });
            let inside: BTreeSet<ActionId> = inside.map(|one| one.id).collect();
            graph.order_after(start, &inside);
        }
    }
}
