//! PID files that a process keeps locked while it runs.

use std::fs::{self, File};
use std::path::Path;
use std::time::Duration;

use rustix::fs::{FlockOperation, flock};

/// The number of attempts in [`lock`]. Retries are needed because [`holder`] locks the file
/// briefly.
const LOCK_ATTEMPTS: u32 = 50;
const LOCK_PAUSE: Duration = Duration::from_millis(20);

/// Locks the file. Returns `false` if another process holds it.
pub(crate) fn lock(file: &File) -> bool {
    lock_with(file, || crate::pause::pause(LOCK_PAUSE))
}

/// Tries repeatedly to lock the file, and calls `wait` between attempts.
fn lock_with(file: &File, mut wait: impl FnMut()) -> bool {
    (0..LOCK_ATTEMPTS).any(|attempt| {
        if attempt > 0 {
            wait();
        }
        flock(file, FlockOperation::NonBlockingLockExclusive).is_ok()
    })
}

/// Returns the PID of the process that holds the lock on the file, if any.
pub(crate) fn holder(path: &Path) -> Option<i32> {
    let file = File::open(path).ok()?;
    if flock(&file, FlockOperation::NonBlockingLockShared).is_ok() {
        return None;
    }
    fs::read_to_string(path).ok()?.trim().parse().ok().filter(|process| *process > 0)
}

#[cfg(test)]
mod tests {
    use rustix::fs::{FlockOperation, flock};

    use super::lock_with;

    #[test]
    fn a_brief_lock_by_a_reader_does_not_prevent_the_daemon_from_starting() {
        let path = tempfile::NamedTempFile::new().expect("a file");
        let open = || std::fs::File::open(&path).expect("opened");
        let (file, looked_at) = (open(), open());
        flock(&looked_at, FlockOperation::NonBlockingLockShared).expect("locked");
        assert!(!lock_with(&file, || ()), "it stays locked");
        let mut looked_at = Some(looked_at);
        assert!(lock_with(&file, || drop(looked_at.take())));
    }
}
