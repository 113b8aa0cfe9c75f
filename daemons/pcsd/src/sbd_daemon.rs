//! Supervises the sbd daemon on a host without systemd.
//!
//! sbd starts before the cluster daemons and stops after them, so that they never run without its
//! protection.

use std::path::PathBuf;
use std::process::Stdio;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use exec::notify::SOCKET_VARIABLE;
use model::Paths;
use rustix::process::{Pid, PidfdFlags, Signal, kill_process, pidfd_open};
use tokio::net::UnixDatagram;
use tokio::process::{Child, Command};
use tokio::sync::oneshot;

use crate::settings;
use crate::store::{self, PUBLIC, StoreError};
use crate::supervisor::watch_exit;

/// A marker file that exists if sbd is enabled to start with the cluster.
const MARKER: &str = "/var/lib/pcsd/sbd-enabled";

/// The delay before restarting sbd. It is short so that the watchdog does not expire.
const RESTART_PAUSE: Duration = Duration::from_millis(50);

/// The timeout for sbd to exit. It normally exits within milliseconds once the cluster no longer
/// relies on it.
const STOP_TIMEOUT: Duration = Duration::from_secs(10);

/// The polling interval while waiting for sbd to exit.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The maximum size of an `sd_notify` message.
const NOTE_BYTES_MAX: usize = 4096;

/// A handle that starts, restarts and stops the sbd daemon.
#[derive(Clone, Debug)]
pub(crate) struct SbdDaemon {
    paths: Paths,
    program: PathBuf,
    /// `true` if sbd should be restarted when it exits.
    is_wanted: Arc<AtomicBool>,
    /// `true` while a task is waiting for sbd to exit.
    is_watched: Arc<AtomicBool>,
}

/// A running sbd process.
#[derive(Debug)]
enum Process {
    Child(Child),
    /// A process that this pcsd did not start. The channel closes when the process exits.
    Adopted(oneshot::Receiver<()>),
}

impl Process {
    /// Waits for the process to exit and returns a description of its exit status.
    async fn end(&mut self) -> String {
        match self {
            Self::Child(child) => {
                child.wait().await.map_or_else(|error| error.to_string(), |end| end.to_string())
            }
            Self::Adopted(ended) => {
                // Wait for the adopted process to exit. Its exit status is unknown, because only
                // its parent can read that.
                let _ended = ended.await;
                "unknown".to_owned()
            }
        }
    }
}

impl SbdDaemon {
    /// Creates a handle that runs sbd as `program sbd watch`.
    pub(crate) fn new(paths: Paths, program: PathBuf) -> Self {
        Self { paths, program, is_wanted: Arc::default(), is_watched: Arc::default() }
    }

    /// Adopts a running sbd that an earlier pcsd started, if sbd is enabled.
    pub(crate) fn take_over(&self) {
        if self.is_enabled() && self.adopt() {
            tracing::info!("sbd is already running");
        }
    }

    /// Starts supervising an sbd that is already running. Returns `false` if there is none.
    fn adopt(&self) -> bool {
        let Some(process) = self.running() else { return false };
        match process {
            Ok(process) => self.watch(process),
            Err(error) => {
                tracing::error!("cannot watch sbd, so it will not be restarted if it dies: {error}")
            }
        }
        self.is_wanted.store(true, Ordering::Release);
        true
    }

    /// Returns the running sbd process, regardless of who started it.
    fn running(&self) -> Option<std::io::Result<Process>> {
        let running = || sbd::process_id(&self.paths).and_then(Pid::from_raw);
        let process = running()?;
        let opened = pidfd_open(process, PidfdFlags::NONBLOCK).map_err(std::io::Error::from);
        // Check again with the pidfd open, in case the pid was reused in between.
        if running() != Some(process) {
            return None;
        }
        let (sender, ended) = oneshot::channel();
        let watched = opened.and_then(|process| watch_exit(process, "sbd", move || drop(sender)));
        Some(watched.map(|()| Process::Adopted(ended)))
    }

    /// Spawns the task that restarts sbd, unless one exists already. Two such tasks would race to
    /// start it.
    fn watch(&self, process: Process) {
        self.is_wanted.store(true, Ordering::Release);
        if self.is_watched.swap(true, Ordering::AcqRel) {
            return;
        }
        let this = self.clone();
        tokio::spawn(async move {
            this.supervise(process).await;
            this.is_watched.store(false, Ordering::Release);
        });
    }

    /// Returns `true` if sbd is enabled to start with the cluster.
    pub(crate) fn is_enabled(&self) -> bool {
        self.paths.at(MARKER).exists()
    }

    /// Sets whether sbd starts with the cluster.
    pub(crate) fn enable(&self, enabled: bool) -> Result<(), StoreError> {
        let text = "pcsd starts sbd before the cluster; see 'pcs stonith sbd disable'\n";
        match enabled {
            true => store::write(&self.paths.at(MARKER), text.as_bytes(), PUBLIC),
            false => store::remove(&self.paths.at(MARKER)).map(drop),
        }
    }

