//! The page that shows whether each node can be fenced, and by what.

pub(super) mod coverage;
mod devices;
mod history;
mod levels;
mod sbd;

use admin::fencing::NodeCoverage;
use admin::procedure::Ability;
use cib::Element;
use maud::{Html, html};
use status::problem::{Problem, ProblemKind, Subject};

use crate::context::Context;
use crate::failure::Result;
use crate::form::Form;
use crate::reply::{Mode, Page, Reply, Section};
use crate::route::Route;
use crate::ui::{self, State, notices, problems};

pub(super) const ROUTES: &[Route] = &[Route::get("/fencing", show)];

pub(super) const FORMS: &[Form] = &[levels::FORM, sbd::FORM];

/// Renders the page. With `?check=true` it also asks the devices, and is then not reloaded.
fn show(context: &mut Context) -> Result<Reply> {
    let (status, is_check) = (context.status()?, context.query.flag("check"));
    let (state, cib) = (&status.state, context.session.configuration()?);
    let is_on = state.snapshot.summary.fencing;
    let nodes = context.session.fence_coverage(state, is_check)?;
    let lists_nodes = pcs::resource::config::can_fence(&cib) || !state.nodes_to_fence().is_empty();
    let proofs = crate::procedures::proofs(context, |ability, _| ability == Ability::Fencing);
    let content = html! {
        div #problems {
            @if let Some(nodes) = &nodes { (headline(is_on, &awaited_nodes(state), nodes)) }
            (notices::partial_view(context))
            (problems::list(context, status.problems.iter().filter(|one| concerns_fencing(one))))
        }
        @if let Some(nodes) = nodes.as_ref().filter(|_| lists_nodes) {
            (coverage::render(context, state, nodes, &proofs, is_check))
        }
        (devices::render(context, state, &cib, is_check))
        div.columns { (levels::render(context, &cib)) (sbd::render(context, state, &cib, is_check)) }
        (history::render(context, state))
    };
    let actions = html! {
        (devices::add_button(context))
        // Access lists can hide the property, so its value is then unknown.
        @if nodes.is_some() {
            @if is_on { (ui::menu("More", &switch(context, &cib, false))) }
            @else { (switch(context, &cib, true)) }
        }
    };
    let mode = if is_check { Mode::Static } else { Mode::Live };
    Ok(Page::new(Section::Fencing, "Fencing", content).actions(actions).mode(mode).into())
}

/// Returns the nodes whose fencing is awaited. A partition that is held fences nobody.
fn awaited_nodes(state: &admin::status::ClusterState) -> Vec<&str> {
    if state.hold().is_some() { Vec::new() } else { state.nodes_to_fence() }
}

/// Renders the sentence that tells whether the cluster can recover from the loss of any node.
fn headline(is_on: bool, lost: &[&str], nodes: &[NodeCoverage]) -> Html {
    let number = |state: State| nodes.iter().filter(|one| coverage::state(one).0 == state).count();
    let (impossible, doubtful) = (number(State::Failed), number(State::Warning));
    let (state, verdict, detail) = match (is_on, impossible, doubtful) {
        (false, ..) => (
            State::Warning,
            "Fencing is off".to_owned(),
            "If the nodes lose contact, a resource can run on several nodes at once.",
        ),
        _ if !lost.is_empty() => (
            State::Failed,
            format!("Waiting for the fencing of {}", lost.join(", ")),
            "Resources are recovered when the fencing succeeds, or when you confirm that the \
             node is off.",
        ),
        (true, 1.., _) => (
            State::Failed,
            format!("{} cannot be fenced", ui::count(impossible, "node")),
            "Fencing is on, so the resources of a lost node wait until it is confirmed off.",
        ),
        (true, _, 1..) => (
            State::Warning,
            format!("The fencing of {} may fail", ui::count(doubtful, "node")),
            "Fencing is on.",
        ),
        _ if number(State::Well) == nodes.len() => {
            (State::Well, "Fencing is on".to_owned(), "Every node is covered.")
        }
        _ => (State::Well, "Fencing is on".to_owned(), ""),
    };
    html! { p.headline { (state.label(&verdict)) span.secondary { (detail) } } }
}

/// Returns the action that switches fencing on or off.
pub(super) fn switch_action(cib: &Element, is_on: bool) -> action::Action {
    // The newer name of the property has precedence where it is set.
    let has_new_name = pcs::property::value(cib, "fencing-enabled").is_some();
    let name = if has_new_name { "fencing-enabled" } else { "stonith-enabled" };
    let properties = [(name.to_owned(), is_on.to_string())].into();
    action::ClusterProperties { properties }.into()
}

fn switch(context: &Context, cib: &Element, is_on: bool) -> Html {
    let label = if is_on { "Switch fencing on" } else { "Switch fencing off" };
    ui::button(context, label, &switch_action(cib, is_on))
}

fn concerns_fencing(problem: &Problem) -> bool {
    matches!(problem.subject, Subject::FenceDevice(_))
        || matches!(
            problem.kind,
            ProblemKind::PeerNotFenced
                | ProblemKind::CannotContinueAlone
                | ProblemKind::StartedWithoutFencing
                | ProblemKind::FencingRefuted
                | ProblemKind::RepeatedFencing
                | ProblemKind::FencingIncident
                | ProblemKind::FencingInProgress
                | ProblemKind::FencingBlocked
                | ProblemKind::FencedNodeRunning
                | ProblemKind::FencingFailed
                | ProblemKind::LockspaceAwaitsFencing
                | ProblemKind::LockspaceWithoutFencing
                | ProblemKind::SbdSetting
        )
}
