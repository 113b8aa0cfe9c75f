//! Validates the values in a parsed rule, such as dates, hours and numbers.

use model::calendar::Moment;

use crate::environment::Environment;
use crate::message::Message;
use crate::nvset::Pairs;
use crate::options::ValidValues;
use crate::rule::{self, Expression};

/// The valid fields of a date specification.
const SPECIFICATION: [&str; 10] = [
    "hours",
    "minutes",
    "monthdays",
    "months",
    "seconds",
    "weekdays",
    "weeks",
    "weekyears",
    "yeardays",
    "years",
];

/// The order in which fields are validated, from the longest unit to the shortest.
const FROM_LONG_TO_SHORT: [&str; 11] = [
    "years",
    "weekyears",
    "months",
    "weeks",
    "yeardays",
    "monthdays",
    "weekdays",
    "days",
    "hours",
    "minutes",
    "seconds",
];

/// The valid fields of a duration.
const DURATION: [&str; 7] = ["days", "hours", "minutes", "months", "seconds", "weeks", "years"];

/// Returns the inclusive range of a date specification field, or `None` for years.
fn bounds(part: &str) -> Option<(u64, u64)> {
    match part {
        "hours" => Some((0, 23)),
        "minutes" | "seconds" => Some((0, 59)),
        "monthdays" => Some((1, 31)),
        "months" => Some((1, 12)),
        "weekdays" => Some((1, 7)),
        "weeks" => Some((1, 53)),
        "yeardays" => Some((1, 366)),
        _ => None,
    }
}

impl Environment<'_> {
    /// Parses and validates a rule, and reports any problems. Returns `None` on a syntax error.
    pub(crate) fn parse_rule(&mut self, text: &str) -> Option<Expression> {
        match rule::parse(text) {
            Ok(expression) => {
                for part in expression.walk() {
                    self.check_rule_part(part);
                }
                Some(expression)
            }
            Err(error) => {
                self.error(Message::RuleParseError { rule: text.into(), column: error.column });
                None
            }
        }
    }

    fn check_rule_part(&mut self, part: &Expression) {
        match part {
            Expression::Compared { kind: Some(kind), value, .. } => self.check_typed(kind, value),
            Expression::DateUnary { moment, .. } => {
                self.check_date(moment);
            }
            Expression::DateRange { start, end, duration } => {
                let moments = [start, end].map(|moment| {
                    moment.as_ref().and_then(|text| self.check_date(text).map(|at| (text, at)))
                });
                if let [Some((start, since)), Some((end, until))] = moments
                    && since >= until
                {
                    let (since, until) = (start.clone(), end.clone());
                    self.error(Message::RuleRangeBackwards { since, until });
                }
                self.check_parts(duration, "duration", &DURATION, |_, value| {
                    let good = value.parse::<u64>().is_ok_and(|number| number > 0);
                    (good, "a positive integer".to_owned())
                });
            }
            Expression::DateSpec(parts) => {
                self.check_parts(parts, "datespec", &SPECIFICATION, |name, value| {
                    check_specification(value, bounds(name))
                });
            }
            _ => {}
        }
    }

    /// Checks that a value matches its comparison type: `integer`, `number` or `version`.
    fn check_typed(&mut self, kind: &str, value: &str) {
        let digits = |text: &str| !text.is_empty() && text.bytes().all(|b| b.is_ascii_digit());
        let (good, wanted) = match kind {
            "integer" => (digits(value.strip_prefix(['+', '-']).unwrap_or(value)), "an integer"),
            "number" => (
                value.parse::<f64>().is_ok() && value.bytes().any(|b| b.is_ascii_digit()),
                "a floating-point number",
            ),
            "version" => {
                (value.split('.').all(digits), "a version number (e.g. 1, 1.2, 1.23.45, ...)")
            }
            _ => return,
        };
        self.check_value(&format!("{kind} attribute"), value, good, ValidValues::Words(wanted));
    }

    /// Validates a date and returns it as Unix time.
    fn check_date(&mut self, text: &str) -> Option<i64> {
        let moment = moment(text);
        self.check_value("date", text, moment.is_some(), ValidValues::Words("ISO 8601 date"));
        moment
    }

    /// Validates fields such as `hours=9-16 weekdays=1-5`. Reports bad values first, then unknown
    /// names, then duplicates.
    fn check_parts(
        &mut self,
        parts: &Pairs,
        kind: &str,
        known: &[&str],
        validate: impl Fn(&str, &str) -> (bool, String),
    ) {
        let is_known = |name: &str| known.contains(&name);
        let mut sorted: Vec<&(String, String)> = parts.iter().collect();
        sorted.sort_by_key(|(name, _)| name);
        for name in FROM_LONG_TO_SHORT.into_iter().filter(|name| is_known(name)) {
            // If a field is repeated, the last value is the one that applies.
            if let Some((_, value)) = parts.iter().rfind(|(given, _)| given == name) {
                let (good, wanted) = validate(name, value);
                self.check_value(name, value, good, ValidValues::Words(&wanted));
            }
        }
        let unknown = parts.iter().map(|(name, _)| name.as_str()).filter(|name| !is_known(name));
        self.check_names(unknown, known, kind, None);
        let mut twice: Vec<String> = sorted
            .windows(2)
            .filter(|pair| pair[0].0 == pair[1].0)
            .map(|pair| pair[0].0.clone())
            .collect();
        twice.dedup();
        if !twice.is_empty() {
            self.error(Message::RuleDuplicateOptions { names: twice });
        }
    }
}

