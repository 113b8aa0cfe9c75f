//! The graph of the order and colocation relations around a resource.
//!
//! The vertices are primitives and bundles. A constraint on a group or clone is attached to the
//! primitive inside it that the constraint affects first.

use std::collections::{BTreeMap, BTreeSet};

use cib::Element;
use model::Score;
use pcs::resource::members;

use crate::ui::constraints::{is_off, score};

/// The largest number of resources in a graph.
pub(super) const RESOURCES_MAX: usize = 40;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Relation {
    Together,
    Apart,
    Order,
}

/// A relation in which the resource `to` depends on the resource `from`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Edge<'a> {
    pub(super) to: &'a str,
    pub(super) from: &'a str,
    pub(super) relation: Relation,
}

#[derive(Debug)]
pub(super) struct Graph<'a> {
    /// The resources, in columns by start order.
    pub(super) columns: Vec<Vec<&'a str>>,
    pub(super) edges: Vec<Edge<'a>>,
    /// `true` if more distant resources were left out.
    pub(super) is_partial: bool,
}

impl<'a> Graph<'a> {
    /// Returns the resources that are nearest to those in `focus`, with their relations.
    pub(super) fn around(cib: &'a Element, focus: &BTreeSet<&str>) -> Self {
        let mut all =
            Collector { focus, ends: BTreeMap::new(), edges: BTreeSet::new(), found: Vec::new() };
        for resource in cib.at(&["configuration", "resources"]).into_iter().flat_map(members) {
            all.add_resource(resource);
        }
        pcs::constraint::all(cib).for_each(|constraint| all.add_constraint(constraint));
        let mut neighbours: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
        for Edge { from, to, .. } in &all.edges {
            neighbours.entry(from).or_default().push(to);
            neighbours.entry(to).or_default().push(from);
        }
        let (mut found, mut next) = (all.found, 0);
        while next < found.len() && found.len() <= RESOURCES_MAX {
            for other in neighbours.get(found[next]).into_iter().flatten() {
                if found.len() <= RESOURCES_MAX && !found.contains(other) {
                    found.push(other);
                }
            }
            next += 1;
        }
        let is_partial = found.len() > RESOURCES_MAX;
        found.truncate(RESOURCES_MAX);
        let is_shown = |edge: &Edge<'_>| found.contains(&edge.from) && found.contains(&edge.to);
        let edges: Vec<Edge<'a>> = all.edges.into_iter().filter(is_shown).collect();
        Self { columns: columns(&found, &edges), edges, is_partial }
    }
}

/// Puts each resource into the column after those of the resources that start before it.
fn columns<'a>(resources: &[&'a str], edges: &[Edge<'a>]) -> Vec<Vec<&'a str>> {
    let (mut columns, mut left) = (Vec::<Vec<&str>>::new(), resources.to_vec());
    let mut orders: Vec<&Edge<'_>> =
        edges.iter().filter(|edge| edge.relation == Relation::Order).collect();
    while !left.is_empty() {
        let (mut ready, mut waiting): (Vec<_>, Vec<_>) =
            left.iter().partition(|id| orders.iter().all(|edge| edge.to != **id));
        if ready.is_empty() {
            // The orders form a cycle, which is broken at any resource.
            ready.push(waiting.remove(0));
        }
        // Keep a resource near the row of its predecessor, so that fewer lines cross.
        let follows = |id, first| edges.iter().any(|edge| edge.to == id && edge.from == first);
        let previous = columns.last().map_or(&[][..], Vec::as_slice);
        ready.sort_by_cached_key(|id| previous.iter().position(|first| follows(*id, *first)));
        orders.retain(|edge| !ready.contains(&edge.from));
        columns.push(ready);
        left = waiting;
    }
    columns
}

/// The relations of a whole configuration.
struct Collector<'a, 'f> {
    focus: &'f BTreeSet<&'f str>,
    /// The vertices inside each resource that start first and last.
    ends: BTreeMap<&'a str, (&'a str, &'a str)>,
    edges: BTreeSet<Edge<'a>>,
    /// The vertices that are in the focus.
    found: Vec<&'a str>,
}

impl<'a> Collector<'a, '_> {
    fn add_resource(&mut self, resource: &'a Element) {
        let Some(id) = resource.id() else { return };
        if matches!(resource.name(), "primitive" | "bundle") {
            for name in members(resource).filter_map(Element::id).chain([id]) {
                self.ends.insert(name, (id, id));
                if self.focus.contains(name) && self.found.last() != Some(&id) {
                    self.found.push(id);
                }
            }
            return;
        }
        members(resource).for_each(|member| self.add_resource(member));
        let ids: Vec<&str> = members(resource).filter_map(Element::id).collect();
        for (option, relation) in [("ordered", Relation::Order), ("collocated", Relation::Together)]
        {
            if status::effective::own(resource, "meta_attributes", option)
                .is_none_or(model::is_true)
            {
                self.chain(&ids, relation);
            }
        }
        let ends = |member: Option<&&str>| self.ends.get(member?).copied();
        if let (Some((first, _)), Some((_, last))) = (ends(ids.first()), ends(ids.last())) {
            self.ends.insert(id, (first, last));
        }
    }

    fn add_constraint(&mut self, constraint: &'a Element) {
        let (relation, from, to) = match constraint.name() {
            "rsc_order" => (Relation::Order, "first", "then"),
            "rsc_colocation" if score(constraint) < Score::ZERO => {
                (Relation::Apart, "with-rsc", "rsc")
            }
            "rsc_colocation" => (Relation::Together, "with-rsc", "rsc"),
            _ => return,
        };
        if let (Some(from), Some(to)) = (constraint.get(from), constraint.get(to)) {
            self.link(from, to, relation);
        }
        let mut previous: Vec<&str> = Vec::new();
        for set in constraint.children_named("resource_set") {
            let ids: Vec<&str> =
                set.children_named("resource_ref").filter_map(Element::id).collect();
            let (first, last) = if is_off(set, "sequential") {
                // Each member relates to each of the next set, so large sets must be limited.
                let (mut near, far): (Vec<&str>, Vec<&str>) =
                    ids.iter().partition(|id| self.focus.contains(**id));
                near.extend(far);
                near.truncate(RESOURCES_MAX + 1);
                (near.clone(), near)
            } else {
                self.chain(&ids, relation);
                (Vec::from_iter(ids.first().copied()), Vec::from_iter(ids.last().copied()))
            };
            for from in &previous {
                first.iter().for_each(|to| self.link(from, to, relation));
            }
            previous = last;
        }
    }

    fn chain(&mut self, ids: &[&str], relation: Relation) {
        ids.windows(2).for_each(|pair| self.link(pair[0], pair[1], relation));
    }

    fn link(&mut self, from: &str, to: &str, relation: Relation) {
        if let (Some(&(_, from)), Some(&(to, _))) = (self.ends.get(from), self.ends.get(to))
            && from != to
        {
            self.edges.insert(Edge { to, from, relation });
        }
    }
}
