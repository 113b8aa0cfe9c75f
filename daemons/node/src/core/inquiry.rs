//! Lets booted nodes with watchdogs ask the missing nodes' pcsd before they serve.
//!
//! A missing node may have continued without them. A watchdog does not end that node, so only its
//! report keeps them from starting its resources. They lose their quorum by such a report, and
//! watchdogs that were already armed would reset them after every boot.
//!
//! The wait has a deadline, because the node may be off for good. It has none for a node whose
//! heartbeats arrive with another key: that node runs, and no membership will end the split.

use crmd::core::Now;
use membership::raft;
use model::NodeId;

use super::absence::{IN_SERVICE_MS, PCSD_WAIT_MS};
use super::host_facts::FACTS_INTERVAL_MS;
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

    /// Returns `true` if an absent node runs with another key, and must be asked whether it serves.
    ///
    /// Members that already serve ask, too. If they were given up, their watchdogs end the split.
    pub fn is_rival(&self, node: NodeId) -> bool {
        self.sightings.inquiry.has_other_key(node)
            && self.view.quorate
            && self.policy.fencing
            // Otherwise the members would serve, and be reset again, after every boot.
            && !self.trusts_missing_nodes()
            && self.has_watchdogs()
            && !self.policy.has_fence_device
    }

    fn has_watchdogs(&self) -> bool {
        self.policy.has_watchdog || (self.policy.can_fence && !self.policy.has_fence_device)
    }

    /// Returns `true` if the members have quorum and watchdogs, and have not served since they
    /// started.
    fn has_booted_with_watchdogs(&self) -> bool {
        self.has_watchdogs() && self.view.quorate && !self.trusts_records()
    }

    /// Returns the rival for whose report the election waits without a deadline.
    pub(super) fn awaited_rival(&self) -> Option<NodeId> {
        self.sightings.inquiry.awaited().find(|node| self.is_rival(*node))
    }

    /// Handles [`super::Input::NotServing`].
    pub(super) fn note_not_serving(&mut self, now: Now, node: NodeId) {
        self.sightings.inquiry.note_not_serving(node, now.monotonic + PCSD_WAIT_MS);
    }

    /// Delays the election while a report may still arrive. A DC would record the members as active,
    /// and they would not ask again.
    pub(super) fn update_inquiry(&mut self, now: Now) {
        let awaited =
            if self.has_booted_with_watchdogs() { self.questioned_nodes() } else { Vec::new() };
        // A starting daemon reports other keys only after one token.
        let wait_ms = PCSD_WAIT_MS.max(self.settings.token_ms + 2 * FACTS_INTERVAL_MS);
        self.sightings.inquiry.set_asked(awaited, now.monotonic + wait_ms);
        // A rival's silence or denial must outlast an election or a restart of its daemon.
        self.sightings.inquiry.update(now.monotonic, now.monotonic + IN_SERVICE_MS);
        // A leader has already waited for the reports, and needs this node's watchdog soon.
        let is_led = self.leadership().leader.is_some_and(|node| node != self.settings.me);
        let is_early = self.sightings.inquiry.is_before_deadline(now.monotonic);
        let abstains = !is_led && (is_early || self.awaited_rival().is_some());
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
