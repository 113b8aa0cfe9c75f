//! Lists of names in messages.

/// The maximum number of names in an abridged list.
const NAMED_MAX: usize = 5;

/// Joins up to `NAMED_MAX` names with commas. Any further names are summarized, as in `and 3 more`.
pub(crate) fn abridged(names: &[&str]) -> String {
    let (named, more) = names.split_at(names.len().min(NAMED_MAX));
    match more.len() {
        0 => named.join(", "),
        more => format!("{} and {more} more", named.join(", ")),
    }
}

/// Joins names in the form `a, b and c`.
pub(crate) fn joined(names: &[&str]) -> String {
    match names {
        [] => String::new(),
        [only] => (*only).to_owned(),
        [first @ .., last] => format!("{} and {last}", first.join(", ")),
    }
}
