//! The facts about itself that a node sends with each response to a ping.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use model::{Monotonic, NodeId};

use super::message::Outcome;
use super::tickets::Stamp;

/// One node's facts. An earlier version sends none, which reads as the default.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct PeerReport {
    /// The feature level of the node's version.
    pub(super) level: u32,
    /// `true` if the node is not the DC and follows no leader of the log.
    pub(super) is_leaderless: bool,
    /// `true` if the node takes part in the log.
    pub(super) has_log: bool,
    /// `true` if the node knows of the end of a grant that is not in its log.
    pub(super) has_unlogged_loss: bool,
    /// The absent nodes that cannot run resources without a watchdog, according to the node's log.
    pub(super) guarded: Option<Guarded>,
    /// The node's claim to coordinate, if it has no quorum.
    pub(super) candidacy: Option<Candidacy>,
    /// `true` if the node may still run resources that a given-up partition has started.
    pub(super) is_giving_way: bool,
    /// `true` if the node ignores its missing quorum, and may run resources.
    pub(super) may_serve: bool,
    /// `true` if the node does not coordinate, because the cluster is in service elsewhere.
    pub(super) is_held: bool,
    /// The member with the lowest ID that does not respond to the node.
    pub(super) first_silent: Option<NodeId>,
    /// The time of the response, by which the delay of a ticket's lease is measured.
    pub(super) clock: Option<Stamp>,
    /// `true` if the node visits remote nodes on request, and allows for the leases of visitors.
    pub(super) knows_visits: bool,
    /// The value of `stonith-enabled`, if the node has a copy of the log.
    pub(super) has_fencing: Option<bool>,
}

/// The absent nodes of one view that cannot have started resources without a watchdog.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Guarded {
    pub(super) view: u64,
    pub(super) nodes: BTreeSet<NodeId>,
}

/// The age of a node's configuration, in one view without quorum.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Candidacy {
    pub(super) view: u64,
    /// The last promotion of the log, `admin_epoch` and `epoch`.
    pub(super) version: (u64, u64, u64),
}

/// The last report of each other node, and the attempts to record the level that they announce.
#[derive(Debug, Default)]
pub(super) struct PeerReports {
    reports: BTreeMap<NodeId, PeerReport>,
    /// The earliest time at which this node, as the DC, proposes a higher feature level.
    raise_level_at: Monotonic,
}

impl PeerReports {
    /// Records the report in a response to a ping.
    pub(super) fn note(&mut self, from: NodeId, response: &Outcome) {
        self.reports.insert(from, serde_json::from_str(&response.xml).unwrap_or_default());
    }

    /// Returns a node's last report, or `None` if the node has never responded to this daemon.
    pub(super) fn get(&self, node: NodeId) -> Option<&PeerReport> {
        self.reports.get(&node)
    }

    /// Returns `true` if a higher feature level may be proposed now.
    pub(super) fn may_raise_level(&self, now: Monotonic) -> bool {
        now >= self.raise_level_at
    }

    /// Records the proposal of a higher feature level, which may be repeated from `retry_at`.
    pub(super) fn note_raise(&mut self, retry_at: Monotonic) {
        self.raise_level_at = retry_at;
    }
}
