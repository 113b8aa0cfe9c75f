//! Keeps the orderings after a group or clone in force while one of its members is still starting.
//!
//! A pending start is in the transition graph, but it is optional. The `running` pseudo-action of
//! the enclosing group or clone is then optional too, so it would be omitted together with every
//! ordering that begins at it. Pacemaker is not affected, because it schedules only when no start
//! is pending. Systole's controller schedules at any time.

use crate::basics::index::{ActionIx, ResourceIx};
use crate::basics::task;
use crate::order::in_graph;
use crate::place::placing::Placed;
use crate::state::action::newest_first;

/// Keeps the `running` pseudo-action of every group, clone or bundle that contains a pending start
/// in the transition graph.
///
/// These pseudo-actions stay optional, so that they do not restart dependent resources that are
/// already active.
pub(crate) fn keep_orderings(placed: &mut Placed) {
    for start in newest_first(&placed.book) {
        let Some(resource) = placed.book[start].resource else { continue };
        let is_pending = placed.book[start].task == task::START
            && placed.cluster[resource].start_pending
            && in_graph::action(placed, start);
        let mut parent = placed.cluster[resource].parent.filter(|_| is_pending);
        while let Some(collective) = parent {
            let mut actions = placed.book.of_resource(collective).iter().copied();
            if let Some(running) = actions.find(|action| placed.book[*action].task == task::RUNNING)
                && !in_graph::action(placed, running)
            {
                placed.book[running].always_in_graph = true;
                if placed.cluster[collective].is_clone() {
                    release_own_actions(placed, collective, running);
                }
            }
            parent = placed.cluster[collective].parent;
        }
    }
}

/// Removes the edges from a clone's `running` to its other actions. A slow start of one instance
/// must not delay the promotion of another.
fn release_own_actions(placed: &mut Placed, clone: ResourceIx, running: ActionIx) {
    for action in placed.book.of_resource(clone).to_vec() {
        let inputs = placed.book[action].before.iter_mut();
        inputs.filter(|edge| edge.other == running).for_each(|edge| edge.flags = 0);
    }
}
