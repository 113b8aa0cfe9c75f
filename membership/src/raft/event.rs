//! The input events and output effects of the replicated log. They expose no types of the `raft`
//! crate.

use std::collections::BTreeSet;

use model::{Generation, Incarnation, NodeId, Term, View};

use super::record::Record;
use super::warning::LogWarning;

/// The configuration of the replicated log on one node.
#[derive(Clone, Debug)]
pub struct Config {
    /// The local node's ID.
    pub node: NodeId,
    /// Identifies the current run of the node daemon. It increases with each start.
    pub incarnation: Incarnation,
    /// A random number that differs for each run of the daemon. The IDs of newly created local logs
    /// and of peer sessions are derived from it.
    pub salt: u64,
    /// All nodes in corosync.conf. They are the initial voters, and later the desired members of
    /// the log.
    pub nodelist: BTreeSet<NodeId>,
    /// The token timeout in milliseconds. A peer that is silent for this long is lost.
    pub token_ms: u64,
    /// `true` if the one-time marker from `pcs cluster setup` exists, which lets a node without a
    /// log create one without waiting for peers.
    ///
    /// The caller must remove the marker on `Effect::Born`.
    pub marked: bool,
    /// The version of a CIB that this node had before the log existed, if any. It is sent to peers
    /// so that the newest CIB can seed the log.
    pub offer: Option<Offer>,
}

/// The version of a CIB, ordered by `admin_epoch`, `epoch` and `num_updates`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, prost::Message)]
pub struct Offer {
    #[prost(uint64, tag = "1")]
    pub admin_epoch: u64,
    #[prost(uint64, tag = "2")]
    pub epoch: u64,
    #[prost(uint64, tag = "3")]
    pub num_updates: u64,
}

/// A caller-chosen ID that matches a response to its request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RequestId(pub u64);

/// A change to the log's voters or learners. Several changes at once use joint consensus.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum VoterChange {
    /// Adds the node as a learner, which receives the log without voting. Demotes the node if it is
    /// a voter.
    AddLearner(NodeId),
    /// Makes the node a voter. Rejected until the node has caught up.
    Promote(NodeId),
    /// Removes the node from the log.
    Remove(NodeId),
}

/// The reason that a node, or half of the voters, may continue without the consent of the other
/// voters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Licence {
    /// Fencing is disabled (`stonith-enabled=false`), so the peer may still be running. The cluster
    /// status shows UNSAFE.
    Unlicensed,
    /// The peer is confirmed fenced, and fencing was requested only after `Event::Condemned` made
    /// this node ignore the peer's messages.
    Fenced,
    /// An operator, or `wait_for_all=0`, has given up the missing nodes and the changes that only
    /// they have. Any complete copy of the log can be promoted, and then outranks the others.
    Promoted { at: model::WallTime },
    /// All other voters have returned without their copy of the log, so this node has the only one.
    /// The state machine detects this case by itself.
    Wiped,
}

/// Absent voters that the leader removes, so that a small quorum still has a majority of the voters.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Dispensable {
    pub nodes: BTreeSet<NodeId>,
    /// The leader keeps at least this many voters, and never fewer than two.
    pub keep: usize,
}

