//! Invariant 11: a node that was itself paused or isolated does not judge the others.
//!
//! Such a node must not run a fence agent against a node that no fault has touched. Nor may it form a
//! view with quorum that excludes such a node.
//!
//! Exemptions:
//! - Views of a pair are not checked. Each node has quorum alone there, so a node that wakes may have a
//!   view of its own until the two merge.
//! - Nor is a view that follows one of two members: neither of them can tell whose fault it is.
//! - A view takes nothing from a node that has no quorum anyway. That node must still not be fenced.
//! - A view that is replaced before the loop takes it is not checked. A node that wakes passes through
//!   such views while it reads old heartbeats.

use model::{NodeId, View};

use super::healthy_node::{Causes, Harm};

impl Causes {
    /// Checks a measure of `judge` against `accused`.
    pub(crate) fn check_judge(
        &self,
        judge: NodeId,
        accused: NodeId,
        measure: &str,
    ) -> Result<(), String> {
        if self.has(judge, Harm::Absence) && !self.is_touched(accused) {
            return Err(format!(
                "invariant 11: n{judge} was paused or isolated and {measure} the healthy n{accused}"
            ));
        }
        Ok(())
    }

    /// Checks a view of `judge` that no longer contains `lost`.
    pub(crate) fn check_view(
        &self,
        judge: NodeId,
        view: &View,
        lost: NodeId,
    ) -> Result<(), String> {
        let has_left = self.has(lost, Harm::Slight);
        if !view.quorate || view.members.len() < 2 || has_left {
            return Ok(());
        }
        self.check_judge(judge, lost, "forms a view with quorum without")
    }
}
