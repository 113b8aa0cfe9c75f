//! Connections to the other node daemons: gRPC over mTLS, with one ordered stream per direction.
//!
//! Messages for an unreachable peer are dropped. The event loop is notified of each reconnection,
//! after which raft and the DC resend what is needed. A connection carries only messages sent after
//! that notification, so no message overtakes the resent copy of a lost one.
//!
//! When the cluster keys change, each connection is renewed without the loss of a message, so the
//! event loop is not notified. A connection whose key is no longer accepted ends.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::task::{Context, Poll, ready};
use std::time::{Duration, Instant};

use tokio::net::TcpStream;
use tokio::runtime::Handle;
use tokio::sync::{mpsc, watch};
use tokio::task::{JoinHandle, JoinSet};
use tokio_rustls::server::TlsStream;
use tokio_stream::wrappers::ReceiverStream;
use tokio_stream::{Stream, StreamExt as _};
use tonic::transport::{Channel, Endpoint, Server};
use tonic::{Request, Response, Status, Streaming};

use model::{Incarnation, NodeId};
use wire::client::MESSAGE_MAX;
use wire::peer::peer_client::PeerClient;
use wire::peer::peer_server::{Peer, PeerServer};
use wire::peer::{Bye, Hello, Message, message};

use super::trust::Trust;

/// The maximum number of queued messages per peer, roughly the number needed to start 1,000
/// resources. If the queue overflows, the peer is considered stuck and the connection is reset.
const OUTBOX_MAX: usize = 8192;

/// The interval at which non-urgent messages are sent in batches. Each send wakes several threads
/// on both hosts, which costs more than a message does.
const BATCH_INTERVAL: Duration = Duration::from_millis(10);

/// The connection timeout, after which the next address is tried.
const DIAL_TIMEOUT: Duration = Duration::from_millis(700);

/// The TLS handshake timeout, which ends port scans and half-open connections.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);

/// The interval between attempts to connect to a member. A restarting one listens again within 100 ms.
const RECONNECT_INTERVAL: Duration = Duration::from_millis(60);

/// The interval between attempts to connect to a node that is not a member.
const ABSENT_INTERVAL: Duration = Duration::from_secs(1);

/// The interval of HTTP/2 pings, which detect a half-dead connection. Heartbeats detect a dead peer
/// much sooner.
const PING_INTERVAL: Duration = Duration::from_secs(2);

/// The time that an exiting daemon waits for peers to read its last messages.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_millis(300);

/// An event from the peer connections.
#[allow(clippy::large_enum_variant, reason = "messages are most of them")]
#[derive(Debug)]
pub(crate) enum PeerInput {
    /// The outgoing connection to a peer is established. Earlier messages may have been lost.
    Up(NodeId, Connection),
    /// The outgoing connection to a peer broke.
    Down(NodeId),
    /// A message from a peer.
    Received { from: NodeId, incarnation: Incarnation, message: message::Kind },
}

/// The sequence number of an outgoing connection to one peer. The default value means no
/// connection.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Connection(u64);

/// A batch of messages and the connection that they are intended for.
#[derive(Debug)]
struct Batch {
    connection: Connection,
    messages: Vec<Message>,
}

/// A peer's ID and addresses.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PeerAddress {
    pub(crate) id: NodeId,
    pub(crate) name: String,
    /// The peer's listening addresses, preferred link first.
    pub(crate) addresses: Vec<SocketAddr>,
}

/// The connections to all peers.
#[derive(Debug)]
pub(crate) struct Peers {
    /// The runtime of all connections.
    runtime: Handle,
    me: Hello,
    trust: watch::Sender<Trust>,
    inbox: mpsc::Sender<PeerInput>,
    outboxes: BTreeMap<NodeId, Outbox>,
    incoming: Incoming,
    /// The server at each address of this node, or `None` if that address could not be bound.
    servers: BTreeMap<SocketAddr, Option<JoinHandle<()>>>,
}

