//! Simulates the executor and its resource agents, and tracks which resources are really active on
//! each host.

use std::sync::Arc;

use lrmd::core::{Effect, Event, Executor, Outcome, Settings, Token};
use model::remote::{FromRemote, is_connection};
use model::{
    AgentAction, Authority, ExecStatus, ExecutorCommand, ExecutorId, ExecutorReport, Monotonic,
    NodeId, Operation,
};
use node::core::Input;

use crate::connection_agent::asks_daemon;
use crate::host::{Call, ExecutorInstance, Hang, Process};
use crate::invariants::{
    arbitrator, containers, maintenance, migrations, one_dc, one_place, orders, remote_nodes,
    restarts, tickets,
};
use crate::protection::Protection;
use crate::setting::{DB, SLOW_RESOURCE, is_clone};
use crate::state::remotes::GatewayFrame;
use crate::world::{SimEvent, World};

/// The run time of a hung agent that is not killed.
const HANG_MS: u64 = 60_000;

impl World {
    pub(crate) fn start_executor(&mut self, node: NodeId, boots: u64) {
        let id = ExecutorId(self.random.id());
        let forgets = self.removed == Some(Protection::TakingUp);
        let now = self.now;
        let host = self.host(node);
        if !host.is_in_boot(boots) || host.executor.is_some() {
            return;
        }
        host.executor_incarnations += 1;
        // Reset the sequence number of the newest accepted command. A restarted executor must
        // remember the DC's election term, but not the sequence number within it.
        host.highest.sequence = 0;
        let life = host.executor_incarnations;
        let settings = Settings {
            boot: host.boot,
            executor: id,
            cores: 2,
            processes_max: None,
            next_call: 1,
            repeat_failures: false,
        };
        host.executor = Some(ExecutorInstance {
            life,
            executor: Executor::new(settings),
            wake: u64::MAX,
            frozen_until: if matches!(host.hang, Some((Hang::EveryExecutor, _))) {
                u64::MAX
            } else {
                0
            },
            link: None,
        });
        let started = host.started.clone();
        let calls = host.calls.clone();
        let mut took_up = Vec::new();
        for (call_id, call) in calls {
            let (operation, began) = match call {
                Call::Running(process) => match host.processes.get(&process) {
                    Some(process) => (Arc::clone(&process.operation), process.began),
                    None => continue,
                },
                Call::Finished { operation, began, .. } => (operation, began),
            };
            took_up.push(Event::Recovered { call_id, operation, ran_ms: now - began });
        }
        self.note(|| format!("n{node} executor starts"));
        self.host(node).changed_at = self.host(node).changed_at.max(now);
        if self.is_remote(node) {
            self.start_gateway(node, life);
        }
        if let Some(authority) = self.host(node).stored_authority {
            self.executor_event(node, Event::StoredAuthority(authority));
        }
        for (resource, started) in started {
            self.executor_event(node, Event::Remembered { resource, started });
        }
        for holder in self.host(node).stored_holders.clone().into_values() {
            self.executor_event(node, Event::StoredHolder(holder));
        }
        if let Some(saved) = self.host(node).stored_grants.clone() {
            self.executor_event(node, Event::StoredGrants(saved));
        }
        for event in took_up {
            if !forgets {
                self.executor_event(node, event);
            }
        }
    }

    /// Terminates a node's executor. Operations that run in a separate runner process, which is all
    /// except monitors, continue.
    pub(crate) fn end_executor(&mut self, node: NodeId) {
        let host = self.host(node);
        host.executor = None;
        host.hang.take_if(|(hang, _)| *hang == Hang::Executor);
        host.processes.retain(|_, process| {
            process.watcher = None;
            process.has_runner()
        });
        if host.core.as_mut().and_then(|core| core.executor_link.take()).is_some() {
            self.dial_executor_later(node);
        }
        if self.is_remote(node) {
            self.drop_links_of(node, true);
        }
    }

    /// Kills the executor, which starts again after `back_after` milliseconds.
    pub(crate) fn kill_executor(&mut self, node: NodeId, back_after: u64) {
        if self.host(node).executor.is_some() {
            self.note(|| format!("n{node} executor killed, back after {back_after} ms"));
            self.end_executor(node);
            let boots = self.host(node).boots;
            self.after(back_after, SimEvent::StartExecutor { node, boots });
        }
    }

    /// Notifies the executor that its node daemon has connected.
    pub(crate) fn executor_daemon_connected(&mut self, node: NodeId, link: u64) {
        if let Some(executor) = &mut self.host(node).executor {
            executor.link = Some(link);
        }
        self.executor_event(node, Event::Connected);
    }

