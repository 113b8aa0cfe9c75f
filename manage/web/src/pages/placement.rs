//! The display of what runs where, for the present or for a past moment.

use admin::status::ClusterState;
use maud::{Html, html};
use pengine::status::{NodeKind, NodeStatus};
use status::remote_nodes::RemoteNode;
use status::time::Time;

use super::remote_nodes;
use crate::context::Context;
use crate::ui;
use crate::ui::resources::{self, Instance};
use crate::url;

/// The largest cluster that is shown as one card for each node.
const CARD_NODES_MAX: usize = 6;
const CARD_INSTANCES_MAX: usize = 100;

/// Returns `true` if the cluster is small enough for cards.
pub(super) fn fits_cards(state: &ClusterState, instances: &[Instance<'_>]) -> bool {
    state.snapshot.status.nodes.len() <= CARD_NODES_MAX && instances.len() <= CARD_INSTANCES_MAX
}

/// Renders the nodes with their resources. Only the state of a running cluster gets buttons.
pub(super) fn render(context: &Context, state: &ClusterState, instances: &[Instance<'_>]) -> Html {
    let nodes = &state.snapshot.status.nodes;
    let table = || {
        ui::section(
            "resources",
            "Resources",
            &html! {},
            &resources::table(&state.cib, instances, context.query.text("q")),
        )
    };
    if nodes.is_empty() {
        // Access lists can hide the nodes and still show resources.
        return table();
    }
    let remote = state.remote_nodes();
    if fits_cards(state, instances) {
        let card = |node: &NodeStatus| {
            let remote = remote.iter().find(|one| one.name == node.name);
            card(context, state, (node, remote), instances)
        };
        let (first, last): (Vec<_>, Vec<_>) =
            nodes.iter().partition(|one| one.kind.is_cluster_node());
        let cards =
            html! { div.cards { @for node in first.into_iter().chain(last) { (card(node)) } } };
        return ui::section("nodes", "Nodes", &html! {}, &cards);
    }
    let tiles = html! {
        ul.tiles { @for node in nodes.iter().filter(|node| node.kind.is_cluster_node()) {
            @let (node_state, word) = remote_nodes::state_of_any(state, node, None);
            @let number = instances.iter().filter(|one| one.is_on(&node.name)).count();
            li class=(node_state.class()) {
                strong { (ui::node_link(&node.name)) }
                div { (node_state.label(word)) span.secondary { @if node.dc { " · DC" } " · " @if node.kind == NodeKind::Arbitrator { "arbitrator" } @else { (ui::count(number, "resource")) } } }
            }
        } }
    };
    html! { (ui::section("nodes", "Nodes", &html! {}, &tiles)) (remote_nodes::render(state, &remote)) (table()) }
}

fn card(
    context: &Context,
    state: &ClusterState,
    (node, remote): (&NodeStatus, Option<&RemoteNode>),
    instances: &[Instance<'_>],
) -> Html {
    let (node_state, word) = remote_nodes::state_of_any(state, node, remote);
    let here: Vec<&Instance<'_>> = instances.iter().filter(|one| one.is_on(&node.name)).collect();
    let live_node =
        state.live.iter().flat_map(|info| &info.nodes).find(|one| one.name == node.name);
    let since = live_node
        .and_then(|one| one.away)
        .filter(|_| !node.online)
        .map(|away| Time::from_unix_secs(away.since))
        .or_else(|| remote.filter(|_| !node.online)?.since);
    html! {
        article id={ "node-" (node.id) } class={ "card " (node_state.class()) } {
            div.heading {
                h3 { (ui::node_link(&node.name)) @if node.dc { " " abbr.tag title="The node that decides for the cluster" { "DC" } } }
                span { (node_state.label(word)) @if let Some(since) = since { span.secondary { " since " (ui::time(since)) } } }
            }
            @if let Some(remote) = remote {
                p.secondary {
                    (remote_nodes::kind(remote.kind))
                    @if let Some(id) = &remote.resource { " in " (ui::resource_link(id)) }
                    @if let Some(host) = &remote.host { " on " (ui::node_link(host)) }
                    @if remote.router.is_some() { ", connected " (remote_nodes::connection(remote)) }
                }
            }
            ul.instances {
                @for run in here.chunk_by(|a, b| a.group == b.group) {
                    @if let Some(group) = run[0].group {
                        li.group { a.secondary href=(url::resource(group)) { (group) } ul { @for one in run { (instance(state, one)) } } }
                    } @else { @for one in run { (instance(state, one)) } }
                }
                @if node.kind == NodeKind::Arbitrator { li.secondary { "Arbitrator: it votes, and never runs resources." } }
                @else if state.runs_apart(&node.name) { li.secondary { (ui::absent::RUNS_APART) } }
                @else if here.is_empty() { li.secondary { "No resource runs here." } }
            }
            @if state.live.is_some() { div.buttons { (node_button(context, node, remote)) } }
        }
    }
}

fn instance(state: &ClusterState, instance: &Instance<'_>) -> Html {
    // A past state links to the explanation of that time.
    let time = jiff::Timestamp::from_second(state.time.unix_secs()).unwrap_or_default();
    let at = if state.live.is_none() { time.to_string() } else { String::new() };
    let is_connection = instance.status.agent == "ocf:pacemaker:remote";
    let target = url::with_query(&url::resource(instance.id()), &[("at", &at)]);
    html! {
        li.instance {
            span { a href=(target) { (instance.id()) } @if let Some(address) = address(state, instance) { " " code.secondary { (address) } } @if is_connection { " " span.secondary { "connection" } } }
            (instance.state.label(instance.word))
        }
    }
}

/// Returns the address that an instance of an IP address agent holds.
fn address<'a>(state: &'a ClusterState, instance: &Instance<'_>) -> Option<&'a str> {
    let is_address = instance.status.agent.rsplit(':').next()?.starts_with("IPaddr");
    let element = pcs::resource::find(&state.cib, instance.id()).filter(|_| is_address)?;
    status::effective::own(element, "instance_attributes", "ip")
}

/// Renders the button for the most likely next step with a node.
fn node_button(context: &Context, status: &NodeStatus, remote: Option<&RemoteNode>) -> Html {
    let node = status.name.clone();
    if let Some(remote) = remote.filter(|_| !status.online)
        && (!status.unclean || status.kind == NodeKind::Guest)
    {
        return remote_nodes::remedy_button(context, remote);
    }
    if let Some(link) = ui::absent::page_link(context, &node).filter(|_| !status.unclean) {
        return link;
    }
    match status {
        NodeStatus { unclean: true, .. } if ui::absent::is_held(context) => {
            ui::absent::page_link(context, &node).unwrap_or_else(|| html! {})
        }
        // The incident of a lost cluster node has its next step.
        NodeStatus { unclean: true, online: false, .. } if status.kind.is_cluster_node() => {
            ui::absent::page_link(context, &node).unwrap_or_default()
        }
        NodeStatus { unclean: true, .. } => html! {
            (ui::button(context, "Fence", &action::NodeFence { node: node.clone(), off: false }.into()))
            (ui::absent::confirm_button(context, &node))
        },
        NodeStatus { pending: true, .. } => html! {},
        NodeStatus { online: false, .. } => {
            ui::button(context, "Start", &action::ClusterStart::of(vec![node]).into())
        }
        NodeStatus { kind: NodeKind::Arbitrator, .. } => html! {},
        NodeStatus { maintenance: true, .. } => {
            ui::button(context, "End maintenance", &action::NodeUnmaintenance::of(node).into())
        }
        NodeStatus { standby: true, .. } => {
            ui::button(context, "End standby", &action::NodeUnstandby::of(node).into())
        }
        _ => ui::button(context, "Standby", &action::NodeStandby::of(node).into()),
    }
}
