//! The state of the remote nodes, the guests and their connections.

use std::collections::{BTreeMap, VecDeque};

use lrmd::core::lease::Lease;
use lrmd::core::promises::Promises;
use model::remote::{FromRemote, Greeting, Hello, Session, ToRemote};
use model::remote_token::Timing;
use model::{NodeId, NodeName};

use super::bundle::REPLICAS;

/// The host of the first remote node. Like all hosts but replicas, it is named after this number.
pub(crate) const REMOTE: NodeId = NodeId(11);

/// The hosts of all remote nodes. A cluster has the first few.
pub(crate) const REMOTES: [NodeId; 3] = [REMOTE, NodeId(13), NodeId(14)];

/// The host of the guest node, which runs inside [`VM`].
pub(crate) const GUEST: NodeId = NodeId(12);

/// The resource that contains the guest node.
pub(crate) const VM: &str = "vm";

/// The guest node and the replicas, each with the resource that contains it.
pub(crate) const GUESTS: [(NodeId, &str); 3] = [
    (GUEST, VM),
    (REPLICAS[0].host, REPLICAS[0].container),
    (REPLICAS[1].host, REPLICAS[1].container),
];

/// For each of [`REMOTES`], the resource that prefers it and has no other constraint.
pub(crate) const FAR: [&str; 3] = ["far", "farther", "farthest"];

/// The resource that prefers the guest node, and has no other constraint.
pub(crate) const INNER: &str = "inner";

/// The name of each remote node and guest, which is also the ID of its connection.
const NAMES: [(NodeId, &str); 6] = [
    (REMOTES[0], "n11"),
    (GUEST, "n12"),
    (REMOTES[1], "n13"),
    (REMOTES[2], "n14"),
    (REPLICAS[0].host, REPLICAS[0].name),
    (REPLICAS[1].host, REPLICAS[1].name),
];

/// Returns the host of the remote node, guest node or replica with this name.
pub(crate) fn named(name: &str) -> Option<NodeId> {
    NAMES.into_iter().find(|(_, known)| *known == name).map(|(node, _)| node)
}

/// Returns the name of a remote node, guest node or replica.
pub(crate) fn name_of(node: NodeId) -> &'static str {
    let found = NAMES.into_iter().find(|(known, _)| *known == node);
    found.map_or_else(|| unreachable!("n{node} is a cluster node"), |(_, name)| name)
}

/// Returns the resource that contains the guest node or a replica.
pub(crate) fn container_of(node: NodeId) -> Option<&'static str> {
    GUESTS.into_iter().find(|(guest, _)| *guest == node).map(|(_, container)| container)
}

/// Returns `true` for the guest node and for a replica.
pub(crate) fn is_guest(node: NodeId) -> bool {
    container_of(node).is_some()
}

/// Returns `true` for a remote node, the guest node and a replica.
pub(crate) fn is_remote_or_guest(node: NodeId) -> bool {
    REMOTES.contains(&node) || is_guest(node)
}

/// A scheduled event that concerns remote nodes.
#[derive(Debug)]
pub(crate) enum RemoteEvent {
    /// The frames of a connection arrive, unless a fault holds them back.
    Flow { connection: u64 },
    /// Both ends of a connection send a heartbeat and check their timeouts.
    Beat { connection: u64 },
    /// The agent of a connection resource asks its node daemon.
    AgentAsks { node: NodeId, process: u64 },
    /// The agent of a connection resource has no time left.
    AgentGivesUp { node: NodeId, process: u64 },
    /// An executor that is leaving checks whether it still expects a router.
    LeaveChecked { node: NodeId, life: u64 },
    /// A gateway reports to sbd, and asks for a lease if that is due.
    LeaseTick { node: NodeId, life: u64 },
}

/// A frame from a router to a remote node.
#[allow(clippy::large_enum_variant, reason = "commands are most of them")]
#[derive(Debug)]
pub(crate) enum RouterFrame {
    Hello(Hello),
    Message(ToRemote),
    Timing(Timing),
    Bye,
}

/// A frame from a remote node to a router.
#[allow(clippy::large_enum_variant, reason = "reports are most of them")]
#[derive(Debug)]
pub(crate) enum GatewayFrame {
    Welcome(Greeting),
    Message(FromRemote),
    Displaced,
}

/// The progress of a connection, as its router sees it.
#[derive(Debug)]
pub(crate) enum Progress {
    /// TCP has not connected yet.
    Connecting(Hello),
    /// The handshake waits for a paused process.
    Accepted(Hello),
    AwaitsWelcome,
    Up,
}

/// One end of a connection.
#[derive(Debug)]
pub(crate) struct End<F> {
    pub(crate) node: NodeId,
    pub(crate) is_open: bool,
    pub(crate) heard_at: u64,
    /// The frames that this end has sent and that have not arrived yet.
    pub(crate) sent: VecDeque<F>,
}

impl<F> End<F> {
    pub(crate) fn new(node: NodeId, is_open: bool, now: u64) -> Self {
        Self { node, is_open, heard_at: now, sent: VecDeque::new() }
    }
}

/// A TCP connection from a router to a remote node, or an attempt to make one.
#[derive(Debug)]
pub(crate) struct RemoteConnection {
    pub(crate) name: NodeName,
    /// The run of the router's node daemon, and its number for this attempt.
    pub(crate) life: u64,
    pub(crate) attempt: u64,
    pub(crate) began: u64,
    pub(crate) progress: Progress,
    pub(crate) router: End<RouterFrame>,
    pub(crate) gateway: End<GatewayFrame>,
}

/// The state of the gateway in front of a remote node's executor.
#[derive(Debug, Default)]
pub(crate) struct Gateway {
    /// The newest session, which survives a restart of the program but not a reboot.
    pub(crate) session: Session,
    /// The time until which a router is expected, after the last one was lost.
    pub(crate) expected_until: u64,
    pub(crate) is_leaving: bool,
    /// `true` if the current router allows resources to start.
    pub(crate) is_quorate: bool,
    pub(crate) lease: Lease,
    pub(crate) promises: Promises,
    /// The time of the next request for a lease.
    pub(crate) next_request: u64,
}

/// The connections to remote nodes, and the places of the guests.
#[derive(Debug, Default)]
pub(crate) struct Remotes {
    pub(crate) connections: BTreeMap<u64, RemoteConnection>,
    /// The agents that wait for their node daemon, by process, each with its host.
    pub(crate) asking: BTreeMap<u64, NodeId>,
    /// The host of each guest that runs.
    pub(crate) guest_hosts: BTreeMap<NodeId, NodeId>,
    /// The remote nodes without a connection to a node with quorum, each with the time of its loss.
    pub(crate) unreached_since: BTreeMap<NodeId, u64>,
}
