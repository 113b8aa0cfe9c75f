//! Finds the stops that would take a healthy resource down before its start can follow.

use std::collections::BTreeSet;

use model::AgentAction::{Demote, MigrateFrom, MigrateTo, Notify, Promote, Start, Stop};

use crate::core::graph::{ActionId, ActionKind, GraphAction, TransitionGraph};
use crate::core::task::Task;

/// Returns the stops, demotions and migrations of healthy resources whose start or promotion is among
/// the `delayed` actions or waits for one, and the actions that prepare them.
///
/// An action is left out if anything else needs it, such as a connection, a fencing, or a resource that
/// must leave its node. So the result can wait for the `delayed` actions without a deadlock.
pub(in crate::core) fn premature_stops(
    graph: &TransitionGraph,
    delayed: &BTreeSet<ActionId>,
) -> BTreeSet<ActionId> {
    let all = || graph.actions.values();
    if delayed.is_empty() || !all().any(|one| one.may_wait && one.kind == ActionKind::Resource) {
        return BTreeSet::new();
    }
    let blocked = graph.with_followers(delayed.iter().copied().collect());
    let late = || all().filter(|one| activates(one) && blocked.contains(&one.id));
    let instances: BTreeSet<&str> = late().filter_map(instance).collect();
    let promoted: BTreeSet<&str> =
        late().filter(|one| one.runs(&Promote)).filter_map(GraphAction::base_id).collect();
    let is_late = |one: &GraphAction| instance(one).is_some_and(|id| instances.contains(id));
    let is_premature = |one: &GraphAction| {
        let hands_over = one.runs(&Demote) && one.base_id().is_some_and(|id| promoted.contains(id));
        one.may_wait && (is_late(one) || hands_over)
    };
    let is_due = |one: &GraphAction| match &one.task {
        Task::Fence | Task::Shutdown => true,
        Task::Agent(Stop | Demote) if one.kind == ActionKind::Pseudo => !one.may_wait,
        Task::Agent(Stop | Demote | MigrateTo) => !is_premature(one),
        Task::Agent(_) => one.is_probe() || connects(one) || (activates(one) && !is_late(one)),
        Task::Cancel | Task::Delete | Task::DeleteHistory | Task::ClearFailCount => false,
    };
    let needed = graph.with_inputs(all().filter(|one| is_due(one)).map(|one| one.id).collect());
    let stops = all().filter(|one| is_premature(one) && !needed.contains(&one.id));
    let mut found = graph.with_inputs(stops.map(|one| one.id).collect());
    found.retain(|id| {
        !needed.contains(id)
            && graph.actions.get(id).is_some_and(|one| is_premature(one) || prepares_stop(one))
    });
    found
}

/// Returns `true` if an action makes a resource active or promoted on a node.
pub(super) fn activates(action: &GraphAction) -> bool {
    [Start, Promote, MigrateTo, MigrateFrom].iter().any(|one| action.runs(one))
}

fn connects(action: &GraphAction) -> bool {
    activates(action) && action.resource.as_ref().is_some_and(|one| one.kind == "remote")
}

fn prepares_stop(action: &GraphAction) -> bool {
    action.task == Task::Cancel
        || (action.runs(&Notify)
            && action.meta("notify_type") == Some("pre")
            && matches!(action.meta("notify_operation"), Some("stop" | "demote")))
}

/// Returns the name of an action's resource, with the number of a clone's instance.
fn instance(action: &GraphAction) -> Option<&str> {
    let resource = action.resource.as_ref()?;
    Some(resource.long_id.as_deref().unwrap_or(resource.id.as_str()))
}
