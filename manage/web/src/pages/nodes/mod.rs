//! The page of one node.

mod attributes;
mod loss;
mod membership;

use action::Action;
use admin::procedure::Ability;
use admin::status::{ClusterState, ClusterStatus};
use maud::{Html, html};
use pengine::status::{NodeKind, NodeStatus};
use status::problem::Subject;
use status::remote_nodes::RemoteNode;

use super::{history, remote_nodes};
use crate::context::Context;
use crate::failure::{Failure, Result};
use crate::form::Form;
use crate::reply::{Page, Reply, Section};
use crate::route::Route;
use crate::ui::{self, State, problems, resources};
use crate::{procedures, url};

pub(super) const ROUTES: &[Route] =
    &[Route::get("/nodes/{name}", show), Route::get("/nodes/{name}/loss", loss::show)];

pub(super) const FORMS: &[Form] = &[attributes::ATTRIBUTES, attributes::UTILIZATION];

/// The number of events at the end of the page.
const EVENTS: usize = 6;

/// The largest number of resources that is listed without a filter.
const UNFILTERED_MAX: usize = 12;

fn show(context: &mut Context) -> Result<Reply> {
    let status = context.status()?;
    let node = find(&status, context.path.raw("name"))?;
    let all_remote = status.state.remote_nodes();
    let remote = all_remote.iter().find(|one| one.name == node.name);
    let subject = Subject::Node(node.name.clone());
    let own_problems = status.problems.iter().filter(|one| one.subject == subject);
    let values = attributes::render(context, node);
    let events = history::recent(context, &[&node.name], EVENTS);
    let proofs = procedures::proofs(context, |ability, name| {
        ability == Ability::Fencing && name == node.name
    });
    let loss = html! {
        @if node.online && !node.unclean {
            a.button href={ (url::node(&node.name)) "/loss" } { "What if this node is lost?" }
        }
    };
    let content = html! {
        div #problems { (problems::list(context, own_problems)) }
        (ui::section("resources", "Resources", &loss, &resource_list(context, &status.state, node)))
        div.columns { (membership::render(&status.state, node, remote)) div { (values) } }
        (ui::proofs::section(&proofs))
        (ui::section("events", "Last events", &html! { a href="/history" { "All events" } }, &events))
    };
    let page = Page::new(Section::Overview, &node.name, content);
    Ok(page
        .subtitle(subtitle(&status.state, node, remote))
        .actions(buttons(context, node, remote))
        .into())
}

fn find<'a>(status: &'a ClusterStatus, name: &str) -> Result<&'a NodeStatus> {
    let node = status.state.snapshot.status.nodes.iter().find(|node| node.name == name);
    node.ok_or_else(|| {
        Failure::not_found(format!("There is no node {name}, or you may not see it."))
    })
}

fn subtitle(state: &ClusterState, node: &NodeStatus, remote: Option<&RemoteNode>) -> Html {
    let (node_state, word) = remote_nodes::state_of_any(state, node, remote);
    // The time is that of the last join or departure, so it does not date a standby.
    let is_plain = !node.online || node_state == State::Well;
    html! {
        span {
            (node_state.label(word))
            @if let Some(since) = remote.map_or_else(|| membership::since(state, node), |one| one.since) {
                span.secondary { @if is_plain { " since " } @else { ", online since " } (ui::time(since)) }
            }
        }
        @if node.kind == NodeKind::Arbitrator { span.tag { "Arbitrator" } }
        @if let Some(remote) = remote { span.tag { (remote_nodes::kind(remote.kind)) } }
        @if node.dc { abbr.tag title="The node that decides for the cluster" { "DC" } }
    }
}

