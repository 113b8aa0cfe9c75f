//! Invariant 10: every wait on another process or node has a deadline and a defined result.
//!
//! The monitors of a half-dead member report nothing, so its dead resources look alive. The cluster
//! must end that state by itself: restart the executor, or fence the node.
//!
//! Exemptions:
//! - The time counts from the end of the last other fault, because that fault may have taken the quorum
//!   or the fence device.
//! - The operator reboots a half-dead node without resources. If it has never joined, the cluster goes
//!   on without it instead of fencing it, because each boot could have the same fault.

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
        if let Some((hang, since)) = host.hang
            && now > since.max(faults_end_at) + LIMIT_MS
        {
            return Err(format!(
                "invariant 10: n{node} is neither repaired nor fenced {} s after this hang: {hang:?}",
                (now - since) / 1_000
            ));
        }
    }
    Ok(())
}
