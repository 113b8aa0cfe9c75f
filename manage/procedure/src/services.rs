//! The services of a cluster, as the units that move and whose outage is measured.
//!
//! A service is a top-level resource. A promotable clone is where its promoted instance is.

use std::collections::{BTreeMap, BTreeSet};

use model::Score;
use pengine::status::{ResourceKind, ResourceStatus, Status};
use status::facts::nodes_of;

/// A top-level resource other than a fence device or the connection to a remote node.
#[derive(Clone, Debug)]
pub(crate) struct Service {
    pub(crate) id: String,
    pub(crate) is_promotable: bool,
    /// The IDs of its primitives, without instance numbers.
    pub(crate) parts: BTreeSet<String>,
    /// The nodes on which it is active, or promoted if it is promotable.
    pub(crate) nodes: Vec<String>,
    /// `true` if it has a node, no member of a group is stopped, and its only place is neither still
    /// starting nor lost.
    pub(crate) is_whole: bool,
    /// `true` if it has one place, so that a move interrupts it.
    pub(crate) is_single: bool,
    /// `true` if a location constraint can move it.
    pub(crate) is_movable: bool,
}

impl Service {
    /// Returns `true` if the service was available when [`present`] returned this set. A promotable
    /// one must have had a promoted instance.
    pub(crate) fn is_in(&self, present: &BTreeSet<String>) -> bool {
        present.contains(&self.id) || (!self.is_promotable && self.parts.is_subset(present))
    }

    /// Returns the actions that begin and end an outage.
    pub(crate) fn outage_actions(&self) -> [&'static str; 2] {
        if self.is_promotable { ["demote", "promote"] } else { ["stop", "start"] }
    }
}

fn leaves(resource: &ResourceStatus) -> Vec<&ResourceStatus> {
    match resource.kind {
        ResourceKind::Primitive => vec![resource],
        ResourceKind::Group
        | ResourceKind::Clone { .. }
        | ResourceKind::Bundle { .. }
        | ResourceKind::Replica { .. } => resource.children.iter().flat_map(leaves).collect(),
    }
}

fn is_promotable(resource: &ResourceStatus) -> bool {
    matches!(resource.kind, ResourceKind::Clone { promotable: true, .. })
}

fn promoted_nodes(resource: &ResourceStatus) -> Vec<String> {
    let promoted = leaves(resource).into_iter().filter(|leaf| leaf.role == "Promoted");
    Vec::from_iter(promoted.flat_map(|leaf| leaf.nodes.clone()).collect::<BTreeSet<_>>())
}

pub(crate) fn all(status: &Status) -> Vec<Service> {
    let service = |top: &ResourceStatus| {
        let is_internal = |leaf: &&ResourceStatus| {
            leaf.agent.starts_with("stonith:") || leaf.agent == "ocf:pacemaker:remote"
        };
        let parts = leaves(top).into_iter().filter(|leaf| !is_internal(leaf));
        let parts: BTreeSet<String> = parts.map(|leaf| leaf.configured_id().to_owned()).collect();
        // The promoted instance of a bundle is on a replica, which a constraint cannot choose.
        let is_bundle = matches!(top.kind, ResourceKind::Bundle { .. });
        let promoted = promoted_nodes(top);
        let has_roles = is_promotable(top) || !promoted.is_empty();
        let nodes = match has_roles {
            true => promoted,
            false => {
                nodes_of(&Status { resources: vec![top.clone()], ..Status::default() }, &top.id)
                    .into_iter()
                    .collect()
            }
        };
        let is_single = nodes.len() == 1 && (has_roles || top.instances_max <= 1);
        let up = if has_roles { "promote" } else { "start" };
        let is_down = |leaf: &&ResourceStatus| {
            leaf.pending.as_deref() == Some(up) || (leaf.unclean && leaf.nodes == nodes)
        };
        let is_whole = !nodes.is_empty()
            && (top.kind != ResourceKind::Group || top.fully_active)
            && !(is_single && leaves(top).iter().any(is_down));
        let is_movable = is_single && top.managed && !(is_bundle && has_roles);
        let id = top.id.clone();
        (!parts.is_empty()).then_some(Service {
            id,
            is_promotable: has_roles,
            parts,
            nodes,
            is_whole,
            is_single,
            is_movable,
        })
    };
    status
        .resources
        .iter()
        .filter(|top| !top.orphaned && !top.implicit)
        .filter_map(service)
        .collect()
}

