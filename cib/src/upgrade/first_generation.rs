//! Upgrades Heartbeat 2 configurations (schema 0.6, often without `validate-with`).
//!
//! They wrap name-value pairs in an extra `<attributes>` element and use other attribute names in
//! constraints. They store resource options as XML attributes or among the agent's parameters.

use std::sync::Arc;

use crate::tree::{Content, Element};

/// The elements that contain name-value pairs.
const SETS: [&str; 3] = ["cluster_property_set", "instance_attributes", "meta_attributes"];

/// The meta attributes that apply to every kind of resource, and that schema 0.6 stored as XML
/// attributes or agent parameters.
const RESOURCE_OPTIONS: [&str; 10] = [
    "allow_migrate",
    "is_managed",
    "migration_threshold",
    "multiple_active",
    "priority",
    "resource_failure_stickiness",
    "resource_stickiness",
    "restart_type",
    "start_prereq",
    "target_role",
];

/// The meta attributes of groups and clones. On a primitive, these names may be agent parameters.
const GROUP_AND_CLONE_OPTIONS: [&str; 9] = [
    "clone_max",
    "clone_node_max",
    "collocated",
    "globally_unique",
    "interleave",
    "master_max",
    "master_node_max",
    "notify",
    "ordered",
];

/// The renamed attributes, as (element, old name, new name).
const RENAMED: [(&str, &str, &str); 7] = [
    ("op", "on_fail", "on-fail"),
    ("op", "start_delay", "start-delay"),
    ("op", "prereq", "requires"),
    ("rule", "boolean_op", "boolean-op"),
    ("rule", "score_attribute", "score-attribute"),
    ("cib", "have_quorum", "have-quorum"),
    ("cib", "dc_uuid", "dc-uuid"),
];

/// The attributes of `<cib>` that later schemas removed.
const REMOVED_ATTRIBUTES: [&str; 6] = [
    "ccm_transition",
    "cib_feature_revision",
    "debug_source",
    "generated",
    "ignore_dtd",
    "num_peers",
];

/// Returns `true` if a CIB without `validate-with` has the Heartbeat 2 format.
pub(super) fn is_heartbeat_format(document: &Element) -> bool {
    let has_level =
        |element: &Element| SETS.contains(&element.name()) && element.child("attributes").is_some();
    document.child("configuration").is_some_and(|c| c.descendants().any(has_level))
}

/// Converts a configuration to schema 1.0.
pub(super) fn convert(document: &mut Element) {
    for name in REMOVED_ATTRIBUTES {
        document.unset(name);
    }
    rename(document);
    if let Some("true" | "false") = document.get("have-quorum") {
        let has = document.get("have-quorum") == Some("true");
        document.set("have-quorum", if has { "1" } else { "0" });
    }
    let Some(configuration) = document.child_mut("configuration") else { return };
    super::walk::walk(configuration, &mut |element| {
        rename(element);
        match element.name() {
            set if SETS.contains(&set) => flatten(element),
            "master_slave" => element.rename("master"),
            "op" => operation(element),
            "rsc_colocation" => colocation(element),
            "rsc_order" => order(element),
            _ => {}
        }
    });
    if let Some(resources) = configuration.child_mut("resources") {
        super::walk::walk(resources, &mut |element| {
            if crate::resources::is_resource(element) {
                options(element);
            }
        });
    }
}

fn rename(element: &mut Element) {
    for (of, old, new) in RENAMED {
        if of == element.name() {
            move_attribute(element, old, new);
        }
    }
}

fn move_attribute(element: &mut Element, old: &str, new: &str) {
    if let Some(value) = element.unset(old) {
        element.set(new, value);
    }
}

/// Replaces the `<attributes>` wrapper of a set with its content.
fn flatten(set: &mut Element) {
    let mut pairs = Vec::new();
    for content in std::mem::take(set.content_mut()) {
        match content {
            Content::Element(level) if level.name() == "attributes" => {
                pairs.extend(level.content().iter().cloned());
            }
            other => pairs.push(other),
        }
    }
    *set.content_mut() = pairs;
}

fn operation(operation: &mut Element) {
    if let Some(disabled) = operation.unset("disabled") {
        let is_enabled = matches!(disabled.as_str(), "false" | "no" | "0" | "off");
        operation.set("enabled", if is_enabled { "true" } else { "false" });
    }
}

/// Converts a colocation constraint, in which `from` is placed with `to`.
fn colocation(constraint: &mut Element) {
    for (old, new) in [
        ("from", "rsc"),
        ("to", "with-rsc"),
        ("from_role", "rsc-role"),
        ("to_role", "with-rsc-role"),
    ] {
        move_attribute(constraint, old, new);
    }
    constraint.unset("symmetrical");
}

/// Converts an order constraint, in which `from` starts after `to` unless `type` is `before`.
fn order(constraint: &mut Element) {
    if constraint.get("from").is_none() {
        return;
    }
    let is_before = constraint.unset("type").is_some_and(|text| text == "before");
    let (from, to) = if is_before { ("first", "then") } else { ("then", "first") };
    for (old, new) in [
        ("from", from.to_owned()),
        ("to", to.to_owned()),
        ("action", format!("{from}-action")),
        ("to_action", format!("{to}-action")),
    ] {
        move_attribute(constraint, old, &new);
    }
}

/// Moves a resource's options into a new `meta_attributes` set.
fn options(resource: &mut Element) {
    let id = resource.id().unwrap_or_default().to_owned();
    let mut names = RESOURCE_OPTIONS.to_vec();
    if resource.name() != "primitive" {
        names.extend(GROUP_AND_CLONE_OPTIONS);
    }
    let mut found: Vec<Arc<Element>> = Vec::new();
    for name in &names {
        if let Some(value) = resource.unset(name) {
            let pair = Element::new("nvpair").with("id", format!("{id}-{name}"));
            found.push(Arc::new(pair.with("name", name).with("value", value)));
        }
    }
    for set in resource.children_mut().filter(|set| set.name() == "instance_attributes") {
        found.extend(super::third_generation::take_pairs(set, |pair| {
            pair.get("name").is_some_and(|name| names.contains(&name.replace('-', "_").as_str()))
        }));
    }
    resource.retain_children(|set| {
        set.name() != "instance_attributes" || set.children().any(|child| child.name() != "rule")
    });
    if !matches!(resource.get("class"), None | Some("ocf")) {
        resource.unset("provider");
    }
    if found.is_empty() {
        return;
    }
    let mut set = Element::new("meta_attributes").with("id", format!("{id}-options"));
    for pair in found {
        let mut pair = Arc::unwrap_or_clone(pair);
        let name = pair.get("name").unwrap_or_default().replace('_', "-");
        pair.set("name", name);
        set.push(pair);
    }
    resource.content_mut().insert(0, set.into());
}