#[derive(Debug)]
struct Outbox {
    name: String,
    queue: mpsc::Sender<Batch>,
    /// The newest connection that the event loop has acknowledged.
    connection: Connection,
    /// The number of messages in `queue`.
    queued: Arc<AtomicUsize>,
    buffer: SendBuffer,
    /// The peer's addresses, and a counter whose increment forces a reconnection.
    dial: watch::Sender<(Vec<SocketAddr>, u64)>,
    is_member: watch::Sender<bool>,
    task: JoinHandle<()>,
    is_up: Arc<AtomicBool>,
}

impl Outbox {
    /// Queues messages. Returns `false` if the queue is full.
    fn put(&self, messages: Vec<Message>) -> bool {
        let count = messages.len();
        // An empty queue accepts a batch of any size, so that a snapshot always gets through.
        let before = self.queued.fetch_add(count, Ordering::Relaxed);
        let has_room = before == 0 || before + count <= OUTBOX_MAX;
        let batch = Batch { connection: self.connection, messages };
        let is_put = has_room && self.queue.try_send(batch).is_ok();
        if !is_put {
            self.queued.fetch_sub(count, Ordering::Relaxed);
        }
        is_put
    }
}

/// The messages for one peer that are buffered for the next batch.
#[derive(Debug)]
struct SendBuffer {
    messages: Vec<Message>,
    /// `true` if an urgent message is buffered, so that the whole batch must be sent immediately.
    is_urgent: bool,
    /// The time at which the last batch was sent.
    last_sent: Instant,
}

impl SendBuffer {
    fn new(now: Instant) -> Self {
        Self { messages: Vec::new(), is_urgent: false, last_sent: now }
    }

    fn add(&mut self, kind: message::Kind) {
        self.is_urgent |= !may_wait(&kind);
        self.messages.push(Message { kind: Some(kind) });
    }

    /// Returns the buffered messages in order if the batch is due, and an empty list otherwise.
    fn take_due(&mut self, now: Instant) -> Vec<Message> {
        let is_due =
            self.is_urgent || now.saturating_duration_since(self.last_sent) >= BATCH_INTERVAL;
        if !is_due || self.messages.is_empty() {
            return Vec::new();
        }
        self.last_sent = now;
        self.is_urgent = false;
        std::mem::take(&mut self.messages)
    }
}

/// Returns `true` if a message may be delayed for batching: status updates, journal messages and
/// acknowledgements.
fn may_wait(kind: &message::Kind) -> bool {
    use wire::hands::command::Kind::Acknowledge;
    match kind {
        message::Kind::Status(_) | message::Kind::Journal(_) => true,
        message::Kind::Command(command) => matches!(command.kind, Some(Acknowledge(_))),
        _ => false,
    }
}

impl Drop for Outbox {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// Binds the socket on which peers connect over one link.
pub(crate) fn listener(address: SocketAddr) -> std::io::Result<std::net::TcpListener> {
    let socket = socket2::Socket::new(
        socket2::Domain::for_address(address),
        socket2::Type::STREAM,
        Some(socket2::Protocol::TCP),
    )?;
    // Reuse the address, so that a restarted daemon need not wait for its predecessor's connections
    // to time out.
    socket.set_reuse_address(true)?;
    socket.bind(&address.into())?;
    socket.listen(64)?;
    Ok(socket.into())
}

/// Passes each connection to `server` once its handshake with the keys of that moment has succeeded.
async fn accept(
    listener: tokio::net::TcpListener,
    trust: watch::Receiver<Trust>,
    server: mpsc::Sender<TlsStream<TcpStream>>,
) {
    let mut handshakes = JoinSet::new();
    loop {
        tokio::select! {
            accepted = listener.accept() => match accepted {
                Ok((stream, _)) if stream.set_nodelay(true).is_ok() => {
                    let handshake = trust.borrow().server().accept(stream);
                    handshakes.spawn(tokio::time::timeout(HANDSHAKE_TIMEOUT, handshake));
                }
                Ok(_) => {}
                // The process may be out of file descriptors.
                Err(_) => tokio::time::sleep(RECONNECT_INTERVAL).await,
            },
            Some(ended) = handshakes.join_next() => {
                if let Ok(Ok(Ok(stream))) = ended && server.send(stream).await.is_err() {
                    return;
                }
            }
            () = server.closed() => return,
        }
    }
}

impl Peers {
    /// Starts serving peers on `listeners`. Outgoing connections start with `configure`.
    pub(crate) fn start(
        runtime: Handle,
        me: Hello,
        trust: Trust,
        listeners: Vec<std::net::TcpListener>,
        inbox: mpsc::Sender<PeerInput>,
    ) -> std::io::Result<Self> {
        let (trust, watched) = watch::channel(trust);
        let incoming = Incoming { inbox: inbox.clone(), newest: Arc::default(), trust: watched };
        let (outboxes, servers) = (BTreeMap::new(), BTreeMap::new());
        let mut peers = Self { runtime, me, trust, inbox, outboxes, incoming, servers };
        listeners.into_iter().try_for_each(|listener| peers.serve(listener))?;
        Ok(peers)
    }

