//! Index keys for finding the CIB elements that an import step depends on.

use std::net::{IpAddr, SocketAddr};

use action::Action;
use cib::Element;
use import::Step;
use pcs::agent::AgentName;
use pcs::metadata::AgentSource;
use pcs::nvset;

/// Attributes whose values are ids of other elements.
const REFERENCES: [&str; 7] =
    ["rsc", "with-rsc", "first", "then", "template", "id-ref", "reference"];

/// A key under which CIB elements are indexed, so that an import step can be given just the
/// elements that it needs.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Key {
    /// The element has this id, or contains an element that has it.
    Id(String),
    /// The element is in this group.
    MemberOf(String),
    /// The element refers to this id.
    ReferenceTo(String),
    /// The element is a resource for this address.
    Address(IpAddr),
    /// The element has these values. pcs rejects another element with the same values as a
    /// duplicate.
    Unique(Vec<String>),
}

impl Key {
    pub(super) fn id(id: &str) -> Self {
        Self::Id(id.to_owned())
    }

    /// Returns the index keys of the CIB elements that an import step reads or changes.
    pub(super) fn of_step(step: &Step) -> Vec<Self> {
        let ids = step.references().into_iter().chain(step.created_id()).chain(step.node());
        let mut keys: Vec<Self> = ids.map(Self::id).collect();
        let values = |options: &action::Options| {
            Vec::from_iter(options.iter().map(|(_, value)| Self::id(value)))
        };
        if let Step::AddXml { element, .. } = step {
            keys.extend(Self::needed_by(element));
        }
        match step.action() {
            // Treat each option value as a possible ID, because a value such as that of
            // `remote-node` can name another element.
            Some(Action::ResourceCreate(create)) => {
                keys.extend([&create.parameters, &create.meta].map(values).concat())
            }
            Some(Action::ResourceMeta(set)) => keys.extend(values(&set.meta)),
            // Look up the node name as an ID too, because a remote node is defined by a resource of
            // that name.
            Some(Action::Location(location)) => keys.push(Self::id(&location.node)),
            Some(Action::LocationScores(all)) => {
                keys.extend(all.scores.iter().map(|(node, _)| Self::id(node)))
            }
            Some(Action::FenceLevelAdd(add)) => keys.push(Self::id(&add.target)),
            Some(Action::AclCreate(create)) => keys.push(Self::id(&create.name)),
            Some(Action::ResourceClone(clone)) => {
                keys.extend(
                    [Self::MemberOf, Self::ReferenceTo].map(|key| key(clone.resource.clone())),
                );
            }
            Some(Action::GroupAdd(add)) => {
                keys.extend(add.resources.iter().cloned().map(Self::ReferenceTo))
            }
            Some(Action::DirectorCreate(create)) => {
                let ips = create
                    .addresses
                    .iter()
                    .filter_map(|address| pcs::director::virtual_ip(address));
                keys.extend(ips.map(Self::Address));
            }
            _ => {}
        }
        keys
    }

    /// Returns the keys of the elements that an element refers to.
    pub(super) fn needed_by(element: &Element) -> impl Iterator<Item = Self> {
        references(element).map(Self::id)
    }

    /// Returns all keys under which a CIB element is indexed.
    pub(super) fn all(element: &Element, agents: &dyn AgentSource) -> Vec<Self> {
        let mut keys = Self::exclusive(element, agents);
        keys.extend(references(element).map(|id| Self::ReferenceTo(id.to_owned())));
        let ips = element.descendants().filter_map(|inner| parameter(inner, "ip")?.parse().ok());
        keys.extend(ips.map(Self::Address));
        keys
    }

    /// Returns the keys that pcs checks for duplicates, such as ids and unique parameter values.
    pub(super) fn exclusive(element: &Element, agents: &dyn AgentSource) -> Vec<Self> {
        let mut keys: Vec<Self> = pcs::ids::all(element).into_iter().map(Self::id).collect();
        if element.name().starts_with("rsc_") {
            let subjects = element.descendants().flat_map(|inner| {
                ["node", "rsc-pattern", "attribute"].into_iter().filter_map(|name| inner.get(name))
            });
            let mut subjects: Vec<&str> = references(element).chain(subjects).collect();
            subjects.sort_unstable();
            keys.push(unique(element.name(), subjects));
        }
        if element.name() == "acl_target" {
            keys.extend(element.id().map(Self::id));
        }
        for primitive in element.descendants().filter(|inner| inner.name() == "primitive") {
            keys.extend(unique_values(primitive, agents));
        }
        keys
    }
}

fn unique<'a>(kind: &'a str, values: impl IntoIterator<Item = &'a str>) -> Key {
    Key::Unique(std::iter::once(kind).chain(values).map(str::to_owned).collect())
}

fn parameter<'a>(resource: &'a Element, name: &str) -> Option<&'a str> {
    nvset::value(resource, "instance_attributes", name)
}

/// Returns the ids that an element refers to.
fn references(element: &Element) -> impl Iterator<Item = &str> {
    element.descendants().flat_map(|inner| {
        let is_reference = matches!(inner.name(), "obj_ref" | "resource_ref" | "role");
        REFERENCES
            .iter()
            .filter_map(|name| inner.get(name))
            .chain(inner.id().filter(|_| is_reference))
    })
}

/// Returns the values of a resource that no other resource may have.
fn unique_values(primitive: &Element, agents: &dyn AgentSource) -> Vec<Key> {
    let agent = AgentName::of(primitive);
    let name = agent.to_string();
    let mut keys = Vec::new();
    let meta = |name| nvset::value(primitive, "meta_attributes", name);
    let host = match agent.is_remote() {
        true => parameter(primitive, "server").or(primitive.id()),
        false => meta("remote-addr").or_else(|| meta("remote-node")),
    };
    keys.extend(host.map(|host| unique("remote", [host])));
    if name == pcs::director::AGENT {
        let virtuals = parameter(primitive, "virtual").unwrap_or_default().split(' ');
        keys.extend(virtuals.map(|address| match address.parse::<SocketAddr>() {
            Ok(socket) => unique("virtual", [socket.to_string().as_str()]),
            Err(_) => unique("virtual", [address]),
        }));
    }
    let has_parameters = primitive.child("instance_attributes").is_some();
    let Some(metadata) = has_parameters.then(|| agents.metadata(&agent).ok()).flatten() else {
        return keys;
    };
    for group in metadata.parameters.iter().filter_map(|one| one.unique_group.as_deref()) {
        let members =
            metadata.parameters.iter().filter(|one| one.unique_group.as_deref() == Some(group));
        let values: Vec<&str> =
            members.map(|one| parameter(primitive, &one.name).unwrap_or_default()).collect();
        if values.iter().any(|value| !value.is_empty()) {
            keys.push(unique(&name, std::iter::once(group).chain(values)));
        }
    }
    keys
}
