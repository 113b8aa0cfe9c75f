//! Starts, monitors and stops the cluster daemons on a host without systemd.
//!
//! [`core`] makes the decisions. This module is the I/O layer, which waits for commands, process
//! exits, daemon notifications and timers. Exits are not polled, so a crashed node daemon is
//! restarted within milliseconds.

pub(crate) mod core;
mod process;

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use model::{Monotonic, Paths};
use rustix::process::Signal;
use tokio::net::UnixDatagram;
use tokio::sync::{mpsc, oneshot};

use self::core::{Core, Daemon, DaemonState, Effect, Event, ProcessExit};
use self::process::Process;
pub(crate) use self::process::watch_exit;
use crate::store::{self, StoreError};

/// The capacity of the input queue. User commands and process exits are rare, so a small queue is
/// enough.
const QUEUE_MAX: usize = 64;

/// The maximum size of an `sd_notify` message, the same as in systemd.
const NOTE_BYTES_MAX: usize = 4096;

type CommandResult = Result<(), String>;

/// A message to the supervisor's event loop.
#[derive(Debug)]
enum Input {
    Start(oneshot::Sender<CommandResult>),
    Stop { all: bool, force: bool, answer: oneshot::Sender<CommandResult> },
    Status(oneshot::Sender<Status>),
    Ended(Daemon, ProcessExit, Option<String>),
    LeaveAnswered(CommandResult),
}

/// The state of the executor and the node daemon, for display.
#[derive(Clone, Debug)]
pub(crate) struct Status {
    /// The states of the executor and the node daemon, in that order.
    pub(crate) daemons: [DaemonState; 2],
    /// The last status text that each daemon reported.
    pub(crate) notes: [Option<String>; 2],
}

/// A handle to the supervisor task. Cloning it is cheap.
#[derive(Clone, Debug)]
pub(crate) struct Supervisor {
    inputs: mpsc::Sender<Input>,
    stops: Arc<AtomicU64>,
}

/// Returns the error message for a closed channel to the supervisor task. This happens only while
/// pcsd shuts down.
fn shutdown_error<T>(_: T) -> String {
    "pcsd is shutting down, try again".to_owned()
}

impl Supervisor {
    /// Spawns the supervisor task and adopts the daemons of an earlier pcsd. Each daemon is run as
    /// `program` with the daemon's name as the only argument.
    ///
    /// # Errors
    /// Fails if the runtime directory cannot be used.
    pub(crate) fn launch(paths: Paths, program: PathBuf) -> Result<Self, StoreError> {
        let (inputs, receiver) = mpsc::channel(QUEUE_MAX);
        let (executor, executor_direct) = process::notify_socket(&paths, Daemon::Executor)?;
        let (daemon, daemon_direct) = process::notify_socket(&paths, Daemon::Daemon)?;
        let notify = [executor, daemon];
        let mut shell = Shell {
            program,
            paths,
            core: Core::new(),
            epoch: Instant::now(),
            inputs: inputs.clone(),
            processes: [None, None],
            notes: [None, None],
            direct_sockets: [executor_direct, daemon_direct],
            starting: Vec::new(),
            stopping: Vec::new(),
        };
        shell.take_over();
        tokio::spawn(shell.run(receiver, notify));
        Ok(Self { inputs, stops: Arc::default() })
    }

    /// Starts the cluster daemons and waits until they are ready or have failed.
    pub(crate) async fn start(&self) -> CommandResult {
        let (answer, answered) = oneshot::channel();
        self.inputs.send(Input::Start(answer)).await.map_err(shutdown_error)?;
        answered.await.map_err(shutdown_error)?
    }

    /// Leaves the cluster and waits until its daemons have exited.
    pub(crate) async fn stop(&self, all: bool, force: bool) -> CommandResult {
        self.stops.fetch_add(1, Ordering::AcqRel);
        let (answer, answered) = oneshot::channel();
        self.inputs.send(Input::Stop { all, force, answer }).await.map_err(shutdown_error)?;
        answered.await.map_err(shutdown_error)?
    }

    /// Returns the number of stop requests so far.
    pub(crate) fn stops(&self) -> u64 {
        self.stops.load(Ordering::Acquire)
    }

