//! The findings of `pcs cluster doctor`, and the list of nodes.

use std::time::Duration;

use admin::doctor::{DoctorReport, DoctorRequest};
use admin::status::ClusterState;
use maud::{Html, html};
use pengine::status::{NodeKind, NodeStatus};

use super::frame;
use crate::context::Context;
use crate::failure::Result;
use crate::reply::{Mode, Reply};
use crate::ui::{self, State, notices, problems};

/// The time for which the page waits for a host. A lost host delays it by this much.
const HOST_TIMEOUT: Duration = Duration::from_secs(3);

pub(super) fn show(context: &mut Context) -> Result<Reply> {
    let status = match context.status() {
        Ok(status) => status,
        Err(_) if !context.has_cluster() => return Ok(Reply::Redirect("/".to_owned())),
        Err(failure) => {
            return Ok(frame::page(context, frame::CHECK, &notices::unreadable(&failure)).into());
        }
    };
    let findings = match context.session.doctor(&DoctorRequest { host_timeout: HOST_TIMEOUT }) {
        Ok(report) => findings(context, &report),
        Err(error) => notices::unreadable(&error.into()),
    };
    let again = html! {
        span.secondary { "Checked at " (ui::time(status.state.time)) }
        a.button href=(frame::CHECK) { "Check again" }
    };
    let form = |label, name| ui::form_button(context, label, name, &[]);
    let has_device =
        status.state.live.as_ref().is_some_and(|info| info.membership.device.is_some());
    let more = html! {
        (form("Add a remote node", "add-remote"))
        (form("Add a guest node", "add-guest"))
        (form("Add a link", "add-link"))
        @if !has_device { (form("Add a quorum device", "quorum-device")) }
    };
    let add = html! { (form("Add a node", "add-node")) (ui::menu("Add more", &more)) };
    let remove = ui::button(context, "Remove the device", &action::QuorumDeviceRemove {}.into());
    let content = html! {
        (ui::section("findings", "Will the cluster survive the next failure?", &again, &findings))
        (ui::section("nodes", "Nodes", &add, &nodes(&status.state)))
        (crate::pages::remote_nodes::render(&status.state, &status.state.remote_nodes()))
        (crate::pages::quorum_device::with_buttons(status.state.live.as_ref(), &remove))
    };
    Ok(frame::page(context, frame::CHECK, &content).mode(Mode::Static).into())
}

fn findings(context: &Context, report: &DoctorReport) -> Html {
    let worst =
        report.problems.iter().map(|one| one.severity).max().filter(|_| !report.is_healthy());
    let state = worst.map_or(State::Well, State::of_severity);
    html! {
        p.headline {
            (state.label(&report.summary()))
            span.secondary { "The check covers quorum, fencing, hosts, timeouts and the loss of each node." }
        }
        (problems::list(context, &report.problems))
    }
}

fn nodes(state: &ClusterState) -> Html {
    let row = |node: &NodeStatus| {
        let (node_state, word) = State::of_node(node, state.live.as_ref());
        let member = state
            .live
            .iter()
            .flat_map(|info| &info.membership.nodes)
            .find(|one| one.name == node.name);
        html! {
            tr {
                th scope="row" { (ui::node_link(&node.name)) @if node.dc { " " span.tag { "DC" } } @if node.kind == NodeKind::Arbitrator { " " span.tag { "Arbitrator" } } }
                td { (node_state.label(word)) }
                td { @for link in member.iter().flat_map(|one| &one.links) { code { (link.address) } " " } }
                td data-label="votes" { (member.map_or(0, |one| one.votes)) }
                td data-label="resources" { (node.running.len()) }
            }
        }
    };
    match state.snapshot.status.nodes.as_slice() {
        [] => ui::empty("You may not see the nodes.", &html! {}),
        all => ui::table(
            &["Node", "State", "Addresses", "Votes", "Resources"],
            &html! { @for node in all.iter().filter(|node| node.kind.is_cluster_node()) { (row(node)) } },
        ),
    }
}
