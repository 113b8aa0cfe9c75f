//! Determines where a resource is active after an interrupted live migration.
//!
//! A complete migration consists of `migrate_to` on the source, `migrate_from` on the target, and a
//! stop on the source. It is *partial* without the `migrate_from`, and *dangling* without the stop.
//! Either node's history may have been cleaned up at any point.

use std::cmp::Ordering;

use crate::basics::entry::{Entry, compare_requests};
use crate::basics::index::{NodeIx, ResourceIx};
use crate::basics::outcome::{exec, rc};
use crate::basics::role::Role;
use crate::basics::task;
use crate::read::fail_count::entries;
use crate::read::history::add_running;
use crate::read::unpacked::Unpacked;
use crate::state::cluster::Cluster;

/// The live migration that a history entry belongs to.
struct Migration {
    /// The resource's id in operation histories.
    id: String,
    source: String,
    target: String,
}

impl Migration {
    fn of(cluster: &Cluster, rsc: ResourceIx, entry: &Entry) -> Option<Self> {
        Some(Self {
            id: cluster[rsc].history_id().to_owned(),
            source: entry.xml.get("migrate_source")?.to_owned(),
            target: entry.xml.get("migrate_target")?.to_owned(),
        })
    }

    /// Returns the `migrate_from` entry on the target.
    fn arrival(&self, cluster: &Cluster) -> Option<Entry> {
        entries(cluster, &self.target, &self.id).into_iter().find(|entry| {
            entry.task == Some(task::MIGRATE_FROM)
                && entry.xml.get("migrate_source") == Some(self.source.as_str())
        })
    }

    /// Returns the `migrate_to` entry on the source, if it succeeded.
    fn departure(&self, cluster: &Cluster) -> Option<Entry> {
        let entry = entries(cluster, &self.source, &self.id).into_iter().find(|entry| {
            entry.task == Some(task::MIGRATE_TO)
                && entry.xml.get("migrate_target") == Some(self.target.as_str())
        })?;
        succeeded(&entry).then_some(entry)
    }

    /// Returns `true` if the resource's state on a node is unknown, so that it will be probed.
    fn unknown_on(&self, cluster: &Cluster, node: &str) -> bool {
        const UNKNOWN: i32 = 193;
        entries(cluster, node, &self.id).iter().all(|entry| entry.rc == UNKNOWN)
    }

    /// Returns `true` if a node has a start, stop or migration that is newer than `entry`. A probe
    /// after a failure counts as the stop that it has replaced.
    fn acted_after(&self, cluster: &Cluster, node: &str, entry: &Entry, same_node: bool) -> bool {
        entries(cluster, node, &self.id).iter().any(|other| {
            let acts = matches!(
                other.task,
                Some(task::START | task::STOP | task::MIGRATE_TO | task::MIGRATE_FROM)
            );
            (acts || other.is_probe_after_failure())
                && compare_requests(other, entry, same_node) == Ordering::Greater
        })
    }

    /// Returns `true` if a monitor that is newer than `entry` found the resource stopped on a node.
    fn stopped_after(&self, cluster: &Cluster, node: &str, entry: &Entry, same_node: bool) -> bool {
        entries(cluster, node, &self.id)
            .iter()
            .find(|other| other.task == Some(task::MONITOR))
            .is_some_and(|other| {
                other.rc == rc::NOT_RUNNING
                    && other.status == exec::DONE
                    && compare_requests(other, entry, same_node) == Ordering::Greater
            })
    }

    /// Returns `true` if a node's history shows a start, stop, migration or "not running" result
    /// that is newer than this migration. `departure` and `arrival` are its `migrate_to` and
    /// `migrate_from` entries.
    fn newer_state(
        &self,
        cluster: &Cluster,
        node: &str,
        departure: Option<&Entry>,
        arrival: Option<&Entry>,
    ) -> bool {
        // Compare with the migration entry from `node` itself if there is one, because call ids are
        // comparable only within a node.
        let (entry, same_node) = if node == self.source {
            departure.map_or((arrival, false), |entry| (Some(entry), true))
        } else {
            arrival.map_or((departure, false), |entry| (Some(entry), true))
        };
        entry.is_some_and(|entry| {
            self.acted_after(cluster, node, entry, same_node)
                || self.stopped_after(cluster, node, entry, same_node)
        })
    }
}

