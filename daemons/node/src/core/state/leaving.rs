//! The state of graceful shutdowns: this node's own and, on the DC, those of the other nodes.

use std::collections::{BTreeMap, BTreeSet};

use model::{Monotonic, NodeId, View};

use crate::core::message::ToolId;

/// The interval between attempts to send a leave request or transfer leadership.
const RETRY_MS: u64 = 300;

/// In a cluster-wide shutdown, the time that nodes whose resources have stopped wait for a member
/// that has not sent a leave request.
const STRAGGLER_MS: u64 = 10_000;

/// Tracks this node's shutdown and, on the DC, the leave requests of all nodes.
#[derive(Clone, Debug, Default)]
pub(in crate::core) struct Leaving {
    /// This node's own shutdown, if one is in progress.
    mine: Option<OwnShutdown>,
    /// On the DC: the nodes that requested to leave. The value is `true` for a cluster-wide
    /// shutdown.
    requests: BTreeMap<NodeId, bool>,
    /// On the DC: the leaving nodes whose resources have all stopped.
    drained: BTreeSet<NodeId>,
    /// On the DC: the nodes whose resources have stopped, but whose departure was deferred because
    /// the replicated log was busy.
    deferred: BTreeSet<NodeId>,
    /// On the DC: the nodes that have permission to leave.
    released: BTreeSet<NodeId>,
    /// On the DC: the time at which a cluster-wide shutdown began to wait only for members that
    /// have not requested to leave.
    straggling: Option<Monotonic>,
    /// The real membership view, saved while this node treats itself as a one-node partition in
    /// order to leave.
    saved_view: Option<View>,
}

#[derive(Clone, Debug)]
struct OwnShutdown {
    all: bool,
    since: Monotonic,
    tools: Vec<ToolId>,
    /// The time at which to send or resend the leave request.
    resend_at: Monotonic,
    /// The DC that received the last leave request.
    sent_to: Option<NodeId>,
    /// The target of the leadership transfer in progress.
    handing_over: Option<NodeId>,
    /// `true` if this node has given leadership away, and has not waited since it came back.
    has_handed_over: bool,
    /// The nodes to which a leadership transfer has failed.
    unfit: BTreeSet<NodeId>,
    /// The time since which the cluster has had no DC, so that the leave request cannot be sent.
    no_dc_since: Option<Monotonic>,
    done: bool,
}

impl OwnShutdown {
    fn new(now: Monotonic) -> Self {
        Self {
            all: false,
            since: now,
            tools: Vec::new(),
            resend_at: now,
            sent_to: None,
            handing_over: None,
            has_handed_over: false,
            unfit: BTreeSet::new(),
            no_dc_since: None,
            done: false,
        }
    }
}

/// Methods for this node's own shutdown.
impl Leaving {
    /// Returns `true` if this node's shutdown has been requested.
    pub(in crate::core) fn is_requested(&self) -> bool {
        self.mine.is_some()
    }

    /// Starts this node's shutdown.
    pub(in crate::core) fn shutdown(&mut self, now: Monotonic) {
        self.mine.get_or_insert_with(|| OwnShutdown::new(now));
    }

    /// Starts this node's shutdown at the request of a tool. The tool gets its response once the
    /// node is allowed to leave. `all` is `true` if the whole cluster is shutting down.
    pub(in crate::core) fn shutdown_for_tool(&mut self, now: Monotonic, tool: ToolId, all: bool) {
        let shutdown = self.mine.get_or_insert_with(|| OwnShutdown::new(now));
        shutdown.all |= all;
        shutdown.tools.push(tool);
    }

    /// Returns the milliseconds since this node's shutdown started, or `None` if no shutdown step
    /// is due now.
    pub(in crate::core) fn due(&self, now: Monotonic, dc: Option<NodeId>) -> Option<u64> {
        let shutdown = self.mine.as_ref()?;
        let waits = shutdown.resend_at > now && shutdown.sent_to == dc;
        let is_due = !shutdown.done && !waits && shutdown.handing_over.is_none();
        is_due.then(|| now.since(shutdown.since))
    }

    /// Records a shutdown step and schedules the next. Returns `true` for a cluster-wide shutdown.
    pub(in crate::core) fn step(&mut self, now: Monotonic, dc: Option<NodeId>) -> bool {
        let Some(shutdown) = &mut self.mine else { return false };
        if dc.is_some() {
            shutdown.no_dc_since = None;
        }
        shutdown.resend_at = now + RETRY_MS;
        shutdown.all
    }

    /// Records that the leave request was sent to `dc`. Resending it is harmless and recovers from
    /// a lost message.
    pub(in crate::core) fn mark_sent(&mut self, dc: NodeId) {
        if let Some(shutdown) = &mut self.mine {
            shutdown.sent_to = Some(dc);
        }
    }

    /// Records the start of a leadership transfer to `to`.
    pub(in crate::core) fn hand_over(&mut self, to: NodeId) {
        if let Some(shutdown) = &mut self.mine {
            shutdown.handing_over = Some(to);
        }
    }

