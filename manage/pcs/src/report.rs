//! Reports: the typed errors, warnings and notes that a command produces.

use serde::Serialize;

use crate::message::Message;
use crate::text::{FORCE_MARK, FORCE_NOTE};

/// The severity of a report.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum Severity {
    /// The command fails and changes nothing.
    Error,
    /// The command continues.
    Warning,
    /// The command continues, but uses deprecated syntax.
    Deprecation,
    /// An informational message.
    Info,
}

/// A message with its severity.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Report {
    pub severity: Severity,
    #[serde(flatten)]
    pub message: Message,
    /// `true` if `--force` would turn this error into a warning.
    pub forceable: bool,
}

impl Report {
    pub fn error(message: Message) -> Self {
        Self { severity: Severity::Error, message, forceable: false }
    }

    /// Creates an error that `--force` can override, or a warning if `forced` is set.
    pub fn forceable(message: Message, forced: bool) -> Self {
        let severity = if forced { Severity::Warning } else { Severity::Error };
        Self { severity, message, forceable: !forced }
    }

    pub fn warning(message: Message) -> Self {
        Self { severity: Severity::Warning, message, forceable: false }
    }

    pub fn deprecation(message: Message) -> Self {
        Self { severity: Severity::Deprecation, message, forceable: false }
    }

    /// Creates an informational report.
    pub fn info(message: Message) -> Self {
        Self { severity: Severity::Info, message, forceable: false }
    }

    /// Formats the report for the command line.
    pub fn text(&self) -> String {
        let text = self.message.to_string();
        let hint = if self.forceable { ", use --force to override" } else { "" };
        let text = if text.contains(FORCE_MARK) {
            text.replace(FORCE_MARK, hint)
        } else if text.contains(FORCE_NOTE) {
            let note = if self.forceable { " (use --force to override)" } else { "" };
            text.replace(FORCE_NOTE, note)
        } else {
            format!("{text}{hint}")
        };
        let prefix = match self.severity {
            Severity::Error => "Error: ",
            Severity::Warning => "Warning: ",
            Severity::Deprecation => "Deprecation Warning: ",
            Severity::Info => "",
        };
        format!("{prefix}{text}")
    }
}

/// The error of a failed command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Failed {
    /// The errors have already been recorded as reports. The CLI adds the closing line "Errors have
    /// occurred".
    Reported,
    /// The errors have already been recorded as reports. The CLI adds no closing line.
    ReportedWithoutSummary,
    /// A single error that has not been recorded as a report. The CLI prints it without a closing
    /// line.
    Because(Box<Report>),
}

impl Failed {
    /// Creates a failure from a single error message.
    pub fn because(message: Message) -> Self {
        Self::Because(Box::new(Report::error(message)))
    }
}

/// The result of a command.
pub type Outcome<T = ()> = Result<T, Failed>;
