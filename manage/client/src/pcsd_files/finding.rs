//! The problems that pcsd's files can have.

use std::fmt;
use std::path::{Path, PathBuf};

/// The reaction of pcsd to a [`Finding`] when it starts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Consequence {
    /// pcsd exits.
    NoStart,
    /// pcsd keeps copies of the old files and makes a self-signed certificate.
    NewCertificate,
    /// pcsd starts as if the setting were absent.
    SettingIgnored,
}

/// The reason why a certificate and a key cannot be used.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Defect {
    #[error("the certificate is missing or is not an X.509 certificate in PEM format")]
    NoCertificate,
    #[error("the private key is missing, encrypted or not in PEM")]
    NoKey,
    #[error(
        "the key type is not supported (use RSA with 2048, 3072 or 4096 bits, ECDSA with P-256 \
         or P-384, or Ed25519)"
    )]
    UnsupportedKey,
    #[error("the certificate does not match the private key")]
    KeyMismatch,
}

/// A line of a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Place {
    pub path: PathBuf,
    /// The line number, starting at 1.
    pub line: usize,
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.path.display(), self.line)
    }
}

/// A problem in pcsd's files. Its text names the file, the consequence and the remedy.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Finding {
    #[error("cannot read '{path}': {reason}")]
    Unreadable { path: PathBuf, reason: String },
    /// The file of the certificate or of the key contains no PEM at all.
    #[error(
        "'{path}' contains no usable {what}; remove both the certificate and the key, and pcsd \
         creates new ones when it starts"
    )]
    NotPem { path: PathBuf, what: &'static str },
    #[error(
        "pcsd cannot use '{certificate}' with '{key}', because {defect}; it replaces them with a \
         self-signed certificate and keeps the old files. To install another certificate, run \
         'pcs pcsd certkey'"
    )]
    UnusableCertificate { certificate: PathBuf, key: PathBuf, defect: Defect },
    /// A setting of the original pcsd that has no effect.
    #[error("{place}: pcsd ignores {name}, because {reason}")]
    UnsupportedSetting { place: Place, name: &'static str, reason: &'static str },
    /// An invalid value of a setting that has a safe default.
    #[error("{place}: {name} '{value}' is not {expected}, so pcsd uses the default")]
    DefaultedSetting { place: Place, name: &'static str, value: String, expected: &'static str },
    #[error("{place}: {name} '{value}' is not {expected}")]
    InvalidSetting { place: Place, name: &'static str, value: String, expected: &'static str },
}

impl Finding {
    /// Returns the reaction of pcsd.
    pub fn consequence(&self) -> Consequence {
        match self {
            Self::Unreadable { .. } | Self::NotPem { .. } | Self::InvalidSetting { .. } => {
                Consequence::NoStart
            }
            Self::UnusableCertificate { .. } => Consequence::NewCertificate,
            Self::UnsupportedSetting { .. } | Self::DefaultedSetting { .. } => {
                Consequence::SettingIgnored
            }
        }
    }
}

/// Reads a file as text, or returns `None` if it does not exist. A comment may have any encoding.
pub(super) fn read_text(path: &Path) -> Result<Option<String>, Finding> {
    match std::fs::read(path) {
        Ok(bytes) => Ok(Some(String::from_utf8_lossy(&bytes).into_owned())),
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(Finding::Unreadable { path: path.into(), reason: error.to_string() }),
    }
}
