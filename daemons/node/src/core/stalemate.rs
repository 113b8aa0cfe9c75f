//! Ends a stalemate: the members hear each other's heartbeats, but too few voters can exchange
//! messages to elect a DC.
//!
//! A voter withdraws if the voters that it cannot reach could continue without it. It suspends its
//! heartbeats, and they treat it as any lost node. Both sides may qualify and cannot talk, so they
//! take turns: first a node that cannot even connect to its own port, and among equals the side
//! without the lowest node ID. Once one side has left the view, the other has no reason to follow.
//!
//! A node that has had no connection since it booted never withdraws, so a lasting fault causes one
//! fencing. In a pair, the other node switches it off if it can then continue alone.
//!
//! One of two voters also switches the other off if a majority of the members cannot reach that one.
//! It may not know that a third voter was removed, and would then neither withdraw nor continue.
//!
//! The coordinator of a partition that ignores quorum withdraws whenever its port is closed, and is
//! switched off instead of rebooted.
//!
//! A node with sbd and a closed port also withdraws if the others have a DC, because its watchdog
//! cannot act on a fencing request that does not arrive.

use std::collections::BTreeSet;

use crmd::core::Now;
use membership::core::log_claim::Share;
use membership::core::quorum::{EvenSplit, tie_winner};
use membership::raft::LogRole;
use model::{Monotonic, NodeId};

use super::interface::Output;
use super::node_core::NodeCore;
use super::state::{FAILURE_TIMEOUT_MS, Withdrawal};

/// The length of a turn, without two tokens for the new view. It covers the offset between the
/// pings of two nodes, the test of the port, and the time until the heartbeats stop.
const TURN_MS: u64 = 16_000;

impl NodeCore {
    /// Tests this node's own port if the result could make it withdraw or return.
    pub(super) fn check_stalemate(&mut self, now: Monotonic, out: &mut Vec<Output>) {
        if self.peers.withdrawal.is_withdrawn() || self.peers.pings.silent_peers().next().is_some()
        {
            out.push(Output::TestOwnPort);
        }
        if let Withdrawal::Returning { until } = self.peers.withdrawal
            && (now >= until || !self.others().is_empty())
        {
            self.peers.withdrawal = Withdrawal::None;
        }
    }

    /// Handles the result of a test connection to this node's own port.
    pub(super) fn own_port_tested(&mut self, now: Monotonic, is_open: bool, out: &mut Vec<Output>) {
        self.peers.pings.port_tested(is_open);
        if let Withdrawal::Withdrawn { until } = self.peers.withdrawal {
            if is_open && now >= until {
                self.peers.withdrawal = Withdrawal::Returning { until: now + FAILURE_TIMEOUT_MS };
                out.push(Output::SuspendHeartbeats(false));
            }
        } else if self.policy.fencing
            && (self.must_withdraw(is_open) || self.blocks_partition(is_open))
        {
            // With an open port nothing shows a repair, so return when a fencing is overdue.
            let fencing_ms = FAILURE_TIMEOUT_MS + 2 * self.fencer.timeout_ms();
            let until = if is_open { now + fencing_ms } else { now };
            self.peers.withdrawal = Withdrawal::Withdrawn { until };
            out.push(Output::SuspendHeartbeats(true));
        }
    }

    /// Ends a withdrawal if all members respond again before they have lost this node.
    pub(super) fn cancel_needless_withdrawal(&mut self, out: &mut Vec<Output>) {
        if self.peers.withdrawal.is_withdrawn()
            && !self.others().is_empty()
            && self.peers.pings.silent_peers().next().is_none()
        {
            self.peers.withdrawal = Withdrawal::None;
            out.push(Output::SuspendHeartbeats(false));
        }
    }

    /// Returns `true` if `node` has booted since its record was written.
    pub(super) fn has_booted_unrecorded(&self, node: NodeId) -> bool {
        let boot = self.controller.boot_to_fence(node);
        self.store.records().get(&node).is_some_and(|record| record.boot != boot)
    }

