//! The small disk on which a host keeps the cluster's state, so that a fault can fill it.

use std::fs;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::process::Command;

use lab::hosts::{LabError, io_error};

/// The size of the disk that holds a host's cluster state.
const DISK_MB: usize = 48;

/// Gives a host that is not up yet a small disk of its own for the cluster's state. It outlives the host's
/// losses of power.
pub(super) fn give_disk(lab: &Path, host: &str) -> Result<(), LabError> {
    let disk = disk_of(lab, host);
    fs::create_dir_all(&disk).map_err(io_error(format!("make {}", disk.display())))?;
    let size = format!("size={DISK_MB}m,mode=755");
    let mount =
        Command::new("mount").args(["-t", "tmpfs", "-o", &size, "none"]).arg(&disk).output();
    let mounted = mount.map_err(io_error("run mount"))?;
    if mounted.status.success() {
        return Ok(());
    }
    Err(LabError::Command {
        command: format!("mount -t tmpfs {}", disk.display()),
        reason: String::from_utf8_lossy(&mounted.stderr).trim().to_owned(),
    })
}

/// Keeps what is on the small disks, which go with the lab.
pub(super) fn keep_disk(lab: &Path, host: &str) {
    // it only helps to find out what went wrong
    let _copied = Command::new("cp")
        .arg("-a")
        .arg(disk_of(lab, host))
        .arg(lab.join(host).join("state"))
        .status();
}

/// Returns where a host has the cluster's state, seen from outside.
pub(super) fn disk_of(lab: &Path, host: &str) -> PathBuf {
    lab.join(host).join("own-var-lib-pacemaker")
}

/// Writes until nothing more fits.
pub(super) fn fill(file: &Path) -> io::Result<()> {
    let mut file = fs::File::create(file)?;
    for size in [1 << 20, 1 << 12] {
        let block = vec![0; size];
        for _ in 0..=(DISK_MB << 20) / size {
            match file.write_all(&block) {
                Err(error) if error.kind() == io::ErrorKind::StorageFull => break,
                written => written?,
            }
        }
    }
    Ok(())
}
