//! The details of a failed operation, for status displays.

use serde::{Deserialize, Serialize};

use crate::basics::outcome::{exec, rc};

/// A failed operation from the operation history.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FailedOperation {
    /// The operation key: `RESOURCE_TASK_INTERVAL`.
    pub key: String,
    /// The resource's id in the operation history.
    pub resource: String,
    pub node: String,
    /// The operation's name, such as `monitor`.
    pub task: String,
    pub interval_ms: u64,
    /// The agent's exit code.
    pub rc: i32,
    /// The execution status code.
    pub status: i32,
    /// The failure reason that the agent reported.
    pub exit_reason: String,
    /// The call id that the executor assigned to the operation.
    pub call_id: i64,
    /// The time at which the result last changed, in seconds since the epoch.
    pub last_change: Option<i64>,
    /// The execution time in milliseconds.
    pub exec_ms: u64,
    /// The time spent in the queue, in milliseconds.
    pub queue_ms: u64,
}

impl FailedOperation {
    /// Returns `true` for a probe that says only that the resource cannot run on its node. Lists of
    /// failed actions leave it out.
    pub fn is_masked_probe(&self) -> bool {
        (self.task.as_str(), self.interval_ms) == ("monitor", 0)
            && (self.status == exec::NOT_INSTALLED
                || matches!(self.rc, rc::NOT_INSTALLED | rc::INVALID_PARAM))
    }
}
