//! Builds the records by which a run enters a phase, completes a step or ends.

use status::procedure::{
    Advance, Finding, Holds, Left, Phase, Pin, Position, Proof, Proved, State, StepResult, Task,
};
use status::time::Time;

use super::{Effect, Poll};
use crate::services;

impl Poll<'_> {
    /// Returns the record that changes the run only as `change` does.
    pub(super) fn record(&self, change: impl FnOnce(&mut Advance)) -> Effect {
        let mut advance = Advance {
            revision: self.facts.ledger.revision,
            state: self.run.state,
            position: self.run.position.clone(),
            surprise: self.run.surprise.clone(),
            result: None,
            proved: Vec::new(),
            disproved: Vec::new(),
            ends_checks: false,
            left: self.run.left.clone(),
        };
        change(&mut advance);
        Effect::Record(Box::new(advance))
    }

    pub(super) fn enter(&self, phase: Phase) -> Effect {
        self.record(|advance| {
            advance.position.phase = phase;
            let keeps_pin = matches!(self.task, Task::Move { node, home, .. } if node != home);
            if matches!(phase, Phase::Boot | Phase::Return) && !keeps_pin {
                advance.position.holds = Holds::default();
            }
        })
    }

    /// Ends the run, but lets the current phase finish.
    pub(super) fn halt(&self, finding: Finding) -> Effect {
        self.record(|advance| self.note(advance, finding))
    }

    /// Ends the run without waiting for the current phase. If a host does not reboot, the cluster
    /// is started there again.
    pub(super) fn give_up(&self, finding: Finding) -> Effect {
        let responds = self.task.target().is_some_and(|node| self.host(node).is_some());
        if self.run.position.phase != Phase::Reboot || !responds {
            return self.abandon(finding);
        }
        self.record(|advance| {
            self.note(advance, finding);
            advance.position.phase = Phase::Start;
        })
    }

    /// Ends the run, and leaves its node as it is.
    pub(super) fn abandon(&self, finding: Finding) -> Effect {
        self.record(|advance| {
            self.note(advance, finding);
            self.begin_undo(advance);
        })
    }

    /// Stops a run whose hook may still be running. An abort fails too, so that the standby stays.
    pub(super) fn lose_hook(&self, finding: Finding) -> Effect {
        self.record(|advance| {
            (advance.state, advance.surprise) = (State::Stopping, Some(finding));
            self.begin_undo(advance);
        })
    }

    pub(super) fn undo(&self) -> Effect {
        self.record(|advance| self.begin_undo(advance))
    }

    /// Adds a surprise to a record. The first one stays, but a failed hook must never go unnoticed.
    pub(super) fn note(&self, advance: &mut Advance, finding: Finding) {
        advance.disproved = self.disproved_by(&finding);
        if advance.surprise.is_none() || matches!(finding, Finding::HookFailed { .. }) {
            advance.surprise = Some(finding);
        }
        if advance.state == State::Running {
            advance.state = State::Stopping;
        }
    }

    fn disproved_by(&self, finding: &Finding) -> Vec<Proved> {
        let failover = |id: &String| Proved::Failover(id.clone());
        if let Finding::FencingFailed { node, .. } | Finding::NotRebooted { node } = finding {
            vec![Proved::Fencing(node.clone())]
        } else if let Finding::WrongNodeDown { node, others } = finding {
            others.iter().chain([node]).cloned().map(Proved::Fencing).collect()
        } else if let Finding::OperationFailed { operation, .. } = finding {
            let all = services::all(self.facts.cluster.status());
            let owners = all.iter().filter(|service| service.parts.contains(&operation.resource));
            owners.map(|service| failover(&service.id)).collect()
        } else if let (Finding::CheckFailed { .. }, Task::Move { service, .. }) =
            (finding, self.task)
        {
            vec![failover(service)]
        } else {
            Vec::new()
        }
    }

    /// Enters the phase `Undo`. A service that clients cannot reach goes home. A node whose restart
    /// has gone wrong stays in standby, so that no service moves onto it.
    fn begin_undo(&self, advance: &mut Advance) {
        let Position { phase, holds, .. } = &mut advance.position;
        let is_unreachable = matches!(advance.surprise, Some(Finding::CheckFailed { .. }));
        holds.pin = match (holds.pin.take(), self.task) {
            (Some(pin), Task::Move { node, home, .. })
                if is_unreachable && *phase != Phase::Undo =>
            {
                Some(Pin { node: home.clone(), avoids: pin.avoids.and(Some(node.clone())), ..pin })
            }
            _ => None,
        };
        let concerns_node = match &advance.surprise {
            Some(Finding::NodeLost { node }) => self.task.target() == Some(node),
            surprise => matches!(
                surprise,
                Some(
                    Finding::HookFailed { .. }
                        | Finding::HostUnreachable { .. }
                        | Finding::TimedOut { .. }
                        | Finding::RequestFailed { .. }
                        | Finding::StoppedByUser { .. }
                        | Finding::StartedEarly { .. }
                )
            ),
        };
        let is_in_doubt = *phase == Phase::Check || (*phase >= Phase::Hook && concerns_node);
        let keeps_standby =
            advance.state == State::Stopping && matches!(self.task, Task::Restart { .. });
        holds.standby.take_if(|_| !(keeps_standby && is_in_doubt));
        *phase = Phase::Undo;
    }

    fn result(&self, is_done: bool) -> Option<StepResult> {
        let Position { baseline, check, .. } = &self.run.position;
        let result =
            self.events.result(self.facts.cluster, (self.task, baseline.as_ref()?), is_done);
        Some(StepResult { client_outage_ms: check.as_ref().map(|check| check.outage_ms), ..result })
    }

    /// Records the success of the step, and begins the next one.
    pub(super) fn complete_step(&self, ends_checks: bool) -> Effect {
        let cluster = self.facts.cluster;
        let proof = |subject: &Proved| Proof {
            subject: subject.clone(),
            time: Time::from_unix_ms(cluster.time.0),
            digest: subject.digest(&cluster.cib),
        };
        self.record(|advance| {
            let Position { step, attempt, holds, .. } = std::mem::take(&mut advance.position);
            advance.position = Position { step: step + 1, attempt, holds, ..Position::default() };
            (advance.result, advance.ends_checks) = (self.result(true), ends_checks);
            advance.proved =
                self.run.step().iter().flat_map(|step| &step.proves).map(proof).collect();
            if step + 1 == self.run.plan.steps.len() {
                (advance.state, advance.position.holds) = (State::Done, Holds::default());
            }
        })
    }

    fn was_present(&self, service: &services::Service) -> bool {
        let mut baseline = self.run.position.baseline.iter();
        baseline.any(|baseline| service.is_in(&baseline.present))
    }

    /// Records the end of an interrupted run, and the state that it leaves.
    pub(super) fn finish(&self) -> Effect {
        let cluster = self.facts.cluster;
        let begun = self.run.plan.steps.iter().take(self.run.position.step + 1);
        let mut result = self.result(false);
        if let Some(result) = &mut result {
            let failures = self.events.failures(self.task);
            result.findings.extend(failures.filter(|one| Some(one) != self.run.surprise.as_ref()));
        }
        let expected = begun.flat_map(|step| &step.expected).map(|one| &one.service);
        let measured = result.iter().flat_map(|result| &result.outages).map(|one| &one.service);
        let touched: Vec<String> = expected.chain(measured).cloned().collect();
        let services = services::all(cluster.status()).into_iter();
        let services = services
            .filter(|one| touched.contains(&one.id) || (!one.is_whole && self.was_present(one)));
        let services =
            services.map(|one| (one.id, if one.is_whole { one.nodes } else { Vec::new() }));
        self.record(|advance| {
            let is_aborted = self.run.state == State::Aborting;
            advance.state = if is_aborted { State::Aborted } else { State::Stopped };
            advance.result = result;
            // A later abort must not count the time in between.
            advance.position.baseline = None;
            let (absent, is_busy) = (cluster.absent(), cluster.info.busy);
            advance.left = Some(Left { absent, services: services.collect(), is_busy });
        })
    }
}
