//! Resolves the address of bundle connections that have no IP address of their own.
//!
//! Such a connection uses the address of the node that hosts its container. That node is known only
//! after the container has been assigned.

use crate::basics::entry::Entry;
use crate::basics::index::{NodeIx, ResourceIx};
use crate::basics::rules::Pairs;
use crate::state::cluster::Cluster;

/// The placeholder for the host's name in a connection's `addr` parameter.
pub(crate) const HOST_PLACEHOLDER: &str = "#uname";

/// A comparison of a bundle connection's recorded and configured parameters. It is deferred until
/// the container has been assigned, because the connection's address is that of the container's
/// host.
#[derive(Clone, Debug)]
pub(crate) struct DeferredCheck {
    pub(crate) rsc: ResourceIx,
    pub(crate) node: NodeIx,
    pub(crate) entry: Entry,
    pub(crate) about: CheckKind,
}

/// The purpose of a deferred parameter check.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CheckKind {
    /// Detect whether an active resource has been reconfigured.
    Active,
    /// Detect whether the parameters have changed since the last failure.
    LastFailure,
}

/// Returns `true` if a resource is a bundle connection that uses the address of its container's
/// host.
pub(crate) fn uses_host_address(cluster: &mut Cluster, rsc: ResourceIx) -> bool {
    cluster[rsc].is_remote
        && cluster.bundle_of(rsc).is_some()
        && cluster.parameters(rsc, None).get("addr").is_some_and(|addr| addr == HOST_PLACEHOLDER)
}

/// Replaces the placeholder in the `addr` parameter with the name of the host that the container is
/// assigned to. If the container is not assigned, uses the host on which it currently runs.
pub(crate) fn fill_address(cluster: &Cluster, rsc: ResourceIx, parameters: &mut Pairs) {
    if parameters.get("addr").is_none_or(|addr| addr != HOST_PLACEHOLDER) {
        return;
    }
    let one = &cluster[rsc];
    let present = || one.container.and_then(|container| cluster.current_node(container));
    if let Some(host) = one.container_host.or_else(present) {
        parameters.insert("addr".into(), cluster[host].name.clone());
    }
}
