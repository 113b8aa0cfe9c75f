//! Finds the operations that have used most of their timeouts.

use std::collections::BTreeMap;

use cib::Element;
use model::{Interval, base_id};
use status::history_text::limit_ms;
use status::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use status::text;

use super::facts::Facts;

/// The percentage of its timeout that an operation may use before it is reported.
const CLOSE_PERCENT: u64 = 70;

/// The percentage of its timeout that a stop may use before it is reported. It is lower than for
/// other operations, because a stop that times out gets its node fenced.
const CLOSE_STOP_PERCENT: u64 = 50;

/// The number of recent runs that count, so that an old slow run is forgotten.
const RECENT_RUNS: usize = 5;

/// A resource, an action and its interval.
type Key<'a> = (&'a str, &'a str, u64);

pub(super) fn check(facts: &Facts) -> Vec<Problem> {
    let primitives: BTreeMap<&str, &Element> =
        cib::resources::primitives(&facts.cib).filter_map(|one| Some((one.id()?, one))).collect();
    let problem = |((id, action, interval_ms), took): (Key<'_>, u64)| {
        let primitive = primitives.get(id)?;
        // Skip the timeout lookup for runs under 100 ms, which cannot come close to any timeout.
        let limit = (took >= 100).then(|| limit_ms(&facts.cib, id, action, interval_ms))?;
        let percent = if action == "stop" { CLOSE_STOP_PERCENT } else { CLOSE_PERCENT };
        if took.saturating_mul(100) <= limit.saturating_mul(percent) {
            return None;
        }
        let message = text!(
            "a {action} of {id} took {took} ms, and its timeout is {limit} ms",
            action = Text::quote(action),
            id = Text::resource(id),
            took,
            limit
        );
        let (kind, subject) = (ProblemKind::TimeoutTooShort, Subject::Resource(id.to_owned()));
        let primitive = status::effective::with_template(&facts.cib, primitive);
        let command = timeout_command(&primitive, (id, action, interval_ms), took * 3 / 1_000 + 1)?;
        let remedy = Remedy::run("Raise the timeout", command);
        Some(Problem::new(kind, Severity::Warning, subject, message).with_remedy(remedy))
    };
    longest_runs(facts).into_iter().filter_map(problem).collect()
}

/// Returns the duration of the longest recent run of each operation. Probes are left out.
fn longest_runs(facts: &Facts) -> BTreeMap<Key<'_>, u64> {
    let mut runs: BTreeMap<Key<'_>, Vec<u64>> = BTreeMap::new();
    for one in facts.operations.iter().rev().filter(|one| one.expected) {
        let key = (base_id(&one.resource), one.action.as_str(), one.interval_ms);
        runs.entry(key).or_default().push(one.exec_time_ms);
    }
    runs.values_mut().for_each(|durations| durations.truncate(RECENT_RUNS));
    // Add the durations that the executors have measured. The event history has a monitor's result
    // only when it changes.
    for one in facts.reports().flat_map(|(_, host)| &host.facts.slow_operations) {
        let key = (base_id(&one.resource), one.action.as_str(), one.interval_ms);
        runs.entry(key).or_default().push(one.longest_ms);
    }
    let status = facts.cib.child("status").into_iter().flat_map(Element::descendants);
    for history in status.filter(|element| element.name() == "lrm_resource") {
        for (key, took) in history.children().filter_map(|entry| recorded_run(history, entry)) {
            runs.entry(key).or_default().push(took);
        }
    }
    runs.retain(|(_, action, interval_ms), _| *action != "monitor" || *interval_ms > 0);
    runs.into_iter().filter_map(|(key, all)| Some((key, all.into_iter().max()?))).collect()
}

/// Returns the duration of a successful operation in the status section.
fn recorded_run<'a>(history: &'a Element, entry: &'a Element) -> Option<(Key<'a>, u64)> {
    let interval_ms = entry.get("interval")?.parse().ok()?;
    let key = (base_id(history.id()?), entry.get("operation")?, interval_ms);
    let has_succeeded = entry.get("rc-code") == Some("0") && entry.get("op-status") == Some("0");
    Some((key, entry.get("exec-time").filter(|_| has_succeeded)?.parse().ok()?))
}

/// Returns the command that sets a timeout, or `None` for a recurring operation that is no longer
/// configured.
fn timeout_command(
    primitive: &Element,
    (id, action, interval_ms): Key<'_>,
    seconds: u64,
) -> Option<Vec<String>> {
    let area = if pcs::resource::is_stonith(primitive) { "stonith" } else { "resource" };
    let mut command = ["pcs", area, "update", id, "op", action].map(str::to_owned).to_vec();
    let operations = primitive.children_named("operations").flat_map(Element::children);
    let operations: Vec<&Element> =
        operations.filter(|one| one.get("name") == Some(action)).collect();
    let configured = operations.iter().find(|operation| {
        let interval = operation.get("interval").and_then(|text| text.parse().ok());
        interval.map_or(0, |Interval(ms)| ms) == interval_ms
    });
    match configured {
        Some(operation) if !is_replaced_by_update(operation, &operations) => {
            let change = format!(r#"<op id="{}" timeout="{seconds}s"/>"#, operation.id()?);
            return Some(
                ["cibadmin", "--modify", "--xml-text", &change].map(str::to_owned).to_vec(),
            );
        }
        // Repeat the operation's other settings in the command, because `pcs resource update`
        // replaces the whole operation.
        Some(operation) => {
            let level = pcs::nvset::value(operation, "instance_attributes", "OCF_CHECK_LEVEL");
            let kept = operation
                .attributes()
                .filter(|(name, _)| !["id", "name", "timeout"].contains(name));
            let kept = kept.chain(level.map(|level| ("OCF_CHECK_LEVEL", level)));
            command.extend(kept.map(|(name, value)| format!("{name}={value}")));
        }
        None if interval_ms > 0 => return None,
        None => command.push(format!("interval={}", Interval(interval_ms))),
    }
    command.push(format!("timeout={seconds}s"));
    Some(command)
}

/// Returns `true` if `pcs resource update` would select `operation` among `all` operations of the
/// same name. That command takes the first one with the given role, and does not recognize legacy
/// role names such as `Master`.
fn is_replaced_by_update(operation: &Element, all: &[&Element]) -> bool {
    let role = |one: &Element| one.get("role").map(|role| pcs::constraint::role(role).0);
    let first = all.iter().find(|one| role(one).as_deref() == operation.get("role"));
    first.is_some_and(|first| first.id() == operation.id())
}
