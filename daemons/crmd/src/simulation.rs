//! Simulates the execution of a transition graph and writes the results to the status section of
//! the CIB.

mod histories;

use std::collections::BTreeMap;

use crate::core::graph::{ActionKind, GraphAction, TransitionGraph};
use crate::core::runner::{Runner, StartOutcome};
use crate::core::task::Task;
use cib::Element;
use model::{AgentAction, WallTime};
use pengine::status::{ResourceKind, ResourceStatus, Status};

use histories::Histories;

/// An operation result to inject, written as `RESOURCE_TASK_INTERVAL@NODE=RC`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Spec {
    pub resource: String,
    pub task: String,
    pub interval_ms: u64,
    pub node: String,
    pub rc: i32,
}

/// The error returned when a string cannot be parsed as a [`Spec`].
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "`{0}` is not a valid operation; write RESOURCE_TASK_INTERVAL@NODE=RC, like \
     web_monitor_10000@node1=7"
)]
pub struct InvalidSpec(String);

impl Spec {
    /// Parses `RESOURCE_TASK_INTERVAL@NODE=RC`.
    pub fn parse(text: &str) -> Result<Self, InvalidSpec> {
        let refuse = || InvalidSpec(text.to_owned());
        let (operation, rest) = text.split_once('@').ok_or_else(refuse)?;
        let (node, rc) = rest.rsplit_once('=').ok_or_else(refuse)?;
        let (operation, interval) = operation.rsplit_once('_').ok_or_else(refuse)?;
        let tasks = ["migrate_to", "migrate_from"];
        let (resource, task) = tasks
            .iter()
            .find_map(|task| Some((operation.strip_suffix(&format!("_{task}"))?, *task)))
            .or_else(|| operation.rsplit_once('_'))
            .ok_or_else(refuse)?;
        Ok(Self {
            resource: resource.to_owned(),
            task: task.to_owned(),
            interval_ms: interval.parse().map_err(|_| refuse())?,
            node: node.to_owned(),
            rc: rc.parse().map_err(|_| refuse())?,
        })
    }
}

/// One step of a simulated transition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    /// An operation of a resource.
    Operation { resource: String, task: String, interval_ms: u64, node: String },
    /// A pseudo-action, which only orders other actions.
    Pseudo { task: String, node: Option<String> },
    /// An action that the controller performs itself.
    Cluster { task: String, resource: Option<String>, node: String },
    /// A node is fenced.
    Fencing { node: String, how: String },
    /// An injected failure of an operation.
    InjectedFailure { action: u64, rc: i32 },
    /// A change of a node attribute, caused by an injected failure.
    Attribute { name: String, value: String, node_id: String },
}

impl Step {
    /// Returns the output line for this step.
    pub fn text(&self) -> String {
        match self {
            Self::Operation { resource, task, interval_ms, node } => {
                let every =
                    if *interval_ms > 0 { format!("={interval_ms}") } else { String::new() };
                format!("  * Resource action: {resource:<15} {task}{every} on {node}")
            }
            Self::Pseudo { task, node } => {
                let place = node.as_ref().map_or(String::new(), |node| format!(" on {node}"));
                format!("  * Pseudo action:   {task}{place}")
            }
            Self::Cluster { task, resource, node } => {
                let about =
                    resource.as_ref().map_or(String::new(), |resource| format!(" for {resource}"));
                format!("  * Cluster action:  {task}{about} on {node}")
            }
            Self::Fencing { node, how } => format!("  * Fencing {node} ({how})"),
            Self::InjectedFailure { action, rc } => {
                format!("Pretending action {action} failed with rc={rc}")
            }
            Self::Attribute { name, value, node_id } => {
                format!("  * Injecting attribute {name}={value} into /node_state '{node_id}'")
            }
        }
    }
}

/// The result of a simulated transition.
#[derive(Debug)]
pub struct Outcome {
    /// The executed steps, in order.
    pub steps: Vec<Step>,
    /// `true` if no action is left waiting. After an injected failure, waiting actions are
    /// abandoned and do not count.
    pub complete: bool,
}

