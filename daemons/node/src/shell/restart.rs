//! The restart of the node daemon after a full disk.
//!
//! The node is fenced if its heartbeats pause for longer than the token, and a disk may stall at
//! any time. So the old daemon does all disk work of the restart while it still sends heartbeats,
//! and leaves a record of that work in the runtime directory.

use std::fs;
use std::io;
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::sync::mpsc::{self, Receiver, Sender, TryRecvError};

use exec::files::{self, FileOptions};
use membership::raft::log_store::{Extent, LogStore, Recovered};
use model::Incarnation;

use super::clock::wall_time;
use super::disk::{FileWrite, save_attributes};

/// The prefix of the number in the file `incarnation`. Released versions skip it, and do not write it.
const MARK: &str = " ";

/// The files that a start of the daemon needs on disk, and the record of their preparation.
#[derive(Debug)]
pub(crate) struct RestartFiles {
    cib_dir: PathBuf,
    incarnation: PathBuf,
    /// The record, with one line each for the boot id, the incarnation, and the number and length
    /// of the log file.
    record: PathBuf,
    boot: String,
}

impl RestartFiles {
    pub(super) fn new(cib_dir: PathBuf, run_dir: &Path, boot: String) -> Self {
        let (incarnation, record) = (cib_dir.join("incarnation"), run_dir.join("prepared-restart"));
        Self { cib_dir, incarnation, record, boot }
    }

    /// Returns `true` if the previous daemon had a version that does not update all runtime files.
    pub(super) fn follows_released_version(&self) -> bool {
        fs::read_to_string(&self.incarnation).is_ok_and(|text| !text.starts_with(MARK))
    }

    /// Syncs the log and allocates the incarnation for the next daemon. The log accepts no batch
    /// afterwards.
    pub(super) fn prepare(&self, store: &mut LogStore) -> Result<(), String> {
        let Extent { number, length } = store.settle().map_err(|e| model::with_causes(&e))?;
        let incarnation = next_incarnation(&self.incarnation)?.0;
        let text = format!("{}\n{incarnation}\n{number}\n{length}\n", self.boot);
        // Without the record, the next daemon only repeats the disk work.
        if let Err(error) = files::replace(&self.record, text.as_bytes(), FileOptions::RUNTIME) {
            tracing::warn!(
                "cannot write {}, so the restart of the node daemon may take longer: {error}",
                self.record.display()
            );
        }
        Ok(())
    }

    /// Opens the log and returns it with the incarnation of this daemon. After a prepared restart,
    /// this does not write to the disk.
    pub(super) fn open(&self) -> Result<(LogStore, Recovered, Incarnation), String> {
        let record = self.take_record();
        let (store, recovered) =
            LogStore::open_settled(&self.cib_dir, record.map(|(_, extent)| extent))
                .map_err(|e| model::with_causes(&e))?;
        let incarnation = match record {
            Some((prepared, extent)) if extent == store.extent() && recovered.torn.is_none() => {
                prepared
            }
            Some(_) | None => next_incarnation(&self.incarnation)?,
        };
        Ok((store, recovered, incarnation))
    }

    /// Removes the record, so that no two daemons get the same incarnation. Returns its content if
    /// it is from this boot and no daemon has started since.
    fn take_record(&self) -> Option<(Incarnation, Extent)> {
        let text = fs::read_to_string(&self.record).ok()?;
        fs::remove_file(&self.record).ok()?;
        let (boot, numbers) = text.split_once('\n')?;
        let mut numbers = numbers.lines().map(|line| line.parse::<u64>().ok());
        let incarnation = numbers.next()??;
        let extent = Extent { number: numbers.next()??, length: numbers.next()?? };
        let stored: u64 = fs::read_to_string(&self.incarnation).ok()?.trim().parse().ok()?;
        (boot == self.boot && stored == incarnation).then_some((Incarnation(incarnation), extent))
    }
}

/// Allocates and saves the number that identifies a run of the daemon. It is higher than any
/// before, even after a crash.
fn next_incarnation(path: &Path) -> Result<Incarnation, String> {
    let cannot = |e: &dyn std::fmt::Display| {
        format!("cannot update the start counter in {}: {e}", path.display())
    };
    let last: u64 = match fs::read_to_string(path) {
        Ok(text) => text.trim().parse().unwrap_or(0),
        Err(error) if error.kind() == io::ErrorKind::NotFound => 0,
        Err(error) => return Err(cannot(&error)),
    };
    // Use the wall clock as a lower bound, so that the number still increases after a disk wipe. A
    // clock that goes back cannot decrease it.
    let clock = u64::try_from(wall_time().0).unwrap_or(0);
    let next = (last + 1).max(clock);
    let text = format!("{MARK}{next}");
    let written = files::replace(path, text.as_bytes(), FileOptions::CONFIGURATION);
    // On a full disk no new file can be created, so overwrite the existing one in place.
    let written = written.or_else(|error| match error.kind() {
        io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded if last > 0 => {
            let file = fs::OpenOptions::new().write(true).open(path)?;
            file.write_all_at(text.as_bytes(), 0)?;
            file.sync_data()
        }
        _ => Err(error),
    });
    written.map_err(|e| cannot(&e))?;
    Ok(Incarnation(next))
}

/// The queue of the file writer thread. It makes the thread idle before a restart, because a thread
/// that waits for the disk blocks the exit of the process.
#[derive(Debug)]
pub(super) struct FileQueue {
    sender: Sender<FileWrite>,
    attributes_file: PathBuf,
    /// The frequent writes that are held back while a restart is wanted, so that a busy cluster
    /// cannot delay the restart for ever.
    held: Option<Vec<FileWrite>>,
    /// The receiver for a `Flush` request, if no other request has followed it.
    flushed: Option<Receiver<()>>,
}

