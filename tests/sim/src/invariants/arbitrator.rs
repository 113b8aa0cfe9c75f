//! Invariant 15: an arbitrator runs no operation and no fence agent, and is never fenced.

use model::{NodeId, Operation};

use crate::setting::Setting;

/// Checks an operation that starts on `node`.
pub(crate) fn check_operation(
    setting: &Setting,
    node: NodeId,
    operation: &Operation,
) -> Result<(), String> {
    if setting.arbitrator == Some(node) {
        return Err(format!("invariant 15: the arbitrator n{node} runs {}", operation.key()));
    }
    Ok(())
}

/// Checks a fence agent that the node `by` runs for `target`.
pub(crate) fn check_fence_agent(
    setting: &Setting,
    by: NodeId,
    target: NodeId,
) -> Result<(), String> {
    match setting.arbitrator.filter(|node| [by, target].contains(node)) {
        Some(node) => Err(format!(
            "invariant 15: n{by} runs a fence agent for n{target}, and n{node} is an arbitrator"
        )),
        None => Ok(()),
    }
}
