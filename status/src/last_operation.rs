//! Describes the failed or pending operation of a resource on a node.

use cib::Element;
use model::{Interval, WallTime};

use crate::clock;
use crate::exit_codes::exit_status;
use crate::history_text::limit_ms;
use crate::status_text::pending_state;
use crate::summary_text::time;

/// A failed operation and its reason.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Failure {
    operation: String,
    /// The agent's exit reason, or else a description of the result.
    words: String,
}

/// Returns the recorded operations of a resource on a node. The history of a clone instance may
/// omit the instance number.
fn operations<'a>(
    document: &'a Element,
    id: &'a str,
    node: &'a str,
) -> impl Iterator<Item = &'a Element> {
    let base = id.split(':').next().unwrap_or(id);
    let states = document.child("status").into_iter().flat_map(Element::children);
    let own = states.filter(move |state| state.get("uname") == Some(node));
    let histories = own.filter_map(|state| state.at(&["lrm", "lrm_resources"]));
    let histories = histories.flat_map(Element::children);
    let own = histories.filter(move |one| one.id().is_some_and(|name| name == id || name == base));
    own.flat_map(|history| history.children_named("lrm_rsc_op"))
}

fn seconds(operation: &Element) -> Option<i64> {
    operation.get("last-rc-change")?.parse().ok().filter(|at| *at > 0)
}

fn failure(document: &Element, id: &str, node: &str) -> Option<Failure> {
    let is_failure = |one: &&Element| one.id().is_some_and(|id| id.ends_with("_last_failure_0"));
    let last = operations(document, id, node).filter(is_failure).max_by_key(|one| seconds(one))?;
    let result = || last.get("rc-code").and_then(|text| text.parse().ok()).unwrap_or(-1);
    let words = match (last.get("exit-reason").unwrap_or_default(), last.get("op-status")) {
        ("", Some("2")) => "it took longer than its timeout".to_owned(),
        ("", _) => exit_status(result()).1.to_lowercase(),
        (words, _) => words.to_owned(),
    };
    Some(Failure { operation: last.get("operation")?.to_owned(), words })
}

/// Describes a resource's failures on `nodes`, such as
/// `its start failed on ser1 and ser2 (the disk is full)`. Returns `None` if no failure is
/// recorded.
pub(crate) fn describe_failures<'a>(
    document: &Element,
    id: &str,
    nodes: impl IntoIterator<Item = &'a str>,
) -> Option<String> {
    let mut known: Vec<(Failure, Vec<&str>)> = Vec::new();
    for node in nodes {
        let Some(failure) = failure(document, id, node) else { continue };
        match known.iter_mut().find(|(other, _)| *other == failure) {
            Some((_, nodes)) => nodes.push(node),
            None => known.push((failure, vec![node])),
        }
    }
    let descriptions = known.iter().map(|(Failure { operation, words }, nodes)| {
        format!("its {operation} failed on {} ({words})", join_names(nodes))
    });
    let descriptions: Vec<String> = descriptions.collect();
    (!descriptions.is_empty()).then(|| descriptions.join(", and "))
}

/// Joins names in the form `a, b and c`.
pub(crate) fn join_names(names: &[&str]) -> String {
    match names {
        [] => String::new(),
        [only] => (*only).to_owned(),
        [first @ .., last] => format!("{} and {last}", first.join(", ")),
    }
}

/// Returns the pending operation that changes a resource's state on one of `nodes`, together with
/// that node.
fn change<'a>(
    document: &'a Element,
    id: &'a str,
    nodes: &'a [String],
) -> Option<(&'a str, &'a Element)> {
    let is_change = |one: &&Element| {
        one.get("op-status") == Some("-1")
            && one.get("operation").and_then(past_participle).is_some()
    };
    nodes
        .iter()
        .find_map(|node| Some((node.as_str(), operations(document, id, node).find(is_change)?)))
}

/// Describes a resource's pending operation on one of `nodes`, such as
/// `is being started on ser1 since …`.
pub(crate) fn describe_pending(document: &Element, id: &str, nodes: &[String]) -> Option<String> {
    let (node, operation) = change(document, id, nodes)?;
    let past_participle = past_participle(operation.get("operation")?)?;
    let since = seconds(operation).map(|at| format!(" since {}", time(at)));
    Some(format!("is being {past_participle} on {node}{}", since.unwrap_or_default()))
}

/// Describes a pending operation as a resource state, such as
/// `starting on ser1 since 03:14:07, for 15s more at most`. The remaining time is omitted if `now`
/// is `None`.
pub(crate) fn describe_pending_state(
    document: &Element,
    id: &str,
    nodes: &[String],
    now: Option<WallTime>,
) -> Option<String> {
    let (node, operation) = change(document, id, nodes)?;
    let name = operation.get("operation")?;
    let mut text = format!("{} on {node}", pending_state(name)?.to_lowercase());
    let Some(since) = seconds(operation) else { return Some(text) };
    text.push_str(&format!(" since {}", clock::time_of_day(since.saturating_mul(1000))));
    if let Some(now) = now {
        let limit_ms = limit_ms(document, id, name, 0);
        let passed_ms = u64::try_from(now.secs() - since).unwrap_or(0).saturating_mul(1000);
        text.push_str(&match limit_ms.saturating_sub(passed_ms) {
            0 => format!(", longer than the {} that it may take", Interval(limit_ms)),
            left => format!(", for {} more at most", Interval(left)),
        });
    }
    Some(text)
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

    use super::{clock, describe_failures, describe_pending, describe_pending_state, time};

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
    fn a_failure_has_its_operation_its_nodes_and_the_words_of_the_agent() {
        let descriptions = |rest: &str| {
            let operation = format!(
                r#"<lrm_rsc_op id="web_last_failure_0" operation="start" rc-code="5" {rest}/>"#
            );
            describe_failures(&document(&operation), "web:0", ["n1", "n2", "n3"]).unwrap()
        };
        let words = r#"op-status="0" exit-reason="the disk is full""#;
        assert_eq!(descriptions(words), "its start failed on n1 and n2 (the disk is full)");
        assert_eq!(
            descriptions(r#"op-status="0""#),
            "its start failed on n1 and n2 (not installed)"
        );
        assert!(descriptions(r#"op-status="2""#).ends_with("(it took longer than its timeout)"));
        assert_eq!(describe_failures(&document(""), "web", ["n1"]), None);
    }

    #[test]
    fn what_is_under_way_has_a_beginning() {
        let pending = r#"<lrm_rsc_op id="web_last_0" operation="start" op-status="-1" last-rc-change="1000"/>"#;
        let nodes = ["n3".to_owned(), "n2".to_owned()];
        let descriptions = describe_pending(&document(pending), "web", &nodes).unwrap();
        assert_eq!(descriptions, format!("is being started on n2 since {}", time(1_000)));
        let done = pending.replace("-1", "0");
        assert_eq!(describe_pending(&document(&done), "web", &nodes), None);
        let state = |now| describe_pending_state(&document(pending), "web", &nodes, now).unwrap();
        let start = format!("starting on n2 since {}", clock::time_of_day(1_000_000));
        assert_eq!(state(None), start);
        let at = |secs| state(Some(WallTime::from_secs(secs)));
        assert_eq!(at(1_005), format!("{start}, for 15s more at most"));
        assert_eq!(at(1_020), format!("{start}, longer than the 20s that it may take"));
    }
}
