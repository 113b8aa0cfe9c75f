//! The members as the node that decides knows them.

use std::collections::{BTreeMap, BTreeSet};

use model::{BootId, ExecutorId, Incarnation, Member, Monotonic, NodeId, WallTime};

use crate::core::interface::{Fault, Now};

/// How long a member may take to answer a join before the others go on without its answer. Executors
/// answer from memory, so this is many times what a healthy node needs.
const JOIN_PATIENCE_MS: u64 = 500;

/// A silent member is asked again this often.
const JOIN_AGAIN_MS: u64 = 2_000;

/// An executor that refused for want of quorum is tried again after this long: its own node daemon is about
/// to tell it.
const HOLD_MS: u64 = 500;

/// The attribute by which the scheduler knows that a node wants to leave. A lost node must not
/// keep it: the scheduler takes whoever has it for safely gone.
pub const SHUTDOWN: &str = "shutdown";

/// A member that was asked to join.
#[derive(Clone, Debug)]
pub(in crate::core) struct MemberState {
    boot: BootId,
    incarnation: Incarnation,
    /// Since when it is in, as far as this node knows.
    since: WallTime,
    /// Since when an answer to `Join` is waited for.
    asked: Option<Monotonic>,
    /// Its history is known.
    joined: bool,
    /// It did not answer in time.
    silent: bool,
    /// The reason why it has missed its deadline, too.
    fault: Option<Fault>,
    /// The highest report recorded, and from which executor: each one counts from the beginning.
    heard: (Option<ExecutorId>, u64),
    /// Its executor was restarted, and no plan has found out since what runs there.
    has_new_executor: bool,
    /// Its executor refuses for want of quorum: nothing is sent before that.
    held_until: Option<Monotonic>,
    /// The log says it left; only its going is waited for.
    dismissed: bool,
}

impl MemberState {
    pub(in crate::core) fn boot(&self) -> BootId {
        self.boot
    }

    pub(in crate::core) fn since(&self) -> WallTime {
        self.since
    }

    /// Tells whether its history is known; also of one that has become silent since.
    pub(in crate::core) fn has_joined(&self) -> bool {
        self.joined
    }

    /// Tells whether it did not answer in time.
    pub(in crate::core) fn is_silent(&self) -> bool {
        self.silent
    }

    pub(in crate::core) fn fault(&self) -> Option<Fault> {
        self.fault
    }

    /// Notes that it has missed its deadline. Returns `false` if that was known.
    pub(in crate::core) fn set_fault(&mut self, fault: Fault) -> bool {
        self.fault.replace(fault).is_none()
    }

    /// Tells whether its history is known and it still answers.
    pub(in crate::core) fn answers(&self) -> bool {
        self.joined && !self.silent
    }

    /// Tells whether commands for it must wait.
    pub(in crate::core) fn is_joining(&self) -> bool {
        (!self.joined && !self.silent) || self.held_until.is_some()
    }

    /// Tells whether it was let go.
    pub(in crate::core) fn is_dismissed(&self) -> bool {
        self.dismissed
    }

    /// Lets it go; false if that was done before.
    pub(in crate::core) fn dismiss(&mut self) -> bool {
        !std::mem::replace(&mut self.dismissed, true)
    }

    /// Notes that it was asked for its history (again).
    pub(in crate::core) fn ask(&mut self, now: Monotonic) {
        self.asked = Some(now);
    }

    /// Has nothing sent to it for a while.
    pub(in crate::core) fn hold(&mut self, now: Monotonic) {
        self.held_until = Some(now + HOLD_MS);
    }

    /// Gives up waiting for its answer; false if that was done before.
    pub(in crate::core) fn give_up(&mut self, now: Monotonic) -> bool {
        self.asked = Some(now);
        !std::mem::replace(&mut self.silent, true)
    }

    /// Gives up on it because its executor obeys somebody else; false if it was silent before.
    pub(in crate::core) fn shut_out(&mut self, now: Monotonic) -> bool {
        let first = self.give_up(now);
        self.joined &= !first;
        first
    }

    /// Takes the answer of its executor; returns whether it was waited for, and not only asked again.
    pub(in crate::core) fn answered(&mut self, executor: ExecutorId) -> bool {
        let first = !self.answers();
        if self.heard.0 != Some(executor) {
            self.has_new_executor = self.heard.0.is_some();
            self.heard = (Some(executor), 0);
        }
        (self.joined, self.silent, self.asked) = (true, false, None);
        self.fault = None;
        first
    }

    /// Takes the number of a report; false if it was told before.
    pub(in crate::core) fn hear(&mut self, report: u64) -> bool {
        let is_new = report > self.heard.1;
        self.heard.1 = self.heard.1.max(report);
        is_new
    }

