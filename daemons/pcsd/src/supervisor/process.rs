//! A spawned or adopted daemon process. It is tracked with a pidfd, and recorded in a pid file so
//! that a later pcsd can adopt it.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixDatagram as StdDatagram;
use std::os::unix::process::ExitStatusExt;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use exec::files::{FileOptions, Owner};
use exec::pacemaker::Settings;
use exec::supervise::{is_alive, start_ticks};
use model::Paths;
use rustix::event::{PollFd, PollFlags, poll};
use rustix::io::Errno;
use rustix::process::{Pid, PidfdFlags, Signal, pidfd_open, pidfd_send_signal};
use tokio::net::UnixDatagram;
use tokio::process::Command;
use tokio::sync::mpsc::Sender;

use super::Input;
use super::core::{Daemon, ProcessExit};
use crate::settings;
use crate::store::{self, PUBLIC, StoreError};

/// The number of bytes read from the end of the log to find its last line.
const LOG_TAIL_BYTES: u64 = 4096;

/// A running daemon process.
#[derive(Debug)]
pub(super) struct Process {
    pidfd: OwnedFd,
    /// The process id, used only for logging.
    pub(super) pid: i32,
}

/// Returns the path of a daemon's pid file.
pub(super) fn pid_file(paths: &Paths, daemon: Daemon) -> PathBuf {
    match daemon {
        Daemon::Executor => paths.lrmd_pid(),
        Daemon::Daemon => paths.node_pid(),
    }
}

impl Process {
    /// Spawns a daemon. Its exit is reported on `inputs`.
    pub(super) fn spawn(
        program: &Path,
        paths: &Paths,
        daemon: Daemon,
        inputs: &Sender<Input>,
    ) -> io::Result<Self> {
        let given = settings::cluster_environment(paths).unwrap_or_else(|error| {
            tracing::error!("{}; the daemons start without it", model::with_causes(&error));
            BTreeMap::new()
        });
        let settings = Settings::read(paths, given.clone());
        let log = Log::open(&settings);
        let mut child = Command::new(program)
            .arg(daemon.program())
            .envs(given)
            .env(exec::notify::SOCKET_VARIABLE, notify_path(paths, daemon))
            .stdin(Stdio::null())
            .stdout(log.output())
            .stderr(log.output())
            .current_dir("/")
            // Use a separate process group, so that a Ctrl-C or hangup for pcsd does not reach the
            // daemon.
            .process_group(0)
            .spawn()?;
        let id = child.id().and_then(|id| i32::try_from(id).ok()).and_then(Pid::from_raw);
        let pid = id.ok_or_else(|| io::Error::other("the new process has no id"))?;
        let pidfd = pidfd_open(pid, PidfdFlags::NONBLOCK)?;
        let pid = pid.as_raw_nonzero().get();
        if let Err(error) = write_pid_file(&pid_file(paths, daemon), pid) {
            // The daemon works without a pid file, but a restarted pcsd cannot adopt it.
            tracing::warn!(
                "cannot save the process ID of a daemon: {}",
                model::with_causes(&error)
            );
        }
        let inputs = inputs.clone();
        tokio::spawn(async move {
            let end = match child.wait().await {
                Ok(status) => match (status.code(), status.signal()) {
                    (Some(code), _) => ProcessExit::Code(code),
                    (None, Some(signal)) => ProcessExit::Signal(signal),
                    (None, None) => ProcessExit::Unknown,
                },
                Err(_) => ProcessExit::Unknown,
            };
            let last_line = log.last_line();
            // Sending fails only while pcsd is shutting down.
            drop(inputs.send(Input::Ended(daemon, end, last_line)).await);
        });
        Ok(Self { pidfd, pid })
    }

    /// Adopts a daemon that an earlier pcsd started, if it is still running.
    pub(super) fn adopt(paths: &Paths, daemon: Daemon, inputs: &Sender<Input>) -> Option<Self> {
        let text = store::read_text(&pid_file(paths, daemon)).ok().flatten()?;
        let (pid, started) = text.trim().split_once(' ')?;
        let (pid, started): (u32, u64) = (pid.parse().ok()?, started.parse().ok()?);
        let id = Pid::from_raw(i32::try_from(pid).ok()?)?;
        let pidfd = pidfd_open(id, PidfdFlags::NONBLOCK).ok()?;
        // Verify the process's start time only after opening the pidfd. Otherwise the pid could be
        // reused between the check and the open.
        if !is_alive(pid, started) {
            return None;
        }
        let watched = pidfd.try_clone().ok()?;
        let inputs = inputs.clone();
        let on_exit =
            move || drop(inputs.blocking_send(Input::Ended(daemon, ProcessExit::Unknown, None)));
        watch_exit(watched, daemon.program(), on_exit).ok()?;
        Some(Self { pidfd, pid: id.as_raw_nonzero().get() })
    }

    /// Sends a signal. Errors are only logged, because the process may have exited already.
    pub(super) fn signal(&self, signal: Signal) {
        if let Err(error) = pidfd_send_signal(&self.pidfd, signal) {
            tracing::debug!(pid = self.pid, %error, "signal not delivered");
        }
    }
}

/// Calls `on_exit` when the process behind a pidfd exits. The process need not be a child.
pub(crate) fn watch_exit(
    process: OwnedFd,
    name: &str,
    on_exit: impl FnOnce() + Send + 'static,
) -> io::Result<()> {
    // Wait on a dedicated thread. A thread blocked in `poll` is cheap, and at most three processes
    // are watched.
    let watch = move || {
        let mut wanted = [PollFd::new(&process, PollFlags::IN)];
        while matches!(poll(&mut wanted, None), Err(Errno::INTR)) {}
        on_exit();
    };
    std::thread::Builder::new().name(format!("{name} watch")).spawn(watch).map(drop)
}

