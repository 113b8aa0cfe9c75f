//! Invariant 14: with a quorum device, exactly one half serves after an even split or the loss of
//! the other half. One half has quorum, and the halves never both ask to fence each other.
//!
//! A node of a pair whose main loop hangs counts as a lost half. A reset by sbd counts as a fencing
//! by the other half.
//!
//! Exemptions:
//! - The invariant is checked only while the split is the only injected fault since the cluster
//!   settled. After a further fault, the device may rightly choose the other half or none.
//! - A node whose stop has failed is fenced for that reason, whichever half it is in.
//! - With `no-quorum-policy=ignore`, both halves serve by request.
//! - With `no-quorum-policy=suicide`, a half without quorum fences itself, and the other half may
//!   hear of it. So only a node's own requests count.
//! - A remote node belongs to neither half.

use model::NodeId;

use crate::world::World;

/// The time within which one half must have quorum. It covers the token and the longest time for
/// which the device waits for a silent node.
const DECISION_MS: u64 = 10_000;

/// Checks the quorum and the pending fencings of all nodes.
pub(crate) fn check(world: &mut World) -> Result<(), String> {
    let Some(split) = world.causes.only_split() else { return Ok(()) };
    split.has_stop_failed |= world.hosts.values().any(|host| !host.failed_stops.is_empty());
    let mut has_quorum = false;
    for (node, host) in &world.hosts {
        let Some(daemon) = &host.core else { continue };
        has_quorum |= daemon.core.view().quorate && daemon.stalled_until <= world.now;
        let targets = daemon.core.fencer().targets().filter_map(|target| target.node);
        let is_own_wish = |target: NodeId| {
            let records = daemon.core.fencer().records().into_iter();
            let mut open =
                records.filter(|one| !one.has_ended() && one.request.target.node == Some(target));
            open.all(|one| one.id.by != *node) && world.setting.no_quorum_policy == "suicide"
        };
        for target in targets.filter(|one| world.hosts.contains_key(one) && !is_own_wish(*one)) {
            if split.half.contains(&target) != split.half.contains(node) {
                split.check_target(target)?;
            }
        }
    }
    if has_quorum || split.has_stop_failed || world.now < split.at + DECISION_MS {
        return Ok(());
    }
    Err("invariant 14: after one split, no half has quorum".to_owned())
}
