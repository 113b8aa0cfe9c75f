//! The replicated state of all procedures, and the requests that change it.
//!
//! An accepted request is an entry of the log, which every node applies with [`Ledger::apply`].

use serde::{Deserialize, Serialize};

use super::finding::Finding;
use super::proofs::{Proof, Proved};
use super::run::{CheckResult, Kind, Left, Phase, Plan, Position, Run, State, StepResult};
use crate::time::Time;

/// The `action` of a change that carries a [`Request`] as JSON.
pub const CHANGE_ACTION: &str = "procedure";

/// The `action` of a change that only asks the local node for its [`Ledger`]. If the change has the
/// present revision as its `base`, the response is empty.
pub const READ_ACTION: &str = "read-procedures";

/// The maximum number of steps of a run. Each needs a run of the scheduler when it is planned.
pub const STEPS_MAX: usize = 2_000;

/// The number of proofs that are kept. Those of deleted resources are the oldest, and go first.
const PROOFS_MAX: usize = 4_096;

/// The number of interruptions that a run keeps.
const INTERRUPTIONS_MAX: usize = 10;

/// The last run of each kind, and the proofs of all drills.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ledger {
    /// The number of requests that were applied.
    pub revision: u64,
    /// At most one run of each kind, the newest last. Only that one can be active or stopped.
    pub runs: Vec<Run>,
    /// The proofs, oldest first.
    pub proofs: Vec<Proof>,
}

/// The progress that the driver of a run reports.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Advance {
    /// The revision on which the driver has decided.
    pub revision: u64,
    pub state: State,
    pub position: Position,
    pub surprise: Option<Finding>,
    /// The result of the step that was current at `revision`.
    pub result: Option<StepResult>,
    pub proved: Vec<Proof>,
    pub disproved: Vec<Proved>,
    /// `true` if the step has taken down the host of the checking command.
    pub ends_checks: bool,
    pub left: Option<Left>,
}

/// A change of the ledger.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "request", rename_all = "snake_case")]
pub enum Request {
    Begin {
        plan: Plan,
    },
    /// Continues a stopped run with a new plan for its remaining steps.
    Resume {
        number: u64,
        plan: Plan,
    },
    /// Ends a run. With `is_forced`, it does not wait for a hook or for the return of a node.
    Abort {
        number: u64,
        is_forced: bool,
    },
    /// Reports the observations of the checking command.
    Checked {
        number: u64,
        step: usize,
        attempt: u32,
        result: CheckResult,
    },
    Advance {
        advance: Box<Advance>,
    },
}

/// A request as the log stores it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    pub user: String,
    pub time: Time,
    pub request: Request,
}

/// The reason why a request does not fit the ledger.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Refusal {
    /// Another run is active, or has stopped with a node in standby.
    Busy { kind: Kind, user: String, is_active: bool },
    /// The run has moved on since the request was made.
    Outdated,
    /// The plan has no step, or too many.
    Size,
}

impl std::fmt::Display for Refusal {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Busy { kind, user, is_active: true } => write!(
                f,
                "a {kind} of {user} is running; watch it with 'pcs cluster {} --follow', or end \
                 it with --abort",
                kind.command()
            ),
            Self::Busy { kind, user, is_active: false } => write!(
                f,
                "a {kind} of {user} has stopped, and keeps a node in standby; continue it with \
                 'pcs cluster {} --resume', or end it with --abort",
                kind.command()
            ),
            Self::Outdated => f.write_str("the run has changed meanwhile; nothing was done"),
            Self::Size => write!(f, "a run must have between 1 and {STEPS_MAX} steps"),
        }
    }
}

impl Ledger {
    /// Returns the newest run.
    pub fn current(&self) -> Option<&Run> {
        self.runs.last()
    }

    pub fn last_of(&self, kind: Kind) -> Option<&Run> {
        self.runs.iter().find(|run| run.plan.kind == kind)
    }

