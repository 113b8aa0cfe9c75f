//! Serializable views of the resource configuration.

use std::collections::{BTreeMap, BTreeSet};

use cib::Element;
use schemars::JsonSchema;
use serde::Serialize;

use super::{expanded, is_clone, is_stonith, members};
use crate::agent::AgentName;
use crate::nvset::{PairView, SetView};

/// The resources of a CIB, or a subset of them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Resources {
    /// All primitives, including those in groups, clones and bundles.
    pub primitives: Vec<PrimitiveView>,
    pub clones: Vec<CloneView>,
    pub groups: Vec<GroupView>,
    pub bundles: Vec<BundleView>,
    /// The values of secret parameters, by resource id and parameter name. Filled only for
    /// `--show-secrets`.
    #[serde(skip)]
    pub secrets: BTreeMap<(String, String), String>,
}

/// The settings of a primitive resource or a fence device.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct PrimitiveView {
    pub id: String,
    pub agent_name: AgentName,
    pub description: Option<String>,
    pub operations: Vec<OperationView>,
    pub meta_attributes: Vec<SetView>,
    pub instance_attributes: Vec<SetView>,
    pub utilization: Vec<SetView>,
}

/// An operation of a resource.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct OperationView {
    pub id: String,
    pub name: String,
    pub interval: String,
    pub description: Option<String>,
    /// The delay before the first run.
    pub start_delay: Option<String>,
    /// The point in time from which intervals are counted.
    pub interval_origin: Option<String>,
    pub timeout: Option<String>,
    pub enabled: Option<bool>,
    /// `true` if the operation is recorded in the CIB while it is pending.
    pub record_pending: Option<bool>,
    /// The resource role that the operation applies to.
    pub role: Option<String>,
    pub on_fail: Option<String>,
    pub meta_attributes: Vec<SetView>,
    pub instance_attributes: Vec<SetView>,
}

/// The settings of a clone.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct CloneView {
    pub id: String,
    pub description: Option<String>,
    /// The id of the cloned resource.
    pub member_id: String,
    pub meta_attributes: Vec<SetView>,
    pub instance_attributes: Vec<SetView>,
}

/// The settings of a group.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct GroupView {
    pub id: String,
    pub description: Option<String>,
    /// The ids of the members, in order.
    pub member_ids: Vec<String>,
    pub meta_attributes: Vec<SetView>,
    pub instance_attributes: Vec<SetView>,
}

/// The settings of a bundle.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct BundleView {
    pub id: String,
    pub description: Option<String>,
    /// The id of the resource in the bundle.
    pub member_id: Option<String>,
    /// The container runtime, such as `podman`.
    pub container_type: Option<String>,
    pub container_options: Option<ContainerView>,
    pub network: Option<NetworkView>,
    pub port_mappings: Vec<PortView>,
    pub storage_mappings: Vec<StorageView>,
    pub meta_attributes: Vec<SetView>,
    pub instance_attributes: Vec<SetView>,
}

/// The container options of a bundle.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ContainerView {
    pub image: String,
    pub replicas: Option<u64>,
    pub replicas_per_host: Option<u64>,
    pub promoted_max: Option<u64>,
    pub run_command: Option<String>,
    /// The network mode of the container.
    pub network: Option<String>,
    /// Extra command-line options for the container runtime.
    pub options: Option<String>,
}

/// The network options of a bundle.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct NetworkView {
    pub ip_range_start: Option<String>,
    /// The port of the executor in the container.
    pub control_port: Option<u64>,
    pub host_interface: Option<String>,
    pub host_netmask: Option<u64>,
    /// `true` to add the bundle's addresses to `/etc/hosts` in the containers.
    pub add_host: Option<bool>,
}

/// A port mapping of a bundle.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct PortView {
    pub id: String,
    /// The port on the host.
    pub port: Option<u64>,
    /// The port in the container.
    pub internal_port: Option<u64>,
    pub range: Option<String>,
}

/// A storage mapping of a bundle.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct StorageView {
    pub id: String,
    /// The directory on the host.
    pub source_dir: Option<String>,
    /// The host directory that contains one subdirectory per replica.
    pub source_dir_root: Option<String>,
    /// The directory in the container.
    pub target_dir: String,
    /// The mount options.
    pub options: Option<String>,
}

fn owned(element: &Element, key: &str) -> Option<String> {
    element.get(key).map(str::to_owned)
}

fn number(element: &Element, key: &str) -> Option<u64> {
    element.get(key).and_then(|text| text.parse().ok())
}

fn boolean(element: &Element, key: &str) -> Option<bool> {
    element.get(key).map(crate::options::is_true)
}

