//! The frame around every page.

use admin::status::ClusterStatus;
use maud::{DOCTYPE, Html, html};
use status::clock;
use status::problem::Severity;

use super::{State, count};
use crate::assets::{ICON, SCRIPT, STYLE};
use crate::context::Context;
use crate::draft::{self, Draft};
use crate::reply::{Mode, Page, Section};

/// Renders an HTML document with the style sheet and the script.
pub(crate) fn document(title: &str, body: &Html) -> Html {
    html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                meta name="color-scheme" content="light dark";
                title { (title) " · Systole" }
                link rel="icon" href=(ICON.path());
                link rel="stylesheet" href=(STYLE.path());
                script defer src=(SCRIPT.path()) {}
            }
            body { (body) }
        }
    }
}

pub(crate) fn logo() -> Html {
    html! { svg.logo viewBox="0 0 24 24" aria-hidden="true" { path d="M1 13h5l3-9 5 17 3-8h6" {} } }
}

/// Renders a page with its navigation.
pub(crate) fn render(context: &mut Context, page: &Page) -> Html {
    let status = context.status().ok();
    let status = status.as_deref();
    let host = host_name(status);
    let name = status.map(|one| one.cluster_name.as_str()).filter(|name| !name.is_empty());
    let mode = match page.mode {
        Mode::Live => "live",
        Mode::Static => "static",
        Mode::Dialog => "dialog",
        Mode::RunningTask => "task",
    };
    let body = html! {
        a.skip href="#main" { "Skip to the content" }
        header #top {
            div.bar {
                a.brand href="/" { (logo()) span { (name.unwrap_or("Systole")) } }
                @if context.has_cluster() { (navigation(page.section)) }
                form.account method="post" action="/logout" {
                    (super::token(context))
                    span { (context.request.user.name) " on " (host) @if !context.request.user.may_write { " (may only read)" } }
                    button.link { "Log out" }
                }
            }
            @if let Some(status) = status { (summary(status)) }
            (draft_notice(context))
            (stale_notice(context, status, &host))
        }
        main #main data-mode=(mode) tabindex="-1" {
            div.heading.page {
                div.title { h1 { (page.title) } (page.subtitle) }
                div.buttons { (page.actions) }
            }
            (page.content)
        }
        form #action method="post" action="/plan" data-fetch hidden {
            (super::token(context))
            input type="hidden" name="back" value=(context.request.target);
        }
        div #announcer .hidden aria-live="polite" {}
    };
    document(&format!("{} · {}", page.title, name.unwrap_or(&host)), &body)
}

/// Returns the name of this node, or of this host if the cluster is not running.
pub(crate) fn host_name(status: Option<&ClusterStatus>) -> String {
    let node = status.and_then(|one| one.state.live.as_ref()).map(|info| info.local_node.clone());
    node.or_else(|| nix::unistd::gethostname().ok()?.into_string().ok()).unwrap_or_default()
}

fn navigation(current: Option<Section>) -> Html {
    html! {
        nav aria-label="Main" {
            @for section in Section::ALL {
                @let (label, address) = section.link();
                a href=(address) aria-current=[(current == Some(section)).then_some("page")] { (label) }
            }
        }
        form.find role="search" aria-label="Cluster" action="/resources" {
            input #find type="search" name="q" aria-label="Find a resource" aria-keyshortcuts="/" placeholder="Find a resource  /";
        }
    }
}

/// Renders the line with the vital signs of the cluster.
fn summary(status: &ClusterStatus) -> Html {
    let summary = &status.state.snapshot.summary;
    // The containers of bundles count as resources, not as nodes.
    let mut replicas = status.state.remote_nodes();
    replicas.retain(|node| node.kind == status::remote_nodes::RemoteKind::Bundle);
    let nodes = status.state.snapshot.status.nodes.iter();
    let nodes: Vec<_> =
        nodes.filter(|node| replicas.iter().all(|one| one.name != node.name)).collect();
    let online = nodes.iter().filter(|node| node.online).count();
    let incidents = status.incidents();
    let problems = || incidents.iter().filter(|one| one.severity > Severity::Notice);
    let is_log_blocked = status.state.live.as_ref().is_some_and(|info| info.log.obstacle.is_some());
    let zone = jiff::Timestamp::now().to_zoned_datetime(clock::zone().clone());
    html! {
        div.vitals { ul {
            @if let Some(worst) = problems().map(|one| one.severity).max() {
                li { a href="/" { (State::of_severity(worst).label(&count(problems().count(), "problem"))) } }
            }
            @if !nodes.is_empty() { li { (online) " of " (count(nodes.len(), "node")) " online" } }
            li { @if summary.quorate { "quorum" } @else { (State::Failed.label("no quorum")) } }
            @if summary.quorate && is_log_blocked { li { (State::Warning.label("accepts no changes")) } }
            @if let Some((dc, _)) = &summary.dc { li.wide-only { "DC " (dc) } }
            li { @if summary.fencing { "fencing on" } @else { (State::Warning.label("fencing off")) } }
            li.updated { "as of " (super::time(status.state.time)) " " (zone.strftime("%Z")) }
        } }
    }
}

/// Renders the reminder of edits that are collected but not applied.
fn draft_notice(context: &Context) -> Html {
    let Draft(edits) = Draft::of(context);
    html! {
        @if !edits.is_empty() && context.request.target != draft::PATH {
            p #draft .notice.warning {
                a href=(draft::PATH) { "Your draft" } " has " (count(edits.len(), "change"))
                ". Forms include the draft; the cluster does not until you apply it."
            }
        }
    }
}

/// Renders the notice that the script reveals when this host stops responding.
fn stale_notice(context: &Context, status: Option<&ClusterStatus>, host: &str) -> Html {
    let live = status.and_then(|one| one.state.live.as_ref());
    let others: Vec<_> = live
        .iter()
        .flat_map(|info| info.nodes.iter().filter(|one| one.id != info.local_id))
        .collect();
    html! {
        p #stale .notice.failed {
            strong { (host) " does not respond." } " This page is " span #age {} " old. "
            @if !others.is_empty() { "Open it on another node:" }
            @for node in others {
                " " a href=(crate::url::on_node(&context.request.host, node, "/")) { (node.name) }
            }
        }
    }
}
