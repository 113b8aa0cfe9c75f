//! Authenticates peers with certificates from a CA whose key is derived from the cluster's authkey.
//!
//! Each node issues its own certificate at startup. Peers check that it is signed by this CA and
//! names the node they connected to. The validity period is very wide, so a wrong clock cannot lock
//! a node out.
//!
//! During a key change, a node trusts the CA of each key that it accepts.
//!
//! A cluster therefore needs no second secret. pcsd has its own certificates, because it runs
//! before a cluster exists.

use std::sync::Arc;

use membership::key_change::Keys;
use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair, KeyUsagePurpose};
use ring::hkdf;
use rustls::crypto::CryptoProvider;
use rustls::pki_types::{CertificateDer, PrivatePkcs8KeyDer, UnixTime};
use rustls::server::WebPkiClientVerifier;
use rustls::server::danger::ClientCertVerifier;
use rustls::{NamedGroup, RootCertStore, ServerConfig};
use tokio_rustls::TlsAcceptor;
use tonic::transport::{Certificate, ClientTlsConfig, Identity};

use model::NodeId;

/// The PKCS#8 prefix (RFC 5208, RFC 8410) for a 32-byte Ed25519 seed.
const ED25519_PKCS8_HEAD: [u8; 16] = [
    0x30, 0x2e, 0x02, 0x01, 0x00, 0x30, 0x05, 0x06, 0x03, 0x2b, 0x65, 0x70, 0x04, 0x22, 0x04, 0x20,
];

/// This node's certificate and the CAs used to verify peers.
pub(crate) struct Trust {
    cluster: String,
    ca_pem: String,
    certificate_pem: String,
    key_pem: String,
    clients: Arc<dyn ClientCertVerifier>,
    server: Arc<ServerConfig>,
}

impl std::fmt::Debug for Trust {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Trust").field("cluster", &self.cluster).finish_non_exhaustive()
    }
}

