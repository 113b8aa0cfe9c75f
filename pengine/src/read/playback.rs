//! Interprets individual history entries, deriving roles, failures and bans.

use model::Score;

use crate::basics::built_in::BuiltIn;
use crate::basics::entry::Entry;
use crate::basics::index::{NodeIx, ResourceIx};
use crate::basics::outcome::{exec, rc};
use crate::basics::plan::Level;
use crate::basics::role::Role;
use crate::basics::task;
use crate::basics::task::Key;
use crate::basics::values;
use crate::read::fail_count;
use crate::read::unpacked::Unpacked;
use crate::state::cluster::Cluster;
use crate::state::failed_operation::FailedOperation;
use crate::state::ledger::Cause;
use crate::state::operation::{self, OnFail};

/// The state of replaying one resource's history on one node.
#[derive(Debug)]
pub(crate) struct Playback {
    rsc: ResourceIx,
    node: NodeIx,
    /// The most severe `on-fail` handling among the failures replayed so far.
    pub(crate) on_fail: OnFail,
    /// The most recent failure replayed so far.
    last_failure: Option<Failure>,
}

/// A failed operation.
#[derive(Debug)]
struct Failure {
    key: String,
    last_change: Option<i64>,
}

impl Playback {
    pub(crate) fn new(rsc: ResourceIx, node: NodeIx) -> Self {
        Self { rsc, node, on_fail: OnFail::Ignore, last_failure: None }
    }

    /// Replays one entry. Returns `true` if it is an expired failure and was ignored.
    pub(crate) fn play(&mut self, unpacked: &mut Unpacked, entry: &Entry) -> bool {
        if entry.status < exec::UNKNOWN || entry.status > exec::MAX {
            return false;
        }
        // Ignore cancelled operations, whatever their earlier result, and operations that say
        // nothing about the resource's role.
        if entry.status == exec::CANCELLED || !determines_role(entry) {
            return false;
        }
        let reported = entry;
        let mut entry = entry.clone();
        let rsc = self.rsc;
        let expired = fail_count::expired(unpacked, rsc, self.node, &entry);
        let masked = unpacked.cluster.bundle_of(rsc).is_none() && masked_probe(&entry);
        if expired && masked {
            // Ignore an expired probe failure that was caused by missing software or an invalid
            // parameter, so that the resource is probed again.
            return true;
        }
        self.remap(unpacked, &mut entry, expired);
        let host = &unpacked.cluster[self.node];
        // An expired monitor failure is ignored only on a healthy node, where the monitor can be
        // restarted.
        let can_restart = entry.interval_ms == 0 || (host.online && !host.unclean);
        if expired && can_restart && entry.status != exec::DONE {
            return true;
        }
        if masked {
            // The probe failed because of missing software or an invalid parameter. Treat the
            // resource as stopped on this node, and ban it from the node.
            self.apply(unpacked, &entry, rc::NOT_RUNNING);
            self.record(unpacked, reported);
            self.ban_here(unpacked, Cause::HardError);
        } else {
            self.apply_by_status(unpacked, &entry);
        }
        false
    }

    /// Applies an entry according to its execution status.
    fn apply_by_status(&mut self, unpacked: &mut Unpacked, entry: &Entry) {
        match entry.status {
            exec::PENDING => self.pending(unpacked, entry),
            exec::DONE => self.apply(unpacked, entry, entry.rc),
            exec::NOT_INSTALLED => {
                let (mut on_fail, role) = self.failure_handling(unpacked, entry);
                if on_fail == OnFail::Ignore {
                    on_fail = OnFail::Ban;
                }
                self.ban_here(unpacked, Cause::HardError);
                self.fail(unpacked, entry, on_fail, role);
            }
            status => {
                if status == exec::NOT_CONNECTED {
                    let cluster = &mut unpacked.cluster;
                    if let Some(connection) =
                        cluster[self.node].connection.filter(|_| cluster[self.node].remote)
                        && cluster[connection].managed
                    {
                        cluster[connection].failed = true;
                        cluster[connection].stop_if_failed = true;
                    }
                }
                self.failed(unpacked, entry);
            }
        }
    }

