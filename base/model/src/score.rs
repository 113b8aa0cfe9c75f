//! Pacemaker scores: integers between -1,000,000 and 1,000,000, where the limits stand for
//! infinity.

use std::fmt;
use std::ops::{Add, Neg};
use std::str::FromStr;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A Pacemaker score. Addition saturates, and `-INFINITY` plus any score is `-INFINITY`.
#[derive(
    Clone,
    Copy,
    Debug,
    Default,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Hash,
    Serialize,
    Deserialize,
    JsonSchema,
)]
pub struct Score(i32);

impl Score {
    /// The score of a mandatory preference.
    pub const INFINITY: Self = Self(1_000_000);
    /// The score of a prohibition.
    pub const MINUS_INFINITY: Self = Self(-1_000_000);
    /// No preference.
    pub const ZERO: Self = Self(0);

    /// Builds a score, saturating at ±1,000,000.
    pub fn new(value: i64) -> Self {
        let bounded = value.clamp(-1_000_000, 1_000_000);
        Self(i32::try_from(bounded).unwrap_or_default())
    }

    /// Returns the number, within ±1,000,000.
    pub fn value(self) -> i32 {
        self.0
    }

    /// Returns `true` if the score is `+INFINITY`.
    pub fn is_infinite(self) -> bool {
        self == Self::INFINITY
    }

    /// Returns `true` if all of `text` is a valid score, as the CIB schema and pcs require.
    pub fn is_exact(text: &str) -> bool {
        let bare = text.strip_prefix(['+', '-']).unwrap_or(text);
        bare == "INFINITY" || (!bare.is_empty() && bare.bytes().all(|b| b.is_ascii_digit()))
    }

    /// Returns `true` if the score is `-INFINITY`.
    pub fn forbids(self) -> bool {
        self == Self::MINUS_INFINITY
    }
}

impl Add for Score {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        if self.forbids() || other.forbids() {
            Self::MINUS_INFINITY
        } else if self.is_infinite() || other.is_infinite() {
            Self::INFINITY
        } else {
            Self::new(i64::from(self.0) + i64::from(other.0))
        }
    }
}

impl Neg for Score {
    type Output = Self;

    fn neg(self) -> Self {
        Self(-self.0)
    }
}

impl fmt::Display for Score {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::INFINITY => f.pad("INFINITY"),
            Self::MINUS_INFINITY => f.pad("-INFINITY"),
            Self(n) => fmt::Display::fmt(&n, f),
        }
    }
}

/// The error for a string that is not a valid score.
#[derive(Debug, Clone, thiserror::Error)]
#[error("`{0}` is not a score (a number, INFINITY or -INFINITY)")]
pub struct NotAScore(pub String);

impl FromStr for Score {
    type Err = NotAScore;

    /// Parses `INFINITY`, `+INFINITY`, `-INFINITY` or a leading integer, as Pacemaker does. Use
    /// [`Score::is_exact`] to reject trailing characters.
    fn from_str(text: &str) -> Result<Self, NotAScore> {
        match text {
            "INFINITY" | "+INFINITY" => return Ok(Self::INFINITY),
            "-INFINITY" => return Ok(Self::MINUS_INFINITY),
            _ => {}
        }
        if let Some(number) = leading_number(text) {
            return Ok(Self::new(number));
        }
        let trimmed = text.trim_start();
        let digits = trimmed.strip_prefix(['+', '-']).unwrap_or(trimmed);
        if !digits.starts_with(|c: char| c.is_ascii_digit()) {
            return Err(NotAScore(text.to_owned()));
        }
        // The number overflows `i64`.
        Ok(if trimmed.starts_with('-') { Self::MINUS_INFINITY } else { Self::INFINITY })
    }
}

/// Parses the integer at the start of `text`. Returns `None` if there is no integer or it
/// overflows.
pub fn leading_number(text: &str) -> Option<i64> {
    /// The number of decimal digits that always fit in an `i64`.
    const DIGITS_MAX: usize = 18;
    let digits = text.as_bytes();
    if (1..=DIGITS_MAX).contains(&digits.len()) && digits.iter().all(u8::is_ascii_digit) {
        // This fast path covers nearly all values, and an operation history has thousands.
        return Some(digits.iter().fold(0, |sum, digit| sum * 10 + i64::from(digit - b'0')));
    }
    let text = text.trim();
    let end = text
        .char_indices()
        .find(|(at, c)| !(c.is_ascii_digit() || (*at == 0 && (*c == '-' || *c == '+'))))
        .map_or(text.len(), |(at, _)| at);
    text[..end].trim_start_matches('+').parse().ok()
}

#[cfg(test)]
mod tests {
    use super::{Score, leading_number};

    #[test]
    fn minus_infinity_wins_and_sums_saturate() {
        let add = |a: i64, b: i64| (Score::new(a) + Score::new(b)).value();
        assert_eq!(add(1_000_000, -1_000_000), -1_000_000);
        assert_eq!(add(1_000_000, -500), 1_000_000);
        assert_eq!(add(900_000, 200_000), 1_000_000);
    }

    /// The expected values are those that Pacemaker's scheduler parses.
    #[test]
    fn scores_are_read_as_pacemaker_reads_them() {
        for (text, value) in [
            ("INFINITY", 1_000_000),
            ("+INFINITY", 1_000_000),
            ("-INFINITY", -1_000_000),
            ("1000001", 1_000_000),
            ("-2000000", -1_000_000),
            ("99999999999999999999", 1_000_000),
            ("-99999999999999999999", -1_000_000),
            ("100.5", 100),
            ("1e3", 1),
            (" 5", 5),
            ("+5", 5),
            ("-5", -5),
            ("010", 10),
            ("10x", 10),
        ] {
            assert_eq!(text.parse::<Score>().unwrap().value(), value, "{text}");
        }
        for text in ["", "infinity", "-Infinity", "INFINITY ", "inf", "red", "x10", "--5", "+ 5"] {
            assert!(text.parse::<Score>().is_err(), "{text}");
        }
        assert!(["5", "+5", "-INFINITY"].iter().all(|text| Score::is_exact(text)));
        assert!(!["", "5x", "1.5", " 5", "infinity"].iter().any(|text| Score::is_exact(text)));
    }

    #[test]
    fn leading_number_stops_at_the_first_non_digit() {
        assert_eq!(leading_number("12abc"), Some(12));
        assert_eq!(leading_number(" +12 "), Some(12));
        assert_eq!(leading_number("1700000000"), Some(1_700_000_000));
        assert_eq!(leading_number("999999999999999999"), Some(999_999_999_999_999_999));
        assert_eq!(leading_number("99999999999999999999"), None);
        assert_eq!(leading_number(""), None);
        assert_eq!(leading_number("-3"), Some(-3));
        assert_eq!(leading_number("x"), None);
    }
}
