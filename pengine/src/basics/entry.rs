//! Parses and orders the entries of a resource's operation history.

use std::cmp::Ordering;
use std::sync::Arc;

use cib::Element;

use crate::basics::list_sort::list_sort;
use crate::basics::task::{self, Task};
use crate::basics::values;

/// The attribute with which the controller marks a probe that has replaced the entry of a failure's
/// recovery. Such a probe ends the handling of the failure only as far as a stop does.
pub const AFTER_FAILURE_ATTRIBUTE: &str = "after-failure";

/// The fields that the scheduler uses from a transition key, `ACTION:TRANSITION:TARGET_RC:UUID`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct TransitionKey {
    pub(crate) transition: i64,
    pub(crate) target_rc: i32,
}

/// An `lrm_rsc_op` element, with its frequently used attributes already parsed.
#[derive(Clone, Debug)]
pub(crate) struct Entry {
    /// The operation's task, or `None` if the scheduler does not recognize its name.
    pub(crate) task: Option<Task>,
    pub(crate) interval_ms: u64,
    pub(crate) call_id: i64,
    pub(crate) rc: i32,
    pub(crate) status: i32,
    pub(crate) last_change: Option<i64>,
    pub(crate) transition: Option<TransitionKey>,
    /// `true` if the element has an `on_node` attribute.
    names_node: bool,
    pub(crate) xml: Arc<Element>,
}

impl Entry {
    /// Parses an entry. Returns `None` if the `id` or `operation` attribute is missing.
    pub(crate) fn read(xml: &Arc<Element>) -> Option<Self> {
        let (mut id, mut task, mut transition) = (None, None, None);
        let (mut interval, mut call_id, mut rc, mut status) = (None, None, None, None);
        let (mut last_change, mut names_node) = (None, false);
        // Histories are large, so read all attributes in a single pass.
        for (name, value) in xml.attributes() {
            match name {
                "id" => id = Some(value),
                "operation" => task = Some(value),
                "interval" => interval = values::number(value),
                "call-id" => call_id = values::number(value),
                "rc-code" => rc = values::number(value),
                "op-status" => status = values::number(value),
                "last-rc-change" => last_change = values::number(value),
                "transition-key" => transition = Some(value),
                "on_node" => names_node = true,
                _ => {}
            }
        }
        let _named = id?;
        let transition =
            transition.or_else(|| Some(xml.get("transition-magic")?.split_once(';')?.1));
        let interval_ms = interval.and_then(|n| u64::try_from(n).ok()).unwrap_or(0);
        Some(Self {
            task: task::of_operation(task?, interval_ms),
            interval_ms,
            call_id: call_id.unwrap_or(-1),
            rc: rc.and_then(|n| i32::try_from(n).ok()).unwrap_or(193),
            status: status.and_then(|n| i32::try_from(n).ok()).unwrap_or(-2),
            last_change: last_change.filter(|n| *n > 0),
            transition: transition.and_then(parse_key).map(|(key, _)| key),
            names_node,
            xml: Arc::clone(xml),
        })
    }

    /// Returns the entries of a resource's history in document order.
    pub(crate) fn all(history: &Element) -> impl Iterator<Item = Self> {
        history.shared_children().filter(|op| op.name() == "lrm_rsc_op").filter_map(Self::read)
    }

    /// Returns the entries of a resource's history on one node, oldest first. Entries that compare
    /// equal are in reverse document order.
    pub(crate) fn oldest_first(history: &Element) -> Vec<Self> {
        let mut entries: Vec<Self> = Self::all(history).collect();
        entries.reverse();
        list_sort(&mut entries, &mut |a, b| compare(a, b, true));
        entries
    }

    /// Returns the name of the operation.
    pub(crate) fn task_name(&self) -> &str {
        self.xml.get("operation").unwrap_or_default()
    }

    pub(crate) fn id(&self) -> &str {
        self.xml.id().unwrap_or_default()
    }

    /// Returns the recorded operation key, or the entry's id if there is none.
    pub(crate) fn key(&self) -> &str {
        self.xml.get("operation_key").unwrap_or_else(|| self.id())
    }

    /// Returns the failure reason that the agent reported, or an empty string.
    pub(crate) fn exit_reason(&self) -> &str {
        self.xml.get("exit-reason").unwrap_or_default()
    }

    /// Returns the entry's `on_node` attribute.
    fn node(&self) -> Option<&str> {
        // Check the cached flag first. Few entries have the attribute, and looking up a missing
        // attribute scans all the others.
        self.names_node.then(|| self.xml.get("on_node")).flatten()
    }

    /// Returns the transition key and the controller's UUID from the `transition-magic` attribute.
    fn result_key(&self) -> Option<(TransitionKey, &str)> {
        parse_key(self.xml.get("transition-magic")?.split_once(';')?.1)
    }

