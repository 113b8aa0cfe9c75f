//! Statistics on operation durations. The executor reports the durations of monitors. The durations
//! of other operations come from recorded events.

use std::collections::BTreeMap;

use model::{Interval, base_id};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::clock;
use crate::events::Event;

/// The percentage of its timeout above which an operation is reported as close to timing out.
const CLOSE_PERCENT: u64 = 70;

/// Returns `true` if an operation took so long that it should get a longer timeout.
pub fn is_close_to_timeout(duration_ms: u64, timeout_ms: u64) -> bool {
    duration_ms.saturating_mul(100) > timeout_ms.saturating_mul(CLOSE_PERCENT)
}

/// A recurring operation of a resource on a node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RecurringOperation {
    /// The resource ID, possibly with an instance number.
    pub resource: String,
    /// The node on which the operation runs.
    ///
    /// The executor may leave it empty.
    #[serde(default)]
    pub node: String,
    /// The action, usually `monitor`.
    pub action: String,
    /// Milliseconds between two runs.
    pub interval_ms: u64,
    /// The timeout of one run.
    pub timeout_ms: u64,
    /// The end of the last run in milliseconds since the epoch, or `None` if no run has finished.
    pub last_ms: Option<i64>,
    /// The start of the next run in milliseconds since the epoch, or `None` while a run is in
    /// progress.
    pub next_ms: Option<i64>,
    /// The typical duration of a run.
    pub usual_ms: u64,
    /// The duration of the longest run.
    pub longest_ms: u64,
}

impl RecurringOperation {
    /// Describes the last run with its `result`, the next run and the durations.
    pub fn lines(&self, result: Option<&str>) -> Vec<String> {
        let name = format!("{} every {}", self.action, Interval(self.interval_ms));
        let last = match self.last_ms {
            Some(at) => format!("last at {}", clock::time_of_day(at)),
            None => "not done yet".to_owned(),
        };
        let next = match self.next_ms {
            Some(at) => format!("next at {}", clock::time_of_day(at)),
            None => "under way".to_owned(),
        };
        let mut lines = vec![format!("On {}, {name}: {last}, {next}", self.node)];
        if self.last_ms.is_some() {
            let text = |ms| if ms == 0 { "under 1ms".to_owned() } else { Interval(ms).to_string() };
            let result =
                result.map(|result| format!("Last result: {result}. ")).unwrap_or_default();
            let (usual, longest) = (text(self.usual_ms), text(self.longest_ms));
            let limit = Interval(self.timeout_ms);
            lines.push(format!("  {result}Usually {usual}, longest {longest}; time limit {limit}"));
        }
        if is_close_to_timeout(self.longest_ms, self.timeout_ms) {
            lines.push("  That is close to its limit: give it a longer timeout".to_owned());
        }
        lines
    }
}

/// Duration statistics for the successful runs of an operation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Durations {
    /// The action, such as `start` or `stop`.
    pub action: String,
    /// The number of recorded runs.
    pub runs: usize,
    /// The median duration.
    pub usual_ms: u64,
    /// The longest duration.
    pub longest_ms: u64,
}

impl Durations {
    /// Computes the statistics of each action from its name and the duration of each run.
    pub fn of(runs: impl IntoIterator<Item = (String, u64)>) -> Vec<Self> {
        let mut known: BTreeMap<String, Vec<u64>> = BTreeMap::new();
        runs.into_iter().for_each(|(action, ms)| known.entry(action).or_default().push(ms));
        let all = known.into_iter().filter_map(|(action, mut took)| {
            took.sort_unstable();
            let (usual_ms, longest_ms) = (*took.get((took.len() - 1) / 2)?, *took.last()?);
            Some(Self { action, runs: took.len(), usual_ms, longest_ms })
        });
        all.collect()
    }
}

