//! The inputs, outputs and settings of the node daemon's state machine.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cib::Element;
use cib::versions::Version;
use crmd::core::interface::Severity;
use membership::raft::record::Record;
use model::journal::{JournalEntry, JournalEvent};
use model::{
    BootId, ExecutorCommand, ExecutorReport, Incarnation, NodeId, NodeName, View, WallTime,
};
use status::events::Event;
use stonithd::core::AgentCall;
use stonithd::core::device::AgentTraits;

use super::alerts::AlertCall;
use super::host_facts::{HostFacts, Incident};
use super::message::{DlmInput, Outcome, PeerMessage, ToolId, ToolRequest};
use super::names::Nodelist;
use super::remote_io::{RemoteInput, RemoteOutput};
use super::tickets::TicketFile;
use super::work::{Job, JobDone};

/// The position of a node's configuration in the replicated log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LogProgress {
    /// The index of the last entry that is known to be committed, or 0 if queries on this node need
    /// not wait for the log.
    pub committed: u64,
    /// The last entry applied to the configuration, or `None` while a background job is applying
    /// entries.
    pub applied: Option<u64>,
}

/// The components of the CIB that tools see. Equality compares the XML trees by pointer, so it is a
/// cheap test for changes.
#[derive(Clone, Debug)]
pub struct DocumentParts {
    /// The committed configuration, overlaid with the configuration changes made without quorum.
    pub committed: Arc<Element>,
    pub status: Arc<Element>,
    /// The `<tickets>` element of the status section, if any ticket has a state.
    pub tickets: Option<Arc<Element>>,
    /// The current DC, or the node that stands in for it in a partition without one, if known.
    pub dc: Option<NodeId>,
    /// `true` if this node's partition has quorum.
    pub quorate: bool,
}

impl PartialEq for DocumentParts {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.committed, &other.committed)
            && Arc::ptr_eq(&self.status, &other.status)
            && self.tickets.as_ref().map(Arc::as_ptr) == other.tickets.as_ref().map(Arc::as_ptr)
            && (self.dc, self.quorate) == (other.dc, other.quorate)
    }
}

impl DocumentParts {
    /// Assembles the complete CIB.
    pub fn to_document(&self) -> Element {
        let mut document = (*self.committed).clone();
        document.set("have-quorum", if self.quorate { "1" } else { "0" });
        if let Some(dc) = self.dc {
            document.set("dc-uuid", dc.to_string());
        }
        document.push(Arc::clone(&self.status));
        if let Some(tickets) = &self.tickets {
            document.child_or_insert("status").push(Arc::clone(tickets));
        }
        document
    }
}

/// The startup settings of a node daemon.
#[derive(Clone, Debug)]
pub struct Settings {
    /// The ID of this node.
    pub me: NodeId,
    /// The boot ID of this host.
    pub boot: BootId,
    /// Identifies this run of the node daemon.
    pub incarnation: Incarnation,
    /// All nodes in corosync.conf, with the names that the cluster uses for them.
    pub nodelist: BTreeMap<NodeId, NodeName>,
    /// The nodes without a name in corosync.conf, with their self-reported names if known.
    pub unnamed: BTreeMap<NodeId, Option<NodeName>>,
    /// The nodes that corosync.conf makes arbitrators.
    pub arbitrators: BTreeSet<NodeId>,
    pub cluster_name: String,
    /// A random UUID that identifies this run of the daemon in transition keys.
    pub uuid: String,
    /// The program's version, for `dc-version`.
    pub version: String,
    /// A random number that differs in each run of the daemon.
    pub salt: u64,
    /// The token timeout: a peer that is silent for this long is declared lost.
    pub token_ms: u64,
    /// `true` if the marker file from `pcs cluster setup` exists, which allows creating a new
    /// replicated log.
    pub has_setup_marker: bool,
    /// The initial configuration from `pcs config restore`, or `None` to start with an empty one.
    pub seed: Option<Arc<Element>>,
    /// The version of the `cib.xml` that this host had before the replicated log was created.
    pub existing_cib_version: Option<Version>,
    /// The configuration changes made without quorum, as saved by [`Output::KeepDecisions`].
    pub decisions: String,
    /// The transient node attributes that an earlier run of the daemon saved with
    /// [`Output::KeepAttributes`], or an empty string.
    pub attributes: String,
    /// The text of the last [`Output::KeepMet`] on this host, or an empty string.
    pub met: String,
    /// `true` if the survivor of a two-node cluster may continue alone with
    /// `stonith-enabled=false`. Only simulations set this to `false`.
    pub may_go_alone: bool,
    /// The CIB size above which work runs as a background job. Only simulations use a value other
    /// than [`AT_ONCE_BYTES`](super::work::AT_ONCE_BYTES).
    pub at_once_bytes: usize,
}

