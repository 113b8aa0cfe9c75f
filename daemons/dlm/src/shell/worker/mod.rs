//! The worker: one loop that connects the kernel, the node daemon and the core.
//!
//! An I/O error ends the process. The kernel then stops all lockspaces, and the keeper starts a new
//! worker, which continues from the saved state.

mod steering;

use std::fs;
use std::io;
use std::os::fd::AsFd as _;
use std::time::{Duration, Instant};

use nix::poll::{PollFd, PollFlags};

use model::Paths;

use super::cmap;
use super::error::ControlError;
use super::node_link::NodeLink;
use super::process::{Claim, Renewal, Role};
use super::refresh;
use super::runtime_files::FileCheck;
use super::settings::{Settings, SettingsError};
use super::signals::{Order, Signals, timeout_until, wait};
use super::status::{Detail, Status, StatusSocket};
use super::uevent::{Peeked, Uevents};
use steering::Steering;

const RECONNECT_INTERVAL: Duration = Duration::from_millis(20);
/// The interval between connection attempts after [`ABSENCE_TIMEOUT`].
const SLOW_RECONNECT_INTERVAL: Duration = Duration::from_millis(200);
/// The time without a node daemon after which a first join fails instead of waiting.
const ABSENCE_TIMEOUT: Duration = Duration::from_secs(30);

/// The descriptors that are readable.
#[derive(Clone, Copy, Debug)]
struct Readable {
    uevents: bool,
    plocks: bool,
    signals: bool,
    refreshes: bool,
    status: [bool; 2],
    link: bool,
    deletions: bool,
}

/// A worker that has set up the kernel.
#[derive(Debug)]
pub(super) struct Worker {
    paths: Paths,
    steering: Steering,
    uevents: Uevents,
    signals: Signals,
    sockets: [(Detail, StatusSocket); 2],
    link: Option<NodeLink>,
    /// The time at which the last connection ended.
    lost_at: Instant,
    connect_at: Instant,
}

impl Worker {
    pub(super) fn start(
        paths: &Paths,
        settings: Result<Settings, SettingsError>,
        uevents: Uevents,
        signals: Signals,
    ) -> Result<Self, ControlError> {
        let steering = Steering::open(paths, settings)?;
        let bind = |detail| StatusSocket::bind(paths, detail).map(|socket| (detail, socket));
        let sockets = [bind(Detail::Lockspaces)?, bind(Detail::Plocks)?];
        let (paths, lost_at, connect_at) = (paths.clone(), Instant::now(), Instant::now());
        let mut worker =
            Self { paths, steering, uevents, signals, sockets, link: None, lost_at, connect_at };
        worker.read_uevents(true)?;
        if let Err(error) = cmap::start(&worker.paths) {
            tracing::warn!(
                "cannot listen on the socket cmap ({error}), so mdadm and ocfs2-tools cannot ask \
                 for the cluster's name; check that corosync is not running"
            );
        }
        tracing::info!("dlm_controld {} has started", model::version::get());
        Ok(worker)
    }

    /// Serves until a signal asks for a restart, or for the end while no lockspace is left.
    pub(super) fn run(mut self, claim: &mut Claim) -> io::Result<()> {
        let mut check = FileCheck::begin(self.paths.dlm_dir());
        loop {
            if check.is_due() {
                check.run(|| self.restore_files(claim));
            }
            self.steering.finish_lost_leave(&self.uevents)?;
            self.connect();
            self.flush()?;
            let readable = self.wait(&check)?;
            if readable.deletions {
                check.note_deletion();
            }
            // The node daemon's messages refer to lockspaces, so their uevents come first.
            if readable.uevents {
                self.read_uevents(false)?;
            }
            if readable.link {
                self.read_link()?;
            }
            if readable.plocks {
                self.steering.read_plock()?;
            }
            self.steering.tick()?;
            self.steering.advance_refreshes(readable.refreshes)?;
            self.respond(readable.status);
            match if readable.signals { self.signals.take()? } else { None } {
                Some(Order::Stop) if self.steering.try_close()? => break,
                Some(Order::Restart) => {
                    tracing::info!("dlm_controld restarts on request");
                    check.run(|| self.restore_files(claim));
                    return self.flush();
                }
                Some(Order::Stop) | None => {}
            }
        }
        for (detail, _) in &self.sockets {
            let _missing = fs::remove_file(detail.socket(&self.paths));
        }
        refresh::remove_files(&self.paths);
        tracing::info!("dlm_controld has stopped");
        Ok(())
    }

