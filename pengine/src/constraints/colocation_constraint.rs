//! Reads colocation constraints.

use cib::Element;
use model::Score;

use crate::basics::index::ResourceIx;
use crate::basics::role::Role;
use crate::basics::task::{self, Task};
use crate::basics::values;
use crate::constraints::constrained::{Colocation, Constrained};
use crate::constraints::resource_sets::{
    as_sets, existing_members, is_collection, last_member, sequential, set_members, sets,
};
use crate::state::action::relation::IF_REQUIRED_ON_SAME_NODE;
use crate::state::cluster::Cluster;

struct Common<'a> {
    id: &'a str,
    influence: Option<bool>,
    /// The `node-attribute` of the constraint. `None` for resource sets, which are always colocated
    /// by node name.
    attribute: Option<String>,
}

/// Unpacks an `rsc_colocation` constraint.
pub(crate) fn unpack(all: &mut Constrained, element: &Element) {
    // Ignore a colocation in which both sides are templates or tags. This is invalid, and
    // `crm_verify` reports it.
    let names_collection =
        |side| element.get(side).is_some_and(|id| is_collection(&all.cluster, id));
    if names_collection("rsc") && names_collection("with-rsc") {
        return;
    }
    let expanded = as_sets(
        &all.cluster,
        element,
        &[("rsc", Some("rsc-role"), None), ("with-rsc", Some("with-rsc-role"), None)],
    );
    let element = expanded.as_ref().unwrap_or(element);
    let score = element.get("score").map_or(Score::ZERO, read_score);
    let sets = sets(&all.cluster, element);
    let attribute = element.get("node-attribute").filter(|_| sets.is_empty());
    let common = Common {
        id: element.id().unwrap_or_default(),
        influence: element.get("influence").and_then(values::boolean),
        attribute: attribute.map(str::to_owned),
    };
    if sets.is_empty() {
        simple(all, element, score, &common);
        return;
    }
    let mut last: Option<&Element> = None;
    for set in &sets {
        colocate_within_set(all, set, score, &common);
        if let Some(last) = last {
            colocate_between_sets(all, last, set, score, &common);
        }
        last = Some(set);
    }
}

/// Parses a colocation's score. An invalid score counts as 0, so the constraint has no effect.
fn read_score(text: &str) -> Score {
    values::score(text).unwrap_or(Score::ZERO)
}

fn role(text: Option<&str>) -> Role {
    match text.and_then(Role::parse) {
        None | Some(Role::Started | Role::Unknown) => Role::Unknown,
        Some(role) => role,
    }
}

fn add(
    all: &mut Constrained,
    common: &Common<'_>,
    score: Score,
    dependent: (ResourceIx, Role),
    primary: (ResourceIx, Role),
) {
    let influence = common.influence.unwrap_or(all.cluster[dependent.0].critical);
    if score == Score::MINUS_INFINITY {
        order_anti_colocation(all, dependent, primary);
        order_anti_colocation(all, primary, dependent);
    }
    all.rules.colocate(|index| Colocation {
        index,
        id: common.id.to_owned(),
        node_attribute: common.attribute.clone().filter(|name| name != "#uname"),
        dependent: dependent.0,
        primary: primary.0,
        dependent_role: dependent.1,
        primary_role: primary.1,
        score,
        influence,
    });
}

/// Adds the orderings for a mandatory anti-colocation: `first` must leave its role on a node before
/// `then` takes its role there.
fn order_anti_colocation(
    all: &mut Constrained,
    first: (ResourceIx, Role),
    then: (ResourceIx, Role),
) {
    let leaving: &[Task] = match first.1 {
        Role::Promoted => &[task::DEMOTE],
        Role::Unpromoted => &[task::STOP, task::PROMOTE],
        Role::Unknown | Role::Stopped | Role::Started => &[task::STOP],
    };
    let coming: &[Task] = match then.1 {
        Role::Promoted => &[task::PROMOTE],
        Role::Unpromoted => &[task::START, task::DEMOTE],
        Role::Unknown | Role::Stopped | Role::Started => &[task::START],
    };
    for &leave in leaving {
        for &come in coming {
            all.book.order_tasks((first.0, leave), (then.0, come), IF_REQUIRED_ON_SAME_NODE);
        }
    }
}

fn resource(cluster: &Cluster, element: &Element, name: &str) -> Option<ResourceIx> {
    element.get(name).and_then(|id| crate::constraints::resource_sets::find_resource(cluster, id))
}

fn simple(all: &mut Constrained, element: &Element, score: Score, common: &Common<'_>) {
    let (Some(dependent), Some(primary)) =
        (resource(&all.cluster, element, "rsc"), resource(&all.cluster, element, "with-rsc"))
    else {
        return;
    };
    let roles = (role(element.get("rsc-role")), role(element.get("with-rsc-role")));
    add(all, common, score, (dependent, roles.0), (primary, roles.1));
}

fn colocate_within_set(all: &mut Constrained, set: &Element, score: Score, common: &Common<'_>) {
    let score = set.get("score").map_or(score, read_score);
    if !sequential(set) || score == Score::ZERO {
        return;
    }
    let members = set_members(&all.cluster, set);
    let role = role(set.get("role"));
    if score >= Score::ZERO {
        // By default each member is colocated with the previous one, as in a group. With
        // `ordering="listed"`, it is colocated with the next one.
        let is_listed = set.get("ordering").is_some_and(|text| !text.eq_ignore_ascii_case("group"));
        for pair in members.windows(2) {
            let (dependent, primary) =
                if is_listed { (pair[0], pair[1]) } else { (pair[1], pair[0]) };
            add(all, common, score, (dependent, role), (primary, role));
        }
    } else {
        // With a negative score, each member avoids all earlier members.
        for (at, member) in members.iter().enumerate() {
            for other in &members[..at] {
                add(all, common, score, (*member, role), (*other, role));
            }
        }
    }
}

fn colocate_between_sets(
    all: &mut Constrained,
    one: &Element,
    two: &Element,
    score: Score,
    common: &Common<'_>,
) {
    let (role_1, role_2) = (role(one.get("role")), role(two.get("role")));
    // If a set is sequential, only its first member is a dependent and only its last member is a
    // primary. Otherwise all existing members are used.
    let dependents = match sequential(one) {
        true => set_members(&all.cluster, one).into_iter().take(1).collect(),
        false => existing_members(&all.cluster, one),
    };
    let primaries = match sequential(two) {
        true => last_member(&all.cluster, two).into_iter().collect(),
        false => existing_members(&all.cluster, two),
    };
    for dependent in &dependents {
        for primary in &primaries {
            add(all, common, score, (*dependent, role_1), (*primary, role_2));
        }
    }
}
