//! Passes the vote history to the next node daemon in the same boot.
//!
//! Without it, a partition that has quorum by lowered votes or by the tie breaker would lose that
//! quorum by a restart, and watchdogs would reset its hosts. The history is saved before the node
//! daemon acts on a view. It can lack the last view, like that of a member whose packets were lost.

use super::super::event::Effect;
use super::super::quorum::{VoteHistory, VoteMemory, configured_votes};
use super::Group;

impl Group {
    /// Continues with the votes of the previous daemon, which must have had quorum a moment ago. Call
    /// this before the first event.
    pub fn restore_votes(&mut self, memory: VoteMemory) {
        // The other members may still break a tie by the former settings.
        let members = memory.last_quorate.as_ref().map(|(_, members)| members.len());
        if memory.quorum_digest != self.conf.quorum_digest && members != Some(1) {
            return;
        }
        let (configured, history) = (self.configured_votes(), &mut self.history);
        history.wait_for_all_satisfied = memory.wait_for_all_satisfied;
        history.expected = memory.expected;
        history.highest_expected = memory.highest_expected;
        history.last_quorate = memory.last_quorate;
        history.is_set_by_operator = memory.is_set_by_operator;
        history.is_overridden = memory.is_overridden;
        // A reload of the changed file would have done the same.
        if configured != memory.configured {
            history.set_expected(configured);
        }
    }

    /// Discards the restored votes if this node hears a node that was not in its last quorate view.
    ///
    /// The first view can form before the log is read, and the log then cannot deny it quorum. With
    /// restored votes, both that view and the former members could have quorum. A node that was alone
    /// has no former members, so it keeps its votes.
    pub(super) fn limit_restored_votes(&mut self) {
        let former = self.history.last_quorate.as_ref().filter(|_| self.installed.is_none());
        let Some((_, former)) = former.filter(|(_, members)| members.len() > 1) else { return };
        if self.contacts().any(|(node, _)| !former.contains(&node)) {
            self.history = VoteHistory {
                wait_for_all_satisfied: self.history.wait_for_all_satisfied,
                is_resuming: self.history.is_resuming,
                ..VoteHistory::new(self.configured_votes())
            };
        }
    }

    /// Returns the quorum that this node announces. Restored votes count as those of a quorate member
    /// until the first view, so that a node which joins meanwhile does not raise them to all votes.
    pub(super) fn announces_quorum(&self) -> bool {
        self.quorum.quorate
            || (self.installed.is_none()
                && self.history.last_quorate.is_some()
                && self.history.expected < self.configured_votes())
    }

    fn configured_votes(&self) -> u32 {
        configured_votes(&self.conf.rules, &self.conf.votes())
    }

