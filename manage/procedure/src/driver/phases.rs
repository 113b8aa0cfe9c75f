//! The work of each phase of a step. Each wait has a limit, except that for a hook.

use pcs::cluster::upkeep::HookState;
use status::fencings::Outcome;
use status::procedure::{Awaited, Baseline, Finding, Holds, Phase, Pin, State, Task};
use status::time::Time;

use super::{Effect, Fencing, HookRun, Poll};
use crate::forecast::Forecast;
use crate::{host_obstacle, measure, services};

/// The time for which an obstacle may last before the run stops. Agents and the log need a moment
/// after the previous step.
const OBSTACLE_MS: u64 = 20_000;

/// The time for which an idle cluster may lack a service, until an agent asks for a promotion.
const PROMOTION_MS: u64 = 60_000;

/// The time for which a node may keep a lockspace after its last resource has stopped.
const RELEASE_MS: u64 = 5_000;

/// The time after which a request that another driver has recorded must show an effect.
const TAKE_OVER_MS: u64 = 10_000;

/// The time for which a host may still respond after its fencing was confirmed.
const POWER_OFF_MS: u64 = 5_000;

/// The time for which an abort waits for a host that does not report the state of its hook.
const SILENT_HOOK_MS: u64 = 30_000;

/// The time in which the checking command must report.
const REPORT_MS: u64 = 60_000;

/// The time for which a run that holds nothing waits for an idle cluster before it ends.
const LAST_WAIT_MS: u64 = 30_000;

