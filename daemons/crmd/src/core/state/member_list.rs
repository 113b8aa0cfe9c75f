//! Tracks the join of each member, in which the DC requests the member's operation history.

use std::collections::{BTreeMap, BTreeSet};

use model::{BootId, ExecutorId, Incarnation, Member, Monotonic, NodeId, WallTime};

use crate::core::interface::{Fault, Now};

/// The time to wait for a join response before continuing without it. Executors respond from
/// memory, so a healthy node needs only a fraction of this.
const JOIN_TIMEOUT_MS: u64 = 500;

/// The interval between join requests to an unresponsive member.
const JOIN_RETRY_MS: u64 = 2_000;

/// The retry delay after an executor refuses a command because it believes that there is no quorum.
/// The daemon on the executor's node is about to tell it otherwise.
const HOLD_MS: u64 = 500;

/// The attribute that marks a node as shutting down. A lost node must not keep it, because the
/// scheduler would consider the node cleanly stopped.
pub const SHUTDOWN: &str = "shutdown";

/// The node attribute that makes the scheduler fence a member.
pub const TERMINATE: &str = "terminate";

/// The state of a member that has been sent a join request.
#[derive(Clone, Debug)]
pub(in crate::core) struct MemberState {
    boot: BootId,
    incarnation: Incarnation,
    /// The time at which the member joined the membership, as seen by this node.
    since: WallTime,
    /// The time at which the pending `Join` request was sent.
    asked: Option<Monotonic>,
    /// The sequence number of the last `Join` request, until the response to it arrives.
    open_join: Option<u64>,
    /// `true` if the member's operation history has been received.
    joined: bool,
    /// `true` if the join request has timed out.
    silent: bool,
    /// The reason why the member is unresponsive. It is set once the DC has stopped waiting for the
    /// member to recover.
    fault: Option<Fault>,
    /// The ID of the member's executor that reported last, and the highest report number received
    /// from it. A restarted executor has a new ID and restarts the numbering.
    last_report: (Option<ExecutorId>, u64),
    /// `true` if the member's executor has restarted and its resources have not been probed since.
    has_new_executor: bool,
    /// Commands for this member are held back until this time, because its executor refused a
    /// command for lack of quorum.
    held_until: Option<Monotonic>,
    /// `true` if the member's shutdown is recorded in the replicated log. The member's only
    /// remaining step is to leave the membership.
    dismissed: bool,
    /// `true` if the member's shutdown is complete, but cannot be recorded as clean.
    leaves_as_lost: bool,
    /// `true` if this boot was fenced while it was a member. The log need not show that: a
    /// coordinator cannot write to it, and a repeated fencing leaves the record as it is.
    was_fenced: bool,
}

impl MemberState {
    pub(in crate::core) fn boot(&self) -> BootId {
        self.boot
    }

    pub(in crate::core) fn since(&self) -> WallTime {
        self.since
    }

    /// Returns `true` if the member's history has been received, even if the member no longer
    /// responds.
    pub(in crate::core) fn has_joined(&self) -> bool {
        self.joined
    }

    /// Returns `true` if the member has ever sent this DC a history of its current boot.
    pub(in crate::core) fn has_reported(&self) -> bool {
        self.last_report.0.is_some()
    }

    /// Returns `true` if the last join request has no response yet.
    pub(in crate::core) fn awaits_history(&self) -> bool {
        self.asked.is_some() || self.open_join.is_some()
    }

    /// Returns `true` if the join request has timed out.
    pub(in crate::core) fn is_silent(&self) -> bool {
        self.silent
    }

    pub(in crate::core) fn fault(&self) -> Option<Fault> {
        self.fault
    }

    /// Records why the member is unresponsive, once the DC has stopped waiting for it to recover.
    /// Returns `false` if a fault was already recorded.
    pub(in crate::core) fn set_fault(&mut self, fault: Fault) -> bool {
        self.fault.replace(fault).is_none()
    }

    /// Returns `true` if the member has joined and still responds.
    pub(in crate::core) fn is_responsive(&self) -> bool {
        self.joined && !self.silent
    }

    /// Returns `true` if commands for the member must be held back, because its join response is
    /// still awaited or its executor recently refused a command for lack of quorum.
    pub(in crate::core) fn is_joining(&self) -> bool {
        (!self.joined && !self.silent) || self.held_until.is_some()
    }

    /// Returns `true` if the member has been allowed to leave.
    pub(in crate::core) fn is_dismissed(&self) -> bool {
        self.dismissed
    }

    /// Allows the member to leave. Returns `false` if it was already allowed to.
    pub(in crate::core) fn dismiss(&mut self) -> bool {
        !std::mem::replace(&mut self.dismissed, true)
    }

    /// Ends the member's permission to leave.
    pub(in crate::core) fn recall(&mut self) {
        self.dismissed = false;
    }

