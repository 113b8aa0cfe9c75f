//! The limits of an exemption from invariant 13: booted nodes hold back while the cluster is in
//! service on an absent node.
//!
//! - A hold ends 15 s after the last report of that service. A paused node daemon can ask for no
//!   report, so the time counts from the end of its last pause.
//! - Two partitions never hold for each other.

use model::{NodeId, View};
use node::core::NodeCore;
use node::core::host_facts::FACTS_INTERVAL_MS;

use crate::world::World;

/// The lifetime of a report, as the manual states it.
const REPORT_MS: u64 = 15_000;

/// The maximum time from the last request that found service until the hold ends. It allows for the
/// check that collects the response, and for two late ticks.
const LIMIT_MS: u64 = REPORT_MS + FACTS_INTERVAL_MS + 500;

/// Returns the absent node for whose service `core` holds back. The wait for a node that has given
/// `core` up does not count, because it has no time limit.
pub(crate) fn held_for(core: &NodeCore) -> Option<NodeId> {
    let hold = core.hold()?;
    let mut nodes = core.settings().nodelist.keys().copied();
    let node = nodes.find(|node| core.name_of(*node) == hold.node)?;
    (core.consensus().superseded_by() != Some(node)).then_some(node)
}

/// Checks that no hold has outlasted its report, and that no two partitions hold for each other.
pub(crate) fn check(world: &World) -> Result<(), String> {
    // Each entry has a held node, its view, and the view of the node that it holds for.
    let mut holds: Vec<(NodeId, &View, &View)> = Vec::new();
    for (node, host) in &world.hosts {
        let running = host.core.as_ref().filter(|daemon| daemon.left_in_order.is_none());
        let Some(daemon) = running else { continue };
        let Some(other) = held_for(&daemon.core) else { continue };
        let resumed_at = daemon.frozen_until.max(daemon.stalled_until);
        let seen_at = daemon.service_seen_at.get(&other);
        if seen_at.is_none_or(|at| world.now.saturating_sub(resumed_at.max(*at)) > LIMIT_MS) {
            return Err(format!(
                "invariant 13: n{node} holds for n{other}, which has reported no service for {} s",
                REPORT_MS / 1_000
            ));
        }
        let theirs = world.hosts.get(&other).and_then(|host| host.core.as_ref());
        let theirs = theirs.map(|daemon| daemon.core.view());
        // A daemon that has no view yet belongs to no partition.
        let Some(theirs) = theirs.filter(|view| view.members.contains_key(&other)) else {
            continue;
        };
        let own = daemon.core.view();
        if let Some((peer, ..)) = holds.iter().find(|(_, from, to)| *from == theirs && *to == own) {
            return Err(format!(
                "invariant 13: the partitions of n{peer} and n{node} hold for each other"
            ));
        }
        holds.push((*node, own, theirs));
    }
    Ok(())
}
