//! The process `pacemaker-controld`, which lives exactly as long as the node daemon.
//!
//! `crm report` and Checkmk take a process of this name as the sign that the cluster runs on a node.
//! One reads its first argument and the other its kernel name. The daemons cannot carry either,
//! because other programs find them by their present names.

use std::io;
use std::os::unix::process::CommandExt as _;
use std::process::{Child, Command, Stdio};

/// The name under which the process is started.
pub const PROGRAM: &str = "pacemaker-controld";

/// The only argument of the process.
pub const ARGUMENT: &str = "--marker";

/// Starts the process. It ends when the returned handle is dropped, or when this process ends.
pub(super) fn spawn() -> io::Result<Child> {
    Command::new(exec::own_program()?)
        .arg0(PROGRAM)
        .arg(ARGUMENT)
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn()
}

/// Waits until the node daemon closes the pipe on standard input. Returns the exit status.
pub fn main() -> i32 {
    exec::daemon::begin(c"pacemaker-controld");
    i32::from(io::copy(&mut io::stdin().lock(), &mut io::sink()).is_err())
}
