//! The executor process: an event loop that drives the state machine, serves one node daemon at a
//! time and launches agents.

use std::fs::{self, DirBuilder, File, TryLockError};
use std::io;
use std::os::unix::fs::{DirBuilderExt as _, OpenOptionsExt as _, PermissionsExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use model::{BootId, ExecutorCommand, ExecutorId, ExecutorReport, Monotonic, WallTime};
use tokio::net::UnixListener;
use tokio::sync::{mpsc, oneshot};

use crate::core::{Effect, Event, Executor, Level, Repetition, Settings};
use crate::launcher::{self, Launcher};
use crate::load::Load;
use crate::paths::Paths;
use crate::server;
use crate::state_files::{self, monotonic_ms, uptime};

/// The capacity of the event channels. Each running process sends at most two events, so a channel
/// is never full for long.
const EVENTS_MAX: usize = 256;

/// The capacity of the report channel, larger than the maximum number of unacknowledged results.
///
/// If the channel fills up, the node daemon is disconnected. The results are resent when it
/// reconnects.
const REPORTS_MAX: usize = 20_000;

/// The longest sleep while a grant runs out. Timers stand still while a host is suspended.
const GRANT_CHECK_MS: u64 = 1_000;

/// The configuration of the executor process.
#[derive(Clone, Debug)]
pub struct Config {
    pub paths: Paths,
    /// The maximum number of concurrent processes (`PCMK_node_action_limit`), or `None` to use the
    /// cluster's setting.
    pub processes_max: Option<usize>,
    /// `true` if a recurring monitor may check the resource directly, where possible, instead of
    /// running the agent.
    pub quick_monitors: bool,
}

impl Default for Config {
    fn default() -> Self {
        Self { paths: Paths::default(), processes_max: None, quick_monitors: true }
    }
}

/// An error that prevents the executor from running.
#[derive(Debug, thiserror::Error)]
pub enum LrmdError {
    /// Another executor is already running.
    #[error("another lrmd holds {path}; stop that one first")]
    Running {
        /// The lock file that the other executor holds.
        path: PathBuf,
    },
    /// A file or directory cannot be used.
    #[error("cannot use {path}")]
    File {
        path: PathBuf,
        #[source]
        source: io::Error,
    },
}

fn at(path: &Path) -> impl FnOnce(io::Error) -> LrmdError {
    let path = path.to_owned();
    |source| LrmdError::File { path, source }
}

/// A message from the socket server to the main loop. `daemon` is the sequence number of a node
/// daemon's connection.
#[derive(Debug)]
pub(crate) enum Input {
    /// A node daemon has connected, replacing any previous one.
    DaemonConnected { daemon: u64, reports: mpsc::Sender<ExecutorReport> },
    /// A node daemon has sent a command.
    DaemonCommand { daemon: u64, command: Box<ExecutorCommand> },
    /// A node daemon has disconnected.
    DaemonDisconnected { daemon: u64 },
    /// A client requests the timing statistics of a resource's recurring operations.
    RepetitionsQuery { resource: String, answer: oneshot::Sender<Vec<Repetition>> },
    /// Asks whether any resource may be active.
    ActivityQuery { answer: oneshot::Sender<bool> },
}

/// Runs the executor until it receives SIGTERM or SIGINT.
///
/// Resources and operations in progress keep running, and the next executor takes them over.
pub async fn serve(config: Config) -> Result<(), LrmdError> {
    let (process, inputs) = Process::open(config)?;
    // Open the socket only after the previous executor's state has been loaded, so that the first
    // command already sees all of it.
    let listener = listen(&process.shell.paths.socket())?;
    let server = tokio::spawn(server::run(listener, inputs));
    tracing::info!("the executor has started");
    exec::notify::ready("running agents");
    let end = async {
        tokio::select! {
            () = shutdown_signal() => {}
            _ = server => {}
        }
    };
    process.run(end).await;
    Ok(())
}

/// An executor that has taken over from its predecessor and is ready to run.
pub(crate) struct Process {
    shell: Shell,
    boot: BootId,
    events: mpsc::Receiver<Event>,
    inputs: mpsc::Receiver<Input>,
    _lock: File,
}

impl Process {
    /// Loads the state of the previous executor. Also returns the queue for the inputs.
    pub(crate) fn open(config: Config) -> Result<(Self, mpsc::Sender<Input>), LrmdError> {
        let paths = Arc::new(config.paths);
        let _lock = prepare(&paths)?;
        let boot = exec::boot_id(&paths.boot_id()).map_err(at(&paths.boot_id()))?;
        let executor = ExecutorId(exec::random_id().map_err(at(Path::new("/dev/urandom")))?);
        let load = Load::new();
        let settings = Settings {
            boot,
            executor,
            cores: load.cores,
            processes_max: config.processes_max,
            next_call: 1,
            repeat_failures: false,
        };
        let (event_sender, events) = mpsc::channel(EVENTS_MAX);
        let (input_sender, inputs) = mpsc::channel(EVENTS_MAX);
        let launcher = Launcher::new(Arc::clone(&paths), config.quick_monitors, event_sender);
        let mut shell =
            Shell { executor: Executor::new(settings), launcher, paths, daemon: None, load };
        shell.resume()?;
        Ok((Self { shell, boot, events, inputs, _lock }, input_sender))
    }

    pub(crate) fn boot(&self) -> BootId {
        self.boot
    }

    /// Runs the executor until `end` completes, and returns its result.
    pub(crate) async fn run<T>(mut self, end: impl Future<Output = T>) -> T {
        let mut end = std::pin::pin!(end);
        let result = loop {
            let check = self.shell.executor.has_grant_timer().then(|| uptime() + GRANT_CHECK_MS);
            let wake = self.shell.executor.next_wake().into_iter().chain(check).min();
            tokio::select! {
                biased;
                result = &mut end => break result,
                Some(event) = self.events.recv() => self.shell.event(event),
                Some(input) = self.inputs.recv() => self.shell.input(input),
                () = sleep_until(wake) => self.shell.event(Event::Tick),
            }
        };
        tracing::info!("the executor exits; resources and running operations continue");
        result
    }
}

/// Creates the runtime directories and takes the lock that excludes other executors.
fn prepare(paths: &Paths) -> Result<File, LrmdError> {
    DirBuilder::new().recursive(true).mode(0o755).create(&paths.run).map_err(at(&paths.run))?;
    let path = paths.lock();
    // Use mode 0600 so that other users cannot take the lock.
    let mut options = File::options();
    options.write(true).create(true).truncate(false).mode(0o600);
    let lock = options.open(&path).map_err(at(&path))?;
    match lock.try_lock() {
        Ok(()) => {}
        Err(TryLockError::WouldBlock) => return Err(LrmdError::Running { path }),
        Err(TryLockError::Error(source)) => return Err(LrmdError::File { path, source }),
    }
    if let Err(error) = exec::secrets::Secrets::below(&paths.secrets).restrict_to_root() {
        let directory = paths.secrets.display();
        tracing::warn!(
            "cannot restrict access to {directory}, so other users may read it: {error}"
        );
    }
    // The agents of the resource-agents package keep their state here.
    let agents_state = Path::new("/run/resource-agents");
    if !agents_state.exists()
        && let Err(error) = DirBuilder::new()
            .mode(0o755)
            .create(agents_state)
            .and_then(|()| fs::set_permissions(agents_state, PermissionsExt::from_mode(0o1755)))
    {
        tracing::warn!(
            "cannot create {}, in which agents keep their state: {error}",
            agents_state.display()
        );
    }
    Ok(lock)
}

pub(crate) fn listen(path: &Path) -> Result<UnixListener, LrmdError> {
    match fs::remove_file(path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(at(path)(error)),
        _ => {}
    }
    // Bind to a temporary path and rename it, so that no client can connect before the permissions
    // are restricted.
    let draft = path.with_extension("sock.new");
    match fs::remove_file(&draft) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(at(&draft)(error)),
        _ => {}
    }
    let listener = UnixListener::bind(&draft).map_err(at(&draft))?;
    fs::set_permissions(&draft, PermissionsExt::from_mode(0o600)).map_err(at(&draft))?;
    fs::rename(&draft, path).map_err(at(path))?;
    Ok(listener)
}

