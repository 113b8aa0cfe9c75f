//! The conditions that the controller is waiting for, as shown by `pcs status`.

use std::fmt;

use serde::{Deserialize, Serialize};

use model::{NodeName, ResourceId, WallTime};

use super::interface::Fault;
use super::state::PendingOperation;

/// The duration after which a pending operation is shown in the status, in milliseconds.
pub(super) const LONG_OPERATION_MS: u64 = 10_000;

/// A problem or pending condition that keeps the controller from making progress.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum Waiting {
    /// The first plan waits for nodes that have not joined.
    FirstPlan {
        /// The nodes that have not joined.
        nodes: Vec<NodeName>,
        /// The maximum remaining wait, in milliseconds.
        remaining_ms: u64,
    },
    /// A member does not respond. Plans assume that its resources are still active.
    Silent { node: NodeName },
    /// A member has missed its deadline. It is fenced if fencing is enabled.
    Unresponsive { node: NodeName, fault: Fault },
    /// A member on which nothing was started does not respond, and counts as stopped.
    NotJoined { node: NodeName },
    /// This partition has no quorum.
    NoQuorum {
        /// The value of `no-quorum-policy`.
        policy: String,
    },
    /// Fencing is enabled but no fence device is configured, so no resource is started.
    NoFenceDevice,
    /// A node must be fenced before its resources can be recovered.
    Fencing {
        node: NodeName,
        /// The reason why the fencing has not completed.
        reason: String,
    },
    /// The scheduler failed to produce a plan.
    PlanFailed {
        /// The scheduler's error message.
        reason: String,
    },
    /// Order constraints form a dependency cycle.
    Circle {
        /// The actions in the cycle, such as `start web on ser2`.
        actions: Vec<String>,
    },
    /// An operation has been pending for longer than usual.
    Operation {
        resource: ResourceId,
        node: NodeName,
        /// The name of the action, such as `start`.
        action: String,
        /// The time since the operation was requested, in milliseconds.
        since_ms: u64,
        /// The operation's timeout, if this node knows it.
        limit_ms: Option<u64>,
    },
    /// A node's record is not committed to the replicated log yet. No resource starts on the node
    /// until it is.
    Record { node: NodeName },
    /// A node was fenced but is still a member, because the device cut off its storage or network
    /// and not its power.
    StillHere { node: NodeName },
    /// A node has returned without a reboot after it was cut off from its storage or network.
    Quarantine { node: NodeName },
    /// A node is shutting down, and its resources are being stopped.
    Leaving {
        node: NodeName,
        /// The resources whose stop failed and will not be retried.
        stuck: Vec<String>,
    },
    /// The whole cluster is in maintenance mode.
    Maintenance,
}

/// Returns the long-running operations in the status section. Used on nodes other than the DC or
/// coordinator.
pub(super) fn long_running_operations<'a>(
    pending: impl Iterator<Item = &'a PendingOperation>,
    now: WallTime,
) -> Vec<Waiting> {
    let since =
        |operation: &PendingOperation| u64::try_from(now.0 - operation.since.0).unwrap_or(0);
    let long = pending.filter(|operation| since(operation) >= LONG_OPERATION_MS);
    long.map(|operation| Waiting::Operation {
        resource: operation.resource.clone(),
        node: operation.node.clone(),
        action: operation.action.clone(),
        since_ms: since(operation),
        limit_ms: None,
    })
    .collect()
}

impl fmt::Display for Waiting {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::FirstPlan { nodes, remaining_ms } => {
                let names: Vec<&str> = nodes.iter().map(NodeName::as_str).collect();
                write!(
                    f,
                    "waiting for {} to join, at most {} s, before anything is started",
                    names.join(", "),
                    remaining_ms.div_ceil(1000)
                )
            }
            Self::Silent { node } => write!(
                f,
                "{node} is a member but its executor does not answer; its resources are taken to be active there"
            ),
            Self::Unresponsive { node, fault } => {
                let cause = match fault {
                    Fault::Executor => "its executor (lrmd) does not respond",
                    Fault::Connection => "its heartbeats arrive, but its messages do not",
                };
                write!(
                    f,
                    "the state of the resources on {node} is unknown: {cause}; they start elsewhere when {node} is fenced, or switched off"
                )
            }
            Self::NotJoined { node } => write!(
                f,
                "{node} sends heartbeats but has not joined, and gets no resources; check its executor (lrmd), its firewall and its MTU"
            ),
            Self::NoQuorum { policy } => match policy.as_str() {
                "ignore" => f.write_str("no quorum, which no-quorum-policy=ignore overrides: UNSAFE"),
                "freeze" => f.write_str("no quorum: what runs goes on, nothing is started (no-quorum-policy=freeze)"),
                "demote" => f.write_str("no quorum: promoted resources are demoted, others stopped (no-quorum-policy=demote)"),
                "fence" | "suicide" => write!(f, "no quorum: this partition is to be fenced (no-quorum-policy={policy})"),
                _ => write!(f, "no quorum: resources are stopped (no-quorum-policy={policy})"),
            },
            Self::NoFenceDevice => f.write_str(
                "no resource is started: stonith-enabled is true and there is no fence device; create one with `pcs stonith create`, or, where data may be risked, `pcs property set stonith-enabled=false`",
            ),
            Self::Fencing { node, reason } => {
                write!(f, "{node} must be confirmed off before its resources start elsewhere: {reason}")
            }
            Self::PlanFailed { reason } => {
                write!(f, "the scheduler could not make a plan, nothing is changed: {reason}")
            }
            Self::Circle { actions } => write!(
                f,
                "order constraints make these wait for each other, so none of them is done: {}; 'pcs resource explain' of one of them names the constraints",
                actions.join(", ")
            ),
            Self::Operation { resource, node, action, since_ms, limit_ms } => {
                let seconds = since_ms / 1000;
                match limit_ms {
                    // The timeout only starts when the agent does, so a queued operation can exceed
                    // it.
                    Some(limit) if since_ms > limit => write!(
                        f,
                        "{action} of {resource} was asked of {node} {seconds} s ago, which has not begun it or cannot end it"
                    ),
                    Some(limit) => write!(
                        f,
                        "{action} of {resource} on {node} is under way for {seconds} s; it is ended after {} s",
                        limit.div_ceil(1000)
                    ),
                    None => write!(f, "{action} of {resource} on {node} is under way for {seconds} s"),
                }
            }
            Self::Record { node } => {
                write!(f, "the log has not yet taken the record of {node}; nothing is started there before that")
            }
            Self::StillHere { node } => write!(
                f,
                "{node} was fenced, and its heartbeats still arrive: its fence device cuts off storage or network, and not the power. Nothing is started there; reboot {node} to bring it back"
            ),
            Self::Quarantine { node } => write!(
                f,
                "{node} was fenced and has returned without a reboot. It is unfenced when all its resources have stopped; if one cannot be stopped, reboot {node}"
            ),
            Self::Leaving { node, stuck } if stuck.is_empty() => {
                write!(f, "{node} is leaving; its resources are being stopped")
            }
            Self::Leaving { node, stuck } => {
                let (names, first) = (stuck.join(", "), stuck.first().map_or("", String::as_str));
                write!(
                    f,
                    "{node} cannot leave: {names} could not be stopped there; mend that and run 'pcs resource cleanup {first}', or give the node up with 'pcs cluster kill' there"
                )
            }
            Self::Maintenance => {
                f.write_str("maintenance-mode is true: resources are neither started, stopped nor monitored")
            }
        }
    }
}
