//! Invariant 24: while one node with a complete log and working fencing is left, the advised
//! commands lead back to service.
//!
//! Hosts are destroyed when the faults end. The others must get a DC, accept changes and run all
//! resources, with no help but the commands that their status advises. Where no device works, the
//! operator's confirmation takes its place.
//!
//! Exemptions:
//! - The survivor's log must have the feature level, which tickets and remote nodes need. The
//!   cluster raises it only when all nodes have met. With a ticket, a remote node, a guest or a bundle, or
//!   after a recovery command, every host needs it: a promoted log without it would win over the
//!   survivor's.
//! - No host is destroyed before the cluster is configured, because there is no service to return
//!   to. Nor is one destroyed between the restore of a disk and the next settling, because the
//!   restore is noticed only while another node remembers what that disk had acknowledged.
//! - With `no-quorum-policy=suicide`, the operator reboots all remaining hosts together if the
//!   reboot of one that is cut off from the storage costs the others their quorum, as
//!   `docs/fencing.md` says. They would otherwise fence themselves, and need their own reboots in
//!   turn.
//! - For the same reason, the operator types no recovery command under that policy while a member
//!   that is cut off from the storage still needs its reboot.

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
