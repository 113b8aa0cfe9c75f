//! The errors of the lab.

use std::io;

/// An error in setting up or controlling simulated hosts.
#[derive(Debug, thiserror::Error)]
pub enum LabError {
    /// A command failed.
    #[error("`{command}` failed: {reason}")]
    Command { command: String, reason: String },
    /// A file or process operation failed.
    #[error("failed to {what}")]
    Io {
        what: String,
        #[source]
        source: io::Error,
    },
    /// The action log of the test agent `ocf:test:journal` shows a violated invariant, such as a
    /// resource active on two hosts.
    #[error("{0}")]
    Journal(String),
    /// A host failed to boot.
    #[error("host {host} did not come up: {reason}")]
    Boot { host: String, reason: String },
}

pub fn io_error(what: impl Into<String>) -> impl FnOnce(io::Error) -> LabError {
    let what = what.into();
    move |source| LabError::Io { what, source }
}
