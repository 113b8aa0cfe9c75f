//! Waits for the cluster to finish its actions.

use std::time::Duration;

use crate::progress::PendingActions;
use crate::{Error, Progress, Result, Session};

/// The timeout for waiting if the user does not specify one.
pub const DEFAULT_WAIT_TIMEOUT: Duration = Duration::from_secs(3_600);

const PROGRESS_INTERVAL: Duration = Duration::from_secs(1);

impl Session {
    /// Waits until the cluster is idle. A dry run simulates the pending actions instead.
    ///
    /// # Errors
    /// Returns [`Error::Timeout`] if the cluster is still busy after `timeout`.
    pub fn wait(&mut self, timeout: Duration) -> Result {
        self.invalidate_cache();
        if let Some(dry_run) = self.dry_run() {
            return dry_run.simulate();
        }
        let interval =
            if self.observer().wants_pending_actions() { PROGRESS_INTERVAL } else { timeout };
        let (mut remaining, mut reported) = (timeout, None);
        loop {
            let slice = remaining.min(interval);
            if self.cluster()?.wait_idle(slice)? {
                self.invalidate_cache();
                return Ok(());
            }
            remaining -= slice;
            if remaining.is_zero() {
                return Err(Error::Timeout);
            }
            let cib = self.cib()?;
            let pending = PendingActions::of(&self.without_false_changes(cib));
            if !pending.is_empty() && reported.as_ref() != Some(&pending) {
                self.report_step(Progress::Waiting(pending.clone()));
                reported = Some(pending);
            }
        }
    }
}
