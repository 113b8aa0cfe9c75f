//! The on-disk log: one file of frames (length, checksum, records), synced once per batch.
//!
//! A frame holds one batch, so batches are atomic. A batch with a complete state (a snapshot, a new
//! log or a reset) starts a new file. That file is written, synced and renamed before the old one
//! is removed, so the newest file is always complete.
//!
//! ```text
//! DIR/raft/lock                        held while a node daemon uses the log
//! DIR/raft/log-0000000000000007        the frames
//! DIR/raft/archive/0000000000000006-diverged-g2   a superseded log, kept for the operator
//! ```
//!
//! Each frame records how much of the file was synced when it was written. A bad frame is reported
//! as corruption if a later frame shows that it had been synced. Otherwise it is a torn write from
//! a power loss and is truncated.
//!
//! All calls block, so use a dedicated thread.

use std::fs::{File, OpenOptions};
use std::io::{self, Read as _, Write as _};
use std::os::unix::fs::{FileExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};
use std::time::Instant;

use exec::files::{self, Owner};
use nix::fcntl::{PosixFadviseAdvice, posix_fadvise};
use prost::Message as _;

use super::durable::{self, Inconsistent};
use super::record::{Base, Kind, Record};

/// The magic number at the start of each frame, "SyLg" in ASCII.
const MAGIC: u32 = 0x674c_7953;
/// The size of a frame header: magic, checksum, synced offset and length.
const HEADER_BYTES: usize = 4 + 4 + 8 + 8;
/// The space preallocated beyond the end of the log, so that a sync need not update the file size.
const RESERVE_BYTES: u64 = 1 << 20;
/// The maximum number of archived logs. The oldest is deleted first.
const ARCHIVES_MAX: usize = 16;

/// An error while opening the log.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    /// Another process holds the log's lock.
    #[error(
        "the configuration database in `{path}` is in use by another process: stop the other \
         `systole node` first"
    )]
    Locked {
        /// The log's directory.
        path: PathBuf,
    },
    /// A part of the log file that had already been synced to disk is corrupt.
    #[error(
        "the configuration database `{path}` is damaged at byte {offset} ({what}). If the other \
         nodes are healthy, move `{dir}` away and start again: this node then copies the database \
         from them. Otherwise restore the file from a backup"
    )]
    Damaged {
        /// The log file.
        path: PathBuf,
        /// The log's directory.
        dir: PathBuf,
        /// The offset of the bad frame.
        offset: u64,
        /// A description of the defect.
        what: String,
    },
    /// An I/O operation failed.
    #[error("cannot {what} `{path}`")]
    Io {
        /// The operation that failed.
        what: &'static str,
        path: PathBuf,
        #[source]
        source: io::Error,
    },
}

/// An error while writing a batch.
#[derive(Debug, thiserror::Error)]
pub enum AppendError {
    /// The disk is full. No part of the batch was kept.
    #[error(
        "no space is left for the configuration database `{path}`: free space on its file system; \
         this node then resumes automatically"
    )]
    Full { path: PathBuf },
    /// An I/O operation failed. No part of the batch was kept.
    #[error("cannot {what} `{path}`")]
    Io {
        /// The operation that failed.
        what: &'static str,
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    /// An earlier write failed, so this batch could leave a gap in the log.
    #[error(
        "the configuration database `{path}` could not be written earlier: restart this node to \
         read back what is on disk"
    )]
    EarlierWriteFailed { path: PathBuf },
    /// The first batch written to a new log does not contain a complete state (a `Base` record).
    #[error(
        "the configuration database in `{path}` must begin with a complete state, not with a \
         change"
    )]
    NoBase {
        /// The log's directory.
        path: PathBuf,
    },
}

/// The contents of the log when it was opened.
#[derive(Debug)]
pub struct Recovered {
    /// The stored state, or `None` if there is no log yet.
    pub state: Option<Base>,
    /// The torn write that was truncated, if any. The caller should log it.
    pub torn: Option<TornTail>,
}

/// A partly written end of the log file that was truncated after a power loss.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TornTail {
    pub path: PathBuf,
    /// The offset at which the file was truncated.
    pub offset: u64,
    /// The number of bytes removed. They contained no acknowledged data.
    pub bytes: u64,
}

impl std::fmt::Display for TornTail {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(
            f,
            "the last write to `{}` was interrupted by a crash: {} bytes after byte {} were \
             removed; they contained no acknowledged change",
            self.path.display(),
            self.bytes,
            self.offset
        )
    }
}

