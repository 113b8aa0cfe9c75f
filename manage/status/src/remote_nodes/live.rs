//! Corrects the scheduler's view of remote nodes with the state of their connections.
//!
//! The scheduler counts a remote node as online while its connection resource starts, or runs on a
//! lost node. The CIB also does not show that the DC fences a node which it cannot reach.

use std::collections::BTreeSet;

use pengine::status::{NodeKind, NodeStatus, ResourceKind, ResourceStatus, Status};

use super::is_remote;
use crate::fencings::Outcome;
use crate::live::{LiveInfo, Wait};
use crate::problem::{ProblemKind, Subject};

/// The role of a resource that is active nowhere in this partition, but may run on a remote node.
pub const UNKNOWN_ROLE: &str = "Unknown";

impl LiveInfo {
    /// Returns `true` if the cluster is fencing the remote node `name`, or has failed to.
    pub fn awaits_fencing(&self, name: &str) -> bool {
        use ProblemKind::{FencingBlocked, FencingInProgress};
        let last = self.fencings.iter().rfind(|one| one.target == name);
        // The DC's waits have the same kinds for an unfencing, and are missing if the DC is silent.
        let mut waits = self.waits_about(name);
        last.is_none_or(|one| one.action != "on")
            && (waits.any(|one| matches!(one.problem.kind, FencingInProgress | FencingBlocked))
                || last.is_some_and(|one| one.outcome == Outcome::Pending && one.user.is_none()))
    }

    /// Returns `true` if starts wait until the remote node `name` connects or an operator
    /// confirms that it is off. Unlike the wait before a fencing, this one has no end.
    pub fn awaits_operator(&self, name: &str) -> bool {
        self.remote_nodes.iter().any(|link| link.name == name && !link.is_connected)
            && self.waits_about(name).any(|wait| {
                wait.problem.kind == ProblemKind::NodeUnresponsive && wait.end_time.is_none()
            })
    }

    /// Returns `true` if the remote node `name` has no connection, and only a fencing or an operator
    /// can show that it runs nothing.
    pub fn is_remote_lost(&self, name: &str) -> bool {
        self.remote_nodes.iter().any(|link| link.name == name && !link.is_connected)
            && (self.awaits_operator(name) || self.awaits_fencing(name))
    }

    /// Returns the remote nodes for whose connection the DC waits, whether or not the status section
    /// shows a resource there.
    pub(crate) fn awaited_remotes(&self) -> Vec<String> {
        let is_awaited = |name: &&String| {
            self.waits_about(name).any(|wait| wait.problem.kind == ProblemKind::NodeUnresponsive)
        };
        let absent = self.remote_nodes.iter().filter(|link| !link.is_connected);
        absent.map(|link| &link.name).filter(is_awaited).cloned().collect()
    }

    fn waits_about(&self, name: &str) -> impl Iterator<Item = &Wait> {
        let is_own = move |wait: &&Wait| matches!(&wait.problem.subject, Subject::Node(node) if node == name);
        self.waits.iter().filter(is_own)
    }
}

