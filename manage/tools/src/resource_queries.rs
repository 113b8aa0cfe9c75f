//! The `crm_resource` queries that list resources, locate them and explain why they are stopped.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use admin::explain::ExplainRequest;
use cib::Element;
use model::{ExitCode, base_id};
use pengine::status::{NodeStatus, ResourceKind, ResourceStatus, Status};
use status::effective::{effective, expanded};
use status::facts;
use status::scope::Scope;
use status::status_xml;

use super::answer::ToolOutput;
use super::frame::with_text;
use super::resource_call::{
    CommandOutput, Invocation, check_node_exists, fail, find, operation_failed,
};

/// A node on which a resource is active.
pub(super) struct ActiveLocation<'a> {
    pub(super) node: &'a str,
    pub(super) promoted: bool,
}

/// Returns the nodes on which a resource or its instances are active. The last instance comes
/// first, as scripts expect.
pub(super) fn locations<'a>(status: &'a Status, id: &str) -> Vec<ActiveLocation<'a>> {
    let mut found: Vec<ActiveLocation<'_>> = Vec::new();
    for primitive in find_instances(&status.resources, id).into_iter().flat_map(primitives) {
        let promoted = primitive.role == "Promoted";
        for node in primitive.nodes.iter().rev() {
            match found.iter_mut().find(|location| location.node == node) {
                Some(location) => location.promoted |= promoted,
                None => found.push(ActiveLocation { node, promoted }),
            }
        }
    }
    found
}

/// Returns the resource with the given id, or all its instances.
pub(super) fn find_instances<'a>(all: &'a [ResourceStatus], id: &str) -> Vec<&'a ResourceStatus> {
    // Match a group by its configured ID, because the instances of a cloned group have numbered
    // IDs.
    let is_group =
        |one: &ResourceStatus| one.kind == ResourceKind::Group && one.configured_id() == id;
    let mut found = Vec::new();
    for resource in all {
        // Skip a bundle replica itself, because it shares its name with its connection resource.
        let whole = !matches!(resource.kind, ResourceKind::Replica { .. });
        if whole && (resource.id == id || resource.name == id || is_group(resource)) {
            found.push(resource);
            continue;
        }
        let mut within = find_instances(&resource.children, id);
        if matches!(resource.kind, ResourceKind::Clone { .. }) {
            within.reverse();
        }
        found.extend(within);
    }
    found
}

/// Returns the primitives within a resource. A clone's instances are in reverse order. So are a
/// bundle's replicas, with the contained resources first.
pub(super) fn primitives(resource: &ResourceStatus) -> Vec<&ResourceStatus> {
    let parts = || resource.children.iter();
    match resource.kind {
        ResourceKind::Primitive => vec![resource],
        ResourceKind::Clone { .. } => parts().rev().flat_map(primitives).collect(),
        ResourceKind::Bundle { .. } => {
            let mut all: Vec<&ResourceStatus> = parts().rev().flat_map(primitives).collect();
            // Only a contained resource has an instance number.
            all.sort_by_key(|part| part.id == part.configured_id());
            all
        }
        ResourceKind::Group | ResourceKind::Replica { .. } => {
            parts().flat_map(primitives).collect()
        }
    }
}

/// Runs `--locate`.
pub(super) fn locate(call: &mut Invocation) -> Result<CommandOutput, ToolOutput> {
    let id = call.resource()?.to_owned();
    let document = call.document()?;
    let seen = call.seen(&document)?;
    call.check_exists(&document, &seen.status)?;
    let locations = locations(&seen.status, &id);
    let mut text = String::new();
    let mut xml = Element::new("nodes").with("resource", id.as_str());
    for location in &locations {
        let _infallible = if call.is_quiet() {
            writeln!(text, "{}", location.node)
        } else {
            let role = if location.promoted { " Promoted" } else { "" };
            writeln!(text, "resource {id} is running on: {}{role}", location.node)
        };
        let mut node = with_text("node", location.node);
        if location.promoted {
            node.set("state", "promoted");
        }
        xml.push(node);
    }
    let mut output = CommandOutput { text, xml: vec![xml], ..CommandOutput::default() };
    let in_words = call.options.value("output-as") != Some("xml");
    if locations.is_empty() && !call.is_quiet() && in_words {
        output.stderr = format!("resource {id} is NOT running\n");
    }
    Ok(output)
}

/// Runs `--list`.
pub(super) fn list(call: &mut Invocation) -> Result<CommandOutput, ToolOutput> {
    let document = call.document()?;
    let seen = call.seen(&document)?;
    let scope = Scope { hide_location: true, ..Scope::default() };
    let lines = status::status_text::all_resource_lines(&seen.status, scope);
    let descriptions = facts::descriptions(&document);
    let described = Scope { descriptions: Some(&descriptions), ..scope };
    let xml = vec![status_xml::resources(&seen.status, described)];
    if lines.is_empty() {
        return Ok(CommandOutput { xml, ..no_resources() });
    }
    let text = lines.iter().fold("Full List of Resources:\n".to_owned(), |mut out, line| {
        let _infallible = writeln!(out, "  {line}");
        out
    });
    Ok(CommandOutput { text, xml, ..CommandOutput::default() })
}

