//! Daemons that are connected by a network, and the changes of their lockspaces.

use std::cell::RefMut;
use std::collections::{BTreeMap, VecDeque};
use std::io;

use model::NodeId;
use tempfile::TempDir;

use super::kernel::{Device, FUSE, KILLED, Kernel};
use crate::core::plock::{Listed, Output};
use crate::shell::plocks::Plocks;

struct Node {
    daemon: Plocks<Device>,
    device: Device,
    directory: TempDir,
}

impl Node {
    fn boot(spare: usize) -> Self {
        let directory = tempfile::tempdir_in("/dev/shm").or_else(|_| tempfile::tempdir()).unwrap();
        let device = Device::default();
        let daemon = Plocks::with_device(directory.path(), device.clone(), spare).unwrap();
        Self { daemon, device, directory }
    }
}

/// The last change of a lockspace.
#[derive(Default)]
struct Change {
    number: u64,
    members: Vec<usize>,
    /// The members that have not stopped yet. None starts before this is empty.
    unstopped: Vec<usize>,
    unstarted: Vec<usize>,
}

pub(super) struct Cluster {
    nodes: Vec<Node>,
    lockspaces: BTreeMap<u32, Change>,
    /// The messages in transit, by sender and receiver.
    links: BTreeMap<(usize, usize), VecDeque<String>>,
    spare: usize,
    /// The number of messages so far.
    pub(super) sent: usize,
    /// The number of kills in the middle of a call so far.
    pub(super) kills: usize,
}

fn node_id(node: usize) -> NodeId {
    NodeId(u32::try_from(node).unwrap() + 1)
}

impl Cluster {
    /// Starts lockspaces on all nodes. Node 0 is the master, and its number in messages is 1.
    pub(super) fn new(size: usize, lockspaces: &[u32], spare: usize) -> Self {
        let nodes = (0..size).map(|_| Node::boot(spare)).collect();
        let lockspaces = lockspaces.iter().map(|id| (*id, Change::default())).collect();
        let mut cluster =
            Self { nodes, lockspaces, links: BTreeMap::new(), spare, sent: 0, kills: 0 };
        (0..size).for_each(|node| cluster.join_all(node));
        cluster.settle();
        cluster
    }