    /// Records the end of a leadership transfer. A node that refused or timed out is no longer a
    /// candidate.
    pub(in crate::core) fn hand_over_ended(&mut self, refused: bool) {
        if let Some(shutdown) = &mut self.mine
            && let Some(successor) = shutdown.handing_over.take()
        {
            shutdown.has_handed_over = !refused;
            shutdown.unfit.extend(refused.then_some(successor));
        }
    }

    /// Returns `true` once if leadership has come back after a transfer. The successor may be leaving,
    /// too, and needs one step to say so.
    pub(in crate::core) fn take_return_of_leadership(&mut self) -> bool {
        self.mine.as_mut().is_some_and(|shutdown| std::mem::take(&mut shutdown.has_handed_over))
    }

    /// Makes the nodes to which a leadership transfer has failed candidates again.
    pub(in crate::core) fn retry_successors(&mut self) {
        if let Some(shutdown) = &mut self.mine {
            shutdown.unfit.clear();
        }
    }

    /// Returns `true` if `node` is a candidate for the next leader.
    pub(in crate::core) fn may_succeed(&self, node: NodeId) -> bool {
        let is_unfit = self.mine.as_ref().is_some_and(|shutdown| shutdown.unfit.contains(&node));
        !self.requests.contains_key(&node) && !is_unfit
    }

    /// Returns the time that this node has waited without a DC, starting the timer if necessary.
    pub(in crate::core) fn ms_without_dc(&mut self, now: Monotonic) -> u64 {
        self.mine.as_mut().map_or(0, |shutdown| now.since(*shutdown.no_dc_since.get_or_insert(now)))
    }

    /// Resets the timer for waiting without a DC.
    pub(in crate::core) fn reset_no_dc_timer(&mut self) {
        if let Some(shutdown) = &mut self.mine {
            shutdown.no_dc_since = None;
        }
    }

    /// Saves the real membership view before this node treats itself as a one-node partition in
    /// order to leave. Returns `false` if a view is already saved.
    pub(in crate::core) fn withdraw_from(&mut self, of: &View) -> bool {
        let first = self.saved_view.is_none();
        self.saved_view.get_or_insert_with(|| of.clone());
        first
    }

    /// Returns `true` while this node treats itself as a one-node partition.
    pub(in crate::core) fn is_alone(&self) -> bool {
        self.saved_view.is_some()
    }

    /// Removes and returns the membership view that was saved when this node began to treat itself
    /// as a one-node partition.
    pub(in crate::core) fn take_saved_view(&mut self) -> Option<View> {
        self.saved_view.take()
    }

    /// Marks the shutdown as complete. The first call returns the tools that are waiting for a
    /// response.
    pub(in crate::core) fn finish(&mut self) -> Option<Vec<ToolId>> {
        let shutdown = self.mine.as_mut().filter(|shutdown| !shutdown.done)?;
        shutdown.done = true;
        Some(std::mem::take(&mut shutdown.tools))
    }
}

/// Methods with which the DC tracks leaving nodes.
impl Leaving {
    /// Records a node's leave request. Returns `false` if it is a repeat.
    pub(in crate::core) fn add_request(&mut self, node: NodeId, all: bool) -> bool {
        self.requests.insert(node, all).is_none()
    }

    pub(in crate::core) fn has_request(&self, node: NodeId) -> bool {
        self.requests.contains_key(&node)
    }

    /// Records that a leaving node's resources have stopped. Returns `true` if it must wait for the
    /// others in a cluster-wide shutdown.
    pub(in crate::core) fn drain(&mut self, node: NodeId) -> bool {
        self.drained.insert(node);
        self.requests.get(&node).copied().unwrap_or_default()
    }

    /// Reverts [`Self::drain`] for a node that only waits for the others in a cluster-wide shutdown.
    /// Returns `false` for any other node, which may be about to leave.
    pub(in crate::core) fn undrain(&mut self, node: NodeId) -> bool {
        self.requests.get(&node) == Some(&true) && self.drained.remove(&node)
    }

    /// Defers a node's departure until it repeats its leave request, because the replicated log is
    /// busy.
    pub(in crate::core) fn deferred(&mut self, node: NodeId) {
        self.deferred.insert(node);
    }

    /// Returns `true` if the node's departure was deferred, and forgets the deferral.
    pub(in crate::core) fn take_deferred(&mut self, node: NodeId) -> bool {
        self.deferred.remove(&node)
    }

    /// Records that a node has permission to leave.
    pub(in crate::core) fn release(&mut self, node: NodeId) {
        self.released.insert(node);
    }

    pub(in crate::core) fn is_released(&self, node: NodeId) -> bool {
        self.released.contains(&node)
    }

    pub(in crate::core) fn has_released(&self) -> bool {
        !self.released.is_empty()
    }

    /// Returns `true` if every member has requested a cluster-wide shutdown and has stopped its
    /// resources.
    pub(in crate::core) fn all_drained(&self, view: &View) -> bool {
        let is_ready = |node: &NodeId| {
            self.requests.get(node).copied().unwrap_or_default() && self.drained.contains(node)
        };
        view.members.keys().all(is_ready)
    }

