//! The link to this node's executor: one stream of commands, one of reports, dialled again for ever.

use std::path::PathBuf;
use std::time::Duration;

use tokio::sync::{mpsc, oneshot};
use tokio_stream::wrappers::ReceiverStream;

use model::{ExecutorCommand, ExecutorReport};
use wire::client::MESSAGE_MAX;
use wire::hands::hands_client::HandsClient;

/// Commands that may wait: a join, and the starts of 1,000 resources several times over.
const COMMANDS_MAX: usize = 16_384;

/// Between two attempts to reach an executor that is away: it is restarted within milliseconds.
const PAUSE: Duration = Duration::from_millis(20);

/// What the loop hears.
#[allow(clippy::large_enum_variant, reason = "reports are most of them")]
#[derive(Debug)]
pub(crate) enum ExecutorInput {
    /// The link is up (again); commands sent before may be lost.
    Up,
    /// The link broke.
    Down,
    /// The executor said something.
    Said(ExecutorReport),
}

/// Removes the authority that executors have stored. A new log counts its terms from the beginning.
pub(crate) fn forget_authority(socket: &std::path::Path) {
    let file = socket.with_file_name(lrmd::AUTHORITY_FILE);
    if let Err(error) = std::fs::remove_file(&file)
        && error.kind() != std::io::ErrorKind::NotFound
    {
        tracing::warn!(%error, "cannot remove {}; the executor may refuse the DC", file.display());
    }
}

/// Keeps the link up for as long as the loop lives, from the moment when there may be one.
pub(crate) fn link(
    socket: PathBuf,
    inbox: mpsc::Sender<ExecutorInput>,
    may_link: oneshot::Receiver<()>,
) -> mpsc::Sender<ExecutorCommand> {
    let (sender, mut commands) = mpsc::channel(COMMANDS_MAX);
    tokio::spawn(async move {
        // told, or dropped: either way nothing is to be waited for any more
        let _told = may_link.await;
        while once(&socket, &inbox, &mut commands).await {
            tokio::time::sleep(PAUSE).await;
        }
    });
    sender
}

/// Dials once and carries both directions until the link breaks. False when the loop has ended.
async fn once(
    socket: &std::path::Path,
    inbox: &mpsc::Sender<ExecutorInput>,
    commands: &mut mpsc::Receiver<ExecutorCommand>,
) -> bool {
    let Ok(channel) = wire::client::connect(socket).await else { return !inbox.is_closed() };
    let mut client = HandsClient::new(channel).max_decoding_message_size(MESSAGE_MAX);
    // commands for a link that broke are void: the DC joins anew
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
                        if inbox.send(ExecutorInput::Said(report)).await.is_err() {
                            return false;
                        }
                    }
                    Err(error) => tracing::error!(%error, "the executor says what makes no sense"),
                },
                Ok(None) | Err(_) => break,
            },
        }
    }
    inbox.send(ExecutorInput::Down).await.is_ok()
}
