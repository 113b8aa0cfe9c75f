//! Determines which part of a bundle an action applies to.

use crate::actions::planned::Planned;
use crate::basics::index::{ActionIx, ResourceIx};
use crate::basics::task;

/// Returns the resource whose instances carry out an action of a bundle or clone.
///
/// For a bundle's promote, demote and notify actions, this is the inner clone. Otherwise it is
/// `rsc` itself.
pub(crate) fn acting_resource(planned: &Planned, action: ActionIx, rsc: ResourceIx) -> ResourceIx {
    let inside = matches!(
        task::begun(planned.placed.book[action].task),
        task::PROMOTE | task::DEMOTE | task::NOTIFY
    );
    let child = planned.placed.cluster.bundle(rsc).and_then(|bundle| bundle.child);
    child.filter(|_| inside).unwrap_or(rsc)
}
