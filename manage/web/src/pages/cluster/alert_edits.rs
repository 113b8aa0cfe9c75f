//! The forms that edit an alert or one of its recipients.

use model::secret::MASK;
use pcs::alert::{Alert, Recipient};
use pcs::nvset::SetView;

use super::alerts::{is_built_in, masked_alerts, option_groups, recipient_field};
use super::frame::ALERTS;
use crate::context::Context;
use crate::failure::{Failure, Result};
use crate::form::{Field, FieldKind, Form, FormView, Group, Input, Submission, pairs};
use crate::reply::Section;
use crate::values::Options;

pub(super) const ALERT_FORM: Form =
    Form { name: "edit-alert", view: alert_view, submit: submit_alert };

pub(super) const RECIPIENT_FORM: Form =
    Form { name: "edit-recipient", view: recipient_view, submit: submit_recipient };

/// The prefixes of the fields for the element's own attributes, and for its meta attributes.
const OWN: &str = "own.";
const META: &str = "meta.";

/// Puts a masked value into a field. The field of a secret stays empty, which keeps the value.
fn with_value(field: Field, masked: &str) -> Field {
    if field.kind == FieldKind::Secret || masked.contains(MASK) {
        Field { kind: FieldKind::Secret, ..field }.placeholder("set; leave empty to keep it")
    } else {
        // A browser removes line ends from a text field, which must not count as an edit.
        field.value(masked.replace(['\r', '\n'], " "))
    }
}

/// Fills the fields of `groups` from the first of `sets`, which is the set that changes go to.
/// Returns the groups with a further one for the values that had no field.
fn with_values(mut groups: Vec<Group>, prefix: &str, sets: &[SetView]) -> Vec<Group> {
    let mut others = Vec::new();
    for pair in sets.iter().take(1).flat_map(|set| &set.nvpairs) {
        let name = format!("{prefix}{}", pair.name);
        let mut fields = groups.iter_mut().flat_map(|group| &mut group.fields);
        match fields.find(|field| field.name == name) {
            Some(field) => *field = with_value(field.clone(), &pair.value),
            None => others.push(with_value(Field::text(name, &pair.name), &pair.value)),
        }
    }
    groups.push(Group::open("", others));
    groups
}

/// Completes a form with the fields that alerts and recipients have in common.
fn with_common(
    mut form: FormView,
    context: &Context,
    description: Option<&str>,
    meta: &[SetView],
) -> FormView {
    let fields = vec![
        with_value(
            Field::text(format!("{OWN}description"), "Description"),
            description.unwrap_or_default(),
        ),
        Field::text(format!("{META}timeout"), "Timeout").placeholder("30s"),
    ];
    form.groups.extend(with_values(vec![Group::open("", fields)], META, meta));
    let addition = pairs::addition("Another option", ("", ""), &context.form);
    form.group(Group { is_folded: true, ..addition }).introduction(
        "A cleared field removes its value. To remove a secret, enter its name under \"Another \
         option\" without a value.",
    )
}

/// Returns the edited attributes, options and meta attributes, or `None` if nothing was edited.
fn edits(input: &Input) -> Result<Option<[Options; 3]>> {
    let all = [input.changes(OWN), pairs::edits(input)?, input.changes(META)];
    Ok(all.iter().any(|changes| !changes.is_empty()).then_some(all))
}

fn alert_view(context: &mut Context) -> Result<FormView> {
    let alerts = masked_alerts(context)?;
    let alert = alerts.iter().find(|one| one.id == context.query.text("alert"));
    let alert = alert.ok_or_else(|| Failure::not_found("There is no such alert."))?;
    let path = with_value(Field::text(format!("{OWN}path"), "Program"), &alert.path);
    let fields = Vec::from_iter((!is_built_in(&alert.path)).then_some(path));
    let mut form =
        FormView::new(Section::Cluster, format!("Edit the alert {}", alert.id), ALERTS, fields);
    let options =
        with_values(option_groups(&alert.path), pairs::PREFIX, &alert.instance_attributes);
    form.groups.extend(options);
    Ok(with_common(form, context, alert.description.as_deref(), &alert.meta_attributes))
}

fn submit_alert(context: &mut Context, input: &Input) -> Result<Submission> {
    let alert = context.query.required("alert")?;
    if input.changes(OWN).contains_key("path") {
        input.values.required(&format!("{OWN}path"))?;
    }
    let update = edits(input)?.map(|[mut own, options, meta]| {
        let (path, description) = (own.remove("path"), own.remove("description"));
        action::AlertUpdate { alert, path, description, options: options.into(), meta: meta.into() }
            .into()
    });
    Submission::of_edits(Vec::from_iter(update), ALERTS)
}

fn find_recipient<'a>(alerts: &'a [Alert], id: &str) -> Option<(&'a Alert, &'a Recipient)> {
    alerts.iter().find_map(|alert| Some((alert, alert.recipients.iter().find(|one| one.id == id)?)))
}

fn recipient_view(context: &mut Context) -> Result<FormView> {
    let alerts = masked_alerts(context)?;
    let (alert, recipient) = find_recipient(&alerts, context.query.text("recipient"))
        .ok_or_else(|| Failure::not_found("There is no such recipient."))?;
    let value = Field { name: format!("{OWN}value"), ..recipient_field(&alert.path) };
    let title = format!("Change a recipient of {}", alert.id);
    let mut form =
        FormView::new(Section::Cluster, title, ALERTS, vec![with_value(value, &recipient.value)]);
    form.groups.extend(with_values(Vec::new(), pairs::PREFIX, &recipient.instance_attributes));
    Ok(with_common(form, context, recipient.description.as_deref(), &recipient.meta_attributes))
}

fn submit_recipient(context: &mut Context, input: &Input) -> Result<Submission> {
    let id = context.query.required("recipient")?;
    let update = edits(input)?.map(|[mut own, options, meta]| {
        let (value, description) = (own.remove("value"), own.remove("description"));
        action::RecipientUpdate {
            id,
            value,
            description,
            options: options.into(),
            meta: meta.into(),
        }
        .into()
    });
    Submission::of_edits(Vec::from_iter(update), ALERTS)
}
