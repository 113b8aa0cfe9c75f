//! The events and effects of [`Lockspaces`](super::Lockspaces).

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use model::NodeId;

use super::link::{FromNode, Refusal, ToNode};
use super::report::StaleVolume;
use super::saved::Saved;
use super::withdrawals::Departure;

/// An input for [`Lockspaces`](super::Lockspaces).
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    /// A program has created a lockspace and waits for [`Effect::Finish`] (uevent `online`).
    Online(String),
    /// A program releases a lockspace and waits for [`Effect::Finish`] (uevent `offline`).
    Offline(String, Departure),
    /// A lockspace has disappeared from the kernel (uevent `remove`).
    Removed(String),
    /// All lockspaces in the kernel, each with `true` if its number has been set.
    ///
    /// Send this at the start, after the queued uevents and before any [`Event::Node`], and
    /// whenever uevents may have been lost.
    Found(BTreeMap<String, bool>),
    /// A program waits to release a lockspace, but its uevent was lost.
    ///
    /// The only trace of that request is a waiting thread, which does not name its lockspace. So
    /// all running programs get a response. The kernel keeps a needless one for the next release,
    /// which then does not wait; that lockspace is left afterwards.
    LeaveLost,
    /// The lockspaces whose GFS2 has withdrawn and is still mounted. They are only reported.
    Withdrawn(BTreeSet<String>),
    /// The volumes that have not got their new size. They are only reported.
    Stale(Vec<StaleVolume>),
    /// A message from the node daemon. Messages about POSIX locks are ignored.
    Node(FromNode),
    /// The connection to the node daemon broke.
    NodeDaemonLost,
    /// The POSIX locks of the lockspace with this number must be synchronized again.
    Resync(u32),
    /// The time of [`Lockspaces::next_deadline`](super::Lockspaces::next_deadline) has come.
    Tick,
}

/// An action for the I/O layer.
///
/// Each must be complete before the next begins. If one fails, the daemon must exit, which stops
/// all lockspaces. It is no failure if a directory to make exists, if a directory to remove does
/// not, or if the kernel no longer has the lockspace.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    /// Send a message to the node daemon, or drop it if there is no connection.
    Node(ToNode),
    /// Replace the saved state.
    Save(Box<Saved>),
    /// Tell the kernel how to reach a node (`comms/ID`).
    AddHost { node: NodeId, address: IpAddr, is_local: bool },
    /// Remove `comms/ID`. The kernel then treats the removal of a member as a failure, and has its
    /// journal replayed.
    RemoveHost(NodeId),
    /// Make `spaces/NAME/nodes/ID`.
    AddMember { lockspace: String, node: NodeId },
    /// Have the journal of a member replayed at its removal (1 to its `release_recover`).
    RequestReplay { lockspace: String, node: NodeId },
    /// Remove `spaces/NAME/nodes/ID`.
    RemoveMember { lockspace: String, node: NodeId },
    /// Set the number of a new lockspace (`id`).
    SetId { lockspace: String, id: u32 },
    /// Stop locking, including POSIX locks (0 to `control`).
    Stop(String),
    /// Recover and resume locking (1 to `control`). `members` begins with the oldest member, and is
    /// the same on all nodes for one `change`.
    Start { lockspace: String, change: u64, members: Vec<NodeId> },
    /// Let the waiting program continue (`event_done`), with an error if the join was refused.
    Finish { lockspace: String, result: Result<(), Refusal> },
    /// Remove `spaces/NAME` with all members, and forget the POSIX locks of the lockspace.
    Release(String),
}
