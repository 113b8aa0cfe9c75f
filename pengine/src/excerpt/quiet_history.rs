//! Recognizes operation histories that contain nothing unusual.

use std::sync::Arc;

use cib::{Content, Element};

use crate::basics::entry::Entry;
use crate::basics::outcome::{exec, rc};
use crate::basics::task;
use crate::basics::values;

/// The attributes of a start entry that are needed to show that the resource is running.
const ESSENTIAL_ATTRIBUTES: [&str; 8] = [
    "id",
    "operation",
    "interval",
    "call-id",
    "rc-code",
    "op-status",
    "transition-key",
    "transition-magic",
];

/// The classification of a resource's operation history on one node.
#[derive(Debug)]
pub(super) enum HistoryKind {
    /// The resource is not running: a probe found it inactive, or it was stopped.
    Idle,
    /// The resource was started and every monitor succeeded. Contains a minimal equivalent history.
    Running(Arc<Element>),
    /// Any other history, such as one with failures or pending operations.
    Other,
}

/// Classifies a resource's operation history on one node as inactive, running normally, or anything
/// else.
pub(super) fn read(history: &Element) -> HistoryKind {
    if history.get("shutdown-lock").is_some() {
        return HistoryKind::Other;
    }
    let mut last = None;
    let mut monitored = -1;
    for content in history.content() {
        let Content::Element(operation) = content else { continue };
        let entry = (operation.name() == "lrm_rsc_op").then(|| Entry::read(operation)).flatten();
        match entry {
            Some(entry) if entry.status != exec::DONE || entry.call_id < 0 => {
                return HistoryKind::Other;
            }
            Some(entry) if entry.interval_ms == 0 && last.is_none() => last = Some(entry),
            Some(entry)
                if entry.task == Some(task::MONITOR)
                    && entry.interval_ms > 0
                    && went_as_expected(&entry, rc::OK) =>
            {
                monitored = entry.call_id.max(monitored);
            }
            Some(_) | None => return HistoryKind::Other,
        }
    }
    let Some(last) = last else { return HistoryKind::Other };
    match last.task {
        Some(task::START) if went_as_expected(&last, rc::OK) => {
            HistoryKind::Running(Arc::new(brief(history, &last.xml)))
        }
        // A successful stop means that the resource is inactive, unless a monitor ran after it.
        // Older monitor entries remain in the history and are harmless.
        Some(task::STOP) if went_as_expected(&last, rc::OK) && monitored < last.call_id => {
            HistoryKind::Idle
        }
        Some(task::MONITOR) if last.rc == rc::NOT_RUNNING && monitored < 0 => HistoryKind::Idle,
        _ => HistoryKind::Other,
    }
}

fn brief(history: &Element, start: &Element) -> Element {
    let mut entry = Element::new("lrm_rsc_op");
    for name in ESSENTIAL_ATTRIBUTES {
        // `transition-magic` is redundant if `transition-key` is present.
        if let Some(value) = start.get(name)
            && (name != "transition-magic" || entry.get("transition-key").is_none())
        {
            entry.set(name, value);
        }
    }
    history.without_content().with_child(entry)
}

fn went_as_expected(entry: &Entry, rc: i32) -> bool {
    entry.rc == rc && entry.expected_rc() == rc
}

/// Returns each node state, paired with `true` if the node is configured and is a full cluster
/// member.
pub(super) fn states(document: &Element) -> impl Iterator<Item = (&Element, bool)> {
    let nodes = document.at(&["configuration", "nodes"]).into_iter().flat_map(Element::children);
    let nodes: Vec<&Element> = nodes.collect();
    let is_known = move |state: &Element| {
        nodes.iter().any(|node| node.id() == state.id() && node.get("uname") == state.get("uname"))
    };
    let states = document.child("status").into_iter().flat_map(Element::children);
    states.map(move |state| (state, is_full_member(state) && is_known(state)))
}

fn is_full_member(state: &Element) -> bool {
    // `in_ccm` is either a boolean or the time at which the node joined.
    let is_so = |text: &str| values::truth(Some(text)) || values::number(text) > Some(0);
    state.get("in_ccm").is_some_and(is_so)
        && state.get("crmd").is_some_and(|text| text == "online" || values::number(text) > Some(0))
        && state.get("join") == Some("member")
        && state.get("expected") == Some("member")
}

#[cfg(test)]
mod tests {
    use super::{HistoryKind, read};

    #[test]
    fn only_a_successful_history_is_quiet() {
        let entry = |task: &str, interval: u32, call: u32, rc: u32, expected: u32| {
            format!(
                "<lrm_rsc_op id=\"w_{task}_{interval}\" operation=\"{task}\" interval=\"{interval}\" call-id=\"{call}\" \
                 rc-code=\"{rc}\" op-status=\"0\" transition-key=\"1:1:{expected}:u\"/>"
            )
        };
        let classify = |entries: &[String]| {
            let text = format!("<lrm_resource id=\"w\">{}</lrm_resource>", entries.concat());
            match read(&cib::parse(&text).unwrap()) {
                HistoryKind::Idle => "idle",
                HistoryKind::Running(brief) => {
                    let operations: Vec<_> =
                        brief.children().map(|one| one.get("operation")).collect();
                    assert_eq!(operations, [Some("start")]);
                    "runs"
                }
                HistoryKind::Other => "more",
            }
        };
        let (start, good) = (entry("start", 0, 5, 0, 0), entry("monitor", 9, 6, 0, 0));
        assert_eq!(classify(&[entry("monitor", 0, 1, 7, 7)]), "idle");
        assert_eq!(classify(std::slice::from_ref(&start)), "runs");
        assert_eq!(classify(&[start.clone(), good.clone()]), "runs");
        assert_eq!(classify(&[entry("stop", 0, 7, 0, 0), good.clone()]), "idle");
        // The cases are: found running, failed start, failed monitor, monitored after the stop,
        // pending, and empty.
        assert_eq!(classify(&[entry("monitor", 0, 1, 0, 7)]), "more");
        assert_eq!(classify(&[entry("start", 0, 5, 1, 0)]), "more");
        assert_eq!(classify(&[start.clone(), entry("monitor", 9, 6, 7, 0)]), "more");
        assert_eq!(classify(&[entry("stop", 0, 5, 0, 0), good]), "more");
        assert_eq!(classify(&[start.replace("op-status=\"0\"", "op-status=\"-1\"")]), "more");
        assert_eq!(classify(&[]), "more");
    }
}
