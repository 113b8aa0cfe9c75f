//! Reads the public key of a certificate of any X.509 version. rustls reads only version 3.

use rustls::crypto::WebPkiSupportedAlgorithms;
use rustls::pki_types::SubjectPublicKeyInfoDer;
use rustls::{CertificateError, DigitallySignedStruct, PeerMisbehaved};

const INTEGER: u8 = 0x02;
const BIT_STRING: u8 = 0x03;
const SEQUENCE: u8 = 0x30;
const VERSION: u8 = 0xa0;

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
        Self::parse(certificate).ok_or(CertificateError::BadEncoding)
    }

    fn parse(mut certificate: &[u8]) -> Option<Self> {
        let mut parts = take(&mut certificate, SEQUENCE)?;
        let mut fields = take(&mut parts, SEQUENCE)?;
        let _version = take(&mut fields, VERSION);
        // The serial number, the signature algorithm, the issuer, the validity and the subject.
        for tag in [INTEGER, SEQUENCE, SEQUENCE, SEQUENCE, SEQUENCE] {
            take(&mut fields, tag)?;
        }
        let start = fields;
        let mut info = take(&mut fields, SEQUENCE)?;
        let der = start.strip_suffix(fields)?.to_vec();
        let algorithm = take(&mut info, SEQUENCE)?.to_vec();
        let key = take(&mut info, BIT_STRING)?.strip_prefix(&[0_u8])?.to_vec();
        Some(Self { der: SubjectPublicKeyInfoDer::from(der), algorithm, key })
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

/// Removes the first DER element from `input` if it has this tag, and returns its content.
///
/// The input comes from a host that is not yet trusted. yasna is no alternative, because it
/// overflows when it skips an element with a huge length.
fn take<'a>(input: &mut &'a [u8], tag: u8) -> Option<&'a [u8]> {
    let bytes: &'a [u8] = input;
    let (&first, rest) = bytes.strip_prefix(&[tag])?.split_first()?;
    let (length, rest) = if first < 0x80 {
        (usize::from(first), rest)
    } else {
        let (digits, rest) = rest.split_at_checked(usize::from(first - 0x80))?;
        let append =
            |sum: usize, digit: &u8| sum.checked_mul(256)?.checked_add(usize::from(*digit));
        (digits.iter().try_fold(0, append)?, rest)
    };
    let (content, rest) = rest.split_at_checked(length)?;
    *input = rest;
    Some(content)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_length_beyond_the_certificate_is_refused() {
        let mut certificate = vec![SEQUENCE, 12, SEQUENCE, 10, INTEGER, 0x88];
        certificate.extend(u64::MAX.to_be_bytes());
        assert_eq!(PublicKey::of(&certificate).err(), Some(CertificateError::BadEncoding));
    }
}
