//! Runs user-configured commands as a given user and with a timeout.

use std::os::unix::process::CommandExt as _;
use std::process::{Child, Command, ExitStatus};
use std::time::{Duration, Instant};

use model::OcfCode;
use nix::sys::signal::{Signal, killpg};
use nix::unistd::{Group, Pid, User};

use crate::call::{Failure, fail, sleep, with_context};

/// The time between SIGTERM and SIGKILL.
const KILL_DELAY: Duration = Duration::from_secs(1);

/// Makes a command run as the user in `names`, which is `[USER]` or `[USER, GROUP]`. With an empty
/// list it runs as the agent's user.
pub(crate) fn set_user(command: &mut Command, names: &[String]) -> Result<(), Failure> {
    let Some(name) = names.first() else { return Ok(()) };
    let found = with_context(User::from_name(name), || format!("user {name} cannot be looked up"))?;
    let Some(user) = found else {
        return fail(OcfCode::NotConfigured, format!("there is no user {name}"));
    };
    let mut gid = user.gid;
    if let Some(name) = names.get(1) {
        let found =
            with_context(Group::from_name(name), || format!("group {name} cannot be looked up"))?;
        let Some(group) = found else {
            return fail(OcfCode::NotConfigured, format!("there is no group {name}"));
        };
        gid = group.gid;
    }
    command.uid(user.uid.as_raw()).gid(gid.as_raw());
    Ok(())
}

/// Waits for a child to exit. Returns `None` if it is still running at the deadline.
pub(crate) fn wait_until(child: &mut Child, deadline: Instant) -> Option<ExitStatus> {
    let mut pause = Duration::from_millis(1);
    loop {
        match child.try_wait() {
            Ok(None) if Instant::now() < deadline => sleep(pause),
            result => return result.ok().flatten(),
        }
        pause = (pause * 2).min(Duration::from_millis(20));
    }
}

/// Terminates the process group that `child` leads, first with SIGTERM and then with SIGKILL.
pub(crate) fn terminate(child: &mut Child) {
    let Ok(group) = i32::try_from(child.id()).map(Pid::from_raw) else { return };
    for signal in [Signal::SIGTERM, Signal::SIGKILL] {
        if killpg(group, signal).is_ok() {
            wait_until(child, Instant::now() + KILL_DELAY);
        }
    }
}
