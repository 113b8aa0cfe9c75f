//! Quantifies a node's lack of capacity.

use std::cell::OnceCell;
use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::Serialize;

use crate::basics::index::{NodeIx, ResourceIx};
use crate::place::placing::Placed;

/// The maximum number of resources that are listed as users of a capacity.
const USERS_MAX: usize = 5;

/// A utilization attribute for which a resource needs more than a node has free.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Shortage {
    /// The name of the utilization attribute, such as `cpu`.
    pub attribute: String,
    /// The amount that the resource needs, including resources that must run with it.
    pub needed: i64,
    /// The node's capacity that is left after all resources have been assigned.
    pub free: i64,
    /// The node's capacity.
    pub total: i64,
    /// The resources that use the most of this capacity on the node, largest first.
    pub users: Vec<CapacityUser>,
    /// The number of further resources that use this capacity but are not listed in `users`.
    pub more_users: usize,
}

/// A resource that uses part of a node's capacity.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct CapacityUser {
    pub resource: String,
    pub amount: i64,
}

/// The resources that use each node's capacity, by node and utilization attribute. Computed on
/// first use.
#[derive(Debug, Default)]
pub(super) struct Usage(OnceCell<BTreeMap<(NodeIx, String), Vec<CapacityUser>>>);

impl Usage {
    /// Returns the kinds of capacity that a node lacks for a resource.
    pub(super) fn shortages(
        &self,
        placed: &Placed,
        rsc: ResourceIx,
        node: NodeIx,
    ) -> Vec<Shortage> {
        let cluster = &placed.cluster;
        let mut family = std::iter::successors(Some(rsc), |one| cluster[*one].parent);
        let demand = family.find_map(|one| placed.record.demand(one));
        let shortage = |(attribute, &needed): (&String, &i64)| {
            let free = placed.free[node.position()].get(attribute).copied().unwrap_or(0);
            let users = self.0.get_or_init(|| users(placed)).get(&(node, attribute.clone()));
            let users = users.map_or(&[][..], Vec::as_slice);
            (needed > free).then(|| Shortage {
                attribute: attribute.clone(),
                needed,
                free,
                total: cluster[node].utilization.get(attribute).copied().unwrap_or(0),
                users: users.iter().take(USERS_MAX).cloned().collect(),
                more_users: users.len().saturating_sub(USERS_MAX),
            })
        };
        demand.unwrap_or(&cluster[rsc].utilization).iter().filter_map(shortage).collect()
    }
}

fn users(placed: &Placed) -> BTreeMap<(NodeIx, String), Vec<CapacityUser>> {
    let cluster = &placed.cluster;
    let mut all: BTreeMap<_, Vec<CapacityUser>> = BTreeMap::new();
    let resources = cluster.top.iter().flat_map(|&top| cluster.family(top));
    for rsc in resources.filter(|&rsc| cluster[rsc].is_primitive()) {
        let Some(node) = placed.homes[rsc.position()].node else { continue };
        for (attribute, &amount) in cluster[rsc].utilization.iter().filter(|(_, n)| **n > 0) {
            let user = CapacityUser { resource: cluster[rsc].id.clone(), amount };
            all.entry((node, attribute.clone())).or_default().push(user);
        }
    }
    for users in all.values_mut() {
        users.sort_by_key(|user| std::cmp::Reverse(user.amount));
    }
    all
}
