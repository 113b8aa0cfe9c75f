//! The progress and the warnings of an import.

use std::fmt;

use import::CommandLine;

use super::error::AgentFinding;

/// A step or a warning of an import. Its text is the line that `pcs` prints.
#[derive(Clone, Debug)]
pub enum ImportProgress {
    /// The import does on the hosts what this command does.
    FormingCluster(CommandLine),
    /// An agent rejects the parameters of a new resource on this host.
    InvalidParameters(AgentFinding),
    /// A forced import goes on although agents lack software on this host.
    MissingSoftware(Vec<AgentFinding>),
}

impl fmt::Display for ImportProgress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::FormingCluster(command) => command.fmt(f),
            Self::InvalidParameters(finding) => write!(f, "Warning: {finding}"),
            Self::MissingSoftware(findings) => write!(
                f,
                "Warning: This host lacks what these resources need. Install it on all nodes:{}",
                AgentFinding::list(findings)
            ),
        }
    }
}
