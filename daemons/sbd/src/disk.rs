//! Reads and writes whole sectors of a shared disk, bypassing the page cache.

use std::ffi::OsString;
use std::fs::{File, OpenOptions};
use std::io;
use std::os::fd::AsRawFd as _;
use std::os::unix::fs::{FileExt as _, FileTypeExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, mpsc};
use std::thread;
use std::time::Duration;

use nix::libc::{O_DIRECT, O_SYNC};

use crate::layout::Message;

/// The time after which an unresponsive disk is considered lost.
const IO_TIMEOUT: Duration = Duration::from_secs(3);

/// An environment variable for tests. If it is set, regular files are accepted as disks, and its
/// value is their sector size.
pub const FILES_VARIABLE: &str = "SYSTOLE_SBD_FILES";

/// An error from accessing an sbd disk.
#[derive(Debug, thiserror::Error)]
pub enum DiskError {
    #[error("failed to open {path}")]
    Open {
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    #[error("{path} is not a block device")]
    NoBlockDevice { path: PathBuf },
    #[error("failed to {verb} sector {sector} of {path}")]
    Sector {
        verb: &'static str,
        sector: u64,
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    #[error("{path} has not answered for {} s", IO_TIMEOUT.as_secs())]
    TimedOut { path: PathBuf },
    #[error("{path} has no sbd header; 'sbd -d {path} create' overwrites the disk with one")]
    NoHeader { path: PathBuf },
    #[error("the header of {path} is for sectors of {header} bytes, and the disk has {disk}")]
    SectorSize { path: PathBuf, header: u32, disk: u32 },
    #[error(
        "the msgwait of {path} ({msgwait} s) is too short for a node to reset itself; create the \
         disk again with a longer msgwait"
    )]
    MsgwaitTooShort { path: PathBuf, msgwait: u32 },
    #[error("all slots of {path} are taken")]
    Full { path: PathBuf },
    #[error("{path} has no slot for {node}; create one: sbd -d {path} allocate {node}")]
    NoSlot { path: PathBuf, node: String },
    #[error(
        "{node} has not yet acted on the message '{message}' from {sender} on {path}; if {node} is \
         off and stays off, run: sbd -d {path} message {node} clear"
    )]
    Unread { path: PathBuf, node: String, message: Message, sender: String },
    #[error("a message written to {path} was not there when it was read back: check the disk")]
    WriteLost { path: PathBuf },
    #[error("the header of {path}, or this node's slot there, has changed")]
    Changed { path: PathBuf },
    #[error(
        "this node was fenced through {path}, and SBD_STARTMODE=clean keeps it from starting. \
         When you know the cause, run: sbd -d {path} message {node} clear"
    )]
    WasFenced { path: PathBuf, node: String },
}

/// A flag that is set while a disk request is in progress, even if the request has timed out.
pub(crate) type IsBusy = Arc<AtomicBool>;

/// An open disk.
#[derive(Debug)]
pub struct Disk {
    path: PathBuf,
    file: Arc<File>,
    sector_size: u32,
    is_busy: IsBusy,
}

impl Disk {
    /// Opens a block device.
    ///
    /// # Errors
    /// Returns an error if the device is missing, is not a block device, or does not respond.
    pub fn open(path: &Path) -> Result<Self, DiskError> {
        Self::open_again(path, &IsBusy::default())
    }

    /// Opens a block device, unless an earlier request to it is still hanging. This keeps hanging
    /// requests from piling up, as each one holds a thread and a file descriptor.
    ///
    /// # Errors
    /// Returns an error if the device is missing, is not a block device, or does not respond.
    pub(crate) fn open_again(path: &Path, is_busy: &IsBusy) -> Result<Self, DiskError> {
        let files = std::env::var_os(FILES_VARIABLE);
        Self::open_as(path, files.and_then(|size| parse_sector_size(&size)), is_busy)
    }

    /// Opens a disk. If `size_of_files` gives a sector size, `path` may be a regular file.
    ///
    /// # Errors
    /// Returns an error if the path is missing, is not a disk, or does not respond.
    pub fn open_with(path: &Path, size_of_files: Option<u32>) -> Result<Self, DiskError> {
        Self::open_as(path, size_of_files, &IsBusy::default())
    }

    fn open_as(
        path: &Path,
        size_of_files: Option<u32>,
        is_busy: &IsBusy,
    ) -> Result<Self, DiskError> {
        let owned = path.to_owned();
        let opened = run_with_timeout(is_busy, move || {
            let mut options = OpenOptions::new();
            options.read(true).write(true);
            let is_file = owned.metadata()?.is_file() && size_of_files.is_some();
            let flags = if is_file { O_SYNC } else { O_SYNC | O_DIRECT };
            let file = options.custom_flags(flags).open(&owned)?;
            let size =
                if is_file { size_of_files } else { rustix::fs::ioctl_blksszget(&file).ok() };
            Ok((file, size))
        });
        let (file, size) = match opened {
            Some(Ok(opened)) => opened,
            Some(Err(source)) => return Err(DiskError::Open { path: path.to_owned(), source }),
            None => return Err(DiskError::TimedOut { path: path.to_owned() }),
        };
        let sector_size = size.ok_or_else(|| DiskError::NoBlockDevice { path: path.to_owned() })?;
        Ok(Self {
            path: path.to_owned(),
            file: Arc::new(file),
            sector_size,
            is_busy: Arc::clone(is_busy),
        })
    }

    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Returns the size of a sector in bytes.
    pub fn sector_size(&self) -> u32 {
        self.sector_size
    }

    /// Returns the raw file descriptor.
    pub fn descriptor(&self) -> i32 {
        self.file.as_raw_fd()
    }

