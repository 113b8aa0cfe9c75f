//! Links to the other node daemons: gRPC over mTLS, one stream a direction, each in order.
//!
//! A message for a peer that cannot be reached is dropped, and the loop is told when a link comes
//! up again: raft repeats what matters to it, and the DC tells a peer everything anew. A connection
//! carries only messages that were sent after the loop learned of it, so no message overtakes the
//! repetition of a lost one.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::task::{Context, Poll, ready};
use std::time::{Duration, Instant};

use tokio::sync::{mpsc, watch};
use tokio_stream::{Stream, StreamExt as _};
use tonic::transport::{Endpoint, Server};
use tonic::{Request, Response, Status, Streaming};

use model::{Incarnation, NodeId};
use wire::client::MESSAGE_MAX;
use wire::peer::peer_client::PeerClient;
use wire::peer::peer_server::{Peer, PeerServer};
use wire::peer::{Bye, Hello, Message, message};

use super::trust::Trust;

/// Messages that may wait for one peer. A start of 1,000 resources is about as many; a peer that
/// takes none for so long is stuck, and its link is begun anew.
const OUTBOX_MAX: usize = 8192;

/// While much is said to a peer, what it need not know at once goes out this often, all together: each time wakes
/// several threads on both hosts, which costs more than a message itself.
const PAUSE: Duration = Duration::from_millis(10);

/// How long dialling may take before another address is tried.
const DIAL_TIMEOUT: Duration = Duration::from_millis(700);

/// Who has not said who it is by then is nobody's peer: a port scan, or a connection half of which is lost.
const HANDSHAKE_MAX: Duration = Duration::from_secs(10);

/// Between two attempts to dial. A peer's node daemon that restarts listens again within 100 ms.
const DIAL_PAUSE: Duration = Duration::from_millis(60);

/// HTTP/2 pings notice a half-dead connection; the heartbeats notice a dead peer long before.
const PING_EVERY: Duration = Duration::from_secs(2);

/// The last words of a node daemon that leaves are short; a peer that has not read them by then is gone.
const FAREWELL: Duration = Duration::from_millis(300);

/// What the loop hears from here.
#[allow(clippy::large_enum_variant, reason = "messages are most of them")]
#[derive(Debug)]
pub(crate) enum PeerInput {
    /// Our link to a peer is up; what was sent before may be lost.
    Up(NodeId, Connection),
    /// Our link to a peer broke.
    Down(NodeId),
    /// A peer said something.
    Said { from: NodeId, incarnation: Incarnation, message: message::Kind },
}

/// The number of an outgoing connection to one peer. The default value is that of no connection.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Connection(u64);

/// Messages that travel together, with the connection that they were written for.
#[derive(Debug)]
struct Batch {
    connection: Connection,
    messages: Vec<Message>,
}

/// A peer as the configuration names it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PeerAddress {
    /// Its number.
    pub(crate) id: NodeId,
    /// Where it listens, best link first.
    pub(crate) addresses: Vec<SocketAddr>,
}

/// All links of this node daemon.
#[derive(Debug)]
pub(crate) struct Peers {
    me: Hello,
    trust: Arc<Trust>,
    inbox: mpsc::Sender<PeerInput>,
    outboxes: BTreeMap<NodeId, Outbox>,
}

#[derive(Debug)]
struct Outbox {
    queue: mpsc::Sender<Batch>,
    /// The newest connection that the loop knows of.
    connection: Connection,
    /// How many messages are in the queue.
    queued: Arc<AtomicUsize>,
    held: Held,
    /// The addresses to dial, and a counter that begins the link anew when it grows.
    dial: watch::Sender<(Vec<SocketAddr>, u64)>,
    task: tokio::task::JoinHandle<()>,
    is_up: Arc<AtomicBool>,
}

