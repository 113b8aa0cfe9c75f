//! Facts about this host that the I/O layer observes. The daemon's state machine derives its
//! problem reports from them.

use std::collections::{BTreeMap, BTreeSet};

use corosync_conf::Conf;
use membership::core::{Unreadable, Warning};
use model::NodeId;
use model::group::{ContactState, GroupStatus, LinkId};
use model::quorum_device::DeviceStatus;
use serde::{Deserialize, Serialize};

/// The interval at which the I/O layer reports [`HostFacts`], in milliseconds.
pub const FACTS_INTERVAL_MS: u64 = 1_000;

/// The current conditions of this host that only the I/O layer can observe.
#[derive(Clone, Debug, Default)]
pub struct HostFacts {
    /// The current warnings of the membership layer.
    pub membership_warnings: Vec<Warning>,
    /// The result of [`nodes_with_other_key`].
    pub other_keys: BTreeSet<NodeId>,
    pub links: Links,
    pub needed_voters: NeededVoters,
    /// The connection to the quorum device, if there is one.
    pub device: Option<DeviceStatus>,
    pub write_failures: Vec<WriteFailure>,
    /// The corosync.conf that this node runs with.
    pub conf: ConfSummary,
}

impl HostFacts {
    /// Returns the nodes that send heartbeats although corosync.conf does not list them.
    pub(super) fn unlisted_senders(&self) -> BTreeSet<NodeId> {
        let sender = |warning: &Warning| {
            let Warning::NotInNodelist { node } = warning else { return None };
            Some(*node)
        };
        self.membership_warnings.iter().filter_map(sender).collect()
    }
}

/// Returns the absent nodes whose heartbeats arrive, but are refused for their key.
pub fn nodes_with_other_key(status: &GroupStatus, warnings: &[Warning]) -> BTreeSet<NodeId> {
    let has_other_key = |name: &String| {
        warnings.iter().any(|warning| {
            matches!(warning, Warning::Unreadable { node, why: Unreadable::WrongKey, .. } if node == name)
        })
    };
    let absent = status.nodes.iter().filter(|node| !node.member);
    absent.filter(|node| has_other_key(&node.name)).map(|node| node.id).collect()
}

/// The members whose loss would end quorum because of unequal `quorum_votes`. With equal votes it
/// is empty, and the number of nodes decides.
#[derive(Clone, Debug, Default)]
pub struct NeededVoters(BTreeSet<NodeId>);

impl NeededVoters {
    pub fn of(status: &GroupStatus) -> Self {
        let (nodes, quorum) = (&status.nodes, &status.quorum);
        let are_unequal = nodes.iter().any(|node| node.votes != nodes[0].votes);
        let needed = status
            .members()
            .filter(|node| are_unequal && quorum.total.saturating_sub(node.votes) < quorum.needed);
        Self(needed.map(|node| node.id).collect())
    }

    pub(super) fn contains(&self, node: NodeId) -> bool {
        self.0.contains(&node)
    }
}

/// A file or log sink that cannot be written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum WriteFailure {
    /// `cib.xml` cannot be written.
    Cib { directory: String, error: String },
    /// Log messages cannot be written.
    LogSink { name: String, error: String },
}

/// An event on this host that an administrator should know about.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Incident {
    /// The membership layer has raised a warning.
    Membership(Warning),
    /// The replicated log was deleted, and has been written again.
    LogRestored,
    /// These files were deleted, and have been written again.
    FilesRestored(Vec<String>),
    /// A file was deleted, and cannot be written again.
    FileLost { path: String, error: String },
    /// The executor did not respond, and was killed.
    ExecutorKilled,
    /// A setting or file that was read at startup has no effect. The text gives the reason.
    SettingIgnored(String),
}

/// The state of the links to the members that exchange heartbeats with this node.
#[derive(Clone, Debug, Default)]
pub struct Links {
    /// The address of each node on each link.
    addresses: BTreeMap<(NodeId, LinkId), String>,
    /// For each link, the members whose heartbeats arrive on that link.
    up: BTreeMap<LinkId, BTreeSet<NodeId>>,
    /// For each link, the members whose heartbeats do not arrive on that link but do arrive on
    /// another.
    down: BTreeMap<LinkId, BTreeSet<NodeId>>,
}

/// The probable location of a link's fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LinkFault {
    /// The fault is at the given node.
    At(NodeId),
    /// The fault is either at the local node or at the given node, which is its only peer.
    Towards(NodeId),
}

impl Links {
    pub fn of(status: &GroupStatus) -> Self {
        let mut links = Self::default();
        for node in status.members() {
            let is_heard =
                node.contact == ContactState::Mutual && node.links.iter().any(|link| link.up);
            for link in &node.links {
                links.addresses.insert((node.id, link.link), link.address.clone());
                if is_heard {
                    let state = if link.up { &mut links.up } else { &mut links.down };
                    state.entry(link.link).or_default().insert(node.id);
                }
            }
        }
        links
    }

