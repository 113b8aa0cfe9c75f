//! The scheduler state during and after the assignment of resources to nodes.

use std::collections::{BTreeMap, BTreeSet};

use model::Score;

use crate::basics::index::{NodeIx, ResourceIx};
use crate::basics::role::Role;
use crate::constraints::constrained::Constraints;
use crate::state::action::ActionBook;
use crate::state::cluster::Cluster;
use crate::state::decision::Record;
use crate::state::ledger::{Cell, Scores, Table};
use crate::state::placement_view::{Assignment, PlacementView};

/// The scheduler state while resources are being assigned.
#[derive(Debug)]
pub(crate) struct Placing {
    pub(crate) cluster: Cluster,
    pub(crate) book: ActionBook,
    pub(crate) scores: Scores,
    pub(crate) rules: Constraints,
    pub(crate) homes: Vec<Assignment>,
    /// The number of resources assigned to each node so far.
    pub(crate) counts: Vec<i64>,
    /// The free capacity of each node.
    pub(crate) free: Vec<BTreeMap<String, i64>>,
    pub(crate) promotion: Promotion,
    pub(crate) surveys: crate::place::survey::Surveys,
    pub(crate) record: Record,
}

/// The scheduler state after all resources have been assigned.
#[derive(Debug)]
pub(crate) struct Placed {
    pub(crate) cluster: Cluster,
    pub(crate) book: ActionBook,
    pub(crate) scores: Scores,
    pub(crate) rules: Constraints,
    pub(crate) homes: Vec<Assignment>,
    pub(crate) counts: Vec<i64>,
    pub(crate) free: Vec<BTreeMap<String, i64>>,
    pub(crate) record: Record,
}

/// The promotion priorities of clone instances.
#[derive(Debug, Default)]
pub(crate) struct Promotion {
    /// Each instance's own promotion priority. An instance without an entry uses its `priority`
    /// meta-attribute.
    pub(super) merits: BTreeMap<ResourceIx, Cell>,
    /// The final score by which each instance is ranked for promotion.
    pub(super) ranks: BTreeMap<ResourceIx, Cell>,
    /// The promotable clones for which choosing the instances to promote has started or finished.
    pub(super) begun: BTreeSet<ResourceIx>,
}

impl Promotion {
    /// Returns `true` if choosing the instances to promote has started or finished for a clone.
    pub(crate) fn begun(&self, clone: ResourceIx) -> bool {
        self.begun.contains(&clone)
    }

    /// Returns the final score by which an instance was ranked for promotion.
    pub(crate) fn rank(&self, instance: ResourceIx) -> Option<Cell> {
        self.ranks.get(&instance).copied()
    }
}

impl Placed {
    /// Returns a read-only view of the current assignments.
    pub(crate) fn placement_view(&self) -> PlacementView<'_> {
        PlacementView {
            cluster: &self.cluster,
            scores: &self.scores,
            homes: &self.homes,
            counts: &self.counts,
            free: &self.free,
        }
    }

    /// Unassigns and stops a resource and its descendants, releasing their node capacity. Returns
    /// `true` if any of them was assigned.
    pub(crate) fn unassign_and_stop(&mut self, rsc: ResourceIx) -> bool {
        let mut changed = false;
        for part in self.cluster.family(rsc) {
            if self.cluster[part].is_primitive() {
                if let Some(node) = self.homes[part.position()].node.take() {
                    let need = &self.cluster[part].utilization;
                    self.counts[node.position()] -= 1;
                    crate::place::utilization::consume(&mut self.free[node.position()], need, -1);
                    changed = true;
                }
                self.cluster[part].next_role = Role::Stopped;
                self.book.force_stop(part);
            }
        }
        changed
    }
}

impl Placing {
    pub(crate) fn home(&self, rsc: ResourceIx) -> Assignment {
        self.homes[rsc.position()]
    }

    /// Returns a read-only view of the current assignments.
    pub(crate) fn placement_view(&self) -> PlacementView<'_> {
        PlacementView {
            cluster: &self.cluster,
            scores: &self.scores,
            homes: &self.homes,
            counts: &self.counts,
            free: &self.free,
        }
    }

    /// Returns a resource's allowed nodes, sorted by name.
    pub(crate) fn candidates_in_order(&self, rsc: ResourceIx) -> Vec<NodeIx> {
        self.placement_view().candidates_in_order(rsc)
    }

    /// Returns `true` if a node can run resources and `score`, if given, is not negative.
    pub(crate) fn available(&self, node: NodeIx, score: Option<Score>, guest: bool) -> bool {
        self.placement_view().available(node, score, guest)
    }

    /// Returns `true` if the per-node scores in `table` include an available node with a
    /// non-negative score.
    pub(crate) fn any_available(&self, table: &Table) -> bool {
        table.iter().enumerate().any(|(position, cell)| {
            cell.present()
                && self.available(
                    NodeIx::at(position),
                    Some(self.scores.ledger.score(*cell)),
                    false,
                )
        })
    }
}
