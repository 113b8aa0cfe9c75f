//! The tokens that this host has issued, stored as hashes in `pcs_users.conf`.
//!
//! Plaintext tokens that the original pcsd wrote to the file remain valid.

use std::path::{Path, PathBuf};

use ring::digest;
use serde::{Deserialize, Serialize};

use super::{NoRandomness, hex, random};
use crate::store::{self, SECRET, StoreError};

/// The maximum number of tokens per user. Every `pcs host auth` issues a token, so the oldest are
/// revoked to keep the file small.
const PER_USER_MAX: usize = 512;

/// The prefix of a hashed token. An entry without this prefix is a plaintext token.
const PREFIX: &str = "sha256:";

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Entry {
    username: String,
    token: String,
    #[serde(default)]
    creation_date: String,
}

impl Entry {
    fn hash(&self) -> String {
        if self.token.starts_with(PREFIX) { self.token.clone() } else { hash(&self.token) }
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
    #[error("'{path}' is no list of tokens; remove it and run 'pcs host auth' again")]
    Malformed {
        path: String,
        #[source]
        source: serde_json::Error,
    },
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

    /// Issues a new token for a user.
    pub(crate) fn issue(&mut self, user: &str, date: String) -> Result<String, TokensError> {
        let token = hex(&random::<32>()?);
        self.accept(user, &token, date)?;
        Ok(token)
    }

    /// Registers an existing token for a user, revoking the user's oldest tokens if there are too
    /// many.
    pub(crate) fn accept(
        &mut self,
        user: &str,
        token: &str,
        date: String,
    ) -> Result<(), TokensError> {
        let mut entries = self.entries()?;
        let held = entries.iter().filter(|entry| entry.username == user).count();
        let mut surplus = (held + 1).saturating_sub(PER_USER_MAX);
        entries.retain(|entry| {
            let drop = entry.username == user && surplus > 0;
            surplus -= usize::from(drop);
            !drop
        });
        entries.push(Entry { username: user.to_owned(), token: hash(token), creation_date: date });
        self.save(&entries)
    }

    /// Revokes the given tokens, or all tokens if the list is empty. Returns the number revoked.
    pub(crate) fn revoke(&mut self, tokens: &[String]) -> Result<usize, TokensError> {
        let hashes: Vec<String> = tokens.iter().map(|token| hash(token)).collect();
        let mut entries = self.entries()?;
        let before = entries.len();
        entries.retain(|entry| !tokens.is_empty() && !hashes.contains(&entry.hash()));
        self.save(&entries)?;
        Ok(before - entries.len())
    }

    fn save(&mut self, entries: &[Entry]) -> Result<(), TokensError> {
        let text =
            serde_json::to_string_pretty(entries).map_err(|source| self.malformed(source))?;
        Ok(store::write(&self.path, text.as_bytes(), SECRET)?)
    }

    /// Returns the user that a token belongs to, or `None` if the token is unknown.
    pub(crate) fn user_of(&self, token: &str) -> Result<Option<String>, TokensError> {
        if token.is_empty() {
            return Ok(None);
        }
        // Only hashes are compared, so the timing reveals nothing about a token.
        let wanted = hash(token);
        let mut entries = self.entries()?.into_iter();
        Ok(entries.find(|entry| entry.hash() == wanted).map(|entry| entry.username))
    }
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
        tokens.user_of(token).unwrap().unwrap_or_default()
    }

    #[test]
    fn a_token_outlives_the_daemon_and_is_not_in_the_file() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("pcs_users.conf");
        let mut tokens = Tokens::open(&path).unwrap();
        let token = tokens.issue("hacluster", String::new()).unwrap();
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
        let own = tokens.issue("ops", String::new()).unwrap();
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
        let other = tokens.issue("ops", String::new()).unwrap();
        let first = tokens.issue("hacluster", String::new()).unwrap();
        let mut entries = tokens.entries().unwrap();
        entries.extend((1..PER_USER_MAX).map(|number| Entry {
            username: "hacluster".into(),
            token: number.to_string(),
            creation_date: String::new(),
        }));
        tokens.save(&entries).unwrap();
        let last = tokens.issue("hacluster", String::new()).unwrap();
        assert_eq!(user_of(&tokens, &first), "");
        assert_eq!(user_of(&tokens, &last), "hacluster");
        assert_eq!(user_of(&tokens, &other), "ops");
    }

    #[test]
    fn tokens_are_taken_back_one_by_one_or_all() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("pcs_users.conf");
        let mut tokens = Tokens::open(&path).unwrap();
        let one = tokens.issue("hacluster", String::new()).unwrap();
        let two = tokens.issue("hacluster", String::new()).unwrap();
        tokens.accept("hacluster", "given elsewhere", String::new()).unwrap();
        assert_eq!(tokens.revoke(std::slice::from_ref(&one)).unwrap(), 1);
        assert_eq!(user_of(&tokens, &one), "");
        assert_eq!(user_of(&tokens, &two), "hacluster");
        assert_eq!(user_of(&tokens, "given elsewhere"), "hacluster");
        assert_eq!(tokens.revoke(&[]).unwrap(), 2);
        assert_eq!(user_of(&Tokens::open(&path).unwrap(), &two), "");
    }
}
