//! Records operation results in the status section, in Pacemaker's history format.

use std::sync::Arc;

use cib::{Content, Element};
use model::{AgentAction, ExecStatus, OpRecord, OperationName, ResourceId};

/// The Pacemaker feature set whose history format is used.
pub const FEATURE_SET: &str = model::FEATURE_SET;

/// Returns `true` for a probe, which is a non-recurring monitor.
pub fn is_probe(record: &OpRecord) -> bool {
    record.action == AgentAction::Monitor && record.interval_ms == 0
}

/// Returns `true` for the history entry of a probe.
pub(super) fn is_probe_entry(entry: &Element) -> bool {
    entry.get("operation") == Some("monitor") && entry.get("interval") == Some("0")
}

/// Returns `true` for the entry that keeps a resource's last failure.
pub(super) fn is_last_failure(entry: &Element) -> bool {
    entry.id().is_some_and(|id| id.ends_with("_last_failure_0"))
}

/// Returns `true` if the result increments the resource's fail count.
///
/// A failed live migration does not, because the resource may well run on either node. That of a
/// connection does, because the connection stays where it is and would be moved again.
pub fn counts_as_failure(record: &OpRecord) -> bool {
    let is_exempt = is_probe(record)
        || record.action == AgentAction::Notify
        || (is_migration(&record.action) && !model::remote::is_connection(&record.agent))
        || (record.interval_ms == 0 && record.request.ignores_failure);
    record.is_unexpected() && !is_exempt
}

/// Returns `true` if an action is recorded in the history while it is pending, because it changes
/// the resource's role or place.
pub fn pending_matters(action: &AgentAction) -> bool {
    use AgentAction::{Demote, MigrateFrom, MigrateTo, Promote, Start, Stop};
    matches!(action, Start | Stop | Promote | Demote | MigrateTo | MigrateFrom)
}

/// Returns `true` for both halves of a live migration.
fn is_migration(action: &AgentAction) -> bool {
    matches!(action, AgentAction::MigrateTo | AgentAction::MigrateFrom)
}

/// Returns `true` for the history entry of an operation that has not ended.
pub fn is_pending(entry: &Element) -> bool {
    entry.get("op-status") == Some("-1")
}

/// Returns the IDs of the history entries that store this result. The list is empty for actions
/// that are not recorded.
pub fn entry_ids(record: &OpRecord) -> Vec<String> {
    let resource = &record.resource;
    let last = || format!("{resource}_last_0");
    if matches!(
        record.action,
        AgentAction::Notify | AgentAction::MetaData | AgentAction::ValidateAll
    ) {
        return Vec::new();
    }
    if record.is_unexpected() {
        let mut ids = vec![format!("{resource}_last_failure_0")];
        // A failure injected by a user does not replace the last real operation.
        if record.interval_ms == 0 && record.action != AgentAction::ReportedFailure {
            ids.push(last());
        }
        return ids;
    }
    // A pending operation has an entry of its own, because the last result still holds if the
    // operation is withdrawn or its node is lost.
    let has_own_entry = record.interval_ms > 0 || record.status == ExecStatus::Pending;
    vec![if has_own_entry { record.key() } else { last() }]
}

/// Builds an `lrm_rsc_op` element.
pub fn entry(
    id: &str,
    record: &OpRecord,
    node: &str,
    migration: Option<&(String, String)>,
) -> Element {
    let recorded = record.recorded_name().action;
    let action = recorded.name();
    let number = |n: u64| n.to_string();
    let mut entry = Element::new("lrm_rsc_op")
        .with("id", id)
        .with("operation_key", format!("{}_{action}_{}", record.resource, record.interval_ms))
        .with("operation", action)
        .with("crm-debug-origin", record.origin.as_str())
        .with("crm_feature_set", FEATURE_SET)
        .with("transition-key", record.transition_key.as_str())
        .with("transition-magic", record.transition_magic())
        .with("exit-reason", cib::printable(&record.exit_reason))
        .with("on_node", node)
        .with("call-id", record.call_id.to_string())
        .with("rc-code", record.rc.to_string())
        .with("op-status", record.status.code().to_string())
        .with("interval", number(record.interval_ms))
        .with("last-rc-change", record.last_rc_change.secs().to_string())
        .with("exec-time", number(record.exec_time_ms))
        .with("queue-time", number(record.queue_time_ms));
    if let Some((source, target)) = migration.or(record.request.migration.as_ref()) {
        entry.set("migrate_source", source.as_str());
        entry.set("migrate_target", target.as_str());
    }
    if !record.op_digest.is_empty() {
        entry.set("op-digest", record.op_digest.as_str());
    }
    if let Some((names, digest)) = &record.restart {
        entry.set("op-force-restart", names.as_str());
        entry.set("op-restart-digest", digest.as_str());
    }
    if let Some((names, digest)) = &record.secure {
        entry.set("op-secure-params", names.as_str());
        entry.set("op-secure-digest", digest.as_str());
    }
    entry
}

