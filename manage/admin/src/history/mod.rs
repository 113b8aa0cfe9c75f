//! The history of a cluster, from the event files of this host.
//!
//! The files hold every plan, probe and operation. By default, only the events that matter to an
//! administrator are shown, each operation with its cause, and repeated events with a count.

mod causes;
mod departures;
mod details;
mod entry;
mod error;
mod repetitions;
mod scope;
mod sides;
#[cfg(test)]
mod tests;

use std::io;
use std::path::Path;

use cib::Element;
use model::journal::JournalEvent;
use serde_json::{Value, json};
use status::event_files;
use status::events::Event;
use status::time::Time;

pub use entry::{Cause, Entry, EventId, Repetition, Side};
pub use error::HistoryError;

use crate::{Result, Session};
use scope::Scope;

/// The number of recent events that are shown unless a beginning or the full history is requested.
pub const DEFAULT_EVENT_COUNT: usize = 50;

/// The number of most recent entries that [`Session::resource_history`] includes.
const RESOURCE_ENTRIES: usize = 6;

/// The maximum number of names to search the event files for. With more names, reading the files
/// completely is faster.
const SEARCHED_MAX: usize = 40;

/// The number of bytes that [`Session::recent_history`] first reads from the end of the event
/// files. It grows by `TAIL_GROWTH` until enough events are found.
const TAIL_BYTES: u64 = 64 << 10;
const TAIL_GROWTH: u64 = 4;

/// A request for events from the cluster's history.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HistoryRequest {
    /// Resources, nodes, constraints, alerts or addresses of real servers. Empty selects all events.
    pub names: Vec<String>,
    pub from: Option<Time>,
    pub to: Option<Time>,
    /// `true` to include plans, probes and every repetition.
    pub is_full: bool,
    /// The maximum number of entries. The newest ones are kept.
    pub limit: Option<usize>,
}

/// The selected events, oldest first.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct History {
    pub entries: Vec<Entry>,
    pub omitted: Omitted,
}

/// Counts of the events that match a request but were left out of the result.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Omitted {
    /// The number of routine events that are hidden by default: plans, probes, successful monitors
    /// and repetitions.
    pub details: usize,
    /// The number of older entries that were dropped because of the request's limit.
    pub older: usize,
}

impl History {
    /// Returns the full history of `events`, which must have no gaps.
    pub fn of(events: Vec<Event>) -> Self {
        Self { entries: analyze(events, true, None), omitted: Omitted::default() }
    }

    /// Returns the events as JSON. If some are left out, the first element has the kind `omitted`
    /// and counts them.
    pub fn to_json(&self) -> Vec<Value> {
        let Self { entries, omitted } = self;
        let time = entries.first().map_or(Time::from_unix_ms(0), |entry| entry.time);
        let note = omitted.describe("parameter 'from' or 'limit'", "parameter 'full'").map(|text| {
            json!({
                "kind": "omitted", "by": 0, "number": 0, "time": time.unix_ms(), "event_time": time,
                "text": text, "older": omitted.older, "details": omitted.details,
            })
        });
        note.into_iter().chain(entries.iter().map(|entry| json!(entry))).collect()
    }
}

impl Omitted {
    /// Describes the events that are left out, with the options of `pcs` that show them.
    pub fn text(self) -> Option<String> {
        self.describe("--from=TIME", "--full")
    }

    fn describe(self, for_older: &str, for_details: &str) -> Option<String> {
        let Self { details, older } = self;
        let older = match older {
            0 => None,
            1 => Some(format!("1 older entry ({for_older})")),
            count => Some(format!("{count} older entries ({for_older})")),
        };
        let details = (details > 0)
            .then(|| format!("{details} plans, probes and repetitions ({for_details})"));
        let parts: Vec<String> = older.into_iter().chain(details).collect();
        (!parts.is_empty()).then(|| format!("Not shown: {}", parts.join(", ")))
    }
}

