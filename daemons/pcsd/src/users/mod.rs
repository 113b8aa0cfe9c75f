//! Authentication and authorization: passwords, tokens and permissions.

pub(crate) mod access_lists;
pub(crate) mod accounts;
pub(crate) mod login;
pub(crate) mod pam;
#[allow(unsafe_code, reason = "libpam is a C library; this module is all that touches it")]
mod pam_library;
pub(crate) mod password;
pub(crate) mod permissions;
pub(crate) mod standing;
pub(crate) mod throttle;
pub(crate) mod tokens;

/// Returns `N` cryptographically secure random bytes.
pub(crate) fn random<const N: usize>() -> Result<[u8; N], NoRandomness> {
    use ring::rand::SecureRandom;
    let mut bytes = [0; N];
    ring::rand::SystemRandom::new().fill(&mut bytes).map_err(|_| NoRandomness)?;
    Ok(bytes)
}

/// The kernel failed to provide random bytes.
#[derive(Debug, thiserror::Error)]
#[error("cannot get random bytes from the kernel")]
pub(crate) struct NoRandomness;

/// Encodes bytes as lowercase hexadecimal.
pub(crate) fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}
