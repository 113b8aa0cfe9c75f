//! The lines that an agent printed during a failed operation.

use model::base_id;
use model::journal::JournalEvent;
use schemars::JsonSchema;
use serde::Serialize;
use status::history_text::NodeFailures;
use status::time::Time;

use crate::history::Entry;

/// The output of the last failed operation of a resource on one node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct FailureOutput {
    pub node: String,
    /// The action, such as `start`.
    pub operation: String,
    pub time: Time,
    /// The last lines that the agent printed, with secrets masked.
    pub lines: Vec<String>,
}

impl FailureOutput {
    /// Returns the output of the newest failure on each node that still records a failure. `events`
    /// must be sorted oldest first.
    pub(super) fn of(failures: &[NodeFailures], events: &[Entry]) -> Vec<Self> {
        let newest = |one: &NodeFailures| {
            events.iter().rev().find_map(|entry| Self::of_entry(entry, &one.resource, &one.node))
        };
        failures.iter().filter_map(newest).filter(|one| !one.lines.is_empty()).collect()
    }

    fn of_entry(entry: &Entry, id: &str, on: &str) -> Option<Self> {
        let Some(JournalEvent::Operation {
            resource, node, action, output, expected: false, ..
        }) = &entry.event
        else {
            return None;
        };
        (base_id(resource.as_str()) == base_id(id) && node.as_str() == on).then(|| Self {
            node: node.to_string(),
            operation: action.clone(),
            time: entry.time,
            lines: output.clone(),
        })
    }

    /// Returns the words that introduce the lines.
    pub fn heading(&self) -> String {
        format!("Output of the failed {} on {}", self.operation, self.node)
    }

    /// Formats the heading, and the lines below it.
    pub(super) fn text(&self) -> impl Iterator<Item = String> {
        let lines = self.lines.iter().map(|line| format!("  | {line}"));
        [format!("{}:", self.heading())].into_iter().chain(lines)
    }
}
