//! The button that opens the plan of an undo.

use action::ConfigUndo;
use admin::ConfigVersion;
use maud::Markup;

use crate::context::Context;
use crate::ui;

/// Renders the button for the change that has produced `version`.
pub(crate) fn button(context: &Context, version: ConfigVersion) -> Markup {
    ui::button(context, "Undo", &ConfigUndo { version: Some(version.to_string()) }.into())
}
