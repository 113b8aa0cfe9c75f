//! The text and the JSON of plans and runs.

use std::collections::BTreeMap;

use model::Interval;
use schemars::JsonSchema;
use serde::Serialize;

use super::finding::Finding;
use super::run::{
    Estimate, Kind, Outage, Phase, Plan, Run, Settings, State, Step, StepResult, Task,
};
use crate::clock;
use crate::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use crate::text;

fn duration(ms: u64) -> String {
    Interval(ms).readable()
}

impl Task {
    /// Describes the task as an instruction.
    pub fn title(&self, settings: &Settings) -> String {
        match self {
            Self::Move { service, node, home } if node == home => {
                format!("Move {service} back to {node}")
            }
            Self::Move { service, node, .. } => format!("Move {service} to {node}"),
            Self::Fence { node, is_emptied: true } => format!("Empty {node}, and fence it"),
            Self::Fence { node, is_emptied: false } => {
                format!("Fence {node} while it runs services")
            }
            Self::Restart { node } => {
                let hook = settings.hook.iter().map(|hook| format!(", run the hook '{hook}'"));
                let end =
                    if settings.reboot { "reboot it" } else { "restart its cluster software" };
                format!("Empty {node}{}, and {end}", hook.collect::<String>())
            }
        }
    }
}

impl Estimate {
    fn text(&self) -> String {
        let time = match (self.is_complete, self.outage_ms) {
            (true, ms) => format!("about {}", duration(ms)),
            (false, 0..1_000) => "an unknown time".to_owned(),
            (false, ms) => format!("more than {}", duration(ms)),
        };
        let again = if self.is_repeated { " and again when it moves back" } else { "" };
        format!("{} for {time}{again}", self.service)
    }
}

/// The longest outage of a service during a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct LongestOutage<'a> {
    pub service: &'a str,
    pub outage_ms: u64,
    /// The step of the outage, counted from 1.
    pub step: usize,
    /// `true` if the end of an outage was not measured, so that the longest can be longer.
    pub is_unfinished: bool,
}

impl LongestOutage<'_> {
    /// Describes the duration.
    pub fn length(&self) -> String {
        let bound = if self.is_unfinished { "at least " } else { "" };
        format!("{bound}{}", duration(self.outage_ms))
    }
}

impl Outage {
    fn text(&self) -> String {
        let was_down = match (self.is_unfinished, self.is_repeated) {
            (true, _) => "was down for at least",
            (false, true) => "was down more than once, for up to",
            (false, false) => "was down for",
        };
        format!("{} {was_down} {}", self.service, duration(self.outage_ms))
    }
}

impl Step {
    /// Describes the outages that the step is expected to cause.
    pub fn expectation(&self) -> String {
        let outages: Vec<String> = self.expected.iter().map(Estimate::text).collect();
        match outages.is_empty() {
            true => "no outage".to_owned(),
            false => format!("interrupts {}", outages.join(", ")),
        }
    }
}

impl Plan {
    /// Returns a line for each step, numbered from `first`.
    pub fn lines(&self, first: usize) -> Vec<String> {
        let line = |(number, step): (usize, &Step)| {
            format!("  {number}. {}: {}", step.task.title(&self.settings), step.expectation())
        };
        (first..).zip(&self.steps).map(line).collect()
    }
}

impl StepResult {
    /// Describes the measurements in one line.
    pub fn summary(&self) -> String {
        let verdict = if self.is_done { "done in" } else { "interrupted after" };
        let mut parts = vec![format!("{verdict} {}", duration(self.duration_ms))];
        parts.extend(self.fencing_ms.map(|ms| format!("the fencing took {}", duration(ms))));
        parts.extend(self.outages.iter().map(Outage::text));
        parts.extend(self.client_outage_ms.map(|ms| match ms {
            0 => "the check saw no outage".to_owned(),
            ms => format!("the check failed for {}", duration(ms)),
        }));
        let slowest = self.slowest.iter();
        parts.extend(
            slowest
                .map(|one| format!("slowest: {} ({})", one.operation, duration(one.duration_ms))),
        );
        parts.join("; ")
    }
}

