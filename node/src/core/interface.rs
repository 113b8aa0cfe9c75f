//! What the node daemon's core is told and what it answers.

use std::collections::BTreeMap;
use std::sync::Arc;

use cib::Element;
use cib::versions::Version;
use crmd::core::interface::Severity;
use crmd::core::journal::JournalEntry;
use membership::raft::record::Record;
use model::{
    BootId, ExecutorCommand, ExecutorReport, Incarnation, NodeId, NodeName, View, WallTime,
};
use status::events::Event;
use stonithd::core::AgentCall;
use stonithd::core::device::AgentTraits;

use super::alerts::AlertCall;
use super::message::{Outcome, PeerMessage, ToolId, ToolRequest};
use super::names::Nodelist;
use super::work::{Job, JobDone};

/// The position of a node's configuration in the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LogProgress {
    /// The last entry that is known to be committed, or 0 if queries on this node need not wait.
    pub committed: u64,
    /// The last entry that the configuration includes, or `None` while a job works on it.
    pub applied: Option<u64>,
}

/// What the document that tools see is made of. Two are equal while nothing was exchanged: the
/// trees are compared by identity, which costs nothing.
#[derive(Clone, Debug)]
pub struct DocumentParts {
    /// What the log has, and what was decided beside it.
    pub committed: Arc<Element>,
    /// The status section.
    pub status: Arc<Element>,
    /// Who decides, if this node knows.
    pub dc: Option<NodeId>,
    /// Whether this node's view has quorum.
    pub quorate: bool,
}

impl PartialEq for DocumentParts {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.committed, &other.committed)
            && Arc::ptr_eq(&self.status, &other.status)
            && (self.dc, self.quorate) == (other.dc, other.quorate)
    }
}

impl DocumentParts {
    /// Puts the parts together.
    pub fn to_document(&self) -> Element {
        let mut document = (*self.committed).clone();
        document.set("have-quorum", if self.quorate { "1" } else { "0" });
        if let Some(dc) = self.dc {
            document.set("dc-uuid", dc.to_string());
        }
        document.push(Arc::clone(&self.status));
        document
    }
}

/// What a node daemon is started with.
#[derive(Clone, Debug)]
pub struct Settings {
    /// This node.
    pub me: NodeId,
    /// Its boot.
    pub boot: BootId,
    /// This incarnation of the node daemon.
    pub incarnation: Incarnation,
    /// All nodes of corosync.conf, with the names that hold.
    pub nodelist: BTreeMap<NodeId, NodeName>,
    /// Those that it gives no name, with what they call themselves where that is known.
    pub unnamed: BTreeMap<NodeId, Option<NodeName>>,
    /// The cluster's name.
    pub cluster_name: String,
    /// Names this incarnation in transition keys: random, in the form of a UUID.
    pub uuid: String,
    /// The program's version, for `dc-version`.
    pub version: String,
    /// A random number, another one in each incarnation.
    pub salt: u64,
    /// Milliseconds of silence after which a peer counts as lost.
    pub token_ms: u64,
    /// Whether `pcs cluster setup` left its one-time mark.
    pub marked: bool,
    /// What a cluster that is born now begins with (`pcs config restore`); nothing for a new one.
    pub seed: Option<Arc<Element>>,
    /// The version of the configuration that this host has from before there was a log.
    pub found: Option<Version>,
    /// What was decided without quorum, as [`Output::KeepDecisions`] had it kept.
    pub decisions: String,
    /// The last [`Output::KeepAttributes`] of an earlier incarnation, or nothing.
    pub attributes: String,
    /// Whether an unlicensed survivor of a pair may go on alone under stonith-enabled=false.
    /// Always true but in simulations.
    pub may_go_alone: bool,
    /// Work on more bytes of the document than this is handed out. Always
    /// [`AT_ONCE_BYTES`](super::work::AT_ONCE_BYTES) but in simulations.
    pub at_once_bytes: usize,
}

