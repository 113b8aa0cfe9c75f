//! The table of past and pending fencings.

use admin::status::ClusterState;
use maud::{Html, html};
use status::fencings::{Fencing, Outcome};
use status::time::Time;

use crate::context::Context;
use crate::ui::{self, State};

/// The number of fencings that are shown before the rest is folded.
const UNFOLDED_MAX: usize = 10;

pub(super) fn render(context: &Context, state: &ClusterState) -> Html {
    let mut all: Vec<&Fencing> = state.snapshot.fencings.iter().rev().collect();
    all.sort_by_key(|one| one.outcome != Outcome::Pending);
    let (first, rest) = all.split_at(all.len().min(UNFOLDED_MAX));
    let table = |part: &[&Fencing]| {
        let rows = html! { @for one in part { (row(one)) } };
        ui::table(&["Time", "Node", "Result", "Requested by", "Details"], &rows)
    };
    let content = html! {
        @if first.is_empty() { p.secondary { "No fencing is recorded." } } @else { (table(first)) }
        @if !rest.is_empty() { details.more { summary { (rest.len()) " more" } (table(rest)) } }
    };
    let clear = html! {
        @if !all.is_empty() {
            (ui::button(context, "Clear the history", &action::FenceHistoryCleanup { node: None }.into()))
        }
    };
    ui::section("fencings", "History", &clear, &content)
}

fn row(fencing: &Fencing) -> Html {
    let action = &fencing.action;
    let result = match fencing.outcome {
        Outcome::Pending => State::Changing.label(&format!("{action} pending")),
        Outcome::Failed => State::Failed.label(&format!("{action} failed")),
        Outcome::Done if fencing.refuted => State::Failed.label("was never off"),
        Outcome::Done if fencing.is_confirmation() => State::Well.label("confirmed off"),
        Outcome::Done => State::Well.label(&format!("{action} succeeded")),
    };
    // Older versions record no user, so only their client tells who asked.
    let unnamed = if fencing.cause.is_some() { "the cluster" } else { &fencing.client };
    html! {
        tr {
            td { (ui::time(Time::from_unix_secs(fencing.began))) }
            th scope="row" { (ui::node_link(&fencing.target)) }
            td { (result) }
            td data-label="requested by" { (fencing.user.as_deref().unwrap_or(unnamed)) }
            td.grow {
                @if let Some(cause) = &fencing.cause { div { "Cause: " (cause) } }
                @if !fencing.reason.is_empty() {
                    div.secondary[fencing.outcome == Outcome::Done] { (fencing.reason) }
                }
                @if fencing.outcome != Outcome::Done && !fencing.devices.is_empty() {
                    div.secondary { "Devices: " (super::devices::links(&fencing.devices)) }
                }
            }
        }
    }
}
