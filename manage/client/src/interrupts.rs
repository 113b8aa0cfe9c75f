//! Defers SIGINT, SIGTERM and SIGHUP while a command has made a temporary change to the cluster
//! that it must undo.
//!
//! A signal ends the command's waits immediately, but terminates the process only after the change
//! is undone.

use std::io::{self, Write as _};
use std::os::fd::AsFd as _;
use std::time::Duration;

use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use nix::sys::signal::{SigSet, Signal};
use nix::sys::signalfd::{SfdFlags, SignalFd};

const SIGNALS: [Signal; 3] = [Signal::SIGINT, Signal::SIGTERM, Signal::SIGHUP];

/// A guard that blocks SIGINT, SIGTERM and SIGHUP. A pending signal terminates the process when the
/// guard is dropped.
#[derive(Debug)]
pub struct SignalGuard {
    signals: SigSet,
    message: String,
}

impl SignalGuard {
    /// Starts blocking the signals. If one arrives, `message` is printed when the guard is dropped.
    pub fn new(message: String) -> Self {
        Self::block(&SIGNALS, message)
    }

    /// Blocks only SIGINT, for a caller that reacts to it with [`Self::take_signal`].
    pub fn for_interrupt() -> Self {
        Self::block(&[Signal::SIGINT], "the command has already ended".to_owned())
    }

    /// Returns `true` if a signal was pending, which then no longer terminates the process.
    pub fn take_signal(&self) -> bool {
        self.is_signal_pending() && self.signals.wait().is_ok()
    }

    fn block(all: &[Signal], message: String) -> Self {
        let ignored = ignored();
        let mut signals = SigSet::empty();
        // Leave out signals that are ignored, for example because of `nohup` or `&`. They must not
        // interrupt the command.
        all.iter().filter(|signal| !ignored(**signal)).for_each(|signal| signals.add(*signal));
        match signals.thread_block() {
            Ok(()) => Self { signals, message },
            Err(_) => Self { signals: SigSet::empty(), message },
        }
    }

    /// Returns `true` if one of the blocked signals is pending.
    pub fn is_signal_pending(&self) -> bool {
        is_signal_pending(&self.signals)
    }
}

impl Drop for SignalGuard {
    fn drop(&mut self) {
        if self.is_signal_pending() {
            // Ignore a write error, because the terminal may be gone.
            let _gone = writeln!(io::stderr(), "Interrupted: {}", self.message);
        }
        // If unblocking fails, the signals stay blocked until the process exits.
        let _left = self.signals.thread_unblock();
    }
}

/// Returns a predicate that tests whether this process ignores a signal.
fn ignored() -> impl Fn(Signal) -> bool {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let mask = status.lines().find_map(|line| line.strip_prefix("SigIgn:"));
    let mask = mask.and_then(|mask| u64::from_str_radix(mask.trim(), 16).ok()).unwrap_or(0);
    move |signal| mask & (1 << (signal as i32 - 1)) != 0
}

/// The interval for polling for a pending signal.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Completes when a blocked termination signal is pending. If no termination signal is blocked, it
/// never completes. The signal stays pending, so it still terminates the process later.
pub(crate) async fn interrupted() {
    let mut held = SigSet::empty();
    let blocked = SigSet::thread_get_mask().unwrap_or(held);
    SIGNALS.into_iter().filter(|one| blocked.contains(*one)).for_each(|one| held.add(one));
    if held == SigSet::empty() {
        return std::future::pending().await;
    }
    while !is_signal_pending(&held) {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

fn is_signal_pending(signals: &SigSet) -> bool {
    SignalFd::with_flags(signals, SfdFlags::SFD_CLOEXEC).is_ok_and(|signals| {
        let mut looked_at = [PollFd::new(signals.as_fd(), PollFlags::POLLIN)];
        poll(&mut looked_at, PollTimeout::ZERO) == Ok(1)
    })
}
