//! The progress of adding and removing nodes.

use std::collections::BTreeSet;

use model::NodeId;

/// The size at which a growing cluster starts to shrink.
pub(crate) const LARGEST: u32 = 5;

/// The progress of a cluster that grows and shrinks.
#[derive(Debug, Default)]
pub(crate) struct Resizing {
    pub(crate) has_been_largest: bool,
    /// The node that was added since the cluster last settled.
    pub(crate) newcomer: Option<NodeId>,
    /// The node that is being added or removed, and the next step.
    pub(crate) current: Option<(NodeId, Phase)>,
    /// The time before which the next step does not begin.
    pub(crate) next_step_at: u64,
}

#[derive(Debug)]
pub(crate) enum Phase {
    /// The node must stop in order. Its files are then deleted.
    Stop,
    /// These hosts still need the new file.
    Write(BTreeSet<NodeId>),
    /// These hosts still have to reload the new file.
    Reload(BTreeSet<NodeId>),
    /// The added node gets the file and starts, or the removed node is deleted from the CIB.
    Finish,
}

impl Resizing {
    /// Returns `true` while a node is being added or removed.
    pub(crate) fn is_in_progress(&self) -> bool {
        self.current.is_some()
    }
}