    /// Fences the other of two voters if it is unreachable and does not withdraw.
    pub(super) fn fence_mute_peer(&mut self, now: Now) {
        let Some(peer) = self.replaceable_peer() else { return };
        let me = self.settings.me;
        let has_booted = self.has_booted_unrecorded(peer)
            && !self.could_continue(&BTreeSet::from([peer]), &BTreeSet::from([me]));
        // The peer's own turn comes first, and the IDs decide when that is.
        let due_ms = self.turn_ms(3 + u64::from(me > peer));
        let reason = if has_booted {
            "it has had no connection since it booted"
        } else if self.is_mute_for_majority(peer)
            && self.peers.pings.unreachable_ms(peer) >= Some(due_ms)
        {
            "its messages do not arrive, unlike those of the other members"
        } else {
            return;
        };
        if self.peers.withdrawal == Withdrawal::None && self.peers.pings.take_fencing() {
            self.fencings.set_reason(self.name_of(peer), reason.to_owned());
            // After a fast reboot it would be a member again before this node has continued.
            self.fence_for_plan(now, (peer, self.controller.boot_to_fence(peer)), "off", 0);
        }
    }

    /// Returns the other of two voters if it is unreachable, and this node could switch it off and
    /// continue.
    fn replaceable_peer(&self) -> Option<NodeId> {
        let (me, voters) = (self.settings.me, self.consensus.voters());
        let peer = voters.iter().copied().find(|node| self.peers.pings.is_unreachable(*node))?;
        let would_be_licensed = voters.len() == 2
            && self.as_survivor().may_hold_licence()
            && self.consensus.claim().is_some_and(|claim| claim.judge(&[me]).share == Share::Half)
            && self.has_quorum_without(&BTreeSet::from([peer]));
        let can_fence = self.policy.fencing
            && self.policy.has_fence_device
            && !self.policy.unfencing
            && !self.policy.is_in_maintenance
            && !self.controller.is_arbitrator(peer);
        (would_be_licensed && can_fence).then_some(peer)
    }

    /// Returns `true` if this node reaches a majority of the members, and they all miss `peer`.
    /// Majorities overlap, so `peer` cannot find the same about this node.
    fn is_mute_for_majority(&self, peer: NodeId) -> bool {
        let silent: BTreeSet<NodeId> = self.peers.pings.silent_peers().collect();
        let reached = self.others().into_iter().filter(|node| !silent.contains(node));
        let reports: Vec<_> = reached.filter_map(|node| self.current_report(node)).collect();
        self.peers.pings.may_judge()
            && !reports.is_empty()
            && reports.iter().all(|report| report.first_silent == Some(peer))
    }

    /// Returns for how long the other side must have been unreachable when `turn` begins.
    fn turn_ms(&self, turn: u64) -> u64 {
        turn * (TURN_MS + 2 * self.settings.token_ms)
    }

    /// Returns `true` if this node coordinates members that ignore quorum and cannot reach it. Only
    /// the coordinator fences there. It waits a turn, so that they find it unreachable first.
    fn blocks_partition(&self, is_port_open: bool) -> bool {
        let others = self.others();
        !is_port_open
            && self.starts_without_log()
            && self.coordinator() == Some(self.settings.me)
            && self.policy.has_fence_device
            && !self.policy.is_in_maintenance
            && others.iter().any(|node| !self.controller.is_arbitrator(*node))
            && others.iter().all(|node| self.peers.pings.unreachable_ms(*node) >= Some(TURN_MS))
    }

