//! The operator who runs drills and rolling restarts, and the faults that strike meanwhile.
//!
//! The operator plans on any node of a settled cluster, aborts at any phase, resumes or aborts a
//! stopped run, and begins the next run when one has ended. These seeds have their own pace of faults,
//! because a run stops at its first surprise.

use model::NodeId;
use procedure::Effect;
use procedure::plan::{Planner, Refusal};
use status::procedure::{
    CheckResult, Finding, Kind, Ledger, Phase, Plan, Request, Run, Settings, State,
};

use crate::invariants::procedures;
use crate::procedure_driver::ledger_change;
use crate::state::procedures::{HOOK, ProcedureEvent, Script, Treatment, WAIT_MS, node_named};
use crate::step::Step;
use crate::world::{SimEvent, World};

/// The number of refused plans after which the operator gives up.
const REFUSALS_MAX: u32 = 4;

/// The pause after a command.
const COMMAND_MS: u64 = 1_500;

impl World {
    /// Returns `true` with a probability in thousandths, while faults strike a run.
    pub(crate) fn procedure_fails(&mut self, permille: u64) -> bool {
        !self.calm && !self.procedures.is_sheltered() && self.procedures.random.permille(permille)
    }

    /// Types a command or injects a fault. Returns `false` if the usual faults apply instead.
    pub(crate) fn steer_procedure(&mut self, node: NodeId, has_settled: bool) -> bool {
        let state = self.procedures.run().map(|run| run.state);
        let has_given_up = self.procedures.refusals >= REFUSALS_MAX;
        if self.procedures.script.is_none() || (has_given_up && state != Some(State::Stopped)) {
            self.procedures.treatment = Treatment::Faults;
            return false;
        }
        if self.procedure_fails(8) {
            self.write(node);
        }
        if self.procedures.next_command_at <= self.now {
            match state {
                Some(State::Stopped) if has_given_up || self.procedures.random.permille(4) => {
                    self.abort_run();
                }
                None | Some(State::Done | State::Aborted | State::Stopped) if has_settled => {
                    self.submit_run(node);
                }
                None | Some(_) => {}
            }
        }
        if self.procedure_fails(1) && !self.is_awaiting_dc() {
            self.arm_second_fault(&[Step::WentOn, Step::GaveWay]);
            let node = self.aim(node);
            self.inject_any(node);
        }
        true
    }

    /// Returns `true` if the faults should go on, because the first run has not ended.
    pub(crate) fn awaits_first_run(&self) -> bool {
        let is_open =
            |run: &Run| run.number == 1 && !matches!(run.state, State::Done | State::Aborted);
        self.procedures.script.is_some()
            && self.procedures.refusals < REFUSALS_MAX
            && self.procedures.run().is_none_or(is_open)
    }

    /// Plans on `node`, and begins a run or resumes the stopped one.
    pub(crate) fn submit_run(&mut self, node: NodeId) {
        let Some(script) = self.procedures.script else { return };
        let Some(daemon) = &self.hosts[&node].core else { return };
        let stopped = daemon.core.procedures().current().filter(|run| run.state == State::Stopped);
        let (stopped, boots) = (stopped.cloned(), self.hosts[&node].boots);
        self.procedures.next_command_at = self.now + COMMAND_MS;
        let plan = match self.plan_run(node, script, stopped.as_ref()) {
            Some(Ok(plan)) => plan,
            Some(Err(refusal)) => return self.handle_refusal(node, &refusal),
            None => return,
        };
        self.note(|| {
            let tasks: Vec<_> = plan.steps.iter().map(|step| &step.task).collect();
            format!("the operator runs {script:?} on n{node}: {tasks:?}")
        });
        self.procedures.refusals = 0;
        self.procedures.checker = Some((node, boots));
        procedures::note_configuration(self, node);
        let request = match stopped {
            Some(run) => Request::Resume { number: run.number, plan },
            None => Request::Begin { plan },
        };
        self.send_tool_request(node, ledger_change(&request));
    }

    fn plan_run(
        &self,
        node: NodeId,
        script: Script,
        stopped: Option<&Run>,
    ) -> Option<Result<Plan, Refusal>> {
        let cluster = self.observe_cluster(node)?;
        let services = Vec::from_iter(script.service.map(str::to_owned));
        let planned =
            Planner::new(&cluster, &[], drop).and_then(|planner| match (stopped, script.kind) {
                (Some(run), _) => planner.remainder(run),
                (None, Kind::Drill) => planner.drill(&services, script.ends_boots),
                (None, Kind::RollingRestart) => planner.rolling_restart(&[]),
            });
        let settings = Settings {
            reboot: script.ends_boots && script.kind == Kind::RollingRestart,
            hook: script.has_hook.then(|| HOOK.to_owned()),
            checker: script.has_checker.then(|| format!("n{node}")),
            wait_ms: WAIT_MS,
        };
        Some(planned.map(|planned| Plan { kind: script.kind, settings, steps: planned.steps }))
    }

    /// Asks for less, or clears the failures.
    fn handle_refusal(&mut self, node: NodeId, refusal: &Refusal) {
        self.note(|| format!("the plan on n{node} is refused: {refusal}"));
        self.procedures.refusals += 1;
        let Some(script) = &mut self.procedures.script else { return };
        match refusal {
            Refusal::Obstacle(Finding::QuorumLoss { .. }) if script.kind == Kind::Drill => {
                script.ends_boots = false;
            }
            Refusal::Immovable(_) | Refusal::NothingToDo | Refusal::Unknown { .. } => {
                script.service = None;
            }
            _ => {
                self.causes.note_fault();
                self.client.clean_up();
            }
        }
    }

