//! Invariant 7, second part: the container of a guest or of a replica is not stopped without a cause.
//!
//! These are no causes, if nothing else has happened to a cluster whose resources were all running:
//! - a fault of a node that is neither the guest nor its host, even of the router of a replica;
//! - a restart of the whole cluster in maintenance mode.

use model::{AgentAction, NodeId, Operation};

use crate::state::remotes::GUESTS;
use crate::world::World;

/// Checks an operation that begins on `node`.
pub(crate) fn check(world: &World, node: NodeId, operation: &Operation) -> Result<(), String> {
    let is_stopped = |(guest, container): &(NodeId, &str)| {
        operation.action == AgentAction::Stop
            && operation.resource.as_str() == *container
            && world.host_of_guest(*guest) == Some(node)
    };
    let Some((guest, container)) = GUESTS.into_iter().find(is_stopped) else { return Ok(()) };
    let occasion = if world.causes.has_only_cluster_restart() {
        "a restart of the cluster in maintenance mode"
    } else if world.causes.spares(guest) {
        "one fault of another node"
    } else {
        return Ok(());
    };
    Err(format!("invariant 7: n{node} stops the healthy {container} after {occasion}"))
}
