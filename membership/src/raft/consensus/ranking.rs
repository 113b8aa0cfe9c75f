//! Decides which of two logs with different lineages is kept.

use model::NodeId;

use super::Consensus;
use super::peers::Greeting;
use crate::raft::event::ResetReason;
use crate::raft::lineage::{self, Weight};

impl Consensus {
    /// Returns the first criterion by which diverged logs are compared: the last promotion, then
    /// `admin_epoch`. Both travel in one number, so that earlier versions choose the same winner.
    pub(super) fn rank(&self) -> u64 {
        self.last_promotion().saturating_add(self.version.0)
    }

    /// Returns the reason for giving way if a peer's log was promoted without this node.
    pub(super) fn given_up_by(&self, theirs: &Greeting) -> Option<ResetReason> {
        let promotion =
            lineage::promotion(&theirs.lineage).filter(|one| !self.own.lineage.contains(one))?;
        let was_promoted =
            lineage::promotion(&self.own.lineage).is_some_and(|own| !theirs.lineage.contains(own));
        // A member can miss the promotion, and then continue with the nodes that were given up.
        let last_term = self.phase.raw().map_or(0, |raw| raw.raft.raft_log.last_term());
        let is_covered =
            |term: &u64| (*term == 0 || last_term <= *term) && self.own.writes <= promotion.writes;
        let has_consented =
            promotion.witnesses.get(&self.config.node.0).is_some_and(is_covered) && !was_promoted;
        (!has_consented).then_some(ResetReason::GivenUp {
            has_changes: was_promoted || self.version.1 > promotion.salt,
        })
    }

    /// Returns `true` if this node must discard its log in favor of a peer's diverged log.
    ///
    /// A node without data loses. Otherwise the CIB version, the number of entries since the logs
    /// diverged and the node ID decide. These values never decrease, so the two nodes cannot both
    /// lose.
    pub(super) fn loses(&self, from: NodeId, theirs: &Greeting, fork: usize) -> bool {
        let holds =
            |blank: bool, untouched: bool| u8::from(!blank) + u8::from(!blank && !untouched);
        let mine_holds = holds(self.blank, self.is_untouched());
        let they_hold = holds(theirs.blank, theirs.untouched);
        if mine_holds != they_hold {
            return mine_holds < they_hold;
        }
        let mine = Weight {
            admin_epoch: self.rank(),
            epoch: self.version.1,
            entries_since_fork: lineage::entries_since(&self.own.lineage, fork, self.own.writes),
            node: self.config.node,
        };
        let other = Weight {
            admin_epoch: theirs.admin_epoch,
            epoch: theirs.epoch,
            entries_since_fork: lineage::entries_since(&theirs.lineage, fork, theirs.writes),
            node: from,
        };
        other.wins(&mine)
    }

    /// Returns `true` if a peer's log was promoted later, but cannot get a leader that would send a
    /// copy. This node keeps its own log meanwhile, which may become the last one.
    pub(super) fn must_await_leader(&self, theirs: &Greeting) -> bool {
        theirs.is_stuck
            && self.has_copy()
            && lineage::promoted_at(&theirs.lineage) > self.last_promotion()
    }

    /// Records that the log of `node` has had `promotion`. A later one ends this log's elections.
    pub(super) fn note_promotion(&mut self, node: NodeId, promotion: u64) {
        self.promoted_elsewhere.insert(node, promotion);
        if self.superseded_by().is_some() {
            self.forget_leader();
        }
    }
}
