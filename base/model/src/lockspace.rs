//! The members of all lockspaces, as the replicated log stores them.
//!
//! Every entry that has an effect gets the next change number. A member is removed only at its own
//! request, or by [`Entry::Expel`] after its node is confirmed off.

use std::collections::BTreeMap;
use std::net::IpAddr;

use serde::{Deserialize, Serialize};

use crate::{BootId, NodeId};

/// Identifies one creation of a lockspace in the kernel of a node. It grows during a boot.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Instance(pub u64);

/// A node that has joined a lockspace in its current boot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Host {
    pub boot: BootId,
    /// The address at which the other kernels reach the node.
    pub address: IpAddr,
    /// The change that added the host.
    pub since: u64,
}

/// A node's membership in a lockspace.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Member {
    pub instance: Instance,
    /// The change that added the member.
    pub since: u64,
}

/// A lockspace with at least one member.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lockspace {
    /// The last change of this lockspace. All members stop and restart it for each change.
    pub change: u64,
    pub members: BTreeMap<NodeId, Member>,
    /// The last membership that each node has ended in order, as the change that added it. The
    /// journal of any other former member may need a replay.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub orderly: BTreeMap<NodeId, u64>,
}

/// A node's request about one of its lockspaces. Repeating a request has no further effect.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Request {
    pub lockspace: String,
    pub instance: Instance,
    pub action: Action,
    /// `true` for a leave whose journal is known to need no replay. Older versions drop this field.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_orderly: bool,
}

/// The purpose of a [`Request`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Action {
    /// Become a member.
    Join { address: IpAddr },
    /// Make all members stop and restart the lockspace, in a change that is newer than `after`.
    Restart { after: u64 },
    /// Leave. The node has already stopped the lockspace.
    Leave,
}

/// An entry of the replicated log that changes the table.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Entry {
    /// A request of a node in one boot.
    Request { node: NodeId, boot: BootId, request: Request },
    /// The removal of a boot that is confirmed off from all lockspaces.
    Expel { node: NodeId, boot: BootId },
}

/// The effect of an entry on the members.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Transition {
    Joined {
        node: NodeId,
        lockspace: String,
    },
    Restarted {
        node: NodeId,
        lockspace: String,
    },
    Left {
        node: NodeId,
        lockspace: String,
    },
    /// `lockspaces` is empty if the node had already left all of them in order.
    Expelled {
        node: NodeId,
        lockspaces: Vec<String>,
    },
}

/// The members of all lockspaces.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Table {
    change: u64,
    hosts: BTreeMap<NodeId, Host>,
    lockspaces: BTreeMap<String, Lockspace>,
    /// The last boot of each node that was expelled from a lockspace, until the node joins again.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    expelled: BTreeMap<NodeId, BootId>,
}

impl Table {
    /// Returns the number of the last change, or 0 if no node has ever joined a lockspace.
    pub fn change(&self) -> u64 {
        self.change
    }

    /// Returns all members, and the nodes that have left their lockspaces in order.
    pub fn hosts(&self) -> &BTreeMap<NodeId, Host> {
        &self.hosts
    }

    pub fn lockspaces(&self) -> &BTreeMap<String, Lockspace> {
        &self.lockspaces
    }

    /// Returns the names of the lockspaces of which `node` is a member.
    pub fn lockspaces_of(&self, node: NodeId) -> impl Iterator<Item = &String> {
        let joined = self.lockspaces.iter().filter(move |(_, one)| one.members.contains_key(&node));
        joined.map(|(name, _)| name)
    }

    /// Returns the nodes that are members of any lockspace, with the boot in which they joined.
    pub fn holders(&self) -> impl Iterator<Item = (NodeId, BootId)> {
        let hosts = self.hosts.iter().map(|(node, host)| (*node, host.boot));
        hosts.filter(|(node, _)| self.lockspaces_of(*node).next().is_some())
    }

    /// Returns the boots that were expelled from a lockspace. If such a boot still runs, its kernel
    /// keeps locks that other nodes have taken over.
    pub fn expelled(&self) -> impl Iterator<Item = (NodeId, BootId)> {
        self.expelled.iter().map(|(node, boot)| (*node, *boot))
    }

    /// Returns the instance with which a boot of a node is a member of a lockspace.
    pub fn instance(&self, lockspace: &str, node: NodeId, boot: BootId) -> Option<Instance> {
        self.hosts.get(&node).filter(|host| host.boot == boot)?;
        Some(self.lockspaces.get(lockspace)?.members.get(&node)?.instance)
    }

    /// Applies an entry. Returns `None` if it changes nothing.
    pub fn apply(&mut self, entry: &Entry) -> Option<Transition> {
        match entry {
            Entry::Request { node, boot, request } => self.apply_request(*node, *boot, request),
            Entry::Expel { node, boot } => {
                self.hosts.get(node).filter(|host| host.boot == *boot)?;
                self.hosts.remove(node);
                self.change += 1;
                let lockspaces: Vec<String> = self.lockspaces_of(*node).cloned().collect();
                lockspaces.iter().for_each(|name| self.remove_member(name, *node));
                self.expelled.extend((!lockspaces.is_empty()).then_some((*node, *boot)));
                Some(Transition::Expelled { node: *node, lockspaces })
            }
        }
    }

    fn apply_request(
        &mut self,
        node: NodeId,
        boot: BootId,
        request: &Request,
    ) -> Option<Transition> {
        let (lockspace, instance) = (request.lockspace.clone(), request.instance);
        let known = self.instance(&lockspace, node, boot);
        match request.action {
            Action::Join { address } => {
                let host = self.hosts.get(&node);
                let is_new_host = host.is_none_or(|one| (one.boot, one.address) != (boot, address));
                // The memberships of an earlier boot must be expelled first.
                let is_blocked = is_new_host && self.lockspaces_of(node).next().is_some();
                if is_blocked || known >= Some(instance) {
                    return None;
                }
                self.change += 1;
                let since = self.change;
                if is_new_host {
                    self.hosts.insert(node, Host { boot, address, since });
                    self.expelled.remove(&node);
                }
                let joined = self.lockspaces.entry(lockspace.clone()).or_default();
                joined.change = since;
                joined.members.insert(node, Member { instance, since });
                Some(Transition::Joined { node, lockspace })
            }
            Action::Restart { after } => {
                let restarted = self.lockspaces.get_mut(&lockspace)?;
                if known != Some(instance) || restarted.change > after {
                    return None;
                }
                // `after` exceeds the last change if an operator has replaced the log.
                self.change = self.change.max(after) + 1;
                restarted.change = self.change;
                Some(Transition::Restarted { node, lockspace })
            }
            Action::Leave if known == Some(instance) => {
                let left = self.lockspaces.get_mut(&lockspace)?;
                if request.is_orderly {
                    left.orderly.insert(node, left.members.get(&node)?.since);
                }
                self.change += 1;
                self.remove_member(&lockspace, node);
                Some(Transition::Left { node, lockspace })
            }
            Action::Leave => None,
        }
    }

    fn remove_member(&mut self, name: &str, node: NodeId) {
        let Some(lockspace) = self.lockspaces.get_mut(name) else { return };
        lockspace.change = self.change;
        lockspace.members.remove(&node);
        if lockspace.members.is_empty() {
            self.lockspaces.remove(name);
        }
    }
}