/// An input event for the node daemon's state machine.
#[allow(clippy::large_enum_variant, reason = "passed by value once, never kept")]
#[derive(Debug)]
pub enum Input {
    /// A new membership view was installed.
    View(View),
    /// The fewest nodes that can have quorum, or `None` if only a majority can.
    SmallestQuorum(Option<usize>),
    /// Whether `wait_for_all=0` lets a node of a pair start without its peer.
    StartsAlone(bool),
    /// The rule for an even split has changed.
    EvenSplit(membership::core::quorum::EvenSplit),
    /// The cluster does not run on an absent node, and its copy of the log was not promoted.
    NeverContinued {
        node: NodeId,
        /// The resources that its daemons have left running.
        left_running: Vec<model::ResourceId>,
    },
    /// The pcsd of an absent node reports a later promotion of its log, which began this generation.
    PromotedElsewhere { by: NodeId, promotion: u64 },
    /// The pcsd of an absent node reports that its partition has quorum and a DC. The report expires
    /// unless it is repeated.
    InService(NodeId),
    /// The pcsd of an absent node reports that the cluster runs there, but is not in service and has
    /// no later promotion.
    NotServing(NodeId),
    /// This node was paused, or its peers dropped it from the membership. For `ms` milliseconds, it
    /// must neither fence them nor continue without them.
    Listen { ms: u64 },
    /// A node that is still heard has left the view. Fencing waits at least `ms` milliseconds.
    HoldFencing { ms: u64 },
    /// A peer's heartbeats announce that its daemon exits. The view without it follows.
    PeerLeft(NodeId),
    /// The token timeout has changed to this many milliseconds.
    Token(u64),
    /// The longest token timeout of any member has changed to this many milliseconds.
    LongestToken(u64),
    /// See [`membership::core::Effect::AwaitToken`].
    AwaitToken { ms: u64 },
    /// The node list in corosync.conf has changed.
    Nodelist(Nodelist),
    /// This node has reloaded corosync.conf, and all other members must reload it too.
    ReloadEverywhere,
    /// An event on this host that an administrator should know about.
    Incident(Incident),
    /// The current conditions of this host. Each report replaces the problems that were derived
    /// from the previous one.
    HostFacts(Box<HostFacts>),
    /// An alert agent has failed, or has succeeded after a failure. `id` and `path` are those of
    /// its [`AlertCall`].
    AlertEnded { id: String, path: String, result: Result<(), String> },
    /// An event that the I/O layer has observed, for the journal.
    Observed(JournalEvent),
    /// A message from a peer.
    Peer { from: NodeId, message: PeerMessage },
    /// The connection to a peer is established or restored. Earlier messages to the peer may have
    /// been lost.
    PeerUp(NodeId),
    /// The connection to a peer broke.
    PeerDown(NodeId),
    /// The local executor has connected or reconnected.
    ExecutorUp,
    /// The connection to the local executor broke.
    ExecutorDown,
    /// A report from the local executor.
    Executor(ExecutorReport),
    /// The executor responded to [`Output::PingExecutor`].
    ExecutorResponded,
    /// The result of [`Output::TestOwnPort`].
    OwnPortTested { is_open: bool },
    /// A request from a local tool.
    Tool { id: ToolId, request: ToolRequest },
    /// A tool has disconnected and no longer needs a response.
    ToolGone(ToolId),
    /// The result of sending a raft snapshot to a peer.
    SnapshotSent { to: NodeId, delivered: bool },
    /// A batch of raft records has been written to disk.
    Persisted { seq: u64, took_ms: u64 },
    /// A batch of raft records could not be written.
    PersistFailed { seq: u64, error: String },
    /// A background job has finished.
    JobFinished(Box<JobDone>),
    /// The scheduler has produced a transition graph.
    Planned { plan: u64, graph: Arc<Element>, severity: Severity },
    /// The scheduler's reason for each fencing, by node name. Sent before the `Planned` input that
    /// contains these fencings.
    FenceReasons(BTreeMap<String, String>),
    /// The scheduler failed, or its transition graph must not be executed.
    PlanFailed { plan: u64, reason: String },
    /// The metadata of a fence agent, or the error from reading it.
    FenceAgentDescribed { agent: String, traits: Result<AgentTraits, String> },
    /// An earlier run of this daemon started a fence agent. `FenceAgentEnded` will report its
    /// result.
    FenceAgentInherited { run: u64, origin: stonithd::core::CallOrigin, timeout_ms: u64 },
    /// A fence agent has exited. `result` is its output or the reason for its failure.
    FenceAgentEnded { run: u64, result: Result<String, String> },
    /// A watchdog with timeout `watchdog_ms` is armed. If this node loses the cluster, it is reset
    /// within `ends_after_ms`.
    Guarded { watchdog_ms: u64, ends_after_ms: u64 },
    /// sbd runs on this host, and will report its watchdog now that this node has quorum.
    WatchdogExpected,
    /// An event on the connection to the local `dlm_controld`.
    Dlm(DlmInput),
    /// An event on a connection to a remote node, or a request of its agent.
    Remote(RemoteInput),
    /// A periodic timer tick.
    Tick,
}

