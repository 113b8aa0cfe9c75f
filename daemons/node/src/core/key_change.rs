//! Tells a change of the cluster key which nodes it must not leave out.

use membership::core::rules::Fate;
use membership::key_change::DaemonState;
use model::group::{ContactState, GroupStatus};

use super::node_core::NodeCore;

impl NodeCore {
    /// Returns the facts that a key change depends on. `group` is the status of the heartbeats.
    pub fn key_change_state(&self, group: &GroupStatus) -> DaemonState {
        let heard = group.nodes.iter().filter(|node| node.contact != ContactState::Silent);
        // A lost node may only be cut off, and could not return without the key.
        let awaits_fencing = self.view.quorate && self.policy.fencing;
        let lost = self.absent_nodes().into_iter();
        let lost = lost.filter(|node| awaits_fencing && self.fate(*node) == Fate::Unknown);
        let members = self.view.members.keys().copied();
        DaemonState {
            is_quorate: self.view.quorate,
            serves_alone: self.policy.ignores_quorum || self.going_alone.may_start_alone(),
            may_run: heard.map(|node| node.id).chain(members).chain(lost).collect(),
        }
    }
}
