//! Collects the members' votes and computes the quorum of the current membership.

use model::group::Quorum;
use std::collections::BTreeMap;

use model::{Monotonic, NodeId};

use super::super::event::Effect;
use super::super::quorum::{VoteClaim, compute_quorum};
use super::Group;

impl Group {
    pub(super) fn own_votes(&self) -> u32 {
        self.conf.nodes.get(&self.me.node).map_or(1, |node| node.votes)
    }

    /// Returns the vote information that each of `members` announces.
    pub(super) fn claims(&self, members: &[NodeId]) -> BTreeMap<NodeId, VoteClaim> {
        let own = VoteClaim {
            votes: self.own_votes(),
            expected: self.history.expected,
            quorate: self.quorum.quorate,
            wait_for_all_satisfied: self.history.wait_for_all_satisfied,
            tie: self.history.tie(&self.conf.rules),
        };
        let claim = |node: &NodeId| {
            if *node == self.me.node {
                return Some((*node, own));
            }
            let last = &self.peers.get(node)?.contact.as_ref()?.last;
            let claim = VoteClaim {
                votes: last.votes,
                expected: last.expected_votes,
                quorate: last.quorate,
                wait_for_all_satisfied: last.wait_for_all_satisfied,
                tie: last.tie,
            };
            Some((*node, claim))
        };
        members.iter().filter_map(claim).collect()
    }

    /// Recomputes the quorum of the current view, and emits the view again if `quorate` changed.
    pub(super) fn count_votes(&mut self, now: Monotonic, out: &mut Vec<Effect>) {
        let Some(stamp) = self.installed.as_ref().map(|i| i.stamp.clone()) else { return };
        let mut claims = self.claims(&stamp.members);
        for (node, claim) in &mut claims {
            // Ignore the quorum flags of a peer whose current membership differs from this node's,
            // because they describe that other membership.
            let here = *node == self.me.node || {
                let contact = self.peers.get(node).and_then(|peer| peer.contact.as_ref());
                contact.is_some_and(|c| c.last.installed.as_ref() == Some(&stamp))
            };
            if !here || *node == self.me.node {
                claim.quorate = false;
            }
            if !here {
                claim.wait_for_all_satisfied = false;
            }
        }
        // Count the votes of silent members too. A member keeps its votes until a membership
        // without it is agreed.
        for member in &stamp.members {
            let votes = self.conf.nodes.get(member).map_or(1, |node| node.votes);
            claims.entry(*member).or_insert(VoteClaim { votes, ..VoteClaim::default() });
        }
        let total: u32 = claims.values().map(|claim| claim.votes).sum();
        let staying = claims.iter().filter(|(node, _)| !self.is_leaving(**node));
        let staying: u32 = staying.map(|(_, claim)| claim.votes).sum();
        if staying > self.history.expected {
            self.history.set_expected(staying);
        }
        self.apply_last_man_standing(now, total);
        self.update_quorum(stamp.number, &claims);
        if let Some(installed) = &mut self.installed
            && installed.view.quorate != self.quorum.quorate
        {
            installed.view.quorate = self.quorum.quorate;
            out.push(Effect::View(installed.view.clone()));
        }
    }

    /// Computes the quorum of membership `number` from the votes that its members announce.
    ///
    /// A node that was removed from the cluster never has quorum, because the remaining nodes take
    /// over its resources.
    pub(super) fn update_quorum(&mut self, number: u64, claims: &BTreeMap<NodeId, VoteClaim>) {
        let votes = self.conf.votes();
        let quorum = compute_quorum(&self.conf.rules, &votes, number, claims, &mut self.history);
        let removed = !self.removed_by.is_empty();
        self.quorum = Quorum { quorate: quorum.quorate && !removed, removed, ..quorum };
    }

    fn is_leaving(&self, node: NodeId) -> bool {
        let contact = self.peers.get(&node).and_then(|peer| peer.contact.as_ref());
        contact.is_some_and(|contact| contact.last.leaving)
    }

    /// Applies `last_man_standing`: once a quorate view has lasted for the configured window,
    /// lowers the expected votes to the view's votes.
    fn apply_last_man_standing(&mut self, now: Monotonic, total: u32) {
        let Some(window) = self.conf.rules.last_man_standing_ms else { return };
        if !self.quorum.quorate || total >= self.history.expected {
            self.history.last_man_standing_at = None;
            return;
        }
        let at = *self.history.last_man_standing_at.get_or_insert(now + window);
        if now >= at {
            self.history.set_expected(total);
            self.history.last_man_standing_at = None;
        }
    }

    /// Applies `allow_downscale`: when a member leaves cleanly, lowers the expected votes, but not
    /// below the configured `expected_votes`.
    pub(super) fn downscale(&mut self, leaver: NodeId) {
        let in_view = self.view().is_some_and(|view| view.members.contains_key(&leaver));
        if !self.conf.rules.allow_downscale || !self.quorum.quorate || !in_view {
            return;
        }
        let votes = self.conf.nodes.get(&leaver).map_or(0, |node| node.votes);
        let least = self.conf.rules.expected_votes.unwrap_or(1);
        let lowered = self.history.expected.saturating_sub(votes).max(least);
        self.history.set_expected(lowered);
    }
}
