//! Invariant 11: a node that was itself paused or isolated does not act against healthy nodes.
//!
//! Such a node must not run a fence agent against a node unaffected by faults, or form a quorate
//! view (a membership list) that excludes one.
//!
//! Exemptions:
//! - Views in a two-node cluster are not checked. Each node has quorum alone, so a resumed node may
//!   have its own view until the two merge.
//! - A view that follows a two-member view is not checked, because neither member can tell which
//!   one is faulty.
//! - Neither is a view whose members were all absent, because none of them is a
//!   witness. They can only form a view and then merge with the others.
//! - A view may exclude a node that has no quorum anyway, or has given up a majority that was really
//!   absent. That node must still not be fenced.
//! - A view may exclude an arbitrator, which is never fenced. The ranking prefers that to the loss of
//!   any other node.
//! - A view that is replaced before the main loop receives it is not checked. A resumed node passes
//!   through such views while it processes old heartbeats.

use model::{NodeId, View};

use super::healthy_node::{Causes, Harm};

impl Causes {
    /// Returns `true` if `node` was paused or isolated.
    pub(crate) fn was_absent(&self, node: NodeId) -> bool {
        self.has(node, Harm::Absence)
    }

    /// Returns an error if the node `judge` was itself paused or isolated and acts against
    /// `accused`, a node that no fault has affected. `measure` describes the action.
    pub(crate) fn check_judge(
        &self,
        judge: NodeId,
        accused: NodeId,
        measure: &str,
    ) -> Result<(), String> {
        if self.has(judge, Harm::Absence) && !self.is_affected(accused) {
            return Err(format!(
                "invariant 11: n{judge} was paused or isolated and {measure} the healthy n{accused}"
            ));
        }
        Ok(())
    }

    /// Returns an error if the node `judge` was itself paused or isolated and forms a quorate
    /// membership without `lost`, a node that no fault has affected.
    pub(crate) fn check_view(
        &self,
        judge: NodeId,
        view: &View,
        lost: NodeId,
    ) -> Result<(), String> {
        let has_left = self.has(lost, Harm::Slight);
        let is_witness = |node: &NodeId| !self.has(*node, Harm::Absence);
        let has_witness = view.members.keys().any(is_witness);
        if !view.quorate || view.members.len() < 2 || has_left || !has_witness {
            return Ok(());
        }
        self.check_judge(judge, lost, "forms a view with quorum without")
    }
}
