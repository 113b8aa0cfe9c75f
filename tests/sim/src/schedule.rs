//! Decides when faults are injected: at random times, once the cluster has recovered from earlier
//! faults, or at a chosen point during a recovery.

use model::NodeId;

use crate::host::Hang;
use crate::invariants::{convergence, deadlines, no_quorum};
use crate::setting::{Fencing, Pace};
use crate::step::{STEPS, Step};
use crate::world::{SimEvent, World};

/// The time for which the cluster must be idle, with all nodes online, to count as recovered from
/// the faults so far.
const SETTLED_MS: u64 = 400;

/// The time after which the operator repairs a host that the cluster has left powered off or
/// without storage.
const OPERATOR_MS: u64 = 12_000;

impl World {
    /// Injects a fault if one is due, and occasionally sends a configuration write.
    pub(crate) fn disturb(&mut self) {
        let node = self.any_node();
        let has_settled = self.update_settled();
        if self.random.permille(8) {
            self.write(node);
        }
        let is_due = match self.setting.pace {
            Pace::Random { permille } => self.random.permille(permille),
            Pace::Episodes => has_settled,
        };
        if !is_due {
            return;
        }
        if self.random.permille(600) {
            let count = STEPS.len() - usize::from(self.setting.fencing != Fencing::Storage);
            self.schedule.trigger = self.random.pick(&STEPS[..count]).copied();
        }
        self.inject_any(node);
    }

    /// Reports that the node `actor` has reached `step` while handling a failure of the node
    /// `subject`. If that step was chosen as a trigger, schedules a second fault on either node or
    /// on a random one.
    pub(crate) fn reach_step(&mut self, step: Step, actor: NodeId, subject: NodeId) {
        if self.calm || self.schedule.trigger.take_if(|trigger| *trigger == step).is_none() {
            return;
        }
        let any = self.any_node();
        let node = self.random.weighted(&[(2, actor), (2, subject), (1, any)]);
        let longest = self.random.weighted(&[(1, 1), (1, 30), (1, 300)]);
        let after = self.random.below(longest);
        self.after(after, SimEvent::SecondFault { node, step });
    }

    pub(crate) fn second_fault(&mut self, node: NodeId, step: Step) {
        if !self.calm {
            self.note(|| format!("a second fault follows {step:?}"));
            self.counts.second_faults += 1;
            self.inject_any(node);
        }
    }

    /// Returns `true` if the cluster has recovered from all faults. In that case, also forgets
    /// those faults, so that they no longer justify a fencing.
    fn update_settled(&mut self) -> bool {
        let is_idle = self.schedule.faults_end_at <= self.now
            && self.client.is_done()
            && self.agents.is_empty()
            && self.are_watchdogs_fed()
            && self.hosts.values().all(|host| host.is_undisturbed(self.setting.fencing))
            && convergence::is_idle(&self.hosts, |node| self.daemon_clocks(node));
        if !is_idle {
            self.schedule.idle_since = None;
            return false;
        }
        if self.now - *self.schedule.idle_since.get_or_insert(self.now) < SETTLED_MS {
            return false;
        }
        self.schedule.trigger = None;
        let all_run = convergence::check_resources(&self.hosts).is_ok();
        if self.causes.settle(all_run && !self.setting.random_failures) {
            self.note(|| "the cluster has settled".to_owned());
        }
        true
    }

    /// Records a fault that lasts `ms`, and returns its end time.
    pub(crate) fn record_fault_duration(&mut self, ms: u64) -> u64 {
        self.schedule.idle_since = None;
        self.schedule.faults_end_at = self.schedule.faults_end_at.max(self.now + ms);
        self.now + ms
    }

    /// Checks the time-limited invariants and performs the operator's pending actions.
    pub(crate) fn supervise(&mut self) {
        self.send_next_request();
        let outcome = deadlines::check(&self.hosts, self.now, self.schedule.faults_end_at);
        self.record_check(outcome);
        if self.setting.no_quorum_policy == "stop" && self.causes.lets_resources_stop() {
            let outcome = no_quorum::check(&self.hosts, self.now, self.causes.last_fault_at());
            self.record_check(outcome);
        }
        if self.agents.is_empty() {
            for node in self.ids() {
                self.repair(node);
            }
        }
    }

    /// Performs the repairs that the cluster leaves to the operator:
    ///
    /// - Powers on a host whose `on` action failed.
    /// - Reboots a host that stays without storage, or that hangs and has no resources.
    /// - Repairs the firewall of a node that no other node can replace.
    fn repair(&mut self, node: NodeId) {
        let now = self.now;
        let breaks_tie = self.setting.fencing == Fencing::Watchdog && node == NodeId(1);
        let hangs_since = self.host(node).hang.map_or(u64::MAX, |(_, since)| since);
        let mut peers = self.hosts.iter().filter(|(id, _)| **id != node);
        let peer_is_new = peers
            .any(|(_, peer)| peer.core.as_ref().is_some_and(|daemon| daemon.began > hangs_since));
        let pair_waits = self.setting.nodes == 2
            && (breaks_tie || peer_is_new || !self.causes.lets_resources_stop());
        let host = self.host(node);
        let is_sole_dc = host.core.as_ref().is_some_and(|daemon| {
            daemon.core.consensus().is_sole_voter() && daemon.core.dc() == Some(node)
        });
        let is_walled_in = |(hang, since): &mut (Hang, u64)| {
            *hang == Hang::Messages
                && (is_sole_dc || pair_waits)
                && now - *since >= deadlines::EMPTY_NODE_MS
        };
        if host.hang.take_if(is_walled_in).is_some() {
            self.note(|| format!("the operator repairs the firewall of n{node}"));
            return self.unmute(&self.connections_of(node));
        }
        let is_overdue = |since: u64| now - since.max(host.switched_at) >= OPERATOR_MS;
        let hangs_empty = host.active.is_empty()
            && host.hang.is_some_and(|(_, since)| now - since >= deadlines::EMPTY_NODE_MS);
        if hangs_empty || (host.powered && host.cut_off_at.is_some_and(is_overdue)) {
            self.causes.mark_affected(node);
            self.reset(node, "the operator reboots it");
        } else if !host.powered && is_overdue(0) {
            host.supplies_off.clear();
            self.power_on(node);
        }
    }

    /// Stops injecting faults and ends the temporary ones. Permanent hangs remain, because the
    /// cluster must resolve them.
    pub(crate) fn end_faults(&mut self) {
        self.note(|| "calm".to_owned());
        self.calm = true;
        self.cut.values_mut().for_each(|faults| *faults = 1);
        let cuts: Vec<_> = self.cut.keys().copied().collect();
        self.restore_directions(&cuts);
        for node in self.ids() {
            let host = self.host(node);
            host.disk.slow = (0, 0);
            host.stops_fail = false;
        }
        // Count the resource cleanup that is queued next as a fault, because it may move resources.
        self.causes.note_fault();
        self.undo_disturbances();
    }
}
