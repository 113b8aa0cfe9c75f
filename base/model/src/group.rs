//! A snapshot of cluster membership as seen by one node, for tools and status output.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::quorum_device::DeviceVote;
use crate::{BootId, Incarnation, NodeId};

/// A link's number: the N of `ringN_addr`.
#[derive(
    Clone,
    Copy,
    Debug,
    Default,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Hash,
    Serialize,
    Deserialize,
    JsonSchema,
)]
pub struct LinkId(pub u8);

impl fmt::Display for LinkId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// The cluster membership as seen by this node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct GroupStatus {
    /// The `cluster_name` from corosync.conf.
    pub cluster_name: String,
    /// The `transport` from corosync.conf.
    pub transport: String,
    /// The ID of this node. It is 0 only in an empty status.
    pub local: u32,
    /// The number of the current membership view, or `None` before the first view.
    pub view: Option<u64>,
    /// The quorum state of the current membership view.
    pub quorum: Quorum,
    /// A sentence that explains why the partition has or lacks quorum.
    pub explanation: String,
    /// All nodes in corosync.conf, including this node, ordered by ID.
    pub nodes: Vec<NodeStatus>,
    /// The token timeout: a peer that is silent for this long is declared lost.
    pub token_ms: u64,
    /// The longest stall of this node's heartbeat thread in the last day.
    pub longest_pause_ms: u64,
    /// `true` if the heartbeat thread has real-time scheduling.
    pub real_time: bool,
    /// The text of the current membership warnings.
    ///
    /// The node daemon fills it in for tools.
    pub warnings: Vec<String>,
    /// This node's connection to the quorum device.
    ///
    /// The node daemon fills it in for tools.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub device: Option<crate::quorum_device::DeviceStatus>,
}

/// The membership status of one node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "MemberStatus")]
pub struct NodeStatus {
    /// The `nodeid` in corosync.conf.
    pub id: NodeId,
    pub name: String,
    /// The number of votes that the node announces, or else the number in corosync.conf.
    pub votes: u32,
    /// `true` if the node is in the current membership view.
    pub member: bool,
    pub contact: ContactState,
    /// `true` if packets from the node arrive but cannot be decoded. A warning gives the reason.
    #[serde(default)]
    pub unreadable: bool,
    /// The time since the node's last heartbeat.
    pub silent_ms: Option<u64>,
    /// The node's boot ID, if known.
    pub boot: Option<BootId>,
    /// Identifies the current run of the node's daemon, if known.
    pub incarnation: Option<Incarnation>,
    /// The `config_version` in the node's corosync.conf, if known.
    pub conf_version: Option<u64>,
    /// The number of times the node has joined the membership view since the local node started.
    pub joins: u32,
    /// The node's links, ordered by link number.
    pub links: Vec<LinkStatus>,
}

/// The state of heartbeat traffic between the local node and another node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum ContactState {
    /// The node is the local node.
    Local,
    /// Heartbeats arrive in both directions.
    Mutual,
    /// The peer's heartbeats arrive, but the peer does not receive ours.
    OneWay,
    /// The peer is leaving the cluster gracefully.
    Leaving,
    /// No heartbeats arrive from the peer.
    Silent,
}

/// One link of a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LinkStatus {
    /// The link's number: the N of `ringN_addr`.
    pub link: LinkId,
    /// The node's address on this link, or its host name until the name is resolved.
    pub address: String,
    /// `true` if the node's heartbeats arrive on this link. Always `true` for the local node.
    pub up: bool,
}

impl GroupStatus {
    /// Returns the node with the given ID.
    pub fn node(&self, id: u32) -> Option<&NodeStatus> {
        self.nodes.iter().find(|node| node.id.0 == id)
    }

    /// Returns the nodes in the current membership view.
    pub fn members(&self) -> impl Iterator<Item = &NodeStatus> {
        self.nodes.iter().filter(|node| node.member)
    }
}

