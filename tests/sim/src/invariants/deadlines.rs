//! Invariant 10: every wait on another process or node has a deadline and a defined result.
//!
//! The monitors of a half-dead member report nothing, so its dead resources look alive. The cluster
//! must end that state by itself: restart the executor, or fence the node.
//!
//! Exemptions:
//! - The time counts from the end of the last other fault, because that fault may have taken the quorum
//!   or the fence device. It also counts from the start of the node daemon, which may take a minute.
//! - The operator reboots a half-dead node without resources. If it has never joined, the cluster goes
//!   on without it instead of fencing it, because each boot could have the same fault.
//! - The operator repairs the firewall of a node that no other one can replace: a DC that is the only
//!   voter, and the node with the tie breaker in a pair with watchdogs alone. The same holds for a
//!   pair in maintenance mode, which fences nobody, and for one whose other node has restarted since, and
//!   so cannot know that it has the newest log.

use std::collections::BTreeMap;

use model::NodeId;

use crate::host::Host;

/// The longest time for which the cluster may tolerate a half-dead member.
const LIMIT_MS: u64 = 120_000;

/// The time after which the operator reboots a half-dead node without resources.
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
            && now > since.max(faults_end_at).max(began) + LIMIT_MS
        {
            return Err(format!(
                "invariant 10: n{node} is neither repaired nor fenced {} s after this hang: {hang:?}",
                (now - since) / 1_000
            ));
        }
    }
    Ok(())
}
