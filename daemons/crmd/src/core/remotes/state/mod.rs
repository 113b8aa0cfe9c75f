//! The remote nodes, their IDs, and the members through which they are reached.
//!
//! Each node has a small state machine for each concern. Other modules can read these machines,
//! and change them only through the transitions of [`Remotes`].

mod absence;
mod arming;
mod connection;
mod contents;
mod reach;

use std::collections::{BTreeMap, BTreeSet};

use cib::Element;
use model::{Authority, BootId, Monotonic, NodeId, NodeName, ResourceId, View};

use self::absence::Absence;
pub(super) use self::absence::{ConnectingRouter, Missing, Planned, Search};
use self::arming::Arming;
pub(super) use self::arming::{ArmingFacts, ArmingStep};
use self::connection::Connection;
pub(super) use self::connection::Route;
use self::contents::Contents;
use self::reach::{Reach, ReachStep};
pub(super) use self::reach::{ReachFacts, Trouble, Verdict};
use crate::core::link::{Link, LinkState, Links};
use crate::core::state::Records;

/// The bit that is set in the ID of every remote node.
const REMOTE_BIT: u32 = 1 << 31;

/// The controller's state for one remote node.
#[derive(Clone, Debug)]
pub(in crate::core) struct Remote {
    name: NodeName,
    container: Option<ResourceId>,
    is_listed: bool,
    connection: Connection,
    watch: Watch,
}

/// A DC's observations of a remote node since it took over.
#[derive(Clone, Debug, Default)]
struct Watch {
    absence: Absence,
    reach: Reach,
    contents: Contents,
    arming: Arming,
}

impl Remote {
    pub(in crate::core) fn name(&self) -> &NodeName {
        &self.name
    }

    /// Returns the resource that contains a guest node.
    pub(in crate::core) fn container(&self) -> Option<&ResourceId> {
        self.container.as_ref()
    }

    /// Returns `false` once the node is not configured, has no connection and runs nothing.
    pub(in crate::core) fn is_listed(&self) -> bool {
        self.is_listed
    }

    pub(in crate::core) fn route(&self) -> Option<&Route> {
        self.connection.route()
    }

    pub(in crate::core) fn connection(&self) -> &Connection {
        &self.connection
    }

    pub(in crate::core) fn absence(&self) -> &Absence {
        &self.watch.absence
    }

    pub(in crate::core) fn reach(&self) -> &Reach {
        &self.watch.reach
    }

    pub(in crate::core) fn contents(&self) -> &Contents {
        &self.watch.contents
    }

    pub(in crate::core) fn arming(&self) -> &Arming {
        &self.watch.arming
    }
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

    /// Returns all remote nodes, including those that are no longer listed.
    pub(in crate::core) fn all(&self) -> impl Iterator<Item = (NodeId, &Remote)> {
        self.nodes.iter().map(|(node, remote)| (*node, remote))
    }

    pub(in crate::core) fn listed(&self) -> impl Iterator<Item = (NodeId, &Remote)> {
        self.all().filter(|(_, remote)| remote.is_listed)
    }

    pub(in crate::core) fn deadline(&self) -> Option<Monotonic> {
        let all =
            self.listed().flat_map(|(_, one)| [one.absence().deadline(), one.reach().deadline()]);
        all.flatten().min()
    }

    /// Forgets what this node has observed as the DC.
    pub(in crate::core) fn end_watch(&mut self) {
        self.nodes.values_mut().for_each(|remote| remote.watch = Watch::default());
    }

    /// Forgets which links this node has fenced, because another node decides now and may keep them.
    /// Returns `true` if there was one.
    pub(in crate::core) fn forget_fenced_links(&mut self) -> bool {
        let mut had_link = false;
        for remote in self.nodes.values_mut() {
            had_link |= remote.connection.forget_fenced_link();
        }
        had_link
    }

    /// Stores a router's report, unless one of a later run of its daemon is known.
    pub(in crate::core) fn note_links(&mut self, router: NodeId, links: Links) {
        if self.reports.get(&router).is_none_or(|known| known.incarnation <= links.incarnation) {
            self.reports.insert(router, links);
        }
    }

    /// Updates the nodes and their routes. `view` has only the members of the cluster, and
    /// `is_cluster_node` tells which IDs are taken.
    pub(super) fn update(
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
            remote.connection.reroute(routes.remove(&remote.name), &routers);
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
            connection: Connection::default(),
            watch: Watch::default(),
        };
        if let Some(other) = self.nodes.insert(node, remote) {
            self.ids.remove(&other.name);
        }
    }
}

