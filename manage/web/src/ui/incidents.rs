//! The incidents of the overview: one box for each fault, with one next step.

use action::Action;
use admin::status::ClusterStatus;
use maud::{Html, html};
use status::incident::Incident;
use status::problem::{Problem, ProblemKind, Remedy, Severity, Subject};

use super::{State, absent, problems};
use crate::context::Context;

/// The number of resources that an incident links. The rest are only counted.
const RESOURCES_MAX: usize = 8;

/// The number of consequences that an incident lists. The rest are only counted.
const CONSEQUENCES_MAX: usize = 20;

/// Renders `incidents`, which are those of `status`.
pub(crate) fn list(context: &Context, status: &ClusterStatus, incidents: &[Incident]) -> Html {
    problems::boxes(&incidents.iter().map(|one| item(context, status, one)).collect::<Vec<_>>())
}

fn item(context: &Context, status: &ClusterStatus, incident: &Incident) -> Html {
    let problem = |at: usize| &status.problems[at];
    let (cause, next_step) = (problem(incident.cause), incident.next_step.as_ref());
    let consequences: Vec<&Problem> = incident.consequences.iter().map(|at| problem(*at)).collect();
    let (listed, omitted) = consequences.split_at(consequences.len().min(CONSEQUENCES_MAX));
    let alternatives = super::non_empty(alternatives(context, status, incident));
    let has_steps = alternatives.is_some();
    let summary = match (consequences.len(), has_steps) {
        (0, _) => "Other steps".to_owned(),
        (count, true) => format!("{} and other steps", super::count(count, "related problem")),
        (count, false) => super::count(count, "related problem"),
    };
    // A message that does not say since when the fault exists needs the time beside it.
    let is_undated = matches!(
        cause.kind,
        ProblemKind::NoQuorum
            | ProblemKind::NoServerInUse
            | ProblemKind::ResourceStopped
            | ProblemKind::StoppedUntilNodeReturns
    );
    let since = incident.time.filter(|_| is_undated);
    html! {
        li class={ "problem " (State::of_severity(incident.severity).class()) } {
            (problems::severity_label(incident.severity))
            div.text {
                (resources("Not running", &incident.stopped))
                (resources("State unknown", &incident.unknown))
                p data-announce[incident.severity > Severity::Notice] { (cause.message) }
                @if let Some(time) = since { p.secondary { "Since " (super::time(time)) } }
                @if let Some(obstacle) = incident.obstacle { p { (problem(obstacle).message) } }
                @if let Some(remedy) = next_step { (problems::advice(context, remedy)) }
                @if has_steps || !listed.is_empty() {
                    details.more {
                        summary { (summary) }
                        @if !listed.is_empty() {
                            ul.effects {
                                @for one in listed { (consequence(context, one, next_step)) }
                                @if !omitted.is_empty() { li { (omitted.len()) " more" } }
                            }
                        }
                        @if let Some(steps) = &alternatives { div.remedy { (steps) } }
                    }
                }
            }
            div.buttons {
                @if let Some(remedy) = next_step { (step_button(context, remedy)) }
                @if !is_about_quorum(cause) { (problems::setup_button(context, cause.kind)) }
                (problems::details_link(context, cause, next_step))
            }
        }
    }
}

fn resources(label: &str, ids: &[String]) -> Html {
    let (listed, omitted) = ids.split_at(ids.len().min(RESOURCES_MAX));
    html! {
        @if !listed.is_empty() {
            p { strong {
                (label) ": "
                @for (at, id) in listed.iter().enumerate() { @if at > 0 { ", " } (super::resource_link(id)) }
                @if !omitted.is_empty() { " and " (omitted.len()) " more" }
            } }
        }
    }
}

fn consequence(context: &Context, problem: &Problem, next_step: Option<&Remedy>) -> Html {
    let remedy = problem.remedy.as_ref().filter(|remedy| Some(*remedy) != next_step);
    html! {
        li {
            (problem.message)
            @if let Some(remedy) = remedy {
                div.remedy { (step_button(context, remedy)) (problems::advice(context, remedy)) }
            }
        }
    }
}

/// Returns the node that a remedy confirms to be off.
fn confirmed_node(remedy: &Remedy) -> Option<String> {
    let Action::NodeConfirmOff(confirm) = admin::action::of_remedy(remedy)? else { return None };
    Some(confirm.node)
}

fn step_button(context: &Context, remedy: &Remedy) -> Html {
    match confirmed_node(remedy) {
        Some(node) => absent::confirm_button(context, &node),
        None => problems::remedy_button(context, remedy),
    }
}

fn is_about_quorum(problem: &Problem) -> bool {
    matches!(problem.kind, ProblemKind::NoQuorum | ProblemKind::LogBlocked)
}

/// Renders the buttons that end an incident by force. They can cost data if the fault is not what
/// it seems, so they are folded.
fn alternatives(context: &Context, status: &ClusterStatus, incident: &Incident) -> Html {
    let members = incident.obstacle.iter().chain(&incident.consequences);
    let all: Vec<&Problem> =
        members.chain([&incident.cause]).map(|at| &status.problems[*at]).collect();
    let confirmed: Vec<String> =
        all.iter().filter_map(|one| confirmed_node(one.remedy.as_ref()?)).collect();
    let is_subject = |name: &str| {
        all.iter().any(|one| matches!(&one.subject, Subject::Node(node) if node == name))
    };
    let unclean = status.state.snapshot.status.nodes.iter().filter(|node| {
        node.unclean
            && node.kind.is_cluster_node()
            && is_subject(&node.name)
            && !absent::is_held(context)
    });
    html! {
        @for node in unclean {
            (super::button(context, &format!("Fence {}", node.name), &action::NodeFence { node: node.name.clone(), off: false }.into()))
            @if !confirmed.contains(&node.name) && !status.state.runs_apart(&node.name) {
                @let confirm = Action::from(action::NodeConfirmOff { node: node.name.clone() });
                (super::button(context, &confirm.title(), &confirm))
            }
        }
        @for one in all.iter().filter(|one| is_about_quorum(one)) { (problems::setup_button(context, one.kind)) }
    }
}
