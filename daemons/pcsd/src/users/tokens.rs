//! The tokens that this host has issued, stored as hashes in `pcs_users.conf`.
//!
//! Plaintext tokens that the original pcsd wrote to the file remain valid. All times are in
//! seconds since the epoch.

use std::path::{Path, PathBuf};

use pcs::cluster::tokens::{TokenInfo, TokenSelection};
use ring::digest;
use serde::{Deserialize, Serialize};
use status::time::Time;

use super::{NoRandomness, hex, random};
use crate::store::{self, SECRET, StoreError};

/// The maximum number of tokens per user. Every `pcs host auth` issues a token, so the oldest are
/// revoked to keep the file small.
const PER_USER_MAX: usize = 512;

/// The prefix of a hashed token. An entry without this prefix is a plaintext token.
const PREFIX: &str = "sha256:";

/// The number of digits of a hash that identify a token in a list.
const ID_LENGTH: usize = 12;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Entry {
    username: String,
    token: String,
    #[serde(default)]
    creation_date: String,
    /// The end of the token's lifetime. Older versions ignore this field.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    expires: Option<i64>,
}

impl Entry {
    fn hash(&self) -> String {
        if self.token.starts_with(PREFIX) { self.token.clone() } else { hash(&self.token) }
    }

    fn id(&self) -> String {
        self.hash().chars().skip(PREFIX.len()).take(ID_LENGTH).collect()
    }

    /// Returns the time of issue. The original pcsd writes it as a date with an offset.
    fn creation_time(&self) -> Option<i64> {
        self.creation_date.parse::<i64>().ok().or_else(|| {
            let time = jiff::Timestamp::strptime("%Y-%m-%d %H:%M:%S %z", &self.creation_date);
            time.ok().map(|time| time.as_second())
        })
    }
}

/// The token file. It is read on every access, so that a file copied from another pcsd takes effect
/// immediately and its entries are not overwritten.
#[derive(Debug)]
pub(crate) struct Tokens {
    path: PathBuf,
}

/// An error in reading or issuing tokens.
#[derive(Debug, thiserror::Error)]
pub(crate) enum TokensError {
    /// The file cannot be read or written.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// No token could be generated.
    #[error(transparent)]
    Random(#[from] NoRandomness),
    /// The file cannot be parsed.
    #[error("'{path}' is not a valid token file; remove it and run 'pcs host auth' again")]
    Malformed {
        path: String,
        #[source]
        source: serde_json::Error,
    },
    #[error("this host has no token with the ID '{0}', see 'pcs pcsd tokens'")]
    UnknownId(String),
    #[error("this host has no token of the user '{0}', see 'pcs pcsd tokens'")]
    UnknownUser(String),
}

impl Tokens {
    /// Opens the token file. Fails if it exists but cannot be read or parsed.
    pub(crate) fn open(path: &Path) -> Result<Self, TokensError> {
        let tokens = Self { path: path.into() };
        tokens.entries().map(|_| tokens)
    }

    fn entries(&self) -> Result<Vec<Entry>, TokensError> {
        let text = store::read_text(&self.path)?.unwrap_or_default();
        if text.trim().is_empty() {
            return Ok(Vec::new());
        }
        serde_json::from_str(&text).map_err(|source| self.malformed(source))
    }

    fn malformed(&self, source: serde_json::Error) -> TokensError {
        TokensError::Malformed { path: self.path.display().to_string(), source }
    }

    /// Returns the entries that have not expired. Each change saves only these.
    fn valid_entries(&self, now: i64) -> Result<Vec<Entry>, TokensError> {
        let mut entries = self.entries()?;
        entries.retain(|entry| entry.expires.is_none_or(|end| now < end));
        Ok(entries)
    }

    /// Issues a new token for a user. `lifetime` is in seconds.
    pub(crate) fn issue(
        &mut self,
        user: &str,
        now: i64,
        lifetime: Option<u64>,
    ) -> Result<String, TokensError> {
        let token = hex(&random::<32>()?);
        self.accept(user, &token, now, lifetime)?;
        Ok(token)
    }

    /// Registers an existing token for a user, revoking the user's oldest tokens if there are too
    /// many.
    pub(crate) fn accept(
        &mut self,
        user: &str,
        token: &str,
        now: i64,
        lifetime: Option<u64>,
    ) -> Result<(), TokensError> {
        let mut entries = self.valid_entries(now)?;
        let held = entries.iter().filter(|entry| entry.username == user).count();
        let mut surplus = (held + 1).saturating_sub(PER_USER_MAX);
        entries.retain(|entry| {
            let drop = entry.username == user && surplus > 0;
            surplus -= usize::from(drop);
            !drop
        });
        entries.push(Entry {
            username: user.to_owned(),
            token: hash(token),
            creation_date: now.to_string(),
            expires: expiry(now, lifetime),
        });
        self.save(&entries)
    }

