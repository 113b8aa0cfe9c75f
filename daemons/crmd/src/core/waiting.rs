//! The conditions that the controller is waiting for, as shown by `pcs status`.

use serde::{Deserialize, Serialize};

use model::journal::PlannedAction;
use model::{NodeName, ResourceId, WallTime};

use super::interface::{Fault, FencingProgress};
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
    /// A member has been unresponsive for too long. It is fenced if fencing is enabled.
    Unresponsive { node: NodeName, fault: Fault },
    /// A member does not respond. It counts as stopped, because no resource was started on it.
    NotJoined { node: NodeName },
    /// This partition has no quorum.
    NoQuorum {
        /// The value of `no-quorum-policy`.
        policy: String,
    },
    /// Fencing is enabled but no fence device is configured, so no resource is started.
    NoFenceDevice,
    /// A node must be fenced before its resources can be recovered.
    Fencing { node: NodeName, progress: FencingProgress },
    /// The next plan is held back by `transition-delay`.
    TransitionDelay {
        /// The time since the first change that made a new plan necessary, in milliseconds.
        elapsed_ms: u64,
        remaining_ms: u64,
    },
    /// The scheduler failed to produce a plan.
    PlanFailed {
        /// The scheduler's error message.
        reason: String,
    },
    /// Order constraints form a dependency cycle.
    Circle {
        /// The actions in the cycle, such as `start web on ser2`.
        actions: Vec<PlannedAction>,
    },
    /// An operation has been pending for longer than usual, or a new plan waits for it.
    Operation {
        resource: ResourceId,
        node: NodeName,
        /// The name of the action, such as `start`.
        action: String,
        /// The time since the operation was requested, in milliseconds.
        since_ms: u64,
        /// The operation's timeout, if this node knows it.
        limit_ms: Option<u64>,
        /// The related resources whose actions wait for the end of the operation.
        waiting: Vec<ResourceId>,
    },
    /// A node's state is not committed to the replicated log yet. No resource starts on the node
    /// until it is.
    Record { node: NodeName },
    /// A node was fenced but is still a member, because the device cut off its storage or network
    /// and not its power.
    StillHere { node: NodeName },
    /// A node was fenced by cutting off its storage or network, and has rejoined without rebooting.
    /// With `is_doubt`, only a partition that was given up can have fenced it.
    Quarantine {
        node: NodeName,
        #[serde(default)]
        is_doubt: bool,
    },
    /// A node is shutting down, and its resources are being stopped.
    Leaving {
        node: NodeName,
        /// The resources whose stop failed and will not be retried.
        stuck: Vec<String>,
    },
    /// A remote node may run resources, and no member has a connection to it.
    RemoteNode {
        node: NodeName,
        /// The time until the node is fenced, in milliseconds.
        remaining_ms: u64,
        /// The resources whose actions wait, because they or their relatives could be active there.
        #[serde(default)]
        waiting: Vec<ResourceId>,
    },
    /// A remote node that the cluster will not fence may run resources, and has no connection.
    UnknownRemoteNode {
        node: NodeName,
        /// The resources whose actions wait, because they or their relatives could be active there.
        #[serde(default)]
        waiting: Vec<ResourceId>,
    },
    /// The whole cluster is in maintenance mode.
    Maintenance,
}

/// Returns the operations that the status section has shown as pending for a long time. Used on
/// nodes that do not execute plans themselves.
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
        waiting: Vec::new(),
    })
    .collect()
}