/// Returns the ID of each service, and `true` if a drill can move it now.
pub fn movability(status: &Status) -> impl Iterator<Item = (String, bool)> {
    all(status).into_iter().map(|service| (service.id, service.is_movable))
}

pub(crate) fn find(status: &Status, id: &str) -> Option<Service> {
    all(status).into_iter().find(|service| service.id == id)
}

/// Returns the primitives and bundles that are active, and the clones with a promoted instance.
pub(crate) fn present(status: &Status) -> BTreeSet<String> {
    let active = status::services::all(status).into_iter();
    let active = active.filter(|one| one.instances.iter().any(|one| !one.nodes.is_empty()));
    let promoted = status.resources.iter().filter(|top| !promoted_nodes(top).is_empty());
    active.map(|one| one.id).chain(promoted.map(|top| top.id.as_str())).map(str::to_owned).collect()
}

/// Returns the primitives and bundles that should be active and are not, and the clones that lack
/// a promoted instance.
pub(crate) fn missing(status: &Status) -> BTreeSet<String> {
    let stopped = status::services::all(status).into_iter().filter(|one| one.is_missing());
    let lacks_primary = |top: &&ResourceStatus| {
        let has_roles =
            is_promotable(top) || leaves(top).iter().any(|one| one.role == "Unpromoted");
        has_roles && top.managed && top.target_role.is_none() && promoted_nodes(top).is_empty()
    };
    let unpromoted = status.resources.iter().filter(lacks_primary).map(|top| top.id.as_str());
    stopped.map(|one| one.id).chain(unpromoted).map(str::to_owned).collect()
}

/// Returns the name of the node attribute in which an agent rates an instance for promotion.
pub(crate) fn score_attribute(primitive: &str) -> String {
    format!("master-{primitive}")
}

/// Returns, for each promotable clone, the nodes whose instance is promoted or rated fit for it. If
/// the agent rates no instance, constraints decide, and every active instance counts.
pub(crate) fn promotable_nodes(status: &Status) -> BTreeMap<String, BTreeSet<String>> {
    let score = |leaf: &ResourceStatus, node: &str| {
        let attributes = &status.nodes.iter().find(|one| one.name == node)?.attributes;
        let names = [leaf.history_id.as_str(), leaf.configured_id()].map(score_attribute);
        names.iter().find_map(|name| attributes.get(name)?.parse::<Score>().ok())
    };
    let of_clone = |top: &ResourceStatus| {
        let instances = leaves(top).into_iter().filter(|leaf| !leaf.failed);
        let placed: Vec<(&String, Option<Score>)> = instances
            .flat_map(|leaf| leaf.nodes.iter().map(move |node| (node, score(leaf, node))))
            .collect();
        let is_rated = placed.iter().any(|(_, score)| score.is_some());
        let fit = placed.into_iter().filter(|(_, score)| !is_rated || *score >= Some(Score::ZERO));
        (top.id.clone(), fit.map(|(node, _)| node.clone()).chain(promoted_nodes(top)).collect())
    };
    status.resources.iter().filter(|top| is_promotable(top) && top.active).map(of_clone).collect()
}

/// Returns `true` if a resource or any of its parts is active on a node.
fn has_part_on(resource: &ResourceStatus, node: &str) -> bool {
    resource.nodes.iter().any(|name| name == node)
        || resource.children.iter().any(|part| has_part_on(part, node))
}

/// Returns the primitives of services that are active on a node, and the bundles that have any
/// part there. A replica's address can outlast its container.
pub(crate) fn active_on(status: &Status, node: &str) -> Vec<String> {
    let is_here = |one: &status::services::Service<'_>| {
        one.instances.iter().any(|instance| instance.nodes.iter().any(|name| name == node))
    };
    let services = status::services::all(status).into_iter().filter(is_here).map(|one| one.id);
    let is_bundle = |top: &&ResourceStatus| matches!(top.kind, ResourceKind::Bundle { .. });
    let bundles = status.resources.iter().filter(is_bundle).filter(|top| has_part_on(top, node));
    let ids: BTreeSet<&str> = services.chain(bundles.map(|top| top.id.as_str())).collect();
    ids.into_iter().map(str::to_owned).collect()
}
