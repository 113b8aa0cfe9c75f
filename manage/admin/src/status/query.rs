//! Tests of whether a resource is in a certain state.

use pengine::status::{ResourceKind, ResourceStatus, Status};

use super::value::ClusterState;

/// A state that a primitive resource can be in.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Condition {
    Active,
    Blocked,
    Demoting,
    Disabled,
    Enabled,
    Failed,
    FailureIgnored,
    LockedTo,
    Maintenance,
    Managed,
    Migrating,
    Monitoring,
    Orphaned,
    Pending,
    Promoted,
    Promoting,
    Started,
    Starting,
    Stopped,
    Stopping,
    Unmanaged,
    Unpromoted,
}

/// Specifies whether all, any or none of the members or instances must meet a condition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Quantifier {
    All,
    Any,
    None,
}

impl Quantifier {
    fn holds(self, mut results: impl Iterator<Item = bool>) -> bool {
        match self {
            Self::All => results.all(|result| result),
            Self::Any => results.any(|result| result),
            Self::None => !results.any(|result| result),
        }
    }
}

/// A test of a resource's state.
#[derive(Clone, Copy, Debug)]
pub struct StateQuery<'a> {
    pub id: &'a str,
    pub condition: Condition,
    /// The node on which the condition must hold, or `None` for any node.
    pub node: Option<&'a str>,
    /// The members of a group that must meet the condition.
    pub members: Quantifier,
    /// Specifies how many instances of a clone or bundle must meet the condition.
    pub instances: Quantifier,
}

impl ClusterState {
    /// Returns `true` if the resource is in the state that `query` describes.
    pub fn matches(&self, query: &StateQuery<'_>) -> bool {
        let meets = |instance: Vec<&ResourceStatus>| {
            query.members.holds(instance.iter().map(|one| holds(one, query.condition, query.node)))
        };
        query.instances.holds(instances_of(&self.snapshot.status, query.id).into_iter().map(meets))
    }
}

/// Returns the instances of a resource, each with its primitives.
fn instances_of<'a>(status: &'a Status, id: &str) -> Vec<Vec<&'a ResourceStatus>> {
    let Some(top) = status.resources.iter().find(|top| is_or_holds(top, id)) else {
        return Vec::new();
    };
    let parts = |resource: &'a ResourceStatus| {
        let mut found = Vec::new();
        collect(resource, id, top.configured_id() == id, &mut found);
        found
    };
    match top.kind {
        // The state of a bundle instance is the state of the replica itself.
        ResourceKind::Bundle { .. } if top.id == id => {
            top.children.iter().map(|replica| vec![replica]).collect()
        }
        ResourceKind::Clone { .. } | ResourceKind::Bundle { .. } => {
            top.children.iter().map(parts).filter(|parts| !parts.is_empty()).collect()
        }
        _ => vec![parts(top)],
    }
}

fn is_or_holds(resource: &ResourceStatus, id: &str) -> bool {
    resource.configured_id() == id || resource.children.iter().any(|child| is_or_holds(child, id))
}

/// Collects the primitives inside resource `id`, or that resource itself if it is a primitive.
/// `is_inside` is `true` if an ancestor of `resource` has that id.
fn collect<'a>(
    resource: &'a ResourceStatus,
    id: &str,
    is_inside: bool,
    found: &mut Vec<&'a ResourceStatus>,
) {
    let is_inside = is_inside || resource.configured_id() == id;
    if is_inside && resource.kind == ResourceKind::Primitive {
        found.push(resource);
    }
    resource.children.iter().for_each(|child| collect(child, id, is_inside, found));
}

fn holds(resource: &ResourceStatus, condition: Condition, node: Option<&str>) -> bool {
    let here = node.is_none_or(|node| resource.nodes.iter().any(|name| name == node));
    let role = |name: &str| resource.role == name && here;
    let is_pending_here =
        node.is_none_or(|node| resource.pending_node.as_deref() == Some(node)) || here;
    let pending = |word: &str| {
        is_pending_here
            && resource.pending.as_deref().map(status::status_text::pending_text) == Some(word)
    };
    match condition {
        Condition::Active => resource.active && here,
        Condition::Started => role("Started"),
        Condition::Promoted => role("Promoted"),
        Condition::Unpromoted => role("Unpromoted"),
        Condition::Stopped => resource.role == "Stopped" && node.is_none(),
        Condition::Blocked => resource.blocked && here,
        Condition::Disabled => is_disabled(resource) && here,
        Condition::Enabled => !is_disabled(resource) && here,
        Condition::Failed => resource.failed && here,
        Condition::FailureIgnored => resource.failure_ignored && here,
        Condition::LockedTo => {
            let locked = resource.locked_to.as_deref();
            locked.is_some_and(|lock| node.is_none_or(|node| node == lock))
        }
        Condition::Maintenance => resource.maintenance && here,
        Condition::Managed => resource.managed && here,
        Condition::Unmanaged => !resource.managed && here,
        Condition::Orphaned => resource.orphaned && here,
        Condition::Pending => resource.pending.is_some() && is_pending_here,
        Condition::Starting => pending("Starting"),
        Condition::Stopping => pending("Stopping"),
        Condition::Promoting => pending("Promoting"),
        Condition::Demoting => pending("Demoting"),
        Condition::Migrating => pending("Migrating"),
        Condition::Monitoring => pending("Monitoring"),
    }
}

fn is_disabled(resource: &ResourceStatus) -> bool {
    resource.target_role.as_deref() == Some("Stopped")
}
