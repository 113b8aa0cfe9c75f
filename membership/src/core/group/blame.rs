//! Decides which node leaves the membership when two members lose contact with each other.
//!
//! A bad cable or a pause affects all contacts of one node, but their token timeouts expire at
//! different times. In between, the fault looks like a break between two nodes, and either node
//! could be excluded. Late heartbeats show which node is faulty:
//!
//! - A node that has recently missed heartbeats from most members is *isolated*. It does not
//!   declare a member lost while another member still receives that member's heartbeats.
//! - Every other node sides with the member whose heartbeats it has received on time.
//! - A node that knows of its own pause gives way by itself, because there may be no witness.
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
        self.misses_most(|contact| contact.was_missed(now, self.conf.token_ms))
    }

    pub(super) fn misses_most(&self, is_missed: impl Fn(&Contact) -> bool) -> bool {
        let members = self.view().map_or(0, |view| view.members.len());
        let steady = self.member_contacts().filter(|(_, contact)| !is_missed(contact));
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
        let (token_ms, limit_ms) = (self.conf.token_ms, self.token_limit.applied_ms);
        let deadlines = self.peers.iter().filter_map(|(node, peer)| {
            Some((*node, peer.contact.as_ref()?.deadline(token_ms, limit_ms)))
        });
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
                // The last report of an overdue member is too old to confirm a loss.
                let awaits_witness = self.member_contacts().any(|(_, contact)| {
                    contact.is_overdue(now) && now < contact.deadline(token_ms, limit_ms)
                });
                expired
                    .retain(|(node, _)| !awaits_witness && !self.is_heard_by_another(now, *node));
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
                now < contact.deadline(self.conf.token_ms, self.token_limit.applied_ms)
                    && self.is_eligible(now, witness, &self.peers[&witness])
                    && contact.last.hears_on_time(node)
            })
    }

    /// Returns the members whose heartbeats were recently overdue. The result is empty if this node
    /// misses the heartbeats of most members, because the fault may then be local. A split that has
    /// healed does not count, or no witness would be left for the next fault.
    pub(super) fn suspects(&self, now: Monotonic) -> Suspects {
        let token_ms = self.conf.token_ms;
        let abstains = !Safeguard::IsolatedNodeAbstains.is_enabled()
            || self.misses_most(|contact| contact.was_missed_since_return(now, token_ms));
        let is_only_split = |contact: &Contact| {
            contact.was_missed(now, token_ms) && !contact.was_missed_since_return(now, token_ms)
        };
        let contacts = self.member_contacts().filter(|(_, one)| !abstains && !is_only_split(one));
        let missed = contacts
            .filter_map(|(node, contact)| Some((node, contact.last_missed(now, token_ms)?)));
        Suspects { missed_at: missed.collect(), token_ms }
    }

    /// Excludes each member whose heartbeats were recently overdue and that a more reliable member
    /// has lost contact with.
    ///
    /// The best candidate membership is then the one that keeps the reliable member, so all members
    /// choose it, whatever version they run.
    ///
    /// A member without contact to a reliable member is no witness. It may be on its way out,
    /// and then gives up each node that installs a view without it.
    pub(super) fn bar_lost_suspects(&mut self, now: Monotonic) {
        let suspects = self.suspects(now);
        let is_credible = |witness: NodeId, contact: &Contact| {
            self.member_contacts().all(|(member, theirs)| {
                member == witness
                    || (contact.last.is_mutual_with(member) && theirs.last.is_mutual_with(witness))
                    || suspects.missed_at.contains_key(&member)
                    || theirs.is_presumed(now)
                    || !self.is_eligible(now, member, &self.peers[&member])
            })
        };
        // The witness may hear the suspect again by now, but cannot take back a view without it.
        let has_lost = |contact: &Contact, suspect: NodeId| {
            let views = contact.last.installed.as_ref().zip(self.installed.as_ref());
            !contact.last.is_mutual_with(suspect)
                || views.is_some_and(|(theirs, ours)| {
                    theirs.number > ours.stamp.number && !theirs.members.contains(&suspect)
                })
        };
        let is_lost_by_another = |suspect: &NodeId| {
            self.member_contacts().any(|(witness, contact)| {
                suspects.is_steadier(witness, *suspect)
                    && !contact.is_presumed(now)
                    && self.is_eligible(now, witness, &self.peers[&witness])
                    && contact.last.is_mutual_with(self.me.node)
                    && has_lost(contact, *suspect)
                    && is_credible(witness, contact)
            })
        };
        let lost = suspects.missed_at.keys().copied().filter(is_lost_by_another).collect();
        self.bar(lost);
    }

    /// Leaves the membership after a pause of this node, if a member has lost it and can take its
    /// place. The other members may have restarted or been isolated, and could choose either node.
    ///
    /// It is too late once this node has proposed a view without that member. The others may have
    /// installed it, and would lose both nodes.
    pub(super) fn give_way_after_pause(&mut self, now: Monotonic) {
        let Some(view) = self.view().filter(|view| view.members.len() > 2) else { return };
        let has_lost_us = |node: NodeId, contact: &Contact| {
            view.members[&node].incarnation == contact.incarnation
                && !contact.last.is_mutual_with(self.me.node)
                && !contact.last.leaving
                && !self.peers[&node].barred
        };
        let can_replace_us = |node: NodeId, contact: &Contact| {
            self.proposal.members.contains(&node)
                && contact.last.votes >= self.own_votes()
                && !self.conf.nodes.get(&node).is_some_and(|one| one.arbitrator)
                && !contact.is_overdue(now)
                // The reports of the other members may still be queued, so only its own counts.
                && self.member_contacts().all(|(other, _)| other == node || contact.last.hears_on_time(other))
        };
        let gives_way = now < self.listens_until
            && self
                .member_contacts()
                .any(|(node, contact)| has_lost_us(node, contact) && can_replace_us(node, contact));
        if gives_way {
            let members = self.member_contacts().map(|(node, _)| node).collect();
            self.bar(members);
        }
    }

    /// Returns `true` if this node is alone after a pause of its own, and its former members are
    /// still agreeing on a view without it. A restarted member could otherwise prefer this node.
    pub(super) fn stands_aside(&self, now: Monotonic) -> bool {
        let me = self.me.node;
        now < self.listens_until
            && self.view().is_some_and(|view| view.members.len() == 1)
            && self.contacts().any(|(_, contact)| {
                let proposed = &contact.last.proposal.members;
                contact.is_alive(now)
                    && contact.last.installed.as_ref().is_some_and(|v| v.members.contains(&me))
                    && proposed.len() > 1
                    && !proposed.contains(&me)
            })
    }

    /// Returns the restarted members, if another member has left this node out, and either this node
    /// was paused or isolated or their earlier daemon has agreed to that.
    ///
    /// They have not seen which of the two was at fault, and must not help this node to a view
    /// without the other.
    pub(super) fn false_witnesses(&self, now: Monotonic) -> Vec<NodeId> {
        let Some(view) = self.view() else { return Vec::new() };
        let is_out = |witness: NodeId| {
            self.member_contacts().any(|(node, contact)| {
                let theirs = contact.last.installed.as_ref().filter(|_| node != witness);
                self.has_left_us_out(node, contact)
                    && (now < self.listens_until
                        || self.is_isolated(now)
                        || theirs.is_some_and(|theirs| theirs.members.contains(&witness)))
            })
        };
        self.member_contacts()
            .filter(|(node, contact)| view.members[node].incarnation != contact.incarnation)
            .map(|(node, _)| node)
            .filter(|node| is_out(*node))
            .collect()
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
        let overdue_ms = self.dropped_but_heard(now, next).map(|(_, c)| c.overdue_ms()).max();
        if let Some(ms) = overdue_ms
            && 2 * next.len() <= view.members.len()
            && Safeguard::PausedNodeListens.is_enabled()
        {
            out.push(Effect::Listen { ms });
        }
    }

    /// Returns the members that are missing from `next` although their heartbeats arrive.
    fn dropped_but_heard(
        &self,
        now: Monotonic,
        next: &[NodeId],
    ) -> impl Iterator<Item = (NodeId, &Contact)> {
        self.member_contacts().filter(move |(node, contact)| {
            !next.contains(node)
                && self
                    .view()
                    .is_some_and(|view| view.members[node].incarnation == contact.incarnation)
                && contact.is_alive(now)
        })
    }

    /// Emits `Effect::HoldFencing` if a view gets its quorum while a peer outside it is heard. That
    /// peer may have refused to merge only because this node had no quorum.
    pub(super) fn await_heard_peers(&self, now: Monotonic, out: &mut Vec<Effect>) {
        let is_outside = |node| self.view().is_some_and(|view| !view.members.contains_key(&node));
        let heard = self.contacts().filter(|(node, contact)| {
            is_outside(*node) && !contact.is_overdue(now) && !contact.last.leaving
        });
        let ms = heard.map(|(_, contact)| contact.overdue_ms()).max();
        out.extend(ms.map(|ms| Effect::HoldFencing { ms }));
    }

    /// Emits `Effect::HoldFencing` if the proposal `next` drops members, and has a majority only
    /// with newcomers. The quorum of the installed view is outdated until they agree or are lost.
    pub(super) fn await_newcomers(&self, next: &[NodeId], out: &mut Vec<Effect>) {
        let Some(view) = self.view().filter(|view| view.quorate) else { return };
        let kept = next.iter().filter(|node| view.members.contains_key(node)).count();
        let newcomers = self
            .contacts()
            .filter(|(node, _)| next.contains(node) && !view.members.contains_key(node));
        let ms = newcomers.map(|(_, contact)| self.conf.token_ms + contact.overdue_ms()).max();
        if kept < view.members.len() && 2 * kept <= self.conf.nodes.len() {
            out.extend(ms.map(|ms| Effect::HoldFencing { ms }));
        }
    }

    /// Emits `Effect::HoldFencing` if `next` lacks a node that is still heard and was a member
    /// within the last token timeout. It may have lost a race between two views, and then returns.
    ///
    /// One broken link removes only one member. If more are missing, the hold lasts two token
    /// timeouts, because the DC of a competing view may meanwhile have fenced a member of this one.
    pub(super) fn hold_fencing(&mut self, now: Monotonic, next: &[NodeId], out: &mut Vec<Effect>) {
        // Views of a pair cannot compete.
        if self.peers.len() < 2 || !Safeguard::StableViewBeforeFencing.is_enabled() {
            return;
        }
        let token_ms = self.conf.token_ms;
        // A restarted daemon counts, too, because its resources still run.
        let is_dropped = |(node, contact): &(NodeId, &Contact)| {
            !next.contains(node)
                && contact.is_alive(now)
                && self.view().is_some_and(|view| view.has_boot(*node, contact.boot))
        };
        let dropped: Vec<NodeId> =
            self.contacts().filter(is_dropped).map(|(node, _)| node).collect();
        let mut awaited = 0;
        for (node, peer) in &mut self.peers {
            let Some(contact) = &mut peer.contact else { continue };
            if dropped.contains(node) {
                contact.dropped_at = Some(now);
            }
            let is_recent = contact.dropped_at.is_some_and(|at| now.since(at) < token_ms);
            awaited += u64::from(is_recent && !next.contains(node) && contact.is_alive(now));
        }
        if awaited > 0 {
            out.push(Effect::HoldFencing { ms: awaited.min(2) * token_ms });
        }
    }
}

#[cfg(test)]
mod tests;