async fn sleep_until(wake: Option<Monotonic>) {
    match wake {
        Some(at) => {
            tokio::time::sleep(Duration::from_millis(at.since(uptime()))).await;
        }
        None => std::future::pending().await,
    }
}

pub(crate) async fn shutdown_signal() {
    use tokio::signal::unix::{SignalKind, signal};
    let (Ok(mut terminate), Ok(mut interrupt)) =
        (signal(SignalKind::terminate()), signal(SignalKind::interrupt()))
    else {
        return std::future::pending().await;
    };
    tokio::select! {
        _ = terminate.recv() => {}
        _ = interrupt.recv() => {}
    }
}

pub(crate) fn wall_time() -> WallTime {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    WallTime(i64::try_from(since.as_millis()).unwrap_or(i64::MAX))
}

struct Shell {
    executor: Executor,
    launcher: Launcher,
    paths: Arc<Paths>,
    daemon: Option<(u64, mpsc::Sender<ExecutorReport>)>,
    load: Load,
}

impl Shell {
    /// Recovers the start parameters, grants and operations left by a previous executor.
    fn resume(&mut self) -> Result<(), LrmdError> {
        for (resource, started) in state_files::stored_start_parameters(&self.paths) {
            self.event(Event::Remembered { resource, started });
        }
        for holder in state_files::stored_holders(&self.paths) {
            self.event(Event::StoredHolder(holder));
        }
        match state_files::stored_grants(&self.paths) {
            Ok(Some(grants)) => self.event(Event::StoredGrants(grants)),
            Ok(None) => {}
            Err(error) => tracing::warn!("cannot read when the tickets expire: {error}"),
        }
        let directory = self.paths.operations();
        for (call_id, call) in
            state_files::leftover_operations(&self.paths).map_err(at(&directory))?
        {
            match call.request() {
                Ok(Some(request)) => {
                    let ran_ms = monotonic_ms().saturating_sub(request.began_ms);
                    let operation = Arc::new(request.operation);
                    self.event(Event::Recovered { call_id, operation, ran_ms });
                }
                // Remove a directory without `request.json`. The previous executor died before
                // writing that file, so the operation never started.
                Ok(None) => launcher::discard(&self.paths, call_id),
                Err(error) => {
                    let file = call.directory().join("request.json");
                    tracing::error!(
                        "cannot read {}, so the result of its operation is lost: {error}",
                        file.display()
                    );
                    if let Err(error) = call.set_aside() {
                        tracing::error!(
                            "cannot move {} aside, so it may block a later operation: {error}",
                            file.display()
                        );
                    }
                }
            }
        }
        Ok(())
    }