fn resource_list(context: &Context, state: &ClusterState, node: &NodeStatus) -> Html {
    let mut instances = resources::instances(&state.snapshot.status);
    instances.retain(|one| one.is_on(&node.name));
    if instances.len() > UNFILTERED_MAX {
        return resources::table(&state.cib, &instances, context.query.text("q"));
    }
    if instances.is_empty() {
        let text = match node {
            NodeStatus { kind: NodeKind::Arbitrator, .. } => "An arbitrator never runs resources.",
            _ if state.runs_apart(&node.name) => ui::absent::RUNS_APART,
            NodeStatus { online: false, .. } => {
                "No resource runs here, because the node is not online."
            }
            NodeStatus { standby: true, .. } => {
                "No resource runs here. End the standby to allow resources again."
            }
            _ => "No resource runs here.",
        };
        return ui::empty(text, &html! {});
    }
    let rows = html! {
        @for one in &instances {
            @let parent = one.group.or(one.clone.map(|clone| clone.configured_id()));
            tr {
                th scope="row" { (ui::resource_link(one.id())) }
                td { (one.state.label(one.word)) }
                td data-label="in" { @if let Some(parent) = parent { (ui::resource_link(parent)) } }
                td.secondary.wide-only { (one.status.agent) }
            }
        }
    };
    ui::table(&["Resource", "State", "Part of", "Agent"], &rows)
}

/// Renders the likely next steps as buttons, and the other actions as a menu.
fn buttons(context: &Context, status: &NodeStatus, remote: Option<&RemoteNode>) -> Html {
    let (node, nodes) = (|| status.name.clone(), || vec![status.name.clone()]);
    let button = |label: &str, action: Action| ui::button(context, label, &action);
    let (is_member, is_running) = (status.kind.is_cluster_node(), status.online || status.pending);
    let is_arbitrator = status.kind == NodeKind::Arbitrator;
    let standby = match status.standby {
        true => button("End standby", action::NodeUnstandby::of(node()).into()),
        false => button("Standby", action::NodeStandby::of(node()).into()),
    };
    let maintenance = match status.maintenance {
        true => button("End maintenance", action::NodeUnmaintenance::of(node()).into()),
        false => button("Maintenance", action::NodeMaintenance::of(node()).into()),
    };
    let fence = button("Fence", action::NodeFence { node: node(), off: false }.into());
    let confirm = ui::absent::confirm_button(context, &status.name);
    let start = html! {
        @if is_member && !is_running { (button("Start", action::ClusterStart::of(nodes()).into())) }
        @if let Some(remote) = remote { (remote_nodes::remedy_button(context, remote)) }
    };
    // No device fences a guest node.
    if let Some(guest) = remote.filter(|_| status.kind == NodeKind::Guest) {
        return html! { (start) (standby) (maintenance) (remote_nodes::restart_button(context, guest)) (remote_nodes::remove_button(context, guest)) };
    }
    let (first, further) = match (status.unclean, is_running) {
        _ if is_arbitrator => (start, html! {}),
        (true, _) if ui::absent::is_held(context) => (start, html! { (fence) (confirm) }),
        (true, _) => (html! { (fence) (confirm) }, html! { (start) (standby) (maintenance) }),
        (false, true) => (html! { (standby) (maintenance) }, fence),
        (false, false) => (html! { (start) (standby) }, html! { (maintenance) (fence) (confirm) }),
    };
    let menu = html! {
        @if is_member {
            @if is_running {
                (button("Stop the cluster on this node", action::ClusterStop::of(nodes()).into()))
            }
            (button("Start at boot", action::ClusterEnable::of(nodes()).into()))
            (button("Do not start at boot", action::ClusterDisable::of(nodes()).into()))
        }
        (further)
        @if !is_arbitrator {
            (button("Fence and leave off", action::NodeFence { node: node(), off: true }.into()))
        }
        @if is_member { (button("Remove from the cluster", action::NodeRemove { node: node().into() }.into())) }
        @if let Some(remote) = remote { (remote_nodes::remove_button(context, remote)) }
    };
    html! { (first) (ui::menu("More", &menu)) }
}
