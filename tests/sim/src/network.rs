//! The simulated network.
//!
//! Heartbeats can be lost, duplicated, delayed and reordered. Connections between node daemons
//! preserve order, stall while a direction is cut, and can break.

use membership::core::beat::Heartbeat;
use model::group::LinkId;
use model::{Incarnation, NodeId};
use node::core::Input;
use node::core::message::PeerMessage;

use crate::host::Hang;
use crate::setting::SINGLE_LINK_LOSS;
use crate::world::{SimEvent, World};

/// The interval between connection attempts.
const DIAL_PAUSE_MS: u64 = 60;

/// The interval of the keep-alives on a connection, and the time limit for their response.
const KEEP_ALIVE_MS: u64 = 2_000;

/// A list of network directions as `(sender, receiver)`.
pub(crate) type Directions = Vec<(NodeId, NodeId)>;

/// A node daemon's outgoing connection to a peer.
#[derive(Debug, Default)]
pub(crate) struct PeerConnection {
    /// The id of the established connection, if any.
    up: Option<u64>,
    /// The id of the newest connection that the receiver has accepted. Messages from older
    /// connections are dropped.
    newest: u64,
    /// The arrival time of the last message sent. Later messages never arrive earlier.
    last_at: u64,
    /// The messages on this connection that a network cut is delaying.
    stalled: Vec<(u64, Incarnation, PeerMessage)>,
    dialling: bool,
}

impl World {
    pub(crate) fn is_cut(&self, from: NodeId, to: NodeId) -> bool {
        self.cut.contains_key(&(from, to))
    }

    /// Returns `true` if messages from `from` to `to` are blocked, either by a network cut or by a
    /// fault that passes only heartbeats.
    pub(crate) fn is_blocked(&self, from: NodeId, to: NodeId) -> bool {
        self.is_cut(from, to) || self.muted.contains(&(from, to))
    }

    /// Returns `true` if a firewall on `node` blocks its connections to all its peers.
    pub(crate) fn is_muted(&self, node: NodeId) -> bool {
        self.firewalled.contains(&node)
            && self.hosts.keys().all(|peer| *peer == node || self.muted.contains(&(node, *peer)))
    }

    /// Sends a heartbeat to the nodes in `to`, with random loss, duplication and delay.
    pub(crate) fn send_heartbeat(
        &mut self,
        from: NodeId,
        link: LinkId,
        to: &[NodeId],
        heartbeat: &Heartbeat,
    ) {
        for to in to.iter().copied() {
            let (loss, doubled, delay) = if self.calm {
                (0, 0, 2)
            } else {
                (self.setting.loss, self.setting.doubled, self.setting.delay_ms)
            };
            let is_down =
                |id| self.hosts.get(&id).is_some_and(|host| host.link_down_until > self.now);
            let loss = match self.setting.links > 1 && (is_down(from) || is_down(to)) {
                true if link == LinkId(0) => continue,
                true => loss.min(SINGLE_LINK_LOSS),
                false => loss,
            };
            if self.is_cut(from, to) || self.random.permille(loss) {
                continue;
            }
            for _ in 0..=u64::from(self.random.permille(doubled)) {
                // Most heartbeats are fast, but one in ten may take up to the maximum delay.
                let longest = if self.random.permille(100) { delay } else { delay.min(3) };
                let after = self.random.between(0, longest);
                let (key, heartbeat) = (self.keys.sending_key(from), Box::new(heartbeat.clone()));
                let sent_at = self.now;
                self.after(after, SimEvent::HeartbeatArrives { to, link, key, sent_at, heartbeat });
            }
        }
    }

    /// Sends a message to a peer, or drops it if the connection is down.
    pub(crate) fn send(&mut self, from: NodeId, to: NodeId, message: PeerMessage) {
        let Some(incarnation) = self.hosts.get(&from).map(|host| Incarnation(host.incarnation))
        else {
            return;
        };
        if self.step_by_message(from, to, &message) {
            return self.break_wire(from, to);
        }
        let stalls = self.is_blocked(from, to);
        let latency = if self.calm { 1 } else { self.setting.delay_ms / 10 + 1 };
        let after = self.random.between(0, latency);
        let at = self.now + after;
        let Some(wire) = self.wires.get_mut(&(from, to)) else { return };
        let Some(connection) = wire.up else { return };
        if stalls || !wire.stalled.is_empty() {
            wire.stalled.push((connection, incarnation, message));
            return;
        }
        wire.last_at = wire.last_at.max(at);
        let (at, message) = (wire.last_at, Box::new(message));
        self.at(at, SimEvent::MessageArrives { from, to, connection, incarnation, message });
    }

