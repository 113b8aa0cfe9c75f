//! Finds out whether mandatory constraints and groups tie one resource to another.

use std::collections::BTreeSet;

use cib::{Element, resources};
use model::Score;

/// The way in which a resource depends on another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Relation {
    /// The resource starts after the other.
    Order,
    /// The resource runs only where the other runs.
    Colocation,
}

/// The direct dependencies between the primitives of a configuration.
#[derive(Debug)]
pub(super) struct Dependencies<'a> {
    cib: &'a Element,
    /// The relation, the dependent primitive and the needed primitive.
    edges: Vec<(Relation, &'a str, &'a str)>,
}

/// Returns the ID of the outermost group or clone that contains `id`, or else `id`.
pub(super) fn outermost<'a>(cib: &'a Element, id: &'a str) -> &'a str {
    let parent =
        |id: &&str| resources::parent(cib, id).filter(|one| resources::is_resource(one))?.id();
    std::iter::successors(Some(id), parent).last().unwrap_or(id)
}

impl<'a> Dependencies<'a> {
    pub(super) fn of(cib: &'a Element) -> Self {
        let mut graph = Self { cib, edges: Vec::new() };
        let section = |name| cib.at(&["configuration", name]).into_iter();
        for group in section("resources").flat_map(Element::descendants) {
            if group.name() == "group" {
                let members: Vec<&str> =
                    resources::members(group).filter_map(Element::id).collect();
                graph.add_chain(Relation::Order, &members);
                graph.add_chain(Relation::Colocation, &members);
            }
        }
        for constraint in section("constraints").flat_map(Element::children) {
            graph.add_constraint(constraint);
        }
        graph
    }

    /// Returns `true` if `dependent` depends on `needed`, directly or through other resources.
    pub(super) fn connects(&self, relation: Relation, dependent: &str, needed: &str) -> bool {
        let (mut seen, mut open) = (BTreeSet::new(), vec![dependent]);
        while let Some(id) = open.pop() {
            let edges = self.edges.iter().filter(|edge| (edge.0, edge.1) == (relation, id));
            open.extend(edges.map(|edge| edge.2).filter(|next| seen.insert(*next)));
        }
        seen.contains(needed)
    }

    fn add_constraint(&mut self, constraint: &'a Element) {
        let score = constraint.get("score").and_then(|text| text.parse::<Score>().ok());
        let is_mandatory_order = constraint.get("kind").is_none_or(|kind| kind == "Mandatory")
            && score != Some(Score::ZERO)
            && constraint.get("first-action").is_none_or(|action| action != "stop");
        let (relation, names) = match constraint.name() {
            "rsc_order" if is_mandatory_order => (Relation::Order, ["first", "then"]),
            "rsc_colocation" if score == Some(Score::INFINITY) => {
                (Relation::Colocation, ["with-rsc", "rsc"])
            }
            _ => return,
        };
        self.add_chain(
            relation,
            &Vec::from_iter(names.iter().filter_map(|name| constraint.get(name))),
        );
        let mut previous: Vec<&str> = Vec::new();
        for set in constraint.children_named("resource_set") {
            let members: Vec<&str> = set.children().filter_map(Element::id).collect();
            if set.get("sequential").is_none_or(model::is_true) {
                self.add_chain(relation, &members);
            }
            for (earlier, later) in
                previous.iter().flat_map(|a| members.iter().map(move |b| (*a, *b)))
            {
                // Unlike the members of a set, a colocated set depends on the set after it.
                let pair =
                    if relation == Relation::Order { [earlier, later] } else { [later, earlier] };
                self.add_chain(relation, &pair);
            }
            previous = members;
        }
    }

    /// Makes each resource or tag of `chain` depend on the one before it.
    fn add_chain(&mut self, relation: Relation, chain: &[&'a str]) {
        for (needed, dependent) in chain.iter().zip(chain.iter().skip(1)) {
            let needed = self.primitives(needed);
            for dependent in self.primitives(dependent) {
                self.edges.extend(needed.iter().map(|needed| (relation, dependent, *needed)));
            }
        }
    }

    /// Returns the primitives for which the ID of a resource or a tag stands.
    fn primitives(&self, id: &str) -> Vec<&'a str> {
        let tags = self.cib.at(&["configuration", "tags"]).into_iter().flat_map(Element::children);
        let tagged = tags.filter(|tag| tag.id() == Some(id)).flat_map(Element::children);
        let ids = tagged.filter_map(Element::id).chain([id]);
        let mut open: Vec<&Element> =
            ids.filter_map(|id| pcs::resource::find(self.cib, id)).collect();
        let mut found = Vec::new();
        while let Some(resource) = open.pop() {
            found.extend(resource.id().filter(|_| resource.name() == "primitive"));
            open.extend(resources::members(resource));
        }
        found
    }
}
