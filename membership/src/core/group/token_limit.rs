//! Drops silent members before their token has expired, if a node may not feed watchdogs that long.
//!
//! A half gets a view only when all its nodes have dropped the others. A node therefore announces its
//! limit, and each node that misses most members adopts it.
//!
//! The dropped members may act as members until their token expires. The announcement lasts that long,
//! and no node that hears it acts against them meanwhile, even if it has joined or restarted since.

use std::hash::{Hash, Hasher};

use model::Monotonic;

use super::super::event::Effect;
use super::Group;

/// The time for which another node's announcement holds this node back. It is renewed halfway.
const HOLD_MS: u64 = 1_000;

/// The limits on the silence of peers, in milliseconds.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct TokenLimit {
    /// See [`crate::core::Event::TokenLimit`].
    pub(super) own_ms: Option<u64>,
    /// The lower one of this node's own limit and an adopted one.
    pub(super) applied_ms: Option<u64>,
    /// The limit in this node's heartbeats.
    pub(super) announced_ms: Option<u64>,
    /// The time at which the tokens expire that this node's own limit may have cut short.
    announced_until: Monotonic,
    /// The end of the last [`Effect::AwaitToken`].
    awaited_until: Monotonic,
}

impl TokenLimit {
    pub(super) fn fingerprint(self, now: Monotonic, hasher: &mut impl Hasher) {
        (self.own_ms, self.announced_until.since(now), self.awaited_until.since(now)).hash(hasher);
    }
}

impl Group {
    /// Updates the limit. Call this before any peer is declared lost.
    pub(super) fn follow_token_limit(&mut self, now: Monotonic, out: &mut Vec<Effect>) {
        let mut limit = self.token_limit;
        let is_heard = self.contacts().any(|(_, contact)| contact.last.token_limit_ms.is_some());
        let adopted_ms = if is_heard { self.adopted_limit_ms(now) } else { None };
        limit.applied_ms = limit.own_ms.into_iter().chain(adopted_ms).min();
        if is_heard || limit.own_ms.is_some() {
            let overdue = self.contacts().filter(|(_, contact)| contact.is_overdue(now));
            let deadlines = overdue.map(|(_, contact)| contact.deadline(self.conf.token_ms, None));
            let mut until = deadlines.fold(now, Monotonic::max);
            if limit.own_ms.is_some() {
                limit.announced_until = limit.announced_until.max(until);
            }
            if is_heard && limit.awaited_until.since(now) < HOLD_MS / 2 {
                until = until.max(now + HOLD_MS);
            }
            if until > limit.awaited_until.max(now) {
                limit.awaited_until = until;
                out.push(Effect::AwaitToken { ms: until.since(now) });
            }
        }
        let former_ms = limit.announced_ms.filter(|_| now < limit.announced_until);
        limit.announced_ms = limit.own_ms.or(former_ms);
        self.token_limit = limit;
    }

    /// Returns the lowest limit of a peer that is heard, if this node misses most members.
    fn adopted_limit_ms(&self, now: Monotonic) -> Option<u64> {
        let alive = self.contacts().filter(|(_, contact)| contact.is_alive(now));
        let lowest_ms = alive.filter_map(|(_, contact)| contact.last.token_limit_ms).min();
        lowest_ms.filter(|_| self.misses_most(|contact| contact.is_overdue(now)))
    }
}

#[cfg(test)]
mod tests {
    use model::Monotonic;

    use super::super::simulation::Net;
    use crate::core::quorum::VoteRules;
    use crate::core::{Effect, Event};

    /// Returns a cluster with a token of 30 s, in which the nodes after `survivors` have been silent
    /// for 2 s. Node 1 has then had a limit for a moment. Also returns the time of the failure.
    fn limited(nodes: u32, survivors: u32) -> (Net, Monotonic) {
        let mut net = Net::new(nodes, 1, VoteRules::default(), 7);
        net.conf.token_ms = 30_000;
        net.start_all();
        net.run(2_000);
        let failed_at = net.now;
        for id in survivors + 1..=nodes {
            net.crash(id);
        }
        net.run(2_000);
        assert_eq!(net.view(1), (1..=nodes).collect::<Vec<u32>>());
        assert_eq!(awaited_until(&mut net, 1), None);
        net.handle_event(1, Event::TokenLimit(Some(1_000)));
        net.handle_event(1, Event::TokenLimit(None));
        net.run(1_000);
        (net, failed_at)
    }

    /// Returns the end of the wait that a node was told of since the last call.
    fn awaited_until(net: &mut Net, id: u32) -> Option<Monotonic> {
        let ends = net.take_effects(id).into_iter().filter_map(|(at, effect)| {
            let Effect::AwaitToken { ms } = effect else { return None };
            Some(at + ms)
        });
        ends.max()
    }

    #[test]
    fn a_whole_half_drops_the_silent_members_early_if_one_node_does_and_awaits_their_token() {
        for half in [1, 2, 3] {
            let (mut net, failed_at) = limited(2 * half, half);
            for id in 1..=half {
                assert_eq!(net.view(id), (1..=half).collect::<Vec<u32>>());
                let ms = awaited_until(&mut net, id).unwrap().since(failed_at);
                assert!((29_800..30_200).contains(&ms), "node {id} waits for {ms} ms");
            }
        }
    }

    #[test]
    fn a_restarted_node_waits_too_until_the_token_of_the_dropped_members_has_expired() {
        let (mut net, failed_at) = limited(4, 2);
        net.crash(2);
        net.take_effects(2);
        net.start(2, true);
        net.run(40_000);
        let ms = awaited_until(&mut net, 2).unwrap().since(failed_at);
        assert!((29_800..31_500).contains(&ms), "it waits for {ms} ms");

        net.crash(1);
        net.run(5_000);
        assert_eq!(net.view(2), [1, 2], "the limit has ended");
        assert_eq!(awaited_until(&mut net, 2), None);
    }
}