/// Statistics about a written batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Written {
    /// The duration of the write and sync in milliseconds, for `Event::PersistDone`.
    pub took_ms: u64,
    /// The number of bytes written.
    pub bytes: u64,
}

/// The number of the log file and the end of its last frame. Both are 0 if there is no log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Extent {
    pub number: u64,
    pub length: u64,
}

/// The on-disk log, open for appending.
#[derive(Debug)]
pub struct LogStore {
    dir: PathBuf,
    _lock: Lock,
    segment: Option<Segment>,
    number: u64,
    /// `true` if a write has failed. All later batches are rejected.
    has_failed: bool,
    restores: u64,
}

#[derive(Debug)]
struct Segment {
    file: File,
    path: PathBuf,
    /// The offset of the next frame.
    end: u64,
    /// The offset up to which the file is synced.
    synced: u64,
    /// The offset up to which space is preallocated.
    reserved: u64,
}

impl LogStore {
    /// Opens the log below `dir` (normally `/var/lib/pacemaker/cib`) and truncates any torn write.
    pub fn open(dir: &Path) -> Result<(Self, Recovered), OpenError> {
        Self::open_settled(dir, None)
    }

    /// Opens the log like [`Self::open`]. If the log still has the extent that [`Self::settle`]
    /// returned in this boot, nothing is written or synced.
    pub fn open_settled(
        dir: &Path,
        settled: Option<Extent>,
    ) -> Result<(Self, Recovered), OpenError> {
        let dir = dir.join("raft");
        files::make_directory(&dir, 0o700, Owner::Writer)
            .map_err(open_error("create the directory", &dir))?;
        let lock = lock(&dir)?;
        let mut store =
            Self { dir, _lock: lock, segment: None, number: 0, has_failed: false, restores: 0 };
        let recovered = store.load(settled)?;
        Ok((store, recovered))
    }

    /// Does the disk work of the next opening in advance: restores the log if it was deleted,
    /// truncates it after its last complete frame and syncs it. All later batches are rejected.
    pub fn settle(&mut self) -> Result<Extent, OpenError> {
        self.has_failed = true;
        if let Some(segment) = &self.segment {
            // An earlier attempt may have failed in its sync.
            segment.drop_cached_pages();
        }
        self.restore().map_err(io::Error::other).map_err(open_error("restore", &self.dir))?;
        if let Some(torn) = self.load(None)?.torn {
            tracing::debug!("{torn}");
        }
        files::sync_directory(&self.dir).map_err(open_error("sync the directory", &self.dir))?;
        Ok(self.extent())
    }

    /// Returns the current extent of the log.
    pub fn extent(&self) -> Extent {
        let extent = |segment: &Segment| Extent { number: self.number, length: segment.end };
        self.segment.as_ref().map(extent).unwrap_or_default()
    }

    /// Reads the newest log file, and removes older and temporary files.
    fn load(&mut self, settled: Option<Extent>) -> Result<Recovered, OpenError> {
        let (numbers, leftovers) =
            list(&self.dir).map_err(open_error("read the directory", &self.dir))?;
        for leftover in leftovers {
            // A temporary file that was never renamed is not part of the log.
            std::fs::remove_file(&leftover).map_err(open_error("remove", &leftover))?;
        }
        let Some((newest, older)) = numbers.split_last() else {
            return Ok(Recovered { state: None, torn: None });
        };
        self.number = *newest;
        let recovered = self.recover(*newest, settled)?;
        if !older.is_empty() {
            // The rename of the newest file may not be on disk yet.
            files::sync_directory(&self.dir)
                .map_err(open_error("sync the directory", &self.dir))?;
        }
        for number in older {
            let path = self.path(*number);
            std::fs::remove_file(&path).map_err(open_error("remove", &path))?;
        }
        Ok(recovered)
    }

    /// Reads the log below `dir` without locking or changing it. Returns `None` if there is none.
    pub fn peek(dir: &Path) -> io::Result<Option<Base>> {
        let dir = dir.join("raft");
        let numbers = if dir.try_exists()? { list(&dir)?.0 } else { Vec::new() };
        let Some(newest) = numbers.last() else { return Ok(None) };
        let bytes = std::fs::read(dir.join(Self::file_name(*newest)))?;
        Ok(Some(replay(&bytes).map_err(|damage| io::Error::other(damage.what))?.state))
    }

