//! Decides how long a starting node searches for peers before it forms a view alone.
//!
//! The search lasts one token timeout, during which no watchdog is fed. A lone survivor whose daemon
//! restarts has already waited for the others, so it searches only briefly. It still acts against
//! no other node until the token has expired.

use model::Monotonic;
use model::quorum_device::DeviceVote;

use super::super::event::Effect;
use super::super::quorum::{Support, compute_quorum};
use super::Group;

/// The minimum time that a starting node waits for peers before it forms a one-node membership.
const SEARCH_MS_MIN: u64 = 1_000;

impl Group {
    /// Returns `true` if this node has just started and must keep waiting for peers before it forms
    /// a view alone.
    pub(super) fn is_waiting_for_peers(&self, now: Monotonic, members: usize) -> bool {
        self.is_searching(members) && now < self.search_ends()
    }

    fn is_searching(&self, members: usize) -> bool {
        self.installed.is_none() && members == 1 && !self.peers.is_empty()
    }

    pub(super) fn search_ends(&self) -> Monotonic {
        let is_brief = self.was_alone
            && self.installed.is_none()
            && self.contacts().next().is_none()
            && self.can_have_quorum_alone();
        if is_brief { self.started + SEARCH_MS_MIN } else { self.full_search_ends() }
    }

    fn full_search_ends(&self) -> Monotonic {
        self.started + self.conf.token_ms.max(SEARCH_MS_MIN)
    }

    /// Returns `true` if a view alone would have quorum, with the vote of the device if there is one.
    /// An early view without quorum would only stop the resources, perhaps while the log is read.
    fn can_have_quorum_alone(&self) -> bool {
        let (rules, members) = (&self.conf.rules, [self.me.node]);
        let support = Support {
            device: rules.device.map(|_| DeviceVote::Granted),
            log: self.judge_by_log(&members).map(|verdict| verdict.share),
        };
        let (claims, mut history) = (self.claims(&members), self.history.clone());
        compute_quorum(rules, &self.conf.votes(), 0, &claims, support, &mut history).quorate
    }

    /// Emits `Effect::AwaitToken` if a view of this size ends the search early. A peer may have
    /// returned unheard, or may still rely on a token that the previous daemon has cut short.
    pub(super) fn await_full_search(&self, now: Monotonic, members: usize, out: &mut Vec<Effect>) {
        if self.is_searching(members) && now < self.full_search_ends() {
            out.push(Effect::AwaitToken { ms: self.full_search_ends().since(now) });
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use corosync_conf::TieBreaker;
    use model::NodeId;

    use super::super::simulation::Net;
    use crate::core::log_claim::LogClaim;
    use crate::core::quorum::{DeviceRules, VoteRules};
    use crate::core::{Effect, Event};

    fn with_device() -> VoteRules {
        let device = Some(DeviceRules { votes: 1, sync_timeout_ms: 30_000 });
        VoteRules { device, ..VoteRules::default() }
    }

    /// Returns a pair with a token of 12 s, in which only the restarted daemon of `id` runs.
    fn restarted(rules: VoteRules, id: u32, was_alone: bool) -> Net {
        let mut net = Net::new(2, 1, rules, 7);
        net.conf.token_ms = 12_000;
        net.start_all();
        net.run(1_000);
        net.crash(3 - id);
        net.run(13_000);
        net.resume(id);
        let voters = BTreeSet::from([NodeId(1), NodeId(2)]);
        let claim = LogClaim { met: voters.clone(), voters, ..LogClaim::default() };
        net.handle_event(id, Event::Log(Box::new(claim)));
        if was_alone {
            net.handle_event(id, Event::WasAlone);
        }
        net
    }

    #[test]
    fn a_lone_survivor_forms_its_view_after_a_second_and_awaits_the_rest_of_the_token() {
        let mut net = restarted(with_device(), 1, true);
        let started = net.now;
        net.run(900);
        assert!(net.view(1).is_empty());
        net.run(200);
        assert_eq!(net.view(1), [1]);
        let awaited_ms = net.take_effects(1).into_iter().find_map(|(at, effect)| {
            let Effect::AwaitToken { ms } = effect else { return None };
            Some((at + ms).since(started))
        });
        assert_eq!(awaited_ms, Some(12_000));
    }

    #[test]
    fn the_search_lasts_a_token_after_a_larger_view_or_without_the_log() {
        let mut unread = restarted(with_device(), 1, true);
        unread.handle_event(1, Event::Log(Box::default()));
        for mut net in [restarted(with_device(), 1, false), unread] {
            net.run(11_900);
            assert!(net.view(1).is_empty());
            net.run(200);
            assert_eq!(net.view(1), [1]);
        }
    }

    #[test]
    fn a_returned_peer_is_in_the_first_view_of_a_lone_survivor() {
        let mut net = restarted(with_device(), 1, true);
        net.start(2, false);
        net.run(2_000);
        assert_eq!(net.view(1), [1, 2]);
        assert!(net.views_seen(1).iter().all(|(_, view)| view.members.len() == 2));
    }

    #[test]
    fn a_lone_survivor_does_not_wait_for_all_again() {
        let auto_tie_breaker = Some(TieBreaker::Lowest);
        let rules = VoteRules { wait_for_all: true, auto_tie_breaker, ..VoteRules::default() };
        let mut net = restarted(rules, 1, true);
        net.run(1_100);
        assert!(net.full_view(1).quorate);
    }

    #[test]
    fn only_the_node_of_a_pair_that_has_the_tie_breaker_resumes_with_it() {
        for (id, was_alone, quorate) in [(1, true, true), (2, true, false), (1, false, true)] {
            let auto_tie_breaker = Some(TieBreaker::Lowest);
            let rules = VoteRules { auto_tie_breaker, ..VoteRules::default() };
            let mut net = restarted(rules, id, was_alone);
            net.run(if quorate && was_alone { 1_100 } else { 12_100 });
            assert_eq!(net.full_view(id).quorate, quorate, "node {id}");
        }
    }
}
