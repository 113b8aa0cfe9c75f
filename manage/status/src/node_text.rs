//! Formats nodes as `crm_simulate` and `crm_mon` do.

use pengine::status::{NodeKind, NodeStatus, Status};

use crate::scope::{Scope, node_name};

/// Returns the state of a node that needs its own line, or `None` if the node belongs in the plain
/// online or offline list.
fn special_state(node: &NodeStatus) -> Option<String> {
    let state = state_ignoring_health(node);
    if node.health == "green" {
        return state.map(str::to_owned);
    }
    let state = state.unwrap_or(if node.online { "online" } else { "OFFLINE" });
    Some(format!("{state} (health is {})", node.health.to_ascii_uppercase()))
}

/// Returns a node's special state, ignoring its health. Returns `None` if the node is simply online
/// or offline.
fn state_ignoring_health(node: &NodeStatus) -> Option<&'static str> {
    Some(if node.unclean {
        match (node.online, node.pending) {
            (true, _) => "UNCLEAN (online)",
            (false, true) => "UNCLEAN (pending)",
            (false, false) => "UNCLEAN (offline)",
        }
    } else if node.pending {
        "pending"
    } else if node.standby_on_fail && node.online {
        "standby (on-fail)"
    } else if node.standby {
        match (node.online, node.running.is_empty()) {
            (true, false) => "standby (with active resources)",
            (true, true) => "standby",
            (false, _) => "OFFLINE (standby)",
        }
    } else if node.maintenance {
        if node.online { "maintenance" } else { "OFFLINE (maintenance)" }
    } else {
        return None;
    })
}

/// Returns a node's state as text.
pub fn node_state(node: &NodeStatus, detail: bool) -> String {
    let plain = || if node.online { "online" } else { "OFFLINE" }.to_owned();
    let mut state = special_state(node).unwrap_or_else(plain);
    if let Some(known) = feature_set(node).filter(|_| detail) {
        state.push_str(&format!(", feature set {known}"));
    }
    state
}

/// Returns the feature set of an online cluster member. Controllers older than feature set 3.15.1
/// do not report one.
pub fn feature_set(node: &NodeStatus) -> Option<&str> {
    let member = node.online && node.kind == NodeKind::Member;
    member.then(|| node.feature_set.as_deref().unwrap_or("<3.15.1"))
}

/// Returns the label that precedes a node's name.
pub fn kind_name(kind: NodeKind) -> &'static str {
    match kind {
        NodeKind::Member => "Node",
        NodeKind::Remote => "RemoteNode",
        NodeKind::Guest => "GuestNode",
        NodeKind::Arbitrator => "Arbitrator",
    }
}

/// Returns the lines of the node list, without bullets.
pub fn node_lines(status: &Status, scope: Scope<'_>) -> Vec<String> {
    let (mut lines, mut arbitrators) = (Vec::new(), Vec::new());
    let mut lists: Vec<(String, Vec<&str>)> =
        ["Online", "OFFLINE", "RemoteOnline", "RemoteOFFLINE", "GuestOnline"]
            .into_iter()
            .map(|name| (name.to_owned(), Vec::new()))
            .collect();
    for node in status.nodes.iter().filter(|node| scope.has_node(&node.name)) {
        let own_line = || {
            let (kind, name) = (kind_name(node.kind), node_name(node, scope.detail));
            format!("{kind} {name}: {}", node_state(node, scope.detail))
        };
        if scope.detail || special_state(node).is_some() {
            lines.push(own_line());
            continue;
        }
        let list = match (node.kind, node.online) {
            (NodeKind::Arbitrator, _) => {
                arbitrators.push(own_line());
                continue;
            }
            (NodeKind::Member, true) => 0,
            (NodeKind::Member, false) => 1,
            (NodeKind::Remote, true) => 2,
            (NodeKind::Guest, true) => 4,
            (NodeKind::Remote, false) => 3,
            // Offline guest nodes are not listed.
            (NodeKind::Guest, false) => continue,
        };
        lists[list].1.push(&node.name);
    }
    for (name, nodes) in lists {
        if !nodes.is_empty() {
            lines.push(format!("{name}: [ {} ]", nodes.join(" ")));
        }
    }
    lines.extend(arbitrators);
    lines
}
