//! The errors of an import and of its steps.

use std::{fmt, io};

use client::hosts::reason;
use import::{BYTES_MAX, FILE_NAMES, FILES_MAX, Remark};
use pcs::cluster::protocol::SUPERUSER;
use pcs::text::quoted;
use pcs::{Report, Severity};

use crate::advice::{Audience, sentence_of};
use crate::director::DirectorError;

const NOT_UNDERSTOOD: &str = "Some lines were not understood";

/// An error of an import. Its text contains no secrets.
#[derive(Debug, thiserror::Error)]
pub enum ImportError {
    #[error("Unable to read '{name}': {}", reason(source))]
    Read { name: String, source: io::Error },
    #[error("No supported file was given; the supported files are {}", FILE_NAMES.join(", "))]
    NoFiles,
    #[error("{name}: the input exceeds the limit of {} MiB; nothing was imported", BYTES_MAX >> 20)]
    TooLarge { name: String },
    #[error("{name}: the input exceeds the limit of {FILES_MAX} files; nothing was imported")]
    TooManyFiles { name: String },
    /// An input file is not text, or the input or the configuration made from it exceeds a size
    /// limit.
    #[error("{}: {}; nothing was imported", .0.place, .0.text)]
    Unusable(Remark),
    /// An import step would create an ID that already exists, so later steps would change an
    /// unrelated resource.
    #[error("The cluster has this id already; nothing was configured: {command}")]
    IdTaken { command: String, remarks: Vec<Remark> },
    /// An import step was refused, and `--force` was not given. `command` is the first such step.
    #[error("This command was refused; nothing was configured: {command}\n{NOT_UNDERSTOOD}")]
    Refused { command: String, remarks: Vec<Remark> },
    /// A line of the input was not understood, and `--force` was not given.
    #[error("{NOT_UNDERSTOOD}")]
    Incomplete { remarks: Vec<Remark> },
    #[error(
        "This host lacks software that these resources need; nothing was configured:{}\nInstall \
         it on all nodes",
        AgentFinding::list(.0)
    )]
    MissingSoftware(Vec<AgentFinding>),
    /// This host has no token for these hosts, and the request has no password.
    #[error("The password of '{SUPERUSER}' is needed to authenticate to {}", quoted(hosts))]
    PasswordRequired { hosts: Vec<String> },
    /// The new cluster was created, and then refused an import step that had succeeded on a copy of
    /// the configuration.
    #[error("{reason}\nThis command was refused; nothing was configured: {command}")]
    RefusedByNewCluster { command: String, reason: String },
}

impl ImportError {
    /// Returns the importer's notes on lines of the input files that explain this error.
    pub fn remarks(&self) -> &[Remark] {
        match self {
            Self::IdTaken { remarks, .. }
            | Self::Refused { remarks, .. }
            | Self::Incomplete { remarks } => remarks,
            _ => &[],
        }
    }
}

/// The output of an agent that rejects a new resource on this host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AgentFinding {
    pub resource: String,
    pub agent: String,
    pub output: Vec<String>,
}

impl AgentFinding {
    /// Formats findings as indented lines, each after a line break.
    pub(super) fn list(findings: &[Self]) -> String {
        findings.iter().map(|finding| format!("\n  {finding}")).collect()
    }
}

impl fmt::Display for AgentFinding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({}): {}", self.resource, self.agent, self.output.join(", "))
    }
}

/// The reason why an import step is refused. Its text is one line, and may contain secrets from the
/// step.
#[derive(Clone, Debug, thiserror::Error)]
pub enum StepError {
    /// The step is not valid for the configuration. All reports are errors.
    #[error("{}", one_line(.0.iter().map(sentence_of)))]
    Rejected(Vec<Report>),
    #[error("the configuration would not conform to the schema: {}", one_line(violations.iter().cloned()))]
    Invalid { violations: Vec<String> },
    #[error(transparent)]
    Director(#[from] DirectorError),
    #[error("Unable to find a resource: {id}")]
    NoPrimitive { id: String },
    /// The import step is valid, but `pcs` would misread the command line that is printed for it.
    #[error("pcs would read '{word}' as a keyword or an option: rename it, or use --apply")]
    Ambiguous { word: String },
}

impl StepError {
    /// Returns the text with the advice to use `--force`, if that overrides the error.
    pub(super) fn with_advice(&self) -> String {
        match self {
            Self::Rejected(reports) => one_line(reports.iter().map(without_prefix)),
            Self::Director(error) => Audience::CommandLine.advise(error, error.overridden_by()),
            _ => self.to_string(),
        }
    }
}

fn without_prefix(report: &Report) -> String {
    Report { severity: Severity::Info, ..report.clone() }.text()
}

fn one_line(texts: impl Iterator<Item = String>) -> String {
    let lines = texts.map(|text| text.split_whitespace().collect::<Vec<_>>().join(" "));
    lines.collect::<Vec<_>>().join("; ")
}