    pub fn proof(&self, subject: &Proved) -> Option<&Proof> {
        self.proofs.iter().find(|proof| proof.subject == *subject)
    }

    /// Returns `true` if a run is active or holds something.
    pub fn needs_driver(&self) -> bool {
        self.admit_new_run().is_err()
    }

    /// Fails if the newest run does not leave room for another one.
    pub fn admit_new_run(&self) -> Result<(), Refusal> {
        let is_busy = |run: &&Run| run.state.is_active() || !run.position.holds.is_empty();
        self.current().filter(is_busy).map_or(Ok(()), |run| {
            let (kind, user) = (run.plan.kind, run.user.clone());
            Err(Refusal::Busy { kind, user, is_active: run.state.is_active() })
        })
    }

    /// Applies an entry. A refused entry changes nothing.
    pub fn apply(&mut self, entry: Entry) -> Result<(), Refusal> {
        let Entry { user, time, request } = entry;
        match request {
            Request::Begin { plan } => self.begin(plan, user, time)?,
            Request::Resume { number, plan } => self.run(number)?.resume(plan, user)?,
            Request::Abort { number, is_forced } => self.run(number)?.abort(is_forced)?,
            Request::Checked { number, step, attempt, result } => {
                let position = &mut self.run(number)?.position;
                if (position.step, position.attempt, position.phase)
                    != (step, attempt, Phase::Verify)
                {
                    return Err(Refusal::Outdated);
                }
                position.check = Some(result);
            }
            Request::Advance { advance } => self.advance(*advance, time)?,
        }
        self.revision += 1;
        Ok(())
    }

    fn run(&mut self, number: u64) -> Result<&mut Run, Refusal> {
        self.runs.last_mut().filter(|run| run.number == number).ok_or(Refusal::Outdated)
    }

    fn begin(&mut self, mut plan: Plan, user: String, time: Time) -> Result<(), Refusal> {
        self.admit_new_run()?;
        if !(1..=STEPS_MAX).contains(&plan.steps.len()) {
            return Err(Refusal::Size);
        }
        plan.steps.iter_mut().for_each(|step| step.result = None);
        let number = self.current().map_or(1, |run| run.number + 1);
        self.runs.retain(|run| run.plan.kind != plan.kind);
        for stopped in self.runs.iter_mut().filter(|run| run.state == State::Stopped) {
            stopped.state = State::Aborted;
        }
        self.runs.push(Run {
            number,
            user,
            start_time: time,
            end_time: None,
            state: State::Running,
            plan,
            position: Position::default(),
            surprise: None,
            interruptions: Vec::new(),
            left: None,
        });
        Ok(())
    }

    fn advance(&mut self, advance: Advance, time: Time) -> Result<(), Refusal> {
        let is_current = advance.revision == self.revision;
        let run = self.runs.last_mut().filter(|_| is_current).ok_or(Refusal::Outdated)?;
        if let Some((step, result)) = run.plan.steps.get_mut(run.position.step).zip(advance.result)
        {
            let earlier = step.result.take().unwrap_or_default();
            step.result.insert(result).include_outages(earlier);
        }
        run.plan.settings.checker.take_if(|_| advance.ends_checks);
        run.end_time = (!advance.state.is_active()).then(|| run.end_time.unwrap_or(time));
        (run.state, run.position) = (advance.state, advance.position);
        (run.surprise, run.left) = (advance.surprise, advance.left);
        let is_replaced = |old: &Proof| {
            advance.disproved.contains(&old.subject)
                || advance.proved.iter().any(|new| new.subject == old.subject)
        };
        self.proofs.retain(|old| !is_replaced(old));
        self.proofs.extend(advance.proved);
        self.proofs.drain(..self.proofs.len().saturating_sub(PROOFS_MAX));
        Ok(())
    }
}

