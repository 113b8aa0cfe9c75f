//! Holds back the resources that could be active on a remote node without a connection, and lets all
//! others go ahead.
//!
//! The scheduler orders each start after the probes on every node that is about to connect. A node
//! that connects causes a new plan, so those probes never run and only make others wait. The
//! controller removes the ones that could find nothing. The scheduler also orders each start after
//! every fencing, and after the stop of a guest that it has not probed. The controller narrows both in
//! the same way.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

use model::{AgentAction, NodeId, ResourceId, Safeguard, base_id};

use super::facts::Facts;
use super::premature_stops::{activates, premature_stops};
use super::removed::bundle_of;
use super::state::Remote;
use crate::core::graph::{ActionId, ActionKind, GraphAction, TransitionGraph};
use crate::core::histories::is_active;
use crate::core::in_flight::{OperationKey, executing_node};
use crate::core::interface::Now;
use crate::core::runner::ActionState;
use crate::core::status::RemoteMark;
use crate::core::task::Task;

/// The time that a partition without quorum leaves the majority for taking over its remote nodes,
/// before it stops their resources.
const TAKEOVER_MS: u64 = 3_000;

/// The resources that remote nodes may run without having reported them to this DC.
#[derive(Debug)]
struct Unreported<'a> {
    /// The resources that could be active there, and their relatives. `None` stands for all.
    resources: Option<BTreeSet<&'a str>>,
    /// The `clone-max` from which a clone can have an instance on every node.
    node_count: usize,
}

impl Unreported<'_> {
    /// Combines the resources of two nodes.
    fn union(self, other: Self) -> Self {
        let resources = self.resources.zip(other.resources).map(|(mut all, more)| {
            all.extend(more);
            all
        });
        Self { resources, ..self }
    }

    fn covers(&self, resource: &str) -> bool {
        self.resources.as_ref().is_none_or(|all| all.contains(resource))
    }

    /// Returns `true` if the resource of an action must not become active before the node is known.
    fn endangers(&self, action: &GraphAction) -> bool {
        action.resource.as_ref().is_some_and(|one| one.class != "stonith")
            && action.base_id().is_some_and(|id| self.covers(id))
            && !self.runs_everywhere(action)
    }

    /// Returns `true` for an anonymous clone whose instances need not know of each other.
    fn runs_everywhere(&self, action: &GraphAction) -> bool {
        let instances = action.meta("clone-max").and_then(|text| text.parse::<usize>().ok());
        let is_off = |name: &str| action.meta(name).is_some_and(|value| !model::is_true(value));
        instances.is_some_and(|count| count >= self.node_count)
            && is_off("globally-unique")
            && is_off("notify")
            && action.meta("promoted-max").is_none()
    }
}

