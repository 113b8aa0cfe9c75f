//! The output and exit status of a tool, and the reading of XML input.

use std::io::Write as _;

use cib::Element;
use model::ExitCode;

use client::cib_source::{self, SourceError};

use super::options::Options;

/// The stdout, stderr and exit status of a tool.
#[derive(Debug, Default)]
pub(crate) struct ToolOutput {
    pub(crate) out: String,
    pub(crate) err: String,
    pub(crate) code: Option<ExitCode>,
}

impl ToolOutput {
    /// Creates a successful result that prints `out` to stdout.
    pub(crate) fn text(out: impl Into<String>) -> Self {
        Self { out: out.into(), ..Self::default() }
    }

    /// Creates a failure that prints `line` to stderr and exits with `code`.
    pub(crate) fn fail(code: ExitCode, line: impl std::fmt::Display) -> Self {
        Self { err: format!("{line}\n"), code: Some(code), ..Self::default() }
    }

    /// Adds a warning for each option without an effect.
    pub(crate) fn warn_of(
        mut self,
        options: impl IntoIterator<Item = cib::ignored::IgnoredOption>,
    ) -> Self {
        self.err.extend(options.into_iter().map(|option| format!("warning: {option}\n")));
        self
    }

    /// Writes the output and returns the exit status.
    pub(crate) fn print(self) -> ExitCode {
        let code = self.code.unwrap_or(ExitCode::Ok);
        let stderr_result = std::io::stderr().lock().write_all(self.err.as_bytes());
        let mut stdout = std::io::stdout().lock();
        let written = stdout.write_all(self.out.as_bytes()).and_then(|()| stdout.flush());
        match written.and(stderr_result) {
            // A broken pipe, as with `| head`, is not an error.
            Err(error)
                if error.kind() != std::io::ErrorKind::BrokenPipe && code == ExitCode::Ok =>
            {
                // If stderr itself has failed, only the exit status can report the error.
                let _ignored = writeln!(std::io::stderr(), "the output is not complete: {error}");
                ExitCode::IoErr
            }
            _ => code,
        }
    }
}

/// The Pacemaker version with which these tools are compatible.
pub(crate) const VERSION_NUMBER: &str = "3.0.1";

/// The name of this build, which the tools report beside the version.
pub(crate) const BUILD_NAME: &str = concat!("systole-", env!("CARGO_PKG_VERSION"));

/// The output of `--version`.
pub(crate) const VERSION: &str = concat!(
    "Pacemaker 3.0.1 (Systole ",
    env!("CARGO_PKG_VERSION"),
    ")\nCompatible with the tools written by Andrew Beekhof and the Pacemaker project contributors\n"
);

/// An error in reading a tool's XML input.
#[derive(Debug, thiserror::Error)]
pub(crate) enum InputError {
    /// The input could not be read.
    #[error("Couldn't parse input from {from}: {why}")]
    Unreadable {
        /// The file name or a description of the input, such as `STDIN`.
        from: String,
        /// The error message.
        why: String,
    },
    /// The input is not well-formed XML.
    #[error("Couldn't parse input from {from}: {why}")]
    Malformed {
        /// The file name or a description of the input, such as `STDIN`.
        from: String,
        why: cib::ParseError,
    },
}

/// Reads the XML given with `-x`, `-X` or `-p`. Returns `None` if none of these options is present.
pub(crate) fn xml_input(options: &Options) -> Option<Result<Element, InputError>> {
    let parse = |from: &str, text: &str| {
        cib::parse(text).map_err(|why| InputError::Malformed { from: from.to_owned(), why })
    };
    match options.last_of(&["xml-text", "xml-file", "xml-pipe"])? {
        "xml-text" => Some(parse("input string", options.value("xml-text").unwrap_or_default())),
        "xml-file" => {
            let from = options.value("xml-file").unwrap_or_default().to_owned();
            if from == "-" {
                return Some(read_stdin().and_then(|text| parse("STDIN", &text)));
            }
            Some(cib_source::read(from.as_ref()).map_err(|error| match error {
                SourceError::NotXml { source: why, .. } => InputError::Malformed { from, why },
                other => InputError::Unreadable { from, why: other.chain() },
            }))
        }
        _ => Some(read_stdin().and_then(|text| parse("STDIN", &text))),
    }
}

fn read_stdin() -> Result<String, InputError> {
    let unreadable = |error: std::io::Error| InputError::Unreadable {
        from: "STDIN".to_owned(),
        why: error.to_string(),
    };
    cib_source::read_stdin().map_err(unreadable)
}
