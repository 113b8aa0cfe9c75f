//! An index of the top-level resources of a configuration and of the connections between them.

use std::collections::{BTreeMap, BTreeSet};

use cib::{Element, resources};

use crate::basics::entry::base_name;

/// The top-level resources and the constraints that connect them. A resource is identified by the
/// position of its top-level element in the resources section.
#[derive(Debug)]
pub(crate) struct Links<'a> {
    pub(crate) outermost: Vec<&'a Element>,
    /// Maps each resource id to the index in `outermost` of the top-level resource that is or
    /// contains that resource.
    pub(crate) place: BTreeMap<&'a str, usize>,
    /// The member ids of each template and tag.
    collections: BTreeMap<&'a str, Vec<&'a str>>,
    /// For each constraint, the index in `outermost` of its top-level resource if the constraint
    /// names exactly one resource, or else `None`.
    pub(crate) sole_resource: Vec<Option<usize>>,
    /// For each constraint that connects several top-level resources, the indices of these
    /// resources in `outermost`.
    linked_sets: Vec<BTreeSet<usize>>,
    /// Maps the index of a top-level resource to the indices of the `linked_sets` that contain it.
    of: BTreeMap<usize, Vec<usize>>,
}

/// Returns the ids of all resources, templates and tags that a constraint refers to.
pub(crate) fn referenced_ids(constraint: &Element) -> impl Iterator<Item = &str> {
    // There may be thousands of constraints, so scan the attributes only once.
    let is_side = |name: &str| matches!(name, "rsc" | "with-rsc" | "first" | "then");
    let sides = constraint.attributes().filter(move |(name, _)| is_side(name)).map(|(_, id)| id);
    let sets = constraint.children_named("resource_set").flat_map(Element::children);
    sides.chain(sets.filter_map(Element::id))
}

impl<'a> Links<'a> {
    /// Indexes the resources, and links them by all constraints.
    pub(crate) fn of(document: &'a Element) -> Option<Self> {
        let mut links = Self::unlinked(document)?;
        constraints(document).for_each(|constraint| links.add(constraint));
        Some(links)
    }

    /// Indexes the resources, templates and tags.
    pub(crate) fn unlinked(document: &'a Element) -> Option<Self> {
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
        Some(Self { outermost, place, collections, sole_resource, linked_sets, of })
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
        self.link(referenced_ids(constraint).flat_map(|id| self.places(id)).collect());
    }

    /// Connects the top-level resources with these indices.
    pub(crate) fn link(&mut self, places: BTreeSet<usize>) {
        if places.len() > 1 {
            for place in &places {
                self.of.entry(*place).or_default().push(self.linked_sets.len());
            }
            self.linked_sets.push(places);
        }
    }

    /// Returns the indices of the top-level resources that contain the resource `id`, or the
    /// members of `id` if it is a template or tag.
    pub(crate) fn places(&self, id: &str) -> BTreeSet<usize> {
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
    pub(crate) fn are_in(&self, id: &str, places: &BTreeSet<usize>) -> bool {
        match self.place.get(id) {
            Some(place) => places.contains(place),
            None => self.places(id).is_subset(places),
        }
    }

    /// Returns the indices of the top-level resource of `id` and of all top-level resources that
    /// constraints connect to it. Returns `None` if these include a clone or bundle, whose
    /// placement depends on all resources.
    pub(crate) fn related(&self, id: &str) -> Option<BTreeSet<usize>> {
        let related = self.with_linked(BTreeSet::from([*self.place.get(id)?]));
        let is_simple = |at: &usize| {
            let one = self.outermost.get(*at).map_or("", |one| one.name());
            matches!(one, "primitive" | "group")
        };
        related.iter().all(is_simple).then_some(related)
    }

    /// Extends a set of top-level resource indices with all resources that constraints connect to
    /// them, directly or indirectly.
    pub(crate) fn with_linked(&self, some: BTreeSet<usize>) -> BTreeSet<usize> {
        let mut open: Vec<usize> = some.iter().copied().collect();
        let (mut found, mut visited) = (some, BTreeSet::new());
        while let Some(one) = open.pop() {
            let linked_sets =
                self.of.get(&one).into_iter().flatten().filter(|at| visited.insert(**at));
            for other in linked_sets.filter_map(|at| self.linked_sets.get(*at)).flatten() {
                if found.insert(*other) {
                    open.push(*other);
                }
            }
        }
        found
    }
}

/// Returns all constraints of a CIB.
pub(crate) fn constraints(document: &Element) -> impl Iterator<Item = &Element> {
    document.at(&["configuration", "constraints"]).into_iter().flat_map(Element::children)
}
