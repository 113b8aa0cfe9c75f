//! Formats the output of `pcs resource explain`.

use std::collections::BTreeSet;

use status::history_text::LastOperation;
use status::root_cause::{RootCause, remedy_lines};
use status::time::Time;
use status::{clock, durations, explain_text};

use super::decision::Decision;
use super::report::{ConstraintReport, ExplainReport, LastChange, ResourceReport, Simulated};

impl ExplainReport {
    /// Formats the explanation. If `node` is given, only that node's scores are shown.
    pub fn lines(&self, node: Option<&str>) -> Vec<String> {
        let mut lines = self.opening();
        let mut facts = BTreeSet::new();
        lines.extend(self.clone.iter().flat_map(|clone| clone.lines()));
        // Repeat the explanation of each failing instance below the clone's summary, because its
        // own entry may be far down.
        let is_failing = |one: &&ResourceReport| {
            self.clone.is_some()
                && one.explanation.target.is_some()
                && matches!(one.cause, RootCause::Failure | RootCause::RestartLoop { .. })
        };
        lines.extend(
            self.resources.iter().filter(is_failing).map(|one| format!("  {}", one.verdict)),
        );
        for (at, resource) in self.resources.iter().enumerate() {
            if self.id.is_some() && (at > 0 || self.clone.is_some()) {
                lines.push(String::new());
            }
            lines.push(resource.verdict.clone());
            lines.extend(resource.last_change.iter().filter_map(last_change));
            lines.extend(remedy_lines(&resource.remedies));
            if at == 0 {
                lines.extend(self.remote_nodes.iter().map(|node| format!("  {}", node.line())));
                lines
                    .extend(self.waiting.iter().map(|wait| format!("  Waiting: {}", wait.problem)));
                let problems = self.problems.iter().filter(|_| self.simulated.is_none());
                lines.extend(problems.map(|problem| format!("  Warning: {problem}")));
            }
            if self.id.is_some() {
                lines.extend(details(resource, node, &mut facts));
            }
        }
        lines.extend(self.fencing_lines());
        if !self.history.is_empty() {
            lines.push("Recent events ('pcs status history' shows more):".to_owned());
            lines.extend(self.history.iter().map(|entry| format!("  {entry}")));
        }
        lines.extend(self.filter_note());
        lines
    }

    /// Formats the lines above the first resource.
    pub(super) fn opening(&self) -> Vec<String> {
        let mut lines = Vec::from_iter(self.heading());
        lines.extend(self.side_lines());
        // Print the problems first in a simulation, because a simulated recovery means little if it
        // cannot happen. Otherwise they follow the first resource.
        let problems = self.problems.iter().filter(|_| self.simulated.is_some());
        lines.extend(problems.map(|problem| format!("Warning: {problem}")));
        if self.resources.is_empty() {
            lines.push("There are no resources".to_owned());
        }
        lines
    }

    pub(super) fn fencing_lines(&self) -> impl Iterator<Item = String> {
        self.fencing.iter().map(|action| format!("First: {}", action.line))
    }

    pub(super) fn filter_note(&self) -> Option<String> {
        self.is_filtered.then(|| format!("Note: {}", crate::session::FILTERED_NOTE))
    }

    fn heading(&self) -> Option<String> {
        let Decision { node, time, file } = self.decision.as_ref()?;
        let Some(Simulated { nodes_up, nodes_down }) = &self.simulated else {
            return Some(format!("As {node} decided at {} ({file})", local(*time)));
        };
        let states = [(nodes_up, "up"), (nodes_down, "down")].into_iter();
        let states = states.filter(|(nodes, _)| !nodes.is_empty());
        let states: Vec<String> =
            states.map(|(nodes, state)| format!("{} {state}", nodes.join(", "))).collect();
        Some(format!(
            "A simulation, not a real decision: the state that {node} had at {} ({file}), but with {}",
            local(*time),
            states.join(" and ")
        ))
    }
}

impl LastChange {
    /// Returns the words that stand between "It was" and the node, such as `started on`.
    pub fn participle(&self) -> &'static str {
        match self.operation.as_str() {
            "stop" => "stopped on",
            "promote" => "promoted on",
            "demote" => "demoted on",
            "migrate_from" => "migrated to",
            _ => "started on",
        }
    }
}

fn local(time: Time) -> String {
    clock::local(time.unix_ms())
}

/// Formats the line that says when and why a resource last changed state. Returns `None` if the
/// cause is unknown, because the line would then only repeat the event history.
pub(super) fn last_change(change: &LastChange) -> Option<String> {
    let cause = change.cause.as_ref()?;
    let done = change.participle();
    let (node, time, cause_time) = (&change.node, local(change.time), local(cause.time));
    let at = if cause_time == time { String::new() } else { format!(" at {cause_time}") };
    Some(format!("  It was {done} {node} at {time}, because {}{at}", cause.text))
}

/// Formats the scores, actions and operations of a resource. `shown` has the facts that the other
/// instances of its clone have shown already.
fn details(
    resource: &ResourceReport,
    node: Option<&str>,
    shown: &mut BTreeSet<(String, String)>,
) -> Vec<String> {
    let mut is_new = |fact: &String| shown.insert((resource.base_id().to_owned(), fact.clone()));
    let mut facts: Vec<String> = resource.constraints.iter().filter_map(constraint).collect();
    facts.extend(resource.failures.iter().map(ToString::to_string));
    facts.retain(&mut is_new);
    facts.extend(resource.failure_outputs.iter().flat_map(|one| one.text()));
    // The statistics of a recurring operation have its durations and its timeout.
    let has_statistics = |last: &LastOperation| {
        resource.recurring.iter().map(|one| &one.statistics).any(|one| {
            one.last_ms.is_some()
                && (&one.node, &one.action, one.interval_ms)
                    == (&last.node, &last.operation, last.interval_ms)
        })
    };
    let operations =
        resource.operations.iter().filter(|one| !one.is_success || !has_statistics(one));
    let operations: Vec<String> = operations.map(ToString::to_string).collect();
    if !operations.is_empty() {
        facts.push(format!("Operations: {}", operations.join(", ")));
    }
    facts.extend(durations::typical_durations_line(&resource.durations).filter(is_new));
    facts.extend(resource.recurring.iter().flat_map(|one| one.statistics.lines(one.last_result)));
    let mut lines = explain_text::lines(
        &resource.explanation,
        resource.pending.as_ref(),
        node,
        &resource.verdict,
    );
    lines.extend(facts.into_iter().map(|fact| format!("  {fact}")));
    lines
}

/// Describes who set a constraint and, for a rule that is not in effect, when it will be. The score
/// table shows neither.
fn constraint(constraint: &ConstraintReport) -> Option<String> {
    let ConstraintReport { id, rule, score, .. } = constraint;
    let author = constraint.user.as_ref().zip(constraint.change_time);
    let author = author.map(|(user, time)| format!("was set by {user} at {}", local(time)));
    let Some((rule, score)) = rule.as_ref().zip(score.as_ref()) else {
        return Some(format!("Constraint {id} {}", author?));
    };
    let state = match constraint.next_change_time {
        Some(time) => format!("takes effect at {}", local(time)),
        None => "applies to no node".to_owned(),
    };
    let author = author.map(|author| format!("; it {author}")).unwrap_or_default();
    Some(format!("Constraint {id} {state}: score {score}, rule \"{rule}\"{author}"))
}