impl Run {
    fn resume(&mut self, plan: Plan, user: String) -> Result<(), Refusal> {
        let remaining = self.plan.steps.get_mut(self.position.step..).unwrap_or_default();
        let has_same_tasks =
            remaining.iter().map(|old| &old.task).eq(plan.steps.iter().map(|new| &new.task));
        if self.state != State::Stopped || plan.kind != self.plan.kind || !has_same_tasks {
            return Err(Refusal::Outdated);
        }
        for (old, new) in remaining.iter_mut().zip(plan.steps) {
            old.expected = new.expected;
            old.result.iter_mut().for_each(|result| result.findings.clear());
        }
        let Position { step, attempt, holds, replicas, .. } = std::mem::take(&mut self.position);
        let attempt = attempt.saturating_add(1);
        self.position = Position { step, attempt, holds, replicas, ..Position::default() };
        (self.user, self.state, self.plan.settings) = (user, State::Running, plan.settings);
        self.interruptions.extend(self.surprise.take());
        self.interruptions.drain(..self.interruptions.len().saturating_sub(INTERRUPTIONS_MAX));
        (self.left, self.end_time) = (None, None);
        Ok(())
    }

    /// Returns `true` if the run stops without having learned the result of its hook.
    pub fn may_run_hook(&self) -> bool {
        matches!(self.state, State::Stopping | State::Stopped)
            && self.plan.settings.hook.is_some()
            && self.position.holds.standby.is_some()
            && matches!(self.surprise, Some(Finding::HostUnreachable { .. }))
    }

