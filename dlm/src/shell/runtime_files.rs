//! The daemon's directory, and the schedule on which both processes restore its deleted files.

use std::io;
use std::path::Path;
use std::time::{Duration, Instant};

use exec::files::{Owner, make_directory};

/// The interval between checks. Without the lock files, the `controld` agent takes the daemon for
/// that of another package after 900 ms, and its failure has the node fenced.
const INTERVAL: Duration = Duration::from_millis(200);

/// Makes the daemon's directory if it is missing. Only its mode protects the sockets in it.
pub(super) fn make(directory: &Path) -> io::Result<()> {
    make_directory(directory, 0o700, Owner::Writer)
}

/// The periodic check for deleted files.
#[derive(Debug)]
pub(super) struct FileCheck {
    due_at: Instant,
    has_failed: bool,
}

impl FileCheck {
    pub(super) fn begin() -> Self {
        Self { due_at: Instant::now() + INTERVAL, has_failed: false }
    }

    pub(super) fn due_at(&self) -> Instant {
        self.due_at
    }

    /// Logs the result of a check, which is `true` if it has restored a file, and schedules the
    /// next one. A failure must not end the process, whose memory has the only copy of the state.
    pub(super) fn finish(&mut self, result: io::Result<bool>) {
        match &result {
            Ok(true) => tracing::warn!("files of dlm_controld were deleted, and are restored"),
            Err(error) if !self.has_failed => tracing::error!(
                "a deleted file cannot be restored, so do not restart dlm_controld: {error}"
            ),
            Ok(false) | Err(_) => {}
        }
        *self = Self { due_at: Instant::now() + INTERVAL, has_failed: result.is_err() };
    }
}
