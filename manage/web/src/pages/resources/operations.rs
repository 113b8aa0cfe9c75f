//! The failures of a resource, and its operations with their results and durations.

use std::collections::BTreeMap;

use admin::explain::FailureOutput;
use cib::Element;
use maud::{Html, html};
use model::secret::Scrubber;
use model::{ExecStatus, Interval, OcfCode, Score};
use pengine::status::{FailedOperation, Status};
use status::durations::is_close_to_timeout;
use status::failures::FailedAction;
use status::history_text::{NodeFailures, limit_ms};

use super::view::View;
use crate::ui::{self, State};

/// Renders the recorded failures on each node, or nothing if there are none.
pub(super) fn failures(view: &View<'_>, status: &Status, scrubber: &Scrubber) -> Html {
    // The stopped instances of a clone all report the same failures.
    let all = view.report.resources.iter().flat_map(|report| {
        let output = |node: &String| report.failure_outputs.iter().find(|one| one.node == *node);
        report
            .failures
            .iter()
            .map(move |one| ((&one.resource, &one.node), (one, output(&one.node))))
    });
    let all: BTreeMap<_, _> = all.collect();
    if all.is_empty() {
        return Html::default();
    }
    let row = |&(one, output): &(&NodeFailures, Option<&FailureOutput>)| {
        let on_node = status.failed_operations.iter().filter(|failed| failed.node == one.node);
        let own = on_node.filter(|failed| FailedAction::of(failed).resource == one.resource);
        let (resource, node) = (Some(one.resource.clone()), Some(one.node.clone()));
        let forget = action::ResourceCleanup { resource, node, ..Default::default() }.into();
        let is_infinite = one.fail_count >= Score::INFINITY.value().into();
        html! {
            tr {
                th scope="row" {
                    @if one.resource != view.id { (ui::resource_link(&one.resource)) " on " }
                    (ui::node_link(&one.node))
                }
                td.number data-label="count" { @if is_infinite { "INFINITY" } @else { (one.fail_count) } }
                td data-label="last" { @if let Some(time) = one.time { (ui::time(time)) } }
                td.grow {
                    @for failed in own { div { (scrubber.scrub(&describe(failed))) } }
                    @if let Some(output) = output { (ui::agent_output(&output.heading(), &output.lines)) }
                    div.secondary {
                        @if one.excludes_node { "It stays off this node until " }
                        @else { "The count stays until " }
                        @if let Some(time) = one.expiry_time { (ui::time(time)) }
                        @else { "the failures are forgotten" }
                        "."
                    }
                }
                td.actions { (view.buttons(|context| ui::button(context, "Forget", &forget))) }
            }
        }
    };
    let rows = html! { @for one in all.values() { (row(one)) } };
    let table = ui::table(&["Node", "Count", "Last", "What happened", ""], &rows);
    ui::section("failures", "Failures", &html! {}, &table)
}

fn describe(failed: &FailedOperation) -> String {
    let result = match ExecStatus::from_code(failed.status) {
        ExecStatus::Done => OcfCode::from_code(failed.rc).text(),
        status => status.text(),
    };
    match failed.exit_reason.as_str() {
        "" => format!("The {} failed: {result}.", failed.task),
        reason => format!("The {} failed: {result} ({reason}).", failed.task),
    }
}

/// The operations that most resources run, in display order.
pub(super) const USUAL: [&str; 5] = ["monitor", "start", "stop", "promote", "demote"];

/// Returns the position of an operation in a list. All unusual operations come last.
pub(super) fn rank(name: &str) -> usize {
    USUAL.iter().position(|usual| *usual == name).unwrap_or(USUAL.len())
}

/// Returns the `op` elements of a primitive.
pub(super) fn configured(primitive: &Element) -> impl Iterator<Item = &Element> {
    let all = primitive.children_named("operations").flat_map(|list| list.children_named("op"));
    all.filter(|operation| operation.get("name").is_some())
}

/// Returns the interval of an operation in milliseconds, or 0 if it does not recur.
pub(super) fn interval_ms(operation: &Element) -> u64 {
    operation.get("interval").and_then(|text| text.parse().ok()).map_or(0, |Interval(ms)| ms)
}

