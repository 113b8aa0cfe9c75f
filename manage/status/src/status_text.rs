//! Formats resources as `crm_simulate` and `crm_mon` do.

use pengine::status::{NodeStatus, ResourceKind, ResourceStatus, Status};

use crate::brief_text;
use crate::node_text::node_lines;
use crate::remote_nodes::UNKNOWN_ROLE;
use crate::rows::{self, Row, RowKind, Tone, pending_state};
use crate::scope::Scope;

/// Returns the node and resource lists, indented as in `crm_simulate`.
pub fn lists(status: &Status) -> String {
    let mut out = String::new();
    let scope = Scope::default();
    let nodes = node_lines(status, scope);
    if !nodes.is_empty() {
        out.push_str("  * Node List:\n");
        for line in nodes {
            out.push_str(&format!("    * {line}\n"));
        }
        out.push('\n');
    }
    out.push_str("  * Full List of Resources:\n");
    if status.resources.is_empty() {
        out.push_str("    * No resources\n");
    }
    for resource in listed(status) {
        for line in resource_lines(resource, status, scope) {
            out.push_str(&format!("    {line}\n"));
        }
    }
    out
}

/// Returns the top-level resources, except for inactive orphans.
pub fn listed(status: &Status) -> impl Iterator<Item = &ResourceStatus> + Clone {
    status.resources.iter().filter(|resource| is_listed(resource))
}

/// Returns `true` unless the resource is an inactive orphan.
pub(crate) fn is_listed(resource: &ResourceStatus) -> bool {
    !resource.orphaned || resource.active
}

/// Returns the bullet lines of all resources.
pub fn all_resource_lines(status: &Status, scope: Scope<'_>) -> Vec<String> {
    rows::lines(&all_resource_rows(status, scope))
}

pub(crate) fn all_resource_rows(status: &Status, scope: Scope<'_>) -> Vec<Row> {
    let (counted, others): (Vec<_>, Vec<_>) =
        listed(status).partition(|one| scope.brief && one.kind == ResourceKind::Primitive);
    let counted = counted
        .into_iter()
        .filter(|one| scope.within(one).is_some() && (one.active || !scope.active_only));
    let mut rows = brief_text::rows(counted, !scope.active_only);
    let others = others.into_iter().filter(|resource| scope.has_top_level(resource));
    rows.extend(others.filter_map(|resource| resource_row(resource, status, scope)));
    rows
}

/// Returns the rows of the resources that are not fully active.
pub(crate) fn inactive_resource_rows(status: &Status, scope: Scope<'_>) -> Vec<Row> {
    let shown = listed(status).filter(|one| !one.fully_active && scope.has_top_level(one));
    shown.filter_map(|resource| resource_row(resource, status, scope)).collect()
}

/// Returns the rows of the resources that are active on `node`, without the node's name.
pub(crate) fn rows_on_node(node: &NodeStatus, status: &Status, scope: Scope<'_>) -> Vec<Row> {
    let found = primitives_on_node(node, status, scope).into_iter();
    if scope.brief {
        return brief_text::rows_of_node(found.filter(|resource| resource.active));
    }
    let shown = found.filter(|resource| scope.detail || !resource.implicit);
    shown.map(|one| primitive_row(one, status, Scope { hide_location: true, ..scope })).collect()
}

/// Returns the primitives that are active on `node` and belong to a selected top-level resource.
pub(crate) fn primitives_on_node<'a>(
    node: &NodeStatus,
    status: &'a Status,
    scope: Scope<'_>,
) -> Vec<&'a ResourceStatus> {
    let found = node.running.iter().filter_map(|id| {
        let (top, resource) = status.resources.iter().find_map(|top| find(top, id))?;
        scope.within(top).map(|_| resource)
    });
    found.collect()
}

/// Finds the primitive `id` within `resource`. Returns `resource` and the primitive.
fn find<'a>(
    resource: &'a ResourceStatus,
    id: &str,
) -> Option<(&'a ResourceStatus, &'a ResourceStatus)> {
    if resource.id == id && resource.kind == ResourceKind::Primitive {
        return Some((resource, resource));
    }
    resource.children.iter().find_map(|child| Some((resource, find(child, id)?.1)))
}

