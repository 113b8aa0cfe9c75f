//! Adds the problems that a change would create to its plan.

use cib::Element;
use pcs::plan::Stage;
use status::diagnosis::{Change, created_problems};
use status::problem::Problem;
use status::{clock, text};

use super::fencing::DeviceAccess;
use crate::hazards;

/// The maximum number of new problems among the warnings. The rest are only counted.
const LISTED_MAX: usize = 10;

/// Compares the states `before` the first step and `after` the last one. Adds each new problem to
/// `problems`, and to the warnings of the last step.
pub(super) fn review(
    (before, after): (&Element, &Element),
    access: &DeviceAccess,
    steps: &mut [Stage],
    problems: &mut Vec<Problem>,
) {
    let is_among = |all: &[Problem], one: &Problem| {
        all.iter().any(|other| other.kind == one.kind && other.subject == one.subject)
    };
    let mut created = hazards::find(after);
    if !created.is_empty() {
        let present = hazards::find(before);
        created.retain(|one| !is_among(&present, one));
    }
    // The part of the CIB that access lists show gives no true judgement.
    if !matches!(access, DeviceAccess::Hidden) {
        let mut actions = steps.iter().flat_map(|step| &step.actions);
        let stops_resources = actions.any(|one| matches!(one.verb.as_str(), "Stop" | "Demote"));
        let (now, options) = clock::scheduler();
        created.extend(created_problems(&Change { before, after, stops_resources }, now, &options));
    }
    created.retain(|one| !is_among(problems, one));
    created.sort_by_key(|one| std::cmp::Reverse(one.severity));
    for problem in &mut created {
        problem.message = text!("new problem: {message}", message = problem.message);
    }
    if let Some(step) = steps.last_mut() {
        step.warnings.extend(created.iter().take(LISTED_MAX).map(|one| one.message.to_string()));
        let omitted = created.len().saturating_sub(LISTED_MAX);
        step.warnings.extend((omitted > 0).then(|| format!("{omitted} more new problems")));
    }
    problems.extend(created);
}
