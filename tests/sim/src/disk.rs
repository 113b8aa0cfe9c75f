//! A simulated disk for a node's Raft log. A power loss can drop any suffix of the unsynced writes.

use std::collections::VecDeque;

use membership::raft::durable;
use membership::raft::record::{Base, Record};

use crate::random::Random;

/// One write to the replicated log.
#[derive(Debug)]
pub(crate) struct Batch {
    pub(crate) seq: u64,
    pub(crate) records: Vec<Record>,
    pub(crate) sync: bool,
    pub(crate) took_ms: u64,
    /// `true` if the simulator acknowledged the write before it reached the disk, to test that the
    /// invariant checks detect this bug.
    pub(crate) acknowledged_early: bool,
}

/// The synced, unsynced and queued writes of one host's replicated log.
#[derive(Debug, Default)]
pub(crate) struct Disk {
    /// The state that survives a power loss.
    synced: Option<Base>,
    /// The writes that are complete but not yet synced.
    written: VecDeque<Vec<Record>>,
    /// The writes waiting for the writer thread.
    queue: VecDeque<Batch>,
    /// The time at which the writer thread finishes its queue.
    pub(crate) free_at: u64,
    /// The end time of a slow period, and the write delay during that period.
    pub(crate) slow: (u64, u64),
    /// The time until which the disk is full.
    pub(crate) full_until: u64,
    /// `true` after a failed write. The writer thread then writes nothing more.
    pub(crate) has_failed: bool,
    /// An older copy of the log, with the number of the host's last view at that time.
    pub(crate) backup: Option<(Base, u64)>,
    /// The fencing history as the last node daemon has left it.
    pub(crate) fencings: stonithd::core::Archive,
}

impl Disk {
    pub(crate) fn push(&mut self, batch: Batch) {
        self.queue.push_back(batch);
    }

    /// Fails the oldest queued write, drops the others, and returns its sequence number.
    pub(crate) fn fail(&mut self) -> Option<u64> {
        self.has_failed = true;
        self.queue.drain(..).next().map(|batch| batch.seq)
    }

    /// Returns a disk with the given log.
    pub(crate) fn with(log: Option<Base>) -> Self {
        Self { synced: log, ..Self::default() }
    }

    /// Completes the oldest queued write.
    pub(crate) fn finish(&mut self) -> Option<Batch> {
        let mut batch = self.queue.pop_front()?;
        self.written.push_back(std::mem::take(&mut batch.records));
        if batch.sync {
            self.sync(self.written.len());
        }
        Some(batch)
    }

    fn sync(&mut self, count: usize) {
        for record in self.written.drain(..count).flatten() {
            if let Err(error) = durable::apply(&mut self.synced, record) {
                // Fail the simulation, because the Raft log wrote its records in an invalid order.
                unreachable!("the log wrote what it cannot read: {error}");
            }
        }
    }

    /// Simulates a crash of the node daemon. Completed writes and a random prefix of the queued
    /// writes survive.
    pub(crate) fn daemon_died(&mut self, chance: &mut Random) {
        for _ in 0..chance.below(self.queue.len() as u64 + 1) {
            self.finish();
        }
        self.queue.clear();
        self.has_failed = false;
    }

    /// Simulates a power loss. A random prefix of the unsynced writes survives.
    pub(crate) fn power_lost(&mut self, chance: &mut Random) {
        self.daemon_died(chance);
        let kept = usize::try_from(chance.below(self.written.len() as u64 + 1)).unwrap_or(0);
        self.sync(kept);
        self.written.clear();
    }

    /// Returns the state that a restarted node daemon reads.
    pub(crate) fn read(&self) -> Option<Base> {
        let mut state = self.synced.clone();
        for record in self.written.iter().flatten().cloned() {
            if let Err(error) = durable::apply(&mut state, record) {
                unreachable!("the log wrote what it cannot read: {error}");
            }
        }
        state
    }
}
