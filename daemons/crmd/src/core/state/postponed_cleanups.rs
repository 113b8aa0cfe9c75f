//! The cleanups that wait for an operation or for their node.

use std::collections::BTreeMap;

use model::journal::ClearTrigger;
use model::{NodeId, ResourceId};

/// The histories to delete when they can be probed again, each with the origin of the request.
#[derive(Clone, Debug, Default)]
pub(in crate::core) struct PostponedCleanups {
    requests: BTreeMap<(NodeId, ResourceId), ClearTrigger>,
}

impl PostponedCleanups {
    pub(in crate::core) fn is_empty(&self) -> bool {
        self.requests.is_empty()
    }

    pub(in crate::core) fn contains(&self, node: NodeId, resource: &ResourceId) -> bool {
        self.requests.contains_key(&(node, resource.clone()))
    }

    /// Returns the node of each cleanup.
    pub(in crate::core) fn nodes(&self) -> impl Iterator<Item = NodeId> {
        self.requests.keys().map(|(node, _)| *node)
    }

    pub(in crate::core) fn postpone(
        &mut self,
        node: NodeId,
        resource: ResourceId,
        by: ClearTrigger,
    ) {
        self.requests.insert((node, resource), by);
    }

    pub(in crate::core) fn cancel(&mut self, node: NodeId, resource: &ResourceId) {
        self.requests.remove(&(node, resource.clone()));
    }

    pub(in crate::core) fn keep_only(&mut self, is_valid: impl Fn(NodeId, &ResourceId) -> bool) {
        self.requests.retain(|(node, resource), _| is_valid(*node, resource));
    }

    pub(in crate::core) fn take_all(&mut self) -> BTreeMap<(NodeId, ResourceId), ClearTrigger> {
        std::mem::take(&mut self.requests)
    }
}
