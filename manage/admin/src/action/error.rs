//! The error of an action, with the values of the request that caused it.

use model::ExitCode;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// An error that belongs to one value of a request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct FieldError {
    /// The name of the action's field, or of the option or parameter.
    pub field: String,
    /// The wrong value, unless it is missing or secret.
    pub value: Option<String>,
    pub message: String,
}

/// An error of an action. Its text is for a reader without a command line, and has no secrets.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{text}")]
pub struct ActionError {
    pub text: String,
    pub fields: Vec<FieldError>,
    /// `true` if the same request could succeed with `force`.
    pub is_forceable: bool,
    pub code: ExitCode,
    /// The number of actions at the beginning of the change that are applied, and stay in effect.
    pub applied: usize,
}

impl ActionError {
    pub(super) fn new(text: impl Into<String>) -> Self {
        Self {
            text: text.into(),
            fields: Vec::new(),
            is_forceable: false,
            code: ExitCode::Error,
            applied: 0,
        }
    }

    /// Creates the error for one wrong field of an action.
    pub(super) fn field(field: &str, message: impl ToString) -> Self {
        let message = message.to_string();
        let error = FieldError { field: field.to_owned(), value: None, message: message.clone() };
        Self { fields: vec![error], ..Self::new(message) }
    }
}
