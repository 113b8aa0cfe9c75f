//! Tracks nodes that are members just after they were confirmed off.
//!
//! A node's last heartbeats can keep it a member, or make it one, after a device has switched it
//! off. That proves the device wrong only if the node stays a member.

use model::{Monotonic, NodeId};

use super::history::Record;
use super::request::FencingId;

/// The confirmations in question, each with the time by which a dead target would have left the
/// membership.
#[derive(Clone, Debug, Default)]
pub(super) struct RecentReturns {
    /// The fencings that were lifted because their targets have rejoined.
    lifted: Vec<(FencingId, Monotonic)>,
    /// The records of another partition that are not merged yet, with their senders.
    deferred: Vec<(NodeId, Record, Monotonic)>,
}

impl RecentReturns {
    pub(super) fn add(&mut self, proof: FencingId, deadline: Monotonic) {
        self.lifted.push((proof, deadline));
    }

    /// Removes and returns the lifted fencings whose deadline has passed.
    pub(super) fn take_due(&mut self, now: Monotonic) -> Vec<FencingId> {
        let due = self.lifted.extract_if(.., |(_, deadline)| now >= *deadline);
        due.map(|(proof, _)| proof).collect()
    }

    pub(super) fn defer(&mut self, from: NodeId, record: Record, deadline: Monotonic) {
        self.deferred.push((from, record, deadline));
    }

    /// Removes and returns the deferred records whose target is gone, or whose deadline has passed.
    pub(super) fn take_deferred(
        &mut self,
        now: Monotonic,
        is_gone: impl Fn(&Record) -> bool,
    ) -> Vec<(NodeId, Record)> {
        let due = self.deferred.extract_if(.., |(_, record, at)| now >= *at || is_gone(record));
        due.map(|(from, record, _)| (from, record)).collect()
    }
}
