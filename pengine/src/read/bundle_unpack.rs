//! Unpacks bundles, creating their containers, IP addresses, connections and nodes.

use std::sync::Arc;

use cib::Element;
use model::Score;

use crate::basics::built_in::BuiltIn;
use crate::basics::index::{NodeIx, ResourceIx};
use crate::basics::plan::Level;
use crate::read::bundle_recipe::{Recipe, ReplicaAddress};
use crate::read::remote_names::is_cluster_node;
use crate::read::unpacked::Unpacked;
use crate::state::bundle::{Bundle, Replica};
use crate::state::cluster::{Resource, Variant};
use crate::state::ledger::{Cause, Cell};

/// The initial score of a bundled instance on its own bundle node.
const OWN_NODE_SCORE: i64 = 500;

/// Adds a bundle and all its implicit resources and nodes.
pub(crate) fn add(unpacked: &mut Unpacked, xml: &Arc<Element>) -> Option<ResourceIx> {
    let recipe = read(unpacked, xml)?;
    let mut rsc = Resource::new(xml.id()?.to_owned(), Arc::clone(xml));
    rsc.variant = Variant::Bundle(Box::new(Bundle {
        replicas: Vec::new(),
        per_host: recipe.per_host(),
        child: None,
        image: recipe.image.clone(),
    }));
    let (meta, next) = unpacked.meta_of(&rsc);
    rsc.meta = meta;
    unpacked.interpret(&mut rsc);
    rsc.unique = recipe.per_host_wanted > 1;
    let bundle = unpacked.cluster.add_resource(rsc);
    if let Some(when) = next {
        unpacked.cluster.recheck(when);
    }
    let child = recipe
        .clone_element()
        .and_then(|element| unpacked.add(&Arc::new(element), Some(bundle), None));
    let instances = child.map_or_else(Vec::new, |child| unpacked.cluster[child].children.clone());
    if let Some(child) = child {
        adopt(unpacked, bundle, child, &instances);
    }
    let places = recipe.replica_addresses();
    let mut replicas = Vec::new();
    for place in &places {
        let instance = instances.get(place.number).copied();
        replicas.push(replica(unpacked, bundle, &recipe, place, &places, instance)?);
    }
    let children = replicas.iter().flat_map(|replica| {
        [Some(replica.container), replica.ip, replica.remote].into_iter().flatten()
    });
    let children: Vec<ResourceIx> = children.chain(child).collect();
    let rsc = &mut unpacked.cluster[bundle];
    rsc.children = children;
    if let Variant::Bundle(own) = &mut rsc.variant {
        own.replicas = replicas;
        own.child = child;
    }
    unpacked.locate_by_default(bundle);
    unpacked.apply_target_role(bundle);
    Some(bundle)
}

/// Parses a `bundle` element and reports configuration errors.
fn read(unpacked: &mut Unpacked, xml: &Element) -> Option<Recipe> {
    let id = xml.id().unwrap_or_default();
    let Some(mut recipe) = Recipe::read(xml) else {
        unpacked.cluster.add_message(
            Level::Error,
            format!("Bundle {id} is ignored because it has no container; add a `docker` or `podman` element to it"),
        );
        return None;
    };
    if let Some(inner) = recipe.inner().filter(|_| !recipe.reachable()) {
        unpacked.cluster.add_message(
            Level::Error,
            format!(
                "Bundle {id} is ignored because {} can't be reached inside it; give its network an `ip-range-start` or a `control-port`",
                inner.id().unwrap_or_default()
            ),
        );
        return None;
    }
    recipe.replicas = unpacked.limit_instances(id, "replicas", recipe.replicas);
    if recipe.port_conflict() {
        unpacked.cluster.add_message(
            Level::Error,
            format!(
                "Bundle {id} runs one replica per host because its `control-port` can be used \
                 only once there; give its network an `ip-range-start` or set \
                 `replicas-per-host` to 1"
            ),
        );
    }
    Some(recipe)
}

/// Adjusts the discovery, notification and attribute settings of a bundle's inner clone and its
/// instances.
fn adopt(unpacked: &mut Unpacked, bundle: ResourceIx, child: ResourceIx, instances: &[ResourceIx]) {
    let cluster = &mut unpacked.cluster;
    for &instance in instances {
        // The instance is probed only in its own container.
        cluster[instance].exclusive_discovery = true;
        if cluster[instance].notify {
            cluster[child].notify = true;
        }
    }
    let name = "container-attribute-target";
    let target = instances.last().and_then(|last| cluster[*last].meta.get(name)).cloned();
    if let Some(target) = target {
        cluster[bundle].meta.insert(name.to_owned(), target.clone());
        cluster[child].meta.insert(name.to_owned(), target);
    }
}

