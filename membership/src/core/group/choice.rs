//! Chooses the set of nodes that this node proposes as the next membership.

use std::collections::{BTreeMap, BTreeSet};

use model::{Monotonic, NodeId, Safeguard};

use super::super::agreement::{Candidates, Choice};
use super::super::beat::ContactReport;
use super::super::peer::Contact;
use super::Group;

impl Group {
    /// Returns the number and digest of a peer's current view (membership).
    ///
    /// This node's own view is returned in two transient cases: the peer has proposed that view and
    /// is about to adopt it, or the peer has already adopted the view that this node proposes. In
    /// the second case the peer is only one step ahead, and must not rank lower for that.
    fn view_of(&self, contact: &Contact) -> Option<(u64, u64)> {
        let theirs = contact.last.installed.as_ref().map(|view| (view.number, view.digest));
        let wanted = (contact.last.proposal.number, contact.last.proposal.digest);
        let ours = self.installed.as_ref().map(|own| (own.stamp.number, own.stamp.digest));
        // The number of the proposal may have grown since the peer installed the same members.
        let is_ahead = theirs.is_some_and(|(number, digest)| {
            digest == self.proposal.digest
                && (number == self.proposal.number || ours.is_some_and(|ours| number > ours.0))
        });
        ours.filter(|ours| {
            is_ahead || (*ours == wanted && theirs.is_none_or(|view| view.0 < ours.0))
        })
        .or(theirs)
    }

    /// Collects the candidates for the next view, with their votes, views and connectivity.
    fn candidates(&self, now: Monotonic) -> Candidates {
        let arbitrators = self.conf.nodes.iter().filter(|(_, node)| node.arbitrator);
        let mut all = Candidates::new(arbitrators.map(|(id, _)| *id).collect());
        let me = self.me.node;
        all.votes.insert(me, self.own_votes());
        if let Some(installed) = &self.installed {
            all.views.insert(me, (installed.stamp.number, installed.stamp.digest));
        }
        let taken: BTreeMap<NodeId, &Contact> = self
            .peers
            .iter()
            .filter(|(node, peer)| self.is_eligible(now, **node, peer))
            .filter_map(|(node, peer)| Some((*node, peer.contact.as_ref()?)))
            .collect();
        let in_view = |node: &NodeId| {
            self.installed.as_ref().is_some_and(|i| i.view.members.contains_key(node))
        };
        let reports_contact = |one: &Contact, two: NodeId| {
            one.last.is_mutual_with(two) || (one.is_presumed(now) && in_view(&two))
        };
        let suspects = self.suspects(now);
        // When `accuser` reports that it has lost `accused`, suspect `accused`, unless this node
        // has itself missed heartbeats only from `accuser`.
        let in_doubt = |accused: NodeId, accuser: NodeId| {
            if suspects.is_steadier(accused, accuser) { accuser } else { accused }
        };
        for (node, contact) in &taken {
            let about_us = contact.last.report_on(me, self.me.incarnation);
            if about_us.is_some_and(|report| report.mutual) || contact.is_presumed(now) {
                all.connect(me, *node);
            }
            all.votes.insert(*node, contact.last.votes);
            if let Some(view) = self.view_of(contact) {
                all.views.insert(*node, view);
            }
            for (other, theirs) in taken.range(..node) {
                // Count a one-sided loss of contact only between nodes of the same membership.
                // Otherwise this node could rank the candidate memberships differently from its
                // peers, and they would never agree.
                let are_together = || {
                    in_view(node) && in_view(other) && self.view_of(contact) == self.view_of(theirs)
                };
                match (reports_contact(contact, *other), reports_contact(theirs, *node)) {
                    (true, true) => all.connect(*node, *other),
                    (true, false) if are_together() => {
                        all.doubted.insert(in_doubt(*node, *other));
                    }
                    (false, true) if are_together() => {
                        all.doubted.insert(in_doubt(*other, *node));
                    }
                    (false, false) | (true, false) | (false, true) => {}
                }
            }
        }
        // A member cannot take back a view that it has installed ahead of this node. That settles
        // the dispute, even if the nodes that it has left out are heard again.
        let left_out = self.left_out_by(&taken);
        if !left_out.is_empty() && Safeguard::StableViewBeforeFencing.is_enabled() {
            all.views.retain(|node, _| !left_out.contains(node));
            all.doubted = left_out;
        }
        all
    }