    /// Delivers a message to its receiver, unless it comes from a superseded connection or from an
    /// earlier run of the sender's daemon.
    pub(crate) fn deliver_message(
        &mut self,
        from: NodeId,
        to: NodeId,
        connection: u64,
        incarnation: Incarnation,
        message: PeerMessage,
    ) {
        let Some(wire) = self.wires.get_mut(&(from, to)) else { return };
        if connection < wire.newest {
            return;
        }
        let Some(core) = self.hosts.get(&to).and_then(|host| host.core.as_ref()) else { return };
        let known = core.core.view().members.get(&from).map(|member| member.incarnation);
        if connection < core.first_connection || known.is_some_and(|known| known > incarnation) {
            return;
        }
        let life = core.life;
        self.input(to, life, Input::Peer { from, message });
    }

    /// Tries to connect one node daemon to another.
    pub(crate) fn dial(&mut self, from: NodeId, to: NodeId) {
        let reachable = !self.is_blocked(from, to) && !self.is_blocked(to, from);
        let here = self.hosts.get(&from).and_then(|host| host.core.as_ref());
        let here = here.filter(|daemon| daemon.conf.nodes.contains(&to));
        let Some(life) = here.map(|core| core.life) else {
            if let Some(wire) = self.wires.get_mut(&(from, to)) {
                wire.dialling = false;
            }
            return;
        };
        let frozen = |core: &crate::host::DaemonInstance| core.frozen_until > self.now;
        let there = self.hosts.get(&to).and_then(|host| host.core.as_ref());
        let there = there.filter(|daemon| daemon.conf.nodes.contains(&from));
        let answers = there.is_some_and(|core| !frozen(core)) && !here.is_some_and(frozen);
        if !reachable || !answers || !self.keys.may_connect(from, to) {
            self.after(DIAL_PAUSE_MS, SimEvent::Dial { from, to });
            return;
        }
        let connection = self.number();
        let now = self.now;
        let Some(wire) = self.wires.get_mut(&(from, to)) else { return };
        wire.dialling = false;
        wire.up = Some(connection);
        wire.newest = connection;
        wire.last_at = now;
        wire.stalled.clear();
        self.note(|| format!("n{from} link to n{to} is up"));
        self.after(0, SimEvent::Input { node: from, life, input: Box::new(Input::PeerUp(to)) });
    }

    /// Schedules a connection attempt, unless one is already pending.
    pub(crate) fn dial_later(&mut self, from: NodeId, to: NodeId, after: u64) {
        if let Some(wire) = self.wires.get_mut(&(from, to))
            && !wire.dialling
        {
            wire.dialling = true;
            self.after(after, SimEvent::Dial { from, to });
        }
    }

    /// Breaks a connection at the sender's end. Messages in flight may or may not arrive.
    pub(crate) fn break_wire(&mut self, from: NodeId, to: NodeId) {
        let connection = self.number();
        let arrives = self.random.permille(500);
        let Some(wire) = self.wires.get_mut(&(from, to)) else { return };
        wire.stalled.clear();
        if !arrives {
            wire.newest = connection;
        }
        if wire.up.take().is_none() {
            return;
        }
        self.note(|| format!("n{from} link to n{to} broke"));
        if let Some(core) = self.hosts.get(&from).and_then(|host| host.core.as_ref()) {
            let life = core.life;
            let input = Box::new(Input::PeerDown(to));
            self.after(0, SimEvent::Input { node: from, life, input });
        }
        self.dial_later(from, to, DIAL_PAUSE_MS);
    }

    /// Breaks all connections from and to `node`. A host without power closes none of them.
    pub(crate) fn break_wires_of(&mut self, node: NodeId) {
        for other in self.ids().into_iter().filter(|other| *other != node) {
            self.break_wire(node, other);
            if self.host(node).powered {
                self.break_wire(other, node);
            } else {
                self.strand_wire(other, node);
            }
        }
    }

    /// Loses all further messages on a connection, until a keep-alive fails.
    fn strand_wire(&mut self, from: NodeId, to: NodeId) {
        let (newest, after) = (self.number(), KEEP_ALIVE_MS + self.random.below(KEEP_ALIVE_MS));
        let Some(wire) = self.wires.get_mut(&(from, to)) else { return };
        let Some(connection) = wire.up else { return };
        wire.newest = newest;
        self.after(after, SimEvent::KeepAliveFails { from, to, connection });
    }

