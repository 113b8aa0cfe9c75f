//! Enables, disables, manages and unmanages resources.

use std::collections::BTreeSet;

use cib::Element;

use super::{find, find_mut, is_clone, members, not_found, parent};
use crate::environment::Environment;
use crate::message::Message;
use crate::nvset;
use crate::report::Outcome;

const KINDS: [&str; 5] = ["bundle", "clone", "group", "resource", "tag"];

/// Replaces each tag in `ids` with the resources in that tag.
///
/// # Errors
/// Returns an error if an id is neither a resource nor a tag.
pub fn expand(env: &mut Environment<'_>, ids: &[String]) -> Outcome<Vec<String>> {
    let mut expanded: Vec<String> = Vec::new();
    for id in ids {
        if find(&env.cib, id).is_some() {
            expanded.push(id.clone());
            continue;
        }
        let tagged: Option<Vec<String>> = env
            .find_section("tags")
            .and_then(|tags| tags.children().find(|tag| tag.id() == Some(id)))
            .map(|tag| {
                tag.children_named("obj_ref").filter_map(|r| r.id().map(str::to_owned)).collect()
            });
        match tagged {
            Some(ids) => expanded.extend(ids.into_iter().filter(|id| find(&env.cib, id).is_some())),
            None => {
                let message = not_found(&env.cib, id, &KINDS);
                env.error(message);
            }
        }
    }
    env.checked()?;
    Ok(expanded)
}

/// Removes `target-role` from resources. For clones and bundles, removes it from both the parent
/// and its member, because either can keep the resource stopped.
pub fn enable(env: &mut Environment<'_>, ids: &[String]) -> Outcome {
    let ids = expand(env, ids)?;
    let mut all: BTreeSet<String> = BTreeSet::new();
    for id in &ids {
        all.insert(id.clone());
        if let Some(element) = find(&env.cib, id)
            && (is_clone(element) || element.name() == "bundle")
        {
            all.extend(members(element).filter_map(|m| m.id().map(str::to_owned)));
        }
        if let Some(holder) = parent(&env.cib, id)
            && (is_clone(holder) || holder.name() == "bundle")
        {
            all.extend(holder.id().map(str::to_owned));
        }
    }
    for id in &all {
        set_meta(env, id, "target-role", "");
        warn_unmanaged(env, id);
    }
    Ok(())
}

/// Sets `target-role=Stopped` on resources. Disabling the last fence device requires `force`.
pub fn disable(env: &mut Environment<'_>, ids: &[String], force: bool) -> Outcome {
    let ids = expand(env, ids)?;
    super::delete::check_fencing_left(env, &ids, force);
    env.checked()?;
    for id in ids {
        set_meta(env, &id, "target-role", "Stopped");
        warn_unmanaged(env, &id);
    }
    Ok(())
}

fn set_meta(env: &mut Environment<'_>, id: &str, name: &str, value: &str) {
    let pairs = [(name.to_owned(), value.to_owned())];
    nvset::update_in_front(&mut env.cib, id, "meta_attributes", &pairs);
}

fn is_unmanaged(element: &Element) -> bool {
    nvset::value(element, "meta_attributes", "is-managed")
        .is_some_and(|value| !crate::options::is_true(value))
}

/// Warns if the resource, an ancestor or a descendant is unmanaged, because the change then has no
/// effect.
fn warn_unmanaged(env: &mut Environment<'_>, id: &str) {
    let family = whole_family(&env.cib, id);
    if family.iter().any(|id| find(&env.cib, id).is_some_and(is_unmanaged)) {
        env.warn(Message::ResourceUnmanaged { id: id.into() });
    }
}

fn primitives_below(cib: &Element, id: &str) -> Vec<String> {
    find(cib, id)
        .into_iter()
        .flat_map(Element::descendants)
        .filter(|e| e.name() == "primitive")
        .filter_map(|e| e.id().map(str::to_owned))
        .collect()
}

/// Returns the ids of a resource, its ancestors and its descendants.
fn whole_family(cib: &Element, id: &str) -> Vec<String> {
    let mut all = Vec::new();
    let mut holder = parent(cib, id);
    while let Some(element) = holder {
        all.extend(element.id().map(str::to_owned));
        holder = element.id().and_then(|id| parent(cib, id));
    }
    all.extend(
        find(cib, id)
            .into_iter()
            .flat_map(Element::descendants)
            .filter(|e| super::is_resource(e))
            .filter_map(|e| e.id().map(str::to_owned)),
    );
    all
}

/// Makes resources managed. With `monitors`, also enables their monitor operations.
pub fn manage(env: &mut Environment<'_>, ids: &[String], monitors: bool) -> Outcome {
    for id in expand(env, ids)? {
        for member in whole_family(&env.cib, &id) {
            set_meta(env, &member, "is-managed", "");
        }
        for primitive in primitives_below(&env.cib, &id) {
            if monitors {
                switch_monitors(env, &primitive, true);
            } else if has_only_disabled_monitors(&env.cib, &primitive) {
                env.warn(Message::NoMonitorEnabled { id: primitive });
            }
        }
    }
    Ok(())
}

/// Makes resources unmanaged. With `monitors`, also disables their monitor operations.
pub fn unmanage(env: &mut Environment<'_>, ids: &[String], monitors: bool) -> Outcome {
    for id in expand(env, ids)? {
        if find(&env.cib, &id).is_some_and(|e| e.name() == "bundle") {
            set_meta(env, &id, "is-managed", "false");
        }
        for primitive in primitives_below(&env.cib, &id) {
            set_meta(env, &primitive, "is-managed", "false");
            if monitors {
                switch_monitors(env, &primitive, false);
            }
        }
    }
    Ok(())
}

fn is_monitor(operation: &Element) -> bool {
    operation.name() == "op" && operation.get("name") == Some("monitor")
}

fn switch_monitors(env: &mut Environment<'_>, id: &str, on: bool) {
    let Some(list) = find_mut(&mut env.cib, id).and_then(|p| p.child_mut("operations")) else {
        return;
    };
    for operation in list.children_mut().filter(|o| is_monitor(o)) {
        if on {
            operation.unset("enabled");
        } else {
            operation.set("enabled", "false");
        }
    }
}

fn has_only_disabled_monitors(cib: &Element, id: &str) -> bool {
    let monitors: Vec<&Element> = find(cib, id)
        .and_then(|p| p.child("operations"))
        .into_iter()
        .flat_map(Element::children)
        .filter(|o| is_monitor(o))
        .collect();
    !monitors.is_empty()
        && monitors
            .iter()
            .all(|o| o.get("enabled").is_some_and(|value| !crate::options::is_true(value)))
}
