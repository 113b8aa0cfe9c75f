//! Connects [`Refreshes`] to its clients, to other nodes and to LVM.
//!
//! Each client and each run of LVM has a thread of its own, so the worker's loop never waits.

mod clients;
mod inbox;
mod lvm;
mod lvmlockd;
#[cfg(test)]
mod tests;
mod udev;

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::os::fd::{AsFd, BorrowedFd};
use std::sync::mpsc::Sender;
use std::thread;
use std::time::{Duration, Instant};

use model::{Monotonic, NodeId, Paths};

use super::narration::{Narration, log_error};
use crate::core::link::{self, ToNode};
use crate::core::refresh::{
    Effect, Event, LOCKSPACE_PREFIX, Message, Outcome, Refresh, Refreshes, RequestId, Volume,
};
use crate::core::report::{Report, StaleVolume};
pub(crate) use clients::ask;
use inbox::{Inbox, Input, Poster, Response};
pub(crate) use lvm::sectors;

const ROOT: u32 = 0;
/// The interval at which the sizes of the volumes are read.
const MEASURE_INTERVAL: Duration = Duration::from_secs(5);

/// The refreshes of volumes with their clients.
#[derive(Debug)]
pub(super) struct Refresher {
    paths: Paths,
    core: Refreshes,
    inbox: Inbox,
    poster: Poster,
    /// The clients that wait for the end of their request.
    clients: BTreeMap<RequestId, Sender<Response>>,
    /// `None` while lvmlockd has no lockspace.
    measure_at: Option<Instant>,
    began: Instant,
}

impl Refresher {
    pub(super) fn new(paths: &Paths) -> io::Result<Self> {
        let (inbox, poster) = Inbox::open()?;
        let (paths, core, began) = (paths.clone(), Refreshes::default(), Instant::now());
        Ok(Self { paths, core, inbox, poster, clients: BTreeMap::new(), measure_at: None, began })
    }

    /// Opens the sockets and installs the udev rule. A failure must not keep locking paused, so it
    /// is only logged.
    pub(super) fn listen(&self) {
        let install = || udev::install(&self.paths, &exec::own_program()?);
        for (action, result) in [
            ("listen on refresh.sock", clients::listen(&self.paths, ROOT, self.poster.clone())),
            ("listen on the socket dlmc_sock", lvmlockd::listen(ROOT, self.poster.clone())),
            ("install a udev rule", install()),
        ] {
            if let Err(error) = result {
                tracing::warn!(
                    "cannot {action} ({error}), so lvextend on this node may not reach the other \
                     nodes; run 'lvchange --refresh' there before you grow a file system"
                );
            }
        }
    }

    /// Listens on a new `refresh.sock` if it was deleted. Returns `true` if it was.
    pub(super) fn restore_socket(&self) -> io::Result<bool> {
        if clients::socket(&self.paths).exists() {
            return Ok(false);
        }
        clients::listen(&self.paths, ROOT, self.poster.clone()).map(|()| true)
    }

    /// Queues a message of another node for the next [`Self::advance`].
    pub(super) fn receive(&self, from: NodeId, text: &str) {
        match Message::decode(text) {
            Some(message) => self.poster.post(Input::Event(Event::Received(from, message))),
            None => tracing::error!(
                "ignoring an unknown message about a volume from node {from}; upgrade this node"
            ),
        }
    }

    /// Makes [`Self::advance`] due, because a lockspace has started.
    pub(super) fn note_start(&mut self) {
        self.measure_at = Some(Instant::now());
    }

    pub(super) fn next_deadline(&self) -> Option<Instant> {
        let core = self.core.next_deadline().map(|at| self.began + Duration::from_millis(at.0));
        core.into_iter().chain(self.measure_at).min()
    }

    /// Returns the volumes that have not got their new size, as of the last [`Self::advance`].
    pub(super) fn stale(&self) -> Vec<StaleVolume> {
        self.core.stale(self.now())
    }

