//! Schedules and cancels recurring operations. Most are monitors, but an agent may define others.

use cib::Element;

use crate::actions::planned::Planned;
use crate::basics::index::{ActionIx, NodeIx, ResourceIx};
use crate::basics::role::Role;
use crate::basics::task::Key;
use crate::basics::task::{self, Task};
use crate::constraints::config_change::cancel_recurring;
use crate::place::placing::Placed;
use crate::state::action::{ActionBook, OrderingSide, relation::*};
use crate::state::cluster::Cluster;
use crate::state::operation;

/// A configured recurring operation.
struct Recurring {
    key: Key,
    role: Option<Role>,
}

/// Operation names that are never scheduled as recurring operations, even if they are configured
/// with an interval.
const NEVER_REPEATED: [&str; 2] = ["", "meta-data"];

/// Creates a resource's recurring operations.
pub(crate) fn create(planned: &mut Planned, rsc: ResourceIx) {
    let one = &planned.cluster()[rsc];
    if one.blocked || one.maintenance {
        return;
    }
    let home = planned.home(rsc);
    let active = match home {
        None => false,
        // Schedule nothing on a node in maintenance. Other nodes still run their `role=Stopped`
        // monitors.
        Some(node) if planned.cluster()[node].maintenance => false,
        Some(_) => one.next_role != Role::Stopped || !one.managed,
    };
    let Placed { cluster, book, .. } = &mut planned.placed;
    let start = active.then(|| book.simple(cluster, rsc, task::START, home, true));
    let operations = operation::entries(cluster, rsc).into_iter();
    let operations: Vec<_> = operations.filter_map(|op| Some((read(&op)?, op))).collect();
    for (recurring, op) in &operations {
        // Skip operations that have the same name and interval as another one, because their
        // results would be indistinguishable.
        let ambiguous =
            operations.iter().filter(|(other, _)| other.key == recurring.key).count() > 1;
        if ambiguous || operation::disabled(op) {
            continue;
        }
        if let Some(start) = start {
            for_active(cluster, book, rsc, start, home, recurring);
        }
        for_inactive(cluster, book, rsc, home, recurring);
    }
}

fn read(op: &Element) -> Option<Recurring> {
    let interval_ms = operation::interval_of(op);
    if interval_ms == 0 {
        return None;
    }
    let name = op.get("name").filter(|name| !NEVER_REPEATED.contains(name))?;
    let task = task::of_operation(name, interval_ms)?;
    if task != task::MONITOR && !task.is_custom() {
        return None;
    }
    let role = op.get("role").and_then(Role::parse).filter(|role| *role != Role::Unknown);
    Some(Recurring { key: Key { task, interval_ms }, role })
}

fn is_already_running(
    book: &ActionBook,
    rsc: ResourceIx,
    node: Option<NodeIx>,
    key: Key,
    start: ActionIx,
) -> bool {
    let Some(node) = node else { return false };
    if !book[start].optional {
        return false;
    }
    let found: Vec<ActionIx> = book
        .of_resource(rsc)
        .iter()
        .copied()
        .filter(|a| book[*a].key == key && book[*a].node == Some(node))
        .collect();
    !found.is_empty() && !found.iter().any(|a| book[*a].reschedule)
}

