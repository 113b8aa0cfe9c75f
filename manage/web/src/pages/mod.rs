//! The screens of the page. Each module has its routes and its forms.

mod balancers;
mod cluster;
mod fencing;
mod history;
mod lockspaces;
mod nodes;
mod overview;
mod placement;
mod quorum_device;
mod remote_nodes;
mod resources;
mod setup;
mod tickets;

use maud::html;

use crate::context::Context;
use crate::failure::{Failure, FailureKind, Result};
use crate::form::Form;
use crate::reply::{Mode, Page};
use crate::route::Route;
use crate::ui;

const ROUTES: &[Route] = &[
    Route::get("/", overview::show),
    Route::get("/forms/{name}", |context| form(context)?.show(context)),
    Route::post("/forms/{name}", |context| form(context)?.plan(context)),
];

pub(crate) fn routes() -> impl Iterator<Item = Route> {
    let sections = [
        resources::ROUTES,
        nodes::ROUTES,
        balancers::ROUTES,
        fencing::ROUTES,
        history::ROUTES,
        cluster::ROUTES,
        setup::ROUTES,
    ];
    sections.into_iter().chain([ROUTES]).flatten().copied()
}

fn forms() -> impl Iterator<Item = Form> {
    let sections = [
        resources::FORMS,
        nodes::FORMS,
        balancers::FORMS,
        fencing::FORMS,
        history::FORMS,
        cluster::FORMS,
        setup::FORMS,
    ];
    sections.into_iter().flatten().copied()
}

fn form(context: &Context) -> Result<Form> {
    let name = context.path.text("name");
    forms()
        .find(|form| form.name == name)
        .ok_or_else(|| Failure::not_found("There is no such form."))
}

/// Renders the page for a failed request.
pub(crate) fn failure(context: &Context, failure: &Failure) -> Page {
    let (status, title) = failure.kind.describe();
    let is_reading = context.request.method == "GET";
    let content = html! {
        div.introduction { (ui::paragraphs(&failure.detail)) }
        div.buttons.footer { a.button href="/" data-close="always" { @if is_reading { "Go to the overview" } @else { "Close" } } }
    };
    let page =
        Page::new(None, title, content).mode(if is_reading { Mode::Live } else { Mode::Dialog });
    // These are states of the cluster, which the page shows as it shows any other.
    let is_state = matches!(
        failure.kind,
        FailureKind::NotRunning | FailureKind::NoQuorum | FailureKind::Rejected
    );
    Page { status: if is_state { 200 } else { status }, ..page }
}