/// Returns the output of `--list` for a cluster without resources.
fn no_resources() -> CommandOutput {
    let failure =
        fail(ExitCode::NoSuch, format!("Error performing operation: {}", ExitCode::NoSuch));
    CommandOutput {
        stderr: failure.err,
        code: failure.code,
        ..CommandOutput::text("NO resources configured\n")
    }
}

/// Returns the ids of all primitive instances, in Pacemaker's order.
fn instance_names(all: &[ResourceStatus]) -> Vec<&str> {
    let mut names = Vec::new();
    for resource in all {
        match resource.kind {
            ResourceKind::Primitive => names.push(resource.id.as_str()),
            ResourceKind::Bundle { .. } => names.extend(bundle_names(resource)),
            _ => names.extend(instance_names(&resource.children)),
        }
    }
    names
}

/// Returns the ids of a bundle's parts: each replica's container, address and connection, then the
/// contained resources.
fn bundle_names(bundle: &ResourceStatus) -> Vec<&str> {
    let (mut shells, mut inside) = (Vec::new(), Vec::new());
    for replica in &bundle.children {
        // The status lists the address before the container, so swap the two if there is an
        // address.
        let (numbered, mut own): (Vec<&str>, Vec<&str>) =
            replica.children.iter().map(|part| part.id.as_str()).partition(|id| id.contains(':'));
        if own.len() == 3 {
            own.swap(0, 1);
        }
        shells.extend(own);
        inside.extend(numbered);
    }
    shells.extend(inside);
    shells
}

/// Runs `--list-raw`.
pub(super) fn names(call: &mut Invocation) -> Result<CommandOutput, ToolOutput> {
    let document = call.document()?;
    let seen = call.seen(&document)?;
    let names = instance_names(&seen.status.resources);
    if names.is_empty() {
        return Err(operation_failed(ExitCode::NoSuch, "NO resources configured"));
    }
    let mut xml =
        Element::new("list").with("name", "resource names").with("count", names.len().to_string());
    for name in &names {
        let mut item = with_text("item", name);
        item.set("name", "resource");
        xml.push(item);
    }
    let text = names.iter().map(|name| format!("{name}\n")).collect::<String>();
    Ok(CommandOutput { text, xml: vec![xml], ..CommandOutput::default() })
}

/// Runs `--query-xml`, which expands templates, or `--query-xml-raw` if `is_expanded` is `false`.
pub(super) fn xml(call: &mut Invocation, is_expanded: bool) -> Result<CommandOutput, ToolOutput> {
    let document = call.document()?;
    let element = call.element(&document)?;
    let id = element.id().unwrap_or_default().to_owned();
    let seen = call.seen(&document)?;
    let mut shown = if is_expanded { expanded(&document, &element).into_owned() } else { element };
    let mut text = String::new();
    let mut parts = Vec::new();
    let mut found = find_instances(&seen.status.resources, call.resource()?);
    if found.is_empty() {
        found = find_instances(&seen.status.resources, &id);
    }
    if let Some(resource) = found.into_iter().min_by_key(|one| instance_number(one)) {
        // For groups and anonymous clones, list only the active members.
        let active_only = matches!(
            resource.kind,
            ResourceKind::Group | ResourceKind::Clone { unique: false, .. }
        );
        let scope = Scope { active_only, ..Scope::default() };
        let lines = status::status_text::resource_lines(resource, &seen.status, scope);
        // Skip the heading of a collective resource, because the XML already shows its name.
        let own = usize::from(resource.kind != ResourceKind::Primitive);
        for line in lines.iter().skip(own) {
            let line = line.trim_start();
            let _infallible = writeln!(text, "{}", line.strip_prefix("* ").unwrap_or(line));
        }
        parts.extend(status_xml::instance(&seen.status, resource));
        if let Some(number) = instance_number(resource) {
            shown.set("clone", number.to_string());
            for member in shown.children_mut().filter(|child| child.name() == "primitive") {
                member.set("clone", number.to_string());
            }
        }
    }
    text.push_str("Resource XML:\n");
    text.push_str(&shown.to_xml());
    parts.push(with_text("xml", &shown.to_xml()));
    let xml = parts.into_iter().fold(Element::new("resource_config"), Element::with_child);
    Ok(CommandOutput { text, xml: vec![xml], ..CommandOutput::default() })
}