    /// Reads a sector.
    ///
    /// # Errors
    /// Returns an error if the read fails or times out.
    pub fn read(&self, sector: u64) -> Result<Vec<u8>, DiskError> {
        let (file, size) = (Arc::clone(&self.file), self.sector_size);
        self.transfer("read", sector, move || {
            let mut buffer = Aligned::new(size);
            file.read_exact_at(buffer.bytes(), sector * u64::from(size))?;
            Ok(buffer.bytes().to_vec())
        })
    }

    /// Writes `bytes` to a sector, padded with zeros.
    ///
    /// # Errors
    /// Returns an error if the write fails or times out.
    pub fn write(&self, sector: u64, bytes: &[u8]) -> Result<(), DiskError> {
        let (file, size) = (Arc::clone(&self.file), self.sector_size);
        let mut buffer = Aligned::new(size);
        for (to, from) in buffer.bytes().iter_mut().zip(bytes) {
            *to = *from;
        }
        self.transfer("write", sector, move || {
            file.write_all_at(buffer.bytes(), sector * u64::from(size))
        })
    }

    fn transfer<T: Send + 'static>(
        &self,
        verb: &'static str,
        sector: u64,
        work: impl FnOnce() -> io::Result<T> + Send + 'static,
    ) -> Result<T, DiskError> {
        match run_with_timeout(&self.is_busy, work) {
            Some(result) => result.map_err(|source| {
                let path = self.path.clone();
                DiskError::Sector { verb, sector, path, source }
            }),
            None => Err(DiskError::TimedOut { path: self.path.clone() }),
        }
    }
}

/// Returns `true` if `path` is a disk. Does not open it.
pub fn is_disk(path: &Path) -> bool {
    let Ok(found) = path.metadata() else { return false };
    let is_test = found.is_file() && std::env::var_os(FILES_VARIABLE).is_some();
    found.file_type().is_block_device() || is_test
}

fn parse_sector_size(text: &OsString) -> Option<u32> {
    text.to_str()?.parse().ok().filter(|size| matches!(size, 512 | 4096))
}

/// Runs `work` on a separate thread. Returns `None` if it times out or if an earlier request still
/// hangs.
fn run_with_timeout<T: Send + 'static>(
    is_busy: &IsBusy,
    work: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> Option<io::Result<T>> {
    if is_busy.swap(true, Ordering::AcqRel) {
        return None;
    }
    let (send, receive) = mpsc::sync_channel(1);
    let done = Arc::clone(is_busy);
    let worker = thread::Builder::new().name("sbd-disk".to_owned()).spawn(move || {
        let result = work();
        done.store(false, Ordering::Release);
        // Ignore a send error, which means that the caller has timed out.
        let _told = send.send(result);
    });
    if let Err(error) = worker {
        is_busy.store(false, Ordering::Release);
        return Some(Err(error));
    }
    receive.recv_timeout(IO_TIMEOUT).ok()
}

/// A buffer that is aligned to the sector size, as `O_DIRECT` requires.
struct Aligned {
    room: Vec<u8>,
    size: usize,
}

impl Aligned {
    fn new(size: u32) -> Self {
        // The conversion cannot fail, because `usize` has at least 32 bits on all supported
        // platforms.
        let size = usize::try_from(size).unwrap_or(0);
        Self { room: vec![0; 2 * size], size }
    }

    fn bytes(&mut self) -> &mut [u8] {
        let start = self.room.as_ptr().align_offset(self.size.max(1));
        &mut self.room[start..start + self.size]
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::Ordering;

    use super::{Disk, DiskError, IsBusy};

    #[test]
    fn a_sector_is_written_whole_and_read_back() {
        let directory = tempfile::tempdir_in("/dev/shm").expect("a directory in memory");
        let path = directory.path().join("disk");
        std::fs::write(&path, vec![7; 4 * 4096]).expect("a file");
        let disk = Disk::open_with(&path, Some(4096)).expect("a disk");
        disk.write(1, b"abc").expect("written");
        let sector = disk.read(1).expect("read");
        assert_eq!((sector.len(), &sector[..4]), (4096, &b"abc\0"[..]));
        assert_eq!(disk.read(2).expect("read")[0], 7);
        assert!(matches!(disk.read(4), Err(DiskError::Sector { verb: "read", sector: 4, .. })));
    }

    #[test]
    fn a_disk_is_not_opened_again_while_a_request_hangs() {
        let directory = tempfile::tempdir_in("/dev/shm").expect("a directory in memory");
        let path = directory.path().join("disk");
        std::fs::write(&path, vec![0; 4096]).expect("a file");
        let is_busy = IsBusy::default();
        let open = || Disk::open_as(&path, Some(512), &is_busy);
        let disk = open().expect("a disk");
        let (answer, answers) = std::sync::mpsc::channel::<()>();
        let request = disk.transfer("read", 0, move || {
            // Simulates a disk that hangs.
            let _answered = answers.recv();
            Ok(())
        });
        assert!(matches!(request, Err(DiskError::TimedOut { .. })));
        drop(disk);
        assert!(matches!(open(), Err(DiskError::TimedOut { .. })), "it would hang, too");
        drop(answer);
        while is_busy.load(Ordering::Acquire) {
            std::thread::yield_now();
        }
        open().expect("it answers again");
    }

    #[test]
    fn a_plain_file_is_no_disk() {
        let file = tempfile::NamedTempFile::new().expect("a file");
        let refused = Disk::open_with(file.path(), None).expect_err("refused");
        assert!(
            matches!(refused, DiskError::NoBlockDevice { .. } | DiskError::Open { .. }),
            "{refused}"
        );
    }
}