    /// Returns the state of the daemons.
    ///
    /// # Errors
    /// Fails if pcsd is shutting down.
    pub(crate) async fn status(&self) -> Result<Status, String> {
        let (answer, answered) = oneshot::channel();
        self.inputs.send(Input::Status(answer)).await.map_err(shutdown_error)?;
        answered.await.map_err(shutdown_error)
    }
}

struct Shell {
    program: PathBuf,
    paths: Paths,
    core: Core,
    epoch: Instant,
    inputs: mpsc::Sender<Input>,
    processes: [Option<Process>; 2],
    notes: [Option<String>; 2],
    /// Duplicates of the notification sockets, which can be read without waiting for tokio to
    /// report readiness.
    direct_sockets: [std::os::unix::net::UnixDatagram; 2],
    starting: Vec<oneshot::Sender<CommandResult>>,
    stopping: Vec<oneshot::Sender<CommandResult>>,
}

fn slot(daemon: Daemon) -> usize {
    match daemon {
        Daemon::Executor => 0,
        Daemon::Daemon => 1,
    }
}

impl Shell {
    /// Adopts running daemons and restarts crashed ones. A clean stop removes the pid files, so a
    /// pid file without a process indicates a crash while pcsd was down.
    fn take_over(&mut self) {
        let files: Vec<PathBuf> =
            Daemon::ALL.iter().map(|daemon| process::pid_file(&self.paths, *daemon)).collect();
        if !files.iter().any(|file| file.exists()) {
            return;
        }
        for daemon in Daemon::ALL {
            if let Some(process) = Process::adopt(&self.paths, daemon, &self.inputs) {
                tracing::info!(
                    "{} is still running (process {}); pcsd supervises it again",
                    daemon.program(),
                    process.pid
                );
                self.processes[slot(daemon)] = Some(process);
                self.feed(Event::Adopted(daemon));
            }
        }
        let mut effects = Vec::new();
        self.core.resume(&mut effects);
        self.carry_out(effects);
    }

    async fn run(mut self, mut inputs: mpsc::Receiver<Input>, notify: [UnixDatagram; 2]) {
        loop {
            let [executor, daemon] = &notify;
            let deadline = self
                .core
                .next_deadline()
                .map(|at| self.epoch + Duration::from_millis(at.0) + Duration::from_millis(1));
            tokio::select! {
                _ = executor.readable() => self.read_notifications(Daemon::Executor, executor),
                _ = daemon.readable() => self.read_notifications(Daemon::Daemon, daemon),
                input = inputs.recv() => match input {
                    Some(input) => {
                        // Read pending `sd_notify` messages first. A daemon's last messages must be
                        // handled before its exit, even if tokio has not reported the socket as
                        // readable yet.
                        self.drain_notifications();
                        self.input(input);
                    }
                    None => return,
                },
                () = sleep_until(deadline) => self.feed(Event::Tick),
            }
        }
    }

    /// Handles all pending notifications from a daemon.
    fn read_notifications(&mut self, daemon: Daemon, socket: &UnixDatagram) {
        let mut buffer = [0; NOTE_BYTES_MAX];
        while let Ok(length) = socket.try_recv(&mut buffer) {
            self.handle_notification(daemon, &buffer[..length]);
        }
    }

    /// Handles all pending notifications from both daemons, bypassing tokio's readiness tracking.
    fn drain_notifications(&mut self) {
        let mut buffer = [0; NOTE_BYTES_MAX];
        for daemon in Daemon::ALL {
            while let Ok(length) = self.direct_sockets[slot(daemon)].recv(&mut buffer) {
                self.handle_notification(daemon, &buffer[..length]);
            }
        }
    }

    fn input(&mut self, input: Input) {
        match input {
            Input::Start(answer) => {
                self.starting.push(answer);
                self.feed(Event::Start);
            }
            Input::Stop { all, force, answer } => {
                self.stopping.push(answer);
                self.feed(Event::Stop { all, force });
            }
            Input::Status(answer) => {
                let daemons = Daemon::ALL.map(|daemon| self.core.state(daemon));
                // The requester may have dropped the receiver.
                drop(answer.send(Status { daemons, notes: self.notes.clone() }));
            }
            Input::Ended(daemon, end, last_log_line) => {
                tracing::info!("{} {}", daemon.program(), end.text());
                self.processes[slot(daemon)] = None;
                self.feed(Event::Ended(daemon, end, last_log_line));
            }
            Input::LeaveAnswered(answer) => self.feed(Event::LeaveAnswered(answer)),
        }
    }

