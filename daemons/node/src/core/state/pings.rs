//! The time since this node's executor and each other member last responded to a ping.

use std::collections::{BTreeMap, BTreeSet};

use model::{Incarnation, Monotonic, NodeId, View};

const PING_INTERVAL_MS: u64 = 3_000;

/// The time after which a process counts as unresponsive: three missed pings.
const RESPONSE_TIMEOUT_MS: u64 = 10_000;

/// The time after which an unresponsive process counts as failed.
pub(in crate::core) const FAILURE_TIMEOUT_MS: u64 = 30_000;

/// The extra time allowed for a starting node daemon, which sends heartbeats before it has read its
/// log and can respond.
const STARTUP_MS: u64 = 60_000;

/// The time within which a responsive member must send its operation history to a new DC. It is
/// long because an executor that must stop its resources after a split brain responds only when
/// they have stopped.
const JOIN_TIMEOUT_MS: u64 = 180_000;

/// The maximum time counted between two ticks. A longer gap is a stall of this node and must not
/// count against other processes.
const TICK_GAP_MAX_MS: u64 = 500;

/// The ping state of one peer. Times are on the clock of [`Pings`].
#[derive(Debug)]
struct Peer {
    incarnation: Incarnation,
    /// The time of the peer's last response. If the peer has not responded yet, this is the time at
    /// which it became a member.
    responded_at: u64,
    has_responded: bool,
}

/// Tracks ping responses with a clock that stops while this node is stalled.
#[derive(Debug, Default)]
pub(in crate::core) struct Pings {
    clock_ms: u64,
    last_tick: Option<Monotonic>,
    next_round_at: u64,
    executor_responded_at: u64,
    executor_restarted_at: u64,
    /// The time of the last request to fence an unreachable peer.
    fenced_at: u64,
    peers: BTreeMap<NodeId, Peer>,
    /// The last daemon of each peer from which a message has arrived, which shows that it has read its
    /// log. That stays true if the peer leaves the view and returns.
    started: BTreeMap<NodeId, Incarnation>,
    /// The peers whose ping has arrived while this node had no connection to them.
    unanswered: BTreeSet<NodeId>,
    /// The time of the last ping round in which no majority responded. This node itself may have
    /// been faulty during that round.
    isolated_at: u64,
    /// `true` if the last test connection to this node's own port has failed.
    is_port_closed: bool,
    /// `true` if a message from any other member has arrived since this daemon started.
    has_had_message: bool,
    /// The time since the last message from any other member. It advances only while there are
    /// other members, and a peer's restart does not reset it.
    without_message_ms: u64,
    /// The members whose operation history the DC is waiting for, with the start of each wait.
    unjoined_since: BTreeMap<NodeId, u64>,
    /// The absent nodes that were unreachable when they left the view, through no fault of this one.
    left_unreachable: BTreeSet<NodeId>,
}

impl Pings {
    /// Advances the clock. Returns `true` if the next round of pings is due.
    pub(in crate::core) fn tick(&mut self, now: Monotonic) -> bool {
        let gap = self.last_tick.replace(now).map_or(0, |last| now.since(last));
        let passed_ms = gap.min(TICK_GAP_MAX_MS);
        self.clock_ms += passed_ms;
        if !self.peers.is_empty() {
            self.without_message_ms += passed_ms;
        }
        let is_due = self.clock_ms >= self.next_round_at;
        if is_due {
            self.next_round_at = self.clock_ms + PING_INTERVAL_MS;
            if !self.reaches_majority() {
                self.isolated_at = self.clock_ms;
            }
        }
        is_due
    }