    /// Returns until when an answer is waited for.
    fn patience_ends(&self) -> Option<Monotonic> {
        let patience = if self.silent { JOIN_AGAIN_MS } else { JOIN_PATIENCE_MS };
        self.asked.map(|asked| asked + patience)
    }
}

/// The members that were asked to join, and the nodes that want to leave.
#[derive(Clone, Debug, Default)]
pub(in crate::core) struct Members {
    asked: BTreeMap<NodeId, MemberState>,
    leaving: BTreeSet<NodeId>,
}

impl Members {
    /// Notes that a member was asked for its history; returns since when it is in.
    pub(in crate::core) fn invite(&mut self, now: Now, member: &Member) -> WallTime {
        let before = self.asked.get(&member.id).filter(|state| state.boot == member.boot);
        let since = before.map_or(now.wall, |state| state.since);
        let state = MemberState {
            boot: member.boot,
            incarnation: member.incarnation,
            since,
            asked: Some(now.monotonic),
            joined: false,
            silent: false,
            fault: None,
            heard: before.map_or((None, 0), |state| state.heard),
            has_new_executor: before.is_some_and(|state| state.has_new_executor),
            held_until: None,
            dismissed: false,
        };
        self.asked.insert(member.id, state);
        since
    }

    /// A node is not here any more.
    pub(in crate::core) fn remove(&mut self, node: NodeId) {
        self.asked.remove(&node);
        self.leaving.remove(&node);
    }

    /// Forgets all members, and takes who is leaving.
    pub(in crate::core) fn begin_anew(&mut self, leaving: BTreeSet<NodeId>) {
        *self = Self { asked: BTreeMap::new(), leaving };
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

    /// Tells whether a member was asked in this incarnation of its node daemon.
    pub(in crate::core) fn knows(&self, member: &Member) -> bool {
        self.get(member.id).is_some_and(|state| state.incarnation == member.incarnation)
    }

    /// Tells whether a member was asked in this boot, but in an earlier incarnation of its node daemon.
    pub(in crate::core) fn has_restarted(&self, member: &Member) -> bool {
        let before = self.get(member.id).filter(|state| state.boot == member.boot);
        before.is_some_and(|state| state.incarnation != member.incarnation)
    }

    /// Tells whether a node's history is known and it still answers.
    pub(in crate::core) fn answers(&self, node: NodeId) -> bool {
        self.get(node).is_some_and(MemberState::answers)
    }

    /// Returns the members that answer with a restarted executor whose resources are not probed yet.
    pub(in crate::core) fn with_new_executor(&self) -> Vec<NodeId> {
        let found = self.all().filter(|(_, member)| member.has_new_executor && member.answers());
        found.map(|(node, _)| node).collect()
    }

    /// Notes that the resources of these members are probed.
    pub(in crate::core) fn note_probed(&mut self, nodes: &[NodeId]) {
        for node in nodes {
            if let Some(member) = self.asked.get_mut(node) {
                member.has_new_executor = false;
            }
        }
    }

    /// Tells whether every member has answered, or has had its time to.
    pub(in crate::core) fn all_answered(&self) -> bool {
        self.asked.values().all(|state| state.joined || state.silent)
    }

    /// Returns the members whose time to answer is over.
    pub(in crate::core) fn late(&self, now: Monotonic) -> Vec<NodeId> {
        let is_late = |state: &MemberState| state.patience_ends().is_some_and(|at| now >= at);
        self.all().filter(|(_, state)| is_late(state)).map(|(node, _)| node).collect()
    }

    /// Returns the members to which something may be sent again from now on.
    pub(in crate::core) fn release_held(&mut self, now: Monotonic) -> Vec<NodeId> {
        let mut released = Vec::new();
        for (node, state) in &mut self.asked {
            if state.held_until.take_if(|at| now >= *at).is_some() {
                released.push(*node);
            }
        }
        released
    }

    /// Returns when the next member is late, or released.
    pub(in crate::core) fn deadline(&self) -> Option<Monotonic> {
        let late = self.asked.values().filter_map(MemberState::patience_ends);
        late.chain(self.asked.values().filter_map(|state| state.held_until)).min()
    }

    /// Returns the nodes that want to leave.
    pub(in crate::core) fn leaving(&self) -> impl Iterator<Item = NodeId> {
        self.leaving.iter().copied()
    }

    pub(in crate::core) fn is_leaving(&self, node: NodeId) -> bool {
        self.leaving.contains(&node)
    }

    /// Notes that a node wants to leave; false if it did before.
    pub(in crate::core) fn leave(&mut self, node: NodeId) -> bool {
        self.leaving.insert(node)
    }

    /// Notes that a node stays; returns whether it wanted to leave.
    pub(in crate::core) fn stay(&mut self, node: NodeId) -> bool {
        if let Some(state) = self.asked.get_mut(&node) {
            state.dismissed = false;
        }
        self.leaving.remove(&node)
    }
}