/// An input to the replicated log.
#[derive(Clone, Debug)]
pub enum Event {
    /// A message was received from a peer.
    Step { from: NodeId, bytes: Vec<u8> },
    /// Time has passed. Sending this event every 10 to 20 ms is recommended, but any interval
    /// works.
    Tick,
    /// Append an entry to the log. The response is `Commit` with this ID, or `Rejected`.
    Propose { id: RequestId, data: Vec<u8> },
    /// The token timeout has changed to this many milliseconds.
    Token(u64),
    /// The membership view has changed.
    View(View),
    /// The nodelist in corosync.conf has changed.
    ///
    /// The leader adds each listed node that is present as a learner, and promotes it once it has
    /// caught up. If there are more than two voters, the leader also removes voters that are
    /// neither present nor listed.
    DesiredNodes(BTreeSet<NodeId>),
    /// The voters that may lose their vote while they are absent have changed.
    Dispensable(Dispensable),
    /// Change the voters or learners. The response is `Done` or `Rejected`.
    Change { id: RequestId, changes: Vec<VoterChange> },
    /// Transfer leadership to a voter. The response is `Done` once this node is no longer the
    /// leader.
    TransferLeadership { id: RequestId, to: NodeId },
    /// A node is leaving cleanly, and the log already records that its resources are stopped. Send
    /// this event to the leader.
    ///
    /// If there are only two voters, the remaining one becomes the only voter. With more voters,
    /// the leaving node's vote is removed if the rest would otherwise lack a majority.
    ///
    /// The response `Done` means that the node may go. If the leader itself is leaving and another
    /// voter is present, it transfers leadership and responds with `Rejected(NotLeader)`. Repeat
    /// the request on the new leader.
    Leave { id: RequestId, node: NodeId },
    /// Continue without the absent voters, which must be exactly half of the voters. With
    /// `Licence::Promoted`, make this node the only voter, of a new log if no member has one. The
    /// response is `Done` or `Rejected`.
    GoAlone { id: RequestId, licence: Licence },
    /// Fencing of `node` has been requested. Its messages are ignored until this event is sent with
    /// `condemned: false`.
    Condemned { node: NodeId, condemned: bool },
    /// An unfencing of this node has begun (`true`) or ended. It may undo a fencing that this node
    /// knows nothing about, so only a later handshake shows that a peer has not continued alone.
    Unfencing(bool),
    /// While this is `true`, this node does not lead. It still votes for others.
    Abstain(bool),
    /// The absent node `by` has a log whose last promotion began the generation `promotion`. If that
    /// is later than the last local one, this log was given up and elects no leader.
    PromotedElsewhere { by: NodeId, promotion: u64 },
    /// The CIB version has changed. If two nodes' logs have diverged, the version decides which log
    /// is kept.
    Version { admin_epoch: u64, epoch: u64 },
    /// The response to `Effect::NeedSnapshot`, which need not be immediate. `data` is the caller's
    /// state at the time of that effect. Entries up to `index` may then be discarded.
    Snapshot { index: u64, data: Vec<u8> },
    /// Confirm with a quorum that this node is still the leader. The response is `Done` or
    /// `Rejected`.
    Confirm { id: RequestId },
    /// The batch `seq` and all earlier batches are on disk. `took_ms` is the duration of this
    /// write.
    PersistDone { seq: u64, took_ms: u64 },
    /// The batch `seq` could not be written, so this node stops participating in the log.
    PersistFailed { seq: u64, error: String },
    /// A message could not be delivered.
    Unreachable { node: NodeId },
    /// Messages to a node can be delivered from now on.
    Reachable { node: NodeId },
    /// The delivery result of an `Effect::Send` that had `snapshot` set.
    SnapshotSent { to: NodeId, delivered: bool },
}

/// An action that the caller must perform. Effects must be executed in order.
#[derive(Clone, Debug, PartialEq)]
pub enum Effect {
    /// Write the records as one batch (`log_store::LogStore::append`), then send `PersistDone`.
    ///
    /// Several batches may be pending, and they must be written in order. If `sync` is `false`, no
    /// `fdatasync` is needed.
    Persist { seq: u64, records: Vec<Record>, sync: bool },
    /// Send a message to a peer now, without waiting for the disk. The message may be as large as a
    /// CIB.
    ///
    /// If `snapshot` is set, report the result with `SnapshotSent`. Otherwise, report a failure
    /// with `Unreachable`.
    Send { to: NodeId, bytes: Vec<u8>, snapshot: bool },
    /// Apply a committed entry. Entries are delivered in order, once per run of the daemon.
    ///
    /// `index` skips the log's internal entries. `proposal` is set if the local caller proposed the
    /// entry.
    Commit {
        index: u64,
        term: Term,
        generation: Generation,
        data: Vec<u8>,
        proposal: Option<RequestId>,
    },
    /// Replace the caller's state with `data`. Empty `data` is the state of a new cluster.
    Restore { index: u64, data: Vec<u8> },
    /// The leadership has changed.
    Leadership(Leadership),
    /// A request other than `Propose` has succeeded.
    Done { id: RequestId },
    /// A request was rejected, or its outcome is unknown.
    Rejected { id: RequestId, reason: Rejection },
    /// Send `Event::Snapshot` with this index and the state after all `Commit` effects so far.
    NeedSnapshot { index: u64 },
    /// The log was created, with all nodes of corosync.conf as voters. Remove the one-time marker
    /// that `pcs cluster setup` left.
    Born,
    /// This node must discard its log in favor of the log of `winner`. Archive the CIB for the
    /// operator, stop local resources and reset to an empty state.
    ///
    /// A `Restore` follows once a leader admits this node, or `UndoReset` if none does.
    ///
    /// `unapplied` has the data of the entries that are not known to be committed. They belong into
    /// the archive, because a power loss can make a node forget a commit.
    ArchiveAndReset { winner: NodeId, reason: ResetReason, unapplied: Vec<Vec<u8>> },
    /// Return to the state from before the last `ArchiveAndReset`.
    UndoReset,
    /// This node, or its half of the voters, has continued without the others.
    WentAlone { generation: Generation, licence: Licence },
    /// This node has stopped participating in the log until the node daemon restarts. Resources
    /// keep running.
    Stopped { reason: String },
    /// Log a warning for the operator.
    Warn(LogWarning),
}

