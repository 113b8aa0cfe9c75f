//! Decides by how much a raised token and `remote-token` extend the lease of a remote node.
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

use super::lease;

/// The promises of one remote node in this boot, and the times of its last router.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Promises {
    timing: Timing,
    last: Option<Promise>,
    /// The shortest time that the log has, or may still get.
    covered_ms: u64,
    /// The lowest token on which such a time is based, or `None` before the first promise.
    #[serde(default)]
    covered_token_ms: Option<u64>,
    /// The times that were promised, or that a router has found in the log.
    used: BTreeSet<u64>,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
struct Promise {
    needed_ms: u64,
    given_ms: u64,
    #[serde(default)]
    token_ms: u64,
}

impl Promises {
    pub fn timing(&self) -> Timing {
        self.timing
    }

    pub fn set_timing(&mut self, timing: Timing) {
        self.timing = timing;
        self.used.extend(timing.recorded_ms);
        if let Some(last) = self.last.filter(|last| timing.recorded_ms == Some(last.given_ms)) {
            (self.covered_ms, self.covered_token_ms) = (last.given_ms, Some(last.token_ms));
        }
    }

    /// Returns the time to promise. `plain_ms` is the time until this host is down if its lease has
    /// no extension.
    pub fn give(&mut self, plain_ms: u64) -> u64 {
        let needed_ms = plain_ms + self.timing.excess_ms();
        let token_ms = self.timing.token_ms;
        let is_same = |last: &Promise| (last.needed_ms, last.token_ms) == (needed_ms, token_ms);
        if let Some(last) = self.last.filter(is_same) {
            return last.given_ms;
        }
        let covered_token_ms = self.lease_token_ms(plain_ms);
        let is_extended = needed_ms > plain_ms || token_ms > covered_token_ms;
        let mut given_ms = needed_ms;
        while is_extended && self.used.contains(&given_ms) {
            given_ms += 1;
        }
        self.used.insert(given_ms);
        self.last = Some(Promise { needed_ms, given_ms, token_ms });
        self.covered_ms = self.covered_ms.min(given_ms);
        self.covered_token_ms = Some(covered_token_ms);
        given_ms
    }

    /// Returns the length of a lease. `plain_times_ms` returns the watchdog's timeout and the
    /// argument of [`Self::give`] for a token. If it returns `None`, the length is zero.
    pub fn lease_ms(&self, plain_times_ms: impl Fn(u64) -> Option<(u64, u64)>) -> u64 {
        let Some((_, wanted_ms)) = plain_times_ms(self.timing.token_ms) else { return 0 };
        let token_ms = self.lease_token_ms(wanted_ms);
        plain_times_ms(token_ms).map_or(0, |(watchdog_ms, plain_ms)| {
            lease::length_ms(token_ms, watchdog_ms) + self.extension_ms(plain_ms)
        })
    }

    /// Returns the token on which a lease may be based. A raised one counts once the log has it.
    fn lease_token_ms(&self, plain_ms: u64) -> u64 {
        let Timing { token_ms, recorded_ms, .. } = self.timing;
        match self.covered_token_ms {
            Some(covered_ms) => covered_ms.min(token_ms),
            // The log may have a promise that an earlier run of the executor has not saved.
            None if recorded_ms.is_some_and(|recorded_ms| recorded_ms < plain_ms) => 0,
            None => token_ms,
        }
    }

    /// Returns the time that a longer `remote-token` adds to a lease, so that it outlasts the silence.
    fn extension_ms(&self, plain_ms: u64) -> u64 {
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

    /// Applies a router's token. Returns the lease before the next promise, and that promise.
    fn set_token(promises: &mut Promises, token_ms: u64, recorded_ms: Option<u64>) -> (u64, u64) {
        let plain_ms = |token_ms: u64| PLAIN_MS - 4_000 + 4 * token_ms;
        let lease_ms = |all: &Promises| all.lease_ms(|token_ms| Some((5_000, plain_ms(token_ms))));
        promises.set_timing(Timing { recorded_ms, ..Timing::of_token(token_ms) });
        let before_ms = lease_ms(promises);
        let given_ms = promises.give(plain_ms(token_ms));
        assert_eq!(lease_ms(promises), before_ms, "a promise alone extends nothing");
        (before_ms, given_ms)
    }

    #[test]
    fn a_raised_token_extends_a_lease_only_when_the_log_has_the_longer_wait() {
        let promises = &mut Promises::default();
        assert_eq!(set_token(promises, 1_000, None), (7_000, 16_500));
        assert_eq!(set_token(promises, 10_000, None), (7_000, 52_500));
        assert_eq!(set_token(promises, 10_000, Some(16_500)), (7_000, 52_500));
        assert_eq!(set_token(promises, 10_000, Some(52_500)), (25_000, 52_500));
        assert_eq!(set_token(promises, 1_000, Some(52_500)), (7_000, 16_500));
        for _ in 0..2 {
            let why = "the lower promise may still reach the log";
            assert_eq!(set_token(promises, 10_000, Some(52_500)), (7_000, 52_501), "{why}");
        }
        assert_eq!(set_token(promises, 10_000, Some(52_501)), (25_000, 52_501));
    }

    #[test]
    fn a_forgotten_promise_in_the_log_keeps_a_lease_short() {
        let promises = &mut Promises::default();
        assert_eq!(set_token(promises, 10_000, Some(16_500)), (5_000, 52_500));
        assert_eq!(set_token(promises, 10_000, Some(52_500)), (25_000, 52_500));
    }

    #[test]
    fn the_record_of_an_earlier_boot_extends_nothing() {
        let promises = &mut Promises::default();
        for _ in 0..2 {
            assert_eq!(tell(promises, 61_000, Some(76_500)), (76_501, 0));
        }
    }
}
