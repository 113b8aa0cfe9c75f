//! The names and versions of the nodes, for `NodeCore` and for the state machines that it contains.

use crmd::core::Controller;
use membership::raft::Consensus;
use model::feature::{Feature, Levels, NodeLevel};
use model::{NodeId, View};

use super::interface::Settings;
use super::message::{Caller, Outcome};
use super::peer_reports::PeerReports;
use super::store::{FEATURE_LEVEL, Store};

/// A read-only view of what this node knows about each node.
pub(super) struct Roster<'a> {
    pub(super) settings: &'a Settings,
    pub(super) view: &'a View,
    pub(super) store: &'a Store,
    pub(super) consensus: &'a Consensus,
    pub(super) controller: &'a Controller,
    pub(super) peer_reports: &'a PeerReports,
}

impl Roster<'_> {
    /// Returns a node's name, or `node <ID>` if the name is unknown.
    pub(super) fn name_of(&self, node: NodeId) -> String {
        let removed = || self.controller.seen_nodes().find(|seen| seen.0 == node);
        match self.settings.nodelist.get(&node).or_else(|| self.controller.remote_name(node)) {
            Some(name) => name.to_string(),
            None => removed().map_or_else(|| format!("node {node}"), |(_, name)| name.to_owned()),
        }
    }

    /// Returns the current members other than this node.
    pub(super) fn others(&self) -> Vec<NodeId> {
        self.view.members.keys().copied().filter(|node| *node != self.settings.me).collect()
    }

    pub(super) fn shares_log(&self, node: NodeId) -> bool {
        node == self.settings.me || self.consensus.has_met(node)
    }

    /// Returns `HOST/TOOL` for a request that the member `from` has received. The client of a
    /// caller on a remote node has its host already.
    pub(super) fn recorded_client(&self, from: NodeId, caller: &Caller) -> String {
        match caller.client.contains('/') {
            true => caller.client.clone(),
            false => format!("{}/{}", self.name_of(from), caller.client),
        }
    }

    /// Returns the last level that a node has announced, or `None` if it has not responded yet.
    pub(super) fn level_of(&self, node: NodeId) -> Option<u32> {
        if node == self.settings.me {
            return Some(FEATURE_LEVEL);
        }
        self.peer_reports.get(node).map(|report| report.level)
    }

    /// Returns the levels of the log and of all nodes of corosync.conf.
    pub(super) fn levels(&self) -> Levels {
        let node = |id: &NodeId| NodeLevel {
            name: self.name_of(*id),
            level: self.level_of(*id),
            is_member: self.view.members.contains_key(id),
        };
        Levels::new(self.store.feature_level(), self.settings.nodelist.keys().map(node).collect())
    }

    /// Checks that the cluster may begin to use `feature`.
    ///
    /// # Errors
    /// Returns an error that names the nodes to upgrade or to start.
    pub(super) fn require_feature(&self, feature: Feature) -> Result<(), Outcome> {
        let checked = self.levels().require(feature);
        checked.map_err(|refusal| Outcome::refused(refusal.exit_code(), refusal.to_string()))
    }
}
