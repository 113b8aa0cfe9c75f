//! Schedules node fencing and shutdown, and orders resource actions relative to them.

use crate::actions::planned::Planned;
use crate::basics::index::{ActionIx, NodeIx, ResourceIx};
use crate::basics::plan::Level;
use crate::basics::task;
use crate::basics::task::Key;
use crate::place::placing::Placed;
use crate::state::action::{OrderingSide, relation::*};
use crate::state::cluster::{Cluster, Requires};

/// The node attribute with which the controller marks a member of a lockspace. Shared storage waits
/// for the fencing of such a node, so it is fenced even if no resource is managed.
pub const LOCKSPACES_ATTRIBUTE: &str = "#lockspaces";

/// The node attribute with which the controller marks a node whose fencing the replicated log waits
/// for. It has the effect of [`LOCKSPACES_ATTRIBUTE`].
pub const BLOCKS_LOG_ATTRIBUTE: &str = "#blocks-log";

/// Schedules all fencing and shutdown actions. The DC is fenced or shut down last.
pub(crate) fn all(planned: &mut Planned) {
    let managed = planned.cluster().top.iter().any(|rsc| {
        planned.cluster().family(*rsc).iter().any(|part| planned.cluster()[*part].managed)
    });
    // A later plan stops the connection of such a router, and needs a DC.
    let must_stay = planned.cluster().nodes.iter().any(|one| one.is_last_router && one.shutdown);
    let mut dc_down: Option<ActionIx> = None;
    let mut fencings: Vec<ActionIx> = Vec::new();
    let mut shutdowns: Vec<ActionIx> = Vec::new();
    let mut doubtful = false;
    for node in planned.cluster().node_order.clone() {
        let cluster = planned.cluster();
        if cluster.is_guest(node) {
            if cluster[node].requires_reset && managed && cluster.can_fence(Some(node)) {
                crate::actions::guest_fencing::fence(planned, node);
            }
            continue;
        }
        let mut fencing = None;
        let unclean = cluster[node].unclean;
        let leaves = cluster[node].online && cluster[node].shutdown && !cluster[node].remote;
        let is_dc = cluster[node].dc;
        let is_marked = |name: &str| cluster.attribute(node, name).is_some();
        let is_needed =
            managed || is_marked(LOCKSPACES_ATTRIBUTE) || is_marked(BLOCKS_LOG_ATTRIBUTE);
        if is_needed && unclean && cluster.can_fence(Some(node)) {
            let fence = schedule_fencing(planned, node);
            fencing = Some(fence);
            if is_dc {
                dc_down = Some(fence);
            } else {
                let concurrent = planned.cluster().properties.concurrent_fencing;
                if let (false, Some(last)) = (concurrent, fencings.first().copied()) {
                    planned.placed.book.order_actions(last, fence, ORDERED);
                }
                fencings.insert(0, fence);
            }
        } else if leaves && !must_stay {
            let down = shutdown(planned, node);
            if is_dc {
                dc_down = Some(down);
            } else {
                shutdowns.insert(0, down);
            }
        }
        if fencing.is_none() && unclean {
            doubtful = true;
        }
    }
    if doubtful {
        warn_of_unfenced_nodes(&mut planned.placed.cluster, managed);
    }
    if let Some(dc_down) = dc_down {
        order_dc_last(planned, dc_down, fencings, shutdowns);
    }
}

/// Says why an unclean node is not fenced. `managed` is `true` if any resource is managed.
fn warn_of_unfenced_nodes(cluster: &mut Cluster, managed: bool) {
    let text = if !cluster.properties.fencing {
        "YOUR RESOURCES ARE NOW LIKELY COMPROMISED (enable fencing to prevent this)"
    } else if !cluster.quorate {
        "Cannot fence unclean nodes until quorum is attained or no-quorum-policy is set to ignore"
    } else if !managed && cluster.has_fencing_device {
        "An unclean node is not fenced while no resource is managed"
    } else {
        "An unclean node can't be fenced: no fencing device is configured"
    };
    cluster.add_message(Level::Warning, text.to_owned());
}

/// Orders the fencing or shutdown of the DC after those of the other nodes, which are listed newest
/// first.
fn order_dc_last(
    planned: &mut Planned,
    dc_down: ActionIx,
    fencings: Vec<ActionIx>,
    shutdowns: Vec<ActionIx>,
) {
    let Placed { cluster, book, .. } = &mut planned.placed;
    if book[dc_down].task == task::SHUTDOWN {
        for other in shutdowns {
            book.order_actions(other, dc_down, ORDERED);
        }
    }
    if cluster.properties.concurrent_fencing {
        for other in fencings {
            book.order_actions(other, dc_down, ORDERED);
        }
    } else if let Some(last) = fencings.first() {
        book.order_actions(*last, dc_down, ORDERED);
    }
}

