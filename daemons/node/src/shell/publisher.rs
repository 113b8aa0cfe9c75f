//! Publishes the CIB, journal events and responses to tools.
//!
//! A tool that is notified of a change must find it in the CIB. Responses and events are therefore
//! held back until the CIB that reflects them is published.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use cib::Element;
use cib::node_state::WordForm;
use model::ExitCode;
use tokio::sync::{broadcast, oneshot, watch};
use tokio::time::Instant;

use super::catch_up::{CatchUp, CaughtUp};
use super::pending_change::PendingChange;
use crate::core::message::{Outcome, ToolId};
use crate::core::{DocumentParts, LogProgress};

/// The number of journal events by which a slow subscribed tool may lag.
const JOURNAL_MAX: usize = 1024;

/// The interval at which the CIB is published to tools while none of them is waiting. After each
/// publication, the next change must copy the shared XML elements that it modifies, which is costly
/// when many resources start at once.
const PUBLISH_INTERVAL: Duration = Duration::from_millis(10);

/// Publishes the CIB, journal events and responses from the event loop. The server for local tools
/// reads them through [`Published`].
pub(super) struct Publisher {
    published: DocumentParts,
    words: WordForm,
    document: watch::Sender<Arc<Element>>,
    journal: broadcast::Sender<String>,
    waiting: BTreeMap<ToolId, oneshot::Sender<Outcome>>,
    answers: Vec<(oneshot::Sender<Outcome>, Outcome)>,
    lines: Vec<String>,
    /// The time of the last publication, relative to the daemon's start.
    due: Duration,
    progress: LogProgress,
    catch_up: CatchUp,
}

/// The handles through which other tasks read the CIB and the events that the event loop publishes.
#[derive(Clone, Debug)]
pub(super) struct Published {
    /// The complete CIB, with words in each `<node_state>`.
    pub(super) document: watch::Receiver<Arc<Element>>,
    /// The stream of new journal events as JSON lines.
    pub(super) journal: broadcast::Sender<String>,
    /// A handle to wait until the published CIB has all committed changes.
    pub(super) caught_up: CaughtUp,
}

impl Publisher {
    /// Creates the publisher and its reading side, and publishes the initial CIB.
    pub(super) fn new(parts: DocumentParts) -> (Self, Published) {
        let mut words = WordForm::default();
        let (document, shown_document) =
            watch::channel(Arc::new(words.convert(parts.to_document())));
        let (journal, _nobody_yet) = broadcast::channel(JOURNAL_MAX);
        let (catch_up, caught_up) = CatchUp::new(Instant::now());
        let published = Published { document: shown_document, journal: journal.clone(), caught_up };
        let publisher = Self {
            published: parts,
            words,
            document,
            journal,
            waiting: BTreeMap::new(),
            answers: Vec::new(),
            lines: Vec::new(),
            due: Duration::ZERO,
            progress: LogProgress { committed: 0, applied: None },
            catch_up,
        };
        (publisher, published)
    }

    /// Registers the response channel of a tool's request.
    pub(super) fn register(&mut self, id: ToolId, reply: oneshot::Sender<Outcome>) {
        self.waiting.insert(id, reply);
    }

    /// Removes the response channel of a disconnected tool.
    pub(super) fn forget(&mut self, id: ToolId) {
        self.waiting.remove(&id);
    }

    /// Queues a response for the next publication. A report of success also waits until `changes`
    /// are on disk, so that a crash cannot undo what it reports as done.
    pub(super) fn answer(&mut self, id: ToolId, outcome: Outcome, changes: &[PendingChange]) {
        let Some(reply) = self.waiting.remove(&id) else { return };
        if changes.is_empty() || outcome.code != ExitCode::Ok {
            return self.answers.push((reply, outcome));
        }
        let (relay, published) = oneshot::channel();
        self.answers.push((relay, outcome));
        let changes = changes.to_vec();
        tokio::spawn(async move {
            for change in changes {
                if let Err(error) = change.saved().await {
                    return drop(reply.send(error.to_outcome()));
                }
            }
            if let Ok(outcome) = published.await {
                drop(reply.send(outcome));
            }
        });
    }

    /// Queues a journal event for the next publication.
    pub(super) fn queue_event(&mut self, line: String) {
        self.lines.push(line);
    }

    /// Records how far the configuration has advanced in the replicated log. If a new entry has
    /// been applied, the CIB becomes due for publishing immediately.
    pub(super) fn note_log(&mut self, progress: LogProgress) {
        self.progress = progress;
        self.catch_up.committed(Instant::now(), progress);
    }

