//! Runs agents for the executor, either under a runner process or as direct children, and reports
//! their results.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use agents::AddressCache;
use agents::systemd::Units;
use exec::{Captured, Finished, Limits, Program, Termination};
use model::{AgentAction, Operation};
use tokio::sync::{Notify, mpsc};

use exec::secrets::Secrets;

use crate::agent::{self, AgentLocation};
use crate::core::{Event, Outcome, Reload, Token};
use crate::fence_device::FenceDevices;
use crate::forker::Forker;
use crate::metadata::Cache;
use crate::paths::Paths;
use crate::state_files::{OperationDir, Request, Runner, monotonic_ms};
use crate::unit_monitor;

/// The maximum time that a result waits for its agent's metadata.
///
/// Without metadata, the result has no restart digest, so a parameter change causes a restart
/// instead of a reload.
const METADATA_TIMEOUT: Duration = Duration::from_secs(2);

/// The timeout for forking a runner (the process that supervises one agent run), long enough for a
/// busy host.
const FORK_TIMEOUT: Duration = Duration::from_secs(5);

/// The interval for polling a runner (the process that supervises one agent run) started by a
/// previous executor, which this process cannot wait for directly.
const WATCH_INTERVAL: Duration = Duration::from_millis(50);

/// The maximum number of lines logged from each output stream of one execution.
const LOG_LINES_MAX: usize = 50;

/// Starts and tracks agent processes.
#[derive(Debug)]
pub(crate) struct Launcher {
    paths: Arc<Paths>,
    cache: Arc<Cache>,
    fence_devices: Arc<FenceDevices>,
    units: Arc<Units>,
    forker: Arc<Mutex<Forker>>,
    /// The host's IP addresses, used to answer `IPaddr2` monitors without running the agent. `None`
    /// if every monitor must run its agent.
    addresses: Option<Arc<Mutex<AddressCache>>>,
    events: mpsc::Sender<Event>,
    kills: BTreeMap<Token, Arc<Notify>>,
}

impl Launcher {
    pub(crate) fn new(
        paths: Arc<Paths>,
        quick_monitors: bool,
        events: mpsc::Sender<Event>,
    ) -> Self {
        let (cache, fence_devices) = (Arc::default(), Arc::default());
        let units = Arc::new(Units::of(paths.systemd.clone()));
        let forker = Arc::new(Mutex::new(Forker::new(paths.program.clone())));
        let addresses = quick_monitors.then(Arc::default);
        let kills = BTreeMap::new();
        Self { paths, cache, fence_devices, units, forker, addresses, events, kills }
    }

    /// Starts an operation. The result arrives as an `Event::Exited`.
    pub(crate) fn spawn(&mut self, token: Token, call_id: i64, operation: Arc<Operation>) {
        let task = self.task(token, call_id, operation);
        tokio::spawn(async move { task.execute().await });
    }

    /// Waits for an operation started by a previous executor. The result arrives as an
    /// `Event::Exited`.
    pub(crate) fn watch(&mut self, token: Token, call_id: i64, operation: Arc<Operation>) {
        let task = self.task(token, call_id, operation);
        tokio::spawn(async move { task.recover().await });
    }

    /// Ends an execution early.
    pub(crate) fn kill(&mut self, token: Token) {
        if let Some(kill) = self.kills.get(&token) {
            kill.notify_one();
        }
    }

    /// Releases the state of a finished execution.
    pub(crate) fn ended(&mut self, token: Token) {
        self.kills.remove(&token);
    }

    fn task(&mut self, token: Token, call_id: i64, operation: Arc<Operation>) -> Task {
        let kill = Arc::new(Notify::new());
        self.kills.insert(token, Arc::clone(&kill));
        Task {
            paths: Arc::clone(&self.paths),
            cache: Arc::clone(&self.cache),
            fence_devices: Arc::clone(&self.fence_devices),
            units: Arc::clone(&self.units),
            forker: Arc::clone(&self.forker),
            addresses: self.addresses.clone(),
            events: self.events.clone(),
            kill,
            token,
            call_id,
            operation,
        }
    }
}

