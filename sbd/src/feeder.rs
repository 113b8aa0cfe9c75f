//! Feeds a watchdog that cannot be switched off (`nowayout`) while the cluster is stopped.
//!
//! sbd hands the open device to a small process, and the next sbd ends that process. The kernel lets only one
//! process open a watchdog, so the feeder cannot keep a host alive whose sbd has armed it.

use std::convert::Infallible;
use std::fs::{self, File, OpenOptions};
use std::io::{self, Write as _};
use std::os::fd::AsFd as _;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

use exec::on_time;
use model::Paths;
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;

use crate::command::pause;
use crate::pid_file;

/// The command of `sbd` that runs the feeder.
pub(crate) const COMMAND: &str = "feed-watchdog";

/// Shorter than the shortest timeout of a watchdog, which is one second.
const FEED_INTERVAL: Duration = Duration::from_millis(400);

/// The feeder of one watchdog.
#[derive(Clone, Debug)]
pub(crate) struct Feeder {
    /// Locked while the feeder runs. It stays until the next boot.
    pid_file: PathBuf,
}

impl Feeder {
    /// `name` is the kernel's name of the watchdog.
    pub(crate) fn new(paths: &Paths, name: &str) -> Self {
        Self { pid_file: paths.run_dir().join(format!("sbd-feeder-{name}.pid")) }
    }

    /// Returns `true` if the watchdog has needed a feeder in this boot.
    pub(crate) fn was_needed(&self) -> bool {
        self.pid_file.exists()
    }

    /// Starts the feeder on the open `device`.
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
        // The feeder inherits the lock with its standard output.
        command.stdin(device).stdout(file.try_clone()?).stderr(Stdio::null());
        writeln!(file, "{}", command.spawn()?.id())
    }

    /// Ends the feeder. Returns `false` if none runs.
    pub(crate) fn stop(&self) -> bool {
        let holder = pid_file::holder(&self.pid_file);
        holder.is_some_and(|process| kill(Pid::from_raw(process), Signal::SIGKILL).is_ok())
    }
}

/// Feeds the watchdog that is this process's standard input.
pub(crate) fn run() -> io::Result<Infallible> {
    exec::daemon::begin(c"sbd-feeder");
    let mut device = File::from(io::stdin().as_fd().try_clone_to_owned()?);
    // Both only make a late feed less likely.
    on_time::lock_memory();
    on_time::make_real_time();
    loop {
        device.write_all(&[0])?;
        pause(FEED_INTERVAL);
    }
}
