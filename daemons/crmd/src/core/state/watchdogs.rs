//! The watchdogs of the members, and the waits for those that are not reported yet.

use std::collections::BTreeMap;

use model::{BootId, Monotonic, NodeId};

use crate::core::entry::Watchdog;

/// The time within which a node with sbd reports its watchdog.
const WAIT_MS: u64 = 3_000;

/// The progress of the wait for a node's watchdog.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::core) enum WaitStage {
    /// The report is due at this time.
    Due(Monotonic),
    /// The report is overdue, and the node was asked for a sign of life. It is asked again at
    /// this time.
    Asked(Monotonic),
    /// The node has responded, so it is taken to have no watchdog.
    Answered,
}

/// A postponed proposal that a node is active.
#[derive(Clone, Copy, Debug)]
pub(in crate::core) struct WatchdogWait {
    pub(in crate::core) stage: WaitStage,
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
        let due = |wait: &WatchdogWait| match wait.stage {
            WaitStage::Due(at) | WaitStage::Asked(at) => Some(at),
            WaitStage::Answered => None,
        };
        self.waits.values().filter_map(due).chain(self.own_due).min()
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

    /// Begins or continues the wait for a node's watchdog. Returns `false` if it is over.
    pub(in crate::core) fn wait_for(
        &mut self,
        now: Monotonic,
        node: NodeId,
        boot: BootId,
        has_joined: bool,
    ) -> bool {
        let new = WatchdogWait { stage: WaitStage::Due(now + WAIT_MS), boot, has_joined };
        let wait = self.waits.entry(node).or_insert(new);
        (wait.boot, wait.has_joined) = (boot, wait.has_joined || has_joined);
        wait.stage != WaitStage::Answered
    }

    pub(in crate::core) fn note_asked(&mut self, now: Monotonic, node: NodeId) {
        self.waits.entry(node).and_modify(|wait| wait.stage = WaitStage::Asked(now + WAIT_MS));
    }

    /// Gives a restarted node daemon the whole time for its report.
    pub(in crate::core) fn restart_wait(&mut self, now: Monotonic, node: NodeId) {
        self.waits.entry(node).and_modify(|wait| wait.stage = WaitStage::Due(now + WAIT_MS));
    }

    /// Records a node's response to a join request, which counts only if the report is overdue.
    pub(in crate::core) fn note_response(&mut self, node: NodeId) {
        if let Some(wait) = self.waits.get_mut(&node)
            && matches!(wait.stage, WaitStage::Asked(_))
        {
            wait.stage = WaitStage::Answered;
        }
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
        watchdogs.note_response(NodeId(1));
        assert!(watchdogs.wait_for(Monotonic(WAIT_MS), NodeId(1), BootId(1), false));
        assert_eq!(watchdogs.deadline(), Some(Monotonic(WAIT_MS)));
        watchdogs.note_asked(Monotonic(WAIT_MS), NodeId(1));
        watchdogs.restart_wait(Monotonic(WAIT_MS), NodeId(1));
        watchdogs.note_response(NodeId(1));
        assert_eq!(watchdogs.waits()[0].1.stage, WaitStage::Due(Monotonic(2 * WAIT_MS)));
        watchdogs.note_asked(Monotonic(2 * WAIT_MS), NodeId(1));
        watchdogs.note_response(NodeId(1));
        assert!(!watchdogs.wait_for(Monotonic(WAIT_MS), NodeId(1), BootId(1), false));
        assert!(watchdogs.waits()[0].1.has_joined);
        watchdogs.end_wait(NodeId(1));
        assert_eq!(watchdogs.deadline(), None);
    }
}