/// Checks that `text` is a number or an ascending range within `bounds`. Also returns a description
/// of the valid values.
fn check_specification(text: &str, bounds: Option<(u64, u64)>) -> (bool, String) {
    let number = |text: &str| -> Option<u64> {
        text.bytes().all(|b| b.is_ascii_digit()).then(|| text.parse().ok())?
    };
    let inside = |n: u64| bounds.is_none_or(|(first, last)| (first..=last).contains(&n));
    let good = match text.split_once('-') {
        None => number(text).is_some_and(inside),
        Some((low, high)) => match (number(low), number(high)) {
            (Some(low), Some(high)) => low < high && inside(low) && inside(high),
            _ => false,
        },
    };
    let wanted = match bounds {
        None => "an integer or integer-integer".to_owned(),
        Some((first, last)) => {
            format!("{first}..{last} or {first}..{}-{}..{last}", last - 1, first + 1)
        }
    };
    (good, wanted)
}

/// Parses an ISO 8601 date as Unix time. Rejects abbreviated fields, as in `2026-1-1`.
fn moment(text: &str) -> Option<i64> {
    let (date, time) = text.split_once(['T', ' ']).unwrap_or((text, "0"));
    let mut parts = date.split('-');
    let year = parts.next().unwrap_or_default();
    let whole = match year.len() {
        4 => parts.all(|part| matches!((part.len(), part.starts_with('W')), (1..=3, _))),
        7 | 8 => parts.next().is_none(),
        _ => false,
    };
    let two_digits = date.split('-').skip(1).enumerate().all(|(n, part)| {
        // Only the weekday in a week date may have a single digit.
        part.len() != 1 || (n == 1 && date.contains("-W"))
    });
    if !whole || !two_digits || year.starts_with("0000") || time.is_empty() {
        return None;
    }
    Moment::parse(text, Moment::default()).map(|moment| moment.seconds)
}

#[cfg(test)]
mod tests {
    use super::{check_specification, moment};

    #[test]
    fn dates_are_dates() {
        for (text, good) in [
            ("2026-01-01", true),
            ("2026-13-01", false),
            ("2026-02-30", false),
            ("2026-1-1", false),
            ("2026", false),
            ("2026-01", true),
            ("202601", false),
            ("20260101", true),
            ("2026-W01-1", true),
            ("2026-001", true),
            ("x", false),
            ("2026-01-01T10:00:00Z", true),
            ("2026-01-01T25:00:00", false),
            ("2026-01-01Tx", false),
            ("0000-01-01", false),
        ] {
            assert_eq!(moment(text).is_some(), good, "{text}");
        }
    }

    #[test]
    fn a_range_goes_up() {
        let hours = Some((0, 23));
        for (text, bounds, good) in [
            ("9", hours, true),
            ("9-16", hours, true),
            ("16-9", hours, false),
            ("9-9", hours, false),
            ("9-", hours, false),
            ("24", hours, false),
            ("", hours, false),
            ("2026-2030", None, true),
            ("-5", None, false),
        ] {
            assert_eq!(check_specification(text, bounds).0, good, "{text}");
        }
        assert_eq!(check_specification("", hours).1, "0..23 or 0..22-1..23");
    }
}