/// What happened.
#[allow(clippy::large_enum_variant, reason = "passed by value once, never kept")]
#[derive(Debug)]
pub enum Input {
    /// Another view was installed.
    View(View),
    /// This node was paused or given up by its peers, and must not judge them for `ms` milliseconds.
    Listen { ms: u64 },
    /// The token has changed to this many milliseconds.
    Token(u64),
    /// corosync.conf names these nodes now.
    Nodelist(Nodelist),
    /// corosync.conf was read again here, and is to be on all members.
    ReloadEverywhere,
    /// Something an operator should know happened on this host.
    Happened(String),
    /// A peer said something.
    Peer { from: NodeId, message: PeerMessage },
    /// Our link to a peer is up (again); what was sent to it before may be lost.
    PeerUp(NodeId),
    /// Our link to a peer broke.
    PeerDown(NodeId),
    /// The executor of this node is there (again).
    ExecutorUp,
    /// The executor of this node reported something.
    Executor(ExecutorReport),
    /// The executor responded to [`Output::PingExecutor`].
    ExecutorResponded,
    /// The result of [`Output::TestOwnPort`].
    OwnPortTested { is_open: bool },
    /// A tool on this host wants something.
    Tool { id: ToolId, request: ToolRequest },
    /// A tool is gone; nobody waits for the outcome.
    ToolGone(ToolId),
    /// A message with a snapshot was handed to the link, or not.
    SnapshotSent { to: NodeId, delivered: bool },
    /// A batch is on disk.
    Persisted { seq: u64, took_ms: u64 },
    /// A batch could not be written.
    PersistFailed { seq: u64, error: String },
    /// A job is done.
    Worked(Box<JobDone>),
    /// The scheduler answered.
    Planned { plan: u64, graph: Arc<Element>, severity: Severity },
    /// It did not, or its plan is not to be executed.
    PlanFailed { plan: u64, reason: String },
    /// What a fence agent says of itself, or why it says nothing.
    FenceAgentDescribed { agent: String, traits: Result<AgentTraits, String> },
    /// An earlier incarnation of this daemon started a fence agent; `FenceAgentEnded` follows.
    FenceAgentInherited { run: u64, origin: stonithd::core::CallOrigin, timeout_ms: u64 },
    /// A fence agent has ended: what it printed, or why it failed.
    FenceAgentEnded { run: u64, result: Result<String, String> },
    /// If this node is lost, its watchdog (timeout `watchdog_ms`) has reset it after `ends_after_ms`.
    Guarded { watchdog_ms: u64, ends_after_ms: u64 },
    /// Time passed.
    Tick,
}

/// What must now be done, in this order.
#[allow(clippy::large_enum_variant, reason = "handed out and consumed at once")]
#[derive(Debug)]
pub enum Output {
    /// Send to a peer, or drop it when there is no link.
    Send { to: NodeId, message: PeerMessage, snapshot: bool },
    /// Write a batch; answered by `Persisted` or `PersistFailed`.
    Persist { seq: u64, records: Vec<Record>, sync: bool },
    /// Run a job while the loop goes on; answered by `Worked`.
    Work(Box<Job>),
    /// Write the document where people and backups look for it.
    SaveDocument(Arc<Element>),
    /// Keep a copy of the document where the operator finds it: what this node had is void.
    Archive { document: Arc<Element>, why: String },
    /// Keep this document: the other node of the pair may change it, too, from now on.
    KeepBeforeSplit(Arc<Element>),
    /// Keep this for the next incarnation, in place of what was kept before; nothing where it is empty.
    KeepDecisions(String),
    /// Keep this node's transient attributes for the next incarnation, unless this one leaves.
    KeepAttributes(String),
    /// The log was born: the mark of `pcs cluster setup` has served.
    Born,
    /// Tell this node's executor.
    Executor(ExecutorCommand),
    /// Check that the executor's loop runs; answered by `ExecutorResponded`, or not at all.
    PingExecutor,
    /// Kill the executor, so that its supervisor starts another one.
    RestartExecutor,
    /// Connect to the TCP port on which this node listens for peers; answered by `OwnPortTested`.
    TestOwnPort,
    /// Stop the heartbeats as if this daemon were stuck (`true`), or resume them.
    SuspendHeartbeats(bool),
    /// A tool's outcome.
    Reply { id: ToolId, outcome: Outcome },
    /// Ask the scheduler.
    Plan { plan: u64, document: Arc<Element>, now: WallTime },
    /// Ask a fence agent for its metadata; answered by `FenceAgentDescribed`.
    DescribeFenceAgent { agent: String },
    /// Run a fence agent; answered by `FenceAgentEnded`.
    RunFenceAgent { run: u64, call: AgentCall },
    /// End a fence agent that runs.
    StopFenceAgent { run: u64 },
    /// Keep an input of the scheduler.
    SaveInput { plan: u64, severity: Severity, document: Arc<Element>, now: WallTime },
    /// This node noted that something happened: log it.
    Journal(JournalEntry),
    /// An event that is new here, of this node or another one: keep it.
    Event(Event),
    /// Have alert agents called.
    Alert(Vec<AlertCall>),
    /// Something happened that an operator should read; the journal has it, too.
    Warn(String),
    /// This generation has one voter, this node: wait_for_all is satisfied, also after a reboot.
    SoleVoter,
    /// This node holds the tie breaker of its pair from now on, or no longer.
    HoldsTieBreaker(bool),
    /// The votes that are expected from now on.
    ExpectVotes(u32),
    /// Tell the neighbours of those of these IP addresses that this host has.
    Announce(Vec<String>),
    /// Read corosync.conf again.
    Reload,
    /// Whether a side without quorum keeps its resources while the others may start them, too.
    ServesWithoutQuorum(bool),
    /// This node may go now. Unless it does so `in_order`, it may still run resources: the others take it
    /// for lost, and count on the watchdog of this host.
    Leave { in_order: bool },
}
