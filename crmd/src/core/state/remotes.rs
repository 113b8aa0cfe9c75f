//! The remote nodes, their IDs, and the members through which they are reached.

use std::collections::{BTreeMap, BTreeSet};

use model::{Authority, Monotonic, NodeId, NodeName, ResourceId, View};

use super::reach::Reach;
use super::records::Records;
use crate::core::link::{Link, LinkState, Links};

/// The bit that is set in the ID of every remote node.
const REMOTE_BIT: u32 = 1 << 31;

/// The newest connection to a remote node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::core) struct Route {
    pub(in crate::core) router: NodeId,
    pub(in crate::core) link: Link,
}

/// The controller's state for one remote node.
#[derive(Clone, Debug)]
pub(in crate::core) struct Remote {
    pub(in crate::core) name: NodeName,
    /// The resource that contains a guest node.
    pub(in crate::core) container: Option<ResourceId>,
    /// `false` once the node is not configured, has no connection and runs nothing.
    pub(in crate::core) is_listed: bool,
    pub(in crate::core) route: Option<Route>,
    /// The router and the boot of the last working connection, until the node's departure is in the
    /// journal.
    pub(in crate::core) last_router: Option<(NodeId, model::BootId)>,
    /// `true` if the last route ended because its connection resource was stopped.
    pub(in crate::core) was_closed: bool,
    /// The node's boot and session when it was last fenced. Its router may not have noticed that yet.
    pub(in crate::core) fenced_link: Option<model::remote::Greeting>,
    pub(in crate::core) watch: Watch,
}

impl Remote {
    /// Returns `true` if `link` was made before the node was last fenced.
    ///
    /// Sessions count from the node's clock, so those of a later boot may be lower.
    pub(in crate::core) fn predates_fencing(&self, link: &Link) -> bool {
        self.fenced_link.as_ref().is_some_and(|fenced| {
            let is_same_boot = link.greeting.is_none_or(|one| one.boot == fenced.boot);
            link.session == fenced.session || (link.session < fenced.session && is_same_boot)
        })
    }
}

/// A DC's observations of a remote node since it took over.
#[derive(Clone, Debug, Default)]
pub(in crate::core) struct Watch {
    /// `true` if the last plan, or one whose operations on the connection still run, fences it.
    pub(in crate::core) is_unclean: bool,
    /// `true` if the last plan also starts the connection after that fencing.
    pub(in crate::core) is_connection_planned: bool,
    /// `true` if the node may run resources that its history lacks, as after a restart of its
    /// executor, until a plan has nothing left to probe there.
    pub(in crate::core) is_unprobed: bool,
    /// The histories of possibly active resources that a cleanup has deleted.
    pub(in crate::core) cleared: BTreeMap<ResourceId, cib::Element>,
    /// `true` if the next plan must know those histories.
    pub(in crate::core) shows_cleared: bool,
    /// `true` if the node has sent its history to this DC, and has been connected since.
    pub(in crate::core) has_joined: bool,
    /// The time at which the node is fenced, while it may run resources and has no connection.
    pub(in crate::core) due: Option<Monotonic>,
    /// `true` if that time has passed.
    pub(in crate::core) is_overdue: bool,
    pub(in crate::core) search: Search,
    pub(in crate::core) reach: Reach,
    /// The router that was asked for a sign of life when its time to connect had passed.
    pub(in crate::core) asked_router: Option<NodeId>,
    /// The time at which resources stop waiting for the connection that is starting.
    pub(in crate::core) slow_at: Option<Monotonic>,
    pub(in crate::core) arming: Arming,
    /// `true` while the connection is about to stop although resources stay on the node.
    pub(in crate::core) is_closing: bool,
}

/// A DC's progress in reconnecting to a remote node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::core) enum Search {
    #[default]
    Unplanned,
    Planned,
    Connecting,
}

/// A DC's last request to a remote node's watchdog.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(in crate::core) enum Arming {
    /// Nothing, or the request to disarm it may have been lost.
    #[default]
    Unknown,
    /// To be armed, first with this authority.
    Since(Authority),
    Disarmed,
}

/// All remote nodes and the last report of each router.
#[derive(Clone, Debug, Default)]
pub(in crate::core) struct Remotes {
    ids: BTreeMap<NodeName, NodeId>,
    nodes: BTreeMap<NodeId, Remote>,
    reports: BTreeMap<NodeId, Links>,
}

impl Remotes {
    pub(in crate::core) fn is_empty(&self) -> bool {
        self.nodes.is_empty()
    }

    pub(in crate::core) fn contains(&self, node: NodeId) -> bool {
        self.nodes.contains_key(&node)
    }

    pub(in crate::core) fn id(&self, name: &str) -> Option<NodeId> {
        self.ids.get(name).copied().filter(|id| self.get(*id).is_some_and(|one| one.is_listed))
    }

    /// Like [`Self::id`], but also finds a node that is no longer listed.
    pub(in crate::core) fn any_id(&self, name: &str) -> Option<NodeId> {
        self.ids.get(name).copied()
    }

    pub(in crate::core) fn get(&self, node: NodeId) -> Option<&Remote> {
        self.nodes.get(&node)
    }