impl Outbox {
    /// Puts messages into the queue; false when it is full.
    fn put(&self, messages: Vec<Message>) -> bool {
        let count = messages.len();
        // a snapshot that finds the queue empty goes through, whatever else goes with it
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

/// Messages for one peer that are not on their way yet.
#[derive(Debug)]
struct Held {
    messages: Vec<Message>,
    /// One of them must go at once, and the others before it with it.
    is_urgent: bool,
    /// When some went out last.
    went: Instant,
}

impl Held {
    fn new(now: Instant) -> Self {
        Self { messages: Vec::new(), is_urgent: false, went: now }
    }

    fn add(&mut self, kind: message::Kind) {
        self.is_urgent |= !may_wait(&kind);
        self.messages.push(Message { kind: Some(kind) });
    }

    /// Returns what is to go now, in its order.
    fn take_due(&mut self, now: Instant) -> Vec<Message> {
        let is_due = self.is_urgent || now.saturating_duration_since(self.went) >= PAUSE;
        if !is_due || self.messages.is_empty() {
            return Vec::new();
        }
        self.went = now;
        self.is_urgent = false;
        std::mem::take(&mut self.messages)
    }
}

/// Tells whether nobody waits for a message: it only keeps up to date what a peer shows, or what its executor keeps.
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

impl Peers {
    /// Listens on the given sockets and makes ready to dial.
    pub(crate) fn start(
        me: Hello,
        trust: Arc<Trust>,
        listeners: Vec<std::net::TcpListener>,
        inbox: mpsc::Sender<PeerInput>,
    ) -> std::io::Result<Self> {
        let incoming = Incoming { inbox: inbox.clone(), newest: Arc::default() };
        for listener in listeners {
            listener.set_nonblocking(true)?;
            let listener = tokio::net::TcpListener::from_std(listener)?;
            let stream =
                tonic::transport::server::TcpIncoming::from(listener).with_nodelay(Some(true));
            let service = PeerServer::new(incoming.clone()).max_decoding_message_size(MESSAGE_MAX);
            let server = Server::builder()
                .tls_config(trust.server().timeout(HANDSHAKE_MAX))
                .map_err(std::io::Error::other)?
                .http2_keepalive_interval(Some(PING_EVERY))
                .http2_keepalive_timeout(Some(PING_EVERY))
                .serve_with_incoming(service, stream);
            tokio::spawn(async move {
                if let Err(error) = server.await {
                    tracing::error!(%error, "the listener for peers ended");
                }
            });
        }
        Ok(Self { me, trust, inbox, outboxes: BTreeMap::new() })
    }

    /// Takes the peers of a (new) configuration: dials new ones, forgets those that are gone.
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

    /// Takes the addresses at which the heartbeats have found a peer; its name may have had none, or others,
    /// when corosync.conf was read.
    pub(crate) fn found(&self, peer: NodeId, addresses: Vec<SocketAddr>) {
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
        let (is_up, queued) = (Arc::new(AtomicBool::new(false)), Arc::new(AtomicUsize::new(0)));
        let link = Link {
            is_up: Arc::clone(&is_up),
            queued: Arc::clone(&queued),
            peer: peer.id,
            me: self.me.clone(),
            trust: Arc::clone(&self.trust),
            inbox: self.inbox.clone(),
            messages,
            orders,
            connection: Connection::default(),
        };
        let held = Held::new(Instant::now());
        let connection = link.connection;
        Outbox { queue, connection, queued, held, dial, task: tokio::spawn(link.run()), is_up }
    }

    /// Starts to use the connection that [`PeerInput::Up`] announced. Earlier messages are dropped.
    pub(crate) fn connected(&mut self, peer: NodeId, connection: Connection) {
        if let Some(outbox) = self.outboxes.get_mut(&peer) {
            outbox.connection = connection;
            outbox.held.messages.clear();
        }
    }

    /// Has a message sent with the next [`Self::flush`] or soon after it; one for an unknown peer is dropped.
    pub(crate) fn send(&mut self, to: NodeId, kind: message::Kind) {
        if let Some(outbox) = self.outboxes.get_mut(&to) {
            outbox.held.add(kind);
        }
    }

    /// Sends what is due, or drops it where a link is stuck.
    pub(crate) fn flush(&mut self) {
        let now = Instant::now();
        let stuck: Vec<NodeId> = self
            .outboxes
            .iter_mut()
            .filter_map(|(peer, outbox)| {
                let due = outbox.held.take_due(now);
                (!due.is_empty() && !outbox.put(due)).then_some(*peer)
            })
            .collect();
        for peer in stuck {
            tracing::warn!(%peer, "the peer takes no messages; its link is begun anew");
            self.renew(peer);
        }
    }

    /// Tells whether messages reach a peer.
    pub(crate) fn is_up(&self, peer: NodeId) -> bool {
        self.outboxes.get(&peer).is_some_and(|outbox| outbox.is_up.load(Ordering::Relaxed))
    }

    /// Begins the link to a peer anew: after its loss, or when its node daemon has restarted.
    pub(crate) fn renew(&self, peer: NodeId) {
        if let Some(outbox) = self.outboxes.get(&peer) {
            outbox.dial.send_modify(|(_, count)| *count += 1);
        }
    }
}

impl Peers {
    /// Ends all links once what was sent has arrived, or after a short while.
    pub(crate) async fn finish(&mut self) {
        for outbox in self.outboxes.values_mut() {
            outbox.held.is_urgent = true;
        }
        self.flush();
        for outbox in self.outboxes.values_mut() {
            // nobody sends any more: the link's task sees the end of its queue
            outbox.queue = mpsc::channel(1).0;
        }
        let all = async {
            for outbox in self.outboxes.values_mut() {
                // a link that is not up has nothing to deliver
                if outbox.is_up.load(Ordering::Relaxed) && (&mut outbox.task).await.is_err() {
                    tracing::debug!("a link broke while it was ended");
                }
            }
        };
        if tokio::time::timeout(FAREWELL, all).await.is_err() {
            tracing::debug!("a peer did not take everything before the end");
        }
    }
}

/// One outgoing link: dials for ever, and says when it is up and down.
struct Link {
    is_up: Arc<AtomicBool>,
    peer: NodeId,
    me: Hello,
    trust: Arc<Trust>,
    inbox: mpsc::Sender<PeerInput>,
    messages: mpsc::Receiver<Batch>,
    connection: Connection,
    queued: Arc<AtomicUsize>,
    orders: watch::Receiver<(Vec<SocketAddr>, u64)>,
}

impl Link {
    async fn run(mut self) {
        let mut attempt = 0_usize;
        loop {
            let addresses = self.orders.borrow_and_update().0.clone();
            if !addresses.is_empty() {
                let address = addresses[attempt % addresses.len()];
                attempt += 1;
                self.once(address).await;
                self.is_up.store(false, Ordering::Relaxed);
                if self.messages.is_closed() {
                    return;
                }
            }
            tokio::select! {
                () = tokio::time::sleep(DIAL_PAUSE) => {}
                changed = self.orders.changed() => if changed.is_err() { return },
            }
        }
    }

    /// Dials once and, if that works, carries messages until the link breaks.
    async fn once(&mut self, address: SocketAddr) {
        let endpoint = Endpoint::from_shared(format!("https://{address}"))
            .and_then(|endpoint| endpoint.tls_config(self.trust.client(self.peer)));
        let endpoint = match endpoint {
            Ok(endpoint) => endpoint
                .connect_timeout(DIAL_TIMEOUT)
                .tcp_nodelay(true)
                .http2_keep_alive_interval(PING_EVERY)
                .keep_alive_timeout(PING_EVERY)
                .keep_alive_while_idle(true),
            Err(error) => {
                tracing::error!(peer = %self.peer, %address, %error, "cannot dial this address");
                return;
            }
        };
        let dialled = tokio::time::timeout(DIAL_TIMEOUT * 2, endpoint.connect()).await;
        let Ok(Ok(channel)) = dialled else {
            tracing::debug!(peer = %self.peer, %address, "no answer");
            return;
        };
        let mut client = PeerClient::new(channel).max_encoding_message_size(MESSAGE_MAX);
        // free the queue before the loop repeats what was lost
        while let Ok(batch) = self.messages.try_recv() {
            self.queued.fetch_sub(batch.messages.len(), Ordering::Relaxed);
        }
        self.connection.0 += 1;
        let (forward, outgoing) = mpsc::channel(64);
        let hello = Message { kind: Some(message::Kind::Hello(self.me.clone())) };
        if forward.try_send(vec![hello]).is_err() {
            return;
        }
        let mut call = tokio::spawn(async move { client.link(Together::new(outgoing)).await });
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
                    // the stream's end behind the last message: the peer answers when it has read all
                        drop(forward);
                        if tokio::time::timeout(FAREWELL, &mut call).await.is_err() {
                            call.abort();
                        }
                        return;
                    }
                },
                _ended = &mut call => break,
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
            tracing::debug!("the loop has ended");
        }
    }
}