/// Computes duration statistics for a resource's non-recurring operations from `events`.
pub fn durations(id: &str, events: &[Event]) -> Vec<Durations> {
    let own = events.iter().filter_map(Event::operation).filter(|operation| {
        let base = base_id(&operation.resource);
        (operation.resource == id || base == id)
            && operation.expected
            && operation.interval_ms == 0
            && operation.action != "monitor"
    });
    Durations::of(own.map(|operation| (operation.action, operation.exec_time_ms)))
}

/// Formats the typical duration of each operation that ran more than once. Returns `None` if there
/// is no such operation.
pub fn typical_durations_line(durations: &[Durations]) -> Option<String> {
    let parts: Vec<String> = durations
        .iter()
        .filter(|one| one.runs > 1)
        .map(|one| {
            let (usual, longest) = (Interval(one.usual_ms), Interval(one.longest_ms));
            format!("{} {usual} (at most {longest})", one.action)
        })
        .collect();
    (!parts.is_empty()).then(|| format!("Usually: {}", parts.join(", ")))
}

#[cfg(test)]
mod tests {
    use model::{NodeId, WallTime};

    use super::*;

    fn monitor() -> RecurringOperation {
        RecurringOperation {
            resource: "web".to_owned(),
            node: "n1".to_owned(),
            action: "monitor".to_owned(),
            interval_ms: 10_000,
            timeout_ms: 20_000,
            last_ms: Some(5_000),
            next_ms: Some(15_000),
            usual_ms: 12,
            longest_ms: 40,
        }
    }

    #[test]
    fn a_monitor_has_its_last_run_its_next_one_and_its_durations() {
        let (last, next) = (clock::time_of_day(5_000), clock::time_of_day(15_000));
        let takes = "  Last result: ok. Usually 12ms, longest 40ms; time limit 20s".to_owned();
        let actual = monitor().lines(Some("ok"));
        let first = format!("On n1, monitor every 10s: last at {last}, next at {next}");
        assert_eq!(actual, [first, takes.clone()]);
        assert!(actual.iter().all(|line| line.len() < 78), "{actual:?}");
        let runs = RecurringOperation { next_ms: None, ..monitor() }.lines(Some("ok"));
        assert_eq!(runs, [format!("On n1, monitor every 10s: last at {last}, under way"), takes]);
        let fresh =
            RecurringOperation { last_ms: None, longest_ms: 0, ..monitor() }.lines(Some("ok"));
        assert_eq!(fresh, [format!("On n1, monitor every 10s: not done yet, next at {next}")]);
        let slow = RecurringOperation { longest_ms: 15_000, ..monitor() }.lines(Some("ok"));
        assert_eq!(slow[2], "  That is close to its limit: give it a longer timeout");
    }

    #[test]
    fn the_typical_duration_counts_only_successful_runs() {
        #[derive(Serialize, JsonSchema)]
        #[schemars(rename = "TimedOperation")]
        struct Operation {
            kind: &'static str,
            resource: &'static str,
            action: &'static str,
            interval_ms: u64,
            expected: bool,
            exec_time_ms: u64,
        }
        let event = |resource, action, interval_ms, expected, exec_time_ms| {
            let kind = "operation";
            let what = Operation { kind, resource, action, interval_ms, expected, exec_time_ms };
            Event::new(NodeId(1), exec_time_ms, WallTime(0), &what, String::new())
        };
        let events = [
            event("web", "start", 0, true, 300),
            event("web:1", "start", 0, true, 100),
            event("web", "start", 0, true, 5_000),
            event("web", "start", 0, false, 20_000),
            event("web", "stop", 0, true, 9),
            event("web", "monitor", 0, true, 7),
            event("db", "start", 0, true, 1),
        ];
        let actual = durations("web", &events);
        let of = |action: &str, runs, usual_ms, longest_ms| Durations {
            action: action.to_owned(),
            runs,
            usual_ms,
            longest_ms,
        };
        assert_eq!(actual, [of("start", 3, 300, 5_000), of("stop", 1, 9, 9)]);
        assert_eq!(
            typical_durations_line(&actual).as_deref(),
            Some("Usually: start 300ms (at most 5s)")
        );
        assert_eq!(typical_durations_line(&actual[1..]), None);
    }
}