impl PrimitiveView {
    /// Reads a `<primitive>`.
    pub fn of(element: &Element) -> Self {
        Self {
            id: owned(element, "id").unwrap_or_default(),
            agent_name: AgentName::of(element),
            description: owned(element, "description"),
            operations: element
                .children_named("operations")
                .flat_map(|list| list.children_named("op"))
                .map(OperationView::of)
                .collect(),
            meta_attributes: SetView::all(element, "meta_attributes"),
            instance_attributes: SetView::all(element, "instance_attributes"),
            utilization: SetView::all(element, "utilization"),
        }
    }
}

impl PrimitiveView {
    /// Removes the template's values that the resource overrides. Assumes that the resource's own
    /// values come first.
    fn drop_overridden(&mut self) {
        for sets in
            [&mut self.meta_attributes, &mut self.instance_attributes, &mut self.utilization]
        {
            let mut known = BTreeSet::new();
            for set in sets.iter_mut().filter(|set| set.rule.is_none()) {
                set.nvpairs.retain(|pair| known.insert(pair.name.clone()));
            }
            sets.retain(|set| set.rule.is_some() || !set.nvpairs.is_empty());
        }
        let mut known = BTreeSet::new();
        self.operations.retain(|op| known.insert((op.name.clone(), op.interval.clone())));
    }
}

impl OperationView {
    fn of(element: &Element) -> Self {
        Self {
            id: owned(element, "id").unwrap_or_default(),
            name: owned(element, "name").unwrap_or_default(),
            interval: owned(element, "interval").unwrap_or_default(),
            description: owned(element, "description"),
            start_delay: owned(element, "start-delay"),
            interval_origin: owned(element, "interval-origin"),
            timeout: owned(element, "timeout"),
            enabled: boolean(element, "enabled"),
            record_pending: boolean(element, "record-pending"),
            role: element.get("role").map(|role| crate::role::role(role).0),
            on_fail: owned(element, "on-fail"),
            meta_attributes: SetView::all(element, "meta_attributes"),
            instance_attributes: SetView::all(element, "instance_attributes"),
        }
    }
}

impl CloneView {
    /// Reads a `<clone>`.
    pub fn of(element: &Element) -> Self {
        Self {
            id: owned(element, "id").unwrap_or_default(),
            description: owned(element, "description"),
            member_id: members(element).next().and_then(Element::id).unwrap_or_default().to_owned(),
            meta_attributes: meta_of_clone(element),
            instance_attributes: SetView::all(element, "instance_attributes"),
        }
    }
}

/// Reads the meta attributes of a clone. Adds `promotable=true` for a legacy `<master>` element.
fn meta_of_clone(element: &Element) -> Vec<SetView> {
    let mut sets = SetView::all(element, "meta_attributes");
    if element.name() != "master" {
        return sets;
    }
    if sets.is_empty() {
        sets.push(SetView::of(&Element::new("meta_attributes")));
    }
    if let Some(first) = sets.first_mut()
        && !first.nvpairs.iter().any(|pair| pair.name == "promotable")
    {
        let (name, value) = ("promotable".to_owned(), "true".to_owned());
        first.nvpairs.push(PairView { id: String::new(), name, value });
    }
    sets
}

impl GroupView {
    /// Reads a `<group>`.
    pub fn of(element: &Element) -> Self {
        Self {
            id: owned(element, "id").unwrap_or_default(),
            description: owned(element, "description"),
            member_ids: members(element).filter_map(|m| owned(m, "id")).collect(),
            meta_attributes: SetView::all(element, "meta_attributes"),
            instance_attributes: SetView::all(element, "instance_attributes"),
        }
    }
}

/// The known container runtimes.
pub(crate) const CONTAINERS: [&str; 3] = ["docker", "podman", "rkt"];

