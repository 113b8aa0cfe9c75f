//! The `crm_resource` commands that manage location constraints: `--move`, `--ban` and `--clear`.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use cib::Element;
use cib::edit::{Request, Target};
use jiff::tz::TimeZone;
use jiff::{Span, Timestamp};
use model::ExitCode;
use pcs::resource::ban;
use pengine::status::{ResourceKind, ResourceStatus};

use super::answer::ToolOutput;
use super::resource_call::{CommandOutput, Invocation, check_node_exists, fail, operation_failed};
use super::resource_queries::{find_instances, locations};

/// The parameters of a location constraint created by `--move` or `--ban`.
struct ConstraintSpec<'a> {
    resource: &'a str,
    node: &'a str,
    promoted: bool,
    until: Option<&'a str>,
}

impl ConstraintSpec<'_> {
    fn request(&self) -> ban::Request<'_> {
        let Self { resource, node, promoted, until } = *self;
        ban::Request { resource, node: Some(node), promoted, until, bad_lifetime: None }
    }

    fn ban(&self) -> Element {
        self.request().ban_constraint(self.node)
    }

    fn prefer(&self) -> Element {
        self.request().preference_constraint(self.node)
    }
}

/// Returns the warning that explains the lasting effect of a ban.
fn warning(ban: &Element, spec: &ConstraintSpec<'_>) -> String {
    let ConstraintSpec { resource, node, .. } = spec;
    let what = if spec.promoted { "being promoted" } else { "running" };
    format!(
        "WARNING: Creating rsc_location constraint '{}' with a score of -INFINITY for resource \
         {resource} on {node}.\n\tThis will prevent {resource} from {what} on {node} until the \
         constraint is removed using the clear option or by editing the CIB with an appropriate \
         tool\n\tThis will be the case even if {node} is the last node in the cluster\n",
        ban.id().unwrap_or_default()
    )
}

/// Returns the expiry time for `--lifetime`, counted from now.
fn until(call: &Invocation) -> Result<Option<String>, ToolOutput> {
    let Some(text) = call.options.value("lifetime") else { return Ok(None) };
    let end = text
        .parse::<Span>()
        .ok()
        .and_then(|span| Timestamp::now().to_zoned_datetime(TimeZone::UTC).checked_add(span).ok());
    match end {
        Some(end) => Ok(Some(end.strftime("%Y-%m-%d %H:%M:%SZ").to_string())),
        None => Err(fail(
            ExitCode::Usage,
            format!("Invalid duration specified: {text}; write PT5M, PT2H30M, P1D or the like"),
        )),
    }
}

/// The CIB and resource state that `--move`, `--ban` and `--clear` work from.
struct ResourceState {
    document: Element,
    resource: String,
    promoted: bool,
    is_promotable: bool,
    /// `true` for a primitive that is active on several nodes at once.
    is_multiply_active: bool,
    /// The nodes on which the resource is active.
    active: Vec<String>,
    promoted_on: Vec<String>,
}

impl ResourceState {
    /// Returns the nodes on which the resource has the role that the command is about.
    fn current_nodes(&self) -> &[String] {
        if self.promoted { &self.promoted_on } else { &self.active }
    }
}

fn resource_state(call: &mut Invocation) -> Result<ResourceState, ToolOutput> {
    let resource = call.resource()?.to_owned();
    let document = call.document()?;
    call.element(&document)?;
    if pcs::resource::find(&document, &resource).is_none() {
        return Err(fail(
            ExitCode::InvalidParam,
            format!(
                "Cannot operate on clone resource instance '{resource}'\nError performing \
                 operation: {}",
                ExitCode::InvalidParam
            ),
        ));
    }
    let status = call.seen(&document)?.status;
    call.check_exists(&document, &status)?;
    check_node_exists(&status, call.node())?;
    let places = locations(&status, &resource);
    let active = places.iter().map(|place| place.node.to_owned()).collect();
    let promoted_on =
        places.iter().filter(|p| p.promoted).map(|place| place.node.to_owned()).collect();
    let promoted = call.options.has("promoted") || call.options.has("master");
    let is_promotable = is_promotable(&status.resources, &resource);
    let is_multiply_active = matches!(
        find_instances(&status.resources, &resource).as_slice(),
        [only] if only.kind == ResourceKind::Primitive && only.nodes.len() > 1
    );
    Ok(ResourceState {
        document,
        resource,
        promoted,
        is_promotable,
        is_multiply_active,
        active,
        promoted_on,
    })
}