/// Returns `true` if an action must be neither lost nor repeated when the executor crashes.
fn needs_runner(action: &AgentAction) -> bool {
    use AgentAction::{Demote, MigrateFrom, MigrateTo, Promote, Reload, ReloadAgent, Start, Stop};
    matches!(
        action,
        Start | Stop | Promote | Demote | MigrateTo | MigrateFrom | Reload | ReloadAgent
    )
}

/// One execution of an operation.
struct Task {
    paths: Arc<Paths>,
    cache: Arc<Cache>,
    fence_devices: Arc<FenceDevices>,
    units: Arc<Units>,
    forker: Arc<Mutex<Forker>>,
    addresses: Option<Arc<Mutex<AddressCache>>>,
    events: mpsc::Sender<Event>,
    kill: Arc<Notify>,
    token: Token,
    call_id: i64,
    operation: Arc<Operation>,
}

impl Task {
    async fn execute(self) {
        if self.operation.agent.class == "stonith" {
            let stop = self.kill.notified();
            let outcome = self.fence_devices.execute(&self.operation, &self.paths, stop).await;
            return self.report_outcome(outcome).await;
        }
        let located = match agent::locate(&self.paths, &self.operation.agent) {
            Ok(located) => located,
            Err(reason) => return self.report_outcome(agent::not_installed(reason)).await,
        };
        if let AgentLocation::Unit(unit) = &located
            && !needs_runner(&self.operation.action)
        {
            let stop = self.kill.notified();
            let outcome = unit_monitor::query(&self.units, unit, &self.operation, stop).await;
            return self.report_outcome(outcome).await;
        }
        if located == AgentLocation::BuiltIn {
            tracing::debug!(
                resource = %self.operation.resource,
                agent = %self.operation.agent,
                "not installed here; running Systole's own"
            );
        }
        if self.quick_monitor_passes() {
            return self.report_outcome(Outcome::ok()).await;
        }
        let traits = self.fetch_traits(&located);
        let mut operation = self.operation.as_ref().clone();
        let secrets = Secrets::below(&self.paths.secrets);
        let resource = operation.resource.as_str().to_owned();
        if let Err(error) = secrets.fill(&resource, operation.parameters.iter_mut()) {
            // A stop must be attempted even if a secret is missing.
            if operation.action != AgentAction::Stop {
                return self.report_outcome(agent::no_secrets(error.to_string())).await;
            }
            tracing::warn!("{resource} is stopped without its secret parameters: {error}");
        }
        if let Some(name) = self.reload_action(&located).await {
            operation.action = name;
        }
        let program = agent::program(&self.paths, exec::agent_environment(), &located, &operation);
        let finished = if needs_runner(&self.operation.action) {
            self.under_runner(program).await
        } else {
            self.as_child(&program).await
        };
        self.finish(&located, &finished, traits).await;
    }

    /// Returns `true` if this is a recurring `IPaddr2` monitor and the address is present, so the
    /// agent need not run.
    fn quick_monitor_passes(&self) -> bool {
        let Some(addresses) = &self.addresses else { return false };
        let agent = &self.operation.agent;
        let is_address = agent.class == "ocf"
            && agent.provider.as_deref() == Some("heartbeat")
            && agent.kind == "IPaddr2";
        self.operation.action == AgentAction::Monitor
            && self.operation.interval_ms > 0
            && is_address
            && addresses.lock().is_ok_and(|mut seen| seen.has(&self.operation.parameters))
    }

    /// Returns the reload action that the agent implements. The scheduler always requests
    /// `reload-agent`, which OCF 1.0 agents lack.
    async fn reload_action(&self, located: &AgentLocation) -> Option<AgentAction> {
        if !matches!(self.operation.action, AgentAction::Reload | AgentAction::ReloadAgent) {
            return None;
        }
        let traits = self.fetch_traits(located);
        let traits = tokio::time::timeout(METADATA_TIMEOUT, traits).await.ok()?.ok()??;
        match traits.reload {
            Reload::Agent => Some(AgentAction::ReloadAgent),
            Reload::Legacy => Some(AgentAction::Reload),
            Reload::None => None,
        }
    }

