//! Determines the state of each node from the `node_state` entries of the status section.

use std::collections::BTreeMap;
use std::sync::Arc;

use cib::Element;
use model::OcfCode;

use crate::basics::entry::{Entry, base_name};
use crate::basics::index::NodeIx;
use crate::basics::pairs;
use crate::basics::plan::Level;
use crate::basics::role::Role;
use crate::basics::rules::{Context, Pairs};
use crate::basics::task;
use crate::basics::values;
use crate::read::remote_names::is_cluster_node;
use crate::read::unpacked::Unpacked;
use crate::state::cluster::{Cluster, QuorumPolicy};
use crate::state::node::RouterNeed;

/// The node attribute with which the controller marks a remote node that may run resources and has
/// had no connection for too long. It is fenced without further attempts to connect.
pub const UNREACHABLE_ATTRIBUTE: &str = "#unreachable";

/// The node attribute with which the controller marks a bundle's replica that has lost its router.
/// Its resource counts as healthy while its connection is stopped.
pub const RECONNECTING_ATTRIBUTE: &str = "#reconnecting";

/// The node attribute with which the controller marks a node that may be cut off from its storage.
/// Nothing migrates from there, because its memory may be older than its disk.
pub const QUARANTINE_ATTRIBUTE: &str = "#quarantine";

/// The attribute of a `node_state` with which the controller marks a remote node that runs nothing
/// and is not expected back at once. Resources are placed without it until it has connected.
pub const ABSENT_ATTRIBUTE: &str = "absent";

/// The attribute of a `node_state` with which the controller marks a remote node that runs nothing
/// and needs time to connect, such as a guest that boots. It changes no plan.
pub const SLOW_ATTRIBUTE: &str = "slow";

/// Unpacks the whole status section.
pub(crate) fn unpack(unpacked: &mut Unpacked) {
    crate::read::unpacked::tickets(&mut unpacked.cluster);
    if let Some(dc) = unpacked.cluster.document.get("dc-uuid") {
        unpacked.cluster.dc = unpacked.cluster.node_by_id.get(dc).copied();
    }
    if let Some(dc) = unpacked.cluster.dc {
        unpacked.cluster[dc].dc = true;
    }
    let document = Arc::clone(&unpacked.cluster.document);
    let empty = Element::new("status");
    let status = document.child("status").unwrap_or(&empty);
    for state in status.children_named("node_state") {
        node_state(unpacked, state);
    }
    while unpack_histories(unpacked, status, false) {}
    let fencing = unpacked.cluster.properties.fencing;
    unpack_histories(unpacked, status, fencing);
    for state in status.children_named("node_state") {
        hold_resources_of_hidden_node(&mut unpacked.cluster, state);
    }
    for container in std::mem::take(&mut unpacked.cluster.stop_needed) {
        if let Some(node) = unpacked.cluster.current_node(container) {
            let Unpacked { cluster, book, .. } = unpacked;
            book.simple(cluster, container, task::STOP, Some(node), false);
        }
    }
    let cluster = &mut unpacked.cluster;
    for position in 0..cluster.nodes.len() {
        let node = NodeIx::at(position);
        if !cluster[node].remote {
            continue;
        }
        if let (true, Some(connection)) = (cluster[node].shutdown, cluster[node].connection) {
            cluster[connection].next_role = Role::Stopped;
        }
        if !cluster[node].unpacked {
            update_remote_online(cluster, node);
        }
        // A node in maintenance needs no new connection. A restarted controller asks for one anyway,
        // because it learns of the maintenance from its first plan.
        if cluster[node].maintenance && !cluster[node].online && !cluster[node].unseen {
            cluster[node].needs_router = RouterNeed::None;
        }
    }
}

/// Stops managing what may run on a remote node whose name a cluster node has taken. No plan can
/// address that node, so nothing can be stopped or probed there. Its connection is not managed
/// either, because an orderly stop of it would count as proof that the node is empty.
fn hold_resources_of_hidden_node(cluster: &mut Cluster, state: &Element) {
    let name = state.get("uname");
    let is_taken = || {
        cluster.find_node(state.id(), name).is_some()
            || (state.get("remote_node") == Some("true")
                && name.is_some_and(|name| is_cluster_node(&cluster.document, name)))
    };
    if cluster.node_of_state(state).is_some() || !is_taken() {
        return;
    }
    let is_stopped = |history: &Element| {
        Entry::oldest_first(history).last().is_some_and(|last| match OcfCode::from_code(last.rc) {
            OcfCode::Ok => last.task == Some(task::STOP),
            code => last.is_probe() && matches!(code, OcfCode::NotRunning | OcfCode::NotInstalled),
        })
    };
    let mut stopped: BTreeMap<&str, bool> = BTreeMap::new();
    for history in state.at(&["lrm", "lrm_resources"]).into_iter().flat_map(Element::children) {
        let id = base_name(history.id().unwrap_or_default());
        *stopped.entry(id).or_insert(true) &= is_stopped(history);
    }
    let candidates = cluster.resources.iter_mut();
    for rsc in candidates.filter(|one| one.is_primitive() && !one.fence_device && !one.is_remote) {
        rsc.managed &= stopped.get(base_name(&rsc.id)) == Some(&true);
    }
}

