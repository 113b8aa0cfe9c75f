//! Validation of option names and values, shared by many commands.

use crate::environment::Environment;
use crate::message::Message;
use crate::report::Report;

pub use model::is_true;

/// Returns `true` if `text` is a valid time interval, such as `1`, `2s`, `3min` or `4h`.
pub fn is_timeout(text: &str) -> bool {
    seconds(text).is_some()
}

/// Parses a time interval and returns it in seconds.
pub fn seconds(text: &str) -> Option<u64> {
    let unit = text.trim_start_matches(|c: char| c.is_ascii_digit());
    if !matches!(unit, "" | "s" | "sec" | "m" | "min" | "h" | "hr") {
        return None;
    }
    text.parse::<model::Interval>().ok().map(|interval| interval.0 / 1000)
}

/// Returns `true` if `text` is a valid score.
pub fn is_score(text: &str) -> bool {
    model::Score::is_exact(text)
}

/// Returns `true` if `text` is a Pacemaker boolean.
pub fn is_boolean(text: &str) -> bool {
    model::read_boolean(text).is_some()
}

/// Converts a Pacemaker boolean to a spelling that the schema allows. Other text is returned
/// unchanged.
pub fn schema_boolean(text: &str) -> String {
    // The schema also allows `0` and `1`, so keep them.
    let word = model::read_boolean(text).filter(|_| !matches!(text, "0" | "1"));
    word.map_or_else(|| text.to_owned(), |word| word.to_string())
}

/// A description of the valid values of an option, for error messages.
#[derive(Clone, Copy, Debug)]
pub enum ValidValues<'a> {
    /// A list of the valid values.
    Choice(&'a [&'a str]),
    /// A free-text description.
    Words(&'a str),
}

/// The description of a Pacemaker boolean.
pub const BOOLEANS: ValidValues<'static> = ValidValues::Words(
    "a pacemaker boolean value: '0', '1', 'false', 'n', 'no', 'off', 'on', 'true', 'y', 'yes'",
);

/// Creates the message for an invalid option value.
pub fn bad_value(name: &str, value: &str, wanted: ValidValues<'_>) -> Message {
    let (choices, words) = match wanted {
        ValidValues::Choice(choices) => (choices.iter().map(|c| (*c).to_owned()).collect(), None),
        ValidValues::Words(words) => (Vec::new(), Some(words.to_owned())),
    };
    Message::InvalidOptionValue { name: name.into(), value: value.into(), choices, words }
}

/// Returns the entry of `known` that is most similar to `word`, if any is close.
pub fn nearest<'a>(word: &str, known: impl IntoIterator<Item = &'a str>) -> Option<String> {
    model::nearest(word, known).map(str::to_owned)
}

impl Environment<'_> {
    /// Reports all unknown option names in one message. Returns `true` if there are none.
    ///
    /// `force` is `None` if the error cannot be overridden, and otherwise the state of `--force`.
    pub fn check_names<'n>(
        &mut self,
        names: impl IntoIterator<Item = &'n str>,
        allowed: &[&str],
        kind: &str,
        force: Option<bool>,
    ) -> bool {
        let mut unknown: Vec<String> =
            names.into_iter().filter(|name| !allowed.contains(name)).map(str::to_owned).collect();
        unknown.sort();
        unknown.dedup();
        if unknown.is_empty() {
            return true;
        }
        let near = match unknown.as_slice() {
            [one] => nearest(one, allowed.iter().copied()),
            _ => None,
        };
        let message = Message::InvalidOptions {
            names: unknown,
            allowed: allowed.iter().map(|a| (*a).to_owned()).collect(),
            kind: kind.into(),
            near,
        };
        self.report(match force {
            Some(forced) => Report::forceable(message, forced),
            None => Report::error(message),
        });
        false
    }

    /// Reports all missing required options in one message.
    pub fn check_required(&mut self, missing: Vec<String>, kind: &str, force: Option<bool>) {
        if missing.is_empty() {
            return;
        }
        let message = Message::RequiredOptionsMissing { names: missing, kind: kind.into() };
        self.report(match force {
            Some(forced) => Report::forceable(message, forced),
            None => Report::error(message),
        });
    }

    /// Reports an invalid `remote-token` among meta attributes. An empty value removes it.
    pub(crate) fn check_remote_token(&mut self, meta: &[(String, String)]) {
        use model::remote_token::{ATTRIBUTE, VALID_VALUES, parse};
        for (name, value) in meta.iter().filter(|(name, _)| name == ATTRIBUTE) {
            let good = value.is_empty() || parse(value).is_some();
            self.check_value(name, value, good, ValidValues::Words(VALID_VALUES));
        }
    }

    /// Reports an invalid value unless `good` is `true`.
    pub fn check_value(&mut self, name: &str, value: &str, good: bool, wanted: ValidValues<'_>) {
        if !good {
            self.error(bad_value(name, value, wanted));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{is_score, is_timeout, nearest};

    #[test]
    fn intervals_have_a_whole_number_and_a_unit() {
        for (text, good) in [
            ("30", true),
            ("5min", true),
            ("2h", true),
            ("10ms", false),
            ("-5", false),
            ("0.5m", false),
        ] {
            assert_eq!(is_timeout(text), good, "{text}");
        }
    }

    #[test]
    fn scores_are_numbers_or_infinity() {
        for (text, good) in [("-INFINITY", true), ("+5", true), ("x", false), ("", false)] {
            assert_eq!(is_score(text), good, "{text}");
        }
    }

    #[test]
    fn a_typo_finds_the_nearest_name() {
        assert_eq!(nearest("IPadr2", ["Dummy", "IPaddr2"]).as_deref(), Some("IPaddr2"));
        assert_eq!(nearest("vip", ["WebSite", "fs"]), None);
    }
}