/// Returns the number of a clone instance, or `None` if the resource is not cloned.
fn instance_number(resource: &ResourceStatus) -> Option<u32> {
    model::split_instance(&resource.id).map(|(_, number)| number)
}

/// Runs `--why`.
pub(super) fn why(call: &mut Invocation) -> Result<CommandOutput, ToolOutput> {
    let document = call.document()?;
    let status = call.seen(&document)?.status;
    let node = call.node().map(str::to_owned);
    check_node_exists(&status, node.as_deref())?;
    let node = node.as_deref();
    let mut text = String::new();
    let reason = if call.options.has("resource") {
        call.check_exists(&document, &status)?;
        let is_live = call.is_live()?;
        let id = call.resource()?;
        let reason = why_one(&document, &status, id, node, &mut text);
        if is_live {
            text.push_str(&verdicts(id));
        }
        reason
    } else {
        why_all(&document, &status, node, &mut text)
    };
    Ok(CommandOutput { text, xml: vec![reason], ..CommandOutput::default() })
}

/// Returns `true` if a resource is active on `node`, or on any node, that is not lost.
fn is_running(status: &Status, lost: &BTreeSet<&str>, id: &str, node: Option<&str>) -> bool {
    let mut places = locations(status, id).into_iter().map(|location| location.node);
    places.any(|place| !lost.contains(place) && node.is_none_or(|node| place == node))
}

/// Appends the state of one resource to `text`, and returns it as a `reason` element.
fn why_one(
    document: &Element,
    status: &Status,
    id: &str,
    node: Option<&str>,
    text: &mut String,
) -> Element {
    let lost = facts::lost_nodes(status);
    let here = is_running(status, &lost, id, node);
    let mut reason = Element::new("reason");
    match node {
        Some(node) if here => reason.set("running_on", node),
        Some(_) => {}
        None => reason.set("running", here.to_string()),
    }
    let mut on_lost = locations(status, id);
    on_lost.retain(|location| lost.contains(location.node));
    let state = if !here && !on_lost.is_empty() {
        "not running on any reachable node"
    } else {
        state_text(here)
    };
    reason.push(explain(document, status, id, state, node, text));
    for location in on_lost {
        let _infallible = writeln!(
            text,
            "  * It was running on {0}, which is lost: it may still run there until {0} is fenced",
            location.node
        );
    }
    reason
}

/// Returns Systole's own explanation of a resource. Errors are ignored, because Pacemaker's tool
/// prints no such explanation.
fn verdicts(id: &str) -> String {
    let id = Some(id.to_owned());
    let request = ExplainRequest { id, without_runtime: true, ..ExplainRequest::default() };
    let report = crate::resource_call::session().explain(&request).unwrap_or_default();
    let lines = report.resources.into_iter().map(|resource| {
        let remedy = resource.remedy.map(|remedy| format!(" ({remedy})"));
        format!("  * {}{}\n", resource.verdict, remedy.unwrap_or_default())
    });
    lines.collect()
}

/// Appends the state of all resources, or of those on `node`, to `text`, and returns it as a
/// `reason` element.
fn why_all(document: &Element, status: &Status, node: Option<&str>, text: &mut String) -> Element {
    let lost = facts::lost_nodes(status);
    let is_here = |id: &str| is_running(status, &lost, id, node);
    let ids: Vec<&str> = if node.is_some() {
        let all: Vec<&ResourceStatus> = status.resources.iter().flat_map(instances).collect();
        all.into_iter().map(|one| one.id.as_str()).filter(|id| is_here(id)).collect()
    } else {
        status.resources.iter().map(|resource| resource.id.as_str()).collect()
    };
    let mut all = Element::new("resources");
    for id in ids {
        let here = is_here(id);
        let mut item = Element::new("resource").with("id", id).with("running", here.to_string());
        if let Some(node) = node {
            item.set("host", node);
        }
        all.push(item.with_child(explain(document, status, id, state_text(here), node, text)));
    }
    Element::new("reason").with_child(all)
}

fn state_text(is_running: bool) -> &'static str {
    if is_running { "running" } else { "not running" }
}

/// Returns the primitives within a resource, in CIB order.
fn instances(resource: &ResourceStatus) -> Vec<&ResourceStatus> {
    match resource.kind {
        ResourceKind::Primitive => vec![resource],
        _ => resource.children.iter().flat_map(instances).collect(),
    }
}

/// Appends a resource's running state and its configuration-related causes to `text`.
///
/// Returns a `check` element that names the resource's outermost parent.
fn explain(
    document: &Element,
    status: &Status,
    id: &str,
    state: &str,
    node: Option<&str>,
    text: &mut String,
) -> Element {
    let host = node.map(|node| format!(" on host {node}")).unwrap_or_default();
    let _infallible = writeln!(text, "Resource {id} is {state}{host}");
    check(document, status, id, node, text)
}