/// Returns `true` if the history in a `node_state` lists the resources that the node left running
/// when its cluster services were stopped.
///
/// The controller writes such a history itself and marks it by setting `hands-id`, which normally
/// identifies the node's executor, to 0. Pacemaker never writes that attribute.
pub fn lists_left_running(state: &Element) -> bool {
    state.get("hands-id").is_some_and(|id| id.bytes().all(|digit| digit == b'0'))
}

fn unpack_transient_attributes(cluster: &mut Cluster, node: NodeIx, state: &Element) {
    let mut attributes = Pairs::new();
    let mut capacity = Pairs::new();
    let mut next = None;
    if let Some(unpack_transient_attributes) = state.child("transient_attributes") {
        let context = Context { node: Some(&cluster[node].attributes), ..cluster.context() };
        pairs::collect(
            unpack_transient_attributes,
            "instance_attributes",
            &context,
            None,
            &mut attributes,
            &mut next,
        );
        pairs::collect(
            unpack_transient_attributes,
            "utilization",
            &context,
            None,
            &mut capacity,
            &mut next,
        );
    }
    // Transient attributes override permanent ones.
    cluster[node].attributes.extend(attributes);
    // A transient capacity never overrides a configured one.
    for (name, amount) in crate::read::unpacked::amounts(&capacity) {
        cluster[node].utilization.entry(name).or_insert(amount);
    }
    if let Some(when) = next {
        cluster.recheck(when);
    }
    let special = crate::read::unpacked::special_attributes(cluster, &cluster[node]);
    cluster[node].attributes.extend(special);
}

fn node_state(unpacked: &mut Unpacked, state: &Element) {
    let cluster = &mut unpacked.cluster;
    let Some(node) = cluster.node_of_state(state) else { return };
    if cluster[node].remote {
        cluster[node].was_fenced = values::truth(state.get("node_fenced"))
            || state.get("node_fenced").and_then(values::number).is_some_and(|n| n > 0);
        cluster[node].is_absent = values::truth(state.get(ABSENT_ATTRIBUTE));
        cluster[node].unreachable_from = crate::read::remote_reach::unreachable_from(state);
        cluster[node].needs_router = crate::read::remote_reach::needs_router(state);
        if let Some(ids) = crate::read::remote_reach::reserved_for(state) {
            cluster.reserved_nodes.insert(node, ids.into_iter().map(str::to_owned).collect());
        }
        cluster[node].is_slow = values::truth(state.get(SLOW_ATTRIBUTE));
        return;
    }
    cluster[node].unclean = false;
    cluster[node].unseen = false;
    cluster[node].left_running = lists_left_running(state);
    cluster[node].feature_set = state.get("crm_feature_set").map(str::to_owned);
    unpack_transient_attributes(cluster, node, state);
    let flag = |name: &str, cluster: &Cluster| values::truth(cluster.attribute(node, name));
    cluster[node].standby |= flag("standby", cluster);
    cluster[node].maintenance |= flag("maintenance", cluster);
    online(unpacked, node, state);
    let cluster = &mut unpacked.cluster;
    if !cluster.quorate
        && cluster[node].online
        && cluster.properties.quorum_policy == QuorumPolicy::Fence
    {
        unpacked.book.fence_node(cluster, node, "cluster does not have quorum", false);
    }
}

/// Returns `true` if a shutdown of the node has been requested.
pub(crate) fn shutdown_requested(cluster: &Cluster, node: NodeIx) -> bool {
    cluster.attribute(node, "shutdown").is_some_and(|text| !text.is_empty() && text != "0")
}

/// Parses a value that is either a boolean or a timestamp. Returns 0 for false, 1 for true without
/// a time, and the timestamp otherwise.
pub(crate) fn parse_bool_or_time(text: Option<&str>) -> i64 {
    match text {
        None => 0,
        Some(text) => match values::boolean(text) {
            Some(true) if text != "1" => 1,
            Some(false) => 0,
            _ => text.parse().unwrap_or(0),
        },
    }
}

