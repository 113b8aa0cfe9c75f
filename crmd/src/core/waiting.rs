//! Why nothing happens: what the controller is waiting for, for `pcs status`.

use std::fmt;

use serde::{Deserialize, Serialize};

use model::{NodeName, ResourceId, WallTime};

use super::interface::Fault;
use super::state::PendingOperation;

/// An operation under way for this long is mentioned in status, in milliseconds.
pub(super) const LONG_MS: u64 = 10_000;

/// Something that isn't as it should be, or is waited for.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum Waiting {
    /// The first plan waits for nodes that have not joined.
    FirstPlan {
        /// Whom.
        nodes: Vec<NodeName>,
        /// At most this long, in milliseconds from now.
        remaining_ms: u64,
    },
    /// A member does not answer; it is planned as if its resources were active.
    Silent {
        /// Who.
        node: NodeName,
    },
    /// A member has missed its deadline. It is fenced if fencing is enabled.
    Unresponsive {
        /// The member.
        node: NodeName,
        /// The reason.
        fault: Fault,
    },
    /// A member on which nothing was started does not respond, and counts as stopped.
    NotJoined {
        /// The member.
        node: NodeName,
    },
    /// This partition has no quorum.
    NoQuorum {
        /// What no-quorum-policy says.
        policy: String,
    },
    /// Fencing is wanted and there is no device: no resource is started.
    NoFenceDevice,
    /// A node must be fenced before its resources can be recovered.
    Fencing {
        /// Whom.
        node: NodeName,
        /// What stands in the way.
        reason: String,
    },
    /// The scheduler gave no plan.
    PlanFailed {
        /// What it died of.
        reason: String,
    },
    /// Order constraints make actions wait for each other.
    Circle {
        /// `start web on ser2` …
        actions: Vec<String>,
    },
    /// An operation is under way for longer than usual.
    Operation {
        /// The resource.
        resource: ResourceId,
        /// Where.
        node: NodeName,
        /// `start` …
        action: String,
        /// How long, in milliseconds.
        since_ms: u64,
        /// How long it may take, where this node knows.
        limit_ms: Option<u64>,
    },
    /// The log has not taken this node's record: nothing is started there before that.
    Record {
        /// Whose.
        node: NodeName,
    },
    /// A node was fenced, and is a member all the same: it has lost its storage or network, and not its power.
    StillHere {
        /// Whose.
        node: NodeName,
    },
    /// A node has returned without a reboot after it was cut off from its storage or network.
    Quarantine {
        /// The node.
        node: NodeName,
    },
    /// A node is leaving; its resources are being stopped.
    Leaving {
        /// Who.
        node: NodeName,
        /// What could not be stopped there, and is not tried again.
        stuck: Vec<String>,
    },
    /// The whole cluster is in maintenance mode.
    Maintenance,
}

/// Returns what a node that does not decide can tell from the status section: which operations take
/// long.
pub(super) fn seen_from_afar<'a>(
    pending: impl Iterator<Item = &'a PendingOperation>,
    now: WallTime,
) -> Vec<Waiting> {
    let since =
        |operation: &PendingOperation| u64::try_from(now.0 - operation.since.0).unwrap_or(0);
    let long = pending.filter(|operation| since(operation) >= LONG_MS);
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
                    // its time begins when the agent does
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
