//! Nodes: attributes, utilization, standby, maintenance.

use cib::Element;
use serde::Serialize;

use crate::agent::AgentName;
use crate::environment::Environment;
use crate::ids;
use crate::message::Message;
use crate::nvset::{self, Pairs, SetView};
use crate::report::{Failed, Outcome};
use crate::resource;

/// A configured node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct NodeView {
    pub id: String,
    pub uname: String,
    pub description: Option<String>,
    pub score: Option<String>,
    /// The node type, such as `member` or `remote`.
    #[serde(rename = "type")]
    pub kind: Option<String>,
    pub instance_attributes: Vec<SetView>,
    pub utilization: Vec<SetView>,
}

/// Returns the configured nodes.
pub fn nodes(cib: &Element) -> Vec<NodeView> {
    let owned = |e: &Element, key: &str| e.get(key).map(str::to_owned);
    cib.at(&["configuration", "nodes"])
        .into_iter()
        .flat_map(|nodes| nodes.children_named("node"))
        .map(|node| NodeView {
            id: owned(node, "id").unwrap_or_default(),
            uname: owned(node, "uname").unwrap_or_default(),
            description: owned(node, "description"),
            score: owned(node, "score"),
            kind: owned(node, "type"),
            instance_attributes: SetView::all(node, "instance_attributes"),
            utilization: SetView::all(node, "utilization"),
        })
        .collect()
}

/// Returns the name of each guest node with the id of its resource.
pub fn guests(cib: &Element) -> Vec<(String, String)> {
    resource::primitives(cib)
        .filter_map(|p| {
            let name = nvset::value(p, "meta_attributes", "remote-node")?;
            Some((name.to_owned(), p.id()?.to_owned()))
        })
        .collect()
}

/// Returns the names of remote nodes.
pub fn remotes(cib: &Element) -> Vec<String> {
    resource::primitives(cib)
        .filter(|p| AgentName::of(p).is_remote())
        .filter_map(|p| p.id().map(str::to_owned))
        .collect()
}

/// Returns the names of the implicit guest nodes of bundles.
fn bundle_nodes(cib: &Element) -> Vec<String> {
    let bundles = cib
        .at(&["configuration", "resources"])
        .into_iter()
        .flat_map(|resources| resources.children_named("bundle"));
    bundles
        .filter(|bundle| resource::members(bundle).next().is_some())
        .flat_map(|bundle| {
            let view = resource::config::BundleView::of(bundle);
            let container = view.container_options.as_ref();
            let replicas = container
                .and_then(|c| c.replicas.or(c.promoted_max))
                .unwrap_or(1)
                .min(REPLICAS_MAX);
            (0..replicas).map(move |n| format!("{}-{n}", view.id))
        })
        .collect()
}

/// The maximum number of node names generated per bundle, in case `replicas` is mistyped.
const REPLICAS_MAX: u64 = 1_000;

/// Returns the names of all nodes, including remote, guest and bundle nodes.
pub fn all_names(cib: &Element) -> Vec<String> {
    let mut names: Vec<String> = nodes(cib).into_iter().map(|node| node.uname).collect();
    let mut others: Vec<String> = remotes(cib)
        .into_iter()
        .chain(guests(cib).into_iter().map(|(name, _)| name))
        .chain(bundle_nodes(cib))
        .collect();
    others.sort_by_key(|name| name.to_lowercase());
    for name in others {
        if !names.contains(&name) {
            names.push(name);
        }
    }
    names
}

/// Returns the id of a node's element, creating the element for a remote node if necessary. Returns
/// `None` for an unknown node.
fn ensure_node(env: &mut Environment<'_>, name: &str) -> Option<String> {
    let found = nodes(&env.cib).into_iter().find(|node| node.uname == name);
    if let Some(node) = found {
        return Some(node.id);
    }
    if !all_names(&env.cib).iter().any(|known| known == name) {
        return None;
    }
    let id = ids::free(&env.cib, name);
    // Use the name as the id even though the node's connection resource already has that id,
    // because Pacemaker requires a remote node's id to equal its name.
    let id = if id.starts_with(name) { name.to_owned() } else { id };
    let node =
        Element::new("node").with("id", id.as_str()).with("type", "remote").with("uname", name);
    env.section("nodes").push(node);
    Some(id)
}