/// An action for the I/O layer. Outputs must be executed in order.
#[allow(clippy::large_enum_variant, reason = "handed out and consumed at once")]
#[derive(Debug)]
pub enum Output {
    /// Send a message to a peer, or drop it if there is no connection.
    Send { to: NodeId, message: PeerMessage, snapshot: bool },
    /// Write a batch of raft records, then report `Persisted` or `PersistFailed`.
    Persist { seq: u64, records: Vec<Record>, sync: bool },
    /// Run a job in the background, then report `JobFinished`.
    Work(Box<Job>),
    /// Write the CIB to `cib.xml` for administrators and backups.
    SaveDocument(Arc<Element>),
    /// Note a commit beside the checkpoints, for `pcs config undo`.
    SaveChangeRecord(Box<status::change_records::ChangeRecord>),
    /// Save a copy of this node's superseded CIB for the operator.
    Archive { document: Arc<Element>, why: String },
    /// Save a copy of the CIB at the moment the log continues without some nodes, or delete that
    /// copy because they are back.
    KeepBeforeSplit(Option<Arc<Element>>),
    /// Save the configuration changes made without quorum for the next run of the daemon, replacing
    /// the saved ones. An empty string clears them.
    KeepDecisions(String),
    /// Save this node's transient attributes for the next run of the daemon. An empty string
    /// discards them.
    KeepAttributes(String),
    /// Save the voters that this node has met, for the next run of the daemon in this boot.
    KeepMet(String),
    /// Replace a file with ticket state for the next run of the daemon.
    KeepTickets { file: TicketFile, text: String },
    /// Remove the marker file that `pcs cluster setup` left, because the replicated log has now
    /// been created.
    LogCreated,
    /// Send a command to the local executor.
    Executor(ExecutorCommand),
    /// Ping the executor's event loop, and report `ExecutorResponded` if it responds.
    PingExecutor,
    /// Kill the executor, so that its supervisor starts another one.
    RestartExecutor,
    /// Connect to this node's own peer port, then report `OwnPortTested`.
    TestOwnPort,
    /// Stop the heartbeats as if this daemon were stuck (`true`), or resume them.
    SuspendHeartbeats(bool),
    /// Send a message to the local `dlm_controld`.
    Dlm(dlm::core::link::FromNode),
    /// Act on a connection to a remote node.
    Remote(RemoteOutput),
    /// Send a response to a tool. A success must wait for the decisions and revocations that the
    /// same step has saved before it.
    Reply { id: ToolId, outcome: Outcome },
    /// Run the scheduler.
    Plan { plan: u64, document: Arc<Element>, now: WallTime },
    /// Read a fence agent's metadata, then report `FenceAgentDescribed`.
    DescribeFenceAgent { agent: String },
    /// Run a fence agent, then report `FenceAgentEnded`.
    RunFenceAgent { run: u64, call: AgentCall },
    /// Terminate a running fence agent.
    StopFenceAgent { run: u64 },
    /// Save a scheduler input to disk.
    SaveInput { plan: u64, severity: Severity, document: Arc<Element>, now: WallTime },
    /// Log a journal entry that this node created.
    Journal(JournalEntry),
    /// Store a new journal event from any node.
    Event(Event),
    /// Call alert agents.
    Alert(Vec<AlertCall>),
    /// Log a warning for the operator. The warning is also recorded in the journal.
    Warn(String),
    /// Record that this node is the only voter, so that `wait_for_all` stays satisfied even after a
    /// reboot.
    SoleVoter,
    /// Tell membership how this node stands in the replicated log.
    LogChanged(Box<membership::core::log_claim::LogClaim>),
    /// Set the number of expected votes.
    ExpectVotes(u32),
    /// Announce these IP addresses to the network. Skip any address that this host does not have.
    Announce(Vec<String>),
    /// Read corosync.conf again.
    Reload,
    /// Set whether a partition without quorum keeps running resources that the other nodes may also
    /// start.
    ServesWithoutQuorum(bool),
    /// Leave the cluster now. If `in_order` is `false`, resources may still be running, so the
    /// other nodes treat this node as lost and rely on its watchdog.
    Leave { in_order: bool },
}
