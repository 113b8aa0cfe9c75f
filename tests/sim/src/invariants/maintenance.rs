//! Invariant 22: no operation that changes a resource begins in maintenance mode.
//!
//! Exemptions:
//! - `migrate_from` completes a migration that has begun.
//! - The withdrawal of a queued operation needs [`TRANSIT_MS`] to reach its executor, and may not
//!   reach it at all from the failure of a node until the cluster has settled.

use model::{AgentAction, NodeId, Operation};

use crate::host::Host;
use crate::world::World;

/// The time in which a command reaches an executor, even if a broken connection must be made again.
const TRANSIT_MS: u64 = 1_000;

/// Returns `true` if a host's node daemon knows that the cluster is in maintenance mode.
pub(crate) fn is_known_to(host: &Host) -> bool {
    let value = || {
        let config =
            host.core.as_ref()?.core.store().committed().at(&["configuration", "crm_config"])?;
        config.find_id("cib-bootstrap-options-maintenance-mode")?.get("value")
    };
    value().is_some_and(model::is_true)
}

/// Returns the time since which all nodes have known of maintenance mode.
pub(crate) fn since(world: &World) -> Option<u64> {
    let is_on = world.hosts.values().all(is_known_to);
    is_on.then(|| world.maintenance_since.unwrap_or(world.now))
}

/// Checks an operation that begins on `node`.
pub(crate) fn check(world: &World, node: NodeId, operation: &Operation) -> Result<(), String> {
    let changes =
        operation.name().cancels_recurring() && operation.action != AgentAction::MigrateFrom;
    if changes
        && world.causes.are_nodes_sound()
        && since(world).is_some_and(|since| world.now > since + TRANSIT_MS)
    {
        return Err(format!(
            "invariant 22: n{node} begins {} in maintenance mode",
            operation.label()
        ));
    }
    Ok(())
}