    /// Returns the `op-status` recorded in the CIB. It can differ from the `status` field, which
    /// the scheduler may have changed while interpreting the result.
    pub(crate) fn recorded_status(&self) -> i32 {
        let recorded = self.xml.get("op-status").and_then(values::number);
        recorded.and_then(|n| i32::try_from(n).ok()).unwrap_or(self.status)
    }

    /// Returns `true` if this is the `last_failure` entry, which is kept alongside later results.
    pub(crate) fn is_last_failure(&self) -> bool {
        self.id().ends_with("_last_failure_0")
    }

    /// Returns `true` if this is a probe (a non-recurring monitor).
    pub(crate) fn is_probe(&self) -> bool {
        self.task == Some(task::MONITOR) && self.interval_ms == 0
    }

    /// Returns `true` for a probe with the [`AFTER_FAILURE_ATTRIBUTE`].
    pub(crate) fn is_probe_after_failure(&self) -> bool {
        self.is_probe() && self.xml.get(AFTER_FAILURE_ATTRIBUTE).is_some()
    }

    /// Returns the expected exit code, or -1 if it is unknown.
    pub(crate) fn expected_rc(&self) -> i32 {
        self.transition.as_ref().map_or(-1, |key| key.target_rc)
    }
}

/// Compares two entries by age. The older entry is `Less`.
///
/// Entries of the same node are compared by call id, entries of different nodes by time, and
/// pending entries by transition. `same_node` applies only if neither entry names its node. If
/// exactly one names its node, they count as entries of different nodes.
pub(crate) fn compare(a: &Entry, b: &Entry, same_node: bool) -> Ordering {
    let same_node = match (a.node(), b.node()) {
        (Some(a), Some(b)) => a.eq_ignore_ascii_case(b),
        (None, None) => same_node,
        (Some(_), None) | (None, Some(_)) => false,
    };
    let (a_call, b_call) = (a.call_id, b.call_id);
    if same_node && a.id() == b.id() || same_node && a_call == -1 && b_call == -1 {
        return Ordering::Equal;
    }
    if same_node && (a_call >= 0 && a_call < b_call || b_call >= 0 && a_call > b_call) {
        return a_call.cmp(&b_call);
    }
    if a_call >= 0 && b_call >= 0 {
        return match (a.last_change, b.last_change) {
            (Some(a), Some(b)) => a.cmp(&b),
            (Some(_), None) | (None, Some(_)) | (None, None) => Ordering::Equal,
        };
    }
    let (Some((a_key, a_controller)), Some((b_key, b_controller))) =
        (a.result_key(), b.result_key())
    else {
        return Ordering::Equal;
    };
    if a_controller != b_controller || a_key.transition == b_key.transition {
        // Treat a pending entry (call id -1) as newer than a completed one, because a pending
        // operation does not outlive the controller that started it.
        if b_call == -1 {
            Ordering::Less
        } else if a_call == -1 {
            Ordering::Greater
        } else {
            Ordering::Equal
        }
    } else if a_key.transition >= 0 && a_key.transition < b_key.transition || b_key.transition == -1
    {
        Ordering::Less
    } else {
        Ordering::Greater
    }
}

/// Compares two entries like [`compare`], but uses no clock for one-time operations that the same
/// controller has requested in different transitions. The clocks of two nodes differ, and entries
/// have only whole seconds.
pub(crate) fn compare_requests(a: &Entry, b: &Entry, same_node: bool) -> Ordering {
    if let Some(((a_key, a_controller), (b_key, b_controller))) = a.result_key().zip(b.result_key())
        && a.node() != b.node()
        && (a.interval_ms, b.interval_ms) == (0, 0)
        && a_controller == b_controller
        && a_key.transition != b_key.transition
        && a_key.transition.min(b_key.transition) > 0
    {
        return a_key.transition.cmp(&b_key.transition);
    }
    compare(a, b, same_node)
}

/// Parses a transition key. Also returns the controller's UUID, which is the last field.
fn parse_key(text: &str) -> Option<(TransitionKey, &str)> {
    let mut parts = text.splitn(4, ':');
    let _action = parts.next()?;
    let transition = parts.next()?.parse().ok()?;
    let third = parts.next()?;
    match parts.next() {
        // A key without a controller UUID is invalid.
        Some("") => None,
        Some(controller) => {
            Some((TransitionKey { transition, target_rc: third.parse().ok()? }, controller))
        }
        // Very old keys have no expected exit code.
        None => Some((TransitionKey { transition, target_rc: -1 }, third)),
    }
}

/// Strips the clone instance suffix, such as `:0`, from a resource id.
///
/// Unlike [`model::base_id`], it keeps a suffix that is not a number, as a history may have one.
pub(crate) fn base_name(id: &str) -> &str {
    model::split_instance(id).map_or(id, |(base, _)| base)
}
