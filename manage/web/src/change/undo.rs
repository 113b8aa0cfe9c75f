//! The button that opens the plan of an undo.

use action::ConfigUndo;
use admin::ConfigVersion;
use maud::{Html, html};

use crate::context::Context;
use crate::ui;

/// Renders the button for the change that has produced `version`.
pub(crate) fn button(context: &Context, version: ConfigVersion) -> Html {
    ui::button(context, "Undo", &ConfigUndo { version: Some(version.to_string()) }.into())
}

/// Renders the button for the finished task of the request, unless it has left nothing to undo.
pub(super) fn of_task(context: &mut Context) -> Html {
    let version =
        context.request.task.as_ref().and_then(|task| task.version.as_ref()?.parse().ok());
    // Other users cannot read the checkpoints. Their disabled button says so.
    let is_superuser = context.request.user.is_superuser();
    match version.filter(|version| !is_superuser || context.session.offers_undo(*version)) {
        Some(version) => button(context, version),
        None => html! {},
    }
}
