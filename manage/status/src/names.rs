//! Lists of names in messages.

use crate::problem::Text;

/// The maximum number of names in an abridged list.
pub(crate) const NAMED_MAX: usize = 5;

/// Joins up to `NAMED_MAX` names with commas. Any further names are summarized, as in `and 3 more`.
pub(crate) fn abridged(names: &[&str]) -> String {
    let (named, more) = names.split_at(names.len().min(NAMED_MAX));
    match more.len() {
        0 => named.join(", "),
        more => format!("{} and {more} more", named.join(", ")),
    }
}

/// Lists resources in the same way as [`abridged`].
pub(crate) fn some_resources(ids: &[impl std::fmt::Display]) -> Text {
    Text::abridged(ids.iter().map(Text::resource), NAMED_MAX)
}

/// Lists nodes in the form `a, b and c`.
pub(crate) fn node_list(names: &[&str]) -> Text {
    Text::list(names.iter().map(Text::node))
}

/// Joins names in the form `a, b and c`.
pub(crate) fn joined(names: &[&str]) -> String {
    match names {
        [] => String::new(),
        [only] => (*only).to_owned(),
        [first @ .., last] => format!("{} and {last}", first.join(", ")),
    }
}
