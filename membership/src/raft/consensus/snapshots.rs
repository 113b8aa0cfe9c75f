//! Compacts the log into snapshots, and tracks their delivery to followers.

use model::NodeId;

use super::{Consensus, SnapshotPoint};
use crate::raft::event::Effect;
use crate::raft::record::{Record, Snapshot};

/// The number of entries after which a new snapshot is requested, to keep the log short.
const SNAPSHOT_ENTRIES: u64 = 1_000;
/// The total size of entries after which a new snapshot is requested.
const SNAPSHOT_BYTES: usize = 4 << 20;
/// The time in milliseconds to wait for the result of sending a snapshot. After that, the delivery
/// counts as failed.
const SNAPSHOT_REPORT_MS: u64 = 10_000;

impl Consensus {
    pub(super) fn take_snapshot(&mut self, index: u64, data: Vec<u8>, out: &mut Vec<Effect>) {
        let mark = self.snapshot_point.take().filter(|mark| mark.delivered_index == index);
        let Some(mark) =
            mark.or_else(|| (self.delivered_index == index).then(|| self.current_snapshot_point()))
        else {
            return;
        };
        self.note_large_write(data.len());
        let (store, blank) = (self.store, self.blank);
        let Some(raw) = self.phase.raw_mut() else { return };
        let log = raw.mut_store();
        if mark.applied <= log.snapshot_index() {
            return;
        }
        let Ok(term) = raft::Storage::term(log, mark.applied) else { return };
        log.compact(Snapshot {
            index: mark.applied,
            term,
            voters: Some(mark.voters),
            own: Some(mark.own),
            data,
        });
        let base = log.base(store, blank);
        let seq = self.persist(vec![Record::base(base)], true, out);
        // Only log the sequence number of this write, because raft does not wait for it.
        tracing::debug!(index, seq, "the configuration database was compacted to a snapshot");
        let lagging: Vec<u64> = self.lagging_peers();
        if let Some(raw) = self.leading() {
            for peer in lagging {
                raw.raft.send_append(peer);
            }
        }
    }

    pub(super) fn current_snapshot_point(&self) -> SnapshotPoint {
        SnapshotPoint {
            delivered_index: self.delivered_index,
            applied: self.applied,
            own: self.own.clone(),
            voters: self.voters_now(),
        }
    }

    pub(super) fn ask_for_snapshot(&mut self, out: &mut Vec<Effect>) {
        if self.snapshot_point.is_some() {
            return;
        }
        let Some(raw) = self.phase.raw() else { return };
        let (entries, bytes) = raw.store().since_snapshot();
        let wanted = raw.store().take_snapshot_request();
        let due = entries > SNAPSHOT_ENTRIES || bytes > SNAPSHOT_BYTES;
        if (due || wanted) && self.applied > raw.store().snapshot_index() {
            self.snapshot_point = Some(self.current_snapshot_point());
            out.push(Effect::NeedSnapshot { index: self.delivered_index });
        }
    }

    pub(super) fn watch_snapshots(&mut self) {
        let now = self.now;
        let overdue: Vec<NodeId> = self
            .snapshots_sent
            .iter()
            .filter(|(_, since)| now.since(**since) > SNAPSHOT_REPORT_MS)
            .map(|(node, _)| *node)
            .collect();
        for node in overdue {
            // Report the snapshot as undelivered. Otherwise raft would wait forever for the result.
            self.report_snapshot(node, false);
        }
    }

    pub(super) fn report_snapshot(&mut self, to: NodeId, delivered: bool) {
        self.snapshots_sent.remove(&to);
        let status =
            if delivered { raft::SnapshotStatus::Finish } else { raft::SnapshotStatus::Failure };
        if let Some(raw) = self.phase.raw_mut() {
            raw.report_snapshot(u64::from(to.0), status);
        }
    }
}
