//! Schedules probes, which check whether a resource is active on a node where its state is unknown.

use crate::actions::planned::Planned;
use crate::basics::index::{NodeIx, ResourceIx};
use crate::basics::role::Role;
use crate::basics::task;
use crate::basics::values;
use crate::constraints::constrained::Discovery;
use crate::place::placing::Placed;
use crate::state::action::{OrderingSide, relation::*};
use crate::state::cluster::Variant;

/// Schedules all probes that are needed.
pub(crate) fn schedule(planned: &mut Planned) {
    for node in planned.cluster().node_order.clone() {
        let host = &planned.cluster()[node];
        if !host.online {
            if crate::actions::remote_order::is_lost(planned, node) {
                let Placed { cluster, book, .. } = &mut planned.placed;
                book.fence_node(cluster, node, "the connection is unrecoverable", false);
            }
            continue;
        }
        if host.unclean || !host.discovery {
            continue;
        }
        if planned.cluster().attribute(node, "probe_complete").and_then(values::boolean)
            == Some(false)
        {
            let name = format!("probe_complete-{}", planned.cluster()[node].name);
            let Placed { cluster, book, .. } = &mut planned.placed;
            let action = book.named(cluster, &name, task::PROBE_COMPLETE, Some(node), false);
            book[action].meta.insert("op_no_wait", "true");
            continue;
        }
        for rsc in planned.cluster().top.clone() {
            probe(planned, rsc, node);
        }
    }
}

/// Schedules probes of a resource or its descendants on a node, where needed. Returns `true` only
/// if `rsc` is a primitive and a probe was scheduled.
pub(crate) fn probe(planned: &mut Planned, rsc: ResourceIx, node: NodeIx) -> bool {
    match planned.cluster()[rsc].variant {
        Variant::Primitive => {
            let needed = needed(planned, rsc, node);
            if needed {
                create(planned, rsc, node);
            }
            return needed;
        }
        Variant::Group { .. } => {
            for member in planned.cluster()[rsc].children.clone() {
                probe(planned, member, node);
            }
        }
        Variant::Clone(_) => probe_clone(planned, rsc, node),
        Variant::Bundle(_) => crate::actions::bundle_create::probe(planned, rsc, node),
    }
    false
}

fn probe_clone(planned: &mut Planned, rsc: ResourceIx, node: NodeIx) {
    if planned.cluster()[rsc].exclusive_discovery
        && (!planned.placed.scores.allowed(rsc, node)
            || planned.placed.rules.discovery(rsc, node) != Discovery::Exclusive)
    {
        // Remove the node from the allowed nodes, so that notifications do not list it as
        // available.
        planned.placed.scores.set(rsc, node, crate::state::ledger::Cell::ABSENT);
        return;
    }
    // Sort the instances by number. This is not done earlier, because a clone that is not probed on
    // any node must keep its instances, and their actions in the graph, in promotion order.
    let cluster = &mut planned.placed.cluster;
    let mut instances = std::mem::take(&mut cluster[rsc].children);
    crate::place::instances::sort_by_number(cluster, &mut instances);
    cluster[rsc].children.clone_from(&instances);
    if planned.cluster()[rsc].unique {
        for instance in instances {
            probe(planned, instance, node);
        }
        return;
    }
    // One probe covers all instances of an anonymous clone. Prefer an instance that is known on the
    // node or assigned to it.
    let cluster = planned.cluster();
    let known = |instance: &ResourceIx| {
        cluster.family(*instance).iter().any(|part| cluster[*part].known_on.contains(&node))
    };
    let chosen = instances
        .iter()
        .copied()
        .find(known)
        .or_else(|| instances.iter().copied().find(|i| planned.assigned_node(*i) == Some(node)))
        .or_else(|| instances.first().copied());
    if let Some(instance) = chosen {
        probe(planned, instance, node);
    }
}

fn needed(planned: &mut Planned, rsc: ResourceIx, node: NodeIx) -> bool {
    let cluster = planned.cluster();
    let one = &cluster[rsc];
    if cluster[node].remote {
        let launches_guest = one.fillers.iter().any(|filler| cluster[*filler].is_remote);
        if one.fence_device || one.is_remote || (cluster.is_guest(node) && launches_guest) {
            return false;
        }
    }
    if one.container.is_some() && !one.is_remote {
        return false;
    }
    if one.removed || one.known_on.contains(&node) {
        return false;
    }
    let top = cluster.uppermost(rsc, false);
    let allowed = planned.placed.scores.allowed(rsc, node);
    let mode = planned.placed.rules.discovery(rsc, node);
    let exclusive = one.exclusive_discovery || cluster[top].exclusive_discovery;
    let wanted = match mode {
        Discovery::Never => false,
        Discovery::Always => !exclusive,
        Discovery::Exclusive => exclusive && allowed,
    };
    if !wanted {
        return false;
    }
    if let Some(guest) = cluster.guest_container(node) {
        if cluster[guest].role == Role::Stopped {
            start_after_probes_of(planned, guest, top);
            return false;
        }
        if will_stop(planned, guest, node) {
            // Skip the probe, and start the resource only after the guest node has stopped. Nothing
            // is active in a guest that has just restarted.
            let book = &mut planned.placed.book;
            book.order_tasks((guest, task::STOP), (top, task::START), ORDERED);
            return false;
        }
    }
    true
}

/// Orders the start of `top` after the probe of a guest's container, if the container's state is
/// unknown on its assigned node.
fn start_after_probes_of(planned: &mut Planned, guest: ResourceIx, top: ResourceIx) {
    let unknown =
        planned.home(guest).is_some_and(|h| !planned.cluster()[guest].known_on.contains(&h));
    if unknown {
        let book = &mut planned.placed.book;
        book.order_tasks((guest, task::MONITOR), (top, task::START), ORDERED);
    }
}

/// Returns `true` if a guest node will be stopped, including as part of a restart or move.
fn will_stop(planned: &Planned, guest: ResourceIx, node: NodeIx) -> bool {
    let (cluster, home) = (planned.cluster(), planned.home(guest));
    cluster[node].requires_reset
        || cluster[node].unclean
        || cluster[guest].failed
        || cluster[guest].next_role == Role::Stopped
        || home.is_some_and(|home| !cluster[guest].running_on.contains(&home))
}

fn create(planned: &mut Planned, rsc: ResourceIx, node: NodeIx) {
    let Placed { cluster, book, .. } = &mut planned.placed;
    let probe = book.simple(cluster, rsc, task::MONITOR, Some(node), false);
    book[probe].optional = false;
    crate::constraints::unfencing::order_after(cluster, book, rsc, Some(node), probe, ORDERED);
    if !cluster[rsc].running_on.contains(&node) {
        book[probe].meta.insert("op_target_rc", "7");
    } else if cluster[rsc].role == Role::Promoted {
        book[probe].meta.insert("op_target_rc", "8");
    }
    let top = cluster.uppermost(rsc, false);
    let top = if cluster[top].is_clone() { top } else { rsc };
    let here = OrderingSide::Action(probe);
    // Let an unrunnable probe block the start only if the resource is inactive. Otherwise it would
    // force an active resource to stop.
    let blocks = !book[probe].runnable && cluster[top].running_on.is_empty();
    let flags = if blocks { ORDERED | UNRUNNABLE_FIRST_BLOCKS } else { ORDERED };
    book.order(here, OrderingSide::of(top, task::START), flags);
    book.order(here, OrderingSide::of(rsc, task::RELOAD), ORDERED);
}
