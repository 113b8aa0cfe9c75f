//! The remote node's end: admits one router at a time, and connects it to the executor and to tools.
//!
//! Losing the router never stops a resource, because another one may take over.

use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::path::PathBuf;
use std::time::Duration;

use tokio::net::{TcpListener, TcpStream, UnixListener, UnixStream};
use tokio::sync::{mpsc, oneshot};
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::{Instant, MissedTickBehavior, timeout};
use tokio_rustls::server::TlsStream;

use exec::files::{self, FileOptions};
use model::remote::{
    Dial, FromRemote, Greeting, Hello, LinkError, Session, Stamp, ToRemote, WatchdogCommand,
};
use model::remote_token::Timing;
use model::{BootId, ExecutorCommand, Paths};

use super::frames::{self, Acceptance, Frame, Opening, TOOLS_MAX, Welcome};
use super::watchdog::{self, Watchdog};
use super::{link_thread, refusal, tls};
use crate::shell::{Input, reports_max, wall_time};

/// The most handshakes at a time. The oldest one gives way, so that silent clients block nobody.
const HANDSHAKES_MAX: usize = 256;
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);
/// The time that a tool, or a shutdown, waits for a router, in addition to a token and the
/// longer one of the token and the node's `remote-token`.
const ROUTER_TIMEOUT: Duration = Duration::from_secs(5);
const TICK: Duration = Duration::from_secs(1);

/// Returns the session of a router that is admitted. `known` is the newest session so far.
///
/// A claim counts from the wall clock, so that it is also newer than the sessions of earlier boots.
pub fn admit(known: Session, dial: Dial, now_ms: u64) -> Option<Session> {
    match dial {
        Dial::Claim => Some(Session(now_ms.max(known.0.saturating_add(1)))),
        Dial::Resume(session) => (session >= known).then_some(session),
    }
}

/// The sockets, files and channels of the gateway.
#[derive(Debug)]
pub(super) struct Setup {
    pub(super) routers: TcpListener,
    pub(super) tools: UnixListener,
    pub(super) key_file: PathBuf,
    /// The file that keeps the newest session for the next run of this program.
    pub(super) session_file: PathBuf,
    pub(super) paths: Paths,
    pub(super) boot: BootId,
    /// `true` if all resources end together with this program, as they do in a container.
    pub(super) is_container: bool,
    pub(super) executor: mpsc::Sender<Input>,
}

#[allow(clippy::large_enum_variant, reason = "passed by value once, never kept")]
enum Event {
    Opened(TlsStream<TcpStream>, Opening),
    Message { number: u64, message: ToRemote },
    Token { number: u64, timing: Timing },
    Ended { number: u64, result: Result<(), LinkError> },
}

/// The connection of the current router.
struct Router {
    outgoing: mpsc::UnboundedSender<Frame<FromRemote>>,
    /// The task that passes on the executor's reports. It ends with the connection.
    _reports: JoinSet<()>,
    /// The tasks that carry the connections of tools.
    tools: JoinSet<()>,
}

/// A tool that has no connection yet.
struct Tool {
    stream: UnixStream,
    uid: u32,
    since: Instant,
}

struct Gateway {
    setup: Setup,
    events: mpsc::UnboundedSender<Event>,
    session: Session,
    /// The number of the latest connection of a router.
    number: u64,
    router: Option<Router>,
    /// The time until which a router is expected, after the last one was lost.
    expected_until: Instant,
    patience: Duration,
    handshakes: VecDeque<AbortHandle>,
    tools: BTreeMap<u64, Tool>,
    last_tool: u64,
    is_leaving: bool,
    may_leave: bool,
    watchdog: Watchdog,
    /// `true` if the current router allows resources to start.
    is_quorate: bool,
}

