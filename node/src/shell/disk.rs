//! What the node daemon writes: the log on a thread of its own, documents and inputs on another, so that
//! neither the loop nor the heartbeats ever wait for a disk.

use std::collections::VecDeque;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::mpsc as std_mpsc;
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use tokio::sync::{mpsc, watch};

use cib::Element;
use crmd::core::interface::Severity;
use crmd::inputs::Inputs;
use exec::files::{self, Keeping};
use membership::raft::log_store::{self, AppendError, LogStore};
use membership::raft::record::Record;
use model::WallTime;
use status::event_files::EventFiles;

/// What became of a batch of the log.
#[derive(Debug)]
pub(crate) enum LogDone {
    /// On disk.
    Written { seq: u64, took_ms: u64 },
    /// Not on disk.
    Failed { seq: u64, error: String },
    /// There was no room for a batch, and now there is.
    RoomAgain,
    /// The log was deleted, and has been written again.
    Restored,
}

/// How often a full disk is looked at.
const ROOM_PAUSE: Duration = Duration::from_secs(1);

/// So much must be free, beside twice the batch that had no room, before the log goes on: it shall not end again
/// at once.
const ROOM_BYTES: u64 = 4 << 20;

/// A batch for the log.
#[derive(Debug)]
pub(crate) struct Batch {
    pub(crate) seq: u64,
    pub(crate) records: Vec<Record>,
    pub(crate) sync: bool,
}

/// Starts the log's thread; it ends when the sender is dropped.
pub(crate) fn log_thread(
    mut store: LogStore,
    done: mpsc::UnboundedSender<LogDone>,
) -> std::io::Result<std_mpsc::Sender<Batch>> {
    let (sender, batches) = std_mpsc::channel::<Batch>();
    std::thread::Builder::new().name("log".to_owned()).spawn(move || {
        let mut restores = 0;
        while let Some(Batch { seq, records, sync }) =
            next_batch(&batches, &mut store, &mut restores, &done)
        {
            let outcome = store.append(&records, sync);
            let is_full = matches!(outcome, Err(AppendError::Full { .. }));
            let said = match outcome {
                Ok(written) => LogDone::Written { seq, took_ms: written.took_ms },
                Err(error @ (AppendError::Full { .. } | AppendError::Doubtful { .. })) => {
                    LogDone::Failed { seq, error: model::with_causes(&error) }
                }
                Err(error) => {
                    let error = format!(
                        "{}; repair the disk and restart this node",
                        model::with_causes(&error)
                    );
                    LogDone::Failed { seq, error }
                }
            };
            if done.send(said).is_err() {
                return;
            }
            if is_full {
                wait_for_room(&store, ROOM_BYTES + 2 * log_store::size_of(&records), &done);
                // nobody may be there any more who wants to know
                let _told = done.send(LogDone::RoomAgain);
                return;
            }
        }
    })?;
    Ok(sender)
}

/// Waits for a batch, and meanwhile restores a log that somebody deletes. `reported` counts the restores so far.
fn next_batch(
    batches: &std_mpsc::Receiver<Batch>,
    store: &mut LogStore,
    reported: &mut u64,
    done: &mpsc::UnboundedSender<LogDone>,
) -> Option<Batch> {
    loop {
        if std::mem::replace(reported, store.restores()) != store.restores() {
            done.send(LogDone::Restored).ok()?;
        }
        match batches.recv_timeout(super::deleted_files::INTERVAL) {
            // The next batch reports a failure, and stops the log.
            Err(std_mpsc::RecvTimeoutError::Timeout) => drop(store.restore()),
            received => return received.ok(),
        }
    }
}

/// Returns when the disk has room again, or nobody wants to know any more.
#[allow(clippy::disallowed_methods, reason = "the log's thread, which no executor shares")]
fn wait_for_room(store: &LogStore, bytes: u64, done: &mpsc::UnboundedSender<LogDone>) {
    while !store.has_room_for(bytes) && !done.is_closed() {
        std::thread::sleep(ROOM_PAUSE);
    }
}

/// Something to write for people.
#[derive(Debug)]
pub(crate) enum Paper {
    /// The document as committed: `cib.xml`, the former ones as `cib-N.raw`.
    Document(Arc<Element>),
    /// A document that is void here.
    Archive { document: Arc<Element>, why: String },
    /// The document when the nodes of a pair began to change it apart.
    BeforeSplit(Arc<Element>),
    /// What was decided without quorum; empty = nothing any more.
    Decisions(String),
    /// This node's transient attributes; empty when it leaves.
    Attributes(String),
    /// The number of the view, so that a later incarnation counts on.
    View(u64),
    /// An event of the journal, as a line.
    Event(String),
    /// The fencing history.
    Fencings { path: PathBuf, archive: stonithd::core::Archive },
    /// An input of the scheduler.
    Input { severity: Severity, document: Arc<Element>, now: WallTime },
}

