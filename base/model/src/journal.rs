//! The entries of the cluster's event journal. They are structured for searching, and `Display`
//! formats them for users.

mod lockspace;
mod quorum_device;
mod text;
mod ticket;

use std::collections::BTreeMap;

pub use crate::base_id;
use serde::{Deserialize, Serialize};

use crate::{BootId, ExecStatus, NodeName, ResourceId, WallTime};

pub use lockspace::{LockspaceChange, LockspaceEvent};
pub use quorum_device::DeviceEvent;
pub use text::list_within;
pub use ticket::TicketEvent;

/// The reason given for a plan that a configuration change ([`JournalEvent::Changed`]) triggered.
/// This text is stored in the journal's files.
pub const CONFIGURATION_CHANGED: &str = "the configuration changed";

/// The reason given for a plan that only continues the work of an interrupted plan.
pub const CONTINUED: &str = "the previous plan was interrupted";

/// The client name that is recorded when a node imports its existing `cib.xml` as the configuration
/// of a new cluster.
pub const TAKE_OVER_CLIENT: &str = "take-over";

/// A timestamped journal event.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct JournalEntry {
    /// The time of the event on the DC's wall clock.
    pub time: WallTime,
    pub what: JournalEvent,
}

/// An event recorded in the journal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum JournalEvent {
    /// A node became the DC, or the DC's stand-in in a partition without quorum.
    TookOver {
        dc: NodeName,
        /// `false` if the node leads a partition without quorum.
        quorate: bool,
    },
    /// A member joined and reported its operation history.
    Joined {
        node: NodeName,
        boot: BootId,
        /// The number of operations that were already running on the node and whose results the DC
        /// now waits for.
        adopted: usize,
        /// For a remote node, the member that holds its connection.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        router: Option<NodeName>,
    },
    /// The member `to` has taken over the connection to a remote node that has kept running.
    ConnectionMoved {
        node: NodeName,
        from: NodeName,
        to: NodeName,
        /// `true` if the connection has moved because `from` cannot reach the remote node.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        cut_off: bool,
    },
    /// A member did not answer the DC's request for its operation history. Its resources are
    /// assumed to be active.
    Silent { node: NodeName },
    /// A member left the cluster or was lost.
    Lost {
        node: NodeName,
        /// `true` if the node shut down cleanly.
        orderly: bool,
        /// For a lost remote node, the failure of its connection.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        reason: Option<String>,
    },
    /// The execution of a plan started.
    Plan {
        plan: u64,
        /// The events that triggered the plan.
        reasons: Vec<String>,
        /// The action descriptions, such as `start web on ser2`. Probes and monitors come last.
        actions: Vec<String>,
    },
    /// A plan was aborted. Its running operations still finish.
    Aborted { plan: u64, reason: String },
    /// A plan finished.
    Finished {
        plan: u64,
        /// The number of completed actions.
        done: usize,
        /// The number of actions that failed or did not run.
        skipped: usize,
    },
    /// The scheduler produced no plan, so no actions or fencings are executed.
    PlanFailed { plan: u64, reason: String },
    /// An operation finished.
    Operation {
        resource: ResourceId,
        node: NodeName,
        /// The action name, such as `start` or `monitor`.
        action: String,
        /// The interval in milliseconds, or 0 for a non-recurring operation.
        interval_ms: u64,
        /// The agent's exit status.
        rc: i32,
        /// The expected exit status.
        target_rc: i32,
        /// The execution status, such as done or timed out.
        status: ExecStatus,
        /// The exit reason from the agent or the executor.
        exit_reason: String,
        /// `true` if the result is the one that the plan expected.
        expected: bool,
        exec_time_ms: u64,
    },
    /// A resource's fail count increased.
    FailCount {
        resource: ResourceId,
        node: NodeName,
        /// The operation name and interval, such as `monitor_10000`.
        operation: String,
        /// The new count, or `INFINITY`.
        count: String,
    },
    /// Failures and history of a resource were cleared.
    Cleared {
        resource: ResourceId,
        node: NodeName,
        /// The trigger: `cleanup`, `refresh` or `plan`. Empty if an older version recorded the
        /// event.
        // Serialized as `trigger`, because a stored event already uses `by` for the node that
        // recorded it.
        #[serde(rename = "trigger", default)]
        by: String,
        /// `true` if the resource is no longer in the configuration.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        deleted: bool,
    },
    /// A fencing failed.
    FencingFailed { node: NodeName, reason: String },
    /// A node was fenced.
    Fenced {
        node: NodeName,
        /// The evidence for the fencing, such as the device or user that confirmed it.
        proof: String,
    },
    /// A user changed the configuration.
    Changed {
        user: String,
        /// The originating node and tool, such as `ser1/pcs`.
        client: String,
        /// A short description of each change.
        changes: Vec<String>,
        /// The number of changes omitted from `changes`.
        more: usize,
        /// The resources, nodes, constraints, tags and alerts that are affected by any change,
        /// including the changes omitted from `changes`.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        subjects: Vec<String>,
        /// A summary such as `put ser3 in standby`, if the change is of a well-known kind.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        summary: Option<String>,
        /// The nodes that the change has put in standby (`true`) or taken out of it (`false`).
        #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
        standby: BTreeMap<String, bool>,
    },
    /// A node reported a warning.
    Warned { node: NodeName, text: String },
    /// A node requested a clean shutdown.
    LeaveAsked { node: NodeName },
    /// A leaving node has stopped its resources and may shut down.
    MayLeave { node: NodeName },
    /// A user asked for a fencing, or confirmed that a node is off.
    FencingRequested {
        node: NodeName,
        /// `reboot`, `off`, `on` or `confirm`.
        action: String,
        user: String,
        /// The originating node and tool, such as `ser1/pcs`.
        client: String,
    },
    /// A split brain has ended: `node` and `peer` have reconnected after both ran `resources`.
    /// `node` stops its instances.
    SplitHealed { node: NodeName, peer: NodeName, resources: Vec<ResourceId> },
    /// The heartbeats of `peer` on one link have stopped or resumed reaching `node`.
    Link { node: NodeName, peer: NodeName, link: u32, up: bool },
    /// The load balancer `resource` on `node` has found a real server up or down.
    Server { resource: ResourceId, node: NodeName, server: String, up: bool, reason: String },
    /// The connection of `node` to the quorum device on the host `device` has changed, or the
    /// device's vote. `reason` is empty unless something has failed.
    QuorumDevice { node: NodeName, device: String, change: DeviceEvent, reason: String },
    /// An alert agent failed on `node`.
    AlertFailed { alert: String, node: NodeName, reason: String },
    /// The state of a ticket has changed.
    Ticket {
        ticket: String,
        change: TicketEvent,
        /// The user who made the change. Empty if the cluster has ended a grant by itself.
        user: String,
        /// The originating node and tool, such as `ser1/crm_ticket`.
        client: String,
    },
    /// The members of lockspaces have changed, or locking has paused or resumed.
    Lockspace(LockspaceEvent),
}

