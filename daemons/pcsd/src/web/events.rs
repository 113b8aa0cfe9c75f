//! The event streams of the page and of the API.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use axum::Extension;
use axum::body::Body;
use axum::extract::State;
use axum::http::header;
use axum::response::{IntoResponse as _, Response};
use tokio::sync::{OwnedSemaphorePermit, mpsc};
use tokio::time::{Instant, sleep, sleep_until};
use tokio_stream::StreamExt as _;
use tokio_stream::wrappers::ReceiverStream;
use web::FailureKind;

use super::response::Refusal;
use super::state::{STREAMS_MAX, Shared, Visitor, lock};
use super::watch::ClusterWatch;
use crate::body::CLIENT_TIMEOUT;
use crate::error::RequestError;
use crate::node_daemon;

/// The longest time without a message. A client can then tell a quiet cluster from a lost host.
const KEEP_ALIVE: Duration = Duration::from_secs(5);

/// The shortest time between two messages to a page, because each one causes a reload.
const RELOAD_PAUSE: Duration = Duration::from_millis(250);

/// The time for which a check of the credentials and permissions holds.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// The sending side of an event stream.
struct EventStream {
    shared: Arc<Shared>,
    visitor: Visitor,
    messages: mpsc::Sender<String>,
    last_check: Instant,
    _slot: OwnedSemaphorePermit,
}

impl EventStream {
    /// Returns a new stream and the response that carries it.
    fn open(shared: Arc<Shared>, visitor: Visitor) -> Result<(Self, Response), Refusal> {
        let slot = Arc::clone(&shared.streams).try_acquire_owned().map_err(|_| {
            let detail = format!("This host already serves {STREAMS_MAX} event streams.");
            Refusal::new(FailureKind::TooManyRequests, detail)
        })?;
        let (messages, receiver) = mpsc::channel(16);
        let body = Body::from_stream(ReceiverStream::new(receiver).map(Ok::<_, Infallible>));
        let response = ([(header::CONTENT_TYPE, "text/event-stream")], body).into_response();
        Ok((Self { shared, visitor, messages, last_check: Instant::now(), _slot: slot }, response))
    }

    /// Sends one line as a message. Returns `false` if the stream must end, because the client has
    /// lost its access, has hung up or does not read.
    async fn send(&mut self, line: &str) -> bool {
        if self.last_check.elapsed() >= CHECK_INTERVAL {
            if self
                .shared
                .authorize(self.visitor.credential.clone(), self.visitor.source)
                .await
                .is_err()
            {
                return false;
            }
            self.last_check = Instant::now();
        }
        self.messages.send_timeout(format!("{line}\n\n"), CLIENT_TIMEOUT).await.is_ok()
    }

    /// Returns a future that completes when the client hangs up or logs out.
    fn ended(&self) -> impl Future<Output = ()> + use<> {
        let messages = self.messages.clone();
        let removal = self.visitor.session().map(|session| session.removal.clone());
        async move {
            let Some(mut removal) = removal else { return messages.closed().await };
            tokio::select! {
                () = messages.closed() => {}
                _ = removal.changed() => {}
            }
        }
    }
}

/// Tells a page when to reload. The messages have no content, so they need no filtering.
pub(super) async fn changes(
    State(shared): State<Arc<Shared>>,
    Extension(visitor): Extension<Visitor>,
) -> Result<Response, Refusal> {
    let (mut stream, response) = EventStream::open(Arc::clone(&shared), visitor)?;
    let watch = ClusterWatch::shared(&mut lock(&shared.watch), shared.remote.paths().node_socket());
    spawn_until(stream.ended(), async move {
        let mut changes = watch.subscribe();
        while stream.send("data: changed").await {
            let deadline = Instant::now() + KEEP_ALIVE;
            // A change during the pause is remembered, and causes one message after it.
            sleep(RELOAD_PAUSE).await;
            tokio::select! {
                Ok(()) = changes.changed() => {}
                () = sleep_until(deadline) => {}
            }
        }
    });
    Ok(response)
}

/// Streams the events that the node daemon lets the user see. The stream ends with the daemon.
pub(super) async fn journal(
    State(shared): State<Arc<Shared>>,
    Extension(visitor): Extension<Visitor>,
) -> Result<Response, Refusal> {
    let (socket, user) = (shared.remote.paths().node_socket(), visitor.caller.user.clone());
    let (mut stream, response) = EventStream::open(shared, visitor)?;
    let mut events = node_daemon::watch_events(&socket, &user).await.map_err(|error| {
        let kind = match error {
            RequestError::Refused(_) => FailureKind::Forbidden,
            _ => FailureKind::NotRunning,
        };
        Refusal::new(kind, format!("Events are not available: {error}."))
    })?;
    spawn_until(stream.ended(), async move {
        let mut line = ": connected".to_owned();
        while stream.send(&line).await {
            line = match tokio::time::timeout(KEEP_ALIVE, events.message()).await {
                Ok(Ok(Some(event))) => format!("data: {}", event.text),
                Ok(Ok(None) | Err(_)) => break,
                Err(_quiet) => ": keep-alive".to_owned(),
            };
        }
    });
    Ok(response)
}

/// Runs `work` in a task, and cancels it when `end` completes.
fn spawn_until(
    end: impl Future<Output = ()> + Send + 'static,
    work: impl Future<Output = ()> + Send + 'static,
) {
    tokio::spawn(async move {
        tokio::select! {
            () = end => {}
            () = work => {}
        }
    });
}
