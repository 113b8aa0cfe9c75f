//! Signals as a descriptor that a process polls with its others.

use std::io;
use std::os::fd::{AsFd, BorrowedFd};
use std::time::{Duration, Instant};

use nix::errno::Errno;
use nix::poll::{PollFd, PollTimeout, poll};
use nix::sys::signal::{SigSet, Signal};
use nix::sys::signalfd::{SfdFlags, SignalFd};

use super::error::cannot;

/// The meaning of a signal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Order {
    /// SIGTERM or SIGINT: end both processes, unless a lockspace is in use.
    Stop,
    /// SIGUSR1: end the worker between two requests, so that the keeper starts the installed
    /// program.
    Restart,
}

/// The signals that carry an [`Order`].
#[derive(Debug)]
pub(super) struct Signals(SignalFd);

impl Signals {
    /// Blocks these signals, and SIGHUP for good. Call this before starting any thread.
    pub(super) fn block() -> io::Result<Self> {
        let orders = Signal::SIGTERM | Signal::SIGINT | Signal::SIGUSR1;
        let blocked = SigSet::thread_block(&(orders | Signal::SIGHUP)).and_then(|()| {
            SignalFd::with_flags(&orders, SfdFlags::SFD_NONBLOCK | SfdFlags::SFD_CLOEXEC)
        });
        blocked.map(Self).map_err(cannot("receive signals"))
    }

    /// Takes a pending signal.
    pub(super) fn take(&self) -> io::Result<Option<Order>> {
        let signal = self.0.read_signal().map_err(cannot("receive signals"))?;
        let is_restart = signal.map(|signal| signal.ssi_signo == Signal::SIGUSR1 as u32);
        Ok(is_restart.map(|is_restart| if is_restart { Order::Restart } else { Order::Stop }))
    }
}

impl AsFd for Signals {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.0.as_fd()
    }
}

/// Returns a timeout that is rounded up, so that the deadline has passed afterwards.
pub(super) fn timeout_until(deadline: Option<Instant>) -> PollTimeout {
    deadline.map_or(PollTimeout::NONE, |at| {
        let left = at.saturating_duration_since(Instant::now()) + Duration::from_millis(1);
        PollTimeout::try_from(left).unwrap_or(PollTimeout::MAX)
    })
}

/// Waits until a descriptor is ready, the timeout has passed, or the call is interrupted.
pub(super) fn wait(fds: &mut [PollFd<'_>], timeout: PollTimeout) -> io::Result<()> {
    match poll(fds, timeout) {
        Ok(_) | Err(Errno::EINTR) => Ok(()),
        Err(errno) => Err(cannot("wait for events")(errno)),
    }
}
