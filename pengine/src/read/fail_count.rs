//! Computes fail counts, their expiry, and the bans caused by `migration-threshold`.

use crate::basics::entry::Entry;
use crate::basics::entry::base_name;
use crate::basics::index::{NodeIx, ResourceIx};
use crate::basics::outcome::{exec, rc};
use crate::basics::task;
use crate::basics::task::Key;
use crate::basics::values;
use crate::read::unpacked::Unpacked;
use crate::state::cluster::Cluster;
use crate::state::host_address::{CheckKind, DeferredCheck};
use crate::state::operation;

/// The name prefix of fail count attributes.
const COUNT_PREFIX: &str = "fail-count-";

/// The value of an `INFINITY` fail count.
const INFINITY: i64 = 1_000_000;

/// A fail count and the time of the last failure.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct FailCount {
    pub(crate) count: i64,
    pub(crate) last: i64,
}

/// Returns `true` if any resource has a fail count on a node.
pub(crate) fn any(cluster: &Cluster, node: NodeIx) -> bool {
    cluster[node].attributes.with_prefix(COUNT_PREFIX).next().is_some()
}

/// Returns `true` if a start of a unique resource, or its migration to a node, has failed there.
pub(crate) fn could_not_start(cluster: &Cluster, rsc: ResourceIx, node: NodeIx) -> bool {
    [task::START, task::MIGRATE_FROM].iter().any(|task| {
        let name = format!("{COUNT_PREFIX}{}#{task}_0", cluster[rsc].id);
        cluster.attribute(node, &name).is_some_and(|count| count != "0")
    })
}

/// Returns the sum of a resource's fail counts on a node, ignoring expiry.
pub(crate) fn raw(cluster: &Cluster, rsc: ResourceIx, node: NodeIx) -> FailCount {
    let history = cluster[rsc].history_id();
    let anonymous = cluster.anonymous(rsc);
    let name = if anonymous { base_name(history) } else { history };
    let matches = |attribute: &str, prefix: &str| {
        let Some(rest) = attribute.strip_prefix(prefix).and_then(|r| r.strip_prefix(name)) else {
            return false;
        };
        let rest = match rest.strip_prefix(':') {
            Some(numbered) if anonymous => {
                numbered.trim_start_matches(|c: char| c.is_ascii_digit())
            }
            _ => rest,
        };
        names_operation(rest)
    };
    let mut total = FailCount::default();
    let of = |prefix: &'static str| {
        let attributes = cluster[node].attributes.with_prefix(prefix);
        attributes.filter(move |(attribute, _)| matches(attribute, prefix))
    };
    for (_, value) in of(COUNT_PREFIX) {
        let count = values::score(value).map_or(0, |score| i64::from(score.value()));
        total.count = (total.count + count).min(INFINITY);
    }
    for (_, value) in of("last-failure-") {
        total.last = total.last.max(values::number(value).unwrap_or(0));
    }
    total
}

/// Returns `true` if an attribute name suffix has the form `#TASK_INTERVAL`. Attributes without
/// this suffix predate Pacemaker 1.1.17 and are ignored.
fn names_operation(rest: &str) -> bool {
    let operation = rest.strip_prefix('#').and_then(|key| key.rsplit_once('_'));
    operation.is_some_and(|(task, interval)| {
        !task.is_empty()
            && !interval.is_empty()
            && interval.bytes().all(|digit| digit.is_ascii_digit())
    })
}

/// Returns a resource's fail count on a node. With `effective`, expired failures are excluded. With
/// `with_fillers`, the failures of resources that run inside it are included.
pub(crate) fn get(
    cluster: &mut Cluster,
    rsc: ResourceIx,
    node: NodeIx,
    effective: bool,
    with_fillers: bool,
) -> FailCount {
    get_for_entry(cluster, rsc, node, effective, with_fillers, None)
}

/// Returns a resource's fail count on a node, which does not expire after a failure with
/// `on-fail=block`. If `entry` is given, only that history entry is checked for such a failure.
fn get_for_entry(
    cluster: &mut Cluster,
    rsc: ResourceIx,
    node: NodeIx,
    effective: bool,
    with_fillers: bool,
    entry: Option<&Entry>,
) -> FailCount {
    let mut total = raw(cluster, rsc, node);
    if total.count > 0
        && cluster[rsc].failure_timeout_s > 0
        && match entry {
            Some(entry) => blocks_on_failure(cluster, rsc, std::slice::from_ref(entry)),
            None => {
                let history = cluster[rsc].history_id();
                // The instances of an anonymous clone share one fail count, so use the history of
                // the base name.
                let history = if cluster.anonymous(rsc) { base_name(history) } else { history };
                blocks_on_failure(cluster, rsc, &entries(cluster, &cluster[node].name, history))
            }
        }
    {
        cluster[rsc].failure_timeout_s = 0;
    }
    let timeout = cluster[rsc].failure_timeout_s;
    if effective && total.last > 0 && timeout > 0 && cluster.now > total.last + timeout {
        total.count = 0;
    }
    if with_fillers && cluster.bundle_of(rsc).is_none() {
        for filler in cluster[rsc].fillers.clone() {
            let more = get(cluster, filler, node, effective, false);
            total.count = (total.count + more.count).min(INFINITY);
            total.last = total.last.max(more.last);
        }
    }
    total
}

