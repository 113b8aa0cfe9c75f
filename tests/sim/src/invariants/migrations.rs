//! Invariant 20: a migrating resource is in one place. It arrives only if it is active nowhere else,
//! and it is neither started nor sent off again while it is on its way.
//!
//! Exemptions, as in invariant 1:
//! - A node without storage access does not count, because it is fenced.
//! - The check is suspended from a split without fencing until the cluster has settled. Neither
//!   side can stop the other.

use model::AgentAction::{MigrateFrom, MigrateTo, Start};
use model::{NodeId, Operation};

use crate::setting::MACHINE;
use crate::world::World;

/// Returns the target of a migration.
pub(crate) fn target(operation: &Operation) -> Option<NodeId> {
    operation.details().migration?.1.strip_prefix('n')?.parse().ok().map(NodeId)
}

/// Checks that the machine, which has just arrived on `here`, is not active on another node.
pub(crate) fn check_arrival(world: &World, here: NodeId) -> Result<(), String> {
    let mut others = world.hosts.iter().filter(|(id, host)| **id != here && host.has_storage);
    match others.find(|(_, host)| host.may_be_active(&MACHINE.into())) {
        Some((there, _)) => Err(format!(
            "invariant 20: {MACHINE} arrives on n{here} while it is active on n{there}"
        )),
        None => Ok(()),
    }
}

/// Checks an operation that begins on `here`.
pub(crate) fn check_operation(
    world: &World,
    here: NodeId,
    operation: &Operation,
) -> Result<(), String> {
    let activates = operation.resource.as_str() == MACHINE
        && matches!(operation.action, Start | MigrateTo | MigrateFrom);
    let counts = activates && world.find_host(here).is_some_and(|host| host.has_storage);
    match world
        .hosts
        .iter()
        .find(|(_, host)| counts && host.has_storage && host.runs(MACHINE, &[MigrateTo]))
    {
        Some((source, _)) => Err(format!(
            "invariant 20: n{here} begins {} during the migration from n{source}",
            operation.label()
        )),
        None => Ok(()),
    }
}