/// Runs the gateway until this node may end, which it asks for when `shutdown` completes.
pub(super) async fn run(setup: Setup, shutdown: impl Future<Output = ()>) {
    let stored =
        std::fs::read_to_string(&setup.session_file).ok().and_then(|text| text.parse().ok());
    let (events, mut inbox) = mpsc::unbounded_channel();
    let mut gateway = Gateway {
        watchdog: Watchdog::new(setup.paths.clone()),
        is_quorate: false,
        setup,
        events,
        session: Session(stored.unwrap_or_default()),
        number: 0,
        router: None,
        // After a restart, the former router returns at once.
        expected_until: Instant::now() + stored.map_or(Duration::ZERO, |_| ROUTER_TIMEOUT),
        patience: ROUTER_TIMEOUT,
        handshakes: VecDeque::new(),
        tools: BTreeMap::new(),
        last_tool: 0,
        is_leaving: false,
        may_leave: false,
    };
    let mut shutdown = std::pin::pin!(shutdown);
    let mut ticks = tokio::time::interval(TICK);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut reports = tokio::time::interval(watchdog::REPORT_INTERVAL);
    reports.set_missed_tick_behavior(MissedTickBehavior::Delay);
    while !gateway.is_done() {
        tokio::select! {
            () = &mut shutdown, if !gateway.is_leaving => gateway.leave(),
            Ok((stream, _)) = gateway.setup.routers.accept() => gateway.shake_hands(stream),
            Ok((stream, _)) = gateway.setup.tools.accept() => gateway.add_tool(stream),
            Some(event) = inbox.recv() => gateway.handle(event).await,
            _ = ticks.tick() => gateway.drop_late_tools(),
            _ = reports.tick(), if gateway.watchdog.lease().is_armed() => {
                gateway.watchdog.report();
                gateway.request_lease();
            }
        }
    }
    if gateway.watchdog.lease().is_armed() && !gateway.has_active_resources().await {
        gateway.watchdog.release().await;
    }
}

impl Gateway {
    fn expects_router(&self) -> bool {
        self.router.is_some() || Instant::now() < self.expected_until
    }

    fn is_done(&self) -> bool {
        // The cluster fences a container by closing the connection and stopping it. To wait for a
        // router would delay that.
        let waits =
            if self.setup.is_container { self.router.is_some() } else { self.expects_router() };
        self.is_leaving && (self.may_leave || !waits)
    }

    fn send(&self, frame: Frame<FromRemote>) {
        // The end of the connection is reported separately.
        if let Some(router) = &self.router {
            let _ended = router.outgoing.send(frame);
        }
    }

    fn leave(&mut self) {
        self.is_leaving = true;
        if self.expects_router() {
            tracing::info!("asking the cluster to move the resources of this node");
            exec::notify::stopping("waiting for the cluster to move the resources");
        }
        self.send(Frame::Message(FromRemote::Leaving));
    }

    fn shake_hands(&mut self, stream: TcpStream) {
        self.handshakes.retain(|task| !task.is_finished());
        if self.handshakes.len() >= HANDSHAKES_MAX {
            self.handshakes.pop_front().inspect(AbortHandle::abort);
        }
        let (key_file, events) = (self.setup.key_file.clone(), self.events.clone());
        let peer = stream.peer_addr().map(|address| address.ip().to_canonical().to_string());
        let open = async move {
            stream.set_nodelay(true)?;
            let mut stream =
                tls::acceptor(&key_file).map_err(io::Error::other)?.accept(stream).await?;
            let opening = frames::read(&mut stream).await?;
            io::Result::Ok(Event::Opened(stream, opening))
        };
        let task = tokio::spawn(async move {
            match timeout(HANDSHAKE_TIMEOUT, open).await.unwrap_or_else(|late| Err(late.into())) {
                Ok(event) => drop(events.send(event)),
                // A check that the port is open is no news.
                Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => {}
                Err(error) => tracing::warn!("refused {}: {error}", peer.unwrap_or_default()),
            }
        });
        self.handshakes.push_back(task.abort_handle());
    }

