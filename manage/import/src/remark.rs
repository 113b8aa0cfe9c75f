//! Remarks about lines of the input files.

use std::fmt;

/// A location in an input file.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct SourceLocation {
    /// The file name as given by the caller.
    pub file: String,
    /// The line number, starting at 1, or 0 for the whole file.
    pub line: usize,
}

impl fmt::Display for SourceLocation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.line {
            0 => f.write_str(&self.file),
            line => write!(f, "{}:{line}", self.file),
        }
    }
}

/// The category of an import's message to the user, in descending order of importance.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum RemarkKind {
    /// A setting that may matter was not understood.
    NotUnderstood,
    /// The user must do or decide something.
    Todo,
    /// A setting was skipped because it has no equivalent or the cluster handles it automatically.
    Skipped,
    /// A mistake in the input was corrected.
    Corrected,
    /// A setting was imported but behaves differently.
    Differs,
    /// The file's format was guessed from its content.
    Guessed,
}

impl RemarkKind {
    /// All kinds, in display order.
    pub const ALL: [Self; 6] = [
        Self::NotUnderstood,
        Self::Todo,
        Self::Skipped,
        Self::Corrected,
        Self::Differs,
        Self::Guessed,
    ];

    /// Returns the machine-readable name.
    pub fn name(self) -> &'static str {
        match self {
            Self::NotUnderstood => "unread",
            Self::Todo => "todo",
            Self::Skipped => "not-taken-over",
            Self::Corrected => "corrected",
            Self::Differs => "differs",
            Self::Guessed => "guessed-format",
        }
    }

    /// Returns the heading of the remarks of this kind, which ends with a colon.
    pub fn title(self) -> &'static str {
        match self {
            Self::NotUnderstood => "Not understood:",
            Self::Todo => "To do by hand:",
            Self::Skipped => "Not imported:",
            Self::Corrected => "Mistakes in the files, and how they were read:",
            Self::Differs => "Different from before:",
            Self::Guessed => "Formats guessed from the content:",
        }
    }
}

/// A message for the user about a line of an input file.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Remark {
    pub kind: RemarkKind,
    pub place: SourceLocation,
    /// The message, which contains no secrets.
    pub text: String,
}

/// Formats an import's messages for the user, with a heading for each kind.
pub fn remarks_text(remarks: &[Remark]) -> String {
    let mut text = String::new();
    for kind in RemarkKind::ALL {
        let of_kind: Vec<&Remark> = remarks.iter().filter(|remark| remark.kind == kind).collect();
        if !of_kind.is_empty() {
            let gap = if text.is_empty() { "" } else { "\n" };
            text.push_str(&format!("{gap}{}\n", kind.title()));
        }
        for remark in of_kind {
            text.push_str(&format!("  {}: {}\n", remark.place, remark.text));
        }
    }
    text
}
