//! The daemon's directory, and the watch by which both processes learn of its deleted files.

use std::io;
use std::os::fd::{AsFd as _, BorrowedFd, OwnedFd};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use exec::files::{Owner, make_directory};
use rustix::fs::inotify::{self, CreateFlags, WatchFlags};

/// The time from a deletion to the check, and between checks without a watch. Without the lock
/// files, the `controld` agent takes the daemon for that of another package after 900 ms, and its
/// failure has the node fenced.
const DELAY: Duration = Duration::from_millis(200);

/// Makes the daemon's directory if it is missing. Only its mode protects the sockets in it.
pub(super) fn make(directory: &Path) -> io::Result<()> {
    make_directory(directory, 0o700, Owner::Writer)
}

/// The schedule of the checks for deleted files.
#[derive(Debug)]
pub(super) struct FileCheck {
    directory: PathBuf,
    /// `None` if the kernel has refused an inotify instance. The checks are periodic then.
    events: Option<OwnedFd>,
    due_at: Option<Instant>,
    has_failed: bool,
}

impl FileCheck {
    /// Creates a schedule whose first check is due.
    pub(super) fn begin(directory: PathBuf) -> Self {
        let events = inotify::init(CreateFlags::CLOEXEC | CreateFlags::NONBLOCK).ok();
        Self { directory, events, due_at: Some(Instant::now()), has_failed: false }
    }

    /// Returns the descriptor that calls for [`Self::note_deletion`] when it is readable.
    pub(super) fn fd(&self) -> Option<BorrowedFd<'_>> {
        self.events.as_ref().map(OwnedFd::as_fd)
    }

    pub(super) fn due_at(&self) -> Option<Instant> {
        self.due_at
    }

    pub(super) fn is_due(&self) -> bool {
        self.due_at.is_some_and(|at| Instant::now() >= at)
    }

    /// Schedules a check. Its delay lets a recursive deletion finish.
    pub(super) fn note_deletion(&mut self) {
        if let Some(events) = &self.events {
            let mut buffer = [0_u8; 4_096];
            let _ignored = rustix::io::read(events, &mut buffer[..]);
        }
        self.due_at = self.due_at.or(Some(Instant::now() + DELAY));
    }

    /// Runs and logs a check. `restore` returns `true` if it has restored a file. Its failure must
    /// not end the process, whose memory has the only copy of the state.
    pub(super) fn run(&mut self, restore: impl FnOnce() -> io::Result<bool>) {
        // The watch comes first, so that no deletion falls between the two.
        let is_watched = self.watch();
        let result = restore();
        match &result {
            Ok(true) => tracing::warn!("files of dlm_controld were deleted, and are restored"),
            Err(error) if !self.has_failed => tracing::error!(
                "a deleted file cannot be restored, so do not restart dlm_controld: {error}"
            ),
            Ok(false) | Err(_) => {}
        }
        self.has_failed = result.is_err();
        // A restored file may be in a new directory, which only the next check watches.
        let is_settled = is_watched && matches!(result, Ok(false));
        self.due_at = (!is_settled).then(|| Instant::now() + DELAY);
    }

    /// Watches the current directory and the name of its parent. Returns `true` on success.
    fn watch(&self) -> bool {
        let Some(events) = &self.events else { return false };
        let losses = WatchFlags::DELETE | WatchFlags::MOVED_FROM | WatchFlags::MOVE_SELF;
        let add = |path: &Path, flags: WatchFlags| inotify::add_watch(events, path, flags).is_ok();
        add(&self.directory, losses)
            && self.directory.parent().is_none_or(|parent| add(parent, WatchFlags::MOVE_SELF))
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use nix::poll::{PollFd, PollFlags, PollTimeout, poll};

    use super::*;

    fn is_readable(check: &FileCheck) -> bool {
        let mut polled = [PollFd::new(check.fd().unwrap(), PollFlags::POLLIN)];
        poll(&mut polled, PollTimeout::ZERO).unwrap() == 1
    }

    #[test]
    fn only_a_deletion_schedules_a_check_also_in_a_restored_directory() {
        let root = tempfile::tempdir().unwrap();
        let (directory, file) = (root.path().join("dlm"), root.path().join("dlm/file"));
        let restore = || -> io::Result<bool> {
            let is_missing = !file.exists();
            make(&directory)?;
            fs::write(&file, "").map(|()| is_missing)
        };
        let mut check = FileCheck::begin(directory.clone());
        for _ in 0..2 {
            check.run(restore);
            assert!(check.due_at().is_some());
            check.run(restore);
            assert!(check.due_at().is_none() && !is_readable(&check));
            fs::remove_dir_all(&directory).unwrap();
            assert!(is_readable(&check));
            check.note_deletion();
            assert!(check.due_at().is_some());
        }
    }
}
