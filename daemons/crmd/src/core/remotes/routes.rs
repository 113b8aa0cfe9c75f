//! Adds remote nodes to the controller's view and removes them, as the routers report.

use model::journal::Reason;
use model::{BootId, Incarnation, Member, NodeId};

use super::facts::Facts;
use super::interface::{Request, Step};
use super::state::{Remote, Remotes, Route};
use crate::core::cluster::Cluster;
use crate::core::entry::{NodeRecord, RecordState};
use crate::core::graph::TransitionGraph;
use crate::core::link::{LinkState, RemoteNode};
use crate::core::state::{SHUTDOWN, Urgency};
use crate::core::status::{self, Presence, RemoteMark, StatusChange};
use crate::core::task::Task;

/// The incarnation of every remote node, which has no node daemon.
const INCARNATION: Incarnation = Incarnation(1);

impl Remotes {
    /// Updates the routes and the view. A view of new members is installed even if it is the same.
    pub(super) fn update_view(
        &mut self,
        cluster: Cluster<'_>,
        is_new: bool,
        out: &mut Vec<Request>,
    ) {
        let connection = |route: &Route| (route.router, route.link.number);
        let before: Vec<_> =
            self.all().filter_map(|(node, one)| Some((node, connection(one.route()?)))).collect();
        let (options, nodes) = (cluster.config.options(), cluster.nodes);
        let is_taken = |id| nodes.nodelist().contains_key(&id) || options.nodes.contains_key(&id);
        self.update(&options.remotes, cluster.records, nodes.cluster_view(), is_taken);
        let facts = Facts::new(cluster, self);
        if cluster.decides() {
            facts.update_remote_states(out);
        }
        let mut view = nodes.cluster_view().clone();
        for (id, remote) in self.listed() {
            if let Some(boot) = facts.admitted_boot(id, remote) {
                let name = remote.name().clone();
                view.members.insert(id, Member { id, name, boot, incarnation: INCARNATION });
            }
        }
        let has_moved = |(node, old): &(NodeId, (NodeId, u64))| {
            let route = self.get(*node).and_then(Remote::route);
            view.members.get(node).is_some_and(|member| nodes.view().has_boot(*node, member.boot))
                && route.is_some_and(|route| connection(route) != *old)
        };
        let moved: Vec<NodeId> =
            before.into_iter().filter(has_moved).map(|(node, _)| node).collect();
        self.journal_moves(cluster, &view, out);
        if is_new || view != *nodes.view() {
            out.push(Request::InstallView(view));
        }
        out.extend(moved.into_iter().map(Request::Rejoin));
    }

    /// Handles a remote node that has left the view, but has not rebooted.
    pub(super) fn lose_route(
        &mut self,
        cluster: Cluster<'_>,
        member: &Member,
        out: &mut Vec<Request>,
    ) {
        let (node, name) = (member.id, member.name.clone());
        let facts = Facts::new(cluster, self);
        let is_known = facts.has_complete_history(member);
        self.note_disconnected(node);
        let Some(remote) = self.get(node) else { return };
        // The stop of a failed connection proves nothing, even if its link has returned meanwhile.
        let was_closed =
            remote.connection().was_closed() && !remote.absence().is_unclean() && is_known;
        let is_empty = cluster.members.is_responsive(node) && !cluster.may_run_anything(node);
        out.push(Request::ForgetMember(node));
        out.push(Request::SetAttribute { node, name: SHUTDOWN.to_owned(), value: None });
        let presence = Presence::Lost;
        out.push(Request::Status(StatusChange::Node { node, name: name.clone(), presence }));
        if was_closed {
            out.push(Request::Status(StatusChange::Remote { node, mark: RemoteMark::Closed }));
        }
        let orderly = was_closed && is_empty;
        if orderly {
            out.push(Request::Propose(NodeRecord::new(node, member.boot, RecordState::Clean)));
        }
        if orderly || remote.route().is_some() {
            let reason = Facts::new(cluster, self).link_failure(node, remote);
            out.push(Step::JournalDeparture { node, orderly, reason }.into());
        }
        out.push(Request::Plan(Urgency::Soon, Reason::Disconnected(name)));
    }
}

