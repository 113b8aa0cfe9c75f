//! The fields for editing a free list of names and values, such as the attributes of a node.

use model::secret;

use super::{Field, FieldKind, Group, Input};
use crate::failure::{Failure, FailureKind, Result};
use crate::values::Options;
use crate::values::Values;

/// The prefix of the fields that hold values.
pub(crate) const PREFIX: &str = "value.";

/// Returns the field for an existing value. A value that contains a secret is not shown.
pub(crate) fn field(name: &str, value: &str) -> Field {
    let field = Field::text(format!("{PREFIX}{name}"), name);
    match secret::mask(name, value, false) == value {
        // A browser removes line ends from a text field, which must not count as an edit.
        true => field.value(value.replace(['\r', '\n'], " ")),
        false => Field { kind: FieldKind::Secret, ..field }
            .placeholder("unchanged")
            .help("To remove this secret, enter its name below with an empty value."),
    }
}

/// Returns the fields for one further name and its value. `sent` is the submitted form, if any.
pub(crate) fn addition(legend: &str, (name, value): (&str, &str), sent: &Values) -> Group {
    let typed = sent.raw("new_value");
    let is_secret = secret::mask(sent.text("new_name"), typed, false) != typed
        || secret::is_secret_name(sent.text("new_name"));
    let kind = if is_secret { FieldKind::Secret } else { FieldKind::Text };
    let fields = vec![
        Field::text("new_name", "Name").placeholder(name),
        Field::new("new_value", "Value", kind).placeholder(value),
    ];
    Group::open(legend, fields)
}

/// Returns the edited values and the added one.
pub(crate) fn edits(input: &Input) -> Result<Options> {
    let mut changes = input.changes(PREFIX);
    let value = input.values.text("new_value");
    if !value.is_empty() || input.values.optional("new_name").is_some() {
        changes.insert(input.values.required("new_name")?, value.to_owned());
    }
    Ok(changes)
}

/// Like [`edits`], but fails if there is none.
pub(crate) fn changes(input: &Input) -> Result<Options> {
    let changes = edits(input)?;
    match changes.is_empty() {
        true => Err(Failure::new(FailureKind::Rejected, "Edit or add a value first.")),
        false => Ok(changes),
    }
}
