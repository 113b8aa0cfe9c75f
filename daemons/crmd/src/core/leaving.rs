//! Clean node shutdown. A node may leave once its resources are stopped and this fact is committed
//! to the replicated log.
//!
//! A new DC drains the nodes that have a `shutdown` attribute, but dismisses only those that have
//! asked it. A leaving daemon repeats its request, whereas the attribute can outlive that daemon.
//!
//! Two kinds of node get no such record. They may leave, but then count as lost and are fenced:
//!
//! - A node that still has a lockspace may write to shared storage.
//! - A node whose fencing waits for the end of maintenance is not probed, so its resources may be
//!   unknown.

use std::collections::BTreeSet;

use model::journal::{JournalEvent, Reason};
use model::{BootId, NodeId, Safeguard};
use pengine::status::Status;

use super::controller::Controller;
use super::entry::{NodeRecord, RecordState};
use super::interface::{Duty, Effect, Now};
use super::state::{LeaveRequest, MemberState, SHUTDOWN, TERMINATE, Urgency};

impl Controller {
    pub(super) fn leave_asked(&mut self, now: Now, node: NodeId, out: &mut Vec<Effect>) {
        if !self.decides() {
            return;
        }
        let name = self.name(node);
        match self.members.leave(node) {
            Some(LeaveRequest::Received) => return,
            Some(LeaveRequest::Inherited) => {}
            None => {
                Self::journal(now, JournalEvent::LeaveAsked { node: name.clone() }, out);
                self.set_attribute(node, SHUTDOWN, Some(now.wall.secs().to_string()), out);
            }
        }
        self.want_plan(now, Urgency::Now, Reason::LeaveAsked(name));
    }

    pub(super) fn leave_withdrawn(&mut self, now: Now, node: NodeId, out: &mut Vec<Effect>) {
        let was_leaving = self.members.stay(node);
        if let Some(member) = self.members.get_mut(node) {
            member.set_leaves_as_lost(false);
        }
        let member = self.nodes.view().members.get(&node).map(|member| member.boot);
        if let Some(boot) = member.filter(|_| self.decides()) {
            // Mark the node as `Active` in the replicated log again. Its shutdown may already have
            // been recorded there.
            self.reactivate(now, node, boot, out);
        }
        if self.decides() && (was_leaving || self.attributes.get(node, SHUTDOWN).is_some()) {
            self.set_attribute(node, SHUTDOWN, None, out);
            let name = self.name(node);
            self.want_plan(now, Urgency::Soon, Reason::LeaveWithdrawn(name));
        }
    }

    /// Records a member as active that may be recorded as shut down. A doubted one must join first:
    /// the record would end the doubt, although the node may serve under another log.
    pub(super) fn reactivate(
        &mut self,
        now: Now,
        node: NodeId,
        boot: BootId,
        out: &mut Vec<Effect>,
    ) {
        if !self.doubts.unproven().contains(&node)
            || self.members.get(node).is_some_and(MemberState::has_joined)
        {
            self.propose_active(now, node, boot, false, out);
        }
    }

    /// Revokes the clean shutdown of the nodes that must connect to a remote node before they leave.
    ///
    /// Their shutdown needs a new plan afterwards. The current one was made without their requests,
    /// or has already shut them down once.
    pub(super) fn recall_last_routers(&mut self, now: Now, out: &mut Vec<Effect>) {
        let routers = self.last_routers();
        if self.members.set_has_last_routers(!routers.is_empty()) && routers.is_empty() {
            self.want_plan(now, Urgency::Now, Reason::NoLastRouter);
        }
        for node in routers {
            let clean = self.records.get(node).filter(|one| one.state == RecordState::Clean);
            if let Some(boot) = clean.map(|record| record.boot)
                && self.records.proposed(node).is_none()
            {
                self.reactivate(now, node, boot, out);
            }
        }
    }

    /// Returns `true` if a leaving node waits for the revocation of its clean shutdown.
    /// One that has not asked this DC may have the permission of an earlier DC.
    pub(super) fn can_recall(&self, node: NodeId) -> bool {
        self.members.has_asked_to_leave(node)
            && !self.is_dismissed(node)
            && self.last_routers().contains(&node)
    }

    /// Returns the leaving nodes that must stay until a remote node has a connection.
    pub fn last_routers(&self) -> Vec<NodeId> {
        self.facts().last_routers()
    }

    /// Takes back a permission to leave that has not been passed on to its node.
    pub(super) fn permission_returned(&mut self, node: NodeId) {
        if let Some(member) = self.members.get_mut(node) {
            member.recall();
        }
    }

