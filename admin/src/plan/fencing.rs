//! Checks the fencings in a planned step, and marks the actions that wait for an impossible one.

use std::collections::{BTreeMap, BTreeSet};

use cib::Element;
use crmd::core::graph::{ActionId, ActionKind, GraphAction, TransitionGraph};
use crmd::core::task::Task;
use model::AgentAction;
use pcs::plan::Stage;
use status::facts::seen;
use status::problem::{Problem, Severity};

use crate::fencing::{FenceFacts, Forecasts, members};
use crate::{Error, Host, Result};

/// The source of the facts that a dry run needs about fence devices.
#[derive(Clone, Debug, Default)]
pub(crate) enum DeviceAccess {
    /// Only the CIB is known.
    #[default]
    Configuration,
    /// The cluster runs on this host.
    Cluster(Box<Host>),
    /// Access lists may hide devices, so fencings cannot be checked.
    Hidden,
}

/// Returns the obstacles to the fencings in `step`, which turns `before` into `after`.
///
/// The actions that wait for an impossible fencing are marked as blocked and removed from the
/// step's graph.
pub(super) fn review(
    step: &mut Stage,
    (before, after): (&Element, &Element),
    access: &DeviceAccess,
) -> Result<Vec<Problem>> {
    if !has_fencing(&step.graph) {
        return Ok(Vec::new());
    }
    let graph = TransitionGraph::from_xml(&step.graph).map_err(Error::Simulation)?;
    let fencings: BTreeMap<String, ActionId> = graph
        .actions
        .values()
        .filter(|action| action.kind == ActionKind::Cluster && action.task == Task::Fence)
        .filter(|action| action.meta("stonith_action") != Some("on"))
        .filter_map(|action| Some((action.node.clone()?, action.id)))
        .collect();
    let facts = match access {
        DeviceAccess::Hidden => return Ok(Vec::new()),
        DeviceAccess::Cluster(host) if !fencings.is_empty() => {
            let (info, targets) = (host.endpoint.connect()?.info()?, fencings.keys().cloned());
            // Agents run only with parameters that the cluster already uses.
            let mut facts = FenceFacts::gather(host, &info, before, &Vec::from_iter(targets))?;
            facts.forget_changed(before, after);
            facts
        }
        DeviceAccess::Cluster(_) | DeviceAccess::Configuration => FenceFacts::default(),
    };
    let status = seen(after).status;
    let (forecasts, members) = (Forecasts::new(after, &status, &facts), members(&status));
    let mut problems = Vec::new();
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

fn has_fencing(graph: &Element) -> bool {
    let mut events = graph.children().filter_map(|one| one.at(&["action_set", "crm_event"]));
    events.any(|event| event.get("operation") == Some(Task::Fence.name()))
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

/// Returns the names of the resource whose role an action changes.
fn subjects(action: &GraphAction) -> Vec<&str> {
    use AgentAction::{Demote, MigrateFrom, MigrateTo, Promote, Start, Stop};
    if !matches!(
        action.task,
        Task::Agent(Start | Stop | Promote | Demote | MigrateTo | MigrateFrom)
    ) {
        return Vec::new();
    }
    // The stop of a resource on a fenced node is a pseudo-action, which has only its key.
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
