//! Prints messages to stderr, including the progress reports of the `admin` library.

use std::io::Write as _;

use admin::progress::{InterruptGuard, TemporaryChange};
use admin::{Observer, Progress};
use client::interrupts::SignalGuard;

use crate::colour;

/// Prints a line to stderr.
pub(crate) fn print_error(text: &str) {
    if cfg!(test) {
        // Print nothing in unit tests. They run thousands of random commands, whose messages would
        // hide the test's own.
        return;
    }
    let mut stderr = std::io::stderr().lock();
    let text = if colour::is_enabled(&stderr) { colour::message(text) } else { text.to_owned() };
    // Ignore a failed write to stderr, because there is nowhere to report it.
    let _ignored = writeln!(stderr, "{text}");
}

/// Prints the `admin` library's progress to stderr, and defers interrupt signals while a temporary
/// change to the cluster is in place.
#[derive(Debug)]
pub(crate) struct Printer {
    /// `true` if a person reads the output. Only then are the cluster's pending actions shown while
    /// a command waits.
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
