//! Lists the remote nodes and the parts of bundles in a configuration without unpacking it.

use std::collections::BTreeMap;
use std::fmt;

use cib::Element;
use model::remote::Endpoint;
use model::{NodeName, ResourceId};

use crate::read::bundle_recipe::{Recipe, ReplicaAddress};
use crate::read::remote::{meta, primitives};

/// The most replicas of one bundle that are listed.
const REPLICAS_MAX: usize = 10_000;

/// A resource that would define a remote or guest node with the name of a cluster node.
///
/// A failure of its connection would count as a failure of the cluster node, and have that node
/// fenced. So a change may not add a conflict, and a resource that has one defines no node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NameConflict {
    /// The name that the resource asks for.
    pub name: NodeName,
    /// The resource that would contain a guest node, or `None` for a remote node.
    pub container: Option<ResourceId>,
}

impl NameConflict {
    /// Returns all conflicts in `document`.
    pub fn all(document: &Element) -> impl Iterator<Item = Self> {
        let taken = requested_nodes(document, |name| is_cluster_node(document, name));
        taken.map(|(name, container)| Self { name: name.as_str().into(), container })
    }

    /// Returns a conflict that a change from `before` to `after` adds.
    pub fn added(before: &Element, after: &Element) -> Option<Self> {
        Self::all(after).find(|new| Self::all(before).all(|old| old != *new))
    }
}

impl fmt::Display for NameConflict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = &self.name;
        write!(
            f,
            "'{name}' is the name of a cluster node, so a remote or guest node cannot have it"
        )
    }
}

/// Returns the names of the remote nodes that were in use when a cluster node took their name. No
/// plan can address them until that cluster node is removed. The DC keeps the state of such a node
/// only while it is connected or may run resources.
pub fn hidden_remote_nodes(document: &Element) -> impl Iterator<Item = &str> {
    let states = document.child("status").into_iter().flat_map(Element::children);
    let used = states.filter(|one| one.get("remote_node") == Some("true"));
    used.filter_map(|state| state.get("uname")).filter(|name| is_cluster_node(document, name))
}

fn cluster_nodes(document: &Element) -> impl Iterator<Item = &Element> {
    let nodes = document.at(&["configuration", "nodes"]).into_iter().flat_map(Element::children);
    nodes.filter(|node| node.get("type") != Some("remote"))
}

/// Returns the name of the cluster node that `name` identifies. Fencing ignores the letter case of a
/// name, and the scheduler also finds a node by its ID.
pub fn cluster_node_named<'a>(document: &'a Element, name: &str) -> Option<&'a str> {
    let node = cluster_nodes(document).find(|node| {
        node.id() == Some(name)
            || node.get("uname").is_some_and(|own| own.eq_ignore_ascii_case(name))
    })?;
    node.get("uname").or(node.id())
}

pub(super) fn is_cluster_node(document: &Element, name: &str) -> bool {
    cluster_node_named(document, name).is_some()
}

/// Returns the remote and guest nodes that the primitives ask for and whose name is wanted, each
/// with its container.
fn requested_nodes(
    document: &Element,
    is_wanted: impl Fn(&str) -> bool,
) -> impl Iterator<Item = (String, Option<ResourceId>)> {
    primitives(document).into_iter().filter_map(move |primitive| {
        let id = primitive.id()?;
        if is_connection(primitive) {
            let container = meta(document, primitive).get("container").map(|id| id.as_str().into());
            return is_wanted(id).then(|| (id.to_owned(), container));
        }
        primitive.child("meta_attributes")?;
        let name =
            meta(document, primitive).get("remote-node").filter(|name| is_wanted(name))?.clone();
        let is_free = document.at(&["configuration", "resources"])?.find_id(&name).is_none();
        is_free.then(|| (name, Some(id.into())))
    })
}

/// Returns the remote nodes, guest nodes and bundle nodes that `document` defines. The value is the
/// resource that contains the node, or `None` for a remote node.
pub fn remote_nodes(document: &Element) -> BTreeMap<NodeName, Option<ResourceId>> {
    let mut nodes: BTreeMap<_, _> =
        requested_nodes(document, |name| !is_cluster_node(document, name))
            .map(|(name, container)| (name.as_str().into(), container))
            .collect();
    let Some(resources) = document.at(&["configuration", "resources"]) else { return nodes };
    for recipe in resources.children_named("bundle").filter_map(read_bundle) {
        for place in recipe.replica_addresses() {
            let container = Some(recipe.container_id(&place).into());
            nodes.extend(node_name(document, &recipe, &place).map(|name| (name.into(), container)));
        }
    }
    nodes
}

/// Returns `true` if a primitive is the connection to a remote node.
pub(super) fn is_connection(primitive: &Element) -> bool {
    let agent = ["class", "provider", "type"].map(|name| primitive.get(name));
    agent == [Some("ocf"), Some("pacemaker"), Some("remote")]
}

