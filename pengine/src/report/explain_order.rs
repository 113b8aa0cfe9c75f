//! Finds the actions of other resources that a resource's planned actions wait for.

use std::collections::{BTreeSet, VecDeque};

use schemars::JsonSchema;
use serde::Serialize;

use crate::basics::index::ResourceIx;
use crate::basics::task;
use crate::place::placing::Placed;

/// An action that must finish before a resource's own actions can run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Prerequisite {
    pub resource: String,
    /// The task, such as `start`.
    pub task: String,
    pub node: String,
    /// `true` if the action is already running.
    pub is_running: bool,
}

/// Returns the running actions that a resource waits for, directly or through other actions. If
/// none is running, returns the nearest planned action.
pub(super) fn prerequisites(placed: &Placed, rsc: ResourceIx) -> Vec<Prerequisite> {
    let Placed { cluster, book, .. } = placed;
    let mut open: VecDeque<_> = book.of_resource(rsc).iter().copied().collect();
    open.retain(|action| !book[*action].optional);
    let mut seen: BTreeSet<_> = open.iter().copied().collect();
    let mut found = Vec::new();
    while let Some(later) = open.pop_front() {
        for edge in book[later].before.iter().filter(|edge| edge.flags != 0) {
            let action = &book[edge.other];
            // The controller leaves out the probes on a guest that boots.
            if action.task == task::MONITOR && action.node.is_some_and(|node| cluster[node].is_slow)
            {
                continue;
            }
            let owner = action.resource.map(|owner| &cluster[owner]);
            let is_running = owner.is_some_and(|owner| {
                let name = action.task.to_string();
                owner.pending_node == action.node && owner.pending_task.as_deref() == Some(&name)
            });
            if !action.runnable || (action.optional && !is_running) || !seen.insert(edge.other) {
                continue;
            }
            open.push_back(edge.other);
            if let (Some(owner), Some(node)) = (owner, action.node)
                && !action.pseudo
                && action.resource != Some(rsc)
                && action.task != task::MONITOR
            {
                found.push(Prerequisite {
                    resource: owner.id.clone(),
                    task: action.task.to_string(),
                    node: cluster[node].name.clone(),
                    is_running,
                });
            }
        }
    }
    if found.iter().any(|one| one.is_running) {
        found.retain(|one| one.is_running);
    } else {
        found.truncate(1);
    }
    found
}
