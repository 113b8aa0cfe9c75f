//! The scheduler inputs that the file writer thread has not saved yet.
//!
//! The thread has a low priority, so on a busy host it can fall minutes behind. The daemon waits
//! for the thread before it exits, and that wait must not grow with the backlog.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

/// The time for which an exiting daemon works through the backlog.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(2);

/// A queue of scheduler inputs, oldest first.
pub(super) struct InputBacklog<T> {
    queue: VecDeque<T>,
    /// The end of [`DRAIN_TIMEOUT`], once the daemon exits.
    deadline: Option<Instant>,
}

impl<T> InputBacklog<T> {
    pub(super) fn new() -> Self {
        Self { queue: VecDeque::new(), deadline: None }
    }

    pub(super) fn push(&mut self, input: T) {
        self.queue.push_back(input);
    }

    pub(super) fn len(&self) -> usize {
        self.queue.len()
    }

    /// Records that the daemon exits, so that no further input arrives.
    pub(super) fn close(&mut self, now: Instant) {
        self.deadline.get_or_insert(now + DRAIN_TIMEOUT);
    }

    pub(super) fn is_closed(&self) -> bool {
        self.deadline.is_some()
    }

    /// Returns the next input to save. After the deadline, skips to the newest input, which
    /// explains the state in which the daemon leaves the cluster.
    pub(super) fn pop(&mut self, now: Instant) -> Option<T> {
        let older = self.queue.len().saturating_sub(1);
        if older > 0 && self.deadline.is_some_and(|deadline| now >= deadline) {
            self.queue.drain(..older);
            tracing::warn!(
                "scheduler inputs that are not saved, because this host is too busy and the node daemon exits: {older}"
            );
        }
        self.queue.pop_front()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_exiting_daemon_skips_to_the_newest_input_after_the_timeout() {
        let mut backlog = InputBacklog::new();
        (0..30).for_each(|input| backlog.push(input));
        let exit = Instant::now() + 100 * DRAIN_TIMEOUT;
        assert_eq!(backlog.pop(exit), Some(0), "a running daemon skips nothing");
        backlog.close(exit);
        assert_eq!(backlog.pop(exit + DRAIN_TIMEOUT / 2), Some(1));
        assert_eq!(backlog.pop(exit + DRAIN_TIMEOUT), Some(29));
        assert_eq!(backlog.pop(exit + DRAIN_TIMEOUT), None);
    }
}
