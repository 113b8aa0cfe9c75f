//! pcsd's listeners: HTTPS for remote hosts, a Unix socket for local processes, and optionally
//! plain HTTP for the metrics.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::net::SocketAddr;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::sync::{Arc, Weak};
use std::time::Duration;

use axum::body::Body;
use hyper::body::Incoming;
use hyper::header::{CONTENT_TYPE, COOKIE};
use hyper::service::service_fn;
use hyper::{Request, Response, StatusCode};
use hyper_util::rt::{TokioIo, TokioTimer};
use socket2::{Domain, Protocol, Socket, Type};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream, UnixListener};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio_rustls::TlsAcceptor;

use crate::body::{self, BodyError, CLIENT_TIMEOUT};
use crate::form::{Form, cookie};
use crate::other_clients::Client;
use crate::remote::{Origin, Remote, Reply};
use crate::store::{self, StoreError};
use crate::users::throttle::Source;
use crate::web::{Web, redirect_to_https};
use crate::write_timeout::WriteTimeout;

/// The maximum size of a request's headers in bytes. Headers are read before the sender is
/// authenticated.
const HEADERS_MAX: usize = 32 << 10;

/// The maximum number of open connections per listener. It allows several from every host of a
/// large cluster.
const CONNECTIONS_MAX: usize = 256;

/// The connection limit per remote address or local user, so that one client cannot use up all
/// connections.
const CONNECTIONS_PER_SOURCE_MAX: usize = CONNECTIONS_MAX / 2;

/// Counts the open connections of each remote address or local user.
#[derive(Debug, Default)]
struct Sources(BTreeMap<Source, Weak<()>>);

impl Sources {
    /// Returns a guard that a new connection holds while it is open, or `None` if its address or
    /// user has too many connections. Local root has no limit.
    fn admit(&mut self, source: Source) -> Option<Arc<()>> {
        self.0.retain(|_, guard| guard.strong_count() > 0);
        let guard = self.0.get(&source).and_then(Weak::upgrade).unwrap_or_default();
        self.0.insert(source, Arc::downgrade(&guard));
        (Arc::strong_count(&guard) <= CONNECTIONS_PER_SOURCE_MAX || source == Source::User(0))
            .then_some(guard)
    }
}

/// The handlers of all requests.
#[derive(Debug)]
pub(crate) struct Handlers {
    pub(crate) remote: Arc<Remote>,
    pub(crate) web: Web,
}

/// The set of requests that a connection may make.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Scope {
    All,
    /// Only the metrics.
    Metrics,
    /// None, because the client speaks plain HTTP on the HTTPS port.
    RedirectOnly,
}

/// Opens the TCP port. Listens on both IPv4 and IPv6 if the address is `::`.
pub(crate) fn listen(address: SocketAddr) -> std::io::Result<TcpListener> {
    let bind = |address: SocketAddr| {
        let socket = Socket::new(Domain::for_address(address), Type::STREAM, Some(Protocol::TCP))?;
        if address.is_ipv6() {
            socket.set_only_v6(!address.ip().is_unspecified())?;
        }
        socket.set_reuse_address(true)?;
        socket.set_nonblocking(true)?;
        socket.bind(&address.into())?;
        socket.listen(128)?;
        TcpListener::from_std(socket.into())
    };
    match bind(address) {
        // This host does not support IPv6, so fall back to IPv4.
        Err(error)
            if address.is_ipv6()
                && address.ip().is_unspecified()
                && error.raw_os_error() == Some(nix::libc::EAFNOSUPPORT) =>
        {
            bind(SocketAddr::new(std::net::Ipv4Addr::UNSPECIFIED.into(), address.port()))
        }
        other => other,
    }
}

/// Opens the Unix socket. Any user may connect, and is identified by the peer credentials.
pub(crate) fn listen_local(path: &Path) -> Result<UnixListener, StoreError> {
    store::remove(path)?;
    let open = || {
        if let Some(directory) = path.parent() {
            std::fs::create_dir_all(directory)?;
        }
        let listener = UnixListener::bind(path)?;
        std::fs::set_permissions(path, std::fs::Permissions::from_mode(0o666))?;
        Ok(listener)
    };
    open().map_err(|source| StoreError::Write { path: path.into(), source })
}

/// Serves TCP connections until the process exits. Without `tls`, serves only the metrics.
pub(crate) async fn serve(
    listener: TcpListener,
    tls: Option<TlsAcceptor>,
    handlers: Arc<Handlers>,
) {
    let (slots, mut sources) = (Arc::new(Semaphore::new(CONNECTIONS_MAX)), Sources::default());
    while let Ok(slot) = Arc::clone(&slots).acquire_owned().await {
        let (stream, source) = match listener.accept().await {
            Ok((stream, address)) => (stream, Source::Address(address.ip().to_canonical())),
            Err(error) => {
                pause_after(&error).await;
                continue;
            }
        };
        let Some(guard) = sources.admit(source) else { continue };
        let (tls, handlers, slot) = (tls.clone(), Arc::clone(&handlers), (slot, guard));
        tokio::spawn(async move {
            drop(stream.set_nodelay(true));
            let limited = |stream| WriteTimeout::new(stream, CLIENT_TIMEOUT);
            let Some(tls) = tls else {
                return connection(limited(stream), source, Scope::Metrics, handlers, slot).await;
            };
            let deadline = tokio::time::Instant::now() + CLIENT_TIMEOUT;
            if tokio::time::timeout_at(deadline, is_plain_http(&stream)).await == Ok(true) {
                return connection(limited(stream), source, Scope::RedirectOnly, handlers, slot)
                    .await;
            }
            match tokio::time::timeout_at(deadline, tls.accept(limited(stream))).await {
                Ok(Ok(stream)) => connection(stream, source, Scope::All, handlers, slot).await,
                Ok(Err(error)) => tracing::debug!(%error, from = %source, "no TLS"),
                Err(_) => tracing::debug!(from = %source, "the TLS handshake timed out"),
            }
        });
    }
}

