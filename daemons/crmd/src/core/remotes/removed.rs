//! Handles nodes that have left the configuration, such as a surplus replica of a bundle.

use std::collections::BTreeSet;
use std::sync::Arc;

use cib::{Content, Element};
use model::{AgentAction, NodeId, ResourceId};

use super::facts::Facts;
use super::interface::Request;
use super::state::Remote;
use crate::core::entry::{NodeRecord, RecordState};
use crate::core::graph::{ActionId, GraphAction, TransitionGraph};
use crate::core::histories::{has_history, history_mut, is_active, newest, shows_activity};
use crate::core::in_flight::{OperationKey, executing_node};
use crate::core::status::{self, RemoteMark, StatusChange};
use crate::core::task::Task;

impl Facts<'_> {
    /// Returns the resource that contains a guest node, if the node is no longer configured.
    fn former_container<'a>(&self, remote: &'a Remote) -> Option<&'a ResourceId> {
        let is_removed = !self.config.options().remotes.contains_key(remote.name());
        remote.container().filter(|_| is_removed)
    }

    /// Returns `true` if `resource` is the container of a surplus replica that may still run its
    /// resource. No probe finds it, but it can be stopped without its parameters.
    pub(in crate::core) fn contains_surplus_replica(&self, resource: &ResourceId) -> bool {
        self.remotes.listed().any(|(node, one)| {
            self.former_container(one) == Some(resource)
                && is_replica(one.name().as_str(), resource.as_str())
                && !self.is_empty(node)
        })
    }

    /// Returns `true` if `connection` belongs to a removed node that is lost with its resources.
    /// The scheduler fences that node only as long as the connection's history remains.
    pub(in crate::core) fn is_last_trace(&self, connection: &ResourceId) -> bool {
        let options = self.config.options();
        self.remotes.id(connection.as_str()).is_some_and(|node| {
            options.fencing
                && !options.remotes.contains_key(connection.as_str())
                && self.hides_resources(node)
                && !self.has_mark(node, RemoteMark::Closed)
        })
    }

    /// Returns `true` if `router` holds the connection to a removed remote node, and has not seen it
    /// fail since it last worked.
    fn has_sound_connection(&self, router: NodeId, remote: &Remote) -> bool {
        let connection = ResourceId::from(remote.name().as_str());
        let last = self.resource_history(router, &connection).and_then(|all| newest(all, |_| true));
        // The failure of a link has the call ID of the monitor, which still succeeds.
        let is_present = |failure: &Element| {
            failure.get("rc-code") != Some("0")
                && last.is_some_and(|last| last.get("call-id") == failure.get("call-id"))
        };
        remote.container().is_none()
            && !self.config.options().remotes.contains_key(remote.name())
            && is_active(self.status(), router, connection.as_str())
            && !self.last_failure(router, &connection).is_some_and(is_present)
    }

    /// Returns `true` if [`Self::spare_removed_nodes`] leaves actions out until `router` is off.
    pub(in crate::core) fn routes_removed_node(&self, router: NodeId) -> bool {
        self.remotes.listed().any(|(_, remote)| self.has_sound_connection(router, remote))
    }

    /// Takes the fencing of a removed node out of a plan that also fences its router, together with
    /// all that depends on it.
    ///
    /// The scheduler fences that node only because no other router can connect to it. Once the
    /// router is off, the node is [unaccounted for](Self::unaccounted_remotes).
    pub(in crate::core) fn spare_removed_nodes(&self, graph: &mut TransitionGraph) {
        let all = graph.actions.values().take_while(|_| !self.remotes.is_empty());
        let fencings: Vec<(ActionId, NodeId)> = all
            .filter(|one| one.is_fencing())
            .filter_map(|one| Some((one.id, executing_node(one)?)))
            .collect();
        let loses_router = |remote: &Remote| {
            fencings.iter().any(|(_, router)| self.has_sound_connection(*router, remote))
        };
        let (spared, kept): (Vec<_>, Vec<_>) = fencings
            .iter()
            .partition(|(_, node)| self.remotes.get(*node).is_some_and(loses_router));
        if spared.is_empty() {
            return;
        }
        let ids = |all: Vec<&(ActionId, NodeId)>| Vec::from_iter(all.iter().map(|one| one.0));
        let (spared, kept) = (ids(spared), ids(kept));
        for (first, second) in spared.iter().flat_map(|one| kept.iter().map(move |to| (one, to))) {
            graph.remove_order(*first, *second);
        }
        let dependent = graph.with_followers(spared);
        graph.remove(&(&dependent - &BTreeSet::from_iter(kept)));
    }

    /// Returns the promotions in bundles that must wait for another replica, which may be promoted.
    ///
    /// The scheduler takes the resource in a surplus replica for an unrelated orphan, so it orders
    /// no promotion after its stop. It takes the resource in a replica without a history for
    /// stopped, even if a stopped host has left that replica running.
    pub(in crate::core) fn held_for_replicas(&self, graph: &TransitionGraph) -> BTreeSet<ActionId> {
        let is_gone = |container: &ResourceId| {
            self.config.document().is_some_and(|all| all.find_id(container.as_str()).is_none())
        };
        let surplus: Vec<NodeId> = self
            .remotes
            .listed()
            .filter(|(node, one)| {
                self.former_container(one).is_some_and(is_gone) && !self.is_empty(*node)
            })
            .map(|(node, _)| node)
            .collect();
        let unknown_bundles: BTreeSet<&str> = self
            .remotes
            .listed()
            .filter(|(node, _)| self.hides_resources(*node) && self.history_of(*node).is_none())
            .filter(|(_, one)| one.container().is_some_and(|id| self.is_left_running(id)))
            .filter_map(|(_, one)| bundle_of(one))
            .collect();
        if surplus.is_empty() && unknown_bundles.is_empty() {
            return BTreeSet::new();
        }
        let is_held = |action: &&GraphAction| {
            let Some(key) = OperationKey::of_action(action) else { return false };
            let may_run_it = |node: &NodeId| {
                !self.members.is_responsive(*node)
                    || is_active(self.status(), *node, key.resource.as_str())
                    || self.in_flight.of(*node, &key.resource).next().is_some()
            };
            let bundle = self.remotes.get(key.node).and_then(bundle_of);
            bundle.is_some_and(|id| unknown_bundles.contains(id))
                || (self.is_guest(key.node) && surplus.iter().any(may_run_it))
        };
        let promotions =
            graph.actions.values().filter(|one| one.task == Task::Agent(AgentAction::Promote));
        promotions.filter(is_held).map(|action| action.id).collect()
    }

    /// Returns `true` for a guest node or a replica of a bundle.
    pub(in crate::core) fn is_guest(&self, node: NodeId) -> bool {
        self.remotes.get(node).is_some_and(|remote| remote.container().is_some())
    }

    /// Returns `true` for a replica of a bundle.
    pub(in crate::core) fn is_replica(&self, node: NodeId) -> bool {
        self.remotes.get(node).and_then(bundle_of).is_some()
    }

    /// Shows the connection to a removed node as started if it has no history, and the node is
    /// connected and may run resources.
    ///
    /// The scheduler knows a removed node only by that history, and no probe brings it back. It is
    /// lost if the cluster is restarted while the connection is not managed.
    pub(super) fn show_unrecorded_connections(&self, section: &mut Arc<Element>) {
        for (node, remote) in self.remotes.listed() {
            let name = remote.name().as_str();
            let is_recorded = |member: &NodeId| has_history(section, *member, name);
            if !self.config.options().remotes.contains_key(name)
                && self.nodes.view().members.contains_key(&node)
                && !self.is_empty(node)
                && !self.nodes.nodelist().keys().any(is_recorded)
                && let Some(router) = self.router(node)
            {
                let history = started_connection(name, &self.identity.uuid);
                status::add_history(Arc::make_mut(section), router, &history);
            }
        }
    }

    /// Names the container in the history of each removed guest's connection.
    ///
    /// Otherwise the scheduler would take the guest for a remote node. It would stop the container
    /// before the resources inside, and then look for a fence device.
    pub(super) fn show_removed_guests(&self, section: &mut Arc<Element>) {
        for (_, remote) in self.remotes.listed() {
            let Some(container) = self.former_container(remote) else { continue };
            for router in self.nodes.nodelist().keys() {
                let history = history_mut(Arc::make_mut(section), *router, remote.name().as_str());
                history.into_iter().for_each(|one| one.set("container", container.as_str()));
            }
        }
    }

    /// Returns `true` for a running guest whose connection was stopped while resources stayed there,
    /// as after a forced removal.
    pub(super) fn is_closed_guest(&self, node: NodeId, remote: &Remote) -> bool {
        let is_managed_on = |container: &ResourceId, host: NodeId| {
            is_active(self.status(), host, container.as_str())
                && !self.has_maintenance_setting(host)
        };
        let runs = |container: &ResourceId| {
            self.hosts_any_resource(container)
                && self.nodes.view().members.keys().any(|host| is_managed_on(container, *host))
        };
        self.has_mark(node, RemoteMark::Closed)
            && !self.has_maintenance_setting(node)
            && remote.container().is_some_and(runs)
    }

    /// Returns `true` for a removed remote node whose connection has ended without a fault of its own.
    fn is_abandoned(&self, remote: &Remote) -> bool {
        let connection = ResourceId::from(remote.name().as_str());
        let has_trace = |router: &NodeId| {
            self.resource_history(*router, &connection).is_some_and(shows_activity)
        };
        remote.container().is_none()
            && !self.config.options().remotes.contains_key(remote.name())
            && !remote.absence().is_unclean()
            && !self.nodes.nodelist().keys().any(has_trace)
    }

    /// Hides the history of each [closed guest](Self::is_closed_guest) and each
    /// [abandoned node](Self::is_abandoned). The scheduler fences an offline node with an active
    /// resource, but here those resources wait until the node is added again or confirmed off.
    pub(super) fn hide_excused_nodes(&self, section: &mut Arc<Element>) {
        for (node, remote) in self.unaccounted_remotes() {
            if self.is_closed_guest(node, remote) || self.is_abandoned(remote) {
                status::apply(Arc::make_mut(section), &StatusChange::ForgetHistory { node });
            }
        }
    }

    /// Shows a forgotten node as absent until the history of its connection is deleted, too.
    ///
    /// The scheduler derives a node from that history, and would plan probes there that cannot run.
    pub(super) fn show_forgotten_remotes(&self, section: &mut Arc<Element>) {
        for (node, remote) in self.remotes.all().filter(|(_, remote)| !remote.is_listed()) {
            let connection = ResourceId::from(remote.name().as_str());
            let has_history = |router| self.resource_history(router, &connection).is_some();
            if self.nodes.nodelist().keys().copied().any(has_history)
                && self.section.state_of(node).is_none()
            {
                let section = Arc::make_mut(section);
                status::add_remote(section, node, remote.name());
                status::apply(
                    section,
                    &StatusChange::Remote { node, mark: RemoteMark::Absent(true) },
                );
            }
        }
    }

    /// Puts the states of removed nodes last, and those of the other remote nodes before them.
    ///
    /// A clone loses an instance with each node. The scheduler numbers the instances in the order of
    /// the states, and would stop the last one to make room for that of the removed node.
    pub(in crate::core) fn show_removed_nodes_last(&self, section: &mut Arc<Element>) {
        let is_removed = |remote: &Remote| {
            !self.config.options().remotes.contains_key(remote.name())
                && bundle_of(remote).is_none()
        };
        if !self.remotes.listed().any(|(_, remote)| is_removed(remote)) {
            return;
        }
        Arc::make_mut(section).content_mut().sort_by_key(|content| {
            let Content::Element(state) = content else { return None };
            self.remotes.get(status::node_of(state)?).map(is_removed)
        });
    }

    /// Records that nothing runs in a removed guest whose container runs nowhere.
    pub(super) fn forget_removed_guest(&self, node: NodeId, out: &mut Vec<Request>) {
        let remote = self.remotes.get(node).filter(|remote| remote.route().is_none());
        let Some(container) = remote.and_then(|remote| self.former_container(remote)) else {
            return;
        };
        let hosts =
            self.nodes.nodelist().keys().copied().chain(self.remotes.listed().map(|one| one.0));
        let may_contain = |host: NodeId| {
            self.resource_history(host, container).is_some_and(shows_activity)
                || (self.nodes.view().members.contains_key(&host)
                    && !self.members.is_responsive(host))
        };
        if !self.is_empty(node)
            && !self.is_left_running(container)
            && !hosts.into_iter().any(may_contain)
            && !self.awaits_probe_of(container)
        {
            let clean = NodeRecord::new(node, self.boot_to_fence(node), RecordState::Clean);
            out.push(Request::Propose(clean));
        }
    }
}

