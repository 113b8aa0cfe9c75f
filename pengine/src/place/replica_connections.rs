//! Lets the connection to a bundle's replica migrate while its container stays.
//!
//! Pacemaker stops the connection first. A plan that is made before the next start would find a
//! resource in a guest without a connection, and would restart the container.

use crate::basics::index::ResourceIx;
use crate::place::placing::Placed;

/// Allows the migration of each replica's connection whose container stays on its host.
pub(crate) fn allow_migrations(placed: &mut Placed) {
    for rsc in (0..placed.cluster.resources.len()).map(ResourceIx::at) {
        let cluster = &placed.cluster;
        let stays = |container: ResourceIx| {
            let host = cluster.current_node(container);
            host.is_some() && host == placed.homes[container.position()].node
        };
        if cluster[rsc].is_remote
            && cluster.bundle_of(rsc).is_some()
            && cluster[rsc].container.is_some_and(|one| !cluster[one].failed && stays(one))
        {
            placed.cluster[rsc].allow_migrate = true;
        }
    }
}
