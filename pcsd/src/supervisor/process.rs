//! One daemon's process: started or adopted, watched by a pidfd, known to a later pcsd by its
//! pid file.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixDatagram as StdDatagram;
use std::os::unix::process::ExitStatusExt;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use exec::files::{Keeping, Owner};
use exec::keep::{is_alive, start_ticks};
use exec::pacemaker::Settings;
use model::Paths;
use rustix::event::{PollFd, PollFlags, poll};
use rustix::io::Errno;
use rustix::process::{Pid, PidfdFlags, Signal, pidfd_open, pidfd_send_signal};
use tokio::net::UnixDatagram;
use tokio::process::Command;
use tokio::sync::mpsc::Sender;

use super::Input;
use super::core::{Daemon, End};
use crate::settings;
use crate::store::{self, PUBLIC, StoreError};

/// Enough for the last line of a log.
const LAST_WORDS_BYTES: u64 = 4096;

/// A living daemon.
#[derive(Debug)]
pub(super) struct Process {
    pidfd: OwnedFd,
    /// The process id, for the log.
    pub(super) pid: i32,
}

/// The file that tells a later pcsd who runs.
pub(super) fn pid_file(paths: &Paths, daemon: Daemon) -> PathBuf {
    match daemon {
        Daemon::Executor => paths.lrmd_pid(),
        Daemon::Daemon => paths.node_pid(),
    }
}

