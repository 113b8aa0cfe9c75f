//! The heartbeat thread: the shell around the group.
//!
//! A thread of its own, with real-time scheduling where that is allowed, that touches nothing but
//! UDP sockets and a clock: no disk, no log, no lock that anybody holds for long. What it learns it
//! tells through a function given at the start, which must not block (a channel's `send`).

mod keys;
mod neighbors;
mod realtime;
mod silence;
mod sockets;
mod thread;

use model::group::LinkId;
use std::io::Write;
use std::net::SocketAddr;
use std::os::unix::net::UnixStream;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use model::{Incarnation, NodeId, NodeName, View};
use nix::time::ClockId;

pub use keys::{KeyError, cluster_key, is_other_than_default};
pub use realtime::{TOKEN_MS_ELSE, TOKEN_MS_REAL_TIME, default_token_ms, sees_hypervisor};
pub use silence::Silence;
pub use sockets::{Addresses, LinkError, resolve};

use crate::core::{Identity, PeerChange, Warning};
use crate::seal::AuthKey;
use corosync_conf::Conf;
use model::group::GroupStatus;

/// How often names that had no address are tried again.
const RESOLVE_AGAIN: Duration = Duration::from_secs(10);

/// What the thread is started with.
#[derive(Clone, Debug)]
pub struct Config {
    /// Who this node is.
    pub identity: Identity,
    /// The checked corosync.conf.
    pub conf: Conf,
    /// The cluster's key.
    pub key: AuthKey,
    /// What this node is called where the file gives it no name.
    pub host_name: NodeName,
}

/// What the thread tells.
#[derive(Clone, Debug, PartialEq)]
pub enum Notice {
    /// This view holds from now on; see [`crate::core::Effect::View`].
    View(View),
    /// A member's node daemon started again in the same boot, in time.
    MemberRestarted {
        /// The member.
        node: NodeId,
        /// Its new incarnation.
        incarnation: Incarnation,
    },
    /// A node came or went, as seen from here.
    Peer {
        /// The node.
        node: NodeId,
        /// What happened to it.
        change: PeerChange,
    },
    /// A link to a node went down or came back.
    LinkChange {
        /// The node.
        node: NodeId,
        /// The link.
        link: LinkId,
        /// Whether heartbeats come in on it.
        up: bool,
    },
    /// This node must not judge its peers for a while; see [`crate::core::Effect::Listen`].
    Listen {
        /// The time in milliseconds.
        ms: u64,
    },
    /// Somebody should look at this.
    Warning(Warning),
    /// Somebody should look at this: a link of this node, a name without an address.
    Trouble(String),
    /// The others know that this node leaves; the thread has ended.
    Left,
}

/// Why the thread did not start.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The nodelist does not have this node.
    #[error(
        "node {node} is not in the nodelist of {file}; run 'pcs cluster sync' on a node that is, \
         or 'pcs cluster node add'"
    )]
    NotListed {
        /// The number.
        node: NodeId,
        /// The file.
        file: String,
    },
    /// None of this node's links can be used.
    #[error(transparent)]
    Link(#[from] LinkError),
    /// The system gave no thread or no pipe.
    #[error("cannot start the heartbeat thread")]
    Thread(#[source] std::io::Error),
}

enum Command {
    Reload(Box<Conf>, Addresses, Option<AuthKey>),
    /// For the configuration with this number.
    Resolved(u64, Addresses),
    Leave,
    WaitForAllSatisfied,
    HoldsTieBreaker(bool),
    ExpectedVotes(u32),
    ServesWithoutQuorum(bool),
    DropPreviousKey,
    Stop,
}

/// The running thread. Dropping it ends the thread without a leave: the others will miss it.
#[derive(Debug)]
pub struct Handle {
    commands: Sender<Command>,
    wake: UnixStream,
    shared: Arc<Shared>,
    thread: Option<std::thread::JoinHandle<()>>,
    /// The newest corosync.conf.
    conf: Mutex<Conf>,
}

/// What the thread and its owner both look at.
#[derive(Debug)]
struct Shared {
    /// The host's uptime at the start.
    began: Duration,
    /// When the controller's loop last went round, in milliseconds since `began`.
    alive_ms: AtomicU64,
    /// Counts the configurations: addresses found for an older one are out of date.
    configuration: AtomicU64,
    published: Mutex<Published>,
}

#[derive(Clone, Debug, Default)]
struct Published {
    /// When, in milliseconds since `began`.
    at_ms: u64,
    status: GroupStatus,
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

/// Starts the heartbeats and returns once the thread runs. `tell` is called on the thread and must
/// not block.
pub fn spawn(
    config: Config,
    tell: impl FnMut(Notice) + Send + 'static,
) -> Result<Handle, StartError> {
    let Config { identity, conf, key, host_name } = config;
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
            key,
            host_name,
            addresses,
            links,
            shared,
            woken,
            ready,
        };
        std::thread::Builder::new()
            .name("heartbeat".into())
            .spawn(move || thread::run(start, &inbox, tell))
            .map_err(StartError::Thread)?
    };
    let handle =
        Handle { commands, wake, shared, thread: Some(thread), conf: Mutex::new(read.clone()) };
    // The token depends on whether the thread gets real-time scheduling; nobody shall see a status
    // without it. A thread that dies here is seen at its first missing notice.
    is_ready.recv().ok();
    if has_unresolved {
        handle.keep_resolving(read, known);
    }
    Ok(handle)
}

