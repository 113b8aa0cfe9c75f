//! The scheduler inputs that the file writer thread has not saved yet.
//!
//! The thread has a low priority, so on a busy host it can fall minutes behind. The daemon waits
//! for the thread before it exits, and that wait must not grow with the backlog. Nor may the
//! backlog fill the memory.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use cib::Element;

/// The time for which an exiting daemon works through the backlog.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(2);

/// The limit for the size of all queued inputs. It holds several inputs of the largest clusters.
const BYTES_MAX: usize = 256 << 20;

/// Estimates the memory that `document` takes. Parts that it shares with others count in full.
pub(super) fn estimate_bytes(document: &Element) -> usize {
    let of_element = |element: &Element| {
        let attributes = element.attributes().map(|(name, value)| name.len() + value.len());
        size_of::<Element>() + attributes.sum::<usize>()
    };
    document.descendants().map(of_element).sum()
}

/// A queue of scheduler inputs, oldest first.
pub(super) struct InputBacklog<T> {
    /// The inputs with their sizes in bytes.
    queue: VecDeque<(T, usize)>,
    /// The number of inputs that were dropped for [`BYTES_MAX`] and are not logged yet.
    dropped: usize,
    /// The end of [`DRAIN_TIMEOUT`], once the daemon exits.
    deadline: Option<Instant>,
}

impl<T> InputBacklog<T> {
    pub(super) fn new() -> Self {
        Self { queue: VecDeque::new(), dropped: 0, deadline: None }
    }

    /// Queues an input of any size, and drops the oldest others that exceed [`BYTES_MAX`].
    pub(super) fn push(&mut self, input: T, bytes: usize) {
        let mut total = self.bytes() + bytes;
        while total > BYTES_MAX
            && let Some((_, freed)) = self.queue.pop_front()
        {
            total -= freed;
            self.dropped += 1;
        }
        self.queue.push_back((input, bytes));
    }

    fn bytes(&self) -> usize {
        self.queue.iter().map(|(_, bytes)| bytes).sum()
    }

    /// Returns `true` if the inputs take half of [`BYTES_MAX`] or more.
    pub(super) fn is_half_full(&self) -> bool {
        self.bytes() >= BYTES_MAX / 2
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
        let dropped = std::mem::take(&mut self.dropped);
        if dropped > 0 {
            tracing::warn!(
                "scheduler inputs that are not saved, because this host is too busy: {dropped}"
            );
        }
        let older = self.queue.len().saturating_sub(1);
        if older > 0 && self.deadline.is_some_and(|deadline| now >= deadline) {
            self.queue.drain(..older);
            tracing::warn!(
                "scheduler inputs that are not saved, because this host is too busy and the node daemon exits: {older}"
            );
        }
        self.queue.pop_front().map(|(input, _)| input)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_exiting_daemon_skips_to_the_newest_input_after_the_timeout() {
        let mut backlog = InputBacklog::new();
        (0..30).for_each(|input| backlog.push(input, 1));
        let exit = Instant::now() + 100 * DRAIN_TIMEOUT;
        assert_eq!(backlog.pop(exit), Some(0), "a running daemon skips nothing");
        backlog.close(exit);
        assert_eq!(backlog.pop(exit + DRAIN_TIMEOUT / 2), Some(1));
        assert_eq!(backlog.pop(exit + DRAIN_TIMEOUT), Some(29));
        assert_eq!(backlog.pop(exit + DRAIN_TIMEOUT), None);
    }

    #[test]
    fn a_full_backlog_drops_the_oldest_inputs_and_never_the_newest() {
        let (mut backlog, now) = (InputBacklog::new(), Instant::now());
        (0..10).for_each(|input| backlog.push(input, BYTES_MAX / 4));
        assert!(backlog.is_half_full());
        assert_eq!((backlog.len(), backlog.pop(now)), (4, Some(6)));
        backlog.push(10, BYTES_MAX / 4);
        assert_eq!(backlog.pop(now), Some(7), "a saved input makes room");
        backlog.push(11, 2 * BYTES_MAX);
        assert_eq!((backlog.pop(now), backlog.pop(now)), (Some(11), None));
        assert!(!backlog.is_half_full());
    }

    #[test]
    fn the_size_of_an_input_includes_its_descendants() {
        let status = Element::new("status").with("id", "x".repeat(1_000));
        assert!(estimate_bytes(&Element::new("cib").with_child(status)) > 1_000);
    }
}
