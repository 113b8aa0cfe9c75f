//! Refreshes a volume on this host.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Read as _, Seek as _};
use std::process::{Command, Stdio};

use rustix::fs::{MemfdFlags, memfd_create};

use model::Paths;

use crate::core::refresh::{Outcome, Refresh, Volume};
use crate::shell::error::{cannot, file_error};

/// The number of bytes of LVM's messages that a failure quotes.
const REASON_MAX: u64 = 400;

/// Returns the sectors of each volume that is active on this host.
pub(super) fn sizes(paths: &Paths) -> io::Result<BTreeMap<Volume, u64>> {
    let measure = |device: fs::DirEntry| {
        // A device can disappear at any time.
        let read = |file: &str| fs::read_to_string(device.path().join(file)).ok();
        let volume = Volume::from_device_name(read("dm/name")?.trim_end())?;
        let sectors: u64 = read("size")?.trim_end().parse().ok()?;
        // LVM is still activating an empty device, and a refresh would interfere with that.
        (sectors > 0).then_some((volume, sectors))
    };
    let directory = paths.at("/sys/block");
    let devices = fs::read_dir(&directory).and_then(Iterator::collect::<io::Result<Vec<_>>>);
    let devices = devices.map_err(|error| file_error("list", &directory, error))?;
    Ok(devices.into_iter().filter_map(measure).collect())
}

/// Returns the size of a volume in sectors, or `None` if it is not active on this host.
pub(crate) fn sectors(paths: &Paths, volume: &Volume) -> io::Result<Option<u64>> {
    Ok(sizes(paths)?.remove(volume))
}

/// Refreshes the volume if it is active and needs that. Blocks for as long as LVM runs.
pub(super) fn run(paths: &Paths, refresh: &Refresh) -> Outcome {
    try_run(paths, refresh).unwrap_or_else(|error| Outcome::Failed(error.to_string()))
}

fn try_run(paths: &Paths, Refresh { volume, sectors: wanted }: &Refresh) -> io::Result<Outcome> {
    let Some(before) = sectors(paths, volume)? else { return Ok(Outcome::Inactive) };
    if wanted.is_some_and(|wanted| before >= wanted) {
        return Ok(Outcome::Refreshed);
    }
    lvchange(paths, volume)?;
    Ok(match (sectors(paths, volume)?, *wanted) {
        (None, _) => Outcome::Inactive,
        (Some(after), Some(wanted)) if after < wanted => {
            Outcome::Failed(format!("it has {after} instead of {wanted} sectors after a refresh"))
        }
        (Some(_), _) => Outcome::Refreshed,
    })
}

/// Runs `lvchange --refresh`.
///
/// The requesting node may hold the group's lock, so this takes none. `--partial` is left out:
/// it would map a disk that this host cannot see to I/O errors, and report success.
///
/// The timeout of a request does not kill LVM, because that could leave the volume suspended. For
/// the same reason its messages go to a file, which outlives the worker as a pipe would not.
fn lvchange(paths: &Paths, volume: &Volume) -> io::Result<()> {
    let programs = ["/usr/sbin/lvm", "/sbin/lvm"].map(|program| paths.at(program));
    let program = programs.iter().find(|program| program.exists());
    let program = program.ok_or_else(|| io::Error::other("lvm is not installed"))?;
    let mut messages = File::from(memfd_create("lvchange", MemfdFlags::CLOEXEC)?);
    let mut command = Command::new(program);
    command.args(["lvchange", "--refresh", "--nolocking"]).arg(volume.to_string());
    command.env_clear().env("PATH", "/usr/sbin:/usr/bin:/sbin:/bin");
    command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(messages.try_clone()?);
    let status = command.status().map_err(cannot("run lvm"))?;
    if status.success() {
        return Ok(());
    }
    let mut bytes = Vec::new();
    messages.rewind()?;
    messages.take(REASON_MAX).read_to_end(&mut bytes)?;
    let text = String::from_utf8_lossy(&bytes).replace(char::is_control, " ");
    let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
    Err(io::Error::other(format!("lvchange ended with {status}: {text}")))
}
