//! The log-ins of browsers. They exist only in memory, so they end with pcsd.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use axum::http::{HeaderMap, header};
use tokio::sync::watch;
use web::protocol::{DRAFT_MAX, Login};

use crate::users::{NoRandomness, hex, random};

/// The name of the cookie. Its prefix makes browsers accept it only from this host over HTTPS.
pub(super) const COOKIE: &str = "__Host-systole";

/// The time after which a log-in ends even if it is in use.
const AGE_MAX: Duration = Duration::from_secs(12 * 3600);

/// The maximum number of log-ins of all users.
const SESSIONS_MAX: usize = 256;

/// The SHA-256 hash of a cookie. The cookie itself is not stored.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct SessionKey(Vec<u8>);

impl SessionKey {
    fn of(cookie: &str) -> Self {
        Self(ring::digest::digest(&ring::digest::SHA256, cookie.as_bytes()).as_ref().to_vec())
    }

    /// Returns the key of the cookie in a request.
    pub(super) fn from_headers(headers: &HeaderMap) -> Option<Self> {
        let values = headers.get_all(header::COOKIE).iter();
        // Another service on the same host may have set a cookie that is not ASCII.
        values
            .map(|value| String::from_utf8_lossy(value.as_bytes()))
            .find_map(|text| crate::form::cookie(&text, COOKIE).map(Self::of))
    }
}

/// The log-in of one browser.
#[derive(Clone, Debug)]
pub(super) struct Session {
    pub(super) key: SessionKey,
    pub(super) user: String,
    pub(super) secrets: Login,
    /// A channel without messages, which closes when the log-in is removed.
    pub(super) removal: watch::Receiver<()>,
}

#[derive(Debug)]
struct Entry {
    session: Session,
    start: Instant,
    last_action: Instant,
    _removal: watch::Sender<()>,
}

/// The current log-ins. Expired ones are removed on access, so no timer is needed.
#[derive(Debug)]
pub(super) struct Sessions {
    entries: BTreeMap<SessionKey, Entry>,
    idle_max: Duration,
}

impl Sessions {
    /// Creates a table whose log-ins end after `idle_max` without a user action.
    pub(super) fn new(idle_max: Duration) -> Self {
        Self { entries: BTreeMap::new(), idle_max }
    }

    /// Starts a log-in, and returns the value of its cookie.
    pub(super) fn start(&mut self, user: &str, now: Instant) -> Result<String, NoRandomness> {
        let cookie = hex(&random::<32>()?);
        let secrets = Login { form_token: hex(&random::<32>()?), seal_key: random()?, draft: None };
        self.expire(now);
        if self.entries.len() >= SESSIONS_MAX {
            self.evict();
        }
        let (key, (sender, removal)) = (SessionKey::of(&cookie), watch::channel(()));
        let session = Session { key: key.clone(), user: user.to_owned(), secrets, removal };
        self.entries.insert(key, Entry { session, start: now, last_action: now, _removal: sender });
        Ok(cookie)
    }

    /// Returns a log-in that has not ended, without extending it.
    pub(super) fn get(&mut self, key: &SessionKey, now: Instant) -> Option<&Session> {
        self.expire(now);
        self.entries.get(key).map(|entry| &entry.session)
    }

    /// Records a user action, which extends the log-in.
    pub(super) fn touch(&mut self, key: &SessionKey, now: Instant) {
        self.expire(now);
        if let Some(entry) = self.entries.get_mut(key) {
            entry.last_action = now;
        }
    }

    /// Replaces the draft of a log-in if it is still `old`.
    pub(super) fn replace_draft(
        &mut self,
        key: &SessionKey,
        old: Option<&str>,
        new: Option<String>,
    ) {
        if let Some(Entry { session, .. }) = self.entries.get_mut(key)
            && session.secrets.draft.as_deref() == old
            && new.as_ref().is_none_or(|text| text.len() <= DRAFT_MAX)
        {
            session.secrets.draft = new;
        }
    }

