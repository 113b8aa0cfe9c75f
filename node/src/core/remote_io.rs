//! The inputs and outputs of the node daemon that concern connections to remote nodes.

use model::NodeName;
use model::remote::{
    Connection, Endpoint, FromRemote, Greeting, Hello, LinkError, Request, Response, ToRemote,
};
use model::remote_token::Timing;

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
    /// This node has just been found healthy enough to feed a watchdog, so it may grant leases.
    Healthy,
}

/// An event on one connection. `Down` is the last one, and also reports a failed attempt.
#[allow(clippy::large_enum_variant, reason = "reports are most of them")]
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LinkEvent {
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
    /// Respond to an agent.
    Respond { id: u64, response: Response },
}
