//! Notices what a step did not expect, in whichever phase it happens.

use pengine::status::NodeKind;
use status::procedure::{Finding, Holds, Phase, State, Task};

use super::{Effect, Poll};
use crate::forecast::Forecast;
use crate::services;

impl Poll<'_> {
    /// Handles a configuration whose holds differ from the record. A hold is added only in the phase
    /// that needs it first, and not after an incident. If it is missing later, a user has removed it,
    /// and it stays removed.
    pub(super) fn reconcile_holds(&self) -> Effect {
        let (position, present) = (&self.run.position, Holds::read(&self.facts.cluster.cib));
        let Holds { pin, standby } = &position.holds;
        let lacks_pin = pin.is_some() && *pin != present.pin && position.phase != Phase::Undo;
        let lacks_standby = standby.is_some() && *standby != present.standby;
        let may_add = position.phase == Phase::Move && self.run.state == State::Running;
        let incident = self.incident().filter(|_| may_add);
        if (may_add && incident.is_none()) || !(lacks_pin || lacks_standby) {
            return Effect::Hold(position.holds.clone());
        }
        self.record(|advance| {
            advance.position.holds = Holds::default();
            if !self.is_ending() {
                self.note(advance, incident.unwrap_or(Finding::HoldRemoved));
            }
        })
    }

    pub(super) fn surprise(&self) -> Option<Effect> {
        let cluster = self.facts.cluster;
        let position = &self.run.position;
        if !position.holds.is_empty()
            && self.is_settled()
            && Forecast::is_outage_due_to_holds(cluster)
        {
            let resources = services::missing(cluster.status()).into_iter().collect();
            return Some(self.record(|advance| {
                advance.position.holds = Holds::default();
                if !self.is_ending() {
                    self.note(
                        advance,
                        self.incident().unwrap_or(Finding::ServiceDown { resources }),
                    );
                }
            }));
        }
        let is_stopped = |node: &&str| self.host(node).is_some_and(|host| host.is_stopped_by_user);
        if let Some(node) = self.task.target().filter(is_stopped)
            && (Phase::Stop..=Phase::Start).contains(&position.phase)
        {
            return Some(self.abandon(Finding::StoppedByUser { node: node.to_owned() }));
        }
        if self.is_ending() || position.phase == Phase::Check {
            return None;
        }
        self.incident().map(|finding| self.halt(finding))
    }

    fn incident(&self) -> Option<Finding> {
        self.node_loss()
            .or_else(|| self.events.failures(self.task).next())
            .or_else(|| self.facts.cluster.maintenance())
    }

    fn node_loss(&self) -> Option<Finding> {
        let phase = self.run.position.phase;
        let (others, target) = (self.others_down(), self.task.target());
        if let Task::Fence { node, .. } = self.task
            && matches!(phase, Phase::Fence | Phase::Boot)
            && !others.is_empty()
        {
            return Some(Finding::WrongNodeDown { node: node.clone(), others });
        }
        let is_lost = |node: &&str| {
            let is_away = (Phase::Stop..=Phase::Start).contains(&phase);
            let is_fenced =
                matches!(self.task, Task::Restart { .. }) && self.events.fenced_at(node).is_some();
            is_fenced || !(is_away || self.facts.cluster.is_member(node))
        };
        let node = others.into_iter().next().or(target.filter(is_lost).map(str::to_owned))?;
        Some(Finding::NodeLost { node })
    }

    /// Returns the nodes other than the target that have left, were fenced or have booted. Guests are
    /// left out, because they go with their resources.
    pub(super) fn others_down(&self) -> Vec<String> {
        let cluster = self.facts.cluster;
        let is_down = |name: &str, kind: NodeKind| match kind {
            NodeKind::Member | NodeKind::Arbitrator => {
                let is_configured = cluster.info.nodes.iter().any(|node| node.name == name);
                (is_configured && !cluster.is_member(name))
                    || self.events.lost_at(name).is_some()
                    || self.has_booted(name)
            }
            NodeKind::Remote => self.events.fenced_at(name).is_some(),
            NodeKind::Guest => false,
        };
        let others = cluster
            .status()
            .nodes
            .iter()
            .filter(|node| Some(node.name.as_str()) != self.task.target());
        others.filter(|node| is_down(&node.name, node.kind)).map(|node| node.name.clone()).collect()
    }

    /// Returns the boot ID that a host had when the step began.
    pub(super) fn former_boot(&self, node: &str) -> Option<&String> {
        self.run.position.baseline.as_ref()?.boots.get(node)
    }

    /// Returns `true` if a host responds with another boot ID than at the beginning of the step.
    pub(super) fn has_booted(&self, node: &str) -> bool {
        self.host(node)
            .zip(self.former_boot(node))
            .is_some_and(|(host, former)| host.boot_id != *former)
    }

    pub(super) fn host(&self, node: &str) -> Option<&pcs::cluster::upkeep::UpkeepFacts> {
        self.facts.hosts.get(node)?.as_ref().ok()
    }
}
