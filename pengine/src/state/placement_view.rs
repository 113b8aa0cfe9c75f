//! A read-only view of resource assignments and node availability, used during and after the
//! assignment phase.

use std::borrow::Cow;
use std::cmp::Ordering;
use std::collections::BTreeMap;

use model::Score;

use crate::basics::index::{NodeIx, ResourceIx};
use crate::basics::list_sort::list_sort;
use crate::basics::role::Role;
use crate::state::cluster::{Cluster, Placement};
use crate::state::ledger::Scores;

/// The assignment state of a resource.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Assignment {
    pub(crate) node: Option<NodeIx>,
    /// `true` if the resource has not been assigned yet.
    pub(crate) provisional: bool,
    pub(crate) assigning: bool,
    pub(crate) merging: bool,
}

/// Utilization or capacity values, by name.
pub(crate) type Amounts = BTreeMap<String, i64>;

/// A read-only view of the scores, assignments and node capacities.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PlacementView<'a> {
    pub(crate) cluster: &'a Cluster,
    pub(crate) scores: &'a Scores,
    pub(crate) homes: &'a [Assignment],
    /// The number of resources assigned to each node so far.
    pub(crate) counts: &'a [i64],
    /// The free capacity of each node.
    pub(crate) free: &'a [Amounts],
}

