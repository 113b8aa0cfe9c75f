//! Encrypts the state that travels through the browser in hidden fields.
//!
//! A plan or a form can contain a password, which must not be sent back in clear. The encryption
//! also ensures that "Apply" applies exactly the change that was planned.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use ring::rand::{SecureRandom as _, SystemRandom};
use serde::Serialize;
use serde::de::DeserializeOwned;

/// Encrypts a value. Returns `None` if the kernel provides no random bytes.
pub(crate) fn seal<T: Serialize>(key: &[u8; 32], value: &T) -> Option<String> {
    let mut nonce = [0; NONCE_LEN];
    SystemRandom::new().fill(&mut nonce).ok()?;
    let mut bytes = serde_json::to_vec(value).ok()?;
    cipher(key)?
        .seal_in_place_append_tag(Nonce::assume_unique_for_key(nonce), Aad::empty(), &mut bytes)
        .ok()?;
    bytes.extend(nonce);
    Some(URL_SAFE_NO_PAD.encode(bytes))
}

/// Decrypts a value. Returns `None` if the text was changed or sealed with another key.
pub(crate) fn open<T: DeserializeOwned>(key: &[u8; 32], text: &str) -> Option<T> {
    let mut bytes = URL_SAFE_NO_PAD.decode(text).ok()?;
    let nonce = bytes.split_off(bytes.len().checked_sub(NONCE_LEN)?);
    let nonce = Nonce::try_assume_unique_for_key(&nonce).ok()?;
    serde_json::from_slice(cipher(key)?.open_in_place(nonce, Aad::empty(), &mut bytes).ok()?).ok()
}

fn cipher(key: &[u8; 32]) -> Option<LessSafeKey> {
    UnboundKey::new(&CHACHA20_POLY1305, key).ok().map(LessSafeKey::new)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_unchanged_text_opens_and_only_with_its_key() {
        let text = seal(&[1; 32], &"password").unwrap();
        assert_eq!(open::<String>(&[1; 32], &text).as_deref(), Some("password"));
        assert_eq!(open::<String>(&[2; 32], &text), None);
        assert_eq!(open::<String>(&[1; 32], &text[4..]), None);
        assert_eq!(open::<String>(&[1; 32], ""), None);
    }
}
