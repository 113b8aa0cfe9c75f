//! Decides which node leaves the view when two members lose each other.
//!
//! A bad cable or a pause affects all contacts of one node, but their tokens run out at different
//! moments. In between, the fault looks like a break between two nodes, and either could be the one to go.
//! Late heartbeats show which of them has the fault:
//!
//! - A node that has recently missed most members is *isolated*. It does not declare a member lost
//!   while another member still hears that one.
//! - Every other node sides with the member whose heartbeats it has received on time.

use std::collections::BTreeMap;

use model::{Monotonic, NodeId, Safeguard};

use super::super::beat::heartbeat_interval_ms;
use super::super::event::Effect;
use super::super::peer::Contact;
use super::Group;

/// Heartbeat intervals between the moments at which two isolated nodes give up. If both left at once,
/// the remaining members could lose their quorum.
const STAGGER_BEATS: u64 = 3;

/// The members whose heartbeats were recently late, and when that was last.
pub(super) struct Suspects {
    missed_at: BTreeMap<NodeId, Monotonic>,
    token_ms: u64,
}

impl Suspects {
    /// Returns `true` if `other` was missed, and `one` was on time for the whole token before that.
    pub(super) fn is_steadier(&self, one: NodeId, other: NodeId) -> bool {
        let Some(other_at) = self.missed_at.get(&other) else { return false };
        self.missed_at.get(&one).is_none_or(|at| other_at.since(*at) >= self.token_ms)
    }
}

impl Group {
    /// Returns the other members of the view that are in contact.
    fn member_contacts(&self) -> impl Iterator<Item = (NodeId, &Contact)> {
        let members = self.installed.iter().flat_map(|installed| &installed.stamp.members);
        members.filter_map(|node| Some((*node, self.peers.get(node)?.contact.as_ref()?)))
    }

    /// Returns `true` if this node and the members that it has heard on time are no majority of the view.
    ///
    /// A node of a pair cannot tell its own fault from that of its peer, so it never counts as isolated.
    pub(super) fn is_isolated(&self, now: Monotonic) -> bool {
        let members = self.view().map_or(0, |view| view.members.len());
        let token_ms = self.conf.token_ms;
        let steady =
            self.member_contacts().filter(|(_, contact)| !contact.was_missed(now, token_ms));
        Safeguard::IsolatedNodeAbstains.is_enabled()
            && members > 2
            && 2 * (steady.count() + 1) <= members
    }

    /// Returns the peers whose token has run out and that this node may declare lost now.
    ///
    /// An isolated node waits one more token for a member that another member still hears. After that
    /// it leaves the view itself.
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

    /// The member with the highest number gives up first.
    fn stagger_ms(&self) -> u64 {
        let ahead = self.member_contacts().filter(|(node, _)| *node > self.me.node).count();
        ahead as u64 * STAGGER_BEATS * heartbeat_interval_ms(self.conf.token_ms)
    }

    /// Returns `true` if `node` is a member, and another member reports that it hears `node` on time.
    fn is_heard_by_another(&self, now: Monotonic, node: NodeId) -> bool {
        self.member_contacts().any(|(member, _)| member == node)
            && self.member_contacts().any(|(witness, contact)| {
                now < contact.deadline(self.conf.token_ms)
                    && self.is_taken(now, witness, &self.peers[&witness])
                    && contact.last.hears_on_time(node)
            })
    }

    /// Returns the members whose heartbeats were recently late here, unless the fault may be this node's.
    pub(super) fn suspects(&self, now: Monotonic) -> Suspects {
        let token_ms = self.conf.token_ms;
        let abstains = !Safeguard::IsolatedNodeAbstains.is_enabled() || self.is_isolated(now);
        let contacts = self.member_contacts().filter(|_| !abstains);
        let missed = contacts
            .filter_map(|(node, contact)| Some((node, contact.last_missed(now, token_ms)?)));
        Suspects { missed_at: missed.collect(), token_ms }
    }

    /// Bars each suspect that a steadier member has lost. The set without that member is then smaller
    /// than the set without the suspect, so all members choose the same one, whatever their version.
    pub(super) fn second_losses(&mut self, now: Monotonic) {
        let suspects = self.suspects(now);
        let is_lost_by_another = |suspect: &NodeId| {
            self.member_contacts().any(|(witness, contact)| {
                suspects.is_steadier(witness, *suspect)
                    && !contact.is_presumed(now)
                    && self.is_taken(now, witness, &self.peers[&witness])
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

    /// Asks the caller to listen if the next view lacks most members because they have given this node up.
    ///
    /// This node hears them, so it was the absent one, although its clock may not show that: a hypervisor
    /// can stop the clock with the machine. If the network works, they are back within a few heartbeats.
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
            // One broken link costs one member. A second one was lost in a race between two proposals, and is back soon.
            // That takes one more token if the other proposal's DC has fenced a member of this view meanwhile.
            Some(2 * self.conf.token_ms).filter(|_| count > 1)
        };
        if let Some(ms) = listen_ms.filter(|_| Safeguard::PausedNodeListens.is_enabled()) {
            out.push(Effect::Listen { ms });
        }
    }
}

#[cfg(test)]
mod tests;
