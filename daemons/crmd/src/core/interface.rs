//! The events and effects of the controller.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use cib::Element;
pub use model::Now;
use model::journal::JournalEntry;
use model::{
    BootId, ExecutorCommand, ExecutorReport, Generation, Monotonic, NodeId, NodeName,
    OperationName, ResourceId, Term, View, WallTime,
};

use super::attributes::{Changed, SetAttribute};
use super::entry::{NodeRecord, Watchdog};
use super::link::Links;
use super::status::StatusUpdate;

/// The retry interval for requests to the replicated log, the DC or the configuration, in
/// milliseconds.
pub(super) const RETRY_MS: u64 = 2_000;

/// The IDs and names of a controller, which do not change while it runs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Identity {
    /// The local node's ID.
    pub me: NodeId,
    /// A random UUID that identifies this controller instance in transition keys.
    pub uuid: String,
    /// The value for the `dc-version` property.
    pub version: String,
    /// The value for the `cluster-name` property.
    pub cluster_name: String,
}

/// The current role of a controller.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Duty {
    /// An ordinary member, which makes no decisions.
    #[default]
    Member,
    /// The stand-in for the DC among nodes that cannot write to the replicated log. This happens in
    /// a partition without quorum, and on the survivor of a two-node cluster until its peer is
    /// fenced.
    ///
    /// A coordinator normally only stops, demotes, notifies, monitors and fences.
    Coordinator,
    /// The designated controller, which makes the decisions for the cluster.
    Dc,
}

/// The state of a fencing that has not succeeded yet.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FencingProgress {
    /// `true` if this operation unfences the node instead of fencing it.
    pub is_unfencing: bool,
    /// The duration of the current attempt in milliseconds, or `None` between attempts.
    pub running_ms: Option<u64>,
    /// The reason why the last attempt failed.
    pub failure: Option<String>,
    /// The time until the next attempt in milliseconds, if one is scheduled.
    pub retry_in_ms: Option<u64>,
    /// The reason why all starts wait for the fencing of a remote node, if they do.
    #[serde(default)]
    pub delays_all: Option<UnknownContents>,
}

/// The reason why the cluster must assume that any resource is affected by a remote node's fencing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum UnknownContents {
    /// The log has no valid list of the resources that may be active on the node.
    NoList,
    /// A resource on that list was deleted, and any other one may have replaced it.
    DeletedResource,
}

/// The reason why a cluster member counts as unresponsive although it still sends heartbeats.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Fault {
    /// The member's executor does not respond, even after a restart.
    Executor,
    /// Messages cannot be exchanged with the member.
    Connection,
}

