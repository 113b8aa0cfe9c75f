//! The output of the steps of a move.

use std::io::Write as _;

use super::error::MoveError;
use super::finding::Report;

pub(super) fn print_line(text: &str) {
    // A closed pipe must not stop a step halfway.
    let _written = writeln!(std::io::stdout(), "{text}");
}

pub(super) fn progress(text: &str) {
    let _written = writeln!(std::io::stderr(), "{text}");
}

/// Prints a report and returns an error if it has a blocker, unless `force` is set.
pub(super) fn accept(report: &Report, force: bool) -> Result<(), MoveError> {
    print_line(&report.to_string());
    if report.is_blocked() && !force { Err(MoveError::Blocked) } else { Ok(()) }
}