impl Run {
    /// Describes the present activity of an active run.
    pub fn activity(&self) -> String {
        let Some(step) = self.step() else { return "finishing".to_owned() };
        let node = step.task.target().unwrap_or_default();
        match (self.position.phase, &step.task) {
            (Phase::Check, _) => "checking the cluster".to_owned(),
            (Phase::Move, Task::Move { service, .. }) => format!("moving {service}"),
            (Phase::Move, _) => format!("emptying {node}"),
            (Phase::Hook, _) => format!("running the hook on {node}"),
            (Phase::Stop, _) => format!("stopping the cluster on {node}"),
            (Phase::Reboot | Phase::Boot, _) => format!("waiting for {node} to boot"),
            (Phase::Fence, _) => format!("fencing {node}"),
            (Phase::Start, _) => format!("waiting for {node} to join"),
            (Phase::Return, _) if self.position.replicas.is_empty() => {
                "waiting until the cluster is idle".to_owned()
            }
            (Phase::Return, _) => {
                let clones: Vec<&str> = self.position.replicas.keys().map(String::as_str).collect();
                format!("waiting for the replicas of {}", clones.join(", "))
            }
            (Phase::Verify, _) => "waiting for the check".to_owned(),
            (Phase::Undo, _) if self.position.holds.pin.is_some() => {
                "moving the service back".to_owned()
            }
            (Phase::Undo, _) => "waiting until the cluster is idle".to_owned(),
        }
    }

    /// Describes the state of the run in one sentence.
    pub fn headline(&self) -> String {
        let (kind, count) = (self.plan.kind, self.plan.steps.len());
        let place = format!("step {} of {count}", (self.position.step + 1).min(count));
        let end = self.end_time.map(|time| clock::local(time.unix_ms())).unwrap_or_default();
        match self.state {
            State::Running => format!("The {kind} is at {place}: {}", self.activity()),
            State::Stopping => format!("The {kind} is stopping at {place}: {}", self.activity()),
            State::Aborting => {
                format!("The {kind} is being aborted at {place}: {}", self.activity())
            }
            State::Stopped => format!("The {kind} stopped at {place}, on {end}"),
            State::Aborted => format!("The {kind} was aborted at {place}, on {end}"),
            State::Done => format!("The {kind} was completed on {end}"),
        }
    }

