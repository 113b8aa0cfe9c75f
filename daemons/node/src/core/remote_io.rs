//! The inputs and outputs of the node daemon that concern connections to remote nodes.

use model::remote::{
    Connection, Endpoint, FromRemote, Greeting, Hello, LinkError, Request, Response, Stamp,
    ToRemote,
};
use model::remote_token::Timing;
use model::{NodeId, NodeName};

/// An event on a connection to a remote node, or a request of its agent.
#[allow(clippy::large_enum_variant, reason = "passed by value once, never kept")]
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RemoteInput {
    /// A connection resource was started before this daemon. This precedes all other inputs.
    Restore { name: NodeName, connection: Connection },
    /// A request of an agent, which [`RemoteOutput::Respond`] answers.
    Request { id: u64, request: Request },
    /// An event on the connection that [`RemoteOutput::Dial`] asked for with this `attempt`.
    Link { name: NodeName, attempt: u64, event: LinkEvent },
    /// This node has just been found healthy enough to feed a watchdog, and has heard a majority
    /// within its own token, so it may grant leases.
    Healthy,
    /// Like `Healthy`, except that the other node of a pair may have quorum, too, and that a majority
    /// was heard within the last second.
    Sound,
    /// The result of a [`RemoteOutput::Visit`]. The stamp is `None` if the visit has failed.
    Visited { errand: Errand, stamp: Option<Stamp> },
}

/// The purpose of a visit to a remote node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Errand {
    /// The member `asker` wants to know whether this node reaches the remote node.
    Probe { asker: NodeId, survey: u64 },
    /// This node extends the lease of the remote node with this name.
    Lease(NodeName),
}

/// An event on one connection. `Down` is the last one, and also reports a failed attempt.
#[allow(clippy::large_enum_variant, reason = "reports are most of them")]
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LinkEvent {
    /// Precedes `Up` if the node is of an earlier version, whose watchdog ignores `remote-token`.
    IgnoresRemoteToken,
    Up(Greeting),
    Message(FromRemote),
    Down(LinkError),
}

/// An action on a connection to a remote node.
#[allow(clippy::large_enum_variant, reason = "handed out and consumed at once")]
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RemoteOutput {
    /// Close any connection to `hello.name`, and make one attempt to open another. The attempt
    /// takes at most 10 s.
    Dial { attempt: u64, endpoint: Endpoint, hello: Hello },
    /// Send a message, or drop it if there is no connection.
    Send { name: NodeName, message: ToRemote },
    /// Change the times of an open connection.
    Token { name: NodeName, timing: Timing },
    /// Send the queued messages and close the connection, or give up the attempt.
    Close { name: NodeName },
    /// Visit a remote node, and report [`RemoteInput::Visited`] within `limit_ms`. This affects no
    /// connection.
    Visit { errand: Errand, endpoint: Endpoint, grant: Option<Stamp>, limit_ms: u64 },
    /// Respond to an agent.
    Respond { id: u64, response: Response },
}
