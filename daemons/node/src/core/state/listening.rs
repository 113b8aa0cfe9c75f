//! The grace period after a local stall, during which this node takes no action against missing
//! peers.
//!
//! After a stall of half a token timeout, the node waits for a whole token timeout before it
//! declares a peer lost, fences a peer or continues alone. If the peers have excluded the node
//! although its clock shows no stall, it waits for three and a half heartbeat intervals.
//!
//! A partition that has just regained quorum also waits for one token timeout before it fences.
//! Without fencing, it waits that long before it starts a resource.

use model::{Monotonic, Safeguard};

/// Tracks the grace period in which this node waits for heartbeats before it fences a peer or
/// continues without it.
#[derive(Debug)]
pub(in crate::core) struct Listening {
    /// The time of the last input. Ticks arrive several times per token timeout, so a longer gap
    /// indicates a stall.
    last_input: Option<Monotonic>,
    /// The end of the grace period after a stall.
    until: Monotonic,
    /// The end of the wait for other reasons. It does not shorten the grace period after a stall.
    held_until: Monotonic,
}

impl Listening {
    pub(in crate::core) fn new() -> Self {
        Self { last_input: None, until: Monotonic(0), held_until: Monotonic(0) }
    }

    /// Records an input, and starts or extends the grace period if the event loop stalled for a
    /// token timeout. Returns the length of that stall, or 0.
    pub(in crate::core) fn note_input(&mut self, now: Monotonic, token_ms: u64) -> u64 {
        let last = self.last_input.replace(now).unwrap_or(now);
        let gap_ms = now.since(last);
        if gap_ms < token_ms {
            return 0;
        }
        if last < self.held_until {
            self.held_until = self.held_until + gap_ms;
        }
        if last < self.until {
            // Extend the active grace period by the length of the stall instead of restarting it.
            // Otherwise a node that stalls repeatedly would never fence.
            self.until = self.until + gap_ms;
        } else {
            self.begin(now, token_ms);
        }
        gap_ms
    }

    /// Lets the next stall get a whole grace period. The current one still lasts until its end.
    pub(in crate::core) fn forget_stall(&mut self) {
        self.held_until = self.until();
        self.until = Monotonic(0);
    }

    /// Returns `true` during the grace period after a stall.
    pub(in crate::core) fn follows_stall(&self) -> bool {
        self.last_input.is_some_and(|last| last < self.until)
    }

    /// Starts a grace period of `ms` milliseconds, unless one is already active.
    pub(in crate::core) fn begin(&mut self, now: Monotonic, ms: u64) {
        if now >= self.until && Safeguard::PausedNodeListens.is_enabled() {
            self.until = now + ms;
        }
    }

    /// Extends the grace period to at least `ms` milliseconds from now.
    pub(in crate::core) fn extend(&mut self, now: Monotonic, ms: u64) {
        if Safeguard::PausedNodeListens.is_enabled() {
            self.held_until = self.held_until.max(now + ms);
        }
    }

    pub(in crate::core) fn until(&self) -> Monotonic {
        self.until.max(self.held_until)
    }

    pub(in crate::core) fn is_active(&self, now: Monotonic) -> bool {
        now < self.until()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_time_between_standstills_adds_up_to_one_token() {
        let mut listening = Listening::new();
        for at in [0, 3_000, 3_600, 6_600] {
            listening.note_input(Monotonic(at), 1_000);
        }
        assert!(listening.is_active(Monotonic(6_999)));
        assert!(!listening.is_active(Monotonic(7_000)));
    }

    #[test]
    fn a_standstill_gets_a_whole_token_if_nothing_has_waited_for_the_last_one() {
        let mut listening = Listening::new();
        listening.begin(Monotonic(0), 1_000);
        listening.note_input(Monotonic(990), 1_000);
        assert!(listening.follows_stall());
        listening.forget_stall();
        assert!(listening.is_active(Monotonic(999)));
        listening.note_input(Monotonic(3_000), 1_000);
        assert!(listening.is_active(Monotonic(3_999)));
    }
}
