//! Phase 2: applies the CIB's constraints and node-specific criteria.

use std::sync::Arc;

use cib::Element;

use crate::basics::index::{NodeIx, ResourceIx};
use crate::basics::role::Role;
use crate::constraints::constrained::{Constrained, Constraints, Location};
use crate::read::unpacked::Unpacked;
use crate::state::cluster::Cluster;

/// Reads all constraints and applies those effects that do not depend on resource placement, such
/// as location scores.
pub(crate) fn apply(unpacked: Unpacked) -> Constrained {
    let Unpacked { cluster, book, scores } = unpacked;
    let mut all = Constrained { cluster, book, scores, rules: Constraints::default() };
    all.book.reserve_for_resources(all.cluster.resources.len());
    crate::constraints::bundle_constraints::discovery(&mut all);
    crate::constraints::health::apply(&mut all);
    let document = Arc::clone(&all.cluster.document);
    if let Some(constraints) = document.at(&["configuration", "constraints"]) {
        for element in constraints.children() {
            if element.get("lifetime").is_some() || !in_effect(&all.cluster, element) {
                continue;
            }
            match element.name() {
                "rsc_order" => crate::constraints::order_constraint::unpack(&mut all, element),
                "rsc_colocation" => {
                    crate::constraints::colocation_constraint::unpack(&mut all, element)
                }
                "rsc_location" => crate::constraints::location::unpack(&mut all, element),
                "rsc_ticket" => crate::constraints::ticket::unpack(&mut all, element),
                _ => {}
            }
        }
    }
    crate::constraints::location::apply_node_criteria(&mut all);
    crate::constraints::internal::all(&mut all);
    crate::constraints::config_change::check_all(&mut all);
    note_bans(&mut all);
    all
}

/// Marks the resources that are banned from their current nodes. After placement, the scores also
/// exclude the nodes that colocated resources have left.
fn note_bans(all: &mut Constrained) {
    let Constrained { cluster, scores, rules, .. } = all;
    let of_promoted: Vec<&Location> =
        rules.locations.iter().filter(|one| one.role == Role::Promoted).collect();
    for rsc in (0..cluster.resources.len()).map(ResourceIx::at) {
        let bans_role = |location: &Location, node: NodeIx| {
            cluster[rsc].role == Role::Promoted
                && (location.resource == rsc || cluster.is_inside(rsc, location.resource))
                && location.nodes.iter().any(|(there, score)| *there == node && score.forbids())
        };
        let is_banned = cluster[rsc].running_on.iter().any(|node| {
            scores.get(rsc, *node).forbids() || of_promoted.iter().any(|one| bans_role(one, *node))
        });
        cluster[rsc].is_banned = is_banned;
    }
}

/// Reads only the location constraints, for display.
pub(crate) fn locations(unpacked: Unpacked) -> (Cluster, Vec<Location>) {
    let Unpacked { cluster, book, scores } = unpacked;
    let mut all = Constrained { cluster, book, scores, rules: Constraints::default() };
    let document = Arc::clone(&all.cluster.document);
    let constraints = document.at(&["configuration", "constraints"]);
    for element in constraints.into_iter().flat_map(|all| all.children_named("rsc_location")) {
        if element.get("lifetime").is_none() && in_effect(&all.cluster, element) {
            crate::constraints::location::unpack(&mut all, element);
        }
    }
    (all.cluster, all.rules.locations)
}

/// Returns `true` unless the constraint has `lifetime` rules and none of them is satisfied.
pub(crate) fn in_effect(cluster: &Cluster, element: &Element) -> bool {
    element.child("lifetime").is_none_or(|lifetime| {
        crate::basics::rules::any_holds(lifetime, &cluster.context(), &mut None)
    })
}
