//! Invariant 24: while one node with a complete log and working fencing is left, the advised
//! commands lead back to service.
//!
//! Hosts are destroyed when the faults end. The others must get a DC, accept changes and run all
//! resources, with no help but the commands that their status advises. Where no device works, the
//! operator's confirmation takes its place.

use super::convergence;
use crate::world::World;

/// Returns the reason why the remaining hosts do not serve, if they do not.
pub(crate) fn check(world: &World) -> Result<(), String> {
    if world.operator.command.is_some() {
        return Err("a recovery command has not ended".to_owned());
    }
    if !convergence::is_idle(&world.hosts, |node| world.daemon_clocks(node)) {
        return Err("there is no idle DC".to_owned());
    }
    if !world.client.is_done() {
        return Err("a request is refused".to_owned());
    }
    convergence::check_resources(world)
}

/// Describes what the status of each remaining node advises and waits for.
pub(crate) fn describe(world: &World) -> String {
    let nodes = world.hosts.iter().filter_map(|(node, host)| {
        let core = &host.core.as_ref()?.core;
        let waits = core.controller().waiting(world.daemon_clocks(*node));
        Some(format!("n{node} advises {:?} and waits for {waits:?}", core.way_back()))
    });
    nodes.collect::<Vec<_>>().join("; ")
}
