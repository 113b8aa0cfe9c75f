//! The scheduler's model of one node.

use std::collections::BTreeMap;

use model::Score;

use crate::basics::index::ResourceIx;
use crate::basics::rules::Pairs;

/// The configuration and current state of a node.
#[derive(Clone, Debug, Default)]
#[allow(clippy::struct_excessive_bools, reason = "they are independent facts of the status")]
pub(crate) struct Node {
    pub(crate) id: String,
    pub(crate) name: String,
    /// `true` for a remote, guest or bundle node, which runs only Pacemaker Remote and is not a
    /// cluster member.
    pub(crate) remote: bool,
    /// `true` for a node of type `ping`, which can never run resources.
    pub(crate) ping: bool,
    /// `true` for a bundle node, which runs only its bundled resource.
    pub(crate) exclusive: bool,
    pub(crate) score: Score,
    pub(crate) attributes: Pairs,
    pub(crate) utilization: BTreeMap<String, i64>,
    pub(crate) online: bool,
    pub(crate) standby: bool,
    pub(crate) standby_on_fail: bool,
    pub(crate) pending: bool,
    pub(crate) unclean: bool,
    /// `true` if no status of the node has been seen since the cluster started.
    pub(crate) unseen: bool,
    pub(crate) shutdown: bool,
    pub(crate) expected_up: bool,
    pub(crate) dc: bool,
    pub(crate) maintenance: bool,
    /// `true` if the node's history lists resources that were left running when the cluster was
    /// stopped on it.
    pub(crate) left_running: bool,
    pub(crate) discovery: bool,
    pub(crate) requires_reset: bool,
    pub(crate) was_fenced: bool,
    pub(crate) remote_maintenance: bool,
    /// `true` if a remote node stays offline although its connection starts.
    pub(crate) is_absent: bool,
    /// The names of the cluster nodes that cannot reach a remote node.
    pub(crate) unreachable_from: Vec<String>,
    pub(crate) needs_router: RouterNeed,
    /// `true` if a cluster node connects to a remote node only because no other one may.
    pub(crate) is_last_router: bool,
    /// `true` if a remote node runs nothing, and is not expected to connect at once.
    pub(crate) is_slow: bool,
    pub(crate) unpacked: bool,
    /// The connection resource of a remote node.
    pub(crate) connection: Option<ResourceIx>,
    pub(crate) running: Vec<ResourceIx>,
    /// The sum of the priorities of the resources running on the node.
    pub(crate) priority: i64,
    /// The feature set of the node's daemons, if known.
    pub(crate) feature_set: Option<String>,
}

/// The condition under which a remote node must connect or be fenced.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum RouterNeed {
    #[default]
    None,
    /// Its history is complete, and has an active resource that the cluster manages.
    IfActive,
    /// It may run resources that its history lacks.
    Always,
}

impl Node {
    /// Returns `true` for a remote node that must connect or be fenced, and has not failed.
    pub(crate) fn can_be_spared(&self) -> bool {
        match self.needs_router {
            RouterNeed::None => false,
            RouterNeed::IfActive => self.unseen,
            RouterNeed::Always => self.unseen || !self.unclean,
        }
    }
}
