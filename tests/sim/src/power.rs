//! Simulates host boots, resets and power losses, and the start and clean shutdown of a host's
//! daemons.

use membership::core::Event;
use model::{AgentAction, Authority, BootId, NodeId};
use sbd::core::ClusterState;

use crate::configuration::ESCALATION_MS;
use crate::host::Hang;
use crate::protection::Protection;
use crate::state::cluster_restart::RestartPhase;
use crate::state::dlm::DlmEvent;
use crate::state::remotes::Gateway;
use crate::world::{SimEvent, World};

/// The time that a node daemon waits during shutdown for its peers to notice that it is leaving.
const LEAVE_MS: u64 = 1_000;

/// The retry interval for notifying sbd that the node has left.
const SBD_REPORT_RETRY_MS: u64 = 50;

impl World {
    /// Boots a host, unless it is already running, was removed or has no power.
    pub(crate) fn power_on(&mut self, node: NodeId) {
        let Some(host) = self.find_host(node) else { return };
        if host.powered || host.supplies_off.len() == 2 || host.stays_off_until > self.now {
            return;
        }
        if host.is_gone || self.operator.holds(node) {
            return;
        }
        let keeps_id = self.removed == Some(Protection::BootId) && self.host(node).boots > 0;
        let (boot, now) = (BootId(self.random.id()), self.now);
        let host = self.host(node);
        host.powered = true;
        host.switched_at = now;
        host.boots += 1;
        if !keeps_id {
            host.boot = boot;
        }
        self.note(|| format!("n{node} power on"));
        self.procedures.note_boot(node, now);
        if self.setting.ignores_quorum() && self.hosts.len() > 2 && self.causes.has_settled() {
            // Its join makes the others fence the absent nodes again.
            self.causes.note_failure();
        }
        if self.host(node).conf.is_some() || self.is_remote(node) {
            self.start_services(node);
        }
    }

    /// Starts sbd, if the cluster uses it, and then the cluster's daemons.
    pub(crate) fn start_services(&mut self, node: NodeId) {
        let boots = self.host(node).boots;
        if self.setting.has_sbd(node) {
            self.after(10, SimEvent::SbdTick { node, boots });
        } else {
            self.start_cluster(node, 0);
        }
    }

    /// Starts the executor and the node daemon after `delay_ms`.
    pub(crate) fn start_cluster(&mut self, node: NodeId, delay_ms: u64) {
        if self.procedures.keeps_stopped(node) {
            return;
        }
        let boots = self.host(node).boots;
        if self.is_remote(node) {
            let after = self.random.between(20, 1_500);
            return self.after(delay_ms + after, SimEvent::StartExecutor { node, boots });
        }
        let (executor, daemon) = (self.random.between(20, 100), self.random.between(30, 300));
        self.after(delay_ms + executor, SimEvent::StartExecutor { node, boots });
        self.after(delay_ms + daemon, SimEvent::StartDaemon { node, boots });
        if self.setting.lockspaces > 0 {
            self.after(delay_ms + executor, SimEvent::Dlm(DlmEvent::Start { node, boots }));
        }
    }

    pub(crate) fn boot_later(&mut self, node: NodeId) {
        let after = self.random.between(800, 3_000);
        self.after(after, SimEvent::PowerOn { node });
    }

    /// Switches a host off and on again.
    pub(crate) fn reset(&mut self, node: NodeId, why: &str) {
        self.power_off(node, why);
        self.boot_later(node);
    }

