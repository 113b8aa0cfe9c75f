//! What tools are shown: the document, the journal, and the answers they wait for.
//!
//! Who hears that something is done looks at the document next, and must find it done there. So
//! answers and lines of the journal are kept back until the document that shows them is out.
//! For the same reason a query waits while this node is catching up with the log.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use cib::Element;
use tokio::sync::{broadcast, oneshot, watch};
use tokio::time::Instant;

use crate::core::DocumentParts;
use crate::core::message::{Outcome, ToolId};

/// Events that a slow watcher may be behind.
const JOURNAL_MAX: usize = 1024;

/// While nobody waits for anything, the document is shown this often. Each one that is shown costs a copy of the lists
/// that the next change touches, which are long where many resources are started at once.
const PAUSE: Duration = Duration::from_millis(10);

/// Time for which queries wait for a committed change to reach this node's disk. After that they get the older
/// configuration, so that a node whose disk hangs still shows its status.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(5);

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
    /// The committed configuration at the last call of [`Self::note_log`].
    committed: Arc<Element>,
    /// The configuration has changed since the last publication, or queries may go on.
    is_outdated: bool,
    is_catching_up: bool,
    catch_up_deadline: watch::Sender<Option<Instant>>,
}

/// What the loop shows without being asked.
#[derive(Clone, Debug)]
pub(super) struct Shown {
    /// The whole document.
    pub(super) document: watch::Receiver<Arc<Element>>,
    /// Lines of the journal as JSON, as they are written.
    pub(super) journal: broadcast::Sender<String>,
    /// Set while the document lacks a committed change.
    catch_up_deadline: watch::Receiver<Option<Instant>>,
}

impl Shown {
    /// Waits until the document has the changes that this node knows to be committed, or until the node has been
    /// behind for [`CATCH_UP_TIMEOUT`].
    pub(super) async fn caught_up(&self) {
        let mut deadline = self.catch_up_deadline.clone();
        let Some(until) = *deadline.borrow_and_update() else { return };
        if tokio::time::timeout_at(until, deadline.changed()).await.is_err() {
            tracing::debug!("a query gets a configuration that lacks committed changes");
        }
    }
}

impl Showing {
    /// Begins with a document, which is shown at once.
    pub(super) fn new(parts: DocumentParts) -> (Self, Shown) {
        let (document, shown_document) = watch::channel(Arc::new(parts.to_document()));
        let (journal, _nobody_yet) = broadcast::channel(JOURNAL_MAX);
        let (catch_up_deadline, deadline) = watch::channel(None);
        let shown = Shown {
            document: shown_document,
            journal: journal.clone(),
            catch_up_deadline: deadline,
        };
        let showing = Self {
            committed: Arc::clone(&parts.committed),
            is_outdated: false,
            is_catching_up: false,
            catch_up_deadline,
            shown: parts,
            document,
            journal,
            waiting: BTreeMap::new(),
            answers: Vec::new(),
            lines: Vec::new(),
            due: Duration::ZERO,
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

    /// Takes the state of the log. A new configuration is published at once, and queries wait while the node is
    /// catching up.
    pub(super) fn note_log(
        &mut self,
        now: Instant,
        committed: &Arc<Element>,
        is_catching_up: bool,
    ) {
        if !Arc::ptr_eq(&self.committed, committed) {
            self.committed = Arc::clone(committed);
            self.is_outdated = true;
        }
        match (std::mem::replace(&mut self.is_catching_up, is_catching_up), is_catching_up) {
            (false, true) => {
                self.catch_up_deadline.send_replace(Some(now + CATCH_UP_TIMEOUT));
            }
            (true, false) => self.is_outdated = true,
            _ => {}
        }
    }

    /// Tells whether it is time for [`Self::publish`]: somebody waits for what was kept back, or the last time is some
    /// milliseconds ago.
    pub(super) fn is_due(&mut self, now: Duration) -> bool {
        let is_watched = !self.lines.is_empty() && self.journal.receiver_count() > 0;
        let somebody_waits = is_watched || self.is_outdated || !self.answers.is_empty();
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
        self.is_outdated = false;
        if !self.is_catching_up {
            self.catch_up_deadline.send_if_modified(|deadline| deadline.take().is_some());
        }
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
    use std::pin::{Pin, pin};
    use std::task::{Context, Waker};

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
    }

    fn is_ready(future: Pin<&mut impl Future>) -> bool {
        future.poll(&mut Context::from_waker(Waker::noop())).is_ready()
    }

    #[tokio::test]
    async fn a_query_waits_for_a_committed_change_and_then_sees_it() {
        let (old, new) = (parts("1"), parts("2"));
        let (mut showing, shown) = Showing::new(old.clone());
        assert!(is_ready(pin!(shown.caught_up())));
        showing.note_log(Instant::now(), &old.committed, true);
        let mut query = pin!(shown.caught_up());
        assert!(!is_ready(query.as_mut()));
        showing.publish(old);
        showing.note_log(Instant::now(), &new.committed, false);
        assert!(!is_ready(query.as_mut()));

        assert!(showing.is_due(Duration::ZERO));
        showing.publish(new);
        assert!(is_ready(query));
        assert_eq!(shown.document.borrow().get("epoch"), Some("2"));
    }

    #[tokio::test]
    async fn a_hung_disk_delays_queries_only_until_the_timeout() {
        let old = parts("1");
        let (mut showing, shown) = Showing::new(old.clone());
        let began = Instant::now() - CATCH_UP_TIMEOUT;
        showing.note_log(began, &old.committed, true);
        showing.note_log(Instant::now(), &old.committed, true);
        assert_eq!(*shown.catch_up_deadline.borrow(), Some(began + CATCH_UP_TIMEOUT));
        shown.caught_up().await;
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
