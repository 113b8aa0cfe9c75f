//! The lockspaces of the kernel's lock manager, from which GFS2, OCFS2, lvmlockd and cluster MD
//! take their locks.

mod problems;
#[cfg(test)]
mod tests;
mod text;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use problems::problems;

use crate::time::Time;

/// A lockspace, as the nodes of one partition see it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Lockspace {
    pub name: String,
    pub state: LockspaceState,
    /// The members in the replicated log, followed by the nodes that are joining or were expelled.
    pub members: Vec<LockspaceMember>,
    /// The lost nodes that must be confirmed off before locking resumes. Each is a member of this
    /// or another lockspace. Empty unless the state is `awaits_fencing`.
    pub awaited: Vec<AwaitedNode>,
    /// The time at which locking stopped, unless the lockspace runs.
    pub pause_time: Option<Time>,
}

/// The state of locking in a lockspace.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum LockspaceState {
    /// Locking works.
    Running,
    /// Locking has stopped for a moment, as it does for each mount and unmount.
    Changing,
    /// Locking is paused until a lost node is confirmed off.
    AwaitsFencing,
    /// Locking is paused on the members in this partition, which has no quorum.
    NoQuorum,
    /// A change does not finish, usually because a member's `dlm_controld` does not take part.
    Stalled,
    /// Locking hangs, because the first link is down between members.
    LinkDown,
    /// Only expelled nodes still have the lockspace.
    Expelled,
    /// This partition has no quorum and no member. The lockspace may run in another partition.
    #[serde(other)]
    Unknown,
}

/// A node that uses a lockspace.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LockspaceMember {
    pub node: String,
    pub state: MemberState,
}

/// The state of one node in a lockspace.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(rename = "LockspaceMemberState")]
pub enum MemberState {
    /// The node takes part in locking.
    Running,
    /// The node's request to join is not in the replicated log yet.
    Joining,
    /// The node's `dlm_controld` has not confirmed the last change of the members.
    Unconfirmed,
    /// The node's `dlm_controld` is not running.
    NoDaemon,
    /// The node is not in this partition, or has rebooted since it joined.
    Lost,
    /// The cluster has removed the node, whose kernel still has the lockspace.
    Expelled,
    /// The node has stopped locking, and waits for the others.
    #[serde(other)]
    Paused,
}

/// A lost node for whose fencing a lockspace waits.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct AwaitedNode {
    pub node: String,
    pub fencing: FencingState,
    /// The reason why the fencing has failed or is on hold.
    pub reason: Option<String>,
}

/// The progress of an awaited fencing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(rename = "AwaitedFencingState")]
pub enum FencingState {
    /// The fencing is in progress or about to begin, and no attempt has failed.
    Running,
    /// No fence device and no watchdog is configured.
    NoDevice,
    /// `stonith-enabled` is false.
    Disabled,
    /// The node is confirmed off or has rebooted, which is not in the replicated log yet.
    Confirmed,
    /// An attempt has failed, or the fencing waits for an operator.
    #[serde(other)]
    Failed,
}

impl Lockspace {
    /// Returns `true` if the kernel of `node` has the lockspace, or had it when the node was lost.
    pub fn has_member(&self, node: &str) -> bool {
        self.members.iter().any(|member| member.node == node)
    }

    /// Returns `true` unless locking is paused for longer than an ordinary change takes.
    pub fn is_running(&self) -> bool {
        matches!(self.state, LockspaceState::Running | LockspaceState::Changing)
    }

    /// Returns the number of members in the replicated log, including lost ones.
    pub fn member_count(&self) -> usize {
        self.nodes(|state| !matches!(state, MemberState::Joining | MemberState::Expelled)).len()
    }

    /// Returns the names of the nodes whose state is selected.
    pub fn nodes(&self, is_selected: impl Fn(MemberState) -> bool) -> Vec<&str> {
        let selected = self.members.iter().filter(|member| is_selected(member.state));
        selected.map(|member| member.node.as_str()).collect()
    }

    /// Returns the members whose `dlm_controld` holds up a change.
    pub fn unresponsive_nodes(&self) -> Vec<&str> {
        self.nodes(|state| matches!(state, MemberState::NoDaemon | MemberState::Unconfirmed))
    }
}
