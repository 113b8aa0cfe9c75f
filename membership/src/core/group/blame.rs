//! Decides which node leaves the membership when two members lose contact with each other.
//!
//! A bad cable or a pause affects all contacts of one node, but their token timeouts expire at
//! different times. In between, the fault looks like a break between two nodes, and either node
//! could be excluded. Late heartbeats show which node is faulty:
//!
//! - A node that has recently missed heartbeats from most members is *isolated*. It does not
//!   declare a member lost while another member still receives that member's heartbeats.
//! - Every other node sides with the member whose heartbeats it has received on time.
//!
//! An isolated node leaves the membership by itself after a second token timeout. None of this
//! helps in a two-node cluster, which has no third node as a witness.

use std::collections::BTreeMap;

use model::{Monotonic, NodeId, Safeguard};

use super::super::beat::heartbeat_interval_ms;
use super::super::event::Effect;
use super::super::peer::Contact;
use super::Group;

/// The delay, in heartbeat intervals, between the departures of two nodes that each leave the
/// membership because they miss most members' heartbeats. If both left at once, the remaining
/// members could lose quorum.
const STAGGER_BEATS: u64 = 3;

/// The members whose heartbeats were recently overdue, each with the last time this happened.
pub(super) struct Suspects {
    missed_at: BTreeMap<NodeId, Monotonic>,
    token_ms: u64,
}

impl Suspects {
    /// Returns `true` if the heartbeats of `one` are more reliable than those of `other`. This is
    /// the case if `other` was recently overdue, and `one` was either not overdue or last overdue
    /// at least one token timeout earlier.
    pub(super) fn is_steadier(&self, one: NodeId, other: NodeId) -> bool {
        let Some(other_at) = self.missed_at.get(&other) else { return false };
        self.missed_at.get(&one).is_none_or(|at| other_at.since(*at) >= self.token_ms)
    }
}

impl Group {
    /// Returns the other members that this node currently receives heartbeats from.
    fn member_contacts(&self) -> impl Iterator<Item = (NodeId, &Contact)> {
        let members = self.installed.iter().flat_map(|installed| &installed.stamp.members);
        members.filter_map(|node| Some((*node, self.peers.get(node)?.contact.as_ref()?)))
    }

    /// Returns `true` if this node and the members whose heartbeats arrive on time do not form a
    /// majority of the view.
    ///
    /// In a two-member view, a node cannot distinguish its own fault from its peer's, so it never
    /// counts as isolated.
    pub(super) fn is_isolated(&self, now: Monotonic) -> bool {
        let members = self.view().map_or(0, |view| view.members.len());
        let token_ms = self.conf.token_ms;
        let steady =
            self.member_contacts().filter(|(_, contact)| !contact.was_missed(now, token_ms));
        Safeguard::IsolatedNodeAbstains.is_enabled()
            && members > 2
            && 2 * (steady.count() + 1) <= members
    }

    /// Returns the peers whose token timeout has expired and that this node may declare lost now.
    ///
    /// If this node misses the heartbeats of most members, the fault may be local. It then waits
    /// one more token timeout for a peer that another member still hears. After that, this node
    /// leaves the membership itself.
    pub(super) fn take_expired(&mut self, now: Monotonic) -> Vec<NodeId> {
        let token_ms = self.conf.token_ms;
        let deadlines = self
            .peers
            .iter()
            .filter_map(|(node, peer)| Some((*node, peer.contact.as_ref()?.deadline(token_ms))));
        let mut expired: Vec<_> = deadlines.filter(|(_, deadline)| now >= *deadline).collect();
        if !expired.is_empty() && self.is_isolated(now) {
            let wait_ms = token_ms + self.stagger_ms();
            let gives_up = expired.iter().any(|(node, deadline)| {
                now >= *deadline + wait_ms && self.is_heard_by_another(now, *node)
            });
            if gives_up {
                let members: Vec<NodeId> = self.member_contacts().map(|(node, _)| node).collect();
                self.bar(members);
            } else {
                expired.retain(|(node, _)| !self.is_heard_by_another(now, *node));
            }
        }
        expired.into_iter().map(|(node, _)| node).collect()
    }

