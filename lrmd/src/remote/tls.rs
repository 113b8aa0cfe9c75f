//! Mutual TLS between a router and a remote node.
//!
//! Both ends derive the same CA from `/etc/pacemaker/authkey` and issue their own certificate. The
//! validity period is very wide, so a wrong clock locks nobody out.

use std::error::Error;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair, KeyUsagePurpose};
use rustls::pki_types::{CertificateDer, PrivateKeyDer, PrivatePkcs8KeyDer};
use rustls::server::WebPkiClientVerifier;
use rustls::{ClientConfig, RootCertStore, ServerConfig};
use tokio_rustls::{TlsAcceptor, TlsConnector};

/// The name in every certificate. The key alone decides who may connect.
pub(super) const NAME: &str = "remote.systole";

/// The PKCS#8 prefix (RFC 5208, RFC 8410) for a 32-byte Ed25519 seed.
const ED25519_PKCS8_HEAD: &[u8] =
    b"\x30\x2e\x02\x01\x00\x30\x05\x06\x03\x2b\x65\x70\x04\x22\x04\x20";

/// The error for a key file that cannot be used.
#[derive(Debug, thiserror::Error)]
#[error("cannot use the key {}: {cause}", .path.display())]
pub(super) struct KeyError {
    path: PathBuf,
    cause: Cause,
}

type Cause = Box<dyn Error + Send + Sync>;

/// Returns the file with the key of remote nodes.
pub fn key_file(paths: &model::Paths) -> PathBuf {
    let configured = super::host::setting(paths, "PCMK_authkey_location");
    configured.map_or_else(|| paths.pacemaker_authkey(), PathBuf::from)
}

/// The CA, and a certificate from it with its key.
struct Identity {
    roots: RootCertStore,
    chain: Vec<CertificateDer<'static>>,
    key: PrivateKeyDer<'static>,
}

impl Identity {
    fn derive(path: &Path) -> Result<Self, Cause> {
        let authkey = std::fs::read(path)?;
        if authkey.is_empty() {
            return Err("the file is empty".into());
        }
        let label = ring::hmac::Key::new(ring::hmac::HMAC_SHA256, b"systole remote ca");
        let seed = ring::hmac::sign(&label, &authkey);
        let ca_key = KeyPair::try_from([ED25519_PKCS8_HEAD, seed.as_ref()].concat())?;
        let mut ca = CertificateParams::new(Vec::new())?;
        ca.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        ca.key_usages = vec![KeyUsagePurpose::KeyCertSign];
        ca.distinguished_name.push(DnType::CommonName, "Systole remote nodes");
        let mut roots = RootCertStore::empty();
        roots.add(ca.self_signed(&ca_key)?.der().clone())?;
        let key = KeyPair::generate()?;
        let mut own = CertificateParams::new(vec![NAME.to_owned()])?;
        own.not_before = rcgen::date_time_ymd(1970, 1, 1);
        let chain = vec![own.signed_by(&key, &Issuer::new(ca, ca_key))?.der().clone()];
        Ok(Self { roots, chain, key: PrivatePkcs8KeyDer::from(key.serialize_der()).into() })
    }
}

/// Reads the key and returns the router's end.
pub(super) fn connector(path: &Path) -> Result<TlsConnector, KeyError> {
    let build = || -> Result<ClientConfig, Cause> {
        let Identity { roots, chain, key } = Identity::derive(path)?;
        let provider = exec::tls::provider();
        let builder = ClientConfig::builder_with_provider(provider);
        let builder = builder.with_protocol_versions(&[&rustls::version::TLS13])?;
        Ok(builder.with_root_certificates(roots).with_client_auth_cert(chain, key)?)
    };
    let config = build().map_err(|cause| KeyError { path: path.to_owned(), cause })?;
    Ok(Arc::new(config).into())
}

/// Reads the key and returns the remote node's end.
pub(super) fn acceptor(path: &Path) -> Result<TlsAcceptor, KeyError> {
    let build = || -> Result<ServerConfig, Cause> {
        let Identity { roots, chain, key } = Identity::derive(path)?;
        let provider = exec::tls::provider();
        let clients =
            WebPkiClientVerifier::builder_with_provider(roots.into(), Arc::clone(&provider));
        let builder = ServerConfig::builder_with_provider(provider);
        let builder = builder.with_protocol_versions(&[&rustls::version::TLS13])?;
        let mut config =
            builder.with_client_cert_verifier(clients.build()?).with_single_cert(chain, key)?;
        config.send_tls13_tickets = 0;
        Ok(config)
    };
    let config = build().map_err(|cause| KeyError { path: path.to_owned(), cause })?;
    Ok(Arc::new(config).into())
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use rustls::pki_types::UnixTime;

    use super::*;

    #[test]
    fn a_certificate_is_valid_whatever_the_clock_says() {
        let key = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&key, "key").unwrap();
        let [own, peer] = [(); 2].map(|()| Identity::derive(key.path()).unwrap());
        let provider = exec::tls::provider();
        let verifier = WebPkiClientVerifier::builder_with_provider(own.roots.into(), provider);
        let verifier = verifier.build().unwrap();
        for secs in [0, u32::MAX.into()] {
            let now = UnixTime::since_unix_epoch(Duration::from_secs(secs));
            verifier.verify_client_cert(&peer.chain[0], &[], now).unwrap();
        }
    }
}
