//! Invariant 5: with `no-quorum-policy=stop`, a node without quorum stops its resources.
//!
//! Such a node may have active resources only while its partition is busy, that is, shortly after
//! an operation or a fault began or ended.
//!
//! Exemptions: maintenance mode prevents the stop, and a resource whose stop failed stays active.
//! Hung processes are covered by invariant 10.

use std::collections::BTreeMap;

use model::{NodeId, ResourceId};

use crate::host::Host;
use crate::setting::RESOURCES;

/// The maximum time for which a node without quorum may be idle and still have active resources. It
/// allows for `dc-deadtime` and a slow disk.
const IDLE_MS: u64 = 5_000;

/// Returns an error if a node without quorum still runs a resource after its partition has been
/// idle for `IDLE_MS`.
pub(crate) fn check(
    hosts: &BTreeMap<NodeId, Host>,
    now: u64,
    last_fault_at: u64,
) -> Result<(), String> {
    for (node, host) in hosts {
        let Some(daemon) = host.core.as_ref().filter(|daemon| !daemon.core.view().quorate) else {
            continue;
        };
        let side = daemon.core.view().members.keys().filter_map(|member| hosts.get(member));
        let busy_until = side.map(Host::busy_until).max().unwrap_or(u64::MAX);
        if now < busy_until.max(last_fault_at).max(daemon.view_at).saturating_add(IDLE_MS) {
            continue;
        }
        if let Some(id) = RESOURCES.iter().find(|id| host.active.contains(&ResourceId::from(**id)))
        {
            return Err(format!("invariant 5: n{node} has no quorum and does not stop {id}"));
        }
    }
    Ok(())
}