/// An operation in the action list of a [`JournalEvent::Plan`], stored as `start web:1 on ser2`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PlannedAction<'a> {
    pub name: &'a str,
    /// The resource, without an instance number.
    pub resource: &'a str,
    pub node: &'a str,
}

impl<'a> PlannedAction<'a> {
    /// The maximum number of actions that a journal entry lists for a plan. If there are more, one
    /// extra item gives the number of omitted actions.
    pub const LISTED_MAX: usize = 40;

    /// Parses an item such as `start web:1 on ser2`. Returns `None` unless the item describes an
    /// operation of a resource.
    pub fn parse(item: &'a str) -> Option<Self> {
        let [node, _on, resource, name] = item.rsplitn(4, ' ').collect::<Vec<_>>()[..] else {
            return None;
        };
        Some(Self { name, resource: base_id(resource), node })
    }
}

/// Splits the action list of a plan's journal entry into the listed actions and the number of
/// omitted actions.
fn split_unlisted(actions: &[String]) -> (&[String], usize) {
    match actions.split_at_checked(PlannedAction::LISTED_MAX) {
        Some((listed, [last])) => {
            (listed, last.split(' ').find_map(|word| word.parse().ok()).unwrap_or(1))
        }
        _ => (actions, 0),
    }
}

/// Returns `true` if `text` has `name` as a word, possibly with an instance number or a port.
pub fn mentions(text: &str, name: &str) -> bool {
    let is_end = |c: char| c.is_whitespace() || matches!(c, ',' | ';' | '(' | ')' | '[' | ']');
    text.contains(name)
        && text.split(is_end).map(|word| word.trim_end_matches([':', '.'])).any(|word| {
            word.strip_prefix(name).is_some_and(|rest| rest.is_empty() || rest.starts_with(':'))
        })
}

