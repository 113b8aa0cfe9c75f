//! The cryptography of the TLS connections that this program configures itself.

use std::sync::Arc;

use rustls::crypto::CryptoProvider;

/// Returns the algorithms of `ring`, which also encrypts the heartbeats.
#[expect(deprecated, reason = "ring has no post-quantum key exchange; see docs/security.md")]
pub fn provider() -> Arc<CryptoProvider> {
    Arc::new(rustls::crypto::ring::default_provider())
}
