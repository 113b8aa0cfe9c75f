//! Reads pcsd's certificate and its private key.

use model::Paths;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::sign::CertifiedKey;

use super::finding::{Defect, Finding, read_text};
use crate::public_key::PublicKey;

/// The state of `pcsd.crt` and `pcsd.key`.
#[derive(Debug)]
pub enum StoredCertificate {
    Usable(CertifiedKey),
    /// Neither file exists.
    Missing,
    /// The files must be replaced. They may be valid for the original pcsd.
    Unusable(Finding),
}

/// Reads the certificate and the key of this host's pcsd.
///
/// # Errors
///
/// Fails if a file cannot be read, or if both exist and one contains no PEM.
pub fn read_certificate(paths: &Paths) -> Result<StoredCertificate, Finding> {
    let (certificate, key) = (paths.pcsd_certificate(), paths.pcsd_key());
    let pair = match (read_text(&certificate)?, read_text(&key)?) {
        (None, None) => return Ok(StoredCertificate::Missing),
        (None, Some(_)) => Err(Defect::NoCertificate),
        (Some(_), None) => Err(Defect::NoKey),
        (Some(chain), Some(secret)) => {
            let files = [(&certificate, &chain, "certificate"), (&key, &secret, "private key")];
            for (path, text, what) in files {
                if !text.contains("-----BEGIN ") {
                    return Err(Finding::NotPem { path: path.clone(), what });
                }
            }
            certified_key(chain.as_bytes(), secret.as_bytes())
        }
    };
    Ok(match pair {
        Ok(pair) => StoredCertificate::Usable(pair),
        Err(defect) => {
            StoredCertificate::Unusable(Finding::UnusableCertificate { certificate, key, defect })
        }
    })
}

/// Combines a certificate chain of any X.509 version and a private key, both in PEM.
///
/// # Errors
///
/// Fails if a TLS server cannot use the pair.
pub fn certified_key(certificate: &[u8], key: &[u8]) -> Result<CertifiedKey, Defect> {
    let chain: Vec<CertificateDer<'static>> = CertificateDer::pem_slice_iter(certificate)
        .collect::<Result<_, _>>()
        .map_err(|_| Defect::NoCertificate)?;
    let first = chain.first().ok_or(Defect::NoCertificate)?;
    let public = PublicKey::of(first).map_err(|_| Defect::NoCertificate)?;
    let secret = PrivateKeyDer::from_pem_slice(key).map_err(|_| Defect::NoKey)?;
    let signer = rustls::crypto::ring::sign::any_supported_type(&secret)
        .map_err(|_| Defect::UnsupportedKey)?;
    if signer.public_key().is_some_and(|own| *own != *public.der) {
        return Err(Defect::KeyMismatch);
    }
    Ok(CertifiedKey::new(chain, signer))
}