    /// Aborts the newest run from any node.
    pub(crate) fn abort_run(&mut self) {
        let Some(number) = self.procedures.run().map(|run| run.number) else { return };
        let ids = self.ids();
        let Some(node) = self.procedures.random.pick(&ids).copied() else { return };
        let is_forced = self.procedure_fails(350);
        self.note(|| format!("the operator aborts on n{node}, forced: {is_forced}"));
        self.procedures.next_command_at = self.now + COMMAND_MS;
        self.send_tool_request(node, ledger_change(&Request::Abort { number, is_forced }));
    }

    /// Sometimes lets a fault or an abort follow an effect of the driver on `node`. The phases that
    /// take a node down are rarer than the others, so they are hit more often.
    pub(crate) fn aim_at_effect(&mut self, node: NodeId, effect: &Effect) {
        let permille = match effect {
            Effect::Record(advance) => match advance.position.phase {
                Phase::Check | Phase::Move | Phase::Return | Phase::Verify => 25,
                Phase::Hook | Phase::Stop | Phase::Reboot | Phase::Undo => 100,
                Phase::Fence | Phase::Boot | Phase::Start => 100,
            },
            Effect::Hold(_) | Effect::Cleanup { .. } => 50,
            Effect::StartHook(_) | Effect::Reboot { .. } | Effect::Start(_) => 100,
            Effect::Stop(_) | Effect::Fence(_) => 200,
        };
        if self.procedure_fails(permille / 3) {
            let longest = self.procedures.random.weighted(&[(1, 30), (1, 2_000)]);
            let after = self.procedures.random.below(longest);
            self.after(after, SimEvent::Procedure(ProcedureEvent::Abort));
        }
        if self.procedure_fails(permille) && !self.is_awaiting_dc() {
            let task = self.procedures.run().and_then(Run::step).map(|step| &step.task);
            let subject = task.and_then(|task| task.target()).map_or(node, node_named);
            (self.schedule.trigger, self.schedule.skips) = (Some(Step::Procedure), 0);
            self.reach_step(Step::Procedure, node, subject);
            self.arm_second_fault(&[Step::WentOn, Step::GaveWay]);
        }
    }

    /// Runs the drivers and the checking command, and checks invariant 28.
    pub(crate) fn continue_procedures(&mut self) {
        if self.procedures.script.is_none() {
            return;
        }
        self.supervise_drivers();
        self.observe_ledger();
        self.report_check();
        self.keep_promises();
        let outcome = procedures::check(self);
        self.record_check(outcome);
    }

    fn observe_ledger(&mut self) {
        let newest = procedures::newest_dc(self).map(|daemon| daemon.core.procedures());
        let Some(ledger) = newest.filter(|one| **one != self.procedures.seen.ledger).cloned()
        else {
            return;
        };
        let former = std::mem::replace(&mut self.procedures.seen.ledger, ledger.clone());
        let position = |ledger: &Ledger| {
            ledger.current().map(|run| {
                (run.number, run.position.step, run.position.attempt, run.position.phase)
            })
        };
        let seen = &mut self.procedures.seen;
        if position(&former) != position(&ledger) {
            seen.phase_since = self.now;
        }
        let Some((old, new)) = former.current().zip(ledger.current()) else { return };
        let steps = new.position.step.saturating_sub(old.position.step) as u64;
        match new.plan.kind {
            Kind::Drill => self.counts.drill_steps += steps,
            Kind::RollingRestart => self.counts.restart_steps += steps,
        }
        if new.state.is_active() || old.state == new.state {
            return;
        }
        self.counts.stopped_runs += u64::from(new.state == State::Stopped);
        self.counts.aborted_runs += u64::from(new.state == State::Aborted);
        self.procedures.next_command_at = self.now + COMMAND_MS;
        if self.procedures.treatment == Treatment::Undisturbed {
            self.record_check(procedures::check_success(self, new));
            self.procedures.treatment = Treatment::Faults;
        }
    }

    /// Reports for the checking command, while its host is up.
    fn report_check(&mut self) {
        let is_due = self.procedures.next_check_at <= self.now;
        let Some((node, boots)) = self.procedures.checker.filter(|_| is_due) else { return };
        let host = &self.hosts[&node];
        let daemon = host.core.as_ref().filter(|_| host.is_in_boot(boots));
        let is_asked = |run: &&Run| {
            run.plan.settings.checker.is_some()
                && run.position.phase == Phase::Verify
                && run.position.check.is_none()
        };
        let Some(run) = daemon.and_then(|one| one.core.procedures().current()).filter(is_asked)
        else {
            return;
        };
        let (number, step, attempt) = (run.number, run.position.step, run.position.attempt);
        let failure = self.procedure_fails(60).then(|| "connection refused".to_owned());
        let result = CheckResult { outage_ms: 0, failure };
        self.procedures.next_check_at = self.now + 500;
        self.send_tool_request(
            node,
            ledger_change(&Request::Checked { number, step, attempt, result }),
        );
    }

    /// Ends a stopped run after the faults. Returns `true` once no run is left.
    pub(crate) fn conclude_run(&mut self) -> bool {
        let state = self.procedures.run().map(|run| run.state);
        if state.is_none() {
            self.procedures.treatment = Treatment::Faults;
        }
        if state == Some(State::Stopped) && self.procedures.next_command_at <= self.now {
            self.abort_run();
        }
        // The last command may still begin a run.
        matches!(state, None | Some(State::Done | State::Aborted))
            && self.procedures.next_command_at <= self.now
    }
}
