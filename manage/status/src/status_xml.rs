//! Formats the cluster state like `crm_mon --output-as=xml`. Agents and exporters match the output
//! line by line, so the order of attributes matters.

use crate::exit_codes::{execution_status, exit_status};
use crate::failures::FailedAction;
use crate::scope::Scope;
use crate::seen::ClusterSnapshot;
use cib::Element;
use pengine::status::{BanStatus, NodeKind, NodeStatus, ResourceKind, ResourceStatus, Status};

use crate::facts as monitor;
use crate::summary_text;

fn boolean(yes: bool) -> &'static str {
    if yes { "true" } else { "false" }
}

/// Returns `<resources>`.
pub fn resources(status: &Status, scope: Scope<'_>) -> Element {
    resources_of(status, status.resources.iter(), scope)
}

/// Returns `<resources>` with only the resources that are not fully active.
pub fn inactive_resources(status: &Status, scope: Scope<'_>) -> Element {
    let idle = status.resources.iter().filter(|resource| !resource.fully_active);
    resources_of(status, idle, scope)
}

/// Returns the element of one resource or instance, with its children.
pub fn instance(status: &Status, resource: &ResourceStatus) -> Option<Element> {
    one(status, resource, Scope::default())
}

fn resources_of<'a>(
    status: &Status,
    shown: impl Iterator<Item = &'a ResourceStatus>,
    scope: Scope<'_>,
) -> Element {
    let mut all = Element::new("resources");
    let listed = shown.filter(|resource| crate::status_text::is_listed(resource));
    for resource in listed.filter(|resource| scope.has_top_level(resource)) {
        one(status, resource, scope).into_iter().for_each(|element| all.push(element));
    }
    all
}

/// Returns the element for a resource and its children, or `None` if `scope` excludes it.
fn one(status: &Status, resource: &ResourceStatus, scope: Scope<'_>) -> Option<Element> {
    let mut element = undescribed(status, resource, scope)?;
    if let Some(text) = scope.description(resource) {
        element.set("description", text);
    }
    Some(element)
}

fn undescribed(status: &Status, resource: &ResourceStatus, scope: Scope<'_>) -> Option<Element> {
    let scope = scope.within(resource)?;
    let element = match &resource.kind {
        ResourceKind::Primitive => return Some(primitive(status, resource)),
        ResourceKind::Group => {
            // Pacemaker counts the members from the first one that is shown.
            let members = resource.children.iter().skip_while(|one| scope.within(one).is_none());
            Element::new("group")
                .with("id", resource.id.as_str())
                .with("number_resources", members.count().to_string())
                .with("maintenance", boolean(resource.maintenance))
                .with("managed", boolean(resource.managed))
                .with("disabled", boolean(is_disabled(resource)))
        }
        ResourceKind::Clone { promotable, unique } => {
            let mut clone = Element::new("clone")
                .with("id", resource.id.as_str())
                .with("multi_state", boolean(*promotable))
                .with("unique", boolean(*unique))
                .with("maintenance", boolean(resource.maintenance))
                .with("managed", boolean(resource.managed))
                .with("disabled", boolean(is_disabled(resource)))
                .with("failed", boolean(resource.failed))
                .with("failure_ignored", boolean(resource.failure_ignored));
            // If the clone has no target role, use that of its first instance.
            let instance = resource.children.first();
            let its_own = resource.target_role_given.as_ref();
            if let Some(target) =
                its_own.or(instance.and_then(|one| one.target_role_given.as_ref()))
            {
                clone.set("target_role", target.as_str());
            }
            clone
        }
        ResourceKind::Bundle { launcher, image, unique } => Element::new("bundle")
            .with("id", resource.id.as_str())
            .with("type", launcher.as_str())
            .with("image", image.as_str())
            .with("unique", boolean(*unique))
            .with("maintenance", boolean(resource.maintenance))
            .with("managed", boolean(resource.managed))
            .with("failed", boolean(resource.failed)),
        ResourceKind::Replica { number, .. } => {
            Element::new("replica").with("id", number.to_string())
        }
    };
    let mut element = element;
    for child in &resource.children {
        let Some(scope) = scope_of_child(resource, child, scope) else { continue };
        one(status, child, scope).into_iter().for_each(|part| element.push(part));
    }
    let limited = !scope.nodes.is_empty() || !scope.resources.is_empty();
    (!limited || element.children().next().is_some()).then_some(element)
}