    /// Handles one `sd_notify` message from a daemon.
    fn handle_notification(&mut self, daemon: Daemon, datagram: &[u8]) {
        let text = String::from_utf8_lossy(datagram);
        let value =
            |key: &str| text.lines().find_map(|line| line.strip_prefix(key)).map(str::to_owned);
        let status = value("STATUS=");
        if value("X_SYSTOLE_FAILED=").is_some() {
            self.feed(Event::Failed(daemon, status.clone().unwrap_or_default()));
        }
        if value("STOPPING=").is_some() {
            self.feed(Event::Stopping(daemon));
        }
        if status.is_some() {
            self.notes[slot(daemon)] = status;
        }
        if value("READY=").as_deref() == Some("1") {
            tracing::info!("{} is ready", daemon.program());
            self.feed(Event::Ready(daemon));
        }
    }

    fn feed(&mut self, event: Event) {
        let mut effects = Vec::new();
        self.core.handle(self.now(), event, &mut effects);
        self.carry_out(effects);
    }

    fn now(&self) -> Monotonic {
        Monotonic(u64::try_from(self.epoch.elapsed().as_millis()).unwrap_or(u64::MAX))
    }

    fn carry_out(&mut self, effects: Vec<Effect>) {
        for effect in effects {
            match effect {
                Effect::Spawn(daemon) => self.spawn(daemon),
                Effect::Terminate(daemon) => self.signal(daemon, Signal::TERM),
                Effect::Kill(daemon) => self.signal(daemon, Signal::KILL),
                Effect::RequestLeave { all } => {
                    let (inputs, socket) = (self.inputs.clone(), self.paths.node_socket());
                    tokio::spawn(async move {
                        let answer = crate::node_daemon::leave(&socket, all).await;
                        drop(
                            inputs
                                .send(Input::LeaveAnswered(
                                    answer.map_err(|error| error.to_string()),
                                ))
                                .await,
                        );
                    });
                }
                Effect::StartDone(answer) => {
                    for waiter in self.starting.drain(..) {
                        drop(waiter.send(answer.clone()));
                    }
                    if answer.is_err() && !self.core.should_run() {
                        self.clear_run_state();
                    }
                }
                Effect::StopDone(answer) => {
                    self.clear_run_state();
                    for waiter in self.stopping.drain(..) {
                        drop(waiter.send(answer.clone()));
                    }
                }
            }
        }
    }

    fn spawn(&mut self, daemon: Daemon) {
        match Process::spawn(&self.program, &self.paths, daemon, &self.inputs) {
            Ok(process) => {
                tracing::info!("started {} (process {})", daemon.program(), process.pid);
                self.processes[slot(daemon)] = Some(process);
            }
            Err(error) => {
                let reason = format!("cannot start 'systole {}': {error}", daemon.program());
                tracing::error!("{reason}");
                self.feed(Event::SpawnFailed(daemon, reason));
            }
        }
    }

    fn signal(&self, daemon: Daemon, signal: Signal) {
        if let Some(process) = &self.processes[slot(daemon)] {
            tracing::info!(
                "sent signal {} to {} (process {})",
                signal.as_raw(),
                daemon.program(),
                process.pid
            );
            process.signal(signal);
        }
    }

    /// Removes the pid files and status texts, so that a later pcsd does not restart the stopped
    /// cluster.
    fn clear_run_state(&mut self) {
        self.notes = [None, None];
        for daemon in Daemon::ALL {
            if let Err(error) = store::remove(&process::pid_file(&self.paths, daemon)) {
                tracing::warn!(
                    "cannot remove the process ID file of a daemon: {}",
                    model::with_causes(&error)
                );
            }
        }
    }
}

