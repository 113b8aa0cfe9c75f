//! The forecast for the loss of a node. It runs the scheduler and the fence agents, so it is static.

use std::collections::BTreeSet;

use admin::explain::ResourceReport;
use admin::fencing::LossForecast;
use admin::status::ClusterState;
use maud::{Html, html};
use status::problem::Severity;

use crate::context::Context;
use crate::failure::Result;
use crate::pages::fencing::coverage;
use crate::reply::{Mode, Page, Reply, Section};
use crate::ui::{self, State, problems};
use crate::url;

/// The effect of the loss on one resource, from the worst to the mildest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Effect {
    StaysDown,
    /// An instance of a clone ends, and others go on.
    LosesInstance,
    Recovers,
}

pub(super) fn show(context: &mut Context) -> Result<Reply> {
    let status = context.status()?;
    let node = &super::find(&status, context.path.raw("name"))?.name;
    let forecast = context.session.forecast_node_loss(&status.state, node)?;
    let content = html! {
        p.introduction {
            "This is a simulation as of " (ui::time(status.state.time)) ". Nothing is changed."
        }
        @if forecast.report.is_filtered {
            p.empty { "There is no forecast, because access lists hide part of the configuration." }
        } @else { (render(context, &status.state, node, &forecast)?) }
    };
    let back = html! { a.button href=(url::node(node)) { "Back to " (node) } };
    let page = Page::new(Section::Overview, format!("What if {node} is lost?"), content);
    Ok(page.actions(back).mode(Mode::Static).into())
}

fn render(
    context: &mut Context,
    state: &ClusterState,
    node: &str,
    forecast: &LossForecast,
) -> Result<Html> {
    let LossForecast { votes, expected_votes, needed_votes, keeps_quorum, report } = forecast;
    let is_blocked = report.problems.iter().any(|one| one.severity == Severity::Critical);
    let affected = affected(state, node, &report.resources, is_blocked);
    let down = affected.iter().filter(|(effect, _)| *effect == Effect::StaysDown).count();
    let headline = match (keeps_quorum, down) {
        (false, _) => State::Failed.label("The cluster loses quorum"),
        (_, 0) if is_blocked => State::Failed.label("The cluster cannot recover by itself"),
        (_, 0) if affected.is_empty() => State::Well.label("No resource is affected"),
        (_, 0) if report.problems.iter().any(|one| one.severity == Severity::Warning) => {
            State::Warning.label("The cluster recovers only if the fencing succeeds")
        }
        (_, 0) => State::Well.label("The cluster recovers by itself"),
        (_, down) => {
            State::Failed.label(&format!("{} would stay down", ui::count(down, "resource")))
        }
    };
    let all = context.session.fence_coverage(state, false)?.unwrap_or_default();
    let rows = html! {
        @for (effect, one) in &affected {
            tr {
                th scope="row" { (ui::resource_link(one.base_id())) }
                td { (label(*effect, one, node)) }
                td.grow {
                    @match effect {
                        Effect::StaysDown => (one.verdict),
                        Effect::LosesInstance => "It keeps running on other nodes.",
                        Effect::Recovers => {},
                    }
                }
            }
        }
    };
    let table = ui::table(&["Resource", "Effect", "Remarks"], &rows);
    Ok(html! {
        p.headline { (headline) }
        (problems::list(context, &report.problems))
        dl.facts.forecast {
            dt { "Quorum" }
            dd {
                @if *keeps_quorum { (State::Well.label("kept")) } @else { (State::Failed.label("lost")) }
                span.secondary {
                    " with " (votes) " of " (expected_votes) " votes; it needs " (needed_votes)
                }
            }
            dt { "Fencing" }
            dd {
                @if !state.snapshot.summary.fencing {
                    (State::Warning.label("off"))
                    span.secondary { ", so resources can run twice if " (node) " is still running" }
                } @else if is_blocked || !keeps_quorum {
                    "The fencing may fail. You may have to confirm that " (node) " is off."
                } @else if let Some(one) = all.iter().find(|one| one.node == node) {
                    "By " (coverage::method(one))
                } @else { "By stopping the resource in which the node runs" }
            }
        }
        @if !affected.is_empty() { (ui::section("resources", "Resources", &html! {}, &table)) }
    })
}

/// Returns the resources that the loss affects, the worst first.
///
/// `is_blocked` is `true` if the remaining nodes can carry out no recovery.
fn affected<'a>(
    state: &ClusterState,
    node: &str,
    reports: &'a [ResourceReport],
    is_blocked: bool,
) -> Vec<(Effect, &'a ResourceReport)> {
    // The simulated state no longer shows what ran on the lost node.
    let instances = ui::resources::instances(&state.snapshot.status);
    let active = || instances.iter().filter(|one| !one.is_inactive());
    let running: BTreeSet<&str> = active().map(|one| one.id()).collect();
    let here: BTreeSet<&str> = active().filter(|one| one.is_on(node)).map(|one| one.id()).collect();
    let goes_on = |one: &ResourceReport| {
        let stays = one.explanation.active_on.iter().any(|name| name != node);
        one.explanation.will_run() && (!is_blocked || stays)
    };
    let survivors: BTreeSet<&str> =
        reports.iter().filter(|one| goes_on(one)).map(|one| one.base_id()).collect();
    let effect = |one: &ResourceReport| {
        let (id, has_actions) = (one.base_id(), !one.explanation.actions.is_empty());
        match (survivors.contains(id), goes_on(one)) {
            (false, _) => running.contains(id).then_some(Effect::StaysDown),
            (true, false) => (here.contains(id) || has_actions).then_some(Effect::LosesInstance),
            (true, true) => (has_actions && !is_blocked).then_some(Effect::Recovers),
        }
    };
    // The connection to a lost remote node is not a service.
    let is_remote = state.snapshot.node(node).is_some_and(status::remote_nodes::is_remote);
    let reports = reports.iter().filter(|one| !is_remote || one.base_id() != node);
    let mut all: Vec<_> = reports.filter_map(|one| Some((effect(one)?, one))).collect();
    all.sort_by_key(|(effect, _)| *effect);
    let mut listed = BTreeSet::new();
    all.retain(|(effect, one)| *effect == Effect::Recovers || listed.insert(one.base_id()));
    all
}

fn label(effect: Effect, report: &ResourceReport, lost: &str) -> Html {
    let explanation = &report.explanation;
    let target = explanation.target.as_deref().unwrap_or(lost);
    let stays = explanation.active_on.iter().any(|name| name == target);
    let verb = match effect {
        Effect::StaysDown => return State::Failed.label("stays down"),
        Effect::LosesInstance => return State::Warning.label("loses an instance"),
        Effect::Recovers if !stays => "moves",
        Effect::Recovers if explanation.role == explanation.next_role => "restarts",
        Effect::Recovers if explanation.will_be_promoted() => "is promoted",
        Effect::Recovers => "is demoted",
    };
    html! { (State::Changing.label(verb)) @if stays { " on " } @else { " to " } (ui::node_link(target)) }
}
