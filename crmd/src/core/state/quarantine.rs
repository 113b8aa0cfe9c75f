//! Tracks the readmission of nodes that were fenced from their storage and have returned without a
//! reboot.

use std::collections::{BTreeMap, BTreeSet};

use model::NodeId;

/// The readmission stage of each node that was fenced from its storage and has returned without a
/// reboot. A new DC derives the stage again from the node's history.
#[derive(Clone, Debug, Default)]
pub(in crate::core) struct Quarantines(BTreeMap<NodeId, Stage>);

/// A stage in the readmission of a node that was fenced from its storage and has returned without a
/// reboot.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::core) enum Stage {
    /// The node's executor is stopping everything that it knows to be active.
    Stopping,
    /// No resource is known to be active on the node, and probes must confirm that. `unknown` holds
    /// the resources that the latest plan probes there.
    Probing { unknown: Option<BTreeSet<String>> },
    /// All resources are stopped, and the node is being recorded as active in the replicated log.
    Released,
}

impl Quarantines {
    pub(in crate::core) fn stage(&self, node: NodeId) -> Option<&Stage> {
        self.0.get(&node)
    }

    pub(in crate::core) fn set(&mut self, node: NodeId, stage: Stage) {
        self.0.insert(node, stage);
    }

    pub(in crate::core) fn remove(&mut self, node: NodeId) {
        self.0.remove(&node);
    }

    pub(in crate::core) fn nodes(&self) -> impl Iterator<Item = NodeId> {
        self.0.keys().copied()
    }
}
