//! Delays the first start on a joining node until it has reported its watchdog.
//!
//! sbd arms the watchdog a moment after the node has quorum. If the node became active before that
//! and were lost, nothing could confirm that it is off.

use model::{BootId, Monotonic, NodeId};

use super::controller::Controller;
use super::interface::{Effect, Now};

/// The longest wait, after which a node is taken to have no watchdog.
const WAIT_MS: u64 = 3_000;

/// A postponed call of [`Controller::propose_active`].
#[derive(Clone, Copy, Debug)]
pub(super) struct WatchdogWait {
    pub(super) until: Monotonic,
    boot: BootId,
    has_joined: bool,
}

impl Controller {
    /// Returns `true` if a node must not become active yet, and begins the wait if necessary.
    pub(super) fn awaits_watchdog(
        &mut self,
        now: Now,
        (node, boot): (NodeId, BootId),
        has_joined: bool,
    ) -> bool {
        let is_empty = self.records.get(node).is_none_or(|one| one.boot != boot || !one.may_run());
        let is_expected = self.has_watchdog_property()
            && (!self.remotes.contains(node) || self.wants_watchdog(node));
        if !is_empty || !is_expected || self.watchdog_of(node).is_some() {
            return false;
        }
        let new = WatchdogWait { until: now.monotonic + WAIT_MS, boot, has_joined };
        let wait = self.watchdog_waits.entry(node).or_insert(new);
        (wait.boot, wait.has_joined) = (boot, wait.has_joined || has_joined);
        now.monotonic < wait.until
    }

    /// Makes the nodes active that have reported their watchdog or have run out of time.
    pub(super) fn end_watchdog_waits(&mut self, now: Now, out: &mut Vec<Effect>) {
        for (node, wait) in self.watchdog_waits.clone() {
            if now.monotonic >= wait.until || self.watchdog_of(node).is_some() {
                self.propose_active(now, node, wait.boot, wait.has_joined, out);
                self.watchdog_waits.remove(&node);
            }
        }
    }
}
