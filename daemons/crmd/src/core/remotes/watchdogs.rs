//! Arms and disarms the watchdogs of remote nodes.
//!
//! The replicated log has a watchdog only while it is armed: it is recorded after the node has
//! confirmed this DC's request, and removed before the node is told to disarm it. That is needed
//! whenever the connection may end while resources stay, as in maintenance.

use std::collections::{BTreeMap, BTreeSet};

use model::{AgentAction, Incarnation, NodeId};

use super::facts::Facts;
use super::interface::{Request, Step};
use super::state::{ArmingFacts, ArmingStep, Remote, Remotes};
use crate::core::cluster::Cluster;
use crate::core::entry::{NodeRecord, Watchdog};
use crate::core::graph::{ActionId, GraphAction, TransitionGraph};
use crate::core::in_flight::executing_node;
use crate::core::interface::Duty;
use crate::core::task::Task;

impl Remotes {
    /// Takes the next step towards the wanted state of a responsive node's watchdog.
    pub(super) fn follow_watchdog(
        &mut self,
        cluster: Cluster<'_>,
        node: NodeId,
        out: &mut Vec<Request>,
    ) {
        let Some(remote) = self.get(node).filter(|one| one.container().is_none()) else {
            return;
        };
        if cluster.duty() != Duty::Dc {
            return;
        }
        let facts = Facts::new(cluster, self);
        let arming = ArmingFacts {
            must_disarm: facts.must_disarm(node, remote),
            has_proposal: cluster.records.proposed(node).is_some(),
            is_recorded: facts.has_recorded_watchdog(node),
        };
        out.extend(self.advance_arming(node, arming).map(|step| match step {
            ArmingStep::Rejoin => Request::Rejoin(node),
            ArmingStep::UpdateRecord => Request::RecordWatchdog(node),
            ArmingStep::Disarm => Request::Disarm(node),
        }));
    }

    /// Prepares a node for the final stop of its connection. Returns `true` if resources stay there, so
    /// that its watchdog must be disarmed first.
    pub(in crate::core) fn prepare_final_stop(
        &mut self,
        cluster: Cluster<'_>,
        node: NodeId,
        out: &mut Vec<Request>,
    ) -> bool {
        if cluster.is_being_fenced(node) || !cluster.may_run_anything(node) {
            return false;
        }
        self.begin_closing(node);
        self.follow_watchdog(cluster, node, out);
        out.push(Step::DismissIfDisarmed(node).into());
        true
    }

    /// Lets a node be armed again whose connection was to stop, but stays.
    pub(super) fn review_closing(&mut self, cluster: Cluster<'_>, node: NodeId) {
        let Some(remote) = self.get(node).filter(|one| one.arming().is_closing()) else {
            return;
        };
        let facts = Facts::new(cluster, self);
        let is_planned =
            cluster.transitions.runners().filter(|one| one.aborted().is_none()).any(|runner| {
                facts.final_stops(runner.graph()).iter().any(|(_, one)| *one == node)
            });
        if !is_planned && !facts.is_moving(remote) {
            self.end_closing(node);
        }
    }
}

impl Facts<'_> {
    /// Returns `true` if a remote node should arm its watchdog. A guest is fenced through its resource.
    pub(in crate::core) fn wants_watchdog(&self, node: NodeId) -> bool {
        let remote = self.remotes.get(node);
        remote.is_some_and(|remote| remote.container().is_none() && !self.must_disarm(node, remote))
    }

    /// Returns the watchdog that the record of a connected remote node should have.
    pub(in crate::core) fn remote_watchdog(&self, node: NodeId) -> Option<Watchdog> {
        let remote = self.remotes.get(node).filter(|remote| !self.must_disarm(node, remote))?;
        let asked = remote.arming().requested_by()?;
        let armed = remote.route()?.link.watchdog.filter(|armed| armed.by >= asked)?;
        let (watchdog_ms, ends_after_ms) = (armed.watchdog_ms, armed.ends_after_ms);
        Some(Watchdog { life: Incarnation::default(), watchdog_ms, ends_after_ms })
    }

    /// Returns `true` if this DC has yet to disarm the watchdog that a node may have.
    pub(in crate::core) fn may_be_armed(&self, node: NodeId) -> bool {
        let is_armed = |one: &Remote| one.container().is_none() && !one.arming().is_disarmed();
        self.duty() == Duty::Dc && self.remotes.get(node).is_some_and(is_armed)
    }

    /// Lets a leaving node go before its final stop. An executor with active resources would otherwise
    /// wait for the next connection.
    pub(super) fn dismiss_if_disarmed(&self, node: NodeId, out: &mut Vec<Request>) {
        if !self.may_be_armed(node) && self.members.is_leaving(node) {
            out.push(Request::MayLeave(node));
        }
    }

    fn has_recorded_watchdog(&self, node: NodeId) -> bool {
        let mut records = self.records.get(node).into_iter().chain(self.records.proposed(node));
        records.any(|record: &NodeRecord| record.watchdog.is_some())
    }

    fn must_disarm(&self, node: NodeId, remote: &Remote) -> bool {
        (remote.arming().is_closing() || self.is_in_maintenance(node))
            && !self.is_being_fenced(node)
    }

    /// Returns the stops in `graph` that end a connection for good, each with its node. Only nodes
    /// that have a watchdog or ask to shut down are considered.
    pub(in crate::core) fn final_stops(&self, graph: &TransitionGraph) -> Vec<(ActionId, NodeId)> {
        let is_guarded = |node: &NodeId| {
            let is_closing = self.remotes.get(*node).is_some_and(|one| one.arming().is_closing());
            (is_closing || self.members.is_leaving(*node) || self.has_recorded_watchdog(*node))
                && self.members.is_responsive(*node)
        };
        if !self.remotes.listed().any(|(node, _)| is_guarded(&node)) {
            return Vec::new();
        }
        let connects_to = |action: &GraphAction| {
            let resource = action.resource.as_ref().filter(|one| one.kind == "remote")?;
            self.remotes.id(&resource.id)
        };
        let (mut stops, mut excluded) = (BTreeMap::new(), BTreeSet::new());
        for action in graph.actions.values() {
            if action.task == Task::Fence {
                excluded.extend(executing_node(action));
            } else if matches!(
                action.task,
                Task::Agent(AgentAction::Start | AgentAction::MigrateFrom)
            ) {
                excluded.extend(connects_to(action));
            } else if action.task == Task::Agent(AgentAction::Stop)
                && let Some(node) = connects_to(action)
                && executing_node(action) == self.router(node)
            {
                stops.entry(node).or_insert(action.id);
            }
        }
        let stops =
            stops.into_iter().filter(|(node, _)| !excluded.contains(node) && is_guarded(node));
        stops.map(|(node, stop)| (stop, node)).collect()
    }
}
