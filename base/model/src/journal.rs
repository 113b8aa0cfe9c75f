//! The entries of the cluster's event journal. They are structured for searching, and `Display`
//! formats them for users.

mod links;
mod lockspace;
mod plan;
mod quorum_device;
mod stored;
#[cfg(test)]
mod tests;
mod text;
mod ticket;

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{BootId, ExecStatus, NodeName, ResourceId, WallTime, base_id};

pub use links::Linker;
pub use lockspace::{LockspaceChange, LockspaceEvent};
pub use plan::{ActionList, PlannedAction, Reason, ResourceList};
pub use quorum_device::DeviceEvent;
pub use stored::Mention;
pub use text::list_within;
pub use ticket::TicketEvent;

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

/// The kind of an event that the journal records, with its fields.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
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
        /// The number of the plan.
        plan: u64,
        /// The reasons for the plan, as phrases.
        #[schemars(with = "Vec<String>")]
        reasons: Vec<Reason>,
        /// The actions as phrases, such as `start web on ser2`. A long list ends with `and N more`.
        #[schemars(with = "Vec<String>")]
        actions: ActionList,
    },
    /// A plan was aborted. Its running operations still finish.
    Aborted {
        plan: u64,
        #[schemars(with = "String")]
        reason: Reason,
    },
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
        /// The last lines that the agent printed during a failed operation, with secrets masked.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        output: Vec<String>,
        /// `true` if the result is the one that the plan expected.
        expected: bool,
        exec_time_ms: u64,
        /// The plan that waited for this result, if there is one and the recording version stores it.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        plan: Option<u64>,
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
        #[serde(default)]
        trigger: ClearTrigger,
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
    /// A node reported the warning in `text`.
    Warned {
        node: NodeName,
        #[schemars(skip)]
        text: String,
    },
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

/// The origin of a request to clear the failures and history of a resource.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum ClearTrigger {
    /// `pcs resource cleanup`.
    Cleanup,
    /// `pcs resource refresh`.
    Refresh,
    /// The cluster itself, because the records have expired or are outdated.
    Plan,
    /// Another version has recorded the event.
    #[default]
    #[serde(rename = "", other)]
    Unknown,
}

impl ClearTrigger {
    /// Returns the reason for the plan that follows the clearing of `resources`.
    pub fn reason(self, resources: Vec<ResourceId>) -> Reason {
        match self {
            Self::Cleanup => Reason::Cleanup(ResourceList(resources)),
            Self::Refresh => Reason::Refresh(ResourceList(resources)),
            Self::Plan | Self::Unknown => Reason::Outdated(ResourceList(resources)),
        }
    }
}

/// Splits the `client` of an event, such as `ser1/pcs`, into the node and the tool.
pub fn split_client(client: &str) -> (&str, &str) {
    client.split_once('/').unwrap_or((client, ""))
}

/// Returns `true` if `text` has `name` as a word, possibly with an instance number or a port.
pub fn mentions(text: &str, name: &str) -> bool {
    let is_end = |c: char| c.is_whitespace() || matches!(c, ',' | ';' | '(' | ')' | '[' | ']');
    text.contains(name)
        && text.split(is_end).map(|word| word.trim_end_matches([':', '.'])).any(|word| {
            word.strip_prefix(name).is_some_and(|rest| rest.is_empty() || rest.starts_with(':'))
        })
}

impl Mention<'_> {
    /// Returns `true` if this is the thing called `name`, or an instance of it.
    pub fn is(self, name: &str) -> bool {
        match self {
            Self::Resource(id) => id.as_str() == name || base_id(id.as_str()) == name,
            Self::Node(node) => node.as_str() == name,
            Self::Name(own) => own == name,
            Self::Unknown(text) => mentions(text, name),
        }
    }
}

impl JournalEvent {
    /// Parses a stored or streamed event of any version. Returns `None` if its kind is unknown.
    pub fn from_line(line: &str) -> Option<Self> {
        let mut event = serde_json::from_str(line).ok()?;
        // A line has one key `text`, so the description of a warning replaces the warning.
        if let Self::Warned { node, text } = &mut event
            && let Some(warning) = text.strip_prefix(&format!("{node}: "))
        {
            *text = warning.to_owned();
        }
        Some(event)
    }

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
        let is_among = |all: Vec<Mention<'_>>| all.into_iter().any(|one| one.is(name));
        self.node().is_some_and(|node| node.as_str() == name)
            || self.resource().is_some_and(|id| Mention::Resource(id).is(name))
            || match self {
                Self::Plan { reasons, actions, .. } => {
                    reasons.iter().map(Reason::mentions).any(is_among)
                        || actions.listed.iter().map(PlannedAction::mentions).any(is_among)
                }
                Self::Aborted { reason, .. } => is_among(reason.mentions()),
                Self::Changed { user, changes, subjects, .. } => {
                    user == name || is_in(subjects) || is_in(changes)
                }
                Self::FencingRequested { user, .. } => user == name,
                Self::PlanFailed { reason: text, .. }
                | Self::FencingFailed { reason: text, .. }
                | Self::Fenced { proof: text, .. }
                | Self::Warned { text, .. } => mentions(text, name),
                Self::SplitHealed { peer, resources, .. } => {
                    peer.as_str() == name
                        || resources.iter().any(|id| Mention::Resource(id).is(name))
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
