//! Problems and their remedies.

use maud::{Html, html};
use status::problem::{Problem, ProblemKind, Remedy, Severity};

use super::State;
use crate::context::Context;
use crate::url;

/// The number of problems that are shown before the rest is folded.
const UNFOLDED_MAX: usize = 6;

/// Renders problems in the given order.
pub(crate) fn list<'a>(context: &Context, problems: impl IntoIterator<Item = &'a Problem>) -> Html {
    boxes(&problems.into_iter().map(|one| item(context, one)).collect::<Vec<_>>())
}

/// Renders the boxes of problems or incidents as a list whose end is folded.
pub(super) fn boxes(all: &[Html]) -> Html {
    let (first, rest) = all.split_at(all.len().min(UNFOLDED_MAX));
    let items = |part: &[Html]| html! { ul.problems { @for one in part { (one) } } };
    html! {
        @if !first.is_empty() { (items(first)) }
        @if !rest.is_empty() { details.more { summary { (rest.len()) " more" } (items(rest)) } }
    }
}

pub(super) fn severity_label(severity: Severity) -> Html {
    State::of_severity(severity).label(match severity {
        Severity::Critical => "Critical",
        Severity::Warning => "Warning",
        Severity::Notice => "Note",
    })
}

/// Renders the link to the page of a problem's subject, unless `remedy` has a button for that page.
pub(super) fn details_link(context: &Context, problem: &Problem, remedy: Option<&Remedy>) -> Html {
    let path = context.request.target.split('?').next().unwrap_or_default();
    let details = url::subject(&problem.subject).filter(|address| address != path);
    let remedy_page = remedy.and_then(page_of).map(|(_, address)| address);
    let details = details.filter(|address| Some(address) != remedy_page.as_ref());
    html! { @if let Some(address) = details { a href=(address) { "Details" } } }
}

fn item(context: &Context, problem: &Problem) -> Html {
    let state = State::of_severity(problem.severity);
    html! {
        li class={ "problem " (state.class()) } {
            (severity_label(problem.severity))
            div.text {
                p data-announce[problem.severity > Severity::Notice] { (problem.message) }
                @if let Some(remedy) = &problem.remedy { (advice(context, remedy)) }
            }
            div.buttons {
                @if let Some(remedy) = &problem.remedy { (remedy_button(context, remedy)) }
                (setup_button(context, problem.kind))
                (details_link(context, problem, problem.remedy.as_ref()))
            }
        }
    }
}

/// Renders the button for a problem whose remedy needs input, so that it has no command.
pub(super) fn setup_button(context: &Context, kind: ProblemKind) -> Html {
    match kind {
        _ if context.write_denial().is_some() => html! {},
        ProblemKind::NoFenceDevice
        | ProblemKind::FencingDisabled
        | ProblemKind::NodeUnfenceable => {
            html! { a.button href="/agents?fencing=true" { "Add a fence device…" } }
        }
        ProblemKind::SingleLink => super::form_button(context, "Add a link", "add-link", &[]),
        ProblemKind::NoRedundancy => super::form_button(context, "Add a node", "add-node", &[]),
        ProblemKind::NoQuorum | ProblemKind::LogBlocked => {
            quorum_button(context, kind).unwrap_or_default()
        }
        _ => html! {},
    }
}

/// Renders the button that continues without the missing nodes, if that is possible.
fn quorum_button(context: &Context, kind: ProblemKind) -> Option<Html> {
    let info = context.known_status()?.state.live.as_ref()?;
    // Without quorum both problems can be listed, and only one gets the button.
    let is_repeated = kind == ProblemKind::LogBlocked && !info.quorate;
    let action = admin::action::of_missing_nodes(info).filter(|_| !is_repeated)?;
    Some(super::button(context, &action.title(), &action))
}

/// Renders a text in which backticks enclose commands.
fn with_code(text: &str) -> Html {
    html! {
        @for (at, part) in text.split('`').enumerate() {
            @if at % 2 == 1 { code { (part) } } @else { (part) }
        }
    }
}

/// Renders alternative remedies, each with its advice and its button.
pub(crate) fn remedies(context: &Context, remedies: &[Remedy]) -> Html {
    html! { @for one in remedies { div.remedy { (remedy_button(context, one)) (advice(context, one)) } } }
}

/// Renders the advice of a remedy. It includes the command if this user has no button for it.
pub(crate) fn advice(context: &Context, remedy: &Remedy) -> Html {
    let needs_shell = !remedy.command.is_empty()
        && admin::action::of_remedy(remedy).is_none_or(|action| context.denial(&action).is_some())
        && page_of(remedy).is_none();
    html! {
        p.advice {
            (with_code(&remedy.advice))
            @if needs_shell {
                @if let Some(node) = &remedy.node { " (on " (node) ")" }
                ": " code { (remedy.command_line()) }
            } @else { "." }
        }
    }
}

/// Renders the button of a remedy: the plan of its action, or the page that its command would show.
pub(crate) fn remedy_button(context: &Context, remedy: &Remedy) -> Html {
    match (admin::action::of_remedy(remedy), page_of(remedy)) {
        (Some(action), _) => super::button(context, &action.title(), &action),
        (None, Some((label, address))) if address != context.request.target => {
            html! { a.button href=(address) { (label) } }
        }
        (None, _) => Html::default(),
    }
}

/// Returns the label and the address of the page that replaces a remedy's read-only command.
fn page_of(remedy: &Remedy) -> Option<(String, String)> {
    let words: Vec<&str> = remedy.command.iter().map(String::as_str).collect();
    let page = |label: &str, address: &str| (label.to_owned(), address.to_owned());
    Some(match words.as_slice() {
        ["pcs", "resource", "explain", id, ..] if !id.starts_with('-') => {
            (format!("Explain {id}"), url::resource(id))
        }
        ["pcs", "stonith", "config", id] => (format!("Show {id}"), url::resource(id)),
        ["pcs", "stonith", "list"] => page("Show the fence agents", "/agents?fencing=true"),
        ["pcs", "stonith", "config" | "history" | "level", ..] => page("Show fencing", "/fencing"),
        ["pcs", "cluster", "doctor"] => page("Check the cluster", "/cluster"),
        ["pcs", "cluster", "drill" | "rolling-restart", "--follow" | "--report"] => {
            page("Show the run", url::DRILLS)
        }
        ["pcs", "cluster", "drill", ..] => page("Show the drills", url::DRILLS),
        ["pcs", "director", "status", ..] => page("Show the servers", "/balancers"),
        ["pcs", "constraint", .., "config" | "--full"] => {
            page("Show the constraints", "/cluster/constraints")
        }
        ["pcs", "alert", "config"] => page("Show the alerts", "/cluster/alerts"),
        _ => return None,
    })
}