/// Renders the configured operations of a primitive, and those that have run with the defaults.
pub(super) fn render(view: &View<'_>) -> Html {
    if !view.is_primitive() {
        return Html::default();
    }
    let results = view.report.resources.iter().flat_map(|one| &one.operations);
    let mut all: BTreeMap<(&str, u64), Option<&Element>> =
        results.map(|last| ((last.operation.as_str(), last.interval_ms), None)).collect();
    for operation in configured(view.element) {
        all.insert(
            (operation.get("name").unwrap_or_default(), interval_ms(operation)),
            Some(operation),
        );
    }
    // An operation such as `reload` is listed only once it has run.
    let has_run = |name: &str| {
        view.report.resources.iter().any(|one| {
            one.durations.iter().any(|past| past.action == name)
                || one.operations.iter().any(|last| last.operation == name)
        })
    };
    let (mut all, unused): (Vec<_>, Vec<_>) =
        all.into_iter().partition(|((name, _), _)| rank(name) < USUAL.len() || has_run(name));
    all.sort_by_key(|((name, _), _)| rank(name));
    let unused: Vec<&str> = unused.iter().map(|((name, _), _)| *name).collect();
    let rows = html! { @for ((name, interval), element) in &all { (row(view, name, *interval, *element)) } };
    let headings = ["Operation", "Last result", "Duration", "Timeout"];
    let content = html! {
        @if !all.is_empty() { (ui::table(&headings, &rows)) }
        @if all.iter().all(|((_, interval), _)| *interval == 0) {
            p.secondary { "No monitor is configured, so the cluster does not notice a failure." }
        }
        @if !unused.is_empty() { p.secondary { "Also configured: " (unused.join(", ")) "." } }
    };
    let edit = view.buttons(|context| {
        ui::form_button(context, "Edit", "operations", &[("resource", view.id)])
    });
    ui::section("operations", "Operations", &edit, &content)
}

/// Renders one operation. Of several instances, the row shows the worst result and duration.
fn row(view: &View<'_>, name: &str, interval: u64, element: Option<&Element>) -> Html {
    let reports = || view.report.resources.iter();
    let last = reports()
        .flat_map(|one| &one.operations)
        .filter(|last| last.operation == name && last.interval_ms == interval)
        .max_by_key(|last| (!last.is_success, last.duration_ms));
    let recurring = reports()
        .flat_map(|one| &one.recurring)
        .filter(|one| one.statistics.action == name && one.statistics.interval_ms == interval)
        .filter(|one| one.last_time.is_some())
        .max_by_key(|one| one.statistics.longest_ms);
    let recorded =
        reports().flat_map(|one| &one.durations).find(|one| one.action == name && interval == 0);
    let durations = recurring
        .map(|one| (one.statistics.usual_ms, one.statistics.longest_ms))
        .or(recorded.map(|one| (one.usual_ms, one.longest_ms)))
        .or(last.map(|last| (last.duration_ms, last.duration_ms)));
    let timeout =
        last.map_or_else(|| limit_ms(view.cib, view.id, name, interval), |last| last.timeout_ms);
    let is_disabled = element.is_some_and(|element| ui::constraints::is_off(element, "enabled"));
    let option = |name| element.and_then(|element| element.get(name));
    html! {
        tr {
            th scope="row" {
                (name)
                @if interval > 0 { " every " (duration(interval)) }
                @if let Some(role) = option("role") { span.secondary { ", when " (role.to_lowercase()) } }
                @if let Some(reaction) = option("on-fail") { span.secondary { ", on failure: " (reaction) } }
            }
            td {
                @if is_disabled { (State::Stopped.label("disabled")) }
                @else if let Some(last) = last {
                    ((if last.is_success { State::Well } else { State::Failed }).label(last.result))
                    span.secondary {
                        " on " (last.node)
                        @if let Some(time) = recurring.and_then(|one| one.last_time) {
                            " at " (ui::time(time))
                        }
                    }
                }
            }
            td data-label="took" {
                @if let Some((usual, longest)) = durations {
                    (duration(usual))
                    @if longest > usual { span.secondary { ", at most " (duration(longest)) } }
                    @if is_close_to_timeout(longest, timeout) {
                        " " (State::Warning.label("close to the timeout"))
                    }
                }
            }
            td.number data-label="timeout" { (duration(timeout)) }
        }
    }
}

fn duration(ms: u64) -> String {
    match ms {
        0 => "under 1 ms".to_owned(),
        1..1_000 => format!("{ms} ms"),
        _ if ms % 1_000 < 100 => format!("{} s", ms / 1_000),
        _ => format!("{}.{} s", ms / 1_000, ms % 1_000 / 100),
    }
}
