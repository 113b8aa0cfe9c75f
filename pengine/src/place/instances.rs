//! Assigns the instances of a clone or the containers of a bundle.
//!
//! Instances are interchangeable, so they are assigned together. Instances that can stay on their
//! node are assigned first. The rest are then spread within the per-node limit.

use std::cmp::Ordering;
use std::collections::BTreeMap;

use model::Score;

use crate::basics::built_in::BuiltIn;
use crate::basics::index::{NodeIx, ResourceIx};
use crate::basics::list_sort::list_sort;
use crate::place::placing::Placing;
use crate::state::cluster::Cluster;
use crate::state::ledger::{Cause, Cell, Table, cell_of};

/// The maximum number of instances, in total and per node.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Limits {
    pub(crate) total: usize,
    pub(crate) per_node: usize,
}

/// The state of assigning the instances of one clone or bundle.
struct Spread {
    collective: ResourceIx,
    limits: Limits,
    /// The number of instances assigned to or reserved on each node so far.
    occupied: Vec<usize>,
}

impl Placing {
    pub(crate) fn assign_clone(
        &mut self,
        rsc: ResourceIx,
        prefer: Option<NodeIx>,
        stop_if_fail: bool,
    ) -> Option<NodeIx> {
        if !self.home(rsc).provisional || self.home(rsc).assigning {
            return None;
        }
        let limits = {
            let info = self.cluster[rsc].clone_info()?;
            Limits { total: info.max, per_node: info.node_max }
        };
        self.homes[rsc.position()].assigning = true;
        let promotable = self.cluster[rsc].promotable();
        if promotable {
            self.add_promotion_scores(rsc);
        }
        for colocation in self.this_with(rsc) {
            let primary = self.rules[colocation].primary;
            self.assign(primary, prefer, stop_if_fail);
        }
        for colocation in self.with_this(rsc) {
            self.add_dependents_scores(colocation, rsc);
        }
        self.record_scores(rsc, "pcmk__clone_assign");
        let mut instances = self.cluster[rsc].children.clone();
        self.sort_instances(&mut instances);
        self.assign_instances(rsc, &instances, limits);
        // Keep the sorted order, so that colocations with the clone visit its instances in that
        // order.
        self.cluster[rsc].children = instances;
        if promotable {
            self.choose_promoted(rsc);
        }
        let home = &mut self.homes[rsc.position()];
        home.provisional = false;
        home.assigning = false;
        None
    }

    /// Assigns the instances of a clone or bundle. `instances` must already be sorted.
    pub(crate) fn assign_instances(
        &mut self,
        collective: ResourceIx,
        instances: &[ResourceIx],
        limits: Limits,
    ) {
        let mut spread = Spread { collective, limits, occupied: vec![0; self.cluster.nodes.len()] };
        let fair_share = self.fair_share(&spread);
        let mut assigned = 0;
        for &instance in instances {
            if assigned >= limits.total {
                break;
            }
            if let Some(current) = self.node_to_keep(&spread, instance, fair_share)
                && self.keep_instance(&mut spread, instance, current, limits.total - assigned)
            {
                assigned += 1;
            }
        }
        for &instance in instances {
            if !self.home(instance).provisional {
                continue;
            }
            if assigned >= limits.total {
                self.ban_everywhere(instance, BuiltIn::InstanceLimit);
            } else if let Some(node) = self.assign_instance(&spread, instance, None) {
                spread.occupied[node.position()] += 1;
                assigned += 1;
            }
        }
    }

    /// Returns the number of instances per node in an even spread, which is at least 1.
    fn fair_share(&self, spread: &Spread) -> usize {
        let candidates = self.scores.candidates(spread.collective);
        let usable = candidates.iter().filter(|node| self.available(**node, None, false)).count();
        spread.limits.total.checked_div(usable).unwrap_or(0).max(1)
    }

    /// Returns the node on which an instance should stay: its current node, if the instance is
    /// healthy and unassigned, and the node is available and has fewer than `fair_share` instances.
    fn node_to_keep(
        &self,
        spread: &Spread,
        instance: ResourceIx,
        fair_share: usize,
    ) -> Option<NodeIx> {
        if !self.home(instance).provisional || self.cluster[instance].failed {
            return None;
        }
        let node = self.cluster.current_node(instance)?;
        let has_room = !self.scores.allowed(spread.collective, node)
            || spread.occupied[node.position()] < fair_share;
        (has_room && self.available(node, None, false)).then_some(node)
    }

