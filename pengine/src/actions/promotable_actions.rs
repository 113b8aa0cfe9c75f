//! Creates the promote and demote pseudo-actions of promotable clones.

use crate::actions::planned::Planned;
use crate::basics::index::ResourceIx;
use crate::basics::task::{self, Task};
use crate::place::placing::Placed;
use crate::state::action::ActionBook;

/// The priority of the pseudo-actions that mark a task as complete for all instances.
const COMPLETION_PRIORITY: i32 = 1_000_000;

/// Creates a clone's `promote`, `promoted`, `demote` and `demoted` pseudo-actions.
pub(crate) fn create(planned: &mut Planned, clone: ResourceIx) {
    let family = planned.placed.cluster.family(clone);
    for (begin, done) in [(task::PROMOTE, task::PROMOTED), (task::DEMOTE, task::DEMOTED)] {
        let Placed { cluster, book, .. } = &mut planned.placed;
        let any = family.iter().any(|part| has_required_action(book, *part, begin));
        book.pseudo(cluster, clone, begin, !any, true);
        let completion = book.pseudo(cluster, clone, done, !any, true);
        book[completion].priority = COMPLETION_PRIORITY;
        if cluster[clone].notify {
            crate::actions::notify::announce_promotion(planned, clone, begin, done);
        }
    }
}

/// Returns `true` if the resource itself has a required action for `task`.
fn has_required_action(book: &ActionBook, rsc: ResourceIx, task: Task) -> bool {
    book.of_resource(rsc).iter().any(|action| {
        let action = &book[*action];
        action.task == task && !action.optional
    })
}
