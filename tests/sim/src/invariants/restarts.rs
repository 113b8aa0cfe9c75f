//! Invariant 7: restarting a Systole process does not change any running resource.
//!
//! This is checked only while the restart is the sole fault in a cluster whose resources were all
//! running. Notifications are allowed: like Pacemaker, the scheduler announces the start of a clone
//! instance without waiting for the probe that finds it active.

use model::{AgentAction, NodeId, Operation};

use super::healthy_node::{Causes, Harm};

/// Checks that an operation starting on `node` was not caused by a process restart alone.
pub(crate) fn check(causes: &Causes, node: NodeId, operation: &Operation) -> Result<(), String> {
    match causes.only_fault() {
        Some((restarted, Harm::Restart))
            if !matches!(operation.action, AgentAction::Monitor | AgentAction::Notify) =>
        {
            Err(format!(
                "invariant 7: n{node} runs {} after the restart of a daemon on n{restarted}",
                operation.key()
            ))
        }
        Some(_) | None => Ok(()),
    }
}
