//! pcsd's TLS certificate, which is generated on the first start and stored on disk.

use std::path::PathBuf;
use std::sync::{Arc, PoisonError, RwLock};

use client::pcsd_files::{self, Defect, Finding, StoredCertificate};
use model::Paths;
use rustls::ServerConfig;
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
    #[error("cannot create a certificate for host '{host}'")]
    Generate {
        /// The host name for the certificate.
        host: String,
        #[source]
        source: rcgen::Error,
    },
    /// A file cannot be read, or contains no PEM.
    #[error(transparent)]
    File(#[from] Finding),
    #[error("pcsd cannot use the certificate that it has created")]
    Generated(#[from] Defect),
    #[error("cannot set up TLS")]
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

/// Loads the certificate and its key. If they are missing or unusable, generates and stores a new
/// pair.
pub(crate) fn load(paths: &Paths, host: &str) -> Result<Arc<ServerCertificate>, CertificateError> {
    match pcsd_files::read_certificate(paths)? {
        StoredCertificate::Usable(pair) => return Ok(ServerCertificate::new(pair)),
        StoredCertificate::Missing => {}
        StoredCertificate::Unusable(finding) => {
            tracing::warn!("{finding}");
            keep_copies(paths)?;
        }
    }
    let (certificate, key) = generate(host)?;
    save(paths, &certificate, &key)?;
    tracing::info!("created a new certificate in {}", paths.pcsd_certificate().display());
    Ok(ServerCertificate::new(pcsd_files::certified_key(certificate.as_bytes(), key.as_bytes())?))
}

/// Copies the certificate and the key to `NAME.old-N`, with the first number that is free for both.
fn keep_copies(paths: &Paths) -> Result<(), StoreError> {
    let files = [paths.pcsd_certificate(), paths.pcsd_key()];
    let copies = |number: u32| {
        files.each_ref().map(|path| PathBuf::from(format!("{}.old-{number}", path.display())))
    };
    let mut number = 1;
    while copies(number).iter().any(|copy| copy.exists()) {
        number += 1;
    }
    for (path, copy) in files.iter().zip(copies(number)) {
        if let Some(bytes) = store::read(path)? {
            // The file of the certificate may contain the key too.
            store::write(&copy, &bytes, SECRET)?;
            tracing::warn!("the old {} is kept as {}", path.display(), copy.display());
        }
    }
    Ok(())
}

/// Builds a TLS server configuration that presents the given certificate.
pub(crate) fn server_config(
    server_certificate: Arc<ServerCertificate>,
) -> Result<ServerConfig, CertificateError> {
    let provider = exec::tls::provider();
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
    pcsd_files::certified_key(certificate, key).map_err(|defect| match defect {
        Defect::NoCertificate => {
            RequestError::invalid("this is not a usable certificate in PEM format")
        }
        Defect::NoKey => RequestError::invalid("this is not a usable private key in PEM format"),
        Defect::UnsupportedKey | Defect::KeyMismatch => {
            RequestError::Invalid(format!("pcsd cannot use this certificate, because {defect}"))
        }
    })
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
        assert!(error.contains("pcsd.crt' contains no usable certificate"), "{error}");
        assert_eq!(store::read(&paths.pcsd_certificate()).unwrap().unwrap(), b"rubbish");
    }

    #[test]
    fn a_certificate_and_the_key_of_another_are_refused() {
        let (one, key) = generate("n1").unwrap();
        let (other, _) = generate("n2").unwrap();
        assert!(check(one.as_bytes(), key.as_bytes()).is_ok());
        assert!(check(other.as_bytes(), key.as_bytes()).is_err());
        let error = check(b"rubbish", key.as_bytes()).unwrap_err();
        assert_eq!(error, RequestError::invalid("this is not a usable certificate in PEM format"));
    }

    /// Starts with `pem` as certificate and key, and returns the certificate file afterwards.
    fn start_with(paths: &Paths, pem: &str) -> String {
        save(paths, pem, pem).unwrap();
        load(paths, "n1").unwrap();
        store::read_text(&paths.pcsd_certificate()).unwrap().unwrap()
    }

    #[test]
    fn version_1_is_used_and_an_unsupported_key_is_replaced_and_kept() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        let version_1 =
            include_str!("../../../manage/client/src/pcsd_files/fixtures/version-1.pem");
        assert_eq!(start_with(&paths, version_1), version_1);
        let p_521 = include_str!("../../../manage/client/src/pcsd_files/fixtures/p-521.pem");
        for number in 1..=2 {
            assert_ne!(start_with(&paths, p_521), p_521);
            assert!(pcsd_files::check(&paths).is_empty());
            for name in ["pcsd.crt", "pcsd.key"] {
                let copy = paths.pcsd_dir().join(format!("{name}.old-{number}"));
                assert_eq!(store::read_text(&copy).unwrap().unwrap(), p_521);
            }
        }
    }
}
