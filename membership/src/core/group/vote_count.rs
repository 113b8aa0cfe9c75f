//! Collects the members' votes and computes the quorum of the current membership.

use model::group::Quorum;
use std::collections::BTreeMap;

use model::quorum_device::{DeviceAnswer, DeviceVote};
use model::{Monotonic, NodeId};

use super::super::event::Effect;
use super::super::log_claim::{LogClaim, LogVerdict, Share};
use super::super::quorum::{Support, VoteClaim, compute_quorum, configured_votes};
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
            quorate: self.announces_quorum(),
            wait_for_all_satisfied: self.history.wait_for_all_satisfied,
            tie: self.history.tie(&self.conf.rules),
        };
        let claim = |node: &NodeId| {
            if *node == self.me.node {
                return Some((*node, own));
            }
            let last = &self.peers.get(node)?.contact.as_ref()?.last;
            // An older corosync.conf may list removed nodes. Their votes would be passed on from
            // view to view, because no later reload changes the votes here.
            let is_older = last.conf_version < self.conf.version;
            let limit = if is_older {
                configured_votes(&self.conf.rules, &self.conf.votes())
            } else {
                u32::MAX
            };
            let claim = VoteClaim {
                votes: last.votes,
                expected: last.expected_votes.min(limit),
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
        // A removed node stays a member until the others agree on a view without it.
        let stays = |node: &NodeId| self.conf.nodes.contains_key(node) && !self.is_leaving(*node);
        let staying = claims.iter().filter(|(node, _)| stays(node));
        let staying: u32 = staying.map(|(_, claim)| claim.votes).sum();
        if staying > self.history.expected {
            self.history.set_expected(staying);
        }
        self.apply_last_man_standing(now, total);
        self.update_quorum(now, &claims, out);
    }

    /// Computes the quorum of the current view from what its members announce. Emits the view if it
    /// is new or `quorate` has changed, unless it must wait for the quorum device.
    ///
    /// A node that was removed from the cluster never has quorum, because the remaining nodes take
    /// over its resources.
    pub(super) fn update_quorum(
        &mut self,
        now: Monotonic,
        claims: &BTreeMap<NodeId, VoteClaim>,
        out: &mut Vec<Effect>,
    ) {
        self.collect_reports();
        let is_outdated = self.depends_on_outdated_settings();
        let Some(installed) = &self.installed else { return };
        let (rules, votes, number) = (&self.conf.rules, self.conf.votes(), installed.stamp.number);
        let log = installed.ballot.share();
        let support = Support { device: installed.ballot.vote(), log };
        let quorum = compute_quorum(rules, &votes, number, claims, support, &mut self.history);
        let removed = !self.removed_by.is_empty();
        self.quorum =
            Quorum { quorate: quorum.quorate && !removed && !is_outdated, removed, ..quorum };
        self.keep_votes(out);

        let Some(installed) = &mut self.installed else { return };
        let rules = &self.conf.rules;
        let may_wait = installed.held_until.is_some_and(|until| now < until);
        if may_wait && !self.quorum.quorate && support.device.is_none() {
            let granted = Support { device: Some(DeviceVote::Granted), log };
            let mut history = self.history.clone();
            if compute_quorum(rules, &votes, number, claims, granted, &mut history).quorate {
                return;
            }
        }
        if installed.held_until.take().is_some() || installed.view.quorate != self.quorum.quorate {
            installed.view.quorate = self.quorum.quorate;
            let (view, is_late) = (installed.view.clone(), now > installed.at);
            if view.quorate && is_late {
                self.await_heard_peers(now, out);
            }
            out.push(Effect::View(view));
        }
    }

    /// Records whether the proposed members of this node's first view come from views without
    /// quorum. Their heartbeats show that only until they install the view with `digest`.
    pub(super) fn note_former_views(&mut self, members: &[NodeId], digest: u64) {
        if self.installed.is_some() {
            return;
        }
        let contacts = members.iter().filter_map(|node| self.peers.get(node)?.contact.as_ref());
        let views: Vec<_> = contacts
            .filter_map(|contact| Some((contact.last.installed.as_ref()?, contact.last.quorate)))
            .collect();
        if views.iter().all(|(view, _)| view.digest != digest) {
            // A member whose view still has this node may be waiting for the device.
            let me = self.me.node;
            self.joins_minority = !views.is_empty()
                && views.iter().all(|(view, quorate)| !quorate && !view.members.contains(&me));
        }
    }

    /// Ends the hold of the current view, because a view of `members` replaces it. Returns the time
    /// until which that view may wait for the quorum device.
    ///
    /// The wait spares a partition that the device will choose a moment without quorum. A partition
    /// that has no quorum anyway does not wait, and views that only shrink share one wait. Nor does
    /// a node that starts and joins such a partition, which may expect it to coordinate the stops.
    pub(super) fn end_hold(
        &self,
        now: Monotonic,
        members: &[NodeId],
        out: &mut Vec<Effect>,
    ) -> Monotonic {
        let timeout_ms = self.conf.rules.device.map_or(0, |device| device.sync_timeout_ms);
        let Some(former) = &self.installed else {
            return if self.joins_minority { now } else { now + timeout_ms };
        };
        let has_shrunk = members.iter().all(|node| former.stamp.members.contains(node));
        match former.held_until {
            Some(until) if has_shrunk => until,
            Some(_) => {
                // The controller must see that the returning nodes were away.
                out.push(Effect::View(former.view.clone()));
                now
            }
            None if former.view.quorate => now + timeout_ms,
            None => now,
        }
    }

    /// Copies into the ballot what each member currently announces about the installed view.
    fn collect_reports(&mut self) {
        let Some(installed) = &self.installed else { return };
        let verdict = self.judge_by_log(&installed.stamp.members);
        let vote = self.counted_device_vote();
        let Some(installed) = &mut self.installed else { return };
        installed.ballot.set_verdict(self.me.node, verdict);
        installed.ballot.set_vote(self.me.node, vote);
        for (node, peer) in &self.peers {
            let Some(last) = peer.contact.as_ref().map(|contact| &contact.last) else { continue };
            if last.proposal.digest == installed.stamp.digest {
                installed.ballot.set_verdict(*node, last.log);
            }
            if last.installed.as_ref() == Some(&installed.stamp) {
                installed.ballot.set_vote(*node, last.device);
            }
        }
    }

    /// Records the device's vote, unless it is about an earlier view.
    pub(super) fn device_answered(&mut self, answer: DeviceAnswer) {
        if let Some(installed) = self.installed.as_mut().filter(|i| i.stamp.number == answer.view) {
            installed.device_vote = Some(answer.vote);
            self.has_changes = true;
        }
    }

    /// Returns the device's answer to this node. With outdated settings, this node does not reach
    /// the device that counts.
    fn counted_device_vote(&self) -> Option<DeviceVote> {
        match self.outdated_by() {
            Some(_) => Some(DeviceVote::Unreachable),
            None => self.installed.as_ref()?.device_vote,
        }
    }

    /// Returns the value for `Heartbeat::device`.
    pub(super) fn own_device_vote(&self) -> Option<DeviceVote> {
        match self.conf.rules.device {
            Some(_) => self.counted_device_vote(),
            None => Some(DeviceVote::Unreachable),
        }
    }

    /// Returns how `members` stand in the replicated log. With `two_node` it does not matter:
    /// `wait_for_all` is the administrator's choice there.
    pub(super) fn judge_by_log(&self, members: &[NodeId]) -> Option<LogVerdict> {
        let is_pair = self.conf.rules.two_node && self.conf.nodes.len() == 2;
        let log = self.log.as_ref().filter(|_| !is_pair)?;
        let mut verdict = log.judge(members);
        // A majority that has acknowledged a new voter may be the losing half for the others.
        if verdict.share == Share::Majority
            && let Some(next) = log.after_additions()
            && !matches!(next.judge(members).share, Share::Majority | Share::Everything)
            && self.may_lose_tie(&next, members)
        {
            return Some(LogVerdict { position: next.position, share: Share::ChangingHalf });
        }
        // Nodes that boot raise the expected votes, and could give quorum to the losing half too.
        if matches!(verdict.share, Share::Half | Share::DoubtfulHalf)
            && (self.history.may_be_outvoted(&self.conf.rules, members)
                || self.may_lose_tie(log, members))
        {
            verdict.share = Share::ChangingHalf;
        }
        Some(verdict)
    }

    /// Returns `true` if `members` need the tie breaker, and the log gives it to another node.
    ///
    /// The tie breaker moves with each quorate view, but a member can miss a view that the others
    /// have installed. Each half could then claim it, while the voters are the same for both.
    ///
    /// Expected votes that the rules have lowered do not count, because the other half may still
    /// expect all votes.
    fn may_lose_tie(&self, log: &LogClaim, members: &[NodeId]) -> bool {
        let Some(breaker) = &self.conf.rules.auto_tie_breaker else { return false };
        let nodes = members.iter().filter_map(|node| self.conf.nodes.get(node));
        let votes: u32 = nodes.map(|node| node.votes).sum();
        let listed: u32 = self.conf.nodes.values().map(|node| node.votes).sum();
        let least = if self.history.is_overridden { 0 } else { listed };
        votes <= self.history.expected.max(least) / 2 && !log.allows_tie(breaker, members)
    }

    /// Emits the effects that describe the quorum rules, if corosync.conf has changed them.
    pub(super) fn announce_smallest_quorum(&mut self, out: &mut Vec<Effect>) {
        let nodes = self.conf.rules.smallest_quorum(&self.conf.votes());
        if std::mem::replace(&mut self.smallest_quorum, nodes) != nodes {
            out.push(Effect::SmallestQuorum(nodes));
        }
        let starts_alone = self.conf.rules.starts_alone() && self.conf.nodes.len() == 2;
        if std::mem::replace(&mut self.starts_alone, starts_alone) != starts_alone {
            out.push(Effect::StartsAlone(starts_alone));
        }
        let even_split = self.conf.rules.even_split();
        if self.even_split != even_split {
            self.even_split = even_split.clone();
            out.push(Effect::EvenSplit(even_split));
        }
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

#[cfg(test)]
mod tests;