    fn abort(&mut self, is_forced: bool) -> Result<(), Refusal> {
        if matches!(self.state, State::Done | State::Aborted) {
            return Err(Refusal::Outdated);
        }
        if is_forced || self.state == State::Stopped {
            (self.position.phase, self.position.holds.pin) = (Phase::Undo, None);
        }
        if !is_forced && self.may_run_hook() {
            self.position.phase = Phase::Hook;
        }
        self.state = State::Aborting;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::super::{Outage, Settings, Step, Task};
    use super::*;

    fn plan(kind: Kind, nodes: &[&str]) -> Plan {
        let step = |node: &&str| Step {
            task: Task::Restart { node: (*node).to_owned() },
            expected: Vec::new(),
            proves: Vec::new(),
            result: None,
        };
        Plan { kind, settings: Settings::default(), steps: nodes.iter().map(step).collect() }
    }

    fn apply(ledger: &mut Ledger, request: Request) -> Result<(), Refusal> {
        let entry = Entry { user: "root".to_owned(), time: Time::from_unix_secs(9), request };
        // The request takes the same way as through the log.
        ledger.apply(serde_json::from_value(serde_json::to_value(entry).unwrap()).unwrap())
    }

    fn stop(revision: u64, standby: Option<&str>) -> Request {
        let mut position = Position { step: 1, ..Position::default() };
        position.holds.standby = standby.map(str::to_owned);
        let advance = Advance {
            revision,
            state: State::Stopped,
            position,
            surprise: Some(Finding::HoldRemoved),
            result: None,
            proved: Vec::new(),
            disproved: Vec::new(),
            ends_checks: false,
            left: None,
        };
        Request::Advance { advance: Box::new(advance) }
    }

    fn begun() -> Ledger {
        let mut ledger = Ledger::default();
        let plan = plan(Kind::RollingRestart, &["a", "b"]);
        apply(&mut ledger, Request::Begin { plan }).unwrap();
        ledger
    }

    #[test]
    fn a_run_that_is_active_or_holds_a_node_excludes_another() {
        let mut ledger = begun();
        let drill = || Request::Begin { plan: plan(Kind::Drill, &["a"]) };
        assert!(matches!(apply(&mut ledger, drill()), Err(Refusal::Busy { is_active: true, .. })));
        apply(&mut ledger, stop(1, Some("b"))).unwrap();
        assert!(matches!(apply(&mut ledger, drill()), Err(Refusal::Busy { is_active: false, .. })));
        apply(&mut ledger, stop(2, None)).unwrap();
        apply(&mut ledger, drill()).unwrap();
        let states: Vec<_> = ledger.runs.iter().map(|run| (run.number, run.state)).collect();
        assert_eq!(states, [(1, State::Aborted), (2, State::Running)]);
    }

    #[test]
    fn a_driver_cannot_overwrite_an_abort() {
        let mut ledger = begun();
        apply(&mut ledger, Request::Abort { number: 1, is_forced: false }).unwrap();
        assert_eq!(apply(&mut ledger, stop(1, None)), Err(Refusal::Outdated));
        assert_eq!(ledger.runs[0].state, State::Aborting);
    }

    #[test]
    fn an_abort_waits_for_a_hook_whose_result_is_unknown() {
        let phase = |is_forced| {
            let mut ledger = begun();
            apply(&mut ledger, stop(1, Some("b"))).unwrap();
            let (node, reason) = ("b".to_owned(), "refused".to_owned());
            ledger.runs[0].surprise = Some(Finding::HostUnreachable { node, reason });
            ledger.runs[0].plan.settings.hook = Some("apt".to_owned());
            apply(&mut ledger, Request::Abort { number: 1, is_forced }).unwrap();
            ledger.runs[0].position.phase
        };
        assert_eq!([phase(false), phase(true)], [Phase::Hook, Phase::Undo]);
    }

    #[test]
    fn a_resumed_step_keeps_the_outages_of_its_first_attempt_but_not_the_findings() {
        let end_attempt = |ledger: &mut Ledger, outages: &[(&str, u64)], findings| {
            let outage = |(service, outage_ms): &(&str, u64)| Outage {
                service: (*service).to_owned(),
                outage_ms: *outage_ms,
                is_repeated: false,
                is_unfinished: *service == "db",
            };
            let Request::Advance { mut advance } = stop(ledger.revision, None) else { panic!() };
            advance.position.step = 0;
            let outages = outages.iter().map(outage).collect();
            advance.result = Some(StepResult { outages, findings, ..StepResult::default() });
            apply(ledger, Request::Advance { advance }).unwrap();
        };
        let mut ledger = begun();
        end_attempt(&mut ledger, &[("db", 900), ("web", 50)], vec![Finding::HoldRemoved]);
        let plan = plan(Kind::RollingRestart, &["a", "b"]);
        apply(&mut ledger, Request::Resume { number: 1, plan }).unwrap();
        assert_eq!(ledger.runs[0].findings().count(), 0);
        end_attempt(&mut ledger, &[("web", 70)], Vec::new());
        let lines = ledger.runs[0].conclusion();
        let outages =
            ["Longest outages:", "  * db: at least 900 ms (step 1)", "  * web: 70 ms (step 1)"];
        assert_eq!(lines[1..4], outages);
        assert_eq!(
            lines[4..6],
            ["Resumed after:".to_owned(), format!("  * {}", Finding::HoldRemoved)]
        );
    }

    #[test]
    fn a_resumption_has_exactly_the_remaining_tasks() {
        let mut ledger = begun();
        let resume = |nodes| Request::Resume { number: 1, plan: plan(Kind::RollingRestart, nodes) };
        assert_eq!(apply(&mut ledger, resume(&["a", "b"])), Err(Refusal::Outdated));
        apply(&mut ledger, stop(1, Some("b"))).unwrap();
        assert_eq!(apply(&mut ledger, resume(&["c"])), Err(Refusal::Outdated));
        apply(&mut ledger, resume(&["b"])).unwrap();
        let Run { state, position, surprise, .. } = &ledger.runs[0];
        assert_eq!((*state, position.step, position.attempt), (State::Running, 1, 1));
        assert!(position.holds.standby.is_some() && surprise.is_none());
    }
}
