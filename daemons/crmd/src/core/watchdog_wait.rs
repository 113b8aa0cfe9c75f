//! Records the watchdogs of members, and delays the first start on a node until it reports one.
//!
//! sbd arms the watchdog a moment after the node has quorum. If the node became active before that
//! and were lost, nothing could confirm that it is off. A report can also be missing because the
//! node has failed, which takes a token to notice. So a node becomes active without a watchdog only
//! if it still responds after the wait.

use model::{BootId, NodeId};

use super::controller::Controller;
use super::entry::{RecordState, Watchdog};
use super::interface::{Effect, Now};
use super::state::WaitStage;

impl Controller {
    /// Stores the watchdog that a member reported, and writes it to the replicated log so that a
    /// later DC also knows about it.
    pub(super) fn watchdog_reported(
        &mut self,
        now: Now,
        node: NodeId,
        watchdog: Watchdog,
        out: &mut Vec<Effect>,
    ) {
        self.watchdogs.note_report(node, watchdog);
        self.record_watchdog(now, node, out);
    }

    /// Adds a member's watchdog to its record in the replicated log, if that record marks the
    /// member's current boot as `Active`, or if the watchdog is needed to fence that boot.
    pub(super) fn record_watchdog(&mut self, now: Now, node: NodeId, out: &mut Vec<Effect>) {
        let boot = self.nodes.view().members.get(&node).map(|member| member.boot);
        let is_active = |boot: &BootId| {
            let record = self.records.get(node);
            record.is_some_and(|r| r.state == RecordState::Active && r.boot == *boot)
        };
        if let Some(boot) = boot.filter(|boot| is_active(boot) || self.needs_watchdog(node, *boot))
        {
            self.propose_active(now, node, boot, false, out);
        }
    }

    /// Returns `true` if an unresponsive member may run resources in a boot that the log lacks, as it
    /// can if quorum is ignored. A fencing relies only on a watchdog in the log.
    fn needs_watchdog(&self, node: NodeId, boot: BootId) -> bool {
        self.members.get(node).is_some_and(|member| member.fault().is_some())
            && !self.remotes.contains(node)
            && self.watchdog_of(node).is_some()
            && self.records.get(node).is_none_or(|record| record.boot != boot)
            && !self.has_started_nothing(node)
    }

    /// Returns the watchdog that a member has reported since its daemon last started.
    pub(super) fn watchdog_of(&self, node: NodeId) -> Option<Watchdog> {
        if self.remotes.contains(node) {
            return self.facts().remote_watchdog(node);
        }
        let member = self.nodes.view().members.get(&node)?;
        let is_current_incarnation = |watchdog: &Watchdog| watchdog.life == member.incarnation;
        let recorded = self.records.get(node).filter(|record| record.boot == member.boot);
        let reported = self.watchdogs.reported_by(node).filter(is_current_incarnation);
        reported.or_else(|| recorded?.watchdog.filter(is_current_incarnation))
    }

    /// Returns `true` if a node must not become active yet, and begins the wait if necessary.
    pub(super) fn awaits_watchdog(
        &mut self,
        now: Now,
        (node, boot): (NodeId, BootId),
        has_joined: bool,
    ) -> bool {
        let is_empty = self.records.get(node).is_none_or(|one| one.boot != boot || !one.may_run());
        let is_expected = self.expects_watchdogs()
            && (!self.remotes.contains(node) || self.facts().wants_watchdog(node));
        if !is_empty || !is_expected || self.watchdog_of(node).is_some() {
            return false;
        }
        self.watchdogs.wait_for(now.monotonic, node, boot, has_joined)
    }

    /// At the first start with sbd, the property follows the report of this node's own watchdog.
    fn expects_watchdogs(&self) -> bool {
        self.cluster().has_watchdog_property() || self.watchdogs.expects_own()
    }

    /// Makes the nodes active that have reported their watchdog, or evidently have none.
    pub(super) fn end_watchdog_waits(&mut self, now: Now, out: &mut Vec<Effect>) {
        for (node, wait) in self.watchdogs.waits() {
            if wait.stage == WaitStage::Answered
                || self.watchdog_of(node).is_some()
                || !self.expects_watchdogs()
            {
                self.propose_active(now, node, wait.boot, wait.has_joined, out);
                self.watchdogs.end_wait(node);
            } else if let WaitStage::Due(at) | WaitStage::Asked(at) = wait.stage
                && now.monotonic >= at
            {
                // This request has no timeout: a slow response must not get the node fenced.
                self.watchdogs.note_asked(now.monotonic, node);
                self.send_join(node, out);
            }
        }
    }
}
