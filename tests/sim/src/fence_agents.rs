//! Simulates fence agents and their devices.
//!
//! A device acts some time after its agent starts. It hits the target even if the target has
//! rebooted in the meantime. The agent reports its result later still, sometimes after the target
//! has booted again.

use model::NodeId;
use node::core::Input;
use sbd::layout::Message;
use stonithd::core::AgentCall;

use crate::devices::{AgentRun, Device};
use crate::host::FenceRun;
use crate::invariants::{arbitrator, remote_nodes, unfencing};
use crate::protection::Protection;
use crate::setting::Fencing;
use crate::state::remotes;
use crate::step::Step;
use crate::watchdog::MSGWAIT_MS;
use crate::world::{SimEvent, World};

/// The maximum time from a device's action until its agent exits.
const LATE_REPORT_MS: u64 = 5_000;

impl World {
    /// Starts a fence agent.
    pub(crate) fn run_fence_agent(&mut self, by: NodeId, run: u64, call: &AgentCall) {
        let parameter = |name: &str| {
            call.parameters.iter().rfind(|(key, _)| key == name).map(|(_, value)| value.as_str())
        };
        let devices = Device::all_of(self.setting.fencing);
        let device = devices.iter().copied().find(|device| device.id() == call.device);
        let target = parameter("plug").and_then(|plug| {
            remotes::named(plug).or_else(|| plug.strip_prefix('n')?.parse().ok().map(NodeId))
        });
        let (Some(device), Some(target)) = (device, target) else {
            return self.record_check(Err(format!(
                "n{by} runs a fence agent without an outlet: {call:?}"
            )));
        };
        // The scheduler unfences a guest like any other node.
        if remotes::is_guest(target) && (device != Device::Storage || call.action != "on") {
            return self
                .record_check(Err(format!("n{by} runs a fence agent for a guest: {call:?}")));
        }
        self.note(|| format!("n{by} runs {} '{}' for n{target}", call.device, call.action));
        let outcome = arbitrator::check_fence_agent(&self.setting, by, target);
        self.record_check(outcome);
        self.step_by_action(by, target);
        let switches_on = call.action == "on";
        let reboots = call.action == "reboot";
        let unfences = switches_on && device == Device::Storage;
        let deadline = self.now + call.timeout_ms;
        let agent = self.number();
        let host = self.host(by);
        let boots = host.boots;
        host.fence_runs.extend(
            call.origin.clone().map(|origin| {
                (run, FenceRun { origin, timeout_ms: call.timeout_ms, result: None })
            }),
        );
        self.agents.insert(
            agent,
            AgentRun { by, boots, run, device, target, switches_on, reboots, deadline },
        );

        let after = self.random.between(50, self.setting.device_ms).min(call.timeout_ms);
        self.after(after, SimEvent::DeviceActs { agent });
        if unfences {
            self.reach_step(Step::Unfencing, by, target);
        } else if !switches_on {
            self.reach_step(Step::AgentRunning, by, target);
            self.excuse_by_policy(by, target);
            let daemon = self.host(by).core.as_ref();
            let claims_repetition = daemon.is_some_and(|one| one.core.repeats_fencing(target));
            let missing = self.missed_by(by);
            self.causes.note_agent(by, target, &missing, claims_repetition);
            let outcome = self.causes.check_judge(by, target, "has a device fence");
            self.record_check(outcome);
            let outcome = remote_nodes::check_fencing(self, by, target);
            self.record_check(outcome);
        }
    }

    /// Permits the fencing of `target` where the configuration or the operator has asked for that.
    fn excuse_by_policy(&mut self, by: NodeId, target: NodeId) {
        let acts_alone = self.setting.ignores_quorum()
            || self.setting.starts_alone
            || self.operator.has_given_up;
        if acts_alone && self.causes.was_cut(by) {
            self.note_partitions();
            let partition = self.members_with(by);
            self.causes.excuse_across_cut(&partition, target);
        }
        let lacks_quorum = self.host(by).core.as_ref().is_some_and(|one| !one.core.view().quorate);
        if self.setting.no_quorum_policy == "suicide" && lacks_quorum {
            self.causes.excuse_lost_quorum(target, self.joined_count());
            // The majority does not learn of this fencing.
            self.causes.note_failure();
        }
    }

