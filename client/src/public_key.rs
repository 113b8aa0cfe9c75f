//! Reads the public key of a certificate of any X.509 version. rustls reads only version 3.

use rustls::crypto::WebPkiSupportedAlgorithms;
use rustls::pki_types::SubjectPublicKeyInfoDer;
use rustls::{CertificateError, DigitallySignedStruct, PeerMisbehaved};
use yasna::{ASN1Result, BERReader, Tag};

/// The `SubjectPublicKeyInfo` of a certificate.
#[derive(Debug)]
pub(crate) struct PublicKey {
    /// The whole structure.
    pub(crate) der: SubjectPublicKeyInfoDer<'static>,
    /// The content of the algorithm identifier.
    algorithm: Vec<u8>,
    key: Vec<u8>,
}

impl PublicKey {
    /// Extracts the key from a certificate in DER.
    pub(crate) fn of(certificate: &[u8]) -> Result<Self, CertificateError> {
        let der = yasna::parse_der(certificate, |certificate| {
            certificate.read_sequence(|parts| {
                let der = read_signed_part(parts.next())?;
                let (_algorithm, _signature) = (parts.next().read_der()?, parts.next().read_der()?);
                Ok(der)
            })
        });
        let der = der.map_err(|_| CertificateError::BadEncoding)?;
        let parts = yasna::parse_der(&der, |info| {
            info.read_sequence(|parts| {
                let algorithm = parts.next().read_tagged_der()?.value().to_vec();
                let (key, _bits) = parts.next().read_bitvec_bytes()?;
                Ok((algorithm, key))
            })
        });
        let (algorithm, key) = parts.map_err(|_| CertificateError::BadEncoding)?;
        Ok(Self { der: SubjectPublicKeyInfoDer::from(der), algorithm, key })
    }

    /// Verifies a signature of a TLS 1.2 handshake, in which a scheme does not fix the curve.
    pub(crate) fn verify_tls12_signature(
        &self,
        message: &[u8],
        signed: &DigitallySignedStruct,
        supported: &WebPkiSupportedAlgorithms,
    ) -> Result<(), rustls::Error> {
        let (_, candidates) = supported
            .mapping
            .iter()
            .find(|(scheme, _)| *scheme == signed.scheme)
            .ok_or(PeerMisbehaved::SignedHandshakeWithUnadvertisedSigScheme)?;
        let is_valid = candidates.iter().any(|candidate| {
            *candidate.public_key_alg_id() == *self.algorithm
                && candidate.verify_signature(&self.key, message, signed.signature()).is_ok()
        });
        if is_valid { Ok(()) } else { Err(CertificateError::BadSignature.into()) }
    }
}

fn read_signed_part(reader: BERReader<'_, '_>) -> ASN1Result<Vec<u8>> {
    reader.read_sequence(|fields| {
        fields.read_optional(|version| version.read_tagged(Tag::context(0), |v| v.read_u8()))?;
        // The serial number, the signature algorithm, the issuer, the validity and the subject.
        for _ in 0..5 {
            fields.next().read_der()?;
        }
        let key = fields.next().read_der()?;
        while fields.read_optional(|rest| rest.read_der())?.is_some() {}
        Ok(key)
    })
}
