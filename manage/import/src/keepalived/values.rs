//! Helpers that parse keepalived.conf values and format them as agent parameters.

use std::ops::RangeInclusive;

use super::blocks::Entry;
use crate::plan::Plan;
use crate::remark::SourceLocation;

/// Quotes and joins words so that a shell or an agent splits the result into the same words.
pub(super) fn join<T: AsRef<str>>(words: impl IntoIterator<Item = T>) -> String {
    words.into_iter().map(|word| quote(word.as_ref())).collect::<Vec<_>>().join(" ")
}

/// Quotes a word if necessary. Uses double quotes, because the printed command wraps the whole
/// value in single quotes.
fn quote(word: &str) -> String {
    let is_plain = |c: char| c.is_alphanumeric() || "@%+=:,./-_".contains(c);
    if !word.is_empty() && !word.starts_with('@') && word.chars().all(is_plain) {
        return word.to_owned();
    }
    let mut quoted = String::from('"');
    for c in word.chars() {
        if matches!(c, '"' | '\\' | '$' | '`') {
            quoted.push('\\');
        }
        quoted.push(c);
    }
    quoted + "\""
}

/// A value from one node's file. An empty text means the default.
#[derive(Debug)]
pub(super) struct NodeValue<'a> {
    pub(super) node: Option<&'a str>,
    pub(super) place: &'a SourceLocation,
    pub(super) text: String,
}

/// Merges the values of all nodes into one parameter: the common value, or `@NODE=VALUE` for each
/// node.
pub(super) fn for_all_nodes<'a>(
    name: &str,
    values: impl IntoIterator<Item = NodeValue<'a>>,
    plan: &mut Plan,
) -> Option<String> {
    let values: Vec<NodeValue<'_>> = values.into_iter().collect();
    let first = values.first()?;
    let Some(other) = values.iter().find(|value| value.text != first.text) else {
        return Some(first.text.clone()).filter(|text| !text.is_empty());
    };
    let mut nodes: Vec<&str> = values.iter().filter_map(|value| value.node).collect();
    nodes.sort_unstable();
    nodes.dedup();
    if nodes.len() < values.len() {
        let text = format!(
            "{name} differs at {}, and that value is used on all nodes. To keep both, import one file for each node: 'pcs import NODE=FILE NODE=FILE'",
            first.place
        );
        plan.not_understood(other.place, text);
        return Some(first.text.clone()).filter(|text| !text.is_empty());
    }
    let own = values.iter().filter(|value| !value.text.is_empty());
    let own =
        own.map(|value| format!("@{}={}", quote(value.node.unwrap_or("")), quote(&value.text)));
    Some(own.collect::<Vec<_>>().join(" "))
}

/// Parses the first value of an entry as a number within `range`. Reports an invalid value and
/// returns `None`.
pub(super) fn number(entry: &Entry, range: RangeInclusive<i32>, plan: &mut Plan) -> Option<i32> {
    let (key, value) = (&entry.key, entry.value());
    match value.parse() {
        Ok(number) if range.contains(&number) => return Some(number),
        Ok(_) => {
            let (min, max) = range.into_inner();
            let text = format!(
                "{key} {value} is outside the range {min} to {max}, so keepalived used the default"
            );
            plan.corrected(&entry.place, text);
        }
        Err(_) => plan.not_understood(&entry.place, format!("{key} '{value}' is not a number")),
    }
    None
}

/// Reports surplus words, which keepalived ignored.
pub(super) fn report_surplus(words: &[String], place: &SourceLocation, plan: &mut Plan) {
    if !words.is_empty() {
        let line = words.join(" ");
        let shown = if crate::step::has_secret(&line) { "the rest of the line" } else { &line };
        plan.corrected(place, format!("'{shown}' is ignored, as it was by keepalived"));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::text::shell_words;

    #[test]
    fn joined_words_are_split_into_the_same_words() {
        let words = ["@a", "b c", "$(d)", "`e`", "f\"g", "h\\", "", "'", "#", "*"];
        assert_eq!(shell_words(&join(words)), words);
    }
}