impl BundleView {
    /// Reads a `<bundle>`.
    pub fn of(element: &Element) -> Self {
        let container = element.children().find(|c| CONTAINERS.contains(&c.name()));
        let network = element.child("network");
        let storage = element.child("storage");
        Self {
            id: owned(element, "id").unwrap_or_default(),
            description: owned(element, "description"),
            member_id: members(element).next().and_then(|m| owned(m, "id")),
            container_type: container.map(|c| c.name().to_owned()),
            container_options: container.map(|c| ContainerView {
                image: owned(c, "image").unwrap_or_default(),
                replicas: number(c, "replicas"),
                replicas_per_host: number(c, "replicas-per-host"),
                promoted_max: number(c, "promoted-max").or_else(|| number(c, "masters")),
                run_command: owned(c, "run-command"),
                network: owned(c, "network"),
                options: owned(c, "options"),
            }),
            network: network.map(|n| NetworkView {
                ip_range_start: owned(n, "ip-range-start"),
                control_port: number(n, "control-port"),
                host_interface: owned(n, "host-interface"),
                host_netmask: number(n, "host-netmask"),
                add_host: boolean(n, "add-host"),
            }),
            port_mappings: network
                .into_iter()
                .flat_map(|n| n.children_named("port-mapping"))
                .map(|p| PortView {
                    id: owned(p, "id").unwrap_or_default(),
                    port: number(p, "port"),
                    internal_port: number(p, "internal-port"),
                    range: owned(p, "range"),
                })
                .collect(),
            storage_mappings: storage
                .into_iter()
                .flat_map(|s| s.children_named("storage-mapping"))
                .map(|s| StorageView {
                    id: owned(s, "id").unwrap_or_default(),
                    source_dir: owned(s, "source-dir"),
                    source_dir_root: owned(s, "source-dir-root"),
                    target_dir: owned(s, "target-dir").unwrap_or_default(),
                    options: owned(s, "options"),
                })
                .collect(),
            meta_attributes: SetView::all(element, "meta_attributes"),
            instance_attributes: SetView::all(element, "instance_attributes"),
        }
    }
}

impl Resources {
    /// Reads all resources in the CIB.
    pub fn of(cib: &Element) -> Self {
        let mut all = Self::default();
        if let Some(resources) = cib.at(&["configuration", "resources"]) {
            // Primitives are listed in document order, including the nested ones.
            for element in resources.children() {
                all.add(cib, element);
            }
        }
        all
    }

    fn add(&mut self, cib: &Element, element: &Element) {
        match element.name() {
            "primitive" => {
                let mut view = PrimitiveView::of(&expanded(cib, element));
                if element.get("template").is_some() {
                    view.drop_overridden();
                }
                self.primitives.push(view);
            }
            "group" => self.groups.push(GroupView::of(element)),
            "bundle" => self.bundles.push(BundleView::of(element)),
            _ if is_clone(element) => self.clones.push(CloneView::of(element)),
            _ => return,
        }
        for member in members(element) {
            self.add(cib, member);
        }
    }

    /// Keeps only fence devices if `stonith` is set, otherwise only the other resources.
    pub fn filtered(mut self, stonith: bool) -> Self {
        self.primitives.retain(|p| p.agent_name.is_stonith() == stonith);
        if stonith {
            self.clones.clear();
            self.groups.clear();
            self.bundles.clear();
        }
        self
    }

    /// Returns the resources in `ids` with their members, and the ids that were not found.
    pub fn restricted(&self, ids: &[String]) -> (Self, Vec<String>) {
        let mut kept = Self::default();
        let mut missing = Vec::new();
        for id in ids {
            if !self.keep(id, &mut kept) {
                missing.push(id.clone());
            }
        }
        (kept, missing)
    }

    fn keep(&self, id: &str, kept: &mut Self) -> bool {
        if let Some(primitive) = self.primitives.iter().find(|p| p.id == id) {
            if !kept.primitives.iter().any(|p| p.id == id) {
                kept.primitives.push(primitive.clone());
            }
        } else if let Some(group) = self.groups.iter().find(|g| g.id == id) {
            if !kept.groups.iter().any(|g| g.id == id) {
                kept.groups.push(group.clone());
            }
            for member in &group.member_ids {
                self.keep(member, kept);
            }
        } else if let Some(clone) = self.clones.iter().find(|c| c.id == id) {
            if !kept.clones.iter().any(|c| c.id == id) {
                kept.clones.push(clone.clone());
            }
            self.keep(&clone.member_id, kept);
        } else if let Some(bundle) = self.bundles.iter().find(|b| b.id == id) {
            if !kept.bundles.iter().any(|b| b.id == id) {
                kept.bundles.push(bundle.clone());
            }
            if let Some(member) = &bundle.member_id {
                self.keep(member, kept);
            }
        } else {
            return false;
        }
        true
    }

    /// Sorts the primitives by id.
    pub fn sort(&mut self) {
        self.primitives.sort_by(|a, b| a.id.cmp(&b.id));
    }

    pub fn is_empty(&self) -> bool {
        self.primitives.is_empty()
            && self.groups.is_empty()
            && self.clones.is_empty()
            && self.bundles.is_empty()
    }
}

/// Returns `true` if the cluster has a fence device or a watchdog.
pub fn can_fence(cib: &Element) -> bool {
    let has_watchdog = crate::property::value(cib, "have-watchdog").is_some_and(model::is_true);
    has_watchdog || super::primitives(cib).any(is_stonith)
}
