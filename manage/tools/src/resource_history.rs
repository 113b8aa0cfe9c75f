//! The `crm_resource` commands that list and clear operation histories and inject failures.

use std::collections::HashMap;
use std::fmt::Write as _;

use cib::Element;
use model::{ExecStatus, ExitCode};
use pengine::status::{ResourceStatus, Status};
use status::exit_codes::execution_status;
use status::facts;
use wire::tools::action::{Kind, Target};

use super::answer::ToolOutput;
use super::frame;
use super::resource_call::{
    CommandOutput, Invocation, check_node_exists, fail, find, live, no_controller,
};
use super::resource_queries::{check, locations, primitives};

/// Runs `--list-operations`, which covers only nodes that are online or wait to be fenced, or
/// `--list-all-operations` if `all` is `true`.
pub(super) fn operations(call: &mut Invocation, all: bool) -> Result<CommandOutput, ToolOutput> {
    let document = call.document()?;
    let status = call.seen(&document)?.status;
    let wanted = call.options.value("resource").map(str::to_owned);
    let node = call.node().map(str::to_owned);
    check_node_exists(&status, node.as_deref())?;
    let lost = facts::lost_nodes(&status);
    let named = by_name(&status.resources);
    let mut text = String::new();
    let mut list = Element::new("operations");
    let states = document.child("status").into_iter().flat_map(|s| s.children_named("node_state"));
    for state in states {
        let name = state.get("uname").or(state.id()).unwrap_or_default();
        let online = status.nodes.iter().any(|known| known.name == name && known.online);
        let may_be_active = online || (status.fencing && lost.contains(name));
        if !(all || may_be_active) || node.as_ref().is_some_and(|node| node != name) {
            continue;
        }
        let resources = state.at(&["lrm", "lrm_resources"]).into_iter().flat_map(Element::children);
        for resource in resources {
            let id = resource.id().unwrap_or_default();
            if wanted.as_ref().is_some_and(|wanted| wanted != id) {
                continue;
            }
            let head = headline(&named, id, &status);
            let mut sorted: Vec<&Element> = resource.children_named("lrm_rsc_op").collect();
            sorted.sort_by_key(|operation| facts::call_number(operation));
            let since = if all { 0 } else { active_since(&sorted) };
            for operation in sorted.into_iter().skip(since) {
                let shown = Operation::of(operation, name);
                let _infallible = writeln!(text, "{head}: {}", shown.text());
                list.push(shown.xml(id, &agent(resource)));
            }
        }
    }
    let xml = if text.is_empty() { Vec::new() } else { vec![list] };
    Ok(CommandOutput { text, xml, ..CommandOutput::default() })
}

/// Returns `CLASS:PROVIDER:TYPE`, with an empty provider if the class has none.
fn agent(resource: &Element) -> String {
    ["class", "provider", "type"].map(|key| resource.get(key).unwrap_or_default()).join(":")
}

/// Returns the index of the first operation of a resource's current activation.
///
/// That is the last start, or else the last operation that implies a start, but never before the
/// end of the last stop.
fn active_since(operations: &[&Element]) -> usize {
    let last = |test: &dyn Fn(&Element) -> bool| operations.iter().rposition(|op| test(op));
    let is = |operation: &Element, tasks: &[&str]| {
        operation.get("operation").is_some_and(|task| tasks.contains(&task))
    };
    let works = |operation: &Element| matches!(operation.get("rc-code"), Some("0" | "8"));
    let stopped = last(&|op| is(op, &["stop"]));
    let started = last(&|op| is(op, &["start", "migrate_from"]))
        .or_else(|| last(&|op| is(op, &["promote", "demote"])))
        .or_else(|| last(&|op| is(op, &["monitor"]) && works(op)));
    started.unwrap_or(0).max(stopped.map_or(0, |stop| stop + 1))
}

