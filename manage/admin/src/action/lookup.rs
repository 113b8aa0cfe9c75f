//! The facts of the configuration that decide which commands carry out an action.

use cib::Element;
use pcs::resource;

use super::kinds::{Action, Operation, Options};

/// The prefix of the agent of a fence device.
pub(super) const FENCE_STANDARD: &str = "stonith:";

pub(super) fn is_fence_device(cib: &Element, id: &str) -> bool {
    resource::find(cib, id).is_some_and(resource::is_stonith)
}

/// Returns `true` if the access lists have an entry for this user or group.
pub(super) fn has_acl_entry(cib: &Element, name: &str, is_group: bool) -> bool {
    let view = pcs::acl::view(cib);
    if is_group { view.groups } else { view.users }.iter().any(|entry| entry.id == name)
}

/// Returns the option `id` of `operation` if `pcs resource update` would replace another operation
/// than that. The command always replaces the first operation with the same name and role.
pub(super) fn shadowed_operation<'a>(
    cib: &Element,
    resource: &str,
    operation: &'a Operation,
) -> Option<&'a str> {
    let id = operation.options.get("id")?.as_str();
    let all = || {
        let list = resource::find(cib, resource).and_then(|found| found.child("operations"));
        list.into_iter().flat_map(|list| list.children_named("op"))
    };
    let role = |text: Option<&str>| text.map(|text| pcs::constraint::role(text).0);
    let wanted = role(operation.options.get("role").map(String::as_str));
    let first = all()
        .find(|one| one.get("name") == Some(&operation.name) && role(one.get("role")) == wanted);
    let is_first = first.and_then(Element::id) == Some(id);
    (!is_first && all().any(|one| one.id() == Some(id))).then_some(id)
}

/// Returns the ids of the constraints that moves and bans of a resource have created.
pub(super) fn move_constraints(cib: &Element, resource: &str, node: Option<&str>) -> Vec<String> {
    let selected = pcs::constraint::all(cib).filter(|one| {
        one.get("rsc") == Some(resource)
            && node.is_none_or(|node| resource::ban::node_of(one) == Some(node))
    });
    let is_of_move = |id: &&str| id.starts_with("cli-ban-") || id.starts_with("cli-prefer-");
    selected.filter_map(Element::id).filter(is_of_move).map(str::to_owned).collect()
}

/// Returns the options that an action updates, the element that has them, and the kind of its sets.
pub(super) fn updated_options<'a, 'c>(
    action: &'a mut Action,
    cib: &'c Element,
) -> Option<(&'a mut Options, Option<&'c Element>, &'static str)> {
    let section = |name| cib.at(&["configuration", name]);
    let node = |name: &str| section("nodes")?.children().find(|one| one.get("uname") == Some(name));
    match action {
        Action::ResourceUpdate { resource, parameters } => {
            Some((parameters, resource::find(cib, resource), "instance_attributes"))
        }
        Action::ResourceMeta { resource, meta } => {
            Some((meta, resource::find(cib, resource), "meta_attributes"))
        }
        Action::NodeAttributes { node: name, attributes } => {
            Some((attributes, node(name), "instance_attributes"))
        }
        Action::ClusterProperties { properties } => {
            Some((properties, section("crm_config"), "cluster_property_set"))
        }
        Action::ResourceDefaults { meta } => {
            Some((meta, section("rsc_defaults"), "meta_attributes"))
        }
        _ => None,
    }
}

/// Returns a warning for each option of an update that another set or a rule overrides in `after`.
/// Like `pcs`, an update writes to only one set.
pub(super) fn overridden_options(action: &Action, after: &Element) -> Vec<String> {
    let mut action = action.clone();
    let Some((options, Some(owner), kind)) = updated_options(&mut action, after) else {
        return Vec::new();
    };
    let owner = pcs::references::resolved(after, owner);
    let warning = |(name, value): (&String, &String)| {
        let has_name = |set: &&Element| set.children().any(|pair| pair.get("name") == Some(name));
        let set = owner.children_named(kind).find(has_name)?;
        let id = set.id().unwrap_or_default();
        let problem = match (value.is_empty(), set.child("rule")) {
            (true, _) => format!("{name} stays set, because the set {id} has it too"),
            (false, Some(_)) => format!("{name} changes only where the rule of the set {id} holds"),
            (false, None) => return None,
        };
        Some(format!("Warning: {problem}. To edit any set, apply an edited export."))
    };
    options.iter().filter_map(warning).collect()
}