/// Sleeps until `deadline`, or forever if it is `None`.
async fn sleep_until(deadline: Option<Instant>) {
    match deadline {
        Some(deadline) => tokio::time::sleep_until(deadline.into()).await,
        None => std::future::pending().await,
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    /// A test host in a temporary directory, with a shell script in place of the daemons.
    struct Host {
        root: tempfile::TempDir,
        paths: Paths,
    }

    impl Host {
        fn new(script: &str) -> Self {
            let root = tempfile::tempdir().unwrap();
            let program = root.path().join("daemon");
            exec::files::write_program(&program, format!("#!/bin/sh\n{script}\n")).unwrap();
            let paths = Paths::under(Some(root.path().into()));
            Self { root, paths }
        }

        fn launch(&self) -> Supervisor {
            Supervisor::launch(self.paths.clone(), self.root.path().join("daemon")).unwrap()
        }

        fn pid(&self, daemon: Daemon) -> Option<String> {
            let text = store::read_text(&process::pid_file(&self.paths, daemon)).unwrap()?;
            Some(text.split(' ').next().unwrap().to_owned())
        }

        async fn wait_for(&self, what: impl Fn(&Self) -> bool) {
            let begin = Instant::now();
            while !what(self) {
                assert!(begin.elapsed() < Duration::from_secs(60), "it did not happen");
                tokio::time::sleep(Duration::from_millis(2)).await;
            }
        }
    }

    fn kill(pid: &str) {
        let pid = rustix::process::Pid::from_raw(pid.parse().unwrap()).unwrap();
        rustix::process::kill_process(pid, Signal::KILL).unwrap();
    }

    #[tokio::test]
    async fn an_immediate_exit_is_reported_with_its_output_and_leaves_nothing_running() {
        let host = Host::new("[ $1 = node ] || exec sleep 100\necho the disk is full >&2\nexit 3");
        let supervisor = host.launch();
        let reason = supervisor.start().await.unwrap_err();
        assert!(reason.contains("'systole node' ended with exit status 3"), "{reason}");
        assert!(reason.contains("the disk is full"), "{reason}");
        host.wait_for(|host| host.pid(Daemon::Executor).is_none()).await;
    }

    /// Simulates one run of pcsd. All tasks are dropped when `work` completes, as if pcsd were
    /// killed.
    fn run_incarnation<T>(work: impl Future<Output = T>) -> T {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        let result = runtime.block_on(work);
        runtime.shutdown_background();
        result
    }

    #[test]
    fn a_killed_daemon_is_back_and_a_new_supervisor_adopts_both() {
        let host = Host::new("exec sleep 100");
        let (executor, second) = run_incarnation(async {
            let supervisor = host.launch();
            let starter = supervisor.clone();
            let starting = tokio::spawn(async move { starter.start().await });
            host.wait_for(|host| host.pid(Daemon::Daemon).is_some()).await;
            // Let the initial start complete first, because the supervisor restarts a daemon only
            // if it crashes after that.
            let notify = std::os::unix::net::UnixDatagram::unbound().unwrap();
            for daemon in Daemon::ALL {
                let path = host.paths.run_dir().join(format!("{}.notify", daemon.program()));
                notify.send_to(b"READY=1\nSTATUS=up\n", path).unwrap();
            }
            starting.await.unwrap().unwrap();
            let (executor, first) =
                (host.pid(Daemon::Executor).unwrap(), host.pid(Daemon::Daemon).unwrap());
            kill(&first);
            host.wait_for(|host| host.pid(Daemon::Daemon).is_some_and(|pid| pid != first)).await;
            assert_eq!(host.pid(Daemon::Executor).unwrap(), executor);
            (executor, host.pid(Daemon::Daemon).unwrap())
        });
        run_incarnation(async {
            let supervisor = host.launch();
            let status = supervisor.status().await.unwrap();
            assert!(status.daemons.iter().all(|daemon| daemon.running && daemon.ready));
            assert_eq!(host.pid(Daemon::Daemon).unwrap(), second);
            kill(&second);
            host.wait_for(|host| host.pid(Daemon::Daemon).is_some_and(|pid| pid != second)).await;
            assert_eq!(host.pid(Daemon::Executor).unwrap(), executor);
            supervisor.stop(false, true).await.unwrap();
            assert_eq!(host.pid(Daemon::Daemon), None);
        });
    }
}
