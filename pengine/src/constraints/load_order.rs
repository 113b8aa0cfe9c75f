//! Utilization orderings: resources leave a node before others start there.

use crate::basics::index::{ActionIx, NodeIx, ResourceIx};
use crate::basics::task;
use crate::constraints::constrained::Constrained;
use crate::state::action::{OrderingSide, relation::*};

/// Orders a resource's stop before the `load_stopped` pseudo-action of its current nodes, and its
/// start after that of its allowed nodes. This frees a node's capacity before it is used again.
pub(crate) fn order_load(all: &mut Constrained, rsc: ResourceIx) {
    for node in all.cluster[rsc].running_on.clone() {
        let point = load_stopped(all, node);
        all.book.order(
            OrderingSide::of(rsc, task::STOP),
            OrderingSide::Action(point),
            IF_ON_SAME_NODE_OR_TARGET,
        );
    }
    for node in sorted_candidates(all, rsc) {
        let point = load_stopped(all, node);
        let here = OrderingSide::Action(point);
        all.book.order(here, OrderingSide::of(rsc, task::START), IF_ON_SAME_NODE_OR_TARGET);
        all.book.order(here, OrderingSide::of(rsc, task::MIGRATE_TO), IF_ON_SAME_NODE_OR_TARGET);
    }
}

fn sorted_candidates(all: &Constrained, rsc: ResourceIx) -> Vec<NodeIx> {
    all.cluster.node_order.iter().copied().filter(|n| all.scores.allowed(rsc, *n)).collect()
}

fn load_stopped(all: &mut Constrained, node: NodeIx) -> ActionIx {
    let name = format!("{}_{}", task::LOAD_STOPPED, all.cluster[node].name);
    let known = all.book.find_named(&name);
    let point = all.book.named(&mut all.cluster, &name, task::LOAD_STOPPED, Some(node), true);
    if known.is_none() {
        all.book[point].pseudo = true;
        all.book[point].optional = false;
        all.book[point].runnable = true;
    }
    point
}