impl Handle {
    /// Notes that the controller's loop goes round; without it for five seconds no heartbeat is
    /// sent, since a node whose controller hangs must not hold its resources. Before the first note it has a
    /// minute.
    pub fn alive(&self) {
        self.shared.alive_ms.store(self.shared.now_ms(), Ordering::Relaxed);
    }

    /// Takes a changed corosync.conf, and a changed key where there is one; the key before stays
    /// good for opening until [`Handle::drop_previous_key`]. `found` is what [`resolve`] says of the file; it
    /// may have taken a while, so the caller does not do it where others wait. Returns where every node is
    /// now: a name that was not found keeps its address.
    pub fn reload(
        &self,
        conf: Conf,
        found: (Addresses, Vec<LinkError>),
        key: Option<AuthKey>,
    ) -> Addresses {
        let (mut addresses, failed) = found;
        let mut before = self.conf.lock().unwrap_or_else(PoisonError::into_inner);
        {
            let published = self.shared.published.lock().unwrap_or_else(PoisonError::into_inner);
            sockets::keep_known(&mut addresses, &conf, &before, &published.addresses);
        }
        before.clone_from(&conf);
        self.shared.configuration.fetch_add(1, Ordering::AcqRel);
        self.send(Command::Reload(Box::new(conf.clone()), addresses.clone(), key));
        if !failed.is_empty() {
            self.keep_resolving(conf, addresses.clone());
        }
        addresses
    }

    /// Opens nothing any more that was sealed with the key before the current one.
    pub fn drop_previous_key(&self) {
        self.send(Command::DropPreviousKey);
    }

    /// Leaves in order; [`Notice::Left`] comes when the others know, within half a second.
    pub fn leave(&self) {
        self.send(Command::Leave);
    }

    /// There is nobody to wait for, says the log or an operator.
    pub fn wait_for_all_satisfied(&self) {
        self.send(Command::WaitForAllSatisfied);
    }

    /// Passes the tie breaker of a pair to this node, or takes it back.
    pub fn holds_tie_breaker(&self, holds: bool) {
        self.send(Command::HoldsTieBreaker(holds));
    }

    /// Sets the votes expected until the next change of corosync.conf.
    pub fn expected_votes(&self, votes: u32) {
        self.send(Command::ExpectedVotes(votes));
    }

    /// Tells whether the configuration lets a side without quorum keep its resources: then nodes
    /// that find each other again must not wait.
    pub fn serves_without_quorum(&self, serves: bool) {
        self.send(Command::ServesWithoutQuorum(serves));
    }

    /// Returns the group as it was at the last beat or change, with the addresses that are in use
    /// where corosync.conf has names.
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

    /// Returns how long the members of the view that holds have been silent.
    pub fn silence(&self) -> Option<Silence> {
        let published = self.shared.published.lock().unwrap_or_else(PoisonError::into_inner);
        let age_ms = self.shared.now_ms().saturating_sub(published.at_ms);
        Silence::of(&published.status, age_ms)
    }

    /// Returns the silence in milliseconds after which a peer counts as lost.
    pub fn token_ms(&self) -> u64 {
        let published = self.shared.published.lock().unwrap_or_else(PoisonError::into_inner);
        published.status.token_ms
    }

    /// Returns a node's addresses, those of live links first.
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

    /// Waits until the thread has ended after a leave.
    pub fn join(mut self) {
        if let Some(thread) = self.thread.take() {
            // A panic there was told by the thread itself.
            drop(thread.join());
        }
    }

    fn send(&self, command: Command) {
        // A thread that has ended needs no commands.
        if self.commands.send(command).is_ok() {
            // A full pipe wakes the thread as well.
            drop((&self.wake).write(&[0]));
        }
    }

    /// Tries names that were not found again until all are, on a thread of its own since a resolver may
    /// hang. It ends with its configuration.
    fn keep_resolving(&self, conf: Conf, mut known: Addresses) {
        let (commands, shared) = (self.commands.clone(), Arc::clone(&self.shared));
        let Ok(wake) = self.wake.try_clone() else { return };
        let number = shared.configuration.load(Ordering::Acquire);
        let resolver = move || {
            let (_never, wait) = channel::<()>();
            loop {
                wait.recv_timeout(RESOLVE_AGAIN).ok();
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
        // Without a thread the names are tried at the next reload.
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
