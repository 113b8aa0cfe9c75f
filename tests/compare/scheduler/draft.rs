//! A CIB under construction, to which the generators add features one by one.

use std::collections::BTreeMap;

use cib::Element;

use crate::made_bundles::Bundle;

/// The time at which all CIBs are planned: 2026-01-01 00:00 UTC.
pub(crate) const NOW: i64 = 1_767_225_600;

/// A primitive for which operation histories are generated.
#[derive(Clone, Debug)]
pub(crate) struct Leaf {
    pub(crate) id: String,
    /// The agent type: `Dummy`, `Stateful`, `remote`, a fence agent, or that of a bundle's implicit
    /// resource.
    pub(crate) kind: &'static str,
    /// The number of nodes on which the primitive may be active at once. It is 1 unless the
    /// primitive is cloned.
    pub(crate) copies: usize,
    /// `true` if the primitive is in a globally unique clone.
    pub(crate) unique: bool,
    /// `true` if the primitive is in a promotable clone.
    pub(crate) promotable: bool,
    /// The previous member of the same group.
    pub(crate) follows: Option<String>,
    /// `true` if the history may contain a live migration.
    pub(crate) migratable: bool,
    /// `true` if the primitive runs only on cluster members, as do remote connections, guest
    /// containers and fence devices.
    pub(crate) members_only: bool,
    /// `true` for a bundle's implicit resource, whose parameters the generator does not know.
    pub(crate) implied: bool,
    /// The interval in seconds and the role of each monitor.
    pub(crate) monitors: Vec<(u64, Option<&'static str>)>,
}

/// The parts of a CIB under construction.
#[derive(Debug, Default)]
pub(crate) struct Draft {
    pub(crate) nodes: Vec<String>,
    /// Remote and guest nodes.
    pub(crate) remotes: Vec<String>,
    /// The nodes inside the containers of bundles.
    pub(crate) containers: Vec<String>,
    pub(crate) bundles: Vec<Bundle>,
    pub(crate) properties: BTreeMap<String, String>,
    /// The attributes of each node.
    pub(crate) attributes: BTreeMap<String, BTreeMap<String, String>>,
    pub(crate) capacities: BTreeMap<String, BTreeMap<String, String>>,
    pub(crate) resources: Vec<Element>,
    pub(crate) leaves: Vec<Leaf>,
    pub(crate) constraints: Vec<Element>,
    pub(crate) tags: Vec<Element>,
    pub(crate) defaults: BTreeMap<String, String>,
    /// Additional sets of resource defaults.
    pub(crate) default_sets: Vec<Element>,
    pub(crate) operation_default_sets: Vec<Element>,
    /// One `node_state` for each node that was ever seen.
    pub(crate) states: Vec<Element>,
    pub(crate) tickets: Vec<Element>,
    pub(crate) without_quorum: bool,
}

/// Builds a set of name/value pairs.
pub(crate) fn pairs(set: &str, id: &str, values: &BTreeMap<String, String>) -> Element {
    let mut element = Element::new(set).with("id", id);
    for (name, value) in values {
        element.push(
            Element::new("nvpair")
                // IDs must not contain `#`.
                .with("id", format!("{id}-{name}").replace('#', "."))
                .with("name", name.as_str())
                .with("value", value.as_str()),
        );
    }
    element
}

impl Draft {
    /// Returns the IDs of the top-level resources, without templates.
    pub(crate) fn names(&self) -> Vec<String> {
        self.resources
            .iter()
            .filter(|resource| resource.name() != "template")
            .filter_map(Element::id)
            .map(str::to_owned)
            .collect()
    }

    /// Sets a meta attribute of a resource at any nesting level.
    pub(crate) fn set_meta(&mut self, resource: &str, name: &str, value: &str) {
        self.set_pair(resource, "meta_attributes", "meta", name, value);
    }

    /// Sets a utilization attribute of a resource.
    pub(crate) fn set_utilization(&mut self, resource: &str, name: &str, value: &str) {
        self.set_pair(resource, "utilization", "use", name, value);
    }

    /// Sets a parameter of a resource.
    pub(crate) fn set_parameter(&mut self, resource: &str, name: &str, value: &str) {
        self.set_pair(resource, "instance_attributes", "params", name, value);
    }

    /// Finds a resource at any nesting level.
    pub(crate) fn find_resource_mut(&mut self, resource: &str) -> Option<&mut Element> {
        self.resources.iter_mut().find_map(|top| {
            if top.id() == Some(resource) { Some(top) } else { top.find_id_mut(resource) }
        })
    }

    fn set_pair(&mut self, resource: &str, set: &str, short: &str, name: &str, value: &str) {
        if let Some(found) = self.find_resource_mut(resource) {
            let id = format!("{resource}-{short}");
            if found.child(set).is_none() {
                found.content_mut().insert(
                    0,
                    cib::Content::Element(Element::new(set).with("id", id.as_str()).into()),
                );
            }
            if let Some(holder) = found.child_mut(set) {
                holder.retain_children(|pair| pair.get("name") != Some(name));
                holder.push(
                    Element::new("nvpair")
                        .with("id", format!("{id}-{name}"))
                        .with("name", name)
                        .with("value", value),
                );
            }
        }
    }

    /// Assembles the CIB.
    pub(crate) fn document(&self) -> Element {
        let mut configuration = Element::new("configuration");
        configuration.push(Element::new("crm_config").with_child(pairs(
            "cluster_property_set",
            "cib-bootstrap-options",
            &self.properties,
        )));
        let mut nodes = Element::new("nodes");
        for (number, name) in self.nodes.iter().enumerate() {
            let mut node = Element::new("node")
                .with("id", (number + 1).to_string())
                .with("uname", name.as_str());
            if let Some(values) = self.attributes.get(name) {
                node.push(pairs("instance_attributes", &format!("{name}-attributes"), values));
            }
            if let Some(values) = self.capacities.get(name) {
                node.push(pairs("utilization", &format!("{name}-capacity"), values));
            }
            nodes.push(node);
        }
        configuration.push(nodes);
        configuration.push(holding("resources", &self.resources));
        configuration.push(holding("constraints", &self.constraints));
        if !self.tags.is_empty() {
            configuration.push(holding("tags", &self.tags));
        }
        if !self.defaults.is_empty() || !self.default_sets.is_empty() {
            let set = pairs("meta_attributes", "defaults", &self.defaults);
            let mut defaults = Element::new("rsc_defaults").with_child(set);
            self.default_sets.iter().for_each(|set| defaults.push(set.clone()));
            configuration.push(defaults);
        }
        if !self.operation_default_sets.is_empty() {
            configuration.push(holding("op_defaults", &self.operation_default_sets));
        }
        let mut status = holding("status", &self.states);
        if !self.tickets.is_empty() {
            status.push(holding("tickets", &self.tickets));
        }
        Element::new("cib")
            .with("epoch", "1")
            .with("num_updates", "0")
            .with("admin_epoch", "0")
            .with("validate-with", "none")
            .with("crm_feature_set", "3.16.1")
            .with("have-quorum", if self.without_quorum { "0" } else { "1" })
            .with("execution-date", NOW.to_string())
            .with_child(configuration)
            .with_child(status)
    }
}

fn holding(name: &str, children: &[Element]) -> Element {
    children.iter().fold(Element::new(name), |holder, child| holder.with_child(child.clone()))
}