    /// Revokes the tokens that are given by their text or ID, or all tokens if the list is empty.
    /// Returns the number revoked.
    pub(crate) fn revoke(&mut self, tokens: &[String]) -> Result<usize, TokensError> {
        let hashes: Vec<String> = tokens.iter().map(|token| hash(token)).collect();
        let mut entries = self.entries()?;
        let before = entries.len();
        let is_given =
            |entry: &Entry| hashes.contains(&entry.hash()) || tokens.contains(&entry.id());
        entries.retain(|entry| !tokens.is_empty() && !is_given(entry));
        self.save(&entries)?;
        Ok(before - entries.len())
    }

    /// Revokes all tokens of a user. Returns the number revoked.
    pub(crate) fn revoke_user(&mut self, user: &str, now: i64) -> Result<usize, TokensError> {
        let mut entries = self.valid_entries(now)?;
        let before = entries.len();
        entries.retain(|entry| entry.username != user);
        self.save(&entries)?;
        Ok(before - entries.len())
    }

    /// Sets the remaining lifetime of tokens, and returns their number. Changes nothing if a
    /// selected ID or user has no valid token.
    pub(crate) fn set_lifetime(
        &mut self,
        selection: &TokenSelection,
        now: i64,
        lifetime: Option<u64>,
    ) -> Result<usize, TokensError> {
        let mut entries = self.valid_entries(now)?;
        let is_selected = |entry: &Entry| match selection {
            TokenSelection::User(user) => entry.username == *user,
            TokenSelection::Ids(ids) => ids.contains(&entry.id()),
        };
        let found: Vec<String> =
            entries.iter().filter(|entry| is_selected(entry)).map(Entry::id).collect();
        let error = match selection {
            TokenSelection::User(user) => {
                found.is_empty().then(|| TokensError::UnknownUser(user.clone()))
            }
            TokenSelection::Ids(ids) => {
                ids.iter().find(|id| !found.contains(*id)).cloned().map(TokensError::UnknownId)
            }
        };
        if let Some(error) = error {
            return Err(error);
        }
        for entry in &mut entries {
            if is_selected(entry) {
                entry.expires = expiry(now, lifetime);
            }
        }
        entries.retain(|entry| entry.expires != Some(now));
        self.save(&entries)?;
        Ok(found.len())
    }

    /// Describes the valid tokens, oldest first.
    pub(crate) fn list(&self, now: i64) -> Result<Vec<TokenInfo>, TokensError> {
        let describe = |entry: &Entry| TokenInfo {
            id: entry.id(),
            user: entry.username.clone(),
            creation_time: entry.creation_time().map(Time::from_unix_secs),
            expiry_time: entry.expires.map(Time::from_unix_secs),
        };
        Ok(self.valid_entries(now)?.iter().map(describe).collect())
    }

    fn save(&mut self, entries: &[Entry]) -> Result<(), TokensError> {
        let text =
            serde_json::to_string_pretty(entries).map_err(|source| self.malformed(source))?;
        Ok(store::write(&self.path, text.as_bytes(), SECRET)?)
    }

    /// Returns the user that a token belongs to, or `None` if the token is unknown or has expired.
    pub(crate) fn user_of(&self, token: &str, now: i64) -> Result<Option<String>, TokensError> {
        if token.is_empty() {
            return Ok(None);
        }
        // Only hashes are compared, so the timing reveals nothing about a token.
        let wanted = hash(token);
        let mut entries = self.valid_entries(now)?.into_iter();
        Ok(entries.find(|entry| entry.hash() == wanted).map(|entry| entry.username))
    }
}

/// Returns the end of a lifetime that begins now. A lifetime is cut to about 136 years.
fn expiry(now: i64, lifetime: Option<u64>) -> Option<i64> {
    lifetime
        .map(|seconds| now.saturating_add(i64::from(u32::try_from(seconds).unwrap_or(u32::MAX))))
}

fn hash(token: &str) -> String {
    let digest = digest::digest(&digest::SHA256, token.as_bytes());
    format!("{PREFIX}{}", hex(digest.as_ref()))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the user that a token belongs to, or an empty string if the token is unknown.
    fn user_of(tokens: &Tokens, token: &str) -> String {
        tokens.user_of(token, 0).unwrap().unwrap_or_default()
    }

    #[test]
    fn a_token_outlives_the_daemon_and_is_not_in_the_file() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("pcs_users.conf");
        let mut tokens = Tokens::open(&path).unwrap();
        let token = tokens.issue("hacluster", 0, None).unwrap();
        assert!(!store::read_text(&path).unwrap().unwrap().contains(&token));
        let again = Tokens::open(&path).unwrap();
        assert_eq!(user_of(&again, &token), "hacluster");
        assert_eq!(user_of(&again, &hash(&token)), "", "a stolen file opens nothing");
        assert_eq!(user_of(&again, ""), "");
    }