/// Returns the maintenance mode banner, or an empty string if maintenance mode is off.
pub fn maintenance_banner(status: &Status) -> String {
    if !status.maintenance {
        return String::new();
    }
    "\n              *** Resource management is DISABLED ***\n\
     \u{20} The cluster will not attempt to start, stop or recover services\n\n"
        .to_owned()
}

/// Returns the line that counts disabled and blocked instances, or an empty string if there are
/// none.
pub fn instances_line(status: &Status) -> String {
    if status.disabled == 0 && status.blocked == 0 {
        return String::new();
    }
    format!(
        "{} of {} resource instances DISABLED and {} BLOCKED from further action due to failure",
        status.disabled, status.instances, status.blocked
    )
}

/// Returns the bullet lines of a resource and its children, with relative indentation.
pub fn resource_lines(resource: &ResourceStatus, status: &Status, scope: Scope<'_>) -> Vec<String> {
    rows::lines(resource_row(resource, status, scope).as_slice())
}

/// Returns the row of a resource, or `None` if `scope` hides it.
pub(crate) fn resource_row(
    resource: &ResourceStatus,
    status: &Status,
    scope: Scope<'_>,
) -> Option<Row> {
    let scope = scope.within(resource)?;
    match &resource.kind {
        ResourceKind::Primitive if resource.implicit && !scope.detail => None,
        ResourceKind::Primitive => {
            scope.has_primitive(resource).then(|| primitive_row(resource, status, scope))
        }
        ResourceKind::Group => group(resource, status, scope),
        ResourceKind::Clone { promotable, unique } => {
            crate::clone_text::row(resource, *promotable, *unique, status, scope)
        }
        ResourceKind::Bundle { image, unique, .. } => {
            bundle(resource, image, *unique, status, scope)
        }
        ResourceKind::Replica { address, .. } => scope.matches_node(resource).then(|| {
            let address = address.as_ref().map_or(String::new(), |ip| format!(" ({ip})"));
            let (name, placed) = (format!("{}{address}", resource.name), !scope.hide_location);
            let line = primitive(&name, resource, status, placed);
            Row::new(RowKind::Primitive(Tone::of(resource, placed)), line, Vec::new())
        }),
    }
}

fn primitive_row(resource: &ResourceStatus, status: &Status, scope: Scope<'_>) -> Row {
    let placed = !scope.hide_location;
    let line = primitive(&resource.name, resource, status, placed) + &scope.remark(resource);
    Row::new(RowKind::Primitive(Tone::of(resource, placed)), line, Vec::new())
}

fn group(resource: &ResourceStatus, status: &Status, scope: Scope<'_>) -> Option<Row> {
    let members = || resource.children.iter();
    let rows = if !scope.brief {
        members().filter_map(|member| resource_row(member, status, scope)).collect()
    } else if members().any(|one| scope.within(one).is_some() && scope.has_primitive(one)) {
        // The counts include inactive members, even if inactive resources are hidden.
        brief_text::rows(members(), true)
    } else {
        Vec::new()
    };
    if rows.is_empty() {
        return None;
    }
    let idle = members().filter(|member| !member.active).count();
    let idle = match idle {
        0 => None,
        _ if !scope.active_only => None,
        1 => Some("1 member inactive".to_owned()),
        several => Some(format!("{several} members inactive")),
    };
    let remarks: Vec<String> = idle.into_iter().chain(collective_flags(resource)).collect();
    let (remarks, about) = (flags(&remarks), scope.remark(resource));
    let title = format!("Resource Group: {}{remarks}{about}", resource.id);
    Some(Row::new(RowKind::Heading, title, rows))
}

/// Joins `words` in parentheses. Returns an empty string if there are none.
pub(crate) fn flags(words: &[String]) -> String {
    if words.is_empty() { String::new() } else { format!(" ({})", words.join(", ")) }
}

/// Returns the flags of a group, clone or bundle, such as `disabled`.
pub(crate) fn collective_flags(resource: &ResourceStatus) -> Vec<String> {
    let mut words = Vec::new();
    if resource.target_role.as_deref() == Some("Stopped") {
        words.push("disabled".to_owned());
    }
    if resource.maintenance {
        words.push("maintenance".to_owned());
    } else if !resource.managed {
        words.push("unmanaged".to_owned());
    }
    words
}

/// Formats a primitive's state without its location.
pub fn state_line(resource: &ResourceStatus, status: &Status) -> String {
    primitive(&resource.name, resource, status, false)
}