    async fn recover(self) {
        let call = OperationDir::of(&self.paths, self.call_id);
        let located = agent::locate(&self.paths, &self.operation.agent);
        // The agent may have been uninstalled after it ran. Its class still determines how to read
        // the exit code.
        let located = located.unwrap_or_else(|_| match self.operation.agent.class.as_str() {
            "ocf" => AgentLocation::BuiltIn,
            "systemd" => AgentLocation::Unit(self.operation.agent.kind.clone()),
            _ => AgentLocation::Lsb(self.paths.init_d.join(&self.operation.agent.kind)),
        });
        let traits = self.fetch_traits(&located);
        let finished = match call.runner() {
            // No runner process has claimed the operation yet, so start one. Only the first runner
            // to claim an operation runs it.
            Ok(None) => self.await_runner(&call).await,
            Ok(Some(_)) | Err(_) => self.watch_runner(&call).await,
        };
        self.finish(&located, &finished, traits).await;
    }

    fn fetch_traits(
        &self,
        located: &AgentLocation,
    ) -> tokio::task::JoinHandle<Option<Arc<crate::core::AgentTraits>>> {
        let (paths, cache) = (Arc::clone(&self.paths), Arc::clone(&self.cache));
        let (agent, located) = (self.operation.agent.clone(), located.clone());
        tokio::spawn(async move { cache.traits(&paths, &agent, &located).await })
    }

    async fn finish(
        self,
        located: &AgentLocation,
        finished: &Finished,
        traits: tokio::task::JoinHandle<Option<Arc<crate::core::AgentTraits>>>,
    ) {
        let traits = tokio::time::timeout(METADATA_TIMEOUT, traits).await;
        let traits = traits.ok().and_then(Result::ok).flatten();
        let finished =
            finished.scrubbed(&agent::scrubber(&self.paths, &self.operation, traits.as_deref()));
        let outcome = agent::outcome(located, &self.operation, &finished);
        log_output(&self.operation, &finished, &outcome);
        if let Some(traits) = traits {
            let agent = self.operation.agent.clone();
            self.send(Event::Described { agent, traits }).await;
        }
        self.report_outcome(outcome).await;
    }

    async fn report_outcome(&self, outcome: Outcome) {
        self.send(Event::Exited { token: self.token, outcome }).await;
    }

    async fn send(&self, event: Event) {
        if self.events.send(event).await.is_err() {
            tracing::debug!(
                "the executor is shutting down; the operation's runner keeps the result"
            );
        }
    }

    async fn as_child(&self, program: &Program) -> Finished {
        let limits = Limits::within(Duration::from_millis(self.operation.timeout_ms));
        exec::run(program, &limits, self.kill.notified()).await
    }

    async fn under_runner(&self, program: Program) -> Finished {
        let call = OperationDir::of(&self.paths, self.call_id);
        let request = Request {
            call_id: self.call_id,
            operation: (*self.operation).clone(),
            program,
            began_ms: monotonic_ms(),
        };
        if let Err(error) = call.create(&request) {
            // Run the agent directly, because a stop must work even if `/run` is full.
            tracing::warn!(
                "the {} will be lost if the executor restarts: cannot use {}: {error}",
                self.operation.label(),
                call.directory().display()
            );
            return self.as_child(&request.program).await;
        }
        if self.run_runner(&call).await {
            return self.watch_runner(&call).await;
        }
        tracing::warn!(
            "the {} will be lost if the executor restarts: its helper process did not start",
            self.operation.label()
        );
        let finished = self.as_child(&request.program).await;
        if let Err(error) = call.finish(&finished) {
            tracing::warn!(
                "cannot save the result of an operation for a restart of the executor: {error}"
            );
        }
        finished
    }

    /// Starts a runner process for the operation in `call` and waits for it. Returns `false` if no
    /// runner has claimed the operation or ever will, so the caller may safely run the agent
    /// itself.
    async fn run_runner(&self, call: &OperationDir) -> bool {
        // If no runner has claimed the operation, claim it for this process, so that a runner that
        // starts late cannot run it too. If the claim cannot be written, such a runner cannot write
        // one either.
        self.fork_runner(call).await || matches!(call.claim(Runner::own()), Ok(false))
    }

