//! The errors of `pcs resource explain`.

use cib::Element;
use status::clock;
use status::time::Time;

use super::decision::Decision;

/// An error of [`Session::explain`](crate::Session::explain).
#[derive(Debug, thiserror::Error)]
pub enum ExplainError {
    /// The requested resource does not exist. `similar` is an ID that the user may have meant.
    #[error("bundle / clone / group / resource '{id}' does not exist")]
    UnknownResource { id: String, similar: Option<String> },
    /// The resource is configured, but the scheduler does not use it.
    #[error("resource '{id}' is configured, but the cluster ignores it: {reason}")]
    Ignored { id: String, reason: String },
    /// The resource is not in the saved scheduler input.
    #[error(
        "bundle / clone / group / resource '{id}' did not exist when {} decided at {}; 'pcs status history {id}' shows when it did",
        decision.node,
        clock::local(decision.time.unix_ms())
    )]
    UnknownAtTime { id: String, similar: Option<String>, decision: Decision },
    #[error("Node '{0}' does not appear to exist in configuration")]
    UnknownNode(String),
    /// No node has a scheduler input from `time` or earlier.
    #[error("No decision from {} or earlier is kept{}", clock::local(time.unix_ms()), oldest_text(*oldest))]
    NoDecision { time: Time, oldest: Option<Time> },
    #[error("the decision {file} of {node} cannot be read: {source}")]
    DamagedDecision { node: String, file: String, source: cib::ParseError },
}

impl ExplainError {
    pub(super) fn unknown_resource(
        id: &str,
        document: &Element,
        decision: Option<Decision>,
    ) -> Self {
        if pcs::resource::find(document, id).is_some_and(pcs::resource::is_resource) {
            let conflict = pengine::NameConflict::all(document).find(|one| one.name.as_str() == id);
            let reason = conflict.map_or_else(
                || "'pcs cluster verify --full' shows the errors of the configuration".to_owned(),
                |conflict| format!("{conflict}. 'pcs status' shows the remedy"),
            );
            return Self::Ignored { id: id.to_owned(), reason };
        }
        let (id, similar) = (id.to_owned(), pcs::resource::near(document, id));
        match decision {
            Some(decision) => Self::UnknownAtTime { id, similar, decision },
            None => Self::UnknownResource { id, similar },
        }
    }

    /// Returns existing ids that resemble the unknown one in the request.
    pub fn similar_ids(&self) -> &[String] {
        match self {
            Self::UnknownResource { similar, .. } | Self::UnknownAtTime { similar, .. } => {
                similar.as_slice()
            }
            _ => &[],
        }
    }
}

fn oldest_text(oldest: Option<Time>) -> String {
    let text = |time: Time| format!(". The oldest is from {}", clock::local(time.unix_ms()));
    oldest.map(text).unwrap_or_default()
}
