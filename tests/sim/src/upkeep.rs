//! A model of the requests of pcsd that a run uses: facts, hooks, stops, starts and reboots.

use model::NodeId;
use pcs::cluster::upkeep::{HookState, UpkeepFacts};
use procedure::{Effect, HookRun};

use crate::faults::Fault;
use crate::invariants::procedures;
use crate::state::procedures::{Answer, HOOK, ProcedureEvent, node_named};
use crate::world::{SimEvent, World};

/// The time from pcsd's response until it reboots its host.
const REBOOT_DELAY_MS: u64 = 500;

impl World {
    /// Returns `true` if the pcsd of `to` responds to `from`. That of a paused host does not.
    pub(crate) fn pcsd_responds(&self, from: NodeId, to: NodeId) -> bool {
        let host = &self.hosts[&to];
        let is_paused = host.core.as_ref().is_some_and(|one| one.frozen_until > self.now)
            && host.executor.as_ref().is_some_and(|one| one.frozen_until > self.now);
        self.reaches_pcsd(from, to) && !is_paused
    }

    pub(crate) fn is_cluster_running(&self, node: NodeId) -> bool {
        let host = &self.hosts[&node];
        !self.procedures.keeps_stopped(node) && (host.core.is_some() || host.executor.is_some())
    }

    pub(crate) fn upkeep_facts(&self, node: NodeId) -> UpkeepFacts {
        UpkeepFacts {
            boot_id: self.hosts[&node].boot.to_string(),
            is_cluster_running: self.is_cluster_running(node),
            hooks: vec![HOOK.to_owned()],
            can_reboot: true,
            ..UpkeepFacts::default()
        }
    }

    pub(crate) fn hook_state(&self, hook: &HookRun) -> HookState {
        let host = self.procedures.hosts.get(&node_named(&hook.node));
        host.and_then(|host| host.hooks.get(&hook.key)).cloned().unwrap_or(HookState::Unknown)
    }

    /// Handles the request for an effect on the host `node`.
    pub(crate) fn serve(&mut self, node: NodeId, effect: &Effect) -> Answer {
        let boots = self.host(node).boots;
        let host = self.procedures.host(node);
        let is_busy = host.hooks.values().any(|state| *state == HookState::Running);
        let is_rebooting = host.is_rebooting;
        let refused = |reason: &str| Answer::Refused(reason.to_owned());
        match effect {
            Effect::StartHook(hook) if self.hook_state(hook) != HookState::Unknown => {}
            Effect::StartHook(_) if is_busy || is_rebooting => return refused("the host is busy"),
            Effect::StartHook(hook) => self.start_hook(node, hook),
            Effect::Reboot { boot_id, .. }
                if is_rebooting || *boot_id != self.upkeep_facts(node).boot_id => {}
            Effect::Reboot { .. } if is_busy || self.is_cluster_running(node) => {
                return refused("a hook or the cluster is running");
            }
            Effect::Reboot { .. } => {
                self.procedures.host(node).is_rebooting = true;
                let event = ProcedureEvent::Reboot { node, boots };
                self.after(REBOOT_DELAY_MS, SimEvent::Procedure(event));
            }
            Effect::Stop(_) => self.stop_at_request(node),
            Effect::Start(_) => self.start_at_request(node),
            Effect::Record(_) | Effect::Hold(_) | Effect::Cleanup { .. } | Effect::Fence(_) => {
                unreachable!("{effect:?} is a request to the node daemon")
            }
        }
        Answer::Done
    }

    fn start_hook(&mut self, node: NodeId, hook: &HookRun) {
        let outcome = procedures::check_once(self, format!("the hook {} on n{node}", hook.key));
        self.record_check(outcome);
        self.procedures.host(node).hooks.insert(hook.key.clone(), HookState::Running);
        let longest = self.procedures.random.weighted(&[(3, 1_500), (1, 9_000)]);
        let (takes, boots) = (self.procedures.random.below(longest), self.host(node).boots);
        let event = ProcedureEvent::HookEnds { node, boots, key: hook.key.clone() };
        self.after(takes, SimEvent::Procedure(event));
    }

    pub(crate) fn end_hook(&mut self, node: NodeId, boots: u64, key: String) {
        if !self.host(node).is_in_boot(boots) {
            return;
        }
        let state = if self.procedure_fails(120) {
            let (output, log) = Default::default();
            HookState::Failed { reason: "exit status 100".to_owned(), output, log }
        } else {
            HookState::Succeeded
        };
        self.note(|| format!("n{node} hook {key} ends: {state:?}"));
        self.procedures.host(node).hooks.insert(key, state);
    }

    pub(crate) fn reboot_at_request(&mut self, node: NodeId, boots: u64) {
        if !self.host(node).is_in_boot(boots) {
            return;
        }
        self.procedures.host(node).is_rebooting = false;
        if !self.is_cluster_running(node) {
            self.reset(node, "pcsd reboots it");
        }
    }

    fn stop_at_request(&mut self, node: NodeId) {
        let Some(life) = self.host(node).core.as_ref().map(|daemon| daemon.life) else { return };
        if self.procedures.host(node).stopping.replace(life) != Some(life) {
            self.inject_fault(node, Fault::OrderlyStop);
        }
    }

    pub(crate) fn start_at_request(&mut self, node: NodeId) {
        self.procedures.host(node).stopped_since = None;
        // sbd starts the cluster once it has armed the watchdog.
        if !self.setting.has_sbd(node) || self.host(node).sbd.expires_at.is_some() {
            self.start_cluster(node, 0);
        }
    }
}
