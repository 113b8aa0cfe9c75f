//! Decides for how long the watchdog of a remote node is fed.
//!
//! The DC arms the watchdog. The node then asks its router for a lease once a second, and the
//! router grants it only while it would feed its own watchdog. A lease counts from the request, so
//! a delayed response extends nothing. It lasts long enough for another router to connect.
//!
//! While no router grants a lease, the other members extend it by visits.

use serde::{Deserialize, Serialize};

use model::{Authority, Monotonic};

/// The least time for another router to connect, after the loss of the former one was noticed.
const TAKEOVER_MS: u64 = 5_000;

/// Returns the length of a lease. The watchdog's timeout begins at its end.
pub fn length_ms(token_ms: u64, watchdog_ms: u64) -> u64 {
    2 * token_ms + watchdog_ms.max(TAKEOVER_MS)
}

/// The state of a remote node's watchdog.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Lease {
    armed: Option<Armed>,
    /// The newest request to arm. A request to disarm counts only if it is newer.
    newest: Authority,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct Armed {
    /// The start of the lease, or `None` if it is unknown or was refused.
    since: Option<Monotonic>,
    /// `true` if a router has granted a lease since the watchdog was armed.
    was_granted: bool,
    /// `true` if the last response said that this node is being fenced.
    is_refused: bool,
}

impl Lease {
    /// Returns the state of an executor that starts while the watchdog is armed. `self` is that of
    /// its predecessor, or the default if it is unknown. The lease ends when it would have ended.
    pub fn resumed(self) -> Self {
        let armed = Armed { was_granted: false, ..self.armed.unwrap_or_default() };
        Self { armed: Some(armed), newest: self.newest }
    }

    pub fn is_armed(&self) -> bool {
        self.armed.is_some()
    }

    /// Arms the watchdog. This does not extend a lease.
    pub fn arm(&mut self, now: Monotonic, authority: Authority) {
        self.newest = self.newest.max(authority);
        self.armed.get_or_insert(Armed { since: Some(now), ..Armed::default() });
    }

    /// Disarms the watchdog, unless a later request has armed it.
    pub fn disarm(&mut self, authority: Authority) {
        if authority > self.newest {
            self.armed = None;
        }
    }

    /// Disarms the watchdog of a node that leaves without any resource, unless it is being fenced.
    pub fn release(&mut self) {
        if !self.armed.as_ref().is_some_and(|armed| armed.is_refused) {
            *self = Self::default();
        }
    }

    /// Handles the grant of the lease that was requested at `asked_at`.
    pub fn grant(&mut self, asked_at: Monotonic) {
        if let Some(armed) = &mut self.armed {
            let since = armed.since.max(Some(asked_at));
            *armed = Armed { since, was_granted: true, is_refused: false };
        }
    }

    /// Handles the grant of a visitor, which counts from `stamped_at`. It neither allows starts nor
    /// undoes a refusal.
    pub fn extend(&mut self, stamped_at: Monotonic) {
        if let Some(armed) = self.armed.as_mut().filter(|armed| !armed.is_refused) {
            armed.since = armed.since.max(Some(stamped_at));
        }
    }

    /// Ends the lease at once, because this node is being fenced.
    pub fn refuse(&mut self) {
        if let Some(armed) = &mut self.armed {
            *armed = Armed { since: None, was_granted: false, is_refused: true };
        }
    }

    /// Returns `false` while resources may not start. A former DC could otherwise arm the watchdog
    /// of a node that counts as off, and start them there.
    pub fn allows_starts(&self) -> bool {
        self.armed.as_ref().is_none_or(|armed| armed.was_granted)
    }

    /// Returns the last time up to `now` at which this node was allowed to run.
    pub fn last_valid(&self, now: Monotonic, length_ms: u64) -> Option<Monotonic> {
        Some(now.min(self.armed.as_ref()?.since? + length_ms))
    }
}

#[cfg(test)]
mod tests {
    use model::Term;

    use super::*;

    fn by(term: u64, sequence: u64) -> Authority {
        Authority { term: Term(term), sequence, ..Authority::default() }
    }

    fn armed() -> Lease {
        let mut lease = Lease::default();
        lease.arm(Monotonic(100), by(1, 1));
        lease
    }

    #[test]
    fn a_lease_counts_from_its_request_and_only_a_grant_extends_it() {
        let mut lease = armed();
        lease.grant(Monotonic(1_000));
        assert_eq!(lease.last_valid(Monotonic(3_000), 7_000), Some(Monotonic(3_000)));
        lease.arm(Monotonic(9_000), by(2, 1));
        lease.grant(Monotonic(500));
        assert_eq!(lease.last_valid(Monotonic(9_000), 7_000), Some(Monotonic(8_000)));
    }

    #[test]
    fn an_armed_node_starts_nothing_before_a_grant() {
        assert!(Lease::default().allows_starts());
        for mut lease in [armed(), Lease::default().resumed()] {
            assert!(!lease.allows_starts());
            lease.grant(Monotonic(200));
            assert!(lease.allows_starts());
        }
    }

    #[test]
    fn a_visitor_extends_a_lease_unless_it_was_refused_and_allows_no_start() {
        let mut lease = armed();
        lease.extend(Monotonic(5_000));
        assert_eq!(lease.last_valid(Monotonic(20_000), 7_000), Some(Monotonic(12_000)));
        assert!(!lease.allows_starts());
        lease.refuse();
        lease.extend(Monotonic(6_000));
        assert_eq!(lease.last_valid(Monotonic(6_000), 7_000), None);
    }

    #[test]
    fn a_restart_of_the_executor_extends_nothing() {
        let mut lease = Lease::default().resumed();
        lease.arm(Monotonic(100), by(1, 1));
        assert_eq!(lease.last_valid(Monotonic(100), 7_000), None);
    }

    #[test]
    fn a_lease_and_its_refusal_survive_a_restart_of_the_executor() {
        let mut lease = armed();
        lease.grant(Monotonic(1_000));
        let mut lease = lease.resumed();
        lease.arm(Monotonic(5_000), by(1, 2));
        assert!(!lease.allows_starts());
        assert_eq!(lease.last_valid(Monotonic(9_000), 7_000), Some(Monotonic(8_000)));
        lease.refuse();
        let mut lease = lease.resumed();
        lease.release();
        assert!(lease.is_armed());
        assert_eq!(lease.last_valid(Monotonic(6_000), 7_000), None);
    }

    #[test]
    fn a_former_dc_cannot_disarm_what_a_later_one_has_armed() {
        let mut lease = armed();
        lease.arm(Monotonic(200), by(2, 1));
        lease.arm(Monotonic(300), by(1, 8));
        lease.disarm(by(1, 9));
        assert!(lease.is_armed());
        lease.disarm(by(2, 2));
        assert!(!lease.is_armed());
    }

    #[test]
    fn a_node_that_is_being_fenced_has_no_lease_and_is_not_released() {
        let mut lease = armed();
        lease.refuse();
        lease.release();
        assert!(lease.is_armed());
        assert_eq!(lease.last_valid(Monotonic(200), 7_000), None);
        lease.grant(Monotonic(300));
        lease.release();
        assert!(!lease.is_armed());
    }
}
