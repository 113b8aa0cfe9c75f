//! The node daemon's disk writes. One thread writes the replicated log and another writes all other
//! files, so that the event loop and heartbeats never wait for a disk.

use std::collections::{BTreeMap, VecDeque};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::mpsc as std_mpsc;
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use tokio::sync::{mpsc, watch};

use cib::Element;
use crmd::core::interface::Severity;
use crmd::inputs::Inputs;
use exec::files::{self, FileOptions};
use membership::raft::log_store::{self, AppendError, LogStore};
use membership::raft::record::Record;
use model::WallTime;
use status::change_records::{self, ChangeRecord};

use super::event_writer::EventWriter;
use super::input_backlog::{InputBacklog, estimate_bytes};
use super::pending_change::{ChangeResult, ResultSender, UnsavedChange};
use super::restart::RestartFiles;
use crate::core::host_facts::WriteFailure;

/// An event from the thread that writes the replicated log.
#[derive(Debug)]
pub(crate) enum LogDone {
    /// The batch was written.
    Written { seq: u64, took_ms: u64 },
    /// The batch could not be written.
    Failed { seq: u64, error: String },
    /// The disk was full and has room again, and the restart of the daemon is prepared.
    RestartPrepared,
    /// The log was deleted, and has been written again.
    Restored,
}

/// The interval between checks of a full disk.
const SPACE_CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// The number of consecutive checks in which a full disk must have room again.
const CHECKS_WITH_ROOM: u32 = 2;

/// The free space required before the log resumes, in addition to twice the size of the failed
/// batch. It prevents an immediate second failure.
const ROOM_BYTES: u64 = 4 << 20;

/// A batch of records to append to the replicated log.
#[derive(Debug)]
pub(crate) struct Batch {
    pub(crate) seq: u64,
    pub(crate) records: Vec<Record>,
    pub(crate) sync: bool,
}

/// Starts the thread that writes the replicated log. It exits when the sender is dropped.
pub(crate) fn log_thread(
    mut store: LogStore,
    restart: RestartFiles,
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
            let event = match outcome {
                Ok(written) => LogDone::Written { seq, took_ms: written.took_ms },
                Err(
                    error @ (AppendError::Full { .. } | AppendError::EarlierWriteFailed { .. }),
                ) => LogDone::Failed { seq, error: model::with_causes(&error) },
                Err(error) => {
                    let error = format!(
                        "{}; repair the disk and restart this node",
                        model::with_causes(&error)
                    );
                    LogDone::Failed { seq, error }
                }
            };
            if done.send(event).is_err() {
                return;
            }
            if is_full {
                let bytes = ROOM_BYTES + 2 * log_store::size_of(&records);
                watch_disk(&mut store, &restart, bytes, &mut restores, &done);
                // Hold the log's lock and restore deleted files until the daemon ends.
                while next_batch(&batches, &mut store, &mut restores, &done).is_some() {}
                return;
            }
        }
    })?;
    Ok(sender)
}

/// Waits for the next batch. If the log files are deleted during the wait, restores them.
/// `reported` is the number of restores reported so far.
fn next_batch(
    batches: &std_mpsc::Receiver<Batch>,
    store: &mut LogStore,
    reported: &mut u64,
    done: &mpsc::UnboundedSender<LogDone>,
) -> Option<Batch> {
    loop {
        report_restores(store, reported, done);
        match batches.recv_timeout(super::deleted_files::INTERVAL) {
            // Rewrite the log files if they were deleted. If this fails, the next batch reports the
            // error and stops the log.
            Err(std_mpsc::RecvTimeoutError::Timeout) => drop(store.restore()),
            received => return received.ok(),
        }
    }
}

/// Sends [`LogDone::Restored`] if the log has been restored more often than `reported`.
fn report_restores(store: &LogStore, reported: &mut u64, done: &mpsc::UnboundedSender<LogDone>) {
    if std::mem::replace(reported, store.restores()) != store.restores() {
        // The receiver may already be gone.
        let _sent = done.send(LogDone::Restored);
    }
}