    /// Starts sbd if it is enabled, and waits until it is ready.
    ///
    /// # Errors
    /// Fails if sbd cannot be spawned or exits before it is ready.
    pub(crate) async fn start(&self) -> Result<(), String> {
        if !self.is_enabled() || self.adopt() {
            return Ok(());
        }
        let socket = self.listen()?;
        let mut child = self.spawn()?;
        let mut last_status = String::new();
        let mut buffer = [0; NOTE_BYTES_MAX];
        loop {
            tokio::select! {
                biased;
                Ok(length) = socket.recv(&mut buffer) => {
                    let text = String::from_utf8_lossy(&buffer[..length]).into_owned();
                    if text.lines().any(|line| line == "READY=1") {
                        break;
                    }
                    let status = text.lines().find_map(|line| line.strip_prefix("STATUS="));
                    last_status = status.map_or(last_status, str::to_owned);
                }
                ended = child.wait() => {
                    let how = ended.map_or_else(|error| error.to_string(), |end| end.to_string());
                    let why = if last_status.is_empty() { how } else { last_status };
                    return Err(format!("sbd failed to start: {why}"));
                }
            }
        }
        tracing::info!("sbd has started and monitors this host");
        self.watch(Process::Child(child));
        Ok(())
    }

    fn notify_path(&self) -> PathBuf {
        self.paths.run_dir().join("sbd.notify")
    }

    fn listen(&self) -> Result<UnixDatagram, String> {
        let path = self.notify_path();
        store::remove(&path).map_err(|error| model::with_causes(&error))?;
        UnixDatagram::bind(&path).map_err(|error| format!("cannot use {}: {error}", path.display()))
    }

    fn spawn(&self) -> Result<Child, String> {
        let mut command = Command::new(&self.program);
        command.args(["sbd", "watch"]).env(SOCKET_VARIABLE, self.notify_path());
        command.envs(settings::cluster_environment(&self.paths).unwrap_or_default());
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).current_dir("/");
        // Use a separate process group, so that a Ctrl-C for pcsd does not reach sbd.
        let started = command.process_group(0).spawn();
        started.map_err(|error| format!("cannot start 'systole sbd watch': {error}"))
    }

    /// Restarts sbd whenever it exits unexpectedly. Otherwise the watchdog would soon reset the
    /// host.
    async fn supervise(&self, mut process: Process) {
        loop {
            let ended = process.end().await;
            if !self.is_wanted.load(Ordering::Acquire) {
                return;
            }
            tracing::error!("sbd has ended ({ended}) and is restarted");
            process = loop {
                tokio::time::sleep(RESTART_PAUSE).await;
                if !self.is_wanted.load(Ordering::Acquire) {
                    return;
                }
                // Adopt an sbd that an administrator has started in the meantime. Otherwise spawn a
                // new one.
                let started = match self.running() {
                    Some(process) => process.map_err(|error| error.to_string()),
                    None => self.spawn().map(Process::Child),
                };
                match started {
                    Ok(process) => break process,
                    Err(error) => tracing::error!("{error}"),
                }
            };
        }
    }

    /// Stops sbd after this node has left the cluster.
    ///
    /// sbd keeps running while the cluster still relies on it. If sbd is disabled and was not
    /// started with the cluster, it is not stopped.
    pub(crate) async fn stop(&self) {
        let was_started = self.is_wanted.swap(false, Ordering::AcqRel);
        if !was_started && !self.is_enabled() {
            return;
        }
        let Some(process) = sbd::process_id(&self.paths).and_then(Pid::from_raw) else { return };
        if let Err(error) = kill_process(process, Signal::TERM) {
            tracing::warn!("cannot stop sbd: {error}");
        }
        let ended = async {
            while sbd::process_id(&self.paths).is_some() {
                tokio::time::sleep(POLL_INTERVAL).await;
            }
        };
        if tokio::time::timeout(STOP_TIMEOUT, ended).await.is_err() {
            tracing::warn!(
                "sbd keeps running and can still reset this host, because the node did not leave \
                 the cluster cleanly"
            );
        }
    }
}

#[cfg(test)]
mod tests {
    use std::fs::{self, File};

    use rustix::fs::{FlockOperation, flock};

    use super::*;

    #[tokio::test]
    async fn a_daemon_of_an_earlier_pcsd_is_started_again_when_it_dies() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        let started = root.path().join("started");
        let program = root.path().join("systole");
        exec::files::write_program(
            &program,
            format!("#!/bin/sh\necho \"$@\" > {}\n", started.display()),
        )
        .unwrap();
        let daemon = SbdDaemon::new(paths.clone(), program);
        daemon.enable(true).unwrap();
        // Simulate the sbd of an earlier pcsd with a sleeping process and a locked pid file. A real
        // sbd holds that lock for as long as it runs.
        let mut earlier = Command::new("sleep").arg("600").kill_on_drop(true).spawn().unwrap();
        let pid_file = paths.at("/run/sbd.pid");
        fs::create_dir_all(pid_file.parent().unwrap()).unwrap();
        fs::write(&pid_file, earlier.id().unwrap().to_string()).unwrap();
        let held = File::open(&pid_file).unwrap();
        flock(&held, FlockOperation::NonBlockingLockExclusive).unwrap();

        daemon.take_over();
        daemon.start().await.unwrap();
        assert!(!started.exists(), "it runs already");
        drop(held);
        earlier.kill().await.unwrap();
        let is_back = async {
            while fs::read_to_string(&started).unwrap_or_default() != "sbd watch\n" {
                tokio::time::sleep(POLL_INTERVAL).await;
            }
        };
        tokio::time::timeout(Duration::from_secs(60), is_back).await.expect("it is started again");
    }
}
