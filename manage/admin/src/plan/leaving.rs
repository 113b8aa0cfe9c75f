//! Finds the nodes whose shutdown would be blocked, according to a dry run.

use cib::Element;
use crmd::core::task::Task;
use pcs::plan::Stage;
use pengine::status::ResourceStatus;
use status::facts::seen;
use status::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use status::text;

/// Returns a problem for each node in `leaving` that could not shut down because a resource blocks
/// it.
pub(super) fn review(step: &Stage, after: &Element, leaving: &[String]) -> Vec<Problem> {
    let events = step.graph.children().filter_map(|one| one.at(&["action_set", "crm_event"]));
    // A leaving node without a shutdown action is blocked, because the transition graph contains
    // only the shutdowns that can run.
    let shutdowns = events.filter(|event| event.get("operation") == Some(Task::Shutdown.name()));
    let free: Vec<&str> = shutdowns.filter_map(|event| event.get("on_node")).collect();
    let held: Vec<&String> = leaving.iter().filter(|node| !free.contains(&node.as_str())).collect();
    if held.is_empty() {
        return Vec::new();
    }
    let status = seen(after).status;
    let problem = |node: &String| {
        status.nodes.iter().find(|one| one.name == *node && one.online && !one.unclean)?;
        let mut active = Vec::new();
        collect_active(&status.resources, node, &mut active);
        let has_failed_stop = |resource: &&&ResourceStatus| {
            let mut failures = status.failed_operations.iter();
            resource.failed
                && failures.any(|one| {
                    one.node == *node && one.task == "stop" && one.resource == resource.history_id
                })
        };
        let ids = |one: &&ResourceStatus| one.configured_id().to_owned();
        let stuck: Vec<String> = active.iter().filter(has_failed_stop).map(ids).collect();
        if !stuck.is_empty() {
            return Some(Problem::leave_blocked(node, &stuck));
        }
        let is_blocked = |resource: &&&ResourceStatus| {
            let mut actions = step.actions.iter().chain(&step.anyway);
            resource.blocked || actions.any(|one| one.blocked && one.subject == resource.id)
        };
        let blocked: Vec<String> = active.iter().filter(is_blocked).map(ids).collect();
        let remedy = Remedy::run(
            "Find out why the resource cannot be stopped",
            ["pcs", "resource", "explain", blocked.first()?],
        );
        let message = text!(
            "{node} cannot leave: the stop of {ids} is blocked",
            node = Text::node(node),
            ids = Text::resources(&blocked)
        );
        let subject = Subject::Node(node.clone());
        let problem = Problem::new(ProblemKind::LeaveBlocked, Severity::Critical, subject, message);
        Some(problem.with_remedy(remedy))
    };
    held.into_iter().filter_map(problem).collect()
}

/// Collects the primitives that are active on `node`.
fn collect_active<'a>(
    all: &'a [ResourceStatus],
    node: &String,
    found: &mut Vec<&'a ResourceStatus>,
) {
    for resource in all {
        if resource.children.is_empty() && resource.nodes.contains(node) {
            found.push(resource);
        }
        collect_active(&resource.children, node, found);
    }
}
