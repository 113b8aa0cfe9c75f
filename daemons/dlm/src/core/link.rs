//! The messages between `dlm_controld` and its node daemon, and between the `dlm_controld` of two
//! nodes.
//!
//! The node daemon listens on `/run/systole/dlm.sock`. Each message is one line of JSON. Messages
//! for other nodes travel on the node daemons' connections.

use std::collections::BTreeMap;
use std::net::IpAddr;

use serde::{Deserialize, Serialize};

use model::lockspace::{Instance, Request, Table};
use model::{BootId, NodeId};

use super::report::Report;

/// The state of the cluster as the local node daemon knows it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cluster {
    /// The cluster's name, which file systems must have been made for.
    pub name: String,
    pub me: NodeId,
    pub boot: BootId,
    /// This node's address on its first link.
    pub address: IpAddr,
    pub quorate: bool,
    /// The nodes in the current view.
    pub members: BTreeMap<NodeId, BootId>,
    /// The committed table. It can be older than an earlier one while a restarted node daemon
    /// catches up with the log.
    pub table: Table,
}

impl Cluster {
    /// Returns the members of any lockspace that are not in the view with the boot in which they
    /// joined.
    pub fn lost_holders(&self) -> Vec<NodeId> {
        let lost = self.table.holders().filter(|(node, boot)| self.members.get(node) != Some(boot));
        lost.map(|(node, _)| node).collect()
    }
}

/// A message from one `dlm_controld` to another.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Message {
    /// The sender has stopped the lockspace for `change`, and will start no earlier change. The
    /// receiver replies in kind if it has done the same, unless this is a reply.
    Stopped {
        lockspace: String,
        change: u64,
        is_reply: bool,
        /// `true` if the sender can have the journal of a withdrawn member replayed. It then also
        /// knows the next two messages.
        #[serde(default)]
        can_replay: bool,
    },
    /// The sender has not left the lockspace in order, and waits for [`Self::Removed`].
    Withdrawn { lockspace: String, instance: Instance },
    /// The sender has started the lockspace without the receiver, or no longer has it.
    Removed { lockspace: String, instance: Instance },
    /// An encoded message about POSIX locks or about the [refresh](super::refresh) of a volume. The
    /// node daemons pass it on unread.
    Plock(String),
}

/// The reason why a request can never succeed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum Refusal {
    #[error(
        "fencing is switched off, and a shared file system needs it; set up fencing and run 'pcs \
         property set stonith-enabled=true'"
    )]
    FencingDisabled,
    /// The text names the nodes that may run an older version.
    #[error("{0}")]
    OlderNodes(String),
    #[error("this node is an arbitrator")]
    Arbitrator,
    #[error("this node has been fenced or is about to be; reboot it")]
    Fenced,
    #[error("the address of this node has changed while it uses other lockspaces")]
    AddressChanged,
    #[error("the cluster has removed this node from the lockspace; reboot the node")]
    NotMember,
    /// Only the local node daemon gives this reason, and only if [`Report::knows_link_down`].
    #[error("the first link is down between this node and a member of the lockspace; repair it")]
    LinkDown,
}

/// A message from `dlm_controld` to its node daemon.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ToNode {
    /// Write a request to the log. It can be lost, and is repeated until the table reflects it.
    Request(Request),
    /// Pass a message to the `dlm_controld` of another node. Messages to one node keep their order,
    /// but can be lost.
    Send { to: NodeId, message: Message },
    /// The state of the local lockspaces, after each change and on a new connection.
    Report(Report),
}

/// A message from the node daemon to `dlm_controld`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum FromNode {
    /// The first message on a connection. It is repeated after each change.
    Cluster(Box<Cluster>),
    Message {
        from: NodeId,
        message: Message,
    },
    Refused {
        request: Request,
        reason: Refusal,
    },
    /// Messages to or from this node may have been lost.
    Interrupted(NodeId),
}
