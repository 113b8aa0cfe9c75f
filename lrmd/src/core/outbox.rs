//! Numbers the results sent to the node daemon and keeps them for resending until they are
//! acknowledged.

use std::collections::VecDeque;

use model::{ExecutorReport, OpRecord};

/// The maximum number of unacknowledged results, which bounds memory use while the node daemon is
/// disconnected.
///
/// A result takes about 1 KB, so the limit is about 16 MB. A dropped result remains in the
/// operation history, which the DC reads when this node next joins it.
const UNACKNOWLEDGED_MAX: usize = 16_384;

/// Results that no node daemon has acknowledged, oldest first.
#[derive(Clone, Debug, Default)]
pub(crate) struct Outbox {
    last_report: u64,
    waiting: VecDeque<(u64, OpRecord)>,
}

impl Outbox {
    /// Numbers and stores a result. Returns the report to send and, if the outbox was full, the
    /// oldest result, which was dropped.
    pub(crate) fn add(&mut self, record: OpRecord) -> (ExecutorReport, Option<OpRecord>) {
        self.last_report += 1;
        let report = self.last_report;
        let dropped = if self.waiting.len() >= UNACKNOWLEDGED_MAX {
            self.waiting.pop_front().map(|(_, record)| record)
        } else {
            None
        };
        self.waiting.push_back((report, record.clone()));
        (ExecutorReport::Result { report, record }, dropped)
    }

    /// Returns all unacknowledged reports in order, for resending to a newly connected node daemon.
    pub(crate) fn unacknowledged(&self) -> impl Iterator<Item = ExecutorReport> + '_ {
        self.waiting.iter().map(|(report, record)| ExecutorReport::Result {
            report: *report,
            record: record.clone(),
        })
    }

    /// Removes the reports numbered up to and including `through`, and returns their call IDs.
    pub(crate) fn acknowledge(&mut self, through: u64) -> Vec<i64> {
        let mut calls = Vec::new();
        while self.waiting.front().is_some_and(|(report, _)| *report <= through) {
            calls.extend(self.waiting.pop_front().map(|(_, record)| record.call_id));
        }
        calls
    }
}
