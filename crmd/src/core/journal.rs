//! The entries of the cluster's event journal. They are structured for searching, and `Display`
//! formats them for users.

use std::fmt;

use serde::{Deserialize, Serialize};

use model::{BootId, ExecStatus, NodeName, OcfCode, ResourceId, WallTime};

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
    /// A node became the DC or a coordinator.
    TookOver {
        dc: NodeName,
        /// `false` if the node only coordinates a partition without quorum.
        quorate: bool,
    },
    /// A member joined and reported its operation history.
    Joined {
        node: NodeName,
        boot: BootId,
        /// The number of already running operations that the DC adopted.
        adopted: usize,
    },
    /// A member did not respond to the join request. Its resources are assumed to be active.
    Silent { node: NodeName },
    /// A member left the cluster or was lost.
    Lost {
        node: NodeName,
        /// `true` if the node shut down cleanly.
        orderly: bool,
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
        /// The trigger: `cleanup`, `refresh` or `plan`.
        by: String,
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
    },
    /// A node reported a warning.
    Warned { node: NodeName, text: String },
    /// A node requested a clean shutdown.
    LeaveAsked { node: NodeName },
    /// A leaving node has stopped its resources and may shut down.
    MayLeave { node: NodeName },
}

impl fmt::Display for JournalEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::TookOver { dc, quorate: true } => write!(f, "{dc} is DC"),
            Self::TookOver { dc, quorate: false } => {
                write!(f, "{dc} coordinates a partition without quorum")
            }
            Self::Joined { node, boot: _, adopted: 0 } => write!(f, "{node} joined"),
            Self::Joined { node, boot: _, adopted } => {
                write!(f, "{node} joined with {adopted} operations under way, taken over")
            }
            Self::Silent { node } => write!(
                f,
                "{node} does not answer the join; going on as if its resources were active"
            ),
            Self::Lost { node, orderly: true } => write!(f, "{node} left"),
            Self::Lost { node, orderly: false } => write!(f, "{node} is lost"),
            Self::Plan { plan, reasons, actions } => {
                write!(f, "plan {plan} because {}: ", reasons.join(", "))?;
                match actions.as_slice() {
                    [] => f.write_str("nothing to do"),
                    actions => f.write_str(&actions.join(", ")),
                }
            }
            Self::Aborted { plan, reason } => write!(f, "plan {plan} broken off: {reason}"),
            Self::Finished { plan, done, skipped: 0 } => {
                write!(f, "plan {plan} complete: {done} actions")
            }
            Self::Finished { plan, done, skipped } => {
                write!(f, "plan {plan} over: {done} actions done, {skipped} not carried out")
            }
            Self::PlanFailed { plan, reason } => {
                write!(f, "plan {plan} could not be made, nothing is changed: {reason}")
            }
            Self::Operation {
                resource,
                node,
                action,
                interval_ms,
                rc,
                target_rc,
                status,
                exit_reason,
                expected,
                exec_time_ms,
            } => {
                let action = match (action.as_str(), interval_ms) {
                    ("monitor", 0) => "probe",
                    (action, _) => action,
                };
                write!(f, "{action} of {resource} on {node}")?;
                match interval_ms {
                    0 => {}
                    whole if whole % 1000 == 0 => write!(f, " (every {} s)", whole / 1000)?,
                    part => write!(f, " (every {part} ms)")?,
                }
                let is_done = *status == ExecStatus::Done;
                let result = if is_done { OcfCode::from_code(*rc).text() } else { status.text() };
                write!(f, ": {result} after {exec_time_ms} ms")?;
                if !exit_reason.is_empty() {
                    write!(f, " ({exit_reason})")?;
                }
                if !expected && *target_rc != 0 {
                    let wanted = OcfCode::from_code(*target_rc).text();
                    write!(f, "; expected was '{wanted}'")?;
                }
                Ok(())
            }
            Self::FailCount { resource, node, operation, count } => {
                // Strip the interval from a name such as `monitor_10000`.
                let action = operation.rsplit_once('_').map_or(&**operation, |(action, _)| action);
                write!(f, "fail count of {resource} on {node} is {count} after a failed {action}")
            }
            Self::Cleared { resource, node, by } => {
                write!(f, "history of {resource} on {node} cleared by {by}")
            }
            Self::FencingFailed { node, reason } => {
                write!(f, "{node} must be fenced and cannot be: {reason}")
            }
            Self::Fenced { node, proof } => write!(f, "{node} is confirmed off: {proof}"),
            Self::Changed { user, client, changes, more } => {
                let (host, tool) = client.split_once('/').unwrap_or((client, ""));
                write!(f, "{user} changed the configuration on {host}")?;
                if !tool.is_empty() {
                    write!(f, " with {tool}")?;
                }
                write!(f, ": {}", changes.join("; "))?;
                if *more > 0 {
                    write!(f, "; and {more} more changes")?;
                }
                Ok(())
            }
            Self::Warned { node, text } => write!(f, "{node}: {text}"),
            Self::LeaveAsked { node } => {
                write!(f, "{node} asks to leave; its resources are stopped first")
            }
            Self::MayLeave { node } => write!(f, "{node} has nothing running and may leave"),
        }
    }
}

impl JournalEvent {
    /// Returns the resource that the event concerns, for structured logging.
    pub fn resource(&self) -> Option<&ResourceId> {
        match self {
            Self::Operation { resource, .. }
            | Self::FailCount { resource, .. }
            | Self::Cleared { resource, .. } => Some(resource),
            Self::TookOver { .. }
            | Self::Joined { .. }
            | Self::Silent { .. }
            | Self::Lost { .. }
            | Self::Plan { .. }
            | Self::Aborted { .. }
            | Self::Finished { .. }
            | Self::PlanFailed { .. }
            | Self::FencingFailed { .. }
            | Self::Fenced { .. }
            | Self::Changed { .. }
            | Self::Warned { .. }
            | Self::LeaveAsked { .. }
            | Self::MayLeave { .. } => None,
        }
    }

    /// Returns the node that the event concerns, for structured logging.
    pub fn node(&self) -> Option<&NodeName> {
        match self {
            Self::TookOver { dc: node, .. }
            | Self::Joined { node, .. }
            | Self::Silent { node }
            | Self::Lost { node, .. }
            | Self::Operation { node, .. }
            | Self::FailCount { node, .. }
            | Self::Cleared { node, .. }
            | Self::FencingFailed { node, .. }
            | Self::Fenced { node, .. }
            | Self::Warned { node, .. }
            | Self::LeaveAsked { node }
            | Self::MayLeave { node } => Some(node),
            Self::Plan { .. }
            | Self::Aborted { .. }
            | Self::Finished { .. }
            | Self::PlanFailed { .. }
            | Self::Changed { .. } => None,
        }
    }
}
