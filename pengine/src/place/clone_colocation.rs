//! Applies colocations whose primary is a clone.

use std::collections::BTreeMap;

use model::Score;

use crate::basics::index::{NodeIx, ResourceIx};
use crate::basics::role::Role;
use crate::basics::values::{fraction, truth};
use crate::constraints::constrained::Colocation;
use crate::place::placing::Placing;
use crate::state::ledger::{Cause, Table};

impl Placing {
    /// Applies a colocation with a clone to the dependent's node scores.
    pub(crate) fn apply_clone_score(
        &mut self,
        dependent: ResourceIx,
        primary: ResourceIx,
        colocation: &Colocation,
    ) {
        if self.home(primary).provisional {
            return;
        }
        if self.cluster[primary].promotable() && colocation.primary_role != Role::Unknown {
            if self.home(dependent).provisional {
                return self.follow_role(dependent, primary, colocation);
            }
            if colocation.dependent_role == Role::Promoted {
                return self.follow_role_by_merit(dependent, primary, colocation);
            }
        }
        let instances = self.cluster[primary].children.clone();
        if self.interleaves(colocation) {
            match self.placement_view().find_compatible_instance(dependent, primary, None, false) {
                Some(instance) => self.apply_score(dependent, instance, colocation, true),
                None if colocation.score.is_infinite() => {
                    // Without a matching instance of the primary, the dependent cannot run
                    // anywhere.
                    self.assign_to(dependent, None, true, true);
                }
                None => {}
            }
        } else if colocation.score.is_infinite() {
            let places: Vec<(NodeIx, Score)> = instances
                .iter()
                .filter(|instance| !self.cluster.is_blocked(**instance))
                .filter_map(|instance| self.assigned_node(*instance))
                .map(|node| (node, Score::ZERO))
                .collect();
            self.restrict_to_nodes(dependent, primary, &places, colocation);
        } else {
            for instance in instances {
                self.apply_score(dependent, instance, colocation, false);
            }
        }
    }

    /// Returns `true` if each instance of the dependent is paired with one instance of the primary.
    fn interleaves(&self, colocation: &Colocation) -> bool {
        let dependent = &self.cluster[colocation.dependent];
        let per_node = |rsc: ResourceIx| self.cluster.instances_per_node(rsc);
        dependent.is_collective()
            && truth(dependent.meta.get("interleave").map(String::as_str))
            && per_node(colocation.dependent) == per_node(colocation.primary)
    }

    /// Bans a resource from all nodes except those in `places`, and adds the given score on each of
    /// those. The colocation's `node-attribute` is ignored.
    pub(crate) fn restrict_to_nodes(
        &mut self,
        rsc: ResourceIx,
        other: ResourceIx,
        places: &[(NodeIx, Score)],
        colocation: &Colocation,
    ) {
        let cause = Cause::Colocation(colocation.index, other);
        let mut best: BTreeMap<NodeIx, Score> = BTreeMap::new();
        for &(node, score) in places {
            let known = best.entry(node).or_insert(score);
            *known = score.max(*known);
        }
        for node in self.scores.candidates(rsc) {
            let score = best.get(&node).copied().unwrap_or(Score::MINUS_INFINITY);
            if score != Score::ZERO {
                self.scores.add(rsc, node, score, cause);
            }
        }
    }

    /// Adds to the per-node scores in `table` the scores of all resources that are colocated with
    /// the instance `rsc` or with its clone or bundle. For a container, this includes its IP
    /// address.
    pub(crate) fn add_colocations_of_instance(
        &mut self,
        rsc: ResourceIx,
        table: &mut Option<Table>,
    ) {
        use crate::place::preferences::MergeFlags;
        for index in self.this_with(rsc) {
            let colocation = self.colocation(index);
            let factor = fraction(colocation.score);
            let other = colocation.primary;
            self.add_colocated(
                other,
                Some(rsc),
                table,
                Some(&colocation),
                factor,
                MergeFlags::NONE,
            );
        }
        for index in self.with_this(rsc) {
            let colocation = self.colocation(index);
            if !self.has_influence(&colocation, Some(rsc)) {
                continue;
            }
            let (factor, other) = (fraction(colocation.score), colocation.dependent);
            let select = MergeFlags::NONNEGATIVE;
            self.add_colocated(other, Some(rsc), table, Some(&colocation), factor, select);
        }
    }
}
