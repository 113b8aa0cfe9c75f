//! Invariant 2: no start is issued while the resource may be active on a node that is neither
//! stopped nor confirmed fenced.
//!
//! The check runs when the DC sends the command, not when the executor receives it. It also covers
//! a node that shut down cleanly with resources still running.
//!
//! Exemptions:
//! - As in invariant 1, the check is suspended from a split without fencing until the cluster has
//!   settled. Neither side can stop the other. Nor can a cluster without fencing stop the resources
//!   on a remote node that it cannot reach.
//! - A clone is meant to run on several nodes. Invariant 19 checks its promotions.
//! - A fence device may start at any time, because a second copy of it endangers no data.
//! - A connection to a remote node may start at any time, because it displaces the former one.
//! - A node without storage access counts as fenced. It may start resources on itself and in its
//!   guests. After a recovery command, it may be cut off without knowing, and start them on other such
//!   nodes.
//! - With `stonith-enabled=false` or watchdog-only fencing, no device confirms anything, so a node
//!   counts as stopped once it is off. So does a remote node with a watchdog, if its device fails.
//! - The same applies with a device on the wrong outlet, whose false confirmation cannot be
//!   detected if the node is off.

use model::{AgentAction, NodeId, Operation, View};

use crate::host::Host;
use crate::setting::{Fencing, Setting, is_clone};

/// Checks that a start command from the DC to `target` is safe.
pub(crate) fn check<'a>(
    hosts: impl Iterator<Item = (&'a NodeId, &'a Host)>,
    setting: &Setting,
    view: &View,
    target: NodeId,
    operation: &Operation,
) -> Result<(), String> {
    let is_exempt = operation.agent.class == "stonith"
        || model::remote::is_connection(&operation.agent)
        || is_clone(operation.resource.as_str());
    if operation.action != AgentAction::Start || is_exempt {
        return Ok(());
    }
    let resource = &operation.resource;
    for (there, host) in hosts.filter(|(id, host)| **id != target && host.has_storage) {
        if host.may_be_active(resource) {
            return Err(format!(
                "invariant 2: a start of {resource} is sent to n{target} while it may be active on \
                 n{there}"
            ));
        }
        // Reject the start if the resource was on a host that lost power, unless that host was
        // fenced or has rejoined. Only then can the cluster know that the resource is stopped.
        let came_back = host.powered && view.has_boot(*there, host.boot);
        let has_device = !matches!(
            setting.fencing,
            Fencing::Disabled | Fencing::Watchdog | Fencing::WrongOutlet
        ) && !setting.is_guarded_remote(*there);
        if has_device && !came_back && host.lost_with.contains(resource) {
            return Err(format!(
                "invariant 2: a start of {resource} is sent to n{target}, and n{there} was lost \
                 with it and is not confirmed off"
            ));
        }
    }
    Ok(())
}
