//! Runs the shipped [`procedure::Driver`] on each node that needs it, as its I/O layer does.
//!
//! A driver ends with its node daemon and stands still with it. It gathers its facts in two steps, so
//! the ledger and the hosts' responses can be outdated when it decides.

use cib::Element;
use model::{ExitCode, Monotonic, NodeId};
use node::core::Input;
use node::core::message::{Action, Caller, Change, FenceParams, Outcome, ToolId, ToolRequest};
use pcs::cluster::upkeep::HookState;
use procedure::{Cluster, Driver, Effect, Event, Facts, Hosts, Inquiry};
use status::procedure::ledger::CHANGE_ACTION;
use status::procedure::{Holds, Ledger, Request, holds};

use crate::invariants::healthy_node::Harm;
use crate::invariants::procedures;
use crate::protection::Protection;
use crate::setting::Fencing;
use crate::state::procedures::{Answer, DriverProcess, DriverStep, ProcedureEvent, node_named};
use crate::world::{SimEvent, World};

/// The shortest and the longest pause between two polls.
const POLL_MS: (u64, u64) = (100, 350);

/// The minimum time between two starts of a driver.
const RESTART_MS: u64 = 1_000;

/// The time after which a request to a silent host fails.
const HOST_TIMEOUT_MS: u64 = 3_000;

/// The time for which a driver waits for the end of a stop.
const STOP_TIMEOUT_MS: u64 = 20_000;

/// The number of times that a change is repeated during an election, and the pause before each.
const RETRIES_MAX: u32 = 20;
const RETRY_MS: u64 = 250;

/// The number of the newest events that a driver reads first.
const EVENTS_FIRST: usize = 100;

/// The lowest ID of a request. The administrator's requests have lower ones.
const FIRST_TOOL_ID: u64 = 1 << 40;

fn caller() -> Caller {
    Caller { user: "root".to_owned(), client: "procedure".to_owned(), groups: Vec::new() }
}

/// Returns the change that carries `request` to the ledger.
pub(crate) fn ledger_change(request: &Request) -> ToolRequest {
    let xml = serde_json::to_string(request).unwrap_or_default();
    let action = CHANGE_ACTION.to_owned();
    ToolRequest::Change(Change { caller: caller(), action, xml, ..Change::default() })
}

impl World {
    pub(crate) fn dispatch_procedure(&mut self, event: ProcedureEvent) {
        match event {
            ProcedureEvent::Driver { node, id, step } => self.advance_driver(node, id, step),
            ProcedureEvent::HookEnds { node, boots, key } => self.end_hook(node, boots, key),
            ProcedureEvent::Reboot { node, boots } => self.reboot_at_request(node, boots),
            ProcedureEvent::Abort => self.abort_run(),
        }
    }

    /// Removes the drivers whose node daemons have ended, and starts those that are needed.
    pub(crate) fn supervise_drivers(&mut self) {
        for node in self.ids() {
            let daemon = self.hosts[&node].core.as_ref().filter(|one| one.left_in_order.is_none());
            let (life, now) = (daemon.map(|daemon| daemon.life), self.now);
            let is_needed = daemon.is_some_and(|daemon| daemon.core.needs_driver());
            let state = &mut self.procedures;
            state.drivers.retain(|at, process| *at != node || Some(process.life) == life);
            let may_start = !state.drivers.contains_key(&node)
                && state.next_driver_at.get(&node).is_none_or(|at| *at <= now);
            let Some(life) = life.filter(|_| is_needed && may_start) else { continue };
            state.next_driver_at.insert(node, now + RESTART_MS);
            let (id, driver) = (self.number(), Driver::default());
            let process = DriverProcess {
                id,
                life,
                began: now,
                driver,
                effect: None,
                request: None,
                retries: 0,
            };
            self.procedures.drivers.insert(node, process);
            self.note(|| format!("n{node} driver starts"));
            self.continue_driver(node, 10, DriverStep::Inquire);
        }
    }

