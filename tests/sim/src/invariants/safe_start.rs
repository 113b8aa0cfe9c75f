//! Invariant 2: no start is issued while the resource may be active on a node that is neither
//! stopped nor confirmed fenced.
//!
//! Checked when a DC gives the command, not when the executor gets it. It also covers a node that has
//! left in order with running resources.
//!
//! Exemptions: a node that is cut off from the storage is fenced. With `stonith-enabled=false` or
//! with watchdogs only, no device confirms anything, so a node counts as stopped once it is off. The same
//! holds with a device on the wrong outlet, whose false confirmation nobody can detect for such a node.

use std::collections::BTreeMap;

use model::{AgentAction, NodeId, Operation, View};

use crate::host::Host;
use crate::setting::Fencing;

/// Checks a command that a DC gives to the executor of `target`.
pub(crate) fn check(
    hosts: &BTreeMap<NodeId, Host>,
    fencing: Fencing,
    view: &View,
    target: NodeId,
    operation: &Operation,
) -> Result<(), String> {
    if operation.action != AgentAction::Start || operation.agent.class == "stonith" {
        return Ok(());
    }
    let resource = &operation.resource;
    for (there, host) in hosts.iter().filter(|(id, host)| **id != target && host.has_storage) {
        if host.may_have(resource) {
            return Err(format!(
                "invariant 2: a start of {resource} is sent to n{target} while it may be active on \
                 n{there}"
            ));
        }
        // nobody can know that a lost node is off, unless it was fenced or has come back
        let came_back = host.powered && view.has_boot(*there, host.boot);
        let has_device =
            !matches!(fencing, Fencing::Disabled | Fencing::Watchdog | Fencing::WrongOutlet);
        if has_device && !came_back && host.lost_with.contains(resource) {
            return Err(format!(
                "invariant 2: a start of {resource} is sent to n{target}, and n{there} was lost \
                 with it and is not confirmed off"
            ));
        }
    }
    Ok(())
}