/// An error from creating this node's certificate.
#[derive(Debug, thiserror::Error)]
pub(crate) enum TrustError {
    #[error("failed to derive the peer key from the authkey")]
    Derive,
    #[error("failed to create this node's certificate")]
    Certificate(#[from] rcgen::Error),
    #[error("failed to set up TLS for other nodes")]
    Tls(#[from] rustls::Error),
    #[error("failed to set up the check of other nodes' certificates")]
    Verifier(#[from] rustls::server::VerifierBuilderError),
}

impl Trust {
    /// Derives a CA from each accepted key, and issues a certificate for `me` with the current one.
    ///
    /// The name `cluster` distinguishes clusters that share an authkey.
    pub(crate) fn new(keys: &Keys, cluster: &str, me: NodeId) -> Result<Self, TrustError> {
        let mut ca = CertificateParams::new(Vec::<String>::new())?;
        ca.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        ca.key_usages = vec![KeyUsagePurpose::KeyCertSign];
        ca.distinguished_name.push(DnType::CommonName, format!("Systole peers of {cluster}"));
        let (mut ca_pem, mut roots) = (String::new(), RootCertStore::empty());
        for authkey in keys.accepted() {
            let root = ca.self_signed(&derived_key(&authkey.0, cluster)?)?;
            ca_pem.push_str(&root.pem());
            roots.add(root.der().clone())?;
        }
        let issuer = Issuer::new(ca, derived_key(&keys.current.0, cluster)?);
        let key = KeyPair::generate_for(&rcgen::PKCS_ED25519)?;
        let certificate =
            CertificateParams::new(vec![peer_name(cluster, me)])?.signed_by(&key, &issuer)?;
        let provider = Arc::new(provider());
        let clients =
            WebPkiClientVerifier::builder_with_provider(roots.into(), Arc::clone(&provider))
                .build()?;
        let private = PrivatePkcs8KeyDer::from(key.serialize_der());
        let mut server = ServerConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()?
            .with_client_cert_verifier(Arc::clone(&clients))
            .with_single_cert(vec![certificate.der().clone()], private.into())?;
        server.alpn_protocols.push(b"h2".to_vec());
        Ok(Self {
            cluster: cluster.to_owned(),
            ca_pem,
            certificate_pem: certificate.pem(),
            key_pem: key.serialize_pem(),
            clients,
            server: Arc::new(server),
        })
    }

    /// Returns the server's end of TLS, which requires a client certificate from one of the CAs.
    pub(crate) fn server(&self) -> TlsAcceptor {
        Arc::clone(&self.server).into()
    }

    /// Returns `true` if the certificates with which a client has connected are still trusted.
    pub(crate) fn accepts(&self, chain: &[CertificateDer<'_>]) -> bool {
        chain.split_first().is_some_and(|(own, others)| {
            self.clients.verify_client_cert(own, others, UnixTime::now()).is_ok()
        })
    }

    /// Returns the client's TLS configuration, which requires the server to identify as `peer`.
    pub(crate) fn client(&self, peer: NodeId) -> ClientTlsConfig {
        ClientTlsConfig::new()
            .ca_certificate(Certificate::from_pem(&self.ca_pem))
            .identity(Identity::from_pem(&self.certificate_pem, &self.key_pem))
            .domain_name(peer_name(&self.cluster, peer))
    }
}

/// Returns the algorithms for connections between nodes. The key exchange is X25519, which every
/// version has. rustls would prefer P-384, which takes `ring` many times as long.
fn provider() -> CryptoProvider {
    let mut provider = Arc::unwrap_or_clone(exec::tls::provider());
    provider.kx_groups.retain(|group| group.name() == NamedGroup::X25519);
    provider
}

/// Makes the clients of [`Trust::client`] use these algorithms. tonic takes those of the process.
pub(crate) fn install_provider() {
    // It fails only if this has been done before.
    let _installed = provider().install_default();
}

/// Returns the DNS name in a node's certificate. The cluster name is hashed because it may contain
/// characters that DNS names cannot.
fn peer_name(cluster: &str, node: NodeId) -> String {
    let digest = ring::digest::digest(&ring::digest::SHA256, cluster.as_bytes());
    let hex: String = digest.as_ref()[..16].iter().map(|b| format!("{b:02x}")).collect();
    format!("node-{node}.{hex}.systole")
}

fn derived_key(authkey: &[u8], cluster: &str) -> Result<KeyPair, TrustError> {
    let salt = hkdf::Salt::new(hkdf::HKDF_SHA256, b"systole peer ca");
    let info = [cluster.as_bytes()];
    let secret = salt.extract(authkey);
    let expanded = secret
        .expand(&info, hkdf::HKDF_SHA256)
        .map_err(|ring::error::Unspecified| TrustError::Derive)?;
    let mut pkcs8 = [0_u8; 48];
    pkcs8[..16].copy_from_slice(&ED25519_PKCS8_HEAD);
    expanded.fill(&mut pkcs8[16..]).map_err(|ring::error::Unspecified| TrustError::Derive)?;
    Ok(KeyPair::try_from(pkcs8.as_slice())?)
}

#[cfg(test)]
mod tests {
    use super::{Trust, derived_key};
    use membership::key_change::{Key, Keys};
    use model::NodeId;

    #[test]
    fn every_holder_of_the_authkey_derives_the_same_ca() {
        let key = |authkey: &[u8], cluster| derived_key(authkey, cluster).unwrap().public_key_pem();
        assert_eq!(key(b"secret", "c"), key(b"secret", "c"));
        assert_ne!(key(b"secret", "c"), key(b"secret", "d"));
        assert_ne!(key(b"secret", "c"), key(b"other", "c"));
        let keys = Keys { current: Key(b"secret".to_vec()), ..Keys::default() };
        assert!(Trust::new(&keys, "my cluster!", NodeId(1)).is_ok());
    }
}