    pub(crate) fn fail_keep_alive(&mut self, from: NodeId, to: NodeId, connection: u64) {
        if self.wires.get(&(from, to)).is_some_and(|wire| wire.up == Some(connection)) {
            self.break_wire(from, to);
        }
    }

    /// Takes down the link that carries the connections of `node`. New ones use the other link.
    pub(crate) fn lose_link(&mut self, node: NodeId) {
        self.counts.link_losses += 1;
        self.host(node).link_down_until = self.draw_end(2 * KEEP_ALIVE_MS, 9_000);
        for (from, to) in self.connections_of(node) {
            self.strand_wire(from, to);
        }
    }

    /// Cuts the network from `from` to `to`, in that direction only. Messages are delayed during
    /// the cut, and a long cut breaks the connection.
    pub(crate) fn cut(&mut self, from: NodeId, to: NodeId) {
        self.causes.note_cut(from, to);
        let faults = self.cut.entry((from, to)).or_default();
        *faults += 1;
        if *faults > 1 {
            return;
        }
        self.note(|| format!("cut: n{from} to n{to}"));
        self.schedule_connection_timeout(from, to);
    }

    /// Returns all `(sender, receiver)` pairs that involve `node`.
    pub(crate) fn connections_of(&self, node: NodeId) -> Directions {
        self.wires.keys().copied().filter(|(from, to)| *from == node || *to == node).collect()
    }

    /// Blocks everything except heartbeats from and to `node`, and returns the affected directions.
    pub(crate) fn mute(&mut self, node: NodeId) -> Directions {
        let directions = self.connections_of(node);
        self.firewalled.extend(directions.first().map(|_| node));
        for (from, to) in directions.iter().copied() {
            if self.muted.insert((from, to)) && from == node {
                self.schedule_connection_timeout(from, to);
            }
        }
        directions
    }

    fn schedule_connection_timeout(&mut self, from: NodeId, to: NodeId) {
        for (from, to) in [(from, to), (to, from)] {
            if let Some(connection) = self.wires.get(&(from, to)).and_then(|wire| wire.up) {
                let after = self.random.between(800, 5_000);
                self.after(after, SimEvent::ConnectionTimeout { from, to, connection });
            }
        }
    }

    pub(crate) fn give_up(&mut self, from: NodeId, to: NodeId, connection: u64) {
        let up = self.wires.get(&(from, to)).and_then(|wire| wire.up);
        if up == Some(connection) && (self.is_blocked(from, to) || self.is_blocked(to, from)) {
            self.break_wire(from, to);
        }
    }

    /// Ends one network cut for each `(sender, receiver)` pair. Traffic flows again when no other
    /// fault cuts the same pair.
    pub(crate) fn restore_directions(&mut self, directions: &[(NodeId, NodeId)]) {
        for (from, to) in directions.iter().copied() {
            let Some(faults) = self.cut.get_mut(&(from, to)) else { continue };
            *faults -= 1;
            if *faults == 0 {
                self.cut.remove(&(from, to));
                self.note(|| format!("mended: n{from} to n{to}"));
                self.release(from, to);
                if let Some(split) = self.causes.only_split() {
                    // The device decides again when it reaches the other half.
                    split.at = self.now;
                }
            }
        }
    }

    /// Unblocks messages in the given directions, except for a node whose messages are blocked
    /// until it reboots.
    pub(crate) fn unmute(&mut self, directions: &[(NodeId, NodeId)]) {
        for (from, to) in directions.iter().copied() {
            let hangs = |node| {
                self.hosts
                    .get(&node)
                    .is_some_and(|host| matches!(host.hang, Some((Hang::Messages, _))))
            };
            if ![from, to].into_iter().any(hangs) && self.muted.remove(&(from, to)) {
                self.unmuted_at = self.now;
                self.release(from, to);
            }
        }
        self.firewalled.retain(|node| self.muted.iter().any(|(from, _)| from == node));
    }

    /// Delivers, in order, the messages from `from` to `to` that a network fault has held back.
    /// Does nothing if that direction is still blocked.
    fn release(&mut self, from: NodeId, to: NodeId) {
        if self.is_blocked(from, to) {
            return;
        }
        let at = self.now + self.random.between(0, 200);
        let Some(wire) = self.wires.get_mut(&(from, to)) else { return };
        wire.last_at = wire.last_at.max(at);
        let at = wire.last_at;
        for (connection, incarnation, message) in std::mem::take(&mut wire.stalled) {
            let message = Box::new(message);
            self.at(at, SimEvent::MessageArrives { from, to, connection, incarnation, message });
        }
    }
}
