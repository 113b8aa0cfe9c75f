//! Decodes XML files according to their declared encoding.

use std::borrow::Cow;

use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE};

/// An error from decoding an XML file.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum EncodingError {
    /// The XML declaration names an unknown encoding.
    #[error("its first line declares the unsupported encoding `{0}`; save it as UTF-8")]
    Unknown(String),
    /// The file contains bytes that are invalid in its encoding.
    #[error(
        "line {line} is not valid {encoding}; save it as UTF-8, or name its encoding in the \
         first line: <?xml version=\"1.0\" encoding=\"…\"?>"
    )]
    InvalidBytes {
        /// The expected encoding.
        encoding: &'static str,
        /// The number of the first line with invalid bytes.
        line: usize,
    },
}

const UTF_8_MARK: &[u8] = "\u{feff}".as_bytes();

/// Decodes an XML file. The encoding comes from the byte-order mark or else the XML declaration,
/// and defaults to UTF-8.
///
/// # Errors
/// Returns an error if the encoding is unknown or the bytes are invalid in it.
pub fn decode(bytes: Vec<u8>) -> Result<String, EncodingError> {
    let encoding = match Encoding::for_bom(&bytes) {
        Some((encoding, _)) => encoding,
        None => detect_without_bom(&bytes)?,
    };
    if encoding == UTF_8 {
        // Nearly all files are UTF-8, so avoid a copy.
        let mut bytes = bytes;
        if bytes.starts_with(UTF_8_MARK) {
            bytes.drain(..UTF_8_MARK.len());
        }
        return String::from_utf8(bytes).map_err(|error| {
            let good = &error.as_bytes()[..error.utf8_error().valid_up_to()];
            let line = good.iter().filter(|byte| **byte == b'\n').count() + 1;
            EncodingError::InvalidBytes { encoding: "UTF-8", line }
        });
    }
    let (text, _, has_errors) = encoding.decode(&bytes);
    if has_errors {
        let before = text.split(char::REPLACEMENT_CHARACTER).next().unwrap_or_default();
        let line = before.matches('\n').count() + 1;
        return Err(EncodingError::InvalidBytes { encoding: encoding.name(), line });
    }
    Ok(match text {
        Cow::Owned(text) => text,
        Cow::Borrowed(text) => text.to_owned(),
    })
}

/// Detects the encoding of a file that has no byte-order mark.
fn detect_without_bom(bytes: &[u8]) -> Result<&'static Encoding, EncodingError> {
    match bytes {
        [b'<', 0, ..] => return Ok(UTF_16LE),
        [0, b'<', ..] => return Ok(UTF_16BE),
        _ => {}
    }
    let Some(label) = declared_encoding(bytes) else { return Ok(UTF_8) };
    match Encoding::for_label(label) {
        // Use UTF-8 if the declaration claims UTF-16. It was readable as ASCII, so the claim is
        // wrong.
        Some(encoding) if [UTF_16LE, UTF_16BE].contains(&encoding) => Ok(UTF_8),
        Some(encoding) => Ok(encoding),
        None => Err(EncodingError::Unknown(String::from_utf8_lossy(label).into_owned())),
    }
}

/// Returns the encoding that `<?xml … encoding="…"?>` names.
fn declared_encoding(bytes: &[u8]) -> Option<&[u8]> {
    /// The maximum supported length of the XML declaration.
    const LENGTH_MAX: usize = 200;
    let declaration = bytes.strip_prefix(b"<?xml")?;
    let declaration = &declaration[..declaration.len().min(LENGTH_MAX)];
    let end = declaration.windows(2).position(|two| two == b"?>")?;
    let text = &declaration[..end];
    let name = b"encoding";
    let at = text.windows(name.len()).position(|word| word == name)? + name.len();
    let value = text[at..].trim_ascii_start().strip_prefix(b"=")?.trim_ascii_start();
    let (quote, value) = value.split_first()?;
    value.split(|byte| byte == quote).next()
}

#[cfg(test)]
mod tests {
    use super::{EncodingError, decode};

    const TEXT: &str = "<a b=\"Grüße\"/>\r\n";

    fn utf_16(text: &str, to_bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
        text.encode_utf16().flat_map(to_bytes).collect()
    }

    #[test]
    fn a_file_is_read_in_the_encoding_that_it_names() {
        let latin = |label: &str| {
            let mut bytes = format!("<?xml version='1.0' encoding = \"{label}\" ?>\n").into_bytes();
            bytes.extend(TEXT.chars().map(|c| u8::try_from(u32::from(c)).unwrap()));
            bytes
        };
        for label in ["ISO-8859-1", "iso-8859-15", "windows-1252", "Latin1"] {
            assert!(decode(latin(label)).unwrap().ends_with(TEXT), "{label}");
        }
        let declared_encoding = format!("<?xml version=\"1.0\" encoding=\"UTF-8\"?>{TEXT}");
        assert_eq!(decode(declared_encoding.clone().into_bytes()).unwrap(), declared_encoding);
        assert_eq!(decode(TEXT.into()).unwrap(), TEXT);
        for to_bytes in [u16::to_le_bytes, u16::to_be_bytes] {
            let declared_encoding = format!("<?xml version=\"1.0\" encoding=\"UTF-16\"?>{TEXT}");
            assert_eq!(decode(utf_16(&declared_encoding, to_bytes)).unwrap(), declared_encoding);
            assert_eq!(decode(utf_16(&format!("\u{feff}{TEXT}"), to_bytes)).unwrap(), TEXT);
        }
        assert_eq!(decode(format!("\u{feff}{TEXT}").into_bytes()).unwrap(), TEXT);
    }

    #[test]
    fn an_encoding_error_names_the_encoding_or_the_line() {
        let refused = |bytes: &[u8]| decode(bytes.to_vec()).unwrap_err();
        assert_eq!(
            refused(b"<a>\n<b c='Gr\xfc\xdfe'/></a>"),
            EncodingError::InvalidBytes { encoding: "UTF-8", line: 2 }
        );
        assert_eq!(
            refused(b"<?xml version='1.0' encoding='klingon'?><a/>"),
            EncodingError::Unknown("klingon".to_owned())
        );
        assert_eq!(
            refused(b"<\0a\0/\0>\0\x00\xd8<\0"),
            EncodingError::InvalidBytes { encoding: "UTF-16LE", line: 1 }
        );
    }
}
