//! The heartbeat thread, which performs the I/O for the membership state machine.
//!
//! The thread uses real-time scheduling if permitted. It uses only UDP sockets and a clock, and
//! never waits for the disk, the logger or a long-held lock. It reports changes through a callback
//! that must not block.

mod keys;
mod neighbors;
mod realtime;
mod silence;
mod sockets;
mod staged;
mod thread;

use model::group::LinkId;
use std::io::Write;
use std::net::SocketAddr;
use std::os::unix::net::UnixStream;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use model::quorum_device::{DeviceAnswer, DeviceQuestion};
use model::{Incarnation, NodeId, NodeName, View};
use nix::time::ClockId;

pub use keys::{
    KeyError, change_file, cluster_key, is_other_than_default, key_file, key_socket,
    read_change_record, read_keys,
};
pub use realtime::{
    TOKEN_MS_CONSERVATIVE, TOKEN_MS_REAL_TIME, default_token_ms, is_virtual_machine,
};
pub use silence::Silence;
pub use sockets::{Addresses, LinkError, resolve};
pub use staged::{
    StagedFile, StagedStep, StagingError, discard_staged_keys, remove_unused_keys, sync_keys,
};

use crate::core::VoteMemory;
use crate::core::log_claim::LogClaim;
use crate::core::{Identity, PeerChange, Warning};
use crate::seal::Keyring;
use corosync_conf::Conf;
use model::group::GroupStatus;

/// The interval between attempts to resolve host names that failed to resolve.
const RESOLVE_RETRY_INTERVAL: Duration = Duration::from_secs(10);

/// The configuration of the heartbeat thread.
#[derive(Clone, Debug)]
pub struct Config {
    /// The local node's identity.
    pub identity: Identity,
    /// The validated corosync.conf.
    pub conf: Conf,
    /// The cluster's keys.
    pub keyring: Keyring,
    /// The local node's name if corosync.conf gives it none.
    pub host_name: NodeName,
    /// The votes of a previous daemon that had quorum a moment ago.
    pub votes: Option<VoteMemory>,
}

/// A notification from the heartbeat thread.
#[derive(Clone, Debug, PartialEq)]
pub enum Notice {
    /// This membership is now in effect. See [`crate::core::Effect::View`].
    View(View),
    /// A member's node daemon restarted within the token timeout, without a reboot.
    MemberRestarted {
        node: NodeId,
        /// Identifies the new run of the member's node daemon.
        incarnation: Incarnation,
    },
    /// This node gained or lost contact with a peer.
    Peer { node: NodeId, change: PeerChange },
    /// A link to a node went down or came back.
    LinkChange {
        node: NodeId,
        link: LinkId,
        /// `true` if heartbeats arrive on the link.
        up: bool,
    },
    /// This node must not fence its peers or continue without them for a while. See
    /// [`crate::core::Effect::Listen`].
    Listen {
        /// The duration in milliseconds.
        ms: u64,
    },
    /// See [`crate::core::Effect::HoldFencing`].
    HoldFencing { ms: u64 },
    /// See [`crate::core::Effect::AwaitToken`].
    AwaitToken { ms: u64 },
    /// See [`crate::core::Effect::AskDevice`].
    AskDevice(DeviceQuestion),
    /// See [`crate::core::Effect::KeepVotes`].
    KeepVotes(Option<VoteMemory>),
    /// See [`crate::core::Effect::SmallestQuorum`].
    SmallestQuorum(Option<usize>),
    /// See [`crate::core::Effect::StartsAlone`].
    StartsAlone(bool),
    /// See [`crate::core::Effect::EvenSplit`].
    EvenSplit(crate::core::quorum::EvenSplit),
    /// The heartbeats have stopped because the controller's loop reports no progress (`true`), or
    /// they resume.
    Stuck(bool),
    /// A warning for the administrator.
    Warning(Warning),
    /// This node has finished leaving the cluster, and the thread is exiting.
    Left,
}