    fn file_name(number: u64) -> String {
        format!("log-{number:016}")
    }

    fn path(&self, number: u64) -> PathBuf {
        self.dir.join(Self::file_name(number))
    }

    fn recover(&mut self, number: u64, settled: Option<Extent>) -> Result<Recovered, OpenError> {
        let path = self.path(number);
        let io = |what| open_error(what, &path);
        let mut file = OpenOptions::new().read(true).write(true).open(&path).map_err(io("open"))?;
        let mut bytes = Vec::new();
        file.read_to_end(&mut bytes).map_err(io("read"))?;
        let Replayed { state, end, torn_bytes } = replay(&bytes).map_err(|damage| {
            let Damage { offset, what } = damage;
            OpenError::Damaged { path: path.clone(), dir: self.dir.clone(), offset, what }
        })?;
        let torn = torn_bytes.map(|bytes| TornTail { path: path.clone(), offset: end, bytes });
        if settled != Some(Extent { number, length: end }) || bytes.len() as u64 != end {
            // Truncate the file after the last complete frame. This also releases preallocated
            // space, which is allocated again when needed.
            file.set_len(end).map_err(io("shorten"))?;
            file.sync_all().map_err(io("sync"))?;
        }
        self.segment = Some(Segment { file, path, end, synced: end, reserved: end });
        Ok(Recovered { state: Some(state), torn })
    }

    /// Writes one batch and, if `sync` is `true`, waits until it is on disk.
    ///
    /// After an error, no part of the batch is kept, and all later batches are rejected until the
    /// log is reopened.
    pub fn append(&mut self, records: &[Record], sync: bool) -> Result<Written, AppendError> {
        if self.has_failed {
            let path = self.segment.as_ref().map_or(self.dir.clone(), |s| s.path.clone());
            return Err(AppendError::EarlierWriteFailed { path });
        }
        let written = self.restore().and_then(|()| self.write(records, sync));
        self.has_failed = written.is_err();
        written
    }

    /// Recreates the log file from the open descriptor if the file has been deleted.
    pub fn restore(&mut self) -> Result<(), AppendError> {
        let is_deleted = |segment: &&mut Segment| matches!(segment.path.try_exists(), Ok(false));
        let Some(segment) = self.segment.as_mut().filter(is_deleted) else { return Ok(()) };
        let (dir, temporary) = (&self.dir, segment.path.with_extension("tmp"));
        let mut bytes = vec![0; usize::try_from(segment.end).unwrap_or(usize::MAX)];
        let written = segment.file.read_exact_at(&mut bytes, 0).and_then(|()| {
            files::make_directory(dir.parent().unwrap_or(dir), 0o750, Owner::Cluster)?;
            files::make_directory(dir, 0o700, Owner::Writer)?;
            let file = write_new(&temporary, &bytes)?;
            std::fs::rename(&temporary, &segment.path)?;
            Ok(file)
        });
        if written.is_err() {
            // A partial copy would keep a full disk full.
            drop(std::fs::remove_file(&temporary));
        }
        segment.file =
            written.map_err(|source| append_error("write again", segment.path.clone(), source))?;
        (segment.synced, segment.reserved) = (segment.end, segment.end);
        // Take the lock again, in case the lock file was deleted too. If it was not, locking fails
        // harmlessly, because this process still holds the old lock.
        if let Ok(lock) = lock(dir) {
            self._lock = lock;
        }
        files::sync_directory(dir)
            .map_err(|source| append_error("sync the directory", dir.clone(), source))?;
        self.restores += 1;
        Ok(())
    }

    /// Returns how many times the log file was recreated after being deleted.
    pub fn restores(&self) -> u64 {
        self.restores
    }

    fn write(&mut self, records: &[Record], sync: bool) -> Result<Written, AppendError> {
        let start = Instant::now();
        for record in records {
            if let Some(Kind::Archive(archive)) = &record.kind {
                self.archive(&archive.name)?;
            }
        }
        let begins = records.iter().any(|record| matches!(record.kind, Some(Kind::Base(_))));
        let bytes = if begins { self.begin(records)? } else { self.extend(records, sync)? };
        let took_ms = u64::try_from(start.elapsed().as_millis()).unwrap_or(u64::MAX);
        Ok(Written { took_ms, bytes })
    }

