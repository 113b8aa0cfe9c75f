//! Reads and edits the histories of resources in a status section.

use cib::Element;
use model::{AgentAction, NodeId};

use super::history::{call_id, find_mut, is_pending};
use super::status;

/// Returns `true` if the last operation of a resource on a node shows that it is active.
pub fn is_active(section: &Element, node: NodeId, resource: &str) -> bool {
    let last = history(section, node, resource).and_then(|history| newest(history, indicates_role));
    last.is_some_and(leaves_active)
}

/// Returns `true` if a resource would be [active](is_active) on a node without its last failure.
pub(super) fn is_active_but_for_failure(section: &Element, node: NodeId, resource: &str) -> bool {
    let counts = |entry: &Element| indicates_role(entry) && !super::history::is_last_failure(entry);
    history(section, node, resource).and_then(|all| newest(all, counts)).is_some_and(leaves_active)
}

fn leaves_active(entry: &Element) -> bool {
    matches!(
        (entry.get("operation").unwrap_or_default(), entry.get("rc-code")),
        ("start" | "demote" | "migrate_from" | "monitor" | "promote", Some("0"))
            | ("monitor", Some("8"))
    )
}

/// Returns `true` if any resource in a node's `<lrm>` element may be active, which means that its
/// last operation does not show it as stopped.
pub(super) fn may_be_active(lrm: &Element) -> bool {
    lrm.descendants().filter(|one| one.name() == "lrm_resource").any(shows_activity)
}

/// Returns `true` if the last operation in a resource's history does not show it as stopped.
pub(super) fn shows_activity(history: &Element) -> bool {
    let is_stopped = |last: &Element| {
        let result = (last.get("operation").unwrap_or_default(), last.get("rc-code"));
        let is_probe = last.get("interval") == Some("0");
        // OCF exit code 7 is "not running", and 5 is "not installed".
        matches!(result, ("stop", Some("0")) | ("monitor", Some("7")))
            || (is_probe && result == ("monitor", Some("5")))
    };
    history.children().any(is_pending)
        || newest(history, indicates_role).is_some_and(|last| !is_stopped(last))
}

/// Returns `true` if any operation of a resource has ended on a node.
pub(super) fn has_history(section: &Element, node: NodeId, resource: &str) -> bool {
    history(section, node, resource)
        .is_some_and(|history| newest(history, indicates_role).is_some())
}

/// Returns the operation history of a resource on a node.
pub(super) fn history<'a>(
    section: &'a Element,
    node: NodeId,
    resource: &str,
) -> Option<&'a Element> {
    let id = node.to_string();
    let state = section.children().find(|state| status::is_state_of(state, &id))?;
    status::history_of(state, resource)
}

pub(super) fn history_mut<'a>(
    section: &'a mut Element,
    node: NodeId,
    resource: &str,
) -> Option<&'a mut Element> {
    let id = node.to_string();
    let all = find_mut(section, |state| status::is_state_of(state, &id))?
        .at_mut(&["lrm", "lrm_resources"])?;
    find_mut(all, |one| one.id() == Some(resource))
}

/// Returns the most recently completed operation for which `counts` returns `true`.
pub(super) fn newest(history: &Element, counts: impl Fn(&Element) -> bool) -> Option<&Element> {
    let entries =
        history.children_named("lrm_rsc_op").filter(|entry| !is_pending(entry) && counts(entry));
    entries.max_by_key(|entry| call_id(entry))
}

/// Returns `true` if the operation's result shows whether the resource is active. Agent-specific
/// actions, such as a backup, do not.
fn indicates_role(entry: &Element) -> bool {
    !matches!(AgentAction::from(entry.get("operation").unwrap_or_default()), AgentAction::Other(_))
}

/// Replaces the history of a resource on a node with one successful `operation`.
pub(super) fn show_success(
    section: &mut Element,
    node: NodeId,
    resource: &str,
    operation: &str,
    uuid: &str,
) {
    let last = history(section, node, resource).and_then(|history| newest(history, |_| true));
    let Some(mut entry) = last.cloned() else { return };
    entry.set("id", format!("{resource}_last_0"));
    entry.set("operation_key", format!("{resource}_{operation}_0"));
    entry.set("operation", operation);
    entry.set("interval", "0");
    entry.set("call-id", (call_id(&entry) + 1).to_string());
    entry.set("rc-code", "0");
    entry.set("op-status", "0");
    let key = format!("0:0:0:{uuid}");
    entry.set("transition-magic", format!("0:0;{key}"));
    entry.set("transition-key", key);
    if let Some(history) = history_mut(section, node, resource) {
        history.retain_children(|_| false);
        history.push(entry);
    }
}

/// Returns the entry of a resource's last failure.
pub(super) fn last_failure_in(history: &Element) -> Option<&Element> {
    let id = format!("{}_last_failure_0", history.id().unwrap_or_default());
    history.children().find(|entry| entry.id() == Some(&id))
}