/// Reports an error for each name that is not a known node.
pub fn check_names(env: &mut Environment<'_>, names: &[String]) -> Outcome {
    let known = all_names(&env.cib);
    for name in names {
        if !known.contains(name) {
            let near = crate::options::nearest(name, known.iter().map(String::as_str));
            env.error(Message::NodeNotFound { node: name.clone(), near });
        }
    }
    if env.has_errors() { Err(Failed::ReportedWithoutSummary) } else { Ok(()) }
}

/// Sets an attribute on nodes. An empty value removes the attribute.
pub fn set_attribute(
    env: &mut Environment<'_>,
    names: &[String],
    attribute: &str,
    value: &str,
) -> Outcome {
    check_names(env, names)?;
    for name in names {
        let pairs = [(attribute.to_owned(), value.to_owned())];
        set_attributes(env, name, &pairs);
    }
    Ok(())
}

fn set_attributes(env: &mut Environment<'_>, name: &str, pairs: &[(String, String)]) -> bool {
    let Some(id) = ensure_node(env, name) else { return false };
    let nodes = env.section("nodes");
    let Some(node) = nodes.children_mut().find(|node| node.get("uname") == Some(name)) else {
        return false;
    };
    let set_id = match node.child("instance_attributes") {
        Some(set) => set.id().unwrap_or_default().to_owned(),
        None if pairs.iter().all(|(_, value)| value.is_empty()) => return true,
        None => {
            let set_id = format!("nodes-{}", ids::sanitize(&format!("x{id}")).split_off(1));
            node.push(Element::new("instance_attributes").with("id", set_id.as_str()));
            set_id
        }
    };
    nvset::update_set(&mut env.cib, &set_id, pairs, usize::MAX);
    true
}

/// Returns the attributes of a node.
pub fn attributes(cib: &Element, name: &str) -> Vec<(String, String)> {
    let of_node = nodes(cib).into_iter().find(|node| node.uname == name);
    let sets = of_node.into_iter().flat_map(|node| node.instance_attributes);
    sets.flat_map(|set| set.nvpairs).map(|pair| (pair.name, pair.value)).collect()
}

/// Sets or removes attributes of a node, as `pcs node attribute` does.
///
/// # Errors
/// Returns an error if the node is unknown, or if an attribute to remove does not exist and `force`
/// is not set.
pub fn change_attributes(
    env: &mut Environment<'_>,
    name: &str,
    pairs: &Pairs,
    force: bool,
) -> Outcome {
    let there =
        |cib: &Element, wanted: &str| attributes(cib, name).iter().any(|(key, _)| key == wanted);
    if !all_names(&env.cib).iter().any(|known| known == name) {
        let first = pairs.first().map(|(name, _)| name.clone()).unwrap_or_default();
        return Err(Failed::because(Message::UnableToSetNodeAttribute {
            attribute: first,
            node: name.into(),
        }));
    }
    for (attribute, value) in pairs {
        if value.is_empty() && !there(&env.cib, attribute) && !force {
            return Err(Failed::because(Message::NodeAttributeNotFound {
                attribute: attribute.clone(),
                node: name.into(),
            }));
        }
    }
    // Avoid creating an element for a remote node if there is nothing to store.
    if pairs.iter().any(|(attribute, value)| !value.is_empty() || there(&env.cib, attribute)) {
        set_attributes(env, name, pairs);
    }
    Ok(())
}

/// Updates the utilization attributes of a node.
pub fn change_utilization(env: &mut Environment<'_>, name: &str, pairs: &Pairs) -> Outcome {
    let found = nodes(&env.cib).into_iter().find(|node| node.uname == name);
    let Some(node) = found else {
        return Err(Failed::because(Message::UnableToFindNode { node: name.into() }));
    };
    let section = format!("nodes-{}-utilization", node.id);
    for (name, value) in pairs {
        if !value.is_empty() && value.parse::<i64>().is_err() {
            return Err(Failed::because(Message::UtilizationNotInteger {
                name: name.clone(),
                value: value.clone(),
            }));
        }
    }
    let nodes = env.section("nodes");
    let Some(element) = nodes.children_mut().find(|node| node.get("uname") == Some(name)) else {
        return Ok(());
    };
    let set_id = match element.child("utilization") {
        Some(set) => set.id().unwrap_or_default().to_owned(),
        None if pairs.iter().all(|(_, value)| value.is_empty()) => return Ok(()),
        None => {
            element.push(Element::new("utilization").with("id", section.as_str()));
            section
        }
    };
    nvset::update_set(&mut env.cib, &set_id, &nvset::sorted(pairs), usize::MAX);
    Ok(())
}