    pub(in crate::core) fn leaves_as_lost(&self) -> bool {
        self.leaves_as_lost
    }

    pub(in crate::core) fn set_leaves_as_lost(&mut self, leaves_as_lost: bool) {
        self.leaves_as_lost = leaves_as_lost;
    }

    /// Returns `true` if this boot was fenced while it was a member, and not unfenced since.
    pub(in crate::core) fn was_fenced(&self) -> bool {
        self.was_fenced
    }

    pub(in crate::core) fn note_fenced(&mut self, boot: BootId) {
        self.was_fenced |= boot == self.boot;
    }

    /// Forgets a fencing that may be undone. Returns `true` if there was one.
    pub(in crate::core) fn forget_fencing(&mut self) -> bool {
        std::mem::take(&mut self.was_fenced)
    }

    /// Records that a join request was sent to the member.
    pub(in crate::core) fn note_join_sent(&mut self, now: Monotonic) {
        self.asked = Some(now);
    }

    pub(in crate::core) fn note_join_sequence(&mut self, sequence: u64) {
        self.open_join = Some(sequence);
    }

    /// Holds back commands for the member for `HOLD_MS`.
    pub(in crate::core) fn hold(&mut self, now: Monotonic) {
        self.held_until = Some(now + HOLD_MS);
    }

    /// Marks the member as unresponsive. Returns `false` if it already was.
    pub(in crate::core) fn give_up(&mut self, now: Monotonic) -> bool {
        self.asked = Some(now);
        !std::mem::replace(&mut self.silent, true)
    }

    /// Marks the member as unresponsive because its executor takes commands from another
    /// controller. Returns `false` if the member was already unresponsive.
    pub(in crate::core) fn shut_out(&mut self, now: Monotonic) -> bool {
        let first = self.give_up(now);
        self.joined &= !first;
        first
    }

    /// Records the response to the join with the sequence number `asked_at`. Returns `true` if the
    /// member had not joined yet or was unresponsive.
    pub(in crate::core) fn record_join_response(
        &mut self,
        executor: ExecutorId,
        asked_at: u64,
    ) -> bool {
        let first = !self.is_responsive();
        self.open_join.take_if(|last| asked_at >= *last);
        if self.last_report.0 != Some(executor) {
            self.has_new_executor = self.last_report.0.is_some();
            self.last_report = (Some(executor), 0);
        }
        (self.joined, self.silent, self.asked) = (true, false, None);
        self.fault = None;
        first
    }

    /// Records the sequence number of a report from the member's executor. Returns `false` if the
    /// report is a duplicate.
    pub(in crate::core) fn record_report(&mut self, report: u64) -> bool {
        let is_new = report > self.last_report.1;
        self.last_report.1 = self.last_report.1.max(report);
        is_new
    }

    /// Returns the time at which the pending join request times out.
    fn join_deadline(&self) -> Option<Monotonic> {
        let timeout = if self.silent { JOIN_RETRY_MS } else { JOIN_TIMEOUT_MS };
        self.asked.map(|asked| asked + timeout)
    }
}

/// The way in which this node has learned of a shutdown request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::core) enum LeaveRequest {
    /// From the `shutdown` attribute, which an earlier daemon of that node may have left behind.
    Inherited,
    /// From the node's current daemon.
    Received,
}

/// The members that have been sent a join request, and the nodes that are shutting down.
#[derive(Clone, Debug, Default)]
pub(in crate::core) struct Members {
    asked: BTreeMap<NodeId, MemberState>,
    leaving: BTreeMap<NodeId, LeaveRequest>,
    has_last_routers: bool,
}

impl Members {
    /// Records that a join request was sent to a member. Returns the time at which it joined the
    /// membership.
    pub(in crate::core) fn invite(&mut self, now: Now, member: &Member) -> WallTime {
        let before = self.asked.get(&member.id).filter(|state| state.boot == member.boot);
        let since = before.map_or(now.wall, |state| state.since);
        let state = MemberState {
            boot: member.boot,
            incarnation: member.incarnation,
            since,
            asked: Some(now.monotonic),
            open_join: None,
            joined: false,
            silent: false,
            fault: None,
            last_report: before.map_or((None, 0), |state| state.last_report),
            has_new_executor: before.is_some_and(|state| state.has_new_executor),
            held_until: None,
            dismissed: false,
            leaves_as_lost: false,
            was_fenced: before.is_some_and(|state| state.was_fenced),
        };
        self.asked.insert(member.id, state);
        since
    }

    /// Removes a node that has left the membership.
    pub(in crate::core) fn remove(&mut self, node: NodeId) {
        self.asked.remove(&node);
        self.leaving.remove(&node);
    }

