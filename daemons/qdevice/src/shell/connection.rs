//! One connection to the device, as a task that turns bytes into events.

use std::convert::Infallible;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use model::quorum_device::DeviceFailure;
use rustls::pki_types::ServerName;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::sync::mpsc;
use tokio::task::JoinHandle;
use tokio_rustls::TlsConnector;

use super::dial::{Dialer, network_failure};
use super::tls::{self, CredentialCache};
use crate::core::{ClientMessage, Event, codec};

/// The number of events after which the task stops reading until the client has handled them.
const EVENTS_MAX: usize = 16;

#[derive(Debug)]
pub(super) enum Command {
    Send(ClientMessage),
    StartTls { client_certificate_required: bool },
}

/// Everything that is needed to make a connection.
#[derive(Debug)]
pub(super) struct Target {
    pub(super) dialer: Dialer,
    pub(super) timeout: Duration,
    pub(super) cluster: String,
    pub(super) credentials: Arc<CredentialCache>,
}

/// A connection or an attempt to make one. Dropping it closes the connection.
#[derive(Debug)]
pub(super) struct Connection {
    commands: mpsc::UnboundedSender<Command>,
    events: mpsc::Receiver<Event>,
    task: JoinHandle<()>,
}

impl Drop for Connection {
    fn drop(&mut self) {
        self.task.abort();
    }
}

impl Connection {
    pub(super) fn open(target: Target) -> Self {
        let (commands, command_queue) = mpsc::unbounded_channel();
        let (event_queue, events) = mpsc::channel(EVENTS_MAX);
        let task = tokio::spawn(async move {
            let mut ends = Ends { commands: command_queue, events: event_queue };
            let Err(failure) = ends.serve(target).await;
            ends.tell(Event::Failed(failure)).await;
        });
        Self { commands, events, task }
    }

    pub(super) fn send(&self, command: Command) {
        // If the task has ended, its failure is among the events.
        let _sent = self.commands.send(command);
    }

    pub(super) async fn next(&mut self) -> Event {
        self.events.recv().await.unwrap_or(Event::Failed(DeviceFailure::Closed))
    }
}

/// The task's ends of the channels.
struct Ends {
    commands: mpsc::UnboundedReceiver<Command>,
    events: mpsc::Sender<Event>,
}

fn failure(error: io::Error) -> DeviceFailure {
    tls::failure(&error).unwrap_or_else(|| network_failure(&error))
}

fn malformed(error: impl ToString) -> DeviceFailure {
    DeviceFailure::Malformed { error: error.to_string() }
}

impl Ends {
    async fn tell(&self, event: Event) {
        // Without a receiver, the task is about to be aborted.
        let _sent = self.events.send(event).await;
    }

    async fn serve(&mut self, target: Target) -> Result<Infallible, DeviceFailure> {
        let Target { dialer, timeout, cluster, credentials } = target;
        let mut stream = dialer.connect(timeout).await?;
        self.tell(Event::Connected).await;
        let needs_certificate = self.exchange(&mut stream).await?;

        let config = move || credentials.client_config(&cluster, needs_certificate);
        let config = tokio::task::spawn_blocking(config)
            .await
            .map_err(|error| DeviceFailure::NoCredentials { error: error.to_string() })??;
        let name = ServerName::from(stream.peer_addr().map_err(failure)?.ip());
        let connector = TlsConnector::from(Arc::new(config));
        let mut stream = connector.connect(name, stream).await.map_err(failure)?;
        self.tell(Event::Secured).await;
        loop {
            self.exchange(&mut stream).await?;
        }
    }

    /// Sends and receives messages until TLS is to start. Returns `true` if the server then needs
    /// this node's certificate.
    async fn exchange(
        &mut self,
        stream: &mut (impl AsyncRead + AsyncWrite + Unpin),
    ) -> Result<bool, DeviceFailure> {
        let mut received = Vec::new();
        loop {
            tokio::select! {
                biased;
                command = self.commands.recv() => match command.ok_or(DeviceFailure::Closed)? {
                    Command::Send(message) => {
                        stream.write_all(&codec::encode(&message)).await.map_err(failure)?;
                        stream.flush().await.map_err(failure)?;
                    }
                    Command::StartTls { .. } if !received.is_empty() => {
                        return Err(malformed("bytes before the TLS handshake"));
                    }
                    Command::StartTls { client_certificate_required } => {
                        return Ok(client_certificate_required);
                    }
                },
                count = stream.read_buf(&mut received) => {
                    if count.map_err(failure)? == 0 {
                        return Err(DeviceFailure::Closed);
                    }
                    while let Some((message, size)) = codec::decode(&received).map_err(malformed)? {
                        received.drain(..size);
                        self.tell(Event::Received(message)).await;
                    }
                }
            }
        }
    }
}
