//! What the controller is told and what it answers.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use cib::Element;
use model::{
    BootId, ExecutorCommand, ExecutorReport, Generation, Monotonic, NodeId, NodeName,
    OperationName, ResourceId, Term, View, WallTime,
};

use super::attributes::{Changed, SetAttribute};
use super::entry::{NodeRecord, Watchdog};
use super::journal::JournalEntry;
use super::status::StatusUpdate;

/// What was asked of the log, the DC or the configuration is asked again after this long.
pub(super) const RETRY_MS: u64 = 2_000;

/// Both clocks, read at once: the first for deadlines, the second for what people and the
/// scheduler see.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Now {
    /// For deadlines.
    pub monotonic: Monotonic,
    /// For history, fail counts and rules.
    pub wall: WallTime,
}

/// Who this controller is; does not change while it lives.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Identity {
    /// This node.
    pub me: NodeId,
    /// Names this incarnation of the controller in transition keys; random, in the usual form of a UUID.
    pub uuid: String,
    /// What `dc-version` is to say.
    pub version: String,
    /// What `cluster-name` is to say.
    pub cluster_name: String,
}

/// What this node decides at the moment.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Duty {
    /// Nothing: another node does.
    #[default]
    Member,
    /// For members who cannot change the log: a partition without quorum, or the survivor of a pair
    /// until the other node is confirmed off. It only stops, demotes, notifies, monitors and fences.
    Coordinator,
    /// For the cluster.
    Dc,
}

/// The reason why a member that sends heartbeats has missed its deadline.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Fault {
    /// Its executor does not respond, and a restart has not helped.
    Executor,
    /// Messages do not pass between it and this node.
    Connection,
}

/// What happened.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    /// corosync.conf names these nodes (at start and when it is read again).
    Nodelist(BTreeMap<NodeId, NodeName>),
    /// This node has just regained quorum. Until this time, the missing nodes may be a heartbeat behind.
    Listen {
        /// The end of that time.
        until: Monotonic,
    },
    /// Another view was installed.
    View(View),
    /// The configuration now committed: `<cib>` without `<status>`.
    Config(Arc<Element>),
    /// The node records now committed, all of them.
    NodeRecords(BTreeMap<NodeId, NodeRecord>),
    /// This node decides from now on. It is the DC when it leads the log of a quorate view and has
    /// applied all that was committed, and a coordinator when it has the lowest number of a view
    /// without quorum. The view must have been told before.
    TakeOver {
        /// For whom it decides.
        duty: Duty,
        /// Lineage of the log, or of the last log known.
        generation: Generation,
        /// Its term, or the last one known.
        term: Term,
    },
    /// Another node decides, or none does.
    StepDown,
    /// The DC's status section changed (only while another node decides).
    Status(StatusUpdate),
    /// A member lost its place in the status updates and wants all of it.
    SnapshotWanted {
        /// Who.
        node: NodeId,
    },
    /// An executor spoke, through its node's daemon.
    Executor {
        /// Whose.
        node: NodeId,
        /// What they said.
        report: ExecutorReport,
    },
    /// A member that comes back has gone on alone meanwhile. Comes before its history.
    ServedAlone {
        /// The member.
        node: NodeId,
    },
    /// The channel to a member was interrupted and is back: commands may have been lost.
    Reconnected {
        /// To whom.
        node: NodeId,
    },
    /// A member has missed its deadline. Repeated for as long as that lasts.
    Unresponsive {
        /// The member.
        node: NodeId,
        /// The reason.
        fault: Fault,
    },
    /// A transient attribute differs now (also told while following).
    Attribute(Changed),
    /// The scheduler answered.
    Planned {
        /// The request's number.
        plan: u64,
        /// The transition graph, `<transition_graph …>`.
        graph: Arc<Element>,
        /// Whether it found errors or warnings in its input.
        severity: Severity,
    },
    /// The scheduler died, hung, answered nonsense, or its plan did not pass the check.
    PlanFailed {
        /// The request's number.
        plan: u64,
        /// Of what.
        reason: String,
    },
    /// The watchdog of a member will reset its host when that is without the others.
    Guarded {
        /// Whose.
        node: NodeId,
        /// What it promises.
        watchdog: Watchdog,
    },
    /// A node wants to leave in order.
    LeaveAsked {
        /// Who.
        node: NodeId,
    },
    /// A node does not want to leave any more.
    LeaveWithdrawn {
        /// Who.
        node: NodeId,
    },
    /// A node is confirmed off, by an agent or by a human.
    Fenced {
        /// Who.
        node: NodeId,
        /// Which boot was asked for; none = a human vouches for a node that is not here.
        boot: Option<BootId>,
        /// Who says so and why it is to be believed.
        proof: String,
    },
    /// A member was cut off from its storage or network before this node became the DC. The log lacks this record.
    CutOff(NodeRecord),
    /// The nodes that any member's fencer is fencing.
    BeingFenced(BTreeSet<NodeId>),
    /// A node was switched on, or has its storage back.
    Unfenced {
        /// Who.
        node: NodeId,
        /// Which boot was asked for: a later one needs it anew.
        boot: BootId,
    },
    /// A fencing or unfencing that was asked for came to nothing.
    FencingFailed {
        /// Who.
        node: NodeId,
        /// Which boot was asked for.
        boot: BootId,
        /// It should have switched the node off; else on.
        ends_boot: bool,
        /// Why, in words for people.
        reason: String,
    },
    /// Forget failures (and what the executor knows, so that it is probed again).
    Cleanup(Cleanup),
    /// Pretend that a resource failed (`crm_resource --fail`).
    Fail {
        /// Where.
        node: NodeId,
        /// What.
        resource: ResourceId,
    },
    /// Plan, even if nothing changed (`crm_resource --cleanup`'s tail, a human's wish).
    Replan {
        /// Why.
        reason: String,
    },
    /// Time passed.
    Tick,
}

