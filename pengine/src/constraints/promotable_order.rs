//! The implicit orderings of promotable clones.

use crate::basics::index::ResourceIx;
use crate::basics::task;
use crate::constraints::constrained::Constrained;
use crate::state::action::relation::*;

/// Adds the implicit orderings of a promotable clone and its instances.
pub(crate) fn order(all: &mut Constrained, clone: ResourceIx, ordered: bool) {
    sequence(all, clone);
    let instances = all.cluster[clone].children.clone();
    let book = &mut all.book;
    let mut previous: Option<ResourceIx> = None;
    for instance in instances {
        // Order the instance's demote before its promote first. The orderings below can create a
        // placeholder promote action, which must not be ordered after the demote.
        book.order_tasks((instance, task::DEMOTE), (instance, task::PROMOTE), ORDERED);
        for (begin, done) in [(task::PROMOTE, task::PROMOTED), (task::DEMOTE, task::DEMOTED)] {
            book.order_tasks((clone, begin), (instance, begin), THEN_IMPLIES_FIRST_GRAPHED);
            book.order_tasks((instance, begin), (clone, done), FIRST_IMPLIES_THEN_GRAPHED);
            if let (true, Some(previous)) = (ordered, previous) {
                let (first, then) = match begin {
                    task::PROMOTE => (previous, instance),
                    _ => (instance, previous),
                };
                book.order_tasks((first, begin), (then, begin), ORDERED);
            }
        }
        previous = Some(instance);
    }
}

/// Orders the pseudo-actions of a promotable clone, or of a bundle that contains one.
///
/// The sequence is demote, stop, start, promote.
pub(crate) fn sequence(all: &mut Constrained, rsc: ResourceIx) {
    for (first, then) in [
        (task::STOPPED, task::START),
        (task::STOPPED, task::PROMOTE),
        (task::DEMOTED, task::STOP),
        (task::DEMOTED, task::START),
        (task::DEMOTED, task::PROMOTE),
        (task::RUNNING, task::PROMOTE),
        (task::DEMOTE, task::DEMOTED),
    ] {
        all.book.order_tasks((rsc, first), (rsc, then), ORDERED);
    }
}
