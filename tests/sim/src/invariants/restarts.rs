//! Invariant 7: a restart of one of our processes changes no running resource.
//!
//! It is checked while the restart is the only fault of a cluster in which all resources ran.

use model::{AgentAction, NodeId, Operation};

use super::healthy_node::{Causes, Harm};

/// Checks an operation that begins on `node`.
pub(crate) fn check(causes: &Causes, node: NodeId, operation: &Operation) -> Result<(), String> {
    match causes.only_fault() {
        Some((restarted, Harm::Restart)) if operation.action != AgentAction::Monitor => {
            Err(format!(
                "invariant 7: n{node} runs {} after the restart of a daemon on n{restarted}",
                operation.key()
            ))
        }
        Some(_) | None => Ok(()),
    }
}
