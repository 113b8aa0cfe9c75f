//! Replaces a series of equal events with its last event and a count.

use std::collections::{BTreeMap, BTreeSet};

use crmd::core::journal::JournalEvent;

use super::entry::{Entry, Repetition};

/// The minimum number of events in a series.
const SERIES_MIN: usize = 3;

/// The longest pause within a series.
const PAUSE_MAX_MS: i64 = 15 * 60 * 1_000;

/// Folds each series into its last entry, so that the entries still end with the present state.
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

/// Returns a key that equal events share, or `None` for a user's action and its effects.
fn key(entry: &Entry) -> Option<String> {
    if entry.user().is_some() || entry.cause.as_ref().is_some_and(|cause| cause.user.is_some()) {
        return None;
    }
    let event = match &entry.event {
        // Durations and error texts differ between the repetitions.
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
