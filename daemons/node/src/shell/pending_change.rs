//! The write of a change that was made without the replicated log, for which a tool waits.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use model::ExitCode;
use tokio::sync::watch;

use crate::core::message::Outcome;

/// The longest wait, so that a disk that hangs does not block the tool.
const WRITE_TIMEOUT: Duration = Duration::from_secs(5);

/// The reason why a change is not on disk.
#[derive(Clone, Debug, thiserror::Error)]
pub(crate) enum UnsavedChange {
    #[error("cannot write {}: {error}", path.display())]
    Failed { path: PathBuf, error: Arc<io::Error> },
    #[error("the disk has not confirmed the write within {} s", WRITE_TIMEOUT.as_secs())]
    Late,
}

pub(crate) type ChangeResult = Result<(), UnsavedChange>;

/// The channel on which the file writer reports the result of a write.
pub(crate) type ResultSender = watch::Sender<Option<ChangeResult>>;

/// A write that has been queued.
#[derive(Clone, Debug)]
pub(super) struct PendingChange(watch::Receiver<Option<ChangeResult>>);

impl PendingChange {
    /// Returns the channel for the file writer, and the handle that waits for its result.
    pub(super) fn new() -> (ResultSender, Self) {
        let (result, receiver) = watch::channel(None);
        (result, Self(receiver))
    }

    /// Waits until the file is on disk.
    pub(super) async fn saved(mut self) -> ChangeResult {
        let result = tokio::time::timeout(WRITE_TIMEOUT, self.0.wait_for(Option::is_some)).await;
        result.ok().and_then(|result| result.ok()?.clone()).unwrap_or(Err(UnsavedChange::Late))
    }
}

impl UnsavedChange {
    /// Returns the response that replaces the report of success.
    pub(super) fn to_outcome(&self) -> Outcome {
        let message = format!(
            "the change is in effect, but a restart of this node may undo it: {self}. The node \
             saves it as soon as the disk allows"
        );
        Outcome::refused(ExitCode::IoErr, message)
    }
}