/// Creates the resources and the node of one replica.
fn replica(
    unpacked: &mut Unpacked,
    bundle: ResourceIx,
    recipe: &Recipe,
    place: &ReplicaAddress,
    places: &[ReplicaAddress],
    child: Option<ResourceIx>,
) -> Option<Replica> {
    let element = Arc::new(recipe.container_element(place, places));
    let container = unpacked.add(&element, Some(bundle), None)?;
    let ip = recipe
        .address_element(place)
        .and_then(|element| unpacked.add(&Arc::new(element), Some(bundle), None));
    let mut replica = Replica {
        number: place.number,
        address: place.address.clone(),
        container,
        ip,
        remote: None,
        child,
        node: None,
    };
    let Some(child) = child else { return Some(replica) };
    let name = node_name(unpacked, recipe, place, child);
    let node = node(unpacked, bundle, &name);
    confine(unpacked, child, node);
    let container_id = unpacked.cluster[container].id.clone();
    let element = Arc::new(recipe.connection_element(place, &name, &container_id));
    let remote = unpacked.add(&element, Some(bundle), None)?;
    for other in unpacked.scores.candidates(remote) {
        if unpacked.cluster[other].remote {
            let cause = Cause::BuiltIn(BuiltIn::FullMembersOnly);
            unpacked.locate(remote, other, Score::MINUS_INFINITY, cause);
        }
    }
    let cluster = &mut unpacked.cluster;
    // The inner resource uses the host's capacity, so move its utilization to the container.
    cluster[container].utilization = std::mem::take(&mut cluster[child].utilization);
    cluster[node].connection = Some(remote);
    if let Some(address) = &place.address {
        cluster[child].meta.insert("external-ip".to_owned(), address.clone());
    }
    replica.remote = Some(remote);
    replica.node = Some(node);
    Some(replica)
}

/// Returns the name of a replica's node and connection. Uses an internal name if a resource already
/// has the default name.
fn node_name(
    unpacked: &mut Unpacked,
    recipe: &Recipe,
    place: &ReplicaAddress,
    child: ResourceIx,
) -> String {
    let cluster = &mut unpacked.cluster;
    let name = recipe.node_name(place);
    let owner = if cluster.resources.iter().any(|other| other.parent.is_none() && other.id == name)
    {
        "resource"
    } else if is_cluster_node(&cluster.document, &name) {
        "cluster node"
    } else {
        return name;
    };
    let other = format!("pcmk-internal-{}-remote-{}", cluster[child].id, place.number);
    cluster.add_message(
        Level::Warning,
        format!(
            "A replica's node is called {other} because {name} is a {owner}; rename that {owner}"
        ),
    );
    other
}

/// Finds or creates the bundle node of a container. Only the bundled resource may run there.
fn node(unpacked: &mut Unpacked, bundle: ResourceIx, name: &str) -> NodeIx {
    let node = crate::read::remote::add_node(&mut unpacked.cluster, name);
    unpacked.cluster[node].score = Score::MINUS_INFINITY;
    unpacked.cluster[node].exclusive = true;
    unpacked.cluster[node].attributes.insert("#kind".into(), "container".into());
    // Ban the resources that were unpacked earlier from this node, because they treated it as an
    // ordinary node. The bundle's own container and IP address are not banned and are therefore
    // probed there.
    let cause = unpacked.scores.ledger.cause(Cause::NodeScore);
    for position in 0..unpacked.cluster.resources.len() {
        let rsc = ResourceIx::at(position);
        let own = unpacked.cluster.uppermost(rsc, true) == bundle;
        if unpacked.scores.allowed(rsc, node) && !own {
            let banned = unpacked.scores.ledger.begin(Score::MINUS_INFINITY, cause);
            unpacked.scores.set(rsc, node, banned);
        }
    }
    node
}

/// Restricts an instance to its own bundle node.
fn confine(unpacked: &mut Unpacked, child: ResourceIx, node: NodeIx) {
    let own = Cause::BuiltIn(BuiltIn::OwnContainer);
    unpacked.scores.replace(child, Vec::new());
    unpacked.scores.add(child, node, Score::new(OWN_NODE_SCORE), own);
    if let Some(clone) = unpacked.cluster[child].parent {
        unpacked.scores.set(clone, node, Cell::EMPTY);
        unpacked.scores.add(clone, node, Score::MINUS_INFINITY, Cause::NodeScore);
    }
}
