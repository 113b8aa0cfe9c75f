//! Corrects the order of a plan where Pacemaker's would harm a healthy remote node or guest.

use std::collections::BTreeSet;

use model::{AgentAction, NodeId, ResourceId, base_id};

use super::facts::Facts;
use super::state::Remote;
use crate::core::graph::{ActionId, GraphAction, TransitionGraph};
use crate::core::histories::{has_history, is_active};
use crate::core::in_flight::{OperationKey, executing_node};
use crate::core::runner::{ActionState, Runner};
use crate::core::task::Task;

impl Facts<'_> {
    /// Lets the connection to a remote node start without waiting for the fencing of another remote
    /// node or guest.
    ///
    /// The scheduler orders it so because it was never probed there, but it cannot run there. The
    /// wait would outlast the remote node's watchdog, or `dc-deadtime`.
    pub(in crate::core) fn free_connections(&self, graph: &mut TransitionGraph) {
        if self.remotes.is_empty() {
            return;
        }
        let TransitionGraph { actions, synapses, .. } = graph;
        let connects_to = |id: &ActionId| {
            let start =
                actions.get(id).filter(|one| one.task == Task::Agent(AgentAction::Start))?;
            let node = self.remotes.id(&start.resource.as_ref()?.id)?;
            self.remotes.get(node)?.container().is_none().then_some(node)
        };
        let fences_other = |id: &ActionId, node: NodeId| {
            let fencing = actions.get(id).filter(|one| one.task == Task::Fence);
            fencing
                .and_then(executing_node)
                .is_some_and(|one| one != node && self.remotes.contains(one))
        };
        for synapse in synapses {
            if let Some(node) = synapse.actions.iter().find_map(connects_to) {
                synapse.inputs.retain(|input| !fences_other(input, node));
            }
        }
    }

    /// Removes the probes on a remote node for which the start of its own connection would wait.
    ///
    /// The scheduler plans that cycle if the connection is ordered after another resource. The next
    /// plan has those probes again. One stays if the cluster has started its resource there.
    pub(in crate::core) fn drop_circular_probes(&self, graph: &mut TransitionGraph) {
        for (node, remote) in self.remotes.listed() {
            if remote.container().is_some() || self.nodes.view().members.contains_key(&node) {
                continue;
            }
            let starts = graph.actions.values().filter(|one| {
                one.runs(&AgentAction::Start) && one.base_id() == Some(remote.name().as_str())
            });
            let mut probes = graph.with_inputs(starts.map(|one| one.id).collect());
            let started = self.listed_resources(node).filter(|_| !self.is_empty(node));
            let was_started = |id: &str| started.as_ref().is_some_and(|all| all.contains(&id));
            probes.retain(|id| {
                graph.actions.get(id).is_some_and(|one| {
                    one.is_probe()
                        && executing_node(one) == Some(node)
                        && !one.base_id().is_some_and(was_started)
                })
            });
            graph.remove(&probes);
        }
    }

    /// Probes the connection to a guest or a replica on its router before the container is restarted.
    ///
    /// The scheduler takes the connection for stopped until then, and would replace a healthy
    /// container. It even orders the probe for a replica after the start of the container.
    pub(in crate::core) fn probe_connections_first(&self, graph: &mut TransitionGraph) {
        for (node, guest) in self.remotes.listed() {
            let router = self.router(node).filter(|router| self.members.is_responsive(*router));
            let (Some(container), Some(router)) = (guest.container(), router) else { continue };
            let all = || graph.actions.values();
            let probe = all().find(|one| {
                one.base_id() == Some(guest.name().as_str())
                    && one.is_probe()
                    && executing_node(one) == Some(router)
            });
            let Some(probe) = probe.map(|one| one.id) else { continue };
            let acts = |one: &GraphAction, action: &AgentAction| {
                one.runs(action) && one.base_id() == Some(container.as_str())
            };
            let Some(start) = all().find(|one| acts(one, &AgentAction::Start)).map(|one| one.id)
            else {
                continue;
            };
            let ends_guest = |one: &GraphAction| {
                acts(one, &AgentAction::Stop)
                    || (one.is_fencing() && executing_node(one) == Some(node))
            };
            let mut later =
                graph.with_inputs(all().filter(|one| ends_guest(one)).map(|one| one.id).collect());
            later.retain(|id| {
                graph.actions.get(id).is_some_and(|one| {
                    ends_guest(one)
                        || one.runs(&AgentAction::Stop)
                        || one.runs(&AgentAction::Demote)
                })
            });
            later.insert(start);
            if graph.remove_order(start, probe) {
                self.probe_at_current_host(graph, probe, start, container);
            }
            graph.order_after(probe, &later);
        }
    }

    /// Gives the probe of a replica's connection the address of the host on which the container runs.
    ///
    /// A replica without an address of its own gets that of the node on which `start` is planned. If
    /// the container stayed elsewhere, the recorded probe would look like a change of parameters.
    fn probe_at_current_host(
        &self,
        graph: &mut TransitionGraph,
        probe: ActionId,
        start: ActionId,
        container: &ResourceId,
    ) {
        let planned = graph.actions.get(&start).and_then(|one| one.node.clone());
        let address = graph.actions.get_mut(&probe).and_then(|one| one.attributes.get_mut("addr"));
        let Some(address) = address.filter(|one| planned.as_deref() == Some(one.as_str())) else {
            return;
        };
        let mut members = self.nodes.view().members.values();
        if let Some(host) = members.find(|one| is_active(self.status(), one.id, container.as_str()))
        {
            *address = host.name.as_str().to_owned();
            return;
        }
        // A probe that finds the container causes a new plan, in which its host is known.
        let searches = graph.actions.values().filter(|one| {
            one.is_probe()
                && one.base_id() == Some(container.as_str())
                && executing_node(one).is_some_and(|node| self.members.is_responsive(node))
        });
        let searches: Vec<ActionId> = searches.map(|one| one.id).collect();
        for search in searches {
            graph.order_after(search, &BTreeSet::from([probe]));
        }
    }

    /// Lets a DC that fences itself do so before it fences the remote nodes that are connected to
    /// it. The next DC may reach them again.
    ///
    /// The scheduler fences them if no other node can take their connections, and the DC last.
    pub(in crate::core) fn spare_own_remotes(&self, graph: &mut TransitionGraph) {
        let me = self.identity.me;
        let fencings = graph.actions.values().filter(|one| one.is_fencing());
        let fencings: Vec<_> =
            fencings.filter_map(|one| Some((one.id, executing_node(one)?))).collect();
        let Some((own, _)) = fencings.iter().find(|(_, node)| *node == me) else { return };
        for (fencing, node) in &fencings {
            if self.router(*node) == Some(me) && self.members.is_responsive(*node) {
                graph.reverse_order(*fencing, *own);
            }
        }
    }

    /// Returns the actions that would end a guest while its resource or its connection is being
    /// probed.
    ///
    /// Both look stopped until then, for example after a restart of the host's executor. The
    /// scheduler concludes that the guest is off, and would start its resources elsewhere.
    pub(in crate::core) fn held_for_guests(&self, runner: &Runner) -> BTreeSet<ActionId> {
        if self.remotes.is_empty() {
            return BTreeSet::new();
        }
        let actions = || runner.graph().actions.values();
        let is_waiting =
            |action: &&GraphAction| runner.state(action.id) == Some(ActionState::Waiting);
        let fencings = runner.fence_actions().filter(is_waiting);
        let mut held = BTreeSet::new();
        for (fencing, node) in fencings.filter_map(|one| Some((one.id, executing_node(one)?))) {
            let may_run =
                self.nodes.view().members.contains_key(&node) || self.hides_resources(node);
            let guest = self.remotes.get(node).filter(|_| may_run);
            let Some((guest, container)) = guest.and_then(|one| Some((one, one.container()?)))
            else {
                continue;
            };
            let concerns = |key: &OperationKey| {
                [container, &ResourceId::from(guest.name().as_str())].contains(&&key.resource)
                    && self.members.is_responsive(key.node)
            };
            let planned: Vec<_> = actions()
                .filter(is_waiting)
                .filter_map(|action| Some((action.id, OperationKey::of_action(action)?)))
                .filter(|(_, key)| concerns(key))
                .collect();
            // A probe of the connection may follow a start of the container, and so the fencing.
            let is_probed =
                planned.iter().any(|(_, key)| key.is_probe() && key.resource == *container)
                    || self.in_flight.keys().any(|key| key.is_probe() && concerns(key));
            if is_probed {
                let stops = planned.iter().filter(|(_, key)| key.is(&AgentAction::Stop));
                held.extend(stops.map(|(id, _)| *id).chain([fencing]));
            }
        }
        held
    }

    /// Returns the starts and promotions that must wait for an operation on a guest's resource.
    ///
    /// After a cleanup, for example, a guest looks off until its resource and its connection are
    /// probed. A guest that stops is not probed any more, so resources that could be active there
    /// and have no history there wait for its stop. The probes of its resource follow that stop, and
    /// hold only the resources that could be active there.
    pub(in crate::core) fn starts_held_for_guests(&self, runner: &Runner) -> BTreeSet<ActionId> {
        let guests = || {
            let all = self.remotes.listed().filter(|(node, _)| !self.is_empty(*node));
            all.filter_map(|(node, guest)| Some((node, guest, guest.container()?)))
        };
        if guests().next().is_none() {
            return BTreeSet::new();
        }
        // One search serves all guests, so that none holds a start that another one's probe needs.
        let mut later = self.starts_after_probes(runner, guests());
        let stops = self.in_flight.keys().filter(|key| key.is(&AgentAction::Stop));
        let stopping: BTreeSet<&str> = stops.map(|key| key.resource.as_str()).collect();
        let (ending, staying): (Vec<_>, Vec<_>) = guests().partition(|(node, _, container)| {
            self.hides_resources(*node) && stopping.contains(container.as_str())
        });
        if !later.is_empty()
            && !ending.is_empty()
            && self.starts_after_probes(runner, staying.into_iter()).is_empty()
        {
            let concerned: Option<Vec<BTreeSet<&str>>> =
                ending.iter().map(|(node, ..)| self.resources_behind_end(*node)).collect();
            if let Some(sets) = concerned {
                let is_concerned = |id: &str| sets.iter().any(|set| set.contains(id));
                later.retain(|action| action.base_id().is_none_or(is_concerned));
            }
        }
        let mut held: BTreeSet<ActionId> = later.iter().map(|action| action.id).collect();
        for (node, guest, container) in guests() {
            if guest.contents().is_unprobed() && self.hosts_any_resource(container) {
                let concerned = self.resources_behind_end(node);
                let may_run_there = |action: &&&GraphAction| {
                    action.resource.as_ref().is_some_and(|one| {
                        one.class != "stonith"
                            && concerned.as_ref().is_none_or(|all| all.contains(base_id(&one.id)))
                            && self.remotes.id(&one.id).is_none()
                            && !has_history(self.status(), node, &one.id)
                    })
                };
                let later = self.starts_after(runner, |key| {
                    key.resource == *container && key.is(&AgentAction::Stop)
                });
                held.extend(later.iter().filter(may_run_there).map(|action| action.id));
            }
        }
        held
    }

    /// Returns the starts and promotions that can wait for the probes that show whether the given
    /// guests run. Each guest is given with its container.
    fn starts_after_probes<'a, 'b>(
        &self,
        runner: &'a Runner,
        guests: impl Iterator<Item = (NodeId, &'b Remote, &'b ResourceId)>,
    ) -> Vec<&'a GraphAction> {
        // The awaited probes, by resource and node. `None` stands for any node, because the host of
        // a guest without a connection is unknown.
        let mut probes: BTreeSet<(&str, Option<NodeId>)> = BTreeSet::new();
        for (node, guest, container) in guests {
            probes.extend(self.hides_resources(node).then_some((container.as_str(), None)));
            if let Some(router) = self.router(node) {
                probes.extend(
                    [container.as_str(), guest.name().as_str()].map(|id| (id, Some(router))),
                );
            }
        }
        self.starts_after(runner, |key| {
            key.is_probe()
                && [None, Some(key.node)]
                    .iter()
                    .any(|at| probes.contains(&(key.resource.as_str(), *at)))
        })
    }

    /// Returns the waiting starts and promotions that can wait for the selected operations, or
    /// nothing if no such operation is planned, deferred or running.
    fn starts_after<'a>(
        &self,
        runner: &'a Runner,
        is_selected: impl Fn(&OperationKey) -> bool,
    ) -> Vec<&'a GraphAction> {
        let is_awaited =
            |key: &OperationKey| is_selected(key) && self.members.is_responsive(key.node);
        let waiting = || runner.actions_in(ActionState::Waiting);
        // After a failure, a waiting operation may never begin.
        let (.., failed) = runner.counts();
        let awaited = waiting()
            .take_while(|_| failed == 0)
            .filter(|one| OperationKey::of_action(one).is_some_and(|key| is_awaited(&key)));
        let needed = runner.graph().with_inputs(awaited.map(|one| one.id).collect());
        let mut others = self.in_flight.keys().chain(self.transitions.deferred());
        if needed.is_empty() && !others.any(is_awaited) {
            return Vec::new();
        }
        let activates =
            |one: &&GraphAction| one.runs(&AgentAction::Start) || one.runs(&AgentAction::Promote);
        waiting().filter(activates).filter(|one| !needed.contains(&one.id)).collect()
    }
}
