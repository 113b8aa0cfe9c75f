//! The page of one resource: now, at a past moment, or as if a node were lost.

use admin::explain::{ExplainInput, ExplainReport, ExplainRequest};
use admin::procedure::Ability;
use cib::Element;
use maud::{Html, html};
use pcs::agent::AgentName;
use pengine::status::Status;
use status::time::Time;
use status::{clock, typed_time};

use super::masked::Masked;
use super::view::{View, combined_state, is_promotable};
use super::{buttons, configuration, diagram, operations, scores, verdict};
use crate::context::Context;
use crate::failure::{Failure, FailureKind, Result};
use crate::pages::history;
use crate::reply::{Mode, Page, Reply, Section};
use crate::{procedures, ui, url};

/// The number of events at the end of the page.
const EVENTS: usize = 6;

pub(super) fn show(context: &mut Context) -> Result<Reply> {
    let id = context.path.text("id").to_owned();
    let is_present = ["at", "node-down"].iter().all(|name| context.query.text(name).is_empty());
    if is_present && is_implicit_connection(context, &id)? {
        return Ok(Reply::Redirect(url::node(&id)));
    }
    let page = if is_present { present(context, &id) } else { hypothetical(context, &id) };
    Ok(page?.into())
}

/// Returns `true` for the connection to a guest node or bundle node, which has no configuration.
fn is_implicit_connection(context: &mut Context, id: &str) -> Result<bool> {
    let status = context.status()?;
    Ok(status.state.snapshot.node(id).is_some_and(|node| node.container.is_some())
        && pcs::resource::find(&status.state.cib, id).is_none())
}

fn present(context: &mut Context, id: &str) -> Result<Page> {
    let status = context.status()?;
    let cib = context.session.configuration()?;
    let request = ExplainRequest { id: Some(id.to_owned()), ..ExplainRequest::default() };
    let explained = context.session.explain(&request).map_err(Failure::from);
    // A resource that was deleted but is still active has an explanation and no configuration.
    let deleted = Element::new("deleted").with("id", id);
    let resource = match (pcs::resource::find(&cib, id), &explained) {
        (Some(resource), _) => resource,
        (None, Ok(_)) => &deleted,
        (None, Err(_)) => return Err(unknown(&cib, id)),
    };
    let failure = explained.as_ref().err().cloned();
    let report = explained.unwrap_or_default();
    let events = history::recent(context, &[id], EVENTS);
    let outer = std::iter::successors(Some(id), |id| pcs::resource::parent(&cib, id)?.id()).last();
    let proofs = procedures::proofs(context, |ability, name| {
        ability == Ability::Failover && Some(name) == outer
    });
    let masked = Masked::new(&cib, resource, report.cib.as_ref().unwrap_or(&status.state.cib));
    let state = &status.state.snapshot.status;
    let instances = ui::resources::instances(state);
    let view = View::new(&cib, &masked.element, &instances, &report, Some(context));
    let all_events =
        html! { a href=(url::with_query("/history", &[("name", id)])) { "All events" } };
    let is_configured = pcs::resource::is_resource(resource);
    let content = html! {
        @if let Some(failure) = &failure {
            div.notice.warning {
                strong { "The explanation is not available." }
                (ui::paragraphs(&failure.detail))
            }
        }
        (verdict::render(&view, &status.problems))
        (verdict::members(&view))
        (operations::failures(&view, state, &masked.scrubber))
        (scores::render(&view, &selectors(context, id, &cib)))
        @if is_configured { (details(&view, state)) }
        (ui::proofs::section(&proofs))
        (ui::section("events", "History", &all_events, &events))
    };
    let actions = html! { @if is_configured { (buttons::render(context, &view)) } };
    Ok(Page::new(section(&view), id, content).subtitle(subtitle(&view, true)).actions(actions))
}

/// Renders a past or simulated state. The page is not reloaded and changes nothing.
fn hypothetical(context: &mut Context, id: &str) -> Result<Page> {
    let explained =
        request(context, id).and_then(|request| Ok(context.session.explain(&request)?));
    let back = html! { a.button href=(url::resource(id)) { "Back to the present" } };
    let page = |section, content| Page::new(section, id, content).actions(back).mode(Mode::Static);
    let report = match explained {
        Ok(report) => report,
        Err(failure) if failure.kind == FailureKind::Rejected => {
            let cib = context.session.configuration()?;
            let content = html! {
                div.notice.warning role="alert" { (ui::paragraphs(&failure.detail)) }
                (selectors(context, id, &cib))
            };
            return Ok(page(Section::Resources, content));
        }
        Err(failure) => return Err(failure),
    };
    let cib = report.cib.as_ref().ok_or_else(|| Failure::not_found("The state is not known."))?;
    let masked =
        Masked::new(cib, pcs::resource::find(cib, id).ok_or_else(|| unknown(cib, id))?, cib);
    let (now, options) = clock::scheduler();
    let state = pengine::status::read(cib, now, &options);
    let instances = ui::resources::instances(&state);
    let view = View::new(cib, &masked.element, &instances, &report, None);
    let is_real = report.simulated.is_none();
    let content = html! {
        (banner(&report))
        (verdict::render(&view, &[]))
        (verdict::members(&view))
        @if is_real { (operations::failures(&view, &state, &masked.scrubber)) }
        (scores::render(&view, &selectors(context, id, cib)))
        @if is_real { (details(&view, &state)) }
    };
    Ok(page(section(&view), content).subtitle(subtitle(&view, is_real)))
}

