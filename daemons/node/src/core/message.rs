//! Messages between node daemons, and requests from tools.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crmd::core::attributes::{AttributeChange, SetAttribute};
use crmd::core::link::Links;
use crmd::core::status::StatusUpdate;
use dlm::core::link;
use model::lockspace;
use model::remote::ToRemote;
use model::{
    BootId, ExecutorCommand, ExecutorReport, ExitCode, Incarnation, Monotonic, NodeId, NodeName,
    ResourceId,
};

use super::decisions::{Decision, Subject};
use super::journal::JournalMessage;
use super::tickets::LeaseReport;

/// A message between the nodes of a two-node cluster without fencing, after a split has healed.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub enum ReunionMessage {
    /// The sender ran resources on its own while the two nodes were separated.
    ServedAlone,
    /// Asks the receiver to announce these IP addresses to the network. The receiver skips the
    /// addresses that it does not hold.
    Announce(Vec<String>),
}

/// A message from one node daemon to another.
#[derive(Clone, Debug, PartialEq)]
pub enum PeerMessage {
    /// An encoded raft message.
    Raft(Vec<u8>),
    /// A command from the DC for the receiver's executor.
    Command(ExecutorCommand),
    /// A report from the sender's executor for the DC.
    Report(ExecutorReport),
    /// A request that the DC take control of the sender's executor and fetch its operation history,
    /// because the executor or its node daemon has just started.
    ExecutorUp,
    /// An update or a full copy of the status section from the DC. All recipients share one
    /// allocation.
    Status(Arc<StatusUpdate>),
    /// A request for the full status section, because the sender missed an update.
    StatusWanted,
    /// Changed attributes, or all attributes for a new member.
    Attributes(Vec<AttributeChange>),
    /// A request to the DC from a tool on the sender's host.
    Ask { id: u64, what: Ask },
    /// The response to an `Ask`, with the index of the last log entry that the sender has applied.
    Answer { id: u64, outcome: Outcome, applied: u64 },
    /// The DC's permission for the receiver to leave.
    MayLeave,
    /// The number of expected votes that an operator has set.
    ExpectedVotes(u32),
    /// A request to reload corosync.conf.
    Reload,
    /// A message sent after a two-node cluster without fencing has recovered from a split.
    Reunion(ReunionMessage),
    /// A message between fencers.
    Fencer(stonithd::core::Message),
    /// A journal synchronization message.
    Journal(JournalMessage),
    /// The standby and maintenance settings that an operator made without quorum.
    Decisions(Vec<Decision>),
    /// The leases of tickets that are new or have ended, or all leases for a new member. An empty
    /// list asks for all leases.
    TicketLeases(Vec<LeaseReport>),
    /// A message about lockspaces. It needs feature level 3.
    Lockspaces(LockspaceMessage),
    /// A message about remote nodes. It needs feature level 3.
    Remotes(RemoteMessage),
}

/// A message between node daemons about remote nodes.
#[allow(clippy::large_enum_variant, reason = "commands and reports are most of them")]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RemoteMessage {
    /// All connections of the sender.
    Links(Links),
    /// A message of the DC for a remote node to which the receiver has the connection.
    Forward { name: NodeName, message: ToRemote },
    /// A report of a remote node's executor for the DC.
    Report { name: NodeName, report: ExecutorReport },
    /// A request of the DC to visit a remote node. Only a member that has announced visits gets it.
    Probe { name: NodeName, survey: u64 },
    /// The response to a `Probe`.
    Probed { survey: u64, is_reached: bool },
    /// A request for the receiver's `Feeds`. Only a member that has announced visits gets it.
    FeedsWanted(FeedQuery),
    /// The time since the daemon `by` has last extended the lease of each remote node by a visit.
    Feeds { query: FeedQuery, by: Incarnation, ages_ms: BTreeMap<NodeName, u64> },
}

/// The sender and the time of a [`RemoteMessage::FeedsWanted`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FeedQuery {
    pub by: Incarnation,
    /// The time on the sender's clock.
    pub at: Monotonic,
}

/// A message between node daemons about lockspaces.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LockspaceMessage {
    /// A message of the sender's `dlm_controld` for the receiver's.
    Daemon(link::Message),
    /// A request of the sender's `dlm_controld` to the DC.
    Request { boot: BootId, request: lockspace::Request },
    /// The DC's refusal of a request.
    Refused { boot: BootId, request: lockspace::Request, reason: link::Refusal },
    /// The DC's permission to leave for a node that will be fenced, such as one that has a lockspace.
    MayLeaveAsLost,
}

/// An event on the connection to the local `dlm_controld`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DlmInput {
    /// It has connected. `address` is this node's address on its first link.
    Up {
        address: std::net::IpAddr,
    },
    /// The connection broke.
    Down,
    Message(link::ToNode),
}

/// The request ID of all pings.
pub const PING_ID: u64 = u64::MAX;

impl PeerMessage {
    /// Returns a ping: a request without side effects that nodes of all versions respond to.
    pub fn ping() -> Self {
        Self::Ask { id: PING_ID, what: Ask::Act(Action::WaitIdle { timeout_ms: 0 }) }
    }

    /// Returns `true` for the messages that an idle cluster exchanges: raft messages and pings.
    pub fn is_routine(&self) -> bool {
        matches!(
            self,
            Self::Raft(_) | Self::Ask { id: PING_ID, .. } | Self::Answer { id: PING_ID, .. }
        )
    }
}

