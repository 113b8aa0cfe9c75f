//! The status of selected resources or fence devices.

use pcs::stonith::level::Levels;
use pengine::status::{ResourceKind, ResourceStatus};
use schemars::JsonSchema;
use serde::Serialize;
use status::scope::Scope;
use status::status_text;

use super::value::ClusterState;

/// A selection of resources.
#[derive(Clone, Debug, Default)]
pub struct ResourceFilter {
    /// The id of a resource or a tag.
    pub id: Option<String>,
    pub node: Option<String>,
    /// `true` to select fence devices, `false` to select other resources. If `id` is set, it can
    /// select a resource of either kind.
    pub fence_devices: bool,
    pub active_only: bool,
}

/// The top-level resources, or the resource with the requested ID, which may be a member of a
/// group. A resource in a clone or bundle has an entry for each instance.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct ResourceList<'a> {
    /// The state of each resource.
    pub resources: Vec<&'a ResourceStatus>,
    /// The fencing levels, for `pcs stonith status` without a filter.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fencing_levels: Option<Levels>,
    /// The status of `resources`, formatted as lines of text.
    #[serde(skip)]
    pub lines: Vec<String>,
    /// `false` if the filter names an id that is neither a resource nor a tag.
    #[serde(skip)]
    pub is_id_known: bool,
    /// `true` if the cluster has any resource of the kind that the filter selects: fence devices or
    /// other resources.
    #[serde(skip)]
    pub has_class: bool,
}

fn is_fence_device(resource: &ResourceStatus) -> bool {
    resource.kind == ResourceKind::Primitive && resource.agent.starts_with("stonith:")
}

impl ClusterState {
    /// Returns the status of the resources that match `filter`.
    pub fn resources(&self, filter: &ResourceFilter) -> ResourceList<'_> {
        let status = &self.snapshot.status;
        let tag =
            pcs::tag::tags(&self.cib).into_iter().find(|tag| Some(&tag.id) == filter.id.as_ref());
        let is_id_known = tag.is_some()
            || filter.id.as_ref().is_none_or(|id| pcs::resource::find(&self.cib, id).is_some());
        let ids = tag.map_or_else(|| filter.id.iter().cloned().collect(), |tag| tag.idref_list);
        let scope = Scope {
            active_only: filter.active_only,
            nodes: filter.node.as_slice(),
            resources: &ids,
            ..Scope::default()
        };
        let is_of_class =
            |resource: &ResourceStatus| is_fence_device(resource) == filter.fence_devices;
        let (mut resources, mut lines) = (Vec::new(), Vec::new());
        for resource in
            status_text::listed(status).filter(|one| filter.id.is_some() || is_of_class(one))
        {
            let own = status_text::resource_lines(resource, status, scope);
            if !own.is_empty() {
                resources.extend(scope.selected(resource));
                lines.extend(own);
            }
        }
        let has_levels = filter.fence_devices && filter.id.is_none() && filter.node.is_none();
        ResourceList {
            resources,
            fencing_levels: has_levels.then(|| Levels::of(&self.cib)),
            lines,
            is_id_known,
            has_class: status_text::listed(status).any(is_of_class),
        }
    }
}
