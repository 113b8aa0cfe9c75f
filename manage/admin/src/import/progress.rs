//! The progress and the warnings of an import.

use std::fmt;

use action::syntax::CommandLine;

use super::error::AgentFinding;

/// A progress message or warning of an import. Its text is the line that `pcs` prints.
#[derive(Clone, Debug)]
pub enum ImportProgress {
    /// The import is performing the equivalent of this `pcs` command to create the cluster.
    FormingCluster(CommandLine),
    /// An agent rejects the parameters of a new resource on this host.
    InvalidParameters(AgentFinding),
    /// Software that the agents need is missing on this host. The import continues because it is
    /// forced.
    MissingSoftware(Vec<AgentFinding>),
}

impl fmt::Display for ImportProgress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::FormingCluster(command) => command.fmt(f),
            Self::InvalidParameters(finding) => write!(f, "Warning: {finding}"),
            Self::MissingSoftware(findings) => write!(
                f,
                "Warning: This host lacks software that these resources need. Install it on all \
                 nodes:{}",
                AgentFinding::list(findings)
            ),
        }
    }
}