    fn extend(&mut self, records: &[Record], sync: bool) -> Result<u64, AppendError> {
        let Some(segment) = &mut self.segment else {
            return Err(AppendError::NoBase { path: self.dir.clone() });
        };
        let frame = frame(records, segment.synced);
        let len = frame.len() as u64;
        segment.reserve(segment.end + len);
        if let Err(source) = segment.file.write_all_at(&frame, segment.end) {
            // Remove the partial frame. If that fails too, it is truncated at the next start.
            drop(segment.file.set_len(segment.end));
            return Err(append_error("write to", segment.path.clone(), source));
        }
        segment.end += len;
        if sync {
            if let Err(source) = segment.file.sync_data() {
                segment.drop_cached_pages();
                return Err(append_error("sync", segment.path.clone(), source));
            }
            segment.synced = segment.end;
        }
        Ok(len)
    }

    /// Starts a new log file with a batch that contains a complete state.
    fn begin(&mut self, records: &[Record]) -> Result<u64, AppendError> {
        let number = self.number + 1;
        let path = self.path(number);
        let temporary = path.with_extension("tmp");
        let frame = frame(records, 0);
        let written = write_new(&temporary, &frame).and_then(|file| {
            std::fs::rename(&temporary, &path)?;
            Ok(file)
        });
        let file = match written {
            Ok(file) => file,
            Err(source) => {
                // Remove the temporary file. If that fails, it is removed at the next start.
                drop(std::fs::remove_file(&temporary));
                return Err(append_error("write", temporary, source));
            }
        };
        // The rename has made the new file the newest, so switch to it even if the directory sync
        // fails.
        let old = self.segment.take();
        let end = frame.len() as u64;
        self.number = number;
        self.segment = Some(Segment { file, path, end, synced: end, reserved: end });
        files::sync_directory(&self.dir)
            .map_err(|source| append_error("sync the directory", self.dir.clone(), source))?;
        if let Some(old) = old
            && let Err(error) = std::fs::remove_file(&old.path)
        {
            tracing::warn!("cannot remove {} until the next start: {error}", old.path.display());
        }
        Ok(end)
    }

    /// Returns `true` if `bytes` can be written to the log's file system.
    ///
    /// Writes a test file, because quotas and reserved blocks make the reported free space
    /// unreliable.
    pub fn has_room_for(&self, bytes: u64) -> bool {
        let path = self.dir.join("room.tmp");
        let mut filler = io::repeat(0).take(bytes);
        let written = File::create(&path).and_then(|mut file| io::copy(&mut filler, &mut file));
        // Remove the test file. If that fails, it is removed at the next start.
        drop(std::fs::remove_file(&path));
        written.is_ok()
    }

    /// Hard-links the current log file into the archive directory.
    fn archive(&mut self, name: &str) -> Result<(), AppendError> {
        let Some(segment) = &self.segment else { return Ok(()) };
        let dir = self.dir.join("archive");
        let safe = |c: char| if c.is_ascii_alphanumeric() || c == '-' { c } else { '_' };
        let name: String = name.chars().map(safe).take(64).collect();
        let path = dir.join(format!("{:016}-{name}", self.number));
        let kept = files::make_directory(&dir, 0o700, Owner::Writer)
            .and_then(|()| match std::fs::hard_link(&segment.path, &path) {
                // The link already exists if the batch is being retried.
                Err(error) if error.kind() == io::ErrorKind::AlreadyExists => Ok(()),
                outcome => outcome,
            })
            .and_then(|()| files::sync_directory(&dir));
        kept.map_err(|source| append_error("keep a copy as", path.clone(), source))?;
        tracing::info!(
            "this node now uses the configuration database of the other nodes; its previous \
             database is saved in {}",
            path.display()
        );
        self.prune_archive(&dir);
        Ok(())
    }

    fn prune_archive(&self, dir: &Path) {
        let Ok(entries) = std::fs::read_dir(dir) else { return };
        let mut names: Vec<PathBuf> = entries.flatten().map(|entry| entry.path()).collect();
        names.sort();
        let surplus = names.len().saturating_sub(ARCHIVES_MAX);
        for oldest in &names[..surplus] {
            match std::fs::remove_file(oldest) {
                Ok(()) => {
                    tracing::warn!(
                        "removed {}, the oldest saved configuration database",
                        oldest.display()
                    );
                }
                Err(error) => {
                    tracing::warn!(
                        "cannot remove {}, the oldest saved configuration database: {error}",
                        oldest.display()
                    );
                }
            }
        }
    }
}

