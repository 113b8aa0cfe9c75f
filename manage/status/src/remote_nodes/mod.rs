//! The state of remote nodes, guest nodes and bundle nodes, and of their connections.

mod live;
mod problems;
#[cfg(test)]
mod tests;
mod text;

use std::collections::BTreeMap;

use cib::Element;
use pengine::status::{
    FailedOperation, NodeKind, NodeStatus, ResourceKind, ResourceStatus, Status,
};
use schemars::JsonSchema;
use serde::Serialize;

pub use live::{UNKNOWN_ROLE, doubt_hidden, merge_live};
pub use text::lines;

use crate::effective::effective_below;
use crate::failures::failure_time;
use crate::fencings::Outcome;
use crate::live::{LiveInfo, LiveRemoteNode};
use crate::summary::property;
use crate::time::Time;

/// A node that runs resources through a connection, and has no vote.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct RemoteNode {
    /// The name of the node, which is also the ID of its connection resource.
    pub name: String,
    pub kind: RemoteKind,
    /// The state of the node and its connection.
    pub state: RemoteState,
    /// The time at which the node joined or left, if it is known.
    pub since: Option<Time>,
    /// The cluster node that holds the connection.
    pub router: Option<String>,
    /// The cluster node that is trying to connect.
    pub connecting_node: Option<String>,
    /// The last failure of the connection, unless the node is online.
    pub failure: Option<ConnectionFailure>,
    /// The host name or IP address of a node of the kind `remote`.
    pub address: Option<String>,
    /// The TCP port of a node of the kind `remote`.
    pub port: Option<u16>,
    /// The resource in which a guest node runs, or the bundle of a bundle node.
    pub resource: Option<String>,
    /// The node on which a guest node or bundle node runs.
    pub host: Option<String>,
    /// The resources that are active on the node, or may be.
    pub running: Vec<String>,
    #[serde(skip)]
    obstacle: Option<Obstacle>,
    /// The cluster nodes that the connection avoids, because they cannot reach the node.
    #[serde(skip)]
    unreachable_from: Vec<String>,
}

/// A reason outside a [`RemoteNode`] why its state does not change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Obstacle {
    /// This partition has no quorum, so it neither connects to the node nor fences it.
    NoQuorum,
    /// The node's fencing has failed or is on hold.
    FencingBlocked,
    /// The cluster does not fence the node, and waits for its connection or for an operator.
    Operator,
}

/// The kind of a remote node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum RemoteKind {
    /// A host of its own.
    Remote,
    /// A node inside a resource, such as a virtual machine.
    Guest,
    /// The container of one replica of a bundle.
    Bundle,
}

/// The state of a remote node. Standby and maintenance are independent of it. See
/// docs/remote-nodes.md#see-their-state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum RemoteState {
    /// The node is connected.
    Online,
    /// The node is connected, and its resources are being stopped.
    Leaving,
    /// The node may run resources and has no connection. It is fenced unless it gets one soon.
    Awaited,
    /// The node must be fenced.
    Unclean,
    /// The node was confirmed off, and has not been connected since.
    Fenced,
    /// The connection has failed or could not be made.
    Unreachable,
    /// The node has left in order.
    Stopped,
    /// The connection is disabled, or the resource that contains the node.
    Disabled,
    /// The connection has not started, or the resource that contains the node does not run.
    Offline,
}

/// A failure of the connection to a remote node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ConnectionFailure {
    /// The cluster node on which the connection has failed.
    pub node: String,
    pub reason: String,
    pub time: Option<Time>,
    /// `true` if a working connection was lost, and `false` if an attempt to connect has failed.
    pub was_connected: bool,
    /// `true` if another attempt cannot succeed, for example because of a wrong key.
    pub is_rejected: bool,
}

/// Returns `true` for a remote node, a guest node or a bundle node.
pub fn is_remote(node: &NodeStatus) -> bool {
    !node.kind.is_cluster_node()
}

/// Returns all remote nodes, guest nodes and bundle nodes, in the order of `status`.
pub fn read(cib: &Element, status: &Status, live: Option<&LiveInfo>) -> Vec<RemoteNode> {
    if !status.nodes.iter().any(is_remote) {
        return Vec::new();
    }
    let index = Index::new(cib, status, live);
    status.nodes.iter().filter(|node| is_remote(node)).map(|node| index.describe(node)).collect()
}

/// Returns a warning for each remote node whose resources a stop of cluster nodes could leave running.
pub fn warnings_before_stop(cib: &Element, status: &Status, live: &LiveInfo) -> Vec<String> {
    let is_exposed = |node: &RemoteNode| {
        let link = live.remote_nodes.iter().find(|link| link.name == node.name);
        node.kind == RemoteKind::Remote
            && link.is_some_and(|link| {
                !link.is_connected && (link.may_hide_resources || !node.running.is_empty())
            })
    };
    let warning = |node: RemoteNode| {
        format!(
            "remote node {} has no connection and may run resources. If quorum is lost by this \
             stop, no node can stop them or fence it, so they keep running",
            node.name
        )
    };
    read(cib, status, Some(live)).into_iter().filter(is_exposed).map(warning).collect()
}