    /// Updates the peers from a new view. A restarted node daemon counts as a new peer.
    pub(in crate::core) fn set_members(&mut self, view: &View, me: NodeId) {
        let may_blame = self.may_judge() || (self.peers.len() == 1 && !self.is_port_closed);
        let unreachable =
            self.peers.keys().copied().filter(|node| may_blame && self.is_unreachable(*node));
        let mut left: BTreeSet<NodeId> = unreachable.collect();
        left.append(&mut self.left_unreachable);
        left.retain(|node| !view.members.contains_key(node));
        self.left_unreachable = left;
        self.peers.retain(|node, peer| {
            view.members.get(node).is_some_and(|member| member.incarnation == peer.incarnation)
        });
        for member in view.members.values().filter(|member| member.id != me) {
            let (incarnation, responded_at) = (member.incarnation, self.clock_ms);
            let new = Peer { incarnation, responded_at, has_responded: false };
            self.peers.entry(member.id).or_insert(new);
        }
    }

    /// Returns `true` if `node` is absent, and was unreachable when it left the view.
    pub(in crate::core) fn has_left_unreachable(&self, node: NodeId) -> bool {
        self.left_unreachable.contains(&node)
    }

    pub(in crate::core) fn note_unanswered(&mut self, node: NodeId) {
        self.unanswered.insert(node);
    }

    /// Returns `true` once if a ping of `node` waits for a response.
    pub(in crate::core) fn take_unanswered(&mut self, node: NodeId) -> bool {
        self.unanswered.remove(&node)
    }

    pub(in crate::core) fn port_tested(&mut self, is_open: bool) {
        self.is_port_closed = !is_open;
    }

    pub(in crate::core) fn is_port_closed(&self) -> bool {
        self.is_port_closed
    }

    pub(in crate::core) fn executor_responded(&mut self) {
        self.executor_responded_at = self.clock_ms;
    }

    pub(in crate::core) fn message_arrived(&mut self, from: NodeId) {
        self.started.extend(self.peers.get(&from).map(|peer| (from, peer.incarnation)));
        (self.has_had_message, self.without_message_ms) = (true, 0);
    }

    pub(in crate::core) fn peer_responded(&mut self, node: NodeId) {
        if let Some(peer) = self.peers.get_mut(&node) {
            (peer.responded_at, peer.has_responded) = (self.clock_ms, true);
            self.started.insert(node, peer.incarnation);
        }
    }

    /// Returns `true` if a member has responded since it joined the view.
    pub(in crate::core) fn has_responded(&self, node: NodeId) -> bool {
        self.peers.get(&node).is_some_and(|peer| peer.has_responded)
    }

    /// Returns `true` if a member has not responded since it joined the view, and is not late yet.
    pub(in crate::core) fn awaits_first_response(&self) -> bool {
        self.peers.values().any(|peer| !peer.has_responded && !self.is_late(peer))
    }

    pub(in crate::core) fn is_executor_late(&self) -> bool {
        self.since(self.executor_responded_at) >= RESPONSE_TIMEOUT_MS
    }

    pub(in crate::core) fn has_executor_failed(&self) -> bool {
        self.since(self.executor_responded_at) >= FAILURE_TIMEOUT_MS
    }

    /// Returns `true` if the unresponsive executor should be restarted now, at most once per
    /// response timeout.
    pub(in crate::core) fn take_executor_restart(&mut self) -> bool {
        let last = self.executor_responded_at.max(self.executor_restarted_at);
        let is_due = self.since(last) >= RESPONSE_TIMEOUT_MS;
        if is_due {
            self.executor_restarted_at = self.clock_ms;
        }
        is_due
    }

    /// Returns `true` if the fencing of an unreachable peer may be requested now, at most once per
    /// failure timeout.
    pub(in crate::core) fn take_fencing(&mut self) -> bool {
        let is_due = self.since(self.fenced_at) >= FAILURE_TIMEOUT_MS;
        if is_due {
            self.fenced_at = self.clock_ms;
        }
        is_due
    }

    /// Returns the members that have stopped responding, or have not responded in their time to start.
    pub(in crate::core) fn late_peers(&self) -> impl Iterator<Item = NodeId> {
        self.silent_peers().filter(|node| self.has_started(*node) || self.is_unreachable(*node))
    }