    /// Returns `node` and the other members of its view.
    fn members_with(&self, node: NodeId) -> Vec<NodeId> {
        let daemon = self.hosts.get(&node).and_then(|host| host.core.as_ref());
        let members = daemon.into_iter().flat_map(|one| one.core.view().members.keys().copied());
        members.chain([node]).collect()
    }

    /// Returns the nodes in the `corosync.conf` of `node` that its view lacks, except an arbitrator.
    pub(crate) fn missed_by(&self, node: NodeId) -> Vec<NodeId> {
        let members = self.members_with(node);
        let daemon = self.hosts.get(&node).and_then(|host| host.core.as_ref());
        let nodes = daemon.into_iter().flat_map(|one| one.conf.nodes.iter().copied());
        nodes.filter(|id| !members.contains(id) && self.setting.arbitrator != Some(*id)).collect()
    }

    /// Records the nodes that cuts keep out of the current views.
    pub(crate) fn note_partitions(&mut self) {
        let partitions = self.hosts.keys().map(|node| (*node, self.members_with(*node))).collect();
        self.causes.note_partitions(&partitions);
    }

    /// Kills a fence agent. This cancels the device's action if it has not happened yet.
    pub(crate) fn stop_fence_agent(&mut self, by: NodeId, run: u64) {
        let boots = self.host(by).boots;
        let is_meant = |agent: &AgentRun| (agent.by, agent.boots, agent.run) == (by, boots, run);
        if let Some((agent, _)) = self.agents.iter().find(|(_, agent)| is_meant(agent)) {
            self.end_fence_agent(*agent, Err("it was stopped".to_owned()));
        }
    }

    /// Performs a device's action, even if the requesting node has failed in the meantime.
    pub(crate) fn device_acts(&mut self, number: u64) {
        let Some(agent) = self.agents.get(&number).copied() else { return };
        let may_fail = self.has_random_failures();
        let fails = match agent.device {
            Device::Broken => true,
            Device::Unreliable => self.random.permille(600),
            Device::SbdDisk if !self.reaches_sbd_disk(agent.by) => true,
            // As with SCSI reservations, a fenced node cannot fence another node. Otherwise both
            // nodes of a two-node cluster could fence each other and keep running.
            Device::Storage if !agent.switches_on && self.host(agent.by).cut_off_at.is_some() => {
                true
            }
            _ => (may_fail && self.random.permille(150)) || self.devices_fail_until > self.now,
        };
        if fails {
            self.causes.note_failure();
            return self.end_fence_agent(number, Err("the device does not respond".to_owned()));
        }
        if !self.host(agent.by).is_in_boot(agent.boots) {
            // The host that ran the fence agent has gone down, so the cluster never learns of this
            // action. Count it as a new fault, like a power failure.
            self.causes.note_failure();
        }
        if agent.switches_on {
            self.switch_on(agent);
        } else {
            self.switch_off(agent);
        }
        let late_ms = if self.random.permille(200) { LATE_REPORT_MS } else { 20 };
        let wait_ms = if agent.device == Device::SbdDisk { MSGWAIT_MS } else { 0 };
        let ends = (self.now + self.random.below(late_ms)).min(agent.deadline);
        let ends = ends.max(self.now + wait_ms);
        // Decide whether the agent reports success. It can time out or fail even though its device
        // has acted.
        let succeeds = ends <= agent.deadline && !(may_fail && self.random.permille(30));
        if !succeeds {
            self.causes.note_failure();
        }
        self.at(ends.min(agent.deadline), SimEvent::FenceAgentEnds { agent: number, succeeds });
    }