    fn add_tool(&mut self, stream: UnixStream) {
        let Ok(peer) = stream.peer_cred() else { return };
        if !self.expects_router() {
            return refusal::refuse_unconnected(stream);
        }
        let connected = self.router.as_mut().map_or(0, |router| {
            while router.tools.try_join_next().is_some() {}
            router.tools.len()
        });
        if connected + self.tools.len() >= TOOLS_MAX {
            let reason = format!(
                "{TOOLS_MAX} tools on this remote node use the cluster, which is the limit; try \
                 again when one has ended"
            );
            tokio::spawn(refusal::refuse(stream, tonic::Status::resource_exhausted(reason)));
            return;
        }
        self.last_tool += 1;
        let (id, uid) = (self.last_tool, peer.uid());
        self.tools.insert(id, Tool { stream, uid, since: Instant::now() });
        self.send(Frame::Tool { id, uid });
    }

    fn drop_late_tools(&mut self) {
        for (id, tool) in std::mem::take(&mut self.tools) {
            if tool.since.elapsed() < self.patience {
                self.tools.insert(id, tool);
            } else {
                refusal::refuse_unconnected(tool.stream);
            }
        }
    }

    async fn tell_executor(&self, input: Input) {
        // The program ends when its executor does.
        let _ended = self.setup.executor.send(input).await;
    }

    async fn handle(&mut self, event: Event) {
        let daemon = self.number;
        match event {
            Event::Opened(stream, Opening::Link(hello)) => self.connect(stream, hello).await,
            Event::Opened(stream, Opening::Visit(grant)) => self.receive_visit(stream, grant),
            Event::Opened(mut stream, Opening::Tool(id)) => {
                if let Some((router, mut tool)) = self.router.as_mut().zip(self.tools.remove(&id)) {
                    router.tools.spawn(async move {
                        // The tool reports a broken connection.
                        let _copied =
                            tokio::io::copy_bidirectional(&mut stream, &mut tool.stream).await;
                    });
                }
            }
            Event::Message { number, .. }
            | Event::Token { number, .. }
            | Event::Ended { number, .. }
                if number != daemon => {}
            Event::Token { timing, .. } => {
                self.set_timing(timing);
                self.send(Frame::Token(timing.connection_ms()));
            }
            Event::Message {
                message: ToRemote::Command(ExecutorCommand::Quorate { quorate }),
                ..
            } => {
                self.is_quorate = quorate;
                self.allow_starts().await;
            }
            Event::Message { message: ToRemote::Command(command), .. } => {
                self.command(command).await
            }
            Event::Message { message: ToRemote::Watchdog(command), .. } => {
                self.command_watchdog(command).await;
            }
            Event::Message { message: ToRemote::MayLeave, .. } => self.may_leave = self.is_leaving,
            Event::Ended { result, .. } => {
                self.router = None;
                self.tell_executor(Input::DaemonDisconnected { daemon }).await;
                if let Err(error) = &result {
                    tracing::warn!("lost the connection to the cluster: {error}");
                }
                // A connection that was stopped while resources run is about to start elsewhere.
                let is_over = result.is_ok() && !self.has_active_resources().await;
                if is_over {
                    self.watchdog.release().await;
                }
                self.expected_until =
                    Instant::now() + if is_over { Duration::ZERO } else { self.patience };
            }
        }
    }

    /// Responds to a visit, which leaves the router and its session alone.
    fn receive_visit(&mut self, mut stream: TlsStream<TcpStream>, grant: Option<Stamp>) {
        let boot = self.setup.boot;
        if let Some(grant) = grant.filter(|grant| grant.boot == boot) {
            self.watchdog.extend(grant.at);
        }
        let stamp = Stamp { boot, at: sbd::report::now() };
        tokio::spawn(async move { frames::write(&mut stream, &stamp).await });
    }

    async fn command(&self, command: ExecutorCommand) {
        let (daemon, command) = (self.number, Box::new(command));
        self.tell_executor(Input::DaemonCommand { daemon, command }).await;
    }

