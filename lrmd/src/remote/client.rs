//! The router's end of a connection to a remote node.

use std::io;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tokio::io::DuplexStream;
use tokio::net::TcpStream;
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::timeout;
use tokio_rustls::client::TlsStream;

use model::remote::{Endpoint, FromRemote, Greeting, Hello, LinkError, Stamp, ToRemote};
use model::remote_token::Timing;

use super::frames::{self, Frame, Opening, Slot, TOOLS_MAX, Welcome};
use super::{link_thread, tls};

/// The time limit of one attempt to connect.
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(10);
/// The time limit for TCP to connect. A new attempt is faster than the kernel's later retries.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);
/// The buffer between a tool's connection and the node daemon, in bytes.
const TOOL_BUFFER: usize = 64 << 10;
/// The most connections for the tools of one remote node. The node keeps to [`TOOLS_MAX`] itself,
/// but may notice the end of a tool before its router does.
pub(super) const TOOL_CONNECTIONS_MAX: usize = TOOLS_MAX + 32;

/// An event on a connection.
#[allow(clippy::large_enum_variant, reason = "reports are most of them")]
#[derive(Debug)]
pub enum Event {
    /// The connection is made. The endpoint has the address to which the host's name has resolved.
    /// `takes_timing` is `false` for an earlier version, which knows only the cluster's token.
    Up { greeting: Greeting, endpoint: Endpoint, takes_timing: bool },
    /// A message. The receiver keeps the slot for as long as the message is queued.
    Message(FromRemote, Slot),
    /// A tool on the remote node speaks the node daemon's protocol on `stream`.
    Tool { uid: u32, stream: DuplexStream },
    /// The last event, also of a failed attempt.
    Down(LinkError),
}

/// The handle for sending on a connection. Dropping it closes the connection in order.
#[derive(Debug)]
pub struct Link {
    frames: mpsc::UnboundedSender<Frame<ToRemote>>,
    /// `true` once the remote node has said that it knows [`Frame::Timing`].
    takes_timing: Arc<AtomicBool>,
}

impl Link {
    /// Makes one attempt to connect with the key in `key_file`, in a task of the current runtime.
    pub fn dial(
        key_file: PathBuf,
        endpoint: Endpoint,
        hello: Hello,
        events: impl Fn(Event) + Send + Sync + 'static,
    ) -> Self {
        let (sender, outgoing) = mpsc::unbounded_channel();
        let takes_timing = Arc::new(AtomicBool::new(false));
        let link = Self { frames: sender, takes_timing: Arc::clone(&takes_timing) };
        tokio::spawn(async move {
            let error =
                run(&key_file, &endpoint, hello, outgoing, &takes_timing, &events).await.err();
            events(Event::Down(
                error.unwrap_or_else(|| LinkError::Unreachable("it has left".to_owned())),
            ));
        });
        link
    }

    /// Queues a message. It is lost if the connection ends, which [`Event::Down`] reports.
    pub fn send(&self, message: ToRemote) {
        let _ended = self.frames.send(Frame::Message(message));
    }

    /// Changes the times of both ends. Call this only after [`Event::Up`].
    ///
    /// An earlier version gets only the cluster's token, on which its watchdog depends.
    pub fn set_timing(&self, timing: Timing) {
        let frame = match !timing.is_only_token() && self.takes_timing.load(Ordering::SeqCst) {
            true => Frame::Timing(timing),
            false => Frame::Token(timing.token_ms),
        };
        let _ended = self.frames.send(frame);
    }
}

/// Visits a remote node, and grants it a lease if `grant` is one of its stamps. Returns its new
/// stamp, or `None` if it does not respond within `limit`.
pub async fn visit(
    key_file: &Path,
    endpoint: &Endpoint,
    grant: Option<Stamp>,
    limit: Duration,
) -> Option<Stamp> {
    let attempt = async {
        let mut stream = connect(key_file, endpoint).await.ok()?;
        frames::write(&mut stream, &Opening::Visit(grant)).await.ok()?;
        frames::read::<Stamp>(&mut stream).await.ok()
    };
    timeout(limit, attempt).await.ok().flatten()
}