    fn switch_off(&mut self, AgentRun { device, target, reboots, .. }: AgentRun) {
        if self.removed == Some(Protection::Proof) {
            return;
        }
        match device {
            Device::Power | Device::Unreliable => {
                self.count_fencing(target);
                self.power_off(target, "fenced");
                if reboots {
                    self.boot_later(target);
                }
            }
            Device::SupplyA | Device::SupplyB => {
                let supplies = &mut self.host(target).supplies_off;
                if !supplies.insert(device) || supplies.len() < 2 {
                    return;
                }
                self.count_fencing(target);
                self.power_off(target, "both supplies are off");
            }
            Device::Storage => {
                let now = self.now;
                let host = self.host(target);
                host.cut_off_at.get_or_insert(now);
                host.cut_off_in_boot = host.boots;
                if std::mem::take(&mut self.host(target).has_storage) {
                    self.host(target).is_cut_off_unnoticed = true;
                    self.share_storage_with_guests(target);
                    self.note(|| format!("n{target} is cut off from the storage"));
                    self.count_fencing(target);
                }
            }
            Device::SbdDisk => {
                self.host(target).sbd.mail =
                    Some(if reboots { Message::Reset } else { Message::Off });
                return;
            }
            Device::WrongOutlet | Device::Broken => {}
        }
        self.host(target).lost_with.clear();
    }

    fn switch_on(&mut self, AgentRun { device, target, .. }: AgentRun) {
        if remotes::is_guest(target) {
            // A guest has the storage access of its host.
            return;
        }
        if device == Device::Storage {
            let outcome = unfencing::check(target, self.host(target));
            self.record_check(outcome);
            self.note(|| format!("n{target} has the storage"));
            let host = self.host(target);
            host.has_storage = true;
            self.share_storage_with_guests(target);
            self.counts.unfencings += u64::from(self.host(target).cut_off_at.take().is_some());
        } else if self.host(target).supplies_off.remove(&device) {
            self.boot_later(target);
        }
    }

    /// Counts a fencing of `node`, and checks that an injected fault justifies it.
    pub(crate) fn count_fencing(&mut self, node: NodeId) {
        self.counts.fencings += 1;
        self.counts.remote_fencings += u64::from(self.is_remote(node));
        let outcome = self.causes.check_fencing(node);
        self.record_check(outcome);
        let records = self.host(node).core.iter().flat_map(|one| one.core.fencer().records());
        let mut own = records.filter(|record| record.id.by == node && !record.has_ended());
        let acts = own.any(|record| record.is_fencing() && !record.devices.is_empty());
        if acts && self.setting.fencing != Fencing::Storage {
            self.causes.note_lost_result();
        }
    }

    /// Reports a fence agent's result to the node daemon on the agent's host.
    pub(crate) fn end_fence_agent(&mut self, number: u64, result: Result<String, String>) {
        let Some(AgentRun { by, boots, run, device, target, .. }) = self.agents.remove(&number)
        else {
            return;
        };
        if device == Device::SbdDisk && result.is_ok() {
            // Consider the target's resources known to be stopped, because it has had sbd's
            // `msgwait` time to reset itself.
            self.host(target).lost_with.clear();
        }
        self.note(|| format!("n{by} hears from {} about n{target}: {result:?}", device.id()));
        let host = self.host(by);
        if !host.is_in_boot(boots) {
            return;
        }
        if let Some(kept) = host.fence_runs.get_mut(&run) {
            kept.result = Some(result.clone());
        }
        let Some(life) = host.core.as_ref().map(|daemon| daemon.life) else { return };
        let input = Box::new(Input::FenceAgentEnded { run, result });
        self.after(0, SimEvent::Input { node: by, life, input });
    }

    /// Tells a restarted node daemon about the fence agents that its predecessors started, and
    /// about their results.
    pub(crate) fn inherit_fence_agents(&mut self, node: NodeId, life: u64) {
        let runs = self.host(node).fence_runs.clone();
        for (run, FenceRun { origin, timeout_ms, result }) in runs {
            let ended = result.map(|result| Input::FenceAgentEnded { run, result });
            for input in
                [Input::FenceAgentInherited { run, origin, timeout_ms }].into_iter().chain(ended)
            {
                self.after(0, SimEvent::Input { node, life, input: Box::new(input) });
            }
        }
    }
}