/// The data about remote nodes, by the name of the node or the ID of the resource.
struct Index<'a> {
    cib: &'a Element,
    status: &'a Status,
    live: Option<&'a LiveInfo>,
    /// The primitives, each with the bundle that it is part of.
    resources: BTreeMap<&'a str, (&'a ResourceStatus, Option<&'a ResourceStatus>)>,
    configured: BTreeMap<&'a str, &'a Element>,
    states: BTreeMap<&'a str, &'a Element>,
    links: BTreeMap<&'a str, &'a LiveRemoteNode>,
}

impl<'a> Index<'a> {
    fn new(cib: &'a Element, status: &'a Status, live: Option<&'a LiveInfo>) -> Self {
        let mut resources = BTreeMap::new();
        let mut open: Vec<_> = status.resources.iter().map(|one| (one, None)).collect();
        while let Some((resource, bundle)) = open.pop() {
            if resource.children.is_empty() {
                resources.insert(resource.id.as_str(), (resource, bundle));
            }
            let own = matches!(resource.kind, ResourceKind::Bundle { .. }).then_some(resource);
            open.extend(resource.children.iter().map(|child| (child, own.or(bundle))));
        }
        let primitives = cib::resources::primitives(cib);
        let states = cib.child("status").into_iter().flat_map(Element::children);
        let links = live.into_iter().flat_map(|info| &info.remote_nodes);
        Self {
            cib,
            status,
            live,
            resources,
            configured: primitives.filter_map(|one| Some((one.id()?, one))).collect(),
            states: states.filter_map(|state| Some((state.get("uname")?, state))).collect(),
            links: links.map(|link| (link.name.as_str(), link)).collect(),
        }
    }

    fn describe(&self, node: &NodeStatus) -> RemoteNode {
        let name = node.name.as_str();
        let connection = self.resources.get(name).map(|(connection, _)| *connection);
        let container = node.container.as_deref().and_then(|id| self.resources.get(id));
        let bundle = container.and_then(|(_, bundle)| *bundle);
        let kind = match (node.kind, bundle) {
            (NodeKind::Guest, Some(_)) => RemoteKind::Bundle,
            (NodeKind::Guest, None) => RemoteKind::Guest,
            _ => RemoteKind::Remote,
        };
        let failure = self.failure(name);
        let state = self.state(node, failure.as_ref());
        let is_connected = matches!(state, RemoteState::Online | RemoteState::Leaving);
        let link = self.links.get(name);
        let router = link.and_then(|link| link.router.as_ref());
        let router = router.or_else(|| connection?.nodes.first()).filter(|_| is_connected);
        let starting = connection.filter(|one| one.pending.as_deref() == Some("start"));
        let is_online =
            |name: &String| self.status.nodes.iter().any(|one| one.name == *name && one.online);
        let since = match state {
            RemoteState::Online | RemoteState::Leaving => self.time(name, "in_ccm"),
            RemoteState::Fenced => self.time(name, "node_fenced"),
            RemoteState::Awaited => None,
            _ => link.and_then(|link| link.away).map(|away| Time::from_unix_secs(away.since)),
        };
        let (address, port) = self.endpoint(name).filter(|_| kind == RemoteKind::Remote).unzip();
        let host = container.and_then(|(container, _)| container.nodes.first());
        let state_entry = self.states.get(name).copied();
        RemoteNode {
            name: name.to_owned(),
            kind,
            state,
            since,
            router: router.cloned(),
            connecting_node: starting
                .and_then(|one| one.pending_node.clone())
                .filter(|node| !is_connected && is_online(node)),
            failure: failure.filter(|_| !is_connected && state != RemoteState::Disabled),
            address,
            port,
            resource: bundle.map(|bundle| bundle.id.clone()).or_else(|| node.container.clone()),
            host: host.cloned(),
            running: node.running.clone(),
            obstacle: self.obstacle(name),
            unreachable_from: state_entry.map(pengine::unreachable_from).unwrap_or_default(),
        }
    }

    /// Returns the obstacle of a node that has no connection.
    fn obstacle(&self, name: &str) -> Option<Obstacle> {
        let info = self.live?;
        let link = self.links.get(name).filter(|link| !link.is_connected)?;
        if !info.quorate && property(self.cib, "no-quorum-policy") != Some("ignore") {
            return Some(Obstacle::NoQuorum);
        }
        if info.awaits_operator(name) && !info.awaits_fencing(name) {
            return Some(Obstacle::Operator);
        }
        let is_blocked = info.awaits_operator(name) || info.is_fencing_blocked(name, link.away);
        is_blocked.then_some(Obstacle::FencingBlocked)
    }

