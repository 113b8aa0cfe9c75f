//! The tools that wait until the replicated log has their confirmation that a node is off.

use model::{Monotonic, NodeId};

use crate::core::message::ToolId;

/// The longest wait for the log, which cannot commit while further nodes are unconfirmed. A pair
/// needs a change of its voters and an election first.
const WAIT_MS: u64 = 5_000;

/// The confirmations that have no response yet.
#[derive(Debug, Default)]
pub(in crate::core) struct Confirmations {
    waiting: Vec<(ToolId, NodeId, Monotonic)>,
}

impl Confirmations {
    pub(in crate::core) fn add(&mut self, now: Monotonic, tool: ToolId, node: NodeId) {
        self.waiting.push((tool, node, now + WAIT_MS));
    }

    /// Returns the nodes whose confirmation a tool waits for.
    pub(in crate::core) fn nodes(&self) -> impl Iterator<Item = NodeId> {
        self.waiting.iter().map(|(_, node, _)| *node)
    }

    /// Removes and returns the confirmations of `nodes`, and those whose time has passed.
    pub(in crate::core) fn take(
        &mut self,
        now: Monotonic,
        nodes: &[NodeId],
    ) -> Vec<(ToolId, NodeId)> {
        let due =
            self.waiting.extract_if(.., |(_, node, until)| nodes.contains(node) || *until <= now);
        due.map(|(tool, node, _)| (tool, node)).collect()
    }
}