/// Shows each remote node without a connection as offline, and each that must be fenced as unclean.
pub fn merge_live(status: &mut Status, info: &LiveInfo) {
    if info.remote_nodes.is_empty() {
        return;
    }
    // The nodes on which the state of the resources is only the last known one.
    let mut unknown = BTreeSet::new();
    // The nodes that may run resources which the status does not show.
    let mut hiding = BTreeSet::new();
    for link in &info.remote_nodes {
        let awaits_operator = info.awaits_operator(&link.name);
        if awaits_operator && status.nodes.iter().all(|node| node.name != link.name) {
            status.nodes.push(removed_node(&link.name));
        }
        let is_own = |node: &&mut NodeStatus| node.name == link.name && is_remote(node);
        let Some(node) = status.nodes.iter_mut().find(is_own) else { continue };
        node.unclean |=
            awaits_operator || (node.kind == NodeKind::Remote && info.awaits_fencing(&link.name));
        // A guest runs nothing unless its own resource runs, or was left running on a stopped host.
        let may_be_on = node.kind == NodeKind::Remote || node.host.is_some() || awaits_operator;
        if link.may_hide_resources && may_be_on && node.running.is_empty() {
            hiding.insert(link.name.as_str());
        }
        if !link.is_connected && (std::mem::take(&mut node.online) || node.unclean) {
            unknown.insert(link.name.as_str());
        }
    }
    let Status { nodes, resources, .. } = status;
    // A replica of a bundle can hide only the resource in it.
    for replica in resources.iter_mut().flat_map(|one| &mut one.children) {
        if matches!(replica.kind, ResourceKind::Replica { .. })
            && hiding.remove(replica.id.as_str())
        {
            let parts = replica.children.iter_mut();
            parts.filter(|part| part.history_id == replica.history_id).for_each(doubt_stop);
            doubt_stop(replica);
        }
    }
    let mut open: Vec<&mut ResourceStatus> = resources.iter_mut().collect();
    while let Some(resource) = open.pop() {
        if !hiding.is_empty() {
            doubt_stop(resource);
        }
        if resource.children.is_empty() {
            forget_lost_routers(resource, nodes, info);
            resource.unclean |=
                matches!(resource.nodes.as_slice(), [node] if unknown.contains(node.as_str()));
        }
        open.extend(&mut resource.children);
    }
}

/// Gives [`UNKNOWN_ROLE`] to what may run on a remote node whose name a cluster node has taken. The
/// scheduler cannot read that node, and shows those resources as stopped and unmanaged.
pub fn doubt_hidden(status: &mut Status, cib: &cib::Element) {
    if pengine::hidden_remote_nodes(cib).next().is_none() {
        return;
    }
    let mut open: Vec<&mut ResourceStatus> = status.resources.iter_mut().collect();
    while let Some(resource) = open.pop() {
        if !resource.managed {
            doubt_stop(resource);
        }
        open.extend(&mut resource.children);
    }
}

/// Gives a stopped resource the role [`UNKNOWN_ROLE`], if it can run on a remote node.
fn doubt_stop(resource: &mut ResourceStatus) {
    if resource.role == "Stopped" && can_run_remotely(resource) {
        UNKNOWN_ROLE.clone_into(&mut resource.role);
    }
}

/// Returns `false` for fence devices and connections, which run only on cluster nodes.
fn can_run_remotely(resource: &ResourceStatus) -> bool {
    !resource.agent.starts_with("stonith:") && resource.agent != "ocf:pacemaker:remote"
}

/// Returns the status of a remote node that is no longer configured.
fn removed_node(name: &str) -> NodeStatus {
    NodeStatus {
        id: name.to_owned(),
        name: name.to_owned(),
        kind: NodeKind::Remote,
        health: "green".to_owned(),
        ..NodeStatus::default()
    }
}

/// If `resource` is a connection that a member has taken over, removes it from the lost nodes. A
/// remote node accepts one router at a time, so the connection is not active twice.
fn forget_lost_routers(resource: &mut ResourceStatus, nodes: &mut [NodeStatus], info: &LiveInfo) {
    let is_member = |name: &String| info.nodes.iter().any(|one| one.member && one.name == *name);
    if resource.nodes.len() < 2
        || !resource.nodes.iter().any(is_member)
        || info.remote_nodes.iter().all(|link| link.name != resource.id)
    {
        return;
    }
    resource.nodes.retain(is_member);
    if resource.pending_node.as_ref().is_some_and(|node| !is_member(node)) {
        (resource.pending, resource.pending_node) = (None, None);
    }
    for node in nodes.iter_mut().filter(|node| !is_member(&node.name)) {
        node.running.retain(|id| *id != resource.id);
    }
}
