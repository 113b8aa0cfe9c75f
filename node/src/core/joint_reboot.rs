//! Reboots several nodes for a partition that ignores quorum: all go off before any comes back.
//!
//! Otherwise the first one could rejoin the others before they are fenced. Their partition would then
//! outlive the fencing of all its members, and keep its resources.

use crmd::core::Now;
use membership::core::rules::Fate;
use model::NodeId;
use stonithd::core::Event;

use super::node_core::NodeCore;

impl NodeCore {
    /// Returns the absent nodes that must be fenced before this partition starts resources without quorum.
    fn unfenced_rivals(&self) -> Vec<NodeId> {
        let mut nodes = self.absent_nodes();
        nodes.retain(|node| self.starts_without_log() && self.fate(*node) == Fate::Unknown);
        nodes
    }

    /// Returns `true` if a reboot of `node` must leave it off for now, and remembers to complete it.
    pub(super) fn defer_boot(&mut self, node: NodeId) -> bool {
        // Neither sbd nor a storage device can switch a host on.
        let can_power_on = !self.policy.has_watchdog && !self.policy.unfencing;
        let rivals = self.unfenced_rivals();
        let is_deferred = can_power_on && rivals.contains(&node) && rivals.len() > 1;
        if is_deferred {
            self.deferred_boots.insert(node);
        }
        is_deferred
    }

    /// Switches the deferred nodes on once no other node needs a fencing.
    pub(super) fn complete_deferred_boots(&mut self, now: Now) {
        if self.deferred_boots.is_empty() || !self.unfenced_rivals().is_empty() {
            return;
        }
        for node in self.deferred_boots.clone() {
            if self.fencer.targets().all(|target| target.node != Some(node)) {
                self.deferred_boots.remove(&node);
                self.notify_fencer(now, Event::CompleteReboot(self.target(&self.name_of(node))));
            }
        }
    }
}
