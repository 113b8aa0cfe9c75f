//! A resource whose traces lie outside the hosts, and tell when it ran on which: `systemd:tick`.

use std::fs;
use std::path::Path;
use std::time::{Duration, Instant, SystemTime};

use super::{KernelHost, PATIENCE, must};
use lab::cluster::PASSWORD;
use lab::face::pause;
use lab::hosts::{LabError, io_error};

/// Makes a host ready for the lab's cluster-to-be.
const INSTALL: &str = "\
set -e
dpkg --force-depends -i /lab/systole.deb
printf '%s\\n' '[Service]' 'ExecStart=/bin/sh /lab/tick.sh' > /etc/systemd/system/tick.service
systemctl daemon-reload
printf '@PASSWORD@\\n@PASSWORD@\\n' | pcs pcsd passwd";

/// The time of a new file is that of its making. A file that is written again gets the time at which the host's
/// kernel passes the text on, seconds later.
const TICK: &str = "\
mark() { : > /lab/new-$1 && mv /lab/new-$1 /lab/$1; }
mark began
while :; do
    mark ticked
    sleep 0.1
done";

/// Installs the package and the resource on a host.
pub(super) fn install(host: &mut KernelHost, package: &Path) -> Result<(), LabError> {
    let copied = fs::copy(package, host.shared().join("systole.deb"));
    copied.map_err(io_error("give the package to a host"))?;
    let written = fs::write(host.shared().join("tick.sh"), TICK);
    written.map_err(io_error("give the resource to a host"))?;
    must(host, &INSTALL.replace("@PASSWORD@", PASSWORD)).map(drop)
}

/// Returns when the resource left a trace on a host.
fn trace(host: &KernelHost, kind: &str) -> Option<SystemTime> {
    fs::metadata(host.shared().join(kind)).and_then(|found| found.modified()).ok()
}

/// Waits until the resource has begun somewhere after that time, and returns where.
pub(super) fn home(hosts: &mut [KernelHost], since: SystemTime) -> Result<usize, LabError> {
    let deadline = Instant::now() + PATIENCE;
    while Instant::now() < deadline {
        let began = |host: &KernelHost| trace(host, "began").is_some_and(|at| at > since);
        if let Some(number) = hosts.iter().position(began) {
            return Ok(number);
        }
        pause(Duration::from_millis(20));
    }
    let mut reason = String::new();
    for host in hosts {
        // one of them may be the one that hangs
        if let Ok(said) = host.run("pcs status --full", Duration::from_secs(20)) {
            reason += &said.stdout;
        }
    }
    Err(LabError::Command { command: "wait for the resource".to_owned(), reason })
}

/// Returns when the resource was last seen on one host, and when it began on the next.
///
/// # Errors
/// It ran on both at once.
pub(super) fn change(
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
