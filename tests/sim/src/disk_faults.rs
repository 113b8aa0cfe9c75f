//! Full, wiped and restored disks.

use model::NodeId;
use node::core::Input;

use crate::disk::Disk;
use crate::world::{SimEvent, World};

impl World {
    /// Fails a write to a full disk.
    pub(crate) fn fail_write(&mut self, node: NodeId, life: u64) {
        if self.hosts.len() == 2 {
            // The node has to leave, and cannot record that.
            self.causes.mark_affected(node);
        }
        let Some(seq) = self.host(node).disk.fail() else { return };
        self.counts.disk_faults += 1;
        let input = Box::new(Input::PersistFailed { seq, error: "the disk is full".to_owned() });
        self.after(0, SimEvent::Input { node, life, input });
        let at = self.host(node).disk.full_until;
        self.at(at, SimEvent::DiskHasRoom { node, life });
    }

    /// Restarts a node daemon whose disk has room again, as its I/O layer does.
    pub(crate) fn disk_has_room(&mut self, node: NodeId, life: u64) {
        if self.daemon_of(node, life).is_some_and(|daemon| !daemon.core.is_leaving()) {
            self.record_fault_duration(0);
            self.kill_daemon(node, 20);
        }
    }

    /// Takes a copy of a host's disk, as the snapshot of a virtual machine does.
    pub(crate) fn back_up_disk(&mut self, node: NodeId) {
        let host = self.host(node);
        host.disk.backup = host.disk.read().map(|log| (log, host.last_view));
    }

    /// Returns `true` if all nodes have the whole log, so that no change is lost with one disk.
    pub(crate) fn may_lose_disk(&self) -> bool {
        let nodes = self.hosts.len();
        let mut daemons = self.hosts.values().map(|host| host.core.as_ref());
        nodes > 1
            && self.causes.faults() == 0
            && daemons
                .all(|one| one.is_some_and(|one| one.core.consensus().voters().len() == nodes))
    }

    /// Switches a host off, and boots it with an empty disk or, if `restores`, with its backup.
    pub(crate) fn replace_disk(&mut self, node: NodeId, restores: bool) {
        self.power_off(node, "its disk is replaced");
        self.counts.disk_faults += 1;
        let host = self.host(node);
        let (log, last_view) = host.disk.backup.take().filter(|_| restores).unzip();
        host.disk = Disk::with(log);
        host.last_view = last_view.unwrap_or(0);
        host.kept_revocations.clear();
        self.schedule.restored_node = last_view.map(|_| node);
        let end = self.draw_end(500, 6_000);
        self.at(end, SimEvent::PowerOn { node });
    }
}
