//! Delays queries until the published CIB has the changes that were committed before the queries
//! arrived.
//!
//! A majority can commit a change before this node has it on disk. Without the delay, a command
//! might not see the result of the previous command.
//!
//! A query waits until at most five seconds after this node last applied an entry or fell behind.
//! Queries for transient attributes are never delayed.

use std::time::Duration;

use tokio::sync::watch;
use tokio::time::Instant;

use crate::core::LogProgress;

/// The time without progress after which queries get the stale CIB, so that a node with a hung disk
/// still shows its status.
const TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Clone, Copy, Debug)]
struct Position {
    /// The last log entry that is known to be committed.
    committed: u64,
    /// The last log entry that the published CIB includes.
    published: u64,
    /// The time at which the published CIB last advanced, or at which it fell behind the committed
    /// entries.
    since: Instant,
}

/// The position of the published CIB in the replicated log. The event loop owns it.
#[derive(Debug)]
pub(super) struct CatchUp(watch::Sender<Position>);

/// A handle with which queries wait for the published CIB to catch up.
#[derive(Clone, Debug)]
pub(super) struct CaughtUp(watch::Receiver<Position>);

impl CatchUp {
    pub(super) fn new(now: Instant) -> (Self, CaughtUp) {
        let (sender, receiver) =
            watch::channel(Position { committed: 0, published: 0, since: now });
        (Self(sender), CaughtUp(receiver))
    }

    /// Records the committed index. Call this before reporting a successful change to a tool.
    pub(super) fn committed(&self, now: Instant, progress: LogProgress) {
        self.0.send_if_modified(|position| {
            if position.published >= position.committed {
                position.since = now;
            }
            std::mem::replace(&mut position.committed, progress.committed) != progress.committed
        });
    }

    /// Returns `true` if the configuration has entries that the published CIB lacks.
    pub(super) fn has_unpublished(&self, progress: LogProgress) -> bool {
        progress.applied.is_some_and(|applied| applied != self.0.borrow().published)
    }

    /// Releases the queries that were waiting for the newly published CIB.
    pub(super) fn published(&self, now: Instant, progress: LogProgress) {
        if let Some(applied) = progress.applied.filter(|_| self.has_unpublished(progress)) {
            self.0.send_modify(|position| (position.published, position.since) = (applied, now));
        }
    }
}

impl CaughtUp {
    /// Waits until the published CIB includes all log entries that were committed at the time of
    /// the call. Gives up after [`TIMEOUT`].
    pub(super) async fn wait(&self) {
        let mut position = self.0.clone();
        let Position { committed, since, .. } = *position.borrow();
        // Also accept the current committed index, which is lower if the log was replaced
        // meanwhile.
        let reached = position.wait_for(|now| now.published >= committed.min(now.committed));
        if tokio::time::timeout_at(since + TIMEOUT, reached).await.is_err() {
            tracing::debug!(
                "responding to a query with a configuration that lacks committed changes"
            );
        }
    }
}

#[cfg(test)]
mod tests {
    use std::pin::{Pin, pin};
    use std::task::{Context, Waker};

    use super::*;

    fn is_ready(future: Pin<&mut impl Future>) -> bool {
        future.poll(&mut Context::from_waker(Waker::noop())).is_ready()
    }

    fn advance(catch_up: &CatchUp, now: Instant, committed: u64, applied: Option<u64>) {
        let progress = LogProgress { committed, applied };
        catch_up.committed(now, progress);
        catch_up.published(now, progress);
    }

    #[tokio::test]
    async fn a_query_waits_only_for_changes_that_were_committed_before_it() {
        let now = Instant::now();
        let (catch_up, caught_up) = CatchUp::new(now);
        assert!(is_ready(pin!(caught_up.wait())));
        advance(&catch_up, now, 2, Some(1));
        let mut query = pin!(caught_up.wait());
        assert!(!is_ready(query.as_mut()));
        advance(&catch_up, now, 3, None);
        assert!(!is_ready(query.as_mut()));
        advance(&catch_up, now, 4, Some(2));
        assert!(is_ready(query));
    }

    #[tokio::test]
    async fn a_query_does_not_wait_for_a_log_that_was_replaced() {
        let now = Instant::now();
        let (catch_up, caught_up) = CatchUp::new(now);
        advance(&catch_up, now, 9, Some(8));
        let mut query = pin!(caught_up.wait());
        assert!(!is_ready(query.as_mut()));
        advance(&catch_up, now, 2, Some(2));
        assert!(is_ready(query));
    }

    #[tokio::test]
    async fn the_timeout_counts_from_the_last_progress() {
        let now = Instant::now();
        let (catch_up, caught_up) = CatchUp::new(now - 3 * TIMEOUT);
        let since = || caught_up.0.borrow().since;
        advance(&catch_up, now - TIMEOUT, 1, Some(0));
        advance(&catch_up, now, 2, Some(0));
        assert_eq!(since(), now - TIMEOUT);
        caught_up.wait().await;
        advance(&catch_up, now, 2, Some(1));
        assert_eq!(since(), now);
    }
}
