//! Decides by how much `remote-token` extends the lease of a remote node.
//!
//! The node *promises* the DC a time after which its watchdog has ended it, and the fencer waits as
//! long as the promise in the replicated log says. A lease must be covered by that promise, and by
//! every later one, because those may still reach the log.
//!
//! The router tells the node which time the log has. No extended time is promised twice, so that
//! time identifies the promise.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use model::remote_token::Timing;

/// The promises of one remote node in this boot, and the times of its last router.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Promises {
    timing: Timing,
    last: Option<Promise>,
    /// The shortest time that the log has, or may still get.
    covered_ms: u64,
    /// The times that were promised, or that a router has found in the log.
    used: BTreeSet<u64>,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
struct Promise {
    needed_ms: u64,
    given_ms: u64,
}

impl Promises {
    pub fn timing(&self) -> Timing {
        self.timing
    }

    pub fn set_timing(&mut self, timing: Timing) {
        self.timing = timing;
        self.used.extend(timing.recorded_ms);
        if let Some(last) = self.last.filter(|last| timing.recorded_ms == Some(last.given_ms)) {
            self.covered_ms = last.given_ms;
        }
    }

    /// Returns the time to promise. `plain_ms` is the time until this host is down if its lease has
    /// no extension.
    pub fn give(&mut self, plain_ms: u64) -> u64 {
        let needed_ms = plain_ms + self.timing.excess_ms();
        if let Some(last) = self.last.filter(|last| last.needed_ms == needed_ms) {
            return last.given_ms;
        }
        let mut given_ms = needed_ms;
        while given_ms > plain_ms && self.used.contains(&given_ms) {
            given_ms += 1;
        }
        self.used.insert(given_ms);
        self.last = Some(Promise { needed_ms, given_ms });
        self.covered_ms = self.covered_ms.min(given_ms);
        given_ms
    }

    /// Returns the time that a longer `remote-token` adds to a lease, so that it outlasts the silence.
    pub fn extension_ms(&self, plain_ms: u64) -> u64 {
        self.timing.excess_ms().min(self.covered_ms.saturating_sub(plain_ms))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PLAIN_MS: u64 = 16_500;

    /// Applies a router's times, and returns the promise and the extension that follow.
    fn tell(promises: &mut Promises, silence_ms: u64, recorded_ms: Option<u64>) -> (u64, u64) {
        promises.set_timing(Timing { token_ms: 1_000, silence_ms, recorded_ms });
        (promises.give(PLAIN_MS), promises.extension_ms(PLAIN_MS))
    }

    #[test]
    fn a_remote_token_extends_a_lease_only_as_far_as_the_fencer_waits() {
        let promises = &mut Promises::default();
        assert_eq!(tell(promises, 11_000, None), (26_500, 0));
        assert_eq!(tell(promises, 11_000, Some(16_500)), (26_500, 0), "the log has not followed");
        assert_eq!(tell(promises, 11_000, Some(26_500)), (26_500, 10_000));
        assert_eq!(tell(promises, 61_000, Some(26_500)), (76_500, 10_000));
        assert_eq!(tell(promises, 61_000, Some(76_500)), (76_500, 60_000));
        assert_eq!(tell(promises, 21_000, Some(76_500)), (36_500, 20_000), "it counts at once");
        assert_eq!(tell(promises, 500, None), (16_500, 0), "a router is lost as late as before");
    }

    #[test]
    fn a_lease_stays_short_while_a_lower_promise_may_still_reach_the_log() {
        let promises = &mut Promises::default();
        tell(promises, 61_000, None);
        assert_eq!(tell(promises, 61_000, Some(76_500)), (76_500, 60_000));
        assert_eq!(tell(promises, 1_000, None), (16_500, 0));
        for recorded_ms in [76_500, 76_500, 16_500] {
            assert_eq!(tell(promises, 61_000, Some(recorded_ms)), (76_501, 0));
        }
        assert_eq!(tell(promises, 61_000, Some(76_501)), (76_501, 60_000));
    }

    #[test]
    fn the_record_of_an_earlier_boot_extends_nothing() {
        let promises = &mut Promises::default();
        for _ in 0..2 {
            assert_eq!(tell(promises, 61_000, Some(76_500)), (76_501, 0));
        }
    }
}