/// Waits until the disk has `bytes` free, and prepares the restart of the daemon. Returns early if
/// the receiver of `done` is dropped.
#[allow(clippy::disallowed_methods, reason = "the log's thread, which no executor shares")]
fn watch_disk(
    store: &mut LogStore,
    restart: &RestartFiles,
    bytes: u64,
    reported: &mut u64,
    done: &mpsc::UnboundedSender<LogDone>,
) {
    let mut checks_with_room = 0;
    let mut last_error = String::new();
    while !done.is_closed() {
        // The operator may have deleted the log to free space. If the restore fails although the
        // disk has room, `prepare` reports the error.
        drop(store.restore());
        report_restores(store, reported, done);
        checks_with_room = if store.has_room_for(bytes) { checks_with_room + 1 } else { 0 };
        if checks_with_room >= CHECKS_WITH_ROOM {
            let Err(error) = restart.prepare(store) else {
                // The receiver may already be gone.
                let _sent = done.send(LogDone::RestartPrepared);
                return;
            };
            if error != last_error {
                tracing::warn!(
                    "the disk has space again, but this node cannot store changes yet and keeps trying: {error}"
                );
            }
            (checks_with_room, last_error) = (0, error);
        }
        std::thread::sleep(SPACE_CHECK_INTERVAL);
    }
}

/// A request to the file writer thread.
#[derive(Debug)]
pub(crate) enum FileWrite {
    /// The committed CIB, written to `cib.xml`. Previous versions are kept as `cib-N.raw`.
    Document(Arc<Element>),
    /// The record of a commit, which lets an undo find the versions before and after it.
    ChangeRecord(Box<ChangeRecord>),
    /// This node's former CIB, to be archived because another node's replicated log has replaced
    /// the local one.
    Archive { document: Arc<Element>, why: String },
    /// The CIB at the time a two-node cluster split.
    BeforeSplit(Option<Arc<Element>>),
    /// A file with changes that were made without the replicated log.
    Change { path: PathBuf, text: String, result: ResultSender },
    /// This node's transient attributes. An empty string discards them.
    Attributes(String),
    /// The number of the current membership view, from which the next run of the daemon continues
    /// counting.
    View(u64),
    /// A journal event as one line.
    Event(String),
    /// The fencing history.
    Fencings { path: PathBuf, archive: stonithd::core::Archive },
    /// A scheduler input.
    Input { severity: Severity, document: Arc<Element>, now: WallTime },
    /// A request to finish all earlier requests and to retry the failed ones. Once every `Change`
    /// is saved, the thread drops the sender and does not touch the disk until the next request.
    Flush(std_mpsc::Sender<()>),
}

/// The nice value of the file writer thread, which gives it about a tenth of a contended CPU.
const WRITER_NICENESS: i32 = 10;

/// The delay before files are written, so that the daemon can first respond to a configuration
/// change and start the resulting transition.
const WRITE_DELAY: Duration = Duration::from_millis(10);

/// The ratio of sleep time to work time while the writer thread compresses a scheduler input. The
/// thread sleeps because a constantly busy thread also slows the other CPUs, whatever its nice
/// value.
const THROTTLE_RATIO: u32 = 4;

/// The limit for the writer thread's backlog. If more CIB versions than this are queued, the oldest
/// are dropped. If this many scheduler inputs are queued, the thread stops throttling itself.
const BACKLOG_MAX: usize = 16;

/// The number of previous CIB versions kept on disk.
const DOCUMENTS_MAX: u64 = 100;

/// The delay before a failed write of `cib.xml` or of a change is retried.
const RETRY_INTERVAL: Duration = Duration::from_secs(5);

/// The write options for auxiliary files such as `cib.xml.sig`, which need no sync of their own.
const AUXILIARY: FileOptions = FileOptions { synced: false, ..FileOptions::CONFIGURATION };