fn online(unpacked: &mut Unpacked, node: NodeIx, state: &Element) {
    let cluster = &mut unpacked.cluster;
    if shutdown_requested(cluster, node) {
        cluster[node].shutdown = true;
    }
    cluster[node].expected_up = state.get("expected") == Some("member");
    if cluster[node].ping {
        cluster[node].unclean = false;
        cluster[node].online = false;
        return;
    }
    // A missing `in_ccm` means that the node has never been seen.
    let member = state.get("in_ccm").map_or(-1, |text| parse_bool_or_time(Some(text)));
    let controller = match state.get("crmd") {
        Some("online") => 1,
        Some("offline" | "") | None => 0,
        Some(text) => text.parse().unwrap_or(0),
    };
    let online = if cluster.properties.fencing {
        online_with_fencing(unpacked, node, state, member, controller)
    } else {
        online_without_fencing(unpacked, node, state, member, controller)
    };
    let cluster = &mut unpacked.cluster;
    cluster[node].online = online;
    if !online || cluster[node].shutdown {
        // The node cannot run resources, regardless of any preference.
        cluster[node].score = model::Score::MINUS_INFINITY;
    }
    if cluster[node].unclean {
        let name = cluster[node].name.clone();
        cluster.add_message(Level::Warning, format!("Node {name} is unclean!"));
    }
}

fn online_without_fencing(
    unpacked: &mut Unpacked,
    node: NodeIx,
    state: &Element,
    member: i64,
    controller: i64,
) -> bool {
    let Unpacked { cluster, book, .. } = unpacked;
    if member <= 0 {
        return false;
    }
    if controller > 0 {
        return state.get("join") == Some("member");
    }
    if cluster[node].expected_up {
        book.fence_node(cluster, node, "peer is unexpectedly down", false);
    }
    false
}

fn online_with_fencing(
    unpacked: &mut Unpacked,
    node: NodeIx,
    state: &Element,
    member: i64,
    controller: i64,
) -> bool {
    let Unpacked { cluster, book, .. } = unpacked;
    let join = state.get("join").unwrap_or("down");
    let expected = state.get("expected").unwrap_or("down");
    let terminate = cluster.attribute(node, "terminate").is_some_and(|text| {
        values::boolean(text).unwrap_or_else(|| values::number(text).is_some_and(|n| n > 0))
    });
    let pending = |cluster: &mut Cluster| {
        cluster[node].standby = true;
        cluster[node].pending = true;
    };
    let mut online = member > 0;
    if cluster[node].shutdown {
        // A node that is shutting down counts as online only while its controller is running.
        online = controller > 0;
    } else if member < 0 {
        book.fence_node(cluster, node, "peer has not been seen by the cluster", false);
    } else if join == "banned" || join == "nack" {
        book.fence_node(cluster, node, "peer failed Pacemaker membership criteria", false);
    } else if terminate {
        if member <= 0 && controller <= 0 && join == "down" {
            return false;
        }
        book.fence_node(cluster, node, "fencing was requested", false);
    } else if expected == "down" {
        if pending_too_long(cluster, member, controller) {
            book.fence_node(
                cluster,
                node,
                "peer pending timed out on joining the process group",
                false,
            );
        } else if member > 0 || controller > 0 {
            pending(cluster);
        }
    } else if member <= 0 {
        book.fence_node(cluster, node, "peer is no longer part of the cluster", true);
    } else if controller <= 0 {
        book.fence_node(cluster, node, "peer process is no longer available", false);
    } else if join == "member" {
    } else if join == "pending" || join == "down" {
        pending(cluster);
    } else {
        book.fence_node(cluster, node, "peer was in an unknown state", false);
    }
    online
}

fn pending_too_long(cluster: &mut Cluster, member: i64, controller: i64) -> bool {
    let timeout = cluster.properties.node_pending_timeout_ms;
    if timeout == 0 || member <= 1 || controller > 0 {
        return false;
    }
    let limit = member + i64::try_from(timeout / 1000).unwrap_or(i64::MAX / 2);
    if cluster.now >= limit {
        return true;
    }
    cluster.recheck(limit);
    false
}

