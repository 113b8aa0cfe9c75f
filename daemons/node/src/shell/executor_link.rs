//! The connection to the local executor, with one stream for commands and one for reports. It
//! reconnects indefinitely.

use std::path::PathBuf;
use std::time::Duration;

use tokio::sync::{mpsc, oneshot};
use tokio_stream::wrappers::ReceiverStream;

use model::{ExecutorCommand, ExecutorReport};
use wire::client::MESSAGE_MAX;
use wire::hands::hands_client::HandsClient;

/// The capacity of the command queue, enough to start 1,000 resources several times over.
const COMMANDS_MAX: usize = 16_384;

/// The capacity of the queue of events.
const INPUTS_MAX: usize = 4096;

/// The interval between connection attempts. It is short because the executor restarts within
/// milliseconds.
const RECONNECT_INTERVAL: Duration = Duration::from_millis(20);

/// An event from the executor connection.
#[allow(clippy::large_enum_variant, reason = "reports are most of them")]
#[derive(Debug)]
pub(crate) enum ExecutorInput {
    /// The connection is established or restored. Earlier commands may have been lost.
    Up,
    /// The connection broke.
    Down,
    /// A report from the executor.
    Report(ExecutorReport),
}

/// Deletes the file in which the executor stores the highest DC term that it has seen, because a
/// new replicated log restarts its term numbers.
pub(crate) fn forget_authority(socket: &std::path::Path) {
    let file = socket.with_file_name(lrmd::AUTHORITY_FILE);
    if let Err(error) = std::fs::remove_file(&file)
        && error.kind() != std::io::ErrorKind::NotFound
    {
        tracing::warn!(
            "cannot remove {}, so the executor may refuse the DC's commands: {error}",
            file.display()
        );
    }
}

/// The event loop's handle to the task that keeps the executor connected.
pub(super) struct ExecutorLink {
    commands: mpsc::Sender<ExecutorCommand>,
    inputs: mpsc::Receiver<ExecutorInput>,
}

impl ExecutorLink {
    /// Spawns the task that keeps the executor connected. It makes its first connection once
    /// `may_link` resolves.
    pub(super) fn spawn(socket: PathBuf, may_link: oneshot::Receiver<()>) -> Self {
        let (commands, mut queued) = mpsc::channel(COMMANDS_MAX);
        let (inbox, inputs) = mpsc::channel(INPUTS_MAX);
        tokio::spawn(async move {
            // A dropped sender also means that connecting is allowed.
            let _signal = may_link.await;
            while run_connection(&socket, &inbox, &mut queued).await {
                tokio::time::sleep(RECONNECT_INTERVAL).await;
            }
        });
        Self { commands, inputs }
    }

    pub(super) fn send(&self, command: ExecutorCommand) {
        if let Err(error) = self.commands.try_send(command) {
            tracing::error!("cannot send a command to the executor: {error}");
        }
    }

    pub(super) async fn next(&mut self) -> Option<ExecutorInput> {
        self.inputs.recv().await
    }

    /// Returns an event if one is queued.
    pub(super) fn try_next(&mut self) -> Option<ExecutorInput> {
        self.inputs.try_recv().ok()
    }
}

/// Connects once and forwards commands and reports until the connection breaks. Returns `false` if
/// the event loop has ended.
async fn run_connection(
    socket: &std::path::Path,
    inbox: &mpsc::Sender<ExecutorInput>,
    commands: &mut mpsc::Receiver<ExecutorCommand>,
) -> bool {
    let Ok(channel) = wire::client::connect(socket).await else { return !inbox.is_closed() };
    let mut client = HandsClient::new(channel).max_decoding_message_size(MESSAGE_MAX);
    // Discard the commands queued for the previous connection. The DC will resynchronize with the
    // executor after the reconnection.
    while commands.try_recv().is_ok() {}
    let (forward, outgoing) = mpsc::channel(64);
    let reports = client.link(ReceiverStream::new(outgoing)).await;
    let Ok(reports) = reports else { return !inbox.is_closed() };
    let mut reports = reports.into_inner();
    if inbox.send(ExecutorInput::Up).await.is_err() {
        return false;
    }
    loop {
        tokio::select! {
            command = commands.recv() => {
                let Some(command) = command else { return false };
                if forward.send(lrmd::wire::from_command(command)).await.is_err() {
                    break;
                }
            }
            report = reports.message() => match report {
                Ok(Some(report)) => match lrmd::wire::to_report(report) {
                    Ok(report) => {
                        if inbox.send(ExecutorInput::Report(report)).await.is_err() {
                            return false;
                        }
                    }
                    Err(error) => tracing::error!("cannot decode a report of the executor: {error}"),
                },
                Ok(None) | Err(_) => break,
            },
        }
    }
    inbox.send(ExecutorInput::Down).await.is_ok()
}