/// How far papers stand back: a tenth of the processor where somebody else wants it.
const PAPERS_NICENESS: i32 = 10;

/// Whoever made a change is answered, and what follows from it begun, before it is written down
/// for people.
const PAPERS_DELAY: Duration = Duration::from_millis(10);

/// While an input is packed, the thread rests so many times as long as it works: one that works
/// without a rest takes a part of the other processors' speed as well, whatever its niceness.
const REST: u32 = 4;

/// Inputs that may wait while there is rest, and documents that may wait at all: each of them is a
/// checkpoint, but of a flood of changes only the last ones can be.
const BACKLOG_MAX: usize = 16;

/// Former documents that are kept.
const DOCUMENTS_MAX: u64 = 100;

/// A document that could not be written is tried again after this time.
const AGAIN: Duration = Duration::from_secs(5);

/// What belongs to the document and is made anew with it.
const BESIDE: Keeping = Keeping { synced: false, ..Keeping::CONFIGURATION };

/// What keeps the document from being written, while it does.
pub(crate) type PaperTrouble = watch::Receiver<Option<String>>;

/// The thread that writes documents and inputs.
#[derive(Debug)]
pub(crate) struct Papers {
    /// What it is given; it ends when that is dropped, and all is written.
    pub(crate) sender: std_mpsc::Sender<Paper>,
    /// What keeps it from its work.
    pub(crate) trouble: PaperTrouble,
    /// The thread itself.
    pub(crate) thread: JoinHandle<()>,
}

/// Starts the thread that writes documents and inputs.
pub(crate) fn paper_thread(
    cib_dir: PathBuf,
    view_file: PathBuf,
    attributes_file: PathBuf,
    events: EventFiles,
    inputs: Inputs,
) -> std::io::Result<Papers> {
    let (told, trouble) = watch::channel(None);
    let (sender, papers) = std_mpsc::channel::<Paper>();
    let mut writer = Writer {
        cib_dir,
        view_file,
        attributes_file,
        events,
        events_fail: false,
        inputs,
        told,
        papers,
        documents: VecDeque::new(),
        unwritten: None,
        waiting: VecDeque::new(),
        ending: false,
    };
    let thread = std::thread::Builder::new().name("papers".to_owned()).spawn(move || {
        // to pack an input of a large cluster takes longer than to answer the tool that caused it,
        // and nobody waits for papers (a thread of Linux has a niceness of its own)
        if let Err(error) = rustix::process::setpriority_process(None, PAPERS_NICENESS) {
            tracing::debug!(%error, "papers are written as if they were urgent");
        }
        writer.run();
    })?;
    Ok(Papers { sender, trouble, thread })
}

struct Writer {
    cib_dir: PathBuf,
    view_file: PathBuf,
    attributes_file: PathBuf,
    events: EventFiles,
    /// Said once, until it is over.
    events_fail: bool,
    inputs: Inputs,
    told: watch::Sender<Option<String>>,
    papers: std_mpsc::Receiver<Paper>,
    /// Documents that are not written yet, oldest first.
    documents: VecDeque<Arc<Element>>,
    /// The newest one, where it could not be written.
    unwritten: Option<Arc<Element>>,
    waiting: VecDeque<(Severity, Arc<Element>, WallTime)>,
    /// Nobody gives it papers any more: what waits is written without a rest.
    ending: bool,
}

impl Writer {
    fn run(&mut self) {
        loop {
            let next = match &self.unwritten {
                Some(_) => self.papers.recv_timeout(AGAIN),
                None => self.papers.recv().map_err(|_| std_mpsc::RecvTimeoutError::Disconnected),
            };
            match next {
                Ok(first) => {
                    self.take(first);
                    self.rest(PAPERS_DELAY);
                }
                Err(std_mpsc::RecvTimeoutError::Timeout) => {
                    if let Some(document) =
                        self.unwritten.take_if(|one| has_room(&self.cib_dir, one))
                    {
                        self.save(document);
                    }
                }
                Err(std_mpsc::RecvTimeoutError::Disconnected) => return,
            }
            while let Some((severity, input, now)) = self.waiting.pop_front() {
                self.keep(severity, &input, now);
            }
        }
    }

