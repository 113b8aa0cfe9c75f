//! pcsd's TLS certificate, which is generated on the first start and stored on disk.

use std::sync::{Arc, PoisonError, RwLock};

use model::Paths;
use rustls::ServerConfig;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::server::{ClientHello, ResolvesServerCert};
use rustls::sign::CertifiedKey;

use crate::error::RequestError;
use crate::store::{self, PUBLIC, SECRET, StoreError};

/// An error in loading or generating the TLS certificate.
#[derive(Debug, thiserror::Error)]
pub(crate) enum CertificateError {
    /// A file cannot be read or written.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// Certificate generation failed.
    #[error("cannot make a certificate for host '{host}'")]
    Generate {
        /// The host name for the certificate.
        host: String,
        #[source]
        source: rcgen::Error,
    },
    /// A file does not contain the expected PEM data.
    #[error(
        "'{path}' holds no usable {what}; remove '{path}' and its counterpart, and pcsd makes \
         new ones when it starts"
    )]
    InvalidPem {
        path: String,
        /// The expected content: "certificate" or "private key".
        what: &'static str,
    },
    /// The certificate and key do not match, or rustls cannot use them.
    #[error("pcsd's certificate and key do not fit each other or cannot be used")]
    Tls(#[from] rustls::Error),
}

/// The certificate presented to TLS clients. It can be replaced while pcsd runs.
#[derive(Debug)]
pub(crate) struct ServerCertificate {
    current: RwLock<Arc<CertifiedKey>>,
}

impl ServerCertificate {
    fn new(certificate: CertifiedKey) -> Arc<Self> {
        Arc::new(Self { current: RwLock::new(Arc::new(certificate)) })
    }

    /// Returns the SHA-256 fingerprint in hexadecimal, as browsers show it.
    pub(crate) fn fingerprint(&self) -> String {
        let current = self.current.read().unwrap_or_else(PoisonError::into_inner);
        current.cert.first().map(client::peers::fingerprint).unwrap_or_default()
    }

    /// Replaces the certificate for new connections.
    pub(crate) fn replace(&self, certificate: CertifiedKey) {
        // Poisoning can be ignored, because the stored value is always complete.
        *self.current.write().unwrap_or_else(PoisonError::into_inner) = Arc::new(certificate);
    }
}

impl ResolvesServerCert for ServerCertificate {
    fn resolve(&self, _hello: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        Some(Arc::clone(&self.current.read().unwrap_or_else(PoisonError::into_inner)))
    }
}

/// Loads the certificate and its key. If either is missing, generates and stores a new pair.
pub(crate) fn load(paths: &Paths, host: &str) -> Result<Arc<ServerCertificate>, CertificateError> {
    let (certificate_path, key_path) = (paths.pcsd_certificate(), paths.pcsd_key());
    let (certificate, key) = match (store::read(&certificate_path)?, store::read(&key_path)?) {
        (Some(certificate), Some(key)) => (certificate, key),
        _ => {
            let (certificate, key) = generate(host)?;
            save(paths, &certificate, &key)?;
            tracing::info!("created a new certificate in {}", certificate_path.display());
            (certificate.into_bytes(), key.into_bytes())
        }
    };
    let (certificate, key) = parse(
        (&certificate, &certificate_path.display().to_string()),
        (&key, &key_path.display().to_string()),
    )?;
    Ok(ServerCertificate::new(pair(certificate, key)?))
}

/// Builds a TLS server configuration that presents the given certificate.
pub(crate) fn server_config(
    server_certificate: Arc<ServerCertificate>,
) -> Result<ServerConfig, CertificateError> {
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    Ok(ServerConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()?
        .with_no_client_auth()
        .with_cert_resolver(server_certificate))
}

/// Writes a certificate and its key to disk.
pub(crate) fn save(paths: &Paths, certificate: &str, key: &str) -> Result<(), StoreError> {
    // Write the key first, because a certificate is unusable without its key.
    store::write(&paths.pcsd_key(), key.as_bytes(), SECRET)?;
    store::write(&paths.pcsd_certificate(), certificate.as_bytes(), PUBLIC)
}

