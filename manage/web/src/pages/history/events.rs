//! Tables of events.

use admin::history::{Entry, HistoryError};
use maud::{Html, html};
use model::journal::JournalEvent;
use model::journal::TicketEvent;
use status::time::Time;

use crate::context::Context;
use crate::ui::{self, State};
use crate::url;

pub(super) const DENIED: &str =
    "Only hacluster may read the history, because access lists cannot filter it.";

/// Renders the newest events that concern the given names, or all if `names` is empty.
pub(crate) fn recent(context: &mut Context, names: &[&str], count: usize) -> Html {
    let session = &mut context.session;
    let entries = if names.is_empty() {
        session.recent_history(count)
    } else {
        let names: Vec<String> = names.iter().map(|name| (*name).to_owned()).collect();
        session.configuration().and_then(|cib| session.recent_history_of(&cib, &names, count))
    };
    match entries {
        Ok(entries) if entries.is_empty() => html! { p.secondary { "Nothing has happened yet." } },
        Ok(entries) => table(&entries, None),
        Err(error) => html! { p.secondary { (error_text(&error)) } },
    }
}

/// Returns the sentence that tells why the history cannot be shown.
pub(super) fn error_text(error: &admin::Error) -> String {
    match error {
        admin::Error::History(HistoryError::Denied { .. }) => DENIED.to_owned(),
        error => format!("The history cannot be shown: {}", error.plain_text()),
    }
}

/// Formats a time for the query of an address.
pub(super) fn query_time(time: Time) -> String {
    jiff::Timestamp::from_millisecond(time.unix_ms()).unwrap_or_default().to_string()
}

pub(super) fn moment_url(time: Time) -> String {
    url::with_query("/history/moment", &[("at", &query_time(time))])
}

/// Returns the address of a moment as the side of `node` saw it, or else the side with quorum.
pub(super) fn side_url(time: Time, node: Option<&str>) -> String {
    let Some(node) = node else { return moment_url(time) };
    url::with_query("/history/moment", &[("at", &query_time(time)), ("side", node)])
}

/// Renders entries, newest first. `entries` must be sorted oldest first. The entries at the time
/// `marked` are emphasized.
pub(super) fn table(entries: &[Entry], marked: Option<Time>) -> Html {
    let rows = html! {
        @for entry in entries.iter().rev() {
            tr aria-current=[(marked == Some(entry.time)).then_some("time")] {
                @let side = entry.side.as_ref().and(entry.recorder());
                th.nowrap scope="row" { a href=(side_url(entry.time, side)) { (ui::time(entry.time)) } }
                td.grow.secondary[entry.is_detail] {
                    @if let Some((state, word)) = entry.event.as_ref().and_then(alarm) {
                        (state.label(word)) " "
                    }
                    (entry.sentence())
                    (omitted_changes(entry))
                    @if let Some(JournalEvent::Operation { output, .. }) = &entry.event {
                        @if !output.is_empty() { (ui::agent_output("Output of the agent", output)) }
                    }
                }
            }
        }
    };
    html! { div.events { (ui::table(&["Time", "Event"], &rows)) } }
}

/// Returns the label of an event that reports a failure or a fencing.
fn alarm(event: &JournalEvent) -> Option<(State, &'static str)> {
    match event {
        // A probe that finds a resource running is unexpected, but is not a failure.
        JournalEvent::Operation { action, interval_ms: 0, .. } if action == "monitor" => None,
        JournalEvent::Operation { expected: false, .. }
        | JournalEvent::Lost { orderly: false, .. }
        | JournalEvent::FencingFailed { .. }
        | JournalEvent::PlanFailed { .. }
        | JournalEvent::Server { up: false, .. } => Some((State::Failed, "Failure")),
        JournalEvent::Fenced { .. } => Some((State::Warning, "Fencing")),
        JournalEvent::Warned { .. }
        | JournalEvent::Silent { .. }
        | JournalEvent::AlertFailed { .. }
        | JournalEvent::Ticket { change: TicketEvent::Expired, .. }
        | JournalEvent::SplitHealed { .. }
        | JournalEvent::Link { up: false, .. } => Some((State::Warning, "Warning")),
        JournalEvent::QuorumDevice { change, .. } if change.is_warning() => {
            Some((State::Warning, "Warning"))
        }
        JournalEvent::Lockspace(one) if one.change.is_warning() => {
            Some((State::Warning, "Warning"))
        }
        _ => None,
    }
}

/// Renders all parts of a configuration change, if its description does not list them.
fn omitted_changes(entry: &Entry) -> Html {
    let Some(JournalEvent::Changed { changes, more, .. }) = &entry.event else { return html! {} };
    html! {
        @if *more > 0 || changes.iter().any(|change| !entry.text.contains(change)) {
            details.more {
                summary { "All changes" }
                ul.effects {
                    @for change in changes { li { (change) } }
                    @if *more > 0 { li { a href="/history/changes" { (more) " more" } } }
                }
            }
        }
    }
}