/// Indexes the primitives by id and name. Among instances with the same key, active and promoted
/// ones are preferred.
fn by_name(all: &[ResourceStatus]) -> HashMap<&str, &ResourceStatus> {
    let alive = |one: &ResourceStatus| (one.active, one.role == "Promoted");
    let mut found: HashMap<&str, &ResourceStatus> = HashMap::new();
    for primitive in all.iter().flat_map(primitives) {
        for name in [primitive.id.as_str(), primitive.name.as_str()] {
            let known = found.entry(name).or_insert(primitive);
            if alive(primitive) >= alive(known) {
                *known = primitive;
            }
        }
    }
    found
}

/// Returns a resource's status line without its node, used as the prefix of each of its operations.
fn headline(named: &HashMap<&str, &ResourceStatus>, id: &str, status: &Status) -> String {
    let of_instance = model::split_instance(id).and_then(|(base, _)| named.get(base));
    let primitive = of_instance.or_else(|| named.get(id));
    primitive.map_or_else(|| id.to_owned(), |one| status::status_text::state_line(one, status))
}

/// An entry in an operation history.
struct Operation<'a> {
    node: &'a str,
    key: &'a str,
    call: &'a str,
    rc: &'a str,
    changed: Option<String>,
    exec: Option<&'a str>,
    /// The execution status (`op-status`).
    status: i32,
}

impl<'a> Operation<'a> {
    fn of(operation: &'a Element, node: &'a str) -> Self {
        let get = |key: &str| operation.get(key);
        let status = get("op-status").and_then(|s| s.parse().ok()).unwrap_or(0);
        Self {
            node,
            key: get("operation_key").or(operation.id()).unwrap_or_default(),
            call: get("call-id").unwrap_or("-1"),
            rc: get("rc-code").unwrap_or_default(),
            changed: get("last-rc-change")
                .and_then(|s| s.parse().ok())
                .filter(|seconds| *seconds > 0)
                .map(status::clock::local_text),
            exec: get("exec-time"),
            status,
        }
    }

    fn text(&self) -> String {
        let changed = self.changed.as_ref().map(|at| format!(", last-rc-change='{at}'"));
        let exec = self.exec.map(|ms| format!(", exec={ms}ms")).filter(|_| changed.is_some());
        format!(
            "{} (node={}, call={}, rc={}{}{}): {}",
            self.key,
            self.node,
            self.call,
            self.rc,
            changed.unwrap_or_default(),
            exec.unwrap_or_default(),
            // Agents look for `pending` and `complete`, so the text keeps these words.
            ExecStatus::from_code(self.status).text()
        )
    }

    fn xml(&self, resource: &str, agent: &str) -> Element {
        let mut element = Element::new("operation")
            .with("op", self.key)
            .with("node", self.node)
            .with("call", self.call)
            .with("rc", self.rc)
            .with("status", execution_status(self.status))
            .with("rsc", resource)
            .with("agent", agent);
        if let Some(at) = &self.changed {
            element.set("last-rc-change", at.as_str());
            if let Some(exec) = self.exec {
                element.set("exec-time", exec);
            }
        }
        element
    }
}

/// Returns the outermost group or clone that contains `element`, or `element` itself.
fn collective<'a>(document: &'a Element, element: &'a Element) -> &'a Element {
    let mut whole = element;
    while let Some(above) = whole.id().and_then(|id| pcs::resource::parent(document, id)) {
        whole = above;
    }
    whole
}

/// Returns the `(primitive, node)` pairs whose history a cleanup affects.
fn cleanup_targets(
    document: &Element,
    whole: Option<&Element>,
    node: Option<&str>,
) -> Vec<(String, String)> {
    // An orphan is not in the configuration, so only its own ID selects it.
    let wanted = whole.and_then(Element::id).map(|id| (id, pengine::history_ids(document, id)));
    let mut found = Vec::new();
    let states = document.child("status").into_iter().flat_map(|s| s.children_named("node_state"));
    for state in states {
        let name = state.get("uname").or(state.id()).unwrap_or_default();
        if node.is_some_and(|node| node != name) {
            continue;
        }
        let resources = state.at(&["lrm", "lrm_resources"]).into_iter().flat_map(Element::children);
        for id in resources.filter_map(Element::id) {
            let base = find(document, id).and_then(Element::id).unwrap_or(id);
            let is_wanted = |(own, parts): &(&str, Vec<String>)| {
                *own == base || parts.iter().any(|p| p == base)
            };
            if wanted.as_ref().is_none_or(is_wanted) {
                found.push((id.to_owned(), name.to_owned()));
            }
        }
    }
    found
}

