//! Schedules restarts, reloads, cancellations and clean-ups for resources whose configuration has
//! changed.

use std::collections::BTreeMap;
use std::sync::Arc;

use cib::Element;

use crate::basics::action_cause::ActionCause;
use crate::basics::entry::Entry;
use crate::basics::index::{ActionIx, NodeIx, ResourceIx};
use crate::basics::task;
use crate::basics::task::Key;
use crate::constraints::constrained::Constrained;
use crate::read::history::active_span;
use crate::state::action::{ActionBook, OrderingSide, relation::*};
use crate::state::cluster::Cluster;
use crate::state::digest::Comparison;
use crate::state::host_address::{CheckKind, DeferredCheck};
use crate::state::operation;

/// Compares every operation history entry with the current configuration, and schedules the actions
/// that any differences require.
pub(crate) fn check_all(all: &mut Constrained) {
    let document = Arc::clone(&all.cluster.document);
    let Some(status) = document.child("status") else { return };
    let by_name = by_name(&all.cluster);
    for state in status.children_named("node_state") {
        let Some(node) = all.cluster.node_of_state(state) else { continue };
        let host = &all.cluster[node];
        let available =
            host.online && !host.shutdown && !host.unclean && !host.standby && !host.maintenance;
        if !available && !host.maintenance {
            continue;
        }
        let Some(resources) = state.at(&["lrm", "lrm_resources"]) else { continue };
        for element in resources.children_named("lrm_resource") {
            if element.children().next().is_none() {
                continue;
            }
            let Some(id) = element.id() else { continue };
            // Cache whether the agent has changed, because several clone instances with the same
            // definition may match this history.
            let mut agent: Option<(Arc<Element>, bool)> = None;
            for rsc in by_name.get(id).into_iter().flatten() {
                let xml = Arc::clone(&all.cluster[*rsc].xml);
                let changed = match agent {
                    Some((known, changed)) if Arc::ptr_eq(&known, &xml) => changed,
                    _ => agent_changed(&xml, element),
                };
                agent = Some((xml, changed));
                check(all, *rsc, node, element, changed);
            }
        }
    }
}

/// Indexes all primitives by id and by the name used in their operation history.
fn by_name(cluster: &Cluster) -> BTreeMap<String, Vec<ResourceIx>> {
    let mut found: BTreeMap<String, Vec<ResourceIx>> = BTreeMap::new();
    for part in cluster.top.iter().flat_map(|top| cluster.family(*top)) {
        let one = &cluster[part];
        if !one.is_primitive() {
            continue;
        }
        found.entry(one.id.clone()).or_default().push(part);
        if let Some(name) = one.history_name.as_deref().filter(|name| *name != one.id) {
            found.entry(name.to_owned()).or_default().push(part);
        }
    }
    found
}

/// Returns `true` if the history `element` records a different agent than the resource definition
/// `xml`.
fn agent_changed(xml: &Element, element: &Element) -> bool {
    ["class", "provider", "type"].into_iter().any(|name| xml.get(name) != element.get(name))
}

fn check(
    all: &mut Constrained,
    rsc: ResourceIx,
    node: NodeIx,
    element: &Element,
    agent_changed: bool,
) {
    let Constrained { cluster, book, .. } = all;
    if cluster[rsc].removed {
        // Delete the history of a removed resource. If the resource is active, the deletion is
        // ordered after its stop.
        if !cluster.anonymous(rsc) {
            schedule_delete(cluster, book, rsc, node, false);
        }
        return;
    }
    let running = cluster[rsc].running_on.contains(&node);
    if agent_changed {
        let reason = "Device definition changed";
        crate::constraints::unfencing::device_changed(cluster, book, rsc, node, reason);
        if running {
            let stop = book.simple(cluster, rsc, task::STOP, Some(node), false);
            book.set_reason(stop, ActionCause::DefinitionChanged, true);
            cluster[rsc].start_pending = true;
        }
        schedule_delete(cluster, book, rsc, node, false);
    }
    if !running {
        return;
    }
    let entries = Entry::oldest_first(element);
    let (start, stop) = active_span(&entries);
    for (at, entry) in (0_i64..).zip(&entries) {
        if start < stop || at < start {
            continue;
        }
        let Some(name) = entry.task else { continue };
        let key = Key { task: name, interval_ms: entry.interval_ms };
        let in_maintenance = cluster[rsc].maintenance || cluster[node].maintenance;
        if entry.interval_ms > 0 && in_maintenance {
            cancel(cluster, book, rsc, key, node, entry);
        } else if entry.interval_ms > 0
            || matches!(name, task::MONITOR | task::START | task::PROMOTE | task::MIGRATE_FROM)
        {
            if crate::state::host_address::uses_host_address(cluster, rsc) {
                let entry = entry.clone();
                let about = CheckKind::Active;
                cluster.deferred_checks.push(DeferredCheck { rsc, node, entry, about });
            } else {
                check_entry(cluster, book, rsc, node, entry);
            }
        }
    }
}

fn cancel(
    cluster: &mut Cluster,
    book: &mut ActionBook,
    rsc: ResourceIx,
    key: Key,
    node: NodeIx,
    entry: &Entry,
) {
    let cancel = cancel_recurring(cluster, book, rsc, key, Some(node));
    // Record the call id of the operation to cancel. If the operation has several history entries,
    // the id from the first one is kept.
    book[cancel].meta.insert_missing("call-id", entry.call_id.to_string());
    book.order(OrderingSide::of(rsc, task::STOP), OrderingSide::Action(cancel), ORDERED);
}