    /// Forks a runner process for the operation in `call` and waits for it to exit. Returns `false`
    /// if no runner has claimed the operation.
    async fn fork_runner(&self, call: &OperationDir) -> bool {
        /// The number of attempts to fork. The helper process that forks may be killed or hang, in
        /// which case a new one is started.
        const ATTEMPTS: usize = 2;
        for _ in 0..ATTEMPTS {
            let forked = match self.forker.lock() {
                Ok(mut forker) => forker.fork(call.directory()),
                Err(_) => return false,
            };
            let mut line = match forked {
                Ok(line) => line,
                Err(error) => {
                    tracing::error!("cannot start the helper process for agents: {error}");
                    return false;
                }
            };
            let pid = match tokio::time::timeout(FORK_TIMEOUT, line.pid()).await {
                Ok(Some(pid)) => pid,
                Ok(None) => continue,
                Err(_) => {
                    if let Ok(mut forker) = self.forker.lock() {
                        forker.kill_hung(&line);
                    }
                    continue;
                }
            };
            let mut is_killed = false;
            loop {
                tokio::select! {
                    () = line.ended() => break,
                    () = self.kill.notified() => {
                        is_killed = true;
                        exec::supervise::terminate(pid);
                    }
                }
            }
            if is_killed {
                // Keep the kill request pending for the code that runs or watches the operation
                // next.
                self.kill.notify_one();
            }
            // Treat an unreadable claim file as claimed, because the operation may have run and
            // must not run again.
            return !matches!(call.runner(), Ok(None));
        }
        false
    }

    /// Runs an operation that a previous executor prepared but that no runner process has claimed.
    ///
    /// If that executor's runner is still starting, it races with the new runner for the claim, and
    /// only one of them runs the operation.
    async fn await_runner(&self, call: &OperationDir) -> Finished {
        if self.run_runner(call).await {
            self.watch_runner(call).await
        } else {
            handle_lost_runner(call)
        }
    }

    async fn watch_runner(&self, call: &OperationDir) -> Finished {
        loop {
            // Check liveness before the result, because a runner writes its result before it exits.
            let alive = matches!(call.runner(), Ok(Some(runner)) if runner.is_alive());
            match call.result() {
                Ok(Some(finished)) => return finished,
                Ok(None) if alive => {}
                Ok(None) | Err(_) => return handle_lost_runner(call),
            }
            tokio::select! {
                () = tokio::time::sleep(WATCH_INTERVAL) => {}
                () = self.kill.notified() => {
                    if let Ok(Some(runner)) = call.runner()
                        && runner.is_alive()
                    {
                        exec::supervise::terminate(runner.pid);
                    }
                }
            }
        }
    }
}

/// Returns a failed result for an operation whose supervising process (runner) died without writing
/// one, and kills the orphaned agent.
fn handle_lost_runner(call: &OperationDir) -> Finished {
    let agent = call.agent().ok().flatten().filter(|agent| agent.is_alive());
    if let Some(agent) = agent {
        exec::supervise::kill_group(agent.pid);
    }
    Finished {
        ending: Termination::NotStarted {
            errno: 0,
            reason: "the process that ran the agent was killed, so the result is unknown"
                .to_owned(),
        },
        stdout: Captured::default(),
        stderr: Captured::default(),
        elapsed_ms: 0,
    }
}

fn log_output(operation: &Operation, finished: &Finished, outcome: &Outcome) {
    let quiet = operation.interval_ms > 0 && outcome.rc == 0;
    let (resource, is_killed) = (&operation.resource, agent::is_killed(finished));
    for (stream, captured) in [("stderr", &finished.stderr), ("stdout", &finished.stdout)] {
        let text = captured.text();
        let lines = text
            .lines()
            .map(str::trim_end)
            .filter(|line| !line.is_empty() && !line.contains(exec::EXIT_REASON_PREFIX));
        // If the agent was killed, log its last lines instead of its first, because they show where
        // it hung.
        let skipped =
            if is_killed { lines.clone().count().saturating_sub(LOG_LINES_MAX) } else { 0 };
        for line in lines.skip(skipped).take(LOG_LINES_MAX) {
            let action = operation.action.name();
            if quiet || (stream == "stdout" && !is_killed) {
                tracing::debug!(%resource, action, stream, "{line}");
            } else {
                tracing::info!("the agent of {resource} printed during {action}: {line}");
            }
        }
    }
}

/// Removes an operation's directory and logs any failure.
pub(crate) fn discard(paths: &Paths, call_id: i64) {
    let call = OperationDir::of(paths, call_id);
    if let Err(error) = call.discard() {
        let directory: &Path = call.directory();
        tracing::warn!("cannot remove {}: {error}", directory.display());
    }
}