/// The leadership state as seen by this node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Leadership {
    /// The current leader, if one is known.
    pub leader: Option<NodeId>,
    /// The raft term.
    pub term: Term,
    /// The log's generation number, which increases whenever the voters are changed by force.
    pub generation: Generation,
    /// `true` if this node is the leader.
    pub is_leader: bool,
    /// `true` if this node may act as DC.
    ///
    /// It must be the leader in a quorate membership and have applied an entry of its own term.
    /// After a pause, a quorum must also have confirmed its leadership.
    pub acting: bool,
}

/// The reason that a request was rejected.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Rejection {
    /// This node is not the leader. `leader` is the current leader, if known. The request had no
    /// effect.
    NotLeader { leader: Option<NodeId> },
    /// Leadership was lost while the request was pending. The request may still take effect.
    Unknown,
    /// Too many requests are pending. The request had no effect.
    Busy,
    /// The entry is larger than `ENTRY_BYTES_MAX`. The request had no effect.
    TooLarge,
    /// The request is not possible now, for the given reason. It had no effect.
    Refused(String),
    /// Another voter objects to this node continuing alone (`pcs quorum recover`). The request had
    /// no effect.
    Objection { node: NodeId, objection: Objection },
}

/// The reason that another voter blocks `pcs quorum recover` on this node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Objection {
    /// The voter has a newer log than this node.
    Newer,
    /// The voter is running `pcs quorum recover` itself, and its attempt takes precedence.
    Rival,
    /// The voter did not respond.
    Silent,
}

/// The reason that a node must discard its log and CIB.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ResetReason {
    /// The cluster changed its voters by force and continued without this node. Only unacknowledged
    /// changes are lost.
    Stale,
    /// This node and a peer each continued without the other, and the peer's log wins. Changes
    /// acknowledged on this node remain only in the archive.
    ///
    /// The winner has the higher `admin_epoch`, then the higher `epoch`, then more entries since
    /// the logs diverged, then the lower node ID.
    Diverged,
    /// Another copy of the log was promoted. `has_changes` is `true` if that copy lacks changes of
    /// the configuration that this one has.
    GivenUp { has_changes: bool },
    /// This node's disk is older than what the node has acknowledged, as after a restore.
    RolledBack,
    /// The creation of the log did not complete on all nodes. The discarded log holds no data.
    CreationIncomplete,
}

impl ResetReason {
    /// Returns the word in the names of the archived files.
    pub fn archive_name(self) -> &'static str {
        match self {
            Self::Stale | Self::RolledBack | Self::GivenUp { has_changes: false } => "stale",
            Self::Diverged | Self::GivenUp { has_changes: true } => "diverged",
            Self::CreationIncomplete => "stillborn",
        }
    }
}

/// The member whose copy of the log can be promoted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NewestCopy {
    Here,
    On(NodeId),
    /// This member has not described its copy.
    Unknown(NodeId),
    Nowhere,
}
