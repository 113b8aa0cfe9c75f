//! Collects the feature levels of the nodes, and keeps features from nodes that lack them.
//! [`model::feature`] has the table of features, and decides.
//!
//! Each node announces its level in its responses to pings. When all nodes of corosync.conf have
//! announced a higher level than the log has, the DC writes the lowest of them to the log. Every
//! version carries that entry, so the level stays known while nodes are absent.
//!
//! The DC checks each change of the configuration. If its version has no such check, the node that
//! receives the change from the tool checks it instead.

use crmd::core::Now;
use crmd::core::entry::Entry;
use crmd::core::interface::Duty;
use membership::raft;
use model::NodeId;
use model::feature::Levels;

use super::interface::Output;
use super::message::{Ask, Change, ToolId};
use super::node_core::NodeCore;
use super::state::Pending;
use super::store::{self, FEATURE_LEVEL};
use super::work::StoreOperation;
use super::{size, take_over};

/// The interval at which the DC repeats its proposal of a new level.
const RETRY_MS: u64 = 2_000;

/// The level of the first version that checks features and unfencings as the DC.
const CHECKING_LEVEL: u32 = 4;

impl NodeCore {
    /// Returns the last level that a node has announced, or `None` if it has not responded yet.
    pub fn level_of(&self, node: NodeId) -> Option<u32> {
        self.roster().level_of(node)
    }

    /// Returns the levels of the log and of all nodes of corosync.conf.
    pub(super) fn levels(&self) -> Levels {
        self.roster().levels()
    }

    /// Proposes a higher feature level if this node is the DC and all nodes support it.
    pub(super) fn raise_feature_level(&mut self, now: Now) {
        if self.duty() == Duty::Dc
            && self.store.feature_level() < FEATURE_LEVEL
            && self.peers.reports.may_raise_level(now.monotonic)
            && let Some(level) = self.levels().next_recorded()
        {
            self.peers.reports.note_raise(now.monotonic + RETRY_MS);
            let id = self.log.requests.open(Pending::FeatureLevel);
            let data = store::encode(&Entry::FeatureLevel(level));
            self.notify_consensus(now, raft::Event::Propose { id, data });
        }
    }

    /// Returns `true` if another node is the DC, and may not check what this version checks there.
    pub(super) fn has_older_dc(&self) -> bool {
        self.duty() == Duty::Member
            && self.dc().is_some_and(|dc| self.level_of(dc) < Some(CHECKING_LEVEL))
    }

    /// Routes a local tool's change. If the DC may not check its features and the cluster lacks one,
    /// the change is first tried on this node's configuration.
    pub(super) fn route_checked(
        &mut self,
        now: Now,
        id: ToolId,
        change: Change,
        out: &mut Vec<Output>,
    ) {
        let is_edit = change.action != model::ticket::CHANGE_ACTION
            && change.action != take_over::ACTION
            && size::admit_text(&change.xml).is_ok();
        if self.has_older_dc() && is_edit && !self.levels().allow_all() {
            self.with_store(now, StoreOperation::Check { id, change }, out);
        } else {
            self.route_request(now, id, Ask::Change(change), out);
        }
    }
}
