//! Invariant 12: once the cluster has recovered, no node shows a lasting problem or waits for
//! anything.
//!
//! Events are exempt, because they are shown for a fixed time. A refuted fencing is exempt, because
//! it lasts until an operator has checked the data.

use std::collections::BTreeMap;

use crmd::core::Now;
use model::NodeId;
use status::problem::ProblemKind;

use crate::host::Host;

/// The time after the recovery within which the problems must be gone.
pub(crate) const TIMEOUT_MS: u64 = 10_000;

/// Returns the first lasting problem that a node shows.
pub(crate) fn check(
    hosts: &BTreeMap<NodeId, Host>,
    now: impl Fn(NodeId) -> Now,
) -> Result<(), String> {
    for (node, host) in hosts {
        let Some(daemon) = &host.core else { continue };
        let waits = daemon.core.waits(now(*node)).into_iter().map(|wait| wait.problem);
        let mut all = daemon.core.problems(now(*node)).into_iter().chain(waits);
        if let Some(problem) =
            all.find(|problem| !problem.is_event && problem.kind != ProblemKind::FencingRefuted)
        {
            return Err(format!("invariant 12: n{node} still shows \"{}\"", problem.message));
        }
    }
    Ok(())
}
