//! Invariant 9: a node that no fault has touched is never fenced, and one failure causes at most one
//! fencing of a node.
//!
//! [`Causes`] records the faults since the cluster last settled. A fencing counts when it takes
//! effect: a device or sbd switches a host off, resets it or takes its storage.
//!
//! Exemptions:
//! - Until the cluster has settled for the first time, all nodes count as touched. A node that is
//!   late for the first start is fenced by design.
//! - A fault between two equal sides touches both, because nobody can tell which side has it.
//! - Cuts touch each node that they part from the majority. The others cannot tell it from a lost one.
//! - With watchdogs only, a node without quorum must reset itself. If faults have touched half of the
//!   nodes, they touch all.
//! - Each further fault, on any node, permits one more fencing of a touched node. It may have
//!   destroyed the confirmation of the first one.
//! - A reset that no living node has ordered is such a further fault: that by a watchdog beside shared
//!   disks, and that by a device whose agent's host is gone.

use std::collections::{BTreeMap, BTreeSet};

use model::NodeId;

/// The effect of a fault on its node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Harm {
    /// The fault is never a reason to fence the node.
    None,
    /// Like `None`, and the cluster leaves resources alone for a while.
    Unmanaged,
    /// The fault is a reason only together with another one.
    Slight,
    /// Like `Slight`, and alone it must not change any resource.
    Restart,
    /// The fault is a reason to fence the node.
    Serious,
    /// Like `Serious`, and the node misses all its peers.
    Absence,
}

/// The faults since the cluster last settled.
#[derive(Debug, Default)]
pub(crate) struct Causes {
    faults: u64,
    last_fault_at: u64,
    harms: Vec<(NodeId, Harm)>,
    touched: BTreeSet<NodeId>,
    fencings: BTreeMap<NodeId, u64>,
    /// All resources ran when the cluster settled, and only injected faults can change that.
    was_steady: bool,
}

impl Causes {
    /// Returns the record for the first start of a cluster.
    pub(crate) fn at_first_start(nodes: &[NodeId]) -> Self {
        Self { faults: 1, touched: nodes.iter().copied().collect(), ..Self::default() }
    }

    /// Forgets all faults; returns `true` if there were any.
    pub(crate) fn settle(&mut self, is_steady: bool) -> bool {
        std::mem::replace(self, Self { was_steady: is_steady, ..Self::default() }).faults > 0
    }

    /// Records an injected fault.
    pub(crate) fn note(&mut self, now: u64, node: NodeId, harm: Harm) {
        self.note_fault();
        self.last_fault_at = now;
        self.harms.push((node, harm));
        if matches!(harm, Harm::Serious | Harm::Absence) {
            self.touch(node);
        }
    }

    /// Records a failure of an agent or a device.
    pub(crate) fn note_fault(&mut self) {
        self.faults += 1;
    }

    /// Records that a fault is a reason to fence `node`.
    pub(crate) fn touch(&mut self, node: NodeId) {
        self.touched.insert(node);
    }

    /// Touches `node` if faults on other nodes may have cost it the quorum.
    pub(crate) fn excuse_lost_quorum(&mut self, node: NodeId, nodes: usize) {
        let harmed = self.harms.iter().map(|(node, _)| *node);
        let mut away: BTreeSet<NodeId> = harmed.filter(|node| self.is_touched(*node)).collect();
        away.extend(&self.touched);
        if 2 * away.len() >= nodes {
            self.touch(node);
        }
    }

    pub(super) fn has(&self, node: NodeId, harm: Harm) -> bool {
        self.harms.contains(&(node, harm))
    }

    pub(super) fn is_touched(&self, node: NodeId) -> bool {
        let is_slightly_harmed = self.has(node, Harm::Slight) || self.has(node, Harm::Restart);
        self.touched.contains(&node) || (is_slightly_harmed && self.faults > 1)
    }

    /// Returns the only fault of a steady cluster, if there is exactly one.
    pub(super) fn only_fault(&self) -> Option<(NodeId, Harm)> {
        self.harms.first().copied().filter(|_| self.was_steady && self.faults == 1)
    }

    pub(crate) fn last_fault_at(&self) -> u64 {
        self.last_fault_at
    }

    /// Returns `false` if maintenance mode may keep the cluster from stopping resources.
    pub(crate) fn lets_resources_stop(&self) -> bool {
        self.harms.iter().all(|(_, harm)| *harm != Harm::Unmanaged)
    }

    /// Records a fencing of `node` and checks it.
    pub(crate) fn check_fencing(&mut self, node: NodeId) -> Result<(), String> {
        if !self.is_touched(node) {
            return Err(format!("invariant 9: n{node} is fenced, but no fault has touched it"));
        }
        let fencings = self.fencings.entry(node).or_default();
        *fencings += 1;
        if *fencings > self.faults {
            return Err(format!(
                "invariant 9: n{node} is fenced {fencings} times after {} faults",
                self.faults
            ));
        }
        Ok(())
    }
}
