//! Schedules unfencing, in which a fence device re-enables a node before resources that require
//! unfencing may start there.

use crate::basics::index::{ActionIx, NodeIx, ResourceIx};
use crate::basics::task;
use crate::constraints::constrained::Constrained;
use crate::state::action::{ActionBook, OrderingSide, relation::*};
use crate::state::cluster::{Cluster, Requires, Resource};
use crate::state::digest;

/// Orders a node's unfencing after a resource's stop and before its start on that node. As a
/// result, the resource restarts whenever the node is unfenced again.
pub(crate) fn order(all: &mut Constrained, rsc: ResourceIx, node: NodeIx) {
    let unfence = all.book.fencing(&mut all.cluster, node, Some("on"), true, None, false);
    let here = OrderingSide::Action(unfence);
    all.book.order(OrderingSide::of(rsc, task::STOP), here, ORDERED | IF_ON_SAME_NODE);
    all.book.order(
        here,
        OrderingSide::of(rsc, task::START),
        FIRST_IMPLIES_SAME_NODE_THEN | IF_ON_SAME_NODE,
    );
}

/// Orders an action after the unfencing of its node, if the resource requires unfencing or is a
/// fence device.
///
/// Fence devices are included because many devices that unfence cannot even be probed before
/// unfencing. The unfencing is required only if the node has never been unfenced. If it were always
/// required, each new resource would trigger an unfencing and restart all other resources.
pub(crate) fn order_after(
    cluster: &mut Cluster,
    book: &mut ActionBook,
    rsc: ResourceIx,
    node: Option<NodeIx>,
    action: ActionIx,
    flags: u32,
) {
    let Some(node) = node else { return };
    let needs = cluster[rsc].requires == Requires::Unfencing;
    let device = cluster[rsc].fence_device && cluster.has_unfencing;
    if !needs && !device {
        return;
    }
    let unfence = book.fencing(cluster, node, Some("on"), true, None, false);
    book.order_actions(unfence, action, flags);
    if !node_unfenced(cluster, node) {
        let reason = format!("required by {} {}", cluster[rsc].id, book[action].task);
        require(cluster, book, node, &reason);
    }
}

/// Requires a node to be unfenced again because the fence device `rsc` has changed.
///
/// Does nothing if the node's attributes show that it was already unfenced with the new parameters,
/// as after `pcs stonith update-scsi-devices`.
pub(crate) fn device_changed(
    cluster: &mut Cluster,
    book: &mut ActionBook,
    rsc: ResourceIx,
    node: NodeIx,
    reason: &str,
) {
    if cluster[rsc].fence_device {
        let digests = digest::of_device(cluster, rsc, node);
        if !digest::is_unfenced_with(cluster, node, &digests) {
            require(cluster, book, node, reason);
        }
    }
}

/// Requires the unfencing of each cluster node that lacks one, and on which a managed resource that
/// requires it has been probed.
pub(crate) fn require_where_probed(cluster: &mut Cluster, book: &mut ActionBook) {
    if !cluster.has_unfencing {
        return;
    }
    for node in cluster.node_order.clone() {
        let is_known = |one: &Resource| {
            one.requires == Requires::Unfencing && one.managed && one.known_on.contains(&node)
        };
        if !cluster[node].remote
            && !cluster[node].maintenance
            && !node_unfenced(cluster, node)
            && cluster.resources.iter().any(is_known)
        {
            require(cluster, book, node, "it must be able to fence other nodes");
        }
    }
}

fn require(cluster: &mut Cluster, book: &mut ActionBook, node: NodeIx, reason: &str) {
    let host = &cluster[node];
    if cluster.has_unfencing && host.online && !host.unclean && !host.shutdown {
        book.fencing(cluster, node, Some("on"), false, Some(reason), false);
    }
}

/// Returns `true` if a node has been unfenced since it came up.
fn node_unfenced(cluster: &Cluster, node: NodeIx) -> bool {
    cluster.attribute(node, "#node-unfenced").is_some_and(|text| !text.is_empty() && text != "0")
}