/// Returns `true` if an operation with `on-fail=block` has failed. Only the attribute on the `op`
/// element counts, not meta-attributes or defaults.
fn blocks_on_failure(cluster: &Cluster, rsc: ResourceIx, history: &[Entry]) -> bool {
    operation::entries(cluster, rsc).iter().any(|op| {
        let interval_ms = operation::interval_of(op);
        let task = op.get("name").and_then(|name| task::of_operation(name, interval_ms));
        let Some(key) = task.map(|task| Key { task, interval_ms }) else { return false };
        op.get("on-fail") == Some("block")
            && history.iter().any(|entry| {
                entry.task == Some(key.task)
                    && entry.interval_ms == key.interval_ms
                    && entry.status != exec::PENDING
                    && entry.rc != entry.expected_rc().max(0)
            })
    })
}

/// Returns a resource's history entries on a node, as recorded in the CIB.
pub(crate) fn entries(cluster: &Cluster, node: &str, resource: &str) -> Vec<Entry> {
    let Some(status) = cluster.document.child("status") else { return Vec::new() };
    status
        .children_named("node_state")
        .filter(|state| state.get("uname") == Some(node))
        .filter_map(|state| state.at(&["lrm", "lrm_resources"]))
        .flat_map(|resources| resources.children_named("lrm_resource"))
        .filter(|element| element.id() == Some(resource))
        .flat_map(Entry::all)
        .collect()
}

/// Checks whether a resource has reached its `migration-threshold` on a node. If so, returns the
/// resource to ban, which is the whole clone for an anonymous instance.
pub(crate) fn threshold_reached(
    cluster: &mut Cluster,
    rsc: ResourceIx,
    node: NodeIx,
) -> Option<ResourceIx> {
    let threshold = cluster[rsc].migration_threshold;
    if threshold == 0 || cluster[rsc].failure_ignored {
        return None;
    }
    let count = get(cluster, rsc, node, true, true).count;
    if count <= 0 || threshold - count > 0 {
        return None;
    }
    let anonymous = !cluster[rsc].unique;
    Some(if anonymous { cluster.uppermost(rsc, false) } else { rsc })
}

/// Returns `true` if a failure has expired. Also schedules clearing the fail count if that is due.
pub(crate) fn expired(
    unpacked: &mut Unpacked,
    rsc: ResourceIx,
    node: NodeIx,
    entry: &Entry,
) -> bool {
    let Unpacked { cluster, book, .. } = unpacked;
    if entry.status == exec::NOT_INSTALLED {
        // A failure caused by a missing agent never expires and must be cleaned up manually.
        return false;
    }
    let is_last_failure = entry.is_last_failure();
    let timeout = cluster[rsc].failure_timeout_s;
    let mut expired = false;
    let mut unexpired_count = 0;
    if let (Some(last_run), true) = (entry.last_change, timeout > 0) {
        let now = cluster.now;
        if now >= last_run + timeout && !counts_in_spite_of_timeout(cluster, rsc, entry) {
            expired = true;
        }
        let unexpired = get_for_entry(cluster, rsc, node, true, false, Some(entry));
        unexpired_count = unexpired.count;
        let when = unexpired.last + timeout + 1;
        if unexpired_count > 0 && now < when {
            cluster.recheck(when);
        }
    }
    let mut clear_reason = None;
    if expired {
        if get_for_entry(cluster, rsc, node, false, false, Some(entry)).count > 0 {
            if unexpired_count == 0 {
                clear_reason = Some("it expired");
            } else {
                expired = false;
            }
        } else if is_last_failure && cluster[rsc].reconnect_ms > 0 {
            clear_reason = Some("reconnect interval is set");
        }
    }
    if !expired && is_last_failure && matches!(entry.task, Some(task::START | task::MONITOR)) {
        if crate::state::host_address::uses_host_address(cluster, rsc) {
            let (entry, about) = (entry.clone(), CheckKind::LastFailure);
            cluster.deferred_checks.push(DeferredCheck { rsc, node, entry, about });
        } else if crate::state::digest::failed_with_other_parameters(
            cluster, book, rsc, node, entry,
        ) {
            clear_reason = Some("resource parameters have changed");
        }
    }
    if let Some(reason) = clear_reason {
        let clear = book.clear_fail_count(cluster, rsc, node, reason);
        if cluster.properties.fencing && cluster[rsc].reconnect_ms > 0 {
            crate::state::fencing::order_after_remote_fencing(cluster, book, clear, rsc);
        }
    }
    if expired
        && entry.is_probe()
        && matches!(
            entry.rc,
            rc::OK | rc::NOT_RUNNING | rc::PROMOTED | rc::DEGRADED | rc::DEGRADED_PROMOTED
        )
    {
        expired = false;
    }
    expired
}

/// Returns `true` if `entry` is a recurring monitor of a remote connection with
/// `reconnect_interval` whose node has not been fenced yet. The failure of such a monitor must not
/// expire.
fn counts_in_spite_of_timeout(cluster: &Cluster, rsc: ResourceIx, entry: &Entry) -> bool {
    if cluster[rsc].reconnect_ms == 0
        || !cluster.properties.fencing
        || entry.interval_ms == 0
        || entry.task != Some(task::MONITOR)
    {
        return false;
    }
    let id = cluster[rsc].id.clone();
    cluster.find_node(Some(&id), Some(&id)).is_some_and(|node| !cluster[node].was_fenced)
}