/// The log file that receives a daemon's stdout and stderr. The daemon is started even if the file
/// cannot be opened.
#[derive(Debug)]
struct Log {
    file: Option<(File, PathBuf)>,
    /// The length of the file before the daemon was started.
    start: u64,
}

impl Log {
    fn open(settings: &Settings) -> Self {
        let opened = settings.log_file.as_ref().and_then(|path| {
            let mode = settings.log_mode;
            let keeping = FileOptions { mode, owner: Owner::Cluster, synced: false };
            match exec::log::open(path, keeping) {
                Ok(file) => Some((file, path.clone())),
                Err(error) => {
                    let path = path.display();
                    tracing::error!(
                        "cannot open {path}, so the daemons start without their log: {error}"
                    );
                    None
                }
            }
        });
        let length = opened.as_ref().and_then(|(file, _)| file.metadata().ok());
        Self { file: opened, start: length.map_or(0, |metadata| metadata.len()) }
    }

    fn output(&self) -> Stdio {
        let file = self.file.as_ref().and_then(|(file, _)| file.try_clone().ok());
        file.map_or_else(Stdio::null, Stdio::from)
    }

    /// Returns the last non-empty line written since the daemon was started.
    fn last_line(&self) -> Option<String> {
        let (_, path) = self.file.as_ref()?;
        let mut log = File::open(path).ok()?;
        let length = log.metadata().ok()?.len();
        // If the file has become shorter, it was rotated, so read from its beginning.
        let start = if length < self.start { 0 } else { self.start };
        log.seek(SeekFrom::Start(start.max(length.saturating_sub(LOG_TAIL_BYTES)))).ok()?;
        let mut bytes = Vec::new();
        log.take(LOG_TAIL_BYTES).read_to_end(&mut bytes).ok()?;
        let text = String::from_utf8_lossy(&bytes);
        let line = text.lines().map(str::trim).rfind(|line| !line.is_empty())?;
        Some(line.to_owned())
    }
}

/// Writes a pid file. It includes the process start time, so that pid reuse can be detected.
fn write_pid_file(path: &Path, pid: i32) -> Result<(), StoreError> {
    let started = u32::try_from(pid).ok().and_then(start_ticks);
    let started = started.map_or_else(|| "?".to_owned(), |ticks| ticks.to_string());
    store::write(path, format!("{pid} {started}\n").as_bytes(), PUBLIC)
}

fn notify_path(paths: &Paths, daemon: Daemon) -> PathBuf {
    paths.run_dir().join(format!("{}.notify", daemon.program()))
}

/// Binds a daemon's `sd_notify` socket. Returns an async handle and a duplicate for direct
/// non-blocking reads.
pub(super) fn notify_socket(
    paths: &Paths,
    daemon: Daemon,
) -> Result<(UnixDatagram, StdDatagram), StoreError> {
    let path = notify_path(paths, daemon);
    store::remove(&path)?;
    let bind = || {
        if let Some(directory) = path.parent() {
            std::fs::create_dir_all(directory)?;
        }
        let socket = StdDatagram::bind(&path)?;
        std::fs::set_permissions(&path, std::os::unix::fs::PermissionsExt::from_mode(0o600))?;
        socket.set_nonblocking(true)?;
        let again = socket.try_clone()?;
        Ok((UnixDatagram::from_std(socket)?, again))
    };
    bind().map_err(|source| StoreError::Write { path: path.clone(), source })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_zombie_daemon_is_not_adopted() {
        use rustix::process::{WaitId, WaitIdOptions, waitid};

        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        let mut child = std::process::Command::new("sleep").arg("600").spawn().unwrap();
        let pid = i32::try_from(child.id()).unwrap();
        write_pid_file(&pid_file(&paths, Daemon::Executor), pid).unwrap();
        let (inputs, _ended) = tokio::sync::mpsc::channel(1);
        let adopt = || Process::adopt(&paths, Daemon::Executor, &inputs);
        assert_eq!(adopt().map(|process| process.pid), Some(pid));
        child.kill().unwrap();
        let id = WaitId::Pid(Pid::from_raw(pid).unwrap());
        waitid(id, WaitIdOptions::EXITED | WaitIdOptions::NOWAIT).unwrap();
        assert!(adopt().is_none());
        child.wait().unwrap();
    }

    #[test]
    fn the_last_log_line_comes_from_the_current_run() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("log");
        std::fs::write(&path, "old\n").unwrap();
        let variable = ("PCMK_logfile".to_owned(), path.display().to_string());
        let log = Log::open(&Settings::read(&Paths::default(), [variable]));
        assert_eq!(log.last_line(), None);
        std::fs::write(&path, "old\nnew\nlast \n\n").unwrap();
        assert_eq!(log.last_line().as_deref(), Some("last"));
        std::fs::write(&path, "a\n").unwrap();
        assert_eq!(log.last_line().as_deref(), Some("a"), "the log was moved away");
        let nowhere = ("PCMK_logfile".to_owned(), "/proc/none/log".to_owned());
        let log = Log::open(&Settings::read(&Paths::default(), [nowhere]));
        assert_eq!(log.last_line(), None, "and a daemon can be started");
    }
}
