//! Installs test agents in an overlay mount that is visible only inside the lab.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::error::{LabError, io_error};

/// Adds the executable `name` to the directory `agents` for hosts that boot later. The overlay's
/// files are stored below `directory`.
pub(crate) fn add_agent(
    directory: &Path,
    agents: &str,
    name: &str,
    script: &str,
) -> Result<(), LabError> {
    let (upper, work) = (directory.join("upper"), directory.join("work"));
    // A machine without installed agents lacks the directory, so the overlay covers a parent.
    let agents = Path::new(agents);
    let covered = agents.ancestors().find(|parent| parent.is_dir()).unwrap_or(agents);
    let below: PathBuf = agents.components().skip(covered.components().count()).collect();
    let agent = upper.join(below).join(name);
    let agents = &*covered.to_string_lossy();
    for place in [agent.parent().unwrap_or(&upper), &work] {
        fs::create_dir_all(place).map_err(io_error(format!("make {}", place.display())))?;
    }
    fs::write(&agent, script).map_err(io_error(format!("write the agent {name}")))?;
    fs::set_permissions(&agent, fs::Permissions::from_mode(0o755))
        .map_err(io_error(format!("make the agent {name} executable")))?;
    let options =
        format!("lowerdir={agents},upperdir={},workdir={}", upper.display(), work.display());
    let mounted = Command::new("mount")
        .args(["-t", "overlay", "overlay", "-o", &options, agents])
        .output()
        .map_err(io_error("run mount"))?;
    if !mounted.status.success() {
        return Err(LabError::Command {
            command: format!("mount -t overlay -o {options} {agents}"),
            reason: String::from_utf8_lossy(&mounted.stderr).trim().to_owned(),
        });
    }
    Ok(())
}
