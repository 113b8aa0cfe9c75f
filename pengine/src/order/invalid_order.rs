//! Disables orderings that cannot be satisfied, after all flags have been propagated.

use crate::actions::planned::Planned;
use crate::basics::index::ActionIx;
use crate::basics::plan::Level;
use crate::basics::task;
use crate::order::in_graph;
use crate::place::placing::Placed;
use crate::state::action::relation::IF_ON_SAME_NODE_OR_TARGET;

/// Disables all orderings that cannot be satisfied.
pub(crate) fn disable(planned: &mut Planned) {
    let placed = &mut planned.placed;
    for action in crate::state::action::newest_first(&placed.book) {
        for at in (0..placed.book[action].before.len()).rev() {
            if between_guest_and_host(placed, action, at) || is_migration_cycle(placed, action, at)
            {
                placed.book[action].before[at].flags = 0;
            }
        }
    }
}

/// Returns `true`, and logs a warning, if an edge orders an action on a guest node before an action
/// of that guest's container. Such a configured ordering would contradict the guest's implicit
/// orderings.
fn between_guest_and_host(placed: &mut Placed, action: ActionIx, at: usize) -> bool {
    let Placed { cluster, book, .. } = placed;
    let edge = book[action].before[at];
    let input = &book[edge.other];
    let (Some(rsc), Some(_), Some(node)) = (book[action].resource, input.resource, input.node)
    else {
        return false;
    };
    if edge.flags == 0
        || edge.flags & crate::state::action::relation::GUEST_ALLOWED != 0
        || cluster.guest_container(node) != Some(rsc)
    {
        return false;
    }
    let text = format!(
        "{} is not ordered before {}, whose guest it runs on; remove the constraint that \
         requires this order",
        book.describe(cluster, edge.other),
        book.describe(cluster, action)
    );
    cluster.add_message(Level::Warning, text);
    true
}

/// Returns `true` if an edge is part of a utilization cycle, as when two migrating resources swap
/// nodes and each waits for the other to free capacity.
fn is_migration_cycle(placed: &mut Placed, action: ActionIx, at: usize) -> bool {
    let edge = placed.book[action].before[at];
    edge.flags == IF_ON_SAME_NODE_OR_TARGET
        && placed.book[action].resource.is_some()
        && placed.book[action].task == task::MIGRATE_TO
        && leads_back(placed, action, action, at, &mut Vec::new())
}

/// Returns `true` if the action's input at index `at` is `start` or transitively waits for `start`.
fn leads_back(
    placed: &mut Placed,
    start: ActionIx,
    action: ActionIx,
    at: usize,
    path: &mut Vec<ActionIx>,
) -> bool {
    let input = placed.book[action].before[at].other;
    if path.contains(&input) || !in_graph::input(placed, action, at) {
        return false;
    }
    if input == start {
        return true;
    }
    path.push(input);
    let inputs = placed.book[input].before.len();
    let found = (0..inputs).rev().any(|next| leads_back(placed, start, input, next, path));
    path.pop();
    found
}