    fn continue_driver(&mut self, node: NodeId, after_ms: u64, step: DriverStep) {
        if let Some(id) = self.procedures.drivers.get(&node).map(|process| process.id) {
            self.after(after_ms, SimEvent::Procedure(ProcedureEvent::Driver { node, id, step }));
        }
    }

    fn advance_driver(&mut self, node: NodeId, id: u64, step: DriverStep) {
        let process = self.procedures.drivers.get(&node).filter(|process| process.id == id);
        let Some(life) = process.map(|process| process.life) else { return };
        let daemon = self.daemon_of(node, life).filter(|daemon| daemon.left_in_order.is_none());
        let Some(until) = daemon.map(|one| one.frozen_until.max(one.stalled_until)) else { return };
        if until > self.now {
            return self.continue_driver(node, until - self.now, step);
        }
        match step {
            DriverStep::Inquire => self.inquire(node),
            DriverStep::Decide { ledger, hosts, hook } => {
                self.poll_driver(node, &ledger, &hosts, hook.as_ref());
            }
            DriverStep::Perform => self.perform(node),
            DriverStep::AwaitStop { target, deadline } => {
                let responds = self.pcsd_responds(node, target);
                let next = match responds && !self.is_cluster_running(target) {
                    true => DriverStep::Answer(Answer::Done),
                    false if self.now >= deadline => DriverStep::Answer(Answer::Unsure),
                    false => step,
                };
                self.continue_driver(node, 50, next);
            }
            DriverStep::Answer(answer) => self.answer_driver(node, &answer),
        }
    }

    fn inquire(&mut self, node: NodeId) {
        let Some(daemon) = &self.hosts[&node].core else { return };
        let ledger = Box::new(daemon.core.procedures().clone());
        let inquiry = Inquiry::of(&ledger);
        let mut hosts = Hosts::new();
        for other in self.ids().into_iter().filter(|other| inquiry.asks(&format!("n{other}"))) {
            let responds = self.pcsd_responds(node, other) && !self.procedure_fails(3);
            if let Some(boot_ids) = inquiry.endangered_boots.as_ref().filter(|_| responds) {
                self.expect_fencing(other, boot_ids);
            }
            let facts = responds.then(|| self.upkeep_facts(other));
            hosts.insert(format!("n{other}"), facts.ok_or_else(|| "no response".to_owned()));
        }
        let hook = inquiry.hook.filter(|hook| self.pcsd_responds(node, node_named(&hook.node)));
        let hook = hook.map(|hook| self.hook_state(&hook));
        // A request to a silent host is refused at once, or runs into its timeout.
        let waits = hosts.values().any(Result::is_err) && self.procedures.random.permille(500);
        let takes = if waits { HOST_TIMEOUT_MS } else { self.procedures.random.between(1, 20) };
        self.continue_driver(node, takes, DriverStep::Decide { ledger, hosts, hook });
    }

    /// Returns the view of the cluster that a command on `node` gets.
    pub(crate) fn observe_cluster(&self, node: NodeId) -> Option<Cluster> {
        let daemon = self.hosts.get(&node)?.core.as_ref()?;
        let now = self.daemon_clocks(node);
        let breaker = daemon.conf.parse(&self.setting).quorum.auto_tie_breaker.unwrap_or_default();
        let (cib, clock) = (daemon.core.document(), (now.wall, pengine::Options::default()));
        admin::procedure::cluster_view(cib, daemon.live_info(now), &breaker, clock).ok()
    }

