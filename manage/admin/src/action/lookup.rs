//! Finds the options that an action updates in the configuration.

use action::{Action, Options};
use cib::Element;
use pcs::resource;

/// Returns the options that an action updates, the element that has them, and the kind of its sets.
pub(super) fn updated_options<'a, 'c>(
    action: &'a mut Action,
    cib: &'c Element,
) -> Option<(&'a mut Options, Option<&'c Element>, &'static str)> {
    let section = |name| cib.at(&["configuration", name]);
    let node = |name: &str| section("nodes")?.children().find(|one| one.get("uname") == Some(name));
    match action {
        Action::ResourceUpdate(update) => Some((
            &mut update.parameters,
            resource::find(cib, &update.resource),
            "instance_attributes",
        )),
        Action::ResourceMeta(update) => {
            Some((&mut update.meta, resource::find(cib, &update.resource), "meta_attributes"))
        }
        Action::NodeAttributes(update) => {
            Some((&mut update.attributes, node(&update.node), "instance_attributes"))
        }
        Action::ClusterProperties(update) => {
            Some((&mut update.properties, section("crm_config"), "cluster_property_set"))
        }
        Action::ResourceDefaults(update) => {
            Some((&mut update.meta, section("rsc_defaults"), "meta_attributes"))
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
    let warning = |(name, value): &(String, String)| {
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