/// Returns `true` if the resource is or belongs to a promotable clone or a bundle.
fn is_promotable(all: &[ResourceStatus], id: &str) -> bool {
    all.iter().any(|one| match one.kind {
        ResourceKind::Clone { promotable: true, .. } | ResourceKind::Bundle { .. } => {
            !find_instances(std::slice::from_ref(one), id).is_empty()
        }
        _ => false,
    })
}

/// Returns the resource's only node, for use when `--node` is not given.
fn only_node(resource_state: &ResourceState) -> Result<&str, ToolOutput> {
    if let [only] = resource_state.active.as_slice() {
        return Ok(only);
    }
    match resource_state.promoted_on.as_slice() {
        // If there is exactly one promoted instance, use its node.
        [only] => Ok(only),
        promoted => {
            let (count, how) = if resource_state.promoted {
                (promoted.len(), "promoted")
            } else {
                (resource_state.active.len(), "active")
            };
            let resource = &resource_state.resource;
            Err(fail(
                ExitCode::Usage,
                format!(
                    "Resource '{resource}' not moved: {how} in {count} locations.\nTo prevent \
                     '{resource}' from running on a specific location, specify a node."
                ),
            ))
        }
    }
}

fn put(call: &mut Invocation, xml: Element) -> Result<(), ToolOutput> {
    // Replace an existing constraint with the same id completely, because it may use a rule instead
    // of a node.
    let document = call.document()?;
    let is_there = constraints(&document).any(|constraint| constraint.id() == xml.id());
    let target = Target::Section("constraints".to_owned());
    call.change(&if is_there {
        Request::Replace { target, xml }
    } else {
        Request::Create { target, xml }
    })
}

/// Runs `--ban`, or `--move` without a node.
pub(super) fn ban(call: &mut Invocation) -> Result<CommandOutput, ToolOutput> {
    let resource_state = resource_state(call)?;
    let node = match call.node() {
        Some(node) => node.to_owned(),
        None => only_node(&resource_state)?.to_owned(),
    };
    let until = until(call)?;
    let spec = ConstraintSpec {
        resource: &resource_state.resource,
        node: &node,
        promoted: resource_state.promoted,
        until: until.as_deref(),
    };
    let xml = spec.ban();
    let mut output = CommandOutput::default();
    if !call.is_quiet() {
        output.text =
            until.iter().map(|at| format!("Migration will take effect until: {at}\n")).collect();
        output.text.push_str(&warning(&xml, &spec));
    }
    put(call, xml)?;
    Ok(output)
}

/// Runs `--move`.
pub(super) fn prefer(call: &mut Invocation) -> Result<CommandOutput, ToolOutput> {
    if call.node().is_none() {
        return ban(call);
    }
    let mut resource_state = resource_state(call)?;
    let node = call.node().unwrap_or_default().to_owned();
    let mut output = CommandOutput::default();
    if resource_state.promoted && !resource_state.is_promotable {
        resource_state.promoted = false;
        output.text =
            format!("Ignoring --promoted option: {} is not promotable\n", resource_state.resource);
    }
    let force = call.options.has("force");
    check_move(&resource_state, &node, force)?;
    let until = until(call)?;
    let mut spec = ConstraintSpec {
        resource: &resource_state.resource,
        node: &node,
        promoted: resource_state.promoted,
        until: until.as_deref(),
    };
    let preferred = spec.prefer();
    for id in cli_constraints(&resource_state.document, &resource_state.resource, Some(&node), true)
    {
        remove(call, &id)?;
    }
    put(call, preferred)?;
    if !call.is_quiet() {
        output
            .text
            .extend(until.iter().map(|at| format!("Migration will take effect until: {at}\n")));
    }
    // With `--force`, also ban the resource from its current node.
    if let [from] = resource_state.current_nodes()
        && force
        && *from != node
    {
        spec.node = from;
        let xml = spec.ban();
        if !call.is_quiet() {
            output.text.push_str(&warning(&xml, &spec));
        }
        put(call, xml)?;
    }
    Ok(output)
}

