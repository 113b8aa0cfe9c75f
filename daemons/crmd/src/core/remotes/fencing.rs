//! Decides whether a remote node needs a fence device, and records the end of guest nodes.

use std::cell::LazyCell;
use std::collections::BTreeSet;
use std::sync::Arc;

use cib::Element;
use cib::move_over::Mark;
use model::{AgentAction, BootId, NodeId, ResourceId};

use super::facts::Facts;
use super::interface::{Event, Request, Step};
use super::state::{Planned, Remote, Remotes, Route};
use crate::core::cluster::Cluster;
use crate::core::entry::{NodeRecord, RecordState};
use crate::core::graph::{ActionId, GraphAction, TransitionGraph};
use crate::core::histories::{has_history, history_mut, is_active};
use crate::core::in_flight::{OperationKey, executing_node};
use crate::core::interface::{Duty, Now};
use crate::core::runner::{ActionState, Runner, StartOutcome};
use crate::core::state::Members;
use crate::core::status::{self, RemoteMark, StatusChange};
use crate::core::task::Task;

impl Remotes {
    /// Records what a new plan does with each remote node, and which nodes need no more probes.
    pub(in crate::core) fn note_new_plan(&mut self, cluster: Cluster<'_>, graph: &TransitionGraph) {
        let all = graph.actions.values().filter(|action| action.task == Task::Fence);
        let fencings = all.clone().filter(|action| action.meta("stonith_action") != Some("on"));
        let targets: BTreeSet<NodeId> = fencings.filter_map(executing_node).collect();
        let facts = Facts::new(cluster, self);
        let has_fencing = all.clone().next().is_some();
        let delayed = LazyCell::new(|| graph.with_followers(all.map(|one| one.id).collect()));
        let fate = |(node, remote): (NodeId, &Remote)| {
            let is_unclean = targets.contains(&node)
                || (remote.absence().is_unclean() && facts.is_moving(remote));
            let connects = |action: &&GraphAction| {
                action.runs(&AgentAction::Start) && action.base_id() == Some(remote.name().as_str())
            };
            let start = || graph.actions.values().find(connects);
            let plan = if is_unclean {
                Planned::Fencing { then_connects: start().is_some() }
            } else if has_fencing && start().is_some_and(|one| delayed.contains(&one.id)) {
                Planned::ConnectionAfterFencing
            } else {
                Planned::Other
            };
            (node, plan)
        };
        for (node, plan) in self.listed().map(fate).collect::<Vec<_>>() {
            self.note_plan(node, plan);
        }
        let facts = Facts::new(cluster, self);
        let is_probed = |(node, remote): &(NodeId, &Remote)| {
            let concerns = |key: OperationKey| key.node == *node && key.is_probe();
            remote.contents().is_unprobed()
                && cluster.members.is_responsive(*node)
                && !facts.omits_probes(*node, graph)
                && !cluster.in_flight.keys().cloned().any(concerns)
                && !graph.actions.values().filter_map(OperationKey::of_action).any(concerns)
        };
        for node in self.listed().filter(is_probed).map(|one| one.0).collect::<Vec<_>>() {
            self.note_probed(node);
        }
    }

    /// Records that a complete plan has probed the connected remote nodes.
    pub(in crate::core) fn note_completed_plan(&mut self, members: &Members) {
        let all = self.listed().map(|(node, _)| node);
        for node in all.filter(|node| members.is_responsive(*node)).collect::<Vec<_>>() {
            self.note_probed(node);
        }
    }

    /// Removes a remote node that is confirmed off from the view, and erases its history.
    pub(super) fn mark_off(
        &mut self,
        now: Now,
        cluster: Cluster<'_>,
        node: NodeId,
        out: &mut Vec<Request>,
    ) {
        if !self.contains(node) {
            return;
        }
        self.note_fenced(node, cluster.boot_to_fence(node));
        if cluster.nodes.view().members.contains_key(&node) {
            out.push(Request::Continue(Event::Changed));
        }
        out.push(Request::MarkDown(node));
        out.push(Request::Status(StatusChange::Remote {
            node,
            mark: RemoteMark::Fenced(now.wall),
        }));
    }
}

