//! What tools are shown: the document, the journal, and the answers they wait for.
//!
//! Who hears that something is done looks at the document next, and must find it done there. So
//! answers and lines of the journal are kept back until the document that shows them is out.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use cib::Element;
use tokio::sync::{broadcast, oneshot, watch};
use tokio::time::Instant;

use super::catch_up::{CatchUp, CaughtUp};
use crate::core::message::{Outcome, ToolId};
use crate::core::{DocumentParts, LogProgress};

/// Events that a slow watcher may be behind.
const JOURNAL_MAX: usize = 1024;

/// While nobody waits for anything, the document is shown this often. Each one that is shown costs a copy of the lists
/// that the next change touches, which are long where many resources are started at once.
const PAUSE: Duration = Duration::from_millis(10);

/// The side of the loop; the tools' socket has [`Shown`].
pub(super) struct Showing {
    shown: DocumentParts,
    document: watch::Sender<Arc<Element>>,
    journal: broadcast::Sender<String>,
    waiting: BTreeMap<ToolId, oneshot::Sender<Outcome>>,
    answers: Vec<(oneshot::Sender<Outcome>, Outcome)>,
    lines: Vec<String>,
    /// When the document was due last, as time since the start.
    due: Duration,
    progress: LogProgress,
    catch_up: CatchUp,
}

/// What the loop shows without being asked.
#[derive(Clone, Debug)]
pub(super) struct Shown {
    /// The whole document.
    pub(super) document: watch::Receiver<Arc<Element>>,
    /// Lines of the journal as JSON, as they are written.
    pub(super) journal: broadcast::Sender<String>,
    /// Waits until the document has all committed changes.
    pub(super) caught_up: CaughtUp,
}

impl Showing {
    /// Begins with a document, which is shown at once.
    pub(super) fn new(parts: DocumentParts) -> (Self, Shown) {
        let (document, shown_document) = watch::channel(Arc::new(parts.to_document()));
        let (journal, _nobody_yet) = broadcast::channel(JOURNAL_MAX);
        let (catch_up, caught_up) = CatchUp::new(Instant::now());
        let shown = Shown { document: shown_document, journal: journal.clone(), caught_up };
        let showing = Self {
            shown: parts,
            document,
            journal,
            waiting: BTreeMap::new(),
            answers: Vec::new(),
            lines: Vec::new(),
            due: Duration::ZERO,
            progress: LogProgress { committed: 0, applied: None },
            catch_up,
        };
        (showing, shown)
    }

    /// A tool waits for an answer.
    pub(super) fn expect(&mut self, id: ToolId, reply: oneshot::Sender<Outcome>) {
        self.waiting.insert(id, reply);
    }

    /// A tool is gone.
    pub(super) fn forget(&mut self, id: ToolId) {
        self.waiting.remove(&id);
    }

    /// Has a tool's answer told with the next publication.
    pub(super) fn answer(&mut self, id: ToolId, outcome: Outcome) {
        if let Some(reply) = self.waiting.remove(&id) {
            self.answers.push((reply, outcome));
        }
    }

    /// Has a line of the journal told with the next publication.
    pub(super) fn tell(&mut self, line: String) {
        self.lines.push(line);
    }

    /// Takes the position of the configuration in the log. A new entry is published at once.
    pub(super) fn note_log(&mut self, progress: LogProgress) {
        self.progress = progress;
        self.catch_up.committed(Instant::now(), progress);
    }

    /// Tells whether it is time for [`Self::publish`]: somebody waits for what was kept back, or the last time is some
    /// milliseconds ago.
    pub(super) fn is_due(&mut self, now: Duration) -> bool {
        let is_watched = !self.lines.is_empty() && self.journal.receiver_count() > 0;
        let somebody_waits =
            is_watched || !self.answers.is_empty() || self.catch_up.has_unpublished(self.progress);
        let is_due = somebody_waits || now.saturating_sub(self.due) >= PAUSE;
        if is_due {
            self.due = now;
        }
        is_due
    }

    /// Shows the document as it is now, then tells what was kept back.
    pub(super) fn publish(&mut self, parts: DocumentParts) {
        if parts != self.shown {
            self.document.send_replace(Arc::new(parts.to_document()));
            self.shown = parts;
        }
        self.catch_up.published(Instant::now(), self.progress);
        for line in self.lines.drain(..) {
            // nobody may be watching
            let _watched = self.journal.send(line);
        }
        for (reply, outcome) in self.answers.drain(..) {
            // the tool may be gone
            let _told = reply.send(outcome);
        }
    }
}

#[cfg(test)]
mod tests {
    use model::NodeId;

    use super::*;

    fn parts(epoch: &str) -> DocumentParts {
        let mut document = crate::core::store::empty_document();
        document.set("epoch", epoch);
        DocumentParts {
            committed: Arc::new(document),
            status: Arc::new(Element::new("status")),
            dc: Some(NodeId(1)),
            quorate: true,
        }
    }

    #[test]
    fn an_answer_is_told_after_the_document_that_shows_it() {
        let (mut showing, shown) = Showing::new(parts("1"));
        let mut lines = shown.journal.subscribe();
        let (reply, mut answer) = oneshot::channel();
        showing.expect(ToolId(7), reply);
        showing.answer(ToolId(7), Outcome::done());
        showing.tell("done".to_owned());
        assert!(answer.try_recv().is_err() && lines.try_recv().is_err(), "told too early");
        assert_eq!(shown.document.borrow().get("epoch"), Some("1"));

        showing.publish(parts("2"));
        assert_eq!(answer.try_recv(), Ok(Outcome::done()));
        assert_eq!(lines.try_recv().as_deref(), Ok("done"));
        assert_eq!(shown.document.borrow().get("epoch"), Some("2"));
    }

    #[test]
    fn a_document_for_which_nobody_waits_is_shown_now_and_then() {
        let (mut showing, shown) = Showing::new(parts("1"));
        let at = Duration::from_millis;
        assert!(!showing.is_due(at(9)) && showing.is_due(at(10)) && !showing.is_due(at(11)));
        showing.tell("a line that nobody reads".to_owned());
        assert!(!showing.is_due(at(12)));
        let lines = shown.journal.subscribe();
        assert!(showing.is_due(at(13)));
        drop(lines);
        let (reply, _answer) = oneshot::channel();
        showing.expect(ToolId(7), reply);
        assert!(!showing.is_due(at(14)));
        showing.answer(ToolId(7), Outcome::done());
        assert!(showing.is_due(at(14)));
        showing.publish(parts("1"));
        assert!(!showing.is_due(at(15)));
        showing.note_log(LogProgress { committed: 1, applied: Some(1) });
        assert!(showing.is_due(at(15)));
    }

    #[test]
    fn the_same_document_is_not_shown_again() {
        let same = parts("1");
        let (mut showing, mut shown) = Showing::new(same.clone());
        shown.document.borrow_and_update();
        showing.publish(same.clone());
        assert_eq!(shown.document.has_changed().ok(), Some(false));
        showing.publish(DocumentParts { dc: None, ..same });
        assert_eq!(shown.document.has_changed().ok(), Some(true));
    }
}