    /// Tries to assign an instance to its current node and returns `true` on success.
    ///
    /// If the instance prefers another node, this function reserves a slot on that node for a
    /// different instance and tries again. It makes at most `left` attempts.
    fn keep_instance(
        &mut self,
        spread: &mut Spread,
        instance: ResourceIx,
        current: NodeIx,
        left: usize,
    ) -> bool {
        let score = self.scores.get(instance, current);
        if !self.scores.allowed(instance, current) || !self.available(current, Some(score), false) {
            return false;
        }
        let scores = self.family_tables(instance);
        let mut attempt = Spread { occupied: spread.occupied.clone(), ..*spread };
        for _ in 0..left {
            let chosen = self.assign_instance(&attempt, instance, Some(current));
            if chosen == Some(current) {
                spread.occupied[current.position()] += 1;
                return true;
            }
            if chosen.is_some() {
                self.unassign(instance);
            } else {
                // No node was found. Mark only the instance itself as unassigned, so that the
                // members of a cloned group that fits nowhere are not tried again.
                self.homes[instance.position()].provisional = true;
            }
            for (part, table) in &scores {
                self.scores.replace(*part, table.clone());
            }
            let Some(chosen) = chosen else { break };
            attempt.occupied[chosen.position()] += 1;
        }
        false
    }

    fn family_tables(&self, rsc: ResourceIx) -> Vec<(ResourceIx, Table)> {
        let family = self.cluster.family(rsc);
        family.into_iter().map(|part| (part, self.scores.table(part))).collect()
    }

    /// Assigns one instance to the best node that has room for it.
    fn assign_instance(
        &mut self,
        spread: &Spread,
        instance: ResourceIx,
        prefer: Option<NodeIx>,
    ) -> Option<NodeIx> {
        if self.home(instance).assigning {
            return None;
        }
        for node in self.scores.candidates(instance) {
            if !self.has_room(spread, instance, node) {
                self.ban_instance(instance, node, self.obstacle(spread, instance, node));
            }
        }
        // Stop the instance on failure only if there is no preferred node. With one, this is merely
        // an attempt to keep the instance in place, which may be undone.
        self.assign(instance, prefer, prefer.is_none())
    }

    fn has_room(&self, spread: &Spread, instance: ResourceIx, node: NodeIx) -> bool {
        !self.cluster[instance].removed
            && self.available(node, None, false)
            && self.scores.allowed(spread.collective, node)
            && self.scores.get(spread.collective, node) >= Score::ZERO
            && spread.occupied[node.position()] < spread.limits.per_node
    }

    /// Returns the reason why a node has no room for an instance.
    fn obstacle(&self, spread: &Spread, instance: ResourceIx, node: NodeIx) -> BuiltIn {
        if self.cluster[instance].removed {
            BuiltIn::InstanceLimit
        } else if !self.available(node, None, false) {
            BuiltIn::NodeUnavailable
        } else if spread.occupied[node.position()] >= spread.limits.per_node {
            BuiltIn::InstanceOnNode
        } else {
            BuiltIn::CloneBanned
        }
    }

    fn ban_instance(&mut self, instance: ResourceIx, node: NodeIx, why: BuiltIn) {
        let cause = Cause::BuiltIn(why);
        self.scores.add(instance, node, Score::MINUS_INFINITY, cause);
        for child in self.cluster[instance].children.clone() {
            if self.scores.allowed(child, node) {
                self.scores.add(child, node, Score::MINUS_INFINITY, cause);
            }
        }
    }

    /// Bans a resource from all nodes.
    pub(crate) fn ban_everywhere(&mut self, rsc: ResourceIx, why: BuiltIn) {
        for position in 0..self.cluster.nodes.len() {
            let node = NodeIx::at(position);
            let cause = Cause::BuiltIn(why);
            let Self { cluster, scores, .. } = self;
            crate::read::unpacked::add_score(
                cluster,
                scores,
                rsc,
                node,
                Score::MINUS_INFINITY,
                cause,
            );
        }
    }

    /// Sorts instances into the order in which they are assigned.
    pub(crate) fn sort_instances(&mut self, instances: &mut [ResourceIx]) {
        let mut colocation_scores = ColocationScores::new();
        list_sort(instances, &mut |a, b| self.compare_instances(*a, *b, &mut colocation_scores));
    }