    /// Returns `true` if a member has not responded for the failure timeout. Either side may be at fault.
    pub(in crate::core) fn is_unreachable(&self, node: NodeId) -> bool {
        self.unreachable_ms(node).is_some()
    }

    /// Returns for how long a member has counted as unreachable.
    pub(in crate::core) fn unreachable_ms(&self, node: NodeId) -> Option<u64> {
        let peer = self.peers.get(&node)?;
        let startup_ms = if self.has_started(node) { 0 } else { STARTUP_MS };
        self.since(peer.responded_at).checked_sub(FAILURE_TIMEOUT_MS + startup_ms)
    }

    /// Returns the members that do not respond, including those that never did.
    pub(in crate::core) fn silent_peers(&self) -> impl Iterator<Item = NodeId> {
        self.peers.iter().filter(|(_, peer)| self.is_late(peer)).map(|(node, _)| *node)
    }

    /// Returns for how long a member has counted as unreachable although this node has had a working
    /// connection since it booted.
    ///
    /// Returns `None` if this node never had one, because it could have the same fault after every
    /// reboot. `has_joined` is `true` if an earlier run of the daemon had a connection.
    pub(in crate::core) fn disconnected_ms(&self, has_joined: bool) -> Option<u64> {
        let silent_ms = self.without_message_ms.checked_sub(FAILURE_TIMEOUT_MS);
        let times = self.peers.keys().filter_map(|node| self.unreachable_ms(*node).max(silent_ms));
        times.max().filter(|_| has_joined || self.has_had_message)
    }

    /// Tracks the members whose operation history the DC is waiting for. Returns those that have
    /// missed the deadline. `unjoined` has the time by which each one's deadline is later.
    pub(in crate::core) fn overdue_joins(
        &mut self,
        unjoined: &BTreeMap<NodeId, u64>,
    ) -> Vec<NodeId> {
        self.unjoined_since.retain(|node, _| unjoined.contains_key(node));
        for node in unjoined.keys() {
            self.unjoined_since.entry(*node).or_insert(self.clock_ms);
        }
        let overdue = self.unjoined_since.iter().filter(|(node, at)| {
            self.since(**at) >= JOIN_TIMEOUT_MS + unjoined.get(*node).copied().unwrap_or(0)
        });
        overdue.map(|(node, _)| *node).collect()
    }

    /// Returns `true` if this node has been in contact with a majority of the members for long
    /// enough. In that case, it can assume that an unreachable member is at fault, and not this
    /// node.
    pub(in crate::core) fn may_judge(&self) -> bool {
        self.since(self.isolated_at) >= FAILURE_TIMEOUT_MS - RESPONSE_TIMEOUT_MS
    }

    fn reaches_majority(&self) -> bool {
        let reached = 1 + self.peers.values().filter(|peer| !self.is_late(peer)).count();
        reached * 2 > self.peers.len() + 1
    }

    /// Returns `true` if a message from a member's current daemon has arrived.
    pub(in crate::core) fn has_started(&self, node: NodeId) -> bool {
        self.peers.get(&node).is_some_and(|peer| self.started.get(&node) == Some(&peer.incarnation))
    }

    /// Returns the last daemon of each peer from which a message has arrived.
    pub(in crate::core) fn started(&self) -> &BTreeMap<NodeId, Incarnation> {
        &self.started
    }

    /// Takes over [`Self::started`] from the previous daemon in this boot.
    pub(in crate::core) fn restore_started(&mut self, started: BTreeMap<NodeId, Incarnation>) {
        self.started = started;
    }

    fn is_late(&self, peer: &Peer) -> bool {
        self.since(peer.responded_at) >= RESPONSE_TIMEOUT_MS
    }

    fn since(&self, at: u64) -> u64 {
        self.clock_ms.saturating_sub(at)
    }
}