/// Merges an operation record into its resource's history.
///
/// `replayed` is `true` if the records come from the executor's full history, oldest first. The
/// check for out-of-order results is then skipped.
pub fn merge_record(
    resource: &mut Element,
    record: &OpRecord,
    node: &str,
    migration: Option<&(String, String)>,
    replayed: bool,
) {
    super::shutdown_locks::follow(resource, record);
    if record.status != ExecStatus::Pending {
        resource.retain_children(|old| !is_ended_by(old, record));
    }
    if record.status == ExecStatus::Cancelled {
        forget_operation(resource, &record.resource, &record.name());
        return;
    }
    if record.status == ExecStatus::Pending && !pending_matters(&record.action) {
        return;
    }
    for id in entry_ids(record) {
        let older = resource.children().find(|old| old.id() == Some(&id));
        if !replayed && older.is_some_and(|old| (0..call_id(old)).contains(&record.call_id)) {
            continue;
        }
        // A probe does not replace the failure of another operation.
        if is_probe(record) && older.is_some_and(|old| is_last_failure(old) && !is_probe_entry(old))
        {
            continue;
        }
        let new = entry(&id, record, node, migration);
        match position(resource, |old| old.id() == Some(&id)) {
            Some(at) => resource.content_mut()[at] = Content::from(new),
            None => resource.push(new),
        }
    }
    if is_probe(record) {
        mark_probe_after_failure(resource);
    }
}

/// Marks a probe that is newer than the last failure. The scheduler would otherwise end the effect
/// of an `on-fail` that lasts until a cleanup, or recover the resource a second time.
fn mark_probe_after_failure(resource: &mut Element) {
    let Some(failed) = resource.children().find(|one| is_last_failure(one)).map(call_id) else {
        return;
    };
    if let Some(probe) = find_mut(resource, |one| is_probe_entry(one) && call_id(one) > failed) {
        probe.set(pengine::AFTER_FAILURE_ATTRIBUTE, "true");
    }
}

/// Returns `true` if `entry` is the pending entry of the operation that `result` ends, or belongs
/// to a recurring operation that the executor has cancelled for it.
pub(super) fn is_ended_by(entry: &Element, result: &OpRecord) -> bool {
    if is_pending(entry) {
        return entry.get("transition-key") == Some(&result.transition_key)
            && entry.get("operation") == Some(result.action.name());
    }
    result.name().cancels_recurring()
        && result.action != AgentAction::ReportedFailure
        && entry_interval(entry).is_some_and(|interval| interval > 0)
        && call_id(entry) < result.call_id
}

/// Returns the call ID of a history entry, or -1 if it has none.
pub(super) fn call_id(entry: &Element) -> i64 {
    entry.get("call-id").and_then(|number| number.parse().ok()).unwrap_or(-1)
}

/// Returns the content index of the first child element that matches the predicate.
pub(super) fn position(parent: &Element, predicate: impl Fn(&Element) -> bool) -> Option<usize> {
    parent.content().iter().position(|content| match content {
        Content::Element(child) => predicate(child),
        Content::Text(_) | Content::Comment(_) => false,
    })
}

/// Returns a mutable reference to the first child element that matches the predicate. No other
/// child is cloned.
pub(super) fn find_mut(
    parent: &mut Element,
    predicate: impl Fn(&Element) -> bool,
) -> Option<&mut Element> {
    let at = position(parent, predicate)?;
    match parent.content_mut().get_mut(at)? {
        Content::Element(child) => Some(Arc::make_mut(child)),
        Content::Text(_) | Content::Comment(_) => None,
    }
}

/// Returns an entry's interval in milliseconds, or `None` for the last-failure entry.
fn entry_interval(entry: &Element) -> Option<u64> {
    let id = entry.id()?;
    if id.ends_with("_last_failure_0") {
        return None;
    }
    entry.get("interval")?.parse().ok()
}

/// Returns the name of the recurring operation that an entry shows as running.
pub(super) fn recurring_name(entry: &Element) -> Option<OperationName> {
    let interval_ms = entry_interval(entry).filter(|ms| *ms > 0)?;
    Some(OperationName { action: entry.get("operation")?.into(), interval_ms })
}

/// Removes the history entry of one operation.
pub fn forget_operation(resource: &mut Element, name: &ResourceId, operation: &OperationName) {
    let own = format!("{name}_{operation}");
    resource.retain_children(|old| old.id() != Some(&own));
}