/// A receiver for the current error in writing `cib.xml`, if there is one.
pub(crate) type WriteErrorReceiver = watch::Receiver<Option<WriteFailure>>;

/// The handle of the thread that writes the CIB, scheduler inputs and other files.
#[derive(Debug)]
pub(crate) struct FileWriter {
    /// The request queue. When it is dropped, the thread finishes all writes and exits. It may skip
    /// scheduler inputs then: see [`InputBacklog`].
    pub(crate) sender: std_mpsc::Sender<FileWrite>,
    /// The current error in writing `cib.xml`, if there is one.
    pub(crate) write_error: WriteErrorReceiver,
    pub(crate) thread: JoinHandle<()>,
}

/// Starts the thread that writes the CIB, scheduler inputs and other files.
pub(crate) fn spawn_file_writer(
    cib_dir: PathBuf,
    view_file: PathBuf,
    attributes_file: PathBuf,
    events: EventWriter,
    inputs: Inputs,
) -> std::io::Result<FileWriter> {
    let (error_sender, write_error) = watch::channel(None);
    let (sender, file_writes) = std_mpsc::channel::<FileWrite>();
    let mut writer = Writer {
        cib_dir,
        view_file,
        attributes_file,
        events,
        events_fail: false,
        inputs,
        error_sender,
        file_writes,
        documents: VecDeque::new(),
        unwritten: None,
        unsaved_changes: BTreeMap::new(),
        waiting: InputBacklog::new(),
        flush: None,
    };
    let thread = std::thread::Builder::new().name("papers".to_owned()).spawn(move || {
        // Lower this thread's priority (on Linux, the nice value is per thread). Compressing a
        // large input is slow, and only changes without quorum wait for these files.
        if let Err(error) = rustix::process::setpriority_process(None, WRITER_NICENESS) {
            tracing::debug!(%error, "cannot lower the priority of the thread that writes files");
        }
        writer.run();
    })?;
    Ok(FileWriter { sender, write_error, thread })
}

struct Writer {
    cib_dir: PathBuf,
    view_file: PathBuf,
    attributes_file: PathBuf,
    events: EventWriter,
    /// `true` while writing events fails, so that the warning is logged only once.
    events_fail: bool,
    inputs: Inputs,
    error_sender: watch::Sender<Option<WriteFailure>>,
    file_writes: std_mpsc::Receiver<FileWrite>,
    /// The CIB versions that are not written yet, oldest first.
    documents: VecDeque<Arc<Element>>,
    /// The newest CIB version, if writing it failed.
    unwritten: Option<Arc<Element>>,
    /// The newest text of each file with changes without the log, if writing it failed.
    unsaved_changes: BTreeMap<PathBuf, String>,
    /// The unsaved scheduler inputs. Closed once the sender is dropped, which ends the throttling.
    waiting: InputBacklog<(Severity, Arc<Element>, WallTime)>,
    /// The sender of the `Flush` request that is in progress.
    flush: Option<std_mpsc::Sender<()>>,
}

impl Writer {
    fn run(&mut self) {
        loop {
            if self.flush.is_some() {
                self.retry_changes();
            }
            let is_saved = self.unsaved_changes.is_empty();
            let next = if let Some(flush) = self.flush.take_if(|_| is_saved) {
                self.retry_document();
                drop(flush);
                let Ok(request) = self.file_writes.recv() else { return };
                Ok(request)
            } else if self.unwritten.is_some() || !is_saved {
                self.file_writes.recv_timeout(RETRY_INTERVAL)
            } else {
                self.file_writes.recv().map_err(|_| std_mpsc::RecvTimeoutError::Disconnected)
            };
            self.retry_changes();
            match next {
                Ok(first) => {
                    self.take(first);
                    self.rest(WRITE_DELAY);
                }
                Err(std_mpsc::RecvTimeoutError::Timeout) => self.retry_document(),
                Err(std_mpsc::RecvTimeoutError::Disconnected) => return,
            }
            while let Some((severity, input, now)) = self.waiting.pop(Instant::now()) {
                self.keep(severity, &input, now);
            }
        }
    }

