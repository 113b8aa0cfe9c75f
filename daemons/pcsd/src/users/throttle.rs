//! Rate-limits failed logins per client address or local user. Accounts are never locked.

use std::collections::BTreeMap;
use std::fmt;
use std::hash::{BuildHasher as _, RandomState};
use std::net::IpAddr;
use std::time::{Duration, Instant};

/// The number of failed logins after which a client address or local user must wait between
/// attempts.
const FREE_FAILURES: u32 = 5;

/// The initial wait between login attempts of a rate-limited client. It doubles with each further
/// failure.
const WAIT_MIN: Duration = Duration::from_secs(4);
const WAIT_MAX: Duration = Duration::from_secs(60);

/// The time without a new failed login after which a client's failure count is reset. A successful
/// login does not reset it, because a user could then guess other users' passwords without limit.
const FAILURE_EXPIRY: Duration = Duration::from_secs(15 * 60);

/// The maximum number of client addresses and local users that have their own counter of failed
/// logins.
const SOURCES_MAX: usize = 4096;

/// The number of failed-login counters that clients beyond `SOURCES_MAX` share, grouped by network.
/// Sharing ensures that a flood of addresses never evicts a counter.
const SHARED_MAX: u64 = 1024;

/// The origin of a connection to pcsd: a remote address or a local user.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Source {
    /// A host on the network.
    Address(IpAddr),
    /// A local user, identified by the uid in the peer credentials.
    User(u32),
}

impl fmt::Display for Source {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Address(address) => address.fmt(f),
            Self::User(uid) => write!(f, "local user {uid}"),
        }
    }
}

#[derive(Clone, Copy, Debug)]
struct Failures {
    count: u32,
    last: Instant,
}

impl Failures {
    fn count_at(self, now: Instant) -> u32 {
        if now.saturating_duration_since(self.last) < FAILURE_EXPIRY { self.count } else { 0 }
    }
}

/// Counters of recent failed logins, with bounded memory use.
#[derive(Debug, Default)]
pub(crate) struct Throttle {
    own: BTreeMap<Source, Failures>,
    shared: BTreeMap<u64, Failures>,
    hasher: RandomState,
}

impl Throttle {
    fn shared_key(&self, source: Source) -> u64 {
        let network = match source {
            Source::Address(IpAddr::V4(address)) => u128::from(address.to_bits() >> 8),
            Source::Address(IpAddr::V6(address)) => address.to_bits() >> 64,
            Source::User(uid) => u128::from(uid),
        };
        self.hasher.hash_one(network) % SHARED_MAX
    }

    fn failures(&self, source: Source) -> Option<Failures> {
        self.own.get(&source).or_else(|| self.shared.get(&self.shared_key(source))).copied()
    }

    /// Returns the time until `source` may try to log in again, or `None` if it may try now.
    pub(crate) fn wait(&self, source: Source, now: Instant) -> Option<Duration> {
        let failures = self.failures(source)?;
        let doublings = failures.count.checked_sub(FREE_FAILURES)?;
        let wait = WAIT_MIN.saturating_mul(2_u32.saturating_pow(doublings)).min(WAIT_MAX);
        Some(wait.saturating_sub(now.saturating_duration_since(failures.last)))
            .filter(|left| !left.is_zero())
    }

    /// Records a failed login.
    pub(crate) fn fail(&mut self, source: Source, now: Instant) {
        let count = self.failures(source).map_or(0, |failures| failures.count_at(now));
        let failures = Failures { count: count.saturating_add(1), last: now };
        if self.own.len() >= SOURCES_MAX {
            self.own.retain(|_, failures| failures.count_at(now) > 0);
        }
        if self.own.len() < SOURCES_MAX || self.own.contains_key(&source) {
            self.own.insert(source, failures);
        } else {
            self.shared.insert(self.shared_key(source), failures);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn address(number: u32) -> Source {
        Source::Address(IpAddr::V4(number.into()))
    }

    #[test]
    fn an_address_waits_longer_with_each_failure_and_its_neighbour_does_not() {
        let (mut throttle, now) = (Throttle::default(), Instant::now());
        let waits = [(); 10].map(|()| {
            throttle.fail(address(1), now);
            throttle.wait(address(1), now).map_or(0, |wait| wait.as_secs())
        });
        assert_eq!(waits, [0, 0, 0, 0, 4, 8, 16, 32, 60, 60]);
        assert_eq!(throttle.wait(address(2), now), None);
        assert_eq!(throttle.wait(address(1), now + WAIT_MAX), None);
        throttle.fail(address(1), now + FAILURE_EXPIRY);
        assert_eq!(throttle.wait(address(1), now + FAILURE_EXPIRY), None);
    }

    #[test]
    fn a_flood_of_addresses_clears_no_counter_and_is_limited_itself() {
        let (mut throttle, now) = (Throttle::default(), Instant::now());
        (0..FREE_FAILURES).for_each(|_| throttle.fail(address(1), now));
        (2..4200).for_each(|number| throttle.fail(address(number), now));
        assert_eq!(throttle.own.len(), SOURCES_MAX);
        assert!(throttle.wait(address(1), now).is_some());
        assert!(throttle.wait(address(4199), now).is_some());
    }
}
