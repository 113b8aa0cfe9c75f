//! The TLS settings for corosync-qnetd, whose certificates have a common name but no host name.

use std::io;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use model::quorum_device::DeviceFailure;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{Resumption, verify_server_cert_signed_by_trust_anchor};
use rustls::crypto::{WebPkiSupportedAlgorithms, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::sign::SingleCertAndKey;
use rustls::{
    AlertDescription, CertificateError, ClientConfig, DigitallySignedStruct, RootCertStore,
    SignatureScheme,
};

use crate::certificates::{self, Credentials, Summary};

/// The common name in the certificate of every corosync-qnetd.
const SERVER_NAME: &str = "Qnetd Server";

/// The time after which an unchanged database is read again if reading it failed.
const RELOAD_AFTER_ERROR: Duration = Duration::from_secs(10);

/// The credentials of a database, which are read again when the database changes.
#[derive(Debug)]
pub(super) struct CredentialCache {
    db: PathBuf,
    /// See [`certificates::load_with_copy`].
    copy: Option<PathBuf>,
    loaded: Mutex<Option<Loaded>>,
}

#[derive(Debug)]
struct Loaded {
    fingerprint: Vec<u8>,
    at: Instant,
    result: Result<Credentials, String>,
}

impl CredentialCache {
    pub(super) fn new(db: PathBuf, copy: Option<PathBuf>) -> Self {
        Self { db, copy, loaded: Mutex::new(None) }
    }

    /// Returns the current credentials. Blocks while NSS's tools run.
    pub(super) fn get(&self) -> Result<Credentials, String> {
        let mut loaded = self.loaded.lock().unwrap_or_else(PoisonError::into_inner);
        let fingerprint = certificates::fingerprint(&self.db);
        loaded.take_if(|old| {
            old.fingerprint != fingerprint
                || (old.result.is_err() && old.at.elapsed() >= RELOAD_AFTER_ERROR)
        });
        let load = || {
            let result = match &self.copy {
                Some(copy) => certificates::load_with_copy(&self.db, copy),
                None => certificates::load(&self.db),
            };
            let result = result.map_err(|error| error.to_string());
            Loaded { fingerprint, result, at: Instant::now() }
        };
        loaded.get_or_insert_with(load).result.clone()
    }

    /// Returns the TLS settings for a node of `cluster`. Blocks like [`Self::get`].
    pub(super) fn client_config(
        &self,
        cluster: &str,
        needs_certificate: bool,
    ) -> Result<ClientConfig, DeviceFailure> {
        let unusable = |error| DeviceFailure::NoCredentials { error };
        let credentials = self.get().map_err(unusable)?;
        match credentials.cluster_name() {
            _ if !needs_certificate => {}
            Some(name) if name.eq_ignore_ascii_case(cluster) => {}
            Some(name) => {
                return Err(unusable(format!("the certificate is for '{name}', not '{cluster}'")));
            }
            None => {
                let db = self.db.clone();
                return Err(unusable(
                    certificates::CertificateError::NoIdentity { db }.to_string(),
                ));
            }
        }
        let provider = exec::tls::provider();
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(credentials.authorities);
        let verifier = Verifier { roots, algorithms: provider.signature_verification_algorithms };
        let builder = ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .map_err(|error| DeviceFailure::Tls { error: error.to_string() })?
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(verifier));
        let mut config = match credentials.identity {
            Some(own) => builder.with_client_cert_resolver(Arc::new(SingleCertAndKey::from(own))),
            None => builder.with_no_client_auth(),
        };
        config.enable_sni = false;
        config.resumption = Resumption::disabled();
        Ok(config)
    }
}

/// Accepts a certificate that a trusted CA has signed for [`SERVER_NAME`].
#[derive(Debug)]
struct Verifier {
    roots: RootCertStore,
    algorithms: WebPkiSupportedAlgorithms,
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        _name: &ServerName<'_>,
        _ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        let summary = Summary::of(certificate).ok_or(CertificateError::BadEncoding)?;
        // As in corosync-qdevice, the dates do not count: a wrong clock must not cost quorum.
        let secs = |time: model::WallTime| u64::try_from(time.secs()).unwrap_or(0);
        let within = now.as_secs().max(secs(summary.not_before)).min(secs(summary.not_after));
        verify_server_cert_signed_by_trust_anchor(
            &ParsedCertificate::try_from(certificate)?,
            &self.roots,
            intermediates,
            UnixTime::since_unix_epoch(Duration::from_secs(within)),
            self.algorithms.all,
        )?;
        // The same CA signs the certificates of all clusters that use the device.
        if summary.common_name.as_deref() != Some(SERVER_NAME) {
            return Err(CertificateError::NotValidForName.into());
        }
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        verify_tls12_signature(message, certificate, signed, &self.algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        verify_tls13_signature(message, certificate, signed, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}

/// Returns the cause of an error of the connection if it comes from TLS.
pub(super) fn failure(error: &io::Error) -> Option<DeviceFailure> {
    Some(match error.get_ref()?.downcast_ref::<rustls::Error>()? {
        rustls::Error::InvalidCertificate(cause) => {
            let error = match cause {
                // All devices give their CA the same name, so another CA shows as a bad signature.
                CertificateError::UnknownIssuer | CertificateError::BadSignature => {
                    "it is not signed by the CA that this node trusts".to_owned()
                }
                CertificateError::NotValidForName => format!("its name is not '{SERVER_NAME}'"),
                other => other.to_string(),
            };
            DeviceFailure::ServerCertificate { error }
        }
        rustls::Error::AlertReceived(
            alert @ (AlertDescription::BadCertificate
            | AlertDescription::UnsupportedCertificate
            | AlertDescription::CertificateRevoked
            | AlertDescription::CertificateExpired
            | AlertDescription::CertificateUnknown
            | AlertDescription::CertificateRequired
            | AlertDescription::UnknownCA
            | AlertDescription::AccessDenied),
        ) => DeviceFailure::ClientCertificate { error: format!("TLS alert {alert:?}") },
        other => DeviceFailure::Tls { error: other.to_string() },
    })
}