/// The class, provider and type of a resource agent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Agent {
    class: String,
    provider: Option<String>,
    kind: String,
}

impl Agent {
    /// Parses `CLASS:PROVIDER:TYPE` or `CLASS:TYPE`.
    fn of(text: &str) -> Option<Self> {
        let (class, rest) = text.split_once(':')?;
        let (provider, kind) = match rest.split_once(':') {
            Some((provider, kind)) if class == "ocf" => (Some(provider.to_owned()), kind),
            _ => (None, rest),
        };
        Some(Self { class: class.to_owned(), provider, kind: kind.to_owned() })
    }
}

/// The agent of each resource, by resource id and by history id. Includes the implicit resources of
/// bundles and guest nodes. Collective resources, such as groups, have no agent.
pub type AgentsByResource = BTreeMap<String, Option<Agent>>;

/// Returns the agents of all resources in a cluster, by resource name.
pub fn known(status: &Status) -> AgentsByResource {
    fn collect(resources: &[ResourceStatus], known: &mut AgentsByResource) {
        for resource in resources {
            collect(&resource.children, known);
            if matches!(resource.kind, ResourceKind::Replica { .. }) {
                continue;
            }
            let agent = Agent::of(&resource.agent);
            for name in [&resource.id, &resource.history_id] {
                known.entry(name.clone()).or_insert_with(|| agent.clone());
            }
        }
    }
    let mut known = AgentsByResource::new();
    collect(&status.resources, &mut known);
    known
}

/// Simulates a transition graph. `failures` lists the results to inject, and `known` maps resource
/// names to their agents.
pub fn execute(
    graph: TransitionGraph,
    document: &mut Element,
    failures: &[Spec],
    known: &AgentsByResource,
) -> Outcome {
    // Results carry the real time, even if another time is being simulated.
    let now = seconds_now();
    let mut runner = Runner::new(graph);
    let mut steps = Vec::new();
    let mut failed = false;
    let mut histories = Histories::default();
    runner.fire_all(|action| {
        let (lines, done) = act(action, document, &mut histories, failures, known, now);
        steps.extend(lines);
        failed |= !done;
        if done { StartOutcome::Done } else { StartOutcome::FailedLast }
    });
    let (_, in_flight, waiting, _) = runner.counts();
    Outcome { steps, complete: in_flight == 0 && (failed || waiting == 0) }
}

fn act(
    action: &GraphAction,
    document: &mut Element,
    histories: &mut Histories,
    failures: &[Spec],
    known: &AgentsByResource,
    now: i64,
) -> (Vec<Step>, bool) {
    let node = action.node.as_deref().unwrap_or_default();
    match action.kind {
        ActionKind::Pseudo => {
            let step = Step::Pseudo { task: action.key.clone(), node: action.node.clone() };
            (vec![step], true)
        }
        ActionKind::Cluster if action.task == Task::Fence => {
            let how = action.meta("stonith_action").unwrap_or("reboot").to_owned();
            if how != "on" {
                fence(document, node, action.node_uuid.as_deref());
                histories.forget(node);
            }
            (vec![Step::Fencing { node: node.to_owned(), how }], true)
        }
        ActionKind::Cluster => {
            let step = Step::Cluster {
                task: action.task.name().to_owned(),
                resource: action.resource.as_ref().map(|resource| resource.id.clone()),
                node: node.to_owned(),
            };
            (vec![step], true)
        }
        ActionKind::Resource => operation(action, document, histories, failures, known, now),
    }
}

/// Returns the name of an action's resource. For an instance of an anonymous clone, the name
/// includes the instance number only if `known` has no entry for the ID without it.
fn resource_name(action: &GraphAction, known: &AgentsByResource) -> String {
    let Some(resource) = &action.resource else { return String::new() };
    match &resource.long_id {
        Some(long) if !known.contains_key(&resource.id) && known.contains_key(long) => long.clone(),
        _ => resource.id.clone(),
    }
}