impl Segment {
    /// Drops the file's pages from the cache. After a failed sync, the kernel may mark unwritten
    /// pages as clean, and a restarted daemon must not read them.
    fn drop_cached_pages(&self) {
        posix_fadvise(&self.file, 0, 0, PosixFadviseAdvice::POSIX_FADV_DONTNEED).ok();
    }

    /// Preallocates space up to the offset `needed`, plus a margin. A failure is ignored because it
    /// only makes syncs slower.
    fn reserve(&mut self, needed: u64) {
        if needed <= self.reserved {
            return;
        }
        let target = needed + RESERVE_BYTES;
        let length = |bytes: u64| i64::try_from(bytes).unwrap_or(i64::MAX);
        let outcome = nix::fcntl::fallocate(
            &self.file,
            nix::fcntl::FallocateFlags::empty(),
            length(self.reserved),
            length(target - self.reserved),
        );
        if outcome.is_ok() {
            self.reserved = target;
        }
    }
}

fn open_error(what: &'static str, path: &Path) -> impl FnOnce(io::Error) -> OpenError + use<> {
    let path = path.to_owned();
    move |source| OpenError::Io { what, path, source }
}

fn append_error(what: &'static str, path: PathBuf, source: io::Error) -> AppendError {
    match source.kind() {
        io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => AppendError::Full { path },
        _ => AppendError::Io { what, path, source },
    }
}

/// The open lock file of a log.
#[derive(Debug)]
struct Lock(File);

impl Drop for Lock {
    fn drop(&mut self) {
        // Closing is not enough, because a forked child shares the lock until it calls `exec`. After
        // an error, the lock ends then.
        let _unlocked = self.0.unlock();
    }
}

fn lock(dir: &Path) -> Result<Lock, OpenError> {
    let path = dir.join("lock");
    let mut options = OpenOptions::new();
    let file = options.create(true).write(true).truncate(false).mode(0o600).open(&path);
    let file = file.map_err(|source| OpenError::Io { what: "open", path: path.clone(), source })?;
    match file.try_lock() {
        Ok(()) => Ok(Lock(file)),
        Err(std::fs::TryLockError::WouldBlock) => Err(OpenError::Locked { path: dir.to_owned() }),
        Err(std::fs::TryLockError::Error(source)) => {
            Err(OpenError::Io { what: "lock", path, source })
        }
    }
}

/// Returns the sorted numbers of the log files and the paths of leftover temporary files.
fn list(dir: &Path) -> io::Result<(Vec<u64>, Vec<PathBuf>)> {
    let (mut numbers, mut leftovers) = (Vec::new(), Vec::new());
    for entry in std::fs::read_dir(dir)? {
        let entry = entry?;
        let name = entry.file_name();
        let name = name.to_str().unwrap_or_default();
        if name.ends_with(".tmp") {
            leftovers.push(entry.path());
        } else if let Some(Ok(number)) = name.strip_prefix("log-").map(str::parse) {
            numbers.push(number);
        }
    }
    numbers.sort_unstable();
    Ok((numbers, leftovers))
}

fn write_new(path: &Path, bytes: &[u8]) -> io::Result<File> {
    let mut options = OpenOptions::new();
    // Use mode 0600, because the CIB may contain passwords.
    let mut file =
        options.mode(0o600).read(true).write(true).create(true).truncate(true).open(path)?;
    file.write_all(bytes)?;
    file.sync_all()?;
    Ok(file)
}

#[derive(Debug)]
struct Frame {
    records: Vec<Record>,
    /// The synced length of the file when this frame was written.
    synced: u64,
    end: usize,
}

/// The payload of a frame.
#[derive(Clone, PartialEq, prost::Message)]
struct Batch {
    #[prost(message, repeated, tag = "1")]
    records: Vec<Record>,
}

/// Returns the approximate size of a batch on disk, in bytes.
pub fn size_of(records: &[Record]) -> u64 {
    records.iter().map(|record| record.encoded_len() as u64).sum()
}

