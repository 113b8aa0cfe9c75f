//! Replaces a series of equal events with its last event and a count.

use std::collections::{BTreeMap, BTreeSet};

use model::journal::JournalEvent;

use super::entry::{Entry, Repetition};

/// The minimum number of events in a series.
const SERIES_MIN: usize = 3;

/// The maximum time between two equal events for them to belong to the same series.
const PAUSE_MAX_MS: i64 = 15 * 60 * 1_000;

/// Replaces each series of equal events with its last entry and a count. The last entry is kept so
/// that the history still ends with the present state.
pub(super) fn fold(entries: &mut Vec<Entry>) {
    let mut equal: BTreeMap<String, Vec<usize>> = BTreeMap::new();
    for (at, entry) in entries.iter().enumerate() {
        if let Some(key) = key(entry) {
            equal.entry(key).or_default().push(at);
        }
    }
    let times: Vec<_> = entries.iter().map(|entry| entry.time).collect();
    let is_close = |a: &usize, b: &usize| times[*b].unix_ms() - times[*a].unix_ms() <= PAUSE_MAX_MS;
    let mut folded = BTreeSet::new();
    for series in equal.values().flat_map(|indexes| indexes.chunk_by(is_close)) {
        if let Some((last, earlier)) = series.split_last().filter(|_| series.len() >= SERIES_MIN) {
            let first_time = times[series[0]];
            entries[*last].repetition = Some(Repetition { count: series.len(), first_time });
            folded.extend(earlier.iter().map(|at| entries[*at].id));
        }
    }
    entries.retain(|entry| !folded.contains(&entry.id));
}

/// Returns a key that is the same for all repetitions of an event. Returns `None` if the event is a
/// user's action or was caused by one.
fn key(entry: &Entry) -> Option<String> {
    if entry.user().is_some() || entry.cause.as_ref().is_some_and(|cause| cause.user.is_some()) {
        return None;
    }
    let event = match &entry.event {
        // Leave durations and error texts out of the key, because they differ between repetitions
        // of the same operation.
        Some(JournalEvent::Operation { resource, node, action, rc, status, .. }) => {
            let cause = entry.cause.as_ref().map_or("", |cause| &cause.text);
            format!("{action} {resource} {node} {rc} {} {cause}", status.code())
        }
        Some(JournalEvent::Server { resource, node, server, up, .. }) => {
            format!("{resource} {node} {server} {up}")
        }
        Some(JournalEvent::Fenced { node, .. }) => format!("fenced {node}"),
        _ => entry.text.clone(),
    };
    let side = entry.side.as_ref().map(|side| side.nodes.join(" ")).unwrap_or_default();
    Some(format!("{event} {side}"))
}
