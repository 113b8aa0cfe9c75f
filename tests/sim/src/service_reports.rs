//! Simulates the requests by which booted nodes learn from pcsd that the cluster is in service on
//! an absent node.
//!
//! As in the I/O layer, a node daemon sends a request at one periodic check and collects the
//! response at the next one. A report is therefore about a second old, or older after a pause.

use model::NodeId;
use node::core::Input;

use crate::invariants::service_holds::held_for;
use crate::world::World;

impl World {
    /// Passes the responses to the last requests to the main loop.
    pub(crate) fn collect_service_reports(&mut self, node: NodeId, life: u64) {
        let Some(daemon) = self.daemon_of(node, life) else { return };
        let was_held = held_for(&daemon.core).is_some();
        let mut serving = std::mem::take(&mut daemon.service_reports);
        serving.retain(|other| !daemon.core.view().members.contains_key(other));
        for other in serving {
            self.note(|| format!("n{node} learns that the cluster is in service on n{other}"));
            self.input(node, life, Input::InService(other));
        }
        let held = self.daemon_of(node, life).and_then(|daemon| held_for(&daemon.core));
        if let Some(other) = held.filter(|_| !was_held) {
            self.note(|| format!("n{node} holds for n{other}"));
            self.counts.service_holds += 1;
        }
    }

    /// Asks the pcsd of each node that has precedence. The I/O layer passes on one conclusion of a
    /// response, so the nodes in `concluded` are left out.
    pub(crate) fn ask_for_service(&mut self, node: NodeId, life: u64, concluded: &[NodeId]) {
        let now = self.now;
        let Some(daemon) = self.daemon_of(node, life) else { return };
        let mut asked: Vec<NodeId> = daemon.core.settings().nodelist.keys().copied().collect();
        asked.retain(|other| daemon.core.has_precedence(*other) && !concluded.contains(other));
        asked.retain(|other| self.reaches_pcsd(node, *other) && self.reports_service(*other));
        let Some(daemon) = self.daemon_of(node, life) else { return };
        daemon.service_seen_at.extend(asked.iter().map(|other| (*other, now)));
        daemon.service_reports = asked;
    }

    /// Returns `true` if the main loop of `node` tells its pcsd that its partition is in service. A
    /// paused main loop does not respond.
    pub(crate) fn reports_service(&self, node: NodeId) -> bool {
        self.hosts.get(&node).and_then(|host| host.core.as_ref()).is_some_and(|daemon| {
            let core = &daemon.core;
            // This is `LiveInfo::is_in_service`.
            let can_act =
                core.view().quorate && core.dc().is_some() && core.leadership().leader == core.dc();
            daemon.left_in_order.is_none()
                && daemon.frozen_until.max(daemon.stalled_until) <= self.now
                && ((can_act && core.hold().is_none()) || core.serves_without_quorum())
        })
    }
}