fn for_active(
    cluster: &mut Cluster,
    book: &mut ActionBook,
    rsc: ResourceIx,
    start: ActionIx,
    node: Option<NodeIx>,
    op: &Recurring,
) {
    if op.role == Some(Role::Stopped) {
        return;
    }
    let already_running = is_already_running(book, rsc, node, op.key, start);
    let next = cluster[rsc].next_role;
    let wrong_role = match op.role {
        Some(role) => role != next,
        None => next == Role::Promoted,
    };
    if wrong_role {
        if already_running {
            let after: Option<Task> = match cluster[rsc].role {
                Role::Unpromoted | Role::Started => match next {
                    Role::Promoted => Some(task::PROMOTE),
                    Role::Stopped => Some(task::STOP),
                    Role::Unknown | Role::Started | Role::Unpromoted => None,
                },
                Role::Promoted => Some(task::DEMOTE),
                Role::Unknown | Role::Stopped => None,
            };
            let cancel = cancel_recurring(cluster, book, rsc, op.key, node);
            if let Some(after) = after {
                book.order(
                    OrderingSide::Action(cancel),
                    OrderingSide::of(rsc, after),
                    UNRUNNABLE_FIRST_BLOCKS,
                );
            }
        }
        return;
    }
    let monitor = book.action(cluster, rsc, op.key, op.key.task, node, already_running);
    let unusable = node.is_none_or(|n| !cluster[n].online || cluster[n].unclean);
    if !book[start].runnable || unusable {
        book[monitor].runnable = false;
    }
    if next == Role::Promoted {
        book[monitor].meta.insert("op_target_rc", "8");
    }
    if node.is_none() || cluster[rsc].managed {
        let here = OrderingSide::Action(monitor);
        let flags = FIRST_IMPLIES_THEN | UNRUNNABLE_FIRST_BLOCKS;
        book.order(OrderingSide::of(rsc, task::START), here, flags);
        book.order(OrderingSide::of(rsc, task::RELOAD), here, flags);
        if next == Role::Promoted {
            book.order(
                OrderingSide::of(rsc, task::PROMOTE),
                here,
                ORDERED | UNRUNNABLE_FIRST_BLOCKS,
            );
        } else if cluster[rsc].role == Role::Promoted {
            book.order(
                OrderingSide::of(rsc, task::DEMOTE),
                here,
                ORDERED | UNRUNNABLE_FIRST_BLOCKS,
            );
        }
    }
}

/// Schedules an operation with `role=Stopped` on every node except the resource's assigned node.
fn for_inactive(
    cluster: &mut Cluster,
    book: &mut ActionBook,
    rsc: ResourceIx,
    home: Option<NodeIx>,
    op: &Recurring,
) {
    if op.role != Some(Role::Stopped) || !cluster[rsc].unique {
        return;
    }
    for node in cluster.node_order.clone() {
        let known = book.matching_exactly(rsc, op.key, node);
        if home == Some(node) {
            if known.is_some() {
                let cancel = cancel_recurring(cluster, book, rsc, op.key, Some(node));
                if matches!(cluster[rsc].next_role, Role::Started | Role::Unpromoted) {
                    book.order(
                        OrderingSide::Action(cancel),
                        OrderingSide::of(rsc, task::START),
                        UNRUNNABLE_FIRST_BLOCKS,
                    );
                }
            }
            continue;
        }
        let monitor = book.action(cluster, rsc, op.key, op.key.task, Some(node), known.is_some());
        book[monitor].meta.insert("op_target_rc", "7");
        if cluster[rsc].managed {
            after_probes(book, rsc, node, monitor);
        }
        after_stops(cluster, book, rsc, node, monitor);
        if !cluster[node].online || cluster[node].unclean {
            book[monitor].runnable = false;
        }
    }
}

fn after_probes(book: &mut ActionBook, rsc: ResourceIx, node: NodeIx, monitor: ActionIx) {
    for probe in book.matching(rsc, Key::once(task::MONITOR), Some(node)) {
        book.order(
            OrderingSide::Action(probe),
            OrderingSide::Action(monitor),
            UNRUNNABLE_FIRST_BLOCKS,
        );
    }
}

fn after_stops(
    cluster: &Cluster,
    book: &mut ActionBook,
    rsc: ResourceIx,
    node: NodeIx,
    monitor: ActionIx,
) {
    for stop in book.matching(rsc, Key::once(task::STOP), Some(node)) {
        if book[monitor].optional && !book[stop].optional {
            book[monitor].optional = false;
        }
        if !book[stop].runnable {
            book[monitor].runnable = false;
        }
        if cluster[rsc].managed {
            book.order(
                OrderingSide::Action(stop),
                OrderingSide::Action(monitor),
                FIRST_IMPLIES_THEN | UNRUNNABLE_FIRST_BLOCKS,
            );
        }
    }
}
