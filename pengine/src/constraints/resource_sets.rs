//! Resolves the resources, templates, tags and resource sets that constraints refer to.

use cib::Element;

use crate::basics::index::ResourceIx;
use crate::state::cluster::Cluster;

/// Returns the ids of the members of a template or tag, in order. Returns `None` if `id` names
/// neither.
fn collection<'a>(cluster: &'a Cluster, id: &str) -> Option<&'a [String]> {
    let found = cluster.templates.get(id).or_else(|| cluster.tags.get(id));
    found.filter(|_| find_resource(cluster, id).is_none()).map(Vec::as_slice)
}

/// Returns `true` if a reference names a template or a tag.
pub(crate) fn is_collection(cluster: &Cluster, id: &str) -> bool {
    collection(cluster, id).is_some()
}

/// Appends to `out` the resource ids that `id` stands for, expanding templates and nested tags.
/// Returns `true` if all these resources exist. `within` lists the tags that are already being
/// expanded.
fn expand(cluster: &Cluster, id: &str, within: &[&str], out: &mut Vec<String>) -> bool {
    let Some(members) = collection(cluster, id) else {
        out.push(id.to_owned());
        return find_resource(cluster, id).is_some();
    };
    // A tag that contains itself is not expanded again.
    let path = [within, &[id]].concat();
    within.contains(&id) || members.iter().all(|member| expand(cluster, member, &path, out))
}

/// Finds the resource that a constraint refers to.
///
/// Resources in a clone have instance ids such as `id:0`. An id without the suffix resolves to the
/// whole clone or bundle, but only if an instance's history uses that id.
pub(crate) fn find_resource(cluster: &Cluster, id: &str) -> Option<ResourceIx> {
    if let Some(found) = cluster.resource_by_id.get(id) {
        return Some(*found);
    }
    let zero = cluster.resource_by_id.get(&format!("{id}:0"))?;
    let clone = cluster.clone_of(*zero)?;
    let recorded = |part: &ResourceIx| cluster[*part].history_name.as_deref() == Some(id);
    cluster.family(clone).iter().any(recorded).then(|| cluster.bundle_of(clone).unwrap_or(clone))
}

/// Rewrites a constraint so that template and tag references become resource sets. Returns `None`
/// if there is nothing to rewrite.
///
/// `sides` lists the names of the reference, role and action attributes for each side of the
/// constraint.
pub(crate) fn as_sets(
    cluster: &Cluster,
    element: &Element,
    sides: &[(&str, Option<&str>, Option<&str>)],
) -> Option<Element> {
    if element.child("resource_set").is_some() {
        let mut copy = element.clone();
        for set in copy.children_mut().filter(|c| c.name() == "resource_set") {
            let mut members = Vec::new();
            let known = set
                .children_named("resource_ref")
                .filter_map(Element::id)
                .all(|id| expand(cluster, id, &[], &mut members));
            // If any reference is unknown, the constraint is left unexpanded, so its templates and
            // tags have no effect.
            if !known {
                return None;
            }
            set.retain_children(|c| c.name() != "resource_ref");
            for id in members {
                set.push(Element::new("resource_ref").with("id", id));
            }
        }
        return Some(copy);
    }
    let mut references = sides.iter().filter_map(|(reference, _, _)| element.get(reference));
    if !references.any(|id| is_collection(cluster, id)) {
        return None;
    }
    let mut copy = element.clone();
    for (number, (reference, role, action)) in sides.iter().enumerate() {
        let Some(id) = copy.unset(reference) else { continue };
        let mut set = Element::new("resource_set")
            .with("id", format!("{}-set-{number}", element.id().unwrap_or_default()))
            .with("sequential", "false");
        if let Some(value) = role.and_then(|role| copy.unset(role)) {
            set.set("role", value);
        }
        if let Some(value) = action.and_then(|action| copy.unset(action)) {
            set.set("action", value);
        }
        let alone = std::slice::from_ref(&id);
        for member in collection(cluster, &id).unwrap_or(alone) {
            set.push(Element::new("resource_ref").with("id", member));
        }
        copy.push(set);
    }
    Some(copy)
}

/// Returns the members of a set in order, stopping at the first one that does not exist.
pub(crate) fn set_members(cluster: &Cluster, set: &Element) -> Vec<ResourceIx> {
    references(cluster, set).map_while(|member| member).collect()
}

/// Returns the members of a set that exist.
pub(crate) fn existing_members(cluster: &Cluster, set: &Element) -> Vec<ResourceIx> {
    references(cluster, set).flatten().collect()
}

/// Returns `true` if all members of a set exist.
pub(crate) fn all_members_exist(cluster: &Cluster, set: &Element) -> bool {
    references(cluster, set).all(|member| member.is_some())
}

/// Returns the last member of a set, if that member exists.
pub(crate) fn last_member(cluster: &Cluster, set: &Element) -> Option<ResourceIx> {
    references(cluster, set).last().flatten()
}

fn references(cluster: &Cluster, set: &Element) -> impl Iterator<Item = Option<ResourceIx>> {
    let ids = set.children_named("resource_ref").filter_map(Element::id);
    ids.map(|id| find_resource(cluster, id))
}

/// Returns the resource sets of a constraint, with `id-ref` attributes resolved.
pub(crate) fn sets(cluster: &Cluster, element: &Element) -> Vec<Element> {
    let context = cluster.context();
    element
        .children_named("resource_set")
        .filter_map(|set| match set.get("id-ref") {
            None => Some(set.clone()),
            Some(_) => context.resolve(set).cloned(),
        })
        .collect()
}

/// Returns a set's `sequential` attribute, which defaults to `true`.
pub(crate) fn sequential(set: &Element) -> bool {
    set.get("sequential").is_none_or(|text| crate::basics::values::boolean(text).unwrap_or(true))
}
