//! Failed operations and fail counts.

use std::collections::BTreeMap;

use cib::Element;
use pengine::status::{FailedOperation, Status};
use schemars::JsonSchema;
use serde::Serialize;

/// One operation that failed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct FailedAction {
    pub resource: String,
    /// The action, such as `start`.
    pub operation: String,
    /// The interval, or 0 for an operation that does not recur.
    pub interval_ms: u64,
    pub node: String,
    /// The exit code of the agent.
    pub result: i32,
    /// The execution status (`op-status`).
    pub status: i32,
    /// The exit reason reported by the agent.
    pub reason: String,
    /// The call ID.
    pub call: i64,
    /// The time at which the operation began, in seconds since the epoch.
    pub at: Option<i64>,
    /// The time spent in the queue.
    pub queued_ms: u64,
    /// The execution time.
    pub took_ms: u64,
}

impl FailedAction {
    /// Converts a failed operation reported by the scheduler. The resource name is taken from the
    /// operation key.
    pub fn of(failed: &FailedOperation) -> Self {
        let key = failed.key.rsplit_once('_').map_or("", |(key, _interval)| key);
        let resource = key.strip_suffix(&failed.task).and_then(|name| name.strip_suffix('_'));
        Self {
            resource: resource.unwrap_or(&failed.resource).to_owned(),
            operation: failed.task.clone(),
            interval_ms: failed.interval_ms,
            node: failed.node.clone(),
            result: failed.rc,
            status: failed.status,
            reason: failed.exit_reason.clone(),
            call: failed.call_id,
            at: failed.last_change,
            queued_ms: failed.queue_ms,
            took_ms: failed.exec_ms,
        }
    }
}

/// Returns the time at which an operation failed, in seconds since the epoch.
///
/// The operation history stores when an operation began, while the `last-failure` attribute stores
/// when the last failed one ended. This returns the end, so that all outputs show the same time for
/// an operation that timed out.
pub fn failure_time(status: &Status, operation: &FailedOperation) -> Option<i64> {
    let began = operation.last_change?;
    let is_same =
        |resource: &str, node: &str| resource == operation.resource && node == operation.node;
    let mut others =
        status.failed_operations.iter().filter(|one| is_same(&one.resource, &one.node));
    let is_last = others.all(|other| other.last_change <= Some(began));
    let count = status.fail_counts.iter().find(|count| is_same(&count.resource, &count.node));
    let counted = count.and_then(|count| count.last_failure).filter(|at| is_last && *at >= began);
    counted.or_else(|| began.checked_add_unsigned(operation.exec_ms / 1_000))
}

fn states(cib: &Element) -> impl Iterator<Item = &Element> {
    cib.child("status").into_iter().flat_map(|status| status.children_named("node_state"))
}

/// The fail count of an operation on a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct FailCount {
    pub node: String,
    pub resource: String,
    /// The operation, or an empty string if the attribute name does not include one.
    pub operation: String,
    /// The interval of the operation, or 0 if it does not recur.
    pub interval_ms: u64,
    /// The number of failures. `None` means `INFINITY`.
    pub count: Option<u64>,
    /// The time of the last failure, in seconds since the epoch.
    pub last: Option<i64>,
}

/// Reads the fail counts from the node attributes named `fail-count-RESOURCE#OPERATION_INTERVAL`.
pub fn fail_counts(cib: &Element) -> Vec<FailCount> {
    let mut counts = Vec::new();
    for state in states(cib) {
        let node = state.get("uname").or(state.id()).unwrap_or_default();
        let attributes: BTreeMap<&str, &str> = state
            .child("transient_attributes")
            .into_iter()
            .flat_map(Element::children)
            .flat_map(|set| set.children_named("nvpair"))
            .filter_map(|pair| Some((pair.get("name")?, pair.get("value")?)))
            .collect();
        for (name, value) in &attributes {
            let Some(rest) = name.strip_prefix("fail-count-") else { continue };
            let last = attributes
                .get(format!("last-failure-{rest}").as_str())
                .and_then(|text| text.parse().ok());
            let (resource, operation) = rest.split_once('#').unwrap_or((rest, ""));
            let (operation, interval) = operation.rsplit_once('_').unwrap_or((operation, "0"));
            counts.push(FailCount {
                node: node.to_owned(),
                resource: resource.to_owned(),
                operation: operation.to_owned(),
                interval_ms: interval.parse().unwrap_or(0),
                count: if *value == "INFINITY" { None } else { Some(value.parse().unwrap_or(0)) },
                last,
            });
        }
    }
    counts
}
