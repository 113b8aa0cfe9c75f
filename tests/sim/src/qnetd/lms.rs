//! The algorithm `lms`: the vote goes to the best partition that is connected, however small.
//!
//! Each client gets a decision only when it asks. An earlier ACK of another client is never taken
//! back.

use model::quorum_device::DeviceTieBreaker;
use qdevice::core::{RingId, Vote};

use super::{Outbox, Peer, Server, strength};

impl Server {
    /// Decides for one client, and returns the vote for the reply.
    pub(super) fn lms(&mut self, now: u64, connection: u64) -> Vote {
        let vote = self.clients.get(&connection).map(|peer| self.vote_for(peer));
        let (Some(peer), Some(vote)) = (self.clients.get_mut(&connection), vote) else {
            return Vote::AskLater;
        };
        if vote == Vote::WaitForReply {
            peer.retry_at.get_or_insert(now + peer.heartbeat_ms / 4);
        } else {
            (peer.decision, peer.retry_at) = (Some(vote), None);
        }
        vote
    }

    /// Tries again to decide for the clients that were told to wait.
    pub(super) fn retry_lms(&mut self, now: u64, out: &mut Outbox) {
        let mut due = Vec::new();
        for (connection, peer) in &mut self.clients {
            due.extend(peer.retry_at.take_if(|at| *at <= now).map(|_| *connection));
        }
        for connection in due {
            let vote = self.lms(now, connection);
            let peer = self.clients.get_mut(&connection).filter(|_| vote != Vote::WaitForReply);
            out.extend(peer.map(|peer| (connection, peer.vote_info(vote))));
        }
    }

    fn vote_for(&self, peer: &Peer) -> Vote {
        let rivals = || self.clients.values().filter(|other| other.ring != peer.ring);
        if rivals().any(|one| peer.members.contains(&one.node) || one.members.contains(&peer.node))
        {
            return Vote::WaitForReply;
        }
        if peer.decision.is_none() && rivals().any(|one| one.decision == Some(Vote::Ack)) {
            return Vote::Nack;
        }
        let group = |ring: RingId| self.clients.values().filter(move |one| one.ring == ring);
        let tie_node = peer.tie_node(&self.clients.values().map(|one| one.node).collect());
        let wins_tie = match peer.tie_breaker {
            // The real server gives its ACK only to the named node, not to that node's partition.
            DeviceTieBreaker::Node(node) => peer.node == node,
            _ => group(peer.ring).any(|one| Some(one.node) == tie_node),
        };
        let own = Some(strength(group(peer.ring)));
        let best_rival = rivals().map(|one| strength(group(one.ring))).max();
        if own > best_rival || (own == best_rival && wins_tie) { Vote::Ack } else { Vote::Nack }
    }
}
