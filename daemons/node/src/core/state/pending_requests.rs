//! Tracks requests that local tools have forwarded to the DC, and this node's responses to other
//! nodes.

use std::collections::{BTreeMap, VecDeque};

use model::{Monotonic, NodeId};

use crate::core::message::{Action, Ask, Outcome, Requester, ToolId};

/// The number of responses cached for resending after a reconnection. It covers a few seconds of a
/// busy script.
const RESPONSES_MAX: usize = 1024;

/// The time that a forwarded `WaitIdle` request keeps waiting for the DC's response after the
/// request's own timeout has expired.
const IDLE_GRACE_MS: u64 = 2_000;

/// The pending tool requests and the most recent responses.
#[derive(Debug)]
pub(in crate::core) struct PendingRequests {
    /// The requests that local tools have forwarded to another node, by request ID.
    forwarded: BTreeMap<u64, Forwarded>,
    last: u64,
    /// The `WaitIdle` requests handled on this node, with their deadlines.
    idle_waiters: Vec<(Requester, Monotonic)>,
    /// The requesters of the cleanups and fencings that this node carries out, by request ID.
    under_way: BTreeMap<u64, Requester>,
    /// On the DC: the most recent responses to other nodes.
    recent_responses: VecDeque<(NodeId, u64, Outcome)>,
    /// The highest log index that the current DC has applied, according to its responses.
    dc_applied: u64,
}

#[derive(Debug)]
struct Forwarded {
    tool: ToolId,
    what: Ask,
    /// The deadline of a `WaitIdle` request, or `None` for any other request.
    until: Option<Monotonic>,
}

impl PendingRequests {
    /// Creates an empty set. Request IDs start after `salt`, which must differ in each run of the
    /// daemon.
    pub(in crate::core) fn new(salt: u64) -> Self {
        Self {
            forwarded: BTreeMap::new(),
            last: salt,
            idle_waiters: Vec::new(),
            under_way: BTreeMap::new(),
            recent_responses: VecDeque::new(),
            dc_applied: 0,
        }
    }

    pub(in crate::core) fn note_dc_applied(&mut self, index: u64) {
        self.dc_applied = self.dc_applied.max(index);
    }

    pub(in crate::core) fn dc_applied(&self) -> u64 {
        self.dc_applied
    }

    /// Allocates a request ID.
    pub(in crate::core) fn number(&mut self) -> u64 {
        self.last = self.last.wrapping_add(1);
        self.last
    }

    /// Records a tool's request to the DC and returns its ID.
    pub(in crate::core) fn forward(
        &mut self,
        tool: ToolId,
        what: Ask,
        until: Option<Monotonic>,
    ) -> u64 {
        let number = self.number();
        self.forwarded.insert(number, Forwarded { tool, what, until });
        number
    }

    /// Returns the forwarded requests that have no response yet.
    pub(in crate::core) fn forwarded(&self) -> impl Iterator<Item = (u64, &Ask)> {
        self.forwarded.iter().map(|(id, asked)| (*id, &asked.what))
    }

    /// Removes a forwarded request and returns it with the tool that sent it.
    pub(in crate::core) fn take_forwarded(&mut self, id: u64) -> Option<(ToolId, Ask)> {
        self.forwarded.remove(&id).map(|asked| (asked.tool, asked.what))
    }

    /// Removes the forwarded requests whose deadline and grace period have passed, and returns
    /// their tools.
    pub(in crate::core) fn take_late(&mut self, now: Monotonic) -> Vec<ToolId> {
        let is_late = |asked: &Forwarded| asked.until.is_some_and(|at| at + IDLE_GRACE_MS <= now);
        self.take(is_late).into_iter().map(|asked| asked.tool).collect()
    }

    /// Removes and returns the forwarded requests that match the predicate.
    fn take(&mut self, which: impl Fn(&Forwarded) -> bool) -> Vec<Forwarded> {
        let all = std::mem::take(&mut self.forwarded);
        let (taken, kept): (BTreeMap<_, _>, _) = all.into_iter().partition(|(_, f)| which(f));
        self.forwarded = kept;
        taken.into_values().collect()
    }

    /// Handles a change or loss of the DC. Returns the tools whose requests cannot be resent
    /// because their outcome is unknown.
    ///
    /// `WaitIdle` requests stay pending with their remaining timeout.
    pub(in crate::core) fn dc_changed(&mut self, now: Monotonic) -> Vec<ToolId> {
        self.dc_applied = 0;
        let lost = self.take(|asked| asked.until.is_none());
        for asked in self.forwarded.values_mut() {
            asked.what = wait_idle(asked.until.unwrap_or_default(), now);
        }
        lost.into_iter().map(|asked| asked.tool).collect()
    }

    /// Registers a request that waits until no transition is in progress.
    pub(in crate::core) fn wait_idle(&mut self, requester: Requester, until: Monotonic) {
        self.idle_waiters.push((requester, until));
    }

