//! The services of a cluster: the units of which one instance must run.
//!
//! A primitive is one service, however often it is cloned, and so is a bundle. Fence devices and
//! the connections to remote nodes are not services.

use std::collections::BTreeMap;

use cib::Element;
use pengine::status::{ResourceKind, ResourceStatus, Status};

use crate::remote_nodes::UNKNOWN_ROLE;

/// The resource agent of a load balancer.
pub const DIRECTOR_AGENT: &str = "ocf:systole:director";

/// A primitive with all its instances, or a bundle with the primitives that its replicas are for.
#[derive(Debug)]
pub struct Service<'a> {
    pub id: &'a str,
    pub instances: Vec<&'a ResourceStatus>,
    /// `true` if the service is enabled and managed, and this site has its tickets.
    pub(crate) is_wanted: bool,
}

impl Service<'_> {
    pub(crate) fn is_active(&self) -> bool {
        self.instances.iter().any(|one| !one.nodes.is_empty())
    }

    pub(crate) fn is_on(&self, node: &str) -> bool {
        self.instances.iter().flat_map(|one| &one.nodes).any(|name| name == node)
    }

    /// Returns `true` if an instance may run on a node that does not respond.
    pub(crate) fn is_in_doubt(&self) -> bool {
        self.instances.iter().any(|one| one.unclean || one.role == UNKNOWN_ROLE)
    }

    /// Returns `true` if the service should run, and is known to run nowhere.
    pub fn is_missing(&self) -> bool {
        self.is_wanted && !self.is_active() && !self.is_in_doubt()
    }
}

/// Returns all services in the order of the configuration.
pub fn all(status: &Status) -> Vec<Service<'_>> {
    matching(status, |_| true)
}

/// Returns the services whose instances match.
pub(crate) fn matching(status: &Status, matches: fn(&ResourceStatus) -> bool) -> Vec<Service<'_>> {
    let mut services: Vec<Service<'_>> = Vec::new();
    let mut instances = Vec::new();
    for top in &status.resources {
        collect(top, &mut instances);
        let (start, is_bundle) = (services.len(), matches!(top.kind, ResourceKind::Bundle { .. }));
        let has_instances = is_bundle || matches!(top.kind, ResourceKind::Clone { .. });
        for instance in instances.drain(..).filter(|one| is_service(one) && matches(one)) {
            let id = if is_bundle { &top.id } else { instance.configured_id() };
            let is_wanted = is_wanted(instance) && (!is_bundle || is_wanted(top));
            let siblings = if has_instances { &mut services[start..] } else { &mut [] };
            match siblings.iter_mut().find(|known| known.id == id) {
                Some(known) => {
                    known.instances.push(instance);
                    known.is_wanted |= is_wanted;
                }
                None => services.push(Service { id, instances: vec![instance], is_wanted }),
            }
        }
    }
    services
}

fn collect<'a>(resource: &'a ResourceStatus, found: &mut Vec<&'a ResourceStatus>) {
    let parts = resource.children.iter();
    match resource.kind {
        ResourceKind::Primitive => found.push(resource),
        ResourceKind::Replica { .. } => {
            found.extend(parts.filter(|part| part.history_id == resource.history_id));
        }
        ResourceKind::Group | ResourceKind::Clone { .. } | ResourceKind::Bundle { .. } => {
            parts.for_each(|part| collect(part, found));
        }
    }
}

fn is_service(primitive: &ResourceStatus) -> bool {
    !primitive.agent.starts_with("stonith:") && primitive.agent != "ocf:pacemaker:remote"
}

fn is_wanted(resource: &ResourceStatus) -> bool {
    resource.managed
        && !resource.orphaned
        && resource.missing_ticket.is_none()
        && resource.target_role.as_deref() != Some("Stopped")
}

/// Returns the parameters of a load balancer's primitive.
pub fn director_parameters(primitive: &Element) -> BTreeMap<String, String> {
    let sets = primitive.children_named("instance_attributes");
    sets.flat_map(|set| set.children_named("nvpair"))
        .filter_map(|pair| Some((pair.get("name")?.to_owned(), pair.get("value")?.to_owned())))
        .collect()
}
