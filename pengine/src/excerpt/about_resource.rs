//! Reduces a CIB to the parts that affect the placement and actions of one resource, for
//! [`crate::explain`].

use std::collections::{BTreeMap, BTreeSet};

use cib::{Element, resources};

use super::histories::Histories;
use super::quiet_history::{HistoryKind, states};
use super::{ExcerptCache, has_id_ref};
use crate::basics::entry::base_name;
use crate::read::configuration::unfencing_provided;
use crate::report::explain::Explained;

/// The top-level resources and the constraints that connect them. A resource is identified by the
/// position of its top-level element in the resources section.
#[derive(Debug)]
struct Links<'a> {
    outermost: Vec<&'a Element>,
    /// Maps each resource id to the index in `outermost` of the top-level resource that is or
    /// contains that resource.
    place: BTreeMap<&'a str, usize>,
    /// The member ids of each template and tag.
    collections: BTreeMap<&'a str, Vec<&'a str>>,
    /// For each constraint, the index in `outermost` of its top-level resource if the constraint
    /// names exactly one resource, or else `None`.
    sole_resource: Vec<Option<usize>>,
    /// For each constraint that connects several top-level resources, the indices of these
    /// resources in `outermost`.
    linked_sets: Vec<BTreeSet<usize>>,
    /// Maps the index of a top-level resource to the indices of the `linked_sets` that contain it.
    of: BTreeMap<usize, Vec<usize>>,
}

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

/// Returns the ids of all resources, templates and tags that a constraint refers to.
fn referenced_ids(constraint: &Element) -> impl Iterator<Item = &str> {
    // There may be thousands of constraints, so scan the attributes only once.
    let is_side = |name: &str| matches!(name, "rsc" | "with-rsc" | "first" | "then");
    let sides = constraint.attributes().filter(move |(name, _)| is_side(name)).map(|(_, id)| id);
    let sets = constraint.children_named("resource_set").flat_map(Element::children);
    sides.chain(sets.filter_map(Element::id))
}

impl<'a> Links<'a> {
    fn of(document: &'a Element) -> Option<Self> {
        let configuration = document.child("configuration")?;
        let outermost: Vec<&Element> = configuration.child("resources")?.children().collect();
        let mut place = BTreeMap::new();
        let mut collections: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
        for (at, top) in (0..).zip(&outermost).filter(|(_, one)| resources::is_resource(one)) {
            let mut inside = vec![*top];
            while let Some(one) = inside.pop() {
                place.extend(one.id().map(|id| (id, at)));
                if let (Some(template), Some(id)) = (one.get("template"), one.id()) {
                    collections.entry(template).or_default().push(id);
                }
                inside.extend(resources::members(one));
            }
        }
        for tag in configuration.child("tags").into_iter().flat_map(Element::children) {
            let members = collections.entry(tag.id().unwrap_or_default()).or_default();
            members.extend(tag.children().filter_map(Element::id));
        }
        let (sole_resource, linked_sets, of) = (Vec::new(), Vec::new(), BTreeMap::new());
        let mut links = Self { outermost, place, collections, sole_resource, linked_sets, of };
        for constraint in configuration.child("constraints").into_iter().flat_map(Element::children)
        {
            links.add(constraint);
        }
        Some(links)
    }

    fn add(&mut self, constraint: &Element) {
        let mut names = referenced_ids(constraint);
        let (first, second) = (names.next(), names.next());
        let sole_resource =
            first.filter(|_| second.is_none()).and_then(|id| self.place.get(id).copied());
        self.sole_resource.push(sole_resource);
        if sole_resource.is_some() {
            // A constraint on a single resource, which is the common case, links no resources, so
            // there is nothing more to record.
            return;
        }
        let places: BTreeSet<usize> =
            referenced_ids(constraint).flat_map(|id| self.places(id)).collect();
        if places.len() > 1 {
            for place in &places {
                self.of.entry(*place).or_default().push(self.linked_sets.len());
            }
            self.linked_sets.push(places);
        }
    }

    /// Returns the indices of the top-level resources that contain the resource `id`, or the
    /// members of `id` if it is a template or tag.
    fn places(&self, id: &str) -> BTreeSet<usize> {
        let mut found = BTreeSet::new();
        let (mut open, mut known) = (vec![id], BTreeSet::new());
        while let Some(id) = open.pop() {
            if !known.insert(id) {
                continue;
            }
            match self.place.get(id).or_else(|| self.place.get(base_name(id))) {
                Some(place) => {
                    found.insert(*place);
                }
                None => open.extend(self.collections.get(id).into_iter().flatten()),
            }
        }
        found
    }

    /// Returns `true` if every resource that `id` refers to belongs to one of the top-level
    /// resources whose indices are in `places`.
    fn are_in(&self, id: &str, places: &BTreeSet<usize>) -> bool {
        match self.place.get(id) {
            Some(place) => places.contains(place),
            None => self.places(id).is_subset(places),
        }
    }

    /// Returns the indices of the top-level resource of `id` and of all top-level resources that
    /// constraints connect to it. Returns `None` if these include a clone or bundle, whose
    /// placement depends on all resources.
    fn related(&self, id: &str) -> Option<BTreeSet<usize>> {
        let related = self.with_linked(BTreeSet::from([*self.place.get(id)?]));
        let is_simple = |at: &usize| {
            let one = self.outermost.get(*at).map_or("", |one| one.name());
            matches!(one, "primitive" | "group")
        };
        related.iter().all(is_simple).then_some(related)
    }

    /// Extends a set of top-level resource indices with all resources that constraints connect to
    /// them, directly or indirectly.
    fn with_linked(&self, some: BTreeSet<usize>) -> BTreeSet<usize> {
        let mut open: Vec<usize> = some.iter().copied().collect();
        let mut found = some;
        while let Some(one) = open.pop() {
            let linked_sets = self.of.get(&one).into_iter().flatten();
            for other in linked_sets.filter_map(|at| self.linked_sets.get(*at)).flatten() {
                if found.insert(*other) {
                    open.push(*other);
                }
            }
        }
        found
    }
}
