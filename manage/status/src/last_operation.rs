//! Describes the failed or pending operation of a resource on a node.

use cib::Element;
use model::{Interval, WallTime};
use schemars::JsonSchema;
use serde::Serialize;

use crate::clock;
use crate::exit_codes::exit_status;
use crate::history_text::limit_ms;
use crate::indexed_cib::IndexedCib;
use crate::rows::pending_state;
use crate::time::Time;

/// A failed operation and its reason.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Failure {
    operation: String,
    /// The agent's exit reason, or else a description of the result.
    words: String,
    /// The resource's fail count on the node.
    count: i64,
}

fn seconds(operation: &Element) -> Option<i64> {
    operation.get("last-rc-change")?.parse().ok().filter(|at| *at > 0)
}

fn failure(cib: &IndexedCib<'_>, id: &str, node: &str) -> Option<Failure> {
    let is_failure = |one: &&Element| one.id().is_some_and(|id| id.ends_with("_last_failure_0"));
    let last =
        cib.operations(id, node).into_iter().filter(is_failure).max_by_key(|one| seconds(one))?;
    let result = || last.get("rc-code").and_then(|text| text.parse().ok()).unwrap_or(-1);
    let words = match (last.get("exit-reason").unwrap_or_default(), last.get("op-status")) {
        ("", Some("2")) => "it took longer than its timeout".to_owned(),
        ("", _) => exit_status(result()).1.to_lowercase(),
        (words, _) => words.to_owned(),
    };
    Some(Failure {
        operation: last.get("operation")?.to_owned(),
        words,
        count: cib.fail_count(id, node),
    })
}

/// Describes a resource's failures on `nodes`, such as
/// `its start failed on ser1 and ser2 (the disk is full)`. Returns `None` if no failure is
/// recorded.
pub(crate) fn describe_failures<'a>(
    cib: &IndexedCib<'_>,
    id: &str,
    nodes: impl IntoIterator<Item = &'a str>,
) -> Option<String> {
    let mut known: Vec<(Failure, Vec<&str>)> = Vec::new();
    for node in nodes {
        let Some(failure) = failure(cib, id, node) else { continue };
        match known.iter_mut().find(|(other, _)| *other == failure) {
            Some((_, nodes)) => nodes.push(node),
            None => known.push((failure, vec![node])),
        }
    }
    let descriptions = known.iter().map(|(Failure { operation, words, count }, nodes)| {
        let is_repeated = (2..model::Score::INFINITY.value().into()).contains(count);
        let often = if is_repeated { format!(", {count} failures so far") } else { String::new() };
        format!("its {operation} failed on {} ({words}){often}", crate::names::joined(nodes))
    });
    let descriptions: Vec<String> = descriptions.collect();
    (!descriptions.is_empty()).then(|| descriptions.join(", and "))
}

/// A running operation that changes a resource's state.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct PendingOperation {
    /// The action, such as `start`.
    pub operation: String,
    pub node: String,
    pub start_time: Option<Time>,
    /// The time at which the operation times out.
    pub deadline_time: Option<Time>,
    pub timeout_ms: u64,
    /// The time left until the deadline, or `None` if the CIB is not the cluster's current CIB.
    pub remaining_ms: Option<u64>,
}

impl PendingOperation {
    /// Finds the pending operation of a resource on one of `nodes`.
    pub fn of(
        cib: &IndexedCib<'_>,
        id: &str,
        nodes: &[String],
        now: Option<WallTime>,
    ) -> Option<Self> {
        let is_change = |one: &&Element| {
            one.get("op-status") == Some("-1")
                && one.get("operation").and_then(past_participle).is_some()
        };
        let (node, entry) = nodes
            .iter()
            .find_map(|node| Some((node, cib.operations(id, node).into_iter().find(is_change)?)))?;
        let operation = entry.get("operation")?;
        let timeout_ms = limit_ms(cib.document, id, operation, 0);
        let start_time = seconds(entry).map(Time::from_unix_secs);
        let deadline_ms =
            start_time.map(|start| start.unix_ms().saturating_add_unsigned(timeout_ms));
        let remaining =
            |(deadline, now): (i64, WallTime)| u64::try_from(deadline - now.0).unwrap_or(0);
        Some(Self {
            operation: operation.to_owned(),
            node: node.clone(),
            start_time,
            deadline_time: deadline_ms.map(Time::from_unix_ms),
            timeout_ms,
            remaining_ms: deadline_ms.zip(now).map(remaining),
        })
    }

    /// Describes the operation as text that follows the resource's name, such as
    /// `is being started on ser1 since …`.
    pub(crate) fn predicate(&self) -> String {
        let done = past_participle(&self.operation).unwrap_or_default();
        let since = self.start_time.map(|at| format!(" since {}", clock::local(at.unix_ms())));
        format!("is being {done} on {}{}", self.node, since.unwrap_or_default())
    }