    /// Returns the link faults as seen by the node `me`. If a link is down to several members and
    /// up to none, the fault is attributed to `me`.
    pub fn faults(&self, me: NodeId) -> Vec<(LinkId, LinkFault)> {
        let mut faults = Vec::new();
        for (link, nodes) in &self.down {
            if self.up.contains_key(link) {
                faults.extend(nodes.iter().map(|node| (*link, LinkFault::At(*node))));
            } else if nodes.len() > 1 {
                faults.push((*link, LinkFault::At(me)));
            } else {
                faults.extend(nodes.iter().map(|node| (*link, LinkFault::Towards(*node))));
            }
        }
        faults
    }

    pub fn address(&self, node: NodeId, link: LinkId) -> Option<&str> {
        self.addresses.get(&(node, link)).map(String::as_str)
    }

    /// Returns `true` if the members have more than one link.
    pub(super) fn is_redundant(&self) -> bool {
        self.addresses.keys().map(|(_, link)| link).collect::<BTreeSet<_>>().len() > 1
    }

    /// Returns `true` if the heartbeats of `node` arrive, but not on its first link.
    pub(super) fn is_first_link_down(&self, node: NodeId) -> bool {
        let first = self.addresses.keys().find(|(owner, _)| *owner == node);
        first.and_then(|(_, link)| self.down.get(link)).is_some_and(|nodes| nodes.contains(&node))
    }

    /// Returns `true` if the heartbeats of `node` arrive on any link.
    pub(super) fn hears(&self, node: NodeId) -> bool {
        self.up.values().any(|nodes| nodes.contains(&node))
    }

    /// Creates two links. Each node comes with `true` if its first link, which has a host name, is
    /// down.
    #[cfg(test)]
    pub(super) fn pair(nodes: impl Iterator<Item = (NodeId, bool)>) -> Self {
        let mut links = Self::default();
        for (node, is_down) in nodes {
            links.addresses.insert((node, LinkId(0)), format!("node{node}.example"));
            links.addresses.insert((node, LinkId(1)), format!("10.0.1.{node}"));
            let state = if is_down { &mut links.down } else { &mut links.up };
            state.entry(LinkId(0)).or_default().insert(node);
            links.up.entry(LinkId(1)).or_default().insert(node);
        }
        links
    }
}

/// The settings of corosync.conf that must be equal on all nodes, keyed by their descriptions.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConfSummary(BTreeMap<String, String>);

impl ConfSummary {
    /// Extracts the settings that heartbeats compare. Those at their defaults are omitted.
    pub fn of(conf: &Conf) -> Self {
        let wait_for_all =
            conf.quorum.wait_for_all.map(|is_on| ("wait_for_all", u8::from(is_on).to_string()));
        let options = membership::core::quorum_settings::list(&conf.quorum).chain(wait_for_all);
        let mut settings: BTreeMap<String, String> =
            options.map(|(key, value)| (key.to_owned(), value)).collect();
        for (id, node) in &conf.nodes {
            settings.insert(format!("node {id}"), node.name.to_string());
            if node.votes != 1 {
                settings.insert(format!("quorum_votes of node {id}"), node.votes.to_string());
            }
            for (link, address) in &node.addresses {
                settings.insert(format!("ring{link}_addr of node {id}"), address.clone());
            }
        }
        Self(settings)
    }

    pub fn keys(&self) -> impl Iterator<Item = &str> {
        self.0.keys().map(String::as_str)
    }

    pub fn get(&self, key: &str) -> Option<&str> {
        self.0.get(key).map(String::as_str)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_link_fault_is_located_by_the_other_members() {
        let faults = |up: &[u32], down: &[u32]| {
            let on_link = |nodes: &[u32]| {
                let nodes: BTreeSet<NodeId> = nodes.iter().copied().map(NodeId).collect();
                BTreeMap::from_iter((!nodes.is_empty()).then_some((LinkId(1), nodes)))
            };
            let links = Links { up: on_link(up), down: on_link(down), ..Links::default() };
            links.faults(NodeId(1)).into_iter().map(|(_, fault)| fault).collect::<Vec<_>>()
        };
        assert_eq!(faults(&[2, 3], &[]), []);
        assert_eq!(faults(&[2], &[3]), [LinkFault::At(NodeId(3))]);
        assert_eq!(faults(&[], &[2, 3]), [LinkFault::At(NodeId(1))]);
        assert_eq!(faults(&[], &[2]), [LinkFault::Towards(NodeId(2))]);
    }
}
