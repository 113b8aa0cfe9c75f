//! The reasons for which a run is refused or stops, and the observations that it reports.

use std::fmt;

use model::Interval;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::run::Operation;

/// A condition for which a run waits.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "for", rename_all = "snake_case")]
pub enum Awaited {
    /// The cluster has nothing left to do.
    Idle,
    /// The cluster on the node has stopped.
    Stop { node: String },
    /// The pcsd of the node responds after a boot.
    Boot { node: String },
    /// The node has joined the cluster.
    Join { node: String },
    /// The replicas of the service are ready for a promotion.
    Replicas { service: String },
}

/// An obstacle, a surprise or an observation of a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "kind", rename_all = "snake_case")]
#[schemars(rename = "RunFinding")]
pub enum Finding {
    /// The status shows this problem.
    #[schemars(extend("x-group" = "Findings that prevent a step"))]
    Unhealthy { problem: String },
    /// The node is not online.
    NodeAbsent { node: String },
    /// A node or the whole cluster is in maintenance. This can also stop a run during a step.
    Maintenance {
        /// The node, or `None` for the whole cluster.
        node: Option<String>,
    },
    /// The other nodes would have no quorum without the node.
    QuorumLoss { node: String },
    /// No other node can take over these resources, so the step would leave them stopped or without
    /// a promoted instance.
    LastCopy { node: String, resources: Vec<String> },
    /// These resources do not leave the node, for example because they are unmanaged.
    NotEmptied { node: String, resources: Vec<String> },
    /// The emptied node still uses shared storage that no resource controls, so its stop would get
    /// it fenced.
    LockspacesKept { node: String, lockspaces: Vec<String> },
    /// The step would interrupt services that its plan has not shown.
    PlanChanged { services: Vec<String> },
    /// The pcsd of the node cannot be used. This can also stop a run during a step.
    HostUnreachable { node: String, reason: String },
    /// The hook cannot run on the node.
    HookUnavailable {
        node: String,
        hook: String,
        /// The error, or `None` if the hook does not exist.
        reason: Option<String>,
    },
    /// The host has neither systemd nor a program `reboot`.
    CannotReboot { node: String },

    /// An agent has failed.
    #[schemars(extend("x-group" = "Findings that stop a run during a step"))]
    OperationFailed { operation: Operation, reason: String },
    /// The service does not move to the node.
    NotMoved { service: String, node: String },
    /// No node has taken over these resources.
    ServiceDown { resources: Vec<String> },
    /// A node has left that the step should not have touched, or not yet.
    NodeLost { node: String },
    /// The node could not be fenced.
    FencingFailed { node: String, reason: String },
    /// The nodes `others` have gone down during the fencing of `node`.
    WrongNodeDown { node: String, others: Vec<String> },
    /// The fencing was reported as done, but the host has kept running: it still has its boot ID.
    NotRebooted { node: String },
    /// The hook has failed on the node.
    HookFailed {
        node: String,
        hook: String,
        reason: String,
        /// The end of what the hook printed.
        output: String,
        /// The file on the node that has the whole output.
        log: String,
    },
    /// The cluster or a host has refused a request of the run.
    RequestFailed { reason: String },
    /// A user has stopped the cluster on the node that the step had taken down.
    StoppedByUser { node: String },
    /// The cluster was started on a node between its stop and its reboot.
    StartedEarly { node: String },
    /// A user has removed the constraint or the standby of the run.
    HoldRemoved,
    /// A user has put the node in standby, so that its replicas cannot return.
    LeftInStandby { node: String },
    /// The command of `--check` still fails after the step. `node` is the node that the step was
    /// about.
    CheckFailed { node: String, reason: String },
    /// The `pcs` command that runs the check on the node has ended, or has not reported.
    CheckerLost { node: String },
    /// A wait has reached its time limit.
    TimedOut { awaited: Awaited, limit_ms: u64 },

    /// The operation came near its timeout.
    #[schemars(extend("x-group" = "Findings that are only reported"))]
    NearTimeout { operation: Operation, duration_ms: u64, timeout_ms: u64 },
    /// The operation was not in the plan.
    Unplanned { operation: Operation },
    /// The operation was planned, and did not happen.
    Omitted { operation: Operation },
}

impl Finding {
    /// Returns `true` if the finding is only a difference from the predicted operations.
    pub fn is_difference(&self) -> bool {
        matches!(self, Self::Unplanned { .. } | Self::Omitted { .. })
    }
}

