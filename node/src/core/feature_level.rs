//! Raises the feature level of the replicated log once every node understands the newest entries.
//!
//! Each node announces its level in its responses to pings. When all nodes of corosync.conf have
//! announced the current level, the DC writes it to the log. Every version carries that entry, so
//! the level stays known while nodes are absent.

use crmd::core::Now;
use crmd::core::entry::Entry;
use crmd::core::interface::Duty;
use membership::raft;
use model::{ExitCode, NodeId};

use super::message::Outcome;
use super::node_core::NodeCore;
use super::state::Pending;
use super::store::{self, FEATURE_LEVEL};

/// The interval at which the DC repeats its proposal of a new level.
const RETRY_MS: u64 = 2_000;

impl NodeCore {
    /// Returns the other nodes of corosync.conf whose announced level satisfies `is_wanted`.
    fn nodes_with_level(&self, is_wanted: impl Fn(Option<u32>) -> bool) -> Vec<NodeId> {
        let others = self.settings.nodelist.keys().copied().filter(|id| *id != self.settings.me);
        others.filter(|node| is_wanted(self.peer_reports.get(*node).map(|one| one.level))).collect()
    }

    /// Proposes the current feature level if this node is the DC and all nodes support it.
    pub(super) fn raise_feature_level(&mut self, now: Now) {
        if self.duty() == Duty::Dc
            && self.store.feature_level() < FEATURE_LEVEL
            && now.monotonic >= self.raise_level_at
            && self.nodes_with_level(|level| level < Some(FEATURE_LEVEL)).is_empty()
        {
            self.raise_level_at = now.monotonic + RETRY_MS;
            let id = self.requests.open(Pending::FeatureLevel);
            let data = store::encode(&Entry::FeatureLevel(FEATURE_LEVEL));
            self.notify_consensus(now, raft::Event::Propose { id, data });
        }
    }

    /// Checks that all nodes, including absent ones, understand the current entries of the log.
    /// `feature` is a plural noun for the error message.
    ///
    /// # Errors
    /// Returns an error that names the nodes to upgrade or to start.
    pub(super) fn require_current_level(&self, feature: &str) -> Result<(), Outcome> {
        let names = |nodes: &[NodeId]| {
            nodes.iter().map(|node| self.name_of(*node)).collect::<Vec<_>>().join(", ")
        };
        let older = self.nodes_with_level(|level| level.is_some_and(|one| one < FEATURE_LEVEL));
        let mut unknown = self.nodes_with_level(|level| level.is_none());
        unknown.retain(|node| !self.view.members.contains_key(node));
        let text = if !older.is_empty() {
            format!(
                "{feature} need this version of Systole on all nodes; upgrade {}",
                names(&older)
            )
        } else if self.store.feature_level() >= FEATURE_LEVEL {
            return Ok(());
        } else if !unknown.is_empty() {
            format!(
                "{feature} need this version of Systole on all nodes, and the version of {} is not \
                 known; start the cluster there once, or remove the node",
                names(&unknown)
            )
        } else {
            let text = "nodes are still joining; nothing was done, try again in a moment";
            return Err(Outcome::refused(ExitCode::TempFail, text));
        };
        Err(Outcome::refused(ExitCode::UnimplementFeature, text))
    }
}
