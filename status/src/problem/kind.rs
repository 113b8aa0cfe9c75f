//! The kinds of problems. Their names in JSON are stable, and docs/json.md lists them.

use serde::{Deserialize, Serialize};

/// The kind of a [`Problem`](super::Problem). Programs branch on it, never on the message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ProblemKind {
    // Reported by a node daemon.

    // Derived from the state of the cluster.
    NoQuorum,

    // Found by `pcs cluster doctor`.
    /// A problem that another version has reported, and that has no kind in this version.
    #[serde(other)]
    Other,
}
