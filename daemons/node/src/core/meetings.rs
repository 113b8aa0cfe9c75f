//! Passes what this node has seen of the others to its next daemon in the same boot.
//!
//! A daemon that restarts after a crash trusts its log like the daemon before it. So it must also
//! know what that daemon has seen and the log lacks.

use std::collections::BTreeSet;

use crmd::core::Now;
use crmd::core::entry::NodeRecord;
use model::NodeId;

use super::interface::Output;
use super::node_core::NodeCore;
use super::state::{Met, Return};

/// Returns the part of the saved meetings that holds on a node without a copy of the log.
pub fn without_log(saved: &str) -> String {
    let Ok(met) = serde_json::from_str::<Met>(saved) else { return String::new() };
    let met = Met {
        generation: 0,
        nodes: BTreeSet::new(),
        followed: None,
        returns: Vec::new(),
        lost_access: BTreeSet::new(),
        may_bridge: false,
        ..met
    };
    serde_json::to_string(&met).unwrap_or_default()
}

impl NodeCore {
    /// Takes over the voters that a crashed daemon has met. They continue without this node only
    /// after they have fenced it, so its restart changes nothing.
    pub(super) fn restore_met(&mut self) {
        let met = serde_json::from_str::<Met>(&self.settings.met).ok();
        let Some(met) = met.filter(|met| met.boot == self.settings.boot) else { return };
        if met.generation == self.consensus.generation().0 {
            self.consensus.restore_met(met.nodes.iter().copied());
            if met.may_bridge {
                self.remotes.inherit_bridge();
            }
        }
        self.executor.restore_followed(met.followed);
        self.peers.pings.restore_started(met.started.clone());
        self.sightings.restore(met);
    }

    /// Tells the controller and the fencer the boots that a crashed daemon has seen, once the log is loaded.
    pub(super) fn restore_returns(&mut self, now: Now) {
        let returns = self.sightings.saved().map(|met| met.returns.clone()).unwrap_or_default();
        for Return { node, recorded, boot, .. } in returns {
            if self.store.records().get(&node).is_some_and(|record| record.boot == recorded) {
                self.notify_controller(now, crmd::core::Event::BootSeen { node, boot });
                self.notify_fencer(now, stonithd::core::Event::BootSeen { node, boot });
            }
        }
    }

    /// Saves the returns that the log lacks, and the `voters` that were met with their generation.
    /// Without `voters`, the saved ones stay.
    pub(super) fn save_meetings(
        &mut self,
        voters: Option<(u64, BTreeSet<NodeId>)>,
        out: &mut Vec<Output>,
    ) {
        // The next daemon stops no resources for the saved lineage. So a node that is copying a log
        // saves its lineage only after the executor has given way to that log.
        let followed = if voters.is_some() {
            self.executor.pending_give_way().is_none().then(|| self.consensus.lineage_digest())
        } else {
            self.sightings.saved().and_then(|met| met.followed)
        };
        let may_bridge = voters.is_some() && self.may_pass_on_bridge();
        let saved = || self.sightings.saved().map(|met| (met.generation, met.nodes.clone()));
        let (generation, mut nodes) = voters.or_else(saved).unwrap_or_default();
        if !self.policy.fencing || self.is_leaving() {
            nodes.clear();
        }
        let to_return = |record: &NodeRecord| Return {
            node: record.node,
            recorded: record.boot,
            boot: self.controller.boot_to_fence(record.node),
            incarnation: self.sightings.incarnation(record.node),
        };
        let is_peer = |node| node != self.settings.me && self.settings.nodelist.contains_key(&node);
        let records = self.store.records().values();
        let outdated = records.filter(|record| is_peer(record.node) && self.has_returned(record));
        let returns = match self.sightings.saved().filter(|_| self.log.is_opening()) {
            Some(met) => met.returns.clone(),
            None => outdated.map(to_return).collect(),
        };
        let lost_access = self.sightings.lost_access().clone();
        let (boot, started) = (self.settings.boot, self.peers.pings.started().clone());
        let peers_have_fencing = !self.consensus.has_copy() && self.sightings.peers_have_fencing();
        let met = Met {
            boot,
            generation,
            nodes,
            followed,
            returns,
            lost_access,
            started,
            may_bridge,
            peers_have_fencing,
        };
        out.extend(self.sightings.save(met).map(Output::KeepMet));
    }
}
