//! Destroys hosts at the end of the faults, so that their return cannot help the others.

use crmd::core::entry::NodeRecord;
use crmd::core::waiting::Waiting;
use model::NodeId;

use crate::invariants::healthy_node::Harm;
use crate::world::World;

impl World {
    /// Destroys some hosts, and sometimes reboots the others. One node that has a copy of the log and
    /// can run resources is left. Returns `false` if there is no such node.
    pub(crate) fn destroy_hosts(&mut self) -> bool {
        let can_serve = |node: &NodeId| {
            // Tickets and remote nodes work only in a cluster whose nodes have all met once.
            let log = self
                .hosts
                .get(node)
                .filter(|host| host.has_feature_level)
                .filter(|host| host.core.as_ref().is_none_or(|one| one.core.consensus().has_copy()))
                .and_then(|host| host.disk.read());
            self.setting.arbitrator != Some(*node) && log.is_some_and(|log| !log.blank)
        };
        let candidates: Vec<NodeId> = self.ids().into_iter().filter(can_serve).collect();
        // A promoted log that lacks the level wins over the survivor's.
        let needs_level = self.setting.has_ticket || !self.remote_hosts.is_empty();
        let is_new = (self.operator.has_given_up || needs_level)
            && self.hosts.values().any(|host| !host.has_feature_level);
        let is_ready = !is_new && self.client.configured && self.schedule.restored_node.is_none();
        let Some(survivor) = self.random.pick(&candidates).copied().filter(|_| is_ready) else {
            return false;
        };
        let (victim, reboots) = (self.any_other_node(survivor), self.random.permille(400));
        for node in self.ids() {
            if node == victim || (node != survivor && self.random.permille(600)) {
                self.note(|| format!("FAULT n{node} is destroyed"));
                self.causes.note(self.now, node, Harm::Serious);
                self.power_off(node, "it is destroyed");
                self.host(node).is_gone = true;
            } else if reboots || self.host(node).hang.is_some() {
                self.causes.note(self.now, node, Harm::Serious);
                self.reset(node, "its power went");
            }
        }
        // A revocation outside the log may have been known only to these hosts.
        self.ticket.loss.take_if(|loss| *loss == crate::state::ticket::Loss::UnloggedRevocation);
        true
    }

    /// Returns `true` if a DC advises the reboot of a lock holder that may have been cut off.
    pub(crate) fn is_told_to_reboot(&self, node: NodeId) -> bool {
        self.hosts.iter().any(|(id, host)| {
            let Some(core) = host.core.as_ref().map(|daemon| &daemon.core) else { return false };
            let advice = || Waiting::StillHere { node: core.name_of(node).into() };
            core.store().records().get(&node).is_some_and(NodeRecord::may_be_cut_off)
                && core.controller().waiting(self.daemon_clocks(*id)).contains(&advice())
        })
    }

    /// Reboots the hosts that would fence themselves because the reboot of `node` costs them their
    /// quorum, as the manual says. They would need their own reboot afterwards, and so on.
    pub(crate) fn reboot_dependents(&mut self, node: NodeId) {
        let left = self.hosts.values().filter(|host| !host.is_gone).count();
        let costs_quorum = left < self.hosts.len() && 2 * (left - 1) <= self.hosts.len();
        if !costs_quorum || self.setting.no_quorum_policy != "suicide" || self.is_remote(node) {
            return;
        }
        for other in self.ids() {
            if other != node && self.host(other).powered {
                self.causes.note(self.now, other, Harm::Serious);
                self.reset(other, "the operator reboots it, too");
            }
        }
    }

    /// Boots the destroyed hosts with their old disks.
    pub(crate) fn return_hosts(&mut self) {
        self.note(|| "the destroyed hosts return".to_owned());
        self.counts.lasting_losses += 1;
        for node in self.ids() {
            if std::mem::take(&mut self.host(node).is_gone) {
                self.host(node).supplies_off.clear();
                self.boot_later(node);
            }
        }
    }
}