    fn take(&mut self, paper: Paper) {
        match paper {
            Paper::Document(newer) => {
                self.documents.push_back(newer);
                if self.documents.len() > BACKLOG_MAX {
                    self.documents.pop_front();
                }
            }
            Paper::View(number) => {
                let text = number.to_string();
                let view = files::replace(&self.view_file, text.as_bytes(), BESIDE);
                if let Err(error) = view {
                    tracing::warn!(%error, "the view's number was not kept");
                }
            }
            Paper::Attributes(text) => {
                if let Err(error) =
                    files::replace(&self.attributes_file, text.as_bytes(), Keeping::RUNTIME)
                {
                    tracing::warn!(%error, "cannot keep this node's attributes for a restart of the node daemon");
                }
            }
            Paper::Decisions(text) => {
                let path = self.cib_dir.join(DECISIONS);
                if let Err(error) = files::replace(&path, text.as_bytes(), Keeping::CONFIGURATION) {
                    tracing::error!(%error, path = %path.display(), "could not be written");
                }
            }
            Paper::Archive { document, why } => archive(&self.cib_dir, &document, &why),
            Paper::BeforeSplit(document) => {
                let path = self.cib_dir.join(BEFORE_SPLIT);
                let text = document.to_xml();
                if let Err(error) = files::replace(&path, text.as_bytes(), Keeping::CONFIGURATION) {
                    tracing::error!(%error, path = %path.display(), "could not be written");
                }
            }
            Paper::Fencings { path, archive } => super::fencing_file::write(&path, &archive),
            Paper::Event(line) => {
                let added = self.events.add(&line);
                if let (Err(error), false) = (&added, self.events_fail) {
                    tracing::warn!(%error, "events are not kept");
                }
                self.events_fail = added.is_err();
            }
            Paper::Input { severity, document, now } => {
                self.waiting.push_back((severity, document, now));
            }
        }
    }

    /// Waits for so long, unless too many inputs wait; takes what comes meanwhile, and writes the
    /// documents, which people look at first.
    fn rest(&mut self, time: Duration) {
        let until = Instant::now() + time;
        while !self.ending {
            let left = match self.waiting.len() < BACKLOG_MAX {
                true => until.saturating_duration_since(Instant::now()),
                false => Duration::ZERO,
            };
            match self.papers.recv_timeout(left) {
                Ok(paper) => self.take(paper),
                Err(std_mpsc::RecvTimeoutError::Timeout) => break,
                Err(std_mpsc::RecvTimeoutError::Disconnected) => self.ending = true,
            }
        }
        while let Some(document) = self.documents.pop_front() {
            self.save(document);
        }
    }

    fn keep(&mut self, severity: Severity, input: &Element, now: WallTime) {
        let mut inputs = self.inputs.clone();
        let kept = inputs.save(severity, input, now, |worked| self.rest(worked * REST));
        self.inputs = inputs;
        if let Err(error) = kept {
            tracing::warn!(error = model::with_causes(&error), "an input was not kept");
        }
    }

    fn save(&mut self, document: Arc<Element>) {
        match save(&self.cib_dir, &document) {
            Ok(()) => {
                self.unwritten = None;
                drop(self.told.send_replace(None));
            }
            Err(error) => {
                let dir = self.cib_dir.display();
                let text = format!(
                    "cib.xml cannot be written in {dir} ({error}); what is there is old until that is mended"
                );
                if self.told.send_replace(Some(text.clone())).as_ref() != Some(&text) {
                    tracing::warn!("{text}");
                }
                self.unwritten = Some(document);
            }
        }
    }
}

/// The document when the nodes of a pair began to change it apart.
const BEFORE_SPLIT: &str = "cib-before-split.xml";

/// What was decided without quorum and is not written yet.
pub(crate) const DECISIONS: &str = "without-quorum.json";

/// Returns what was changed here since the other node of the pair was lost, as a patch that fits a
/// document of any version; none where that is not known, or nothing.
fn own_changes(cib_dir: &Path, document: &Element) -> Option<Element> {
    let text = std::fs::read_to_string(cib_dir.join(BEFORE_SPLIT)).ok()?;
    let mut before = cib::parse(&text).ok()?;
    // the versions of the whole are no change that somebody made
    before.copy_attributes(document);
    let patch = cib::patch::diff_unversioned(&before, document);
    (!cib::patch::is_empty(&patch)).then_some(patch)
}

