//! Reverses one change of the configuration, and keeps the changes that came after it.

mod footprint;
mod merge;
#[cfg(test)]
mod tests;
mod tree;

use std::collections::BTreeSet;

use cib::Element;
use cib::validate::{self, Level};

pub use footprint::Footprint;
pub use merge::without_empty_containers;

use crate::environment::Environment;
use crate::report::Outcome;
use crate::resource;

/// The reason why a change cannot be reversed on a later configuration.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Conflict {
    /// A later change has modified these elements, or has added something to them.
    #[error("both have changed {}", crate::text::quoted(.0))]
    Changed(Vec<String>),
    /// The result would have these errors, such as a reference to a deleted resource.
    #[error("the configuration would not be valid: {}", .0.join("; "))]
    Invalid(Vec<String>),
}

/// A part of a change that has a counterpart outside the CIB, so that it cannot be reversed alone.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum External {
    #[error(
        "it has added, removed or renamed the node '{0}', which is also in corosync.conf; use 'pcs \
         cluster node'"
    )]
    Node(String),
    #[error(
        "it has added or removed the remote or guest node '{0}', whose host has a key and a \
         service; use 'pcs cluster node'"
    )]
    RemoteNode(String),
    #[error("it has renamed the cluster, whose name is also in corosync.conf")]
    ClusterName,
    #[error(
        "it has changed stonith-watchdog-timeout, which must fit the settings of sbd on each host; \
         use 'pcs property set'"
    )]
    WatchdogTimeout,
}

/// Returns `now` without the change that has led from `before` to `after`. Only the configuration
/// section is changed, and the properties that the cluster writes itself stay as they are.
///
/// # Errors
/// Returns an error if that would also reverse a part of a later change, or break the configuration.
pub fn reverse(before: &Element, after: &Element, now: &Element) -> Result<Element, Conflict> {
    let empty = Element::new("configuration");
    let [old, new, present] =
        [before, after, now].map(|cib| cib.child("configuration").unwrap_or(&empty));
    let mut result = now.clone();
    *result.child_or_insert("configuration") =
        merge::reverse(old, new, present).map_err(Conflict::Changed)?;
    cib::move_over::carry_mark(now, &mut result);
    let mut new_errors = errors(&result);
    for known in [now, before] {
        if !new_errors.is_empty() {
            new_errors = &new_errors - &errors(known);
        }
    }
    if new_errors.is_empty() {
        Ok(result)
    } else {
        Err(Conflict::Invalid(Vec::from_iter(new_errors)))
    }
}

/// Lists the errors of a configuration, and the references that the schema does not check.
fn errors(cib: &Element) -> BTreeSet<String> {
    let findings = validate::errors(cib).into_iter().chain(validate::sense(cib));
    let mut errors: BTreeSet<String> =
        findings.filter(|one| one.level == Level::Error).map(|one| one.text).collect();
    let resources = BTreeSet::from_iter(resource::all_ids(cib));
    let nodes = crate::node::all_names(cib);
    for element in cib.child("configuration").into_iter().flat_map(Element::descendants) {
        let id = element.id().unwrap_or_default();
        let used: Vec<&str> = match element.name() {
            "tag" => element.children().filter_map(Element::id).collect(),
            "fencing-level" => element.get("devices").unwrap_or_default().split(',').collect(),
            _ => Vec::new(),
        };
        let missing = used.into_iter().filter(|name| !resources.contains(name));
        let unknown = element.get("node").filter(|name| !nodes.iter().any(|node| node == name));
        for name in missing.chain(unknown) {
            errors.insert(format!("'{id}' refers to '{name}', which does not exist"));
        }
    }
    errors
}

/// Returns the part of the change from `before` to `after` that reaches beyond the CIB.
pub fn external(before: &Element, after: &Element) -> Option<External> {
    let differs =
        |name| crate::property::value(before, name) != crate::property::value(after, name);
    let first_difference = |names: fn(&Element) -> BTreeSet<String>| {
        names(before).symmetric_difference(&names(after)).next().cloned()
    };
    (first_difference(remote_nodes).map(External::RemoteNode))
        .or_else(|| first_difference(cluster_nodes).map(External::Node))
        .or_else(|| differs("cluster-name").then_some(External::ClusterName))
        .or_else(|| differs("stonith-watchdog-timeout").then_some(External::WatchdogTimeout))
}

fn cluster_nodes(cib: &Element) -> BTreeSet<String> {
    let nodes = cib.at(&["configuration", "nodes"]).into_iter().flat_map(Element::children);
    let members = nodes.filter(|node| node.get("type") != Some("remote"));
    members.filter_map(|node| node.get("uname")).map(str::to_owned).collect()
}

/// Returns the remote and guest nodes, without those that the cluster creates for bundles.
fn remote_nodes(cib: &Element) -> BTreeSet<String> {
    let mut cib = cib.clone();
    if let Some(resources) = cib.at_mut(&["configuration", "resources"]) {
        resources.retain_children(|resource| resource.name() != "bundle");
    }
    pengine::remote_nodes(&cib).keys().map(ToString::to_string).collect()
}

/// Returns the outermost resources of `now` of which nothing is left in `result`. A group or a clone
/// whose members remain is not among them.
pub fn deleted_resources<'a>(now: &'a Element, result: &Element) -> Vec<&'a Element> {
    let left = BTreeSet::from_iter(resource::all_ids(result));
    let is_resource = |one: &&Element| resource::is_resource(one);
    let mut pending = Vec::from_iter(now.at(&["configuration", "resources"]));
    let mut deleted = Vec::new();
    while let Some(parent) = pending.pop() {
        for child in parent.children().filter(is_resource) {
            let mut ids = child.descendants().filter(is_resource).filter_map(Element::id);
            if ids.any(|id| left.contains(id)) { pending.push(child) } else { deleted.push(child) }
        }
    }
    deleted
}

/// Replaces the CIB with `result`, a result of [`reverse`].
///
/// # Errors
/// Returns an error if that deletes the last fence device, unless `force` is set.
pub fn apply(env: &mut Environment<'_>, result: &Element, force: bool) -> Outcome {
    let has_device = resource::primitives(result).any(resource::is_stonith);
    let is_fencing =
        crate::property::value(result, "stonith-enabled").is_none_or(crate::options::is_true);
    if is_fencing && !has_device {
        let devices = resource::primitives(&env.cib).filter_map(Element::id);
        let devices: Vec<String> = devices.map(str::to_owned).collect();
        resource::delete::check_fencing_left(env, &devices, force);
    }
    env.checked()?;
    env.cib = result.clone();
    Ok(())
}