impl Session {
    /// Returns the events that match a request. The cluster need not be running.
    ///
    /// The events of a resource include changes of its constraints, of its node and of the resources
    /// that it depends on.
    pub fn history(&mut self, request: &HistoryRequest) -> Result<History> {
        self.inspect_history(request, |_| ())
    }

    /// Like [`Self::history`], but passes all stored events to `inspect` before it selects from
    /// them.
    pub fn inspect_history(
        &mut self,
        request: &HistoryRequest,
        inspect: impl FnOnce(&[Entry]),
    ) -> Result<History> {
        self.host().refuse_remote_node()?;
        let events = self.read_events(|directory| event_files::read(directory, usize::MAX))?;
        if request.names.is_empty() {
            let entries = analyze(events, true, None);
            inspect(&entries);
            return Ok(account(entries, request));
        }
        let document = self.last_configuration();
        let scope = Scope::new(&document, &request.names);
        // Use resource dependencies to find causes only if a single name was requested. With
        // several names, `scope` does not record which of them depends on what.
        let entries = analyze(events, true, (request.names.len() == 1).then_some(&scope));
        for name in &request.names {
            scope::check_name(name, &document, &entries)?;
        }
        inspect(&entries);
        Ok(account(scope.select(entries, request.is_full), request))
    }

    /// Returns the few events that explain the present state of a resource, oldest first.
    ///
    /// These are its newest events, its last start, stop and failure, and their causes. `document`
    /// must contain the resource and its constraints. This method sends no request to the cluster.
    /// It passes all events of the resource to `inspect` before it selects from them.
    pub fn resource_history(
        &self,
        document: &Element,
        id: &str,
        inspect: impl FnOnce(&[Entry]),
    ) -> Result<Vec<Entry>> {
        let scope = Scope::new(document, &[id.to_owned()]);
        let words = scope.search_words();
        let is_complete = words.len() > SEARCHED_MAX;
        let events = self.read_events(|directory| match is_complete {
            true => event_files::read(directory, usize::MAX),
            false => event_files::read_with_triggers(directory, &words),
        })?;
        let entries = scope.select(analyze(events, is_complete, Some(&scope)), false);
        inspect(&entries);
        Ok(key_entries(account(entries, &HistoryRequest::default()).entries, &scope))
    }

    /// Returns the newest `count` history entries, excluding routine events. Only the end of the
    /// event files is read.
    pub fn recent_history(&self, count: usize) -> Result<Vec<Entry>> {
        let request = HistoryRequest { limit: Some(count), ..HistoryRequest::default() };
        let mut bytes = TAIL_BYTES;
        loop {
            let tail = self.read_events(|directory| event_files::tail(directory, bytes))?;
            let history = account(analyze(tail.events, true, None), &request);
            if tail.is_complete || history.omitted.older > 0 {
                return Ok(history.entries);
            }
            bytes *= TAIL_GROWTH;
        }
    }

    /// Like [`Self::recent_history`], but returns only entries that concern one of `names`.
    /// `document` must contain the resources among them, and their constraints.
    ///
    /// If the end of the event files has too few such entries, the files are searched for the names.
    pub fn recent_history_of(
        &self,
        document: &Element,
        names: &[String],
        count: usize,
    ) -> Result<Vec<Entry>> {
        let request = HistoryRequest { limit: Some(count), ..HistoryRequest::default() };
        let scope = Scope::new(document, names);
        let select = |events, is_contiguous| {
            let entries = analyze(events, is_contiguous, (names.len() == 1).then_some(&scope));
            account(scope.select(entries, false), &request)
        };
        let read_tail = |bytes| self.read_events(|directory| event_files::tail(directory, bytes));
        let (tail, words) = (read_tail(TAIL_BYTES * TAIL_GROWTH)?, scope.search_words());
        let history = select(tail.events, true);
        if tail.is_complete || history.omitted.older > 0 {
            return Ok(history.entries);
        }
        if words.len() > SEARCHED_MAX {
            return Ok(select(read_tail(u64::MAX)?.events, true).entries);
        }
        let found = self.read_events(|path| event_files::read_with_triggers(path, &words))?;
        Ok(select(found, false).entries)
    }