/// Formats a primitive's state. If `placed` is `true`, includes the nodes on which it runs.
fn primitive(name: &str, resource: &ResourceStatus, status: &Status, placed: bool) -> String {
    let mut line = format!("{name}\t({}):\t", resource.agent);
    if resource.orphaned {
        line.push_str(" ORPHANED");
    }
    if resource.failed {
        line.push_str(" FAILED");
        if resource.role == "Promoted" {
            line.push_str(" Promoted");
        }
    } else {
        let state = resource.pending.as_deref().and_then(pending_state);
        line.push_str(&format!(" {}", state.unwrap_or(&resource.role)));
    }
    if !placed {
        // Omit the node name, because the line is printed below its node's heading.
    } else if let [node] = resource.nodes.as_slice() {
        line.push_str(&format!(" {node}"));
    } else if resource.nodes.is_empty()
        && let Some(node) = resource.pending_node.as_ref().or(resource.locked_to.as_ref())
    {
        line.push_str(&format!(" {node}"));
    }
    let mut words = Vec::new();
    if resource.unclean && placed {
        words.push("UNCLEAN".to_owned());
    }
    if resource.role == UNKNOWN_ROLE {
        words.push("may run on an unreachable remote node".to_owned());
    }
    if resource.locked_to.is_some() {
        words.push("LOCKED".to_owned());
    }
    if resource.pending.as_deref() == Some("monitor") {
        words.push("Monitoring".to_owned());
    }
    match resource.target_role.as_deref() {
        Some("Stopped") => words.push("disabled".to_owned()),
        Some(role) => words.push(format!("target-role:{role}")),
        None => {}
    }
    if resource.blocked {
        words.push("blocked".to_owned());
    } else if resource.maintenance {
        words.push("maintenance".to_owned());
    } else if !resource.managed {
        words.push("unmanaged".to_owned());
    }
    if resource.failure_ignored {
        words.push("failure ignored".to_owned());
    }
    line.push_str(&flags(&words));
    if placed && resource.nodes.len() > 1 {
        line.push_str(&format!(" [ {} ]", resource.nodes.join(" ")));
    }
    if resource.nodes.is_empty() {
        let missing = status.not_installed.iter().any(|(rsc, _)| *rsc == resource.id);
        if missing {
            line.push_str(" (Not installed) ");
        }
    }
    line
}

/// Returns the label of a pending operation, such as `Starting`.
pub fn pending_text(task: &str) -> &'static str {
    pending_state(task).unwrap_or("Monitoring")
}

fn bundle(
    resource: &ResourceStatus,
    image: &str,
    unique: bool,
    status: &Status,
    scope: Scope<'_>,
) -> Option<Row> {
    if scope.active_only && !resource.active {
        return None;
    }
    // An active bundle lists all of its replicas, unless the output is limited to one node.
    let elsewhere = |replica: &ResourceStatus| {
        scope.active_only && !scope.nodes.is_empty() && replica.nodes.is_empty()
    };
    let shown = resource.children.iter().filter(|replica| !elsewhere(replica));
    let scope = Scope { active_only: false, ..scope };
    let mut rows = Vec::new();
    for replica in shown {
        let ResourceKind::Replica { number, .. } = replica.kind else { continue };
        let Some(scope) = scope.within(replica) else { continue };
        if !scope.detail {
            rows.extend(resource_row(replica, status, scope));
            continue;
        }
        let parts = replica.children.iter();
        let parts: Vec<Row> = parts.filter_map(|part| resource_row(part, status, scope)).collect();
        if !parts.is_empty() {
            let kind = if resource.instances_max > 1 { RowKind::Plain } else { RowKind::Indent };
            rows.push(Row::new(kind, format!("Replica[{number}]"), parts));
        }
    }
    if rows.is_empty() {
        return None;
    }
    let set = if resource.instances_max > 1 { " set" } else { "" };
    let unique = if unique { " (unique)" } else { "" };
    let care = match (resource.maintenance, resource.managed) {
        (true, _) => " (maintenance)",
        (false, true) => "",
        (false, false) => " (unmanaged)",
    };
    let about = scope.remark(resource);
    let title = format!("Container bundle{set}: {} [{image}]{unique}{care}{about}", resource.id);
    Some(Row::new(RowKind::Heading, title, rows))
}