/// An input to the controller.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    /// The node list was read from `corosync.conf`, at startup or on a reload.
    Nodelist(BTreeMap<NodeId, NodeName>),
    /// The nodes that `corosync.conf` makes arbitrators. A `Nodelist` must follow.
    Arbitrators(BTreeSet<NodeId>),
    /// This node has just regained quorum, and the heartbeats of missing nodes may still arrive.
    Listen {
        /// The time until which to wait for the missing nodes.
        until: Monotonic,
    },
    /// A new membership view was installed.
    View(View),
    /// A configuration was committed. The element is `<cib>` without `<status>`.
    Config(Arc<Element>),
    /// The states of the tickets have changed. The element is `<tickets>`.
    Tickets(Option<Arc<Element>>),
    /// All committed node records. A node record is an entry of the replicated log that says
    /// whether resources may be running on a node.
    NodeRecords(BTreeMap<NodeId, NodeRecord>),
    /// This node becomes the DC or a coordinator (the DC's stand-in in a partition without quorum).
    /// The current `View` must have been delivered first.
    ///
    /// The DC is the leader of the replicated log, once it has quorum and has applied all committed
    /// entries. The coordinator is the node with the lowest ID in its partition.
    TakeOver {
        /// The new role.
        duty: Duty,
        /// The last known generation of the replicated log. The generation increases whenever the
        /// set of Raft voters is changed by force.
        generation: Generation,
        /// The last known term of the replicated log.
        term: Term,
    },
    /// The log shows that no term between `previous` and `term` has had a DC. This event precedes
    /// the `TakeOver` of a DC whose election took several rounds.
    VacantTerms { generation: Generation, previous: Term, term: Term },
    /// This node is no longer the DC, or the DC's stand-in in a partition without quorum.
    StepDown,
    /// The DC sent an update of the status section.
    Status(StatusUpdate),
    /// A member that was asked to join sent the shutdown locks in its copy of the status section.
    ShutdownLocks { node: NodeId, update: StatusUpdate },
    /// A member missed a status update and requests the whole status section.
    SnapshotWanted { node: NodeId },
    /// A node's executor sent a report.
    Executor { node: NodeId, report: ExecutorReport },
    /// A node that has rejoined ran resources on its own while it was separated from the cluster.
    /// This event arrives before the node's operation history.
    ServedAlone { node: NodeId },
    /// The connection to a member was restored. Commands may have been lost.
    Reconnected { node: NodeId },
    /// A member has missed its response deadline. The event repeats while the fault persists.
    Unresponsive { node: NodeId, fault: Fault },
    /// A transient attribute changed. Every member receives this event.
    Attribute(Changed),
    /// The scheduler returned a plan.
    Planned {
        /// The ID of the plan request.
        plan: u64,
        /// The `<transition_graph>` element.
        graph: Arc<Element>,
        /// The severity of the problems that the scheduler found in its input.
        severity: Severity,
    },
    /// The scheduler crashed, hung or returned an invalid plan.
    PlanFailed {
        /// The ID of the plan request.
        plan: u64,
        reason: String,
    },
    /// A member reported a watchdog that resets its host if it becomes isolated.
    WatchdogReported { node: NodeId, watchdog: Watchdog },
    /// This host runs sbd, which reports its watchdog shortly after the node has quorum. `until` is
    /// the end of the wait for that report, or `None` if sbd turns out to rely on disks.
    WatchdogExpected { until: Option<Monotonic> },
    /// The nodes that are members of a lockspace, whose join is proposed to the replicated log, or
    /// that were expelled from one and have not rebooted since.
    LockHolders(BTreeSet<NodeId>),
    /// The nodes whose records do not prove that they are off. They must join or be fenced.
    Unproven(BTreeSet<NodeId>),
    /// Other nodes may have used the remote nodes that the log records as fenced. If the log was
    /// promoted, they may have used any remote node and any member.
    OutdatedRecords { is_promoted: bool },
    /// A member has reported its connections to remote nodes. Every member receives this event.
    RemoteLinks { router: NodeId, links: Links },
    /// The result of the last [`Effect::Survey`] about the remote node `node`. Arbitrators and
    /// members of an earlier version are in neither set.
    Surveyed { node: NodeId, reached: BTreeSet<NodeId>, missed: BTreeSet<NodeId> },
    /// A node requests a clean shutdown.
    LeaveAsked { node: NodeId },
    /// A node withdrew its shutdown request.
    LeaveWithdrawn { node: NodeId },
    /// A node was not told of its permission to leave, and now waits for a new one.
    PermissionReturned { node: NodeId },
    /// A fence agent or an operator confirmed that a node is fenced.
    Fenced {
        node: NodeId,
        /// The boot ID of the node when it was fenced, or `None` if an operator confirmed that an
        /// absent node is off.
        boot: Option<BootId>,
        /// The evidence for the fencing, such as the device or user that confirmed it.
        proof: String,
    },
    /// Another partition has fenced a member from its storage or network, or has undone that. The
    /// given record is not in the replicated log yet.
    CutOff(NodeRecord),
    /// A node that may have continued alone was fenced, so it cannot tell which remote nodes it has
    /// used. Sent before [`Event::Fenced`].
    DoubtedNodeEnded(NodeId),
    /// The members that the fencing history shows as unfenced in their current boots.
    OnceUnfenced(BTreeSet<NodeId>),
    /// A boot may start resources although it is not in the view of this controller.
    BootSeen { node: NodeId, boot: BootId },
    /// The nodes that are currently being fenced, by the fencer of any member.
    BeingFenced(BTreeSet<NodeId>),
    /// The nodes that an operator is unfencing. Nothing starts there meanwhile, because the agent
    /// could undo a later fencing of that node.
    BeingUnfenced(BTreeSet<NodeId>),
    /// A node was powered on or regained access to its storage.
    Unfenced {
        node: NodeId,
        /// The boot ID of the unfenced node. After a reboot, the node must be unfenced again.
        boot: BootId,
    },
    /// A requested fencing or unfencing failed.
    FencingFailed {
        node: NodeId,
        /// The boot ID of the node that was to be fenced or unfenced.
        boot: BootId,
        /// `true` for a fencing, `false` for an unfencing.
        ends_boot: bool,
        /// A human-readable error message.
        reason: String,
    },
    /// A user requests that failures and history be cleared, so that the resources are probed
    /// again.
    Cleanup(Cleanup),
    /// A user injects a resource failure (`crm_resource --fail`).
    Fail { node: NodeId, resource: ResourceId },
    /// A new plan is requested even if nothing has changed.
    Replan { reason: String },
    /// A timer expired.
    Tick,
}