    fn serve(&mut self, listener: std::net::TcpListener) -> std::io::Result<()> {
        let _of_peers = self.runtime.enter();
        let address = listener.local_addr()?;
        listener.set_nonblocking(true)?;
        let listener = tokio::net::TcpListener::from_std(listener)?;
        let (connected, stream) = mpsc::channel(1);
        let accepting = accept(listener, self.trust.subscribe(), connected);
        let service = PeerServer::new(self.incoming.clone()).max_decoding_message_size(MESSAGE_MAX);
        let server = Server::builder()
            .http2_keepalive_interval(Some(PING_INTERVAL))
            .http2_keepalive_timeout(Some(PING_INTERVAL))
            .serve_with_incoming(service, ReceiverStream::new(stream).map(std::io::Result::Ok));
        let task = tokio::spawn(async move {
            if let (Err(error), ()) = tokio::join!(server, accepting) {
                tracing::error!(
                    "this node no longer accepts connections from other nodes: {error}"
                );
            }
        });
        self.servers.insert(address, Some(task));
        Ok(())
    }

    /// Applies changed cluster keys to new and established connections.
    pub(crate) fn set_trust(&self, trust: Trust) {
        self.trust.send_replace(trust);
    }

    /// Accepts new connections at exactly these addresses. Call this periodically, because links
    /// change with corosync.conf, and the host may get an address later.
    pub(crate) fn listen_on(&mut self, own: &[SocketAddr]) {
        self.servers.retain(|address, task| {
            let is_kept = own.contains(address);
            task.iter().filter(|_| !is_kept).for_each(JoinHandle::abort);
            is_kept
        });
        for address in own {
            if self.servers.get(address).is_none_or(Option::is_none)
                && let Err(error) = listener(*address).and_then(|one| self.serve(one))
                && self.servers.insert(*address, None).is_none()
            {
                tracing::warn!("cannot listen on TCP {address} yet: {error}");
            }
        }
    }

    /// Updates the set of peers, connecting to new ones and dropping removed ones.
    pub(crate) fn configure(&mut self, peers: &[PeerAddress]) {
        self.outboxes.retain(|id, _| peers.iter().any(|p| p.id == *id));
        for peer in peers {
            match self.outboxes.get(&peer.id) {
                Some(outbox) => {
                    outbox.dial.send_if_modified(|(addresses, _)| {
                        let differs = *addresses != peer.addresses;
                        addresses.clone_from(&peer.addresses);
                        differs
                    });
                }
                None => {
                    let outbox = self.open(peer);
                    self.outboxes.insert(peer.id, outbox);
                }
            }
        }
    }

    /// Sets the peers that are members. The others are dialled only rarely.
    pub(crate) fn set_members(&self, is_member: impl Fn(NodeId) -> bool) {
        for (peer, outbox) in &self.outboxes {
            outbox.is_member.send_replace(is_member(*peer));
        }
    }

    /// Updates a peer's addresses to those that its heartbeats come from. Name resolution may have
    /// given different ones or none.
    pub(crate) fn update_addresses(&self, peer: NodeId, addresses: Vec<SocketAddr>) {
        if let Some(outbox) = self.outboxes.get(&peer).filter(|_| !addresses.is_empty()) {
            outbox.dial.send_if_modified(|(known, _)| {
                let differs = known.len() != addresses.len()
                    || known.iter().any(|address| !addresses.contains(address));
                if differs {
                    *known = addresses;
                }
                differs
            });
        }
    }

