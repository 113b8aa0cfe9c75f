//! Helpers for the messages of problems.

use status::problem::{Problem, ProblemKind, Severity, Subject, Text};

/// The maximum number of names in a list.
const NAMES_MAX: usize = 10;

/// Creates a problem about `node`, with the severity [`Severity::Warning`].
pub(in crate::core) fn node_warning(
    kind: ProblemKind,
    node: &str,
    message: impl Into<Text>,
) -> Problem {
    Problem::new(kind, Severity::Warning, Subject::Node(node.to_owned()), message)
}

pub(in crate::core) fn critical(problem: Problem) -> Problem {
    Problem { severity: Severity::Critical, ..problem }
}

/// Formats names as "a, b and c". A long list ends with the number of omitted names.
pub(in crate::core) fn list<S: AsRef<str>>(names: impl IntoIterator<Item = S>) -> String {
    let mut names: Vec<String> = names.into_iter().map(|name| name.as_ref().to_owned()).collect();
    if names.len() > NAMES_MAX {
        let omitted = names.split_off(NAMES_MAX).len();
        names.push(format!("{omitted} more"));
    }
    match names.split_last() {
        None => String::new(),
        Some((last, [])) => last.clone(),
        Some((last, others)) => format!("{} and {last}", others.join(", ")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_is_a_phrase_of_limited_length() {
        assert_eq!(list(["a"]), "a");
        assert_eq!(list(["a", "b", "c"]), "a, b and c");
        assert!(list(["a"; 13]).ends_with("a, a and 3 more"));
    }
}
