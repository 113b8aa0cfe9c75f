//! The Unix socket server for the node daemon, using the `wire::hands` protocol. A new connection
//! replaces the previous one.

use std::pin::Pin;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tokio::net::UnixListener;
use tokio::sync::{mpsc, oneshot};
use tokio_stream::wrappers::{ReceiverStream, UnixListenerStream};
use tokio_stream::{Stream, StreamExt as _};
use tonic::{Request, Response, Status, Streaming};
use wire::client::MESSAGE_MAX;
use wire::hands::hands_server::{Hands, HandsServer};
use wire::hands::{Command, RepetitionsReply, RepetitionsRequest, Report};

use crate::shell::{Input, reports_max};
use crate::wire::{from_repetition, from_report, to_command};

/// The interval between keepalive pings, which detect a frozen node daemon.
///
/// A daemon that does not respond within `KEEPALIVE_TIMEOUT` counts as disconnected. Depending on
/// the policy, resources are then stopped.
const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(1);
const KEEPALIVE_TIMEOUT: Duration = Duration::from_secs(3);

/// Serves the socket and forwards requests to the executor's main loop.
pub(crate) async fn run(listener: UnixListener, inputs: mpsc::Sender<Input>) {
    let service = HandsServer::new(ExecutorService { inputs, daemons: AtomicU64::new(0) })
        .max_decoding_message_size(MESSAGE_MAX)
        .max_encoding_message_size(MESSAGE_MAX);
    let served = tonic::transport::Server::builder()
        .http2_keepalive_interval(Some(KEEPALIVE_INTERVAL))
        .http2_keepalive_timeout(Some(KEEPALIVE_TIMEOUT))
        .serve_with_incoming(service, UnixListenerStream::new(listener))
        .await;
    if let Err(error) = served {
        tracing::error!("the executor no longer accepts connections from the node daemon: {error}");
    }
}

struct ExecutorService {
    inputs: mpsc::Sender<Input>,
    daemons: AtomicU64,
}

#[tonic::async_trait]
impl Hands for ExecutorService {
    type LinkStream = Pin<Box<dyn Stream<Item = Result<Report, Status>> + Send>>;

    async fn link(
        &self,
        request: Request<Streaming<Command>>,
    ) -> Result<Response<Self::LinkStream>, Status> {
        let daemon = self.daemons.fetch_add(1, Ordering::Relaxed) + 1;
        let (reports, receiver) = mpsc::channel(reports_max());
        let inputs = self.inputs.clone();
        let gone = || Status::unavailable("the executor is shutting down");
        // Register the connection before responding, so that the main loop knows the daemon when
        // its first command arrives.
        inputs.send(Input::DaemonConnected { daemon, reports }).await.map_err(|_| gone())?;
        let mut commands = request.into_inner();
        tokio::spawn(async move {
            while let Some(command) = commands.next().await {
                let Ok(command) = command else { break };
                match to_command(command) {
                    Ok(command) => {
                        if inputs
                            .send(Input::DaemonCommand { daemon, command: Box::new(command) })
                            .await
                            .is_err()
                        {
                            break;
                        }
                    }
                    Err(error) => {
                        tracing::error!("cannot decode a command of the node daemon: {error}")
                    }
                }
            }
            if inputs.send(Input::DaemonDisconnected { daemon }).await.is_err() {
                tracing::debug!("the executor is shutting down");
            }
        });
        let reports = ReceiverStream::new(receiver).map(|report| Ok(from_report(report)));
        Ok(Response::new(Box::pin(reports)))
    }

    async fn repetitions(
        &self,
        request: Request<RepetitionsRequest>,
    ) -> Result<Response<RepetitionsReply>, Status> {
        let gone = || Status::unavailable("the executor is shutting down");
        let (answer, receiver) = oneshot::channel();
        let asked = Input::RepetitionsQuery { resource: request.into_inner().resource, answer };
        self.inputs.send(asked).await.map_err(|_| gone())?;
        let receiver = receiver.await.map_err(|_| gone())?;
        let repetitions = receiver.into_iter().map(from_repetition).collect();
        Ok(Response::new(RepetitionsReply { repetitions }))
    }
}