    fn input(&mut self, input: Input) {
        match input {
            Input::DaemonConnected { daemon, reports } => {
                tracing::debug!(daemon, "the node daemon has connected");
                self.daemon = Some((daemon, reports));
                // Load the stored election term of the last DC. This is done on connection and not
                // at startup, because a node daemon whose replicated log is empty deletes the
                // stored term before it connects.
                match state_files::stored_authority(&self.paths) {
                    Ok(Some(authority)) => self.event(Event::StoredAuthority(authority)),
                    Ok(None) => {}
                    Err(error) => {
                        tracing::warn!("cannot read which DC last controlled the executor: {error}")
                    }
                }
                self.event(Event::Connected);
            }
            Input::DaemonCommand { daemon, command } if self.is_current(daemon) => {
                self.event(Event::Command(*command));
            }
            Input::DaemonCommand { .. } => {}
            Input::DaemonDisconnected { daemon } if self.is_current(daemon) => {
                // Log only the disconnection. If the node daemon has exited, pcsd, which started
                // it, logs the reason.
                tracing::info!("the node daemon has disconnected; resources and monitors continue");
                self.daemon = None;
                self.event(Event::Disconnected);
            }
            Input::DaemonDisconnected { .. } => {}
            Input::ActivityQuery { answer } => {
                let _told = answer.send(self.executor.has_active_resources());
            }
            Input::RepetitionsQuery { resource, answer } => {
                let (now, wall) = (uptime(), wall_time());
                // Ignore a send error, because the client may have disconnected.
                let _told = answer.send(self.executor.repetitions(now, wall, &resource));
            }
        }
    }

