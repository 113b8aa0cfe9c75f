//! Adds remote nodes to the controller's view and removes them, as the routers report.

use model::{BootId, Incarnation, Member, NodeId, NodeName, View};

use crate::core::attributes::Changed;
use crate::core::controller::Controller;
use crate::core::entry::{NodeRecord, RecordState};
use crate::core::graph::TransitionGraph;
use crate::core::interface::{Effect, Now};
use crate::core::link::{LinkState, RemoteNode};
use crate::core::state::{Remote, Remotes, Route, SHUTDOWN, Urgency, Verdict};
use crate::core::status::{self, Presence, RemoteMark, StatusChange};
use crate::core::task::Task;

/// The incarnation of every remote node, which has no node daemon.
const INCARNATION: Incarnation = Incarnation(1);

impl Controller {
    /// Returns all remote nodes, including guest nodes and bundle nodes.
    pub fn remote_nodes(&self) -> impl Iterator<Item = RemoteNode> {
        self.remotes.listed().map(|(id, remote)| RemoteNode {
            id,
            name: remote.name().clone(),
            container: remote.container().cloned(),
            router: remote.route().map(|route| route.router),
            is_connected: self.nodes.view().members.contains_key(&id),
            failure: self.link_failure(id, remote),
            may_hide_resources: self.hides_resources(id)
                && (self.histories_on(id).next().is_none() || self.has_active_history(id)),
        })
    }

    /// Returns the ID of the remote node with this name.
    pub fn remote_id(&self, name: &str) -> Option<NodeId> {
        self.remotes.id(name)
    }

    /// Returns the name of `node` if it is a remote node.
    pub fn remote_name(&self, node: NodeId) -> Option<&NodeName> {
        self.remotes.get(node).map(Remote::name)
    }

    /// Returns the member that holds the connection to a remote node.
    pub fn router(&self, node: NodeId) -> Option<NodeId> {
        Some(self.remotes.get(node)?.route()?.router)
    }

    /// Returns `true` if a member may have a connection to this boot of a remote node.
    ///
    /// Another member that does not respond may hold a connection that it cannot report. See
    /// [`Self::has_responded_itself`] for this node.
    pub fn may_be_connected(&self, node: NodeId, boot: BootId) -> bool {
        let hides_links = |member: &NodeId| {
            *member != self.identity.me
                && !self.members.is_responsive(*member)
                && !self.has_started_nothing(*member)
                && !self.is_arbitrator(*member)
        };
        self.nodes.view().has_boot(node, boot)
            || (self.decides() && self.nodes.cluster_view().members.keys().any(hides_links))
    }

    /// Returns `false` if this node decides, but its own executor does not respond.
    ///
    /// The caller must then look at this node's connections. To presume one would block the fencing
    /// of the remote node, and with it that of this node, which comes last.
    pub fn has_responded_itself(&self) -> bool {
        !self.decides() || self.members.is_responsive(self.identity.me)
    }

    /// Returns the connected remote nodes with their boots.
    pub fn remote_boots(&self) -> impl Iterator<Item = (NodeId, BootId)> {
        let remotes =
            self.nodes.view().members.values().filter(|one| self.remotes.contains(one.id));
        remotes.map(|one| (one.id, one.boot))
    }

    /// Returns the remote nodes whose connection a node outside this partition has displaced.
    pub fn displaced_remotes(&self) -> impl Iterator<Item = NodeId> {
        let is_displaced = |(node, remote): &(NodeId, &Remote)| {
            remote.route().is_some_and(|route| route.link.state == LinkState::Displaced)
                && self.link_failure(*node, remote).is_some()
        };
        self.remotes.listed().filter(is_displaced).map(|(node, _)| node)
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

    /// Installs a view of the cluster's members together with the remote nodes that they reach.
    pub(in crate::core) fn cluster_view_changed(
        &mut self,
        now: Now,
        view: View,
        out: &mut Vec<Effect>,
    ) {
        self.nodes.set_cluster_view(view);
        self.update_view(now, true, out);
    }

    /// Updates the view after a change of the configuration, the records or the connections.
    pub(in crate::core) fn update_remotes(&mut self, now: Now, out: &mut Vec<Effect>) {
        self.update_view(now, false, out);
    }

    fn update_view(&mut self, now: Now, is_new: bool, out: &mut Vec<Effect>) {
        let connection = |route: &Route| (route.router, route.link.number);
        let before: Vec<_> = self
            .remotes
            .all()
            .filter_map(|(node, one)| Some((node, connection(one.route()?))))
            .collect();
        let (options, nodelist) = (self.config.options(), self.nodes.nodelist());
        let is_taken = |id| nodelist.contains_key(&id) || options.nodes.contains_key(&id);
        self.remotes.update(&options.remotes, &self.records, self.nodes.cluster_view(), is_taken);
        if self.decides() {
            self.update_remote_states(now, out);
        }
        let mut view = self.nodes.cluster_view().clone();
        for (id, remote) in self.remotes.listed() {
            if let Some(boot) = self.admitted_boot(id, remote) {
                let name = remote.name().clone();
                view.members.insert(id, Member { id, name, boot, incarnation: INCARNATION });
            }
        }
        let has_moved = |(node, old): &(NodeId, (NodeId, u64))| {
            let route = self.remotes.get(*node).and_then(Remote::route);
            view.members
                .get(node)
                .is_some_and(|member| self.nodes.view().has_boot(*node, member.boot))
                && route.is_some_and(|route| connection(route) != *old)
        };
        let moved: Vec<NodeId> =
            before.into_iter().filter(has_moved).map(|(node, _)| node).collect();
        self.journal_moves(now, &view, out);
        if is_new || view != *self.nodes.view() {
            self.view_changed(now, view, out);
        }
        for node in moved {
            self.reconnected(now, node, out);
        }
    }

    /// Gives each remote node a state in the status section, and removes those of deleted nodes.
    pub(in crate::core) fn update_remote_states(&mut self, now: Now, out: &mut Vec<Effect>) {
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
            self.clear_attributes(node, out);
            self.emit(StatusChange::ForgetNode { node }, out);
            self.want_plan(now, Urgency::Soon, format!("{name} was removed"));
        }
        if !new.is_empty() {
            let is_new = |one: &Changed| new.iter().any(|(node, _)| *node == one.node);
            let attributes: Vec<Changed> = self.attributes.all().filter(is_new).collect();
            // Send the whole section, which members with an older version can read, too.
            self.rewrite(out, |section| {
                new.iter().for_each(|(node, name)| status::add_remote(section, *node, name));
                for Changed { node, set, name, value } in attributes {
                    status::apply(section, &StatusChange::Attribute { node, set, name, value });
                }
            });
        }
    }