    fn failed(&mut self, unpacked: &mut Unpacked, entry: &Entry) {
        let (on_fail, role) = self.failure_handling(unpacked, entry);
        if on_fail == OnFail::Ignore
            || (on_fail == OnFail::RestartContainer && entry.task == Some(task::STOP))
        {
            // Treat the operation as successful.
            self.apply(unpacked, entry, entry.expected_rc());
            unpacked.cluster[self.rsc].failure_ignored = true;
            self.record(unpacked, entry);
            if on_fail == OnFail::RestartContainer && self.on_fail.compare(OnFail::Restart).is_le()
            {
                self.on_fail = on_fail;
            }
            return;
        }
        self.fail(unpacked, entry, on_fail, role);
        match entry.status {
            exec::ERROR_HARD => self.ban_here(unpacked, Cause::HardError),
            exec::ERROR_FATAL => {
                let top = self.ban_target(&unpacked.cluster);
                unpacked.locate_everywhere(top, Score::MINUS_INFINITY, Cause::FatalError);
            }
            _ => {}
        }
    }

    /// Returns the resource to ban after a failure: the whole clone for an anonymous instance, and
    /// the resource itself otherwise.
    fn ban_target(&self, cluster: &Cluster) -> ResourceIx {
        if cluster[self.rsc].unique { self.rsc } else { cluster.uppermost(self.rsc, false) }
    }

    fn ban_here(&self, unpacked: &mut Unpacked, cause: Cause) {
        let top = self.ban_target(&unpacked.cluster);
        unpacked.locate(top, self.node, Score::MINUS_INFINITY, cause);
    }

    fn failure_handling(&self, unpacked: &Unpacked, entry: &Entry) -> (OnFail, Role) {
        let cluster = &unpacked.cluster;
        let name = entry.task.unwrap_or(task::MONITOR);
        let key = Key { task: name, interval_ms: entry.interval_ms };
        let config = operation::configured(cluster, self.rsc, key);
        let meta =
            operation::meta(cluster, self.rsc, key, Some(self.node), config.as_deref(), None);
        let on_fail = operation::on_fail(
            cluster,
            self.rsc,
            entry.task,
            entry.interval_ms,
            meta.get("on-fail").map(String::as_str),
        );
        (on_fail, operation::role_after_failure(cluster, self.rsc, entry.task, on_fail))
    }

    /// Rewrites an entry's execution status and exit code according to the expected result.
    fn remap(&mut self, unpacked: &mut Unpacked, entry: &mut Entry, expired: bool) {
        let rsc = self.rsc;
        // A degraded resource counts as active, but a degraded result from a stop remains a
        // failure.
        let meaning = match entry.rc {
            rc::DEGRADED if entry.task != Some(task::STOP) => Some(rc::OK),
            rc::DEGRADED_PROMOTED => Some(rc::PROMOTED),
            _ => None,
        };
        if let Some(meaning) = meaning {
            self.record(unpacked, entry);
            entry.rc = meaning;
        }
        let cluster = &mut unpacked.cluster;
        if cluster.bundle_of(rsc).is_none() && masked_probe(entry) {
            entry.status = exec::DONE;
            entry.rc = rc::NOT_RUNNING;
        }
        if entry.status != exec::DONE && entry.status != exec::ERROR {
            return;
        }
        self.judge_exit_code(cluster, entry, expired);
    }

