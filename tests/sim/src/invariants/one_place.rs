//! Invariant 1: a resource is never active on two nodes at once, judged by what the agents
//! themselves did.
//!
//! Without fencing nobody can promise this for nodes that hang or are cut
//! off; see `setting::Fencing` for which faults a cluster has to bear.
//!
//! Exemption: a node that is cut off from the storage does not count. A device of that kind leaves
//! the node running by design; [`unfencing`](super::unfencing) checks that it stays cut off.

use std::collections::BTreeMap;

use model::{NodeId, ResourceId};

use crate::host::Host;

/// Checks the moment at which `resource` became active on `here`.
pub(crate) fn check(
    hosts: &BTreeMap<NodeId, Host>,
    resource: &ResourceId,
    here: NodeId,
) -> Result<(), String> {
    let counts = |host: &Host| host.has_storage && host.active.contains(resource);
    match hosts.iter().find(|(id, host)| **id != here && counts(host)) {
        Some((there, _)) if hosts.get(&here).is_some_and(counts) => Err(format!(
            "invariant 1: {resource} became active on n{here} while it is active on n{there}"
        )),
        Some(_) | None => Ok(()),
    }
}
