//! Chooses the set of nodes that this node proposes as the next view.

use std::collections::{BTreeMap, BTreeSet};

use model::{Monotonic, NodeId};

use super::super::agreement::{Candidates, Choice};
use super::super::peer::Contact;
use super::Group;

impl Group {
    /// Returns number and digest of the view a peer is in. A peer that proposed our view counts as
    /// being in it: it installs the view when it hears our proposal, and only a later heartbeat says so.
    /// So does a peer that has installed our proposal before us, or we would turn away from it for that.
    fn view_of(&self, contact: &Contact) -> Option<(u64, u64)> {
        let theirs = contact.last.installed.as_ref().map(|view| (view.number, view.digest));
        let wanted = (contact.last.proposal.number, contact.last.proposal.digest);
        let ours = self.installed.as_ref().map(|own| (own.stamp.number, own.stamp.digest));
        let is_ahead = theirs == Some((self.proposal.number, self.proposal.digest));
        ours.filter(|ours| {
            is_ahead || (*ours == wanted && theirs.is_none_or(|view| view.0 < ours.0))
        })
        .or(theirs)
    }

    /// Collects what all members of a set know alike.
    fn candidates(&self, now: Monotonic) -> Candidates {
        let mut all = Candidates::default();
        let me = self.me.node;
        all.votes.insert(me, self.own_votes());
        if let Some(installed) = &self.installed {
            all.views.insert(me, (installed.stamp.number, installed.stamp.digest));
        }
        let taken: BTreeMap<NodeId, &Contact> = self
            .peers
            .iter()
            .filter(|(node, peer)| self.is_taken(now, **node, peer))
            .filter_map(|(node, peer)| Some((*node, peer.contact.as_ref()?)))
            .collect();
        let in_view = |node: &NodeId| {
            self.installed.as_ref().is_some_and(|i| i.view.members.contains_key(node))
        };
        let says = |one: &Contact, two: NodeId| {
            one.last.is_mutual_with(two) || (one.is_presumed(now) && in_view(&two))
        };
        let suspects = self.suspects(now);
        // The node that the other one has lost is in doubt, unless only the accuser was missed here.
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
                // Only members of one view accuse each other. A doubt that depended on this node's view
                // alone would make it prefer another set than its peers do, and no view would form.
                let are_together = in_view(node)
                    && in_view(other)
                    && self.view_of(contact) == self.view_of(theirs);
                match (says(contact, *other), says(theirs, *node)) {
                    (true, true) => all.connect(*node, *other),
                    (true, false) if are_together => {
                        all.doubted.insert(in_doubt(*node, *other));
                    }
                    (false, true) if are_together => {
                        all.doubted.insert(in_doubt(*other, *node));
                    }
                    (false, false) | (true, false) | (false, true) => {}
                }
            }
        }
        all
    }

    /// Returns the nodes that have just arrived and do not hear all members yet. A set with such a node would lack a
    /// healthy member, which would be fenced for it.
    fn unready_newcomers(&self, now: Monotonic, all: &Candidates) -> BTreeSet<NodeId> {
        let Some(view) = self.view() else { return BTreeSet::new() };
        let stays = |member: &&NodeId| all.pairs.contains(&(self.me.node, **member));
        let is_unready = |node: NodeId, contact: &Contact| {
            !view.members.contains_key(&node)
                && now < contact.usable_since() + self.patience_ms()
                && view
                    .members
                    .keys()
                    .filter(stays)
                    .any(|member| !all.pairs.contains(&(node, *member)))
        };
        let contacts =
            self.peers.iter().filter_map(|(node, peer)| Some((*node, peer.contact.as_ref()?)));
        contacts
            .filter(|(node, contact)| is_unready(*node, contact))
            .map(|(node, _)| node)
            .collect()
    }

    /// Finds the best set whose members may come. One who wants a better set without us counts
    /// as ours until that has stayed a wish for too long.
    pub(super) fn choose(&mut self, now: Monotonic) -> Choice {
        let all = self.candidates(now);
        let patience = self.patience_ms();
        let mut without = self.unready_newcomers(now, &all);
        let mut outbid = BTreeSet::new();
        let choice = loop {
            let choice = all.best(self.me.node, &without);
            let before = without.len();
            for node in choice.members.iter().filter(|node| **node != self.me.node) {
                let Some(peer) = self.peers.get_mut(node) else { continue };
                let Some(contact) = &peer.contact else { continue };
                let wish = &contact.last.proposal;
                if wish.members.contains(&self.me.node) || !choice.is_beaten_by(wish) {
                    continue;
                }
                outbid.insert(*node);
                let since = *peer.outbid_since.get_or_insert(now);
                if now.since(since) >= patience {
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
