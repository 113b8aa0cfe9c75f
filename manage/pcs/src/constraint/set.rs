//! Constraints between sets of resources.

use cib::Element;

use super::view::Constraints;
use crate::environment::Environment;
use crate::ids;
use crate::message::Message;
use crate::nvset::Pairs;
use crate::options::{self, ValidValues};
use crate::role::ROLES;

/// A resource set as given on the command line.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SetArguments {
    pub resources: Vec<String>,
    pub options: Pairs,
}

const OPTIONS: [&str; 4] = ["action", "require-all", "role", "sequential"];
const ACTIONS: [&str; 4] = ["demote", "promote", "start", "stop"];

/// Validates the options of the sets, then their resources. Stops at the first missing resource.
pub(crate) fn check(env: &mut Environment<'_>, sets: &[SetArguments], force: bool) {
    check_options(env, sets);
    if env.has_errors() {
        return;
    }
    for resource in sets.iter().flat_map(|set| &set.resources) {
        if !super::check_in_set(env, resource, force) {
            return;
        }
    }
}

/// Validates the options of a constraint's resource sets, such as `sequential` and `role`.
pub(crate) fn check_options(env: &mut Environment<'_>, sets: &[SetArguments]) {
    for set in sets {
        env.check_names(set.options.iter().map(|(name, _)| name.as_str()), &OPTIONS, "set", None);
        let mut sorted: Vec<&(String, String)> = set.options.iter().collect();
        sorted.sort();
        for (name, value) in sorted {
            let value_ok = |choices: &[&str]| choices.contains(&value.as_str());
            match name.as_str() {
                "role" => {
                    env.check_value(name, value, value_ok(&ROLES), ValidValues::Choice(&ROLES))
                }
                "action" => {
                    env.check_value(name, value, value_ok(&ACTIONS), ValidValues::Choice(&ACTIONS));
                }
                "require-all" | "sequential" => {
                    env.check_value(name, value, options::is_boolean(value), options::BOOLEANS);
                }
                _ => {}
            }
        }
    }
}

/// The number of resources whose names are used in the generated id of a constraint with resource
/// sets.
const NAMED_MAX: usize = 3;

/// Generates a constraint id from the first and last letter of each of the first few resources.
pub(crate) fn id_of(kind: &str, sets: &[SetArguments]) -> String {
    let short = |id: &String| {
        let first = id.chars().next();
        let last = id.chars().last();
        first.into_iter().chain(last).collect::<String>()
    };
    let letters: String =
        sets.iter().flat_map(|set| &set.resources).take(NAMED_MAX).map(short).collect();
    format!("{kind}_set_{letters}")
}

/// Appends `resource_set` elements to a constraint.
pub(crate) fn build(
    env: &Environment<'_>,
    constraint: &mut Element,
    constraint_id: &str,
    sets: &[SetArguments],
) {
    let mut taken = vec![constraint_id.to_owned()];
    for words in sets {
        let id = ids::free_besides(&env.cib, &format!("{constraint_id}_set"), &taken);
        taken.push(id.clone());
        let mut set = Element::new("resource_set").with("id", id);
        let mut sorted: Vec<&(String, String)> = words.options.iter().collect();
        sorted.sort();
        for (name, value) in sorted {
            let is_boolean = matches!(name.as_str(), "require-all" | "sequential");
            set.set(name, if is_boolean { options::schema_boolean(value) } else { value.clone() });
        }
        for resource in &words.resources {
            set.push(Element::new("resource_ref").with("id", resource.as_str()));
        }
        constraint.push(set);
    }
}

/// Reports existing constraints of this `kind` for which `same` returns `true`.
pub(crate) fn check_duplicates(
    env: &mut Environment<'_>,
    kind: &str,
    same: impl Fn(&Element) -> bool,
    force: bool,
) {
    if env.has_errors() {
        return;
    }
    let duplicates: Vec<Element> =
        super::all(&env.cib).filter(|c| c.name() == kind && same(c)).cloned().collect();
    if duplicates.is_empty() {
        return;
    }
    let mut lines = Vec::new();
    for duplicate in &duplicates {
        lines.extend(Constraints::of_elements(std::iter::once(duplicate)).all_lines());
    }
    env.info(Message::DuplicateConstraints { constraints: lines });
    env.forceable(Message::DuplicateConstraint { several: duplicates.len() > 1 }, force);
}

/// Returns `true` if a constraint's resource sets contain exactly the same resources as `sets`, in
/// the same order.
pub(crate) fn same_sets(constraint: &Element, sets: &[SetArguments]) -> bool {
    let theirs: Vec<Vec<&str>> = constraint
        .children_named("resource_set")
        .map(|set| set.children_named("resource_ref").filter_map(Element::id).collect())
        .collect();
    let ours: Vec<Vec<&str>> =
        sets.iter().map(|set| set.resources.iter().map(String::as_str).collect()).collect();
    !theirs.is_empty() && theirs == ours
}

/// Removes a resource from the sets of the constraints selected by `of`, and deletes sets and
/// constraints that become empty. Returns `true` if the resource was found.
pub(crate) fn remove_references(
    env: &mut Environment<'_>,
    resource: &str,
    of: impl Fn(&Element) -> bool,
) -> bool {
    let mut found = false;
    let constraints = env.section("constraints");
    let mut emptied = Vec::new();
    for constraint in constraints.children_mut().filter(|c| of(c)) {
        if constraint.child("resource_set").is_none() {
            continue;
        }
        for set in constraint.children_mut() {
            while set.remove_child(|r| r.id() == Some(resource)).is_some() {
                found = true;
            }
        }
        constraint.retain_children(|set| {
            set.name() != "resource_set" || set.child("resource_ref").is_some()
        });
        if constraint.child("resource_set").is_none() {
            emptied.extend(constraint.id().map(str::to_owned));
        }
    }
    constraints.retain_children(|c| !c.id().is_some_and(|id| emptied.iter().any(|e| e == id)));
    found
}

#[cfg(test)]
mod tests {
    use super::{SetArguments, id_of};

    #[test]
    fn an_id_has_two_letters_of_each_of_the_first_resources() {
        let set = |names: &[&str]| SetArguments {
            resources: names.iter().map(|n| (*n).to_owned()).collect(),
            options: Vec::new(),
        };
        let sets = [set(&["solo", "solo2"]), set(&["vip", "fourth"])];
        assert_eq!(id_of("order", &sets), "order_set_sos2vp");
    }
}
