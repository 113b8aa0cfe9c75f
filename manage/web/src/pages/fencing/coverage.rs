//! The table that shows which devices fence each node.

use admin::fencing::{FenceMethod, NodeCoverage};
use admin::procedure::ProofStatus;
use admin::status::ClusterState;
use maud::{Html, html};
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
pub(crate) fn method(coverage: &NodeCoverage) -> Html {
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
    proofs: &[ProofStatus],
    is_check: bool,
) -> Html {
    let lost = super::awaited_nodes(cluster);
    // Without a check, the note below the table explains every device that is not verified.
    let has_remark = |one: &NodeCoverage| {
        one.problem.as_ref().is_some_and(|problem| is_check || problem.severity > Severity::Notice)
    };
    let has_remarks = !lost.is_empty() || nodes.iter().any(has_remark);
    let row = |one: &NodeCoverage| {
        let is_lost = lost.contains(&one.node.as_str());
        let (state, word) =
            if is_lost { (State::Failed, "waits to be fenced") } else { state(one) };
        html! {
            tr {
                th scope="row" { (ui::node_link(&one.node)) }
                td { (state.label(word)) }
                td data-label="by" { (method(one)) }
                @if !proofs.is_empty() {
                    td data-label="drill" {
                        @if let Some(proof) = proofs.iter().find(|proof| proof.name == one.node) { (ui::proofs::label(proof)) }
                    }
                }
                @if has_remarks {
                    td.grow {
                        @if let Some(problem) = one.problem.as_ref().filter(|_| has_remark(one)) {
                            p { (problem.message) }
                            @if !is_lost { (problems::remedies(context, problem.remedy.as_slice())) }
                        }
                        @if is_lost { (lost_buttons(context, &one.node)) }
                    }
                }
            }
        }
    };
    let mut headings = vec!["Node", "Fencing", "By"];
    headings.extend((!proofs.is_empty()).then_some("Last drill"));
    headings.extend(has_remarks.then_some("Remarks"));
    let may_check = context.request.user.is_superuser();
    let content = html! {
        (ui::table(&headings, &html! { @for one in nodes { (row(one)) } }))
        p.help {
            @if is_check && may_check {
                "The devices were asked at " (ui::time(cluster.time)) ". No node was fenced. "
                a href="/fencing" { "Back to the live view" }
            } @else {
                "This is derived from the configuration and from past failures. "
                "Ask the devices to verify it. No node is fenced by this."
            }
        }
    };
    let button = html! {
        @if may_check { a.button href="/fencing?check=true" { "Ask the devices" @if is_check { " again" } } }
        @else { button disabled title="Only hacluster may do this" { "Ask the devices" } }
    };
    ui::section("coverage", "Nodes", &button, &content)
}

fn lost_buttons(context: &Context, node: &str) -> Html {
    let fence = action::NodeFence { node: node.to_owned(), off: false }.into();
    html! {
        div.remedy {
            (ui::button(context, "Fence", &fence))
            (ui::absent::confirm_button(context, node))
        }
    }
}
