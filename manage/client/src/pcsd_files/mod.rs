//! Reads pcsd's certificate, key and settings, and reports what pcsd cannot use.
//!
//! pcsd starts with these same functions, so [`check`] predicts its start.

mod certificate;
mod finding;
mod settings;

use model::Paths;

pub use self::certificate::{StoredCertificate, certified_key, read_certificate};
pub use self::finding::{Consequence, Defect, Finding, Place};
pub use self::settings::{PcsdSettings, SESSION_LIFETIME_DEFAULT, read_settings};

/// Returns everything in pcsd's files that prevents its start, or that it replaces or ignores.
///
/// The function only reads files. It does not resolve the host names in `PCSD_BIND_ADDR`.
pub fn check(paths: &Paths) -> Vec<Finding> {
    let (_, mut findings) = read_settings(paths);
    match read_certificate(paths) {
        Ok(StoredCertificate::Usable(_) | StoredCertificate::Missing) => {}
        Ok(StoredCertificate::Unusable(finding)) | Err(finding) => findings.push(finding),
    }
    findings
}

#[cfg(test)]
mod tests;