fn schedule_fencing(planned: &mut Planned, node: NodeIx) -> ActionIx {
    let Placed { cluster, book, .. } = &mut planned.placed;
    let name = cluster[node].name.clone();
    cluster.add_message(Level::Warning, format!("Scheduling node {name} for fencing"));
    let fence = book.fencing(cluster, node, None, false, Some("node is unclean"), false);
    order_resources(planned, fence);
    fence
}

fn shutdown(planned: &mut Planned, node: NodeIx) -> ActionIx {
    let Placed { cluster, book, .. } = &mut planned.placed;
    let name = format!("{}-{}", task::SHUTDOWN, cluster[node].name);
    let down = book.named(cluster, &name, task::SHUTDOWN, Some(node), false);
    for position in (0..book.actions.len()).rev() {
        let action = ActionIx::at(position);
        let known = &book[action];
        let Some(rsc) = known.resource else { continue };
        if known.node != Some(node) || known.task != task::STOP {
            continue;
        }
        let one = &cluster[rsc];
        // An unmanaged resource does not delay the shutdown of its node, but a blocked resource
        // does.
        let left_alone = !one.managed && !one.blocked;
        if one.maintenance || cluster[node].maintenance || left_alone {
            continue;
        }
        book[action].optional = false;
        book.order(
            OrderingSide::Action(action),
            OrderingSide::Action(down),
            ORDERED | UNRUNNABLE_FIRST_BLOCKS,
        );
    }
    book[down].meta.insert("op_no_wait", "true");
    down
}

/// Orders every resource's actions relative to a fencing.
pub(crate) fn order_resources(planned: &mut Planned, fence: ActionIx) {
    for rsc in planned.cluster().top.clone() {
        for part in planned.cluster().family(rsc) {
            let one = &planned.cluster()[part];
            if one.children.is_empty() && one.managed {
                order_starts(planned, part, fence);
                order_stops(planned, part, fence);
            }
        }
    }
}

fn order_starts(planned: &mut Planned, rsc: ResourceIx, fence: ActionIx) {
    let Some(target) = planned.placed.book[fence].node else { return };
    let known = known_on(planned, rsc, target);
    let allowed = planned.placed.scores.allowed(rsc, target);
    let book = &mut planned.placed.book;
    for action in book.of_resource(rsc).iter().rev().copied().collect::<Vec<_>>() {
        match book[action].needs {
            Requires::Nothing => {}
            Requires::Fencing | Requires::Unfencing => {
                book.order_actions(fence, action, ORDERED);
            }
            Requires::Quorum => {
                if book[action].task == task::START && allowed && !known {
                    book.order_actions(fence, action, ORDERED | UNRUNNABLE_FIRST_BLOCKS);
                }
            }
        }
    }
}

/// Returns `true` if a resource's state is known on a node.
///
/// For an anonymous clone, the state of any instance is enough. This does not apply to members of a
/// cloned group, because only some members may be known on the node.
fn known_on(planned: &Planned, rsc: ResourceIx, node: NodeIx) -> bool {
    let cluster = planned.cluster();
    cluster[rsc].known_on.contains(&node)
        || cluster[rsc].parent.is_some_and(|parent| {
            cluster[parent].is_clone()
                && !cluster[parent].unique
                && cluster[parent].known_on.contains(&node)
        })
}

fn order_stops(planned: &mut Planned, rsc: ResourceIx, fence: ActionIx) {
    let Some(target) = planned.placed.book[fence].node else { return };
    let guest = planned.cluster().is_guest(target);
    let implied_after =
        guest || matches!(planned.cluster()[rsc].requires, Requires::Fencing | Requires::Unfencing);
    let top = planned.cluster().uppermost(rsc, false);
    let bundled = planned.cluster().bundle_of(rsc).is_some();
    for stop in planned.placed.book.matching(rsc, Key::once(task::STOP), Some(target)) {
        let Placed { cluster, book, .. } = &mut planned.placed;
        book[stop].pseudo = true;
        book[stop].runnable = true;
        if implied_after {
            let parent_stop = book.first_action(top, task::STOP, None);
            if !bundled {
                // Order the resource's stop after the fencing. In a bundle this would create a
                // cycle, so there only the stop of the top-level resource is ordered.
                book.order_actions(fence, stop, GUEST_ALLOWED);
            }
            if let Some(parent_stop) = parent_stop {
                book.order_actions(fence, parent_stop, GUEST_ALLOWED);
            }
        }
        if cluster[rsc].notify {
            crate::actions::notify::order_after_fencing(&mut planned.placed, stop, rsc, fence);
        }
    }
    let Placed { cluster, book, .. } = &mut planned.placed;
    for demote in book.matching(rsc, Key::once(task::DEMOTE), Some(target)) {
        let gone = book[demote].node.is_none_or(|n| !cluster[n].online || cluster[n].unclean);
        if !gone && !cluster[rsc].failed {
            continue;
        }
        book[demote].pseudo = true;
        book[demote].runnable = true;
        if !bundled && implied_after {
            book.order_actions(fence, demote, GUEST_ALLOWED | ORDERED);
        }
    }
}