/// Checks that a certificate and a key are usable and match.
pub(crate) fn check(certificate: &[u8], key: &[u8]) -> Result<CertifiedKey, RequestError> {
    let parsed = parse((certificate, "ssl_cert"), (key, "ssl_key"));
    parsed.and_then(|(chain, key)| pair(chain, key)).map_err(|error| match error {
        CertificateError::InvalidPem { what, .. } => {
            RequestError::Invalid(format!("this is no usable {what} in PEM"))
        }
        other => RequestError::Invalid(model::with_causes(&other)),
    })
}

type Parsed = (Vec<CertificateDer<'static>>, PrivateKeyDer<'static>);

/// Parses a PEM certificate chain and key. Each is paired with the name of its source, for error
/// messages.
fn parse(certificate: (&[u8], &str), key: (&[u8], &str)) -> Result<Parsed, CertificateError> {
    let form = |path: &str, what| CertificateError::InvalidPem { path: path.to_owned(), what };
    let chain: Vec<_> = CertificateDer::pem_slice_iter(certificate.0)
        .collect::<Result<_, _>>()
        .map_err(|_| form(certificate.1, "certificate"))?;
    if chain.is_empty() {
        return Err(form(certificate.1, "certificate"));
    }
    let key = PrivateKeyDer::from_pem_slice(key.0).map_err(|_| form(key.1, "private key"))?;
    Ok((chain, key))
}

fn pair(
    chain: Vec<CertificateDer<'static>>,
    key: PrivateKeyDer<'static>,
) -> Result<CertifiedKey, CertificateError> {
    let provider = rustls::crypto::ring::default_provider();
    Ok(CertifiedKey::from_der(chain, key, &provider)?)
}

/// Generates a self-signed certificate and its key. Peers pin the certificate, so the validity
/// dates do not matter.
fn generate(host: &str) -> Result<(String, String), CertificateError> {
    let made = (|| {
        let key = rcgen::KeyPair::generate()?;
        let mut parameters = rcgen::CertificateParams::new(vec![host.to_owned()])?;
        parameters.distinguished_name.push(rcgen::DnType::CommonName, host);
        parameters.distinguished_name.push(rcgen::DnType::OrganizationName, "pcsd");
        let certificate = parameters.self_signed(&key)?;
        Ok((certificate.pem(), key.serialize_pem()))
    })();
    made.map_err(|source| CertificateError::Generate { host: host.to_owned(), source })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_start_makes_a_certificate_and_the_next_keeps_it() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        load(&paths, "n1").unwrap();
        let first = store::read(&paths.pcsd_certificate()).unwrap();
        load(&paths, "n1").unwrap();
        assert_eq!(store::read(&paths.pcsd_certificate()).unwrap(), first);
    }

    #[test]
    fn a_broken_file_is_named_and_left_alone() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        load(&paths, "n1").unwrap();
        store::write(&paths.pcsd_certificate(), b"rubbish", PUBLIC).unwrap();
        let error = load(&paths, "n1").unwrap_err().to_string();
        assert!(error.contains("pcsd.crt' holds no usable certificate"), "{error}");
        assert_eq!(store::read(&paths.pcsd_certificate()).unwrap().unwrap(), b"rubbish");
    }

    #[test]
    fn a_certificate_and_the_key_of_another_are_refused() {
        let (one, key) = generate("n1").unwrap();
        let (other, _) = generate("n2").unwrap();
        assert!(check(one.as_bytes(), key.as_bytes()).is_ok());
        assert!(check(other.as_bytes(), key.as_bytes()).is_err());
        let error = check(b"rubbish", key.as_bytes()).unwrap_err();
        assert_eq!(error, RequestError::invalid("this is no usable certificate in PEM"));
    }
}