    /// Returns the members that one of `contacts` has left out of a later view.
    fn left_out_by(&self, contacts: &BTreeMap<NodeId, &Contact>) -> BTreeSet<NodeId> {
        let Some(ours) = self.installed.as_ref().map(|own| &own.stamp) else {
            return BTreeSet::new();
        };
        let members = contacts.iter().filter(|(node, _)| ours.members.contains(node));
        let views = members.filter_map(|(_, contact)| contact.last.installed.as_ref());
        views
            .filter(|theirs| theirs.number > ours.number)
            .flat_map(|theirs| ours.members.iter().filter(|node| !theirs.members.contains(node)))
            .copied()
            .collect()
    }

    /// Returns the newly arrived nodes that are not yet in contact with all members.
    ///
    /// A view that included such a node would exclude a healthy member, which would then be fenced.
    ///
    /// Right after an installation, every node outside the view counts as new. The members install
    /// the view at different times, and meanwhile the set that has just lost can rank higher. A
    /// return to that set would divide the members between two views.
    fn unready_newcomers(&self, now: Monotonic, all: &Candidates) -> BTreeSet<NodeId> {
        let is_recent = |since: Monotonic| now < since + self.settle_timeout_ms();
        let Some(installed) = &self.installed else {
            // This node is the newcomer, and waits for the nodes that its peers reach.
            let me = self.me.node;
            let is_unheard = |report: &ContactReport| {
                report.mutual
                    && !report.overdue
                    && report.node != me
                    && !all.are_connected(me, report.node)
            };
            let knows_more = |contact: &Contact| {
                is_recent(contact.usable_since()) && contact.last.contacts.iter().any(is_unheard)
            };
            let waiting = self.contacts().filter(|(_, contact)| knows_more(contact));
            return waiting.map(|(node, _)| node).collect();
        };
        let view = &installed.view;
        let is_view_new =
            is_recent(installed.at) && Safeguard::StableViewBeforeFencing.is_enabled();
        let stays = |member: &&NodeId| all.are_connected(self.me.node, **member);
        let is_unready = |node: NodeId, contact: &Contact| {
            !view.members.contains_key(&node)
                && (is_view_new || is_recent(contact.usable_since()))
                && view.members.keys().filter(stays).any(|member| !all.are_connected(node, *member))
        };
        self.contacts()
            .filter(|(node, contact)| is_unready(*node, contact))
            .map(|(node, _)| node)
            .collect()
    }

    /// Chooses the best set of nodes to propose.
    ///
    /// A peer that proposes a better set without this node remains a candidate for half a token
    /// timeout. After that, the peer is left out.
    pub(super) fn choose(&mut self, now: Monotonic) -> Choice {
        let all = self.candidates(now);
        if self.must_withdraw(now, &all) {
            return all.score_set(vec![self.me.node]);
        }
        let follows = self.follows_at().is_some_and(|at| now >= at);
        let timeout_ms = self.settle_timeout_ms();
        let mut without = self.unready_newcomers(now, &all);
        without.extend(self.newcomers_with_other_key(&all));
        without.extend(self.false_witnesses(now));
        let mut outbid = BTreeSet::new();
        let choice = loop {
            let mut choice = all.best(self.me.node, &without);
            if follows {
                let proposals = self.contacts().map(|(_, contact)| &contact.last.proposal);
                let open = proposals.filter(|proposal| {
                    proposal.members.contains(&self.me.node)
                        && !proposal.members.iter().any(|node| without.contains(node))
                });
                choice = all.best_announced(choice, open);
            }
            let before = without.len();
            for node in choice.members.iter().filter(|node| **node != self.me.node) {
                let Some(peer) = self.peers.get_mut(node) else { continue };
                let Some(contact) = &peer.contact else { continue };
                let their_proposal = &contact.last.proposal;
                if their_proposal.members.contains(&self.me.node)
                    || !choice.is_beaten_by(their_proposal)
                {
                    continue;
                }
                outbid.insert(*node);
                let since = *peer.outbid_since.get_or_insert(now);
                if now.since(since) >= timeout_ms {
                    without.insert(*node);
                }
            }
            if without.len() == before {
                break choice;
            }
        };
        for (node, peer) in &mut self.peers {
            if !outbid.contains(node) {
                peer.outbid_since = None;
            }
        }
        choice
    }
}
