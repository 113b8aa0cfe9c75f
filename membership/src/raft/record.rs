//! The records that the replicated log stores on disk.
//!
//! One `Persist` effect becomes one frame of the log file, so its records take effect atomically.
//! Records are encoded as protobuf so that later versions can add fields.

use std::collections::BTreeMap;

use prost::Message;

/// One change to the on-disk state of the replicated log.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct Record {
    #[prost(oneof = "Kind", tags = "1, 2, 3, 4")]
    pub kind: Option<Kind>,
}

impl Record {
    /// Creates a record that archives the current log.
    pub fn archive(name: impl Into<String>) -> Self {
        Self { kind: Some(Kind::Archive(Archive { name: name.into() })) }
    }

    /// Creates a record that replaces the whole state.
    pub fn base(base: Base) -> Self {
        Self { kind: Some(Kind::Base(Box::new(base))) }
    }

    /// Creates a record that sets the term, vote and commit index.
    pub fn hard(hard: Hard) -> Self {
        Self { kind: Some(Kind::Hard(hard)) }
    }

    /// Creates a record that appends entries.
    pub fn append(entries: Vec<LogEntry>) -> Self {
        Self { kind: Some(Kind::Append(Append { entries })) }
    }

    /// Returns the hard state that this record sets, if any.
    pub(super) fn hard_mut(&mut self) -> Option<&mut Hard> {
        match self.kind.as_mut()? {
            Kind::Hard(hard) => Some(hard),
            Kind::Base(base) => base.hard.as_mut(),
            Kind::Archive(_) | Kind::Append(_) => None,
        }
    }
}

#[derive(Clone, PartialEq, Eq, prost::Oneof)]
pub enum Kind {
    /// Archives the current log for the operator before later records replace it.
    #[prost(message, tag = "1")]
    Archive(Archive),
    /// Replaces the whole state.
    #[prost(message, tag = "2")]
    Base(Box<Base>),
    /// Sets the term, vote and commit index.
    #[prost(message, tag = "3")]
    Hard(Hard),
    /// Appends entries, replacing any existing entries at or after the first new index.
    #[prost(message, tag = "4")]
    Append(Append),
}

/// A request to archive the current log.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct Archive {
    /// The suffix of the archive's file name, such as `stale-g1` or `diverged-g2`.
    #[prost(string, tag = "1")]
    pub name: String,
}

/// The complete on-disk state of the replicated log on one node.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct Base {
    /// The term, vote and commit index.
    #[prost(message, optional, tag = "1")]
    pub hard: Option<Hard>,
    /// The latest snapshot.
    #[prost(message, optional, tag = "2")]
    pub snapshot: Option<Snapshot>,
    /// The index of the entry that precedes `entries`.
    #[prost(uint64, tag = "3")]
    pub start_index: u64,
    /// The term of the entry that precedes `entries`.
    #[prost(uint64, tag = "4")]
    pub start_term: u64,
    /// The retained entries. Some may be older than the snapshot, so that slow followers can still
    /// catch up from them.
    #[prost(message, repeated, tag = "5")]
    pub entries: Vec<LogEntry>,
    /// The ID of this node's copy of the log, which changes if the disk is wiped.
    #[prost(uint64, tag = "6")]
    pub store: u64,
    /// `true` if this node is joining an existing log but has not received a snapshot yet. It then
    /// never votes, even if it is listed as a voter.
    #[prost(bool, tag = "7")]
    pub blank: bool,
}

impl Base {
    /// Returns `true` if the log contains no application data yet. Changes of the voters do not count.
    pub fn is_unwritten(&self) -> bool {
        self.snapshot.as_ref().is_none_or(|snapshot| snapshot.data.is_empty())
            && self.entries.iter().all(|entry| entry.kind != 0 || entry.data.is_empty())
    }
}

/// Raft's hard state.
#[derive(Clone, Copy, PartialEq, Eq, Message)]
pub struct Hard {
    /// The latest term seen.
    #[prost(uint64, tag = "1")]
    pub term: u64,
    /// The node that this node voted for in `term`, or 0 if it has not voted.
    #[prost(uint64, tag = "2")]
    pub vote: u64,
    /// The highest index known to be committed. It may lag behind the actual commit index.
    #[prost(uint64, tag = "3")]
    pub commit: u64,
    /// The node to whose log this one has given way, or 0. That log did not arrive.
    #[prost(uint32, tag = "4")]
    pub successor: u32,
    /// The generation of the last promotion of that node's log, or 0.
    #[prost(uint64, tag = "5")]
    pub successor_promotion: u64,
}

/// A record that appends entries to the log.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct Append {
    /// The entries, with consecutive indexes.
    #[prost(message, repeated, tag = "1")]
    pub entries: Vec<LogEntry>,
}

/// One entry of the log.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct LogEntry {
    #[prost(uint64, tag = "1")]
    pub index: u64,
    /// The term in which the entry was proposed.
    #[prost(uint64, tag = "2")]
    pub term: u64,
    /// Raft's `EntryType`: 0 for a normal entry, 1 or 2 for a configuration change.
    #[prost(int32, tag = "3")]
    pub kind: i32,
    /// The application's data, or an encoded raft configuration change.
    #[prost(bytes = "vec", tag = "4")]
    pub data: Vec<u8>,
    /// The encoded `Context`.
    #[prost(bytes = "vec", tag = "5")]
    pub context: Vec<u8>,
}

