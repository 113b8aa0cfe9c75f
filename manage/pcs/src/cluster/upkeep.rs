//! The responses to the requests with which a rolling restart runs hooks and reboots hosts. All are
//! Systole extensions.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// The response to [`Request::UpkeepFacts`](super::protocol::Request::UpkeepFacts).
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct UpkeepFacts {
    /// The text of the host's [`model::BootId`], which the node daemon uses, too.
    pub boot_id: String,
    /// `true` if the node daemon or the executor runs, also while it starts or stops.
    pub is_cluster_running: bool,
    /// The names of the hooks that may be run.
    pub hooks: Vec<String>,
    /// The cause and the remedy for each other entry of the hook directory, by name.
    pub refused_hooks: BTreeMap<String, String>,
    /// `true` if the host has systemd or a program `reboot`.
    pub can_reboot: bool,
}

/// The response to [`Request::RunHook`](super::protocol::Request::RunHook).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "state", rename_all = "snake_case")]
pub enum HookState {
    /// No run has had this key since the host booted.
    Unknown,
    Running,
    Succeeded,
    Failed {
        /// The way in which the hook ended, such as `exit status 100` or `signal 9`.
        reason: String,
        /// The last lines of the hook's output.
        output: String,
        /// The path of the file on the host that has the whole output.
        log: String,
    },
}
