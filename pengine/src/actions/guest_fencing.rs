//! Fences guest nodes by recovering their container resource.

use crate::actions::planned::Planned;
use crate::basics::index::NodeIx;
use crate::basics::task;
use crate::place::placing::Placed;
use crate::state::action::relation::*;

/// Creates the pseudo-action that represents fencing a guest node, ordered after the stop of its
/// container.
pub(crate) fn fence(planned: &mut Planned, node: NodeIx) {
    let Placed { cluster, book, .. } = &mut planned.placed;
    let Some(connection) = cluster[node].connection else { return };
    let Some(container) = cluster[connection].container else { return };
    let stop = book.first_action(container, task::STOP, None);
    let starts = book.first_action(container, task::START, None).is_some();
    let how = if starts { "reboot" } else { "off" };
    let fence = book.fencing(cluster, node, Some(how), false, Some("guest is unclean"), false);
    book[fence].pseudo = true;
    book[fence].runnable = true;
    match stop {
        Some(stop) if book[stop].pseudo => {
            // The container's stop is implied by the fencing of its host. Order the guest's fencing
            // after the host's, which also stops the guest.
            if let Some(host) = book[stop].node {
                let of_host = book.fencing(cluster, host, None, false, None, false);
                let flags = UNRUNNABLE_FIRST_BLOCKS | FIRST_IMPLIES_THEN;
                book.order_actions(of_host, fence, flags);
            }
        }
        Some(stop) => {
            book.order_actions(stop, fence, UNRUNNABLE_FIRST_BLOCKS | FIRST_IMPLIES_THEN);
        }
        None => {
            // The container is believed to be stopped, possibly only because its history was
            // cleaned up. Order the fencing after the connection's stop, which follows the
            // container's probe.
            if let Some(stop) = book.first_action(connection, task::STOP, None) {
                book.order_actions(stop, fence, ORDERED);
            }
        }
    }
    crate::actions::fence_and_shutdown::order_resources(planned, fence);
}
