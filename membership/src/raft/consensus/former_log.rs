//! The state of a superseded log, which is kept until its replacement is on disk.

use model::NodeId;

use crate::raft::memory::MemoryLog;
use crate::raft::record::{Hard, InternalState, Record};

/// The log to which this node's log has given way.
#[derive(Clone, Copy)]
pub(super) struct Successor {
    pub(super) node: NodeId,
    /// The generation of its last promotion, which a promotion of this log must outrank.
    pub(super) promotion: u64,
}

impl Successor {
    pub(super) fn read(hard: Hard) -> Option<Self> {
        let successor = Self { node: NodeId(hard.successor), promotion: hard.successor_promotion };
        (hard.successor != 0).then_some(successor)
    }

    pub(super) fn mark(self, hard: Hard) -> Hard {
        Hard { successor: self.node.0, successor_promotion: self.promotion, ..hard }
    }
}

/// A log that has given way and is still on disk.
pub(super) struct FormerLog {
    pub(super) log: MemoryLog,
    pub(super) own: InternalState,
    pub(super) applied: u64,
    pub(super) delivered_index: u64,
    pub(super) store: u64,
    pub(super) version: (u64, u64),
    pub(super) successor: Successor,
    /// The record that archives it once it is replaced.
    pub(super) archive: Record,
}
