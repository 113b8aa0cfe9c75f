//! Messages on stderr, including the progress of the library.

use std::io::Write as _;

use admin::progress::{InterruptGuard, TemporaryChange};
use admin::{Observer, Progress};
use client::interrupts::SignalGuard;

use crate::colour;

/// Prints a line to stderr.
pub(crate) fn print_error(text: &str) {
    if cfg!(test) {
        // The tests run thousands of random commands, whose messages would hide the test's own.
        return;
    }
    let mut stderr = std::io::stderr().lock();
    let text = if colour::is_enabled(&stderr) { colour::message(text) } else { text.to_owned() };
    // An error of stderr cannot be reported anywhere.
    let _ignored = writeln!(stderr, "{text}");
}

/// Prints the library's progress to stderr, and defers interrupts during temporary changes.
#[derive(Debug)]
pub(crate) struct Printer {
    /// `true` if a person reads the output. A script does not need the progress of a wait.
    pub(crate) is_interactive: bool,
}

impl Observer for Printer {
    fn progress(&self, progress: Progress) {
        print_error(&progress.to_string());
    }

    fn wants_pending_actions(&self) -> bool {
        self.is_interactive
    }

    fn temporary_change(&self, change: &TemporaryChange) -> Option<Box<dyn InterruptGuard>> {
        Some(Box::new(SignalGuard::new(change.to_string())))
    }
}
