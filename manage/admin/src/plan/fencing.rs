//! Checks whether the fencings that a dry run predicts can succeed, and marks the actions that wait
//! for an impossible one.

use std::collections::{BTreeMap, BTreeSet};

use cib::Element;
use crmd::core::graph::{ActionId, ActionKind, GraphAction, TransitionGraph};
use crmd::core::task::Task;
use model::AgentAction;
use pcs::plan::Stage;
use status::facts::seen;
use status::fence_forecast::{FenceFacts, Forecasts, members};
use status::problem::{Problem, ProblemKind, Severity, Subject, Text};
use status::text;
use stonithd::core::Method;
use stonithd::core::device::configured_coverage;

use crate::fencing::{gather_facts, is_removed};
use crate::{Error, Host, Result};

/// The source from which a dry run gets its information about fence devices.
#[derive(Clone, Debug, Default)]
pub(crate) enum DeviceAccess {
    /// Only the CIB is known.
    #[default]
    Configuration,
    /// The cluster runs on this host and can be queried about its devices.
    Cluster(Box<Host>),
    /// ACLs may hide fence devices from this user, so the dry run cannot check whether a fencing
    /// would succeed.
    Hidden,
}

/// Returns the problems that would prevent the fencings in `step`. `before` and `after` are the CIB
/// before and after the step.
///
/// If a node cannot be fenced, the actions that depend on its fencing are marked as blocked and
/// removed from the step's graph. The node `requested` is checked even if the scheduler does not
/// fence it.
pub(super) fn review(
    step: &mut Stage,
    (before, after): (&Element, &Element),
    access: &DeviceAccess,
    requested: Option<&str>,
) -> Result<Vec<Problem>> {
    if requested.is_none() && events(&step.graph).next().is_none() {
        return Ok(Vec::new());
    }
    let graph = TransitionGraph::from_xml(&step.graph).map_err(Error::Simulation)?;
    let mut fencings: BTreeMap<String, ActionId> = graph
        .actions
        .values()
        .filter(|action| action.kind == ActionKind::Cluster && action.task == Task::Fence)
        .filter(|action| action.meta("stonith_action") != Some("on"))
        .filter_map(|action| Some((action.node.clone()?, action.id)))
        .collect();
    fencings.retain(|node, fencing| {
        let is_spared = requested != Some(node) && is_removed(after, node);
        if is_spared {
            spare(step, &graph, node, *fencing);
        }
        !is_spared
    });
    let unscheduled = requested.filter(|node| !fencings.contains_key(*node));
    let targets: Vec<String> =
        fencings.keys().cloned().chain(unscheduled.map(str::to_owned)).collect();
    let facts = match access {
        DeviceAccess::Hidden => return Ok(Vec::new()),
        DeviceAccess::Cluster(host) if !targets.is_empty() => {
            let info = host.endpoint.connect()?.info()?;
            // Check the devices as they are configured before the change, so that a dry run never
            // runs an agent with new parameters.
            let mut facts = gather_facts(host, &info, before, &targets)?;
            facts.forget_changed(before, after);
            facts
        }
        DeviceAccess::Cluster(_) | DeviceAccess::Configuration => FenceFacts::default(),
    };
    let status = seen(after).status;
    let (forecasts, members) = (Forecasts::new(after, &status, &facts), members(&status));
    let obstacle = |node| request_obstacle(&forecasts, node, &members, status.quorate);
    let mut problems = Vec::from_iter(unscheduled.and_then(obstacle));
    for (node, fencing) in fencings {
        let Some(problem) = forecasts.problem(&node, &members, status.quorate) else { continue };
        if problem.severity == Severity::Critical {
            let waiting = dependents(&graph, fencing);
            let actions = waiting.iter().filter_map(|id| graph.actions.get(id));
            let subjects: BTreeSet<&str> = actions.flat_map(subjects).chain([&*node]).collect();
            block(step, &format!("{node} cannot be fenced"), |id| subjects.contains(id));
            remove_actions(&mut step.graph, &waiting);
        }
        problems.push(problem);
    }
    Ok(problems)
}