    fn now(&self) -> Monotonic {
        Monotonic(u64::try_from(self.began.elapsed().as_millis()).unwrap_or(u64::MAX))
    }

    /// Handles all inputs, and returns the messages for the node daemon. Call this when the
    /// descriptor is readable or the deadline has come.
    pub(super) fn advance(
        &mut self,
        me: Option<NodeId>,
        report: Report,
        narration: &Narration,
    ) -> Vec<ToNode> {
        let (now, inputs, mut effects) = (self.now(), self.inbox.take(), Vec::new());
        let is_shared = report.lockspaces.keys().any(|name| name.starts_with(LOCKSPACE_PREFIX));
        self.measure_at = is_shared.then(|| Instant::now() + MEASURE_INTERVAL);
        self.core.handle(now, Event::Lockspaces { me, report }, &mut effects);
        match if is_shared { lvm::sizes(&self.paths) } else { Ok(BTreeMap::new()) } {
            Ok(sizes) => self.core.handle(now, Event::Measured(sizes), &mut effects),
            Err(error) => tracing::debug!("cannot read the sizes of the volumes: {error}"),
        }
        for input in inputs {
            let event = match input {
                Input::Request(id, refresh, client) => {
                    self.clients.insert(id, client);
                    Event::Requested(id, refresh)
                }
                Input::Event(event) => event,
            };
            self.core.handle(now, event, &mut effects);
        }
        self.core.handle(now, Event::Tick, &mut effects);
        let mut messages = Vec::new();
        for effect in effects {
            match effect {
                Effect::Send(to, message) => {
                    let message = link::Message::Plock(message.encode());
                    messages.push(ToNode::Send { to, message });
                }
                Effect::Run(refresh) => self.run(refresh),
                Effect::Detach(id) => self.respond(id, Ok(BTreeMap::new())),
                Effect::Finish { id, volume, result } => {
                    let name =
                        |(node, outcome): (NodeId, Outcome)| (narration.list(&[node]), outcome);
                    let response: Response = result.map(|all| all.into_iter().map(name).collect());
                    self.log(&volume, &response);
                    self.respond(id, response);
                }
            }
        }
        messages
    }

    fn run(&self, refresh: Refresh) {
        let (paths, poster) = (self.paths.clone(), self.poster.clone());
        let volume = refresh.volume.clone();
        let spawned = thread::Builder::new().spawn(move || {
            let outcome = lvm::run(&paths, &refresh);
            if let Outcome::Failed(reason) = &outcome {
                tracing::warn!("cannot refresh volume {} on this node: {reason}", refresh.volume);
            }
            poster.post(Input::Event(Event::Ran(refresh.volume, outcome)));
        });
        if let Err(error) = spawned {
            let outcome = Outcome::Failed(format!("cannot start a thread: {error}"));
            self.poster.post(Input::Event(Event::Ran(volume, outcome)));
        }
    }

    fn respond(&mut self, id: RequestId, response: Response) {
        if let Some(client) = self.clients.remove(&id) {
            let _client_is_gone = client.send(response);
        }
    }

    fn log(&self, volume: &Volume, response: &Response) {
        match response {
            Ok(outcomes) => {
                for (node, outcome) in outcomes {
                    let line = outcome.describe(volume, node);
                    if outcome.is_confirmed() {
                        tracing::info!("{line}");
                    } else {
                        log_error(&self.paths, &line);
                    }
                }
            }
            Err(rejection) => {
                log_error(&self.paths, &format!("cannot refresh volume {volume}: {rejection}"));
            }
        }
    }
}

impl AsFd for Refresher {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.inbox.as_fd()
    }
}

/// Removes the socket and the udev rule when the daemon stops for good.
pub(super) fn remove_files(paths: &Paths) {
    for file in [clients::socket(paths), udev::rule_file(paths)] {
        let _missing = fs::remove_file(file);
    }
}
