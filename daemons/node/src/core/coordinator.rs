//! Chooses the coordinator of a partition without quorum.
//!
//! It is the member with the newest configuration, because an older one may lack a maintenance mode
//! or a policy. Among equals, the lowest ID wins. The lowest ID also wins if any member reports no
//! configuration for the current view, as earlier versions do. A member that misses the responses of
//! another one withdraws its report, so that all come to the same choice.

use std::cmp::Reverse;

use cib::versions::Version;
use crmd::core::{Event, Now};
use model::{Member, NodeId};

use super::interface::Output;
use super::node_core::NodeCore;
use super::peer_reports::Candidacy;

impl NodeCore {
    /// Returns the member that coordinates this partition if it has no quorum.
    ///
    /// While the cluster is in service elsewhere, this node does not take that role, and does not
    /// wait for a coordinator when it leaves.
    pub(super) fn coordinator(&self) -> Option<NodeId> {
        let rank = |node: &NodeId| {
            let candidacy = match *node == self.settings.me {
                true => self.mandate.candidacy(),
                false => self.peers.reports.get(*node)?.candidacy,
            };
            Some((candidacy.filter(|one| one.view == self.view.number)?.version, Reverse(*node)))
        };
        let best =
            self.view.members.keys().try_fold(None, |best, node| Some(best.max(Some(rank(node)?))));
        let chosen = best.flatten().map(|(_, Reverse(node))| node).or(self.view.lowest())?;
        let is_held = (chosen == self.settings.me || self.is_leaving())
            && (self.serving_node().is_some()
                || self.current_report(chosen).is_some_and(|report| report.is_held));
        (!is_held).then_some(chosen)
    }

    /// Tells the controller the boot of a coordinator that starts resources. The controller's view
    /// lacks that member while its earlier boot is still being fenced.
    pub(super) fn publish_coordinator_boot(&mut self, now: Now) {
        let coordinator = self.starts_without_log().then(|| self.coordinator()).flatten();
        if let Some(&Member { id: node, boot, .. }) =
            coordinator.and_then(|node| self.view.members.get(&node))
            && self.controller.boot_to_fence(node) != boot
        {
            self.notify_controller(now, Event::BootSeen { node, boot });
        }
    }

    /// Tells the members how new this node's configuration is, if that or the view has changed.
    pub(super) fn publish_candidacy(&mut self, out: &mut Vec<Output>) {
        let has_choice = !self.view.quorate && self.view.members.len() > 1;
        let candidacy =
            (has_choice && self.peers.pings.silent_peers().next().is_none()).then(|| {
                let Version { admin_epoch, epoch, .. } = Version::of(self.store.committed());
                // A node that waits for a copy of the log already has its lineage.
                let promotion = if epoch > 0 { self.consensus.last_promotion() } else { 0 };
                Candidacy { view: self.view.number, version: (promotion, admin_epoch, epoch) }
            });
        if self.mandate.note_candidacy(candidacy) && has_choice {
            for node in self.others() {
                self.respond_to_ping(node, out);
            }
        }
    }
}