impl FileQueue {
    pub(super) fn new(sender: Sender<FileWrite>, attributes_file: PathBuf) -> Self {
        Self { sender, attributes_file, held: None, flushed: None }
    }

    pub(super) fn push(&mut self, request: FileWrite) {
        let is_frequent = matches!(
            request,
            FileWrite::Document(_)
                | FileWrite::ChangeRecord(_)
                | FileWrite::Event(_)
                | FileWrite::Input { .. }
                | FileWrite::Attributes(_)
        );
        if is_frequent && let Some(held) = &mut self.held {
            held.push(request);
            return;
        }
        self.flushed = None;
        if self.sender.send(request).is_err() {
            tracing::error!("cannot save a file: the thread that writes files has ended");
        }
    }

    /// Returns `true` if a restart `is_wanted` and the thread is idle. The caller must then exit,
    /// which discards the held writes as a crash would. Only the attributes are saved.
    ///
    /// If the restart is no longer wanted, the held writes are passed to the thread.
    pub(super) fn poll_restart(&mut self, is_wanted: bool) -> bool {
        if !is_wanted {
            for request in self.held.take().unwrap_or_default() {
                self.push(request);
            }
            return false;
        }
        let held = self.held.get_or_insert_default();
        let Some(flushed) = &self.flushed else {
            let (flush, flushed) = mpsc::channel();
            self.push(FileWrite::Flush(flush));
            self.flushed = Some(flushed);
            return false;
        };
        if flushed.try_recv() != Err(TryRecvError::Disconnected) {
            return false;
        }
        let newest = held.iter().rfind(|request| matches!(request, FileWrite::Attributes(_)));
        if let Some(FileWrite::Attributes(text)) = newest {
            save_attributes(&self.attributes_file, text);
        }
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn restart_files(directory: &Path, boot: &str) -> RestartFiles {
        RestartFiles::new(directory.join("cib"), &directory.join("run"), boot.to_owned())
    }

    /// Starts a daemon and prepares its restart. Returns the incarnation for the next daemon.
    fn prepare(restart: &RestartFiles) -> Incarnation {
        let (mut store, _, running) = restart.open().unwrap();
        restart.prepare(&mut store).unwrap();
        let text = fs::read_to_string(&restart.incarnation).unwrap();
        let prepared = Incarnation(text.trim().parse().unwrap());
        assert!(prepared > running);
        prepared
    }

    #[test]
    fn a_prepared_incarnation_is_used_only_once() {
        let directory = tempfile::tempdir().unwrap();
        let restart = restart_files(directory.path(), "boot");
        let prepared = prepare(&restart);
        assert_eq!(restart.open().unwrap().2, prepared);
        assert!(restart.open().unwrap().2 > prepared);
    }

    #[test]
    fn a_daemon_of_a_released_version_is_noticed() {
        let directory = tempfile::tempdir().unwrap();
        let restart = restart_files(directory.path(), "boot");
        assert!(!restart.follows_released_version());
        let released = prepare(&restart).0 + 1;
        assert!(!restart.follows_released_version());
        fs::write(&restart.incarnation, released.to_string()).unwrap();
        assert!(restart.follows_released_version());
        assert!(restart.open().unwrap().2 > Incarnation(released));
        assert!(!restart.follows_released_version());
    }

    #[test]
    fn a_restart_does_not_need_the_record() {
        let directory = tempfile::tempdir().unwrap();
        fs::write(directory.path().join("run"), "not a directory").unwrap();
        let restart = restart_files(directory.path(), "boot");
        let prepared = prepare(&restart);
        assert!(restart.open().unwrap().2 > prepared);
    }

    #[test]
    fn a_record_that_does_not_match_is_removed_and_the_incarnation_grows() {
        // The boot id, the incarnation, the number of the log file and its length.
        for line in 0..4 {
            let directory = tempfile::tempdir().unwrap();
            let restart = restart_files(directory.path(), "boot");
            let prepared = prepare(&restart);
            let text = fs::read_to_string(&restart.record).unwrap();
            let mut lines: Vec<&str> = text.lines().collect();
            lines[line] = "7";
            fs::write(&restart.record, lines.join("\n")).unwrap();
            assert!(restart.open().unwrap().2 > prepared, "line {line}");
            assert!(!restart.record.exists());
        }
    }

    #[test]
    fn a_restart_waits_for_the_writer_but_not_for_frequent_writes() {
        let directory = tempfile::tempdir().unwrap();
        let attributes = directory.path().join("attributes");
        let (sender, requests) = mpsc::channel();
        let mut queue = FileQueue::new(sender, attributes.clone());
        assert!(!queue.poll_restart(true));
        assert!(!queue.poll_restart(true), "the flush is not finished");
        queue.push(FileWrite::View(1));
        assert_eq!(requests.try_iter().count(), 2);
        assert!(!queue.poll_restart(true), "the view needs another flush");
        queue.push(FileWrite::Event("event".to_owned()));
        queue.push(FileWrite::Attributes("new".to_owned()));
        assert_eq!(requests.try_iter().count(), 1);
        assert!(queue.poll_restart(true));
        assert_eq!(fs::read_to_string(attributes).unwrap(), "new");
        assert!(!queue.poll_restart(false));
        assert_eq!(requests.try_iter().count(), 2, "a node that leaves writes everything");
    }
}
