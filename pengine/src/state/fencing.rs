//! Helpers for `priority-fencing-delay` and for ordering actions after the fencing of a remote
//! node.

use crate::basics::index::{ActionIx, NodeIx, ResourceIx};
use crate::basics::role::Role;
use crate::state::action::{ActionBook, OrderingSide, relation};
use crate::state::cluster::Cluster;

/// Adds a resource's priority to its node, and to the host if that node is a guest.
pub(crate) fn add_node_priority(
    cluster: &mut Cluster,
    rsc: ResourceIx,
    node: NodeIx,
    failed: bool,
) {
    let priority = cluster[rsc].priority;
    if priority == 0 || cluster.properties.priority_fencing_delay_ms == 0 || failed {
        return;
    }
    // A promoted instance counts slightly more than an unpromoted one.
    let top = cluster.uppermost(rsc, false);
    let promoted = cluster[rsc].role == Role::Promoted && cluster[top].promotable();
    let amount = priority + i64::from(promoted);
    let mut host = node;
    loop {
        cluster[host].priority += amount;
        let above = cluster
            .guest_container(host)
            .and_then(|container| cluster[container].running_on.first().copied());
        match above {
            Some(above) if above != host => host = above,
            _ => break,
        }
    }
}

/// Returns the `priority-fencing-delay` for fencing a node, in seconds.
///
/// The delay applies only to a lost cluster node that has the highest priority. Otherwise it is 0.
pub(crate) fn priority_delay(cluster: &Cluster, node: NodeIx) -> String {
    if cluster[node].remote || cluster[node].online {
        return "0".to_owned();
    }
    let members = cluster.node_order.iter().filter(|n| !cluster[**n].remote && !cluster[**n].ping);
    let (mut top, mut lowest, mut online, mut all) = (0, i64::MAX, 0, 0);
    for member in members {
        all += 1;
        online += usize::from(cluster[*member].online);
        top = top.max(cluster[*member].priority);
        lowest = lowest.min(cluster[*member].priority);
    }
    all += cluster.arbitrators.len();
    online += cluster.arbitrators.iter().filter(|one| one.online || one.pending).count();
    let delay = cluster.properties.priority_fencing_delay_ms / 1000;
    // No delay is needed if this partition has a majority or the target has no priority advantage.
    if online > all / 2 || lowest == top || cluster[node].priority < top {
        return "0".to_owned();
    }
    delay.to_string()
}

/// Orders an action after the fencing of the remote node whose connection is `rsc`.
pub(crate) fn order_after_remote_fencing(
    cluster: &mut Cluster,
    book: &mut ActionBook,
    action: ActionIx,
    rsc: ResourceIx,
) {
    let id = cluster[rsc].id.clone();
    if let Some(node) = cluster.find_node(Some(&id), Some(&id)) {
        let fence = book.fencing(cluster, node, None, true, None, false);
        book.order(
            OrderingSide::Action(fence),
            OrderingSide::Action(action),
            relation::FIRST_IMPLIES_THEN,
        );
    }
}