/// Returns the scope to use for a child of `parent`, or `None` if the child is not shown.
///
/// The node filter selects whole instances and replicas. The resource filter selects whole
/// instances too.
fn scope_of_child<'a>(
    parent: &ResourceStatus,
    child: &ResourceStatus,
    scope: Scope<'a>,
) -> Option<Scope<'a>> {
    match parent.kind {
        ResourceKind::Clone { .. } => {
            let is_shown = scope.matches_node(child) && scope.within(child).is_some();
            is_shown.then_some(Scope { resources: &[], ..scope })
        }
        ResourceKind::Bundle { .. } => scope.matches_node(child).then_some(scope),
        ResourceKind::Primitive | ResourceKind::Group | ResourceKind::Replica { .. } => Some(scope),
    }
}

/// Returns `true` if the target role keeps the resource stopped or unpromoted.
fn is_disabled(resource: &ResourceStatus) -> bool {
    resource.target_role.is_some()
}

/// Returns `<resource>`, including the nodes on which it runs.
fn primitive(status: &Status, resource: &ResourceStatus) -> Element {
    let under_way = resource.pending.as_deref().and_then(crate::rows::pending_state);
    let mut element = Element::new("resource")
        .with("id", resource.name.as_str())
        .with("resource_agent", resource.agent.as_str())
        .with("role", under_way.unwrap_or(&resource.role));
    if let Some(target) = &resource.target_role_given {
        element.set("target_role", target.as_str());
    }
    element.set("active", boolean(resource.active));
    element.set("orphaned", boolean(resource.orphaned));
    element.set("blocked", boolean(resource.blocked));
    element.set("maintenance", boolean(resource.maintenance));
    element.set("managed", boolean(resource.managed));
    element.set("failed", boolean(resource.failed));
    element.set("failure_ignored", boolean(resource.failure_ignored));
    element.set("nodes_running_on", resource.nodes.len().to_string());
    if resource.pending.is_some() && under_way.is_none() {
        element.set("pending", "Monitoring");
    }
    if let Some(node) = &resource.locked_to {
        element.set("locked_to", node.as_str());
    }
    for name in &resource.nodes {
        let node = status.nodes.iter().find(|node| node.name == *name);
        element.push(
            Element::new("node")
                .with("name", name.as_str())
                .with("id", node.map_or("", |node| node.id.as_str()))
                .with("cached", boolean(node.is_some_and(|node| node.online))),
        );
    }
    element
}

/// Returns `<nodes>`. If `resources` is given, each node contains its active resources in that
/// scope.
pub fn nodes<'a>(
    status: &Status,
    shown: impl Iterator<Item = &'a NodeStatus>,
    resources: Option<Scope<'_>>,
) -> Element {
    let mut all = Element::new("nodes");
    for node in shown {
        let mut element = self::node(node);
        if let Some(scope) = resources {
            for resource in crate::status_text::primitives_on_node(node, status, scope) {
                let unfiltered = Scope { resources: &[], ..scope };
                one(status, resource, unfiltered).into_iter().for_each(|part| element.push(part));
            }
        }
        all.push(element);
    }
    all
}

/// Returns the `type` of a node. `ping` is Pacemaker's type for a node that only votes, so the
/// output stays valid for programs that check it against Pacemaker's schema.
fn node_type(kind: NodeKind) -> &'static str {
    match kind {
        NodeKind::Member => "member",
        NodeKind::Remote | NodeKind::Guest => "remote",
        NodeKind::Arbitrator => "ping",
    }
}

fn node(node: &NodeStatus) -> Element {
    let mut element = Element::new("node")
        .with("name", node.name.as_str())
        .with("id", node.id.as_str())
        .with("online", boolean(node.online))
        .with("standby", boolean(node.standby))
        .with("standby_onfail", boolean(node.standby_on_fail))
        .with("maintenance", boolean(node.maintenance))
        .with("pending", boolean(node.pending))
        .with("unclean", boolean(node.unclean))
        .with("health", node.health.as_str());
    if let Some(feature_set) = crate::node_text::feature_set(node) {
        element.set("feature_set", feature_set);
    }
    element.set("shutdown", boolean(node.shutdown));
    element.set("expected_up", boolean(node.expected_up));
    element.set("is_dc", boolean(node.dc));
    element.set("resources_running", node.running.len().to_string());
    element.set("type", node_type(node.kind));
    if let Some(container) = &node.container {
        element.set("id_as_resource", container.as_str());
    }
    element
}

