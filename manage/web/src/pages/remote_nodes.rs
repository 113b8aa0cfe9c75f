//! The remote nodes, guest nodes and bundle nodes of the overview and of a node's page.

use admin::status::ClusterState;
use maud::{Html, html};
use pengine::status::NodeStatus;
use status::remote_nodes::{RemoteKind, RemoteNode, RemoteState};

use crate::context::Context;
use crate::ui::{self, State, problems};

/// The largest number of nodes that get a row each although they are online.
const ROWS_MAX: usize = 8;

/// Returns the name of a kind of node, as a label.
pub(super) fn kind(kind: RemoteKind) -> &'static str {
    match kind {
        RemoteKind::Remote => "Remote node",
        RemoteKind::Guest => "Guest node",
        RemoteKind::Bundle => "Bundle node",
    }
}

/// Returns the state of a cluster node, or of the remote node `remote`, and a word for it.
pub(super) fn state_of_any(
    cluster: &ClusterState,
    node: &NodeStatus,
    remote: Option<&RemoteNode>,
) -> (State, &'static str) {
    if !node.online && cluster.runs_apart(&node.name) {
        return (State::Unknown, "unknown");
    }
    remote.map_or_else(|| State::of_node(node, cluster.live.as_ref()), |one| state(one, node))
}

fn state(remote: &RemoteNode, node: &NodeStatus) -> (State, &'static str) {
    match remote.state {
        RemoteState::Online | RemoteState::Leaving | RemoteState::Unclean => {
            State::of_node(node, None)
        }
        RemoteState::Awaited => (State::Unknown, "no connection"),
        RemoteState::Fenced | RemoteState::Unreachable => (State::Failed, remote.state.name()),
        RemoteState::Offline if remote.connecting_node.is_some() => (State::Changing, "connecting"),
        RemoteState::Stopped | RemoteState::Disabled | RemoteState::Offline => {
            (State::Stopped, remote.state.name())
        }
    }
}

/// Renders the section of a large overview. Of many nodes, those that are simply online are only
/// named, in one list for each cluster node that holds their connections.
pub(super) fn render(cluster: &ClusterState, all: &[RemoteNode]) -> Html {
    let mut nodes: Vec<(&RemoteNode, (State, &str))> = all
        .iter()
        .filter_map(|remote| Some((remote, state(remote, cluster.snapshot.node(&remote.name)?))))
        .collect();
    nodes.sort_by_key(|(_, (state, _))| *state);
    let (mut listed, rows): (Vec<_>, Vec<_>) = nodes
        .into_iter()
        .partition(|(_, (state, _))| *state == State::Well && all.len() > ROWS_MAX);
    listed.sort_by_key(|(node, _)| &node.router);
    let (first, rest) = rows.split_at(rows.len().min(ROWS_MAX));
    let table = |rows: &[(&RemoteNode, (State, &str))]| {
        let rows = html! {
            @for (node, (state, word)) in rows {
                tr {
                    th scope="row" { (ui::node_link(&node.name)) }
                    td { (state.label(word)) }
                    td { (kind(node.kind)) @if let Some(id) = &node.resource { " in " (ui::resource_link(id)) } @if let Some(host) = &node.host { " on " (ui::node_link(host)) } }
                    td data-label="resources" { (node.running.len()) }
                    td.grow { (connection(node)) }
                }
            }
        };
        ui::table(&["Node", "State", "Kind", "Resources", "Connection"], &rows)
    };
    let content = html! {
        @if !first.is_empty() { (table(first)) }
        @if !rest.is_empty() { details.more { summary { (rest.len()) " more" } (table(rest)) } }
        @for run in listed.chunk_by(|a, b| a.0.router == b.0.router) {
            p { (State::Well.label(&format!("{} online", run.len()))) " " span.secondary { (connection(run[0].0)) } }
            ul.names { @for (node, _) in run { li { (ui::node_link(&node.name)) } } }
        }
    };
    html! { @if !all.is_empty() { (ui::section("remote-nodes", "Remote nodes", &html! {}, &content)) } }
}

/// Renders the cluster node that holds the connection, or the reason why there is none.
pub(super) fn connection(node: &RemoteNode) -> Html {
    html! {
        @if let Some(router) = &node.router { "through " (ui::node_link(router)) }
        @else if let Some(failure) = &node.failure { (failure.describe()) }
        @else if let Some(name) = &node.connecting_node { (ui::node_link(name)) " tries to connect" }
        @else { "none" }
    }
}

/// Renders the button that brings an offline node back, if a command can do so.
pub(super) fn remedy_button(context: &Context, node: &RemoteNode) -> Html {
    html! { @if let Some(remedy) = node.remedy() { (problems::remedy_button(context, &remedy)) } }
}

/// Renders the button that restarts the resource of a guest node, which is how a guest is fenced.
pub(super) fn restart_button(context: &Context, node: &RemoteNode) -> Html {
    let (Some(resource), Some(host)) = (&node.resource, &node.host) else { return html! {} };
    let (label, node) = match node.kind {
        RemoteKind::Bundle => (format!("Restart {resource} on {host}"), Some(host.clone())),
        RemoteKind::Remote | RemoteKind::Guest => (format!("Restart {resource}"), None),
    };
    ui::button(
        context,
        &label,
        &action::ResourceRestart { resource: resource.clone(), node }.into(),
    )
}

/// Renders the button that removes a remote or guest node. A bundle's nodes belong to the bundle.
pub(super) fn remove_button(context: &Context, remote: &RemoteNode) -> Html {
    let node = remote.name.clone();
    let action = match remote.kind {
        RemoteKind::Remote => action::RemoteRemove { node }.into(),
        RemoteKind::Guest => action::GuestRemove { node }.into(),
        RemoteKind::Bundle => return html! {},
    };
    ui::button(context, "Remove from the cluster", &action)
}