impl JournalEvent {
    /// Returns the single resource that the event is about.
    pub fn resource(&self) -> Option<&ResourceId> {
        let (Self::Operation { resource, .. }
        | Self::FailCount { resource, .. }
        | Self::Cleared { resource, .. }
        | Self::Server { resource, .. }) = self
        else {
            return None;
        };
        Some(resource)
    }

    /// Returns the node that the event is about, or on which it happened.
    pub fn node(&self) -> Option<&NodeName> {
        match self {
            Self::TookOver { dc: node, .. }
            | Self::Joined { node, .. }
            | Self::ConnectionMoved { node, .. }
            | Self::Silent { node }
            | Self::Lost { node, .. }
            | Self::Operation { node, .. }
            | Self::FailCount { node, .. }
            | Self::Cleared { node, .. }
            | Self::FencingRequested { node, .. }
            | Self::FencingFailed { node, .. }
            | Self::Fenced { node, .. }
            | Self::Warned { node, .. }
            | Self::LeaveAsked { node }
            | Self::MayLeave { node }
            | Self::SplitHealed { node, .. }
            | Self::Link { node, .. }
            | Self::Server { node, .. }
            | Self::QuorumDevice { node, .. }
            | Self::AlertFailed { node, .. } => Some(node),
            Self::Lockspace(event) => event.nodes.first().filter(|_| event.nodes.len() == 1),
            Self::Plan { .. }
            | Self::Aborted { .. }
            | Self::Finished { .. }
            | Self::PlanFailed { .. }
            | Self::Ticket { .. }
            | Self::Changed { .. } => None,
        }
    }

    /// Returns `true` if the event is about the resource, node, server or other thing called
    /// `name`.
    ///
    /// A configuration change does not concern a node merely because the user typed the command
    /// there.
    pub fn concerns(&self, name: &str) -> bool {
        let is_in = |texts: &[String]| texts.iter().any(|text| mentions(text, name));
        self.node().is_some_and(|node| node.as_str() == name)
            || self.resource().is_some_and(|id| mentions(id.as_str(), name))
            || match self {
                Self::Plan { reasons, actions, .. } => is_in(reasons) || is_in(actions),
                Self::Changed { user, changes, subjects, .. } => {
                    user == name || is_in(subjects) || is_in(changes)
                }
                Self::FencingRequested { user, .. } => user == name,
                Self::Aborted { reason: text, .. }
                | Self::PlanFailed { reason: text, .. }
                | Self::FencingFailed { reason: text, .. }
                | Self::Fenced { proof: text, .. }
                | Self::Warned { text, .. } => mentions(text, name),
                Self::SplitHealed { peer, resources, .. } => {
                    peer.as_str() == name || resources.iter().any(|id| mentions(id.as_str(), name))
                }
                Self::Link { peer, .. } => peer.as_str() == name,
                Self::ConnectionMoved { from, to, .. } => {
                    from.as_str() == name || to.as_str() == name
                }
                Self::Server { server, .. } => server == name || mentions(server, name),
                Self::QuorumDevice { device, .. } => device == name,
                Self::AlertFailed { alert, .. } => alert == name,
                Self::Ticket { ticket, user, .. } => ticket == name || user == name,
                Self::Lockspace(event) => event.concerns(name),
                Self::TookOver { .. }
                | Self::Joined { .. }
                | Self::Silent { .. }
                | Self::Lost { .. }
                | Self::Finished { .. }
                | Self::Operation { .. }
                | Self::FailCount { .. }
                | Self::Cleared { .. }
                | Self::LeaveAsked { .. }
                | Self::MayLeave { .. } => false,
            }
    }
}