fn operation(
    action: &GraphAction,
    document: &mut Element,
    histories: &mut Histories,
    failures: &[Spec],
    known: &AgentsByResource,
    now: i64,
) -> (Vec<Step>, bool) {
    let node = action.node.as_deref().unwrap_or_default();
    let resource = resource_name(action, known);
    let interval = action.interval_ms();
    let mut steps = vec![Step::Operation {
        resource: resource.clone(),
        task: action.task.name().to_owned(),
        interval_ms: interval,
        node: node.to_owned(),
    }];
    let target = action.target_rc();
    // Deleting a history records no result.
    if action.task == Task::Delete {
        return (steps, true);
    }
    let spec = failures.iter().find(|spec| {
        (spec.resource == resource
            || action.resource.as_ref().is_some_and(|r| {
                r.id == spec.resource || r.long_id.as_deref() == Some(&spec.resource)
            }))
            && spec.task == action.task.name()
            && spec.interval_ms == interval
            && spec.node == node
    });
    let rc = spec.map_or(target, |spec| spec.rc);
    let done = rc == target;
    // Find or create the resource's history first, because the fail count is named after its ID.
    let history = histories.find(document, action, &resource).element;
    let history = history.id().unwrap_or(&resource).to_owned();
    if spec.is_some() {
        steps.push(Step::InjectedFailure { action: action.id.0, rc });
    }
    if spec.is_some() && counts_as_failure(rc, interval) {
        let operation = (history.as_str(), action.task.name(), interval);
        steps.extend(count_failure(document, node, action.node_uuid.as_deref(), operation, now));
    }
    let recorded =
        OperationResult { rc, failed: !done, reason: "User-injected result", now, digest: true };
    record(histories.find(document, action, &resource), action, &recorded);
    // Report any injected result as a failure that ends the transition, even if it equals the
    // expected result.
    (steps, spec.is_none())
}

struct OperationResult {
    rc: i32,
    failed: bool,
    /// The exit reason to record for a failure.
    reason: &'static str,
    now: i64,
    /// `true` if the operation's parameters are known, so that their digest can be recorded.
    digest: bool,
}

/// Returns a node's `<node_state>` element, creating it if necessary.
pub fn node_state<'a>(document: &'a mut Element, name: &str, id: Option<&str>) -> &'a mut Element {
    let status = document.child_or_insert("status");
    let known = status.children().any(|state| state.get("uname") == Some(name));
    if !known {
        status.push(Element::new("node_state").with("id", id.unwrap_or(name)).with("uname", name));
    }
    let found = status.children_mut().find(|state| state.get("uname") == Some(name));
    match found {
        Some(found) => found,
        None => unreachable!("the entry was made above"),
    }
}

