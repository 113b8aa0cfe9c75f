//! Serves `/dev/dlm_plock`, through which the kernel asks for POSIX locks.
//!
//! The kernel hands out each request once and then waits for its answer. So requests are read
//! directly into a journal that survives a kill of the daemon. After any error, the daemon must
//! exit.

mod journal;
mod mapping;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::fs::{File, OpenOptions};
use std::io::{self, Read, Write};
use std::os::fd::{AsFd, BorrowedFd};
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;

use model::NodeId;

use crate::core::plock::ledger::Entry;
use crate::core::plock::{Listed, Locks, Output};
use journal::Journal;

/// The name of the journal in the state directory.
const JOURNAL: &str = "plocks";

/// The least free space in a new journal, in bytes. It lasts for about 3,000 requests.
const SPARE: usize = 256 * 1024;

/// The POSIX locks of all lockspaces on this node.
#[derive(Debug)]
pub(super) struct Plocks<D = File> {
    device: D,
    locks: Locks,
    journal: Journal,
    spare: usize,
}

impl Plocks {
    /// Opens the device, and continues from the journal in `state_dir` if there is one.
    ///
    /// The directory must survive a restart of the daemon but not a reboot, and only one process
    /// may use it at a time.
    pub(super) fn open(state_dir: &Path, device: &Path) -> io::Result<Self> {
        let mut options = OpenOptions::new();
        options.read(true).write(true).custom_flags(nix::libc::O_NONBLOCK);
        let device = options.open(device).map_err(|error| with_path(device, &error))?;
        Self::with_device(state_dir, device, SPARE)
    }
}

/// Fails if the journal is missing although the kernel has the lockspaces `joined`. Their programs
/// may hold locks that a new journal would grant a second time.
pub(super) fn require_journal(state_dir: &Path, joined: &[String]) -> io::Result<()> {
    let path = state_dir.join(JOURNAL);
    if joined.is_empty() || path.exists() {
        return Ok(());
    }
    Err(io::Error::other(format!(
        "cannot take over the kernel's lockspaces {}: {} with their POSIX locks was removed; \
         reboot this node",
        joined.join(", "),
        path.display()
    )))
}

impl AsFd for Plocks {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.device.as_fd()
    }
}

impl<D: Read + Write> Plocks<D> {
    fn with_device(state_dir: &Path, device: D, spare: usize) -> io::Result<Self> {
        let path = state_dir.join(JOURNAL);
        let failed = |error| with_path(&path, &error);
        let locks = Locks::recover(Journal::load(&path).map_err(failed)?);
        for answer in locks.doubtful() {
            tracing::warn!(
                "dlm_controld was killed while it answered a request for a POSIX lock on inode {} \
                 in lockspace {:#010x}, and assumes that the answer arrived. If the kernel now \
                 logs a warning in dev_write, restart the programs that lock files there",
                answer.inode,
                answer.lockspace,
            );
        }
        let journal = Journal::create(&path, locks.snapshot(), spare).map_err(failed)?;
        let mut plocks = Self { device, locks, journal, spare };
        plocks.commit()?;
        Ok(plocks)
    }

    /// Names the lockspaces that the kernel has, and releases all others. Call this before the
    /// first [`read_device`](Self::read_device).
    pub(super) fn set_known(&mut self, ids: &BTreeSet<u32>) -> io::Result<()> {
        self.locks.set_known(ids);
        self.commit()
    }

    /// Handles the kernel's next request, if there is one.
    pub(super) fn read_device(&mut self) -> io::Result<()> {
        self.reserve(1)?;
        if let Some(record) = self.journal.append_from(&mut self.device)? {
            self.locks.read(record);
        }
        self.commit()
    }

    /// Holds back the requests of a lockspace until its next start. This also makes a new
    /// lockspace known.
    pub(super) fn stopped(&mut self, id: u32) {
        self.locks.stopped(id);
    }

    /// Begins a change that no earlier process on this node has started. `members` begins with the
    /// oldest member.
    pub(super) fn started(
        &mut self,
        id: u32,
        change: u64,
        me: NodeId,
        members: &[NodeId],
    ) -> io::Result<()> {
        self.locks.started(id, change, me, members);
        self.commit()
    }

    /// Forgets the locks of a lockspace, and fails its requests.
    pub(super) fn released(&mut self, id: u32) -> io::Result<()> {
        self.locks.released(id);
        self.commit()
    }

    /// Handles the text of an [`Output::Send`] from another node.
    pub(super) fn receive(&mut self, from: NodeId, text: &str) -> io::Result<()> {
        if let Err(error) = self.locks.receive(from, text) {
            tracing::error!("a message about POSIX locks from node {from} is ignored: {error}");
        }
        self.commit()
    }

    /// Returns the outputs since the last call, with as few messages as possible.
    pub(super) fn take_outputs(&mut self) -> Vec<Output> {
        self.locks.take_outputs()
    }

    /// Lists the granted and the requested locks of this node.
    pub(super) fn dump(&self) -> Vec<Listed> {
        self.locks.dump()
    }

    /// Writes the journal again if it was deleted. Returns `true` if it was.
    pub(super) fn restore(&mut self) -> io::Result<bool> {
        if self.journal.path().exists() {
            return Ok(false);
        }
        self.store()?;
        self.compact().map(|()| true)
    }

    /// Stores the new entries, and writes all answers that are due.
    fn commit(&mut self) -> io::Result<()> {
        self.store()?;
        while let Some((id, answer)) = self.locks.next_answer() {
            let bytes = answer.to_bytes();
            self.reserve(2)?;
            self.journal.append(&Entry::Answering(id))?;
            self.device.write_all(&bytes)?;
            self.locks.answered(id);
            self.store()?;
        }
        Ok(())
    }

    fn store(&mut self) -> io::Result<()> {
        for entry in self.locks.take_entries() {
            if !self.journal.has_room(1) {
                // The snapshot includes the effects of the remaining entries.
                return self.compact();
            }
            self.journal.append(&entry)?;
        }
        Ok(())
    }

    fn reserve(&mut self, entries: usize) -> io::Result<()> {
        if self.journal.has_room(entries) { Ok(()) } else { self.compact() }
    }

    fn compact(&mut self) -> io::Result<()> {
        let path = self.journal.path();
        let journal = Journal::create(path, self.locks.snapshot(), self.spare);
        self.journal = journal.map_err(|error| with_path(path, &error))?;
        Ok(())
    }
}

fn with_path(path: &Path, error: &io::Error) -> io::Error {
    io::Error::new(error.kind(), format!("{}: {error}", path.display()))
}
