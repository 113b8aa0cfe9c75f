//! Simulates the virtual machine of the guest node and the containers of the bundle. Each runs while
//! its resource is active, and shares the power, the cable and the storage access of its host.

use model::NodeId;
use model::remote::{Endpoint, PORT};

use crate::state::bundle::{self, CONTROL_PORT, REPLICAS, Replica};
use crate::state::remotes::GUESTS;
use crate::world::World;

impl World {
    /// Returns the host on which a guest runs.
    pub(crate) fn host_of_guest(&self, guest: NodeId) -> Option<NodeId> {
        self.remotes.guest_hosts.get(&guest).copied()
    }

    /// Returns the guests that run on `node`.
    pub(crate) fn guests_on(&self, node: NodeId) -> Vec<NodeId> {
        let here = self.remotes.guest_hosts.iter().filter(|(_, host)| **host == node);
        here.map(|(guest, _)| *guest).collect()
    }

    /// Boots or ends the guests whose resources have started or stopped on `node`.
    ///
    /// Storage fencing leaves a guest running. Only one copy is simulated, so that guest ends when
    /// a host with storage access starts its successor.
    pub(crate) fn follow_containers(&mut self, node: NodeId) {
        for (guest, container) in GUESTS {
            match (self.host(node).active.contains(container), self.host_of_guest(guest)) {
                (true, None) => self.boot_guest(guest, node),
                (true, Some(former)) => {
                    if self.host(node).has_storage && !self.host(former).has_storage {
                        self.end_guest(guest, container, former);
                        self.boot_guest(guest, node);
                    }
                }
                (false, Some(host)) if host == node => self.end_guest(guest, container, node),
                (false, Some(_) | None) => {}
            }
        }
    }

    fn boot_guest(&mut self, guest: NodeId, node: NodeId) {
        self.remotes.guest_hosts.insert(guest, node);
        self.share_storage_with_guests(node);
        self.host(guest).crashed.clear();
        self.power_on(guest);
    }

    fn end_guest(&mut self, guest: NodeId, container: &str, node: NodeId) {
        let losses = u64::from(self.host(guest).may_run_resources());
        if bundle::is_replica(guest) {
            self.counts.replica_losses += losses;
        } else {
            self.counts.guest_losses += losses;
        }
        self.remotes.guest_hosts.remove(&guest);
        self.power_off(guest, &format!("{container} has ended"));
        // The guest's resources are known to be stopped as soon as its container is.
        let mut lost = std::mem::take(&mut self.host(guest).lost_with);
        if !self.host(node).powered {
            self.host(node).lost_with.append(&mut lost);
        } else if self.host(node).crashed.contains(container) {
            self.host(guest).crashed = lost;
        }
    }

    /// Gives the guests on `node` the storage access that their host has.
    pub(crate) fn share_storage_with_guests(&mut self, node: NodeId) {
        let has_storage = self.host(node).has_storage;
        for guest in self.guests_on(node) {
            self.host(guest).has_storage = has_storage;
        }
    }

    /// Returns the host that receives a connection to `endpoint`, which is meant for `wanted`.
    ///
    /// The endpoint of a replica is its address or a port of its host. That port leads to whichever
    /// replica runs there.
    pub(crate) fn listener_at(&self, endpoint: &Endpoint, wanted: NodeId) -> Option<NodeId> {
        let Some(setting) = self.setting.bundle.filter(|_| bundle::is_replica(wanted)) else {
            return Some(wanted);
        };
        let listens = |replica: &Replica| {
            let Some(node) = self.host_of_guest(replica.host) else { return false };
            if setting.has_addresses {
                let host = self.find_host(node);
                host.is_some_and(|host| host.active.contains(replica.address))
                    && endpoint.host == replica.ip
                    && endpoint.port == PORT
            } else {
                endpoint.host == format!("n{node}") && endpoint.port == CONTROL_PORT
            }
        };
        let listeners = REPLICAS.into_iter().filter(listens).map(|replica| replica.host);
        listeners.max_by_key(|host| *host == wanted)
    }
}