    /// Emits [`Effect::KeepVotes`] if the history has changed.
    pub(super) fn keep_votes(&mut self, out: &mut Vec<Effect>) {
        let history = &self.history;
        // The next daemon would not know that a lost peer has newer settings.
        let memory = self.outdated_by().is_none().then(|| VoteMemory {
            configured: self.configured_votes(),
            quorum_digest: self.conf.quorum_digest,
            expected: history.expected,
            highest_expected: history.highest_expected,
            wait_for_all_satisfied: history.wait_for_all_satisfied,
            last_quorate: history.last_quorate.clone(),
            is_set_by_operator: history.is_set_by_operator,
            is_overridden: history.is_overridden,
        });
        if self.kept_votes.as_ref() != Some(&memory) {
            self.kept_votes = Some(memory.clone());
            out.push(Effect::KeepVotes(memory));
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use corosync_conf::TieBreaker;
    use model::NodeId;

    use super::super::simulation::Net;
    use crate::core::Event;
    use crate::core::log_claim::LogClaim;
    use crate::core::quorum::VoteRules;

    fn set_voters(net: &mut Net, id: u32, voters: &[u32]) {
        let voters: BTreeSet<NodeId> = voters.iter().copied().map(NodeId).collect();
        let claim = LogClaim { met: voters.clone(), voters, ..LogClaim::default() };
        net.handle_event(id, Event::Log(Box::new(claim)));
    }

    /// Returns a cluster in which only node 3 runs, with quorum by an operator's command.
    fn recovered(nodes: u32) -> Net {
        let mut net = Net::new(nodes, 1, VoteRules::default(), 7);
        net.start(3, false);
        net.run(2_000);
        set_voters(&mut net, 3, &[3]);
        net.handle_event(3, Event::ExpectedVotes(1));
        assert!(net.full_view(3).quorate);
        net
    }

    fn has_quorum_after_restart(net: &mut Net, id: u32, voters: &[u32]) -> bool {
        net.resume(id);
        set_voters(net, id, voters);
        net.run(2_000);
        net.full_view(id).quorate
    }

    #[test]
    fn a_recovered_node_keeps_its_quorum_through_restarts_but_not_through_a_reboot() {
        let mut net = recovered(3);
        assert!(has_quorum_after_restart(&mut net, 3, &[3]));
        assert!(has_quorum_after_restart(&mut net, 3, &[3]));
        net.start(3, false);
        set_voters(&mut net, 3, &[3]);
        net.run(2_000);
        assert!(!net.full_view(3).quorate);
    }

    #[test]
    fn the_votes_of_nodes_that_have_joined_count_after_a_restart() {
        let mut net = recovered(3);
        [1, 2].into_iter().for_each(|id| net.start(id, false));
        net.run(2_000);
        assert_eq!(net.view(3), [1, 2, 3]);
        [1, 2].into_iter().for_each(|id| net.crash(id));
        assert!(!has_quorum_after_restart(&mut net, 3, &[3]));
    }

    #[test]
    fn a_node_that_joins_during_the_restart_takes_the_lowered_votes() {
        let mut net = recovered(5);
        net.start(1, false);
        assert!(has_quorum_after_restart(&mut net, 3, &[3]));
        assert!(net.view(1) == [1, 3] && net.full_view(1).quorate);
    }

    #[test]
    fn a_tie_is_not_broken_by_settings_that_the_lost_peer_may_lack() {
        let rules = |breaker| VoteRules { auto_tie_breaker: Some(breaker), ..VoteRules::default() };
        let mut net = Net::new(2, 1, rules(TieBreaker::Lowest), 7);
        net.start_all();
        net.run(2_000);
        net.crash(1);
        net.conf.rules = rules(TieBreaker::Highest);
        net.conf.quorum_digest += 1;
        assert!(!has_quorum_after_restart(&mut net, 2, &[1, 2]));
    }

    #[test]
    fn a_changed_nodelist_ends_the_lowered_votes() {
        let mut net = recovered(3);
        net.conf = Net::new(4, 1, VoteRules::default(), 7).conf;
        assert!(!has_quorum_after_restart(&mut net, 3, &[3]));
    }

    #[test]
    fn a_restarted_member_does_not_bring_lowered_votes_to_a_lost_node() {
        let rules = VoteRules { last_man_standing_ms: Some(1_000), ..VoteRules::default() };
        let mut net = Net::new(4, 1, rules, 7);
        net.start_all();
        net.run(2_000);
        net.crash(4);
        net.run(4_000);
        [1, 2].into_iter().for_each(|id| net.crash(id));
        net.start(4, true);
        set_voters(&mut net, 4, &[1, 2, 3, 4]);
        assert!(!has_quorum_after_restart(&mut net, 3, &[]));
        assert!(net.view(4) == [3, 4] && !net.full_view(4).quorate);
    }

    #[test]
    fn the_last_two_nodes_keep_their_quorum_if_both_daemons_restart() {
        let rules = VoteRules { last_man_standing_ms: Some(1_000), ..VoteRules::default() };
        let mut net = Net::new(5, 1, rules, 7);
        net.start_all();
        for lost in [5, 4, 3] {
            net.run(4_000);
            net.crash(lost);
        }
        net.run(4_000);
        net.resume(1);
        set_voters(&mut net, 1, &[1, 2]);
        assert!(has_quorum_after_restart(&mut net, 2, &[1, 2]));
        assert_eq!(net.view(2), [1, 2]);
    }
}
