//! Invariant 12: once the cluster has recovered, no node reports a lasting problem in its status or
//! waits for anything.
//!
//! Notices of past events are exempt, because they are shown for a fixed time. So is the warning
//! that a node confirmed as fenced was never off, because it lasts until an operator has checked
//! the data.

use std::collections::BTreeMap;

use crmd::core::Now;
use model::NodeId;
use status::problem::{Problem, ProblemKind};

use crate::host::Host;

/// The time within which all reported problems must be gone once the cluster is healthy again.
pub(crate) const TIMEOUT_MS: u64 = 10_000;

/// Returns an error with the first lasting problem that any node reports in its status.
pub(crate) fn check(
    hosts: &BTreeMap<NodeId, Host>,
    now: impl Fn(NodeId) -> Now,
) -> Result<(), String> {
    for (node, host) in hosts {
        let Some(daemon) = &host.core else { continue };
        let waits = daemon.core.waits(now(*node)).into_iter().map(|wait| wait.problem);
        let mut all = daemon.core.problems(now(*node)).into_iter().chain(waits);
        if let Some(problem) = all.find(is_lasting) {
            return Err(format!("invariant 12: n{node} still shows \"{}\"", problem.message));
        }
    }
    Ok(())
}

/// Returns `false` for a problem that reports a past event.
pub(crate) fn is_lasting(problem: &Problem) -> bool {
    !problem.is_event && problem.kind != ProblemKind::FencingRefuted
}