fn record(history: histories::History<'_>, action: &GraphAction, result: &OperationResult) {
    let call_id = history.next_call();
    let element = history.element;
    let name = element.id().unwrap_or_default().to_owned();
    let node = action.node.clone().unwrap_or_default();
    let interval = action.interval_ms();
    // Record a reload as a start, because it leaves the resource in the same state.
    let task = match &action.task {
        Task::Agent(AgentAction::Reload | AgentAction::ReloadAgent) => "start",
        task => task.name(),
    };
    let operation_key = format!("{name}_{task}_{interval}");
    let migration = matches!(task, "migrate_to" | "migrate_from");
    let last = format!("{name}_last_0");
    // Like the executor, keep one entry for the last non-recurring operation. Migrations involve
    // two nodes and get their own entries.
    let ids = match (result.failed, interval) {
        _ if migration => vec![operation_key.clone()],
        (false, 0) if task == "notify" => {
            // Each kind of notification gets its own entry.
            let word = |name| action.meta(name).unwrap_or_default();
            vec![format!("{name}_{}_notify_{}_0", word("notify_type"), word("notify_operation"))]
        }
        (true, 0) => vec![format!("{name}_last_failure_0"), last],
        (true, _) => vec![format!("{name}_last_failure_0")],
        (false, 0) => vec![last],
        (false, _) => vec![operation_key.clone()],
    };
    let key = format!("{call_id}:-1:{}:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx", action.target_rc());
    let mut values = vec![
        ("operation_key", operation_key),
        ("operation", task.to_owned()),
        ("crm-debug-origin", "crm_simulate".to_owned()),
        ("crm_feature_set", "3.20.1".to_owned()),
        ("transition-key", key.clone()),
        ("transition-magic", format!("0:{};{key}", result.rc)),
        ("exit-reason", if result.failed { result.reason } else { "" }.to_owned()),
        ("on_node", node),
        ("call-id", call_id.to_string()),
        ("rc-code", result.rc.to_string()),
        ("op-status", "0".to_owned()),
        ("interval", interval.to_string()),
        ("last-rc-change", result.now.to_string()),
        ("exec-time", "0".to_owned()),
        ("queue-time", "0".to_owned()),
    ];
    if result.digest {
        values.push(("op-digest", pengine::operation_digest(&action.attributes, interval)));
    }
    if migration {
        for name in ["migrate_source", "migrate_target"] {
            values.extend(action.meta(name).map(|node| (name, node.to_owned())));
        }
    }
    // The controller gives a pending operation an entry of its own, which the result replaces.
    let pending = format!("{name}_{task}_0");
    element.retain_children(|entry| {
        entry.id() != Some(&pending) || !crate::core::history::is_pending(entry)
    });
    for id in ids {
        // Add the history entry only if it is missing. An existing entry is updated in place.
        if !element.children().any(|entry| entry.id() == Some(id.as_str())) {
            element.push(Element::new("lrm_rsc_op").with("id", id.as_str()));
        }
        for entry in element.children_mut().filter(|entry| entry.id() == Some(id.as_str())) {
            for (name, value) in &values {
                entry.set(name, value.as_str());
            }
        }
    }
}

/// Marks a node as down, and removes its history and transient attributes.
fn fence(document: &mut Element, node: &str, id: Option<&str>) {
    let state = node_state(document, node, id);
    set_down(state);
    state.set("crm-debug-origin", "simulate_fencing_action");
    state.retain_children(|child| !matches!(child.name(), "lrm" | "transient_attributes"));
}

/// Marks a node as cleanly shut down.
pub fn set_down(state: &mut Element) {
    set_state(state, ["false", "offline", "down", "down"]);
}

/// Marks a node as up.
pub fn set_up(state: &mut Element) {
    set_state(state, ["true", "online", "member", "member"]);
}

/// Marks a node as lost: it is out of the membership, but otherwise still appears online.
pub fn set_lost(state: &mut Element) {
    set_state(state, ["false", "online", "member", "member"]);
}

fn set_state(state: &mut Element, values: [&str; 4]) {
    for (name, value) in ["in_ccm", "crmd", "join", "expected"].into_iter().zip(values) {
        state.set(name, value);
    }
    state.set("crm-debug-origin", "crm_simulate");
}

/// Injects an operation result into a CIB, and updates the fail count if it is a failure. `known`
/// resolves resource names.
pub fn inject(
    document: &mut Element,
    spec: &Spec,
    known: &AgentsByResource,
) -> Result<Vec<Step>, String> {
    let agent = match known.get(&spec.resource) {
        Some(Some(agent)) => agent.clone(),
        Some(None) => {
            return Err(format!(
                "Resource {} is a group, clone or bundle and has no operations of its own; name a \
                 resource inside it",
                spec.resource
            ));
        }
        None => return Err(format!("Invalid resource name: {}", spec.resource)),
    };
    let id = document
        .at(&["configuration", "nodes"])
        .into_iter()
        .flat_map(Element::children)
        .find(|node| node.get("uname") == Some(spec.node.as_str()))
        .and_then(|node| node.id().map(str::to_owned));
    let mut attributes = std::collections::BTreeMap::new();
    attributes.insert("CRM_meta_interval".to_owned(), spec.interval_ms.to_string());
    attributes.insert("CRM_meta_op_target_rc".to_owned(), "0".to_owned());
    let action = GraphAction {
        id: crate::core::graph::ActionId(0),
        kind: ActionKind::Resource,
        task: spec.task.as_str().into(),
        key: format!("{}_{}_{}", spec.resource, spec.task, spec.interval_ms),
        internal_key: None,
        node: Some(spec.node.clone()),
        node_uuid: id.clone(),
        router_node: None,
        resource: Some(crate::core::graph::GraphResource {
            id: spec.resource.clone(),
            long_id: None,
            class: agent.class,
            provider: agent.provider,
            kind: agent.kind,
        }),
        attributes,
        downed: Vec::new(),
        maintenance: Vec::new(),
        may_wait: false,
    };
    let now = seconds_now();
    let mut steps = Vec::new();
    if counts_as_failure(spec.rc, spec.interval_ms) {
        let operation = (spec.resource.as_str(), spec.task.as_str(), spec.interval_ms);
        steps = count_failure(document, &spec.node, id.as_deref(), operation, now);
    }
    let result = OperationResult {
        rc: spec.rc,
        failed: spec.rc != 0,
        reason: "Simulated action result",
        now,
        digest: false,
    };
    record(Histories::default().find(document, &action, &spec.resource), &action, &result);
    Ok(steps)
}

