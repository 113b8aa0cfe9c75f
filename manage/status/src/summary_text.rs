//! Formats the cluster summary and the failed actions as text.

use crate::failures::FailedAction;
use crate::monitor_text::Part;
use crate::rows::{Row, Span};
use crate::summary::Summary;
use jiff::Timestamp;

/// Formats the current local time.
pub fn now() -> String {
    crate::clock::local_text(Timestamp::now().as_second())
}

/// The lines that follow the summary in maintenance mode.
pub(crate) const MAINTENANCE_BANNER: [&str; 3] = [
    "",
    "            *** Resource management is DISABLED ***",
    "The cluster will not attempt to start, stop or recover services",
];

/// Returns the lines of the whole cluster summary.
pub fn summary(summary: &Summary) -> Vec<String> {
    let lines = summary_rows(summary, false).into_iter().map(|(_, spans)| summary_line(&spans));
    let banner = MAINTENANCE_BANNER.into_iter().filter(|_| summary.maintenance);
    lines.chain(banner.map(str::to_owned)).collect()
}

pub(crate) fn summary_line(spans: &[Span]) -> String {
    ["* "].into_iter().chain(spans.iter().map(Span::text)).collect()
}

/// Returns the rows of the cluster summary. If `full` is `true`, includes the DC's node ID.
pub(crate) fn summary_rows(summary: &Summary, full: bool) -> [(Part, Vec<Span>); 6] {
    let labelled = |label, value| vec![Span::Bold(label), Span::Value(value)];
    let stack = summary.stack.as_deref().unwrap_or("unknown");
    let change = &summary.last_change;
    let mut last_change = format!(" {}", change.at.as_deref().unwrap_or_default());
    for (word, text) in [("by", &change.user), ("via", &change.client), ("on", &change.node)] {
        last_change.extend(text.as_ref().map(|text| format!(" {word} {text}")));
    }
    let nodes = configured(summary.nodes_configured, "node");
    [
        (Part::Stack, labelled("Stack: ", stack.to_owned())),
        (Part::Dc, dc_row(summary, full)),
        (Part::Times, labelled("Last updated: ", now())),
        (Part::Times, labelled("Last change: ", last_change)),
        (Part::Counts, vec![Span::Plain(nodes)]),
        (Part::Counts, instances_row(summary)),
    ]
}

fn configured(count: usize, noun: &str) -> String {
    format!("{count} {noun}{} configured", if count == 1 { "" } else { "s" })
}

fn dc_row(summary: &Summary, full: bool) -> Vec<Span> {
    let (label, plain) = (Span::Bold("Current DC: "), |text: &str| Span::Plain(text.to_owned()));
    let Some((name, id)) = &summary.dc else { return vec![label, Span::Warning("NONE")] };
    let id = if full && name != id { format!(" ({id})") } else { String::new() };
    let version = summary.dc_version.as_deref().unwrap_or("unknown");
    let dc = Span::Plain(format!("{name}{id} (version {version}) -"));
    let with = if summary.quorate { plain(" with") } else { Span::Warning(" WITHOUT") };
    vec![label, dc, plain(" partition"), with, plain(" quorum")]
}

fn instances_row(summary: &Summary) -> Vec<Span> {
    let (mut spans, mut text) = (Vec::new(), configured(summary.instances, "resource instance"));
    let counts = [
        (summary.disabled, "DISABLED", ""),
        (summary.blocked, "BLOCKED", " from further action due to failure"),
    ];
    for (count, word, rest) in counts.into_iter().filter(|(count, ..)| *count > 0) {
        let separator = if spans.is_empty() { " (" } else { ", " };
        spans.extend([Span::Plain(format!("{text}{separator}{count} ")), Span::Bold(word)]);
        text = rest.to_owned();
    }
    spans.push(Span::Plain(text + if spans.is_empty() { "" } else { ")" }));
    spans
}

/// Formats an interval, for example as `1m`, `30s` or `1m30s`.
pub fn interval(ms: u64) -> String {
    let seconds = ms / 1_000;
    if !ms.is_multiple_of(1_000) {
        return format!("{ms}ms");
    }
    let (days, rest) = (seconds / 86_400, seconds % 86_400);
    let (hours, rest) = (rest / 3_600, rest % 3_600);
    let (minutes, seconds) = (rest / 60, rest % 60);
    [(days, "d"), (hours, "h"), (minutes, "m"), (seconds, "s")]
        .into_iter()
        .filter(|(count, _)| *count > 0)
        .map(|(count, unit)| format!("{count}{unit}"))
        .collect()
}

fn result_text(action: &FailedAction) -> String {
    crate::exit_codes::exit_status(action.result).1.to_owned()
}

/// Returns the execution status of a failed action as text.
pub fn status_text(action: &FailedAction) -> &'static str {
    match action.status {
        0 => "Done",
        2 => "Timed Out",
        3 => "Not supported",
        5 => "Hard error",
        6 => "Fatal error",
        7 => "Not installed",
        _ => "Error",
    }
}

/// Returns one row per failed action. If `full` is `true`, uses the detailed format.
pub(crate) fn failures(actions: &[FailedAction], full: bool) -> Vec<Row> {
    actions.iter().map(if full { detailed_failure } else { failure }).map(Row::plain).collect()
}

fn detailed_failure(action: &FailedAction) -> String {
    let FailedAction { resource, operation, interval_ms, node, result, call, reason, .. } = action;
    let (outcome, status) = (result_text(action), status_text(action));
    let mut line = format!(
        "{resource}_{operation}_{interval_ms} on {node} '{outcome}' ({result}): call={call}, \
         status='{status}'"
    );
    line.extend((!reason.is_empty()).then(|| format!(", exitreason='{reason}'")));
    let (queued, took) = (action.queued_ms, action.took_ms);
    let change = |at| {
        format!(
            ", last-rc-change='{}', queued={queued}ms, exec={took}ms",
            crate::clock::local_text(at)
        )
    };
    line.extend(action.at.map(change));
    line
}

fn failure(action: &FailedAction) -> String {
    let FailedAction { resource, node, reason, .. } = action;
    let operation = match (action.interval_ms, action.operation.as_str()) {
        (0, "monitor") => "probe".to_owned(),
        (0, operation) => operation.to_owned(),
        (ms, operation) => format!("{}-interval {operation}", interval(ms)),
    };
    let outcome = match action.status > 1 {
        true => format!("could not be executed ({})", status_text(action)),
        false => format!("returned '{}'", result_text(action)),
    };
    let mut line = format!("{resource} {operation} on {node} {outcome}");
    line.extend((!reason.is_empty()).then(|| format!(" ({reason})")));
    line.extend(action.at.map(|at| format!(" at {}", crate::clock::local_text(at))));
    line.extend((action.took_ms > 0).then(|| format!(" after {}", duration(action.took_ms))));
    line
}

fn duration(ms: u64) -> String {
    if ms >= 1_000 { format!("{}.{:03}s", ms / 1_000, ms % 1_000) } else { format!("{ms}ms") }
}

#[cfg(test)]
mod tests {
    #[test]
    fn intervals_are_written_for_people() {
        for (ms, text) in [(60_000, "1m"), (90_000, "1m30s"), (10_000, "10s"), (1_500, "1500ms")] {
            assert_eq!(super::interval(ms), text);
        }
    }
}
