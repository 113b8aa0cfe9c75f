//! Orderings and colocations between the parts of a bundle.

use model::Score;

use crate::basics::index::{NodeIx, ResourceIx};
use crate::basics::role::Role;
use crate::basics::task::{self, Task};
use crate::constraints::constrained::{Colocation, Constrained, Discovery};
use crate::constraints::internal::internal_constraints;
use crate::state::action::relation::*;
use crate::state::bundle::Replica;

/// Sets each resource's `resource-discovery` mode on the guest nodes of bundles, so that only
/// resources intended for such a node are probed there.
pub(crate) fn discovery(all: &mut Constrained) {
    for position in 0..all.cluster.nodes.len() {
        let node = NodeIx::at(position);
        let inside = all.cluster[node].connection.filter(|_| all.cluster[node].exclusive);
        let Some(bundle) = inside.and_then(|connection| all.cluster.bundle_of(connection)) else {
            continue;
        };
        for position in 0..all.cluster.resources.len() {
            let rsc = ResourceIx::at(position);
            let mode = match all.scores.allowed(rsc, node) {
                // Never probe a resource that is not allowed on this node, even if a location
                // constraint requests it.
                false => Discovery::Never,
                // Use the default mode for the bundle's own container and IP address. They may have
                // been unpacked before this node was known to be a bundle node.
                true if all.cluster[rsc].parent == Some(bundle) => Discovery::Always,
                true if all.cluster.bundle_of(rsc).is_some() => Discovery::Exclusive,
                // Never probe resources outside bundles here. They may have a score for this node
                // merely because they are banned from all nodes.
                true => Discovery::Never,
            };
            all.rules.set_discovery(rsc, node, mode);
        }
    }
}

/// Adds a bundle's internal constraints.
pub(crate) fn internal(all: &mut Constrained, rsc: ResourceIx) {
    let Some(bundle) = all.cluster.bundle(rsc).cloned() else { return };
    for replica in &bundle.replicas {
        of_replica(all, rsc, replica);
    }
    let Some(child) = bundle.child else { return };
    order_with_child(all, rsc, child, task::START);
    order_with_child(all, rsc, child, task::STOP);
    internal_constraints(all, child);
    if !all.cluster[child].promotable() {
        return;
    }
    crate::constraints::promotable_order::sequence(all, rsc);
    order_with_child(all, rsc, child, task::DEMOTE);
    order_with_child(all, rsc, child, task::PROMOTE);
}

/// Orders a bundle's task before the same task of its inner clone, and the bundle's completion
/// after the clone's.
fn order_with_child(all: &mut Constrained, rsc: ResourceIx, child: ResourceIx, task: Task) {
    let done = task::completed(task);
    all.book.order_tasks((rsc, task), (child, task), THEN_IMPLIES_FIRST_GRAPHED);
    all.book.order_tasks((child, done), (rsc, done), FIRST_IMPLIES_THEN_GRAPHED);
}

fn of_replica(all: &mut Constrained, rsc: ResourceIx, replica: &Replica) {
    let container = replica.container;
    internal_constraints(all, container);
    let book = &mut all.book;
    let up = UNRUNNABLE_FIRST_BLOCKS | THEN_IMPLIES_FIRST_GRAPHED;
    book.order_tasks((rsc, task::START), (container, task::START), up);
    for part in replica.child.into_iter().chain([container]) {
        book.order_tasks((rsc, task::STOP), (part, task::STOP), THEN_IMPLIES_FIRST_GRAPHED);
    }
    for task in [task::START, task::STOP] {
        let done = task::completed(task);
        book.order_tasks((container, task), (rsc, done), FIRST_IMPLIES_THEN_GRAPHED);
    }
    if let Some(ip) = replica.ip {
        internal_constraints(all, ip);
        let book = &mut all.book;
        let up = UNRUNNABLE_FIRST_BLOCKS | GUEST_ALLOWED;
        book.order_tasks((ip, task::START), (container, task::START), up);
        let down = THEN_IMPLIES_FIRST | GUEST_ALLOWED;
        book.order_tasks((container, task::STOP), (ip, task::STOP), down);
        all.rules.colocate(|index| Colocation {
            index,
            id: "#ip-with-container".into(),
            node_attribute: None,
            dependent: ip,
            primary: container,
            dependent_role: Role::Unknown,
            primary_role: Role::Unknown,
            score: Score::INFINITY,
            influence: true,
        });
    }
    if let Some(remote) = replica.remote {
        // Order and colocate the replica's remote connection with its container. The instance
        // inside the container needs no colocation, because it runs on the guest node that this
        // connection provides.
        internal_constraints(all, remote);
    }
}