    /// Returns `true` if the operation is a step of a planned action, and does not just precede it.
    pub(crate) fn is_part_of(&self, action: &pengine::PlannedAction) -> bool {
        let verbs: &[&str] = match self.operation.as_str() {
            "start" => &["Start", "Promote", "Recover"],
            "promote" => &["Promote", "Re-promote", "Recover"],
            "stop" => &["Stop", "Move", "Migrate", "Restart", "Recover"],
            "demote" => &["Demote", "Re-promote", "Stop", "Move", "Restart", "Recover"],
            _ => return true,
        };
        verbs.iter().any(|verb| action.verb == *verb)
    }

    /// Describes the start and the deadline, such as `running since 03:14:07, until 03:14:27 at most`.
    pub(crate) fn period(&self) -> Option<String> {
        let [start, deadline] =
            [self.start_time?, self.deadline_time?].map(|at| clock::time_of_day(at.unix_ms()));
        Some(format!("running since {start}, until {deadline} at most"))
    }

    /// Describes the resource's state, such as `starting on ser1 since 03:14:07, for 15s more at most`.
    pub(crate) fn state(&self) -> String {
        let state = pending_state(&self.operation).unwrap_or_default().to_lowercase();
        let since =
            self.start_time.map(|at| format!(" since {}", clock::time_of_day(at.unix_ms())));
        let left = self.remaining_ms.map(|left| match left {
            0 => format!(", longer than the {} that it may take", Interval(self.timeout_ms)),
            left => format!(", for {} more at most", Interval(left)),
        });
        format!("{state} on {}{}{}", self.node, since.unwrap_or_default(), left.unwrap_or_default())
    }
}

fn past_participle(operation: &str) -> Option<&'static str> {
    match operation {
        "start" => Some("started"),
        "stop" => Some("stopped"),
        "promote" => Some("promoted"),
        "demote" => Some("demoted"),
        "migrate_to" | "migrate_from" => Some("migrated"),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use model::WallTime;

    use super::{IndexedCib, PendingOperation, clock, describe_failures};

    fn document(operation: &str) -> cib::Element {
        let state = |name: &str| {
            format!(
                r#"<node_state id="{name}" uname="{name}"><lrm><lrm_resources><lrm_resource id="web">{operation}
                </lrm_resource></lrm_resources></lrm></node_state>"#
            )
        };
        let text = format!("<cib><status>{}{}</status></cib>", state("n1"), state("n2"));
        cib::parse(&text).unwrap()
    }

    #[test]
    fn a_failure_shows_its_operation_nodes_and_exit_reason() {
        let descriptions = |rest: &str| {
            let operation = format!(
                r#"<lrm_rsc_op id="web_last_failure_0" operation="start" rc-code="5" {rest}/>"#
            );
            describe_failures(&IndexedCib::new(&document(&operation)), "web:0", ["n1", "n2", "n3"])
                .unwrap()
        };
        let words = r#"op-status="0" exit-reason="the disk is full""#;
        assert_eq!(descriptions(words), "its start failed on n1 and n2 (the disk is full)");
        assert_eq!(
            descriptions(r#"op-status="0""#),
            "its start failed on n1 and n2 (not installed)"
        );
        assert!(descriptions(r#"op-status="2""#).ends_with("(it took longer than its timeout)"));
        assert_eq!(describe_failures(&IndexedCib::new(&document("")), "web", ["n1"]), None);
    }

    #[test]
    fn a_pending_operation_shows_its_start_time_and_timeout() {
        let pending = r#"<lrm_rsc_op id="web_last_0" operation="start" op-status="-1" last-rc-change="1000"/>"#;
        let nodes = ["n3".to_owned(), "n2".to_owned()];
        let descriptions =
            PendingOperation::of(&IndexedCib::new(&document(pending)), "web", &nodes, None)
                .unwrap()
                .predicate();
        assert_eq!(
            descriptions,
            format!("is being started on n2 since {}", clock::local(1_000_000))
        );
        let done = pending.replace("-1", "0");
        assert_eq!(
            PendingOperation::of(&IndexedCib::new(&document(&done)), "web", &nodes, None),
            None
        );
        let state = |now| {
            PendingOperation::of(&IndexedCib::new(&document(pending)), "web", &nodes, now)
                .unwrap()
                .state()
        };
        let start = format!("starting on n2 since {}", clock::time_of_day(1_000_000));
        assert_eq!(state(None), start);
        let at = |secs| state(Some(WallTime::from_secs(secs)));
        assert_eq!(at(1_005), format!("{start}, for 15s more at most"));
        assert_eq!(at(1_020), format!("{start}, longer than the 20s that it may take"));
    }
}
