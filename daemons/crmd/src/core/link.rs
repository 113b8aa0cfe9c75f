//! A router's report to the other members about its connections to remote nodes.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use model::remote::{Armed, Greeting, Session};
use model::{Incarnation, NodeId, NodeName, ResourceId};

/// The end of the exit reason with which a member without quorum refuses to connect. The exit code
/// is the same as for a wrong key, also in earlier versions.
pub const NO_QUORUM_REASON: &str = " has lost the quorum";

/// All connections of one router.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Links {
    /// The run of the router's node daemon that holds the connections.
    pub incarnation: Incarnation,
    pub links: BTreeMap<NodeName, Link>,
}

/// A router's connection to one remote node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Link {
    pub state: LinkState,
    pub session: Session,
    /// The remote node's last greeting, or `None` if this daemon has not reached it yet.
    pub greeting: Option<Greeting>,
    /// A number that changes when the connection is made again, which may lose messages.
    pub number: u64,
    /// `true` if the remote node asks to shut down.
    pub is_leaving: bool,
    /// `true` if the connection has been broken for a token, and the router lacks the quorum to call
    /// it failed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_broken: bool,
    /// The last confirmation on this connection that the watchdog is armed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub watchdog: Option<Armed>,
}

/// The state of a connection to a remote node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LinkState {
    /// The connection works, or has broken only recently.
    Alive,
    /// The remote node is lost, for the given reason.
    Failed(String),
    /// Another router has taken the remote node over.
    Displaced,
}

/// A remote node, guest node or bundle node, as any member knows it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RemoteNode {
    pub id: NodeId,
    pub name: NodeName,
    /// The resource that contains a guest node or bundle node.
    pub container: Option<ResourceId>,
    /// The member that holds the connection, even if that has failed.
    pub router: Option<NodeId>,
    pub is_connected: bool,
    /// The reason why the connection has failed.
    pub failure: Option<String>,
    /// `true` if the node has no connection and may run resources, and no history rules that out.
    pub may_hide_resources: bool,
}
