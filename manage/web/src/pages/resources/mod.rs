//! The list of resources, the page of one resource, and the forms that create and change them.

mod agents;
mod buttons;
mod configuration;
mod detail;
mod diagram;
pub(super) mod forms;
mod masked;
mod operations;
mod relations;
mod scores;
#[cfg(test)]
mod tests;
mod verdict;
mod view;

use maud::html;

pub(super) use forms::FORMS;

use crate::context::Context;
use crate::failure::Result;
use crate::reply::{Page, Reply, Section};
use crate::route::Route;
use crate::ui;

pub(super) const ROUTES: &[Route] = &[
    Route::get("/resources", list),
    Route::get("/resources/{id}", detail::show),
    Route::get("/agents", agents::show),
    Route::get("/setup/service", forms::begin_service),
];

fn list(context: &mut Context) -> Result<Reply> {
    let status = context.status()?;
    let instances = ui::resources::instances(&status.state.snapshot.status);
    let add = match context.write_denial() {
        Some(denial) => html! { button disabled title=(denial) { "Add a resource…" } },
        None => {
            html! { a.button href="/setup/service" { "Set up a service…" } a.button href="/agents" { "Add a resource…" } }
        }
    };
    let page = |content| Page::new(Section::Resources, "Resources", content);
    if instances.is_empty() {
        let text = "There are no resources yet. A resource is something that the cluster keeps \
                    running, such as an IP address, a file system or a service.";
        return Ok(page(ui::empty(text, &add)).into());
    }
    let actions = html! { a href="/cluster/constraints" { "Constraints" } (add) };
    Ok(page(ui::resources::table(&status.state.cib, &instances, context.query.text("q")))
        .actions(actions)
        .into())
}