    #[test]
    fn a_token_that_another_pcsd_gave_out_stays_good() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("pcs_users.conf");
        let mut tokens = Tokens::open(&path).unwrap();
        // The file is created while pcsd is already running.
        let text = r#"[{"creation_date": "2026-12-18 17:44:59 +0000", "token": "YWJjZGVm", "username": "hacluster"},
            {"creation_date": "", "token": "", "username": "nobody"}]"#;
        store::write(&path, text.as_bytes(), SECRET).unwrap();
        assert_eq!(user_of(&tokens, "YWJjZGVm"), "hacluster");
        assert_eq!(user_of(&tokens, ""), "");
        let own = tokens.issue("ops", 0, None).unwrap();
        let mut again = Tokens::open(&path).unwrap();
        assert_eq!(user_of(&again, "YWJjZGVm"), "hacluster");
        assert_eq!(user_of(&again, &own), "ops");
        assert_eq!(again.revoke(&["YWJjZGVm".to_owned()]).unwrap(), 1);
        assert_eq!(user_of(&again, "YWJjZGVm"), "");
    }

    #[test]
    fn the_oldest_token_of_a_user_goes_first() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("pcs_users.conf");
        let mut tokens = Tokens::open(&path).unwrap();
        let other = tokens.issue("ops", 0, None).unwrap();
        let first = tokens.issue("hacluster", 0, None).unwrap();
        let mut entries = tokens.entries().unwrap();
        entries.extend((1..PER_USER_MAX).map(|number| Entry {
            username: "hacluster".into(),
            token: number.to_string(),
            creation_date: String::new(),
            expires: None,
        }));
        tokens.save(&entries).unwrap();
        let last = tokens.issue("hacluster", 0, None).unwrap();
        assert_eq!(user_of(&tokens, &first), "");
        assert_eq!(user_of(&tokens, &last), "hacluster");
        assert_eq!(user_of(&tokens, &other), "ops");
    }

    #[test]
    fn tokens_are_taken_back_one_by_one_or_all() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("pcs_users.conf");
        let mut tokens = Tokens::open(&path).unwrap();
        let one = tokens.issue("hacluster", 0, None).unwrap();
        let two = tokens.issue("hacluster", 0, None).unwrap();
        tokens.accept("hacluster", "given elsewhere", 0, None).unwrap();
        assert_eq!(tokens.revoke(std::slice::from_ref(&one)).unwrap(), 1);
        assert_eq!(user_of(&tokens, &one), "");
        assert_eq!(user_of(&tokens, &two), "hacluster");
        assert_eq!(user_of(&tokens, "given elsewhere"), "hacluster");
        let listed = tokens.issue("ops", 0, None).unwrap();
        let id = tokens.list(0).unwrap().pop().unwrap().id;
        assert_eq!(tokens.revoke(&[id]).unwrap(), 1);
        assert_eq!(user_of(&tokens, &listed), "");
        assert_eq!(tokens.revoke(&[]).unwrap(), 2);
        assert_eq!(user_of(&Tokens::open(&path).unwrap(), &two), "");
    }

    #[test]
    fn a_token_ends_with_its_lifetime_which_can_be_changed_until_then() {
        let directory = tempfile::tempdir().unwrap();
        let mut tokens = Tokens::open(&directory.path().join("pcs_users.conf")).unwrap();
        let token = tokens.issue("ops", 100, Some(60)).unwrap();
        let other = tokens.issue("hacluster", 100, None).unwrap();
        assert!(tokens.user_of(&token, 159).unwrap().is_some());
        assert_eq!(tokens.user_of(&token, 160).unwrap(), None);
        let user = TokenSelection::User("ops".to_owned());
        assert!(matches!(tokens.set_lifetime(&user, 160, None), Err(TokensError::UnknownUser(_))));
        assert_eq!(tokens.set_lifetime(&user, 159, None).unwrap(), 1);
        assert!(tokens.user_of(&token, 1_000).unwrap().is_some());
        let id = tokens.list(200).unwrap()[0].id.clone();
        let wrong = TokenSelection::Ids(vec![id.clone(), "other".to_owned()]);
        assert!(matches!(
            tokens.set_lifetime(&wrong, 200, Some(0)),
            Err(TokensError::UnknownId(_))
        ));
        assert_eq!(tokens.set_lifetime(&TokenSelection::Ids(vec![id]), 200, Some(0)).unwrap(), 1);
        assert_eq!(user_of(&tokens, &token), "");
        assert_eq!(user_of(&tokens, &other), "hacluster");
    }

    #[test]
    fn tokens_of_all_versions_are_listed_without_secrets_and_revoked_by_user() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("pcs_users.conf");
        let text = r#"[{"creation_date": "1970-01-01 01:01:40 +0100", "token": "abc", "username": "ops"},
            {"creation_date": "7", "token": "sha256:0123456789abcdef", "username": "hacluster"}]"#;
        store::write(&path, text.as_bytes(), SECRET).unwrap();
        let mut tokens = Tokens::open(&path).unwrap();
        let info = |id: &str, user: &str, created: i64| TokenInfo {
            id: id.to_owned(),
            user: user.to_owned(),
            creation_time: Some(Time::from_unix_secs(created)),
            expiry_time: None,
        };
        let kept = info("0123456789ab", "hacluster", 7);
        assert_eq!(tokens.list(200).unwrap(), [info("ba7816bf8f01", "ops", 100), kept.clone()]);
        assert_eq!(tokens.revoke_user("ops", 200).unwrap(), 1);
        assert_eq!(tokens.list(200).unwrap(), [kept]);
    }
}
