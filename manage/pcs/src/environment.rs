//! The context in which a library command runs.

use cib::Element;

use crate::message::Message;
use crate::metadata::AgentSource;
use crate::report::{Failed, Outcome, Report, Severity};

/// The CIB that a command works on, its source of agent metadata, and the errors, warnings and
/// notes that it has produced.
#[derive(Debug)]
pub struct Environment<'a> {
    /// The CIB. A command modifies it in place, and the caller keeps the result only if the command
    /// succeeds.
    pub cib: Element,
    /// The source of agent metadata.
    pub agents: &'a dyn AgentSource,
    /// `true` if the CIB comes from the running cluster rather than from a file.
    pub live: bool,
    /// The errors, warnings and notes produced so far, in order.
    pub reports: Vec<Report>,
}

impl<'a> Environment<'a> {
    pub fn new(cib: Element, agents: &'a dyn AgentSource, live: bool) -> Self {
        Self { cib, agents, live, reports: Vec::new() }
    }

    /// Records an error, warning or note.
    pub fn report(&mut self, report: Report) {
        self.reports.push(report);
    }

    /// Reports an error.
    pub fn error(&mut self, message: Message) {
        self.report(Report::error(message));
    }

    /// Reports an error, or a warning if `forced` is set.
    pub fn forceable(&mut self, message: Message, forced: bool) {
        self.report(Report::forceable(message, forced));
    }

    /// Reports a warning.
    pub fn warn(&mut self, message: Message) {
        self.report(Report::warning(message));
    }

    /// Reports an informational message.
    pub fn info(&mut self, message: Message) {
        self.report(Report::info(message));
    }

    /// Returns `true` if an error has been reported.
    pub fn has_errors(&self) -> bool {
        self.reports.iter().any(|report| report.severity == Severity::Error)
    }

    /// Fails if an error has been reported.
    pub fn checked(&self) -> Outcome {
        if self.has_errors() { Err(Failed::Reported) } else { Ok(()) }
    }

    /// Returns a section of the configuration, creating it if necessary.
    pub fn section(&mut self, name: &str) -> &mut Element {
        self.cib.child_or_insert("configuration").child_or_insert(name)
    }

    /// Returns a section of the configuration, if it exists.
    pub fn find_section(&self, name: &str) -> Option<&Element> {
        self.cib.at(&["configuration", name])
    }
}
