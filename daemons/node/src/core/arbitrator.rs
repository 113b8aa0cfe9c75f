//! The behavior of the node daemon on an arbitrator, which votes and stores the replicated log but
//! runs no resources.
//!
//! An arbitrator must be able to win an election, because it may have the newest log. It then
//! transfers leadership to an ordinary node, and acts as the DC only if no such node takes over.

use crmd::core::{self as controller, Now};
use membership::raft;
use model::NodeId;

use super::node_core::NodeCore;
use super::state::Pending;

impl NodeCore {
    /// Tells the controller and the fencer which nodes corosync.conf makes arbitrators.
    pub(super) fn publish_arbitrators(&mut self, now: Now) {
        let arbitrators = self.settings.arbitrators.clone();
        self.notify_controller(now, controller::Event::Arbitrators(arbitrators));
        self.publish_own_role(now);
    }

    /// Tells the fencer whether this node may run fence agents. A node that still runs resources
    /// may, whatever corosync.conf says.
    pub(super) fn publish_own_role(&mut self, now: Now) {
        let is_arbitrator = self.is_arbitrator();
        if is_arbitrator != self.fencer.is_arbitrator() {
            self.notify_fencer(now, stonithd::core::Event::Arbitrator(is_arbitrator));
        }
    }

    pub(super) fn is_arbitrator(&self) -> bool {
        let me = self.settings.me;
        self.settings.arbitrators.contains(&me)
            && self.store.records().get(&me).is_none_or(|record| !record.may_run())
    }

    /// Returns `true` if this node is an arbitrator and the only member. It must not act for the
    /// cluster, because the last ordinary node continues without fencing it.
    pub(super) fn is_lone_arbitrator(&self) -> bool {
        self.is_arbitrator() && self.view.members.len() == 1
    }

    /// Offers leadership to an ordinary node if this node is an arbitrator and leads the log.
    pub(super) fn offer_leadership(&mut self, now: Now) {
        if !self.is_arbitrator() || self.is_leaving() {
            return;
        }
        let leadership = self.log.leadership();
        if let Some(leader) = leadership.leader.filter(|_| !leadership.is_leader) {
            self.log.succession.follow(leader);
        }
        if !leadership.acting {
            return;
        }
        let voters = self.consensus.voters();
        let may_lead = |node: &NodeId| {
            voters.contains(node)
                && self.peers.connected().contains(node)
                && !self.settings.arbitrators.contains(node)
                && self.leaving.may_succeed(*node)
                && !self.fencer.targets().any(|target| target.node == Some(*node))
        };
        let candidates: Vec<NodeId> = self.others().into_iter().filter(may_lead).collect();
        if let Some(to) = self.log.succession.begin(now.monotonic, &candidates) {
            let id = self.log.requests.open(Pending::Succession);
            self.notify_consensus(now, raft::Event::TransferLeadership { id, to });
        }
    }

    /// Returns `true` while this node expects another node to take over leadership.
    pub(super) fn awaits_successor(&self) -> bool {
        self.log.succession.is_pending()
    }
}
