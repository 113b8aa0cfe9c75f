//! Parses single words of crmsh: pairs, labels, roles and scores.

/// Splits `name=value`.
pub(super) fn pair(word: &str) -> Option<(&str, &str)> {
    word.split_once('=').filter(|(name, _)| !name.is_empty())
}

/// Returns `true` if a word is the `ID:` or `SCORE:` label in front of a set of values.
pub(super) fn is_label(word: &str) -> bool {
    word.ends_with(':') && !word.contains('=')
}

/// Converts a role name to its current spelling, such as `Master` to `Promoted`.
pub(super) fn role(name: &str) -> &str {
    match name.to_lowercase().as_str() {
        "master" | "promoted" => "Promoted",
        "slave" | "unpromoted" => "Unpromoted",
        "started" => "Started",
        "stopped" => "Stopped",
        _ => name,
    }
}

/// Converts a crmsh score to pcs syntax. Returns `None` if the word is not a score.
pub(super) fn score(word: &str) -> Option<String> {
    let lower = word.to_lowercase();
    let (sign, number) = match lower.strip_prefix('-') {
        Some(rest) => ("-", rest),
        None => ("", lower.trim_start_matches('+')),
    };
    match number {
        "inf" | "infinity" | "mandatory" => Some(format!("{sign}INFINITY")),
        _ => number.parse::<u32>().ok().map(|number| format!("{sign}{number}")),
    }
}
