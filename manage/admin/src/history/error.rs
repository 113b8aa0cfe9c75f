//! Errors in reading the cluster's event history.

use std::io;
use std::path::PathBuf;

/// An error in reading the history.
#[derive(Debug, thiserror::Error)]
pub enum HistoryError {
    /// The user is not root. Only root may read stored events, because ACLs cannot filter them.
    #[error("only root may read the history of the cluster ({})", directory.display())]
    Denied { directory: PathBuf },
    #[error("cannot read {}: {source}", directory.display())]
    Read { directory: PathBuf, source: io::Error },
    /// The directory of the checkpoints cannot be listed.
    #[error("unable to list '{}': {source}", directory.display())]
    List { directory: PathBuf, source: io::Error },
    /// The name is neither in the configuration nor in any event.
    #[error(
        "there is no resource, node or server '{name}' in the configuration or in the history{}",
        similar.as_ref().map(|similar| format!("; did you mean '{similar}'?")).unwrap_or_default()
    )]
    UnknownName { name: String, similar: Option<String> },
}
