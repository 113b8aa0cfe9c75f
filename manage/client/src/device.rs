//! Reads the start of a storage device, where file systems have their superblocks.

use std::io::Read as _;
use std::os::unix::fs::FileTypeExt as _;
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::mpsc;
use std::time::Duration;

use pcs::shared_storage::HEAD_BYTES;

/// The time after which a device counts as unreadable. A disk that has lost its paths can block for
/// ever.
const READ_TIMEOUT: Duration = Duration::from_secs(3);

/// Returns the path and the first bytes of a device that is given as `mount` accepts it.
pub(crate) fn head(device: &str) -> Option<(String, Vec<u8>)> {
    let (sender, receiver) = mpsc::channel();
    let device = device.to_owned();
    std::thread::Builder::new().spawn(move || sender.send(read(&device))).ok()?;
    receiver.recv_timeout(READ_TIMEOUT).ok()?
}

fn read(device: &str) -> Option<(String, Vec<u8>)> {
    let path = match tag(device) {
        Some((name, value)) => find(name, value)?,
        None => device.starts_with('/').then(|| device.to_owned())?,
    };
    // Opening any other kind of file can have an effect, such as starting a watchdog.
    let kind = std::fs::metadata(&path).ok()?.file_type();
    if !kind.is_block_device() && !kind.is_file() {
        return None;
    }
    let mut head = Vec::new();
    std::fs::File::open(&path).ok()?.take(HEAD_BYTES as u64).read_to_end(&mut head).ok()?;
    Some((path, head))
}

/// Splits a device such as `-U 1234` or `LABEL=web` into the name of its tag and the value.
fn tag(device: &str) -> Option<(&'static str, &str)> {
    let forms = [
        ("UUID", ["UUID=", "--uuid=", "--uuid", "-U"]),
        ("LABEL", ["LABEL=", "--label=", "--label", "-L"]),
    ];
    forms.into_iter().find_map(|(name, prefixes)| {
        let value = prefixes.into_iter().find_map(|prefix| device.trim().strip_prefix(prefix))?;
        Some((name, value.trim().trim_matches('"')))
    })
}

/// Returns the path of the device that has a tag. Asks `blkid` if udev has made no link.
fn find(name: &str, value: &str) -> Option<String> {
    let link = format!("/dev/disk/by-{}/{value}", name.to_lowercase());
    if !value.contains('/') && Path::new(&link).exists() {
        return Some(link);
    }
    let mut blkid = Command::new("blkid");
    blkid.args(["-l", "-o", "device", "-t", &format!("{name}={value}")]).stdin(Stdio::null());
    let found = String::from_utf8(blkid.output().ok()?.stdout).ok()?;
    found.lines().next().map(str::to_owned)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_device_is_a_path_or_a_tag() {
        for device in ["-U 12-ab", "-U12-ab", "--uuid 12-ab", "UUID=12-ab", "UUID=\"12-ab\""] {
            assert_eq!(tag(device), Some(("UUID", "12-ab")), "{device}");
        }
        assert_eq!(tag("-L ours:web"), Some(("LABEL", "ours:web")));
        assert_eq!(tag("/dev/sdb"), None);
        assert_eq!(head("/dev/zero"), None);
    }
}
