//! Bundles: containers that are managed together with what runs inside them.

use crate::basics::index::{NodeIx, ResourceIx};
use crate::state::cluster::{Cluster, Variant};

/// The container runtime of a bundle.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Launcher {
    Docker,
    Podman,
    /// The `rkt` runtime, which is discontinued but still found in old CIBs.
    Rkt,
}

impl Launcher {
    /// All runtimes, in the order in which a bundle's element is searched for them.
    pub(crate) const ALL: [Self; 3] = [Self::Docker, Self::Rkt, Self::Podman];

    /// Returns the name of the runtime's XML element, which is also the name of its agent.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Docker => "docker",
            Self::Podman => "podman",
            Self::Rkt => "rkt",
        }
    }
}

/// One container of a bundle, with its associated resources and node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Replica {
    pub(crate) number: usize,
    pub(crate) address: Option<String>,
    pub(crate) container: ResourceIx,
    pub(crate) ip: Option<ResourceIx>,
    /// The connection resource for Pacemaker Remote inside the container.
    pub(crate) remote: Option<ResourceIx>,
    /// The instance of the primitive that runs inside the container.
    pub(crate) child: Option<ResourceIx>,
    /// The guest node that represents this container in the cluster.
    pub(crate) node: Option<NodeIx>,
}

impl Replica {
    /// Returns the replica's implicit resources: its IP address, container and connection.
    pub(crate) fn implicit_resources(&self) -> impl Iterator<Item = ResourceIx> {
        [self.ip, Some(self.container), self.remote].into_iter().flatten()
    }
}

/// The bundle-specific data of a resource.
#[derive(Clone, Debug)]
pub(crate) struct Bundle {
    pub(crate) replicas: Vec<Replica>,
    pub(crate) per_host: usize,
    /// The implicit clone that wraps the bundled primitive.
    pub(crate) child: Option<ResourceIx>,
    pub(crate) image: String,
}

impl Bundle {
    /// Returns the containers in replica order.
    pub(crate) fn containers(&self) -> Vec<ResourceIx> {
        self.replicas.iter().map(|replica| replica.container).collect()
    }
}

impl Cluster {
    /// Returns the bundle-specific data if the resource is a bundle.
    pub(crate) fn bundle(&self, resource: ResourceIx) -> Option<&Bundle> {
        match &self[resource].variant {
            Variant::Bundle(bundle) => Some(bundle),
            Variant::Primitive | Variant::Group { .. } | Variant::Clone(_) => None,
        }
    }

    /// Returns the replica that a part of a bundle belongs to.
    pub(crate) fn replica_of(&self, part: ResourceIx) -> Option<&Replica> {
        let bundle = self.bundle(self.bundle_of(part)?)?;
        bundle.replicas.iter().find(|replica| {
            replica.child == Some(part) || replica.implicit_resources().any(|own| own == part)
        })
    }

    /// Returns `true` if a resource is the container of a bundle replica.
    pub(crate) fn is_bundle_container(&self, resource: ResourceIx) -> bool {
        self.replica_of(resource).is_some_and(|replica| replica.container == resource)
    }

    /// Returns `true` if any part of a bundle is active or, with `all`, if every part is.
    pub(crate) fn active_bundle(&self, resource: ResourceIx, all: bool) -> bool {
        let Some(bundle) = self.bundle(resource) else { return false };
        for replica in &bundle.replicas {
            let parts = [replica.ip, replica.child, Some(replica.container), replica.remote];
            for part in parts.into_iter().flatten() {
                let active = self.is_active(part, all);
                if active && !all {
                    return true;
                }
                if !active && all {
                    return false;
                }
            }
        }
        all
    }
}