impl Process {
    /// Starts a daemon and watches it; its end arrives on `inputs`.
    pub(super) fn spawn(
        program: &Path,
        paths: &Paths,
        daemon: Daemon,
        inputs: &Sender<Input>,
    ) -> io::Result<Self> {
        let given = settings::of_cluster(paths).unwrap_or_else(|error| {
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
            // A Ctrl-C or a hangup meant for pcsd is not meant for the cluster.
            .process_group(0)
            .spawn()?;
        let id = child.id().and_then(|id| i32::try_from(id).ok()).and_then(Pid::from_raw);
        let pid = id.ok_or_else(|| io::Error::other("the new process has no id"))?;
        let pidfd = pidfd_open(pid, PidfdFlags::NONBLOCK)?;
        let pid = pid.as_raw_nonzero().get();
        if let Err(error) = note_pid(&pid_file(paths, daemon), pid) {
            // The daemon works all the same; only a restarted pcsd would not know it.
            tracing::warn!(error = model::with_causes(&error), "cannot note a daemon's process id");
        }
        let inputs = inputs.clone();
        tokio::spawn(async move {
            let end = match child.wait().await {
                Ok(status) => match (status.code(), status.signal()) {
                    (Some(code), _) => End::Code(code),
                    (None, Some(signal)) => End::Signal(signal),
                    (None, None) => End::Unknown,
                },
                Err(_) => End::Unknown,
            };
            let last_words = log.last_words();
            // Nobody listens only when pcsd itself is ending.
            drop(inputs.send(Input::Ended(daemon, end, last_words)).await);
        });
        Ok(Self { pidfd, pid })
    }

    /// Takes over a daemon that an earlier pcsd started, if it still lives.
    pub(super) fn adopt(paths: &Paths, daemon: Daemon, inputs: &Sender<Input>) -> Option<Self> {
        let text = store::read_text(&pid_file(paths, daemon)).ok().flatten()?;
        let (pid, started) = text.trim().split_once(' ')?;
        let (pid, started): (u32, u64) = (pid.parse().ok()?, started.parse().ok()?);
        let id = Pid::from_raw(i32::try_from(pid).ok()?)?;
        let pidfd = pidfd_open(id, PidfdFlags::NONBLOCK).ok()?;
        // Checked after the pidfd is open: the number cannot change hands any more.
        if !is_alive(pid, started) {
            return None;
        }
        let watched = pidfd.try_clone().ok()?;
        let inputs = inputs.clone();
        let tell = move || drop(inputs.blocking_send(Input::Ended(daemon, End::Unknown, None)));
        when_ended(watched, daemon.program(), tell).ok()?;
        Some(Self { pidfd, pid: id.as_raw_nonzero().get() })
    }

    /// Sends a signal; a process that is gone already needs none.
    pub(super) fn signal(&self, signal: Signal) {
        if let Err(error) = pidfd_send_signal(&self.pidfd, signal) {
            tracing::debug!(pid = self.pid, %error, "signal not delivered");
        }
    }
}

/// Calls `tell` when a process has ended, whoever has started it.
pub(crate) fn when_ended(
    process: OwnedFd,
    name: &str,
    tell: impl FnOnce() + Send + 'static,
) -> io::Result<()> {
    // A thread that sleeps in poll costs nothing; there are three at most.
    let watch = move || {
        let mut wanted = [PollFd::new(&process, PollFlags::IN)];
        while matches!(poll(&mut wanted, None), Err(Errno::INTR)) {}
        tell();
    };
    std::thread::Builder::new().name(format!("{name} watch")).spawn(watch).map(drop)
}

/// The daemons' log, for what a daemon says before and beside its own logging. Without one it runs
/// all the same.
#[derive(Debug)]
struct Log {
    file: Option<(File, PathBuf)>,
    /// What was in it before this run.
    start: u64,
}

impl Log {
    fn open(settings: &Settings) -> Self {
        let opened = settings.log_file.as_ref().and_then(|path| {
            let mode = settings.log_mode;
            let keeping = Keeping { mode, owner: Owner::Cluster, synced: false };
            match exec::log::open(path, keeping) {
                Ok(file) => Some((file, path.clone())),
                Err(error) => {
                    let path = path.display();
                    tracing::error!(%error, %path, "the daemons start without their log");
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

    /// Returns the last line that was written since the start.
    fn last_words(&self) -> Option<String> {
        let (_, path) = self.file.as_ref()?;
        let mut log = File::open(path).ok()?;
        let length = log.metadata().ok()?.len();
        // a shorter one is a new one: the old one was moved away
        let start = if length < self.start { 0 } else { self.start };
        log.seek(SeekFrom::Start(start.max(length.saturating_sub(LAST_WORDS_BYTES)))).ok()?;
        let mut bytes = Vec::new();
        log.take(LAST_WORDS_BYTES).read_to_end(&mut bytes).ok()?;
        let text = String::from_utf8_lossy(&bytes);
        let line = text.lines().map(str::trim).rfind(|line| !line.is_empty())?;
        Some(line.to_owned())
    }
}

/// Writes a process id with the time its process started, so that a reused number is noticed.
fn note_pid(path: &Path, pid: i32) -> Result<(), StoreError> {
    let started = u32::try_from(pid).ok().and_then(start_ticks);
    let started = started.map_or_else(|| "?".to_owned(), |ticks| ticks.to_string());
    store::write(path, format!("{pid} {started}\n").as_bytes(), PUBLIC)
}

fn notify_path(paths: &Paths, daemon: Daemon) -> PathBuf {
    paths.run_dir().join(format!("{}.notify", daemon.program()))
}

/// Binds the socket on which a daemon tells how its start goes; once for the event loop, once
/// for reading at will.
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
    fn a_daemon_that_has_ended_is_not_taken_over_although_nobody_has_collected_it() {
        use rustix::process::{WaitId, WaitIdOptions, waitid};

        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        let mut child = std::process::Command::new("sleep").arg("600").spawn().unwrap();
        let pid = i32::try_from(child.id()).unwrap();
        note_pid(&pid_file(&paths, Daemon::Executor), pid).unwrap();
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
    fn last_words_are_those_of_this_run() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("log");
        std::fs::write(&path, "old\n").unwrap();
        let variable = ("PCMK_logfile".to_owned(), path.display().to_string());
        let log = Log::open(&Settings::read(&Paths::default(), [variable]));
        assert_eq!(log.last_words(), None);
        std::fs::write(&path, "old\nnew\nlast \n\n").unwrap();
        assert_eq!(log.last_words().as_deref(), Some("last"));
        std::fs::write(&path, "a\n").unwrap();
        assert_eq!(log.last_words().as_deref(), Some("a"), "the log was moved away");
        let nowhere = ("PCMK_logfile".to_owned(), "/proc/none/log".to_owned());
        let log = Log::open(&Settings::read(&Paths::default(), [nowhere]));
        assert_eq!(log.last_words(), None, "and a daemon can be started");
    }
}
