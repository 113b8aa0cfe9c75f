//! Creates the actions of bundles.

use crate::actions::planned::Planned;
use crate::basics::index::{NodeIx, ResourceIx};
use crate::basics::task;
use crate::place::placing::Placed;
use crate::state::action::{OrderingSide, relation::*};

/// The priority of the pseudo-actions that mark a promote or demote as complete for all replicas of
/// a bundle.
const COMPLETION_PRIORITY: i32 = 1_000_000;

/// Creates the actions of a bundle and of its containers, IP addresses, remote connections and
/// contained resource.
pub(crate) fn create(planned: &mut Planned, rsc: ResourceIx) {
    let Some(bundle) = planned.cluster().bundle(rsc).cloned() else { return };
    for replica in &bundle.replicas {
        for part in replica.implicit_resources() {
            planned.create(part);
        }
    }
    crate::actions::clone_create::create_instance_actions(planned, rsc, &bundle.containers());
    let Some(child) = bundle.child else { return };
    planned.create(child);
    if !planned.cluster()[child].promotable() {
        return;
    }
    let Placed { cluster, book, .. } = &mut planned.placed;
    for task in [task::PROMOTE, task::DEMOTE] {
        book.pseudo(cluster, rsc, task, true, true);
        let done = book.pseudo(cluster, rsc, task::completed(task), true, true);
        book[done].priority = COMPLETION_PRIORITY;
    }
}

/// Schedules probes on a node for each bundle replica's IP address, container, remote connection
/// and contained resource.
pub(crate) fn probe(planned: &mut Planned, rsc: ResourceIx, node: NodeIx) {
    let Some(bundle) = planned.cluster().bundle(rsc).cloned() else { return };
    for replica in &bundle.replicas {
        if let Some(ip) = replica.ip {
            crate::actions::probe::probe(planned, ip, node);
        }
        if let Some(child) = replica.child.filter(|_| replica.node == Some(node)) {
            crate::actions::probe::probe(planned, child, node);
        }
        let container = replica.container;
        if crate::actions::probe::probe(planned, container, node) && bundle.per_host == 1 {
            // Order this container's probe before the start of any other replica on this node. If
            // the container is already running here, such a start would exceed the per-host limit
            // and conflict on ports.
            for other in bundle.containers().into_iter().filter(|other| *other != container) {
                planned.placed.book.order_tasks(
                    (container, task::MONITOR),
                    (other, task::START),
                    ORDERED | IF_ON_SAME_NODE,
                );
            }
        }
        if let Some(remote) = replica.remote
            && crate::actions::probe::probe(planned, remote, node)
        {
            // Order the probe of the replica's remote connection after the start of its container,
            // because the node on which to probe depends on where the container runs.
            let book = &mut planned.placed.book;
            if let Some(probe) = book.first_action(remote, task::MONITOR, Some(node)) {
                let here = OrderingSide::Action(probe);
                book.order(OrderingSide::of(container, task::START), here, NESTED_PROBE);
            }
        }
    }
}
