//! Formats clones as `crm_simulate` and `crm_mon` do. Nodes are grouped by state, and only
//! instances in an unusual state get their own line.

use model::base_id;
use pengine::status::{ResourceKind, ResourceStatus, Status};

use crate::remote_nodes::{UNKNOWN_ROLE, is_remote};
use crate::rows::{Row, RowKind};
use crate::scope::Scope;
use crate::status_text::{collective_flags, flags, resource_row};

/// The way in which a clone instance is displayed.
enum InstanceDisplay {
    InFull,
    Promoted(String),
    Started(String),
    Hidden,
}

/// Returns the row of a clone, or `None` if `scope` hides it.
pub(crate) fn row(
    resource: &ResourceStatus,
    promotable: bool,
    unique: bool,
    status: &Status,
    scope: Scope<'_>,
) -> Option<Row> {
    if scope.active_only && !resource.active {
        return None;
    }
    let mut words = Vec::new();
    if promotable {
        words.push("promotable".to_owned());
    }
    if unique {
        words.push("unique".to_owned());
    }
    words.extend(collective_flags(resource));
    let child = resource.children.first().map_or("", |child| base_id(&child.id));
    let (words, about) = (flags(&words), scope.remark(resource));
    let title = format!("Clone Set: {} [{child}]{words}{about}", resource.id);
    let mut rows = Vec::new();
    let (mut promoted, mut started) = (Vec::new(), Vec::new());
    for instance in &resource.children {
        if scope.within(instance).is_none() {
            continue;
        }
        match instance_display(instance, unique || scope.detail) {
            InstanceDisplay::InFull => {
                // Primitive instances that are listed individually appear even if they are
                // inactive.
                let primitive = instance.kind == ResourceKind::Primitive;
                let active_only = scope.active_only && !primitive;
                let scope = Scope { active_only, ..scope };
                rows.extend(resource_row(instance, status, scope));
            }
            InstanceDisplay::Promoted(node) => promoted.push(node),
            InstanceDisplay::Started(node) => started.push(node),
            InstanceDisplay::Hidden => {}
        }
    }
    let listed = promoted.len() + started.len();
    let active_role = if promotable { "Unpromoted" } else { "Started" };
    for (role, mut nodes) in [("Promoted", promoted), (active_role, started)] {
        nodes.retain(|name| scope.has_node(name));
        if !nodes.is_empty() {
            nodes.sort_by_key(|name| status.nodes.iter().position(|node| node.name == *name));
            rows.push(Row::plain(format!("{role}: [ {} ]", nodes.join(" "))));
        }
    }
    let one_by_one = unique || scope.detail;
    if !one_by_one && !scope.active_only && resource.instances_max > listed {
        rows.extend(inactive(resource, status, scope));
    }
    let is_hidden = rows.is_empty() && (scope.active_only || !scope.nodes.is_empty());
    (!is_hidden).then(|| Row::new(RowKind::Heading, title, rows))
}

fn instance_display(instance: &ResourceStatus, one_by_one: bool) -> InstanceDisplay {
    if one_by_one {
        let leftover = instance.orphaned && !instance.active;
        return if leftover { InstanceDisplay::Hidden } else { InstanceDisplay::InFull };
    }
    // Check only the instance's own pending operation. One on a group member does not make the
    // group pending.
    let pending = instance.pending.is_some();
    if !instance.active && !pending {
        return InstanceDisplay::Hidden;
    }
    let special = |part: &ResourceStatus| part.orphaned || !part.managed || part.failed;
    match instance.nodes.as_slice() {
        [node]
            if instance.fully_active
                && !instance.unclean
                && !pending
                && !any(instance, &special) =>
        {
            if instance.role == "Promoted" {
                InstanceDisplay::Promoted(node.clone())
            } else {
                InstanceDisplay::Started(node.clone())
            }
        }
        _ => InstanceDisplay::InFull,
    }
}

fn any(resource: &ResourceStatus, what: &dyn Fn(&ResourceStatus) -> bool) -> bool {
    what(resource) || resource.children.iter().any(|child| any(child, what))
}

/// Lists the nodes that run no instance, grouped by reason.
fn inactive(resource: &ResourceStatus, status: &Status, scope: Scope<'_>) -> Vec<Row> {
    // Use the clone's target role, or else that of its first instance.
    let instance = resource.children.first();
    let target_role = resource.target_role.as_ref().or_else(|| instance?.target_role.as_ref());
    let disabled = target_role.is_some_and(|role| role == "Stopped");
    let has_unknown = any(resource, &|part| part.role == UNKNOWN_ROLE);
    let mut lists: Vec<(&str, Vec<&str>)> = Vec::new();
    let idle = resource.candidates.iter().filter(|name| !resource.nodes.contains(name));
    for name in idle.filter(|name| scope.has_node(name)) {
        let missing =
            status.not_installed.iter().any(|(rsc, on)| on == name && matches_name(resource, rsc));
        let is_unreachable =
            status.nodes.iter().any(|node| node.name == *name && is_remote(node) && !node.online);
        let state = if has_unknown && is_unreachable {
            UNKNOWN_ROLE
        } else if missing {
            "Stopped (Not installed)"
        } else if disabled {
            "Stopped (disabled)"
        } else {
            "Stopped"
        };
        match lists.iter_mut().find(|(known, _)| *known == state) {
            Some((_, list)) => list.push(name),
            None => lists.push((state, vec![name])),
        }
    }
    lists.sort();
    lists
        .iter()
        .map(|(state, nodes)| Row::plain(format!("{state}: [ {} ]", nodes.join(" "))))
        .collect()
}

/// Returns `true` if `name`, taken from an operation history, refers to `resource` or one of its
/// descendants.
fn matches_name(resource: &ResourceStatus, name: &str) -> bool {
    resource.name == name
        || resource.id == name
        || base_id(&resource.id) == name && resource.children.is_empty()
        || resource.children.iter().any(|child| matches_name(child, name))
}
