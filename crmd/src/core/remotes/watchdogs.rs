//! Arms and disarms the watchdogs of remote nodes.
//!
//! The replicated log has a watchdog only while it is armed: it is recorded after the node has
//! confirmed this DC's request, and removed before the node is told to disarm it. That is needed
//! whenever the connection may end while resources stay, as in maintenance.

use std::collections::{BTreeMap, BTreeSet};

use model::remote::WatchdogCommand;
use model::{AgentAction, Incarnation, NodeId};

use crate::core::controller::Controller;
use crate::core::entry::{NodeRecord, Watchdog};
use crate::core::graph::{ActionId, GraphAction, TransitionGraph};
use crate::core::in_flight::executing_node;
use crate::core::interface::{Duty, Effect, Now};
use crate::core::state::{ArmingFacts, ArmingStep, Remote};
use crate::core::task::Task;

impl Controller {
    /// Asks a remote node to arm its watchdog, unless it must stay disarmed. Call this before each
    /// join request, so that the confirmation precedes the node's history.
    pub(in crate::core) fn arm_watchdog(&mut self, node: NodeId, out: &mut Vec<Effect>) {
        if self.duty() != Duty::Dc || !self.wants_watchdog(node) {
            // Messages may have been lost, so a request to disarm is sent again.
            self.remotes.forget_arming(node);
            return;
        }
        let authority = self.mandate.authorize();
        self.remotes.arm(node, authority);
        out.push(Effect::RemoteWatchdog { node, command: WatchdogCommand::Arm(authority) });
    }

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

    /// Takes the next step towards the wanted state of a responsive node's watchdog.
    pub(super) fn follow_watchdog(&mut self, now: Now, node: NodeId, out: &mut Vec<Effect>) {
        let Some(remote) = self.remotes.get(node).filter(|one| one.container().is_none()) else {
            return;
        };
        if self.duty() != Duty::Dc {
            return;
        }
        let facts = ArmingFacts {
            must_disarm: self.must_disarm(node, remote),
            has_proposal: self.records.proposed(node).is_some(),
            is_recorded: self.has_recorded_watchdog(node),
        };
        match self.remotes.advance_arming(node, facts) {
            None => {}
            Some(ArmingStep::Rejoin) => self.reconnected(now, node, out),
            Some(ArmingStep::UpdateRecord) => self.record_watchdog(now, node, out),
            Some(ArmingStep::Disarm) => {
                let command = WatchdogCommand::Disarm(self.mandate.authorize());
                out.push(Effect::RemoteWatchdog { node, command });
            }
        }
    }

    /// Returns `true` if this DC has yet to disarm the watchdog that a node may have.
    pub(super) fn may_be_armed(&self, node: NodeId) -> bool {
        let is_armed = |one: &Remote| one.container().is_none() && !one.arming().is_disarmed();
        self.duty() == Duty::Dc && self.remotes.get(node).is_some_and(is_armed)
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

    /// Prepares a node on which resources stay for the final stop of its connection. Returns `true`
    /// if the stop must wait, because the watchdog is still armed.
    pub(in crate::core) fn prepare_final_stop(
        &mut self,
        now: Now,
        node: NodeId,
        out: &mut Vec<Effect>,
    ) -> bool {
        if self.is_being_fenced(node) || !self.may_run_anything(node) {
            return false;
        }
        self.remotes.begin_closing(node);
        self.follow_watchdog(now, node, out);
        let must_wait = self.may_be_armed(node);
        if !must_wait && self.members.is_leaving(node) {
            // An executor with active resources would otherwise wait for the next connection.
            self.may_leave(now, node, out);
        }
        must_wait
    }

    /// Lets a node be armed again whose connection was to stop, but stays.
    pub(super) fn end_closing(&mut self, node: NodeId) {
        let Some(remote) = self.remotes.get(node).filter(|one| one.arming().is_closing()) else {
            return;
        };
        let is_planned = self
            .transitions
            .runners()
            .filter(|one| one.aborted().is_none())
            .any(|runner| self.final_stops(runner.graph()).iter().any(|(_, one)| *one == node));
        if !is_planned && !self.is_moving(remote) {
            self.remotes.end_closing(node);
        }
    }
}
