//! What node daemons say to each other and what tools ask of one.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crmd::core::attributes::{AttributeChange, SetAttribute};
use crmd::core::status::StatusUpdate;
use model::{ExecutorCommand, ExecutorReport, ExitCode, NodeId, ResourceId};

use super::decisions::{Decision, Subject};
use super::journal::JournalMessage;

/// A message between the nodes of an unfenced pair that have met again.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub enum ReunionMessage {
    /// The sender has gone on alone, so its resources have served while the nodes were apart.
    ServedAlone,
    /// The receiver is to announce those of these IP addresses that it has.
    Announce(Vec<String>),
}

/// From one node daemon to another.
#[derive(Clone, Debug, PartialEq)]
pub enum PeerMessage {
    /// The log's own.
    Raft(Vec<u8>),
    /// The DC commands the executor of the node this goes to.
    Command(ExecutorCommand),
    /// The executor of the node this comes from answers the DC.
    Report(ExecutorReport),
    /// The executor of the node this comes from has just come up, or its node daemon has: join it.
    ExecutorUp,
    /// The DC changed the status section, or tells all of it. Shared, since every member hears the same.
    Status(Arc<StatusUpdate>),
    /// A change of the status section is missing here: send all of it.
    StatusWanted,
    /// Attributes that were set, or all there are for a member that is new.
    Attributes(Vec<AttributeChange>),
    /// Something for the DC, from a tool on the node this comes from.
    Ask { id: u64, what: Ask },
    /// The response to an `Ask`, with the index of the last log entry that the sender has applied.
    Answer { id: u64, outcome: Outcome, applied: u64 },
    /// The DC lets the node go that this goes to.
    MayLeave,
    /// An operator has set the votes expected.
    ExpectedVotes(u32),
    /// corosync.conf has changed: read it again.
    Reload,
    /// The nodes of an unfenced pair have met again.
    Reunion(ReunionMessage),
    /// One fencer to another.
    Fencer(stonithd::core::Message),
    /// What happened, and what is known of it.
    Journal(JournalMessage),
    /// What an operator decided while nobody could write it.
    Decisions(Vec<Decision>),
}

/// The request number of all pings.
pub const PING_ID: u64 = u64::MAX;

impl PeerMessage {
    /// Returns a ping: a request that changes nothing, and that nodes of all versions answer.
    pub fn ping() -> Self {
        Self::Ask { id: PING_ID, what: Ask::Act(Action::WaitIdle { timeout_ms: 0 }) }
    }

    /// Returns `true` for the messages that an idle cluster exchanges: those of the log, and pings.
    pub fn is_routine(&self) -> bool {
        matches!(
            self,
            Self::Raft(_) | Self::Ask { id: PING_ID, .. } | Self::Answer { id: PING_ID, .. }
        )
    }
}

/// Who asks.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Caller {
    /// The user, by name.
    pub user: String,
    /// The tool, for the audit log.
    pub client: String,
    /// The user's groups, where there are access lists.
    #[serde(default)]
    pub groups: Vec<String>,
}

/// Something only the DC can do.
#[derive(Clone, Debug, PartialEq)]
pub enum Ask {
    /// Change the configuration.
    Change(Change),
    /// Do something.
    Act(Action),
}

/// A change of the configuration, as cibadmin names them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Change {
    /// Who asks.
    pub caller: Caller,
    /// `create`, `modify`, `replace`, `delete`, `delete-all`, `upgrade`, `erase`, `bump`, `patch`.
    pub action: String,
    /// The element, document or patch; may be empty where the action needs none.
    pub xml: String,
    /// Where, as an XPath; empty = by section or by the element itself.
    pub xpath: String,
    /// Where, as a section's name; empty = anywhere.
    pub section: String,
    /// `modify` creates what is not there.
    pub allow_create: bool,
    /// Only the element itself counts, not what is in it.
    pub no_children: bool,
    /// The version this change was made from, as `admin_epoch.epoch`; empty = any.
    pub base: String,
    /// It may end the maintenance mode of a move from Pacemaker: the tool has checked the plan, or is forced.
    pub ends_move: bool,
}

/// What a tool can ask for: of the DC, or of its own node daemon where the variant says so.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// The asking node wants to leave; with `all`, every node was asked to.
    Leave { all: bool },
    /// Forget failures (and what they banned), then probe again.
    Cleanup(Target),
    /// Forget all history, then probe again.
    Refresh(Target),
    /// Act as if the resource had failed.
    Fail(Target),
    /// Answer when no transition is in progress, or when the time is over.
    WaitIdle { timeout_ms: u64 },
    /// Expect this many votes, here and on the other members; a matter of each node itself.
    ExpectVotes { votes: u32 },
    /// Wait for nobody who is missing; a matter of the node itself.
    Unblock,
    /// Go on without nodes that are lost for ever, although they were the majority; a matter of the node
    /// itself.
    Recover { lost: Vec<String> },
    /// Standby and maintenance while nobody can write the configuration; none = it is taken away.
    Decide(Vec<(Subject, Option<String>)>),
    /// Fence a node, or another host that a device knows.
    Fence(FenceWish),
    /// An operator has made sure that a node is off.
    ConfirmOff { target: String },
    /// Forget fencings that have ended, of one target or of all.
    ForgetFencings { target: Option<String> },
}

/// What an operator wants done to a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FenceWish {
    /// Its name or number.
    pub target: String,
    /// What.
    pub action: stonithd::core::Action,
    /// How long a device may take; 0 = `stonith-timeout`.
    pub timeout_ms: u64,
    /// On top of the delays that devices have of their own; none = no delay at all.
    pub delay_ms: Option<u64>,
    /// The same fencing, if it ended no longer than this ago, is enough.
    pub tolerance_ms: u64,
}

/// Which resources, where.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Target {
    /// None = all.
    pub resource: Option<ResourceId>,
    /// None = all.
    pub node: Option<String>,
    /// Only this operation's failures, and with an interval only that one's.
    pub operation: Option<(String, Option<u64>)>,
}

/// What came of a request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Outcome {
    /// The tool's exit code.
    pub code: ExitCode,
    /// One sentence for people; empty when there is nothing to say.
    pub message: String,
    /// An element the request asked for.
    pub xml: String,
}

impl Outcome {
    /// It is done.
    pub fn done() -> Self {
        Self { code: ExitCode::Ok, message: String::new(), xml: String::new() }
    }

    /// It is refused, or failed.
    pub fn refused(code: ExitCode, message: impl Into<String>) -> Self {
        Self { code, message: message.into(), xml: String::new() }
    }
}

/// From a tool on this host. Queries need no message: the shell reads the node daemon's document.
#[derive(Clone, Debug, PartialEq)]
pub enum ToolRequest {
    /// Change the configuration.
    Change(Change),
    /// Do something.
    Act { caller: Caller, action: Action },
    /// Set or take away transient attributes.
    Attributes { caller: Caller, changes: Vec<SetAttribute> },
}

/// A tool's open question.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ToolId(pub u64);

/// Who waits for an outcome: a tool here, or another node's daemon.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Asker {
    /// A tool on this host.
    Tool(ToolId),
    /// A node daemon, under its own number.
    Peer { node: NodeId, id: u64 },
    /// Nobody: the controller's own wish.
    Controller,
}