    /// Notifies the executor that its node daemon has disconnected.
    pub(crate) fn executor_daemon_disconnected(&mut self, node: NodeId) {
        if let Some(executor) = &mut self.host(node).executor
            && executor.link.take().is_some()
        {
            self.executor_event(node, Event::Disconnected);
        }
    }

    /// Sends a command from a node daemon to its local executor.
    pub(crate) fn command_executor(&mut self, node: NodeId, command: ExecutorCommand) {
        let link = self.host(node).core.as_ref().and_then(|core| core.executor_link);
        if let Some(link) = link {
            self.after(1, SimEvent::ToExecutor { node, link, command: Box::new(command) });
        }
    }

    pub(crate) fn to_executor(&mut self, node: NodeId, link: u64, mut command: ExecutorCommand) {
        let removed = self.removed;
        let host = self.host(node);
        let Some(life) = host.executor.as_ref().filter(|life| life.link == Some(link)) else {
            return;
        };
        let late = one_dc::is_late(&command, host.highest);
        let authority = one_dc::authority(&command);
        if late && removed == Some(Protection::Authority) {
            set_authority(&mut command, life.executor.highest());
        }
        if matches!(command, ExecutorCommand::GiveWay { keeps_authority: false, .. }) {
            host.highest = Authority::default();
        }
        let output = one_dc::authority(&command);
        let what = if late { format!("{command:?}") } else { String::new() };
        let out = self.executor_event(node, Event::Command(command));
        let refused = out.iter().any(|report| {
            matches!(report, ExecutorReport::Refused { authority, .. } if Some(*authority) == output)
        });
        if refused {
            self.note(|| format!("n{node} executor refuses a command under {authority:?}"));
        }
        if late && !refused {
            self.record_check(Err(format!(
                "invariant 4: the executor of n{node} took a late command: {}",
                what.chars().take(200).collect::<String>()
            )));
        }
        if let (false, Some(authority)) = (refused, authority) {
            let host = self.host(node);
            host.highest = host.highest.max(authority);
        }
    }

    pub(crate) fn executor_wake(&mut self, node: NodeId, life: u64) {
        let now = self.now;
        let Some(executor) =
            self.host(node).executor.as_mut().filter(|executor| executor.life == life)
        else {
            return;
        };
        if executor.wake <= now {
            executor.wake = u64::MAX;
            self.executor_event(node, Event::Tick);
        }
    }

    /// Passes an event to a node's executor and carries out its effects. Returns the reports that
    /// it sends to the node daemon.
    fn executor_event(&mut self, node: NodeId, event: Event) -> Vec<ExecutorReport> {
        let (now, wall) = (Monotonic(self.now), self.wall(node));
        let mut effects = Vec::new();
        let Some(life) = &mut self.host(node).executor else { return Vec::new() };
        if life.frozen_until == u64::MAX {
            return Vec::new();
        }
        life.executor.handle(now, wall, event, &mut effects);
        let (number, link) = (life.life, life.link);
        let mut reports = Vec::new();
        for effect in effects {
            match effect {
                Effect::Spawn { token, call_id, operation } => {
                    self.spawn(node, (number, token), call_id, operation);
                }
                Effect::Watch { token, call_id } => self.watch(node, (number, token), call_id),
                Effect::Kill { token } => self.kill(node, (number, token)),
                Effect::Report(report) => {
                    if let Some(link) = link.filter(|_| self.is_remote(node)) {
                        let message = FromRemote::Report(report.clone());
                        self.send_to_router(link, GatewayFrame::Message(message));
                    } else if let Some(link) = link {
                        let report = Box::new(report.clone());
                        self.after(1, SimEvent::FromExecutor { node, link, report });
                    }
                    reports.push(report);
                }
                Effect::Discard { call_id } => {
                    self.host(node).calls.remove(&call_id);
                }
                Effect::Remember { resource, started } => {
                    let host = self.host(node);
                    match started {
                        Some(started) => host.started.insert(resource, started),
                        None => host.started.remove(&resource),
                    };
                }
                Effect::StoreAuthority(authority) => {
                    self.host(node).stored_authority = Some(authority)
                }
                Effect::StoreGrants(saved) => self.host(node).stored_grants = Some(saved),
                Effect::StoreHolder { resource, holder } => {
                    let holders = &mut self.host(node).stored_holders;
                    match holder {
                        Some(holder) => holders.insert(resource, holder),
                        None => holders.remove(&resource),
                    };
                }
                Effect::Log { text, .. } => self.note(|| format!("n{node} executor: {text}")),
            }
        }
        self.arm_executor(node);
        reports
    }

