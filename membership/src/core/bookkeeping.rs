//! Bookkeeping for the membership state machine: local pauses, the rate limit for extra heartbeats,
//! and recent warnings.

use std::collections::VecDeque;

use model::Monotonic;

use super::event::Warning;

const HOUR_MS: u64 = 3_600_000;

/// The longest pause of the heartbeat thread in each hour of the last day.
#[derive(Clone, Debug, Default)]
pub(super) struct Pauses(VecDeque<(u64, u64)>);

impl Pauses {
    pub(super) fn note(&mut self, now: Monotonic, late_ms: u64) {
        let hour = now.0 / HOUR_MS;
        match self.0.back_mut() {
            Some((last, longest)) if *last == hour => *longest = late_ms.max(*longest),
            _ => self.0.push_back((hour, late_ms)),
        }
        while self.0.front().is_some_and(|(first, _)| *first + 24 < hour) {
            self.0.pop_front();
        }
    }

    pub(super) fn longest_ms(&self) -> u64 {
        self.0.iter().map(|(_, longest)| *longest).max().unwrap_or(0)
    }
}

/// A token bucket that limits the heartbeats sent in addition to the periodic ones.
///
/// Agreeing on a new membership takes about four extra heartbeats. The limit keeps an unstable
/// network from causing a packet storm.
#[derive(Clone, Debug)]
pub(super) struct SendBudget {
    left: u64,
    filled_at: Monotonic,
}

const BUDGET_MAX: u64 = 20;
const BUDGET_REFILL_MS: u64 = 5;

impl SendBudget {
    pub(super) fn new(now: Monotonic) -> Self {
        Self { left: BUDGET_MAX, filled_at: now }
    }

    /// Returns the number of heartbeats that may be sent now.
    pub(super) fn available(&self, now: Monotonic) -> u64 {
        (self.left + now.since(self.filled_at) / BUDGET_REFILL_MS).min(BUDGET_MAX)
    }

    /// Consumes one unit of the budget. Returns `false` if the budget is exhausted.
    pub(super) fn take(&mut self, now: Monotonic) -> bool {
        let refills = now.since(self.filled_at) / BUDGET_REFILL_MS;
        self.left = self.available(now);
        self.filled_at = self.filled_at + refills * BUDGET_REFILL_MS;
        let some = self.left > 0;
        self.left = self.left.saturating_sub(1);
        some
    }

    /// Returns the time of the next refill.
    pub(super) fn next_at(&self, now: Monotonic) -> Monotonic {
        (self.filled_at + BUDGET_REFILL_MS).max(now + 1)
    }
}

/// The recently raised warnings. Each is logged at most once a minute.
#[derive(Clone, Debug, Default)]
pub(super) struct RecentWarnings(Vec<RecentWarning>);

#[derive(Clone, Debug)]
struct RecentWarning {
    warning: Warning,
    logged_at: Monotonic,
    raised_at: Monotonic,
}

impl RecentWarning {
    fn applies(&self, now: Monotonic) -> bool {
        let lifetime_ms = match self.warning {
            Warning::SelfNotInNodelist => return true,
            Warning::Unreadable { .. }
            | Warning::ConfDiffers { .. }
            | Warning::QuorumOutdated { .. }
            | Warning::NotInNodelist { .. }
            | Warning::SameNodeId { .. } => PACKET_WARNING_MS,
            Warning::OwnPause { .. }
            | Warning::ControllerHung { .. }
            | Warning::LinkUnusable { .. }
            | Warning::Removed { .. }
            | Warning::Unheard { .. }
            | Warning::LockedOut { .. }
            | Warning::NotAllConnected { .. } => WARN_AGAIN_MS,
        };
        now.since(self.raised_at) < lifetime_ms
    }
}

const WARN_AGAIN_MS: u64 = 60_000;

/// The time for which a warning about a peer's packets stays active after the last packet that
/// triggered it. Peers send at least ten packets a second.
const PACKET_WARNING_MS: u64 = 3_000;

/// The maximum number of remembered warnings. The limit is needed because incoming packets can
/// claim many node IDs.
const WARNINGS_MAX: usize = 100;

impl RecentWarnings {
    /// Records that a warning applies now. Returns `true` if it should be logged.
    pub(super) fn raise(&mut self, now: Monotonic, warning: &Warning) -> bool {
        self.0.retain(|known| known.applies(now) || now.since(known.logged_at) < WARN_AGAIN_MS);
        if let Some(known) = self.0.iter_mut().find(|known| known.warning.is_same_problem(warning))
        {
            // Update the stored warning, unless it reports this node's removal from corosync.conf.
            // That warning keeps naming the first peer that reported it, so that its text is
            // stable.
            if !matches!(warning, Warning::Removed { .. }) {
                known.warning.clone_from(warning);
            }
            known.raised_at = now;
            let is_due = now.since(known.logged_at) >= WARN_AGAIN_MS;
            if is_due {
                known.logged_at = now;
            }
            return is_due;
        }
        let has_room = self.0.len() < WARNINGS_MAX;
        if has_room {
            self.0.push(RecentWarning { warning: warning.clone(), logged_at: now, raised_at: now });
        }
        has_room
    }

    pub(super) fn forget(&mut self) {
        self.0.clear();
    }

    /// Removes resolved warnings, so that the status no longer shows them and a recurrence is
    /// logged.
    pub(super) fn remove_resolved(&mut self, is_over: impl Fn(&Warning) -> bool) {
        self.0.retain(|known| !is_over(&known.warning));
    }

    /// Returns the warnings that still apply.
    pub(super) fn current(&self, now: Monotonic) -> impl Iterator<Item = &Warning> {
        self.0.iter().filter(move |known| known.applies(now)).map(|known| &known.warning)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_longest_pause_is_that_of_the_last_day() {
        let mut pauses = Pauses::default();
        pauses.note(Monotonic(0), 700);
        pauses.note(Monotonic(HOUR_MS), 50);
        assert_eq!(pauses.longest_ms(), 700);
        pauses.note(Monotonic(25 * HOUR_MS), 1);
        assert_eq!(pauses.longest_ms(), 50);
    }

    #[test]
    fn the_budget_runs_out_and_fills_again() {
        let mut budget = SendBudget::new(Monotonic(0));
        assert_eq!((0..100).filter(|_| budget.take(Monotonic(0))).count(), 20);
        assert_eq!(budget.next_at(Monotonic(0)), Monotonic(5));
        assert!(budget.take(Monotonic(5)));
        assert!(!budget.take(Monotonic(5)));
    }

    #[test]
    fn the_same_warning_comes_once_a_minute() {
        let mut warned = RecentWarnings::default();
        let warning = Warning::SelfNotInNodelist;
        assert!(warned.raise(Monotonic(0), &warning));
        assert!(!warned.raise(Monotonic(59_999), &warning));
        assert!(warned.raise(Monotonic(60_000), &warning));
        assert_eq!(warned.current(Monotonic(60_001)).count(), 1);
    }

    #[test]
    fn a_warning_about_packets_ends_soon_after_the_last_packet() {
        let mut warned = RecentWarnings::default();
        let warning = Warning::NotInNodelist { node: model::NodeId(7) };
        assert!(warned.raise(Monotonic(0), &warning));
        assert!(!warned.raise(Monotonic(10_000), &warning));
        assert_eq!(warned.current(Monotonic(12_999)).count(), 1);
        assert_eq!(warned.current(Monotonic(13_000)).count(), 0);
    }
}