/// Unpacks the history of each node that is ready for it, or of every remaining node if `all` is
/// set. Returns `true` if any history was unpacked.
fn unpack_histories(unpacked: &mut Unpacked, status: &Element, all: bool) -> bool {
    let mut any = false;
    for state in status.children_named("node_state") {
        let cluster = &mut unpacked.cluster;
        let Some(node) = cluster.node_of_state(state) else { continue };
        if cluster[node].unpacked {
            continue;
        }
        let started = |resource: Option<crate::basics::index::ResourceIx>| {
            resource.is_some_and(|r| cluster[r].role == Role::Started)
        };
        if all {
        } else if let Some(container) = cluster.guest_container(node) {
            if !started(cluster[node].connection) || !started(Some(container)) {
                continue;
            }
        } else if cluster[node].remote {
            let connection = cluster[node].connection;
            if connection.is_none() || (!cluster.properties.shutdown_lock && !started(connection)) {
                continue;
            }
        } else if !cluster.properties.fencing
            && !cluster.properties.shutdown_lock
            && !cluster[node].online
            && !cluster[node].left_running
        {
            continue;
        }
        if cluster[node].remote {
            // A removed node exists only since the history of its connection was unpacked.
            cluster[node].is_absent = values::truth(state.get(ABSENT_ATTRIBUTE));
            update_remote_online(cluster, node);
            remote_attributes(cluster, node, state);
            if is_reconnecting(cluster, node) {
                cluster[node].online = true;
            }
        }
        crate::read::history::unpack_node(unpacked, node, state);
        fence_if_unreachable(unpacked, node);
        unpacked.cluster[node].unpacked = true;
        any = true;
    }
    any
}

/// Returns `true` if a node has the [`RECONNECTING_ATTRIBUTE`], and neither its container nor its
/// connection has failed.
fn is_reconnecting(cluster: &Cluster, node: NodeIx) -> bool {
    cluster.attribute(node, RECONNECTING_ATTRIBUTE).is_some()
        && !cluster[node].requires_reset
        && cluster[node].connection.is_some_and(|connection| !cluster[connection].failed)
}

fn fence_if_unreachable(unpacked: &mut Unpacked, node: NodeIx) {
    let Unpacked { cluster, book, .. } = unpacked;
    if cluster[node].remote && cluster.attribute(node, UNREACHABLE_ATTRIBUTE).is_some() {
        book.fence_node(cluster, node, "it may run resources and cannot be reached", false);
        cluster[node].unseen = false;
        cluster[node].online = false;
    }
}

fn remote_attributes(cluster: &mut Cluster, node: NodeIx, state: &Element) {
    cluster[node].remote_maintenance = values::truth(state.get("node_in_maintenance"))
        || state.get("node_in_maintenance").and_then(values::number).is_some_and(|n| n > 0);
    if !cluster[node].requires_reset {
        cluster[node].unclean = false;
        cluster[node].unseen = false;
    }
    unpack_transient_attributes(cluster, node, state);
    let flag = |name: &str, cluster: &Cluster| values::truth(cluster.attribute(node, name));
    if shutdown_requested(cluster, node) {
        cluster[node].shutdown = true;
    }
    cluster[node].standby |= flag("standby", cluster);
    let unmanaged = cluster[node].connection.is_some_and(|c| !cluster[c].managed);
    cluster[node].maintenance |= flag("maintenance", cluster) || unmanaged;
    if let Some(text) = cluster.attribute(node, "resource-discovery-enabled")
        && values::boolean(text) == Some(false)
    {
        cluster[node].discovery = false;
    }
}

/// Derives a remote node's online state from its connection resource.
pub(crate) fn update_remote_online(cluster: &mut Cluster, node: NodeIx) {
    let Some(connection) = cluster[node].connection else {
        cluster[node].online = false;
        return;
    };
    let rsc = &cluster[connection];
    let container = rsc.container;
    let host = match (container, rsc.running_on.as_slice()) {
        (Some(_), [host]) => Some(*host),
        _ => None,
    };
    let (role, next_role, failed) = (rsc.role, rsc.next_role, rsc.failed);
    if role == Role::Started {
        cluster[node].online = !cluster[node].is_absent;
        if next_role == Role::Stopped {
            cluster[node].shutdown = true;
        }
    }
    let container_failed = container.is_some_and(|c| cluster[c].failed);
    let container_stopped = container.is_some_and(|c| cluster[c].role == Role::Stopped);
    if container_failed {
        cluster[node].online = false;
        cluster[node].requires_reset = true;
    } else if failed {
        cluster[node].online = false;
    } else if role == Role::Stopped || container_stopped {
        cluster[node].online = false;
        cluster[node].requires_reset = false;
    } else if let Some(host) = host
        && !cluster[host].online
        && cluster[host].unclean
    {
        cluster[node].online = false;
        cluster[node].requires_reset = true;
    }
}
