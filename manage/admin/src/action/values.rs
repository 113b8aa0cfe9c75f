//! Lists the values of an action with the names of their fields.

use serde_json::Value as Json;

use action::Action;

/// The fields whose objects have fixed keys. All other objects map names of options to values.
const STRUCTURED_FIELDS: [&str; 6] =
    ["operation", "operations", "sets", "permissions", "clone", "hosts"];

/// One text in an action.
pub(super) struct Value {
    /// The name of the option, or else of the action's field.
    pub(super) field: String,
    pub(super) text: String,
    pub(super) is_option: bool,
}

/// Returns the values of an action, without whole documents and the passwords of hosts.
pub(super) fn of(action: &Action) -> Vec<Value> {
    let mut values = Vec::new();
    if let Ok(Json::Object(fields)) = serde_json::to_value(action) {
        for (field, json) in &fields {
            if !["action", "password", "configuration", "files"].contains(&field.as_str()) {
                collect(field, json, &mut values);
            }
        }
    }
    values
}

fn collect(field: &str, json: &Json, values: &mut Vec<Value>) {
    match json {
        Json::String(text) => {
            values.push(Value { field: field.to_owned(), text: text.clone(), is_option: false });
        }
        Json::Array(items) => items.iter().for_each(|item| collect(field, item, values)),
        Json::Object(options) if !STRUCTURED_FIELDS.contains(&field) => {
            values.extend(options.iter().map(|(name, text)| Value {
                field: name.clone(),
                text: text.as_str().unwrap_or_default().to_owned(),
                is_option: true,
            }));
        }
        Json::Object(parts) => {
            for (name, part) in parts {
                collect(if part.is_object() { name } else { field }, part, values);
            }
        }
        Json::Null | Json::Bool(_) | Json::Number(_) => {}
    }
}
