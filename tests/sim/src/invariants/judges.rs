//! Invariant 11: a node that was itself paused or isolated does not act against healthy nodes.
//!
//! Such a node must not run a fence agent against a node unaffected by faults, or form a quorate
//! view (a membership list) that excludes one.
//!
//! The exemptions concern only views. The rule for fence agents has none.
//! - A view that follows one of at most two members is not checked, so neither is any view of a pair.
//!   Without a third member, a node's own broken cable looks like its peer's. So does a pause, because
//!   a hypervisor can stop the clock, too.
//! - Neither is a view whose members were all paused or isolated. Each has missed the excluded node,
//!   exactly as if that node had failed, and no member has seen otherwise.
//! - A view may exclude a node that has no quorum anyway, or has given up a majority that was really
//!   absent. That node has left the common view and must merge again. A wait for the merge would delay
//!   every recovery, and would not restore what the node has lost with its quorum.
//! - A view may exclude an arbitrator. If a broken link must cost one of two nodes, the ranking
//!   chooses the one that runs nothing and is never fenced.
//! - A view that is replaced before the main loop receives it is not checked. A resumed node cannot
//!   tell queued heartbeats from new ones before it has read them all, and its next view follows at once.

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
        let is_witness = |node: &NodeId| !self.has(*node, Harm::Absence);
        let has_witness = view.members.keys().any(is_witness);
        if !view.quorate || !has_witness {
            return Ok(());
        }
        self.check_judge(judge, lost, "forms a view with quorum without")
    }
}