    pub(super) fn end(&mut self, key: &SessionKey) {
        self.entries.remove(key);
    }

    /// Ends the log-ins of `user` that began at `time` or before.
    pub(super) fn end_until(&mut self, user: &str, time: Instant) {
        self.entries.retain(|_, entry| entry.session.user != user || entry.start > time);
    }

    fn expire(&mut self, now: Instant) {
        self.entries.retain(|_, entry| {
            now.saturating_duration_since(entry.last_action) < self.idle_max
                && now.saturating_duration_since(entry.start) < AGE_MAX
        });
    }

    /// Ends the least recently used log-in of the user who has the most, so that one user cannot
    /// log the others out.
    fn evict(&mut self) {
        let mut counts = BTreeMap::<&str, usize>::new();
        for entry in self.entries.values() {
            *counts.entry(&entry.session.user).or_default() += 1;
        }
        let rank = |entry: &&Entry| (Reverse(counts.get(&*entry.session.user)), entry.last_action);
        if let Some(key) = self.entries.values().min_by_key(rank).map(|one| one.session.key.clone())
        {
            self.end(&key);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR: Duration = Duration::from_secs(3600);

    #[test]
    fn only_an_action_extends_a_login() {
        let (mut sessions, now) = (Sessions::new(HOUR), Instant::now());
        let [watching, working] =
            [(); 2].map(|()| SessionKey::of(&sessions.start("ann", now).unwrap()));
        let removal = sessions.get(&watching, now + HOUR / 2).unwrap().removal.clone();
        sessions.touch(&working, now + HOUR / 2);
        sessions.touch(&watching, now + HOUR);
        assert!(sessions.get(&watching, now + HOUR).is_none());
        assert!(removal.has_changed().is_err());
        assert!(sessions.get(&working, now + HOUR).is_some());
    }

    #[test]
    fn a_draft_is_replaced_only_if_it_is_unchanged_and_the_new_one_fits() {
        let (mut sessions, now) = (Sessions::new(HOUR), Instant::now());
        let key = SessionKey::of(&sessions.start("ann", now).unwrap());
        sessions.replace_draft(&key, None, Some("first".to_owned()));
        sessions.replace_draft(&key, None, Some("stale".to_owned()));
        sessions.replace_draft(&key, Some("first"), Some("x".repeat(DRAFT_MAX + 1)));
        assert_eq!(sessions.get(&key, now).unwrap().secrets.draft.as_deref(), Some("first"));
    }

    #[test]
    fn a_login_in_use_ends_after_twelve_hours() {
        let (mut sessions, now) = (Sessions::new(HOUR), Instant::now());
        let key = SessionKey::of(&sessions.start("ann", now).unwrap());
        (1..24).for_each(|step| sessions.touch(&key, now + HOUR / 2 * step));
        assert!(sessions.get(&key, now + AGE_MAX - HOUR / 4).is_some());
        assert!(sessions.get(&key, now + AGE_MAX).is_none());
    }

    #[test]
    fn a_flood_of_logins_ends_only_those_of_the_same_user() {
        let (mut sessions, now) = (Sessions::new(HOUR), Instant::now());
        let key = SessionKey::of(&sessions.start("ann", now).unwrap());
        for _ in 0..2 * SESSIONS_MAX {
            sessions.start("bob", now + HOUR / 2).unwrap();
        }
        assert_eq!(sessions.entries.len(), SESSIONS_MAX);
        assert!(sessions.get(&key, now + HOUR / 2).is_some());
    }

    #[test]
    fn a_revocation_ends_only_the_earlier_logins_of_its_user() {
        let (mut sessions, now) = (Sessions::new(HOUR), Instant::now());
        let later = now + HOUR / 2;
        let keys = [("ann", now), ("bob", now), ("ann", later)]
            .map(|(user, time)| SessionKey::of(&sessions.start(user, time).unwrap()));
        sessions.end_until("ann", now + HOUR / 4);
        assert_eq!(keys.map(|key| sessions.get(&key, later).is_some()), [false, true, true]);
    }
}
