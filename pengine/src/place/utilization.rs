//! Tracks node capacity and resource utilization.

use crate::basics::index::{NodeIx, ResourceIx};
use crate::place::placing::Placing;
use crate::state::cluster::Placement;
use crate::state::ledger::Cause;
use crate::state::placement_view::{Amounts, compare_capacity};

impl Placing {
    /// Returns the total utilization of a resource and its descendants.
    pub(crate) fn needs(&self, rsc: ResourceIx) -> Amounts {
        let mut total = Amounts::new();
        for part in self.cluster.family(rsc) {
            add(&mut total, &self.cluster[part].utilization, 1);
        }
        total
    }

    /// Subtracts a resource's utilization from a node's free capacity if `sign` is 1, or adds it
    /// back if `sign` is -1.
    pub(crate) fn consume(&mut self, node: NodeIx, rsc: ResourceIx, sign: i64) {
        consume(&mut self.free[node.position()], &self.cluster[rsc].utilization, sign);
    }

    /// Records the free capacity of every node for `--show-utilization` output, labelled with
    /// `when`.
    pub(crate) fn note_capacity(&mut self, when: &'static str) {
        for &node in &self.cluster.node_order {
            let name = &self.cluster[node].name;
            let free = &self.free[node.position()];
            self.record.add_utilization_line(when, None, name, free);
        }
    }

    /// Records a resource's usage of a node for `--show-utilization` output.
    pub(crate) fn note_use(&mut self, rsc: ResourceIx, node: NodeIx) {
        let (rsc, node) = (&self.cluster[rsc], &self.cluster[node]);
        let step = "pcmk__assign_resource";
        self.record.add_utilization_line(step, Some(&rsc.id), &node.name, &rsc.utilization);
    }

    fn has_capacity(&self, node: NodeIx, need: &Amounts) -> bool {
        let free = &self.free[node.position()];
        // A missing capacity value counts as 0.
        let have = |name: &str| free.get(name).copied().unwrap_or(0);
        need.iter().all(|(name, amount)| *amount <= have(name))
    }

    /// Bans a resource from nodes that lack capacity.
    ///
    /// If some node can hold the resource together with all resources that must be colocated with
    /// it, their combined utilization is used. Otherwise only the resource's own is used, and the
    /// node with the most free capacity is returned.
    pub(crate) fn ban_small_nodes(&mut self, rsc: ResourceIx) -> Option<NodeIx> {
        if self.cluster.properties.placement == Placement::Default {
            return None;
        }
        let mut together = Vec::new();
        self.colocated(rsc, rsc, &mut together);
        if !together.contains(&rsc) {
            together.push(rsc);
        }
        let mut need = Amounts::new();
        for &other in &together {
            if self.homes[other.position()].provisional {
                add(&mut need, &self.unassigned_needs(other, &together), 1);
            }
        }
        let candidates: Vec<NodeIx> = self
            .candidates_in_order(rsc)
            .into_iter()
            .filter(|node| self.available(*node, Some(self.scores.get(rsc, *node)), false))
            .collect();
        let mut most: Option<NodeIx> = None;
        let mut any = false;
        for &node in &candidates {
            any |= self.has_capacity(node, &need);
            let better = most.is_none_or(|most| {
                compare_capacity(&self.free[node.position()], &self.free[most.position()]).is_lt()
            });
            if better {
                most = Some(node);
            }
        }
        let own = self.needs(rsc);
        let required = if any { &need } else { &own };
        // For a primitive, report the combined utilization as the capacity that it needs. Room for
        // the primitive alone would leave the resources that must run with it stopped.
        let demand = if self.cluster[rsc].is_primitive() { &need } else { required };
        for node in candidates {
            if !self.has_capacity(node, required) {
                self.record.note_demand(rsc, demand);
                self.scores.add(rsc, node, model::Score::MINUS_INFINITY, Cause::Capacity);
            }
        }
        if any { None } else { most }
    }

    /// Returns the utilization of an unassigned resource, excluding members that are in `listed` so
    /// that they are not counted twice.
    fn unassigned_needs(&self, rsc: ResourceIx, listed: &[ResourceIx]) -> Amounts {
        let one = &self.cluster[rsc];
        let mut total = Amounts::new();
        if one.is_primitive() {
            add(&mut total, &one.utilization, 1);
        } else if one.is_group() {
            for &member in &one.children {
                if self.homes[member.position()].provisional && !listed.contains(&member) {
                    add(&mut total, &self.cluster[member].utilization, 1);
                }
            }
        } else if one.is_clone()
            && !one.children.iter().any(|c| listed.contains(c))
            && let Some(first) = one.children.first()
        {
            total = self.unassigned_needs(*first, listed);
        } else if let Some(replica) = self.cluster.bundle(rsc).and_then(|b| b.replicas.first()) {
            // Count one replica, as for a clone: its container and its inner resource.
            for part in std::iter::once(replica.container).chain(replica.child) {
                add(&mut total, &self.cluster[part].utilization, 1);
            }
        }
        total
    }
}

/// Subtracts `need` from `free` if `sign` is 1, or adds it back if `sign` is -1.
pub(crate) fn consume(free: &mut Amounts, need: &Amounts, sign: i64) {
    for (name, amount) in need {
        if let Some(have) = free.get_mut(name) {
            *have -= sign * amount;
        }
    }
}

/// Adds `more`, multiplied by `sign`, to `total`.
fn add(total: &mut Amounts, more: &Amounts, sign: i64) {
    for (name, amount) in more {
        *total.entry(name.clone()).or_default() += sign * amount;
    }
}
