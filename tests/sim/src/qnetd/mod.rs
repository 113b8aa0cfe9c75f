//! A model of corosync-qnetd for one cluster, from its observed behavior. It has no TLS.

mod ffsplit;
mod lms;

use std::collections::{BTreeMap, BTreeSet};

use model::NodeId;
use model::quorum_device::{
    DeviceAlgorithm, DeviceTieBreaker, DeviceTls, HeuristicsResult, ServerError,
};
use qdevice::core::{ClientMessage, InitReply, NodeList, RingId, ServerMessage, Vote};

/// The messages that the server sends, each with the ID of its connection.
pub(crate) type Outbox = Vec<(u64, ServerMessage)>;

/// The state of one run of the server.
#[derive(Debug, Default)]
pub(crate) struct Server {
    /// The clients that have sent their init message, by the ID of their connection.
    clients: BTreeMap<u64, Peer>,
    /// The partition that `ffsplit` chose last.
    chosen: BTreeSet<NodeId>,
    /// The clients that get an ACK from `ffsplit` once all others have confirmed their NACK.
    due_acks: Vec<u64>,
}

/// The server's knowledge of one client.
#[derive(Debug)]
struct Peer {
    node: NodeId,
    algorithm: DeviceAlgorithm,
    tie_breaker: DeviceTieBreaker,
    heartbeat_ms: u64,
    heard_at: u64,
    keeps_active_partition: bool,
    configured: BTreeSet<NodeId>,
    ring: RingId,
    members: BTreeSet<NodeId>,
    heuristics: Option<HeuristicsResult>,
    /// The last ACK or NACK of `lms`.
    decision: Option<Vote>,
    /// The time at which `lms` tries again to decide for this client.
    retry_at: Option<u64>,
    /// The number of vote infos sent.
    infos: u32,
    /// `true` if the last vote info is a NACK of `ffsplit` that the client has not confirmed.
    owes_confirmation: bool,
}

impl Peer {
    /// Returns the client's share of its partition's score.
    fn score(&self) -> u32 {
        match self.heuristics {
            Some(HeuristicsResult::Pass) => 2,
            None => 1,
            Some(HeuristicsResult::Fail) => 0,
        }
    }

    fn dropped_at(&self) -> u64 {
        self.heard_at + self.heartbeat_ms * 3 / 2
    }

    fn vote_info(&mut self, vote: Vote) -> ServerMessage {
        self.infos += 1;
        ServerMessage::VoteInfo { seq: self.infos, ring: self.ring, vote }
    }

    /// Returns the tie-breaker node among `nodes`.
    fn tie_node(&self, nodes: &BTreeSet<NodeId>) -> Option<NodeId> {
        match self.tie_breaker {
            DeviceTieBreaker::Lowest => nodes.first().copied(),
            DeviceTieBreaker::Highest => nodes.last().copied(),
            DeviceTieBreaker::Node(node) => Some(node),
        }
    }
}

/// Returns the score and the number of `peers`. The greater pair wins.
fn strength<'a>(peers: impl Iterator<Item = &'a Peer>) -> (u32, u32) {
    peers.fold((0, 0), |(score, count), peer| (score + peer.score(), count + 1))
}

impl Server {
    /// Handles a message that has arrived on `connection`.
    pub(crate) fn receive(
        &mut self,
        now: u64,
        connection: u64,
        message: ClientMessage,
        out: &mut Outbox,
    ) {
        let reply = match message {
            ClientMessage::Preinit { seq, .. } => Some(ServerMessage::PreinitReply {
                seq,
                tls: DeviceTls::Off,
                client_certificate_required: false,
            }),
            ClientMessage::Init { seq, node, algorithm, heartbeat_ms, ring, tie_breaker } => {
                let is_taken = self.clients.values().any(|peer| peer.node == node);
                if !is_taken {
                    let peer = Peer {
                        node,
                        algorithm,
                        tie_breaker,
                        heartbeat_ms: heartbeat_ms.into(),
                        heard_at: now,
                        keeps_active_partition: false,
                        configured: BTreeSet::new(),
                        ring,
                        members: BTreeSet::new(),
                        heuristics: None,
                        decision: None,
                        retry_at: None,
                        infos: 0,
                        owes_confirmation: false,
                    };
                    self.clients.insert(connection, peer);
                }
                Some(ServerMessage::InitReply(InitReply {
                    seq,
                    error: is_taken.then_some(ServerError::DUPLICATE_NODE),
                    has_heuristics: true,
                    has_keep_active_partition: true,
                }))
            }
            message => self.serve(now, connection, message, out),
        };
        out.extend(reply.map(|reply| (connection, reply)));
    }