    /// Tells the executor whether both the router and the watchdog allow resources to start.
    async fn allow_starts(&self) {
        let quorate = self.is_quorate && self.watchdog.lease().allows_starts();
        self.command(ExecutorCommand::Quorate { quorate }).await;
    }

    async fn command_watchdog(&mut self, command: WatchdogCommand) {
        let allowed = self.watchdog.lease().allows_starts();
        self.watchdog.handle(command).await;
        if let WatchdogCommand::Arm(by) = command {
            let promise = self.watchdog.promise(by);
            self.send(Frame::Message(FromRemote::Armed(promise)));
            self.request_lease();
        }
        if self.watchdog.lease().allows_starts() != allowed {
            self.allow_starts().await;
        }
    }

    fn request_lease(&mut self) {
        if let Some(now) = self.watchdog.take_request() {
            self.send(Frame::Message(FromRemote::LeaseRequest(now)));
        }
    }

    async fn has_active_resources(&self) -> bool {
        let (answer, response) = oneshot::channel();
        self.tell_executor(Input::ActivityQuery { answer }).await;
        response.await.unwrap_or(true)
    }

    fn set_timing(&mut self, timing: Timing) {
        let longer = frames::token_of(timing.token_ms.max(timing.silence_ms));
        self.patience = ROUTER_TIMEOUT + frames::token_of(timing.token_ms) + longer;
        self.watchdog.connected(timing);
    }

    /// Makes the sender of `hello` the router, unless a newer one is known.
    async fn connect(&mut self, mut stream: TlsStream<TcpStream>, hello: Hello) {
        let session = admit(self.session, hello.dial, u64::try_from(wall_time().0).unwrap_or(0));
        let greeting = session.map(|session| Greeting { boot: self.setup.boot, session });
        let welcome: Welcome = greeting.map(|greeting| Acceptance { greeting, takes_timing: true });
        let Some(session) = session else {
            tokio::spawn(async move { frames::write(&mut stream, &welcome).await });
            return;
        };
        if session != self.session {
            self.session = session;
            self.send(Frame::Displaced);
            let text = session.0.to_string();
            if let Err(error) =
                files::replace(&self.setup.session_file, text.as_bytes(), FileOptions::RUNTIME)
            {
                tracing::warn!("cannot save which node has the connection: {error}");
            }
        }
        tracing::info!("{} has connected to this node as {}", hello.router, hello.name);
        let token = frames::token_of(hello.timing().connection_ms());
        self.set_timing(hello.timing());
        self.number += 1;
        self.is_quorate = false;
        let (number, events) = (self.number, self.events.clone());
        let (outgoing, queued) = mpsc::unbounded_channel();
        tokio::spawn(async move {
            // A failed write shows again in the exchange.
            let _written = frames::write(&mut stream, &welcome).await;
            let received = |frame, _| match frame {
                Frame::Message(message) => drop(events.send(Event::Message { number, message })),
                Frame::Token(token_ms) => {
                    drop(events.send(Event::Token { number, timing: Timing::of_token(token_ms) }))
                }
                Frame::Timing(timing) => drop(events.send(Event::Token { number, timing })),
                Frame::Heartbeat | Frame::Tool { .. } | Frame::Displaced | Frame::Bye => {}
            };
            let result = link_thread::exchange(stream.into(), token, queued, received).await;
            drop(events.send(Event::Ended { number, result }));
        });
        let (reports, mut reported) = mpsc::channel(reports_max());
        let (mut tasks, sender) = (JoinSet::new(), outgoing.clone());
        tasks.spawn(async move {
            while let Some(report) = reported.recv().await {
                drop(sender.send(Frame::Message(FromRemote::Report(report))));
            }
        });
        self.router = Some(Router { outgoing, _reports: tasks, tools: JoinSet::new() });
        if self.is_leaving {
            self.send(Frame::Message(FromRemote::Leaving));
        }
        for (id, tool) in &self.tools {
            self.send(Frame::Tool { id: *id, uid: tool.uid });
        }
        self.tell_executor(Input::DaemonConnected { daemon: number, reports }).await;
    }
}
