//! Invariant 2, second half: a node is not unfenced while it may still run a resource.
//!
//! A protection ends only when the danger has ended. The check is made when the device acts.
//!
//! Exemption: a fencing whose result was lost protects nothing, because nobody starts anything on its account.

use model::{NodeId, ResourceId};

use crate::host::Host;
use crate::setting::RESOURCES;

/// Checks the moment at which a device gives the storage to `node`.
pub(crate) fn check(node: NodeId, host: &Host) -> Result<(), String> {
    let running = RESOURCES.into_iter().find(|id| host.may_have(&ResourceId::from(*id)));
    match running {
        Some(resource) if !host.has_storage && !host.is_cut_off_unnoticed => {
            Err(format!("invariant 2: n{node} is unfenced while {resource} may be active there"))
        }
        Some(_) | None => Ok(()),
    }
}
