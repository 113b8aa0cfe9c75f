//! The report of a director on its servers, with the past that only the director knows.

use std::collections::{BTreeMap, VecDeque};

use model::Monotonic;
use serde::{Deserialize, Serialize};

use super::Server;

/// The period in which a director counts the changes of a server between up and down.
pub const RECENT_MINUTES: u64 = 15;

/// A server as its director reports it. An earlier version sends only `server`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ServerReport {
    #[serde(flatten)]
    pub server: Server,
    /// The start of the director in milliseconds since the epoch. The CIB does not have it, because
    /// it records a reload as a start.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub director_start_ms: Option<i64>,
    /// The time at which the server was last drained or enabled, in the format of `server.since`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub drain_time: Option<String>,
    /// The number of changes between up and down in the last [`RECENT_MINUTES`].
    #[serde(default)]
    pub recent_changes: usize,
}

/// The past of a director's servers, by their names.
#[derive(Debug, Default)]
pub(super) struct ServerHistory {
    start_ms: i64,
    drain_times: BTreeMap<String, String>,
    changes: BTreeMap<String, VecDeque<Monotonic>>,
}

fn is_recent(time: Monotonic, now: Monotonic) -> bool {
    now.since(time) <= RECENT_MINUTES * 60_000
}

impl ServerHistory {
    pub(super) fn new(start_ms: i64) -> Self {
        Self { start_ms, ..Self::default() }
    }

    /// Records that a server has changed between up and down.
    pub(super) fn note_change(&mut self, name: &str, now: Monotonic) {
        let times = self.changes.entry(name.to_owned()).or_default();
        times.retain(|time| is_recent(*time, now));
        times.push_back(now);
    }

    /// Records that a server was drained or enabled.
    pub(super) fn note_drain(&mut self, name: String, time: String) {
        self.drain_times.insert(name, time);
    }

    /// Forgets the servers that were removed.
    pub(super) fn retain(&mut self, stays: impl Fn(&String) -> bool) {
        self.drain_times.retain(|name, _| stays(name));
        self.changes.retain(|name, _| stays(name));
    }

    pub(super) fn report(&self, server: Server, now: Monotonic) -> ServerReport {
        let changes = self.changes.get(&server.name).into_iter().flatten();
        ServerReport {
            director_start_ms: Some(self.start_ms),
            drain_time: self.drain_times.get(&server.name).cloned(),
            recent_changes: changes.filter(|time| is_recent(**time, now)).count(),
            server,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const OLD: &str = r#"{"name":"a","state":"up","since":"then","why":"","connections":3}"#;

    #[test]
    fn reports_travel_between_versions_and_count_only_recent_changes() {
        let old: ServerReport = serde_json::from_str(OLD).unwrap();
        assert_eq!((old.director_start_ms, old.server.connections), (None, Some(3)));
        let mut history = ServerHistory::new(7);
        for minute in [0, 10, 11] {
            history.note_change("a", Monotonic(minute * 60_000));
        }
        let report = history.report(old.server.clone(), Monotonic(20 * 60_000));
        assert_eq!((report.director_start_ms, report.recent_changes), (Some(7), 2));
        let text = serde_json::to_string(&report).unwrap();
        assert_eq!(serde_json::from_str::<Server>(&text).unwrap(), old.server);
    }
}
