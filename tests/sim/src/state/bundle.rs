//! The names of the bundle and of its parts, as the scheduler derives them.

use model::NodeId;

/// The ID of the bundle.
pub(crate) const BUNDLE: &str = "box";

/// The port of the host on which a replica without an address listens.
pub(crate) const CONTROL_PORT: u16 = 3124;

/// The interval of the monitors of containers and addresses, which cannot be configured.
pub(crate) const PART_MONITOR_MS: u64 = 60_000;

/// A replica of the bundle.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Replica {
    /// The simulated host inside the container. The event log names it after this number.
    pub(crate) host: NodeId,
    /// The name of the node and of its connection.
    pub(crate) name: &'static str,
    pub(crate) container: &'static str,
    pub(crate) ip: &'static str,
    /// The resource that holds `ip`, if the bundle has addresses.
    pub(crate) address: &'static str,
}

pub(crate) const REPLICAS: [Replica; 2] = [
    Replica {
        host: NodeId(20),
        name: "box-0",
        container: "box-podman-0",
        ip: "10.0.0.20",
        address: "box-ip-10.0.0.20",
    },
    Replica {
        host: NodeId(21),
        name: "box-1",
        container: "box-podman-1",
        ip: "10.0.0.21",
        address: "box-ip-10.0.0.21",
    },
];

pub(crate) fn is_replica(node: NodeId) -> bool {
    REPLICAS.iter().any(|replica| replica.host == node)
}

/// Returns `true` for the resource that holds the address of a replica.
pub(crate) fn is_address(id: &str) -> bool {
    REPLICAS.iter().any(|replica| replica.address == id)
}

/// Returns `true` for the container, the address or the connection of a replica.
pub(crate) fn is_part(id: &str) -> bool {
    REPLICAS.iter().any(|replica| [replica.container, replica.address, replica.name].contains(&id))
}
