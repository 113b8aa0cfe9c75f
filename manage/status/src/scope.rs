//! Filters and detail options for status output.

use std::collections::BTreeMap;

use pengine::status::{BanStatus, NodeStatus, ResourceKind, ResourceStatus, Status};

/// A filter that selects nodes and resources, with the level of detail.
#[derive(Clone, Copy, Debug, Default)]
pub struct Scope<'a> {
    /// Shows node IDs, individual clone instances and all parts of bundles.
    pub detail: bool,
    /// Shows only active resources.
    pub active_only: bool,
    /// Shows counts per agent instead of individual primitives.
    pub brief: bool,
    /// Omits the nodes on which primitives run.
    pub hide_location: bool,
    /// The nodes to show, together with their resources. If the list is empty, all nodes are shown.
    pub nodes: &'a [String],
    /// The resources to show, together with their parents and children. If the list is empty, all
    /// resources are shown.
    pub resources: &'a [String],
    /// The resource descriptions by ID, or `None` to hide them.
    pub descriptions: Option<&'a BTreeMap<String, String>>,
}

impl<'a> Scope<'a> {
    /// Returns `true` if the node passes the filter.
    pub fn has_node(&self, name: &str) -> bool {
        self.nodes.is_empty() || self.nodes.iter().any(|node| node == name)
    }

    /// Returns the scope to use inside `resource`, or `None` if neither it nor any descendant is
    /// selected. If the resource itself is selected, all of its descendants are shown.
    pub fn within(self, resource: &ResourceStatus) -> Option<Self> {
        if self.resources.is_empty() || self.resources.iter().any(|id| is_called(resource, id)) {
            return Some(Self { resources: &[], ..self });
        }
        self.resources.iter().any(|id| holds(resource, id)).then_some(self)
    }

    /// Returns `resource` if it is selected, or else its outermost descendants that are. Inactive
    /// instances of a clone come last.
    pub fn selected(self, resource: &ResourceStatus) -> Vec<&ResourceStatus> {
        let Some(inner) = self.within(resource) else { return Vec::new() };
        if inner.resources.is_empty() {
            return vec![resource];
        }
        let mut parts: Vec<_> =
            resource.children.iter().flat_map(|one| self.selected(one)).collect();
        parts.retain(|part| self.has_top_level(part));
        if resource.kind != ResourceKind::Group {
            parts.sort_by_key(|part| !part.active);
        }
        parts
    }

    /// Returns a resource's description if descriptions are enabled. Clone instances use the
    /// description of the cloned resource.
    pub fn description(&self, resource: &ResourceStatus) -> Option<&'a str> {
        self.descriptions?.get(resource.configured_id()).map(String::as_str)
    }

    /// Returns a resource's description in parentheses, or an empty string.
    pub(crate) fn remark(&self, resource: &ResourceStatus) -> String {
        self.description(resource).map(|text| format!(" ({text})")).unwrap_or_default()
    }

    /// Returns `true` if the resource ID passes the filter.
    pub fn has_resource(&self, id: &str) -> bool {
        self.resources.is_empty() || self.resources.iter().any(|wanted| wanted == id)
    }

    /// Returns `true` if a primitive passes both the node filter and `active_only`.
    pub fn has_primitive(&self, resource: &ResourceStatus) -> bool {
        self.matches_node(resource) && (resource.active || !self.active_only)
    }

    /// Returns `true` if a primitive passes the node filter.
    pub(crate) fn matches_node(&self, resource: &ResourceStatus) -> bool {
        resource.nodes.is_empty() || resource.nodes.iter().any(|name| self.has_node(name))
    }

    /// Returns `true` if a top-level resource passes the node filter: it is stopped, or a part of it
    /// is active on a selected node.
    pub(crate) fn has_top_level(&self, resource: &ResourceStatus) -> bool {
        if self.nodes.is_empty() {
            return true;
        }
        let parts = Self::default().primitives(resource);
        let nodes: Vec<&String> = parts.into_iter().flat_map(|part| &part.nodes).collect();
        nodes.is_empty() || nodes.iter().any(|name| self.has_node(name))
    }

    /// Returns the primitives within `resource` that pass the resource filter.
    fn primitives(self, resource: &ResourceStatus) -> Vec<&ResourceStatus> {
        let Some(scope) = self.within(resource) else { return Vec::new() };
        if resource.kind == ResourceKind::Primitive {
            return vec![resource];
        }
        resource.children.iter().flat_map(|child| scope.primitives(child)).collect()
    }

    /// Returns the primitives whose operation histories pass the resource filter. Any part of a
    /// clone or bundle selects all its parts, while a member of a group selects only itself.
    pub(crate) fn primitives_with_history(self, status: &Status) -> Vec<&ResourceStatus> {
        let selected = status.resources.iter().filter(|top| self.within(top).is_some());
        selected
            .flat_map(|top| {
                let scope = if top.kind == ResourceKind::Group { self } else { Self::default() };
                scope.primitives(top)
            })
            .collect()
    }

    /// Returns `true` if the banned resource or its top-level parent passes the resource filter.
    pub(crate) fn has_ban(&self, status: &Status, ban: &BanStatus) -> bool {
        let is_parent =
            |top: &ResourceStatus| self.has_resource(&top.id) && holds(top, &ban.resource);
        self.has_resource(&ban.resource) || status.resources.iter().any(is_parent)
    }
}

fn is_called(resource: &ResourceStatus, wanted: &str) -> bool {
    // A replica has the name of one of its parts, and the name selects only that part.
    !matches!(resource.kind, ResourceKind::Replica { .. })
        && (resource.id == wanted || resource.name == wanted || resource.configured_id() == wanted)
}

fn holds(resource: &ResourceStatus, wanted: &str) -> bool {
    resource.children.iter().any(|child| is_called(child, wanted) || holds(child, wanted))
}

/// Returns a node's display name. With `detail`, adds the node's ID or a guest node's host.
pub fn node_name(node: &NodeStatus, detail: bool) -> String {
    use pengine::status::NodeKind;
    match node.kind {
        NodeKind::Guest if detail => {
            format!("{}@{}", node.name, node.host.as_deref().unwrap_or_default())
        }
        NodeKind::Member | NodeKind::Remote | NodeKind::Arbitrator
            if detail && node.id != node.name =>
        {
            format!("{} ({})", node.name, node.id)
        }
        _ => node.name.clone(),
    }
}
