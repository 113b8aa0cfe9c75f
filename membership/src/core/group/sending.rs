//! Builds this node's heartbeats, and decides when to send them.

use model::{Monotonic, NodeId};

use super::super::beat::{Heartbeat, KeyStanding, heartbeat_interval_ms};
use super::super::event::Effect;
use super::Group;

impl Group {
    /// Returns a heartbeat with the current state, and without a sequence number.
    pub(super) fn build_heartbeat(&self, now: Monotonic) -> Heartbeat {
        let contacts = self
            .peers
            .iter()
            .flat_map(|(node, peer)| peer.reports(now, *node, self.is_eligible(now, *node, peer)));
        let own = self.conf.nodes.get(&self.me.node);
        Heartbeat {
            from: self.me.node,
            boot: self.me.boot,
            incarnation: self.me.incarnation,
            sequence: 0,
            token_ms: u32::try_from(self.conf.token_ms).unwrap_or(u32::MAX),
            token_limit_ms: self.token_limit.announced_ms,
            interval_ms: heartbeat_interval_ms(self.conf.token_ms),
            leaving: self.leaving_since.is_some(),
            conf_version: self.conf.version,
            conf_digest: self.conf.digest,
            quorum_digest: Some(self.conf.quorum_digest),
            votes: self.own_votes(),
            expected_votes: self.history.expected,
            quorate: self.announces_quorum(),
            wait_for_all_satisfied: self.history.wait_for_all_satisfied,
            tie: self.history.tie(&self.conf.rules),
            installed: self.installed.as_ref().map(|installed| installed.stamp.clone()),
            proposal: self.proposal.clone(),
            contacts: contacts.collect(),
            name: own.filter(|own| !own.named).map(|own| own.name.clone()),
            to_unlisted: false,
            locks_out: false,
            device: self.own_device_vote(),
            log: self.judge_by_log(&self.proposal.members),
            key: KeyStanding::default(),
        }
    }

    /// Sends a heartbeat if one is due or if its contents have changed.
    pub(super) fn send_heartbeat_if_needed(&mut self, now: Monotonic, out: &mut Vec<Effect>) {
        let due = now >= self.next_beat;
        if due {
            let interval_ms = heartbeat_interval_ms(self.conf.token_ms);
            let next = self.next_beat + interval_ms;
            self.next_beat = if next > now { next } else { now + interval_ms };
        }
        if self.left {
            return;
        }
        if due {
            self.watch_unheard(now, out);
            self.watch_connections(now, out);
        }
        if !self.stuck && (due || self.has_changes || self.has_unsent_changes) {
            let heartbeat = self.build_heartbeat(now);
            let news = self.last_sent.as_ref() != Some(&heartbeat);
            self.has_unsent_changes = news && !due && !self.budget.take(now);
            if due || (news && !self.has_unsent_changes) {
                self.sequence += 1;
                self.last_sent = Some(heartbeat.clone());
                self.send(Heartbeat { sequence: self.sequence, ..heartbeat }, out);
            }
        }
        self.has_changes = false;
        self.end_leave(now, out);
    }

    fn send(&self, heartbeat: Heartbeat, out: &mut Vec<Effect>) {
        let Some(own) = self.conf.nodes.get(&self.me.node) else { return };
        for link in own.addresses.keys() {
            for locks_out in [false, true] {
                let peers = self.peers.iter().filter(|(_, peer)| {
                    peer.is_locked_out == locks_out && peer.links.contains_key(link)
                });
                let to: Vec<NodeId> = peers.map(|(node, _)| *node).collect();
                if !to.is_empty() {
                    let heartbeat = Heartbeat { locks_out, ..heartbeat.clone() };
                    out.push(Effect::Send { link: *link, to, heartbeat });
                }
            }
        }
    }

    /// Sends the next heartbeat now if half of its interval has passed. Soon all nodes send at the
    /// same time, and each of them sleeps from one round to the next.
    pub(super) fn fall_in_step(&mut self, now: Monotonic) {
        if self.next_beat.since(now) <= heartbeat_interval_ms(self.conf.token_ms) / 2 {
            self.next_beat = self.next_beat.min(now);
        }
    }
}