    /// Lets the nodes that are ready leave one by one if a cluster-wide shutdown has waited too
    /// long for the other members to request it too.
    ///
    /// Returns the nodes that leave now. The local node is not included, because it must transfer
    /// leadership first.
    pub(in crate::core) fn take_drained(&mut self, now: Monotonic, me: NodeId) -> Vec<NodeId> {
        let mut with_all: Vec<NodeId> =
            self.requests.iter().filter(|(_, all)| **all).map(|(node, _)| *node).collect();
        if with_all.is_empty() || !with_all.iter().all(|node| self.drained.contains(node)) {
            self.straggling = None;
            return Vec::new();
        }
        let since = *self.straggling.get_or_insert(now);
        if now.since(since) < STRAGGLER_MS {
            return Vec::new();
        }
        self.straggling = None;
        if with_all.contains(&me) {
            self.requests.remove(&me);
            self.mine.iter_mut().for_each(|shutdown| shutdown.all = false);
        }
        with_all.retain(|node| *node != me);
        self.requests.extend(with_all.iter().map(|node| (*node, false)));
        with_all
    }

    /// Discards a node's leave request after the replicated log rejected it. The node will retry.
    pub(in crate::core) fn refuse(&mut self, node: NodeId) {
        self.requests.remove(&node);
        self.drained.remove(&node);
        self.deferred.remove(&node);
    }

    /// Discards all leave state of a node whose daemon has restarted.
    pub(in crate::core) fn forget(&mut self, node: NodeId) {
        self.refuse(node);
        self.released.remove(&node);
    }

    /// Discards the leave state of nodes outside `view`, or of all nodes if this node no longer
    /// acts as the DC (`decides` is `false`). The nodes will resend their requests.
    pub(in crate::core) fn forget_absent(&mut self, view: &View, decides: bool, me: NodeId) {
        let here = |node: &NodeId| decides && view.members.contains_key(node);
        self.requests.retain(|node, _| here(node));
        self.drained.retain(here);
        self.deferred.retain(here);
        self.released.retain(here);
        if let Some(shutdown) = self.mine.as_mut().filter(|shutdown| shutdown.sent_to != Some(me)) {
            shutdown.handing_over = None;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nodes_leave_one_by_one_if_a_cluster_shutdown_misses_a_node() {
        let [me, other] = [NodeId(1), NodeId(2)];
        let mut leaving = Leaving::default();
        leaving.shutdown_for_tool(Monotonic(0), ToolId(1), true);
        assert!(leaving.add_request(me, true) && leaving.add_request(other, true));
        assert!(leaving.drain(me));
        assert_eq!(
            leaving.take_drained(Monotonic(0), me),
            [],
            "the other one still runs something"
        );
        assert!(leaving.drain(other));
        assert_eq!(leaving.take_drained(Monotonic(1), me), []);
        assert_eq!(leaving.take_drained(Monotonic(1 + STRAGGLER_MS), me), [other]);
        assert!(!leaving.drain(other), "it waits for nobody any more");
        assert!(!leaving.step(Monotonic(0), None), "this node hands over first");
    }

    #[test]
    fn only_a_node_that_waits_for_the_others_can_be_undrained() {
        let [waiting, going] = [NodeId(1), NodeId(2)];
        let mut leaving = Leaving::default();
        leaving.add_request(waiting, true);
        leaving.add_request(going, false);
        assert!(leaving.drain(waiting) && !leaving.drain(going));
        assert!(leaving.undrain(waiting) && !leaving.undrain(waiting) && !leaving.undrain(going));
        leaving.take_drained(Monotonic(0), going);
        assert_eq!(leaving.take_drained(Monotonic(STRAGGLER_MS), going), []);
    }

    #[test]
    fn a_drained_node_with_a_deferred_leave_is_not_drained_again() {
        let node = NodeId(2);
        let mut leaving = Leaving::default();
        assert!(leaving.add_request(node, false) && !leaving.drain(node));
        leaving.deferred(node);
        assert!(!leaving.add_request(node, false), "it is no news");
        assert!(leaving.take_deferred(node) && !leaving.take_deferred(node));
        leaving.deferred(node);
        leaving.refuse(node);
        assert!(
            !leaving.take_deferred(node) && leaving.add_request(node, false),
            "all begins anew"
        );
    }

    #[test]
    fn a_node_that_does_not_take_over_is_not_asked_twice() {
        let [next, last] = [NodeId(2), NodeId(3)];
        let mut leaving = Leaving::default();
        leaving.shutdown(Monotonic(0));
        leaving.hand_over(next);
        assert_eq!(leaving.due(Monotonic(9), Some(NodeId(1))), None, "it is under way");
        leaving.hand_over_ended(true);
        assert_eq!(leaving.due(Monotonic(9), Some(NodeId(1))), Some(9));
        assert!(!leaving.may_succeed(next) && leaving.may_succeed(last));
    }
}