    fn open(&self, peer: &PeerAddress) -> Outbox {
        let (queue, messages) = mpsc::channel(OUTBOX_MAX);
        let (dial, orders) = watch::channel((peer.addresses.clone(), 0));
        let (is_member, membership) = watch::channel(true);
        let (is_up, queued) = (Arc::new(AtomicBool::new(false)), Arc::new(AtomicUsize::new(0)));
        let link = Link {
            is_up: Arc::clone(&is_up),
            queued: Arc::clone(&queued),
            peer: peer.id,
            me: self.me.clone(),
            trust: self.trust.subscribe(),
            inbox: self.inbox.clone(),
            messages,
            orders,
            is_member: membership,
            connection: Connection::default(),
        };
        let buffer = SendBuffer::new(Instant::now());
        let connection = link.connection;
        Outbox {
            name: peer.name.clone(),
            queue,
            connection,
            queued,
            buffer,
            dial,
            is_member,
            task: self.runtime.spawn(link.run()),
            is_up,
        }
    }

    /// Switches to the connection that [`PeerInput::Up`] announced, and drops the messages that
    /// were buffered for the previous connection.
    pub(crate) fn connected(&mut self, peer: NodeId, connection: Connection) {
        if let Some(outbox) = self.outboxes.get_mut(&peer) {
            outbox.connection = connection;
            outbox.buffer.messages.clear();
        }
    }

    /// Buffers a message until the next [`Self::flush`] or shortly after. A message for an unknown
    /// peer is dropped.
    pub(crate) fn send(&mut self, to: NodeId, kind: message::Kind) {
        if let Some(outbox) = self.outboxes.get_mut(&to) {
            outbox.buffer.add(kind);
        }
    }

    /// Sends the batches that are due. If a peer's queue is full, drops the batch and reconnects.
    pub(crate) fn flush(&mut self) {
        let now = Instant::now();
        let stuck: Vec<NodeId> = self
            .outboxes
            .iter_mut()
            .filter_map(|(peer, outbox)| {
                let due = outbox.buffer.take_due(now);
                (!due.is_empty() && !outbox.put(due)).then_some(*peer)
            })
            .collect();
        for peer in stuck {
            let name = self.outboxes.get(&peer).map_or("a node", |outbox| &outbox.name);
            tracing::warn!("{name} does not read this node's messages; connecting again");
            self.reconnect(peer);
        }
    }

    /// Returns `true` if the outgoing connection to a peer is up.
    pub(crate) fn is_up(&self, peer: NodeId) -> bool {
        self.outboxes.get(&peer).is_some_and(|outbox| outbox.is_up.load(Ordering::Relaxed))
    }

    /// Resets the connection to a peer, for example after the peer was lost or its daemon
    /// restarted.
    pub(crate) fn reconnect(&self, peer: NodeId) {
        if let Some(outbox) = self.outboxes.get(&peer) {
            outbox.dial.send_modify(|(_, count)| *count += 1);
        }
    }
}

impl Peers {
    /// Closes all connections once the queued messages are delivered or a short timeout expires.
    pub(crate) async fn finish(&mut self) {
        for outbox in self.outboxes.values_mut() {
            outbox.buffer.is_urgent = true;
        }
        self.flush();
        for outbox in self.outboxes.values_mut() {
            // Drop the sender so that the connection's task sees the end of its queue.
            outbox.queue = mpsc::channel(1).0;
        }
        let all = async {
            for outbox in self.outboxes.values_mut() {
                // A connection that is down has nothing to deliver.
                if outbox.is_up.load(Ordering::Relaxed) && (&mut outbox.task).await.is_err() {
                    tracing::debug!("a connection failed while it was being closed");
                }
            }
        };
        if tokio::time::timeout(SHUTDOWN_TIMEOUT, all).await.is_err() {
            tracing::debug!("a peer did not receive all messages before the connection was closed");
        }
    }
}

/// The task for one outgoing connection. It reconnects indefinitely and reports each state change.
struct Link {
    is_up: Arc<AtomicBool>,
    peer: NodeId,
    me: Hello,
    trust: watch::Receiver<Trust>,
    inbox: mpsc::Sender<PeerInput>,
    messages: mpsc::Receiver<Batch>,
    connection: Connection,
    queued: Arc<AtomicUsize>,
    orders: watch::Receiver<(Vec<SocketAddr>, u64)>,
    is_member: watch::Receiver<bool>,
}

impl Link {
    async fn run(mut self) {
        let mut attempt = 0_usize;
        loop {
            let addresses = self.orders.borrow_and_update().0.clone();
            if !addresses.is_empty() {
                let address = addresses[attempt % addresses.len()];
                attempt += 1;
                self.run_connection(address).await;
                self.is_up.store(false, Ordering::Relaxed);
                if self.messages.is_closed() {
                    return;
                }
            }
            let is_member = *self.is_member.borrow();
            let pause = if is_member { RECONNECT_INTERVAL } else { ABSENT_INTERVAL };
            tokio::select! {
                () = tokio::time::sleep(pause) => {}
                Ok(_) = self.is_member.wait_for(|is_member| *is_member), if !is_member => {}
                changed = self.orders.changed() => if changed.is_err() { return },
            }
        }
    }

