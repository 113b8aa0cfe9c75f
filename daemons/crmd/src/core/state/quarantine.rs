//! Tracks the readmission of nodes that were fenced from their storage and have returned without a
//! reboot.

use std::collections::{BTreeMap, BTreeSet};

use model::NodeId;

/// The readmission stage of each node that was fenced from its storage and has returned without a
/// reboot. A new DC derives the stage again from the node's history.
#[derive(Clone, Debug, Default)]
pub(in crate::core) struct Quarantines {
    stages: BTreeMap<NodeId, Stage>,
    /// The nodes that are quarantined as soon as a plan unfences them.
    suspects: BTreeSet<NodeId>,
    /// The nodes that had left resources running when they joined. Their records forget that after
    /// the probes.
    joined_with_resources: BTreeSet<NodeId>,
    /// The members that the fencing history shows as unfenced in their current boots.
    once_unfenced: BTreeSet<NodeId>,
}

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
        self.stages.get(&node)
    }

    pub(in crate::core) fn set(&mut self, node: NodeId, stage: Stage) {
        self.stages.insert(node, stage);
    }

    pub(in crate::core) fn remove(&mut self, node: NodeId) {
        self.stages.remove(&node);
    }

    pub(in crate::core) fn set_suspect(&mut self, node: NodeId, is_suspect: bool) {
        if is_suspect {
            self.suspects.insert(node);
        } else {
            self.suspects.remove(&node);
        }
    }

    pub(in crate::core) fn note_join(&mut self, node: NodeId, has_resources: bool) {
        if has_resources {
            self.joined_with_resources.insert(node);
        } else {
            self.joined_with_resources.remove(&node);
        }
    }

    pub(in crate::core) fn joined_with_resources(&self, node: NodeId) -> bool {
        self.joined_with_resources.contains(&node)
    }

    pub(in crate::core) fn set_once_unfenced(&mut self, nodes: BTreeSet<NodeId>) {
        self.once_unfenced = nodes;
    }

    pub(in crate::core) fn was_once_unfenced(&self, node: NodeId) -> bool {
        self.once_unfenced.contains(&node)
    }

    pub(in crate::core) fn is_suspect(&self, node: NodeId) -> bool {
        self.suspects.contains(&node)
    }

    /// Forgets that a node is a suspect, and returns whether it was one.
    pub(in crate::core) fn take_suspect(&mut self, node: NodeId) -> bool {
        self.suspects.remove(&node)
    }

    pub(in crate::core) fn nodes(&self) -> impl Iterator<Item = NodeId> {
        self.stages.keys().copied()
    }
}