    /// Requests the history of each remote node of a router whose messages may have been lost.
    pub(in crate::core) fn router_reconnected(
        &mut self,
        now: Now,
        router: NodeId,
        out: &mut Vec<Effect>,
    ) {
        let all = self.remotes.listed().map(|(node, _)| node);
        for node in all.filter(|node| self.router(*node) == Some(router)).collect::<Vec<_>>() {
            self.reconnected(now, node, out);
        }
    }

    /// Handles a remote node that has left the view, but has not rebooted.
    pub(in crate::core) fn lose_route(&mut self, now: Now, member: &Member, out: &mut Vec<Effect>) {
        let (node, name) = (member.id, member.name.clone());
        let is_known = !self.awaits_probes(node) && !self.has_cleared_resources(node);
        self.remotes.note_disconnected(node);
        let Some(remote) = self.remotes.get(node) else { return };
        // The stop of a failed connection proves nothing, even if its link has returned meanwhile.
        let was_closed =
            remote.connection().was_closed() && !remote.absence().is_unclean() && is_known;
        let has_failed = remote.route().is_some();
        let reason = self.remotes.get(node).and_then(|remote| self.link_failure(node, remote));
        let is_empty = self.members.is_responsive(node) && !self.may_run_anything(node);
        self.forget_member(node);
        self.set_attribute(node, SHUTDOWN, None, out);
        self.emit(StatusChange::Node { node, name: name.clone(), presence: Presence::Lost }, out);
        if was_closed {
            self.emit(StatusChange::Remote { node, mark: RemoteMark::Closed }, out);
        }
        let orderly = was_closed && is_empty;
        if orderly {
            self.propose(now, NodeRecord::new(node, member.boot, RecordState::Clean), out);
        }
        if orderly || (has_failed && self.verdict(node) == Verdict::Lost) {
            self.journal_departure(now, node, orderly, reason, out);
        }
        self.want_plan(now, Urgency::Soon, format!("{name} has no connection"));
    }

    /// Replaces the names by which a plan identifies remote nodes with their IDs.
    pub(in crate::core) fn identify_remotes(&self, graph: &mut TransitionGraph) {
        for action in graph.actions.values_mut() {
            // The history of a forgotten node's connection can still cause a fencing.
            let find = if action.task == Task::Fence { Remotes::any_id } else { Remotes::id };
            if let Some(uuid) = &mut action.node_uuid
                && let Some(node) = find(&self.remotes, uuid)
            {
                *uuid = node.to_string();
            }
        }
    }

    /// Records which remote nodes the scheduler leaves alone.
    pub(in crate::core) fn note_maintenance(
        &mut self,
        nodes: &[(String, bool)],
        out: &mut Vec<Effect>,
    ) {
        for (name, is_on) in nodes {
            // The scheduler's input shows an unresponsive node in maintenance, which it is not.
            let is_silent =
                |node: &NodeId| self.members.get(*node).is_some_and(|one| one.is_silent());
            if let Some(node) = self.remotes.id(name).filter(|node| !is_silent(node)) {
                self.emit(
                    StatusChange::Remote { node, mark: RemoteMark::Maintenance(*is_on) },
                    out,
                );
            }
        }
    }

    pub(super) fn is_in_maintenance(&self, node: NodeId) -> bool {
        self.config.options().maintenance || self.has_mark(node, RemoteMark::Maintenance(true))
    }

    pub(super) fn has_mark(&self, node: NodeId, mark: RemoteMark) -> bool {
        self.section.state_of(node).is_some_and(|state| mark.is_on(state))
    }

    /// Records that a remote node has sent its history to this DC.
    pub(in crate::core) fn remote_joined(&mut self, node: NodeId) {
        self.remotes.note_joined(node);
    }

    /// Follows the shutdown request of a remote node that has joined.
    pub(super) fn follow_shutdown(&mut self, now: Now, node: NodeId, out: &mut Vec<Effect>) {
        let is_leaving = self.remotes.get(node).is_some_and(|remote| {
            // The scheduler probes nothing on a guest that leaves, and would take it for empty.
            remote.route().is_some_and(|route| route.link.is_leaving)
                && (!remote.contents().is_unprobed() || self.is_in_maintenance(node))
        });
        if is_leaving {
            self.leave_asked(now, node, out);
            if self.is_in_maintenance(node) && !self.may_be_armed(node) {
                self.may_leave(now, node, out);
            }
        } else if self.members.is_leaving(node) {
            self.leave_withdrawn(now, node, out);
        }
    }
}
