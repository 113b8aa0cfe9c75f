//! Chooses a node that enforces the loss of a ticket in a partition with quorum but without a DC.
//!
//! If too many disks are full, the log elects no leader, and the resources stay as they are. That
//! is safe within one cluster, but another site is about to start the resources of a lost ticket.
//! So one member becomes a coordinator, which can stop resources, until there is a DC again.

use model::NodeId;

use super::state::Tickets;
use crate::core::peer_reports::PeerReport;

impl Tickets {
    /// Returns the member that stands in for the DC because a ticket is lost, if one is needed. A
    /// member with a working log is preferred, because its configuration is current.
    pub(in crate::core) fn stand_in(
        &self,
        leaderless_members: impl FnOnce() -> Option<Vec<(NodeId, PeerReport)>>,
    ) -> Option<NodeId> {
        let members = self.is_at_standstill().then(leaderless_members)??;
        let is_needed = members.iter().any(|(_, report)| report.has_unlogged_loss);
        let best = members.iter().min_by_key(|(node, report)| (!report.has_log, *node));
        best.filter(|_| is_needed).map(|(node, _)| *node)
    }
}
