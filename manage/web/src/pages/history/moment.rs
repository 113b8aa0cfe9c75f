//! The page that shows a past moment: its events, the state of the cluster, and the decision.

use std::collections::BTreeMap;

use admin::explain::{ExplainError, ExplainInput, ExplainReport, ExplainRequest, ResourceReport};
use admin::history::{Cause, Entry, HistoryRequest};
use admin::status::ClusterState;
use maud::{Html, html};
use model::base_id;
use model::journal::JournalEvent;
use status::clock;
use status::seen::ClusterSnapshot;
use status::time::Time;

use super::events::{self, query_time, side_url};
use super::frame;
use crate::context::Context;
use crate::failure::{Failure, FailureKind, Result};
use crate::pages::placement;
use crate::reply::{Mode, Page, Reply, Section};
use crate::ui::{self, resources};
use crate::url;

/// The number of events that are shown on each side of the moment.
const EVENTS_AROUND: usize = 8;

/// The longest time from an event to the decision that responds to it.
const RESPONSE_MS: i64 = 2_000;

/// The maximum number of resources whose actions are listed.
const ACTIONS_MAX: usize = 50;

/// The times of the decisions around a moment.
#[derive(Debug, Default, PartialEq, Eq)]
struct Decisions {
    /// The decision that responded to the event at the moment.
    response: Option<Time>,
    /// The nearest other decisions that had actions.
    earlier: Option<Time>,
    later: Option<Time>,
    /// The cause of each resource's first operation after the decision of the moment.
    causes: BTreeMap<String, Cause>,
}

impl Decisions {
    /// Considers only the side of the node `side`, or else the side with quorum.
    fn around(entries: &[Entry], at: Time, side: Option<&str>) -> Self {
        let is_own =
            |entry: &&Entry| side.map_or(!entry.is_of_minority, |one| entry.is_seen_by(one));
        let entries: Vec<&Entry> = entries.iter().filter(is_own).collect();
        let plans = || {
            entries.iter().filter_map(|entry| match &entry.event {
                Some(JournalEvent::Plan { actions, .. }) => Some((entry.time, !actions.is_empty())),
                _ => None,
            })
        };
        // A successful operation follows from a decision. Other events lead to one.
        let is_trigger = entries.iter().filter(|entry| entry.time == at).any(|entry| {
            !matches!(entry.event, Some(JournalEvent::Operation { expected: true, .. }))
        });
        let times = || plans().map(|(time, _)| time);
        let is_response = |time: &Time| is_trigger && time.unix_ms() - at.unix_ms() <= RESPONSE_MS;
        let response = times().find(|time| *time >= at).filter(is_response);
        // Saved decisions are found by the second.
        let shown =
            response.or_else(|| times().rfind(|time| *time <= at)).unwrap_or(at).unix_secs();
        let active = || plans().filter(|(_, has_actions)| *has_actions).map(|(time, _)| time);
        let mut causes = BTreeMap::new();
        for entry in entries.iter().filter(|entry| entry.time.unix_secs() >= shown) {
            if let Some(resource) = entry.event.as_ref().and_then(JournalEvent::resource)
                && let Some(cause) =
                    entry.cause.as_ref().filter(|one| one.time.unix_secs() <= shown)
            {
                causes
                    .entry(base_id(resource.as_str()).to_owned())
                    .or_insert_with(|| cause.clone());
            }
        }
        Self {
            response,
            causes,
            earlier: active().rfind(|time| time.unix_secs() < shown),
            later: active().find(|time| time.unix_secs() > shown),
        }
    }
}