fn request(context: &Context, id: &str) -> Result<ExplainRequest> {
    let input = match context.query.text("at") {
        "" => ExplainInput::Current,
        // Saved states contain the whole configuration, and no access list applies to them.
        _ if !context.request.user.is_superuser() => {
            return Err(Failure::new(
                FailureKind::Forbidden,
                "Only hacluster may see past states.",
            ));
        }
        text => {
            let time = parse_time(text).ok_or_else(|| {
                Failure::field(
                    "at",
                    format!("\"{text}\" is not a time. Use {}.", typed_time::EXAMPLES),
                )
            })?;
            match context.query.text("side") {
                "" => ExplainInput::At(time),
                node => ExplainInput::SeenBy(node.to_owned(), time),
            }
        }
    };
    let nodes_down = context.query.list("node-down");
    Ok(ExplainRequest { id: Some(id.to_owned()), input, nodes_down, ..ExplainRequest::default() })
}

/// Parses seconds since the epoch, or any time that `pcs` accepts.
pub(super) fn parse_time(text: &str) -> Option<Time> {
    // Eight digits are a date such as 20261222.
    let is_seconds = text.len() > 8 && text.bytes().all(|byte| byte.is_ascii_digit());
    let text = if is_seconds { format!("@{text}") } else { text.to_owned() };
    Some(Time::from_unix_ms(typed_time::parse_end(&text)?.as_millisecond()))
}

fn unknown(cib: &Element, id: &str) -> Failure {
    let hint = pcs::resource::near(cib, id).map(|near| format!(" Did you mean {near}?"));
    Failure::not_found(format!("There is no resource {id}.{}", hint.unwrap_or_default()))
}

fn section(view: &View<'_>) -> Section {
    if pcs::resource::is_stonith(view.element) { Section::Fencing } else { Section::Resources }
}

fn details(view: &View<'_>, state: &Status) -> Html {
    html! {
        (diagram::render(view, state))
        (configuration::constraints(view))
        (operations::render(view))
        (configuration::render(view))
    }
}

fn subtitle(view: &View<'_>, with_state: bool) -> Html {
    let (state, word) = combined_state(&view.instances);
    let kind = match view.element.name() {
        "primitive" => AgentName::of(view.element).to_string(),
        _ if is_promotable(view.element) => "promotable clone".to_owned(),
        _ => pcs::resource::kind(view.element).to_owned(),
    };
    html! {
        @if with_state { (state.label(word)) }
        span.secondary {
            (kind)
            @for ancestor in &view.ancestors {
                " · in the " (pcs::resource::kind(ancestor)) " "
                (ui::resource_link(ancestor.id().unwrap_or_default()))
            }
        }
    }
}

/// Renders the notice that the page does not show the present.
fn banner(report: &ExplainReport) -> Html {
    html! {
        p #hypothetical .notice.changing {
            @if let Some(simulated) = &report.simulated {
                strong { "This is a simulation." }
                " It shows what the cluster would do if it lost " (simulated.nodes_down.join(" and ")) ". "
            } @else { strong { "This is a past state." } " " }
            @if let Some(decision) = &report.decision {
                "This is the cluster state that " (decision.node) " used for its decision at " (ui::time(decision.time)) "."
            }
        }
        (history::sides(report))
    }
}

/// Renders the form that selects another time or a lost node.
fn selectors(context: &Context, id: &str, cib: &Element) -> Html {
    let (at, lost) = (context.query.text("at"), context.query.text("node-down"));
    let at = parse_time(at).map_or_else(|| at.to_owned(), |time| clock::local(time.unix_ms()));
    html! {
        form #selectors .filter action=(url::resource(id)) {
            @if context.request.user.is_superuser() {
                label {
                    "When"
                    input name="at" value=(at) placeholder="now, 03:14 or 2h ago" autocomplete="off";
                }
            }
            label {
                "As if lost"
                select name="node-down" {
                    option value="" { "no node" }
                    @for node in pcs::node::all_names(cib) { option selected[node == lost] { (node) } }
                }
            }
            button { "Show" }
        }
    }
}
