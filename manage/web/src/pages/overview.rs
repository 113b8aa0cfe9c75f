//! The first screen: the problems, what runs where, and the last events.

use admin::explain::{ExplainRequest, ResourceReport};
use admin::status::ClusterState;
use maud::{Html, html};
use status::incident::Incident;
use status::problem::Severity;

use super::{history, lockspaces, placement, quorum_device, setup, tickets};
use crate::context::Context;
use crate::failure::{FailureKind, Result};
use crate::reply::{Page, Reply, Section};
use crate::ui::resources::{self, Instance};
use crate::ui::{self, State, problems};

/// The number of events at the end of the page.
const EVENTS: usize = 5;

pub(super) fn show(context: &mut Context) -> Result<Reply> {
    let status = match context.status() {
        Err(failure) if failure.kind == FailureKind::NotRunning => {
            return setup::start_page(context);
        }
        result => result?,
    };
    let is_filtered = context.session.is_filtered();
    let mut instances = resources::instances(&status.state.snapshot.status);
    if may_run_elsewhere(&status.state) {
        for one in
            instances.iter_mut().filter(|one| one.state == State::Warning && one.is_inactive())
        {
            (one.state, one.word) = (State::Unknown, "unknown");
        }
    }
    let inactive: Vec<&Instance<'_>> =
        instances.iter().filter(|one| one.is_inactive() && one.state != State::Unknown).collect();
    // A large cluster shows its stopped resources in the table, which needs no scheduler run.
    let lists_inactive = !inactive.is_empty() && placement::fits_cards(&status.state, &instances);
    let not_running = if lists_inactive {
        not_running(context, &inactive)
    } else {
        html! {}
    };
    let events = history::recent(context, &[], EVENTS);
    let incidents = status.incidents();
    let content = html! {
        div #problems {
            (headline(&incidents, &instances, is_filtered))
            (ui::incidents::list(context, &status, &incidents))
        }
        @if instances.is_empty() && !is_filtered { (first_steps(context)) }
        (tickets::render(context, &status.state.snapshot.tickets))
        (lockspaces::render(status.state.lockspaces()))
        (placement::render(context, &status.state, &instances))
        (not_running)
        (quorum_device::render(status.state.live.as_ref()))
        (ui::section("events", "Last events", &html! { a href="/history" { "All events" } }, &events))
    };
    Ok(Page::new(Section::Overview, "Overview", content).into())
}

/// Returns `true` if another partition may run the resources that are stopped in this one.
fn may_run_elsewhere(state: &ClusterState) -> bool {
    state
        .live
        .as_ref()
        .is_some_and(|info| !info.can_act() && !info.living_nodes(state.time).is_empty())
}

/// Renders the sentence that tells whether all is well. `is_filtered` is `true` if access lists
/// hide a part of the cluster.
fn headline(incidents: &[Incident], instances: &[Instance<'_>], is_filtered: bool) -> Html {
    let urgent = || incidents.iter().filter(|one| one.severity > Severity::Notice);
    let in_state = |state| instances.iter().filter(|one| one.state == state).count();
    let [failed, unknown, changing, disabled] =
        [State::Failed, State::Unknown, State::Changing, State::Stopped].map(in_state);
    let down = instances.iter().filter(|one| one.state == State::Warning && one.is_inactive());
    let down: Vec<&str> = down.map(Instance::id).collect();
    let not_running = match down.as_slice() {
        [only] => format!("{only} is not running"),
        [first, second] => format!("{first} and {second} are not running"),
        all => format!("{} resources are not running", all.len()),
    };
    let down = down.len();
    let running = instances.len() - failed - unknown - changing - disabled - down;
    let is_passive = |one: &&Instance<'_>| {
        let is_disabled = one.status.target_role.as_deref() == Some("Stopped");
        one.state == State::Stopped && one.status.missing_ticket.is_some() && !is_disabled
    };
    let passive = instances.iter().filter(is_passive).count();
    let (state, verdict) = match (urgent().map(|one| one.severity).max(), urgent().count()) {
        (Some(worst), 1) => (State::of_severity(worst), "1 problem needs attention".to_owned()),
        (Some(worst), count) => {
            (State::of_severity(worst), format!("{count} problems need attention"))
        }
        _ if failed > 0 => (State::Failed, format!("{} failed", ui::count(failed, "resource"))),
        _ if unknown > 0 => {
            (State::Unknown, format!("The state of {} is unknown", ui::count(unknown, "resource")))
        }
        _ if down > 0 => (State::Warning, not_running),
        _ if changing > 0 => {
            (State::Changing, "The cluster is starting or stopping resources".to_owned())
        }
        _ if is_filtered => (State::Well, "No problems in the parts that you may see".to_owned()),
        _ => (State::Well, "All is well".to_owned()),
    };
    let counts = [
        (running, "running"),
        (changing, "changing"),
        (failed, "failed"),
        (unknown, "unknown"),
        (down, "stopped"),
        (disabled - passive, "disabled"),
        (passive, "waiting for a ticket"),
    ];
    let counts: Vec<String> = counts
        .iter()
        .filter(|(count, _)| *count > 0)
        .map(|(count, word)| format!("{count} {word}"))
        .collect();
    html! {
        p #headline .headline {
            (state.label(&verdict))
            @if !counts.is_empty() { " " span.secondary { "Resources: " (counts.join(", ")) } }
        }
    }
}

/// Renders the stopped resources, each with its cause and its remedy.
fn not_running(context: &mut Context, inactive: &[&Instance<'_>]) -> Html {
    let request = ExplainRequest { without_runtime: true, ..ExplainRequest::default() };
    // The list is still useful without the causes.
    let reports =
        context.session.explain(&request).map(|report| report.resources).unwrap_or_default();
    let row = |one: &Instance<'_>| {
        let report: Option<&ResourceReport> =
            reports.iter().find(|report| report.base_id() == one.id());
        html! {
            tr id={ "stopped-" (one.id()) } {
                th scope="row" { (ui::resource_link(one.id())) }
                td { (one.state.label(one.word)) }
                td.grow { @if let Some(report) = report { (report.verdict) } }
                td.actions { @if let Some(remedy) = report.and_then(|report| report.remedies.first()) { (problems::remedy_button(context, remedy)) } }
            }
        }
    };
    let rows = html! { @for one in inactive { (row(one)) } };
    ui::section(
        "not-running",
        "Not running",
        &html! {},
        &ui::table(&["Resource", "State", "Why", ""], &rows),
    )
}

fn first_steps(context: &Context) -> Html {
    let buttons = html! {
        @if context.write_denial().is_none() {
            a.button href="/agents?fencing=true" { "Add a fence device…" }
            a.button href="/setup/service" { "Set up a service…" }
            a.button href="/agents" { "Add a resource…" }
            (ui::form_button(context, "Add a load balancer", "balancer", &[]))
        }
    };
    ui::empty(
        "There are no resources yet. Begin with a fence device, which lets the cluster recover safely.",
        &buttons,
    )
}
