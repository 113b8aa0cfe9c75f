//! The loop of the heartbeat thread.
//!
//! Heartbeats are sent on every link regardless of `link_mode`, and are encrypted even with
//! `crypto_cipher: none`. The cost is small, and failure detection then works the same way in every
//! configuration.
//!
//! If the node daemon's main loop hangs, heartbeats continue for five seconds and then stop. Raft
//! waits at least as long before an election, because a change of the DC adds load to a busy
//! cluster. A starting daemon has a minute to read the Raft log from disk. Otherwise its node could
//! be fenced after every boot.

use model::group::LinkId;
use std::collections::BTreeMap;
use std::io::{self, Read};
use std::net::{SocketAddr, UdpSocket};
use std::os::fd::{AsFd, BorrowedFd};
use std::os::unix::net::UnixStream;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::sync::mpsc::{Sender, TryRecvError};
use std::time::Duration;

use exec::realtime;
use model::quorum_device::{DeviceAnswer, DeviceVote};
use model::{Monotonic, NodeId, NodeName};
use nix::poll::{PollFd, PollFlags, ppoll};
use nix::sys::time::TimeSpec;

use super::neighbors::Neighbors;
use super::realtime::{default_token_ms, is_virtual_machine};
use super::sockets::{self, Addresses, LinkError};
use super::{Command, Inbox, Notice, Shared};
use crate::core::beat::Heartbeat;
use crate::core::{Effect, Event, Group, GroupConf, Identity, STUCK_MS, Unreadable, Warning};
use crate::seal::{Keyring, Opener, Refused, SEAL_BYTES, Sealer};
use corosync_conf::Conf;

/// The gap between two clock reads that counts as a pause. While the thread runs, reads are
/// normally microseconds apart.
const PAUSE_THRESHOLD_MS: u64 = 20;

/// The time that the controller's event loop may take to report progress for the first time, before
/// heartbeats stop.
///
/// At startup, the controller reads the replicated log, which is slow on a busy machine. With a
/// shorter limit, the node could be fenced after every boot.
const STARTUP_TIMEOUT_MS: u64 = 60_000;

/// The interval between attempts to open a link.
const REOPEN_MS: u64 = 2_000;

/// The maximum number of packets read from one socket per loop iteration. This is about two seconds
/// of traffic from 16 peers.
const PACKETS_PER_ITERATION: usize = 512;

/// The size of the receive buffer, larger than any valid packet.
const PACKET_BYTES_MAX: usize = 2_048;

/// The sockets of this node's links.
pub(super) struct Links {
    links: BTreeMap<LinkId, Link>,
    /// The errors from opening links and resolving names, reported once the thread runs.
    error_messages: Vec<String>,
    unresolved: bool,
}

struct Link {
    local: SocketAddr,
    socket: Option<UdpSocket>,
    /// The error from the last attempt to open the socket.
    error_message: Option<String>,
    tried_at: Monotonic,
}

impl Links {
    /// Opens as many links as possible. Returns an error only if no link can be opened.
    pub(super) fn open(
        conf: &Conf,
        me: NodeId,
        addresses: &Addresses,
        failed: Vec<LinkError>,
    ) -> Result<Self, LinkError> {
        let unresolved = !failed.is_empty();
        let own = addresses.get(&me).cloned().unwrap_or_default();
        let mut links = BTreeMap::new();
        let mut errors = Vec::new();
        for (link, local) in own {
            let opened = conf.nodes.get(&me).map(|node| sockets::open(conf, node, link, local));
            let (socket, error_message) = match opened {
                Some(Ok(socket)) => (Some(socket), None),
                Some(Err(error)) => {
                    let error_message = model::with_causes(&error);
                    errors.push(error);
                    (None, Some(error_message))
                }
                None => (None, None),
            };
            links.insert(link, Link { local, socket, error_message, tried_at: Monotonic(0) });
        }
        errors.extend(failed);
        if links.values().all(|link| link.socket.is_none()) && !errors.is_empty() {
            return Err(errors.swap_remove(0));
        }
        let error_messages = errors.iter().map(|error| model::with_causes(error)).collect();
        Ok(Self { links, error_messages, unresolved })
    }