    fn poll_driver(
        &mut self,
        node: NodeId,
        ledger: &Ledger,
        hosts: &Hosts,
        hook: Option<&HookState>,
    ) {
        let is_needed = |cluster: &Cluster| {
            cluster.info.dc.as_ref().is_none_or(|dc| *dc == cluster.info.local_node)
                && (ledger.needs_driver() || holds::has_any(&cluster.cib))
        };
        let Some(cluster) = self.observe_cluster(node).filter(is_needed) else {
            self.procedures.drivers.remove(&node);
            return self.note(|| format!("n{node} driver ends"));
        };
        let state = &mut self.procedures;
        let Some(process) = state.drivers.get_mut(&node) else { return };
        let events = recent_events(state.events.get(&node).map_or(&[], Vec::as_slice), ledger);
        let (facts, mut effects) =
            (Facts { ledger, hosts, hook, events, cluster: &cluster }, Vec::new());
        process.driver.handle(
            Monotonic(self.now - process.began),
            Event::Poll(facts),
            &mut effects,
        );
        (process.effect, process.retries) = (effects.pop(), 0);
        let Some(effect) = process.effect.clone() else {
            let pause = state.random.between(POLL_MS.0, POLL_MS.1);
            return self.continue_driver(node, pause, DriverStep::Inquire);
        };
        self.note(|| format!("n{node} driver: {}", describe(&effect)));
        let outcome = procedures::check_effect(self, node, ledger, &effect);
        self.record_check(outcome);
        self.aim_at_effect(node, &effect);
        let delay = self.procedures.random.between(1, 20);
        self.continue_driver(node, delay, DriverStep::Perform);
    }

    fn perform(&mut self, node: NodeId) {
        let process = self.procedures.drivers.get(&node);
        let Some(effect) = process.and_then(|process| process.effect.clone()) else { return };
        let request = match &effect {
            Effect::Record(advance) => {
                ledger_change(&Request::Advance { advance: advance.clone() })
            }
            Effect::Hold(holds) => match self.hold_change(node, holds) {
                Some(request) => request,
                None => return self.answer_driver(node, &Answer::Done),
            },
            Effect::Cleanup { resource, node } => {
                self.causes.note_fault();
                self.record_fault_duration(0);
                let (resource, node) = (Some(resource.as_str().into()), Some(node.clone()));
                let target = node::core::message::Target { resource, node, operation: None };
                ToolRequest::Act { caller: caller(), action: Action::Cleanup(target) }
            }
            Effect::Fence(name) => self.fencing_request(name),
            Effect::StartHook(procedure::HookRun { node: name, .. })
            | Effect::Reboot { node: name, .. }
            | Effect::Stop(name)
            | Effect::Start(name) => return self.ask_host(node, node_named(name), &effect),
        };
        let id = self.send_tool_request(node, request);
        if let Some(process) = self.procedures.drivers.get_mut(&node) {
            process.request = id;
        }
    }

    /// Sends a request to the daemon of `node`, and returns its ID if that is running.
    pub(crate) fn send_tool_request(
        &mut self,
        node: NodeId,
        request: ToolRequest,
    ) -> Option<ToolId> {
        let life = self.host(node).core.as_ref()?.life;
        let id = ToolId(FIRST_TOOL_ID + self.number());
        self.after(0, SimEvent::Input { node, life, input: Box::new(Input::Tool { id, request }) });
        Some(id)
    }

    /// Returns the patch that gives the configuration of `node` exactly `holds`, if it needs one.
    fn hold_change(&mut self, node: NodeId, holds: &Holds) -> Option<ToolRequest> {
        let mut before = self.host(node).core.as_ref()?.core.document();
        before.retain_children(|child| child.name() != "status");
        let mut after = before.clone();
        holds.write(&mut after);
        if before == after {
            return None;
        }
        if self.removed == Some(Protection::CompleteRelease) && after.find_id("rest").is_none() {
            let rest = Element::new("rsc_location").with("id", "rest").with("rsc", "a");
            let rest = rest.with("node", "n1").with("score", "0");
            after.at_mut(&["configuration", "constraints"])?.push(rest);
        }
        self.causes.note(self.now, node, Harm::None);
        if holds.standby.is_some() && self.setting.fencing == Fencing::Disabled {
            self.causes.restrict_routers();
        }
        self.record_fault_duration(0);
        Some(ToolRequest::Change(Change {
            caller: caller(),
            action: "patch".to_owned(),
            xml: cib::patch::diff_unversioned(&before, &after).to_xml(),
            base: admin::ConfigVersion::of(&before).to_string(),
            ..Change::default()
        }))
    }

