//! Lists the colocations that the constraints create, with their sets, tags and templates expanded.

use cib::Element;
use model::{Score, WallTime};

use crate::basics::plan::Options;
use crate::basics::role::Role;
use crate::constraints::apply::in_effect;
use crate::constraints::colocation_constraint;
use crate::constraints::constrained::{Constrained, Constraints};
use crate::read::unpacked::Unpacked;

/// A colocation of one resource with another.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ColocatedPair {
    /// The id of the resource set that contains both resources, or else of the constraint.
    pub id: String,
    pub dependent: String,
    pub primary: String,
    /// The role to which the colocation is limited, if any.
    pub dependent_role: Option<&'static str>,
    pub primary_role: Option<&'static str>,
    pub score: Score,
    /// The node attribute that must have the same value for both resources.
    pub node_attribute: String,
}

/// Returns the colocations that are in effect at the time `now`, in the order of the constraints.
pub fn read(input: &Element, now: WallTime, options: &Options) -> Vec<ColocatedPair> {
    let Unpacked { cluster, book, scores } =
        crate::read::configuration::unpack(input, now, options);
    let mut all = Constrained { cluster, book, scores, rules: Constraints::default() };
    let document = std::sync::Arc::clone(&all.cluster.document);
    let constraints = document.at(&["configuration", "constraints"]).into_iter();
    let role = |role: Role| (role != Role::Unknown).then_some(role.text());
    let mut pairs = Vec::new();
    for element in constraints.flat_map(|section| section.children_named("rsc_colocation")) {
        if element.get("lifetime").is_some() || !in_effect(&all.cluster, element) {
            continue;
        }
        let known = all.rules.colocations.len();
        colocation_constraint::unpack(&mut all, element);
        for colocation in all.rules.colocations.iter().skip(known) {
            let dependent = all.cluster[colocation.dependent].id.clone();
            let primary = all.cluster[colocation.primary].id.clone();
            let set = common_set(element, [dependent.as_str(), primary.as_str()]);
            pairs.push(ColocatedPair {
                id: set.map_or_else(|| colocation.id.clone(), str::to_owned),
                dependent,
                primary,
                dependent_role: role(colocation.dependent_role),
                primary_role: role(colocation.primary_role),
                score: colocation.score,
                node_attribute: colocation.attribute().to_owned(),
            });
        }
    }
    pairs
}

/// Returns the id of the constraint's resource set that names both resources.
fn common_set<'a>(constraint: &'a Element, ids: [&str; 2]) -> Option<&'a str> {
    let mut sets = constraint.children_named("resource_set");
    sets.find(|set| ids.iter().all(|id| set.children().any(|member| member.id() == Some(*id))))?
        .id()
}
