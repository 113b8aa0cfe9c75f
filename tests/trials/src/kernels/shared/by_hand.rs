//! Keeps the hosts running, and lets a person control them with a script.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use nix::fcntl::{Flock, FlockArg};

use super::testbed::Testbed;
use crate::kernels::POLL_INTERVAL;
use lab::console::{out, pause};
use lab::{LabError, Partition, io_error};

/// Executes the requests of the script `control` until it asks for the end.
pub(super) fn serve(testbed: &mut Testbed) -> Result<(), LabError> {
    let directory = lab::enter::directory();
    let (script, request) = (directory.join("control"), directory.join("request"));
    fs::write(&script, include_str!("control.sh"))
        .and_then(|()| fs::set_permissions(&script, PermissionsExt::from_mode(0o755)))
        .map_err(io_error(format!("write {}", script.display())))?;
    let file = fs::File::open(&script).map_err(io_error("open the script"))?;
    // The script takes a free lock as the sign that this process has ended.
    let _lock = Flock::lock(file, FlockArg::LockExclusive)
        .map_err(|(_, errno)| io_error("lock the script")(errno.into()))?;
    out(&format!("the hosts are ready; run {} for the commands", script.display()));
    let mut partition: Option<Partition> = None;
    loop {
        pause(POLL_INTERVAL);
        let Ok(text) = fs::read_to_string(&request) else { continue };
        let (action, name) = text.trim().split_once(' ').unwrap_or((text.trim(), ""));
        match (action, testbed.hosts.iter().position(|host| host.name() == name)) {
            ("off", Some(host)) => testbed.hosts[host].power_off(),
            ("on", Some(host)) if testbed.hosts[host].is_off() => {
                let former = testbed.hosts[host].boot_id();
                testbed.switch_on(host)?;
                testbed.hosts[host].wait_for_boot(former.as_deref())?;
            }
            ("isolate" | "heal", host) => {
                partition.take().map(|partition| partition.end()).transpose()?;
                partition = host.map(|host| testbed.isolate(host)).transpose()?;
            }
            _ => {}
        }
        fs::remove_file(&request).map_err(io_error("remove a request"))?;
        if action == "end" {
            return Ok(());
        }
    }
}