/// The quorum state of a membership view, with the vote counts and options that determine it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Quorum {
    /// `true` if the partition has quorum.
    pub quorate: bool,
    /// The number of expected votes.
    pub expected: u32,
    /// The highest number of expected votes so far.
    pub highest_expected: u32,
    /// The sum of the members' votes.
    pub total: u32,
    /// The number of votes required for quorum.
    pub needed: u32,
    /// `true` if `two_node` is in effect.
    pub two_node: bool,
    /// `true` if `wait_for_all` is in effect, even if all nodes have already been seen.
    pub wait_for_all: bool,
    /// `true` if `last_man_standing` is in effect.
    pub last_man_standing: bool,
    /// `true` if `auto_tie_breaker` is in effect.
    pub auto_tie_breaker: bool,
    /// `true` if `allow_downscale` is in effect.
    pub allow_downscale: bool,
    /// The IDs of the nodes that `wait_for_all` is still waiting for although there are enough
    /// votes.
    pub waiting_for: Vec<NodeId>,
    /// `true` if the partition has exactly half the votes and wins the tie breaker.
    pub by_tie_breaker: bool,
    /// `true` if the other nodes have removed this node from the cluster.
    #[serde(default)]
    pub removed: bool,
    /// The quorum device, if one is configured. `expected` includes its votes, and `total` includes
    /// them if it grants them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub device: Option<DeviceCount>,
    /// Set if the replicated log gives another result than the votes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub by_log: Option<ByLog>,
}

/// The part of a quorum device in the quorum.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct DeviceCount {
    /// The number of votes that the device has.
    pub votes: u32,
    /// Its vote on the current view, or `None` until it has answered.
    pub vote: Option<DeviceVote>,
}

/// The reason why the replicated log overrides the count of votes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum ByLog {
    /// No quorum: too few of the log's voters are present, so acknowledged changes may be
    /// missing.
    TooFewVoters,
    /// No quorum: half of the voters are present, and have not seen the others since they started.
    OthersNotSeen,
    /// Quorum: the missing nodes run nothing and have no vote in the log.
    OthersAreOff,
    /// Quorum: most nodes and most of the log's voters are present, so the quorum device cannot give
    /// quorum to the others.
    Majority,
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

    /// Returns a sentence that explains why the partition has or lacks quorum. `name` maps a node
    /// ID to its name.
    pub fn explain(&self, name: impl Fn(NodeId) -> String) -> String {
        let Self { total, needed, expected, .. } = self;
        if self.removed {
            return "not quorate: this node was removed from the cluster".to_owned();
        }
        if !self.waiting_for.is_empty() {
            let missing: Vec<String> = self.waiting_for.iter().map(|id| name(*id)).collect();
            return format!(
                "not quorate: waiting for {} to be seen once (wait_for_all); start the missing \
                 nodes, or run the command that 'pcs status' shows",
                missing.join(", ")
            );
        }
        let device = match self.device.map(|device| device.vote) {
            None => "",
            Some(None) => "; the quorum device has not answered yet",
            Some(Some(DeviceVote::Granted)) => "; the quorum device votes for this partition",
            Some(Some(DeviceVote::Denied)) => {
                "; the quorum device does not vote for this partition"
            }
            Some(Some(DeviceVote::Unreachable)) => "; the quorum device is unreachable",
        };
        let recover = "start them, or run the command that 'pcs status' shows";
        match self.by_log {
            Some(ByLog::TooFewVoters) => {
                return format!(
                    "not quorate: {total} of {expected} votes are enough, but the missing nodes may \
                     have newer changes; {recover}"
                );
            }
            Some(ByLog::OthersNotSeen) => {
                return format!(
                    "not quorate: {total} of {expected} votes are enough, but the missing nodes were \
                     not seen since this node started and may have continued alone; {recover}"
                );
            }
            Some(ByLog::OthersAreOff) => {
                return format!(
                    "quorate: {total} of {expected} votes, and all other nodes are stopped or \
                     confirmed off{device}"
                );
            }
            Some(ByLog::Majority) => {
                return format!("quorate: {total} of {expected} votes, from most nodes{device}");
            }
            None => {}
        }
        match (self.quorate, self.by_tie_breaker) {
            (true, true) => format!(
                "quorate: {total} of {expected} votes are half, and auto_tie_breaker decides for \
                 this half"
            ),
            (true, false) if self.two_node && *needed == 1 => {
                format!(
                    "quorate: {total} of {expected} votes; two_node lets one node continue alone"
                )
            }
            (true, false) => {
                format!("quorate: {total} of {expected} votes, {needed} are needed{device}")
            }
            (false, _) => {
                format!("not quorate: {total} of {expected} votes, {needed} are needed{device}")
            }
        }
    }
}