/// The user and tool that sent a request.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Caller {
    /// The user name.
    pub user: String,
    /// The tool, for the audit log.
    pub client: String,
    /// The user's groups, if ACLs are in use.
    #[serde(default)]
    pub groups: Vec<String>,
}

/// A request that only the DC can execute.
#[derive(Clone, Debug, PartialEq)]
pub enum Ask {
    Change(Change),
    Act(Action),
    /// An operator's unfencing of a member. Only the DC knows all starts that are under way.
    Unfence(Caller, FenceParams),
}

/// A configuration change, expressed as a `cibadmin` operation.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Change {
    pub caller: Caller,
    /// The operation: `create`, `modify`, `replace`, `delete`, `delete-all`, `upgrade`, `erase`,
    /// `bump`, `patch` or [`ticket`](model::ticket::CHANGE_ACTION).
    pub action: String,
    /// The element, CIB or patch. It may be empty if the action needs no input.
    pub xml: String,
    /// The XPath of the target. If it is empty, `section` or the element itself selects the target.
    pub xpath: String,
    /// The name of the target section, or empty for the whole CIB.
    pub section: String,
    /// `true` if `modify` creates a missing element.
    pub allow_create: bool,
    /// `true` if the change applies to the element only, without its children.
    pub no_children: bool,
    /// The version on which this change is based, as `admin_epoch.epoch`. If it is empty, any
    /// version is accepted.
    pub base: String,
    /// `true` if the change may end the maintenance mode that was set for a migration from
    /// Pacemaker. A tool sets this after checking the resulting transition, or when it is forced.
    pub ends_migration: bool,
    /// The version that the previous commit of the same command has produced, or empty.
    pub continues: String,
    /// The version of the change that this commit undoes, or empty.
    pub undoes: String,
}

/// An action that a tool can request, either from the DC or from its local node daemon.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// Shut down the requesting node. With `all`, the request is part of a cluster-wide shutdown.
    Leave { all: bool },
    /// Clear failures and the bans they caused, then probe again.
    Cleanup(Target),
    /// Clear the whole operation history, then probe again.
    Refresh(Target),
    /// Act as if the resource had failed.
    Fail(Target),
    /// Respond when no transition is in progress or the timeout expires.
    WaitIdle { timeout_ms: u64 },
    /// Set the expected votes on all members. The local node daemon handles this.
    ExpectVotes { votes: u32 },
    /// Stop waiting for missing nodes, as in `pcs quorum unblock`. The local node daemon handles
    /// this.
    Unblock,
    /// Continue without permanently lost nodes, even if they were the majority. The local node
    /// daemon handles this.
    Recover { lost: Vec<String> },
    /// Change standby or maintenance settings in a partition without quorum. A value of `None`
    /// removes the setting.
    Decide(Vec<(Subject, Option<String>)>),
    /// Fence a node, or another host that a fence device controls.
    Fence(FenceParams),
    /// Record an operator's confirmation that a node is off.
    ConfirmOff { target: String },
    /// Clear the history of finished fencings for one target, or for all if `target` is `None`.
    ForgetFencings { target: Option<String> },
}

/// The parameters of an operator's fencing request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FenceParams {
    /// The target's name or node ID.
    pub target: String,
    pub action: stonithd::core::Action,
    /// The timeout for each device, or 0 to use `stonith-timeout`.
    pub timeout_ms: u64,
    /// A delay added to the devices' own delays. `None` disables all delays.
    pub delay_ms: Option<u64>,
    /// The maximum age of an earlier identical fencing that satisfies this request.
    pub tolerance_ms: u64,
}

/// The resources, nodes and operations that an action applies to.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Target {
    /// The resource, or `None` for all resources.
    pub resource: Option<ResourceId>,
    /// The node, or `None` for all nodes.
    pub node: Option<String>,
    /// The action name and optional interval that restrict a cleanup to one operation's failures.
    pub operation: Option<(String, Option<u64>)>,
}

/// The result of a request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Outcome {
    /// The tool's exit code.
    pub code: ExitCode,
    /// A message for the user, which may be empty.
    pub message: String,
    /// The XML that the request returns, which may be empty.
    pub xml: String,
}

impl Outcome {
    /// Returns a successful outcome.
    pub fn done() -> Self {
        Self { code: ExitCode::Ok, message: String::new(), xml: String::new() }
    }

    /// Returns an error outcome.
    pub fn refused(code: ExitCode, message: impl Into<String>) -> Self {
        Self { code, message: message.into(), xml: String::new() }
    }
}

/// A request from a local tool. Queries are not included, because the I/O layer serves them from
/// the daemon's CIB.
#[derive(Clone, Debug, PartialEq)]
pub enum ToolRequest {
    Change(Change),
    Act {
        caller: Caller,
        action: Action,
    },
    /// Set or delete transient attributes.
    Attributes {
        caller: Caller,
        changes: Vec<SetAttribute>,
    },
    /// Change the dampening of a transient attribute, and keep its value.
    Dampening(SetAttribute),
}

/// The ID of a tool's pending request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ToolId(pub u64);

/// The origin of a request, which receives the response.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Requester {
    /// A tool on this host.
    Tool(ToolId),
    /// Another node daemon, with the request ID that it assigned.
    Peer { node: NodeId, id: u64 },
    /// The local controller, which needs no response.
    Controller,
}