impl Facts<'_> {
    /// Returns the remote nodes that may run resources of which the scheduler knows nothing, and
    /// that it would not fence. They were removed, they are closed guests, or they have
    /// no history and are in maintenance or on a stopped host.
    pub(super) fn unaccounted_remotes(&self) -> impl Iterator<Item = (NodeId, &Remote)> {
        let options = self.config.options();
        let is_unaccounted = move |(node, remote): &(NodeId, &Remote)| {
            let is_left_running = || remote.container().is_some_and(|id| self.is_left_running(id));
            let is_hidden = || {
                !options.remotes.contains_key(remote.name())
                    || self.is_closed_guest(*node, remote)
                    || ((self.is_in_maintenance(*node) || is_left_running())
                        && self.history_of(*node).is_none())
            };
            let may_hide_resources = |container: &ResourceId| {
                let runs_on = |host: &NodeId| is_active(self.status(), *host, container.as_str());
                (self.nodes.view().members.keys().any(runs_on)
                    || is_left_running()
                    || self.awaits_probe_of(container))
                    && self.hosts_any_resource(container)
            };
            options.fencing
                && !self.nodes.view().members.contains_key(node)
                && !self.is_empty(*node)
                && is_hidden()
                && remote.container().is_none_or(may_hide_resources)
        };
        self.remotes.listed().filter(is_unaccounted)
    }

    /// Returns the remote nodes that may run resources, and have not reported them to this DC.
    fn unknown_remotes(&self) -> BTreeMap<NodeId, Unreported<'_>> {
        // A missing remote node counts even before it has a deadline.
        let awaited = self.remotes.listed().filter(|(node, remote)| {
            self.is_missing(*node)
                && !remote.absence().is_overdue()
                && !remote.contents().has_joined()
        });
        let is_awaited = |node: &NodeId| {
            self.config.options().fencing
                && self.members.get(*node).is_some_and(|one| one.fault().is_none())
        };
        let unreported = self.unknown_members().filter(is_awaited);
        let unreported = unreported.filter_map(|node| Some((node, self.remotes.get(node)?)));
        let all = awaited.chain(self.unaccounted_remotes()).chain(unreported);
        let node_count = LazyCell::new(|| self.count_hosts());
        all.filter(|_| Safeguard::AwaitRemoteNodes.is_enabled())
            .map(|(node, remote)| {
                let resources = self.possible_resources(node, remote);
                (node, Unreported { resources, node_count: *node_count })
            })
            .collect()
    }

    /// Returns the resources that could be active on a remote node, and their relatives, or `None`
    /// for all. The constraints prove nothing, because they may be newer than a start.
    pub(super) fn possible_resources<'a>(
        &'a self,
        node: NodeId,
        remote: &'a Remote,
    ) -> Option<BTreeSet<&'a str>> {
        let mut own = match self.listed_resources(node) {
            Some(listed) => listed,
            None if self.is_booting(node) => Vec::new(),
            // A replica runs only its bundle's resource, which is a relative of its container.
            None => {
                vec![remote.container().filter(|id| !self.hosts_any_resource(id))?.as_str()]
            }
        };
        own.extend(self.resources_seen_on(node));
        let mut found = BTreeSet::new();
        for id in own {
            if found.insert(id) {
                found.extend(self.config.relations().set_of(id).iter().map(String::as_str));
            }
        }
        Some(found)
    }

    /// Returns the number of nodes on which a clone can run.
    fn count_hosts(&self) -> usize {
        let options = self.config.options();
        let members = options.nodes.keys().filter(|node| !self.is_arbitrator(**node));
        let remotes = self.remotes.listed().filter(|(_, remote)| {
            options.remotes.contains_key(remote.name()) && bundle_of(remote).is_none()
        });
        members.count() + remotes.count()
    }

    /// Returns `true` for a guest whose resource the cluster has started, and that has not connected
    /// since.
    pub(in crate::core) fn is_booting(&self, node: NodeId) -> bool {
        self.is_guest(node)
            && !self.nodes.view().members.contains_key(&node)
            && self.is_empty(node)
            && self.has_mark(node, RemoteMark::Slow)
    }

    /// Removes from a new plan the probes on nodes without a connection that could find nothing.
    pub(in crate::core) fn drop_needless_probes(&self, graph: &mut TransitionGraph) {
        let unknown = self.unknown_remotes();
        let booting: BTreeSet<NodeId> =
            self.remotes.listed().map(|one| one.0).filter(|node| self.is_booting(*node)).collect();
        if unknown.is_empty() && booting.is_empty() {
            return;
        }
        let is_needless = |probe: &&GraphAction| {
            executing_node(probe).is_some_and(|node| {
                booting.contains(&node)
                    || unknown.get(&node).is_some_and(|one| !one.endangers(probe))
            })
        };
        let probes = graph.actions.values().filter(|one| one.is_probe());
        let needless: BTreeSet<ActionId> = probes.filter(is_needless).map(|one| one.id).collect();
        graph.remove(&needless);
    }

    /// Lets the resources that cannot be active on a remote node or guest start before its end.
    pub(in crate::core) fn free_from_fencings(&self, graph: &mut TransitionGraph) {
        let all = graph.actions.values().take_while(|_| !self.remotes.is_empty());
        let mut ends: Vec<(ActionId, NodeId)> =
            all.filter_map(|one| Some((one.id, self.ended_node(one)?))).collect();
        // The probes of a guest's resource may follow its stop, so they count as part of its end.
        let guests: BTreeMap<&str, NodeId> = ends
            .iter()
            .filter_map(|(_, node)| Some((self.remotes.get(*node)?.container()?.as_str(), *node)))
            .collect();
        let probes = graph.actions.values().take_while(|_| !guests.is_empty());
        let probes = probes.filter(|one| one.is_probe());
        ends.extend(probes.filter_map(|one| Some((one.id, *guests.get(one.base_id()?)?))));
        for (end, node) in ends {
            let Some(concerned) = self.resources_behind_end(node) else { continue };
            let name = self.name(node);
            let is_free = |action: &GraphAction| {
                action.base_id().is_some_and(|id| !concerned.contains(id))
                    && executing_node(action) != Some(node)
                    && action.migration().is_none_or(|(_, target)| target != name.as_str())
            };
            // The actions that lead to a free start, and those that lead to any other one.
            let leading = LazyCell::new(|| {
                [true, false].map(|wanted| {
                    let all = graph.actions.values();
                    let starts = all.filter(|one| activates(one) && is_free(one) == wanted);
                    graph.with_inputs(starts.map(|one| one.id).collect())
                })
            });
            let may_go_ahead = |id: &ActionId| match graph.actions.get(id) {
                // The start of a group, clone or bundle names no resource.
                Some(one)
                    if one.kind == ActionKind::Pseudo
                        && one.task == Task::Agent(AgentAction::Start) =>
                {
                    let [to_free, to_other] = &*leading;
                    to_free.contains(id) && !to_other.contains(id)
                }
                Some(one) => activates(one) && is_free(one),
                None => false,
            };
            let freed: Vec<bool> = graph
                .synapses
                .iter()
                .map(|one| one.inputs.contains(&end) && one.actions.iter().all(may_go_ahead))
                .collect();
            drop(leading);
            for (synapse, _) in graph.synapses.iter_mut().zip(freed).filter(|one| one.1) {
                synapse.inputs.retain(|input| *input != end);
            }
        }
    }

    /// Returns the node that an action fences, or the guest whose resource it stops.
    fn ended_node(&self, action: &GraphAction) -> Option<NodeId> {
        if action.is_fencing() {
            return executing_node(action);
        }
        let stopped = action.base_id().filter(|_| action.runs(&AgentAction::Stop))?;
        let mut all = self.remotes.listed();
        let guest = all.find(|(_, one)| one.container().is_some_and(|id| id.as_str() == stopped));
        guest.map(|(node, _)| node)
    }

    /// Returns the resources that must wait for the fencing of a remote node or the stop of a guest,
    /// including its connection and its container. Returns `None` if all must wait, and for any other
    /// node.
    pub(super) fn resources_behind_end(&self, node: NodeId) -> Option<BTreeSet<&str>> {
        let remote = self.remotes.get(node).filter(|one| one.is_listed())?;
        let relations = self.config.relations();
        let mut resources = self.possible_resources(node, remote)?;
        if let Some(container) = remote.container() {
            resources.insert(container.as_str());
            resources.extend(relations.set_of(container.as_str()).iter().map(String::as_str));
        }
        // A deleted resource has no known relatives, and another one may have replaced it.
        if resources.iter().any(|id| relations.set_of(id).is_empty()) {
            return None;
        }
        resources.insert(remote.name().as_str());
        Some(resources)
    }

    /// Returns `true` if a resource or one of its relatives could be active on a member that has not
    /// reported its resources. A remote node never holds the connection to another one.
    pub(in crate::core) fn could_be_active_on(&self, node: NodeId, resource: &str) -> bool {
        let is_other_connection = self.remotes.id(resource).is_some_and(|other| other != node);
        !(self.remotes.contains(node) && is_other_connection)
            && self.resources_behind_end(node).is_none_or(|all| all.contains(resource))
    }

    /// Keeps healthy resources running until the remote nodes for which their starts wait have
    /// connected or are fenced. The scheduler does so only for the stop of a resource that moves there.
    pub(in crate::core) fn postpone_stops(&self, graph: &mut TransitionGraph) {
        let all = graph.actions.values().take_while(|_| !self.remotes.is_empty());
        let awaited: Vec<(ActionId, NodeId)> =
            all.filter_map(|one| Some((one.id, self.awaited_node(one)?))).collect();
        for (first, node) in awaited {
            let name = self.name(node);
            let arrivals = graph.actions.values().filter(|one| {
                one.runs(&AgentAction::MigrateTo)
                    && one.migration().is_some_and(|(_, target)| target == name.as_str())
            });
            let arrivals: BTreeSet<ActionId> = arrivals.map(|one| one.id).collect();
            graph.order_after(first, &arrivals);
            let stops = premature_stops(graph, &BTreeSet::from([first]));
            graph.order_after(first, &stops);
        }
    }

    /// Returns the absent remote node that an action connects to, or fences with a device.
    fn awaited_node(&self, action: &GraphAction) -> Option<NodeId> {
        let node = if action.runs(&AgentAction::Start) {
            self.remotes.id(action.base_id()?)
        } else {
            executing_node(action)
                .filter(|_| action.kind == ActionKind::Cluster && action.is_fencing())
        };
        node.filter(|node| {
            self.remotes.contains(*node) && !self.nodes.view().members.contains_key(node)
        })
    }

    /// Returns the actions of a plan that must wait because of a remote node.
    ///
    /// A node that has not joined this DC may run resources that its history lacks. Until it joins or
    /// is fenced, they start only if a connection needs them.
    pub(in crate::core) fn held_for_remotes(
        &self,
        now: Now,
        graph: &TransitionGraph,
    ) -> BTreeSet<ActionId> {
        let select = |is_held: &dyn Fn(&GraphAction) -> bool| -> BTreeSet<ActionId> {
            graph.actions.values().filter(|one| is_held(one)).map(|one| one.id).collect()
        };
        if self.remotes.is_empty() {
            return BTreeSet::new();
        }
        let options = self.config.options();
        if !self.nodes.view().quorate && !options.ignores_quorum() {
            if !options.fencing || now.monotonic >= self.mandate.since() + TAKEOVER_MS {
                return BTreeSet::new();
            }
            return select(&|action| {
                executing_node(action).is_some_and(|node| self.remotes.contains(node))
            });
        }
        let unknown = self.unknown_remotes();
        let all_leave = !self.last_routers().is_empty() && Safeguard::AwaitRemoteNodes.is_enabled();
        if unknown.is_empty() && !all_leave {
            return BTreeSet::new();
        }
        let needed = self.needed_for_connections(graph);
        let nodes: BTreeSet<NodeId> = unknown.keys().copied().collect();
        let unreported = unknown.into_values().reduce(Unreported::union);
        select(&|action| {
            use AgentAction::{MigrateTo, Promote, Start};
            let is_unsafe = matches!(action.task, Task::Agent(Start | Promote | MigrateTo))
                && action.resource.as_ref().is_some_and(|resource| resource.class != "stonith")
                && (all_leave || unreported.as_ref().is_some_and(|all| all.endangers(action)));
            // A failed probe would end the transition, and with it the record of what waits.
            let lacks_connection = executing_node(action).is_some_and(|node| nodes.contains(&node))
                && action.is_probe();
            (is_unsafe || lacks_connection) && !needed.contains(&action.id)
        })
    }

    /// Returns the starts of connections, the migrations of those to absent nodes, and all actions
    /// that precede them. Routers that leave make only the connections that keep them.
    fn needed_for_connections(&self, graph: &TransitionGraph) -> BTreeSet<ActionId> {
        let stays = self.last_routers().is_empty();
        let connects = |action: &&GraphAction| {
            let remote = action.resource.as_ref().and_then(|one| self.remotes.id(&one.id));
            remote.is_some_and(|node| {
                let reconnects = action.runs(&AgentAction::MigrateTo)
                    && !self.nodes.view().members.contains_key(&node);
                (reconnects || action.task == Task::Agent(AgentAction::Start))
                    && (stays || self.needs_router(node))
            })
        };
        let may_connect = |action: &&GraphAction| {
            matches!(action.task, Task::Agent(AgentAction::Start | AgentAction::MigrateTo))
        };
        let connecting = graph.actions.values().filter(may_connect).filter(connects);
        graph.with_inputs(connecting.map(|one| one.id).collect())
    }

    /// Returns the resources whose start, promotion or migration waits until a remote node is known,
    /// for each such node.
    pub(super) fn held_resources(&self) -> BTreeMap<NodeId, Vec<ResourceId>> {
        let unknown = self.unknown_remotes();
        if unknown.is_empty() {
            return BTreeMap::new();
        }
        let mut waiting: Vec<&GraphAction> = Vec::new();
        for runner in self.transitions.runners().filter(|one| one.aborted().is_none()) {
            let needed = self.needed_for_connections(runner.graph());
            let all = runner.actions_in(ActionState::Waiting);
            waiting.extend(all.filter(|one| activates(one) && !needed.contains(&one.id)));
        }
        let is_start = |key: &&OperationKey| !key.is_cancellation && key.operation.may_activate();
        let deferred = self.transitions.deferred().filter(is_start);
        let deferred = deferred.map(|key| base_id(key.resource.as_str()));
        let deferred: Vec<&str> = deferred.filter(|id| self.remotes.id(id).is_none()).collect();
        let held_for = |(node, unreported): (NodeId, Unreported<'_>)| {
            let planned = waiting.iter().filter(|one| unreported.endangers(one));
            let mut held: BTreeSet<&str> = planned.filter_map(|one| one.base_id()).collect();
            held.extend(deferred.iter().filter(|id| unreported.covers(id)));
            (node, held.into_iter().map(ResourceId::from).collect())
        };
        unknown.into_iter().map(held_for).collect()
    }
}
