//! The state that all web requests share, and the checks of a sender's identity and permissions.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Instant;

use pcs::cluster::protocol::Right;
use tokio::sync::{OnceCell, Semaphore};
use web::FailureKind;

use super::response::Refusal;
use super::sessions::{Session, Sessions};
use super::tasks::Tasks;
use super::watch::ClusterWatch;
use super::worker::{Output, Readers};
use crate::remote::Remote;
use crate::settings::WebSettings;
use crate::users::accounts;
use crate::users::permissions::{self, Caller};
use crate::users::throttle::Source;

/// The maximum number of event streams. It leaves most connections to the other nodes.
pub(super) const STREAMS_MAX: usize = 32;

/// The maximum number of concurrent workers that plan or make a change.
const WRITERS_MAX: usize = 32;

/// The share of [`WRITERS_MAX`] that one user may take.
const WRITERS_PER_USER_MAX: usize = WRITERS_MAX / 2;

/// Counts each user's workers that plan or make a change.
#[derive(Debug, Default)]
pub(super) struct Writers(BTreeMap<String, Weak<()>>);

impl Writers {
    /// Returns a guard to hold while a new worker runs, or `None` if there are too many workers.
    pub(super) fn admit(&mut self, user: &str) -> Option<Arc<()>> {
        self.0.retain(|_, guard| guard.strong_count() > 0);
        let guard = self.0.get(user).and_then(Weak::upgrade).unwrap_or_default();
        self.0.insert(user.to_owned(), Arc::downgrade(&guard));
        let total: usize = self.0.values().map(Weak::strong_count).sum();
        (total <= WRITERS_MAX && Arc::strong_count(&guard) <= WRITERS_PER_USER_MAX).then_some(guard)
    }
}

/// The result of a scrape, which is empty until its worker has ended.
pub(super) type Scrape = Arc<OnceCell<Result<Output, Refusal>>>;

/// The proof of identity that a request carries.
#[derive(Clone)]
pub(super) enum Credential {
    /// The log-in of a browser.
    Session(Session),
    /// A token of `/remote/auth`.
    Token(String),
    /// The uid of a process on the Unix socket.
    LocalUser(u32),
}

/// The authenticated sender of a request, who has the permission to read.
#[derive(Clone)]
pub(super) struct Visitor {
    pub(super) caller: Caller,
    pub(super) credential: Credential,
    pub(super) source: Source,
}

impl Visitor {
    /// Returns the log-in if the sender is a browser.
    pub(super) fn session(&self) -> Option<&Session> {
        match &self.credential {
            Credential::Session(session) => Some(session),
            Credential::Token(_) | Credential::LocalUser(_) => None,
        }
    }
}

/// The state that all web requests share.
#[derive(Debug)]
pub(super) struct Shared {
    pub(super) remote: Arc<Remote>,
    /// The name of this host.
    pub(super) host: String,
    pub(super) settings: WebSettings,
    pub(super) sessions: Mutex<Sessions>,
    pub(super) tasks: Mutex<Tasks>,
    /// The running or recent scrape of each user.
    pub(super) scrapes: Mutex<BTreeMap<String, Scrape>>,
    pub(super) watch: Mutex<Weak<ClusterWatch>>,
    pub(super) readers: Readers,
    pub(super) writers: Mutex<Writers>,
    pub(super) streams: Arc<Semaphore>,
}

/// Locks a table. Poisoning is ignored, because each update leaves a table consistent.
pub(super) fn lock<T>(table: &Mutex<T>) -> MutexGuard<'_, T> {
    table.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Shared {
    pub(super) fn new(remote: Arc<Remote>, host: String, settings: WebSettings) -> Self {
        Self {
            remote,
            host,
            settings,
            sessions: Mutex::new(Sessions::new(settings.session_lifetime)),
            tasks: Mutex::default(),
            scrapes: Mutex::default(),
            watch: Mutex::default(),
            readers: Readers::new(),
            writers: Mutex::default(),
            streams: Arc::new(Semaphore::new(STREAMS_MAX)),
        }
    }

    /// Checks that a credential is valid now, and that its user may read.
    pub(super) async fn authorize(
        &self,
        credential: Credential,
        source: Source,
    ) -> Result<Visitor, Refusal> {
        let user = match &credential {
            Credential::Session(session) => self.user_of_session(session).await,
            Credential::Token(token) => self.remote.user_of_token(token).await,
            Credential::LocalUser(uid) => accounts::name_of(*uid).await,
        };
        let unknown =
            || Refusal::new(FailureKind::Unauthenticated, "The credentials are not valid.");
        Ok(Visitor {
            caller: self.reader(user.ok_or_else(unknown)?, source).await?,
            credential,
            source,
        })
    }

    /// Returns the user of a log-in, if the log-in and the account are still valid.
    async fn user_of_session(&self, session: &Session) -> Option<String> {
        if let Some(time) = self.remote.last_revocation(&session.user).await {
            lock(&self.sessions).end_until(&session.user, time);
        }
        let is_current = lock(&self.sessions).get(&session.key, Instant::now()).is_some();
        let is_valid = is_current && self.remote.is_account_usable(&session.user).await;
        is_valid.then(|| session.user.clone())
    }

    /// Looks up the user's groups, and checks that the user may read.
    pub(super) async fn reader(&self, user: String, source: Source) -> Result<Caller, Refusal> {
        if cib::acl::is_exempt(&user) {
            return Ok(Caller { user, groups: Vec::new() });
        }
        let caller = Caller { groups: accounts::groups_of(&user).await, user };
        if self.is_permitted(&caller, Right::Read)? {
            return Ok(caller);
        }
        tracing::warn!(user = caller.user, from = %source, "reading is not permitted by pcs_settings.conf");
        let detail = format!("pcs_settings.conf does not permit the user {} to read.", caller.user);
        Err(Refusal::new(FailureKind::Forbidden, detail))
    }

    /// Returns `true` if `pcs_settings.conf` grants the permission.
    pub(super) fn is_permitted(&self, caller: &Caller, right: Right) -> Result<bool, Refusal> {
        permissions::is_permitted(&self.remote.paths().pcsd_settings(), caller, right)
            .map_err(|error| Refusal::internal(&error))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_user_cannot_take_all_slots_for_changes() {
        let mut writers = Writers::default();
        let mut take = |user| (0..WRITERS_MAX).filter_map(|_| writers.admit(user)).collect();
        let (first, second): (Vec<_>, Vec<_>) = (take("ann"), take("bob"));
        assert_eq!([first.len(), second.len()], [WRITERS_PER_USER_MAX; 2]);
        assert!(writers.admit("eve").is_none());
        drop(first);
        assert!(writers.admit("eve").is_some());
    }
}
