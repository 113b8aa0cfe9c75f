//! Installs the packages of services that the simulated hosts run, without starting the services on
//! this machine.

use std::path::Path;
use std::process::Command;

use lab::{LabError, io_error};

/// The hook that package scripts consult before they start a service.
const POLICY: &str = "/usr/sbin/policy-rc.d";

/// Installs the packages that are missing.
///
/// # Errors
/// Returns an error if `apt-get` fails.
pub(crate) fn install(packages: &[&str]) -> Result<(), LabError> {
    let missing: Vec<&str> = packages.iter().copied().filter(|name| !is_installed(name)).collect();
    if missing.is_empty() {
        return Ok(());
    }
    lab::console::note(&format!("apt-get install {}", missing.join(" ")));
    let has_policy = Path::new(POLICY).exists();
    if !has_policy {
        write_policy().map_err(io_error(format!("write {POLICY}")))?;
    }
    let done = apt(&["update", "-qq"]).and_then(|()| {
        let options = ["install", "-y", "-qq", "--no-install-recommends"];
        apt(&[options.as_slice(), missing.as_slice()].concat())
    });
    if !has_policy {
        std::fs::remove_file(POLICY).map_err(io_error(format!("remove {POLICY}")))?;
    }
    done
}

fn is_installed(package: &str) -> bool {
    let asked = Command::new("dpkg-query").args(["-W", "-f=${db:Status-Status}", package]).output();
    asked.is_ok_and(|output| output.stdout == b"installed")
}

/// Writes a `policy-rc.d` that forbids starting any service.
fn write_policy() -> std::io::Result<()> {
    use std::os::unix::fs::PermissionsExt as _;
    std::fs::write(POLICY, "#!/bin/sh\nexit 101\n")?;
    std::fs::set_permissions(POLICY, std::fs::Permissions::from_mode(0o755))
}

fn apt(words: &[&str]) -> Result<(), LabError> {
    let mut command = Command::new("apt-get");
    let done = command.args(words).env("DEBIAN_FRONTEND", "noninteractive").output();
    let done = done.map_err(io_error("run apt-get"))?;
    if done.status.success() {
        return Ok(());
    }
    Err(LabError::Command {
        command: format!("apt-get {}", words.join(" ")),
        reason: String::from_utf8_lossy(&done.stderr).trim().to_owned(),
    })
}
