//! Lets a model checker recognize states that behave alike.

use std::hash::{Hash, Hasher};

use model::Monotonic;

use super::Group;

impl Group {
    /// Hashes the state that decides future views, for a fixed identity and configuration.
    ///
    /// Times count relative to `now`, and only while a timeout depends on them. Sequence numbers,
    /// warnings and statistics are left out. Of the quorum, only what heartbeats announce counts.
    pub fn fingerprint(&self, now: Monotonic, hasher: &mut impl Hasher) {
        let token_ms = self.conf.token_ms;
        let age = |at: Monotonic| now.since(at).min(token_ms);
        self.build_heartbeat(now).fingerprint(hasher);
        (self.highest, self.has_unsent_changes, self.stuck, self.left, &self.newer).hash(hasher);
        (self.next_beat.since(now), self.search_ends().since(now)).hash(hasher);
        (self.listens_until.since(now), self.has_news, self.gathers_until.since(now)).hash(hasher);
        self.token_limit.fingerprint(now, hasher);
        self.budget.available(now).hash(hasher);
        self.installed.as_ref().map(|installed| age(installed.at)).hash(hasher);
        self.leaving_since.map(age).hash(hasher);
        self.withdraws_at().map(|at| at.since(now)).hash(hasher);
        for peer in self.peers.values() {
            peer.fingerprint(now, token_ms, hasher);
        }
    }

    /// Returns `true` if no timeout is running, so that repeated heartbeats change nothing.
    pub fn is_at_rest(&self, now: Monotonic) -> bool {
        self.wake_at.is_none()
            && !self.has_unsent_changes
            && self.contacts().all(|(_, contact)| !contact.is_overdue(now))
    }
}