    /// Writes a file with changes that were made without the log, or keeps it for a later attempt.
    fn save_change(&mut self, path: PathBuf, text: String) -> ChangeResult {
        self.unsaved_changes.remove(&path);
        files::replace(&path, text.as_bytes(), FileOptions::CONFIGURATION).map_err(|error| {
            self.unsaved_changes.insert(path.clone(), text);
            UnsavedChange::Failed { path, error: Arc::new(error) }
        })
    }

    fn retry_changes(&mut self) {
        for (path, text) in std::mem::take(&mut self.unsaved_changes) {
            if self.save_change(path.clone(), text).is_ok() {
                tracing::info!("{} is saved now", path.display());
            }
        }
    }

    fn retry_document(&mut self) {
        if let Some(document) = self.unwritten.take_if(|one| has_room(&self.cib_dir, one)) {
            self.save(document);
        }
    }

    fn take(&mut self, request: FileWrite) {
        match request {
            FileWrite::Document(newer) => {
                self.documents.push_back(newer);
                if self.documents.len() > BACKLOG_MAX {
                    self.documents.pop_front();
                }
            }
            FileWrite::ChangeRecord(record) => save_change_record(&self.cib_dir, *record),
            FileWrite::View(number) => {
                let text = number.to_string();
                let view = files::replace(&self.view_file, text.as_bytes(), AUXILIARY);
                if let Err(error) = view {
                    tracing::warn!("cannot save the number of the membership view: {error}");
                }
            }
            FileWrite::Attributes(text) => save_attributes(&self.attributes_file, &text),
            FileWrite::Flush(flush) => self.flush = Some(flush),
            FileWrite::Change { path, text, result } => {
                let written = self.save_change(path, text);
                if let Err(error) = &written {
                    tracing::error!("{error}");
                }
                result.send_replace(Some(written));
            }
            FileWrite::Archive { document, why } => archive(&self.cib_dir, &document, &why),
            FileWrite::BeforeSplit(None) => {
                let path = self.cib_dir.join(BEFORE_SPLIT);
                if let Err(error) = std::fs::remove_file(&path)
                    && error.kind() != std::io::ErrorKind::NotFound
                {
                    tracing::error!("cannot delete {}: {error}", path.display());
                }
            }
            FileWrite::BeforeSplit(Some(document)) => {
                let path = self.cib_dir.join(BEFORE_SPLIT);
                let text = document.to_xml();
                if let Err(error) =
                    files::replace(&path, text.as_bytes(), FileOptions::CONFIGURATION)
                {
                    tracing::error!("cannot write {}: {error}", path.display());
                }
            }
            FileWrite::Fencings { path, archive } => super::fencing_file::write(&path, &archive),
            FileWrite::Event(line) => {
                let added = self.events.add(&line);
                if let (Err(error), false) = (&added, self.events_fail) {
                    tracing::warn!(
                        "cannot save events, so 'pcs status history' will lack them: {error}"
                    );
                }
                self.events_fail = added.is_err();
            }
            FileWrite::Input { severity, document, now } => {
                let bytes = estimate_bytes(&document);
                self.waiting.push((severity, document, now), bytes);
            }
        }
    }

    /// Accepts write requests for the duration `time`, without waiting if too many scheduler inputs
    /// are queued. Then writes the pending CIB versions, which take priority over those inputs.
    fn rest(&mut self, time: Duration) {
        let until = Instant::now() + time;
        while !self.waiting.is_closed() {
            let left = match self.waiting.len() < BACKLOG_MAX && !self.waiting.is_half_full() {
                true => until.saturating_duration_since(Instant::now()),
                false => Duration::ZERO,
            };
            match self.file_writes.recv_timeout(left) {
                Ok(request) => self.take(request),
                Err(std_mpsc::RecvTimeoutError::Timeout) => break,
                Err(std_mpsc::RecvTimeoutError::Disconnected) => self.waiting.close(Instant::now()),
            }
        }
        while let Some(document) = self.documents.pop_front() {
            self.save(document);
        }
    }