    fn must_withdraw(&self, is_port_open: bool) -> bool {
        let (me, mut voters) = (self.settings.me, self.consensus.voters());
        let silent: BTreeSet<NodeId> = self.peers.pings.silent_peers().collect();
        if self.consensus.standing() == LogRole::Blank {
            return !is_port_open && self.must_withdraw_without_log(&silent);
        }
        let present = voters.iter().copied().filter(|node| self.view.members.contains_key(node));
        let (mut theirs, ours): (BTreeSet<NodeId>, _) =
            present.partition(|node| silent.contains(node));
        if 2 * theirs.len() > voters.len() {
            // The majority also tries to fence this node for resources that an earlier run of the
            // cluster has left running here.
            let has_resources = self.is_active_member(me) || self.has_left_resources_running();
            if !is_port_open
                && self.fencer.is_guarded()
                && self.peers.pings.disconnected_ms(has_resources).is_some()
            {
                return true;
            }
            // They may have committed a pending removal, and be only half of the voters now.
            for node in self.consensus.claim().into_iter().flat_map(|claim| claim.changing) {
                if theirs.remove(&node) {
                    voters.remove(&node);
                }
            }
        }
        let has_dc = self.log.leadership().leader.is_some_and(|node| !silent.contains(&node));
        let is_stalemate = 2 * theirs.len() == voters.len() && ours.contains(&me) && !has_dc;
        if !is_stalemate || !self.could_continue(&theirs, &ours) {
            return false;
        }
        let goes_second = ours.first() < theirs.first() && self.has_quorum_without(&theirs);
        let turn = 2 * u64::from(is_port_open) + u64::from(goes_second);
        let due_ms = Some(self.turn_ms(turn));
        if !is_port_open {
            return self.peers.pings.disconnected_ms(self.is_active_member(me)) >= due_ms;
        }
        // This node may be healthy, so it gives way only if the others would then recover.
        self.policy.can_fence
            && !self.policy.is_in_maintenance
            && self.is_active_member(me)
            && !theirs.first().is_some_and(|peer| self.is_mute_for_majority(*peer))
            && theirs.iter().all(|node| self.peers.pings.unreachable_ms(*node) >= due_ms)
    }

    /// A node can get resources before its copy of the log, which has the voters and the options.
    /// It then relies on the view and on the reports of the other members.
    fn must_withdraw_without_log(&self, silent: &BTreeSet<NodeId>) -> bool {
        let (others, pings) = (self.others(), &self.peers.pings);
        self.fencer.is_guarded()
            && 2 * silent.len() > others.len()
            && pings.disconnected_ms(!pings.started().is_empty()).is_some()
            && self.sightings.peers_have_fencing()
            && self.could_continue(silent, &BTreeSet::from([self.settings.me]))
    }

    /// Returns `true` if the log lists resources that this node has left running in its current boot.
    fn has_left_resources_running(&self) -> bool {
        let record = self.store.records().get(&self.settings.me);
        record.is_some_and(|own| own.boot == self.settings.boot && !own.left_running.is_empty())
    }

    /// Returns `true` if the log lets a member run resources in its current boot.
    pub(super) fn is_active_member(&self, node: NodeId) -> bool {
        let record = self.store.records().get(&node);
        record.is_some_and(|record| record.may_run() && self.view.has_boot(node, record.boot))
    }

    /// Returns `true` if the voters `staying` could continue once `leaving` are fenced.
    fn could_continue(&self, staying: &BTreeSet<NodeId>, leaving: &BTreeSet<NodeId>) -> bool {
        let has_met_us = |node: &NodeId| {
            !self.controller.is_arbitrator(*node)
                && (self.is_active_member(*node)
                    || (self.peers.pings.has_started(*node)
                        && self.peers.pings.silent_peers().any(|one| one == *node)))
        };
        self.has_quorum_without(leaving) && staying.iter().any(has_met_us)
    }

    pub(super) fn has_quorum_without(&self, leaving: &BTreeSet<NodeId>) -> bool {
        let members: BTreeSet<NodeId> = self.view.members.keys().copied().collect();
        let (rest, nodes) = (&members - leaving, self.settings.nodelist.len());
        let wins_tie = match self.small_quorum.even_split() {
            EvenSplit::Neither => false,
            EvenSplit::Both | EvenSplit::ByDevice => true,
            EvenSplit::ByTieBreaker(breaker) => {
                let staying = Vec::from_iter(rest.iter().copied());
                let mut claim = self.small_quorum.claim().into_iter();
                tie_winner(breaker, &members).is_some_and(|node| rest.contains(&node))
                    && claim.all(|claim| claim.allows_tie(breaker, &staying))
            }
        };
        let fewest = self.small_quorum.size().unwrap_or(nodes.div_ceil(2));
        self.view.quorate && (2 * rest.len() > nodes || (wins_tie && rest.len() >= fewest))
    }
}
