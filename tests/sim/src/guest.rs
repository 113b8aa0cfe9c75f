//! Simulates the virtual machine of the guest node, which runs while its resource is active.

use model::{NodeId, ResourceId};

use crate::state::remotes::{GUEST, VM};
use crate::world::World;

impl World {
    /// Boots or ends the guest, after its resource has started or stopped on `node`.
    pub(crate) fn follow_vm(&mut self, node: NodeId) {
        let is_active = self.host(node).active.contains(&ResourceId::from(VM));
        if is_active && self.remotes.guest_host.is_none() {
            self.remotes.guest_host = Some(node);
            self.power_on(GUEST);
        } else if !is_active && self.remotes.guest_host == Some(node) {
            let was_busy = self.host(GUEST).may_run_resources();
            self.counts.guest_losses += u64::from(was_busy);
            self.remotes.guest_host = None;
            self.power_off(GUEST, "its virtual machine has ended");
            // The guest's resources are known to be stopped as soon as the virtual machine is.
            let mut lost = std::mem::take(&mut self.host(GUEST).lost_with);
            let host = self.host(node);
            if !host.powered {
                host.lost_with.append(&mut lost);
            }
        }
    }
}
