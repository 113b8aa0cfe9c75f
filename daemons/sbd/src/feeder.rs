//! Keeps feeding the watchdog while the cluster is stopped, if the watchdog cannot be switched off
//! (`nowayout`).
//!
//! When sbd exits, it hands the open device to a small feeder process. The next sbd terminates that
//! process. The kernel lets only one process open a watchdog, so once sbd has armed it, the feeder
//! cannot prevent a reset.

use std::convert::Infallible;
use std::fs::{self, File, OpenOptions};
use std::io::{self, Write as _};
use std::os::fd::AsFd as _;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

use exec::realtime;
use model::Paths;
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;

use crate::pause::pause;
use crate::pid_file;

/// The `sbd` subcommand that feeds a watchdog while the sbd daemon is stopped.
pub(crate) const COMMAND: &str = "feed-watchdog";

/// The interval at which the watchdog is fed. It is shorter than the minimum watchdog timeout of
/// one second.
const FEED_INTERVAL: Duration = Duration::from_millis(400);

/// A handle to the process that feeds a watchdog while sbd is stopped.
#[derive(Clone, Debug)]
pub(crate) struct Feeder {
    /// The PID file, which the feeding process keeps locked while it runs. The file exists until
    /// the next boot.
    pid_file: PathBuf,
}

impl Feeder {
    /// Creates a handle for the watchdog that the kernel calls `name`.
    pub(crate) fn new(paths: &Paths, name: &str) -> Self {
        Self { pid_file: paths.run_dir().join(format!("sbd-feeder-{name}.pid")) }
    }

    /// Returns `true` if a process had to be started since boot to feed this watchdog while sbd was
    /// stopped.
    pub(crate) fn was_needed(&self) -> bool {
        self.pid_file.exists()
    }

    /// Starts a process that keeps feeding the open watchdog `device`.
    pub(crate) fn start(&self, device: File) -> io::Result<()> {
        fs::create_dir_all(self.pid_file.parent().unwrap_or(Path::new("/")))?;
        let mut options = OpenOptions::new();
        let mut file = options.create(true).truncate(false).write(true).open(&self.pid_file)?;
        if !pid_file::lock(&file) {
            return Err(io::Error::other(format!("{} is locked", self.pid_file.display())));
        }
        file.set_len(0)?;
        // This path works even if an upgrade has replaced the program's file.
        let mut command = Command::new("/proc/self/exe");
        command.arg0("sbd").arg(COMMAND).current_dir("/").process_group(0);
        // Pass the locked PID file as standard output, so that the child process inherits the lock.
        command.stdin(device).stdout(file.try_clone()?).stderr(Stdio::null());
        writeln!(file, "{}", command.spawn()?.id())
    }

    /// Kills the process that feeds the watchdog. Returns `false` if it is not running.
    pub(crate) fn stop(&self) -> bool {
        let holder = pid_file::holder(&self.pid_file);
        holder.is_some_and(|process| kill(Pid::from_raw(process), Signal::SIGKILL).is_ok())
    }
}

/// Feeds the watchdog that is this process's standard input.
pub(crate) fn run() -> io::Result<Infallible> {
    exec::daemon::begin(c"sbd-feeder");
    let mut device = File::from(io::stdin().as_fd().try_clone_to_owned()?);
    // Ignore failures of these calls, because they only make it less likely that the watchdog is
    // fed late.
    realtime::lock_memory();
    realtime::make_real_time();
    loop {
        device.write_all(&[0])?;
        pause(FEED_INTERVAL);
    }
}
