//! Tells [`super::transitions`] which operations run and which stops cannot wait.

use std::collections::BTreeSet;

use cib::Element;
use model::{AgentAction, base_id};

use super::controller::Controller;
use super::graph::{ActionId, GraphAction, TransitionGraph};
use super::histories::may_be_active;
use super::in_flight::{InFlight, OperationKey};
use super::interface::Now;
use super::state::{MemberState, QuarantineStage};
use super::transitions::{Busy, Occupant, PlanFacts, RemoteNode};
use super::waiting::{LONG_OPERATION_MS, Waiting};

/// The duration after which the status shows an operation for which a new plan waits.
const OBSTACLE_MS: u64 = 500;

impl Controller {
    /// Returns the operations that keep a new plan from their resources.
    ///
    /// Those of a lost node are not among them. The status section shows them as pending, so the
    /// scheduler orders everything that they could affect after that node's fencing.
    pub(super) fn running_operations(
        &self,
        now: Now,
    ) -> impl Iterator<Item = (&OperationKey, &InFlight)> {
        self.in_flight.iter().filter(move |(key, one)| {
            let is_silent = self.members.get(key.node).is_none_or(MemberState::is_silent);
            let is_fenced = self.cluster().is_cut_off(key.node)
                || self.quarantines.stage(key.node) == Some(&QuarantineStage::Stopping);
            // The first run of a monitor may be hours away.
            let is_due = key.runs_once() || one.begins_at <= now.monotonic;
            match (is_fenced, is_silent) {
                _ if one.is_held() || !is_due => false,
                (false, false) => true,
                (false, true) => key.changes_state(),
                (true, false) => one.migration().is_some(),
                (true, true) => false,
            }
        })
    }

    pub(super) fn occupants(&self, now: Now) -> impl Iterator<Item = Occupant<'_>> {
        let running = self.running_operations(now).map(|(key, one)| Occupant {
            resource: base_id(key.resource.as_str()),
            node: key.node,
            migration: one.migration(),
            relations: &one.relations,
        });
        let due =
            self.transitions.due_follow_ups().filter(|one| self.members.is_responsive(one.node));
        running.chain(due).chain(self.lost_migrations())
    }

    /// Returns the resources that a new plan would have to leave alone.
    pub(super) fn busy(&self, now: Now) -> Busy {
        let occupants: Vec<_> = self.occupants(now).collect();
        Busy::new(self.config.relations(), &occupants, |name| self.cluster().member_named(name))
    }

    /// Divides the resources between the transitions in progress and the next plan.
    pub(super) fn hand_over(&mut self, now: Now) {
        self.in_flight.retain(|_, one| !one.is_held());
        self.fencings.unbind();
        self.transitions.send_notices(|| self.planning.begin_transition());
        let busy = self.busy(now);
        let running: BTreeSet<_> =
            self.running_operations(now).filter_map(|(_, one)| one.action).collect();
        self.transitions.hand_over(busy, &running, self.identity.me);
    }

    pub(super) fn plan_facts(&self, graph: &TransitionGraph) -> PlanFacts {
        let source_stops = self.source_stops(graph);
        let overlaps = self.transitions.has_busy_resources() || !source_stops.is_empty();
        let remotes = if overlaps { self.remote_nodes_with_resources() } else { Vec::new() };
        let (urgent_probes, urgent_stops) =
            self.urgent_actions(graph).into_iter().partition(|id| graph.actions[id].is_probe());
        PlanFacts { remotes, urgent_stops, urgent_probes, source_stops }
    }

    fn remote_nodes_with_resources(&self) -> Vec<RemoteNode> {
        self.remotes
            .listed()
            .map(|(node, remote)| {
                let active =
                    self.cluster().histories_on(node).filter(|history| may_be_active(history));
                RemoteNode {
                    node,
                    connection: remote.name().to_string(),
                    container: remote.container().map(ToString::to_string),
                    is_connected: self.nodes.view().members.contains_key(&node),
                    is_lost: self.facts().hides_resources(node),
                    is_booting: self.facts().is_booting(node),
                    resources: active
                        .filter_map(Element::id)
                        .map(|id| base_id(id).to_owned())
                        .collect(),
                }
            })
            .collect()
    }

    /// Returns the stops, demotions and probes in a plan that lost quorum or a lost ticket calls for.
    fn urgent_actions(&self, graph: &TransitionGraph) -> Vec<ActionId> {
        let policy = self.config.options().no_quorum_policy.as_str();
        let lacks_quorum = !self.nodes.view().quorate && !matches!(policy, "ignore" | "freeze");
        let losses = self.ticket_losses();
        let is_urgent = |action: &&GraphAction| {
            let id = action.base_id().unwrap_or_default();
            let must_stop = lacks_quorum || losses.stopped.contains(id);
            (action.runs(&AgentAction::Stop) && must_stop)
                || ((action.is_probe() || action.runs(&AgentAction::Demote))
                    && (must_stop || losses.demoted.contains(id)))
        };
        graph.actions.values().filter(is_urgent).map(|action| action.id).collect()
    }

    /// Returns the operations that take long, or for which a new plan waits.
    pub(super) fn long_operations(&self, now: Now) -> Vec<Waiting> {
        let age = |one: &InFlight| now.monotonic.since(one.since);
        let running =
            self.running_operations(now).take_while(|_| self.transitions.has_busy_resources());
        let mut running: Vec<_> = running.filter(|(_, one)| age(one) >= OBSTACLE_MS).collect();
        running.sort_by_key(|(_, one)| one.since);
        let oldest_first: Vec<_> = running.into_iter().map(|(key, _)| key).collect();
        let mut obstacles = self.transitions.obstacles(&oldest_first);
        let describe = |(key, one): (&OperationKey, &InFlight)| {
            let waiting = obstacles.get_mut(key).map(std::mem::take);
            (waiting.is_some() || age(one) >= LONG_OPERATION_MS).then(|| Waiting::Operation {
                resource: key.resource.clone(),
                node: self.name(key.node),
                action: key.operation.action.name().to_owned(),
                since_ms: age(one),
                limit_ms: one.limit_ms(),
                waiting: waiting.into_iter().flatten().collect(),
            })
        };
        self.in_flight.iter().filter_map(describe).collect()
    }
}