/// A request to clear failures and operation history.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cleanup {
    /// The ID of a primitive, group or clone, or `None` for all resources.
    pub resource: Option<ResourceId>,
    /// The node, or `None` for all nodes.
    pub node: Option<NodeId>,
    /// The operation whose fail counts are cleared, or `None` for all operations.
    pub operation: Option<OperationName>,
    /// `true` to clear only failed resources (`cleanup`), `false` to clear all (`refresh`).
    pub only_failed: bool,
    /// The ID for [`Effect::CleanupEnded`], if the caller waits for the result.
    pub request: Option<u64>,
}

/// The severity of the problems in a scheduler input. It determines the name of the saved file.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Severity {
    /// No problems. The input is saved as `pe-input`.
    #[default]
    Good,
    /// Warnings only. The input is saved as `pe-warn`.
    Warning,
    /// Errors or a scheduler failure. The input is saved as `pe-error`.
    Error,
}

/// An action that the controller's caller must perform. Effects must be performed in order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    /// Send a command to a node's executor.
    Executor { node: NodeId, command: ExecutorCommand },
    /// Propose this record of a node's state to the replicated log. `Event::NodeRecords` reports
    /// when it is committed.
    Record(NodeRecord),
    /// Broadcast a status update that has already been applied locally.
    Status(StatusUpdate),
    /// Send the whole status section to one member.
    Snapshot { node: NodeId, update: StatusUpdate },
    /// Request the whole status section from the DC, because an update was missed.
    WantSnapshot,
    /// Run the scheduler. A new request supersedes any outstanding one.
    Plan {
        /// The ID of the plan request.
        plan: u64,
        /// The CIB, including the status section, `have-quorum` and `dc-uuid`.
        document: Arc<Element>,
        /// The time at which rules and expirations are evaluated.
        now: WallTime,
    },
    /// Save a scheduler input to disk.
    SaveInput {
        /// The ID of the plan request.
        plan: u64,
        /// The severity, which selects the file series.
        severity: Severity,
        /// The CIB that was passed to the scheduler.
        document: Arc<Element>,
        /// The time for which the plan was computed.
        now: WallTime,
    },
    /// Pass this request to the attribute store as `attributes::Event::Set`.
    SetAttribute(SetAttribute),
    /// Write these missing entries to the configuration.
    Configure(Vec<RequiredEntry>),
    /// Announce these IP addresses from the nodes that hold them, because they were active on two
    /// nodes.
    Announce(Vec<String>),
    /// Warn that `node` has returned without having been fenced, and runs resources that also run
    /// on the members in `duplicates`.
    RanTwice { node: NodeId, duplicates: BTreeMap<NodeId, Vec<ResourceId>> },
    /// Respond to the requester of a cleanup. It has succeeded if no node is `unconfirmed`.
    CleanupEnded { request: u64, unconfirmed: Vec<NodeName> },
    /// Allow a leaving node to shut down. Its resources have been stopped.
    MayLeave { node: NodeId },
    /// Send a message about its watchdog to a remote node.
    RemoteWatchdog { node: NodeId, command: model::remote::WatchdogCommand },
    /// Find out which members reach a remote node. The caller must respond with `Event::Surveyed`
    /// within a few seconds. A new request replaces an earlier one about the same node.
    Survey { node: NodeId },
    /// Fence or unfence a node. The caller must respond with `Event::Fenced`, `Event::Unfenced` or
    /// `Event::FencingFailed`.
    Fence {
        node: NodeId,
        /// The boot ID of the target node. The response must include it, because the result is
        /// valid only for this boot of the node.
        boot: BootId,
        /// The fence action: `reboot`, `off` or `on`.
        action: String,
        /// The `priority-fencing-delay`, which is added to the device's own delay.
        delay_ms: u64,
    },
    /// Cancel all fencings that have not started, except the fencings of the given nodes.
    KeepFencings(BTreeSet<NodeId>),
    /// Append an entry to the cluster's event journal and write it to the daemon's log.
    Journal(JournalEntry),
}

/// An entry that the DC adds to the configuration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RequiredEntry {
    /// A property in `cib-bootstrap-options`.
    Property { name: String, value: String },
    /// A `<node>` element in `<nodes>`.
    Node { id: NodeId, name: NodeName },
}