impl Facts<'_> {
    /// Returns all remote nodes, including guest nodes and bundle nodes.
    pub(in crate::core) fn remote_nodes(&self) -> Vec<RemoteNode> {
        self.remotes
            .listed()
            .map(|(id, remote)| RemoteNode {
                id,
                name: remote.name().clone(),
                container: remote.container().cloned(),
                router: remote.route().map(|route| route.router),
                is_connected: self.nodes.view().members.contains_key(&id),
                failure: self.link_failure(id, remote),
                may_hide_resources: self.hides_resources(id)
                    && (self.histories_on(id).next().is_none() || self.has_active_history(id)),
            })
            .collect()
    }

    /// Returns `true` if the status section shows all that may run in this boot of a remote node.
    /// The copy with which a new DC begins may be outdated or empty.
    fn has_complete_history(&self, member: &Member) -> bool {
        let node = member.id;
        let has_reported = self.remotes.get(node).is_some_and(|one| one.contents().has_joined());
        let record = self.records.proposed(node).or_else(|| self.records.get(node));
        let is_unused_boot = record.is_some_and(|one| !self.may_run_in(one, member.boot))
            && !self.config.options().ignores_quorum();
        (has_reported || is_unused_boot || self.is_empty(node))
            && !self.awaits_probes(node)
            && !self.has_cleared_resources(node)
    }

    /// Returns the member that holds the connection to a remote node.
    pub(in crate::core) fn router(&self, node: NodeId) -> Option<NodeId> {
        Some(self.remotes.get(node)?.route()?.router)
    }

    /// Returns `true` if a member may have a connection to this boot of a remote node.
    pub(in crate::core) fn may_be_connected(&self, node: NodeId, boot: BootId) -> bool {
        let hides_links = |member: &NodeId| {
            *member != self.identity.me
                && !self.members.is_responsive(*member)
                && !self.has_started_nothing(*member)
                && !self.is_arbitrator(*member)
        };
        self.nodes.view().has_boot(node, boot)
            || (self.decides() && self.nodes.cluster_view().members.keys().any(hides_links))
    }

    /// Returns the remote nodes whose connection a node outside this partition has displaced.
    pub(in crate::core) fn displaced_remotes(&self) -> Vec<NodeId> {
        let is_displaced = |(node, remote): &(NodeId, &Remote)| {
            remote.route().is_some_and(|route| route.link.state == LinkState::Displaced)
                && self.link_failure(*node, remote).is_some()
        };
        self.remotes.listed().filter(is_displaced).map(|(node, _)| node).collect()
    }

    /// Returns the reason why the connection to a remote node no longer counts.
    pub(super) fn link_failure(&self, node: NodeId, remote: &Remote) -> Option<String> {
        let link = &remote.route()?.link;
        match &link.state {
            LinkState::Failed(reason) => Some(reason.clone()),
            _ if remote.connection().predates_fencing(link) => Some("it was fenced".to_owned()),
            // The stops for the lost quorum must not wait for that node.
            LinkState::Alive if link.is_broken && self.stops_for_quorum() => {
                Some("it does not respond".to_owned())
            }
            LinkState::Alive => None,
            // While a connection migrates, the report of its new router may arrive second.
            LinkState::Displaced
                if self.nodes.view().members.contains_key(&node) && self.is_moving(remote) =>
            {
                None
            }
            LinkState::Displaced => Some("a node outside this partition has connected".to_owned()),
        }
    }

    /// Returns the boot with which a remote node belongs in the view.
    ///
    /// A new boot waits until a fencing has ended and is recorded. The agent may still switch it off,
    /// or the next plan may find the failed connection, and it would then be fenced again.
    pub(super) fn admitted_boot(&self, node: NodeId, remote: &Remote) -> Option<BootId> {
        let boot = remote.route()?.link.greeting?.boot;
        let is_target = self.is_being_fenced(node)
            || self.fencings.is_under_way(node)
            || self.records.proposed(node).is_some_and(|one| one.state == RecordState::Fenced);
        let must_wait = is_target && boot != self.boot_to_fence(node);
        (!must_wait && self.link_failure(node, remote).is_none()).then_some(boot)
    }

    /// Returns `true` if an operation other than a monitor is in flight for a remote node's
    /// connection or container.
    pub(super) fn is_moving(&self, remote: &Remote) -> bool {
        let ids = [Some(remote.name().as_str().into()), remote.container().cloned()];
        // A container may run on a remote node, but a connection does not.
        let view = if remote.container().is_some() {
            self.nodes.view()
        } else {
            self.nodes.cluster_view()
        };
        let mut hosts = view.members.keys();
        hosts.any(|host| {
            let mut keys = ids.iter().flatten().flat_map(|id| self.in_flight.of(*host, id));
            keys.any(|(key, _)| key.runs_once() && !key.is_probe())
        })
    }

    /// Gives each remote node a state in the status section, and removes those of deleted nodes.
    pub(super) fn update_remote_states(&self, out: &mut Vec<Request>) {
        if self.remotes.is_empty() {
            return;
        }
        let shown = status::remote_nodes(self.status());
        let is_wrong =
            |(node, remote): &(NodeId, &Remote)| remote.is_listed() != shown.contains(node);
        let wrong = self.remotes.all().filter(is_wrong);
        let (new, deleted): (Vec<_>, Vec<_>) = wrong
            .map(|(node, one)| (node, one.name().clone()))
            .partition(|one| !shown.contains(&one.0));
        for (node, name) in deleted {
            out.push(Request::ClearAttributes(node));
            out.push(Request::Status(StatusChange::ForgetNode { node }));
            out.push(Request::Plan(Urgency::Soon, Reason::Removed(name)));
        }
        if !new.is_empty() {
            out.push(Request::AddStates(new));
        }
    }

    /// Requests the history of each remote node of a router whose messages may have been lost.
    pub(super) fn router_reconnected(&self, router: NodeId, out: &mut Vec<Request>) {
        let all = self.remotes.listed().map(|(node, _)| node);
        out.extend(all.filter(|node| self.router(*node) == Some(router)).map(Request::Rejoin));
    }

    /// Replaces the names by which a plan identifies remote nodes with their IDs.
    pub(in crate::core) fn identify_remotes(&self, graph: &mut TransitionGraph) {
        for action in graph.actions.values_mut() {
            // The history of a forgotten node's connection can still cause a fencing.
            let find = if action.task == Task::Fence { Remotes::any_id } else { Remotes::id };
            if let Some(uuid) = &mut action.node_uuid
                && let Some(node) = find(self.remotes, uuid)
            {
                *uuid = node.to_string();
            }
        }
    }

    /// Records which remote nodes the scheduler leaves alone.
    pub(super) fn note_maintenance(&self, nodes: &[(String, bool)], out: &mut Vec<Request>) {
        for (name, is_on) in nodes {
            // The scheduler's input shows an unresponsive node in maintenance, which it is not.
            let is_silent =
                |node: &NodeId| self.members.get(*node).is_some_and(|one| one.is_silent());
            if let Some(node) = self.remotes.id(name).filter(|node| !is_silent(node)) {
                out.push(Request::Status(StatusChange::Remote {
                    node,
                    mark: RemoteMark::Maintenance(*is_on),
                }));
                // The input of this plan did not yet ask for a connection to the node.
                if !is_on
                    && self.has_mark(node, RemoteMark::Maintenance(true))
                    && self.hides_resources(node)
                {
                    let reason = Reason::MaintenanceEnded(name.as_str().into());
                    out.push(Request::Replan(Urgency::Soon, reason));
                }
            }
        }
    }

    pub(super) fn is_in_maintenance(&self, node: NodeId) -> bool {
        self.config.options().maintenance || self.has_mark(node, RemoteMark::Maintenance(true))
    }

    pub(super) fn has_mark(&self, node: NodeId, mark: RemoteMark) -> bool {
        self.section.state_of(node).is_some_and(|state| mark.is_on(state))
    }

    /// Follows the shutdown request of a remote node that has joined.
    pub(super) fn follow_shutdown(&self, node: NodeId, out: &mut Vec<Request>) {
        let is_leaving = self.remotes.get(node).is_some_and(|remote| {
            // The scheduler probes nothing on a guest that leaves, and would take it for empty.
            remote.route().is_some_and(|route| route.link.is_leaving)
                && (!remote.contents().is_unprobed() || self.is_in_maintenance(node))
        });
        if is_leaving {
            out.push(Request::LeaveAsked(node));
            if self.is_in_maintenance(node) && !self.may_be_armed(node) {
                out.push(Request::MayLeave(node));
            }
        } else if self.members.is_leaving(node) {
            out.push(Request::LeaveWithdrawn(node));
        }
    }
}