/// Returns `true` if the client begins with an HTTP method. TLS never begins with a letter.
async fn is_plain_http(stream: &TcpStream) -> bool {
    let mut first = [0];
    stream.peek(&mut first).await.is_ok() && first[0].is_ascii_uppercase()
}

/// Serves Unix socket connections until the process exits.
pub(crate) async fn serve_local(listener: UnixListener, handlers: Arc<Handlers>) {
    let (slots, mut sources) = (Arc::new(Semaphore::new(CONNECTIONS_MAX)), Sources::default());
    while let Ok(slot) = Arc::clone(&slots).acquire_owned().await {
        match listener.accept().await {
            Ok((stream, _)) => {
                let Ok(credentials) = stream.peer_cred() else { continue };
                let source = Source::User(credentials.uid());
                let Some(guard) = sources.admit(source) else { continue };
                let handlers = Arc::clone(&handlers);
                let stream = WriteTimeout::new(stream, CLIENT_TIMEOUT);
                tokio::spawn(connection(stream, source, Scope::All, handlers, (slot, guard)));
            }
            Err(error) => pause_after(&error).await,
        }
    }
}

/// Logs a failed `accept` and sleeps briefly. The likely cause is a temporary lack of file
/// descriptors.
async fn pause_after(error: &std::io::Error) {
    tracing::warn!("cannot accept a connection: {error}");
    tokio::time::sleep(Duration::from_millis(100)).await;
}

async fn connection<S>(
    stream: S,
    source: Source,
    scope: Scope,
    handlers: Arc<Handlers>,
    slot: (OwnedSemaphorePermit, Arc<()>),
) where
    S: AsyncRead + AsyncWrite + Unpin + Send + 'static,
{
    let service = service_fn(move |request| {
        let handlers = Arc::clone(&handlers);
        async move { Ok::<_, Infallible>(route(request, source, scope, &handlers).await) }
    });
    let served = hyper::server::conn::http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(CLIENT_TIMEOUT)
        .max_buf_size(HEADERS_MAX)
        .serve_connection(TokioIo::new(stream), service)
        .await;
    if let Err(error) = served {
        tracing::debug!(%error, "connection");
    }
    drop(slot);
}

async fn route(
    request: Request<Incoming>,
    source: Source,
    scope: Scope,
    handlers: &Handlers,
) -> Response<Body> {
    let request = request.map(Body::new);
    let name = request.uri().path().strip_prefix("/remote/").map(str::to_owned);
    match (scope, name) {
        (Scope::All, Some(name)) => respond(answer(request, &name, source, &handlers.remote).await),
        (Scope::All, None) => handlers.web.respond(request, source).await,
        (Scope::Metrics, _) => handlers.web.respond_with_metrics(request).await,
        (Scope::RedirectOnly, _) => redirect_to_https(&request),
    }
}

/// Handles the request `/remote/NAME`.
async fn answer(request: Request<Body>, name: &str, source: Source, remote: &Arc<Remote>) -> Reply {
    let (head, body) = request.into_parts();
    let cookie = |name: &str| {
        let mut headers =
            head.headers.get_all(COOKIE).iter().filter_map(|value| value.to_str().ok());
        headers.find_map(|header| cookie(header, name)).map(str::to_owned)
    };
    let origin = Origin {
        source,
        token: cookie(pcs::cluster::protocol::TOKEN_COOKIE),
        acts_for: cookie("CIB_user"),
    };
    let admitted = match remote.admit(origin, name).await {
        Ok(admitted) => admitted,
        Err(refusal) => {
            body::discard(body).await;
            return refusal;
        }
    };
    let body = match body::read(body, admitted.body_max(), CLIENT_TIMEOUT).await {
        Ok(body) => body,
        Err(BodyError::TooLarge(_)) => {
            return Reply { status: 413, body: "the request is too large".to_owned() };
        }
        Err(BodyError::Incomplete) => {
            return Reply { status: 408, body: "the request took too long".to_owned() };
        }
    };
    let form = Form::parse(head.uri.query().unwrap_or(""), &body);
    remote.handle(admitted, Client::of(&head.headers), form).await
}

fn respond(reply: Reply) -> Response<Body> {
    let kind = if reply.body.starts_with('{') { "application/json" } else { "text/plain" };
    let mut response = Response::new(Body::from(reply.body));
    *response.status_mut() =
        StatusCode::from_u16(reply.status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
    let kind = hyper::header::HeaderValue::from_static(kind);
    response.headers_mut().insert(CONTENT_TYPE, kind);
    response
}

#[cfg(test)]
mod tests;