/// The transitions of one node. Each does nothing if `node` is not a remote node.
impl Remotes {
    /// Records a working route. Returns the former and the new router if it has moved within `boot`.
    pub(super) fn note_working_route(
        &mut self,
        node: NodeId,
        boot: BootId,
    ) -> Option<(NodeId, NodeId)> {
        self.nodes.get_mut(&node)?.connection.note_working(boot)
    }

    /// Records that the journal has the node's departure.
    pub(super) fn note_departure(&mut self, node: NodeId) {
        if let Some(remote) = self.nodes.get_mut(&node) {
            remote.connection.note_departure();
        }
    }

    pub(super) fn note_fenced(&mut self, node: NodeId, boot: BootId) {
        if let Some(remote) = self.nodes.get_mut(&node) {
            remote.connection.note_fenced(boot);
        }
    }

    /// Returns `true` if the node has just become overdue.
    pub(super) fn time_absence(
        &mut self,
        node: NodeId,
        now: Monotonic,
        missing: Option<Missing>,
    ) -> bool {
        self.nodes.get_mut(&node).is_some_and(|remote| remote.watch.absence.follow(now, missing))
    }

    /// Returns `true` if the router must be asked for a sign of life.
    pub(super) fn check_router(
        &mut self,
        node: NodeId,
        now: Monotonic,
        router: ConnectingRouter,
    ) -> bool {
        self.nodes
            .get_mut(&node)
            .is_some_and(|remote| remote.watch.absence.check_router(now, router))
    }

    /// Returns `true` if resources must stop waiting for the connection to a node.
    pub(super) fn time_connecting(
        &mut self,
        node: NodeId,
        now: Monotonic,
        is_awaited: bool,
    ) -> bool {
        self.nodes
            .get_mut(&node)
            .is_some_and(|remote| remote.watch.absence.time_connecting(now, is_awaited))
    }

    pub(super) fn note_plan(&mut self, node: NodeId, plan: Planned) {
        if let Some(remote) = self.nodes.get_mut(&node) {
            remote.watch.absence.note_plan(plan);
        }
    }

    /// Lets the cluster connect to an overdue node that it could not fence and has not tried to reach.
    /// The scheduler starts no connection before that fencing.
    pub(in crate::core) fn retry_if_untried(&mut self, node: NodeId) {
        if let Some(remote) = self.nodes.get_mut(&node) {
            remote.watch.absence.retry_if_untried();
        }
    }

    pub(super) fn withdraw_fencing(&mut self, node: NodeId) {
        if let Some(remote) = self.nodes.get_mut(&node) {
            remote.watch.absence.withdraw_fencing();
        }
    }

    /// Records a failed attempt to connect. Returns `true` if it was the member's first.
    pub(super) fn note_attempt(&mut self, node: NodeId, member: NodeId) -> bool {
        self.nodes.get_mut(&node).is_some_and(|remote| remote.watch.reach.note_attempt(member))
    }

    pub(in crate::core) fn arm(&mut self, node: NodeId, authority: Authority) {
        if let Some(remote) = self.nodes.get_mut(&node) {
            remote.watch.arming.arm(authority);
        }
    }

    pub(in crate::core) fn forget_arming(&mut self, node: NodeId) {
        if let Some(remote) = self.nodes.get_mut(&node) {
            remote.watch.arming.forget_request();
        }
    }

    pub(super) fn advance_arming(
        &mut self,
        node: NodeId,
        facts: ArmingFacts,
    ) -> Option<ArmingStep> {
        self.nodes.get_mut(&node)?.watch.arming.advance(facts)
    }

    pub(super) fn begin_closing(&mut self, node: NodeId) {
        if let Some(remote) = self.nodes.get_mut(&node) {
            remote.watch.arming.begin_closing();
        }
    }

    pub(super) fn end_closing(&mut self, node: NodeId) {
        if let Some(remote) = self.nodes.get_mut(&node) {
            remote.watch.arming.end_closing();
        }
    }

    /// Records that the node has sent its history to this DC.
    pub(in crate::core) fn note_joined(&mut self, node: NodeId) {
        if let Some(remote) = self.nodes.get_mut(&node) {
            remote.watch.contents.note_joined();
        }
    }