async fn run(
    key_file: &Path,
    endpoint: &Endpoint,
    hello: Hello,
    outgoing: mpsc::UnboundedReceiver<Frame<ToRemote>>,
    takes_timing: &AtomicBool,
    events: &(impl Fn(Event) + Sync),
) -> Result<(), LinkError> {
    let timing = hello.timing();
    let attempt = async {
        let mut stream = connect(key_file, endpoint).await?;
        if outgoing.is_closed() {
            // An attempt that was given up must not displace another router.
            return Err(LinkError::Unreachable("the connection attempt was cancelled".to_owned()));
        }
        let failed = |error| handshake_error(key_file, endpoint, &error);
        frames::write(&mut stream, &Opening::Link(hello)).await.map_err(failed)?;
        let welcome: Welcome = frames::read(&mut stream).await.map_err(failed)?;
        Ok((stream, welcome.ok_or(LinkError::Displaced)?))
    };
    let silent = |_| LinkError::Unreachable(format!("{endpoint} is open, but does not respond"));
    let (stream, accepted) = timeout(ATTEMPT_TIMEOUT, attempt).await.map_err(silent)??;
    takes_timing.store(accepted.takes_timing, Ordering::SeqCst);
    let token_ms = if accepted.takes_timing { timing.connection_ms() } else { timing.token_ms };
    let token = Duration::from_millis(token_ms);
    let endpoint = resolved(&stream).unwrap_or_else(|| endpoint.clone());
    events(Event::Up {
        greeting: accepted.greeting,
        endpoint: endpoint.clone(),
        takes_timing: accepted.takes_timing,
    });
    // Dropping the set ends the tools' connections together with this one.
    let mut tools = JoinSet::new();
    link_thread::exchange(stream.into(), token, outgoing, |frame, slot| match frame {
        Frame::Message(message) => events(Event::Message(message, slot)),
        Frame::Tool { id, uid } => {
            while tools.try_join_next().is_some() {}
            if tools.len() >= TOOL_CONNECTIONS_MAX {
                // The tool reports that it got no connection.
                return;
            }
            let (near, far) = tokio::io::duplex(TOOL_BUFFER);
            tools.spawn(carry_tool(key_file.to_owned(), endpoint.clone(), id, near));
            events(Event::Tool { uid, stream: far });
        }
        Frame::Heartbeat | Frame::Token(_) | Frame::Timing(_) | Frame::Displaced | Frame::Bye => {}
    })
    .await
}

/// Returns the peer of a connection in a form that needs no name server.
fn resolved(stream: &TlsStream<TcpStream>) -> Option<Endpoint> {
    let peer = stream.get_ref().0.peer_addr().ok()?;
    let host = match peer {
        SocketAddr::V6(peer) if peer.scope_id() != 0 => {
            format!("{}%{}", peer.ip(), peer.scope_id())
        }
        SocketAddr::V4(_) | SocketAddr::V6(_) => peer.ip().to_string(),
    };
    Some(Endpoint { host, port: peer.port() })
}

/// Opens the connection for one tool and copies its bytes. The tool reports any failure.
async fn carry_tool(
    key_file: PathBuf,
    endpoint: Endpoint,
    id: u64,
    mut near: DuplexStream,
) -> Option<()> {
    let mut stream = timeout(ATTEMPT_TIMEOUT, connect(&key_file, &endpoint)).await.ok()?.ok()?;
    frames::write(&mut stream, &Opening::Tool(id)).await.ok()?;
    tokio::io::copy_bidirectional(&mut stream, &mut near).await.ok().map(drop)
}

async fn connect(key_file: &Path, endpoint: &Endpoint) -> Result<TlsStream<TcpStream>, LinkError> {
    let connector =
        tls::connector(key_file).map_err(|error| LinkError::Rejected(error.to_string()))?;
    let addresses = tokio::net::lookup_host((endpoint.host.as_str(), endpoint.port)).await;
    let unknown =
        |error| LinkError::Unreachable(format!("cannot resolve {}: {error}", endpoint.host));
    let mut connected = Err(io::ErrorKind::NotFound.into());
    for address in addresses.map_err(unknown)? {
        if connected.is_err() {
            let attempt = timeout(CONNECT_TIMEOUT, TcpStream::connect(address)).await;
            connected = attempt.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into()));
        }
    }
    let stream = connected.map_err(|error: io::Error| {
        LinkError::Unreachable(match error.kind() {
            io::ErrorKind::ConnectionRefused => {
                format!("{endpoint} is closed: no pacemaker-remoted listens there")
            }
            _ => format!("cannot reach {endpoint}: {error}"),
        })
    })?;
    let handshake = async {
        stream.set_nodelay(true)?;
        connector.connect(tls::NAME.try_into().map_err(io::Error::other)?, stream).await
    };
    handshake.await.map_err(|error| handshake_error(key_file, endpoint, &error))
}

fn handshake_error(key_file: &Path, endpoint: &Endpoint, error: &io::Error) -> LinkError {
    const ADVICE: &str = "if Pacemaker's executor runs there, replace it with Systole";
    match error.get_ref().and_then(|inner| inner.downcast_ref()) {
        Some(rustls::Error::InvalidCertificate(_)) => LinkError::Rejected(format!(
            "{} has another key than {} on this node; both need the same file",
            endpoint.host,
            key_file.display()
        )),
        Some(_) => {
            LinkError::Rejected(format!("{endpoint} does not use Systole's protocol; {ADVICE}"))
        }
        None => LinkError::Unreachable(format!("{endpoint} has closed the connection; {ADVICE}")),
    }
}
