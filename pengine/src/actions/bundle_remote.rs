//! Parameter checks that are deferred until bundle containers have been assigned to nodes.

use crate::actions::planned::Planned;
use crate::place::placing::Placed;
use crate::state::host_address::{CheckKind, DeferredCheck};

/// Checks for changed resource parameters in the history entries whose check had to wait until
/// bundle containers were assigned to nodes.
pub(crate) fn check_deferred(planned: &mut Planned) {
    let Placed { cluster, book, .. } = &mut planned.placed;
    for check in std::mem::take(&mut cluster.deferred_checks) {
        let DeferredCheck { rsc, node, entry, about } = check;
        match about {
            CheckKind::Active => {
                crate::constraints::config_change::check_entry(cluster, book, rsc, node, &entry);
            }
            CheckKind::LastFailure => {
                if crate::state::digest::failed_with_other_parameters(
                    cluster, book, rsc, node, &entry,
                ) {
                    let reason = "resource parameters have changed";
                    book.clear_fail_count(cluster, rsc, node, reason);
                }
            }
        }
    }
}