impl fmt::Display for Awaited {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Idle => f.write_str("the cluster has not become idle"),
            Self::Stop { node } => write!(f, "the cluster on {node} has not stopped"),
            Self::Boot { node } => write!(f, "pcsd on {node} has not responded after a boot"),
            Self::Join { node } => write!(f, "{node} has not joined the cluster"),
            Self::Replicas { service } => {
                write!(f, "the replicas of {service} have not become ready for a promotion")
            }
        }
    }
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unhealthy { problem } => write!(f, "the cluster is not healthy: {problem}"),
            Self::NodeAbsent { node } => {
                write!(f, "{node} is not online; 'pcs status' says why")
            }
            Self::Maintenance { node: Some(node) } => {
                write!(f, "{node} is in maintenance. To end that: pcs node unmaintenance {node}")
            }
            Self::Maintenance { node: None } => f.write_str(
                "the cluster is in maintenance mode. To end that: pcs property set maintenance-mode=false",
            ),
            Self::QuorumLoss { node } => {
                write!(f, "the other nodes would have no quorum without {node}")
            }
            Self::LastCopy { node, resources } => write!(
                f,
                "no other node than {node} can take over {}; 'pcs resource explain {} \
                 --node-down={node}' says why",
                resources.join(", "),
                resources.first().map_or("ID", String::as_str)
            ),
            Self::NotEmptied { node, resources } => write!(
                f,
                "the cluster does not move {} away from {node}; 'pcs resource explain {}' says why",
                resources.join(", "),
                resources.first().map_or("ID", String::as_str)
            ),
            Self::LockspacesKept { node, lockspaces } => write!(
                f,
                "{node} runs no resource, but still uses shared storage (lockspace {}); unmount or \
                 deactivate it there",
                lockspaces.join(", ")
            ),
            Self::PlanChanged { services } => write!(
                f,
                "the next step would now interrupt {}, which its plan has not shown",
                services.join(", ")
            ),
            Self::HostUnreachable { node, reason } => {
                write!(f, "pcsd on {node} is needed, and cannot be used: {reason}")
            }
            Self::HookUnavailable { node, hook, reason: Some(reason) } => {
                write!(f, "the hook '{hook}' cannot run on {node}: {reason}")
            }
            Self::HookUnavailable { node, hook, reason: None } => {
                write!(f, "{node} has no hook '{hook}'; put it into /etc/systole/hooks there")
            }
            Self::CannotReboot { node } => {
                write!(f, "{node} has neither systemd nor a program 'reboot'")
            }
            Self::OperationFailed { operation, reason } => write!(
                f,
                "the {operation} failed: {reason}. Repair that, and clear what remains of the \
                 failure: pcs resource cleanup {}",
                operation.resource
            ),
            Self::NotMoved { service, node } => write!(
                f,
                "{service} does not move to {node}; 'pcs resource explain {service}' says why"
            ),
            Self::ServiceDown { resources } => {
                write!(f, "no node has taken over {}", resources.join(", "))
            }
            Self::NodeLost { node } => {
                write!(f, "{node} has left the cluster unexpectedly; see 'pcs status history'")
            }
            Self::FencingFailed { node, reason } => write!(
                f,
                "{node} could not be fenced: {reason}. Check its device: pcs stonith config"
            ),
            Self::WrongNodeDown { node, others } => write!(
                f,
                "{} went down when {node} was fenced. Check the outlets and cables of these nodes \
                 against 'pcs stonith config'",
                others.join(", ")
            ),
            Self::NotRebooted { node } => write!(
                f,
                "the fencing of {node} was reported as done, but {node} has kept running. Check \
                 its outlet against 'pcs stonith config'"
            ),
            Self::HookFailed { node, hook, reason, output, log } => {
                write!(f, "the hook '{hook}' failed on {node}: {reason}")?;
                if !log.is_empty() {
                    write!(f, ". Its output is in {log} there")?;
                }
                output.lines().try_for_each(|line| write!(f, "\n    {line}"))
            }
            Self::RequestFailed { reason } => write!(f, "a request failed: {reason}"),
            Self::StoppedByUser { node } => write!(
                f,
                "an administrator has stopped the cluster on {node}; to go on, first run 'pcs cluster start {node}'"
            ),
            Self::StartedEarly { node } => write!(
                f,
                "the cluster was started on {node} again before its reboot, so {node} was not rebooted"
            ),
            Self::HoldRemoved => f.write_str("somebody has removed its standby or its constraint"),
            Self::LeftInStandby { node } => write!(
                f,
                "somebody has put {node} in standby, so its replicas cannot return. To end that: \
                 pcs node unstandby {node}"
            ),
            Self::CheckFailed { node, reason } => write!(
                f,
                "the check fails after the step on {node}, although the cluster reports success: \
                 {reason}. Look for a firewall or a missing setting on {node}"
            ),
            Self::CheckerLost { node } => {
                write!(f, "the command that runs the check on {node} has ended")
            }
            Self::TimedOut { awaited, limit_ms } => {
                write!(f, "{awaited} within {}", Interval(*limit_ms).readable())
            }
            Self::NearTimeout { operation, duration_ms, timeout_ms } => write!(
                f,
                "the {operation} took {}, which is {} % of its timeout of {}",
                Interval(*duration_ms).readable(),
                duration_ms.saturating_mul(100) / timeout_ms.max(&1),
                Interval(*timeout_ms).readable()
            ),
            Self::Unplanned { operation } => write!(f, "the {operation} was not in the plan"),
            Self::Omitted { operation } => write!(f, "the planned {operation} did not happen"),
        }
    }
}
