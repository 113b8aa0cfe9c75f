//! Invariant 2, second part: a node is not unfenced while it may still run a resource.
//!
//! The check runs when the fence device restores the node's access.
//!
//! Exemption: the check does not apply if the result of the node's fencing was lost. In that case,
//! no resource was started on the basis of that fencing.

use model::{NodeId, ResourceId};

use crate::host::Host;
use crate::setting::RESOURCES;

/// Checks that no resource can be active on `node` when a fence device restores the node's storage
/// access.
pub(crate) fn check(node: NodeId, host: &Host) -> Result<(), String> {
    let running = RESOURCES.into_iter().find(|id| host.may_be_active(&ResourceId::from(*id)));
    match running {
        Some(resource) if !host.has_storage && !host.is_cut_off_unnoticed => {
            Err(format!("invariant 2: n{node} is unfenced while {resource} may be active there"))
        }
        Some(_) | None => Ok(()),
    }
}
