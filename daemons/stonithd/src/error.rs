//! The errors of fence agents.

use crate::core::device::ParameterError;

/// An error from running a fence agent. Its text contains no secrets.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AgentError {
    /// The agent is not installed on this host, or its name is invalid.
    #[error("{reason}")]
    NotInstalled { reason: String },
    #[error("{agent} gives no metadata: {reason}")]
    NoMetadata { agent: String, reason: String },
    #[error("the metadata of {agent} is not XML: {reason}")]
    InvalidMetadata { agent: String, reason: String },
    #[error(transparent)]
    Parameter(#[from] ParameterError),
    /// The agent's input cannot be built, for example because a secret cannot be read.
    #[error("{reason}")]
    Input { reason: String },
    /// The agent failed or timed out. `reason` includes the agent's last message.
    #[error("{reason}")]
    Failed { reason: String },
    /// The helper process that ran the agent was killed or hung.
    #[error("the process that ran the agent left no result")]
    NoResult,
}