/// Refuses a move to `node` that is impossible, or that is needless and not forced.
fn check_move(resource_state: &ResourceState, node: &str, force: bool) -> Result<(), ToolOutput> {
    if pengine::arbitrators(&resource_state.document).any(|name| name == node) {
        return Err(fail(
            ExitCode::InvalidParam,
            format!(
                "Node '{node}' is an arbitrator, which never runs resources\nError performing \
                 operation: {}",
                ExitCode::InvalidParam
            ),
        ));
    }
    if resource_state.is_multiply_active {
        let (resource, nodes) = (&resource_state.resource, resource_state.active.join(", "));
        let text = format!("Resource '{resource}' not moved: it is active on {nodes} at once");
        return Err(operation_failed(ExitCode::Multiple, &text));
    }
    if !force && resource_state.current_nodes() == [node] {
        return Err(fail(
            ExitCode::Exists,
            format!(
                "Error performing operation: Requested item already exists ('{}' is on {node} \
                 already; use --force to create the constraint anyway)",
                resource_state.resource
            ),
        ));
    }
    Ok(())
}

/// Returns the ids of a resource's `cli-prefer` and `cli-ban` constraints, for one node or for all.
fn cli_constraints(
    document: &Element,
    resource: &str,
    node: Option<&str>,
    any_preference: bool,
) -> Vec<String> {
    let prefer = format!("cli-prefer-{resource}");
    let bans = format!("cli-ban-{resource}-on-");
    constraints(document)
        .filter(|constraint| constraint.get("rsc") == Some(resource))
        .filter_map(|constraint| Some((constraint, constraint.id()?)))
        .filter(|(constraint, id)| match node {
            None => *id == prefer || id.starts_with(&bans),
            Some(node) => {
                id.strip_prefix(&bans) == Some(node)
                    || (*id == prefer && (any_preference || ban::node_of(constraint) == Some(node)))
            }
        })
        .map(|(_, id)| id.to_owned())
        .collect()
}

fn constraints(document: &Element) -> impl Iterator<Item = &Element> {
    document
        .at(&["configuration", "constraints"])
        .into_iter()
        .flat_map(|all| all.children_named("rsc_location"))
}

/// Returns `true` if the lifetime of the constraint with this id has ended.
fn is_expired(document: &Element, id: &str, now: &str) -> bool {
    constraints(document).any(|found| found.id() == Some(id) && ban::is_expired(found, now))
}

fn remove(call: &mut Invocation, id: &str) -> Result<(), ToolOutput> {
    call.change(&Request::Delete {
        target: Target::Section("constraints".to_owned()),
        xml: Some(Element::new("rsc_location").with("id", id)),
    })
}

/// Removes several constraints in one change.
fn remove_together(call: &mut Invocation, ids: &[&str]) -> Result<(), ToolOutput> {
    if let [only] = ids {
        return remove(call, only);
    }
    let paths: Vec<String> = ids
        .iter()
        .map(|id| format!("/cib/configuration/constraints/rsc_location[@id='{id}']"))
        .collect();
    call.change(&Request::DeleteAll { target: Target::XPath(paths.join(" | ")), xml: None })
}

