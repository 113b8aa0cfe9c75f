//! The group of nodes as one of them sees it: one value, taken at one moment, for tools and the status.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::{BootId, Incarnation, NodeId};

/// A link's number: the N of `ringN_addr`.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub struct LinkId(pub u8);

impl fmt::Display for LinkId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// The group as this node sees it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupStatus {
    /// `cluster_name`.
    pub cluster_name: String,
    /// `transport`.
    pub transport: String,
    /// This node; 0 only in an empty status.
    pub local: u32,
    /// Number of the view that holds; none before the first.
    pub view: Option<u64>,
    /// Votes of the view.
    pub quorum: Quorum,
    /// Why it is or is not quorate, in a sentence.
    pub explanation: String,
    /// All nodes of corosync.conf by number, this one too.
    pub nodes: Vec<NodeStatus>,
    /// Silence that makes a peer lost, in milliseconds.
    pub token_ms: u64,
    /// The longest time this node's own heartbeat thread stood still in the last day.
    pub longest_pause_ms: u64,
    /// The heartbeat thread has real-time scheduling.
    pub real_time: bool,
    /// What somebody should look at, as long as it lasts.
    pub warnings: Vec<String>,
}

/// One node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeStatus {
    /// Its number.
    pub id: NodeId,
    /// Its name.
    pub name: String,
    /// Its votes: those it announces, else the file's.
    pub votes: u32,
    /// It is in the view.
    pub member: bool,
    /// How it is heard.
    pub contact: ContactState,
    /// Its packets arrive and cannot be read; a warning says why.
    #[serde(default)]
    pub unreadable: bool,
    /// Milliseconds since its last heartbeat.
    pub silent_ms: Option<u64>,
    /// Its boot, where known.
    pub boot: Option<BootId>,
    /// The incarnation of its node daemon, where known.
    pub incarnation: Option<Incarnation>,
    /// `config_version` of its corosync.conf, where known.
    pub conf_version: Option<u64>,
    /// How often it came into the view since this node started.
    pub joins: u32,
    /// Its links by number.
    pub links: Vec<LinkStatus>,
}

/// How a node is heard.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ContactState {
    /// It is this node.
    Local,
    /// Both hear each other.
    Mutual,
    /// It is heard but does not hear us.
    OneWay,
    /// It leaves in order.
    Leaving,
    /// Nothing is heard of it.
    Silent,
}

/// One link of a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LinkStatus {
    /// Its number.
    pub link: LinkId,
    /// The node's address on it; its name there as long as that has no address.
    pub address: String,
    /// Heartbeats of the node come in on it; for this node itself always true.
    pub up: bool,
}

impl GroupStatus {
    /// Returns one node.
    pub fn node(&self, id: u32) -> Option<&NodeStatus> {
        self.nodes.iter().find(|node| node.id.0 == id)
    }

    /// Returns the members of the view.
    pub fn members(&self) -> impl Iterator<Item = &NodeStatus> {
        self.nodes.iter().filter(|node| node.member)
    }
}

/// Whether a view is a quorum, and the numbers that say why.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Quorum {
    /// Whether it is.
    pub quorate: bool,
    /// Votes expected.
    pub expected: u32,
    /// The most that was ever expected.
    pub highest_expected: u32,
    /// Votes of the members.
    pub total: u32,
    /// Votes needed.
    pub needed: u32,
    /// `two_node` holds.
    pub two_node: bool,
    /// `wait_for_all` holds (whether or not it was satisfied).
    pub wait_for_all: bool,
    /// `last_man_standing` holds.
    pub last_man_standing: bool,
    /// `auto_tie_breaker` holds.
    pub auto_tie_breaker: bool,
    /// `allow_downscale` holds.
    pub allow_downscale: bool,
    /// Enough votes, but these were not seen yet (`wait_for_all`).
    pub waiting_for: Vec<NodeId>,
    /// Exactly half the votes, and the tie breaker's half.
    pub by_tie_breaker: bool,
    /// The others have removed this node from the cluster.
    #[serde(default)]
    pub removed: bool,
}

impl Quorum {
    /// Returns the flags as corosync-quorumtool spells and orders them.
    pub fn flags(&self) -> String {
        let all = [
            (self.two_node, "2Node"),
            (self.quorate, "Quorate"),
            (self.wait_for_all, "WaitForAll"),
            (self.last_man_standing, "LastManStanding"),
            (self.auto_tie_breaker, "AutoTieBreaker"),
            (self.allow_downscale, "AllowDownscale"),
        ];
        all.into_iter().filter(|(on, _)| *on).map(|(_, name)| name).collect::<Vec<_>>().join(" ")
    }

    /// Returns in a sentence why the view is or is not a quorum; `name` tells a node's name.
    pub fn explain(&self, name: impl Fn(NodeId) -> String) -> String {
        let Self { total, needed, expected, .. } = self;
        if self.removed {
            return "not quorate: this node was removed from the cluster".to_owned();
        }
        if !self.waiting_for.is_empty() {
            let missing: Vec<String> = self.waiting_for.iter().map(|id| name(*id)).collect();
            return format!(
                "not quorate: waiting for {} to be seen once (wait_for_all); start what is \
                 missing, or run 'pcs quorum unblock' if it is certainly off",
                missing.join(", ")
            );
        }
        match (self.quorate, self.by_tie_breaker) {
            (true, true) => format!(
                "quorate: {total} of {expected} votes are half, and auto_tie_breaker decides for \
                 this half"
            ),
            (true, false) if self.two_node && *needed == 1 => {
                format!("quorate: {total} of {expected} votes; two_node lets one node go on alone")
            }
            (true, false) => {
                format!("quorate: {total} of {expected} votes, {needed} are needed")
            }
            (false, _) => {
                format!("not quorate: {total} of {expected} votes, {needed} are needed")
            }
        }
    }
}