pub(super) fn show(context: &mut Context) -> Result<Reply> {
    let Some(at) = frame::query_moment(&context.query, "at")? else {
        return Ok(Reply::Redirect("/history".to_owned()));
    };
    if !context.request.user.is_superuser() {
        return Err(Failure::new(FailureKind::Forbidden, events::DENIED));
    }
    let side = Some(context.query.text("side").to_owned()).filter(|node| !node.is_empty());
    let side = side.as_deref();
    let (mut decisions, mut around) = (Decisions::default(), Vec::new());
    let nothing = HistoryRequest { from: Some(at), to: Some(at), ..HistoryRequest::default() };
    let history = context.session.inspect_history(&nothing, |all| {
        (decisions, around) = (Decisions::around(all, at, side), entries_around(all, at));
    });
    let events = match history {
        Ok(_) if around.is_empty() => html! { p.secondary { "No event is recorded." } },
        Ok(_) => events::table(&around, Some(at)),
        Err(error) => html! { p.secondary { (events::error_text(&error)) } },
    };
    let decision_time = decisions.response.unwrap_or(at);
    let input = match side {
        Some(node) => ExplainInput::SeenBy(node.to_owned(), decision_time),
        None => ExplainInput::At(decision_time),
    };
    let request = ExplainRequest { input, ..Default::default() };
    let (decision, state) = match context.session.explain(&request) {
        Ok(report) => {
            let decision = decision(&report, side, &decisions.causes, &context.take_messages());
            (decision, past_state(context, report))
        }
        Err(error) => (ui::empty(&missing_decision(&error), &html! {}), html! {}),
    };
    let all_events = html! { a href="/history" { "All events" } };
    let content = html! {
        p.notice.stopped {
            strong { "This page shows the past." } " It does not update, and nothing can be changed here. "
            a href="/" { "Back to the present" }
        }
        (ui::section("decision", "What the cluster decided", &html! {}, &decision))
        (ui::section("events", "Events around this time", &all_events, &events))
        (state)
    };
    let steps = html! {
        @if let Some(time) = decisions.earlier { a.button href=(side_url(time, side)) { "Earlier decision" } }
        @if let Some(time) = decisions.later { a.button href=(side_url(time, side)) { "Later decision" } }
    };
    let title = format!("The cluster at {}", clock::local(at.unix_ms()));
    Ok(Page::new(Section::History, title, content).actions(steps).mode(Mode::Static).into())
}

/// Returns the entries at a time and the nearest ones on both sides, without other routine events.
fn entries_around(all: &[Entry], at: Time) -> Vec<Entry> {
    let shown: Vec<&Entry> = all.iter().filter(|one| !one.is_detail || one.time == at).collect();
    let middle = shown.partition_point(|entry| entry.time < at);
    let near = shown.into_iter().skip(middle.saturating_sub(EVENTS_AROUND));
    let mut entries: Vec<Entry> =
        near.take(middle.min(EVENTS_AROUND) + 1 + EVENTS_AROUND).cloned().collect();
    entries.iter_mut().for_each(Entry::shorten);
    entries
}

fn missing_decision(error: &admin::Error) -> String {
    match error {
        admin::Error::Explain(ExplainError::NoDecision { .. }) => format!("{error}."),
        error => format!("The decision cannot be read: {}", error.plain_text()),
    }
}

/// Renders the actions that the cluster planned, and the resources that it left stopped.
fn decision(
    report: &ExplainReport,
    side: Option<&str>,
    causes: &BTreeMap<String, Cause>,
    warnings: &[String],
) -> Html {
    let Some(decision) = &report.decision else { return html! {} };
    let (mut listed, idle): (Vec<&ResourceReport>, Vec<_>) =
        report.resources.iter().partition(|one| !one.explanation.actions.is_empty());
    let is_quiet = listed.is_empty() && report.fencing.is_empty();
    let is_instance = |one: &ResourceReport| one.base_id() != one.explanation.resource;
    listed.extend(
        idle.iter().filter(|one| one.explanation.active_on.is_empty() && !is_instance(one)),
    );
    let at = query_time(decision.time);
    let query =
        Vec::from_iter([("at", at.as_str())].into_iter().chain(side.map(|one| ("side", one))));
    // The saved decision can be older than the last plan, whose causes then do not apply.
    let end = Time::from_unix_ms(decision.time.unix_ms() + RESPONSE_MS);
    let rows = html! {
        @for action in &report.fencing {
            tr {
                th scope="row" { (ui::node_link(&action.subject)) }
                td { (action.verb) }
                td.grow { @if let Some(reason) = &action.reason { (reason) } }
            }
        }
        @for one in listed.iter().take(ACTIONS_MAX) {
            @let address = url::with_query(&url::resource(one.base_id()), &query);
            tr {
                th scope="row" { a href=(address) { (one.explanation.resource) } }
                td {
                    @for action in &one.explanation.actions {
                        div {
                            (action.verb) " " span.secondary { (action.details.replace("->", "→")) }
                            @if action.blocked { " " (ui::State::Warning.label("blocked")) }
                        }
                    }
                    @if one.explanation.actions.is_empty() { "Leave stopped" }
                }
                td.grow { (reasons(one, causes.get(one.base_id()).filter(|cause| cause.time <= end))) }
            }
        }
    };
    html! {
        (sides(report))
        p {
            "The decision of " (ui::time(decision.time))
            @if is_quiet { " started and stopped nothing." } @else { " had these actions." }
            @if !listed.is_empty() { " A resource's name opens its scores at that time." }
        }
        @if !is_quiet || !listed.is_empty() { (ui::table(&["Subject", "Action", "Why"], &rows)) }
        @if listed.len() > ACTIONS_MAX {
            p.help { "Left out: " (ui::count(listed.len() - ACTIONS_MAX, "more resource")) "." }
        }
        @for warning in warnings { p.help { (warning) } }
    }
}