    fn keep(&mut self, severity: Severity, input: &Element, now: WallTime) {
        let mut inputs = self.inputs.clone();
        let kept = inputs.save(severity, input, now, |worked| self.rest(worked * THROTTLE_RATIO));
        self.inputs = inputs;
        if let Err(error) = kept {
            tracing::warn!("cannot save the scheduler's input: {}", model::with_causes(&error));
        }
    }

    fn save(&mut self, document: Arc<Element>) {
        match save(&self.cib_dir, &document) {
            Ok(()) => {
                self.unwritten = None;
                drop(self.error_sender.send_replace(None));
            }
            Err(error) => {
                let (directory, error) = (self.cib_dir.display().to_string(), error.to_string());
                let failure =
                    Some(WriteFailure::Cib { directory: directory.clone(), error: error.clone() });
                if self.error_sender.send_replace(failure.clone()) != failure {
                    tracing::warn!("cib.xml cannot be written in {directory}: {error}");
                }
                self.unwritten = Some(document);
            }
        }
    }
}

/// Saves this node's transient attributes without a sync. The runtime directory is normally in
/// memory, but in a container it may be on a disk, and this call can then block.
pub(super) fn save_attributes(path: &Path, text: &str) {
    if let Err(error) = files::replace(path, text.as_bytes(), FileOptions::RUNTIME) {
        tracing::warn!(
            "cannot save this node's attributes for a restart of the node daemon: {error}"
        );
    }
}

fn save_change_record(cib_dir: &Path, record: ChangeRecord) {
    let text = change_records::extended(change_records::read(cib_dir).unwrap_or_default(), record);
    // The write of `cib.xml` that follows reports a faulty disk.
    if let Err(error) = files::replace(&change_records::path(cib_dir), text.as_bytes(), AUXILIARY) {
        tracing::debug!(%error, "cannot save the record of a change");
    }
}

/// The file that holds the CIB as it was when the log continued without some nodes.
const BEFORE_SPLIT: &str = "cib-before-split.xml";

/// The file with the standby and maintenance changes that were made without quorum and are not in
/// the CIB yet.
pub(crate) const DECISIONS: &str = "without-quorum.json";

/// Returns the changes that this node made since the cluster split, as a patch without
/// version checks. Returns `None` if there are none or the CIB from before the split cannot be
/// read.
fn own_changes(cib_dir: &Path, document: &Element) -> Option<Element> {
    let text = std::fs::read_to_string(cib_dir.join(BEFORE_SPLIT)).ok()?;
    let mut before = cib::parse(&text).ok()?;
    // Exclude the root element's version attributes from the diff.
    before.copy_attributes(document);
    let patch = cib::patch::diff_unversioned(&before, document);
    (!cib::patch::is_empty(&patch)).then_some(patch)
}

fn archive(cib_dir: &Path, document: &Element, why: &str) {
    // The recorded changes belong to the log that is replaced. The file may not exist.
    let _removed = std::fs::remove_file(change_records::path(cib_dir));
    let time = std::time::SystemTime::now()
        .duration_since(std::time::UNIX_EPOCH)
        .map_or(0, |since| since.as_secs());
    let path = cib_dir.join(format!("cib-{why}-{time}.xml"));
    if why == "diverged"
        && let Some(patch) = own_changes(cib_dir, document)
    {
        let path = path.with_extension("patch");
        match files::replace(&path, patch.to_xml().as_bytes(), FileOptions::CONFIGURATION) {
            Ok(()) => {
                tracing::warn!(
                    "the changes that only this node had are saved in {}",
                    path.display()
                )
            }
            Err(error) => {
                tracing::error!(
                    "cannot save the changes that only this node had in {}: {error}",
                    path.display()
                );
            }
        }
    }
    match files::replace(&path, document.to_xml().as_bytes(), FileOptions::CONFIGURATION) {
        Ok(()) => tracing::info!(
            "the cluster continued without this node; its former configuration is saved in {}",
            path.display()
        ),
        Err(error) => {
            tracing::error!(
                "cannot save this node's former configuration in {}: {error}",
                path.display()
            );
        }
    }
}

