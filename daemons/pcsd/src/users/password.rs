//! The cluster password, for hosts without PAM. It is stored as a salted PBKDF2 hash that only root
//! can read.
//!
//! There is no default password.

use std::num::NonZeroU32;
use std::path::Path;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use ring::pbkdf2;
use serde::{Deserialize, Serialize};

use super::{NoRandomness, random};
use crate::store::{self, SECRET, StoreError};

/// The PBKDF2-SHA512 iteration count that OWASP recommends (2023). It takes about 0.1 s on a
/// server.
const ITERATIONS: NonZeroU32 = NonZeroU32::new(210_000).unwrap();

/// The minimum password length in characters. The password protects the tokens of the whole
/// cluster.
pub(crate) const LENGTH_MIN: usize = 4;

/// The content of the password file.
#[derive(Debug, Serialize, Deserialize)]
struct Stored {
    algorithm: String,
    iterations: NonZeroU32,
    salt: String,
    hash: String,
}

const ALGORITHM: &str = "pbkdf2-hmac-sha512";

/// An error in setting or checking the password.
#[derive(Debug, thiserror::Error)]
pub(crate) enum PasswordError {
    /// The file cannot be read or written.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// No salt could be generated.
    #[error(transparent)]
    Random(#[from] NoRandomness),
    /// The file at this path does not contain a valid password hash.
    #[error("'{0}' contains no password hash, set the password again with 'pcs pcsd passwd'")]
    Malformed(String),
    /// The password has fewer than `LENGTH_MIN` characters.
    #[error("the password is too short, use at least {LENGTH_MIN} characters")]
    TooShort,
}

/// Hashes the password and writes the hash to `path`.
pub(crate) fn set(path: &Path, password: &str) -> Result<(), PasswordError> {
    if password.chars().count() < LENGTH_MIN {
        return Err(PasswordError::TooShort);
    }
    let salt: [u8; 16] = random()?;
    let mut hash = [0; 64];
    pbkdf2::derive(pbkdf2::PBKDF2_HMAC_SHA512, ITERATIONS, &salt, password.as_bytes(), &mut hash);
    let stored = Stored {
        algorithm: ALGORITHM.into(),
        iterations: ITERATIONS,
        salt: STANDARD.encode(salt),
        hash: STANDARD.encode(hash),
    };
    let mut text = serde_json::to_string(&stored)
        .map_err(|_| PasswordError::Malformed(path.display().to_string()))?;
    text.push('\n');
    Ok(store::write(path, text.as_bytes(), SECRET)?)
}

/// Returns `true` if `password` matches the stored hash, and `false` if it does not or no password
/// is set.
///
/// Blocks for one key derivation. The comparison takes constant time.
pub(crate) fn verify(path: &Path, password: &str) -> Result<bool, PasswordError> {
    let Some(text) = store::read_text(path)? else { return Ok(false) };
    let form = || PasswordError::Malformed(path.display().to_string());
    let stored: Stored = serde_json::from_str(&text).map_err(|_| form())?;
    if stored.algorithm != ALGORITHM {
        return Err(form());
    }
    let salt = STANDARD.decode(&stored.salt).map_err(|_| form())?;
    let hash = STANDARD.decode(&stored.hash).map_err(|_| form())?;
    if hash.len() != 64 {
        return Err(form());
    }
    let algorithm = pbkdf2::PBKDF2_HMAC_SHA512;
    Ok(pbkdf2::verify(algorithm, stored.iterations, &salt, password.as_bytes(), &hash).is_ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_password_that_was_set_is_right() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("password");
        assert!(!verify(&path, "").unwrap(), "none is set: nobody may enter");
        set(&path, "sesame").unwrap();
        assert!(verify(&path, "sesame").unwrap());
        assert!(!verify(&path, "sesam").unwrap());
        assert!(!store::read_text(&path).unwrap().unwrap().contains("sesame"));
        assert!(matches!(set(&path, "abc"), Err(PasswordError::TooShort)));
    }

    #[test]
    fn a_truncated_hash_is_refused_as_malformed() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("password");
        let text = r#"{"algorithm":"pbkdf2-hmac-sha512","iterations":1,"salt":"","hash":""}"#;
        store::write(&path, text.as_bytes(), SECRET).unwrap();
        assert!(matches!(verify(&path, ""), Err(PasswordError::Malformed(_))));
    }
}