    fn arm_executor(&mut self, node: NodeId) {
        let now = self.now;
        let late = if !self.calm && self.random.permille(50) { self.random.below(100) } else { 0 };
        let Some(life) = &mut self.host(node).executor else { return };
        let Some(Monotonic(due)) = life.executor.next_wake() else { return };
        let at = due.max(now + 1) + late;
        if life.wake > at {
            life.wake = at;
            let life = life.life;
            self.at(at, SimEvent::ExecutorWake { node, life });
        }
    }

    pub(crate) fn from_executor(&mut self, node: NodeId, link: u64, mut report: ExecutorReport) {
        let Some(core) = &self.host(node).core else { return };
        if core.executor_link != Some(link) {
            return;
        }
        let life = core.life;
        if let (Some(Protection::Adoption), ExecutorReport::History { records, .. }) =
            (self.removed, &mut report)
        {
            records.retain(|record| record.status != ExecStatus::Pending);
        }
        self.note(|| format!("n{node} {}", describe(&report)));
        self.input(node, life, Input::Executor(report));
    }

    fn spawn(
        &mut self,
        node: NodeId,
        watcher: (u64, Token),
        call_id: i64,
        operation: Arc<Operation>,
    ) {
        let outcome = restarts::check(&self.causes, node, &operation);
        self.record_check(outcome);
        let outcome = arbitrator::check_operation(&self.setting, node, &operation);
        self.record_check(outcome);
        let outcome = remote_nodes::check_operation(self, node, &operation);
        self.record_check(outcome);
        self.record_exclusion(migrations::check_operation(self, node, &operation));
        for check in
            [orders::check, maintenance::check, containers::check, tickets::check_operation]
        {
            self.record_check(check(self, node, &operation));
        }
        // The agent of a connection fails only if it cannot connect.
        let (is_sound, asks) = (is_connection(&operation.agent), asks_daemon(&operation));
        let is_stop = operation.action == AgentAction::Stop && !is_sound;
        // Stops may fail only if fencing works, because nothing else recovers from a failed stop.
        let may_fail =
            self.has_random_failures() && !is_sound && (!is_stop || self.setting.fencing.works());
        let hangs = may_fail && self.random.permille(15);
        let (longest_ms, failures) = match operation.action {
            AgentAction::Monitor | AgentAction::Notify => (60, 4),
            _ if is_sound => (60, 0),
            AgentAction::MigrateTo => (2_500, 60),
            AgentAction::Stop if operation.resource.as_str() == SLOW_RESOURCE => {
                (self.setting.slow_stop_ms, 10)
            }
            _ => (700, 12),
        };
        let takes = self.random.between(5, if self.calm { 40 } else { longest_ms });
        let takes = if hangs { HANG_MS } else { takes };
        let acts = self.random.below(takes + 1);
        let fails =
            (may_fail && self.random.permille(failures)) || (is_stop && self.host(node).stops_fail);
        let is_faulty = hangs || fails;
        if is_faulty && !is_stop {
            self.causes.note_fault();
        }
        if is_faulty && operation.action == AgentAction::Monitor {
            self.host(node).may_hide_role |= operation.resource.as_str() == DB;
        }
        if is_faulty && is_stop {
            self.causes.note_failure();
            self.causes.mark_affected(node);
            self.host(node).failed_stops.insert(operation.resource.clone());
        }
        let outcome = Outcome {
            status: ExecStatus::Done,
            rc: i32::from(fails),
            exit_reason: String::new(),
            exec_time_ms: takes,
            last_output: None,
            output: Vec::new(),
        };
        let process = self.number();
        let began = self.now;
        self.note(|| format!("n{node} runs {} (process {process}, {takes} ms)", operation.key()));
        let host = self.host(node);
        let made = Process {
            operation,
            call_id,
            began,
            watcher: Some(watcher),
            acted: false,
            is_faulty,
            outcome,
        };
        if made.has_runner() {
            host.calls.insert(call_id, Call::Running(process));
        }
        host.processes.insert(process, made);
        if asks {
            return self.run_connection_agent(node, process, acts);
        }
        self.after(acts, SimEvent::AgentActs { node, process });
        self.after(takes, SimEvent::AgentExits { node, process });
    }

    fn watch(&mut self, node: NodeId, watcher: (u64, Token), call_id: i64) {
        match self.call(node, call_id) {
            Some(Call::Running(process)) => {
                if let Some(process) = self.host(node).processes.get_mut(&process) {
                    process.watcher = Some(watcher);
                }
            }
            Some(Call::Finished { operation, began, outcome }) => {
                // The operation has already finished, so deliver its stored result through a
                // placeholder process that exits immediately.
                let process = self.number();
                let made = Process {
                    operation,
                    call_id,
                    began,
                    watcher: Some(watcher),
                    acted: true,
                    is_faulty: false,
                    outcome,
                };
                self.host(node).processes.insert(process, made);
                self.after(0, SimEvent::AgentExits { node, process });
            }
            None => {}
        }
    }

