//! Lets booted nodes with watchdogs ask the missing nodes' pcsd before they serve.
//!
//! A missing node may have continued without them. A watchdog does not end that node, so only its
//! report keeps them from starting its resources. They lose their quorum by such a report, and
//! watchdogs that were already armed would reset them after every boot.

use crmd::core::Now;
use membership::raft;
use model::NodeId;

use super::absence::PCSD_WAIT_MS;
use super::node_core::NodeCore;

impl NodeCore {
    /// Returns the absent nodes whose pcsd must be asked whether they have continued alone.
    pub fn questioned_nodes(&self) -> Vec<NodeId> {
        let asks = if self.view.quorate {
            self.policy.has_fence_device || self.has_booted_with_watchdogs()
        } else {
            // A peer has learned that it was given up, which has ended the quorum. Keep asking, so
            // that this node's status names the same cause.
            self.consensus.has_superseded_peer()
        };
        if asks { self.outdated_absent_nodes() } else { Vec::new() }
    }

    /// Returns `true` if the members have quorum and watchdogs, and have not served since they
    /// started.
    fn has_booted_with_watchdogs(&self) -> bool {
        let has_watchdogs =
            self.policy.has_watchdog || (self.policy.can_fence && !self.policy.has_fence_device);
        has_watchdogs && self.view.quorate && !self.trusts_records()
    }

    /// Delays the election while a report may still arrive. A DC would record the members as active,
    /// and they would not ask again.
    pub(super) fn update_inquiry(&mut self, now: Now) {
        let awaited =
            if self.has_booted_with_watchdogs() { self.questioned_nodes() } else { Vec::new() };
        self.sightings.note_inquired(awaited, now.monotonic + PCSD_WAIT_MS);
        // A leader has already waited for the reports, and needs this node's watchdog soon.
        let is_led = self.leadership().leader.is_some_and(|node| node != self.settings.me);
        let abstains = !is_led && self.sightings.is_inquiring(now.monotonic);
        if abstains == self.consensus.abstains() {
            return;
        }
        if !abstains {
            self.expect_watchdog(now);
        }
        self.notify_consensus(now, raft::Event::Abstain(abstains));
    }

    /// Returns `true` if sbd must not learn of this node's quorum yet, unless it already has.
    ///
    /// The node then promises no reset, so no other node relies on one.
    pub fn postpones_watchdog(&self) -> bool {
        self.consensus.abstains() || self.hold().is_some()
    }
}
