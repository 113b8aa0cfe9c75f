//! The operation history of one resource on this node.

use std::collections::{BTreeMap, VecDeque};

use model::{AgentAction, ExecStatus, OpRecord, OperationName};

/// The number of results kept to respond to duplicate requests, matched by transition key.
///
/// A transition has only a few actions per resource and node (start, monitors, notifications).
const FINISHED_MAX: usize = 16;

/// The operation results of one resource that are reported to a new DC.
#[derive(Clone, Debug, Default)]
pub(crate) struct History {
    /// A counter that orders the results by arrival.
    arrivals: u64,
    last: Option<(u64, OpRecord)>,
    last_failure: Option<(u64, OpRecord)>,
    /// The results of `migrate_to` and `migrate_from`, kept separately because they affect more
    /// than one node.
    migrations: BTreeMap<AgentAction, (u64, OpRecord)>,
    recurring: BTreeMap<OperationName, (u64, OpRecord)>,
    finished: VecDeque<OpRecord>,
}

impl History {
    /// Records a result.
    pub(crate) fn add(&mut self, record: &OpRecord) {
        self.finished.retain(|known| known.transition_key != record.transition_key);
        if self.finished.len() >= FINISHED_MAX {
            self.finished.pop_front();
        }
        self.finished.push_back(record.clone());
        if record.action == AgentAction::Notify || record.status == ExecStatus::Cancelled {
            return;
        }
        self.arrivals += 1;
        let entry = (self.arrivals, record.clone());
        // A probe does not replace the failure of another operation.
        let is_probe = |one: &OpRecord| one.action == AgentAction::Monitor && one.interval_ms == 0;
        let keeps_failure =
            is_probe(record) && self.last_failure.as_ref().is_some_and(|(_, old)| !is_probe(old));
        if record.is_unexpected() && !keeps_failure {
            self.last_failure = Some(entry.clone());
        }
        if record.interval_ms > 0 {
            self.recurring.insert(record.name(), entry);
            return;
        }
        if matches!(record.action, AgentAction::MigrateTo | AgentAction::MigrateFrom) {
            self.migrations.insert(record.action.clone(), entry.clone());
        }
        if record.action != AgentAction::Monitor {
            self.recurring.clear();
        }
        if matches!(record.action, AgentAction::Start | AgentAction::Stop)
            && !record.is_unexpected()
        {
            self.migrations.clear();
        }
        self.last = Some(entry);
    }

    /// Removes the results of a cancelled recurring operation.
    pub(crate) fn remove_cancelled(&mut self, name: &OperationName) {
        self.recurring.remove(name);
        self.finished.retain(|record| record.name() != *name);
    }

    /// Removes the last results of all recurring operations.
    pub(crate) fn forget_recurring(&mut self) {
        self.recurring.clear();
    }

    /// Removes all results of one operation.
    pub(crate) fn forget(&mut self, name: &OperationName) {
        let other = |(_, record): &(u64, OpRecord)| record.recorded_name() != *name;
        self.last = self.last.take().filter(other);
        self.last_failure = self.last_failure.take().filter(other);
        self.migrations.retain(|_, entry| other(entry));
        self.recurring.retain(|_, entry| other(entry));
        self.finished.retain(|record| record.name() != *name);
    }

    /// Returns the recorded result with this transition key, if any.
    pub(crate) fn result_for(&self, transition_key: &str) -> Option<&OpRecord> {
        self.finished.iter().find(|record| record.transition_key == transition_key)
    }

    /// Returns the last result of a recurring operation.
    pub(crate) fn recurring(&self, name: &OperationName) -> Option<&OpRecord> {
        self.recurring.get(name).map(|(_, record)| record)
    }

    /// Returns the results to report to a new DC, in order of arrival.
    pub(crate) fn records(&self) -> Vec<OpRecord> {
        let mut entries: Vec<&(u64, OpRecord)> = self
            .last
            .iter()
            .chain(&self.last_failure)
            .chain(self.migrations.values())
            .chain(self.recurring.values())
            .collect();
        entries.sort_by_key(|(arrival, _)| *arrival);
        entries.dedup_by_key(|(arrival, _)| *arrival);
        entries.into_iter().map(|(_, record)| record.clone()).collect()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.last.is_none()
            && self.last_failure.is_none()
            && self.migrations.is_empty()
            && self.recurring.is_empty()
            && self.finished.is_empty()
    }
}
