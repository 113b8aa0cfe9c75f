//! Explains differences from Pacemaker 3.0.0. Each is either a bug in 3.0.0 or a case in which we
//! behave more safely.

use std::collections::{BTreeMap, BTreeSet};

use cib::Element;

use crate::changed_since_2_1::{
    DifferenceKind, colocations, remove_colocations, remove_results, top_level_of,
    without_hash_order, without_promotion_by_attribute, without_reverse_hash_order,
};

/// The known kinds of differences between the plans of Pacemaker 3.0.0 and ours.
pub(crate) const KINDS: &[DifferenceKind] = &[
    DifferenceKind { without: without_results_of_no_node },
    DifferenceKind { without: without_degraded_stops },
    DifferenceKind { without: without_negative_results },
    DifferenceKind { without: without_forgotten_colocations },
    DifferenceKind { without: without_circles_of_bundles },
    DifferenceKind { without: without_promotion_by_attribute },
    // These must come last, because they change node IDs that rules may refer to.
    DifferenceKind { without: without_hash_order },
    DifferenceKind { without: without_reverse_hash_order },
];

/// Rewrites a CIB to avoid the features that 3.0.0 has dropped according to its release notes.
pub(crate) fn upgrade_for_3_0(document: &mut Element) {
    without_masters(document);
    without_second_rules(document);
    without_dropped_options(document);
}

/// Renames the bundle attribute `masters`, which 3.0.0 has dropped, to `promoted-max`.
fn without_masters(document: &mut Element) -> bool {
    let mut changed = false;
    let resources = document.at_mut(&["configuration", "resources"]);
    let bundles = resources.into_iter().flat_map(Element::children_mut);
    for engine in bundles.flat_map(Element::children_mut) {
        if let Some(count) = engine.unset("masters") {
            engine.set("promoted-max", count);
            changed = true;
        }
    }
    changed
}

/// Removes the options that 3.0.0 has dropped but that we still support.
fn without_dropped_options(document: &mut Element) -> bool {
    const DROPPED: [&str; 2] = ["remove-after-stop", "restart-type"];
    fn remove(element: &mut Element, changed: &mut bool) {
        element.retain_children(|pair| {
            let unwanted = pair.get("name").is_some_and(|name| DROPPED.contains(&name));
            *changed |= unwanted;
            !unwanted
        });
        element.children_mut().for_each(|child| remove(child, changed));
    }
    let mut changed = false;
    remove(document, &mut changed);
    changed
}

/// Splits a location constraint with several rules into one constraint per rule, as the schema
/// upgrade does. 3.0.0 evaluates only the first rule.
fn without_second_rules(document: &mut Element) -> bool {
    let Some(constraints) = document.at_mut(&["configuration", "constraints"]) else {
        return false;
    };
    let mut more = Vec::new();
    for constraint in constraints.children_mut().filter(|one| one.name() == "rsc_location") {
        let rules: Vec<Element> = constraint.children_named("rule").skip(1).cloned().collect();
        for rule in &rules {
            let mut other = constraint.clone();
            other.set("id", format!("{}-alone", rule.id().unwrap_or_default()));
            other.retain_children(|child| child == rule);
            more.push(other);
        }
        constraint.retain_children(|child| !rules.contains(child));
    }
    let changed = !more.is_empty();
    more.into_iter().for_each(|other| constraints.push(other));
    changed
}

/// Removes stops that returned a degraded result (190). Like 2.1.5, we treat them as failures.
/// 3.0.0 considers the resource stopped and may start it elsewhere.
fn without_degraded_stops(document: &mut Element) -> bool {
    remove_results(document, |result| {
        result.get("rc-code") == Some("190") && result.get("operation") == Some("stop")
    })
}

/// Removes results with a negative exit status. Systole and Pacemaker 2.1.5 treat such a result as
/// a failure that may have left the resource active. Pacemaker 3.0.0 ignores it.
fn without_negative_results(document: &mut Element) -> bool {
    remove_results(document, |result| {
        // A pending operation has no exit status yet.
        let over = result.get("op-status") != Some("-1");
        over && result.get("rc-code").is_some_and(|rc| rc.starts_with('-'))
    })
}

