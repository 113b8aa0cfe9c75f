//! Helpers that format parts of messages, such as lists and plurals.

/// A placeholder for the `--force` hint in a message. Without a placeholder, the hint is appended.
pub(crate) const FORCE_MARK: &str = "\u{1}";

/// A placeholder in a message for a `--force` hint that is written in parentheses.
pub(crate) const FORCE_NOTE: &str = "\u{2}";

/// Formats words as a quoted, sorted list without duplicates: `'a', 'b'`.
pub fn quoted<S: AsRef<str>>(words: impl IntoIterator<Item = S>) -> String {
    quoted_with(words, ", ")
}

/// Formats words as a quoted, sorted list without duplicates, joined by `separator`.
pub fn quoted_with<S: AsRef<str>>(words: impl IntoIterator<Item = S>, separator: &str) -> String {
    let mut words: Vec<String> =
        words.into_iter().map(|word| format!("'{}'", word.as_ref())).collect();
    words.sort();
    words.dedup();
    words.join(separator)
}

/// Formats words as a quoted, sorted list, keeping duplicates.
pub(crate) fn quoted_all(words: &[String]) -> String {
    let mut words: Vec<String> = words.iter().map(|word| format!("'{word}'")).collect();
    words.sort();
    words.join(", ")
}

/// Formats words as a quoted list, keeping their order.
pub(crate) fn quoted_in_order(words: &[String]) -> String {
    let words: Vec<String> = words.iter().map(|word| format!("'{word}'")).collect();
    words.join(", ")
}

/// Formats words as a sorted, comma-separated list without quotes.
pub fn plain<S: AsRef<str>>(words: impl IntoIterator<Item = S>) -> String {
    let mut words: Vec<String> = words.into_iter().map(|word| word.as_ref().to_owned()).collect();
    words.sort();
    words.join(", ")
}

/// Returns `one` if `count` is 1, and `many` otherwise.
pub fn plural<'a>(count: usize, one: &'a str, many: &'a str) -> &'a str {
    if count == 1 { one } else { many }
}

/// Prefixes `word` with `kind` unless `kind` is empty: `resource option`.
pub fn with_kind(kind: &str, word: &str) -> String {
    if kind.is_empty() { word.to_owned() } else { format!("{kind} {word}") }
}

/// Formats keywords as a list, keeping their order: `'a', 'b' and 'c'`.
pub(crate) fn keyword_list(keywords: &[String]) -> String {
    let words: Vec<String> = keywords.iter().map(|k| format!("'{k}'")).collect();
    match words.as_slice() {
        [most @ .., last] if !most.is_empty() => format!("{} and {last}", most.join(", ")),
        _ => words.concat(),
    }
}

/// Formats a message suffix that names a resource and its group:
/// ` of resource 'web' in group 'shop'`.
pub(crate) fn of_member(resource: Option<&str>, group: Option<&str>) -> String {
    let resource = resource.map(|id| format!(" of resource '{id}'")).unwrap_or_default();
    let group = group.map(|id| format!(" in group '{id}'")).unwrap_or_default();
    format!("{resource}{group}")
}

/// Formats element kinds as a prefix for an id: `clone / group `.
pub(crate) fn kinds_of(kinds: &[String]) -> String {
    if kinds.is_empty() {
        return String::new();
    }
    let mut kinds = kinds.to_vec();
    kinds.sort();
    format!("{} ", kinds.join(" / "))
}

/// Returns the words that introduce a list of option names: `option` or `options:`, prefixed with
/// `kind`.
pub(crate) fn option_word(kind: &str, names: &[String]) -> String {
    let colon = if names.len() == 1 { "" } else { ":" };
    format!("{}{colon}", option_word_plain(kind, names.len()))
}

/// Like [`option_word`], but without the colon.
pub(crate) fn option_word_plain(kind: &str, count: usize) -> String {
    with_kind(kind, plural(count, "option", "options"))
}

/// Describes the allowed values: returns `words` if given, and the quoted `choices` otherwise.
pub(crate) fn allowed_values(choices: &[String], words: Option<&str>) -> String {
    words.map_or_else(|| quoted_all(choices), str::to_owned)
}

/// Formats the part of a message that lists the allowed options.
pub(crate) fn allowed_options(names: &[String]) -> String {
    match names {
        [] => "there are no options allowed".to_owned(),
        _ => format!("allowed options are: {}", quoted(names)),
    }
}

/// Joins lines, indenting each by two spaces.
pub(crate) fn indented(lines: &[String]) -> String {
    let lines: Vec<String> = lines.iter().map(|line| format!("  {line}")).collect();
    lines.join("\n")
}

/// Formats words as quoted alternatives: `'a' or 'b'`.
pub(crate) fn quoted_or(words: &[String]) -> String {
    quoted_with(words, " or ")
}

/// Formats the `, use 'x' instead` suffix of a deprecation message. Returns an empty string if
/// `names` is empty.
pub(crate) fn use_instead(names: &[String]) -> String {
    if names.is_empty() { String::new() } else { format!(", use {} instead", quoted(names)) }
}

/// Formats option names as alternatives, with the deprecated names marked and listed last.
pub(crate) fn one_of_deprecated(kind: &str, names: &[String], deprecated: &[String]) -> String {
    let good = names.iter().map(|name| format!("'{name}'"));
    let old = deprecated.iter().map(|name| format!("'{name}' (deprecated)"));
    let all: Vec<String> = good.chain(old).collect();
    format!("{} {}", with_kind(kind, "option"), all.join(" or "))
}

#[cfg(test)]
mod tests {
    #[test]
    fn lists_are_sorted_and_quoted() {
        assert_eq!(super::quoted(["b", "a", "b"]), "'a', 'b'");
        assert_eq!(super::plain(["b", "a"]), "a, b");
    }
}
