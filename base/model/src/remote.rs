//! The messages between a cluster node and the executor of a remote node.
//!
//! A remote node runs only an executor. One cluster node, its *router*, holds the connection and
//! passes on the DC's commands. Guest nodes and the replicas of bundles are remote nodes, too.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::remote_token::Timing;
use crate::{AgentSpec, Authority, BootId, ExecutorCommand, ExecutorReport, Monotonic, NodeName};

/// The default TCP port of a remote node.
pub const PORT: u16 = 3121;

/// The name of the program that runs on a remote node.
pub const PROGRAM: &str = "pacemaker-remoted";

/// Returns `true` for `ocf:pacemaker:remote`, the agent of a connection to a remote node.
pub fn is_connection(agent: &AgentSpec) -> bool {
    agent.class == "ocf" && agent.provider.as_deref() == Some("pacemaker") && agent.kind == "remote"
}

/// The number that a remote node gives to each router that takes it over.
///
/// The numbers increase, also across reboots, so a former router cannot displace a newer one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Session(pub u64);

/// The address of a remote node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Endpoint {
    /// A host name or an IP address.
    pub host: String,
    pub port: u16,
}

impl fmt::Display for Endpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "port {} of {}", self.port, self.host)
    }
}

/// A started connection resource. Its agent stores this in `/run`, and a restarted node daemon
/// resumes it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Connection {
    pub endpoint: Endpoint,
    pub session: Session,
}

/// The purpose of a new connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Dial {
    /// Takes the remote node over from any other router.
    Claim,
    /// Continues a session, unless the remote node knows a newer one.
    Resume(Session),
}

/// The first message of a router.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Hello {
    /// The name of the remote node in the cluster, which is the ID of its connection resource.
    pub name: NodeName,
    pub router: NodeName,
    pub dial: Dial,
    /// The cluster's token.
    pub token_ms: u64,
    /// The times of a node with a `remote-token` or a watchdog. Earlier versions ignore them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub custom_timing: Option<Timing>,
}

impl Hello {
    pub fn timing(&self) -> Timing {
        self.custom_timing.unwrap_or(Timing::of_token(self.token_ms))
    }
}

/// The response of a remote node that accepts a router.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Greeting {
    pub boot: BootId,
    pub session: Session,
}

/// The response of a remote node to a *visit*: a short connection of any member, which proves the
/// key, takes no session and passes no command.
///
/// A later visit may return the stamp, and so grants a watchdog lease that counts from its time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Stamp {
    pub boot: BootId,
    /// The time on the remote node's clock.
    pub at: Monotonic,
}

/// A message from a router to a remote node.
#[allow(clippy::large_enum_variant, reason = "commands are most of them")]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ToRemote {
    Command(ExecutorCommand),
    /// Allows an executor that is leaving to exit although resources are active.
    MayLeave,
    Watchdog(WatchdogCommand),
}

/// A message about the watchdog of a remote node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum WatchdogCommand {
    /// The DC's request to arm it, which [`FromRemote::Armed`] answers.
    Arm(Authority),
    /// The DC no longer relies on it.
    Disarm(Authority),
    /// The router grants the lease that was requested at this time.
    Grant(Monotonic),
    /// The router ends the lease, because the node is being fenced.
    Refuse,
}

/// The armed watchdog of a remote node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Armed {
    /// The request that this confirms.
    pub by: Authority,
    pub watchdog_ms: u64,
    /// The longest time from the loss of the last connection until the host is down.
    pub ends_after_ms: u64,
}

/// A message from a remote node to its router.
#[allow(clippy::large_enum_variant, reason = "reports are most of them")]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum FromRemote {
    Report(ExecutorReport),
    /// Asks the cluster to move the resources away. It is repeated on each new connection.
    Leaving,
    /// The response to [`WatchdogCommand::Arm`]. It is `None` if the host would not reset itself.
    Armed(Option<Armed>),
    /// Asks for a lease to feed the watchdog. It has the time on the remote node's clock.
    LeaseRequest(Monotonic),
}

/// The reason why a connection has ended or was not made.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum LinkError {
    /// The remote node was silent for [`Timing::connection_ms`], in which this node was not paused.
    #[error("its heartbeats have stopped")]
    Silent,
    /// The connection broke or could not be made. Another attempt may succeed.
    #[error("{0}")]
    Unreachable(String),
    /// An attempt failed for a reason that an administrator must remove, such as a wrong key.
    #[error("{0}")]
    Rejected(String),
    /// The remote node has a newer session.
    #[error("another node has connected to it")]
    Displaced,
}

/// A request of the connection's agent to the node daemon.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Request {
    /// Makes one attempt to take a remote node over.
    Connect { name: NodeName, endpoint: Endpoint },
    /// Closes the connection, if there is one.
    Disconnect { name: NodeName },
}

/// The response to a [`Request`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Response {
    Connected(Session),
    Failed(LinkError),
    /// The remote node was not reached, and further attempts would delay a member that reaches it.
    GaveUp(LinkError),
    Disconnected,
}
