//! This node's contact with the other node daemons.

use std::collections::BTreeSet;

use model::NodeId;

use super::pings::Pings;
use super::withdrawal::Withdrawal;
use crate::core::peer_reports::PeerReports;

/// The connections to the peers, their responses, and this node's retreat if they do not respond.
#[derive(Debug, Default)]
pub(in crate::core) struct Peers {
    connected: BTreeSet<NodeId>,
    pub(in crate::core) pings: Pings,
    pub(in crate::core) reports: PeerReports,
    pub(in crate::core) withdrawal: Withdrawal,
}

impl Peers {
    /// Returns the peers to which this node has a working connection.
    pub(in crate::core) fn connected(&self) -> &BTreeSet<NodeId> {
        &self.connected
    }

    pub(in crate::core) fn connect(&mut self, node: NodeId) {
        self.connected.insert(node);
    }

    pub(in crate::core) fn disconnect(&mut self, node: NodeId) {
        self.connected.remove(&node);
    }
}