    /// Handles a message that follows the init message, and returns the reply.
    fn serve(
        &mut self,
        now: u64,
        connection: u64,
        message: ClientMessage,
        out: &mut Outbox,
    ) -> Option<ServerMessage> {
        let peer = self.clients.get_mut(&connection)?;
        peer.heard_at = now;
        let (is_lms, ring) = (peer.algorithm != DeviceAlgorithm::FiftyFifty, peer.ring);
        Some(match message {
            ClientMessage::Preinit { .. }
            | ClientMessage::StartTls { .. }
            | ClientMessage::Init { .. } => unreachable!("the client repeats its greeting"),
            ClientMessage::Echo { seq } => ServerMessage::EchoReply { seq },
            ClientMessage::SetOption { seq, heartbeat_ms, keep_active_partition } => {
                peer.heartbeat_ms = heartbeat_ms.map_or(peer.heartbeat_ms, u64::from);
                peer.keeps_active_partition =
                    keep_active_partition.unwrap_or(peer.keeps_active_partition);
                ServerMessage::SetOptionReply { seq, heartbeat_ms }
            }
            ClientMessage::NodeList { seq, list: NodeList::Configured { nodes, .. } } => {
                peer.configured = nodes.into_iter().collect();
                let vote = if is_lms { Vote::NoChange } else { self.ffsplit(connection, out) };
                ServerMessage::NodeListReply { seq, ring, vote }
            }
            ClientMessage::NodeList {
                seq,
                list: NodeList::Membership { ring, heuristics, nodes },
            } => {
                (peer.ring, peer.heuristics) = (ring, heuristics);
                peer.members = nodes.into_iter().collect();
                let vote =
                    if is_lms { self.lms(now, connection) } else { self.ffsplit(connection, out) };
                ServerMessage::NodeListReply { seq, ring, vote }
            }
            ClientMessage::HeuristicsChange { seq, result } => {
                peer.heuristics = Some(result);
                let vote = if is_lms { Vote::NoChange } else { self.ffsplit(connection, out) };
                ServerMessage::HeuristicsChangeReply { seq, ring, vote }
            }
            ClientMessage::AskForVote { seq } if is_lms => {
                ServerMessage::AskForVoteReply { seq, ring, vote: self.lms(now, connection) }
            }
            ClientMessage::AskForVote { seq } => {
                ServerMessage::Error { seq: Some(seq), code: ServerError::NOT_FOR_ALGORITHM }
            }
            ClientMessage::VoteInfoReply { seq } => {
                peer.owes_confirmation &= seq != peer.infos;
                self.send_due_acks(out);
                return None;
            }
        })
    }

    /// Forgets the client of a connection that has ended.
    pub(crate) fn disconnect(&mut self, connection: u64, out: &mut Outbox) {
        let peer = self.clients.remove(&connection);
        if peer.is_some_and(|peer| peer.algorithm == DeviceAlgorithm::FiftyFifty) {
            self.choose_partition(out);
        }
        if self.clients.is_empty() {
            self.chosen.clear();
        }
    }

    /// Returns the time of the next call of [`Self::tick`].
    pub(crate) fn deadline(&self) -> Option<u64> {
        self.clients
            .values()
            .flat_map(|peer| [Some(peer.dropped_at()), peer.retry_at])
            .flatten()
            .min()
    }

    /// Retries postponed decisions and drops silent clients. Returns the closed connections.
    pub(crate) fn tick(&mut self, now: u64, out: &mut Outbox) -> Vec<u64> {
        let silent = self.clients.iter().filter(|(_, peer)| peer.dropped_at() <= now);
        let silent: Vec<u64> = silent.map(|(connection, _)| *connection).collect();
        for connection in &silent {
            self.disconnect(*connection, out);
        }
        self.retry_lms(now, out);
        silent
    }
}

#[cfg(test)]
mod tests;
