//! Lists the remote nodes of a configuration without unpacking it.

use std::collections::BTreeMap;

use cib::Element;
use model::{NodeName, ResourceId};

use crate::read::bundle_recipe::Recipe;
use crate::read::remote::{meta, primitives};

/// The most replicas of one bundle that are listed.
const REPLICAS_MAX: usize = 10_000;

/// Returns the remote nodes, guest nodes and bundle nodes that `document` defines. The value is the
/// resource that contains the node, or `None` for a remote node.
pub fn remote_nodes(document: &Element) -> BTreeMap<NodeName, Option<ResourceId>> {
    let mut nodes = BTreeMap::new();
    let Some(resources) = document.at(&["configuration", "resources"]) else { return nodes };
    for primitive in primitives(document) {
        let Some(id) = primitive.id() else { continue };
        let agent = ["class", "provider", "type"].map(|name| primitive.get(name));
        if agent == [Some("ocf"), Some("pacemaker"), Some("remote")] {
            let container = meta(document, primitive).get("container").map(|id| id.as_str().into());
            nodes.insert(id.into(), container);
        } else if primitive.child("meta_attributes").is_some()
            && let Some(name) = meta(document, primitive).get("remote-node")
            && resources.find_id(name).is_none()
        {
            nodes.insert(name.as_str().into(), Some(id.into()));
        }
    }
    for mut recipe in resources.children_named("bundle").filter_map(Recipe::read) {
        let Some(inner) = recipe.inner().and_then(Element::id).map(str::to_owned) else { continue };
        recipe.replicas = recipe.replicas.min(REPLICAS_MAX);
        for place in recipe.replica_addresses().iter().filter(|_| recipe.reachable()) {
            let (mut name, number) = (recipe.node_name(place), place.number);
            if resources.children().any(|other| other.id() == Some(&name)) {
                name = format!("pcmk-internal-{inner}:{number}-remote-{number}");
            }
            nodes.insert(name.into(), Some(recipe.container_id(place).into()));
        }
    }
    nodes
}