impl PlacementView<'_> {
    fn home(&self, rsc: ResourceIx) -> Option<NodeIx> {
        self.homes.get(rsc.position()).and_then(|home| home.node)
    }

    /// Returns a resource's allowed nodes, sorted by name.
    pub(crate) fn candidates_in_order(&self, rsc: ResourceIx) -> Vec<NodeIx> {
        let order = self.cluster.node_order.iter().copied();
        order.filter(|node| self.scores.allowed(rsc, *node)).collect()
    }

    /// Returns `true` if a node can run resources and `score`, if given, is not negative. If
    /// `guest` is `true`, a guest node also requires that its container is assigned to a node.
    pub(crate) fn available(&self, node: NodeIx, score: Option<Score>, guest: bool) -> bool {
        let host = &self.cluster[node];
        if !host.online || host.shutdown || host.unclean || host.standby || host.maintenance {
            return false;
        }
        if score.is_some_and(|score| score < Score::ZERO) {
            return false;
        }
        if guest && let Some(container) = self.cluster.guest_container(node) {
            return self.home(container).is_some();
        }
        true
    }

    /// Pairs a node with the resource's score on it, using `-INFINITY` if the node is unavailable.
    /// Returns `None` if the node is not allowed.
    fn rated(&self, rsc: ResourceIx, node: NodeIx) -> Option<(NodeIx, Score)> {
        let score = || match self.available(node, None, false) {
            true => self.scores.get(rsc, node),
            false => Score::MINUS_INFINITY,
        };
        self.scores.allowed(rsc, node).then(|| (node, score()))
    }

    /// Returns the best node for a resource out of those that `among` accepts.
    pub(crate) fn best_node(
        &self,
        rsc: ResourceIx,
        active: Option<NodeIx>,
        among: impl Fn(NodeIx) -> bool,
    ) -> Option<NodeIx> {
        if self.cluster.properties.placement == Placement::Balanced {
            return self.sorted_nodes(rsc, active).into_iter().find(|node| among(*node));
        }
        let nodes = self.cluster.node_by_name.values().filter(|node| among(**node));
        let rated = nodes.filter_map(|node| self.rated(rsc, *node));
        rated.min_by(|a, b| self.compare_nodes(*a, *b, active)).map(|(node, _)| node)
    }

    /// Returns a resource's allowed nodes, best first.
    pub(crate) fn sorted_nodes(&self, rsc: ResourceIx, active: Option<NodeIx>) -> Vec<NodeIx> {
        let rated = |node: &NodeIx| self.rated(rsc, *node);
        // Start from natural node order for `placement-strategy=balanced`. Comparing free capacity
        // is not a total order, so the initial order affects the result. With other strategies,
        // ties keep the plain string order of the node names.
        let balanced = self.cluster.properties.placement == Placement::Balanced;
        let mut nodes: Vec<(NodeIx, Score)> = if balanced {
            self.cluster.node_order.iter().filter_map(rated).collect()
        } else {
            self.cluster.node_by_name.values().filter_map(rated).collect()
        };
        list_sort(&mut nodes, &mut |a, b| self.compare_nodes(*a, *b, active));
        nodes.into_iter().map(|(node, _)| node).collect()
    }

    fn compare_nodes(
        &self,
        (a, score_a): (NodeIx, Score),
        (b, score_b): (NodeIx, Score),
        active: Option<NodeIx>,
    ) -> Ordering {
        let by_count = || {
            let count = |node: NodeIx| self.counts[node.position()];
            let active_first = || (active == Some(b)).cmp(&(active == Some(a)));
            count(a).cmp(&count(b)).then_with(active_first)
        };
        let by_score = score_b.cmp(&score_a);
        match self.cluster.properties.placement {
            Placement::Minimal => by_score,
            Placement::Default | Placement::Utilization => by_score.then_with(by_count),
            Placement::Balanced => {
                let free = |node: NodeIx| &self.free[node.position()];
                let by_capacity = || compare_capacity(free(a), free(b));
                let by_name = || self.cluster[a].name.cmp(&self.cluster[b].name);
                by_score.then_with(by_capacity).then_with(by_count).then_with(by_name)
            }
        }
    }

    /// Returns the nodes that a resource or its descendants are assigned to.
    pub(crate) fn assigned_nodes(&self, rsc: ResourceIx) -> Vec<NodeIx> {
        let mut found = Vec::new();
        for part in self.cluster.family(rsc) {
            if let Some(node) = self.home(part)
                && self.cluster[part].is_primitive()
                && !found.contains(&node)
            {
                found.push(node);
            }
        }
        found
    }

    /// Returns the node that a resource is assigned to, or `None` unless there is exactly one.
    pub(crate) fn assigned_node(&self, rsc: ResourceIx) -> Option<NodeIx> {
        if self.cluster[rsc].is_primitive() {
            return self.home(rsc);
        }
        single(&self.assigned_nodes(rsc))
    }

    /// Returns a resource's active node if `current` is set, and its assigned node otherwise.
    /// Returns `None` unless there is exactly one.
    fn location(&self, rsc: ResourceIx, current: bool) -> Option<NodeIx> {
        if !current {
            return self.assigned_node(rsc);
        }
        let one = &self.cluster[rsc];
        if one.is_primitive() {
            return single(&one.running_on);
        }
        single(&self.cluster.active_nodes(rsc))
    }

    /// Returns the clone instance or bundle container that is on the same node as `rsc`. If `rsc`
    /// has no node, searches its allowed nodes, best first.
    pub(crate) fn find_compatible_instance(
        &self,
        rsc: ResourceIx,
        collective: ResourceIx,
        role: Option<Role>,
        current: bool,
    ) -> Option<ResourceIx> {
        let instances = match self.cluster.bundle(collective) {
            Some(bundle) => Cow::Owned(bundle.containers()),
            None => Cow::Borrowed(self.cluster[collective].children.as_slice()),
        };
        let fits = |instance: ResourceIx| {
            !self.cluster.is_blocked(instance)
                && role.is_none_or(|role| self.cluster.role_of(instance, current) == role)
        };
        let places = instances.iter().copied();
        let places = places.map(|instance| (instance, self.location(instance, current)));
        if let Some(node) = self.location(rsc, current) {
            let mut there = places.filter(|(_, place)| *place == Some(node));
            return there.find(|(instance, _)| fits(*instance)).map(|(instance, _)| instance);
        }
        let found = places.filter_map(|(instance, place)| Some((instance, place?)));
        let found: Vec<_> = found.filter(|(instance, _)| fits(*instance)).collect();
        let at = |node: NodeIx| found.iter().find(|(_, place)| *place == node);
        let best = self.best_node(rsc, None, |node| at(node).is_some())?;
        at(best).map(|(instance, _)| *instance)
    }
}

fn single(nodes: &[NodeIx]) -> Option<NodeIx> {
    match *nodes {
        [node] => Some(node),
        _ => None,
    }
}

/// Compares free capacity. The node with more capacity sorts first.
pub(crate) fn compare_capacity(a: &Amounts, b: &Amounts) -> Ordering {
    let mut balance = 0_i64;
    let get = |amounts: &Amounts, name: &str| amounts.get(name).copied().unwrap_or(0);
    for name in a.keys() {
        balance += sign(get(b, name) - get(a, name));
    }
    for name in b.keys().filter(|name| !a.contains_key(*name)) {
        balance += sign(get(b, name));
    }
    balance.cmp(&0)
}

fn sign(n: i64) -> i64 {
    n.signum()
}