/// A stream of messages that come several at a time. Those are ready one after the other, so they travel together.
struct Together {
    incoming: mpsc::Receiver<Vec<Message>>,
    ready: std::vec::IntoIter<Message>,
}

impl Together {
    fn new(incoming: mpsc::Receiver<Vec<Message>>) -> Self {
        Self { incoming, ready: Vec::new().into_iter() }
    }
}

impl Stream for Together {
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

/// The listening side.
#[derive(Clone)]
struct Incoming {
    inbox: mpsc::Sender<PeerInput>,
    /// The number of the newest link of each node: what still comes from an older one is dropped.
    newest: Arc<Mutex<BTreeMap<u32, u64>>>,
}

#[tonic::async_trait]
impl Peer for Incoming {
    async fn link(&self, request: Request<Streaming<Message>>) -> Result<Response<Bye>, Status> {
        let mut stream = request.into_inner();
        let first = stream.message().await?;
        let Some(Message { kind: Some(message::Kind::Hello(hello)) }) = first else {
            return Err(Status::invalid_argument("a link begins with a hello"));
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
                return Err(Status::aborted("a newer link has taken over"));
            }
            let said = PeerInput::Said { from, incarnation, message };
            if self.inbox.send(said).await.is_err() {
                return Err(Status::unavailable("the node daemon is ending"));
            }
        }
        Ok(Response::new(Bye {}))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn status(text: &str) -> message::Kind {
        message::Kind::Status(text.into())
    }