    pub(super) fn has_unresolved(&self) -> bool {
        self.unresolved
    }
}

/// The initial state passed to the heartbeat thread.
pub(super) struct Start {
    pub(super) identity: Identity,
    pub(super) conf: Conf,
    pub(super) keyring: Keyring,
    pub(super) host_name: NodeName,
    pub(super) votes: Option<crate::core::VoteMemory>,
    pub(super) addresses: Addresses,
    pub(super) links: Links,
    pub(super) shared: Arc<Shared>,
    pub(super) woken: UnixStream,
    /// A channel that is signaled once the first status is published.
    pub(super) ready: Sender<()>,
}

/// The sources other than the links that have something to read.
struct Readiness {
    commands: bool,
    neighbors: bool,
}

struct Thread<Tell> {
    identity: Identity,
    host_name: NodeName,
    /// The source address of the packet being processed.
    sender: Option<SocketAddr>,
    conf: Conf,
    addresses: Addresses,
    links: BTreeMap<LinkId, Link>,
    /// Watches for reconnected network cables. `None` if its netlink socket could not be opened.
    neighbors: Option<Neighbors>,
    sealer: Sealer,
    opener: Opener,
    group: Group,
    shared: Arc<Shared>,
    real_time: bool,
    /// The view that has the quorum device's vote, and the time at which the vote ends.
    device_lease: Option<(u64, Monotonic)>,
    stuck: bool,
    /// The total time for which this thread has been paused since the controller last made
    /// progress. It is added to the controller's timeout.
    stuck_grace_ms: u64,
    alive_ms: u64,
    /// The time without progress after which the controller counts as hung.
    controller_timeout_ms: u64,
    /// The time at which this thread last read the clock.
    seen_at: Monotonic,
    /// `true` if a heartbeat was sent since the thread woke. The status may then have changed.
    has_sent: bool,
    left: bool,
    stop: bool,
    notify: Tell,
    effects: Vec<Effect>,
    payload: Vec<u8>,
    buffer: Vec<u8>,
}

/// Runs the heartbeat loop until the node has left the cluster or the handle is dropped.
pub(super) fn run(start: Start, inbox: &Inbox, notify: impl FnMut(Notice)) {
    let real_time = realtime::make_real_time();
    realtime::lock_memory();
    let Start {
        identity,
        conf,
        keyring,
        host_name,
        votes,
        addresses,
        links,
        shared,
        mut woken,
        ready,
    } = start;
    let Links { links, error_messages, unresolved: _ } = links;
    let default_ms = default_token_ms(real_time, is_virtual_machine());
    let now = Monotonic(shared.now_ms());
    let group_conf = GroupConf::new(&conf, default_ms, identity.node, &host_name);
    let mut group = Group::new(identity, group_conf, now);
    if let Some(votes) = votes {
        group.restore_votes(votes);
    }
    let mut thread = Thread {
        group,
        sealer: Sealer::new(&keyring, identity.node, identity.incarnation),
        opener: Opener::new(keyring),
        identity,
        host_name,
        sender: None,
        conf,
        addresses,
        links,
        neighbors: Neighbors::watch().ok(),
        shared,
        real_time,
        device_lease: None,
        stuck: false,
        stuck_grace_ms: 0,
        alive_ms: now.0,
        controller_timeout_ms: STARTUP_TIMEOUT_MS,
        seen_at: now,
        has_sent: false,
        left: false,
        stop: false,
        notify,
        effects: Vec::new(),
        payload: Vec::new(),
        buffer: vec![0; PACKET_BYTES_MAX],
    };
    thread.publish(now);
    ready.send(()).ok();
    for error_message in error_messages {
        (thread.notify)(Notice::Warning(Warning::LinkUnusable { reason: error_message }));
    }
    // Restart the timeout that detects a hung controller, so that the time spent resolving host
    // names does not count against it.
    thread.shared.alive_ms.fetch_max(now.0, Ordering::Relaxed);
    // Without any claim, the peers would take this node for an older version until it has read its
    // log, and a half would lose its quorum. An empty claim leaves the verdict to them.
    thread.handle_event(Event::Log(Box::default()));
    thread.handle_event(Event::Tick { late_ms: 0 });
    thread.serve(inbox, &mut woken);
}