/// Takes the fencing of a removed remote node out of a step, and blocks what waits for it.
fn spare(step: &mut Stage, graph: &TransitionGraph, node: &str, fencing: ActionId) {
    let mut waiting = dependents(graph, fencing);
    waiting.retain(|id| {
        *id == fencing || graph.actions.get(id).is_some_and(|one| one.task != Task::Fence)
    });
    let actions = waiting.iter().filter_map(|id| graph.actions.get(id));
    let subjects: BTreeSet<&str> = actions.flat_map(subjects).collect();
    block(step, "it may wait for a removed remote node", |id| subjects.contains(id));
    for all in [&mut step.actions, &mut step.anyway] {
        all.retain(|one| one.subject != node || !one.verb.starts_with("Fence"));
    }
    // The scheduler's warnings about the node announce its fencing.
    step.warnings.retain(|text| text.split(' ').all(|word| word != node));
    step.warnings.push(format!(
        "The resources that may run on {node}, which was removed and is not fenced, wait until it \
         is added again or confirmed off"
    ));
    remove_actions(&mut step.graph, &waiting);
}

/// Returns the reason why a fencing may fail that an operator requests and that the scheduler would
/// not plan itself.
fn request_obstacle(
    forecasts: &Forecasts<'_>,
    node: &str,
    members: &[String],
    has_quorum: bool,
) -> Option<Problem> {
    let covers = |device| configured_coverage(device, node) != Some(false);
    // If no other member remains, the node runs the fence agent itself, so any device that covers
    // it is enough.
    if members.is_empty() && forecasts.devices().iter().any(covers) {
        return None;
    }
    let Method::Impossible(reason) = forecasts.method(node, members, has_quorum) else {
        return forecasts.problem(node, members, has_quorum);
    };
    let message = text!(
        "fencing {node} would fail, so this plan shows its loss instead: {reason}",
        node = Text::node(node),
        reason = Text::quote(reason)
    );
    let subject = Subject::Node(node.to_owned());
    Some(Problem::new(ProblemKind::NodeUnfenceable, Severity::Warning, subject, message))
}

/// Returns the fencings and unfencings in a graph.
fn events(graph: &Element) -> impl Iterator<Item = &Element> {
    let events = graph.children().filter_map(|one| one.at(&["action_set", "crm_event"]));
    events.filter(|event| event.get("operation") == Some(Task::Fence.name()))
}

/// Returns the action, such as `reboot`, with which a graph fences `node`.
pub(super) fn scheduled_action(graph: &Element, node: &str) -> Option<String> {
    let own = events(graph).filter(|event| event.get("on_node") == Some(node));
    let mut actions = own.filter_map(|one| one.child("attributes")?.get("CRM_meta_stonith_action"));
    actions.find(|action| *action != "on").map(str::to_owned)
}

/// Marks the actions on the selected resources and nodes as blocked.
pub(super) fn block(step: &mut Stage, reason: &str, is_selected: impl Fn(&str) -> bool) {
    let all = step.actions.iter_mut().chain(&mut step.anyway);
    for action in all.filter(|action| is_selected(&action.subject)) {
        (action.blocked, action.down_ms) = (true, None);
        action.reason = Some(reason.to_owned());
    }
}

/// Returns `first` and all actions that wait for it, directly or not.
fn dependents(graph: &TransitionGraph, first: ActionId) -> BTreeSet<ActionId> {
    let mut followers: BTreeMap<ActionId, Vec<ActionId>> = BTreeMap::new();
    for synapse in &graph.synapses {
        for input in &synapse.inputs {
            followers.entry(*input).or_default().extend(&synapse.actions);
        }
    }
    let (mut found, mut open) = (BTreeSet::new(), vec![first]);
    while let Some(id) = open.pop() {
        if found.insert(id) {
            open.extend(followers.remove(&id).unwrap_or_default());
        }
    }
    found
}

/// If the action changes a resource's role, returns the names by which the graph refers to that
/// resource.
fn subjects(action: &GraphAction) -> Vec<&str> {
    use AgentAction::{Demote, MigrateFrom, MigrateTo, Promote, Start, Stop};
    if !matches!(
        action.task,
        Task::Agent(Start | Stop | Promote | Demote | MigrateTo | MigrateFrom)
    ) {
        return Vec::new();
    }
    // Take the resource name from the operation key. The stop of a resource on a fenced node is a
    // pseudo-action, which has no resource element.
    let suffix = format!("_{}_0", action.task.name());
    let keys = std::iter::once(&action.key).chain(&action.internal_key);
    keys.filter_map(|key| key.strip_suffix(&suffix)).collect()
}

fn remove_actions(graph: &mut Element, ids: &BTreeSet<ActionId>) {
    graph.retain_children(|synapse| {
        let actions = synapse.child("action_set").into_iter().flat_map(Element::children);
        let mut own = actions.filter_map(|action| action.id()?.parse().ok());
        !own.any(|id| ids.contains(&ActionId(id)))
    });
}