    /// Records that the node has sent a new history, which may be incomplete.
    pub(in crate::core) fn note_unprobed(&mut self, node: NodeId) {
        if let Some(remote) = self.nodes.get_mut(&node) {
            remote.watch.contents.note_unprobed();
        }
    }

    pub(super) fn note_probed(&mut self, node: NodeId) {
        if let Some(remote) = self.nodes.get_mut(&node) {
            remote.watch.contents.note_probed();
        }
    }

    pub(super) fn keep_cleared(&mut self, node: NodeId, resource: ResourceId, history: Element) {
        if let Some(remote) = self.nodes.get_mut(&node) {
            remote.watch.contents.keep_cleared(resource, history);
        }
    }

    /// Returns `true` if a new plan with these `probes` must be made again with deleted histories.
    pub(super) fn review_cleared(
        &mut self,
        node: NodeId,
        probes: &[ResourceId],
        omits_probes: bool,
        is_known: impl Fn(&ResourceId) -> bool,
    ) -> bool {
        self.nodes.get_mut(&node).is_some_and(|remote| {
            remote.watch.contents.review_cleared(probes, omits_probes, is_known)
        })
    }

    /// Lets the next plan do without the deleted histories, because it may be able to probe.
    pub(in crate::core) fn hide_cleared(&mut self) {
        let listed = self.nodes.values_mut().filter(|remote| remote.is_listed);
        listed.for_each(|remote| remote.watch.contents.hide_cleared());
    }

    /// Records that the node has left the view.
    pub(super) fn note_disconnected(&mut self, node: NodeId) {
        if let Some(remote) = self.nodes.get_mut(&node) {
            remote.watch.arming.end_closing();
            // Its history may be incomplete, because a restarted executor is probed only afterwards.
            remote.watch.contents.note_disconnected();
        }
    }

    /// Advances the search for a router, and lets the node's time begin again for the next one.
    pub(super) fn follow_reach(
        &mut self,
        node: NodeId,
        now: Monotonic,
        facts: ReachFacts,
    ) -> ReachStep {
        let Some(remote) = self.nodes.get_mut(&node) else { return ReachStep::default() };
        let step = remote.watch.reach.advance(now, facts);
        if remote.watch.reach.others_wait() || step.replaced.is_some() {
            remote.watch.absence.await_next_router();
        }
        step
    }

    pub(super) fn end_search(&mut self, node: NodeId) {
        if let Some(remote) = self.nodes.get_mut(&node) {
            remote.watch.reach.end_search();
        }
    }

    /// Records that this DC has counted a member's failure to connect.
    pub(super) fn note_failure(&mut self, node: NodeId, member: NodeId, now: Monotonic) {
        if let Some(remote) = self.nodes.get_mut(&node) {
            remote.watch.reach.note_failure(member, now);
        }
    }

    pub(super) fn note_misses(&mut self, node: NodeId, missed: &BTreeSet<NodeId>) {
        if let Some(remote) = self.nodes.get_mut(&node) {
            remote.watch.reach.note_misses(missed);
        }
    }

    /// Returns `true` if a member that has failed to connect, and now reaches the node, gets
    /// another attempt.
    pub(super) fn readmit(&mut self, node: NodeId, member: NodeId, now: Monotonic) -> bool {
        self.nodes.get_mut(&node).is_some_and(|remote| remote.watch.reach.readmit(member, now))
    }

    /// Handles the end of a survey. Returns `false` if the survey is outdated.
    pub(super) fn conclude_survey(
        &mut self,
        node: NodeId,
        now: Monotonic,
        trouble: Option<Trouble>,
        reached: &BTreeSet<NodeId>,
    ) -> bool {
        self.nodes
            .get_mut(&node)
            .is_some_and(|remote| remote.watch.reach.conclude(now, trouble, reached))
    }
}

/// Returns the IDs that a remote node may get, starting with the FNV-1a hash of its name. All
/// members therefore agree on the ID before the replicated log has it.
fn candidates(name: &NodeName) -> impl Iterator<Item = NodeId> {
    let step = |hash: u32, byte: u8| (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193);
    let hash = name.as_str().bytes().fold(0x811c_9dc5, step);
    (0..REMOTE_BIT).map(move |offset| NodeId(hash.wrapping_add(offset) | REMOTE_BIT))
}
