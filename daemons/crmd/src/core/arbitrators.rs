//! Arbitrators: nodes that vote and store the replicated log, but run no resources.
//!
//! corosync.conf only asks for a node to be an arbitrator. The request takes effect while the log
//! and the node's history show that nothing runs there. Until then the node is an ordinary one, so
//! editing the file cannot hide a resource or prevent a fencing.
//!
//! An arbitrator never gets an `Active` record, so no DC can start anything on it. The DC marks it
//! in the status section, and the scheduler leaves marked nodes out.

use model::journal::Reason;
use model::{BootId, NodeId};

use super::controller::Controller;
use super::entry::{NodeRecord, RecordState};
use super::interface::{Duty, Effect, Now};
use super::state::{MemberState, Urgency};
use super::status::{self, Presence, StatusChange};

impl Controller {
    /// Returns `true` if corosync.conf makes `node` an arbitrator, and no resource may run there.
    pub fn is_arbitrator(&self, node: NodeId) -> bool {
        self.cluster().is_arbitrator(node)
    }

    /// Records that a member runs nothing, if it is an arbitrator or has become one by a reboot.
    /// Returns `false` for an ordinary node, which needs an `Active` record instead.
    ///
    /// The record names no boot, because a `Clean` record of the current boot allows a node to
    /// leave.
    pub(super) fn record_arbitrator(
        &mut self,
        now: Now,
        (node, boot): (NodeId, BootId),
        out: &mut Vec<Effect>,
    ) -> bool {
        let has_rebooted = || {
            self.nodes.lists_as_arbitrator(node)
                && self.members.get(node).is_some_and(MemberState::has_joined)
                && self.records.get(node).is_some_and(|record| record.boot != boot)
                && self.records.proposed(node).is_none_or(|record| record.boot != boot)
                && !self.cluster().may_run_anything(node)
        };
        if !self.is_arbitrator(node) && !has_rebooted() {
            return false;
        }
        if !self.members.is_leaving(node) {
            self.propose(now, NodeRecord::new(node, BootId(0), RecordState::Clean), out);
        }
        true
    }

    /// Updates the marks in the status section. A node that was removed from corosync.conf keeps
    /// its mark until it is forgotten.
    pub(super) fn mark_arbitrators(&mut self, now: Now, out: &mut Vec<Effect>) {
        let is_marked = |node| self.section.state_of(node).is_some_and(pengine::is_arbitrator);
        let changed: Vec<(NodeId, bool)> = self
            .nodes
            .nodelist()
            .keys()
            .map(|node| (*node, self.is_arbitrator(*node)))
            .filter(|(node, is_arbitrator)| is_marked(*node) != *is_arbitrator)
            .collect();
        for (node, is_arbitrator) in changed {
            let name = self.name(node);
            let is_new = self.section.state_of(node).is_none();
            self.rewrite(out, |section| {
                if is_new {
                    let (name, presence) = (name.clone(), Presence::Down);
                    status::apply(section, &StatusChange::Node { node, name, presence });
                }
                status::mark_arbitrator(section, node, is_arbitrator);
            });
            let joined = self.members.get(node).filter(|member| member.has_joined());
            if let Some(boot) = joined.map(MemberState::boot) {
                self.propose_active(now, node, boot, false, out);
            }
            self.planning.discard_pending_plan();
            let reason = if is_arbitrator { Reason::Arbitrator } else { Reason::NoArbitrator };
            self.want_plan(now, Urgency::Now, reason(name));
        }
    }

    /// Completes the shutdown of each leaving arbitrator, because no plan contains it.
    pub(super) fn release_arbitrators(&mut self, now: Now, out: &mut Vec<Effect>) {
        let is_waiting = |node: &NodeId| {
            self.is_arbitrator(*node)
                && self.members.get(*node).is_some_and(|member| !member.is_dismissed())
                && (self.duty() != Duty::Dc || self.records.proposed(*node).is_none())
        };
        for node in self.members.leaving().filter(is_waiting).collect::<Vec<_>>() {
            self.complete_shutdown(now, node, &mut None, out);
        }
    }
}