    /// Clears all members and replaces the set of nodes that are shutting down.
    pub(in crate::core) fn reset(&mut self, leaving: BTreeSet<NodeId>) {
        let leaving = leaving.into_iter().map(|node| (node, LeaveRequest::Inherited)).collect();
        *self = Self { leaving, ..Self::default() };
    }

    pub(in crate::core) fn get(&self, node: NodeId) -> Option<&MemberState> {
        self.asked.get(&node)
    }

    pub(in crate::core) fn get_mut(&mut self, node: NodeId) -> Option<&mut MemberState> {
        self.asked.get_mut(&node)
    }

    pub(in crate::core) fn all(&self) -> impl Iterator<Item = (NodeId, &MemberState)> {
        self.asked.iter().map(|(node, state)| (*node, state))
    }

    /// Returns `true` if the member has been sent a join request since its daemon last started.
    pub(in crate::core) fn knows(&self, member: &Member) -> bool {
        self.get(member.id).is_some_and(|state| state.incarnation == member.incarnation)
    }

    /// Returns `true` if the member's node daemon has restarted, without a reboot, since it was
    /// sent a join request.
    pub(in crate::core) fn has_restarted(&self, member: &Member) -> bool {
        let before = self.get(member.id).filter(|state| state.boot == member.boot);
        before.is_some_and(|state| state.incarnation != member.incarnation)
    }

    /// Returns `true` if a node has joined and still responds.
    pub(in crate::core) fn is_responsive(&self, node: NodeId) -> bool {
        self.get(node).is_some_and(MemberState::is_responsive)
    }

    /// Returns the responsive members whose executor has restarted and whose resources have not
    /// been probed since.
    pub(in crate::core) fn with_new_executor(&self) -> Vec<NodeId> {
        let found =
            self.all().filter(|(_, member)| member.has_new_executor && member.is_responsive());
        found.map(|(node, _)| node).collect()
    }

    /// Records that the resources on these members have been probed since their executors
    /// restarted.
    pub(in crate::core) fn note_probed(&mut self, nodes: &[NodeId]) {
        for node in nodes {
            if let Some(member) = self.asked.get_mut(node) {
                member.has_new_executor = false;
            }
        }
    }

    /// Returns the members that have neither joined nor been marked as unresponsive.
    pub(in crate::core) fn unanswered(&self) -> impl Iterator<Item = NodeId> {
        self.all().filter(|(_, state)| !state.joined && !state.silent).map(|(node, _)| node)
    }

    /// Returns the members whose join request has timed out.
    pub(in crate::core) fn late(&self, now: Monotonic) -> Vec<NodeId> {
        let is_late = |state: &MemberState| state.join_deadline().is_some_and(|at| now >= at);
        self.all().filter(|(_, state)| is_late(state)).map(|(node, _)| node).collect()
    }

    /// Returns the members whose pause in commands has expired, and ends that pause. Commands are
    /// paused after an executor refuses one for lack of quorum.
    pub(in crate::core) fn release_held(&mut self, now: Monotonic) -> Vec<NodeId> {
        let mut released = Vec::new();
        for (node, state) in &mut self.asked {
            if state.held_until.take_if(|at| now >= *at).is_some() {
                released.push(*node);
            }
        }
        released
    }

    /// Returns the next time at which a join request times out or paused commands for a member may
    /// resume.
    pub(in crate::core) fn deadline(&self) -> Option<Monotonic> {
        let late = self.asked.values().filter_map(MemberState::join_deadline);
        late.chain(self.asked.values().filter_map(|state| state.held_until)).min()
    }

    /// Returns the nodes that are shutting down.
    pub(in crate::core) fn leaving(&self) -> impl Iterator<Item = NodeId> {
        self.leaving.keys().copied()
    }

    pub(in crate::core) fn is_leaving(&self, node: NodeId) -> bool {
        self.leaving.contains_key(&node)
    }

    /// Returns `true` if the node's current daemon has asked this node for permission to leave.
    pub(in crate::core) fn has_asked_to_leave(&self, node: NodeId) -> bool {
        self.leaving.get(&node) == Some(&LeaveRequest::Received)
    }

    /// Records a node's shutdown request. Returns what was known of it before.
    pub(in crate::core) fn leave(&mut self, node: NodeId) -> Option<LeaveRequest> {
        self.leaving.insert(node, LeaveRequest::Received)
    }

    /// Records whether leaving nodes must stay for a remote node. Returns the previous value.
    pub(in crate::core) fn set_has_last_routers(&mut self, has_last_routers: bool) -> bool {
        std::mem::replace(&mut self.has_last_routers, has_last_routers)
    }

    /// Cancels a node's shutdown request. Returns `true` if there was one.
    pub(in crate::core) fn stay(&mut self, node: NodeId) -> bool {
        if let Some(state) = self.asked.get_mut(&node) {
            state.recall();
        }
        self.leaving.remove(&node).is_some()
    }
}