/// Returns the history of a connection that was started.
fn started_connection(name: &str, uuid: &str) -> Element {
    let start = Element::new("lrm_rsc_op")
        .with("id", format!("{name}_last_0"))
        .with("operation_key", format!("{name}_start_0"))
        .with("operation", "start")
        .with("interval", "0")
        .with("call-id", "0")
        .with("rc-code", "0")
        .with("op-status", "0")
        .with("transition-key", format!("0:0:0:{uuid}"))
        .with("transition-magic", format!("0:0;0:0:0:{uuid}"));
    let history = Element::new("lrm_resource").with("id", name).with("class", "ocf");
    history.with("provider", "pacemaker").with("type", "remote").with_child(start)
}

/// Returns the ID of the bundle of which `remote` is a replica.
pub(super) fn bundle_of(remote: &Remote) -> Option<&str> {
    let (name, container) = (remote.name().as_str(), remote.container()?);
    let (bundle, _) = name.rsplit_once('-')?;
    is_replica(name, container.as_str()).then_some(bundle)
}

/// Returns `true` for the names of a bundle's replica, such as `db-2` in `db-podman-2`.
fn is_replica(node: &str, container: &str) -> bool {
    let names = node.rsplit_once('-').zip(container.rsplit_once('-'));
    names.is_some_and(|((bundle, number), (rest, own_number))| {
        let runtime = rest.strip_prefix(bundle).and_then(|rest| rest.strip_prefix('-'));
        number == own_number && matches!(runtime, Some("docker" | "podman" | "rkt"))
    })
}
