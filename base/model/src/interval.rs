//! Parses intervals and timeouts in the syntax of the CIB and the command line.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

/// A duration in milliseconds, such as the value of `interval` or `timeout`.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub struct Interval(pub u64);

impl fmt::Display for Interval {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.0.is_multiple_of(1000) {
            write!(f, "{}s", self.0 / 1000)
        } else {
            write!(f, "{}ms", self.0)
        }
    }
}

/// The error for a string that is not a valid duration.
#[derive(Debug, Clone, thiserror::Error)]
#[error("`{0}` is not a valid duration (such as 30s, 500ms, 2min, 1h or PT30S)")]
pub struct NotAnInterval(pub String);

/// The maximum duration, more than a century. Longer durations are clamped to it so that sums of
/// times never overflow.
const MS_MAX: u64 = (u32::MAX as u64) * 1000;

/// The unit names that [`Interval::is_exact`] accepts.
const UNITS: [&str; 21] = [
    "", "us", "usec", "ms", "msec", "msecs", "s", "sec", "secs", "second", "seconds", "m", "min",
    "mins", "minute", "minutes", "h", "hr", "hrs", "hour", "hours",
];

impl Interval {
    /// Formats the duration for a reader, such as `340 ms`, `2.4 s` or `1 min 20 s`. Unlike
    /// `Display`, it rounds down, and the result cannot be parsed.
    pub fn readable(self) -> String {
        let ms = self.0;
        match ms {
            0..1_000 => format!("{ms} ms"),
            1_000..60_000 => format!("{}.{} s", ms / 1_000, ms % 1_000 / 100),
            _ => format!("{} min {} s", ms / 60_000, ms % 60_000 / 1_000),
        }
    }

    /// Returns `true` if parsing `text` ignores or misreads no part of it.
    ///
    /// As in Pacemaker, the parser reads `5m30s` as 5 minutes and `10milliseconds` as 10 minutes,
    /// so neither is exact.
    pub fn is_exact(text: &str) -> bool {
        let text = text.trim();
        if text.starts_with('P') {
            return text.parse::<Self>().is_ok();
        }
        let digits = text.find(|c: char| !c.is_ascii_digit()).unwrap_or(text.len());
        let unit = text[digits..].trim().to_ascii_lowercase();
        digits > 0 && UNITS.contains(&unit.as_str())
    }
}

impl FromStr for Interval {
    type Err = NotAnInterval;

    /// Parses a number with an optional unit as Pacemaker does, or an ISO 8601 duration
    /// (`P1DT2H3M4S`).
    ///
    /// Decimals are truncated. The unit is matched case-insensitively by its prefix: `ms`, `us`,
    /// `s`, `m` or `h`. The default unit is seconds.
    fn from_str(text: &str) -> Result<Self, NotAnInterval> {
        let refuse = || NotAnInterval(text.to_owned());
        let trimmed = text.trim();
        let ms = if trimmed.starts_with('P') {
            iso_duration_ms(trimmed).ok_or_else(refuse)?
        } else {
            number_with_unit_ms(trimmed).ok_or_else(refuse)?
        };
        Ok(Self(ms.min(MS_MAX)))
    }
}

fn number_with_unit_ms(text: &str) -> Option<u64> {
    let text = text.strip_prefix('+').unwrap_or(text);
    let (number, rest) = split_digits(text);
    if number.is_empty() {
        return None;
    }
    let number: u64 = number.parse().unwrap_or(u64::MAX); // more digits than fit are a lot
    let rest = rest.strip_prefix('.').map_or(rest, |decimals| split_digits(decimals).1);
    let unit = rest.trim_start().as_bytes();
    let begins = |with: &str| {
        unit.get(..with.len()).is_some_and(|start| start.eq_ignore_ascii_case(with.as_bytes()))
    };
    let factor = if unit.is_empty() || begins("s") {
        1000
    } else if begins("ms") {
        1
    } else if begins("us") {
        return Some(number / 1000);
    } else if begins("m") {
        60_000
    } else if begins("h") {
        3_600_000
    } else {
        return None;
    };
    Some(number.saturating_mul(factor))
}