    fn fencing_request(&mut self, name: &str) -> ToolRequest {
        let target = node_named(name);
        self.causes.note(self.now, target, Harm::Serious);
        self.record_fault_duration(0);
        self.procedures.host(target).is_fenced = true;
        let action = Action::Fence(FenceParams {
            target: name.to_owned(),
            action: stonithd::core::Action::Reboot,
            timeout_ms: 0,
            delay_ms: Some(0),
            tolerance_ms: 0,
        });
        ToolRequest::Act { caller: caller(), action }
    }

    fn ask_host(&mut self, node: NodeId, target: NodeId, effect: &Effect) {
        let arrives = self.pcsd_responds(node, target) && !self.procedure_fails(50);
        let answer = arrives.then(|| self.serve(target, effect));
        let (after_ms, next) = match answer.filter(|_| !self.procedure_fails(50)) {
            None => (HOST_TIMEOUT_MS, DriverStep::Answer(Answer::Unsure)),
            Some(Answer::Done) if matches!(effect, Effect::Stop(_)) => {
                (0, DriverStep::AwaitStop { target, deadline: self.now + STOP_TIMEOUT_MS })
            }
            Some(answer) => (self.procedures.random.between(5, 400), DriverStep::Answer(answer)),
        };
        self.continue_driver(node, after_ms, next);
    }

    /// Passes the response of a node daemon to its driver, if that has sent the request.
    pub(crate) fn respond_to_driver(&mut self, node: NodeId, id: ToolId, outcome: &Outcome) {
        if id.0 >= FIRST_TOOL_ID && outcome.code != ExitCode::Ok {
            self.note(|| format!("n{node} refuses: {:?} {}", outcome.code, outcome.message));
        }
        let process = self.procedures.drivers.get_mut(&node);
        let Some(process) = process.filter(|process| process.request == Some(id)) else { return };
        process.request = None;
        let is_retried = match (&process.effect, outcome.code) {
            (Some(Effect::Fence(_)), _) => false,
            (Some(Effect::Hold(_)), ExitCode::Old) => true,
            (_, code) => matches!(code, ExitCode::NoDc | ExitCode::TempFail),
        };
        if is_retried && process.retries < RETRIES_MAX {
            process.retries += 1;
            return self.continue_driver(node, RETRY_MS, DriverStep::Perform);
        }
        let answer = match outcome.code {
            _ if self.procedure_fails(10) => Answer::Unsure,
            ExitCode::Ok => Answer::Done,
            code if procedure::is_transient(code) => Answer::Unsure,
            _ => Answer::Refused(outcome.message.clone()),
        };
        self.continue_driver(node, 1, DriverStep::Answer(answer));
    }

    fn answer_driver(&mut self, node: NodeId, answer: &Answer) {
        let Some(process) = self.procedures.drivers.get_mut(&node) else { return };
        let (event, pause) = match answer {
            Answer::Done => (Event::Done, 1),
            Answer::Unsure => (Event::Unsure, POLL_MS.0),
            Answer::Refused(reason) => (Event::Refused(reason), POLL_MS.0),
        };
        process.effect = None;
        process.driver.handle(Monotonic(self.now - process.began), event, &mut Vec::new());
        if *answer != Answer::Done {
            self.note(|| format!("n{node} driver hears {answer:?}"));
        }
        self.continue_driver(node, pause, DriverStep::Inquire);
    }
}

/// Returns the newest of `all` events, back to the beginning of the current step.
fn recent_events<'a>(
    all: &'a [status::events::Event],
    ledger: &Ledger,
) -> &'a [status::events::Event] {
    let baseline = ledger.current().and_then(|run| run.position.baseline.as_ref());
    let mut count = EVENTS_FIRST;
    loop {
        let tail = &all[all.len().saturating_sub(count)..];
        if count >= all.len() || baseline.is_none_or(|one| procedure::reaches_back(one, tail)) {
            return tail;
        }
        count *= 4;
    }
}

fn describe(effect: &Effect) -> String {
    let Effect::Record(advance) = effect else { return format!("{effect:?}") };
    let (position, surprise) = (&advance.position, &advance.surprise);
    let (step, phase, holds) = (position.step, position.phase, &position.holds);
    format!("records {:?} at step {step}, {phase:?}, {holds:?}, {surprise:?}", advance.state)
}
