//! Formats the short form of `pcs resource explain`: the state, its cause and the next step.

use std::collections::BTreeSet;

use status::clone_verdict::CloneSummary;
use status::explain_text::choice_reason;
use status::problem::Remedy;
use status::root_cause::{RootCause, remedy_lines};

use super::report::{ExplainReport, ResourceReport};
use super::text::last_change;

/// The lines of the short form, with the remedies that they contain.
#[derive(Default)]
struct Answer {
    lines: Vec<String>,
    steps: BTreeSet<String>,
}

impl Answer {
    /// Adds the first of `remedies`, unless an earlier line has it.
    fn add_step(&mut self, remedies: &[Remedy], indent: &str) {
        if remedies.first().is_some_and(|first| self.steps.insert(first.action())) {
            let lines = remedy_lines(&remedies[..1]);
            self.lines.extend(lines.into_iter().map(|line| format!("{indent}{line}")));
        }
    }

    fn add_clone(&mut self, clone: &CloneSummary) {
        self.lines.push(clone.headline());
        for missing in &clone.without_instance {
            self.lines.push(format!("  {missing}"));
            self.add_step(&missing.remedies, "  ");
        }
        if let Some(promotion) = &clone.promotion {
            self.lines.push(format!("  {}", promotion.text));
            if promotion.promoted.is_empty() {
                self.add_step(&promotion.remedies, "  ");
            }
        }
    }

    /// Adds a resource, and the names of the `others` that are in its state for its reason.
    fn add_resource(&mut self, resource: &ResourceReport, others: &[&str]) {
        self.lines.push(resource.verdict.clone());
        if !others.is_empty() {
            self.lines.push(format!("  The same applies to {}", others.join(", ")));
        }
        match resource.last_change.as_ref().and_then(last_change) {
            Some(line) => self.lines.push(line),
            None if resource.cause == RootCause::InPlace => {
                let choice = choice_reason(&resource.explanation);
                self.lines.extend(choice.map(|text| format!("  Chosen: {text}")));
            }
            None => {}
        }
        self.add_step(&resource.remedies, "");
    }
}

impl ExplainReport {
    /// Formats the state, its cause and the next step. [`Self::lines`] also has the details.
    pub fn answer(&self) -> Vec<String> {
        let mut answer = Answer { lines: self.opening(), ..Answer::default() };
        let clone = self.clone.as_ref().filter(|clone| !clone.nodes.is_empty());
        clone.into_iter().for_each(|clone| answer.add_clone(clone));
        if self.id.is_some() {
            for (resource, others) in self.distinct_resources(clone.is_some()) {
                answer.add_resource(resource, &others);
            }
        } else {
            for resource in &self.resources {
                answer.lines.push(resource.verdict.clone());
                answer.add_step(&resource.remedies, "");
            }
        }
        let Answer { mut lines, steps } = answer;
        lines.extend(self.waiting.iter().map(|wait| format!("  Waiting: {}", wait.problem)));
        // A problem with a remedy that is shown already is the cause that was just named.
        let problems = self.problems.iter().filter(|problem| {
            self.simulated.is_none()
                && problem.remedy.as_ref().is_none_or(|remedy| !steps.contains(&remedy.action()))
        });
        lines.extend(problems.map(|problem| format!("  Warning: {problem}")));
        if self.resources.iter().any(|one| !one.explanation.actions.is_empty()) {
            lines.extend(self.fencing_lines());
        }
        lines.extend(self.filter_note());
        lines
    }

    /// Returns a resource for each distinct cause, with the names of the others that share it. If
    /// the clone `is_summarized`, the instances that the summary explains are left out.
    fn distinct_resources(&self, is_summarized: bool) -> Vec<(&ResourceReport, Vec<&str>)> {
        let running = self.resources.iter().filter(|one| one.explanation.will_run());
        let running: BTreeSet<&str> = running.map(ResourceReport::base_id).collect();
        let is_spare = |one: &ResourceReport| {
            let is_unused =
                one.explanation.target.is_none() && one.explanation.active_on.is_empty();
            is_unused && running.contains(one.base_id())
        };
        let mut found: Vec<(&ResourceReport, Vec<&str>)> = Vec::new();
        for one in &self.resources {
            if is_summarized && (one.is_settled() || is_spare(one)) {
                continue;
            }
            match found.iter_mut().find(|(first, _)| one.has_cause_of(first)) {
                Some((_, others)) => others.push(&one.explanation.resource),
                None => found.push((one, Vec::new())),
            }
        }
        found
    }
}

impl ResourceReport {
    /// Returns `true` if the resource runs, stays as it is, and is not displaced by a failure.
    fn is_settled(&self) -> bool {
        use RootCause::{InPlace, Location, NotPromoted};
        self.explanation.will_run()
            && self.explanation.actions.is_empty()
            && matches!(self.cause, InPlace | Location { .. } | NotPromoted { .. })
    }

    /// Returns `true` if the resource is in the same state as `other`, for the same reason.
    fn has_cause_of(&self, other: &Self) -> bool {
        use RootCause::{
            AwaitsBlockedAction, AwaitsOperations, Capacity, Failure, NoNode, OperationRunning,
            Planned, RestartLoop,
        };
        fn root(one: &ResourceReport) -> &str {
            model::base_id(one.depends_on.last().unwrap_or(&one.explanation.resource))
        }
        let (own, theirs) = (&self.explanation, &other.explanation);
        let verbs = |one: &Self| -> Vec<(String, bool)> {
            one.explanation.actions.iter().map(|one| (one.verb.clone(), one.blocked)).collect()
        };
        let is_same_state = own.active_on == theirs.active_on
            && own.will_run() == theirs.will_run()
            && (!own.will_run() || (own.target == theirs.target && verbs(self) == verbs(other)));
        // Two resources can have a cause of these kinds for different reasons.
        let is_individual = matches!(
            self.cause,
            AwaitsBlockedAction
                | Capacity
                | Failure
                | NoNode
                | OperationRunning
                | Planned
                | RestartLoop { .. }
        );
        let is_same_cause = self.cause == other.cause
            && self.remedies == other.remedies
            && (!is_individual || root(self) == root(other));
        let reason = |one: &Self| one.explanation.actions.first()?.reason.clone();
        let follows = matches!(self.cause, AwaitsOperations { .. })
            && reason(self).is_some_and(|own| Some(own) == reason(other));
        is_same_state && (is_same_cause || follows)
    }
}