    fn read_events<T>(&self, read: impl FnOnce(&Path) -> io::Result<T>) -> Result<T, HistoryError> {
        let directory = self.host().paths.events_dir();
        if self.host().endpoint.user().is_some_and(|user| !cib::acl::is_exempt(user)) {
            return Err(HistoryError::Denied { directory });
        }
        read(&directory).map_err(|source| match source.kind() {
            io::ErrorKind::PermissionDenied => HistoryError::Denied { directory },
            _ => HistoryError::Read { directory, source },
        })
    }

    /// Returns the current configuration, or the saved one while the cluster is stopped.
    fn last_configuration(&mut self) -> Element {
        let saved = self.host().paths.cib_dir().join("cib.xml");
        let current = self.configuration().ok();
        current.or_else(|| client::cib_source::read(&saved).ok()).unwrap_or_else(cib::edit::empty)
    }
}

/// Sorts events by time, and determines for each its cause, whether it is routine, and which
/// partition saw it.
///
/// `is_contiguous` is `false` if the events are the result of a search, so that some are missing in
/// between.
fn analyze(events: Vec<Event>, is_contiguous: bool, scope: Option<&Scope>) -> Vec<Entry> {
    let mut entries: Vec<Entry> = events.into_iter().filter_map(|e| Entry::parse(e.line)).collect();
    // Sort by time. The files are not in time order, because a node that has missed events appends
    // them later.
    entries.sort_by_key(|entry| (entry.time, entry.id.number));
    departures::correct(&mut entries);
    sides::assign(&mut entries);
    details::mark(&mut entries);
    details::name_failures(&mut entries);
    causes::assign(&mut entries, is_contiguous, scope);
    entries
}

/// Applies the time range, the level of detail and the limit of a request.
fn account(mut entries: Vec<Entry>, request: &HistoryRequest) -> History {
    entries.retain(|entry| {
        request.from.is_none_or(|from| entry.time >= from)
            && request.to.is_none_or(|to| entry.time <= to)
    });
    let matching = entries.len();
    if !request.is_full {
        entries.retain(|entry| !entry.is_detail);
        repetitions::fold(&mut entries);
        entries.iter_mut().for_each(Entry::shorten);
    }
    let details = matching - entries.len();
    let older = request.limit.map_or(0, |limit| entries.len().saturating_sub(limit));
    entries.drain(..older);
    History { entries, omitted: Omitted { details, older } }
}

/// Keeps the newest entries, the resource's last start, stop and failure, and their causes.
fn key_entries(entries: Vec<Entry>, scope: &Scope) -> Vec<Entry> {
    let last = |is_wanted: &dyn Fn(&str, bool) -> bool| {
        entries.iter().rposition(|entry| {
            matches!(&entry.event, Some(JournalEvent::Operation { resource, action, expected, .. })
                if scope.is_own(resource.as_str()) && is_wanted(action, *expected))
        })
    };
    let operations = [
        last(&|action, _| matches!(action, "start" | "migrate_from")),
        last(&|action, _| action == "promote"),
        last(&|action, _| action == "stop"),
        last(&|_, expected| !expected),
    ];
    let newest = entries.len().saturating_sub(RESOURCE_ENTRIES)..entries.len();
    let kept: Vec<usize> = operations.into_iter().flatten().chain(newest).collect();
    let causes: Vec<_> = kept.iter().filter_map(|at| entries[*at].cause.as_ref()?.id).collect();
    let entries = entries.into_iter().enumerate();
    let is_kept = |(at, entry): &(usize, Entry)| kept.contains(at) || causes.contains(&entry.id);
    entries.filter(is_kept).map(|(_, entry)| entry).collect()
}
