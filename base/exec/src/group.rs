//! Sends signals to process groups.

use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;

/// Sends a signal to the process group of `leader`. A group that no longer exists is not an error.
pub(crate) fn signal(leader: u32, signal: Signal) {
    let Ok(leader) = i32::try_from(leader) else { return };
    // Never signal group 0, which means our own group, or group 1, which means all processes.
    if leader > 1
        && let Err(error) = killpg(Pid::from_raw(leader), signal)
    {
        tracing::debug!(leader, %signal, %error, "a process group could not be signalled");
    }
}
