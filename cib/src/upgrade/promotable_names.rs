//! Replaces the master and slave terminology, and other legacy names, with the current names.

use std::collections::BTreeSet;

use crate::tree::Element;

use super::walk::walk;

/// The renamed cluster options, as (old name, new name).
const OPTIONS: [(&str, &str); 3] = [
    ("crmd-integration-timeout", "join-integration-timeout"),
    ("crmd-finalization-timeout", "join-finalization-timeout"),
    ("crmd-transition-delay", "transition-delay"),
];

/// The attributes whose value is a role.
const ROLES: [&str; 3] = ["role", "rsc-role", "with-rsc-role"];

/// Returns the current name for a legacy role name.
fn new_role(text: &str) -> Option<&'static str> {
    if text.eq_ignore_ascii_case("Master") {
        Some("Promoted")
    } else if text.eq_ignore_ascii_case("Slave") {
        Some("Unpromoted")
    } else {
        None
    }
}

/// Returns `true` if this meta attribute holds a role. Do not call it for agent parameters, whose
/// values must not be converted.
fn is_role_option(pair: &Element) -> bool {
    matches!(pair.get("name"), Some("target-role" | "role"))
}

/// Returns the attributes of this element that hold a role.
fn role_attributes(element: &Element) -> &'static [&'static str] {
    match element.name() {
        "expression" if element.get("attribute") == Some("#role") => &["value"],
        "nvpair" | "expression" => &[],
        _ => &ROLES,
    }
}

/// Returns the current name for a legacy cluster option.
pub(super) fn new_option(name: &str) -> Option<&'static str> {
    OPTIONS.iter().find(|(old, _)| *old == name).map(|(_, new)| *new)
}

fn has_old_role(element: &Element, attribute: &str) -> bool {
    element.get(attribute).and_then(new_role).is_some()
}

fn rename_role(element: &mut Element, attribute: &str) {
    if let Some(role) = element.get(attribute).and_then(new_role) {
        element.set(attribute, role);
    }
}

fn is_old(element: &Element) -> bool {
    match element.name() {
        "master" => true,
        "docker" | "podman" | "rkt" => element.get("masters").is_some(),
        "cluster_property_set" => {
            element.children().any(|pair| pair.get("name").and_then(new_option).is_some())
        }
        "meta_attributes" => {
            element.children().any(|pair| is_role_option(pair) && has_old_role(pair, "value"))
        }
        _ => role_attributes(element).iter().any(|attribute| has_old_role(element, attribute)),
    }
}

/// Returns `true` if the configuration uses any legacy name.
pub(super) fn has_legacy_names(configuration: &Element) -> bool {
    configuration.descendants().any(is_old)
}

/// Converts `<master>` elements to promotable clones, and renames legacy roles and options.
pub(super) fn convert(configuration: &mut Element) {
    let ids: BTreeSet<String> =
        configuration.descendants().filter_map(Element::id).map(str::to_owned).collect();
    walk(configuration, &mut |element| match element.name() {
        "master" => {
            element.rename("clone");
            make_promotable(element, &ids);
        }
        "docker" | "podman" | "rkt" => {
            if let Some(instances) = element.unset("masters")
                && element.get("promoted-max").is_none()
            {
                element.set("promoted-max", instances);
            }
        }
        "cluster_property_set" => {
            for pair in element.children_mut() {
                if let Some(name) = pair.get("name").and_then(new_option) {
                    pair.set("name", name);
                }
            }
        }
        "meta_attributes" => {
            for pair in element.children_mut().filter(|pair| is_role_option(pair)) {
                rename_role(pair, "value");
            }
        }
        _ => {
            for attribute in role_attributes(element) {
                rename_role(element, attribute);
            }
        }
    });
}

fn make_promotable(clone: &mut Element, ids: &BTreeSet<String>) {
    for pair in clone
        .children_mut()
        .filter(|set| set.name() == "meta_attributes")
        .flat_map(Element::children_mut)
    {
        match pair.get("name") {
            Some("master-max") => pair.set("name", "promoted-max"),
            Some("master-node-max") => pair.set("name", "promoted-node-max"),
            _ => {}
        }
    }
    let id = clone.id().unwrap_or_default().to_owned();
    let free = |wanted: String| {
        let mut free = wanted.clone();
        let mut n = 1;
        while ids.contains(&free) {
            free = format!("{wanted}-{n}");
            n += 1;
        }
        free
    };
    let own_set = clone.children().any(|c| {
        c.name() == "meta_attributes" && c.get("id-ref").is_none() && c.child("rule").is_none()
    });
    if !own_set {
        let set = Element::new("meta_attributes").with("id", free(format!("{id}-meta_attributes")));
        clone.content_mut().insert(0, set.into());
    }
    let set = clone.children_mut().find(|c| {
        c.name() == "meta_attributes" && c.get("id-ref").is_none() && c.child("rule").is_none()
    });
    let Some(set) = set else { return };
    let pair_id = free(format!("{}-promotable", set.id().unwrap_or(&id)));
    if let Some(pair) = set.children_mut().find(|pair| pair.get("name") == Some("promotable")) {
        pair.set("value", "true");
        return;
    }
    set.push(
        Element::new("nvpair").with("id", pair_id).with("name", "promotable").with("value", "true"),
    );
}
