//! Errors and warnings about a `corosync.conf`.

use std::fmt;

/// The severity of a problem.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Severity {
    /// The file is still accepted.
    Warning,
    /// The file is rejected.
    Error,
}

/// An error or warning about a `corosync.conf`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problem {
    pub severity: Severity,
    /// The line number, if the problem concerns a single line.
    pub line: Option<u32>,
    /// A one-sentence description, including the remedy.
    pub text: String,
}

impl Problem {
    pub(super) fn error(line: impl Into<Option<u32>>, text: impl Into<String>) -> Self {
        Self { severity: Severity::Error, line: line.into(), text: text.into() }
    }

    pub(super) fn warning(line: impl Into<Option<u32>>, text: impl Into<String>) -> Self {
        Self { severity: Severity::Warning, line: line.into(), text: text.into() }
    }

    /// Formats the problem as `FILE:LINE: text`.
    pub fn in_file(&self, file: &str) -> String {
        match self.line {
            Some(line) => format!("{file}:{line}: {}", self.text),
            None => format!("{file}: {}", self.text),
        }
    }
}

/// The error for an invalid `corosync.conf`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConfError {
    /// The file name used in messages.
    pub file: String,
    /// All problems in the file. At least one is an error.
    pub problems: Vec<Problem>,
}

impl std::error::Error for ConfError {}

impl fmt::Display for ConfError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut errors = self.problems.iter().filter(|p| p.severity == Severity::Error);
        if let Some(first) = errors.next() {
            f.write_str(&first.in_file(&self.file))?;
        }
        for problem in errors {
            write!(f, "\n{}", problem.in_file(&self.file))?;
        }
        Ok(())
    }
}
