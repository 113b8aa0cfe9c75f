//! Runtime information about a cluster that is not in the CIB, as seen by one node.
//!
//! The node daemon sends it to the tools as JSON, and status displays render it. It can change
//! while the CIB stays the same.

use std::collections::BTreeMap;

use model::group::GroupStatus;
use serde::{Deserialize, Serialize};

use crate::events::Departure;
use crate::fencings::Fencing;
use crate::problem::Problem;

/// The runtime state of the cluster, as seen by one node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LiveInfo {
    /// `cluster_name` of corosync.conf.
    pub cluster_name: String,
    /// The name of the reporting node.
    pub local_node: String,
    /// The ID of the reporting node.
    pub local_id: u32,
    /// The program's version.
    pub version: String,
    /// The membership view number, which tools show as the sequence part of the ring ID.
    pub view: u64,
    /// `true` if this partition has quorum.
    pub quorate: bool,
    /// The DC, or the coordinator if this partition has no quorum.
    pub dc: Option<String>,
    /// `true` if the node in `dc` leads the replicated log.
    pub dc_has_log: bool,
    /// All nodes in `corosync.conf`, sorted by ID.
    pub nodes: Vec<LiveNode>,
    /// The state of the replicated log on this node.
    pub log: LiveLog,
    /// `true` if a transition is in progress. Always `false` on nodes other than the DC.
    pub busy: bool,
    /// The conditions that the controller is waiting for, one sentence each.
    pub waiting: Vec<String>,
    /// Problems that need attention, one sentence each. Examples are unsafe operation, mismatched
    /// authkeys and a disconnected executor.
    pub warnings: Vec<String>,
    /// The problems that the members of this partition report.
    #[serde(default)]
    pub problems: Vec<Problem>,
    /// The time of each warning about an event, in seconds since the epoch, keyed by the warning's
    /// text.
    #[serde(default)]
    pub noted: BTreeMap<String, i64>,
    /// The start time of each warning about an ongoing condition, in seconds since the epoch, keyed
    /// by the warning's text.
    #[serde(default)]
    pub since: BTreeMap<String, i64>,
    /// The fencing history, oldest first.
    #[serde(default)]
    pub fencings: Vec<Fencing>,
    /// `true` if this node's executor is connected.
    #[serde(rename = "hands_connected")]
    pub executor_connected: bool,
    /// `true` if this node is leaving the cluster.
    pub leaving: bool,
    /// Links, votes and quorum, as the heartbeat thread sees them.
    pub membership: GroupStatus,
}

/// One node of corosync.conf.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LiveNode {
    pub id: u32,
    pub name: String,
    /// `true` if the node is in the current membership view.
    pub member: bool,
    /// The node's addresses, one per link.
    pub addresses: Vec<String>,
    /// The node's departure, if the node is absent and its departure was recorded.
    #[serde(default)]
    pub away: Option<Departure>,
    /// For an absent node, `true` if its pcsd responds. `None` if that has not been checked.
    #[serde(default)]
    pub pcsd: Option<bool>,
}

/// The replicated log, as one node sees it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LiveLog {
    /// The name of the raft leader.
    pub leader: Option<String>,
    /// The raft term.
    pub term: u64,
    /// The generation of the log, which increases when the voters are changed by force.
    pub generation: u64,
    /// The names of the raft voters.
    pub voters: Vec<String>,
    /// The reason why no entry can be committed, if any.
    pub obstacle: Option<String>,
}