    /// Compares two instances for assignment order. The instance that should rather stay on its
    /// current node, for example because it is healthy and allowed there, comes first.
    pub(crate) fn compare_instances(
        &mut self,
        a: ResourceIx,
        b: ResourceIx,
        colocation_scores: &mut ColocationScores,
    ) -> Ordering {
        let (mut node_a, count_a, _) = self.cluster.active_node(a);
        let (mut node_b, count_b, _) = self.cluster.active_node(b);
        // Among active instances, prefer the one that is active on fewer nodes.
        if count_a > 0 && count_b > 0 && count_a != count_b {
            return count_a.cmp(&count_b);
        }
        // Prefer an instance that is not active on a banned node.
        let fits_a = self.clear_node_if_banned(a, &mut node_a);
        let fits_b = self.clear_node_if_banned(b, &mut node_b);
        let order = fits_b.cmp(&fits_a).then_with(|| self.merit(b).cmp(&self.merit(a)));
        if order.is_ne() {
            return order;
        }
        let (node_a, node_b) = match (node_a, node_b) {
            (None, None) => return Ordering::Equal,
            (None, Some(_)) => return Ordering::Greater,
            (Some(_), None) => return Ordering::Less,
            (Some(a), Some(b)) => (a, b),
        };
        let usable = |node: NodeIx| self.available(node, None, false);
        // Prefer an instance on an available node, and then one on a node that its clone allows. An
        // unmanaged instance may be active on a node that is not allowed.
        let known = |instance: ResourceIx, node: NodeIx| {
            self.cluster[instance].parent.is_none_or(|whole| self.scores.allowed(whole, node))
        };
        let (known_a, known_b) = (known(a, node_a), known(b, node_b));
        let order = usable(node_b).cmp(&usable(node_a)).then(known_b.cmp(&known_a));
        if order.is_ne() || !known_a {
            return order;
        }
        self.did_fail(a)
            .cmp(&self.did_fail(b))
            .then_with(|| {
                self.colocation_score(b, node_b, colocation_scores).cmp(&self.colocation_score(
                    a,
                    node_a,
                    colocation_scores,
                ))
            })
            .then_with(|| number_of(&self.cluster, a).cmp(&number_of(&self.cluster, b)))
    }

    /// Returns `true` if an instance is inactive or active on an allowed node. Otherwise clears
    /// `node`, so that the instance counts as inactive.
    fn clear_node_if_banned(&self, instance: ResourceIx, node: &mut Option<NodeIx>) -> bool {
        let Some(at) = *node else { return true };
        let fits =
            self.scores.allowed(instance, at) && self.scores.get(instance, at) >= Score::ZERO;
        if !fits {
            *node = None;
        }
        fits
    }

    fn did_fail(&self, rsc: ResourceIx) -> bool {
        self.cluster.family(rsc).into_iter().any(|part| self.cluster[part].failed)
    }

    /// Returns the score that colocations give to an instance's current node.
    fn colocation_score(
        &mut self,
        instance: ResourceIx,
        node: NodeIx,
        colocation_scores: &mut ColocationScores,
    ) -> Score {
        if let Some(known) = colocation_scores.get(&instance) {
            return *known;
        }
        let mut table: Table = vec![Cell::ABSENT; self.cluster.nodes.len()];
        let own = self.scores.ledger.cause(Cause::NodeScore);
        table[node.position()] = self.scores.ledger.begin(self.cluster[node].score, own);
        let mut table = Some(table);
        self.add_colocations_of_instance(instance, &mut table);
        let table = table.unwrap_or_default();
        let colocation_score = self.scores.ledger.score(cell_of(&table, node));
        colocation_scores.insert(instance, colocation_score);
        colocation_score
    }
}

/// A cache of the score that colocations give to each clone instance's current node. It is valid
/// while the instances are being sorted, because no scores change then.
pub(crate) type ColocationScores = BTreeMap<ResourceIx, Score>;

/// Returns the instance number at the end of an instance's id, or 0 if there is none.
fn number_of(cluster: &Cluster, instance: ResourceIx) -> u64 {
    model::split_instance(&cluster[instance].id).map_or(0, |(_, number)| number.into())
}

/// Sorts instances by instance number.
pub(crate) fn sort_by_number(cluster: &Cluster, instances: &mut [ResourceIx]) {
    instances.sort_by_cached_key(|instance| number_of(cluster, *instance));
}
