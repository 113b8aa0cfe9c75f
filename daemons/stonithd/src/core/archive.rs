//! The history of fencings from before a restart of the node daemons.
//!
//! Archived fencings are displayed, and show which power supplies were left off. They are no proof,
//! so a stale copy on disk cannot confirm that a node is off.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use model::WallTime;
use serde::{Deserialize, Serialize};

use super::history::{RECORDS_MAX, Record, State};

/// A set of finished fencings that nodes store on disk and exchange with each other.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Archive {
    /// The records, oldest first.
    records: Vec<Record>,
    /// For each target, the end time of the newest fencing that was deleted from the history. This
    /// prevents a node that missed the deletion from restoring older records. An empty name stands
    /// for all targets.
    deleted_until: BTreeMap<String, WallTime>,
}

impl Archive {
    pub(super) fn is_empty(&self) -> bool {
        self.records.is_empty() && self.deleted_until.is_empty()
    }

    pub(super) fn records(&self) -> &[Record] {
        &self.records
    }

    /// Adds the records and deletions of another archive.
    pub(super) fn merge(&mut self, other: Self) {
        for (target, until) in other.deleted_until {
            self.note_deletion(target, until);
        }
        self.extend(other.records);
    }

    /// Adds `records` to the archive. Skips those whose fencing has not ended and those that were
    /// deleted.
    pub(super) fn extend(&mut self, records: impl IntoIterator<Item = Record>) {
        let mut all = std::mem::take(&mut self.records);
        all.extend(records);
        all.retain(|record| record.has_ended() && !self.is_deleted(record));
        // If there are two copies of a record, keep the one that is marked as proven wrong, or else
        // the successful one, or else the later one.
        all.sort_by_key(|record| {
            let progress = Reverse((record.ended, record.interrupted.len()));
            (record.began, record.id, !record.refuted, record.state != State::Done, progress)
        });
        all.dedup_by_key(|record| (record.began, record.id));
        self.records = all.split_off(all.len().saturating_sub(RECORDS_MAX));
    }

    /// Deletes the fencings of `target`, or of all targets if it is `None`, that have ended by `until`.
    pub(super) fn delete(&mut self, target: Option<&str>, until: WallTime) {
        self.note_deletion(target.unwrap_or_default().to_owned(), until);
        self.extend([]);
    }

    fn note_deletion(&mut self, target: String, until: WallTime) {
        let known = self.deleted_until.entry(target).or_insert(until);
        *known = until.max(*known);
    }

    fn is_deleted(&self, record: &Record) -> bool {
        let until = |target: &str| self.deleted_until.get(target).copied();
        record.ended <= until("").max(until(&record.request.target.name))
    }
}