/// Removes the last-failure entry. If `operation` is given, the entry must belong to that
/// operation.
pub fn forget_failure(
    resource: &mut Element,
    name: &ResourceId,
    operation: Option<&OperationName>,
) {
    let id = format!("{name}_last_failure_0");
    resource.retain_children(|old| {
        old.id() != Some(&id)
            || operation.is_some_and(|operation| {
                old.get("operation") != Some(operation.action.name())
                    || old.get("interval") != Some(&operation.interval_ms.to_string())
            })
    });
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::core::testing::record;

    fn resource() -> Element {
        Element::new("lrm_resource").with("id", "web")
    }

    fn ids(resource: &Element) -> Vec<(String, String)> {
        resource
            .children()
            .map(|op| {
                let get = |k: &str| op.get(k).unwrap_or_default().to_owned();
                (get("id"), format!("{}:{}", get("operation"), get("rc-code")))
            })
            .collect()
    }

    #[test]
    fn a_failed_monitor_keeps_the_last_success_and_a_failed_start_has_two_entries() {
        let mut history = resource();
        for (action, interval, rc, call) in
            [("start", 0, 0, 1), ("monitor", 10_000, 0, 2), ("monitor", 10_000, 7, 2)]
        {
            let record = record("web", action, interval, rc, call);
            merge_record(&mut history, &record, "ser1", None, false);
        }
        let text = |id: &str, what: &str| (id.to_owned(), what.to_owned());
        assert_eq!(
            ids(&history),
            [
                text("web_last_0", "start:0"),
                text("web_monitor_10000", "monitor:0"),
                text("web_last_failure_0", "monitor:7")
            ]
        );
        merge_record(&mut history, &record("web", "stop", 0, 0, 3), "ser1", None, false);
        merge_record(&mut history, &record("web", "start", 0, 1, 4), "ser1", None, false);
        assert_eq!(
            ids(&history),
            [text("web_last_0", "start:1"), text("web_last_failure_0", "start:1")]
        );
    }

    #[test]
    fn a_start_under_way_is_not_hidden_by_the_stop_before_it() {
        let mut history = resource();
        let mut start = record("web", "start", 0, 193, -1);
        start.status = ExecStatus::Pending;
        start.transition_key = "5:2:0:uuid".into();
        merge_record(&mut history, &start, "ser1", None, false);
        merge_record(&mut history, &record("web", "stop", 0, 0, 3), "ser1", None, false);
        assert_eq!(
            ids(&history),
            [("web_start_0".into(), "start:193".into()), ("web_last_0".into(), "stop:0".into())]
        );
        let mut done = record("web", "start", 0, 0, 4);
        done.transition_key = "5:2:0:uuid".into();
        merge_record(&mut history, &done, "ser1", None, false);
        assert_eq!(ids(&history), [("web_last_0".to_owned(), "start:0".to_owned())]);
    }

    #[test]
    fn an_outdated_result_is_ignored() {
        let mut history = resource();
        merge_record(&mut history, &record("web", "start", 0, 0, 4), "ser1", None, false);
        merge_record(&mut history, &record("web", "stop", 0, 0, 3), "ser1", None, false);
        assert_eq!(ids(&history), [("web_last_0".to_owned(), "start:0".to_owned())]);
    }

    #[test]
    fn a_pending_stop_does_not_replace_the_start_entry() {
        let mut history = resource();
        merge_record(&mut history, &record("web", "start", 0, 0, 4), "ser1", None, false);
        let mut stop = record("web", "stop", 0, 193, -1);
        stop.status = ExecStatus::Pending;
        merge_record(&mut history, &stop, "ser1", None, false);
        assert_eq!(ids(&history)[1], ("web_stop_0".to_owned(), "stop:193".to_owned()));
        stop.status = ExecStatus::Cancelled;
        merge_record(&mut history, &stop, "ser1", None, false);
        assert_eq!(ids(&history), [("web_last_0".to_owned(), "start:0".to_owned())]);
    }

    #[test]
    fn an_entry_is_written_as_pacemaker_writes_it() {
        let mut record = record("web", "monitor", 10_000, 0, 12);
        record.op_digest = "f2317cad3d54cec5d7d7aa7d0bf35cf8".into();
        record.restart = Some((" ip ".into(), "aa".into()));
        let text = entry("web_monitor_10000", &record, "ser1", None).to_xml_compact();
        assert_eq!(
            text,
            "<lrm_rsc_op id=\"web_monitor_10000\" operation_key=\"web_monitor_10000\" \
             operation=\"monitor\" crm-debug-origin=\"controld_update_resource_history\" \
             crm_feature_set=\"3.20.5\" transition-key=\"1:1:0:uuid\" \
             transition-magic=\"0:0;1:1:0:uuid\" exit-reason=\"\" on_node=\"ser1\" \
             call-id=\"12\" rc-code=\"0\" op-status=\"0\" interval=\"10000\" \
             last-rc-change=\"1700000000\" exec-time=\"20\" queue-time=\"0\" \
             op-digest=\"f2317cad3d54cec5d7d7aa7d0bf35cf8\" op-force-restart=\" ip \" \
             op-restart-digest=\"aa\"/>"
        );
    }
}