    pub(in crate::core) fn get_mut(&mut self, node: NodeId) -> Option<&mut Remote> {
        self.nodes.get_mut(&node)
    }

    /// Returns all remote nodes, including those that are no longer listed.
    pub(in crate::core) fn all(&self) -> impl Iterator<Item = (NodeId, &Remote)> {
        self.nodes.iter().map(|(node, remote)| (*node, remote))
    }

    pub(in crate::core) fn listed(&self) -> impl Iterator<Item = (NodeId, &Remote)> {
        self.all().filter(|(_, remote)| remote.is_listed)
    }

    /// Forgets what this node has observed as the DC.
    pub(in crate::core) fn end_watch(&mut self) {
        self.nodes.values_mut().for_each(|remote| remote.watch = Watch::default());
    }

    /// Forgets which links this node has fenced, because another node decides now and may keep them.
    /// Returns `true` if there was one.
    pub(in crate::core) fn forget_fenced_links(&mut self) -> bool {
        self.nodes.values_mut().filter_map(|remote| remote.fenced_link.take()).count() > 0
    }

    /// Stores a router's report, unless one of a later run of its daemon is known.
    pub(in crate::core) fn note_links(&mut self, router: NodeId, links: Links) {
        if self.reports.get(&router).is_none_or(|known| known.incarnation <= links.incarnation) {
            self.reports.insert(router, links);
        }
    }

    /// Updates the nodes and their routes. `view` has only the members of the cluster, and
    /// `is_cluster_node` tells which IDs are taken.
    pub(in crate::core) fn update(
        &mut self,
        configured: &BTreeMap<NodeName, Option<ResourceId>>,
        records: &Records,
        view: &View,
        is_cluster_node: impl Fn(NodeId) -> bool,
    ) {
        let is_current = |(router, report): &(&NodeId, &Links)| {
            view.members.get(router).is_some_and(|one| one.incarnation == report.incarnation)
        };
        // Sessions count from the node's clock, so those of a later boot may be lower.
        let rank = |name: &NodeName, link: &Link| {
            let boot = self.ids.get(name).zip(link.greeting);
            let is_outdated = link.state != LinkState::Alive
                && boot.is_some_and(|(node, one)| records.has_ended(*node, one.boot));
            (!is_outdated, link.session)
        };
        let mut routes: BTreeMap<NodeName, Route> = BTreeMap::new();
        let mut routers = BTreeSet::new();
        for (router, report) in self.reports.iter().filter(is_current) {
            routers.insert(*router);
            for (name, link) in &report.links {
                if routes.get(name).is_none_or(|known| rank(name, &known.link) < rank(name, link)) {
                    routes.insert(name.clone(), Route { router: *router, link: link.clone() });
                }
            }
        }
        let mut listed: BTreeSet<NodeName> =
            configured.keys().chain(routes.keys()).cloned().collect();
        for record in records.all() {
            let Some(name) = &record.name else { continue };
            self.add(name, record.node);
            if let Some(remote) = self.nodes.get_mut(&record.node)
                && remote.container.is_none()
            {
                remote.container.clone_from(&record.container);
            }
            listed.extend(record.may_run().then(|| name.clone()));
        }
        for name in &listed {
            if !self.ids.contains_key(name) {
                let is_free = |id: &NodeId| !self.contains(*id) && !is_cluster_node(*id);
                let id = candidates(name).find(is_free);
                id.into_iter().for_each(|id| self.add(name, id));
            }
        }
        for remote in self.nodes.values_mut() {
            remote.is_listed = listed.contains(&remote.name);
            if let Some(container) = configured.get(&remote.name) {
                remote.container.clone_from(container);
            }
            let old = std::mem::replace(&mut remote.route, routes.remove(&remote.name));
            if let Some(old) = old {
                let was_alive = old.link.state == LinkState::Alive;
                remote.was_closed =
                    remote.route.is_none() && was_alive && routers.contains(&old.router);
            }
        }
    }

    /// Gives `name` the ID `node`. An ID in the replicated log replaces one that was derived here.
    fn add(&mut self, name: &NodeName, node: NodeId) {
        if self.get(node).is_some_and(|known| known.name == *name) {
            return;
        }
        if let Some(former) = self.ids.insert(name.clone(), node) {
            self.nodes.remove(&former);
        }
        let remote = Remote {
            name: name.clone(),
            container: None,
            is_listed: false,
            route: None,
            last_router: None,
            was_closed: false,
            fenced_link: None,
            watch: Watch::default(),
        };
        if let Some(other) = self.nodes.insert(node, remote) {
            self.ids.remove(&other.name);
        }
    }
}

/// Returns the IDs that a remote node may get, starting with the FNV-1a hash of its name. All
/// members therefore agree on the ID before the replicated log has it.
fn candidates(name: &NodeName) -> impl Iterator<Item = NodeId> {
    let step = |hash: u32, byte: u8| (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193);
    let hash = name.as_str().bytes().fold(0x811c_9dc5, step);
    (0..REMOTE_BIT).map(move |offset| NodeId(hash.wrapping_add(offset) | REMOTE_BIT))
}
