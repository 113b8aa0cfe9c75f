//! Ends an agreement that makes no progress.
//!
//! While nodes are in different views, they can give one set different scores, and then wait for
//! each other. Two deadlines end that:
//!
//! 1. After a quarter of a token timeout, a node follows the best proposal that includes it, by the
//!    score that its sender announces. All nodes see the same announcements.
//! 2. Older versions do not follow. After three token timeouts, a node at one end of a missing
//!    contact installs a view alone and merges again, which leaves the others only one choice. A
//!    node that reaches all others never does so.

use model::{Monotonic, NodeId, Safeguard};

use super::super::agreement::{self, Candidates};
use super::super::beat::Proposal;
use super::super::peer::Contact;
use super::Group;

/// The token timeouts after which the first node withdraws. An isolated member can delay an
/// agreement for two.
const WITHDRAWAL_TOKENS: u64 = 3;

impl Group {
    pub(in crate::core) fn contacts(&self) -> impl Iterator<Item = (NodeId, &Contact)> {
        self.peers.iter().filter_map(|(node, peer)| Some((*node, peer.contact.as_ref()?)))
    }

    /// Starts the deadlines, or cancels them if all proposed members propose the same.
    pub(super) fn track_agreement(&mut self, now: Monotonic, is_agreed: bool) {
        let is_timed = !is_agreed && Safeguard::AgreementDeadline.is_enabled();
        self.disputed_since = is_timed.then(|| self.disputed_since.unwrap_or(now));
    }

    /// Returns the time from which this node follows a better proposal of a peer.
    pub(super) fn follows_at(&self) -> Option<Monotonic> {
        Some(self.disputed_since? + self.conf.token_ms / 4)
    }

    /// Returns the flapping peers whose readmission delay would cost this node its place. Another
    /// member has admitted them, and may follow their proposal, which lacks this node.
    pub(super) fn held_rivals(&self, now: Monotonic) -> Vec<NodeId> {
        let is_arbitrator = |id: &NodeId| self.conf.nodes.get(id).is_some_and(|one| one.arbitrator);
        let rank = |one: &Proposal| agreement::rank(&one.score, &one.members, is_arbitrator);
        let is_member = |node: &NodeId| self.view().is_some_and(|v| v.members.contains_key(node));
        let is_rival = |(_, contact): &(NodeId, &Contact)| {
            let theirs = &contact.last.proposal;
            contact.eligible_from > now
                && !theirs.members.contains(&self.me.node)
                && theirs.members.iter().any(is_member)
                && rank(theirs) >= rank(&self.proposal)
        };
        self.contacts().filter(is_rival).map(|(node, _)| node).collect()
    }

    /// Returns the time from which this node may install a view alone.
    ///
    /// One withdrawal is usually enough, so the nodes take turns: those without quorum first, and
    /// among equals the highest ID.
    pub(super) fn withdraws_at(&self) -> Option<Monotonic> {
        let since = self.disputed_since?;
        let tokens = self.contacts().map(|(_, contact)| u64::from(contact.last.token_ms));
        let token_ms = tokens.fold(self.conf.token_ms, u64::max);
        let higher = self.peers.keys().filter(|node| **node > self.me.node).count();
        let turn = higher + if self.quorum.quorate { self.conf.nodes.len() } else { 0 };
        Some(since + WITHDRAWAL_TOKENS * token_ms + turn as u64 * token_ms / 2)
    }

    /// Returns `true` if the last deadline has passed, and a peer is in contact with a node that
    /// this node cannot share a view with.
    pub(super) fn must_withdraw(&self, now: Monotonic, all: &Candidates) -> bool {
        let me = self.me.node;
        let reaches = |node: NodeId| node == me || all.are_connected(me, node);
        self.withdraws_at().is_some_and(|at| now >= at)
            && self.view().is_none_or(|view| view.members.len() > 1)
            && self.contacts().filter(|(node, _)| reaches(*node)).any(|(_, contact)| {
                let mut reports = contact.last.contacts.iter();
                reports.any(|report| report.mutual && !report.overdue && !reaches(report.node))
            })
    }
}

#[cfg(test)]
mod tests;
