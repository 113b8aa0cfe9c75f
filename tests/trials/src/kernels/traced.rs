//! The test resource `systemd:tick`, which records outside the hosts when and where it ran.

use std::fs;
use std::path::Path;
use std::time::{Duration, Instant, SystemTime};

use super::{COMMAND_TIMEOUT, KernelHost, run_ok};
use lab::cluster::PASSWORD;
use lab::console::pause;
use lab::{LabError, io_error};

/// A script that installs the package and the `tick` unit, and sets the pcsd password.
const INSTALL: &str = "\
set -e
apt-get install -y /lab/systole.deb
printf '%s\\n' '[Service]' 'ExecStart=/bin/sh /lab/tick.sh' > /etc/systemd/system/tick.service
systemctl daemon-reload
printf '@PASSWORD@\\n@PASSWORD@\\n' | pcs pcsd passwd";

/// The script of the test resource, which keeps writing timestamp files while it runs.
///
/// It creates a new file for each timestamp, because a rewritten file gets its modification time
/// only when the host's kernel flushes it, seconds later. While `/run/tick-ignores-stop` exists, a
/// stop hangs.
const TICK: &str = "\
mark() { : > /lab/new-$1 && mv /lab/new-$1 /lab/$1; }
trap '[ -e /run/tick-ignores-stop ] || exit 0' TERM
mark began
while :; do
    mark ticked
    sleep 0.1
done";

/// Installs the Systole package and the test resource `systemd:tick` on a host.
pub(super) fn install(host: &mut KernelHost, package: &Path) -> Result<(), LabError> {
    let copied = fs::copy(package, host.shared().join("systole.deb"));
    copied.map_err(io_error("give the package to a host"))?;
    let written = fs::write(host.shared().join("tick.sh"), TICK);
    written.map_err(io_error("give the resource to a host"))?;
    run_ok(host, &INSTALL.replace("@PASSWORD@", PASSWORD)).map(drop)
}

/// Returns the time at which the test resource last wrote the marker file `kind` (`began` or
/// `ticked`) on a host.
fn trace(host: &KernelHost, kind: &str) -> Option<SystemTime> {
    fs::metadata(host.shared().join(kind)).and_then(|found| found.modified()).ok()
}

/// Returns `true` if the test resource has started on a host after `since`.
pub(super) fn has_started(host: &KernelHost, since: SystemTime) -> bool {
    trace(host, "began").is_some_and(|at| at > since)
}

/// Waits until the test resource has started on some host after `since`, and returns that host's
/// index.
pub(super) fn wait_for_start(
    hosts: &mut [KernelHost],
    since: SystemTime,
) -> Result<usize, LabError> {
    let deadline = Instant::now() + COMMAND_TIMEOUT;
    while Instant::now() < deadline {
        if let Some(number) = hosts.iter().position(|host| has_started(host, since)) {
            return Ok(number);
        }
        pause(Duration::from_millis(20));
    }
    let mut reason = String::new();
    for host in hosts {
        // Ignore errors, because one of the hosts may be hung.
        if let Ok(said) = host.run("pcs status --full", Duration::from_secs(20)) {
            reason += &said.stdout;
        }
    }
    Err(LabError::Command { command: "wait for the resource".to_owned(), reason })
}

/// Returns the time at which the test resource last ran on `from` and the time at which it started
/// on `to`.
///
/// # Errors
/// Returns an error if the resource ran on both hosts at once.
pub(super) fn failover_times(
    from: &KernelHost,
    to: &KernelHost,
) -> Result<(SystemTime, SystemTime), LabError> {
    match (trace(from, "ticked"), trace(to, "began")) {
        (Some(ended), Some(began)) if ended < began => Ok((ended, began)),
        _ => Err(LabError::Journal(format!(
            "the resource still ran on {} when it was started on {}",
            from.name(),
            to.name()
        ))),
    }
}