    #[test]
    fn what_nobody_waits_for_goes_with_what_is_urgent_or_after_a_pause() {
        let began = Instant::now();
        let at = |ms| began + Duration::from_millis(ms);
        let mut held = Held::new(began);
        let mut say = |ms, kind: message::Kind| {
            held.add(kind);
            let due = held.take_due(at(ms));
            due.into_iter().filter_map(|message| message.kind).collect::<Vec<_>>()
        };
        assert_eq!(say(1_000, status("1")), [status("1")], "nothing was said for long");
        assert_eq!(say(1_001, status("2")), []);
        assert_eq!(say(1_002, status("3")), []);
        let answer = message::Kind::MayLeave(message::MayLeave {});
        assert_eq!(say(1_003, answer.clone()), [status("2"), status("3"), answer]);
        assert_eq!(say(1_004, status("4")), []);
        assert_eq!(say(1_013, status("5")), [status("4"), status("5")]);
        assert!(held.take_due(at(2_000)).is_empty());
    }

    fn start(
        node: u32,
        listeners: Vec<std::net::TcpListener>,
    ) -> (Peers, mpsc::Receiver<PeerInput>) {
        let trust = Trust::new(&[7; 256], "test", NodeId(node)).unwrap();
        let (inbox, inputs) = mpsc::channel(16);
        let hello = Hello { node, ..Hello::default() };
        (Peers::start(hello, Arc::new(trust), listeners, inbox).unwrap(), inputs)
    }

    #[tokio::test]
    async fn a_connection_carries_nothing_that_was_sent_before_the_loop_knew_of_it() {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let (peer, addresses) = (NodeId(2), vec![listener.local_addr().unwrap()]);
        let (_receiver, mut received) = start(2, vec![listener]);
        let (mut sender, mut links) = start(1, Vec::new());
        sender.configure(&[PeerAddress { id: peer, addresses }]);
        let Some(PeerInput::Up(_, connection)) = links.recv().await else { panic!("no link") };

        sender.send(peer, message::Kind::Raft(b"queued".to_vec()));
        sender.flush();
        sender.send(peer, status("held"));
        sender.connected(peer, connection);
        let first = message::Kind::Raft(b"first".to_vec());
        sender.send(peer, first.clone());
        sender.flush();

        let Some(PeerInput::Said { message, .. }) = received.recv().await else {
            panic!("no message")
        };
        assert_eq!(message, first);
    }

    #[tokio::test]
    async fn messages_that_are_sent_together_are_ready_together() {
        let message = |text| Message { kind: Some(status(text)) };
        let (sender, incoming) = mpsc::channel(4);
        let mut stream = Together::new(incoming);
        sender.try_send(vec![message("1"), message("2")]).unwrap();
        sender.try_send(vec![message("3")]).unwrap();
        drop(sender);
        for text in ["1", "2", "3"] {
            assert_eq!(stream.next().await, Some(message(text)));
        }
        assert_eq!(stream.next().await, None);
    }
}
