//! Lets a cluster with watchdogs continue without a node that was lost before it joined the DC.
//!
//! The log has no watchdog for such a boot, so the host may still be up. But resources start only
//! in a boot that the log records as active, and a committed record is in the log of at least one
//! of any half of the voters. If none of them has such a record without a watchdog, the node has
//! either started nothing or is reset, and it counts as off after the usual time.
//!
//! The lost node must not conclude from being alive that the others have waited for it. So a node
//! that loses quorum before its boot is recorded can no longer continue as half of the voters.

use std::collections::BTreeSet;

use crmd::core::Now;
use crmd::core::entry::{Entry, NodeRecord, RecordState};
use crmd::core::interface::Duty;
use membership::core::quorum::EvenSplit;
use model::NodeId;

use super::node_core::NodeCore;
use super::peer_reports::Guarded;
use super::store;

impl NodeCore {
    /// Tells the fencer which absent nodes have started nothing in their last boot.
    pub(super) fn watch_unjoined_boots(&mut self, now: Now) {
        let mut boots = BTreeSet::new();
        if self.policy.has_watchdog && self.view.members.len() < self.settings.nodelist.len() {
            if self.may_have_been_written_off(now) {
                self.consensus.forget_absent_peers();
            }
            let unjoined = self.store.records().values().filter(|one| self.is_unjoined(one));
            boots.extend(unjoined.map(|one| (one.node, self.controller.boot_to_fence(one.node))));
        }
        if boots != *self.fencer.unjoined_boots() {
            self.notify_fencer(now, stonithd::core::Event::UnjoinedBoots(boots));
        }
    }

    fn may_have_been_written_off(&self, now: Now) -> bool {
        let own = self.store.records().get(&self.settings.me);
        (!self.view.quorate || self.listening.is_active(now.monotonic))
            && own.is_some_and(|own| own.boot != self.settings.boot || !own.may_run())
            && !self.jobs.is_behind()
            && self.consensus.applied_index() >= self.consensus.committed_index()
    }

    fn is_unjoined(&self, record: &NodeRecord) -> bool {
        let node = record.node;
        let is_empty = match record.state {
            _ if record.boot != self.controller.boot_to_fence(node) => true,
            RecordState::Clean => record.left_running.is_empty(),
            // A device may have cut off only the storage.
            RecordState::Fenced => !self.policy.has_fence_device,
            RecordState::Active | RecordState::Condemned => false,
        };
        is_empty
            && self.settings.nodelist.contains_key(&node)
            && !self.view.members.contains_key(&node)
            && !self.is_doubted(record)
            && self.knows_all_starts(node)
            && !self.may_run_unguarded(node)
    }

    /// Returns `true` if `absent` cannot have started resources unknown to this node's log.
    fn knows_all_starts(&self, absent: NodeId) -> bool {
        let agrees = |member: &NodeId| {
            let guarded = self.peers.reports.get(*member).and_then(|one| one.guarded.as_ref());
            guarded.is_some_and(|one| one.view == self.view.number && one.nodes.contains(&absent))
        };
        let is_only_half = || {
            *self.small_quorum.even_split() != EvenSplit::Both
                && self.is_survivor()
                && self.others().iter().all(agrees)
        };
        !self.policy.ignores_quorum
            && !self.going_alone.starts_alone()
            && (self.duty() == Duty::Dc || is_only_half())
    }

    /// Returns `true` if an entry of this node's log, committed or not, may let a node run
    /// resources without a watchdog.
    fn may_run_unguarded(&self, node: NodeId) -> bool {
        let is_unguarded =
            |one: &NodeRecord| one.node == node && one.may_run() && one.watchdog.is_none();
        let boot = self.controller.boot_to_fence(node);
        let mut pending = self.consensus.unapplied().filter_map(|data| store::decode(data).ok());
        self.jobs.is_behind()
            || self
                .store
                .records()
                .get(&node)
                .is_some_and(|one| one.boot == boot && is_unguarded(one))
            || pending.any(|entry| matches!(entry, Entry::Node(one) if is_unguarded(&one)))
    }

    /// Returns the value for [`super::peer_reports::PeerReport::guarded`].
    pub(super) fn guarded_nodes(&self) -> Option<Guarded> {
        (self.policy.has_watchdog && self.log_stopped().is_none()).then(|| {
            let absent = self.absent_nodes().into_iter();
            let nodes = absent.filter(|node| !self.may_run_unguarded(*node)).collect();
            Guarded { view: self.view.number, nodes }
        })
    }
}