/// The replicated state as of a log index.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct Snapshot {
    /// The index of the last entry that the snapshot covers.
    #[prost(uint64, tag = "1")]
    pub index: u64,
    /// The term of the entry at `index`.
    #[prost(uint64, tag = "2")]
    pub term: u64,
    /// The voters and learners as of `index`.
    #[prost(message, optional, tag = "3")]
    pub voters: Option<Voters>,
    /// The log's internal state.
    #[prost(message, optional, tag = "4")]
    pub own: Option<InternalState>,
    /// The application's serialized state.
    #[prost(bytes = "vec", tag = "5")]
    pub data: Vec<u8>,
}

/// The raft configuration: voters and learners.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct Voters {
    /// The voters. In a joint configuration, these are the incoming voters.
    #[prost(uint64, repeated, tag = "1")]
    pub voters: Vec<u64>,
    /// The nodes that receive the log without voting.
    #[prost(uint64, repeated, tag = "2")]
    pub learners: Vec<u64>,
    /// The outgoing voters of a joint configuration.
    #[prost(uint64, repeated, tag = "3")]
    pub outgoing: Vec<u64>,
    /// The outgoing voters that will become learners.
    #[prost(uint64, repeated, tag = "4")]
    pub learners_next: Vec<u64>,
    /// `true` if raft leaves the joint configuration automatically.
    #[prost(bool, tag = "5")]
    pub auto_leave: bool,
}

/// The replicated state that the log keeps for itself, as opposed to the application's state.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct InternalState {
    /// The log's history: its creation and each forced change of its voters, oldest first. Empty if
    /// this node has never been part of a cluster.
    #[prost(message, repeated, tag = "1")]
    pub lineage: Vec<Ancestor>,
    /// The number of application entries applied since the log was created.
    #[prost(uint64, tag = "2")]
    pub writes: u64,
    /// The generation (`Ancestor::generation`) of the last applied marker entry. In a two-node
    /// cluster, such an entry proves that both voters hold all earlier entries.
    #[prost(uint64, tag = "3")]
    pub marker: u64,
    /// For each node, the ID that its copy of the log had when the node was added.
    #[prost(btree_map = "uint32, uint64", tag = "4")]
    pub stores: BTreeMap<u32, u64>,
    /// The nodes that left cleanly, each with the ID of its daemon run at that time.
    #[prost(btree_map = "uint32, uint64", tag = "5")]
    pub departed: BTreeMap<u32, u64>,
}

/// The start of one generation of the log. A generation begins when the log is created or its
/// voters are changed by force.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Message)]
pub struct Ancestor {
    /// The generation number, which increases with each forced change of the voters.
    #[prost(uint64, tag = "1")]
    pub generation: u64,
    /// The node that forced this change of voters, or 0 for the creation of the log, which all
    /// nodes perform together.
    #[prost(uint32, tag = "2")]
    pub by: u32,
    /// A value that distinguishes two forced changes of voters that got the same generation number.
    /// A promotion stores the `epoch` of the configuration here.
    #[prost(uint64, tag = "3")]
    pub salt: u64,
    /// The value of `InternalState::writes` when the log was created or this change of voters was
    /// forced.
    #[prost(uint64, tag = "4")]
    pub writes: u64,
    /// `true` if half of the voters continued without fencing the others.
    #[prost(bool, tag = "5")]
    pub unlicensed: bool,
    /// The daemon run ID of each node that took part in creating the log, unless it was created from
    /// the marker of `pcs cluster setup`. If several voters continued as a half, they are listed
    /// with the value 0. The members that consent to a promotion are listed with the term of the last
    /// entry before it, or with 0 if that is unknown.
    #[prost(btree_map = "uint32, uint64", tag = "6")]
    pub witnesses: BTreeMap<u32, u64>,
}

/// The metadata attached to a log entry.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct Context {
    /// The node that proposed the entry.
    #[prost(uint32, tag = "1")]
    pub node: u32,
    /// The ID of the proposing node's daemon run.
    #[prost(uint64, tag = "2")]
    pub incarnation: u64,
    /// The proposer's request ID.
    #[prost(uint64, tag = "3")]
    pub request: u64,
    /// Set if this entry forces a change of the voters, and so starts a new generation of the log.
    #[prost(message, optional, tag = "4")]
    pub ancestor: Option<Ancestor>,
    /// Nonzero if this entry is a marker, which proves once committed that both voters hold all
    /// earlier entries. The value is the log's generation number.
    #[prost(uint64, tag = "5")]
    pub marker: u64,
    /// The nodes that this entry adds, each with the ID of its copy of the log.
    #[prost(btree_map = "uint32, uint64", tag = "6")]
    pub stores: BTreeMap<u32, u64>,
    /// The nodes that leave cleanly with this entry, each with the ID of its daemon run.
    #[prost(btree_map = "uint32, uint64", tag = "7")]
    pub departed: BTreeMap<u32, u64>,
}
