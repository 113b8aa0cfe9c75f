//! The event loop's handle to everything that the daemon writes to disk.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::mpsc::Sender;

use cib::Element;
use tokio::sync::mpsc;

use crate::core::NodeCore;
use crate::core::host_facts::WriteFailure;

use super::bootstrap::Bootstrap;
use super::disk::{Batch, FileWrite, LogDone, WriteErrorReceiver};
use super::fencing_file::FencingFile;
use super::pending_change::PendingChange;
use super::quorum_memory::QuorumMemory;
use super::restart::FileQueue;
use super::ticket_files::TicketFiles;

/// The queues of the two writer threads, and the small files that the event loop maintains.
pub(super) struct Storage {
    log: Sender<Batch>,
    log_results: mpsc::UnboundedReceiver<LogDone>,
    files: FileQueue,
    write_error: WriteErrorReceiver,
    fencing_file: FencingFile,
    bootstrap: Bootstrap,
    quorum_memory: QuorumMemory,
    tickets: TicketFiles,
    /// The file of the changes that were made without quorum.
    decisions: PathBuf,
}

impl Storage {
    pub(super) fn new(
        (log, log_results): (Sender<Batch>, mpsc::UnboundedReceiver<LogDone>),
        (files, write_error): (FileQueue, WriteErrorReceiver),
        fencing_file: FencingFile,
        bootstrap: Bootstrap,
        quorum_memory: QuorumMemory,
        tickets: TicketFiles,
        decisions: PathBuf,
    ) -> Self {
        Self {
            log,
            log_results,
            files,
            write_error,
            fencing_file,
            bootstrap,
            quorum_memory,
            tickets,
            decisions,
        }
    }

    /// Waits for the next event of the thread that writes the replicated log.
    pub(super) async fn next(&mut self) -> Option<LogDone> {
        self.log_results.recv().await
    }

    /// Queues records for the replicated log.
    pub(super) fn persist(&self, batch: Batch) {
        if self.log.send(batch).is_err() {
            tracing::error!(
                "cannot save configuration changes: the thread that writes them has ended"
            );
        }
    }

    pub(super) fn write(&mut self, file_write: FileWrite) {
        self.files.push(file_write);
    }

    /// Returns `true` if the daemon may exit for a restart now. See [`FileQueue::poll_restart`].
    pub(super) fn poll_restart(&mut self, is_wanted: bool) -> bool {
        self.files.poll_restart(is_wanted)
    }

    /// Queues a file with changes that were made without the replicated log.
    fn write_change(&mut self, path: PathBuf, text: String) -> PendingChange {
        let (result, pending) = PendingChange::new();
        self.write(FileWrite::Change { path, text, result });
        pending
    }

    pub(super) fn save_decisions(&mut self, text: String) -> PendingChange {
        self.write_change(self.decisions.clone(), text)
    }

    pub(super) fn save_revocations(&mut self, text: String) -> PendingChange {
        self.write_change(self.tickets.revocations().into(), text)
    }

    pub(super) fn save_document(&mut self, document: Arc<Element>) {
        self.bootstrap.discard_if_configured(&document);
        self.write(FileWrite::Document(document));
    }

    /// Removes the marker that allowed the creation of the replicated log.
    pub(super) fn consume_setup_marker(&mut self) {
        self.bootstrap.consume_marker();
    }

    /// Saves the fencing history if it has changed.
    pub(super) fn save_fencings(&mut self, core: &NodeCore) {
        if let Some(file_write) = self.fencing_file.update(core.fencer()) {
            self.write(file_write);
        }
    }

    /// Saves the quorum state, so that the daemon can restore it after a restart.
    pub(super) fn save_quorum(&self, core: &NodeCore) {
        // Keep the value that the previous daemon saved until the first membership is known.
        if !core.view().members.is_empty() {
            self.quorum_memory.note(core.view().quorate, core.view().members.len());
        }
    }

    pub(super) fn save_leases(&mut self, text: &str) {
        self.tickets.save_leases(text);
    }

    pub(super) fn save_votes(&self, memory: Option<&membership::core::VoteMemory>) {
        self.quorum_memory.save_votes(memory);
    }

    pub(super) fn save_met(&self, text: &str) {
        self.quorum_memory.save_met(text);
    }

    pub(super) fn save_left_running(&self, resources: &[model::ResourceId], in_order: bool) {
        self.quorum_memory.save_left_running(resources, in_order);
    }

    /// Discards the saved leases and quorum state. They are only meant for a restart after a crash.
    pub(super) fn discard_restart_state(&self) {
        self.quorum_memory.note(false, 0);
        self.tickets.discard_leases();
    }

    /// Returns the files and log sinks that cannot be written now.
    pub(super) fn write_failures(&self) -> Vec<WriteFailure> {
        let sinks = exec::log::sink_errors().into_iter();
        let sinks = sinks.map(|sink| WriteFailure::LogSink { name: sink.name, error: sink.error });
        self.write_error.borrow().clone().into_iter().chain(sinks).collect()
    }
}