    /// Returns `true` if [`Self::publish`] should be called now, because a tool is waiting or the
    /// interval has passed. If so, restarts the interval.
    pub(super) fn take_due(&mut self, now: Duration) -> bool {
        let is_watched = !self.lines.is_empty() && self.journal.receiver_count() > 0;
        let somebody_waits =
            is_watched || !self.answers.is_empty() || self.catch_up.has_unpublished(self.progress);
        let take_due = somebody_waits || now.saturating_sub(self.due) >= PUBLISH_INTERVAL;
        if take_due {
            self.due = now;
        }
        take_due
    }

    /// Publishes the current CIB, then sends the queued events and responses.
    pub(super) fn publish(&mut self, parts: DocumentParts) {
        if parts != self.published {
            self.document.send_replace(Arc::new(self.words.convert(parts.to_document())));
            self.published = parts;
        }
        self.catch_up.published(Instant::now(), self.progress);
        for line in self.lines.drain(..) {
            // Sending fails if no tool is subscribed, which is harmless.
            let _watched = self.journal.send(line);
        }
        for (reply, outcome) in self.answers.drain(..) {
            // The tool may have disconnected.
            let _sent = reply.send(outcome);
        }
    }
}

#[cfg(test)]
mod tests {
    use model::NodeId;

    use super::super::pending_change::UnsavedChange;
    use super::*;

    fn parts(epoch: &str) -> DocumentParts {
        let mut document = crate::core::store::empty_document();
        document.set("epoch", epoch);
        DocumentParts {
            committed: Arc::new(document),
            status: Arc::new(Element::new("status")),
            tickets: None,
            dc: Some(NodeId(1)),
            quorate: true,
        }
    }

    #[test]
    fn a_response_is_sent_after_its_document_is_published() {
        let (mut publisher, published) = Publisher::new(parts("1"));
        let mut lines = published.journal.subscribe();
        let (reply, mut answer) = oneshot::channel();
        publisher.register(ToolId(7), reply);
        publisher.answer(ToolId(7), Outcome::done(), &[]);
        publisher.queue_event("done".to_owned());
        assert!(answer.try_recv().is_err() && lines.try_recv().is_err(), "told too early");
        assert_eq!(published.document.borrow().get("epoch"), Some("1"));

        publisher.publish(parts("2"));
        assert_eq!(answer.try_recv(), Ok(Outcome::done()));
        assert_eq!(lines.try_recv().as_deref(), Ok("done"));
        assert_eq!(published.document.borrow().get("epoch"), Some("2"));
    }

    #[tokio::test(start_paused = true)]
    async fn a_change_is_done_only_when_it_is_on_disk() {
        let error = Arc::new(std::io::ErrorKind::StorageFull.into());
        let failure = UnsavedChange::Failed { path: "file".into(), error };
        let cases = [
            (Some(Ok(())), ExitCode::Ok),
            (Some(Err(failure)), ExitCode::IoErr),
            (None, ExitCode::IoErr),
        ];
        for (written, code) in cases {
            let (mut publisher, _published) = Publisher::new(parts("1"));
            let (reply, mut answer) = oneshot::channel();
            let (result, change) = PendingChange::new();
            publisher.register(ToolId(7), reply);
            publisher.answer(ToolId(7), Outcome::done(), &[change]);
            publisher.publish(parts("2"));
            tokio::task::yield_now().await;
            assert!(answer.try_recv().is_err());
            result.send_replace(written);
            assert_eq!(answer.await.unwrap().code, code);
        }
    }

    #[test]
    fn a_document_without_waiters_is_published_periodically() {
        let (mut publisher, published) = Publisher::new(parts("1"));
        let at = Duration::from_millis;
        assert!(
            !publisher.take_due(at(9)) && publisher.take_due(at(10)) && !publisher.take_due(at(11))
        );
        publisher.queue_event("a line that nobody reads".to_owned());
        assert!(!publisher.take_due(at(12)));
        let lines = published.journal.subscribe();
        assert!(publisher.take_due(at(13)));
        drop(lines);
        let (reply, _answer) = oneshot::channel();
        publisher.register(ToolId(7), reply);
        assert!(!publisher.take_due(at(14)));
        publisher.answer(ToolId(7), Outcome::done(), &[]);
        assert!(publisher.take_due(at(14)));
        publisher.publish(parts("1"));
        assert!(!publisher.take_due(at(15)));
        publisher.note_log(LogProgress { committed: 1, applied: Some(1) });
        assert!(publisher.take_due(at(15)));
    }

    #[test]
    fn the_same_document_is_not_shown_again() {
        let same = parts("1");
        let (mut publisher, mut published) = Publisher::new(same.clone());
        published.document.borrow_and_update();
        publisher.publish(same.clone());
        assert_eq!(published.document.has_changed().ok(), Some(false));
        publisher.publish(DocumentParts { dc: None, ..same });
        assert_eq!(published.document.has_changed().ok(), Some(true));
    }
}
