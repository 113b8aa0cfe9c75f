//! The file from which a new daemon recovers the POSIX locks of the local node.
//!
//! After [`HEADER`], each entry is a tag byte and a body. The tag is [`RAW`] for a record as the
//! kernel has written it, and otherwise the length of an [`Entry`] in postcard's encoding. A zero
//! ends the journal. An append needs no system call, and a kill leaves it complete or invisible.

use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::sync::atomic::{Ordering, compiler_fence};

use super::mapping::Mapping;
use crate::core::plock::ledger::Entry;
use crate::core::plock::record::{RECORD_SIZE, Record};
use crate::shell::runtime_files;

/// The start of the file, with the version of its layout.
const HEADER: &[u8] = b"systole plocks 1\n";

const RAW: u8 = u8::MAX;

/// The most bytes that an entry can take, with its tag.
const ENTRY_MAX: usize = RAW as usize;

#[derive(Debug)]
pub(super) struct Journal {
    path: PathBuf,
    mapping: Mapping,
    /// The offset of the next tag. All bytes from there on are zero.
    end: usize,
}

impl Journal {
    /// Returns the entries of the journal at `path`, or none if there is no such file.
    pub(super) fn load(path: &Path) -> io::Result<Vec<Entry>> {
        let invalid = |reason| io::Error::new(io::ErrorKind::InvalidData, reason);
        let damaged = || invalid("the file is damaged; reboot this node");
        let bytes = match std::fs::read(path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
            result => result?,
        };
        let mut rest = bytes.strip_prefix(HEADER).ok_or_else(|| {
            invalid("another version has written the file; run that version, or reboot this node")
        })?;
        let mut entries = Vec::new();
        while let Some((&tag @ 1.., body)) = rest.split_first() {
            if tag == RAW {
                let (record, next) = body.split_first_chunk().ok_or_else(damaged)?;
                if *record == [0; RECORD_SIZE] {
                    break;
                }
                entries.push(Entry::Read(Record::from_bytes(record)));
                rest = next;
            } else {
                let (entry, next) = body.split_at_checked(tag.into()).ok_or_else(damaged)?;
                entries.push(postcard::from_bytes(entry).map_err(|_| damaged())?);
                rest = next;
            }
        }
        Ok(entries)
    }

    /// Replaces the journal at `path` atomically with one that holds `snapshot`.
    ///
    /// The free space is `spare` bytes more than the snapshot takes. So the cost of the next
    /// snapshot, divided among the entries before it, is constant.
    pub(super) fn create(
        path: &Path,
        snapshot: impl Iterator<Item = Entry>,
        spare: usize,
    ) -> io::Result<Self> {
        let mut bytes = HEADER.to_vec();
        for entry in snapshot {
            let mut buffer = [0; ENTRY_MAX];
            let length = encode(&entry, &mut buffer[1..])?;
            buffer[0] = length;
            bytes.extend_from_slice(&buffer[..=length.into()]);
        }
        path.parent().map_or(Ok(()), runtime_files::make)?;
        let (end, draft) = (bytes.len(), path.with_extension("new"));
        let mut mapping = Mapping::create(&draft, 2 * end + 2 * ENTRY_MAX + spare)?;
        mapping.bytes()[..end].copy_from_slice(&bytes);
        #[cfg(test)]
        super::tests::kernel::kill_point()?;
        std::fs::rename(&draft, path)?;
        Ok(Self { path: path.to_owned(), mapping, end })
    }

    pub(super) fn path(&self) -> &Path {
        &self.path
    }

    /// Returns `true` if `count` more entries fit. A new journal has room for two.
    pub(super) fn has_room(&mut self, count: usize) -> bool {
        self.mapping.bytes().len() - self.end >= count * ENTRY_MAX
    }

    /// Appends an entry, for which there must be room.
    pub(super) fn append(&mut self, entry: &Entry) -> io::Result<()> {
        let slot = &mut self.mapping.bytes()[self.end..][..ENTRY_MAX];
        let length = encode(entry, &mut slot[1..])?;
        #[cfg(test)]
        super::tests::kernel::kill_point()?;
        compiler_fence(Ordering::SeqCst);
        slot[0] = length;
        compiler_fence(Ordering::SeqCst);
        self.end += 1 + usize::from(length);
        Ok(())
    }

    /// Lets the kernel append its next request, for which there must be room. Returns `None` if it
    /// has none.
    pub(super) fn append_from(&mut self, device: &mut impl Read) -> io::Result<Option<Record>> {
        let slot = &mut self.mapping.bytes()[self.end..][..=RECORD_SIZE];
        // These stores also fault the pages in. A kill could abort a fault during the read, after
        // the kernel has dequeued the request.
        slot.fill(0);
        slot[0] = RAW;
        compiler_fence(Ordering::SeqCst);
        let result = device.read(&mut slot[1..]);
        match (result, slot.last_chunk()) {
            (Ok(RECORD_SIZE), Some(record)) => {
                self.end += 1 + RECORD_SIZE;
                Ok(Some(Record::from_bytes(record)))
            }
            (Ok(size), _) => {
                slot.fill(0);
                Err(io::Error::other(format!("a request has {size} bytes, not {RECORD_SIZE}")))
            }
            (Err(error), _) => match error.kind() {
                io::ErrorKind::WouldBlock | io::ErrorKind::Interrupted => {
                    slot[0] = 0;
                    Ok(None)
                }
                _ => Err(error),
            },
        }
    }
}

/// Writes the body of an entry to the start of `buffer`, and returns its length.
fn encode(entry: &Entry, buffer: &mut [u8]) -> io::Result<u8> {
    let body = postcard::to_slice(entry, buffer).map_err(io::Error::other)?;
    u8::try_from(body.len()).map_err(io::Error::other)
}
