//! Extends orderings of starts and stops to the corresponding live migration actions.

use crate::actions::planned::Planned;
use crate::basics::task::{self, Task};
use crate::state::action::{
    Ordering, OrderingSide,
    relation::{IF_FIRST_UNMIGRATABLE, ORDERED},
};

/// Adds the equivalent migration orderings for each ordering between two resources.
pub(crate) fn mirror(planned: &mut Planned) {
    if !planned.placed.cluster.resources.iter().any(|rsc| rsc.allow_migrate) {
        return;
    }
    let orderings = std::mem::take(&mut planned.placed.book.orderings);
    let mut all = Vec::with_capacity(orderings.len());
    for ordering in orderings {
        all.push(ordering);
        equivalents(planned, &ordering, &mut all);
    }
    planned.placed.book.orderings = all;
}

fn equivalents(planned: &Planned, ordering: &Ordering, out: &mut Vec<Ordering>) {
    let (cluster, book) = (&planned.placed.cluster, &planned.placed.book);
    let sides = (book.resource_at(ordering.first), book.resource_at(ordering.then));
    let (Some(first), Some(then)) = sides else { return };
    if first == then || cluster.is_inside(then, first) || cluster.is_inside(first, then) {
        return;
    }
    if !cluster[then].allow_migrate {
        return;
    }
    // The added orderings only sequence actions. The original start and stop orderings still
    // determine which actions are required or blocked.
    let only_if_unmigratable =
        if cluster[first].allow_migrate { ORDERED | IF_FIRST_UNMIGRATABLE } else { ORDERED };
    let mut add = |first_task: Task, then_task: Task, flags: u32| {
        out.push(Ordering {
            first: OrderingSide::of(first, first_task),
            then: OrderingSide::of(then, then_task),
            flags,
        });
    };
    // If `then` is in the middle of a live migration, only its `migrate_from` remains to run, so
    // that action must be ordered as well.
    let partial = cluster[then].migration_target.is_some();
    match (book.task_at(ordering.first), book.task_at(ordering.then)) {
        (task::START, task::START) => {
            if cluster[first].allow_migrate {
                add(task::MIGRATE_FROM, task::MIGRATE_TO, ORDERED);
            }
            add(task::START, task::MIGRATE_TO, only_if_unmigratable);
        }
        (task::STOP, task::STOP) => {
            add(task::STOP, task::MIGRATE_TO, only_if_unmigratable);
            if partial {
                add(task::STOP, task::MIGRATE_FROM, only_if_unmigratable);
            }
        }
        (task::PROMOTE, task::START) => add(task::PROMOTE, task::MIGRATE_TO, ORDERED),
        (task::DEMOTE, task::STOP) => {
            add(task::DEMOTE, task::MIGRATE_TO, ORDERED);
            if partial {
                add(task::DEMOTE, task::MIGRATE_FROM, ORDERED);
            }
        }
        _ => {}
    }
}