    fn state(&self, node: &NodeStatus, failure: Option<&ConnectionFailure>) -> RemoteState {
        let name = node.name.as_str();
        let link = self.links.get(name);
        let container = node.container.as_deref().and_then(|id| self.resources.get(id));
        let mut needed = self.resources.get(name).into_iter().chain(container);
        let is_disabled = needed.any(|(own, bundle)| {
            let mut both = std::iter::once(own).chain(bundle);
            both.any(|one| one.target_role.as_deref() == Some("Stopped"))
        });
        let is_awaited =
            self.states.get(name).is_some_and(|one| one.get("awaited") == Some("true"));
        let must_be_off =
            self.live.is_some_and(|info| info.awaits_fencing(name) || info.awaits_operator(name));
        let has_link = link.is_none_or(|link| link.is_connected);
        let has_left = link.and_then(|link| link.away).is_some_and(|away| away.orderly);
        if must_be_off && container.is_none() {
            RemoteState::Unclean
        } else if is_awaited && !has_link {
            RemoteState::Awaited
        } else if node.unclean && self.status.fencing {
            RemoteState::Unclean
        } else if node.online && has_link {
            if node.shutdown { RemoteState::Leaving } else { RemoteState::Online }
        } else if container.is_some_and(|(one, _)| one.failed) && !node.running.is_empty() {
            // Only the stop of its resource fences a guest.
            RemoteState::Unclean
        } else if is_disabled {
            RemoteState::Disabled
        } else if container.is_some_and(|(container, _)| !container.active || container.failed) {
            RemoteState::Offline
        } else if failure.is_some_and(|failure| failure.is_rejected) {
            RemoteState::Unreachable
        } else if container.is_none() && self.was_fenced(name) {
            RemoteState::Fenced
        } else if container.is_none() && has_left {
            RemoteState::Stopped
        } else if failure.is_some()
            || (self.obstacle(name) == Some(Obstacle::NoQuorum) && !node.running.is_empty())
        {
            RemoteState::Unreachable
        } else if container.is_none() && !node.running.is_empty() && self.has_lost_router(name) {
            // No DC marks the node while the survivor of a pair fences its peer.
            RemoteState::Awaited
        } else {
            RemoteState::Offline
        }
    }

    /// Returns `true` if the connection to a node was last active on a node that must be fenced.
    fn has_lost_router(&self, name: &str) -> bool {
        self.status.fencing
            && self.resources.get(name).is_some_and(|(connection, _)| connection.unclean)
    }

    /// Returns `true` if a node was confirmed off. The DC sets the same mark when it skips the
    /// fencing of a node that has never connected, or has left in order.
    fn was_fenced(&self, name: &str) -> bool {
        let departure = self.links.get(name).and_then(|link| link.away);
        let has_record = |info: &LiveInfo| {
            let mut own = info.fencings.iter().filter(|one| one.target == name);
            own.any(|one| {
                one.outcome == Outcome::Done && one.ended >= departure.map(|away| away.since)
            })
        };
        self.time(name, "node_fenced").is_some()
            && (departure.is_some_and(|away| !away.orderly) || self.live.is_none_or(has_record))
    }

    /// Returns the last failure of a connection since the node was last online.
    fn failure(&self, name: &str) -> Option<ConnectionFailure> {
        let link = self.links.get(name);
        let departure = link.and_then(|link| link.away);
        if let Some(LiveRemoteNode { router: Some(node), failure: Some(reason), .. }) = link {
            return Some(ConnectionFailure {
                node: node.clone(),
                reason: reason.clone(),
                time: departure.map(|away| Time::from_unix_secs(away.since)),
                was_connected: true,
                is_rejected: false,
            });
        }
        let time = |one: &FailedOperation| failure_time(self.status, one);
        let own = self.status.failed_operations.iter().filter(|one| one.resource == name);
        let last = own.max_by_key(|one| (time(one), one.task != "monitor"))?;
        if departure.is_some_and(|away| away.orderly && time(last) < Some(away.since)) {
            return None;
        }
        let reason = match last.exit_reason.as_str() {
            "" => format!("its {} has failed", last.task),
            reason => reason.trim_start_matches(&format!("lost the connection to {name}: ")).into(),
        };
        Some(ConnectionFailure {
            node: last.node.clone(),
            reason,
            time: time(last).map(Time::from_unix_secs),
            was_connected: last.task == "monitor",
            is_rejected: last.rc == model::OcfCode::InvalidParam.code(),
        })
    }

    /// Returns a time in a node's entry of the status section. The entry can also hold a boolean.
    fn time(&self, name: &str, attribute: &str) -> Option<Time> {
        let seconds: i64 = self.states.get(name)?.get(attribute)?.parse().ok()?;
        (seconds > 1).then(|| Time::from_unix_secs(seconds))
    }

    fn endpoint(&self, name: &str) -> Option<(String, u16)> {
        let connection = self.configured.get(name)?;
        let parameter =
            |key| effective_below(self.cib, connection, |_| None, "instance_attributes", key);
        let host = parameter("server").or_else(|| parameter("addr"));
        let port = parameter("port").and_then(|port| port.parse().ok());
        Some((host.unwrap_or_else(|| name.to_owned()), port.unwrap_or(model::remote::PORT)))
    }
}
