//! The algorithm `ffsplit`: the vote goes to a majority, or to the better one of two halves.

use qdevice::core::Vote;

use super::{Outbox, Peer, Server, strength};

impl Server {
    /// Decides anew after a client has sent a list, and returns the vote for the reply.
    pub(super) fn ffsplit(&mut self, connection: u64, out: &mut Outbox) -> Vote {
        if self.clients.get(&connection).is_none_or(|peer| peer.members.is_empty()) {
            Vote::AskLater
        } else if self.choose_partition(out) {
            Vote::NoChange
        } else {
            Vote::WaitForReply
        }
    }

    /// Chooses a partition and sends a NACK to all other clients. Returns `false` if the clients
    /// do not agree on their partitions yet.
    pub(super) fn choose_partition(&mut self, out: &mut Outbox) -> bool {
        self.due_acks.clear();
        if !self.is_stable() {
            return false;
        }
        let winner = self.clients.values().find(|peer| self.wins(peer));
        self.chosen = winner.map(|peer| peer.members.clone()).unwrap_or_default();
        for (connection, peer) in &mut self.clients {
            peer.owes_confirmation = !self.chosen.contains(&peer.node);
            if peer.owes_confirmation {
                out.push((*connection, peer.vote_info(Vote::Nack)));
            } else {
                self.due_acks.push(*connection);
            }
        }
        self.send_due_acks(out);
        true
    }

    /// Sends the ACKs, unless a client has yet to confirm its NACK.
    pub(super) fn send_due_acks(&mut self, out: &mut Outbox) {
        if self.clients.values().any(|peer| peer.owes_confirmation) {
            return;
        }
        for connection in std::mem::take(&mut self.due_acks) {
            let peer = self.clients.get_mut(&connection);
            out.extend(peer.map(|peer| (connection, peer.vote_info(Vote::Ack))));
        }
    }

    fn is_stable(&self) -> bool {
        let agree = |one: &Peer, other: &Peer| {
            one.configured == other.configured
                && (!one.members.contains(&other.node)
                    || (one.ring == other.ring && one.members.is_subset(&other.members)))
        };
        self.clients.values().all(|one| self.clients.values().all(|other| agree(one, other)))
    }

    /// Returns `true` if the partition of `peer` gets the vote.
    fn wins(&self, peer: &Peer) -> bool {
        let (members, all) = (&peer.members, &peer.configured);
        if members.is_empty() || 2 * members.len() != all.len() {
            return 2 * members.len() > all.len();
        }
        let keeps_active = self.clients.values().all(|one| one.keeps_active_partition);
        let rank = |is_own: bool| {
            let is_on_side = |node: &_| members.contains(node) == is_own;
            (
                strength(self.clients.values().filter(|one| is_on_side(&one.node))),
                keeps_active && self.chosen.iter().any(is_on_side),
                peer.tie_node(all).is_some_and(|node| is_on_side(&node)),
            )
        };
        rank(true) > rank(false)
    }
}
