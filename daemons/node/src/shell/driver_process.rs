//! Keeps the process `systole procedure-driver` running while this node needs it.
//!
//! The driver is a client like `pcs`, so its waits for hosts and its runs of the scheduler cannot
//! delay this daemon. It exits by itself when it is no longer needed, and when this daemon ends.

use std::io;
use std::os::unix::process::CommandExt as _;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

/// The subcommand of `systole` that runs the driver.
pub const ROLE: &str = "procedure-driver";

/// The minimum time between two starts.
const RESTART_PAUSE: Duration = Duration::from_secs(1);

#[derive(Debug, Default)]
pub(super) struct DriverProcess {
    child: Option<Child>,
    /// The earliest time of the next start, relative to the daemon's start.
    next_start: Duration,
}

impl DriverProcess {
    /// Reaps a driver that has ended, and starts one if it `is_needed`.
    pub(super) fn poll(&mut self, now: Duration, is_needed: bool) {
        if let Some(child) = &mut self.child {
            match child.try_wait() {
                Ok(None) => return,
                Ok(Some(status)) if status.success() => {}
                Ok(Some(status)) => {
                    tracing::warn!("the driver of the drill or rolling restart ended with {status}")
                }
                Err(error) => tracing::warn!(
                    "cannot wait for the driver of the drill or rolling restart: {error}"
                ),
            }
            self.child = None;
        }
        if is_needed && now >= self.next_start {
            self.next_start = now + RESTART_PAUSE;
            let failed = |error: &io::Error| {
                tracing::error!("cannot start the driver of the drill or rolling restart: {error}");
            };
            self.child = spawn().inspect_err(failed).ok();
        }
    }
}

fn spawn() -> io::Result<Child> {
    let mut command = Command::new(exec::own_program()?);
    command.arg0("systole").arg(ROLE).stdin(Stdio::null()).stdout(Stdio::null()).spawn()
}