    /// Powers off a host. Only synced disk writes are certain to survive.
    pub(crate) fn power_off(&mut self, node: NodeId, why: &str) {
        if !self.host(node).powered {
            return;
        }
        self.note(|| format!("n{node} power off: {why}"));
        // Remove the executor first, so that it does not react to the node daemon's exit.
        self.host(node).executor = None;
        self.drop_links_of(node, false);
        if !self.is_remote(node) {
            self.lose_lockspaces(node);
        }
        self.host(node).powered = false;
        self.end_daemon(node);
        let (now, mut chance) = (self.now, self.random.clone());
        let host = self.host(node);
        host.crashed_as_survivor = false;
        host.switched_at = now;
        let processes = std::mem::take(&mut host.processes).into_values();
        let starts = processes.filter(|process| process.operation.action == AgentAction::Start);
        host.active.extend(starts.map(|process| process.operation.resource.clone()));
        if !host.active.is_empty() {
            host.lost_in_boot = host.boots;
        }
        host.lost_with.append(&mut host.active);
        host.crashed.clear();
        host.calls.clear();
        host.kept_leases.0.clear();
        host.fence_runs.clear();
        host.started.clear();
        host.connections.clear();
        host.gateway = Gateway::default();
        host.stops_fail = false;
        host.failed_stops.clear();
        host.highest = Authority::default();
        host.stored_authority = None;
        host.stored_grants = None;
        host.stored_holders.clear();
        host.sbd.power_off();
        host.disk.power_lost(&mut chance);
        if let Some((Hang::Messages, _)) = host.hang.take() {
            self.unmute(&self.connections_of(node));
        }
        self.random = chance;
        self.follow_containers(node);
    }

    /// Ends the main loop of a leaving node daemon and schedules the notification of its peers.
    pub(crate) fn leave(&mut self, node: NodeId, life: u64, in_order: bool) {
        self.note(|| format!("n{node} leaves, in order: {in_order}"));
        if !in_order && self.may_leave_as_lost(node) {
            self.causes.mark_affected(node);
        }
        let Some(daemon) = self.daemon_of(node, life) else { return };
        daemon.left_in_order = Some(in_order);
        self.host(node).kept_leases.0.clear();
        self.host(node).had_quorum = None;
        // Announce the departure only after a short delay, so that the daemon's last messages go
        // out first.
        self.after(20, SimEvent::LeaveGroup { node, life });
        self.after(LEAVE_MS, SimEvent::Left { node, life });
    }

    /// Returns `true` if `node` may leave without a record of a clean stop, even if no other failure
    /// has occurred.
    fn may_leave_as_lost(&self, node: NodeId) -> bool {
        self.hosts.get(&node).is_some_and(|host| {
            let requested_at = host.core.as_ref().and_then(|daemon| daemon.leave_requested_at);
            host.dlm.has_had_lockspace
                || requested_at.is_some_and(|at| self.now - at >= ESCALATION_MS)
        })
    }

    pub(crate) fn leave_group(&mut self, node: NodeId, life: u64) {
        if self.daemon_of(node, life).is_some() {
            self.group_event(node, Event::LeaveRequested);
        }
    }

    /// Stops the daemons of a node that has left the cluster, and schedules their restart after a
    /// random delay, unless the operator is stopping the whole cluster.
    pub(crate) fn stop_cluster(&mut self, node: NodeId, life: u64) {
        let Some(daemon) = self.daemon_of(node, life) else { return };
        let in_order = daemon.left_in_order == Some(true);
        let must_tell_sbd = in_order && self.setting.has_sbd(node);
        if must_tell_sbd && !self.report_to_sbd(node, ClusterState::Left) {
            return self.after(SBD_REPORT_RETRY_MS, SimEvent::Left { node, life });
        }
        self.end_daemon(node);
        self.end_executor(node);
        self.procedures.note_stop(node, life, self.now);
        if in_order && self.destroy_if_removed(node) {
            return;
        }
        if self.cluster_restart.phase == RestartPhase::Stopping {
            return;
        }
        let delay_ms = self.random.between(500, 8_000);
        self.start_cluster(node, delay_ms);
    }
}

#[cfg(test)]
mod tests {
    use model::NodeId;

    use super::ESCALATION_MS;
    use crate::faults::Fault;
    use crate::setting::Fencing;
    use crate::world::World;

    const NODE: NodeId = NodeId(3);

    #[test]
    fn a_disorderly_leave_justifies_a_fencing_only_with_a_reason() {
        for (waited_ms, has_had_lockspace, is_justified) in
            [(ESCALATION_MS - 1, false, false), (ESCALATION_MS, false, true), (0, true, true)]
        {
            let mut world = World::settled(Fencing::Power, false);
            world.inject_fault(NODE, Fault::OrderlyStop);
            world.now += waited_ms;
            let host = world.host(NODE);
            host.dlm.has_had_lockspace = has_had_lockspace;
            let life = host.core.as_ref().map_or(0, |daemon| daemon.life);
            world.leave(NODE, life, false);
            assert_eq!(world.causes.check_fencing(NODE).is_ok(), is_justified);
        }
    }
}
