//! Tracks when each ongoing problem began, and keeps one-off problems (events) visible for a while.

use std::collections::{BTreeMap, VecDeque};

use crmd::core::Now;
use model::Monotonic;
use status::problem::{Problem, ProblemKind, Subject, Text};
use status::time::Time;

/// The time for which `pcs status` shows a one-off problem, in milliseconds. The journal keeps it
/// longer.
pub(in crate::core) const EVENT_SHOWN_MS: u64 = 600_000;

/// The maximum number of one-off problems that `pcs status` shows.
const EVENTS_MAX: usize = 32;

/// An ongoing problem that ends and recurs within this many milliseconds keeps its original start
/// time.
const GAP_MAX_MS: u64 = 5_000;

/// An ongoing problem, which is shown for as long as its cause persists.
#[derive(Clone, Debug)]
pub(in crate::core) struct Condition {
    pub(in crate::core) problem: Problem,
    /// The time for which the condition must hold without a gap before it is shown.
    pub(in crate::core) delay_ms: u64,
}

impl From<Problem> for Condition {
    fn from(problem: Problem) -> Self {
        Self { problem, delay_ms: 0 }
    }
}

/// The times at which an ongoing problem was first and last observed.
#[derive(Clone, Copy, Debug)]
struct Observed {
    first: Now,
    last: Monotonic,
    is_shown: bool,
}

/// A set of current problems: ongoing conditions, and one-off events that expire.
#[derive(Debug, Default)]
pub(in crate::core) struct ProblemTracker {
    events: VecDeque<(Problem, Monotonic)>,
    observed: BTreeMap<(ProblemKind, Text), Observed>,
    conditions: Vec<Problem>,
}

impl ProblemTracker {
    /// Records a one-off problem, replacing an earlier one of the same kind with the same message.
    pub(in crate::core) fn record_event(&mut self, now: Now, problem: Problem) {
        self.events.retain(|(old, _)| !old.is_same(&problem));
        let event = Problem { is_event: true, ..problem.with_time(Time::from_unix_ms(now.wall.0)) };
        self.events.push_back((event, now.monotonic));
        if self.events.len() > EVENTS_MAX {
            self.events.pop_front();
        }
    }

    /// Replaces the ongoing problems with `conditions`, and drops the one-off events that have
    /// expired.
    pub(in crate::core) fn update(&mut self, now: Now, conditions: Vec<Condition>) {
        let mut before = std::mem::take(&mut self.observed);
        self.conditions.clear();
        for Condition { problem, delay_ms } in conditions {
            let key = (problem.kind, problem.message.clone());
            if self.observed.contains_key(&key) {
                continue;
            }
            let first = before.remove(&key).map_or(now, |seen| seen.first);
            let is_shown = now.monotonic.since(first.monotonic) >= delay_ms;
            self.observed.insert(key, Observed { first, last: now.monotonic, is_shown });
            if is_shown {
                self.conditions.push(problem.with_time(Time::from_unix_ms(first.wall.0)));
            }
        }
        before.retain(|_, seen| seen.is_shown && now.monotonic.since(seen.last) <= GAP_MAX_MS);
        self.observed.extend(before);
        // Drop expired events, and events that duplicate an ongoing condition. A duplicate would
        // still be shown after the condition has ended.
        self.events.retain(|(event, recorded)| {
            now.monotonic.since(*recorded) < EVENT_SHOWN_MS
                && !self.conditions.iter().any(|condition| condition.is_same(event))
        });
    }

    /// Returns the ongoing problems, followed by the one-off events.
    pub(in crate::core) fn current(&self) -> impl Iterator<Item = &Problem> {
        self.conditions.iter().chain(self.events.iter().map(|(event, _)| event))
    }
}

/// The time at which the controller was first seen waiting for each thing that it still waits for.
#[derive(Debug, Default)]
pub(in crate::core) struct WaitStarts(BTreeMap<(ProblemKind, Subject), Time>);

impl WaitStarts {
    /// Records a start time for each new entry of `current`, keeps the known start times, and
    /// forgets those of entries that are gone.
    pub(in crate::core) fn update(&mut self, now: Now, current: impl Iterator<Item = Problem>) {
        let time = Time::from_unix_ms(now.wall.0);
        let with_time = |wait: Problem| {
            let start = self.get(&wait).unwrap_or(time);
            ((wait.kind, wait.subject), start)
        };
        self.0 = current.map(with_time).collect();
    }

    pub(in crate::core) fn get(&self, wait: &Problem) -> Option<Time> {
        self.0.get(&(wait.kind, wait.subject.clone())).copied()
    }
}

#[cfg(test)]
mod tests {
    use model::WallTime;
    use status::problem::Severity;

    use super::*;

    fn at(seconds: u32) -> Now {
        let ms = seconds * 1_000;
        Now { monotonic: Monotonic(ms.into()), wall: WallTime(ms.into()) }
    }

    fn full_disk() -> Problem {
        Problem::new(ProblemKind::WriteFailed, Severity::Warning, Subject::Cluster, "disk full")
    }

    /// Updates the tracker, and returns the start time of each current problem in seconds.
    fn times(tracker: &mut ProblemTracker, seconds: u32, delay_ms: Option<u64>) -> Vec<i64> {
        let condition = delay_ms.map(|delay_ms| Condition { problem: full_disk(), delay_ms });
        tracker.update(at(seconds), Vec::from_iter(condition));
        tracker.current().map(|problem| problem.time.unwrap().unix_secs()).collect()
    }

    #[test]
    fn a_condition_keeps_its_start_across_a_short_gap() {
        let tracker = &mut ProblemTracker::default();
        assert_eq!(times(tracker, 1, Some(0)), [1]);
        assert!(times(tracker, 2, None).is_empty());
        assert_eq!(times(tracker, 3, Some(0)), [1]);
        assert!(times(tracker, 10, None).is_empty());
        assert_eq!(times(tracker, 11, Some(0)), [11]);
    }

    #[test]
    fn a_delayed_condition_must_hold_without_a_gap() {
        let tracker = &mut ProblemTracker::default();
        assert!(times(tracker, 1, Some(2_000)).is_empty());
        assert!(times(tracker, 2, None).is_empty());
        assert!(times(tracker, 3, Some(2_000)).is_empty());
        assert_eq!(times(tracker, 5, Some(2_000)), [3]);
    }

    #[test]
    fn an_event_expires_or_ends_with_its_condition() {
        let tracker = &mut ProblemTracker::default();
        tracker.record_event(at(1), full_disk());
        assert_eq!(times(tracker, 600, None), [1]);
        assert!(times(tracker, 601, None).is_empty());
        tracker.record_event(at(602), full_disk());
        assert_eq!(times(tracker, 603, Some(0)), [603]);
        assert!(times(tracker, 604, None).is_empty());
    }
}
