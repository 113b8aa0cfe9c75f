//! The parts that the guided setups share: the row of steps, and the form that carries the input.

use maud::{Html, html};
use serde::Serialize;

use crate::context::Context;
use crate::failure::{Failure, FailureKind, Result};
use crate::form::{FormView, Group};
use crate::ui;
use crate::values::Values;

pub(super) const BALANCER_PATH: &str = "/setup/balancer";
pub(super) const IMPORT_PATH: &str = "/forms/import";

pub(super) const BALANCER_TITLE: &str = "Set up a load balancer";
pub(super) const BALANCER_STEPS: [&str; 4] = ["Machines", "Service", "Check", "Try it"];

pub(super) const SUPERUSER_ADVICE: &str =
    "Only hacluster may set up machines. Log out, and log in as hacluster.";

/// The hidden field with the encrypted input of all steps so far.
pub(super) const DRAFT_FIELD: &str = "_draft";

/// The field in which a button names the next step.
pub(super) const GO_FIELD: &str = "_go";

/// Fails unless the user may set up hosts.
pub(super) fn require_superuser(context: &Context) -> Result<()> {
    let denied = || Failure::new(FailureKind::Forbidden, SUPERUSER_ADVICE);
    context.request.user.is_superuser().then_some(()).ok_or_else(denied)
}

/// Renders the row of steps. `current` is an index into `names`.
pub(super) fn row(names: &[&str], current: usize) -> Html {
    html! {
        ol.wizard aria-label="Steps" {
            @for (index, name) in names.iter().enumerate() {
                li.done[index < current] aria-current=[(index == current).then_some("step")] {
                    (name)
                    @if index < current { span.hidden { " (done)" } }
                }
            }
        }
    }
}

/// Renders a form that posts `draft` in encrypted form to `path`.
pub(super) fn form(
    context: &Context,
    path: &str,
    draft: &impl Serialize,
    content: &Html,
) -> Result<Html> {
    Ok(html! {
        form method="post" action=(path) enctype="multipart/form-data" data-fetch {
            (ui::token(context))
            input type="hidden" name=(DRAFT_FIELD) value=(context.seal(draft)?);
            (content)
        }
    })
}

/// Renders a button that goes on to a step. It must come first, because the Enter key presses the
/// first button of a form.
pub(super) fn forward(label: &str, step: &str) -> Html {
    html! { button.primary name=(GO_FIELD) value=(step) { (label) } }
}

/// Renders a button that goes to a step even if required fields are empty.
pub(super) fn aside(label: &str, step: &str) -> Html {
    html! { button name=(GO_FIELD) value=(step) formnovalidate { (label) } }
}

/// Renders fields with the values that were typed before, and with the errors of `failure`.
pub(super) fn fields(mut groups: Vec<Group>, values: &Values, failure: Option<&Failure>) -> Html {
    for field in groups.iter_mut().flat_map(|group| &mut group.fields) {
        if values.iter().any(|(name, _)| name == field.name) {
            field.values = vec![values.raw(&field.name).to_owned()];
            if field.is_secret_with(values.raw(&field.name)) {
                field.conceal();
            }
        }
    }
    let (title, back) = Default::default();
    let view = FormView { section: None, title, introduction: html! {}, groups, back };
    html! { div.fields { (view.render_fields(failure)) } }
}

/// Copies the submitted values of `groups` to `values`. An empty secret keeps its earlier value.
pub(super) fn keep_input(groups: &[Group], submitted: &Values, values: &mut Values) {
    for field in groups.iter().flat_map(|group| &group.fields) {
        let typed = submitted.raw(&field.name);
        if !typed.is_empty() || !field.is_secret_with(values.raw(&field.name)) {
            values.set(&field.name, typed);
        }
    }
}
