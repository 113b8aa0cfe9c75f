//! The sbd daemon on a host without systemd: it starts before the cluster's daemons, which must not run
//! unguarded, and ends after them.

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
use crate::supervisor::when_ended;

/// There when the daemon starts with the cluster.
const MARKER: &str = "/var/lib/pcsd/sbd-enabled";

/// A daemon that dies is back before the watchdog notices.
const RESTART_PAUSE: Duration = Duration::from_millis(50);

/// It ends within milliseconds once nobody relies on it.
const END_TIME_MAX: Duration = Duration::from_secs(10);

/// How often the end is looked for.
const INTERVAL: Duration = Duration::from_millis(20);

/// The longest sentence that a daemon says about itself.
const NOTE_BYTES_MAX: usize = 4096;

/// See the module.
#[derive(Clone, Debug)]
pub(crate) struct SbdDaemon {
    paths: Paths,
    program: PathBuf,
    /// It is started again when it dies.
    is_wanted: Arc<AtomicBool>,
    /// A task waits for its end.
    is_watched: Arc<AtomicBool>,
}

/// The process of the daemon.
#[derive(Debug)]
enum Process {
    Child(Child),
    /// An earlier pcsd has started it.
    Adopted(oneshot::Receiver<()>),
}

impl Process {
    /// Waits for its end; returns how that was.
    async fn end(&mut self) -> String {
        match self {
            Self::Child(child) => {
                child.wait().await.map_or_else(|error| error.to_string(), |end| end.to_string())
            }
            Self::Adopted(ended) => {
                // only a parent hears more than that
                let _ended = ended.await;
                "unknown".to_owned()
            }
        }
    }
}

impl SbdDaemon {
    /// `program sbd watch` must be the daemon.
    pub(crate) fn new(paths: Paths, program: PathBuf) -> Self {
        Self { paths, program, is_wanted: Arc::default(), is_watched: Arc::default() }
    }

    /// Takes over the daemon that an earlier pcsd has started.
    pub(crate) fn take_over(&self) {
        if self.is_enabled() && self.adopt() {
            tracing::info!("sbd runs already and guards this host");
        }
    }

    /// Brings a daemon that runs already back when it dies; false when none runs.
    fn adopt(&self) -> bool {
        let Some(process) = self.running() else { return false };
        match process {
            Ok(process) => self.watch(process),
            Err(error) => tracing::error!(%error, "nobody will start sbd again when it dies"),
        }
        self.is_wanted.store(true, Ordering::Release);
        true
    }

    /// Returns the daemon that runs already, whoever has started it.
    fn running(&self) -> Option<std::io::Result<Process>> {
        let running = || sbd::process_id(&self.paths).and_then(Pid::from_raw);
        let process = running()?;
        let opened = pidfd_open(process, PidfdFlags::NONBLOCK).map_err(std::io::Error::from);
        // only now the number cannot change hands any more
        if running() != Some(process) {
            return None;
        }
        let (tell, ended) = oneshot::channel();
        let watched = opened.and_then(|process| when_ended(process, "sbd", move || drop(tell)));
        Some(watched.map(|()| Process::Adopted(ended)))
    }

    /// Has one task bring it back when it dies; two would start it against each other.
    fn watch(&self, process: Process) {
        self.is_wanted.store(true, Ordering::Release);
        if self.is_watched.swap(true, Ordering::AcqRel) {
            return;
        }
        let this = self.clone();
        tokio::spawn(async move {
            this.keep(process).await;
            this.is_watched.store(false, Ordering::Release);
        });
    }

    /// Tells whether it is to start with the cluster.
    pub(crate) fn is_enabled(&self) -> bool {
        self.paths.at(MARKER).exists()
    }

    /// Has it start with the cluster, or not.
    pub(crate) fn enable(&self, enabled: bool) -> Result<(), StoreError> {
        let text = "pcsd starts sbd before the cluster; see 'pcs stonith sbd disable'\n";
        match enabled {
            true => store::write(&self.paths.at(MARKER), text.as_bytes(), PUBLIC),
            false => store::remove(&self.paths.at(MARKER)).map(drop),
        }
    }

    /// Starts it where it is enabled; answered when it guards this host.
    ///
    /// # Errors
    /// Why it does not, in one sentence.
    pub(crate) async fn start(&self) -> Result<(), String> {
        if !self.is_enabled() || self.adopt() {
            return Ok(());
        }
        let socket = self.listen()?;
        let mut child = self.spawn()?;
        let mut said = String::new();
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
                    said = status.map_or(said, str::to_owned);
                }
                ended = child.wait() => {
                    let how = ended.map_or_else(|error| error.to_string(), |end| end.to_string());
                    let why = if said.is_empty() { how } else { said };
                    return Err(format!("sbd does not guard this host: {why}"));
                }
            }
        }
        tracing::info!("sbd guards this host");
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
        command.envs(settings::of_cluster(&self.paths).unwrap_or_default());
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).current_dir("/");
        // a Ctrl-C that is meant for pcsd is not meant for the guard of this host
        let started = command.process_group(0).spawn();
        started.map_err(|error| format!("cannot start 'systole sbd watch': {error}"))
    }

    /// Brings it back when it dies. With a watchdog the host would be reset soon.
    async fn keep(&self, mut process: Process) {
        loop {
            let ended = process.end().await;
            if !self.is_wanted.load(Ordering::Acquire) {
                return;
            }
            tracing::error!(ended, "sbd has ended and is started again");
            process = loop {
                tokio::time::sleep(RESTART_PAUSE).await;
                if !self.is_wanted.load(Ordering::Acquire) {
                    return;
                }
                // somebody may have started it by hand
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

    /// Ends it after the cluster was left here. It stays as long as somebody relies on it, and one that
    /// does not start with the cluster does not end with it.
    pub(crate) async fn stop(&self) {
        let was_started = self.is_wanted.swap(false, Ordering::AcqRel);
        if !was_started && !self.is_enabled() {
            return;
        }
        let Some(process) = sbd::process_id(&self.paths).and_then(Pid::from_raw) else { return };
        if let Err(error) = kill_process(process, Signal::TERM) {
            tracing::warn!(%error, "sbd cannot be told to end");
        }
        let ended = async {
            while sbd::process_id(&self.paths).is_some() {
                tokio::time::sleep(INTERVAL).await;
            }
        };
        if tokio::time::timeout(END_TIME_MAX, ended).await.is_err() {
            tracing::warn!("sbd still guards this host: the cluster was not left in order");
        }
    }
}

#[cfg(test)]
mod tests {
    use std::fs::{self, File};
    use std::os::unix::fs::PermissionsExt as _;

    use rustix::fs::{FlockOperation, flock};

    use super::*;

    #[tokio::test]
    async fn a_daemon_of_an_earlier_pcsd_is_started_again_when_it_dies() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        let started = root.path().join("started");
        let program = root.path().join("systole");
        fs::write(&program, format!("#!/bin/sh\necho \"$@\" > {}\n", started.display())).unwrap();
        fs::set_permissions(&program, fs::Permissions::from_mode(0o755)).unwrap();
        let daemon = SbdDaemon::new(paths.clone(), program);
        daemon.enable(true).unwrap();
        // it holds its pid file for its whole life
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
                tokio::time::sleep(INTERVAL).await;
            }
        };
        tokio::time::timeout(Duration::from_secs(60), is_back).await.expect("it is started again");
    }
}
