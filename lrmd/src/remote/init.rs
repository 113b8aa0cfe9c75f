//! The duties of process 1 in a container.

use std::io;
use std::process::Command;

use nix::sys::signal::{SigSet, Signal, kill};
use nix::sys::wait::{WaitPidFlag, WaitStatus, waitpid};
use nix::unistd::Pid;

use model::Paths;

/// The file with `NAME=VALUE` lines for the environment of a container's executor.
const ENVIRONMENT_FILE: &str = "/etc/pacemaker/pcmk-init.env";

/// Runs the executor as a child, passes signals to it and collects all ended processes. Returns the
/// executor's exit status.
pub(super) fn run(paths: &Paths, arguments: &[String]) -> io::Result<i32> {
    // A container that starts again keeps its files, but no process. So it is a new boot.
    match std::fs::remove_dir_all(paths.run_dir()) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
        Ok(()) | Err(_) => {}
    }
    let text = std::fs::read_to_string(paths.at(ENVIRONMENT_FILE)).unwrap_or_default();
    let variables = exec::pacemaker::assignments(&text).map(|(_, name, value)| (name, value));
    let mut command = Command::new(exec::own_program()?);
    std::os::unix::process::CommandExt::arg0(&mut command, model::remote::PROGRAM);
    let child = command.args(arguments).arg("--child-of-init").envs(variables).spawn()?.id();
    let child = Pid::from_raw(i32::try_from(child).map_err(io::Error::other)?);
    let signals: SigSet = [Signal::SIGCHLD, Signal::SIGTERM, Signal::SIGINT].into_iter().collect();
    signals.thread_block()?;
    loop {
        match waitpid(None, Some(WaitPidFlag::WNOHANG))? {
            WaitStatus::Exited(pid, code) if pid == child => return Ok(code),
            WaitStatus::Signaled(pid, ..) if pid == child => return Ok(1),
            WaitStatus::StillAlive => match signals.wait()? {
                Signal::SIGCHLD => {}
                signal => kill(child, signal)?,
            },
            _ => {}
        }
    }
}
