//! Finds the resources, nodes and other objects that a patchset changes, and summarizes the most
//! common changes.

use std::collections::{BTreeMap, BTreeSet};

use super::CONTAINERS;
use crate::path::Path;
use crate::resources::is_resource;
use crate::tree::Element;

/// The attributes with which a constraint refers to resources.
const REFERENCES: [&str; 4] = ["rsc", "first", "then", "with-rsc"];

/// One change of a patchset.
struct Change<'a> {
    /// The elements around the changed one, innermost first.
    ancestors: Vec<&'a Element>,
    old: Option<&'a Element>,
    new: Option<&'a Element>,
}

fn changes<'a>(before: &'a Element, patch: &'a Element) -> impl Iterator<Item = Change<'a>> {
    patch.children_named("change").filter_map(|change| {
        let path = Path::parse(change.get("path")?).ok()?;
        let paths = std::iter::successors(Some(path), |path| Some(path.split_last()?.0));
        let mut ancestors: Vec<&Element> = paths.map_while(|path| path.find(before)).collect();
        let new = match change.get("operation")? {
            "create" => {
                return Some(Change { ancestors, old: None, new: change.children().next() });
            }
            "modify" => change.child("change-result").and_then(|result| result.children().next()),
            "delete" => None,
            _ => return None,
        };
        // Skip changes of the root element, which holds only version counters.
        let old = (ancestors.len() > 1).then(|| ancestors.remove(0))?;
        Some(Change { ancestors, old: Some(old), new })
    })
}

fn is_constraint(element: &Element) -> bool {
    matches!(element.name(), "rsc_location" | "rsc_order" | "rsc_colocation" | "rsc_ticket")
}

fn is_subject(element: &&Element) -> bool {
    is_resource(element)
        || is_constraint(element)
        || matches!(element.name(), "node" | "alert" | "tag")
}

fn name_of(element: &Element) -> Option<&str> {
    element.get("uname").or_else(|| element.id())
}

fn referenced(constraint: &Element) -> impl Iterator<Item = &str> {
    let sets = constraint.children_named("resource_set");
    let in_sets = sets.flat_map(Element::children).filter_map(Element::id);
    REFERENCES.into_iter().filter_map(|name| constraint.get(name)).chain(in_sets)
}

/// Returns the resources, nodes, constraints, tags and alerts that a patchset changes. If a
/// constraint changes, the resources that it refers to count as changed too.
pub fn subjects(before: &Element, patch: &Element) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    for change in changes(before, patch) {
        let ends = || change.old.into_iter().chain(change.new);
        let is_modified = change.old.is_some() && change.new.is_some();
        let inside = ends().filter(|_| !is_modified).flat_map(Element::descendants);
        let mut changed: Vec<&Element> = ends().chain(inside).filter(is_subject).collect();
        if changed.is_empty() {
            changed.extend(change.ancestors.iter().copied().find(is_subject));
        }
        for element in changed {
            let references = referenced(element).filter(|_| is_constraint(element));
            found.extend(name_of(element).into_iter().chain(references).map(str::to_owned));
        }
    }
    found
}

/// Returns the nodes whose attribute `standby` a patchset changes, each with the new value.
pub fn standby(before: &Element, patch: &Element) -> BTreeMap<String, bool> {
    let mut nodes = BTreeMap::new();
    for Change { ancestors, old, new } in changes(before, patch) {
        let node = ancestors.into_iter().chain(new.or(old)).find(|one| one.name() == "node");
        let Some(name) = node.and_then(name_of) else { continue };
        let value = |element: Option<&Element>| {
            let pair = element?.descendants().find(|one| one.get("name") == Some("standby"))?;
            Some(pair.get("value").is_some_and(model::is_true))
        };
        match (value(old), value(new)) {
            (_, Some(is_on)) => nodes.insert(name.to_owned(), is_on),
            (Some(_), None) => nodes.insert(name.to_owned(), false),
            (None, None) => None,
        };
    }
    nodes
}

/// Describes a patchset with one phrase, such as `put ser3 in standby`. Returns `None` unless all
/// its changes amount to one such well-known action.
pub fn summary(before: &Element, patch: &Element) -> Option<String> {
    let mut phrases = BTreeSet::new();
    for change in changes(before, patch) {
        let element = change.new.or(change.old)?;
        if is_resource(element) && change.old.is_some() != change.new.is_some() {
            let verb = if change.new.is_some() { "created" } else { "deleted" };
            phrases.insert(format!("{verb} {}", element.id()?));
            continue;
        }
        let owner = name_of(change.ancestors.iter().copied().find(is_subject)?)?;
        let mut pair = element;
        while CONTAINERS.contains(&pair.name()) && pair.children().count() == 1 {
            pair = pair.children().next()?;
        }
        let value = change.new.and_then(|_| pair.get("value")).unwrap_or_default();
        let is_on = model::is_true(value);
        let is_on_node = change.ancestors.iter().any(|ancestor| ancestor.name() == "node");
        phrases.insert(match pair.get("name")? {
            "standby" if is_on_node && is_on => format!("put {owner} in standby"),
            "standby" if is_on_node => format!("took {owner} out of standby"),
            "maintenance" if is_on => format!("put {owner} in maintenance"),
            "maintenance" => format!("took {owner} out of maintenance"),
            "target-role" if value.eq_ignore_ascii_case("Stopped") => format!("disabled {owner}"),
            "target-role" if value.is_empty() || value.eq_ignore_ascii_case("Started") => {
                format!("enabled {owner}")
            }
            _ => return None,
        });
    }
    phrases.pop_first().filter(|_| phrases.is_empty())
}

/// Describes the content of a constraint or a fencing level, such as `web on ser1, score 5`.
pub(super) fn content(element: &Element) -> Option<String> {
    let get = |name: &str| element.get(name);
    let resources = |separator: &str| referenced(element).collect::<Vec<_>>().join(separator);
    let text = match element.name() {
        "rsc_location" => {
            let resources = get("rsc-pattern").map_or_else(|| resources(", "), str::to_owned);
            match get("node") {
                Some(node) => format!("{resources} on {node}"),
                None => format!("{resources}, by a rule"),
            }
        }
        "rsc_colocation" => resources(" with "),
        "rsc_order" => resources(", then "),
        "rsc_ticket" => format!("{} needs {}", resources(", "), get("ticket")?),
        "fencing-level" => {
            let target = get("target").or_else(|| get("target-pattern"))?;
            format!("{} for {target}", get("devices")?)
        }
        _ => return None,
    };
    let score = get("score").or_else(|| element.child("rule")?.get("score"));
    Some(score.map_or_else(|| text.clone(), |score| format!("{text}, score {score}")))
}
