//! A model of the kernel's lock manager, as `dlm_controld` and programs see it.
//!
//! The model knows nothing of the cluster. It keeps the directories in configfs, the lockspaces in
//! sysfs, and the uevents that wait in the daemon's socket.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::net::IpAddr;

use dlm::core::Departure;
use dlm::core::interface::Event;
use model::NodeId;

/// The directory `comms/ID`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Comm {
    /// Differs for a directory that was removed and made again.
    pub(crate) identity: u64,
    pub(crate) address: IpAddr,
    pub(crate) is_local: bool,
}

/// The state of the program that has created a lockspace.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Program {
    /// Waits for `event_done` after the uevent `online`.
    Joining,
    /// Has passed `event_done`, and waits for the first start.
    Recovering,
    Joined,
    /// Waits for `event_done` after the uevent `offline`.
    Leaving,
}

/// A member of a lockspace, as the kernel has read it at a start.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Member {
    /// The identity of `spaces/NAME/nodes/ID`.
    pub(crate) directory: u64,
    /// The identity of `comms/ID`.
    pub(crate) comm: u64,
    /// The instance of the member's lockspace with which this kernel shares locks. It is `None`
    /// until both have run at the same time.
    pub(crate) instance: Option<u64>,
    /// `true` if both have run at the same time since this kernel's last start.
    pub(crate) has_met: bool,
}

/// A lockspace in one kernel.
#[derive(Debug)]
pub(crate) struct Lockspace {
    /// Identifies this creation of the lockspace in the whole simulation.
    pub(crate) instance: u64,
    pub(crate) program: Program,
    pub(crate) id: Option<u32>,
    pub(crate) is_running: bool,
    /// The members at the last start.
    pub(crate) members: BTreeMap<NodeId, Member>,
    /// The change of the last start, or 0 before the first start.
    pub(crate) change: u64,
    /// `true` if `event_done` was written while no program waited. The next wait ends at once.
    is_event_done: bool,
    /// `true` once another kernel has started without this one and has taken over its locks.
    pub(crate) is_excluded: bool,
    /// The time since which the lockspace runs with a member that the node no longer sees.
    pub(crate) stale_since: Option<u64>,
}

impl Lockspace {
    /// Returns `true` if the program may hold locks. A program that leaves has released them.
    pub(crate) fn may_hold_locks(&self) -> bool {
        self.change > 0 && (self.is_running || self.program != Program::Leaving)
    }
}

/// The lock manager of one boot.
#[derive(Debug, Default)]
pub(crate) struct Kernel {
    pub(crate) comms: BTreeMap<NodeId, Comm>,
    /// The identities of the directories `spaces/NAME/nodes/ID`.
    pub(crate) spaces: BTreeMap<String, BTreeMap<NodeId, u64>>,
    /// The identities of those directories whose `release_recover` was set.
    pub(crate) flagged: BTreeSet<u64>,
    pub(crate) lockspaces: BTreeMap<String, Lockspace>,
    /// The uevents in the daemon's socket, or `None` if no process has the socket open.
    pub(crate) uevents: Option<VecDeque<Event>>,
    /// `true` while the daemon has `/dev/dlm-monitor` open.
    pub(crate) is_monitored: bool,
}

impl Kernel {
    fn emit(&mut self, uevent: Event) {
        if let Some(socket) = &mut self.uevents {
            socket.push_back(uevent);
        }
    }

    /// Creates a stopped lockspace for a program, which then waits.
    pub(crate) fn create(&mut self, name: &str, instance: u64) {
        let lockspace = Lockspace {
            instance,
            program: Program::Joining,
            id: None,
            is_running: false,
            members: BTreeMap::new(),
            change: 0,
            is_event_done: false,
            is_excluded: false,
            stale_since: None,
        };
        self.lockspaces.insert(name.to_owned(), lockspace);
        self.emit(Event::Online(name.to_owned()));
    }

    /// Releases a lockspace for its program, which waits only if a daemon runs.
    pub(crate) fn release(&mut self, name: &str, departure: Departure) {
        let Some(lockspace) = self.lockspaces.get_mut(name) else { return };
        lockspace.program = Program::Leaving;
        let waits = self.is_monitored && !lockspace.is_event_done;
        if self.is_monitored {
            self.emit(Event::Offline(name.to_owned(), departure));
        }
        if !waits {
            self.remove(name);
        }
    }

    fn remove(&mut self, name: &str) {
        self.lockspaces.remove(name);
        self.emit(Event::Removed(name.to_owned()));
    }

    /// Handles a write to `event_done`.
    pub(crate) fn finish(&mut self, name: &str, is_ok: bool) {
        let Some(lockspace) = self.lockspaces.get_mut(name) else { return };
        match lockspace.program {
            Program::Joining if is_ok && lockspace.change > 0 => {
                lockspace.program = Program::Joined;
            }
            Program::Joining if is_ok => lockspace.program = Program::Recovering,
            Program::Joining | Program::Leaving => self.remove(name),
            Program::Recovering | Program::Joined => lockspace.is_event_done = true,
        }
    }

    /// Handles a write of 1 to `release_recover`.
    pub(crate) fn flag(&mut self, name: &str, node: NodeId) {
        self.flagged.extend(self.spaces.get(name).and_then(|nodes| nodes.get(&node)).copied());
    }

    /// Handles a write of 0 to `control`.
    pub(crate) fn stop(&mut self, name: &str) {
        if let Some(lockspace) = self.lockspaces.get_mut(name) {
            (lockspace.is_running, lockspace.stale_since) = (false, None);
        }
    }

    /// Handles the end of the daemon, which stops all lockspaces.
    pub(crate) fn close_monitor(&mut self) {
        self.is_monitored = false;
        self.names().iter().for_each(|name| self.stop(name));
    }

    pub(crate) fn names(&self) -> Vec<String> {
        self.lockspaces.keys().cloned().collect()
    }

    /// Handles a write of 1 to `control`, and returns the members of the previous start.
    pub(crate) fn start(
        &mut self,
        me: NodeId,
        name: &str,
        change: u64,
    ) -> Result<BTreeMap<NodeId, Member>, String> {
        let Some(lockspace) = self.lockspaces.get_mut(name) else { return Ok(BTreeMap::new()) };
        if lockspace.is_running {
            return Err("it is not stopped".to_owned());
        }
        if lockspace.id != Some(dlm::core::lockspace_id(name)) {
            return Err(format!("its number is {:?}", lockspace.id));
        }
        let mut members = BTreeMap::new();
        for (node, directory) in self.spaces.get(name).into_iter().flatten() {
            let is_right =
                |comm: &&Comm| comm.address == address_of(*node) && comm.is_local == (*node == me);
            let Some(comm) = self.comms.get(node).filter(is_right) else {
                return Err(format!("comms/{node} is missing or wrong"));
            };
            let known = lockspace.members.get(node).filter(|known| known.directory == *directory);
            let new = Member {
                directory: *directory,
                comm: comm.identity,
                instance: None,
                has_met: false,
            };
            members.insert(*node, Member { has_met: false, ..*known.unwrap_or(&new) });
        }
        if !members.contains_key(&me) {
            return Err("it is no member itself".to_owned());
        }
        (lockspace.is_running, lockspace.change) = (true, change);
        if lockspace.program == Program::Recovering {
            lockspace.program = Program::Joined;
        }
        Ok(std::mem::replace(&mut lockspace.members, members))
    }
}

/// Returns the address of a node's first link.
pub(crate) fn address_of(node: NodeId) -> IpAddr {
    IpAddr::V4((0x0a00_0000 + node.0).into())
}
