//! Chooses a node that enforces the loss of a ticket in a partition with quorum but without a DC.
//!
//! If too many disks are full, the log elects no leader, and the resources stay as they are. That
//! is safe within one cluster, but another site is about to start the resources of a lost ticket.
//! So one member becomes a coordinator, which can stop resources, until there is a DC again.

use crmd::core::Now;
use crmd::core::interface::Duty;
use model::NodeId;

use crate::core::node_core::NodeCore;
use crate::core::peer_reports::PeerReport;
use crate::core::store::FEATURE_LEVEL;

impl NodeCore {
    /// Returns the facts that this node sends with its responses to pings.
    pub(in crate::core) fn own_report(&self) -> PeerReport {
        let has_log = self.log_stopped().is_none();
        PeerReport {
            level: FEATURE_LEVEL,
            is_leaderless: self.duty() != Duty::Dc
                && !(has_log && self.leadership.leader.is_some()),
            has_log,
            has_unlogged_loss: self.tickets.has_unlogged_loss(),
            guarded_view: self.guarded_view(),
            candidacy: self.mandate.candidacy(),
            is_giving_way: self.executor.is_giving_way(),
            may_serve: self.may_serve_without_log(self.settings.me),
            is_held: self.serving_node().is_some(),
            first_silent: self.pings.silent_peers().next(),
            clock: Some(self.tickets.stamp(self.settings.incarnation)),
            knows_visits: true,
        }
    }

    /// Returns the reports of all members if the partition has quorum and nobody controls it.
    fn leaderless_members(&self) -> Option<Vec<(NodeId, PeerReport)>> {
        let own = self.own_report();
        // A node that has booted alone has no resources to stop. As a coordinator it would fence its
        // peer, which may be in service.
        let has_booted_alone = || {
            self.view.members.len() == 1
                && self.absent_nodes().into_iter().any(|node| self.has_precedence(node))
        };
        if !own.is_leaderless || !self.view.quorate || self.is_survivor() || has_booted_alone() {
            return None;
        }
        let report = |node: &NodeId| {
            let report =
                if *node == self.settings.me { own } else { self.peer_reports.get(*node)? };
            report.is_leaderless.then_some((*node, report))
        };
        self.view.members.keys().map(report).collect()
    }

    /// Keeps track of how long the partition has been without a DC.
    pub(in crate::core) fn watch_for_standstill(&mut self, now: Now) {
        let is_leaderless = self.leaderless_members().is_some();
        self.tickets.note_leaderless(now.monotonic, is_leaderless);
    }

    /// Returns the member that stands in for the DC because a ticket is lost, if one is needed. A
    /// member with a working log is preferred, because its configuration is current.
    pub(in crate::core) fn ticket_stand_in(&self) -> Option<NodeId> {
        let members = self.tickets.is_at_standstill().then(|| self.leaderless_members())??;
        let is_needed = members.iter().any(|(_, report)| report.has_unlogged_loss);
        let best = members.iter().min_by_key(|(node, report)| (!report.has_log, *node));
        best.filter(|_| is_needed).map(|(node, _)| *node)
    }
}