/// Runs `--clear`.
pub(super) fn clear(call: &mut Invocation) -> Result<CommandOutput, ToolOutput> {
    if call.options.has("expired") && !call.options.has("resource") {
        return clear_expired(call);
    }
    let resource_state = resource_state(call)?;
    let node = call.node().map(str::to_owned);
    let force = call.options.has("force");
    let mut ids =
        cli_constraints(&resource_state.document, &resource_state.resource, node.as_deref(), force);
    if resource_state.promoted {
        ids.retain(|id| {
            constraints(&resource_state.document).any(|constraint| {
                constraint.id() == Some(id.as_str())
                    && matches!(constraint.get("role"), Some("Promoted" | "Master"))
            })
        });
    }
    if call.options.has("expired") {
        let now = status::clock::now();
        ids.retain(|id| is_expired(&resource_state.document, id, &now));
        return remove_each(call, &ids);
    }
    // The ban and the preference of a node end together, so that neither has an effect alone.
    let mut by_node: BTreeMap<Option<&str>, Vec<&str>> = BTreeMap::new();
    for id in &ids {
        let found = constraints(&resource_state.document).find(|one| one.id() == Some(id.as_str()));
        let of_node = node.as_deref().or_else(|| found.and_then(ban::node_of));
        by_node.entry(of_node).or_default().push(id.as_str());
    }
    for together in by_node.values() {
        remove_together(call, together)?;
    }
    Ok(removal_report(call, &ids))
}

/// Removes the expired `cli-` constraints of all resources, for `--node` or for all nodes.
fn clear_expired(call: &mut Invocation) -> Result<CommandOutput, ToolOutput> {
    let document = call.document()?;
    let now = status::clock::now();
    let ids: Vec<String> = constraints(&document)
        .filter(|constraint| call.node().is_none_or(|node| ban::node_of(constraint) == Some(node)))
        .filter_map(Element::id)
        .filter(|id| id.starts_with("cli-") && is_expired(&document, id, &now))
        .map(str::to_owned)
        .collect();
    remove_each(call, &ids)
}

fn remove_each(call: &mut Invocation, ids: &[String]) -> Result<CommandOutput, ToolOutput> {
    for id in ids {
        remove(call, id)?;
    }
    Ok(removal_report(call, ids))
}

fn removal_report(call: &Invocation, ids: &[String]) -> CommandOutput {
    let mut text = String::new();
    if !call.is_quiet() {
        for id in ids {
            let _infallible = writeln!(text, "Removing constraint: {id}");
        }
    }
    CommandOutput::text(text)
}

#[cfg(test)]
mod tests {
    use super::super::testing::document;
    use super::{ConstraintSpec, cli_constraints, is_expired};

    #[test]
    fn constraints_are_named_and_shaped_as_established_tools_expect() {
        let mut spec = ConstraintSpec { resource: "A", node: "ser2", promoted: false, until: None };
        assert_eq!(
            spec.prefer().to_xml_compact(),
            r#"<rsc_location id="cli-prefer-A" rsc="A" role="Started" node="ser2" score="INFINITY"/>"#
        );
        spec.promoted = true;
        spec.until = Some("2026-11-21 03:25:01Z");
        assert_eq!(
            spec.ban().to_xml_compact(),
            r##"<rsc_location id="cli-ban-A-on-ser2" rsc="A" role="Promoted"><rule id="cli-ban-A-on-ser2-rule" score="-INFINITY" boolean-op="and"><expression id="cli-ban-A-on-ser2-expr" attribute="#uname" operation="eq" value="ser2" type="string"/><date_expression id="cli-ban-A-on-ser2-lifetime" operation="lt" end="2026-11-21 03:25:01Z"/></rule></rsc_location>"##
        );
    }

    #[test]
    fn only_constraints_of_these_commands_are_cleared() {
        let mut document = document();
        let spec = ConstraintSpec {
            resource: "A",
            node: "ser2",
            promoted: false,
            until: Some("2020-01-01 00:00:00Z"),
        };
        document.at_mut(&["configuration", "constraints"]).unwrap().push(spec.prefer());
        assert_eq!(cli_constraints(&document, "A", None, false), ["cli-prefer-A"]);
        assert_eq!(cli_constraints(&document, "A", Some("ser2"), false), ["cli-prefer-A"]);
        assert!(cli_constraints(&document, "A", Some("ser1"), false).is_empty());
        assert_eq!(cli_constraints(&document, "G", Some("ser3"), false), ["cli-ban-G-on-ser3"]);
        assert!(is_expired(&document, "cli-prefer-A", "2026-01-01 00:00:00Z"));
        assert!(!is_expired(&document, "cli-ban-G-on-ser3", "2026-01-01 00:00:00Z"));
    }
}