    fn is_current(&self, daemon: u64) -> bool {
        self.daemon.as_ref().is_some_and(|(current, _)| *current == daemon)
    }

    fn event(&mut self, event: Event) {
        if let Event::Exited { token, .. } = &event {
            self.launcher.ended(*token);
        }
        let operation = match &event {
            Event::Recovered { operation, .. } => Some(Arc::clone(operation)),
            _ => None,
        };
        let mut effects = Vec::new();
        let (now, wall) = (uptime(), wall_time());
        if let Some(percent) = self.load.read(now) {
            self.executor.handle(now, wall, Event::Load { percent }, &mut effects);
        }
        self.executor.handle(now, wall, event, &mut effects);
        let mut cut_off = false;
        for effect in effects {
            match effect {
                Effect::Spawn { token, call_id, operation } => {
                    self.launcher.spawn(token, call_id, operation);
                }
                Effect::Watch { token, call_id } => {
                    if let Some(operation) = &operation {
                        self.launcher.watch(token, call_id, Arc::clone(operation));
                    }
                }
                Effect::Kill { token } => self.launcher.kill(token),
                Effect::Report(report) => cut_off |= !self.report(report),
                Effect::Discard { call_id } => launcher::discard(&self.paths, call_id),
                Effect::Remember { resource, started } => {
                    if let Err(error) = state_files::store_start_parameters(
                        &self.paths,
                        &resource,
                        started.as_ref(),
                    ) {
                        tracing::warn!(
                            "cannot save the parameters of {resource} for a restart of the executor: {error}"
                        );
                    }
                }
                Effect::StoreAuthority(authority) => {
                    if let Err(error) = state_files::store_authority(&self.paths, authority) {
                        tracing::warn!("cannot save which DC controls the executor: {error}");
                    }
                }
                Effect::StoreGrants(grants) => {
                    if let Err(error) = state_files::store_grants(&self.paths, &grants) {
                        tracing::warn!(
                            "cannot save the tickets for a restart of the executor: {error}"
                        );
                    }
                }
                Effect::StoreHolder { resource, holder } => {
                    let stored = state_files::store_holder(&self.paths, &resource, holder.as_ref());
                    if let Err(error) = stored {
                        tracing::warn!(
                            "cannot save the role of {resource} for a restart of the executor: {error}"
                        );
                    }
                }
                Effect::Log { level, resource, text } => log(level, resource.as_ref(), &text),
            }
        }
        if cut_off {
            tracing::error!(
                "the node daemon does not read the executor's reports; closing its connection"
            );
            self.daemon = None;
            self.event(Event::Disconnected);
        }
    }

    /// Sends a report to the node daemon, if one is connected. Returns `false` if its channel is
    /// full.
    fn report(&self, report: ExecutorReport) -> bool {
        match &self.daemon {
            Some((_, reports)) => {
                !matches!(reports.try_send(report), Err(mpsc::error::TrySendError::Full(_)))
            }
            None => true,
        }
    }
}

fn log(level: Level, resource: Option<&model::ResourceId>, text: &str) {
    let resource = resource.map(model::ResourceId::as_str);
    match level {
        Level::Debug => tracing::debug!(resource, "{text}"),
        Level::Info => tracing::info!("{text}"),
        Level::Warn => tracing::warn!("{text}"),
        Level::Error => tracing::error!("{text}"),
    }
}

/// Returns the capacity of the channel that carries the executor's reports to the node daemon.
pub(crate) fn reports_max() -> usize {
    REPORTS_MAX
}
