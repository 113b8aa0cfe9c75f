//! The table of fence devices.

use admin::status::ClusterState;
use cib::Element;
use maud::{Html, html};
use model::Interval;
use status::time::Time;

use crate::context::Context;
use crate::ui::resources::{self, Instance};
use crate::ui::{self, State};

/// The largest number of devices for which the live page asks the nodes for the last monitor.
const LIVE_MONITORS_MAX: usize = 4;

/// Returns the ids of all fence devices.
pub(super) fn ids(cib: &Element) -> impl Iterator<Item = &str> {
    pcs::resource::primitives(cib)
        .filter(|one| pcs::resource::is_stonith(one))
        .filter_map(Element::id)
}

pub(super) fn links(ids: &[String]) -> Html {
    html! { @for (at, id) in ids.iter().enumerate() { @if at > 0 { ", " } (ui::resource_link(id)) } }
}

pub(super) fn add_button(context: &Context) -> Html {
    html! {
        @if let Some(denial) = context.write_denial() {
            button disabled title=(denial) { "Add a fence device…" }
        }
        @else { a.button href="/agents?fencing=true" { "Add a fence device…" } }
    }
}

pub(super) fn render(
    context: &Context,
    state: &ClusterState,
    cib: &Element,
    is_check: bool,
) -> Html {
    let ids: Vec<&str> = ids(cib).collect();
    let mut instances = resources::instances(&state.snapshot.status);
    instances.retain(|one| ids.contains(&one.id()));
    let asks_nodes = is_check || instances.len() <= LIVE_MONITORS_MAX;
    let row = |one: &Instance<'_>| {
        let test = action::FenceDeviceTest { device: one.id().to_owned() }.into();
        html! {
            tr {
                th scope="row" { (ui::resource_link(one.id())) }
                td {
                    (one.state.label(one.word)) @for node in &one.status.nodes {
                        " on " (ui::node_link(node))
                    }
                }
                td.secondary { (one.status.agent.trim_start_matches("stonith:")) }
                td data-label="monitor" { (monitor(context, state, one, asks_nodes)) }
                td.actions { (ui::button(context, "Test", &test)) }
            }
        }
    };
    let content = match instances.is_empty() {
        true => ui::empty(
            "There is no fence device. Add one that can switch a node off, such as its management \
             board, a power switch or its hypervisor.",
            &add_button(context),
        ),
        false => ui::table(
            &["Device", "State", "Agent", "Last monitor", ""],
            &html! { @for one in &instances { (row(one)) } },
        ),
    };
    ui::section("devices", "Devices", &html! {}, &content)
}

/// Renders the last result of a device's monitor, and its last recorded failure.
fn monitor(
    context: &Context,
    state: &ClusterState,
    device: &Instance<'_>,
    asks_nodes: bool,
) -> Html {
    let failures = state.snapshot.status.failed_operations.iter();
    let failures = failures.filter(|one| model::base_id(&one.resource) == device.id());
    let failure = failures.max_by_key(|one| one.last_change);
    let is_healthy = !device.is_inactive() && !device.status.failed && !device.status.unclean;
    let last = state.live.as_ref().filter(|_| asks_nodes && is_healthy).and_then(|info| {
        let all =
            context.session.host().recurring_operations(device.id(), &device.status.nodes, info);
        all.into_iter().filter_map(|one| Some((one.last_ms?, one.interval_ms))).max()
    });
    html! {
        @if let Some((time, interval)) = last {
            (State::Well.label("passed")) " at " (ui::time(Time::from_unix_ms(time)))
            span.secondary { ", every " (Interval(interval)) }
        } @else if failure.is_none() {
            span.secondary { @if is_healthy { "no failure is recorded" } @else { "does not run" } }
        }
        @if let Some(failure) = failure {
            div {
                (State::Failed.label(&format!("{} failed", failure.task))) " on " (failure.node)
                @if let Some(time) = failure.last_change { " at " (ui::time(Time::from_unix_secs(time))) }
                @if !failure.exit_reason.is_empty() { ": " (failure.exit_reason) }
            }
        }
    }
}