    /// Executes a plan's shutdown action by proposing to the replicated log that the node has shut
    /// down cleanly (`Clean`). The node may leave once that entry is committed.
    pub(super) fn complete_shutdown(
        &mut self,
        now: Now,
        node: NodeId,
        status: &mut Option<Status>,
        out: &mut Vec<Effect>,
    ) {
        let has_asked = self.members.has_asked_to_leave(node);
        let Some(member) = self.nodes.view().members.get(&node).filter(|_| has_asked) else {
            return;
        };
        let (boot, incarnation) = (member.boot, Some(member.incarnation));
        if self.duty() == Duty::Coordinator {
            // Let the node leave at once. A coordinator (the DC's stand-in without quorum) cannot
            // record the clean shutdown in the replicated log, so the other nodes will have to
            // fence the node.
            self.may_leave(now, node, out);
            return;
        }
        let has_lockspace =
            self.lock_holders.contains(node) && Safeguard::LockHolderNeverClean.is_enabled();
        // The scheduler ignores `terminate` on a node that shuts down. Such a node must still be
        // fenced, because it may hold locks of a log that was given up.
        let surrenders = self.config.options().fencing
            && self.attributes.get(node, TERMINATE).is_some_and(model::is_true);
        let is_lost = has_lockspace || surrenders || self.is_unclean_member(now, node, status);
        if let Some(member) = self.members.get_mut(node) {
            member.set_leaves_as_lost(is_lost);
        }
        if !is_lost {
            let left_running = self.find_left_running(now, (node, boot), status);
            let clean = NodeRecord::new(node, boot, RecordState::Clean);
            // A doubt about the node's storage access lasts as long as its resources run.
            let unfencing = self.config.options().unfencing;
            let is_cut = |one: &&NodeRecord| {
                one.may_be_cut_off() || (unfencing && one.state == RecordState::Fenced)
            };
            let doubted = (self.records.proposed(node).into_iter().chain(self.records.get(node)))
                .filter(|one| one.boot == boot && !left_running.is_empty())
                .find(is_cut);
            let proof = doubted.map(|one| one.proof.clone()).unwrap_or_default();
            self.propose(now, NodeRecord { left_running, incarnation, proof, ..clean }, out);
        }
        self.release_leavers(now, out);
    }

    /// Returns `true` if the scheduler would fence a cluster node outside maintenance.
    fn is_unclean_member(&self, now: Now, node: NodeId, status: &mut Option<Status>) -> bool {
        let id = node.to_string();
        self.config.options().fencing
            && !self.remotes.contains(node)
            && (status.get_or_insert_with(|| self.read_status(now)).nodes.iter())
                .any(|one| one.id == id && one.unclean)
    }

    /// Returns `true` if a node leaves without a record of its clean shutdown.
    fn leaves_as_lost(&self, node: NodeId) -> bool {
        self.members.get(node).is_some_and(MemberState::leaves_as_lost)
    }

    /// Returns `true` if a member's current daemon has been permitted to leave.
    pub fn is_dismissed(&self, node: NodeId) -> bool {
        self.members.get(node).is_some_and(MemberState::is_dismissed)
    }

    /// Returns `true` if a node's clean shutdown is proposed to the replicated log. The node must
    /// then join no lockspace.
    pub fn is_becoming_clean(&self, node: NodeId) -> bool {
        self.records.proposed(node).is_some_and(|record| record.state == RecordState::Clean)
    }

    pub(super) fn lock_holders_changed(&mut self, now: Now, nodes: BTreeSet<NodeId>) {
        let new = self.lock_holders.replace(nodes);
        if let Some(node) =
            new.into_iter().find(|node| !self.nodes.view().members.contains_key(node))
        {
            let reason = Reason::LostWithLockspace(self.name(node));
            self.want_plan(now, Urgency::Now, reason);
        }
    }

    /// Allows each leaving node to shut down once its clean shutdown (a `Clean` record) is
    /// committed to the replicated log.
    ///
    /// Each departure may cost quorum, so no node leaves while another `Clean` record is
    /// uncommitted. If all members are leaving, all must be `Clean` first. The last routers of a
    /// remote node stay.
    pub(super) fn release_leavers(&mut self, now: Now, out: &mut Vec<Effect>) {
        let clean = |node: &NodeId| {
            let is_recorded = self.records.get(*node).is_some_and(|record| {
                record.state == RecordState::Clean && self.nodes.view().has_boot(*node, record.boot)
            });
            // A later plan may be stopping what the record lists, and then records the node again.
            self.records.proposed(*node).is_none()
                && !self.has_operation_on(*node)
                && (is_recorded || self.leaves_as_lost(*node))
        };
        let mut members = self.nodes.cluster_view().members.keys();
        let all_leave = members.clone().all(|node| self.members.is_leaving(*node));
        if self.records.has_proposed_clean() || (all_leave && !members.all(clean)) {
            return;
        }
        // Release the local node last, because it must still tell the other nodes that they may
        // leave.
        let me = self.identity.me;
        let mut free: Vec<NodeId> = self.members.leaving().filter(clean).collect();
        let routers = self.last_routers();
        free.retain(|node| self.has_daemon_asked_to_leave(*node) && !routers.contains(node));
        free.sort_by_key(|node| *node == me);
        for node in free {
            self.may_leave(now, node, out);
        }
    }

    /// Returns `true` if a member's current daemon has asked this DC, or the one that recorded its
    /// clean shutdown.
    fn has_daemon_asked_to_leave(&self, node: NodeId) -> bool {
        let recorded = self.records.get(node).and_then(|record| record.incarnation);
        self.members.has_asked_to_leave(node)
            || self
                .nodes
                .view()
                .members
                .get(&node)
                .is_some_and(|one| recorded == Some(one.incarnation))
    }

    pub(super) fn handle_clean_record(
        &mut self,
        now: Now,
        record: &NodeRecord,
        out: &mut Vec<Effect>,
    ) {
        let node = record.node;
        let is_deleted = self.remotes.get(node).is_some_and(|remote| !remote.is_listed());
        if !self.nodes.view().members.contains_key(&node) && !is_deleted {
            self.mark_down(node, out);
            self.show_left_running(node, out);
            self.want_plan(now, Urgency::Soon, Reason::Left(self.name(node)));
        }
    }

    pub(super) fn may_leave(&mut self, now: Now, node: NodeId, out: &mut Vec<Effect>) {
        if self.members.get_mut(node).is_some_and(MemberState::dismiss) {
            Self::journal(now, JournalEvent::MayLeave { node: self.name(node) }, out);
            out.push(Effect::MayLeave { node });
        }
    }
}