    /// Returns an attempt to open a channel to the peer at `address` with the current keys. It logs the
    /// reason if it fails.
    fn dial(&mut self, address: SocketAddr) -> impl Future<Output = Option<Channel>> + use<> {
        let (peer, tls) = (self.peer, self.trust.borrow_and_update().client(self.peer));
        async move {
            let endpoint = Endpoint::from_shared(format!("https://{address}"))
                .and_then(|endpoint| endpoint.tls_config(tls))
                .inspect_err(|error| tracing::error!("cannot connect to {address}: {error}"))
                .ok()?
                .connect_timeout(DIAL_TIMEOUT)
                .tcp_nodelay(true)
                .http2_keep_alive_interval(PING_INTERVAL)
                .keep_alive_timeout(PING_INTERVAL)
                .keep_alive_while_idle(true);
            let dialled = tokio::time::timeout(DIAL_TIMEOUT * 2, endpoint.connect()).await;
            let Ok(Ok(channel)) = dialled else {
                tracing::debug!(%peer, %address, "no answer");
                return None;
            };
            Some(channel)
        }
    }

    /// Begins a stream of messages. The returned task ends with `true` once the stream is closed and
    /// the peer has read all of it.
    fn open_stream(&self, channel: Channel) -> (mpsc::Sender<Vec<Message>>, JoinHandle<bool>) {
        let mut client = PeerClient::new(channel).max_encoding_message_size(MESSAGE_MAX);
        let (forward, outgoing) = mpsc::channel(64);
        let hello = Message { kind: Some(message::Kind::Hello(self.me.clone())) };
        let stream = BatchStream { ready: vec![hello].into_iter(), ..BatchStream::new(outgoing) };
        (forward, tokio::spawn(async move { client.link(stream).await.is_ok() }))
    }

