//! Finds the stops that only prepare a start, so that the controller can delay them with that start.

use crate::basics::index::ActionIx;
use crate::basics::task;
use crate::place::placing::Placed;

/// The attribute of a stop, demotion or migration whose resource is healthy and could stay where it
/// is. The pseudo-actions that begin the stop or demotion of a group, clone or bundle have it, too.
pub const MAY_WAIT_ATTRIBUTE: &str = "may-wait";

/// Returns `true` if an action gets [`MAY_WAIT_ATTRIBUTE`].
pub(crate) fn may_wait(placed: &Placed, action: ActionIx) -> bool {
    let (cluster, known) = (&placed.cluster, &placed.book[action]);
    let ends = matches!(known.task, task::STOP | task::DEMOTE | task::MIGRATE_TO);
    let Some(rsc) = known.resource.filter(|_| ends) else { return false };
    let one = &cluster[rsc];
    if !one.is_primitive() {
        return true;
    }
    let Some(node) = known.node.filter(|node| one.running_on == [*node]) else { return false };
    let host = &cluster[node];
    let may_stay = host.online && !host.unclean && !host.standby && !host.shutdown;
    let is_healthy = !one.failed && !one.removed && one.migration_target.is_none();
    // The recovery of nodes may need these resources.
    let serves_node = one.fence_device
        || one.is_remote
        || one.fillers.iter().any(|filler| cluster[*filler].is_remote);
    may_stay && is_healthy && !one.is_banned && !serves_node && !known.pseudo
}
