//! Parses ASN.1 with yasna, after a check of all lengths.
//!
//! yasna overflows, and so panics, when it skips an element with a huge length. The input can be a
//! damaged file, or come from a server that is not yet trusted.

use yasna::{ASN1Result, BERMode, BERReader};

use super::error::Defect;

/// The bit of an identifier that marks an element which contains other elements.
const CONSTRUCTED: u8 = 0x20;

/// The tag number which says that the real number follows in further bytes.
const LONG_TAG: u8 = 0x1f;

/// Parses all of `bytes` with `read`.
pub(super) fn parse<'a, T, F>(bytes: &'a [u8], mode: BERMode, read: F) -> Result<T, Defect>
where
    F: for<'b> FnOnce(BERReader<'a, 'b>) -> ASN1Result<T>,
{
    check_lengths(bytes).ok_or(Defect::Length)?;
    yasna::parse_ber_general(bytes, mode, read).map_err(|_| Defect::Structure)
}

/// Returns `None` unless each element fits into the one that contains it.
fn check_lengths(bytes: &[u8]) -> Option<()> {
    let mut pending = vec![bytes];
    while let Some(elements) = pending.pop() {
        let Some((&identifier, mut rest)) = elements.split_first() else { continue };
        if identifier & LONG_TAG == LONG_TAG {
            let last = rest.iter().position(|byte| *byte < 0x80)?;
            rest = &rest[last + 1..];
        }
        let (content, rest) = split_content(rest)?;
        pending.push(rest);
        if identifier & CONSTRUCTED != 0 {
            pending.push(content);
        }
    }
    Some(())
}

/// Reads a length, and returns that many bytes and the rest. An indefinite length counts as 0, so
/// the content is checked as a part of the rest.
fn split_content(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    let (&first, rest) = bytes.split_first()?;
    if first < 0x80 {
        return rest.split_at_checked(usize::from(first));
    }
    let (digits, rest) = rest.split_at_checked(usize::from(first - 0x80))?;
    let append = |sum: usize, digit: &u8| sum.checked_mul(256)?.checked_add(usize::from(*digit));
    rest.split_at_checked(digits.iter().try_fold(0, append)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Skips the only element of a sequence, and returns it.
    fn skip(bytes: &[u8]) -> Result<Vec<u8>, Defect> {
        parse(bytes, BERMode::Ber, |file| file.read_sequence(|parts| parts.next().read_der()))
    }

    #[test]
    fn a_huge_length_is_refused_wherever_it_stands() {
        let starts: [&[u8]; 4] = [
            &[0x30, 10, 0x02],
            &[0x30, 0x80, 0x02],
            &[0x30, 12, 0x1f, 0x81, 0x01],
            &[0x30, 0x80, 0x30, 0x80, 0x30, 0x00, 0x02],
        ];
        for start in starts {
            let mut bytes = start.to_vec();
            bytes.push(0x88);
            bytes.extend(u64::MAX.to_be_bytes());
            assert_eq!(skip(&bytes), Err(Defect::Length), "{start:?}");
        }
    }

    #[test]
    fn all_forms_of_lengths_and_tags_are_accepted() {
        assert_eq!(skip(&[0x30, 3, 0x04, 1, 0xff]), Ok(vec![0x04, 1, 0xff]));
        assert_eq!(skip(&[0x30, 0x81, 2, 0x05, 0]), Ok(vec![0x05, 0]));
        assert_eq!(skip(&[0x30, 0x80, 0x1f, 0x81, 1, 0, 0, 0]), Ok(vec![0x1f, 0x81, 1, 0]));
        assert_eq!(skip(&[0x05, 0]), Err(Defect::Structure));
    }
}
