//! Resources that keep running on a node on which the cluster is stopped.

use pengine::status::{NodeKind, NodeStatus, ResourceStatus, Status};

use crate::names::abridged;
use crate::problem::{Problem, ProblemKind, Remedy, Severity, Subject};

/// Returns a problem for each stopped node that left resources running.
pub fn problems(status: &Status) -> Vec<Problem> {
    let is_stopped = |node: &&NodeStatus| {
        node.kind == NodeKind::Member && !node.online && !node.unclean && !node.expected_up
    };
    let problem = |node: &NodeStatus| {
        let (name, names) = (&node.name, list(node.running.iter().map(String::as_str))?);
        let message = format!(
            "{name} was stopped and left {names} running, which no other node takes over until {name} is back, \
             or is confirmed off with 'pcs stonith confirm {name}'"
        );
        let subject = Subject::Node(name.clone());
        let remedy = Remedy::run("Start the cluster there", ["pcs", "cluster", "start", name]);
        Some(
            Problem::new(ProblemKind::LeftRunning, Severity::Warning, subject, message)
                .with_remedy(remedy),
        )
    };
    status.nodes.iter().filter(is_stopped).filter_map(problem).collect()
}

/// Returns a warning if a stop of the cluster on `node` would leave resources running there.
pub fn before_stop(status: &Status, node: &str) -> Option<String> {
    let mut open: Vec<&ResourceStatus> = status.resources.iter().rev().collect();
    let mut left = Vec::new();
    while let Some(resource) = open.pop() {
        open.extend(resource.children.iter().rev());
        // Do not count a blocked resource, because it delays the shutdown instead of being left
        // running.
        let stays = resource.maintenance || (!resource.managed && !resource.blocked);
        let is_service = resource.children.is_empty() && !resource.agent.starts_with("stonith:");
        if stays && is_service && resource.nodes.iter().any(|name| name == node) {
            left.push(resource.id.as_str());
        }
    }
    let names = list(left.into_iter())?;
    Some(format!(
        "{node} leaves {names} running (unmanaged or in maintenance), which no other node takes over; later, {}",
        remedy(node)
    ))
}

/// Returns a message with the two ways to let the cluster recover the resources that a stopped node
/// left running.
pub(crate) fn remedy(node: &str) -> String {
    format!(
        "start the cluster there ('pcs cluster start {node}'), or make sure that nothing runs there and say so \
         ('pcs stonith confirm {node}')"
    )
}

fn list<'a>(ids: impl Iterator<Item = &'a str>) -> Option<String> {
    let names: Vec<&str> = ids.map(|id| id.split(':').next().unwrap_or(id)).collect();
    (!names.is_empty()).then(|| abridged(&names))
}