    /// Returns the longest outage of each service, in the order of their names.
    pub fn longest_outages(&self) -> Vec<LongestOutage<'_>> {
        let mut longest: BTreeMap<&str, LongestOutage<'_>> = BTreeMap::new();
        for (step, one) in (1..).zip(&self.plan.steps) {
            for outage in one.result.iter().flat_map(|result| &result.outages) {
                let Outage { ref service, outage_ms, is_unfinished, .. } = *outage;
                let found = LongestOutage { service, outage_ms, step, is_unfinished };
                let known = longest.entry(service).or_insert(found);
                // An unfinished outage may have outlasted a longer one that was measured.
                let is_unfinished = is_unfinished || known.is_unfinished;
                let longer = if outage_ms > known.outage_ms { found } else { *known };
                *known = LongestOutage { is_unfinished, ..longer };
            }
        }
        longest.into_values().collect()
    }

    /// Describes the state that an unfinished run has left, and the ways to go on.
    pub fn aftermath(&self) -> Vec<String> {
        let Some(left) = self.left.as_ref().filter(|_| self.state != State::Done) else {
            return Vec::new();
        };
        let place = |(service, nodes): (&String, &Vec<String>)| match nodes.is_empty() {
            true => format!("{service} was still DOWN, in whole or in part; see 'pcs status'"),
            false => format!("{service} ran on {}", nodes.join(", ")),
        };
        let mut lines: Vec<String> = left.services.iter().map(place).collect();
        lines.extend(left.absent.iter().map(|node| {
            format!("{node} was not online; if it is up but stays away: pcs cluster start {node}")
        }));
        lines.extend(
            left.is_busy.then(|| "the cluster was still recovering; see 'pcs status'".to_owned()),
        );
        if self.may_run_hook() {
            lines.push("the hook may still be running".to_owned());
        }
        lines.push(match &self.position.holds.standby {
            Some(node) => format!("{node} stays in standby until the run is resumed or aborted"),
            None => "no constraint or standby of the run remains".to_owned(),
        });
        lines
    }

    /// Returns the results of all steps, followed by [`Self::conclusion`].
    pub fn lines(&self) -> Vec<String> {
        let began = clock::local(self.start_time.unix_ms());
        let mut lines = vec![format!("The {} of {}, begun on {began}:", self.plan.kind, self.user)];
        for (number, step) in (1..).zip(&self.plan.steps) {
            lines.push(format!("  {number}. {}", step.task.title(&self.plan.settings)));
            lines.extend(step.result.iter().map(|result| format!("     {}", result.summary())));
        }
        lines.extend(self.conclusion());
        lines
    }

    /// Returns the state, the outages, the findings and the next step for the administrator.
    pub fn conclusion(&self) -> Vec<String> {
        let mut lines = vec![format!("{}.", self.headline())];
        let mut section = |heading: &str, items: Vec<String>| {
            lines.extend((!items.is_empty()).then(|| heading.to_owned()));
            lines.extend(items.into_iter().map(|item| format!("  * {item}")));
        };
        let outage = |one: LongestOutage<'_>| {
            format!("{}: {} (step {})", one.service, one.length(), one.step)
        };
        let mut outages: Vec<String> = self.longest_outages().into_iter().map(outage).collect();
        let checked = |(number, step): (usize, &Step)| {
            Some((step.result.as_ref()?.client_outage_ms?, number))
        };
        let longest = (1..).zip(&self.plan.steps).filter_map(checked).max();
        outages.extend(
            longest
                .filter(|(ms, _)| *ms > 0)
                .map(|(ms, step)| format!("seen by the check: {} (step {step})", duration(ms))),
        );
        section("Longest outages:", outages);
        section("Resumed after:", self.interruptions.iter().map(Finding::to_string).collect());
        section("Findings:", self.findings().map(Finding::to_string).collect());
        section("State at its end:", self.aftermath());
        match self.state {
            State::Done if self.findings().next().is_none() => {
                lines.push("No findings.".to_owned())
            }
            State::Stopped => lines.push(format!(
                "Continue with 'pcs cluster {} --resume', or end the run with --abort{}.",
                self.plan.kind.command(),
                if self.may_run_hook() { " (with --force while pcsd is silent)" } else { "" }
            )),
            _ => {}
        }
        lines
    }

    /// Returns the problem by which the status shows an active or stopped run.
    pub fn problem(&self) -> Option<Problem> {
        let command = |option: &'static str| ["pcs", "cluster", self.plan.kind.command(), option];
        let (kind, severity, remedy) = match self.state {
            State::Done | State::Aborted => return None,
            State::Stopped => {
                let advice = "Read the report, then use --resume or --abort";
                let remedy = Remedy::run(advice, command("--report"));
                (ProblemKind::ProcedureStopped, Severity::Warning, remedy)
            }
            State::Running | State::Stopping | State::Aborting => {
                let remedy = Remedy::run("Watch it", command("--follow"));
                (ProblemKind::ProcedureRunning, Severity::Notice, remedy)
            }
        };
        let (step, count) = (self.position.step + 1, self.plan.steps.len());
        let detail = match (&self.surprise, self.state) {
            (Some(surprise), State::Stopped) => {
                let reason = surprise.to_string();
                let reason = Text::quote(reason.lines().next().unwrap_or_default());
                text!("has stopped at step {step} of {count}: {reason}", step, count, reason)
            }
            _ => {
                let activity = Text::quote(self.activity());
                text!("is at step {step} of {count}: {activity}", step, count, activity)
            }
        };
        let name = match self.plan.kind {
            Kind::Drill => "a drill",
            Kind::RollingRestart => "a rolling restart",
        };
        let message = text!("{name} {detail}", name, detail);
        let problem = Problem::new(kind, severity, Subject::Cluster, message).with_remedy(remedy);
        Some(problem.with_time(self.end_time.unwrap_or(self.start_time)))
    }
}
