//! The quorum device, its clients and the connections between them.

use std::collections::{BTreeMap, VecDeque};

use model::NodeId;
use model::quorum_device::DeviceVote;
use qdevice::core::{Client, ClientMessage, ServerMessage};

use crate::qnetd::Server;

/// The device's host and the connections to it.
#[derive(Debug, Default)]
pub(crate) struct DeviceHost {
    pub(crate) server: Server,
    /// The time until which the server does not run.
    pub(crate) down_until: u64,
    /// The time of the earliest queued timer of the server.
    pub(crate) wake: Option<u64>,
    pub(crate) connections: BTreeMap<u64, Connection>,
}

/// A TCP connection. `None` in a queue is the end of the stream.
#[derive(Debug)]
pub(crate) struct Connection {
    pub(crate) node: NodeId,
    pub(crate) boots: u64,
    /// `true` while the server reads from the connection.
    pub(crate) is_accepted: bool,
    pub(crate) to_server: VecDeque<Option<ClientMessage>>,
    pub(crate) to_client: VecDeque<Option<ServerMessage>>,
}

/// The client in one node daemon.
#[derive(Debug, Default)]
pub(crate) struct DeviceClient {
    pub(crate) client: Client,
    pub(crate) connection: Option<u64>,
    /// The time of the earliest queued timer.
    pub(crate) wake: Option<u64>,
    /// The last answer to membership.
    pub(crate) vote: Option<DeviceVote>,
}

/// A scheduled event of the device or of a client.
#[derive(Debug)]
pub(crate) enum DeviceEvent {
    ServerWakes,
    /// The next message of a connection arrives at the server.
    AtServer {
        connection: u64,
    },
    /// An event for the client of `node`. It is delayed while the node daemon is paused.
    AtClient {
        node: NodeId,
        life: u64,
        event: ClientEvent,
    },
}

#[derive(Debug)]
pub(crate) enum ClientEvent {
    Wakes,
    /// An attempt to connect ends, unless the network is cut.
    Dialled {
        connection: u64,
    },
    /// The next message of a connection arrives.
    Readable {
        connection: u64,
    },
    HeuristicsEnded {
        run: u64,
    },
}
