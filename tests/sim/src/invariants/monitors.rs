//! Invariant 23: once the cluster has settled, each active resource has the monitor of its role.

use model::Monotonic;

use crate::setting::{DB, RESOURCES};
use crate::state::bundle::{self, PART_MONITOR_MS};
use crate::world::World;

/// Checks the recurring operations in the executors, whatever the status section says of them.
pub(crate) fn check(world: &World) -> Result<(), String> {
    for (node, host) in world.all_hosts() {
        for id in RESOURCES.into_iter().filter(|id| host.active.contains(*id)) {
            let executor = host.executor.iter().map(|one| &one.executor);
            let monitors = executor
                .flat_map(|one| one.repetitions(Monotonic(world.now), world.wall(*node), id));
            let intervals: Vec<u64> = monitors.map(|one| one.operation.interval_ms).collect();
            let is_promoted = id == DB && host.is_promoted();
            let usual_ms =
                if bundle::is_part(id) { PART_MONITOR_MS } else { world.setting.monitor_ms };
            if !matches!(intervals[..], [ms] if (ms != usual_ms) == is_promoted) {
                return Err(format!(
                    "invariant 23: {id} on n{node} has monitors of {intervals:?} ms"
                ));
            }
        }
    }
    Ok(())
}