/// Returns a placeholder element if `id` has an operation history but is no longer configured.
fn orphan(document: &Element, id: &str) -> Option<Element> {
    let histories = document.child("status")?.descendants().filter(|e| e.name() == "lrm_resource");
    let mut known = histories.filter_map(Element::id);
    let gone = find(document, id).is_none() && known.any(|known| known == id);
    gone.then(|| Element::new("primitive").with("id", id))
}

/// Runs `--cleanup` if `only_failed` is `true`, and `--refresh` otherwise.
pub(super) fn clean_up(
    call: &mut Invocation,
    only_failed: bool,
) -> Result<CommandOutput, ToolOutput> {
    let document = call.document()?;
    let whole = if call.options.has("resource") {
        let element = match orphan(&document, call.resource()?) {
            Some(element) => element,
            None => call.element(&document)?,
        };
        let whole =
            if call.options.has("force") { &element } else { collective(&document, &element) };
        Some(whole.clone())
    } else {
        None
    };
    let node = call.node().map(str::to_owned);
    check_node(&document, node.as_deref())?;
    let operation = call.options.value("operation").map(str::to_owned);
    let interval = match call.options.value("interval") {
        Some(text) => Some(frame::milliseconds(text).ok_or_else(|| {
            fail(ExitCode::Usage, format!("invalid interval `{text}`; write 10s, 500ms, 1min"))
        })?),
        None => None,
    };
    let targets = cleanup_targets(&document, whole.as_ref(), node.as_deref());
    if !call.is_live()? {
        if whole.is_none() && !only_failed {
            let on = node.unwrap_or_else(|| "all nodes".to_owned());
            return Ok(CommandOutput::text(format!(
                "Dry run: skipping clean-up of {on} due to CIB_file\n"
            )));
        }
        let mut remark = String::new();
        for (resource, node) in &targets {
            let _infallible = writeln!(
                remark,
                "Dry run: skipping clean-up of {resource} on {node} due to CIB_file"
            );
        }
        return Ok(CommandOutput { stderr: remark, ..CommandOutput::default() });
    }
    let target = Target {
        resource: whole.as_ref().and_then(Element::id).unwrap_or_default().to_owned(),
        node: node.clone().unwrap_or_default(),
        interval_ms: operation.as_ref().and(interval),
        operation: operation.unwrap_or_default(),
    };
    let kind = if only_failed { Kind::Cleanup(target) } else { Kind::Refresh(target) };
    act(kind)?;
    let mut text = String::new();
    if whole.is_none() {
        let on =
            node.as_ref().map_or_else(|| "all nodes".to_owned(), |node| format!("node {node}"));
        let _infallible = writeln!(text, "Cleaned up all resources on {on}");
    }
    for (resource, node) in targets.iter().filter(|_| whole.is_some()) {
        let _infallible = writeln!(text, "Cleaned up {resource} on {node}");
    }
    let mut xml = Vec::new();
    // A cleanup does not start a resource that is disabled or unmanaged, so name these settings.
    if let Some(id) = whole.as_ref().and_then(Element::id) {
        let status = facts::seen(&document).status;
        xml.push(check(&document, &status, id, node.as_deref(), &mut text));
    }
    if call.is_quiet() {
        text.clear();
    }
    Ok(CommandOutput { text, xml, ..CommandOutput::default() })
}