    /// Sets the execution status of a completed entry from its exit code, and notes the role that
    /// the code shows.
    fn judge_exit_code(&mut self, cluster: &mut Cluster, entry: &mut Entry, expired: bool) {
        let rsc = self.rsc;
        let expected = entry.expected_rc();
        let probe = entry.is_probe();
        // The operation succeeded if it returned the expected exit code. If the transition key is
        // unreadable, no exit code matches.
        entry.status = if entry.rc == expected { exec::DONE } else { exec::ERROR };
        match entry.rc {
            rc::OK => {
                if probe && expected == rc::NOT_RUNNING {
                    entry.status = exec::DONE;
                }
            }
            rc::NOT_RUNNING => {
                if probe || expected == entry.rc || !cluster[rsc].managed {
                    entry.status = exec::DONE;
                    cluster[rsc].role = Role::Stopped;
                    if !entry.is_probe_after_failure() {
                        self.on_fail = OnFail::Ignore;
                        cluster[rsc].next_role = Role::Unknown;
                    }
                }
            }
            rc::PROMOTED => {
                if probe && entry.rc != expected {
                    entry.status = exec::DONE;
                }
                if !expired || entry.rc == expected {
                    cluster[rsc].role = Role::Promoted;
                }
            }
            rc::FAILED_PROMOTED => {
                if !expired || entry.rc == expected {
                    cluster[rsc].role = Role::Promoted;
                }
                entry.status = exec::ERROR;
            }
            rc::NOT_CONFIGURED => entry.status = exec::ERROR_FATAL,
            rc::UNIMPLEMENTED if entry.interval_ms > 0 => entry.status = exec::NOT_SUPPORTED,
            rc::UNIMPLEMENTED | rc::NOT_INSTALLED | rc::INVALID_PARAM | rc::NO_PRIVILEGES => {
                if !expired && entry.task == Some(task::STOP) && !cluster.can_fence(Some(self.node))
                {
                    cluster[rsc].managed = false;
                    cluster[rsc].blocked = true;
                }
                entry.status = exec::ERROR_HARD;
            }
            _ => {
                if entry.status == exec::DONE {
                    entry.status = exec::ERROR;
                }
            }
        }
    }

    /// Returns `true` if a pending entry is stale because the same operation has failed since. Such
    /// entries remain because the results of cancelled monitors are not recorded.
    fn has_failed_since(&self, entry: &Entry) -> bool {
        self.last_failure.as_ref().is_some_and(|failure| {
            failure.key == entry.key() && failure.last_change >= entry.last_change
        })
    }

    fn pending(&mut self, unpacked: &mut Unpacked, entry: &Entry) {
        if entry.interval_ms > 0 && self.has_failed_since(entry) {
            return;
        }
        let (rsc, node) = (self.rsc, self.node);
        let cluster = &mut unpacked.cluster;
        match entry.task {
            Some(task::START) => {
                cluster[rsc].start_pending = true;
                self.set_active(cluster);
            }
            Some(task::PROMOTE) => cluster[rsc].role = Role::Promoted,
            Some(task::MIGRATE_TO) if cluster[node].unclean => {
                // The migration's source node is about to be fenced, so stop the resource on the
                // target node, where it may already be active.
                let target = entry.xml.get("migrate_target").map(str::to_owned);
                if let Some(target) = target.and_then(|name| cluster.find_node(None, Some(&name))) {
                    unpacked.book.simple(cluster, rsc, task::STOP, Some(target), false);
                }
            }
            _ => {}
        }
        let cluster = &mut unpacked.cluster;
        if cluster[rsc].pending_task.is_none() {
            if entry.is_probe() {
                // Pending probes are not displayed.
            } else {
                cluster[rsc].pending_task = Some(entry.task_name().into());
                cluster[rsc].pending_node = Some(node);
            }
        }
    }

    fn set_active(&self, cluster: &mut Cluster) {
        let top = cluster.uppermost(self.rsc, false);
        cluster[self.rsc].role =
            if cluster[top].promotable() { Role::Unpromoted } else { Role::Started };
    }