/// Writes `cib.xml` and its digest. The previous file is kept as `cib-N.raw` with its `.sig`.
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
        replace_hard_link(&file, &cib_dir.join(format!("cib-{number}.raw")))?;
        if signature.exists() {
            replace_hard_link(&signature, &cib_dir.join(format!("cib-{number}.raw.sig")))?;
        }
        files::replace(&last, next.to_string().as_bytes(), AUXILIARY)?;
    }
    files::replace(&signature, cib::digest::v1(document).as_bytes(), AUXILIARY)?;
    // Write this file last. Its sync also covers the earlier renames, which reach the disk in
    // order.
    files::replace(&file, text.as_bytes(), FileOptions::CONFIGURATION)
}

/// Returns `true` if `document` fits on the disk. Check this before retrying a save, because each
/// failed save overwrites one of the `cib-N.raw` backups.
fn has_room(cib_dir: &Path, document: &Element) -> bool {
    let text = document.to_xml();
    // Skip the trial write if it is certain to fail. It would briefly fill the disk and leave no
    // space for the log.
    let free = rustix::fs::statvfs(cib_dir).map(|disk| disk.f_bavail.saturating_mul(disk.f_frsize));
    if free.is_ok_and(|free| free < u64::try_from(text.len()).unwrap_or(u64::MAX)) {
        return false;
    }
    let trial = cib_dir.join("cib.xml.trial");
    let is_written = std::fs::write(&trial, text).is_ok();
    // If removal fails, the next trial overwrites the file.
    let _removed = std::fs::remove_file(&trial);
    is_written
}

/// Creates the hard link `name` to `file`, replacing any existing file of that name.
fn replace_hard_link(file: &Path, name: &Path) -> std::io::Result<()> {
    match std::fs::remove_file(name) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => return Err(error),
        _ => {}
    }
    std::fs::hard_link(file, name)
}

#[cfg(test)]
mod tests {
    use membership::raft::record::Base;

    use super::super::pending_change::PendingChange;
    use super::*;

    #[test]
    fn a_log_that_is_deleted_to_free_space_is_restored_before_the_restart() {
        let directory = tempfile::tempdir().unwrap();
        let cib_dir = directory.path().join("cib");
        let restart = RestartFiles::new(cib_dir.clone(), directory.path(), "boot".to_owned());
        let (mut store, _, _) = restart.open().unwrap();
        let base = Base { store: 7, ..Base::default() };
        store.append(&[Record::base(base.clone())], true).unwrap();
        std::fs::remove_dir_all(cib_dir.join("raft")).unwrap();
        let (done, mut events) = mpsc::unbounded_channel();
        watch_disk(&mut store, &restart, 1, &mut 0, &done);
        assert!(matches!(events.try_recv(), Ok(LogDone::Restored)));
        assert!(matches!(events.try_recv(), Ok(LogDone::RestartPrepared)));
        drop(store);
        assert_eq!(restart.open().unwrap().1.state, Some(base));
    }

