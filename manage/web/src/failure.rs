//! The errors of requests, as the page and the API report them.

use admin::action::FieldError;
use model::ExitCode;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub(crate) type Result<T, E = Failure> = std::result::Result<T, E>;

/// The reason why a request failed.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct Failure {
    pub kind: FailureKind,
    /// The description for people.
    pub detail: String,
    /// The errors that belong to single values of the request.
    pub fields: Vec<FieldError>,
    /// `true` if the same request could succeed with `force`.
    pub is_forceable: bool,
    /// The number of actions at the beginning of the list that are applied, and stay in effect.
    /// Absent if there are none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub applied_actions: Option<usize>,
}

/// An error in the format of RFC 9457.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct ErrorDocument<'a> {
    r#type: &'static str,
    status: u16,
    title: &'static str,
    #[serde(flatten)]
    failure: &'a Failure,
}

/// The kind of a [`Failure`]. Programs branch on it, never on the text.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum FailureKind {
    /// The request cannot be parsed.
    Malformed,
    /// The request has no valid log-in or token.
    Unauthenticated,
    /// The user may not do this.
    Forbidden,
    NotFound,
    MethodNotAllowed,
    /// Another client changed the same elements at the same time.
    Conflict,
    /// The configuration has changed since the plan was made.
    VersionMismatch,
    /// The change would cause other actions than its plan has shown.
    PlanChanged,
    TooLarge,
    UnsupportedMediaType,
    /// The request is not valid for this cluster.
    Rejected,
    /// An action has failed after earlier ones were applied. `applied_actions` has their number.
    PartlyApplied,
    /// The change is applied, but a resource has failed to stop, runs nowhere, or has moved back.
    OperationFailed,
    /// The change is applied, but the cluster cannot act, for example because a fencing fails.
    Blocked,
    /// The client has too many requests, streams or failed log-ins.
    TooManyRequests,
    /// The cluster is not running on this host.
    NotRunning,
    /// The cluster cannot commit changes at present.
    NoQuorum,
    /// The change may or may not have been made.
    OutcomeUnknown,
    /// The cluster did not finish in time.
    Timeout,
    Internal,
}

impl FailureKind {
    /// Returns the HTTP status code and a heading.
    pub fn describe(self) -> (u16, &'static str) {
        match self {
            Self::Malformed => (400, "The request cannot be read"),
            Self::Unauthenticated => (401, "You are not logged in"),
            Self::Forbidden => (403, "You may not do this"),
            Self::NotFound => (404, "Not found"),
            Self::MethodNotAllowed => (405, "This method is not allowed here"),
            Self::Conflict => (409, "Conflict with another change"),
            Self::VersionMismatch => (412, "The configuration has changed"),
            Self::PlanChanged => (412, "The plan has changed"),
            Self::TooLarge => (413, "The request is too large"),
            Self::UnsupportedMediaType => (415, "The content type is not supported"),
            Self::Rejected => (422, "This cannot be done"),
            Self::OperationFailed => {
                (422, "The change is applied, but a resource is not in the intended state")
            }
            Self::PartlyApplied => (422, "Only a part of the change is applied"),
            Self::Blocked => (503, "The change is applied, but the cluster cannot act"),
            Self::TooManyRequests => (429, "Too many requests"),
            Self::Internal => (500, "An internal error occurred"),
            Self::NotRunning => (503, "The cluster is not running on this host"),
            Self::NoQuorum => (503, "The cluster cannot accept changes now"),
            Self::OutcomeUnknown => (504, "The outcome is unknown"),
            Self::Timeout => (504, "The cluster did not finish in time"),
        }
    }
}

impl Failure {
    pub fn new(kind: FailureKind, detail: impl Into<String>) -> Self {
        Self {
            kind,
            detail: detail.into(),
            fields: Vec::new(),
            is_forceable: false,
            applied_actions: None,
        }
    }

    pub(crate) fn not_found(detail: impl Into<String>) -> Self {
        Self::new(FailureKind::NotFound, detail)
    }

    /// Creates the error for one wrong field of a form or of a query.
    pub(crate) fn field(field: &str, message: impl Into<String>) -> Self {
        let message = message.into();
        let fields =
            vec![FieldError { field: field.to_owned(), value: None, message: message.clone() }];
        Self { fields, ..Self::new(FailureKind::Rejected, message) }
    }

    /// Returns the error as `application/problem+json`.
    pub fn to_json(&self) -> String {
        let (status, title) = self.kind.describe();
        let document = ErrorDocument { r#type: "about:blank", status, title, failure: self };
        serde_json::to_string(&document).unwrap_or_default()
    }
}

impl From<admin::Error> for Failure {
    fn from(error: admin::Error) -> Self {
        let applied_actions = Some(error.applied_actions()).filter(|count| *count > 0);
        let kind = match (&error, error.exit_code()) {
            (_, ExitCode::Indeterminate) => FailureKind::OutcomeUnknown,
            _ if applied_actions.is_some() => FailureKind::PartlyApplied,
            (admin::Error::PlanChanged, _) => FailureKind::PlanChanged,
            (admin::Error::Blocked { .. }, _) => FailureKind::Blocked,
            (admin::Error::VersionMismatch { .. }, _) => FailureKind::VersionMismatch,
            (admin::Error::OperationsFailed { .. }, _) => FailureKind::OperationFailed,
            (_, ExitCode::Disconnect) => FailureKind::NotRunning,
            (_, ExitCode::Old) => FailureKind::Conflict,
            (_, ExitCode::Quorum | ExitCode::NoDc) => FailureKind::NoQuorum,
            (_, ExitCode::Timeout) => FailureKind::Timeout,
            (_, ExitCode::InsufficientPriv) => FailureKind::Forbidden,
            _ => FailureKind::Rejected,
        };
        let (fields, is_forceable) = (error.field_errors(), error.is_forceable());
        Self { kind, detail: error.plain_text(), fields, is_forceable, applied_actions }
    }
}

#[cfg(test)]
mod tests {
    use admin::action::ActionError;

    use super::*;

    #[test]
    fn a_partial_result_has_its_own_kind_unless_the_outcome_is_unknown() {
        let of = |code, applied| {
            let (text, fields) = (String::new(), Vec::new());
            let error = ActionError { text, fields, is_forceable: false, code, applied };
            let failure = Failure::from(admin::Error::from(error));
            (failure.kind, failure.applied_actions)
        };
        assert_eq!(of(ExitCode::Error, 0), (FailureKind::Rejected, None));
        assert_eq!(of(ExitCode::Quorum, 2), (FailureKind::PartlyApplied, Some(2)));
        assert_eq!(of(ExitCode::Indeterminate, 1), (FailureKind::OutcomeUnknown, Some(1)));
    }
}
