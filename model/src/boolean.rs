//! Booleans as configurations, agents' metadata and command lines spell them.

const TRUE: [&str; 5] = ["true", "1", "yes", "on", "y"];
const FALSE: [&str; 5] = ["false", "0", "no", "off", "n"];

/// All spellings, in the order in which messages list them.
pub const BOOLEANS: [&str; 10] = ["0", "1", "false", "n", "no", "off", "on", "true", "y", "yes"];

/// Reads a boolean, in upper or lower case; other texts, also one with a space, are none.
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

/// Tells whether a text says true. One that is no boolean does not.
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