    #[tokio::test]
    async fn the_writer_reports_whether_a_change_is_on_disk() {
        let directory = tempfile::tempdir().unwrap();
        let path = |name: &str| directory.path().join(name);
        let (events, inputs) = (EventWriter::new(path("events")), Inputs::new(path("pengine")));
        let writer =
            spawn_file_writer(path(""), path("view"), path("attributes"), events, inputs).unwrap();
        let write = |name: &str| {
            let (result, pending) = PendingChange::new();
            let write = FileWrite::Change { path: path(name), text: "[]".to_owned(), result };
            writer.sender.send(write).unwrap();
            pending.saved()
        };
        write(DECISIONS).await.unwrap();
        assert_eq!(std::fs::read_to_string(path(DECISIONS)).unwrap(), "[]");
        let below_a_file = write("without-quorum.json/file").await;
        assert!(matches!(below_a_file, Err(UnsavedChange::Failed { .. })));
        std::fs::remove_file(path(DECISIONS)).unwrap();
        let (flush, flushed) = std_mpsc::channel();
        writer.sender.send(FileWrite::Flush(flush)).unwrap();
        flushed.recv().unwrap_err();
        assert!(path("without-quorum.json/file").exists(), "the write is retried");
        drop(writer.sender);
        writer.thread.join().unwrap();
    }

    #[test]
    fn a_flush_waits_for_an_unsaved_change_and_the_end_retries_it() {
        let directory = tempfile::tempdir().unwrap();
        let path = |name: &str| directory.path().join(name);
        let (events, inputs) = (EventWriter::new(path("events")), Inputs::new(path("pengine")));
        let writer =
            spawn_file_writer(path(""), path("view"), path("attributes"), events, inputs).unwrap();
        std::fs::write(path("obstacle"), "").unwrap();
        let (result, _pending) = PendingChange::new();
        let change =
            FileWrite::Change { path: path("obstacle/file"), text: "[]".to_owned(), result };
        writer.sender.send(change).unwrap();
        let (flush, flushed) = std_mpsc::channel();
        writer.sender.send(FileWrite::Flush(flush)).unwrap();
        let waited = flushed.recv_timeout(Duration::from_millis(200));
        assert_eq!(waited, Err(std_mpsc::RecvTimeoutError::Timeout));
        std::fs::remove_file(path("obstacle")).unwrap();
        drop(writer.sender);
        writer.thread.join().unwrap();
        assert!(path("obstacle/file").exists());
    }

    #[test]
    fn each_document_of_a_quick_series_is_a_checkpoint_and_all_is_written_at_the_end() {
        let directory = tempfile::tempdir().unwrap();
        let path = |name: &str| directory.path().join(name);
        let inputs = Inputs::new(path("pengine"));
        let events = EventWriter::new(path("events"));
        let file_writes =
            spawn_file_writer(path(""), path("view"), path("attributes"), events, inputs).unwrap();
        let text = |epoch: u32| format!("<cib epoch=\"{epoch}\"/>\n");
        let document = |epoch: u32| Arc::new(cib::parse(&text(epoch)).unwrap());
        for epoch in 0..5 {
            file_writes.sender.send(FileWrite::Document(document(epoch))).unwrap();
            let (severity, now) = (Severity::Good, WallTime::from_secs(0));
            file_writes
                .sender
                .send(FileWrite::Input { severity, document: document(epoch), now })
                .unwrap();
            file_writes.sender.send(FileWrite::View(epoch.into())).unwrap();
            file_writes.sender.send(FileWrite::Event(format!("event {epoch}"))).unwrap();
        }
        drop(file_writes.sender);
        file_writes.thread.join().unwrap();
        let read = |name: &str| std::fs::read_to_string(path(name)).unwrap();
        for epoch in 0..4 {
            assert_eq!(read(&format!("cib-{epoch}.raw")), text(epoch));
        }
        assert_eq!((read("cib.xml"), read("view").as_str()), (text(4), "4"));
        assert!(path("pengine/pe-input-4.bz2").exists());
        assert!(read("events/events.jsonl").ends_with("event 3\nevent 4\n"));
        assert_eq!(*file_writes.write_error.borrow(), None);
    }
}
