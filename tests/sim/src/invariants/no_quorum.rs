//! Invariant 5: with `no-quorum-policy=stop`, a node without quorum stops its resources. With
//! `demote`, only unpromoted instances of the database may remain. `suicide` without fencing is `stop`.
//!
//! Such a node may have active resources only while its partition is busy, that is, shortly after
//! an operation or a fault began or ended. With remote nodes it has 3 s more, because it leaves the
//! majority that time to take them over with their resources running.
//!
//! Exemptions: maintenance mode prevents the stop. A resource whose stop has failed or timed out
//! stays active, and so does one that must stop after it.
//! Hung processes and members without connections are covered by invariant 10.

use super::maintenance;
use crate::host::Host;
use crate::setting::{DB, Fencing, ORDERS, RESOURCES};
use crate::world::World;

/// The maximum time for which a node without quorum may be idle and still have active resources. It
/// allows for `dc-deadtime` and a slow disk.
const IDLE_MS: u64 = 5_000;

/// The time that a partition without quorum leaves the majority for taking its remote nodes over.
const TAKEOVER_MS: u64 = 3_000;

/// Returns an error if a node without quorum, or a remote node that it is connected to, still runs a
/// resource after its partition has been idle for `IDLE_MS`.
pub(crate) fn check(world: &World) -> Result<(), String> {
    let demotes = match world.setting.no_quorum_policy {
        "stop" => false,
        "suicide" if world.setting.fencing == Fencing::Disabled => false,
        "demote" => true,
        _ => return Ok(()),
    };
    let limit_ms = IDLE_MS + if world.remote_hosts.is_empty() { 0 } else { TAKEOVER_MS };
    for (node, host) in world.all_hosts() {
        let member = world.hosts.get(&world.router_of(*node).unwrap_or(*node));
        let daemon = member.and_then(|host| host.core.as_ref());
        let Some(daemon) = daemon.filter(|daemon| !daemon.core.view().quorate) else { continue };
        if member.is_some_and(maintenance::is_known_to) {
            continue;
        }
        let side = daemon.core.view().members.keys().filter_map(|member| world.hosts.get(member));
        let remotes = world.remote_hosts.values().filter(|host| host.executor.is_some());
        let busy_until = side.map(Host::busy_until).max().unwrap_or(u64::MAX);
        let busy_until = remotes.map(Host::executor_busy_until).fold(busy_until, u64::max);
        let since = busy_until.max(world.causes.last_fault_at()).max(daemon.view_at);
        let has_mute_member = daemon.core.view().members.keys().any(|one| world.is_muted(*one));
        if has_mute_member || world.now < since.max(world.unmuted_at).saturating_add(limit_ms) {
            continue;
        }
        let is_blocked = |id| {
            let dependents = ORDERS.iter().filter(|(first, _)| *first == id).map(|(_, then)| *then);
            dependents.chain([id]).any(|one| world.counts_failed_stop(*node, one))
        };
        let may_remain = |id| (demotes && id == DB && !host.is_promoted()) || is_blocked(id);
        if let Some(id) =
            RESOURCES.into_iter().find(|id| host.active.contains(*id) && !may_remain(*id))
        {
            return Err(format!("invariant 5: n{node} has no quorum and does not stop {id}"));
        }
    }
    Ok(())
}