/// Renders the side of a split cluster whose decision is shown, with links to the other sides.
pub(crate) fn sides(report: &ExplainReport) -> Html {
    let Some((own, others)) = report.sides.split_first() else { return html! {} };
    html! {
        p {
            "The cluster was split. This is the decision of " strong { (own.side) } "."
            @for other in others {
                @let address = side_url(other.decision.time, other.side.nodes.first().map(String::as_str));
                " " a href=(address) { "Show the decision of " (other.side) } "."
            }
        }
    }
}

/// Renders the event that caused a resource's actions, and the scheduler's reasons for them.
fn reasons(resource: &ResourceReport, cause: Option<&Cause>) -> Html {
    let actions = &resource.explanation.actions;
    html! {
        @if let Some(cause) = cause.filter(|_| !actions.is_empty()) {
            "Because " (cause.text)
            @for reason in actions.iter().filter_map(|action| action.reason.as_ref()) {
                div.secondary { (reason) }
            }
        } @else { (resource.verdict) }
    }
}

/// Renders the state from which the cluster decided.
fn past_state(context: &Context, report: ExplainReport) -> Html {
    let (Some(cib), Some(decision)) = (report.cib, report.decision) else { return html! {} };
    let (time, (_, options)) = (decision.time, clock::scheduler());
    let snapshot =
        ClusterSnapshot::of(&cib, model::WallTime::from_secs(time.unix_secs()), &options);
    let state = ClusterState { time, cib, is_whole: true, snapshot, live: None };
    let instances = resources::instances(&state.snapshot.status);
    html! {
        (placement::render(context, &state, &instances))
        @if state.snapshot.status.nodes.is_empty() || !placement::fits_cards(&state, &instances) {
            input type="hidden" form="resource-filter" name="at" value=(context.query.text("at"));
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn an_event_opens_the_decision_that_responded_to_it() {
        let plan = json!({"kind": "plan", "plan": 1, "reasons": [], "actions": ["stop a on b"]});
        let lost = json!({"kind": "lost", "node": "b", "orderly": false});
        let entries = [(1_000, &plan), (9_950, &lost), (10_020, &plan), (30_000, &plan)];
        let entries = entries.map(|(time, event)| {
            let mut event = event.clone();
            (event["time"], event["text"]) = (json!(time), json!(""));
            Entry::parse(event.to_string()).unwrap()
        });
        let time = |ms| Some(Time::from_unix_ms(ms));
        let around = |ms| Decisions::around(&entries, Time::from_unix_ms(ms), None);
        let Decisions { response, earlier, later, .. } = around(9_950);
        assert_eq!([response, earlier, later], [10_020, 1_000, 30_000].map(time));
        assert_eq!(around(9_000), Decisions { later: time(10_020), ..Decisions::default() });
    }

    #[test]
    fn an_event_opens_the_decision_of_its_own_side() {
        let plans = [(1_000, "c", &["c"][..]), (1_500, "a", &["a", "b"])];
        let entries = plans.map(|(time, node, members)| {
            let observer =
                json!({"node": node, "members": members, "quorate": node == "a", "is_whole": false});
            let plan = json!({"kind": "plan", "plan": 1, "reasons": [], "actions": [], "text": "",
                "time": time, "observer": observer});
            let mut entry = Entry::parse(plan.to_string()).unwrap();
            entry.is_of_minority = node == "c";
            entry
        });
        let response = |side| Decisions::around(&entries, Time::from_unix_secs(1), side).response;
        assert_eq!(response(Some("c")), Some(Time::from_unix_secs(1)));
        assert_eq!([response(Some("b")), response(None)], [None, None]);
    }
}
