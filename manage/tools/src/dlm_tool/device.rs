//! `dlm_tool join` and `leave`: requests to the kernel's control device (`linux/dlm_device.h`).

use std::fs::{self, OpenOptions};
use std::io::{self, ErrorKind};

use model::Paths;
use nix::errno::Errno;

const CONTROL_DEVICE: &str = "/dev/dlm-control";

/// The major version of the device's interface.
const INTERFACE_VERSION: u32 = 6;
const CREATE_LOCKSPACE: u8 = 4;
const REMOVE_LOCKSPACE: u8 = 5;
/// The flag that removes a lockspace although it has locks. The kernel also counts the locks that
/// it manages for other nodes, so a removal needs this flag.
const FORCE_FREE: u32 = 2;
const NAME_BYTES_MAX: usize = 64;
/// The size of `struct dlm_write_request`.
const REQUEST_BYTES: usize = 120;

/// The reason why a lockspace was not joined or left.
#[derive(Debug, thiserror::Error)]
pub(super) enum DeviceError {
    #[error("a lockspace name must have 1 to {NAME_BYTES_MAX} bytes and no '/'")]
    Name,
    #[error("dlm_controld is not running; a resource of ocf:pacemaker:controld starts it")]
    NoDaemon,
    #[error("this node has no lockspace '{0}'")]
    Missing(String),
    #[error(
        "'{0}' belongs to a file system or an array; unmount the file system or stop the array"
    )]
    OfKernel(String),
    #[error("process {1} uses '{0}'; for a volume group run 'vgchange --lockstop'")]
    InUse(String, String),
    #[error("only root can join or leave a lockspace")]
    Denied,
    #[error(
        "the kernel refused the request: {0}; see 'pcs status' or the log of dlm_controld for \
         the reason"
    )]
    Refused(io::Error),
}

pub(super) fn join(paths: &Paths, name: &str) -> Result<(), DeviceError> {
    check_name(name)?;
    // The kernel counts joins, so a second one would need a second leave.
    if exists(paths, name) {
        return Ok(());
    }
    send(paths, &request(CREATE_LOCKSPACE, 0, 0, name))
}

pub(super) fn leave(paths: &Paths, name: &str) -> Result<(), DeviceError> {
    check_name(name)?;
    if !exists(paths, name) {
        return Err(DeviceError::Missing(name.to_owned()));
    }
    // Only the lockspaces of programs have a device. The file has the form `MAJOR:MINOR`.
    let number = fs::read_to_string(paths.at(&format!("/sys/class/misc/dlm_{name}/dev"))).ok();
    let minor = number.and_then(|number| number.trim().split_once(':')?.1.parse().ok());
    let minor = minor.ok_or_else(|| DeviceError::OfKernel(name.to_owned()))?;
    if let Some(pid) = user_of(paths, name) {
        return Err(DeviceError::InUse(name.to_owned(), pid));
    }
    send(paths, &request(REMOVE_LOCKSPACE, FORCE_FREE, minor, ""))
}

fn check_name(name: &str) -> Result<(), DeviceError> {
    let is_valid = (1..=NAME_BYTES_MAX).contains(&name.len())
        && !name.contains('/')
        && ![".", ".."].contains(&name);
    if is_valid { Ok(()) } else { Err(DeviceError::Name) }
}

fn exists(paths: &Paths, name: &str) -> bool {
    dlm::control::kernel_lockspaces(paths).is_ok_and(|all| all.iter().any(|known| known == name))
}

/// Returns the ID of a process that has opened the device of a lockspace.
fn user_of(paths: &Paths, name: &str) -> Option<String> {
    let devices = ["/dev", "/dev/misc"].map(|dir| paths.at(&format!("{dir}/dlm_{name}")));
    let has_opened = |process: &fs::DirEntry| {
        let mut files = fs::read_dir(process.path().join("fd")).into_iter().flatten().flatten();
        files.any(|file| fs::read_link(file.path()).is_ok_and(|path| devices.contains(&path)))
    };
    let process = fs::read_dir(paths.at("/proc")).ok()?.flatten().find(has_opened)?;
    process.file_name().into_string().ok()
}

fn request(command: u8, flags: u32, minor: u32, name: &str) -> Vec<u8> {
    let mut bytes = [INTERFACE_VERSION, 0, 0].map(u32::to_ne_bytes).concat();
    bytes.extend([command, u8::from(cfg!(target_pointer_width = "64")), 0, 0]);
    bytes.extend([flags, minor].map(u32::to_ne_bytes).concat());
    bytes.extend(name.as_bytes());
    bytes.resize(REQUEST_BYTES, 0);
    bytes
}

/// Sends a request and waits until the cluster has carried it out.
fn send(paths: &Paths, request: &[u8]) -> Result<(), DeviceError> {
    // The result of the write is a device number, not a count of bytes.
    let device = OpenOptions::new().read(true).write(true).open(paths.at(CONTROL_DEVICE));
    match device.and_then(|device| Ok(nix::unistd::write(device, request)?)) {
        Ok(_) => Ok(()),
        Err(error) if error.kind() == ErrorKind::PermissionDenied && !is_root() => {
            Err(DeviceError::Denied)
        }
        Err(error)
            if !dlm::control::is_running(paths)
                || error.raw_os_error().map(Errno::from_raw) == Some(Errno::EUNATCH) =>
        {
            Err(DeviceError::NoDaemon)
        }
        Err(error) => Err(DeviceError::Refused(error)),
    }
}

fn is_root() -> bool {
    nix::unistd::geteuid().is_root()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_unused_lockspace_of_a_program_can_be_left() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        let make = |directory: &str| fs::create_dir_all(paths.at(directory)).unwrap();
        assert!(matches!(leave(&paths, "../a"), Err(DeviceError::Name)));
        assert!(matches!(leave(&paths, "a"), Err(DeviceError::Missing(_))));
        crate::testing::add_lockspace(root.path(), "a");
        assert!(matches!(leave(&paths, "a"), Err(DeviceError::OfKernel(_))));

        ["/sys/class/misc/dlm_a", "/proc/7/fd", "/dev"].into_iter().for_each(make);
        fs::write(paths.at("/sys/class/misc/dlm_a/dev"), "10:121\n").unwrap();
        fs::write(paths.at(CONTROL_DEVICE), "").unwrap();
        std::os::unix::fs::symlink(paths.at("/dev/dlm_a"), paths.at("/proc/7/fd/3")).unwrap();
        assert!(matches!(leave(&paths, "a"), Err(DeviceError::InUse(_, pid)) if pid == "7"));

        fs::remove_file(paths.at("/proc/7/fd/3")).unwrap();
        leave(&paths, "a").unwrap();
        let sent = fs::read(paths.at(CONTROL_DEVICE)).unwrap();
        assert_eq!((sent[12], &sent[20..24]), (REMOVE_LOCKSPACE, &121_u32.to_ne_bytes()[..]));
    }
}
