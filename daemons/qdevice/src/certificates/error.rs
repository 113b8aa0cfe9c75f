//! The errors of the certificate database.

use std::io;
use std::path::PathBuf;

pub(super) const NODE_NICKNAME: &str = "Cluster Cert";

/// An error of an operation on the database.
#[derive(Debug, thiserror::Error)]
pub enum CertificateError {
    #[error("{tool} is not installed; install the package libnss3-tools or nss-tools")]
    ToolMissing { tool: &'static str },
    #[error("{tool} failed on {}: {message}", db.display())]
    Tool { tool: &'static str, db: PathBuf, message: String },
    #[error("{} has no certificate database", db.display())]
    NotInitialized { db: PathBuf },
    #[error("{} has no trusted CA certificate", db.display())]
    NoAuthority { db: PathBuf },
    #[error("{} has no certificate '{NODE_NICKNAME}' with its key", db.display())]
    NoIdentity { db: PathBuf },
    #[error("{what} is not valid, because {defect}")]
    Invalid { what: &'static str, defect: Defect },
    #[error("{}: {error}", path.display())]
    Io { path: PathBuf, error: io::Error },
}

/// The reason why a certificate or a key cannot be used.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Defect {
    #[error("its PEM is incomplete or damaged")]
    Pem,
    #[error("it is truncated, damaged, or neither PEM nor DER")]
    Length,
    #[error("it does not have the expected structure")]
    Structure,
    #[error("no key belongs to the certificate")]
    NoKey,
    #[error("the certificate is not a well-formed X.509 version 3 certificate")]
    UnsupportedCertificate,
    #[error(
        "the key has an unsupported type (supported: RSA with 2048, 3072 or 4096 bits, ECDSA with \
         P-256 or P-384, and Ed25519)"
    )]
    UnsupportedKey,
}
