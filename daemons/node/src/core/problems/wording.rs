//! Shorthands that create problems.

use status::problem::{Problem, ProblemKind, Severity, Subject, Text};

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
