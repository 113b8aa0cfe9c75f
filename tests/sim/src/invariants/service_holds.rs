//! The limits of an exemption from invariant 13: booted nodes hold back while the cluster is in
//! service on an absent node.
//!
//! - A hold ends 15 s after the last report of that service. A paused node daemon can ask for no
//!   report, so the time counts from the end of its last pause.
//! - A node that holds reports no service. So two partitions hold for each other only until their
//!   earlier reports have expired.

use model::NodeId;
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

/// Checks that no hold has outlasted its report, and that no node that holds reports service.
pub(crate) fn check(world: &World) -> Result<(), String> {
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
        if world.reports_service(*node) {
            return Err(format!(
                "invariant 13: n{node} reports service while it holds for n{other}"
            ));
        }
    }
    Ok(())
}