    /// Takes over the forwarded `WaitIdle` requests after this node has become the DC or its
    /// stand-in.
    pub(in crate::core) fn wait_here(&mut self) {
        for asked in self.take(|asked| asked.until.is_some()) {
            self.wait_idle(Requester::Tool(asked.tool), asked.until.unwrap_or_default());
        }
    }

    /// Converts local tools' `WaitIdle` requests to forwarded ones after this node has stopped
    /// being the DC. Returns the requests to send to the new DC.
    pub(in crate::core) fn wait_elsewhere(&mut self, now: Monotonic) -> Vec<(u64, Ask)> {
        let mut asked = Vec::new();
        for (requester, until) in std::mem::take(&mut self.idle_waiters) {
            if let Requester::Tool(tool) = requester {
                let what = wait_idle(until, now);
                asked.push((self.forward(tool, what.clone(), Some(until)), what));
            } else {
                self.wait_idle(requester, until);
            }
        }
        asked
    }

    /// Returns `true` if any `WaitIdle` request is waiting on this node.
    pub(in crate::core) fn has_idle_waiters(&self) -> bool {
        !self.idle_waiters.is_empty()
    }

    /// Removes the `WaitIdle` requests that are due for a response: all if `idle` is set, otherwise
    /// the expired ones.
    pub(in crate::core) fn take_idle_waiters(
        &mut self,
        idle: bool,
        now: Monotonic,
    ) -> Vec<Requester> {
        let ended = self.idle_waiters.extract_if(.., |(_, until)| idle || *until <= now);
        ended.map(|(requester, _)| requester).collect()
    }

    /// Records the requester of a cleanup or fencing, and returns the ID of the request.
    pub(in crate::core) fn begin(&mut self, requester: Requester) -> u64 {
        let id = self.number();
        self.under_way.insert(id, requester);
        id
    }

    /// Removes a cleanup or fencing and returns its requester, unless that is gone.
    pub(in crate::core) fn end(&mut self, id: u64) -> Option<Requester> {
        self.under_way.remove(&id)
    }

    /// Returns `true` if `requester` waits for a cleanup, a fencing or an idle cluster on this node.
    pub(in crate::core) fn is_awaited_by(&self, requester: &Requester) -> bool {
        self.idle_waiters.iter().any(|(waiter, _)| waiter == requester)
            || self.under_way.values().any(|waiter| waiter == requester)
    }

    /// Discards the requests of a tool that has disconnected.
    pub(in crate::core) fn forget_tool(&mut self, tool: ToolId) {
        self.forwarded.retain(|_, asked| asked.tool != tool);
        self.idle_waiters.retain(|(requester, _)| *requester != Requester::Tool(tool));
        self.under_way.retain(|_, requester| *requester != Requester::Tool(tool));
    }

    /// Discards the waiting requests and cached responses of lost nodes.
    pub(in crate::core) fn forget_nodes(&mut self, lost: &[NodeId]) {
        let remains = |requester: &Requester| match requester {
            Requester::Peer { node, .. } => !lost.contains(node),
            Requester::Tool(_) | Requester::Controller => true,
        };
        self.idle_waiters.retain(|(requester, _)| remains(requester));
        self.under_way.retain(|_, requester| remains(requester));
        self.recent_responses.retain(|(node, ..)| !lost.contains(node));
    }

    /// Caches a response to another node for resending after a link failure.
    pub(in crate::core) fn cache_response(&mut self, node: NodeId, id: u64, outcome: Outcome) {
        self.recent_responses.push_back((node, id, outcome));
        if self.recent_responses.len() > RESPONSES_MAX {
            self.recent_responses.pop_front();
        }
    }

    /// Returns the cached responses for a node.
    pub(in crate::core) fn responses(&self, to: NodeId) -> impl Iterator<Item = (u64, &Outcome)> {
        let responses = self.recent_responses.iter().filter(move |(node, ..)| *node == to);
        responses.map(|(_, id, outcome)| (*id, outcome))
    }
}

fn wait_idle(until: Monotonic, now: Monotonic) -> Ask {
    Ask::Act(Action::WaitIdle { timeout_ms: until.since(now) })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::core::message::Change;

    #[test]
    fn only_read_only_requests_are_resent_to_a_new_dc() {
        let mut requests = PendingRequests::new(0);
        let change = Ask::Change(Change::default());
        requests.forward(ToolId(1), change, None);
        let until = Monotonic(100);
        let id = requests.forward(ToolId(2), wait_idle(until, Monotonic(0)), Some(until));
        assert_eq!(requests.dc_changed(Monotonic(40)), [ToolId(1)]);
        let left = Ask::Act(Action::WaitIdle { timeout_ms: 60 });
        assert_eq!(requests.forwarded().collect::<Vec<_>>(), [(id, &left)]);
        assert_eq!(requests.take_late(until), []);
        assert_eq!(requests.take_late(until + IDLE_GRACE_MS), [ToolId(2)]);
    }
}
