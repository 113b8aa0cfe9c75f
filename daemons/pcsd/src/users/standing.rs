//! Checks that the account behind a token or a log-in may still be used.

use std::time::SystemTime;

use model::Paths;
use pcs::cluster::protocol::{SUPERUSER, USERS_GROUP};

use super::accounts;
use crate::store::{self, StoreError};

const SECONDS_PER_DAY: u64 = 86_400;

/// The reason why an account may not be used.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Objection {
    #[error("the account does not exist")]
    Missing,
    #[error("the account is not in the group {}", USERS_GROUP)]
    NoMember,
    #[error("the account is locked")]
    Locked,
    #[error("the account has expired")]
    Expired,
    #[error(transparent)]
    Store(#[from] StoreError),
}

/// Checks that `user` exists, is in the cluster's group, and is neither locked nor expired.
///
/// The hosts use the tokens of hacluster with each other, and its password is often locked after
/// the set-up. So that user only has to exist, as an account or by pcsd's own password.
pub(crate) async fn check(paths: &Paths, user: &str) -> Result<(), Objection> {
    if user == SUPERUSER && paths.pcsd_password().exists() {
        return Ok(());
    }
    if !accounts::exists(user).await {
        return Err(Objection::Missing);
    }
    if user == SUPERUSER {
        return Ok(());
    }
    if !accounts::groups_of(user).await.iter().any(|name| name == USERS_GROUP) {
        return Err(Objection::NoMember);
    }
    let shadow = store::read(&paths.etc_dir().join("shadow"))?.unwrap_or_default();
    let today =
        SystemTime::UNIX_EPOCH.elapsed().map_or(0, |since| since.as_secs()) / SECONDS_PER_DAY;
    check_shadow(&String::from_utf8_lossy(&shadow), user, today)
}

/// Checks the user's line of shadow(5). An account of a directory service has none. `today` counts
/// the days since 1970.
fn check_shadow(shadow: &str, user: &str, today: u64) -> Result<(), Objection> {
    let own = shadow.lines().find(|line| line.split(':').next() == Some(user));
    let mut fields = own.unwrap_or_default().split(':').skip(1);
    // A mark without a hash means that there is no local password, as for a user of Kerberos.
    let password = fields.next().unwrap_or_default();
    if password.starts_with('!') && !password.trim_start_matches(['!', '*']).is_empty() {
        return Err(Objection::Locked);
    }
    let [changed, _age_min, age_max, _warning, inactivity, expiry] =
        [(); 6].map(|()| fields.next().and_then(|field| field.parse::<u64>().ok()));
    let is_inactive = match (changed, age_max, inactivity) {
        (Some(changed @ 1..), Some(age_max), Some(inactivity)) => {
            today.saturating_sub(changed) > age_max.saturating_add(inactivity)
        }
        _ => false,
    };
    if is_inactive || expiry.is_some_and(|day| today >= day) {
        return Err(Objection::Expired);
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_locked_or_expired_account_is_refused_and_one_without_a_password_is_not() {
        let (locked, expired) = (Some("the account is locked"), Some("the account has expired"));
        for (fields, wanted) in [
            ("$y$hash:100:0:99999:7:::", None),
            ("!$y$hash:100:0:99999:7:::", locked),
            ("!!$6$hash:100:0:99999:7:::", locked),
            ("!:100::::::", None),
            ("!*:100::::::", None),
            ("$y$hash:100:0:99999:7::201:", None),
            ("$y$hash:100:0:99999:7::200:", expired),
            ("$y$hash:100:0:99999:7::0:", expired),
            ("$y$hash:100:0:99999:7::-1:", None),
            ("$y$hash:100:0:30:7:::", None),
            ("$y$hash:100:0:30:7:70::", None),
            ("$y$hash:100:0:30:7:69::", expired),
            ("$y$hash:0:0:30:7:1::", None),
        ] {
            let shadow = format!("anna:!$y$other:1:::::1:\nann:{fields}\n");
            let found = check_shadow(&shadow, "ann", 200).err().map(|error| error.to_string());
            assert_eq!(found.as_deref(), wanted, "{fields}");
            assert!(check_shadow(&shadow, "bob", 200).is_ok());
        }
    }

    #[tokio::test]
    async fn an_account_must_exist_unless_pcsd_keeps_its_password() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        store::write(&paths.pcsd_password(), b"{}", store::SECRET).unwrap();
        let shadow = b"hacluster:!$y$hash:1:::::1:\n";
        store::write(&paths.etc_dir().join("shadow"), shadow, store::SECRET).unwrap();
        assert!(check(&paths, SUPERUSER).await.is_ok());
        assert!(matches!(check(&paths, "no such user").await, Err(Objection::Missing)));
    }
}