/// Appends the settings that keep a resource from running to `text`, and returns them as a `check`
/// element.
pub(super) fn check(
    document: &Element,
    status: &Status,
    id: &str,
    node: Option<&str>,
    text: &mut String,
) -> Element {
    let mut top = base_id(id);
    while let Some(parent) = pcs::resource::parent(document, top).and_then(Element::id) {
        top = parent;
    }
    let mut check = Element::new("check").with("id", top);
    let unhealthy = lacks_healthy_node(document, status, top, node);
    let unhealthy = unhealthy.then(|| (top.to_owned(), Cause::Unhealthy));
    for (owner, cause) in causes(document, id).into_iter().chain(unhealthy) {
        let (attribute, value) = cause.attribute();
        check.set(attribute, value);
        let _infallible = writeln!(text, "{}", cause.text(&owner));
    }
    check
}

/// Returns `true` if node health counts against a resource on `node`, or on every node if `node` is
/// `None`.
fn lacks_healthy_node(document: &Element, status: &Status, id: &str, node: Option<&str>) -> bool {
    let is_selected = |known: &&NodeStatus| node.is_none_or(|name| known.name == name);
    let scores = status.nodes.iter().filter(is_selected).map(|known| known.health_score.value());
    let is_exempt = || {
        find(document, id)
            .and_then(|element| {
                effective(document, element, "meta_attributes", "allow-unhealthy-nodes")
            })
            .is_some_and(|text| pcs::options::is_true(&text))
    };
    scores.max().is_some_and(|best| best < 0) && !is_exempt()
}

/// A configuration setting that keeps a resource stopped, unpromoted or unmanaged.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Cause {
    RemainsStopped,
    NotPromoted,
    Unmanaged,
    Unhealthy,
}

impl Cause {
    fn text(self, owner: &str) -> String {
        match self {
            Self::RemainsStopped => {
                format!("Configuration specifies '{owner}' should remain stopped")
            }
            Self::NotPromoted => {
                format!("Configuration specifies '{owner}' should not be promoted")
            }
            Self::Unmanaged => format!(
                "Configuration prevents cluster from stopping or starting unmanaged '{owner}'"
            ),
            Self::Unhealthy => format!("node-health-strategy keeps '{owner}' off unhealthy nodes"),
        }
    }

    fn attribute(self) -> (&'static str, &'static str) {
        match self {
            Self::RemainsStopped => ("remain_stopped", "true"),
            Self::NotPromoted => ("promotable", "false"),
            Self::Unmanaged => ("unmanaged", "true"),
            Self::Unhealthy => ("unhealthy", "true"),
        }
    }
}

/// Returns the settings that restrict a resource, each with the id of the resource or parent that
/// has the setting.
fn causes(document: &Element, id: &str) -> Vec<(String, Cause)> {
    let mut causes = Vec::new();
    let mut current = find(document, id);
    while let Some(element) = current {
        let owner = element.id().unwrap_or_default();
        let meta = |name| pcs::nvset::value(element, "meta_attributes", name);
        match meta("target-role") {
            Some("Stopped" | "stopped") => causes.push((owner.to_owned(), Cause::RemainsStopped)),
            Some("Unpromoted" | "Slave") => causes.push((owner.to_owned(), Cause::NotPromoted)),
            _ => {}
        }
        if meta("is-managed").is_some_and(|text| !pcs::options::is_true(text)) {
            causes.push((owner.to_owned(), Cause::Unmanaged));
        }
        current = pcs::resource::parent(document, owner);
    }
    causes
}

#[cfg(test)]
mod tests {
    use super::super::testing::document;
    use super::{Cause, causes, instance_names, locations};
    use ::status::facts;

    #[test]
    fn resource_locations_come_from_the_operation_history() {
        let status = facts::seen(&document()).status;
        let shown = |id: &str| {
            locations(&status, id)
                .iter()
                .map(|p| format!("{}{}", p.node, if p.promoted { "!" } else { "" }))
                .collect::<Vec<_>>()
                .join(" ")
        };
        for (id, expected) in [
            ("A", "ser1"),
            ("B", ""),
            ("G", "ser1"),
            ("G2", "ser1"),
            ("P", "ser2 ser1!"),
            ("PP", "ser2 ser1!"),
            ("PP:0", "ser1!"),
            ("PP:1", "ser2"),
        ] {
            assert_eq!(shown(id), expected, "{id}");
        }
    }

    #[test]
    fn instances_are_numbered_and_causes_named() {
        let document = document();
        let status = facts::seen(&document).status;
        let names = instance_names(&status.resources);
        assert_eq!(names, ["A", "B", "G1", "G2", "PP:0", "PP:1", "PP:2"]);
        assert_eq!(causes(&document, "B"), [("B".to_owned(), Cause::RemainsStopped)]);
        assert!(causes(&document, "G1").is_empty());
    }
}