    pub(super) fn kernel(&self, node: usize) -> RefMut<'_, Kernel> {
        self.nodes[node].device.0.borrow_mut()
    }

    pub(super) fn dump(&self, node: usize) -> Vec<Listed> {
        self.nodes[node].daemon.dump()
    }

    pub(super) fn is_member(&self, node: usize, id: u32) -> bool {
        self.lockspaces.get(&id).is_some_and(|change| change.members.contains(&node))
    }

    pub(super) fn read(&mut self, node: usize) {
        self.call(node, Plocks::read_device);
    }

    /// Puts the daemon's messages on the network.
    pub(super) fn flush(&mut self, node: usize) {
        for output in self.nodes[node].daemon.take_outputs() {
            match output {
                Output::Send { to, text } => {
                    assert!(text.len() <= 48 * 1024);
                    self.sent += 1;
                    self.links.entry((node, to.0 as usize - 1)).or_default().push_back(text);
                }
                Output::Resync(id) => self.change(id),
            }
        }
    }

    pub(super) fn deliver(&mut self, from: usize, to: usize) {
        if let Some(text) = self.lose(from, to) {
            self.call(to, |daemon| daemon.receive(node_id(from), &text));
        }
    }

    pub(super) fn lose(&mut self, from: usize, to: usize) -> Option<String> {
        self.links.get_mut(&(from, to))?.pop_front()
    }

    pub(super) fn change(&mut self, id: u32) {
        let change = self.lockspaces.get_mut(&id).unwrap();
        change.number += 1;
        (change.unstopped, change.unstarted) = (change.members.clone(), change.members.clone());
    }

    pub(super) fn change_all(&mut self) {
        self.ids().into_iter().for_each(|id| self.change(id));
    }

    /// Lets a node stop or start a lockspace, if its last change needs and allows that.
    pub(super) fn advance(&mut self, node: usize, id: u32) {
        let change = self.lockspaces.get_mut(&id).unwrap();
        if change.unstopped.contains(&node) {
            change.unstopped.retain(|other| *other != node);
            self.nodes[node].daemon.stopped(id);
        } else if change.unstopped.is_empty() && change.unstarted.contains(&node) {
            change.unstarted.retain(|other| *other != node);
            let members: Vec<NodeId> = change.members.iter().copied().map(node_id).collect();
            let number = change.number;
            self.call(node, |daemon| daemon.started(id, number, node_id(node), &members));
        }
    }

    pub(super) fn leave(&mut self, node: usize, id: u32) {
        self.lockspaces.get_mut(&id).unwrap().members.retain(|other| *other != node);
        self.change(id);
        self.call(node, |daemon| daemon.released(id));
    }

    pub(super) fn join_all(&mut self, node: usize) {
        for id in self.ids() {
            if !self.is_member(node, id) {
                self.nodes[node].daemon.stopped(id);
                self.lockspaces.get_mut(&id).unwrap().members.push(node);
                self.change(id);
            }
        }
    }

    /// Reboots a node, which becomes the youngest member of all lockspaces.
    pub(super) fn expel(&mut self, node: usize) {
        let fuse = FUSE.take();
        self.nodes[node] = Node::boot(self.spare);
        FUSE.set(fuse);
        self.lockspaces.values_mut().for_each(|one| one.members.retain(|other| *other != node));
        self.join_all(node);
    }

    /// Deletes the directory of a daemon, and lets it restore its journal.
    pub(super) fn delete_journal(&mut self, node: usize) {
        std::fs::remove_dir_all(self.nodes[node].directory.path()).unwrap();
        assert!(self.nodes[node].daemon.restore().unwrap());
        assert!(!self.nodes[node].daemon.restore().unwrap());
    }

    /// Replaces a daemon with one that continues from its journal.
    pub(super) fn restart(&mut self, node: usize) {
        self.kernel(node).note_kill();
        self.change_all();
        let known = self.ids().into_iter().filter(|id| self.is_member(node, *id)).collect();
        let (directory, spare) = (self.nodes[node].directory.path().to_owned(), self.spare);
        let device = self.nodes[node].device.clone();
        self.call(node, |daemon| {
            *daemon = Plocks::with_device(&directory, device, spare)?;
            daemon.set_known(&known)
        });
    }

    /// Runs until all requests are read, all messages are delivered and all lockspaces run.
    pub(super) fn settle(&mut self) {
        let nodes = 0..self.nodes.len();
        for _ in 0..1_000 {
            for node in nodes.clone() {
                self.ids().into_iter().for_each(|id| self.advance(node, id));
                while !self.kernel(node).unread.is_empty() {
                    self.read(node);
                }
                nodes.clone().for_each(|from| self.deliver(from, node));
                self.flush(node);
            }
            if self.links.values().all(VecDeque::is_empty)
                && self.lockspaces.values().all(|change| change.unstarted.is_empty())
            {
                return;
            }
        }
        panic!("the cluster does not settle");
    }

    fn ids(&self) -> Vec<u32> {
        self.lockspaces.keys().copied().collect()
    }

    fn call(&mut self, node: usize, call: impl FnOnce(&mut Plocks<Device>) -> io::Result<()>) {
        if let Err(error) = call(&mut self.nodes[node].daemon) {
            assert_eq!(error.kind(), KILLED, "{error}");
            self.kills += 1;
            // Kill every third new daemon during its recovery.
            FUSE.set(self.kills.is_multiple_of(3).then(|| u32::try_from(self.kills % 7).unwrap()));
            self.restart(node);
        }
    }
}
