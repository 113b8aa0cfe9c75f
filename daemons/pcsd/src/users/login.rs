//! Password checks, with limits that make guessing slow.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::{Duration, Instant};

use model::Paths;
use pcs::cluster::protocol::{SUPERUSER, USERS_GROUP};
use tokio::sync::Semaphore;

use super::pam::{self, Verdict};
use super::throttle::{Source, Throttle};
use super::{accounts, password};

/// The delay before a failed login is reported. It is the same for an unknown user and a wrong
/// password.
const FAILURE_DELAY: Duration = Duration::from_secs(1);

/// The maximum number of concurrent password checks. Each costs a key derivation and possibly a PAM
/// process.
const CONCURRENT_CHECKS_MAX: usize = 4;

/// The result of a login attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Login {
    /// The user name and password are correct.
    Accepted,
    /// The user or the password is wrong.
    Refused,
    /// The password was not checked, because the client's address or local user has failed too
    /// often and must wait this long.
    Throttled(Duration),
}

/// The logins in progress and the recent failures.
#[derive(Debug)]
pub(crate) struct Logins {
    checks: Arc<Semaphore>,
    /// A lock for each client address or local user, which allows it one login attempt at a time.
    /// Parallel guesses can then neither bypass the rate limit nor occupy all of `checks`.
    turns: Mutex<BTreeMap<Source, Weak<Semaphore>>>,
    throttle: Mutex<Throttle>,
}

impl Logins {
    pub(crate) fn new() -> Self {
        Self {
            checks: Arc::new(Semaphore::new(CONCURRENT_CHECKS_MAX)),
            turns: Mutex::default(),
            throttle: Mutex::default(),
        }
    }

    fn throttle(&self) -> MutexGuard<'_, Throttle> {
        self.throttle.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn turn(&self, source: Source) -> Arc<Semaphore> {
        let mut turns = self.turns.lock().unwrap_or_else(PoisonError::into_inner);
        turns.retain(|_, turn| turn.strong_count() > 0);
        let turn = turns
            .get(&source)
            .and_then(Weak::upgrade)
            .unwrap_or_else(|| Arc::new(Semaphore::new(1)));
        turns.insert(source, Arc::downgrade(&turn));
        turn
    }

    /// Checks a user's password, unless `source`, the client's address or local user, has failed
    /// too often.
    pub(crate) async fn check(
        self: &Arc<Self>,
        paths: &Paths,
        source: Source,
        user: &str,
        password: &str,
    ) -> Login {
        let Ok(turn) = self.turn(source).acquire_owned().await else { return Login::Refused };
        let wait = self.throttle().wait(source, Instant::now());
        if let Some(wait) = wait {
            return Login::Throttled(wait);
        }
        // Wait for a free password check slot here, in the connection's task, so that the
        // connection limit also bounds the number of waiting logins.
        let Ok(permit) = Arc::clone(&self.checks).acquire_owned().await else {
            return Login::Refused;
        };
        let (this, paths, user, password) =
            (Arc::clone(self), paths.clone(), user.to_owned(), password.to_owned());
        // The attempt runs in a task, so it counts even if the client hangs up.
        let attempt = tokio::spawn(async move {
            let _turn = turn;
            if verify_credentials(&paths, source, &user, &password).await {
                return Login::Accepted;
            }
            drop(permit);
            tracing::warn!(user, from = %source, "wrong user or password");
            tokio::time::sleep(FAILURE_DELAY).await;
            this.throttle().fail(source, Instant::now());
            Login::Refused
        });
        attempt.await.unwrap_or(Login::Refused)
    }
}

/// Checks a password, first against the one set with `pcs pcsd passwd` (for hacluster only) and
/// then with PAM.
async fn verify_credentials(paths: &Paths, source: Source, user: &str, password: &str) -> bool {
    if user.is_empty() || password.is_empty() {
        return false;
    }
    if user == SUPERUSER {
        let (path, password) = (paths.pcsd_password(), password.to_owned());
        let own = tokio::task::spawn_blocking(move || password::verify(&path, &password)).await;
        match own {
            Ok(Ok(true)) => return true,
            Ok(Ok(false)) | Err(_) => {}
            Ok(Err(error)) => tracing::error!(
                "cannot read the stored password of {SUPERUSER}: {}",
                model::with_causes(&error)
            ),
        }
    }
    let member =
        user == SUPERUSER || accounts::groups_of(user).await.iter().any(|name| name == USERS_GROUP);
    // Call PAM even for users outside `USERS_GROUP`, so that an attacker cannot discover which
    // users are members.
    pam::check(paths, source, user, password).await == Verdict::Yes && member
}
