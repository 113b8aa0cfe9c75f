//! The page with the timeline and the list of events.

use admin::history::{Entry, History, HistoryError, HistoryRequest};
use admin::status::ClusterState;
use maud::{Html, html};
use status::time::Time;

use super::events::{self, query_time};
use super::frame::{self, Tab};
use super::lanes::Lanes;
use super::timeline::{self, Window};
use crate::context::Context;
use crate::failure::Result;
use crate::reply::Reply;
use crate::ui::resources::{self, Instance};
use crate::values::Values;
use crate::{ui, url};

/// The number of events on one page.
const PAGE_SIZE: usize = 50;

/// The choices of the filter `period`: the value, the label and the length in hours.
const PERIODS: [(&str, &str, i64); 4] = [
    ("hour", "The last hour", 1),
    ("day", "The last 24 hours", 24),
    ("week", "The last 7 days", 7 * 24),
    ("month", "The last 30 days", 30 * 24),
];

/// The selection that the query of the page describes.
struct Filter {
    names: Vec<String>,
    /// The value of the filter `period`, or `""` for any time.
    period: &'static str,
    from: Option<Time>,
    /// The end of the selection. Links to other pages carry it, so that new events do not shift them.
    until: Time,
    is_full: bool,
    /// The number of pages with newer events.
    page: usize,
}

impl Filter {
    fn parse(query: &Values) -> Result<Self> {
        let until = frame::query_moment(query, "until")?.unwrap_or_else(frame::now);
        let period = PERIODS.into_iter().find(|(value, ..)| *value == query.text("period"));
        let names = query.text("name").split([' ', ',']).filter(|name| !name.is_empty());
        Ok(Self {
            names: names.map(str::to_owned).collect(),
            period: period.map_or("", |(value, ..)| value),
            from: period.map(|(.., hours)| Time::from_unix_ms(until.unix_ms() - hours * 3_600_000)),
            until,
            is_full: query.flag("full"),
            page: query.text("page").parse::<u16>().map_or(0, usize::from),
        })
    }

    /// Returns the address of a page of this selection.
    fn url(&self, page: usize, is_full: bool) -> String {
        let (names, until, number) =
            (self.names.join(" "), query_time(self.until), page.to_string());
        let full = if is_full { "true" } else { "" };
        let mut pairs = vec![("name", &*names), ("period", self.period), ("full", full)];
        if page > 0 {
            pairs.extend([("until", &*until), ("page", &*number)]);
        }
        url::with_query("/history", &pairs)
    }

    /// Returns the range of the timeline: the chosen period, or else the time of the listed events.
    fn window(&self, listed: &[Entry], oldest: Time) -> Option<Window> {
        let (first, last) = (listed.first().map(|one| one.time), listed.last().map(|one| one.time));
        let to = last.filter(|_| self.from.is_none() && self.page > 0).unwrap_or(self.until);
        // The margin shows the state before the first event.
        let with_margin = |first: Time| first.unix_ms() - (to.unix_ms() - first.unix_ms()) / 20;
        let from = self.from.or(first.map(with_margin).map(Time::from_unix_ms))?.max(oldest);
        (from < to).then_some(Window { from, to })
    }
}

pub(super) fn show(context: &mut Context) -> Result<Reply> {
    let filter = Filter::parse(&context.query)?;
    // The history is also readable while the cluster is stopped.
    let status = context.status().ok();
    let state = status.as_ref().map(|status| &status.state);
    let instances = state.map_or_else(Vec::new, |one| resources::instances(&one.snapshot.status));
    let present = state.map(|state| timeline::present(state, &instances)).unwrap_or_default();
    let request = HistoryRequest {
        names: filter.names.clone(),
        from: filter.from,
        to: Some(filter.until),
        is_full: filter.is_full,
        limit: Some((filter.page + 1) * PAGE_SIZE),
    };
    let mut derived = None;
    let history = context.session.inspect_history(&request, |all| {
        derived = all.first().map(|oldest| (Lanes::derive(all, &present), oldest.time));
    });
    let form = filter_form(&filter, state, &instances);
    let content = match history {
        Ok(mut history) => {
            let newer = filter.page * PAGE_SIZE;
            history.entries.truncate(history.entries.len().saturating_sub(newer));
            let timeline = derived.and_then(|(lanes, oldest)| {
                let window = filter.window(&history.entries, oldest)?;
                Some(timeline::render(&lanes, window, &instances, &filter.names))
            });
            html! {
                (form)
                @if let Some(timeline) = timeline {
                    (ui::section("timeline", "Timeline", &html! {}, &timeline))
                }
                (ui::section("events", "Events", &html! {}, &event_list(&filter, &history)))
            }
        }
        Err(admin::Error::History(HistoryError::UnknownName { name, similar })) => {
            let text = format!("There is no resource, node or server named \"{name}\".");
            let suggestion = html! {
                @if let Some(name) = similar {
                    a.button href=(url::with_query("/history", &[("name", &name)])) { "Show " (name) }
                }
            };
            html! { (form) (ui::empty(&text, &suggestion)) }
        }
        Err(error) => ui::empty(&events::error_text(&error), &html! {}),
    };
    Ok(frame::page(Tab::Events, &content).into())
}

fn filter_form(filter: &Filter, state: Option<&ClusterState>, instances: &[Instance<'_>]) -> Html {
    let nodes = state.iter().flat_map(|one| &one.snapshot.status.nodes).map(|node| &*node.name);
    let resources = instances.iter().flat_map(|one| one.group.into_iter().chain([one.id()]));
    let names: std::collections::BTreeSet<&str> = nodes.chain(resources).collect();
    html! {
        form.filter role="search" aria-label="Events" action="/history" {
            input type="search" name="name" value=(filter.names.join(" ")) list="names"
                aria-label="Resource, node or server" placeholder="Resource, node or server"
                autocomplete="off" autocapitalize="none" spellcheck="false";
            datalist #names { @for name in names { option value=(name) {} } }
            select name="period" aria-label="Period" {
                option value="" { "Any time" }
                @for (value, label, _) in PERIODS {
                    option value=(value) selected[value == filter.period] { (label) }
                }
            }
            label { input type="checkbox" name="full" value="true" checked[filter.is_full]; "Routine events" }
            button { "Show" }
        }
    }
}

fn event_list(filter: &Filter, History { entries, omitted }: &History) -> Html {
    let is_filtered = !filter.names.is_empty() || filter.from.is_some() || filter.page > 0;
    let page = |number| filter.url(number, filter.is_full);
    html! {
        @if !entries.is_empty() {
            (events::table(entries, None))
        } @else if is_filtered {
            @let all = html! { a.button href="/history" { "Show all events" } };
            (ui::empty("No event matches the filter.", &all))
        } @else {
            (ui::empty("Nothing has happened yet. Failures and changes will be listed here.", &html! {}))
        }
        @if omitted.details > 0 {
            p.help {
                "Left out: " a href=(filter.url(0, true)) { (ui::count(omitted.details, "routine event")) }
                ", such as plans, probes, successful monitors and repetitions."
            }
        }
        @if filter.page > 0 || omitted.older > 0 {
            div.buttons.footer {
                @if filter.page > 0 { a.button href=(page(filter.page - 1)) { "Newer events" } }
                @if omitted.older > 0 {
                    a.button href=(page(filter.page + 1)) { "Older events (" (omitted.older) ")" }
                }
            }
        }
    }
}