/// Encodes a batch as a frame. `synced` is the length of the file that is known to be on disk.
pub fn frame(records: &[Record], synced: u64) -> Vec<u8> {
    // Leave out `Archive` records. They are commands that are carried out before the write, and
    // need not be stored.
    let kept = |record: &&Record| !matches!(record.kind, Some(Kind::Archive(_)));
    let batch = Batch { records: records.iter().filter(kept).cloned().collect() };
    let payload = batch.encode_to_vec();
    let mut bytes = Vec::with_capacity(HEADER_BYTES + payload.len());
    bytes.extend(MAGIC.to_le_bytes());
    bytes.extend([0; 4]);
    bytes.extend(synced.to_le_bytes());
    bytes.extend((payload.len() as u64).to_le_bytes());
    bytes.extend(payload);
    let checksum = crc32fast::hash(&bytes[8..]);
    bytes[4..8].copy_from_slice(&checksum.to_le_bytes());
    bytes
}

/// The content of a log file.
#[derive(Debug)]
pub struct Replayed {
    /// The state after the last complete frame.
    pub state: Base,
    /// The offset at which the last complete frame ends.
    pub end: u64,
    /// The length of a half-written frame after `end`, if there is one.
    pub torn_bytes: Option<u64>,
}

/// Corruption in the synced part of a log file.
#[derive(Debug)]
pub struct Damage {
    /// The offset of the bad frame.
    pub offset: u64,
    /// A description of the defect.
    pub what: String,
}

/// Applies all frames of a log file.
pub fn replay(bytes: &[u8]) -> Result<Replayed, Damage> {
    let damaged = |offset: usize, what: String| Damage { offset: offset as u64, what };
    let mut state = None;
    let mut at = 0;
    let torn_bytes = loop {
        match read_frame(bytes, at) {
            Ok(Some(frame)) => {
                for record in frame.records {
                    durable::apply(&mut state, record)
                        .map_err(|error: Inconsistent| damaged(at, error.to_string()))?;
                }
                at = frame.end;
            }
            Ok(None) => break None,
            // Report corruption if the bad frame had been synced. The first frame always is,
            // because it is synced before the file gets its final name.
            Err(what) if at == 0 || was_synced(bytes, at) => {
                return Err(damaged(at, what.to_owned()));
            }
            Err(_) => {
                let zeros = bytes.iter().rev().take_while(|byte| **byte == 0).count();
                break Some((bytes.len() - zeros).saturating_sub(at) as u64);
            }
        }
    };
    let state = state.ok_or_else(|| damaged(0, "it is empty".to_owned()))?;
    Ok(Replayed { state, end: at as u64, torn_bytes })
}

/// Reads the frame at offset `at`. Returns `None` at the end of the file or if only preallocated
/// zeros follow.
fn read_frame(bytes: &[u8], at: usize) -> Result<Option<Frame>, &'static str> {
    let rest = bytes.get(at..).unwrap_or_default();
    if rest.iter().all(|byte| *byte == 0) {
        return Ok(None);
    }
    let field = |from: usize, to: usize| rest.get(from..to).ok_or("a frame header is truncated");
    let number = |from: usize| -> Result<u64, &'static str> {
        let mut wide = [0; 8];
        wide.copy_from_slice(field(from, from + 8)?);
        Ok(u64::from_le_bytes(wide))
    };
    if field(0, 4)? != MAGIC.to_le_bytes() {
        return Err("no frame begins here");
    }
    let checksum = field(4, 8)?;
    let synced = number(8)?;
    let length = usize::try_from(number(16)?).map_err(|_| "a frame is too long")?;
    let end = HEADER_BYTES.checked_add(length).ok_or("a frame is too long")?;
    let content = rest.get(8..end).ok_or("a frame is truncated")?;
    if checksum != crc32fast::hash(content).to_le_bytes() {
        return Err("a frame's checksum does not match");
    }
    let batch = Batch::decode(&rest[HEADER_BYTES..end]);
    let batch =
        batch.map_err(|_| "a frame cannot be decoded; was it written by a newer version?")?;
    Ok(Some(Frame { records: batch.records, synced, end: at + end }))
}

/// Returns `true` if a later valid frame shows that the offset `bad` had been synced.
fn was_synced(bytes: &[u8], bad: usize) -> bool {
    let magic = MAGIC.to_le_bytes();
    let mut at = bad + 1;
    while let Some(found) = bytes
        .get(at..)
        .and_then(|rest| rest.windows(magic.len()).position(|window| window == magic))
    {
        at += found;
        if let Ok(Some(frame)) = read_frame(bytes, at)
            && frame.synced > bad as u64
        {
            return true;
        }
        at += 1;
    }
    false
}

#[cfg(test)]
mod tests;