/// Returns `true` if an injected result counts as a failure, regardless of the expected result.
/// Every result counts except success and, for a non-recurring operation, "not running".
fn counts_as_failure(rc: i32, interval_ms: u64) -> bool {
    rc != 0 && (rc != 7 || interval_ms > 0)
}

/// Updates the fail count of an operation in its node's attributes, as the controller does. A
/// failed stop or fatal start failure sets it to `INFINITY`, and any other failure adds 1.
fn count_failure(
    document: &mut Element,
    node: &str,
    id: Option<&str>,
    (resource, task, interval): (&str, &str, u64),
    now: i64,
) -> Vec<Step> {
    let options = pengine::cluster_options(document, WallTime::from_secs(now));
    let fatal = task == "stop" || task == "start" && options.start_failure_is_fatal;
    let more = if fatal { model::Score::INFINITY } else { model::Score::new(1) };
    let operation = format!("{resource}#{task}_{interval}");
    let state = node_state(document, node, id);
    let node_id = state.id().unwrap_or(node).to_owned();
    let transient = state.child_or_insert("transient_attributes");
    let set =
        with_id(with_id(transient, &node_id).child_or_insert("instance_attributes"), &node_id);
    let set_id = set.id().unwrap_or(&node_id).to_owned();
    let count = format!("fail-count-{operation}");
    let known = set.children().find(|pair| pair.get("name") == Some(count.as_str()));
    let known = known.and_then(|pair| pair.get("value")?.parse::<model::Score>().ok());
    let next = (known.unwrap_or(model::Score::ZERO) + more).to_string();
    let mut steps = Vec::new();
    for (name, value) in [(count, next), (format!("last-failure-{operation}"), now.to_string())] {
        if let Some(pair) = set.children_mut().find(|pair| pair.get("name") == Some(name.as_str()))
        {
            pair.set("value", value.as_str());
        } else {
            // An XML id must not contain `#`.
            let id = format!("{set_id}-{name}").replace('#', ".");
            let pair = Element::new("nvpair").with("id", id).with("name", name.as_str());
            set.push(pair.with("value", value.as_str()));
        }
        steps.push(Step::Attribute { name, value, node_id: node_id.clone() });
    }
    steps
}

fn with_id<'a>(element: &'a mut Element, id: &str) -> &'a mut Element {
    if element.id().is_none() {
        element.set("id", id);
    }
    element
}

fn seconds_now() -> i64 {
    let since = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH);
    since.ok().and_then(|since| i64::try_from(since.as_secs()).ok()).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::Spec;

    #[test]
    fn operations_are_specified_by_key_node_and_result() {
        let spec = Spec::parse("a_b_migrate_to_0@node-1=1").unwrap();
        assert_eq!((spec.resource.as_str(), spec.task.as_str()), ("a_b", "migrate_to"));
        let spec = Spec::parse("web_monitor_10000@n=7").unwrap();
        assert_eq!((spec.interval_ms, spec.rc), (10_000, 7));
        assert!(Spec::parse("web_monitor@n").is_err());
    }
}