/// If the operation of a history entry has been reconfigured, schedules the necessary actions and
/// clears the fail count.
pub(crate) fn check_entry(
    cluster: &mut Cluster,
    book: &mut ActionBook,
    rsc: ResourceIx,
    node: NodeIx,
    entry: &Entry,
) {
    let key = crate::state::digest::digested_as(entry);
    if entry_changed(cluster, book, rsc, node, key, entry)
        && crate::read::fail_count::get(cluster, rsc, node, true, false).count != 0
    {
        book.clear_fail_count(cluster, rsc, node, "action definition changed");
    }
}

/// Compares a history entry with the configuration and schedules any restart, reload or
/// cancellation. Returns `true` if the operation has changed.
fn entry_changed(
    cluster: &mut Cluster,
    book: &mut ActionBook,
    rsc: ResourceIx,
    node: NodeIx,
    key: Key,
    entry: &Entry,
) -> bool {
    let gone = || {
        let config = book.operations().entry(cluster, rsc, key);
        config.is_none_or(|config| operation::disabled(&config))
    };
    if key.interval_ms > 0 && gone() {
        if cluster.properties.cancel_removed_actions {
            cancel(cluster, book, rsc, key, node, entry);
        }
        return true;
    }
    let forgiven = |(one, at, id): &(ResourceIx, NodeIx, String)| {
        *one == rsc && *at == node && *id == entry.id()
    };
    if entry.xml.get("op-digest").is_some() && cluster.expired_monitors.iter().any(forgiven) {
        force_restart(cluster, book, rsc, node, key);
        return true;
    }
    match crate::state::digest::compare(cluster, book, rsc, node, entry) {
        Comparison::Match => false,
        Comparison::Restart => {
            force_restart(cluster, book, rsc, node, key);
            true
        }
        // Without a recorded digest, assume that the parameters have changed.
        Comparison::Unknown | Comparison::All => {
            if key.interval_ms > 0 {
                let reason = "Device parameters changed (reschedule)";
                crate::constraints::unfencing::device_changed(cluster, book, rsc, node, reason);
                let again = book.action(cluster, rsc, key, key.task, Some(node), true);
                book[again].reschedule = true;
            } else if entry.xml.get("op-restart-digest").is_some() {
                let reason = "Device parameters changed (reload)";
                crate::constraints::unfencing::device_changed(cluster, book, rsc, node, reason);
                reload(cluster, book, rsc, node);
            } else {
                force_restart(cluster, book, rsc, node, key);
            }
            true
        }
    }
}

fn force_restart(
    cluster: &mut Cluster,
    book: &mut ActionBook,
    rsc: ResourceIx,
    node: NodeIx,
    key: Key,
) {
    let key = match key {
        // If the operation is a probe, migration or promotion, force a start instead, because these
        // operations use the same parameters as a start.
        Key { task: task::MONITOR | task::MIGRATE_FROM | task::PROMOTE, interval_ms: 0 } => {
            Key::once(task::START)
        }
        _ => key,
    };
    let required = book.action(cluster, rsc, key, key.task, None, false);
    book.set_reason(required, ActionCause::DefinitionChanged, true);
    crate::constraints::unfencing::device_changed(
        cluster,
        book,
        rsc,
        node,
        "Device parameters changed",
    );
}

fn reload(cluster: &mut Cluster, book: &mut ActionBook, rsc: ResourceIx, node: NodeIx) {
    if !cluster[rsc].managed || cluster[rsc].failed {
        return;
    }
    if cluster[rsc].start_pending {
        book.simple(cluster, rsc, task::STOP, Some(node), false);
        return;
    }
    cluster[rsc].reload = true;
    let reload = book.simple(cluster, rsc, task::RELOAD, Some(node), false);
    book.set_reason(reload, ActionCause::DefinitionChanged, false);
    for what in [task::STOP, task::DEMOTE] {
        book.order(
            OrderingSide::Action(reload),
            OrderingSide::of(rsc, what),
            ORDERED | THEN_CANCELS_FIRST,
        );
    }
}

/// Schedules the deletion of a resource's history on a node.
pub(crate) fn schedule_delete(
    cluster: &mut Cluster,
    book: &mut ActionBook,
    rsc: ResourceIx,
    node: NodeIx,
    optional: bool,
) {
    if cluster[rsc].failed || cluster[node].unclean || !cluster[node].online {
        return;
    }
    book.simple(cluster, rsc, task::DELETE, Some(node), optional);
    book.order_tasks(
        (rsc, task::STOP),
        (rsc, task::DELETE),
        if optional { FIRST_IMPLIES_THEN } else { ORDERED },
    );
    book.order_tasks(
        (rsc, task::DELETE),
        (rsc, task::START),
        if optional { FIRST_IMPLIES_THEN } else { ORDERED },
    );
}

/// Creates the action that cancels a recurring operation.
pub(crate) fn cancel_recurring(
    cluster: &mut Cluster,
    book: &mut ActionBook,
    rsc: ResourceIx,
    key: Key,
    node: Option<NodeIx>,
) -> ActionIx {
    let cancel = book.action(cluster, rsc, key, task::CANCEL, node, false);
    let action = &mut book[cancel];
    action.task = task::CANCEL;
    action.meta.insert("interval", key.interval_ms.to_string());
    action.meta.insert("operation", key.task.name());
    action.optional = false;
    cancel
}
