//! Reduces a CIB to the parts that affect the placement and actions of one resource, for
//! [`crate::explain`].

use std::collections::BTreeSet;

use cib::{Element, resources};

use super::histories::Histories;
use super::quiet_history::{HistoryKind, states};
use super::{ExcerptCache, has_id_ref};
use crate::basics::entry::base_name;
use crate::read::configuration::unfencing_provided;
use crate::report::explain::Explained;
use crate::report::links::{Links, referenced_ids};

/// Returns a copy of the CIB without the resources that are unrelated to `id`.
///
/// Returns `None` if the resource is not configured or may depend on all other resources. If
/// [`is_enough`] returns `true`, the copy yields the same explanation of the resource as the full
/// CIB.
pub fn about_resource(document: &Element, id: &str, memory: &mut ExcerptCache) -> Option<Element> {
    if !memory.read(document) || has_placement_strategy(document) || unfencing_provided(document) {
        return None;
    }
    let histories = &memory.histories;
    let links = Links::of(document)?;
    let related = links.related(id)?;
    let mut kept = related;
    kept.extend(node_affecting_resources(document, &links, histories));
    let kept = links.with_linked(kept);
    let is_kept = |id: &str| links.are_in(id, &kept);
    let mut excerpt = document.clone();
    let configuration = excerpt.child_mut("configuration")?;
    let mut at = 0..;
    configuration.child_mut("resources")?.retain_children(|one| {
        let is_kept = at.next().is_some_and(|at| kept.contains(&at));
        is_kept || !resources::is_resource(one)
    });
    if let Some(constraints) = configuration.child_mut("constraints") {
        let mut sole_resource = links.sole_resource.iter();
        constraints.retain_children(|constraint| match sole_resource.next().copied().flatten() {
            Some(place) => kept.contains(&place),
            None => referenced_ids(constraint).all(is_kept),
        });
    }
    if has_id_ref(configuration) {
        return None;
    }
    let ids = links.place.iter().filter(|(_, place)| kept.contains(place));
    let ids: BTreeSet<&str> = ids.map(|(id, _)| *id).collect();
    histories.replace_in(&mut excerpt, |_, history| {
        // Keep only the histories of resources that remain in the reduced CIB. A history of an
        // unconfigured resource is kept too, unless it shows the resource as inactive.
        let matters = |id: &str| match history.kind {
            HistoryKind::Idle => ids.contains(id),
            HistoryKind::Running(_) | HistoryKind::Other => is_kept(id),
        };
        history.id().is_none_or(|id| matters(base_name(id))).then(|| history.whole())
    });
    Some(excerpt)
}

/// Returns `true` if `excerpt`, a CIB reduced to the resources related to `id`, explains that
/// resource in the same way as the full CIB.
///
/// This is not the case if a related resource had a tie between nodes. Ties are broken by the
/// number of resources per node, which the reduced CIB does not preserve.
pub fn is_enough<Graph>(excerpt: &Element, id: &str, explained: &Explained<Graph>) -> bool {
    let Some(links) = Links::of(excerpt) else { return false };
    let Some(related) = links.related(id) else { return false };
    let is_close =
        |close: &String| links.places(base_name(close)).iter().any(|at| related.contains(at));
    !explained.tied.iter().any(is_close)
}

/// Returns `true` if `placement-strategy` is set, in which case any resource's utilization can
/// affect any other resource.
fn has_placement_strategy(document: &Element) -> bool {
    let options = document.at(&["configuration", "crm_config"]);
    let mut options = options.into_iter().flat_map(Element::descendants);
    options.any(|option| option.get("name") == Some("placement-strategy"))
}

/// Returns the indices of the top-level resources that can affect whole nodes: fence devices, and
/// resources that have a ticket constraint, have failed, have pending operations, or run on a node
/// that is not a full member.
fn node_affecting_resources(
    document: &Element,
    links: &Links<'_>,
    histories: &Histories,
) -> BTreeSet<usize> {
    let any_device = links.outermost.iter().any(|one| one.name() == "template" && is_device(one));
    let may_be_device =
        |one: &Element| is_device(one) || (any_device && one.get("template").is_some());
    let devices = (0..).zip(&links.outermost).filter(|(_, one)| may_be_device(one));
    let mut found: BTreeSet<usize> = devices.map(|(at, _)| at).collect();
    let constraints = document.at(&["configuration", "constraints"]).into_iter();
    let tickets = constraints.flat_map(|all| all.children_named("rsc_ticket"));
    found.extend(tickets.flat_map(referenced_ids).flat_map(|id| links.places(id)));
    for ((_, is_here), histories) in states(document).zip(histories.of_states()) {
        for history in histories {
            let is_quiet = match history.kind {
                HistoryKind::Idle => true,
                HistoryKind::Running(_) => is_here,
                HistoryKind::Other => false,
            };
            if let (false, Some(id)) = (is_quiet, history.id()) {
                found.extend(links.places(base_name(id)));
            }
        }
    }
    found
}

/// Returns `true` if a resource is or contains a fence device.
fn is_device(resource: &Element) -> bool {
    resource.get("class") == Some("stonith") || resources::members(resource).any(is_device)
}