/// Returns `<summary>`.
pub fn summary(cib: &Element, seen: &ClusterSnapshot) -> Element {
    let s = &seen.summary;
    let mut all = Element::new("summary");
    all.push(Element::new("stack").with("type", s.stack.as_deref().unwrap_or("unknown")));
    let mut dc = Element::new("current_dc").with("present", boolean(s.dc.is_some()));
    if let Some((name, id)) = &s.dc {
        dc.set("version", s.dc_version.as_deref().unwrap_or_default());
        dc.set("name", name.as_str());
        dc.set("id", id.as_str());
        dc.set("with_quorum", boolean(s.quorate));
        dc.set("mixed_version", "false");
    }
    all.push(dc);
    all.push(Element::new("last_update").with("time", summary_text::now()));
    let text = |value: &Option<String>| value.clone().unwrap_or_default();
    all.push(
        Element::new("last_change")
            .with("time", text(&s.last_change.at))
            .with("user", text(&s.last_change.user))
            .with("client", text(&s.last_change.client))
            .with("origin", text(&s.last_change.node)),
    );
    all.push(Element::new("nodes_configured").with("number", s.nodes_configured.to_string()));
    all.push(
        Element::new("resources_configured")
            .with("number", s.instances.to_string())
            .with("disabled", s.disabled.to_string())
            .with("blocked", s.blocked.to_string()),
    );
    all.push(options(cib, seen));
    all
}

fn options(cib: &Element, seen: &ClusterSnapshot) -> Element {
    let on = |name: &str, usual: bool| {
        boolean(crate::summary::property(cib, name).map_or(usual, model::is_true))
    };
    let milliseconds = |name: &str, usual: &str| {
        let text = crate::summary::property(cib, name).unwrap_or(usual);
        text.parse::<model::Interval>().map_or(0, |interval| interval.0).to_string()
    };
    Element::new("cluster_options")
        .with("stonith-enabled", boolean(seen.summary.fencing))
        .with("symmetric-cluster", on("symmetric-cluster", true))
        .with(
            "no-quorum-policy",
            crate::summary::property(cib, "no-quorum-policy").unwrap_or("stop"),
        )
        .with("maintenance-mode", boolean(seen.summary.maintenance))
        .with("stop-all-resources", on("stop-all-resources", false))
        .with("stonith-timeout-ms", milliseconds("stonith-timeout", "60s"))
        .with("priority-fencing-delay-ms", milliseconds("priority-fencing-delay", "0"))
}

/// Returns `<node_attributes>`; `None` when there are none to show.
pub fn attributes<'a>(
    cib: &Element,
    nodes: impl Iterator<Item = &'a NodeStatus>,
) -> Option<Element> {
    let mut all = Element::new("node_attributes");
    for node in nodes.filter(|node| node.online) {
        let mut element = Element::new("node").with("name", node.name.as_str());
        let attributes = monitor::attributes(cib, node).into_iter();
        for attribute in attributes.filter(|attribute| !attribute.name.starts_with('#')) {
            let mut one = Element::new("attribute")
                .with("name", attribute.name)
                .with("value", attribute.value);
            if let Some(expected) = attribute.expected {
                one.set("expected", expected.to_string());
            }
            element.push(one);
        }
        non_empty(element).into_iter().for_each(|element| all.push(element));
    }
    non_empty(all)
}

/// Returns `<node_history>`.
pub fn history(
    cib: &Element,
    status: &Status,
    wanted: &monitor::HistoryFilter<'_>,
) -> Option<Element> {
    let mut all = Element::new("node_history");
    for node in monitor::histories(cib, status, wanted)? {
        let mut element = Element::new("node").with("name", node.name);
        for resource in node.resources {
            let mut one = Element::new("resource_history")
                .with("id", resource.id)
                .with("orphan", boolean(resource.orphaned))
                .with("migration-threshold", resource.threshold);
            if let Some(count) = resource.fail_count {
                one.set("fail-count", count);
            }
            if let Some(last) = resource.last_failure {
                one.set("last-failure", crate::clock::local_text(last));
            }
            for operation in resource.operations {
                one.push(operation_history(operation));
            }
            element.push(one);
        }
        all.push(element);
    }
    Some(all)
}