    /// Updates the resource's role for a completed operation with the exit code `exit`.
    fn apply(&mut self, unpacked: &mut Unpacked, entry: &Entry, exit: i32) {
        let rsc = self.rsc;
        let cluster = &mut unpacked.cluster;
        let mut clear_failure = false;
        if exit == rc::NOT_INSTALLED || (cluster.bundle_of(rsc).is_none() && masked_probe(entry)) {
            cluster[rsc].role = Role::Stopped;
        } else if exit == rc::NOT_RUNNING {
            clear_failure = true;
        } else {
            match entry.task {
                Some(task::MONITOR) => {
                    if self.last_failure.as_ref().is_some_and(|failure| failure.key == entry.key())
                        || entry.is_probe_after_failure()
                    {
                        clear_failure = true;
                    }
                    if cluster[rsc].role < Role::Started {
                        self.set_active(cluster);
                    }
                }
                Some(task::START) => {
                    cluster[rsc].role = Role::Started;
                    clear_failure = true;
                }
                Some(task::STOP) => {
                    cluster[rsc].role = Role::Stopped;
                    clear_failure = true;
                }
                Some(task::PROMOTE) => {
                    cluster[rsc].role = Role::Promoted;
                    clear_failure = true;
                }
                Some(task::DEMOTE) => {
                    clear_failure = self.on_fail == OnFail::Demote;
                    cluster[rsc].role = Role::Unpromoted;
                }
                Some(task::MIGRATE_FROM) => {
                    cluster[rsc].role = Role::Started;
                    clear_failure = true;
                }
                Some(task::MIGRATE_TO) => {
                    crate::read::migration_history::after_migrate_to(
                        unpacked, rsc, self.node, entry,
                    );
                }
                _ => {
                    if cluster[rsc].role < Role::Started {
                        self.set_active(cluster);
                    }
                }
            }
        }
        if clear_failure {
            self.end_recovery(&mut unpacked.cluster);
        }
    }

    /// Drops the response to an earlier failure, unless that response outlasts a recovery.
    fn end_recovery(&mut self, cluster: &mut Cluster) {
        let rsc = &mut cluster[self.rsc];
        match self.on_fail {
            OnFail::Stop | OnFail::Ban | OnFail::Fence | OnFail::Standby => {}
            OnFail::Block
            | OnFail::Ignore
            | OnFail::Demote
            | OnFail::Restart
            | OnFail::RestartContainer => {
                self.on_fail = OnFail::Ignore;
                rsc.next_role = Role::Unknown;
            }
            OnFail::ResetRemote => {
                if rsc.reconnect_ms == 0 {
                    self.on_fail = OnFail::Ignore;
                    rsc.next_role = Role::Unknown;
                }
            }
        }
    }

    fn fail(&mut self, unpacked: &mut Unpacked, entry: &Entry, on_fail: OnFail, role: Role) {
        let rsc = self.rsc;
        self.last_failure =
            Some(Failure { key: entry.key().to_owned(), last_change: entry.last_change });
        let asymmetric_probe = !unpacked.cluster.properties.symmetric
            && entry.is_probe()
            && entry.rc == rc::NOT_INSTALLED;
        if !asymmetric_probe {
            self.warn_of_failure(&mut unpacked.cluster, entry);
            self.record(unpacked, entry);
        }
        if self.on_fail.compare(on_fail).is_lt() {
            self.on_fail = on_fail;
        }
        self.apply_failed_task(unpacked, entry, on_fail);
        let cluster = &mut unpacked.cluster;
        if entry.is_probe() && entry.rc == rc::NOT_INSTALLED {
            cluster[rsc].role = Role::Stopped;
        } else if cluster[rsc].role < Role::Started {
            self.set_active(cluster);
        }
        if role != Role::Started && cluster[rsc].next_role < role {
            cluster[rsc].next_role = role;
        }
        if role == Role::Stopped {
            let mut top = rsc;
            if let Some(clone) = cluster.clone_of(rsc)
                && !cluster[clone].unique
            {
                top = clone;
            }
            let cause = Cause::BuiltIn(BuiltIn::OnFailStop);
            // Ban the resource from all nodes, including those that no constraint has allowed yet.
            // Banning a clone is enough, because its instances respect its scores.
            unpacked.locate_itself_everywhere(top, Score::MINUS_INFINITY, cause);
        }
    }

