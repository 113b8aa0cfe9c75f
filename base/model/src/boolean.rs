//! Parses booleans as written in the CIB, in agent metadata and on command lines.

const TRUE: [&str; 5] = ["true", "1", "yes", "on", "y"];
const FALSE: [&str; 5] = ["false", "0", "no", "off", "n"];

/// All accepted spellings, in the order in which error messages list them.
pub const BOOLEANS: [&str; 10] = ["0", "1", "false", "n", "no", "off", "on", "true", "y", "yes"];

/// Parses a boolean, ignoring case. Returns `None` for any other text, including text with
/// surrounding spaces.
pub fn read_boolean(text: &str) -> Option<bool> {
    let is = |word: &&str| text.eq_ignore_ascii_case(word);
    if TRUE.iter().any(&is) {
        Some(true)
    } else if FALSE.iter().any(is) {
        Some(false)
    } else {
        None
    }
}

/// Returns `true` if `text` is a spelling of true. Invalid text counts as false.
pub fn is_true(text: &str) -> bool {
    read_boolean(text).unwrap_or(false)
}

#[cfg(test)]
mod tests {
    use super::read_boolean;

    #[test]
    fn words_and_digits_in_any_case_are_booleans() {
        for text in ["true", "TRUE", "on", "Yes", "y", "1"] {
            assert_eq!(read_boolean(text), Some(true), "{text}");
        }
        for text in ["false", "False", "off", "no", "N", "0"] {
            assert_eq!(read_boolean(text), Some(false), "{text}");
        }
        assert!(super::BOOLEANS.iter().all(|text| read_boolean(text).is_some()));
        for text in ["", "t", "enable", "2", "01", " true", "true ", "nope"] {
            assert_eq!(read_boolean(text), None, "{text}");
        }
    }
}