fn check_node(document: &Element, node: Option<&str>) -> Result<(), ToolOutput> {
    let Some(node) = node else { return Ok(()) };
    if status::nodes::known(document).iter().any(|known| known.name == node) {
        return Ok(());
    }
    Err(fail(
        ExitCode::NoSuch,
        format!("Node '{node}' not found\nError performing operation: {}", ExitCode::NoSuch),
    ))
}

fn act(kind: Kind) -> Result<(), ToolOutput> {
    let outcome = live()?.act(kind).map_err(|error| no_controller(&error))?;
    match ExitCode::from_code(outcome.code) {
        ExitCode::Ok => Ok(()),
        code => Err(fail(code, format!("{}\nError performing operation: {code}", outcome.message))),
    }
}

/// Runs `--fail`.
pub(super) fn fail_resource(call: &mut Invocation) -> Result<CommandOutput, ToolOutput> {
    let id = call.resource()?.to_owned();
    let document = call.document()?;
    // The containers and connections that the scheduler adds are not in the configuration.
    let is_implicit = pengine::all_history_ids(&document).contains(&id)
        || pengine::remote_nodes(&document).contains_key(id.as_str());
    let element = match call.element(&document) {
        Err(_) if is_implicit => None,
        found => Some(found?),
    };
    let node = call.node().unwrap_or_default().to_owned();
    check_node(&document, Some(node.as_str()).filter(|node| !node.is_empty()))?;
    if let Some(element) = element.filter(|element| element.name() != "primitive") {
        return Err(fail(
            ExitCode::Usage,
            format!("'{id}' is a {}; specify the primitive to mark as failed", element.name()),
        ));
    }
    // Without `--node`, use the resource's node if it runs on exactly one.
    let node = if node.is_empty() {
        // A file does not show where the resource runs now.
        if !call.is_live()? {
            return Err(fail(ExitCode::Usage, "Must supply a node name with -N"));
        }
        let status = call.seen(&document)?.status;
        match locations(&status, &id).as_slice() {
            [only] => only.node.to_owned(),
            _ => node,
        }
    } else {
        node
    };
    act(Kind::Fail(Target { resource: id, node, ..Target::default() }))?;
    Ok(CommandOutput::default())
}

#[cfg(test)]
mod tests {
    use super::super::resource_call::find;
    use super::super::testing::document;
    use super::{Operation, by_name, cleanup_targets, collective, facts, headline};

    #[test]
    fn an_operation_has_the_format_that_agents_parse() {
        let document = document();
        let operation = document.descendants().find(|e| e.name() == "lrm_rsc_op").unwrap();
        let text = Operation::of(operation, "ser1").text();
        assert!(text.starts_with("A_start_0 (node=ser1, call=2, rc=0, last-rc-change='"), "{text}");
        assert!(text.ends_with("', exec=12ms): complete"), "{text}");
        let status = facts::seen(&document).status;
        let all = by_name(&status.resources);
        assert_eq!(headline(&all, "A", &status), "A\t(ocf:pacemaker:Dummy):\t Started");
        assert_eq!(headline(&all, "B", &status), "B\t(ocf:heartbeat:Dummy):\t Stopped (disabled)");
        assert_eq!(headline(&all, "nobody", &status), "nobody");
        let mut starting = status.resources.clone();
        for resource in &mut starting {
            resource.pending = Some("start".to_owned());
        }
        let all = by_name(&starting);
        assert_eq!(headline(&all, "A", &status), "A\t(ocf:pacemaker:Dummy):\t Starting");
    }

    #[test]
    fn cleanup_of_a_group_member_covers_the_whole_group() {
        let document = document();
        let whole = collective(&document, find(&document, "G1").unwrap());
        assert_eq!(whole.id(), Some("G"));
        let pair = |r: &str, n: &str| (r.to_owned(), n.to_owned());
        assert_eq!(
            cleanup_targets(&document, Some(whole), None),
            [pair("G1", "ser1"), pair("G2", "ser1")]
        );
        let one = find(&document, "A").unwrap();
        assert_eq!(cleanup_targets(&document, Some(one), Some("ser3")), [pair("A", "ser3")]);
    }
}
