//! The parts that the pages of the history share.

use maud::{Html, html};
use status::clock;
use status::time::Time;

use crate::failure::{Failure, FailureKind, Result};
use crate::reply::{Mode, Page, Section};
use crate::values::Values;

/// A page of the history's own navigation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Tab {
    Events,
    Changes,
}

/// Creates a page with the tabs. It is static, because it reads all events or checkpoints.
pub(super) fn page(current: Tab, content: &Html) -> Page {
    let tabs = [
        (Tab::Events, "Events", "/history"),
        (Tab::Changes, "Configuration changes", "/history/changes"),
    ];
    let content = html! {
        nav.tabs aria-label="History" {
            @for (tab, label, address) in tabs {
                a href=(address) aria-current=[(tab == current).then_some("page")] { (label) }
            }
        }
        (content)
    };
    Page::new(Section::History, "History", content).mode(Mode::Static)
}

pub(super) fn now() -> Time {
    Time::from_unix_ms(jiff::Timestamp::now().as_millisecond())
}

/// Parses a time in the query. A time without an offset is in the host's time zone.
pub(super) fn query_moment(query: &Values, name: &str) -> Result<Option<Time>> {
    let Some(text) = query.optional(name) else { return Ok(None) };
    let local =
        |_| text.parse::<jiff::civil::DateTime>().and_then(|t| clock::zone().to_timestamp(t));
    match text.parse::<jiff::Timestamp>().or_else(local) {
        Ok(time) => Ok(Some(Time::from_unix_ms(time.as_millisecond()))),
        Err(_) => {
            let detail = format!("\"{text}\" is not a time such as 2026-12-26T03:14:00Z.");
            Err(Failure::new(FailureKind::Malformed, detail))
        }
    }
}