/// Returns the names of a bundle's nodes.
pub(super) fn replica_nodes(document: &Element, bundle: &Element) -> Vec<String> {
    let Some(recipe) = read_bundle(bundle) else { return Vec::new() };
    let places = recipe.replica_addresses();
    places.iter().filter_map(|place| node_name(document, &recipe, place)).collect()
}

/// Returns the address of the bundle node `name`, whose container runs on the node `host`.
pub fn replica_endpoint(document: &Element, name: &str, host: &str) -> Option<Endpoint> {
    let resources = document.at(&["configuration", "resources"])?;
    resources.children_named("bundle").filter_map(read_bundle).find_map(|recipe| {
        let is_meant =
            |place: &ReplicaAddress| node_name(document, &recipe, place).as_deref() == Some(name);
        let place = recipe.replica_addresses().into_iter().find(is_meant)?;
        let host = place.address.unwrap_or_else(|| host.to_owned());
        Some(Endpoint { host, port: recipe.port().parse().ok()? })
    })
}

/// Returns the IDs under which the resource `id` has an operation history. These are its
/// primitives, and for a bundle also its containers, addresses and connections.
pub fn history_ids(document: &Element, id: &str) -> Vec<String> {
    let Some(resources) = document.at(&["configuration", "resources"]) else { return Vec::new() };
    resources.find_id(id).map(|resource| ids_within(document, resource)).unwrap_or_default()
}

/// Returns the [`history_ids`] of all resources.
pub fn all_history_ids(document: &Element) -> Vec<String> {
    let resources = document.at(&["configuration", "resources"]);
    resources.map(|resources| ids_within(document, resources)).unwrap_or_default()
}

pub(crate) fn ids_within(document: &Element, within: &Element) -> Vec<String> {
    let named = |name| within.descendants().filter(move |element| element.name() == name);
    let mut ids: Vec<String> =
        named("primitive").filter_map(Element::id).map(str::to_owned).collect();
    for recipe in named("bundle").filter_map(read_bundle) {
        for place in recipe.replica_addresses() {
            ids.push(recipe.container_id(&place));
            ids.extend(recipe.address_element(&place).and_then(|one| one.id().map(str::to_owned)));
            ids.extend(node_name(document, &recipe, &place));
        }
    }
    ids
}

fn read_bundle(bundle: &Element) -> Option<Recipe> {
    let mut recipe = Recipe::read(bundle)?;
    recipe.replicas = recipe.replicas.min(REPLICAS_MAX);
    Some(recipe)
}

/// Returns the name of a replica's node and connection, if it has them.
fn node_name(document: &Element, recipe: &Recipe, place: &ReplicaAddress) -> Option<String> {
    let inner = recipe.inner().filter(|_| recipe.reachable())?.id()?;
    let (name, number) = (recipe.node_name(place), place.number);
    let resources = document.at(&["configuration", "resources"])?;
    let is_taken = resources.children().any(|other| other.id() == Some(&name))
        || is_cluster_node(document, &name);
    Some(if is_taken { format!("pcmk-internal-{inner}:{number}-remote-{number}") } else { name })
}

#[cfg(test)]
mod tests {
    use super::{all_history_ids, history_ids, replica_endpoint};

    #[test]
    fn a_bundle_has_histories_for_its_implicit_resources() {
        let document = cib::parse(
            "<cib><configuration><resources><primitive id='b-web'/>\
             <bundle id='plain'><podman image='i'/><network control-port='9'/></bundle>\
             <bundle id='b'><podman image='i' replicas='2'/><network ip-range-start='10.0.0.1'/>\
             <primitive id='p'/></bundle></resources></configuration></cib>",
        )
        .unwrap();
        let parts = "p b-podman-0 b-ip-10.0.0.1 b-0 b-podman-1 b-ip-10.0.0.2 b-1";
        assert_eq!(history_ids(&document, "b").join(" "), parts);
        assert_eq!(history_ids(&document, "p"), ["p"]);
        assert_eq!(history_ids(&document, "plain"), ["plain-podman-0"]);
        assert_eq!(all_history_ids(&document).len(), 9);
    }

    #[test]
    fn a_replica_is_found_at_its_address_or_on_its_host() {
        let document = cib::parse(
            "<cib><configuration><resources><bundle id='a'><podman image='i'/>\
             <network control-port='9'/><primitive id='p'/></bundle>\
             <bundle id='b'><podman image='i' replicas='2'/><network ip-range-start='10.0.0.1'/>\
             <primitive id='q'/></bundle></resources></configuration></cib>",
        )
        .unwrap();
        let find = |name| replica_endpoint(&document, name, "host").map(|one| one.to_string());
        assert_eq!(find("a-0").as_deref(), Some("port 9 of host"));
        assert_eq!(find("b-1").as_deref(), Some("port 3121 of 10.0.0.2"));
        assert_eq!(find("b-2"), None);
    }
}
