//! The watchdogs of the members, and the waits for those that are not reported yet.

use std::collections::BTreeMap;

use model::{BootId, Monotonic, NodeId};

use crate::core::entry::Watchdog;

/// The longest wait, after which a node is taken to have no watchdog.
const WAIT_MS: u64 = 3_000;

/// A postponed proposal that a node is active.
#[derive(Clone, Copy, Debug)]
pub(in crate::core) struct WatchdogWait {
    pub(in crate::core) until: Monotonic,
    pub(in crate::core) boot: BootId,
    pub(in crate::core) has_joined: bool,
}

/// The reported and the expected watchdogs. Each resets its host if the host becomes isolated.
#[derive(Clone, Debug, Default)]
pub(in crate::core) struct Watchdogs {
    reported: BTreeMap<NodeId, Watchdog>,
    waits: BTreeMap<NodeId, WatchdogWait>,
    /// The end of the wait for this node's own watchdog.
    own_due: Option<Monotonic>,
}

impl Watchdogs {
    pub(in crate::core) fn reported_by(&self, node: NodeId) -> Option<Watchdog> {
        self.reported.get(&node).copied()
    }

    pub(in crate::core) fn has_reports(&self) -> bool {
        !self.reported.is_empty()
    }

    pub(in crate::core) fn expects_own(&self) -> bool {
        self.own_due.is_some()
    }

    pub(in crate::core) fn waits(&self) -> Vec<(NodeId, WatchdogWait)> {
        self.waits.iter().map(|(node, wait)| (*node, *wait)).collect()
    }

    pub(in crate::core) fn deadline(&self) -> Option<Monotonic> {
        self.waits.values().map(|wait| wait.until).chain(self.own_due).min()
    }

    pub(in crate::core) fn note_report(&mut self, node: NodeId, watchdog: Watchdog) {
        self.reported.insert(node, watchdog);
    }

    pub(in crate::core) fn expect_own(&mut self, until: Option<Monotonic>) {
        self.own_due = until;
    }

    /// Ends the wait for this node's own watchdog if its time has passed.
    pub(in crate::core) fn expire_own(&mut self, now: Monotonic) {
        self.own_due.take_if(|due| now >= *due);
    }

    /// Begins or continues the wait for a node's watchdog. Returns `true` if there is time left.
    pub(in crate::core) fn wait_for(
        &mut self,
        now: Monotonic,
        node: NodeId,
        boot: BootId,
        has_joined: bool,
    ) -> bool {
        let new = WatchdogWait { until: now + WAIT_MS, boot, has_joined };
        let wait = self.waits.entry(node).or_insert(new);
        (wait.boot, wait.has_joined) = (boot, wait.has_joined || has_joined);
        now < wait.until
    }

    pub(in crate::core) fn end_wait(&mut self, node: NodeId) {
        self.waits.remove(&node);
    }

    pub(in crate::core) fn end_all_waits(&mut self) {
        self.waits.clear();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_repeated_wait_keeps_its_deadline_and_the_join() {
        let mut watchdogs = Watchdogs::default();
        assert!(watchdogs.wait_for(Monotonic(0), NodeId(1), BootId(1), true));
        assert!(!watchdogs.wait_for(Monotonic(WAIT_MS), NodeId(1), BootId(1), false));
        assert!(watchdogs.waits()[0].1.has_joined);
        watchdogs.end_wait(NodeId(1));
        assert_eq!(watchdogs.deadline(), None);
    }
}