impl Facts<'_> {
    /// Returns the outcome of a remote node's fencing if no device may or need be used.
    pub(in crate::core) fn skip_remote_fencing(
        &self,
        node: NodeId,
        out: &mut Vec<Request>,
    ) -> Option<StartOutcome> {
        let is_listed = self.remotes.get(node)?.is_listed();
        if self.config.options().ignores_quorum() {
            // Resources may have started without a record.
            return None;
        }
        let is_half = 2 * self.nodes.cluster_view().members.len() <= self.nodes.nodelist().len();
        if !self.nodes.view().quorate || (is_half && self.duty() != Duty::Dc) {
            // The majority may be using the node, or the other half, which is not fenced yet.
            return Some(StartOutcome::Failed);
        }
        let proposed = self.records.proposed(node);
        // The DC has seen the node leave empty, whether or not the log has that yet.
        let has_left = proposed.is_some_and(|one| one.state == RecordState::Clean);
        let mut records = self.records.get(node).into_iter().chain(proposed);
        if (!has_left && records.any(NodeRecord::may_run))
            || self.nodes.view().members.contains_key(&node)
        {
            return None;
        }
        if is_listed {
            out.push(Request::Continue(Event::Off(node)));
        }
        Some(StartOutcome::Done)
    }

    /// Returns the fencings of responsive remote nodes that wait for a probe of their connection.
    ///
    /// After a restart of the router's executor, the scheduler takes the connection for stopped.
    pub(in crate::core) fn held_for_connection_probes(
        &self,
        runner: &Runner,
    ) -> BTreeSet<ActionId> {
        let graph = runner.graph();
        let waits = |fencing: &GraphAction| {
            let node = executing_node(fencing).filter(|node| self.members.is_responsive(*node))?;
            let (router, connection) =
                (self.router(node)?, self.remotes.get(node)?.name().as_str());
            let is_probe = |key: OperationKey| {
                key.is_probe() && key.node == router && key.resource.as_str() == connection
            };
            let mut actions = graph.actions.values();
            let probe = actions.find(|one| OperationKey::of_action(one).is_some_and(is_probe))?;
            let is_due = self.members.is_responsive(router)
                && !has_history(self.status(), router, connection)
                && !graph.with_inputs(vec![probe.id]).contains(&fencing.id);
            is_due.then_some(fencing.id)
        };
        runner.fence_actions().filter(|one| one.is_fencing()).filter_map(waits).collect()
    }

    /// Returns `true` if a remote node has connected in another boot than its record names, and
    /// needs an unfencing. A log that was given up may have used that boot.
    ///
    /// The records of a move from Pacemaker name no boot, and that node has never been cut off.
    pub(in crate::core) fn has_unknown_boot(&self, node: NodeId, boot: BootId) -> bool {
        let is_moving = || self.config.document().is_some_and(|all| Mark::of(all).is_some());
        let is_doubted = |one: &NodeRecord| {
            one.boot != boot
                && one.state != RecordState::Clean
                && !(one.boot == BootId(0) && is_moving())
        };
        self.config.options().unfencing
            && self.remotes.get(node).is_some_and(|remote| remote.container().is_none())
            && self
                .records
                .proposed(node)
                .or_else(|| self.records.get(node))
                .is_some_and(is_doubted)
    }

    /// Records that absent remote nodes may run resources, so that they must connect or be fenced.
    /// A guest has ended with its host. Returns `true` if there was such a node.
    pub(in crate::core) fn doubt_remotes(&self, all: bool, out: &mut Vec<Request>) -> bool {
        self.withdraw_inventories(out);
        let is_doubted = |(node, remote): &(NodeId, &Remote)| {
            let was_fenced =
                self.records.get(*node).is_some_and(|one| one.state == RecordState::Fenced);
            // The fencings of a coordinator change no record.
            let is_off = self.duty() != Duty::Dc && self.is_shown_fenced(*node);
            remote.container().is_none()
                && !self.nodes.view().members.contains_key(node)
                && (is_off || self.is_empty(*node))
                && (all || was_fenced)
        };
        let doubted: Vec<_> = self.remotes.listed().filter(is_doubted).map(|one| one.0).collect();
        for &node in &doubted {
            let record = NodeRecord::new(node, self.boot_to_fence(node), RecordState::Active);
            // The node may just as well be cut off still, and then needs its quarantine.
            let former = self.records.proposed(node).or_else(|| self.records.get(node));
            let former = former.filter(|_| self.config.options().unfencing);
            let proof = former.map(|one| one.proof.clone()).unwrap_or_default();
            out.push(Request::Propose(NodeRecord { proof, ..record }));
            out.push(Request::Status(StatusChange::ForgetNode { node }));
        }
        out.push(Request::Continue(Event::ShowStates));
        !doubted.is_empty()
    }

    /// Returns the absent remote nodes that may run resources, and for which no start waits because
    /// they are closed or in maintenance.
    pub(in crate::core) fn excused_remotes(&self) -> Vec<NodeId> {
        let is_excused = |(node, remote): &(NodeId, &Remote)| {
            let is_left_alone = self.is_in_maintenance(*node)
                || remote.container().is_some_and(|id| self.is_left_running(id));
            // Nothing waits for the replica of a bundle, whose history alone shows its promotion.
            let is_replica = remote.container().is_some_and(|id| !self.hosts_any_resource(id));
            self.config.options().fencing
                && self.hides_resources(*node)
                && (self.has_mark(*node, RemoteMark::Closed)
                    || (is_left_alone && !is_replica && self.history_of(*node).is_some()))
        };
        self.remotes.listed().filter(is_excused).map(|one| one.0).collect()
    }

    /// Returns `true` if a new plan may lack the probes of a remote node. The scheduler plans none
    /// while it stops the connection, or takes it for stopped until its router has probed it.
    pub(in crate::core) fn omits_probes(&self, node: NodeId, graph: &TransitionGraph) -> bool {
        let Some(remote) = self.remotes.get(node) else { return false };
        let planned = graph.actions.values().filter_map(OperationKey::of_action);
        planned.chain(self.in_flight.keys().cloned()).any(|key| {
            key.resource.as_str() == remote.name().as_str()
                && (key.is(&AgentAction::Stop)
                    || (key.is_probe() && Some(key.node) == self.router(node)))
        })
    }

    /// Returns `true` for a remote node that may run resources and cannot be probed. Its history is
    /// all that keeps them from starting elsewhere.
    pub(in crate::core) fn hides_resources(&self, node: NodeId) -> bool {
        self.remotes.contains(node)
            && !self.nodes.view().members.contains_key(&node)
            && !self.is_empty(node)
    }

    /// Returns `true` if the history of a remote node may lack resources that run there.
    pub(super) fn awaits_probes(&self, node: NodeId) -> bool {
        let has_entry = |lrm: Arc<Element>| lrm.descendants().any(|one| one.name() == "lrm_rsc_op");
        // The scheduler plans no probes on a guest that it stops.
        self.remotes.get(node).is_some_and(|remote| remote.contents().is_unprobed())
            && (self.is_guest(node)
                || !self.history_of(node).is_some_and(has_entry)
                || self.has_open_probe(|key| key.node == node))
    }

    /// Returns `true` if a probe may still find the container of a guest, as after a cleanup.
    pub(super) fn awaits_probe_of(&self, container: &ResourceId) -> bool {
        let is_unknown = |node: &NodeId| self.resource_history(*node, container).is_none();
        self.hosts_any_resource(container)
            && self.nodes.view().members.keys().any(is_unknown)
            && (!self.planning.is_idle() || self.has_open_probe(|key| key.resource == *container))
    }

    /// Returns `true` if a matching probe is planned or running.
    fn has_open_probe(&self, matches: impl Fn(&OperationKey) -> bool) -> bool {
        let is_probe = |key: &OperationKey| key.is_probe() && matches(key);
        let is_planned = |runner: &Runner| {
            let open = runner.graph().actions.values();
            let open = open.filter(|action| runner.state(action.id) == Some(ActionState::Waiting));
            open.filter_map(OperationKey::of_action).any(|key| is_probe(&key))
        };
        self.in_flight.keys().any(is_probe)
            || self.transitions.deferred().any(is_probe)
            || self.transitions.runners().any(is_planned)
    }

    /// Carries out what a pseudo-action means for remote nodes.
    pub(super) fn apply_pseudo_action(&self, action: &GraphAction, out: &mut Vec<Request>) {
        self.note_maintenance(&action.maintenance, out);
        let node = executing_node(action).filter(|_| action.task == Task::Fence);
        if let Some(node) = node
            && let Some(container) = self.remotes.get(node).and_then(|one| one.container().cloned())
        {
            out.push(Step::EndGuest { node, proof: format!("{container} was stopped") }.into());
        }
    }

    /// Records the end of the guests of a host that was fenced. Call this before the host's history
    /// is erased.
    pub(super) fn end_guests_of(&self, host: NodeId, out: &mut Vec<Request>) {
        let is_only_there = |container: &ResourceId| {
            let runs_on = |node: NodeId| is_active(self.status(), node, container.as_str());
            // Another node may have the guest even if it is lost too.
            let mut others = self.status().children().filter_map(status::node_of);
            // The target of an unfinished migration may have the guest already.
            runs_on(host)
                && !self.is_migrating(host, container)
                && !others.any(|other| other != host && runs_on(other))
        };
        let guests =
            self.remotes.listed().filter(|(_, one)| one.container().is_some_and(is_only_there));
        for (node, _) in guests {
            let proof = format!("its host {} was fenced", self.name(host));
            out.push(Step::EndGuest { node, proof }.into());
        }
    }

    /// Records that nothing runs in a guest whose resource is about to start. Otherwise a guest
    /// that boots slowly would count as unreachable, and starts elsewhere would wait for its probes.
    pub(super) fn container_starts(&self, resource: &ResourceId, out: &mut Vec<Request>) {
        let guest = self.remotes.listed().find(|(_, one)| one.container() == Some(resource));
        let node = guest.map(|(node, _)| node);
        let Some(node) = node.filter(|node| !self.nodes.view().members.contains_key(node)) else {
            return;
        };
        if !self.has_mark(node, RemoteMark::Slow) {
            out.push(Request::Status(StatusChange::Remote { node, mark: RemoteMark::Slow }));
        }
        // The plan that stopped the guest may have ended before it erased the history. The scheduler
        // would take those resources for active once the guest runs again.
        if self.resources_seen_on(node).next().is_some() {
            out.push(Request::Status(StatusChange::ForgetHistory { node }));
        }
        let record = self.records.proposed(node).or_else(|| self.records.get(node));
        if record.is_some_and(NodeRecord::may_run) {
            let clean = NodeRecord::new(node, self.boot_to_fence(node), RecordState::Clean);
            out.push(Request::Propose(clean));
        }
    }

    /// Returns `true` if a guest was confirmed off, and its router still has the link from before.
    /// The end of that link is no new failure, which would restart the guest.
    pub(super) fn has_outdated_link(&self, node: NodeId) -> bool {
        self.remotes.get(node).is_some_and(|guest| {
            let is_from_before =
                |route: &Route| !guest.connection().differs_from_fenced(&route.link);
            guest.container().is_some()
                && guest.route().is_some_and(is_from_before)
                && self.config.options().remotes.contains_key(guest.name())
                && self.link_failure(node, guest).is_some()
                && self.is_shown_fenced(node)
                && self.is_empty(node)
        })
    }

    /// Shows the parameters of each connection with an outdated link as changed. The scheduler then
    /// restarts the connection, and leaves the guest's resource alone.
    pub(super) fn show_outdated_links(&self, section: &mut Arc<Element>) {
        for (node, guest) in self.remotes.listed() {
            if let Some(router) = self.router(node).filter(|_| self.has_outdated_link(node))
                && let Some(all) =
                    history_mut(Arc::make_mut(section), router, guest.name().as_str())
            {
                for entry in all.children_mut().filter(|one| one.get("interval") == Some("0")) {
                    entry.set("op-restart-digest", "outdated");
                }
            }
        }
    }

    pub(super) fn guest_ended(&self, node: NodeId, proof: String, out: &mut Vec<Request>) {
        let record = self.records.proposed(node).or_else(|| self.records.get(node));
        if record.is_some_and(NodeRecord::may_run) {
            let fenced = NodeRecord::new(node, self.boot_to_fence(node), RecordState::Fenced);
            out.push(Request::Propose(NodeRecord { proof, ..fenced }));
        }
        out.push(Request::Continue(Event::Off(node)));
    }
}
