//! Signals as a descriptor that a process polls with its others.

use std::io;
use std::os::fd::{AsFd, BorrowedFd};

use nix::errno::Errno;
use nix::poll::{PollFd, PollTimeout, poll};
use nix::sys::signal::{SigSet, Signal};
use nix::sys::signalfd::{SfdFlags, SignalFd};

use super::error::cannot;

/// SIGTERM and SIGINT, which ask the daemon to stop.
#[derive(Debug)]
pub(super) struct Signals(SignalFd);

impl Signals {
    /// Blocks these signals, and SIGHUP for good. Call this before starting any thread.
    pub(super) fn block() -> io::Result<Self> {
        let stop = Signal::SIGTERM | Signal::SIGINT;
        let blocked = SigSet::thread_block(&(stop | Signal::SIGHUP)).and_then(|()| {
            SignalFd::with_flags(&stop, SfdFlags::SFD_NONBLOCK | SfdFlags::SFD_CLOEXEC)
        });
        blocked.map(Self).map_err(cannot("receive signals"))
    }

    /// Takes a pending signal, and returns `true` if there was one.
    pub(super) fn asks_to_stop(&self) -> io::Result<bool> {
        Ok(self.0.read_signal().map_err(cannot("receive signals"))?.is_some())
    }
}

impl AsFd for Signals {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.0.as_fd()
    }
}

/// Waits until a descriptor is ready, the timeout has passed, or the call is interrupted.
pub(super) fn wait(fds: &mut [PollFd<'_>], timeout: PollTimeout) -> io::Result<()> {
    match poll(fds, timeout) {
        Ok(_) | Err(Errno::EINTR) => Ok(()),
        Err(errno) => Err(cannot("wait for events")(errno)),
    }
}
