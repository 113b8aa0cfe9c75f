//! A model of the requests of pcsd that a run uses: facts, hooks, stops, starts and reboots.

use model::NodeId;
use pcs::cluster::upkeep::{Cause, Comeback, HookState, HostState, UpkeepFacts, Verdict};
use procedure::{Effect, HookRun};

use crate::faults::Fault;
use crate::invariants::procedures;
use crate::state::procedures::{Answer, HOOK, ProcedureEvent, Upkeep, node_named};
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
        self.promise_comeback(node, Cause::Stop);
        if self.procedures.host(node).stopping.replace(life) != Some(life) {
            self.inject_fault(node, Fault::OrderlyStop);
        }
    }

    fn promise_comeback(&mut self, node: NodeId, cause: Cause) {
        let comeback = Comeback { cause, boot_id: self.host(node).boot.to_string() };
        self.procedures.host(node).comeback = Some((comeback, self.now));
    }

    pub(crate) fn expect_fencing(&mut self, node: NodeId, boot_ids: &[String]) {
        let own = Comeback { cause: Cause::Fencing, boot_id: self.host(node).boot.to_string() };
        if !boot_ids.contains(&own.boot_id) {
            self.procedures.host(node).comeback.take_if(|(comeback, _)| *comeback == own);
        } else if self.is_cluster_running(node) {
            self.promise_comeback(node, Cause::Fencing);
        }
    }

    /// Lets each host that is up act on its promise to come back.
    pub(crate) fn keep_promises(&mut self) {
        let verdict = |(node, host): (&NodeId, &Upkeep)| {
            let (comeback, since) = host.comeback.as_ref().filter(|_| self.hosts[node].powered)?;
            let state = HostState {
                boot_id: &self.hosts[node].boot.to_string(),
                is_running: host.stopped_since.is_none(),
                is_rebooting: host.is_rebooting,
                stopped_ms: host.stopped_since.map(|stop| self.now - stop),
                age_ms: self.now - since,
            };
            Some((*node, comeback.verdict(&state)))
        };
        let verdicts: Vec<_> = self.procedures.hosts.iter().filter_map(verdict).collect();
        for (node, verdict) in verdicts {
            match verdict {
                Verdict::Wait => {}
                Verdict::Start => {
                    self.note(|| format!("n{node} starts the cluster, as it has promised"));
                    self.start_at_request(node);
                }
                Verdict::Forget => self.procedures.host(node).comeback = None,
            }
        }
    }

    fn start_at_request(&mut self, node: NodeId) {
        let boot_id = self.host(node).boot.to_string();
        let host = self.procedures.host(node);
        if host.stopped_since.take().is_some() {
            host.comeback.take_if(|(one, _)| one.is_kept_by_start(&boot_id));
        }
        // sbd starts the cluster once it has armed the watchdog.
        if !self.setting.has_sbd(node) || self.host(node).sbd.expires_at.is_some() {
            self.start_cluster(node, 0);
        }
    }
}
