//! The output of `systole move-over` and `systole move-back`.

use std::io::Write as _;

use super::error::MoveError;
use super::finding::Report;

pub(super) fn print_line(text: &str) {
    // Ignore write errors, because a closed pipe must not stop a migration step halfway.
    let _written = writeln!(std::io::stdout(), "{text}");
}

pub(super) fn progress(text: &str) {
    let _written = writeln!(std::io::stderr(), "{text}");
}

/// Prints the results of the pre-migration checks. Returns an error if a problem blocks the
/// migration, unless `force` is set.
pub(super) fn accept(report: &Report, force: bool) -> Result<(), MoveError> {
    print_line(&report.to_string());
    if report.is_blocked() && !force { Err(MoveError::Blocked) } else { Ok(()) }
}