/// Removes the colocations that trigger a bug in 3.0.0 and 3.0.3.
///
/// A group's colocations apply to its first member, or to its last member if the group is the
/// primary. If that member has its own colocations, Pacemaker repeats the group's first colocation
/// in place of all the others, even mandatory ones. A resource in a bundle always has its own
/// colocations. With `-VVVVVV`, the bug affects every resource.
fn without_forgotten_colocations(document: &mut Element) -> bool {
    let by_name = template_and_tag_members(document);
    let named = |colocation: &Element, side: &str| -> Vec<String> {
        // A resource in a set may be on either side of the colocation.
        let parts = colocation.descendants().filter(|part| part.name() == "resource_ref");
        let names = colocation.get(side).into_iter().chain(parts.filter_map(Element::id));
        let users =
            |name: &str| by_name.get(name).cloned().unwrap_or_else(|| vec![name.to_owned()]);
        names.flat_map(users).collect()
    };
    let about = |one: Option<&Element>, side: &str| -> Vec<&Element> {
        let Some(id) = one.and_then(Element::id) else { return Vec::new() };
        colocations(document).filter(|one| named(one, side).iter().any(|name| name == id)).collect()
    };
    let mut unwanted: BTreeSet<String> = BTreeSet::new();
    for whole in document.descendants().filter(|one| matches!(one.name(), "group" | "bundle")) {
        let members: Vec<&Element> =
            whole.children().filter(|child| child.name() == "primitive").collect();
        for (side, other, member) in
            [("rsc", "with-rsc", members.first()), ("with-rsc", "rsc", members.last())]
        {
            let all = about(Some(whole), side);
            let others = |one: &&Element| {
                named(one, other).iter().filter(|name| whole.id() != Some(name.as_str())).count()
            };
            let pairs: Vec<usize> = all.iter().map(others).collect();
            let has_own = whole.name() == "bundle" || !about(member.copied(), side).is_empty();
            if has_own && pairs.iter().sum::<usize>() > 1 {
                // Keep the first colocation, unless a template, tag or set expands it to several.
                let rest = all.iter().skip(usize::from(pairs[0] == 1));
                unwanted.extend(rest.filter_map(|one| one.id()).map(str::to_owned));
            }
        }
    }
    remove_colocations(document, |one| one.id().is_some_and(|id| unwanted.contains(id)))
}

/// Maps each template and tag to the resources that it stands for.
fn template_and_tag_members(document: &Element) -> BTreeMap<String, Vec<String>> {
    let mut users: BTreeMap<String, Vec<String>> = BTreeMap::new();
    let mut add = |name: Option<&str>, user: Option<&str>| {
        if let (Some(name), Some(user)) = (name, user) {
            users.entry(name.to_owned()).or_default().push(user.to_owned());
        }
    };
    for element in document.descendants() {
        add(element.get("template"), element.id());
        if element.name() == "tag" {
            element.children().for_each(|one| add(element.id(), one.id()));
        }
    }
    users
}

/// Adds `on_node` to results that lack it. Otherwise 3.0.0 wrongly compares call IDs from different
/// nodes.
fn without_results_of_no_node(document: &mut Element) -> bool {
    let mut changed = false;
    let states = document.child_mut("status").into_iter().flat_map(Element::children_mut);
    for state in states {
        let Some(node) = state.get("uname").map(str::to_owned) else { continue };
        let histories = state.at_mut(&["lrm", "lrm_resources"]);
        let histories = histories.into_iter().flat_map(Element::children_mut);
        for result in histories.flat_map(Element::children_mut) {
            if result.get("on_node").is_none() {
                result.set("on_node", node.as_str());
                changed = true;
            }
        }
    }
    changed
}

/// Removes colocation cycles that involve bundles. We place such bundles like other resources.
/// 3.0.0 starts none of them, or too many replicas on one host (`bundle-colocated-in-a-circle`).
fn without_circles_of_bundles(document: &mut Element) -> bool {
    let homes = top_level_of(document);
    let home = |id: &str| homes.get(id).cloned().unwrap_or_else(|| id.to_owned());
    let ends = |one: &Element| Some((home(one.get("rsc")?), home(one.get("with-rsc")?)));
    let follows: Vec<(String, String)> = colocations(document).filter_map(ends).collect();
    let reached = |from: &str| {
        let mut reached = BTreeSet::from([from.to_owned()]);
        while let Some((_, next)) =
            follows.iter().find(|(one, other)| reached.contains(one) && !reached.contains(other))
        {
            reached.insert(next.clone());
        }
        reached
    };
    let bundles = document.descendants().filter(|one| one.name() == "bundle");
    let mut circles: Vec<BTreeSet<String>> = Vec::new();
    for bundle in bundles.filter_map(Element::id) {
        let there = reached(bundle);
        circles.push(there.into_iter().filter(|one| reached(one).contains(bundle)).collect());
    }
    remove_colocations(document, |one| {
        ends(one).is_some_and(|(one, other)| {
            circles.iter().any(|circle| circle.contains(&one) && circle.contains(&other))
        })
    })
}
