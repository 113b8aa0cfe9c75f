//! Follows the changes that are given up when a log is promoted, or when two logs meet again.

use cib::Element;
use membership::raft::last_promotion;
use model::{Generation, NodeId};

use crate::host::DaemonInstance;
use crate::invariants::kept_writes;
use crate::world::World;

impl World {
    /// Gives up the changes that the new DC lacks, if its log was promoted with permission.
    pub(crate) fn observe_promotion(&mut self, dc: NodeId) {
        let is_permitted = self.operator.has_given_up || self.setting.starts_alone;
        let Some(host) = self.hosts.get(&dc).filter(|_| is_permitted) else { return };
        let promotion = Generation(host.disk.read().as_ref().map_or(0, last_promotion));
        let Some(daemon) = host.core.as_ref().filter(|_| promotion > self.operator.promotion)
        else {
            return;
        };
        self.operator.promotion = promotion;
        let command = self.operator.command.as_ref().filter(|command| command.node == dc);
        self.client.keep_only(|write| {
            kept_writes::has(daemon.core.store().committed(), write)
                || command.is_some_and(|one| one.kept.contains(&write))
        });
        self.repeat_given_up_requests();
    }

    /// Returns `true` if the log of `node` may have to give way to that of another partition.
    pub(crate) fn may_be_superseded(&self, node: NodeId) -> bool {
        let daemon = |node: NodeId| self.hosts.get(&node)?.core.as_ref();
        // A node with a full disk passes requests to the DC without comparing their logs.
        let stopped = daemon(node).filter(|one| one.core.log_stopped().is_some());
        daemon(stopped.and_then(|one| one.core.dc()).unwrap_or(node)).is_some_and(|daemon| {
            daemon.core.consensus().generation() < self.operator.promotion
                || self.may_have_rival(daemon)
        })
    }

    /// Returns `true` if both sides of a split without fencing may have continued.
    pub(crate) fn may_have_rival(&self, daemon: &DaemonInstance) -> bool {
        let lineage = daemon.core.consensus().lineage();
        self.causes.is_split_unfenced()
            && (daemon.conf.is_two_node(&self.setting) || lineage.iter().any(|one| one.unlicensed))
    }

    /// Records that a node has saved `document` for the operator and discards its log.
    pub(crate) fn observe_archive(&mut self, document: &Element) {
        self.counts.reunions += 1;
        self.client.divergent.retain(|write| !kept_writes::has(document, *write));
        if self.operator.promotion > Generation::default() || self.setting.splits_unfenced {
            self.repeat_given_up_requests();
        }
    }

    fn repeat_given_up_requests(&mut self) {
        self.ticket.loss = None;
        self.causes.note_fault();
        self.client.repeat_requests();
    }
}
