//! The cryptography of the TLS connections that this program configures itself.

use std::sync::Arc;

use rustls::NamedGroup;
use rustls::crypto::CryptoProvider;

/// Returns the algorithms of `ring`, which also encrypts the heartbeats.
#[expect(deprecated, reason = "ring has no post-quantum key exchange; see docs/security.md")]
pub fn provider() -> Arc<CryptoProvider> {
    let mut provider = rustls::crypto::ring::default_provider();
    // The default is P-384, which takes ring about twenty times as long.
    provider.kx_groups.sort_by_key(|group| group.name() != NamedGroup::X25519);
    Arc::new(provider)
}

/// Makes [`provider`] the choice of libraries that configure TLS themselves.
pub fn install_provider() {
    // It fails only if this has been done before.
    let _installed = Arc::unwrap_or_clone(provider()).install_default();
}