fn archive(cib_dir: &Path, document: &Element, why: &str) {
    let time = std::time::SystemTime::now()
        .duration_since(std::time::UNIX_EPOCH)
        .map_or(0, |since| since.as_secs());
    let path = cib_dir.join(format!("cib-{why}-{time}.xml"));
    if let Some(patch) =
        Some(document).filter(|_| why == "diverged").and_then(|d| own_changes(cib_dir, d))
    {
        let path = path.with_extension("patch");
        match files::replace(&path, patch.to_xml().as_bytes(), Keeping::CONFIGURATION) {
            Ok(()) => {
                tracing::warn!(path = %path.display(), "what was changed here alone is kept here")
            }
            Err(error) => {
                tracing::error!(%error, path = %path.display(), "what was changed here alone was not kept");
            }
        }
    }
    match files::replace(&path, document.to_xml().as_bytes(), Keeping::CONFIGURATION) {
        Ok(()) => tracing::info!(
            path = %path.display(),
            "the cluster continued without this node, whose former configuration is kept here"
        ),
        Err(error) => {
            tracing::error!(%error, path = %path.display(), "the former configuration of this node was not kept");
        }
    }
}

/// Writes `cib.xml` and its digest; the former one becomes `cib-N.raw` with `.sig`.
fn save(cib_dir: &Path, document: &Element) -> std::io::Result<()> {
    let text = document.to_xml();
    let file = cib_dir.join("cib.xml");
    let signature = cib_dir.join("cib.xml.sig");
    if std::fs::read_to_string(&file).is_ok_and(|old| old == text) {
        return Ok(());
    }
    if file.exists() {
        let last = cib_dir.join("cib.last");
        let number: u64 =
            std::fs::read_to_string(&last).ok().and_then(|t| t.trim().parse().ok()).unwrap_or(0);
        let next = (number + 1) % DOCUMENTS_MAX;
        second_name(&file, &cib_dir.join(format!("cib-{number}.raw")))?;
        if signature.exists() {
            second_name(&signature, &cib_dir.join(format!("cib-{number}.raw.sig")))?;
        }
        files::replace(&last, next.to_string().as_bytes(), BESIDE)?;
    }
    files::replace(&signature, cib::digest::v1(document).as_bytes(), BESIDE)?;
    // last, since waiting for the disk once is enough: names get there in their order
    files::replace(&file, text.as_bytes(), Keeping::CONFIGURATION)
}

/// Tells whether a document would fit on the disk. To save one that does not fit gives the last checkpoint another
/// name each time, at the cost of an older one.
fn has_room(cib_dir: &Path, document: &Element) -> bool {
    let text = document.to_xml();
    // a trial that must fail would take the last bytes from the log for a moment
    let free = rustix::fs::statvfs(cib_dir).map(|disk| disk.f_bavail.saturating_mul(disk.f_frsize));
    if free.is_ok_and(|free| free < u64::try_from(text.len()).unwrap_or(u64::MAX)) {
        return false;
    }
    let trial = cib_dir.join("cib.xml.trial");
    let is_written = std::fs::write(&trial, text).is_ok();
    // what cannot be removed is overwritten by the next trial
    let _removed = std::fs::remove_file(&trial);
    is_written
}

/// Gives a file that is about to be replaced another name under which it stays.
fn second_name(file: &Path, name: &Path) -> std::io::Result<()> {
    match std::fs::remove_file(name) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => return Err(error),
        _ => {}
    }
    std::fs::hard_link(file, name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_document_of_a_quick_series_is_a_checkpoint_and_all_is_written_at_the_end() {
        let directory = tempfile::tempdir().unwrap();
        let path = |name: &str| directory.path().join(name);
        let inputs = Inputs::new(path("pengine"));
        let events = EventFiles::new(path("events"));
        let papers =
            paper_thread(path(""), path("view"), path("attributes"), events, inputs).unwrap();
        let text = |epoch: u32| format!("<cib epoch=\"{epoch}\"/>\n");
        let document = |epoch: u32| Arc::new(cib::parse(&text(epoch)).unwrap());
        for epoch in 0..5 {
            papers.sender.send(Paper::Document(document(epoch))).unwrap();
            let (severity, now) = (Severity::Good, WallTime::from_secs(0));
            papers.sender.send(Paper::Input { severity, document: document(epoch), now }).unwrap();
            papers.sender.send(Paper::View(epoch.into())).unwrap();
            papers.sender.send(Paper::Event(format!("event {epoch}"))).unwrap();
        }
        drop(papers.sender);
        papers.thread.join().unwrap();
        let read = |name: &str| std::fs::read_to_string(path(name)).unwrap();
        for epoch in 0..4 {
            assert_eq!(read(&format!("cib-{epoch}.raw")), text(epoch));
        }
        assert_eq!((read("cib.xml"), read("view").as_str()), (text(4), "4"));
        assert!(path("pengine/pe-input-4.bz2").exists());
        assert!(read("events/events.jsonl").ends_with("event 3\nevent 4\n"));
        assert_eq!(*papers.trouble.borrow(), None);
    }
}