impl<Tell: FnMut(Notice)> Thread<Tell> {
    /// Handles packets, commands and deadlines until the node has left or the thread must stop.
    fn serve(&mut self, inbox: &Inbox, woken: &mut UnixStream) {
        while !self.left && !self.stop {
            // Compute the deadline from the time of the last event, not from the current time. If
            // the thread was paused since that event, `late_ms` then includes the pause.
            let due = self.group.wake_at(self.seen_at);
            let ready = self.wait(self.device_lease.map_or(due, |(_, end)| due.min(end)), woken);
            self.seen_at = self.now();
            let late_ms = self.seen_at.since(due);
            // Report how late this thread woke before handling any other event. Otherwise the state
            // machine would declare its peers lost after a local pause.
            let is_due = self.seen_at >= due;
            if is_due {
                self.handle_event(Event::Tick { late_ms });
            }
            if ready.neighbors {
                self.refresh_neighbors();
            }
            self.watch_controller();
            self.receive_packets();
            let mut drained = [0; 64];
            while ready.commands && woken.read(&mut drained).is_ok_and(|count| count > 0) {}
            self.process_commands(inbox);
            self.expire_device_lease();
            self.reopen();
            if std::mem::take(&mut self.has_sent) || is_due || ready.commands {
                self.publish(self.seen_at);
            } else if let Ok(mut published) = self.shared.published.try_lock() {
                published.at_ms = self.seen_at.0;
                self.group.update_silences(self.seen_at, &mut published.status);
            }
        }
    }

    fn now(&self) -> Monotonic {
        Monotonic(self.shared.now_ms())
    }