fn succeeded(entry: &Entry) -> bool {
    entry.rc == rc::OK && entry.status == exec::DONE
}

fn online(cluster: &Cluster, name: &str) -> Option<NodeIx> {
    cluster.find_node(None, Some(name)).filter(|node| cluster[*node].online)
}

/// Marks a resource for recovery by stop and start, because it may be active on either node.
fn recover(cluster: &mut Cluster, rsc: ResourceIx) {
    let one = &mut cluster[rsc];
    one.failed = true;
    one.stop_if_failed = true;
    one.allow_migrate = false;
}

/// Handles a successful `migrate_to` on the source.
pub(crate) fn after_migrate_to(
    unpacked: &mut Unpacked,
    rsc: ResourceIx,
    node: NodeIx,
    entry: &Entry,
) {
    let cluster = &mut unpacked.cluster;
    let Some(migration) = Migration::of(cluster, rsc, entry) else { return };
    let source_newer = migration.acted_after(cluster, &migration.source, entry, true);
    let arrival = migration.arrival(cluster);
    if source_newer && arrival.is_some() {
        return;
    }
    let target_newer =
        migration.newer_state(cluster, &migration.target, Some(entry), arrival.as_ref());
    if source_newer && target_newer {
        return;
    }
    if arrival.as_ref().is_some_and(succeeded) {
        // The migration is dangling. The resource runs on the target and still needs a stop on the
        // source.
        let one = &mut cluster[rsc];
        one.role = Role::Stopped;
        one.dangling_migrations.insert(0, node);
        return;
    }
    // The migration is incomplete, so the resource is still active on the source. Clones do not
    // migrate, so its role is never promoted.
    cluster[rsc].role = Role::Started;
    let online_target = online(cluster, &migration.target);
    let active_on = online_target.filter(|_| !target_newer);
    if arrival.is_some_and(|from| from.status != exec::PENDING) {
        match active_on {
            Some(target) => add_running(unpacked, rsc, target, true),
            None => recover(cluster, rsc),
        }
        return;
    }
    // The `migrate_from` is pending, was cleaned up, or has not run yet. If the target's state is
    // unknown, a probe will determine it.
    if online_target.is_some() && migration.unknown_on(cluster, &migration.target) {
        return;
    }
    if let Some(target) = active_on {
        add_running(unpacked, rsc, target, false);
        let cluster = &mut unpacked.cluster;
        if let Some(source) = online(cluster, &migration.source) {
            cluster[rsc].migration_target = Some(target);
            cluster[rsc].migration_source = Some(source);
        }
    } else if !source_newer {
        recover(cluster, rsc);
    }
}

/// Handles a failed `migrate_to` on the source. The resource may still have reached the target.
pub(crate) fn after_failed_migrate_to(
    unpacked: &mut Unpacked,
    rsc: ResourceIx,
    node: NodeIx,
    entry: &Entry,
) {
    let cluster = &mut unpacked.cluster;
    let Some(migration) = Migration::of(cluster, rsc, entry) else { return };
    cluster[rsc].role = Role::Started;
    let arrival = migration.arrival(cluster);
    let target = &migration.target;
    if !migration.unknown_on(cluster, target)
        && !migration.newer_state(cluster, target, Some(entry), arrival.as_ref())
    {
        if let Some(target) = online(cluster, target) {
            add_running(unpacked, rsc, target, false);
        }
    } else if !migration.acted_after(cluster, &migration.source, entry, true) {
        // Record that the resource still needs a stop on the source node. The target is left alone,
        // because its state is unknown or newer than the migration.
        cluster[rsc].dangling_migrations.insert(0, node);
    }
}

/// Handles a failed `migrate_from` on the target. The resource may still be active on the source.
pub(crate) fn after_failed_migrate_from(unpacked: &mut Unpacked, rsc: ResourceIx, entry: &Entry) {
    let cluster = &mut unpacked.cluster;
    let Some(migration) = Migration::of(cluster, rsc, entry) else { return };
    cluster[rsc].role = Role::Started;
    let departure = migration.departure(cluster);
    let source = &migration.source;
    if !migration.unknown_on(cluster, source)
        && !migration.newer_state(cluster, source, departure.as_ref(), Some(entry))
        && let Some(source) = online(cluster, source)
    {
        add_running(unpacked, rsc, source, true);
    }
}
