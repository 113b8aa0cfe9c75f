//! Decides when faults are injected: at random times, once the cluster has recovered from earlier
//! faults, or at a chosen point during a recovery.

use crmd::core::interface::Duty;
use model::NodeId;

use crate::host::{Hang, Host};
use crate::invariants::{
    can_act, convergence, deadlines, health, lockspaces, maintenance, no_quorum, one_place,
    one_side, remote_nodes, service_holds,
};
use crate::setting::{Fencing, Kind, Pace};
use crate::step::{COMMON_STEPS, Step};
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
        self.disturb_lockspaces();
        let node = self.any_node();
        let has_settled = self.update_settled();
        if self.steer_procedure(node, has_settled) {
            return;
        }
        self.interrupt_operation(node);
        if self.random.permille(8) {
            self.back_up_disk(node);
        }
        if self.random.permille(if self.setting.kind == Kind::Plain { 8 } else { 20 }) {
            self.write(node);
        }
        if self.cluster_restart.is_in_progress()
            || (has_settled && self.begin_cluster_restart(node))
        {
            return;
        }
        if has_settled && self.must_resize() && self.random.permille(750) {
            self.arm_second_fault(&[Step::Resize; 12]);
            return self.begin_resize();
        }
        let is_due = match self.setting.pace {
            Pace::Random { permille } => self.random.permille(permille),
            Pace::Episodes => has_settled,
        };
        if is_due && !self.is_awaiting_dc() {
            let further: &[Step] = match self.setting.kind {
                Kind::Ffsplit | Kind::Lms => {
                    &[Step::WentOn, Step::Confirmed, Step::GaveWay, Step::VoteGranted]
                }
                Kind::Plain | Kind::Arbitrator if self.hosts.len() > 2 => &[],
                _ => &[Step::WentOn, Step::Confirmed, Step::GaveWay],
            };
            self.arm_second_fault(further);
            let node = self.aim(node);
            self.inject_any(node);
        }
    }

    /// Returns `true` while no fault may begin or end, because a partition with quorum has to show
    /// that it can elect a DC.
    pub(crate) fn is_awaiting_dc(&self) -> bool {
        self.setting.awaits_dc && !self.calm && !self.leaderless.is_empty()
    }

    /// Usually chooses a point for a second fault, among the common points and `further`.
    pub(crate) fn arm_second_fault(&mut self, further: &[Step]) {
        if self.random.permille(600) {
            let mut steps = [&COMMON_STEPS, further].concat();
            steps.extend((self.setting.fencing == Fencing::Storage).then_some(Step::Unfencing));
            steps.extend((self.setting.lockspaces > 0).then_some(Step::LockspaceStopped));
            steps.extend(self.remote_hosts.iter().take(2).flat_map(|_| [Step::RemoteDialed; 2]));
            self.schedule.trigger = self.random.pick(&steps).copied();
            self.schedule.skips = match self.schedule.trigger {
                Some(Step::Resize) => self.random.below(2 * self.hosts.len() as u64 + 1),
                Some(Step::WentOn | Step::GaveWay | Step::Election) => 0,
                _ => self.random.weighted(&[(3, 0), (1, 1)]),
            };
        }
    }

    /// Reports that the node `actor` has reached `step` while handling a failure of the node
    /// `subject`. If that step was chosen as a trigger, schedules a second fault on either node or
    /// on a random one.
    pub(crate) fn reach_step(&mut self, step: Step, actor: NodeId, subject: NodeId) {
        if self.calm || self.schedule.trigger != Some(step) {
            return;
        }
        if self.schedule.skips > 0 {
            self.schedule.skips -= 1;
            return;
        }
        self.schedule.trigger = None;
        let any = self.any_node();
        let any = self.aim(any);
        let node = self.random.weighted(&[(2, actor), (2, subject), (1, any)]);
        let longest = self.random.weighted(&[(1, 1), (1, 30), (1, 300)]);
        let after = self.random.below(longest);
        self.after(after, SimEvent::SecondFault { node, step });
    }

    pub(crate) fn second_fault(&mut self, node: NodeId, step: Step) {
        if !self.calm && self.find_host(node).is_some() {
            self.note(|| format!("a second fault follows {step:?}"));
            self.counts.second_faults += 1;
            self.inject_second(node);
        }
    }

    /// Records which nodes are idle DCs.
    fn observe_idle_dcs(&mut self) {
        for node in self.ids() {
            let now = self.daemon_clocks(node);
            let controller = self.host(node).core.as_ref().map(|daemon| daemon.core.controller());
            let is_idle = controller.is_some_and(|one| {
                one.duty() == Duty::Dc && one.is_idle() && one.waiting(now).is_empty()
            });
            self.chronicle.note_idleness(node, is_idle, self.now);
        }
    }

    /// Returns `true` if the cluster has recovered from all faults. In that case, also forgets
    /// those faults, so that they no longer justify a fencing.
    pub(crate) fn update_settled(&mut self) -> bool {
        let needs_storage = |node| {
            self.setting.fencing == Fencing::Storage && self.setting.arbitrator != Some(node)
        };
        let is_idle = self.schedule.faults_end_at <= self.now
            && self.client.is_done()
            && !self.resizing.is_in_progress()
            && !self.procedures.is_acting()
            && self.operator.command.is_none()
            && self.agents.is_empty()
            && self.hosts.values().all(|host| !host.dlm.has_requested_fencing)
            && self.are_watchdogs_fed()
            && (self.setting.fencing != Fencing::Watchdog
                || (self.hosts.values().filter_map(|host| host.core.as_ref()))
                    .all(|daemon| can_act::knows_watchdogs(&daemon.core)))
            && self.have_all_device_vote()
            && self.hosts.values().filter_map(|host| host.core.as_ref()).all(|daemon| {
                let voters = daemon.core.consensus().voters();
                daemon.core.view().members.keys().all(|node| voters.contains(node))
            })
            && self.all_hosts().all(|(node, host)| host.is_undisturbed(needs_storage(*node)))
            && convergence::check_remote_nodes(self).is_ok()
            && convergence::is_idle(&self.hosts, |node| self.daemon_clocks(node));
        if !is_idle {
            self.schedule.idle_since = None;
            return false;
        }
        let idle_ms = self.now - *self.schedule.idle_since.get_or_insert(self.now);
        if (self.causes.is_split_unfenced() || !self.causes.stranded().is_empty())
            && let Err(why) = one_place::check_all(self)
        {
            if idle_ms > one_place::REUNION_MS {
                self.record_check(Err(why));
            }
            return false;
        }
        if idle_ms < SETTLED_MS {
            return false;
        }
        self.chronicle.note_recovery();
        self.schedule.restored_node = None;
        self.resizing.newcomer = None;

        self.schedule.trigger = None;
        let all_run = convergence::check_resources(self).is_ok();
        if self.schedule.judged_idleness != self.schedule.idle_since && !self.client.awaits_change()
        {
            self.schedule.judged_idleness = self.schedule.idle_since;
            let judged = health::check_between_faults(self);
            let judged = judged.map(|count| self.counts.judged_health += count);
            self.record_check(judged);
        }
        if self
            .causes
            .settle(all_run && !self.client.awaits_change() && !self.setting.random_failures)
        {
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
        self.maintenance_since = maintenance::since(self);
        self.observe_idle_dcs();
        self.send_next_request();
        self.continue_resize();
        self.continue_key_changes();
        self.continue_procedures();
        self.continue_cluster_restart();
        self.tend_ticket();
        self.follow_advice();
        remote_nodes::excuse_long_absence(self);
        let outcome = can_act::check(self).and_then(|()| one_side::check(self));
        self.record_check(outcome);
        let outcome = service_holds::check(self);
        self.record_check(outcome);
        let outcome = lockspaces::check(self);
        self.record_check(outcome);
        let outcome = deadlines::check(&self.hosts, self.now, self.schedule.faults_end_at);
        self.record_check(outcome);
        if self.causes.lets_resources_stop() {
            let outcome = no_quorum::check(self);
            self.record_check(outcome);
        }
        if self.agents.is_empty() && !self.is_awaiting_dc() {
            for node in self.ids().into_iter().chain(self.setting.remote_nodes()) {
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
        let devices = crate::devices::Device::all_of(self.setting.fencing);
        if self.operator.command.is_some() {
            return;
        }
        let now = self.now;
        let voters = self.host(node).core.as_ref().map(|one| one.core.consensus().voters().clone());
        let has_removed_voter = voters.iter().flatten().any(|id| !self.hosts.contains_key(id));
        let pair = voters.filter(|voters| voters.len() == 2 && voters.contains(&node));
        let is_peer = |id: &NodeId| *id != node && pair.as_ref().is_none_or(|two| two.contains(id));
        let mut peers = self.hosts.iter().filter(|(id, _)| is_peer(id));
        let peer_is_new = peers.any(|(_, peer)| {
            peer.core.as_ref().is_some_and(|daemon| !can_act::has_half(&daemon.core))
        });
        let pair_waits = (self.hosts.len() == 2 || pair.is_some())
            && (peer_is_new || !self.causes.lets_resources_stop());
        let has_copy = |(id, peer): &(&NodeId, &Host)| {
            **id != node
                && peer.core.as_ref().is_none_or(|daemon| daemon.core.consensus().has_copy())
        };
        let copies = self.hosts.iter().filter(has_copy).count();
        let all = self.hosts.len() + usize::from(has_removed_voter);
        let is_needed_copy = copies + 1 < all && 2 * copies <= all;
        // A level switches the supplies off one after the other.
        let is_being_fenced = !self.host(node).supplies_off.is_empty()
            && self.hosts.values().filter_map(|host| host.core.as_ref()).any(|daemon| {
                daemon.core.fencer().targets().any(|target| target.node == Some(node))
            });
        let recovered_at = self.operator.recovered_at;
        let must_reboot = self.setting.fencing == Fencing::Storage && self.is_told_to_reboot(node);
        let host = self.host(node);
        // An unfencing that has overtaken the fencing does not change what `pcs status` advises.
        let is_shown_cut_off = host.core.as_ref().is_some_and(|daemon| {
            let record = daemon.core.store().records().get(&node);
            record.is_some_and(|one| one.stays && one.boot == daemon.core.settings().boot)
        });
        if (is_shown_cut_off || must_reboot) && host.has_storage {
            host.cut_off_at.get_or_insert(now);
        }
        let is_sole_dc = host.core.as_ref().is_some_and(|daemon| {
            daemon.core.consensus().is_sole_voter() && daemon.core.dc() == Some(node)
        });
        let is_walled_in = |(hang, since): &mut (Hang, u64)| {
            *hang == Hang::Messages
                && (is_sole_dc || pair_waits || is_needed_copy)
                && now - *since >= deadlines::EMPTY_NODE_MS
        };
        if host.hang.take_if(is_walled_in).is_some() {
            self.note(|| format!("the operator repairs the firewall of n{node}"));
            return self.unmute(&self.connections_of(node));
        }
        // A host that has booted since it was cut off usually needs only its unfencing.
        let has_booted = host.powered && host.cut_off_in_boot != host.boots;
        let patience_ms = if has_booted { 4 * OPERATOR_MS } else { OPERATOR_MS };
        let is_overdue =
            |since: u64| now - since.max(host.switched_at).max(recovered_at) >= patience_ms;
        let is_device = |id: &model::ResourceId| devices.iter().any(|one| one.id() == id.as_str());
        let hangs_empty = host.active.iter().all(is_device)
            && host.hang.is_some_and(|(_, since)| now - since >= deadlines::EMPTY_NODE_MS);
        if hangs_empty || (host.powered && host.cut_off_at.is_some_and(is_overdue)) {
            self.causes.note_reboot(now, node);
            self.reset(node, "the operator reboots it");
            if !hangs_empty {
                self.reboot_dependents(node);
            }
        } else if !host.powered && is_overdue(0) && !host.is_gone && !is_being_fenced {
            host.supplies_off.clear();
            self.power_on(node);
        }
    }

    /// Stops injecting faults and ends the temporary ones. Permanent hangs remain, because the
    /// cluster must resolve them.
    pub(crate) fn end_faults(&mut self) {
        self.note(|| "calm".to_owned());
        self.calm = true;
        for node in std::mem::take(&mut self.operator.kept_off) {
            self.boot_later(node);
        }
        self.cut.values_mut().for_each(|faults| *faults = 1);
        let cuts: Vec<_> = self.cut.keys().copied().collect();
        self.restore_directions(&cuts);
        for host in self.hosts.values_mut().chain(self.remote_hosts.values_mut()) {
            host.disk.slow = (0, 0);
            host.stops_fail = false;
        }
        // Count the resource cleanup that is queued next as a fault, because it may move resources.
        self.causes.note_fault();
        self.undo_disturbances();
    }
}

#[cfg(test)]
mod tests {
    use model::NodeId;

    use super::OPERATOR_MS;
    use crate::devices::Device;
    use crate::invariants::healthy_node::Harm;
    use crate::setting::Fencing;
    use crate::world::World;

    const NODE: NodeId = NodeId(3);

    fn is_target(world: &World) -> bool {
        let mut daemons = world.hosts.values().filter_map(|host| host.core.as_ref());
        daemons.any(|daemon| daemon.core.fencer().targets().any(|one| one.node == Some(NODE)))
    }

    #[test]
    fn the_operator_restores_no_power_supply_during_a_fencing() {
        for is_being_fenced in [true, false] {
            let mut world = World::settled(Fencing::Levels, false);
            world.causes.note(world.now, NODE, Harm::Serious);
            world.power_off(NODE, "its power went");
            let deadline = world.now + 30_000;
            while is_being_fenced && !is_target(&world) {
                assert!(world.now < deadline, "no fencing begins: {:?}", world.failure);
                world.run_until(world.now + 10);
            }
            // The level has switched off the first of the two supplies.
            world.host(NODE).supplies_off.insert(Device::SupplyA);
            world.now += OPERATOR_MS;
            world.repair(NODE);
            let host = world.host(NODE);
            assert_eq!(host.supplies_off.contains(&Device::SupplyA), is_being_fenced);
            assert_eq!(host.powered, !is_being_fenced);
        }
    }

    #[test]
    fn a_reboot_by_the_operator_justifies_one_more_fencing() {
        let mut world = World::settled(Fencing::Storage, false);
        let now = world.now;
        world.causes.note(now, NODE, Harm::Serious);
        assert_eq!(world.causes.check_fencing(NODE), Ok(()));
        let host = world.host(NODE);
        (host.has_storage, host.cut_off_at, host.cut_off_in_boot) = (false, Some(now), host.boots);
        world.now += OPERATOR_MS;
        world.repair(NODE);
        assert!(!world.host(NODE).powered, "the operator reboots the host");
        assert_eq!(world.causes.check_fencing(NODE), Ok(()));
        assert!(world.causes.check_fencing(NODE).is_err());
    }
}