    /// Returns the extra delay before this node leaves the membership because it misses most
    /// members' heartbeats. If several nodes do so, the one with the highest ID leaves first.
    fn stagger_ms(&self) -> u64 {
        let ahead = self.member_contacts().filter(|(node, _)| *node > self.me.node).count();
        ahead as u64 * STAGGER_BEATS * heartbeat_interval_ms(self.conf.token_ms)
    }

    /// Returns `true` if `node` is a member and another member reports receiving its heartbeats on
    /// time.
    fn is_heard_by_another(&self, now: Monotonic, node: NodeId) -> bool {
        self.member_contacts().any(|(member, _)| member == node)
            && self.member_contacts().any(|(witness, contact)| {
                now < contact.deadline(self.conf.token_ms)
                    && self.is_eligible(now, witness, &self.peers[&witness])
                    && contact.last.hears_on_time(node)
            })
    }

    /// Returns the members whose heartbeats were recently overdue. The result is empty if this node
    /// misses the heartbeats of most members, because the fault may then be local.
    pub(super) fn suspects(&self, now: Monotonic) -> Suspects {
        let token_ms = self.conf.token_ms;
        let abstains = !Safeguard::IsolatedNodeAbstains.is_enabled() || self.is_isolated(now);
        let contacts = self.member_contacts().filter(|_| !abstains);
        let missed = contacts
            .filter_map(|(node, contact)| Some((node, contact.last_missed(now, token_ms)?)));
        Suspects { missed_at: missed.collect(), token_ms }
    }

    /// Excludes each member whose heartbeats were recently overdue and that a more reliable member
    /// has lost contact with.
    ///
    /// The best candidate membership is then the one that keeps the reliable member, so all members
    /// choose it, whatever version they run.
    pub(super) fn bar_lost_suspects(&mut self, now: Monotonic) {
        let suspects = self.suspects(now);
        let is_lost_by_another = |suspect: &NodeId| {
            self.member_contacts().any(|(witness, contact)| {
                suspects.is_steadier(witness, *suspect)
                    && !contact.is_presumed(now)
                    && self.is_eligible(now, witness, &self.peers[&witness])
                    && contact.last.is_mutual_with(self.me.node)
                    && !contact.last.is_mutual_with(*suspect)
            })
        };
        let lost = suspects.missed_at.keys().copied().filter(is_lost_by_another).collect();
        self.bar(lost);
    }

    fn bar(&mut self, nodes: Vec<NodeId>) {
        for node in nodes {
            if let Some(peer) = self.peers.get_mut(&node) {
                peer.barred = true;
            }
        }
    }

    /// Emits `Effect::Listen` if members are missing from the next view because they have dropped
    /// this node.
    ///
    /// This node still receives their heartbeats, so it must have been the one that was
    /// unreachable. Its clock may show no gap, because a hypervisor can pause the clock along with
    /// the machine. If the network works, the members return within a few heartbeats.
    pub(super) fn listen_if_given_up(
        &self,
        now: Monotonic,
        next: &[NodeId],
        out: &mut Vec<Effect>,
    ) {
        let Some(view) = self.view() else { return };
        let gave_up = self.member_contacts().filter(|(node, contact)| {
            !next.contains(node)
                && view.members[node].incarnation == contact.incarnation
                && !contact.last.leaving
                && !contact.is_overdue(now)
        });
        let (count, overdue_ms) = gave_up
            .fold((0, 0), |(count, ms), (_, contact)| (count + 1, contact.overdue_ms().max(ms)));
        let listen_ms = if 2 * next.len() <= view.members.len() {
            Some(overdue_ms).filter(|_| count > 0)
        } else {
            // This node keeps a majority. Delay fencing only if more than one node that it still
            // hears is missing, because one broken link removes only one member. The second one was
            // dropped in a race between two proposed memberships and will return soon. Its return
            // takes one more token timeout if the DC of the competing membership has meanwhile
            // fenced a member of this one.
            Some(2 * self.conf.token_ms).filter(|_| count > 1)
        };
        if let Some(ms) = listen_ms.filter(|_| Safeguard::PausedNodeListens.is_enabled()) {
            out.push(Effect::Listen { ms });
        }
    }
}

#[cfg(test)]
mod tests;
