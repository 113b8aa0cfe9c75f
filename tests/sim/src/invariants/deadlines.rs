//! Invariant 10: every wait on another process or node has a deadline and a defined result.
//!
//! The monitors of a hung cluster member report nothing, so its failed resources appear healthy.
//! The cluster must resolve this by restarting the executor or fencing the node.
//!
//! Exemptions:
//! - The time limit counts from the end of the last other fault, which may have disabled quorum or
//!   the fence device. It also restarts with the node daemon, whose startup may take a minute.
//! - The simulated operator reboots a hung node that has no resources, apart from fence devices. If
//!   that node never joined, the cluster ignores it instead of fencing it, because every boot could
//!   have the same fault.
//! - If a firewall passes only a node's heartbeats, the operator repairs it for a node that cannot
//!   be replaced: a DC that is the only Raft voter, or a node without which no majority has
//!   the log, because another disk was wiped or a removed node is still a voter. That node may have
//!   the only copy of an acknowledged change, so its replacement would break invariant 3.
//! - The operator also repairs such a firewall between two voters if the other voter has not compared
//!   their logs since it booted or joined. To that voter, a peer with the same log looks like one that
//!   has continued alone and serves. Even `wait_for_all=0` gives up no node that is heard.
//! - The same applies to two voters in maintenance mode, in which the operator has forbidden fencing.

use std::collections::BTreeMap;

use model::NodeId;

use crate::host::Host;

/// The maximum time for which the cluster may tolerate a hung member.
const LIMIT_MS: u64 = 120_000;

/// The part of the time that the others give a starting node daemon which [`LIMIT_MS`] does not cover.
const STARTUP_MS: u64 = 30_000;

/// The time after which the operator reboots a hung node that has no resources.
pub(crate) const EMPTY_NODE_MS: u64 = 75_000;

/// Checks that no hang has lasted too long.
pub(crate) fn check(
    hosts: &BTreeMap<NodeId, Host>,
    now: u64,
    faults_end_at: u64,
) -> Result<(), String> {
    for (node, host) in hosts {
        let began = host.core.as_ref().map_or(now, |daemon| daemon.began);
        if let Some((hang, since)) = host.hang
            && host.cut_off_at.is_none()
            && now > since.max(faults_end_at).max(began + STARTUP_MS) + LIMIT_MS
        {
            return Err(format!(
                "invariant 10: n{node} is neither repaired nor fenced {} s after this hang: {hang:?}",
                (now - since) / 1_000
            ));
        }
    }
    Ok(())
}
