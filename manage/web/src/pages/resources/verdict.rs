//! The top of a resource's page: its state in a sentence, its remedies, problems and members.

use std::collections::BTreeMap;

use admin::explain::{LastChange, ResourceReport};
use maud::{Html, html};
use status::clone_verdict::CloneSummary;
use status::problem::{Problem, Remedy, Subject};
use status::root_cause::RootCause;

use super::view::View;
use crate::ui::{self, State, problems};

/// Renders the verdict, followed by those of the cluster's problems that concern the resource.
pub(super) fn render(view: &View<'_>, all_problems: &[Problem]) -> Html {
    let (report, own_ids) = (view.report, view.own_ids());
    let is_own = |problem: &&Problem| {
        matches!(&problem.subject, Subject::Resource(id) | Subject::FenceDevice(id)
            if own_ids.contains(model::base_id(id)))
    };
    let mut found: Vec<&Problem> = all_problems.iter().filter(is_own).collect();
    for problem in report.problems.iter().chain(report.waiting.iter().map(|wait| &wait.problem)) {
        if found.iter().all(|known| known.message != problem.message) {
            found.push(problem);
        }
    }
    html! {
        div #verdict .verdict {
            @if let Some(clone) = &report.clone { (of_clone(view, clone)) }
            @else if let Some(lead) = view.lead() { (of_instance(view, lead)) }
            @if let Some(description) = view.element.get("description") { p.secondary { (description) } }
            @if report.is_filtered {
                p.secondary {
                    "Access lists hide part of the configuration from you, "
                    "so the cluster may decide otherwise."
                }
            }
        }
        div #problems {
            @if let Some(context) = view.context { (problems::list(context, found)) }
            @else { @for problem in found {
                p class={ "notice " (State::of_severity(problem.severity).class()) } { (problem.message) }
            } }
        }
    }
}

fn remedies(view: &View<'_>, remedies: &[Remedy]) -> Html {
    view.buttons(|context| problems::remedies(context, remedies))
}

/// Ends a text with one full stop.
fn sentence(text: &str) -> String {
    format!("{}.", text.trim_end_matches('.'))
}

fn of_instance(view: &View<'_>, report: &ResourceReport) -> Html {
    html! {
        p.lead { (sentence(&report.verdict)) }
        @if let Some(change) = &report.last_change { (last_change(change)) }
        @if let Some((cause, between)) = report.depends_on.split_last() {
            p {
                "The root cause is at " (ui::resource_link(cause))
                @for (at, id) in between.iter().enumerate() {
                    (if at == 0 { ", which it needs through " } else { ", " }) (ui::resource_link(id))
                }
                "."
            }
        }
        (remedies(view, &report.remedies))
    }
}

fn last_change(change: &LastChange) -> Html {
    html! {
        p {
            "It was " (change.participle()) " " (ui::node_link(&change.node)) " at " (ui::time(change.time))
            @if let Some(cause) = &change.cause {
                ", because " (cause.text)
                @if cause.time.unix_secs() != change.time.unix_secs() { " at " (ui::time(cause.time)) }
            }
            "."
        }
    }
}

fn of_clone(view: &View<'_>, clone: &CloneSummary) -> Html {
    let is_failing = |one: &&ResourceReport| {
        one.explanation.target.is_some()
            && matches!(one.cause, RootCause::Failure | RootCause::RestartLoop { .. })
    };
    // If no instance runs, one verdict names the first cause, and the nodes would only repeat it.
    if let Some(lead) = view.lead().filter(|_| clone.nodes.is_empty()) {
        return of_instance(view, lead);
    }
    let is_settled = view.report.resources.iter().all(|one| one.explanation.actions.is_empty());
    let verb = if is_settled { "runs" } else { "is to run" };
    html! {
        p.lead { (clone.id) " " (verb) " on " (clone.nodes.join(", ")) "." }
        @if let Some(promotion) = &clone.promotion {
            p { (sentence(&promotion.text)) }
            @if promotion.promoted.is_empty() { (remedies(view, &promotion.remedies)) }
        }
        @for missing in &clone.without_instance {
            p { (ui::node_link(&missing.node)) " has no instance: " (missing.reason) "." }
            (remedies(view, &missing.remedies))
        }
        @for one in view.report.resources.iter().filter(is_failing) {
            p { (sentence(&one.verdict)) }
            (remedies(view, &one.remedies))
        }
    }
}

/// Renders the members of a group, or the instances of a clone or bundle.
pub(super) fn members(view: &View<'_>) -> Html {
    let heading = match view.multiplier() {
        Some(_) => "Instances",
        None if view.element.name() == "group" => "Members",
        None => return Html::default(),
    };
    let reports = view.report.resources.iter();
    let verdicts: BTreeMap<_, _> = reports
        .map(|one| ((one.base_id(), one.explanation.active_on.first()), &one.verdict))
        .collect();
    let rows = html! {
        @for one in &view.instances {
            tr {
                th scope="row" { (ui::resource_link(one.id())) }
                td { (one.state.label(one.word)) }
                td data-label="on" { @for node in &one.status.nodes { (ui::node_link(node)) " " } }
                @let verdict = verdicts.get(&(one.id(), one.status.nodes.first()));
                td.grow { @if let Some(verdict) = verdict { (sentence(verdict)) } }
            }
        }
    };
    ui::section(
        "members",
        heading,
        &view.buttons(|context| super::buttons::order_button(context, view)),
        &ui::table(&["Resource", "State", "Node", "Why"], &rows),
    )
}
