//! Decodes `corosync.conf` from the encodings and line endings that editors produce.

use super::problem::{ConfError, Problem};

/// Decodes a UTF-8 or UTF-16 file and converts its line endings to LF.
///
/// Comments may use any encoding. Invalid UTF-8 elsewhere is an error, because its meaning is
/// ambiguous.
pub fn decode(bytes: &[u8], file: &str) -> Result<String, ConfError> {
    let text = match bytes {
        [0xef, 0xbb, 0xbf, rest @ ..] => utf8(rest),
        [0xff, 0xfe, rest @ ..] => utf16(rest, u16::from_le_bytes),
        [0xfe, 0xff, rest @ ..] => utf16(rest, u16::from_be_bytes),
        // Without a byte-order mark, detect UTF-16 from the first character, which is always ASCII.
        [first, 0, ..] if *first != 0 => utf16(bytes, u16::from_le_bytes),
        [0, second, ..] if *second != 0 => utf16(bytes, u16::from_be_bytes),
        _ => utf8(bytes),
    };
    let text =
        text.map_err(|problem| ConfError { file: file.to_owned(), problems: vec![problem] })?;
    Ok(if text.contains('\r') { text.replace("\r\n", "\n").replace('\r', "\n") } else { text })
}

fn utf16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> Result<String, Problem> {
    let (pairs, rest) = bytes.as_chunks::<2>();
    let text = String::from_utf16(&pairs.iter().map(|pair| unit(*pair)).collect::<Vec<_>>());
    text.ok().filter(|_| rest.is_empty()).ok_or_else(|| {
        Problem::error(None, "the file is damaged UTF-16 text; save it again as UTF-8")
    })
}

fn utf8(bytes: &[u8]) -> Result<String, Problem> {
    if let Ok(text) = std::str::from_utf8(bytes) {
        return Ok(text.to_owned());
    }
    let mut text = String::with_capacity(bytes.len());
    for (line, number) in bytes.split_inclusive(|byte| *byte == b'\n').zip(1_u32..) {
        match std::str::from_utf8(line) {
            Ok(line) => text.push_str(line),
            Err(_) if line.trim_ascii_start().starts_with(b"#") => {
                // Decode the comment as Latin-1, in which every byte is valid.
                text.extend(line.iter().map(|byte| char::from(*byte)));
            }
            Err(error) => {
                let before = String::from_utf8_lossy(&line[..error.valid_up_to()]);
                return Err(Problem::error(
                    number,
                    format!(
                        "the character after '{}' is not UTF-8; save the file as UTF-8, or convert \
                         it, for example with 'iconv -f WINDOWS-1252 -t UTF-8'",
                        before.trim_start()
                    ),
                ));
            }
        }
    }
    Ok(text)
}

#[cfg(test)]
mod tests {
    use super::decode;

    const TEXT: &str = "totem {\n    cluster_name: m\u{fc}\n}\n";

    #[test]
    fn a_file_is_the_same_text_however_it_was_saved() {
        let utf16 = |unit: fn(u16) -> [u8; 2], mark: &str| -> Vec<u8> {
            format!("{mark}{TEXT}").encode_utf16().flat_map(unit).collect()
        };
        for (bytes, how) in [
            (TEXT.into(), "as it is"),
            (format!("\u{feff}{TEXT}").into_bytes(), "with a byte order mark"),
            (TEXT.replace('\n', "\r\n").into_bytes(), "with Windows' ends of lines"),
            (TEXT.replace('\n', "\r").into_bytes(), "with old Macs' ends of lines"),
            (utf16(u16::to_le_bytes, "\u{feff}"), "UTF-16LE"),
            (utf16(u16::to_be_bytes, "\u{feff}"), "UTF-16BE"),
            (utf16(u16::to_le_bytes, ""), "UTF-16LE without a mark"),
            (utf16(u16::to_be_bytes, ""), "UTF-16BE without a mark"),
        ] {
            assert_eq!(decode(&bytes, "corosync.conf").as_deref(), Ok(TEXT), "{how}");
        }
    }

    #[test]
    fn another_encoding_is_refused_with_its_line_and_harmless_in_a_comment() {
        let refusal =
            decode(b"totem {\n    cluster_name: m\xfc\n}\n", "corosync.conf").unwrap_err();
        assert_eq!(
            refusal.to_string(),
            "corosync.conf:2: the character after 'cluster_name: m' is not UTF-8; save the file \
             as UTF-8, or convert it, for example with 'iconv -f WINDOWS-1252 -t UTF-8'"
        );
        let commented = decode(b"  # f\xfcr uns\ntotem {\n}\n", "corosync.conf").unwrap();
        assert_eq!(commented, "  # f\u{fc}r uns\ntotem {\n}\n");
        assert!(decode(b"t\0o\0t", "corosync.conf").unwrap_err().to_string().contains("damaged"));
    }
}
