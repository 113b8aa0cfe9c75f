//! Invariant 18: a remote node does not suffer from the faults of other nodes.
//!
//! - A partition without quorum fences no remote node, unless `no-quorum-policy` demands it.
//! - Nothing starts or stops on a remote node when its connection moves, or when only its router
//!   fails. The same holds for a guest when a node other than its host fails.
//!
//! The second rule is checked while that is the sole fault in a cluster whose resources were all
//! running, and which keeps its quorum. It covers the resources that depend on no other one.
//!
//! Invariant 9 covers remote nodes with these exemptions:
//! - After several faults, a remote node may be fenced if no node with quorum had a connection to
//!   it for `dc-deadtime`. That time does not apply if the nodes that are left cannot connect, as
//!   in standby, with a hung executor, behind a firewall or cut off from the storage.
//! - The connection of a router that is being fenced for a failed stop does not count for that
//!   rule, because that router no longer serves.
//! - A remote node may be fenced if a partition cuts it off from half of the nodes, or from all
//!   that have power. They may be the side that continues, and a last node cannot tell the loss of
//!   its own cable from that of the remote node.

use model::{AgentAction, NodeId, Operation, View};

use crate::configuration::DC_DEADTIME_MS;
use crate::host::DaemonInstance;
use crate::setting::Fencing;
use crate::state::remotes::{FAR, GUEST, INNER, REMOTE};
use crate::world::World;

/// Checks an operation that starts on `node`.
pub(crate) fn check_operation(
    world: &World,
    node: NodeId,
    operation: &Operation,
) -> Result<(), String> {
    let is_at_home = [(REMOTE, FAR), (GUEST, INNER)].contains(&(node, operation.resource.as_str()));
    if is_at_home && operation.action != AgentAction::Monitor && world.causes.spares(node) {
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
    if target == REMOTE && !may_fence && daemon.is_some_and(|daemon| !daemon.core.view().quorate) {
        return Err(format!(
            "invariant 18: n{by} has no quorum and fences the remote node n{target}"
        ));
    }
    Ok(())
}

/// Allows the fencing of the remote node if several faults have kept it from the cluster too long.
pub(crate) fn excuse_long_absence(world: &mut World) {
    let router = world.router_of(REMOTE).and_then(|node| world.hosts.get(&node));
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
    if is_heard || !world.setting.has_remote {
        world.remotes.unreached_since = None;
        return;
    }
    let since = *world.remotes.unreached_since.get_or_insert(world.now);
    let mut running = world.hosts.iter().filter(|(_, host)| host.core.is_some());
    let is_hopeless = world.now - since >= DC_DEADTIME_MS
        || world.causes.restricts_routers()
        || running.all(|(node, host)| world.is_muted(*node) || host.cut_off_at.is_some());
    if is_hopeless && world.causes.faults() > 1 {
        world.causes.mark_affected(REMOTE);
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
    [REMOTE].into_iter().filter(is_stranded).collect()
}
