//! The state that the invariants keep about partitions.

use std::collections::{BTreeMap, BTreeSet};

use model::NodeId;

/// The stable partitions that have quorum but no DC.
#[derive(Debug, Default)]
pub(crate) struct Leaderless {
    /// The view number of each partition and the start of its wait, by its lowest member.
    pub(crate) since: BTreeMap<NodeId, (u64, u64)>,
    /// The number of faults at the last check.
    pub(crate) faults: u64,
}

impl Leaderless {
    pub(crate) fn is_empty(&self) -> bool {
        self.since.is_empty()
    }
}

/// An even split.
#[derive(Debug)]
pub(crate) struct Split {
    pub(crate) half: BTreeSet<NodeId>,
    pub(crate) at: u64,
    /// The first node that was to be fenced by the other half.
    pub(crate) loser: Option<NodeId>,
    pub(crate) has_stop_failed: bool,
}

impl Split {
    pub(crate) fn new(half: &[NodeId], at: u64) -> Self {
        Self { half: half.iter().copied().collect(), at, loser: None, has_stop_failed: false }
    }

    /// Records that `target` is to be fenced by the other half.
    pub(crate) fn check_target(&mut self, target: NodeId) -> Result<(), String> {
        let loser = *self.loser.get_or_insert(target);
        if self.half.contains(&loser) == self.half.contains(&target) || self.has_stop_failed {
            return Ok(());
        }
        Err(format!("invariant 14: after one split, both n{loser} and n{target} are to be fenced"))
    }
}
