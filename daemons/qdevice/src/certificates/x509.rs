//! Reads the common name and the validity of a certificate, which rustls does not expose.

use model::WallTime;
use yasna::{ASN1Error, ASN1ErrorKind, ASN1Result, BERMode, BERReader, Tag};

use super::asn1;
use super::error::Defect;

const COMMON_NAME: &[u64] = &[2, 5, 4, 3];

/// The subject's common name and the validity of a certificate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Summary {
    pub(crate) common_name: Option<String>,
    pub(crate) not_before: WallTime,
    pub(crate) not_after: WallTime,
}

impl Summary {
    /// Returns `None` unless `der` is a certificate.
    pub(crate) fn of(der: &[u8]) -> Option<Self> {
        Self::parse(der).ok()
    }

    /// Reads a certificate in DER.
    pub(super) fn parse(der: &[u8]) -> Result<Self, Defect> {
        asn1::parse(der, BERMode::Der, |certificate| {
            certificate.read_sequence(|parts| {
                let summary = read_signed_part(parts.next())?;
                let (_algorithm, _signature) = (parts.next().read_der()?, parts.next().read_der()?);
                Ok(summary)
            })
        })
    }
}

fn read_signed_part(reader: BERReader<'_, '_>) -> ASN1Result<Summary> {
    reader.read_sequence(|fields| {
        fields.read_optional(|version| version.read_tagged(Tag::context(0), |v| v.read_u8()))?;
        // The serial number, the signature algorithm and the issuer.
        for _ in 0..3 {
            fields.next().read_der()?;
        }
        let (not_before, not_after) = fields
            .next()
            .read_sequence(|times| Ok((read_time(times.next())?, read_time(times.next())?)))?;
        let common_name = read_common_name(fields.next())?;
        while fields.read_optional(|rest| rest.read_der())?.is_some() {}
        Ok(Summary { common_name, not_before, not_after })
    })
}

fn read_time(reader: BERReader<'_, '_>) -> ASN1Result<WallTime> {
    let value = reader.read_tagged_der()?;
    let text = String::from_utf8_lossy(value.value());
    // RFC 5280, section 4.1.2.5: a two-digit year is between 1950 and 2049.
    let century = match value.tag() {
        yasna::tags::TAG_UTCTIME if &*text < "50" => "20",
        yasna::tags::TAG_UTCTIME => "19",
        _ => "",
    };
    let time = jiff::civil::DateTime::strptime("%Y%m%d%H%M%SZ", format!("{century}{text}"))
        .and_then(|time| jiff::tz::Offset::UTC.to_timestamp(time))
        .map_err(|_| ASN1Error::new(ASN1ErrorKind::Invalid))?;
    Ok(WallTime::from_secs(time.as_second()))
}

fn read_common_name(reader: BERReader<'_, '_>) -> ASN1Result<Option<String>> {
    let mut name = None;
    reader.read_sequence_of(|set| {
        set.read_set_of(|attribute| {
            attribute.read_sequence(|pair| {
                let (kind, value) = (pair.next().read_oid()?, pair.next().read_tagged_der()?);
                if kind.components() == COMMON_NAME {
                    name = Some(String::from_utf8_lossy(value.value()).into_owned());
                }
                Ok(())
            })
        })
    })?;
    Ok(name)
}
