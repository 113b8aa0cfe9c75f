//! The journal's entries about the lockspaces of the kernel's lock manager.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::NodeName;

use super::list_within;

/// The number of characters that a list of names may take.
const NAMES_CHARS_MAX: usize = 120;

/// A change of one or more lockspaces.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum LockspaceChange {
    /// The nodes have joined.
    Joined,
    /// The nodes have left.
    Left,
    /// The cluster has refused to let the node join.
    Refused,
    /// Locking has stopped until the lost `nodes` are confirmed off.
    Paused,
    /// Locking has stopped on the nodes, because they have no quorum.
    NoQuorum,
    /// Locking has stopped, and the `dlm_controld` of the nodes does not restart it.
    Stalled,
    /// The node was removed after it was confirmed off.
    Expelled,
    /// Locking has resumed after `pause_ms`.
    Resumed,
    /// A GFS2 file system has stopped working on the node after an error.
    Withdrawn,
}

impl LockspaceChange {
    /// Returns `true` if the change is for the worse.
    pub fn is_warning(self) -> bool {
        matches!(
            self,
            Self::Refused | Self::Paused | Self::NoQuorum | Self::Stalled | Self::Withdrawn
        )
    }
}

/// One fact about lockspaces. It lists all lockspaces to which the fact applies.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LockspaceEvent {
    pub change: LockspaceChange,
    pub lockspaces: Vec<String>,
    /// The nodes that the change is about.
    pub nodes: Vec<NodeName>,
    /// The cause of a refusal.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// The length of the pause that has ended.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pause_ms: Option<u64>,
}

impl LockspaceEvent {
    pub fn new(change: LockspaceChange, lockspaces: Vec<String>, nodes: Vec<NodeName>) -> Self {
        Self { change, lockspaces, nodes, reason: None, pause_ms: None }
    }

    pub(super) fn concerns(&self, name: &str) -> bool {
        self.lockspaces.iter().any(|one| one == name)
            || self.nodes.iter().any(|node| node.as_str() == name)
    }
}

impl fmt::Display for LockspaceEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let names = list_within(&self.lockspaces, ", ", NAMES_CHARS_MAX, 0);
        let noun = if self.lockspaces.len() == 1 { "lockspace" } else { "lockspaces" };
        let spaces = format_args!("{noun} {names}");
        let verb = if self.nodes.len() == 1 { "is" } else { "are" };
        let nodes = list_within(&self.nodes, ", ", NAMES_CHARS_MAX, 0);
        match self.change {
            LockspaceChange::Joined => write!(f, "{nodes} joined {spaces}"),
            LockspaceChange::Left => write!(f, "{nodes} left {spaces}"),
            LockspaceChange::Refused => {
                let reason = self.reason.as_deref().unwrap_or_default();
                write!(f, "{nodes} may not join {spaces}: {reason}")
            }
            LockspaceChange::Paused => {
                write!(f, "locking in {spaces} is paused until {nodes} {verb} confirmed off")
            }
            LockspaceChange::NoQuorum => {
                write!(f, "locking in {spaces} is paused on {nodes}, for lack of quorum")
            }
            LockspaceChange::Stalled if self.nodes.is_empty() => {
                write!(f, "locking in {spaces} is paused until the replicated log can be written")
            }
            LockspaceChange::Stalled => {
                write!(f, "locking in {spaces} waits for dlm_controld on {nodes}")
            }
            LockspaceChange::Expelled => {
                write!(f, "{nodes} was fenced or has rebooted, and is removed from {spaces}")
            }
            LockspaceChange::Withdrawn => {
                write!(f, "the GFS2 file system in {spaces} has withdrawn on {nodes}")
            }
            LockspaceChange::Resumed => {
                let ms = self.pause_ms.unwrap_or_default();
                let (seconds, tenths) = (ms / 1_000, ms % 1_000 / 100);
                write!(f, "locking in {spaces} has resumed after a pause of {seconds}.{tenths} s")
            }
        }
    }
}
