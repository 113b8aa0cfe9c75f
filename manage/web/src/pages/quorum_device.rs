//! The quorum device on the overview and on the page of the cluster.

use maud::{Html, html};
use model::quorum_device::{DeviceConnection, DeviceStatus, DeviceVote, HeuristicsResult};
use status::device_text;
use status::live::LiveInfo;

use crate::ui::{self, State};

/// Renders the section of the quorum device, or nothing if the cluster has none.
pub(super) fn render(info: Option<&LiveInfo>) -> Html {
    with_buttons(info, &html! {})
}

/// Like [`render`], with buttons beside the heading.
pub(super) fn with_buttons(info: Option<&LiveInfo>, buttons: &Html) -> Html {
    let Some((info, device)) = info.and_then(|info| Some((info, info.membership.device.as_ref()?)))
    else {
        return html! {};
    };
    let heuristics = device_text::heuristics(device);
    let quorum = &info.membership.quorum;
    let row = html! {
        tr {
            th scope="row" { (device.address()) }
            td {
                (state(device).label(device_text::state(device)))
                @if let Some(failure) = &device.failure { " " span.secondary { "(" (failure) ")" } }
            }
            td.secondary { (device_text::settings(device)) }
            td data-label="heuristics" {
                @match (heuristics, device.heuristics.result) {
                    (None, _) => span.secondary { "none" },
                    (Some(text), Some(HeuristicsResult::Fail)) => (State::Warning.label(&text)),
                    (Some(text), _) => (text),
                }
            }
            td data-label="votes" {
                (quorum.total) " of " (quorum.expected)
                span.secondary { "; quorum needs " (quorum.needed) }
            }
        }
    };
    let state_heading = format!("State on {}", info.local_node);
    let headings = ["Host", &state_heading, "Settings", "Heuristics", "Votes of the cluster"];
    ui::section("quorum-device", "Quorum device", buttons, &ui::table(&headings, &row))
}

fn state(device: &DeviceStatus) -> State {
    match (device.vote, device.connection) {
        (Some(DeviceVote::Granted), _) => State::Well,
        (Some(DeviceVote::Denied), _) | (_, DeviceConnection::Failed) => State::Warning,
        _ => State::Changing,
    }
}