/// Returns `<operation_history>`. Reads the attributes in a single pass, because there may be
/// thousands of operations.
fn operation_history(operation: &Element) -> Element {
    let (mut call, mut rc, mut interval) = ("", "", "");
    let (mut changed, mut took, mut waited) = (None, None, None);
    for (name, value) in operation.attributes() {
        match name {
            "call-id" => call = value,
            "rc-code" => rc = value,
            "interval" => interval = value,
            "last-rc-change" => changed = value.parse().ok(),
            "exec-time" => took = Some(value),
            "queue-time" => waited = Some(value),
            _ => {}
        }
    }
    let rc = rc.parse().unwrap_or(0);
    let mut shown = Element::new("operation_history")
        .with("call", call)
        .with("task", monitor::task(operation))
        .with("rc", rc.to_string())
        .with("rc_text", exit_status(rc).1);
    if !matches!(interval, "" | "0") {
        shown.set("interval", format!("{interval}ms"));
    }
    if let Some(at) = changed {
        shown.set("last-rc-change", crate::clock::local_text(at));
    }
    for (name, time) in [("exec-time", took), ("queue-time", waited)] {
        if let Some(time) = time {
            shown.set(name, format!("{time}ms"));
        }
    }
    shown
}

/// Returns `<failures>`; `None` when nothing failed.
pub fn failures(failed: &[FailedAction]) -> Option<Element> {
    let mut all = Element::new("failures");
    for failure in failed {
        let key = format!("{}_{}_{}", failure.resource, failure.operation, failure.interval_ms);
        let mut element = Element::new("failure")
            .with("op_key", key)
            .with("node", failure.node.as_str())
            .with("exitstatus", exit_status(failure.result).1)
            .with("exitreason", failure.reason.as_str())
            .with("exitcode", failure.result.to_string())
            .with("call", failure.call.to_string())
            .with("status", execution_status(failure.status));
        if let Some(at) = failure.at.and_then(|at| jiff::Timestamp::from_second(at).ok()) {
            let at = at.to_zoned_datetime(crate::clock::zone().clone());
            let form =
                if at.offset().is_zero() { "%Y-%m-%d %H:%M:%SZ" } else { "%Y-%m-%d %H:%M:%S %:z" };
            element.set("last-rc-change", at.strftime(form).to_string());
            element.set("queued", failure.queued_ms.to_string());
            element.set("exec", failure.took_ms.to_string());
            element.set("interval", failure.interval_ms.to_string());
            element.set("task", failure.operation.as_str());
        }
        all.push(element);
    }
    non_empty(all)
}

/// Returns `<tickets>`; `None` when there are none.
pub fn tickets(cib: &Element, status: &Status) -> Option<Element> {
    let states = cib.at(&["status", "tickets"]);
    let mut all = Element::new("tickets");
    for ticket in &status.tickets {
        let mut element = Element::new("ticket")
            .with("id", ticket.id.as_str())
            .with("status", if ticket.granted { "granted" } else { "revoked" })
            .with("standby", boolean(ticket.standby));
        if let Some(last) = ticket.last_granted {
            element.set("last-granted", crate::clock::local_text(last));
        }
        let state = states.and_then(|states| states.find_id(&ticket.id));
        for (name, value) in state.into_iter().flat_map(Element::attributes) {
            if !matches!(name, "id" | "status" | "standby" | "last-granted" | "expires") {
                element.set(name, value);
            }
        }
        all.push(element);
    }
    non_empty(all)
}

/// Returns a `<bans>` element with the bans whose ids begin with `prefix`, or `None` if there are
/// no such bans.
pub fn bans(status: &Status, scope: Scope<'_>, prefix: &str) -> Option<Element> {
    let mut all = Element::new("bans");
    let is_shown = |ban: &&BanStatus| scope.has_ban(status, ban) && ban.id.starts_with(prefix);
    for ban in status.bans.iter().filter(is_shown) {
        all.push(
            Element::new("ban")
                .with("id", ban.id.as_str())
                .with("resource", ban.resource.as_str())
                .with("node", ban.node.as_str())
                .with("weight", ban.weight.to_string())
                .with("promoted-only", boolean(ban.promoted_only))
                .with("master_only", boolean(ban.promoted_only)),
        );
    }
    non_empty(all)
}

/// Returns all sections that `crm_mon --output-as=xml` and `pcs status xml` show.
pub fn everything(cib: &Element, seen: &ClusterSnapshot) -> Vec<Element> {
    let status = &seen.status;
    let mut all = vec![
        summary(cib, seen),
        nodes(status, status.nodes.iter(), None),
        resources(status, Scope::default()),
    ];
    all.extend(attributes(cib, status.nodes.iter()));
    all.extend(history(cib, status, &monitor::HistoryFilter::default()));
    all.extend(failures(&crate::monitor_text::failures(status, Scope::default())));
    all.extend(tickets(cib, status));
    all.extend(bans(status, Scope::default(), ""));
    all
}

/// Returns `list` if it has children, and `None` otherwise.
fn non_empty(list: Element) -> Option<Element> {
    let empty = list.children().next().is_none();
    (!empty).then_some(list)
}