fn split_digits(text: &str) -> (&str, &str) {
    text.split_at(text.find(|c: char| !c.is_ascii_digit()).unwrap_or(text.len()))
}

/// Converts an ISO 8601 duration to milliseconds. A year counts as 365 days and a month as 30.
///
/// The `T` is optional before hours and seconds, because existing CIBs contain unambiguous values
/// such as `P10S`.
fn iso_duration_ms(text: &str) -> Option<u64> {
    let mut rest = text.strip_prefix('P')?;
    let mut in_time = false;
    let mut total: u64 = 0;
    let mut parts = 0;
    while !rest.is_empty() {
        if let Some(after) = rest.strip_prefix('T') {
            in_time = true;
            rest = after;
            continue;
        }
        let digits = rest.find(|c: char| !c.is_ascii_digit())?;
        let number: u64 = rest[..digits].parse().ok()?;
        let mut tail = rest[digits..].chars();
        let seconds: u64 = match (tail.next()?, in_time) {
            ('Y', false) => 365 * 86_400,
            ('M', false) => 30 * 86_400,
            ('W', false) => 7 * 86_400,
            ('D', false) => 86_400,
            ('H', _) => 3_600,
            ('M', true) => 60,
            ('S', _) => 1,
            _ => return None,
        };
        total = total.checked_add(number.checked_mul(seconds)?.checked_mul(1000)?)?;
        parts += 1;
        rest = tail.as_str();
    }
    (parts > 0).then_some(total)
}

#[cfg(test)]
mod tests {
    use super::Interval;

    /// The expected values are those that Pacemaker's scheduler parses.
    #[test]
    fn spans_are_read_as_pacemaker_reads_them() {
        for (texts, ms) in [
            (&["10ms", "10msec", "10msecs", "10 ms", "10MS"][..], 10),
            (&["10", "10s", "10sec", "10secs", "10second", "10 seconds", "10S", "10sx"], 10_000),
            (&["10m", "10min", "10mins", "10minute", "10minutes", "10Min", "10 min"], 600_000),
            (&["10h", "10hr", "10hrs", "10hour", "10hours", "10H"], 36_000_000),
            (&["10000us", "10000usec"], 10),
            (&["1.5s", "1.5", " 1 ", "+1s", "01"], 1000),
            (&["1.9ms", "1500us"], 1),
            (&["0", "0s", "0.5", "999us"], 0),
            (&["5m30s", "5min 30s"], 300_000),
            (&["10milliseconds", "10microseconds"], 600_000),
            (&["99999999999h", "99999999999999999999"], super::MS_MAX),
        ] {
            for text in texts {
                assert_eq!(text.parse::<Interval>().unwrap(), Interval(ms), "{text}");
            }
        }
        for text in [
            "",
            "banana",
            "10 parsecs",
            "10d",
            "10days",
            "10w",
            "10u",
            "P",
            "-3s",
            ".5s",
            "5,5",
            "1e3",
            "10µs",
        ] {
            assert!(text.parse::<Interval>().is_err(), "{text}");
        }
    }

    #[test]
    fn iso_durations_are_read() {
        for (text, ms) in [
            ("PT1M30S", 90_000),
            ("P1DT1H", 90_000_000),
            ("P10S", 10_000),
            ("P1W", 604_800_000),
            ("PT100000H", 360_000_000_000),
        ] {
            assert_eq!(text.parse::<Interval>().unwrap(), Interval(ms), "{text}");
        }
    }

    #[test]
    fn ambiguous_intervals_are_not_exact() {
        for text in ["30", "30s", "10 Seconds", "5min", "2hours", "500ms", "PT5M"] {
            assert!(Interval::is_exact(text), "{text}");
        }
        for text in ["5m30s", "10milliseconds", "1.5s", "5sx", "P", ""] {
            assert!(!Interval::is_exact(text), "{text}");
        }
    }
}
