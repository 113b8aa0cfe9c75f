//! Resources that keep running on a node on which the cluster is stopped.

use pengine::status::{NodeKind, NodeStatus, ResourceStatus, Status};

/// The maximum number of resources that a warning names.
const NAMED_MAX: usize = 5;

/// Returns a warning for each stopped node that left resources running.
pub fn warnings(status: &Status) -> Vec<String> {
    let is_stopped = |node: &&NodeStatus| {
        node.kind == NodeKind::Member && !node.online && !node.unclean && !node.expected_up
    };
    let warning = |node: &NodeStatus| {
        let (name, names) = (&node.name, list(node.running.iter().map(String::as_str))?);
        Some(format!(
            "{name} was stopped and left {names} running, which no other node takes over; {}",
            remedy(name)
        ))
    };
    status.nodes.iter().filter(is_stopped).filter_map(warning).collect()
}

/// Returns a warning if a stop of the cluster on `node` would leave resources running there.
pub fn before_stop(status: &Status, node: &str) -> Option<String> {
    let mut open: Vec<&ResourceStatus> = status.resources.iter().rev().collect();
    let mut left = Vec::new();
    while let Some(resource) = open.pop() {
        open.extend(resource.children.iter().rev());
        // A blocked resource delays the shutdown instead of being left running.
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

/// Returns the two ways to release the resources that a node left running.
pub(crate) fn remedy(node: &str) -> String {
    format!(
        "start the cluster there ('pcs cluster start {node}'), or make sure that nothing runs there and say so \
         ('pcs stonith confirm {node}')"
    )
}

fn list<'a>(ids: impl Iterator<Item = &'a str>) -> Option<String> {
    let names: Vec<&str> = ids.map(|id| id.split(':').next().unwrap_or(id)).collect();
    let (named, more) = names.split_at(names.len().min(NAMED_MAX));
    let more = if more.is_empty() { String::new() } else { format!(" and {} more", more.len()) };
    (!named.is_empty()).then(|| format!("{}{more}", named.join(", ")))
}