impl Poll<'_> {
    /// Returns the next effect of the current phase.
    pub(super) fn advance(&self) -> Option<Effect> {
        let node = self.task.target().unwrap_or_default();
        match self.run.position.phase {
            _ if !self.run.state.is_active() => None,
            Phase::Check | Phase::Move | Phase::Return | Phase::Verify if self.is_ending() => {
                Some(self.undo())
            }
            Phase::Check => self.check(),
            Phase::Move => self.await_move(),
            Phase::Hook => self.run_hook(node),
            Phase::Stop => self.stop(node),
            Phase::Reboot => self.reboot(node),
            Phase::Fence => self.fence(node),
            Phase::Boot => self.await_boot(node),
            Phase::Start => self.start(node),
            Phase::Return => self.await_return(),
            Phase::Verify => self.verify(),
            Phase::Undo => self.end(),
        }
    }

    /// Gives up if the phase has lasted too long.
    fn limit(&self, awaited: Awaited) -> Option<Effect> {
        let limit_ms = self.run.plan.settings.wait_ms;
        (self.elapsed_ms >= limit_ms).then(|| self.give_up(Finding::TimedOut { awaited, limit_ms }))
    }

    fn check(&self) -> Option<Effect> {
        if !self.is_settled() {
            return self.limit(Awaited::Idle);
        }
        match self.predict() {
            Ok((holds, baseline)) => Some(self.record(|advance| {
                // A resumed step can find its node in standby, without the replica that it had.
                if advance.position.holds.standby.is_none() {
                    let ready = services::promotable_nodes(self.facts.cluster.status()).into_iter();
                    advance.position.replicas =
                        ready.map(|(id, nodes)| (id, nodes.len())).collect();
                }
                let is_loaded = matches!(self.task, Task::Fence { is_emptied: false, .. });
                advance.position.phase = if is_loaded { Phase::Fence } else { Phase::Move };
                (advance.position.holds, advance.position.baseline) = (holds, Some(baseline));
            })),
            Err(obstacle) => (self.elapsed_ms >= OBSTACLE_MS).then(|| self.give_up(obstacle)),
        }
    }

    /// Plans the step again on the present state. It may interrupt only the services that were shown.
    fn predict(&self) -> Result<(Holds, Baseline), Finding> {
        let (cluster, hosts) = (self.facts.cluster, self.facts.hosts);
        let obstacle =
            cluster.obstacle().or_else(|| host_obstacle(hosts, self.task, &self.run.plan.settings));
        obstacle.map_or(Ok(()), Err)?;
        let forecast = Forecast::new(cluster, &[]).after(self.task)?;
        let shown = || self.run.step().into_iter().flat_map(|step| &step.expected);
        let mut services: Vec<String> =
            forecast.expected().into_iter().map(|one| one.service).collect();
        services.retain(|service| shown().all(|one| one.service != *service));
        if !services.is_empty() {
            return Err(Finding::PlanChanged { services });
        }
        let boot = |node: &String| Some((node.clone(), self.host(node)?.boot_id.clone()));
        let baseline = Baseline {
            time: Time::from_unix_ms(cluster.time.0),
            last_events: measure::last_numbers(self.facts.events),
            boots: hosts.keys().filter_map(boot).collect(),
            present: services::present(cluster.status()),

            operations: forecast.operations,
        };
        Ok((forecast.holds, baseline))
    }

    /// Returns `None` if the cluster has settled with all services that it had before the step.
    /// Otherwise returns the effect of the wait, if any.
    fn await_services(&self) -> Option<Option<Effect>> {
        if !self.is_settled() {
            return Some(self.limit(Awaited::Idle));
        }
        let baseline = self.run.position.baseline.as_ref()?;
        let missing = services::missing(self.facts.cluster.status());
        let resources: Vec<String> = missing.intersection(&baseline.present).cloned().collect();
        (!resources.is_empty()).then(|| {
            (self.elapsed_ms >= PROMOTION_MS)
                .then(|| self.give_up(Finding::ServiceDown { resources }))
        })
    }

    fn await_move(&self) -> Option<Effect> {
        if let Some(waiting) = self.await_services() {
            return waiting;
        }
        let status = self.facts.cluster.status();
        let (node, next) = match self.task {
            Task::Move { service, node, .. } => {
                let has_arrived =
                    services::find(status, service).is_some_and(|one| one.nodes == [node.as_str()]);
                let failure = Finding::NotMoved { service: service.clone(), node: node.clone() };
                return Some(if has_arrived {
                    self.enter(Phase::Return)
                } else {
                    self.give_up(failure)
                });
            }
            Task::Fence { node, .. } => (node, Phase::Fence),
            Task::Restart { node } if self.run.plan.settings.hook.is_some() => (node, Phase::Hook),
            Task::Restart { node } => (node, Phase::Stop),
        };
        match self.facts.cluster.require_empty(node) {
            Ok(()) => Some(self.enter(next)),
            Err(Finding::LockspacesKept { .. }) if self.quiet_ms < RELEASE_MS => None,
            Err(obstacle) => Some(self.give_up(obstacle)),
        }
    }

    fn run_hook(&self, node: &str) -> Option<Effect> {
        let Some(hook) = HookRun::of(self.run) else { return Some(self.undo()) };
        let failed = |reason: &str, output: &str, log: &str| {
            let [reason, output, log] = [reason, output, log].map(str::to_owned);
            let (node, hook) = (node.to_owned(), hook.name.clone());
            Some(self.give_up(Finding::HookFailed { node, hook, reason, output, log }))
        };
        let is_gone = self.facts.hook.is_none() && !self.facts.cluster.is_member(node);
        let is_late = self.hook_silent_ms >= self.run.plan.settings.wait_ms
            || (self.run.state == State::Aborting && self.hook_silent_ms >= SILENT_HOOK_MS);
        match self.facts.hook {
            _ if is_gone || self.has_booted(node) => failed("its host went down", "", ""),
            Some(HookState::Failed { reason, output, log }) => failed(reason, output, log),
            Some(HookState::Unknown | HookState::Succeeded) if self.is_ending() => {
                Some(self.undo())
            }
            Some(HookState::Succeeded) => Some(self.enter(Phase::Stop)),
            Some(HookState::Running) => None,
            // A host forgets its hooks when it boots, so only its boot ID shows that none has run.
            Some(HookState::Unknown) if self.host(node).is_some() && !is_late => {
                Some(Effect::StartHook(hook))
            }
            // The hook may be upgrading pcsd.
            Some(HookState::Unknown) | None => {
                let error = self.facts.hosts.get(node).and_then(|host| host.as_ref().err());
                let reason =
                    error.map_or("it does not report the state of the hook", String::as_str);
                let (node, reason) = (node.to_owned(), reason.to_owned());
                is_late.then(|| self.lose_hook(Finding::HostUnreachable { node, reason }))
            }
        }
    }

    fn stop(&self, node: &str) -> Option<Effect> {
        let cluster = self.facts.cluster;
        let late = || self.limit(Awaited::Stop { node: node.to_owned() });
        let Some(host) = self.host(node) else { return late() };
        // A node that has come back by itself is not stopped again. That could go on for ever.
        let is_back = cluster.is_online(node) && self.events.lost_at(node).is_some();
        if !host.is_cluster_running || is_back {
            let reboots = self.run.plan.settings.reboot && !self.is_ending();
            return Some(self.enter(if reboots { Phase::Reboot } else { Phase::Start }));
        }
        if !cluster.is_online(node) || !self.is_settled() {
            return late();
        }
        if self.is_ending() {
            // The request of an earlier driver may still be on its way.
            return (self.elapsed_ms >= TAKE_OVER_MS).then(|| self.undo());
        }
        Some(match self.require_spare(node) {
            Ok(()) => late().unwrap_or_else(|| Effect::Stop(node.to_owned())),
            Err(obstacle) => self.give_up(obstacle),
        })
    }

    /// Fails unless the cluster can do without the node right now.
    fn require_spare(&self, node: &str) -> Result<(), Finding> {
        // That boot would later pass for the one that this step has caused.
        if self.has_booted(node) {
            return Err(Finding::NodeLost { node: node.to_owned() });
        }
        if matches!(self.task, Task::Fence { is_emptied: false, .. }) {
            return Forecast::new(self.facts.cluster, &[]).after(self.task).map(drop);
        }
        self.facts.cluster.check_quorum(self.task)?;
        self.facts.cluster.require_empty(node)
    }

    fn reboot(&self, node: &str) -> Option<Effect> {
        if self.has_booted(node) {
            return Some(self.enter(Phase::Start));
        }
        self.limit(Awaited::Boot { node: node.to_owned() }).or_else(|| {
            if self.host(node)?.is_cluster_running {
                return Some(self.give_up(Finding::StartedEarly { node: node.to_owned() }));
            }
            Some(Effect::Reboot { node: node.to_owned(), boot_id: self.former_boot(node)?.clone() })
        })
    }

    fn is_fencing_pending(&self) -> bool {
        self.facts.cluster.info.fencings.iter().any(|one| one.outcome == Outcome::Pending)
    }

    fn fence(&self, node: &str) -> Option<Effect> {
        let failed = |reason: &str| {
            Some(self.give_up(Finding::FencingFailed {
                node: node.to_owned(),
                reason: reason.to_owned(),
            }))
        };
        let is_down = !self.facts.cluster.is_member(node) || self.has_booted(node);
        match self.fencing {
            Fencing::Due if self.is_ending() => Some(self.undo()),
            // A host that has not responded has not promised to come back.
            Fencing::Due => {
                match host_obstacle(self.facts.hosts, self.task, &self.run.plan.settings) {
                    Some(obstacle) => {
                        (self.elapsed_ms >= OBSTACLE_MS).then(|| self.give_up(obstacle))
                    }
                    None => Some(match self.require_spare(node) {
                        Ok(()) => Effect::Fence(node.to_owned()),
                        Err(obstacle) => self.give_up(obstacle),
                    }),
                }
            }
            Fencing::Failed(reason) if !is_down => failed(reason),
            Fencing::Done | Fencing::Failed(_) => Some(self.enter(Phase::Boot)),
            Fencing::Unknown if is_down || self.events.fenced_at(node).is_some() => {
                Some(self.enter(Phase::Boot))
            }
            Fencing::Unknown => match self.events.fencing_failure(node) {
                Some(reason) => failed(&reason),
                None if self.is_fencing_pending() => self.limit(Awaited::Idle),
                None if self.elapsed_ms < TAKE_OVER_MS => None,
                None if self.is_ending() => Some(self.undo()),
                None => Some(self.give_up(Finding::RequestFailed {
                    reason: format!("the fencing of {node} was lost with the DC that requested it"),
                })),
            },
        }
    }

    fn await_boot(&self, node: &str) -> Option<Effect> {
        let silent: Vec<String> =
            self.facts.hosts.keys().filter(|name| self.host(name).is_none()).cloned().collect();
        let is_overdue = self.elapsed_ms >= POWER_OFF_MS && !self.is_fencing_pending();
        if silent.iter().any(|name| name == node) || !(self.has_booted(node) || is_overdue) {
            return self.limit(Awaited::Boot { node: node.to_owned() });
        }
        let node = node.to_owned();
        match (self.has_booted(&node), silent.is_empty()) {
            _ if self.is_ending() => Some(self.enter(Phase::Start)),
            (true, true) => Some(self.enter(Phase::Start)),
            (true, false) => self.limit(Awaited::Boot { node: silent.join(", ") }),
            (false, true) => Some(self.halt(Finding::NotRebooted { node })),
            (false, false) => Some(self.halt(Finding::WrongNodeDown { node, others: silent })),
        }
    }

    /// Returns the cluster nodes that the step has taken down. After a fencing, that is each host
    /// that has gone down with it.
    fn taken_down(&self) -> Vec<String> {
        let mut nodes = match self.task {
            Task::Fence { .. } => self.others_down(),
            Task::Move { .. } | Task::Restart { .. } => Vec::new(),
        };
        nodes.retain(|node| self.former_boot(node).is_some());
        nodes.extend(self.task.target().map(str::to_owned));
        nodes
    }

    fn start_stopped_node(&self) -> Option<Effect> {
        let is_stopped = |node: &String| {
            let is_own = self.task.target() == Some(node) || self.has_booted(node);
            is_own
                && self
                    .host(node)
                    .is_some_and(|host| !host.is_cluster_running && !host.is_stopped_by_user)
        };
        self.taken_down().into_iter().find(is_stopped).map(Effect::Start)
    }

    fn start(&self, node: &str) -> Option<Effect> {
        let is_awaited = |name: &String| {
            name == node
                || matches!(&self.run.surprise, Some(Finding::WrongNodeDown { others, .. }) if others.contains(name))
        };
        let mut absent = self.taken_down().into_iter().filter(is_awaited);
        match absent.find(|name| !self.facts.cluster.is_online(name)) {
            Some(node) => self.limit(Awaited::Join { node }).or_else(|| self.start_stopped_node()),
            None if self.is_ending() => Some(self.undo()),
            None if self.is_settled() => Some(self.enter(Phase::Return)),
            None => self.limit(Awaited::Idle),
        }
    }

    fn await_return(&self) -> Option<Effect> {
        if let Some(waiting) = self.await_services() {
            return waiting;
        }
        let ready = services::promotable_nodes(self.facts.cluster.status());
        let mut wanted = self.run.position.replicas.iter();
        let is_in_standby =
            |node: &&str| self.facts.cluster.node(node).is_some_and(|one| one.standby);
        match wanted.find(|(id, count)| ready.get(*id).is_some_and(|nodes| nodes.len() < **count)) {
            Some((service, _)) => match self.task.target().filter(is_in_standby) {
                Some(node) => Some(self.give_up(Finding::LeftInStandby { node: node.to_owned() })),
                None => self.limit(Awaited::Replicas { service: service.clone() }),
            },
            None => Some(self.enter(Phase::Verify)),
        }
    }

    fn verify(&self) -> Option<Effect> {
        let settings = &self.run.plan.settings;
        let Some(checker) = &settings.checker else { return Some(self.complete_step(false)) };
        let ends_boot = matches!(self.task, Task::Fence { .. }) || settings.reboot;
        if ends_boot && self.task.target() == Some(checker) {
            return Some(self.complete_step(true));
        }
        let (Task::Move { node, .. } | Task::Fence { node, .. } | Task::Restart { node }) =
            self.task;
        match self.run.position.check.as_ref().map(|check| check.failure.clone()) {
            Some(None) => Some(self.complete_step(false)),
            Some(Some(reason)) => {
                Some(self.give_up(Finding::CheckFailed { node: node.clone(), reason }))
            }
            None => (self.elapsed_ms >= REPORT_MS)
                .then(|| self.give_up(Finding::CheckerLost { node: checker.clone() })),
        }
    }

    /// Brings a service back that the step has sent to a node where it cannot start. An agent can
    /// report that as a fatal error, which keeps the service off all nodes until it is cleaned up.
    fn rescue(&self) -> Option<Effect> {
        let Some(Finding::OperationFailed { operation, .. }) = &self.run.surprise else {
            return None;
        };
        let (Task::Move { home, .. }
        | Task::Fence { node: home, .. }
        | Task::Restart { node: home }) = self.task;
        let status = self.facts.cluster.status();
        let is_stranded = self.run.position.baseline.is_some()
            && matches!(operation.action.as_str(), "start" | "promote")
            && operation.node != *home
            && services::missing(status).contains(&operation.resource);
        if !is_stranded || self.has_tried_rescue || !self.is_settled() {
            return None;
        }
        let service = services::all(status)
            .into_iter()
            .find(|one| one.parts.contains(&operation.resource))?;
        if self.run.position.holds.pin.is_some() {
            return Some(Effect::Cleanup {
                resource: operation.resource.clone(),
                node: operation.node.clone(),
            });
        }
        let (is_promoted, node) = (service.is_promotable, home.clone());
        let pin =
            Pin { service: service.id, is_promoted, node, avoids: Some(operation.node.clone()) };
        Some(self.record(|advance| advance.position.holds.pin = Some(pin)))
    }

    fn end(&self) -> Option<Effect> {
        if let Some(effect) = self.rescue() {
            return Some(effect);
        }
        let holds = &self.run.position.holds;
        if holds.pin.is_some() {
            let is_over = self.is_settled() || self.elapsed_ms >= self.run.plan.settings.wait_ms;
            return is_over.then(|| self.record(|advance| advance.position.holds.pin = None));
        }
        if self.run.state == State::Aborting && !holds.is_empty() {
            return Some(self.record(|advance| advance.position.holds = Holds::default()));
        }
        // The cluster's own recovery from a failed operation can take long, and may need a rescue.
        let has_failure = matches!(self.run.surprise, Some(Finding::OperationFailed { .. }));
        let is_recovering = has_failure && self.run.state == State::Stopping;
        let limit_ms = if is_recovering { self.run.plan.settings.wait_ms } else { LAST_WAIT_MS };
        (self.is_settled() || self.elapsed_ms >= limit_ms).then(|| self.finish())
    }
}
