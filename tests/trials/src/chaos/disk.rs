//! Gives each simulated host a small file system for its cluster state, so that a test can fill it.

use std::fs;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::process::Command;

use lab::{LabError, io_error};

/// The size of the disk that holds a host's cluster state.
const DISK_MB: usize = 48;

/// Mounts a small tmpfs for the cluster state of a host that has not booted yet. Its contents
/// survive the host's power losses.
pub(super) fn mount_disk(lab: &Path, host: &str) -> Result<(), LabError> {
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

/// Copies a host's cluster state out of its tmpfs, which disappears when the test's namespaces end.
pub(super) fn keep_disk(lab: &Path, host: &str) {
    // Ignore errors, because the copy is only a debugging aid.
    let _copied = Command::new("cp")
        .arg("-a")
        .arg(disk_of(lab, host))
        .arg(lab.join(host).join("state"))
        .status();
}

/// Returns the path of a host's state directory as seen from outside the host.
pub(super) fn disk_of(lab: &Path, host: &str) -> PathBuf {
    lab.join(host).join("own-var-lib-pacemaker")
}

/// Writes to `file` until the file system is full.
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