/// An error while starting the heartbeat thread.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// This node is not in the nodelist.
    #[error(
        "node {node} is not in the nodelist of {file}; run 'pcs cluster sync' on a node that is, \
         or 'pcs cluster node add'"
    )]
    NotListed {
        node: NodeId,
        /// The path of corosync.conf.
        file: String,
    },
    /// None of this node's links can be used.
    #[error(transparent)]
    Link(#[from] LinkError),
    /// The thread or its wake-up socket could not be created.
    #[error("cannot start the heartbeat thread")]
    Thread(#[source] std::io::Error),
}

enum Command {
    Reload(Box<Conf>, Addresses),
    /// Newly resolved addresses, tagged with the reload count of the corosync.conf that they were
    /// resolved for.
    Resolved(u64, Addresses),
    Leave,
    WaitForAllSatisfied,
    Restarted,
    WasAlone,
    Log(Box<LogClaim>),
    Device(DeviceAnswer, Option<Duration>),
    ExpectedVotes(u32),
    ServesWithoutQuorum(bool),
    TokenLimit(Option<u64>),
    /// New keys, and a function to call once they apply.
    Keys(Box<Keyring>, Box<dyn FnOnce() + Send>),
    Stop,
}

/// A handle to the heartbeat thread. Dropping it stops the thread without a clean leave, so peers
/// declare this node lost.
#[derive(Debug)]
pub struct Handle {
    commands: Sender<Command>,
    wake: UnixStream,
    shared: Arc<Shared>,
    thread: Option<std::thread::JoinHandle<()>>,
    /// The newest corosync.conf.
    conf: Mutex<Conf>,
}

/// The state shared between the heartbeat thread and its handle.
#[derive(Debug)]
struct Shared {
    /// The host's uptime when the thread was started.
    began: Duration,
    /// The time of the controller loop's last iteration, in milliseconds since `began`.
    alive_ms: AtomicU64,
    /// The number of configuration reloads, used to discard addresses resolved for an older
    /// configuration.
    configuration: AtomicU64,
    published: Mutex<Published>,
}

#[derive(Clone, Debug, Default)]
struct Published {
    /// The time at which the heartbeat thread stored this status, in milliseconds since
    /// `Shared::began`.
    at_ms: u64,
    status: GroupStatus,
    longer_tokens: std::collections::BTreeMap<NodeId, u64>,
    warnings: Vec<Warning>,
    addresses: Addresses,
}

/// Returns the time since the boot. Unlike `Instant`, it includes the time in which the host was suspended.
fn uptime() -> Duration {
    ClockId::CLOCK_BOOTTIME.now().expect("Linux has CLOCK_BOOTTIME").into()
}

impl Shared {
    fn elapsed(&self) -> Duration {
        uptime().saturating_sub(self.began)
    }

    fn now_ms(&self) -> u64 {
        u64::try_from(self.elapsed().as_millis()).unwrap_or(u64::MAX)
    }
}

/// Starts the heartbeat thread and waits until it is running. `notify` is called on that thread and
/// must not block.
pub fn spawn(
    config: Config,
    notify: impl FnMut(Notice) + Send + 'static,
) -> Result<Handle, StartError> {
    let Config { identity, conf, keyring, host_name, votes } = config;
    if !conf.nodes.contains_key(&identity.node) {
        return Err(StartError::NotListed { node: identity.node, file: conf.file });
    }
    let (addresses, failed) = sockets::resolve(&conf);
    let known = addresses.clone();
    let (wake, woken) = UnixStream::pair().map_err(StartError::Thread)?;
    for end in [&wake, &woken] {
        end.set_nonblocking(true).map_err(StartError::Thread)?;
    }
    let shared = Arc::new(Shared {
        began: uptime(),
        alive_ms: AtomicU64::new(0),
        configuration: AtomicU64::new(0),
        published: Mutex::default(),
    });
    let links = thread::Links::open(&conf, identity.node, &addresses, failed)?;
    let has_unresolved = links.has_unresolved();
    let read = conf.clone();
    let (commands, inbox) = channel();
    let (ready, is_ready) = channel();
    let thread = {
        let shared = Arc::clone(&shared);
        let start = thread::Start {
            identity,
            conf,
            keyring,
            host_name,
            votes,
            addresses,
            links,
            shared,
            woken,
            ready,
        };
        std::thread::Builder::new()
            .name("heartbeat".into())
            .spawn(move || thread::run(start, &inbox, notify))
            .map_err(StartError::Thread)?
    };
    let handle =
        Handle { commands, wake, shared, thread: Some(thread), conf: Mutex::new(read.clone()) };
    // Wait until the thread has published its first status, because the token timeout depends on
    // whether it gets real-time scheduling. If the thread dies here, the caller notices that no
    // notifications arrive.
    is_ready.recv().ok();
    if has_unresolved {
        handle.keep_resolving(read, known);
    }
    Ok(handle)
}

/// Queues a command and wakes the thread. If the thread has exited, the command no longer matters.
fn send(commands: &Sender<Command>, mut wake: &UnixStream, command: Command) {
    if commands.send(command).is_ok() {
        // Ignore write errors, because a full socket buffer means that a wake-up is already
        // pending.
        drop(wake.write(&[0]));
    }
}

impl Handle {
    /// Records that the controller's loop is making progress.
    ///
    /// Heartbeats stop if this is not called for five seconds, because a node with a hung
    /// controller must not keep its resources. The limit before the first call is one minute.
    pub fn alive(&self) {
        self.shared.alive_ms.store(self.shared.now_ms(), Ordering::Relaxed);
    }

    /// Applies a new corosync.conf. Returns the addresses of all nodes.
    ///
    /// `found` is the result of [`resolve`] for `conf`. Resolving can be slow, so the caller does
    /// it beforehand. A name that failed to resolve keeps its previous address.
    pub fn reload(&self, conf: Conf, found: (Addresses, Vec<LinkError>)) -> Addresses {
        let (mut addresses, failed) = found;
        let mut before = self.conf.lock().unwrap_or_else(PoisonError::into_inner);
        {
            let published = self.shared.published.lock().unwrap_or_else(PoisonError::into_inner);
            sockets::keep_known(&mut addresses, &conf, &before, &published.addresses);
        }
        before.clone_from(&conf);
        self.shared.configuration.fetch_add(1, Ordering::AcqRel);
        self.send(Command::Reload(Box::new(conf.clone()), addresses.clone()));
        if !failed.is_empty() {
            self.keep_resolving(conf, addresses.clone());
        }
        addresses
    }

    /// Replaces the keys. The heartbeat thread calls `confirm` once they apply, so that function must
    /// not block.
    pub fn set_keys(&self, keyring: Keyring, confirm: impl FnOnce() + Send + 'static) {
        self.send(Command::Keys(Box::new(keyring), Box::new(confirm)));
    }

    /// Starts a clean leave. [`Notice::Left`] follows within half a second.
    pub fn leave(&self) {
        self.send(Command::Leave);
    }

    /// Stops `wait_for_all` from blocking quorum, even though not all nodes have been seen.
    pub fn wait_for_all_satisfied(&self) {
        self.send(Command::WaitForAllSatisfied);
    }

    /// Reports that the previous daemon had quorum a moment ago.
    pub fn restarted(&self) {
        self.send(Command::Restarted);
    }

    /// Reports that the previous daemon had that quorum as the only member.
    pub fn was_alone(&self) {
        self.send(Command::WasAlone);
    }

    /// Reports what this node knows about the replicated log.
    pub fn log_changed(&self, claim: Box<LogClaim>) {
        self.send(Command::Log(claim));
    }

    /// Returns a function with which another thread reports the votes of the quorum device.
    ///
    /// The second argument is the host's uptime at which a granted vote ends. The heartbeat thread
    /// enforces it, because the other thread has no real-time scheduling and may be starved.
    pub fn device_answers(
        &self,
    ) -> std::io::Result<impl Fn(DeviceAnswer, Option<Duration>) + Send + use<>> {
        let (commands, wake) = (self.commands.clone(), self.wake.try_clone()?);
        Ok(move |answer, end| send(&commands, &wake, Command::Device(answer, end)))
    }

    /// Overrides the expected votes until corosync.conf next changes them.
    pub fn expected_votes(&self, votes: u32) {
        self.send(Command::ExpectedVotes(votes));
    }

    /// Sets whether a partition without quorum may keep running its resources. If so, flapping
    /// peers are readmitted without the usual delay.
    pub fn serves_without_quorum(&self, serves: bool) {
        self.send(Command::ServesWithoutQuorum(serves));
    }

    /// See [`crate::core::Event::TokenLimit`].
    pub fn limit_token(&self, limit_ms: Option<u64>) {
        self.send(Command::TokenLimit(limit_ms));
    }

    /// Returns the warnings that currently apply.
    pub fn warnings(&self) -> Vec<Warning> {
        self.shared.published.lock().unwrap_or_else(PoisonError::into_inner).warnings.clone()
    }

    /// Returns the most recently published membership status, with host names replaced by their
    /// resolved addresses.
    pub fn snapshot(&self) -> GroupStatus {
        let published = self.shared.published.lock().unwrap_or_else(PoisonError::into_inner);
        let mut status = published.status.clone();
        for node in &mut status.nodes {
            let Some(known) = published.addresses.get(&node.id) else { continue };
            for link in &mut node.links {
                if let Some(address) = known.get(&link.link) {
                    link.address = address.ip().to_string();
                }
            }
        }
        status
    }

    /// Returns how long the members of the current view have been silent.
    pub fn silence(&self) -> Option<Silence> {
        let published = self.shared.published.lock().unwrap_or_else(PoisonError::into_inner);
        let age_ms = self.shared.now_ms().saturating_sub(published.at_ms);
        Silence::of(&published.status, &published.longer_tokens, age_ms)
    }

    /// Returns the token timeout in milliseconds. A peer that is silent for this long counts as
    /// lost.
    pub fn token_ms(&self) -> u64 {
        let published = self.shared.published.lock().unwrap_or_else(PoisonError::into_inner);
        published.status.token_ms
    }

    /// Returns a node's addresses, with working links first.
    pub fn addresses(&self, node: NodeId) -> Vec<SocketAddr> {
        let published = self.shared.published.lock().unwrap_or_else(PoisonError::into_inner);
        let Some(known) = published.addresses.get(&node) else { return Vec::new() };
        let status = published.status.node(node.0);
        let is_up = |link: &LinkId| {
            status.is_some_and(|status| status.links.iter().any(|l| l.link == *link && l.up))
        };
        let mut found: Vec<(bool, LinkId, SocketAddr)> =
            known.iter().map(|(link, address)| (!is_up(link), *link, *address)).collect();
        found.sort_unstable();
        found.into_iter().map(|(_, _, address)| address).collect()
    }

    /// Waits for the heartbeat thread to exit. Call this after `leave`.
    pub fn join(mut self) {
        if let Some(thread) = self.thread.take() {
            // Ignore the result, because the thread has already reported any panic.
            drop(thread.join());
        }
    }

    fn send(&self, command: Command) {
        send(&self.commands, &self.wake, command);
    }

    /// Retries unresolved names until all resolve or the configuration changes. Uses a separate
    /// thread because the resolver may hang.
    fn keep_resolving(&self, conf: Conf, mut known: Addresses) {
        let (commands, shared) = (self.commands.clone(), Arc::clone(&self.shared));
        let Ok(wake) = self.wake.try_clone() else { return };
        let number = shared.configuration.load(Ordering::Acquire);
        let resolver = move || {
            let (_never, wait) = channel::<()>();
            loop {
                wait.recv_timeout(RESOLVE_RETRY_INTERVAL).ok();
                let (mut addresses, failed) = sockets::resolve(&conf);
                sockets::keep_known(&mut addresses, &conf, &conf, &known);
                known.clone_from(&addresses);
                let is_over = shared.configuration.load(Ordering::Acquire) != number;
                if is_over || commands.send(Command::Resolved(number, addresses)).is_err() {
                    return;
                }
                drop((&wake).write(&[0]));
                if failed.is_empty() {
                    return;
                }
            }
        };
        // If the thread cannot be spawned, the names are retried at the next reload.
        drop(std::thread::Builder::new().name("resolver".into()).spawn(resolver));
    }
}

impl Drop for Handle {
    fn drop(&mut self) {
        self.send(Command::Stop);
    }
}

type Inbox = Receiver<Command>;

#[cfg(test)]
mod tests;