    fn warn_of_failure(&self, cluster: &mut Cluster, entry: &Entry) {
        let text = format!(
            "Unexpected result ({}) was recorded for {} of {} on {}",
            model::OcfCode::from_code(entry.rc),
            if entry.is_probe() { "probe" } else { entry.task_name() },
            cluster[self.rsc].id,
            cluster[self.node].name,
        );
        let failed_resource = Some(cluster[self.rsc].id.to_string());
        cluster.messages.push(crate::Message { level: Level::Warning, text, failed_resource });
    }

    /// Applies the consequences of a failure that depend on the kind of operation.
    fn apply_failed_task(&self, unpacked: &mut Unpacked, entry: &Entry, on_fail: OnFail) {
        let (rsc, node) = (self.rsc, self.node);
        match entry.task {
            Some(task::STOP) => {
                unpacked.locate(
                    rsc,
                    node,
                    Score::MINUS_INFINITY,
                    Cause::BuiltIn(BuiltIn::FailedStop),
                );
            }
            Some(task::MIGRATE_TO) => {
                crate::read::migration_history::after_failed_migrate_to(unpacked, rsc, node, entry);
            }
            Some(task::MIGRATE_FROM) => {
                crate::read::migration_history::after_failed_migrate_from(unpacked, rsc, entry);
            }
            Some(task::PROMOTE) => unpacked.cluster[rsc].role = Role::Promoted,
            Some(task::DEMOTE) => {
                let one = &mut unpacked.cluster[rsc];
                if on_fail == OnFail::Block {
                    one.role = Role::Promoted;
                    one.next_role = Role::Stopped;
                } else if entry.rc == rc::NOT_RUNNING {
                    one.role = Role::Stopped;
                } else {
                    // After a failed demote, assume that the resource is unpromoted, because
                    // recovery stops it anyway.
                    one.role = Role::Unpromoted;
                }
            }
            _ => {}
        }
    }

    fn record(&self, unpacked: &mut Unpacked, entry: &Entry) {
        let cluster = &mut unpacked.cluster;
        if !cluster[self.node].online {
            return;
        }
        let name = cluster[self.node].name.clone();
        let known = cluster
            .failed_operations
            .iter()
            .any(|failed| failed.key == entry.key() && failed.node == name);
        if known {
            return;
        }
        let number = |name: &str| {
            entry.xml.get(name).and_then(values::number).and_then(|n| u64::try_from(n).ok())
        };
        let resource = cluster[self.rsc].history_id().to_owned();
        cluster.failed_operations.push(FailedOperation {
            key: entry.key().to_owned(),
            resource,
            node: name,
            task: entry.task_name().to_owned(),
            interval_ms: entry.interval_ms,
            rc: entry.rc,
            status: entry.recorded_status(),
            exit_reason: entry.exit_reason().to_owned(),
            call_id: entry.call_id,
            last_change: entry.last_change,
            exec_ms: number("exec-time").unwrap_or(0),
            queue_ms: number("queue-time").unwrap_or(0),
        });
    }
}

/// Returns `true` if an operation sets or observes a resource's role. Operations such as cancel and
/// reload never do.
fn determines_role(entry: &Entry) -> bool {
    matches!(
        entry.task,
        Some(
            task::START
                | task::STOP
                | task::PROMOTE
                | task::DEMOTE
                | task::MONITOR
                | task::MIGRATE_TO
                | task::MIGRATE_FROM
        )
    ) || entry.task_name() == "asyncmon"
}

/// Returns `true` for a probe that failed because software is missing or a parameter is invalid on
/// the node. Such a failure is treated as "not running".
fn masked_probe(entry: &Entry) -> bool {
    entry.is_probe()
        && (entry.status == exec::NOT_INSTALLED
            || matches!(entry.rc, rc::NOT_INSTALLED | rc::INVALID_PARAM))
}
