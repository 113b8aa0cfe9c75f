//! The state of the lockspaces on one node, for `dlm_tool`, the resource agent and `pcs status`.

use std::collections::{BTreeMap, BTreeSet};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use model::NodeId;

use super::volume::Volume;

/// The lockspaces in the kernel of one node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Report {
    pub lockspaces: BTreeMap<String, LocalLockspace>,
    /// The lockspaces whose GFS2 has withdrawn and is still mounted. The kernel may have released
    /// them.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub withdrawn: BTreeSet<String>,
    /// The lockspaces for which this node must be fenced, each with the members that cannot replay
    /// its journal otherwise.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub unreplayable: BTreeMap<String, Vec<NodeId>>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub stale: Vec<StaleVolume>,
    /// `true` if the daemon can read [`Refusal::LinkDown`](super::link::Refusal::LinkDown).
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub knows_link_down: bool,
}

/// A shared volume that has grown, and may still have its old size on a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StaleVolume {
    pub volume: Volume,
    pub cause: StaleCause,
}

/// The reason why a [`StaleVolume`] is reported.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum StaleCause {
    /// The volume is too small on this node, and its refresh has failed for this reason.
    Failure(String),
    /// The volume is too small on this node, and its refresh has not ended in time.
    Delay,
    /// This other member has not responded.
    Silence(NodeId),
}

/// One lockspace in the kernel of a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LocalLockspace {
    pub phase: Phase,
    /// The last change for which this node has stopped the lockspace.
    pub change: u64,
    /// The members with which the lockspace was last started here.
    pub members: Vec<NodeId>,
    /// The reason why locking is paused, or `None` if the lockspace runs.
    pub pause: Option<Pause>,
}

/// The progress of the program that uses a lockspace.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum Phase {
    /// The program waits until the lockspace has started, as during a mount.
    Joining,
    Joined,
    /// The program waits until this node is no longer a member, as during an unmount.
    Leaving,
}

/// The reason why a lockspace does not run on a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum Pause {
    /// The local node daemon is not running.
    NodeDaemon,
    /// This node has no quorum.
    Quorum,
    /// These nodes are lost and not yet confirmed off. Each is a member of this or another
    /// lockspace.
    Fencing(Vec<NodeId>),
    /// This node's request is not in the log yet.
    Log,
    /// The `dlm_controld` of these members has not confirmed the last change.
    Members(Vec<NodeId>),
    /// The cluster does not count this node as a member. The lockspace never runs here again.
    Expelled,
}