    /// Connects once and sends messages until the connection breaks.
    async fn run_connection(&mut self, address: SocketAddr) {
        let Some(channel) = self.dial(address).await else { return };
        // Discard the messages queued for the previous connection, before the event loop resends
        // the lost ones.
        while let Ok(batch) = self.messages.try_recv() {
            self.queued.fetch_sub(batch.messages.len(), Ordering::Relaxed);
        }
        self.connection.0 += 1;
        let (mut forward, mut call) = self.open_stream(channel);
        let mut renewals = JoinSet::new();
        if self.inbox.send(PeerInput::Up(self.peer, self.connection)).await.is_err() {
            return;
        }
        self.is_up.store(true, Ordering::Relaxed);
        loop {
            tokio::select! {
                batch = self.messages.recv() => match batch {
                    Some(Batch { connection, messages }) => {
                        self.queued.fetch_sub(messages.len(), Ordering::Relaxed);
                        if connection != self.connection {
                            continue;
                        }
                        tokio::select! {
                            sent = forward.send(messages) => if sent.is_err() { break },
                            _ended = &mut call => break,
                        }
                    }
                    None => {
                        // Close the stream. The peer responds once it has read all messages.
                        drop(forward);
                        if tokio::time::timeout(SHUTDOWN_TIMEOUT, &mut call).await.is_err() {
                            call.abort();
                        }
                        return;
                    }
                },
                _ended = &mut call => break,
                Ok(()) = self.trust.changed() => {
                    renewals = JoinSet::new();
                    renewals.spawn(self.dial(address));
                }
                Some(renewed) = renewals.join_next() => {
                    let Ok(Some(channel)) = renewed else { break };
                    // The peer drops the rest of a stream when the next one begins.
                    drop(forward);
                    let drained = tokio::time::timeout(PING_INTERVAL, &mut call).await;
                    if !matches!(drained, Ok(Ok(true))) {
                        break;
                    }
                    (forward, call) = self.open_stream(channel);
                }
                changed = self.orders.changed() => {
                    if changed.is_err() {
                        return;
                    }
                    break;
                }
            }
        }
        call.abort();
        if self.inbox.send(PeerInput::Down(self.peer)).await.is_err() {
            tracing::debug!("the event loop has ended");
        }
    }
}

/// A stream that flattens batches of messages. All messages of a batch are ready at once, so they
/// are transmitted together.
struct BatchStream {
    incoming: mpsc::Receiver<Vec<Message>>,
    ready: std::vec::IntoIter<Message>,
}

impl BatchStream {
    fn new(incoming: mpsc::Receiver<Vec<Message>>) -> Self {
        Self { incoming, ready: Vec::new().into_iter() }
    }
}

impl Stream for BatchStream {
    type Item = Message;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Message>> {
        loop {
            if let Some(message) = self.ready.next() {
                return Poll::Ready(Some(message));
            }
            match ready!(self.incoming.poll_recv(context)) {
                Some(messages) => self.ready = messages.into_iter(),
                None => return Poll::Ready(None),
            }
        }
    }
}

/// The gRPC service for incoming peer connections.
#[derive(Clone, Debug)]
struct Incoming {
    inbox: mpsc::Sender<PeerInput>,
    /// The sequence number of each node's newest connection. Messages from older connections are
    /// dropped.
    newest: Arc<Mutex<BTreeMap<u32, u64>>>,
    trust: watch::Receiver<Trust>,
}

#[tonic::async_trait]
impl Peer for Incoming {
    async fn link(&self, request: Request<Streaming<Message>>) -> Result<Response<Bye>, Status> {
        let (chain, mut trust) = (request.peer_certs().unwrap_or_default(), self.trust.clone());
        let revoked = async { trust.wait_for(|trust| !trust.accepts(&chain)).await.is_ok() };
        tokio::select! {
            biased;
            true = revoked => Err(Status::unauthenticated("the cluster key has changed")),
            ended = self.receive(request.into_inner()) => ended,
        }
    }
}

impl Incoming {
    async fn receive(&self, mut stream: Streaming<Message>) -> Result<Response<Bye>, Status> {
        let first = stream.message().await?;
        let Some(Message { kind: Some(message::Kind::Hello(hello)) }) = first else {
            return Err(Status::invalid_argument(
                "the first message of a connection must be a hello",
            ));
        };
        let from = NodeId(hello.node);
        let incarnation = Incarnation(hello.incarnation);
        let mine = {
            let mut newest = self.newest.lock().unwrap_or_else(PoisonError::into_inner);
            let number = newest.entry(hello.node).or_default();
            *number += 1;
            *number
        };
        while let Some(message) = stream.next().await {
            let Some(message) = message?.kind else { continue };
            let newest = *self
                .newest
                .lock()
                .unwrap_or_else(PoisonError::into_inner)
                .get(&hello.node)
                .unwrap_or(&0);
            if newest != mine {
                return Err(Status::aborted("a newer connection has replaced this one"));
            }
            let input = PeerInput::Received { from, incarnation, message };
            if self.inbox.send(input).await.is_err() {
                return Err(Status::unavailable("the node daemon is stopping"));
            }
        }
        Ok(Response::new(Bye {}))
    }
}

#[cfg(test)]
mod tests;
