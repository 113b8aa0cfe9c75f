//! Reads the PKCS#12 (RFC 7292) that `pk12util` exports for [`super::load`].
//!
//! NSS exports a key only in this format, and only encrypted. The options of the export fix the
//! rest: plain certificates, and keys under PBKDF2 and AES-256-CBC. The bytes come through a pipe
//! from the local database, so the MAC is not checked.

use std::num::NonZeroU32;

use cbc::cipher::block_padding::Pkcs7;
use cbc::cipher::{BlockModeDecrypt as _, KeyIvInit as _};
use ring::pbkdf2;
use yasna::{ASN1Error, ASN1ErrorKind, ASN1Result, BERMode, BERReader, BERReaderSeq, Tag};

use super::asn1;
use super::error::Defect;

/// The password of the export. It protects nothing, but NSS versions encode an empty password in
/// different ways.
pub(super) const PASSWORD: &str = "systole";

const SHROUDED_KEY_BAG: &[u64] = &[1, 2, 840, 113_549, 1, 12, 10, 1, 2];
const CERTIFICATE_BAG: &[u64] = &[1, 2, 840, 113_549, 1, 12, 10, 1, 3];
const HMAC_WITH_SHA1: &[u64] = &[1, 2, 840, 113_549, 2, 7];
const HMAC_WITH_SHA256: &[u64] = &[1, 2, 840, 113_549, 2, 9];

/// The certificates, and the keys as PKCS#8.
#[derive(Default)]
pub(super) struct Contents {
    pub(super) certificates: Vec<Vec<u8>>,
    pub(super) keys: Vec<Vec<u8>>,
}

pub(super) fn read(bytes: &[u8]) -> Result<Contents, Defect> {
    let safe = asn1::parse(bytes, BERMode::Ber, |file| {
        file.read_sequence(|parts| {
            let (_version, safe) = (parts.next().read_u8()?, read_wrapped(parts.next())?);
            skip_rest(parts)?;
            Ok(safe)
        })
    })?;
    let groups = asn1::parse(&safe, BERMode::Ber, |safe| safe.collect_sequence_of(read_wrapped))?;
    let mut contents = Contents::default();
    for group in groups {
        asn1::parse(&group, BERMode::Ber, |bags| {
            bags.read_sequence_of(|bag| read_bag(bag, &mut contents))
        })?;
    }
    Ok(contents)
}

fn invalid() -> ASN1Error {
    ASN1Error::new(ASN1ErrorKind::Invalid)
}

fn skip_rest(fields: &mut BERReaderSeq<'_, '_>) -> ASN1Result<()> {
    while fields.read_optional(|field| field.read_der())?.is_some() {}
    Ok(())
}

/// Reads a type and its octet string, as in a `ContentInfo` or a `CertBag`.
fn read_wrapped(reader: BERReader<'_, '_>) -> ASN1Result<Vec<u8>> {
    reader.read_sequence(|fields| {
        fields.next().read_oid()?;
        fields.next().read_tagged(Tag::context(0), |value| value.read_bytes())
    })
}

fn read_bag(reader: BERReader<'_, '_>, contents: &mut Contents) -> ASN1Result<()> {
    reader.read_sequence(|fields| {
        let kind = fields.next().read_oid()?;
        fields.next().read_tagged(Tag::context(0), |value| {
            match kind.components().as_slice() {
                CERTIFICATE_BAG => contents.certificates.push(read_wrapped(value)?),
                SHROUDED_KEY_BAG => contents.keys.push(read_key(value)?),
                _ => drop(value.read_der()?),
            }
            Ok(())
        })?;
        skip_rest(fields)
    })
}

/// Reads an `AlgorithmIdentifier` whose algorithm is fixed, and returns its parameters.
fn read_parameters<T>(
    reader: BERReader<'_, '_>,
    read: impl FnOnce(BERReader<'_, '_>) -> ASN1Result<T>,
) -> ASN1Result<T> {
    reader.read_sequence(|fields| {
        fields.next().read_oid()?;
        read(fields.next())
    })
}

/// Decrypts an `EncryptedPrivateKeyInfo` with PBES2 (RFC 8018).
fn read_key(reader: BERReader<'_, '_>) -> ASN1Result<Vec<u8>> {
    reader.read_sequence(|fields| {
        let (secret, iv) = read_parameters(fields.next(), |scheme| {
            scheme.read_sequence(|steps| {
                let secret = read_parameters(steps.next(), derive_secret)?;
                Ok((secret, read_parameters(steps.next(), |iv| iv.read_bytes())?))
            })
        })?;
        let mut encrypted = fields.next().read_bytes()?;
        let cipher =
            cbc::Decryptor::<aes::Aes256>::new_from_slices(&secret, &iv).map_err(|_| invalid())?;
        Ok(cipher.decrypt_padded::<Pkcs7>(&mut encrypted).map_err(|_| invalid())?.to_vec())
    })
}

fn derive_secret(reader: BERReader<'_, '_>) -> ASN1Result<[u8; 32]> {
    reader.read_sequence(|fields| {
        let salt = fields.next().read_bytes()?;
        let iterations = NonZeroU32::new(fields.next().read_u32()?).ok_or_else(invalid)?;
        let _key_length = fields.read_optional(|length| length.read_u32())?;
        let hash = fields.read_optional(|hash| {
            hash.read_sequence(|parts| {
                let algorithm = parts.next().read_oid()?;
                skip_rest(parts)?;
                Ok(algorithm)
            })
        })?;
        let algorithm = match hash.as_ref().map(|hash| hash.components().as_slice()) {
            None | Some(HMAC_WITH_SHA1) => pbkdf2::PBKDF2_HMAC_SHA1,
            Some(HMAC_WITH_SHA256) => pbkdf2::PBKDF2_HMAC_SHA256,
            Some(_) => return Err(invalid()),
        };
        let mut secret = [0; 32];
        pbkdf2::derive(algorithm, iterations, &salt, PASSWORD.as_bytes(), &mut secret);
        Ok(secret)
    })
}