/// What to forget.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cleanup {
    /// A resource, group or clone by its id; none = all.
    pub resource: Option<ResourceId>,
    /// A node; none = all.
    pub node: Option<NodeId>,
    /// Only failures of this operation.
    pub operation: Option<OperationName>,
    /// Only where something failed (`cleanup`), else everywhere (`refresh`).
    pub only_failed: bool,
}

/// How bad the scheduler found its input; decides the name of the saved file.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Severity {
    /// Nothing to remark: `pe-input`.
    #[default]
    Good,
    /// With warnings: `pe-warn`.
    Warning,
    /// With errors, or no plan: `pe-error`.
    Error,
}

/// What must now be done, in order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    /// Tell a node's executor.
    Executor {
        /// Whose.
        node: NodeId,
        /// What.
        command: ExecutorCommand,
    },
    /// Propose this to the log; `Event::NodeRecords` tells when it is committed.
    Record(NodeRecord),
    /// Tell all other members; this node's own copy has it already.
    Status(StatusUpdate),
    /// Tell one member all of it.
    Snapshot {
        /// Whom.
        node: NodeId,
        /// A whole section.
        update: StatusUpdate,
    },
    /// Ask the DC for the whole status section: an update was missed.
    WantSnapshot,
    /// Ask the scheduler. At most one request is open; a newer one makes the older void.
    Plan {
        /// The request's number.
        plan: u64,
        /// Configuration and status, with have-quorum and dc-uuid.
        document: Arc<Element>,
        /// The instant to plan for.
        now: WallTime,
    },
    /// Keep this input on disk.
    SaveInput {
        /// The request's number.
        plan: u64,
        /// Which series.
        severity: Severity,
        /// The input.
        document: Arc<Element>,
        /// The instant it was planned for.
        now: WallTime,
    },
    /// Give this to the attributes (`attributes::Event::Set`).
    SetAttribute(SetAttribute),
    /// The configuration lacks this: write it.
    Configure(Vec<Wish>),
    /// These IP addresses were on two nodes. Have the node that kept each one tell its neighbours.
    Announce(Vec<String>),
    /// The node has nothing running and its record says so: let it go.
    MayLeave {
        /// Who.
        node: NodeId,
    },
    /// The plan wants a node fenced or unfenced; to be answered by `Event::Fenced`, `Event::Unfenced`
    /// or `Event::FencingFailed`.
    Fence {
        /// Whom.
        node: NodeId,
        /// In which boot; to be told with the answer, which proves nothing of another one.
        boot: BootId,
        /// `reboot`, `off` or `on`.
        action: String,
        /// What the device waits on top of its own delay (`priority-fencing-delay`).
        delay_ms: u64,
    },
    /// The new plan has only these nodes fenced: what was asked for others, and has not begun, is needless.
    KeepFencings(BTreeSet<NodeId>),
    /// A line of the journal, to be logged, too.
    Journal(JournalEntry),
}

/// Something the configuration should say.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Wish {
    /// A property in `cib-bootstrap-options`.
    Property {
        /// Its name.
        name: String,
        /// Its value.
        value: String,
    },
    /// A `<node id uname>` in `<nodes>`.
    Node {
        /// Its number.
        id: NodeId,
        /// Its name.
        name: NodeName,
    },
}
