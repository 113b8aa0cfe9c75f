//! Exports the certificates and the key from an NSS database, and encodes a copy of them.

use std::path::Path;
use std::sync::Arc;

use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::sign::CertifiedKey;
use yasna::{BERMode, BERReader};

use super::pkcs12::{self, Contents};
use super::{
    CertificateError, Credentials, Defect, Summary, asn1, authorities, export_identity,
    has_identity, nicknames,
};

fn invalid(defect: Defect) -> CertificateError {
    CertificateError::Invalid { what: "the node's certificate or key", defect }
}

pub(super) struct Export {
    /// The trusted CA certificates as PEM.
    authorities: Vec<u8>,
    /// The node's certificates and keys. It is empty if the node has none.
    identity: Contents,
}

impl Export {
    pub(super) fn of(db: &Path) -> Result<Self, CertificateError> {
        let nicknames = nicknames(db)?;
        let authorities = authorities(db, &nicknames)?;
        if !has_identity(&nicknames) {
            return Ok(Self { authorities, identity: Contents::default() });
        }
        let options = ["-W", pkcs12::PASSWORD, "-c", "AES-256-CBC", "-C", "NONE"];
        let identity = pkcs12::read(&export_identity(db, &options)?).map_err(invalid)?;
        if identity.keys.is_empty() {
            return Err(invalid(Defect::NoKey));
        }
        Ok(Self { authorities, identity })
    }

    pub(super) fn credentials(&self) -> Result<Credentials, CertificateError> {
        let authorities =
            CertificateDer::pem_slice_iter(&self.authorities).filter_map(Result::ok).collect();
        let Contents { certificates, keys } = &self.identity;
        if keys.is_empty() {
            return Ok(Credentials { authorities, identity: None });
        }
        let provider = exec::tls::provider();
        // After a renewal, the nickname has several certificates. The newest one with a key is used.
        let mut certificates: Vec<_> =
            certificates.iter().cloned().map(CertificateDer::from).collect();
        certificates.sort_by_key(|der| std::cmp::Reverse(Summary::of(der).map(|it| it.not_before)));
        let mut defect = Defect::NoKey;
        for der in &certificates {
            for key in keys {
                let key = PrivateKeyDer::Pkcs8(key.clone().into());
                match CertifiedKey::from_der(vec![der.clone()], key, &provider) {
                    Ok(own) => {
                        return Ok(Credentials { authorities, identity: Some(Arc::new(own)) });
                    }
                    Err(rustls::Error::InconsistentKeys(_)) => {}
                    Err(rustls::Error::InvalidCertificate(_)) => {
                        defect = Defect::UnsupportedCertificate;
                    }
                    Err(_) => defect = Defect::UnsupportedKey,
                }
            }
        }
        Err(invalid(defect))
    }

    /// Returns the export as DER, together with the `fingerprint` of its database.
    pub(super) fn encode(&self, fingerprint: &[u8]) -> Vec<u8> {
        yasna::construct_der(|file| {
            file.write_sequence(|parts| {
                parts.next().write_bytes(fingerprint);
                parts.next().write_bytes(&self.authorities);
                for list in [&self.identity.certificates, &self.identity.keys] {
                    parts.next().write_sequence_of(|items| {
                        list.iter().for_each(|item| items.next().write_bytes(item));
                    });
                }
            });
        })
    }

    /// Reads the result of [`Self::encode`]. Returns `None` if it has another fingerprint.
    pub(super) fn decode(bytes: &[u8], fingerprint: &[u8]) -> Option<Self> {
        let list = |reader: BERReader<'_, '_>| reader.collect_sequence_of(|item| item.read_bytes());
        let parsed = asn1::parse(bytes, BERMode::Der, |file| {
            file.read_sequence(|parts| {
                let (saved, authorities) = (parts.next().read_bytes()?, parts.next().read_bytes()?);
                let (certificates, keys) = (list(parts.next())?, list(parts.next())?);
                Ok((saved, Self { authorities, identity: Contents { certificates, keys } }))
            })
        });
        let (saved, export) = parsed.ok()?;
        (saved == fingerprint).then_some(export)
    }
}