    /// Sleeps until a packet or command arrives, or until `due`.
    fn wait(&self, due: Monotonic, woken: &UnixStream) -> Readiness {
        let elapsed = self.shared.elapsed();
        let left = Duration::from_millis(due.0).saturating_sub(elapsed);
        let sockets = self.links.values().filter_map(|link| link.socket.as_ref());
        let kernel = self.neighbors.as_ref().map(Neighbors::fd);
        let fds = [woken.as_fd()].into_iter().chain(kernel).chain(sockets.map(AsFd::as_fd));
        let mut fds: Vec<PollFd<'_>> =
            fds.map(|fd: BorrowedFd<'_>| PollFd::new(fd, PollFlags::POLLIN)).collect();
        // A signal or a bad descriptor ends the sleep early, which does no harm.
        ppoll(&mut fds, Some(TimeSpec::from_duration(left)), None).ok();
        let is_ready = |index: usize| fds.get(index).is_some_and(|fd| fd.any() != Some(false));
        Readiness { commands: is_ready(0), neighbors: kernel.is_some() && is_ready(1) }
    }

    fn handle_event(&mut self, event: Event) {
        let now = self.now();
        // Measure the time since the last clock read, because the host can be paused at any moment,
        // not only while this thread sleeps.
        let late_ms = now.since(self.seen_at);
        self.seen_at = now;
        let late_ms = if late_ms >= PAUSE_THRESHOLD_MS { late_ms } else { 0 };
        let (late_ms, event) = match event {
            Event::Tick { late_ms: overslept_ms } => (late_ms + overslept_ms, None),
            other => (late_ms, Some(other)),
        };
        self.stuck_grace_ms += late_ms;
        let is_tick = event.is_none();
        if late_ms > 0 || is_tick {
            self.group.handle(now, Event::Tick { late_ms }, &mut self.effects);
        }
        if let Some(event) = event {
            self.group.handle(now, event, &mut self.effects);
        }
        for effect in std::mem::take(&mut self.effects) {
            let notice = match effect {
                Effect::Send { link, to, heartbeat } => {
                    self.send(link, &to, &heartbeat);
                    self.has_sent = true;
                    continue;
                }
                Effect::AnswerUnlisted { link, heartbeat } => {
                    let to: Vec<SocketAddr> = self.sender.into_iter().collect();
                    self.send_to(link, &to, &heartbeat);
                    continue;
                }
                Effect::View(view) => Notice::View(view),
                Effect::MemberRestarted { node, incarnation } => {
                    Notice::MemberRestarted { node, incarnation }
                }
                Effect::Peer { node, change } => Notice::Peer { node, change },
                Effect::LinkChange { node, link, up } => Notice::LinkChange { node, link, up },
                Effect::AskDevice(question) => Notice::AskDevice(question),
                Effect::SmallestQuorum(nodes) => Notice::SmallestQuorum(nodes),
                Effect::StartsAlone(value) => Notice::StartsAlone(value),
                Effect::KeepVotes(memory) => Notice::KeepVotes(memory),
                Effect::EvenSplit(rule) => Notice::EvenSplit(rule),
                Effect::Listen { ms } => Notice::Listen { ms },
                Effect::HoldFencing { ms } => Notice::HoldFencing { ms },
                Effect::AwaitToken { ms } => Notice::AwaitToken { ms },
                Effect::Warning(warning) => Notice::Warning(warning),
                Effect::Left => {
                    self.left = true;
                    Notice::Left
                }
            };
            // Publish first, so that the receiver of the notice sees an up-to-date status.
            self.publish(now);
            (self.notify)(notice);
        }
    }

    /// Publishes the status. Skips the update if a reader holds the lock, because the next
    /// heartbeat publishes again.
    fn publish(&self, now: Monotonic) {
        if let Ok(mut published) = self.shared.published.try_lock() {
            published.at_ms = now.0;
            published.status = self.group.status(now);
            published.longer_tokens = self.group.longer_tokens();
            published.status.real_time = self.real_time;
            let error_messages = self.links.values().filter_map(|link| link.error_message.clone());
            published.warnings = self.group.warnings(now);
            published
                .warnings
                .extend(error_messages.map(|reason| Warning::LinkUnusable { reason }));
            published.addresses.clone_from(&self.addresses);
        }
    }

    fn send(&mut self, link: LinkId, to: &[NodeId], heartbeat: &Heartbeat) {
        let address = |node| self.addresses.get(node)?.get(&link).copied();
        let to: Vec<SocketAddr> = to.iter().filter_map(address).collect();
        self.send_to(link, &to, heartbeat);
    }

    fn send_to(&mut self, link: LinkId, to: &[SocketAddr], heartbeat: &Heartbeat) {
        let Some(socket) = self.links.get(&link).and_then(|link| link.socket.as_ref()) else {
            return;
        };
        self.payload.clear();
        heartbeat.encode(&mut self.payload);
        let packet = self.sealer.seal(link, &self.payload);
        for address in to {
            // Treat a send error like packet loss, which the peer detects.
            drop(socket.send_to(&packet, address));
        }
    }

    fn refresh_neighbors(&mut self) {
        if let Some(neighbors) = &mut self.neighbors {
            let peers = self.addresses.values().flat_map(BTreeMap::values).map(SocketAddr::ip);
            neighbors.refresh(peers);
        }
    }

    /// Receives and processes the pending packets on all links.
    fn receive_packets(&mut self) {
        let links: Vec<LinkId> = self.links.keys().copied().collect();
        for link in links {
            for _ in 0..PACKETS_PER_ITERATION {
                let mut buffer = std::mem::take(&mut self.buffer);
                buffer.resize(PACKET_BYTES_MAX, 0);
                let socket = self.links.get(&link).and_then(|link| link.socket.as_ref());
                let received = socket.map(|socket| socket.recv_from(&mut buffer));
                let event = match received {
                    Some(Ok((bytes, from))) => {
                        self.sender = Some(from);
                        self.open(link, &mut buffer[..bytes], from)
                    }
                    Some(Err(error)) if error.kind() == io::ErrorKind::Interrupted => None,
                    // Stop reading this link: it has no more packets, no socket, or an error that
                    // clears when the interface comes back.
                    Some(Err(_)) | None => {
                        self.buffer = buffer;
                        break;
                    }
                };
                self.buffer = buffer;
                if let Some(event) = event {
                    self.handle_event(event);
                }
            }
        }
    }

    fn open(&mut self, link: LinkId, packet: &mut [u8], from: SocketAddr) -> Option<Event> {
        if packet.len() < SEAL_BYTES {
            return None;
        }
        match self.opener.open(packet) {
            Ok(opened) => {
                let mut heartbeat = Heartbeat::decode(opened.payload).ok()?;
                heartbeat.key = opened.key;
                let honest = (opened.sender, opened.incarnation, opened.link)
                    == (heartbeat.from, heartbeat.incarnation, link);
                honest.then(|| Event::HeartbeatReceived { link, heartbeat: Box::new(heartbeat) })
            }
            Err(Refused::Foreign | Refused::Replayed) => None,
            Err(Refused::Unreadable { claims, why }) => {
                // Report a packet with another cluster's name only if it comes from the claimed
                // node's address, because another cluster may use the same node IDs.
                let known = self.addresses.get(&claims).into_iter().flat_map(BTreeMap::values);
                let is_ours = known.map(SocketAddr::ip).any(|address| address == from.ip());
                (is_ours || why != Unreadable::OtherCluster).then(|| Event::Unreadable {
                    address: from.ip().to_string(),
                    claims: Some(claims),
                    why,
                })
            }
        }
    }

    fn device_answered(&mut self, mut answer: DeviceAnswer, lease_end: Option<Duration>) {
        let end = lease_end.map(|uptime| uptime.saturating_sub(self.shared.began).as_millis());
        let end = end.map(|ms| Monotonic(u64::try_from(ms).unwrap_or(u64::MAX)));
        self.device_lease = end.map(|end| (answer.view, end));
        if end.is_some_and(|end| end <= self.now()) {
            (self.device_lease, answer.vote) = (None, DeviceVote::Unreachable);
        }
        self.handle_event(Event::Device(answer));
    }

    fn expire_device_lease(&mut self) {
        let now = self.now();
        if let Some((view, _)) = self.device_lease.take_if(|(_, end)| *end <= now) {
            self.handle_event(Event::Device(DeviceAnswer { view, vote: DeviceVote::Unreachable }));
        }
    }

    /// Stops the heartbeats while the controller's loop hangs.
    fn watch_controller(&mut self) {
        let alive_ms = self.shared.alive_ms.load(Ordering::Relaxed);
        if alive_ms != self.alive_ms {
            self.alive_ms = alive_ms;
            // Do not count the time since the controller's latest progress report against it,
            // because the whole host may have been paused right after that report.
            self.stuck_grace_ms = self.seen_at.0.saturating_sub(alive_ms);
            self.controller_timeout_ms = STUCK_MS;
        }
        let silent_ms = self.seen_at.0.saturating_sub(alive_ms);
        let stuck = silent_ms > self.controller_timeout_ms + self.stuck_grace_ms;
        if stuck != self.stuck {
            self.stuck = stuck;
            if stuck {
                (self.notify)(Notice::Warning(Warning::ControllerHung { ms: silent_ms }));
            }
            (self.notify)(Notice::Stuck(stuck));
            self.handle_event(Event::Stuck(stuck));
        }
    }

    fn process_commands(&mut self, inbox: &Inbox) {
        loop {
            match inbox.try_recv() {
                Ok(Command::Reload(conf, addresses)) => self.reload(*conf, addresses),
                Ok(Command::Resolved(number, addresses)) => {
                    if number == self.shared.configuration.load(Ordering::Acquire) {
                        self.set_addresses(addresses);
                    }
                }
                Ok(Command::Leave) => self.handle_event(Event::LeaveRequested),
                Ok(Command::WaitForAllSatisfied) => self.handle_event(Event::WaitForAllSatisfied),
                Ok(Command::Restarted) => self.handle_event(Event::Restarted),
                Ok(Command::WasAlone) => self.handle_event(Event::WasAlone),
                Ok(Command::Log(claim)) => self.handle_event(Event::Log(claim)),
                Ok(Command::Device(answer, end)) => self.device_answered(answer, end),
                Ok(Command::ExpectedVotes(votes)) => self.handle_event(Event::ExpectedVotes(votes)),
                Ok(Command::ServesWithoutQuorum(serves)) => {
                    self.handle_event(Event::ServesWithoutQuorum(serves));
                }
                Ok(Command::TokenLimit(limit_ms)) => self.handle_event(Event::TokenLimit(limit_ms)),
                Ok(Command::Keys(keyring, confirm)) => {
                    self.sealer.rekey(&keyring);
                    self.opener.set_keyring(*keyring);
                    confirm();
                }
                Ok(Command::Stop) | Err(TryRecvError::Disconnected) => {
                    self.stop = true;
                    return;
                }
                Err(TryRecvError::Empty) => return,
            }
        }
    }

    fn reload(&mut self, conf: Conf, addresses: Addresses) {
        let default_ms = default_token_ms(self.real_time, is_virtual_machine());
        let me = self.identity.node;
        let group_conf = GroupConf::new(&conf, default_ms, me, &self.host_name);
        if conf.nodes.contains_key(&self.identity.node) {
            self.conf = conf;
        }
        self.set_addresses(addresses);
        self.handle_event(Event::ConfChanged(Box::new(group_conf)));
    }

    /// Applies new addresses. Local links whose address changed are closed, to be reopened later.
    fn set_addresses(&mut self, mut addresses: Addresses) {
        let me = self.identity.node;
        if let (false, Some(own)) = (addresses.contains_key(&me), self.addresses.remove(&me)) {
            addresses.insert(me, own);
        }
        self.addresses = addresses;
        let own = self.addresses.get(&me).cloned().unwrap_or_default();
        self.links.retain(|link, state| own.get(link) == Some(&state.local));
        for (link, local) in own {
            let fresh =
                || Link { local, socket: None, error_message: None, tried_at: Monotonic(0) };
            self.links.entry(link).or_insert_with(fresh);
        }
    }

    /// Tries to open the links that are not open.
    fn reopen(&mut self) {
        let now = self.now();
        for (link, state) in &mut self.links {
            let first = state.tried_at == Monotonic(0);
            if state.socket.is_some() || (!first && now.since(state.tried_at) < REOPEN_MS) {
                continue;
            }
            state.tried_at = now;
            let Some(node) = self.conf.nodes.get(&self.identity.node) else { continue };
            match sockets::open(&self.conf, node, *link, state.local) {
                Ok(socket) => (state.socket, state.error_message) = (Some(socket), None),
                Err(error) => {
                    let error_message = model::with_causes(&error);
                    if first {
                        (self.notify)(Notice::Warning(Warning::LinkUnusable {
                            reason: error_message.clone(),
                        }));
                    }
                    state.error_message = Some(error_message);
                }
            }
        }
    }
}
