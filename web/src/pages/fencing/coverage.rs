//! The table that shows which devices fence each node.

use admin::fencing::{FenceMethod, NodeCoverage};
use admin::status::ClusterState;
use maud::{Markup, html};
use status::problem::Severity;

use crate::context::Context;
use crate::ui::{self, State, problems};

/// Returns the prospect of a node's fencing, and a word for it.
pub(super) fn state(coverage: &NodeCoverage) -> (State, &'static str) {
    match (&coverage.method, coverage.problem.as_ref().map(|problem| problem.severity)) {
        (None, _) => (State::Stopped, "no other node is online"),
        (_, Some(Severity::Critical)) => (State::Failed, "cannot be fenced"),
        (_, Some(Severity::Warning)) => (State::Warning, "may fail"),
        (_, Some(Severity::Notice)) => (State::Unknown, "not verified"),
        (_, None) => (State::Well, "covered"),
    }
}

/// Renders the devices that would be tried first.
pub(in crate::pages) fn method(coverage: &NodeCoverage) -> Markup {
    html! {
        @match &coverage.method {
            Some(FenceMethod::Devices(ids)) => (super::devices::links(ids)),
            Some(FenceMethod::Watchdog) => "its watchdog",
            Some(FenceMethod::Impossible(_)) | None => span.secondary { "nothing" },
        }
    }
}

pub(super) fn render(
    context: &Context,
    cluster: &ClusterState,
    nodes: &[NodeCoverage],
    is_check: bool,
) -> Markup {
    let row = |one: &NodeCoverage| {
        let (state, word) = state(one);
        let remedy = one.problem.as_ref().and_then(|problem| problem.remedy.as_ref());
        // Without a check, the remedy for an unverified device is the button above the table.
        let remedy = remedy.filter(|_| is_check || state != State::Unknown);
        html! {
            tr {
                th scope="row" { (ui::node_link(&one.node)) }
                td { (state.label(word)) }
                td data-label="by" { (method(one)) }
                td.grow {
                    @if let Some(problem) = &one.problem { p { (problem.message) } }
                    @if let Some(remedy) = remedy { (problems::remedies(context, std::slice::from_ref(remedy))) }
                }
            }
        }
    };
    let may_check = context.request.user.is_superuser();
    let content = html! {
        (ui::table(&["Node", "Fencing", "By", "Remarks"], &html! { @for one in nodes { (row(one)) } }))
        p.help {
            @if is_check && may_check {
                "The devices were asked at " (ui::time(cluster.time)) ". No node was fenced. "
                a href="/fencing" { "Back to the live view" }
            } @else { "This follows from the configuration and from past failures. The devices were not asked." }
        }
    };
    let button = html! {
        @if may_check { a.button href="/fencing?check=true" { "Ask the devices" @if is_check { " again" } } }
        @else { button disabled title="Only hacluster may do this" { "Ask the devices" } }
    };
    ui::section("coverage", "Nodes", &button, &content)
}