    fn kill(&mut self, node: NodeId, watcher: (u64, Token)) {
        let found = self
            .host(node)
            .processes
            .iter()
            .find(|(_, process)| process.watcher == Some(watcher))
            .map(|(number, _)| *number);
        let Some(process) = found else { return };
        if let Some(killed) = self.host(node).processes.get_mut(&process) {
            killed.outcome.status = ExecStatus::Timeout;
            killed.outcome.rc = 1;
        }
        let after = self.random.between(1, if self.calm { 20 } else { 2_000 });
        self.after(after, SimEvent::AgentExits { node, process });
    }

    /// Applies an agent's effect to the host's set of active resources.
    pub(crate) fn agent_acts(&mut self, node: NodeId, number: u64) {
        let coin = self.random.permille(500);
        let host = self.host(node);
        let Some(process) = host.processes.get_mut(&number) else { return };
        if process.acted {
            return;
        }
        process.acted = true;
        let resource = process.operation.resource.clone();
        let fails = process.outcome.rc != 0;
        let counts = process.operation.agent.class != "stonith" && !is_clone(resource.as_str());
        let (operation, began) = (Arc::clone(&process.operation), process.began);
        match process.operation.action {
            AgentAction::Start if !fails || coin => {
                if host.active.insert(resource.clone()) && resource.as_str() == DB {
                    host.was_promoted = false;
                }
                self.note(|| format!("n{node} {resource} IS ACTIVE"));
                if counts {
                    let outcome = one_place::check(self, &resource, node);
                    self.record_exclusion_of(&resource, outcome);
                }
            }
            AgentAction::Stop if !fails => {
                host.active.remove(&resource);
                host.crashed.remove(&resource);
                host.failed_stops.remove(&resource);
                self.note(|| format!("n{node} {resource} is stopped"));
            }
            AgentAction::Monitor if !fails => {
                let is_started = host.connections.contains_key(resource.as_str());
                process.outcome.rc =
                    if is_started || host.active.contains(&resource) { 0 } else { 7 };
            }
            _ => {}
        }
        if (!fails || coin)
            && let Some(code) = self.service_acts(node, &operation, began).filter(|_| !fails)
            && let Some(process) = self.host(node).processes.get_mut(&number)
        {
            process.outcome.rc = code.code();
        }
        self.follow_containers(node);
    }

    pub(crate) fn agent_ends(&mut self, node: NodeId, number: u64) {
        let now = self.now;
        let host = self.host(node);
        let Some(mut process) = host.processes.remove(&number) else { return };
        process.outcome.exec_time_ms = now - process.began;
        if process.has_runner() || process.is_faulty {
            host.changed_at = host.changed_at.max(now);
        }
        if process.has_runner() && host.calls.contains_key(&process.call_id) {
            let call = Call::Finished {
                operation: Arc::clone(&process.operation),
                began: process.began,
                outcome: process.outcome.clone(),
            };
            host.calls.insert(process.call_id, call);
        }
        let Some((life, token)) = process.watcher else { return };
        self.after(0, SimEvent::Exited { node, life, token, outcome: Box::new(process.outcome) });
    }

    pub(crate) fn agent_exited(&mut self, node: NodeId, life: u64, token: Token, outcome: Outcome) {
        if self.host(node).executor.as_ref().is_some_and(|executor| executor.life == life) {
            self.executor_event(node, Event::Exited { token, outcome });
        }
    }
}

/// Describes a report for the event log.
pub(crate) fn describe(report: &ExecutorReport) -> String {
    match report {
        ExecutorReport::History { authority, records, .. } => {
            format!("executor tells {} records to {authority}", records.len())
        }
        ExecutorReport::Result { report, record } => {
            format!("executor reports {report}: {} rc {}", record.key(), record.rc)
        }
        ExecutorReport::Refused { authority, .. } => {
            format!("executor refused what came under {authority}")
        }
        ExecutorReport::Clock(now) => format!("executor tells the time {}", now.0),
    }
}

/// Overwrites the command's `Authority`, the number by which an executor recognizes commands from
/// an outdated DC.
fn set_authority(command: &mut ExecutorCommand, to: Authority) {
    match command {
        ExecutorCommand::Join { authority }
        | ExecutorCommand::Execute { authority, .. }
        | ExecutorCommand::Cancel { authority, .. }
        | ExecutorCommand::Forget { authority, .. } => *authority = to,
        ExecutorCommand::Acknowledge { .. }
        | ExecutorCommand::Quorate { .. }
        | ExecutorCommand::GiveWay { .. }
        | ExecutorCommand::Grants(_)
        | ExecutorCommand::Policy(_) => {}
    }
}
