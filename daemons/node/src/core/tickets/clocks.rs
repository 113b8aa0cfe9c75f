//! Estimates the clocks of other processes from the times that they report.
//!
//! A report is only ever delayed, so an estimate is never ahead of the real clock. A deadline that
//! is converted with it is therefore never late.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use model::{Incarnation, Monotonic, NodeId};

/// The length of a period. The least delayed report of the last two periods counts, so that old
/// reports do not hide a drift, and a burst of delayed ones does not replace a good one.
const PERIOD_MS: u64 = 5_000;

/// The amount by which another clock is at least ahead of this daemon's.
#[derive(Clone, Copy, Debug)]
pub(super) struct ClockOffset {
    /// The largest offsets of the previous and the current period, in milliseconds.
    largest: [i128; 2],
    period_began: Monotonic,
}

impl ClockOffset {
    /// Creates the estimate from a first report of the time `other`, which has arrived at `now`.
    pub(super) fn new(now: Monotonic, other: Monotonic) -> Self {
        Self { largest: [i128::from(other.0) - i128::from(now.0); 2], period_began: now }
    }

    /// Adds a report of the time `other`, which has arrived at `now`.
    pub(super) fn note(&mut self, now: Monotonic, other: Monotonic) {
        let offset = i128::from(other.0) - i128::from(now.0);
        if now.since(self.period_began) >= PERIOD_MS {
            (self.largest, self.period_began) = ([self.largest[1], offset], now);
        }
        self.largest[1] = self.largest[1].max(offset);
    }

    /// Returns the earliest time that the other clock can show at the time `own`.
    pub(super) fn convert(&self, own: Monotonic) -> Monotonic {
        let other = i128::from(own.0) + self.largest[0].max(self.largest[1]);
        Monotonic(u64::try_from(other.max(0)).unwrap_or(u64::MAX))
    }
}

/// A time on the clock of one run of a node daemon.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::core) struct Stamp {
    pub(super) daemon: Incarnation,
    pub(super) at: Monotonic,
}

/// The clocks of the other node daemons.
#[derive(Debug, Default)]
pub(super) struct PeerClocks(BTreeMap<NodeId, (Incarnation, ClockOffset)>);

impl PeerClocks {
    /// Records a stamp of `node` that has arrived at `now`. Returns the time by which it has taken
    /// longer than the fastest recent one.
    pub(super) fn note(&mut self, now: Monotonic, node: NodeId, stamp: Stamp) -> u64 {
        let fresh = (stamp.daemon, ClockOffset::new(now, stamp.at));
        let known = self.0.entry(node).or_insert(fresh);
        if known.0 != stamp.daemon {
            *known = fresh;
        }
        known.1.note(now, stamp.at);
        known.1.convert(now).since(stamp.at)
    }

    /// Forgets the clocks of the nodes that `stays` rejects.
    pub(super) fn retain(&mut self, stays: impl Fn(&NodeId) -> bool) {
        self.0.retain(|node, _| stays(node));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn delayed_reports_do_not_replace_a_prompt_one_until_it_is_outdated() {
        let mut offset = ClockOffset::new(Monotonic(100), Monotonic(1_100));
        for sent in [11_000, 21_000, 31_000] {
            offset.note(Monotonic(40_000), Monotonic(sent));
        }
        assert_eq!(offset.convert(Monotonic(50_000)), Monotonic(51_000));
        for at in [50_000, 60_000] {
            offset.note(Monotonic(at), Monotonic(at - 500));
        }
        assert_eq!(offset.convert(Monotonic(70_000)), Monotonic(69_500));
        assert_eq!(offset.convert(Monotonic(0)), Monotonic(0));
    }

    #[test]
    fn the_clock_of_a_restarted_daemon_is_estimated_anew() {
        let stamp = |daemon, at| Stamp { daemon: Incarnation(daemon), at: Monotonic(at) };
        let mut clocks = PeerClocks::default();
        assert_eq!(clocks.note(Monotonic(0), NodeId(2), stamp(1, 9_000)), 0);
        assert_eq!(clocks.note(Monotonic(3_000), NodeId(2), stamp(1, 9_500)), 2_500);
        assert_eq!(clocks.note(Monotonic(4_000), NodeId(2), stamp(2, 10)), 0);
    }
}