    /// Makes the deleted files and sockets again. Returns `true` if there were any.
    fn restore_files(&mut self, claim: &mut Claim) -> io::Result<bool> {
        // A second worker gives the role up again, because it finds this one's socket for lvmlockd.
        let mut has_restored = claim.renew(&self.paths)? == Renewal::Restored;
        has_restored |= self.steering.restore_files()?;
        for (detail, socket) in &mut self.sockets {
            if !detail.socket(&self.paths).exists() {
                *socket = StatusSocket::bind(&self.paths, *detail)?;
                has_restored = true;
            }
        }
        Ok(has_restored)
    }

    fn wait(&self, check: &FileCheck) -> io::Result<Readable> {
        let reconnect = self.link.is_none().then_some(self.connect_at);
        let deadlines = [reconnect, self.steering.next_deadline(), check.due_at()];
        let timeout = timeout_until(deadlines.into_iter().flatten().min());
        let input = |fd| PollFd::new(fd, PollFlags::POLLIN);
        let mut fds = Vec::with_capacity(8);
        fds.extend(
            [self.uevents.as_fd(), self.steering.plock_fd(), self.signals.as_fd()].map(input),
        );
        fds.push(input(self.steering.refresh_fd()));
        fds.extend(self.sockets.iter().map(|(_, socket)| input(socket.as_fd())));
        fds.extend(self.link.iter().map(|link| {
            let output = if link.has_output() { PollFlags::POLLOUT } else { PollFlags::empty() };
            PollFd::new(link.as_fd(), PollFlags::POLLIN | output)
        }));
        fds.extend(check.fd().map(input));
        wait(&mut fds, timeout)?;
        let deletions = check.fd().and_then(|_| fds.pop()).is_some_and(|fd| fd.any() == Some(true));
        let [uevents, plocks, signals, refreshes, lockspaces, with_plocks, link] =
            std::array::from_fn(|at| {
                let events = fds.get(at).and_then(PollFd::revents);
                events.is_some_and(|events| !events.difference(PollFlags::POLLOUT).is_empty())
            });
        Ok(Readable {
            uevents,
            plocks,
            signals,
            refreshes,
            status: [lockspaces, with_plocks],
            link,
            deletions,
        })
    }

    /// Handles all queued uevents. Each stays in the socket until its effects are complete, so that
    /// a worker that dies meanwhile leaves it to its successor.
    fn read_uevents(&mut self, mut may_have_missed: bool) -> io::Result<()> {
        loop {
            match self.uevents.peek()? {
                Peeked::Empty if may_have_missed => return self.steering.scan(),
                Peeked::Empty => return Ok(()),
                Peeked::Overflow => may_have_missed = true,
                Peeked::Message(uevent) => {
                    self.steering.handle_uevent(uevent)?;
                    may_have_missed |= self.uevents.consume()?;
                }
            }
        }
    }

    fn connect(&mut self) {
        if self.link.is_some() || Instant::now() < self.connect_at {
            return;
        }
        self.link = NodeLink::connect(&self.paths.dlm_socket()).ok();
        let is_absent = self.link.is_none() && self.lost_at.elapsed() > ABSENCE_TIMEOUT;
        if is_absent {
            self.steering.refuse_joins_if_unused();
        }
        let interval = if is_absent { SLOW_RECONNECT_INTERVAL } else { RECONNECT_INTERVAL };
        self.connect_at = Instant::now() + interval;
    }

    fn read_link(&mut self) -> io::Result<()> {
        match self.link.as_mut().map(NodeLink::receive) {
            Some(Ok(messages)) => {
                messages.into_iter().try_for_each(|one| self.steering.receive(one))
            }
            Some(Err(error)) => self.disconnect(&error),
            None => Ok(()),
        }
    }

    /// Sends the messages of this round with one system call.
    fn flush(&mut self) -> io::Result<()> {
        let messages = self.steering.take_messages()?;
        let Some(link) = &mut self.link else { return Ok(()) };
        let sent = messages.iter().try_for_each(|one| link.queue(one)).and_then(|()| link.flush());
        sent.or_else(|error| self.disconnect(&error))
    }

    fn disconnect(&mut self, cause: &io::Error) -> io::Result<()> {
        self.link = None;
        if self.steering.cluster().is_some() {
            tracing::warn!("lost the node daemon: {cause}");
            self.lost_at = Instant::now();
        } else {
            tracing::debug!("lost the node daemon before it described the cluster: {cause}");
        }
        self.steering.disconnect()?;
        self.steering.take_messages().map(drop)
    }

    fn respond(&self, readable: [bool; 2]) {
        for ((detail, socket), _) in self.sockets.iter().zip(readable).filter(|(_, is)| *is) {
            let keeper = Role::Keeper.holder(&self.paths);
            let keeper = keeper.map(|pid| pid.as_raw_nonzero().get().unsigned_abs());
            let status = Status { keeper, ..self.steering.status(*detail) };
            if let Err(error) = socket.respond(&status) {
                tracing::debug!("cannot send the status: {error}");
            }
        }
    }
}
