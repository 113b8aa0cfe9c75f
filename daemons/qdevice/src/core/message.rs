//! The messages between a node and corosync-qnetd. A reply repeats the `seq` of its request.

use model::NodeId;
use model::quorum_device::{
    DeviceAlgorithm, DeviceQuestion, DeviceTieBreaker, DeviceTls, HeuristicsResult, ServerError,
};

/// Identifies a membership view.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct RingId {
    /// The lowest member.
    pub node: u32,
    pub seq: u64,
}

impl RingId {
    pub(super) fn of(question: &DeviceQuestion) -> Self {
        Self { node: question.members.first().map_or(0, |node| node.0), seq: question.view }
    }
}

/// The server's decision in a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Vote {
    Ack,
    Nack,
    AskLater,
    /// The decision follows in a [`ServerMessage::VoteInfo`].
    WaitForReply,
    NoChange,
}

/// A list of nodes that the client reports.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NodeList {
    /// The nodes of corosync.conf. `initial` is `true` for the first list of a connection.
    Configured { initial: bool, version: Option<u64>, nodes: Vec<NodeId> },
    /// The members of a view.
    Membership { ring: RingId, heuristics: Option<HeuristicsResult>, nodes: Vec<NodeId> },
}

/// A message from a node to the server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClientMessage {
    Preinit {
        seq: u32,
        cluster: String,
    },
    /// Has no reply. The TLS handshake follows.
    StartTls {
        seq: u32,
    },
    Init {
        seq: u32,
        node: NodeId,
        algorithm: DeviceAlgorithm,
        heartbeat_ms: u32,
        ring: RingId,
        tie_breaker: DeviceTieBreaker,
    },
    SetOption {
        seq: u32,
        heartbeat_ms: Option<u32>,
        keep_active_partition: Option<bool>,
    },
    Echo {
        seq: u32,
    },
    NodeList {
        seq: u32,
        list: NodeList,
    },
    AskForVote {
        seq: u32,
    },
    /// Confirms that the node has applied a [`ServerMessage::VoteInfo`].
    VoteInfoReply {
        seq: u32,
    },
    HeuristicsChange {
        seq: u32,
        result: HeuristicsResult,
    },
}

/// The server's reply to [`ClientMessage::Init`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InitReply {
    pub seq: u32,
    pub error: Option<ServerError>,
    /// `true` if the server knows heuristics.
    pub has_heuristics: bool,
    /// `true` if the server knows `keep_active_partition_tie_breaker`.
    pub has_keep_active_partition: bool,
}

impl InitReply {
    /// Returns `true` if the server is older than 3.0.1. The protocol tells no version, but that
    /// release added both `keep_active_partition_tie_breaker` and the exact timeout of a client.
    pub(super) fn is_outdated(&self) -> bool {
        !self.has_keep_active_partition
    }
}

/// A message from the server to a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ServerMessage {
    PreinitReply {
        seq: u32,
        tls: DeviceTls,
        client_certificate_required: bool,
    },
    InitReply(InitReply),
    Error {
        seq: Option<u32>,
        code: ServerError,
    },
    SetOptionReply {
        seq: u32,
        heartbeat_ms: Option<u32>,
    },
    EchoReply {
        seq: u32,
    },
    NodeListReply {
        seq: u32,
        ring: RingId,
        vote: Vote,
    },
    AskForVoteReply {
        seq: u32,
        ring: RingId,
        vote: Vote,
    },
    /// A decision that the server sends on its own. The server counts its `seq`.
    VoteInfo {
        seq: u32,
        ring: RingId,
        vote: Vote,
    },
    HeuristicsChangeReply {
        seq: u32,
        ring: RingId,
        vote: Vote,
    },
}
