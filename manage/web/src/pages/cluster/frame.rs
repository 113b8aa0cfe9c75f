//! The heading, the buttons and the tabs that all pages of the cluster share.

use action::Action;
use maud::{Html, html};

use crate::context::Context;
use crate::reply::{Page, Section};
use crate::ui::{self, State, notices};

pub(super) const CHECK: &str = "/cluster";
pub(super) const PROPERTIES: &str = "/cluster/properties";
pub(super) const CONSTRAINTS: &str = "/cluster/constraints";
pub(super) const ALERTS: &str = "/cluster/alerts";
pub(super) const ACCESS: &str = "/cluster/access";
pub(super) const CONFIGURATION: &str = "/cluster/configuration";

const TABS: [(&str, &str); 7] = [
    ("Check", CHECK),
    ("Drills and restarts", crate::url::DRILLS),
    ("Properties", PROPERTIES),
    ("Constraints", CONSTRAINTS),
    ("Alerts", ALERTS),
    ("Access", ACCESS),
    ("Configuration", CONFIGURATION),
];

/// Creates the live page of the tab at `path`.
pub(super) fn page(context: &mut Context, path: &str, content: &Html) -> Page {
    let status = context.status().ok();
    let in_maintenance = status.as_ref().map(|one| one.state.snapshot.summary.maintenance);
    let name = status
        .map(|one| one.cluster_name.clone())
        .or_else(|| context.session.host().corosync_conf().ok()?.totem.cluster_name);
    let content = html! {
        nav.tabs aria-label="Cluster" {
            @for (label, address) in TABS {
                a href=(address) aria-current=[(address == path).then_some("page")] { (label) }
            }
        }
        (notices::partial_view(context))
        (content)
    };
    let subtitle = html! {
        @if let Some(name) = &name { span.secondary { (name) } }
        @if in_maintenance == Some(true) { (State::Warning.label("maintenance mode")) }
    };
    Page::new(Section::Cluster, "Cluster", content).subtitle(subtitle).actions(buttons(
        context,
        name,
        in_maintenance,
    ))
}

/// Renders the actions on all nodes. `in_maintenance` is `None` if this node is not running.
fn buttons(context: &Context, name: Option<String>, in_maintenance: Option<bool>) -> Html {
    let button = |label: &str, action: Action| ui::button(context, label, &action);
    let start = button("Start all nodes", action::ClusterStart::of(Vec::new()).into());
    let maintenance = |is_on: bool| {
        action::ClusterProperties {
            properties: [("maintenance-mode".to_owned(), is_on.to_string())].into(),
        }
        .into()
    };
    let menu = html! {
        @if in_maintenance.is_some() { (start) }
        (button("Stop all nodes", action::ClusterStop::of(Vec::new()).into()))
        (button("Start at boot on all nodes", action::ClusterEnable::of(Vec::new()).into()))
        (button("Do not start at boot", action::ClusterDisable::of(Vec::new()).into()))
        (button("Send corosync.conf to all nodes", action::ClusterSync {}.into()))
        @if let Some(name) = name { (button("Destroy the cluster", action::ClusterDestroy { name, ..Default::default() }.into())) }
    };
    html! {
        @match in_maintenance {
            Some(true) => (button("End maintenance mode", maintenance(false))),
            Some(false) => (button("Maintenance mode", maintenance(true))),
            None => (start),
        }
        (ui::menu("More", &menu))
    }
}
