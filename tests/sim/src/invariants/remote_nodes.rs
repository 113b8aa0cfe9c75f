//! Invariant 18: a remote node does not suffer from the faults of other nodes.
//!
//! - A partition without quorum fences no remote node, unless `no-quorum-policy` demands it.
//! - Nothing starts or stops on a remote node when its connection moves, when only its router is cut
//!   off from it, or when only its router fails, or another remote node. The same holds for a guest
//!   or a replica when a node other than its host fails. A replica may then be promoted and notified.
//!
//! The second rule is checked while that is the sole fault in a cluster whose resources were all
//! running, and which keeps its quorum. It covers the resources that depend on no other one.
//!
//! Invariant 9 covers remote nodes with these exemptions:
//! - After several faults, a remote node may be fenced if no node with quorum had a connection to
//!   it for `dc-deadtime`. That time does not apply if the nodes that are left cannot connect, as
//!   with a hung executor, behind a firewall or cut off from the storage.
//! - The connection of a router that is being fenced for a failed stop does not count for that
//!   rule, because that router no longer serves.
//! - A remote node may be fenced if a partition cuts it off from half of the nodes, or from all
//!   that have power. They may be the side that continues, and a last node cannot tell the loss of
//!   its own cable from that of the remote node.

use crmd::core::interface::Duty;
use model::{AgentAction, NodeId, Operation, View};

use crate::configuration::DC_DEADTIME_MS;
use crate::host::DaemonInstance;
use crate::setting::{DB, Fencing};
use crate::state::remotes::{FAR, GUEST, INNER, REMOTES};
use crate::world::World;

/// The time within which the coordinator of a half extends a lease for the first time.
const BRIDGE_MS: u64 = 3_000;

/// Returns `true` for a remote node whose watchdog must be fed although the sole fault has cost half
/// of the nodes, because the other half has had quorum for a while.
pub(crate) fn must_be_fed(world: &World, node: NodeId) -> bool {
    let coordinates = |daemon: &DaemonInstance| {
        daemon.core.controller().duty() == Duty::Coordinator
            && daemon.core.view().quorate
            && world.now >= daemon.view_at + BRIDGE_MS
    };
    world.is_remote(node)
        && world.causes.only_fault().is_some()
        && world.hosts.values().filter_map(|host| host.core.as_ref()).any(coordinates)
}

/// Checks an operation that starts on `node`.
pub(crate) fn check_operation(
    world: &World,
    node: NodeId,
    operation: &Operation,
) -> Result<(), String> {
    let id = operation.resource.as_str();
    let mut homes = REMOTES.into_iter().zip(FAR).chain([(GUEST, INNER)]);
    let disturbs = if id == DB {
        matches!(operation.action, AgentAction::Start | AgentAction::Stop)
    } else {
        operation.action != AgentAction::Monitor && homes.any(|home| home == (node, id))
    };
    if disturbs && world.causes.spares(node) {
        return Err(format!(
            "invariant 18: n{node} runs {} after one fault of another node, or a move",
            operation.key()
        ));
    }
    Ok(())
}

/// Checks that the node `by` may ask for the fencing of `target`.
pub(crate) fn check_fencing(world: &World, by: NodeId, target: NodeId) -> Result<(), String> {
    let daemon = world.hosts.get(&by).and_then(|host| host.core.as_ref());
    let may_fence = matches!(world.setting.no_quorum_policy, "ignore" | "suicide");
    if REMOTES.contains(&target)
        && !may_fence
        && daemon.is_some_and(|daemon| !daemon.core.view().quorate)
    {
        return Err(format!(
            "invariant 18: n{by} has no quorum and fences the remote node n{target}"
        ));
    }
    Ok(())
}

/// Allows the fencing of each remote node that several faults have kept from the cluster too long.
pub(crate) fn excuse_long_absence(world: &mut World) {
    for remote in world.setting.remote_nodes() {
        excuse_if_absent(world, remote);
    }
}

fn excuse_if_absent(world: &mut World, remote: NodeId) {
    let router = world.router_of(remote).and_then(|node| world.hosts.get(&node));
    // A router that is being fenced for a failed stop serves no longer.
    let is_target = |daemon: &DaemonInstance| {
        daemon.core.fencer().targets().any(|one| one.node == Some(daemon.core.settings().me))
    };
    let router = router
        .filter(|host| host.failed_stops.is_empty() || !host.core.as_ref().is_some_and(is_target));
    let router = router.and_then(|host| host.core.as_ref());
    let is_heard = router.is_some_and(|daemon| {
        let is_running = daemon.frozen_until.max(daemon.stalled_until) <= world.now;
        is_running && daemon.core.view().quorate && daemon.core.dc().is_some()
    });
    if is_heard {
        world.remotes.unreached_since.remove(&remote);
        return;
    }
    let since = *world.remotes.unreached_since.entry(remote).or_insert(world.now);
    let mut running = world.hosts.iter().filter(|(_, host)| host.core.is_some());
    let is_hopeless = world.now - since >= DC_DEADTIME_MS
        || world.causes.restricts_routers()
        || running.all(|(node, host)| world.is_muted(*node) || host.cut_off_at.is_some());
    if is_hopeless && world.causes.faults() > 1 {
        world.causes.mark_affected(remote);
    }
}

/// Returns the remote nodes with resources that a partition can neither fence nor connect to.
pub(crate) fn stranded(world: &World, view: &View) -> Vec<NodeId> {
    let is_stranded = |node: &NodeId| {
        world.setting.fencing == Fencing::Disabled
            && world.causes.restricts_routers()
            && world.remote_hosts.get(node).is_some_and(|host| !host.active.is_empty())
            && world.router_of(*node).is_none_or(|router| !view.members.contains_key(&router))
    };
    REMOTES.into_iter().filter(is_stranded).collect()
}
